//! Names of tree nodes: Kafka's names under `/image`, and our own where Kafka's are unusable or
//! ambiguous.

use super::{ConfigResource, QuotaEntity};
use crate::kafka::codes;
use itertools::Itertools;
use std::borrow::Cow;

/// `TYPE:name`, or `TYPE` for the default of a type (`ConfigurationsImageNode`).
pub(crate) fn resource_shell_name(resource: &ConfigResource) -> String {
    let kind = codes::ConfigResourceType(resource.kind);
    if resource.name.is_empty() { kind.to_string() } else { format!("{kind}:{}", resource.name) }
}

fn escape_parentheses(name: &str) -> Cow<'_, str> {
    if !name.contains(['\\', '(', ')']) {
        return name.into();
    }
    name.replace('\\', r"\\").replace('(', r"\(").replace(')', r"\)").into()
}

/// Formats an entity as `clientId(x)_user(y)`, and a default part as `user<default>`, so that names
/// are unique.
pub(crate) fn quota_shell_name(entity: &QuotaEntity) -> String {
    let mut parts = entity.parts().map(|(kind, name)| {
        let kind = if kind == "client-id" { "clientId" } else { kind };
        match name {
            Some(name) => format!("{kind}({})", escape_parentheses(name)),
            None => format!("{kind}<default>"),
        }
    });
    parts.join("_")
}

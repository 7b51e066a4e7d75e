//! Names of tree nodes: Kafka's names under `/image`, and our own where Kafka's are unusable or ambiguous.

use super::{Entity, Resource};
use crate::kafka::codes;
use std::borrow::Cow;
use std::fmt::Write as _;

/// `TYPE:name`, or `TYPE` for the default of a type (`ConfigurationsImageNode`).
pub(crate) fn resource(resource: &Resource) -> String {
    let kind = codes::ConfigResourceType(resource.kind);
    if resource.name.is_empty() { kind.to_string() } else { format!("{kind}:{}", resource.name) }
}

/// Kafka's word for a quota entity type in node names; an unknown type is returned unchanged.
fn entity_kind(kind: &str) -> &str {
    match kind {
        "client-id" => "clientId",
        other => other,
    }
}

fn escape_parentheses(name: &str) -> Cow<'_, str> {
    if !name.contains(['\\', '(', ')']) {
        return name.into();
    }
    let mut out = String::with_capacity(name.len().saturating_add(4));
    for c in name.chars() {
        if matches!(c, '\\' | '(' | ')') {
            out.push('\\');
        }
        out.push(c);
    }
    out.into()
}

/// Formats an entity as `clientId(x)_user(y)`, and a default part as `user<default>`, so that names are unique.
pub(crate) fn entity(entity: &Entity) -> String {
    let mut out = String::new();
    for (kind, name) in entity.parts() {
        let kind = entity_kind(kind);
        let separator = if out.is_empty() { "" } else { "_" };
        let _ = match name {
            Some(name) => write!(out, "{separator}{kind}({})", escape_parentheses(name)),
            None => write!(out, "{separator}{kind}<default>"),
        };
    }
    out
}

/// Kafka's name for an entity. It omits default parts (`ClientQuotasImageNode`), so it may be empty or ambiguous.
pub(crate) fn kafka_entity(entity: &Entity) -> String {
    let mut out = String::new();
    for (kind, name) in entity.parts() {
        if let Some(name) = name {
            let separator = if out.is_empty() { "" } else { "_" };
            let _ = write!(out, "{separator}{}({})", entity_kind(kind), escape_parentheses(name));
        }
    }
    out
}

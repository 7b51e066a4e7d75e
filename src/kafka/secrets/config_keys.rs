//! Which config keys are secret, whatever their values.

use super::name_heuristics::{is_sensitive_name, last_word_is_key};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Scope, Type};

pub(super) fn is_secret_key(resource: ConfigResourceType, key: &str) -> bool {
    is_password_key(key)
        || is_prefixed_password_key(key)
        || match resource {
            ConfigResourceType::CLUSTER_MIRROR => !configs::is_non_secret_mirror_key(key),
            _ => {
                configs::definition(resource, key).is_none()
                    && (is_sensitive_name(key) || last_word_is_key(key))
            }
        }
}

fn is_password_key(key: &str) -> bool {
    configs::exact_definition(Scope::Broker, key).is_some_and(|c| c.kind == Type::Password)
}

/// Returns the suffix after each dot. Listener and provider names can contain dots, so the prefix
/// may end at any of them.
fn suffixes_after_dots(rest: &str) -> impl Iterator<Item = &str> {
    rest.match_indices('.').filter_map(|(index, dot)| rest.get(index + dot.len()..))
}

fn is_prefixed_password_key(key: &str) -> bool {
    if let Some(rest) = key.strip_prefix("listener.name.") {
        return suffixes_after_dots(rest).any(is_password_key);
    }
    let Some(rest) = key.strip_prefix("config.providers.") else { return false };
    suffixes_after_dots(rest).filter_map(|tail| tail.strip_prefix("param.")).any(is_password_key)
}

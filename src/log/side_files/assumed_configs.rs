//! The static configs that the user states with `--assume`.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// What the user knows about all nodes. It travels with a log, but only a resolver that asks for it
/// sees it, so that no start or guard can rest on it by accident.
#[derive(Debug, Default)]
pub struct AssumedConfigs {
    /// Valid values of broker configs, none of them a secret.
    pub(crate) values: BTreeMap<&'static str, String>,
    /// Whether the other keys have Kafka's defaults.
    pub(crate) has_defaults: bool,
    /// The keys that gave some node its value, each with that value unless it is the default.
    used: Mutex<BTreeMap<&'static str, Option<String>>>,
}

impl AssumedConfigs {
    pub(crate) fn new(values: BTreeMap<&'static str, String>, has_defaults: bool) -> Self {
        Self { values, has_defaults, used: Mutex::default() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.values.is_empty() && !self.has_defaults
    }

    pub(crate) fn mark_used(&self, key: &'static str, value: Option<String>) {
        self.used.lock().unwrap_or_else(PoisonError::into_inner).insert(key, value);
    }

    pub(crate) fn used(&self) -> BTreeMap<&'static str, Option<String>> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

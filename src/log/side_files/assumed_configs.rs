//! The static configs that the user states with `--assume`.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::ShortForm;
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
    /// The keys that have given some node its value, each with that value.
    used: Mutex<BTreeMap<&'static str, String>>,
}

impl AssumedConfigs {
    pub(crate) fn new(values: BTreeMap<&'static str, String>, has_defaults: bool) -> Self {
        Self { values, has_defaults, used: Mutex::default() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.values.is_empty() && !self.has_defaults
    }

    pub(crate) fn mark_used(&self, key: &'static str, value: &str) {
        let mut used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        used.entry(key).or_insert_with(|| value.to_owned());
    }

    pub(crate) fn forget_used(&self) {
        self.used.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    /// Those that were needed so far, as `KEY=VALUE`.
    pub(crate) fn used(&self) -> Vec<String> {
        let used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        used.iter().map(|(key, value)| format!("{key}={value}")).collect()
    }

    /// A remark that names them. `None` if none was needed.
    pub(crate) fn describe_used(&self) -> Option<Caveat> {
        let used = self.used();
        if used.is_empty() {
            return None;
        }

        let list = ShortForm::of_examples(&used);
        let summary = format!("this answer assumes {} (--assume)", list.full());
        // The defaults may have filled in dozens of keys. What the user has typed is never cut.
        let short_form = self.has_defaults.then_some(list);
        Some(Caveat::remark(CaveatCode::AssumedConfigs, summary).with_short_forms(short_form))
    }
}

//! What `--assume` fills in where no source shows a static config.

use super::keys::{AUTHORIZER, STANDARD_AUTHORIZER, UNCLEAN_ELECTION};
use crate::kafka::configs::{self, assumable_key};
use crate::model::effective_configs::broker_configs::definition;
use crate::model::effective_configs::chain::ValueCertainty;
use crate::model::effective_configs::{
    ConfigLink, ConfigSource, EffectiveConfigs, NO_NODE, Setting, setting_name, synonyms_of,
};

/// What is assumed for a config and its synonyms.
pub(in crate::model::effective_configs) struct Filling<'a> {
    /// The key under which the answer names the assumption.
    pub key: &'static str,
    /// `None` if the node is taken not to set it.
    pub value: Option<&'a str>,
}

impl Filling<'_> {
    /// What the node is taken to have under one of the synonyms.
    pub(in crate::model::effective_configs) fn setting(&self, key: &str) -> Option<Setting> {
        if key != self.key {
            return None;
        }
        Some(Setting::new(ConfigSource::File, key, Some(self.value?.to_owned()), None))
    }
}

impl<'a> EffectiveConfigs<'a> {
    /// `unshown` are the synonyms that no source shows, highest precedence first. A value for one
    /// of them implies that the others are not set.
    pub(in crate::model::effective_configs) fn find_filling(
        &self,
        unshown: &[&str],
    ) -> Option<Filling<'a>> {
        let assumed = self.assumed?;
        if let Some((key, value)) = unshown.iter().find_map(|it| assumed.values.get_key_value(*it))
        {
            return Some(Filling { key, value: Some(value) });
        }

        // A listener's key is taken not to be set, so that the bare one applies.
        let name = setting_name(unshown.first()?);
        if let Some(bare_key) = definition(name).map(|it| it.name).filter(|bare| *bare != name) {
            return self.find_filling(&[bare_key]).map(|it| Filling { value: None, ..it });
        }

        let key = assumable_key(name)?;
        if !assumed.has_defaults || !configs::has_common_default(key) {
            return None;
        }
        let value = (key == AUTHORIZER.name && self.has_acls()).then_some(STANDARD_AUTHORIZER);
        Some(Filling { key, value })
    }

    /// Makes a default that depends on the exact release known, if the user has confirmed it.
    pub(in crate::model::effective_configs) fn confirm_default(&self, link: &mut ConfigLink) {
        if link.is_known() {
            return;
        }
        let name = setting_name(&link.setting.key);
        let Some(filling) = self.find_filling(&[name, &link.setting.key]) else { return };
        let written = link.as_written().value;
        let confirms = |value: &str| {
            [&link.setting.value, &written].iter().any(|it| it.as_deref() == Some(value))
        };
        if filling.value.is_none_or(confirms) {
            link.certainty = ValueCertainty::Known;
            link.assumed_key = Some(filling.key);
        }
    }

    /// Has the answer name the assumption behind the link that a node runs with.
    pub(in crate::model::effective_configs) fn note_use(&self, node: i32, link: &ConfigLink) {
        if let Some(key) = link.assumed_key {
            self.note_use_of_key(node, key, link.setting.value.as_deref());
        }
    }

    pub(in crate::model::effective_configs) fn note_use_of_key(
        &self,
        node: i32,
        key: &'static str,
        default: Option<&str>,
    ) {
        // The defaults of topics are also resolved for a broker that may never be asked about.
        let is_precaution = node == NO_NODE
            && !synonyms_of(key).is_empty()
            && key != UNCLEAN_ELECTION.name
            && !self.image.cluster().brokers().is_empty();
        if !is_precaution && let Some(assumed) = self.assumed {
            let value = self.find_filling(&[key]).and_then(|filling| filling.value);
            assumed.mark_used(key, value.or(default).unwrap_or_default());
        }
    }
}

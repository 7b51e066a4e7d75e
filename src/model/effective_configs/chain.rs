//! All the places that set one thing for one node, in the order in which the node reads them.

use super::resolution::{scale, unit_factor};
use super::{ConfigSource, Setting};

/// How sure it is that a node uses a value, provided that no earlier link applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ValueCertainty {
    Known,
    /// It follows from the node's static configs, but also depends on the exact release, or on a
    /// synonym that they do not show.
    Assumed,
    /// It applies only if the node's patch release has the fix for KAFKA-17584.
    UnlessForgotten,
    /// It applies only if the node's file already had it when KAFKA-17584 struck.
    UnlessAddedLater,
    /// It applies only if KAFKA-17584 did not strike before the log begins.
    UnlessDroppedEarlier,
    /// The node's static config is unknown. The value is Kafka's default or that of other brokers,
    /// and differs from nothing.
    Guessed,
}

/// One place in a [`ConfigChain`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ConfigLink {
    /// It has the key as it was written, and the value in the unit of the first synonym.
    pub setting: Setting,
    /// The value in the unit of its own key.
    written_value: Option<String>,
    /// Why the node does not apply it, as a clause.
    pub why_ignored: Option<String>,
    pub certainty: ValueCertainty,
    /// The key of `--assume` without which it would not be known.
    pub assumed_key: Option<&'static str>,
}

impl ConfigLink {
    /// `name` is the key whose unit the chain has.
    pub(super) fn new(mut setting: Setting, name: &str, certainty: ValueCertainty) -> Self {
        let written_value = setting.value.take();
        let factor = unit_factor(&setting.key, name);
        setting.value = written_value.as_deref().map(|value| scale(value, factor));
        Self { setting, written_value, why_ignored: None, certainty, assumed_key: None }
    }

    pub(crate) fn as_written(&self) -> Setting {
        Setting { value: self.written_value.clone(), ..self.setting.clone() }
    }

    pub(crate) fn is_known(&self) -> bool {
        self.certainty == ValueCertainty::Known
    }

    /// Whether it is known from the inputs alone, without `--assume`.
    pub(crate) fn is_shown(&self) -> bool {
        self.is_known() && self.assumed_key.is_none()
    }

    /// Whether the node may use seven days instead, because of KAFKA-17584.
    pub(crate) fn may_be_dropped(&self) -> bool {
        matches!(
            self.certainty,
            ValueCertainty::UnlessForgotten
                | ValueCertainty::UnlessAddedLater
                | ValueCertainty::UnlessDroppedEarlier
        )
    }

    pub(crate) fn is_guessed(&self) -> bool {
        self.certainty == ValueCertainty::Guessed
    }

    pub(crate) fn is_dynamic(&self) -> bool {
        self.setting.source < ConfigSource::BrokerStatic
    }
}

/// The result of [`EffectiveConfigs::chain`](super::EffectiveConfigs::chain).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ConfigChain {
    /// Highest precedence first, including those that are null or ignored.
    pub(super) links: Vec<ConfigLink>,
}

impl ConfigChain {
    pub(crate) fn links(&self) -> &[ConfigLink] {
        &self.links
    }

    /// The links that have a value which the node accepts. Each would replace the one before it.
    pub(crate) fn usable(&self) -> impl Iterator<Item = &ConfigLink> {
        self.links.iter().filter(|it| it.why_ignored.is_none() && it.setting.value.is_some())
    }

    /// The link that the node runs with. Its value is null only if no link has another. `None` for
    /// a key that is neither set nor defined.
    pub(crate) fn winner(&self) -> Option<&ConfigLink> {
        self.usable().next().or_else(|| self.links.iter().find(|it| it.why_ignored.is_none()))
    }

    /// The chain once this dynamic config is deleted.
    #[must_use]
    pub(crate) fn without(mut self, source: ConfigSource, key: &str) -> Self {
        self.links.retain(|link| link.setting.source != source || link.setting.key != key);
        self
    }

    /// One broker's file says nothing about another's.
    #[must_use]
    pub(crate) fn without_guessed_files(mut self) -> Self {
        self.links.retain(|link| !link.is_guessed() || link.setting.source != ConfigSource::File);
        self
    }

    /// The chain once all dynamic configs are deleted.
    #[must_use]
    pub(crate) fn without_dynamic(mut self) -> Self {
        self.links.retain(|link| !link.is_dynamic());
        self
    }
}

//! What applies where a topic or a broker has no override, which may differ from broker to broker.

use super::chain::ValueCertainty;
use super::comparison::canonical;
use super::keys::UNCLEAN_ELECTION;
use super::{BrokerConfigs, ConfigChain, ConfigLink, ConfigSource, ConfigValue, NO_NODE};
use crate::base::text::{join_and, join_with_noun};
use crate::kafka::configs::{self, ConfigKey};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The values that some brokers would use for a key, as they may be shown.
#[derive(Debug, Default)]
pub(crate) struct InheritedValues {
    groups: BTreeMap<ConfigValue, ValueGroup>,
    /// Where the values come from, such as `cluster default`.
    sources: BTreeSet<&'static str>,
    /// The brokers whose value is unknown, while that of others is known.
    unknown: Vec<i32>,
    /// Whether the reason for any of them is KAFKA-17584.
    is_unknown_by_bug: bool,
}

/// The brokers whose values mean the same.
#[derive(Debug)]
pub(crate) struct ValueGroup {
    pub brokers: Vec<i32>,
    /// The value of the first broker, as it may be shown.
    pub text: String,
    /// The chain of the first broker.
    pub chain: ConfigChain,
}

impl BrokerConfigs<'_> {
    /// The value of a topic config on these brokers, for a topic that does not set it.
    pub(crate) fn inherited_by_topics(
        &self,
        key: &str,
        brokers: impl IntoIterator<Item = i32>,
    ) -> InheritedValues {
        let mut chains = Vec::new();
        for id in self.deciding_nodes(key, brokers) {
            chains.push((id, self.effective().inherited_chain(id, key).without_guessed_files()));
        }
        self.group_by_winner(chains)
    }

    /// The topic configs for which somebody has set a default on any of these brokers.
    pub(crate) fn configured_topic_defaults(&self, brokers: &BTreeSet<i32>) -> Vec<&'static str> {
        let mut keys = Vec::new();
        for known in configs::all().iter().filter(|known| !known.broker_synonyms.is_empty()) {
            let nodes = self.deciding_nodes(known.name, brokers.iter().copied());
            if nodes.into_iter().any(|node| self.has_configured_default(node, known)) {
                keys.push(known.name);
            }
        }
        keys
    }

    /// The nodes whose default of a topic config applies to partitions on these brokers.
    // Kafka: ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic. The active
    // controller holds the elections, and no broker reads this key.
    pub(super) fn deciding_nodes(
        &self,
        key: &str,
        brokers: impl IntoIterator<Item = i32>,
    ) -> Vec<i32> {
        if key != UNCLEAN_ELECTION.name {
            return brokers.into_iter().collect();
        }

        let leader = self.image.last_leader().map(|id| id.0);
        let voters = self.image.quorum().voter_ids().into_iter().map(|id| id.0);
        let voters = Vec::from_iter(leader.into_iter().chain(voters));

        // Any voter can become active, so the one that allows such elections counts, or else one
        // that may.
        let allows = |id: &i32| self.effective().get(UNCLEAN_ELECTION, *id).known().copied();
        let allowing = voters.iter().find(|id| allows(id) == Some(true));
        let unknown = || voters.iter().find(|id| allows(id).is_none());
        vec![allowing.or_else(unknown).copied().or(voters.first().copied()).unwrap_or(NO_NODE)]
    }

    fn has_configured_default(&self, broker: i32, topic_config: &ConfigKey) -> bool {
        // This looks at every key, so it must not count as a use of `--assume defaults`.
        let configs = self.effective();
        let Some(key) = topic_config.broker_synonyms.first() else { return false };
        let chain = configs.with_statics(broker, key, |node| configs.configured(node, key));
        let chain = chain.without_guessed_files();
        let Some(ConfigLink { setting, .. }) = chain.usable().next() else { return false };
        match setting.source {
            ConfigSource::Default => false,
            // Brokers report their defaults too.
            ConfigSource::BrokerStatic => {
                !topic_config.is_default_in(self.releases(broker).newest, setting.value.as_deref())
            }
            _ => true,
        }
    }

    /// What would take over if a dynamic broker config were deleted, on those of `brokers` that
    /// run with it. If none does, it is what they all keep.
    pub(crate) fn values_without(
        &self,
        source: ConfigSource,
        key: &str,
        brokers: impl IntoIterator<Item = i32>,
    ) -> InheritedValues {
        let nodes = self.deciding_nodes(key, brokers).into_iter();
        let mut chains = Vec::from_iter(
            nodes.map(|id| (id, self.effective().chain(id, key).without_guessed_files())),
        );
        let runs_with_it = |(_, chain): &(i32, ConfigChain)| {
            chain.winner().is_some_and(|link| link.setting.source == source)
        };
        if !chains.iter().any(runs_with_it) {
            return self.group_by_winner(chains);
        }
        chains.retain(runs_with_it);

        let mut remaining = Vec::new();
        for (id, chain) in chains {
            let mut chain = chain.without(source, key);
            // The deletion is itself a change of a default.
            if let Some(forgettable) = chain.forgettable_setting(self.releases(id).newest) {
                chain.forget(&forgettable);
            }
            remaining.push((id, chain));
        }
        self.group_by_winner(remaining)
    }

    fn group_by_winner(&self, chains: Vec<(i32, ConfigChain)>) -> InheritedValues {
        // Beside a value that is known, an assumed one would look like a difference.
        let has_known =
            chains.iter().any(|(_, chain)| chain.winner().is_some_and(|it| it.is_known()));

        let mut inherited = InheritedValues::default();
        for (broker, chain) in chains {
            let Some(link) = chain.winner() else { continue };
            let is_disputed = self.effective().is_file_disputed(broker, &link.setting.key);
            let is_assumed = !link.is_known() || is_disputed;
            if is_assumed && has_known {
                inherited.unknown.push(broker);
                inherited.is_unknown_by_bug |= link.may_be_dropped();
                continue;
            }
            self.effective().note_use(broker, link);
            let is_assumed = is_assumed || link.assumed_key.is_some();
            inherited.sources.insert(match link.setting.source {
                ConfigSource::Topic | ConfigSource::Broker => "per broker",
                ConfigSource::ClusterDefault => "cluster default",
                ConfigSource::Default if is_assumed => "assumed default",
                ConfigSource::Default => "default",
                _ if is_assumed => "assumed static",
                ConfigSource::BrokerStatic | ConfigSource::File => "static",
            });

            let value = self.display_value(&link.setting);
            let text = value.to_string();
            let group = inherited.groups.entry(canonical(&link.setting.key, value));
            group.or_insert(ValueGroup { brokers: Vec::new(), text, chain }).brokers.push(broker);
        }
        inherited
    }
}

impl InheritedValues {
    /// Their values are only assumed if no broker's value is known.
    pub(crate) fn groups(&self) -> impl Iterator<Item = &ValueGroup> {
        self.groups.values()
    }

    /// Whether the value is known for some brokers, and unknown for others.
    pub(crate) fn is_partly_known(&self) -> bool {
        !self.unknown.is_empty()
    }

    /// Whether an input shows the value of every broker.
    pub(crate) fn are_all_shown(&self) -> bool {
        let mut winners = self.groups().filter_map(|group| group.chain.winner());
        self.unknown.is_empty() && winners.all(ConfigLink::is_shown)
    }

    /// The value, if the brokers agree on it.
    pub(crate) fn only_value(&self) -> Option<&String> {
        Some(&self.groups().exactly_one().ok()?.text)
    }

    /// Where the values come from, such as `cluster default and static`.
    pub(crate) fn describe_sources(&self) -> String {
        join_and(&self.sources)
    }

    /// The one value, or else each value with its brokers. Empty if there is none.
    pub(crate) fn describe_values(&self, format_value: impl Fn(&str) -> String) -> String {
        if let Some(value) = self.only_value() {
            return format_value(value);
        }
        join_and(self.groups().map(|ValueGroup { text, brokers, .. }| {
            format!("{} on {}", format_value(text), join_with_noun("broker", brokers))
        }))
    }

    /// A clause if a broker may have dropped its value, or nothing.
    pub(crate) fn describe_bug(&self) -> &'static str {
        let mut winners = self.groups().filter_map(|group| group.chain.winner());
        let clause = winners.find_map(|link| match link.certainty {
            ValueCertainty::UnlessForgotten => {
                Some(", but 7 days on Kafka 3.8.0 and older (KAFKA-17584)")
            }
            ValueCertainty::UnlessAddedLater => {
                Some(", but 7 days if it was added since the last restart (KAFKA-17584)")
            }
            ValueCertainty::UnlessDroppedEarlier => {
                Some(", but 7 days if a default was deleted before this log begins (KAFKA-17584)")
            }
            _ => None,
        });
        clause.unwrap_or_default()
    }

    /// `; unknown on broker 3`, or nothing.
    pub(crate) fn describe_unknown(&self) -> String {
        if self.unknown.is_empty() {
            return String::new();
        }
        let reason =
            if self.is_unknown_by_bug { ", which may use 7 days (KAFKA-17584)" } else { "" };
        format!("; unknown on {}{reason}", join_with_noun("broker", &self.unknown))
    }
}

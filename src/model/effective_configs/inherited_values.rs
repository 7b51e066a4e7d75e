//! What applies where a topic or a broker has no override, which may differ from broker to broker.

use super::{BrokerConfigs, ConfigSource, NO_NODE};
use crate::base::text::{join_and, join_with_noun};
use crate::kafka::configs::{self, ConfigKey};
use crate::model::availability::UNCLEAN_ELECTION_KEY;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The values that some brokers would use for a key, as they may be shown.
#[derive(Debug, Default)]
pub(crate) struct InheritedValues {
    brokers_by_value: BTreeMap<String, Vec<i32>>,
    /// Where the values come from, such as `cluster default`.
    sources: BTreeSet<&'static str>,
    /// The brokers whose value is unknown, while that of others is known.
    unknown: Vec<i32>,
}

struct BrokerValue {
    broker: i32,
    value: String,
    source: ConfigSource,
    /// Whether a static config that would take precedence is unknown, or the release's default is.
    is_assumed: bool,
}

impl BrokerConfigs<'_> {
    /// The value of a topic config on these brokers, for a topic that does not set it.
    pub(crate) fn inherited_by_topics(
        &self,
        key: &str,
        brokers: impl IntoIterator<Item = i32>,
    ) -> InheritedValues {
        let mut values = Vec::new();
        for broker in self.deciding_nodes(key, brokers) {
            let settings = self.effective.inherited_topic_settings(broker, key);
            let Some(setting) = settings.first() else { continue };

            let value = match (setting.source, &setting.value) {
                // This has the topic's key, which would be masked as an unknown key of a broker.
                (ConfigSource::Default, Some(value)) => value.clone(),
                _ => self.display_value(setting).to_string(),
            };
            let is_assumed = self.effective.is_inherited_setting_assumed(broker, key);
            values.push(BrokerValue { broker, value, source: setting.source, is_assumed });
        }
        InheritedValues::new(values)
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
    fn deciding_nodes(&self, key: &str, brokers: impl IntoIterator<Item = i32>) -> Vec<i32> {
        if key != UNCLEAN_ELECTION_KEY {
            return brokers.into_iter().collect();
        }

        let leader = self.image.last_leader().map(|id| id.0);
        let voters = self.image.quorum().voter_ids().into_iter().map(|id| id.0);
        let with_file = leader.into_iter().chain(voters).find(|id| self.file(*id).is_some());
        vec![with_file.or(leader).unwrap_or(NO_NODE)]
    }

    fn has_configured_default(&self, broker: i32, topic_config: &ConfigKey) -> bool {
        let settings = self.effective.inherited_topic_settings(broker, topic_config.name);
        let Some(setting) = settings.first() else { return false };
        match setting.source {
            ConfigSource::Default => false,
            // Brokers report their defaults too.
            ConfigSource::BrokerStatic => {
                !topic_config.is_default_in(self.releases(broker).newest, setting.value.as_deref())
            }
            _ => true,
        }
    }

    /// The value of a broker config on these brokers, without the dynamic config in `source` and
    /// any that overrides it.
    pub(crate) fn inherited_below(
        &self,
        source: ConfigSource,
        key: &str,
        brokers: impl IntoIterator<Item = i32>,
    ) -> InheritedValues {
        let mut values = Vec::new();
        for broker in brokers {
            let settings = self.effective.broker_settings(broker, key);
            let Some(setting) = settings.iter().find(|it| it.source > source) else { continue };

            let value = self.display_value(setting).to_string();
            let is_assumed = self.is_assumed(broker, key, setting.source);
            values.push(BrokerValue { broker, value, source: setting.source, is_assumed });
        }
        InheritedValues::new(values)
    }
}

impl InheritedValues {
    fn new(values: Vec<BrokerValue>) -> Self {
        // Beside a value that is known, an assumed one would look like a difference.
        let has_known = values.iter().any(|value| !value.is_assumed);

        let mut inherited = Self::default();
        for BrokerValue { broker, value, source, is_assumed } in values {
            if is_assumed && has_known {
                inherited.unknown.push(broker);
                continue;
            }
            inherited.brokers_by_value.entry(value).or_default().push(broker);
            inherited.sources.insert(match source {
                ConfigSource::Topic | ConfigSource::Broker => "per broker",
                ConfigSource::ClusterDefault => "cluster default",
                ConfigSource::Default if is_assumed => "assumed default",
                ConfigSource::Default => "default",
                _ if is_assumed => "assumed static",
                ConfigSource::BrokerStatic | ConfigSource::File => "static",
            });
        }
        inherited
    }

    /// The value, if the brokers agree on it.
    pub(crate) fn only_value(&self) -> Option<&String> {
        self.brokers_by_value.keys().exactly_one().ok()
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
        let values = self.brokers_by_value.iter();
        join_and(values.map(|(value, ids)| {
            format!("{} on {}", format_value(value), join_with_noun("broker", ids))
        }))
    }

    /// `; unknown on broker 3`, or nothing.
    pub(crate) fn describe_unknown(&self) -> String {
        if self.unknown.is_empty() {
            return String::new();
        }
        format!("; unknown on {}", join_with_noun("broker", &self.unknown))
    }
}

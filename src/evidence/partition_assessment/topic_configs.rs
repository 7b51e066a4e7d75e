//! The configs that decide which messages Kafka itself removes from a replica.

use super::PartitionKey;
use crate::evidence::Assumption;
use crate::evidence::inventory::{BrokerInventory, Inventory};
use crate::image::Image;
use crate::model::effective_configs::keys::{
    CLEANUP_POLICY, CleanupPolicy, ConfigType, Key, Limit, RETENTION_BYTES, RETENTION_MS,
};
use crate::model::effective_configs::{Config, EffectiveConfigs};

const PREALLOCATE: Key<bool> = Key::of_topic("preallocate");
const IS_TIERED: Key<bool> = Key::of_topic("remote.storage.enable");

/// The configs of a topic on one broker, with the defaults of its `server.properties`.
pub(super) struct TopicConfigs<'a> {
    pub(super) image: &'a Image,
    pub(super) broker: &'a BrokerInventory<'a>,
    key: PartitionKey<'a>,
}

impl<'a> TopicConfigs<'a> {
    pub(super) fn new(inventory: &'a Inventory<'a>, broker: i32, key: PartitionKey<'a>) -> Self {
        Self { image: inventory.image, broker: &inventory.brokers[&broker], key }
    }

    pub(super) fn is_tiered(&self) -> bool {
        self.get(IS_TIERED).known() == Some(&true)
    }

    pub(super) fn preallocates(&self) -> bool {
        self.get(PREALLOCATE).known() == Some(&true)
    }

    /// Whether its policy probably has `delete`, or is hidden and may have it.
    pub(super) fn deletes(&self) -> bool {
        self.get(CLEANUP_POLICY).unless_hidden().is_none_or(|policy| policy.deletes)
    }

    /// The oldest messages of such a topic are always about to be deleted.
    pub(super) fn expires_within_an_hour(&self) -> bool {
        let limit = self.retention_ms().unless_hidden();
        self.deletes() && limit.is_some_and(|limit| limit <= Limit::new(3_600_000))
    }

    pub(super) fn may_be_compacted(&self) -> bool {
        self.key.is_compacted || is_compacted(&self.configs(), self.key.topic, self.broker.id)
    }

    /// Whether it has a limit on its size, or may have a hidden one.
    pub(super) fn has_size_limit(&self) -> bool {
        self.get(RETENTION_BYTES).unless_hidden() != Some(Limit::NONE)
    }

    pub(super) fn retention_ms(&self) -> Config<Limit> {
        self.get(RETENTION_MS)
    }

    fn get<T: ConfigType>(&self, key: Key<T>) -> Config<T> {
        self.configs().get_for_topic(key, self.key.topic, self.broker.id)
    }

    fn configs(&self) -> EffectiveConfigs<'_> {
        EffectiveConfigs::new(self.image, self.broker.node.config.as_ref())
    }
}

/// Whether a broker compacts a topic. For internal topics, that is known even if their configs are
/// lost.
pub(crate) fn is_compacted(configs: &EffectiveConfigs<'_>, topic: &str, broker: i32) -> bool {
    if ["__consumer_offsets", "__transaction_state"].contains(&topic) {
        return true;
    }
    let policy = configs.get_for_topic(CLEANUP_POLICY, topic, broker);
    policy.known().is_some_and(|policy| policy.compacts)
}

/// Whether a topic's configs on a broker rule out an assumption about retention. The assumption
/// itself goes by their likeliest values.
pub(crate) fn rules_out_retention(
    configs: &EffectiveConfigs<'_>,
    assumption: Assumption,
    topic: &str,
    broker: i32,
) -> Config<bool> {
    let policy = configs.get_for_topic(CLEANUP_POLICY, topic, broker);
    let never_deletes = policy.map_among(CleanupPolicy::all_values(), |policy| !policy.deletes);
    if assumption != Assumption::UnconfirmedRetention {
        return never_deletes;
    }

    let [by_time, by_size] = [RETENTION_MS, RETENTION_BYTES].map(|key| {
        let limit = configs.get_for_topic(key, topic, broker);
        limit.map_among([Limit::new(0), Limit::NONE], |limit| *limit != Limit::NONE)
    });
    // A hidden size limit has explained the start without a look at the age of the messages.
    let is_size_hidden = by_size.clone().unless_hidden().is_none();
    let has_limit = if is_size_hidden { by_size } else { Config::any([by_time, by_size]) };
    Config::any([never_deletes, has_limit.map(|has| !has)])
}

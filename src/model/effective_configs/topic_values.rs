//! The effective retention, cleanup policy and min ISR of each topic, for tables.
//!
//! Each replica uses its own broker's default, and any replica may become the leader. So where the
//! brokers disagree, a topic has the least safe of their values.

use super::NO_NODE;
use super::forgotten::DEFAULT_DURATION_MS;
use crate::image::{Image, Topic};
use crate::kafka::configs::{Scope, exact_definition};
use crate::log::ServerProperties;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::known::KnownImage;
use crate::model::{PossibleValues, Value};
use crate::source::RecordRef;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::sync::OnceLock;

const POLICY_KEY: &str = "cleanup.policy";
const UNLIMITED: i64 = -1;
/// The retention of a broker that has dropped its own (KAFKA-17584).
const SEVEN_DAYS: Parsed = Parsed::Limit(DEFAULT_DURATION_MS);

/// The topic configs that are columns of the table of topics.
pub(crate) const MAIN_TOPIC_KEYS: [&str; 4] =
    ["retention.ms", "retention.bytes", POLICY_KEY, "min.insync.replicas"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Parsed {
    Limit(i64),
    Policy { compacts: bool, deletes: bool },
}

impl Parsed {
    /// `None` for a value that is invalid, masked, damaged or from a config provider.
    fn new(image: &Image, key: &str, text: &str, record: Option<RecordRef>) -> Option<Self> {
        if record.is_some_and(|record| !image.records().has_valid_crc(record)) {
            return None;
        }
        if key != POLICY_KEY {
            return Some(Self::Limit(UNLIMITED.max(text.trim_ascii().parse().ok()?)));
        }

        let mut compacts = false;
        let mut deletes = false;
        for item in text.split(',').map(str::trim_ascii) {
            match item {
                "compact" => compacts = true,
                "delete" => deletes = true,
                "" => {}
                _ => return None,
            }
        }
        Some(Self::Policy { compacts, deletes })
    }

    fn to_value(self) -> Value {
        let policy = match self {
            Self::Limit(limit) => return Value::Int(limit),
            Self::Policy { compacts: true, deletes: true } => "compact,delete",
            Self::Policy { compacts: true, .. } => "compact",
            Self::Policy { deletes: true, .. } => "delete",
            Self::Policy { .. } => "",
        };
        Value::Text(policy.to_owned())
    }

    fn least_safe(self, other: Self) -> Self {
        match (self, other) {
            (Self::Limit(UNLIMITED), limit) | (limit, Self::Limit(UNLIMITED)) => limit,
            (Self::Limit(one), Self::Limit(other)) => Self::Limit(one.min(other)),
            (Self::Policy { compacts, deletes }, Self::Policy { compacts: c, deletes: d }) => {
                Self::Policy { compacts: compacts || c, deletes: deletes || d }
            }
            _ => self,
        }
    }
}

/// What a broker gives the topics that do not set a config.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BrokerDefault {
    Known(Parsed),
    /// This retention, or [`SEVEN_DAYS`].
    MayBeDropped(Parsed),
    Unknown,
}

/// One config on the brokers of a topic's replicas.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TopicValue {
    least_safe: Option<Parsed>,
    /// Whether the brokers are known to have different values.
    pub differs: bool,
    /// Whether the value of any of these brokers is unknown.
    pub has_unknown_broker: bool,
    /// Whether such a broker may have any value.
    is_unbounded: bool,
    /// The least safe retention of the brokers that may have dropped theirs.
    droppable: Option<Parsed>,
}

impl TopicValue {
    fn add(&mut self, default: BrokerDefault) {
        match default {
            BrokerDefault::Known(value) => {
                let known = self.least_safe.unwrap_or(value);
                self.differs |= known != value;
                self.least_safe = Some(known.least_safe(value));
            }
            BrokerDefault::MayBeDropped(value) => {
                self.has_unknown_broker = true;
                self.droppable = Some(self.droppable.unwrap_or(value).least_safe(value));
            }
            BrokerDefault::Unknown => {
                self.has_unknown_broker = true;
                self.is_unbounded = true;
            }
        }
    }

    /// The range of a retention that is unknown only because brokers may have dropped it.
    fn possible_retentions(self) -> Option<PossibleValues> {
        if self.is_unbounded {
            return None;
        }
        let kept = self.droppable?;
        let shorter = kept.least_safe(SEVEN_DAYS);
        let longer = if shorter == kept { SEVEN_DAYS } else { kept };
        let [lowest, highest] =
            [shorter, longer].map(|it| it.least_safe(self.least_safe.unwrap_or(it)));

        Some(match highest {
            Parsed::Limit(UNLIMITED) => {
                PossibleValues::OneOf(vec![lowest.to_value(), highest.to_value()])
            }
            _ => PossibleValues::Between(lowest.to_value(), highest.to_value()),
        })
    }

    /// Null if no broker's value is known.
    pub(crate) fn to_value(self) -> Value {
        self.least_safe.map_or(Value::Null, Parsed::to_value)
    }

    /// `None` if the value is exact. An unknown broker can only make it less safe.
    pub(crate) fn possible_values(self, key: &str) -> Option<PossibleValues> {
        if let Some(retentions) = self.possible_retentions() {
            return Some(retentions);
        }
        match self.least_safe {
            Some(_) if !self.has_unknown_broker => None,
            None | Some(Parsed::Limit(UNLIMITED)) => Some(PossibleValues::Any),
            Some(Parsed::Limit(limit)) => {
                let lowest = if key == MIN_ISR_KEY { limit.min(1) } else { 0 };
                Some(PossibleValues::Between(Value::Int(lowest), Value::Int(limit)))
            }
            Some(Parsed::Policy { compacts, deletes }) => {
                let policies = [compacts, true].into_iter().cartesian_product([deletes, true]);
                let policies =
                    policies.map(|(compacts, deletes)| Parsed::Policy { compacts, deletes });
                Some(PossibleValues::OneOf(policies.dedup().map(Parsed::to_value).collect()))
            }
        }
    }
}

/// A topic's value for each of [`MAIN_TOPIC_KEYS`].
#[derive(Debug, Default)]
pub(crate) struct TopicValues([TopicValue; MAIN_TOPIC_KEYS.len()]);

impl TopicValues {
    pub(crate) fn get(&self, key: &str) -> TopicValue {
        index_of(key).map(|index| self.0[index]).unwrap_or_default()
    }

    fn add(&mut self, defaults: &BrokerDefaults) {
        for (value, default) in self.0.iter_mut().zip(defaults) {
            value.add(*default);
        }
    }
}

fn index_of(key: &str) -> Option<usize> {
    MAIN_TOPIC_KEYS.iter().position(|main| *main == key)
}

/// What one broker gives the topics, for each of [`MAIN_TOPIC_KEYS`].
type BrokerDefaults = [BrokerDefault; MAIN_TOPIC_KEYS.len()];

/// The defaults of all brokers. They are resolved once, since there may be a million topics.
#[derive(Debug)]
pub(crate) struct TopicDefaults {
    by_broker: foldhash::HashMap<i32, BrokerDefaults>,
    of_unregistered: BrokerDefaults,
    /// Set if all brokers have the same, so that no replica has to be visited.
    unanimous: Option<BrokerDefaults>,
    /// The keys whose default depends on a value from before the oldest snapshot.
    pub keys_with_unknown_past: BTreeSet<&'static str>,
    /// The brokers whose retention is unknown because they may have dropped it (KAFKA-17584).
    pub may_have_dropped_retention: BTreeSet<i32>,
}

impl TopicDefaults {
    pub(crate) fn new(image: &Image, files: &[ServerProperties]) -> Self {
        let view = KnownImage::new(image);
        let history = OnceLock::new();
        let effective =
            view.effective_configs(files).with_history(&history).doubting_corrected_files();
        let mut keys_with_unknown_past = BTreeSet::new();
        let mut may_have_dropped_retention = BTreeSet::new();
        let mut resolve = |broker| {
            let defaults = MAIN_TOPIC_KEYS.map(|key| {
                let config = exact_definition(Scope::Topic, key)?;
                let Ok(link) = view.inherited_link(effective, broker, config) else {
                    keys_with_unknown_past.insert(key);
                    return None;
                };
                let link = link?;
                let kind: fn(Parsed) -> BrokerDefault = if link.may_be_dropped() {
                    may_have_dropped_retention.insert(broker);
                    BrokerDefault::MayBeDropped
                } else if link.is_known() {
                    BrokerDefault::Known
                } else {
                    return None;
                };
                Parsed::new(image, key, &link.setting.value?, link.setting.record).map(kind)
            });
            defaults.map(|default| default.unwrap_or(BrokerDefault::Unknown))
        };

        let brokers = view.possible_broker_ids().into_iter();
        let by_broker: foldhash::HashMap<_, _> = brokers.map(|id| (id, resolve(id))).collect();
        let of_unregistered = resolve(NO_NODE);
        let unanimous = by_broker.values().all_equal_value().ok().copied();
        Self {
            by_broker,
            of_unregistered,
            unanimous,
            keys_with_unknown_past,
            may_have_dropped_retention,
        }
    }

    /// The registered brokers whose default of a key is unknown, in any order.
    pub(crate) fn unknown_brokers(&self, key: &str) -> impl Iterator<Item = i32> {
        let index = index_of(key);
        let brokers = self.by_broker.iter();
        brokers.filter_map(move |(id, defaults)| match defaults[index?] {
            BrokerDefault::Known(_) => None,
            BrokerDefault::MayBeDropped(_) | BrokerDefault::Unknown => Some(*id),
        })
    }

    pub(crate) fn of_topic(&self, image: &Image, topic: &Topic) -> TopicValues {
        let mut values = TopicValues::default();
        if let Some(defaults) = &self.unanimous {
            values.add(defaults);
        } else {
            let views = topic.partitions().iter().map(|it| image.partition_view(it));
            let brokers = views.flat_map(|view| view.replicas.iter());
            let defaults =
                brokers.map(|id| self.by_broker.get(&id).unwrap_or(&self.of_unregistered));
            for of_broker in defaults.dedup() {
                values.add(of_broker);
            }
        }

        let Some(overrides) = image.configs().for_topic(topic.name()) else { return values };
        for (value, key) in values.0.iter_mut().zip(MAIN_TOPIC_KEYS) {
            if let Some(&record) = overrides.get(key) {
                let text = image.config_value(record);
                let least_safe = text.and_then(|text| Parsed::new(image, key, &text, Some(record)));
                *value = TopicValue { least_safe, ..TopicValue::default() };
            }
        }
        values
    }
}

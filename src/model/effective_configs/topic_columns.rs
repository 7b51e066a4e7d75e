//! The effective value of a topic config for each topic, for tables.
//!
//! Each replica uses its own broker's default, and any replica may become the leader. So where the
//! brokers disagree on one of the main configs, a topic has the least safe of their values. The
//! other configs have no such order, and show that of the first replica.

use super::keys::{
    CLEANUP_POLICY, CleanupPolicy, ConfigType as _, Key, Limit, MIN_ISR, RETENTION_BYTES,
    RETENTION_MS,
};
use super::{BrokerConfigs, Config, PerBroker, UnseenConfigs};
use crate::image::{Image, ResourceConfigs, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{ConfigKey, Type};
use crate::kafka::secrets::{is_hidden_value, is_secret_config};
use crate::model::known::KnownImage;
use crate::model::{PossibleValues, Value};
use itertools::Itertools as _;
use std::borrow::Cow;

/// The topic configs that the table of topics has without being asked.
pub(crate) const MAIN_TOPIC_KEYS: [&str; 4] =
    [RETENTION_MS.name, RETENTION_BYTES.name, CLEANUP_POLICY.name, MIN_ISR.name];

/// What a broker may use, the likeliest first. [`Value::Unknown`] stands for any value.
type Candidates = Vec<Value>;

/// One topic config. The brokers' defaults are resolved once, since there may be a million topics.
#[derive(Debug)]
pub(crate) struct TopicColumn {
    config: &'static ConfigKey,
    defaults: PerBroker<Candidates>,
    /// Set if all brokers have the same, so that no replica has to be visited.
    unanimous: Option<TopicCell>,
    /// The brokers whose default is not known.
    pub unseen: UnseenConfigs,
    /// Whether a default depends on a value from before the oldest snapshot.
    pub has_unknown_past: bool,
}

/// A config on the brokers of one topic's replicas.
#[derive(Clone, Debug)]
pub(crate) struct TopicCell {
    /// [`Value::Unknown`] if a broker whose value is not known could change it.
    pub value: Value,
    /// `None` if the value holds for every replica, or is the least safe of theirs.
    pub possible: Option<PossibleValues>,
    /// Whether the brokers are known to have different values.
    pub differs: bool,
    pub has_unknown_broker: bool,
}

impl TopicColumn {
    pub(crate) fn new(config: &'static ConfigKey, configs: &BrokerConfigs<'_>) -> Self {
        let view = KnownImage::new(configs.image);
        let effective = configs.effective();
        let brokers = view.possible_broker_ids();
        let mut unseen = UnseenConfigs::default();
        let mut has_unknown_past = false;
        let defaults = PerBroker::new(brokers.iter().copied(), |broker| {
            let node = configs.deciding_nodes(config.name, [broker]).pop().unwrap_or(broker);
            if view.inherited_link(effective, node, config).is_err() {
                has_unknown_past = true;
                return vec![Value::Unknown];
            }

            let text = effective.get(Key::of_topic(config.name), node);
            let value = to_value(config, &text).among([Value::Unknown]);
            if MAIN_TOPIC_KEYS.contains(&config.name)
                && value.unseen().is_some_and(UnseenConfigs::is_pending_edit)
            {
                // Both values are real: the broker runs with one, and would restart with the other.
                let both = value.open_all(&mut UnseenConfigs::default());
                if !both.contains(&&Value::Unknown) {
                    return vec![both.into_iter().fold(Value::Null, |one, it| less_safe(&one, it))];
                }
            }

            // Few clusters have a replica on a broker that is not registered.
            let mut of_unregistered = UnseenConfigs::default();
            let is_registered = brokers.is_empty() || brokers.contains(&broker);
            let record = if is_registered { &mut unseen } else { &mut of_unregistered };
            let mut candidates = Vec::from_iter(value.open_all(record).into_iter().cloned());
            if candidates.contains(&Value::Unknown) {
                candidates = vec![Value::Unknown];
            }
            candidates
        });

        let unanimous = defaults.values().all_equal_value().ok();
        let unanimous = unanimous.map(|all| TopicCell::new(config.name, &[all]));
        Self { config, defaults, unanimous, unseen, has_unknown_past }
    }

    pub(crate) fn depends_on_replicas(&self) -> bool {
        self.unanimous.is_none()
    }

    pub(crate) fn of_topic(&self, image: &Image, topic: &Topic) -> Cow<'_, TopicCell> {
        self.with_overrides(image, topic, image.configs().for_topic(topic.name()))
    }

    /// For a caller that has looked up the topic's own configs already.
    pub(crate) fn with_overrides(
        &self,
        image: &Image,
        topic: &Topic,
        overrides: Option<&ResourceConfigs>,
    ) -> Cow<'_, TopicCell> {
        let key = self.config.name;
        if let Some(&record) = overrides.and_then(|it| it.get(key)) {
            let value = match image.config_value(record) {
                Some(text) if image.records().has_valid_crc(record) => parse(self.config, &text),
                _ => None,
            };
            return Cow::Owned(match value {
                Some(value) => TopicCell::exact(value),
                None => TopicCell::new(key, &[&vec![Value::Unknown]]),
            });
        }
        if let Some(cell) = &self.unanimous {
            return Cow::Borrowed(cell);
        }

        let mut of_brokers = Vec::new();
        for partition in topic.partitions() {
            for id in image.partition_view(partition).replicas.iter() {
                let candidates = self.defaults.of(id);
                if !of_brokers.contains(&candidates) {
                    of_brokers.push(candidates);
                }
            }
        }
        Cow::Owned(TopicCell::new(key, &of_brokers))
    }
}

impl TopicCell {
    pub(crate) fn exact(value: Value) -> Self {
        Self { value, possible: None, differs: false, has_unknown_broker: false }
    }

    /// `of_brokers` are distinct, and that of the first replica comes first.
    fn new(key: &str, of_brokers: &[&Candidates]) -> Self {
        let is_known =
            |candidates: &Candidates| matches!(&candidates[..], [it] if !it.is_unknown());
        let known_count = of_brokers.iter().filter(|it| is_known(it)).count();
        let has_unknown_broker = known_count < of_brokers.len();

        let all = Vec::from_iter(of_brokers.iter().copied().flatten().cloned());
        let (value, possible) = if MAIN_TOPIC_KEYS.contains(&key) {
            find_least_safe(key, of_brokers)
        } else if has_unknown_broker {
            (Value::Unknown, Some(PossibleValues::Any))
        } else {
            let first = all.first().cloned().unwrap_or(Value::Null);
            (first, (all.len() > 1).then_some(PossibleValues::OneOf(all)))
        };
        Self { value, possible, differs: known_count > 1, has_unknown_broker }
    }
}

/// An unknown broker can only make the value less safe.
fn find_least_safe(key: &str, of_brokers: &[&Candidates]) -> (Value, Option<PossibleValues>) {
    let is_policy = key == CLEANUP_POLICY.name;
    let extremes: Vec<Value> = if is_policy {
        CleanupPolicy::all_values().iter().map(|it| Value::Text(it.to_string())).collect()
    } else {
        let lowest = i64::from(key == MIN_ISR.name);
        vec![Value::Int(lowest), Value::Int(Limit::NONE.to_number())]
    };

    let mut results = vec![Value::Null];
    let mut is_range = false;
    for &candidates in of_brokers {
        let is_open = candidates.contains(&Value::Unknown);
        is_range |= is_open && !is_policy;

        let candidates = if is_open { &extremes } else { candidates };
        let mut next = Vec::new();
        for (result, candidate) in results.iter().cartesian_product(candidates) {
            let value = less_safe(result, candidate);
            if !next.contains(&value) {
                next.push(value);
            }
        }
        results = next;
    }

    if let [value] = &results[..] {
        return (value.clone(), None);
    }
    let limits = results.iter().filter_map(as_limit).minmax().into_option();
    let possible = match limits {
        Some((_, Limit::NONE)) if is_range => PossibleValues::Any,
        Some((low, high)) if is_range => {
            PossibleValues::Between(Value::Int(low.to_number()), Value::Int(high.to_number()))
        }
        _ => PossibleValues::OneOf(results),
    };
    (Value::Unknown, Some(possible))
}

/// The lower limit, or the union of the policies.
fn less_safe(one: &Value, other: &Value) -> Value {
    if let (Some(one), Some(other)) = (as_limit(one), as_limit(other)) {
        return Value::Int(one.min(other).to_number());
    }
    let as_policy = |value: &Value| CLEANUP_POLICY.parse(value.as_text()?);
    let (Some(one), Some(other)) = (as_policy(one), as_policy(other)) else { return other.clone() };
    let compacts = one.compacts || other.compacts;
    Value::Text(CleanupPolicy { compacts, deletes: one.deletes || other.deletes }.to_string())
}

fn as_limit(value: &Value) -> Option<Limit> {
    if let Value::Int(number) = value { Some(Limit::new(*number)) } else { None }
}

fn to_value(config: &ConfigKey, text: &Config<Option<String>>) -> Config<Value> {
    text.map(|text| match text {
        Some(text) => parse(config, text).unwrap_or(Value::Unknown),
        None => Value::Null,
    })
}

/// `None` for a value that is invalid, secret, masked or from a config provider.
fn parse(config: &ConfigKey, text: &str) -> Option<Value> {
    let key = config.name;
    match config.kind {
        _ if key == CLEANUP_POLICY.name => {
            Some(Value::Text(CLEANUP_POLICY.parse(text)?.to_string()))
        }
        _ if MAIN_TOPIC_KEYS.contains(&key) => {
            Some(Value::Int(Key::<Limit>::of_topic(key).parse(text)?.to_number()))
        }
        Type::Boolean => Key::of_topic(key).parse(text).map(Value::Bool),
        Type::Int | Type::Short | Type::Long => Key::of_topic(key).parse(text).map(Value::Int),
        Type::Double => text.trim_ascii().parse().ok().map(Value::Real),
        Type::String | Type::List | Type::Class | Type::Password => {
            let is_hidden =
                is_hidden_value(text) || is_secret_config(ConfigResourceType::TOPIC, key, text);
            (!is_hidden).then(|| Value::Text(config.canonical(text)))
        }
    }
}

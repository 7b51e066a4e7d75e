//! Which value of a config is in effect, and where brokers differ.

mod broker_configs;
mod chain;
mod comparison;
mod forgotten;
mod inherited_values;
mod invalid_topic_configs;
mod listeners;
mod misplaced;
mod pending;
mod resolution;
mod thread_counts;
mod topic_columns;
mod typed;

pub(crate) use broker_configs::{BrokerConfigs, ConfigValue, NO_NODE, NOT_READ, setting_keys};
pub(crate) use chain::{ConfigChain, ConfigLink};
pub(crate) use comparison::{
    BrokersWithValue, ConfigAgreement, KeyComparison, RACK_KEY, describe_value,
};
pub(crate) use forgotten::{
    DEFAULT_DURATION_MS, DurationSource, FORGETTABLE_KEYS, may_drop_durations,
};
pub(crate) use inherited_values::InheritedValues;
pub(crate) use listeners::{PendingListener, configured_listeners};
pub(crate) use misplaced::MisplacedConfig;
pub(crate) use pending::{NextRestart, PendingChange};
pub use resolution::{ConfigSource, EffectiveConfigs, Setting};
pub(crate) use resolution::{
    DynamicEdits, fallback_of_listener_key, reported_setting, scale, setting_name, synonyms_of,
    topic_config_override, unit_factor,
};
pub(crate) use topic_columns::{MAIN_TOPIC_KEYS, TopicCell, TopicColumn};
pub(crate) use typed::{Config, PerBroker, SharedUnseen, UnseenConfigs, WhyUnseen, keys};

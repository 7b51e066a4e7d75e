//! Which value of a config is in effect, and where brokers differ.

mod broker_configs;
mod comparison;
mod forgotten;
mod inherited_values;
mod invalid_topic_configs;
mod misplaced;
mod pending;
mod resolution;
mod thread_counts;

pub(crate) use broker_configs::{
    BrokerConfigs, ConfigLayer, ConfigValue, NO_NODE, NOT_READ, synonyms_of,
};
pub(crate) use comparison::{BrokersWithValue, ConfigAgreement, KeyComparison};
pub(crate) use forgotten::{FORGETTABLE_KEYS, ForgottenSetting};
pub(crate) use inherited_values::InheritedValues;
pub(crate) use misplaced::MisplacedConfig;
pub(crate) use pending::{NextRestart, PendingChange};
pub use resolution::{ConfigSource, EffectiveConfigs, Setting};
pub(crate) use resolution::{scale, topic_config_override, unit_factor};

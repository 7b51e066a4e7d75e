//! Which value of a config is in effect, and where brokers differ.

mod broker_configs;
mod effective_configs;
mod invalid_topic_configs;

pub(crate) use broker_configs::{BrokerConfigs, ConfigAgreement, ConfigLayer, ConfigValue, KeyComparison, ValueGroup};
pub(super) use effective_configs::topic_config_override;
pub use effective_configs::{ConfigSource, EffectiveConfigs, Setting};

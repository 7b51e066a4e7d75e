//! The sizes of a broker's thread pools, which it can at most double or halve in one step.

use super::keys::ConfigType as _;
use super::{ConfigSource, EffectiveConfigs};
use crate::kafka::configs::can_resize_thread_pool;

impl EffectiveConfigs<'_> {
    /// A broker's thread count. `None` if it depends on a static config that is unknown.
    pub(crate) fn thread_count(&self, broker: i32, key: &str) -> Option<u32> {
        let setting = self.broker_settings(broker, key).into_iter().next()?;
        if setting.source == ConfigSource::Default && !self.knows_static_config(broker, key) {
            return None;
        }
        parse_count(&setting.value?)
    }

    /// The count that a broker starts with and the dynamic one, if it would refuse that step.
    /// `saved` is the value that it reads from its snapshot. An unknown static value is taken to be
    /// the default.
    pub(crate) fn refused_resize_on_startup(
        &self,
        broker: i32,
        key: &str,
        saved: Option<&str>,
    ) -> Option<(u32, u32)> {
        let settings = self.broker_settings(broker, key);
        let dynamic = settings.first().filter(|it| it.source < ConfigSource::BrokerStatic)?;
        let configured = settings.iter().find(|it| it.source >= ConfigSource::BrokerStatic);

        let from = parse_count(saved.or_else(|| configured?.value.as_deref())?)?;
        let to = parse_count(dynamic.value.as_deref()?)?;
        (!can_resize_thread_pool(from, to)).then_some((from, to))
    }
}

pub(super) fn parse_count(text: &str) -> Option<u32> {
    u32::from_text(text.trim_ascii())
}

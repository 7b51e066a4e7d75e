//! The static configs in a broker's registration (KIP-1326, a draft), by key.

use super::cluster::Broker;
use crate::image::record_resolver::RecordResolver;
use crate::kafka::configs::parse_reported_value;
use crate::record::Text;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

/// The bytes of a key and of its value, within the value of the record.
type KeyValueRanges = (Range<usize>, Option<Range<usize>>);

/// A registration has hundreds of configs, and each is an object of its own, so it is decoded once,
/// on first use.
#[derive(Clone, Debug, Default)]
pub(super) struct StaticConfigIndex(Arc<OnceLock<Option<Vec<KeyValueRanges>>>>);

/// The static configs of one broker. If a key is repeated, the first one counts.
///
/// Values are parsed here, so that no reader sees Java's spelling. A key that is not reported is
/// unknown; one that is reported without a value is not set, or is a password.
#[derive(Clone, Copy)]
pub(crate) struct StaticConfigs<'a> {
    record_value: &'a [u8],
    entries: &'a [KeyValueRanges],
}

impl<'a> StaticConfigs<'a> {
    /// The keys in ascending order, each with its value.
    pub(crate) fn iter(self) -> impl Iterator<Item = (Cow<'a, str>, Option<Cow<'a, str>>)> {
        self.entries.iter().map(move |entry| (self.text(&entry.0).to_str(), self.value(entry)))
    }

    /// `Some(None)` if the key is reported without a value.
    pub(crate) fn get(self, key: &str) -> Option<Option<Cow<'a, str>>> {
        let index =
            self.entries.binary_search_by(|(name, _)| (*self.text(name).to_str()).cmp(key)).ok()?;
        Some(self.value(&self.entries[index]))
    }

    fn value(self, (key, value): &KeyValueRanges) -> Option<Cow<'a, str>> {
        parse_reported_value(&self.text(key).to_str(), self.text(value.as_ref()?).to_str())
    }

    fn text(self, range: &Range<usize>) -> Text<'a> {
        Text::new(self.record_value.get(range.clone()).unwrap_or_default())
    }
}

impl<'a> RecordResolver<'a> {
    /// `None` if the broker's registration has no such list, which is not the same as an empty one.
    pub(crate) fn static_configs(self, broker: &'a Broker) -> Option<StaticConfigs<'a>> {
        let record = self.value(broker.registration)?;
        let range = |text: Text<'_>| {
            let start = text.bytes().as_ptr().addr() - record.as_ptr().addr();
            start..start + text.bytes().len()
        };
        let entries = broker.static_configs.0.get_or_init(|| {
            let mut by_key = BTreeMap::new();
            for config in self.broker_record(broker.registration)?.static_configs.present()? {
                by_key
                    .entry(config.name.to_str())
                    .or_insert((range(config.name), config.value.map(range)));
            }
            Some(by_key.into_values().collect())
        });
        Some(StaticConfigs { record_value: record, entries: entries.as_deref()? })
    }
}

//! Compares the static configs that brokers report.

use crate::diagnosis::rules::is_push_config;
use crate::image::{Image, Resource, ResourceConfigs};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, definition};
use crate::kafka::levels::METADATA_VERSION;
use crate::kafka::secrets::{REDACTED, is_secret_static_config};
use crate::predict::upgrade::FeatureState;
use crate::record::Text;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The value that a broker reports for a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ReportedValue<'a> {
    /// The broker reports other keys, but not this one.
    NotReported,
    /// The key is reported without a value.
    Null,
    /// A value, which may be empty.
    Value(Text<'a>),
}

/// A broker that reports its configs.
#[derive(Clone, Copy, Debug)]
struct ReportingBroker<'a> {
    /// The greatest metadata.version that it supports, which shows its release.
    level: i16,
    /// Whether its registration has a valid CRC, so that the key names can be trusted.
    has_valid_crc: bool,
    /// Its own dynamic configs.
    dynamic: Option<&'a ResourceConfigs>,
}

/// The static configs of all brokers. Registrations below version 5 contain none.
#[derive(Clone, Debug, Default)]
pub struct StaticConfigs<'a> {
    brokers: BTreeMap<i32, ReportingBroker<'a>>,
    /// For each key, the brokers that report it, by ascending id.
    keys: BTreeMap<Text<'a>, Vec<(i32, ReportedValue<'a>)>>,
    /// The cluster-wide dynamic defaults.
    default: Option<&'a ResourceConfigs>,
}

/// A difference between brokers in a static config that is in effect.
#[derive(Clone, Debug)]
pub(crate) enum ConfigDrift<'a> {
    /// Brokers that differ from most others of their release.
    Brokers(Vec<Deviation<'a>>),
    /// Values differ only between releases. For each release: its first broker, highest metadata.version and value.
    Releases(Vec<(i32, i16, ReportedValue<'a>)>),
}

/// A broker that differs from most others of its release.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Deviation<'a> {
    pub broker: i32,
    pub value: ReportedValue<'a>,
    /// The most common value.
    pub common: ReportedValue<'a>,
    /// How many brokers have that value.
    pub common_count: usize,
}

/// A static broker config that a dynamic config overrides.
#[derive(Clone, Debug)]
pub(crate) struct ShadowedConfig<'a> {
    pub broker: i32,
    pub key: Text<'a>,
    /// The static value.
    pub static_value: ReportedValue<'a>,
    /// Whether the dynamic config is per-broker rather than the cluster default.
    pub is_per_broker: bool,
    /// The effective value; `None` if redacted.
    pub value: Option<String>,
}

fn dynamic_configs<'a>(image: &'a Image, name: &str) -> Option<&'a ResourceConfigs> {
    let resource = Resource { kind: ConfigResourceType::BROKER.0, name: name.into() };
    image.configs().get(&resource).map(|configs| &**configs)
}

impl<'a> StaticConfigs<'a> {
    pub(crate) fn new(image: &'a Image, members: &FeatureState) -> Self {
        let mut all = Self { default: dynamic_configs(image, ""), ..Self::default() };
        for broker in image.cluster().brokers().values() {
            let record = image.records().broker(broker.registration);
            let Some(configs) = record.and_then(|record| record.static_configs.present()) else {
                continue;
            };
            let member = members.brokers.get(&broker.id);
            let reporter = ReportingBroker {
                level: member.map_or(0, |member| member.range(METADATA_VERSION).1),
                has_valid_crc: image.records().has_valid_crc(broker.registration),
                dynamic: dynamic_configs(image, &broker.id.to_string()),
            };
            all.brokers.insert(broker.id, reporter);
            for config in configs.iter() {
                let values = config.value.map_or(ReportedValue::Null, ReportedValue::Value);
                let by_broker = all.keys.entry(config.name).or_default();
                match by_broker.last_mut().filter(|(id, _)| *id == broker.id) {
                    // If a key is listed twice, the last entry wins.
                    Some(last) => last.1 = values,
                    None => by_broker.push((broker.id, values)),
                }
            }
        }
        all
    }

    /// Whether a broker reports its configs at all.
    pub(crate) fn is_reported_by(&self, broker: i32) -> bool {
        self.brokers.contains_key(&broker)
    }

    /// Whether no broker reports its configs.
    pub(crate) fn is_empty(&self) -> bool {
        self.brokers.is_empty()
    }

    /// Static configs that are in effect and differ between brokers. Skips node-specific keys, and the client config
    /// push keys, which have their own rules.
    pub(crate) fn drifts(&self) -> impl Iterator<Item = (Text<'a>, ConfigDrift<'a>)> {
        let keys = self.keys.iter().filter(|(key, _)| !is_push_config(**key));
        keys.filter_map(|(key, values)| Some((*key, self.drift(*key, values)?)))
    }

    fn drift(&self, key: Text<'a>, values: &[(i32, ReportedValue<'a>)]) -> Option<ConfigDrift<'a>> {
        let first = values.first()?.1;
        if values.len() == self.brokers.len() && values.iter().all(|(_, other)| *other == first) {
            return None;
        }
        let name = key.to_str();
        let defined = definition(ConfigResourceType::BROKER, &name).map_or(&*name, |d| d.name);
        let dynamic = |own: Option<&ResourceConfigs>| own.is_some_and(|c| c.contains_key(&*name));
        if configs::is_node_specific(defined) || dynamic(self.default) {
            return None;
        }
        let mut releases: BTreeMap<i16, Vec<(i32, ReportedValue<'a>)>> = BTreeMap::new();
        let mut values = values.iter().copied().peekable();
        for (&id, reporter) in &self.brokers {
            let reported = values.next_if(|(broker, _)| *broker == id);
            if !dynamic(reporter.dynamic) {
                let reported = reported.map_or(ReportedValue::NotReported, |(_, reported)| reported);
                releases.entry(reporter.level).or_default().push((id, reported));
            }
        }
        let mut deviations = Vec::new();
        let mut by_release = Vec::new();
        for (level, values) in &releases {
            let (common, others) = most_common(values, &name)?;
            let differ = values.iter().filter(|(_, reported)| *reported != common);
            deviations.extend(differ.map(|&(broker, reported)| Deviation {
                broker,
                value: reported,
                common,
                common_count: others,
            }));
            by_release.push((values.first()?.0, *level, common));
        }
        if !deviations.is_empty() {
            return Some(ConfigDrift::Brokers(deviations));
        }
        // A key that only some releases know is not drift.
        by_release.retain(|(.., reported)| *reported != ReportedValue::NotReported);
        let first = by_release.first()?.2;
        let differ = by_release.iter().any(|(.., reported)| *reported != first);
        differ.then_some(ConfigDrift::Releases(by_release))
    }

    /// Static values that look deliberate but are overridden by a dynamic config. A value looks deliberate if it
    /// differs from Kafka's default or from most other brokers.
    pub(crate) fn shadowed(&self, image: &'a Image) -> Vec<ShadowedConfig<'a>> {
        let mut found = Vec::new();
        for (key, values) in &self.keys {
            let name = key.to_str();
            let common = most_common(values, &name);
            for (broker, file) in values {
                let own = self.brokers.get(broker).and_then(|reporter| reporter.dynamic);
                let own = own.and_then(|own| own.get(&*name));
                let default = self.default.and_then(|default| default.get(&*name));
                let Some(record) = own.or(default).copied() else {
                    continue;
                };
                let Some(value) = image.config_value(record) else {
                    continue;
                };
                let ReportedValue::Value(set) = file else {
                    continue;
                };
                let definition = definition(ConfigResourceType::BROKER, &name);
                let is_default = definition.is_some_and(|d| d.is_default(&set.to_str()));
                let is_outlier = common.is_some_and(|(common, others)| common != *file && others > 1);
                if set.to_str().trim() == value.trim() || (is_default && !is_outlier) {
                    continue;
                }
                found.push(ShadowedConfig {
                    broker: *broker,
                    key: *key,
                    static_value: *file,
                    is_per_broker: own.is_some(),
                    value: (self.is_displayable(*broker, &name, &value) && image.records().has_valid_crc(record))
                        .then(|| value.into_owned()),
                });
            }
        }
        found
    }

    /// The broker and key of each secret that was reported with a value.
    pub(crate) fn secrets(&self) -> impl Iterator<Item = (i32, Text<'a>)> {
        let all =
            self.keys.iter().flat_map(|(key, values)| values.iter().map(|(broker, value)| (*broker, *key, value)));
        all.filter_map(|(broker, key, value)| {
            let ReportedValue::Value(text) = value else { return None };
            (!text.is_empty() && is_secret_static_config(&key.to_str(), &text.to_str())).then_some((broker, key))
        })
    }

    /// Whether a reported value is safe to display.
    fn is_displayable(&self, broker: i32, key: &str, value: &str) -> bool {
        let has_valid_crc = self.brokers.get(&broker).is_some_and(|r| r.has_valid_crc);
        has_valid_crc && !is_secret_static_config(key, value)
    }

    /// Formats a reported value, redacting secrets.
    pub(crate) fn describe(&self, broker: i32, key: Text<'_>, reported: ReportedValue<'a>) -> Cow<'a, str> {
        match reported {
            ReportedValue::NotReported => "not reported".into(),
            ReportedValue::Null => "no value".into(),
            ReportedValue::Value(text) if !self.is_displayable(broker, &key.to_str(), &text.to_str()) => {
                REDACTED.into()
            }
            ReportedValue::Value(text) if text.is_empty() => "an empty value".into(),
            ReportedValue::Value(text) => text.to_str(),
        }
    }
}

/// The most common value and its count. Ties go to Kafka's default, then to the first broker.
fn most_common<'a>(values: &[(i32, ReportedValue<'a>)], key: &str) -> Option<(ReportedValue<'a>, usize)> {
    let mut counts: BTreeMap<ReportedValue<'a>, (usize, i32)> = BTreeMap::new();
    for (broker, reported) in values {
        let (count, _) = counts.entry(*reported).or_insert((0, *broker));
        *count = count.saturating_add(1);
    }
    let definition = definition(ConfigResourceType::BROKER, key);
    let is_default = |reported: &ReportedValue<'_>| match reported {
        ReportedValue::Value(text) => definition.is_some_and(|d| d.is_default(&text.to_str())),
        _ => false,
    };
    let most_common = counts
        .iter()
        .max_by_key(|(reported, (count, first))| (*count, is_default(reported), std::cmp::Reverse(*first)));
    most_common.map(|(reported, (count, _))| (*reported, *count))
}

//! Compares the static configs that brokers report.

use super::rules::is_of_push;
use crate::image::{Image, Resource, ResourceConfigs};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, definition};
use crate::kafka::levels::METADATA_VERSION;
use crate::kafka::secrets::{REDACTED, is_secret_static_config};
use crate::preflight::Cluster;
use crate::record::Text;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The value that a broker reports for a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Said<'a> {
    /// The broker reports other keys, but not this one.
    NotReported,
    /// The key is reported without a value.
    Null,
    /// A value, which may be empty.
    Value(Text<'a>),
}

/// A broker that reports its configs.
#[derive(Clone, Copy, Debug)]
struct Reporter<'a> {
    /// The greatest metadata.version that it supports, which shows its release.
    level: i16,
    /// Whether its registration has a valid CRC, so that the key names can be trusted.
    vouched: bool,
    /// Its own dynamic configs.
    own: Option<&'a ResourceConfigs>,
}

/// The static configs of all brokers. Registrations below version 5 contain none.
#[derive(Clone, Debug, Default)]
pub struct Reported<'a> {
    brokers: BTreeMap<i32, Reporter<'a>>,
    /// For each key, the brokers that report it, by ascending id.
    keys: BTreeMap<Text<'a>, Vec<(i32, Said<'a>)>>,
    /// The cluster-wide dynamic defaults.
    default: Option<&'a ResourceConfigs>,
}

/// A difference between brokers in a static config that is in effect.
#[derive(Clone, Debug)]
pub enum Drift<'a> {
    /// Brokers that differ from most others of their release.
    Brokers(Vec<Deviation<'a>>),
    /// Values differ only between releases. For each release: its first broker, highest metadata.version and value.
    Releases(Vec<(i32, i16, Said<'a>)>),
}

/// A broker that differs from most others of its release.
#[derive(Clone, Copy, Debug)]
pub struct Deviation<'a> {
    pub broker: i32,
    pub says: Said<'a>,
    /// The most common value.
    pub common: Said<'a>,
    /// How many brokers have that value.
    pub others: usize,
}

/// A static broker config that a dynamic config overrides.
#[derive(Clone, Debug)]
pub struct Shadowed<'a> {
    pub broker: i32,
    pub key: Text<'a>,
    /// The static value.
    pub file: Said<'a>,
    /// Whether the dynamic config is per-broker rather than the cluster default.
    pub own: bool,
    /// The effective value; `None` if redacted.
    pub value: Option<String>,
}

fn of_brokers<'a>(image: &'a Image, name: &str) -> Option<&'a ResourceConfigs> {
    let resource = Resource { kind: ConfigResourceType::BROKER.0, name: name.into() };
    image.configs().get(&resource).map(|configs| &**configs)
}

impl<'a> Reported<'a> {
    pub(super) fn of(image: &'a Image, members: &Cluster) -> Self {
        let mut all = Self { default: of_brokers(image, ""), ..Self::default() };
        for broker in image.cluster().brokers().values() {
            let record = image.records().broker(broker.registration);
            let Some(configs) = record.and_then(|record| record.static_configs.present()) else {
                continue;
            };
            let member = members.brokers.get(&broker.id);
            let reporter = Reporter {
                level: member.map_or(0, |member| member.range(METADATA_VERSION).1),
                vouched: image.records().has_valid_crc(broker.registration),
                own: of_brokers(image, &broker.id.to_string()),
            };
            all.brokers.insert(broker.id, reporter);
            for config in configs.iter() {
                let said = config.value.map_or(Said::Null, Said::Value);
                let of_key = all.keys.entry(config.name).or_default();
                match of_key.last_mut().filter(|(id, _)| *id == broker.id) {
                    // If a key is listed twice, the last entry wins.
                    Some(last) => last.1 = said,
                    None => of_key.push((broker.id, said)),
                }
            }
        }
        all
    }

    /// Whether a broker reports its configs at all.
    pub fn has(&self, broker: i32) -> bool {
        self.brokers.contains_key(&broker)
    }

    /// Whether no broker reports its configs.
    pub fn is_empty(&self) -> bool {
        self.brokers.is_empty()
    }

    /// Static configs that are in effect and differ between brokers. Skips node-specific keys, and the client config
    /// push keys, which have their own rules.
    pub fn drifts(&self) -> impl Iterator<Item = (Text<'a>, Drift<'a>)> {
        let keys = self.keys.iter().filter(|(key, _)| !is_of_push(**key));
        keys.filter_map(|(key, said)| Some((*key, self.drift(*key, said)?)))
    }

    fn drift(&self, key: Text<'a>, said: &[(i32, Said<'a>)]) -> Option<Drift<'a>> {
        let first = said.first()?.1;
        if said.len() == self.brokers.len() && said.iter().all(|(_, other)| *other == first) {
            return None;
        }
        let name = key.to_str();
        let defined = definition(ConfigResourceType::BROKER, &name).map_or(&*name, |d| d.name);
        let dynamic = |own: Option<&ResourceConfigs>| own.is_some_and(|c| c.contains_key(&*name));
        if configs::is_of_one_node(defined) || dynamic(self.default) {
            return None;
        }
        let mut releases: BTreeMap<i16, Vec<(i32, Said<'a>)>> = BTreeMap::new();
        let mut said = said.iter().copied().peekable();
        for (&id, reporter) in &self.brokers {
            let says = said.next_if(|(broker, _)| *broker == id);
            if !dynamic(reporter.own) {
                let says = says.map_or(Said::NotReported, |(_, says)| says);
                releases.entry(reporter.level).or_default().push((id, says));
            }
        }
        let mut off = Vec::new();
        let mut by_release = Vec::new();
        for (level, said) in &releases {
            let (common, others) = most(said, &name)?;
            let differ = said.iter().filter(|(_, says)| *says != common);
            off.extend(differ.map(|&(broker, says)| Deviation { broker, says, common, others }));
            by_release.push((said.first()?.0, *level, common));
        }
        if !off.is_empty() {
            return Some(Drift::Brokers(off));
        }
        // A key that only some releases know is not drift.
        by_release.retain(|(.., says)| *says != Said::NotReported);
        let first = by_release.first()?.2;
        let differ = by_release.iter().any(|(.., says)| *says != first);
        differ.then_some(Drift::Releases(by_release))
    }

    /// Static values that look deliberate but are overridden by a dynamic config. A value looks deliberate if it
    /// differs from Kafka's default or from most other brokers.
    pub fn shadowed(&self, image: &'a Image) -> Vec<Shadowed<'a>> {
        let mut found = Vec::new();
        for (key, said) in &self.keys {
            let name = key.to_str();
            let common = most(said, &name);
            for (broker, file) in said {
                let own = self.brokers.get(broker).and_then(|reporter| reporter.own);
                let own = own.and_then(|own| own.get(&*name));
                let default = self.default.and_then(|default| default.get(&*name));
                let Some(at) = own.or(default).copied() else {
                    continue;
                };
                let Some(value) = image.config_value(at) else {
                    continue;
                };
                let Said::Value(set) = file else {
                    continue;
                };
                let definition = definition(ConfigResourceType::BROKER, &name);
                let usual = definition.is_some_and(|d| d.is_default(&set.to_str()));
                let alone = common.is_some_and(|(common, others)| common != *file && others > 1);
                if set.to_str().trim() == value.trim() || (usual && !alone) {
                    continue;
                }
                found.push(Shadowed {
                    broker: *broker,
                    key: *key,
                    file: *file,
                    own: own.is_some(),
                    value: (self.shows(*broker, &name, &value) && image.records().has_valid_crc(at))
                        .then(|| value.into_owned()),
                });
            }
        }
        found
    }

    /// The broker and key of each secret that was reported with a value.
    pub fn secrets(&self) -> impl Iterator<Item = (i32, Text<'a>)> {
        let all =
            self.keys.iter().flat_map(|(key, values)| values.iter().map(|(broker, value)| (*broker, *key, value)));
        all.filter_map(|(broker, key, value)| {
            let Said::Value(text) = value else { return None };
            (!text.is_empty() && is_secret_static_config(&key.to_str(), &text.to_str())).then_some((broker, key))
        })
    }

    /// Whether a reported value is safe to display.
    fn shows(&self, broker: i32, key: &str, value: &str) -> bool {
        let vouched = self.brokers.get(&broker).is_some_and(|r| r.vouched);
        vouched && !is_secret_static_config(key, value)
    }

    /// Formats a reported value, redacting secrets.
    pub fn words(&self, broker: i32, key: Text<'_>, says: Said<'a>) -> Cow<'a, str> {
        match says {
            Said::NotReported => "not reported".into(),
            Said::Null => "no value".into(),
            Said::Value(text) if !self.shows(broker, &key.to_str(), &text.to_str()) => REDACTED.into(),
            Said::Value(text) if text.is_empty() => "an empty value".into(),
            Said::Value(text) => text.to_str(),
        }
    }
}

/// The most common value and its count. Ties go to Kafka's default, then to the first broker.
fn most<'a>(said: &[(i32, Said<'a>)], key: &str) -> Option<(Said<'a>, usize)> {
    let mut counts: BTreeMap<Said<'a>, (usize, i32)> = BTreeMap::new();
    for (broker, says) in said {
        let (count, _) = counts.entry(*says).or_insert((0, *broker));
        *count = count.saturating_add(1);
    }
    let definition = definition(ConfigResourceType::BROKER, key);
    let usual = |says: &Said<'_>| match says {
        Said::Value(text) => definition.is_some_and(|d| d.is_default(&text.to_str())),
        _ => false,
    };
    let most = counts.iter().max_by_key(|(says, (count, first))| (*count, usual(says), std::cmp::Reverse(*first)));
    most.map(|(says, (count, _))| (*says, *count))
}

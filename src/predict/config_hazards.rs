//! What a change to a broker config would do besides its purpose.
//!
//! `audit`, `preflight` and the revert script all ask here before they advise one. The change is
//! made in memory, and a hazard counts if the state has it afterwards, but not before.

use super::replay_bugs::{fails_to_clear_elrs, has_short_lived_topic};
use crate::base::problem::{ConfigEdit, ConfigScope, Fix};
use crate::base::text::{join_and, join_with_noun};
use crate::image::State;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{THREAD_COUNT_KEYS, can_resize_thread_pool};
use crate::kafka::features::ELR_VERSION;
use crate::log::{Log, ServerProperties};
use crate::model::availability::{MIN_ISR_KEY, MinIsrResolver, refuses_writes};
use crate::model::effective_configs::keys::RETENTION_MS;
use crate::model::effective_configs::{EffectiveConfigs, FORGETTABLE_KEYS, setting_name};
use crate::model::nodes::possible_releases;
use crate::record::record;
use itertools::Itertools as _;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;

/// A harm that a change would do. `Display` gives a clause that can follow "because".
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Hazard {
    /// A running broker refuses to go from one thread count to the other.
    RefusedResize { from: u32, to: u32 },
    /// It would refuse that on startup, and ignore the other dynamic configs of that scope.
    RefusedOnStartup { broker: i32, from: u32, to: u32 },
    /// These brokers would drop a static duration (KAFKA-17584).
    ForgottenDuration { brokers: Vec<i32>, key: String, millis: Option<i64> },
    /// A node could not replay the change until it has a new snapshot (KAFKA-19497).
    ReplayFailure,
    /// This partition, and maybe others, would reject writes with acks=all.
    RefusedWrites { partition: String },
}

impl Hazard {
    /// The condition under which the change is still worth advising, if there is one.
    fn condition(&self) -> Option<&'static str> {
        match self {
            Self::ReplayFailure => Some(
                "if no node restarts before its next snapshot, since Kafka 4.0 and 4.1 would fail \
                 to start until then (KAFKA-19497)",
            ),
            Self::RefusedWrites { .. } => Some(
                "if you accept that some partitions would reject writes with acks=all until they \
                 have more replicas in sync",
            ),
            _ => None,
        }
    }
}

impl fmt::Display for Hazard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RefusedResize { from, to } => write!(
                f,
                "going from {from} to {to} threads takes several steps, each of which can at most \
                 double or halve the count"
            ),
            Self::RefusedOnStartup { broker, from, to } => write!(
                f,
                "broker {broker} could refuse to go from {from} to {to} threads on restart, and \
                 would then ignore other dynamic configs too"
            ),
            Self::ForgottenDuration { brokers, key, millis } => write!(
                f,
                "{} could then ignore {key} and use 7 days (KAFKA-17584), unless you first set \
                 {}{} in server.properties and restart, or upgrade to Kafka 3.9",
                join_with_noun("broker", brokers),
                setting_name(key),
                millis.map(|millis| format!("={millis}")).unwrap_or_default()
            ),
            Self::ReplayFailure => f.write_str(
                "Kafka 4.0 and 4.1 could fail to restart, unless every node has written a snapshot \
                 since the last topic was deleted (KAFKA-19497)",
            ),
            Self::RefusedWrites { partition } => {
                write!(f, "{partition} would reject writes with acks=all")
            }
        }
    }
}

/// A cluster, as far as it decides what a change to a broker config does.
#[derive(Clone, Debug)]
pub(crate) struct ConfiguredCluster<'a> {
    state: Cow<'a, State>,
    files: Cow<'a, [ServerProperties]>,
    /// The logs of the other nodes, which have their own snapshots.
    pub other_logs: Vec<&'a Log>,
    /// Whether an earlier step deletes a topic.
    pub has_pending_deletion: bool,
    /// Whether an earlier step upgrades all brokers to Kafka 4.
    pub is_upgraded_first: bool,
}

impl<'a> ConfiguredCluster<'a> {
    /// `files` are those of any nodes.
    pub(crate) fn new(state: &'a State, files: &'a [ServerProperties]) -> Self {
        Self {
            state: Cow::Borrowed(state),
            files: Cow::Borrowed(files),
            other_logs: Vec::new(),
            has_pending_deletion: false,
            is_upgraded_first: false,
        }
    }

    /// Returns a fix as it is, with a warning as its condition, or the reason for withholding it.
    pub(crate) fn check_fix(&self, fix: Fix) -> Fix {
        let hazards = self.find_hazards(&fix.config_edits);
        if hazards.is_empty() {
            return fix;
        }

        // A fix has room for only one condition.
        if fix.when.is_none()
            && let [only] = hazards.as_slice()
            && let Some(condition) = only.condition()
        {
            return fix.dangerous(condition);
        }

        let keys = join_and(fix.config_edits.iter().map(|edit| &edit.key).unique());
        let is_deletion = fix.config_edits.iter().all(|edit| edit.value.is_none());
        let change = if is_deletion { "delete" } else { "change" };
        Fix::new(format!("do not {change} {keys} yet, because {}", hazards.iter().join(", and ")))
    }

    /// The hazards of making these edits together, at most one of each kind.
    pub(crate) fn find_hazards(&self, edits: &[ConfigEdit]) -> Vec<Hazard> {
        if edits.is_empty() {
            return Vec::new();
        }
        let mut edited = self.clone();
        edited.apply(edits);
        let change =
            Change { brokers: self.brokers(), before: self.configs(), after: edited.configs() };

        let mut hazards = Vec::new();
        hazards.extend(edits.iter().find_map(|edit| change.check_thread_count(edit)));
        if !self.is_upgraded_first {
            hazards.extend(change.check_durations());
        }
        if let Some(edit) = edits.iter().find(|edit| edit.key == MIN_ISR_KEY) {
            if edit.scope == ConfigScope::ClusterDefault && self.cannot_replay_new_min_isr() {
                hazards.push(Hazard::ReplayFailure);
            }
            hazards.extend(change.check_writes());
        }
        hazards
    }

    /// Makes these edits, so that later ones are checked on top of them.
    pub(crate) fn apply(&mut self, edits: &[ConfigEdit]) {
        let mut records = Vec::new();
        for ConfigEdit { scope, key, value } in edits {
            let name = match *scope {
                ConfigScope::ClusterDefault => String::new(),
                ConfigScope::Broker(id) => id.to_string(),
                ConfigScope::File(id) => {
                    let mut files = self.files.to_mut().iter_mut();
                    if let Some(file) = files.find(|file| file.node_id() == Some(id)) {
                        file.edit(key, value.as_deref());
                    }
                    continue;
                }
            };
            records.push(
                record("ConfigRecord", 0)
                    .set("ResourceType", ConfigResourceType::BROKER.0)
                    .set("ResourceName", name.as_str())
                    .set("Name", key.as_str())
                    .set("Value", value.as_deref()),
            );
        }

        if !records.is_empty()
            && let Some(state) = self.state.with_records(&records)
        {
            self.state = Cow::Owned(state);
        }
    }

    /// A broker that has only a file gets the dynamic configs as soon as it starts.
    fn brokers(&self) -> BTreeSet<i32> {
        let mut ids = BTreeSet::from_iter(self.state.image().cluster().brokers().keys().copied());
        let of_brokers = self.files.iter().filter(|file| file.is_broker());
        ids.extend(of_brokers.filter_map(ServerProperties::node_id));
        ids
    }

    fn configs(&self) -> EffectiveConfigs<'_> {
        EffectiveConfigs::from_files(self.state.image(), &self.files)
    }

    fn cannot_replay_new_min_isr(&self) -> bool {
        let image = self.state.image();
        let mut nodes =
            image.cluster().brokers().keys().chain(image.cluster().controllers().keys());
        let mut logs = self.other_logs.iter().copied().chain([&**image.log()]);

        image.features().level(ELR_VERSION) > 0
            && nodes.any(|&id| fails_to_clear_elrs(possible_releases(image, id)))
            && (self.has_pending_deletion || logs.any(has_short_lived_topic))
    }
}

struct Change<'a> {
    brokers: BTreeSet<i32>,
    before: EffectiveConfigs<'a>,
    after: EffectiveConfigs<'a>,
}

impl Change<'_> {
    fn check_thread_count(&self, edit: &ConfigEdit) -> Option<Hazard> {
        let key = edit.key.as_str();
        if !THREAD_COUNT_KEYS.contains(&key) {
            return None;
        }
        let brokers = match edit.scope {
            ConfigScope::ClusterDefault => self.brokers.iter().copied().collect(),
            ConfigScope::Broker(id) | ConfigScope::File(id) => vec![id],
        };

        for &broker in &brokers {
            if !matches!(edit.scope, ConfigScope::File(_))
                && let Some(from) = self.before.thread_count(broker, key)
                && let Some(to) = self.after.thread_count(broker, key)
                && !can_resize_thread_pool(from, to)
            {
                return Some(Hazard::RefusedResize { from, to });
            }
        }

        // Nothing guarantees that a snapshot has the dynamic value by the time of a restart.
        for broker in brokers {
            if let Some((from, to)) = self.after.refused_resize_on_startup(broker, key, None)
                && self.before.refused_resize_on_startup(broker, key, None).is_none()
            {
                return Some(Hazard::RefusedOnStartup { broker, from, to });
            }
        }
        None
    }

    fn check_durations(&self) -> Option<Hazard> {
        let mut forgotten = Vec::new();
        for (key, _) in FORGETTABLE_KEYS {
            for &broker in &self.brokers {
                let before = self.before.duration_source(broker, key);
                let after = self.after.duration_source(broker, key);
                if let Some(setting) = after.forgotten_since(&before) {
                    forgotten.push((broker, (setting.key, setting.value)));
                }
            }
        }

        // The advice is one line for server.properties, so it names the brokers that need it.
        let first = forgotten.first()?.1.clone();
        forgotten.retain(|(_, setting)| *setting == first);
        let (key, value) = first;
        Some(Hazard::ForgottenDuration {
            brokers: forgotten.into_iter().map(|(broker, _)| broker).collect(),
            key,
            millis: value.and_then(|value| Some(RETENTION_MS.parse(&value)?.to_number())),
        })
    }

    fn check_writes(&self) -> Option<Hazard> {
        let image = self.before.image;
        let before = MinIsrResolver::for_guard(self.before);
        let after = MinIsrResolver::for_guard(self.after);

        for topic in image.topics().iter().filter(|topic| before.topic_override(topic).is_none()) {
            for partition in topic.partitions() {
                let (old, _) = before.resolve(None, partition.leader().0);
                let (new, _) = after.resolve(None, partition.leader().0);
                if refuses_writes(partition, new, image) && !refuses_writes(partition, old, image) {
                    let partition = format!("{}-{}", topic.name(), partition.id());
                    return Some(Hazard::RefusedWrites { partition });
                }
            }
        }
        None
    }
}

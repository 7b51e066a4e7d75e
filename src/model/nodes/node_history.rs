//! When controllers changed roles and brokers changed configs. A snapshot drops these times, so
//! they are read from the whole log.

use crate::base::ids::{NodeId, Offset, Timestamp};
use crate::base::text::{HumanTime, named};
use crate::image::{
    Change, EventFilter, FieldSet, Image, Observer, PartialChange, RecordResolver, ReplayPass,
    Resumable,
};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{inheriting_topic_configs, parse_reported_value};
use crate::kafka::levels::METADATA_VERSION;
use crate::log::{Log, Origin};
use crate::model::effective_configs::{Setting, setting_name};
use crate::record::{MetadataRecord, RegisterControllerRecord};
use crate::source::RecordRef;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::sync::Arc;

const MAX_EVENTS_PER_NODE: usize = 64;
/// A real log has a few, but a compressed batch can list millions.
const MAX_CONTROLLER_ADDRESSES: usize = 10_000;

/// When something happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct EventTime {
    /// The offset of the record.
    pub offset: Offset,
    /// Negative if the files have no time.
    pub time: Timestamp,
    /// If false, it happened at this point or earlier.
    pub is_exact: bool,
    /// If it is not exact: a time at which it had not happened yet, if one is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<Timestamp>,
}

impl From<&Origin> for EventTime {
    fn from(origin: &Origin) -> Self {
        Self {
            offset: origin.offset,
            time: origin.time,
            is_exact: origin.is_logged() && !origin.is_migrated && !origin.may_be_repeat,
            after: origin.after,
        }
    }
}

/// `at 2026-01-01 00:10:00 UTC`, `before ...` or `between ... and ...`.
impl fmt::Display for EventTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.time.0 < 0 {
            f.write_str("at an unknown time")
        } else if self.is_exact {
            write!(f, "at {}", HumanTime(self.time))
        } else if let Some(after) = self.after {
            write!(f, "between {} and {}", HumanTime(after), HumanTime(self.time))
        } else {
            write!(f, "before {}", HumanTime(self.time))
        }
    }
}

/// `T`, `before T` or `between S and T`, depending on how exactly the time is known.
pub(crate) fn format_event_time(when: EventTime, format: impl Fn(Timestamp) -> String) -> String {
    if when.time.0 < 0 {
        return "unknown".to_owned();
    }

    let time = format(when.time);
    match when.after {
        _ if when.is_exact => time,
        Some(after) => format!("between {} and {time}", format(after)),
        None => format!("before {time}"),
    }
}

/// `since T`, `since at least T` or `since between S and T`.
pub(crate) fn format_since(when: EventTime, format: impl Fn(Timestamp) -> String) -> String {
    if when.time.0 >= 0 && !when.is_exact && when.after.is_none() {
        return format!("since at least {}", format(when.time));
    }
    format!("since {}", format_event_time(when, format))
}

named! {
    /// A change in a controller's registration or role.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum ControllerEvent {
        /// Its first registration.
        Registered = "registered",
        /// It joined the voter set.
        AddedAsVoter = "became a voter",
        /// It left the voter set.
        RemovedAsVoter = "removed from the voters",
        /// Patched Kafka rewrote its registration (KAFKA-20295).
        Decommissioned = "decommissioned",
        /// It registered again after it was decommissioned.
        Recommissioned = "back again",
        /// Its registration was deleted (KIP-1312).
        Unregistered = "unregistered",
    }
}

/// The deletion of a dynamic broker config that gave topics a default.
#[derive(Clone, Debug)]
pub(crate) struct DeletedDefault {
    pub key: String,
    /// `None` if the log does not show it.
    pub former_value: Option<String>,
    pub time: EventTime,
}

/// The past of all nodes, as far as the files go back.
#[derive(Clone, Debug)]
pub struct NodeHistory {
    /// The log that the handles below refer to.
    log: Arc<Log>,
    pub(crate) controller_events: BTreeMap<i32, VecDeque<(ControllerEvent, EventTime)>>,
    /// The last registration that each controller wrote itself.
    last_self_registrations: BTreeMap<i32, RecordRef>,
    /// The last controller with each host and port, in a registration or in a voter set.
    pub(super) controller_addresses: BTreeMap<(String, u16), i32>,
    pub(super) voters: BTreeSet<NodeId>,
    has_dynamic_quorum: bool,
    /// The winner of each election, and its time.
    pub(crate) leader_changes: Vec<(NodeId, EventTime)>,
    /// The registrations of each broker with which its static configs changed.
    static_config_changes: BTreeMap<i32, VecDeque<RecordRef>>,
    /// The epoch and the time of each broker's registrations.
    broker_starts: BTreeMap<i32, VecDeque<(i64, Timestamp)>>,
    /// By broker, and under `None` for the whole cluster.
    deleted_defaults: BTreeMap<Option<i32>, VecDeque<DeletedDefault>>,
}

impl NodeHistory {
    /// Replays the log of `image` from its earliest snapshot, which costs one more read. If the
    /// files cannot be opened again, the history begins where the image does.
    pub fn read(image: &Image) -> Self {
        let log = image.longest_log();
        let history = Self {
            log: Arc::clone(&log),
            controller_events: BTreeMap::new(),
            last_self_registrations: BTreeMap::new(),
            controller_addresses: BTreeMap::new(),
            voters: BTreeSet::new(),
            has_dynamic_quorum: false,
            leader_changes: Vec::new(),
            static_config_changes: BTreeMap::new(),
            broker_starts: BTreeMap::new(),
            deleted_defaults: BTreeMap::new(),
        };
        ReplayPass::read_all_from_checkpoint(&log, history).pause().1
    }

    /// The record from which on it knows all.
    pub(crate) fn first_unbroken_offset(&self) -> Offset {
        match self.log.bridged_gaps().last() {
            Some(gap) => Offset(gap.last_offset.0.saturating_add(1)),
            None => self.log.first_applied_offset(),
        }
    }

    /// Since when a broker has reported its current value for a key, and the setting that it
    /// reported before. The time is an upper bound if the broker has never reported another value.
    pub(crate) fn last_static_config_change(
        &self,
        broker: i32,
        key: &str,
    ) -> Option<(EventTime, Option<Setting>)> {
        let setting = |record: RecordRef| {
            let configs = RecordResolver::from_log(&self.log)
                .broker_record(record)?
                .static_configs
                .present()?;
            let config = configs.iter().find(|config| config.name == *key)?;
            let value = config.value.and_then(|text| parse_reported_value(key, text.to_str()));
            // The handle would be invalid for the caller, who then could not check the CRC.
            let setting = Setting::from_registration(key, value, None);
            RecordResolver::from_log(&self.log).has_valid_crc(record).then_some(setting)
        };
        let mut registrations = self.static_config_changes.get(&broker)?.iter().rev().copied();
        let mut first = registrations.next()?;
        let current = setting(first)?;
        let mut previous = None;
        for record in registrations {
            let earlier = setting(record);
            if earlier.as_ref() != Some(&current) {
                previous = earlier;
                break;
            }
            first = record;
        }
        let since = EventTime::from(&self.log.origin(first)?);
        Some((EventTime { is_exact: since.is_exact && previous.is_some(), ..since }, previous))
    }

    /// When a broker first started after an offset, or else a later start.
    pub(crate) fn first_start_after(&self, broker: i32, offset: Offset) -> Option<Timestamp> {
        let mut starts = self.broker_starts.get(&broker)?.iter();
        starts.find(|(epoch, _)| *epoch >= offset.0).map(|(_, time)| *time)
    }

    /// The deleted defaults of topics that were set for this broker, or for all.
    pub(crate) fn deleted_defaults(&self, broker: i32) -> impl Iterator<Item = &DeletedDefault> {
        let scopes = [Some(broker), None].into_iter();
        scopes.filter_map(|scope| self.deleted_defaults.get(&scope)).flatten()
    }

    /// The leader that wrote the record at a point, if the log has both.
    pub(crate) fn quorum_leader_at(&self, point: EventTime) -> Option<NodeId> {
        let elected = self.leader_changes.iter().rfind(|(_, since)| since.offset <= point.offset);
        if !point.is_exact {
            return None;
        }
        elected.map(|(leader, _)| *leader)
    }

    /// The highest metadata.version that a controller supported when it last registered by itself.
    pub(crate) fn self_reported_max_metadata_version(&self, controller: i32) -> Option<i16> {
        let registration = *self.last_self_registrations.get(&controller)?;
        max_metadata_version(&RecordResolver::from_log(&self.log).controller_record(registration)?)
    }

    fn add_controller_event(&mut self, controller: i32, event: ControllerEvent, since: EventTime) {
        push_bounded(self.controller_events.entry(controller).or_default(), (event, since));
    }

    fn add_controller_address(&mut self, controller: i32, address: (String, u16)) {
        if self.controller_addresses.len() < MAX_CONTROLLER_ADDRESSES {
            self.controller_addresses.insert(address, controller);
        }
    }

    fn set_voters(&mut self, voters: BTreeSet<NodeId>, mut since: EventTime) {
        let before = std::mem::replace(&mut self.voters, voters.clone());
        // The first voter set in a log that was cleaned may be much older than its record.
        since.is_exact &= !before.is_empty() || self.log.first_applied_offset() <= Offset(0);
        for added in voters.difference(&before) {
            self.add_controller_event(added.0, ControllerEvent::AddedAsVoter, since);
        }
        for removed in before.difference(&voters) {
            self.add_controller_event(removed.0, ControllerEvent::RemovedAsVoter, since);
        }
    }

    /// `before` is the record that had set the config, if that is known.
    fn track_deleted_default(&mut self, record: RecordRef, before: Option<RecordRef>) {
        let records = RecordResolver::from_log(&self.log);
        let Some(MetadataRecord::Config(config)) = records.read(record) else { return };
        if config.resource_type != ConfigResourceType::BROKER.0 || config.value.is_some() {
            return;
        }
        let key = config.name.to_str();
        if key != setting_name(&key) || inheriting_topic_configs(&key).next().is_none() {
            return;
        }

        let name = config.resource_name.to_str();
        let broker = name.parse().ok();
        if broker.is_none() && !name.is_empty() {
            return;
        }
        let Some(origin) = self.log.origin(record) else { return };
        let former_value = match before.and_then(|before| records.read(before)) {
            Some(MetadataRecord::Config(former)) => former.value.map(|it| it.to_str().into_owned()),
            _ => None,
        };
        let deleted =
            DeletedDefault { key: key.into_owned(), former_value, time: EventTime::from(&origin) };
        push_bounded(self.deleted_defaults.entry(broker).or_default(), deleted);
    }

    fn track_static_configs(&mut self, broker: i32, record: RecordRef) {
        let records = RecordResolver::from_log(&self.log);
        let configs = |record: RecordRef| {
            let configs = records.broker_record(record)?.static_configs.present()?;
            Some(configs.iter().map(|config| (config.name, config.value)).collect::<Vec<_>>())
        };
        let known = self.static_config_changes.entry(broker).or_default();
        if known.back().and_then(|last| configs(*last)) != configs(record) {
            push_bounded(known, record);
        }
    }
}

/// The highest metadata.version of a registration, unless its ranges were opened or dropped.
pub(crate) fn max_metadata_version(registration: &RegisterControllerRecord<'_>) -> Option<i16> {
    // Kafka: ControllerRegistration turns the list into a map, so the last entry wins.
    let feature =
        registration.features.iter().filter(|feature| feature.name == *METADATA_VERSION).last()?;
    Some(feature.max_supported_version).filter(|max| *max != i16::MAX)
}

fn push_bounded<T>(events: &mut VecDeque<T>, event: T) {
    if events.len() == MAX_EVENTS_PER_NODE {
        events.pop_front();
    }
    events.push_back(event);
}

impl Resumable for NodeHistory {
    type Settings = ();

    fn settings(&self) -> Option<()> {
        Some(())
    }

    fn save(&mut self) -> Self {
        Self { log: Log::placeholder(), ..self.clone() }
    }

    /// Its other lists are short.
    fn size_of_copy(&self) -> usize {
        size_of_val(self.leader_changes.as_slice())
    }

    fn restore(&mut self, saved: &Self) {
        *self = Self { log: Arc::clone(&self.log), ..saved.clone() };
    }
}

impl Observer for NodeHistory {
    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        match change {
            // The origin of such a record says that its time is only an upper bound.
            PartialChange::Set(change) => self.on_change(record, change),
            PartialChange::Broker(broker) => {
                if let Some(known) = broker.get(FieldSet::REGISTRATION) {
                    self.track_static_configs(known.id, known.registration);
                }
            }
            PartialChange::Unseen => {
                self.track_deleted_default(record, None);
                let log = Arc::clone(&self.log);
                if let Some(MetadataRecord::UnregisterController(removal)) =
                    RecordResolver::from_log(&log).read(record)
                    && let Some(origin) = log.origin(record)
                {
                    self.add_controller_event(
                        removal.controller_id,
                        ControllerEvent::Unregistered,
                        EventTime::from(&origin),
                    );
                }
            }
            PartialChange::Partition { .. } => {}
        }
    }

    fn event_filter(&self) -> EventFilter {
        EventFilter::NoPartitions
    }

    fn on_change(&mut self, record: RecordRef, change: &Change) {
        let log = Arc::clone(&self.log);
        let since = || log.origin(record).as_ref().map(EventTime::from);
        match change {
            Change::Broker { id, after: Some(broker), .. } if broker.registration == record => {
                self.track_static_configs(*id, record);
                if let Some(since) = since() {
                    let starts = self.broker_starts.entry(*id).or_default();
                    push_bounded(starts, (broker.epoch, since.time));
                }
            }
            Change::Config { before, after: None, .. } => {
                self.track_deleted_default(record, *before)
            }
            Change::Controller { id, before, after } => {
                for address in RecordResolver::from_log(&log).listener_addresses(record) {
                    self.add_controller_address(*id, address);
                }
                let [before, after] = [before, after]
                    .map(|side| side.as_ref().map(|known| known.decommission_record.is_some()));
                if after == Some(false) {
                    self.last_self_registrations.insert(*id, record);
                }
                let event = match (before, after) {
                    (None, Some(false)) => ControllerEvent::Registered,
                    (None | Some(false), Some(true)) => ControllerEvent::Decommissioned,
                    (Some(true), Some(false)) => ControllerEvent::Recommissioned,
                    (Some(_), None) => ControllerEvent::Unregistered,
                    _ => return,
                };
                since().into_iter().for_each(|since| self.add_controller_event(*id, event, since));
            }
            Change::Voters { after, .. } => {
                self.has_dynamic_quorum = true;
                for voter in &after.voters {
                    for endpoint in &voter.endpoints {
                        let address = (endpoint.host.to_string(), endpoint.port);
                        self.add_controller_address(voter.id.0, address);
                    }
                }
                let voters = || after.voters.iter().map(|voter| voter.id).collect();
                since().into_iter().for_each(|since| self.set_voters(voters(), since));
            }
            Change::QuorumLeader { after } => {
                let Some(since) = since() else { return };
                if !self.has_dynamic_quorum {
                    self.set_voters(after.voters.iter().copied().collect(), since);
                }
                self.leader_changes.push((after.leader, since));
            }
            _ => {}
        }
    }
}

//! The events and intervals of brokers, controllers and the quorum.

use super::HistoryRecorder;
use super::node_changes::{BrokerLife, controller_change};
use crate::base::ids::{Epoch, NodeId, Offset};
use crate::diff::{Action, describe_registration_changes, for_each_record_diff};
use crate::history::shutdown::has_clean_shutdown_file;
use crate::history::silence::{LONG_SILENCE_MS, MAX_FENCING_DELAY_MS, MIN_SILENCE_MS, Silence};
use crate::history::{
    BrokerChange, BrokerPhase, ClusterEventKind, ControllerChange, IntervalKind, PointInTime,
    ReleaseChange,
};
use crate::image::{Broker, Change, Controller, EpochLeader};
use crate::kafka::codes::ConfigResourceType;
use crate::log::Batch;
use crate::model::{Id, Object, ObjectData};
use crate::record::MetadataRecord;
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub(super) struct NodeTracker {
    brokers: BTreeMap<i32, TrackedBroker>,
    pub(super) broker_lives: BTreeMap<i32, BrokerLife>,
    leader: Option<Leadership>,
    /// `None` until a record names them.
    voters: Option<BTreeSet<NodeId>>,
    pub(super) has_dynamic_quorum: bool,
}

#[derive(Clone, Debug)]
struct TrackedBroker {
    state: BrokerPhase,
    interval_index: usize,
    /// The event that took the broker out of service, whose duration is not known yet.
    downtime_event_index: Option<usize>,
    /// The first event since it was last up. `None` if it is up, or the history lacks that event.
    departure_event_index: Option<usize>,
    /// The last record that it is known to have asked for, or else where its state began.
    last_seen: Offset,
}

#[derive(Clone, Debug)]
struct Leadership {
    id: Option<NodeId>,
    interval_index: usize,
    election_event_index: Option<usize>,
}

impl NodeTracker {
    /// The event with which the current absence of a broker began.
    pub(super) fn departure_of(&self, broker: i32) -> Option<usize> {
        self.brokers.get(&broker)?.departure_event_index
    }

    /// The same for all brokers that are away.
    pub(super) fn departures(&self) -> impl Iterator<Item = usize> {
        self.brokers.values().filter_map(|broker| broker.departure_event_index)
    }

    pub(super) fn has_voters(&self) -> bool {
        self.voters.is_some()
    }
}

impl HistoryRecorder {
    pub(super) fn broker_changed(
        &mut self,
        record: RecordRef,
        id: i32,
        before: Option<&Broker>,
        after: Option<&Broker>,
        image_change: &Change,
    ) {
        let life = self.nodes.broker_lives.entry(id).or_default();
        let old_state = life.phase;
        let change =
            life.advance(before, after, self.is_loading_initial_state, self.empty_image.records());
        let state = life.phase;

        let change = change.map(|change| self.refine_return(id, change, record));
        let event = change.map(|change| {
            let release = match (before, after) {
                (Some(old), Some(new)) if old.registration != new.registration => {
                    self.release_change(Id::Broker(id), [old, new].map(ObjectData::Broker))
                }
                _ => None,
            };
            let index = self.push_event(ClusterEventKind::Broker(id, change), record);
            self.select_by_fields(index, image_change);
            self.events[index].release_change = release;
            if matches!(
                change,
                BrokerChange::Started
                    | BrokerChange::StartedUncleanly
                    | BrokerChange::StartedAfterTimeout
            ) {
                self.events[index].registration_changes = self.registration_changes(image_change);
            }
            if matches!(change, BrokerChange::Down | BrokerChange::StartedUncleanly) {
                self.note_doubts_about_failure(id, index);
            }
            self.flush_transitions();
            index
        });
        if state != old_state {
            // It was down, although it came back before Kafka had fenced it.
            if change == Some(BrokerChange::StartedUncleanly) {
                self.enter_broker_phase(id, Some(BrokerPhase::Down), event);
            }
            self.enter_broker_phase(id, state, event);
        }
    }

    /// How a broker comes back shows how it had left, unless records are missing in between.
    pub(super) fn refine_return(
        &mut self,
        id: i32,
        change: BrokerChange,
        record: RecordRef,
    ) -> BrokerChange {
        let Some(tracked) = self.nodes.brokers.get(&id) else { return change };
        let since = self.intervals[tracked.interval_index].start;
        let now = self.log_point_of(record);
        if change == BrokerChange::StartedUncleanly
            && self.first_unbridged_gap(since, now).is_some()
        {
            return BrokerChange::Started;
        }

        let is_on_record = self.gaps_between(since, now).next().is_none()
            && self.log().gap_ending_at(since.offset).is_none();
        if tracked.state != BrokerPhase::Down || !is_on_record {
            return change;
        }
        let Some(index) = tracked.downtime_event_index else { return change };
        let fencing = &mut self.events[index];
        match change {
            BrokerChange::Started if !fencing.may_be_clean_stop => {
                BrokerChange::StartedAfterTimeout
            }
            // A process that is stopping never asks to be unfenced.
            BrokerChange::UpAgain => {
                fencing.may_be_clean_stop = false;
                BrokerChange::Resumed
            }
            _ => change,
        }
    }

    /// A broker that asks for producer IDs has outlived any earlier silence.
    pub(super) fn note_sign_of_life(&mut self, record: RecordRef) {
        let offset = self.log_point_of(record).offset;
        if let Some(MetadataRecord::ProducerIds(block)) = self.empty_image.records().read(record)
            && let Some(tracked) = self.nodes.brokers.get_mut(&block.broker_id)
        {
            tracked.last_seen = offset;
        }
    }

    /// Marks the failure of a broker that may be older than its record, or no failure at all.
    pub(super) fn note_doubts_about_failure(&mut self, id: i32, index: usize) {
        let last_seen = match self.nodes.brokers.get(&id) {
            Some(tracked) => tracked.last_seen,
            None => self.stretch_start.offset,
        };
        let start = self.events[index].start;
        let of_same_leader = self.silences.last_silence.filter(|silence| {
            last_seen <= silence.start.offset
                && start.millis_since(silence.end) <= MAX_FENCING_DELAY_MS
        });
        let silence =
            of_same_leader.or_else(|| Silence::hiding_failure(self.log(), last_seen, start.offset));
        let is_inferred = self.log().gap_ending_at(start.offset).is_some();

        let event = &mut self.events[index];
        if let Some(silence) = silence {
            event.not_before = Some(silence.start.time);
            event.follows_silence = true;
        }
        event.may_be_clean_stop = event.kind == ClusterEventKind::Broker(id, BrokerChange::Down)
            && !is_inferred
            && !self.partitions.was_deposed_in(NodeId(id), self.current_batch_end);
    }

    /// Ends the broker's interval, and begins the next one with `event`.
    pub(super) fn enter_broker_phase(
        &mut self,
        id: i32,
        state: Option<BrokerPhase>,
        event: Option<usize>,
    ) {
        let start = self.event_start(event);
        let mut downtime_event_index = None;
        let mut departure_event_index = None;
        let mut unknown_since = None;
        if let Some(tracked) = self.nodes.brokers.remove(&id) {
            unknown_since =
                self.first_unbridged_gap(self.intervals[tracked.interval_index].start, start);
            self.close_interval(tracked.interval_index, start);
            departure_event_index = tracked.departure_event_index;
            // A broker that is starting is still absent.
            if state == Some(BrokerPhase::Starting) && tracked.state != BrokerPhase::ShuttingDown {
                downtime_event_index = tracked.downtime_event_index;
            } else {
                self.set_duration(tracked.downtime_event_index, start, false);
            }
        }
        let Some(state) = state else { return };
        if !matches!(state, BrokerPhase::Up | BrokerPhase::Starting) {
            downtime_event_index = event;
            departure_event_index = departure_event_index.or(event);
        } else if state == BrokerPhase::Up {
            departure_event_index = None;
        }
        let interval_index = self.open_interval(IntervalKind::Broker { id, state }, start);

        // Kafka may fence a broker again that had stopped during a gap.
        if state == BrokerPhase::Down
            && unknown_since.is_some()
            && self.is_alone_in_batch(start.offset)
        {
            self.intervals[interval_index].not_before = unknown_since;
        }
        let tracked = TrackedBroker {
            state,
            interval_index,
            downtime_event_index,
            departure_event_index,
            last_seen: start.offset,
        };
        self.nodes.brokers.insert(id, tracked);
    }

    pub(super) fn static_configs_changed(
        &mut self,
        before: &Broker,
        after: &Broker,
        change: &Change,
    ) {
        if !self.is_loading_initial_state && before.registration != after.registration {
            let mut keys = self.object_events(after.registration, change, true);
            // When a broker begins or ceases to report a key, its value has not changed.
            keys.retain(|event| match &event.kind {
                ClusterEventKind::OtherObject(update) => update.action == Action::Changed,
                _ => false,
            });
            if !keys.is_empty() {
                let index = self.push_event(
                    ClusterEventKind::StaticConfigChange { broker: after.id },
                    after.registration,
                );
                self.events[index].children = keys;
            }
        }
    }

    /// What a node has registered differently, in the words of `diff`.
    fn registration_changes(&self, change: &Change) -> Vec<String> {
        let mut phrases = Vec::new();
        for_each_record_diff(change, &self.empty_image, &mut |difference, is_side_effect| {
            // The files may lack the earlier registration.
            if !is_side_effect && difference.action == Action::Changed {
                phrases = describe_registration_changes(&difference, &self.empty_image);
            }
        });
        phrases
    }

    /// Adds an event if the path of a broker's keystore or truststore is set to the same value
    /// again. That changes no object, but it is how certificates are renewed.
    // Kafka: DynamicBrokerConfig.reloadUpdatedFilesWithoutConfigChange.
    pub(super) fn note_certificate_reload(&mut self, record: RecordRef, change: &Change) {
        let Change::Config { resource, key, before: Some(before), after: Some(after) } = change
        else {
            return;
        };
        let is_store =
            key.ends_with("ssl.keystore.location") || key.ends_with("ssl.truststore.location");

        if is_store
            && resource.kind == ConfigResourceType::BROKER.0
            && let Ok(id) = resource.name.parse()
            && self.empty_image.config_value(*before) == self.empty_image.config_value(*after)
        {
            let kind = ClusterEventKind::Broker(id, BrokerChange::CertificatesReloaded);
            self.push_event(kind, record);
        }
    }

    fn release_change(&self, id: Id, registrations: [ObjectData<'_>; 2]) -> Option<ReleaseChange> {
        let [before, after] = registrations.map(|part| {
            let release = Object::new(self.log(), id.clone(), part).get("release")?;
            release.as_text().map(str::to_owned)
        });
        Some(ReleaseChange { before: before?, after: after? })
            .filter(|change| change.before != change.after)
    }

    pub(super) fn controller_changed(
        &mut self,
        record: RecordRef,
        id: i32,
        before: Option<&Controller>,
        after: Option<&Controller>,
        image_change: &Change,
    ) {
        if self.is_loading_initial_state {
            return;
        }
        let Some(change) = controller_change(before, after, self.empty_image.records()) else {
            return;
        };
        let has_started =
            matches!(change, ControllerChange::Restarted | ControllerChange::Recommissioned);
        let release = match (before, after) {
            (Some(old), Some(new)) if has_started => {
                self.release_change(Id::Controller(id), [old, new].map(ObjectData::Controller))
            }
            _ => None,
        };

        self.flush_transitions();
        let index = self.push_event(ClusterEventKind::Controller(id, change), record);
        self.select_by_fields(index, image_change);
        self.events[index].release_change = release;
        if has_started {
            self.events[index].registration_changes = self.registration_changes(image_change);
        }
    }

    pub(super) fn voters_changed(&mut self, record: RecordRef, voters: BTreeSet<NodeId>) {
        let before = self.nodes.voters.replace(voters.clone());
        // The first voters are news only to a cluster that begins here.
        let before = before.or_else(|| (self.stretch_start.offset.0 == 0).then(BTreeSet::new));
        if self.is_loading_initial_state {
            return;
        }
        let Some(before) = before else { return };

        for &NodeId(id) in before.symmetric_difference(&voters) {
            let is_added = voters.contains(&NodeId(id));
            let change = if is_added {
                ControllerChange::VoterAdded
            } else {
                ControllerChange::VoterRemoved
            };
            self.push_event(ClusterEventKind::Controller(id, change), record);
        }
    }

    /// Opens the interval of the leader that was elected before the history begins.
    pub(super) fn open_initial_leadership(&mut self, first: &Batch<'_>) {
        // An inferred record has the epoch in which the gap ends.
        let epoch = match self.log().snapshot() {
            Some(snapshot) if first.is_inferred() => snapshot.kind.epoch().unwrap_or_default(),
            _ => first.header.epoch,
        };
        // A control batch is usually the election itself.
        if self.nodes.leader.is_none() && !first.header.is_control() {
            let state = self.log().side_files().quorum_state.as_ref();
            let id = state
                .filter(|state| state.leader_epoch == epoch && state.leader_id.0 >= 0)
                .map(|s| s.leader_id);
            let interval_index =
                self.open_interval(IntervalKind::QuorumLeader { id, epoch }, self.stretch_start);
            self.nodes.leader = Some(Leadership { id, interval_index, election_event_index: None });
        }
    }

    /// After a gap with an election in it, the leader is unknown.
    pub(super) fn end_leadership_in_gap(
        &mut self,
        epoch: Epoch,
        start: PointInTime,
        end: PointInTime,
    ) {
        let intervals = &self.intervals;
        let deposed = self.nodes.leader.take_if(|leader| {
            intervals[leader.interval_index].kind
                != IntervalKind::QuorumLeader { id: leader.id, epoch }
        });
        let Some(old) = deposed else { return };
        self.intervals[old.interval_index].end_at_gap(start);
        self.set_duration(old.election_event_index, end, false);

        // The records after the gap show who leads there.
        if self.log().resumed_log_at(end.offset).is_some() {
            return;
        }
        let interval_index =
            self.open_interval(IntervalKind::QuorumLeader { id: None, epoch }, end);
        self.nodes.leader =
            Some(Leadership { id: None, interval_index, election_event_index: None });
    }

    /// Ends what is known about brokers and voters where a gap ends. A leader whose epoch goes on
    /// has led throughout.
    pub(super) fn forget_nodes(&mut self, gap_end: PointInTime) {
        for tracked in std::mem::take(&mut self.nodes.brokers).into_values() {
            self.close_interval(tracked.interval_index, gap_end);
            self.set_duration(tracked.downtime_event_index, gap_end, false);
        }
        self.nodes.broker_lives.clear();
        self.nodes.voters = None;
    }

    pub(super) fn leader_changed(&mut self, new: &EpochLeader) {
        self.flush_transitions();
        let leader = new.leader;
        let epoch = new.epoch;
        let start = self.log_point_of(new.record);
        let silent_since = self
            .previous_batch_end
            .filter(|last| self.has_seen_no_op && start.millis_since(*last) >= MIN_SILENCE_MS);
        let old = self.nodes.leader.take();
        if let Some(old) = &old {
            self.close_interval(old.interval_index, silent_since.unwrap_or(start));
            self.set_duration(old.election_event_index, silent_since.unwrap_or(start), false);
        }
        let previous_leader = old.and_then(|old| old.id);
        if let Some(last) = silent_since {
            let interval = self.open_interval(IntervalKind::NoQuorumLeader, last);
            self.close_interval(interval, start);

            // Without a leader nobody is fenced, so the log no longer shows which brokers run.
            if start.millis_since(last) >= LONG_SILENCE_MS {
                let interval = self.open_interval(IntervalKind::ClusterStateUnknown, last);
                self.close_interval(interval, start);
            }
        }
        let election_event_index = (!self.is_loading_initial_state).then(|| {
            let no_leader_ms = silent_since.map(|last| start.millis_since(last));
            let kind = ClusterEventKind::Election { leader, epoch, previous_leader, no_leader_ms };
            self.push_event(kind, new.record)
        });
        let interval_index =
            self.open_interval(IntervalKind::QuorumLeader { id: Some(leader), epoch }, start);
        self.nodes.leader =
            Some(Leadership { id: Some(leader), interval_index, election_event_index });
        // The log of a static quorum names its voters only here.
        if !self.nodes.has_dynamic_quorum {
            self.voters_changed(new.record, new.voters.iter().copied().collect());
        }
    }

    pub(super) fn finish_nodes(&mut self, end: PointInTime) {
        let NodeTracker { brokers, leader, .. } = std::mem::take(&mut self.nodes);
        // Kafka: BrokerHeartbeatManager.calculateNextBrokerState fences a stopping broker at once
        // if it leads nothing. Only its own files distinguish that from a crash.
        let local = self.log().side_files().meta_properties.as_ref().and_then(|file| file.node_id);
        if let Some(local) = local
            && has_clean_shutdown_file(self.log())
            && let Some((&id, tracked)) = brokers.get_key_value(&local.0)
            && tracked.state == BrokerPhase::Down
            && let Some(fencing) = tracked.downtime_event_index.map(|index| &mut self.events[index])
            && fencing.effects.is_empty()
        {
            fencing.kind = ClusterEventKind::Broker(id, BrokerChange::StoppedCleanly);
            fencing.may_be_clean_stop = false;
            self.intervals[tracked.interval_index].kind =
                IntervalKind::Broker { id, state: BrokerPhase::StoppedCleanly };
        }
        let events = brokers
            .into_values()
            .map(|tracked| tracked.downtime_event_index)
            .chain(leader.map(|leader| leader.election_event_index));
        events.for_each(|event| self.set_duration(event, end, true));
    }
}

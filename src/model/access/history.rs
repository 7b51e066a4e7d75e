//! Every ACL that a log has had, with the period in which it existed.

use super::past_settings::{PastSettings, RolePeriods};
use super::settings::AUTHORIZER_KEY;
use super::{Acl, AclSet, Authorizer, AuthorizerSettings, Deciders, Period, Scope};
use crate::base::ids::{NodeId, Offset, Timestamp, Uuid};
use crate::base::sort::sorted_by_key;
use crate::image::rewind::{Key, removals_of_unknown};
use crate::image::{
    Broker, Change, EventFilter, FieldSet, Image, NoObserver, Observer, PartialChange, PausedPass,
    RecordResolver, ReplayPass, State,
};
use crate::kafka::codes::AclOperation;
use crate::log::{FormerLog, Log, Reset, ServerProperties};
use crate::model::effective_configs::EffectiveConfigs;
use crate::model::nodes::EventTime;
use crate::record::{AccessControlEntryRecord, MetadataRecord, RegisterBrokerRecord};
use crate::source::RecordRef;
use foldhash::HashMap;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Who had access, from as far back as the files go up to one state. Kafka does not record
/// `super.users` and `allow.everyone.if.no.acl.found`. Unless older copies have a
/// `server.properties`, their last values count throughout.
#[derive(Clone, Debug)]
pub struct AccessHistory {
    /// The authorizer of the state.
    pub authorizer: Authorizer,
    /// Including those that were removed.
    pub(crate) all_acls: AclSet,
    pub(super) all_denies: AclSet,
    /// The ends of the ACLs that are older than the files, and of which only the ID is known. Until
    /// then, each could be any ALLOW or DENY. In log order, including those after the state.
    pub(crate) unknown_acl_removals: Vec<EventTime>,
    pub(super) periods_without_authorizer: RolePeriods,
    pub(super) past_settings: PastSettings,
    /// If the state has no `server.properties`, the time of the last copy whose file was used.
    pub(crate) settings_assumed_since: Option<Timestamp>,
    /// Who had access before the cluster was restored, wiped or repaired.
    pub(super) former: Option<Box<(Reset, Self)>>,
}

impl AccessHistory {
    /// Reads the log of `image` once more, from its oldest files.
    pub fn read(image: &Image, files: &[ServerProperties]) -> Self {
        Self::replay(&image.longest_log(), image, files)
    }

    /// Replays `log` as far as `image` goes. A running node may have written more since.
    pub(crate) fn replay(log: &Arc<Log>, image: &Image, files: &[ServerProperties]) -> Self {
        Self::replay_with(log, image, files, AclSet::from_image(image), &mut NoObserver).0
    }

    /// The same if the `acls` of `image` have been read already. `other` is told of the changes as
    /// well, without those of partitions, and can finish the pass.
    pub(crate) fn replay_with(
        log: &Arc<Log>,
        image: &Image,
        files: &[ServerProperties],
        acls: AclSet,
        other: &mut dyn Observer,
    ) -> (Self, PausedPass) {
        // A missing file is no evidence of a change, so the last known ones still count.
        let mut last_known = BTreeMap::new();
        let mut settings_assumed_since = None;
        if files.is_empty() {
            let end = image.provenance().offset;
            for copy in log.dated_properties().iter().take_while(|copy| copy.offset <= end) {
                last_known.insert(copy.file.node_id(), copy.file.clone());
                settings_assumed_since = Some(copy.time);
            }
        }
        let last_known = Vec::from_iter(last_known.into_values());

        let recorder = AccessRecorder::new(log, image.provenance().offset, acls.supports_ranges);
        let mut pass = ReplayPass::new(log, (recorder, other));
        pass.read_all();
        let (paused, (recorder, _)) = pass.pause();

        let current_files = if files.is_empty() { &last_known } else { files };
        let configs = EffectiveConfigs::from_files(image, current_files).with_assumptions();
        let settings = AuthorizerSettings::from_configs(configs, &recorder.voters);
        let mut authorizer = Authorizer::with_parts(image, settings, acls);
        if authorizer.is_probably_disabled() {
            authorizer.has_later_acl = gets_acl_before_restart(image);
        }
        let former = log.former().map(|it| Box::new((it.reset, Self::replay_former(it, files))));
        let history = Self::from_recorder(recorder, authorizer, image);
        (Self { settings_assumed_since, former, ..history }, paused)
    }

    fn replay_former(former: &FormerLog, files: &[ServerProperties]) -> Self {
        let mut own_files = BTreeMap::new();
        for copy in former.log.dated_properties() {
            own_files.insert(copy.file.node_id(), copy.file.clone());
        }
        let own_files = Vec::from_iter(own_files.into_values());

        let state = State::read(Arc::clone(&former.log));
        Self::replay(
            &former.log,
            state.image(),
            if own_files.is_empty() { files } else { &own_files },
        )
    }

    /// The ACLs of the state alone, with the times of their records. It reads no log.
    pub(crate) fn of_state(image: &Image, authorizer: Authorizer) -> Self {
        let supports_ranges = authorizer.acls.supports_ranges;
        let recorder = AccessRecorder::new(image.log(), image.provenance().offset, supports_ranges);
        Self::from_recorder(recorder, authorizer, image)
    }

    fn from_recorder(
        mut recorder: AccessRecorder<'_>,
        authorizer: Authorizer,
        image: &Image,
    ) -> Self {
        let supports_ranges = authorizer.acls.supports_ranges;

        let acls = recorder.take_acls(&authorizer.acls, image);
        let denies = acls.iter().filter(|acl| !acl.is_allow()).cloned().collect();

        let past_settings =
            PastSettings::new(recorder.log, image, &authorizer.settings, &recorder.voters);
        let mut periods = past_settings.periods_by_role(|role| !role.has_authorizer());

        // The brokers' reports have exact times. Controllers report nothing, so they are taken to
        // have changed with the brokers, unless their settings show otherwise.
        let mut reported = recorder.periods_without_authorizer;
        if !reported.is_empty() {
            let has_authorizer = authorizer.settings.brokers.has_authorizer();
            match reported.last_mut().filter(|last| last.is_current()) {
                Some(last) if has_authorizer => last.until = Some(by_end(image)),
                None if !has_authorizer => reported.push(Period::default()),
                _ => {}
            }
            if periods.are_alike() {
                periods.controllers.clone_from(&reported);
            }
            periods.brokers = reported;
        }

        let removals = removals_of_unknown(recorder.log, Key::is_acl);
        Self {
            authorizer,
            unknown_acl_removals: removals.iter().map(EventTime::from).collect(),
            all_acls: AclSet::new(acls, supports_ranges),
            all_denies: AclSet::new(denies, supports_ranges),
            periods_without_authorizer: periods,
            past_settings,
            settings_assumed_since: None,
            former: None,
        }
    }
}

struct AccessRecorder<'a> {
    log: &'a Log,
    last_offset: Offset,
    supports_ranges: bool,
    /// Each with its record and its start. Most are also in the state, which has them decoded.
    current_acls: HashMap<Uuid, (RecordRef, Option<EventTime>)>,
    removed_acls: Vec<Acl>,
    brokers_without_authorizer: BTreeSet<i32>,
    periods_without_authorizer: Vec<Period>,
    /// Those of the last election.
    voters: Vec<NodeId>,
}

impl<'a> AccessRecorder<'a> {
    fn new(log: &'a Log, last_offset: Offset, supports_ranges: bool) -> Self {
        Self {
            log,
            last_offset,
            supports_ranges,
            current_acls: HashMap::default(),
            removed_acls: Vec::new(),
            brokers_without_authorizer: BTreeSet::new(),
            periods_without_authorizer: Vec::new(),
            voters: Vec::new(),
        }
    }

    fn read_acl(&self, record: Option<RecordRef>) -> Option<Acl> {
        let acl = Acl::read(RecordResolver::from_log(self.log), record?, self.supports_ranges)?;
        // The handle means nothing outside this log.
        Some(Acl { record: None, ..acl })
    }

    fn read_ended_acl(
        &self,
        record: RecordRef,
        since: Option<EventTime>,
        until: Option<EventTime>,
    ) -> Option<Acl> {
        Some(Acl { period: Period { since, until }, ..self.read_acl(Some(record))? })
    }

    fn has_binding_of(&self, record: RecordRef, acl: &Acl) -> bool {
        self.read_entry(record).is_some_and(|entry| acl.binding.is_that_of(&entry))
    }

    fn read_entry(&self, record: RecordRef) -> Option<AccessControlEntryRecord<'a>> {
        match RecordResolver::from_log(self.log).read(record)? {
            MetadataRecord::AccessControlEntry(entry) => Some(entry),
            _ => None,
        }
    }

    fn on_acl(
        &mut self,
        before: Option<RecordRef>,
        after: Option<RecordRef>,
        time: Option<EventTime>,
    ) {
        if before.is_some() && after.is_some() && self.read_acl(before) == self.read_acl(after) {
            return;
        }
        if let Some(entry) = before.and_then(|record| self.read_entry(record))
            && let Some((record, since)) = self.current_acls.remove(&entry.id)
        {
            let removed = self.read_ended_acl(record, since, time);
            self.removed_acls.extend(removed);
        }
        if let Some(record) = after
            && let Some(entry) = self.read_entry(record)
        {
            self.current_acls.insert(entry.id, (record, time));
        }
    }

    /// Whether a broker has an authorizer. `None` if it does not report that.
    fn has_authorizer(&self, broker: Option<&Broker>) -> Option<bool> {
        let configs = RecordResolver::from_log(self.log).static_configs(broker?)?;
        let class = configs.get(AUTHORIZER_KEY)?.unwrap_or_default();
        Some(!class.trim_ascii().is_empty())
    }

    fn on_broker(
        &mut self,
        id: i32,
        before: Option<&Broker>,
        after: Option<&Broker>,
        time: Option<EventTime>,
    ) {
        if self.has_authorizer(after) == Some(false) {
            if self.brokers_without_authorizer.is_empty() {
                // A first report does not say since when it has been so.
                let is_first_report = before.is_some() && self.has_authorizer(before).is_none();
                let since = if is_first_report { None } else { time };
                self.periods_without_authorizer.push(Period { since, until: None });
            }
            self.brokers_without_authorizer.insert(id);
        } else if self.brokers_without_authorizer.remove(&id)
            && self.brokers_without_authorizer.is_empty()
            && let Some(period) = self.periods_without_authorizer.last_mut()
        {
            period.until = time;
        }
    }

    /// All ACLs with their periods. If records are missing or damaged, the log does not lead to the
    /// state. Then the state is right, and the times of what differs are upper bounds.
    fn take_acls(&mut self, in_state: &AclSet, image: &Image) -> Vec<Acl> {
        let mut acls = std::mem::take(&mut self.removed_acls);
        acls.reserve_exact(in_state.iter().len());
        for mut acl in in_state.iter().cloned() {
            match self.current_acls.get(&acl.id).copied() {
                Some((record, since)) if self.has_binding_of(record, &acl) => {
                    acl.period = Period { since, until: None };
                    self.current_acls.remove(&acl.id);
                }
                _ => acl.period.since = acl.record.and_then(|it| record_time(image.log(), it)),
            }
            acls.push(acl);
        }

        // An ACL that the state lacks only because it is unknown there has not ended.
        if let Some(unknowns) = image.unknowns() {
            self.current_acls.retain(|id, _| !unknowns.objects().contains_key(&Key::Acl(*id)));
        }
        for (_, (record, since)) in sorted_by_key(std::mem::take(&mut self.current_acls), |it| it.0)
        {
            acls.extend(self.read_ended_acl(record, since, Some(by_end(image))));
        }
        acls
    }
}

impl Observer for (AccessRecorder<'_>, &mut dyn Observer) {
    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        self.0.on_partial_change(record, change);
        self.1.on_partial_change(record, change);
    }

    fn event_filter(&self) -> EventFilter {
        EventFilter::NoPartitions
    }

    fn on_change(&mut self, handle: RecordRef, change: &Change) {
        self.0.on_change(handle, change);
        self.1.on_change(handle, change);
    }
}

impl AccessRecorder<'_> {
    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        let broker = match change {
            PartialChange::Set(Change::Broker { after, .. }) => after.as_deref(),
            PartialChange::Broker(broker) => broker.get(FieldSet::REGISTRATION),
            // The ACLs that are removed unseen are in `AccessHistory::unknown_acl_removals`.
            _ => None,
        };

        // It is unknown since when the broker has had these settings.
        let is_later = record_time(self.log, record).is_some_and(|it| it.offset > self.last_offset);
        if let Some(broker) = broker
            && !is_later
        {
            self.on_broker(broker.id, None, Some(broker), None);
        }
    }

    fn on_change(&mut self, handle: RecordRef, change: &Change) {
        // Finding the time of a record takes a search.
        let is_relevant = match change {
            Change::AclScramOrToken { before, after } => {
                [before, after].into_iter().flatten().any(|it| self.read_entry(*it).is_some())
            }
            Change::Topic { .. } | Change::TopicRemoved { .. } | Change::Config { .. } => false,
            _ => true,
        };
        if !is_relevant {
            return;
        }

        let time = record_time(self.log, handle);
        if time.is_some_and(|it| it.is_exact && it.offset > self.last_offset) {
            return;
        }

        match change {
            Change::AclScramOrToken { before, after } => {
                self.on_acl(*before, *after, time);
            }
            Change::Broker { id, before, after } => {
                self.on_broker(*id, before.as_deref(), after.as_deref(), time);
            }
            Change::QuorumLeader { after } => self.voters.clone_from(&after.voters),
            _ => {}
        }
    }
}

/// Whether an ACL is created after this state, and before any broker restarts. Creating one takes
/// an authorizer, and enabling that takes a restart.
fn gets_acl_before_restart(image: &Image) -> bool {
    let log = image.log();
    let Some(cutoff) = log.cutoff_offset() else { return false };
    let later = log.split_batches_at_offset(cutoff).0..log.batch_count();
    let batches =
        log.folded_batches_in(later).filter(|it| it.may_be_applied() && !it.header.is_control());

    let mut types =
        batches.flat_map(|batch| batch.records().flatten()).filter_map(|it| it.api_key());
    let deciding = [AccessControlEntryRecord::API_KEY, RegisterBrokerRecord::API_KEY];
    types.find(|key| deciding.contains(key)) == Some(AccessControlEntryRecord::API_KEY)
}

fn record_time(log: &Log, record: RecordRef) -> Option<EventTime> {
    log.origin(record).as_ref().map(EventTime::from)
}

/// At some point up to the end of the state.
fn by_end(image: &Image) -> EventTime {
    let end = image.provenance();
    EventTime { offset: end.offset, time: end.time, is_exact: false, after: None }
}

impl AccessHistory {
    /// Whether any ACL, present or removed, is for this principal.
    pub(crate) fn has_acl_for(&self, principal: &super::Principal) -> bool {
        self.all_acls.with_principal(principal).next().is_some()
            || self.former.as_ref().is_some_and(|former| former.1.has_acl_for(principal))
    }

    /// Whether the ACLs in the log are what the authorizer goes by, as far as the files show.
    pub(crate) fn is_decided_by_acls(&self) -> bool {
        self.authorizer.settings.custom_authorizer().is_none()
            && self.all_acls.iter().next().is_some()
    }

    /// The time in which no unknown ACL existed.
    pub(crate) fn period_with_known_acls(&self) -> Period {
        let last = self.unknown_acl_removals.last();
        Period { since: last.map(|last| EventTime { is_exact: false, ..*last }), until: None }
    }

    /// When the ACLs did not allow a request, each time with the DENY if there was one.
    pub(crate) fn denials(
        &self,
        scope: &Scope,
        operation: AclOperation,
    ) -> Vec<(Period, Option<&Acl>)> {
        let mut denials = Vec::new();
        let mut decided = Vec::new();
        for acl in self.all_acls.all_covering(scope).filter(|it| it.matches_operation(operation)) {
            decided.push(acl.period);
            if !acl.is_allow() {
                denials.push((acl.period, Some(acl)));
            }
        }
        denials.extend(
            self.period_with_known_acls().without(decided).into_iter().map(|it| (it, None)),
        );
        denials
    }

    /// Whether any known value of `super.users` has this principal.
    pub(crate) fn was_super_user(&self, name: &str) -> bool {
        self.past_settings.iter().any(|settings| settings.is_super_user(name, Deciders::Both))
    }

    /// Whether older copies show what the settings were.
    pub(crate) fn knows_past_settings(&self) -> bool {
        self.past_settings.has_evidence
    }

    /// If the settings changed between the copies before and after the state, the authorizer with
    /// the earlier ones. The files do not show which were in effect.
    pub(crate) fn alternative_authorizer(&self) -> Option<Authorizer> {
        let settings = self.past_settings.alternative()?.clone();
        Some(Authorizer { settings, ..self.authorizer.clone() })
    }
}

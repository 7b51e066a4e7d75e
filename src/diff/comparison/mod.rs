//! A diff as people and scripts get it: with risks and totals, and without the artifacts of damage.

pub mod expect;
mod preview;
#[cfg(any(feature = "cli", test))]
pub(super) mod rows;
mod unrated;
mod unseen;

pub(crate) use preview::{ScriptStep, TooManyDefaults};
pub use unrated::UnratedChange;
pub(crate) use unseen::DependentChanges;
use unseen::UnseenTotals;

use super::cross_cluster::{find_counterpart, is_local_config, topic_default_id};
use super::describe::{Describer, format_subject, object_name};
use super::matching::ImagePair;
use super::record_losses::RecordLosses;
use super::risk::{Reach, RiskAssessor, RiskSet, UnknownDefaults};
use super::routine::strip_routine;
use super::selection::Effects;
use super::server_properties::ReportedKeys;
use super::summary::{SummaryBuilder, SummaryRow};
use super::whole_topics::{TopicPart, WholeTopics, add_topic_contents};
use super::{
    Action, AssessedDifference, Difference, RiskCode, RiskLevel, Selection, SelectionTerm,
    compare_pair, for_each_difference, server_properties_differences,
};
use crate::base::sort::sort_by_key;
use crate::image::{ConfigResource, Image, State};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::{is_masked_value, is_redacted_by_hand, is_secret_config};
use crate::log::{SecretChange, ServerProperties};
use crate::model::known::{Known, KnownImage, KnownState, NotKnown};
use crate::model::{Id, Kind, Object, RecordSubject, Selector, compare_secrets};
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

/// The counts of a comparison. A change is one object that differs, however many of its fields do.
/// A topic that was created or deleted is one change, with its partitions and configs. So are the
/// static configs that a broker reports for the first time.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Totals {
    /// The selected changes.
    pub changes: u64,
    /// The same, by kind of object and by action.
    pub by_kind: BTreeMap<(Kind, Action), u64>,
    /// A change counts once, by its worst risk, unless it is unrated.
    pub by_risk_level: BTreeMap<RiskLevel, u64>,
    /// A change counts once for each of its risks. This includes the known risks of `unrated`.
    pub by_risk_code: BTreeMap<RiskCode, u64>,
    /// Changes outside the selection.
    pub unselected: u64,
    /// Selected differences that were left out because unreadable records may have caused them.
    pub hidden_by_damage: u64,
    /// Before the oldest snapshot, or if an unknown value decides whether they are selected. These
    /// are not among the `changes`.
    pub unrated: Vec<UnratedChange>,
    /// The `changes` that have a high risk, and may have others that depend on unknown values.
    pub partly_rated: Vec<AssessedDifference>,
    pub(crate) unseen: UnseenTotals,
}

impl Totals {
    /// Whether the states certainly differ in something that is selected.
    pub fn has_changes(&self) -> bool {
        self.changes > 0 || self.unrated.iter().any(|change| change.is_certain)
    }

    /// Whether all unrated changes are of masked secrets that may be the same again.
    pub(crate) fn are_unrated_only_by_masks(&self) -> bool {
        self.unrated
            .iter()
            .all(|it| !it.is_certain && it.change.difference.has_only_masked_values())
    }

    /// An object can have two unrated changes: of its known fields, and of its unknown ones.
    pub(crate) fn unrated_object_count(&self) -> u64 {
        BTreeSet::from_iter(self.unrated.iter().map(|it| &it.change.difference.id)).len() as u64
    }

    fn add(&mut self, outcome: &DifferenceOutcome) {
        match outcome {
            DifferenceOutcome::Unselected => self.unselected += 1,
            DifferenceOutcome::Unrated(change) => {
                self.count_risks(&change.change);
                self.unrated.push(change.clone());
            }
            DifferenceOutcome::HiddenByDamage => self.hidden_by_damage += 1,
            DifferenceOutcome::Change(change) => {
                self.changes += 1;
                if !change.is_fully_rated {
                    self.partly_rated.push(change.clone());
                }
                *self
                    .by_kind
                    .entry((change.difference.kind(), change.difference.action))
                    .or_default() += 1;
                if change.is_unrated() {
                    self.unseen.unrated.add(change);
                } else if let Some(level) = change.worst_risk_level() {
                    *self.by_risk_level.entry(level).or_default() += 1;
                    if change.conditional_risk().is_some() {
                        self.unseen.conditional.add(change);
                    }
                }
                self.count_risks(change);
            }
        }
    }

    fn count_risks(&mut self, change: &AssessedDifference) {
        self.unseen.add(change);
        for risk in &change.risks {
            *self.by_risk_code.entry(risk.code).or_default() += 1;
        }
    }
}

#[allow(
    clippy::large_enum_variant,
    reason = "most are changes, and only a thousand exist at a time"
)]
pub(crate) enum DifferenceOutcome {
    Change(AssessedDifference),
    Unrated(UnratedChange),
    Unselected,
    HiddenByDamage,
}

/// Narrows the selected changes further, as `--where` does.
pub(crate) trait OutcomeFilter: std::fmt::Debug + Sync {
    fn apply(&self, outcome: DifferenceOutcome) -> DifferenceOutcome;
}

/// The risk codes in `--only` and `--ignore`.
#[derive(Clone, Debug, Default)]
pub(crate) struct RiskFilter {
    /// Unless it is empty, a change needs one of these risks to be selected.
    pub(crate) only: Vec<RiskCode>,
    /// These risks are left out, and so are the changes that have no others.
    pub(crate) ignore: Vec<RiskCode>,
}

impl RiskFilter {
    pub(crate) fn keeps(&self, risk: RiskCode) -> bool {
        !self.ignore.contains(&risk) && (self.only.is_empty() || self.asks_for(risk))
    }

    /// Whether a change with these risks is selected. If it has none, the risk of its topic counts.
    fn selects(&self, risks: RiskSet, of_topic: impl Fn() -> Option<RiskCode>) -> bool {
        let mut kept = risks.iter().filter(|risk| !self.ignore.contains(risk));
        if !self.only.is_empty() {
            return kept.any(|risk| self.asks_for(risk));
        }
        if risks.is_empty() {
            return of_topic().is_none_or(|risk| !self.ignore.contains(&risk));
        }
        kept.next().is_some()
    }

    fn asks_for(&self, risk: RiskCode) -> bool {
        self.only.iter().any(|code| code.includes(risk))
    }
}

/// Two states and what to compare of them. It holds no differences: each run computes them again.
#[derive(Debug)]
pub struct Comparison<'a> {
    states: [&'a State; 2],
    images: ImagePair<'a>,
    selection: &'a Selection,
    assessor: RiskAssessor<'a>,
    losses: Option<RecordLosses>,
    risk_filter: RiskFilter,
    outcome_filter: Option<&'a dyn OutcomeFilter>,
    /// Whether a created or deleted topic stands for its partitions and configs, and one change for
    /// all keys that a broker began to report.
    has_whole_topics: bool,
    /// Whether what topics inherit is compared in place of the keys that set it.
    compares_topic_defaults: bool,
    /// Whether an unclean election could be selected. Finding them takes another replay.
    selects_elections: bool,
    /// The `server.properties` of the nodes in the first and in the second state.
    server_properties: [&'a [ServerProperties]; 2],
    undone_harms: Vec<preview::UndoneHarm>,
}

impl<'a> Comparison<'a> {
    /// Prepares a comparison. Differences that damage in either state could explain are withheld.
    pub fn new(before: &'a State, after: &'a State, selection: &'a Selection) -> Self {
        let losses = Some(RecordLosses::assess(before, after, !selection.is_cross_cluster));
        let assessor =
            new_assessor([before, after], [&[], &[]], selection, selection.is_cross_cluster);
        Self {
            states: [before, after],
            images: ImagePair { before: before.image(), after: after.image() },
            selection,
            assessor,
            losses,
            risk_filter: RiskFilter::default(),
            outcome_filter: None,
            compares_topic_defaults: selection.is_cross_cluster,
            has_whole_topics: !selection.is_exact(),
            selects_elections: selection.can_select_field(Kind::Partition, "leaderRecoveryState"),
            server_properties: [&[], &[]],
            undone_harms: Vec::new(),
        }
    }

    /// Supplies the static configs that risks depend on, such as `super.users`, for both states.
    #[must_use]
    pub fn with_server_properties(self, files: &'a [ServerProperties]) -> Self {
        self.with_server_properties_of_each(files, files)
    }

    /// Gives each state its own files. What differs between two files of a node is a change.
    pub(crate) fn with_server_properties_of_each(
        mut self,
        before: &'a [ServerProperties],
        after: &'a [ServerProperties],
    ) -> Self {
        self.assessor = new_assessor(
            self.states,
            [before, after],
            self.selection,
            self.compares_topic_defaults,
        );
        Self { server_properties: [before, after], ..self }
    }

    /// The changes in the nodes' files, for the keys whose reports cannot be compared.
    fn server_properties_outcomes(&self) -> Vec<DifferenceOutcome> {
        let [old_files, new_files] = self.server_properties;
        let mut outcomes = Vec::new();
        for new in new_files {
            let mut old = old_files.iter().find(|old| old.node_id() == new.node_id());
            if self.selection.is_cross_cluster {
                old = find_counterpart(new, old_files);
            }
            let Some(old) = old else { continue };

            for difference in server_properties_differences(old, new) {
                let is_reported = reports(self.images.before, &difference.id)
                    && reports(self.images.after, &difference.id);
                let is_local = self.selection.is_cross_cluster && is_local_config(&difference.id);
                if !is_reported && !is_local && !self.is_topic_default(&difference) {
                    outcomes.push(self.judge_config_without_record(difference));
                }
            }
        }
        outcomes
    }

    fn judge_config_without_record(&self, difference: Difference) -> DifferenceOutcome {
        match self.is_inherited(&difference) {
            Ok(true) => self.assess(difference, Reach::SelectedTopics),
            Ok(false) if self.selects_with(&difference, Effects::default()) => {
                self.assess(difference, Reach::AllTopics)
            }
            Ok(false) => DifferenceOutcome::Unselected,
            Err(NotKnown) => unrated::unrated(difference, false),
        }
    }

    /// Whether [`Self::topic_default_outcomes`] stands for a difference. One that is selected, as
    /// by `--only static-configs`, stays if its replacement would not be.
    fn is_topic_default(&self, difference: &Difference) -> bool {
        let (Id::Config(_, key) | Id::StaticConfig(_, key)) = &difference.id else { return false };
        if !self.compares_topic_defaults || !self.assessor.is_compared_as_topic_default(difference)
        {
            return false;
        }

        let asked = Selection { ignore: Vec::new(), ..self.selection.clone() };
        let is_asked_for = |id| asked.selects_object(&RecordSubject::of(id));
        is_asked_for(topic_default_id(key)) || !is_asked_for(difference.id.clone())
    }

    fn topic_default_outcomes(&self) -> Vec<DifferenceOutcome> {
        if !self.compares_topic_defaults {
            return Vec::new();
        }
        let mut outcomes = Vec::new();
        for difference in self.assessor.topic_default_differences() {
            let is_certain = difference.action != Action::Set;
            if !is_certain && self.ignores_static_configs() {
                continue;
            }
            if is_certain && self.losses.is_some_and(|losses| losses.may_explain(&difference)) {
                outcomes.push(DifferenceOutcome::HiddenByDamage);
                continue;
            }
            match self.judge_config_without_record(difference) {
                DifferenceOutcome::Unselected if !is_certain => {}
                DifferenceOutcome::Change(change) if !is_certain => {
                    outcomes.push(unrated::unrated(change.difference, false));
                }
                outcome => outcomes.push(outcome),
            }
        }
        outcomes
    }

    fn ignores_static_configs(&self) -> bool {
        self.selection.ignore.contains(&SelectionTerm::Objects(Selector::Kind(Kind::StaticConfig)))
    }

    /// For two clusters, the selected defaults of topics that are not known.
    pub(crate) fn find_unknown_defaults(
        &self,
        is_asked_for: &dyn Fn(RiskCode) -> bool,
    ) -> UnknownDefaults {
        if !self.compares_topic_defaults
            || self.ignores_static_configs()
            || !self.selects_topic_defaults()
        {
            return UnknownDefaults::default();
        }
        self.assessor.find_unknown_defaults(is_asked_for)
    }

    fn selects_topic_defaults(&self) -> bool {
        let mut topics = self.views().into_iter().flat_map(KnownImage::topics).flatten();
        if self.selection.asks_for_topics() && !topics.any(|it| self.selection.names_topic(it)) {
            return false;
        }
        self.selection.can_select(Kind::StaticConfig)
            || self.selects(topic_default_id("log.retention.ms"))
    }

    /// Compares the broker configs of two clusters as they were written, as a revert needs them.
    pub(crate) fn with_keys_as_written(self) -> Self {
        let assessor = new_assessor(self.states, self.server_properties, self.selection, false);
        Self { assessor, compares_topic_defaults: false, ..self }
    }

    /// Whether a term selects this object, which must not be an ACL, a topic or a partition.
    fn selects(&self, id: Id) -> bool {
        self.selection.selects_object(&RecordSubject::of(id))
    }

    /// Like [`Self::selects`], for a difference.
    fn selects_with(&self, difference: &Difference, effects: Effects) -> bool {
        let subject = [RecordSubject::of(difference.id.clone())];
        let parts = self.selection.parts_with_effects(&subject, difference.action, Some(effects));
        parts.has_any(&difference.fields)
    }

    /// Whether a difference is selected only because it reaches a selected topic.
    pub(crate) fn is_inherited(&self, difference: &Difference) -> Known<bool> {
        let reaching = Effects { reaches_selected_topic: true, ..Effects::default() };
        Ok(!matches!(difference.kind(), Kind::Topic | Kind::Partition | Kind::Acl)
            && self.selection.asks_for_topics()
            && !self.selects_with(difference, Effects::default())
            && self.selects_with(difference, reaching)
            && self.assessor.reaches_selected_topic(difference)?)
    }

    fn cuts_clients_off(&self, difference: &Difference) -> Known<bool> {
        let is_node = matches!(difference.kind(), Kind::Broker | Kind::Controller | Kind::Voter);
        if !is_node || self.selection.selects_everything() {
            return Ok(false);
        }

        let change = self.assessor.assess(difference.clone(), Reach::AllTopics);
        let is_found = change.risks.iter().any(|risk| risk.code == RiskCode::ClientsCutOff);
        if is_found || change.is_fully_rated { Ok(is_found) } else { Err(NotKnown) }
    }

    /// The part of a difference that may be selected, and the topics for which to assess it. These
    /// are unknown if an unknown value decides whether it is selected.
    fn select(
        &self,
        difference: Difference,
        object: &Object<'_>,
    ) -> Option<(Difference, Known<Reach>)> {
        let is_inherited = self.is_inherited(&difference);
        let cuts_clients_off = self.cuts_clients_off(&difference);
        let [certain, possible] = [false, true].map(|if_unknown| Effects {
            reaches_selected_topic: is_inherited.unwrap_or(if_unknown),
            cuts_clients_off: cuts_clients_off.unwrap_or(if_unknown),
        });

        let selected = self.selection.narrow(difference, object, Some(possible))?;
        if certain != possible
            && self.selection.narrow(selected.clone(), object, Some(certain)).is_none()
        {
            return Some((selected, Err(NotKnown)));
        }
        let reach =
            if certain.reaches_selected_topic { Reach::SelectedTopics } else { Reach::AllTopics };
        Some((selected, Ok(reach)))
    }

    /// The risks that a masked input could hide: both states have a selected secret that cannot
    /// be compared, and the logs do not show whether it has changed.
    pub(crate) fn risks_hidden_in_masked_logs(&self) -> Vec<RiskCode> {
        let ImagePair { before, after } = self.images;
        let mut risks = Vec::new();
        if !before.log().is_masked() && !after.log().is_masked() {
            return risks;
        }

        let is_unknown = |old: Option<&RecordRef>, new: &RecordRef| {
            old.is_some_and(|old| {
                let change = compare_secrets((before.log(), *old), (after.log(), *new));
                change.is_none_or(|change| {
                    change != SecretChange::NONE
                        && self.describer(false).count_undoable_changes(*old, *new).is_some()
                })
            })
        };

        let has_credential = after.scram().iter().any(|(key, record)| {
            let (mechanism, user) = key;
            is_unknown(before.scram().get(key), record)
                && self.selects(Id::Scram(*mechanism, user.clone()))
        });
        // The passwords of two clusters are never compared.
        if has_credential && !self.selection.is_cross_cluster {
            risks.push(RiskCode::ScramPasswordChanged);
        }

        let has_secret_config = after.configs().iter().any(|(resource, configs)| {
            configs.iter().any(|(key, record)| {
                let value = after.config_value(*record).unwrap_or_default();
                is_secret_config(ConfigResourceType(resource.kind), key, &value)
                    && is_unknown(before.configs().get(resource).and_then(|it| it.get(key)), record)
                    && self.selects(Id::Config(resource.clone(), key.clone()))
            })
        });
        if has_secret_config {
            risks.push(RiskCode::SecretChanged);
        }
        risks.retain(|risk| self.risk_filter.keeps(*risk));
        risks
    }

    /// The same for the `server.properties` of a masked input.
    pub(crate) fn risk_hidden_in_masked_files(&self) -> Option<RiskCode> {
        let is_hidden = self.views().into_iter().any(KnownImage::is_masked)
            && self.risk_filter.keeps(RiskCode::SecretChanged)
            && self.has_masked_static_secret();
        is_hidden.then_some(RiskCode::SecretChanged)
    }

    /// Whether both files of a node have a selected secret, and one of them lacks its value.
    fn has_masked_static_secret(&self) -> bool {
        let [old_files, new_files] = self.server_properties;
        new_files.iter().any(|new| {
            let Some(node) = new.node_id() else { return false };
            let Some(old) = old_files.iter().find(|old| old.node_id() == Some(node)) else {
                return false;
            };
            new.entries().any(|(key, value)| {
                is_secret_config(ConfigResourceType::BROKER, key, value)
                    && old.get(key).is_some_and(|former| {
                        [former, value]
                            .iter()
                            .any(|it| is_masked_value(it) || is_redacted_by_hand(it))
                    })
                    && self.selects(Id::StaticConfig(node, key.into()))
            })
        })
    }

    /// A broker that begins or ceases to report a static config has not added or removed it.
    fn mark_if_only_reported(&self, difference: &mut Difference) {
        let Id::StaticConfig(broker, _) = difference.id else { return };
        let ImagePair { before, after } = self.images;
        let is_silent = |image: &Image| {
            image.cluster().brokers().contains_key(&broker) && !reports(image, &difference.id)
        };
        if is_silent(before) {
            difference.action = Action::Reported;
        } else if is_silent(after) {
            difference.action = Action::Unreported;
        }
    }

    /// Selects changes by their risks.
    pub(crate) fn with_risk_filter(self, risk_filter: RiskFilter) -> Self {
        Self { risk_filter, ..self }
    }

    pub(crate) fn with_outcome_filter(self, filter: &'a dyn OutcomeFilter) -> Self {
        Self { outcome_filter: Some(filter), ..self }
    }

    pub(crate) fn risk_filter(&self) -> &RiskFilter {
        &self.risk_filter
    }

    pub(crate) fn states(&self) -> [&'a State; 2] {
        self.states
    }

    /// Each state with its `server.properties` files.
    pub(crate) fn sides(&self) -> [(&'a State, &'a [ServerProperties]); 2] {
        [0, 1].map(|side| (self.states[side], self.server_properties[side]))
    }

    pub(crate) fn selection(&self) -> &'a Selection {
        self.selection
    }

    /// The same states and selection with other files.
    pub(crate) fn with_other_files<'f>(
        &self,
        before: &'f [ServerProperties],
        after: &'f [ServerProperties],
    ) -> Comparison<'f>
    where
        'a: 'f,
    {
        let comparison = Comparison::new(self.states[0], self.states[1], self.selection)
            .with_server_properties_of_each(before, after)
            .with_risk_filter(self.risk_filter.clone());
        match self.outcome_filter {
            Some(filter) => comparison.with_outcome_filter(filter),
            None => comparison,
        }
    }

    /// Makes each partition and config of a created or deleted topic a change of its own.
    #[must_use]
    pub fn with_separate_topic_parts(self) -> Self {
        Self { has_whole_topics: false, ..self }
    }

    fn assess(&self, difference: Difference, reach: Reach) -> DifferenceOutcome {
        let filter = &self.risk_filter;
        let mut change = self.assessor.assess(difference, reach);
        if filter.only.is_empty() && filter.ignore.is_empty() {
            return DifferenceOutcome::Change(change);
        }

        // With `--only` and `--ignore` by code, an unseen config can decide whether it is selected.
        let of_topic = || self.assessor.risk_of_owning_topic(&change.difference);
        let is_selected = |risks| filter.selects(risks, of_topic);
        let outcomes = change.outcomes();
        let is_selected_by_default = is_selected(outcomes.by_default);
        let may_be_selected = outcomes.iter().any(is_selected);
        change.dependence.outcomes =
            outcomes.map(|risks| if is_selected(risks) { risks } else { RiskSet::default() });
        change.remove_risks(filter.ignore.iter().copied().collect());

        if is_selected_by_default {
            DifferenceOutcome::Change(change)
        } else if may_be_selected {
            DifferenceOutcome::Unrated(UnratedChange { change, is_certain: false })
        } else if change.is_fully_rated {
            DifferenceOutcome::Unselected
        } else {
            unrated::unrated(change.difference, false)
        }
    }

    /// Decides what becomes of a difference. `None` if it is not even counted.
    fn judge(&self, mut difference: Difference, object: &Object<'_>) -> Option<DifferenceOutcome> {
        if self.is_topic_default(&difference) {
            return None;
        }
        if self.selects_elections {
            self.assessor.add_past_election(&mut difference);
        }
        let mut difference = strip_routine(self.known_part(difference)?, self.selection)?;
        self.mark_if_only_reported(&mut difference);
        let is_change = self.selection.include_volatile || !difference.is_volatile();
        let is_doubtful = self.losses.is_some_and(|losses| losses.may_explain(&difference));

        match self.select(difference, object) {
            None => (is_change && !is_doubtful).then_some(DifferenceOutcome::Unselected),
            Some(_) if is_doubtful => Some(DifferenceOutcome::HiddenByDamage),
            Some((difference, Ok(reach))) => {
                Some(self.unrated_if_possibly_undone(self.assess(difference, reach)))
            }
            Some((difference, Err(NotKnown))) => Some(unrated::unrated(difference, false)),
        }
    }

    /// The selected changes to the configs of the topic with this name.
    fn topic_config_changes(&self, topic: Option<&str>) -> Vec<AssessedDifference> {
        let mut changes = Vec::new();
        let Some(topic) = topic else { return changes };
        for pair in self.images.topic_config_pairs(topic) {
            let outcome =
                compare_pair(pair, self.images, |found, object| self.judge(found, object));
            if let Some(DifferenceOutcome::Change(change)) = outcome {
                changes.push(change);
            }
        }
        changes
    }

    /// Also reports the differences that unreadable records may have caused.
    pub(crate) fn include_hidden_by_damage(self) -> Self {
        Self { losses: None, ..self }
    }

    /// Calls `emit` for every selected change, in the order of [`diff`](super::diff).
    ///
    /// # Errors
    /// Stops at the first error from `emit` and returns it.
    pub fn run<E>(
        &self,
        emit: &mut dyn FnMut(AssessedDifference) -> Result<(), E>,
    ) -> Result<Totals, E> {
        self.run_for_kinds(|_| true, emit)
    }

    fn run_for_kinds<E>(
        &self,
        includes: fn(Kind) -> bool,
        emit: &mut dyn FnMut(AssessedDifference) -> Result<(), E>,
    ) -> Result<Totals, E> {
        let judge = |difference: Difference, object: &Object<'_>| {
            let part = if self.has_whole_topics { TopicPart::of(&difference) } else { None };
            let mut outcome = self.judge(difference, object)?;
            if let Some(TopicPart::Topic { name, .. }) = &part
                && let DifferenceOutcome::Change(topic) = &mut outcome
            {
                add_topic_contents(topic, self.topic_config_changes(name.as_deref()), self.views());
            }
            Some((part, outcome))
        };

        let mut totals = Totals::default();
        let mut whole_topics = WholeTopics::default();
        let mut count_and_emit = |(part, outcome): (Option<TopicPart>, DifferenceOutcome)| {
            if part.is_some_and(|part| whole_topics.absorb(part, &outcome)) {
                return Ok(());
            }
            let mut outcome = self.unrated_unless_level_is_known(outcome);
            if self.cannot_have_wanted_risk(&outcome) {
                return Ok(());
            }
            preview::leave_out_stand_ins(&mut outcome, self.images.after.stand_ins());
            if let Some(filter) = self.outcome_filter {
                outcome = filter.apply(outcome);
            }
            totals.add(&outcome);
            if let DifferenceOutcome::Change(change) = outcome { emit(change) } else { Ok(()) }
        };
        let mut reported_keys = ReportedKeys::default();
        let mut merge_or_emit = |(part, outcome): (Option<TopicPart>, DifferenceOutcome)| {
            if self.has_whole_topics && reported_keys.absorb(&outcome) {
                return Ok(());
            }
            count_and_emit((part, outcome))
        };
        let is_cross_cluster = self.selection.is_cross_cluster;
        for_each_difference(self.images, is_cross_cluster, includes, judge, &mut merge_or_emit)?;
        let others = self
            .topic_default_outcomes()
            .into_iter()
            .chain(self.server_properties_outcomes())
            .chain(self.outcomes_of_unknowns())
            .chain(self.undone_harms.iter().map(preview::UndoneHarm::to_outcome));
        for outcome in reported_keys.into_changes().chain(others) {
            count_and_emit((None, outcome))?;
        }
        Ok(totals)
    }

    /// The selected dynamic configs that were added or removed, as `action` says. Those that came
    /// or went with their topic do not count. Partitions are not compared, so this is quick.
    pub(crate) fn dynamic_configs(&self, action: Action) -> Vec<(ConfigResource, Arc<str>)> {
        let judge = |difference: Difference, object: &Object<'_>| {
            let Id::Config(resource, key) = difference.id.clone() else { return None };
            let images = [self.images.before, self.images.after];
            if difference.action != action || images.iter().any(|it| it.lacks_topic_of(&resource)) {
                return None;
            }
            self.select(difference, object).map(|_| (resource, key))
        };

        let mut configs = Vec::new();
        let Ok(()) = for_each_difference::<_, !>(
            self.images,
            self.selection.is_cross_cluster,
            |kind| kind == Kind::Config,
            judge,
            &mut |config| {
                configs.push(config);
                Ok(())
            },
        );
        configs
    }

    /// Compares without listing the changes.
    pub(crate) fn totals(&self) -> Totals {
        let Ok(totals) = self.run::<!>(&mut |_| Ok(()));
        totals
    }

    /// The worst risk of each changed object that is known to have one. There may be millions of
    /// partitions, so they are not compared.
    pub(crate) fn worst_risks_without_partitions(&self) -> (HashMap<Id, RiskCode>, Totals) {
        let mut risks = HashMap::new();
        let Ok(totals) = self.run_for_kinds::<!>(|kind| kind != Kind::Partition, &mut |change| {
            if !change.is_unrated()
                && let Some(risk) = change.worst_risk()
            {
                risks.insert(change.difference.id, risk);
            }
            Ok(())
        });
        (risks, totals)
    }

    /// Like [`Self::run`], but by risk level, the worst first. There may be millions of changes, so
    /// it compares once for each level that occurs, instead of sorting them. Only the changes of
    /// users are held back, so that those of each user stand together.
    ///
    /// The unrated changes follow those of high risk, since any of them could be one. `emit` is told
    /// whether a change is unrated.
    pub(crate) fn run_worst_first<E>(
        &self,
        emit: &mut dyn FnMut(AssessedDifference, bool) -> Result<(), E>,
    ) -> Result<Totals, E> {
        let has_level = |level| {
            move |change: &AssessedDifference| {
                change.worst_risk_level() == level && !change.is_unrated()
            }
        };
        let high = has_level(Some(RiskLevel::High));
        let totals = self.run_part(&high, &mut |change| emit(change, false))?;
        if totals.unseen.unrated.count > 0 {
            self.run_part(&AssessedDifference::is_unrated, &mut |change| emit(change, true))?;
        }
        for unrated in &totals.unrated {
            emit(unrated.change.clone(), true)?;
        }
        for level in [RiskLevel::Medium, RiskLevel::Low] {
            if totals.by_risk_level.contains_key(&level) {
                self.run_part(&has_level(Some(level)), &mut |change| emit(change, false))?;
            }
        }
        if totals.changes > totals.by_risk_level.values().sum::<u64>() + totals.unseen.unrated.count
        {
            self.run_part(&has_level(None), &mut |change| emit(change, false))?;
        }
        Ok(totals)
    }

    fn run_part<E>(
        &self,
        is_wanted: &dyn Fn(&AssessedDifference) -> bool,
        emit: &mut dyn FnMut(AssessedDifference) -> Result<(), E>,
    ) -> Result<Totals, E> {
        let mut by_user = BTreeMap::<String, Vec<_>>::new();
        let totals = self.run(&mut |change| {
            if !is_wanted(&change) {
                return Ok(());
            }
            let Some(user) = change.difference.user() else { return emit(change) };
            by_user.entry(user.to_owned()).or_default().push(change);
            Ok(())
        })?;
        by_user.into_values().flatten().try_for_each(emit)?;
        Ok(totals)
    }

    /// The changes in a few rows, the worst first, with similar changes grouped. No change that
    /// is or may be a high risk is left out. Returns `None` if `should_continue`, which is asked
    /// after every change, returns false.
    pub fn summary(
        &self,
        reveal: bool,
        should_continue: &dyn Fn() -> bool,
    ) -> Option<(Vec<SummaryRow>, Totals)> {
        let mut summary = SummaryBuilder::new(self.describer(reveal), self.has_whole_topics);
        let mut unrated =
            SummaryBuilder::new(self.describer(reveal), self.has_whole_topics).for_unrated();
        let totals = self.run(&mut |change| {
            let builder = if change.is_unrated() { &mut unrated } else { &mut summary };
            builder.add(&change);
            if should_continue() { Ok(()) } else { Err(()) }
        });
        let totals = totals.ok()?;

        let mut rows = summary.finish();
        let after_high = rows.partition_point(|row| row.risk_level() == Some(RiskLevel::High));
        let mut unrated = unrated.finish();
        unrated.extend(self.unrated_rows(&totals, reveal));
        sort_by_key(&mut unrated, SummaryRow::is_folded);
        rows.splice(after_high..after_high, unrated);
        Some((rows, totals))
    }

    /// The row of a single change, as in a summary without grouping.
    pub(crate) fn row(&self, change: AssessedDifference, reveal: bool) -> SummaryRow {
        SummaryRow {
            action: change.difference.action,
            risk: change.worst_risk(),
            is_unrated: change.is_unrated(),
            subject: format_subject(change.difference.kind(), &object_name(&change.difference)),
            message: self.describer(reveal).describe(&change),
            count: 1,
            sample_changes: vec![change],
        }
    }

    fn views(&self) -> [KnownImage<'a>; 2] {
        [self.images.before, self.images.after].map(KnownImage::new)
    }

    fn describer(&self, reveals_secrets: bool) -> Describer<'a> {
        let [before, after] = self.views();
        Describer {
            before,
            after,
            reveals_secrets,
            is_cross_cluster: self.selection.is_cross_cluster,
        }
    }
}

fn new_assessor<'a>(
    states: [&'a State; 2],
    [old_files, new_files]: [&'a [ServerProperties]; 2],
    selection: &'a Selection,
    compares_topic_defaults: bool,
) -> RiskAssessor<'a> {
    let [before, after] = states;
    let before = KnownState::new(before, old_files);
    let after = KnownState::new(after, new_files);
    let may_select_nameless_topic = selection.may_select_nameless_topic(states.map(State::image));
    let assessor = RiskAssessor::new(before, after, selection.is_cross_cluster)
        .with_assumptions()
        .with_selection(selection, may_select_nameless_topic);
    if compares_topic_defaults { assessor.without_one_sided_guesses() } else { assessor }
}

/// Whether a static config is in its broker's registration.
fn reports(image: &Image, config: &Id) -> bool {
    let Id::StaticConfig(broker, key) = config else { return false };
    let Some(broker) = image.cluster().brokers().get(broker) else { return false };
    image.records().static_configs(broker).is_some_and(|configs| configs.get(key).is_some())
}

//! Compares states from before the oldest snapshot. What is known on both sides is compared as
//! usual. The rest cannot be rated, and often need not even be a change.

use super::{Comparison, DifferenceOutcome, Totals};
use crate::base::ids::Uuid;
use crate::base::text::{Thousands, counted};
use crate::diff::describe::kind_nouns;
use crate::diff::matching::ImagePair;
use crate::diff::risk::{Reach, RiskCode, RiskSource, sources_of};
use crate::diff::summary::{SummaryBuilder, has_foldable_name};
use crate::diff::{Action, AssessedDifference, Difference, RiskLevel, SelectionTerm, SummaryRow};
use crate::image::rewind::Key;
use crate::image::{FieldSet, Image, RecordResolver, State, Unknowns};
use crate::kafka::codes::ConfigResourceType;
use crate::model::known::{Known, NotKnown};
use crate::model::{
    Field, FieldChange, Id, Kind, Object, ObjectData, RecordSubject, Value, diff_fields,
    ids_in_image,
};
use crate::record::Text;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// A selected difference whose risk depends on a value that the files do not have.
#[derive(Clone, Debug, PartialEq)]
pub struct UnratedChange {
    /// It has the risks that are known. None of them is high.
    pub change: AssessedDifference,
    /// If false, the states may not differ in it, or it may be outside the selection.
    pub is_certain: bool,
}

pub(super) fn unrated(difference: Difference, is_certain: bool) -> DifferenceOutcome {
    let change = AssessedDifference::unrated(difference);
    DifferenceOutcome::Unrated(UnratedChange { change, is_certain })
}

impl<'a> Comparison<'a> {
    fn unknowns(&self) -> impl Iterator<Item = &'a Unknowns> {
        [self.images.before, self.images.after].into_iter().filter_map(Image::unknowns)
    }

    /// Whether a state is from before the oldest snapshot, and only partly known.
    pub(crate) fn has_unknown_past(&self) -> bool {
        self.unknowns().next().is_some()
    }

    /// Whether both states precede the same snapshot. What is unknown in both has then not changed.
    fn has_common_unknowns(&self) -> bool {
        let span = |image: &Image| {
            let rewind = image.log().rewound_log_at_cutoff().rewind();
            rewind.map(|it| (it.first_time, it.snapshot_end))
        };
        !self.selection.is_cross_cluster && span(self.images.before) == span(self.images.after)
    }

    /// Removes what only placeholders and missing objects have put into a difference.
    pub(super) fn known_part(&self, mut difference: Difference) -> Option<Difference> {
        if self.went_with_nameless_topic(&difference) || self.is_missing_with_name(&difference) {
            return None;
        }

        let ids = [difference.former_id.as_ref().unwrap_or(&difference.id), &difference.id];
        for (state, id) in self.states.into_iter().zip(ids) {
            let Some(unknowns) = state.image().unknowns() else { continue };
            if unknowns.object(id).is_some()
                || (id.kind() == Kind::StaticConfig && unknowns.affects(id, state.image()))
            {
                return None;
            }

            let Some(object) = Object::find(state, id.clone()) else { continue };
            for field in id.kind().diffed_fields() {
                if field.unknown_value(&object, None).is_some() {
                    difference.fields.retain(|change| !is_part_of(change, field));
                }
            }
        }
        (difference.action != Action::Changed || !difference.fields.is_empty())
            .then_some(difference)
    }

    /// Whether it is a config of a topic that was deleted by its ID. That deletion stands for it.
    fn went_with_nameless_topic(&self, difference: &Difference) -> bool {
        let Id::Config(resource, _) = &difference.id else { return false };
        let ImagePair { before, after } = self.images;
        let Some(unknowns) = before.unknowns() else { return false };
        let is_deleted = |id: Id| after.unknowns().is_none_or(|it| it.object(&id).is_none());
        difference.action == Action::Removed
            && before.lacks_topic_of(resource)
            && unknowns.ids(Kind::Topic).any(is_deleted)
    }

    /// Whether a state lacks a config or a partition only because it has just the ID of its topic.
    /// That topic is then unrated.
    fn is_missing_with_name(&self, difference: &Difference) -> bool {
        let (having, lacking) = match difference.action {
            Action::Removed => (self.images.before, self.images.after),
            Action::Added => (self.images.after, self.images.before),
            _ => return false,
        };
        let Some(unknowns) = lacking.unknowns() else { return false };

        let topic = match &difference.id {
            Id::Partition(topic, _) => Some(*topic),
            Id::Config(resource, _) if resource.kind == ConfigResourceType::TOPIC.0 => {
                having.topics().by_name(&resource.name).map(|topic| topic.id())
            }
            _ => None,
        };
        topic.is_some_and(|id| unknowns.object(&Id::Topic(id)).is_some())
    }

    /// A masked secret that was changed several times may be the same again.
    pub(super) fn unrated_if_possibly_undone(
        &self,
        outcome: DifferenceOutcome,
    ) -> DifferenceOutcome {
        let DifferenceOutcome::Change(change) = &outcome else { return outcome };
        if self.describer(false).describe_masked_changes(&change.difference).is_none() {
            return outcome;
        }

        // `risks_hidden_in_masked_logs` has these two. Any other is in doubt through this change.
        let is_about_secret =
            |code| matches!(code, RiskCode::SecretChanged | RiskCode::ScramPasswordChanged);
        let mut risks = change.risks.iter().chain(&change.possible_risks);
        let is_fully_rated = change.is_fully_rated && risks.all(|risk| is_about_secret(risk.code));
        let change = AssessedDifference::unrated(change.difference.clone());
        let change = AssessedDifference { is_fully_rated, ..change };
        DifferenceOutcome::Unrated(UnratedChange { change, is_certain: false })
    }

    /// A change that may have more risks keeps its level only if that cannot get worse.
    pub(super) fn unrated_unless_level_is_known(
        &self,
        outcome: DifferenceOutcome,
    ) -> DifferenceOutcome {
        match outcome {
            DifferenceOutcome::Change(change)
                if !change.is_fully_rated && change.worst_risk_level() != Some(RiskLevel::High) =>
            {
                // All of its risks may be ignored ones.
                let is_certain = !change.risks.is_empty() || self.risk_filter.ignore.is_empty();
                DifferenceOutcome::Unrated(UnratedChange { change, is_certain })
            }
            outcome => outcome,
        }
    }

    /// Whether an unknown value may give a change one of these risks.
    pub(crate) fn may_hide_risk(&self, change: &AssessedDifference, codes: &[RiskCode]) -> bool {
        if change.is_fully_rated {
            return false;
        }
        if change.can_have_any_risk(codes)
            || change.configs.iter().any(|config| self.may_hide_risk(config, codes))
        {
            return true;
        }

        // An unknown registration also stands for the static configs that it reported.
        let Id::Broker(broker) = change.difference.id else { return false };
        codes.iter().any(|code| sources_of(*code).contains(&RiskSource::StaticConfig))
            && self.views().into_iter().any(|view| {
                view.reports_static_configs(broker).is_err()
                    && view.require_static_configs().is_err()
            })
    }

    /// Whether it is an unrated change that cannot have any of the codes in `--only`.
    pub(super) fn cannot_have_wanted_risk(&self, outcome: &DifferenceOutcome) -> bool {
        let DifferenceOutcome::Unrated(UnratedChange { change, .. }) = outcome else {
            return false;
        };
        let wanted = &self.risk_filter.only;
        !wanted.is_empty()
            && change.all_risks().next().is_none()
            && !self.may_hide_risk(change, wanted)
    }

    /// What becomes of each selected object that is wholly or partly unknown in a state.
    pub(super) fn outcomes_of_unknowns(&self) -> impl Iterator<Item = DifferenceOutcome> {
        let mut ids = BTreeSet::new();
        for unknowns in self.unknowns() {
            ids.extend(unknowns.objects().keys().filter_map(Key::to_id));
            ids.extend(unknowns.brokers().map(|(id, _)| Id::Broker(id)));
            if self.selection.can_select(Kind::Partition) {
                ids.extend(unknowns.partitions().map(|(id, number)| Id::Partition(id, number)));
            }
            if unknowns.may_hide(Kind::Voter) {
                ids.extend(ids_in_image(self.images.before, Kind::Voter));
                ids.extend(ids_in_image(self.images.after, Kind::Voter));
            }
        }
        if !self.selection.is_exact() && !self.selection.asks_for_producer_ids() {
            ids.remove(&Id::ProducerIds);
        }
        let outcomes = ids.into_iter().filter_map(|id| self.judge_unknown(id));
        outcomes.chain(
            self.changed_nameless_topics()
                .into_iter()
                .filter_map(|id| self.judge_nameless_topic(id)),
        )
    }

    /// The topics of unknown name whose partitions have changed, although neither state shows it.
    fn changed_nameless_topics(&self) -> BTreeSet<Uuid> {
        let mut topics = BTreeSet::new();
        let Some((before, after)) = self.unknowns().collect_tuple() else { return topics };
        if !self.has_common_unknowns() || !self.selection.can_select(Kind::Partition) {
            return topics;
        }

        let is_only_settings = self.selection.only == [SelectionTerm::AdminSettings];
        let selected = if is_only_settings { FieldSet::ASSIGNMENT } else { FieldSet::ALL };
        let [from, to] = self.states.map(|state| state.image().provenance().offset);
        for record in before.skipped_records() {
            let is_between = from.min(to) < record.offset && record.offset <= from.max(to);
            let is_in_both = before.is_nameless(record.topic) && after.is_nameless(record.topic);
            if is_between && is_in_both && record.fields.has_any(selected) {
                topics.insert(record.topic);
            }
        }
        topics
    }

    fn judge_nameless_topic(&self, id: Uuid) -> Option<DifferenceOutcome> {
        let unknown = Some(Value::Unknown);
        let partitions = FieldChange {
            name: "partitions".into(),
            before: unknown.clone(),
            after: unknown,
            is_volatile: false,
        };
        let difference = Difference {
            id: Id::Topic(id),
            former_id: None,
            topic_name: self.name_of_topic(id).map(str::to_owned),
            action: Action::Set,
            before_record: None,
            after_record: None,
            fields: vec![partitions],
        };
        let (difference, _) = self.select_by_id(difference)?;
        Some(unrated(difference, false))
    }

    /// A state that has only the ID of a topic may get its name from the other one.
    fn name_of_topic(&self, id: Uuid) -> Option<&'a str> {
        [self.images.after, self.images.before].into_iter().find_map(|image| {
            let name = image.topics().by_id(id).map(|topic| topic.name());
            Some(&**name.or_else(|| image.unknowns()?.topic_name(id))?)
        })
    }

    fn judge_unknown(&self, id: Id) -> Option<DifferenceOutcome> {
        let [old, new] = self.states.map(|state| Object::find(state, id.clone()));
        let whole = self.unknowns().find_map(|unknowns| unknowns.object(&id));
        let action = match (&old, &new, whole) {
            // The usual comparison has found that it came or went.
            (None, _, None) | (_, None, None) if !self.selection.is_cross_cluster => return None,
            (None, _, Some(object)) if object.exists && id.kind() != Kind::Voter => Action::Added,
            (_, None, Some(object)) if object.exists && id.kind() != Kind::Voter => Action::Removed,
            _ => Action::Changed,
        };
        let fields = self.unknown_fields(id.kind(), [old.as_ref(), new.as_ref()]);
        if fields.is_empty() {
            return None;
        }

        let object = new.as_ref().or(old.as_ref())?;
        let difference = Difference {
            topic_name: id.topic().and_then(|id| self.name_of_topic(id)).map(str::to_owned),
            id,
            former_id: None,
            action,
            before_record: None,
            after_record: new.as_ref().and_then(Object::origin_record),
            fields,
        };
        let (mut difference, reach) = self.select_unknown(difference, object)?;
        if action == Action::Changed {
            difference.action = Action::Set;
            return Some(unrated(difference, false));
        }

        let is_filtered = !self.risk_filter.only.is_empty() || !self.risk_filter.ignore.is_empty();
        match reach {
            Ok(reach) if !is_filtered => {
                // Its fields are unknown. A deleted topic, for one, may have the name of a new one.
                let change = self.assessor.assess(difference, reach);
                Some(DifferenceOutcome::Change(AssessedDifference {
                    is_fully_rated: false,
                    ..change
                }))
            }
            _ => Some(unrated(difference, false)),
        }
    }

    /// The fields that may differ, because one of their values is unknown.
    fn unknown_fields(&self, kind: Kind, sides: [Option<&Object<'_>>; 2]) -> Vec<FieldChange> {
        let mut changes = Vec::new();
        for field in kind.diffed_fields() {
            let [is_old_unknown, is_new_unknown] = sides
                .map(|side| side.is_some_and(|object| field.unknown_value(object, None).is_some()));
            if is_old_unknown == is_new_unknown && (!is_old_unknown || self.has_common_unknowns()) {
                continue;
            }

            let [before, after] = sides.map(|side| side.map(|object| field.value(object, None)));
            if field.has_subfields() && after.is_some() && !is_new_unknown {
                let parts = diff_fields(kind, None, sides[1]).into_iter();
                let parts = parts.filter(|change| is_part_of(change, field));
                changes.extend(parts.map(|it| FieldChange { before: Some(Value::Unknown), ..it }));
            } else {
                let is_volatile = field.is_volatile;
                changes.push(FieldChange { name: field.name.into(), before, after, is_volatile });
            }
        }
        changes
    }

    /// Like [`Self::select`], for an object that is wholly or partly unknown.
    fn select_unknown(
        &self,
        difference: Difference,
        object: &Object<'_>,
    ) -> Option<(Difference, Known<Reach>)> {
        if matches!(object.data(), ObjectData::Unknown)
            && matches!(difference.kind(), Kind::Topic | Kind::Acl | Kind::Token)
        {
            return self.select_by_id(difference);
        }
        self.select(difference.clone(), object).or_else(|| {
            self.may_select_static_configs(&difference, object)
                .then_some((difference, Err(NotKnown)))
        })
    }

    /// For an object that is selected by a name, and of which at most that and the ID are known.
    fn select_by_id(&self, difference: Difference) -> Option<(Difference, Known<Reach>)> {
        let selection = self.selection;
        let kind = difference.kind();
        let name = difference.id.topic().and_then(|id| self.name_of_topic(id));
        let subject = RecordSubject {
            topic: name.map(|name| Text::new(name.as_bytes())),
            ..RecordSubject::of(difference.id.clone())
        };
        let is_ignored = selection.ignore.iter().any(|term| {
            let SelectionTerm::Objects(selector) = term else { return false };
            selector.names_specific_objects() && selector.owns(&subject)
        });
        let may_be_selected = match kind {
            Kind::Topic if name.is_some() => selection.may_select_part_of_topic(&subject),
            Kind::Topic => selection.may_select_nameless_topic(self.states.map(State::image)),
            _ => selection.can_select(kind),
        };
        if is_ignored || !may_be_selected {
            return None;
        }

        let is_selected =
            selection.parts_of(&subject, difference.action).has_any(&difference.fields)
                && !selection.ignore.iter().any(|term| term.can_match(kind));
        Some((difference, if is_selected { Ok(Reach::AllTopics) } else { Err(NotKnown) }))
    }

    /// An unknown registration also stands for the static configs that it reported.
    fn may_select_static_configs(&self, difference: &Difference, object: &Object<'_>) -> bool {
        let ObjectData::Broker(broker) = object.data() else { return false };
        let records = RecordResolver::from_log(object.log());
        difference.field("incarnationId").is_some()
            && records.static_configs(broker).is_some()
            && (self.selection.can_select(Kind::StaticConfig) || self.selection.asks_for_topics())
    }

    /// The rows of the unrated changes. What is written again and again in normal operation
    /// gets one row for each kind.
    pub(super) fn unrated_rows(&self, totals: &Totals, reveal: bool) -> Vec<SummaryRow> {
        const MAX_SAMPLES: usize = 20;
        let mut rows = Vec::new();
        let mut groups = BTreeMap::<Kind, SummaryRow>::new();
        let builder = || SummaryBuilder::new(self.describer(reveal), self.has_whole_topics);
        let mut known_changes = builder().for_unrated();
        let mut named_objects = builder().for_unrated();
        for UnratedChange { change, .. } in &totals.unrated {
            let difference = &change.difference;
            let kind = difference.kind();
            let is_routine = difference.action == Action::Set
                && (matches!(
                    kind,
                    Kind::Broker | Kind::Controller | Kind::Scram | Kind::Token | Kind::Partition
                ) || self.assessor.is_kafkas_topic_default(difference));

            if !self.describer(reveal).has_unknown_side(difference) {
                known_changes.add(change);
            } else if !is_routine && has_foldable_name(difference) {
                named_objects.add(change);
            } else if !is_routine {
                rows.push(self.row(change.clone(), reveal));
            } else if let Some(group) = groups.get_mut(&kind) {
                group.count += 1;
                if group.sample_changes.len() < MAX_SAMPLES {
                    group.sample_changes.push(change.clone());
                }
            } else {
                groups.insert(kind, self.row(change.clone(), reveal));
            }
        }
        rows.extend(named_objects.finish());
        rows.extend(known_changes.finish());

        for (kind, mut group) in groups {
            if group.count > 1 {
                let (singular, plural) = kind_nouns(kind);
                group.subject = counted(Thousands(group.count), singular, plural);
                let message = match kind {
                    Kind::Scram => "credentials were set; the earlier values are unknown",
                    Kind::Config => "Kafka's default in one cluster, and unknown in the other",
                    _ => "updated; the earlier values are unknown",
                };
                group.message = message.to_owned();
            }
            rows.push(group);
        }
        for row in &mut rows {
            row.is_unrated = true;
        }
        rows
    }
}

fn is_part_of(change: &FieldChange, field: &Field) -> bool {
    change.name.split(['.', '#']).next() == Some(field.name)
}

//! Compares states from before the oldest snapshot. What is known on both sides is compared as
//! usual. The rest cannot be rated, and often need not even be a change.

use super::{Comparison, DifferenceOutcome, Totals};
use crate::base::text::{Thousands, counted};
use crate::diff::describe::{format_subject, kind_nouns, object_name};
use crate::diff::matching::ImagePair;
use crate::diff::risk::Reach;
use crate::diff::selection::Effects;
use crate::diff::{Action, AssessedDifference, Difference, RiskCode, SelectionTerm, SummaryRow};
use crate::image::rewind::Key;
use crate::image::{FieldSet, Image, RecordResolver, Unknowns};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Scope};
use crate::model::{
    Field, FieldChange, Id, Kind, Object, ObjectData, RecordSubject, Value, diff_fields,
    ids_in_image,
};
use std::collections::{BTreeMap, BTreeSet};

/// A selected difference whose risk depends on a value that the files do not have.
#[derive(Clone, Debug, PartialEq)]
pub struct UnratedChange {
    /// It has no risks.
    pub change: AssessedDifference,
    /// If false, the states may not differ in it, or it may be outside the selection.
    pub is_certain: bool,
}

pub(super) fn unrated(difference: Difference, is_certain: bool) -> DifferenceOutcome {
    let change = AssessedDifference { difference, risks: Vec::new(), configs: Vec::new() };
    DifferenceOutcome::Unrated(UnratedChange { change, is_certain })
}

impl<'a> Comparison<'a> {
    fn unknowns(&self) -> impl Iterator<Item = &'a Unknowns> {
        [self.images.before, self.images.after].into_iter().filter_map(Image::unknowns)
    }

    /// Whether both states precede the same snapshot. What is unknown in both has then not changed.
    fn has_common_unknowns(&self) -> bool {
        let span = |image: &Image| image.log().rewind().map(|it| (it.first_time, it.snapshot_end));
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

    /// Whether the risk of a known difference depends on an unknown value.
    pub(super) fn is_risk_unknown(&self, difference: &Difference) -> bool {
        self.unknowns().any(|unknowns| match &difference.id {
            Id::Partition(topic, number) if difference.action == Action::Changed => {
                let mut needed = FieldSet::ASSIGNMENT;
                if difference.field("leader").or(difference.field("isr")).is_some() {
                    needed |= FieldSet::LEADER | FieldSet::ISR;
                }
                unknowns.of_partition(*topic, *number).has_any(needed)
            }
            // On one side, a default is in effect.
            Id::Config(resource, key) if difference.action != Action::Changed => {
                let has_topic = |image: &Image| image.topics().by_name(&resource.name).is_some();
                let mut defaults = unknowns.broker_config_keys();
                match ConfigResourceType(resource.kind) {
                    ConfigResourceType::BROKER => defaults.any(|default| *default == **key),
                    ConfigResourceType::TOPIC => {
                        has_topic(self.images.before)
                            && has_topic(self.images.after)
                            && configs::exact_definition(Scope::Topic, key).is_some_and(|config| {
                                defaults.any(|default| config.broker_synonyms.contains(&default))
                            })
                    }
                    _ => false,
                }
            }
            _ => false,
        })
    }

    /// A topic that was deleted by its ID may have had the name of one that was then created.
    pub(crate) fn may_hide_recreated_topic(&self, totals: &Totals) -> bool {
        totals.by_risk_code.contains_key(&RiskCode::TopicRemoved)
            && self.unknowns().any(Unknowns::has_nameless_topic)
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
        ids.into_iter().filter_map(|id| self.judge_unknown(id))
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
            topic_name: object.topic().map(|topic| topic.name().to_string()),
            id,
            former_id: None,
            action,
            before_record: None,
            after_record: new.as_ref().and_then(Object::origin_record),
            fields,
        };
        let (mut difference, is_selected) = self.select_unknown(difference, object)?;
        if action == Action::Changed {
            difference.action = Action::Set;
            return Some(unrated(difference, false));
        }

        let is_certain =
            is_selected && self.risk_filter.only.is_empty() && self.risk_filter.ignore.is_empty();
        if is_certain && action == Action::Removed && difference.kind() == Kind::Topic {
            return Some(self.assess(difference, Reach::AllTopics));
        }
        Some(unrated(difference, is_certain))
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

    /// What the selection may include of a difference, and whether it certainly does.
    fn select_unknown(
        &self,
        difference: Difference,
        object: &Object<'_>,
    ) -> Option<(Difference, bool)> {
        let selection = self.selection;
        let kind = difference.kind();
        if matches!(object.data(), ObjectData::Unknown)
            && matches!(kind, Kind::Topic | Kind::Acl | Kind::Token)
        {
            // Names select these, and only the ID is known.
            let subject = RecordSubject::of(difference.id.clone());
            let is_ignored_by_id = |term: &SelectionTerm| matches!(term, SelectionTerm::Objects(selector) if selector.names_specific_objects() && selector.owns(&subject));
            if selection.ignore.iter().any(is_ignored_by_id) {
                return None;
            }

            let parts = selection.parts_of(&subject, difference.action);
            let is_selected = parts.has_any(&difference.fields)
                && !selection.ignore.iter().any(|term| term.can_match(kind));
            let may_be_selected = match kind {
                Kind::Topic => self.may_select_nameless_topic(),
                _ => selection.can_select(kind),
            };
            return may_be_selected.then_some((difference, is_selected));
        }

        let is_of_brokers = match &difference.id {
            Id::Config(resource, _) => resource.kind == ConfigResourceType::BROKER.0,
            _ => kind == Kind::Broker && difference.action == Action::Removed,
        };
        let effects = Effects { reaches_selected_topic: is_of_brokers, cuts_clients_off: true };
        match selection.narrow(difference.clone(), object, Some(effects)) {
            Some(narrowed) => Some((narrowed, !(is_of_brokers && selection.asks_for_topics()))),
            None => {
                self.may_select_static_configs(&difference, object).then_some((difference, false))
            }
        }
    }

    fn may_select_nameless_topic(&self) -> bool {
        let names_something_else = |term: &SelectionTerm| {
            let SelectionTerm::Objects(selector) = term else { return false };
            let is_named_in = |image: &Image| {
                !image.unknowns().is_some_and(Unknowns::has_nameless_topic)
                    || selector.exists_in(image)
            };
            let is_named = is_named_in(self.images.before) && is_named_in(self.images.after);
            selector.names_topic_or_node() && (!selector.can_match(Kind::Partition) || is_named)
        };
        let only = &self.selection.only;
        [Kind::Topic, Kind::Partition, Kind::Config].iter().any(|it| self.selection.can_select(*it))
            && (only.is_empty() || !only.iter().all(names_something_else))
    }

    /// An unknown registration also stands for the static configs that it reported.
    fn may_select_static_configs(&self, difference: &Difference, object: &Object<'_>) -> bool {
        let ObjectData::Broker(broker) = object.data() else { return false };
        let records = RecordResolver::from_log(object.log());
        difference.field("incarnationId").is_some()
            && records.static_configs(broker).is_some()
            && (self.selection.can_select(Kind::StaticConfig) || self.selection.asks_for_topics())
    }

    /// The rows of the unrated changes. With `folds`, what is written again and again in normal
    /// operation gets one row for each kind.
    pub(crate) fn unrated_rows(
        &self,
        totals: &Totals,
        folds: bool,
        reveal: bool,
    ) -> Vec<SummaryRow> {
        const MAX_SAMPLES: usize = 20;
        let mut rows = Vec::new();
        let mut groups = BTreeMap::<Kind, SummaryRow>::new();
        let mut seen = BTreeSet::new();
        for UnratedChange { change, .. } in &totals.unrated {
            let difference = &change.difference;
            let is_new_object = seen.insert(&difference.id);
            let kind = difference.kind();
            let is_routine = match kind {
                Kind::Broker | Kind::Controller | Kind::Scram | Kind::Token => {
                    difference.action == Action::Set
                }
                _ => kind == Kind::Partition,
            };
            let new_row = || SummaryRow {
                action: difference.action,
                risk: None,
                is_unrated: true,
                subject: format_subject(kind, &object_name(difference)),
                message: self.describer(reveal).describe_unrated(difference),
                count: 1,
                sample_changes: vec![change.clone()],
            };
            if !folds || !is_routine {
                rows.push(new_row());
            } else if let Some(group) = groups.get_mut(&kind) {
                group.count += u64::from(is_new_object);
                if group.sample_changes.len() < MAX_SAMPLES {
                    group.sample_changes.push(change.clone());
                }
            } else {
                groups.insert(kind, new_row());
            }
        }

        for (kind, mut group) in groups {
            if group.count > 1 {
                let (singular, plural) = kind_nouns(kind);
                group.subject = counted(Thousands(group.count), singular, plural);
                let verb = match kind {
                    Kind::Scram => "credentials were set",
                    _ => "updated",
                };
                group.message = format!("{verb}; the earlier values are unknown");
            }
            rows.push(group);
        }
        rows
    }
}

fn is_part_of(change: &FieldChange, field: &Field) -> bool {
    change.name.split(['.', '#']).next() == Some(field.name)
}

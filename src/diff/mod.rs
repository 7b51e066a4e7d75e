//! Compares two states, object by object and field by field.
//!
//! Unchanged objects need only a byte comparison, so diffing two large, similar snapshots is faster
//! than reading them.

mod comparison;
mod cross_cluster;
mod describe;
mod matching;
mod record_losses;
mod replica_change;
mod risk;
mod routine;
mod selection;
mod server_properties;
mod state_lines;
mod summary;
mod whole_topics;

#[cfg(any(feature = "cli", test))]
pub(crate) use comparison::rows::{ChangeRows, Conditions, diffed_field_names};
pub use comparison::{Comparison, Totals, UnratedChange, expect};
pub(crate) use comparison::{DependentChanges, RiskFilter, ScriptStep, TooManyDefaults};
pub(crate) use cross_cluster::{are_different_clusters, share_any_id};
pub(crate) use describe::{
    describe_as_sentence, describe_migrated, describe_registration_changes,
    describe_setting_change, describe_state, format_setting_value,
};
pub(crate) use replica_change::ReplicaChange;
pub(crate) use risk::{
    Aspect, Assumption, RiskSet, RiskSource, StepOrder, StepRater, decides_what_is_kept,
    is_high_risk_config_change, rate_lone_acl, rate_lone_config, rate_lone_quota, sources_of,
};
pub use risk::{AssessedDifference, Risk, RiskCode, RiskLevel};
pub use selection::{Selection, SelectionTerm};
pub(crate) use server_properties::{is_incomparable, server_properties_differences};
pub use state_lines::write_state_lines;
pub use summary::SummaryRow;

use crate::base::text::named;
use crate::image::{self, Image, State};
use crate::model::{
    self, FieldChange, Id, Kind, Object, ObjectData, Value, for_each_changed_object,
};
use crate::source::RecordRef;
use matching::{ImagePair, ObjectPair};
use rayon::prelude::*;
use selection::compared_kinds;

named! {
    /// How an object changed from the first state to the second.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Action {
        /// Only the second state has it.
        Added = "added" => "created",
        /// Only the first state has it.
        Removed = "removed" => "removed",
        /// Both states have it, with different fields.
        Changed = "changed" => "changed",
        /// The topic, or the topic of this partition, was deleted and recreated under the same
        /// name.
        Recreated = "recreated" => "deleted and recreated",
        /// The same ACL under another id: no permission changed.
        IdChanged = "renumbered" => "unchanged except for its ID",
        /// A static config that its broker did not report in the first state. It may not be new.
        Reported = "reported" => "reported for the first time",
        /// A static config that its broker does not report in the second state. It may still be
        /// set.
        Unreported = "unreported" => "no longer reported",
        /// A record has set it, and its earlier value is unknown. It may be new, or unchanged.
        Set = "set" => "set",
    }
}

/// An object that differs.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    /// The id in the second state, or in the first if the object was removed.
    pub id: Id,
    /// The id in the first state, if different: for a recreated topic, its partitions, or a
    /// renumbered ACL.
    pub former_id: Option<Id>,
    /// The topic's name, if that name resolves to this topic.
    pub topic_name: Option<String>,
    /// What happened to the object.
    pub action: Action,
    /// The record that last set it in the first state.
    pub before_record: Option<RecordRef>,
    /// The record that last set it in the second state.
    pub after_record: Option<RecordRef>,
    /// The fields that differ; all of them when the object is in one state only.
    pub fields: Vec<FieldChange>,
}

impl Difference {
    /// The kind of the object.
    pub fn kind(&self) -> Kind {
        self.id.kind()
    }

    /// The object's tree path.
    pub fn path(&self) -> String {
        self.id.path(self.topic_name.as_deref())
    }

    /// The object in query syntax, unescaped: `partition:orders-3`.
    pub fn selector_text(&self) -> String {
        self.id.selector_text(self.topic_name.as_deref())
    }

    /// An unescaped description: `partition orders-3`.
    pub(crate) fn object_description(&self) -> String {
        self.id.describe(self.topic_name.as_deref())
    }

    /// The name of the user whose credential, quota, ACL or token this is, if the difference shows
    /// it.
    fn user(&self) -> Option<&str> {
        let [old, new] = match &self.id {
            Id::Scram(_, user) => return Some(user),
            Id::Quota(entity, _) => return entity.part_name("user")?,
            Id::Acl(_) => self.old_and_new("principal"),
            Id::Token(_) => self.old_and_new("owner"),
            _ => return None,
        };
        let principal = new.or(old)?.as_text()?;
        Some(principal.trim_prefix("User:"))
    }

    /// Turns an addition into the first record of an object that may have existed before.
    pub(crate) fn mark_as_set(&mut self) {
        self.action = Action::Set;
        for field in &mut self.fields {
            field.before = Some(Value::Unknown);
        }
    }

    /// Whether all that differs changes on its own in normal operation.
    fn is_volatile(&self) -> bool {
        self.kind().is_volatile()
            || self.action == Action::IdChanged
            || (self.action == Action::Changed && self.fields.iter().all(|field| field.is_volatile))
    }

    /// Whether it is a key of two `server.properties` files, which no record has set.
    pub(crate) fn is_in_config_file(&self) -> bool {
        self.kind() == Kind::StaticConfig
            && self.before_record.is_none()
            && self.after_record.is_none()
    }

    pub(crate) fn field(&self, name: &str) -> Option<&FieldChange> {
        self.fields.iter().find(|field| field.name == name)
    }

    /// The old and the new value of a field. Both are `None` if it does not differ.
    pub(crate) fn old_and_new(&self, name: &str) -> [Option<&Value>; 2] {
        self.field(name).map_or([None, None], |field| [field.before.as_ref(), field.after.as_ref()])
    }

    /// Like [`Self::old_and_new`], for a numeric field.
    pub(crate) fn old_and_new_numbers(&self, name: &str) -> [Option<i64>; 2] {
        self.old_and_new(name).map(|value| value?.as_i64())
    }

    /// Whether a field changed to true.
    pub(crate) fn became_true(&self, name: &str) -> bool {
        self.old_and_new(name)[1] == Some(&Value::Bool(true))
    }
}

/// Calls `emit` for every selected difference, ordered by kind, then by name or number. Partitions
/// follow their topic.
///
/// # Errors
/// Stops at the first error from `emit` and returns it.
pub fn diff<E>(
    before: &State,
    after: &State,
    selection: &Selection,
    emit: &mut dyn FnMut(Difference) -> Result<(), E>,
) -> Result<(), E> {
    let narrow = |difference, object: &Object<'_>| selection.narrow(difference, object, None);
    let states = ImagePair { before: before.image(), after: after.image() };
    for_each_difference(
        states,
        selection.is_cross_cluster,
        |kind| selection.can_select(kind),
        narrow,
        emit,
    )
}

/// Whether the first state is newer than the second.
pub(crate) fn is_reversed(before: &State, after: &State) -> bool {
    // Damage ends a state early, however new its files are.
    if after.damage().next().is_some() {
        return false;
    }

    let [from, to] = [before, after].map(|state| state.image().provenance());
    // A renamed snapshot has no offset, and after a recovery a later state can have a lower
    // one.
    let orders = [(from.offset.0, to.offset.0), (from.time.0, to.time.0)];
    let mut known = orders.iter().filter(|(from, to)| *from.min(to) >= 0);
    known.clone().any(|(from, to)| from > to) && known.all(|(from, to)| from >= to)
}

/// Compares the objects of the wanted kinds. `map` runs on all cores, and `emit` gets its results
/// in order.
fn for_each_difference<T: Send, E>(
    states: ImagePair<'_>,
    is_cross_cluster: bool,
    is_wanted: impl Fn(Kind) -> bool,
    map: impl Fn(Difference, &Object<'_>) -> Option<T> + Sync,
    emit: &mut dyn FnMut(T) -> Result<(), E>,
) -> Result<(), E> {
    /// Pairs per round: enough to keep all cores busy without using much memory.
    const PAIRS_PER_ROUND: usize = 1 << 10;
    let mut pairs =
        states.candidate_pairs(compared_kinds().filter(|kind| is_wanted(*kind)).collect());
    let map = |difference, object: &Object<'_>| {
        map(
            if is_cross_cluster {
                cross_cluster::strip_cluster_specific(difference)?
            } else {
                difference
            },
            object,
        )
    };
    let mut compared: Vec<Option<T>> = Vec::new();
    loop {
        let round: Vec<ObjectPair<'_>> = pairs.by_ref().take(PAIRS_PER_ROUND).collect();
        let mut ready = std::mem::take(&mut compared).into_iter().flatten();
        if round.is_empty() {
            return ready.try_for_each(emit);
        }
        // The next round is compared while this one is reported.
        rayon::in_place_scope(|scope| {
            scope.spawn(|_| {
                compared =
                    round.into_par_iter().map(|pair| compare_pair(pair, states, map)).collect()
            });
            ready.try_for_each(&mut *emit)
        })?;
    }
}

/// The differences that one record caused, each with whether it is a side effect, such as a config
/// of a deleted topic. `image` is any image of the same log; with an empty one, topic names are
/// unknown.
pub(crate) fn for_each_record_diff(
    change: &image::Change,
    image: &Image,
    emit: &mut dyn FnMut(Difference, bool),
) {
    for_each_changed_object(change, image.records(), &mut |change| {
        // A deleted topic has any number of partitions, and they say no more than the topic does.
        if change.is_side_effect && change.id.kind() == Kind::Partition {
            return;
        }
        let removed_topic = match change.before {
            Some(ObjectData::Topic(topic)) if change.after.is_none() => {
                Some(topic.name().to_string())
            }
            _ => None,
        };
        let pair = ObjectPair {
            id: change.id,
            former_id: None,
            before: change.before,
            after: change.after,
        };
        if let Some(found) =
            compare_pair(pair, ImagePair { before: image, after: image }, |found, _| Some(found))
        {
            emit(
                Difference { topic_name: removed_topic.or(found.topic_name), ..found },
                change.is_side_effect,
            );
        }
    });
}

/// If the pair differs, passes the difference and its object, from either state, to `map`.
fn compare_pair<T>(
    pair: ObjectPair<'_>,
    states: ImagePair<'_>,
    map: impl Fn(Difference, &Object<'_>) -> Option<T>,
) -> Option<T> {
    let ImagePair { before, after } = states;
    let ObjectPair { id, former_id, .. } = &pair;
    let old_id = former_id.as_ref().unwrap_or(id);
    let old = pair.before.map(|part| Object::new(before.log(), old_id.clone(), part));
    let new = pair.after.map(|part| Object::new(after.log(), id.clone(), part));
    let action = match (pair.before, pair.after) {
        (None, None) => return None,
        (None, Some(_)) => Action::Added,
        (Some(_), None) => Action::Removed,
        (Some(_), Some(_)) => match former_id {
            Some(Id::Acl(_)) => Action::IdChanged,
            Some(Id::Partition(..)) => Action::Recreated,
            // Two topics with the same name may both still exist.
            Some(Id::Topic(former_id)) if after.topics().by_id(*former_id).is_none() => {
                Action::Recreated
            }
            _ => Action::Changed,
        },
    };
    let mut fields = model::diff_fields(id.kind(), old.as_ref(), new.as_ref());
    if id.kind() == Kind::Broker && action == Action::Changed {
        for field in &mut fields {
            field.is_volatile |= is_only_newly_reported(field);
        }
    }
    if action == Action::Changed && fields.is_empty() {
        return None;
    }
    let object = new.as_ref().or(old.as_ref())?;
    let difference = Difference {
        topic_name: id
            .topic_name_unless_taken(if new.is_some() { after } else { before })
            .map(str::to_owned),
        action,
        before_record: old.as_ref().and_then(Object::origin_record),
        after_record: new.as_ref().and_then(Object::origin_record),
        fields,
        former_id: pair.former_id,
        id: pair.id,
    };
    map(difference, object)
}

/// From metadata.version 4.3-IV0 on, brokers report an empty list of cordoned directories where
/// they reported none.
fn is_only_newly_reported(field: &FieldChange) -> bool {
    let is_empty = |value: &Option<Value>| match value {
        None | Some(Value::Null) => true,
        Some(Value::List(items)) => items.is_empty(),
        Some(_) => false,
    };
    field.name == "cordonedLogDirs" && is_empty(&field.before) && is_empty(&field.after)
}

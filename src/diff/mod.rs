//! Compares two states, object by object and field by field.
//!
//! Equal objects need only a byte comparison, so comparing two large, similar snapshots is faster than reading them.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod comparison;
mod damage;
mod describe;
mod facts;
mod other_cluster;
mod pairs;
pub mod restore;
mod risk;
mod select;
mod summary;

pub use comparison::{Change, Comparison, Totals};
pub use damage::damage;
pub use describe::sentence;
pub use facts::facts;
pub use other_cluster::are_of_two_clusters;
pub use risk::{Danger, Risk, RiskCode, Risks};
pub use select::{Selection, Term};
pub use summary::SummaryRow;

use crate::image::{self, Image, State};
use crate::model::{self, FieldChange, Id, Kind, Object, Part, Value, changes};
use crate::source::RecordRef;
use crate::text::named;
use pairs::{Pair, States};
use rayon::prelude::*;

named! {
    /// How an object changed from the first state to the second.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Action {
        Added = "added",
        Removed = "removed",
        Changed = "changed",
        /// The topic was deleted and created again under the same name.
        Recreated = "recreated",
        /// The same ACL under another id: no permission changed.
        Renumbered = "renumbered",
    }
}

/// An object that differs.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    /// The id in the second state, or in the first if the object was removed.
    pub id: Id,
    /// The id in the first state, if different: for a recreated topic, its partitions, or a renumbered ACL.
    pub former: Option<Id>,
    /// The topic's name, if that name resolves to this topic.
    pub topic: Option<String>,
    pub action: Action,
    /// The record that last set it in the first state.
    pub before: Option<RecordRef>,
    /// The record that last set it in the second state.
    pub after: Option<RecordRef>,
    /// The fields that differ; all of them when the object is in one state only.
    pub fields: Vec<FieldChange>,
}

impl Difference {
    pub fn kind(&self) -> Kind {
        self.id.kind()
    }

    /// The object's tree path.
    pub fn path(&self) -> String {
        self.id.path(self.topic.as_deref())
    }

    /// The object in query syntax, unescaped: `partition:orders-3`.
    pub fn query(&self) -> String {
        self.id.notation(self.topic.as_deref())
    }

    /// An unescaped description: `partition orders-3`.
    pub fn words(&self) -> String {
        self.id.words(self.topic.as_deref())
    }

    /// Whether all that differs changes on its own in normal operation.
    fn is_volatile(&self) -> bool {
        self.kind().is_volatile()
            || self.action == Action::Renumbered
            || (self.action == Action::Changed && self.fields.iter().all(|field| field.volatile))
    }

    pub fn field(&self, name: &str) -> Option<&FieldChange> {
        self.fields.iter().find(|field| field.name == name)
    }

    /// Whether a field changed to true.
    fn became(&self, name: &str) -> bool {
        self.field(name).is_some_and(|field| field.after == Some(Value::Bool(true)))
    }
}

/// Calls `found` for every selected difference, ordered by kind, then by name or number. Partitions follow their topic.
///
/// # Errors
/// Stops at the first error from `found` and returns it.
pub fn diff<E>(
    before: &State,
    after: &State,
    selection: &Selection,
    found: &mut dyn FnMut(Difference) -> Result<(), E>,
) -> Result<(), E> {
    let narrow = |difference, object: &Object<'_>| selection.narrow(difference, object);
    for_each_difference(before, after, selection.by_name, |kind| selection.can_select(kind), narrow, found)
}

/// Compares the objects of the wanted kinds. `map` runs on all cores, and `found` gets its results in order.
fn for_each_difference<T: Send, E>(
    before: &State,
    after: &State,
    by_name: bool,
    is_wanted: impl Fn(Kind) -> bool,
    map: impl Fn(Difference, &Object<'_>) -> Option<T> + Sync,
    found: &mut dyn FnMut(T) -> Result<(), E>,
) -> Result<(), E> {
    /// Pairs per round: enough to keep all cores busy without using much memory.
    const AT_ONCE: usize = 1 << 10;
    let states = States { before: before.image(), after: after.image() };
    let mut pairs =
        states.pairs(Kind::ALL.iter().copied().filter(|kind| kind.is_compared() && is_wanted(*kind)).collect());
    let map = |difference, object: &Object<'_>| {
        map(if by_name { other_cluster::by_name(difference)? } else { difference }, object)
    };
    let mut compared: Vec<Option<T>> = Vec::new();
    loop {
        let some: Vec<Pair<'_>> = pairs.by_ref().take(AT_ONCE).collect();
        let (is_last, ready) = (some.is_empty(), std::mem::take(&mut compared));
        // The next round is compared while this one is reported.
        rayon::in_place_scope(|scope| {
            scope.spawn(|_| compared = some.into_par_iter().map(|pair| compare(pair, states, map)).collect());
            ready.into_iter().flatten().try_for_each(&mut *found)
        })?;
        if is_last {
            return Ok(());
        }
    }
}

/// Reports the differences that one record caused, excluding side effects. `after` is a resulting state.
pub fn differences_by(change: &image::Change, after: &State, found: &mut dyn FnMut(Difference)) {
    differences_in(change, after.image(), found);
}

/// Like `differences_by`, but takes any image of the same log. With an empty image, topic names are unknown.
pub fn differences_in(change: &image::Change, image: &Image, found: &mut dyn FnMut(Difference)) {
    changes(change, image.records(), &mut |change| {
        if !change.is_side_effect {
            let gone = match change.before {
                Some(Part::Topic(topic)) if change.after.is_none() => Some(topic.name().to_string()),
                _ => None,
            };
            let pair = Pair { id: change.id, former: None, before: change.before, after: change.after };
            if let Some(difference) =
                compare(pair, States { before: image, after: image }, |difference, _| Some(difference))
            {
                found(Difference { topic: difference.topic.clone().or(gone), ..difference });
            }
        }
    });
}

/// If the pair differs, passes the difference and its object, from either state, to `map`.
fn compare<T>(pair: Pair<'_>, states: States<'_>, map: impl Fn(Difference, &Object<'_>) -> Option<T>) -> Option<T> {
    let States { before, after } = states;
    let Pair { id, former, .. } = &pair;
    let old_id = former.as_ref().unwrap_or(id);
    let old = pair.before.map(|part| Object::new(before.log(), old_id.clone(), part));
    let new = pair.after.map(|part| Object::new(after.log(), id.clone(), part));
    let action = match (pair.before, pair.after) {
        (None, None) => return None,
        (None, Some(_)) => Action::Added,
        (Some(_), None) => Action::Removed,
        (Some(old), Some(new)) => match former {
            None if states.have_same_record(old, new) => return None,
            Some(Id::Acl(_)) => Action::Renumbered,
            // Two topics with the same name may both still exist.
            Some(Id::Topic(former)) if after.topics().by_id(*former).is_none() => Action::Recreated,
            _ => Action::Changed,
        },
    };
    let fields = model::compare(id.kind(), old.as_ref(), new.as_ref());
    if action == Action::Changed && fields.is_empty() {
        return None;
    }
    let object = new.as_ref().or(old.as_ref())?;
    let difference = Difference {
        topic: id.topic_name(if new.is_some() { after } else { before }).map(str::to_owned),
        action,
        before: old.as_ref().and_then(Object::set_by),
        after: new.as_ref().and_then(Object::set_by),
        fields,
        former: pair.former,
        id: pair.id,
    };
    map(difference, object)
}

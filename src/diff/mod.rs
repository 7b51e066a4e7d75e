//! What differs between two states, object by object and field by field.
//!
//! Equal objects cost a look at their bytes and no more, so that two large snapshots that are nearly the same are
//! compared faster than they are read.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod merge;
mod news;
mod other_cluster;
mod pairs;
pub mod restore;
mod risk;
mod select;

pub use news::{Digest, News, sentence, standing};
pub use other_cluster::are_of_two_clusters;
pub use risk::{Danger, Risk, RiskCode, Risks};
pub use select::{Selection, Word};

use crate::image::{Change, Image, State};
use crate::model::{self, About, FieldChange, Id, Kind, Object, Part, Value, changes};
use crate::record::Text;
use crate::source::RecordRef;
use crate::text::named;
use pairs::{Pair, States};
use rayon::prelude::*;

named! {
    /// What happened to an object, as seen from the first state to the second.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Action {
        Added = "added",
        Removed = "removed",
        Changed = "changed",
        /// A topic of this name is in both, and is another topic: it was deleted and created again.
        Recreated = "recreated",
        /// The same ACL under another id: no permission changed.
        Renumbered = "renumbered",
    }
}

/// An object that differs.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    /// The object of the second state, or that of the first when it is gone.
    pub id: Id,
    /// Its id in the first state where that was another: of a topic that was created again, of its partitions, of
    /// an ACL.
    pub former: Option<Id>,
    /// The name of its topic, where that leads to it.
    pub topic: Option<String>,
    pub action: Action,
    /// The record that it was last set by in the first state.
    pub before: Option<RecordRef>,
    /// The same in the second state.
    pub after: Option<RecordRef>,
    /// The fields that differ; all of them when the object is in one state only.
    pub fields: Vec<FieldChange>,
}

impl Difference {
    pub fn kind(&self) -> Kind {
        self.id.kind()
    }

    /// Its node in the tree.
    pub fn path(&self) -> String {
        self.id.path(self.topic.as_deref())
    }

    /// `partition:orders-3`, as every command takes it. Raw.
    pub fn query(&self) -> String {
        let topic = self.topic.as_ref().map(|name| Text::new(name.as_bytes()));
        About { kind: Some(self.kind()), id: Some(self.id.clone()), topic, ..About::default() }.query()
    }

    /// `partition orders-3`. Raw.
    pub fn words(&self) -> String {
        self.id.words(self.topic.as_deref())
    }

    /// Whether it changed without anybody wanting it.
    pub fn is_volatile(&self) -> bool {
        self.kind().is_volatile() || self.action == Action::Renumbered
    }

    pub fn field(&self, name: &str) -> Option<&FieldChange> {
        self.fields.iter().find(|field| field.name == name)
    }

    /// Whether a field is true now, and was not.
    fn became(&self, name: &str) -> bool {
        self.field(name).is_some_and(|field| field.after == Some(Value::Bool(true)))
    }
}

/// Hands on every difference that is wanted: by kind, then by name or number, a topic with its partitions.
///
/// # Errors
/// Whatever `found` returns; it is then not called again.
pub fn diff<E>(
    before: &State,
    after: &State,
    selection: &Selection,
    found: &mut dyn FnMut(Difference) -> Result<(), E>,
) -> Result<(), E> {
    /// Enough to keep all cores busy, and few enough to wait in memory.
    const AT_ONCE: usize = 1 << 13;
    let states = States { before: before.image(), after: after.image() };
    let wanted = |kind: &Kind| kind.is_compared() && selection.may_take(*kind);
    let mut pairs = states.pairs(Kind::ALL.iter().copied().filter(wanted).collect());
    loop {
        let some: Vec<Pair<'_>> = pairs.by_ref().take(AT_ONCE).collect();
        if some.is_empty() {
            return Ok(());
        }
        let compared = some.into_par_iter().map(|pair| compare(pair, states, selection));
        for difference in compared.collect::<Vec<_>>().into_iter().flatten() {
            found(difference)?;
        }
    }
}

/// What a record did to the objects that it is about; `after` is a state that it led to.
pub fn differences_by(change: &Change, after: &State, found: &mut dyn FnMut(Difference)) {
    differences_in(change, after.image(), found);
}

/// The same, with any image over the same log: from an empty one names of topics are not known.
pub fn differences_in(change: &Change, image: &Image, found: &mut dyn FnMut(Difference)) {
    let everything = Selection { volatile: true, ..Selection::default() };
    changes(change, image.records(), &mut |change| {
        if !change.is_side_effect {
            let gone = match change.before {
                Some(Part::Topic(topic)) if change.after.is_none() => Some(topic.name().to_string()),
                _ => None,
            };
            let pair = Pair { id: change.id, former: None, before: change.before, after: change.after };
            if let Some(difference) = compare(pair, States { before: image, after: image }, &everything) {
                found(Difference { topic: difference.topic.clone().or(gone), ..difference });
            }
        }
    });
}

fn compare(pair: Pair<'_>, states: States<'_>, selection: &Selection) -> Option<Difference> {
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
            // Of two topics with one name, both may still be there.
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
    selection.narrow(difference, object)
}

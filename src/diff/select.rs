//! Selects differences by object and field.

use super::other_cluster::by_name;
use super::{Action, Difference};
use crate::model::{FieldChange, Id, Kind, Object, PathPart, Query};
use crate::text::distance;
use std::str::FromStr;

/// One term of a selection.
#[derive(Clone, Debug, PartialEq)]
pub enum Word {
    /// Every field of the objects in Kafka's image tree, except the provenance.
    Image,
    Objects(Query),
    /// A field, or a part of one: `features.metadata.version`.
    Field(String),
}

impl FromStr for Word {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        /// The top-level directories that diffs cover.
        const ROOTS: [&str; 3] = ["image", "quorum", "static-configs"];
        let compared = || Kind::ALL.iter().copied().filter(|kind| kind.is_compared());
        let fields = || compared().flat_map(Kind::fields).filter(|field| !field.is_derived() && !field.identity);
        let near = |word: &str, known: &mut dyn Iterator<Item = &'static str>| {
            let near = known.filter_map(|known| Some((distance(word, known)?, known))).min();
            near.map_or_else(String::new, |(_, known)| format!("; did you mean {known}?"))
        };
        match word.parse::<Query>().map_err(|error| error.to_string())? {
            _ if word == "image" => return Ok(Self::Image),
            // Elsewhere a bare word is a topic name, but here it is a field name.
            Query::Named(Kind::Topic, name) if name == word => {}
            Query::Kind(kind) if !kind.is_compared() => {}
            Query::Path(path) => match path.first() {
                Some(PathPart::Name(root)) if !ROOTS.contains(&root.as_str()) => {
                    let near = near(root, &mut ROOTS.into_iter()).replace("mean ", "mean /");
                    return Err(format!("nothing below /{root} is compared{near}"));
                }
                _ => return Ok(Self::Objects(Query::Path(path))),
            },
            query => return Ok(Self::Objects(query)),
        }
        let group = word.split_once('.').map_or(word, |(group, _)| group);
        if fields().any(|field| field.name == word || (field.name == group && field.has_parts())) {
            return Ok(Self::Field(word.to_owned()));
        }
        let kinds = compared().flat_map(|kind| [kind.name(), kind.plural()]);
        let near = near(word, &mut kinds.chain(fields().map(|field| field.name)).chain(["image"]));
        Err(format!("{word} is neither a kind nor a field{near}; a topic is topic:NAME"))
    }
}

impl Word {
    fn takes(&self, difference: &Difference, object: &Object<'_>) -> bool {
        let is = |id: &Id| match self {
            Self::Image => id.is_in_kafkas_tree(),
            Self::Objects(query) => query.fits(&object.about_as(id.clone())),
            Self::Field(_) => false,
        };
        is(&difference.id) || difference.former.as_ref().is_some_and(is)
    }

    fn may_take(&self, kind: Kind) -> bool {
        match self {
            Self::Image => kind.is_in_kafkas_tree(),
            Self::Objects(Query::Kind(own)) => kind == *own,
            Self::Objects(_) => true,
            Self::Field(_) => false,
        }
    }

    fn is_field(&self) -> bool {
        matches!(self, Self::Field(_))
    }

    fn is_of(&self, field: &FieldChange) -> bool {
        match self {
            Self::Field(own) => field
                .name
                .strip_prefix(own.as_str())
                .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '#'])),
            _ => false,
        }
    }
}

/// The differences to include.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Selection {
    /// Keeps only what matches one of the object terms and one of the field terms, where given.
    pub only: Vec<Word>,
    /// Drops anything that matches one of these terms.
    pub ignore: Vec<Word>,
    /// Includes values that change on their own: epochs, incarnation ids, the provenance, epoch leaders and ACL ids.
    pub volatile: bool,
    /// Compares by name, as for two different clusters, ignoring ids, epochs and addresses.
    pub by_name: bool,
}

impl Selection {
    /// Selects everything a snapshot stores: the whole image, the state from its control records, and static broker
    /// configs.
    pub(crate) fn of_snapshot() -> Self {
        let kinds = [Kind::Quota, Kind::Scram, Kind::Feature, Kind::Voter, Kind::StaticConfig];
        let kinds = kinds.into_iter().map(|kind| Word::Objects(Query::Kind(kind)));
        Self {
            only: [Word::Image].into_iter().chain(kinds).collect(),
            ignore: Vec::new(),
            volatile: true,
            by_name: false,
        }
    }

    fn names_objects(&self) -> bool {
        self.only.iter().any(|word| !word.is_field())
    }

    /// Whether the selection can match objects of this kind.
    pub(super) fn may_take(&self, kind: Kind) -> bool {
        (!self.names_objects() || self.only.iter().any(|word| word.may_take(kind)))
            && !self.ignore.contains(&Word::Objects(Query::Kind(kind)))
    }

    fn takes_field(&self, field: &FieldChange, volatile: bool) -> bool {
        let named = self.only.iter().any(|word| word.is_of(field));
        (named || !self.only.iter().any(Word::is_field))
            && (named || volatile || !field.volatile)
            && !self.ignore.iter().any(|word| word.is_of(field))
    }

    /// Reduces a difference to its selected parts, or `None` if nothing remains. `object` may be from either state.
    pub(super) fn narrow(&self, difference: Difference, object: &Object<'_>) -> Option<Difference> {
        let mut difference = if self.by_name { by_name(difference)? } else { difference };
        let takes = |word: &Word| word.takes(&difference, object);
        let named = self.only.iter().any(takes);
        let is_wanted = (named || !self.names_objects()) && !self.ignore.iter().any(takes);
        if !is_wanted || (difference.is_volatile() && !(named || self.volatile)) {
            return None;
        }
        let image = self.only.contains(&Word::Image) && difference.id.is_in_kafkas_tree();
        let volatile = self.volatile || difference.is_volatile() || image;
        let had = difference.fields.len();
        difference.fields.retain(|field| self.takes_field(field, volatile));
        let names_fields = self.only.iter().any(Word::is_field);
        let is_emptied = difference.fields.is_empty() && (had > 0 || names_fields);
        let is_whole = difference.action != Action::Changed && !names_fields;
        (is_whole || !is_emptied).then_some(difference)
    }
}

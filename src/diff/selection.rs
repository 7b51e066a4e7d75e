//! Selections of objects and fields: the meaning of `--only` and `--ignore`.

use super::cross_cluster::{is_comparable_across_clusters, is_cross_cluster_field};
use super::{Action, Difference};
use crate::base::text::distance_if_similar;
use crate::image::{Image, Topic};
use crate::kafka::codes::AclResourceType;
use crate::model::{
    FieldChange, Id, Kind, Object, RecordSubject, Selector, Value, diff_fields, find_data_in_image,
    ids_in_image,
};
use crate::record::Text;
use std::str::FromStr;

/// One term of a selection.
#[derive(Clone, Debug, PartialEq)]
pub enum SelectionTerm {
    /// `settings`: what an administrator sets. Topics, partitions and their replicas, dynamic and
    /// static configs, quotas, ACLs, SCRAM credentials and feature levels. A
    /// [`Comparison`](super::Comparison) adds voters, listeners, racks and unregistered brokers.
    AdminSettings,
    /// `image`: every field of the objects in Kafka's image tree, except the provenance.
    KafkaImage,
    /// Objects with everything that belongs to them: `topics`, `broker:3`, `/image/acls`.
    Objects(Selector),
    /// A field of any object, or a part of one: `isr`, `features.metadata.version`.
    Field(String),
}

pub(super) fn compared_kinds() -> impl Iterator<Item = Kind> {
    Kind::ALL.into_iter().filter(|kind| kind.appears_in_diffs())
}

/// Fails for a term that can match nothing in any cluster.
impl FromStr for SelectionTerm {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "" => return Err("a value is empty".to_owned()),
            "settings" => return Ok(Self::AdminSettings),
            "image" => return Ok(Self::KafkaImage),
            "users" => return "user:*".parse(),
            // The table of that name is about disks, and has no changes.
            "replicas" => return Ok(Self::Field(text.to_owned())),
            _ => {}
        }
        match text.parse::<Selector>()? {
            // Elsewhere a bare word is a topic name, but here it is a field name.
            Selector::Named(Kind::Topic, name) if *name == *text => {}
            selector if compared_kinds().any(|kind| selector.can_match(kind)) => {
                return Ok(Self::Objects(selector));
            }
            _ => {
                return Err(format!(
                    "{text} does not select any object of a cluster; `kraftlens help objects` \
                     lists them"
                ));
            }
        }
        let field = Self::Field(text.to_owned());
        if compared_kinds().any(|kind| field.can_match(kind)) {
            return Ok(field);
        }
        let kinds = compared_kinds().flat_map(|kind| [kind.name(), kind.plural()]);
        let fields = compared_kinds().flat_map(Kind::diffed_fields).map(|field| field.name);
        let known = kinds.chain(fields).chain(["settings", "image"]);
        let nearest =
            known.filter_map(|known| Some((distance_if_similar(text, known)?, known))).min();
        let hint =
            nearest.map_or_else(String::new, |(_, known)| format!("; did you mean {known}?"));
        Err(format!("{text} is neither a kind nor a compared field{hint}; a topic is topic:NAME"))
    }
}

/// Whether `name` is the field `parent`, or one of its parts.
fn is_within_field(name: &str, parent: &str) -> bool {
    name.strip_prefix(parent).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '#']))
}

impl SelectionTerm {
    fn can_match(&self, kind: Kind) -> bool {
        match self {
            Self::AdminSettings => matches!(
                kind,
                Kind::Feature
                    | Kind::Topic
                    | Kind::Partition
                    | Kind::Config
                    | Kind::StaticConfig
                    | Kind::Quota
                    | Kind::Acl
                    | Kind::Scram
            ),
            Self::KafkaImage => kind.is_in_kafka_tree(),
            Self::Objects(selector) => selector.can_match(kind),
            Self::Field(name) => kind.diffed_fields().any(|field| {
                name == field.name || (field.has_subfields() && is_within_field(name, field.name))
            }),
        }
    }

    /// Whether the term covers the object itself, which includes its creation and removal.
    fn covers_object(&self, subject: &RecordSubject<'_>) -> bool {
        match self {
            Self::AdminSettings => subject.kind.is_some_and(|kind| self.can_match(kind)),
            Self::KafkaImage => subject.id.as_ref().is_some_and(Id::is_in_kafka_tree),
            Self::Objects(selector) => selector.matches(subject),
            Self::Field(_) => false,
        }
    }

    /// Whether the term covers a field of an object. `covers_object` is the result of
    /// [`Self::covers_object`].
    fn covers_field(&self, kind: Kind, field: &str, covers_object: bool) -> bool {
        match self {
            Self::Field(name) => is_within_field(field, name),
            // The controller decides the rest.
            Self::AdminSettings if kind == Kind::Partition => {
                matches!(field, "replicas" | "addingReplicas" | "removingReplicas")
            }
            _ => covers_object,
        }
    }

    /// Whether the term asks for volatile objects of this kind, and does not just happen to include
    /// them.
    fn explicitly_targets(&self, kind: Kind) -> bool {
        match self {
            Self::Objects(Selector::Path(path)) => path.len() > 1 && self.can_match(kind),
            Self::Objects(selector) => selector.targets_directly(kind),
            Self::AdminSettings | Self::KafkaImage | Self::Field(_) => false,
        }
    }
}

/// The parts of a difference that a selection means without naming them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Implied {
    Nothing,
    /// What an administrator sets on a node. A restart may well change an address, so a new one
    /// counts only `with_addresses`.
    NodeSettings {
        with_addresses: bool,
    },
    Object,
}

impl Implied {
    fn has_field(self, field: &FieldChange) -> bool {
        let Self::NodeSettings { with_addresses } = self else { return self == Self::Object };
        if !is_within_field(&field.name, "endpoints") {
            return matches!(&*field.name, "rack" | "directoryId");
        }
        match (&field.before, &field.after) {
            (Some(Value::Endpoint(.., old)), Some(Value::Endpoint(.., new))) => {
                with_addresses || old != new
            }
            _ => true,
        }
    }
}

/// Which objects and fields to include: those that any term of `only` covers and no term of
/// `ignore` does.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Selection {
    /// Empty means everything.
    pub only: Vec<SelectionTerm>,
    /// Takes precedence over `only`.
    pub ignore: Vec<SelectionTerm>,
    /// Includes values that change on their own: epochs, incarnation ids, the provenance, epoch
    /// leaders and ACL ids. Without it they are included only if a term of `only` names them.
    pub include_volatile: bool,
    /// Compares by name, as for two different clusters, ignoring ids, epochs and addresses.
    pub is_cross_cluster: bool,
}

impl Selection {
    /// Selects everything a snapshot stores: the whole image, the state from its control records,
    /// and static broker configs.
    pub(crate) fn for_snapshot_contents() -> Self {
        let kinds = [Kind::Quota, Kind::Scram, Kind::Feature, Kind::Voter, Kind::StaticConfig];
        let mut only = Vec::from(kinds.map(|kind| SelectionTerm::Objects(Selector::Kind(kind))));
        only.push(SelectionTerm::KafkaImage);
        Self { only, include_volatile: true, ..Self::default() }
    }

    /// Why a comparison of these images cannot find what a term of `only` asks for, even if that
    /// has changed.
    pub(crate) fn unmatchable_reason(
        &self,
        term: &SelectionTerm,
        images: [&Image; 2],
    ) -> Option<&'static str> {
        use SelectionTerm::{Field, Objects};
        let kinds = || compared_kinds().filter(|kind| term.can_match(*kind));
        let has_any = |kind, test: &dyn Fn(&Object<'_>) -> bool| {
            images.into_iter().any(|image| {
                let find = |id: Id| {
                    Some(Object::new(image.log(), id.clone(), find_data_in_image(image, &id)?))
                };
                ids_in_image(image, kind).into_iter().filter_map(find).any(|object| test(&object))
            })
        };
        let is_ignored = |ignored: &SelectionTerm| match (term, ignored) {
            (Objects(selector), Objects(Selector::Kind(kind))) => selector.targets_directly(*kind),
            _ => term == ignored,
        };
        let is_comparable = |kind| {
            is_comparable_across_clusters(kind)
                && !matches!(term, Field(name) if !is_cross_cluster_field(kind, name))
        };
        match term {
            _ if self.ignore.iter().any(is_ignored) => Some("--ignore leaves it out"),
            _ if self.is_cross_cluster && !kinds().any(is_comparable) => {
                Some("it is not compared between two clusters")
            }
            Objects(selector)
                if selector.targets_directly(Kind::Voter) && !has_any(Kind::Voter, &|_| true) =>
            {
                Some("a static quorum has its voters in server.properties, not in its state")
            }
            Objects(selector)
                if selector.targets_directly(Kind::StaticConfig)
                    && !has_any(Kind::StaticConfig, &|_| true) =>
            {
                Some("no broker reports its static configs")
            }
            // Subfields are named by the cluster, so only the images can show a typo.
            Field(name) if name.contains('.') => {
                let has_field = |object: &Object<'_>| {
                    let fields = diff_fields(object.id().kind(), None, Some(object));
                    fields.iter().any(|field| is_within_field(&field.name, name))
                };
                (!kinds().any(|kind| has_any(kind, &has_field)))
                    .then_some("no object has this field")
            }
            _ => None,
        }
    }

    /// Adds the ACLs that apply to the topics that `only` names. `ignore` gets no such terms,
    /// because an ACL on every topic would then vanish with any one of them.
    pub(crate) fn with_acls_of_topics(mut self) -> Self {
        for term in self.only.clone() {
            if let SelectionTerm::Objects(Selector::Named(Kind::Topic, name)) = term {
                let acls = Selector::AclsForResource(AclResourceType::TOPIC, name);
                self.only.push(SelectionTerm::Objects(acls));
            }
        }
        self
    }

    /// Whether a comparison lists every object and every difference as it is stored.
    pub(crate) fn is_exact(&self) -> bool {
        self.include_volatile || self.only.contains(&SelectionTerm::KafkaImage)
    }

    /// Whether a term of `only` names the producer IDs or their field.
    pub(super) fn asks_for_producer_ids(&self) -> bool {
        self.only.iter().any(|term| match term {
            SelectionTerm::Field(_) => term.can_match(Kind::ProducerIds),
            _ => term.explicitly_targets(Kind::ProducerIds),
        })
    }

    /// Whether `only` asks for topics, and so for what they inherit.
    pub(crate) fn asks_for_topics(&self) -> bool {
        self.only.iter().any(|term| term.explicitly_targets(Kind::Topic))
    }

    /// Whether `only` asks for this topic, and `ignore` does not exclude it.
    pub(super) fn names_topic(&self, topic: &Topic) -> bool {
        let subject = RecordSubject {
            kind: Some(Kind::Topic),
            id: Some(Id::Topic(topic.id())),
            topic: Some(Text::new(topic.name().as_bytes())),
            ..RecordSubject::default()
        };
        self.selects_object(&subject)
    }

    pub(super) fn ignores_object(&self, subject: &RecordSubject<'_>) -> bool {
        self.ignore.iter().any(|term| term.covers_object(subject))
    }

    /// Whether it has no terms.
    pub(crate) fn selects_everything(&self) -> bool {
        self.only.is_empty() && self.ignore.is_empty()
    }

    /// Whether it can include anything of an object of this kind.
    pub(crate) fn can_select(&self, kind: Kind) -> bool {
        (self.only.is_empty() || self.only.iter().any(|term| term.can_match(kind)))
            && !self.ignore.contains(&SelectionTerm::Objects(Selector::Kind(kind)))
    }

    /// Whether it includes the object itself. Fields are not considered: see
    /// [`Self::selects_field`].
    pub(crate) fn selects_object(&self, subject: &RecordSubject<'_>) -> bool {
        (self.only.is_empty() || self.only.iter().any(|term| term.covers_object(subject)))
            && !self.ignores_object(subject)
    }

    /// Whether it includes a field of an object, volatile or not. `settings` includes a partition's
    /// `replicas`, but not its `leader`.
    pub(crate) fn selects_field(&self, subject: &RecordSubject<'_>, field: &str) -> bool {
        let covers = |term: &SelectionTerm| {
            subject
                .kind
                .is_some_and(|kind| term.covers_field(kind, field, term.covers_object(subject)))
        };
        (self.only.is_empty() || self.only.iter().any(covers)) && !self.ignore.iter().any(covers)
    }

    /// Reduces a difference to its selected parts, or `None` if nothing remains. `object` may be
    /// from either state. `implied` says what counts as selected although no term names it.
    pub(super) fn narrow(
        &self,
        mut difference: Difference,
        object: &Object<'_>,
        implied: Implied,
    ) -> Option<Difference> {
        let kind = difference.kind();
        let covers = |term: &SelectionTerm| {
            [Some(&difference.id), difference.former_id.as_ref()]
                .into_iter()
                .flatten()
                .any(|id| term.covers_object(&object.subject_with_id(id.clone())))
        };
        let [only, ignore] = [&self.only, &self.ignore]
            .map(|terms| Vec::from_iter(terms.iter().map(|term| (term, covers(term)))));
        let volatile = self.include_volatile
            || only.contains(&(&SelectionTerm::KafkaImage, true))
            || (kind.is_volatile()
                && only.iter().any(|(term, covers)| *covers && term.explicitly_targets(kind)));
        // An object that comes or goes is one change, whichever of its fields are selected.
        let is_added_or_removed = difference.action != Action::Changed;
        if (!volatile && (kind.is_volatile() || difference.action == Action::IdChanged))
            || (is_added_or_removed && ignore.iter().any(|(_, covers)| *covers))
        {
            return None;
        }
        difference.fields.retain(|field| {
            let covers = |(term, covers): &(&SelectionTerm, bool)| {
                term.covers_field(kind, &field.name, *covers)
            };
            let is_named = || {
                only.iter().any(|(term, _)| match term {
                    SelectionTerm::Field(name) => is_within_field(&field.name, name),
                    _ => false,
                })
            };
            (only.is_empty() || only.iter().any(covers) || implied.has_field(field))
                && (volatile || !field.is_volatile || is_named())
                && !ignore.iter().any(covers)
        });
        let is_selected =
            only.is_empty() || implied == Implied::Object || only.iter().any(|(_, covers)| *covers);
        ((is_added_or_removed && is_selected) || !difference.fields.is_empty())
            .then_some(difference)
    }
}

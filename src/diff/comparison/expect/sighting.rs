//! Looks up a planned object in the two states.

use super::target::Target;
use super::values::TOPIC_SIZES;
use super::{ExpectedChange, Mistake};
use crate::base::ids::Uuid;
use crate::base::text::distance_if_similar;
use crate::diff::{Action, Comparison};
use crate::image::{Image, METADATA_VERSION, State};
use crate::kafka::configs::{self, Scope};
use crate::kafka::features;
use crate::kafka::releases::NEWEST_RELEASE;
use crate::log::ServerProperties;
use crate::model::access::AclBinding;
use crate::model::known::{Known, KnownImage, KnownPartition, KnownTopic, NotKnown};
use crate::model::{Id, Kind, Object, ObjectData, Value, diff_fields, static_config_ids};
use std::collections::{BTreeMap, BTreeSet};

/// What became of an object.
#[derive(Debug, Default)]
pub(super) struct Sighting {
    /// `None` if neither state has it. `Changed` if both do, whether or not it differs.
    pub(super) action: Option<Action>,
    before: BTreeMap<String, Value>,
    after: BTreeMap<String, Value>,
    /// The fields that differ, or may.
    pub(super) changed: BTreeSet<String>,
    /// Where its replicas are being moved to. For a topic, those of its first such partition.
    pub(super) moving_to: Option<Vec<i32>>,
}

impl Sighting {
    /// Null if the object or the field does not exist.
    pub(super) fn before(&self, field: &str) -> &Value {
        self.before.get(field).unwrap_or(&Value::Null)
    }

    pub(super) fn after(&self, field: &str) -> &Value {
        self.after.get(field).unwrap_or(&Value::Null)
    }

    pub(super) fn has_secret(&self) -> bool {
        self.after.values().any(|value| matches!(value, Value::Secret(_)))
    }
}

/// Why the states do not show what became of an object.
#[derive(Clone, Copy, Debug)]
pub(super) enum Blindness {
    UnknownPast,
    NoServerProperties,
}

impl From<NotKnown> for Blindness {
    fn from(NotKnown: NotKnown) -> Self {
        Self::UnknownPast
    }
}

struct Side<'a> {
    state: &'a State,
    files: &'a [ServerProperties],
    /// How many ACLs say the same. Kafka lets there be only one, but a log may have more.
    acl_counts: BTreeMap<AclBinding, usize>,
}

/// The two states of a comparison.
pub(super) struct States<'a>([Side<'a>; 2]);

impl<'a> States<'a> {
    pub(super) fn new(comparison: &Comparison<'a>) -> Self {
        Self(comparison.sides().map(|(state, files)| {
            let mut acl_counts = BTreeMap::new();
            for (_, binding) in state.image().acl_bindings() {
                *acl_counts.entry(binding).or_default() += 1;
            }
            Side { state, files, acl_counts }
        }))
    }

    pub(super) fn images(&self) -> [&'a Image; 2] {
        [self.0[0].state.image(), self.0[1].state.image()]
    }

    /// Whether a secret may have changed unnoticed.
    pub(super) fn are_masked(&self) -> bool {
        self.images().iter().any(|image| image.log().is_masked())
    }

    /// In the second state.
    pub(super) fn has_single_log_dir(&self, broker: i32) -> bool {
        let dirs = KnownImage::new(self.images()[1]).log_dirs(broker);
        matches!(dirs, Ok(Some(dirs)) if dirs.len() == 1)
    }

    pub(super) fn sight(
        &self,
        target: &Target,
        planned: Option<Action>,
    ) -> Result<Sighting, Blindness> {
        let [first, second] = &self.0;
        let [old, new] = match target {
            Target::Acl(binding) => return Ok(self.sight_acl(binding)?),
            Target::Other(id @ Id::StaticConfig(node, _)) => {
                self.find_static_config(id, *node, planned)?
            }
            _ => [first.find(target)?, second.find(target)?],
        };

        let kind = target.kind();
        let action = match (&old, &new) {
            (None, None) => None,
            (None, Some(_)) => Some(Action::Added),
            (Some(_), None) => Some(Action::Removed),
            (Some(old), Some(new)) if old.id() != new.id() => Some(Action::Recreated),
            (Some(_), Some(_)) => Some(Action::Changed),
        };
        let differences = diff_fields(kind, old.as_ref(), new.as_ref()).into_iter();
        let mut sighting = Sighting {
            action,
            before: values_of(kind, old.as_ref()),
            after: values_of(kind, new.as_ref()),
            changed: differences.filter(|it| !it.is_volatile).map(|it| it.name.into()).collect(),
            moving_to: None,
        };
        self.add_topic_facts(target, &mut sighting)?;

        for (name, value) in sighting.before.iter().chain(&sighting.after) {
            if value.is_unknown() {
                sighting.changed.insert(name.clone());
            }
        }
        Ok(sighting)
    }

    fn sight_acl(&self, binding: &AclBinding) -> Known<Sighting> {
        let mut counts = [0; 2];
        for (count, side) in counts.iter_mut().zip(&self.0) {
            *count = side.acl_counts.get(binding).copied().unwrap_or(0);
            if *count == 0 && side.state.image().unknowns().is_some_and(|it| it.has_any_acl()) {
                return Err(NotKnown);
            }
        }
        let action = match counts {
            [0, 0] => None,
            [old, new] if old < new => Some(Action::Added),
            [old, new] if old > new => Some(Action::Removed),
            _ => Some(Action::Changed),
        };
        Ok(Sighting { action, ..Sighting::default() })
    }

    /// As in a diff, the broker's reports count if both states have one, and otherwise its files.
    fn find_static_config(
        &self,
        id: &Id,
        node: i32,
        planned: Option<Action>,
    ) -> Result<[Option<Object<'a>>; 2], Blindness> {
        let Id::StaticConfig(_, key) = id else { return Ok([None, None]) };
        let reported = self.0.each_ref().map(|side| {
            let is_reported = static_config_ids(side.state.image(), node).contains(id);
            if is_reported { Object::find(side.state, id.clone()) } else { None }
        });
        let is_about_reports = matches!(planned, Some(Action::Reported | Action::Unreported));
        if is_about_reports || reported.iter().all(Option::is_some) {
            return Ok(reported);
        }

        let mut found = [None, None];
        for (found, side) in found.iter_mut().zip(&self.0) {
            let Some(file) = side.files.iter().find(|file| file.node_id() == Some(node)) else {
                // A broker that came or went has added or removed what it reported.
                let images = self.images();
                let has_broker = images.map(|it| it.cluster().brokers().contains_key(&node));
                if has_broker[0] != has_broker[1] && reported.iter().any(Option::is_some) {
                    return Ok(reported);
                }
                return Err(Blindness::NoServerProperties);
            };
            if file.get(key).is_some() {
                let data = ObjectData::ConfigFile(file);
                *found = Some(Object::new(side.state.image().log(), id.clone(), data));
            }
        }
        Ok(found)
    }

    /// Adds what only the whole topic shows: its size, and any running move.
    fn add_topic_facts(&self, target: &Target, sighting: &mut Sighting) -> Known<()> {
        let Some(name) = target.topic() else { return Ok(()) };
        let [old, new] = [self.0[0].topic(name)?, self.0[1].topic(name)?];
        if target.kind() == Kind::Config {
            // A recreated topic has had its configs set again.
            if old.zip(new).is_some_and(|(old, new)| old.id() != new.id()) {
                sighting.changed.insert("value".to_owned());
            }
            return Ok(());
        }
        if let Target::Partition(_, number) = target {
            let image = KnownImage::new(self.images()[1]);
            if let Some(topic) = new
                && let Some(partition) = image.partition(topic.id(), *number)?
            {
                sighting.moving_to = running_move(partition)?;
            }
            return Ok(());
        }

        for partition in new.into_iter().flat_map(KnownTopic::partitions) {
            sighting.moving_to = sighting.moving_to.take().or(running_move(partition)?);
        }
        let is_kept = sighting.action == Some(Action::Changed);
        for (values, topic) in [(&mut sighting.before, old), (&mut sighting.after, new)] {
            if let Some(topic) = topic {
                values
                    .extend(TOPIC_SIZES.map(str::to_owned).into_iter().zip(sizes(topic, is_kept)));
            }
        }
        for name in TOPIC_SIZES {
            if sighting.before(name) != sighting.after(name) {
                sighting.changed.insert(name.to_owned());
            }
        }
        Ok(())
    }

    /// Fails if an object that neither state has is a typo away from a topic, a config or a feature.
    /// `is_created` tells the topics that the plan itself creates.
    pub(super) fn check_spelling(
        &self,
        change: &ExpectedChange,
        is_created: impl Fn(&str) -> bool,
    ) -> Result<(), Mistake> {
        if let Some(name) = change.target.topic()
            && self.0.iter().all(|side| matches!(side.topic(name), Ok(None)))
            && !is_created(name)
        {
            let topics = self.images().into_iter().flat_map(|image| image.topics().iter());
            let names = topics.map(|topic| &**topic.name());
            return refuse_near_miss("neither state has the topic", name, names);
        }

        if let Some((resource, key)) = change.target.config_key() {
            let scope = Scope::from_resource_type(resource);
            let known = configs::all().iter().filter(|config| Some(config.scope) == scope);
            return refuse_near_miss("Kafka has no config", key, known.map(|config| config.name));
        }
        match &change.target {
            Target::Other(Id::Feature(name)) => {
                let known = features::supported_ranges(NEWEST_RELEASE).map(|(name, ..)| name);
                refuse_near_miss("Kafka has no feature", name, known.chain([METADATA_VERSION]))
            }
            Target::Other(Id::Quota(_, key)) => {
                refuse_near_miss("Kafka has no quota", key, configs::QUOTA_KEYS.into_iter())
            }
            _ => Ok(()),
        }
    }
}

fn refuse_near_miss<'n>(
    complaint: &str,
    name: &str,
    known: impl Iterator<Item = &'n str>,
) -> Result<(), Mistake> {
    let near = known.filter_map(|it| Some((it != name, distance_if_similar(name, it)?, it)));
    match near.min() {
        Some((true, _, nearest)) => Err(Mistake::new(format!("{complaint} '{name}'"))
            .with_help(format!("did you mean {nearest}?"))),
        _ => Ok(()),
    }
}

impl<'a> Side<'a> {
    /// A diff names a topic by its ID if another one has taken its name.
    fn topic(&self, name: &str) -> Known<Option<KnownTopic<'a>>> {
        let image = KnownImage::new(self.state.image());
        if let Ok(id) = name.parse::<Uuid>()
            && let Some(topic) = image.topic(id)?
        {
            return Ok(Some(topic));
        }
        image.topic_named(name)
    }

    fn find(&self, target: &Target) -> Known<Option<Object<'a>>> {
        let image = KnownImage::new(self.state.image());
        let id = match target {
            Target::Topic(name) => self.topic(name)?.map(|topic| Id::Topic(topic.id())),
            Target::Partition(name, number) => {
                self.topic(name)?.map(|topic| Id::Partition(topic.id(), *number))
            }
            Target::Acl(_) => None,
            Target::Other(id) => Some(id.clone()),
        };
        let Some(id) = id else { return Ok(None) };

        if let Id::Config(resource, key) = &id {
            image.config(resource, key)?;
        }
        if image.has_only_id_of(&id) {
            return Err(NotKnown);
        }
        Ok(Object::find(self.state, id))
    }
}

fn values_of(kind: Kind, object: Option<&Object<'_>>) -> BTreeMap<String, Value> {
    let fields = diff_fields(kind, None, object).into_iter();
    fields.filter_map(|field| Some((field.name.into_owned(), field.after?))).collect()
}

fn running_move(partition: KnownPartition<'_>) -> Known<Option<Vec<i32>>> {
    if partition.is_reassigning()? { partition.target_replicas().map(Some) } else { Ok(None) }
}

/// The values of [`TOPIC_SIZES`]. A diff takes the replication factor of a new or deleted topic
/// from its first partition. To change that of a topic that `is_kept`, all partitions must change.
fn sizes(topic: KnownTopic<'_>, is_kept: bool) -> [Value; 2] {
    let partitions = topic.partitions().take(if is_kept { usize::MAX } else { 1 });
    let factors: Known<BTreeSet<usize>> =
        partitions.map(|partition| Ok(partition.target_replicas()?.len())).collect();
    let factor = match factors.map(Vec::from_iter) {
        Ok(factors) if factors.len() == 1 => Value::from(factors[0]),
        Ok(factors) => Value::from(factors),
        Err(NotKnown) => Value::Unknown,
    };
    [Value::from(topic.partitions().len()), factor]
}

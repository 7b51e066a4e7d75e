//! Pairs up the corresponding objects of two states.

use crate::base::ids::Uuid;
use crate::image::{ConfigResource, Image, KRAFT_VERSION, Partition, Topic};
use crate::kafka::codes::{ConfigResourceType, ZkMigrationState};
use crate::model::{
    Id, Kind, Object, ObjectData, diff_fields, find_data_in_image, have_identical_record,
    ids_in_image,
};
use crate::record::MetadataRecord;
use crate::source::RecordRef;
use itertools::merge_join_by;
use rayon::prelude::*;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

/// Fewer are not worth waking another thread.
pub(super) const MIN_ITEMS_PER_TASK: usize = 64;

/// An object in one state or in both.
pub(super) struct ObjectPair<'a> {
    pub(super) id: Id,
    /// Its id in the first state, if different.
    pub(super) former_id: Option<Id>,
    pub(super) before: Option<ObjectData<'a>>,
    pub(super) after: Option<ObjectData<'a>>,
}

/// Two states side by side.
#[derive(Clone, Copy, Debug)]
pub(super) struct ImagePair<'a> {
    pub(super) before: &'a Image,
    pub(super) after: &'a Image,
}

type TopicPair<'a> = (Option<&'a Arc<Topic>>, Option<&'a Arc<Topic>>);

impl<'a> ObjectPair<'a> {
    fn from_sides(
        before: Option<(Id, ObjectData<'a>)>,
        after: Option<(Id, ObjectData<'a>)>,
    ) -> Option<Self> {
        let (old, before) = before.unzip();
        let (new, after) = after.unzip();
        Some(match new {
            Some(id) => Self { former_id: old.filter(|old| *old != id), id, before, after },
            None => Self { id: old?, former_id: None, before, after },
        })
    }

    fn from_topics((old, new): TopicPair<'a>) -> Option<Self> {
        let topic = |topic: &'a Arc<Topic>| (Id::Topic(topic.id()), ObjectData::Topic(topic));
        Self::from_sides(old.map(topic), new.map(topic))
    }
}

/// Whether a record only says what its absence says too: that kraft.version is 0, or that there is
/// no migration from ZooKeeper.
pub(super) fn is_unset(id: &Id, part: Option<ObjectData<'_>>) -> bool {
    match (id, part) {
        (_, None) => true,
        (Id::Feature(name), Some(ObjectData::FeatureLevel(None | Some(0), _))) => {
            **name == *KRAFT_VERSION
        }
        (_, Some(ObjectData::ZkMigration(state, _))) => state == ZkMigrationState::NONE,
        _ => false,
    }
}

/// Whether both sides mean the same, although only one of them may have a record.
fn is_only_written_differently(pair: &ObjectPair<'_>) -> bool {
    match (pair.before, pair.after) {
        // Kafka: 4.0 and later leave the state out of their snapshots.
        (Some(ObjectData::ZkMigration(ZkMigrationState::POST_MIGRATION, _)), None) => true,
        (before, after) => is_unset(&pair.id, before) && is_unset(&pair.id, after),
    }
}

impl<'a> ImagePair<'a> {
    /// The pairs of these kinds that may differ, ordered by kind and id. Partitions follow their
    /// topic.
    pub(super) fn candidate_pairs(self, kinds: Vec<Kind>) -> impl Iterator<Item = ObjectPair<'a>> {
        let has = |kind| kinds.contains(&kind);
        let topics = has(Kind::Topic);
        let partitions = has(Kind::Partition);
        kinds.into_iter().flat_map(move |kind| -> Box<dyn Iterator<Item = ObjectPair<'a>> + 'a> {
            match kind {
                Kind::Topic => Box::new(self.topic_and_partition_pairs(true, partitions)),
                Kind::Partition if topics => Box::new(std::iter::empty()),
                Kind::Partition => Box::new(self.topic_and_partition_pairs(false, true)),
                kind if self.have_identical_records_of(kind) => Box::new(std::iter::empty()),
                Kind::Acl => Box::new(self.acl_pairs()),
                Kind::Voter => Box::new(self.voter_pairs().into_iter()),
                kind => Box::new(self.pairs_of_kind(kind)),
            }
        })
    }

    /// Whether a single record defines the object in each state, and the two records are
    /// byte-identical.
    #[inline(always)]
    pub(super) fn have_identical_record(
        self,
        before: ObjectData<'_>,
        after: ObjectData<'_>,
    ) -> bool {
        have_identical_record((self.before.log(), before), (self.after.log(), after))
    }

    /// Whether both states have the same objects of a numerous kind, from byte-identical records.
    /// That is far quicker than to pair them up.
    fn have_identical_records_of(self, kind: Kind) -> bool {
        let images = [self.before, self.after];
        match kind {
            Kind::Config => self.are_identical(images.map(|image| {
                image.configs().iter().flat_map(|(resource, configs)| {
                    configs.iter().map(move |(key, record)| ((resource, key), record))
                })
            })),
            Kind::Quota => self.are_identical(images.map(|image| {
                image.quotas().iter().flat_map(|(entity, quotas)| {
                    quotas.iter().map(move |(key, quota)| ((entity, key), &quota.record))
                })
            })),
            Kind::Acl => self.are_identical(images.map(|image| image.acls().iter())),
            Kind::Scram => self.are_identical(images.map(|image| image.scram().iter())),
            _ => false,
        }
    }

    fn are_identical<K: PartialEq>(
        self,
        [before, mut after]: [impl Iterator<Item = (K, &'a RecordRef)>; 2],
    ) -> bool {
        for (key, old) in before {
            let Some((new_key, new)) = after.next() else { return false };
            let [old, new] = [*old, *new].map(ObjectData::SingleRecord);
            if key != new_key || !self.have_identical_record(old, new) {
                return false;
            }
        }
        after.next().is_none()
    }

    fn pairs_of_kind(self, kind: Kind) -> impl Iterator<Item = ObjectPair<'a>> {
        let parts = |image: &'a Image| {
            let ids = ids_in_image(image, kind).into_par_iter().with_min_len(MIN_ITEMS_PER_TASK);
            let mut parts: Vec<_> = ids
                .filter_map(|id| find_data_in_image(image, &id).map(|part| (id, part)))
                .collect();
            parts.sort_by(|(a, _), (b, _)| a.cmp(b));
            parts.into_iter()
        };
        let pairs = merge_join_by(parts(self.before), parts(self.after), |(a, _), (b, _)| a.cmp(b));
        let pairs = pairs
            .map(|sides| sides.left_and_right())
            .filter_map(|(old, new)| ObjectPair::from_sides(old, new));
        pairs.filter(|pair| !is_only_written_differently(pair))
    }

    /// The configs of the topic with this name, ordered by key.
    pub(super) fn topic_config_pairs(self, topic: &str) -> Vec<ObjectPair<'a>> {
        let resource = ConfigResource { kind: ConfigResourceType::TOPIC.0, name: topic.into() };
        let mut keys = BTreeSet::new();
        for image in [self.before, self.after] {
            if let Some(configs) = image.configs().get(&resource) {
                keys.extend(configs.keys().cloned());
            }
        }

        let mut pairs = Vec::new();
        for key in keys {
            let id = Id::Config(resource.clone(), key);
            let before = find_data_in_image(self.before, &id);
            let after = find_data_in_image(self.after, &id);
            pairs.push(ObjectPair { id, former_id: None, before, after });
        }
        pairs
    }

    /// When a quorum becomes dynamic, Kafka writes its static voters into the log. Only those that
    /// joined or left have changed.
    fn voter_pairs(self) -> Vec<ObjectPair<'a>> {
        let mut pairs: Vec<_> = self.pairs_of_kind(Kind::Voter).collect();
        let is_static = |image: &Image| image.quorum().voters().is_none();
        if is_static(self.before) == is_static(self.after) {
            return pairs;
        }

        let was_static = is_static(self.before);
        let static_side = if was_static { self.before } else { self.after };
        let static_ids = static_side.quorum().voter_ids();
        let mut unmatched: BTreeSet<i32> = static_ids.iter().map(|id| id.0).collect();
        pairs.retain(|pair| {
            let Id::Voter(id) = pair.id else { return true };
            if static_ids.is_empty() {
                // A snapshot does not name static voters, so any registered controller may be one.
                return !static_side.cluster().controllers().contains_key(&id);
            }
            !unmatched.remove(&id)
        });

        for id in unmatched {
            let voter = Some((Id::Voter(id), ObjectData::StaticVoter(None)));
            let (before, after) = if was_static { (voter, None) } else { (None, voter) };
            pairs.extend(ObjectPair::from_sides(before, after));
        }
        pairs.sort_by(|a, b| a.id.cmp(&b.id));
        pairs
    }

    /// Pairs ACLs by id, then pairs removed and added ACLs that have the same rule.
    fn acl_pairs(self) -> impl Iterator<Item = ObjectPair<'a>> {
        let rule = |image: &'a Image, part: Option<ObjectData<'a>>| match image
            .records()
            .read(part?.sole_defining_record()?)?
        {
            MetadataRecord::AccessControlEntry(r) => Some((
                (r.resource_type, r.resource_name, r.pattern_type),
                (r.principal, r.host, r.operation, r.permission_type),
            )),
            _ => None,
        };
        let mut pairs: Vec<ObjectPair<'a>> = self.pairs_of_kind(Kind::Acl).collect();
        let mut removed: HashMap<_, Vec<usize>> = HashMap::new();
        for (index, pair) in pairs.iter().enumerate().rev().filter(|(_, pair)| pair.after.is_none())
        {
            if let Some(rule) = rule(self.before, pair.before) {
                removed.entry(rule).or_default().push(index);
            }
        }
        let new = pairs.iter().enumerate().filter(|(_, pair)| pair.before.is_none());
        let same = new.filter_map(|(index, pair)| {
            Some((removed.get_mut(&rule(self.after, pair.after)?)?.pop()?, index))
        });
        for (old, new) in same.collect::<Vec<_>>() {
            pairs[new].former_id = Some(pairs[old].id.clone());
            pairs[new].before = pairs[old].before.take();
        }
        pairs.into_iter()
    }

    /// The topics that may differ, and their partitions, ordered by name.
    fn topic_and_partition_pairs(
        self,
        includes_topics: bool,
        includes_partitions: bool,
    ) -> impl Iterator<Item = ObjectPair<'a>> {
        let before = self.before.topics();
        let after = self.after.topics();
        let old = before.iter().map(|topic| (Some(topic), after.by_id(topic.id())));
        let new = after
            .iter()
            .filter(|topic| before.by_id(topic.id()).is_none())
            .map(|topic| (None, Some(topic)));
        let all: Vec<TopicPair<'a>> = old.chain(new).collect();
        let mut all: Vec<TopicPair<'a>> = all
            .into_par_iter()
            .with_min_len(MIN_ITEMS_PER_TASK)
            .filter(|pair| !self.is_unchanged_topic(*pair))
            .collect();
        // A removed and an added topic with the same name are one recreated topic.
        let removed = all.iter().filter(|(_, new)| new.is_none()).filter_map(|(old, _)| *old);
        let mut removed: HashMap<&str, &Arc<Topic>> =
            removed.map(|topic| (&**topic.name(), topic)).collect();
        let mut recreated: HashSet<Uuid> = HashSet::new();
        for (old, new) in &mut all {
            if let (None, Some(topic)) = (&old, new) {
                *old = removed.remove(&**topic.name());
                recreated.extend(old.map(|old| old.id()));
            }
        }
        all.retain(|(old, new)| {
            new.is_some() || old.is_none_or(|old| !recreated.contains(&old.id()))
        });
        all.sort_by_key(|(old, new)| new.or(*old).map(|topic| (topic.name(), topic.id())));
        let reassigned = if includes_topics { self.reused_name_pairs(&all) } else { Vec::new() };
        let partitions_of = move |topic: Option<&'a Arc<Topic>>| {
            let topic = if includes_partitions { topic } else { None };
            topic.into_iter().flat_map(|topic| {
                let id = topic.id();
                let partitions = topic.partitions().iter();
                partitions.map(move |partition| {
                    (
                        Id::Partition(id, partition.id()),
                        ObjectData::Partition(Some(topic), partition),
                    )
                })
            })
        };
        let number = |id: &Id| if let Id::Partition(_, number) = id { *number } else { -1 };
        let regular = all.into_iter().flat_map(move |pair| {
            let partitions = merge_join_by(
                partitions_of(pair.0),
                partitions_of(pair.1),
                move |(a, _), (b, _)| number(a).cmp(&number(b)),
            );
            let partitions = partitions
                .map(|sides| sides.left_and_right())
                .filter_map(|(old, new)| ObjectPair::from_sides(old, new));
            let topic = if includes_topics { ObjectPair::from_topics(pair) } else { None };
            topic.into_iter().chain(partitions)
        });
        reassigned.into_iter().chain(regular)
    }

    fn is_unchanged_topic(self, pair: TopicPair<'a>) -> bool {
        let (Some(old), Some(new)) = pair else {
            return false;
        };
        let object = |image: &'a Image, topic| {
            Object::new(image.log(), Id::Topic(old.id()), ObjectData::Topic(topic))
        };
        let is_same = || {
            (old.mirror_record().or(new.mirror_record()).is_none()
                && self.have_identical_record(
                    ObjectData::SingleRecord(old.record()),
                    ObjectData::SingleRecord(new.record()),
                ))
                || diff_fields(
                    Kind::Topic,
                    Some(&object(self.before, old)),
                    Some(&object(self.after, new)),
                )
                .is_empty()
        };
        let mut partitions = old.partitions().iter().zip(new.partitions());
        Arc::ptr_eq(old, new)
            || (old.partitions().len() == new.partitions().len()
                && partitions.all(|(a, b)| a.id() == b.id() && self.is_unchanged_partition(a, b))
                && is_same())
    }

    fn is_unchanged_partition(self, old: &'a Partition, new: &'a Partition) -> bool {
        let data = |partition| ObjectData::Partition(None, partition);
        if self.have_identical_record(data(old), data(new)) {
            return true;
        }

        // An unknown field holds a placeholder.
        self.before.unknowns().is_none()
            && self.after.unknowns().is_none()
            && self.before.partition_view(old).has_same_state_as(&self.after.partition_view(new))
    }

    /// Names that now resolve to a different topic, although neither topic was added or removed.
    fn reused_name_pairs(self, differing: &[TopicPair<'a>]) -> Vec<ObjectPair<'a>> {
        let before = self.before.topics();
        let after = self.after.topics();
        if [before, after].iter().all(|topics| topics.len() == topics.reachable_by_name().count()) {
            return Vec::new();
        }
        let added_or_removed =
            differing.iter().filter(|(old, new)| old.map(|t| t.id()) != new.map(|t| t.id()));
        let handled: HashSet<_> = added_or_removed
            .filter_map(|(old, new)| new.or(*old))
            .map(|topic| topic.name())
            .collect();
        let names: BTreeSet<_> = before
            .reachable_by_name()
            .chain(after.reachable_by_name())
            .map(|(name, _)| name)
            .collect();
        let pairs = names.into_iter().filter(|name| !handled.contains(name));
        let pairs = pairs.map(|name| (before.by_name(name), after.by_name(name)));
        let replaced = pairs.filter(|(old, new)| old.map(|t| t.id()) != new.map(|t| t.id()));
        replaced.filter_map(ObjectPair::from_topics).collect()
    }
}

//! Topics by id and by name: what `TopicsDelta` and `TopicDelta` do.

use super::partition::Partition;
use super::partition_counts::PartitionCounts;
use crate::base::ids::Uuid;
use crate::base::lazy::get_or_init_parallel;
use crate::base::problem::Code;
use crate::base::text::{Quoted, counted, java_cmp};
use crate::image::change::Change;
use crate::image::conflict::Conflict;
use crate::image::record_resolver::RecordResolver;
use crate::kafka::{MAX_TOPIC_NAME_LEN, codes::MirrorState};
use crate::log::PartitionChange;
use crate::record::{
    self, ChangeSummary, ClearElrRecord, MirrorTopicStateChangeRecord, PartitionChangeRecord,
    RemoveTopicRecord, TopicRecord,
};
use crate::source::RecordRef;
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

/// A topic and its partitions.
#[derive(Clone, Debug)]
pub struct Topic {
    name: Arc<str>,
    id: Uuid,
    record: RecordRef,
    mirror_record: Option<RecordRef>,
    partitions: Vec<Partition>,
}

impl Topic {
    /// Its name.
    pub fn name(&self) -> &Arc<str> {
        &self.name
    }

    /// Its topic id.
    pub fn id(&self) -> Uuid {
        self.id
    }

    /// The TopicRecord that created it.
    pub(crate) fn record(&self) -> RecordRef {
        self.record
    }

    /// The MirrorTopicStateChangeRecord that put the topic in a cluster mirror; `None` if it is not
    /// mirrored.
    pub(crate) fn mirror_record(&self) -> Option<RecordRef> {
        self.mirror_record
    }

    /// Its partitions in ascending id order.
    pub fn partitions(&self) -> &[Partition] {
        &self.partitions
    }

    /// A partition by its number.
    pub fn partition(&self, id: i32) -> Option<&Partition> {
        self.find_index(id).ok().map(|index| &self.partitions[index])
    }

    fn find_index(&self, id: i32) -> Result<usize, usize> {
        // In a well-formed topic, a partition's id equals its index.
        match self.partitions.get(id as usize) {
            Some(partition) if partition.id() == id => Ok(id as usize),
            _ => self.partitions.binary_search_by_key(&id, Partition::id),
        }
    }
}

/// A second TopicRecord for an id that no record removed.
// Kafka: ReplicationControlManager rejects an existing name, and TopicDelta begins with no
// partitions.
fn duplicate_id_conflict(before: &Topic, name: &str, handle: RecordRef) -> Conflict {
    let old = Quoted(&before.name);
    let id = before.id;
    let partitions = counted(before.partitions.len(), "partition", "partitions");
    let same = *before.name == *name;
    let facts = (name, id, &before.name, before.partitions.len());
    let name = Quoted(name);
    let message = if same {
        format!("topic {name} is recreated with the same ID {id}, losing its {partitions}")
    } else {
        format!("topic {name} reuses the ID {id} of {old}, losing that topic's {partitions}")
    };
    let conflict = Conflict::new(Code::DuplicateTopicId, handle, message)
        .identified_by(facts)
        .conflicts_with(before.record, format!("topic {old}, with {partitions}"))
        .mark_applied();
    if same {
        return conflict;
    }
    conflict
        .kafka_behavior(
            "Kafka would apply it silently, and the old name would still point to the old topic.",
        )
        .mark_controller_continues()
}

/// All topics, by id and by name (`TopicsImage`).
#[derive(Clone, Debug, Default)]
pub struct Topics {
    topics: TopicSlab,
    // Shared by clones until a topic is created or removed. Partition changes do not touch them.
    by_id: Arc<HashMap<Uuid, Slot>>,
    by_name: Arc<HashMap<Arc<str>, Slot>>,
    /// The ids of topics that had the same name at the same time. Empty for a valid log.
    ids_by_duplicate_name: Arc<HashMap<Arc<str>, BTreeSet<Uuid>>>,
    /// All topics sorted by name, computed lazily.
    slots_in_name_order: Arc<OnceLock<Vec<Slot>>>,
    partition_counts: PartitionCounts,
    /// The topic that partitions were last added to: in a snapshot they follow their topic.
    last_appended_topic: Option<(Uuid, Slot)>,
}

// foldhash: ids and names are hashed millions of times, and SipHash takes a tenth of the time to
// open a log.
type HashMap<K, V> = std::collections::HashMap<K, V, foldhash::fast::RandomState>;

/// An index into [`TopicSlab`].
type Slot = u32;

/// A deferred partition change.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DeferredPartitionChange {
    topic_slot: Slot,
    partition: i32,
    /// The position in the queue.
    queue_index: u32,
    handle: RecordRef,
    summary: ChangeSummary,
}

/// The result of a deferred change that was refused, or is not routine.
pub(crate) type NonRoutineOutcome = Result<(RecordRef, Change), Conflict>;

/// Topics by slot. The slots of removed topics are reused.
#[derive(Clone, Debug, Default)]
struct TopicSlab {
    slots: Vec<Option<Arc<Topic>>>,
    free: Vec<Slot>,
}

impl TopicSlab {
    fn get(&self, slot: Slot) -> Option<&Arc<Topic>> {
        self.slots.get(slot as usize)?.as_ref()
    }

    fn get_mut(&mut self, slot: Slot) -> Option<&mut Arc<Topic>> {
        self.slots.get_mut(slot as usize)?.as_mut()
    }

    fn take(&mut self, slot: Slot) -> Option<Arc<Topic>> {
        let topic = self.slots.get_mut(slot as usize)?.take()?;
        self.free.push(slot);
        Some(topic)
    }

    fn put(&mut self, topic: Arc<Topic>) -> Slot {
        if let Some(slot) = self.free.pop() {
            self.slots[slot as usize] = Some(topic);
            return slot;
        }
        // A topic takes dozens of bytes in the input, so no input that fits in memory has 2^32.
        let slot = Slot::try_from(self.slots.len()).unwrap_or(Slot::MAX);
        self.slots.push(Some(topic));
        slot
    }
}

impl Topics {
    /// How many topics there are, by id.
    pub fn len(&self) -> usize {
        self.by_id.len()
    }

    /// Whether there is no topic.
    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    /// How many partitions all topics have together.
    pub fn partition_count(&self) -> usize {
        self.partition_counts.total
    }

    /// Partition counts by state. They are maintained incrementally, so this call is free.
    pub fn partition_counts(&self) -> PartitionCounts {
        self.partition_counts
    }

    /// Looks up a topic by id.
    pub fn by_id(&self, id: Uuid) -> Option<&Arc<Topic>> {
        self.topics.get(self.slot(id)?)
    }

    /// Looks up a topic by name. If several share the name, returns the last one written.
    pub fn by_name(&self, name: &str) -> Option<&Arc<Topic>> {
        self.topics.get(*self.by_name.get(name)?)
    }

    /// Whether looking up the topic's name returns this topic.
    pub(crate) fn is_reachable_by_name(&self, topic: &Topic) -> bool {
        let named = self.by_name(&topic.name);
        named.is_some_and(|named| named.id == topic.id)
    }

    /// All topics with this name, in arbitrary order. A valid log has at most one.
    pub(crate) fn all_with_name(&self, name: &str) -> impl Iterator<Item = &Arc<Topic>> {
        let duplicate = self.ids_by_duplicate_name.get(name);
        let one = if duplicate.is_none() { self.by_name(name) } else { None };
        let all = duplicate.into_iter().flatten();
        let all = all.filter_map(|id| self.by_id(*id));
        one.into_iter().chain(all.filter(move |topic| *topic.name == *name))
    }

    /// All topics, in arbitrary order.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<Topic>> {
        self.topics.slots.iter().flatten()
    }

    /// All topics sorted by name as in Kafka's shell, then by id. The order is computed on first
    /// use and shared by all clones until a topic is created or removed.
    pub fn sorted_by_name(&self) -> impl Iterator<Item = &Arc<Topic>> {
        let slots_in_name_order = get_or_init_parallel(&self.slots_in_name_order, || {
            let slots = (0..).zip(&self.topics.slots);
            let named = slots.filter_map(|(slot, topic)| {
                topic.as_ref().map(|topic| (&*topic.name, topic.id, slot))
            });
            let mut all: Vec<_> = named.collect();
            // Comparisons are faster on copies that lie side by side. Overlong names are not worth
            // the memory.
            let is_short = |name: &str| name.len() <= MAX_TOPIC_NAME_LEN;
            let names: String =
                all.iter().map(|(name, ..)| *name).filter(|name| is_short(name)).collect();
            let mut rest = names.as_str();
            for (name, ..) in all.iter_mut().filter(|(name, ..)| is_short(name)) {
                (*name, rest) = rest.split_at(name.len());
            }
            // Legal names are ASCII, where Java's order is that of the bytes.
            let is_ascii = all.iter().all(|(name, ..)| name.is_ascii());
            all.par_sort_unstable_by(|(a, x, _), (b, y, _)| {
                let by_name = if is_ascii { a.cmp(b) } else { java_cmp(a, b) };
                by_name.then_with(|| x.java_cmp(y))
            });
            all.into_iter().map(|(.., slot)| slot).collect()
        });
        slots_in_name_order.iter().filter_map(|slot| self.topics.get(*slot))
    }

    /// Invalidates the cached order when a topic is created or removed.
    fn invalidate_order(&mut self) {
        match Arc::get_mut(&mut self.slots_in_name_order) {
            Some(slots_in_name_order) => drop(slots_in_name_order.take()),
            None => self.slots_in_name_order = Arc::default(),
        }
    }

    /// The topics that are reachable by name, in arbitrary order.
    pub fn reachable_by_name(&self) -> impl Iterator<Item = (&Arc<str>, &Arc<Topic>)> {
        self.by_name.iter().filter_map(|(name, &slot)| Some((name, self.topics.get(slot)?)))
    }

    fn slot(&self, id: Uuid) -> Option<Slot> {
        match self.last_appended_topic {
            Some((filling, slot)) if filling == id => Some(slot),
            _ => self.by_id.get(&id).copied(),
        }
    }

    /// Switches the growing topic and frees the previous one's spare capacity.
    fn set_last_appended_topic(&mut self, next: Option<(Uuid, Slot)>) {
        if self.last_appended_topic == next {
            return;
        }
        if let Some((_, slot)) = self.last_appended_topic
            && let Some(topic) = self.topics.get_mut(slot).and_then(Arc::get_mut)
        {
            topic.partitions.shrink_to_fit();
        }
        self.last_appended_topic = next;
    }

    /// Frees spare capacity. Call it after everything has been read.
    pub(crate) fn shrink_to_fit(&mut self) {
        self.set_last_appended_topic(None);
        self.topics.slots.shrink_to_fit();
        shrink_if_unshared(&mut self.by_id);
        shrink_if_unshared(&mut self.by_name);
    }

    // Kafka: TopicsDelta.replay(TopicRecord) starts an empty topic whatever was under the id, and
    // does not look at the name; ReplicationControlManager stops at a name that is taken.
    pub(crate) fn create(
        &mut self,
        handle: RecordRef,
        record: &TopicRecord<'_>,
    ) -> (Change, Option<Conflict>) {
        let id = record.topic_id;
        let name: Arc<str> = record.name.to_str().into();
        let before = self.take(id);
        self.invalidate_order();
        let topic = Arc::new(Topic {
            name: name.clone(),
            id,
            record: handle,
            mirror_record: None,
            partitions: Vec::new(),
        });
        let slot = self.topics.put(topic.clone());
        Arc::make_mut(&mut self.by_id).insert(id, slot);
        self.set_last_appended_topic(Some((id, slot)));
        let holder = Arc::make_mut(&mut self.by_name).insert(name.clone(), slot);
        let duplicate = holder
            .filter(|&holder| holder != slot)
            .and_then(|holder| self.topics.get(holder))
            .map(|other| {
                let ids = Arc::make_mut(&mut self.ids_by_duplicate_name).entry(name.clone());
                ids.or_default().extend([other.id, id]);
                let name = Quoted(&name);
                Conflict::new(
                    Code::DuplicateTopicName,
                    handle,
                    format!(
                        "topic {name} is created with ID {id}, but already exists with ID {}",
                        other.id
                    ),
                )
                .identified_by((name.0, id, other.id))
                .expected_found(format!("ID {}", other.id), format!("ID {id}"))
                .conflicts_with(other.record, format!("topic {name} with ID {}", other.id))
                .mark_applied()
            });
        let duplicate_id =
            before.as_ref().map(|before| duplicate_id_conflict(before, &name, handle));
        (Change::Topic { before, after: topic }, duplicate.or(duplicate_id))
    }

    /// Removes a topic from the indexes. Its name entry is removed too, even if another topic with
    /// that name remains reachable by id.
    pub(in crate::image) fn take(&mut self, id: Uuid) -> Option<Arc<Topic>> {
        if !self.by_id.contains_key(&id) {
            return None;
        }
        let slot = Arc::make_mut(&mut self.by_id).remove(&id)?;
        if self.last_appended_topic.is_some_and(|(filling, _)| filling == id) {
            self.last_appended_topic = None;
        }
        let topic = self.topics.take(slot)?;
        self.invalidate_order();
        topic.partitions.iter().for_each(|p| self.partition_counts.remove(p));
        if self.by_name.get(&topic.name) == Some(&slot) {
            Arc::make_mut(&mut self.by_name).remove(&topic.name);
        }
        Some(topic)
    }

    pub(crate) fn remove(
        &mut self,
        handle: RecordRef,
        record: &RemoveTopicRecord<'_>,
    ) -> Result<Arc<Topic>, Conflict> {
        self.take(record.topic_id)
            .ok_or_else(|| unknown_topic_conflict(handle, "removes", record.topic_id))
    }

    /// Sets all partitions (in ascending id order) of an empty topic and adds their counts. Returns
    /// the partitions if the topic is missing, shared or not empty.
    pub(crate) fn try_fill_empty_topic(
        &mut self,
        id: Uuid,
        partitions: Vec<Partition>,
        counts: PartitionCounts,
        on_filled: impl FnOnce(&[Partition]),
    ) -> Vec<Partition> {
        let topic = self.slot(id).and_then(|slot| self.topics.get_mut(slot)).and_then(Arc::get_mut);
        let Some(topic) = topic.filter(|topic| topic.partitions.is_empty()) else {
            return partitions;
        };
        on_filled(&partitions);
        topic.partitions = partitions;
        self.partition_counts.merge(counts);
        Vec::new()
    }

    // Kafka: TopicDelta.replay(PartitionRecord) replaces the whole partition, epochs included.
    pub(crate) fn set_partition(
        &mut self,
        id: Uuid,
        partition: Partition,
    ) -> Result<Change, Conflict> {
        // Kafka: TopicDelta.apply fails for a topic without a name, and all that was read with it
        // is lost.
        let unknown = || {
            let what = format!("creates partition {} of", partition.id());
            unknown_topic_conflict(partition.last_record(), &what, id).kafka_behavior(
                "A controller would stop at this record. Brokers would lose the entire batch.",
            )
        };
        let slot = self.slot(id).ok_or_else(unknown)?;
        self.set_last_appended_topic(Some((id, slot)));
        let topic = self.topics.get_mut(slot).ok_or_else(unknown)?;
        let topic = Arc::make_mut(topic);
        let before = match topic.find_index(partition.id()) {
            Ok(found) => Some(std::mem::replace(&mut topic.partitions[found], partition.clone())),
            Err(index) => {
                topic.partitions.insert(index, partition.clone());
                None
            }
        };
        before.iter().for_each(|before| self.partition_counts.remove(before));
        self.partition_counts.add(&partition);
        Ok(Change::Partition { topic: id, before, after: partition })
    }

    pub(crate) fn change_partition(
        &mut self,
        handle: RecordRef,
        record: &PartitionChangeRecord<'_>,
        records: RecordResolver<'_>,
    ) -> Result<Change, Conflict> {
        let (before, after) = self
            .edit_partition(handle, record, |partition| partition.merge(handle, record, records))?;
        Ok(Change::Partition { topic: record.topic_id, before: Some(before), after })
    }

    /// Edits the partition that a change is for, and returns it as it was before and is after.
    #[inline]
    pub(in crate::image) fn edit_partition(
        &mut self,
        handle: RecordRef,
        record: &PartitionChangeRecord<'_>,
        edit: impl FnOnce(&mut Partition) -> Result<(), Conflict>,
    ) -> Result<(Partition, Partition), Conflict> {
        let topic = self
            .slot(record.topic_id)
            .and_then(|slot| self.topics.get_mut(slot))
            .map(Arc::make_mut);
        let partition = find_partition_mut(topic, handle, record)?;
        let before = partition.clone();
        edit(partition)?;
        self.partition_counts.remove(&before);
        self.partition_counts.add(partition);
        Ok((before, partition.clone()))
    }

    /// A partition in which only the epochs may be changed, since the counts are not updated.
    pub(in crate::image) fn partition_for_epochs(
        &mut self,
        topic: Uuid,
        number: i32,
    ) -> Option<&mut Partition> {
        let topic = Arc::make_mut(self.topics.get_mut(self.slot(topic)?)?);
        let index = topic.find_index(number).ok()?;
        topic.partitions.get_mut(index)
    }

    pub(in crate::image) fn take_partition(
        &mut self,
        topic: Uuid,
        number: i32,
    ) -> Option<Partition> {
        let topic = Arc::make_mut(self.topics.get_mut(self.slot(topic)?)?);
        let partition = topic.partitions.remove(topic.find_index(number).ok()?);
        self.partition_counts.remove(&partition);
        Some(partition)
    }

    /// Creates entry `queue_index` of the queue for [`Self::apply_deferred_changes`] from a
    /// decodable change. No topic may be created or removed until it is applied.
    #[inline]
    pub(crate) fn new_deferred_change(
        &self,
        queue_index: usize,
        change: &PartitionChange<'_>,
    ) -> Option<DeferredPartitionChange> {
        let (topic, partition) = record::read_changed_partition(change.value)?;
        Some(DeferredPartitionChange {
            topic_slot: self.by_id.get(&topic).copied().unwrap_or(Slot::MAX),
            partition,
            queue_index: queue_index as u32,
            handle: change.handle,
            summary: change.summary,
        })
    }

    /// Applies changes grouped by topic, preserving their order within each topic. Applying them
    /// one by one would be several times slower, because topics, partitions and records are far
    /// apart in memory. Returns the notable ones in log order.
    pub(crate) fn apply_deferred_changes(
        &mut self,
        deferred: &mut [DeferredPartitionChange],
        records: RecordResolver<'_>,
    ) -> Vec<NonRoutineOutcome> {
        let (counts, mut notable) = apply_to_slots(&mut self.topics.slots, 0, deferred, records);
        self.partition_counts.merge(counts);
        notable.sort_unstable_by_key(|(n, _)| *n);
        notable.into_iter().map(|(_, notable)| notable).collect()
    }

    // Kafka: a draft of 4.5 (KIP-1279). The last record wins, and the controller repeats it to have
    // brokers look at failed partitions once more.
    pub(crate) fn set_mirror(
        &mut self,
        handle: RecordRef,
        record: &MirrorTopicStateChangeRecord<'_>,
    ) -> Result<Change, Conflict> {
        let name = record.topic_name.to_str();
        let state = MirrorState(record.desired_state);
        if record.mirror_name.is_none() && state != MirrorState::NOT_MIRRORED {
            let message = format!(
                "topic {} leaves its mirror, but still has a desired mirror state",
                Quoted(&name)
            );
            return Err(Conflict::new(Code::InvalidValue, handle, message)
                .identified_by(&name)
                .expected_found("-1", state.display_name()));
        }
        let topic =
            self.by_name.get(&*name).and_then(|&slot| self.topics.get_mut(slot)).ok_or_else(
                || {
                    let message = format!(
                        "a record sets the mirror of topic {}, which does not exist",
                        Quoted(&name)
                    );
                    Conflict::new(Code::UnknownTopic, handle, message).identified_by(&name)
                },
            )?;
        let after = record.mirror_name.is_some().then_some(handle);
        if topic.mirror_record.is_none() && after.is_none() {
            return Ok(Change::None);
        }
        let topic = Arc::make_mut(topic);
        let before = std::mem::replace(&mut topic.mirror_record, after);
        Ok(Change::Mirror { topic: topic.id, before, after })
    }

    // Kafka: TopicsDelta.replay(ClearElrRecord): only partitions that have an ELR change, and their
    // partition epoch is incremented.
    pub(crate) fn clear_elr(
        &mut self,
        handle: RecordRef,
        record: &ClearElrRecord<'_>,
    ) -> Result<Change, Conflict> {
        let name = record.topic_name.to_str();
        let slots: Vec<Slot> = if name.is_empty() {
            self.by_id.values().copied().collect()
        } else if let Some(slot) = self.by_name.get(&*name) {
            vec![*slot]
        } else {
            let message =
                format!("a record clears the ELR of topic {}, which does not exist", Quoted(&name));
            return Err(Conflict::new(Code::UnknownTopic, handle, message).identified_by(&name));
        };
        let mut cleared = Vec::new();
        for slot in slots {
            let Some(topic) = self.topics.get_mut(slot) else {
                continue;
            };
            let id = topic.id;
            if !topic.partitions.iter().any(Partition::has_elr_or_last_known) {
                continue;
            }
            for partition in
                Arc::make_mut(topic).partitions.iter_mut().filter(|p| p.has_elr_or_last_known())
            {
                let before = partition.clone();
                partition.clear_elr(handle);
                cleared.push((id, before, partition.clone()));
            }
        }
        Ok(Change::ElrCleared { partitions: cleared })
    }
}

/// Applies changes to the topics from slot `first_slot` on, in parallel if there are many. Returns
/// the delta of the counts, and the notable changes with their queue positions.
fn apply_to_slots(
    slots: &mut [Option<Arc<Topic>>],
    first_slot: usize,
    deferred: &mut [DeferredPartitionChange],
    records: RecordResolver<'_>,
) -> (PartitionCounts, Vec<(u32, NonRoutineOutcome)>) {
    /// This many records fit in one core's cache.
    const MAX_SEQUENTIAL_CHANGES: usize = 1 << 10;
    if deferred.len() > MAX_SEQUENTIAL_CHANGES && slots.len() > 1 {
        let (low, high) = slots.split_at_mut(slots.len() / 2);
        let middle = first_slot + low.len();
        let mut count = 0;
        for n in 0..deferred.len() {
            let is_low =
                deferred.get(n).is_some_and(|change| (change.topic_slot as usize) < middle);
            deferred.swap(count, n);
            count += usize::from(is_low);
        }
        let (low_changes, high_changes) = deferred.split_at_mut(count);
        let ((mut counts, mut notable), others) = rayon::join(
            || apply_to_slots(low, first_slot, low_changes, records),
            || apply_to_slots(high, middle, high_changes, records),
        );
        counts.merge(others.0);
        notable.extend(others.1);
        return (counts, notable);
    }
    deferred.sort_unstable_by_key(|change| {
        u64::from(change.topic_slot) << u32::BITS | u64::from(change.queue_index)
    });
    // Follow each kind of pointer in a short loop of its own, so that the cache misses overlap.
    let topic = |change: &DeferredPartitionChange| {
        slots.get((change.topic_slot as usize).checked_sub(first_slot)?)?.as_ref()
    };
    let partitions: Vec<_> =
        deferred.iter().filter_map(|c| topic(c)?.partitions.get(c.partition as usize)).collect();
    let created: Vec<_> =
        partitions.into_iter().map(|p| (p.creation_record(), p.has_preferred_leader())).collect();
    let needed =
        created.into_iter().filter_map(|(handle, is_preferred)| (!is_preferred).then_some(handle));
    records.prefetch::<48>(needed.chain(deferred.iter().map(|change| change.handle)));
    let mut counts = PartitionCounts::default();
    let mut notable = Vec::new();
    for changes in deferred.chunk_by(|one, next| one.topic_slot == next.topic_slot) {
        let slot =
            changes.first().and_then(|change| (change.topic_slot as usize).checked_sub(first_slot));
        let mut topic = slot.and_then(|slot| slots.get_mut(slot)?.as_mut()).map(Arc::make_mut);
        for &DeferredPartitionChange { queue_index, handle, summary, .. } in changes {
            let Some(record) = summary.record(records.value(handle).unwrap_or_default()) else {
                continue;
            };
            let applied =
                find_partition_mut(topic.as_deref_mut(), handle, &record).and_then(|partition| {
                    let before = partition.clone();
                    partition.merge(handle, &record, records)?;
                    counts.remove(&before);
                    counts.add(partition);
                    if !partition.is_routine_change_from(&before) {
                        let topic = record.topic_id;
                        let before = Some(before);
                        let after = partition.clone();
                        notable.push((
                            queue_index,
                            Ok((handle, Change::Partition { topic, before, after })),
                        ));
                    }
                    Ok(())
                });
            if let Err(conflict) = applied {
                notable.push((queue_index, Err(conflict)));
            }
        }
    }
    (counts, notable)
}

/// The partition that a change is for.
#[inline(always)]
fn find_partition_mut<'t>(
    topic: Option<&'t mut Topic>,
    handle: RecordRef,
    record: &PartitionChangeRecord<'_>,
) -> Result<&'t mut Partition, Conflict> {
    let id = record.partition_id;
    let Some(topic) = topic else {
        return Err(unknown_topic_conflict(
            handle,
            &format!("changes partition {id} of"),
            record.topic_id,
        ));
    };
    let count = topic.partitions.len();
    topic.find_index(id).ok().and_then(|index| topic.partitions.get_mut(index)).ok_or_else(|| {
        let message = format!(
            "a record changes partition {id} of topic {}, which has no such partition",
            Quoted(&topic.name)
        );
        Conflict::new(Code::UnknownPartition, handle, message)
            .identified_by((id, &topic.name))
            .conflicts_with(
                topic.record,
                format!("the topic, with {}", counted(count, "partition", "partitions")),
            )
    })
}

/// Frees a map's spare capacity, unless the map is shared.
fn shrink_if_unshared<K: Eq + std::hash::Hash, V>(map: &mut Arc<HashMap<K, V>>) {
    if let Some(map) = Arc::get_mut(map) {
        map.shrink_to_fit();
    }
}

fn unknown_topic_conflict(handle: RecordRef, what: &str, id: Uuid) -> Conflict {
    Conflict::new(
        Code::UnknownTopic,
        handle,
        format!("a record {what} topic ID {id}, which does not exist"),
    )
    .identified_by((what, id))
}

impl RecordResolver<'_> {
    /// Prefetches the records of each topic's first partitions, for callers about to read them all.
    pub(crate) fn prefetch_partitions<'t>(self, topics: impl IntoIterator<Item = &'t Topic>) {
        let partitions: Vec<_> = topics.into_iter().map(Topic::partitions).collect();
        let mut created = Vec::with_capacity(partitions.len() * 64);
        partitions
            .iter()
            .for_each(|all| created.extend(all.iter().take(64).map(Partition::creation_record)));
        self.prefetch::<120>(created.into_iter());
    }
}

//! Decides which topics the repaired cluster has, and with which configs.

use super::log_dir_scan::{PartitionDirs, Replica, TopicReplicas};
use super::nodes::NodePlanner;
use super::replica_placement::{Assignment, ReplicaPlacer};
use super::source_selection::MetadataCopies;
use super::{NoteCode, Notes, Reason, RecoverOptions, Refusal};
use crate::base::ids::{Epoch, Uuid};
use crate::base::sort::sort_by_key;
use crate::base::text::{Thousands, counted};
use crate::evidence::log_dirs::DirSuffix;
use crate::image::{Image, RecordResolver, ResourceConfigs, Topic};
use crate::model::{Kind, Object, ids};
use crate::record::MetadataRecord;
use crate::source::RecordRef;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

pub(super) const CONSUMER_OFFSETS_TOPIC: &str = "__consumer_offsets";
const COMPACTED_TOPICS: [&str; 2] = [CONSUMER_OFFSETS_TOPIC, "__transaction_state"];
const UNCLEAN_ELECTION: &str = "unclean.leader.election.enable";
const CLEANUP_POLICY: &str = "cleanup.policy";
const RETENTION_KEYS: [&str; 2] = ["retention.ms", "retention.bytes"];
/// More partitions than this without any trace mean a misnamed directory, not lost disks.
const MAX_MISSING_PARTITIONS: usize = 100_000;

/// A topic as some metadata has it, or as the repair writes it.
#[derive(Clone, Debug, Default)]
pub(super) struct TopicDefinition {
    pub name: String,
    pub id: Uuid,
    pub configs: BTreeMap<String, String>,
    pub partitions: BTreeMap<i32, Assignment>,
}

/// Where a topic comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TopicOrigin {
    SourceCopy,
    OtherCopy,
    DisksOnly,
}

struct CandidateTopic<'a> {
    topic: TopicDefinition,
    origin: TopicOrigin,
    dirs: &'a TopicReplicas<'a>,
}

static NO_DIRS: TopicReplicas<'static> = BTreeMap::new();

fn read_configs(
    records: RecordResolver<'_>,
    configs: Option<&ResourceConfigs>,
) -> BTreeMap<String, String> {
    let read = |(key, handle): (&Arc<str>, &RecordRef)| match records.read(*handle)? {
        MetadataRecord::Config(record) => {
            Some((key.to_string(), record.value?.to_str().into_owned()))
        }
        _ => None,
    };
    configs.into_iter().flatten().filter_map(read).collect()
}

impl TopicDefinition {
    pub(super) fn new(
        records: RecordResolver<'_>,
        topic: &Topic,
        configs: Option<&ResourceConfigs>,
    ) -> Self {
        let partitions = topic
            .partitions()
            .iter()
            .map(|own| (own.id(), Assignment::new(&records.partition_view(own))));
        let configs = read_configs(records, configs);
        Self {
            name: topic.name().to_string(),
            id: topic.id(),
            configs,
            partitions: partitions.collect(),
        }
    }

    fn from_image(image: &Image, id: Uuid) -> Option<Self> {
        let topic = image.topics().by_id(id)?;
        Some(Self::new(image.records(), topic, image.configs().for_topic(topic.name())))
    }

    pub(super) fn may_be_compacted(&self) -> bool {
        COMPACTED_TOPICS.contains(&&*self.name)
            || self.configs.get(CLEANUP_POLICY).is_some_and(|own| own.contains("compact"))
    }

    fn note_subject(&self) -> String {
        format!("topic:{}", self.name)
    }

    fn config_equals(&self, key: &str, value: &str) -> Option<bool> {
        self.configs.get(key).map(|own| own.trim().eq_ignore_ascii_case(value))
    }
}

impl<'a> CandidateTopic<'a> {
    fn replicas(&self) -> impl Iterator<Item = &'a Replica<'a>> + use<'a> {
        self.dirs.values().flatten()
    }

    fn describe(&self) -> String {
        let size = |replica: &Replica<'_>| {
            replica.summary.end_offset.0.abs_diff(replica.summary.start_offset.0)
        };
        let sizes = self.dirs.values().filter_map(|replicas| replicas.iter().map(size).max());
        let messages =
            counted(Thousands(sizes.fold(0, u64::saturating_add)), "message", "messages");
        format!("id {}, up to {messages}", self.topic.id)
    }

    fn set_aside(&self, code: NoteCode, nodes: &mut NodePlanner<'_>, notes: &mut Notes) {
        self.replicas().for_each(|replica| nodes.set_replica_aside(replica));
        if code == NoteCode::NameTaken || self.replicas().any(Replica::has_messages) {
            notes.add(code, self.topic.note_subject(), self.describe());
        }
    }
}

/// Returns the topics of the repaired cluster, by name, and plans what happens to each partition
/// directory.
#[expect(clippy::too_many_lines, reason = "about to be rewritten")]
pub(super) fn reconcile_with_disks(
    copies: &MetadataCopies<'_>,
    dirs: &PartitionDirs<'_>,
    nodes: &mut NodePlanner<'_>,
    options: &RecoverOptions,
    notes: &mut Notes,
) -> Result<Vec<TopicDefinition>, Refusal> {
    dirs.without_topic_id
        .iter()
        .filter(|replica| replica.dir.suffix.is_none())
        .for_each(|replica| nodes.set_replica_aside(replica));
    let wanted = collect_candidates(copies, dirs, nodes, options, notes)?;
    let wanted = resolve_name_conflicts(wanted, nodes, options, notes)?;
    check_supported(&wanted, nodes)?;
    let is_set = |key: &str| {
        wanted.iter().any(|own| own.topic.configs.contains_key(key))
            || copies
                .source_image()
                .is_some_and(|image| image.configs().iter().any(|(_, own)| own.contains_key(key)))
    };
    if let Some(key) = options.drop_configs.iter().find(|key| !is_set(key)) {
        let message = format!("--drop-config {key}: no dynamic config has this key");
        return Err(
            Reason::InvalidOption.refuse(message, "`kraftlens list PATH configs` shows them")
        );
    }
    copies.note_source_damage(notes);
    let handled =
        dirs.by_topic.keys().copied().chain(wanted.iter().map(|own| own.topic.id)).collect();
    let has_disputed_config = copies.note_diverged_copy_changes(&handled, notes);
    note_outdated_metadata(copies, &wanted, notes);
    let has_stale_metadata =
        [NoteCode::NoMetadata, NoteCode::MissingRecords, NoteCode::LaterChanges]
            .iter()
            .any(|code| notes.has(*code));
    if let Some(source) = copies.source().filter(|_| has_stale_metadata) {
        let state = source.node.state();
        for id in
            [Kind::Acl, Kind::Scram, Kind::Token].into_iter().flat_map(|kind| ids(state, kind))
        {
            notes.add(
                NoteCode::RevokedAccess,
                id.selector_text(None),
                describe_acl(Object::find(state, id.clone())),
            );
        }
    }
    let is_empty = |id: &&i32| {
        nodes.disks.iter().all(|disk| disk.node_id != **id || disk.dir.partitions.is_empty())
    };
    for id in nodes
        .brokers
        .iter()
        .filter(is_empty)
        .chain(&options.lost_nodes)
        .filter(|_| has_stale_metadata)
    {
        notes.add(NoteCode::UnknownReplicas, format!("node {id}"), "");
    }
    let drops_retention = options
        .drop_configs
        .iter()
        .any(|key| key.contains("retention") || key.contains(CLEANUP_POLICY));
    let disables_retention =
        !options.keep_retention && (has_stale_metadata || has_disputed_config || drops_retention);
    let allows_unclean = may_elect_unclean(copies.source_image(), nodes);
    let mut topics = Vec::new();
    for CandidateTopic { mut topic, origin, dirs } in wanted {
        let has_stale_metadata = has_stale_metadata || origin != TopicOrigin::SourceCopy;
        ReplicaPlacer { copies, nodes, notes, has_stale_metadata }.place_topic(
            &mut topic,
            dirs,
            origin != TopicOrigin::DisksOnly,
        );
        let old_retention = RETENTION_KEYS.map(|key| (key, topic.configs.get(key).cloned()));
        for key in options.drop_configs.iter().filter(|key| topic.configs.remove(*key).is_some()) {
            notes.add(NoteCode::DroppedConfig, format!("config:TOPIC:{}/{key}", topic.name), "");
        }
        if origin == TopicOrigin::DisksOnly {
            let is_compacted = COMPACTED_TOPICS.contains(&&*topic.name);
            topic.configs.insert(
                CLEANUP_POLICY.into(),
                if is_compacted { "compact" } else { "delete" }.into(),
            );
            topic.configs.extend(RETENTION_KEYS.map(|key| (key.into(), "-1".into())));
            notes.add(
                NoteCode::AdoptedTopic,
                topic.note_subject(),
                counted(topic.partitions.len(), "partition", "partitions"),
            );
        } else if disables_retention && topic.config_equals(CLEANUP_POLICY, "compact") != Some(true)
        {
            topic.configs.extend(RETENTION_KEYS.map(|key| (key.into(), "-1".into())));
            let changed = old_retention.iter().filter(|(_, value)| value.as_deref() != Some("-1"));
            let detail = changed
                .map(|(key, old)| format!("{key} was {}", old.as_deref().unwrap_or("not set")))
                .join(", ");
            if !detail.is_empty() {
                notes.add(NoteCode::RetentionOff, topic.note_subject(), detail);
            }
        }
        let has_lagging = topic.partitions.values().any(|own| own.isr.len() < own.replicas.len());
        if has_lagging && topic.config_equals(UNCLEAN_ELECTION, "true").unwrap_or(allows_unclean) {
            topic.configs.insert(UNCLEAN_ELECTION.into(), "false".into());
            notes.add(NoteCode::UncleanElectionOff, topic.note_subject(), "");
        }
        topics.push(topic);
    }
    if has_stale_metadata {
        note_vanished_partitions(&topics, nodes, notes);
    }
    Ok(topics)
}

/// Finds partitions that had messages, and of which nothing is left but a line in an offset
/// checkpoint.
fn note_vanished_partitions(
    topics: &[TopicDefinition],
    nodes: &NodePlanner<'_>,
    notes: &mut Notes,
) {
    let dirs = || nodes.disks.iter().map(|disk| disk.dir);
    let on_disks = dirs().flat_map(|dir| &dir.partitions).map(|own| (own.topic(), own.partition));
    let planned = topics
        .iter()
        .flat_map(|topic| topic.partitions.keys().map(|number| (&*topic.name, *number)));
    let mut seen: HashSet<_> = on_disks.chain(planned).collect();
    for (name, number, ref end) in dirs().flat_map(|dir| dir.checkpoints.reached_offsets()) {
        if end.0 > 0 && seen.insert((name, *number)) {
            notes.add(NoteCode::VanishedPartition, format!("partition:{name}-{number}"), "");
        }
    }
}

fn describe_acl(object: Option<Object<'_>>) -> String {
    let Some(MetadataRecord::AccessControlEntry(acl)) = object.as_ref().and_then(Object::record)
    else {
        return String::new();
    };
    format!("{} on {}", acl.principal, acl.resource_name)
}

/// The topics of the source, and those on the disks that were not deleted.
fn collect_candidates<'a>(
    copies: &MetadataCopies<'_>,
    dirs: &'a PartitionDirs<'a>,
    nodes: &mut NodePlanner<'_>,
    options: &RecoverOptions,
    notes: &mut Notes,
) -> Result<Vec<CandidateTopic<'a>>, Refusal> {
    let known = copies
        .source_image()
        .into_iter()
        .flat_map(|image| image.topics().iter().map(|topic| topic.id()));
    let mut all: Vec<_> = Vec::new();
    let mut unused: BTreeSet<&String> = options.topics_to_undelete.iter().collect();
    for id in known.chain(dirs.by_topic.keys().copied()).collect::<BTreeSet<_>>() {
        let dirs = dirs.by_topic.get(&id).unwrap_or(&NO_DIRS);
        let has_only_suffixes = |suffixes: &[DirSuffix]| {
            !dirs.is_empty()
                && dirs
                    .values()
                    .flatten()
                    .all(|own| own.dir.suffix.is_some_and(|own| suffixes.contains(&own)))
        };
        let is_deleted_on_disks = has_only_suffixes(&[DirSuffix::Delete]);
        let (topic, origin, is_deleted) = find_definition(copies, id).unwrap_or_else(|| {
            let name = dirs.values().flatten().next().map_or("", |replica| replica.dir.topic());
            // Configs that were set after a lost TopicRecord.
            let image =
                copies.source_image().filter(|image| image.topics().by_name(name).is_none());
            let configs = image.map(|image| {
                read_configs(image.records(), image.configs().for_topic(&name.into()))
            });
            let topic = TopicDefinition {
                name: name.to_owned(),
                id,
                configs: configs.unwrap_or_default(),
                ..TopicDefinition::default()
            };
            (topic, TopicOrigin::DisksOnly, is_deleted_on_disks)
        });
        let wanted = CandidateTopic { topic, origin, dirs };
        if let Some(replica) =
            wanted.replicas().find(|replica| replica.dir.topic() != wanted.topic.name)
        {
            let message =
                format!("{} has the id of topic {}", replica.path().display(), wanted.topic.name);
            return Err(Reason::Inconsistent
                .refuse(message, "correct its name or its partition.metadata, or move it away"));
        }
        let names = [wanted.topic.name.clone(), id.to_string()];
        let is_requested = names.iter().any(|name| options.topics_to_undelete.contains(name));
        if is_deleted && !is_requested {
            wanted.set_aside(NoteCode::DeletedTopic, nodes, notes);
            continue;
        }
        if is_deleted || is_deleted_on_disks {
            names.iter().for_each(|name| _ = unused.remove(name));
            notes.add(
                NoteCode::GroupOffsets,
                wanted.topic.note_subject(),
                "Kafka deletes them with the topic",
            );
        }
        let is_stray = origin == TopicOrigin::DisksOnly
            && has_only_suffixes(&[DirSuffix::Stray, DirSuffix::Delete]);
        if !is_deleted && (is_deleted_on_disks || is_stray) {
            notes.add(NoteCode::StrayTopic, wanted.topic.note_subject(), wanted.describe());
        }
        if origin == TopicOrigin::OtherCopy {
            notes.add(NoteCode::RestoredTopic, wanted.topic.note_subject(), wanted.describe());
        }
        all.push(wanted);
    }
    let Some(name) = unused.first() else { return Ok(all) };
    let hint = "without the option, the plan lists the deleted topics, and what an earlier plan \
         has set aside";
    Err(Reason::InvalidOption.refuse(
        format!("--undelete {name}: no disk has a deleted topic with this name or id"),
        hint,
    ))
}

/// A topic according to the metadata, and whether it was deleted.
fn find_definition(
    copies: &MetadataCopies<'_>,
    id: Uuid,
) -> Option<(TopicDefinition, TopicOrigin, bool)> {
    if let Some(topic) = TopicDefinition::from_image(copies.source_image()?, id) {
        return Some((topic, TopicOrigin::SourceCopy, false));
    }
    let deleted_topics = copies
        .branch_tips
        .iter()
        .find_map(|copy| Some((copy.deleted_but_on_disk.get(&id)?.clone(), true)));
    let elsewhere = || {
        let mut candidates = copies.branch_tips.iter().chain(&copies.superseded);
        let copy = candidates.find(|copy| copy.image().topics().by_id(id).is_some())?;
        // A copy that continues this one and lacks the topic has deleted it, even if that record
        // has expired.
        let mut tips = copies.branch_tips.iter();
        let is_deleted = tips
            .any(|head| head.image().topics().by_id(id).is_none() && copy.is_superseded_by(head));
        Some((TopicDefinition::from_image(copy.image(), id)?, is_deleted))
    };
    deleted_topics
        .or_else(elsewhere)
        .map(|(topic, is_deleted)| (topic, TopicOrigin::OtherCopy, is_deleted))
}

/// Keeps one topic of each name.
fn resolve_name_conflicts<'a>(
    all: Vec<CandidateTopic<'a>>,
    nodes: &mut NodePlanner<'_>,
    options: &RecoverOptions,
    notes: &mut Notes,
) -> Result<Vec<CandidateTopic<'a>>, Refusal> {
    if let Some(id) =
        options.keep_topic_ids.iter().find(|id| all.iter().all(|own| own.topic.id != **id))
    {
        let message = format!("--keep {id}: no topic has this id");
        return Err(Reason::InvalidOption.refuse(message, "a deleted topic also needs --undelete"));
    }
    let mut by_name: BTreeMap<String, Vec<CandidateTopic<'_>>> = BTreeMap::new();
    all.into_iter().for_each(|own| by_name.entry(own.topic.name.clone()).or_default().push(own));
    let mut kept = Vec::new();
    for (name, mut same_name_topics) in by_name {
        let name_priority = |own: &CandidateTopic<'_>| {
            if options.keep_topic_ids.contains(&own.topic.id) {
                2
            } else {
                u8::from(own.replicas().any(Replica::has_messages))
            }
        };
        sort_by_key(&mut same_name_topics, |own| {
            (name_priority(own), own.origin == TopicOrigin::SourceCopy)
        });
        if let [.., second, first] = same_name_topics.as_slice()
            && name_priority(second) > 0
            && name_priority(second) == name_priority(first)
        {
            let message = format!(
                "several topics are called {name}: {}",
                same_name_topics.iter().map(CandidateTopic::describe).join("; ")
            );
            return Err(Reason::NeedsOption
                .refuse(message, "choose one with --keep TOPIC_ID; the others are set aside"));
        }
        kept.extend(same_name_topics.pop());
        same_name_topics.iter().for_each(|own| own.set_aside(NoteCode::NameTaken, nodes, notes));
    }
    Ok(kept)
}

fn check_supported(all: &[CandidateTopic<'_>], nodes: &NodePlanner<'_>) -> Result<(), Refusal> {
    let is_tiered = |own: &CandidateTopic<'_>| {
        own.topic.config_equals("remote.storage.enable", "true") == Some(true)
            || own.topic.name == "__remote_log_metadata"
    };
    if all.iter().any(is_tiered)
        || nodes
            .static_config_values("remote.log.storage.system.enable")
            .any(|value| value.eq_ignore_ascii_case("true"))
    {
        let hint = "a repair is not proven with it, and could delete remote segments; `kraftlens \
             audit` has the steps by hand";
        return Err(Reason::Unsupported.refuse("this cluster uses tiered storage", hint));
    }
    let mut gaps = 0;
    for CandidateTopic { topic, dirs, .. } in all {
        let numbers: BTreeSet<i32> = topic.partitions.keys().chain(dirs.keys()).copied().collect();
        gaps += numbers
            .last()
            .map_or(0, |last| (*last as usize).saturating_add(1).saturating_sub(numbers.len()));
        if gaps > MAX_MISSING_PARTITIONS
            || numbers.first() < Some(&0) && !numbers.is_empty()
            || !crate::kafka::is_legal_topic_name(&topic.name)
        {
            let message = format!(
                "Kafka cannot have written the name or the partition numbers of topic {}",
                topic.name
            );
            return Err(Reason::Inconsistent
                .refuse(message, "move its misnamed directories out of the log directories"));
        }
    }
    Ok(())
}

/// Announces what shows that the cluster lived on after its metadata ends.
fn note_outdated_metadata(
    copies: &MetadataCopies<'_>,
    all: &[CandidateTopic<'_>],
    notes: &mut Notes,
) {
    if copies.source_lacks_all_disk_topics() {
        notes.add(NoteCode::NoMetadata, "cluster", "");
        notes.add(NoteCode::BrokerList, "cluster", "");
        return;
    }
    let mut newer = all.iter().filter(|CandidateTopic { topic, dirs, .. }| {
        dirs.iter().any(|(number, replicas)| {
            let logged = max_recorded_leader_epoch(copies, topic, *number);
            logged.is_none() || replicas.iter().any(|replica| replica.highest_epoch() > logged)
        })
    });
    if let Some(first) = newer.next() {
        let count = counted(newer.count() + 1, "topic", "topics");
        notes.add(
            NoteCode::LaterChanges,
            "cluster",
            format!("new partitions or elections in {count}, such as {}", first.topic.name),
        );
    }
}

pub(super) fn max_recorded_leader_epoch(
    copies: &MetadataCopies<'_>,
    topic: &TopicDefinition,
    partition_id: i32,
) -> Option<Epoch> {
    let others = copies
        .branch_tips
        .iter()
        .filter_map(|copy| copy.image().topics().by_id(topic.id)?.partition(partition_id));
    others
        .map(|own| own.leader_epoch())
        .chain(topic.partitions.get(&partition_id).map(|own| own.leader_epoch))
        .max()
}

/// Whether unclean elections are on by default, or a controller's settings are unknown.
fn may_elect_unclean(image: Option<&Image>, nodes: &NodePlanner<'_>) -> bool {
    let is_on = |value: &str| !value.trim().eq_ignore_ascii_case("false");
    let is_on_in_metadata = |image: &Image| {
        let records =
            image.configs().for_brokers().filter_map(|(_, configs)| configs.get(UNCLEAN_ELECTION));
        records.filter_map(|record| image.config_value(*record)).any(|value| is_on(&value))
    };
    image.is_some_and(is_on_in_metadata)
        || nodes.static_config_values(UNCLEAN_ELECTION).any(is_on)
        || nodes.controllers.iter().any(|id| nodes.server_properties(*id).is_none())
}

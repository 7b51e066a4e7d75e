//! The problems of replicas that lack messages before the end of their log.

use crate::base::error::Location;
use crate::base::ids::Offset;
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::evidence::log_dirs::{LogDir, PartitionDir, PartitionSummary};
use crate::evidence::{Cluster, Node};
use crate::image::Image;
use crate::model::effective_configs::EffectiveConfigs;
use crate::predict::partition_dirs::{DirClass, ReplicaInventory};
use itertools::Itertools as _;
use std::ops::Range;

/// Reports each replica of a node that has lost a segment, or has a corrupt batch near its end.
pub(super) fn check_segments(
    cluster: &Cluster,
    node: &Node,
    inventory: &ReplicaInventory,
    image: &Image,
) -> Vec<Problem> {
    // One that has lost its newest segment is reported as a missing replica.
    let in_use = inventory.classified_dirs(&node.log_dirs).filter(|(_, dir, classification)| {
        matches!(classification.class, DirClass::Expected | DirClass::WrongLogDir)
            && !dir.has_lost_newest_segment
    });
    let check =
        |(log_dir, dir, _)| check_replica(cluster, &Replica::new(node, log_dir, dir)?, image);
    in_use.filter_map(check).collect()
}

struct Replica<'a> {
    node: &'a Node,
    log_dir: &'a LogDir,
    dir: &'a PartitionDir,
    log_summary: &'a PartitionSummary,
}

impl<'a> Replica<'a> {
    fn new(node: &'a Node, log_dir: &'a LogDir, dir: &'a PartitionDir) -> Option<Self> {
        Some(Self { node, log_dir, dir, log_summary: dir.loaded_summary()? })
    }

    /// All replicas of its partition that are here, itself included.
    fn find_partition_replicas(&self, cluster: &'a Cluster) -> Vec<Self> {
        let nodes = cluster.one_copy_per_node().into_iter().map(|index| &*cluster.nodes[index]);
        let log_dirs =
            nodes.flat_map(|node| node.log_dirs.iter().map(move |log_dir| (node, log_dir)));
        log_dirs
            .filter_map(|(node, log_dir)| {
                Self::new(node, log_dir, log_dir.find_replica_of(self.dir)?)
            })
            .collect()
    }
}

// Checked with Kafka 4.4.0: a leader without a segment serves the rest, and nothing reports the
// gap.
fn check_replica(cluster: &Cluster, replica: &Replica<'_>, image: &Image) -> Option<Problem> {
    let log = replica.log_summary;
    let broker = replica.node.id()?;
    let config_has =
        |key: &str, text: &str| {
            let settings = EffectiveConfigs::new(image, replica.node.config.as_ref())
                .topic_settings(replica.dir.topic(), broker.0, key);
            let effective = settings.first().and_then(|setting| setting.value.as_deref());
            effective.is_some_and(|value| value.to_lowercase().contains(text))
        };

    // With tiered storage, the list of epochs also covers the remote segments.
    let mut prefix = log.lost_prefix();
    if prefix.is_some() && config_has("remote.storage.enable", "true") {
        prefix = None;
    }
    let has_gaps = !log.gaps.is_empty() && !config_has("cleanup.policy", "compact");
    if prefix.is_none() && !has_gaps && log.end_after_corrupt_batch.is_none() {
        return None;
    }

    let all = replica.find_partition_replicas(cluster);
    let compacted_below = all
        .iter()
        .filter_map(|other| other.dir.checkpoint_entry_in(&other.log_dir.cleaner_offsets))
        .max();
    let mut lost: Vec<Range<Offset>> = prefix.iter().cloned().collect();
    if has_gaps {
        lost.extend(log.unexplained_gaps(compacted_below).iter().rev().cloned());
    }

    let corrupt = log.end_after_corrupt_batch.map(|end| log.end_offset.min(end.plus(-1))..end);
    let (code, fault, ranges, kafka) = match corrupt {
        Some(range) if lost.is_empty() => (
            Code::CorruptReplica,
            "has a corrupt batch within",
            vec![range],
            CORRUPT_BATCH_BEHAVIOR,
        ),
        _ if lost.is_empty() => return None,
        _ => (Code::MissingSegments, "lacks the segments with", lost, MISSING_SEGMENTS_BEHAVIOR),
    };
    let listed = ranges
        .iter()
        .take(3)
        .map(|range| format!("{} to {}", range.start, range.end.plus(-1)))
        .join(", ");
    let more = if ranges.len() > 3 { " and more" } else { "" };
    let summary = format!("the replica of {} {fault} offsets {listed}{more}", replica.dir.name);
    let problem =
        Problem::new(code, Location::file(replica.log_dir.path.join(&*replica.dir.name)), summary)
            .kafka_behavior(kafka);

    let end = log.end_offset.max(log.end_after_corrupt_batch.unwrap_or_default());
    let kept = log.start_offset.max(compacted_below.unwrap_or_default())..end;
    let is_complete = |Replica { dir, log_summary: other, .. }: &&Replica<'_>| {
        let is_intact = !dir.ends_before_checkpoint
            && other.end_after_corrupt_batch.is_none()
            && other.last_epoch >= log.last_epoch;
        is_intact && ranges.iter().chain([&kept]).all(|range| other.has_all_offsets_in(range))
    };
    let source = all.iter().find(is_complete).and_then(|other| other.node.id());
    Some(match source {
        Some(id) => problem.severity(Severity::Error).fix(Fix::new(format!(
            "if kafka-dump-log finds no invalid batch in {0} of broker {id}: stop brokers \
             {broker} and {id}, move {0} out of the log directory of broker {broker}, and copy \
             that of broker {id} into its place. `kraftlens whatif` shows what is offline \
             meanwhile",
            replica.dir.name
        ))),
        None => problem,
    })
}

const MISSING_SEGMENTS_BEHAVIOR: &str =
    "does not notice: while this replica leads, consumers skip those messages";
const CORRUPT_BATCH_BEHAVIOR: &str =
    "cuts the log there after an unclean shutdown; otherwise consumers fail at that batch";

//! Says what fills a disk. Kafka's error names only the file that it wrote next.

use crate::base::problem::{Command, Fix, Note, Problem};
use crate::base::sort::sorted_by_key;
use crate::base::text::{ByteSize, Thousands, counted};
use crate::evidence::Node;
use crate::evidence::log_dirs::{DirSuffix, LogDir, PartitionDir};
use crate::evidence::snapshots_and_epochs::log_and_snapshots_size;
use crate::image::Image;
use crate::log::{LOG_DIR_ONLY_FILES, file_name};
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs};
use crate::source::EntryKind;
use std::cmp::Reverse;
use std::collections::BTreeMap;

const MAX_NAMED_TOPICS: usize = 3;
const MAX_NAMED_FILES: usize = 3;
/// What takes less than this part of the used space does not fill a disk.
const NOTABLE_FRACTION: u64 = 20;

const INODE_ADVICE: &str = "expand the volume, or move small files that are not Kafka's off it \
    (`du --inodes` finds them). If the small files are segments, raise segment.bytes and \
    segment.ms once the node is running. Do not delete anything in __cluster_metadata-0";

/// The space that some partition directories take.
#[derive(Default)]
struct Usage {
    bytes: u64,
    replica_count: u64,
    /// How many of them are the only replica of their partition.
    unreplicated_count: u64,
}

impl Usage {
    fn add(&mut self, bytes: u64) {
        self.bytes = self.bytes.saturating_add(bytes);
        self.replica_count += 1;
    }

    fn describe(&self) -> String {
        let replicas = counted(Thousands(self.replica_count), "replica", "replicas");
        format!("{} in {replicas}", ByteSize(self.bytes))
    }
}

/// Adds the largest topics and the advice to the problem that `full` has no free space.
pub(super) fn explain_full_disk(
    problem: &mut Problem,
    node: &Node,
    full: &LogDir,
    image: Option<&Image>,
) {
    let Some(volume) = full.volume else { return };
    if !volume.lacks_bytes() {
        problem.fixes.push(Fix::new(INODE_ADVICE));
        return;
    }

    let mut leftovers = Usage::default();
    let mut by_topic: BTreeMap<&str, Usage> = BTreeMap::new();
    let mut strays = Usage::default();
    let mut total = Usage::default();

    // Log directories can share a file system, as metadata.log.dir and log.dirs often do.
    for (disk, dir) in node.partition_dirs().filter(|(disk, _)| disk.volume == full.volume) {
        if let Some(bytes) = dir.leftover_bytes {
            leftovers.add(bytes);
        }
        let Some(bytes) = dir.summary_of_all_segments(disk).and_then(|log| log.size_bytes) else {
            continue;
        };
        total.add(bytes);
        if dir.suffix == Some(DirSuffix::Stray) {
            strays.add(bytes);
        } else {
            let usage = by_topic.entry(dir.topic()).or_default();
            usage.add(bytes);
            usage.unreplicated_count += u64::from(replica_count(dir, image) == Some(1));
        }
    }

    let facts = &mut problem.notes;
    let notable_bytes = volume.used_bytes / NOTABLE_FRACTION;
    let mut known_bytes = total.bytes.saturating_add(leftovers.bytes);
    for (bytes, name) in find_large_files(full, notable_bytes) {
        let text = format!("The file {name} uses {}.", ByteSize(bytes));
        facts.push(Note::Remark(text));
        known_bytes = known_bytes.saturating_add(bytes);
    }
    if leftovers.bytes > 0 {
        let text = format!(
            "Leftover files, such as .deleted and .cleaned segments, use {}.",
            leftovers.describe()
        );
        facts.push(Note::Remark(text));
    }

    let largest = sorted_by_key(by_topic, |(_, usage)| Reverse(usage.bytes));
    for (topic, usage) in largest.iter().take(MAX_NAMED_TOPICS) {
        let text = format!("Topic {topic} uses {}.", describe_topic(topic, usage, node, image));
        facts.push(Note::Remark(text));
    }
    if strays.replica_count > 0 {
        let text = format!(
            "The *-stray directories use {}. Retention does not apply to them.",
            strays.describe()
        );
        facts.push(Note::Remark(text));
    }
    if total.replica_count > 0 {
        let text = format!("In total, topics use {}.", total.describe());
        facts.push(Note::Remark(text));
    }
    let mut disks = node.log_dirs.iter();
    if disks.any(|disk| disk.metadata_dir.is_some() && disk.volume == full.volume) {
        let size = ByteSize(log_and_snapshots_size(&node.log));
        facts.push(Note::Remark(format!("The metadata uses {size}.")));
        known_bytes = known_bytes.saturating_add(size.0);
    }
    let rest = ByteSize(volume.used_bytes.saturating_sub(known_bytes));
    if rest.0 > notable_bytes {
        let text = format!("Other files on the volume use {rest}. To find them, run `du -x`.");
        facts.push(Note::Remark(text));
    }

    problem.fixes.push(Fix::new(
        "expand the volume, or move files that are not Kafka's off it. Do not delete anything in \
         __cluster_metadata-0",
    ));
    if !largest.is_empty() && total.bytes >= notable_bytes {
        let path = full.path.to_string_lossy();
        let list = ["kraftlens", "list", &path, "replicas", "--sort=-size"];
        let action = "once the node is running, lower retention.ms or retention.bytes for the \
            largest topics. To list all replicas by size, run this command";
        problem.fixes.push(Fix::new(action).command(Command::needing_no_cluster(list)));
    }
}

/// The sizes and names of the largest files directly in a log directory, such as heap dumps.
fn find_large_files(disk: &LogDir, min_bytes: u64) -> Vec<(u64, String)> {
    let mut files = Vec::new();
    for entry in disk.storage.entries(&disk.path).unwrap_or_default() {
        let name = file_name(&entry.path);
        if entry.kind == EntryKind::File
            && !LOG_DIR_ONLY_FILES.contains(&&*name)
            && let Some(bytes) = disk.storage.size(&entry.path).filter(|bytes| *bytes > min_bytes)
        {
            files.push((bytes, name.into_owned()));
        }
    }
    files.sort();
    files.into_iter().rev().take(MAX_NAMED_FILES).collect()
}

fn replica_count(dir: &PartitionDir, image: Option<&Image>) -> Option<usize> {
    Some(image?.topics().by_id(dir.valid_topic_id()?)?.partition(dir.partition)?.replica_count())
}

/// `3.1 GiB in 2 replicas; retention.ms=-1; no other broker has a copy`.
fn describe_topic(topic: &str, usage: &Usage, node: &Node, image: Option<&Image>) -> String {
    let mut parts = vec![usage.describe()];

    if let Some((image, id)) = image.zip(node.id()) {
        let configs = EffectiveConfigs::new(image, node.config.as_ref());
        for key in ["retention.ms", "retention.bytes", "cleanup.policy"] {
            // Kafka's default may not be in force: the broker's file need not be here.
            if let Some(setting) = configs.topic_settings(topic, id.0, key).first()
                && setting.source != ConfigSource::Default
                && (setting.source == ConfigSource::Topic || !setting.is_secret_on_broker())
                && let Some(value) = &setting.value
            {
                parts.push(format!("{key}={value}"));
            }
        }
    }

    if usage.unreplicated_count == usage.replica_count {
        parts.push("no other broker has a replica".to_owned());
    } else if usage.unreplicated_count > 0 {
        parts
            .push(format!("no other broker has a replica of {} of them", usage.unreplicated_count));
    }
    parts.join("; ")
}

use crate::base::problem::{Command, Defect};
use crate::base::sort::sorted_by_key;
use crate::base::text::ByteSize;
use crate::diagnosis::findings::framework::*;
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

/// A log directory without free space, and what fills it. Kafka's error names only the file that it
/// wrote next. All sizes are in bytes.
#[derive(Clone, Debug, PartialEq)]
pub struct DiskFull {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// If false, it has run out of inodes.
    pub lacks_bytes: bool,
    /// How much of the volume is in use.
    pub used_bytes: u64,
    /// The sizes and names of the largest files directly in it, such as heap dumps.
    pub large_files: Vec<(u64, String)>,
    /// The largest topics, the largest first.
    pub topics: Vec<TopicUsage>,
    /// Files such as `.deleted` and `.cleaned` segments.
    pub leftovers: Usage,
    /// The `-stray` directories.
    pub strays: Usage,
    /// All partition directories.
    pub total: Usage,
    /// The metadata log and its snapshots, if they are on this volume.
    pub metadata_bytes: Option<u64>,
    obstacle: Defect,
}

/// The space that some partition directories take.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Their size.
    pub bytes: u64,
    /// How many they are.
    pub replica_count: u64,
}

/// The space that one topic takes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicUsage {
    /// Its name.
    pub topic: String,
    /// Its replicas on the volume.
    pub usage: Usage,
    /// How many of them are the only replica of their partition.
    pub unreplicated_count: u64,
    /// Its retention settings that are not Kafka's defaults, as `key=value`.
    pub settings: Vec<String>,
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

impl DiskFull {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, obstacle: &Defect) -> Option<Self> {
        if obstacle.code != Code::DiskFull {
            return None;
        }
        let path = obstacle.location.file.as_deref()?;
        let full = facts.node.log_dirs.iter().find(|disk| *disk.path == *path)?;
        let volume = full.volume?;

        let mut disks = facts.node.log_dirs.iter();
        let has_metadata =
            disks.any(|disk| disk.metadata_dir.is_some() && disk.volume == full.volume);
        let mut finding = Self {
            node: facts.index,
            path: path.into(),
            lacks_bytes: volume.lacks_bytes(),
            used_bytes: volume.used_bytes,
            large_files: find_large_files(full, volume.used_bytes / NOTABLE_FRACTION),
            topics: Vec::new(),
            leftovers: Usage::default(),
            strays: Usage::default(),
            total: Usage::default(),
            metadata_bytes: has_metadata.then(|| log_and_snapshots_size(&facts.node.log)),
            obstacle: obstacle.clone(),
        };
        if finding.lacks_bytes {
            finding.add_partitions(facts, full);
        }
        Some(finding)
    }

    fn add_partitions(&mut self, facts: &NodeFacts<'_>, full: &LogDir) {
        let mut by_topic: BTreeMap<&str, TopicUsage> = BTreeMap::new();
        // Log directories can share a file system, as metadata.log.dir and log.dirs often do.
        for (disk, dir) in
            facts.node.partition_dirs().filter(|(disk, _)| disk.volume == full.volume)
        {
            if let Some(bytes) = dir.leftover_bytes {
                self.leftovers.add(bytes);
            }
            let summary = dir.summary_of_all_segments(disk);
            let Some(bytes) = summary.and_then(|log| log.size_bytes) else { continue };

            self.total.add(bytes);
            if dir.suffix == Some(DirSuffix::Stray) {
                self.strays.add(bytes);
            } else {
                let topic = by_topic.entry(dir.topic()).or_default();
                topic.usage.add(bytes);
                topic.unreplicated_count += u64::from(replica_count(dir, facts.image()) == Some(1));
            }
        }

        let largest = sorted_by_key(by_topic, |(_, topic)| Reverse(topic.usage.bytes));
        for (name, usage) in largest.into_iter().take(MAX_NAMED_TOPICS) {
            let settings = find_retention_settings(facts, name);
            self.topics.push(TopicUsage { topic: name.to_owned(), settings, ..usage });
        }
    }

    /// What is in use on the volume, and in none of the other fields.
    pub fn other_bytes(&self) -> u64 {
        let files = self.large_files.iter().map(|(bytes, _)| *bytes);
        let known =
            files.chain([self.total.bytes, self.leftovers.bytes]).chain(self.metadata_bytes);
        self.used_bytes.saturating_sub(known.fold(0, u64::saturating_add))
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

fn find_retention_settings(facts: &NodeFacts<'_>, topic: &str) -> Vec<String> {
    let Some((image, id)) = facts.image().zip(facts.node.id()) else { return Vec::new() };
    let configs = EffectiveConfigs::new(image, facts.node.config.as_ref());

    let mut settings = Vec::new();
    for key in ["retention.ms", "retention.bytes", "cleanup.policy"] {
        // Kafka's default may not be in force: the broker's file need not be here.
        if let Some(setting) = configs.topic_settings(topic, id.0, key).first()
            && setting.source != ConfigSource::Default
            && (setting.source == ConfigSource::Topic || !setting.is_secret_on_broker())
            && let Some(value) = &setting.value
        {
            settings.push(format!("{key}={value}"));
        }
    }
    settings
}

impl Report for DiskFull {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::DiskFull,
        help(
            "The volume was filled by topics with long retention, or by other files. Kafka's \
             error only names the next file it tried to write, which is often the metadata \
             log.",
            "Kafka takes the log directory offline, and cannot restart until there is free \
             space.",
            "Expand the volume or move other files off it. Reducing the retention of the largest \
             topics also frees space, but deletes their older messages. Do not delete anything in \
             __cluster_metadata-0.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let mut problem = Problem::without_advice(self.obstacle.clone());
        if !self.lacks_bytes {
            return problem.fix(Fix::new(
                "expand the volume, or move small files that are not Kafka's off it (`du \
                 --inodes` finds them). If the small files are segments, raise segment.bytes and \
                 segment.ms once the node is running. Do not delete anything in \
                 __cluster_metadata-0",
            ));
        }

        for sentence in self.describe_usage() {
            problem = problem.note(sentence);
        }
        problem.fixes.push(Fix::new(
            "expand the volume, or move files that are not Kafka's off it. Do not delete anything \
             in __cluster_metadata-0",
        ));
        if !self.topics.is_empty() && self.total.bytes >= self.used_bytes / NOTABLE_FRACTION {
            let path = Command::text_argument(self.path.as_os_str());
            let list = ["kraftlens", "list", &path, "replicas", "--sort=-size"];
            let action = "lower retention.ms or retention.bytes for the largest topics when the node \
                is running. To list all replicas by size, run this command";
            let lower = Fix::new(action).command(Command::needing_no_cluster(list));
            problem.fixes.push(lower.dangerous("if you accept that this deletes older messages"));
        }
        problem
    }
}

impl DiskFull {
    fn describe_usage(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for (bytes, name) in &self.large_files {
            sentences.push(format!("The file {name} uses {}.", ByteSize(*bytes)));
        }
        if self.leftovers.bytes > 0 {
            sentences.push(format!(
                "Leftover files, such as .deleted and .cleaned segments, use {}.",
                self.leftovers.describe()
            ));
        }

        sentences.extend(self.topics.iter().map(TopicUsage::describe));
        if self.strays.replica_count > 0 {
            sentences.push(format!(
                "The *-stray directories use {}. Retention does not apply to them.",
                self.strays.describe()
            ));
        }
        if self.total.replica_count > 0 {
            sentences.push(format!("In total, topics use {}.", self.total.describe()));
        }

        if let Some(bytes) = self.metadata_bytes {
            sentences.push(format!("The metadata uses {}.", ByteSize(bytes)));
        }
        if self.other_bytes() > self.used_bytes / NOTABLE_FRACTION {
            let rest = ByteSize(self.other_bytes());
            sentences
                .push(format!("Other files on the volume use {rest}. To find them, run `du -x`."));
        }
        sentences
    }
}

impl TopicUsage {
    /// `Topic orders uses 3.1 GiB in 2 replicas; retention.ms=-1; no other broker has a replica.`
    fn describe(&self) -> String {
        let mut parts = vec![self.usage.describe()];
        parts.extend(self.settings.iter().cloned());
        match self.unreplicated_count {
            0 => {}
            all if all == self.usage.replica_count => {
                parts.push("no other broker has a replica".to_owned())
            }
            some => parts.push(format!("no other broker has a replica of {some} of them")),
        }
        format!("Topic {} uses {}.", self.topic, parts.join("; "))
    }
}

//! The small files next to a metadata log. Errors in them are reported as defects and are never fatal.

use super::BatchHeader;
use crate::error::{Denied, Place};
use crate::ids::{Epoch, NodeId, Offset, Uuid};
use crate::problem::{Code, Defect, Defects, Severity};
use crate::source::Files;
use crate::text::properties;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

/// The side files that were found.
#[derive(Clone, Debug, Default)]
pub struct SideFiles {
    /// The node's identity, from the directory or the one above it.
    pub meta_properties: Option<MetaProperties>,
    /// The last election that the node took part in.
    pub quorum_state: Option<QuorumState>,
    /// Where each epoch begins.
    pub leader_epochs: Option<LeaderEpochs>,
    /// The topic id of the directory.
    pub partition_metadata: Option<PartitionMetadata>,
}

/// `meta.properties`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetaProperties {
    pub path: Arc<Path>,
    /// 0 (from ZooKeeper times) or 1.
    pub version: i32,
    /// `node.id`, in version 0 `broker.id`.
    pub node_id: Option<NodeId>,
    /// `cluster.id`.
    pub cluster_id: Option<String>,
    /// `directory.id`, since 3.7.
    pub directory_id: Option<Uuid>,
    /// All properties, uninterpreted.
    pub all: BTreeMap<String, String>,
}

/// `quorum-state`, version 0 or 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumState {
    pub path: Arc<Path>,
    /// 0 while kraft.version is 0, else 1.
    pub data_version: i64,
    /// -1 when unknown.
    pub leader_id: NodeId,
    /// May exceed the last epoch of the log.
    pub leader_epoch: Epoch,
    /// -1 when the node has not voted.
    pub voted_id: NodeId,
    /// Version 1: the candidate's directory id; `None` if it is zero.
    pub voted_directory_id: Option<Uuid>,
    /// Version 0: the static voters.
    pub current_voters: Option<Vec<NodeId>>,
}

/// `leader-epoch-checkpoint`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaderEpochs {
    pub path: Arc<Path>,
    /// Each epoch and its first offset, without those that a later entry contradicts.
    pub entries: Vec<(Epoch, Offset)>,
}

/// `partition.metadata`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionMetadata {
    pub path: Arc<Path>,
    /// 0; Kafka reads a later one in the same way.
    pub version: i32,
    /// The metadata topic's id has the same bytes as [`Uuid::UNASSIGNED`].
    pub topic_id: Uuid,
}

/// Why a side file could not be loaded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unread {
    /// The current user lacks permission, which does not affect Kafka.
    Denied(Denied),
    /// It is unreadable or invalid, for Kafka too. Contains the reason.
    Bad(String),
}

impl MetaProperties {
    /// Returns `None` if the file is absent or cannot be loaded, and reports a defect in the latter case.
    pub fn read(path: &Path, defects: &mut Defects) -> Option<Self> {
        read(&Files::Disk, path, defects, meta_properties)
    }

    /// Reads the file from disk or an archive. Returns `None` if it is absent.
    ///
    /// # Errors
    /// When it cannot be read or parsed.
    pub fn load(storage: &Files, path: &Path) -> Result<Option<Self>, Unread> {
        parsed(storage, path, meta_properties).transpose()
    }
}

impl PartitionMetadata {
    /// Returns `None` if the file is absent or cannot be loaded, and reports a defect in the latter case.
    pub fn read(path: &Path, defects: &mut Defects) -> Option<Self> {
        read(&Files::Disk, path, defects, partition_metadata)
    }

    /// Reads the file from disk or an archive. Returns `None` if it is absent.
    ///
    /// # Errors
    /// When it cannot be read or parsed.
    pub fn load(storage: &Files, path: &Path) -> Result<Option<Self>, Unread> {
        parsed(storage, path, partition_metadata).transpose()
    }
}

impl LeaderEpochs {
    /// Reads the file in the directory of a partition. Returns `None` if it is absent.
    pub(crate) fn load(storage: &Files, folder: &Path) -> Result<Option<Self>, Unread> {
        parsed(storage, &folder.join("leader-epoch-checkpoint"), leader_epochs).transpose()
    }
}

impl SideFiles {
    /// The cluster id from `meta.properties`, if available.
    pub fn cluster_id(&self) -> Option<&str> {
        self.meta_properties.as_ref()?.cluster_id.as_deref()
    }

    /// Reads the side files of a metadata directory.
    pub(crate) fn of_folder(storage: &Files, folder: &Path, defects: &mut Defects) -> Self {
        let meta = "meta.properties";
        let own = read(storage, &folder.join(meta), defects, meta_properties);
        let above = storage.above(folder).map(|above| above.join(meta));
        let meta_properties = own.or_else(|| read(storage, &above?, defects, meta_properties));
        match &meta_properties {
            Some(file) => defects.extend(unusable(file)),
            None => defects.extend(nameless(storage, folder)),
        }
        if let Some(above) = storage.above(folder) {
            read(storage, &above.join("bootstrap.checkpoint"), defects, bootstrap);
        }
        Self {
            meta_properties,
            quorum_state: read(storage, &folder.join("quorum-state"), defects, quorum_state),
            leader_epochs: read(storage, &folder.join("leader-epoch-checkpoint"), defects, leader_epochs),
            partition_metadata: topic_id(storage, folder, defects),
        }
    }

    /// Reads the side files of a log directory that has no metadata directory.
    pub(crate) fn of_log_dir(storage: &Files, log_dir: &Path, defects: &mut Defects) -> Self {
        read(storage, &log_dir.join("bootstrap.checkpoint"), defects, bootstrap);
        Self {
            meta_properties: read(storage, &log_dir.join("meta.properties"), defects, meta_properties),
            ..Self::default()
        }
    }

    /// Reads the side files for a single opened file, if it is in a metadata directory: files next to a stray copy may
    /// be unrelated. For `bootstrap.checkpoint`, reads only `meta.properties`.
    pub(crate) fn of_file(storage: &Files, path: &Path, defects: &mut Defects) -> Self {
        let Some(folder) = path.parent() else {
            return Self::default();
        };
        if storage.is_file(&folder.join("quorum-state")) {
            return Self::of_folder(storage, folder, defects);
        }
        if path.file_name().is_some_and(|n| n == "bootstrap.checkpoint") {
            let path = folder.join("meta.properties");
            let meta = read(storage, &path, defects, meta_properties);
            return Self { meta_properties: meta, ..Self::default() };
        }
        Self::default()
    }
}

/// Reads `partition.metadata` and checks that it has the metadata topic's id.
// Kafka: UnifiedLog throws InconsistentTopicIdException.
fn topic_id(storage: &Files, folder: &Path, defects: &mut Defects) -> Option<PartitionMetadata> {
    let path = folder.join("partition.metadata");
    let file = read(storage, &path, defects, partition_metadata)?;
    if file.topic_id != METADATA_TOPIC {
        let words =
            format!("partition.metadata has the topic id {}, which is not the metadata topic's id", file.topic_id);
        defects.push(
            Defect::new(Code::SideFileMismatch, Place::file(path.as_path()), words)
                .severity(Severity::Error)
                .values(METADATA_TOPIC.to_string(), file.topic_id.to_string())
                .kafka("refuses to start: the topic id is not the one it expects"),
        );
    }
    Some(file)
}

/// Far larger than any real file.
const LIMIT: u64 = 16 << 20;

type Parsed<T> = Result<T, String>;

/// Reads and parses a file. Returns `None` if it is absent.
fn parsed<T>(
    storage: &Files,
    path: &Path,
    parse: impl FnOnce(Arc<Path>, &[u8]) -> Parsed<T>,
) -> Option<Result<T, Unread>> {
    let parsed = match storage.head(path, LIMIT.saturating_add(1)) {
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => return None,
        Err(e) => match Denied::of(&e, path) {
            Some(denied) => return Some(Err(Unread::Denied(denied))),
            None => Err(e.to_string()),
        },
        Ok((_, size)) if size > LIMIT => Err(format!("more than {LIMIT} bytes")),
        Ok((bytes, _)) => parse(path.into(), &bytes),
    };
    Some(parsed.map_err(Unread::Bad))
}

fn read<T>(
    storage: &Files,
    path: &Path,
    defects: &mut Defects,
    parse: impl FnOnce(Arc<Path>, &[u8]) -> Parsed<T>,
) -> Option<T> {
    match parsed(storage, path, parse)? {
        Ok(parsed) => Some(parsed),
        Err(unread) => {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            defects.push(match unread {
                Unread::Denied(denied) => Defect::denied(path, &denied),
                Unread::Bad(what) => refused(path, format!("{name} cannot be parsed: {what}")),
            });
            None
        }
    }
}

/// The defect for a side file that prevents the node from starting.
// Kafka: FileQuorumStateStore, CheckpointFile, PartitionMetadataFile and MetaPropertiesEnsemble all throw.
fn refused(path: &Path, words: String) -> Defect {
    Defect::new(Code::BadSideFile, Place::file(path), words).kafka("refuses to start")
}

/// Reports a missing `meta.properties` if other files show that this is a complete log directory.
// Kafka: KafkaRaftServer.initializeLogDirs: "No readable meta.properties files found".
fn nameless(storage: &Files, folder: &Path) -> Defects {
    let mut defects = Defects::default();
    let Some(above) = storage.above(folder) else {
        return defects;
    };
    let path = above.join("meta.properties");
    let is_there = storage.is_file(&path) || storage.is_file(&folder.join("meta.properties"));
    if is_there {
        return defects;
    }
    let whole = OF_LOG_DIRS.iter().find(|name| storage.is_file(&above.join(name)));
    let replica = || {
        let mut beside = storage.list(&above).unwrap_or_default().into_iter().filter(|path| path != folder);
        // Another copy of the metadata is not a topic partition.
        beside.any(|folder| {
            let name = folder.file_name().unwrap_or_default().to_string_lossy();
            let is_named = name.rsplit_once('-').is_some_and(|(_, number)| number.parse::<u32>().is_ok());
            let has_data = || {
                is_named
                    && storage.is_file(&folder.join("00000000000000000000.log"))
                    && !super::search::holds_metadata(storage, &folder)
            };
            (storage.is_file(&folder.join("partition.metadata")) || has_data())
                && !storage.is_file(&folder.join("quorum-state"))
        })
    };
    let beside = whole.copied().or_else(|| replica().then_some("partitions of topics"));
    if let Some(beside) = beside {
        let words = format!("the log directory has no meta.properties, but it has {beside}");
        defects.push(Defect::new(Code::NoIdentity, Place::file(path), words).kafka("refuses to start"));
    }
    defects
}

/// Files that a log directory has but a metadata-only copy would not.
const OF_LOG_DIRS: [&str; 4] =
    [".lock", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint", "bootstrap.checkpoint"];

/// Validates `bootstrap.checkpoint`, which a node reads at every start regardless of its role and log.
// Kafka: BootstrapDirectory.read; BatchFileReader checks no CRC, and treats a truncated last batch as EOF.
fn bootstrap(_: Arc<Path>, bytes: &[u8]) -> Parsed<()> {
    if !bytes.is_empty() && bytes.iter().all(|byte| *byte == 0) {
        return Err("it has nothing but zeros".into());
    }
    let (mut rest, mut has_level) = (bytes, false);
    while let Ok(header) = BatchHeader::parse(rest) {
        let Some((batch, after)) = rest.split_at_checked(header.length as usize) else { break };
        if batch.is_empty() || header.count <= 0 {
            return Err("a batch has no records".into());
        }
        // A compressed batch cannot be searched, and gets the benefit of the doubt.
        has_level |= header.codec() != super::Codec::None
            || batch.windows(METADATA_VERSION.len()).any(|text| text == METADATA_VERSION);
        rest = after;
    }
    if has_level { Ok(()) } else { Err("it has no metadata.version".into()) }
}

const METADATA_VERSION: &[u8] = b"metadata.version";

/// Reports a `meta.properties` that parses but would still prevent the node from starting.
// Kafka: KafkaRaftServer.initializeLogDirs: "node ID not found"; MetaPropertiesEnsemble.verify: "cluster ID not
// found", "Invalid reserved directory ID".
fn unusable(file: &MetaProperties) -> Defects {
    let mut defects = Defects::default();
    // Version 1 already fails to parse without it.
    if file.node_id.is_none() {
        let words = "meta.properties (version 0) has no broker.id";
        defects.push(refused(&file.path, words.to_owned()));
    }
    if file.cluster_id.is_none() {
        let words = "meta.properties has no cluster.id";
        defects.push(refused(&file.path, words.to_owned()));
    }
    if let Some(id) = file.directory_id.filter(Uuid::is_reserved) {
        let words = format!("meta.properties has the directory.id {id}, which is reserved");
        defects.push(refused(&file.path, words));
    }
    defects
}

/// The message for an empty side file.
pub(crate) const EMPTY: &str = "it is empty (0 bytes)";

/// Rejects empty and all-zero files, as left by a full disk or a power loss.
fn written(bytes: &[u8]) -> Parsed<()> {
    match bytes {
        [] => Err(EMPTY.into()),
        _ if bytes.iter().all(|byte| *byte == 0) => Err("it holds only zero bytes".into()),
        _ => Ok(()),
    }
}

// Kafka: MetaProperties.
fn meta_properties(path: Arc<Path>, bytes: &[u8]) -> Parsed<MetaProperties> {
    written(bytes)?;
    let text = std::str::from_utf8(bytes).map_err(|e| e.to_string())?;
    let all = properties(text)?;
    // Kafka: KafkaRaftServer.initializeLogDirs, "node ID not found".
    if all.is_empty() {
        return Err("it has no keys".into());
    }
    let version = match all.get("version") {
        None => 0,
        Some(text) => number(text.trim(), "version")?,
    };
    if !(0..=1).contains(&version) {
        return Err(format!("version {version} is unknown"));
    }
    let id = if version == 0 { "broker.id" } else { "node.id" };
    let node_id = all.get(id).map(|text| number(text, id)).transpose()?.map(NodeId);
    let cluster_id = all.get("cluster.id").cloned();
    if version == 1 && node_id.is_none() {
        return Err("node.id is missing".into());
    }
    if version == 1 && cluster_id.is_none() {
        return Err("cluster.id is missing".into());
    }
    let directory_id = match all.get("directory.id") {
        None => None,
        Some(text) => Some(text.parse().map_err(|e| format!("directory.id {text:?}: {e}"))?),
    };
    Ok(MetaProperties { path, version, node_id, cluster_id, directory_id, all })
}

/// Whitespace as defined by Java regexes.
fn is_space(c: char) -> bool {
    matches!(c, ' ' | '\t' | '\n' | '\x0b' | '\x0c' | '\r')
}

fn number<T: std::str::FromStr>(text: &str, what: &str) -> Parsed<T> {
    text.parse().map_err(|_| format!("{what} is {text:?}, not a number"))
}

// Kafka: FileQuorumStateStore reads the first JSON value of the first line; QuorumStateDataJsonConverter requires every
// field of the version.
fn quorum_state(path: Arc<Path>, bytes: &[u8]) -> Parsed<QuorumState> {
    written(bytes)?;
    let line = bytes.split(|b| *b == b'\n').next().unwrap_or_default();
    let mut values = serde_json::Deserializer::from_slice(line).into_iter::<Value>();
    let json = values.next().ok_or("its first line is empty")?;
    let json = json.map_err(|e| e.to_string())?;
    let missing = |name: &str| format!("{name} is missing or has the wrong type");
    let whole = |name: &str| {
        let value = json.get(name).and_then(Value::as_i64);
        value.ok_or_else(|| missing(name))
    };
    let text = |name: &str| {
        let value = json.get(name).and_then(Value::as_str);
        value.ok_or_else(|| missing(name))
    };
    let small = |name: &str| {
        let value = whole(name)?;
        i32::try_from(value).map_err(|_| format!("{name} {value} is out of range"))
    };
    let data_version = whole("data_version")?;
    let (mut voted_directory_id, mut current_voters) = (None, None);
    match data_version {
        0 => {
            text("clusterId")?;
            whole("appliedOffset")?;
            let voters = json.get("currentVoters").and_then(Value::as_array);
            let id = |v: &Value| i32::try_from(v.get("voterId")?.as_i64()?).ok().map(NodeId);
            let voters: Option<_> = voters.and_then(|voters| voters.iter().map(id).collect());
            current_voters = Some(voters.ok_or_else(|| missing("currentVoters"))?);
        }
        1 => {
            let text = text("votedDirectoryId")?;
            let id = text.parse::<Uuid>();
            voted_directory_id = Some(id.map_err(|e| format!("votedDirectoryId {text:?}: {e}"))?);
        }
        _ => return Err(format!("data_version {data_version} is unknown")),
    }
    let leader_id = NodeId(small("leaderId")?);
    // Kafka: ElectionState.withElectedLeader.
    if leader_id.0 < -1 {
        return Err(format!("leaderId {leader_id} is invalid"));
    }
    Ok(QuorumState {
        path,
        data_version,
        leader_id,
        leader_epoch: Epoch(small("leaderEpoch")?),
        voted_id: NodeId(small("votedId")?),
        voted_directory_id: voted_directory_id.filter(|id| *id != Uuid::ZERO),
        current_voters,
    })
}

// Kafka: CheckpointFile.
fn leader_epochs(path: Arc<Path>, bytes: &[u8]) -> Parsed<LeaderEpochs> {
    let text = std::str::from_utf8(bytes).map_err(|e| e.to_string())?;
    let mut lines = text.lines();
    let Some(version) = lines.next() else {
        return Ok(LeaderEpochs { path, entries: Vec::new() });
    };
    written(bytes)?;
    if number::<i64>(version, "version")? != 0 {
        return Err(format!("version {version} is unknown"));
    }
    let Some(count) = lines.next() else {
        return Ok(LeaderEpochs { path, entries: Vec::new() });
    };
    let count: u64 = number(count, "entry count")?;
    let (mut entries, mut found): (Vec<(Epoch, Offset)>, u64) = (Vec::new(), 0);
    for line in lines {
        // Like Java's split: leading whitespace yields an empty first field.
        let mut fields = line
            .trim_end_matches(is_space)
            .split(is_space)
            .enumerate()
            .filter(|(n, field)| *n == 0 || !field.is_empty())
            .map(|(_, field)| field);
        let (Some(epoch), Some(offset), None) = (fields.next(), fields.next(), fields.next()) else {
            return Err(format!("{line:?} is not an epoch and an offset"));
        };
        let entry = (Epoch(number(epoch, "epoch")?), Offset(number(offset, "offset")?));
        found = found.saturating_add(1);
        // Kafka: EpochEntry.
        if entry.0.0 < 0 || entry.1.0 < 0 {
            return Err(format!("{line:?} has a negative number"));
        }
        // Kafka: LeaderEpochFileCache.assign keeps the first start of an epoch, and drops what the next entry
        // contradicts.
        if entries.last().is_some_and(|(epoch, start)| *epoch == entry.0 && *start <= entry.1) {
            continue;
        }
        while entries.pop_if(|(epoch, start)| *epoch >= entry.0 || *start >= entry.1).is_some() {}
        entries.push(entry);
    }
    if found != count {
        return Err(format!("{count} entries declared, {found} found"));
    }
    Ok(LeaderEpochs { path, entries })
}

/// The fixed id of the metadata topic.
// Kafka: Uuid.METADATA_TOPIC_ID.
pub(crate) const METADATA_TOPIC: Uuid = Uuid::UNASSIGNED;

/// The topic id in a directory's `partition.metadata`, if readable.
pub(crate) fn partition_id(storage: &Files, folder: &Path) -> Option<Uuid> {
    let path = folder.join("partition.metadata");
    read(storage, &path, &mut Defects::default(), partition_metadata).map(|p| p.topic_id)
}

// Kafka: PartitionMetadataFile relies on line order and ignores the key names.
fn partition_metadata(path: Arc<Path>, bytes: &[u8]) -> Parsed<PartitionMetadata> {
    written(bytes)?;
    let text = std::str::from_utf8(bytes).map_err(|e| e.to_string())?;
    let mut lines = text.lines();
    let mut field = |name: &str| {
        let line = lines.next().and_then(|line| line.split_once(':'));
        let value = line.and_then(|(_, rest)| rest.strip_prefix(is_space));
        let value = value.map(|rest| rest.trim_start_matches(is_space));
        value.ok_or_else(|| format!("the {name} line is missing or malformed"))
    };
    let version = number(field("version")?, "version")?;
    if version < 0 {
        return Err(format!("version {version} is unknown"));
    }
    let id = field("topic_id")?.trim_end_matches('\r');
    let topic_id = id.parse().map_err(|e| format!("topic_id {id:?}: {e}"))?;
    // Kafka: PartitionMetadataFile.read throws for it.
    if topic_id == Uuid::ZERO {
        return Err(format!("topic_id {id} is reserved, and no topic has it"));
    }
    Ok(PartitionMetadata { path, version, topic_id })
}

#[cfg(test)]
mod tests;

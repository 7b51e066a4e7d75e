//! The small files next to a metadata log. Errors in them are reported as defects and are never
//! fatal.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

pub(crate) mod address;
pub(crate) mod assumed_configs;
pub(crate) mod config_listing;
pub(crate) mod java_text;
pub(crate) mod masked_properties;
pub(crate) mod server_properties;

use crate::base::error::{Location, PermissionDenied};
use crate::base::ids::{Epoch, NodeId, Offset, Uuid};
use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::base::zeros::is_all_zero;
use crate::log::batch::header::{BatchHeader, Codec};
use crate::log::file::{file_name, has_metadata_dir_name};
use crate::log::file_selection::plan_container::PlanIdentity;
use crate::source::{LinkError, Links, Storage};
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
    /// Set if the file is a recovery plan, which has none of the others.
    pub(crate) recovery_plan: Option<PlanIdentity>,
}

/// `meta.properties`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetaProperties {
    /// Where the file is.
    pub path: Arc<Path>,
    /// 0 (from ZooKeeper times) or 1.
    pub version: i32,
    /// `node.id`, in version 0 `broker.id`.
    pub node_id: Option<NodeId>,
    /// `cluster.id`.
    pub cluster_id: Option<String>,
    /// `directory.id`, since 3.7.
    pub directory_id: Option<Uuid>,
}

impl MetaProperties {
    /// The lines of a file of version 1 with these IDs.
    pub(crate) fn lines(&self) -> Vec<String> {
        Self::lines_for(self.cluster_id.as_deref(), self.node_id, self.directory_id)
    }

    /// The only writer of the file, for the steps of `audit` and for `recover` alike.
    pub(crate) fn lines_for(
        cluster_id: Option<&str>,
        node_id: Option<NodeId>,
        directory_id: Option<Uuid>,
    ) -> Vec<String> {
        let mut lines = vec!["version=1".to_owned()];
        if let Some(id) = cluster_id {
            // A format script with Windows line endings leaves a carriage return at the end of the
            // ID, and Kafka runs with that.
            let escaped = id.replace('\\', "\\\\").replace('\r', "\\r").replace('\n', "\\n");
            lines.push(format!("cluster.id={escaped}"));
        }
        if let Some(id) = node_id {
            lines.push(format!("node.id={id}"));
        }
        if let Some(id) = directory_id {
            lines.push(format!("directory.id={id}"));
        }
        lines
    }
}

/// `quorum-state`, version 0 or 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumState {
    /// Where the file is.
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
    /// Where the file is.
    pub path: Arc<Path>,
    /// Each epoch and its first offset, without those that a later entry contradicts.
    pub entries: Vec<(Epoch, Offset)>,
}

/// `partition.metadata`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionMetadata {
    /// Where the file is.
    pub path: Arc<Path>,
    /// 0; Kafka reads a later one in the same way.
    pub version: i32,
    /// The metadata topic's id has the same bytes as [`Uuid::UNASSIGNED`].
    pub topic_id: Uuid,
}

/// Why a side file could not be loaded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SideFileError {
    /// The current user lacks permission, which does not affect Kafka.
    Denied(PermissionDenied),
    /// It is behind a link that was not followed. Contains the reason.
    Link(String),
    /// It is unreadable or invalid, for Kafka too. Contains the reason.
    Invalid(String),
}

impl MetaProperties {
    /// Reads the file from disk or an archive. Returns `None` if it is absent.
    pub(crate) fn load(storage: &Storage, path: &Path) -> Result<Option<Self>, SideFileError> {
        load_file(storage, path, Links::Refuse, parse_meta_properties).transpose()
    }
}

impl PartitionMetadata {
    /// Reads the file from disk or an archive. Returns `None` if it is absent.
    pub(crate) fn load(storage: &Storage, path: &Path) -> Result<Option<Self>, SideFileError> {
        load_file(storage, path, Links::Refuse, parse_partition_metadata).transpose()
    }
}

impl LeaderEpochs {
    /// Reads the file in the directory of a partition. Returns `None` if it is absent.
    pub(crate) fn load(
        storage: &Storage,
        dir: &Path,
        links: Links,
    ) -> Result<Option<Self>, SideFileError> {
        load_file(storage, &dir.join("leader-epoch-checkpoint"), links, parse_leader_epochs)
            .transpose()
    }
}

impl SideFiles {
    /// The cluster id from `meta.properties` or a recovery plan, if available.
    pub(crate) fn cluster_id(&self) -> Option<&str> {
        if let Some(plan) = &self.recovery_plan {
            return Some(&plan.cluster_id);
        }
        self.meta_properties.as_ref()?.cluster_id.as_deref()
    }

    /// Reads the side files of a metadata directory, or else those beside the loose file at `path`.
    pub(crate) fn load(
        storage: &Storage,
        dir: Option<&Path>,
        path: &Path,
        defects: &mut Defects,
    ) -> Self {
        let load_meta = |dir: &Path, defects: &mut Defects| {
            load_or_report(storage, &dir.join("meta.properties"), defects, parse_meta_properties)
        };
        let is_single_file = dir.is_none();
        let Some(dir) = dir.or_else(|| enclosing_metadata_dir(storage, path)) else {
            return Self {
                meta_properties: path.parent().and_then(|dir| load_meta(dir, defects)),
                ..Self::default()
            };
        };
        let mut log_dir = storage.parent(dir);
        if is_single_file && storage.is_link(dir) && !has_metadata_dir_name(dir) {
            log_dir = Some(dir.join(".."));
        }
        let meta_properties =
            load_meta(dir, defects).or_else(|| load_meta(log_dir.as_ref()?, defects));
        if let Some(file) = &meta_properties {
            check_meta_properties(file, defects);
        }
        if let Some(log_dir) = log_dir {
            load_or_report(
                storage,
                &log_dir.join("bootstrap.checkpoint"),
                defects,
                validate_bootstrap,
            );
        }
        Self {
            meta_properties,
            recovery_plan: None,
            quorum_state: load_or_report(
                storage,
                &dir.join("quorum-state"),
                defects,
                parse_quorum_state,
            ),
            leader_epochs: load_or_report(
                storage,
                &dir.join("leader-epoch-checkpoint"),
                defects,
                parse_leader_epochs,
            ),
            partition_metadata: read_checked_partition_metadata(storage, dir, defects),
        }
    }

    /// Reads the side files of a log directory that has no metadata directory.
    pub(crate) fn for_log_dir(storage: &Storage, log_dir: &Path, defects: &mut Defects) -> Self {
        load_or_report(storage, &log_dir.join("bootstrap.checkpoint"), defects, validate_bootstrap);
        let meta_properties = load_or_report(
            storage,
            &log_dir.join("meta.properties"),
            defects,
            parse_meta_properties,
        );
        Self { meta_properties, ..Self::default() }
    }
}

/// Whether the bytes are a valid `meta.properties`, `quorum-state`, `leader-epoch-checkpoint` or
/// `partition.metadata`, according to the name.
pub(crate) fn is_valid_side_file(path: &Path, bytes: &[u8]) -> bool {
    match &*file_name(path) {
        "meta.properties" => parse_meta_properties(path.into(), bytes).is_ok(),
        "quorum-state" => parse_quorum_state(path.into(), bytes).is_ok(),
        "leader-epoch-checkpoint" => parse_leader_epochs(path.into(), bytes).is_ok(),
        "partition.metadata" => parse_partition_metadata(path.into(), bytes).is_ok(),
        _ => false,
    }
}

/// The directory of a file, if that is a metadata directory.
pub(crate) fn enclosing_metadata_dir<'a>(storage: &Storage, file: &'a Path) -> Option<&'a Path> {
    file.parent().filter(|dir| storage.is_file(&dir.join("quorum-state")))
}

/// Reads `partition.metadata` and checks that it has the metadata topic's id.
// Kafka: UnifiedLog throws InconsistentTopicIdException.
fn read_checked_partition_metadata(
    storage: &Storage,
    dir: &Path,
    defects: &mut Defects,
) -> Option<PartitionMetadata> {
    let path = dir.join("partition.metadata");
    let file = load_or_report(storage, &path, defects, parse_partition_metadata)?;
    if file.topic_id != METADATA_TOPIC_ID {
        let message = format!(
            "partition.metadata has topic ID {}, which is not the ID of the metadata topic",
            file.topic_id
        );
        defects.push(
            Defect::new(Code::SideFileMismatch, Location::file(path.as_path()), message)
                .identified_by(file.topic_id)
                .severity(Severity::Error)
                .expected_found(METADATA_TOPIC_ID, file.topic_id)
                .kafka_behavior(
                    "Kafka would refuse to start, because it expects a different topic ID.",
                ),
        );
    }
    Some(file)
}

/// The side files inside a metadata directory.
pub(crate) const METADATA_DIR_SIDE_FILES: [&str; 3] =
    ["quorum-state", "leader-epoch-checkpoint", "partition.metadata"];

/// Far larger than any real file.
const MAX_FILE_SIZE: u64 = 16 << 20;

type ParseResult<T> = Result<T, String>;

/// Reads and parses a file. Returns `None` if it is absent.
fn load_file<T>(
    storage: &Storage,
    path: &Path,
    links: Links,
    parse: impl FnOnce(Arc<Path>, &[u8]) -> ParseResult<T>,
) -> Option<Result<T, SideFileError>> {
    let parsed = match storage.read(path, MAX_FILE_SIZE, links) {
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => return None,
        Err(e) if LinkError::is_cause_of(&e) => {
            return Some(Err(SideFileError::Link(e.to_string())));
        }
        Err(e) => match PermissionDenied::from_io_error(&e, path) {
            Some(denied) => return Some(Err(SideFileError::Denied(denied))),
            None => Err(e.to_string()),
        },
        Ok(bytes) => parse(path.into(), &bytes)
            .map_err(|reason| java_text::describe_encoding(&bytes).map_or(reason, str::to_owned)),
    };
    Some(parsed.map_err(SideFileError::Invalid))
}

fn load_or_report<T>(
    storage: &Storage,
    path: &Path,
    defects: &mut Defects,
    parse: impl FnOnce(Arc<Path>, &[u8]) -> ParseResult<T>,
) -> Option<T> {
    let report = |error| match error {
        SideFileError::Denied(denied) => Defect::permission_denied(path, &denied),
        SideFileError::Link(what) | SideFileError::Invalid(what) => {
            bad_side_file_defect(path, format!("{} cannot be parsed: {what}", file_name(path)))
                .identified_by((path.file_name(), what))
        }
    };
    let loaded = load_file(storage, path, Links::FollowIfPermitted, parse)?;
    loaded.map_err(|error| defects.push(report(error))).ok()
}

/// The defect for a side file that prevents the node from starting.
// Kafka: FileQuorumStateStore, CheckpointFile, PartitionMetadataFile and MetaPropertiesEnsemble all
// throw.
fn bad_side_file_defect(path: &Path, message: String) -> Defect {
    Defect::new(Code::BadSideFile, Location::file(path), message)
        .kafka_behavior("Kafka would refuse to start.")
}

/// Validates `bootstrap.checkpoint`, which a node reads at every start regardless of its role and
/// log.
// Kafka: BootstrapDirectory.read; BatchFileReader checks no CRC, and treats a truncated last batch
// as EOF.
fn validate_bootstrap(_: Arc<Path>, bytes: &[u8]) -> ParseResult<()> {
    if !bytes.is_empty() && is_all_zero(bytes) {
        return Err("it contains only zeros".into());
    }
    let mut rest = bytes;
    let mut has_metadata_version = false;
    while let Ok(header) = BatchHeader::parse(rest) {
        let Some((batch, after)) = rest.split_at_checked(header.length as usize) else { break };
        if header.record_count <= 0 {
            return Err("a batch has no records".into());
        }
        // A compressed batch cannot be searched, and gets the benefit of the doubt.
        has_metadata_version |= header.codec() != Codec::None
            || batch.windows(METADATA_VERSION.len()).any(|text| text == METADATA_VERSION);
        rest = after;
    }
    if has_metadata_version { Ok(()) } else { Err("it has no metadata.version".into()) }
}

const METADATA_VERSION: &[u8] = b"metadata.version";

/// Reports a `meta.properties` that parses but would still prevent the node from starting.
// Kafka: KafkaRaftServer.initializeLogDirs: "node ID not found"; MetaPropertiesEnsemble.verify:
// "cluster ID not found", "Invalid reserved directory ID".
fn check_meta_properties(file: &MetaProperties, defects: &mut Defects) {
    let defect = |what: &str| bad_side_file_defect(&file.path, format!("meta.properties {what}"));
    // Version 1 already fails to parse without it.
    if file.node_id.is_none() {
        defects.push(defect("(version 0) has no broker.id").identified_by(()));
    }
    if file.cluster_id.is_none() {
        defects.push(defect("has no cluster.id").identified_by(()));
    }
    if let Some(id) = file.directory_id.filter(Uuid::is_reserved) {
        let what = format!("has the directory.id {id}, which is reserved");
        defects.push(defect(&what).identified_by(id));
    }
}

/// Rejects empty and all-zero files, as left by a full disk or a power loss.
fn reject_blank(bytes: &[u8]) -> ParseResult<()> {
    match bytes {
        [] => Err("it is empty (0 bytes)".into()),
        _ if is_all_zero(bytes) => Err("it contains only zero bytes".into()),
        _ => Ok(()),
    }
}

// Kafka: MetaProperties.
fn parse_meta_properties(path: Arc<Path>, bytes: &[u8]) -> ParseResult<MetaProperties> {
    reject_blank(bytes)?;
    let properties = java_text::parse_properties(bytes)?.into_iter();
    let properties: BTreeMap<_, _> = properties.map(|it| (it.key, it.value)).collect();
    // Kafka: KafkaRaftServer.initializeLogDirs, "node ID not found".
    if properties.is_empty() {
        return Err("it has no keys".into());
    }
    let version = properties.get("version").map_or("0", |text| java_text::trim(text));
    let version = parse_number(version, "version")?;
    if !(0..=1).contains(&version) {
        return Err(format!("version {version} is unknown"));
    }
    let id = if version == 0 { "broker.id" } else { "node.id" };
    let node_id = properties.get(id).map(|text| parse_number(text, id)).transpose()?.map(NodeId);
    let cluster_id = properties.get("cluster.id").cloned();
    if (node_id.is_none() || cluster_id.is_none())
        && let Some(cause) = java_text::describe_encoding(bytes)
    {
        return Err(cause.into());
    }
    if version == 1 && node_id.is_none() {
        return Err("node.id is missing".into());
    }
    if version == 1 && cluster_id.is_none() {
        return Err("cluster.id is missing".into());
    }
    let directory_id = properties.get("directory.id").map(|text| java_text::parse_id(text));
    let directory_id = directory_id.transpose().map_err(|e| format!("directory.id: {e}"))?;
    Ok(MetaProperties { path, version, node_id, cluster_id, directory_id })
}

/// All but the properties files are in UTF-8.
// Java: Files.newBufferedReader throws on anything else.
fn decode_utf8(bytes: &[u8]) -> ParseResult<&str> {
    std::str::from_utf8(bytes).map_err(|e| format!("byte {} is not UTF-8", e.valid_up_to()))
}

/// No error quotes a damaged file: it could hold anything, and errors end up in reports for other
/// people.
fn parse_number<T: std::str::FromStr>(text: &str, what: &str) -> ParseResult<T> {
    let is_number = |text: &str| text.parse::<T>().is_ok();
    text.parse().map_err(|_| {
        if is_number(java_text::trim(text)) {
            format!("{what} has white space that Kafka does not trim")
        } else if is_number(text.trim_matches(['"', '\''])) {
            format!("{what} is in quotes")
        } else {
            format!("{what} is not a number")
        }
    })
}

// Kafka: FileQuorumStateStore reads the first JSON value of the first line;
// QuorumStateDataJsonConverter requires every field of the version.
fn parse_quorum_state(path: Arc<Path>, bytes: &[u8]) -> ParseResult<QuorumState> {
    reject_blank(bytes)?;
    let line = bytes.split(|b| matches!(b, b'\n' | b'\r')).next().unwrap_or_default();
    let mut values = serde_json::Deserializer::from_slice(line).into_iter::<Value>();
    let json = values.next().ok_or("its first line is empty")?;
    let json = json.map_err(|error| match serde_json::from_slice::<Value>(bytes) {
        Ok(_) => "its JSON has several lines, and Kafka reads only the first".to_owned(),
        Err(_) => format!("it is not valid JSON: {error}"),
    })?;
    let missing = |name: &str| format!("{name} is missing or has the wrong type");
    let integer = |name: &str| json.get(name).and_then(Value::as_i64).ok_or_else(|| missing(name));
    let text = |name: &str| json.get(name).and_then(Value::as_str).ok_or_else(|| missing(name));
    let int32 = |name: &str| {
        let value = integer(name)?;
        i32::try_from(value).map_err(|_| format!("{name} {value} is out of range"))
    };
    let data_version = integer("data_version")?;
    let mut voted_directory_id = None;
    let mut current_voters = None;
    match data_version {
        0 => {
            text("clusterId")?;
            integer("appliedOffset")?;
            let voters = json.get("currentVoters").and_then(Value::as_array);
            let id = |v: &Value| i32::try_from(v.get("voterId")?.as_i64()?).ok().map(NodeId);
            let voters: Option<_> = voters.and_then(|voters| voters.iter().map(id).collect());
            current_voters = Some(voters.ok_or_else(|| missing("currentVoters"))?);
        }
        1 => {
            let text = text("votedDirectoryId")?;
            let id = java_text::parse_id(text);
            voted_directory_id = Some(id.map_err(|e| format!("votedDirectoryId: {e}"))?);
        }
        _ => return Err(format!("data_version {data_version} is unknown")),
    }
    let leader_id = NodeId(int32("leaderId")?);
    // Kafka: ElectionState.withElectedLeader.
    if leader_id.0 < -1 {
        return Err(format!("leaderId {leader_id} is invalid"));
    }
    Ok(QuorumState {
        path,
        data_version,
        leader_id,
        leader_epoch: Epoch(int32("leaderEpoch")?),
        voted_id: NodeId(int32("votedId")?),
        voted_directory_id: voted_directory_id.filter(|id| *id != Uuid::ZERO),
        current_voters,
    })
}

// Kafka: CheckpointFile.
fn parse_leader_epochs(path: Arc<Path>, bytes: &[u8]) -> ParseResult<LeaderEpochs> {
    let text = decode_utf8(bytes)?;
    let mut lines = java_text::lines(text);
    let Some(version) = lines.next() else {
        return Ok(LeaderEpochs { path, entries: Vec::new() });
    };
    reject_blank(bytes)?;
    if parse_number::<i64>(version, "version")? != 0 {
        return Err(format!("version {version} is unknown"));
    }
    let count: u64 = parse_number(lines.next().unwrap_or("0"), "entry count")?;
    let mut entries: Vec<(Epoch, Offset)> = Vec::new();
    let mut found: u64 = 0;
    for line in lines {
        let mut fields = java_text::fields(line);
        let (Some(epoch), Some(offset), None) = (fields.next(), fields.next(), fields.next())
        else {
            let entry = found.saturating_add(1);
            let reason = format!("entry {entry} is not an epoch and an offset");
            return Err(java_text::describe_editing(bytes).unwrap_or(reason));
        };
        let entry = (Epoch(parse_number(epoch, "epoch")?), Offset(parse_number(offset, "offset")?));
        found = found.saturating_add(1);
        // Kafka: EpochEntry.
        if entry.0.0 < 0 || entry.1.0 < 0 {
            return Err(format!("entry {found} has a negative number"));
        }
        // Kafka: LeaderEpochFileCache.assign keeps the first start of an epoch, and drops what the
        // next entry contradicts.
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
pub(crate) const METADATA_TOPIC_ID: Uuid = Uuid::UNASSIGNED;

/// Whether a directory belongs to a data topic, judging by its name and the id in
/// `partition.metadata`.
pub(crate) fn is_data_partition(storage: &Storage, dir: &Path) -> bool {
    let load = || PartitionMetadata::load(storage, &dir.join("partition.metadata")).ok().flatten();
    !has_metadata_dir_name(dir) && load().is_some_and(|file| file.topic_id != METADATA_TOPIC_ID)
}

/// Whether a directory's `partition.metadata` has the ID of the metadata topic.
pub(crate) fn has_metadata_topic_id(storage: &Storage, dir: &Path) -> bool {
    let file = PartitionMetadata::load(storage, &dir.join("partition.metadata"));
    matches!(file, Ok(Some(file)) if file.topic_id == METADATA_TOPIC_ID)
}

// Kafka: PartitionMetadataFile relies on line order and ignores the key names.
fn parse_partition_metadata(path: Arc<Path>, bytes: &[u8]) -> ParseResult<PartitionMetadata> {
    reject_blank(bytes)?;
    let text = decode_utf8(bytes)?;
    let mut lines = java_text::lines(text);
    let mut field = |name: &str| {
        let line = lines.next().and_then(|line| line.split_once(':'));
        let value = line.and_then(|(_, rest)| rest.strip_prefix(java_text::is_space));
        let value = value.map(|rest| rest.trim_start_matches(java_text::is_space));
        value.ok_or_else(|| format!("the {name} line is missing or malformed"))
    };
    let version = parse_number(field("version")?, "version")?;
    if version < 0 {
        return Err(format!("version {version} is unknown"));
    }
    let id = field("topic_id")?;
    let topic_id = java_text::parse_id(id).map_err(|e| format!("topic_id: {e}"))?;
    // Kafka: PartitionMetadataFile.read throws for it.
    if topic_id == Uuid::ZERO {
        return Err(format!("topic_id {id} is reserved, and no topic has it"));
    }
    Ok(PartitionMetadata { path, version, topic_id })
}

#[cfg(test)]
mod tests;

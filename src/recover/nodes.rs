//! Who is in the repaired cluster: brokers, voters and their disks. Nothing may be missing without
//! the operator's word.

use super::cluster_identity::most_common_spelling;
use super::log_dir_scan::{Disk, META_PROPERTIES, Replica, combine_checksums, entry_checksums};
use super::plan_file::{DiskPlan, EPOCH_CHECKPOINT_FILE, OFFSET_CHECKPOINT_FILES, RecoveryPlan};
use super::source_selection::MetadataCopies;
use super::{NoteCode, Notes, Reason, Refusal};
use crate::base::bytes::crc32c;
use crate::base::ids::{Epoch, NodeId, Offset, Uuid};
use crate::base::text::join_and;
use crate::evidence::log_dirs::{DirSuffix, registered_dirs};
use crate::evidence::normalize_cluster_id;
use crate::image::Image;
use crate::kafka::levels;
use crate::log::{METADATA_DIR, STATIC_VOTERS_KEY, ServerProperties, file_name};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::Range;
use std::path::Path;

/// The lowest metadata.version of a dynamic quorum: 3.9-IV0.
const MIN_DYNAMIC_QUORUM_LEVEL: i16 = 21;

/// A listener's name, host and port.
pub(super) type Endpoint = (String, String, u16);

/// The nodes of the repaired cluster, and what happens to their disks.
#[derive(Default)]
pub(super) struct NodePlanner<'a> {
    pub disks: &'a [Disk<'a>],
    /// The indexes of each node's disks.
    disk_indexes_by_node: BTreeMap<i32, Range<usize>>,
    /// For each disk, its directory id after the repair and the changes to it.
    pub directory_ids: Vec<Uuid>,
    disk_plans: Vec<DiskPlan>,
    cluster_id: String,
    metadata_version: i16,
    lost_nodes: &'a [i32],
    pub snapshot_id: (Offset, Epoch),
    pub brokers: Vec<i32>,
    pub controllers: Vec<i32>,
    /// Empty in a static quorum.
    pub voter_endpoints: BTreeMap<i32, Vec<Endpoint>>,
}

impl<'a> NodePlanner<'a> {
    pub(super) fn new(
        disks: &'a [Disk<'a>],
        copies: &MetadataCopies<'_>,
        metadata_version: i16,
        lost_nodes: &'a [i32],
        notes: &mut Notes,
    ) -> Result<Self, Refusal> {
        let mut disk_indexes_by_node: BTreeMap<i32, Range<usize>> = BTreeMap::new();
        for (index, disk) in disks.iter().enumerate() {
            disk_indexes_by_node.entry(disk.node_id).or_insert(index..index).end = index + 1;
        }
        let mut nodes = Self {
            disks,
            disk_indexes_by_node,
            metadata_version,
            lost_nodes,
            snapshot_id: copies.choose_snapshot_id()?,
            cluster_id: choose_cluster_id(disks, copies)?,
            ..Self::default()
        };
        nodes.assign_roles(copies, notes)?;
        for (id, range) in nodes.disk_indexes_by_node.clone() {
            let metadata_disk = nodes.choose_metadata_disk(id, copies.source_image())?;
            for index in range {
                nodes.plan_disk(index, index == metadata_disk, notes)?;
            }
        }
        nodes.plan_quorum(copies.source_image(), notes)?;
        Ok(nodes)
    }

    fn disks_of(&self, id: i32) -> &'a [Disk<'a>] {
        self.disk_indexes_by_node.get(&id).map_or(&[], |range| &self.disks[range.clone()])
    }

    pub(super) fn server_properties(&self, id: i32) -> Option<&'a ServerProperties> {
        self.disks_of(id).iter().find_map(|disk| disk.node.config.as_ref())
    }

    /// The values that the nodes' `server.properties` have for a key.
    pub(super) fn static_config_values(&self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.disks.iter().filter_map(move |disk| Some(disk.node.config.as_ref()?.get(key)?.trim()))
    }

    /// The directory ids of a broker's `log.dirs`.
    pub(super) fn data_dir_ids(&self, id: i32) -> Vec<Uuid> {
        let range = self.disk_indexes_by_node.get(&id).cloned().unwrap_or_default();
        let is_alone = range.len() == 1;
        let has_own_disk = |index: usize| {
            self.disk_plans[index].has_metadata && self.disks[index].dir.partitions.is_empty()
        };
        let ids = range
            .filter(|&index| is_alone || !has_own_disk(index))
            .map(|index| self.directory_ids[index]);
        ids.filter(|id| *id != Uuid::ZERO).collect()
    }

    /// The directory id of the disk with a node's metadata.
    pub(super) fn metadata_dir_id(&self, id: i32) -> Uuid {
        let index = self.disk_plans.iter().position(|plan| plan.node == id && plan.has_metadata);
        index.map_or(Uuid::ZERO, |index| self.directory_ids[index])
    }

    fn assign_roles(
        &mut self,
        copies: &MetadataCopies<'_>,
        notes: &mut Notes,
    ) -> Result<(), Refusal> {
        let mut brokers = BTreeSet::new();
        let mut voters = BTreeSet::new();
        for image in copies.images_matching_disks() {
            brokers.extend(image.cluster().brokers().keys());
            voters.extend(image.quorum().voter_ids().iter().map(|id| id.0));
        }
        let configured = self
            .disk_indexes_by_node
            .keys()
            .filter_map(|id| self.server_properties(*id)?.static_voters().ok());
        voters.extend(configured.flatten());
        let is_missing = |id: &&i32| {
            !self.disk_indexes_by_node.contains_key(id) && !self.lost_nodes.contains(id)
        };
        let missing: Vec<&i32> = brokers.union(&voters).filter(is_missing).collect();
        if !missing.is_empty() {
            let message = format!(
                "the log directories of these nodes are not here: {}",
                missing.iter().join(", ")
            );
            let hint = "they may have the newest data: give them too. For a replacement, give its \
                 formatted disk. For a node that will never return, use --lost ID";
            return Err(Reason::MissingNodeOrDisk.refuse(message, hint));
        }
        for id in self.lost_nodes {
            if self.disk_indexes_by_node.contains_key(id) {
                let message = format!("node {id} is declared lost, but its log directory is here");
                return Err(
                    Reason::InvalidOption.refuse(message, "leave out the option or the directory")
                );
            }
            let is_known = brokers.contains(id) || voters.contains(id);
            notes.add(
                NoteCode::LostNode,
                format!("node {id}"),
                if is_known { "" } else { "no metadata has this id" },
            );
        }
        for &id in self.disk_indexes_by_node.keys() {
            let roles = self.server_properties(id).and_then(|file| file.get("process.roles"));
            let has_partitions =
                self.disks_of(id).iter().any(|disk| !disk.dir.partitions.is_empty());
            let is_broker = roles
                .map_or(has_partitions || brokers.contains(&id), |roles| roles.contains("broker"));
            let is_controller =
                roles.map_or(voters.contains(&id), |roles| roles.contains("controller"));
            if !is_broker && (has_partitions || !is_controller) {
                let message = format!(
                    "node {id} has no known role, or has partitions although it is no broker"
                );
                return Err(Reason::NeedsOption
                    .refuse(message, "give its present file with --server-properties"));
            }
            self.brokers.extend(is_broker.then_some(id));
            self.controllers.extend(is_controller.then_some(id));
        }
        if self.controllers.is_empty() || self.brokers.is_empty() {
            let message =
                "a cluster needs a controller and a broker, and these nodes do not include both";
            let hint = "give the log directories of all nodes, each with its server.properties";
            return Err(Reason::MissingNodeOrDisk.refuse(message, hint));
        }
        Ok(())
    }

    /// Checks that a node's disks are all here, and only once. Returns the index of the one for the
    /// metadata.
    fn choose_metadata_disk(&self, id: i32, image: Option<&Image>) -> Result<usize, Refusal> {
        let disks = self.disks_of(id);
        let config = self.server_properties(id);
        let paths = join_and(disks.iter().map(|disk| disk.dir.path.display()));
        if disks.iter().any(|disk| disk.node.uses_zookeeper()) {
            return Err(Reason::Unsupported
                .refuse(format!("node {id} uses ZooKeeper"), "only KRaft can be repaired"));
        }
        let with_log: Vec<usize> =
            disks.iter().positions(|disk| disk.dir.metadata_dir.is_some()).collect();
        let is_foreign = |disk: &Disk<'_>| {
            disk.node.id() != Some(NodeId(id))
                || config.and_then(ServerProperties::node_id).is_some_and(|own| own != id)
        };
        if disks.iter().any(is_foreign) {
            let message = format!(
                "{paths}: meta.properties says node {id}, but server.properties or another disk \
                 does not"
            );
            return Err(
                Reason::Inconsistent.refuse(message, "check that each disk is in its own machine")
            );
        }
        if with_log.len() > 1
            || !disks.iter().filter_map(|disk| disk.dir.directory_id()).all_unique()
        {
            let message = format!("{paths} cannot all be the present disks of node {id}");
            return Err(Reason::Inconsistent
                .refuse(message, "give each node once, and older copies with --backup"));
        }
        let configured: HashSet<&Path> =
            config.into_iter().flat_map(ServerProperties::metadata_and_log_dirs).collect();
        let registered = image.map_or(0, |image| registered_dirs(image, id).len());
        let expected = if configured.is_empty() { registered } else { configured.len() };
        if disks.len() < expected || disks.len() > configured.len() && !configured.is_empty() {
            let message =
                format!("node {id} has {expected} log directories, but these are here: {paths}");
            let hint = "give exactly those in its server.properties; remove a lost disk from \
                 log.dirs, or format a new one";
            return Err(Reason::MissingNodeOrDisk.refuse(message, hint));
        }
        let is_data_disk = |disk: &&Disk<'_>| {
            self.brokers.contains(&id) && (disks.len() == 1 || !disk.dir.has_only_metadata())
        };
        let mut obstacles = disks.iter().filter(is_data_disk).flat_map(|disk| {
            let dirs = disk.dir.unexpected_dirs.iter().map(|name| disk.dir.path.join(&**name));
            dirs.chain(disk.dir.misnamed_files()).chain(disk.dir.malformed_epoch_files())
        });
        if let Some(path) = obstacles.next() {
            let message = format!("broker {id} would stop at {}", path.display());
            return Err(Reason::WouldNotStart
                .refuse(message, "move it out of the log directory, and plan again"));
        }
        let disk_by_config = || {
            let wanted = *config?.metadata_and_log_dirs().first()?;
            let shared = |disk: &Disk<'_>| {
                disk.dir
                    .path
                    .iter()
                    .rev()
                    .zip(wanted.iter().rev())
                    .take_while(|(a, b)| a == b)
                    .count()
            };
            disks
                .iter()
                .map(shared)
                .enumerate()
                .max_set_by_key(|(_, shared)| *shared)
                .into_iter()
                .exactly_one()
                .ok()
        };
        let index = with_log
            .first()
            .copied()
            .or((disks.len() == 1).then_some(0))
            .or_else(|| Some(disk_by_config()?.0));
        index.map(|index| self.disk_indexes_by_node[&id].start + index).ok_or_else(|| {
            let message =
                format!("nothing shows which of {paths} is for the metadata of node {id}");
            Reason::NeedsOption.refuse(
                message,
                format!("give its --server-properties, or create an empty {METADATA_DIR} there"),
            )
        })
    }

    fn plan_disk(
        &mut self,
        index: usize,
        has_metadata: bool,
        notes: &mut Notes,
    ) -> Result<(), Refusal> {
        let Disk { node_id, dir, summaries, .. } = &self.disks[index];
        let name = file_name(&dir.path).into_owned();
        let old_id = dir.directory_id().filter(|id| !id.is_reserved());
        let new_id = || {
            derive_directory_id(&format!(
                "{} {node_id} {index} {:?}",
                self.cluster_id, self.snapshot_id
            ))
        };
        let directory_id =
            old_id.or_else(|| (self.metadata_version >= levels::DIRECTORY_ASSIGNMENT).then(new_id));
        let has_right_identity = dir.properties().is_some_and(|file| {
            (file.cluster_id.as_ref(), file.node_id, file.directory_id)
                == (Some(&self.cluster_id), Some(NodeId(*node_id)), directory_id)
        });
        let mut files = BTreeMap::new();
        if !has_right_identity {
            let line = directory_id.map_or_else(String::new, |id| format!("directory.id={id}\n"));
            let text =
                format!("version=1\ncluster.id={}\nnode.id={node_id}\n{line}", self.cluster_id);
            notes.add(NoteCode::Identity, dir.path.display(), text.lines().skip(1).join(", "));
            files.insert(META_PROPERTIES.to_owned(), text);
        }
        let checksum = combine_checksums(&entry_checksums(dir, summaries)?);
        self.directory_ids.push(directory_id.unwrap_or(Uuid::ZERO));
        self.disk_plans.push(DiskPlan {
            node: *node_id,
            name,
            checksum,
            has_metadata,
            files,
            ..DiskPlan::default()
        });
        Ok(())
    }

    fn plan_quorum(&mut self, image: Option<&Image>, notes: &mut Notes) -> Result<(), Refusal> {
        let files = self.disk_indexes_by_node.keys().filter_map(|id| self.server_properties(*id));
        let lists: Vec<(_, BTreeSet<i32>)> = files
            .map(|file| (file, file.static_voters().into_iter().flatten().collect()))
            .collect();
        let needs_voters = lists.iter().any(|(file, voters)| {
            voters.is_empty() && file.node_id().is_some_and(|id| self.controllers.contains(&id))
        });
        if !needs_voters && image.is_none_or(|image| image.quorum().voters().is_none()) {
            let mut lists = lists.iter().filter(|(_, voters)| !voters.is_empty());
            let logged = image
                .into_iter()
                .flat_map(|image| image.quorum().voter_ids())
                .map(|id| id.0)
                .collect();
            let voters = lists.clone().next().map_or(&logged, |(_, voters)| voters);
            if let Some((file, _)) = lists.find(|(_, own)| own != voters) {
                let message = format!(
                    "{} has other voters in {STATIC_VOTERS_KEY} than the other nodes",
                    file.path.display()
                );
                return Err(Reason::Inconsistent
                    .refuse(message, "they would form two quorums: give all the same list"));
            }
            self.controllers.retain(|id| voters.contains(id));
            if self.controllers.len() <= voters.len() / 2 {
                let message = format!(
                    "without {} the static quorum has no majority",
                    join_and(self.lost_nodes)
                );
                let hint = format!(
                    "give formatted disks for new voters, or shorten {STATIC_VOTERS_KEY} on all \
                     nodes and give the files"
                );
                return Err(Reason::WouldNotStart.refuse(message, hint));
            }
            return Ok(());
        }
        if self.metadata_version < MIN_DYNAMIC_QUORUM_LEVEL {
            let message =
                format!("a quorum without {STATIC_VOTERS_KEY} needs metadata.version 3.9 or later");
            return Err(
                Reason::WouldNotStart.refuse(message, "set the voters in each server.properties")
            );
        }
        for &id in &self.controllers {
            let mut endpoints =
                self.server_properties(id).map(controller_endpoints).unwrap_or_default();
            if endpoints.is_empty() {
                let voters = image
                    .and_then(|image| image.quorum().voters())
                    .into_iter()
                    .flat_map(|set| &set.voters);
                let old = voters
                    .filter(|voter| voter.id == NodeId(id))
                    .flat_map(|voter| &voter.endpoints);
                endpoints
                    .extend(old.map(|own| (own.name.to_string(), own.host.to_string(), own.port)));
                notes.add(NoteCode::VoterAddress, format!("voter:{id}"), "");
            }
            if endpoints.is_empty() {
                let hint = "give its --server-properties, with the controller's host in \
                     advertised.listeners";
                return Err(Reason::NeedsOption
                    .refuse(format!("the address of voter {id} is unknown"), hint));
            }
            let addresses =
                endpoints.iter().map(|(_, host, port)| format!("{host}:{port}")).join(", ");
            notes.add(
                NoteCode::Voters,
                format!("voter:{id}"),
                format!("{}, {addresses}", self.metadata_dir_id(id)),
            );
            self.voter_endpoints.insert(id, endpoints);
        }
        Ok(())
    }

    /// Takes a directory out of Kafka's reach. It never touches one that is already a stray.
    pub(super) fn set_replica_aside(&mut self, replica: &Replica<'_>) {
        if replica.dir.suffix != Some(DirSuffix::Stray) {
            self.disk_plans[replica.disk_index].set_aside.push(replica.dir.name.to_string());
        }
    }

    /// Replaces a partition's list of epochs by one that only says that `epoch` wrote its last
    /// message.
    pub(super) fn replace_epoch_checkpoint(&mut self, replica: &Replica<'_>, epoch: Epoch) {
        let text = format!("0\n1\n{epoch} {}\n", replica.summary.end_offset.plus(-1));
        self.disk_plans[replica.disk_index]
            .files
            .insert(format!("{}/{EPOCH_CHECKPOINT_FILE}", replica.dir.name), text);
    }

    /// Gives a directory its plain name again.
    pub(super) fn restore_dir_name(&mut self, replica: &Replica<'_>) {
        self.disk_plans[replica.disk_index].restore.push(replica.dir.name.to_string());
    }

    pub(super) fn into_plan(mut self, snapshot: Vec<u8>) -> Result<RecoveryPlan, Refusal> {
        for (disk, plan) in self.disks.iter().zip(&mut self.disk_plans) {
            drop_stale_checkpoint_lines(disk, plan)?;
        }
        let Self { cluster_id, metadata_version, disk_plans: disks, .. } = self;
        let (Offset(end_offset), Epoch(epoch)) = self.snapshot_id;
        Ok(RecoveryPlan { cluster_id, end_offset, epoch, metadata_version, disks, snapshot })
    }
}

/// Where one directory takes the place of another, Kafka must not apply the other's log start
/// offset to it.
fn drop_stale_checkpoint_lines(disk: &Disk<'_>, plan: &mut DiskPlan) -> Result<(), Refusal> {
    let set_aside: HashSet<&String> = plan.set_aside.iter().collect();
    let replaced: BTreeSet<String> =
        plan.renames().map(|(_, name)| name).filter(|name| set_aside.contains(name)).collect();
    for name in OFFSET_CHECKPOINT_FILES.into_iter().filter(|_| !replaced.is_empty()) {
        let path = disk.dir.path.join(name);
        let Ok(files) = disk.node.log.options().open_storage(&path) else { continue };
        let (bytes, _) = files
            .head_and_size(&path, u64::MAX)
            .map_err(|error| super::log_dir_scan::refuse_unreadable(&path, error))?;
        let text = String::from_utf8_lossy(&bytes);
        let kept: Vec<&str> = text
            .lines()
            .skip(2)
            .filter(|line| !replaced.contains(&line.split(' ').take(2).join("-")))
            .collect();
        plan.files.insert(
            name.to_owned(),
            format!("0\n{}\n", kept.len()) + &kept.iter().map(|line| format!("{line}\n")).join(""),
        );
    }
    Ok(())
}

/// The cluster id of the disks with partitions, or else that of the metadata.
fn choose_cluster_id(disks: &[Disk<'_>], copies: &MetadataCopies<'_>) -> Result<String, Refusal> {
    let id_of = |disk: &Disk<'_>| {
        normalize_cluster_id(disk.dir.properties()?.cluster_id.as_deref()?).map(str::to_owned)
    };
    let ids: BTreeSet<String> =
        disks.iter().filter(|disk| !disk.dir.partitions.is_empty()).filter_map(id_of).collect();
    if ids.len() > 1 {
        let message =
            format!("these disks have partitions of several clusters: {}", ids.iter().join(", "));
        return Err(Reason::Inconsistent.refuse(message, "give the nodes of one cluster"));
    }
    let logged = || normalize_cluster_id(copies.source()?.node.cluster_id()?).map(str::to_owned);
    let id = ids.into_iter().next().or_else(logged).or_else(|| disks.iter().find_map(id_of));
    let id = id.map(|id| most_common_spelling(disks, &id));
    // It is written into a properties file as it is.
    id.filter(|id| id.bytes().all(|byte| matches!(byte, b' '..=b'~') && byte != b'\\')).ok_or_else(
        || {
            Reason::MissingNodeOrDisk.refuse(
                "no meta.properties has a valid cluster.id",
                "give the log directories of all nodes",
            )
        },
    )
}

/// Where a controller says that it listens. Empty if a host is left for Kafka or a config provider
/// to fill in.
fn controller_endpoints(file: &ServerProperties) -> Vec<Endpoint> {
    let endpoint = |name: &str| {
        let mut listeners =
            ["advertised.listeners", "listeners"].into_iter().flat_map(|key| file.addresses(key));
        let (_, host, port) = listeners
            .find(|(own, ..)| own.is_some_and(|own| own.eq_ignore_ascii_case(name.trim())))?;
        let host = host.trim_matches(['[', ']']);
        let is_usable = !["", "0.0.0.0", "::"].contains(&host) && !host.contains('$');
        is_usable.then(|| (name.trim().to_uppercase(), host.to_owned(), port))
    };
    let names = file.get_list("controller.listener.names").unwrap_or_default();
    names.into_iter().map(endpoint).collect::<Option<_>>().unwrap_or_default()
}

/// A directory id that depends only on `seed`, so that planning twice gives one plan.
fn derive_directory_id(seed: &str) -> Uuid {
    let mut bytes = [0; 16];
    for (index, chunk) in bytes.chunks_mut(4).enumerate() {
        chunk.copy_from_slice(&crc32c(seed.repeat(index + 1).as_bytes()).to_be_bytes());
    }
    // Kafka: Uuid.randomUuid avoids reserved ids, and those that begin with a hyphen.
    bytes[0] = bytes[0] & 0x7f | 1;
    Uuid(bytes)
}

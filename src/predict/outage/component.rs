//! Parses the parts whose failure is simulated, and resolves them to nodes and directories.

use crate::base::ids::{NodeId, Uuid};
use crate::evidence::log_dirs::{LogDir, registered_dirs};
use crate::evidence::{Node, NodeProfile};
use crate::image::Image;
use crate::log::ReadDepth;
use crate::model::effective_configs::EffectiveConfigs;
use crate::model::effective_configs::keys::BROKER_RACK;
use itertools::Itertools as _;
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;

/// A part of a cluster that can fail.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Component {
    /// A node with all its roles.
    Node(i32),
    /// A node that is a broker. A combined node is one process, so its controller stops too.
    Broker(i32),
    /// A node that is a controller. The broker of a combined node stops too.
    Controller(i32),
    /// All brokers of a rack.
    Rack(String),
    /// A log directory of a broker, by its id.
    Directory(Uuid),
    /// A log directory by its path, and the id of its node if that was given.
    Path(PathBuf, Option<i32>),
}

impl FromStr for Component {
    type Err = String;

    /// Parses `3` (a node), `broker:3`, `controller:3001`, `rack:a`, `directory:ID`, `/data1`
    /// or `3:/data1`.
    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = || {
            "expected ID, broker:ID, controller:ID, rack:NAME, directory:ID or a path with a /"
                .to_owned()
        };
        let id = |text: &str| text.parse().ok().filter(|id| *id >= 0).ok_or_else(invalid);
        match text.split_once(':') {
            None if text.contains('/') => Ok(Self::Path(text.into(), None)),
            None => id(text).map(Self::Node),
            Some(("broker", text)) => id(text).map(Self::Broker),
            Some(("controller", text)) => id(text).map(Self::Controller),
            Some(("rack", name)) => Ok(Self::Rack(name.to_owned())),
            Some(("directory", path)) if path.contains('/') => Ok(Self::Path(path.into(), None)),
            Some(("directory", text)) => text.parse().map(Self::Directory).map_err(|_| invalid()),
            Some((start, _)) if start.contains('/') => Ok(Self::Path(text.into(), None)),
            Some((node, path)) if path.contains('/') => {
                Ok(Self::Path(path.into(), Some(id(node)?)))
            }
            Some(_) => Err(invalid()),
        }
    }
}

impl Component {
    /// Its ID or name, without its kind.
    fn name(&self) -> String {
        match self {
            Self::Node(id) | Self::Broker(id) | Self::Controller(id) => id.to_string(),
            Self::Rack(name) => name.clone(),
            Self::Directory(id) => id.to_string(),
            Self::Path(path, _) => path.display().to_string(),
        }
    }
}

impl fmt::Display for Component {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(id) => write!(f, "node {id}"),
            Self::Broker(id) => write!(f, "broker {id}"),
            Self::Controller(id) => write!(f, "controller {id}"),
            Self::Rack(name) => write!(f, "rack {name}"),
            Self::Directory(id) => write!(f, "directory {id}"),
            Self::Path(path, None) => write!(f, "log directory {}", path.display()),
            Self::Path(path, Some(id)) => {
                write!(f, "log directory {} of node {id}", path.display())
            }
        }
    }
}

/// The nodes and directories that are assumed to fail.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct FailedComponents {
    /// What was asked for, such as `rack a`.
    #[serde(rename = "components")]
    pub requested_names: Vec<String>,
    /// The ID or name of the first of those: `a` for rack a.
    #[serde(skip)]
    pub(crate) first_name: String,
    /// Brokers that stop.
    #[cfg_attr(test, schemars(with = "Vec<i32>"))]
    pub brokers: BTreeSet<i32>,
    /// Log directories that fail individually.
    #[cfg_attr(test, schemars(with = "Vec<Uuid>"))]
    pub directories: BTreeSet<Uuid>,
    /// The brokers of those.
    #[serde(skip)]
    pub(super) disk_owners: BTreeSet<i32>,
    /// Those of them for which no file shows whether the metadata log is in such a directory.
    #[serde(skip)]
    pub(super) brokers_that_may_halt: BTreeSet<i32>,
    /// The replicas that were seen in them, each as topic id and partition, and broker. Before
    /// 3.7-IV2 (KIP-858), the metadata does not know.
    #[serde(skip)]
    pub(super) replicas: BTreeSet<((Uuid, i32), i32)>,
    /// Members of the quorum.
    #[cfg_attr(test, schemars(with = "Vec<i32>"))]
    pub controllers: BTreeSet<i32>,
    /// The racks among the parts.
    #[serde(skip)]
    pub(super) racks: BTreeSet<String>,
    /// Whether it is a row in the overview of each broker and each rack.
    #[serde(skip)]
    pub(super) is_one_of_each: bool,
    /// Voters that may or may not be in a failed rack: the metadata has racks only for brokers, and
    /// their configs show no `broker.rack`.
    #[cfg_attr(test, schemars(with = "Vec<i32>"))]
    #[serde(rename = "unknownRack")]
    pub voters_with_unknown_rack: BTreeSet<i32>,
}

impl FailedComponents {
    /// Resolves the parts in a cluster. `nodes` are those whose files are here.
    ///
    /// # Errors
    /// If a part does not exist. The message lists those that do.
    pub fn resolve(
        image: &Image,
        nodes: &[Arc<Node>],
        components: &[Component],
    ) -> Result<Self, String> {
        let mut failed = Self {
            first_name: components.first().map(Component::name).unwrap_or_default(),
            ..Self::default()
        };
        for component in components {
            if !failed.add(component, image, nodes)? {
                let known = list_known_components(image, nodes, component);
                return Err(format!("there is no {component}{known}"));
            }
            let name = failed.describe(component);
            if !failed.requested_names.contains(&name) {
                failed.requested_names.push(name);
            }
        }

        // Kafka: LogManager.handleLogDirFailure halts a broker without any log directory.
        for id in failed.disk_owners.clone() {
            let all = registered_dirs(image, id);
            if !all.is_empty() && all.iter().all(|dir| failed.directories.contains(dir)) {
                failed.add_node(id, image);
            }
        }

        failed.brokers_that_may_halt.retain(|id| !failed.brokers.contains(id));

        // Controllers given along with a rack are assumed to be the only ones in it.
        let names_controller = components.iter().any(|component| match component {
            Component::Controller(_) => true,
            Component::Node(id) => !is_broker(*id, image),
            _ => false,
        });
        if components.iter().any(|it| matches!(it, Component::Rack(_))) && !names_controller {
            let mut voters = voter_ids(image);
            voters.retain(|id| !is_broker(*id, image) && !failed.controllers.contains(id));
            failed.voters_with_unknown_rack.extend(voters);
        }
        Ok(failed)
    }

    /// Each broker by itself, by ascending id, and then each rack. A cluster with one rack was not
    /// built to survive its loss.
    pub fn each_broker_and_rack(image: &Image) -> Vec<Self> {
        let mut parts: Vec<_> =
            image.cluster().brokers().keys().copied().map(Component::Node).collect();
        let racks = rack_names(image);
        if racks.len() > 1 {
            parts.extend(racks.into_iter().map(Component::Rack));
        }
        let all = parts.into_iter().filter_map(|part| Self::resolve(image, &[], &[part]).ok());
        all.map(|failed| Self { is_one_of_each: true, ..failed }).collect()
    }

    /// The same with the dedicated controllers whose `broker.rack` is one of the failed racks.
    pub(super) fn with_controllers_in_racks(&self, configs: EffectiveConfigs<'_>) -> Self {
        let mut failed = self.clone();
        if self.racks.is_empty() {
            return failed;
        }

        let image = configs.image;
        for id in voter_ids(image).into_iter().filter(|id| !is_broker(*id, image)) {
            let rack = configs.with_own_file(id).get(BROKER_RACK, id);
            let Some(Some(rack)) = rack.known() else { continue };
            failed.voters_with_unknown_rack.remove(&id);
            if self.racks.contains(rack) {
                failed.controllers.insert(id);
            }
        }
        failed
    }

    /// The same if the metadata logs are in the failed directories. `None` if that is ruled out.
    pub(super) fn with_halted_brokers(&self, image: &Image) -> Option<Self> {
        if self.brokers_that_may_halt.is_empty() {
            return None;
        }
        let mut failed = self.clone();
        for id in std::mem::take(&mut failed.brokers_that_may_halt) {
            failed.add_node(id, image);
        }
        Some(failed)
    }

    /// Names a part that has been added. Either role of a combined node stands for all of it.
    fn describe(&self, part: &Component) -> String {
        match part {
            Component::Broker(id) | Component::Controller(id)
                if self.brokers.contains(id) && self.controllers.contains(id) =>
            {
                Component::Node(*id).to_string()
            }
            _ => part.to_string(),
        }
    }

    /// Like the other functions that add, this returns whether there is such a part.
    fn add(
        &mut self,
        part: &Component,
        image: &Image,
        nodes: &[Arc<Node>],
    ) -> Result<bool, String> {
        Ok(match part {
            Component::Node(id) => self.add_node(*id, image),
            Component::Broker(id) => self.add_broker(*id, image) && self.add_node(*id, image),
            Component::Controller(id) => {
                self.add_controller(*id, image) && self.add_node(*id, image)
            }
            Component::Rack(name) => {
                // A combined node is in the rack of its broker.
                self.racks.insert(name.clone());
                let mut exists = false;
                for (id, _) in broker_racks(image).filter(|(_, rack)| rack.as_ref() == Some(name)) {
                    exists |= self.add_node(id, image);
                }
                exists
            }
            Component::Directory(id) => {
                let mut disks = nodes.iter().flat_map(|node| &node.log_dirs);
                match disks.find(|disk| disk.directory_id() == Some(*id)) {
                    Some(disk) => self.add_disk(disk, image),
                    None => self.add_unseen_directory(*id, image, nodes),
                }
            }
            Component::Path(path, owner) => {
                find_disk(path, *owner, nodes)?.is_some_and(|disk| self.add_disk(&disk, image))
            }
        })
    }

    fn add_node(&mut self, id: i32, image: &Image) -> bool {
        let is_broker = self.add_broker(id, image);
        self.add_controller(id, image) || is_broker
    }

    fn add_broker(&mut self, id: i32, image: &Image) -> bool {
        let exists = image.cluster().brokers().contains_key(&id);
        if exists {
            self.brokers.insert(id);
        }
        exists
    }

    fn add_controller(&mut self, id: i32, image: &Image) -> bool {
        let exists =
            image.cluster().controllers().contains_key(&id) || voter_ids(image).contains(&id);
        if exists {
            self.controllers.insert(id);
        }
        exists
    }

    /// Adds a log directory of which only the metadata knows.
    fn add_unseen_directory(
        &mut self,
        directory: Uuid,
        image: &Image,
        nodes: &[Arc<Node>],
    ) -> bool {
        for (broker, _) in broker_log_dirs(image).filter(|(_, all)| all.contains(&directory)) {
            let metadata_directory = find_metadata_directory(broker, image, nodes);
            if metadata_directory.is_none() {
                self.brokers_that_may_halt.insert(broker);
            } else if metadata_directory == Some(directory) {
                self.add_node(broker, image);
            }
        }
        self.add_directory(directory, image)
    }

    fn add_directory(&mut self, directory: Uuid, image: &Image) -> bool {
        let mut exists = false;
        for (broker, _) in broker_log_dirs(image).filter(|(_, all)| all.contains(&directory)) {
            self.directories.insert(directory);
            self.disk_owners.insert(broker);
            exists = true;
        }
        if let Some(voter) = find_voter_by_directory(image, directory) {
            exists |= self.add_node(voter, image);
        }
        exists
    }

    /// Adds a log directory whose files are here.
    fn add_disk(&mut self, disk: &LogDir, image: &Image) -> bool {
        let Some(owner) = disk.node_id() else { return false };
        if let Some(directory) = disk.directory_id() {
            self.add_directory(directory, image);
        }
        // Kafka: ReplicaManager.handleLogDirFailure halts the process that has its metadata there.
        if disk.metadata_dir.is_some() {
            return self.add_node(owner, image);
        }

        self.disk_owners.insert(owner);
        for dir in disk.partitions.iter().filter(|dir| dir.suffix.is_none()) {
            if let Some(topic) = dir.valid_topic_id() {
                self.replicas.insert(((topic, dir.partition), owner));
            }
        }
        is_broker(owner, image)
    }
}

/// The log directory that is at a path here, or that has this path on its node.
fn find_disk(
    path: &Path,
    owner: Option<i32>,
    nodes: &[Arc<Node>],
) -> Result<Option<LogDir>, String> {
    let has_owner = |disk: &LogDir| owner.is_none() || disk.node_id() == owner;

    // It need not be among those that were given, but it must be of this cluster.
    let Some(first) = nodes.first() else { return Ok(None) };
    let options = first.log.options().clone().with_partition_depth(ReadDepth::Listing);
    if let Ok(disk) = LogDir::read(path, &options)
        && let Some(identity) = disk.properties()
        && nodes.iter().any(|node| node.cluster_id() == identity.cluster_id.as_deref())
        && has_owner(&disk)
    {
        return Ok(Some(disk));
    }

    let copies = nodes.iter().filter_map(|node| find_copy_of(path, node));
    let copies: Vec<&LogDir> = copies.filter(|disk| has_owner(disk)).collect();
    if copies.array_windows().any(|[a, b]| a.node_id() != b.node_id()) {
        let path = path.display();
        return Err(format!("several nodes have {path}: put a node id before it, as in ID:{path}"));
    }
    Ok(copies.first().copied().cloned())
}

/// The copy of a directory that a node's `server.properties` names: the only one whose path ends
/// most like it.
fn find_copy_of<'a>(configured: &Path, node: &'a Node) -> Option<&'a LogDir> {
    let all = node.config.as_ref()?.metadata_and_log_dirs();
    if !all.contains(&configured) {
        return None;
    }
    if all.len() == 1 {
        return node.log_dirs.first();
    }

    let named = node.log_dirs.iter().filter(|disk| disk.path.file_name() == configured.file_name());
    let best = named.max_set_by_key(|disk| {
        let pairs = disk.path.iter().rev().zip(configured.iter().rev());
        pairs.take_while(|(one, other)| one == other).count()
    });
    best.into_iter().exactly_one().ok()
}

fn is_broker(id: i32, image: &Image) -> bool {
    NodeProfile::from_metadata(image, NodeId(id)).is_broker
}

fn rack_names(image: &Image) -> BTreeSet<String> {
    broker_racks(image).filter_map(|(_, rack)| rack).collect()
}

fn broker_racks(image: &Image) -> impl Iterator<Item = (i32, Option<String>)> {
    image.cluster().brokers().values().map(|broker| {
        let record = image.records().broker_record(broker.registration);
        let rack = record.and_then(|record| Some(record.rack?.to_str().into_owned()));
        (broker.id, rack)
    })
}

fn broker_log_dirs(image: &Image) -> impl Iterator<Item = (i32, Vec<Uuid>)> {
    image.cluster().brokers().keys().map(|&id| (id, registered_dirs(image, id)))
}

/// The log directory with a node's metadata log, from its files or from a dynamic quorum's voters.
fn find_metadata_directory(id: i32, image: &Image, nodes: &[Arc<Node>]) -> Option<Uuid> {
    let mut copies = nodes.iter().filter(|node| node.id() == Some(NodeId(id)));
    if let Some(node) = copies.find(|node| node.log.dir().is_some())
        && let Some(directory) = node.directory_id()
    {
        return Some(directory);
    }

    let voter = image.quorum().voters()?.voters.iter().find(|voter| voter.id == NodeId(id))?;
    (!voter.directory_id.is_reserved()).then_some(voter.directory_id)
}

/// The voter that has its metadata log in a directory.
fn find_voter_by_directory(image: &Image, directory: Uuid) -> Option<i32> {
    let voters = &image.quorum().voters()?.voters;
    let voter = voters.iter().find(|voter| voter.directory_id == directory)?;
    (!directory.is_reserved()).then_some(voter.id.0)
}

/// The voters from the log. In a static quorum, those of the last leader change, or else of
/// quorum-state.
pub(super) fn voter_ids(image: &Image) -> Vec<i32> {
    image.quorum().voter_ids().iter().map(|id| id.0).collect()
}

/// Lists the existing parts of this kind, for the error message.
fn list_known_components(image: &Image, nodes: &[Arc<Node>], component: &Component) -> String {
    const MAX_LISTED: usize = 12;
    let list = |what: &str, mut all: Vec<String>| {
        let more = if all.len() > MAX_LISTED { ", ..." } else { "" };
        all.truncate(MAX_LISTED);
        match all.as_slice() {
            [] => format!("; no {what} are known"),
            all => format!("; {what} are {}{more}", all.join(", ")),
        }
    };
    let brokers = || {
        let ids = image.cluster().brokers().keys();
        list("brokers", ids.map(i32::to_string).collect())
    };
    let voters = || list("voters", voter_ids(image).iter().map(i32::to_string).collect());
    match component {
        Component::Node(_) => brokers() + &voters(),
        Component::Broker(_) => brokers(),
        Component::Controller(_) => voters(),
        Component::Rack(_) => list("racks", rack_names(image).into_iter().collect()),
        Component::Path(..) => {
            let disks = nodes.iter().flat_map(|node| &node.log_dirs);
            list("log directories", disks.map(|disk| disk.path.display().to_string()).collect())
        }
        Component::Directory(_) => {
            let all = broker_log_dirs(image).flat_map(|(_, all)| all);
            list("directories", all.map(|id| id.to_string()).collect())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_each_kind_of_component() {
        for (text, component) in [
            ("3", Component::Node(3)),
            ("broker:3", Component::Broker(3)),
            ("controller:3001", Component::Controller(3001)),
            ("rack:eu:1 a", Component::Rack("eu:1 a".to_owned())),
            ("directory:AAAAAAAAAAAAAAAAAAAAAg", Component::Directory(Uuid::LOST)),
        ] {
            assert_eq!(text.parse(), Ok(component), "{text}");
        }
        for text in ["", "-1", "broker", "broker:x", "disk:1", "directory:d1"] {
            assert!(text.parse::<Component>().is_err(), "{text}");
        }
    }
}

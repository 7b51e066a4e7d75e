//! The start of one node, as a list of conditions in Kafka's order. Each holds, fails or was not
//! seen.

mod identity;
mod log_dir_entries;
mod owners;

use super::partition_dirs::DirClassifications;
use super::{QuorumElection, StartupPrediction, metadata_for_node};
use crate::base::error::Location;
use crate::base::ids::Uuid;
use crate::base::problem::{Code, Defect, StartupEffect};
use crate::base::text::named;
use crate::evidence::inventory::{Inventory, Presence};
use crate::evidence::log_dirs::LogDir;
use crate::evidence::{Node, NodeIndex};
use crate::image::State;

named! {
    /// What a node needs in order to start, in the order in which Kafka finds out.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum StartCondition {
        /// Kafka accepts its `server.properties` and its dynamic configs.
        Configuration = "configuration" => "configuration",
        /// All its log directories are formatted, for the same node and cluster.
        Identity = "identity" => "meta.properties",
        /// Kafka's user can write to them.
        SpaceAndRights = "space-and-rights" => "free space, file permissions",
        /// Its metadata log loads.
        MetadataLog = "metadata-log" => "metadata log",
        /// Its release supports the records in that log.
        Release = "release" => "Kafka release",
        /// Its partition directories and their checkpoints load.
        PartitionDirs = "partition-directories" => "partition directories",
    }
}

named! {
    /// What the files show of a condition.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum ConditionStatus {
        /// It was checked, and is met.
        Holds = "holds",
        /// There is an obstacle.
        Fails = "fails",
        /// The files cannot show it.
        NotSeen = "not-seen",
    }
}

/// Why a condition fails.
#[derive(Clone, Debug)]
pub struct Obstacle {
    /// The condition.
    pub condition: StartCondition,
    /// False if Kafka only takes one log directory offline.
    pub stops_node: bool,
    /// What is wrong, and where.
    pub defect: Defect,
}

/// What the checks of configurations and releases have found. The default is that none ran.
#[derive(Clone, Debug, Default)]
pub struct StartChecks {
    /// Whether each `server.properties` was checked, and no dynamic config keeps nodes from
    /// starting.
    pub are_configs_checked: bool,
    /// Whether the metadata was checked against a release that the operator gave.
    pub is_release_checked: bool,
    /// Why Kafka refuses to start a node.
    pub refusals: Vec<(NodeIndex, StartCondition, Defect)>,
    /// See [`NodeStart::release_caveat`].
    pub release_caveats: Vec<(NodeIndex, String)>,
}

/// How one node's start goes.
#[derive(Clone, Debug)]
pub struct NodeStart {
    /// What Kafka does with its metadata log.
    pub metadata: StartupPrediction,
    /// What Kafka does with each of its partition directories.
    pub dirs: DirClassifications,
    /// The directories that it registered as a broker, by directory id.
    pub disks: Vec<(Uuid, Presence)>,
    /// Whether replicas are assigned to it that may be on a disk which is not here.
    pub may_have_more_disks: bool,
    /// What stops it, or fails one of its log directories.
    pub obstacles: Vec<Obstacle>,
    /// What its release may get wrong although the files are sound, in complete sentences.
    pub release_caveat: Option<String>,
    /// The conditions that could be checked in full.
    checked: Vec<StartCondition>,
}

impl NodeStart {
    pub(super) fn predict(
        election: &QuorumElection<'_>,
        inventory: &Inventory<'_>,
        index: NodeIndex,
        checks: Option<&StartChecks>,
    ) -> Self {
        let node = &election.cluster.nodes[index];
        let profile = election.cluster.profile(index);
        let image = metadata_for_node(election.cluster, index).map(State::image);
        let broker = inventory.brokers.values().find(|broker| broker.index == index);
        let mut start = Self {
            metadata: election.startups[index].clone(),
            dirs: DirClassifications::new(node, image),
            disks: broker.map(|broker| broker.disks.clone()).unwrap_or_default(),
            may_have_more_disks: broker
                .is_some_and(|broker| broker.may_have_more_disks(inventory.image)),
            obstacles: Vec::new(),
            release_caveat: None,
            checked: Vec::new(),
        };

        let identities = identity::check_identities(node, election.cluster);
        start.add_obstacles(node, StartCondition::Identity, identities);
        let own_vote = identity::check_own_vote(node, profile);
        start.add_obstacles(node, StartCondition::Identity, own_vote);
        let misplaced = identity::check_place(node, election.cluster);
        start.add_obstacles(node, StartCondition::Identity, misplaced);
        let foreign_disks = identity::check_foreign_disks(node, election.cluster);
        start.add_obstacles(node, StartCondition::Identity, foreign_disks);
        start.add_obstacles(node, StartCondition::SpaceAndRights, owners::check_owners(node));
        start.add_obstacles(node, StartCondition::SpaceAndRights, owners::check_modes(node));
        let full_disks = node.log_dirs.iter().filter_map(check_free_space);
        start.add_obstacles(node, StartCondition::SpaceAndRights, full_disks);
        start.add_metadata_obstacles();
        let entries = log_dir_entries::check_entries(node, profile, &start.dirs, image);
        start.add_obstacles(node, StartCondition::PartitionDirs, entries);

        let may_be_broker = profile.is_broker || node.id().is_none();
        let may_have_replicas = may_be_broker && !inventory.image.topics().is_empty();
        let shows_replicas = broker.is_some_and(|broker| broker.shows_replicas());
        start.mark_checked(node, shows_replicas || !may_have_replicas);
        if let Some(checks) = checks {
            start.add_checks(node, index, checks);
        }
        start
    }

    /// Whether nothing that was seen stops it.
    pub fn comes_up(&self) -> bool {
        !self.obstacles.iter().any(|obstacle| obstacle.stops_node)
    }

    /// What the files show of a condition.
    pub fn status(&self, condition: StartCondition) -> ConditionStatus {
        if self.obstacles.iter().any(|obstacle| obstacle.condition == condition) {
            ConditionStatus::Fails
        } else if self.checked.contains(&condition) {
            ConditionStatus::Holds
        } else {
            ConditionStatus::NotSeen
        }
    }

    fn add_checks(&mut self, node: &Node, index: NodeIndex, checks: &StartChecks) {
        if checks.are_configs_checked && node.config.is_some() {
            self.set_checked(StartCondition::Configuration);
        }
        let depends_on_release =
            self.metadata.events.iter().any(|event| event.code.depends_on_release());
        if checks.is_release_checked && !depends_on_release {
            self.set_checked(StartCondition::Release);
        }

        for (_, condition, defect) in checks.refusals.iter().filter(|(node, ..)| *node == index) {
            self.set_failed(*condition, defect.clone());
        }
        let caveat = checks.release_caveats.iter().find(|(node, _)| *node == index);
        self.release_caveat = caveat.map(|(_, text)| text.clone());
    }

    /// Records that a condition was checked in full.
    fn set_checked(&mut self, condition: StartCondition) {
        self.checked.push(condition);
    }

    /// Records that a condition fails, and that this stops the node.
    fn set_failed(&mut self, condition: StartCondition, defect: Defect) {
        self.obstacles.push(Obstacle { condition, stops_node: true, defect });
    }

    // Kafka: ReplicaManager.handleLogDirFailure halts if the failed directory has the metadata log,
    // and LogManager if no directory is left.
    fn add_obstacles(
        &mut self,
        node: &Node,
        condition: StartCondition,
        defects: impl IntoIterator<Item = Defect>,
    ) {
        let data_disks = node.log_dirs.iter().filter(|dir| !dir.has_only_metadata()).count();
        for defect in defects {
            let file = defect.location.file.as_deref();
            let is_on_first_disk = file.is_some_and(|file| file.starts_with(node.path()));
            let stops_node = defect.startup_effect.is_some() || is_on_first_disk || data_disks < 2;
            self.obstacles.push(Obstacle { condition, stops_node, defect });
        }
    }

    fn add_metadata_obstacles(&mut self) {
        use StartupEffect::{DropsLog, LoadsPartialSnapshot, StartsEmpty, SwapsSegment, Truncates};
        for event in self.metadata.events.clone() {
            let continues = matches!(
                event.effect,
                Truncates | SwapsSegment | DropsLog | StartsEmpty | LoadsPartialSnapshot
            );
            if !continues && !event.code.depends_on_release() {
                let summary = event.description.trim_end_matches('.');
                let defect = Defect::new(event.code, event.location, summary);
                self.set_failed(StartCondition::MetadataLog, defect);
            }
        }
    }

    fn mark_checked(&mut self, node: &Node, has_its_partitions: bool) {
        if node.log.dir().is_some() {
            self.set_checked(StartCondition::MetadataLog);
        }

        // The other conditions are about every disk.
        let configured = node.config.as_ref().map_or(1, |file| file.metadata_and_log_dirs().len());
        let lacks_disk = node.log_dirs.len() < configured.max(1) || self.may_have_more_disks;
        if lacks_disk {
            return;
        }
        if node.log_dirs.iter().all(|dir| dir.properties().is_some()) {
            self.set_checked(StartCondition::Identity);
        }
        // A copy has the space and the owners of the place that it was copied to.
        if node.is_in_place() {
            self.set_checked(StartCondition::SpaceAndRights);
        }
        let were_read = node.partition_dirs().all(|(_, dir)| dir.loaded_summary().is_some());
        if has_its_partitions && were_read {
            self.set_checked(StartCondition::PartitionDirs);
        }
    }
}

// Checked with Kafka 4.4.0: a restart fails with an InternalError about unsafe memory access, which
// does not mention the disk.
fn check_free_space(dir: &LogDir) -> Option<Defect> {
    let volume = dir.volume.filter(|volume| volume.is_full())?;
    let lacking = if volume.lacks_bytes() { "space" } else { "inodes" };
    let summary = format!("the file system of {} has no free {lacking}", dir.path.display());
    let defect = Defect::new(Code::DiskFull, Location::file(&*dir.path), summary);
    Some(defect.startup_effect(
        StartupEffect::Refuses,
        "Kafka would fail to start. This does not damage any records.",
    ))
}

//! The problems of one node's files: its metadata directory, whose its log directories are, and
//! whether their partitions fit the metadata.

pub(super) mod backup;
pub(super) mod defect_fixes;
pub(super) mod liveness;
pub(super) mod metadata_files;
mod obstacles;

use super::findings::{
    AbsentDirectory, BlankDisk, DeletedTopicData, DirFacts, DiskFull, DuplicateDirectory, EmptyLog,
    Finding, ForeignMetadata, MetadataBehindData, MisnamedDirectory, MissingTransactionIndex,
    NoDirectoryId, NoTopicId, NodeFacts, OrphanDirectory, OverlappingSegments,
    PartitionsWithoutMetadata, StrayDirectory, StuckRetention, UnreadDirectory,
    UnregisteredDirectory, UnregisteredNode, WrongDirectory, ZookeeperDirectory,
};
use super::rule_runner::run_log_dir_rules;
use super::{Cause, Scope, Situation};
use crate::base::ids::NodeId;
use crate::base::problem::{BoundedProblemList, Code, Defect, Problem};
use crate::evidence::log_dirs::{StateWithDeletedTopics, registered_dirs};
use crate::evidence::{Cluster, Node, RunState};
use crate::image::State;
use crate::predict::partition_dirs::DirClass;
use crate::predict::{Outcome, StartCondition, metadata_for_node};
use rayon::prelude::*;

/// The problems of the log directories of each node, by its index.
pub(super) fn check_log_dirs(
    cluster: &Cluster,
    situation: &Situation,
    outcome: &Outcome,
) -> Vec<BoundedProblemList<Cause>> {
    let may_be_running = may_be_running(cluster, situation);
    let best = StateWithDeletedTopics::new(cluster.best_node().state(), cluster.log_dirs());
    let checked = cluster.node_indexes().into_par_iter().map(|index| {
        let metadata = match metadata_for_node(cluster, index) {
            Some(state) if std::ptr::eq(state, cluster.best_node().state()) => Some(&best),
            Some(state) => Some(&StateWithDeletedTopics::new(state, cluster.log_dirs())),
            None => None,
        };
        let node = &cluster.nodes[index];
        let start = &outcome.nodes[index];
        let facts = NodeFacts { cluster, outcome, index, node, start, metadata };
        NodeCheck { facts: &facts, found: BoundedProblemList::default() }.run(may_be_running)
    });
    checked.collect()
}

fn may_be_running(cluster: &Cluster, situation: &Situation) -> bool {
    let best = cluster.best_node();
    let may_be_live_copy = match best.run_state() {
        RunState::KilledOrCopied => !best.is_in_place(),
        RunState::Unknown => cluster.nodes.len() == 1,
        RunState::Running | RunState::Stopped => false,
    };
    cluster.has_running_node()
        || (may_be_live_copy && matches!(situation, Situation::Running { .. }))
}

/// Runs the checks of one node's log directories, in the order in which they are reported.
struct NodeCheck<'a> {
    facts: &'a NodeFacts<'a>,
    found: BoundedProblemList<Cause>,
}

impl NodeCheck<'_> {
    fn run(mut self, may_be_running: bool) -> BoundedProblemList<Cause> {
        let facts = self.facts;
        self.check_obstacles();
        for disk in &facts.node.log_dirs {
            self.add(UnreadDirectory::find_identity(facts, disk));
            self.add(NoDirectoryId::find(facts, disk));
        }
        self.check_registration();
        self.add(StuckRetention::find(facts));
        self.add(OverlappingSegments::find(facts));
        self.add(MissingTransactionIndex::find(facts));
        self.check_partition_dirs();
        self.add(MetadataBehindData::find(facts));
        self.add(DeletedTopicData::find(facts, may_be_running));

        let has_metadata = facts.cluster.nodes.iter().any(|node| node.has_records());
        if !has_metadata && facts.node.log.find_record_loss_defect().is_none() {
            self.check_node_without_metadata();
        }

        // A removed controller that is not started harms no other node.
        if facts.cluster.nodes.len() > 1 {
            self.found.downgrade_to_info(&[Code::REMOVED_CONTROLLER]);
        }
        self.found
    }

    fn add(&mut self, findings: impl IntoIterator<Item = impl Into<Finding>>) {
        for finding in findings {
            self.found.push(Cause::from_finding(finding, self.facts.cluster));
        }
    }

    fn add_problem(&mut self, problem: Problem) {
        let cause = Cause::new(problem, Scope::Node, [self.facts.index]);
        self.found.push(cause.with_subjects(self.facts.cluster));
    }

    /// What keeps the node from starting.
    fn check_obstacles(&mut self) {
        let facts = self.facts;
        for obstacle in &facts.start.obstacles {
            // The others come from the rules and from the metadata files, which report them.
            let is_about_log_dirs = matches!(
                obstacle.condition,
                StartCondition::Identity
                    | StartCondition::SpaceAndRights
                    | StartCondition::PartitionDirs
            );
            let defect = &obstacle.defect;
            if !is_about_log_dirs || is_reported_with_metadata(facts.node, defect) {
                continue;
            }

            if let Some(blank) = BlankDisk::find(facts, defect) {
                self.add([blank]);
            } else if let Some(full) = DiskFull::find(facts, defect) {
                self.add([full]);
            } else if let Some(duplicate) = DuplicateDirectory::find(facts, defect) {
                self.add([duplicate]);
            } else {
                self.add_problem(obstacles::describe_obstacle(defect, facts.node, facts.cluster));
            }
        }
    }

    /// Compares the log directories with the node's registrations and the voters.
    fn check_registration(&mut self) {
        let facts = self.facts;
        let Some(metadata) = facts.metadata else { return };
        let Some(id) = facts.node.id() else { return };
        for problem in run_rules(&metadata.state, facts.node, id) {
            self.add_problem(problem);
        }

        // With another broker's disk here, the missing directories are in another machine too.
        let image = metadata.state.image();
        let others = image.cluster().brokers().keys().filter(|other| **other != id.0);
        let mut of_others = others.flat_map(|other| registered_dirs(image, *other));
        if of_others.any(|dir| facts.node.has_directory(dir)) {
            return;
        }

        self.add(UnregisteredNode::find(facts));
        for disk in &facts.node.log_dirs {
            self.add(UnregisteredDirectory::find(facts, disk));
        }
        self.add(AbsentDirectory::find(facts));
    }

    /// Every partition directory that is not as expected, and does not stop the broker.
    fn check_partition_dirs(&mut self) {
        let facts = self.facts;
        if let Some(foreign) = ForeignMetadata::find(facts) {
            return self.add([foreign]);
        }

        for (disk, dir, classification) in facts.start.dirs.classified_dirs(&facts.node.log_dirs) {
            if classification.class == DirClass::Expected {
                continue;
            }
            let dir = &DirFacts { disk, dir, classification };
            self.add(StrayDirectory::find(facts, dir));
            self.add(NoTopicId::find(facts, dir));
            self.add(UnreadDirectory::find(facts, dir));
            self.add(WrongDirectory::find(facts, dir));
            self.add(MisnamedDirectory::find(facts, dir));
            self.add(OrphanDirectory::find(facts, dir));
        }
    }

    fn check_node_without_metadata(&mut self) {
        let facts = self.facts;
        if let Some(zookeeper) = ZookeeperDirectory::find(facts) {
            self.add([zookeeper]);
        } else if let Some(partitions) = PartitionsWithoutMetadata::find(facts) {
            self.add([partitions]);
        } else {
            self.add(EmptyLog::find(facts));
        }
    }
}

/// Whether [`metadata_files::check_files`] has the same defect.
fn is_reported_with_metadata(node: &Node, defect: &Defect) -> bool {
    defect.code == Code::WrongOwner
        || node.defects().stored().iter().any(|read| {
            read.code == defect.code
                && (read.location.file == defect.location.file
                    || read.code == Code::NoMetaProperties)
        })
}

/// Runs the rules about single log directories.
fn run_rules(state: &State, node: &Node, id: NodeId) -> Vec<Problem> {
    let mut problems = Vec::new();
    let registered = registered_dirs(state.image(), id.0);
    for dir in node.log_dirs.iter().filter(|dir| dir.properties().is_some()) {
        // A node's only disk gets the metadata at the next start, unless it is one of a broker's
        // other disks.
        let is_new = node.log_dirs.len() == 1
            && dir.partitions.is_empty()
            && dir.directory_id().is_some_and(|directory| !registered.contains(&directory));
        let is_for_metadata = dir.metadata_dir.is_some() || is_new;

        let identity = (id, dir.directory_id());
        for problem in run_log_dir_rules(state, identity, is_for_metadata, node.config.as_slice()) {
            // A problem in the metadata is the same for every directory, so report it once.
            if !problems.contains(&problem) {
                problems.push(problem);
            }
        }
    }
    problems
}

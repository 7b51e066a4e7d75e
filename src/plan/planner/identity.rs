//! Writes the `meta.properties` that the cluster expects of a node.

use super::Planner;
use crate::base::ids::Uuid;
use crate::base::problem::Code;
use crate::evidence::NodeIndex;
use crate::evidence::inventory::Presence;
use crate::evidence::log_dirs::MetaPropertiesError;
use crate::log::MetaProperties;
use crate::plan::FileEdit;
use itertools::Itertools as _;

impl Planner<'_> {
    /// Whether a node has the disk of another voter.
    pub(super) fn has_swapped_disks(&self) -> bool {
        self.present_nodes.iter().map(|&node| &self.cluster.nodes[node]).any(|node| {
            let mut voters = self.voters.directory_ids.iter();
            voters.any(|(id, directory)| {
                node.directory_id() == Some(*directory) && node.id() != Some(*id)
            })
        })
    }

    pub(super) fn give_blank_disk_its_identity(&mut self, index: NodeIndex) {
        if !self.has_nothing_of_value(index) {
            return;
        }
        let node = self.simulation.node(index);
        let directory = match node.meta_properties() {
            Some(file) => file.directory_id,
            None => self.voter_directory(index),
        };
        self.write_identity(index, directory);
    }

    /// Writes a `meta.properties` into each unformatted log directory of a voter that has lost all
    /// its data. We do not advise `kafka-storage.sh` here, because the wrong options would make the
    /// node a quorum of its own.
    pub(super) fn format_blank_voter(&mut self, index: NodeIndex) {
        let node = self.simulation.node(index);
        let is_blank_voter = node.is_blank() && self.present_voters().contains(&index);
        if !is_blank_voter || !self.cluster.best_node().has_records() {
            return;
        }
        let Some(cluster_id) = self.cluster.id() else { return };

        let mut edits = Vec::new();
        for (place, disk) in node.log_dirs.iter().enumerate() {
            if disk.meta_properties == Ok(None) && !disk.is_foreign() {
                // The quorum knows a voter by the directory that has its metadata.
                let directory = if place == 0 { self.voter_directory(index) } else { None };
                let lines = MetaProperties::lines_for(Some(cluster_id), node.id(), directory);
                let path = disk.path.join("meta.properties");
                edits.push(FileEdit::WriteMetaProperties { path, lines });
            }
        }
        for edit in edits {
            self.simulate_edit(index, edit);
        }
    }

    /// Rewrites a missing or truncated `meta.properties`, if the log beside it belongs to this
    /// cluster and the metadata allows only one directory ID for it.
    pub(super) fn restore_lost_identity(&mut self, index: NodeIndex) {
        let node = self.simulation.node(index);
        if node.meta_properties().is_some_and(|file| file.node_id.is_some())
            || !node.has_records()
            || !self.cluster.agrees_with_best(index)
        {
            return;
        }
        // If we merely lack the permission to read the file, it may be intact.
        let Some(disk) = node.log_dirs.first() else { return };
        if matches!(disk.meta_properties, Err(MetaPropertiesError::Unreadable(_))) {
            return;
        }

        // A truncated file may still contain the directory ID.
        let mut directory = self.voter_directory(index).or(node.directory_id());
        if directory.is_none() && !disk.partitions.is_empty() {
            let disks = self.diagnosis.outcome.nodes[index].disks.iter();
            let Ok(unseen) =
                disks.filter(|(_, presence)| *presence != Presence::Seen).at_most_one()
            else {
                return;
            };
            directory = unseen.map(|(id, _)| *id);
        }
        self.write_identity(index, directory);
    }

    /// Gives a voter's disk the directory id under which the quorum knows that voter.
    pub(super) fn give_voter_its_vote(&mut self, index: NodeIndex) {
        let node = self.simulation.node(index);
        // Another cluster's ID shows that disks were mixed up, and a new file would hide that.
        if node.cluster_id() == self.cluster.id() || self.has_nothing_of_value(index) {
            let directory = self.voter_directory(index).or(node.directory_id());
            self.write_identity(index, directory);
        }
    }

    fn voter_directory(&self, index: NodeIndex) -> Option<Uuid> {
        self.voters.directory_ids.get(&self.simulation.node(index).id()?).copied()
    }

    /// Whether a node has a single log directory, which is empty or was reformatted, while the
    /// cluster has metadata elsewhere.
    fn has_nothing_of_value(&self, index: NodeIndex) -> bool {
        let node = self.simulation.node(index);
        let [disk] = node.log_dirs.as_slice() else { return false };
        let is_reformatted = self.nodes_with_problem(Code::ReformattedVoter).contains(&index);

        // If the old disk had the only copy of some messages, the operator should look for it.
        let mut replicas = self.diagnosis.outcome.incomplete_replicas();
        let lacks_messages =
            replicas.any(|(_, replica)| replica.node == index && replica.is_certain_loss());

        (!node.has_records() || is_reformatted)
            && disk.partitions.is_empty()
            && !lacks_messages
            && self.cluster.best_node().has_records()
    }

    fn write_identity(&mut self, index: NodeIndex, directory: Option<Uuid>) {
        let node = self.simulation.node(index);
        let Some(disk) = node.log_dirs.first() else { return };
        let Some(id) = node.id() else { return };
        let Some(cluster_id) = self.cluster.id() else { return };
        let is_right = node.cluster_id() == Some(cluster_id) && node.directory_id() == directory;
        if is_right || node.uses_zookeeper() {
            return;
        }

        let lines = MetaProperties::lines_for(Some(cluster_id), Some(id), directory);
        let path = disk.path.join("meta.properties");
        self.simulate_edit(index, FileEdit::WriteMetaProperties { path, lines });
    }
}

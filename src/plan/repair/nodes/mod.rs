//! Who is in the repaired cluster: brokers, voters and their disks. Nothing may be missing without
//! the operator's word.

mod cluster_identity;
mod layout;
mod quorum;

pub(super) use cluster_identity::{check_backups, choose_cluster_id, plan_identities};
pub(super) use layout::{check_machines, choose_metadata_disks, find_preparations};

use super::{Disks, MetadataCopies, NoteCode, Notes, Reason, Refusal};
use crate::base::ids::NodeId;
use crate::evidence::NodeProfile;
use crate::history::shutdown::has_broker_files;
use crate::image::Image;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// Where a controller listens.
pub(crate) struct Endpoint {
    pub name: String,
    pub host: String,
    pub port: u16,
}

/// The nodes of the repaired cluster, by id.
#[derive(Default)]
pub(crate) struct Members {
    pub brokers: Vec<i32>,
    /// Once the quorum is planned, only the voters.
    pub controllers: Vec<i32>,
    /// Empty in a static quorum.
    pub voter_endpoints: BTreeMap<i32, Vec<Endpoint>>,
}

impl Members {
    pub(super) fn assign_roles(
        disks: &Disks<'_>,
        copies: &MetadataCopies<'_>,
        lost_nodes: &[i32],
        notes: &mut Notes,
    ) -> Result<Self, Refusal> {
        let former = FormerMembers::new(disks, copies);
        former.check_given_or_lost(disks, lost_nodes, notes)?;

        let mut members = Self::default();
        for id in disks.node_ids() {
            members.add(id, disks, &former)?;
        }
        if members.controllers.is_empty() || members.brokers.is_empty() {
            let message =
                "a cluster needs a controller and a broker, and these nodes do not include both";
            let hint = "pass the log directories of all nodes. If they are all here, add \
                 --server-properties with a file that has their node.id and process.roles";
            return Err(Reason::MissingNodeOrDisk.refuse(message, hint));
        }
        Ok(members)
    }

    fn add(&mut self, id: i32, disks: &Disks<'_>, former: &FormerMembers) -> Result<(), Refusal> {
        let has_partitions = disks.has_partitions(id);
        let mut is_broker = has_partitions
            || former.brokers.contains(&id)
            || disks.of_node(id).iter().any(|disk| has_broker_files(&disk.node.log));
        let mut is_controller = former.voters.contains(&id) || former.controllers.contains(&id);
        if let Some(file) = disks.server_properties(id).filter(|file| file.has_roles()) {
            is_broker = file.is_broker();
            is_controller = file.is_controller();
        }

        if !is_broker && (has_partitions || !is_controller) {
            let message = format!(
                "node {id} has no known role, or has partitions although it is not a broker"
            );
            let hint = "pass its current configuration with --server-properties";
            return Err(Reason::NeedsOption.refuse(message, hint));
        }
        if is_broker {
            self.brokers.push(id);
        }
        if is_controller {
            self.controllers.push(id);
        }
        Ok(())
    }
}

/// The state that shows who the voters were. Without a record or a `server.properties`, that is
/// what a node has left in `quorum-state` or in the snapshot from its formatting.
fn find_quorum_image<'a>(disks: &Disks<'a>, copies: &MetadataCopies<'a>) -> Option<&'a Image> {
    let has_config = disks.all.iter().any(|disk| disk.node.config.is_some());
    if has_config || copies.source().is_some() {
        return copies.image_with_current_voters();
    }

    let nodes = disks.all.iter().map(|disk| disk.node);
    let newest = nodes.filter(|node| !node.voter_ids().is_empty()).max_by_key(|node| {
        node.log.side_files().quorum_state.as_ref().map(|file| file.leader_epoch)
    });
    newest.map(|node| node.state().image())
}

/// The nodes that the metadata or a list of static voters names.
#[derive(Default)]
struct FormerMembers {
    brokers: BTreeSet<i32>,
    voters: BTreeSet<i32>,
    /// The nodes here that are or were controllers, even if they do not vote.
    controllers: BTreeSet<i32>,
}

impl FormerMembers {
    fn new(disks: &Disks<'_>, copies: &MetadataCopies<'_>) -> Self {
        let mut former = Self::default();
        for image in copies.images_matching_disks() {
            former.brokers.extend(image.cluster().brokers().keys());
            former.voters.extend(image.quorum().voter_ids().iter().map(|id| id.0));
        }
        if let Some(image) = find_quorum_image(disks, copies) {
            former.voters.extend(image.quorum().voter_ids().iter().map(|id| id.0));
        }
        if let Some(image) = copies.source_image() {
            former.controllers.extend(disks.node_ids());
            former
                .controllers
                .retain(|&id| NodeProfile::from_metadata(image, NodeId(id)).is_controller);
        }
        for file in disks.node_ids().into_iter().filter_map(|id| disks.server_properties(id)) {
            former.voters.extend(file.static_voters().into_iter().flatten());
        }
        former
    }

    fn check_given_or_lost(
        &self,
        disks: &Disks<'_>,
        lost_nodes: &[i32],
        notes: &mut Notes,
    ) -> Result<(), Refusal> {
        let given = disks.node_ids();
        let all = &self.brokers | &self.voters;
        let missing =
            all.iter().filter(|id| !given.contains(id) && !lost_nodes.contains(id)).join(", ");
        if !missing.is_empty() {
            if let Some(path) = disks.unidentified_copies.first() {
                let message = format!(
                    "no meta.properties shows which node {} is, and these nodes are missing: \
                     {missing}",
                    path.display()
                );
                let hint = "pass each node's complete log directories, with its \
                     server.properties next to them. For a node that will never return, use \
                     --lost-node ID";
                return Err(Reason::MissingNodeOrDisk.refuse(message, hint));
            }

            let message = format!("the log directories of these nodes are missing: {missing}");
            let hint = "pass them too, since they may have the newest data. For a replacement \
                 node, pass its formatted log directory. For a node that will never return, use \
                 --lost-node ID";
            return Err(Reason::MissingNodeOrDisk.refuse(message, hint));
        }

        for id in lost_nodes {
            if given.contains(id) {
                let message = format!("node {id} is declared lost, but its log directory is here");
                let hint = "remove either the option or the directory";
                return Err(Reason::InvalidOption.refuse(message, hint));
            }
            let detail = if all.contains(id) { "" } else { "no metadata has this ID" };
            notes.add(NoteCode::LostNode, format!("node {id}"), detail);
        }
        Ok(())
    }
}

//! The `server.properties` files that belong to no node. Kafka may be started with any of them.

use super::Collector;
use super::configs::{has_registered_address, is_addressed_like, is_registered, is_unused_example};
use super::places::full_path;
use crate::base::ids::NodeId;
use crate::evidence::{Cluster, Node};
use crate::kafka::configs::BOOTSTRAP_SERVERS_KEY;
use crate::kafka::hosts::is_wildcard;
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::source::Storage;
use itertools::Itertools as _;
use std::path::{Path, PathBuf};

/// Where Kafka's distributions and images have the file, relative to the folder of a log directory.
const USUAL_PLACES: [&str; 3] =
    ["server.properties", "config/server.properties", "config/kraft/server.properties"];

impl Collector<'_> {
    /// Adds the files beside the nodes to the unused ones, since a search of only the log
    /// directories has not seen them. `given` are those that were passed for any node.
    pub(super) fn add_configs_beside(&mut self, nodes: &[Node], given: &[ServerProperties]) {
        let mut paths = Vec::new();
        for node in nodes.iter().filter(|node| !node.log_dirs.is_empty()) {
            let storage = node.log.storage();
            let Some(folder) = storage.parent(node.path()) else { continue };
            let places = USUAL_PLACES.iter().map(|name| folder.join(name));
            paths.extend(places.filter(|path| storage.is_file(path)));
        }

        let claimed = nodes.iter().flat_map(|node| &node.config);
        let known = Vec::from_iter(claimed.chain(given).chain(&self.unused_configs));
        let mut found = self.load_other_configs(&paths, &known);
        self.unused_configs.append(&mut found);
    }

    /// Gives each cluster the files that one of its nodes may run with, although they were not used
    /// for it. The `replacements` were given, and have taken the place of a file that was found.
    pub(super) fn assign_unclaimed_configs(
        &self,
        clusters: &mut [Cluster],
        replacements: &[ServerProperties],
    ) {
        let all_nodes = Vec::from_iter(clusters.iter().flat_map(|it| it.nodes.iter().cloned()));
        let all_nodes = Vec::from_iter(all_nodes.iter().map(|node| &**node));

        for cluster in clusters {
            let current = cluster.one_copy_per_node().into_iter();
            let current = Vec::from_iter(current.map(|index| &*cluster.nodes[index]));
            let is_for_lacking_node = |file: &ServerProperties| {
                current.iter().any(|it| it.config.is_none() && may_run_with(cluster, it, file))
            };

            let mut unclaimed = Vec::new();
            for file in replacements.iter().chain(&cluster.other_configs) {
                if is_for_lacking_node(file) {
                    unclaimed.push(file.clone());
                }
            }
            for file in &self.unused_configs {
                let has_example_dir = is_unused_example(file, all_nodes.iter().copied());
                let is_example = has_example_dir && has_example_identity(file);
                if (!has_example_dir && is_for_lacking_node(file))
                    || self.is_in_reach(file, is_example, &current, &all_nodes)
                {
                    unclaimed.push(file.clone());
                }
            }
            cluster.ignored_configs =
                unclaimed.into_iter().unique_by(|it| it.path.clone()).collect();
        }
    }

    /// Whether a file has the usual name, and one of the nodes closest to it is among the `current`
    /// ones. Kafka is usually started with that file, whatever it says.
    fn is_in_reach(
        &self,
        file: &ServerProperties,
        is_example: bool,
        current: &[&Node],
        all_nodes: &[&Node],
    ) -> bool {
        if !file.path.ends_with("server.properties") {
            return false;
        }

        let place = full_path(&Storage::Disk, &file.path);
        let closest = all_nodes.iter().max_set_by_key(|node| count_shared_folders(&place, node));
        let is_in_one_folder = closest.iter().map(|node| node.id()).all_equal();
        current.iter().any(|node| {
            let is_close = closest.iter().any(|other| std::ptr::eq(**other, *node));
            let may_be_used = match &node.config {
                // Whoever names a file with --server-properties has said which one the node uses.
                Some(used) => {
                    !is_example && self.given_configs.iter().all(|it| it.path != used.path)
                }
                None => !is_example || is_in_one_folder,
            };
            is_close && may_be_used
        })
    }
}

/// Whether a file still has the ID and the addresses of one of Kafka's examples. One that has only
/// kept their `log.dirs` was written for a node.
pub(super) fn has_example_identity(file: &ServerProperties) -> bool {
    let keys = ["listeners", "advertised.listeners", STATIC_VOTERS_KEY, BOOTSTRAP_SERVERS_KEY];
    let mut addresses = keys.into_iter().flat_map(|key| file.addresses(key));
    file.node_id().is_some_and(|id| (0..=2).contains(&id))
        && addresses.all(|(_, host, port)| {
            (host.is_empty() || host == "localhost") && [9092, 9093].contains(&port)
        })
}

pub(super) fn count_shared_folders(file: &Path, node: &Node) -> usize {
    let dir: PathBuf = full_path(node.log.storage(), node.path());
    file.iter().zip(&dir).take_while(|(one, other)| one == other).count()
}

fn may_run_with(cluster: &Cluster, node: &Node, file: &ServerProperties) -> bool {
    let Some(named) = file.node_id() else { return file.has_roles() };
    let image = cluster.best_node().state().image();
    if node.id().is_some_and(|id| id.0 == named || is_addressed_like(file, id, image)) {
        return true;
    }

    // A file with the ID of a peer may have been copied from it.
    if cluster.nodes.iter().any(|peer| peer.id() == Some(NodeId(named))) {
        return !has_registered_address(file, image, named);
    }

    // Any other ID is that of another or a retired node, or a typo. Only a host can tell.
    let mut voters = image.quorum().voter_history().iter().flat_map(|set| &set.voters);
    let is_known = is_registered(file, image) || voters.any(|voter| voter.id.0 == named);
    let mut listeners = file.addresses("listeners").chain(file.addresses("advertised.listeners"));
    !is_known && listeners.all(|(_, host, _)| is_wildcard(host))
}

//! The `server.properties` that a search finds for nodes whose directories are not here, such as
//! those of the brokers beside a copy of one controller.

use super::configs::{
    has_registered_address, is_registered, is_unused_example, registered_addresses,
};
use super::places::full_path;
use super::unclaimed::{count_shared_folders, has_example_identity};
use crate::base::ids::NodeId;
use crate::evidence::Cluster;
use crate::kafka::hosts::is_wildcard;
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::log::{BUNDLED_OTHER_NODE_PREFIX, ServerProperties, file_name};
use crate::source::Storage;
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// Gives each cluster those of the `found` files that are for its other nodes, and returns the rest.
/// Different files for one node are not used, since any of them may be a leftover.
pub(super) fn adopt_configs(
    clusters: &mut [Cluster],
    mut found: Vec<ServerProperties>,
) -> Vec<ServerProperties> {
    let is_only = clusters.len() == 1;
    for cluster in clusters {
        let known = cluster.files(&[]);
        // The bundles of several nodes may each have the files of all.
        found
            .retain(|file| !is_bundled(file) || !known.iter().any(|it| has_same_configs(it, file)));

        let mut files_by_id: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let is_wanted = |file: &mut ServerProperties| {
            known.iter().all(|it| it.node_id() != file.node_id())
                && is_for_absent_node(file, cluster, is_only)
        };
        for file in found.extract_if(.., is_wanted) {
            files_by_id.entry(file.node_id()).or_default().push(file);
        }

        for mut files in files_by_id.into_values() {
            if files.iter().tuple_windows().all(|(one, other)| has_same_configs(one, other)) {
                cluster.other_configs.push(files.swap_remove(0));
            } else {
                cluster.rival_configs.append(&mut files);
            }
        }
    }
    found
}

fn is_for_absent_node(file: &ServerProperties, cluster: &Cluster, is_only_cluster: bool) -> bool {
    let Some(id) = file.node_id() else { return false };
    let is_here = cluster.nodes.iter().any(|node| node.id() == Some(NodeId(id)));
    if !is_bundled(file) && (is_here || is_example(file, cluster)) {
        return false;
    }
    if is_beside_older_copy(file, cluster) {
        return false;
    }

    // A file does not name its cluster.
    let image = cluster.best_node().state().image();
    if !is_only_cluster {
        return has_registered_address(file, image, id);
    }
    // A file from before a migration has no roles either.
    let is_excerpt_of_broker = !file.has_roles()
        && file.get("zookeeper.connect").is_none()
        && image.cluster().brokers().contains_key(&id);
    let has_role = is_registered(file, image) || is_excerpt_of_broker;
    is_bundled(file) || (has_role && !is_of_other_host(file, cluster))
}

/// Whether a file names hosts, and the absent node with its ID has registered none of them. Most
/// clusters use the same few IDs.
pub(super) fn is_of_other_host(file: &ServerProperties, cluster: &Cluster) -> bool {
    let Some(id) = file.node_id() else { return false };
    let keys = ["advertised.listeners", "listeners"];
    if cluster.nodes.iter().any(|node| node.id() == Some(NodeId(id)))
        || keys.into_iter().any(|key| is_masked_or_from_provider(file.get(key)))
    {
        return false;
    }

    let [advertised, bound] = keys.map(|key| Vec::from_iter(file.addresses(key).map(|it| it.1)));
    let announced = if advertised.is_empty() { &bound } else { &advertised };
    if announced.is_empty() || announced.iter().any(|host| is_wildcard(host)) {
        return false;
    }

    let image = cluster.best_node().state().image();
    let registered = registered_addresses(image, id);
    let is_in_file = |known: &str| {
        let mut hosts = advertised.iter().chain(&bound);
        hosts.any(|host| host.trim_matches(['[', ']']).eq_ignore_ascii_case(known))
    };
    !registered.is_empty() && !registered.iter().any(|(known, _)| is_in_file(known))
}

/// Whether the copies nearest to a file are all of nodes that have a newer one elsewhere.
fn is_beside_older_copy(file: &ServerProperties, cluster: &Cluster) -> bool {
    let current = cluster.one_copy_per_node();
    let is_older = |index: usize| {
        let id = cluster.nodes[index].id();
        !current.contains(&index) && current.iter().any(|&other| cluster.nodes[other].id() == id)
    };
    if !cluster.node_indexes().any(is_older) {
        return false;
    }
    let place = full_path(&Storage::Disk, &file.path);
    let closeness = |index: &usize| count_shared_folders(&place, &cluster.nodes[*index]);
    cluster.node_indexes().max_set_by_key(closeness).into_iter().all(is_older)
}

/// Whether it is one of the files that come with Kafka, and that no node here uses.
pub(super) fn is_example(file: &ServerProperties, cluster: &Cluster) -> bool {
    is_unused_example(file, cluster.nodes.iter().map(|node| &**node)) && has_example_identity(file)
}

/// Whether `bundle` has already taken it for the file of another node.
pub(super) fn is_bundled(file: &ServerProperties) -> bool {
    file_name(&file.path).starts_with(BUNDLED_OTHER_NODE_PREFIX)
}

fn has_same_configs(one: &ServerProperties, other: &ServerProperties) -> bool {
    one.entries().eq(other.entries())
}

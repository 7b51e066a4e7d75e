//! Reports a `server.properties` that may be a node's own, but names another one.

use crate::base::error::Location;
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::base::text::{MAX_LISTED, join_and, join_examples};
use crate::diagnosis::{Cause, Scope};
use crate::evidence::{Cluster, Node, NodeIndex, has_registered_address, is_addressed_like};
use crate::log::ServerProperties;
use itertools::Itertools as _;

pub(super) fn check_unmatched_configs(cluster: &Cluster) -> Vec<Cause> {
    let mut causes =
        Vec::from_iter(cluster.node_indexes().filter_map(|it| check_node(cluster, it)));
    causes.extend(check_shared_id(cluster));
    causes
}

/// The files do not show which of the two readings is true, so this advises no edit.
fn check_node(cluster: &Cluster, index: NodeIndex) -> Option<Cause> {
    let node = &cluster.nodes[index];
    let file = node.unmatched_config.as_ref().or_else(|| find_file_given_to_peer(cluster, node))?;
    let named = file.node_id()?;
    let owner = node.id()?;

    let summary = format!(
        "server.properties has node.id={named}, but the log directory belongs to node {owner}"
    );
    let fix = Fix::new(format!(
        "check which host the file is from, and pass the file that node {owner} runs with"
    ));
    let problem = Problem::new(Code::SERVER_PROPERTIES, Location::file(&*file.path), summary)
        .severity(Severity::Warning)
        .note(format!(
            "Either they are from different nodes, or node {owner} runs with this file and Kafka \
             would refuse to start."
        ));
    let problem = problem.about_setting("node.id").fix(fix);
    Some(Cause::new(problem, Scope::Node, [index]))
}

/// A file that a peer got by its ID, although it has this node's address and this node has no
/// other file that does.
fn find_file_given_to_peer<'a>(cluster: &'a Cluster, node: &Node) -> Option<&'a ServerProperties> {
    let id = node.id()?;
    let image = cluster.best_node().state().image();
    if let Some(own) = &node.config
        && has_registered_address(own, image, id.0)
    {
        return None;
    }

    let mut files = cluster.nodes.iter().filter_map(|peer| peer.config.as_ref());
    files.find(|file| {
        // `check_shared_id` reports those.
        let is_ignored = cluster.ignored_configs.iter().any(|it| it.path == file.path);
        !is_ignored && is_addressed_like(file, id, image)
    })
}

/// Two files with one ID may just be a file and its backup, unless one of them has the address of
/// a node that has no file.
fn check_shared_id(cluster: &Cluster) -> Option<Cause> {
    let files = &cluster.ignored_configs;
    let ids = Vec::from_iter(files.iter().filter_map(ServerProperties::node_id));
    let shared = *ids.iter().duplicates().next()?;

    let sharing = Vec::from_iter(files.iter().filter(|file| file.node_id() == Some(shared)));
    let image = cluster.best_node().state().image();
    let mut lacking = cluster.one_copy_per_node();
    lacking.retain(|&index| {
        let node = &cluster.nodes[index];
        let Some(id) = node.id() else { return false };
        node.config.is_none()
            && !ids.contains(&id.0)
            && sharing.iter().any(|file| is_addressed_like(file, id, image))
    });
    if lacking.is_empty() {
        return None;
    }

    let location = Location::file(&*sharing.last()?.path);
    let paths = Vec::from_iter(sharing.iter().map(|file| file.path.display()));
    let examples = join_examples(&paths);
    let summary = format!("no file has the node's ID, but node.id is {shared} in {examples}");
    let fix = Fix::new("check which host each file is from, and pass one file per node");
    let mut problem = Problem::new(Code::SERVER_PROPERTIES, location, summary)
        .severity(Severity::Warning)
        .note("Kafka would refuse to start a node whose file has the ID of another.");
    if paths.len() > MAX_LISTED {
        problem = problem.note(format!("The files are {}.", join_and(&paths)));
    }
    Some(Cause::new(problem.about_setting("node.id").fix(fix), Scope::Node, lacking))
}

//! Reports a `server.properties` that came with a node, but names another one.

use crate::base::error::Location;
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::diagnosis::{Cause, Scope};
use crate::evidence::Cluster;

/// The files do not show which of the two readings is true, so this advises no edit.
pub(super) fn check_unmatched_config(cluster: &Cluster) -> Option<Cause> {
    let node = cluster.best_node();
    let file = node.unmatched_config.as_ref()?;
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
    Some(Cause::new(problem, Scope::Node, [cluster.best_node_index]))
}

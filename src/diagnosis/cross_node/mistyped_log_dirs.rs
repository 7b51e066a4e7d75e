//! Finds a `server.properties` that misses its node's directory by the last name of the path.

use crate::base::error::Location;
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::diagnosis::{Cause, Scope};
use crate::evidence::{Cluster, Node};
use crate::source::Storage;
use std::path::Path;

/// A copy is elsewhere than its file says, so that proves nothing. But a directory right beside
/// the configured one is on the node's own host, where the configured one has to exist.
pub(super) fn check_log_dirs_exist(cluster: &Cluster) -> Vec<Cause> {
    let mut causes = Vec::new();
    for index in cluster.one_copy_per_node() {
        if let Some(problem) = check_node(&cluster.nodes[index]) {
            causes.push(Cause::new(problem, Scope::Node, [index]));
        }
    }
    causes
}

fn check_node(node: &Node) -> Option<Problem> {
    let file = node.config.as_ref()?;
    // If any directory is in place, the simulated startup has looked for the others.
    if node.is_in_place() || node.is_loose() || node.log.storage().archive().is_some() {
        return None;
    }

    let place = Storage::Disk.canonical(node.path());
    let mut configured = file.metadata_and_log_dirs().into_iter();
    let missing = configured.find(|dir| is_beside(dir, &place) && !Storage::Disk.is_dir(dir))?;

    let summary = format!(
        "server.properties names the log directory {}, which does not exist",
        missing.display()
    );
    let fix = Fix::new(format!("change that path to {}", place.display()));
    let problem = Problem::new(Code::SERVER_PROPERTIES, Location::file(&*file.path), summary)
        .severity(Severity::Warning)
        .kafka_behavior("Kafka would not find the node's files.");
    Some(problem.about_setting("log.dirs").fix(fix.when("if these are the node's current files")))
}

fn is_beside(configured: &Path, place: &Path) -> bool {
    let parent = configured.parent().map(|dir| Storage::Disk.canonical(dir));
    configured.is_absolute() && parent.as_deref() == place.parent()
}

//! What this user may not read. It comes first, because everything else was concluded without it.

use crate::base::error::Location;
use crate::base::problem::{Code, Fix, Problem};
use crate::base::text::{Thousands, counted};
use crate::diagnosis::{Cause, Scope};
use crate::evidence::Cluster;

pub(crate) fn check_denied_paths(cluster: &Cluster, of_nodes: &[Cause]) -> Option<Cause> {
    // If Kafka's user may not read a file either, another user is no cure.
    let mut paths = cluster.denied_paths.clone();
    for problem in of_nodes.iter().flat_map(Cause::problems) {
        if matches!(problem.code, Code::WrongOwner | Code::WrongMode)
            && let Some(path) = &problem.location.file
        {
            paths.remove(&**path);
        }
    }
    let (path, denied) = paths.pop_first()?;

    let mut summary = format!("cannot read {}: {denied}", path.display());
    if !paths.is_empty() {
        let others = counted(Thousands(paths.len() as u64), "more path", "more paths");
        summary += &format!(", and {others}");
    }
    let problem = Problem::new(Code::NotPermitted, Location::file(path), summary);
    let mut cause = Cause::new(problem.fix(Fix::new(denied.advice())), Scope::Node, []);
    cause.summary_names_nodes = true;
    Some(cause)
}

//! The metadata of a dead node is no answer about the cluster that runs on without it.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::HumanTime;
use crate::evidence::Cluster;
use crate::log::ServerProperties;

/// The doubt of an answer about the latest state, if that ends with the log of a dead node. What
/// the answer has found stands. The `given` files may be those of any nodes.
pub(crate) fn find_doubt(cluster: &Cluster, given: &[ServerProperties]) -> Option<Caveat> {
    let node = cluster.dead_node_at_end(given)?;
    let name = node.id().map_or("this node".to_owned(), |id| format!("node {id}"));
    let end = node.last_record_time().map(|time| HumanTime(time).to_string());
    let end = end.as_deref().unwrap_or("its last record");
    let summary = format!(
        "{name} is not running, so any change after {end} is unknown. Pass a running node, or ask \
         about an earlier time"
    );
    Some(Caveat::doubt(CaveatCode::DeadNode, summary))
}

/// Like [`find_doubt`], but only a remark unless the question is a gate.
pub(crate) fn find_caveat(
    cluster: &Cluster,
    given: &[ServerProperties],
    is_gate: bool,
) -> Option<Caveat> {
    Some(Caveat { is_doubt: is_gate, ..find_doubt(cluster, given)? })
}

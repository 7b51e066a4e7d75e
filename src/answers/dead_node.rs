//! The metadata of a dead node is no answer about the cluster that runs on without it.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::HumanTime;
use crate::evidence::{Cluster, Node};
use crate::log::ServerProperties;

/// The doubt of an answer that is read from the end of this node's log, if the node is dead. What
/// the answer has found stands. The `given` files may be those of any nodes.
pub(crate) fn find_doubt(
    cluster: &Cluster,
    node: &Node,
    given: &[ServerProperties],
) -> Option<Caveat> {
    if !cluster.may_have_outlived(node, given) {
        return None;
    }

    let name = node.id().map_or("this node".to_owned(), |id| format!("node {id}"));
    let end = node.last_record_time().map(|time| HumanTime(time).to_string());
    let end = end.as_deref().unwrap_or("its last record");
    let summary = format!(
        "{name} is not running, so any change after {end} is unknown. Pass a running node, or ask \
         about an earlier time"
    );
    Some(Caveat::doubt(CaveatCode::DeadNode, summary))
}

//! The proof that Kafka would start on the files that were checked, and on no others that were
//! seen with them.

use super::{MissingProof, Proven};
use crate::base::text::{ShortForm, join_and};
use crate::evidence::{Cluster, Fit, Node, NodeIndex, PackedDoubt};
use crate::predict::UnknownReason;

/// Every `server.properties` and `meta.properties` belongs to exactly one node, and each node has
/// one copy that Kafka would use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Inputs(());

pub(super) fn prove_inputs(cluster: &Cluster) -> Proven<Inputs> {
    check_configs(cluster)?;
    check_meta_properties(cluster)?;
    check_copies(cluster)?;
    check_links(cluster)?;
    Ok(Inputs(()))
}

fn nodes_where(cluster: &Cluster, is_wanted: impl Fn(&Node) -> bool) -> Vec<NodeIndex> {
    let mut nodes = cluster.one_copy_per_node();
    nodes.retain(|&index| is_wanted(&cluster.nodes[index]));
    nodes
}

fn check_configs(cluster: &Cluster) -> Proven<()> {
    let doubt = MissingProof::new(UnknownReason::IgnoredConfigs);
    if !cluster.ignored_configs.is_empty() {
        let paths = Vec::from_iter(cluster.ignored_configs.iter().map(|file| file.path.display()));
        let list = ShortForm::of_examples(&paths);
        let entry = format!("whether a node runs with {}", list.full());
        return Err(doubt.listed_as(entry).with_list(list).settled_by(format!(
            "pass each node's file with --server-properties, or move away those that no node \
             uses: {}",
            join_and(&paths)
        )));
    }

    let packed = nodes_where(cluster, |node| node.was_packed_with(PackedDoubt::IgnoredConfig));
    if packed.is_empty() {
        return Ok(());
    }
    let nodes = cluster.node_names(&packed);
    Err(doubt
        .listed_as(format!("a server.properties that the bundle of {nodes} has left out"))
        .settled_by(format!("bundle {nodes} again with --server-properties")))
}

fn check_meta_properties(cluster: &Cluster) -> Proven<()> {
    let doubt = MissingProof::new(UnknownReason::LooseMetaProperties);
    if let Some(dir) = cluster.loose_meta_properties.first().and_then(|file| file.parent()) {
        return Err(doubt.settled_by(format!(
            "move the backups out of {} if Kafka uses it as a log directory. Otherwise, pass only \
             the folders in it",
            dir.display()
        )));
    }

    let packed =
        nodes_where(cluster, |node| node.was_packed_with(PackedDoubt::LooseMetaProperties));
    if packed.is_empty() {
        return Ok(());
    }
    let nodes = cluster.node_names(&packed);
    Err(doubt.settled_by(format!("bundle only the directories in log.dirs of {nodes}")))
}

/// Of two copies of a node, only a lock or the configured path shows which one Kafka opens. A copy
/// without an identity may be that of any node.
fn check_copies(cluster: &Cluster) -> Proven<()> {
    let nodes = nodes_where(cluster, |node| {
        let mut others = cluster.nodes.iter().filter(|other| !std::ptr::eq(&***other, node));
        let has_rival = others
            .any(|other| !other.is_loose() && other.id().is_none_or(|id| node.id() == Some(id)));
        has_rival && !node.is_running() && !is_original(node)
    });
    if nodes.is_empty() {
        return Ok(());
    }
    Err(MissingProof::new(UnknownReason::SeveralCopies)
        .because(format!("you passed several copies of {}", cluster.node_names(&nodes)))
        .settled_by("pass only the directories in log.dirs"))
}

fn is_original(node: &Node) -> bool {
    let mut fits = node.log_dirs.iter().map(|disk| disk.place.as_ref().map(|place| place.fit));
    !node.log_dirs.is_empty() && fits.all(|fit| fit == Some(Fit::Original))
}

/// On the node, such a link may lead to a directory, which stops a broker.
fn check_links(cluster: &Cluster) -> Proven<()> {
    let nodes = nodes_where(cluster, Node::may_lack_link_targets);
    if nodes.is_empty() {
        return Ok(());
    }
    let nodes = cluster.node_names(&nodes);
    Err(MissingProof::new(UnknownReason::UnreadablePaths)
        .because(format!("a link in a log directory of {nodes} leads out of this copy"))
        .listed_as(format!("where the links in the log directories of {nodes} lead"))
        .settled_by("run `kraftlens bundle` on the node itself"))
}

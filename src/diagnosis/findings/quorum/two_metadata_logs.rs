use super::duplicate_node_id::pairs_with_one_id;
use crate::base::problem::StartupEffect;
use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::registered_dirs;

/// A node with a metadata log in two of its log directories.
#[derive(Clone, Debug, PartialEq)]
pub struct TwoMetadataLogs {
    /// The node's ID.
    pub id: NodeId,
    /// The log that was left behind.
    pub older: NodeIndex,
    /// The log to keep.
    pub newer: NodeIndex,
}

impl QuorumCheck for TwoMetadataLogs {
    fn find(ClusterFacts { cluster, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let mut pairs = pairs_with_one_id(cluster);
        pairs.retain(|&(id, copies)| are_disks_of_one_node(cluster, id, copies));
        pairs.into_iter().map(|(id, [older, newer])| Self { id, older, newer }).collect()
    }
}

/// Whether two copies with one node ID are different log directories of that node.
pub(super) fn are_disks_of_one_node(cluster: &Cluster, id: NodeId, copies: [NodeIndex; 2]) -> bool {
    let [older, newer] = copies.map(|node| &cluster.nodes[node]);
    if older.directory_id() == newer.directory_id() || cluster.has_taken_id(copies[0]) {
        return false;
    }

    // Kafka goes by the name, so an empty metadata directory stops it too.
    let registered = registered_dirs(newer.state().image(), id.0);
    let mut ids = [older, newer].into_iter().filter_map(|node| node.directory_id());
    let are_registered = ids.all(|directory| registered.contains(&directory));
    are_registered || (cluster.one_copy_per_node().len() == 1 && older.has_records())
}

impl Report for TwoMetadataLogs {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::TwoMetadataLogs,
        help(
            "metadata.log.dir was changed, and the old metadata directory was left behind.",
            REFUSES_TO_START,
            "Keep the newer one in metadata.log.dir. Move only the other __cluster_metadata-0 \
             elsewhere.",
        )
        .editing_files(),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.older]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = format!(
            "node {} has two metadata directories, and the newer one is in {}",
            self.id,
            cluster.path_label(self.newer)
        );
        let path = cluster.path_on_node(cluster.nodes[self.newer].path()).display();
        problem_of_nodes(Code::TwoMetadataLogs, cluster, &[self.older], summary)
            .startup_effect(
                StartupEffect::Refuses,
                "Kafka would refuse to start while there is a metadata log outside \
                 metadata.log.dir.",
            )
            .fix(Fix::new(format!("make sure that metadata.log.dir points to {path}")))
    }
}

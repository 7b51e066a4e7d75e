use crate::diagnosis::findings::framework::*;
use crate::diagnosis::subjects;
use crate::evidence::Node;
use crate::model::nodes::quorum_routes::{QuorumRoutes, Reach, Route};

/// Nodes that wait to join a dynamic quorum, and look for it only among themselves.
#[derive(Clone, Debug, PartialEq)]
pub struct NoFirstVoter {
    /// All nodes.
    pub nodes: Vec<NodeIndex>,
}

impl NoFirstVoter {
    /// A single node that bootstraps from itself counts too.
    pub(in crate::diagnosis) fn find(facts: &ClusterFacts<'_>) -> Option<Self> {
        let cluster = facts.cluster;
        if !facts.voters.ids.is_empty() || !cluster.nodes.iter().all(|it| has_only_waited(it)) {
            return None;
        }

        let files = cluster.server_properties(&[]);
        let routes = QuorumRoutes::new(cluster.best_node().state().image(), &files);
        let is_here = |id: &i32| cluster.nodes.iter().any(|node| node.id() == Some(NodeId(*id)));
        for node in &cluster.nodes {
            // Any other address may be that of a quorum that these nodes are about to join.
            let list = routes.bootstrap_list(node.config.as_ref()?);
            let Reach::Voters(reached) = routes.reach(&list) else { return None };
            if list.is_static || list.routes.iter().any(Route::is_wrong) {
                return None;
            }
            if !reached.iter().all(is_here) {
                return None;
            }
        }
        Some(Self { nodes: cluster.one_copy_per_node() })
    }
}

/// Whether a node was started, and has never heard of a leader.
fn has_only_waited(node: &Node) -> bool {
    // A file that is damaged or unreadable may have the voters.
    if node.defects().max_severity() > Some(Severity::Info) {
        return false;
    }

    let state = node.log.side_files().quorum_state.as_ref();
    !node.has_records() && state.is_some_and(|it| it.leader_id.0 < 0 && it.leader_epoch.0 == 0)
}

impl Report for NoFirstVoter {
    const SCOPE: Scope = Scope::Quorum;

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = "none of the servers in controller.quorum.bootstrap.servers is a voter, so \
                       no leader can be elected";
        let find_disks = Fix::new(
            "find the voters' original log directories, which are missing here. Do not format \
             anything",
        );
        let first = cluster.node_ids(&self.nodes).into_iter().next();
        let name = first.map_or("one controller".to_owned(), |id| format!("controller {id}"));
        let stop = Fix::stop(Downtime::OutOfService, first, format!("stop {name}"));
        let format = Fix::new(
            "empty its log directory, and format it again with --standalone and the same cluster ID",
        );
        let start = Fix::start(first, format!("start {name}. The others can then join it"));
        let if_new = "if this cluster is new, and has no data to lose";

        let image = cluster.best_node().state().image();
        let mut problem =
            problem_of_nodes(Code::NO_VOTERS, cluster, &self.nodes, summary.to_owned());
        for id in cluster.node_ids(&self.nodes) {
            problem = problem.about(subjects::from_node(id, image));
        }
        problem
            .severity(Severity::Error)
            .fix(find_disks.when("if this cluster has worked before"))
            .fix(stop.dangerous(if_new))
            .fix(format.dangerous(if_new))
            .fix(start.dangerous(if_new))
    }
}

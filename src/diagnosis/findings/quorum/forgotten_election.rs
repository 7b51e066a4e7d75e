use crate::diagnosis::findings::framework::*;
use crate::evidence::{Node, RunState};

/// A voter that was the last leader, and whose quorum-state no longer shows that.
#[derive(Clone, Debug, PartialEq)]
pub struct ForgottenElection {
    /// That voter.
    pub node: NodeIndex,
    /// Whether the quorum has no majority without it.
    pub is_needed: bool,
}

impl QuorumCheck for ForgottenElection {
    fn find(ClusterFacts { cluster, voters, election, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        // Running nodes may have been read before and after an election.
        if cluster.nodes.iter().any(|node| node.run_state() == RunState::Running) {
            return Vec::new();
        }

        let mut all = Vec::new();
        for index in election.voting_nodes() {
            // A lost log and an unreadable file are problems of their own.
            let node = &cluster.nodes[index];
            let Some(dir) = node.log.dir() else { continue };
            let is_unreadable = node.log.side_files().quorum_state.is_none()
                && node.log.storage().is_file(&dir.join("quorum-state"));
            if node.has_records()
                && !is_unreadable
                && !is_earlier_bundle_of_trail(cluster, node)
                && !election.forgotten_followers(index).is_empty()
            {
                all.push(Self { node: index, is_needed: voters.ids.len() <= voters.majority() });
            }
        }
        all
    }
}

/// The bundles of a trail are from different times, so one may simply predate an election. Its
/// quorum-state then fits its log.
fn is_earlier_bundle_of_trail(cluster: &Cluster, node: &Node) -> bool {
    let (last_epoch, _) = node.log_end();
    let state = node.log.side_files().quorum_state.as_ref();
    cluster.is_series()
        && node.bundled_at.is_some()
        && node.bundled_at < cluster.best_node().bundled_at
        && state.is_some_and(|state| state.leader_epoch >= last_epoch)
}

impl Report for ForgottenElection {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::ForgottenElection,
        help(
            "The last leader's quorum-state file was removed, or restored from a backup.",
            "The node stops if another voter names it as the leader.",
            "Do not start it until the other voters have a leader.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = format!(
            "{} was the last leader, but its quorum-state is missing or predates that election",
            cluster.node_name(self.node)
        );
        problem_of_nodes(Code::ForgottenElection, cluster, &[self.node], summary)
            .severity(if self.is_needed { Severity::Error } else { Severity::Warning })
            .kafka_behavior("The node could stop when another voter names it as the leader.")
    }
}

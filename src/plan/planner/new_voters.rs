//! Plans the first startup of a static quorum with a new list of voters.

use super::Planner;
use crate::base::problem::Fix;
use crate::base::text::{join_all_with_noun, join_and};
use crate::diagnosis::voter_changes::is_rolling_change;
use crate::evidence::{Cluster, NewVoterList, NodeIndex};
use crate::log::STATIC_VOTERS_KEY;
use crate::plan::{Action, FileEdit, Step};
use crate::predict::Verdict;

/// The new list of voters, unless the cluster can change over to it one node at a time.
pub(super) fn find_list_to_plan(cluster: &Cluster) -> Option<NewVoterList> {
    let list = cluster.new_voter_list()?;
    let image = cluster.best_node().state().image();
    let is_rolling = is_rolling_change(image, &[&cluster.voters().ids, &list.voters.ids]);
    if is_rolling && !list.has_empty_majority { None } else { Some(list) }
}

impl Planner<'_> {
    /// Whether no startup can be planned until every node is seen to have the new list.
    pub(super) fn awaits_new_list(&self) -> bool {
        self.new_list.as_ref().is_some_and(|list| !list.is_on_all_nodes)
    }

    /// Removes each `quorum-state` with the old list, on which Kafka before 3.9 does not start.
    pub(super) fn forget_old_list(&mut self) {
        let Some(list) = &self.new_list else { return };
        for node in list.stale_nodes.clone() {
            if let Some(dir) = self.simulation.node(node).metadata_dir() {
                let paths = vec![dir.join("quorum-state")];
                self.simulate_edit(node, FileEdit::MoveAway { paths });
            }
        }
    }

    /// Adds just enough new voters to `voters` to make a majority. A leader then needs every vote,
    /// so it has the newest log. Unlike a voter that has lost its disk, a new one has never
    /// acknowledged a record.
    // Checked with Kafka 3.7.1 and 4.4.0: tests/judges/live/advice/starts.py.
    pub(super) fn fill_with_newcomers(&self, mut voters: Vec<NodeIndex>) -> Vec<NodeIndex> {
        let Some(list) = &self.new_list else { return voters };
        let missing = self.voters.majority().saturating_sub(voters.len());
        voters.extend(list.newcomers.iter().take(missing));
        voters.sort_unstable();
        voters
    }

    /// Starts all nodes at once, if the files need no repair and any leader will do.
    pub(super) fn start_with_new_list(&mut self) {
        if self.verdict.as_ref().is_some_and(Verdict::loses_nothing)
            && self.diagnosis.outcome.is_intact()
        {
            self.push(Action::Start { nodes: self.nodes_to_start() }, None);
        }
    }

    /// A broker cannot reach a leader that it does not list.
    pub(super) fn pass_new_list_to_absent_brokers(&mut self) {
        if self.new_list.is_none() {
            return;
        }
        let brokers = self.absent_brokers(self.cluster.best_node().state().image());
        if brokers.is_empty() {
            return;
        }
        let instruction = format!(
            "make sure that {STATIC_VOTERS_KEY} also lists {} on {}. A broker that still runs with \
             the old list needs a restart. Before Kafka 3.9, also delete its quorum-state file \
             while it is down",
            join_and(&self.voters.ids),
            join_all_with_noun("broker", &brokers)
        );
        self.plan.steps.push(Step::advice(Fix::restart(brokers, instruction)));
    }
}

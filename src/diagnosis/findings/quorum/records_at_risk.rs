use crate::base::offset_set::OffsetSet;
use crate::base::problem::DataLoss;
use crate::diagnosis::findings::framework::*;
use crate::diagnosis::list_objects;
use crate::evidence::{ForkKind, NewVoterList};
use crate::kafka::configs::BOOTSTRAP_SERVERS_KEY;
use crate::log::{METADATA_DIR, STATIC_VOTERS_KEY};
use crate::predict::{AdminObject, admin_changes_since};

/// Records that a majority of the voters lacks. They are lost if that majority elects a leader.
#[derive(Clone, Debug, PartialEq)]
pub struct RecordsAtRisk {
    /// The voters that lack them, the shortest log first.
    pub nodes: Vec<NodeIndex>,
    /// The nodes that have them: voters if there are any.
    pub holders: Vec<NodeIndex>,
    /// The first offset at risk.
    pub first: Offset,
    /// The last one.
    pub last: Offset,
    /// What those records change.
    pub objects: Vec<AdminObject>,
    /// Whether they are a majority of a new list of voters, which the log does not have yet.
    pub is_of_new_list: bool,
}

impl QuorumCheck for RecordsAtRisk {
    fn find(facts: &ClusterFacts<'_>) -> Vec<Self> {
        Vec::from_iter(find_records_at_risk(facts))
    }
}

fn find_records_at_risk(facts: &ClusterFacts<'_>) -> Option<RecordsAtRisk> {
    let ClusterFacts { cluster, voters, election, .. } = facts;
    let source = election.newest_usable_node()?;
    if cluster.forks.iter().any(|fork| fork.kind != ForkKind::UncommittedTail) {
        return None;
    }

    let voting = election.voting_nodes();
    let mut lacking: Vec<(Offset, NodeIndex)> = voting
        .iter()
        .filter_map(|&node| Some((election.first_missing_change(node, source)?, node)))
        .collect();
    lacking.sort_unstable();
    // At worst the majority with the shortest logs elects the longest of them.
    let &(first, _) = lacking.get(voters.majority() - 1)?;

    // Records that only an observer has may be uncommitted ones of a leader that is not here.
    let is_uncertain = !voting.contains(&source) && !cluster.absent_voters().is_empty();
    if is_uncertain && cluster.lineage_of(source).committed_below <= first {
        return None;
    }

    let is_holder = |&node: &NodeIndex| {
        election.has_usable_log(node) && election.first_missing_change(node, source).is_none()
    };
    let mut holders: Vec<NodeIndex> = voting.iter().copied().filter(is_holder).collect();
    if holders.is_empty() {
        holders = cluster.node_indexes().filter(is_holder).collect();
        holders.retain(|&node| cluster.agrees_with_best(node));
    }

    let nodes: Vec<NodeIndex> = lacking.into_iter().map(|(_, node)| node).collect();
    let (_, end) = election.startups[source].recovered_log_end;
    Some(RecordsAtRisk {
        nodes,
        holders,
        first,
        last: end.plus(-1),
        objects: Vec::from_iter(admin_changes_since(&cluster.nodes[source], first, None)),
        is_of_new_list: cluster.new_voter_list().is_some(),
    })
}

impl Report for RecordsAtRisk {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::RecordsAtRisk,
        help(
            "A majority of the voters are behind, have new disks, or were restored from a \
             backup.",
            "If they elect a leader among themselves, the other nodes truncate their logs to \
             match it.",
            AUDIT_ALL_NODES,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let offsets = self.first..self.last.plus(1);
        let fault = if self.nodes.iter().all(|&node| cluster.nodes[node].is_blank()) {
            let one = "has an empty log directory";
            singular_or_plural(&self.nodes, one, "have empty log directories").to_owned()
        } else {
            let missing = OffsetSet::from(offsets.clone()).describe();
            format!("{} {missing}", singular_or_plural(&self.nodes, "lacks", "lack"))
        };

        // A holder may be the backup of a voter.
        let mut holders = cluster.node_names(&self.holders);
        let voters = cluster.voters_at_start();
        if !self.holders.iter().any(|&node| voters.contains(&cluster.nodes[node])) {
            holders += singular_or_plural(&self.holders, " (not a voter)", " (not voters)");
        }

        let summary = format!(
            "{} {fault} and could elect a leader without the metadata that is only on {holders}",
            cluster.controller_names(&self.nodes)
        );
        let mut problem = problem_of_nodes(Code::RecordsAtRisk, cluster, &self.nodes, summary);
        problem.lost = Some(DataLoss::from_offsets(offsets));
        if !self.objects.is_empty() {
            problem.add_changes_at_risk(list_objects(&self.objects));
        }
        if let Some(list) = cluster.new_voter_list()
            && !list.is_on_all_nodes
        {
            problem = problem.fix(advise_on_newcomers(cluster, &list));
        }
        problem
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        symptom.code == Code::ForgottenElection
            || symptom.is_local(&[Code::EmptyVoter, Code::NoMetaProperties])
            || (self.is_of_new_list && symptom.code == Code::STATIC_VOTERS)
    }
}

/// For a new list for which no startup can be planned yet.
fn advise_on_newcomers(cluster: &Cluster, list: &NewVoterList) -> Fix {
    let names = cluster.all_node_names(&list.newcomers);
    // Their log directories may have partitions, so those must not be formatted again.
    let clear = format!("move only {METADATA_DIR} out of the log directories");
    if cluster.node_with_voter_set().has_voter_set() {
        let advice = format!(
            "on {names}, stop Kafka, {clear}, and replace {STATIC_VOTERS_KEY} with \
             {BOOTSTRAP_SERVERS_KEY}. Then add one voter at a time"
        );
        let newcomers = cluster.node_ids(&list.newcomers);
        return Fix::stop(Downtime::OutOfService, newcomers, advice)
            .when("if you are adding voters to this quorum");
    }

    let mut advice = format!("keep {names} down. ");
    let mut dynamic = list.newcomers.clone();
    dynamic.retain(|&index| cluster.nodes[index].has_voter_set());
    if !dynamic.is_empty() {
        let names = cluster.all_node_names(&dynamic);
        advice += &format!("On {names}, which you formatted for a dynamic quorum, {clear}. ");
    }
    Fix::new(format!(
        "{advice}Set the same {STATIC_VOTERS_KEY} on every node, and run `kraftlens audit` on the \
         log directories and server.properties of all controllers, for the order in which to \
         start them"
    ))
}

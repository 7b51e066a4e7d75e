//! Compares the nodes that a log cannot reach with the voters in the files.

use super::incidents::LogHistory;
use super::inquiry::Audited;
use super::reading::{LoggedFailure, Timing};
use super::witness::{Status, Witnessed};
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix, Note, Problem, Severity};
use crate::base::text::{join_all_with_noun, to_sentence};
use crate::diagnosis::find_leaderless_nodes;
use crate::diagnosis::rules::quorum::failed_elections::{check_connections_fix, run_together_fix};
use crate::evidence::Cluster;

const AUDIT_ALL_VOTERS: &str = "Check whether they are running. Before you start any, run \
    `kraftlens verify` on the directories of all nodes, which says whether that is safe.";

/// Why a node waited in vain for a leader after the last record.
pub(super) fn find_missing_leader(
    failure: &LoggedFailure,
    Audited { cluster, diagnosis }: Audited<'_>,
    history: &LogHistory,
) -> Option<Witnessed> {
    let is_waiting = failure.message?.codes().any(|code| code == Code::FAILED_ELECTIONS);
    if !is_waiting || failure.timing != Timing::Latest {
        return None;
    }

    // While records were being written, the quorum had a leader.
    let best = cluster.best_node();
    let logged = history.last_time_of(failure).unwrap_or(failure.last_time?.wall);
    if best.log.cutoff_offset().is_some() || logged <= best.last_record_time()? {
        return None;
    }

    let id = failure.logged_by?;
    // Otherwise only the plan may say which voters to start.
    let may_advise_start =
        diagnosis.worst_severity() < Some(Severity::Error) && !cluster.may_have_absent_voters();
    if may_advise_start && let Some(problem) = find_failed_elections(cluster, id) {
        return Some(problem.into());
    }

    // The start of a broker can lose messages, so that takes a proof.
    let brokers = diagnosis.audited_state.image().cluster().brokers();
    let has_broker = failure.unreachable.iter().any(|peer| brokers.contains_key(&peer.0));
    let is_harmless = may_advise_start && (!has_broker || diagnosis.verdict.is_safe());
    find_unreachable_majority(failure, cluster, id, is_harmless)
}

/// From 4.0 on, pre-votes leave no other trace of failed elections than a voter without a leader.
fn find_failed_elections(cluster: &Cluster, id: NodeId) -> Option<Problem> {
    let voters = cluster.voters().ids;
    if voters.len() < 2 || !voters.contains(&id) || find_leaderless_nodes(cluster).is_empty() {
        return None;
    }

    let names = join_all_with_noun("voter", &voters);
    let summary = format!("{names} have not elected a leader since the last record");
    let problem = Problem::without_location(Code::FAILED_ELECTIONS, summary);
    let problem = problem.severity(Severity::Warning).fix(run_together_fix(&voters));
    Some(problem.fix(check_connections_fix()))
}

fn find_unreachable_majority(
    failure: &LoggedFailure,
    cluster: &Cluster,
    id: NodeId,
    may_advise_start: bool,
) -> Option<Witnessed> {
    let voters = cluster.voters().ids;
    let mut silent = voters.clone();
    silent.retain(|voter| failure.unreachable.contains(voter));

    // A node that cannot reach itself has a wrong address, and starting it does not help.
    let has_majority = voters.len() - silent.len() > voters.len() / 2;
    if silent.is_empty() || has_majority || silent.contains(&id) {
        return None;
    }

    let names = join_all_with_noun("controller", &silent);
    let summary = if voters.len() == 1 {
        format!("{names} is the only voter, and node {id} could not reach it")
    } else {
        let count = voters.len();
        format!("node {id} could not reach {names}, which leaves no majority of the {count} voters")
    };
    if !may_advise_start {
        let witnessed = Witnessed::new(to_sentence(&summary), Status::Holds);
        return Some(Witnessed { next_step: Some(AUDIT_ALL_VOTERS), ..witnessed });
    }

    let start = Fix::start(silent, format!("start {names}. Do not reformat any node"));
    let check =
        Fix::inspect("check the addresses of the voters, and the network between the nodes");
    let mut problem = Problem::without_location(Code::LOST_MAJORITY, summary)
        .severity(Severity::Warning)
        .fix(start)
        .fix(check.when("if the voters are already running"));
    problem.notes.extend(describe_former_voters(cluster, &voters).map(Note::Remark));
    Some(problem.into())
}

/// People count the controllers that run, whether they vote or not.
fn describe_former_voters(cluster: &Cluster, voters: &[NodeId]) -> Option<String> {
    let controllers = cluster.best_node().state().image().cluster().controllers();
    let mut others = Vec::new();
    for controller in controllers.values() {
        if controller.decommission_record.is_none() && !voters.contains(&NodeId(controller.id)) {
            others.push(controller.id);
        }
    }
    if others.is_empty() {
        return None;
    }
    let names = join_all_with_noun("controller", &others);
    Some(format!(
        "The voters do not include {names}, which cannot help to elect a leader. You can add \
         voters once the quorum has a leader again."
    ))
}

//! What the simulation of a start on the files as they are shows.

use super::{Cause, Scope};
use crate::base::problem::{Code, Severity};
use crate::diagnosis::Diagnosis;
use crate::diagnosis::findings::Finding;
use crate::evidence::{Cluster, NodeIndex};
use crate::predict::{
    AbsentVoters, Outcome, QuorumElection, ReplicaFate, Scenario, StartFailure, UnknownReason,
    Verdict, verdict,
};

/// `outcome` is that of `scenario`, in which the voters here elect the leader. `causes` are the
/// problems that were found in the files.
pub(in crate::diagnosis) fn judge(
    election: &QuorumElection<'_>,
    scenario: Scenario<'_>,
    outcome: &Outcome,
    causes: &[Cause],
) -> Verdict {
    let of_data = judge_data(election, scenario, outcome, causes);
    let Some(failure) = find_start_failure(election.cluster, outcome, causes) else {
        return of_data;
    };

    // A loss matters more than a failure, and so does a doubt about one, as long as the quorum
    // could go ahead and cause it.
    match of_data {
        Verdict::Safe(_) => Verdict::CannotStart(failure),
        Verdict::Unknown(UnknownReason::AlreadyRunning | UnknownReason::NoSegments) => of_data,
        Verdict::Unknown(_) if failure == StartFailure::NoMajority => Verdict::CannotStart(failure),
        _ => of_data,
    }
}

/// Only an error counts: a node that was never meant to start again has a lesser problem.
fn find_start_failure(
    cluster: &Cluster,
    outcome: &Outcome,
    causes: &[Cause],
) -> Option<StartFailure> {
    if causes.iter().all(|cause| cause.problem.severity != Severity::Error) {
        return None;
    }
    if outcome.quorum.has_majority == Some(false) {
        return Some(StartFailure::NoMajority);
    }
    if causes.iter().any(|cause| cause.fatal_config().is_some()) {
        return Some(StartFailure::FatalConfig);
    }

    let current = cluster.one_copy_per_node();
    let all_come_up = current.iter().all(|&node| outcome.nodes[node].comes_up());
    if all_come_up { None } else { Some(StartFailure::NodeFails) }
}

/// Whether a start would lose data, once whatever prevents it is out of the way.
fn judge_data(
    election: &QuorumElection<'_>,
    scenario: Scenario<'_>,
    outcome: &Outcome,
    causes: &[Cause],
) -> Verdict {
    let cluster = election.cluster;
    let among_these = verdict(outcome);

    // If both sides have the same epochs, Kafka truncates neither, and runs on with two histories.
    let is_split = |cause: &Cause| {
        matches!(cause.finding(), Some(Finding::SplitBrain(_))) && cause.is_error_on_disk()
    };
    if among_these.loses_nothing() && causes.iter().any(is_split) {
        return Verdict::LosesMetadata;
    }

    // Files without an error may only be behind an absent leader, or have uncommitted records.
    let absent_voters = if among_these.forbids_start()
        && cluster.may_have_absent_voters()
        && !causes.iter().any(Cause::is_error_on_disk)
    {
        AbsentVoters::MayLead
    } else if needs_absent_votes(cluster, causes) {
        AbsentVoters::AreAffected
    } else {
        return among_these;
    };
    verdict(&Outcome::new(election, &Scenario { absent_voters, ..scenario }))
}

/// Whether the nodes here are meant to be the cluster, and have too few votes.
pub(crate) fn needs_absent_votes(cluster: &Cluster, causes: &[Cause]) -> bool {
    let voters = cluster.voters().ids;
    let mut present = cluster.one_copy_per_node().into_iter();
    let has_voter =
        present.any(|node| cluster.nodes[node].id().is_some_and(|id| voters.contains(&id)));

    // That no controller is here raises no alarm, but those who have lost them all need the way
    // back.
    let has_too_few = causes.iter().any(|cause| {
        let is_reported = cause.problem.code == Code::TooFewVoters && cause.needs_action();
        is_reported || (!has_voter && cause.problems().any(|it| it.code == Code::TooFewVoters))
    });
    has_too_few && !cluster.absent_voters().is_empty()
}

/// If the verdict forbids a start only because of directories that have a warning, that is an
/// error.
pub(in crate::diagnosis) fn grade_lost_directories(
    causes: &mut [Cause],
    verdict: &Verdict,
    outcome: &Outcome,
) {
    if !verdict.forbids_start() || causes.iter().any(Cause::is_error_on_disk) {
        return;
    }
    for cause in causes.iter_mut().filter(|cause| cause.needs_action()) {
        let mut strayed =
            outcome.loss.replicas.iter().filter(|it| it.fate == ReplicaFate::RenamedToStray);
        if strayed.any(|replica| cause.problem.location.file.as_deref() == Some(&*replica.path)) {
            cause.problem.severity = Severity::Error;
        }
    }
}

impl Diagnosis {
    /// Makes an error of the worst warning about nodes that must not start, unless the files have
    /// an error already. Returns the old and the new index of that cause.
    pub(crate) fn escalate_warning_about(&mut self, nodes: &[NodeIndex]) -> Option<(usize, usize)> {
        let causes = &mut self.causes;
        if causes.iter().any(Cause::is_error_on_disk) {
            return None;
        }

        let is_in_files = |cause: &Cause| cause.needs_action() && cause.scope != Scope::State;
        let on_those_nodes = causes.iter().position(|cause| {
            is_in_files(cause) && cause.nodes.iter().any(|node| nodes.contains(node))
        });
        let from = on_those_nodes.or_else(|| causes.iter().position(is_in_files))?;

        // Errors come before warnings.
        let to = causes.iter().take_while(|it| it.problem.severity == Severity::Error).count();
        causes[from].problem.severity = Severity::Error;
        causes[to..=from].rotate_right(1);
        Some((from, to))
    }
}

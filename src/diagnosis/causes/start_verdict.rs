//! The verdict on the files as they are.

use super::{Cause, Scope};
use crate::base::problem::{Code, Severity};
use crate::diagnosis::Diagnosis;
use crate::diagnosis::cross_node::voter_addresses::find_nodes_with_unknown_addresses;
use crate::diagnosis::findings::Finding;
use crate::diagnosis::not_checked::{
    find_nodes_with_absent_log_dirs, find_nodes_with_other_log_dirs,
};
use crate::diagnosis::rules::static_configs::config_mismatch;
use crate::evidence::{Cluster, NodeIndex};
use crate::image::Image;
use crate::predict::{
    AbsentVoters, Outcome, QuorumElection, ReplicaFate, Scenario, StartFailure, Unknown, Verdict,
    find_exposed_topics, verdict,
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
        Verdict::Safe => Verdict::CannotStart(failure),
        Verdict::Unknown(Unknown::AlreadyRunning | Unknown::NoSegments) => of_data,
        Verdict::Unknown(_) if failure == StartFailure::NoMajority => Verdict::CannotStart(failure),
        _ => of_data,
    }
}

/// The final verdict. Missing evidence is no good evidence, so a start stays safe only if the whole
/// cluster is here with its configs, all of its files were used, and `verify` has nothing against it.
pub(in crate::diagnosis) fn confirm(
    verdict: Verdict,
    cluster: &Cluster,
    outcome: &Outcome,
    causes: &[Cause],
    before_shutdown: Option<&Image>,
) -> Verdict {
    if verdict != Verdict::Safe {
        return verdict;
    }
    if !cluster.best_node().has_records() && cluster.voters().ids.is_empty() {
        return Verdict::Unknown(Unknown::UnnamedVoters);
    }
    if let Some(missing) = outcome.missing_input {
        return Verdict::Unknown(Unknown::PartOfCluster(missing));
    }
    if causes.iter().any(casts_doubt_on_start) {
        return Verdict::Unknown(Unknown::Problems);
    }
    if !find_nodes_with_absent_log_dirs(cluster, outcome).is_empty() {
        return Verdict::Unknown(Unknown::AbsentLogDirs);
    }
    if cluster.one_copy_per_node().iter().any(|&node| cluster.nodes[node].lacks_metadata_log()) {
        return Verdict::Unknown(Unknown::AbsentMetadataLog);
    }
    if !find_nodes_with_other_log_dirs(cluster).is_empty() {
        return Verdict::Unknown(Unknown::LogDirs);
    }
    if !cluster.ignored_configs.is_empty() {
        return Verdict::Unknown(Unknown::IgnoredConfigs);
    }
    if !cluster.loose_meta_properties.is_empty() {
        return Verdict::Unknown(Unknown::LooseMetaProperties);
    }
    if !cluster.possible_new_voters().is_empty() {
        return Verdict::Unknown(Unknown::PossibleVoters);
    }
    if find_exposed_topics(cluster, before_shutdown).iter().any(|it| !it.is_setting_known) {
        return Verdict::Unknown(Unknown::PossibleUncleanElection);
    }

    // These two come last, so that someone who uses a proxy or has no configs can accept them.
    if !find_nodes_with_unknown_addresses(cluster).is_empty() {
        return Verdict::Unknown(Unknown::ControllerAddress);
    }
    if !cluster.nodes_without_config().is_empty() {
        return Verdict::Unknown(Unknown::AbsentConfigs);
    }
    Verdict::Safe
}

fn casts_doubt_on_start(cause: &Cause) -> bool {
    // The simulation starts each node on the files that were passed. A node whose settings do not
    // match those of the others may not even find them.
    let has_mismatch =
        cause.problem.code == config_mismatch::RULE.code() || cause.problem.casts_doubt_on_start;
    cause.needs_action() && (cause.concerns_start() || has_mismatch)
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
    if among_these == Verdict::Safe && causes.iter().any(is_split) {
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

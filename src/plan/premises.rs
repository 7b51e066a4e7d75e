//! What `preflight` and `whatif` need to know from the audit of the same files.

use super::Assessment;
use crate::base::problem::{Code, Severity};
use crate::base::text::to_sentence;
use crate::diagnosis::{Diagnosis, NotChecked, Situation, Unchecked};
use crate::evidence::combine_configs;
use crate::evidence::log_dirs::registered_dirs;
use crate::evidence::{RunState, describe_lost_records};
use crate::history::PointInTime;
use crate::image::{Image, State};
use crate::log::{Break, ServerProperties};
use crate::model::availability::is_directory_online;
use crate::predict::outage::{Readiness, ServingCluster};
use crate::predict::{IncompleteReplica, PartitionOutcome, ReplicaFault, Verdict};
use serde::Serialize;
use std::collections::BTreeSet;
use std::sync::Arc;

/// What a prediction about a step takes for granted.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Premises {
    /// Why no step is safe: even without it, the cluster cannot start, or starting or electing a
    /// node loses data. Otherwise null.
    pub(crate) unsafe_because: Option<String>,
    /// What the files could not show.
    #[serde(rename = "notSeen")]
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub(crate) not_checked: Vec<NotChecked>,
    /// How many replicas lag in these copies of a running cluster. A start on the copies could lose
    /// messages because of them, but the answer is about the cluster that runs.
    pub(crate) lagging_replicas: usize,
    /// Why no outage can be predicted.
    #[serde(skip)]
    pub(crate) unknown_because: Option<String>,
    /// The first line of the diagnosis, if that has an error.
    #[serde(skip)]
    pub(crate) error: Option<String>,
    /// The files that were given, and those beside the other nodes' log directories.
    #[serde(skip)]
    pub(crate) server_properties: Vec<ServerProperties>,
    /// If the log ends with a shutdown, when that was, and the state before it.
    #[serde(skip)]
    pub(crate) shutdown: Option<(PointInTime, State)>,
    #[serde(skip)]
    readiness: Readiness,
}

impl Premises {
    /// The `given` files may be those of any nodes.
    pub(crate) fn new(assessment: &Assessment, given: &[ServerProperties]) -> Self {
        let Assessment { cluster, diagnosis, .. } = assessment;
        let outcome = &diagnosis.outcome;

        let server_properties = combine_configs(given, &cluster.static_configs(&[]));
        let mut not_checked = diagnosis.not_checked.clone();
        if !server_properties.is_empty() {
            not_checked.retain(|entry| entry.kind != Unchecked::AllConfigs);
        }

        let mut readiness = Readiness::before_any_start(cluster, outcome, given);
        readiness.has_fatal_config =
            diagnosis.actionable_causes().any(|cause| cause.fatal_config().is_some());
        for problem in diagnosis.causes.iter().flat_map(|cause| cause.problems()) {
            readiness.with_old_coordinator_count.extend(&problem.with_old_coordinator_count);
        }
        if let Some(backup) = &diagnosis.backup_before_start {
            readiness.possible_last_copies.extend(backup.replicas());
        }

        // For copies of a running cluster, the diagnosis warns about starting Kafka on those
        // copies. That does not matter here, because the question is about the running cluster.
        let lagging_replicas = count_lagging_replicas(assessment).unwrap_or(0);
        let has_error =
            lagging_replicas == 0 && diagnosis.worst_severity() == Some(Severity::Error);
        let is_unsafe = lagging_replicas == 0 && diagnosis.verdict.rules_out_changes();
        let mut unknown_because =
            Self::prevents_simulation(diagnosis).then(|| assessment.headline());
        if unknown_because.is_none() && !is_unsafe {
            unknown_because = Self::describe_incomplete_state(assessment);
            if unknown_because.is_none() && diagnosis.unknown_prior_state.is_some() {
                let reason = "These files do not show the state before the shutdown.";
                unknown_because = Some(reason.to_owned());
            }
        }
        Self {
            unsafe_because: is_unsafe.then(|| assessment.headline()),
            not_checked,
            lagging_replicas,
            unknown_because,
            error: has_error.then(|| assessment.headline()),
            server_properties,
            shutdown: diagnosis.shutdown.map(|time| (time, diagnosis.audited_state.clone())),
            readiness,
        }
    }

    /// If the state lacks records, returns a sentence that says so. Nothing can be predicted then,
    /// because the missing records could have changed any node or partition.
    pub(crate) fn describe_incomplete_state(assessment: &Assessment) -> Option<String> {
        // With the records of a newer Kafka, `preflight` still shows the levels, but no verdict.
        if assessment.diagnosis.broken_by != Some(Break::UndecodedRecords)
            && let Some([reason, _]) = assessment.diagnosis.unknown_health_lines()
        {
            return Some(reason);
        }
        let state = assessment.cluster.best_node().state();
        if !state.image().is_incomplete() {
            return None;
        }
        describe_lost_records(state).map(|reason| to_sentence(&reason))
    }

    /// Whether an outage cannot be simulated. The simulation needs the state of every partition,
    /// and an active controller to elect new leaders.
    pub(crate) fn prevents_simulation(diagnosis: &Diagnosis) -> bool {
        diagnosis.actionable_causes().any(|cause| cause.problem.code == Code::TooFewVoters)
            || matches!(diagnosis.situation, Situation::NoLeader { .. })
            || !diagnosis.situation.has_cluster_state()
            || diagnosis.broken_by == Some(Break::UndecodedRecords)
    }

    /// The cluster in its `last` state, or as it was before its shutdown.
    pub(crate) fn serving_cluster<'a>(&'a self, last: &'a State) -> Arc<ServingCluster<'a>> {
        let state = self.shutdown.as_ref().map_or(last, |(_, before)| before);
        ServingCluster::new(state.image(), &self.server_properties, self.readiness.clone())
    }
}

/// Counts the lagging replicas in copies of a running cluster. Returns `None` unless they are the
/// only reason why starting Kafka on these copies would be unsafe.
fn count_lagging_replicas(assessment: &Assessment) -> Option<usize> {
    let Assessment { cluster, diagnosis, .. } = assessment;
    let newest = cluster.best_node();
    let was_running = diagnosis.shutdown.is_none()
        && newest.run_state() == RunState::KilledOrCopied
        && !newest.is_in_place();
    if !was_running {
        return None;
    }

    let Verdict::LosesMessages(unsafe_nodes) = &diagnosis.verdict else { return None };
    let mut lagging_nodes = BTreeSet::new();
    let mut count = 0;
    for (partition, replica) in diagnosis.outcome.incomplete_replicas() {
        if !replica.makes_start_unsafe() {
            continue;
        }
        if !partition.last_copies.is_empty()
            || !only_lags(replica, partition, newest.state().image())
        {
            return None;
        }
        lagging_nodes.insert(replica.node);
        count += 1;
    }
    unsafe_nodes.is_subset(&lagging_nodes).then_some(count)
}

/// Whether a replica was copied before the others, or the controller knows that it is behind.
fn only_lags(replica: &IncompleteReplica, outcome: &PartitionOutcome, image: &Image) -> bool {
    use ReplicaFault::{Diverged, NoDirectory, NoDisk, ShortLog};
    if outcome.is_complete_only_on_fenced(image) {
        return false;
    }
    if replica.may_be_earlier_copy {
        return true;
    }
    // A follower repairs these by itself when it catches up.
    if !matches!(replica.fault, ShortLog | Diverged | NoDirectory | NoDisk) {
        return false;
    }

    let topic = image.topics().by_id(outcome.topic_id);
    let Some(partition) = topic.and_then(|topic| topic.partition(outcome.partition)) else {
        return false;
    };
    let view = image.partition_view(partition);
    if view.isr.iter().all(|id| id != replica.broker) {
        return true;
    }

    // The last member of the ISR stays in it when its disk fails.
    let registered = registered_dirs(image, replica.broker);
    view.replicas.iter().zip(view.directories.iter()).any(|(id, directory)| {
        id == replica.broker && !is_directory_online(directory, registered.iter().copied())
    })
}

//! What a question about a planned step takes from the assessment of the same files.

use super::Assessment;
use crate::base::problem::{Code, Severity};
use crate::base::text::to_sentence;
use crate::diagnosis::{Diagnosis, Situation};
use crate::evidence::describe_lost_records;
use crate::history::PointInTime;
use crate::image::State;
use crate::log::ServerProperties;
use crate::predict::outage::{Readiness, ServingCluster};
use serde::Serialize;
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
    pub(crate) not_checked: Vec<String>,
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

        let mut server_properties = given.to_vec();
        for found in cluster.server_properties(&[]) {
            if given.iter().all(|file| file.node_id() != found.node_id()) {
                server_properties.push(found);
            }
        }
        let mut not_checked = diagnosis.not_checked.clone();
        if !server_properties.is_empty() {
            not_checked.retain(|gap| gap != crate::diagnosis::SERVER_PROPERTIES_NOT_CHECKED);
        }

        let mut readiness = Readiness::new(cluster, outcome);
        readiness.has_fatal_config =
            diagnosis.actionable_causes().any(|cause| cause.fatal_config().is_some());

        let has_error = diagnosis.worst_severity() == Some(Severity::Error);
        let is_unsafe = diagnosis.verdict.rules_out_changes();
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
            unknown_because,
            error: has_error.then(|| assessment.headline()),
            server_properties,
            shutdown: diagnosis.shutdown.map(|time| (time, diagnosis.audited_state.clone())),
            readiness,
        }
    }

    /// Why nothing can be predicted from a state that lacks records, in a sentence. Any node or
    /// partition that would change the answer may be among them.
    pub(crate) fn describe_incomplete_state(assessment: &Assessment) -> Option<String> {
        let state = assessment.cluster.best_node().state();
        if !state.image().is_incomplete() {
            return None;
        }
        describe_lost_records(state).map(|reason| to_sentence(&reason))
    }

    /// An outage takes all partitions, and an active controller that elects their leaders.
    pub(crate) fn prevents_simulation(diagnosis: &Diagnosis) -> bool {
        diagnosis.actionable_causes().any(|cause| cause.problem.code == Code::TooFewVoters)
            || matches!(diagnosis.situation, Situation::NoLeader { .. })
            || !diagnosis.situation.has_cluster_state()
    }

    /// The cluster in its `last` state, or as it was before its shutdown.
    pub(crate) fn serving_cluster<'a>(&'a self, last: &'a State) -> Arc<ServingCluster<'a>> {
        let state = self.shutdown.as_ref().map_or(last, |(_, before)| before);
        ServingCluster::new(state.image(), &self.server_properties, self.readiness.clone())
    }
}

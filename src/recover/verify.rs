//! Reads the new snapshot back and diagnoses it, before anybody can apply it.

use super::{NoteCode, Notes, Reason, RecoveryPlan, Refusal, RepairedCluster};
use crate::base::problem::{Code, Severity};
use crate::diagnosis::{DiagnoseOptions, Scope, diagnose};
use crate::evidence::Evidence;
use crate::log::{Log, LogOptions};
use crate::source::Overlay;
use std::path::PathBuf;
use std::sync::Arc;

impl RecoveryPlan {
    /// Opens the new snapshot, without writing it anywhere.
    ///
    /// # Errors
    /// When it is no snapshot.
    pub fn open_snapshot(&self) -> crate::base::error::Result<Log> {
        let path = PathBuf::from("the plan").join(self.snapshot_name());
        let mut overlay = Overlay::default();
        overlay.write(&path, self.snapshot.clone());
        Log::open(&path, &LogOptions { overlay: Some(Arc::new(overlay)), ..LogOptions::default() })
    }
}

pub(super) fn check_repair(
    plan: &RecoveryPlan,
    expected: &RepairedCluster,
    notes: &mut Notes,
) -> Result<(), Refusal> {
    let refuse = |why: &dyn std::fmt::Display, hint| {
        Reason::WouldNotStart.refuse(format!("the repair would not work: {why}"), hint)
    };
    let no_repair_hint = "`kraftlens audit` on the same paths may show the cause";
    let log = plan.open_snapshot().map_err(|error| refuse(&error, no_repair_hint))?;
    let evidence = Evidence::from_log(Arc::new(log), None);
    let cluster = &evidence.clusters[0];
    let node = cluster.best_node();
    if let Some(defect) =
        node.defects().stored().iter().find(|defect| defect.severity == Severity::Error)
    {
        return Err(refuse(&defect.summary, no_repair_hint));
    }
    let topics = node.state().image().topics();
    let diagnosis = diagnose(cluster, &DiagnoseOptions::default(), &());
    let Some(diagnosis) = diagnosis.filter(|_| {
        (topics.len(), topics.partition_count()) == (expected.topics, expected.partitions)
    }) else {
        return Err(refuse(&"the new snapshot lacks partitions", no_repair_hint));
    };
    if let Some(event) =
        diagnosis.outcome.nodes.iter().flat_map(|start| &start.metadata.events).next()
    {
        return Err(refuse(&format!("Kafka {}", event.description), no_repair_hint));
    }
    // Replicas that are behind have their own note, and catch up by themselves.
    let is_transient = |code| {
        [Code::UNDER_REPLICATED_PARTITION, Code::UNDER_MIN_ISR, Code::AT_MIN_ISR].contains(&code)
    };
    for cause in diagnosis.actionable_causes().filter(|cause| cause.scope == Scope::State) {
        if let Some(problem) = cause.fatal_config() {
            return Err(refuse(
                &problem.summary,
                "remove the config with --drop-config KEY; `kraftlens audit` names it",
            ));
        }
        if !is_transient(cause.problem.code) {
            notes.add(NoteCode::Problem, cause.problem.code, &cause.problem.summary);
        }
    }
    Ok(())
}

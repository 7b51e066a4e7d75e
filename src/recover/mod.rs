//! Brings a dead cluster back with its data: rebuilds the metadata, fits it to the partition
//! directories, and gives every node one new snapshot. `docs/recovery.md` is the runbook.
//!
//! [`recover`] only reads. Whatever it cannot keep or has to guess becomes a [`Note`], and whatever
//! it cannot do safely a [`Refusal`].

#[cfg(feature = "cli")]
pub mod apply;
mod cluster_identity;
mod features;
mod log_dir_scan;
mod nodes;
mod notes;
mod plan_file;
mod refusal;
mod replica_placement;
mod snapshot;
mod source_selection;
mod topics;
mod verify;

pub use notes::{Note, NoteCode, NoteItem, NoteSection};
pub use plan_file::{DiskPlan, RecoveryPlan};
pub use refusal::{Reason, Refusal};

use crate::base::ids::{Epoch, Offset, Timestamp, Uuid};
use crate::diagnosis::{DiagnoseOptions, Scope};
use crate::evidence::Evidence;
use crate::plan::{Assessment, Safety, assess};
use nodes::NodePlanner;
use notes::Notes;
use serde::Serialize;
use source_selection::MetadataCopies;
use std::path::PathBuf;

/// What only the operator knows.
#[derive(Clone, Debug, Default)]
pub struct RecoverOptions {
    /// Names or ids of deleted topics to bring back.
    pub topics_to_undelete: Vec<String>,
    /// Of several topics with one name, the one to keep.
    pub keep_topic_ids: Vec<Uuid>,
    /// Keys of dynamic configs to remove from all resources.
    pub drop_configs: Vec<String>,
    /// The release or metadata.version to use if no copy has a feature level.
    pub fallback_release: Option<String>,
    /// Nodes that will never return with their disks.
    pub lost_nodes: Vec<i32>,
    /// Whether the retention in outdated metadata is known to be right.
    pub keep_retention: bool,
    /// The copy to start from, instead of the best one.
    pub source_copy: Option<PathBuf>,
}

/// A repair, and what the operator has to know before applying it.
#[derive(Debug)]
pub struct Recovery {
    /// The copy that it starts from; `None` if no metadata is left.
    pub source: Option<SourceCopy>,
    /// The size of the repaired cluster.
    pub repaired_cluster: RepairedCluster,
    /// By section, losses first.
    pub notes: Vec<Note>,
    /// What `apply` needs.
    pub plan: RecoveryPlan,
}

/// The copy of the metadata that a repair starts from.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct SourceCopy {
    /// Where it is.
    pub path: String,
    /// Its last offset.
    pub offset: Offset,
    /// The epoch of that offset.
    pub epoch: Epoch,
    /// When that record was written. Later changes are unknown.
    pub time: Timestamp,
    /// Why it was chosen, for people.
    pub reason: String,
}

/// The cluster after a repair.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepairedCluster {
    /// The level of metadata.version.
    pub metadata_version: i16,
    /// Whether the voters are in the metadata (KIP-853).
    pub is_dynamic: bool,
    /// The node ids of the controllers.
    pub voters: Vec<i32>,
    /// The node ids of the brokers.
    pub brokers: Vec<i32>,
    /// The number of topics.
    pub topics: usize,
    /// The number of partitions.
    pub partitions: usize,
}

/// A simpler way than a repair with new metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum SimplerRepair {
    /// Start the nodes as they are.
    PlainStart,
    /// Follow the steps of `audit`.
    ByHand,
}

impl Recovery {
    /// Whether anything is or may be lost.
    pub fn may_have_losses(&self) -> bool {
        self.notes.iter().any(|note| note.section == NoteSection::Lost)
    }

    /// A way without this repair that loses nothing, according to the diagnosis of the same files.
    pub fn simpler_repair(&self, evidence: &Evidence) -> Option<SimplerRepair> {
        let [cluster] = evidence.clusters.as_slice() else { return None };
        // The diagnosis knows neither the operator's wishes nor the segments of partitions.
        let needs_repair = |note: &Note| {
            matches!(
                note.code,
                NoteCode::DroppedConfig | NoteCode::LostNode | NoteCode::IncompleteReplica
            )
        };
        if self.may_have_losses() || self.notes.iter().any(needs_repair) {
            return None;
        }
        let assessment = assess(cluster.clone(), &DiagnoseOptions::default(), &())?;
        let Assessment { diagnosis, plan, .. } = &assessment;
        if assessment.needs_metadata_rebuild()
            || plan.safety != Safety::Safe
            || !plan.loss.is_empty()
        {
            return None;
        }
        let has_file_problem =
            diagnosis.actionable_causes().any(|cause| cause.scope != Scope::State);
        match diagnosis.worst_severity() {
            None => Some(SimplerRepair::PlainStart),
            Some(_) => has_file_problem.then_some(SimplerRepair::ByHand),
        }
    }
}

/// Plans the repair of the nodes in `evidence`. `backups` only supply further copies of the
/// metadata. The same input always gives the same plan.
///
/// # Errors
/// When no safe repair is possible with these files and options.
pub fn recover(
    evidence: &Evidence,
    backups: &Evidence,
    options: &RecoverOptions,
) -> Result<Recovery, Refusal> {
    if let Some(error) = evidence.read_errors.iter().chain(&backups.read_errors).next() {
        return Err(Reason::Unreadable.refuse(
            error,
            "a repair has to see every file: check the path and its permissions, or pack the \
             bundle again",
        ));
    }
    let mut notes = Notes::default();
    let disks = log_dir_scan::read_disks(evidence)?;
    let dirs = log_dir_scan::index_partitions(&disks, &mut notes)?;
    cluster_identity::check_backups(backups, &disks, &dirs, options)?;
    let copies = MetadataCopies::choose(evidence, backups, &dirs, options)?;
    let features = features::choose_feature_levels(&copies, options, &mut notes)?;
    let mut nodes = NodePlanner::new(
        &disks,
        &copies,
        features.metadata_version.level,
        &options.lost_nodes,
        &mut notes,
    )?;
    let topics = topics::reconcile_with_disks(&copies, &dirs, &mut nodes, options, &mut notes)?;
    let content = snapshot::SnapshotContent {
        copies: &copies,
        nodes: &nodes,
        topics: &topics,
        features: &features,
    };
    let snapshot = content.to_snapshot_bytes(options, &mut notes)?;
    let repaired_cluster = RepairedCluster {
        metadata_version: features.metadata_version.level,
        is_dynamic: !nodes.voter_endpoints.is_empty(),
        voters: nodes.controllers.clone(),
        brokers: nodes.brokers.clone(),
        topics: topics.len(),
        partitions: topics.iter().map(|topic| topic.partitions.len()).sum(),
    };
    let plan = nodes.into_plan(snapshot)?;
    verify::check_repair(&plan, &repaired_cluster, &mut notes)?;
    let notes = notes.finish();
    Ok(Recovery { source: copies.source_summary(), repaired_cluster, notes, plan })
}

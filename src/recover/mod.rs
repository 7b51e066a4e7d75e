//! Recovers a cluster whose metadata is lost or damaged. See `docs/recovery.md` for the procedure.
//!
//! `plan::repair` chooses what to do. [`recover`] turns that into a plan with one new snapshot for
//! all nodes, and checks it by simulating a startup on the recovered files. It only reads; `apply`
//! changes the files.

#[cfg(feature = "cli")]
pub mod apply;
mod checksums;
mod disk_plan;
mod lockout;
mod messages;
mod plan_file;
mod proof;
mod quorum;
mod reading;
mod snapshot;

pub use crate::plan::repair::{
    Certainty, Note, NoteCode, NoteItem, NoteSection, Reason, RecoverOptions, Refusal, ReplicaRole,
    SimplerRepair, SourceCopy, UnreadReplica,
};
pub use messages::Messages;
pub use plan_file::{CopiedBatches, DiskPlan, RecoveryPlan};
pub(crate) use reading::DEFAULT_READ_LIMIT_BYTES;

use crate::base::problem::{Code, Severity};
use crate::base::text::{ByteSize, Thousands, counted};
use crate::diagnosis::DiagnoseOptions;
use crate::evidence::{Cluster, Evidence};
use crate::plan::assess_by_hand;
use crate::plan::repair::{Repair, choose_repair};
use rayon::prelude::*;
use reading::ReadBudget;
use serde::Serialize;

/// A repair, and what the operator has to know before applying it.
#[derive(Debug)]
pub struct Recovery {
    /// The copy that it starts from; `None` if no metadata is left.
    pub source: Option<SourceCopy>,
    /// The size of the repaired cluster.
    pub repaired_cluster: RepairedCluster,
    /// New voters first, then by section, beginning with the losses.
    pub notes: Vec<Note>,
    /// What `apply` needs.
    pub plan: RecoveryPlan,
    /// What it also needs where a log is joined from several replicas.
    pub messages: Messages,
    /// The replicas that it uses, and in which damage may not have been found.
    pub unread_replicas: Vec<UnreadReplica>,
    /// How many bytes it has read that `audit` reads only with `--deep`.
    pub read_bytes: u64,
    /// The evidence, with what those bytes show.
    clusters: Vec<Cluster>,
    /// Whether the operator has asked to remove a config or a node.
    follows_wishes: bool,
    /// What `audit` would report about the repaired cluster.
    remaining_problems: Vec<(Code, Severity)>,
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

impl Recovery {
    /// Whether anything is or may be lost.
    pub fn may_have_losses(&self) -> bool {
        self.notes.iter().any(|note| note.section == NoteSection::Lost)
    }

    /// What was not checked, as phrases like those of `audit`.
    pub fn not_checked(&self) -> Vec<String> {
        let mut phrases = Vec::new();
        for (role, one, many) in [
            (ReplicaRole::Leader, "new leader", "new leaders"),
            (ReplicaRole::Follower, "follower", "followers"),
            (ReplicaRole::Source, "other replica", "other replicas"),
        ] {
            let replicas = self.unread_replicas.iter().filter(|replica| replica.role == role);
            let sizes = Vec::from_iter(replicas.map(|replica| replica.bytes));
            if !sizes.is_empty() {
                let replicas = counted(Thousands(sizes.len() as u64), one, many);
                let size = ByteSize(sizes.into_iter().fold(0, u64::saturating_add));
                phrases.push(format!("the segments of {replicas} ({size})"));
            }
        }
        phrases
    }

    /// A way without this repair that loses nothing more, according to the diagnosis of the same
    /// files.
    pub fn simpler_repair(&self) -> Option<SimplerRepair> {
        let [cluster] = self.clusters.as_slice() else { return None };
        // The diagnosis does not know the operator's wishes.
        if self.follows_wishes {
            return None;
        }

        let options = DiagnoseOptions { is_only_for_plan: true, ..DiagnoseOptions::default() };
        let assessment = assess_by_hand(cluster.clone(), &options, &())?;
        if !self.may_have_losses()
            && let Some(repair) = assessment.simpler_repair()
        {
            return Some(repair);
        }
        assessment.gains_nothing(&self.remaining_problems).then_some(SimplerRepair::NoEffect)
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
    check_exact(evidence)?;
    check_exact(backups)?;
    check_archives(evidence)?;

    // Damage in a replica changes the choice, and the next one has to be read too.
    let mut clusters = evidence.clusters.clone();
    let mut budget = ReadBudget::new(options.read_limit_bytes);
    loop {
        let repair = choose_repair(&clusters, &backups.clusters, options)?;
        let dirs = budget.take(&repair.disks.unread_replicas);
        if dirs.is_empty() {
            return write_and_prove(repair, &clusters, budget.used(), options);
        }
        drop(repair);
        reading::read_every_batch(&mut clusters, &dirs)?;
    }
}

fn write_and_prove(
    mut repair: Repair<'_>,
    clusters: &[Cluster],
    read_bytes: u64,
    options: &RecoverOptions,
) -> Result<Recovery, Refusal> {
    let (plan, messages) = write_plan(&mut repair, options)?;
    let remaining_problems = proof::prove(&plan, &mut repair)?;
    quorum::note_outdated_bootstrap_servers(&mut repair);

    let repaired_cluster = RepairedCluster {
        metadata_version: plan.metadata_version,
        topics: repair.topics.len(),
        partitions: repair.partition_count(),
        is_dynamic: !repair.members.voter_endpoints.is_empty(),
        voters: repair.members.controllers,
        brokers: repair.members.brokers,
    };
    Ok(Recovery {
        source: repair.source,
        repaired_cluster,
        notes: repair.notes.finish(),
        plan,
        messages,
        unread_replicas: repair.disks.unread_replicas,
        read_bytes,
        clusters: clusters.to_vec(),
        follows_wishes: !options.drop_configs.is_empty() || !options.lost_nodes.is_empty(),
        remaining_problems,
    })
}

fn write_plan(
    repair: &mut Repair<'_>,
    options: &RecoverOptions,
) -> Result<(RecoveryPlan, Messages), Refusal> {
    let disks = repair.disks.all.par_iter().map(DiskPlan::new);
    let mut disks: Vec<DiskPlan> = disks.collect::<Result<_, _>>()?;
    let mut messages = Messages::default();
    for (plan, disk) in disks.iter_mut().zip(&repair.disks.all) {
        plan.add_copied_batches(&disk.edits, &mut messages)?;
    }

    let (end_offset, epoch) = repair.snapshot_id;
    let plan = RecoveryPlan {
        cluster_id: repair.cluster_id.clone(),
        end_offset: end_offset.0,
        epoch: epoch.0,
        metadata_version: repair.features.metadata_version.level,
        disks,
        snapshot: snapshot::write_snapshot(repair, options)?,
    };
    Ok((plan, messages))
}

/// Refuses a damaged archive, whose node would otherwise seem to be missing or to lack a disk.
fn check_archives(evidence: &Evidence) -> Result<(), Refusal> {
    let mut nodes = evidence.clusters.iter().flat_map(|cluster| &cluster.nodes);
    let Some(damage) = nodes.find_map(|node| node.log.archive_damage()) else { return Ok(()) };

    let message = format!("{}: {}", damage.location, damage.summary);
    let hint = "copy the files again. If the originals are gone, pass this archive with --backup";
    Err(Reason::Unreadable.refuse(message, hint))
}

/// Refuses unless every file was read as it is on its node.
fn check_exact(evidence: &Evidence) -> Result<(), Refusal> {
    if let Some(error) = evidence.read_errors.first() {
        let hint = "recovery needs every file: check the path and its permissions, or create the \
             bundle again";
        return Err(Reason::Unreadable.refuse(error, hint));
    }

    let mut nodes = evidence.clusters.iter().flat_map(|cluster| &cluster.nodes);
    if let Some(node) = nodes.find(|node| node.log.is_masked()) {
        let message = format!("{} is masked, so its secrets are missing", node.path().display());
        return Err(Reason::SecretsMasked
            .refuse(message, "bundle this node again with `kraftlens bundle --reveal`"));
    }
    Ok(())
}

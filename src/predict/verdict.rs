//! Whether a start is safe. Only [`verdict`] can say that it is.

use super::{IncompleteReplica, Outcome, ReplicaFate, ReplicaRecovery};
use crate::base::ids::Offset;
use crate::base::problem::Code;
use crate::evidence::{Assumption, Cluster, NodeIndex};
use crate::image::Image;
use serde::Serialize;
use std::collections::BTreeSet;

/// Judges a start. It is safe only if each of these checks passes, in this order.
///
/// Safe means that nothing on the disks is lost. A node that fails to start loses nothing; see
/// [`Outcome::is_intact`] for that.
pub fn verdict(outcome: &Outcome) -> Verdict {
    let context = &outcome.context;
    if context.has_unfinished_recovery {
        return Verdict::UnfinishedRecovery;
    }

    // Whichever voter is elected must have every change, and know of everything on the disks.
    let mut brokers = brokers_that_stray_replicas(outcome);
    let lacks_all_metadata = !brokers.is_empty() && !context.has_records;
    if !outcome.loss.offsets.is_empty() || !outcome.data_ahead.is_empty() || lacks_all_metadata {
        return Verdict::LosesMetadata;
    }

    // Whichever replica is elected must have every committed message that still exists.
    brokers.extend(outcome.brokers_that_erase_messages());
    if !brokers.is_empty() {
        return Verdict::LosesMessages(brokers);
    }

    // All of that must follow from the files, and the files must be those that Kafka would open.
    if outcome.endangers_messages() {
        return Verdict::Unknown(Unknown::AlreadyRunning);
    }
    let mut replicas = outcome.incomplete_replicas();
    if let Some(assumption) = replicas.find_map(|(_, replica)| decisive_doubt(replica)) {
        return Verdict::Unknown(Unknown::Unproven(assumption));
    }
    if let Some(unknown) = context.blind_spot {
        return Verdict::Unknown(unknown);
    }
    Verdict::Safe
}

/// Whether a start is safe, and if not, why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// See [`Safety::Safe`].
    Safe,
    /// The files show no loss, but do not rule one out.
    Unknown(Unknown),
    /// The start of these brokers can cost messages that a disk still has.
    LosesMessages(BTreeSet<NodeIndex>),
    /// The cluster would continue without metadata that it once had.
    LosesMetadata,
    /// A recovery plan is only partly applied.
    UnfinishedRecovery,
}

/// Why the files do not show whether a start is safe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unknown {
    /// No start has been simulated.
    NotSimulated,
    /// It depends on voters that are not here.
    AbsentVoters,
    /// A broker with an incomplete replica is running. Its start can no longer be prevented.
    AlreadyRunning,
    /// A replica is harmless only if this is true.
    Unproven(Assumption),
    /// Some files could not be read.
    UnreadablePaths,
    /// The files are backups, which no node would start on.
    Backups,
    /// Even the best log may have lost its end.
    MissingLogEnd,
    /// An empty volume shows nothing of the cluster that its node may belong to.
    EmptyVolume,
}

/// What the simulation of a start showed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Safety {
    /// Whoever is elected, nothing that is on these disks is lost, apart from the replicas in
    /// `loss`.
    Safe,
    /// It depends on what the files do not show, such as voters that are not here.
    Unknown,
    /// No start is safe. Steps that accept the loss carry a condition.
    DoNotStart,
}

impl Verdict {
    /// The verdict without its reason.
    pub fn safety(&self) -> Safety {
        match self {
            Self::Safe => Safety::Safe,
            Self::Unknown(_) => Safety::Unknown,
            Self::LosesMessages(_) | Self::LosesMetadata | Self::UnfinishedRecovery => {
                Safety::DoNotStart
            }
        }
    }
}

/// What a verdict needs to know besides the result of the start.
#[derive(Clone, Debug)]
pub(super) struct StartContext {
    has_unfinished_recovery: bool,
    /// Whether any node has metadata.
    has_records: bool,
    may_have_absent_voters: bool,
    /// The nodes that run already.
    pub(super) running_nodes: Vec<NodeIndex>,
    /// The nodes whose broker was fenced while the cluster ran.
    down_nodes: Vec<NodeIndex>,
    blind_spot: Option<Unknown>,
}

impl StartContext {
    /// `original` is the cluster as it was read, and `edited` as it is started. `last_served` is
    /// its state before any shutdown.
    pub(super) fn new(original: &Cluster, edited: &Cluster, last_served: &Image) -> Self {
        let brokers = last_served.cluster().brokers();
        let mut down_nodes: Vec<NodeIndex> = original.node_indexes().collect();
        down_nodes.retain(|&index| {
            let broker = original.nodes[index].id().and_then(|id| brokers.get(&id.0));
            broker.is_some_and(|broker| broker.fenced)
        });

        Self {
            has_unfinished_recovery: original.has_unfinished_recovery(),
            has_records: original.best_node().has_records(),
            may_have_absent_voters: original.voters().ids.is_empty()
                || !original.absent_voters().is_empty(),
            running_nodes: original.running_nodes(),
            down_nodes,
            blind_spot: find_blind_spot(original, edited),
        }
    }
}

fn find_blind_spot(original: &Cluster, edited: &Cluster) -> Option<Unknown> {
    if !original.denied_paths.is_empty() {
        return Some(Unknown::UnreadablePaths);
    }
    if original.is_series() || !original.outdated_bundles.is_empty() {
        return Some(Unknown::Backups);
    }

    let best = &edited.nodes[original.best_node_index];
    if best.defects().counts().any(|(code, ..)| code == Code::MissingLogEnd) {
        return Some(Unknown::MissingLogEnd);
    }
    let has_unformatted_disk = original.log_dirs().any(|disk| disk.properties().is_none());
    if !best.has_records() && has_unformatted_disk {
        return Some(Unknown::EmptyVolume);
    }
    None
}

/// The brokers that would take partitions out of use which nobody deleted.
fn brokers_that_stray_replicas(outcome: &Outcome) -> BTreeSet<NodeIndex> {
    // A voter that is not here may have the records of those topics.
    let has_metadata = outcome.surviving_state.image().provenance().offset >= Offset(0);
    if has_metadata && outcome.context.may_have_absent_voters {
        return BTreeSet::new();
    }

    let replicas = outcome.loss.replicas.iter();
    let strays = replicas.filter(|replica| replica.fate == ReplicaFate::RenamedToStray);
    let nodes: BTreeSet<NodeIndex> = strays.map(|replica| replica.node).collect();

    // A broker that was down may have missed a deletion, in records that are gone by now.
    let were_all_down = nodes.iter().all(|node| outcome.context.down_nodes.contains(node));
    if were_all_down { BTreeSet::new() } else { nodes }
}

/// The assumption without which the election of a replica could lose messages.
fn decisive_doubt(replica: &IncompleteReplica) -> Option<Assumption> {
    if replica.recovery != ReplicaRecovery::AtRisk {
        return None;
    }
    // Whether or not these two are true, no other replica is truncated.
    replica
        .doubt
        .filter(|doubt| !matches!(doubt, Assumption::MayBeCompacted | Assumption::OnlyEpochDamaged))
}

//! What the simulation of a start shows. Only [`verdict`] can say that it loses nothing, which is
//! one of the proofs of a safe start.

use super::{
    AbsentVoters, IncompleteReplica, Outcome, QuorumElection, QuorumOutcome, ReplicaFate,
    ReplicaRecovery, Scenario,
};
use crate::base::ids::Offset;
use crate::base::problem::Code;
use crate::evidence::{Assumption, Cluster, NodeIndex};
use crate::image::Image;
use serde::Serialize;
use std::collections::BTreeSet;

/// Judges a simulated start. It loses nothing only if each of these checks passes, in this order.
///
/// That is about the committed data on these disks. A node that fails to start loses nothing; see
/// [`Outcome::is_intact`] for that. It says nothing about the rest of the cluster either; see
/// [`Outcome::missing_input`].
pub fn verdict(outcome: &Outcome) -> Verdict {
    let context = &outcome.context;
    if context.has_unfinished_recovery {
        return Verdict::UnfinishedRecovery;
    }
    if context.has_foreign_voter {
        return Verdict::ForeignVoter;
    }
    if let Some(unknown) = context.blind_spot
        && !context.has_nodes
    {
        return Verdict::Unknown(unknown);
    }
    if outcome.lacks_all_segments {
        return Verdict::Unknown(UnknownReason::NoSegments);
    }

    // Whichever voter is elected must have every change, and know of everything on the disks.
    let straying = brokers_that_stray_replicas(outcome);
    let loses_metadata = !outcome.loss.offsets.is_empty()
        || !outcome.data_ahead.is_empty()
        || context.lacks_usable_log
        || (!straying.is_empty() && !context.has_records);
    let is_leader_here = context.absent_voters != AbsentVoters::MayLead;
    if loses_metadata && is_leader_here {
        return Verdict::LosesMetadata;
    }

    // Whichever replica is elected must have every committed message that still exists.
    let mut brokers = outcome.brokers_that_erase_messages();
    if is_leader_here {
        brokers.extend(&straying);
    }
    if !brokers.is_empty() {
        return Verdict::LosesMessages(brokers);
    }

    // All of that must follow from the files, and the files must be those that Kafka would open.
    let needs_absent_leader = loses_metadata || !straying.is_empty();
    if needs_absent_leader || context.absent_voters == AbsentVoters::AreAffected {
        return Verdict::Unknown(UnknownReason::AbsentVoters);
    }
    if outcome.endangers_messages() {
        return Verdict::Unknown(UnknownReason::AlreadyRunning);
    }
    let mut replicas = outcome.incomplete_replicas();
    if let Some(assumption) = replicas.find_map(|(_, replica)| decisive_doubt(replica)) {
        return Verdict::Unknown(UnknownReason::Unproven(assumption));
    }
    if let Some(unknown) = context.blind_spot {
        return Verdict::Unknown(unknown);
    }
    Verdict::Safe(NoLoss(()))
}

/// The proof that a simulated start loses nothing that was committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NoLoss(());

/// Whether a start is safe, and if not, why. `P` is what has been proven: a simulation gives
/// [`NoLoss`], and only a diagnosis can add the other proofs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict<P = NoLoss> {
    /// It is safe as far as the proof goes.
    Safe(P),
    /// The files show no loss, but do not rule one out.
    Unknown(UnknownReason),
    /// The files show no loss, but Kafka would not come up on them.
    CannotStart(StartFailure),
    /// The start of these brokers can cost messages that a disk still has.
    LosesMessages(BTreeSet<NodeIndex>),
    /// The cluster would continue without metadata that it once had.
    LosesMetadata,
    /// A recovery plan is only partly applied.
    UnfinishedRecovery,
    /// A node lists a voter that has the log of another cluster.
    ForeignVoter,
}

/// Why Kafka would not come up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartFailure {
    /// Too few voters would start to elect a leader.
    NoMajority,
    /// A dynamic config would keep the nodes from starting.
    FatalConfig,
    /// The other nodes would start, but at least one would not.
    NodeFails,
}

/// Why the files do not show whether a start is safe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnknownReason {
    /// No node has a segment left, but this may be a copy without them.
    NoSegments,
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
    /// The nodes have different histories, and the files do not show which one is in effect.
    Contradiction,
    /// Even the best log may have lost its end.
    MissingLogEnd,
    /// An empty volume shows nothing of the cluster that its node may belong to.
    EmptyVolume,
    /// A broker crashed, and the segments that it would check on startup were not read.
    UncheckedData,
    /// Segments or snapshots were given without their directory, and no node starts on those.
    SingleFiles,
    /// These nodes lose nothing by themselves, but they are only a part of the cluster.
    PartOfCluster(MissingInput),
    /// The nodes are new, and neither their formatting nor their files name any voter.
    UnnamedVoters,
    /// The simulation lost nothing more, but the files have problems whose effects it leaves out.
    Problems,
    /// Nothing would be lost, but a node looks for the quorum only at addresses that no voter is
    /// known to have.
    ControllerAddress,
    /// Nothing would be lost on these files, but the `log.dirs` of a node name other directories.
    LogDirs,
    /// Nothing would be lost on these files, but a node has a log directory that was not passed.
    AbsentLogDirs,
    /// Nothing would be lost on these files, but a node that has run has no metadata log.
    AbsentMetadataLog,
    /// Nothing would be lost, but a node may run with a `server.properties` that was not used.
    IgnoredConfigs,
    /// Nothing would be lost, unless a folder of nodes is really a new disk with backups on it.
    LooseMetaProperties,
    /// Nothing would be lost, unless nodes without records are configured as voters.
    PossibleVoters,
    /// Nothing would be lost, unless the controllers' files allow unclean elections.
    PossibleUncleanElection,
    /// A broker could be elected without uncommitted messages that may have been acknowledged.
    UncommittedMessages,
    /// A `server.properties` has a retention under which Kafka would have deleted more.
    Retention,
    /// A broker would trust a file that can cost it segments, such as a `.swap` file.
    ReplicaFiles,
    /// A `server.properties` is an excerpt, or has a value that is masked or comes from a provider.
    IncompleteConfigs,
    /// A node is here twice, and nothing proves which copy Kafka uses.
    SeveralCopies,
    /// The simulation lost nothing, but a step asks for a backup or a check before a start.
    NeedsPrecaution,
    /// The log directories show no risk, but the `server.properties` of a node was not passed.
    AbsentConfigs,
}

/// What has to be given too, before a start of the cluster can be called safe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum MissingInput {
    /// The log directory of a voter, or a file that shows who the voters are.
    Voters,
    /// A broker that has a replica, or the directory of that replica.
    PartitionData,
    /// The `server.properties` of a node.
    Configs,
}

impl MissingInput {
    pub(super) fn find(cluster: &Cluster, has_unseen_replica: bool) -> Option<Self> {
        let mut absent = cluster.voters().ids;
        if absent.is_empty() {
            return Some(Self::Voters);
        }
        for index in cluster.one_copy_per_node() {
            absent.retain(|id| cluster.nodes[index].id() != Some(*id));
        }

        if !absent.is_empty() {
            Some(Self::Voters)
        } else if has_unseen_replica {
            Some(Self::PartitionData)
        } else {
            None
        }
    }
}

/// What the simulation of a start showed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Safety {
    /// Kafka would keep every message, except those in `loss`, those past their retention, and those
    /// that were still being replicated when a broker stopped.
    Safe,
    /// It depends on what the files do not show, such as voters that are not here.
    Unknown,
    /// No start is safe. Steps that accept the loss carry a condition.
    DoNotStart,
}

impl Verdict<NoLoss> {
    /// Whether the simulation lost nothing. That is not enough to call a start safe.
    pub fn loses_nothing(&self) -> bool {
        matches!(self, Self::Safe(_))
    }

    /// The verdict once `prove` has added the other proofs, or has said which one is missing.
    pub(crate) fn and_prove<P>(
        &self,
        prove: impl FnOnce(NoLoss) -> Result<P, UnknownReason>,
    ) -> Verdict<P> {
        match self {
            Self::Safe(no_loss) => prove(*no_loss).map_or_else(Verdict::Unknown, Verdict::Safe),
            Self::Unknown(unknown) => Verdict::Unknown(*unknown),
            Self::CannotStart(failure) => Verdict::CannotStart(*failure),
            Self::LosesMessages(brokers) => Verdict::LosesMessages(brokers.clone()),
            Self::LosesMetadata => Verdict::LosesMetadata,
            Self::UnfinishedRecovery => Verdict::UnfinishedRecovery,
            Self::ForeignVoter => Verdict::ForeignVoter,
        }
    }
}

impl<P> Verdict<P> {
    /// Whether a start on these files would lose data.
    pub fn forbids_start(&self) -> bool {
        self.safety() == Safety::DoNotStart
    }

    /// Whether the cluster has to be repaired before any planned change: it cannot elect a leader,
    /// or would lose data at a start or at an election among nodes that run already.
    pub(crate) fn rules_out_changes(&self) -> bool {
        self.forbids_start()
            || matches!(
                self,
                Self::Unknown(UnknownReason::AlreadyRunning)
                    | Self::CannotStart(StartFailure::NoMajority)
            )
    }

    /// A stable code for why it is not safe.
    pub(crate) fn reason(&self) -> Option<&'static str> {
        match self {
            Self::Safe(_) => None,
            Self::Unknown(unknown) => Some(unknown.code_and_clause().0),
            Self::CannotStart(StartFailure::NoMajority) => Some("no-majority"),
            Self::CannotStart(StartFailure::FatalConfig) => Some("fatal-config"),
            Self::CannotStart(StartFailure::NodeFails) => Some("node-fails"),
            Self::LosesMessages(_) => Some("loses-messages"),
            Self::LosesMetadata => Some("loses-metadata"),
            Self::UnfinishedRecovery => Some("unfinished-recovery"),
            Self::ForeignVoter => Some("foreign-voter"),
        }
    }

    /// Whether the data is safe. Without a majority, that depends on how one is restored.
    pub fn safety(&self) -> Safety {
        match self {
            Self::Unknown(_) | Self::CannotStart(StartFailure::NoMajority) => Safety::Unknown,
            Self::Safe(_) | Self::CannotStart(_) => Safety::Safe,
            Self::LosesMessages(_)
            | Self::LosesMetadata
            | Self::UnfinishedRecovery
            | Self::ForeignVoter => Safety::DoNotStart,
        }
    }
}

impl UnknownReason {
    /// Whether passing a `server.properties` that is missing would settle it.
    pub(crate) fn is_lack_of_configs(self) -> bool {
        matches!(self, Self::PossibleVoters | Self::PossibleUncleanElection | Self::AbsentConfigs)
    }

    /// Whether the files show what could go wrong, so that a start gets an order or a precaution.
    pub(crate) fn calls_for_steps(self) -> bool {
        matches!(
            self,
            Self::PossibleVoters
                | Self::PossibleUncleanElection
                | Self::UncommittedMessages
                | Self::Retention
                | Self::ReplicaFiles
        )
    }

    /// Its code in JSON, and a clause that follows "because".
    pub(crate) fn code_and_clause(self) -> (&'static str, &'static str) {
        match self {
            Self::NoSegments => ("no-segments", "the .log files may have been left out"),
            Self::AbsentVoters | Self::PartOfCluster(MissingInput::Voters) => {
                ("absent-voters", "that depends on voters that you did not pass")
            }
            Self::PartOfCluster(MissingInput::PartitionData) => {
                ("absent-partition-data", "that depends on partition data that you did not pass")
            }
            Self::UnnamedVoters => ("unnamed-voters", "none of these files names the voters"),
            Self::PossibleVoters => {
                ("unnamed-voters", "nodes without metadata may be configured as voters")
            }
            Self::PossibleUncleanElection => {
                ("unproven", "a replica is behind, and unclean elections may be enabled")
            }
            Self::UncommittedMessages => {
                ("uncommitted-messages", "a broker could be elected without the last messages")
            }
            Self::Retention => ("retention", "a retention may have been shortened"),
            Self::ReplicaFiles => {
                ("replica-files", "a file beside the segments could cost messages")
            }
            Self::IncompleteConfigs => {
                ("incomplete-configs", "a server.properties does not show every setting")
            }
            Self::SeveralCopies => ("several-copies", "you passed several copies of one node"),
            Self::NeedsPrecaution => ("unproven", "a backup or a check has to come first"),
            Self::AbsentConfigs | Self::PartOfCluster(MissingInput::Configs) => {
                ("absent-configs", "you did not pass the server.properties of every node")
            }
            Self::Problems => ("problems", "the files have problems"),
            Self::ControllerAddress => ("controller-address", "a node may not reach the quorum"),
            Self::LogDirs => ("log-dirs", "log.dirs may not point to these files"),
            Self::AbsentLogDirs => ("absent-log-dirs", "some log directories were not passed"),
            Self::AbsentMetadataLog => {
                ("absent-metadata-log", "a node that has run has no metadata log")
            }
            Self::IgnoredConfigs => {
                ("ignored-configs", "a node's server.properties may have been ignored")
            }
            Self::LooseMetaProperties => ("loose-meta-properties", "a meta.properties was ignored"),
            Self::AlreadyRunning => {
                ("already-running", "a broker with an incomplete replica is already running")
            }
            Self::Unproven(_) => ("unproven", "an incomplete replica may or may not be harmless"),
            Self::UnreadablePaths => ("unreadable-paths", "some files could not be read"),
            Self::Backups => ("backups", "these are backups, not the nodes' current files"),
            Self::Contradiction => ("contradiction", "the nodes have different histories"),
            Self::MissingLogEnd => ("missing-end", "even the best log may have lost its end"),
            Self::EmptyVolume => ("empty-volume", "an empty volume shows nothing of its cluster"),
            Self::SingleFiles => ("single-files", "you passed files without their directory"),
            Self::UncheckedData => {
                ("unchecked-data", "the segments that a broker checks after a crash were not read")
            }
        }
    }
}

/// What a verdict needs to know besides the result of the start.
#[derive(Clone, Debug)]
pub(super) struct StartContext {
    has_unfinished_recovery: bool,
    has_foreign_voter: bool,
    /// Whether there is more than loose files.
    has_nodes: bool,
    /// Whether any node has metadata.
    has_records: bool,
    /// Whether there was a log, and no voter can be elected with it.
    lacks_usable_log: bool,
    may_have_absent_voters: bool,
    absent_voters: AbsentVoters,
    /// The nodes that run already.
    pub(super) running_nodes: Vec<NodeIndex>,
    /// The nodes whose broker was fenced while the cluster ran.
    down_nodes: Vec<NodeIndex>,
    blind_spot: Option<UnknownReason>,
}

impl StartContext {
    /// `last_served` is the state of the cluster before any shutdown.
    pub(super) fn new(
        election: &QuorumElection<'_>,
        scenario: &Scenario<'_>,
        quorum: &QuorumOutcome,
        last_served: &Image,
    ) -> Self {
        let edited = election.cluster;
        let original = scenario.before_edits.unwrap_or(edited);
        let brokers = last_served.cluster().brokers();
        let mut down_nodes: Vec<NodeIndex> = original.node_indexes().collect();
        down_nodes.retain(|&index| {
            let broker = original.nodes[index].id().and_then(|id| brokers.get(&id.0));
            broker.is_some_and(|broker| broker.fenced)
        });

        let may_have_absent_voters = original.may_have_absent_voters();
        let has_leader = election.newest_usable_node().is_some()
            && (may_have_absent_voters || !quorum.possible_leaders.is_empty());
        let had_log = edited.one_copy_per_node().into_iter().any(|index| {
            let node = original.nodes.get(index);
            !election.has_usable_log(index)
                || node.is_some_and(|node| node.log.find_record_loss_defect().is_some())
        });

        Self {
            has_unfinished_recovery: original.has_unfinished_recovery(),
            has_foreign_voter: !original.foreign_voters.is_empty(),
            has_nodes: !original.one_copy_per_node().is_empty(),
            has_records: original.best_node().has_records(),
            lacks_usable_log: had_log && !has_leader,
            may_have_absent_voters,
            absent_voters: scenario.absent_voters,
            running_nodes: original.running_nodes(),
            down_nodes,
            blind_spot: find_blind_spot(original, edited),
        }
    }
}

fn find_blind_spot(original: &Cluster, edited: &Cluster) -> Option<UnknownReason> {
    let has_damaged_archive = original.nodes.iter().any(|node| node.log.archive_damage().is_some());
    if !original.denied_paths.is_empty() || original.has_unreadable_input || has_damaged_archive {
        return Some(UnknownReason::UnreadablePaths);
    }
    if original.is_series() || !original.outdated_bundles.is_empty() {
        return Some(UnknownReason::Backups);
    }
    if edited.find_reset_between_nodes().is_some() {
        return Some(UnknownReason::Contradiction);
    }

    let best = &edited.nodes[original.best_node_index];
    if best.is_loose() && best.has_records() && !best.log.is_recovery_plan() {
        return Some(UnknownReason::SingleFiles);
    }
    if best.defects().counts().any(|(code, ..)| code == Code::MissingLogEnd) {
        return Some(UnknownReason::MissingLogEnd);
    }
    // The archive may be all that is left of the log.
    if !best.has_records() && original.has_unread_archive {
        return Some(UnknownReason::UnreadablePaths);
    }
    let has_unformatted_disk = original.log_dirs().any(|disk| disk.properties().is_none());
    if !best.has_records() && has_unformatted_disk {
        return Some(UnknownReason::EmptyVolume);
    }
    if original.unchecked_data().is_some() {
        return Some(UnknownReason::UncheckedData);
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

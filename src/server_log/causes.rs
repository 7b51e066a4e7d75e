//! Checks each possible cause of a message, or says which input that would take.
//!
//! A cause that was not found may still be right: a check that is silent may want more than it.

use super::catalog::{Condition, PossibleCause, Test};
use super::confirmation::may_be_node;
use super::incidents::{Incident, Obstacle, Zone};
use super::witness::{LogWitness, Status};
use crate::base::ids::NodeId;
use crate::base::problem::Code;
use crate::base::text::join_with_noun;
use crate::diagnosis::config_files::hidden_keys;
use crate::diagnosis::rules::quorum::no_registrations;
use crate::diagnosis::rules::{Property, find_rule};
use crate::evidence::log_dirs::METADATA_TOPIC;
use crate::evidence::{Cluster, Node};
use crate::kafka::configs::{Scope, Type, exact_definition};
use crate::log::{ReadDepth, ServerProperties};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// What the files say about one possible cause of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CauseAnswer {
    /// The files show it.
    Confirmed,
    /// A check looked for it, and did not find it. It may still be the cause.
    NotFound,
    /// The files cannot show it, or the input that its check needs was not given.
    NotChecked,
}

/// The same, with the reason why it was not checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Checked {
    Confirmed,
    NotFound,
    Needs(Missing),
    /// No input would settle it.
    Undecidable,
}

/// An input that a check lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Missing {
    /// Of these nodes, or of one that the log does not name.
    Files(FileKind, BTreeSet<NodeId>),
    /// A copy keeps neither owners nor free space.
    Originals,
    Segments,
    EntryTime,
    StateAtTime,
    Coverage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FileKind {
    LogDirs,
    CompleteLogDirs,
    ServerProperties,
}

impl Checked {
    pub(crate) fn answer(&self) -> CauseAnswer {
        match self {
            Self::Confirmed => CauseAnswer::Confirmed,
            Self::NotFound => CauseAnswer::NotFound,
            Self::Needs(_) | Self::Undecidable => CauseAnswer::NotChecked,
        }
    }
}

impl Missing {
    /// The files that any of the checks lack, each kind once.
    pub(crate) fn join_files(checks: &[Checked]) -> Vec<Self> {
        let mut all: BTreeMap<FileKind, BTreeSet<NodeId>> = BTreeMap::new();
        for check in checks {
            if let Checked::Needs(Self::Files(kind, ids)) = check {
                all.entry(*kind).or_default().extend(ids);
            }
        }
        all.into_iter().map(|(kind, ids)| Self::Files(kind, ids)).collect()
    }
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Files(kind, ids) => {
                let files = match kind {
                    FileKind::LogDirs => "log directories",
                    FileKind::CompleteLogDirs => "complete log directories",
                    FileKind::ServerProperties => "server.properties",
                };
                if ids.is_empty() {
                    return write!(f, "the node's {files}");
                }
                return write!(
                    f,
                    "the {files} of {}",
                    join_with_noun("node", &Vec::from_iter(ids))
                );
            }
            Self::Originals => "an audit on the node's own machine",
            Self::Segments => "--deep",
            Self::EntryTime => "the true time of the error",
            Self::StateAtTime => "an audit --at the time of the error",
            Self::Coverage => "metadata from the time of the error",
        })
    }
}

/// Fails unless `ids` is empty.
fn require_files(kind: FileKind, ids: impl IntoIterator<Item = NodeId>) -> Result<(), Checked> {
    let ids = BTreeSet::from_iter(ids);
    if ids.is_empty() { Ok(()) } else { Err(Checked::Needs(Missing::Files(kind, ids))) }
}

fn require(is_given: bool, input: Missing) -> Result<(), Checked> {
    if is_given { Ok(()) } else { Err(Checked::Needs(input)) }
}

impl LogWitness<'_> {
    /// One for each possible cause of the message. `shown` are the codes of the problem or the
    /// incident that explains it.
    pub(crate) fn check_causes(&self, shown: &[Code], incident: Option<&Incident>) -> Vec<Checked> {
        let check = |cause: &PossibleCause| match cause.test {
            Test::Problem(code) if shown.contains(&code) => Ok(Checked::Confirmed),
            Test::Problem(code) => self.require_inputs_of(code).map(|()| Checked::NotFound),
            Test::Condition(condition)
                if incident.is_some_and(|it| it.condition() == condition) =>
            {
                Ok(Checked::Confirmed)
            }
            Test::Condition(condition) => self.check_condition(condition),
            Test::RequiredValue => self.check_required_value(),
            Test::Fact(fact) => {
                let found = self.look_up_fact(fact)?;
                Ok(if found.is_some() { Checked::Confirmed } else { Checked::NotFound })
            }
            Test::Outside => Ok(Checked::Undecidable),
        };
        let causes = self.failure.message.into_iter().flat_map(|message| &message.causes);
        causes.map(|cause| check(cause).unwrap_or_else(|obstacle| obstacle)).collect()
    }

    /// Whether the history was searched for the failure's subject, at its time.
    fn was_looked_up(&self) -> bool {
        let found = self.history.find_unexplained(self.failure);
        matches!(found, Some((Obstacle::NotFound, entries)) if entries.zone != Zone::Unknown)
    }

    fn check_condition(&self, condition: Condition) -> Result<Checked, Checked> {
        self.require_metadata()?;
        let obstacle = self.history.find_unexplained(self.failure).map(|(obstacle, _)| *obstacle);
        Ok(match obstacle {
            Some(Obstacle::NotCovered) => Checked::Needs(Missing::Coverage),
            Some(Obstacle::NotFound) if !self.was_looked_up() => Checked::Needs(Missing::EntryTime),
            Some(Obstacle::NotFound) if self.history.can_show(condition) => Checked::NotFound,
            _ => Checked::Undecidable,
        })
    }

    fn check_required_value(&self) -> Result<Checked, Checked> {
        if let Some(found) = self.look_up_required_value() {
            let holds = found.status == Status::Holds;
            return Ok(if holds { Checked::Confirmed } else { Checked::NotFound });
        }
        if self.failure.subjects.stored_cluster_id.is_some() {
            self.require_voters()?;
            self.require_own_dirs()?;
        }
        self.require_metadata()?;
        self.require_own_configs()?;
        Ok(Checked::Undecidable)
    }

    /// Fails with the reason why the diagnosis may have missed a problem.
    fn require_inputs_of(&self, code: Code) -> Result<(), Checked> {
        if code == Code::SERVER_PROPERTIES {
            return self.require_checked_settings();
        }
        if is_of_quorum_without_leader(code) && self.had_leader() {
            return Ok(());
        }
        if self.involves_other_nodes() || code == Code::ClusterIdMismatch {
            self.require_voters()?;
        }

        if find_rule(code).is_some() {
            self.require_inputs_of_rule(code)?;
        } else {
            self.require_own_dirs()?;
            for (_, node) in &self.nodes {
                self.require_files_of(node, code)?;
            }
        }

        // A rule sees only the last state, and an outage may have been over by then.
        if code.has(Property::Transient) && !self.failure.is_of_startup && !self.was_looked_up() {
            require(self.failure.last_time.is_some(), Missing::EntryTime)?;
            return Err(Checked::Needs(Missing::StateAtTime));
        }
        Ok(())
    }

    fn require_inputs_of_rule(&self, code: Code) -> Result<(), Checked> {
        let cluster = self.require_metadata()?;
        if !code.has(Property::NeedsStaticConfigs) {
            return Ok(());
        }
        let files = cluster.server_properties(&[]);
        let mut ids = find_node_ids(cluster);
        ids.extend(self.failure.logged_by);
        ids.retain(|id| !files.iter().any(|file| file.node_id() == Some(id.0)));
        require_files(FileKind::ServerProperties, ids)
    }

    fn require_files_of(&self, node: &Node, code: Code) -> Result<(), Checked> {
        let files = |kind| Missing::Files(kind, BTreeSet::from_iter(node.id()));
        if needs_partition_data(code) {
            require(!may_be_only_metadata(node), files(FileKind::CompleteLogDirs))?;
        }
        // Only that file says which directories the node has, and where.
        require(node.config.is_some(), files(FileKind::ServerProperties))?;

        let topic = self.failure.subjects.topic.as_deref();
        match code {
            Code::WrongOwner if node.is_in_place() && node.kafka_user().is_none() => {
                Err(Checked::Undecidable)
            }
            Code::WrongOwner | Code::WrongMode | Code::DiskFull => {
                require(node.is_in_place(), Missing::Originals)
            }
            _ => {
                require(node.has_all_configured_disks(), files(FileKind::CompleteLogDirs))?;
                let is_in_metadata = topic.is_none_or(|topic| topic == METADATA_TOPIC);
                require(is_in_metadata || was_read_deeply(node), Missing::Segments)
            }
        }
    }

    fn require_checked_settings(&self) -> Result<(), Checked> {
        self.require_own_configs()?;
        let message = self.failure.message.ok_or(Checked::Undecidable)?;

        // Nothing is known about the classes on the node's class path.
        let is_key_checked = match &self.failure.subjects.config {
            Some(key) => {
                exact_definition(Scope::Broker, key).is_some_and(|it| it.kind != Type::Class)
            }
            None => !message.settings.is_empty(),
        };
        let is_known =
            |file: &ServerProperties| file.is_complete() && hidden_keys(file).next().is_none();
        let are_known = self.files.iter().all(|(file, _)| is_known(file));
        if is_key_checked && are_known && !message.checks.is_empty() {
            return Ok(());
        }
        Err(Checked::Undecidable)
    }

    /// The only cluster, if its records can be trusted.
    pub(super) fn require_metadata(&self) -> Result<&Cluster, Checked> {
        match self.reliable_cluster() {
            Some(cluster) if cluster.best_node().has_records() => Ok(cluster),
            _ if self.clusters.len() > 1 => Err(Checked::Undecidable),
            _ => {
                self.require_voters()?;
                self.require_own_dirs()?;
                Err(Checked::Undecidable)
            }
        }
    }

    pub(super) fn require_voters(&self) -> Result<(), Checked> {
        require_files(FileKind::LogDirs, self.clusters.iter().flat_map(|it| it.absent_voters()))?;
        // Nothing names the voters.
        if self.clusters.iter().any(|cluster| cluster.may_have_absent_voters()) {
            return Err(Checked::Undecidable);
        }
        Ok(())
    }

    fn require_own_dirs(&self) -> Result<(), Checked> {
        if self.nodes.is_empty() {
            return Err(Checked::Needs(Missing::Files(FileKind::LogDirs, self.absent_loggers())));
        }
        if self.may_lack_its_node() {
            return require_files(FileKind::LogDirs, self.absent_loggers());
        }
        Ok(())
    }

    pub(super) fn require_own_configs(&self) -> Result<(), Checked> {
        let without_file = self.nodes.iter().filter(|(_, node)| node.config.is_none());
        let mut ids = BTreeSet::from_iter(without_file.filter_map(|(_, node)| node.id()));
        if self.files.len() < self.nodes.len().max(1) {
            ids.extend(self.failure.logged_by);
            return Err(Checked::Needs(Missing::Files(FileKind::ServerProperties, ids)));
        }
        if self.may_lack_its_node() {
            return self.require_configs_of_absent_nodes();
        }
        Ok(())
    }

    /// Any node may have logged a message that names none.
    pub(super) fn require_configs_of_absent_nodes(&self) -> Result<(), Checked> {
        if self.failure.logged_by.is_some() {
            return Ok(());
        }
        require_files(FileKind::ServerProperties, self.absent_loggers())
    }

    /// The nodes of the cluster whose files were not passed, and that may have logged the failure.
    fn absent_loggers(&self) -> BTreeSet<NodeId> {
        if let Some(id) = self.failure.logged_by {
            return BTreeSet::from_iter(self.nodes.is_empty().then_some(id));
        }
        let mut absent = BTreeSet::new();
        for cluster in &self.clusters {
            let mut ids = find_node_ids(cluster);
            ids.retain(|id| !cluster.nodes.iter().any(|node| may_be_node(node, *id)));
            absent.extend(ids);
        }
        absent
    }

    /// Whether the message is about the node that logged it, whose files may all be missing.
    pub(crate) fn may_lack_its_node(&self) -> bool {
        !self.involves_other_nodes()
            && !self.clusters.is_empty()
            && !self.absent_loggers().is_empty()
    }

    fn involves_other_nodes(&self) -> bool {
        use super::MessageKind::{Peer, Refusal, Waiting};
        self.failure.message.is_some_and(|it| matches!(it.kind, Peer | Refusal | Waiting))
    }
}

/// The voters and the brokers.
fn find_node_ids(cluster: &Cluster) -> Vec<NodeId> {
    let brokers = cluster.best_node().state().image().cluster().brokers();
    let mut ids = cluster.voters().ids;
    ids.extend(brokers.keys().map(|id| NodeId(*id)));
    ids
}

/// Whether a leader that other nodes follow rules it out.
fn is_of_quorum_without_leader(code: Code) -> bool {
    const CODES: [&str; 7] = [
        "too-few-voters",
        "no-voters",
        "lost-majority",
        "failed-elections",
        "never-elected",
        "leader-without-followers",
        "stalled-voter",
    ];
    CODES.contains(&code.as_str()) || code == no_registrations::RULE.code()
}

fn was_read_deeply(node: &Node) -> bool {
    let mut dirs = node.partition_dirs().map(|(_, dir)| dir).filter(|dir| dir.may_have_messages());
    dirs.all(|dir| dir.loaded_summary().is_some_and(|log| log.depth == ReadDepth::EveryBatch))
}

/// Whether the evidence for a cause can be in or beside the partition directories.
fn needs_partition_data(code: Code) -> bool {
    matches!(
        code,
        Code::BadSideFile
            | Code::CorruptReplica
            | Code::DivergedReplica
            | Code::DuplicateDirectory
            | Code::ForeignMetadata
            | Code::MetadataBehindData
            | Code::MisnamedDirectory
            | Code::MisnamedFile
            | Code::MisplacedLogDir
            | Code::MissingReplica
            | Code::MissingSegments
            | Code::NoTopicId
            | Code::OrphanDirectory
            | Code::OutdatedDisk
            | Code::RecordsAtRisk
            | Code::StrayDirectory
            | Code::UnexpectedDirectory
            | Code::UnreadableFile
    )
}

/// Whether a copy of a broker may have left out everything in its log directories but the metadata.
fn may_be_only_metadata(node: &Node) -> bool {
    let may_be_broker = node.config.as_ref().is_none_or(ServerProperties::may_be_of_broker);
    may_be_broker && !node.has_original_files() && node.partition_dirs().next().is_none()
}

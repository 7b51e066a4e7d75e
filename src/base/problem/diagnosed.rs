//! A problem as a diagnosis reports it.

use super::{Code, Defect, Severity, StartupEffect};
use crate::base::error::Location;
use crate::base::ids::NodeId;
use crate::base::text::shell_quote;
use itertools::Itertools as _;
use serde::Serialize;
use std::borrow::{Borrow, BorrowMut};
use std::fmt;
use std::ops::{Deref, DerefMut};

/// A [`Defect`], whose fields it dereferences to, with its effects and fixes.
#[derive(Clone, Debug, PartialEq)]
pub struct Problem {
    /// What is wrong, and where.
    pub defect: Defect,
    /// Further facts, as `(label, text)`. Each text is a complete sentence without its label.
    pub labeled_facts: Vec<(String, String)>,
    /// The affected objects.
    pub affected: Option<AffectedObjects>,
    /// The effects on partitions.
    pub consequences: Vec<Consequence>,
    /// Suggested fixes, starting with those that lose no data.
    pub fixes: Vec<Fix>,
    /// A fuller summary, for places that show nothing below it.
    pub standalone_summary: Option<String>,
    /// Sentences that a short answer shows in place of the list of affected objects.
    pub explanation: Option<String>,
    /// The code of the problem in `caused_by`, if that is one. Not every problem has a location.
    pub(crate) cause_code: Option<Code>,
    /// The key in server.properties that it is about, if it lists no affected objects.
    pub(crate) setting: Option<String>,
}

impl Problem {
    /// The label of the fact that lists the objects which could be lost.
    pub(crate) const AT_RISK_LABEL: &str = "at risk";

    /// Creates a problem with the code's default severity.
    pub(crate) fn new(code: Code, location: Location, summary: impl Into<String>) -> Self {
        Self::without_advice(Defect::new(code, location, summary))
    }

    pub(crate) fn without_location(code: Code, summary: String) -> Self {
        Self::new(code, Location::default(), summary)
    }

    pub(crate) fn without_advice(defect: Defect) -> Self {
        Self {
            defect,
            labeled_facts: Vec::new(),
            affected: None,
            consequences: Vec::new(),
            fixes: Vec::new(),
            standalone_summary: None,
            explanation: None,
            cause_code: None,
            setting: None,
        }
    }

    /// Overrides the code's default severity.
    pub(crate) fn severity(self, severity: Severity) -> Self {
        Self { defect: self.defect.severity(severity), ..self }
    }

    /// Sets the key in server.properties that it is about.
    pub(crate) fn about_setting(self, key: &str) -> Self {
        Self { setting: Some(key.to_owned()), ..self }
    }

    /// Sets what Kafka does.
    pub(crate) fn kafka_behavior(self, behavior: impl Into<String>) -> Self {
        Self { defect: self.defect.kafka_behavior(behavior), ..self }
    }

    /// Sets what Kafka would do on startup, as a value and in complete sentences.
    pub(crate) fn startup_effect(self, effect: StartupEffect, behavior: impl Into<String>) -> Self {
        Self { defect: self.defect.startup_effect(effect, behavior), ..self }
    }

    /// Sets the expected and the actual value.
    pub(crate) fn expected_found(self, expected: impl ToString, found: impl ToString) -> Self {
        Self { defect: self.defect.expected_found(expected, found), ..self }
    }

    /// Sets the other side of the conflict.
    pub(crate) fn conflicts_with(self, location: Location, what: impl Into<String>) -> Self {
        Self { defect: self.defect.conflicts_with(location, what), ..self }
    }

    pub(crate) fn find_consequence(&self, kind: ConsequenceKind) -> Option<&Consequence> {
        self.consequences.iter().find(|consequence| consequence.kind == kind)
    }

    /// Adds a fix.
    pub(crate) fn fix(mut self, fix: Fix) -> Self {
        self.fixes.push(fix);
        self
    }
}

impl Deref for Problem {
    type Target = Defect;

    fn deref(&self) -> &Defect {
        &self.defect
    }
}

impl DerefMut for Problem {
    fn deref_mut(&mut self) -> &mut Defect {
        &mut self.defect
    }
}

impl Borrow<Defect> for Problem {
    fn borrow(&self) -> &Defect {
        &self.defect
    }
}

impl BorrowMut<Defect> for Problem {
    fn borrow_mut(&mut self) -> &mut Defect {
        &mut self.defect
    }
}

/// A count of the partitions that a problem affects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Consequence {
    /// What happens to them.
    pub kind: ConsequenceKind,
    /// How many they are.
    pub partition_count: u64,
    /// The first affected partition, if known.
    pub first_partition: Option<String>,
    /// The first of them, if the audit was asked to list them.
    pub partitions: Option<AffectedObjects>,
}

/// What a problem does to partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsequenceKind {
    /// They have no leader.
    Offline,
    /// They are below min.insync.replicas, and refuse writes with acks=all.
    UnderMinIsr,
    /// They have replicas that are out of sync.
    UnderReplicated,
    /// Their leader is fenced or not registered.
    LeaderDown,
    /// They have fewer replicas than min.insync.replicas.
    ReplicasBelowMinIsr,
    /// They have a replica on a broker that is down.
    ReplicaDown,
    /// Some of a rule's partitions, counted under a label that follows "3 partitions".
    Custom(&'static str),
}

impl ConsequenceKind {
    /// A few words for people: `offline`.
    pub fn label(self) -> &'static str {
        match self {
            Self::Offline => "offline",
            Self::UnderMinIsr => "under min ISR",
            Self::UnderReplicated => "under-replicated",
            Self::LeaderDown => "leader is down",
            Self::ReplicasBelowMinIsr => "too few replicas",
            Self::ReplicaDown => "a replica is down",
            Self::Custom(label) => label,
        }
    }
}

/// A suggested action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Fix {
    /// The condition under which the fix applies, if the files are not enough to decide.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub when: Option<&'static str>,
    /// An instruction. It does not repeat the command.
    pub action: String,
    /// The command that carries it out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<Command>,
    /// The nodes that it starts. A start can erase data, so only a plan may pass such a fix on.
    #[serde(skip)]
    pub nodes_to_start: Vec<NodeId>,
    /// Whether it stops all controllers at once.
    #[serde(skip)]
    pub needs_outage: bool,
    /// Whether it only applies while the quorum has no leader.
    #[serde(skip)]
    pub is_for_lost_quorum: bool,
    /// Whether it says to run `recover`. A plan replaces it with the actual command.
    #[serde(skip)]
    pub runs_recover: bool,
    /// The node whose blank disk it formats, after which that node can start.
    #[serde(skip)]
    pub node_to_format: Option<NodeId>,
    /// If there is nothing to do now, the sentence that a page shows as a note in its place.
    #[serde(skip)]
    pub note: Option<String>,
    /// The action for right below a headline that names its only object: `unregister it`.
    #[serde(skip)]
    pub short_action: Option<&'static str>,
}

/// A command line. `Display` quotes it for a POSIX shell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Command {
    /// The program and its arguments, unquoted.
    pub argv: Vec<String>,
    /// Whether it times out while the quorum has no leader.
    pub needs_leader: bool,
}

impl Command {
    /// A command that works without a running cluster:
    /// `Command::needing_no_cluster(["mv", from, to])`.
    pub(crate) fn needing_no_cluster(argv: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self { argv: argv.into_iter().map(Into::into).collect(), needs_leader: false }
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.argv.iter().map(|word| shell_quote(word)).join(" "))
    }
}

impl Fix {
    /// Creates a fix without a condition or a command.
    pub(crate) fn new(action: impl Into<String>) -> Self {
        Self {
            when: None,
            action: action.into(),
            command: None,
            nodes_to_start: Vec::new(),
            needs_outage: false,
            is_for_lost_quorum: false,
            runs_recover: false,
            node_to_format: None,
            note: None,
            short_action: None,
        }
    }

    /// Sets the condition.
    pub(crate) fn when(self, when: impl Into<Option<&'static str>>) -> Self {
        Self { when: when.into(), ..self }
    }

    /// Limits it to a quorum without a leader, in whose election a starting node takes part.
    pub(crate) fn when_no_leader(self) -> Self {
        Self { when: Some("if there is no leader yet"), is_for_lost_quorum: true, ..self }
    }

    /// Sets the command.
    pub(crate) fn command(self, command: impl Into<Option<Command>>) -> Self {
        Self { command: command.into(), ..self }
    }

    pub(crate) fn needing_outage(self) -> Self {
        Self { needs_outage: true, ..self }
    }

    pub(crate) fn running_recover(self) -> Self {
        Self { runs_recover: true, ..self }
    }

    pub(crate) fn with_nodes_to_start(self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        Self { nodes_to_start: nodes.into_iter().collect(), ..self }
    }

    /// The rest of the quorum works: what this node lacks can be copied from it.
    pub const WHEN_QUORUM_HAS_LEADER: &'static str = "if the other voters have a leader";
}

/// The objects that a problem affects. All are counted, but only the first few are listed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AffectedObjects {
    /// How many there are, listed or not.
    pub count: u64,
    /// The first few objects.
    pub first_objects: Vec<AffectedObject>,
    /// Whether the problem's summary already describes the only object.
    pub is_described_by_summary: bool,
}

/// An object that a problem affects. Names from the input are not escaped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AffectedObject {
    /// The display name, such as `partition orders-0`.
    pub name: String,
    /// Its node in the tree: `/image/topics/byName/orders/0`.
    pub tree_path: String,
    /// What is wrong with the object.
    pub description: String,
    /// The record that caused it.
    pub location: Location,
}

//! What somebody does about a problem. The planner matches on the action, and the words and the
//! command come from it.

use crate::base::ids::NodeId;
use crate::base::text::{Detail, ShortForm, join_all_with_noun, join_with_noun, shell_quote};
use itertools::Itertools as _;
use serde::Serialize;
use std::fmt;
use std::path::PathBuf;

/// A suggested action, and when to take it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fix {
    /// What to do.
    pub action: FixAction,
    /// The condition under which it applies, if the files are not enough to decide.
    pub when: Option<When>,
    /// What it takes while the cluster is running. Only a plan sets this.
    pub timing: Option<Timing>,
    /// The broker configs that it changes, so that the state after it can be checked.
    pub config_edits: Vec<ConfigEdit>,
    /// How a page without `-v` shortens the long lists in its text.
    pub(crate) short_forms: Vec<ShortForm>,
}

/// A change to one broker config.
#[derive(Clone, PartialEq, Eq)]
pub struct ConfigEdit {
    /// Where it is made.
    pub scope: ConfigScope,
    /// Such as `log.retention.ms`.
    pub key: String,
    /// `None` deletes the key. It can be a secret, so `Debug` leaves it out.
    pub value: Option<String>,
}

impl fmt::Debug for ConfigEdit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in {:?}", self.key, self.scope)
    }
}

/// Where a broker config is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigScope {
    /// The dynamic default of all brokers.
    ClusterDefault,
    /// The dynamic config of the broker with this ID.
    Broker(i32),
    /// The `server.properties` of the node with this ID.
    File(i32),
}

/// The kinds of things that somebody can do. Each text is an instruction without a capital or a
/// full stop, and does not repeat the command.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FixAction {
    /// Anything in words that no other kind covers, such as changing a setting. If a partition is
    /// in danger, a backup comes first.
    Manual(String),
    /// Look at something, and change nothing.
    Inspect {
        /// What to look for.
        purpose: String,
        /// A command that only reads.
        command: Option<Command>,
    },
    /// Leave the nodes as they are for now.
    Wait(String),
    /// Wait until nodes have caught up: a broker with its leaders, and a voter with the quorum.
    CatchUp {
        /// Never empty.
        nodes: Vec<NodeId>,
        /// What to wait for, and why.
        instruction: String,
    },
    /// Stop nodes.
    Stop {
        /// Their IDs. Empty for a process that runs under the ID of another node.
        nodes: Vec<NodeId>,
        /// Why and for how long, which decides what may come before it.
        downtime: Downtime,
        /// How to stop them.
        instruction: String,
    },
    /// Restart running nodes one at a time, often with another setting.
    Restart {
        /// Their IDs. Empty if the files do not show which nodes they are.
        nodes: Vec<NodeId>,
        /// What to change, and how to restart them.
        instruction: String,
    },
    /// Change files in a log directory by hand. Root would follow any link that Kafka's user has
    /// planted there, and could leave files that Kafka cannot read.
    EditFiles(String),
    /// Run one of Kafka's tools, or one of the system's.
    Run {
        /// What the command does.
        purpose: String,
        /// The command.
        command: Command,
    },
    /// Remove a node's registration.
    Retire {
        /// `unregister` or `decommission`.
        verb: &'static str,
        /// Such as `controller 3000`.
        node: String,
        /// Its ID and the instruction that stops it, if it may still be running.
        stop_first: Option<(NodeId, String)>,
        /// The command.
        command: Command,
    },
    /// Start brokers that are down. A rule only names them: `plan::broker_start` replaces this with
    /// the steps that do it safely.
    BringBack {
        /// Never empty.
        brokers: Vec<NodeId>,
        /// What to start them on.
        how: BrokerReturn,
    },
    /// Make sure that the start of a broker loses no messages.
    Precaution {
        /// What it is.
        kind: Precaution,
        /// How to take it.
        instruction: String,
    },
    /// Start nodes that may be down. A start can erase data, so only a plan may pass this on.
    Start {
        /// Their IDs. Empty if they are unknown.
        nodes: Vec<NodeId>,
        /// How to start them.
        instruction: String,
        /// What to run once they are up.
        then_run: Option<Command>,
    },
    /// Change controller.quorum.voters, with all controllers stopped at once.
    ChangeStaticVoters(String),
    /// Mount a volume again. That can make every other step unnecessary, so a plan asks for it
    /// first.
    Mount(MissingVolume),
    /// Format a blank log directory, after which its node can start.
    Format {
        /// Its node, if that is known.
        node: Option<NodeId>,
        /// The log directory.
        disk: PathBuf,
        /// `None` unless the files show all of its arguments.
        command: Option<Command>,
        /// Whether the node may have led partitions that cannot be judged until it has an identity.
        needs_second_audit: bool,
    },
    /// Stop all nodes and run `recover`. A plan replaces this with the actual command.
    Recover(String),
    /// Restore a partition that has no other replica from a backup.
    RestoreOnlyReplica {
        /// Such as `orders-0`.
        partition: String,
        /// The brokers that it is assigned to.
        brokers: Vec<NodeId>,
    },
}

/// The kinds of stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Downtime {
    /// Messages can be lost for as long as the nodes run, so nothing may delay it.
    Urgent,
    /// One node at a time is down, until it is repaired.
    ForRepair,
    /// All of the nodes are down at once, until they are repaired.
    Together,
    /// The nodes stay down.
    ForGood,
    /// The nodes stay down, and earlier steps have moved their replicas away. Their votes still count.
    AfterReassignment,
    /// The nodes have neither a replica nor a vote that counts by then, so the stop costs nothing.
    /// Earlier steps have taken both away, there is no quorum, or they never served this cluster.
    OutOfService,
}

/// How a broker that is down comes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrokerReturn {
    /// On the log directories that it has.
    WithExistingData,
    /// The same, and nothing else is left to do.
    InsteadOfReassigning,
    /// On the disk that it had before its last start.
    OnOriginalDisk,
    /// Its last start has failed.
    AfterFixingError,
    /// On the release of an upgrade.
    OnNewRelease,
}

/// What comes before a step that is not proven harmless.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Precaution {
    /// Back up replicas that may be truncated.
    Backup {
        /// The brokers that have them. Empty for a backup of other files.
        brokers: Vec<NodeId>,
        /// Such as `orders-0`. Empty if the whole log directories are backed up.
        partitions: Vec<String>,
    },
    /// Audit again with more log directories, or else take a backup.
    Check {
        /// The nodes whose log directories would decide the start.
        to_pass: Vec<NodeId>,
        /// The brokers whose replicas to back up instead. Empty if no backup would do.
        to_back_up: Vec<NodeId>,
    },
    /// Audit again with more `server.properties`.
    CheckConfigs {
        /// The nodes whose files would decide the start. Empty if the voters are unknown.
        nodes: Vec<NodeId>,
    },
    /// Wait until some partitions have leaders that are up.
    WaitForLeaders {
        /// The brokers that could be elected until then.
        brokers: Vec<NodeId>,
    },
    /// Turn off unclean leader election for some topics.
    DisableUncleanElections,
    /// The same at once, because the controller is about to hold one.
    PreventElection {
        /// Their names. Never empty.
        topics: Vec<String>,
        /// `None` for more than one topic.
        command: Option<Command>,
    },
}

/// What suggests that a volume is missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MissingVolume {
    /// A log directory is empty.
    EmptyMountPoint,
    /// The broker's replicas were on a disk that is not here.
    OriginalDisk,
}

impl MissingVolume {
    /// The instruction to mount `what`, such as `it on node 4`.
    pub(crate) fn describe_mount(self, what: &str) -> String {
        let mount = format!("mount {what} and run `kraftlens audit` again");
        match self {
            Self::EmptyMountPoint => format!("{mount}. Do not format the empty mount point"),
            Self::OriginalDisk => format!("{mount} before you change or start anything"),
        }
    }
}

/// The condition of a fix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// The quorum has no leader, so a node that starts takes part in the election.
    NoLeader,
    /// Something that only the operator knows, as a clause such as `if the disk is new`.
    Clause(&'static str),
    /// The fix can delete messages, open access or cut off a node. The clause says which, as in
    /// `if you accept that this could delete messages`.
    Dangerous(&'static str),
    /// Like [`Self::Dangerous`], for a fix that gives up messages. Pages show it only with `-v`.
    LastResort(&'static str),
}

impl When {
    /// A clause such as `if the disk is new`.
    pub fn clause(self) -> &'static str {
        match self {
            Self::NoLeader => "if there is no leader yet",
            Self::Clause(clause) | Self::Dangerous(clause) | Self::LastResort(clause) => clause,
        }
    }

    /// Whether the clause is a warning.
    pub fn is_dangerous(self) -> bool {
        matches!(self, Self::Dangerous(_) | Self::LastResort(_))
    }

    /// The name of the variant in JSON.
    pub(crate) fn kind(self) -> &'static str {
        match self {
            Self::NoLeader => "no-leader",
            Self::Clause(_) => "other",
            Self::Dangerous(_) | Self::LastResort(_) => "dangerous",
        }
    }
}

/// How to carry out a fix without harm to a running cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Timing {
    /// It stops the cluster.
    InOutage,
    /// It takes nodes away from the cluster. The sentences say at which pace, and at what cost.
    Priced(String),
}

impl Fix {
    /// The rest of the quorum works: what this node lacks can be copied from it.
    pub const WHEN_QUORUM_HAS_LEADER: &'static str = "if the other voters have a leader";
    /// The condition of a start that has to wait for another audit.
    pub(crate) const IF_NO_RISK: &'static str = "if that shows no risk";
    /// The condition of whatever stops a running cluster.
    pub(crate) const IN_AN_OUTAGE: &'static str = "during a planned outage only";

    /// Creates a manual fix without a condition.
    pub(crate) fn new(instruction: impl Into<String>) -> Self {
        FixAction::Manual(instruction.into()).into()
    }

    /// Creates a fix that only looks at something. A command that it gets must only read.
    pub(crate) fn inspect(purpose: impl Into<String>) -> Self {
        FixAction::Inspect { purpose: purpose.into(), command: None }.into()
    }

    /// Creates a fix that leaves the nodes as they are.
    pub(crate) fn wait(instruction: impl Into<String>) -> Self {
        FixAction::Wait(instruction.into()).into()
    }

    /// Creates a fix that only stops nodes.
    pub(crate) fn stop(
        downtime: Downtime,
        nodes: impl IntoIterator<Item = NodeId>,
        instruction: impl Into<String>,
    ) -> Self {
        let nodes = nodes.into_iter().collect();
        FixAction::Stop { nodes, downtime, instruction: instruction.into() }.into()
    }

    /// Whether it is a stop that nothing may delay.
    pub(crate) fn is_urgent_stop(&self) -> bool {
        matches!(self.action, FixAction::Stop { downtime: Downtime::Urgent, .. })
    }

    /// Whether it keeps the controller from holding an unclean election.
    pub(crate) fn prevents_election(&self) -> bool {
        !self.protected_topics().is_empty()
    }

    /// The topics for which it does so.
    pub(crate) fn protected_topics(&self) -> &[String] {
        match &self.action {
            FixAction::Precaution { kind: Precaution::PreventElection { topics, .. }, .. } => {
                topics
            }
            _ => &[],
        }
    }

    /// Whether messages can be lost until it is carried out.
    pub(crate) fn is_urgent(&self) -> bool {
        self.is_urgent_stop() || self.prevents_election()
    }

    /// Creates a fix that restarts running nodes, one at a time.
    pub(crate) fn restart(
        nodes: impl IntoIterator<Item = NodeId>,
        instruction: impl Into<String>,
    ) -> Self {
        let nodes = nodes.into_iter().sorted().dedup().collect();
        FixAction::Restart { nodes, instruction: instruction.into() }.into()
    }

    /// Creates a fix that changes files in a log directory.
    pub(crate) fn edit_files(instruction: impl Into<String>) -> Self {
        FixAction::EditFiles(instruction.into()).into()
    }

    /// Creates a fix that starts brokers which are down.
    pub(crate) fn bring_back(brokers: impl IntoIterator<Item = NodeId>, how: BrokerReturn) -> Self {
        FixAction::BringBack { brokers: brokers.into_iter().collect(), how }.into()
    }

    /// Creates a fix that has to precede another.
    pub(crate) fn precaution(kind: Precaution, instruction: String) -> Self {
        FixAction::Precaution { kind, instruction }.into()
    }

    /// Creates a backup of files that are not the replicas of a broker, such as an old disk.
    pub(crate) fn back_up_files(instruction: &str) -> Self {
        let kind = Precaution::Backup { brokers: Vec::new(), partitions: Vec::new() };
        Self::precaution(kind, instruction.to_owned())
    }

    /// Whether it has to precede another fix.
    pub(crate) fn is_precaution(&self) -> bool {
        matches!(self.action, FixAction::Precaution { .. })
    }

    /// Whether it is a backup, or a check that a backup can replace.
    pub(crate) fn asks_for_backup(&self) -> bool {
        self.backup_contents().is_some() || !self.backup_instead().is_empty()
    }

    /// Whether both are backups, and this one has all the replicas of the other.
    pub(crate) fn includes_backup(&self, other: &Self) -> bool {
        let Some((brokers, partitions)) = self.backup_contents() else { return false };
        let Some((wanted_brokers, wanted)) = other.backup_contents() else { return false };

        let has_partitions = partitions.is_empty()
            || (!wanted.is_empty() && wanted.iter().all(|name| partitions.contains(name)));
        has_partitions && wanted_brokers.iter().all(|id| brokers.contains(id))
    }

    /// The fields of [`Precaution::Backup`], if it is one.
    pub fn backup_contents(&self) -> Option<(&[NodeId], &[String])> {
        match &self.action {
            FixAction::Precaution { kind: Precaution::Backup { brokers, partitions }, .. } => {
                Some((brokers, partitions))
            }
            _ => None,
        }
    }

    /// Creates a fix that starts nodes. If one is a broker that is down, the plan puts
    /// a check before it. For brokers alone, use [`Self::bring_back`].
    pub(crate) fn start(
        nodes: impl IntoIterator<Item = NodeId>,
        instruction: impl Into<String>,
    ) -> Self {
        let nodes = nodes.into_iter().collect();
        FixAction::Start { nodes, instruction: instruction.into(), then_run: None }.into()
    }

    /// Creates the fix for a volume that may only be unmounted.
    pub(crate) fn mount(volume: MissingVolume) -> Self {
        let condition = match volume {
            MissingVolume::EmptyMountPoint => "if a volume is not mounted",
            MissingVolume::OriginalDisk => "if the original disk still exists",
        };
        Self::from(FixAction::Mount(volume)).when(condition)
    }

    /// Whether it mounts a volume.
    pub fn is_mount(&self) -> bool {
        matches!(self.action, FixAction::Mount(_))
    }

    /// Sets the condition.
    pub(crate) fn when(self, clause: impl Into<Option<&'static str>>) -> Self {
        Self { when: clause.into().map(When::Clause), ..self }
    }

    /// Makes a warning its condition, if there is one. See [`When::Dangerous`].
    pub(crate) fn dangerous(self, warning: impl Into<Option<&'static str>>) -> Self {
        Self { when: warning.into().map(When::Dangerous).or(self.when), ..self }
    }

    /// Declares that it sets a key in the `server.properties` of these nodes.
    pub(crate) fn setting_in_files(mut self, nodes: &[i32], key: &str, value: &str) -> Self {
        for &node in nodes {
            let scope = ConfigScope::File(node);
            let value = Some(value.to_owned());
            self.config_edits.push(ConfigEdit { scope, key: key.to_owned(), value });
        }
        self
    }

    /// Limits it to a quorum without a leader.
    pub(crate) fn when_no_leader(self) -> Self {
        Self { when: Some(When::NoLeader), ..self }
    }

    /// Marks it as a way to give up messages. See [`When::LastResort`].
    pub(crate) fn last_resort(self, warning: &'static str) -> Self {
        Self { when: Some(When::LastResort(warning)), ..self }
    }

    /// Gives a manual fix the command that carries it out, or a start the one that follows it.
    pub(crate) fn command(self, command: impl Into<Option<Command>>) -> Self {
        let Some(command) = command.into() else { return self };
        let action = match self.action {
            FixAction::Manual(purpose) => FixAction::Run { purpose, command },
            FixAction::Inspect { purpose, .. } => {
                FixAction::Inspect { purpose, command: Some(command) }
            }
            FixAction::Start { nodes, instruction, .. } => {
                FixAction::Start { nodes, instruction, then_run: Some(command) }
            }
            complete => complete,
        };
        Self { action, ..self }
    }

    /// The command that carries it out.
    pub fn command_to_run(&self) -> Option<&Command> {
        match &self.action {
            FixAction::Run { command, .. } | FixAction::Retire { command, .. } => Some(command),
            FixAction::Start { then_run: command, .. }
            | FixAction::Inspect { command, .. }
            | FixAction::Precaution { kind: Precaution::PreventElection { command, .. }, .. }
            | FixAction::Format { command, .. } => command.as_ref(),
            _ => None,
        }
    }

    /// The nodes that it starts.
    pub fn nodes_to_start(&self) -> &[NodeId] {
        match &self.action {
            FixAction::Start { nodes, .. } | FixAction::BringBack { brokers: nodes, .. } => nodes,
            _ => &[],
        }
    }

    /// The nodes that it starts, stops, waits for, backs up, holds back, or asks for the files of.
    pub fn nodes(&self) -> &[NodeId] {
        let kind = match &self.action {
            FixAction::Precaution { kind, .. } => kind,
            FixAction::CatchUp { nodes, .. }
            | FixAction::Stop { nodes, .. }
            | FixAction::Restart { nodes, .. } => return nodes,
            FixAction::Retire { stop_first: Some((id, _)), .. } => return std::slice::from_ref(id),
            _ => return self.nodes_to_start(),
        };
        match kind {
            Precaution::Backup { brokers, .. } | Precaution::WaitForLeaders { brokers } => brokers,
            Precaution::Check { to_pass, .. } => to_pass,
            Precaution::CheckConfigs { nodes } => nodes,
            Precaution::DisableUncleanElections | Precaution::PreventElection { .. } => &[],
        }
    }

    /// The brokers whose replicas to back up, if it is a check that a backup can replace.
    pub fn backup_instead(&self) -> &[NodeId] {
        match &self.action {
            FixAction::Precaution { kind: Precaution::Check { to_back_up, .. }, .. } => to_back_up,
            _ => &[],
        }
    }

    /// Its condition, as a clause.
    pub fn condition(&self) -> Option<&'static str> {
        self.when.map(When::clause)
    }

    /// The instruction, without its condition and its command.
    pub fn text(&self) -> String {
        let text = self.action.describe();
        match &self.timing {
            None => text,
            Some(Timing::InOutage) => format!("{}: {text}", Self::IN_AN_OUTAGE),
            Some(Timing::Priced(sentences)) => format!("{text}. {sentences}"),
        }
    }

    /// Declares a part of its text that can be shortened.
    pub(crate) fn with_short_form(mut self, short_form: ShortForm) -> Self {
        self.short_forms.push(short_form);
        self
    }

    /// Applies its short forms to a sentence that contains [`Self::text`].
    pub(crate) fn shorten(&self, text: String, detail: Detail) -> String {
        detail.shorten(text, &self.short_forms)
    }

    /// A sentence for a page to show in its place, if there is nothing to do as yet.
    pub(crate) fn as_note(&self) -> Option<String> {
        let FixAction::RestoreOnlyReplica { partition, brokers } = &self.action else {
            return None;
        };
        Some(format!("{} holds the only replica of {partition}", join_with_noun("broker", brokers)))
    }
}

impl From<FixAction> for Fix {
    fn from(action: FixAction) -> Self {
        Self { action, when: None, timing: None, config_edits: Vec::new(), short_forms: Vec::new() }
    }
}

impl From<String> for Fix {
    fn from(instruction: String) -> Self {
        Self::new(instruction)
    }
}

impl From<&str> for Fix {
    fn from(instruction: &str) -> Self {
        Self::new(instruction)
    }
}

impl FixAction {
    /// The name of the variant in JSON.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Manual(_) | Self::BringBack { .. } => "manual",
            Self::Precaution { kind, .. } => match kind {
                Precaution::Backup { .. } => "backup",
                Precaution::Check { .. } => "check",
                Precaution::CheckConfigs { .. } => "check-configs",
                Precaution::WaitForLeaders { .. } => "wait-for-leaders",
                Precaution::DisableUncleanElections | Precaution::PreventElection { .. } => {
                    "disable-unclean-elections"
                }
            },
            Self::Inspect { .. } => "inspect",
            Self::Wait(_) => "wait",
            Self::CatchUp { .. } => "wait-to-catch-up",
            Self::Stop { .. } => "stop",
            Self::Restart { .. } => "restart",
            Self::EditFiles(_) => "edit-files",
            Self::Run { .. } => "run",
            Self::Retire { .. } => "retire",
            Self::Start { .. } => "start",
            Self::ChangeStaticVoters(_) => "change-static-voters",
            Self::Mount(_) => "mount",
            Self::Format { .. } => "format",
            Self::Recover(_) => "recover",
            Self::RestoreOnlyReplica { .. } => "restore-only-replica",
        }
    }

    fn describe(&self) -> String {
        match self {
            Self::Manual(text)
            | Self::Inspect { purpose: text, .. }
            | Self::Wait(text)
            | Self::CatchUp { instruction: text, .. }
            | Self::Stop { instruction: text, .. }
            | Self::Restart { instruction: text, .. }
            | Self::Run { purpose: text, .. }
            | Self::Precaution { instruction: text, .. }
            | Self::Start { instruction: text, .. }
            | Self::ChangeStaticVoters(text)
            | Self::Recover(text) => text.clone(),
            Self::BringBack { brokers, .. } => format!(
                "run `kraftlens audit` to see how to start {} safely",
                join_all_with_noun("broker", brokers)
            ),
            Self::EditFiles(text) => format!("{text}. Make these changes as the Kafka user"),
            Self::Mount(volume) => volume.describe_mount("it"),
            Self::Retire { verb, stop_first: Some((_, stop)), .. } => {
                format!("{stop}, and {verb} it")
            }
            Self::Retire { verb, node, .. } => format!("{verb} {node}"),
            Self::Format { disk, command, needs_second_audit, .. } => {
                let mut text = format!("format {}", disk.display());
                if command.is_none() {
                    text += " with kafka-storage.sh, passing the cluster ID and --ignore-formatted";
                }
                if *needs_second_audit {
                    text += ", and run `kraftlens audit` again before you start the broker. It may \
                             have had the only copy of some messages";
                }
                text
            }
            Self::RestoreOnlyReplica { partition, .. } => {
                format!("restore {partition} from a backup, since it has no other replica")
            }
        }
    }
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

    /// A path as an argument. JSON holds only UTF-8, so any other name becomes a placeholder.
    pub(crate) fn text_argument(path: impl AsRef<std::ffi::OsStr>) -> String {
        path.as_ref().to_str().unwrap_or("PATH").to_owned()
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.argv.iter().map(|word| shell_quote(word)).join(" "))
    }
}

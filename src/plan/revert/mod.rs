//! Generates the admin commands that revert a cluster from the second state to the first, and lists
//! what cannot be restored.
//!
//! Commands target the newest release's tools. Anything a tool cannot accept, such as a name it would
//! misparse, becomes a note rather than a guess.

mod configs;
mod nodes;
mod security;
mod topics;

use crate::base::text::{escape, named, shell_quote};
use crate::diff::{Action, Difference};
use crate::image::{Image, State};
use crate::kafka::admin_commands::{AdminCommand, Endpoints};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::model::{Id, Value};
use RevertPhase::Unrestorable;
use configs::{ConfigEdits, ConfigEntity};
use std::collections::BTreeMap;
use topics::TopicChanges;

/// The shell word by which a command names its file. The script must set the variable.
pub(crate) const TEMP_FILE_VARIABLE: &str = "\"$file\"";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RevertCommand {
    pub admin: AdminCommand,
    /// What the [`TEMP_FILE_VARIABLE`] must contain, if the command reads one.
    pub file_content: Option<String>,
    /// Whether it deletes data or an identity that cannot be recovered.
    pub is_destructive: bool,
}

impl RevertCommand {
    /// The command for bash, with `"$@"` in place of the connection options.
    pub(crate) fn to_shell(&self) -> String {
        const CONNECTION: &str = "\"$@\"";
        let argv = self.admin.argv(&[CONNECTION]);
        // A name may look like a placeholder, but it follows the connection and precedes the file.
        let connection = argv.iter().position(|word| word == CONNECTION);
        let file = self
            .file_content
            .as_ref()
            .and_then(|_| argv.iter().rposition(|word| word == TEMP_FILE_VARIABLE));
        let is_placeholder = |index| [connection, file].contains(&Some(index));
        let quote = |(index, word): (_, &String)| {
            if is_placeholder(index) { word.clone() } else { shell_quote(word).into() }
        };
        argv.iter().enumerate().map(quote).collect::<Vec<_>>().join(" ")
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RevertStep {
    Run(RevertCommand),
    /// A note for the operator about the object at `path`.
    Note {
        path: String,
        message: String,
    },
}

impl RevertStep {
    fn from_command(admin: AdminCommand) -> Self {
        Self::Run(RevertCommand { admin, file_content: None, is_destructive: false })
    }
}

named! {
    /// The phases of a restore, in execution order.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub(crate) enum RevertPhase {
        RestoreNodesByHand = "nodes to restore manually",
        RaiseFeatures = "feature levels to raise",
        DeleteTopics = "topics to delete",
        CreateTopics = "topics and partitions to create",
        // Kafka: while eligible leader replicas are enabled, ConfigurationControlManager refuses to
        // delete the default min.insync.replicas, or to change that of a single broker.
        DisableElr = "eligible leader replicas to disable",
        Configs = "configs",
        EnableElr = "eligible leader replicas to enable",
        Quotas = "quotas",
        AddAcls = "ACLs to add",
        RemoveAcls = "ACLs to remove",
        Credentials = "credentials",
        MoveReplicas = "replicas to move back",
        ElectLeaders = "leaders to elect",
        Voters = "voters",
        UnregisterNodes = "nodes that were added since",
        LowerFeatures = "feature levels to lower",
        Unrestorable = "what cannot be restored",
    }
}

/// The steps of each phase, in execution order.
pub(crate) type RevertSteps = BTreeMap<RevertPhase, Vec<RevertStep>>;

/// Collects differences and builds the steps that undo them.
#[derive(Debug)]
pub(crate) struct RevertPlanner<'a> {
    before: &'a Image,
    after: &'a Image,
    reveals_secrets: bool,
    topics: TopicChanges,
    config_edits: BTreeMap<(RevertPhase, ConfigEntity), ConfigEdits>,
    steps: RevertSteps,
}

impl<'a> RevertPlanner<'a> {
    /// Starts an empty plan. Commands include the log's plaintext secrets only if `reveals_secrets`
    /// is set.
    pub(crate) fn new(before: &'a State, after: &'a State, reveals_secrets: bool) -> Self {
        Self {
            before: before.image(),
            after: after.image(),
            reveals_secrets,
            topics: TopicChanges::default(),
            config_edits: BTreeMap::new(),
            steps: RevertSteps::default(),
        }
    }

    fn add_step(&mut self, phase: RevertPhase, step: RevertStep) {
        self.steps.entry(phase).or_default().push(step);
    }

    fn add_destructive(&mut self, phase: RevertPhase, admin: AdminCommand) {
        self.add_step(
            phase,
            RevertStep::Run(RevertCommand { admin, file_content: None, is_destructive: true }),
        );
    }

    fn add_note(
        &mut self,
        phase: RevertPhase,
        difference: &Difference,
        message: impl Into<String>,
    ) {
        self.add_step(phase, RevertStep::Note { path: difference.path(), message: message.into() });
    }

    pub(crate) fn add_difference(&mut self, difference: &Difference) {
        match &difference.id {
            Id::Topic(id) => {
                if difference.action == Action::Changed && difference.field("mirrorName").is_some()
                {
                    self.add_note(
                        Unrestorable,
                        difference,
                        format!("its cluster mirror, which no tool of Kafka {NEWEST_RELEASE} sets"),
                    );
                }
                self.topics.add_topic(difference, *id);
            }
            Id::Partition(topic, number) => self.topics.add_partition(difference, *topic, *number),
            Id::Config(resource, key) => self.restore_config(difference, resource, key),
            Id::Quota(entity, key) => self.restore_quota(difference, entity, key),
            Id::Acl(_) => self.restore_acl(difference),
            Id::Scram(mechanism, user) => self.restore_credential(difference, *mechanism, user),
            Id::Token(_) => self.restore_token(difference),
            Id::Feature(name) => self.restore_feature(difference, name),
            Id::Broker(id) => self.restore_broker(difference, *id),
            Id::Controller(id) => self.restore_controller(difference, *id),
            Id::Voter(id) => self.restore_voter(difference, *id),
            Id::StaticConfig(id, key) => self.restore_static_config(difference, *id, key),
            Id::ProducerIds => {
                self.add_note(Unrestorable, difference, "producer IDs are never reused")
            }
            Id::ZkMigration => self.add_note(
                Unrestorable,
                difference,
                "a migration from ZooKeeper cannot be reversed",
            ),
            Id::Provenance | Id::EpochLeader(_) => {}
            _ => self.add_note(Unrestorable, difference, "there is no known command to restore it"),
        }
    }

    pub(crate) fn finish(mut self) -> RevertSteps {
        self.restore_topics();
        for ((phase, target), keys) in std::mem::take(&mut self.config_edits) {
            self.add_step(phase, configs::alter_configs_step(&target, &keys));
        }
        self.steps.values_mut().flatten().for_each(replace_nul_command_with_note);
        self.steps
    }
}

/// Replaces a command with a note if it contains NUL, which program arguments cannot.
fn replace_nul_command_with_note(step: &mut RevertStep) {
    let RevertStep::Run(command) = step else { return };
    let argv = command.admin.argv(&[]);
    if argv.iter().any(|word| word.contains('\0')) {
        // Someone may paste it all the same. The NUL stays escaped, or bash would cut the name
        // short.
        let quoted: Vec<_> =
            argv.iter().map(|word| shell_quote(&escape(word)).into_owned()).collect();
        *step = RevertStep::Note {
            path: quoted.join(" "),
            message: "a command argument cannot contain NUL".to_owned(),
        };
    }
}

/// A command for a note, which the operator runs by hand.
fn format_manual_command(admin: &AdminCommand) -> String {
    admin.command(&Endpoints::default()).to_string()
}

/// Describes the previous field values: `rack was a; features.x was 0-2`.
fn describe_former_values(difference: &Difference, is_wanted: impl Fn(&str) -> bool) -> String {
    let fields = difference.fields.iter().filter(|field| is_wanted(&field.name));
    let parts = fields.map(|field| {
        let value = field.before.as_ref().map_or_else(|| "none".to_owned(), Value::to_line);
        format!("{} was {value}", field.name)
    });
    parts.collect::<Vec<_>>().join("; ")
}

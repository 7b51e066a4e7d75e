//! Generates the admin commands that take a cluster's settings from the second state back to the
//! first, and names every difference that they leave over.
//!
//! No command moves data, and each can be repeated. They target the newest release's tools. What a
//! tool cannot accept, such as a name that it would misparse, is left over.

mod configs;
mod scope_index;
mod security;
mod topics;

use crate::base::text::shell_quote;
use crate::diff::{Action, Difference, StepRater};
use crate::image::{Image, State};
use crate::kafka::admin_commands::AdminCommand;
use crate::log::ServerProperties;
use crate::model::{Id, Value};
use crate::predict::config_hazards::ConfiguredCluster;
use configs::{ConfigBatch, ConfigEdits};
use itertools::Itertools as _;
use security::AclStep;
use std::collections::{BTreeMap, BTreeSet};
use topics::TopicChanges;

/// The shell word by which a command names its file. The script must set the variable.
pub(crate) const TEMP_FILE_VARIABLE: &str = "\"$file\"";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RevertCommand {
    /// What it does, unescaped: `delete topic orders`.
    pub purpose: String,
    pub admin: AdminCommand,
    /// What the [`TEMP_FILE_VARIABLE`] must contain, if the command reads one.
    pub file_content: Option<String>,
    /// Whether it is a high risk, may delete messages sooner, removes a topic, a credential or an
    /// ACL, or relies on such a command.
    pub is_dangerous: bool,
    /// Whether the tool fails if what it should delete is already gone.
    pub fails_if_repeated: bool,
}

impl RevertCommand {
    fn new(purpose: String, admin: AdminCommand) -> Self {
        Self { purpose, admin, file_content: None, is_dangerous: false, fails_if_repeated: false }
    }

    fn dangerous(purpose: String, admin: AdminCommand) -> Self {
        Self { is_dangerous: true, ..Self::new(purpose, admin) }
    }

    pub(crate) fn deletes_topic(&self) -> bool {
        matches!(self.admin, AdminCommand::DeleteTopic(_))
    }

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

    pub(crate) fn needs_utf8_locale(&self) -> bool {
        !self.admin.argv(&[]).iter().all(|word| word.is_ascii())
    }
}

/// The phases of a revert, in execution order.
///
/// An override is set before the default beneath it changes, and deleted only afterwards. A topic
/// thus never inherits a retention that it has in neither state. Likewise, no ALLOW is ever without
/// the DENY that limits it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RevertPhase {
    DeleteTopics,
    CreateTopics,
    SetTopicConfigs,
    SetBrokerConfigs,
    ChangeClusterDefaults,
    DeleteBrokerConfigs,
    DeleteTopicConfigs,
    OtherConfigsAndQuotas,
    /// The retention steps that had to wait for a later one.
    PostponedConfigs,
    /// After the values that come from them.
    DeleteProviders,
    AddDenyAcls,
    AddAllowAcls,
    RemoveAllowAcls,
    RemoveDenyAcls,
    DeleteCredentials,
}

/// What a revert does, and what it does not.
#[derive(Debug)]
pub(crate) struct Revert {
    /// In execution order.
    pub commands: Vec<RevertCommand>,
    /// The differences that remain after all commands, unescaped: `topic orders: ...`.
    pub left_over: BTreeSet<String>,
}

/// Collects differences and builds the commands that undo them.
#[derive(Debug)]
pub(crate) struct RevertPlanner<'a> {
    before: &'a Image,
    after: &'a Image,
    after_state: &'a State,
    /// The files that the nodes of the second state run with.
    server_properties: &'a [ServerProperties],
    /// The second state, with the broker configs that the unguarded commands have restored so far.
    configured: ConfiguredCluster<'a>,
    /// The same with the guarded commands too.
    fully_configured: ConfiguredCluster<'a>,
    /// Whether a reassignment is under way in the second state.
    is_reassigning: bool,
    options: RevertOptions,
    rater: StepRater<'a>,
    topics: TopicChanges,
    acl_steps: Vec<AclStep>,
    config_edits: BTreeMap<ConfigBatch, ConfigEdits>,
    commands: BTreeMap<RevertPhase, Vec<RevertCommand>>,
    left_over: BTreeSet<String>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct RevertOptions {
    /// Whether commands may contain the log's plaintext secrets.
    pub reveals_secrets: bool,
    /// Whether the states are of two clusters, so that a node ID of the first means nothing in the
    /// second.
    pub is_cross_cluster: bool,
}

impl<'a> RevertPlanner<'a> {
    /// `alternatives` are the other static configs that the nodes may run with.
    pub(crate) fn new(
        before: &'a State,
        after: &'a State,
        server_properties: &'a [ServerProperties],
        alternatives: &'a [Vec<ServerProperties>],
        options: RevertOptions,
    ) -> Self {
        Self {
            before: before.image(),
            after: after.image(),
            after_state: after,
            server_properties,
            configured: ConfiguredCluster::new(after, server_properties),
            fully_configured: ConfiguredCluster::new(after, server_properties),
            is_reassigning: false,
            options,
            rater: StepRater::new(
                before,
                after,
                server_properties,
                alternatives,
                options.is_cross_cluster,
            ),
            topics: TopicChanges::default(),
            acl_steps: Vec::new(),
            config_edits: BTreeMap::new(),
            commands: BTreeMap::new(),
            left_over: BTreeSet::new(),
        }
    }

    /// Takes the differences in the order of a diff: a topic comes before its partitions and
    /// configs.
    pub(crate) fn add_difference(&mut self, difference: &Difference) {
        match &difference.id {
            Id::Topic(_) => self.restore_topic(difference),
            Id::Partition(topic, _) => self.topics.add_partition(difference, *topic),
            Id::Config(resource, key) => self.restore_config(difference, resource, key),
            Id::Quota(entity, key) => self.restore_quota(difference, entity, key),
            Id::Acl(_) => self.restore_acl(difference),
            Id::Scram(mechanism, user) => self.restore_credential(difference, *mechanism, user),
            // These describe the log, not the cluster.
            Id::Provenance | Id::EpochLeader(_) => {}
            Id::Broker(_) | Id::Controller(_) | Id::Voter(_) | Id::StaticConfig(..)
                if self.options.is_cross_cluster =>
            {
                self.left_over.insert("the two clusters have different nodes".to_owned());
            }
            _ => self.leave_over(difference, &describe_former_state(difference)),
        }
    }

    /// Takes a difference that is selected only because a selected topic inherits it.
    pub(crate) fn add_inherited_difference(&mut self, difference: &Difference) {
        self.leave_over(difference, "it also applies to topics that are not selected");
    }

    pub(crate) fn finish(mut self) -> Revert {
        self.leave_partitions_over();
        self.add_config_commands();
        self.add_topic_creations();
        self.add_acl_commands();
        let commands = self.commands.into_values().flatten().collect();
        Revert { commands, left_over: self.left_over }
    }

    fn add_command(&mut self, phase: RevertPhase, command: RevertCommand) {
        // Bash would cut the name short, and the command would hit something else.
        if command.admin.argv(&[]).iter().any(|word| word.contains('\0')) {
            let purpose = command.purpose;
            self.left_over.insert(format!("cannot {purpose}: an argument cannot contain NUL"));
            return;
        }
        self.commands.entry(phase).or_default().push(command);
    }

    fn leave_over(&mut self, difference: &Difference, reason: &str) {
        self.left_over.insert(format!("{}: {reason}", difference.object_description()));
    }
}

/// `rack was a; fenced was false`, or that only one state has the object.
fn describe_former_state(difference: &Difference) -> String {
    let has_single_value = matches!(difference.id, Id::Feature(_) | Id::StaticConfig(..));
    match difference.action {
        Action::Changed => {}
        Action::Removed if has_single_value => {}
        Action::Added => return "it is new".to_owned(),
        action => return format!("it was {}", action.label()),
    }

    let mut former_values = difference.fields.iter().map(|field| {
        let value = field.before.as_ref().map_or_else(|| "none".to_owned(), Value::to_line);
        format!("{} was {value}", field.name)
    });
    former_values.join("; ")
}

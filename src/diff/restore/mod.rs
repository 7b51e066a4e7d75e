//! Generates the admin commands that revert a cluster from the second state to the first, and lists what cannot be
//! restored.
//!
//! Commands target Kafka 4.4's tools. Anything a tool cannot accept, such as a name it would misparse, becomes a note
//! rather than a guess.

mod configs;
mod nodes;
mod security;
mod topics;

use super::{Action, Difference};
use crate::image::{Image, State};
use crate::kafka::tools::{AdminCommand, Endpoints};
use crate::model::{Id, Value};
use crate::text::{escape, named, shell_word};
use configs::{Keys, Target};
use std::collections::BTreeMap;
use topics::Topics;

/// The shell word by which a command names its file. The script must set the variable.
pub const FILE: &str = "\"$file\"";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    pub admin: AdminCommand,
    /// What the [`FILE`] must contain, if the command reads one.
    pub file: Option<String>,
    /// Whether it deletes data or an identity that cannot be recovered.
    pub destroys: bool,
}

impl Command {
    /// The command for bash, with `"$@"` in place of the connection options.
    pub fn to_shell(&self) -> String {
        const CONNECTION: &str = "\"$@\"";
        let argv = self.admin.argv(&[CONNECTION]);
        // A name may look like a placeholder, but it follows the connection and precedes the file.
        let connection = argv.iter().position(|word| word == CONNECTION);
        let file = self.file.as_ref().and_then(|_| argv.iter().rposition(|word| word == FILE));
        let is_placeholder = |index| [connection, file].contains(&Some(index));
        let quoted = argv
            .iter()
            .enumerate()
            .map(|(index, word)| if is_placeholder(index) { word.into() } else { shell_word(word) });
        quoted.collect::<Vec<_>>().join(" ")
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    Run(Command),
    /// A note for the operator: the object's path and a message.
    Note(String, String),
}

impl Step {
    fn run(admin: AdminCommand) -> Self {
        Self::Run(Command { admin, file: None, destroys: false })
    }

    fn run_with_file(admin: AdminCommand, content: String) -> Self {
        Self::Run(Command { admin, file: Some(content), destroys: false })
    }

    fn destroy(admin: AdminCommand) -> Self {
        Self::Run(Command { admin, file: None, destroys: true })
    }
}

named! {
    /// The phases of a restore, in execution order.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Part {
        Nodes = "nodes to restore by hand",
        RaisedFeatures = "feature levels to raise",
        NewTopics = "topics to delete",
        OldTopics = "topics and partitions to create",
        Configs = "configs",
        Quotas = "quotas",
        Acls = "ACLs to add",
        NewAcls = "ACLs to remove",
        Credentials = "credentials",
        Replicas = "replicas to move back",
        Leaders = "leaders to elect",
        Voters = "voters",
        NewNodes = "nodes that were not there",
        LoweredFeatures = "feature levels to lower",
        Lost = "what cannot be restored",
    }
}

/// The steps of each phase, in execution order.
pub type Steps = BTreeMap<Part, Vec<Step>>;

/// Collects differences and builds the steps that undo them.
#[derive(Debug)]
pub struct Restore<'a> {
    before: &'a Image,
    after: &'a Image,
    reveal: bool,
    topics: Topics,
    settings: BTreeMap<(Part, Target), Keys>,
    steps: Steps,
}

impl<'a> Restore<'a> {
    /// Starts an empty plan. Commands include the log's plaintext secrets only if `reveal` is set.
    pub fn between(before: &'a State, after: &'a State, reveal: bool) -> Self {
        Self {
            before: before.image(),
            after: after.image(),
            reveal,
            topics: Topics::default(),
            settings: BTreeMap::new(),
            steps: Steps::default(),
        }
    }

    fn step(&mut self, part: Part, step: Step) {
        self.steps.entry(part).or_default().push(step);
    }

    fn note(&mut self, part: Part, difference: &Difference, words: impl Into<String>) {
        self.step(part, Step::Note(difference.path(), words.into()));
    }

    pub fn add(&mut self, difference: &Difference) {
        match &difference.id {
            Id::Topic(id) => {
                if difference.action == Action::Changed && difference.field("mirrorName").is_some() {
                    self.note(Part::Lost, difference, "its cluster mirror, which no tool of Kafka 4.4 sets");
                }
                self.topics.topic(difference, *id);
            }
            Id::Partition(topic, number) => self.topics.partition(difference, *topic, *number),
            Id::Config(resource, key) => self.config(difference, resource, key),
            Id::Quota(entity, key) => self.quota(difference, entity, key),
            Id::Acl(_) => self.acl(difference),
            Id::Scram(mechanism, user) => self.credential(difference, *mechanism, user),
            Id::Token(_) => self.token(difference),
            Id::Feature(name) => self.feature(difference, name),
            Id::Broker(id) => self.broker(difference, *id),
            Id::Controller(id) => self.controller(difference, *id),
            Id::Voter(id) => self.voter(difference, *id),
            Id::StaticConfig(id, key) => self.static_config(difference, *id, key),
            Id::ProducerIds => self.note(Part::Lost, difference, "producer ids are never reused"),
            Id::ZkMigration => self.note(Part::Lost, difference, "a migration from ZooKeeper cannot be reversed"),
            Id::Provenance | Id::EpochLeader(_) => {}
            _ => self.note(Part::Lost, difference, "there is no known command to restore it"),
        }
    }

    pub fn steps(mut self) -> Steps {
        std::mem::take(&mut self.topics).steps(&mut self);
        for ((part, target), keys) in std::mem::take(&mut self.settings) {
            self.step(part, configs::alter(&target, &keys));
        }
        for step in self.steps.values_mut().flatten() {
            without_nul(step);
        }
        self.steps
    }
}

/// Replaces a command with a note if it contains NUL, which program arguments cannot.
fn without_nul(step: &mut Step) {
    let Step::Run(command) = step else { return };
    let argv = command.admin.argv(&[]);
    if argv.iter().any(|word| word.contains('\0')) {
        // Someone may paste it all the same. The NUL stays escaped, or bash would cut the name short.
        let quoted: Vec<_> = argv.iter().map(|word| shell_word(&escape(word)).into_owned()).collect();
        *step = Step::Note(quoted.join(" "), "a command argument cannot contain NUL".to_owned());
    }
}

/// A command for a note, which the operator runs by hand.
fn by_hand(admin: &AdminCommand) -> String {
    admin.command(&Endpoints::default()).to_string()
}

/// Describes the previous field values: `rack was a; features.x was 0-2`.
fn former(difference: &Difference, is_wanted: impl Fn(&str) -> bool) -> String {
    let fields = difference.fields.iter().filter(|field| is_wanted(&field.name));
    let was = fields.map(|field| {
        let had = field.before.as_ref().map_or_else(|| "none".to_owned(), Value::inline);
        format!("{} was {had}", field.name)
    });
    was.collect::<Vec<_>>().join("; ")
}

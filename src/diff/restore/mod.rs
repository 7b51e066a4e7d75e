//! The admin commands that bring a cluster which is in the second state back to the first, and what no
//! command brings back.
//!
//! Commands are those of Kafka 4.4's tools, as lists of arguments: whoever prints them quotes them. What a
//! tool cannot be given, a name it would take for something else among them, is a note, never a guess.

mod configs;
mod nodes;
mod security;
mod topics;

use super::{Action, Difference};
use crate::image::{Image, State};
use crate::model::{Id, Value};
use crate::text::{escape, named};
use configs::{Keys, Target};
use std::collections::BTreeMap;
use topics::Topics;

/// An argument of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Arg {
    /// Here are the options that say how the cluster is reached.
    Cluster,
    /// A word, raw.
    Word(String),
    /// The name of a file with this content.
    File(&'static str, String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    /// The script of Kafka's that runs it.
    pub tool: &'static str,
    /// Its arguments.
    pub args: Vec<Arg>,
    /// Whether it deletes data, or an identity that does not come back.
    pub destroys: bool,
}

/// What is done or reported next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// A command to run.
    Run(Command),
    /// What a person has to know or do: the path of the object, and words.
    Note(String, String),
}

named! {
    /// Parts of a restoration, in the order in which they are done.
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
        Leaders = "who led",
        Voters = "voters",
        NewNodes = "nodes that were not there",
        LoweredFeatures = "feature levels to lower",
        Lost = "what cannot be restored",
    }
}

/// Steps by part, each in the order in which they are to be done.
pub type Steps = BTreeMap<Part, Vec<Step>>;

/// Collects differences, and shows how to undo them.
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
    /// Of what differs between these. Secrets that the log holds in clear are told to a tool only when they
    /// may be revealed.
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

    /// Takes a difference.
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

    /// All that is to be done.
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

/// No argument of a program holds a NUL.
fn without_nul(step: &mut Step) {
    if let Step::Run(command) = step {
        let words = command.args.iter().filter_map(|arg| match arg {
            Arg::Word(word) => Some(word.as_str()),
            _ => None,
        });
        let line = [command.tool].into_iter().chain(words).collect::<Vec<_>>().join(" ");
        if line.contains('\0') {
            *step = Step::Note(escape(&line).into_owned(), "a command argument cannot contain NUL".to_owned());
        }
    }
}

/// What fields were: `rack was a; features.x was 0-2`.
fn former(difference: &Difference, is_wanted: impl Fn(&str) -> bool) -> String {
    let fields = difference.fields.iter().filter(|field| is_wanted(&field.name));
    let was = fields.map(|field| {
        let had = field.before.as_ref().map_or_else(|| "none".to_owned(), Value::inline);
        format!("{} was {had}", field.name)
    });
    was.collect::<Vec<_>>().join("; ")
}

/// A command in the making.
struct Tool(Command);

impl Tool {
    fn new(tool: &'static str) -> Self {
        Self(Command { tool, args: Vec::new(), destroys: false })
    }

    fn cluster(mut self) -> Self {
        self.0.args.push(Arg::Cluster);
        self
    }

    fn word(mut self, word: impl Into<String>) -> Self {
        self.0.args.push(Arg::Word(word.into()));
        self
    }

    /// An option with a value. One that looks like an option itself is joined to it, so that no parser
    /// takes it for one.
    fn option(self, name: &str, value: &str) -> Self {
        if value.starts_with('-') { self.word(format!("{name}={value}")) } else { self.word(name).word(value) }
    }

    fn file(mut self, option: &str, name: &'static str, text: String) -> Self {
        self.0.args.push(Arg::Word(option.to_owned()));
        self.0.args.push(Arg::File(name, text));
        self
    }

    fn destroys(mut self) -> Self {
        self.0.destroys = true;
        self
    }

    fn run(self) -> Step {
        Step::Run(self.0)
    }
}

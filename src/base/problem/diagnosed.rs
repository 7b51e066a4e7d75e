//! A problem as a diagnosis reports it.

use super::{Code, Defect, Fix, Severity, StartupEffect, Subject, SubjectId, Subjects};
use crate::base::error::Location;
use crate::base::ids::NodeId;
use crate::base::text::ShortForm;
use std::borrow::{Borrow, BorrowMut};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::hash::Hash;
use std::ops::{Deref, DerefMut};

/// A [`Defect`], whose fields it dereferences to, with its effects and fixes.
#[derive(Clone, Debug, PartialEq)]
pub struct Problem {
    /// What is wrong, and where.
    pub defect: Defect,
    /// What it is about. A diagnosis gives every problem at least one.
    pub subjects: Subjects,
    /// The nodes at fault, if its subjects are other objects, such as their partitions.
    pub(crate) faulty_nodes: Vec<NodeId>,
    /// Whether it was found in the state before the shutdown with which the log ends.
    pub(crate) is_before_shutdown: bool,
    /// Whether it is a problem of the state that makes it harmful to start a node.
    pub(crate) endangers_start: bool,
    /// Whether it keeps a start from being called safe, although `verify` does not report it.
    pub(crate) casts_doubt_on_start: bool,
    /// The brokers that started before a coordinator's topic was expanded.
    pub(crate) with_old_coordinator_count: Vec<i32>,
    /// The effects on partitions.
    pub consequences: Vec<Consequence>,
    /// Further facts.
    pub notes: Vec<Note>,
    /// Suggested fixes, starting with those that lose no data.
    pub fixes: Vec<Fix>,
    /// How a page without `-v` shortens the long lists in its texts.
    pub(crate) short_forms: Vec<ShortForm>,
}

/// A further fact about a problem, in complete sentences.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// What is wrong with all of its subjects together.
    Explanation(String),
    /// One line of a list that sums up its subjects. It need not be a sentence.
    ListItem(String),
    /// What could be lost because of it. The loss of a start includes that.
    AtRisk(String),
    /// Anything else.
    Remark(String),
}

impl Note {
    /// The sentences.
    pub fn text(&self) -> &str {
        let (Self::Explanation(text)
        | Self::ListItem(text)
        | Self::AtRisk(text)
        | Self::Remark(text)) = self;
        text
    }
}

impl Problem {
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
            subjects: Subjects::default(),
            consequences: Vec::new(),
            notes: Vec::new(),
            fixes: Vec::new(),
            short_forms: Vec::new(),
            faulty_nodes: Vec::new(),
            is_before_shutdown: false,
            endangers_start: false,
            casts_doubt_on_start: false,
            with_old_coordinator_count: Vec::new(),
        }
    }

    /// Overrides the code's default severity.
    pub(crate) fn severity(self, severity: Severity) -> Self {
        Self { defect: self.defect.severity(severity), ..self }
    }

    /// See [`Defect::identified_by`].
    #[track_caller]
    pub(crate) fn identified_by(self, facts: impl Hash) -> Self {
        Self { defect: self.defect.identified_by(facts), ..self }
    }

    /// Adds a subject.
    pub(crate) fn about(mut self, subject: Subject) -> Self {
        self.subjects.add(subject);
        self
    }

    /// Adds a key of server.properties as a subject, under the name of the problem's file.
    pub(crate) fn about_setting(self, key: &str) -> Self {
        let mut subject = Subject::new(SubjectId::Setting(key.to_owned()));
        if let Some(file) = &self.location.file {
            subject = subject.named(file.to_string_lossy());
        }
        self.about(subject)
    }

    /// Adds topics as subjects, and lists the first 100.
    pub(crate) fn about_topics(mut self, names: &BTreeSet<String>) -> Self {
        let topics = names.iter().take(100).map(|name| SubjectId::Topic(name.clone()));
        self.subjects.listed.extend(topics.map(Subject::new));
        self.subjects.count += names.len() as u64;
        self
    }

    /// Adds a remark, in complete sentences.
    pub(crate) fn note(mut self, text: impl Into<String>) -> Self {
        self.notes.push(Note::Remark(text.into()));
        self
    }

    /// Adds the note on the objects whose changes could be lost.
    pub(crate) fn add_changes_at_risk(&mut self, objects: ShortForm) {
        self.notes.push(Note::AtRisk(format!("You could lose changes to {}.", objects.full())));
        self.short_forms.push(objects);
    }

    /// Adds a remark that has these names between `lead` and `tail`.
    pub(crate) fn add_listing(&mut self, lead: &str, names: &[impl Display], tail: &str) {
        let list = ShortForm::of_names(names);
        self.notes.push(Note::Remark(format!("{lead}{}{tail}", list.full())));
        self.short_forms.push(list);
    }

    /// Whether it stands for the same fault in each of its subjects, which have places of their
    /// own. Any other problem is in one place.
    pub fn has_itemized_subjects(&self) -> bool {
        matches!(self.code, Code::Rule(_))
            || self.subjects.listed.first().is_some_and(|it| !it.description.is_empty())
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
    pub partitions: Option<Subjects>,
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

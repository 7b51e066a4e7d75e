//! Groups identical changes into rows.

#![allow(clippy::arithmetic_side_effects, reason = "counts of objects in memory")]

use super::describe::{Describer, nouns, subject};
use super::{Action, Change, Danger, RiskCode};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Id, Kind};
use crate::text::{Thousands, listed};
use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

/// One line of a diff: an object, or several with the same change. Its texts are not escaped.
#[derive(Clone, Debug, PartialEq)]
pub struct SummaryRow {
    pub action: Action,
    /// The worst risk of what the message says.
    pub risk: Option<RiskCode>,
    /// `topic payments`, `12 partitions`.
    pub subject: String,
    /// What happened: `leader 3 -> 1, because broker 3 is shutting down`.
    pub message: String,
    /// The number of objects.
    pub count: u64,
    /// Up to 20 of the changes, at least one. Of partitions, the first of each topic.
    pub changes: Vec<Change>,
}

impl SummaryRow {
    pub fn danger(&self) -> Option<Danger> {
        self.risk.map(RiskCode::danger)
    }

    pub(super) fn single(change: Change, describer: Describer<'_>) -> Self {
        let (name, message) = describer.describe(&change);
        Self {
            action: change.difference.action,
            risk: change.risks.first().map(|risk| risk.code),
            subject: subject(change.difference.kind(), &name),
            message,
            count: 1,
            changes: vec![change],
        }
    }
}

/// The most objects that a group names, and the most rows of a class.
const MAX_LISTED: usize = 20;
/// The most groups of a class that are kept while the largest are not known yet.
const MAX_GROUPS: usize = 1000;

/// Changes that compete for rows. Routine changes cannot crowd out risky ones, which are in a different class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Class {
    kind: Kind,
    action: Action,
    risk: Option<RiskCode>,
}

impl Class {
    fn is_high_risk(self) -> bool {
        self.risk.is_some_and(|risk| risk.danger() == Danger::High)
    }

    /// Whether every object gets a row of its own. Partitions can be millions, so they never do.
    fn is_unlimited(self) -> bool {
        self.is_high_risk() && self.kind != Kind::Partition
    }
}

/// Objects with the same change.
#[derive(Debug)]
struct Group {
    class: Class,
    /// `None` for the group that takes what its class has no rows for.
    message: Option<String>,
    count: u64,
    members: Vec<Member>,
}

/// An object of a group, or a run of partitions of one topic.
#[derive(Debug)]
struct Member {
    name: String,
    count: u64,
    first: Change,
}

/// The partitions that were added to a topic, or removed from it.
#[derive(Debug)]
struct Resize {
    first: Change,
    numbers: Vec<i32>,
}

/// Condenses changes, added in diff order, into rows.
#[derive(Debug)]
pub(super) struct Summary<'a> {
    describer: Describer<'a>,
    /// Topics that were created or deleted. Their partitions and configs get rows only for their risks.
    whole_topics: HashSet<String>,
    resize: Option<Resize>,
    groups: Vec<Group>,
    indexes: HashMap<(Class, Option<String>), usize>,
    group_counts: HashMap<Class, usize>,
}

impl<'a> Summary<'a> {
    pub(super) fn new(describer: Describer<'a>) -> Self {
        Self {
            describer,
            whole_topics: HashSet::new(),
            resize: None,
            groups: Vec::new(),
            indexes: HashMap::new(),
            group_counts: HashMap::new(),
        }
    }

    pub(super) fn add(&mut self, change: &Change) {
        let difference = &change.difference;
        let (kind, action) = (difference.kind(), difference.action);
        // Match by name: the old partitions of a recreated topic have a different topic id.
        let topic = || difference.id.topic().map(|id| Id::Topic(id).name(difference.topic.as_deref()));
        match &difference.id {
            Id::Partition(_, number) => {
                let is_implied =
                    !self.whole_topics.is_empty() && topic().is_some_and(|name| self.whole_topics.contains(&name));
                if !is_implied && action != Action::Changed {
                    self.resize(change, *number);
                }
                for (risk, message) in self.describer.partition(change, !is_implied && action == Action::Changed) {
                    let class = Class { kind, action: Action::Changed, risk };
                    self.group(class, message, change, || difference.id.name(difference.topic.as_deref()));
                }
                return;
            }
            Id::Topic(_) if action != Action::Changed => self.whole_topics.extend(topic()),
            Id::Config(resource, _)
                if change.risks.is_empty()
                    && resource.kind == ConfigResourceType::TOPIC.0
                    && self.whole_topics.contains(&*resource.name) =>
            {
                return;
            }
            _ => {}
        }
        self.end_resize();
        let (name, message) = self.describer.describe(change);
        self.group(Class { kind, action, risk: change.risks.first().map(|risk| risk.code) }, message, change, || name);
    }

    fn resize(&mut self, change: &Change, number: i32) {
        let key = |change: &Change| (change.difference.id.topic(), change.difference.action);
        if self.resize.as_ref().is_some_and(|resize| key(&resize.first) != key(change)) {
            self.end_resize();
        }
        self.resize.get_or_insert_with(|| Resize { first: change.clone(), numbers: Vec::new() }).numbers.push(number);
    }

    fn end_resize(&mut self) {
        let Some(Resize { first, numbers }) = self.resize.take() else { return };
        let action = first.difference.action;
        let risk = first.risks.iter().map(|risk| risk.code).find(|code| *code == RiskCode::PartitionRemoved);
        let noun = if numbers.len() == 1 { "partition" } else { "partitions" };
        let message = format!("{noun} {} {}", listed(&numbers), self.describer.presence(action));
        let name = first.difference.id.topic().map(|id| Id::Topic(id).name(first.difference.topic.as_deref()));
        self.group(Class { kind: Kind::Topic, action, risk }, message, &first, || name.unwrap_or_default());
    }

    /// Adds an object to its group. `name` is lazy because there can be millions of objects.
    fn group(&mut self, class: Class, message: String, change: &Change, name: impl FnOnce() -> String) {
        let mut key = (class, Some(message));
        if !self.indexes.contains_key(&key) && !class.is_unlimited() {
            let groups = self.group_counts.entry(class).or_default();
            *groups += 1;
            if *groups > MAX_GROUPS {
                key.1 = None;
            }
        }
        let index = *self.indexes.entry(key).or_insert_with_key(|(_, message)| {
            self.groups.push(Group { class, message: message.clone(), count: 0, members: Vec::new() });
            self.groups.len() - 1
        });
        let Some(group) = self.groups.get_mut(index) else { return };
        group.count += 1;
        let has_room = group.members.len() < MAX_LISTED || class.is_unlimited();
        match group.members.last_mut() {
            Some(last)
                if class.kind == Kind::Partition
                    && last.first.difference.id.topic() == change.difference.id.topic() =>
            {
                last.count += 1;
            }
            _ if has_room => group.members.push(Member { name: name(), count: 1, first: change.clone() }),
            _ => {}
        }
    }

    /// The rows, ordered by kind. Partitions come worst first, and then the largest groups.
    pub(super) fn finish(mut self) -> Vec<SummaryRow> {
        self.end_resize();
        self.groups.sort_by_key(|Group { class, message, count, .. }| {
            let rank = (class.kind == Kind::Partition).then_some((
                class.risk.is_none(),
                class.risk,
                message.is_none(),
                Reverse(*count),
            ));
            (class.kind, rank)
        });
        let mut listed: Vec<Group> = Vec::new();
        // Of each class: its rows so far, and the index of the group for the rest.
        let mut classes: HashMap<Class, (usize, Option<usize>)> = HashMap::new();
        for group in self.groups {
            let (rows, rest) = classes.entry(group.class).or_default();
            if group.class.is_unlimited() || (*rows < MAX_LISTED && group.message.is_some()) {
                *rows += if group.is_listed_singly() { group.members.len() } else { 1 };
                listed.push(group);
            } else if let Some(rest) = rest.and_then(|index| listed.get_mut(index)) {
                rest.count += group.count;
                rest.members.extend(group.members.into_iter().take(MAX_LISTED - rest.members.len()));
            } else {
                *rest = Some(listed.len());
                listed.push(Group { message: None, ..group });
            }
        }
        listed.into_iter().flat_map(Group::into_rows).collect()
    }
}

impl Group {
    fn is_complete(&self) -> bool {
        self.count == self.members.len() as u64
    }

    fn is_of_nodes(&self) -> bool {
        matches!(self.class.kind, Kind::Broker | Kind::Controller | Kind::Voter | Kind::StaticConfig)
    }

    fn is_listed_singly(&self) -> bool {
        let is_grouped = self.class.kind == Kind::Partition || (self.is_of_nodes() && !self.class.is_unlimited());
        self.message.is_some() && self.is_complete() && (self.count == 1 || !is_grouped)
    }

    fn into_rows(self) -> Vec<SummaryRow> {
        /// A longer subject would push all messages to the right.
        const MAX_SUBJECT: usize = 26;
        let Class { kind, action, risk } = self.class;
        let row = |subject, message, count, changes| SummaryRow { action, risk, subject, message, count, changes };
        if self.is_listed_singly() {
            let message = self.message.unwrap_or_default();
            let single = |member: Member| row(subject(kind, &member.name), message.clone(), 1, vec![member.first]);
            return self.members.into_iter().map(single).collect();
        }
        let (one, many) = nouns(kind);
        let names = self.names(if self.class.is_high_risk() || self.is_of_nodes() { MAX_LISTED } else { 3 });
        let with_names =
            |message: &str| if names.is_empty() { message.to_owned() } else { format!("{message}: {names}") };
        let (subject, message) = match (&self.message, format!("{many} {names}")) {
            (Some(message), subject) if self.is_of_nodes() && subject.len() <= MAX_SUBJECT => {
                (subject, message.clone())
            }
            (Some(message), _) => (format!("{} {many}", Thousands(self.count)), with_names(message)),
            (None, _) => {
                let risk = risk.map_or_else(String::new, |risk| format!(" ({})", risk.name()));
                (
                    format!("{} more", Thousands(self.count)),
                    with_names(&format!("{one} changes{risk}")).trim().to_owned(),
                )
            }
        };
        vec![row(subject, message, self.count, self.members.into_iter().map(|member| member.first).collect())]
    }

    /// `orders (6), pinned-0 and 12 more`. Empty for objects without names, such as ACLs.
    fn names(&self, most: usize) -> String {
        let members = self.members.iter().filter(|member| !member.name.is_empty()).take(most);
        let named: u64 = members.clone().map(|member| member.count).sum();
        let name = |member: &Member| match &member.first.difference.topic {
            Some(topic) if member.count > 1 => format!("{topic} ({})", Thousands(member.count)),
            _ => member.name.clone(),
        };
        let mut names: Vec<String> = members.map(name).collect();
        if 0 < named && named < self.count {
            names.push(format!("{} more", Thousands(self.count - named)));
        }
        match names.split_last() {
            Some((last, others @ [_, ..])) => format!("{} and {last}", others.join(", ")),
            _ => names.concat(),
        }
    }
}

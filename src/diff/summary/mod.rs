//! Groups changes into rows, if they differ at most in broker IDs, partition numbers or a name.

mod names;
mod namesakes;

pub(super) use names::has_foldable_name;

use super::describe::message::{Message, Wording};
use super::describe::{
    Describer, TOPIC_ROW_RISKS, describe_both_ratings, format_subject, kind_nouns, object_name,
};
use super::{Action, AssessedDifference, Difference, RiskCode, RiskLevel};
use crate::base::sort::{sort_by, sort_by_key};
use crate::base::text::{Thousands, join_all_with_noun, join_and, join_examples_with_noun};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Id, Kind};
use names::{Fold, Name};
use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

/// One line of a diff: an object, or several with the same change. Its texts are not escaped.
#[derive(Clone, Debug, PartialEq)]
pub struct SummaryRow {
    /// What happened to the objects.
    pub action: Action,
    /// The worst risk of what the message says.
    pub risk: Option<RiskCode>,
    /// Whether the risk depends on a value that no input shows.
    pub is_unrated: bool,
    /// `topic payments`, `12 partitions`.
    pub subject: String,
    /// What happened: `leader 3 -> 1, because broker 3 is shutting down`.
    pub message: String,
    /// The number of objects.
    pub count: u64,
    /// Up to 20 of the changes, at least one. Of partitions, the first of each topic.
    pub sample_changes: Vec<AssessedDifference>,
}

impl SummaryRow {
    pub(crate) fn risk_level(&self) -> Option<RiskLevel> {
        self.risk.map(RiskCode::level)
    }

    /// What the column of risks shows.
    pub(crate) fn risk_label(&self) -> &'static str {
        if self.is_unrated { "unrated" } else { self.risk_level().map_or("", RiskLevel::name) }
    }

    /// Whether it stands for several objects.
    pub(crate) fn is_folded(&self) -> bool {
        self.count > 1
    }

    fn section(&self) -> Section<'_> {
        let Some(first) = self.sample_changes.first() else { return Section::Cluster };
        match first.difference.user() {
            None => Section::Cluster,
            Some(_) if self.is_folded() => Section::SeveralUsers,
            Some(name) => {
                let is_detail = first.difference.kind() != Kind::Scram;
                Section::User { name, is_detail, message: &self.message }
            }
        }
    }
}

/// The order of the rows that have the same level of risk.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Section<'a> {
    Cluster,
    /// A user's credentials come before its ACLs, quotas and tokens.
    User {
        name: &'a str,
        is_detail: bool,
        message: &'a str,
    },
    SeveralUsers,
}

/// Sorts the worst level first, and no risk last.
fn level_rank(risk: Option<RiskCode>) -> impl Ord {
    (risk.is_none(), risk.map(RiskCode::level))
}

/// The most objects that a group names, and the most rows of a class.
const MAX_LISTED: usize = 20;
/// The most groups of a class that are kept while the largest are not known yet.
const MAX_GROUPS_PER_CLASS: usize = 1000;

/// Changes that compete for rows. Routine changes cannot crowd out risky ones, which are in a
/// different class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct GroupClass {
    kind: Kind,
    action: Action,
    risk: Option<RiskCode>,
    /// Whether the objects are nodes, or the configs of single brokers.
    is_about_nodes: bool,
    is_unrated: bool,
}

impl GroupClass {
    fn is_high_risk(self) -> bool {
        self.risk.is_some_and(|risk| risk.level() == RiskLevel::High)
    }

    /// Whether every object is named, however many there are, since it is or may be a high risk.
    /// Partitions can be millions, so they never are.
    fn names_every_object(self) -> bool {
        (self.is_high_risk() || self.is_unrated) && self.kind != Kind::Partition
    }
}

/// What the objects of a group have in common, besides their class.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum GroupKey {
    Wording(Wording),
    Fold(Fold),
    /// Their class has too many other groups.
    Rest,
}

/// Objects with the same change.
#[derive(Debug)]
struct Group {
    class: GroupClass,
    /// `None` for the group that takes what its class has no rows for.
    message: Option<Message>,
    count: u64,
    members: Vec<GroupMember>,
    /// Set if they differ only in a name, with the names of all of them.
    fold: Option<(Fold, Vec<Name>)>,
}

/// An object of a group, or a run of partitions of one topic.
#[derive(Debug)]
struct GroupMember {
    name: String,
    count: u64,
    first_change: AssessedDifference,
}

/// Partitions of one topic that were added, removed or recreated, where the topic itself has no
/// row.
#[derive(Debug)]
struct TopicResize {
    first_change: AssessedDifference,
    partition_ids: Vec<i64>,
}

/// Condenses changes, added in diff order, into rows.
#[derive(Debug)]
pub(super) struct SummaryBuilder<'a> {
    describer: Describer<'a>,
    /// Whether the row of a created or deleted topic stands for its partitions.
    has_whole_topics: bool,
    /// Whether all of its changes are unrated.
    is_unrated: bool,
    /// The name of the last such topic. Its partitions get rows only for their risks.
    whole_topic: Option<String>,
    /// Brokers that began or ceased to report static configs. Each gets one row, not one for every
    /// key.
    reporting_changed_brokers: HashSet<(i32, &'static str)>,
    pending_resize: Option<TopicResize>,
    groups: Vec<Group>,
    group_indexes: HashMap<(GroupClass, GroupKey), usize>,
    group_count_by_class: HashMap<GroupClass, usize>,
}

impl<'a> SummaryBuilder<'a> {
    pub(super) fn new(describer: Describer<'a>, has_whole_topics: bool) -> Self {
        Self {
            describer,
            has_whole_topics,
            is_unrated: false,
            whole_topic: None,
            reporting_changed_brokers: HashSet::new(),
            pending_resize: None,
            groups: Vec::new(),
            group_indexes: HashMap::new(),
            group_count_by_class: HashMap::new(),
        }
    }

    pub(super) fn for_unrated(self) -> Self {
        Self { is_unrated: true, ..self }
    }

    fn class(&self, kind: Kind, action: Action, risk: Option<RiskCode>) -> GroupClass {
        GroupClass { kind, action, risk, is_about_nodes: false, is_unrated: self.is_unrated }
    }

    pub(super) fn add(&mut self, change: &AssessedDifference) {
        let difference = &change.difference;
        let kind = difference.kind();
        let action = difference.action;

        match &difference.id {
            Id::Partition(_, number) => {
                // Match by name: the old partitions of a recreated topic have a different topic id.
                let is_implied = action != Action::Changed
                    && self.whole_topic.is_some()
                    && self.whole_topic == topic_name(difference);
                if !is_implied && action != Action::Changed {
                    self.track_resize(change, *number);
                }
                let is_in_both_states = action == Action::Changed;
                for (risk, message) in self.describer.describe_partition(change, is_in_both_states)
                {
                    self.add_to_group(self.class(kind, Action::Changed, risk), message, change);
                }
                return;
            }
            Id::StaticConfig(broker, _) if !difference.is_in_config_file() => {
                if let Some(message) =
                    self.describer.describe_static_config_reporting(*broker, action)
                {
                    if self.reporting_changed_brokers.insert((*broker, message)) {
                        self.add_to_group(
                            GroupClass { is_about_nodes: true, ..self.class(kind, action, None) },
                            Message::text(message),
                            change,
                        );
                    }
                    return;
                }
            }
            Id::Topic(_) if self.has_whole_topics && action != Action::Changed => {
                self.whole_topic = topic_name(difference)
            }
            _ => {}
        }
        self.flush_resize();
        let is_about_nodes = node_id(&difference.id).is_some();
        let class = GroupClass { is_about_nodes, ..self.class(kind, action, change.worst_risk()) };
        let mut message = self.describer.describe(change);
        // The row has the ACL, which the details of this risk only spell out again.
        if let Some(risk) = change.conditional_risk().filter(|it| it.code == RiskCode::AclWidened) {
            message = message.replacen(&risk.reason, risk.code.reason(), 1);
        }
        self.add_to_group(class, Message::text(message), change);
    }

    fn track_resize(&mut self, change: &AssessedDifference, number: i32) {
        let key =
            |change: &AssessedDifference| (change.difference.id.topic(), change.difference.action);
        if self
            .pending_resize
            .as_ref()
            .is_some_and(|resize| key(&resize.first_change) != key(change))
        {
            self.flush_resize();
        }
        let resize = self.pending_resize.get_or_insert_with(|| TopicResize {
            first_change: change.clone(),
            partition_ids: Vec::new(),
        });
        resize.partition_ids.push(number.into());
    }

    fn flush_resize(&mut self) {
        let Some(TopicResize { first_change, partition_ids }) = self.pending_resize.take() else {
            return;
        };
        let action = first_change.difference.action;
        let risk = first_change.risks.iter().find(|risk| TOPIC_ROW_RISKS.contains(&risk.code));
        let mut message = format!(
            "{} {}",
            join_examples_with_noun("partition", &partition_ids),
            self.describer.describe_partition_presence(action)
        );
        if let Some(keyed) = risk.filter(|risk| risk.code == RiskCode::KeyedPartitionsAdded) {
            message += &format!("; {}", keyed.describe());
        } else if first_change.is_unrated() {
            message += &format!("; {}", describe_both_ratings(&first_change));
        }
        let class = self.class(Kind::Topic, action, risk.map(|risk| risk.code));
        self.add_to_group(class, Message::text(message), &first_change);
    }

    fn add_to_group(&mut self, class: GroupClass, message: Message, change: &AssessedDifference) {
        let fold = match &message.wording {
            Wording::Text(text) => Fold::of(class.kind, change, text, class.names_every_object()),
            _ => None,
        };
        let (fold, name) = fold.unzip();
        let shared =
            fold.map_or_else(|| GroupKey::Wording(message.wording.clone()), GroupKey::Fold);
        let mut key = (class, shared);
        if !self.group_indexes.contains_key(&key) && !class.names_every_object() {
            let groups = self.group_count_by_class.entry(class).or_default();
            *groups += 1;
            if *groups > MAX_GROUPS_PER_CLASS {
                key.1 = GroupKey::Rest;
            }
        }
        let index = *self.group_indexes.entry(key).or_insert_with_key(|(_, shared)| {
            let fold = match shared {
                GroupKey::Fold(fold) => Some((fold.clone(), Vec::new())),
                GroupKey::Wording(_) | GroupKey::Rest => None,
            };
            self.groups.push(Group {
                class,
                message: (*shared != GroupKey::Rest).then(|| message.clone()),
                count: 0,
                members: Vec::new(),
                fold,
            });
            self.groups.len() - 1
        });
        let group = &mut self.groups[index];
        group.count += 1;
        if let Some(merged) = &mut group.message {
            merged.merge(message);
        }
        if let Some((_, names)) = &mut group.fold {
            names.extend(name);
        }

        let has_room = group.members.len() < MAX_LISTED || class.names_every_object();
        let is_same_topic = |last: &&mut GroupMember| {
            last.first_change.difference.id.topic() == change.difference.id.topic()
        };
        if let Some(last) = group
            .members
            .last_mut()
            .filter(|last| class.kind == Kind::Partition && is_same_topic(last))
        {
            last.count += 1;
        } else if has_room {
            let name =
                if class.kind == Kind::Topic { topic_name(&change.difference) } else { None };
            let name = name.unwrap_or_else(|| object_name(&change.difference));
            group.members.push(GroupMember { name, count: 1, first_change: change.clone() });
        }
    }

    /// The rows by risk level. Within one, single changes come before folded ones, each by kind or
    /// user. The rows of partitions are ordered by their risk, and then by size.
    pub(super) fn finish(mut self) -> Vec<SummaryRow> {
        self.flush_resize();
        // ACLs arrive in the order of their random IDs. If not all get a row, whole users should.
        sort_by(&mut self.groups, |a, b| a.first_user().cmp(&b.first_user()));
        sort_by_key(&mut self.groups, |Group { class, message, count, .. }| {
            let level = level_rank(class.risk);
            let rank = (class.risk, message.is_none(), Reverse(*count));
            (level, class.kind, (class.kind == Kind::Partition).then_some(rank))
        });
        let mut listed: Vec<Group> = Vec::new();
        // Of each class: its rows so far, and the index of the group for the rest.
        let mut classes: HashMap<GroupClass, (usize, Option<usize>)> = HashMap::new();
        for group in self.groups {
            let (rows, rest) = classes.entry(group.class).or_default();
            if group.class.names_every_object() || (*rows < MAX_LISTED && group.message.is_some()) {
                *rows += if group.has_row_per_member() { group.members.len() } else { 1 };
                listed.push(group);
            } else if let Some(rest) = rest.map(|index| &mut listed[index]) {
                rest.count += group.count;
                rest.members
                    .extend(group.members.into_iter().take(MAX_LISTED - rest.members.len()));
            } else {
                *rest = Some(listed.len());
                listed.push(Group { message: None, fold: None, ..group });
            }
        }

        let mut rows = Vec::from_iter(listed.into_iter().flat_map(Group::into_rows));
        if self.is_unrated {
            rows = namesakes::join_namesakes(rows);
        }
        let rank = |row: &SummaryRow| (level_rank(row.risk), row.is_folded());
        sort_by(&mut rows, |a, b| {
            rank(a).cmp(&rank(b)).then_with(|| a.section().cmp(&b.section()))
        });
        rows
    }
}

/// The name of a topic, or of the topic of a partition.
fn topic_name(difference: &Difference) -> Option<String> {
    Some(Id::Topic(difference.id.topic()?).name(difference.topic_name.as_deref()))
}

/// The node that an object is, or whose config it is.
fn node_id(id: &Id) -> Option<i32> {
    match id {
        Id::Broker(node) | Id::Controller(node) | Id::Voter(node) | Id::StaticConfig(node, _) => {
            Some(*node)
        }
        Id::Config(resource, _) if resource.kind == ConfigResourceType::BROKER.0 => {
            resource.name.parse().ok()
        }
        _ => None,
    }
}

impl Group {
    fn first_user(&self) -> Option<&str> {
        self.members.first()?.first_change.difference.user()
    }

    fn has_row_per_member(&self) -> bool {
        let is_grouped =
            self.class.kind == Kind::Partition || self.class.is_about_nodes || self.fold.is_some();
        self.message.is_some()
            && self.count == self.members.len() as u64
            && (self.count == 1 || !is_grouped)
    }

    fn into_rows(self) -> Vec<SummaryRow> {
        let GroupClass { kind, action, risk, is_unrated, .. } = self.class;
        let message = self.message.as_ref().map(Message::to_string);
        let row = |subject, message, count, sample_changes| SummaryRow {
            action,
            risk,
            is_unrated,
            subject,
            message,
            count,
            sample_changes,
        };
        if self.has_row_per_member() {
            let message = message.unwrap_or_default();
            let single = |member: GroupMember| {
                row(
                    format_subject(kind, &member.name),
                    message.clone(),
                    1,
                    vec![member.first_change],
                )
            };
            return self.members.into_iter().map(single).collect();
        }
        let (subject, message) = match &self.fold {
            Some((fold, names)) => self.describe_fold(fold, names),
            None => self.describe_members(message),
        };
        vec![row(
            subject,
            message,
            self.count,
            self.members.into_iter().map(|member| member.first_change).collect(),
        )]
    }

    /// The subject and the message for objects that differ only in a name.
    fn describe_fold(&self, fold: &Fold, names: &[Name]) -> (String, String) {
        // The message of a deleted topic may end in the number of its partitions.
        let counts_partitions = self.class.action == Action::Removed
            && self.message.as_ref().is_some_and(|message| {
                message.to_string().trim_end_matches('s').ends_with(" partition")
            })
            && self.class.kind == Kind::Topic;
        let (pattern, message) = fold.describe(names, if counts_partitions { " each" } else { "" });
        let (_, plural) = kind_nouns(self.class.kind);
        let count = Thousands(self.count);
        match pattern {
            Some(pattern) => (format!("{count} {plural} {pattern}"), message),
            None => (format!("{count} {plural}"), message),
        }
    }

    /// The subject and the message for nodes, for partitions, and for the rest of a class.
    fn describe_members(&self, message: Option<String>) -> (String, String) {
        /// A longer subject would push all messages to the right.
        const MAX_SUBJECT_LEN: usize = 26;
        let GroupClass { kind, risk, is_about_nodes, .. } = self.class;
        let (singular, plural) = kind_nouns(kind);
        let names = self.format_member_names();
        let named_subject =
            format!("{} {names}", if kind == Kind::Config { singular } else { plural });
        let with_names = |message: &str| {
            if names.is_empty() { message.to_owned() } else { format!("{message}: {names}") }
        };
        match message {
            Some(message) if is_about_nodes && named_subject.len() <= MAX_SUBJECT_LEN => {
                (named_subject, message)
            }
            // The message may end in a count of topics.
            Some(message) if kind == Kind::StaticConfig && risk.is_some() => (
                format!("{} {plural}", Thousands(self.count)),
                format!("{message}: {named_subject}"),
            ),
            Some(message) => (format!("{} {plural}", Thousands(self.count)), with_names(&message)),
            None => {
                let risk = risk.map_or_else(String::new, |risk| format!(" ({})", risk.name()));
                let message = with_names(&format!("{singular} changes{risk}"));
                (format!("{} more", Thousands(self.count)), message.trim().to_owned())
            }
        }
    }

    /// `orders (6), pinned-0 and 12 more`. Empty for objects without names, such as ACLs.
    fn format_member_names(&self) -> String {
        /// Three longer examples would take several lines.
        const LONG_NAME_LEN: usize = 32;
        let max_names = if self.class.names_every_object() {
            usize::MAX
        } else if self.class.is_high_risk() || self.class.is_about_nodes {
            MAX_LISTED
        } else if self.members.iter().take(3).any(|member| member.name.len() > LONG_NAME_LEN) {
            1
        } else {
            3
        };
        let members = self.members.iter().filter(|member| !member.name.is_empty()).take(max_names);
        let named: u64 = members.clone().map(|member| member.count).sum();
        let name = |member: &GroupMember| {
            let difference = &member.first_change.difference;
            match (node_id(&difference.id), &difference.topic_name) {
                (Some(node), _) => node.to_string(),
                (_, Some(topic)) if member.count > 1 => {
                    format!("{topic} ({})", Thousands(member.count))
                }
                _ => member.name.clone(),
            }
        };
        let mut names: Vec<String> = members.map(name).collect();
        if 0 < named && named < self.count {
            names.push(format!("{} more", Thousands(self.count - named)));
        }
        if self.class.is_about_nodes && self.class.kind == Kind::Config {
            return join_all_with_noun("broker", &names);
        }
        join_and(names)
    }
}

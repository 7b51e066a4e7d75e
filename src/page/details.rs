//! An object as a person wants to see it, for `cat` and the browser.

use super::{Page, Row, Tone};
use crate::analysis::Since;
use crate::image::{Image, Partition, Resource, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Derived, Field, Fields, Id, Named, Object, Part, Type, Value};
use crate::text::{Thousands, Utc, counted, in_unit};
use crate::tree::{Node, Tree};
use std::cmp::Reverse;
use std::collections::HashSet;

/// How many partitions or ACLs are listed unless all are asked for.
const MAX_ROWS: usize = 20;
const MAX_CHANGES: usize = 5;

/// Describes a node of the tree, without a title. A topic comes with its configs, partitions, ACLs and last changes, and
/// a broker with its dynamic configs; these rows lead to their objects.
///
/// `all` adds the fields that are empty, derived or about the record's position, and lifts the limit on rows. Times that
/// only a snapshot has read "before ...", unless `derived` is [`Derived::with_history`] and the log has the record.
pub fn details<'a>(tree: &Tree<'a>, node: &Node, derived: &Derived<'a>, all: bool) -> Page {
    let mut details = Details { tree, derived, all, page: Page::default(), changes: Vec::new() };
    let fields = tree.fields(node, derived);
    let Some(object) = tree.object(node) else {
        details
            .page
            .rows(fields.into_iter().map(|Named { name, value }| Row::new(&*name, setting(&name, &value))).collect());
        return details.page;
    };
    let has_definitions = !matches!(object.id(), Id::SideFile(_));
    let is_shown = |Named { name, value }: &Named| {
        let field = object.id().kind().fields().find(|field| has_definitions && field.name == name);
        all || field.is_none_or(|field| is_of_interest(field, value))
    };
    let shown: Fields = fields.into_iter().filter(is_shown).map(|field| readable(field, object.id())).collect();
    let lines = shown.lines().into_iter();
    let mut rows: Vec<Row> = lines.map(|line| Row::new("  ".repeat(line.depth) + &line.label, line.value)).collect();
    if !matches!(node, Node::Topic(..) | Node::Object(Id::Broker(_))) {
        let since = derived.since(&object, |object| object.set_by());
        rows.extend(since.map(|since| Row::new("last set", describe_time(since))));
    }
    details.page.rows(rows);
    match (node, object.part()) {
        (Node::Topic(..), Part::Topic(topic)) => {
            details.note_change(&object, "topic created".to_owned());
            details.configs(ConfigResourceType::TOPIC, topic.name());
            details.partitions(topic);
            details.acls(topic);
            details.last_changes();
        }
        (Node::Object(Id::Broker(id)), _) => {
            details.note_change(&object, "registration changed".to_owned());
            details.configs(ConfigResourceType::BROKER, &id.to_string());
            details.last_changes();
        }
        _ => {}
    }
    details.page
}

/// Whether a field is shown by default.
fn is_of_interest(field: &Field, value: &Value) -> bool {
    match (field.name, value) {
        // These are news when they are empty.
        ("leader" | "isr" | "value", _) => true,
        ("leaderRecoveryState", state) => state.as_text() != Some("RECOVERED"),
        (name, _) if name.starts_with("origin") || name == "afterSnapshot" => false,
        (_, Value::Bool(false) | Value::Count(0)) => false,
        (_, value) if value.is_nothing() => false,
        (_, Value::Bool(true)) => true,
        ("features", _) => false,
        _ => field.usual || field.kind == Type::Time || field.name == "life" || !(field.is_derived() || field.volatile),
    }
}

/// `86400000 (1 day)`, for the value of a config or quota.
fn setting(key: &str, value: &Value) -> String {
    let text = value.inline();
    match in_unit(key, &text) {
        Some(readable) => format!("{text} ({readable})"),
        None if text.is_empty() => "\"\"".to_owned(),
        None => text,
    }
}

/// Spells out times and units, and gives each step in the life of a controller its own line.
fn readable(Named { name, value }: Named, id: &Id) -> Named {
    let value = match (value, id) {
        (Value::Time(time), _) if time.0 >= 0 => Value::Text(Utc(time).to_string()),
        (Value::Before(time), _) if time.0 >= 0 => Value::Text(format!("before {}", Utc(time))),
        (Value::List(steps), _) if name == "life" => {
            Value::Fields((1..).zip(steps).map(|(n, value)| Named { name: format!("{n}.").into(), value }).collect())
        }
        (value, Id::Config(_, key) | Id::StaticConfig(_, key) | Id::Quota(_, key)) if name == "value" => {
            Value::Text(setting(key, &value))
        }
        (value, _) => value,
    };
    Named { name, value }
}

fn describe_time(since: Since) -> String {
    if since.is_exact { format!("{} (offset {})", Utc(since.time), since.offset) } else { since.to_string() }
}

struct Details<'t, 'a> {
    tree: &'t Tree<'a>,
    derived: &'t Derived<'a>,
    all: bool,
    page: Page,
    /// When each part of the object was last set.
    changes: Vec<(Since, String)>,
}

impl<'a> Details<'_, 'a> {
    fn image(&self) -> &'a Image {
        self.tree.state().image()
    }

    fn link(&self, row: Row, id: Id) -> Row {
        row.leading_to(self.tree.path(&self.tree.node(id)))
    }

    fn note_change(&mut self, object: &Object<'a>, what: String) {
        self.changes.extend(self.derived.since(object, |object| object.set_by()).map(|since| (since, what)));
    }

    fn limit(&self) -> usize {
        if self.all { usize::MAX } else { MAX_ROWS }
    }

    /// Adds a section with the first of `count` rows, unless there are none.
    fn section(&mut self, heading: &str, mut rows: Vec<Row>, count: usize) {
        if count > rows.len() {
            rows.push(Row::new("", format!("and {} more", Thousands((count - rows.len()) as u64))).toned(Tone::Quiet));
        }
        if count > 0 {
            self.page.gap();
            self.page.line(heading, Tone::Heading);
            self.page.rows(rows);
        }
    }

    fn configs(&mut self, kind: ConfigResourceType, name: &str) {
        let resource = Resource { kind: kind.0, name: name.into() };
        let mut rows = Vec::new();
        for Named { name: key, value } in self.tree.fields(&Node::Resource(resource.clone()), self.derived) {
            let id = Id::Config(resource.clone(), key.as_ref().into());
            if let Some(config) = self.derived.object(id.clone()) {
                self.note_change(&config, format!("{key} set"));
            }
            rows.push(self.link(Row::new(&*key, setting(&key, &value)), id));
        }
        let count = rows.len();
        self.section("Configs", rows, count);
    }

    fn partitions(&mut self, topic: &'a Topic) {
        let log = self.image().log();
        let object = |partition: &'a Partition| {
            Object::new(log, Id::Partition(topic.id(), partition.id()), Part::Partition(Some(topic), partition))
        };
        let mut listed: Vec<&Partition> = topic.partitions().iter().collect();
        if listed.len() > self.limit() {
            listed.sort_by_key(|partition| Reverse((partition.is_offline(), partition.is_under_replicated())));
        }
        let rows = listed.into_iter().take(self.limit()).map(|partition| self.partition(&object(partition), partition));
        let rows = rows.collect();
        self.section("Partitions", rows, topic.partitions().len());

        let changed = topic.partitions().iter().filter(|partition| partition.partition_epoch().0 > 0);
        let times = changed.filter_map(|partition| {
            Some((self.derived.since(&object(partition), |object| object.set_by())?, partition))
        });
        if let Some((since, partition)) = times.max_by_key(|(since, _)| since.offset) {
            self.changes.push((since, format!("the latest change of a partition ({})", partition.id())));
        }
    }

    /// `3  leader 1; replicas 1, 2, 3; out of sync: 3`.
    fn partition(&self, object: &Object<'a>, partition: &Partition) -> Row {
        let ids = |ids: &mut dyn Iterator<Item = i32>| ids.map(|id| id.to_string()).collect::<Vec<_>>().join(", ");
        let view = self.image().partition(partition);
        let mut text = if partition.is_offline() {
            let since = self.derived.since(object, |object| Some(object.partition()?.leader_record()));
            since.map_or_else(|| "offline".to_owned(), |since| format!("went offline {since}"))
        } else {
            format!("leader {}", partition.leader())
        };
        text += &format!("; replicas {}", ids(&mut view.replicas.iter()));
        if partition.is_under_replicated() && !partition.is_offline() {
            let in_sync: HashSet<i32> = view.isr.iter().collect();
            text += &format!("; out of sync: {}", ids(&mut view.replicas.iter().filter(|id| !in_sync.contains(id))));
        }
        if partition.is_reassigning() {
            text += "; being reassigned";
        }
        let tone = if partition.is_offline() {
            Some(Tone::Bad)
        } else {
            partition.is_under_replicated().then_some(Tone::Notice)
        };
        self.link(Row::new(partition.id().to_string(), text).toned(tone), object.id().clone())
    }

    fn acls(&mut self, topic: &Topic) {
        let ids = self.derived.acls_of_topic(topic.name());
        let (count, mut rows) = (ids.len(), Vec::new());
        for acl in ids.into_iter().take(self.limit()).filter_map(|id| self.derived.object(Id::Acl(id))) {
            let text = |field| acl.get(field).map(|value| value.inline()).unwrap_or_default();
            let (principal, operation, name, host) =
                (text("principal"), text("operation"), text("resourceName"), text("host"));
            let is_denied = text("permissionType") == "DENY";
            let mut rule = format!("{} {operation}", if is_denied { "is denied" } else { "is allowed" });
            if text("patternType") == "PREFIXED" {
                rule += &format!(" on {name}*");
            } else if name == "*" {
                rule += " on all topics";
            }
            if host != "*" {
                rule += &format!(" from {host}");
            }
            self.note_change(&acl, format!("ACL added: {principal} {rule}"));
            rows.push(self.link(Row::new(principal, rule).toned(is_denied.then_some(Tone::Notice)), acl.id().clone()));
        }
        rows.sort_by(|a, b| (&a.label, &a.words).cmp(&(&b.label, &b.words)));
        self.section("ACLs", rows, count);
    }

    /// The newest changes whose results are still there. Those that a snapshot hides share one row.
    fn last_changes(&mut self) {
        let (mut exact, hidden): (Vec<_>, Vec<_>) = self.changes.drain(..).partition(|(since, _)| since.is_exact);
        exact.sort_by_key(|(since, _)| Reverse(since.offset));
        let row = |(since, what): (Since, String)| {
            Row::new(if since.is_exact { Utc(since.time).to_string() } else { since.to_string() }, what)
        };
        let mut rows: Vec<Row> = exact.into_iter().take(MAX_CHANGES).map(row).collect();
        if let Some(since) = hidden.iter().map(|(since, _)| *since).max_by_key(|since| since.offset) {
            let what = if rows.is_empty() { "everything; the files do not say when" } else { "the rest" };
            rows.extend((rows.len() < MAX_CHANGES).then(|| row((since, what.to_owned())).toned(Tone::Quiet)));
        }
        let count = rows.len();
        self.section("Last changes", rows, count);
    }
}

/// Explains why a table of topics, partitions or brokers shows everything as down. `None` if any broker is up.
pub fn stopped_cluster_note(image: &Image) -> Option<String> {
    let brokers = image.cluster().brokers();
    if brokers.is_empty() || brokers.values().any(|broker| !broker.fenced && !broker.in_controlled_shutdown) {
        return None;
    }
    let left = brokers
        .values()
        .map(|broker| if broker.in_controlled_shutdown { broker.shutdown_by } else { broker.fenced_by });
    let last =
        left.zip(brokers.values()).filter_map(|(at, broker)| Some((Since::from(image.log().origin(at)?), broker)));
    let (since, last) = last.max_by_key(|(since, _)| since.offset)?;
    let what = if last.in_controlled_shutdown { "the cluster was shut down" } else { "the last broker went down" };
    let offline = counted(Thousands(image.topics().sums().offline as u64), "partition is", "partitions are");
    Some(format!("{what} {since}, so {offline} offline"))
}

//! An object as a person wants to see it, for `cat` and the browser.

use crate::base::sort::{sort_by, sort_by_key};
use crate::base::text::{Thousands, Utc, counted};
use crate::diff::format_setting_value;
use crate::image::{ConfigResource, Image, Partition, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::model::nodes::EventTime;
use crate::model::{
    DerivedState, Field, FieldType, Fields, Id, Lifetime, NamedValue, Object, ObjectData, Value,
};
use crate::query::tree::{Node, Tree};
use crate::render::{Page, Row, Tone};
use itertools::Itertools;
use std::cmp::Reverse;
use std::collections::HashSet;

/// How many partitions or ACLs are listed unless all are asked for.
const MAX_ROWS: usize = 20;
const MAX_CHANGES: usize = 5;

/// Describes a node of the tree, without a title. A topic comes with its configs, partitions, ACLs
/// and last changes, and a broker with its dynamic configs; these rows link to their objects.
///
/// `verbose` adds the fields that are empty, derived or about the record's position, and lifts the
/// limit on rows. Times that only a snapshot has read "before ...", unless `derived` is
/// `DerivedState::with_full_replay` and the log has the record.
pub fn details_page<'a>(
    tree: &Tree<'a>,
    node: &Node,
    derived: &DerivedState<'a>,
    verbose: bool,
) -> Page {
    let row_limit = if verbose { usize::MAX } else { MAX_ROWS };
    let mut details = DetailsBuilder {
        tree,
        derived,
        row_limit,
        page: Page::default(),
        last_changes: Vec::new(),
    };
    let fields = tree.fields(node, derived);
    let Some(object) = tree.object(node) else {
        let row =
            |NamedValue { name, value }| Row::new(&*name, format_setting_value(&name, &value));
        details.page.rows(fields.into_iter().map(row).collect());
        return details.page;
    };
    let has_definitions = !matches!(object.id(), Id::SideFile(_));
    let is_shown = |NamedValue { name, value }: &NamedValue| {
        let field = object.id().kind().fields().find(|field| has_definitions && field.name == name);
        // These follow below, with their offsets.
        let is_lifetime = ["created", "changed", "createdBefore"].contains(&&**name);
        field.is_none_or(|field| !is_lifetime && (verbose || is_shown_by_default(field, value)))
    };
    let shown: Fields =
        fields.into_iter().filter(is_shown).map(|field| humanize(field, object.id())).collect();
    let mut rows: Vec<Row> =
        shown.labeled_lines().into_iter().map(|(label, text)| Row::new(label, text)).collect();
    if let Some(Lifetime { created, changed }) = derived.lifetime(&object) {
        rows.push(Row::new("created", describe_time(created)));
        if changed != created {
            rows.push(Row::new("changed", describe_time(changed)));
        }
    }
    details.page.rows(rows);
    match (node, object.data()) {
        (Node::Topic(..), ObjectData::Topic(topic)) => {
            details.track_last_change(&object, "topic created".to_owned());
            details.add_configs(ConfigResourceType::TOPIC, topic.name());
            details.add_partitions(topic);
            details.add_acls(topic);
        }
        (Node::Object(Id::Broker(id)), _) => {
            details.track_last_change(&object, "registration changed".to_owned());
            details.add_configs(ConfigResourceType::BROKER, &id.to_string());
        }
        _ => {}
    }
    details.add_last_changes();
    details.page
}

/// Whether a field is shown by default.
fn is_shown_by_default(field: &Field, value: &Value) -> bool {
    match (field.name, value) {
        // An empty value matters for these.
        ("leader" | "isr" | "value", _) => true,
        ("leaderRecoveryState", state) => state.as_text() != Some("RECOVERED"),
        (name, _) if name.starts_with("origin") || name == "afterSnapshot" => false,
        (_, Value::Bool(false) | Value::Count(0)) => false,
        (_, value) if value.is_empty() => false,
        (_, Value::Bool(true)) => true,
        ("features", _) => false,
        _ => {
            field.is_default_column
                || field.value_type == FieldType::Time
                || field.name == "life"
                || !(field.is_derived() || field.is_volatile)
        }
    }
}

/// Spells out times and units, and gives each step in the life of a controller its own line.
fn humanize(NamedValue { name, value }: NamedValue, id: &Id) -> NamedValue {
    let value = match (value, id) {
        (Value::Time(time), _) if time.0 >= 0 => Value::Text(Utc(time).to_string()),
        (Value::TimeAtOrBefore(time), _) if time.0 >= 0 => {
            Value::Text(format!("before {}", Utc(time)))
        }
        (Value::List(steps), _) if name == "life" => Value::Fields(
            (1..)
                .zip(steps)
                .map(|(n, value)| NamedValue { name: format!("{n}.").into(), value })
                .collect(),
        ),
        (value, Id::Config(_, key) | Id::StaticConfig(_, key) | Id::Quota(_, key))
            if name == "value" =>
        {
            Value::Text(format_setting_value(key, &value))
        }
        (value, _) => value,
    };
    NamedValue { name, value }
}

fn describe_time(since: EventTime) -> String {
    if since.is_exact {
        format!("{} (offset {})", Utc(since.time), since.offset)
    } else {
        since.to_string()
    }
}

struct DetailsBuilder<'t, 'a> {
    tree: &'t Tree<'a>,
    derived: &'t DerivedState<'a>,
    row_limit: usize,
    page: Page,
    /// When each part of the object was last set.
    last_changes: Vec<(EventTime, String)>,
}

impl<'a> DetailsBuilder<'_, 'a> {
    fn image(&self) -> &'a Image {
        self.tree.state().image()
    }

    fn link_to_object(&self, row: Row, id: Id) -> Row {
        row.with_link(self.tree.path(&self.tree.node_for_object(id)))
    }

    fn track_last_change(&mut self, object: &Object<'a>, what: String) {
        let Some(lifetime) = self.derived.lifetime(object) else { return };
        // The later changes of a topic are those of its configs and partitions.
        let time = if object.topic().is_some() { lifetime.created } else { lifetime.changed };
        self.last_changes.push((time, what));
    }

    /// Adds a section, unless it is empty. `omitted` is the number of rows that did not fit.
    fn add_section(&mut self, heading: &str, mut rows: Vec<Row>, omitted: usize) {
        rows.extend(Row::and_n_more(omitted as u64).map(|row| row.with_tone(Tone::Dim)));
        if !rows.is_empty() {
            self.page.blank_line();
            self.page.line(heading, Tone::Heading);
            self.page.rows(rows);
        }
    }

    fn add_configs(&mut self, kind: ConfigResourceType, name: &str) {
        let resource = ConfigResource { kind: kind.0, name: name.into() };
        let mut rows = Vec::new();
        for NamedValue { name: key, value } in
            self.tree.fields(&Node::ConfigResource(resource.clone()), self.derived)
        {
            let id = Id::Config(resource.clone(), key.as_ref().into());
            if let Some(config) = self.derived.object(id.clone()) {
                self.track_last_change(&config, format!("{key} set"));
            }
            rows.push(self.link_to_object(Row::new(&*key, format_setting_value(&key, &value)), id));
        }
        self.add_section("Configs", rows, 0);
    }

    fn add_partitions(&mut self, topic: &'a Topic) {
        let log = self.image().log();
        let object = |partition: &'a Partition| {
            Object::new(
                log,
                Id::Partition(topic.id(), partition.id()),
                ObjectData::Partition(Some(topic), partition),
            )
        };
        let mut listed: Vec<&Partition> = topic.partitions().iter().collect();
        if listed.len() > self.row_limit {
            listed.sort_by_key(|partition| {
                Reverse((partition.is_offline(), partition.is_under_replicated()))
            });
        }
        listed.truncate(self.row_limit);
        let rows = listed
            .into_iter()
            .map(|partition| self.partition_row(&object(partition), partition))
            .collect();
        self.add_section(
            "Partitions",
            rows,
            topic.partitions().len().saturating_sub(self.row_limit),
        );

        let changed =
            topic.partitions().iter().filter(|partition| partition.partition_epoch().0 > 0);
        let times = changed.filter_map(|partition| {
            Some((
                self.derived.time_of_record(&object(partition), |object| object.origin_record())?,
                partition,
            ))
        });
        if let Some((since, partition)) = times.max_by_key(|(since, _)| since.offset) {
            self.last_changes
                .push((since, format!("partition {} changed most recently", partition.id())));
        }
    }

    /// `3  leader 1; replicas 1, 2, 3; out of sync: 3`.
    fn partition_row(&self, object: &Object<'a>, partition: &Partition) -> Row {
        let view = self.image().partition_view(partition);
        let mut text = if partition.is_offline() {
            let since = self
                .derived
                .time_of_record(object, |object| Some(object.partition()?.leader_record()));
            since.map_or_else(|| "offline".to_owned(), |since| format!("went offline {since}"))
        } else {
            format!("leader {}", partition.leader())
        };
        text += &format!("; replicas {}", view.replicas.iter().format(", "));
        if partition.is_under_replicated() && !partition.is_offline() {
            let in_sync: HashSet<i32> = view.isr.iter().collect();
            text += &format!(
                "; out of sync: {}",
                view.replicas.iter().filter(|id| !in_sync.contains(id)).format(", ")
            );
        }
        if partition.is_reassigning() {
            text += "; being reassigned";
        }
        let tone = if partition.is_offline() {
            Some(Tone::Error)
        } else {
            partition.is_under_replicated().then_some(Tone::Warning)
        };
        self.link_to_object(
            Row::new(partition.id().to_string(), text).with_tone(tone),
            object.id().clone(),
        )
    }

    fn add_acls(&mut self, topic: &Topic) {
        let ids = self.derived.topic_acl_ids(topic.name());
        let count = ids.len();
        let mut rows = Vec::new();
        for acl in
            ids.into_iter().take(self.row_limit).filter_map(|id| self.derived.object(Id::Acl(id)))
        {
            let text = |field| acl.get(field).map(|value| value.to_line()).unwrap_or_default();
            let principal = text("principal");
            let operation = text("operation");
            let name = text("resourceName");
            let host = text("host");
            let is_denied = text("permissionType") == "DENY";
            let mut rule =
                format!("{} {operation}", if is_denied { "is denied" } else { "is allowed" });
            if text("patternType") == "PREFIXED" {
                rule += &format!(" on {name}*");
            } else if name == "*" {
                rule += " on all topics";
            }
            if host != "*" {
                rule += &format!(" from {host}");
            }
            self.track_last_change(&acl, format!("ACL added: {principal} {rule}"));
            rows.push(self.link_to_object(
                Row::new(principal, rule).with_tone(is_denied.then_some(Tone::Warning)),
                acl.id().clone(),
            ));
        }
        sort_by(&mut rows, |a, b| (&a.label, &a.text).cmp(&(&b.label, &b.text)));
        let omitted = count - rows.len();
        self.add_section("ACLs", rows, omitted);
    }

    /// The newest changes whose results are still there. Those that a snapshot hides share one row.
    fn add_last_changes(&mut self) {
        let (mut exact, hidden): (Vec<_>, Vec<_>) =
            self.last_changes.drain(..).partition(|(since, _)| since.is_exact);
        sort_by_key(&mut exact, |(since, _)| Reverse(since.offset));
        let row = |(since, what): (EventTime, String)| {
            Row::new(
                if since.is_exact { Utc(since.time).to_string() } else { since.to_string() },
                what,
            )
        };
        let mut rows: Vec<Row> = exact.into_iter().take(MAX_CHANGES).map(row).collect();
        if let Some(since) = hidden.iter().map(|(since, _)| *since).max_by_key(|since| since.offset)
        {
            let what = if rows.is_empty() {
                "the files do not show when any of this was set"
            } else {
                "the rest"
            };
            if rows.len() < MAX_CHANGES {
                rows.push(row((since, what.to_owned())).with_tone(Tone::Dim));
            }
        }
        self.add_section("Last changes", rows, 0);
    }
}

/// Explains why a table of topics, partitions or brokers shows everything as down. `None` if any
/// broker is up.
pub(crate) fn stopped_cluster_note(image: &Image) -> Option<String> {
    let brokers = image.cluster().brokers();
    if brokers.is_empty()
        || brokers.values().any(|broker| !broker.fenced && !broker.in_controlled_shutdown)
    {
        return None;
    }
    let last = brokers.values().filter_map(|broker| {
        let record = if broker.in_controlled_shutdown {
            broker.shutdown_change_record
        } else {
            broker.fenced_change_record
        };
        Some((EventTime::from(&image.log().origin(record)?), broker))
    });
    let (since, last) = last.max_by_key(|(since, _)| since.offset)?;
    let what = if last.in_controlled_shutdown {
        "the cluster was shut down"
    } else {
        "the last broker went down"
    };
    let offline = counted(
        Thousands(image.topics().partition_counts().offline as u64),
        "partition is",
        "partitions are",
    );
    Some(format!("{what} {since}, so {offline} offline"))
}

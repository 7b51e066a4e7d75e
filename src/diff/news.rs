//! Summarizes differences in plain language, grouping identical changes.

use super::{Action, Difference};
use crate::ids::Uuid;
use crate::image::{Broker, Image, Resource};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::model::{FieldChange, Id, Kind, Object, Part, Value, entity_name};
use crate::text::{Thousands, counted, in_unit, listed};
use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

/// One summary line, for an object or a group with the same change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct News {
    pub action: Action,
    /// Unescaped: `topic payments`, `12 partitions`.
    pub subject: String,
    /// What happened, unescaped.
    pub words: String,
    /// The tree path, if the line is about a single object.
    pub path: Option<String>,
}

/// The maximum number of objects to list individually.
const NAMED: usize = 20;

const OFFLINE: &str = "offline";
const UNCLEAN: &str = "unclean election: records are lost";

/// Whether a line tells of an outage or of lost records. Routine changes must not crowd it out, however many they are.
fn is_grave(kind: Kind, words: &str) -> bool {
    kind == Kind::Partition && (words.starts_with(OFFLINE) || words == UNCLEAN)
}

/// Condenses differences, added in diff order, into a few lines. The number of groups it keeps is bounded.
#[derive(Debug)]
pub struct Digest<'a> {
    before: &'a Image,
    after: &'a Image,
    reveal: bool,
    /// Whether the states are from different clusters, so that a missing object does not mean a deletion.
    are_foreign: bool,
    /// The topic whose partitions are being processed.
    topic: Option<Partitions>,
    /// Topics reported as created or deleted. Their configs get no separate lines.
    told: HashSet<String>,
    groups: Vec<Group>,
    places: HashMap<(Kind, Action, String), usize>,
    /// The number of groups by kind, action and [`is_grave`].
    sizes: HashMap<(Kind, Action, bool), usize>,
    /// Counts of changes omitted because their kind had too many groups.
    left_out: HashMap<(Kind, Action), u64>,
}

/// Objects with the same change.
#[derive(Debug)]
struct Group {
    kind: Kind,
    action: Action,
    words: String,
    /// The names and paths of the first few.
    first: Vec<(String, String)>,
    count: u64,
}

/// What happened to the partitions of one topic.
#[derive(Debug)]
struct Partitions {
    topic: Uuid,
    name: String,
    path: String,
    /// Whether the topic itself was created or deleted, so that its partitions need no lines.
    is_told: bool,
    added: Vec<i32>,
    removed: Vec<i32>,
}

impl<'a> Digest<'a> {
    pub fn between(before: &'a Image, after: &'a Image, reveal: bool, are_foreign: bool) -> Self {
        Self {
            before,
            after,
            reveal,
            are_foreign,
            topic: None,
            told: HashSet::new(),
            groups: Vec::new(),
            places: HashMap::new(),
            sizes: HashMap::new(),
            left_out: HashMap::new(),
        }
    }

    pub fn add(&mut self, difference: &Difference) {
        if difference.id.topic().is_none() {
            self.end_topic();
        }
        match &difference.id {
            Id::Topic(id) => self.topic(*id, difference),
            Id::Partition(topic, number) => self.partition(*topic, *number, difference),
            Id::Config(resource, _)
                if resource.kind == ConfigResourceType::TOPIC.0 && self.told.contains(&*resource.name) => {}
            Id::Voter(id) if self.are_foreign && difference.action != Action::Changed => {
                self.group(difference, id.to_string(), "in the quorum".to_owned());
            }
            _ => {
                let (name, words) = match difference.action {
                    Action::Removed if self.are_foreign => {
                        told(&as_added(difference), self.after, self.before, self.reveal)
                    }
                    _ => told(difference, self.before, self.after, self.reveal),
                };
                self.group(difference, name, words);
            }
        }
    }

    /// Returns the summary, ordered by kind.
    pub fn finish(mut self) -> Vec<News> {
        self.end_topic();
        if self.groups.len() > 1 {
            // Producer id allocation is routine, so omit it if anything else changed.
            self.groups.retain(|group| group.kind != Kind::ProducerIds);
        }
        // For partitions, list lost records first, then outages, then the largest groups.
        let size = |group: &Group| if group.kind == Kind::Partition { group.count } else { 0 };
        self.groups.sort_by_key(|group| {
            (group.kind, group.words != UNCLEAN, !is_grave(group.kind, &group.words), Reverse(size(group)))
        });
        let mut news = Vec::new();
        let mut shown: HashMap<(Kind, Action), usize> = HashMap::new();
        let mut groups = self.groups.into_iter().peekable();
        while let Some(group) = groups.next() {
            let (kind, of) = (group.kind, (group.kind, group.action));
            let shown = shown.entry(of).or_default();
            if *shown < NAMED {
                let lines = group.news();
                *shown = shown.saturating_add(lines.len());
                news.extend(lines);
            } else {
                let left_out = self.left_out.entry(of).or_default();
                *left_out = left_out.saturating_add(group.count);
            }
            if groups.peek().is_none_or(|next| next.kind != kind) {
                for action in Action::ALL {
                    if let Some(count) = self.left_out.remove(&(kind, action)) {
                        let words = format!("{} more changes of {}", Thousands(count), kind.plural());
                        news.push(News { action, subject: "...".to_owned(), words, path: None });
                    }
                }
            }
        }
        news
    }

    fn group(&mut self, difference: &Difference, name: String, words: String) {
        self.count(difference.kind(), difference.action, words, || name, || difference.path());
    }

    /// Adds an object to its group. `name` and `path` are lazy because there can be millions of objects.
    fn count(
        &mut self,
        kind: Kind,
        action: Action,
        words: String,
        name: impl FnOnce() -> String,
        path: impl FnOnce() -> String,
    ) {
        /// The maximum of each of `sizes`.
        const MOST: usize = 1000;
        let key = (kind, action, words);
        if let Some(group) = self.places.get(&key).and_then(|at| self.groups.get_mut(*at)) {
            group.count = group.count.saturating_add(1);
            if group.first.len() < NAMED {
                group.first.push((name(), path()));
            }
            return;
        }
        let size = self.sizes.entry((kind, action, is_grave(kind, &key.2))).or_default();
        *size = size.saturating_add(1);
        if *size > MOST {
            let left_out = self.left_out.entry((kind, action)).or_default();
            *left_out = left_out.saturating_add(1);
            return;
        }
        self.groups.push(Group { kind, action, words: key.2.clone(), first: vec![(name(), path())], count: 1 });
        self.places.insert(key, self.groups.len().saturating_sub(1));
    }

    /// Makes `topic` the current topic, finishing the previous one.
    fn enter(&mut self, topic: Uuid, difference: &Difference) -> &mut Partitions {
        if self.topic.as_ref().is_some_and(|own| own.topic != topic) {
            self.end_topic();
        }
        // Match by name: the old partitions of a recreated topic have a different topic id.
        let is_told = difference.topic.as_ref().is_some_and(|name| self.told.contains(name));
        self.topic.get_or_insert_with(|| Partitions {
            topic,
            name: difference.topic.clone().unwrap_or_else(|| topic.to_string()),
            path: Id::Topic(topic).path(difference.topic.as_deref()),
            is_told,
            added: Vec::new(),
            removed: Vec::new(),
        })
    }

    fn end_topic(&mut self) {
        let Some(topic) = self.topic.take().filter(|topic| !topic.is_told) else {
            return;
        };
        let numbers = |ids: &[i32]| {
            let names: Vec<String> = ids.iter().map(i32::to_string).collect();
            format!("partition{} {}", if ids.len() == 1 { "" } else { "s" }, listed(&names))
        };
        for (action, ids) in [(Action::Added, &topic.added), (Action::Removed, &topic.removed)] {
            if !ids.is_empty() {
                let words = format!("{} {}", numbers(ids), action.name());
                self.count(Kind::Topic, action, words, || topic.name.clone(), || topic.path.clone());
            }
        }
    }

    fn topic(&mut self, id: Uuid, difference: &Difference) {
        let own = self.enter(id, difference);
        own.is_told = difference.action != Action::Changed;
        let (is_told, name) = (own.is_told, own.name.clone());
        let partitions = |image: &Image, id: Uuid| image.topics().by_id(id).map_or(0, |topic| topic.partitions().len());
        let of = |count: usize| counted(Thousands(count as u64), "partition", "partitions");
        let former = difference.former.as_ref().and_then(Id::topic).unwrap_or(id);
        let words = match difference.action {
            Action::Added => self.new_topic(self.after, id, &name),
            Action::Removed if self.are_foreign => self.new_topic(self.before, id, &name),
            Action::Removed => format!("deleted, with {}", of(partitions(self.before, id))),
            Action::Recreated => format!(
                "deleted and created again: {} before, {} now; its records are lost",
                of(partitions(self.before, former)),
                Thousands(partitions(self.after, id) as u64)
            ),
            Action::Changed if difference.former.is_some() => "the name now belongs to a different topic".to_owned(),
            Action::Changed | Action::Renumbered => changed_fields(difference, self.reveal),
        };
        if is_told {
            self.told.insert(name.clone());
        }
        self.group(difference, name, words);
    }

    /// Describes a new topic: its partition count, replicas and first few configs.
    fn new_topic(&self, image: &Image, id: Uuid, name: &str) -> String {
        const SETTINGS: usize = 3;
        let Some(topic) = image.topics().by_id(id) else {
            return "created".to_owned();
        };
        let mut words = counted(Thousands(topic.partitions().len() as u64), "partition", "partitions");
        match topic.partitions() {
            [one] => {
                let brokers: Vec<String> = image.partition(one).replicas.iter().map(|id| id.to_string()).collect();
                let word = if brokers.len() == 1 { "broker" } else { "brokers" };
                words.push_str(&format!(" on {word} {}", listed(&brokers)));
            }
            [first, ..] => {
                words.push_str(&format!(", {} each", counted(first.replica_count(), "replica", "replicas")));
            }
            [] => {}
        }
        let resource = Resource { kind: ConfigResourceType::TOPIC.0, name: name.into() };
        // Internal topics have the same configs everywhere.
        let configs = image.configs().get(&resource).filter(|_| !name.starts_with("__"));
        let field = Kind::Config.field("value");
        for (key, at) in configs.iter().flat_map(|configs| configs.iter()).take(SETTINGS) {
            let config = Object::new(image.log(), Id::Config(resource.clone(), key.clone()), Part::Record(*at));
            let value = field.as_ref().map(|field| shown(&field.value(&config, None), self.reveal));
            words.push_str(&format!(", {key}={}", value.unwrap_or_default()));
        }
        words
    }

    fn partition(&mut self, topic: Uuid, number: i32, difference: &Difference) {
        let own = self.enter(topic, difference);
        if own.is_told {
            return;
        }
        match difference.action {
            Action::Added => return own.added.push(number),
            Action::Removed => return own.removed.push(number),
            _ => {}
        }
        let words = if self.are_foreign { replica_count(difference) } else { of_partition(difference, self.after) };
        for words in words {
            let name = || difference.id.name(difference.topic.as_deref());
            self.count(Kind::Partition, difference.action, words, name, || difference.path());
        }
    }
}

/// Describes only the replica count, since placement is not comparable across clusters.
fn replica_count(difference: &Difference) -> Vec<String> {
    let count = |value: &Option<Value>| match value {
        Some(Value::List(all)) => all.len(),
        _ => 0,
    };
    let field = difference.field("replicas");
    field.map(|field| format!("{} replicas -> {}", count(&field.before), count(&field.after))).into_iter().collect()
}

/// Turns a removal into an addition, to describe an object that only the first cluster has.
fn as_added(difference: &Difference) -> Difference {
    let side = |field: &FieldChange| FieldChange { after: field.before.clone(), before: None, ..field.clone() };
    let fields = difference.fields.iter().map(side).collect();
    Difference { action: Action::Added, fields, ..difference.clone() }
}

impl Group {
    fn news(self) -> Vec<News> {
        let (one, many) = nouns(self.kind);
        let named = |name: &str| format!("{one} {name}").trim().to_owned();
        let are_nodes = matches!(self.kind, Kind::Broker | Kind::Controller | Kind::Voter | Kind::StaticConfig);
        let are_all_named = self.count == self.first.len() as u64;
        let whole = |subject, words| vec![News { action: self.action, subject, words, path: None }];
        match self.first.as_slice() {
            [(name, path)] => {
                vec![News { action: self.action, subject: named(name), words: self.words, path: Some(path.clone()) }]
            }
            _ if self.kind == Kind::Partition => whole(format!("{} {many}", Thousands(self.count)), self.words),
            all if are_nodes && are_all_named => {
                /// A longer subject would be truncated in the middle.
                const LONGEST: usize = 26;
                let names = listed(&all.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>());
                match format!("{many} {names}") {
                    subject if subject.len() <= LONGEST => whole(subject, self.words),
                    _ => whole(format!("{} {many}", self.count), format!("{}: {names}", self.words)),
                }
            }
            all if are_all_named => {
                let one = |(name, path): &(String, String)| News {
                    action: self.action,
                    subject: named(name),
                    words: self.words.clone(),
                    path: Some(path.clone()),
                };
                all.iter().map(one).collect()
            }
            all => {
                let first: Vec<&str> = all.iter().take(3).map(|(name, _)| name.as_str()).collect();
                let more = Thousands(self.count.saturating_sub(3));
                let words = format!("{}: {} and {more} more", self.words, first.join(", "));
                whole(format!("{} {many}", Thousands(self.count)), words)
            }
        }
    }
}

/// The singular and plural nouns that precede object names.
fn nouns(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Feature => ("", "features"),
        Kind::Scram => ("user", "users"),
        Kind::ProducerIds => ("producer ids", "producer ids"),
        Kind::ZkMigration => ("ZooKeeper migration", "ZooKeeper migration"),
        Kind::Acl => ("ACL", "ACLs"),
        Kind::Token => ("delegation token", "delegation tokens"),
        Kind::StaticConfig => ("broker", "brokers"),
        kind => (kind.name(), kind.plural()),
    }
}

/// Describes a change in one sentence, without a full stop. Not for topics or partitions.
pub fn sentence(difference: &Difference, image: &Image, reveal: bool) -> String {
    let (name, words) = told(difference, image, image, reveal);
    let (one, _) = nouns(difference.kind());
    match (difference.kind(), difference.action) {
        (Kind::Acl, Action::Removed) => format!("ACL removed: {words}"),
        (Kind::Acl, _) => format!("ACL added: {words}"),
        (Kind::Quota, _) => format!("quota {words}"),
        (Kind::Voter | Kind::Scram, _) => format!("{one} {name} {words}"),
        _ => format!("{}: {words}", format!("{one} {name}").trim()),
    }
}

/// Returns the object's name, without its kind, and a description of the change.
fn told(difference: &Difference, before: &Image, after: &Image, reveal: bool) -> (String, String) {
    let action = difference.action;
    let name = difference.id.name(difference.topic.as_deref());
    let field = |name: &str| difference.field(name);
    let sides = |name: &str| {
        let field = field(name);
        let side = |value: Option<&Value>| value.map(|value| shown(value, reveal));
        (side(field.and_then(|f| f.before.as_ref())), side(field.and_then(|f| f.after.as_ref())))
    };
    let text = |name: &str| {
        let (before, after) = sides(name);
        after.or(before).unwrap_or_default()
    };
    match &difference.id {
        Id::Feature(feature) => {
            let level = |value: Option<&Value>| {
                let level = value.and_then(Value::number).and_then(|n| i16::try_from(n).ok()).unwrap_or(0);
                let known = levels::level(level).filter(|_| **feature == *METADATA_VERSION);
                known.map_or_else(|| level.to_string(), |known| known.name.to_owned())
            };
            let (old, new) = field("level").map_or((None, None), |f| (f.before.as_ref(), f.after.as_ref()));
            let had_none = old.and_then(Value::number).is_none_or(|level| level == 0);
            (name, if had_none { level(new) } else { format!("{} -> {}", level(old), level(new)) })
        }
        Id::Broker(id) => {
            let words = match action {
                Action::Added => format!("registered{}", release(difference, "features")),
                Action::Removed => "unregistered".to_owned(),
                _ => {
                    let standing = |image: &Image| image.cluster().brokers().get(id).map(|broker| standing(broker));
                    let (was, is) = (standing(before), standing(after));
                    let is_shown = field("fenced").is_some() || field("inControlledShutdown").is_some();
                    let words = is.filter(|is| is_shown && Some(*is) != was).map(|is| match is {
                        "up" => "up again".to_owned(),
                        is => is.to_owned(),
                    });
                    let others = of_node(difference, reveal);
                    words.into_iter().chain(others).collect::<Vec<_>>().join(", ")
                }
            };
            (name, words)
        }
        Id::Controller(_) => {
            let words = match action {
                Action::Added => format!("registered{}", release(difference, "features")),
                Action::Removed => "unregistered".to_owned(),
                _ => {
                    let words = field("decommissioned").map(|field| match field.after {
                        Some(Value::Bool(true)) => "decommissioned".to_owned(),
                        _ => "no longer decommissioned".to_owned(),
                    });
                    words.into_iter().chain(of_node(difference, reveal)).collect::<Vec<_>>().join(", ")
                }
            };
            (name, words)
        }
        Id::Voter(_) => match action {
            Action::Added => (name, "added to the quorum".to_owned()),
            Action::Removed => (name, "removed from the quorum".to_owned()),
            _ if field("directoryId").is_some() => (name, "has a different metadata directory".to_owned()),
            _ => (name, of_node(difference, reveal).join(", ")),
        },
        Id::Config(resource, key) => {
            let whose = match ConfigResourceType(resource.kind) {
                ConfigResourceType::TOPIC => resource.name.to_string(),
                kind => {
                    let kind = kind.readable().to_string().to_lowercase().replace('_', " ");
                    match &*resource.name {
                        "" => format!("of every {kind}"),
                        name => format!("{kind} {name}"),
                    }
                }
            };
            (whose, setting(key, sides("value")))
        }
        Id::StaticConfig(broker, key) => {
            (broker.to_string(), format!("in its configuration file: {}", setting(key, sides("value"))))
        }
        Id::Quota(entity, key) => (String::new(), format!("{}: {}", entity_name(entity), setting(key, sides("value")))),
        Id::ProducerIds => (String::new(), format!("allocated up to {}", text("nextProducerId"))),
        Id::Acl(_) => {
            let may = if text("permissionType") == "DENY" { "is denied" } else { "is allowed" };
            let name = match &*text("patternType") {
                "PREFIXED" => format!("{}*", text("resourceName")),
                _ => text("resourceName"),
            };
            let from = match &*text("host") {
                "*" => String::new(),
                host => format!(" from {host}"),
            };
            let on = text("resourceType").to_lowercase();
            (String::new(), format!("{} {may} {} on {on} {name}{from}", text("principal"), text("operation")))
        }
        Id::Scram(mechanism, user) => {
            let mechanism = crate::kafka::codes::ScramMechanism(*mechanism).readable().to_string();
            let what = match action {
                Action::Added => "can log in with",
                Action::Removed => "can no longer log in with",
                _ => "has a new password for",
            };
            (user.to_string(), format!("{what} {mechanism}"))
        }
        Id::Token(_) => match action {
            Action::Added => (name, format!("issued to {}", text("owner"))),
            Action::Removed => (name, format!("removed; it was issued to {}", text("owner"))),
            _ => (name, changed_fields(difference, reveal)),
        },
        Id::ZkMigration => {
            let (old, new) = sides("state");
            (name, [old, new].into_iter().flatten().collect::<Vec<_>>().join(" -> "))
        }
        _ => (name, changed_fields(difference, reveal)),
    }
}

/// A broker's status in words.
fn standing(broker: &Broker) -> &'static str {
    match (broker.fenced, broker.in_controlled_shutdown) {
        (false, false) => "up",
        (false, true) => "shutting down",
        (true, true) => "shut down",
        (true, false) => "down",
    }
}

/// `retention.ms 604800000 (7 days) -> 86400000 (1 day)`.
fn setting(key: &str, (old, new): (Option<String>, Option<String>)) -> String {
    // Quotas are floats, so drop a trailing `.0`. Their keys have no dots, unlike those of configs.
    let whole =
        |value: String| value.strip_suffix(".0").filter(|_| !key.contains('.')).map(str::to_owned).unwrap_or(value);
    let value = |value: String| match in_unit(key, &value) {
        Some(readable) => format!("{value} ({readable})"),
        None if value.is_empty() => "\"\"".to_owned(),
        None => value,
    };
    match (old.map(whole).map(value), new.map(whole).map(value)) {
        (Some(old), Some(new)) if old == new => format!("{key} changed"),
        (Some(old), Some(new)) => format!("{key} {old} -> {new}"),
        (Some(old), None) => format!("{key} no longer set; it was {old}"),
        (None, new) => format!("{key}={}", new.unwrap_or_default()),
    }
}

fn shown(value: &Value, reveal: bool) -> String {
    if reveal { value.clone().revealed().inline() } else { value.inline() }
}

fn changed_fields(difference: &Difference, reveal: bool) -> String {
    let fields = difference.fields.iter().filter(|field| !field.is_nothing());
    fields.map(|field| changed_field(field, reveal)).collect::<Vec<_>>().join(", ")
}

fn changed_field(field: &FieldChange, reveal: bool) -> String {
    let side = |value: &Option<Value>| value.as_ref().map(|value| shown(value, reveal));
    setting(&field.name, (side(&field.before), side(&field.after)))
}

/// `, Kafka 4.4`: a node's release, inferred from its supported levels.
fn release(difference: &Difference, features: &str) -> String {
    let field = difference.field(&format!("{features}.{METADATA_VERSION}"));
    let release = field.and_then(|field| release_of(field.after.as_ref()));
    release.map_or_else(String::new, |release| format!(", Kafka {release}"))
}

fn release_of(range: Option<&Value>) -> Option<String> {
    match range {
        Some(Value::Range(_, max)) => levels::first_release(*max).map(|release| release.to_string()),
        _ => None,
    }
}

/// Describes the remaining changes to a broker, controller or voter.
fn of_node(difference: &Difference, reveal: bool) -> Vec<String> {
    let version = difference.field(&format!("features.{METADATA_VERSION}"));
    let releases = version.map(|field| (release_of(field.before.as_ref()), release_of(field.after.as_ref())));
    let mut words = Vec::new();
    if let Some((Some(old), Some(new))) = &releases {
        words.push(if old == new { format!("Kafka {new}") } else { format!("Kafka {old} -> {new}") });
    }
    for field in &difference.fields {
        match &*field.name {
            "fenced" | "inControlledShutdown" | "decommissioned" | "directoryId" => {}
            name if name.starts_with("features.") && !words.is_empty() => {}
            "logDirs" => words.push("different log directories".to_owned()),
            name => match name.strip_prefix("endpoints.") {
                Some(listener) => {
                    let side = |value: &Option<Value>| value.as_ref().map(|value| shown(value, reveal));
                    words.push(setting(listener, (side(&field.before), side(&field.after))));
                }
                None => words.push(changed_field(field, reveal)),
            },
        }
    }
    words
}

/// Describes the changes to a partition that is in both states. Equal changes yield equal strings, for grouping.
fn of_partition(difference: &Difference, after: &Image) -> Vec<String> {
    let ids = |value: &Option<Value>| {
        let Some(Value::List(all)) = value else { return Vec::new() };
        let mut ids: Vec<i64> = all.iter().filter_map(Value::number).collect();
        ids.sort_unstable();
        ids.dedup();
        ids
    };
    let brokers = |ids: &[i64]| match ids {
        [one] => format!("broker {one}"),
        ids => format!("brokers {}", listed(ids)),
    };
    let moved = |field: &FieldChange| {
        let (old, new) = (ids(&field.before), ids(&field.after));
        let left = |a: &[i64], b: &[i64]| Vec::from_iter(a.iter().copied().filter(|id| b.binary_search(id).is_err()));
        (left(&old, &new), left(&new, &old))
    };
    let mut words = Vec::new();
    let mut is_offline = false;
    if let Some(field) = difference.field("leader") {
        let side = |value: &Option<Value>| value.as_ref().and_then(Value::number);
        let why = |leader: i64| {
            let broker = i32::try_from(leader).ok().and_then(|id| after.cluster().brokers().get(&id));
            match broker.map(|broker| standing(broker)) {
                Some("up") => String::new(),
                Some("shut down") => format!(", because broker {leader} has shut down"),
                Some(standing) => format!(", because broker {leader} is {standing}"),
                None => format!(", because broker {leader} is no longer registered"),
            }
        };
        words.push(match (side(&field.before), side(&field.after)) {
            (Some(old), Some(new)) => {
                format!("leader {old} -> {new}{}", why(old))
            }
            (Some(old), None) => {
                is_offline = true;
                format!("{OFFLINE}{}", why(old))
            }
            (None, new) => format!("online again, leader {}", new.unwrap_or(-1)),
        });
    }
    if let Some(field) = difference.field("replicas") {
        words.push(match moved(field) {
            (old, new) if old.is_empty() && new.is_empty() => "replicas reordered".to_owned(),
            (old, new) if old.is_empty() => format!("one more replica on {}", brokers(&new)),
            (old, new) if new.is_empty() => format!("no longer on {}", brokers(&old)),
            (old, new) => format!("moved from {} to {}", brokers(&old), brokers(&new)),
        });
    } else if let Some(field) = difference.field("isr").filter(|_| !is_offline) {
        let (old, new) = moved(field);
        if !old.is_empty() {
            words.push(format!("out of sync on {}", brokers(&old)));
        }
        if !new.is_empty() {
            words.push(format!("in sync again on {}", brokers(&new)));
        }
    } else if difference.field("directories").is_some() {
        words.push("in another log directory".to_owned());
    }
    if let Some(field) = difference.field("addingReplicas")
        && !ids(&field.after).is_empty()
    {
        words.push(format!("being copied to {}", brokers(&ids(&field.after))));
    }
    if let Some(field) = difference.field("leaderRecoveryState")
        && field.after.as_ref().and_then(Value::as_text) == Some("RECOVERING")
    {
        words.push(UNCLEAN.to_owned());
    }
    if words.is_empty() {
        words.push("other details".to_owned());
    }
    words
}

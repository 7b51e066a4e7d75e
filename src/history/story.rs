//! A summary history of a cluster: elections, broker outages, and changes to topics, configs, permissions and features.
//! Consequences are counted under the event that caused them.

use super::notes::notes;
use super::{Bounds, EventKind};
use crate::diff::{differences_in, sentence, standing};
use crate::ids::{NodeId, Offset, Timestamp, Uuid};
use crate::image::{Broker, Change, Image, Observer, Partition, Records, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::log::{Batch, Log};
use crate::model::Kind;
use crate::source::RecordRef;
use crate::text::{Clock, Span, Thousands, counted, listed};
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

/// One line of the story.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Happening {
    /// The event name in JSON: `broker`, `leader`, `topic`, ...
    pub event: &'static str,
    pub offset: Offset,
    pub time: Timestamp,
    /// The affected object in unescaped query syntax, or `None` if there are several.
    pub object: Option<String>,
    /// What happened, unescaped.
    pub words: String,
}

/// Observes a pass over a log and collects the notable events.
pub struct Story {
    /// An empty image, used only to read records from the log.
    empty: Image,
    bounds: Bounds,
    reveal: bool,
    happened: Vec<Happening>,
    /// The event whose consequences are still being counted.
    open: Option<Open>,
    /// When the last batch with data was written.
    now: Option<Timestamp>,
    /// The first offset of this batch.
    batch: Offset,
    in_snapshot: bool,
    names: HashMap<Uuid, Arc<str>>,
    /// How many partitions have no leader.
    offline: u64,
    leader: Option<NodeId>,
    /// Brokers that have been up at least once.
    known: HashSet<i32>,
    /// Brokers that have registered but not come up yet.
    starting: HashSet<i32>,
    /// The Kafka release of each node, by role and id.
    releases: HashMap<(Kind, i32), String>,
}

/// An event whose consequences are still being counted.
struct Open {
    what: Happening,
    of: Cause,
    moves: Moves,
}

enum Cause {
    Broker,
    /// A new topic and its configs.
    Topic {
        id: Uuid,
        name: Arc<str>,
        partitions: u64,
        settings: Vec<String>,
    },
    /// Partitions added to a topic.
    Partitions {
        id: Uuid,
        count: u64,
    },
    /// The log shows no cause.
    Unknown,
}

/// Counts of partition leadership changes.
#[derive(Default)]
struct Moves {
    first: Option<(Uuid, i32)>,
    moved: u64,
    offline: u64,
    online: u64,
    /// Elected without being in sync.
    unclean: u64,
}

impl Moves {
    fn count(&mut self, topic: Uuid, before: &Partition, after: &Partition) {
        let field = match (before.is_offline(), after.is_offline()) {
            (false, true) => &mut self.offline,
            (true, false) => &mut self.online,
            _ => &mut self.moved,
        };
        *field = field.saturating_add(1);
        if after.is_recovering() && !before.is_recovering() {
            self.unclean = self.unclean.saturating_add(1);
        }
        self.first.get_or_insert((topic, after.id()));
    }

    fn all(&self) -> u64 {
        self.moved.saturating_add(self.offline).saturating_add(self.online)
    }

    /// `31 partitions get a new leader, 2 go offline`.
    fn words(&self) -> String {
        let mut words: Vec<String> = Vec::new();
        for (count, one, many) in [
            (self.moved, "gets a new leader", "get a new leader"),
            (self.offline, "goes offline", "go offline"),
            (self.online, "gets a leader again", "get a leader again"),
        ] {
            if count > 0 {
                let of = match words.is_empty() {
                    true => counted(Thousands(count), "partition", "partitions"),
                    false => Thousands(count).to_string(),
                };
                words.push(format!("{of} {}", if count == 1 { one } else { many }));
            }
        }
        let lost = "by an unclean election: records are lost";
        match self.unclean {
            0 => words.join(", "),
            all if all == self.all() => format!("{} {lost}", words.join(", ")),
            some => format!("{}, {} of them {lost}", words.join(", "), Thousands(some)),
        }
    }
}

/// The maximum number of configs listed for a new topic.
const SETTINGS: usize = 3;

/// Events within this many milliseconds may share a cause.
const TOGETHER: i64 = 1000;

impl Story {
    /// Creates an observer for a pass over `log`. Secrets are shown only if `reveal` is set.
    pub fn of(log: &Arc<Log>, bounds: Bounds, reveal: bool) -> Self {
        Self {
            empty: Image::empty(Arc::clone(log)),
            bounds,
            reveal,
            happened: Vec::new(),
            open: None,
            now: None,
            batch: Offset(-1),
            in_snapshot: false,
            names: HashMap::new(),
            offline: 0,
            leader: None,
            known: HashSet::new(),
            starting: HashSet::new(),
            releases: HashMap::new(),
        }
    }

    /// Switches to the new `log` after it has grown.
    pub fn go_on(&mut self, log: &Arc<Log>) {
        self.empty = Image::empty(Arc::clone(log));
    }

    /// Returns the events since the last call, oldest first.
    pub fn take(&mut self) -> Vec<Happening> {
        self.close();
        let bounds = self.bounds;
        let happened = std::mem::take(&mut self.happened).into_iter();
        happened.filter(|one| bounds.hold(one.offset, Some(one.time))).collect()
    }

    /// Returns an event for each range of missing offsets.
    pub fn missing(log: &Log) -> Vec<Happening> {
        let missing = notes(log, &[], Offset(i64::MIN)).into_iter().filter(|note| note.kind == EventKind::Missing);
        let told = missing.map(|note| {
            let before = log.batch_with(note.offset.plus(-1));
            Happening {
                event: "missing",
                offset: note.offset,
                time: before.map_or(Timestamp(-1), |batch| batch.header().max_timestamp),
                object: None,
                words: note.note.unwrap_or_default(),
            }
        });
        told.collect()
    }

    fn happening(&self, event: &'static str, at: RecordRef, object: Option<String>, words: String) -> Happening {
        let origin = self.empty.log().origin(at);
        let (offset, time) = origin.map_or((Offset(-1), Timestamp(-1)), |origin| (origin.offset, origin.time));
        Happening { event, offset, time, object, words }
    }

    fn tell(&mut self, event: &'static str, at: RecordRef, object: Option<String>, words: String) {
        self.close();
        let what = self.happening(event, at, object, words);
        self.happened.push(what);
    }

    /// Begins an event that may have consequences.
    fn begin(&mut self, event: &'static str, at: RecordRef, object: Option<String>, words: String, of: Cause) {
        self.close();
        self.open = Some(Open { what: self.happening(event, at, object, words), of, moves: Moves::default() });
    }

    fn close(&mut self) {
        let Some(Open { mut what, of, moves }) = self.open.take() else {
            return;
        };
        match of {
            Cause::Broker if moves.all() > 0 => {
                what.words.push_str(": ");
                what.words.push_str(&moves.words());
                if moves.online > 0 && self.offline == 0 {
                    what.words.push_str("; nothing is offline any more");
                }
            }
            Cause::Broker => {}
            Cause::Topic { partitions, settings, .. } => {
                let partitions = counted(Thousands(partitions), "partition", "partitions");
                let all: Vec<String> = [partitions].into_iter().chain(settings).collect();
                what.words.push_str(&format!(" created ({})", all.join(", ")));
            }
            Cause::Partitions { count, .. } => {
                what.words.push_str(&format!(": {} added", counted(Thousands(count), "partition", "partitions")));
            }
            Cause::Unknown => {
                what.words = match (moves.all(), moves.first) {
                    (1, Some((topic, number))) => {
                        let words = moves.words();
                        words.replacen("1 partition", &format!("partition {}-{number}", self.name(topic)), 1)
                    }
                    _ => moves.words(),
                };
            }
        }
        self.happened.push(what);
    }

    fn name(&self, topic: Uuid) -> String {
        self.names.get(&topic).map_or_else(|| topic.to_string(), |name| name.to_string())
    }

    fn broker(&mut self, at: RecordRef, id: i32, before: Option<&Broker>, after: Option<&Broker>) {
        let object = Some(format!("broker:{id}"));
        let Some(after) = after else {
            return self.tell("broker", at, object, format!("broker {id} unregistered"));
        };
        let has_registered = before.map(|broker| broker.registration) != Some(after.registration);
        let news = if has_registered { self.release(Kind::Broker, id, after.registration) } else { None };
        let is_tried_again = has_registered && !self.starting.insert(id);
        let was_up_once = self.known.contains(&id);
        if standing(after) == "up" {
            self.known.insert(id);
            self.starting.remove(&id);
        }
        let was = before.map(standing);
        let words = match (was, standing(after)) {
            (None, _) => format!("broker {id} registered for the first time{}", news.unwrap_or_default()),
            (Some("up" | "shutting down"), _) if has_registered => {
                format!("broker {id} restarted without a clean shutdown{}", news.unwrap_or_default())
            }
            (Some(_), _) if is_tried_again => format!("broker {id} registered again without having been up"),
            // Without a release change, wait and report the broker when it is up.
            (Some(_), _) if has_registered => match news {
                Some(news) => format!("broker {id} started again{news}"),
                None => return,
            },
            (Some(was), is) if was == is => return,
            (_, "up") if !was_up_once => format!("broker {id} up"),
            (_, "up") => format!("broker {id} up again"),
            (_, "shut down") => format!("broker {id} shut down"),
            (_, is) => format!("broker {id} {is}"),
        };
        // Kafka: ReplicationControlManager.handleBrokerFenced writes the consequences first.
        let batch = self.batch;
        let is_consequence = |open: &Open| matches!(open.of, Cause::Unknown) && open.what.offset >= batch;
        let moves = self.open.take_if(|open| is_consequence(open)).map(|open| open.moves);
        self.begin("broker", at, object, words, Cause::Broker);
        if let (Some(open), Some(moves)) = (&mut self.open, moves) {
            open.moves = moves;
        }
    }

    /// Records a node's release. Returns `, with Kafka 4.4 (4.3 before)` if it changed.
    fn release(&mut self, kind: Kind, id: i32, registration: RecordRef) -> Option<String> {
        let records = Records::of(self.empty.log());
        let max = match kind {
            Kind::Broker => {
                let record = records.broker(registration)?;
                let mut features = record.features.iter();
                features.find(|f| f.name == *METADATA_VERSION).map(|f| f.max_supported_version)
            }
            _ => {
                let record = records.controller(registration)?;
                let mut features = record.features.iter();
                features.find(|f| f.name == *METADATA_VERSION).map(|f| f.max_supported_version)
            }
        };
        let release = levels::first_release(max?)?.to_string();
        let before = self.releases.insert((kind, id), release.clone());
        let before = before.filter(|before| *before != release)?;
        Some(format!(", with Kafka {release} ({before} before)"))
    }

    fn count_offline(&mut self, before: Option<&Partition>, after: &Partition) {
        match (before.is_some_and(Partition::is_offline), after.is_offline()) {
            (false, true) => self.offline = self.offline.saturating_add(1),
            (true, false) => self.offline = self.offline.saturating_sub(1),
            _ => {}
        }
    }

    /// Tracks a snapshot record without emitting an event, since its time is unknown.
    fn learn(&mut self, change: &Change) {
        match change {
            Change::Partition { before, after, .. } => self.count_offline(before.as_ref(), after),
            Change::Topic { id, after: Some(topic), .. } => {
                self.names.insert(*id, topic.name().clone());
            }
            Change::Broker { id, after: Some(broker), .. } => {
                self.known.insert(*id);
                self.release(Kind::Broker, *id, broker.registration);
            }
            Change::Controller { id, after: Some(controller), .. } => {
                self.release(Kind::Controller, *id, controller.registration);
            }
            Change::Leader { after, .. } => self.leader = Some(after.leader),
            _ => {}
        }
    }

    fn partition(&mut self, at: RecordRef, topic: Uuid, before: Option<&Partition>, after: &Partition) {
        self.count_offline(before, after);
        let Some(before) = before else {
            match self.open.as_mut().map(|open| &mut open.of) {
                Some(Cause::Topic { id, partitions: count, .. } | Cause::Partitions { id, count }) if *id == topic => {
                    *count = count.saturating_add(1);
                }
                _ => {
                    let name = self.name(topic);
                    let cause = Cause::Partitions { id: topic, count: 1 };
                    self.begin("topic", at, Some(format!("topic:{name}")), format!("topic {name}"), cause);
                }
            }
            return;
        };
        if before.leader() == after.leader() {
            return;
        }
        let now = self.now.map_or(0, |time| time.0);
        let is_consequence = self.open.as_ref().is_some_and(|open| {
            matches!(open.of, Cause::Broker | Cause::Unknown) && now.saturating_sub(open.what.time.0) <= TOGETHER
        });
        if !is_consequence {
            self.begin("partition", at, None, String::new(), Cause::Unknown);
        }
        if let Some(open) = &mut self.open {
            open.moves.count(topic, before, after);
        }
    }

    fn topic_removed(&mut self, at: RecordRef, topic: &Topic) {
        let offline = topic.partitions().iter().filter(|partition| partition.is_offline()).count() as u64;
        self.offline = self.offline.saturating_sub(offline);
        let partitions = counted(Thousands(topic.partitions().len() as u64), "partition", "partitions");
        let name = topic.name();
        self.tell("topic-deleted", at, Some(format!("topic:{name}")), format!("topic {name} deleted ({partitions})"));
    }

    /// Reports any other change with the same wording as `diff`.
    fn others(&mut self, at: RecordRef, change: &Change) {
        let mut told = Vec::new();
        differences_in(change, &self.empty, &mut |difference| {
            let words = sentence(&difference, &self.empty, self.reveal);
            told.push((difference.kind().name(), difference.query(), words));
        });
        for (event, object, words) in told {
            self.tell(event, at, Some(object), words);
        }
    }
}

impl Observer for Story {
    fn batch(&mut self, batch: &Batch<'_>) {
        self.in_snapshot = batch.in_checkpoint();
        self.batch = batch.header().base_offset;
        // Skip control batches: an election reports the time since the last data batch.
        if !batch.header().is_control() {
            self.now = Some(batch.header().max_timestamp);
        }
    }

    #[deny(clippy::wildcard_enum_match_arm, reason = "every kind of change must be handled")]
    fn change(&mut self, at: RecordRef, change: &Change) {
        if self.in_snapshot {
            return self.learn(change);
        }
        match change {
            Change::Partition { topic, before, after } => self.partition(at, *topic, before.as_ref(), after),
            Change::TopicRemoved { before, .. } => self.topic_removed(at, before),
            Change::Topic { id, after, .. } => {
                let name = after.as_ref().map_or_else(|| Arc::from(""), |topic| topic.name().clone());
                self.names.insert(*id, name.clone());
                let cause = Cause::Topic { id: *id, name: name.clone(), partitions: 0, settings: Vec::new() };
                self.begin("topic-created", at, Some(format!("topic:{name}")), format!("topic {name}"), cause);
            }
            Change::Broker { id, before, after } => self.broker(at, *id, before.as_deref(), after.as_deref()),
            Change::Controller { id, before, after } => {
                let registration = after.as_ref().map(|after| after.registration);
                let news = registration.and_then(|registration| self.release(Kind::Controller, *id, registration));
                let is_marked = |side: &Option<Arc<crate::image::Controller>>| side.as_ref().map(|c| c.mark.is_some());
                let (was, is) = (is_marked(before), is_marked(after));
                let words = match (was, is) {
                    (None, _) => format!("controller {id} registered for the first time"),
                    (_, None) => format!("controller {id} unregistered"),
                    (Some(false), Some(true)) => format!("controller {id} decommissioned"),
                    (Some(true), Some(false)) => format!("controller {id} back after it was decommissioned"),
                    _ => match news {
                        Some(news) => format!("controller {id} started again{news}"),
                        None => return,
                    },
                };
                self.tell("controller", at, Some(format!("controller:{id}")), words);
            }
            Change::Leader { after, .. } => {
                let before = self.leader.replace(after.leader);
                let mut words = match before {
                    Some(before) if before == after.leader => format!("controller {before} elected leader again"),
                    _ => format!("controller {} becomes leader", after.leader),
                };
                words.push_str(&format!(" (epoch {})", after.epoch));
                let told = self.happening("leader", at, Some(format!("epoch-leader:{}", after.epoch)), words);
                let silent = self.now.map_or(0, |time| told.time.0.saturating_sub(time.0));
                let gap = match before.is_some() && silent >= 2 * TOGETHER {
                    true => format!(", {} after the last record", Span(silent.saturating_sub(silent % 1000))),
                    false => String::new(),
                };
                self.close();
                self.happened.push(Happening { words: told.words + &gap, ..told });
            }
            Change::Config { resource, key, .. } => {
                let value = |story: &Self| {
                    let mut words = None;
                    differences_in(change, &story.empty, &mut |difference| {
                        let value = difference.field("value").and_then(|field| field.after.clone());
                        let value = value.map(|value| if story.reveal { value.revealed() } else { value });
                        words = value.map(|value| format!("{key}={}", value.inline()));
                    });
                    words
                };
                let is_new = matches!(
                    self.open.as_ref().map(|open| &open.of),
                    Some(Cause::Topic { name, .. })
                        if resource.kind == ConfigResourceType::TOPIC.0 && *name == resource.name
                );
                if !is_new {
                    return self.others(at, change);
                }
                let value = value(self);
                if let Some(Open { of: Cause::Topic { settings, .. }, .. }) = &mut self.open
                    && settings.len() < SETTINGS
                    && !resource.name.starts_with("__")
                {
                    settings.extend(value);
                }
            }
            Change::Feature { .. }
            | Change::KraftVersion { .. }
            | Change::Voters { .. }
            | Change::Quota { .. }
            | Change::Record { .. } => self.others(at, change),
            Change::Migration { before, after } => {
                if before.is_some() || after.0 != 0 {
                    self.others(at, change);
                }
            }
            // Producer id allocation is routine, and mirrors are a draft feature.
            Change::None | Change::ElrCleared { .. } | Change::Mirror { .. } | Change::ProducerIds { .. } => {}
        }
    }
}

/// Condenses a story by merging simultaneous events on several nodes and bursts of changes of one kind.
pub fn together(happened: Vec<Happening>) -> Vec<Happening> {
    /// The maximum number of names listed.
    const NAMED: usize = 3;
    let are_one = |a: &Happening, b: &Happening| {
        let is_plain = |one: &Happening| {
            !matches!(one.event, "leader" | "broker" | "missing")
                && one.object.as_deref() != Some("feature:metadata.version")
        };
        a.event == b.event && b.time.0.saturating_sub(a.time.0) <= TOGETHER && is_plain(a) && is_plain(b)
    };
    let happened = nodes_together(repeated(happened));
    let mut told = Vec::new();
    for some in happened.chunk_by(are_one) {
        // The first leader of a cluster sets all features at once.
        let alone = if some.first().is_some_and(|one| one.event == "feature") { 1 } else { 5 };
        let (Some(first), true) = (some.first(), some.len() > alone) else {
            told.extend(some.iter().cloned());
            continue;
        };
        let what = match first.event {
            "topic-created" => "topics created".to_owned(),
            "topic-deleted" => "topics deleted".to_owned(),
            "acl" => "ACLs changed".to_owned(),
            "scram" => "credentials changed".to_owned(),
            event => format!("{} changed", Kind::named(event).map_or(event, Kind::plural)),
        };
        let names =
            some.iter().filter(|one| one.event != "acl").filter_map(|one| one.object.as_deref()?.split_once(':'));
        let names: Vec<&str> = names.map(|(_, name)| name).take(NAMED).collect();
        let mut words = format!("{} {what}", Thousands(some.len() as u64));
        if !names.is_empty() {
            words.push_str(&format!(": {}", names.join(", ")));
        }
        if let (more @ 1.., false) = (some.len().saturating_sub(names.len()), names.is_empty()) {
            words.push_str(&format!(" and {} more", Thousands(more as u64)));
        }
        told.push(Happening { words, object: None, ..first.clone() });
    }
    told
}

/// Collapses consecutive identical events.
fn repeated(happened: Vec<Happening>) -> Vec<Happening> {
    let is_same = |a: &Happening, b: &Happening| a.event == b.event && a.object == b.object && a.words == b.words;
    let once = |same: &[Happening]| {
        let (first, last) = (same.first()?.clone(), same.last()?.time);
        let again = match same.len() {
            1 => String::new(),
            times => format!(" ({} times, until {})", Thousands(times as u64), Clock(last)),
        };
        Some(Happening { words: first.words + &again, ..first })
    };
    happened.chunk_by(is_same).filter_map(once).collect()
}

/// Merges the same event on several nodes: `brokers 1, 2 and 3 up`.
fn nodes_together(happened: Vec<Happening>) -> Vec<Happening> {
    /// How many lines to search back.
    const BACK: usize = 20;
    /// A line and, for node events, the node kind, the merged ids and the text they share.
    struct Line {
        one: Happening,
        of: Option<(String, Vec<i32>, String)>,
    }
    let mut lines: Vec<Line> = Vec::new();
    for one in happened {
        let of = one.object.as_deref().and_then(|object| {
            let (kind, id) =
                object.split_once(':').filter(|(kind, _)| matches!(*kind, "broker" | "controller" | "voter"))?;
            let rest = one.words.strip_prefix(&format!("{kind} {id}"))?;
            // A count of partitions belongs to one node.
            (!rest.contains("partition")).then_some(())?;
            Some((kind.to_owned(), vec![id.parse().ok()?], rest.to_owned()))
        });
        let is_recent = |line: &&mut Line| one.time.0.saturating_sub(line.one.time.0) <= TOGETHER;
        let mut recent = lines.iter_mut().rev().take(BACK).take_while(is_recent);
        let same = of.as_ref().and_then(|(kind, ids, rest)| {
            let known =
                recent.find_map(|line| line.of.as_mut().filter(|known| known.0 == *kind && known.2 == *rest))?;
            known.1.extend(ids);
            Some(())
        });
        if same.is_none() {
            lines.push(Line { one, of });
        }
    }
    let told = lines.into_iter().map(|Line { one, of }| match of {
        Some((kind, mut ids, rest)) if ids.len() > 1 => {
            ids.sort_unstable();
            ids.dedup();
            let names: Vec<String> = ids.iter().map(i32::to_string).collect();
            Happening { words: format!("{kind}s {}{rest}", listed(&names)), object: None, ..one }
        }
        _ => one,
    });
    told.collect()
}

//! Resolves the name of an object as a person types it, for every command that takes one.

use super::{HistoryBounds, ObjectEvent, ObjectEventKind, ObjectHistory};
use crate::base::text::{HumanTime, Rfc3339};
use crate::image::Image;
use crate::image::rewind::{Key, longest_log, removals_of_unknown};
use crate::log::Log;
use crate::model::nodes::EventTime;
use crate::model::{Id, RecordSubject};
use crate::model::{Kind, NameHint, Selector, suggest_names};
use crate::record::Text;
use std::str::FromStr;
use std::sync::Arc;

/// An object as it was typed.
#[derive(Clone, Debug)]
pub(crate) struct ObjectName {
    pub(crate) text: String,
    pub(crate) selector: Selector,
}

impl FromStr for ObjectName {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Ok(Self { text: text.to_owned(), selector: text.parse()? })
    }
}

/// The object that a name stands for, and what the files know of it.
#[derive(Clone, Debug)]
pub(crate) struct ResolvedName {
    /// With its kind, if a bare word turned out to name an object.
    pub(crate) name: ObjectName,
    pub(crate) presence: Presence,
}

/// Whether a state has an object, and if not, why.
#[derive(Clone, Debug)]
pub(crate) enum Presence {
    Exists,
    Removed(Milestone),
    CreatedLater(Milestone),
    /// Records mention it, but none shows when it existed.
    Mentioned,
    NeverMentioned(Option<NameHint>),
    /// The state lacks records, which may have created it.
    Unknown(Option<NameHint>),
}

/// The creation or the removal of an object.
#[derive(Clone, Debug)]
pub(crate) struct Milestone {
    kind: Kind,
    /// `topic orders`, unescaped.
    object: String,
    pub(crate) time: EventTime,
}

impl ObjectName {
    /// What it may mean, the likeliest first. A bare word is a topic, or else a partition such as
    /// `orders-0`, or else a broker or controller.
    pub(crate) fn readings(&self) -> Vec<Self> {
        if !self.is_bare_word() {
            return vec![self.clone()];
        }

        let mut kinds = vec![Kind::Topic, Kind::Partition];
        if self.text.parse::<u32>().is_ok() {
            kinds.extend([Kind::Broker, Kind::Controller]);
        }
        kinds.iter().filter_map(|kind| format!("{kind}:{}", self.text).parse().ok()).collect()
    }

    /// Whether it was typed without a kind.
    pub(crate) fn is_bare_word(&self) -> bool {
        matches!(&self.selector, Selector::Named(Kind::Topic, name) if **name == *self.text)
    }

    fn may_be_nameless_topic(&self, image: &Image) -> bool {
        let Some(unknowns) = image.unknowns() else { return false };
        let may_match = |id| {
            let Some(name) = unknowns.topic_name(id) else { return true };
            let topic = Some(Text::new(name.as_bytes()));
            self.selector.matches(&RecordSubject { topic, ..RecordSubject::of(Id::Topic(id)) })
        };
        self.selector.can_match(Kind::Partition) && unknowns.topics().any(may_match)
    }

    /// Looks it up in `image`. Only if that lacks it, the whole log is searched, including the
    /// part after the image.
    pub(crate) fn resolve(&self, image: &Image) -> ResolvedName {
        let mut readings = self.readings();
        if let Some(name) = readings.iter().find(|name| name.selector.exists_in(image)) {
            return ResolvedName { name: name.clone(), presence: Presence::Exists };
        }

        // The partitions that a wildcard matches belong to topics that it matches too.
        if !self.selector.names_specific_objects() {
            readings.truncate(1);
        }
        let log = longest_log(image.log(), None);
        let mut former_topics = Vec::new();
        for name in readings {
            let mentions = Mentions::find(&name.selector, &log);
            if mentions.has_any {
                let mut presence = mentions.presence_in(image);
                // An earlier topic of that name may be known only by its ID.
                if matches!(presence, Presence::CreatedLater(_) | Presence::Mentioned)
                    && name.may_be_nameless_topic(image)
                {
                    presence = Presence::Unknown(None);
                }
                return ResolvedName { name, presence };
            }
            former_topics = mentions.topic_names;
        }

        let hint = suggest_names(&self.selector, image, &former_topics);
        let presence = if image.is_incomplete() || self.may_be_nameless_topic(image) {
            Presence::Unknown(hint)
        } else {
            Presence::NeverMentioned(hint)
        };
        ResolvedName { name: self.clone(), presence }
    }
}

/// Whether any record is about the object, which may have been deleted since.
pub(crate) fn is_mentioned_in_log(selector: &Selector, log: &Arc<Log>) -> bool {
    Mentions::find(selector, log).has_any
}

/// What a log has about the objects of a selector.
#[derive(Default)]
struct Mentions {
    has_any: bool,
    /// In log order, like `removals`.
    creations: Vec<Milestone>,
    removals: Vec<Milestone>,
    /// Of all topics in the log, selected or not.
    topic_names: Vec<String>,
}

impl Mentions {
    fn find(selector: &Selector, log: &Arc<Log>) -> Self {
        let mut mentions = Self::default();
        let sink = |event: &ObjectEvent<'_>| mentions.add(event, selector);
        let history = ObjectHistory::new(log, selector.clone(), HistoryBounds::default(), sink);
        let Some((_, history)) = history.skip_unselected_partitions().read(log, &()) else {
            return Self::default();
        };
        let has_events = history.seen_event_count() > 0;
        let names = history.topic_names().iter().map(|(_, name)| name.to_str().into_owned());
        let topic_names = names.collect();
        drop(history);

        mentions.topic_names = topic_names;
        // Offsets repeat after a reset, so a former log does not date anything here.
        mentions.has_any =
            has_events || log.former().is_some_and(|it| is_mentioned_in_log(selector, &it.log));
        mentions
    }

    fn add(&mut self, event: &ObjectEvent<'_>, selector: &Selector) {
        let Some((kind, origin)) = event.subject.kind.zip(event.origin.as_ref()) else { return };
        // A topic does not come and go with its configs, nor a broker.
        if !selector.targets_directly(kind) {
            return;
        }

        let milestones = match event.kind {
            ObjectEventKind::Created | ObjectEventKind::Migrated => &mut self.creations,
            ObjectEventKind::Removed => &mut self.removals,
            _ => return,
        };
        let object = event.subject.describe();
        milestones.push(Milestone { kind, object, time: EventTime::from(origin) });
    }

    fn presence_in(self, image: &Image) -> Presence {
        let now = image.provenance().offset;
        if let Some(removal) = self.removals.into_iter().rfind(|it| it.time.offset <= now) {
            return Presence::Removed(removal);
        }
        if let Some(creation) = self.creations.into_iter().find(|it| it.time.offset > now) {
            return Presence::CreatedLater(creation);
        }
        if image.is_incomplete() { Presence::Unknown(None) } else { Presence::Mentioned }
    }
}

impl ResolvedName {
    /// Whether it names a topic, partition or node that never existed, as far as complete files
    /// show. No command takes that for an empty answer.
    pub(crate) fn is_mistake(&self) -> bool {
        matches!(self.presence, Presence::NeverMentioned(_))
            && self.name.selector.names_topic_or_node()
    }

    /// Why an answer about the object is empty, as an unescaped clause.
    pub(crate) fn describe_absence(&self) -> String {
        let text = &self.name.text;
        match &self.presence {
            Presence::Exists => format!("there is nothing to show for '{text}'"),
            Presence::Removed(Milestone { kind, object, time }) => {
                let verb = match kind {
                    Kind::Topic | Kind::Partition => "deleted",
                    Kind::Broker | Kind::Controller => "unregistered",
                    _ => "removed",
                };
                format!("{object} was {verb} {time} (offset {})", time.offset)
            }
            Presence::CreatedLater(Milestone { object, time, .. }) => {
                format!("{object} does not exist yet; it appears {time} (offset {})", time.offset)
            }
            Presence::Mentioned => format!("'{text}' is not in this state, but records mention it"),
            Presence::NeverMentioned(_) => match &self.name.selector {
                _ if self.name.is_bare_word() => {
                    format!("no topic, partition or node in these files matches '{text}'")
                }
                Selector::Named(Kind::Config, _) => {
                    format!("no dynamic config in these files matches '{text}'")
                }
                _ => format!("nothing in these files matches '{text}'"),
            },
            Presence::Unknown(_) => {
                format!("'{text}' is not in the records that were read, but it may exist")
            }
        }
    }

    /// What to try next, as an unescaped clause. `log` is the one that was searched.
    pub(crate) fn help(&self, log: &Log) -> Option<String> {
        let mut clauses = Vec::from_iter(self.describe_possible_deletions(log));
        clauses.extend(self.next_step(log));
        (!clauses.is_empty()).then(|| clauses.join("; "))
    }

    /// Whether it may be the name of a topic of which `log` has only the ID and the deletion.
    pub(crate) fn may_be_deleted_topic(&self, log: &Log) -> bool {
        self.describe_possible_deletions(log).is_some()
    }

    fn describe_possible_deletions(&self, log: &Log) -> Option<String> {
        let is_missing = matches!(
            self.presence,
            Presence::Mentioned | Presence::NeverMentioned(_) | Presence::Unknown(_)
        );
        if !is_missing || !self.name.selector.can_match(Kind::Partition) {
            return None;
        }
        describe_nameless_deletions(log)
    }

    /// [`Self::describe_absence`] and [`Self::help`] as one text.
    pub(crate) fn describe_with_help(&self, log: &Log) -> String {
        match self.help(log) {
            Some(help) => format!("{}; {help}", self.describe_absence()),
            None => self.describe_absence(),
        }
    }

    fn next_step(&self, log: &Log) -> Option<String> {
        match &self.presence {
            Presence::Exists => None,
            Presence::Removed(Milestone { time, .. }) => {
                let before = match time.after {
                    Some(gap_start) => Rfc3339(gap_start).to_string(),
                    None => time.offset.plus(-1).to_string(),
                };
                Some(format!("add --at {before} to see it as it was"))
            }
            Presence::CreatedLater(_) => None,
            Presence::Mentioned => Some("`kraftlens records` shows these records".to_owned()),
            Presence::NeverMentioned(Some(hint)) | Presence::Unknown(Some(hint)) => {
                Some(hint.to_string())
            }
            Presence::NeverMentioned(None) | Presence::Unknown(None) => {
                let is_about_topic = self.name.selector.can_match(Kind::Partition);
                (is_about_topic && has_unnamed_topics(log)).then(|| UNNAMED_TOPICS_HELP.to_owned())
            }
        }
    }
}

/// A topic that is older than the files and was deleted in them has left only its ID.
fn describe_nameless_deletions(log: &Log) -> Option<String> {
    let history = longest_log(&Arc::new(log.clone()), None);
    let deletions = removals_of_unknown(&history, Key::is_topic);
    let time = HumanTime(deletions.last()?.time);
    Some(match deletions.len() {
        1 => format!("a topic of unknown name was deleted at {time}"),
        count => format!("{count} topics of unknown name were deleted, the last at {time}"),
    })
}

const UNNAMED_TOPICS_HELP: &str = "a topic that is older than these records appears in them only \
    by its ID; pass the directory with its snapshot, or use topic:ID";

/// Whether the log begins after offset 0, without a snapshot that has the names of its topics.
// Kafka: only TopicRecord has both. PartitionChangeRecord and RemoveTopicRecord have the ID.
fn has_unnamed_topics(log: &Log) -> bool {
    log.snapshot().is_none() && log.batches().next().is_some_and(|it| it.header.base_offset.0 > 0)
}

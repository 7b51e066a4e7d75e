//! Says in words what a match is, and where it leads.

use super::matching::{Fit, Match};
use super::names::{Absence, LoggedNames, Meaning, Name};
use crate::base::ids::Offset;
use crate::base::text::{Thousands, counted, humanize_config_value};
use crate::image::{Image, Topic};
use crate::model::{Id, Kind, KnownSubjects};
use crate::query::table::quote_value;
use crate::render::records::{record_type_label, with_record};
use crate::render::subject::{Subject, find_named_nodes};
use crate::render::time_axis::short_event_time;
use crate::tui::data::context::Context;
use crate::tui::views::overview::describe_broker_state;
use crate::tui::views::records::record_at_or_after;
use crate::tui::views::{ScreenId, Target};

/// A line of the menu: `topic  invoices  deleted at 15:36:19`. Texts are raw.
#[derive(Clone, Debug)]
pub(crate) struct Suggestion {
    pub(crate) noun: &'static str,
    pub(crate) name: String,
    pub(crate) about: String,
    /// None for the row that runs the line as it was typed.
    pub(crate) target: Option<Target>,
    /// Whether the full name of an object was typed, so that nothing can fit better.
    pub(crate) is_exact: bool,
}

impl Suggestion {
    pub(super) fn new(noun: &'static str, name: &str, about: &str, target: Target) -> Self {
        Self {
            noun,
            name: name.to_owned(),
            about: about.to_owned(),
            target: Some(target),
            is_exact: false,
        }
    }

    /// `all` are the matches that are listed with it.
    pub(super) fn from_match(found: &Match, all: &[Match], ctx: &Context) -> Self {
        let name = &found.name;
        let (about, target) = match found.absence {
            None => (describe(name, ctx), target(name, ctx)),
            Some(absence) => {
                (describe_absent(name, absence, ctx), absent_target(name, absence, all))
            }
        };
        let is_object =
            !matches!(name.meaning, Meaning::TreeNode(_) | Meaning::AclResource | Meaning::AclHost);
        let is_exact = is_object && found.fit == Fit::Exact;
        Self {
            noun: name.meaning.noun(),
            name: name.text.clone(),
            about,
            target: Some(target),
            is_exact,
        }
    }

    /// What `cat` would show for a text such as `config:TOPIC:orders`, which is not the plain name
    /// of anything.
    pub(super) fn for_object_name(text: &str, logged: &LoggedNames, ctx: &Context) -> Option<Self> {
        let nodes = find_named_nodes(&ctx.tree(), text);
        let Some(first) = nodes.first() else { return Self::for_former_partition(text, logged) };

        let noun = first.object_id().map_or("path", |id| id.kind().name());
        let about = match nodes.len() {
            1 => "open it".to_owned(),
            count => format!("list all {}", Thousands(count as u64)),
        };
        let target = Target::PathOrSelector(text.to_owned());
        Some(Self { is_exact: true, ..Self::new(noun, text, &about, target) })
    }

    /// The log is searched only for the names of topics, and not for those of their partitions.
    fn for_former_partition(text: &str, logged: &LoggedNames) -> Option<Self> {
        let subject = Subject::parse(&format!("partition:{text}"))?;
        let Subject::Partition(topic, _) = &subject else { return None };
        if !logged.has_removed_topic(topic) {
            return None;
        }
        Some(Self::new("partition", text, "its topic was deleted", Target::Page(subject)))
    }

    /// The record at an offset, or the next one.
    pub(super) fn for_record(offset: Offset, ctx: &Context) -> Option<Self> {
        let image = ctx.state.image();
        if image.log().is_in_series() && offset < image.log().first_applied_offset() {
            let name = format!("offset {offset}");
            let target = Target::RecordAtOffset(offset);
            return Some(Self::new("record", &name, "in an earlier state", target));
        }

        let reference = record_at_or_after(image.log(), offset)?;
        with_record(image.log(), reference, &KnownSubjects::from_image(image), |record| {
            let name = format!("offset {}", record.origin_offset());
            let about = format!("{} {}", record_type_label(record), record.subject().name());
            Self::new("record", &name, &about, Target::Record(reference))
        })
    }
}

fn describe(name: &Name, ctx: &Context) -> String {
    match &name.meaning {
        Meaning::Object(id) | Meaning::Uuid { object: id @ Id::Acl(_), .. } => {
            describe_object(id, ctx)
        }
        Meaning::Host(id) => format!("an address of {}", id.describe(None)),
        Meaning::Uuid { object, topic: Some(topic) } => {
            format!("the ID of {}", object.describe(Some(topic)))
        }
        Meaning::Uuid { object: Id::Topic(_), topic: None } => "name unknown".to_owned(),
        Meaning::Uuid { object, topic: None } => {
            format!("the ID of a process or directory of {}", object.describe(None))
        }
        Meaning::Principal => "its logins, quotas and rights".to_owned(),
        Meaning::Rack => "the brokers in this rack".to_owned(),
        Meaning::ClusterId => "the ID of this cluster".to_owned(),
        Meaning::BrokerConfigKey => "its value on each broker".to_owned(),
        Meaning::DynamicConfigKey => "everywhere that it is set".to_owned(),
        Meaning::AclResource => "the ACLs that name this resource".to_owned(),
        Meaning::AclHost => "the ACLs for this client address".to_owned(),
        Meaning::TreeNode(node) if node.is_directory() => "a directory of the tree".to_owned(),
        Meaning::TreeNode(node) => ctx.tree().annotation(node).text,
    }
}

fn describe_object(id: &Id, ctx: &Context) -> String {
    let image = ctx.state.image();
    let tree = ctx.tree();
    let annotation = tree.annotation(&tree.node_for_object(id.clone())).text;

    match id {
        Id::Topic(id) => {
            image.topics().by_id(*id).map_or(annotation, |topic| describe_topic(topic, image))
        }
        Id::Broker(id) => {
            let broker = image.cluster().brokers().get(id);
            broker.map_or(annotation, |broker| describe_broker_state(broker, ctx).1)
        }
        Id::Controller(_) if annotation.is_empty() => "its role and history".to_owned(),
        Id::Config(_, key) | Id::Quota(_, key) => {
            format!("set to {}", humanize_config_value(key, &annotation).unwrap_or(annotation))
        }
        Id::Feature(_) => format!("level {annotation}"),
        _ => annotation,
    }
}

fn describe_topic(topic: &Topic, image: &Image) -> String {
    let all = counted(Thousands(topic.partitions().len() as u64), "partition", "partitions");
    match topic
        .partitions()
        .iter()
        .filter(|it| image.is_known_to_be_offline(topic.id(), it))
        .count()
    {
        0 => all,
        offline => format!("{all}, {} offline", Thousands(offline as u64)),
    }
}

fn describe_absent(name: &Name, absence: Absence, ctx: &Context) -> String {
    let (Absence::AddedLater(point) | Absence::Removed(point)) = absence;
    let time = short_event_time(point, ctx.time_with_obvious_date());
    // A change in a gap has two times, and its own preposition.
    let at_time = if point.is_exact { format!("at {time}") } else { time.clone() };
    let when = match (absence, &name.meaning) {
        (Absence::AddedLater(_), _) => format!("added later, {at_time}"),
        (_, Meaning::Object(Id::Broker(_) | Id::Controller(_))) => {
            format!("unregistered {at_time}")
        }
        (_, Meaning::Object(_) | Meaning::Uuid { object: Id::Topic(_) | Id::Acl(_), .. }) => {
            format!("deleted {at_time}")
        }
        _ if point.is_exact => format!("in use until {time}"),
        _ => format!("removed {time}"),
    };

    match name.meaning {
        Meaning::Uuid { object: Id::Acl(_), .. } => when,
        Meaning::Host(_) | Meaning::Uuid { .. } => format!("{}, {when}", describe(name, ctx)),
        _ => when,
    }
}

fn target(name: &Name, ctx: &Context) -> Target {
    let text = &name.text;
    match &name.meaning {
        Meaning::Object(id) | Meaning::Host(id) | Meaning::Uuid { object: id, .. } => {
            Target::Node(ctx.tree().node_for_object(id.clone()))
        }
        Meaning::Principal => user_page(text),
        Meaning::Rack => rows_with(Kind::Broker, "rack", "Rack", text),
        Meaning::ClusterId => Target::Screen(ScreenId::Overview),
        Meaning::BrokerConfigKey => Target::BrokerConfig(text.clone()),
        Meaning::DynamicConfigKey => rows_with(Kind::Config, "name", "Config", text),
        Meaning::AclResource => rows_with(Kind::Acl, "resourceName", "ACLs on", text),
        Meaning::AclHost => rows_with(Kind::Acl, "host", "ACLs for", text),
        Meaning::TreeNode(node) => Target::Node(node.clone()),
    }
}

/// The page of what was deleted, if it has one. Otherwise the event that added or removed the name.
fn absent_target(name: &Name, absence: Absence, all: &[Match]) -> Target {
    let removal = match absence {
        Absence::AddedLater(point) => return Target::TimelineEvent(point.offset),
        Absence::Removed(point) => point,
    };

    // A topic that was created again needs its id.
    let is_ambiguous = all.iter().any(|Match { name: other, .. }| {
        other != name && other.text == name.text && other.meaning.noun() == name.meaning.noun()
    });
    match &name.meaning {
        Meaning::Object(Id::Topic(_)) if !is_ambiguous => {
            Target::Page(Subject::Topic(name.text.as_str().into()))
        }
        Meaning::Principal => user_page(&name.text),
        Meaning::Object(id) | Meaning::Host(id) | Meaning::Uuid { object: id, .. }
            if matches!(id, Id::Topic(_) | Id::Broker(_) | Id::Controller(_)) =>
        {
            Target::PathOrSelector(format!("{}:{}", id.kind().name(), id.name(None)))
        }
        _ => Target::TimelineEvent(removal.offset),
    }
}

fn user_page(principal: &str) -> Target {
    Target::Page(Subject::User(principal.into()))
}

fn rows_with(kind: Kind, column: &str, title: &str, value: &str) -> Target {
    let condition = format!("{column} = {}", quote_value(value));
    Target::Table { kind, title: format!("{title} {value}"), condition }
}

//! The text and the color of a cell, and how badly off the object of a row is.

use super::is_quantity;
use crate::answers::partition::Troubles;
use crate::base::problem::Severity;
use crate::base::text::humanize_config_value;
use crate::image::{BrokerState, Image, Partition};
use crate::model::nodes::BrokerPhase;
use crate::model::{Field, Id, Object, ObjectData, Value, ValueFormat, ValueWriter};
use crate::query::table::Table;
use crate::render::subject::{LeaderBalance, Subject};
use crate::tui::data::context::Context;
use crate::tui::theme;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

/// The state of an object, in the order in which rows are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Health {
    /// A partition without a leader, a topic with one, or a fenced broker.
    Down,
    UnderMinIsr,
    /// Out of sync, or shutting down.
    Degraded,
    Fine,
}

/// An object that an error names is as badly off as one that is down.
pub(super) fn health_with_problems<'a>(
    object: &Object<'a>,
    table: &Table<'a>,
    ctx: &Context,
) -> Health {
    let subject = match object.data() {
        ObjectData::Topic(topic) => Subject::Topic(topic.name().clone()),
        ObjectData::Partition(Some(topic), it) => Subject::Partition(topic.name().clone(), it.id()),
        ObjectData::Broker(broker) => Subject::Broker(broker.id),
        _ => return Health::Fine,
    };
    match ctx.subject_mark(subject).map(|mark| mark.severity) {
        Some(Severity::Error) => Health::Down,
        Some(_) => health(object, table).min(Health::Degraded),
        None => health(object, table),
    }
}

fn health<'a>(object: &Object<'a>, table: &Table<'a>) -> Health {
    let partitions: &[Partition] = match object.data() {
        ObjectData::Topic(topic) => topic.partitions(),
        ObjectData::Partition(_, partition) => std::slice::from_ref(partition),
        ObjectData::Broker(broker) => {
            return match BrokerPhase::if_known(broker, table.derived().state().image()) {
                Some(BrokerPhase::Up) | None => Health::Fine,
                Some(BrokerPhase::ShuttingDown) => Health::Degraded,
                Some(_) => Health::Down,
            };
        }
        _ => return Health::Fine,
    };

    match Troubles::count(object.topic(), partitions, table.derived()) {
        Troubles { offline: 1.., .. } => Health::Down,
        Troubles { under_min_isr: 1.., .. } => Health::UnderMinIsr,
        Troubles { under_replicated: 1.., .. } => Health::Degraded,
        _ => Health::Fine,
    }
}

pub(super) fn cell<'a>(
    field: &Field,
    object: &Object<'a>,
    table: &Table<'a>,
    ctx: &Context,
) -> Line<'static> {
    let is_running = !ctx.is_cluster_stopped();
    if is_running
        && field.name == "replicas"
        && let Value::List(ids) = table.comparable_value(field, object)
        && !ids.is_empty()
    {
        return styled_broker_ids(&ids, ctx.state.image());
    }

    let mut text = String::new();
    let mut writer = ValueWriter::new(&mut text, ValueFormat::Cell, table.reveal_secrets);
    field.write(object, Some(table.derived()), &mut writer);

    if let ObjectData::Broker(broker) = object.data()
        && field.name == "state"
        && broker.state() == BrokerState::Active
        && ctx.is_state_outdated()
    {
        return Line::raw(format!("last seen {text}"));
    }
    // The directory is the same for most files, and the name is what tells them apart.
    if field.name == "path"
        && let Some((_, name)) = text.rsplit_once('/')
    {
        return Line::raw(name.to_owned());
    }
    if let Some(amount) = value_with_unit(field, object.id(), &text) {
        return Span::raw(amount) + Span::styled(format!(" ({text})"), theme::DIM);
    }

    let value = field.value(object, Some(table.derived()));
    let is_zero = value.as_i64() == Some(0);
    let is_nothing = is_zero || matches!(value, Value::Bool(false));
    let style = match field.name {
        _ if value == Value::Unknown => theme::DIM,
        "leader" if is_running && object.partition().is_some_and(Partition::is_offline) => {
            return Span::styled("none", theme::ERROR).into();
        }
        _ if value.is_empty() => theme::DIM,
        _ if !is_running => theme::TEXT,
        "offline" | "underMinIsr" if !is_nothing => theme::ERROR,
        "underReplicated" if !is_nothing => theme::WARNING,
        "leads" if has_uneven_load(object, table) => theme::WARNING,
        "isr" | "state" => health(object, table).style(),
        _ => theme::TEXT,
    };
    let line = Line::from(Span::styled(text, style));
    if is_zero && is_quantity(field) { line.style(theme::DIM) } else { line }
}

/// Whether it is a broker that the overview names for leading too much or too little.
fn has_uneven_load(object: &Object<'_>, table: &Table<'_>) -> bool {
    let ObjectData::Broker(broker) = object.data() else { return false };
    let leader_count = table.derived().broker_load(broker.id).leader_count;
    broker.state() == BrokerState::Active
        && LeaderBalance::new(table.derived()).is_outlier(leader_count)
}

impl Health {
    fn style(self) -> Style {
        match self {
            Self::Down | Self::UnderMinIsr => theme::ERROR,
            Self::Degraded => theme::WARNING,
            Self::Fine => theme::TEXT,
        }
    }
}

/// `7 days`, for the value of a config or quota whose key implies a unit.
fn value_with_unit(field: &Field, id: &Id, text: &str) -> Option<String> {
    match id {
        Id::Config(_, key)
        | Id::StaticConfig(_, key)
        | Id::EffectiveConfig(_, key)
        | Id::Quota(_, key)
            if ["value", "default"].contains(&field.name) =>
        {
            humanize_config_value(key, text)
        }
        _ => None,
    }
}

/// `1,2,3`, with the brokers that are down struck out.
fn styled_broker_ids(ids: &[Value], image: &Image) -> Line<'static> {
    let may_be_up = |id: &Value| {
        let Some(id) = id.as_i64().and_then(|id| id.try_into().ok()) else { return false };
        match image.cluster().brokers().get(&id) {
            Some(broker) => !image.is_known_to_be_fenced(broker),
            None => image.unknowns().is_some_and(|it| it.object(&Id::Broker(id)).is_some()),
        }
    };
    let spans = ids.iter().flat_map(|id| {
        [
            Span::raw(","),
            Span::styled(
                id.to_line(),
                if may_be_up(id) { theme::TEXT } else { theme::BROKER_DOWN },
            ),
        ]
    });
    spans.skip(1).collect()
}

//! The first screen: the verdict, and panels that each lead to a view with more.

use super::list_view::{ListRow, ListView, Listing};
use super::nodes::{broker_grid, error_cell, error_column};
use super::table::TableView;
use super::{
    ScreenId, Target, View, controllers, missing, problems, render_bar, round_duration, timeline,
};
use crate::answers::partition::Troubles;
use crate::base::sort::sort_by_key;
use crate::base::text::{Thousands, counted};
use crate::history::{BrokerPhase, IntervalKind};
use crate::image::{Broker, FieldSet, Image, Needs, Topic};
use crate::model::{DerivedState, Id, Kind, Value};
use crate::query::tree::{Node, TopicsBy, metadata_version_name};
use crate::render::subject::{LeaderBalance, Subject};
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::CopyItem;
use crate::tui::task::TaskProgress;
use crate::tui::theme::{self, Status};
use crate::tui::widgets::grid::Column;
use std::cmp::Reverse;

pub(crate) const BROKERS_PANEL: usize = 0;
/// It has the focus at first.
pub(crate) const PROBLEMS_PANEL: usize = 2;
pub(crate) const TOPICS_PANEL: usize = 5;
const MAX_BROKER_LANES: usize = 6;
const MIN_VISIBLE_BROKERS: usize = 3;
const MAX_TOPICS: usize = 100;
const BAR_WIDTH: usize = 10;

/// The panels, in the order of `layout::Panel`.
pub(super) fn open(ctx: &Context) -> Vec<Box<dyn View>> {
    vec![
        broker_grid::open_if_many(ctx).unwrap_or_else(open_brokers),
        controllers::open(true),
        problems::open(),
        open_cluster_facts(),
        timeline::open_latest_events(),
        open_topics(),
        timeline::open_timeline_strip(MAX_BROKER_LANES),
    ]
}

fn open_brokers() -> Box<dyn View> {
    let mut columns = vec![
        Column::name("id"),
        Column::whole("state").with_status_color(),
        error_column(),
        Column::number("leaders"),
    ];
    columns.extend([Column::bar(), Column::text("rack")]);
    ListView::open("Brokers", columns, &[], list_brokers)
        .accepting_unknowns()
        .with_conditions_on(TableView::new(Kind::Broker))
}

fn open_topics() -> Box<dyn View> {
    let columns = [Column::name("topic"), Column::text("state").with_status_color()];
    ListView::open("Topics", columns.map(Column::with_hidden_title).into(), &[], list_topics)
        .accepting_unknowns()
        .with_conditions_on(TableView::new(Kind::Topic))
}

fn open_cluster_facts() -> Box<dyn View> {
    let columns = [Column::name("name"), Column::text("value")];
    ListView::open(
        "Cluster",
        columns.map(Column::with_hidden_title).into(),
        &[],
        list_cluster_facts,
    )
    .accepting_unknowns()
}

/// Each broker's state and share of the leaders.
fn list_brokers(ctx: &Context, _: bool, _: &TaskProgress) -> Option<Listing> {
    Some(ctx.with_state_alone(|derived| broker_listing(derived, ctx)))
}

fn broker_listing(derived: &DerivedState<'_>, ctx: &Context) -> Listing {
    let image = ctx.state.image();
    let brokers = image.cluster().brokers();
    let balance = LeaderBalance::new(derived);

    let mut rows = Vec::new();
    for broker in brokers.values() {
        let rack = describe_rack(broker, image);
        let (status, state) = describe_broker_state(broker, ctx);
        let leader_count = derived.broker_load(broker.id).leader_count;
        let mark = ctx.subject_mark(Subject::Broker(broker.id));
        let cells = [
            broker.id.to_string(),
            state,
            error_cell(status, mark),
            balance.describe_count(leader_count),
            render_bar(leader_count as usize, balance.max as usize, BAR_WIDTH),
            rack.clone().unwrap_or_else(|| "-".to_owned()),
        ];
        let marked = status.with_mark(mark);
        let bar_style = match status {
            _ if marked == Status::Error => theme::TEXT,
            Status::Good if balance.is_outlier(leader_count) => theme::WARNING,
            Status::Good => theme::GOOD,
            _ => theme::TEXT,
        };
        let mut row = ListRow::new(marked, cells)
            .with_cell_style(4, bar_style)
            .with_saved_value(3, balance.value_of_count(leader_count));
        if leader_count == 0 {
            row = row.with_cell_style(3, theme::DIM);
        }
        if rack.is_none() {
            row = row.with_saved_value(5, Value::Null);
        }
        rows.push(row.with_page(Subject::Broker(broker.id), ctx));
    }

    for id in unknown_brokers(image) {
        rows.push(
            ListRow::new(Status::LastSeen, [&id.to_string(), "unknown"])
                .with_page(Subject::Broker(id), ctx),
        );
    }
    for (id, mark) in missing::brokers(ctx) {
        rows.push(missing::row(mark, &[&id.to_string(), "unregistered", mark.label()]));
    }
    // The panel may have room for only a few rows.
    if rows.len() > MIN_VISIBLE_BROKERS {
        rows.sort_by_key(|row| row.grid_row.status != Status::Error);
    }

    let up = brokers.values().filter(|broker| !broker.fenced).count();
    let shows_only_count =
        ctx.is_cluster_stopped() || ctx.is_state_outdated() || up == brokers.len();
    let listing = Listing::new(rows, "No broker is registered.");
    let listing = if !ctx.knows(Needs::Health) {
        listing.with_summary(count_known_brokers(image))
    } else if !shows_only_count {
        listing.with_summary(qualify_count(format!("{up} of {} up", brokers.len()), ctx))
    } else if ctx.state.image().is_incomplete() {
        listing.with_summary(qualify_count(brokers.len().to_string(), ctx))
    } else {
        listing.with_count(brokers.len())
    };
    Listing { counts_with_clock: up < brokers.len(), keeps_worst_in_view: true, ..listing }
}

/// `?` if it is unknown.
pub(crate) fn describe_rack(broker: &Broker, image: &Image) -> Option<String> {
    match image.known_of_broker(broker).get(FieldSet::REGISTRATION) {
        Some(broker) => Some(image.broker_view(broker)?.registration.rack?.to_str().into_owned()),
        None => Some("?".to_owned()),
    }
}

/// The brokers of which nothing but the ID is known.
pub(crate) fn unknown_brokers(image: &Image) -> Vec<i32> {
    let ids = image.unknowns().into_iter().flat_map(|unknowns| unknowns.ids(Kind::Broker));
    ids.filter_map(|id| if let Id::Broker(id) = id { Some(id) } else { None }).collect()
}

/// `27 of 30 up, 2 unknown`, in a state that is only partly known.
pub(crate) fn count_known_brokers(image: &Image) -> String {
    let brokers = image.cluster().brokers();
    let phases: Vec<_> =
        brokers.values().filter_map(|it| BrokerPhase::if_known(it, image)).collect();
    let up = phases.iter().filter(|phase| **phase == BrokerPhase::Up).count();
    let total = brokers.len() + unknown_brokers(image).len();
    match total - phases.len() {
        0 => format!("{up} of {total} up"),
        unknown if unknown == total => format!("{total}, state unknown"),
        unknown if up == 0 => format!("{unknown} of {total} unknown"),
        unknown => format!("{up} of {total} up, {unknown} unknown"),
    }
}

/// `down 48m`. A time that only a snapshot gives is a lower bound.
pub(crate) fn describe_broker_state(broker: &Broker, ctx: &Context) -> (Status, String) {
    let Some(phase) = BrokerPhase::if_known(broker, ctx.state.image()) else {
        return (Status::LastSeen, "unknown".to_owned());
    };
    let label = phase.label().to_owned();
    match phase {
        BrokerPhase::Up if ctx.is_state_outdated() => (Status::LastSeen, "last seen up".to_owned()),
        BrokerPhase::Up => (Status::Good, label),
        _ if ctx.is_cluster_stopped() => (Status::Inactive, label),
        BrokerPhase::ShuttingDown | BrokerPhase::Starting => (Status::Warning, label),
        BrokerPhase::StoppedCleanly | BrokerPhase::Down => {
            (Status::Error, label + &describe_time_in_phase(broker, phase, ctx).unwrap_or_default())
        }
    }
}

/// ` 48m`, or ` > 48m`. `None` if it is unknown, or less than a second.
fn describe_time_in_phase(broker: &Broker, phase: BrokerPhase, ctx: &Context) -> Option<String> {
    // The history may reach back before the snapshot that the state is built on.
    let mut intervals = ctx.event_history.iter().flat_map(|it| it.cluster.intervals.iter().rev());
    let interval = intervals.find(|interval| {
        matches!(interval.kind, IntervalKind::Broker { id, .. } if id == broker.id)
            && interval.start.offset <= ctx.log_position.offset
    });
    let (since, is_bound) = match interval {
        Some(interval) => (interval.start.time, interval.began_before_log),
        None => {
            let origin = ctx.state.image().log().origin(phase.first_record(broker))?;
            (origin.time, origin.in_snapshot)
        }
    };

    let millis = ctx.present()?.0.saturating_sub(since.0);
    if since.0 < 0 || millis < 1000 {
        return None;
    }
    Some(format!(" {}{}", if is_bound { "> " } else { "" }, round_duration(millis)))
}

/// How badly off a topic is, and how large. The greatest is listed first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct TopicRank {
    status: Status,
    troubles: Troubles,
}

impl TopicRank {
    fn new(topic: &Topic, ctx: &Context) -> Self {
        let troubles = ctx.troubles(topic, topic.partitions());
        let mark = ctx.subject_mark(Subject::Topic(topic.name().clone()));
        Self { status: troubles.status().with_mark(mark), troubles }
    }
}

fn topic_row(topic: &Topic, rank: TopicRank, ctx: &Context) -> ListRow {
    let mut note = rank.troubles.describe();
    if let Some(mark) = ctx.subject_mark(Subject::Topic(topic.name().clone()))
        && rank.status > rank.troubles.status()
    {
        note = mark.label().to_owned();
    }
    let node = ctx.prefer_by_name_node(Node::Topic(TopicsBy::Id, topic.id()));
    let row = ListRow::new(rank.status, [&**topic.name(), &note]);
    row.with_node_details(node.clone()).with_target(Target::Node(node))
}

/// The topics in trouble, then the largest.
fn list_topics(ctx: &Context, _: bool, progress: &TaskProgress) -> Option<Listing> {
    let topics = ctx.state.image().topics();
    let mut ranked: Vec<(Reverse<TopicRank>, &Topic)> = Vec::with_capacity(topics.len());
    for topic in topics.iter() {
        progress.continue_unless_canceled()?;
        ranked.push((Reverse(TopicRank::new(topic, ctx)), topic));
    }
    if ranked.len() > MAX_TOPICS {
        ranked.select_nth_unstable_by_key(MAX_TOPICS, |(rank, topic)| (*rank, topic.name()));
        ranked.truncate(MAX_TOPICS);
    }
    sort_by_key(&mut ranked, |(rank, topic)| (*rank, topic.name()));

    let mut rows = Vec::new();
    for (name, mark) in missing::topics(ctx).take(MAX_TOPICS) {
        rows.push(missing::row(mark, &[name, missing::STATE]));
    }
    for (Reverse(rank), topic) in ranked {
        rows.push(topic_row(topic, rank, ctx));
    }
    rows.sort_by_key(|row| Reverse(row.grid_row.status));

    let partitions = counted(Thousands(topics.partition_count() as u64), "partition", "partitions");
    let summary = format!("{} with {partitions}", Thousands(topics.len() as u64));
    Some(Listing::new(rows, "No topics.").with_summary(qualify_count(summary, ctx)))
}

/// A count from a state that lacks records is not that of the cluster.
fn qualify_count(count: String, ctx: &Context) -> String {
    if ctx.state.image().is_incomplete() {
        count + " (incomplete)"
    } else if ctx.state.image().unknowns().is_some_and(|it| it.has_nameless_topic()) {
        format!("at least {count}")
    } else {
        count
    }
}

/// Which cluster it is, and what was read.
fn list_cluster_facts(ctx: &Context, _: bool, _: &TaskProgress) -> Option<Listing> {
    let image = ctx.state.image();
    let log = image.log();
    let level = image
        .features()
        .metadata_version()
        .map_or("unknown".into(), |(level, _)| metadata_version_name(level));
    let copies = ctx.input.copies_if_several.len();
    let copies = if copies > 1 {
        format!("{copies}; C opens the next")
    } else if log.is_in_series() {
        "from different times".to_owned()
    } else {
        "only this one".to_owned()
    };
    let fact = |label: &str, text: &str, screen| {
        ListRow::new(Status::Plain, [label, text])
            .with_cell_style(0, theme::DIM)
            .with_target(Target::Screen(screen))
    };

    let id = log.side_files().cluster_id();
    let offset = ctx.log_position.known_offset();
    let end = offset.map_or("offset unknown".to_owned(), |offset| format!("up to offset {offset}"));
    let mut rows = vec![
        fact("id", id.unwrap_or("unknown"), ScreenId::Files)
            .with_copy_items(Vec::from_iter(id.map(|id| CopyItem::new("ID", id)))),
        fact("version", &format!("metadata.version {level}"), ScreenId::Features)
            .with_copy_items(vec![CopyItem::new("version", &level)]),
        fact("read", &end, ScreenId::Files)
            .with_copy_items(Vec::from_iter(offset.map(|offset| CopyItem::new("offset", offset)))),
        fact("copies", &copies, ScreenId::Copies),
    ];
    if !ctx.has_log_history() {
        rows.push(fact("log", "no log, so no timeline", ScreenId::Files));
    }
    Some(Listing::new(rows, "").with_summary(""))
}

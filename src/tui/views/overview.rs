//! The first screen: the verdict, and panels that each lead to a view with more.

use super::list_view::{ListRow, ListView, Listing};
use super::nodes::broker_grid;
use super::{ScreenId, Target, View, controllers, problems, render_bar, round_duration, timeline};
use crate::base::sort::sort_by_key;
use crate::base::text::{Thousands, counted};
use crate::history::{BrokerPhase, IntervalKind};
use crate::image::{Broker, BrokerState, Topic};
use crate::model::DerivedState;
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
const MAX_TOPICS: usize = 100;
const BAR_WIDTH: usize = 10;

/// The panels, in the order that `layout::layout_overview` knows.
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
        Column::number("leaders"),
    ];
    columns.extend([Column::bar(), Column::text("rack")]);
    ListView::open("Brokers", columns, &[], list_brokers)
}

fn open_topics() -> Box<dyn View> {
    let columns = [Column::name("topic"), Column::text("state").with_status_color()];
    ListView::open("Topics", columns.map(Column::with_hidden_title).into(), &[], list_topics)
}

fn open_cluster_facts() -> Box<dyn View> {
    let columns = [Column::name("name"), Column::text("value")];
    ListView::open(
        "Cluster",
        columns.map(Column::with_hidden_title).into(),
        &[],
        list_cluster_facts,
    )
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
        let rack = image.broker_view(broker).and_then(|view| view.registration.rack);
        let (status, state) = describe_broker_state(broker, ctx);
        let leader_count = derived.broker_load(broker.id).leader_count;
        let cells = [
            broker.id.to_string(),
            state,
            Thousands(leader_count).to_string(),
            render_bar(leader_count as usize, balance.max as usize, BAR_WIDTH),
            rack.map_or("-".to_owned(), |rack| rack.to_str().into_owned()),
        ];
        let bar_style = match status {
            Status::Good if balance.is_outlier(leader_count) => theme::WARNING,
            Status::Good => theme::GOOD,
            _ => theme::TEXT,
        };
        let row = ListRow::new(status, cells).with_cell_style(3, bar_style);
        rows.push(row.with_page(Subject::Broker(broker.id), ctx));
    }

    let up = brokers.values().filter(|broker| !broker.fenced).count();
    let summary = if ctx.is_cluster_stopped() || up == brokers.len() {
        brokers.len().to_string()
    } else {
        format!("{up} of {} up", brokers.len())
    };
    let listing =
        Listing::new(rows, "No broker is registered.").with_summary(qualify_count(summary, ctx));
    Listing { counts_with_clock: up < brokers.len(), ..listing }
}

/// `down 48m`. A time that only a snapshot gives is a lower bound.
pub(crate) fn describe_broker_state(broker: &Broker, ctx: &Context) -> (Status, String) {
    match broker.state() {
        BrokerState::Active => (Status::Good, "up".to_owned()),
        _ if ctx.is_cluster_stopped() => (Status::Inactive, "stopped".to_owned()),
        BrokerState::ShuttingDown => (Status::Warning, "shutting down".to_owned()),
        BrokerState::Fenced | BrokerState::Unregistered => {
            let log = ctx.state.image().log();
            let offset = ctx.log_position.offset;
            // The history may reach back before the snapshot that the state is built on.
            let mut intervals =
                ctx.event_history.iter().flat_map(|events| events.intervals.iter().rev());
            let last_interval = intervals.find_map(|interval| match interval.kind {
                IntervalKind::Broker { id, state }
                    if id == broker.id && interval.start.offset <= offset =>
                {
                    Some((state, interval))
                }
                _ => None,
            });
            let since = match last_interval {
                Some((BrokerPhase::Starting, _)) => {
                    return (Status::Warning, "starting".to_owned());
                }
                Some((_, interval)) => Some((interval.start.time, interval.began_before_log)),
                None => log
                    .origin(broker.fenced_change_record)
                    .map(|origin| (origin.time, origin.in_snapshot)),
            };
            let since = since.filter(|(time, _)| time.0 >= 0).zip(ctx.present());
            let since =
                since.map(|((time, is_bound), now)| (now.0.saturating_sub(time.0), is_bound));
            let state = match since {
                Some((millis @ 1000.., is_bound)) => {
                    format!("down {}{}", if is_bound { "> " } else { "" }, round_duration(millis))
                }
                _ => "down".to_owned(),
            };
            (Status::Error, state)
        }
    }
}

/// The topics in trouble, then the largest.
fn list_topics(ctx: &Context, _: bool, progress: &TaskProgress) -> Option<Listing> {
    let topics = ctx.state.image().topics();
    let mut ranked: Vec<(Reverse<[usize; 3]>, &Topic)> = Vec::with_capacity(topics.len());
    for topic in topics.iter() {
        progress.continue_unless_canceled()?;

        let mut offline = 0;
        let mut lagging = 0;
        if !ctx.is_cluster_stopped() {
            for partition in topic.partitions().iter() {
                offline += usize::from(partition.is_offline());
                lagging += usize::from(partition.is_under_replicated());
            }
        }
        ranked.push((Reverse([offline, lagging, topic.partitions().len()]), topic));
    }
    if ranked.len() > MAX_TOPICS {
        ranked.select_nth_unstable_by_key(MAX_TOPICS, |(rank, topic)| (*rank, topic.name()));
        ranked.truncate(MAX_TOPICS);
    }
    sort_by_key(&mut ranked, |(rank, topic)| (*rank, topic.name()));
    let rows = ranked.into_iter().map(|(Reverse([offline, lagging, size]), topic)| {
        let count = |n: usize| Thousands(n as u64);
        let (status, note) = match (offline, lagging) {
            (0, 0) => (Status::Plain, counted(count(size), "partition", "partitions")),
            (0, _) => {
                (Status::Warning, format!("{} of {} under-replicated", count(lagging), count(size)))
            }
            _ => (Status::Error, format!("{} of {} offline", count(offline), count(size))),
        };
        let node = ctx.prefer_by_name_node(Node::Topic(TopicsBy::Id, topic.id()));
        let row = ListRow::new(status, [&**topic.name(), &note]);
        row.with_node_details(node.clone()).with_target(Target::Node(node))
    });
    let partitions = counted(Thousands(topics.partition_count() as u64), "partition", "partitions");
    let summary = format!("{} with {partitions}", Thousands(topics.len() as u64));
    Some(Listing::new(rows.collect(), "No topics.").with_summary(qualify_count(summary, ctx)))
}

/// A count from a state that lacks records is not that of the cluster.
fn qualify_count(count: String, ctx: &Context) -> String {
    if ctx.state.image().is_incomplete() { count + " (incomplete)" } else { count }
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
    let offset = ctx.log_position.offset.known();
    let end = offset.map_or("offset unknown".to_owned(), |offset| format!("up to offset {offset}"));
    let mut rows = vec![
        fact("id", id.unwrap_or("unknown"), ScreenId::Files)
            .with_copy_items(Vec::from_iter(id.map(|id| CopyItem::new("ID", id)))),
        fact("version", &format!("metadata.version {level}"), ScreenId::Features)
            .with_copy_items(vec![CopyItem::new("version", &level)]),
        fact("files", &end, ScreenId::Files)
            .with_copy_items(Vec::from_iter(offset.map(|offset| CopyItem::new("offset", offset)))),
        fact("copies", &copies, ScreenId::Copies),
    ];
    if !ctx.has_log_history() {
        rows.push(fact("log", "no log, so no timeline", ScreenId::Files));
    }
    Some(Listing::new(rows, "").with_summary(""))
}

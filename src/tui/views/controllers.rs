//! Present and former controllers: their role, since when, and which upgrades their registration
//! blocks.

use super::list_view::{ListRow, ListView, Listing};
use super::timeline::short_time;
use super::{Target, View};
use crate::base::text::Thousands;
use crate::model::Id;
use crate::model::nodes::{ControllerLifecycle, ControllerState, EventTime};
use crate::query::tree::Node;
use crate::render::{self, Page, Tone};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;

/// The brief list is for the overview: it has fewer columns, and Enter leads to the full one.
pub(crate) fn open(is_overview_panel: bool) -> Box<dyn View> {
    let mut columns =
        vec![Column::untruncated("id"), Column::untruncated("state"), Column::text("since")];
    let more: &[&str] = if is_overview_panel { &[""] } else { &["release", "upgrades"] };
    columns.extend(more.iter().copied().map(Column::text));
    ListView::open("Controllers", columns, &[], move |ctx, _, progress| {
        load(is_overview_panel, ctx, progress)
    })
}

/// `10:52:40`, or `before 09:00:00` if only a snapshot shows it.
pub(super) fn describe_event_time(since: EventTime, ctx: &Context) -> String {
    describe_time_with_prefix(since, "before", ctx)
}

fn describe_time_with_prefix(since: EventTime, inexact_prefix: &str, ctx: &Context) -> String {
    if since.time.0 < 0 {
        return "unknown".to_owned();
    }

    let time = short_time(since.time, ctx.log_position.time);
    if since.is_exact { time } else { format!("{inexact_prefix} {time}") }
}

fn load(is_overview_panel: bool, ctx: &Context, progress: &TaskProgress) -> Option<Listing> {
    // The verdict comes first, and two replays at once would double the memory.
    if is_overview_panel && ctx.diagnosis.is_none() {
        return Some(Listing::new(Vec::new(), "reading …").with_summary(""));
    }
    let lifecycles = ControllerLifecycle::all(ctx.state.image(), ctx.kafka_node_history(progress)?);
    let rows = lifecycles.iter().map(|lifecycle| {
        let status = match lifecycle.state {
            ControllerState::Leader => Status::Leader,
            ControllerState::Voter | ControllerState::RoleUnknown => Status::Good,
            ControllerState::NotAVoter => Status::Warning,
            ControllerState::DecommissionedVoter => Status::Error,
            ControllerState::Decommissioned => Status::Decommissioned,
            ControllerState::Unregistered => Status::Inactive,
        };
        let before = if is_overview_panel { "<" } else { "before" };
        let since = lifecycle
            .state_since
            .map_or("-".to_owned(), |since| describe_time_with_prefix(since, before, ctx));
        let mut cells = vec![lifecycle.id.to_string(), lifecycle.state.name().to_owned(), since];
        if is_overview_panel {
            cells.extend(describe_lag(lifecycle.id, ctx));
        } else {
            cells.extend([
                lifecycle.inferred_release().map_or("-".to_owned(), |release| release.to_string()),
                lifecycle.describe_blocked_upgrades().unwrap_or_default(),
            ]);
        }
        let node = Node::Object(if lifecycle.feature_range_rewrite.is_some() {
            Id::Controller(lifecycle.id)
        } else {
            Id::Voter(lifecycle.id)
        });
        let title = format!("Controller {}", lifecycle.id);
        let details = lifecycle_page(lifecycle, &node, ctx);
        let row = ListRow::new(status, cells).with_details(title, details, Some((&node, ctx)));
        if is_overview_panel { row.with_target(Target::Node(node)) } else { row }
    });
    Some(
        Listing::new(rows.collect(), "These files name no controller.")
            .with_command_line("list controllers"),
    )
}

/// How far a controller's copy is behind the newest, if both were found.
fn describe_lag(id: i32, ctx: &Context) -> Option<String> {
    let copies = &ctx.input.copies_if_several;
    let newest = copies.first()?;
    let node_copy = copies.iter().find(|copy| copy.node_id == Some(id))?;
    let records = newest
        .last_record
        .as_ref()
        .ok()?
        .0
        .0
        .saturating_sub(node_copy.last_record.as_ref().ok()?.0.0);
    let is_behind =
        records > 0 && ctx.log_position.is_end && node_copy.cluster_id == newest.cluster_id;
    is_behind.then(|| format!("{} behind", Thousands(records.unsigned_abs())))
}

fn lifecycle_page(lifecycle: &ControllerLifecycle, node: &Node, ctx: &Context) -> Page {
    let mut page = Page::default();
    let steps: Vec<String> = lifecycle
        .events
        .iter()
        .map(|(event, since)| format!("{event} {}", describe_event_time(*since, ctx)))
        .collect();
    if !steps.is_empty() {
        page.line(steps.join(" → "), Tone::Heading);
    }
    let object = ctx.tree().object(node);
    let field =
        |name| Some(object.as_ref()?.get(name).filter(|value| !value.is_empty())?.to_line());
    let facts = [
        ("upgrades", lifecycle.describe_blocked_upgrades()),
        ("next", lifecycle.cleanup_advice().map(str::to_owned)),
        ("records", describe_lag(lifecycle.id, ctx)),
        ("release", lifecycle.inferred_release().map(|release| release.to_string())),
        ("endpoints", field("endpoints")),
    ];
    let mut rows: Vec<render::Row> = facts
        .into_iter()
        .filter_map(|(label, text)| Some(render::Row::new(label, text?)))
        .collect();
    let records = lifecycle.events.iter().filter(|(_, since)| since.is_exact);
    rows.extend(records.map(|(event, since)| {
        render::Row::new(event.name(), format!("offset {}", since.offset))
            .with_link(format!("@{}", since.offset))
    }));
    page.rows(rows);
    page
}

//! Present and former controllers: their role, since when, and which upgrades their registration
//! blocks.

use super::{error_cell, error_column};
use crate::base::text::Thousands;
use crate::model::Value;
use crate::model::nodes::{ControllerLifecycle, ControllerState};
use crate::render::subject::Subject;
use crate::render::time_axis::{short_event_time, short_time};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::views::View;
use crate::tui::views::list_view::{ListRow, ListView, Listing};
use crate::tui::widgets::grid::Column;

/// The brief list is for the overview, and has fewer columns.
pub(crate) fn open(is_overview_panel: bool) -> Box<dyn View> {
    ListView::open("Controllers", columns(is_overview_panel), &[], move |ctx, _, progress| {
        load(is_overview_panel, ctx, progress)
    })
}

fn columns(is_overview_panel: bool) -> Vec<Column> {
    let mut columns = vec![
        Column::name("id"),
        Column::whole("state").with_status_color(),
        error_column(),
        Column::whole("since"),
    ];
    let more: &[&str] = if is_overview_panel { &[""] } else { &["release", "upgrades"] };
    columns.extend(more.iter().copied().map(Column::text));
    columns
}

fn load(is_overview_panel: bool, ctx: &Context, progress: &TaskProgress) -> Option<Listing> {
    // The verdict comes first, and two replays at once would double the memory.
    if is_overview_panel && ctx.diagnosis.is_none() {
        return Some(Listing::new(Vec::new(), "reading …").with_summary(""));
    }

    let lifecycles = ControllerLifecycle::all(ctx.state.image(), ctx.kafka_node_history(progress)?);
    let mut rows = Vec::from_iter(lifecycles.iter().map(|it| row(it, is_overview_panel, ctx)));
    rows.sort_by_key(|row| row.grid_row.status != Status::Error);

    let mut listing =
        Listing::new(rows, "These files name no controller.").with_command_line("list controllers");
    if ctx.marks().is_some_and(|marks| marks.has_no_leader) {
        listing = listing.with_summary("no leader");
    }
    Some(listing)
}

fn row(lifecycle: &ControllerLifecycle, is_overview_panel: bool, ctx: &Context) -> ListRow {
    let subject = Subject::Controller(lifecycle.id);
    let mark = ctx.subject_mark(subject.clone());
    let mut status = match lifecycle.state {
        ControllerState::Leader => Status::Leader,
        ControllerState::Voter | ControllerState::RoleUnknown => Status::Good,
        ControllerState::NotAVoter => Status::Warning,
        ControllerState::DecommissionedVoter => Status::Error,
        ControllerState::Decommissioned => Status::Decommissioned,
        ControllerState::Unregistered => Status::Inactive,
    };
    let mut state = lifecycle.state.name().to_owned();
    if matches!(status, Status::Leader | Status::Good) && ctx.is_state_outdated() {
        state = match status {
            _ if !is_overview_panel => format!("last seen {state}"),
            Status::Leader => "last leader".to_owned(),
            _ => "last seen".to_owned(),
        };
        status = Status::LastSeen;
    }

    let today = ctx.time_with_obvious_date();
    let since = match lifecycle.state_since {
        // The panel has no room for the word "before".
        Some(it) if is_overview_panel && !it.is_exact && it.after.is_none() && it.time.0 >= 0 => {
            format!("< {}", short_time(it.time, today))
        }
        Some(since) => short_event_time(since, today),
        None => "-".to_owned(),
    };

    let mut cells = vec![lifecycle.id.to_string(), state, error_cell(status, mark), since];
    if is_overview_panel {
        cells.extend(describe_lag(lifecycle.id, ctx));
    } else {
        cells.push(lifecycle.describe_release().unwrap_or_else(|| "-".to_owned()));
        cells.push(lifecycle.describe_blocked_upgrades().unwrap_or_default());
    }
    let mut row = ListRow::new(status.with_mark(mark), cells);
    if !is_overview_panel && lifecycle.describe_release().is_none() {
        row = row.with_saved_value(4, Value::Null);
    }
    row.with_saved_time(3, lifecycle.state_since).with_page(subject, ctx)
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

//! Present and former controllers: their role, since when, and which upgrades their registration
//! blocks.

use super::{error_cell, error_column};
use crate::base::text::Thousands;
use crate::image::QuorumKind;
use crate::model::known::KnownImage;
use crate::model::nodes::{ControllerLifecycle, ControllerState};
use crate::model::{Kind, Value};
use crate::render::subject::{Subject, is_controller_down};
use crate::render::time_axis::{short_event_time, short_time};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::views::list_view::{ListRow, ListView, Listing};
use crate::tui::views::table::TableView;
use crate::tui::views::{View, missing};
use crate::tui::widgets::grid::Column;
use std::collections::BTreeSet;

/// The brief list is for the overview, and has fewer columns.
pub(crate) fn open(is_overview_panel: bool) -> Box<dyn View> {
    let columns = columns(is_overview_panel);
    let list = if is_overview_panel {
        ListView::open_with_verdict("Controllers", columns, &[], |ctx, _, progress| {
            load(true, ctx, progress)
        })
    } else {
        ListView::open("Controllers", columns, &[], |ctx, _, progress| load(false, ctx, progress))
    };
    list.accepting_unknowns().with_conditions_on(TableView::new(Kind::Controller))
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
    if ctx.state.image().unknowns().is_some_and(|unknowns| {
        unknowns.may_hide(Kind::Voter)
            || unknowns.ids(Kind::Controller).chain(unknowns.ids(Kind::Feature)).next().is_some()
    }) {
        return Some(Listing::unknown());
    }

    // The verdict comes first, and two replays at once would double the memory.
    if is_overview_panel && ctx.diagnosis.is_none() {
        return Some(Listing::new(Vec::new(), "reading …").with_summary(""));
    }

    let history = ctx.kafka_node_history(progress)?;
    let lifecycles =
        ControllerLifecycle::all(ctx.state.image(), history, &ctx.input.server_properties);
    let mut rows = Vec::from_iter(lifecycles.iter().map(|it| row(it, is_overview_panel, ctx)));
    rows.extend(unregistered_rows(&lifecycles, ctx));
    rows.sort_by_key(|row| row.grid_row.status != Status::Error);

    let mut listing = Listing::new(rows, "These files name no controller.");
    listing.keeps_worst_in_view = is_overview_panel;
    Some(listing.with_summary(describe_quorum(ctx)).with_command_line("list controllers"))
}

/// `dynamic quorum`, or `static, no leader`.
fn describe_quorum(ctx: &Context) -> &'static str {
    let has_no_leader = ctx.marks().is_some_and(|marks| marks.has_no_leader);
    match (ctx.state.image().quorum_kind(), has_no_leader) {
        (QuorumKind::Static, false) => "static quorum",
        (QuorumKind::Static, true) => "static, no leader",
        (QuorumKind::Dynamic, false) => "dynamic quorum",
        (QuorumKind::Dynamic, true) => "dynamic, no leader",
        (QuorumKind::Unknown, false) => "",
        (QuorumKind::Unknown, true) => "no leader",
    }
}

/// The nodes that a problem or their files name, but the metadata does not, except for brokers.
fn unregistered_rows(lifecycles: &[ControllerLifecycle], ctx: &Context) -> Vec<ListRow> {
    let marked = missing::nodes(ctx);
    let mut ids: BTreeSet<i32> = marked.keys().copied().collect();
    if ctx.log_position.is_end && ctx.marks().is_some() {
        let cluster_id = ctx.state.image().log().side_files().cluster_id();
        let copies = ctx.input.copies_if_several.iter();
        let of_cluster = copies.filter(|copy| copy.cluster_id.as_deref() == cluster_id);
        ids.extend(of_cluster.filter_map(|copy| copy.node_id));
    }

    let mut rows = Vec::new();
    for id in ids {
        let name = id.to_string();
        if missing::is_broker(id, ctx) || lifecycles.iter().any(|lifecycle| lifecycle.id == id) {
            continue;
        }
        match marked.get(&id) {
            Some(mark) => rows.push(missing::row(mark, &[&name, "unregistered", mark.label()])),
            None => rows.push(ListRow::new(Status::Inactive, [name.as_str(), "unregistered"])),
        }
    }
    rows
}

fn row(lifecycle: &ControllerLifecycle, is_overview_panel: bool, ctx: &Context) -> ListRow {
    let subject = Subject::Controller(lifecycle.id);
    let mark = ctx.subject_mark(subject.clone());
    let mut status = match lifecycle.state {
        ControllerState::Leader => Status::Leader,
        // A follower writes no records, so the files do not show whether it runs.
        ControllerState::Voter | ControllerState::RoleUnknown => Status::Plain,
        ControllerState::NotAVoter => Status::Warning,
        ControllerState::DecommissionedVoter => Status::Error,
        ControllerState::Decommissioned => Status::Decommissioned,
        ControllerState::Unregistered => Status::Inactive,
    };
    let mut state = lifecycle.state.name().to_owned();
    let is_down = is_controller_down(lifecycle, KnownImage::new(ctx.state.image()), ctx.marks());
    if is_down == Ok(true) {
        state += ", down";
        status = Status::Error;
    } else if is_down.is_err() && status == Status::Plain {
        status = Status::LastSeen;
    } else if matches!(status, Status::Leader | Status::Plain) && ctx.is_state_outdated() {
        // The time beside it is when it took that role, not when it was last seen.
        if status == Status::Leader {
            "last leader".clone_into(&mut state);
        }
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

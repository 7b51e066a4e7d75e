//! The nodes' copies of the metadata, and how far each is behind the newest. Enter opens one.

use crate::base::text::{HumanDuration, HumanTime, Thousands, counted};
use crate::model::Value;
use crate::render::{self, Page};
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::CopyItem;
use crate::tui::data::inputs::LogCopy;
use crate::tui::keymap::Command;
use crate::tui::theme::{self, Status};
use crate::tui::views::list_view::{ListRow, ListView, Listing};
use crate::tui::views::{Target, View, render_bar};
use crate::tui::widgets::grid::Column;

pub(crate) fn open() -> Box<dyn View> {
    let mut columns =
        vec![Column::name("directory"), Column::number("node"), Column::number("offset")];
    columns.extend([Column::whole("lag"), Column::bar(), Column::whole("last record")]);
    ListView::open("Copies", columns, &[Command::NextLogCopy], |ctx, _, _| {
        Some(load(ctx).with_command_line("verify"))
    })
    .accepting_unknowns()
}

fn load(ctx: &Context) -> Listing {
    let copies = &ctx.input.copies_if_several;
    // How many records and milliseconds a copy is behind the newest of its cluster.
    let lag = |copy: &LogCopy| {
        let newest = copies
            .iter()
            .find(|other| other.cluster_id == copy.cluster_id)?
            .last_record
            .as_ref()
            .ok()?;
        let (offset, time) = copy.last_record.as_ref().ok()?;
        Some((newest.0.0.saturating_sub(offset.0), newest.1.0.saturating_sub(time.0)))
    };
    let max_lag = copies
        .iter()
        .filter_map(lag)
        .map(|(records, _)| records.max(0) as usize)
        .max()
        .unwrap_or(0);
    let row = |(index, copy): (usize, &LogCopy)| {
        let relative = ctx.input.paths.iter().find_map(|path| copy.path.strip_prefix(path).ok());
        let dir = relative
            .filter(|dir| !dir.as_os_str().is_empty())
            .unwrap_or(&copy.path)
            .to_string_lossy();
        let is_open = ctx.current_copy_index() == Some(index);
        let name = dir.trim_end_matches("/__cluster_metadata-0").to_owned()
            + if is_open { " (open)" } else { "" };
        let (records, millis) = lag(copy).unwrap_or_default();
        let count = counted(Thousands(records.unsigned_abs()), "record", "records");
        let (status, behind) = match &copy.last_record {
            Err(_) => (Status::Error, "unreadable".to_owned()),
            Ok(_) if copies.first().is_some_and(|newest| newest.cluster_id != copy.cluster_id) => {
                (Status::Warning, "another cluster".to_owned())
            }
            Ok((_, time)) if records > 0 && time.0 <= 0 => (Status::Plain, count),
            Ok(_) if records > 0 => {
                (Status::Plain, format!("{count}, {}", HumanDuration(millis.max(0))))
            }
            Ok(_) if records < 0 => (Status::Warning, format!("{count} more, of an older epoch")),
            Ok(_) if ctx.is_state_outdated() => (Status::Plain, "none".to_owned()),
            Ok(_) => (Status::Good, "none".to_owned()),
        };
        let end = copy.last_record.as_ref().ok();
        let (offset, time) = end
            .map(|(offset, time)| (offset.to_string(), HumanTime(*time).to_string()))
            .unwrap_or_default();
        let mark = copy.node_id.and_then(|id| ctx.marks()?.of_node(id));
        let mut details = Page::default();
        details.add_marks(mark.map_or(&[], std::slice::from_ref));
        let last_record = copy.last_record.clone().map_or_else(
            |reason| reason,
            |(_, time)| format!("{} (offset {offset})", HumanTime(time)),
        );
        let path = copy.path.to_string_lossy().into_owned();
        let facts = [
            ("Directory", Some(path)),
            ("Cluster", copy.cluster_id.clone()),
            ("Last record", Some(last_record)),
        ];
        details.rows(
            facts
                .into_iter()
                .filter_map(|(label, text)| Some(render::Row::new(label, text?)))
                .collect(),
        );
        let node = copy.node_id.map_or("-".to_owned(), |id| id.to_string());
        let lag_bar = render_bar(records.max(0) as usize, max_lag, 8);
        let row =
            ListRow::new(status.with_mark(mark), [&name, &node, &offset, &behind, &lag_bar, &time]);
        row.with_cell_style(3, status.text_style())
            .with_cell_style(4, theme::WARNING)
            .with_saved_value(1, copy.node_id.map_or(Value::Null, |id| Value::Int(id.into())))
            .with_saved_value(2, end.map_or(Value::Null, |(offset, _)| Value::Int(offset.0)))
            .with_copy_items(vec![CopyItem::new("directory", copy.path.display())])
            .with_details(name, details, None)
            .with_target(Target::LogCopy(copy.path.clone()))
    };
    let listing = Listing::new(Vec::from_iter(copies.iter().enumerate().map(row)), "");
    if copies.is_empty() {
        listing.with_summary("only this one; open a directory with several nodes")
    } else {
        listing
    }
}

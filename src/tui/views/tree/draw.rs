//! The tree: names, signs, and a few words beside them.
//!
//! ```text
//! /
//! ▾ image
//!   ▾ cluster        ⊘ 1 decommissioned
//!     ▸ brokers      3
//!     ▾ controllers  ⊘ 3, 1 decommissioned
//!         3001
//!         3003       ⊘ decommissioned
//! ```

use super::rows::{TreeRow, TreeRows};
use crate::base::text::escape;
use crate::tui::data::context::Context;
use crate::tui::theme::{self, Status};
use crate::tui::widgets::canvas::{Canvas, LineWriter};
use ratatui::style::Style;

/// How many characters of a name or note are looked at; more could not be seen anyway.
const MAX_NAME_CHARS: usize = 1024;

/// The column of a row's arrow, from the left of the pane.
pub(super) fn arrow_column(row: &TreeRow) -> usize {
    usize::from(row.depth.saturating_sub(1)).saturating_mul(2) + 1
}

pub(super) fn draw(rows: &TreeRows, context: &Context, canvas: &mut Canvas<'_>) {
    let tree = context.tree();
    for (line_index, line) in (rows.list.top()..rows.len()).zip(0..canvas.height()) {
        let Some(row) = rows.get(line_index) else {
            break;
        };
        let mut pen = canvas.line(line);
        pen.skip(arrow_column(row));
        let style = if context.changed.contains(&row.node) { theme::CHANGED } else { theme::TEXT };
        if row.depth > 0 {
            let arrow = match (row.is_directory, row.is_open) {
                (true, true) => "▾ ",
                (true, false) => "▸ ",
                (false, _) => "  ",
            };
            pen.write(arrow, style);
        }
        name(rows, &row.name, style, &mut pen);
        let note = tree.annotation(&row.node);
        let status = context.status(&note);
        pen.skip(2);
        if status != Status::Plain {
            pen.write(&format!("{} ", status.symbol()), status.symbol_style());
        }
        pen.write(&escape(head(&note.text)), if status == Status::Plain { theme::DIM } else { status.row_style() });
        if line_index == rows.list.cursor() {
            canvas.select(line);
        }
    }
}

fn head(text: &str) -> &str {
    let end = text.char_indices().nth(MAX_NAME_CHARS).map(|(index, _)| index);
    end.and_then(|end| text.get(..end)).unwrap_or(text)
}

/// A name with the filter match highlighted.
fn name(rows: &TreeRows, name: &str, style: Style, pen: &mut LineWriter<'_>) {
    let hit = rows.filter.find(name);
    let name = head(name);
    let parts = hit.and_then(|range| {
        let end = range.end.min(name.len());
        let found = name.get(range.start..end)?;
        Some((name.get(..range.start)?, found, name.get(end..)?))
    });
    match parts {
        Some((before, found, after)) => {
            pen.write(&escape(before), style);
            pen.write(&escape(found), theme::MATCH);
            pen.write(&escape(after), style);
        }
        None if name.is_empty() => pen.write("\"\"", style),
        None => pen.write(&escape(name), style),
    }
}

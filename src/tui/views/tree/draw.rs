//! The tree: names, signs, and a few words beside them.
//!
//! ```text
//! /
//! ▾ image
//!   ▾ cluster        ⊘ 1 marked
//!     ▸ brokers      3
//!     ▾ controllers  ⊘ 3, 1 marked
//!         3001
//!         3003       ⊘ marked: decommissioned
//! ```

use super::rows::{Row, Rows};
use crate::text::escape;
use crate::tui::pen::{Canvas, Pen};
use crate::tui::theme::{Role, Theme};
use crate::tui::world::World;

/// How many characters of a name or note are looked at; more could not be seen anyway.
const NAME_CHARS: usize = 1024;

/// The column of a row's arrow, from the left of the pane.
pub(super) fn arrow_column(row: &Row) -> usize {
    usize::from(row.depth.saturating_sub(1)).saturating_mul(2)
}

pub(super) fn draw(rows: &Rows, world: &World, canvas: &mut Canvas<'_>) {
    let tree = world.tree();
    let theme = canvas.theme;
    for (place, line) in (rows.top()..rows.len()).zip(0..canvas.height()) {
        let Some(row) = rows.get(place) else {
            break;
        };
        let mut pen = canvas.line(line);
        pen.skip(arrow_column(row));
        let role = if world.changed.contains(&row.node) { Role::Changed } else { Role::Text };
        let style = theme.style(role);
        if row.depth > 0 {
            let arrow = match (row.directory, row.open) {
                (true, true) => "▾ ",
                (true, false) => "▸ ",
                (false, _) => "  ",
            };
            pen.write(arrow, style);
        }
        name(rows, &row.name, theme, role, &mut pen);
        let note = tree.note(&row.node);
        let sign = world.sign(&note);
        if let Some(sign) = sign {
            pen.skip(2);
            pen.write(sign.glyph(), theme.style(sign.role()));
        }
        if !note.words.is_empty() {
            pen.skip(if sign.is_some() { 1 } else { 2 });
            let role = sign.map_or(Role::Faint, |sign| sign.role());
            pen.write(&escape(head(&note.words)), theme.style(role));
        }
        if place == rows.cursor() {
            canvas.choose(line);
        }
    }
}

fn head(text: &str) -> &str {
    let end = text.char_indices().nth(NAME_CHARS).map(|(at, _)| at);
    end.and_then(|end| text.get(..end)).unwrap_or(text)
}

/// A name with the filter match highlighted.
fn name(rows: &Rows, name: &str, theme: Theme, role: Role, pen: &mut Pen<'_>) {
    let hit = rows.hit(name);
    let name = head(name);
    let style = theme.style(role);
    let parts = hit.and_then(|range| {
        let end = range.end.min(name.len());
        let found = name.get(range.start..end)?;
        Some((name.get(..range.start)?, found, name.get(end..)?))
    });
    match parts {
        Some((before, found, after)) => {
            pen.write(&escape(before), style);
            pen.write(&escape(found), theme.style(Role::Hit));
            pen.write(&escape(after), style);
        }
        None if name.is_empty() => pen.write("\"\"", style),
        None => pen.write(&escape(name), style),
    }
}

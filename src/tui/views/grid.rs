//! Draws all tables.
//!
//! ```text
//!    name     partitions▼  offline  out of sync
//! ✗  orders   6            1        0
//!    payments 3            0        0
//! ```

use crate::text::display_width;
use crate::tree::Sign;
use crate::tui::fit::{cut, cut_start};
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;
use ratatui::layout::Constraint;
use ratatui::text::Line as Text;
use ratatui::widgets::{Cell, Row, StatefulWidget as _, Table, TableState};

/// Spaces between columns.
const GAP: usize = 2;
/// Columns of the screen before a line: its sign, and the gap after that.
const SIGN: usize = 3;

#[derive(Clone, Debug)]
pub(in crate::tui) struct Head {
    /// The index of its cell in a line.
    pub(in crate::tui) cell: usize,
    pub(in crate::tui) name: String,
    pub(in crate::tui) width: usize,
    /// Whether it is right-aligned.
    pub(in crate::tui) right: bool,
    /// Whether to truncate at the start, as for a path.
    pub(in crate::tui) by_end: bool,
}

impl Head {
    /// A column that is as wide as the widest of some cells, up to a limit.
    pub(in crate::tui) fn fitting<'c>(
        cell: usize,
        (name, most): (&str, usize),
        cells: impl Iterator<Item = &'c String>,
    ) -> Self {
        let widest = cells.map(|cell| display_width(cell)).max().unwrap_or(0);
        Self { cell, name: name.to_owned(), width: widest.max(name.len()).min(most), right: false, by_end: false }
    }

    fn cell(&self, text: &str, width: usize) -> Text<'static> {
        let text = Text::raw(if self.by_end { cut_start(text, width) } else { cut(text, width) });
        if self.right { text.right_aligned() } else { text }
    }
}

/// Columns that are as wide as what is in them, as far as there is room.
pub(in crate::tui) fn fitted(columns: &[(&str, usize)], lines: &[Line<'_>], width: usize) -> Vec<Head> {
    let column = |(at, column): (usize, &(&str, usize))| {
        Head::fitting(at, *column, lines.iter().filter_map(|line| line.cells.get(at)))
    };
    let mut heads: Vec<Head> = columns.iter().enumerate().map(column).collect();
    make_room(&mut heads, width);
    heads
}

/// The width that is left after the last column.
pub(super) fn spare(heads: &[Head], width: usize) -> usize {
    width.saturating_sub(placed(heads, usize::MAX).last().map_or(0, |(_, place)| place.end))
}

/// Narrows the widest columns until the last one is seen in a width: all of it, or enough to read by.
pub(super) fn make_room(heads: &mut [Head], width: usize) {
    /// What is enough of the last column, and what others keep.
    const ENOUGH: usize = 12;
    let Some((last, others)) = heads.split_last_mut() else {
        return;
    };
    let gaps = GAP.saturating_mul(others.len()).saturating_add(SIGN);
    let room = width.saturating_sub(gaps).saturating_sub(last.width.min(ENOUGH));
    loop {
        let taken = others.iter().map(|head| head.width);
        if taken.fold(0, usize::saturating_add) <= room {
            return;
        }
        match others.iter_mut().filter(|head| head.width > head.name.len().max(ENOUGH)).max_by_key(|head| head.width) {
            Some(widest) => widest.width = widest.width.saturating_sub(1),
            _ => return,
        }
    }
}

/// The columns of the screen that each of them has, as far as there is room.
fn placed(heads: &[Head], width: usize) -> impl Iterator<Item = (&Head, std::ops::Range<usize>)> {
    let mut next = SIGN;
    heads.iter().map_while(move |head| {
        let from = next;
        let end = from.saturating_add(head.width).min(width);
        next = end.saturating_add(GAP);
        (from < end).then_some((head, from..end))
    })
}

/// The cell whose column is at a place of a line.
pub(in crate::tui) fn at(heads: &[Head], column: usize) -> Option<usize> {
    placed(heads, usize::MAX).find(|(_, place)| place.contains(&column)).map(|(head, _)| head.cell)
}

/// A line on the screen.
#[derive(Clone, Copy, Debug)]
pub(in crate::tui) struct Line<'c> {
    pub(in crate::tui) sign: Option<Sign>,
    /// A text for each column, escaped.
    pub(in crate::tui) cells: &'c [String],
    pub(in crate::tui) role: Role,
}

/// Draws names and lines; `chosen` is counted from the first of these lines.
pub(in crate::tui) fn draw<'c>(
    heads: &[Head],
    lines: impl Iterator<Item = Line<'c>>,
    chosen: usize,
    canvas: &mut Canvas<'_>,
) {
    let theme = canvas.theme;
    let heads: Vec<(&Head, usize)> =
        placed(heads, canvas.area.width.into()).map(|(head, place)| (head, place.len())).collect();
    let names = heads.iter().map(|(head, width)| Cell::new(head.cell(&head.name, *width)));
    let names = Row::new(std::iter::once(Cell::new("")).chain(names)).style(theme.style(Role::Label));
    let row = |line: Line<'c>| {
        let sign =
            line.sign.map_or_else(|| Cell::new(""), |sign| Cell::new(sign.glyph()).style(theme.style(sign.role())));
        let cells = heads.iter().map(|(head, width)| {
            let text = line.cells.get(head.cell).map_or("", String::as_str);
            let role = if text == "-" { Role::Faint } else { line.role };
            Cell::new(head.cell(text, *width)).style(theme.style(role))
        });
        Row::new(std::iter::once(sign).chain(cells))
    };
    let rows: Vec<Row<'_>> = lines.take(canvas.height().saturating_sub(1)).map(row).collect();
    let widths = heads.iter().map(|(_, width)| u16::try_from(*width).unwrap_or(u16::MAX));
    let table = Table::new(rows, std::iter::once(1).chain(widths).map(Constraint::Length))
        .header(names)
        .column_spacing(GAP as u16)
        .row_highlight_style(theme.chosen(canvas.focused));
    let mut state = TableState::new().with_selected(chosen);
    table.render(canvas.area, canvas.buffer, &mut state);
}

/// Says that there are no lines.
pub(in crate::tui) fn none(words: &str, canvas: &mut Canvas<'_>) {
    let faint = canvas.style(Role::Faint);
    canvas.line(1).write(&format!("   {words}"), faint);
}

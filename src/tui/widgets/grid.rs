//! Draws all tables. A column that names the subject of a row is never cut; others are cut or
//! dropped from the right.
//!
//! ```text
//!    name     partitions▼  offline  out of sync ›
//!  ✗ orders             6        1            0
//!    payments           3        0            0
//! ```

use crate::base::text::{display_width, truncate_end};
use crate::tui::theme::{self, Status};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use ratatui::layout::{Alignment, Constraint};
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Row, StatefulWidget as _, Table, TableState};
use std::borrow::Cow;

const COLUMN_GAP: usize = 2;
/// Screen columns before the first cell, for the symbol of the status.
const SYMBOL_WIDTH: usize = 3;
/// The widest that a column gets while others wait for room.
const SOFT_MAX_TEXT_WIDTH: usize = 28;
/// A text column is dropped rather than cut to less than this.
const MIN_TEXT_WIDTH: usize = 10;

/// What happens to a column that lacks room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ColumnKind {
    /// It is cut, also to leave room for later columns.
    Text,
    /// It is cut only by the edge of the pane.
    Untruncated,
    /// It is dropped, since a part would mislead.
    Bar,
    /// The same, and right-aligned.
    Number,
}

#[derive(Clone, Debug)]
pub(crate) struct Column {
    pub(crate) title: String,
    kind: ColumnKind,
    /// The widest cell so far. Columns never shrink while one scrolls.
    max_cell_width: usize,
}

impl Column {
    pub(crate) fn text(title: &str) -> Self {
        Self {
            title: title.to_owned(),
            kind: ColumnKind::Text,
            max_cell_width: display_width(title),
        }
    }

    pub(crate) fn untruncated(title: &str) -> Self {
        Self { kind: ColumnKind::Untruncated, ..Self::text(title) }
    }

    /// A right-aligned column.
    pub(crate) fn number(title: &str) -> Self {
        Self { kind: ColumnKind::Number, ..Self::text(title) }
    }

    pub(crate) fn bar() -> Self {
        Self { kind: ColumnKind::Bar, ..Self::text("") }
    }
}

/// The cells of a row, escaped.
#[derive(Clone, Debug, Default)]
pub(crate) struct GridRow {
    pub(crate) status: Status,
    /// Added to the style of the status.
    pub(crate) style: Style,
    pub(crate) cells: Vec<Line<'static>>,
}

#[derive(Debug, Default)]
pub(crate) struct Grid {
    pub(crate) columns: Vec<Column>,
    /// How many columns after the first are scrolled out.
    scrolled_out_columns: usize,
    /// The column that rows are sorted by, and whether the greatest come first.
    pub(crate) sort_column_and_descending: Option<(usize, bool)>,
}

impl Grid {
    pub(crate) fn new(columns: Vec<Column>) -> Self {
        Self { columns, ..Self::default() }
    }

    /// The lines that the headings take: none if no column has a title.
    pub(crate) fn header_height(&self) -> usize {
        self.columns.iter().any(|column| !column.title.is_empty()).into()
    }

    /// Widens the columns for some rows.
    pub(crate) fn widen_to_fit<'r>(&mut self, rows: impl IntoIterator<Item = &'r GridRow>) {
        for row in rows {
            for (column, cell) in self.columns.iter_mut().zip(&row.cells) {
                column.max_cell_width = column.max_cell_width.max(cell.width());
            }
        }
    }

    /// Forgets the widths of the rows seen so far.
    pub(crate) fn reset_widths(&mut self) {
        self.columns
            .iter_mut()
            .for_each(|column| column.max_cell_width = display_width(&column.title));
    }

    /// Scrolls horizontally.
    pub(crate) fn scroll_columns(&mut self, right: bool) {
        let last = self.columns.len().saturating_sub(2);
        self.scrolled_out_columns = if right {
            last.min(self.scrolled_out_columns + 1)
        } else {
            self.scrolled_out_columns.saturating_sub(1)
        };
    }

    fn title_with_sort_arrow(&self, index: usize, column: &Column) -> String {
        let arrow = self
            .sort_column_and_descending
            .filter(|(by, _)| *by == index)
            .map_or("", |(_, down)| if down { "▼" } else { "▲" });
        format!("{}{arrow}", column.title)
    }

    /// The visible columns with their indexes and widths.
    fn visible_columns(&self, width: usize) -> Vec<(usize, &Column, usize)> {
        let mut remaining = (width + COLUMN_GAP).saturating_sub(SYMBOL_WIDTH + 1);
        let mut visible = Vec::new();
        for (index, column) in self
            .columns
            .iter()
            .enumerate()
            .filter(|(index, _)| *index == 0 || *index > self.scrolled_out_columns)
        {
            let room = remaining.saturating_sub(COLUMN_GAP);
            let title = display_width(&self.title_with_sort_arrow(index, column));
            let wanted = column
                .max_cell_width
                .min(if column.kind == ColumnKind::Text { SOFT_MAX_TEXT_WIDTH } else { usize::MAX })
                .max(title);
            if wanted > room
                && index > 0
                && (matches!(column.kind, ColumnKind::Bar | ColumnKind::Number)
                    || room < MIN_TEXT_WIDTH.max(title))
            {
                break;
            }
            if wanted > 0 {
                visible.push((index, column, wanted.min(room)));
                remaining = room - wanted.min(room);
            }
        }
        for (_, column, width) in &mut visible {
            let more = column.max_cell_width.saturating_sub(*width).min(remaining);
            *width += more;
            remaining -= more;
        }
        visible
    }

    /// The index of the column at a position of a line.
    pub(crate) fn column_at(&self, x: usize, width: usize) -> Option<usize> {
        let mut end = SYMBOL_WIDTH;
        let found = self.visible_columns(width).into_iter().find(|(.., width)| {
            end += width + COLUMN_GAP;
            x < end
        });
        found.map(|(index, ..)| index)
    }

    /// Draws the headings and `rows`, which begin with the first visible row of `list`.
    pub(crate) fn draw<'r>(
        &self,
        rows: impl IntoIterator<Item = &'r GridRow>,
        list: &ListCursor,
        canvas: &mut Canvas<'_>,
    ) {
        let visible = self.visible_columns(canvas.area.width.into());
        let to_row = |symbol: Span<'static>, cell: &dyn Fn(usize, &Column) -> Line<'static>| {
            let cells = visible.iter().map(|(index, column, width)| {
                let alignment = if column.kind == ColumnKind::Number {
                    Alignment::Right
                } else {
                    Alignment::Left
                };
                truncate(cell(*index, column), *width).alignment(alignment)
            });
            // The symbol is one space from its row, where cells are two apart.
            let mut cells: Vec<Line<'static>> = cells.collect();
            if let (Some(first), Some((.., width))) = (cells.first_mut(), visible.first()) {
                let padding = if first.alignment.take() == Some(Alignment::Right) {
                    width - first.width()
                } else {
                    0
                };
                first.spans.splice(..0, [symbol, Span::raw(" ".repeat(padding))]);
            }
            Row::new(cells)
        };
        let rows: Vec<&GridRow> =
            rows.into_iter().take(canvas.height().saturating_sub(self.header_height())).collect();
        let selected = list.cursor().saturating_sub(list.top());
        let highlight = theme::selection_style(
            rows.get(selected).map_or(Status::Plain, |r| r.status),
            canvas.focus,
        );
        let rows = rows.into_iter().map(|row| {
            let symbol =
                Span::styled(format!(" {} ", row.status.symbol()), row.status.symbol_style());
            let cell = |index: usize, _: &Column| row.cells.get(index).cloned().unwrap_or_default();
            to_row(symbol, &cell).style(row.status.row_style().patch(row.style))
        });
        let widths = visible
            .iter()
            .map(|(index, _, width)| (width + if *index == 0 { SYMBOL_WIDTH } else { 0 }) as u16);
        let mut table =
            Table::new(rows, widths.map(Constraint::Length)).column_spacing(COLUMN_GAP as u16);
        if self.header_height() > 0 {
            let before = Span::raw(if self.scrolled_out_columns > 0 { " ‹ " } else { "   " });
            table = table.header(
                to_row(before, &|index, column| self.title_with_sort_arrow(index, column).into())
                    .style(theme::DIM),
            );
        }
        table.row_highlight_style(highlight).render(
            canvas.area,
            canvas.buffer,
            &mut TableState::new().with_selected(selected),
        );
        if self.header_height() > 0
            && visible.last().is_some_and(|(index, ..)| {
                self.columns.iter().skip(index + 1).any(|column| column.max_cell_width > 0)
            })
        {
            canvas.line_writer(0).write_right("›", theme::ACCENT);
        }
    }

    pub(crate) fn wrap_empty_message(message: &str, width: usize) -> Vec<Cow<'_, str>> {
        let options = textwrap::Options::new(width.saturating_sub(SYMBOL_WIDTH));
        // An option such as --server-properties stays in one piece.
        let mut lines =
            textwrap::wrap(message, options.word_splitter(textwrap::WordSplitter::NoHyphenation));
        lines.retain(|line| !line.is_empty());
        lines
    }

    /// Says that there are no rows.
    pub(crate) fn draw_empty(message: &str, canvas: &mut Canvas<'_>) {
        for (line, text) in
            Self::wrap_empty_message(message, canvas.area.width.into()).iter().enumerate()
        {
            canvas.line_writer(line).write(&format!("   {text}"), theme::DIM);
        }
    }
}

/// The start of a line, with `…` if it is too wide.
fn truncate(mut line: Line<'static>, width: usize) -> Line<'static> {
    if line.width() > width {
        let mut remaining = width;
        line.spans.retain_mut(|span| {
            let fits = span.width() < remaining;
            if !fits {
                span.content = truncate_end(&format!("{} ", span.content), remaining).into();
            }
            remaining = if fits { remaining - span.width() } else { 0 };
            !span.content.is_empty()
        });
    }
    line
}

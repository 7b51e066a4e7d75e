//! Draws all tables. Names get their width first; other columns are cut or dropped from the right.
//!
//! ```text
//!    name     partitions▼  offline  out of sync ›
//!  ✗ orders             6        1            0
//!    payments           3        0            0
//! ```

use crate::base::text::{display_width, truncate_distinctly, truncate_end};
use crate::tui::theme::{self, PaneFocus, Status};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use std::borrow::Cow;

const COLUMN_GAP: usize = 2;
/// Screen columns before the first cell, for the symbol of the status.
const SYMBOL_WIDTH: usize = 3;
/// The widest that a column gets while others wait for room.
const SOFT_MAX_TEXT_WIDTH: usize = 28;
/// A text column is dropped rather than cut to less than this.
const MIN_TEXT_WIDTH: usize = 10;
/// A name up to this long is never cut to make room.
const MIN_NAME_WIDTH: usize = 20;
const MAX_WRAPPED_LINES: usize = 4;

/// What happens to a column that lacks room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ColumnKind {
    /// It is cut, also to leave room for later columns.
    Text,
    /// It continues on the next lines. Only for the last column.
    Wrapped,
    /// It is the last to be cut, and then keeps what tells it from its neighbors.
    Name,
    /// It takes all the room that it needs, since keys differ anywhere, except for the least that
    /// the values beside it need. Beyond that it is cut like a name.
    Key,
    /// Columns of this kind share what the others leave. A cell loses the end of its first span.
    Value,
    /// It is dropped, since a part would mislead.
    Whole,
    /// The same, and it is not saved to a file.
    Bar,
    /// The same, and right-aligned.
    Number,
}

#[derive(Clone, Debug)]
pub(crate) struct Column {
    pub(crate) title: String,
    /// Its heading in a file, which is its title unless that is hidden.
    pub(crate) name: String,
    /// Whether its cells have the color of the status of their row.
    has_status_color: bool,
    /// Whether the names before it are cut to make room for it.
    pub(crate) is_essential: bool,
    kind: ColumnKind,
    /// The widest cell so far. Columns never shrink while one scrolls.
    max_cell_width: usize,
    /// The same without outliers. A name gets this much before the other columns have theirs.
    usual_width: usize,
}

impl Column {
    pub(crate) fn text(title: &str) -> Self {
        Self {
            title: title.to_owned(),
            name: title.to_owned(),
            has_status_color: false,
            is_essential: false,
            kind: ColumnKind::Text,
            max_cell_width: display_width(title),
            usual_width: 0,
        }
    }

    pub(crate) fn name(title: &str) -> Self {
        Self { kind: ColumnKind::Name, ..Self::text(title) }
    }

    pub(crate) fn key(title: &str) -> Self {
        Self { kind: ColumnKind::Key, ..Self::text(title) }
    }

    pub(crate) fn value(title: &str) -> Self {
        Self { kind: ColumnKind::Value, ..Self::text(title) }
    }

    /// A date or a state, which is never cut.
    pub(crate) fn whole(title: &str) -> Self {
        Self { kind: ColumnKind::Whole, ..Self::text(title) }
    }

    pub(crate) fn wrapped(title: &str) -> Self {
        Self { kind: ColumnKind::Wrapped, ..Self::text(title) }
    }

    /// A right-aligned quantity, id, offset or time.
    pub(crate) fn number(title: &str) -> Self {
        Self { kind: ColumnKind::Number, ..Self::text(title) }
    }

    pub(crate) fn bar() -> Self {
        Self { kind: ColumnKind::Bar, ..Self::text("") }
    }

    /// Shows the title only in a file.
    pub(crate) fn with_hidden_title(self) -> Self {
        Self { title: String::new(), max_cell_width: 0, ..self }
    }

    /// Makes it the column that shows what is wrong with a row.
    pub(crate) fn with_status_color(self) -> Self {
        Self { has_status_color: true, ..self }
    }

    pub(crate) fn is_bar(&self) -> bool {
        self.kind == ColumnKind::Bar
    }

    pub(crate) fn is_number(&self) -> bool {
        self.kind == ColumnKind::Number
    }

    fn widen_to_fit(&mut self, mut cell_widths: Vec<usize>) {
        cell_widths.sort_unstable();
        let Some(widest) = cell_widths.pop() else { return };
        self.max_cell_width = self.max_cell_width.max(widest);

        // One name that is far longer than all others must not cost every row its columns.
        let limit = cell_widths.pop().map_or(widest, |next| 2 * next.max(MIN_NAME_WIDTH));
        self.usual_width = self.usual_width.max(widest.min(limit));
    }

    /// The width that it asks for while other columns wait for room.
    fn modest_width(&self) -> usize {
        match self.kind {
            ColumnKind::Text | ColumnKind::Value | ColumnKind::Wrapped => {
                self.max_cell_width.min(SOFT_MAX_TEXT_WIDTH)
            }
            _ => self.max_cell_width,
        }
    }

    /// The width below which it is dropped.
    fn min_width(&self) -> usize {
        if self.kind == ColumnKind::Text {
            return self.max_cell_width.min(MIN_TEXT_WIDTH).max(display_width(&self.title));
        }
        self.modest_width()
    }

    /// The lines of a cell, at most `width` wide.
    fn cell_lines(&self, cell: &Line<'static>, width: usize) -> Vec<Line<'static>> {
        if self.kind == ColumnKind::Wrapped && cell.width() > width {
            wrap(cell, width)
        } else if let (ColumnKind::Value, [value, sign]) = (self.kind, &*cell.spans) {
            let text = truncate_end(&value.content, width.saturating_sub(sign.width()));
            vec![Span::styled(text, value.style) + sign.clone()]
        } else {
            vec![truncate(cell.clone(), width)]
        }
    }

    fn cell_style(&self, status: Status) -> Style {
        if self.has_status_color { status.text_style() } else { theme::TEXT }
    }
}

/// A column with its index before it, and its width after it.
type VisibleColumn<'a> = (usize, &'a Column, usize);

/// The cells of a row, escaped.
#[derive(Clone, Debug, Default)]
pub(crate) struct GridRow {
    pub(crate) status: Status,
    /// Added to the style of the status.
    pub(crate) style: Style,
    pub(crate) cells: Vec<Line<'static>>,
    /// Whether its one cell explains a key. That runs across all columns, and is not saved.
    pub(crate) is_hint: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Grid {
    pub(crate) columns: Vec<Column>,
    /// The index of the last column that stays in view while the others scroll.
    pub(crate) last_pinned_column: usize,
    /// How many columns after that one are scrolled out.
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
        let rows: Vec<&GridRow> = rows.into_iter().filter(|row| !row.is_hint).collect();
        for (index, column) in self.columns.iter_mut().enumerate() {
            let cells = rows.iter().filter_map(|row| row.cells.get(index));
            column.widen_to_fit(cells.map(Line::width).collect());
        }
    }

    /// The columns that the rows seen so far would fill.
    pub(crate) fn wanted_width(&self) -> usize {
        let widths = self.columns.iter().map(|column| column.max_cell_width + COLUMN_GAP);
        SYMBOL_WIDTH + widths.sum::<usize>()
    }

    /// Whether it has columns that share the room which the keys leave.
    pub(crate) fn has_value_columns(&self) -> bool {
        self.columns.iter().any(|column| column.kind == ColumnKind::Value)
    }

    /// Forgets the widths of the rows seen so far.
    pub(crate) fn reset_widths(&mut self) {
        for column in &mut self.columns {
            column.max_cell_width = display_width(&column.title);
            column.usual_width = 0;
        }
    }

    /// Scrolls horizontally. It goes right only if that can show more in a pane of this width.
    pub(crate) fn scroll_columns(&mut self, right: bool, width: usize) {
        if !right {
            self.scrolled_out_columns = self.scrolled_out_columns.saturating_sub(1);
            return;
        }

        // Scrolling takes away the first column that is shown, which helps only those after it.
        let visible = self.visible_columns(width);
        let is_cut = |(_, column, width): &VisibleColumn<'_>| *width < column.max_cell_width;
        if self.hides_columns_after(&visible)
            || visible.iter().skip(self.last_pinned_column + 2).any(is_cut)
        {
            let last = self.columns.iter().rposition(|column| column.max_cell_width > 0);
            let max = last.unwrap_or(0).saturating_sub(self.last_pinned_column + 1);
            self.scrolled_out_columns = max.min(self.scrolled_out_columns + 1);
        }
    }

    fn hides_columns_after(&self, visible: &[VisibleColumn<'_>]) -> bool {
        let first_hidden = visible.last().map_or(0, |(index, ..)| index + 1);
        self.columns.iter().skip(first_hidden).any(|column| column.max_cell_width > 0)
    }

    fn title_with_sort_arrow(&self, index: usize, column: &Column) -> String {
        let arrow = self
            .sort_column_and_descending
            .filter(|(by, _)| *by == index)
            .map_or("", |(_, down)| if down { "▼" } else { "▲" });
        format!("{}{arrow}", column.title)
    }

    /// The most that a name gets before the other columns have their width.
    fn name_width(&self, width: usize) -> usize {
        let names = self.columns.iter().filter(|column| column.kind == ColumnKind::Name);
        let mut widths: Vec<usize> = names.map(|column| column.usual_width).collect();
        widths.sort_unstable();

        let gaps = widths.len().saturating_sub(1) * COLUMN_GAP;
        let mut room = width.saturating_sub(SYMBOL_WIDTH + 1 + gaps + self.width_kept_from_names());
        // What a short name does not need goes to the longer ones.
        for (index, wanted) in widths.iter().enumerate() {
            let share = room / (widths.len() - index);
            if *wanted > share {
                return share.max(MIN_NAME_WIDTH);
            }
            room -= wanted;
        }
        usize::MAX
    }

    /// What the names leave to the other columns, gaps included.
    fn width_kept_from_names(&self) -> usize {
        // A row says nothing without its key or its sentence. The columns before them stay too.
        let is_essential = |column: &Column| {
            column.is_essential
                || matches!(column.kind, ColumnKind::Name | ColumnKind::Key | ColumnKind::Wrapped)
        };
        let count = self.columns.iter().rposition(is_essential).map_or(0, |last| last + 1);
        let (essential, optional) = self.columns.split_at(count);

        let mut kept = 0;
        for column in essential {
            if column.kind != ColumnKind::Name && column.max_cell_width > 0 {
                kept += column.modest_width() + COLUMN_GAP;
            }
        }

        let sort_arrow = usize::from(self.sort_column_and_descending.is_some());
        // Until the user scrolls, the names need the room more than a further column does.
        if self.scrolled_out_columns == 0 && essential.last().is_some_and(|it| it.is_essential) {
            return kept + sort_arrow;
        }

        // The others share one place, into which each of them can be scrolled.
        let Some(first) = optional.first() else { return kept };
        let widest = optional.iter().map(Column::min_width).fold(first.modest_width(), usize::max);
        kept + widest + sort_arrow + COLUMN_GAP
    }

    /// The width of the keys, which leave each value column its minimum if they can.
    fn key_width(&self, keys: &Column, width: usize) -> usize {
        let values = self.columns.iter().filter(|column| column.kind == ColumnKind::Value);
        let needed = values.map(|column| column.max_cell_width.min(MIN_TEXT_WIDTH) + COLUMN_GAP);
        let room = width.saturating_sub(SYMBOL_WIDTH + 1 + needed.sum::<usize>());
        keys.max_cell_width.min(room.max(SOFT_MAX_TEXT_WIDTH))
    }

    /// The greatest width at which all value columns fit beside the first column.
    fn value_width(&self, width: usize) -> usize {
        let first = self.columns.first().map_or(0, |column| self.key_width(column, width));
        let room = width.saturating_sub(SYMBOL_WIDTH + 1 + first);
        let values = self.columns.iter().filter(|column| column.kind == ColumnKind::Value);
        let fits = |max: &usize| {
            let widths = values.clone().map(|it| it.max_cell_width.min(*max) + COLUMN_GAP);
            widths.sum::<usize>() <= room
        };
        (MIN_TEXT_WIDTH..=SOFT_MAX_TEXT_WIDTH).rfind(fits).unwrap_or(MIN_TEXT_WIDTH)
    }

    fn visible_columns(&self, width: usize) -> Vec<VisibleColumn<'_>> {
        let value_width = self.value_width(width);
        let name_width = self.name_width(width);
        let mut remaining = width.saturating_add(COLUMN_GAP).saturating_sub(SYMBOL_WIDTH + 1);
        let mut visible = Vec::new();
        let first_scrolled = self.last_pinned_column + 1;
        let scrolled_out = first_scrolled..first_scrolled + self.scrolled_out_columns;
        for (index, column) in self.columns.iter().enumerate() {
            if scrolled_out.contains(&index) {
                continue;
            }

            let room = remaining.saturating_sub(COLUMN_GAP);
            let title = display_width(&self.title_with_sort_arrow(index, column));
            let wanted = match column.kind {
                ColumnKind::Text => column.max_cell_width.min(SOFT_MAX_TEXT_WIDTH),
                ColumnKind::Name => column.usual_width.min(name_width),
                ColumnKind::Value => column.max_cell_width.min(value_width),
                ColumnKind::Key => self.key_width(column, width),
                ColumnKind::Wrapped => room,
                _ => column.max_cell_width,
            };
            let wanted = wanted.max(title);
            if wanted > room
                && index > 0
                && (matches!(column.kind, ColumnKind::Whole | ColumnKind::Bar | ColumnKind::Number)
                    || room < MIN_TEXT_WIDTH.max(title))
            {
                break;
            }
            if wanted > 0 {
                visible.push((index, column, wanted.min(room)));
                remaining = room - wanted.min(room);
            }
        }

        // What is left goes to the names that were cut, and then to the texts.
        for kind in [ColumnKind::Name, ColumnKind::Text, ColumnKind::Value] {
            for (_, column, width) in visible.iter_mut().filter(|(_, it, _)| it.kind == kind) {
                let more = column.max_cell_width.saturating_sub(*width).min(remaining);
                *width += more;
                remaining -= more;
            }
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
        let mut line = self.header_height();
        if line > 0 {
            self.draw_header(&visible, canvas);
        }

        let mut rows: Vec<GridRow> = rows.into_iter().take(canvas.height()).cloned().collect();
        for &(index, column, width) in &visible {
            if matches!(column.kind, ColumnKind::Name | ColumnKind::Key) {
                cut_names(&mut rows, index, width);
            }
        }

        for (index, row) in (list.top()..).zip(&rows) {
            if line >= canvas.height() {
                break;
            }
            let height = draw_row(row, &visible, line, canvas);
            if index == list.cursor() {
                for selected in line..line + height {
                    canvas.highlight_line(selected);
                    // The worst row is selected first, and must not look like any other.
                    if row.status == Status::Error && canvas.focus == PaneFocus::Focused {
                        canvas.color_line_as_error(selected);
                    }
                }
            }
            line += height;
        }
    }

    fn draw_header(&self, visible: &[VisibleColumn<'_>], canvas: &mut Canvas<'_>) {
        let titles = self.columns.iter().enumerate();
        let cells = titles.map(|(index, column)| self.title_with_sort_arrow(index, column).into());
        let row = GridRow { style: theme::DIM, cells: cells.collect(), ..GridRow::default() };
        draw_row(&row, visible, 0, canvas);

        if self.scrolled_out_columns > 0 {
            canvas.line_writer(0).write(" ‹", theme::ACCENT);
        }
        if self.hides_columns_after(visible) {
            canvas.line_writer(0).write_right("›", theme::ACCENT);
        }
    }

    /// The lines that a row takes in a pane of this width.
    pub(crate) fn row_height(&self, row: &GridRow, width: usize) -> usize {
        if row.is_hint
            || self.columns.last().is_none_or(|column| column.kind != ColumnKind::Wrapped)
        {
            return 1;
        }

        let Some((index, column, width)) = self.visible_columns(width).pop() else { return 1 };
        row.cells.get(index).map_or(1, |cell| column.cell_lines(cell, width).len())
    }

    /// The line that a click would be on if each of the visible `rows` took one.
    pub(crate) fn unwrapped_line<'r>(
        &self,
        line: usize,
        rows: impl IntoIterator<Item = &'r GridRow>,
        list: &ListCursor,
        width: usize,
    ) -> usize {
        let mut end = list.header_lines;
        for (unwrapped, row) in (list.header_lines..).zip(rows) {
            end += self.row_height(row, width);
            if line < end {
                return unwrapped.min(line);
            }
        }
        line
    }

    pub(crate) fn wrap_empty_message(message: &str, width: usize) -> Vec<Cow<'_, str>> {
        let options = textwrap::Options::new(width.saturating_sub(SYMBOL_WIDTH + 1));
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

/// Cuts the names in a column together, so that they stay distinct.
fn cut_names(rows: &mut [GridRow], column: usize, width: usize) {
    let mut spans = Vec::new();
    for row in rows.iter_mut().filter(|row| !row.is_hint) {
        if let Some([span]) = row.cells.get_mut(column).map(|cell| cell.spans.as_mut_slice()) {
            spans.push(span);
        }
    }

    let names: Vec<&str> = spans.iter().map(|span| &*span.content).collect();
    let names = truncate_distinctly(&names, width);
    for (span, name) in spans.into_iter().zip(names) {
        span.content = name.into();
    }
}

/// Returns the number of lines that the row takes.
fn draw_row(
    row: &GridRow,
    visible: &[VisibleColumn<'_>],
    line: usize,
    canvas: &mut Canvas<'_>,
) -> usize {
    let mut writer = canvas.line_writer(line);
    writer.skip(1);
    writer.write(row.status.symbol(), row.status.symbol_style());

    let row_style = row.status.row_style().patch(row.style);
    if row.is_hint {
        let mut writer = canvas.line_writer(line);
        writer.skip(SYMBOL_WIDTH);
        writer.write(&row.cells.first().map(Line::to_string).unwrap_or_default(), row_style);
        return 1;
    }

    let mut x = SYMBOL_WIDTH;
    let mut height = 1;
    for &(index, column, width) in visible {
        let Some(cell) = row.cells.get(index) else { break };
        let mut style = row_style.patch(column.cell_style(row.status)).patch(cell.style);
        // The name of what is broken is red too, so that the row is found at a glance.
        if index == 0 && row.status == Status::Error {
            style = style.patch(theme::ERROR);
        }
        let parts = column.cell_lines(cell, width);
        height = height.max(parts.len());

        for (line, part) in (line..).zip(parts) {
            let padding = if column.is_number() { width.saturating_sub(part.width()) } else { 0 };
            let mut writer = canvas.line_writer(line);
            writer.skip(x + padding);
            for span in part {
                writer.write(&span.content, style.patch(span.style));
            }
        }
        x += width + COLUMN_GAP;
    }
    height
}

/// Wraps the last span of a cell, and indents it by the spans before it.
fn wrap(cell: &Line<'static>, width: usize) -> Vec<Line<'static>> {
    let mut prefix = cell.clone();
    let text = prefix.spans.pop().unwrap_or_default();
    let indent = prefix.width();

    let options = textwrap::Options::new(width.saturating_sub(indent).max(1))
        .word_separator(textwrap::WordSeparator::AsciiSpace)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    let mut parts = textwrap::wrap(&text.content, options);
    if parts.len() > MAX_WRAPPED_LINES {
        let rest = parts.split_off(MAX_WRAPPED_LINES - 1).join(" ");
        parts.push(rest.into());
    }

    let mut lines = Vec::new();
    for part in parts {
        lines.push(truncate(prefix + Span::styled(part.into_owned(), text.style), width));
        prefix = Line::raw(" ".repeat(indent));
    }
    lines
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

//! A [`Page`] on the screen: wrapped to the pane, with a cursor, and with links that Enter opens.

use super::canvas::Canvas;
use super::cursor::ListCursor;
use super::text_filter::Matcher;
use crate::base::text::display_width;
use crate::render::columns::COLUMN_GAP;
use crate::render::{self, Page, Tone};
use crate::tui::keymap::Command;
use crate::tui::theme;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget as _;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// One column on the left, and two for the sign of a link.
const MARGINS: usize = 3;
/// From this height on, sections have empty lines between them.
const MIN_SPACIOUS_HEIGHT: usize = 28;

/// The part of a line on the screen that is in one column.
#[derive(Debug)]
struct ScreenCell {
    /// Its index in `page_lines`.
    page_line: usize,
    text: Line<'static>,
    /// Where it begins, and its width with the margins.
    x: usize,
    width: usize,
    /// If it is part of a row with a link, the index of that row's first line in `page_lines`.
    linked_row: Option<usize>,
    /// Whether it is the last line of a row with a link.
    ends_link: bool,
    /// Whether it is a heading, a rule or empty, which the cursor skips.
    is_heading: bool,
}

#[derive(Debug, Default)]
pub(crate) struct PageView {
    page: Page,
    width: usize,
    is_spacious: bool,
    /// The page at that width, in reading order. A line with a very long word may be too wide.
    page_lines: Vec<render::StyledLine>,
    /// Each has one or two cells.
    screen_lines: Vec<Vec<ScreenCell>>,
    pub(crate) list: ListCursor,
    pub(crate) search: Matcher,
    prefers_right_column: bool,
    was_moved_by_user: bool,
    should_select_first_link: bool,
}

impl PageView {
    pub(crate) fn new(page: Page) -> Self {
        Self { page, ..Self::default() }
    }

    /// Shows another version of the page from the next `resize` on, and keeps the user's position.
    pub(crate) fn set_page(&mut self, page: Page) {
        self.page = page;
        self.width = 0;
        self.should_select_first_link = !self.was_moved_by_user;
    }

    /// Wraps the page to a pane, and keeps the cursor inside.
    pub(crate) fn resize(&mut self, (width, height): (usize, usize)) {
        let is_spacious = height >= MIN_SPACIOUS_HEIGHT;
        if width != self.width || is_spacious != self.is_spacious {
            self.width = width;
            self.is_spacious = is_spacious;
            self.lay_out();
        }
        self.list.resize(self.screen_lines.len(), 0);
        self.skip_headings(true);
        // The cursor cannot reach the headings above it, so they come into view with it.
        let above = (0..self.list.cursor()).rev().take_while(|y| !self.is_selectable(*y));
        let first = self.list.cursor() - above.count();
        self.list.reveal_lines_above(self.list.top().saturating_sub(first));
        self.list.resize(self.screen_lines.len(), height);
    }

    fn is_selectable(&self, y: usize) -> bool {
        self.screen_lines.get(y).is_some_and(|cells| cells.iter().any(|cell| !cell.is_heading))
    }

    /// Moves the cursor off headings and empty lines: onward if there is more, and else back.
    fn skip_headings(&mut self, forward: bool) {
        let cursor = self.list.cursor();
        let below = (cursor..self.screen_lines.len()).find(|y| self.is_selectable(*y));
        let above = (0..=cursor).rfind(|y| self.is_selectable(*y));
        let found = if forward { below.or(above) } else { above.or(below) };
        self.list.select(found.unwrap_or(cursor));
    }

    /// The selected link stays selected, wherever it moves.
    fn lay_out(&mut self) {
        let link = self.selected_link().map(str::to_owned);
        self.page_lines.clear();
        self.screen_lines.clear();
        for band in self.page.bands(self.width.saturating_sub(MARGINS), self.is_spacious) {
            let top = self.screen_lines.len();
            for (index, lines) in band.columns.into_iter().enumerate() {
                let x = index * (band.column_width + COLUMN_GAP);
                self.add_column(lines, (x, top), band.column_width);
            }
        }

        let cursor = self.list.cursor();
        self.list.resize(self.screen_lines.len(), 0);
        let same =
            self.link_cells().filter(|(_, cell)| self.page_lines[cell.page_line].link == link);
        if let Some((y, cell)) = same.min_by_key(|(y, _)| y.abs_diff(cursor)) {
            self.select(cell.x, y);
        }
    }

    fn add_column(
        &mut self,
        lines: Vec<render::StyledLine>,
        (x, mut y): (usize, usize),
        width: usize,
    ) {
        let mut row_start = self.page_lines.len();
        for (index, line) in lines.iter().enumerate() {
            let is_continued = lines.get(index + 1).is_some_and(|next| are_of_one_row(line, next));
            let mut parts = wrap_line(line, width).into_iter().peekable();
            while let Some(text) = parts.next() {
                if y == self.screen_lines.len() {
                    self.screen_lines.push(Vec::new());
                }
                self.screen_lines[y].push(ScreenCell {
                    page_line: self.page_lines.len() + index,
                    text,
                    x,
                    width: width + MARGINS,
                    linked_row: line.link.is_some().then_some(row_start),
                    ends_link: line.link.is_some() && !is_continued && parts.peek().is_none(),
                    is_heading: is_heading(line),
                });
                y += 1;
            }
            if !is_continued {
                row_start = self.page_lines.len() + index + 1;
            }
        }
        self.page_lines.extend(lines);
    }

    fn selected_cell(&self) -> Option<&ScreenCell> {
        let cells = self.screen_lines.get(self.list.cursor())?;
        let mut cells = cells.iter().filter(|cell| !cell.is_heading);
        if self.prefers_right_column { cells.next_back() } else { cells.next() }
    }

    /// The lines on the screen that the cursor covers: all of a link, if they fit into the pane.
    fn selected_lines(&self, height: usize) -> RangeInclusive<usize> {
        let cursor = self.list.cursor();
        let Some(row) = self.selected_cell().and_then(|cell| cell.linked_row) else {
            return cursor..=cursor;
        };

        let has_row = |y: &usize| self.screen_lines[*y].iter().any(|it| it.linked_row == Some(row));
        let above = (0..cursor).rev().take_while(has_row).count();
        let below = (cursor + 1..self.screen_lines.len()).take_while(has_row).count();
        if above + below < height { cursor - above..=cursor + below } else { cursor..=cursor }
    }

    /// The line that the user has moved to. Where the cursor starts is no choice of theirs.
    pub(crate) fn chosen_line(&self) -> Option<&render::StyledLine> {
        if self.was_moved_by_user { self.selected_line() } else { None }
    }

    fn selected_line(&self) -> Option<&render::StyledLine> {
        self.page_lines.get(self.selected_cell()?.page_line)
    }

    pub(crate) fn selected_link(&self) -> Option<&str> {
        self.selected_line()?.link.as_deref()
    }

    /// The cells that have the sign of a link, each with its line on the screen.
    fn link_cells(&self) -> impl Iterator<Item = (usize, &ScreenCell)> {
        let lines = self.screen_lines.iter().enumerate();
        lines.flat_map(|(y, cells)| cells.iter().filter(|it| it.ends_link).map(move |it| (y, it)))
    }

    fn select(&mut self, x: usize, y: usize) {
        self.list.select(y);
        self.prefers_right_column = x > 0;
    }

    /// Selects the first link of a new page if it is visible, unless the cursor has been moved.
    pub(crate) fn select_first_link(&mut self, height: usize) {
        if !std::mem::take(&mut self.should_select_first_link) || self.list.top() > 0 {
            return;
        }
        let visible = self.link_cells().take_while(|(y, _)| *y < height);
        if let Some((y, cell)) = visible.min_by_key(|(_, cell)| cell.page_line) {
            self.select(cell.x, y);
        }
    }

    /// The cells with a text that is searched for, each with its line on the screen.
    fn matching_cells(&self) -> impl Iterator<Item = (usize, &ScreenCell)> {
        let lines = self.screen_lines.iter().enumerate();
        let cells = lines.flat_map(|(y, cells)| cells.iter().map(move |cell| (y, cell)));
        cells.filter(|(_, cell)| {
            !self.search.is_empty() && self.search.accepts_row([cell.text.to_string()])
        })
    }

    pub(crate) fn match_count(&self) -> usize {
        self.matching_cells().count()
    }

    /// Selects the first line that has the text. An empty text ends the search.
    pub(crate) fn search_for(&mut self, text: &str) {
        self.search = Matcher::new(text);
        if let Some((y, cell)) = self.matching_cells().min_by_key(|(_, cell)| cell.page_line) {
            self.select(cell.x, y);
            self.was_moved_by_user = true;
        }
    }

    /// Selects the next or previous match, or without a search a link, in reading order.
    fn select_adjacent(&mut self, forward: bool) {
        let Some(current) = self.selected_cell().map(|cell| cell.page_line) else { return };
        let stops: Vec<_> = if self.search.is_empty() {
            self.link_cells().collect()
        } else {
            self.matching_cells().collect()
        };
        let ahead = stops.into_iter().filter(|(_, cell)| {
            if forward { cell.page_line > current } else { cell.page_line < current }
        });
        if let Some((y, cell)) = ahead.min_by_key(|(_, cell)| cell.page_line.abs_diff(current)) {
            self.select(cell.x, y);
        }
    }

    /// Returns whether the command moves the cursor. Left and Right do only between two columns.
    pub(crate) fn try_move(&mut self, command: Command, height: usize) -> bool {
        let has_columns = self.screen_lines.get(self.list.cursor()).is_some_and(|it| it.len() > 1);
        let before = self.list.cursor();

        // One step leaves a link, however many lines it has.
        let selected = self.selected_lines(height);
        match command {
            Command::Up => self.list.select(*selected.start()),
            Command::Down => self.list.select(*selected.end()),
            _ => {}
        }

        match command {
            Command::NextMatch => self.select_adjacent(true),
            Command::PreviousMatch => self.select_adjacent(false),
            Command::Left if has_columns && self.prefers_right_column => {
                self.prefers_right_column = false
            }
            Command::Right if has_columns && !self.prefers_right_column => {
                self.prefers_right_column = true
            }
            _ if self.list.try_handle_movement(command, height) => {
                self.skip_headings(self.list.cursor() >= before);
            }
            _ => return false,
        }

        let selected = self.selected_lines(height);
        self.list.reveal_lines_below(selected.end() - self.list.cursor(), height);
        self.list.reveal_lines_above(self.list.top().saturating_sub(*selected.start()));
        self.was_moved_by_user = true;
        true
    }

    /// Selects what was clicked, in columns and lines from the top left. Returns false below the
    /// page.
    pub(crate) fn try_select_at(&mut self, (x, y): (usize, usize)) -> bool {
        self.was_moved_by_user = true;
        self.should_select_first_link = false;
        self.prefers_right_column = x >= self.width / 2;
        self.list.try_select_screen_line(y)
    }

    pub(crate) fn draw(&self, canvas: &mut Canvas<'_>) {
        let selected_x = self.selected_cell().map(|cell| cell.x);
        let selected_lines = self.selected_lines(canvas.height());
        let shown = self.screen_lines.iter().enumerate().skip(self.list.top());
        for ((y, cells), row) in shown.zip(canvas.area.rows()) {
            for cell in cells {
                let mut line = cell.text.clone();
                line.spans.insert(0, Span::raw(" "));
                if cell.ends_link {
                    line.push_span(Span::styled(" ›", theme::ACCENT));
                }

                // The screen may have shrunk since the page was wrapped.
                let x = row.x.saturating_add(cell.x as u16);
                let area = Rect::new(x, row.y, cell.width as u16, 1).intersection(row);
                line.render(area, canvas.buffer);
                if selected_lines.contains(&y) && selected_x == Some(cell.x) {
                    canvas.buffer.set_style(area, theme::selection_style(canvas.focus));
                }
            }
        }
    }
}

fn is_heading(line: &render::StyledLine) -> bool {
    let has_heading_tone = matches!(line.spans.first(), Some((Some(Tone::Heading), _)));
    line.link.is_none() && (has_heading_tone || line.text().trim().is_empty())
}

fn are_of_one_row(line: &render::StyledLine, next: &render::StyledLine) -> bool {
    line.row.as_ref().zip(next.row.as_ref()).is_some_and(|(one, other)| Arc::ptr_eq(one, other))
}

pub(crate) fn tone_style(tone: Option<Tone>) -> Style {
    match tone {
        Some(Tone::Heading) => theme::TITLE,
        Some(Tone::Warning) => theme::WARNING,
        Some(Tone::Error | Tone::Removed) => theme::ERROR,
        Some(Tone::Dim) => theme::DIM,
        Some(Tone::Added) => theme::GOOD,
        None => theme::TEXT,
    }
}

/// Breaks a line that is too wide, so that no part of a path or an id is lost.
fn wrap_line(line: &render::StyledLine, width: usize) -> Vec<Line<'static>> {
    let label = match &*line.spans {
        [(_, label), _, ..] => display_width(label),
        _ => 0,
    };
    let indent = if label > width / 2 { 0 } else { label };
    let mut lines = Vec::new();
    let mut current = Line::default();
    for (tone, text) in &line.spans {
        let room = width.saturating_sub(current.width());
        let parts = if display_width(text) <= room {
            vec![text.into()]
        } else {
            textwrap::wrap(text, room.max(width / 2))
        };
        for (n, part) in parts.into_iter().enumerate() {
            if n > 0 || display_width(&part) > room {
                lines.push(std::mem::replace(&mut current, Line::raw(" ".repeat(indent))));
            }
            current.push_span(Span::styled(part.into_owned(), tone_style(*tone)));
        }
    }
    lines.push(current);
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::Row;

    #[test]
    fn the_cursor_covers_a_wrapped_link_and_leaves_it_in_one_step() {
        let row = |link| Row::new("topic", "word ".repeat(20).trim_end()).with_link(link);
        let mut view = PageView::new(vec![row("/a"), row("/b")].into());
        view.resize((60, 4));
        assert_eq!(view.selected_lines(4), 0..=2);

        view.try_move(Command::Down, 4);
        assert_eq!(view.selected_lines(4), 3..=5);
        assert_eq!(view.list.top(), 2);

        // A link that is taller than the pane is read line by line.
        view.try_move(Command::Down, 2);
        assert_eq!(view.selected_lines(2), 4..=4);
    }
}

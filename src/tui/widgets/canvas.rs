//! Writes text into the buffer of a frame: never beyond its line, never half a wide character.

use crate::base::text::{display_width, truncate_end};
use crate::tui::theme;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Color, Style};

/// Where a view draws: its area of the frame.
pub(crate) struct Canvas<'a> {
    pub(crate) buffer: &'a mut Buffer,
    pub(crate) area: Rect,
    pub(crate) focus: theme::PaneFocus,
}

impl Canvas<'_> {
    /// A writer at the start of a line, counted from the top of the area. Below the area it writes
    /// nothing.
    pub(crate) fn line_writer(&mut self, line: usize) -> LineWriter<'_> {
        let row = self.line_area(line);
        LineWriter::new(self.buffer, row)
    }

    fn line_area(&self, line: usize) -> Rect {
        self.area.rows().nth(line).unwrap_or_default()
    }

    /// Lines of the area.
    pub(crate) fn height(&self) -> usize {
        self.area.height.into()
    }

    /// Turns a whole line red.
    pub(crate) fn color_line_as_error(&mut self, line: usize) {
        let area = self.line_area(line);
        self.buffer.set_style(area, theme::ERROR);
    }

    /// Turns what is green gray.
    pub(crate) fn dim_good_states(&mut self) {
        for position in self.area.positions() {
            if let Some(cell) = self.buffer.cell_mut(position).filter(|it| it.fg == Color::Green) {
                cell.set_style(theme::DIM);
            }
        }
    }

    /// Highlights a line as selected. What is wrong in it keeps its color.
    pub(crate) fn highlight_line(&mut self, line: usize) {
        let style = theme::selection_style(self.focus);
        for position in self.line_area(line).positions() {
            let Some(cell) = self.buffer.cell_mut(position) else { continue };
            let is_marked = matches!(cell.fg, Color::Red | Color::Yellow);
            cell.set_style(if is_marked { style.fg(cell.fg) } else { style });
        }
    }
}

/// Writes along one line of an area and never beyond it.
pub(crate) struct LineWriter<'a> {
    buffer: &'a mut Buffer,
    pub(crate) x: u16,
    y: u16,
    end_x: u16,
}

impl<'a> LineWriter<'a> {
    /// At the start of the first line of an area.
    pub(crate) fn new(buffer: &'a mut Buffer, area: Rect) -> Self {
        let area = area.intersection(buffer.area);
        Self {
            buffer,
            x: area.x,
            y: area.y,
            end_x: if area.is_empty() { area.x } else { area.right() },
        }
    }

    pub(crate) fn remaining_width(&self) -> usize {
        self.end_x.saturating_sub(self.x).into()
    }

    /// Writes what fits, with `…` where it is cut.
    pub(crate) fn write(&mut self, text: &str, style: Style) {
        if self.remaining_width() == 0 || text.is_empty() {
            return;
        }
        let text = truncate_end(text, self.remaining_width());
        let (x, _) = self.buffer.set_stringn(self.x, self.y, &text, self.remaining_width(), style);
        self.x = x;
    }

    /// Writes a cell of a fixed width.
    pub(crate) fn write_cell(&mut self, text: &str, width: usize, style: Style) {
        let text = truncate_end(text, width);
        self.write(&text, style);
        self.skip(width.saturating_sub(display_width(&text)));
    }

    pub(crate) fn skip(&mut self, columns: usize) {
        self.x += columns.min(self.remaining_width()) as u16;
    }

    /// Writes what fits at the right end, which is then taken.
    pub(crate) fn write_right(&mut self, text: &str, style: Style) {
        let text = truncate_end(text, self.remaining_width());
        let width = u16::try_from(display_width(&text)).unwrap_or(0);
        let x = self.end_x.saturating_sub(width);
        if width > 0 && x >= self.x {
            self.buffer.set_stringn(x, self.y, &text, width.into(), style);
            self.end_x = x;
        }
    }
}

//! Writes text into the buffer of a frame: never beyond its line, never half a wide character.

use super::truncate::truncate_end;
use crate::base::text::display_width;
use crate::tui::theme::{self, Status};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

/// Where a view draws: its area of the frame.
pub(crate) struct Canvas<'a> {
    pub(crate) buffer: &'a mut Buffer,
    pub(crate) area: Rect,
    pub(crate) focus: theme::PaneFocus,
}

impl Canvas<'_> {
    /// A pen at the start of a line, counted from the top of the area. Below the area it writes nothing.
    pub(crate) fn line(&mut self, line: usize) -> LineWriter<'_> {
        let line = u16::try_from(line).unwrap_or(u16::MAX);
        let y = self.area.y.saturating_add(line);
        LineWriter::at_row(self.buffer, self.area, y)
    }

    /// Lines of the area.
    pub(crate) fn height(&self) -> usize {
        self.area.height.into()
    }

    /// Highlights a line as selected.
    pub(crate) fn select(&mut self, line: usize) {
        let line = u16::try_from(line).unwrap_or(u16::MAX);
        let y = self.area.y.saturating_add(line);
        let line = Rect::new(self.area.x, y, self.area.width, 1);
        let line = line.intersection(self.area).intersection(self.buffer.area);
        self.buffer.set_style(line, theme::selection(Status::Plain, self.focus));
    }
}

/// Writes along one line of an area and never beyond it.
pub(crate) struct LineWriter<'a> {
    buffer: &'a mut Buffer,
    pub(crate) x: u16,
    y: u16,
    end: u16,
}

impl<'a> LineWriter<'a> {
    /// At the start of the first line of an area.
    pub(crate) fn new(buffer: &'a mut Buffer, area: Rect) -> Self {
        Self::at_row(buffer, area, area.y)
    }

    /// At the start of a line of an area. A line outside takes nothing.
    pub(crate) fn at_row(buffer: &'a mut Buffer, area: Rect, y: u16) -> Self {
        let area = area.intersection(buffer.area);
        let inside = (area.top()..area.bottom()).contains(&y);
        Self { buffer, x: area.left(), y, end: if inside { area.right() } else { area.left() } }
    }

    /// Columns that are left.
    pub(crate) fn remaining(&self) -> usize {
        self.end.saturating_sub(self.x).into()
    }

    /// Writes what fits, with `…` where it is cut.
    pub(crate) fn write(&mut self, text: &str, style: Style) {
        if self.remaining() == 0 || text.is_empty() {
            return;
        }
        let text = truncate_end(text, self.remaining());
        let (x, _) = self.buffer.set_stringn(self.x, self.y, &text, self.remaining(), style);
        self.x = x;
    }

    /// Writes a fixed-width cell, optionally right-aligned.
    pub(crate) fn write_cell(&mut self, text: &str, width: usize, right: bool, style: Style) {
        let width = width.min(self.remaining());
        let text = truncate_end(text, width);
        let blanks = width.saturating_sub(display_width(&text));
        if right {
            self.skip(blanks);
        }
        self.write(&text, style);
        if !right {
            self.skip(blanks);
        }
    }

    pub(crate) fn skip(&mut self, columns: usize) {
        let columns = columns.min(self.remaining());
        self.x = self.x.saturating_add(u16::try_from(columns).unwrap_or(0));
    }

    /// Writes what fits at the right end, which is then taken.
    pub(crate) fn write_right(&mut self, text: &str, style: Style) {
        let text = truncate_end(text, self.remaining());
        let width = u16::try_from(display_width(&text)).unwrap_or(0);
        let x = self.end.saturating_sub(width);
        if width > 0 && x >= self.x {
            self.buffer.set_stringn(x, self.y, &text, width.into(), style);
            self.end = x;
        }
    }
}

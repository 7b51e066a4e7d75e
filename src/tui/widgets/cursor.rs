//! The cursor in a list of lines, and the window over it.

use crate::tui::keymap::{Command, line_delta};

/// A cursor and the first line on the screen. Heights are those of the whole view.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ListCursor {
    /// The number of fixed header lines.
    pub(crate) header_lines: usize,
    len: usize,
    cursor: usize,
    top: usize,
    /// How many rows fewer fit on the screen, because some take several lines.
    wrapped_lines: usize,
}

impl ListCursor {
    /// A list below some lines that always stay.
    pub(crate) fn with_header(header_lines: usize) -> Self {
        Self { header_lines, ..Self::default() }
    }

    pub(crate) fn try_handle_movement(&mut self, command: Command, height: usize) -> bool {
        let by = match command {
            Command::NextMatch => Some(1),
            Command::PreviousMatch => Some(-1),
            _ => line_delta(command, self.page_height(height)),
        };
        self.step(by.unwrap_or(0));
        by.is_some()
    }

    /// The rows that fit below the header.
    pub(crate) fn page_height(&self, height: usize) -> usize {
        let lines = height.saturating_sub(self.header_lines);
        lines.saturating_sub(self.wrapped_lines).max(lines.min(1))
    }

    /// The selected line.
    pub(crate) fn cursor(&self) -> usize {
        self.cursor
    }

    /// The first line on the screen.
    pub(crate) fn top(&self) -> usize {
        self.top
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Selects a line, the last one when it is beyond.
    pub(crate) fn select(&mut self, line: usize) {
        self.cursor = line.min(self.len.saturating_sub(1));
    }

    /// Selects a line and has the window begin with it.
    pub(crate) fn select_at_top(&mut self, line: usize) {
        self.select(line);
        self.top = self.cursor;
    }

    /// Selects another line by its distance.
    pub(crate) fn step(&mut self, by: isize) {
        self.select(self.cursor.saturating_add_signed(by));
    }

    /// Selects a line by its index on the screen. Returns whether there is one.
    pub(crate) fn try_select_screen_line(&mut self, line: usize) -> bool {
        let below = line.checked_sub(self.header_lines);
        let line = below.map(|line| self.top + line);
        let inside = line.filter(|line| *line < self.len);
        self.cursor = inside.unwrap_or(self.cursor);
        inside.is_some()
    }

    /// Moves the window, the cursor only as far as it must to stay inside.
    pub(crate) fn scroll(&mut self, by: isize, height: usize) {
        let height = self.page_height(height);
        let last_top = self.len.saturating_sub(height);
        self.top = self.top.saturating_add_signed(by).min(last_top);
        let last = self.top + height.saturating_sub(1);
        self.select(self.cursor.clamp(self.top, last));
    }

    /// Shows some lines before the first one on the screen, as far as there are any and the cursor
    /// stays.
    pub(crate) fn reveal_lines_above(&mut self, lines: usize) {
        self.top = self.top.saturating_sub(lines);
    }

    /// Moves the window so that it also shows some lines after the cursor, as far as the cursor
    /// stays inside.
    pub(crate) fn reveal_lines_below(&mut self, lines: usize, height: usize) {
        self.top = self
            .top
            .max((self.cursor + lines + 1).saturating_sub(self.page_height(height)))
            .min(self.cursor);
    }

    /// Adjusts for lines added or removed above, so that the view does not jump.
    pub(crate) fn shift_cursor_and_top(&mut self, by: isize) {
        self.cursor = self.cursor.saturating_add_signed(by);
        self.top = self.top.saturating_add_signed(by);
    }

    /// Like [`Self::resize`], for rows that take `row_height` lines each.
    pub(crate) fn resize_wrapped(
        &mut self,
        len: usize,
        height: usize,
        row_height: impl Fn(usize) -> usize,
    ) {
        self.resize(len, 0);
        self.top = self.top.min(self.cursor);
        self.wrapped_lines = 0;
        let lines = self.page_height(height);
        if lines == 0 || len == 0 {
            return;
        }

        let up_to_cursor = count_fitting((0..=self.cursor).rev().map(&row_height), lines);
        let last_page = count_fitting((0..len).rev().map(&row_height), lines);
        self.top = self.top.clamp(self.cursor + 1 - up_to_cursor, self.cursor).min(len - last_page);

        if last_page < len {
            self.wrapped_lines = lines - count_fitting((self.top..len).map(&row_height), lines);
        }
    }

    /// Clamps the cursor and the window to a new length and height.
    pub(crate) fn resize(&mut self, len: usize, height: usize) {
        let height = self.page_height(height);
        self.len = len;
        self.select(self.cursor);
        if height == 0 {
            return;
        }
        let lowest = self.cursor.saturating_sub(height - 1);
        self.top = self.top.clamp(lowest, self.cursor);
        self.top = self.top.min(len.saturating_sub(height));
    }
}

/// How many rows of these heights fit. The first one always counts.
fn count_fitting(heights: impl Iterator<Item = usize>, lines: usize) -> usize {
    let mut used = 0;
    let mut count = 0;
    for height in heights {
        used += height;
        if used > lines {
            break;
        }
        count += 1;
    }
    count.max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn window_returns_to_the_top_of_a_wrapped_list_that_became_empty() {
        let mut list = ListCursor::default();
        list.resize(10, 0);
        list.select(9);
        list.resize_wrapped(10, 5, |_| 2);
        assert_eq!((list.top(), list.page_height(5)), (8, 2));

        list.resize_wrapped(0, 5, |_| 2);
        assert_eq!((list.top(), list.cursor()), (0, 0));
    }

    #[test]
    fn window_follows_cursor() {
        let mut list = ListCursor::default();
        list.resize(10, 4);
        for (by, cursor, top) in [(3, 3, 0), (1, 4, 1), (-2, 2, 1), (isize::MAX, 9, 6)] {
            list.step(by);
            list.resize(10, 4);
            assert_eq!((list.cursor(), list.top()), (cursor, top), "{by}");
        }
        list.scroll(-3, 4);
        assert_eq!((list.cursor(), list.top()), (6, 3));
        assert!(list.try_select_screen_line(1));
        assert_eq!(list.cursor(), 4);
        list.resize(2, 4);
        assert_eq!((list.cursor(), list.top()), (1, 0));
        assert!(!list.try_select_screen_line(2));
        list.resize(0, 4);
        assert_eq!((list.cursor(), list.top()), (0, 0));
    }
}

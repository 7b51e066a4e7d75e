//! A [`Page`] on the screen: wrapped to the pane, with a cursor, and with links that Enter opens.

use super::canvas::Canvas;
use super::cursor::ListCursor;
use crate::base::text::display_width;
use crate::render::{self, Page, Tone};
use crate::tui::theme;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Paragraph, Widget as _};

#[derive(Debug, Default)]
pub(crate) struct PageView {
    page: Page,
    width: usize,
    /// The page at that width. A line with a very long word may still be too wide.
    page_lines: Vec<render::StyledLine>,
    /// The lines on the screen, each with its index in `page_lines`.
    screen_lines: Vec<(usize, Line<'static>)>,
    pub(crate) list: ListCursor,
}

impl PageView {
    pub(crate) fn new(page: Page) -> Self {
        Self { page, ..Self::default() }
    }

    /// Wraps the page to a pane, and keeps the cursor inside.
    pub(crate) fn resize(&mut self, (width, height): (usize, usize)) {
        if width != self.width {
            self.width = width;
            // One column of margin, and two for the sign of a link.
            let width = width.saturating_sub(3);
            self.page_lines = self.page.pane_lines(Some(width));
            let lines = self.page_lines.iter().enumerate();
            self.screen_lines = lines
                .flat_map(|(index, line)| {
                    wrap_line(line, width).into_iter().map(move |line| (index, line))
                })
                .collect();
        }
        self.list.resize(self.screen_lines.len(), height);
    }

    pub(crate) fn link(&self, line: usize) -> Option<&String> {
        self.page_lines.get(self.screen_lines.get(line)?.0)?.link.as_ref()
    }

    /// Selects the first link among the first `height` lines, unless the cursor has been moved.
    pub(crate) fn select_first_link(&mut self, height: usize) {
        if let Some(line) =
            (0..height).find(|line| self.list.cursor() == 0 && self.link(*line).is_some())
        {
            self.list.select(line);
        }
    }

    /// The whole page, escaped and not wrapped.
    pub(crate) fn text(&self) -> String {
        let text = |line: &render::StyledLine| {
            line.spans.iter().map(|(_, text)| text.as_str()).collect::<String>()
        };
        self.page.pane_lines(None).iter().map(text).collect::<Vec<_>>().join("\n")
    }

    /// The value of the selected row, escaped, joined again if it was wrapped.
    pub(crate) fn selected_value(&self) -> Option<String> {
        let is_continuation = |line: &render::StyledLine| match &*line.spans {
            [(_, label), _] => label.trim().is_empty(),
            _ => false,
        };
        let selected = self.screen_lines.get(self.list.cursor())?.0;
        let first = self
            .page_lines
            .get(..=selected)?
            .iter()
            .rposition(|line| !is_continuation(line))
            .unwrap_or(0);
        let row = self
            .page_lines
            .iter()
            .skip(first)
            .enumerate()
            .take_while(|(n, line)| *n == 0 || is_continuation(line));
        let parts = row
            .filter_map(|(_, line)| line.spans.last())
            .map(|(_, text)| text.trim().trim_end_matches(" \\"));
        Some(parts.collect::<Vec<_>>().join(" "))
    }

    pub(crate) fn draw(&self, canvas: &mut Canvas<'_>) {
        let top = self.list.top();
        let shown = self.screen_lines.iter().enumerate().skip(top).take(canvas.height());
        let lines = shown.map(|(index, (_, line))| {
            let mut line = line.clone();
            line.spans.insert(0, Span::raw(" "));
            if self.link(index).is_some() && self.link(index + 1) != self.link(index) {
                line.push_span(Span::styled(" ›", theme::ACCENT));
            }
            line
        });
        Paragraph::new(lines.collect::<Vec<_>>()).render(canvas.area, canvas.buffer);
        canvas.highlight_line(self.list.cursor().saturating_sub(top));
    }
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
pub(crate) fn wrap_line(line: &render::StyledLine, width: usize) -> Vec<Line<'static>> {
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

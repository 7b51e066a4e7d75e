//! Draws the model: header, view, details, footer and popups. Text arrives escaped, and is truncated here.

mod footer;
pub(super) mod header;
pub(super) mod help;
mod loading;
mod popup;
mod time;

use super::keys::Command;
use super::layout::{MIN_HEIGHT, MIN_WIDTH};
use super::model::{Content, Focus, Mode, Model};
use super::pen::{Canvas, Pen};
use super::theme::{Role, Theme};
use super::views::View;
use crate::text::escape;
use ratatui::Frame;
use ratatui::buffer::Buffer;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::style::Style;
use ratatui::widgets::{Scrollbar, ScrollbarOrientation, ScrollbarState, StatefulWidget as _};

/// Draws a frame.
pub(super) fn draw(model: &Model, theme: Theme, frame: &mut Frame<'_>) {
    if let Some(cursor) = paint(model, theme, frame.buffer_mut()) {
        frame.set_cursor_position(cursor);
    }
}

/// Fills an empty screen. Returns the column and row of the cursor when something is typed.
pub(super) fn paint(model: &Model, theme: Theme, buffer: &mut Buffer) -> Option<(u16, u16)> {
    let area = buffer.area;
    if area.width < MIN_WIDTH || area.height < MIN_HEIGHT {
        let mut pen = Pen::new(buffer, area);
        pen.write("terminal too small", Style::new());
        return None;
    }
    if let Mode::Help { top, .. } = model.mode {
        help::draw(model, top, theme, area, buffer);
        return None;
    }
    if let Some(nodes) = model.nodes.as_ref().filter(|_| model.is_choosing) {
        let [body, said, keys] =
            Layout::vertical([Constraint::Fill(1), Constraint::Length(1), Constraint::Length(1)]).areas(area);
        let message = model.message.as_deref().unwrap_or_default();
        nodes.draw(&mut Canvas { buffer: &mut *buffer, area: body, theme, focused: true });
        footer::say(message, theme.style(Role::Title), said, buffer);
        if let Mode::Filter { line } = &model.mode {
            let column = footer::prompt("/", line, theme, &mut Pen::new(buffer, keys));
            return Some((column, keys.y));
        }
        let last = [Command::Help, Command::Close];
        footer::hints(&[Command::Open, Command::Filter], &last, "quit", theme, keys, buffer);
        return None;
    }
    let browser = match &model.content {
        Content::Loading(reading) => {
            loading::draw(reading, theme, area, buffer);
            return None;
        }
        Content::Ready(browser) => browser,
    };
    // The screen may have another size than the last action knew.
    let layout = browser.layout((area.width, area.height))?;
    header::draw(browser, theme, &layout, buffer);
    if let (Some(area), Some(view)) = (layout.view, browser.view()) {
        let area = beside_scrollbar(area, view).intersection(buffer.area);
        let mut canvas = Canvas { buffer: &mut *buffer, area, theme, focused: browser.focus == Focus::View };
        view.draw(&browser.world, &mut canvas);
    }
    if let Some(area) = layout.divider {
        for y in area.top()..area.bottom() {
            Pen::at(buffer, area, y).write("│", theme.style(Role::Rule));
        }
    }
    if let (Some(area), Some(detail)) = (layout.detail, &browser.detail) {
        let mut canvas = Canvas {
            area: area.intersection(buffer.area),
            buffer: &mut *buffer,
            theme,
            focused: browser.focus == Focus::Detail,
        };
        detail.draw(&mut canvas);
    }
    if let (Some(area), Some(view)) = (layout.view, browser.view().filter(|view| !view.is_output())) {
        let (_, top, all) = view.place();
        scrollbar(top, all, theme, area.intersection(buffer.area), buffer);
    }
    if let Some(area) = layout.time {
        time::draw(browser, theme, area, buffer);
    }
    match &model.mode {
        Mode::GoTo { .. } => {
            let (lines, chosen) = model.finder.lines(&browser.world);
            let above = Rect { height: layout.panes().height.saturating_sub(1), ..layout.panes() };
            popup::draw("go to", lines, chosen, theme, above, buffer);
        }
        Mode::Menu(menu) => {
            let shown = menu.names.iter().skip(menu.list.top()).take(usize::from(model.size.1) / 2);
            let lines = shown.map(|name| (escape(name).into_owned(), String::new())).collect();
            let chosen = menu.list.cursor().saturating_sub(menu.list.top());
            popup::draw(menu.title, lines, Some(chosen), theme, layout.panes(), buffer);
        }
        Mode::Panes | Mode::Filter { .. } | Mode::Help { .. } => {}
    }
    footer::draw(model, browser, theme, &layout, buffer).map(|column| (column, layout.keys.y))
}

/// The area left for the view. Command output may need the full width.
pub(super) fn beside_scrollbar(pane: Rect, view: &dyn View) -> Rect {
    Rect { width: pane.width.saturating_sub(u16::from(!view.is_output())), ..pane }
}

/// Draws where the window is among all lines, at the right edge, when not all of them fit.
fn scrollbar(top: usize, all: usize, theme: Theme, area: Rect, buffer: &mut Buffer) {
    let last = all.saturating_sub(area.height.into());
    if last == 0 || area.is_empty() {
        return;
    }
    let bar = Scrollbar::new(ScrollbarOrientation::VerticalRight).begin_symbol(None).end_symbol(None);
    let mut state = ScrollbarState::new(last).position(top).viewport_content_length(area.height.into());
    bar.style(theme.style(Role::Rule)).render(area, buffer, &mut state);
}

//! Draws the model: header, panels, details, footer and popups. Text arrives escaped, and is
//! truncated here.

pub(super) mod banner;
pub(super) mod footer;
pub(super) mod header;
pub(super) mod help;
mod loading;
pub(super) mod time_bar;

use super::app::browser::Browser;
use super::app::{Focus, Mode, Model};
use super::data::context::Context;
use super::theme::{self, PaneFocus, Theme};
use super::views::View;
use super::widgets::canvas::{Canvas, LineWriter};
use crate::base::text::{display_width, truncate_end, truncate_start};
use crate::tui::widgets::layout::{Layout, MIN_HEIGHT, MIN_WIDTH, content_area};
use ratatui::Frame;
use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Rect};
use ratatui::text::{Line, Span};
use ratatui::widgets::{
    Block, BorderType, Borders, Clear, List, ListState, Paragraph, Scrollbar, ScrollbarOrientation,
    ScrollbarState, StatefulWidget, Widget,
};

pub(super) fn draw(model: &Model, theme: Theme, frame: &mut Frame<'_>) {
    if let Some(cursor) = draw_to_buffer(model, frame.buffer_mut()) {
        frame.set_cursor_position(cursor);
    }
    theme.apply(frame.buffer_mut());
}

/// Fills an empty screen. Returns the column and row of the cursor when something is typed.
pub(super) fn draw_to_buffer(model: &Model, buffer: &mut Buffer) -> Option<(u16, u16)> {
    let area = buffer.area;
    if area.width < MIN_WIDTH || area.height < MIN_HEIGHT {
        LineWriter::new(buffer, area).write("terminal too small", theme::TEXT);
        return None;
    }
    let cursor = match &model.browser {
        None => {
            loading::draw(&model.loading, area, buffer);
            None
        }
        // The screen may have another size than the last action knew.
        Some(browser) => {
            draw_browser(model, browser, &browser.layout((area.width, area.height))?, buffer)
        }
    };
    if let Mode::Help { top, .. } = model.mode {
        help::draw(model, top, area, buffer);
    }
    cursor
}

fn draw_browser(
    model: &Model,
    browser: &Browser,
    layout: &Layout,
    buffer: &mut Buffer,
) -> Option<(u16, u16)> {
    header::draw(browser, model.settings.now, layout, buffer);
    Paragraph::new(browser.banner.clone()).render(layout.banner, buffer);
    let screen = browser.screen();
    for (index, (view, area)) in screen.panels.iter().zip(layout.panels.iter().copied()).enumerate()
    {
        let focus = match browser.focus {
            _ if index != screen.active_panel => PaneFocus::Unfocused,
            Focus::View => PaneFocus::Focused,
            Focus::Detail => PaneFocus::DetailsFocused,
        };
        let is_alone = index == 0 && screen.panels.len() == 1;
        let title = if is_alone { browser.breadcrumbs() } else { view.title() };
        // The path of the selection is below its details, if those are shown.
        let path = match &browser.detail {
            Some(detail) if is_alone && layout.detail.is_empty() => detail.path.as_str(),
            _ => "",
        };
        draw_panel(view.as_ref(), (&title, path), &browser.ctx, Canvas { buffer, area, focus });
    }
    let area = layout.detail;
    let focused = browser.focus == Focus::Detail;
    match &browser.detail {
        Some(detail) if !area.is_empty() => {
            draw_border((&detail.title(), ""), &detail.path, focused, area, buffer);
            let focus = if focused { PaneFocus::Focused } else { PaneFocus::Unfocused };
            detail.draw(&mut Canvas { buffer, area: content_area(area), focus });
            let (top, len) = detail.scroll_top_and_len();
            draw_scrollbar(top, len, content_area(area).height.into(), area, buffer);
        }
        _ => draw_border(("Details", ""), "", false, area, buffer),
    }
    if !layout.time_bar.is_empty() {
        time_bar::draw(browser, layout.time_bar, buffer);
    }
    // A hint takes the line above the prompt.
    let has_hint = matches!(model.mode, Mode::Prompt { hint: Some(_), .. });
    let above =
        Rect { height: layout.footer.y - layout.body.y - u16::from(has_hint), ..layout.body };
    match &model.mode {
        Mode::Prompt { .. } => {
            let (visible_results, selected) = model.prompt_search.visible_results();
            draw_menu("Go to", visible_results, selected, above, buffer);
        }
        Mode::SortMenu { columns, list } => {
            let lines = columns.iter().skip(list.top()).take(usize::from(model.size.1) / 2);
            let lines = lines.map(|name| (name.clone(), String::new())).collect();
            draw_menu(
                "Sort by",
                lines,
                Some(list.cursor() - list.top()),
                Rect { width: 32, ..above },
                buffer,
            );
        }
        Mode::Panes | Mode::Filter { .. } | Mode::Help { .. } => {}
    }
    footer::draw(model, browser, layout, buffer).map(|column| (column, layout.footer.y))
}

/// Draws a view with its border into the area of `canvas`.
fn draw_panel(view: &dyn View, (title, path): (&str, &str), ctx: &Context, canvas: Canvas<'_>) {
    let Canvas { buffer, area, focus } = canvas;
    let mut summary = view.summary(ctx).map(|summary| format!(": {summary}")).unwrap_or_default();
    match view.progress_percent() {
        Some(percent @ 1..) => summary += &format!(" … {percent}%"),
        Some(0) if !view.is_loaded() => summary += " …",
        _ => {}
    }
    draw_border((title, &summary), path, focus == PaneFocus::Focused, area, buffer);
    let content = content_area(area);
    let list = view.list_cursor();
    if !content.is_empty() {
        view.draw(ctx, &mut Canvas { buffer, area: content, focus });
        draw_scrollbar(
            list.top(),
            list.len(),
            list.page_height(content.height.into()),
            area,
            buffer,
        );
    }
}

/// A box whose border shows the focus, by weight as well as by color.
pub(super) fn border_block(focused: bool) -> Block<'static> {
    if focused {
        Block::bordered().border_type(BorderType::Thick).border_style(theme::ACCENT)
    } else {
        Block::bordered().border_type(BorderType::Rounded).border_style(theme::DIM)
    }
}

fn draw_border(
    (name, summary): (&str, &str),
    path: &str,
    focused: bool,
    area: Rect,
    buffer: &mut Buffer,
) {
    let room = usize::from(area.width).saturating_sub(4);
    // Long breadcrumbs give way to the summary, but keep their end.
    let name = truncate_start(name, room.saturating_sub(display_width(summary)).max(room / 2));
    let summary = truncate_end(summary, room - display_width(&name));
    let plain = |style: ratatui::style::Style| style.remove_modifier(ratatui::style::Modifier::DIM);
    let title = [
        Span::styled(format!(" {name}"), plain(theme::TITLE)),
        Span::styled(summary + " ", plain(theme::TEXT)),
    ];
    let mut block = border_block(focused).title(Line::from_iter(title));
    if area.height == 1 {
        block = block.borders(Borders::TOP);
    } else if !path.is_empty() {
        block = block.title_bottom(format!(" {} ", truncate_start(path, room)));
    }
    block.render(area, buffer);
}

/// Draws the thumb on a panel's right border, when not all lines fit.
fn draw_scrollbar(top: usize, len: usize, page: usize, panel: Rect, buffer: &mut Buffer) {
    if len > page && page > 0 {
        let bar = Scrollbar::new(ScrollbarOrientation::VerticalRight)
            .begin_symbol(None)
            .end_symbol(None)
            .track_symbol(None)
            .thumb_symbol("▐");
        let mut state =
            ScrollbarState::new(len - page + 1).position(top).viewport_content_length(page);
        bar.render(panel.inner(Margin::new(0, 1)), buffer, &mut state);
    }
}

/// Draws names, each with a description, over the lower end of an area.
fn draw_menu(
    title: &str,
    lines: Vec<(String, String)>,
    selected: Option<usize>,
    area: Rect,
    buffer: &mut Buffer,
) {
    if lines.is_empty() {
        return;
    }
    let height = (lines.len() + 2).min(area.height.into()) as u16;
    let over = Rect { y: area.bottom() - height, height, ..area };
    Clear.render(over, buffer);
    let lines = lines
        .into_iter()
        .map(|(name, about)| Span::raw(format!(" {name}  ")) + Span::styled(about, theme::DIM));
    let list = List::new(lines).block(border_block(true).title(format!(" {title} ")));
    let list = list.highlight_style(theme::selection_style(PaneFocus::Focused));
    StatefulWidget::render(list, over, buffer, &mut ListState::default().with_selected(selected));
}

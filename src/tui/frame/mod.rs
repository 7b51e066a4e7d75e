//! Draws the model: header, panels, details, footer and popups. Text arrives escaped, and is
//! truncated here.

pub(super) mod banner;
pub(super) mod footer;
pub(super) mod header;
pub(super) mod help;
mod loading;
pub(super) mod time_bar;

use super::app::browser::Browser;
use super::app::copy::CopyMenu;
use super::app::{Focus, Mode, Model};
use super::data::context::Context;
use super::theme::{self, PaneFocus, Theme};
use super::views::overview::{BROKERS_PANEL, TOPICS_PANEL};
use super::views::{ScreenId, TitleSummary, View};
use super::widgets::canvas::{Canvas, LineWriter};
use crate::base::text::{
    Thousands, display_width, to_sentence, truncate_end, truncate_middle, truncate_start,
};
use crate::tui::widgets::grid::Grid;
use crate::tui::widgets::layout::{DetailPlacement, Layout, MIN_HEIGHT, MIN_WIDTH, content_area};
use crate::tui::widgets::text_filter::Matcher;
use ratatui::Frame;
use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Rect};
use ratatui::style::Modifier;
use ratatui::text::{Line, Span};
use ratatui::widgets::{
    Block, BorderType, Clear, List, ListState, Scrollbar, ScrollbarOrientation, ScrollbarState,
    StatefulWidget, Widget,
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
    match &browser.held_contents {
        Some(held) if held.area == layout.contents() => buffer.merge(held),
        _ => draw_contents(browser, layout, buffer),
    }
    if !layout.time_bar.is_empty() {
        time_bar::draw(browser, layout.time_bar, buffer);
    }
    draw_open_menu(model, layout, buffer);
    footer::draw(model, browser, layout, buffer).map(|column| (column, layout.footer.y))
}

/// Draws the banner, the panels and the details.
pub(super) fn draw_contents(browser: &Browser, layout: &Layout, buffer: &mut Buffer) {
    banner::draw(&browser.banner, layout.banner, buffer);
    let screen = browser.screen();
    let is_overview = browser.shows_main_screen(ScreenId::Overview);
    for (index, (view, area)) in screen.panels.iter().zip(layout.panels.iter().copied()).enumerate()
    {
        let focus = match browser.focus {
            _ if index != screen.active_panel => PaneFocus::Unfocused,
            Focus::View => PaneFocus::Focused,
            Focus::Detail => PaneFocus::DetailsFocused,
        };
        let mut border = Border::new(view.title());
        border.summary = describe_rows(view.as_ref(), is_overview, &browser.ctx);
        if !is_overview {
            border.breadcrumbs = browser.breadcrumbs();
            border.other_lists = browser.other_list_titles();
            // The path of the selection is below its details, if those are shown.
            if let Some(detail) = &browser.detail
                && layout.detail.is_empty()
            {
                border.path = &detail.path;
            }
        }
        if !view.awaits_verdict(&browser.ctx) {
            view.legend().clone_into(&mut border.legend);
        }
        // A low screen has no room for the topics, but their number belongs on every overview.
        if is_overview && index == BROKERS_PANEL && layout.panels[TOPICS_PANEL].is_empty() {
            let topics = &screen.panels[TOPICS_PANEL];
            border.legend = topics.title() + &describe_rows(topics.as_ref(), true, &browser.ctx);
        }
        if !area.is_empty() {
            draw_panel(view.as_ref(), &border, browser, Canvas { buffer, area, focus });
        }
    }
    let area = layout.detail;
    let focused = browser.focus == Focus::Detail;
    match &browser.detail {
        Some(detail) if !area.is_empty() => {
            Border { path: &detail.path, ..Border::new(detail.title()) }
                .draw(focused, area, buffer);
            let focus = if focused { PaneFocus::Focused } else { PaneFocus::Unfocused };
            detail.draw(&mut Canvas { buffer, area: content_area(area), focus });
            let (top, len) = detail.scroll_top_and_len();
            draw_scrollbar(top, len, content_area(area).height.into(), area, buffer);
        }
        _ => Border::new("Details".to_owned()).draw(false, area, buffer),
    }
}

fn draw_open_menu(model: &Model, layout: &Layout, buffer: &mut Buffer) {
    // A hint takes the line above the prompt.
    let has_hint = matches!(model.mode, Mode::Prompt { hint: Some(_), .. });
    let above =
        Rect { height: layout.footer.y - layout.body.y - u16::from(has_hint), ..layout.body };
    match &model.mode {
        Mode::Prompt { .. } => {
            let (visible_results, selected) =
                model.prompt_search.visible_results(above.width.into());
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
        Mode::CountMenu(menu) => {
            let columns = menu.matching_columns().into_iter();
            let lines = columns.map(|column| (column.name.to_owned(), String::new())).collect();
            draw_menu("Count by", lines, Some(menu.selected), Rect { width: 32, ..above }, buffer);
        }
        Mode::CopyMenu(menu) => draw_copy_menu(menu, above, buffer),
        Mode::Panes | Mode::Filter { .. } | Mode::Help { .. } => {}
    }
}

fn draw_copy_menu(menu: &CopyMenu, area: Rect, buffer: &mut Buffer) {
    /// The borders, the key, and the spaces between the columns.
    const MARGINS: usize = 9;

    let items = menu.items.iter().map(|(_, item)| item);
    let label_width = items.clone().map(|item| item.label.len()).max().unwrap_or(0);
    let text_width = items.map(|item| display_width(&item.text)).max().unwrap_or(0);
    let width = (label_width + text_width + MARGINS).min(area.width.into());

    let mut lines = Vec::new();
    for (key, item) in &menu.items {
        let label = format!("{}  {:label_width$}", key.unwrap_or(' '), item.label);
        let text = truncate_end(&item.text, width.saturating_sub(label_width + MARGINS));
        lines.push((format!("{label}  {text}"), String::new()));
    }
    let area = Rect { width: width as u16, ..area };
    draw_menu("Copy", lines, Some(menu.list.cursor()), area, buffer);
}

/// What follows the name of a view: `: 3/50`, or its own summary, and its progress.
fn describe_rows(view: &dyn View, is_overview: bool, ctx: &Context) -> String {
    if view.awaits_verdict(ctx) {
        return String::new();
    }

    let own = view.summary(ctx);
    let mut summary = own.as_ref().map(|summary| format!(": {summary}")).unwrap_or_default();

    let list = view.list_cursor();
    let is_list = !is_overview && view.detail_placement() == DetailPlacement::BesideOrBelow;
    if is_list && list.len() > 0 && view.is_loaded() {
        let count = Thousands(list.len() as u64);
        let row = Thousands(list.cursor() as u64 + 1);
        let position = format!("{row}/{count}");
        summary = match own {
            None => format!(": {position}"),
            Some(TitleSummary::Count(rows)) if rows == list.len() => format!(": {position}"),
            Some(bound @ TitleSummary::AtLeast(_)) => format!(": {row} of {bound}"),
            Some(own) => format!(": {own} ({position})"),
        };
    }

    match view.progress_percent() {
        Some(percent @ 1..) => summary += &format!(" … {percent}%"),
        Some(0) if !view.is_loaded() => summary += " …",
        _ => {}
    }
    summary
}

/// What to show if a filter leaves no rows. `None` if the view has to say that it may lack some.
fn explain_empty_result(view: &dyn View, filter: &Matcher, browser: &Browser) -> Option<String> {
    // "No match" would pass for the answer to a condition that was never evaluated.
    if let Some(error) = view.condition_error(filter.text()) {
        if filter.is_key_and_value() {
            return Some(format!("No row has this text. {}", to_sentence(&error)));
        }
        if filter.pattern().contains('*') {
            let example = "name ~ orders*";
            if view.refuses_filter(example) {
                return Some("No row has this text. * is not a wildcard here.".to_owned());
            }
            return Some(format!(
                "No row has this text. * is a wildcard only in a condition: {example}"
            ));
        }
    }

    if view.may_lack_rows() {
        return None;
    }
    let message = if browser.has_other_panels() {
        "No match. Tab searches the next list, and the : prompt finds any object."
    } else {
        "No match. The : prompt finds any object."
    };
    Some(message.to_owned())
}

/// Draws a view with its border into the area of `canvas`.
fn draw_panel(view: &dyn View, border: &Border<'_>, browser: &Browser, canvas: Canvas<'_>) {
    let Canvas { buffer, area, focus } = canvas;
    border.draw(focus == PaneFocus::Focused, area, buffer);
    let content = content_area(area);
    let list = view.list_cursor();
    if view.awaits_verdict(&browser.ctx) {
        Grid::draw_empty("checking …", &mut Canvas { buffer, area: content, focus });
    } else if let Some(filter) = view.filter()
        && !filter.is_empty()
        && view.is_loaded()
        && list.len() == 0
        && let Some(message) = explain_empty_result(view, filter, browser)
    {
        Grid::draw_empty(&message, &mut Canvas { buffer, area: content, focus });
    } else if !content.is_empty() {
        view.draw(&browser.ctx, &mut Canvas { buffer, area: content, focus });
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

/// The texts in the border of a panel, escaped.
#[derive(Default)]
struct Border<'a> {
    /// The last is the name of the panel.
    breadcrumbs: Vec<String>,
    summary: String,
    /// The other lists of the tab: those before this one, and those after it.
    other_lists: [Vec<String>; 2],
    path: &'a str,
    /// Takes the place of the path.
    legend: String,
}

impl Border<'_> {
    fn new(name: String) -> Self {
        Self { breadcrumbs: vec![name], ..Self::default() }
    }

    fn draw(&self, focused: bool, area: Rect, buffer: &mut Buffer) {
        let [before, after] = &self.other_lists;
        let mut before: String = before.iter().flat_map(|title| [" ", title, " ·"]).collect();
        let mut after: String = after.iter().flat_map(|title| ["· ", title, " "]).collect();
        let full_width = usize::from(area.width).saturating_sub(4);
        let mut room = full_width.saturating_sub(display_width(&before) + display_width(&after));
        if room < full_width / 3 {
            before.clear();
            after.clear();
            room = full_width;
        }

        // A long name gives way to the summary.
        let name_width = room.saturating_sub(display_width(&self.summary)).max(room / 2);
        let name = fit_breadcrumbs(&self.breadcrumbs, name_width);
        let summary = truncate_end(&self.summary, room - display_width(&name));
        let title = [
            Span::styled(before, theme::DIM.remove_modifier(Modifier::BOLD)),
            Span::styled(format!(" {name}"), theme::TITLE.remove_modifier(Modifier::DIM)),
            Span::styled(summary + " ", theme::TEXT.remove_modifier(Modifier::DIM)),
            Span::styled(after, theme::DIM.remove_modifier(Modifier::BOLD)),
        ];
        let mut block = border_block(focused).title(Line::from_iter(title));
        if !self.legend.is_empty() {
            let legend = format!(" {} ", truncate_end(&self.legend, full_width));
            let style = theme::TEXT.remove_modifier(Modifier::DIM | Modifier::BOLD);
            block = block.title_bottom(Span::styled(legend, style));
        } else if !self.path.is_empty() {
            block = block.title_bottom(format!(" {} ", truncate_start(self.path, full_width)));
        }
        block.render(area, buffer);
    }
}

/// Drops the oldest breadcrumbs, and shortens the current name only if that is not enough.
fn fit_breadcrumbs(breadcrumbs: &[String], width: usize) -> String {
    for first in 0..breadcrumbs.len() {
        let dropped = if first > 0 { "… › " } else { "" };
        let shown = format!("{dropped}{}", breadcrumbs[first..].join(" › "));
        if display_width(&shown) <= width {
            return shown;
        }
    }
    breadcrumbs.last().map(|name| truncate_middle(name, width)).unwrap_or_default()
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

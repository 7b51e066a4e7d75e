//! The header: which cluster, when, and how it is; and the tabs.
//!
//! ```text
//!  kraftlens  demo · controller 3002, newest of 3 · 2026-03-02 17:45:10 UTC  ✗ 1 error  ! 1 warning
//!  1 Overview  2 Timeline  3 Topics  4 Nodes  5 Configs  6 Security  7 Tree  8 Records
//! ```

use crate::base::ids::Timestamp;
use crate::base::problem::Severity;
use crate::base::text::{HumanTime, counted, display_width, escape};
use crate::log::TrustMode;
use crate::tui::app::browser::Browser;
use crate::tui::data::liveness::Liveness;
use crate::tui::theme::{self, Status};
use crate::tui::views::{SCREENS, ScreenId, TAB_COUNT, round_duration};
use crate::tui::widgets::canvas::LineWriter;
use crate::tui::widgets::layout::Layout;
use ratatui::buffer::Buffer;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Tabs, Widget as _};

pub(super) fn draw(
    browser: &Browser,
    now: Option<Timestamp>,
    layout: &Layout,
    buffer: &mut Buffer,
) {
    let mut writer = LineWriter::new(buffer, layout.header);
    for (text, style) in status_badges(browser, browser.liveness(now)).iter().rev() {
        writer.write_right(&format!(" {text} "), *style);
    }
    if layout.header.width >= 100 {
        writer.write(" kraftlens ", theme::ACCENT);
    }
    // Drop a part rather than truncate it.
    let (parts, essential_count) = title_parts(browser, now);
    for (index, (part, style)) in parts.iter().enumerate() {
        if index >= essential_count && display_width(part) + 3 > writer.remaining_width() {
            break;
        }
        writer.write(if index == 0 { " " } else { " · " }, theme::DIM);
        writer.write(part, *style);
    }
    let current = browser.main_screen_id().has_tab().then_some(browser.main_screen_id() as usize);
    let tabs = Tabs::new(tab_titles(browser.main_screen_id(), layout.tabs.width))
        .select(current)
        .padding("", "")
        .divider("");
    tabs.highlight_style(theme::selection_style(theme::PaneFocus::Focused))
        .render(layout.tabs, buffer);
}

/// The counts of problems, or why there are none.
fn status_badges(browser: &Browser, liveness: Option<Liveness>) -> Vec<(String, Style)> {
    let mut parts = Vec::new();
    if browser.ctx.is_partly_known() {
        parts.push(("? partly known".to_owned(), theme::ACCENT));
    }
    if let Some(diagnosis) = &browser.ctx.diagnosis {
        if diagnosis.lacks_newer_kafka_records || browser.ctx.state.image().is_incomplete() {
            parts.push(("✗ incomplete".to_owned(), Status::Error.symbol_style()));
        }
        for (severity, one, many) in
            [(Severity::Error, "error", "errors"), (Severity::Warning, "warning", "warnings")]
        {
            let count = diagnosis.count(severity);
            let status = Status::from(severity);
            if count > 0 {
                parts.push((
                    format!("{} {}", status.symbol(), counted(count, one, many)),
                    status.symbol_style(),
                ));
            }
        }
    }
    if browser.ctx.diagnosis.is_none() {
        parts.push(("checking …".to_owned(), theme::DIM));
    } else if parts.is_empty() && browser.ctx.is_cluster_stopped() {
        parts.push(("■ shut down".to_owned(), theme::TITLE));
    } else if parts.is_empty() && matches!(liveness, None | Some(Liveness::Live | Liveness::Paused))
    {
        // The verdict may still have a reservation, such as a log without any record.
        let is_good = browser.ctx.diagnosis.as_ref().is_some_and(|it| it.status == Status::Good);
        if is_good {
            parts.push(("● no problems found".to_owned(), theme::GOOD));
        }
    }
    let progress = browser.history_load_percent().filter(|percent| *percent > 0);
    parts.splice(..0, progress.map(|percent| (format!("events {percent}%"), theme::DIM)));
    parts
}

/// What is shown, most important first, escaped. Also returns how many parts are never dropped.
fn title_parts(browser: &Browser, now: Option<Timestamp>) -> (Vec<(String, Style)>, usize) {
    let ctx = &browser.ctx;
    let liveness = browser.liveness(now);
    let log = ctx.state.image().log();
    let meta = log.side_files().meta_properties.as_ref();
    let mut parts = match log.trust_mode() {
        TrustMode::VerifiedOnly => Vec::new(),
        TrustMode::AllReadable => {
            vec![("INCLUDES DAMAGED".to_owned(), Status::Warning.symbol_style())]
        }
        TrustMode::AsKafka => vec![("AS KAFKA".to_owned(), Status::Warning.symbol_style())],
    };
    let given = &ctx.input.paths;
    let open = given.iter().find(|path| log.path().starts_with(path));
    let path = open.or(given.first()).map_or(log.path(), |path| path.as_path());
    parts.push((
        path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned(),
        theme::TITLE,
    ));
    let mut essential_count = 1;
    if let Some(time) = ctx.log_position.time.filter(|time| time.0 > 0) {
        if let (Some(liveness), Some(now)) = (liveness, now) {
            let (status, text) = liveness.describe(browser.last_record_time().unwrap_or(time), now);
            parts.push((format!("{} {text}", status.symbol()), status.symbol_style()));
            essential_count = parts.len();
        }
        parts.push((
            HumanTime(time).to_string(),
            if ctx.log_position.is_end { theme::TEXT } else { theme::ACCENT },
        ));
    }
    let node = meta.and_then(|meta| meta.node_id).map(|id| format!("node {id}"));
    let copies = ctx.input.copies_if_several.len();
    parts.extend(match ctx.current_copy_index() {
        Some(0) => Some((
            format!("{}, newest of {copies}", node.as_deref().unwrap_or("copy")),
            theme::TEXT,
        )),
        Some(index) => Some((
            format!("{}, copy {} of {copies}", node.as_deref().unwrap_or("older"), index + 1),
            theme::ACCENT,
        )),
        None => node.map(|node| (node, theme::TEXT)),
    });
    if let (None, Some(now), Some(time)) = (liveness, now, ctx.log_position.time) {
        let age = now.millis_since(time);
        // At an earlier moment, an age would be read as the distance from the end of the log.
        if time.0 > 0 && age >= 1000 && ctx.log_position.is_end {
            parts.push((format!("{} ago", round_duration(age)), theme::DIM));
        }
    }
    let escaped = parts.into_iter().map(|(part, style)| (escape(&part).into_owned(), style));
    (escaped.collect(), essential_count)
}

/// The tabs with their padding: as spacious as fits. On a narrow screen only the current one has a
/// name.
fn tab_titles(current: ScreenId, width: u16) -> Vec<Line<'static>> {
    let mut titles = Vec::new();
    for style in [TabStyle::Spacious, TabStyle::Tight, TabStyle::Numbers] {
        let tabs = SCREENS.iter().take(TAB_COUNT);
        titles = tabs.map(|entry| tab_title(entry.id, current, style)).collect();
        if titles.iter().map(Line::width).sum::<usize>() <= width.into() {
            break;
        }
    }
    titles
}

#[derive(Clone, Copy)]
enum TabStyle {
    Spacious,
    Tight,
    Numbers,
}

fn tab_title(tab: ScreenId, current: ScreenId, style: TabStyle) -> Line<'static> {
    let name = tab.entry().name;
    let label = match style {
        // With a space on both sides, a number would seem to belong to either name.
        TabStyle::Tight => format!(":{name}"),
        TabStyle::Numbers if tab != current => " ".to_owned(),
        TabStyle::Numbers | TabStyle::Spacious => format!(" {name} "),
    };
    Span::styled(format!(" {}", tab as usize + 1), theme::ACCENT) + Span::raw(label)
}

/// The view whose tab is at a column.
pub(crate) fn tab_at(current: ScreenId, width: u16, column: u16) -> Option<ScreenId> {
    let mut end = 0;
    let found = tab_titles(current, width).iter().position(|title| {
        end += title.width();
        usize::from(column) < end
    });
    SCREENS.get(found?).map(|entry| entry.id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tui::widgets::layout::MIN_WIDTH;

    /// Whatever the width, each main view can be seen and clicked; at 80 columns all have their
    /// names.
    #[test]
    fn every_tab_fits_at_every_width() {
        let at_80 = tab_titles(ScreenId::Overview, 80);
        assert!(at_80.iter().all(|title| title.to_string().contains(':')), "{at_80:?}");
        for width in MIN_WIDTH..200 {
            for entry in SCREENS.iter().take(TAB_COUNT) {
                let mut column = 0;
                for (title, tab) in tab_titles(entry.id, width).iter().zip(SCREENS) {
                    assert_eq!(tab_at(entry.id, width, column), Some(tab.id), "{width}");
                    column += title.width() as u16;
                    assert!(column <= width, "{width}");
                }
            }
        }
    }
}

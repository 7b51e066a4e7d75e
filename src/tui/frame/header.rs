//! The header: node, health, tabs and pane titles.
//!
//! ```text
//! controller 3001 · 2026-01-01 00:00:03, 2 days ago · MkU3…            ✗ 2 errors
//! 1 Overview 2 Topics 3 Brokers 4 Quorum 5 Configs 6 Security 7 Records 8 Problems
//! ━ topics: 12 ━━━━━━━━━━━━━━━━━━━━┬─ details ─────────────────────────────────
//! ```

use crate::image::State;
use crate::log::Trust;
use crate::text::{Clock, display_width, escape};
use crate::tree::Sign;
use crate::tui::browser::Browser;
use crate::tui::fit::cut_start;
use crate::tui::keys::view_key;
use crate::tui::layout::Layout;
use crate::tui::model::Focus;
use crate::tui::pen::Pen;
use crate::tui::theme::{Role, Theme};
use crate::tui::time::ago;
use crate::tui::views::{TABS, VIEWS, ViewId};
use crate::tui::world::World;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::widgets::{Tabs, Widget as _};

/// The separator between parts.
const JOINT: &str = " · ";

pub(super) fn draw(browser: &Browser, theme: Theme, layout: &Layout, buffer: &mut Buffer) {
    let mut pen = Pen::new(buffer, layout.header);
    match browser.world.judged.as_ref().and_then(|judged| judged.verdict()) {
        Some((worst, words)) => {
            let sign = worst.map_or(Some(Sign::Good), Sign::of).unwrap_or(Sign::Good);
            pen.write_right(&format!(" {} {words}", sign.glyph()), theme.style(sign.role()));
        }
        None if browser.is_judging() => pen.write_right(" checking …", theme.style(Role::Faint)),
        None => {}
    }
    // Drop a part rather than truncate it.
    for (at, part) in who(&browser.world).iter().enumerate() {
        let part = [if at > 0 { JOINT } else { "" }, part].concat();
        if at > 0 && display_width(&part) > pen.left() {
            break;
        }
        pen.write(&part, theme.style(if at == 0 { Role::Title } else { Role::Text }));
    }
    if let Some(area) = layout.tabs {
        let current = browser.current();
        let (titles, gap) = titles(current, area.width.into());
        let chosen = VIEWS.iter().take(TABS).position(|entry| Some(entry.id) == current);
        let tabs = Tabs::new(titles).select(chosen).padding("", "").divider(" ".repeat(gap));
        tabs.style(theme.style(Role::Label)).highlight_style(theme.chosen(true)).render(area, buffer);
    }
    rules(browser, theme, layout, buffer);
}

/// The node and time, most important first, escaped.
fn who(world: &World) -> Vec<String> {
    let state: &State = &world.state;
    let (log, cluster) = (state.image().log(), state.image().cluster());
    let meta = log.side_files().meta_properties.as_ref();
    let path = log.path().to_string_lossy();
    let node = meta.and_then(|meta| meta.node_id).map(|id| {
        let role = match (cluster.controllers().contains_key(&id.0), cluster.brokers().contains_key(&id.0)) {
            (true, true) => "broker and controller",
            (true, false) => "controller",
            (false, true) => "broker",
            (false, false) => "node",
        };
        format!("{role} {id}")
    });
    let read = match log.trust() {
        Trust::Checked => None,
        Trust::Untrusted => Some("UNTRUSTED".to_owned()),
        Trust::AsKafka => Some("AS KAFKA".to_owned()),
    };
    let is_named = node.is_some();
    let name = node.unwrap_or_else(|| crate::tui::file_name(log.path()));
    let time = world.here.time.map(|time| {
        let ago = world.now.and_then(|now| ago(time, now));
        format!("{}{}", Clock(time), ago.map(|ago| format!(", {ago}")).unwrap_or_default())
    });
    let id = meta.and_then(|meta| meta.cluster_id.clone());
    let path = is_named.then(|| path.into_owned());
    let parts = read.into_iter().chain([name]).chain(time).chain(id).chain(path);
    parts.map(|part| escape(&part).into_owned()).collect()
}

/// The tab labels and their spacing. On a narrow screen only the current tab has a name.
fn titles(current: Option<ViewId>, width: usize) -> (Vec<String>, usize) {
    let title = |is_named: &dyn Fn(ViewId) -> bool| -> Vec<String> {
        let tabs = VIEWS.iter().take(TABS);
        let tabs = tabs.map(|entry| {
            let key = view_key(entry.id).map_or_else(String::new, |key| key.to_string());
            if is_named(entry.id) { format!("{key} {}", entry.name) } else { key }
        });
        tabs.collect()
    };
    let all = title(&|_| true);
    let taken = all.iter().map(String::len).fold(TABS.saturating_sub(1), usize::saturating_add);
    match width.checked_sub(taken) {
        Some(left) => (all, if left < TABS { 1 } else { 2 }),
        None => (title(&|id| Some(id) == current), 1),
    }
}

/// The view whose tab is at a column.
pub(in crate::tui) fn tab_at(current: Option<ViewId>, width: u16, column: u16) -> Option<ViewId> {
    let (titles, gap) = titles(current, width.into());
    let mut end = 0usize;
    let found = titles.iter().position(|title| {
        end = end.saturating_add(title.len()).saturating_add(gap);
        usize::from(column) < end
    });
    VIEWS.get(found?).map(|entry| entry.id)
}

/// The focused pane gets a heavy rule.
fn rules(browser: &Browser, theme: Theme, layout: &Layout, buffer: &mut Buffer) {
    let line = layout.rules;
    let over = |pane: Rect| Rect::new(pane.x, line.y, pane.width, 1);
    let view = browser.view();
    if let (Some(pane), Some(view)) = (layout.view, view) {
        let mut behind = String::new();
        if let Some(count) = view.count(&browser.world) {
            behind = format!(": {count}");
        }
        if let Some(percent) = view.busy() {
            behind = format!("{behind} … {percent}%");
        }
        // Two dashes and the padding. Keep the end of the breadcrumbs.
        let room = usize::from(pane.width).saturating_sub(display_width(&behind).saturating_add(4));
        let title = format!("{}{behind}", cut_start(&browser.crumbs(), room));
        let focused = browser.focus == Focus::View;
        rule(&title, focused, theme, over(pane), buffer);
    }
    if let Some(divider) = layout.divider {
        Pen::new(buffer, over(divider)).write("┬─", theme.style(Role::Rule));
    }
    if let (Some(pane), Some(detail)) = (layout.detail, &browser.detail) {
        let title = detail.title(pane.height.into());
        let focused = browser.focus == Focus::Detail;
        rule(&title, focused, theme, over(pane), buffer);
    }
}

fn rule(title: &str, focused: bool, theme: Theme, area: Rect, buffer: &mut Buffer) {
    let (dash, role) = if focused { ("━", Role::FocusedRule) } else { ("─", Role::Rule) };
    let style = theme.style(role);
    let mut pen = Pen::new(buffer, area);
    pen.write(dash, style);
    pen.write(&format!(" {title} "), style);
    let rest = pen.left();
    pen.write(&dash.repeat(rest), style);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tui::layout::MIN_WIDTH;

    /// Whatever the width, each main view can be seen and clicked; at 80 columns all have their names.
    #[test]
    fn every_view_has_its_place_on_every_screen() {
        let (at_80, _) = titles(Some(ViewId::Overview), 80);
        assert!(at_80.iter().zip(VIEWS).all(|(title, entry)| title.ends_with(entry.name)), "{at_80:?}");
        for width in MIN_WIDTH..200 {
            for entry in VIEWS.iter().take(TABS) {
                let (titles, gap) = titles(Some(entry.id), width.into());
                let mut column = 0;
                for (title, tab) in titles.iter().zip(VIEWS) {
                    assert!(column + title.len() <= width.into(), "{width}: {titles:?}");
                    assert_eq!(tab_at(Some(entry.id), width, column.try_into().unwrap()), Some(tab.id), "{width}");
                    column += title.len() + gap;
                }
            }
        }
    }
}

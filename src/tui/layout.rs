//! The screen layout. Updating and drawing share it, so that paging matches what is visible.
//!
//! ```text
//! header   who, when, what is wrong
//! tabs     1 Overview 2 Topics 3 Brokers          (not on a low screen)
//! rules    ━ topics: 12 ━━┬─ details ────────
//! panes    view           │ details               (on a narrow screen the focused one)
//! time     2026-01-01 00:00:03 … (once another moment was looked at; 1 line on a low screen)
//! said     /image/topics/byName/orders, or a message
//! keys     prompt, or the keys that work here
//! ```

use super::model::Focus;
use ratatui::layout::{Constraint, Rect};

/// The smallest screen.
pub(super) const MIN_WIDTH: u16 = 40;
/// The smallest screen.
pub(super) const MIN_HEIGHT: u16 = 10;

const LOW_BELOW: u16 = 16;

/// From this width on the details are always visible.
const WIDE: u16 = 140;

/// How a view shares the width with the details.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Share {
    /// Percent of the width that the view takes.
    percent: u16,
    /// Columns from which on both fit beside each other; none when the view needs all of them.
    beside_from: Option<u16>,
}

impl Share {
    /// Of a view of names.
    pub(super) const TREE: Self = Self { percent: 42, beside_from: Some(64) };
    /// Of a view of wide rows.
    pub(super) const TABLE: Self = Self { percent: 60, beside_from: Some(110) };
    /// Of a view that is its own detail.
    pub(super) const ALONE: Self = Self { percent: 100, beside_from: None };
}

/// The areas. Panes have no area when they are not on the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) header: Rect,
    pub(super) tabs: Option<Rect>,
    pub(super) rules: Rect,
    pub(super) view: Option<Rect>,
    pub(super) divider: Option<Rect>,
    pub(super) detail: Option<Rect>,
    /// The time bar.
    pub(super) time: Option<Rect>,
    pub(super) said: Rect,
    pub(super) keys: Rect,
}

impl Layout {
    /// The areas of a screen; none when it is too small. `is_open` is whether the user opened the details.
    pub(super) fn new(size: (u16, u16), focus: Focus, share: Share, is_open: bool, with_time: bool) -> Option<Self> {
        let (width, height) = size;
        if width < MIN_WIDTH || height < MIN_HEIGHT {
            return None;
        }
        let is_low = height < LOW_BELOW;
        let time = match (with_time, is_low) {
            (false, _) => 0,
            (true, true) => 1,
            (true, false) => 2,
        };
        let (tabs, mut y) = (u16::from(!is_low), 0u16);
        let body = [4, tabs, time].into_iter().fold(height, u16::saturating_sub);
        let [header, tabs, rules, body, time, said, keys] = [1, tabs, 1, body, time, 1, 1].map(|height| {
            let area = Rect::new(0, y, width, height);
            y = area.bottom();
            area
        });
        let is_beside = share.beside_from.is_some_and(|from| width >= WIDE || is_open && width >= from);
        let (view, divider, detail) = match focus {
            _ if is_beside => {
                let parts = [Constraint::Percentage(share.percent), Constraint::Length(2), Constraint::Fill(1)];
                let [view, divider, detail] = ratatui::layout::Layout::horizontal(parts).areas(body);
                (Some(view), Some(divider), Some(detail))
            }
            Focus::View => (Some(body), None, None),
            Focus::Detail => (None, None, Some(body)),
        };
        Some(Self {
            header,
            tabs: (!is_low).then_some(tabs),
            rules,
            view,
            divider,
            detail,
            time: with_time.then_some(time),
            said,
            keys,
        })
    }

    /// All that is below the rules and above the keys.
    pub(super) fn panes(&self) -> Rect {
        let top = self.rules.bottom();
        Rect { y: top, height: self.said.bottom().saturating_sub(top), ..self.said }
    }

    /// Lines of the view; 0 while it is not on the screen.
    pub(super) fn view_height(&self) -> usize {
        self.view.map_or(0, |area| area.height.into())
    }

    /// Lines of the details; 0 while they are not on the screen.
    pub(super) fn detail_height(&self) -> usize {
        self.detail.map_or(0, |area| area.height.into())
    }
}

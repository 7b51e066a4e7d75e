//! The footer: a message or the selected path, then the prompt or the available keys.
//!
//! ```text
//! /image/topics/byName/orders/0
//! Enter open  / filter  d details  H history  : go to  ? help  q close
//! ```
//!
//! A long message is not truncated; it grows upwards.

use crate::text::{display_width, escape};
use crate::tui::browser::Browser;
use crate::tui::fit::{cut_start, wrap};
use crate::tui::keys::{Command, binding};
use crate::tui::layout::Layout;
use crate::tui::line::LineEditor;
use crate::tui::model::{Mode, Model};
use crate::tui::pen::Pen;
use crate::tui::theme::{Role, Theme};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::widgets::{Clear, Widget as _};

/// Draws and returns the column of the cursor when something is typed.
pub(super) fn draw(
    model: &Model,
    browser: &Browser,
    theme: Theme,
    layout: &Layout,
    buffer: &mut Buffer,
) -> Option<u16> {
    let (sign, line, hint) = match &model.mode {
        Mode::Filter { line } => ("/", line, browser.view().map(|view| view.filter_hint())),
        Mode::GoTo { line, hint, .. } => (":", line, hint.clone()),
        Mode::Panes | Mode::Help { .. } | Mode::Menu(_) => {
            match (&model.message, &browser.detail) {
                (Some(message), _) => say(message, theme.style(Role::Title), layout.panes(), buffer),
                (None, Some(detail)) => {
                    let path = cut_start(&detail.path, layout.said.width.into());
                    Pen::new(buffer, layout.said).write(&path, theme.style(Role::Faint));
                }
                (None, None) => {}
            }
            let close = if browser.closes() { "close" } else { "quit" };
            let last = [Command::GoTo, Command::Help, Command::Close];
            hints(&browser.offers(), &last, close, theme, layout.keys, buffer);
            return None;
        }
    };
    say(&hint.unwrap_or_default(), theme.style(Role::Title), layout.panes(), buffer);
    let mut pen = Pen::new(buffer, layout.keys);
    Some(prompt(sign, line, theme, &mut pen))
}

/// Writes a text over the last lines of an area, as many as it needs.
pub(super) fn say(text: &str, style: Style, area: Rect, buffer: &mut Buffer) {
    /// The line limit, so that the view stays visible.
    const MOST: usize = 6;
    if text.is_empty() {
        return;
    }
    let lines = wrap(text, area.width.into());
    let height = lines.len().min(MOST).min(area.height.into());
    let below = u16::try_from(height).unwrap_or(0);
    let top = area.bottom().saturating_sub(below);
    let over = Rect::new(area.x, top, area.width, below);
    Clear.render(over.intersection(buffer.area), buffer);
    let last = height.saturating_sub(1);
    for (at, y) in (over.top()..over.bottom()).enumerate() {
        let mut pen = Pen::at(buffer, over, y);
        match lines.get(at..) {
            // The rest, which the pen cuts.
            Some(rest) if at == last => pen.write(&rest.join(" "), style),
            Some([line, ..]) => pen.write(line, style),
            _ => {}
        }
    }
}

/// As many key hints as fit, followed by the permanent ones.
pub(super) fn hints(offers: &[Command], last: &[Command], close: &str, theme: Theme, area: Rect, buffer: &mut Buffer) {
    let hint = |command: &Command| {
        let binding = binding(*command)?;
        let word = if *command == Command::Close { close } else { binding.word };
        Some((binding.keys.first()?.to_string(), word))
    };
    let width = |(key, word): &(String, &str)| display_width(key).saturating_add(word.len()).saturating_add(3);
    let last: Vec<_> = last.iter().filter_map(hint).collect();
    let taken = last.iter().map(width).fold(0, usize::saturating_add);
    let mut left = usize::from(area.width).saturating_add(2).saturating_sub(taken);
    let mut shown: Vec<(String, &str)> = Vec::new();
    for hint in offers.iter().filter_map(hint) {
        match left.checked_sub(width(&hint)) {
            Some(rest) if !shown.contains(&hint) => left = rest,
            Some(_) => continue,
            None => break,
        }
        shown.push(hint);
    }
    let mut pen = Pen::new(buffer, area);
    for (key, word) in shown.iter().chain(&last) {
        pen.write(key, theme.style(Role::Key));
        pen.write(&format!(" {word}"), theme.style(Role::Faint));
        pen.skip(2);
    }
}

/// Draws a prompt, scrolled to keep the cursor visible. Returns the cursor column.
pub(super) fn prompt(sign: &str, line: &LineEditor, theme: Theme, pen: &mut Pen<'_>) -> u16 {
    pen.write(sign, theme.style(Role::Key));
    let (before, after) = line.parts();
    let before = cut_start(&escape(before), pen.left().saturating_sub(1));
    pen.write(&before, theme.style(Role::Text));
    let cursor = pen.x;
    pen.write(&escape(after), theme.style(Role::Text));
    cursor
}

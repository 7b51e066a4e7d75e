//! The footer: the prompt or the available keys, and above them a message, which grows upwards
//! instead of being cut.

use crate::base::text::{display_width, escape, truncate_start};
use crate::tui::app::browser::Browser;
use crate::tui::app::{Focus, Mode, Model};
use crate::tui::keymap::{Command, non_typing_binding};
use crate::tui::theme;
use crate::tui::views::{CONDITION_REFUSED, ScreenId};
use crate::tui::widgets::canvas::LineWriter;
use crate::tui::widgets::layout::Layout;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Text;
use ratatui::widgets::{Clear, Paragraph, Widget as _};

/// The most lines of a message, so that the view stays visible.
const MAX_MESSAGE_LINES: usize = 6;

/// The help has the others.
const MAX_KEY_HINTS: usize = 6;

/// Returns the column of the cursor when something is typed.
pub(super) fn draw(
    model: &Model,
    browser: &Browser,
    layout: &Layout,
    buffer: &mut Buffer,
) -> Option<u16> {
    let (prompt, message) = match &model.mode {
        Mode::Filter { line } if browser.active_view().refuses_filter(line.value()) => {
            (Some(("/", line)), Some(CONDITION_REFUSED.to_owned()))
        }
        Mode::Filter { line } => (Some(("/", line)), Some(browser.active_view().filter_hint())),
        Mode::Prompt { line, hint, .. } => (Some((":", line)), hint.clone()),
        Mode::CountMenu(menu) => {
            let is_unknown = menu.matching_columns().is_empty();
            (Some(("#", &menu.line)), is_unknown.then(|| "no column has this name".to_owned()))
        }
        Mode::Panes | Mode::Help { .. } | Mode::SortMenu { .. } | Mode::CopyMenu(_) => {
            (None, model.status_message.clone())
        }
    };
    if let Some(message) = message.filter(|message| !message.is_empty()) {
        let lines = textwrap::wrap(&message, usize::from(layout.footer.width) - 1);
        let height = lines.len().min(MAX_MESSAGE_LINES) as u16;
        let bottom = if layout.time_bar.is_empty() || prompt.is_some() {
            layout.footer.y
        } else {
            layout.time_bar.y
        };
        let area = Rect { y: bottom.saturating_sub(height), height, ..layout.footer };
        Clear.render(area, buffer);
        Paragraph::new(Text::from_iter(lines.iter().map(|line| format!(" {line}"))))
            .style(theme::TITLE)
            .render(area, buffer);
    }
    let mut writer = LineWriter::new(buffer, layout.footer);
    let Some((sign, line)) = prompt else {
        for (_, key, label) in fitting_key_hints(browser, layout.footer.width) {
            writer.write(&format!(" {key}"), theme::ACCENT);
            writer.write(&format!(" {label} "), theme::TEXT);
        }
        return None;
    };
    // The line scrolls to keep the cursor visible.
    let before: String = line.value().chars().take(line.cursor()).collect();
    writer.write(sign, theme::ACCENT);
    writer.write(&truncate_start(&escape(&before), writer.remaining_width() - 1), theme::TEXT);
    let cursor = writer.x;
    writer.write(&escape(line.value().get(before.len()..)?), theme::TEXT);
    Some(cursor)
}

/// A command, its key, and what it does.
type KeyHint = (Command, String, &'static str);

fn hint_width((_, key, label): &KeyHint) -> usize {
    display_width(key) + label.len() + 3
}

/// The most useful of the available commands, followed by the permanent ones.
fn fitting_key_hints(browser: &Browser, width: u16) -> Vec<KeyHint> {
    let hint = |command: Command| {
        let binding = non_typing_binding(command)?;
        let label = match command {
            Command::Close if browser.can_close_topmost() => "close",
            Command::Open if browser.focus == Focus::View => {
                browser.active_view().enter_key_label()
            }
            Command::ToggleFollow if browser.time_travel.following.is_some() => "pause",
            Command::ToggleFollow => "resume",
            Command::CycleFocus { .. } if !browser.shows_main_screen(ScreenId::Overview) => {
                "next list"
            }
            _ => binding.footer_label,
        };
        Some((command, binding.keys.first()?.to_string(), label))
    };
    let last: Vec<KeyHint> =
        [Command::OpenPrompt, Command::Help].into_iter().filter_map(hint).collect();
    let mut remaining = usize::from(width).saturating_sub(last.iter().map(hint_width).sum());
    let mut shown = Vec::new();
    for hint in browser.available_commands().into_iter().chain([Command::Close]).filter_map(hint) {
        if shown.len() + last.len() == MAX_KEY_HINTS {
            break;
        }
        match remaining.checked_sub(hint_width(&hint)) {
            Some(_) if shown.contains(&hint) => continue,
            Some(rest) => remaining = rest,
            None => break,
        }
        shown.push(hint);
    }
    let mut hints = [shown, last].concat();
    hints.sort_by_key(|(command, ..)| *command == Command::Close);
    hints
}

/// The command whose hint is at a column.
pub(crate) fn command_at(browser: &Browser, width: u16, column: u16) -> Option<Command> {
    let mut end = 0;
    let is_hit = |hint: &KeyHint| {
        end += hint_width(hint);
        usize::from(column) < end
    };
    fitting_key_hints(browser, width).into_iter().find(is_hit).map(|(command, ..)| command)
}

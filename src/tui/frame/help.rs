//! The help, made from the keymap: first the keys that work here, then all of them.

use crate::base::text::PadRight;
use crate::tui::app::{Mode, Model};
use crate::tui::keymap::{BINDINGS, Command, HelpGroup, Key, non_typing_binding};
use crate::tui::theme::{self, Status};
use crate::tui::views::SCREENS;
use itertools::Itertools as _;
use ratatui::buffer::Buffer;
use ratatui::layout::{Constraint, Rect};
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Clear, Paragraph, Widget as _};

const KEYS_WIDTH: usize = 19;
const MAX_WIDTH: u16 = 80;

const LEGEND: [(Status, &str); 6] = [
    (Status::Error, "broken, or named by an error; its page says why"),
    (Status::Warning, "needs attention"),
    (Status::Good, "up, or a voter"),
    (Status::Leader, "the leader of the quorum"),
    (Status::LastSeen, "last seen up, before the cluster or this node stopped"),
    (Status::Decommissioned, "a decommissioned controller"),
];

/// Commands that work in every view.
const GLOBAL_COMMANDS: [Command; 7] = [
    Command::OpenPrompt,
    Command::LastHealthy,
    Command::ToggleMark,
    Command::Diff,
    Command::ShowCommandLine,
    Command::Back,
    Command::Close,
];

/// The keys of a group, each with its help. The tabs come first.
pub(crate) fn group_help(group: HelpGroup) -> Vec<(Vec<Key>, &'static str)> {
    let mut entries = Vec::new();
    if group == HelpGroup::Go {
        for (key, tab) in ('1'..='8').zip(SCREENS) {
            entries.push((vec![Key::Char(key)], tab.about));
        }
    }

    for binding in BINDINGS.iter().filter(|binding| binding.group == group) {
        entries.push((binding.keys.to_vec(), binding.help));
    }
    entries
}

fn lines(model: &Model) -> Vec<Line<'static>> {
    let room = usize::from(model.size.0.min(MAX_WIDTH)).saturating_sub(KEYS_WIDTH + 3);
    let mut lines = Vec::new();
    let mut add = |keys: &str, text: &str, style: Style| {
        for (n, part) in textwrap::wrap(text, room).into_iter().enumerate() {
            let keys = format!(" {}", PadRight(if n == 0 { keys } else { "" }, KEYS_WIDTH));
            lines.push(Line::from_iter([Span::styled(keys, style), Span::raw(part.into_owned())]));
        }
    };
    let names = |keys: &[Key]| keys.iter().join("  ");
    if let Mode::Help { shows_all_keys: true, .. } = model.mode {
        for group in HelpGroup::ALL {
            add(group.name(), "", theme::TITLE);
            group_help(group)
                .iter()
                .for_each(|(keys, help)| add(&format!(" {}", names(keys)), help, theme::ACCENT));
        }
        add("Mouse", "", theme::TITLE);
        add(" click", "a row, a tab, a key below, a moment; a heading sorts", theme::ACCENT);
        add(" double click", "as Enter", theme::ACCENT);
        add("Symbols", "", theme::TITLE);
        LEGEND.iter().for_each(|(status, text)| {
            add(&format!(" {}", status.symbol()), text, status.symbol_style())
        });
        return lines;
    }
    let mut commands =
        model.browser.as_ref().map(|browser| browser.available_commands()).unwrap_or_default();
    commands.extend(GLOBAL_COMMANDS);
    // They share a line below, so that the page fits 24 rows.
    commands.retain(|command| !matches!(command, Command::StepInTime { .. }));
    add("1 to 8", "open a tab; again for its next list", theme::ACCENT);
    add("↑  ↓  PgUp  PgDn", "move; g and G: first and last line", theme::ACCENT);
    let has_table = [Command::Sort, Command::CountBy].iter().all(|it| commands.contains(it));
    for binding in commands.into_iter().unique().filter_map(non_typing_binding) {
        match binding.command {
            Command::Sort if has_table => {
                add("s  #", "sort by a column; group and count by a column", theme::ACCENT);
            }
            Command::CountBy if has_table => {}
            _ => add(&names(binding.keys), binding.help, theme::ACCENT),
        }
    }
    add("K  J", "the previous and the next event; in Records: batch", theme::ACCENT);
    add(":9:00..", "what changed since 9:00; :9:00 goes to that time", theme::ACCENT);
    lines
}

/// Lines on a screen of a size.
pub(crate) fn page_height(size: (u16, u16)) -> usize {
    size.1.saturating_sub(2).into()
}

/// The first line when the last one is at the bottom.
pub(crate) fn max_scroll_top(model: &Model) -> usize {
    match model.mode {
        Mode::Help { .. } => lines(model).len().saturating_sub(page_height(model.size)),
        _ => 0,
    }
}

pub(super) fn draw(model: &Model, top: usize, screen: Rect, buffer: &mut Buffer) {
    let (title, more) = match model.mode {
        Mode::Help { shows_all_keys: true, .. } => (" All keys ", " ↓ more  q close "),
        _ => (" Keys that work here ", " ? all keys  q close "),
    };
    let lines = lines(model);
    let area = screen.centered(Constraint::Max(MAX_WIDTH), Constraint::Max(lines.len() as u16 + 2));
    Clear.render(area, buffer);
    let block =
        super::border_block(true).title(title).title_bottom(Line::raw(more).right_aligned());
    Paragraph::new(lines).block(block).scroll((top as u16, 0)).render(area, buffer);
}

//! The help, made from the keymap: first the keys that work here, then all of them.

use crate::text::PadRight;
use crate::tree::Sign;
use crate::tui::fit::wrap;
use crate::tui::keys::{self, Command, Group, Key, binding, view_key};
use crate::tui::model::{Content, Mode, Model};
use crate::tui::pen::Pen;
use crate::tui::theme::{Role, Theme};
use crate::tui::views::{TABS, VIEWS};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

const KEYS_WIDTH: usize = 18;

struct Line {
    keys: String,
    text: String,
    role: Role,
}

/// What the signs mean.
const SIGNS: &[(Sign, &str)] = &[
    (Sign::Error, "an error, or a partition without a leader"),
    (Sign::Warning, "a warning"),
    (Sign::Decommissioned, "a decommissioned controller"),
];

/// Commands that work in every view.
const EVERYWHERE: &[Command] =
    &[Command::GoTo, Command::Back, Command::Close, Command::Healthy, Command::Mark, Command::ShellLine];

fn lines(model: &Model) -> Vec<Line> {
    let room = usize::from(model.size.0).saturating_sub(KEYS_WIDTH.saturating_add(2));
    let mut lines = Vec::new();
    let mut add = |keys: &str, text: &str, role: Role| {
        let mut keys = keys.to_owned();
        for piece in wrap(text, room) {
            lines.push(Line { keys: std::mem::take(&mut keys), text: piece.to_owned(), role });
        }
    };
    let named = |keys: &[Key]| keys.iter().map(Key::to_string).collect::<Vec<_>>().join("  ");
    if let Mode::Help { all: true, .. } = model.mode {
        for group in Group::ALL {
            add(group.name(), "", Role::Title);
            for (keys, help) in keys::help(group) {
                add(&format!("  {}", named(&keys)), help, Role::Key);
            }
            add("", "", Role::Text);
        }
        add("Mouse", "", Role::Title);
        add("  click", "select; on a column heading: sort", Role::Key);
        add("  double click", "as Enter", Role::Key);
        add("  wheel", "scroll the pane under the pointer", Role::Key);
        add("", "", Role::Text);
        add("Signs", "", Role::Title);
        for (sign, text) in SIGNS {
            add(&format!("  {}", sign.glyph()), text, sign.role());
        }
        return lines;
    }
    if model.is_choosing {
        add("↑  ↓  PgUp  PgDn", "move; g and G: first and last line", Role::Key);
        for binding in [Command::Open, Command::Filter, Command::Close].into_iter().filter_map(binding) {
            let help = if binding.command == Command::Open { "open this node" } else { binding.help };
            add(&named(binding.keys), help, Role::Key);
        }
        return lines;
    }
    let offers = match &model.content {
        Content::Ready(browser) => browser.offers(),
        Content::Loading(_) => Vec::new(),
    };
    let mut here: Vec<Command> = Vec::new();
    for command in offers.iter().chain(EVERYWHERE) {
        if !here.contains(command) {
            here.push(*command);
        }
    }
    let views = VIEWS.iter().take(TABS).filter_map(|view| Some(format!("{} {}", view_key(view.id)?, view.name)));
    add("1 to 8", &views.collect::<Vec<_>>().join(", "), Role::Key);
    add("↑  ↓  PgUp  PgDn", "move; g and G: first and last line", Role::Key);
    for binding in here.into_iter().filter_map(binding) {
        add(&named(binding.keys), binding.help, Role::Key);
    }
    add("K  J", "previous and next event", Role::Key);
    lines
}

/// Lines on a screen of a size.
pub(in crate::tui) fn height(size: (u16, u16)) -> usize {
    size.1.saturating_sub(2).into()
}

/// The first line when the last one is at the bottom.
pub(in crate::tui) fn last_top(model: &Model) -> usize {
    match model.mode {
        Mode::Help { .. } => lines(model).len().saturating_sub(height(model.size)),
        _ => 0,
    }
}

pub(super) fn draw(model: &Model, top: usize, theme: Theme, area: Rect, buffer: &mut Buffer) {
    let mut pen = Pen::new(buffer, area);
    let (title, more) = match model.mode {
        Mode::Help { all: true, .. } => ("All keys", "q: close"),
        _ => ("Keys that work here", "?: all keys  q: close"),
    };
    pen.write_right(more, theme.style(Role::Faint));
    pen.write(title, theme.style(Role::Title));
    let body = area.top().saturating_add(2)..area.bottom();
    for (line, y) in lines(model).iter().skip(top).zip(body) {
        let mut pen = Pen::at(buffer, area, y);
        let keys = PadRight(&line.keys, KEYS_WIDTH).to_string();
        pen.write(&keys, theme.style(line.role));
        pen.skip(2);
        pen.write(&line.text, theme.style(Role::Text));
    }
}

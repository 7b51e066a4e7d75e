//! The menu of `y`: the values of the selection, as a command takes them.

use super::browser::Browser;
use super::{Effect, Focus, Mode, Model};
use crate::render::{Link, Row, RowValue};
use crate::tui::data::copy_items::{CopyItem, config_items, node_items, subject_items};
use crate::tui::keymap::Command;
use crate::tui::terminal::clipboard;
use crate::tui::views::Selection;
use crate::tui::views::records::record_copy_items;
use crate::tui::widgets::cursor::ListCursor;
use itertools::Itertools as _;

/// A plan can have hundreds of commands. Those after the first few are copied from their lines.
const MAX_COMMANDS: usize = 6;

#[derive(Clone, Debug)]
pub(crate) struct CopyMenu {
    /// Each with the key that copies it, if one is left.
    pub(crate) items: Vec<(Option<char>, CopyItem)>,
    pub(crate) list: ListCursor,
}

impl CopyMenu {
    /// `y` copies the first item. The others get a letter of their label, or else a digit.
    fn new(items: Vec<CopyItem>) -> Self {
        // The keys that move in the menu or close it are not available.
        let mut taken = vec!['j', 'q'];
        let mut keyed = Vec::new();
        for item in items.into_iter().unique_by(|item| item.text.clone()) {
            let initial = item.label.chars().next().map(|c| c.to_ascii_lowercase());
            let mut candidates = ['y'].into_iter().chain(initial).chain('1'..='9');
            let key = candidates.find(|key| *key != 'k' && !taken.contains(key));
            taken.extend(key);
            keyed.push((key, item));
        }

        let mut list = ListCursor::default();
        list.resize(keyed.len(), 0);
        Self { items: keyed, list }
    }

    pub(super) fn position_of_key(&self, key: char) -> Option<usize> {
        self.items.iter().position(|(other, _)| *other == Some(key))
    }
}

impl Model {
    pub(super) fn open_copy_menu(&mut self) {
        let items = self.browser.as_ref().map(Browser::copy_items).unwrap_or_default();
        if items.is_empty() {
            self.status_message = Some("nothing to copy here".to_owned());
        } else {
            self.mode = Mode::CopyMenu(CopyMenu::new(items));
        }
    }

    pub(super) fn handle_in_copy_menu(&mut self, command: Command) -> Option<Effect> {
        let Mode::CopyMenu(menu) = &mut self.mode else { return None };
        if menu.list.try_handle_movement(command, menu.items.len()) {
            return None;
        }

        let chosen = match command {
            Command::Choose(index) => menu.items.get(index),
            Command::Open => menu.items.get(menu.list.cursor()),
            _ => None,
        };
        let text = chosen.map(|(_, item)| item.text.clone());
        self.mode = Mode::Panes;
        self.copy(text?)
    }

    fn copy(&mut self, text: String) -> Option<Effect> {
        let fits = text.len() <= clipboard::MAX_BYTES;
        self.status_message = Some(if fits {
            format!("copied, and printed on exit: {text}")
        } else {
            "too long for the clipboard; it will be printed on exit".to_owned()
        });
        self.copied_texts.push(text);
        fits.then_some(Effect::CopyToClipboard)
    }
}

impl Browser {
    /// The values of the selected line of a page, and then those of the selected row.
    fn copy_items(&self) -> Vec<CopyItem> {
        let view = self.active_view();
        let line = match &self.detail {
            Some(detail) if self.focus == Focus::Detail => detail.selected_line(),
            _ => view.selected_page_line(),
        };

        let mut items = Vec::new();
        if let Some(line) = line {
            if let Some(row) = &line.row {
                items.extend(row_items(row));
            }
            if let Some(link) = &line.link {
                items.extend(self.link_items(link));
            }
        }

        let selection = view.selected(&self.ctx);
        if let Some(Selection::Custom(details)) = &selection {
            let commands = details.page.commands().take(MAX_COMMANDS);
            items.extend(commands.map(|command| CopyItem::new("command", command)));
        }
        items.extend(view.copy_items());
        match selection {
            Some(Selection::Node(node)) => items.extend(node_items(&node, &self.ctx)),
            Some(Selection::Subject(subject)) => items.extend(subject_items(&subject, &self.ctx)),
            Some(Selection::Record(record)) => items.extend(record_copy_items(record, &self.ctx)),
            Some(Selection::Custom(details)) => {
                items.extend(self.link_items(&details.path_or_selector));
            }
            None => {}
        }

        items.retain(|item| !item.text.is_empty());
        items
    }

    /// The values of what a link leads to.
    fn link_items(&self, link: &str) -> Vec<CopyItem> {
        match Link::parse(link) {
            Link::Object(object) => match self.find_node(object) {
                Some(node) => node_items(&node, &self.ctx),
                None => Vec::new(),
            },
            Link::Record(offset) | Link::Event(offset) | Link::Moment(offset) => {
                vec![CopyItem::new("offset", offset)]
            }
            _ => Vec::new(),
        }
    }
}

fn row_items(row: &Row) -> Vec<CopyItem> {
    // A single word, such as an ID or a rack, is a value as it stands.
    let is_word = !row.text.contains(' ') && row.prose_indent.is_none();
    match &row.value {
        Some(RowValue::Address(address)) => vec![CopyItem::new("address", address)],
        Some(RowValue::Config(key, value)) => config_items(key, value.as_deref()),
        None if row.is_command => vec![CopyItem::new("command", &row.text)],
        None if is_word => CopyItem::unless_masked("value", &row.text).into_iter().collect(),
        None => Vec::new(),
    }
}

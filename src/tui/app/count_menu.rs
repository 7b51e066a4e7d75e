//! The menu of `#`: the columns that a table can be counted by. Typing narrows it.

use super::{Mode, Model};
use crate::base::sort::sort_by_key;
use crate::model::Field;
use crate::tui::keymap::Command;
use tui_input::Input;

#[derive(Clone, Debug)]
pub(crate) struct CountMenu {
    columns: Vec<&'static Field>,
    pub(crate) line: Input,
    /// An index into [`Self::matching_columns`].
    pub(crate) selected: usize,
}

impl CountMenu {
    /// Those whose name has the typed text: first an equal name, then those that begin with it.
    pub(crate) fn matching_columns(&self) -> Vec<&'static Field> {
        let typed = self.line.value().replace([' ', '-'], "").to_lowercase();
        let mut columns = self.columns.clone();
        columns.retain(|column| column.name.to_lowercase().contains(&typed));
        sort_by_key(&mut columns, |column| {
            let name = column.name.to_lowercase();
            (name != typed, !name.starts_with(&typed))
        });
        columns
    }
}

impl Model {
    pub(super) fn open_count_menu(&mut self) {
        let Some(browser) = &self.browser else { return };
        let columns = browser.active_view().countable_columns();
        if columns.is_empty() {
            self.status_message = Some("nothing to count here".to_owned());
        } else {
            self.mode = Mode::CountMenu(CountMenu { columns, line: Input::default(), selected: 0 });
        }
    }

    pub(super) fn handle_in_count_menu(&mut self, command: Command) {
        let (Mode::CountMenu(menu), Some(browser)) = (&mut self.mode, &mut self.browser) else {
            return;
        };
        let columns = menu.matching_columns();
        match command {
            Command::Edit(request) => {
                menu.line.handle(request);
                menu.selected = 0;
            }
            Command::PreviousMatch => menu.selected = menu.selected.saturating_sub(1),
            Command::NextMatch if menu.selected + 1 < columns.len() => menu.selected += 1,
            Command::Cancel => self.mode = Mode::Panes,
            Command::Accept => {
                let Some(column) = columns.get(menu.selected) else { return };
                if let Some(view) = browser.active_view_mut().0.count_by(column) {
                    browser.push_view(view);
                }
                self.mode = Mode::Panes;
            }
            _ => {}
        }
    }
}

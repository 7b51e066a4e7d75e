//! What is on the screen, and what each action does to it. Nothing here knows a terminal.

pub(crate) mod browser;
pub(crate) mod copy;
pub(crate) mod count_menu;
mod following;
pub(crate) mod prompt_commands;
mod save;
pub(crate) mod text_input;
pub(crate) mod tree_paths;

use super::data::context::{Context, LoadedState, Settings};
use super::data::time_travel::{Destination, TimeTravel};
use super::frame::{footer, header, help, time_bar};
use super::keymap::{self, Command, Key, line_delta};
use super::task::TaskProgress;
use super::views::{SCREENS, ScreenId};
use super::widgets::cursor::ListCursor;
use crate::base::ids::Timestamp;
use crate::base::text::escape;
use crate::query::tree::Secrets;
use crate::tui::views::subject::search::PromptSearch;
use crate::tui::widgets::layout::{Layout, content_area};
use browser::{Browser, content_size};
use copy::CopyMenu;
use count_menu::CountMenu;
use ratatui::layout::{Position, Rect};
use save::{Saving, is_save_command};
use std::path::PathBuf;
use tui_input::Input;

/// What happens.
#[derive(Debug)]
pub(crate) enum Action {
    /// A key that is bound.
    Command(Command),
    /// The mouse chose a cell.
    Click {
        column: u16,
        row: u16,
        /// Whether it is the second click on the same cell.
        double: bool,
    },
    /// The wheel turned over a cell, by lines; below 0 is up.
    Wheel { column: u16, row: u16, lines: isize },
    /// The screen has another size: columns, rows.
    Resize(u16, u16),
    /// The state was read, or why it was not.
    Loaded(Box<Result<LoadedState, String>>),
    /// A background task finished.
    TaskDone,
    /// The clock has advanced to this time.
    Tick(Timestamp),
}

impl Action {
    /// Whether its effect must be seen at once, even if the panels are still loading.
    fn acts_on_panels(&self) -> bool {
        use Command::{EndOfLog, LastHealthy, StepInTime};
        !matches!(
            self,
            Self::Command(StepInTime { .. } | LastHealthy | EndOfLog)
                | Self::TaskDone
                | Self::Tick(_)
        )
    }
}

/// A side effect for the event loop to perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Quit,
    /// Read these paths in the background, and open this copy or the newest.
    Load {
        paths: Vec<PathBuf>,
        copy: Option<PathBuf>,
    },
    /// Give the terminal back until the process is continued.
    Suspend,

    /// Put the last text of [`Model::copied_texts`] on the clipboard.
    CopyToClipboard,
}

/// The focused pane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Focus {
    View,
    Detail,
}

/// What keys act on.
#[derive(Clone, Debug)]
pub(super) enum Mode {
    Panes,
    /// The filter of the view is being typed.
    Filter {
        line: Input,
    },
    /// A place to go to, or a command, is being typed.
    Prompt {
        line: Input,
        /// What may be typed, what Tab found, or what is wrong, escaped.
        hint: Option<String>,
        /// The position in the input history.
        history_steps_back: usize,
    },
    /// The help, from a line on: the keys that work here, or all of them.
    Help {
        top: usize,
        shows_all_keys: bool,
    },
    SortMenu {
        columns: Vec<String>,
        list: ListCursor,
    },
    CopyMenu(CopyMenu),
    CountMenu(CountMenu),
}

/// What is being read.
#[derive(Clone, Debug, Default)]
pub(super) struct LoadingState {
    pub(super) paths: Vec<PathBuf>,
    /// How far it is.
    pub(super) progress: TaskProgress,
}

pub(super) struct Model {
    /// None until the first state is read.
    pub(super) browser: Option<Browser>,
    /// What is shown until then.
    pub(super) loading: LoadingState,
    pub(super) mode: Mode,
    /// Shown until the next key, escaped.
    pub(super) status_message: Option<String>,
    /// Columns and rows.
    pub(super) size: (u16, u16),
    pub(super) settings: Settings,
    /// Whether files are read while others are on the screen.
    pub(super) is_loading_in_background: bool,
    /// What is found for a line at `:`.
    pub(super) prompt_search: PromptSearch,
    /// What was copied, escaped.
    pub(super) copied_texts: Vec<String>,
    /// The input history of `:`, oldest first.
    pub(super) prompt_history: Vec<String>,
    /// Keys typed ahead while loading.
    type_ahead: Vec<Key>,
    saving: Option<Saving>,
}

/// The most keys that are kept for later.
const MAX_TYPE_AHEAD: usize = 256;

impl Model {
    /// A model that waits for its state.
    pub(super) fn new(loading: LoadingState, settings: Settings, size: (u16, u16)) -> Self {
        Self {
            browser: None,
            loading,
            mode: Mode::Panes,
            status_message: None,
            size,
            settings,
            is_loading_in_background: false,
            prompt_search: PromptSearch::default(),
            copied_texts: Vec::new(),
            prompt_history: Vec::new(),
            type_ahead: Vec::new(),
            saving: None,
        }
    }

    /// Handles a key, or queues it until the data is loaded.
    pub(super) fn handle_key(&mut self, key: Key) -> Option<Effect> {
        let command = self.command_for_key(key);
        let selects =
            matches!(command, Some(Command::Accept | Command::NextMatch | Command::PreviousMatch));
        let must_wait = match &self.mode {
            Mode::Help { .. } | Mode::SortMenu { .. } | Mode::CopyMenu(_) | Mode::CountMenu(_) => {
                false
            }
            _ if !self.type_ahead.is_empty() => true,
            Mode::Panes => {
                let needs_moment = matches!(
                    command,
                    Some(Command::ToggleMark | Command::Diff | Command::ShowCommandLine)
                );
                self.browser.is_none()
                    || !self.has_loaded_rows() && command.is_some_and(needs_rows)
                    || self.is_traveling() && needs_moment
            }
            // Wait for the results of the full input, not of a prefix.
            Mode::Filter { .. } => selects && !self.has_loaded_rows(),
            // Rows that are still being computed would be missing from the file.
            Mode::Prompt { line, .. } if is_save_command(line.value()) => {
                selects && self.browser.as_ref().is_some_and(Browser::is_busy)
            }
            Mode::Prompt { .. } if command == Some(Command::Accept) => {
                self.prompt_search.is_undecided()
            }
            Mode::Prompt { .. } => selects && self.prompt_search.is_matching(),
        };
        let is_typing = self.type_ahead.iter().any(|key| matches!(key, Key::Char(':' | '/' | '#')));
        match command {
            _ if !must_wait => {}
            // Discard the queued keys.
            Some(Command::Back | Command::Cancel) => self.type_ahead.clear(),
            Some(Command::Suspend) => {}
            Some(Command::Quit | Command::Close | Command::Help) if !is_typing => {}
            // There is no prompt on the screen yet that it could cancel.
            Some(Command::Quit) if self.browser.is_none() => {}
            _ => {
                if self.type_ahead.len() < MAX_TYPE_AHEAD {
                    self.type_ahead.push(key);
                }
                return None;
            }
        }
        self.update(Action::Command(command?))
    }

    /// What a key means now.
    pub(super) fn action_for_key(&self, key: Key) -> Option<Action> {
        self.command_for_key(key).map(Action::Command)
    }

    fn command_for_key(&self, key: Key) -> Option<Command> {
        if let (Mode::CopyMenu(menu), Key::Char(key)) = (&self.mode, key)
            && let Some(index) = menu.position_of_key(key)
        {
            return Some(Command::Choose(index));
        }

        let is_typing =
            matches!(self.mode, Mode::Filter { .. } | Mode::Prompt { .. } | Mode::CountMenu(_));
        keymap::command_for_key(is_typing, key)
    }

    /// The areas of the screen; none when it is too small or nothing is read yet.
    pub(super) fn layout(&self) -> Option<Layout> {
        self.browser.as_ref()?.layout(self.size)
    }

    /// Whether something on the screen waits for a background task.
    pub(super) fn is_busy(&self) -> bool {
        self.browser.as_ref().is_none_or(Browser::is_busy)
            || self.prompt_search.is_busy()
            || self.saving.is_some()
    }

    /// Whether the screen changes by itself, and so needs [`Action::Tick`].
    pub(super) fn needs_clock(&self) -> bool {
        self.browser.as_ref().is_some_and(|browser| {
            browser.ctx.input.log_end.is_some()
                || browser.is_running()
                || browser.time_travel.following.is_some()
        })
    }

    /// Does an action, and then the keys that were typed ahead, up to the first effect. The next
    /// call goes on from there.
    pub(super) fn update(&mut self, action: Action) -> Option<Effect> {
        if let Some(browser) = &mut self.browser
            && action.acts_on_panels()
        {
            browser.held_contents = None;
        }

        let mut effect = match action {
            Action::Command(command) => {
                self.status_message = None;
                self.handle_command(command)
            }
            Action::Click { column, row, double } => {
                self.status_message = None;
                self.click(Position::new(column, row), double)
            }
            Action::Wheel { column, row, lines } => {
                self.scroll_at(Position::new(column, row), lines);
                None
            }
            Action::Resize(columns, rows) => {
                self.size = (columns, rows);
                None
            }
            Action::Loaded(result) => {
                self.on_loaded(*result);
                None
            }
            Action::TaskDone => None,
            Action::Tick(now) => {
                self.settings.now = Some(now);
                if let Some(browser) = &mut self.browser {
                    browser.tick(now);
                }
                None
            }
        };
        if effect == Some(Effect::Quit) && self.try_postpone_quit() {
            effect = None;
        }
        let effect =
            effect.or_else(|| self.load_requested_log_copy()).or_else(|| self.poll_saving());
        self.refresh();
        if effect.is_some() || !self.has_loaded_rows() || self.is_traveling() {
            return effect;
        }
        let mut keys = std::mem::take(&mut self.type_ahead).into_iter();
        let effect = keys.find_map(|key| self.handle_key(key));
        self.type_ahead.extend(keys);
        effect
    }

    fn is_traveling(&self) -> bool {
        self.browser.as_ref().is_some_and(|browser| browser.time_travel.travel_percent().is_some())
    }

    /// Whether the pane with the focus has loaded its rows.
    fn has_loaded_rows(&self) -> bool {
        self.browser.as_ref().is_some_and(|browser| {
            let waits_for_details = browser.focus == Focus::Detail
                && browser.detail.as_ref().is_some_and(|detail| detail.is_loading_page());
            !waits_for_details && browser.active_view().is_loaded()
        })
    }

    /// Collects background results, and fits everything to the screen.
    fn refresh(&mut self) {
        if let Some(browser) = &mut self.browser {
            // While something is typed, what it is about stays, unless keys wait for the move.
            let is_typing = !matches!(self.mode, Mode::Panes | Mode::Help { .. });
            if (!is_typing || !self.type_ahead.is_empty())
                && let Some(message) =
                    browser.poll_time_travel(self.size, self.settings.diagnosis_delay)
            {
                self.status_message = Some(message);
            }
            browser.update(self.size, self.settings.now);

            if !matches!(self.mode, Mode::Prompt { .. }) {
                self.prompt_search.cancel();
            }
            self.prompt_search.update(&browser.ctx);
        }
        let last = help::max_scroll_top(self);
        match &mut self.mode {
            Mode::Help { top, .. } => *top = (*top).min(last),
            Mode::SortMenu { columns, list } => {
                list.resize(columns.len(), usize::from(self.size.1) / 2)
            }
            Mode::Panes
            | Mode::Filter { .. }
            | Mode::Prompt { .. }
            | Mode::CopyMenu(_)
            | Mode::CountMenu(_) => {}
        }
    }

    /// Asks for files to be read, unless some are being read already.
    pub(super) fn request_load(
        &mut self,
        paths: Vec<PathBuf>,
        copy: Option<PathBuf>,
    ) -> Option<Effect> {
        self.status_message = Some("reading …".to_owned());
        (!std::mem::replace(&mut self.is_loading_in_background, true))
            .then_some(Effect::Load { paths, copy })
    }

    fn load_requested_log_copy(&mut self) -> Option<Effect> {
        let browser = self.browser.as_mut()?;
        let copy = browser.requested_log_copy.take()?;
        let paths = browser.ctx.input.paths.clone();
        self.request_load(paths, Some(copy))
    }

    fn on_loaded(&mut self, result: Result<LoadedState, String>) {
        self.is_loading_in_background = false;
        let loaded = match result {
            Ok(loaded) => loaded,
            Err(reason) => return self.status_message = Some(escape(&reason).into_owned()),
        };
        let mut ctx = Context::new(loaded, &self.settings);
        let mut time = TimeTravel::new(ctx.input.timeline.clone(), ctx.log_position.clone());
        if ctx.input.is_running && ctx.log_position.is_end {
            time.follow();
        }
        let Some(browser) = &mut self.browser else {
            return self.browser = Some(Browser::new(ctx, time));
        };
        // A mark survives a reload and a switch to another copy, so that D can compare them.
        let mark = browser.ctx.mark.take();
        ctx.mark = if ctx.input.paths == browser.ctx.input.paths { mark } else { None };
        browser.time_travel = time;
        browser.time_travel.shows_time_bar |= ctx.mark.is_some();
        self.status_message =
            Some(format!("read {}", escape(&ctx.state.image().log().path().to_string_lossy())));
        browser.set_context(ctx);
        // The rows have changed, so the old selection is gone.
        if let Mode::Filter { .. } = self.mode {
            self.mode = Mode::Panes;
        }
    }

    fn handle_command(&mut self, command: Command) -> Option<Effect> {
        match (&mut self.mode, &mut self.browser, command) {
            (.., Command::Quit) => return Some(Effect::Quit),
            (.., Command::Suspend) => return Some(Effect::Suspend),
            (Mode::Help { top, shows_all_keys }, ..) => {
                match line_delta(command, help::page_height(self.size)) {
                    Some(by) => *top = top.saturating_add_signed(by),
                    None if command == Command::Help && !*shows_all_keys => {
                        *top = 0;
                        *shows_all_keys = true;
                    }
                    None => self.mode = Mode::Panes,
                }
            }
            (Mode::SortMenu { list, .. }, Some(browser), _) => {
                if command == Command::Open {
                    browser.active_view_mut().0.sort(list.cursor());
                }
                if !list.try_handle_movement(command, 8) {
                    self.mode = Mode::Panes;
                }
            }
            (Mode::CopyMenu(_), ..) => return self.handle_in_copy_menu(command),
            (Mode::CountMenu(_), ..) => self.handle_in_count_menu(command),
            (.., Command::Help) => self.mode = Mode::Help { top: 0, shows_all_keys: false },
            (_, None, _) => return (command == Command::Close).then_some(Effect::Quit),
            (Mode::Filter { .. }, ..) => self.handle_in_filter(command),
            (Mode::Prompt { .. }, ..) => return self.handle_in_prompt(command),
            (Mode::Panes, ..) => return self.handle_in_panes(command),
        }
        None
    }

    #[expect(clippy::too_many_lines, reason = "a table of commands")]
    fn handle_in_panes(&mut self, command: Command) -> Option<Effect> {
        let layout = self.layout();
        let browser = self.browser.as_mut()?;
        let in_details = browser.focus == Focus::Detail;
        let message = &mut self.status_message;
        match command {
            Command::OpenPrompt => self.open_prompt(),
            Command::Filter => self.open_filter(),
            Command::Sort => self.open_sort_menu(),
            Command::CountBy => self.open_count_menu(),
            Command::SelectTab(index) => browser.show_or_cycle_tab(SCREENS[index].id),
            Command::CycleFocus { forward } => browser.cycle_focus(forward),
            Command::StepInTime { forward } => browser.step_in_time(forward),
            Command::LastHealthy => browser.travel(Destination::LastHealthy),
            Command::EndOfLog => browser.travel(Destination::MomentText("end".to_owned())),
            Command::ToggleFollow => browser.toggle_following(self.settings.now),
            Command::ToggleMark => *message = Some(browser.toggle_mark().to_owned()),
            Command::Diff if !browser.active_view().own_commands().contains(&command) => {
                browser.show_main_screen(ScreenId::Changes)
            }
            Command::ShowOutages if !browser.active_view().own_commands().contains(&command) => {
                browser.show_main_screen(ScreenId::Outages)
            }
            Command::Back | Command::Close if browser.time_travel.try_cancel_travel() => {}
            Command::Back | Command::Close if in_details => browser.close_details(),
            Command::Close if browser.can_close_topmost() && browser.try_go_back() => {}
            Command::Close => return Some(Effect::Quit),
            Command::Back
                if browser
                    .active_view()
                    .filter()
                    .is_some_and(|filter| !filter.text().is_empty()) =>
            {
                // The selected row stays selected.
                let (view, _) = browser.active_view_mut();
                view.begin_filter();
                view.end_filter(false);
            }
            Command::Back if browser.active_view().is_sorted_by_user() => {
                browser.active_view_mut().0.clear_sort();
            }
            Command::Back => {
                browser.try_go_back();
            }
            Command::Reload | Command::NextLogCopy => {
                let input = browser.ctx.input.clone();
                let is_next = command == Command::NextLogCopy;
                let index =
                    browser.ctx.current_copy_index().map(|index| index + usize::from(is_next));
                let copy =
                    index.and_then(|index| input.copies_if_several.iter().cycle().nth(index));
                if copy.is_some() || !is_next {
                    return self
                        .request_load(input.paths.clone(), copy.map(|copy| copy.path.clone()));
                }
                *message = Some(
                    "there is one copy here; open a directory that has several nodes".to_owned(),
                );
            }
            Command::ShowCommandLine => {
                *message = Some(browser.command_line(&self.settings.read_option_args))
            }
            Command::Copy => self.open_copy_menu(),
            Command::ToggleSecrets if !self.settings.may_reveal_secrets => {
                *message = Some("secrets stay masked: start with --reveal to show them".to_owned());
            }
            Command::ToggleSecrets => {
                let reveal = self.settings.secrets == Secrets::Masked;
                self.settings.secrets = if reveal { Secrets::Revealed } else { Secrets::Masked };
                browser.set_context(browser.ctx.with_secrets(self.settings.secrets));
                *message = Some(
                    if reveal { "secrets are shown" } else { "secrets are masked" }.to_owned(),
                );
            }
            Command::ToggleShowAll if in_details => {
                *message = browser.handle_object_command(command)
            }
            Command::Details
            | Command::Bytes
            | Command::History
            | Command::GoToRecord
            | Command::ShowConfigs
            | Command::ShowPartitions
            | Command::ShowInTree => {
                *message = browser.handle_object_command(command);
            }
            _ if in_details && command != Command::Diff => {
                let height = layout.map_or(1, |layout| content_size(layout.detail).1);
                match browser.detail.as_mut()?.handle(command, height) {
                    Some(response) => *message = browser.apply_response(response),
                    None if command == Command::Left => browser.close_details(),
                    None => {}
                }
            }
            _ => {
                let height = layout.map_or(1, |layout| {
                    content_size(layout.panels[browser.screen().active_panel]).1
                });
                let (view, ctx) = browser.active_view_mut();
                let response = view.handle(command, ctx, height.max(1));
                *message = browser.apply_response(response);
            }
        }
        None
    }

    fn open_filter(&mut self) {
        let Some(browser) = &mut self.browser else { return };
        browser.close_details();

        let (view, _) = browser.active_view_mut();
        view.begin_filter();
        // The word that is typed next must not be run as commands.
        if view.filter().is_none() {
            return self.open_prompt();
        }
        view.set_filter("");
        self.mode = Mode::Filter { line: Input::default() };
    }

    fn open_sort_menu(&mut self) {
        let Some(browser) = &self.browser else { return };
        let (columns, current) = browser.active_view().sort_columns_and_current();
        if columns.is_empty() {
            self.status_message = Some("nothing to sort here".to_owned());
            return;
        }

        let mut list = ListCursor::default();
        list.resize(columns.len(), 0);
        list.select(current);
        self.mode = Mode::SortMenu { columns, list };
    }

    fn click(&mut self, click: Position, double: bool) -> Option<Effect> {
        if let Mode::Help { .. } | Mode::SortMenu { .. } | Mode::CopyMenu(_) | Mode::CountMenu(_) =
            self.mode
        {
            self.mode = Mode::Panes;
            return None;
        }
        if !matches!(self.mode, Mode::Panes) {
            return None;
        }

        let layout = self.layout()?;
        let browser = self.browser.as_mut()?;
        let relative = |area: Rect| {
            let area = content_area(area);
            area.contains(click)
                .then(|| (usize::from(click.x - area.x), usize::from(click.y - area.y)))
        };
        if layout.footer.contains(click) {
            let command = footer::command_at(browser, layout.footer.width, click.x)?;
            return self.handle_command(command);
        } else if layout.tabs.contains(click) {
            browser.show_tab(header::tab_at(browser.main_screen_id(), layout.tabs.width, click.x)?);
        } else if layout.time_bar.contains(click) {
            browser.travel(Destination::Offset(time_bar::offset_at(
                browser,
                layout.time_bar,
                click,
            )?));
        } else if let Some(position) = relative(layout.detail) {
            let response = browser.detail.as_mut()?.click(position, double);
            browser.focus = Focus::Detail;
            self.status_message = browser.apply_response(response?);
        } else {
            let (index, area) =
                layout.panels.iter().copied().enumerate().find(|(_, area)| area.contains(click))?;
            browser.close_details();
            browser.activate_panel(index);
            // The title names the other lists of a tab.
            if click.y == area.y && !browser.shows_main_screen(ScreenId::Overview) {
                browser.activate_next_panel(true);
            }
            let (view, ctx) = browser.active_view_mut();
            let response = view.click(relative(area)?, double, ctx);
            self.status_message = browser.apply_response(response);
        }
        None
    }

    fn scroll_at(&mut self, position: Position, by: isize) -> Option<()> {
        let layout = self.layout()?;
        let browser = self.browser.as_mut()?;
        if let Mode::Help { top, .. } = &mut self.mode {
            *top = top.saturating_add_signed(by);
        } else if layout.detail.contains(position) {
            browser.detail.as_mut()?.scroll(by, content_size(layout.detail).1);
        } else {
            let (views, _) = browser.views_mut();
            let (view, area) = views
                .zip(layout.panels.iter().copied())
                .find(|(_, area)| area.contains(position))?;
            view.list_cursor_mut().scroll(by, content_size(area).1);
        }
        Some(())
    }
}

/// Whether a command is about rows, so that it waits for them.
fn needs_rows(command: Command) -> bool {
    use Command as C;
    line_delta(command, 1).is_some()
        || matches!(
            command,
            C::Left
                | C::Right
                | C::NextMatch
                | C::PreviousMatch
                | C::ToggleFold
                | C::Open
                | C::Diff
                | C::ShowOutages
        )
        || matches!(
            command,
            C::Details | C::History | C::GoToRecord | C::Bytes | C::ShowConfigs | C::ShowInTree
        )
        || matches!(command, C::Copy | C::ShowCommandLine | C::ShowPartitions)
}

//! What is on the screen, and what each action does to it. Nothing here knows a terminal.

use super::Commands;
use super::browser::Browser;
use super::copy;
use super::detail::Detail;
use super::find::Finder;
use super::frame::{header, help};
use super::keys::{self, Command, Key, moved};
use super::layout::Layout;
use super::line::LineEditor;
use super::list::List;
use super::nodes::Nodes;
use super::related::related;
use super::time::{Move, TimeBar};
use super::views::{Step, View, ViewId};
use super::work::Watch;
use super::world::{Given, Loaded, World};
use crate::text::escape;
use crate::tree::{Node, Secrets};
use ratatui::layout::Position;
use std::path::PathBuf;
use std::sync::Arc;

/// What happens.
#[derive(Debug)]
pub(super) enum Action {
    /// A key that is bound.
    Do(Command),
    /// A character for the prompt.
    Type(char),
    /// The mouse chose a place.
    Click {
        column: u16,
        row: u16,
        /// Whether it is the second click on the same place.
        double: bool,
    },
    /// The wheel turned over a place, by lines; below 0 is up.
    Wheel { column: u16, row: u16, by: isize },
    /// The screen has another size: columns, rows.
    Resize(u16, u16),
    /// The state was read, or why it was not.
    Loaded(Box<Result<Loaded, String>>),
    /// A background task finished.
    Worked,
}

/// A side effect for the event loop to perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// Leave.
    Quit,
    /// Read the files in the background.
    Load,
    /// Read another path in the background.
    Open(PathBuf),
    /// Give the terminal back until the process is continued.
    Suspend,
    /// Put the last text of [`Model::copied`] on the clipboard.
    Copy,
}

/// The focused pane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Focus {
    View,
    Detail,
}

/// What keys act on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    Panes,
    /// The filter of the view is being typed.
    Filter {
        line: LineEditor,
    },
    /// A place to go to, or a command, is being typed.
    GoTo {
        line: LineEditor,
        /// What may be typed, what Tab found, or what is wrong, escaped.
        hint: Option<String>,
        /// The position in the input history.
        back: usize,
    },
    /// The help, from a line on: the keys that work here, or all of them.
    Help {
        top: usize,
        all: bool,
    },
    /// One of several things is being selected.
    Menu(Menu),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Menu {
    pub(super) title: &'static str,
    /// What they are called, escaped.
    pub(super) names: Vec<String>,
    pub(super) list: List,
    /// The nodes that they lead to; none for columns to sort by.
    nodes: Vec<Node>,
}

impl Menu {
    fn new(title: &'static str, names: Vec<String>, nodes: Vec<Node>) -> Self {
        let mut list = List::default();
        list.settle(names.len(), 0);
        Self { title, names, list, nodes }
    }
}

/// What is being read.
#[derive(Clone, Debug, Default)]
pub(super) struct Reading {
    /// Files with their sizes, raw.
    pub(super) files: Vec<(String, u64)>,
    /// How far it is.
    pub(super) watch: Watch,
}

/// What is browsed.
#[derive(Debug)]
pub(super) enum Content {
    /// Nothing yet.
    Loading(Reading),
    /// A state.
    Ready(Box<Browser>),
}

#[derive(Debug)]
pub(super) struct Model {
    pub(super) content: Content,
    pub(super) mode: Mode,
    /// Shown until the next key, escaped.
    pub(super) message: Option<String>,
    /// Columns and rows.
    pub(super) size: (u16, u16),
    given: Given,
    /// Whether files are read while others are on the screen.
    pub(super) reloading: bool,
    /// The nodes that were found below a path, and whether one of them is being selected.
    pub(super) nodes: Option<Nodes>,
    pub(super) is_choosing: bool,
    /// What is found for a line at `:`.
    pub(super) finder: Finder,
    /// What was copied, escaped.
    pub(super) copied: Vec<String>,
    /// The input history of `:`, oldest first.
    pub(super) lines: Vec<String>,
    /// Keys typed ahead while loading.
    early: Vec<Key>,
}

/// The most keys that are kept for later.
const EARLY: usize = 256;

impl Model {
    /// A model that waits for its state.
    pub(super) fn new(reading: Reading, given: Given, size: (u16, u16)) -> Self {
        Self {
            content: Content::Loading(reading),
            mode: Mode::Panes,
            message: None,
            size,
            given,
            reloading: false,
            nodes: None,
            is_choosing: false,
            finder: Finder::default(),
            copied: Vec::new(),
            lines: Vec::new(),
            early: Vec::new(),
        }
    }

    /// Shows the table of nodes.
    pub(super) fn choose_from(&mut self, nodes: Nodes) {
        self.nodes = Some(nodes);
        self.is_choosing = true;
        self.reloading = false;
        self.message = None;
        self.settle();
    }

    /// Handles a key, or queues it until the data is loaded.
    pub(super) fn press(&mut self, key: Key) -> Option<Effect> {
        let action = self.action(key);
        let command = match &action {
            Some(Action::Do(command)) => Some(*command),
            _ => None,
        };
        let is_early = match &self.mode {
            Mode::Help { .. } | Mode::Menu(_) => false,
            _ if self.is_choosing => false,
            _ if !self.early.is_empty() => true,
            Mode::Panes => {
                let is_for_here = matches!(command, Some(Command::Mark | Command::ShellLine));
                !matches!(self.content, Content::Ready(_))
                    || !self.has_rows() && command.is_some_and(is_about_rows)
                    || self.is_moving() && is_for_here
            }
            // Wait for the results of the full input, not of a prefix.
            Mode::Filter { .. } => {
                use Command::{Accept, NextHit, PreviousHit};
                let chooses = matches!(command, Some(Accept | NextHit | PreviousHit));
                chooses && !self.has_rows()
            }
            Mode::GoTo { .. } => command == Some(Command::Accept) && self.finder.is_busy(),
        };
        if !is_early {
            return self.update(action?);
        }
        let opens_prompt = |key: &Key| matches!(key, Key::Char(':' | '/'));
        let is_typing = self.early.iter().any(opens_prompt);
        // There is no prompt on the screen yet that it could drop.
        let is_loading = matches!(self.content, Content::Loading(_));
        match &action {
            // Discard the queued keys.
            Some(Action::Do(Command::Back | Command::Cancel)) => {
                self.early.clear();
                return self.update(action?);
            }
            Some(Action::Do(Command::Suspend)) => return self.update(action?),
            Some(Action::Do(Command::Quit | Command::Close | Command::Help))
                if !is_typing || is_loading && key == Key::Ctrl('c') =>
            {
                return self.update(action?);
            }
            _ if self.early.len() < EARLY => self.early.push(key),
            _ => {}
        }
        None
    }

    /// What a key means now.
    pub(super) fn action(&self, key: Key) -> Option<Action> {
        let is_typing = matches!(self.mode, Mode::Filter { .. } | Mode::GoTo { .. });
        match (keys::command(is_typing, key), key) {
            (Some(command), _) => Some(Action::Do(command)),
            (None, Key::Char(c)) if is_typing => Some(Action::Type(c)),
            _ => None,
        }
    }

    /// The areas of the screen; none when it is too small or nothing is read yet.
    pub(super) fn layout(&self) -> Option<Layout> {
        match &self.content {
            Content::Ready(browser) => browser.layout(self.size),
            Content::Loading(_) => None,
        }
    }

    /// Whether something on the screen waits for a background task.
    pub(super) fn is_busy(&self) -> bool {
        if self.is_choosing {
            return self.reloading || self.nodes.as_ref().is_some_and(Nodes::is_busy);
        }
        match &self.content {
            Content::Ready(browser) => {
                let view = browser.view().and_then(|view| view.busy());
                let detail = browser.detail.as_ref();
                view.or(browser.time.busy()).is_some()
                    || detail.is_some_and(Detail::is_busy)
                    || browser.is_judging()
                    || self.finder.is_busy()
            }
            Content::Loading(_) => true,
        }
    }

    /// Does an action.
    pub(super) fn update(&mut self, action: Action) -> Option<Effect> {
        let effect = match action {
            Action::Do(command) => {
                self.message = None;
                self.command(command)
            }
            Action::Type(c) => {
                self.type_char(c);
                None
            }
            Action::Click { column, row, double } => {
                self.message = None;
                self.click(column, row, double);
                None
            }
            Action::Wheel { column, row, by } => {
                self.wheel(column, row, by);
                None
            }
            Action::Resize(columns, rows) => {
                self.size = (columns, rows);
                None
            }
            Action::Loaded(result) => {
                self.loaded(*result);
                None
            }
            Action::Worked => None,
        };
        self.settle();
        if self.early.is_empty() || !self.has_rows() || self.is_moving() || self.finder.is_busy() {
            return effect;
        }
        let early = std::mem::take(&mut self.early).into_iter();
        early.fold(effect, |effect, key| effect.or(self.press(key)))
    }

    /// Whether a time move is in progress.
    fn is_moving(&self) -> bool {
        match &self.content {
            Content::Ready(browser) => browser.time.busy().is_some(),
            Content::Loading(_) => false,
        }
    }

    /// Whether the current view has loaded its rows.
    fn has_rows(&self) -> bool {
        match &self.content {
            Content::Ready(browser) => browser.view().is_none_or(View::has_rows),
            Content::Loading(_) => false,
        }
    }

    fn settle(&mut self) {
        if let Some(nodes) = self.nodes.as_mut().filter(|_| self.is_choosing) {
            nodes.settle(&self.given.work, usize::from(self.size.1).saturating_sub(2));
        }
        if let Content::Ready(browser) = &mut self.content {
            self.finder.settle(&browser.world);
            // While something is typed, what it is about stays.
            if matches!(self.mode, Mode::Panes | Mode::Help { .. })
                && let Some(words) = browser.arrive()
            {
                self.message = Some(words);
            }
            browser.settle(self.size);
        }
        let last = help::last_top(self);
        match &mut self.mode {
            Mode::Help { top, .. } => *top = (*top).min(last),
            Mode::Menu(menu) => menu.list.settle(menu.names.len(), usize::from(self.size.1) / 2),
            Mode::Panes | Mode::Filter { .. } | Mode::GoTo { .. } => {}
        }
    }

    fn loaded(&mut self, result: Result<Loaded, String>) {
        self.reloading = false;
        let loaded = match result {
            Ok(loaded) => loaded,
            Err(why) => {
                self.message = Some(escape(&why).into_owned());
                return;
            }
        };
        let timeline = loaded.timeline.as_ref().map(|(timeline, _)| timeline.clone());
        let time = TimeBar::new(timeline, loaded.here.clone());
        let mut world = World::new(loaded, self.given.clone());
        match &mut self.content {
            Content::Loading(_) => {
                self.content = Content::Ready(Box::new(Browser::new(world, time)));
            }
            Content::Ready(browser) => {
                browser.time = time;
                browser.time.is_shown |= browser.world.mark.is_some();
                world.mark = browser.world.mark.take();
                browser.renew(world);
                // The rows have changed, so the old selection is gone.
                if let Mode::Filter { .. } = self.mode {
                    self.mode = Mode::Panes;
                }
                self.message = Some("read again".to_owned());
            }
        }
    }

    /// Switches to another path, keeping positions where possible.
    pub(super) fn opened(&mut self, loaded: Loaded, commands: Arc<dyn Commands>) {
        self.given.commands = commands;
        self.is_choosing = false;
        if let Content::Ready(browser) = &mut self.content {
            browser.world.mark = None;
            browser.directory = None;
        }
        self.loaded(Ok(loaded));
        self.message = None;
        self.settle();
    }

    fn command(&mut self, command: Command) -> Option<Effect> {
        match command {
            Command::Quit => return Some(Effect::Quit),
            Command::Suspend => return Some(Effect::Suspend),
            _ => {}
        }
        match &mut self.mode {
            Mode::Help { top, all } => {
                match (moved(command, help::height(self.size)), command) {
                    (Some(by), _) => *top = top.saturating_add_signed(by),
                    (None, Command::Help) if !*all => (*top, *all) = (0, true),
                    (None, _) => self.mode = Mode::Panes,
                }
                return None;
            }
            Mode::Menu(menu) => {
                match (moved(command, 8), command) {
                    (Some(by), _) => menu.list.step(by),
                    (None, Command::Open) => self.take_from_menu(),
                    (None, _) => self.mode = Mode::Panes,
                }
                return None;
            }
            Mode::Panes | Mode::Filter { .. } | Mode::GoTo { .. } => {}
        }
        if command == Command::Help {
            self.mode = Mode::Help { top: 0, all: false };
            return None;
        }
        if self.is_choosing {
            return self.at_nodes(command);
        }
        match (&self.content, &self.mode) {
            (Content::Loading(_), _) => (command == Command::Close).then_some(Effect::Quit),
            (_, Mode::Filter { .. }) => {
                self.at_filter(command);
                None
            }
            (_, Mode::GoTo { .. }) => self.at_goto(command),
            _ => self.in_panes(command),
        }
    }

    /// Does what was selected from a menu.
    fn take_from_menu(&mut self) {
        let Mode::Menu(menu) = std::mem::replace(&mut self.mode, Mode::Panes) else {
            return;
        };
        let Content::Ready(browser) = &mut self.content else {
            return;
        };
        let chosen = menu.list.cursor();
        match menu.nodes.get(chosen) {
            Some(node) => self.message = browser.go(Step::Visit(node.clone())),
            None => {
                if let Some((view, world)) = browser.view_mut() {
                    view.sort(chosen, world);
                }
            }
        }
    }

    fn in_panes(&mut self, command: Command) -> Option<Effect> {
        let layout = self.layout();
        let Content::Ready(browser) = &mut self.content else {
            return None;
        };
        let view_height = layout.map_or(1, |l| l.view_height()).max(1);
        let detail_height = layout.map_or(1, |l| l.detail_height()).max(1);
        match (command, browser.focus) {
            (Command::Filter, _) => match browser.view_mut() {
                Some((view, _)) if view.filter().is_some() => {
                    view.begin_filter();
                    let line = LineEditor::new(view.filter().unwrap_or_default());
                    browser.focus = Focus::View;
                    self.mode = Mode::Filter { line };
                }
                _ => self.message = Some("nothing to filter here; : finds any object".to_owned()),
            },
            (Command::GoTo, _) => self.ask(),
            (Command::Step(stride, forward), _) => {
                let work = browser.world.work.clone();
                browser.time.go(Move::Step(stride, forward), &work);
            }
            (Command::Healthy, _) => {
                let work = browser.world.work.clone();
                browser.time.go(Move::Healthy, &work);
            }
            (Command::Present, _) => {
                let work = browser.world.work.clone();
                browser.time.go(Move::To("end".to_owned()), &work);
            }
            (Command::Events, _) => self.message = browser.run(vec!["history".to_owned()]),
            (Command::Follow, _) => {
                let work = browser.world.work.clone();
                self.message = Some(browser.time.follow(&work).to_owned());
            }
            (Command::Mark, _) => self.message = Some(browser.mark()),
            (Command::Diff, _) => browser.show(ViewId::Diff),
            (Command::Back | Command::Close, _) if browser.time.stay() => {}
            (Command::Close, _) if browser.close() => {}
            (Command::Close, _) if self.nodes.is_some() => self.is_choosing = true,
            (Command::Close, _) => return Some(Effect::Quit),
            (Command::Reload, _) => {
                if !self.reloading {
                    self.reloading = true;
                    self.message = Some("reading again …".to_owned());
                    return Some(Effect::Load);
                }
            }
            (Command::ShellLine, _) => {
                self.message = Some(browser.command_line());
            }
            (Command::CopyPath | Command::CopyValue, _) => {
                let text = browser.detail.as_ref().map(|detail| match command {
                    Command::CopyPath => detail.path.clone(),
                    _ => detail.text(),
                });
                let Some(text) = text else {
                    self.message = Some("nothing is selected".to_owned());
                    return None;
                };
                let fits = text.len() <= copy::MOST;
                let first = text.lines().next().unwrap_or_default();
                self.message = Some(match fits {
                    true => format!("copied, and printed when you leave: {first}"),
                    false => "too long for a clipboard: it is printed when you leave".to_owned(),
                });
                self.copied.push(text);
                return fits.then_some(Effect::Copy);
            }
            (Command::Secrets, _) => {
                if self.given.may_reveal {
                    let hidden = self.given.secrets == Secrets::Masked;
                    self.given.secrets = match hidden {
                        true => Secrets::Revealed,
                        false => Secrets::Masked,
                    };
                    let loaded = browser.world.loaded();
                    browser.world.secrets = self.given.secrets;
                    browser.renew(browser.world.moved(loaded));
                    let words = if hidden { "secrets are shown" } else { "secrets are masked" };
                    self.message = Some(words.to_owned());
                } else {
                    let words = "secrets stay masked: start with --reveal to show them";
                    self.message = Some(words.to_owned());
                }
            }
            (Command::Show(view), _) => browser.show(view),
            (Command::Sort, _) => {
                let names = browser.view().map(View::columns).unwrap_or_default();
                match names.is_empty() {
                    true => self.message = Some("nothing to sort here".to_owned()),
                    false => self.mode = Mode::Menu(Menu::new("sort by", names, Vec::new())),
                }
            }
            (Command::Related, _) => {
                let node = browser.chosen_node();
                let found = node.map(|node| related(&node, &browser.world)).unwrap_or_default();
                match found.is_empty() {
                    true => self.message = Some("no related objects".to_owned()),
                    false => {
                        let (names, nodes) = found.into_iter().unzip();
                        self.mode = Mode::Menu(Menu::new("go to", names, nodes));
                    }
                }
            }
            (
                Command::Details
                | Command::Bytes
                | Command::History
                | Command::Record
                | Command::Configs
                | Command::InTree,
                _,
            ) => self.message = browser.with_chosen(command),
            (Command::SwitchFocus, Focus::View) => self.message = browser.go(Step::Detail),
            (Command::SwitchFocus, Focus::Detail) => browser.focus = Focus::View,
            (Command::Back, Focus::Detail) => browser.close_details(),
            (Command::NextHit | Command::PreviousHit, _) | (_, Focus::View) => {
                let step = browser.view_mut().map(|(view, world)| view.act(command, world, view_height));
                let is_leaving = matches!(step, Some(Step::Back));
                if is_leaving && !browser.back() && self.nodes.is_some() {
                    self.is_choosing = true;
                } else if !is_leaving {
                    self.message = step.and_then(|step| browser.go(step));
                }
            }
            (_, Focus::Detail) => {
                let detail = browser.detail.as_mut();
                match detail.and_then(|detail| detail.act(command, detail_height)) {
                    Some(step) => self.message = browser.go(step),
                    None if command == Command::Left => browser.focus = Focus::View,
                    None => {}
                }
            }
        }
        None
    }

    fn click(&mut self, column: u16, row: u16, double: bool) {
        if let Mode::Help { .. } | Mode::Menu(_) = self.mode {
            self.mode = Mode::Panes;
            return;
        }
        if let Some(nodes) = self.nodes.as_mut().filter(|_| self.is_choosing) {
            nodes.list_mut().choose_line(row.into());
            return;
        }
        let Some(layout) = self.layout() else {
            return;
        };
        let Content::Ready(browser) = &mut self.content else {
            return;
        };
        let at = Position::new(column, row);
        if let Some(area) = layout.tabs.filter(|area| area.contains(at)) {
            if let Some(view) = header::tab_at(browser.current(), area.width, column) {
                browser.show(view);
            }
        } else if let Some(area) = layout.detail.filter(|area| area.contains(at)) {
            browser.focus = Focus::Detail;
            let inside = (column.saturating_sub(area.x).into(), row.saturating_sub(area.y).into());
            if let Some(detail) = &mut browser.detail {
                detail.click(inside);
            }
        } else if let Some(area) = layout.view.filter(|area| area.contains(at)) {
            browser.focus = Focus::View;
            let inside = (column.saturating_sub(area.x).into(), row.saturating_sub(area.y).into());
            let step = browser.view_mut().map(|(view, world)| view.click(inside, double, world));
            self.message = step.and_then(|step| browser.go(step));
        }
    }

    fn wheel(&mut self, column: u16, row: u16, by: isize) {
        if let Mode::Help { top, .. } = &mut self.mode {
            *top = top.saturating_add_signed(by);
            return;
        }
        if let Some(nodes) = self.nodes.as_mut().filter(|_| self.is_choosing) {
            nodes.list_mut().scroll(by, usize::from(self.size.1).saturating_sub(2));
            return;
        }
        let Some(layout) = self.layout() else {
            return;
        };
        let Content::Ready(browser) = &mut self.content else {
            return;
        };
        let at = Position::new(column, row);
        if layout.detail.is_some_and(|area| area.contains(at)) {
            if let Some(detail) = &mut browser.detail {
                detail.scroll(by, layout.detail_height());
            }
        } else if layout.view.is_some_and(|area| area.contains(at))
            && let Some((view, _)) = browser.view_mut()
        {
            view.scroll(by, layout.view_height());
        }
    }
}

/// Whether a command is about rows, so that it waits for them.
fn is_about_rows(command: Command) -> bool {
    use Command as C;
    let chosen = matches!(
        command,
        C::Open | C::Details | C::Related | C::History | C::Record | C::Bytes | C::Configs | C::InTree | C::SwitchFocus
    );
    chosen || moved(command, 1).is_some() || matches!(command, C::CopyPath | C::CopyValue)
}

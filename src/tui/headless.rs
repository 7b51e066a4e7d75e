//! Drives the browser without a terminal, for benchmarks, random walks and fuzzing.

use super::app::browser::Browser;
use super::app::{Action, LoadingState, Mode, Model};
use super::data::context::{LoadedState, Settings};
use super::data::inputs::ReadOptions;
use super::data::table_file::{TableFile, TableFormat};
use super::event::Event;
use super::frame;
use super::task::{Executor, TaskProgress};
use super::theme::Theme;
use crate::base::error::Result;
use crate::image::State;
use crate::log::{PassCounts, Reading};
use crate::query::tree::Secrets;
use crate::tui::keymap::{BINDINGS, Command, Key};
use crate::tui::widgets::layout::content_area;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;
use tui_input::Input;

/// Characters that take other room than their bytes suggest.
const UNUSUAL_CHARS: [char; 4] = ['日', '\u{301}', '\u{202e}', '\x1b'];
/// Lines for `:` that chance would hardly type.
const FUZZ_PROMPT_INPUTS: [&str; 24] = [
    "partitions",
    "features",
    "files",
    "cd /image/topics",
    "offset 5",
    "@start",
    "@3..9",
    "@-2m",
    "controllers",
    "copies",
    "find /image/cluster",
    "cat /image/*/*",
    "ls ..",
    "history topic",
    "list voters",
    "changes",
    "access",
    "broker:1",
    "broker:2",
    "controller:1",
    "User:*",
    "user:alice",
    "topic:invoices",
    "partition:orders-0",
];

pub(super) fn settings(executor: Executor) -> Settings {
    Settings {
        secrets: Secrets::Masked,
        may_reveal_secrets: true,
        executor,
        diagnosis_delay: Duration::ZERO,
        read_option_args: Vec::new(),
        now: None,
        output_guard: None,
    }
}

/// Reads a path as the browser does.
pub(super) fn load(path: &Path) -> Result<LoadedState> {
    let reading = Reading::default();
    reading.keep_moments();
    load_with(path, reading)
}

fn load_with(path: &Path, reading: Reading) -> Result<LoadedState> {
    let mut options = ReadOptions::default();
    options.log.internal.reading = reading;
    LoadedState::open(&[path.to_owned()], None, &options, &TaskProgress::default())
}

/// Parses keys: literal characters, and named keys in angle brackets.
pub(super) fn parse_keys(text: &str) -> Vec<Key> {
    const NAMED: [(&str, Key); 9] = [
        ("<Enter>", Key::Enter),
        ("<Esc>", Key::Esc),
        ("<Tab>", Key::Tab),
        ("<BS>", Key::Backspace),
        ("<Up>", Key::Up),
        ("<Down>", Key::Down),
        ("<C-d>", Key::Ctrl('d')),
        ("<C-u>", Key::Ctrl('u')),
        ("<PgDn>", Key::PageDown),
    ];
    let mut keys = Vec::new();
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        let named = NAMED.iter().find_map(|(name, key)| Some((rest.strip_prefix(name)?, *key)));
        let one = || (rest.get(c.len_utf8()..).unwrap_or_default(), Key::Char(c));
        let (next, key) = named.unwrap_or_else(one);
        keys.push(key);
        rest = next;
    }
    keys
}

/// A browser of 120x40 without a terminal. Its background tasks run on threads, as they do with
/// one, unless it was opened inline.
pub struct HeadlessApp {
    model: Model,
    /// None if the tasks run inline.
    events: Option<Receiver<Event>>,
    screen: Terminal<TestBackend>,
}

impl HeadlessApp {
    /// The browser over a state that has been read, without time travel.
    pub fn new(state: Arc<State>) -> Self {
        Self::from_loaded(LoadedState::new(state))
    }

    /// The browser over a path.
    ///
    /// # Errors
    /// When the path cannot be read.
    pub fn open(path: &Path) -> Result<Self> {
        load(path).map(Self::from_loaded)
    }

    /// Like [`Self::open`], but each task ends before the next begins, so that the same keys always
    /// give the same screen.
    ///
    /// # Errors
    /// When the path cannot be read.
    pub fn open_inline(path: &Path) -> Result<Self> {
        Ok(Self::with_executor(load(path)?, Executor::Inline, None))
    }

    /// Like [`Self::open_inline`], but every moment is replayed from the oldest record.
    ///
    /// # Errors
    /// When the path cannot be read.
    pub fn open_without_checkpoints(path: &Path) -> Result<Self> {
        Ok(Self::with_executor(load_with(path, Reading::default())?, Executor::Inline, None))
    }

    fn from_loaded(loaded: LoadedState) -> Self {
        let (sender, events) = channel();
        Self::with_executor(loaded, Executor::from(sender), Some(events))
    }

    fn with_executor(
        loaded: LoadedState,
        executor: Executor,
        events: Option<Receiver<Event>>,
    ) -> Self {
        let size = (120, 40);
        let mut model = Model::new(LoadingState::default(), settings(executor), size);
        model.update(Action::Loaded(Box::new(Ok(loaded))));
        let Ok(screen) = Terminal::new(TestBackend::new(size.0, size.1));
        Self { model, events, screen }
    }

    /// Presses keys, such as `3j<Enter>`, and draws the next frame without waiting for background
    /// tasks.
    pub fn press(&mut self, keys: &str) -> &mut Self {
        for key in parse_keys(keys) {
            self.model.handle_key(key);
        }
        let Ok(_) = self.screen.draw(|frame| frame::draw(&self.model, Theme::Color, frame));
        self
    }

    /// Lets each moment be on the screen for this long before it is diagnosed, as in a terminal.
    pub fn delay_verdicts(&mut self, delay: Duration) -> &mut Self {
        self.model.settings.diagnosis_delay = delay;
        self
    }

    /// Changes the size of the screen.
    pub fn resize(&mut self, columns: u16, rows: u16) -> &mut Self {
        self.model.update(Action::Resize(columns, rows));
        let Ok(screen) = Terminal::new(TestBackend::new(columns, rows));
        self.screen = screen;
        self
    }

    /// Draws a frame now, and another after each background task until none is left.
    ///
    /// # Panics
    /// When a background task does.
    pub fn frames_until_loaded(&mut self) -> Vec<String> {
        let mut frames = vec![self.press("").screen.backend().to_string()];
        while self.model.is_busy() {
            self.wait_for_task();
            frames.push(self.press("").screen.backend().to_string());
        }
        frames
    }

    /// What `$` offers for the active view.
    pub fn command_line(&self) -> Option<String> {
        Some(self.model.browser.as_ref()?.command_line(&[]))
    }

    /// The rows of the active view as JSON lines, as `:w` saves them. None if it is no table.
    pub fn saved_rows(&self) -> Option<String> {
        let browser = self.model.browser.as_ref()?;
        let write_rows = browser.active_view().rows_to_save()?;
        let mut out = Vec::new();
        let progress = TaskProgress::default();
        write_rows(&browser.ctx, &mut TableFile::new(TableFormat::JsonLines, &mut out, &progress))
            .ok()?;
        String::from_utf8(out).ok()
    }

    /// How many states the moves in time have loaded.
    pub fn load_count(&self) -> usize {
        self.model.browser.as_ref().map_or(0, |browser| browser.time_travel.load_count)
    }

    /// What has been done with the records so far.
    pub fn pass_counts(&self) -> PassCounts {
        let counts = |browser: &Browser| browser.ctx.state.image().log().reading().counts();
        self.model.browser.as_ref().map(counts).unwrap_or_default()
    }

    fn wait_for_task(&mut self) {
        if let Some(events) = &self.events {
            let is_done = matches!(events.recv(), Ok(Event::Action(Action::TaskDone)));
            assert!(is_done, "a background task failed");
        }
        self.model.update(Action::TaskDone);
    }

    /// After a move in time, waits until the new state is on the screen, and returns that. Its
    /// verdict may follow.
    ///
    /// # Panics
    /// When a background task does.
    pub fn wait_for_state(&mut self) -> String {
        while self.model.browser.as_ref().is_some_and(Browser::is_loading_moment) {
            self.wait_for_task();
        }
        self.press("").screen.backend().to_string()
    }

    /// Waits until all panels are filled in, and returns the screen.
    ///
    /// # Panics
    /// When a background task does.
    pub fn wait_for_screen(&mut self) -> String {
        while self.model.is_busy() {
            self.wait_for_task();
        }
        self.press("").screen.backend().to_string()
    }
}

/// Logs that are read and diagnosed once, for many scripts to be played on.
#[derive(Debug)]
pub struct FuzzDriver {
    loaded_states: Vec<LoadedState>,
    /// The keys that are not printable ASCII.
    special_keys: Vec<Key>,
}

impl FuzzDriver {
    /// Each script begins at the end of the first log.
    ///
    /// # Errors
    /// When a path cannot be read.
    pub fn open(paths: &[impl AsRef<Path>]) -> Result<Self> {
        let mut loaded_states = Vec::new();
        for path in paths {
            let mut loaded = load(path.as_ref())?;
            let mut model = Model::new(LoadingState::default(), settings(Executor::Inline), (0, 0));
            model.update(Action::Loaded(Box::new(Ok(loaded.clone()))));
            if let Some(browser) = model.browser {
                loaded.diagnosis = browser.ctx.diagnosis;
                loaded.event_history = browser.ctx.event_history;
            }
            loaded_states.push(loaded);
        }
        let named = BINDINGS
            .iter()
            .flat_map(|b| b.keys)
            .copied()
            .filter(|key| !matches!(key, Key::Char(_)));
        Ok(Self {
            loaded_states,
            special_keys: named.chain(UNUSUAL_CHARS.map(Key::Char)).collect(),
        })
    }

    /// Plays bytes as events: printable ASCII and `\n` are those keys, the rest are other keys, the
    /// mouse and sizes of the screen. Draws after `events_per_draw` events and at the end. Returns
    /// the last screen, its message and what was copied.
    ///
    /// # Panics
    /// When the browser does, draws outside its screen, or has its cursor where nobody sees it.
    pub fn run_script(&self, script: &[u8], events_per_draw: usize) -> String {
        let mut model = Model::new(LoadingState::default(), settings(Executor::Inline), (0, 0));
        self.loaded_action(0).map(|action| model.update(action));
        // Most scripts leave the overview at once, so it is not laid out before the first event.
        model.size = (80, 20);
        let mut script = script.iter().copied();
        for step in 1usize.. {
            let Some(byte) = script.next() else { break };
            let mut next =
                |end: u8| u16::from(script.next().unwrap_or(0).checked_rem(end).unwrap_or(0));
            let action = match byte {
                0..3 => Some(Action::Resize(next(200), next(40))),
                3 => self.loaded_action(next(8).into()),
                4..10 => Some(Action::Wheel {
                    column: next(200),
                    row: next(40),
                    lines: isize::from(byte).saturating_sub(7),
                }),
                10..16 => model.action_for_key(Key::Enter),
                16..24 => {
                    Some(Action::Click { column: next(200), row: next(40), double: byte < 20 })
                }
                24..32 => {
                    if let (Mode::Panes, Some(line)) = (
                        &model.mode,
                        FUZZ_PROMPT_INPUTS.get(usize::from(byte % 8) + 8 * usize::from(next(3))),
                    ) {
                        model.mode = Mode::Prompt {
                            line: Input::from(*line),
                            hint: None,
                            history_steps_back: 0,
                        };
                    }
                    model.action_for_key(Key::Enter)
                }
                b' '..=b'~' => model.action_for_key(Key::Char(byte.into())),
                _ => self
                    .special_keys
                    .iter()
                    .cycle()
                    .nth(byte.into())
                    .and_then(|key| model.action_for_key(*key)),
            };
            if let Some(browser) = &mut model.browser {
                browser.reuses_stale_diagnosis = true;
            }
            // The search for a healthy state is many audits, and then a move like any other.
            let action =
                action.filter(|action| !matches!(action, Action::Command(Command::LastHealthy)));
            model.update(action.unwrap_or(Action::TaskDone));
            assert!(is_cursor_visible(&model), "the cursor is outside at step {step}");
            if step.is_multiple_of(events_per_draw) {
                draw_screen(&model);
            }
        }
        let messages = model.status_message.iter().chain(&model.copied_texts).map(String::as_str);
        draw_screen(&model).content.iter().map(Cell::symbol).chain(messages).collect()
    }

    fn loaded_action(&self, state_index: usize) -> Option<Action> {
        let loaded = self.loaded_states.get(state_index).or(self.loaded_states.first())?;
        Some(Action::Loaded(Box::new(Ok(loaded.clone()))))
    }
}

fn draw_screen(model: &Model) -> Buffer {
    let mut buffer = Buffer::empty(Rect::new(0, 0, model.size.0, model.size.1));
    let cursor = frame::draw_to_buffer(model, &mut buffer);
    assert!(cursor.is_none_or(|cursor| buffer.area.contains(cursor.into())));
    buffer
}

/// Whether the cursor is in the window of its view, where there is room for one.
fn is_cursor_visible(model: &Model) -> bool {
    let (Some(browser), Some(layout)) = (&model.browser, model.layout()) else {
        return true;
    };
    let list = browser.active_view().list_cursor();
    let page =
        list.page_height(content_area(layout.panels[browser.screen().active_panel]).height.into());
    page == 0 || (list.top()..list.top() + page).contains(&list.cursor())
}

//! Drives the browser without a terminal, for benchmarks, random walks and fuzzing.

use super::keys::{BINDINGS, Command, Key};
use super::line::LineEditor;
use super::model::{Action, Content, Mode, Model, Reading};
use super::theme::Theme;
use super::work::{Watch, Work};
use super::world::{Given, Loaded};
use super::{Commands, Completion, Seen, frame};
use crate::error::Result;
use crate::image::{State, Stop, Timeline};
use crate::log::Options;
use crate::tree::Secrets;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use std::path::Path;
use std::sync::Arc;

/// Characters that take other room than their bytes suggest.
const UNUSUAL: [char; 4] = ['日', '\u{301}', '\u{202e}', '\x1b'];
/// Lines for `:` that chance would hardly type.
const LINES: [&str; 8] = ["partitions", "features", "files", "cd /image/topics", "offset 5", "@start", "@3..9", "@-2m"];

/// Answers with the words of the line.
struct Echo;

impl Commands for Echo {
    fn words(&self, line: &str, _: &str) -> Vec<String> {
        // The browser would search the disk for these.
        line.split_whitespace().filter(|word| !["diff", "compare"].contains(word)).map(str::to_owned).collect()
    }

    fn has(&self, name: &str) -> bool {
        name.len() == 2
    }

    fn complete(&self, _: &Seen, directory: &str, line: &str) -> Completion {
        Completion { from: line.len(), list: vec![(directory.to_owned(), directory.to_owned()); 2] }
    }

    fn outside(&self, _: &Seen, words: &[String]) -> Vec<String> {
        words.to_vec()
    }

    fn run(&self, _: &Seen, words: &[String], _: &Watch) -> String {
        words.join("\n")
    }
}

fn given() -> Given {
    Given { secrets: Secrets::Masked, may_reveal: true, work: Work::AtOnce, commands: Arc::new(Echo), now: None }
}

/// Parses keys: literal characters, and named keys in angle brackets.
pub(super) fn keys_of(text: &str) -> Vec<Key> {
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

/// A headless browser of 120x40. [`Rehearsal::press`] waits for all work to finish.
#[derive(Debug)]
pub struct Rehearsal {
    model: Model,
    screen: Terminal<TestBackend>,
}

impl Rehearsal {
    /// The browser over a state that has been read, before its first frame.
    pub fn new(state: Arc<State>) -> Self {
        Self::of(Loaded::new(state))
    }

    /// A browser with time travel.
    pub fn through_time(timeline: Timeline, stop: Stop) -> Self {
        Self::of(Loaded::first(timeline, stop))
    }

    fn of(loaded: Loaded) -> Self {
        let size = (120, 40);
        let mut model = Model::new(Reading::default(), given(), size);
        model.update(Action::Loaded(Box::new(Ok(loaded))));
        let backend = TestBackend::new(size.0, size.1);
        let screen = Terminal::new(backend).unwrap_or_else(|never| match never {});
        Self { model, screen }
    }

    /// Presses keys, such as `2j<Enter>`, and returns the screen.
    pub fn press(&mut self, keys: &str) -> String {
        for key in keys_of(keys) {
            if let Some(action) = self.model.action(key) {
                self.model.update(action);
            }
        }
        let model = &self.model;
        let drawn = self.screen.draw(|frame| frame::draw(model, Theme::Colours, frame));
        drawn.map_or_else(|never| match never {}, |_| ());
        self.screen.backend().to_string()
    }
}

/// Logs that are read and diagnosed once, for many scripts to be played on.
#[derive(Debug)]
pub struct Stage {
    logs: Vec<Loaded>,
    /// The keys that are not printable ASCII.
    keys: Vec<Key>,
}

impl Stage {
    /// Each script begins at the end of the first log.
    ///
    /// # Errors
    /// When a path cannot be read.
    pub fn open(paths: &[impl AsRef<Path>]) -> Result<Self> {
        let mut logs = Vec::new();
        for path in paths {
            let (timeline, stop) = Timeline::open(path.as_ref(), Options::default(), &())?;
            let mut loaded = Loaded::first(timeline, stop);
            if let Content::Ready(browser) = Rehearsal::of(loaded.clone()).model.content {
                loaded.judged = browser.world.judged;
            }
            logs.push(loaded);
        }
        let named = BINDINGS.iter().flat_map(|b| b.keys).copied().filter(|key| !matches!(key, Key::Char(_)));
        Ok(Self { logs, keys: named.chain(UNUSUAL.map(Key::Char)).collect() })
    }

    /// Plays bytes as events: printable ASCII and `\n` are those keys, the rest are other keys, the mouse and sizes of
    /// the screen. Draws after `every` events and at the end. Returns the last screen, its message and what was copied.
    ///
    /// # Panics
    /// When the browser does, draws outside its screen, or has its cursor where nobody sees it.
    pub fn play(&self, script: &[u8], every: usize) -> String {
        let mut model = Model::new(Reading::default(), given(), (0, 0));
        self.load(0).map(|action| model.update(action));
        // Most scripts leave the overview at once, so it is not laid out before the first event.
        model.size = (64, 12);
        let mut script = script.iter().copied();
        for step in 1usize.. {
            let Some(what) = script.next() else { break };
            let mut next = |end: u8| u16::from(script.next().unwrap_or(0).checked_rem(end).unwrap_or(0));
            let action = match what {
                0..3 => Some(Action::Resize(next(150), next(26))),
                3 => self.load(next(8).into()),
                4..10 => {
                    Some(Action::Wheel { column: next(150), row: next(26), by: isize::from(what).saturating_sub(7) })
                }
                10..16 => model.action(Key::Enter),
                16..24 => Some(Action::Click { column: next(150), row: next(26), double: what < 20 }),
                24..32 => {
                    if let (Mode::Panes, Some(line)) = (&model.mode, LINES.get(usize::from(what % 8))) {
                        model.mode = Mode::GoTo { line: LineEditor::new(*line), hint: None, back: 0 };
                    }
                    model.action(Key::Enter)
                }
                b' '..=b'~' => model.action(Key::Char(what.into())),
                _ => self.keys.iter().cycle().nth(what.into()).and_then(|key| model.action(*key)),
            };
            if let Content::Ready(browser) = &mut model.content {
                browser.world.keeps_diagnosis = true;
            }
            // The search for a healthy state is many audits, and then a move like any other.
            let action = action.filter(|action| !matches!(action, Action::Do(Command::Healthy)));
            model.update(action.unwrap_or(Action::Worked));
            assert!(sees_cursor(&model), "the cursor is outside at step {step}");
            if step.is_multiple_of(every) {
                screen(&model);
            }
        }
        let said = model.message.iter().chain(&model.copied).map(String::as_str);
        screen(&model).content.iter().map(Cell::symbol).chain(said).collect()
    }

    fn load(&self, log: usize) -> Option<Action> {
        let loaded = self.logs.get(log).or(self.logs.first())?;
        Some(Action::Loaded(Box::new(Ok(loaded.clone()))))
    }
}

fn screen(model: &Model) -> Buffer {
    let mut buffer = Buffer::empty(Rect::new(0, 0, model.size.0, model.size.1));
    let cursor = frame::paint(model, Theme::Colours, &mut buffer);
    assert!(cursor.is_none_or(|cursor| buffer.area.contains(cursor.into())));
    buffer
}

/// Whether the cursor is in the window of its view, where there is room for one.
fn sees_cursor(model: &Model) -> bool {
    let (Content::Ready(browser), Some(layout)) = (&model.content, model.layout()) else {
        return true;
    };
    let height = layout.view_height();
    let place = browser.view().map(|view| view.place());
    place.is_none_or(|(cursor, top, _)| height == 0 || (top..top.saturating_add(height)).contains(&cursor))
}

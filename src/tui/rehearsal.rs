//! Drives the browser without a terminal, for benchmarks, random walks and fuzzing.

use super::keys::{BINDINGS, Key};
use super::model::{Action, Content, Model, Reading};
use super::theme::Theme;
use super::work::{Watch, Work};
use super::world::{Given, Loaded};
use super::{Commands, Completion, Seen, frame};
use crate::image::{State, Stop, Timeline};
use crate::tree::Secrets;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use std::sync::Arc;

/// What is typed where a character is wanted.
const TYPED: [char; 26] = [
    '/', ':', 'a', 'b', 'e', 'i', 'm', 'n', 'o', 'r', 's', 't', '1', '3', '*', '?', '"', '\\', '{', '=', '>', ' ',
    '日', 'e', '\u{301}', '\u{202e}',
];
/// How many steps go by between two frames.
const FRAME: usize = 4;

/// Answers with the words of the line.
struct Echo;

impl Commands for Echo {
    fn words(&self, line: &str, _: &str) -> Vec<String> {
        line.split_whitespace().map(str::to_owned).collect()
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

/// Decodes bytes into events, applies them and draws the result.
///
/// # Panics
/// When the browser does, draws outside its screen, or has its cursor where nobody sees it.
pub fn rehearse(states: &[Arc<State>], script: &[u8]) {
    let states: Vec<Loaded> = states.iter().cloned().map(Loaded::new).collect();
    let bound: Vec<Key> = BINDINGS.iter().flat_map(|b| b.keys).copied().collect();
    let mut model = Model::new(Reading::default(), given(), (80, 24));
    let mut script = script.iter().copied();
    let mut step = 0usize;
    while let Some(what) = script.next() {
        let mut next = |end: u8| u16::from(script.next().unwrap_or(0).checked_rem(end).unwrap_or(0));
        let action = match what {
            0..6 => Some(Action::Resize(next(130), next(45))),
            6..18 => Some(Action::Click { column: next(130), row: next(45), double: what < 12 }),
            18..24 => {
                Some(Action::Wheel { column: next(130), row: next(45), by: isize::from(what).saturating_sub(20) })
            }
            // Each is diagnosed again, which takes as long as a hundred keys.
            24 => {
                let loaded = states.get(usize::from(next(8))).or(states.first());
                loaded.map(|loaded| Action::Loaded(Box::new(Ok(loaded.clone()))))
            }
            25..100 => {
                let typed = TYPED.iter().cycle().nth(what.saturating_sub(25).into());
                typed.and_then(|c| model.action(Key::Char(*c)))
            }
            _ => {
                let at = usize::from(what.saturating_sub(100));
                let key = bound.get(at.checked_rem(bound.len()).unwrap_or(0));
                key.and_then(|key| model.action(*key))
            }
        };
        if let Some(action) = action {
            model.update(action);
        }
        let (columns, rows) = model.size;
        if step.is_multiple_of(FRAME)
            && columns > 0
            && rows > 0
            && let Ok(mut screen) = Terminal::new(TestBackend::new(columns, rows))
        {
            let _ = screen.draw(|frame| frame::draw(&model, Theme::Colours, frame));
        }
        assert!(sees_cursor(&model), "the cursor is outside at step {step}");
        step = step.saturating_add(1);
    }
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

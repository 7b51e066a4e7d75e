//! What keys do while something is typed: a filter, or a line at `:`.

use super::browser::Browser;
use super::command::Led;
use super::find::Found;
use super::keys::Command;
use super::line::LineEditor;
use super::model::{Content, Effect, Mode, Model};
use super::views::{Object, Step};
use crate::text::escape;

/// What may be typed at `:`.
const EXAMPLES: &str = "topics, orders, broker 2, 14:00, -2h, offset 1234, preflight 4.4";

impl Model {
    /// Asks for a line at `:`.
    pub(super) fn ask(&mut self) {
        self.finder = Default::default();
        self.mode = Mode::GoTo { line: LineEditor::default(), hint: Some(EXAMPLES.to_owned()), back: 0 };
    }

    pub(super) fn at_filter(&mut self, command: Command) {
        let (Mode::Filter { line }, Content::Ready(browser)) = (&mut self.mode, &mut self.content) else {
            return;
        };
        let Some((view, world)) = browser.view_mut() else {
            return;
        };
        match command {
            Command::Accept | Command::Cancel => {
                let step = view.end_filter(command == Command::Accept, world);
                self.message = browser.go(step);
                self.mode = Mode::Panes;
            }
            Command::NextHit | Command::PreviousHit => {
                view.act(command, world, 1);
            }
            Command::Erase if line.is_empty() => {
                let step = view.end_filter(false, world);
                self.message = browser.go(step);
                self.mode = Mode::Panes;
            }
            _ => {
                edit(line, command);
                view.set_filter(&line.text(), world);
            }
        }
    }

    pub(super) fn at_goto(&mut self, command: Command) -> Option<Effect> {
        let (Mode::GoTo { line, hint, back }, Content::Ready(browser)) = (&mut self.mode, &mut self.content) else {
            return None;
        };
        match command {
            Command::Accept => {
                let text = line.text();
                if text.trim().is_empty() && !self.finder.is_chosen {
                    self.mode = Mode::Panes;
                    return None;
                }
                self.lines.retain(|line| *line != text);
                self.lines.push(text.clone());
                if let Some(found) = self.finder.chosen().filter(|_| self.finder.is_chosen).cloned() {
                    self.message = browser.go_to(found);
                    self.mode = Mode::Panes;
                    return None;
                }
                match browser.execute(&text) {
                    Led::There(said) => {
                        self.message = said;
                        self.mode = Mode::Panes;
                    }
                    Led::Nowhere(why) => match self.finder.chosen().cloned() {
                        Some(found) => {
                            self.message = browser.go_to(found);
                            self.mode = Mode::Panes;
                        }
                        None => *hint = Some(why),
                    },
                    Led::Elsewhere(_) if self.reloading => {
                        *hint = Some("still loading".to_owned());
                    }
                    Led::Elsewhere(path) => {
                        self.reloading = true;
                        let words = escape(&path.to_string_lossy()).into_owned();
                        self.message = Some(format!("reading {words} …"));
                        self.mode = Mode::Panes;
                        return Some(Effect::Open(path));
                    }
                    Led::Out => return Some(Effect::Quit),
                }
            }
            Command::Complete => {
                let completed = browser.complete(&line.text());
                if let Some(longer) = completed.line {
                    self.finder.search(&longer, &browser.world);
                    *line = LineEditor::new(longer);
                }
                *hint = completed.hint;
            }
            Command::PreviousHit | Command::NextHit => {
                let older = command == Command::PreviousHit;
                if *back == 0 && !line.is_empty() && self.finder.choose(if older { -1 } else { 1 }) {
                    return None;
                }
                *back = match older {
                    true => back.saturating_add(1).min(self.lines.len()),
                    false => back.saturating_sub(1),
                };
                let earlier = self.lines.len().checked_sub(*back).and_then(|at| self.lines.get(at));
                *line = LineEditor::new(earlier.cloned().unwrap_or_default());
                *hint = None;
            }
            Command::Erase if line.is_empty() => self.mode = Mode::Panes,
            Command::Cancel => self.mode = Mode::Panes,
            _ => {
                edit(line, command);
                (*hint, *back) = (None, 0);
                self.finder.search(&line.text(), &browser.world);
            }
        }
        None
    }

    pub(super) fn type_char(&mut self, c: char) {
        match (&mut self.mode, &mut self.content) {
            (Mode::Filter { line }, _) if self.is_choosing => {
                line.insert(c);
                if let Some(nodes) = &mut self.nodes {
                    nodes.set_filter(&line.text());
                }
            }
            (Mode::Filter { line }, Content::Ready(browser)) => {
                line.insert(c);
                if let Some((view, world)) = browser.view_mut() {
                    view.set_filter(&line.text(), world);
                }
            }
            (Mode::GoTo { line, hint, back }, Content::Ready(browser)) => {
                line.insert(c);
                (*hint, *back) = (None, 0);
                self.finder.search(&line.text(), &browser.world);
            }
            _ => {}
        }
    }
}

impl Browser {
    /// Goes to a search result. Returns a status message.
    fn go_to(&mut self, found: Found) -> Option<String> {
        match found {
            Found::View(id) => self.show(id),
            Found::Object(Object::Node(node)) => return self.go(Step::Visit(node)),
            Found::Object(Object::Record(at)) => return self.go(Step::Record(at)),
            Found::Object(Object::About(_)) => {}
        }
        None
    }
}

pub(super) fn edit(line: &mut LineEditor, command: Command) {
    match command {
        Command::Erase => line.erase(),
        Command::EraseForward => line.erase_forward(),
        Command::EraseWord => line.erase_word(),
        Command::EraseLine => line.erase_line(),
        Command::CursorLeft => line.left(),
        Command::CursorRight => line.right(),
        Command::CursorHome => line.home(),
        Command::CursorEnd => line.end(),
        _ => {}
    }
}

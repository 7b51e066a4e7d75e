//! The detail pane, with three pages: fields, raw record and history.

mod bytes;
mod facts;
mod history;

use super::keys::{Command, moved};
use super::pen::Canvas;
use super::views::{Object, Step};
use super::world::World;
use crate::model::{Derived, Fields, Query, TopicNames, origin_fields};
use crate::record::Text;
use crate::record_text::look;
use crate::source::RecordRef;
use crate::text::escape;
use crate::tree::{Node, Tree};
use bytes::Bytes;
use history::Changes;

/// What the pane shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Page {
    #[default]
    Facts,
    Bytes,
    History,
}

#[derive(Debug)]
pub(super) struct Detail {
    pub(super) object: Object,
    /// Its path, escaped.
    pub(super) path: String,
    /// The record that set it.
    pub(super) record: Option<RecordRef>,
    page: Page,
    facts: facts::Text,
    bytes: Option<Bytes>,
    history: Option<Changes>,
}

impl Detail {
    pub(super) fn of(object: Object, world: &World) -> Self {
        let tree = world.tree();
        let (path, record, mut facts) = match &object {
            Object::Node(node) => {
                let why = tree.why_offline(node);
                let facts = why.map_or_else(Fields::new, |why| Fields::new().with("why offline", why));
                (tree.path(node), tree.record(node), facts.and(about(&tree, node)))
            }
            Object::About(about) => (about.path.clone(), about.record, about.facts.clone()),
            Object::Record(at) => {
                let facts = Bytes::facts(&world.state, *at, world.secrets);
                (path_of(*at, world), Some(*at), facts.unwrap_or_default())
            }
        };
        let origin = record.and_then(|at| origin_fields(world.state.image(), at));
        if let Some(origin) = origin.filter(|_| facts.get("setBy").is_none()) {
            facts.add("setBy", origin);
        }
        Self {
            path: escape(&path).into_owned(),
            record,
            page: Page::Facts,
            facts: facts::Text::new(&facts),
            bytes: None,
            history: None,
            object,
        }
    }

    pub(super) fn text(&self) -> String {
        self.facts.copied()
    }

    /// The equivalent command without PATH, if there is one.
    pub(super) fn command_line(&self, world: &World) -> Option<Vec<String>> {
        let words = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        let path = match &self.object {
            Object::Node(node) => Some(world.tree().path(node)),
            Object::About(_) | Object::Record(_) => None,
        };
        let is_record = matches!(self.object, Object::Record(_));
        match (self.page, &path) {
            (Page::Facts, Some(path)) => return Some(words(&["cat", path])),
            (Page::History, Some(path)) => return Some(words(&["history", path])),
            (Page::History, None) => {
                let object = match &self.object {
                    Object::Record(at) => object_of(*at, world)?,
                    Object::About(about) => about.path.clone(),
                    Object::Node(_) => return None,
                };
                return Some(words(&["history", &object]));
            }
            (Page::Facts, None) if !is_record => return None,
            (Page::Facts | Page::Bytes, _) => {}
        }
        // All records of a snapshot share one offset.
        let origin = world.state.image().log().origin(self.record?);
        let offset = origin.filter(|origin| !origin.in_checkpoint)?.offset;
        let offset = offset.to_string();
        let mut line: Vec<String> = words(&["records", "--from", &offset, "--to", &offset]);
        if self.page == Page::Bytes {
            line.push("--raw".to_owned());
        }
        Some(line)
    }

    /// The title of the pane.
    pub(super) fn title(&self, height: usize) -> String {
        let (name, count) = match self.page {
            Page::Facts => ("details", self.facts.seen(height)),
            Page::Bytes => ("bytes", None),
            Page::History => ("history", self.history.as_ref().and_then(Changes::count)),
        };
        match count {
            Some(count) => format!("{name}: {count}"),
            None => name.to_owned(),
        }
    }

    /// Whether it waits for background work.
    pub(super) fn is_busy(&self) -> bool {
        self.page == Page::History && self.history.as_ref().is_some_and(Changes::is_busy)
    }

    /// Switches to a page and fits it to the pane. Pages load lazily; leaving the history cancels its task.
    pub(super) fn settle(&mut self, page: Page, world: &World, size: (usize, usize)) {
        self.page = page;
        match page {
            Page::Facts => {
                self.facts.fold(size.0);
                self.facts.scroll(0, size.1);
            }
            Page::Bytes => {
                if self.bytes.is_none() {
                    let record = self.record;
                    self.bytes = record.and_then(|at| Bytes::of(&world.state, at, world.secrets));
                }
                if let Some(bytes) = &mut self.bytes {
                    bytes.fit(size);
                }
            }
            Page::History => {
                if self.history.is_none() {
                    self.history = self.query(world).map(|query| Changes::of(query, world));
                }
                if let Some(history) = &mut self.history {
                    history.fit(size);
                }
            }
        }
        if page != Page::History && self.history.as_ref().is_some_and(Changes::is_busy) {
            self.history = None;
        }
    }

    /// The object whose history is shown.
    fn query(&self, world: &World) -> Option<Query> {
        match &self.object {
            Object::Node(node) => Some(Query::path(&world.tree().path(node))),
            Object::About(about) => Some(Query::path(&about.path)),
            Object::Record(at) => object_of(*at, world)?.parse().ok(),
        }
    }

    /// Handles a command; None if it does not apply.
    pub(super) fn act(&mut self, command: Command, height: usize) -> Option<Step> {
        let was_used = match (self.page, &mut self.bytes, &mut self.history) {
            (Page::Bytes, Some(bytes), _) => {
                if command == Command::Open {
                    return Some(Step::Record(bytes.record()));
                }
                bytes.act(command, height)
            }
            (Page::History, _, Some(history)) => {
                if command == Command::Open
                    && let Some(offset) = history.chosen()
                {
                    return Some(Step::Offset(offset));
                }
                history.act(command, height)
            }
            _ => {
                let by = moved(command, height);
                self.facts.scroll(by.unwrap_or(0), height);
                by.is_some()
            }
        };
        was_used.then_some(Step::Stay)
    }

    /// A click on a place inside, in columns and lines from its top left.
    pub(super) fn click(&mut self, at: (usize, usize)) {
        match (self.page, &mut self.bytes, &mut self.history) {
            (Page::Bytes, Some(bytes), _) => bytes.click(at),
            (Page::History, _, Some(history)) => history.click(at.1),
            _ => {}
        }
    }

    /// Moves on by lines.
    pub(super) fn scroll(&mut self, by: isize, height: usize) {
        let command = if by < 0 { Command::Up } else { Command::Down };
        match self.page {
            Page::Facts => self.facts.scroll(by, height),
            _ => {
                for _ in 0..by.unsigned_abs() {
                    self.act(command, height);
                }
            }
        }
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        let missing = match self.page {
            Page::Facts => return self.facts.draw(canvas),
            Page::Bytes => match &self.bytes {
                Some(bytes) => return bytes.draw(canvas),
                None if self.record.is_some() => "too large to show here: see kraftlens records --raw",
                None => "it has no record: select something inside it",
            },
            Page::History => match &self.history {
                Some(history) => return history.draw(canvas),
                None => "it has no history: select a single object",
            },
        };
        let faint = canvas.style(super::theme::Role::Faint);
        canvas.line(0).write(missing, faint);
    }
}

/// The fields of a node without its origin, or a summary of a directory.
fn about(tree: &Tree<'_>, node: &Node) -> Fields {
    let known = tree.fields(node, &Derived::of(tree.state())).into_iter();
    let mut fields: Fields = known.filter(|field| !field.name.starts_with("origin")).collect();
    if let Some(kind) = node.lists() {
        fields.add("about", kind.about());
        fields.add("count", tree.note(node).words);
    }
    fields
}

/// The object of a record, as an unescaped history query.
fn object_of(at: RecordRef, world: &World) -> Option<String> {
    let names = TopicNames::of(world.state.image());
    let object = look(world.state.image().log(), at, &names, |step| match &step.about().id {
        Some(id) => id.path(step.about().topic.map(Text::to_str).as_deref()),
        None => step.about().query(),
    });
    object.filter(|object| !object.is_empty())
}

/// The position of a record: `offset 163`.
fn path_of(at: RecordRef, world: &World) -> String {
    match world.state.image().log().origin(at) {
        Some(origin) if !origin.in_checkpoint => format!("offset {}", origin.offset),
        _ => format!("a record of a snapshot, at byte {}", at.position()),
    }
}

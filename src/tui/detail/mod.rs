//! The details of the selection: a summary, all fields, its history, or the bytes of its record.

mod bytes;
mod history;
mod summary;

use super::keys::Command;
use super::pager::Pager;
use super::pen::Canvas;
use super::theme;
use super::views::{Object, Step, Target};
use super::work::{Task, take_result};
use super::world::World;
use crate::ids::Offset;
use crate::model::{Query, TopicNames};
use crate::page::{Page, Tone};
use crate::record::Text;
use crate::record_text::look;
use crate::source::RecordRef;
use crate::text::escape;
use crate::tree::Node;
use bytes::Bytes;

/// What the pane shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Section {
    #[default]
    Summary,
    /// Also the empty and derived fields.
    AllFields,
    History,
    Bytes,
}

#[derive(Debug)]
pub(super) struct Detail {
    pub(super) object: Object,
    /// Its path, escaped.
    pub(super) path: String,
    /// The record that set it.
    pub(super) record: Option<RecordRef>,
    /// What is loaded or loading; None while the pane is hidden.
    section: Option<Section>,
    task: Option<Task<Page>>,
    /// Looks up in older records what the snapshot only knows as "before".
    refining: Option<Task<(Page, Option<Offset>)>>,
    /// The offset of the record that set it, if that was found there.
    pub(super) set_at: Option<Offset>,
    pager: Pager,
    bytes: Option<Bytes>,
    had_focus: bool,
}

impl Detail {
    pub(super) fn new(object: Object, world: &World) -> Self {
        let (path, record) = match &object {
            Object::Node(node) => (world.tree().path(node), world.tree().record(node)),
            Object::About(about) => (about.path.clone(), about.record),
            Object::Record(at) => match world.state.image().log().origin(*at) {
                Some(origin) if !origin.in_checkpoint => (format!("offset {}", origin.offset), Some(*at)),
                _ => (format!("a record of a snapshot, at byte {}", at.position()), Some(*at)),
            },
        };
        let path = escape(&path).into_owned();
        Self {
            object,
            path,
            record,
            section: None,
            task: None,
            refining: None,
            set_at: None,
            pager: Pager::default(),
            bytes: None,
            had_focus: false,
        }
    }

    /// The escaped text for the clipboard: the selected value while the pane has the focus, else the summary.
    pub(super) fn text(&self, focused: bool, world: &World) -> String {
        let node_value = match &self.object {
            Object::Node(node @ Node::Object(_)) => world.tree().object(node).and_then(|object| object.get("value")),
            _ => None,
        };
        let revealed = node_value.map(|value| if world.tree().reveals() { value.revealed() } else { value });
        let selected = self.pager.selected_value().filter(|_| focused);
        selected
            .or_else(|| revealed.map(|value| escape(&value.inline()).into_owned()))
            .unwrap_or_else(|| Pager::new(summary::describe(&self.object, false, world)).text())
    }

    /// The equivalent command without PATH, if there is one.
    pub(super) fn command_line(&self, world: &World) -> Option<Vec<String>> {
        let arguments = match (self.section?, &self.object) {
            (Section::History, _) => vec!["history".to_owned(), self.subject(world)?],
            (Section::Bytes, _) | (_, Object::Record(_)) => {
                // All records of a snapshot share one offset.
                let origin = world.state.image().log().origin(self.record?).filter(|origin| !origin.in_checkpoint)?;
                let offset = origin.offset.to_string();
                let raw = (self.section == Some(Section::Bytes)).then_some("--raw");
                ["records", "--from", &offset, "--to", &offset].into_iter().chain(raw).map(str::to_owned).collect()
            }
            (_, Object::Node(node)) => vec!["cat".to_owned(), world.tree().path(node)],
            (_, Object::About(_)) => return None,
        };
        Some(arguments)
    }

    pub(super) fn title(&self) -> String {
        let name = match (self.section.unwrap_or_default(), &self.object) {
            (Section::Summary | Section::AllFields, Object::About(about)) => &escape(&about.title),
            (Section::Summary, _) => "Details",
            (Section::AllFields, _) => "All fields",
            (Section::History, _) => "History",
            (Section::Bytes, _) => "Bytes",
        };
        match self.task.as_ref().map(Task::percent) {
            Some(percent @ 1..) => format!("{name} … {percent}%"),
            _ => name.to_owned(),
        }
    }

    /// Whether there is nothing to show yet.
    pub(super) fn is_loading(&self) -> bool {
        self.task.is_some()
    }

    pub(super) fn is_busy(&self) -> bool {
        self.task.is_some() || self.refining.is_some()
    }

    /// The first line on the screen, and how many there are.
    pub(super) fn extent(&self) -> (usize, usize) {
        (self.pager.list.top(), self.pager.list.len())
    }

    /// Loads a section in the background if it is not the current one, and fits it to the pane.
    pub(super) fn update(&mut self, section: Section, focused: bool, world: &World, size: (usize, usize)) {
        if self.section.replace(section) != Some(section) {
            (self.pager, self.bytes, self.task, self.had_focus) = (Pager::default(), None, None, false);
            self.refining = None;
            self.load(section, world);
        }
        if let Some(page) = take_result(&mut self.task) {
            self.pager = Pager::new(page);
            if let (Object::Node(node), Section::Summary | Section::AllFields) = (&self.object, section)
                && world.state.image().log().has_older_history()
            {
                let (node, all, shared) = (node.clone(), section == Section::AllFields, world.clone());
                self.refining = Some(world.work.start(move |watch| summary::refine(&node, all, &shared, watch)));
            }
        }
        if let Some((page, set_at)) = take_result(&mut self.refining) {
            let list = self.pager.list;
            (self.pager, self.set_at) = (Pager::new(page), set_at);
            self.pager.list = list;
        }
        self.pager.fit(size);
        if self.task.is_none() && focused && !std::mem::replace(&mut self.had_focus, true) {
            self.pager.select_first_link(size.1);
        }
        if let Some(bytes) = &mut self.bytes {
            bytes.fit(size);
        }
    }

    fn load(&mut self, section: Section, world: &World) {
        let (object, shared) = (self.object.clone(), world.clone());
        let missing = match (section, self.record) {
            (Section::Summary | Section::AllFields, _) => {
                let all = section == Section::AllFields;
                self.task = Some(world.work.start(move |_| Some(summary::describe(&object, all, &shared))));
                return;
            }
            (Section::History, _) => match self.subject(world).and_then(|subject| parse_query(&subject)) {
                Some(query) => {
                    self.task = Some(world.work.start(move |watch| history::load(query, &shared, watch)));
                    return;
                }
                None => "It has no history: select a single object.",
            },
            (Section::Bytes, Some(at)) => {
                self.bytes = Bytes::of(&world.state, at, world.secrets);
                "Too large to show here: see `kraftlens records --raw`."
            }
            (Section::Bytes, None) => "It has no record: select something inside it.",
        };
        let mut page = Page::default();
        page.line(missing, Tone::Quiet);
        self.pager = Pager::new(page);
    }

    /// The object whose history is shown, as `kraftlens history` takes it.
    fn subject(&self, world: &World) -> Option<String> {
        let subject = match &self.object {
            Object::Node(node) => world.tree().path(node),
            Object::About(about) => about.path.clone(),
            Object::Record(at) => {
                let names = TopicNames::of(world.state.image());
                look(world.state.image().log(), *at, &names, |step| match &step.about().id {
                    Some(id) => id.path(step.about().topic.map(Text::to_str).as_deref()),
                    None => step.about().query(),
                })?
            }
        };
        Some(subject).filter(|subject| !subject.is_empty())
    }

    /// Handles a command; None if it does not apply.
    pub(super) fn act(&mut self, command: Command, height: usize) -> Option<Step> {
        match &mut self.bytes {
            Some(bytes) if command == Command::Open => Some(Step::Go(Target::Record(bytes.record()))),
            Some(bytes) => bytes.act(command, height).then_some(Step::Stay),
            None => self.pager.act(command, height),
        }
    }

    /// A click, in columns and lines from the top left.
    pub(super) fn click(&mut self, at: (usize, usize), double: bool) -> Option<Step> {
        self.had_focus = true;
        if let Some(bytes) = &mut self.bytes {
            bytes.click(at);
            return None;
        }
        (self.pager.list.select_line(at.1) && double).then(|| self.act(Command::Open, 1))?
    }

    pub(super) fn scroll(&mut self, by: isize, height: usize) {
        match &mut self.bytes {
            Some(bytes) => drop(bytes.act(if by < 0 { Command::Up } else { Command::Down }, height)),
            None => self.pager.list.scroll(by, height),
        }
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        match &self.bytes {
            Some(bytes) => bytes.draw(canvas),
            None if self.task.is_some() => canvas.line(0).write(" reading …", theme::DIM),
            None => self.pager.draw(canvas),
        }
    }
}

fn parse_query(subject: &str) -> Option<Query> {
    if subject.starts_with('/') { Some(Query::path(subject)) } else { subject.parse().ok() }
}

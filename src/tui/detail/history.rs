//! Every change of an object, the last one first. It is read in the background, from the earliest moment that
//! the files lead to.

use crate::history::{Bounds, Event, History};
use crate::ids::Offset;
use crate::log::{Base, Log, Options};
use crate::model::{Id, Query};
use crate::record::Text;
use crate::text::{Clock, Thousands, escape};
use crate::tree::Secrets;
use crate::tui::fit::wrap;
use crate::tui::keys::{Command, moved};
use crate::tui::list::List;
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;
use crate::tui::told::{sides, text};
use crate::tui::work::{Task, Watch, answer};
use crate::tui::world::World;
use std::collections::VecDeque;
use std::sync::Arc;

/// The most changes that are kept: the last ones.
const KEPT: usize = 10_000;

/// A change, in escaped words.
#[derive(Clone, Debug)]
struct Told {
    /// Where its record stands in the log; none for what a snapshot holds.
    offset: Option<Offset>,
    head: String,
    fields: Vec<String>,
}

/// A line of the pane.
#[derive(Debug)]
struct Line {
    /// The change that it tells of.
    change: usize,
    indent: usize,
    text: String,
}

/// What was found: the changes, the last one first, and how many there were.
type Found = (Vec<Told>, usize);

/// A history on the screen.
#[derive(Debug, Default)]
pub(super) struct Changes {
    task: Option<Task<Found>>,
    found: Option<Found>,
    width: usize,
    lines: Vec<Line>,
    list: List,
}

impl Changes {
    /// Begins to read the history of an object.
    pub(super) fn of(query: Query, world: &World) -> Self {
        let (state, secrets) = (world.state.clone(), world.secrets);
        let options = Options { base: Base::Earliest, at: None, follow: false, ..world.options.clone() };
        let work = move |watch: &Watch| {
            let here = state.image().log();
            let log = match here.is_earliest() {
                true => Arc::new(here.up_to(None)),
                false => Log::open(here.path(), &options).map_or_else(|_| here.clone(), Arc::new),
            };
            read(&log, query, secrets, watch)
        };
        Self { task: Some(world.work.start(work)), ..Self::default() }
    }

    /// `12`, or how far it is.
    pub(super) fn count(&self) -> Option<String> {
        match (&self.task, &self.found) {
            (Some(task), _) => Some(format!("… {}%", task.percent())),
            (None, Some((told, all))) if told.len() < *all => {
                Some(format!("the last {} of {}", Thousands(told.len() as u64), Thousands(*all as u64)))
            }
            (None, Some((_, all))) => Some(Thousands(*all as u64).to_string()),
            (None, None) => None,
        }
    }

    pub(super) fn is_busy(&self) -> bool {
        self.task.is_some()
    }

    /// The offset of the record that made the selected change.
    pub(super) fn chosen(&self) -> Option<Offset> {
        let line = self.lines.get(self.list.cursor())?;
        self.found.as_ref()?.0.get(line.change)?.offset
    }

    /// Handles a command. Returns whether it was used.
    pub(super) fn act(&mut self, command: Command, height: usize) -> bool {
        let by = moved(command, height);
        self.list.step(by.unwrap_or(0));
        by.is_some()
    }

    pub(super) fn click(&mut self, line: usize) {
        self.list.choose_line(line);
    }

    /// Takes the answer when it is there, and wraps it to a width.
    pub(super) fn fit(&mut self, (width, height): (usize, usize)) {
        if let Some(found) = answer(&mut self.task) {
            self.found = Some(found);
            self.width = 0;
        }
        if width != self.width {
            self.width = width;
            let told = self.found.iter().flat_map(|(told, _)| told).enumerate();
            let lines = told.flat_map(|(change, told)| {
                let head = std::iter::once((0, &told.head));
                let fields = told.fields.iter().map(|field| (2, field));
                head.chain(fields).flat_map(move |(indent, text)| {
                    let room = width.saturating_sub(indent).saturating_sub(2);
                    let pieces = wrap(text, room).into_iter().enumerate();
                    pieces.map(move |(piece, text)| Line {
                        change,
                        indent: if piece == 0 { indent } else { indent.saturating_add(2) },
                        text: text.to_owned(),
                    })
                })
            });
            self.lines = lines.collect();
        }
        self.list.settle(self.lines.len(), height);
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        let (title, text) = (canvas.style(Role::Label), canvas.style(Role::Text));
        let lines = self.lines.iter().enumerate().skip(self.list.top());
        for (row, (at, line)) in (0..canvas.height()).zip(lines) {
            let mut pen = canvas.line(row);
            pen.skip(line.indent);
            pen.write(&line.text, if line.indent == 0 { title } else { text });
            if at == self.list.cursor() {
                canvas.choose(row);
            }
        }
        if self.lines.is_empty() {
            let words = match self.task {
                Some(_) => "reading the log from its beginning …",
                None => "no record mentions it",
            };
            let faint = canvas.style(Role::Faint);
            canvas.line(0).write(words, faint);
        }
    }
}

/// The changes of an object in a log. None if canceled.
fn read(log: &Arc<Log>, query: Query, secrets: Secrets, watch: &Watch) -> Option<Found> {
    let mut told = VecDeque::new();
    let mut all = 0usize;
    let asked = query.clone();
    let history = History::new(log, query, Bounds::default(), |event: &Event<'_>| {
        all = all.saturating_add(1);
        if told.len() >= KEPT {
            told.pop_front();
        }
        told.push_back(tell(event, &asked, secrets));
    });
    drop(history.alone().read(log, watch)?);
    Some((told.into_iter().rev().collect(), all))
}

fn tell(event: &Event<'_>, asked: &Query, secrets: Secrets) -> Told {
    let in_log = event.origin.as_ref().is_some_and(|o| !o.in_checkpoint);
    let mut head = match event.offset.0 {
        0.. if in_log || event.origin.is_none() => event.offset.to_string(),
        0.. => format!("≤{}", event.offset),
        _ => "before the log".to_owned(),
    };
    if let Some(time) = event.time.filter(|time| time.0 >= 0) {
        head = format!("{}  offset {head}", Clock(time));
    }
    if event.kind.is_of_object() {
        // Of a topic there are changes of its partitions, too.
        let is_asked = |id: &Id| {
            let name = event.about.topic.map(Text::to_str);
            [None, name.as_deref()].into_iter().any(|name| Query::path(&id.path(name)) == *asked)
        };
        if !event.about.id.as_ref().is_some_and(is_asked) {
            head = format!("{head}  {}", escape(&event.about.words()));
        }
        head = format!("{head}  {}", event.kind.readable());
    }
    let mut fields = Vec::new();
    if let Some(leader) = event.leader {
        let record = event.record.unwrap_or("record");
        fields.push(format!("{record}, led by {leader}"));
    }
    fields.extend(event.note.iter().map(|note| escape(note).into_owned()));
    let shown = event.fields.iter().filter(|field| !field.is_nothing());
    fields.extend(shown.map(|field| {
        let text = format!("{} {}", field.name, sides(field, |value| text(value, secrets)));
        escape(&text).into_owned()
    }));
    Told { offset: Some(event.offset).filter(|_| in_log), head, fields }
}

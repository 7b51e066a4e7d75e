//! A table of computed lines. Implement [`Answer`] to get columns, filtering, details and navigation.

use super::grid::{self, Line};
use super::output::OutputView;
use super::{Object, Step, View};
use crate::model::Fields;
use crate::text::escape;
use crate::tree::Sign;
use crate::tree::{Node, Tree};
use crate::tui::changes::{About, SharedAbout};
use crate::tui::filtered::Filtered;
use crate::tui::keys::Command;
use crate::tui::list::List;
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;
use crate::tui::work::{Task, Watch, answer};
use crate::tui::world::World;
use std::sync::Arc;

/// A line.
#[derive(Clone, Debug, Default)]
pub(in crate::tui) struct Entry {
    sign: Option<Sign>,
    /// A text for each column, escaped.
    pub(in crate::tui) cells: Vec<String>,
    /// What it is about, where that is a node.
    node: Option<Node>,
    /// Otherwise its details.
    about: Option<SharedAbout>,
    /// The command whose answer Enter shows.
    command: Vec<String>,
}

impl Entry {
    pub(in crate::tui) fn new(cells: Vec<String>) -> Self {
        Self { cells, ..Self::default() }
    }

    pub(in crate::tui) fn signed(self, sign: Option<Sign>) -> Self {
        Self { sign, ..self }
    }

    pub(in crate::tui) fn about_node(self, node: Option<Node>) -> Self {
        Self { node, ..self }
    }

    pub(in crate::tui) fn running(self, command: &[&str]) -> Self {
        Self { command: command.iter().map(|word| (*word).to_owned()).collect(), ..self }
    }

    /// Adds details to an entry that is not a node.
    pub(in crate::tui) fn with_facts(mut self, path: &str, facts: Fields) -> Self {
        if self.node.is_none() {
            self.about = Some(Arc::new(About { path: path.to_owned(), record: None, facts }));
        }
        self
    }
}

/// Computes the lines.
pub(in crate::tui) trait Answer: std::fmt::Debug + Send + Sync {
    /// What it is, escaped.
    fn crumb(&self) -> String;

    /// The column names and maximum widths.
    fn columns(&self) -> &'static [(&'static str, usize)];

    /// Runs in the background. None if canceled.
    fn entries(&self, tree: &Tree<'_>, watch: &Watch) -> Option<Vec<Entry>>;

    /// The message for an empty table.
    fn nothing(&self) -> &'static str {
        "none"
    }

    /// The closest equivalent command, without PATH.
    fn command_line(&self) -> Vec<String>;
}

#[derive(Debug)]
pub(in crate::tui) struct ListingView {
    answer: Arc<dyn Answer>,
    all: Vec<Entry>,
    lines: Filtered,
    task: Option<Task<Vec<Entry>>>,
}

impl ListingView {
    /// Starts computing the lines.
    pub(in crate::tui) fn open(answer: impl Answer + 'static, world: &World) -> Box<dyn View> {
        let mut view = Self { answer: Arc::new(answer), all: Vec::new(), lines: Filtered::under(1), task: None };
        view.renew(world);
        Box::new(view)
    }

    fn chosen_entry(&self) -> Option<&Entry> {
        self.all.get(self.lines.chosen()?)
    }

    fn apply_filter(&mut self) {
        self.lines.apply_filter(self.all.iter().map(|entry| entry.cells.as_slice()));
    }
}

impl View for ListingView {
    fn crumb(&self, _: &World) -> String {
        self.answer.crumb()
    }

    fn count(&self, _: &World) -> Option<String> {
        Some(self.lines.count(self.all.len()))
    }

    fn chosen(&self, _: &World) -> Option<Object> {
        let entry = self.chosen_entry()?;
        let about = entry.about.clone().map(Object::About);
        about.or_else(|| entry.node.clone().map(Object::Node))
    }

    fn act(&mut self, command: Command, world: &World, height: usize) -> Step {
        match command {
            Command::Open | Command::Right => {
                let Some(entry) = self.chosen_entry() else {
                    return Step::Stay;
                };
                return match entry.command.is_empty() {
                    true => Step::Detail,
                    false => Step::Into(Box::new(OutputView::new(entry.command.clone(), world))),
                };
            }
            Command::Back if !self.lines.filter.is_empty() => self.set_filter("", world),
            Command::Back | Command::Left => return Step::Back,
            _ => {
                self.lines.list.go(command, height);
            }
        }
        Step::Stay
    }

    fn settle(&mut self, _: &World, (_, height): (usize, usize)) {
        if let Some(entries) = answer(&mut self.task) {
            self.all = entries;
            self.apply_filter();
        }
        self.lines.settle(height);
    }

    fn draw(&self, _: &World, canvas: &mut Canvas<'_>) {
        let shown = self.lines.on_screen(canvas.height());
        let entries: Vec<&Entry> = shown.filter_map(|at| self.all.get(at)).collect();
        let lines: Vec<Line<'_>> =
            entries.iter().map(|entry| Line { sign: entry.sign, cells: &entry.cells, role: Role::Text }).collect();
        let heads = grid::fitted(self.answer.columns(), &lines, canvas.area.width.into());
        let list = &self.lines.list;
        grid::draw(&heads, lines.into_iter(), list.cursor().saturating_sub(list.top()), canvas);
        if entries.is_empty() && self.task.is_none() {
            let words = match self.all.is_empty() {
                true => self.answer.nothing().to_owned(),
                false => format!("none with {}", escape(&self.lines.filter)),
            };
            grid::none(&words, canvas);
        }
    }

    fn list(&self) -> Option<&List> {
        Some(&self.lines.list)
    }

    fn list_mut(&mut self) -> Option<&mut List> {
        Some(&mut self.lines.list)
    }

    fn has_rows(&self) -> bool {
        self.task.is_none()
    }

    fn busy(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&str> {
        Some(&self.lines.filter)
    }

    fn set_filter(&mut self, text: &str, _: &World) {
        text.clone_into(&mut self.lines.filter);
        self.apply_filter();
    }

    fn filter_hint(&self) -> String {
        format!("{} found", self.lines.list.len())
    }

    fn reveal(&mut self, node: &Node, _: &World) -> bool {
        let all = &self.all;
        self.lines.choose(|at| all.get(at).is_some_and(|entry| entry.node.as_ref() == Some(node)))
    }

    fn renew(&mut self, world: &World) {
        let (state, secrets, answer) = (world.state.clone(), world.secrets, self.answer.clone());
        self.task = Some(world.work.start(move |watch| {
            let tree = Tree::new(&state, secrets);
            answer.entries(&tree, watch)
        }));
    }

    fn command_line(&self, _: &World) -> Vec<String> {
        self.answer.command_line()
    }
}

//! The table of nodes below a path. They are diagnosed one by one in the background.

use super::filtered::Filtered;
use super::keys::Command;
use super::line::LineEditor;
use super::list::List;
use super::model::{Content, Effect, Mode, Model};
use super::pen::Canvas;
use super::prompt::edit;
use super::theme::Role;
use super::views::grid::{self, Line};
use super::work::{Task, Watch, Work, answer};
use crate::audit::{Effort, Parameters};
use crate::diagnosis::{capital, look};
use crate::image::State;
use crate::log::{Log, Options};
use crate::overview::{Comparison, Report};
use crate::problem::Severity;
use crate::text::{Clock, counted, escape};
use crate::tree::{Secrets, Sign};
use ratatui::layout::Rect;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The columns and their maximum widths.
const COLUMNS: [(&str, usize); 5] =
    [("directory", 32), ("node", 19), ("cluster", 10), ("last record", 19), ("problems", 200)];

/// What is known of a node: a sign, and a text for each column, escaped.
#[derive(Debug, Default)]
struct Row {
    sign: Option<Sign>,
    cells: Vec<String>,
}

/// The result of comparing the copies, in a sentence.
type Verdict = (Option<Severity>, String);

#[derive(Debug)]
pub(super) struct Nodes {
    folders: Vec<PathBuf>,
    /// Their common parent directory.
    above: PathBuf,
    /// One for each of them: its name, and what is known once it was read.
    rows: Vec<Row>,
    read: usize,
    task: Option<Task<Row>>,
    /// The comparison, which starts once every node has been read.
    verdict: Option<Task<Verdict>>,
    said: Option<Verdict>,
    lines: Filtered,
    options: Options,
}

impl Nodes {
    pub(super) fn new(folders: Vec<PathBuf>, options: Options) -> Self {
        let above = folders.first().and_then(|first| {
            first.ancestors().skip(1).find(|above| folders.iter().all(|folder| folder.starts_with(above)))
        });
        let above = above.unwrap_or(Path::new("")).to_owned();
        let row = |folder: &PathBuf| Row { sign: None, cells: vec![name(&above, folder)] };
        let rows = folders.iter().map(row).collect();
        let lines = Filtered::under(3);
        let mut nodes = Self { rows, above, read: 0, task: None, verdict: None, said: None, lines, options, folders };
        nodes.apply_filter();
        nodes
    }

    pub(super) fn list_mut(&mut self) -> &mut List {
        &mut self.lines.list
    }

    /// Keeps the nodes that contain a text.
    pub(super) fn set_filter(&mut self, text: &str) {
        text.clone_into(&mut self.lines.filter);
        self.apply_filter();
    }

    fn apply_filter(&mut self) {
        self.lines.apply_filter(self.rows.iter().map(|row| row.cells.as_slice()));
    }

    pub(super) fn is_busy(&self) -> bool {
        self.task.is_some() || self.verdict.is_some()
    }

    /// Collects finished rows, and starts the next task.
    pub(super) fn settle(&mut self, work: &Work, height: usize) {
        loop {
            if let Some(known) = answer(&mut self.task)
                && let Some(row) = self.rows.get_mut(self.read)
            {
                row.sign = known.sign;
                row.cells.extend(known.cells);
                self.read = self.read.saturating_add(1);
                self.apply_filter();
            }
            let next = self.folders.get(self.read).filter(|_| self.task.is_none());
            let Some(folder) = next.cloned() else {
                break;
            };
            let options = self.options.clone();
            self.task = Some(work.start(move |watch| read(&folder, &options, watch)));
        }
        if self.said.is_none() && self.verdict.is_none() && self.read == self.folders.len() {
            let (folders, options) = (self.folders.clone(), self.options.clone());
            self.verdict = Some(work.start(move |_| Some(verdict(&folders, &options).unwrap_or_default())));
        }
        self.said = answer(&mut self.verdict).or(self.said.take());
        self.lines.settle(height);
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        let title = canvas.style(Role::Title);
        let (all, above) = (counted(self.folders.len(), "node", "nodes"), self.above.display());
        let words = match self.lines.filter.as_str() {
            "" => format!("{all} below {above}"),
            filter => format!("{} of {all} below {above} with {filter}", self.lines.list.len()),
        };
        canvas.line(0).write(&escape(&words), title);
        if let Some((severity, words)) = &self.said {
            let role = severity.and_then(Sign::of).map_or(Role::Text, Sign::role);
            let style = canvas.style(role);
            canvas.line(1).write(&escape(words), style);
        }
        canvas.area =
            Rect { y: canvas.area.y.saturating_add(2), height: canvas.area.height.saturating_sub(2), ..canvas.area };
        let rows = self.lines.on_screen(canvas.height()).filter_map(|at| self.rows.get(at));
        let lines: Vec<Line<'_>> =
            rows.map(|row| Line { sign: row.sign, cells: &row.cells, role: Role::Text }).collect();
        let heads = grid::fitted(&COLUMNS, &lines, canvas.area.width.into());
        let list = &self.lines.list;
        grid::draw(&heads, lines.into_iter(), list.cursor().saturating_sub(list.top()), canvas);
    }
}

/// A directory relative to the common parent.
fn name(above: &Path, folder: &Path) -> String {
    let below = folder.strip_prefix(above).unwrap_or(folder);
    let below = below.to_string_lossy();
    escape(below.strip_suffix("/__cluster_metadata-0").unwrap_or(&below)).into_owned()
}

impl Model {
    /// Selects a node to browse.
    pub(super) fn at_nodes(&mut self, command: Command) -> Option<Effect> {
        let nodes = self.nodes.as_mut()?;
        let height = usize::from(self.size.1).saturating_sub(2);
        if let Mode::Filter { line } = &mut self.mode {
            match command {
                Command::Accept => self.mode = Mode::Panes,
                Command::Erase if line.is_empty() => self.mode = Mode::Panes,
                Command::Cancel => {
                    nodes.set_filter("");
                    self.mode = Mode::Panes;
                }
                _ if nodes.lines.list.go(command, height) => {}
                _ => {
                    edit(line, command);
                    nodes.set_filter(&line.text());
                }
            }
            return None;
        }
        match command {
            Command::Open | Command::Right => {
                let chosen = nodes.lines.chosen().and_then(|at| nodes.folders.get(at));
                let path = chosen.filter(|_| !self.reloading)?.clone();
                self.reloading = true;
                self.message = Some("reading …".to_owned());
                return Some(Effect::Open(path));
            }
            Command::Filter => self.mode = Mode::Filter { line: LineEditor::new(&*nodes.lines.filter) },
            Command::Close => return Some(Effect::Quit),
            Command::Back if !nodes.lines.filter.is_empty() => nodes.set_filter(""),
            Command::Back if matches!(self.content, Content::Ready(_)) => self.is_choosing = false,
            _ if nodes.lines.list.go(command, height) => {}
            _ => self.message = Some("open a node first: Enter".to_owned()),
        }
        None
    }
}

/// None when there is too much to read for a first look.
fn verdict(folders: &[PathBuf], options: &Options) -> Option<Verdict> {
    let (mut paths, mut states) = (Vec::new(), Vec::new());
    for folder in folders {
        if let Ok(log) = Log::open(folder, options) {
            paths.push(folder.to_string_lossy().into_owned());
            states.push(State::read(Effort::First.takes(&log).then(|| Arc::new(log))?));
        }
    }
    let is_partial = states.len() < folders.len();
    Some(Comparison::of(&paths, &states, options, false, is_partial).headline())
}

/// What is known of a copy. None if canceled.
fn read(folder: &Path, options: &Options, watch: &Watch) -> Option<Row> {
    let log = match Log::open(folder, options) {
        Ok(log) => Arc::new(log),
        Err(error) => {
            let cells = ["-", "-", "-", &escape(&error.to_string())].map(str::to_owned).to_vec();
            return Some(Row { sign: Some(Sign::Error), cells });
        }
    };
    let meta = log.side_files().meta_properties.as_ref();
    let cluster = meta.and_then(|meta| meta.cluster_id.clone()).filter(|id| !id.is_empty());
    let node = meta.and_then(|meta| meta.node_id).map(|id| id.0);
    let last = log.batches().last().map(|batch| batch.header().max_timestamp);
    let (sign, roles, words) = match Effort::First.takes(&log) {
        false => (None, Vec::new(), "not checked yet".to_owned()),
        true => {
            let audit = look(&log, &Parameters::default(), Effort::First, watch)?;
            let Report { diagnosis, roles, .. } = Report::of(&audit, folder, Secrets::Masked);
            let words = match diagnosis.problems.as_slice() {
                [] => "none".to_owned(),
                [one] => capital(&one.problem.summary),
                [first, more @ ..] => format!("{} and {} more", capital(&first.problem.summary), more.len()),
            };
            (diagnosis.worst().and_then(Sign::of), roles, words)
        }
    };
    let roles = roles.join("+");
    let cells = [
        node.map_or_else(|| "-".to_owned(), |node| format!("{node} {roles}")),
        cluster.unwrap_or_else(|| "-".to_owned()),
        last.filter(|last| last.0 >= 0).map_or_else(|| "-".to_owned(), |last| Clock(last).to_string()),
        words,
    ];
    Some(Row { sign, cells: cells.iter().map(|cell| escape(cell).into_owned()).collect() })
}

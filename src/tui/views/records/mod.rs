//! The log, record by record. Only the rows around the screen are in memory, so a log of any size opens at once.

mod reading;

use super::grid::{self, Head};
use super::{Object, Step, View};
use crate::ids::Offset;
use crate::log::Log;
use crate::source::RecordRef;
use crate::text::escape;
use crate::tree::Sign;
use crate::tui::keys::Command;
use crate::tui::list::List;
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;
use crate::tui::work::{Task, answer};
use crate::tui::world::World;
use reading::{Piece, RecordFilter, Row, Spot, describe, read};
use std::collections::VecDeque;

/// The most rows that are held.
const HELD: usize = 4096;
/// Screens of rows that are read ahead.
const AHEAD: usize = 3;

/// The columns: name, maximum width, and whether right-aligned.
const COLUMNS: [(&str, usize, bool); 6] = [
    ("offset", 16, true),
    ("time", 19, false),
    ("epoch", 8, true),
    ("type", 28, false),
    ("about", 40, false),
    ("value", usize::MAX, false),
];

/// From this many columns of the screen on there is room for all of them.
const WIDE: usize = 96;

/// The last of them has what is left.
const LAST: usize = COLUMNS.len() - 1;

/// A row on the screen.
#[derive(Debug)]
struct Line {
    sign: Option<Sign>,
    role: Role,
    cells: Vec<String>,
}

#[derive(Debug)]
pub(in crate::tui) struct RecordsView {
    sieve: RecordFilter,
    /// The filter as it was typed.
    filter: String,
    rows: VecDeque<Row>,
    /// Where to continue reading above and below; None at either end.
    above: Option<Spot>,
    below: Option<Spot>,
    task: Option<Task<Piece>>,
    /// Whether the view has just jumped.
    is_new: bool,
    list: List,
    lines: Vec<Line>,
    /// How many batches the log had when it was read last.
    known: usize,
    /// The place to come back to when a filter is left.
    anchor: Option<Spot>,
    /// The first column after the offset that is shown, once that was selected.
    first: Option<usize>,
    width: usize,
    /// The moment that the view was last opened at, and the offset of the selected record since.
    here: Option<Offset>,
    offset: Option<Offset>,
}

impl RecordsView {
    /// The records around the moment being shown: at the end of the log the last ones.
    pub(super) fn open(world: &World) -> Box<dyn View> {
        let mut view = Self {
            sieve: RecordFilter::default(),
            filter: String::new(),
            rows: VecDeque::new(),
            above: None,
            below: None,
            task: None,
            is_new: false,
            list: List::under(1),
            lines: Vec::new(),
            known: 0,
            anchor: None,
            first: None,
            width: 0,
            here: None,
            offset: None,
        };
        view.renew(world);
        Box::new(view)
    }

    /// Shows the records around a place, the one after it selected.
    fn go_to(&mut self, spot: Spot, world: &World) {
        self.sieve.secrets = world.secrets;
        self.known = log(world).batch_count();
        self.task = None;
        self.is_new = true;
        self.rows.clear();
        self.list = List::under(1);
        (self.above, self.below) = (Some(spot), Some(spot));
    }

    /// Reads more rows where there may soon be too few. Returns whether there was anything to do.
    fn read_on(&mut self, world: &World, height: usize) -> bool {
        let wanted = height.max(1).saturating_mul(AHEAD);
        let cursor = self.list.cursor();
        let behind = self.rows.len().saturating_sub(cursor);
        let (from, forward) = match (self.below, self.above) {
            (Some(below), _) if behind <= wanted => (below, true),
            (_, Some(above)) if cursor <= wanted => (above, false),
            _ => return false,
        };
        let (state, sieve) = (world.state.clone(), self.sieve.clone());
        let most = wanted.saturating_mul(2);
        let work = move |watch: &_| read(&state, from, forward, &sieve, most, watch);
        self.task = Some(world.work.start(work));
        true
    }

    fn take(&mut self, piece: Piece) {
        let new = piece.rows.len();
        if piece.forward {
            self.below = piece.next;
            self.rows.extend(piece.rows);
            let over = self.rows.len().saturating_sub(HELD);
            let over = over.min(self.list.top());
            if over > 0 {
                self.rows.drain(..over);
                self.above = self.rows.front().map(|row| row.spot);
                self.list.shift(0isize.saturating_sub_unsigned(over));
            }
        } else {
            self.above = piece.next;
            piece.rows.into_iter().rev().for_each(|row| self.rows.push_front(row));
            self.list.settle(self.rows.len(), 0);
            self.list.shift(0isize.saturating_add_unsigned(new));
            let over = self.rows.len().saturating_sub(HELD);
            if over > 0 {
                self.rows.truncate(HELD);
                self.below = self.rows.back().map(|row| row.spot.next());
            }
        }
        self.list.settle(self.rows.len(), 0);
    }

    fn chosen_row(&self) -> Option<Row> {
        self.rows.get(self.list.cursor()).copied()
    }

    /// Where the selected row is, also while there is none.
    fn spot(&self) -> Option<Spot> {
        let row = self.chosen_row().map(|row| row.spot);
        row.or(self.below).or(self.above)
    }

    /// The texts of the rows on the screen.
    fn read_lines(&mut self, world: &World, height: usize) {
        let log = log(world);
        let shown = self.rows.iter().skip(self.list.top()).take(height);
        let lines = shown.map(|row| {
            let (sign, cells) = describe(&world.state, *row, world.secrets);
            let record = row.at.and_then(|at| log.record(at));
            let offset = record.map(|record| record.offset());
            let in_log = log.batch(row.spot.batch).is_some_and(|b| !b.in_checkpoint());
            let role = match offset.filter(|_| in_log && !world.here.is_end) {
                Some(offset) if offset == world.here.offset => Role::Changed,
                // It is not written yet.
                Some(offset) if offset > world.here.offset => Role::Faint,
                _ => Role::Text,
            };
            Line { sign, role, cells }
        });
        self.lines = lines.collect();
    }

    /// The first column after the offset. On a narrow screen time and epoch are scrolled out.
    fn first(&self) -> usize {
        self.first.unwrap_or(if self.width < WIDE { 3 } else { 1 })
    }

    fn heads(&self) -> Vec<Head> {
        let (width, first) = (self.width, self.first());
        let all = COLUMNS.iter().enumerate();
        let shown = all.filter(|(at, _)| *at == 0 || *at >= first);
        let head = |(at, &(name, most, right)): (usize, &(&str, usize, bool))| {
            // None but the last takes so much that nothing is left for it.
            let most = if at == LAST { most } else { most.min(width / 3) };
            let cells = self.lines.iter().filter_map(|line| line.cells.get(at));
            let name = if at == 0 && first > 1 { "offset …" } else { name };
            Head { right, ..Head::fitting(at, (name, most), cells) }
        };
        shown.map(head).collect()
    }
}

fn log(world: &World) -> &Log {
    world.state.image().log()
}

/// The record at an offset, or the next one if it is missing.
pub(in crate::tui) fn record_at(log: &Log, offset: Offset) -> Option<RecordRef> {
    let (beyond, parts) = log.within(offset.plus(-1));
    let batches = parts.into_iter().chain(beyond..log.batch_count());
    let batches = batches.filter_map(|index| log.batch(index));
    let mut records = batches.take(2).flat_map(|batch| batch.records());
    records.find_map(|record| Some(record.ok().filter(|r| r.offset() >= offset)?.reference()))
}

impl View for RecordsView {
    fn offers(&self) -> &'static [Command] {
        &[Command::All]
    }

    fn crumb(&self, _: &World) -> String {
        "records".to_owned()
    }

    fn count(&self, _: &World) -> Option<String> {
        let mut words = match self.sieve.noops {
            true => "all".to_owned(),
            false => "without NoOp records".to_owned(),
        };
        if !self.filter.is_empty() {
            words = format!("with {}, {words}", escape(&self.filter));
        }
        Some(words)
    }

    fn chosen(&self, _: &World) -> Option<Object> {
        self.chosen_row()?.at.map(Object::Record)
    }

    fn act(&mut self, command: Command, world: &World, height: usize) -> Step {
        match command {
            Command::Open => return Step::Detail,
            Command::Back if !self.filter.is_empty() => {
                // Where nothing was found there is no row to stay at.
                let found = self.chosen_row().map(|row| row.spot);
                self.anchor = found.or(self.anchor);
                self.end_filter(false, world);
            }
            Command::Back => return Step::Back,
            Command::Left => self.first = Some(self.first().saturating_sub(1).max(1)),
            Command::Right => self.first = Some(self.first().saturating_add(1).min(LAST)),
            Command::All => {
                self.sieve.noops = !self.sieve.noops;
                if let Some(spot) = self.spot() {
                    self.go_to(spot, world);
                }
            }
            Command::First if self.above.is_some() => self.go_to(Spot::before(0), world),
            Command::Last if self.below.is_some() => {
                self.go_to(Spot::before(log(world).batch_count()), world);
            }
            _ => {
                self.list.go(command, height);
            }
        }
        Step::Stay
    }

    fn settle(&mut self, world: &World, (width, height): (usize, usize)) {
        self.width = width;
        let batches = log(world).batch_count();
        let at_end = self.below.is_none() && self.list.cursor().saturating_add(1) >= self.rows.len();
        if batches > self.known && self.below.is_none() {
            // The log that is followed has grown.
            self.below = Some(Spot::before(self.known));
        }
        let has_grown = std::mem::replace(&mut self.known, batches) < batches;
        loop {
            if let Some(piece) = answer(&mut self.task) {
                self.take(piece);
            }
            if self.task.is_some() || !self.read_on(world, height) {
                break;
            }
        }
        if self.task.is_none() && std::mem::take(&mut self.is_new) {
            // Show some context above the record.
            self.list.lead_in(height / 3);
        }
        if has_grown && at_end {
            self.list.step(isize::MAX);
        }
        self.list.settle(self.rows.len(), height);
        // The first line has the names of the columns.
        self.read_lines(world, height.saturating_sub(1));
        let origin = self.chosen_row().and_then(|row| log(world).origin(row.at?));
        self.offset = origin.filter(|o| !o.in_checkpoint).map(|o| o.offset);
    }

    fn draw(&self, _: &World, canvas: &mut Canvas<'_>) {
        let heads = self.heads();
        let lines = self.lines.iter().map(|line| grid::Line { sign: line.sign, cells: &line.cells, role: line.role });
        let chosen = self.list.cursor().saturating_sub(self.list.top());
        grid::draw(&heads, lines, chosen, canvas);
        if self.rows.is_empty() && self.task.is_none() {
            grid::none("none", canvas);
        } else if self.rows.is_empty() && !self.filter.is_empty() {
            // A log of gigabytes takes minutes.
            grid::none("searching the log; Esc stops", canvas);
        }
    }

    fn list(&self) -> Option<&List> {
        Some(&self.list)
    }

    fn list_mut(&mut self) -> Option<&mut List> {
        Some(&mut self.list)
    }

    fn busy(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&str> {
        Some(&self.filter)
    }

    fn begin_filter(&mut self) {
        let chosen = self.chosen_row().map(|row| row.spot);
        self.anchor = chosen.or(self.anchor).or_else(|| self.spot());
    }

    fn set_filter(&mut self, text: &str, world: &World) {
        if text == self.filter {
            return;
        }
        text.clone_into(&mut self.filter);
        self.sieve.text = text.trim().to_lowercase();
        if let Some(spot) = self.anchor.or_else(|| self.spot()) {
            self.go_to(spot, world);
        }
    }

    fn end_filter(&mut self, keep: bool, world: &World) -> Step {
        if !keep {
            self.set_filter("", world);
        }
        self.anchor = self.anchor.filter(|_| !self.filter.is_empty());
        Step::Stay
    }

    fn filter_hint(&self) -> String {
        match &self.task {
            Some(task) => format!("{}%", task.percent()),
            None => "a type, a name, a value".to_owned(),
        }
    }

    fn reveal_record(&mut self, at: RecordRef, world: &World) {
        let log = log(world);
        let noop = log.batch_of(at).zip(log.record(at));
        self.sieve.noops |= noop.is_some_and(|(batch, record)| reading::is_noop(&batch, &record));
        self.filter.clear();
        self.sieve.text.clear();
        self.anchor = None;
        if let Some(spot) = Spot::of(log, at) {
            self.go_to(spot, world);
        }
    }

    fn renew(&mut self, world: &World) {
        self.anchor = None;
        let log = log(world);
        let here = Some(world.here.offset);
        let has_moved = std::mem::replace(&mut self.here, here) != here;
        let wanted = match has_moved {
            true => here.filter(|_| !world.here.is_end),
            false => self.offset,
        };
        let at = wanted.and_then(|offset| record_at(log, offset));
        let spot = at.and_then(|at| Spot::of(log, at));
        // A snapshot has no offsets: the same place in it.
        let spot = spot.or_else(|| self.spot().filter(|_| !has_moved));
        self.go_to(spot.unwrap_or(Spot::before(log.batch_count())), world);
    }

    fn command_line(&self, world: &World) -> Vec<String> {
        let mut words = vec!["records".to_owned()];
        let shown = self.rows.iter().skip(self.list.top()).take(self.lines.len());
        let offsets = shown.filter_map(|row| Some(log(world).origin(row.at?)?.offset.to_string()));
        let offsets: Vec<String> = offsets.collect();
        if let (Some(first), Some(last)) = (offsets.first(), offsets.last()) {
            words.extend(["--from", first, "--to", last].map(str::to_owned));
        }
        if self.sieve.noops {
            words.push("--noops".to_owned());
        }
        words
    }
}

//! The log, record by record. Only the rows around the screen are in memory, so a log of any size opens at once.

mod reading;

use super::grid::{Cells, Column, Grid};
use super::{Object, Step, Target, View};
use crate::ids::Offset;
use crate::log::Log;
use crate::source::RecordRef;
use crate::text::escape;
use crate::tui::keys::Command;
use crate::tui::layout::Placement;
use crate::tui::list::List;
use crate::tui::matcher::Matcher;
use crate::tui::pen::Canvas;
use crate::tui::theme;
use crate::tui::work::{Task, take_result};
use crate::tui::world::World;
use ratatui::text::Span;
use reading::{Names, Piece, RecordFilter, Row, Spot, describe, read};
use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};

/// The most rows that are held.
const HELD: usize = 4096;
/// Screens of rows that are read ahead.
const AHEAD: usize = 3;

/// From this width on the time has its date.
const WIDE: usize = 130;

#[derive(Debug, Default)]
struct RecordsView {
    filter: RecordFilter,
    /// The names of deleted topics too, once the log has been searched for them.
    names: Arc<OnceLock<Names>>,
    naming: Option<Task<()>>,
    rows: VecDeque<Row>,
    /// Where to continue reading above and below; None at either end.
    above: Option<Spot>,
    below: Option<Spot>,
    task: Option<Task<Piece>>,
    /// Whether the view has just jumped.
    is_new: bool,
    list: List,
    grid: Grid,
    lines: Vec<Cells>,
    /// How many batches the log had when it was read last.
    known: usize,
    /// The place to come back to when a filter is left.
    anchor: Option<Spot>,
    width: usize,
    /// The moment that the view was last opened at, and the offset of the selected record since.
    here: Option<Offset>,
    offset: Option<Offset>,
}

/// The records around the moment being shown: at the end of the log the last ones.
pub(super) fn open(world: &World) -> Box<dyn View> {
    let mut view = RecordsView::default();
    view.reload(world);
    Box::new(view)
}

impl RecordsView {
    /// Shows the records around a place, the one after it selected.
    fn go_to(&mut self, spot: Spot, world: &World) {
        self.filter.secrets = world.secrets;
        self.known = log(world).batch_count();
        self.task = None;
        self.is_new = true;
        self.rows.clear();
        self.list = List::under(1);
        self.grid = Grid::new(vec![
            Column::number("offset"),
            Column::subject("time"),
            Column::text("type"),
            Column::subject("about"),
            Column::text("value"),
            Column::number("epoch"),
        ]);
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
        let (state, filter, names) = (world.state.clone(), self.filter.clone(), self.names.clone());
        let most = wanted.saturating_mul(2);
        let work = move |watch: &_| read(&state, &names, from, forward, &filter, most, watch);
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
            self.list.fit(self.rows.len(), 0);
            self.list.shift(0isize.saturating_add_unsigned(new));
            let over = self.rows.len().saturating_sub(HELD);
            if over > 0 {
                self.rows.truncate(HELD);
                self.below = self.rows.back().map(|row| row.spot.next());
            }
        }
        self.list.fit(self.rows.len(), 0);
    }

    fn selected_row(&self) -> Option<Row> {
        self.rows.get(self.list.cursor()).copied()
    }

    /// Where the selected row is, also while there is none.
    fn spot(&self) -> Option<Spot> {
        let row = self.selected_row().map(|row| row.spot);
        row.or(self.below).or(self.above)
    }

    /// The texts of the rows on the screen.
    fn read_lines(&mut self, world: &World, height: usize) {
        let log = log(world);
        let shown = self.rows.iter().skip(self.list.top()).take(height);
        let lines = shown.map(|row| {
            let (status, mut texts) = describe(&world.state, self.names.get(), *row, world.secrets);
            if self.width < WIDE
                && let Some((_, clock)) = texts[1].split_once(' ')
            {
                texts[1] = clock.to_owned();
            }
            let record = row.at.and_then(|at| log.record(at));
            let offset = record.map(|record| record.offset());
            let in_log = log.batch(row.spot.batch).is_some_and(|b| !b.in_checkpoint());
            let style = match offset.filter(|_| in_log && !world.here.is_end) {
                Some(offset) if offset == world.here.offset => theme::CHANGED,
                // It is not written yet.
                Some(offset) if offset > world.here.offset => theme::DIM,
                _ => theme::TEXT,
            };
            let dimmed = [true, true, false, false, false, true];
            let cell = |(text, is_dim)| Span::styled(text, if is_dim { theme::DIM } else { theme::TEXT }).into();
            Cells { status, style, cells: texts.into_iter().zip(dimmed).map(cell).collect() }
        });
        self.lines = lines.collect();
        // One long name must not push the values out of sight for the rest of the log.
        self.grid.shrink();
        self.grid.measure(&self.lines);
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

/// Whether a record is the one at an offset of the log, and not a later one or one of a snapshot.
pub(in crate::tui) fn is_at_offset(world: &World, at: RecordRef, offset: Offset) -> bool {
    log(world).origin(at).is_some_and(|origin| origin.offset == offset && !origin.in_checkpoint)
}

impl View for RecordsView {
    fn offers(&self) -> &'static [Command] {
        &[Command::All]
    }

    fn title(&self) -> String {
        "Records".to_owned()
    }

    fn summary(&self, _: &World) -> Option<String> {
        let scope = if self.filter.noops { "all" } else { "without NoOp records" };
        Some(match self.filter.matcher.text() {
            "" => scope.to_owned(),
            text => format!("with {}, {scope}", escape(text)),
        })
    }

    fn height(&self) -> usize {
        usize::MAX
    }

    fn placement(&self) -> Placement {
        Placement::Beside { from: 190, percent: 28 }
    }

    fn selected(&self, _: &World) -> Option<Object> {
        self.selected_row()?.at.map(Object::Record)
    }

    fn act(&mut self, command: Command, world: &World, height: usize) -> Step {
        match command {
            Command::Open => return Step::Go(Target::Details),
            Command::Left | Command::Right => self.grid.scroll(command == Command::Right),
            Command::All => {
                self.filter.noops = !self.filter.noops;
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

    fn update(&mut self, world: &World, (width, height): (usize, usize)) {
        self.width = width;
        take_result(&mut self.naming);
        let batches = log(world).batch_count();
        let at_end = self.below.is_none() && self.list.cursor().saturating_add(1) >= self.rows.len();
        if batches > self.known && self.below.is_none() {
            // The log that is followed has grown.
            self.below = Some(Spot::before(self.known));
        }
        let has_grown = std::mem::replace(&mut self.known, batches) < batches;
        loop {
            if let Some(piece) = take_result(&mut self.task) {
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
        self.list.fit(self.rows.len(), height);
        // The first line has the names of the columns.
        self.read_lines(world, height.saturating_sub(1));
        let origin = self.selected_row().and_then(|row| log(world).origin(row.at?));
        self.offset = origin.filter(|o| !o.in_checkpoint).map(|o| o.offset);
    }

    fn draw(&self, _: &World, canvas: &mut Canvas<'_>) {
        match (self.rows.is_empty(), &self.task) {
            (false, _) => self.grid.draw(&self.lines, &self.list, canvas),
            (true, None) => Grid::draw_empty("none", canvas),
            // A log of gigabytes takes minutes.
            (true, Some(_)) => Grid::draw_empty("searching the log …", canvas),
        }
    }

    fn list(&self) -> &List {
        &self.list
    }

    fn list_mut(&mut self) -> &mut List {
        &mut self.list
    }

    fn busy(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent).or(self.naming.as_ref().map(|_| 0))
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.filter.matcher)
    }

    fn begin_filter(&mut self) {
        let selected = self.selected_row().map(|row| row.spot);
        self.anchor = selected.or(self.anchor).or_else(|| self.spot());
    }

    fn set_filter(&mut self, text: &str, world: &World) {
        if text == self.filter.matcher.text() {
            return;
        }
        self.filter.matcher = Matcher::new(text);
        if let Some(spot) = self.anchor.or_else(|| self.spot()) {
            self.go_to(spot, world);
        }
    }

    fn end_filter(&mut self, keep: bool, world: &World) -> Step {
        if !keep {
            self.set_filter("", world);
        }
        self.anchor = self.anchor.filter(|_| !self.filter.matcher.is_empty());
        Step::Stay
    }

    fn filter_hint(&self) -> String {
        match &self.task {
            Some(task) => format!("{}%", task.percent()),
            None => "a type, a name or a value; !text excludes, a|b finds either".to_owned(),
        }
    }

    fn reveal(&mut self, object: &Object, world: &World) -> bool {
        let Object::Record(at) = *object else { return false };
        let log = log(world);
        let noop = log.batch_of(at).zip(log.record(at));
        self.filter.noops |= noop.is_some_and(|(batch, record)| reading::is_noop(&batch, &record));
        (self.filter.matcher, self.anchor) = (Matcher::default(), None);
        Spot::of(log, at).map(|spot| self.go_to(spot, world)).is_some()
    }

    fn reload(&mut self, world: &World) {
        self.anchor = None;
        let (state, names) = (world.state.clone(), Arc::new(OnceLock::new()));
        self.names = names.clone();
        self.naming = Some(world.work.start(move |watch| names.set(Names::read(state, watch)?).ok().or(Some(()))));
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
        if self.filter.noops {
            words.push("--noops".to_owned());
        }
        words
    }
}

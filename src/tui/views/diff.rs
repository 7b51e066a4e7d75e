//! What changed between two states, in the lines of `kraftlens diff`. The details have the fields and the risks.

use super::grid::Column;
use super::listing::{ListView, Listing, Row, Source};
use super::timeline::event_time;
use super::{View, arguments};
use crate::diff::{Comparison, Danger, Selection, SummaryRow, damage};
use crate::ids::Offset;
use crate::image::{State, Stride, Timeline};
use crate::page::{self, Page, Tone, field_rows, mark};
use crate::text::{Thousands, counted};
use crate::tui::fit::cut_start;
use crate::tui::keys::Command;
use crate::tui::pager::tone_style;
use crate::tui::theme::Status;
use crate::tui::time::{Here, Mark};
use crate::tui::work::Watch;
use crate::tui::world::World;
use std::path::PathBuf;
use std::sync::Arc;

/// The most lines that are listed.
const MAX_LISTED: usize = 10_000;

/// Which two states are compared.
#[derive(Clone, Debug)]
enum Sides {
    /// The mark and the state on the screen; without a mark, the state before the last change.
    Mark,
    Offsets(Offset, Offset),
    /// Another path, as the old side, and the state on the screen.
    Path(PathBuf),
}

pub(super) fn open(world: &World) -> Box<dyn View> {
    ListView::open(Sides::Mark, world)
}

pub(in crate::tui) fn open_between(from: Offset, to: Offset, world: &World) -> Box<dyn View> {
    ListView::open(Sides::Offsets(from, to), world)
}

pub(in crate::tui) fn open_against(path: PathBuf, world: &World) -> Box<dyn View> {
    ListView::open(Sides::Path(path), world)
}

/// The old and the new state, and a description of both.
type States = (Arc<State>, Arc<State>, String);

impl Sides {
    /// None if canceled.
    fn read(&self, world: &World, watch: &Watch) -> Result<Option<States>, String> {
        let current = Mark { state: world.state.clone(), here: world.here.clone() };
        let timeline = || {
            world
                .input
                .timeline
                .as_ref()
                .and_then(|timeline| timeline.lock().ok())
                .ok_or("there is no log to go back in")
        };
        let visit = |offset: Offset| {
            let mut timeline = timeline()?;
            let first = timeline.reach().first().map_or(offset, |reach| reach.first);
            let stop = timeline.visit(offset.max(first), Stride::Record, watch).map_err(|error| error.to_string())?;
            Ok::<_, String>(stop.map(|stop| Mark { here: Here::of(&stop), state: Arc::new(stop.state) }))
        };
        let (old, new) = match (self, &world.mark) {
            (Self::Path(path), _) => {
                let (_, stop) =
                    Timeline::open(path, world.input.options.clone(), watch).map_err(|error| error.to_string())?;
                let title = format!("from {} (old) to this one (new)", cut_start(&path.to_string_lossy(), 36));
                return Ok(Some((Arc::new(stop.state), current.state, title)));
            }
            (Self::Offsets(from, to), _) => (visit(*from)?, visit(*to)?),
            // Whichever was marked, time runs forward.
            (Self::Mark, Some(mark)) if mark.here.offset > current.here.offset => (Some(current), Some(mark.clone())),
            (Self::Mark, Some(mark)) => (Some(mark.clone()), Some(current)),
            (Self::Mark, None) => {
                let before = timeline()?.step(current.here.offset, Stride::Batch, false, watch);
                (visit(before.unwrap_or(current.here.offset))?, Some(current))
            }
        };
        let moment =
            |here: &Here| here.time.map_or(format!("offset {}", here.offset), |time| event_time(time, world.here.time));
        Ok(old
            .zip(new)
            .map(|(old, new)| (old.state, new.state, format!("from {} to {}", moment(&old.here), moment(&new.here)))))
    }
}

fn to_row(line: &SummaryRow, reveal: bool) -> Row {
    let (status, tone) = match line.danger() {
        Some(Danger::High) => (Status::Error, Tone::Bad),
        Some(Danger::Medium) => (Status::Warning, Tone::Notice),
        Some(Danger::Low) | None => (Status::Plain, Tone::Heading),
    };
    let mut details = Page::default();
    details.line(&line.message, tone);
    for change in &line.changes {
        let difference = &change.difference;
        let mut rows = vec![page::Row::new(difference.action.name(), difference.words()).leading_to(difference.path())];
        rows.extend(
            change.risks.iter().map(|risk| page::Row::new(format!("{} risk", risk.code.danger().name()), &risk.reason)),
        );
        rows.extend(field_rows(Some(&difference.id), &difference.fields, reveal));
        details.gap();
        details.rows(rows);
    }
    if line.count > line.changes.len() as u64 {
        details.line(
            format!("Press a in the list for all {}.", counted(Thousands(line.count), "object", "objects")),
            Tone::Quiet,
        );
    }
    let (sign, sign_tone) = mark(line.action);
    let row = Row::new(status, [&format!("{sign} {}", line.subject), &line.message]).styled(0, tone_style(sign_tone));
    row.with_details(&line.subject, details, None)
}

impl Source for Sides {
    fn title(&self) -> String {
        "Changes".to_owned()
    }

    fn columns(&self) -> Vec<Column> {
        vec![Column::subject(""), Column::text("")]
    }

    fn offers(&self) -> &'static [Command] {
        &[Command::All]
    }

    fn load(&self, world: &World, all: bool, watch: &Watch) -> Option<Listing> {
        let (before, after, sides) = match self.read(world, watch) {
            Ok(states) => states?,
            Err(why) => return Some(Listing::new(Vec::new(), why).with_summary("")),
        };
        let (selection, reveal) = (Selection::default(), world.tree().reveals());
        let comparison = Comparison::new(&before, &after, &selection);
        // With `all`, and so for a filter, no object hides in a group.
        let (lines, totals) = if all {
            let mut lines = Vec::new();
            let totals = comparison.run(&mut |change| {
                lines.extend((lines.len() < MAX_LISTED).then(|| comparison.row(change, reveal)));
                watch.go_on(0).then_some(()).ok_or(())
            });
            (lines, totals.ok()?)
        } else {
            comparison.summary(reveal, &|| watch.go_on(0))?
        };
        let is_damaged = damage(&before).chain(damage(&after)).next().is_some();
        let notes = [(lines.len() >= MAX_LISTED, ", not all listed,"), (is_damaged, ", incomplete because of damage,")];
        let notes: String = notes.iter().filter(|(applies, _)| *applies).map(|(_, note)| *note).collect();
        let rows = lines.iter().take(MAX_LISTED).map(|line| to_row(line, reveal)).collect();
        let empty = if is_damaged { "Nothing that can be read differs." } else { "Nothing differs." };
        Some(Listing::new(rows, empty).with_summary(format!("{}{notes} {sides}", Thousands(totals.changes))))
    }

    fn command_line(&self, world: &World) -> Vec<String> {
        let here = world.here.offset;
        let (from, to) = match (self, &world.mark) {
            (Self::Path(path), _) => {
                let to = if world.here.is_end { Vec::new() } else { arguments(&format!("--to {here}")) };
                return [vec!["diff".to_owned(), path.to_string_lossy().into_owned()], to].concat();
            }
            (Self::Offsets(from, to), _) => (*from, *to),
            (Self::Mark, mark) => (mark.as_ref().map_or(here.plus(-1), |mark| mark.here.offset), here),
        };
        arguments(&format!("diff --from {} --to {}", from.min(to), from.max(to)))
    }
}

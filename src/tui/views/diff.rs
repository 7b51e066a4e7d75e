//! What changed between two states, an object per line. The details have the fields and the risks.

use super::grid::Column;
use super::listing::{ListView, Listing, Row, Source};
use super::{View, arguments};
use crate::diff::{Danger, Difference, Risks, Selection, diff};
use crate::ids::Offset;
use crate::image::{State, Stride, Timeline};
use crate::page::mark;
use crate::text::{Thousands, escape};
use crate::tui::changes::ChangedObject;
use crate::tui::fit::cut_start;
use crate::tui::pager::tone_style;
use crate::tui::theme::Status;
use crate::tui::time::{Here, Mark};
use crate::tui::work::Watch;
use crate::tui::world::World;
use std::path::PathBuf;
use std::sync::Arc;

/// The most differences that are listed; the rest are counted.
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
        Ok(old.zip(new).map(|(old, new)| {
            (old.state, new.state, format!("from {} to {}", old.here.describe(), new.here.describe()))
        }))
    }
}

impl Source for Sides {
    fn title(&self) -> String {
        "Changes".to_owned()
    }

    fn columns(&self) -> Vec<Column> {
        vec![Column::subject(""), Column::text("")]
    }

    fn load(&self, world: &World, _: bool, watch: &Watch) -> Option<Listing> {
        let (before, after, sides) = match self.read(world, watch) {
            Ok(states) => states?,
            Err(why) => return Some(Listing::new(Vec::new(), why).with_summary("")),
        };
        let risks = Risks::between(&before, &after);
        let (mut rows, mut count) = (Vec::new(), 0);
        let mut each = |difference: Difference| {
            count += 1;
            if rows.len() < MAX_LISTED {
                let risks = risks.of(&difference);
                let status = match risks.first().map(|risk| risk.code.danger()) {
                    Some(Danger::High) => Status::Error,
                    Some(Danger::Medium) => Status::Warning,
                    Some(Danger::Low) | None => Status::Plain,
                };
                let changed = ChangedObject::of(difference, risks);
                let (sign, tone) = mark(changed.action);
                let row = Row::new(status, [format!("{sign} {}", changed.name), changed.words(world.secrets)])
                    .styled(0, tone_style(tone));
                let mut page = crate::page::Page::default();
                page.rows(crate::tui::pager::field_rows(&changed.facts(Some(&before), &after, world.secrets)));
                rows.push(row.with_details(escape(&changed.name), page, None));
            }
            watch.go_on(0).then_some(()).ok_or(())
        };
        diff(&before, &after, &Selection::default(), &mut each).ok()?;
        Some(Listing::new(rows, "Nothing differs.").with_summary(format!("{} {sides}", Thousands(count))))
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

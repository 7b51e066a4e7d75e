//! `--follow`: shows changes as they are made.

use super::{Form, HistoryArgs};
use crate::cli::common::Common;
use crate::cli::console::Console;
use crate::cli::follow::{Following, cut_words};
use crate::cli::outcome::{Answer, Outcome};
use crate::history::{Bounds, Event, EventKind, History};
use crate::ids::Offset;
use crate::image::News;
use crate::log::{Base, Diverged, Moment};
use crate::model::Query;
use std::io::{self, Write};
use std::ops::Range;
use std::sync::Arc;

pub(super) fn run(
    args: &HistoryArgs,
    object: &Query,
    bounds: Bounds,
    common: &Common,
    console: &mut Console<'_>,
) -> Answer {
    let mut following = Following::open(&args.path, common, Base::Earliest)?;
    let mut form = args.form(common, console);
    form.begin(following.followed.log(), console.out)?;
    let mut printer = Printer { object, bounds, form: &mut *form, out: &mut *console.out, met: 0 };
    printer.all(&mut following, None)?;
    if printer.met == 0 {
        writeln!(console.err, "kraftlens: no record mentions this object yet")?;
    }
    let until = match bounds.to {
        Some(Moment::Offset(offset)) => Some(offset),
        _ => None,
    };
    while !following.is_past(until) {
        match following.next()? {
            Some(News::More { snapshots, .. }) => printer.read(&mut following, Offset(i64::MIN), Some(snapshots))?,
            Some(News::Other(parted)) => printer.all(&mut following, Some(parted))?,
            None => break,
        }
    }
    Ok(Outcome::of(following.followed.state().problems()))
}

/// Writes the events of the object.
struct Printer<'t> {
    object: &'t Query,
    bounds: Bounds,
    form: &'t mut dyn Form,
    out: &'t mut dyn Write,
    /// How many events there were of the object.
    met: u64,
}

impl Printer<'_> {
    /// Reads the whole log. After a truncation, prints only the events from that point on.
    fn all(&mut self, following: &mut Following, parted: Option<Diverged>) -> io::Result<()> {
        if let Some(parted) = parted.as_ref().filter(|parted| parted.is_loss()) {
            let event = Event::of_log(EventKind::Cut, parted.at, cut_words(parted));
            self.form.event(&event, self.out)?;
        }
        self.read(following, parted.map_or(Offset(i64::MIN), |parted| parted.at), None)
    }

    /// Reads the new records, or all of them.
    fn read(&mut self, following: &mut Following, from: Offset, more: Option<Range<usize>>) -> io::Result<()> {
        let log = Arc::clone(following.followed.log());
        let before = following.followed.image().clone();
        let mut written = Ok(());
        let history = History::new(&log, self.object.clone(), self.bounds, |event: &Event<'_>| {
            if written.is_ok() && event.offset >= from {
                written = self.form.event(event, self.out);
            }
        });
        let history = match more {
            Some(files) => history.after(&before, files, self.met),
            None => history.earlier(),
        };
        let mut history = following.followed.read(history);
        history.close();
        self.met = history.met();
        drop(history);
        written.and_then(|()| self.out.flush())
    }
}

//! The history of an object, newest first, read from the earliest available state.

use crate::history::{Bounds, Event, EventKind, History};
use crate::log::Base;
use crate::model::Query;
use crate::page::{Page, Row, Tone, event_summary, event_tone};
use crate::text::Thousands;
use crate::tree::Secrets;
use crate::tui::views::event_time;
use crate::tui::work::Watch;
use crate::tui::world::World;
use std::collections::VecDeque;
use std::sync::Arc;

/// The most changes that are listed: the last ones.
const MAX_LISTED: usize = 2000;

/// Each change links to its record. None if canceled.
pub(super) fn load(query: Query, world: &World, watch: &Watch) -> Option<Page> {
    let here = world.state.image().log();
    let log = Arc::new(here.again(None, Base::History).unwrap_or_else(|_| here.up_to(None)));
    let (mut events, mut omitted) = (VecDeque::new(), 0);
    let history = History::new(&log, query, Bounds::default(), |event: &Event<'_>| {
        if event.kind == EventKind::Snapshot {
            return;
        }
        if events.len() >= MAX_LISTED {
            events.pop_front();
            omitted += 1;
        }
        let is_in_log = event.origin.as_ref().is_some_and(|origin| !origin.in_checkpoint);
        let time = event.time.filter(|_| is_in_log).map(|time| event_time(time, world.here.time));
        let row = Row::new(time.unwrap_or_default(), event_summary(event, world.secrets == Secrets::Revealed));
        events.push_back(Row {
            leads_to: is_in_log.then(|| format!("@{}", event.offset)),
            ..row.toned(event_tone(event))
        });
    });
    drop(history.alone().read(&log, watch)?);
    let mut page = Page::default();
    if events.is_empty() {
        page.line("No record mentions it.", Tone::Quiet);
    }
    page.rows(events.into_iter().rev().collect());
    if omitted > 0 {
        page.line(format!("`kraftlens history` lists {} earlier changes too.", Thousands(omitted)), Tone::Quiet);
    }
    Some(page)
}

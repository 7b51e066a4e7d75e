//! The history of an object, newest first, read from the earliest available state.

use crate::history::{Bounds, Event, History};
use crate::log::{Base, Log, Options};
use crate::model::Query;
use crate::page::{Page, Tone};
use crate::text::Thousands;
use crate::tree::Secrets;
use crate::tui::work::Watch;
use crate::tui::world::World;
use std::collections::VecDeque;
use std::sync::Arc;

/// The most changes that are listed: the last ones.
const MAX_LISTED: usize = 500;

/// Each change links to its record. None if canceled.
pub(super) fn load(query: Query, world: &World, watch: &Watch) -> Option<Page> {
    let here = world.state.image().log();
    let options = Options { base: Base::Earliest, at: None, follow: false, ..world.input.options.clone() };
    let log = match here.is_earliest() {
        true => Arc::new(here.up_to(None)),
        false => Log::open(here.path(), &options).map_or_else(|_| here.clone(), Arc::new),
    };
    let (mut events, mut omitted) = (VecDeque::new(), 0);
    let history = History::new(&log, query, Bounds::default(), |event: &Event<'_>| {
        if events.len() >= MAX_LISTED {
            events.pop_front();
            omitted += 1;
        }
        let mut page = Page::default();
        page.event(event, world.secrets == Secrets::Revealed, false);
        events.push_back((event.offset, page));
    });
    drop(history.alone().read(&log, watch)?);
    let mut page = Page::default();
    if events.is_empty() {
        page.line("No record mentions it.", Tone::Quiet);
    }
    for (offset, event) in events.into_iter().rev() {
        page.append_linked(event, &format!("@{offset}"));
    }
    if omitted > 0 {
        page.line(format!("`kraftlens history` lists {} earlier changes too.", Thousands(omitted)), Tone::Quiet);
    }
    Some(page)
}

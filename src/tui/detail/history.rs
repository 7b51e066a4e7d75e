//! The history of an object, newest first, read from the earliest available state.

use crate::base::text::Thousands;
use crate::history::{HistoryBounds, ObjectEvent, ObjectEventKind, ObjectHistory};
use crate::log::BaseSnapshot;
use crate::model::Selector;
use crate::query::tree::Secrets;
use crate::render::{Page, Row, Tone, event_summary, event_tone};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::views::short_time;
use std::collections::VecDeque;
use std::sync::Arc;

/// The most changes that are listed: the last ones.
const MAX_LISTED_EVENTS: usize = 2000;

/// Each change links to its record. None if canceled.
pub(super) fn load(query: Selector, ctx: &Context, progress: &TaskProgress) -> Option<Page> {
    let own_log = ctx.state.image().log();
    let longest = own_log.reopen(None, BaseSnapshot::EarliestWithDeleted);
    let log = Arc::new(longest.unwrap_or_else(|_| own_log.with_cutoff(None)));
    let mut events = VecDeque::new();
    let mut omitted = 0;
    let history =
        ObjectHistory::new(&log, query, HistoryBounds::default(), |event: &ObjectEvent<'_>| {
            if event.kind == ObjectEventKind::SnapshotTaken {
                return;
            }
            if events.len() >= MAX_LISTED_EVENTS {
                events.pop_front();
                omitted += 1;
            }
            let is_in_log = event.origin.as_ref().is_some_and(|origin| !origin.in_snapshot);
            let time = match event.time {
                Some(time) if is_in_log => Some(short_time(time, ctx.time_with_obvious_date())),
                _ => None,
            };
            let row = Row::new(
                time.unwrap_or_default(),
                event_summary(event, ctx.secrets == Secrets::Revealed),
            );
            events.push_back(Row {
                link: is_in_log.then(|| format!("@{}", event.offset)),
                ..row.with_tone(event_tone(event))
            });
        });
    history
        .skip_unselected_partitions()
        .reveal_secrets(ctx.secrets == Secrets::Revealed)
        .read(&log, progress)?;

    let mut page = Page::default();
    if events.is_empty() {
        page.line("No record mentions it.", Tone::Dim);
    }
    page.rows(events.into_iter().rev().collect());
    if omitted > 0 {
        page.line(
            format!("`kraftlens history` lists {} earlier changes too.", Thousands(omitted)),
            Tone::Dim,
        );
    }
    Some(page)
}

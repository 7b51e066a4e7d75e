//! The cluster's history, prepared in the background so that a frame only has to look things up.

use super::context::Context;
use crate::history::{ClusterEvent, ClusterHistory, HistoryOptions, Interval, IntervalKind, LogPoint};
use crate::log::BaseSnapshot;
use crate::query::tree::Secrets;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Debug, Default)]
pub(crate) struct EventLog {
    /// Each event, followed by what it unfolds to.
    pub(crate) rows: Vec<EventRow>,
    pub(crate) intervals: Vec<Interval>,
    /// How many partitions are offline from each point on.
    pub(crate) offline: Vec<(LogPoint, u64)>,
    /// The times of all events, unfolded and sorted, in milliseconds.
    pub(crate) times: Vec<i64>,
    /// The brokers that have a lane.
    pub(crate) brokers: BTreeSet<i32>,
    /// The first and last record; None for a snapshot without a log.
    pub(crate) range: Option<(LogPoint, LogPoint)>,
}

/// An event, or one of its effects. Texts are raw.
#[derive(Debug)]
pub(crate) struct EventRow {
    pub(crate) depth: usize,
    /// The index after its last descendant.
    pub(crate) subtree_end: usize,
    pub(crate) start: LogPoint,
    pub(crate) end: LogPoint,
    pub(crate) status: Status,
    /// The text while it is folded, with its effects.
    pub(crate) summary: String,
    /// The text while it is unfolded; None for an effect.
    pub(crate) title: Option<String>,
    /// As `kraftlens history` takes it: `broker:2`.
    pub(crate) object: Option<String>,
}

impl EventLog {
    /// Replays the whole log of the state, whatever moment that is at. None if canceled.
    pub(crate) fn load(context: &Context, progress: &TaskProgress) -> Option<Self> {
        let own = context.state.image().log();
        if own.segments().is_empty() && !own.has_older_history() {
            return Some(Self::default());
        }
        // If the files are gone, the history begins where the state does.
        let log = Arc::new(own.reopen(None, BaseSnapshot::History).unwrap_or_else(|_| own.up_to(None)));
        let options = HistoryOptions { reveal: context.secrets == Secrets::Revealed, ..HistoryOptions::default() };
        let history = context.with_history(progress, |_| ClusterHistory::replay(&log, &options, progress))??;
        let mut times: Vec<i64> = history.all_events().iter().map(|event| event.start.time.0).collect();
        times.sort_unstable();
        let mut rows = Vec::new();
        history.events.iter().for_each(|event| flatten(event, 0, &mut rows));
        let brokers = history.intervals.iter().filter_map(|interval| match interval.kind {
            IntervalKind::Broker { id, .. } => Some(id),
            _ => None,
        });
        let brokers = brokers.collect();
        Some(Self {
            rows,
            times,
            brokers,
            intervals: history.intervals,
            offline: history.offline_counts,
            range: history.range,
        })
    }

    /// The events that are not inside another one, with their indexes.
    pub(crate) fn top_level(&self) -> impl DoubleEndedIterator<Item = (usize, &EventRow)> {
        self.rows.iter().enumerate().filter(|(_, row)| row.depth == 0)
    }
}

fn flatten(event: &ClusterEvent, depth: usize, rows: &mut Vec<EventRow>) {
    let (index, start, end) = (rows.len(), event.start, event.end);
    let status = event.severity().map_or(Status::Plain, Status::from);
    let (summary, title) = (event.summary(), Some(event.title()));
    rows.push(EventRow { depth, subtree_end: 0, start, end, status, summary, title, object: event.notation() });
    // The details of a topic's event repeat its children.
    for summary in event.details().into_iter().filter(|_| event.is_fold() || event.children.is_empty()) {
        let (depth, next) = (depth + 1, rows.len() + 1);
        rows.push(EventRow {
            depth,
            subtree_end: next,
            start,
            end,
            status: Status::Plain,
            summary,
            title: None,
            object: None,
        });
    }
    event.children.iter().for_each(|child| flatten(child, depth + 1, rows));
    let next = rows.len();
    rows.get_mut(index).into_iter().for_each(|row| row.subtree_end = next);
}

//! The cluster's history, prepared in the background so that a frame only has to look things up.

use super::context::Context;
use crate::base::ids::Offset;
use crate::history::{
    ClusterEvent, ClusterEventKind, ClusterHistory, EventRanking, HistoryOptions, Interval,
    IntervalKind, PointInTime, RankedEvent, describe_fold, split_into_folds,
};
use crate::image::rewind::longest_log;
use crate::query::tree::Secrets;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Debug, Default)]
pub(crate) struct EventHistory {
    /// Each event, followed by what it unfolds to.
    pub(crate) rows: Vec<EventRow>,
    pub(crate) intervals: Vec<Interval>,
    /// The titles of the events that began outages, by the first offset of the outage.
    pub(crate) outage_causes: BTreeMap<Offset, String>,
    /// How many partitions are offline from each point on.
    pub(crate) offline_counts: Vec<(PointInTime, u64)>,
    /// The times of all events, unfolded and sorted, in milliseconds.
    pub(crate) event_times_ms: Vec<i64>,
    /// What a step in time goes through, ordered by the last offset.
    pub(crate) steps: Vec<EventStep>,
    pub(crate) lane_broker_ids: BTreeSet<i32>,
    /// The first and last record; None for a snapshot without a log.
    pub(crate) log_range: Option<(PointInTime, PointInTime)>,
    /// Whether its offsets only count snapshots that have lost their names.
    pub(crate) has_ordinal_offsets: bool,
    /// Whether an unknown value before the oldest snapshot may hide an outage.
    pub(crate) may_miss_outages: bool,
    /// When more partitions may have been offline or out of sync than the intervals show.
    pub(crate) unknown_health: Vec<(PointInTime, PointInTime)>,
    /// When it is unknown whether a broker was up, each period with its ID.
    pub(crate) unknown_phases: Vec<(i32, PointInTime, PointInTime)>,
}

/// An event, one of its effects, or a fold. Texts are raw.
#[derive(Debug)]
pub(crate) struct EventRow {
    pub(crate) depth: usize,
    /// The index after its last descendant.
    pub(crate) subtree_end: usize,
    pub(crate) start: PointInTime,
    pub(crate) end: PointInTime,
    pub(crate) status: Status,
    /// The text while it is folded, with its effects.
    pub(crate) folded_text: String,
    /// The text while it is unfolded; None for an effect.
    pub(crate) event_title: Option<String>,
    /// As `kraftlens history` takes it: `broker:2`.
    pub(crate) object_selector: Option<String>,
    /// Whether it only stands for the less important events between two others.
    pub(crate) is_fold: bool,
}

/// An event of the timeline, or a phase of a restart.
#[derive(Clone, Debug)]
pub(crate) struct EventStep {
    pub(crate) start: PointInTime,
    pub(crate) last_offset: Offset,
    /// Raw.
    pub(crate) title: String,
}

impl EventHistory {
    /// For a task that may have begun before the history was ready. None if canceled.
    pub(crate) fn get_or_load(ctx: &Context, progress: &TaskProgress) -> Option<Arc<Self>> {
        if let Some(history) = &ctx.event_history {
            return Some(history.clone());
        }
        ctx.with_derived_state(progress, |_| Self::load(ctx, progress))?.map(Arc::new)
    }

    /// Replays the whole log of the state, whatever moment that is at. None if canceled.
    pub(crate) fn load(ctx: &Context, progress: &TaskProgress) -> Option<Self> {
        // At the end of the log, one replay serves the timeline and all pages.
        if ctx.log_position.is_end {
            return Some(Self::new(&ctx.history_index(progress)?.cluster));
        }

        // If the files are gone, the history begins where the state does.
        let state_log = ctx.state.image().log();
        let log = longest_log(state_log, None);
        Some(Self::new(&ClusterHistory::replay(&log, &history_options(ctx), progress)?))
    }

    /// Replays the log up to the state, so that no event tells what came later. None if canceled.
    pub(crate) fn load_past(ctx: &Context, progress: &TaskProgress) -> Option<Self> {
        let log = ctx.state.image().log();
        Some(Self::new(&ClusterHistory::replay_from_earliest(
            log,
            &history_options(ctx),
            progress,
        )?))
    }

    fn new(history: &ClusterHistory) -> Self {
        let mut event_times_ms: Vec<i64> =
            history.expanded_events().iter().map(|event| event.start.time.0).collect();
        event_times_ms.sort_unstable();
        let mut rows = Vec::new();
        let mut ranked = EventRanking::new(history).rank(&history.events);
        // The last event is what one sees while following a node, or stepping through time.
        let last = ranked.pop();
        append_folded_rows(&ranked, 0, &mut rows);
        if let Some((_, event)) = last {
            append_event_rows(event, 0, &mut rows);
        }

        let lane_broker_ids = history.intervals.iter().filter_map(|interval| match interval.kind {
            IntervalKind::Broker { id, .. } => Some(id),
            _ => None,
        });
        let lane_broker_ids = lane_broker_ids.collect();

        let mut steps = Vec::new();
        append_steps(&history.events, &mut steps);
        steps.sort_by_key(|step| step.last_offset);
        Self {
            rows,
            steps,
            event_times_ms,
            lane_broker_ids,
            outage_causes: outage_causes(history),
            intervals: history.intervals.clone(),
            offline_counts: history.offline_counts.clone(),
            log_range: history.replayed_range,
            has_ordinal_offsets: history.coverage.has_ordinal_offsets,
            may_miss_outages: history.coverage.may_miss_outages,
            unknown_health: history.coverage.unknown_health.clone(),
            unknown_phases: history.unknown_phases(),
        }
    }

    /// The moment that shows what an event did: its end, unless its first outage is over by then.
    pub(crate) fn telling_offset(&self, event: &EventRow) -> Offset {
        let offsets = event.start.offset..=event.end.offset;
        let mut outages = self.intervals.iter().filter(|it| it.affected_partitions().is_some());
        let first = outages.find(|it| !it.began_before_log && offsets.contains(&it.start.offset));
        let Some(outage) = first else { return event.end.offset };
        if outage.is_ongoing || outage.end.offset > event.end.offset {
            return event.end.offset;
        }

        // Its cause may take several batches to reach all partitions.
        let during = outage.start.offset..outage.end.offset;
        let mut step_ends = self.steps.iter().map(|step| step.last_offset);
        step_ends.find(|end| during.contains(end)).unwrap_or(outage.start.offset)
    }

    /// Whether an index means the same row in both.
    pub(crate) fn has_same_rows(&self, other: &Self) -> bool {
        let position = |row: &EventRow| (row.start.offset, row.subtree_end);
        self.rows.iter().map(position).eq(other.rows.iter().map(position))
    }

    pub(crate) fn top_level_events(&self) -> impl DoubleEndedIterator<Item = &EventRow> {
        self.rows.iter().filter(|row| row.depth == 0)
    }

    /// The indexes of the folds that hide the event at an offset.
    pub(crate) fn folds_around(&self, offset: Offset) -> impl Iterator<Item = usize> {
        (0..self.rows.len()).filter(move |index| {
            let row = &self.rows[*index];
            row.is_fold && row.start.offset < offset && offset <= row.end.offset
        })
    }

    /// The events in the fold with this index. For any other row, that row itself.
    pub(crate) fn without_folds(&self, mut index: usize) -> Vec<&EventRow> {
        let end = self.rows[index].subtree_end;
        let mut rows = Vec::new();
        while index < end {
            let row = &self.rows[index];
            if row.is_fold {
                index += 1;
            } else {
                rows.push(row);
                index = row.subtree_end;
            }
        }
        rows
    }
}

pub(crate) fn history_options(ctx: &Context) -> HistoryOptions {
    HistoryOptions {
        reveals_secrets: ctx.secrets == Secrets::Revealed,
        server_properties: ctx.input.server_properties.clone(),
        ..HistoryOptions::default()
    }
}

fn outage_causes(history: &ClusterHistory) -> BTreeMap<Offset, String> {
    let finder = history.causes();
    let mut causes = BTreeMap::new();
    for interval in &history.intervals {
        if interval.affected_partitions().is_some()
            && let Some(event) = finder.of(interval)
        {
            causes.insert(interval.start.offset, event.title_without_duration());
        }
    }
    causes
}

fn append_steps(events: &[ClusterEvent], steps: &mut Vec<EventStep>) {
    for event in events {
        // A restart ends in the state that it began in, so a step over it would show nothing.
        if matches!(event.kind, ClusterEventKind::Restart { .. } | ClusterEventKind::RollingRestart)
        {
            append_steps(&event.children, steps);
        } else {
            let title = event.title_without_duration();
            steps.push(EventStep { start: event.start, last_offset: event.end.offset, title });
        }
    }
}

/// Lists the most important events, and folds those between them.
fn append_folded_rows(events: &[RankedEvent<'_>], depth: usize, rows: &mut Vec<EventRow>) {
    for run in split_into_folds(events) {
        if let [(_, event)] = run {
            append_event_rows(event, depth, rows);
            continue;
        }

        let index = rows.len();
        rows.push(fold_row(run, depth));
        append_folded_rows(run, depth + 1, rows);
        rows[index].subtree_end = rows.len();
    }
}

fn fold_row(events: &[RankedEvent<'_>], depth: usize) -> EventRow {
    let start = events[0].1.start;
    let title = describe_fold(events);
    EventRow {
        depth,
        subtree_end: 0,
        start,
        end: events.iter().map(|(_, event)| event.end).fold(start, PointInTime::max),
        status: Status::Plain,
        folded_text: title.clone(),
        event_title: Some(title),
        object_selector: None,
        is_fold: true,
    }
}

fn append_event_rows(event: &ClusterEvent, depth: usize, rows: &mut Vec<EventRow>) {
    let index = rows.len();
    let start = event.start;
    let end = event.end;
    let status = event.severity().map_or(Status::Plain, Status::from);
    let plain_row = |depth, subtree_end, folded_text| EventRow {
        depth,
        subtree_end,
        start,
        end,
        status: Status::Plain,
        folded_text,
        event_title: None,
        object_selector: None,
        is_fold: false,
    };
    let event_title = Some(event.title());
    let object_selector = event.selector_text();
    rows.push(EventRow {
        status,
        event_title,
        object_selector,
        ..plain_row(depth, 0, event.summary())
    });
    // The details of a topic's event repeat its children.
    if event.is_aggregate() || event.children.is_empty() {
        for detail in event.details() {
            rows.push(plain_row(depth + 1, rows.len() + 1, detail));
        }
    }
    event.children.iter().for_each(|child| append_event_rows(child, depth + 1, rows));
    rows[index].subtree_end = rows.len();
}

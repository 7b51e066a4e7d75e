//! The cluster's history, prepared in the background so that a frame only has to look things up.

use super::context::Context;
use crate::base::ids::Offset;
use crate::history::{
    ClusterEvent, ClusterEventKind, ClusterHistory, EventRanking, HistoryOptions, IntervalKind,
    PointInTime, RankedEvent, describe_fold, split_into_folds,
};
use crate::image::rewind::longest_log;
use crate::query::tree::Secrets;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

#[derive(Debug, Default)]
pub(crate) struct EventHistory {
    pub(crate) cluster: Arc<ClusterHistory>,
    /// Each event or fold, followed by the events that it unfolds to.
    pub(crate) rows: Vec<EventRow>,
    /// For each row, its text while it is folded, and then its effects. Only a filter reads them.
    search_texts: OnceLock<Vec<Box<[String]>>>,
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
    /// Whether partitions may have refused writes, by a min.insync.replicas that was not seen.
    pub(crate) may_miss_refusals: bool,
    /// When more partitions may have been offline or out of sync than the intervals show.
    pub(crate) unknown_health: Vec<(PointInTime, PointInTime)>,
    /// When it is unknown whether a broker was up, each period with its ID.
    pub(crate) unknown_phases: Vec<(i32, PointInTime, PointInTime)>,
}

/// An event or a fold. [`EventHistory`] words it when it comes into view.
#[derive(Debug)]
pub(crate) struct EventRow {
    pub(crate) depth: usize,
    /// The index after its last descendant.
    pub(crate) subtree_end: usize,
    pub(crate) start: PointInTime,
    pub(crate) end: PointInTime,
    content: RowContent,
}

#[derive(Debug)]
enum RowContent {
    Event(EventPlace),
    /// Counts the less important events between two others.
    Fold(Box<str>),
}

#[derive(Clone, Copy, Debug)]
struct EventPlace {
    /// The row of the event that it is a part of.
    parent: Option<usize>,
    /// Among the parts of that, or among the events of the history.
    position: usize,
}

impl EventRow {
    pub(crate) fn is_fold(&self) -> bool {
        matches!(self.content, RowContent::Fold(_))
    }
}

/// An event of the timeline, or a phase of a restart.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EventStep {
    pub(crate) start: PointInTime,
    pub(crate) last_offset: Offset,
    /// An index into [`EventHistory::rows`].
    pub(crate) row: usize,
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
            return Some(Self::new(Arc::clone(&ctx.history_index(progress)?.cluster)));
        }

        // If the files are gone, the history begins where the state does.
        let state_log = ctx.state.image().log();
        let log = longest_log(state_log, None);
        Some(Self::new(ClusterHistory::replay(&log, &history_options(ctx), progress)?.into()))
    }

    /// Replays the log up to the state, so that no event tells what came later. None if canceled.
    pub(crate) fn load_past(ctx: &Context, progress: &TaskProgress) -> Option<Self> {
        let log = ctx.state.image().log();
        let history = ClusterHistory::replay_from_earliest(log, &history_options(ctx), progress)?;
        Some(Self::new(history.into()))
    }

    fn new(cluster: Arc<ClusterHistory>) -> Self {
        let history = &*cluster;
        let mut event_times_ms: Vec<i64> =
            history.expanded_events().iter().map(|event| event.start.time.0).collect();
        event_times_ms.sort_unstable();
        let mut layout = Layout::default();
        let mut ranked = EventRanking::new(history).rank(&history.events);
        // The last event is what one sees while following a node, or stepping through time.
        let last = ranked.pop();
        layout.append_folded(&ranked, 0, 0);
        if let Some((_, event)) = last {
            layout.append_event(
                event,
                EventPlace { parent: None, position: ranked.len() },
                0,
                true,
            );
        }

        let lane_broker_ids = history.intervals.iter().filter_map(|interval| match interval.kind {
            IntervalKind::Broker { id, .. } => Some(id),
            _ => None,
        });
        let lane_broker_ids = lane_broker_ids.collect();

        let Layout { rows, mut steps } = layout;
        steps.sort_by_key(|step| step.last_offset);
        Self {
            rows,
            steps,
            event_times_ms,
            lane_broker_ids,
            search_texts: OnceLock::new(),
            log_range: history.replayed_range,
            has_ordinal_offsets: history.coverage.has_ordinal_offsets,
            may_miss_outages: history.coverage.may_miss_outages,
            may_miss_refusals: !history.coverage.possible_refusals.periods.is_empty(),
            unknown_health: history.coverage.unknown_health.clone(),
            unknown_phases: history.unknown_phases(),
            cluster,
        }
    }

    /// `None` for a fold.
    pub(crate) fn event(&self, row: &EventRow) -> Option<&ClusterEvent> {
        let RowContent::Event(place) = row.content else { return None };
        let siblings = match place.parent {
            Some(parent) => &self.event(&self.rows[parent])?.children,
            None => &self.cluster.events,
        };
        siblings.get(place.position)
    }

    pub(crate) fn status(&self, row: &EventRow) -> Status {
        self.event(row).and_then(ClusterEvent::severity).map_or(Status::Plain, Status::from)
    }

    /// The text of a row while it is unfolded. Raw, like the next two.
    pub(crate) fn title(&self, row: &EventRow) -> String {
        self.describe(row, ClusterEvent::title)
    }

    /// Its text while it is folded, with its effects.
    pub(crate) fn summary(&self, row: &EventRow) -> String {
        self.describe(row, ClusterEvent::summary)
    }

    /// The lines that it unfolds to, before its events.
    pub(crate) fn effects(&self, row: &EventRow) -> Vec<String> {
        match self.event(row) {
            // The details of a topic's event repeat its children.
            Some(event) if event.is_aggregate() || event.children.is_empty() => event.details(),
            _ => Vec::new(),
        }
    }

    pub(crate) fn step_title(&self, step: &EventStep) -> String {
        self.describe(&self.rows[step.row], ClusterEvent::title_without_duration)
    }

    fn describe(&self, row: &EventRow, of_event: fn(&ClusterEvent) -> String) -> String {
        match &row.content {
            RowContent::Fold(title) => title.to_string(),
            RowContent::Event(_) => self.event(row).map(of_event).unwrap_or_default(),
        }
    }

    /// For each row, its summary and then its effects, once they have been read.
    pub(crate) fn search_texts(&self) -> Option<&[Box<[String]>]> {
        self.search_texts.get().map(Vec::as_slice)
    }

    /// Slow, so call it from a task. None if canceled.
    pub(crate) fn read_search_texts(&self, progress: &TaskProgress) -> Option<()> {
        let mut texts: Vec<Box<[String]>> = Vec::with_capacity(self.rows.len());
        for row in &self.rows {
            progress.continue_unless_canceled()?;
            texts.push(std::iter::once(self.summary(row)).chain(self.effects(row)).collect());
        }
        self.search_texts.get_or_init(|| texts);
        Some(())
    }

    /// The moment that shows what an event did: its end, unless its first outage is over by then.
    pub(crate) fn telling_offset(&self, event: &EventRow) -> Offset {
        let offsets = event.start.offset..=event.end.offset;
        let mut outages =
            self.cluster.intervals.iter().filter(|it| it.affected_partitions().is_some());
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
            row.is_fold() && row.start.offset < offset && offset <= row.end.offset
        })
    }

    /// The events in the fold with this index. For any other row, that row itself.
    pub(crate) fn without_folds(&self, mut index: usize) -> Vec<&EventRow> {
        let end = self.rows[index].subtree_end;
        let mut rows = Vec::new();
        while index < end {
            let row = &self.rows[index];
            if row.is_fold() {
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

#[derive(Default)]
struct Layout {
    rows: Vec<EventRow>,
    steps: Vec<EventStep>,
}

impl Layout {
    /// Lists the most important events, and folds those between them. The first of `events` has
    /// this position in the history.
    fn append_folded(&mut self, events: &[RankedEvent<'_>], mut position: usize, depth: usize) {
        for run in split_into_folds(events) {
            if let [(_, event)] = run {
                self.append_event(event, EventPlace { parent: None, position }, depth, true);
            } else {
                let index = self.rows.len();
                let start = run[0].1.start;
                let end = run.iter().map(|(_, event)| event.end).fold(start, PointInTime::max);
                let content = RowContent::Fold(describe_fold(run).into());
                self.rows.push(EventRow { depth, subtree_end: 0, start, end, content });
                self.append_folded(run, position, depth + 1);
                self.rows[index].subtree_end = self.rows.len();
            }
            position += run.len();
        }
    }

    /// `needs_step` is false for the parts of an event that is a step itself.
    fn append_event(
        &mut self,
        event: &ClusterEvent,
        place: EventPlace,
        depth: usize,
        needs_step: bool,
    ) {
        let row = self.rows.len();
        let ClusterEvent { start, end, .. } = *event;
        let content = RowContent::Event(place);
        self.rows.push(EventRow { depth, subtree_end: 0, start, end, content });

        // A restart ends in the state that it began in, so a step over it would show nothing.
        let is_restart = matches!(
            event.kind,
            ClusterEventKind::Restart { .. } | ClusterEventKind::RollingRestart
        );
        if needs_step && !is_restart {
            self.steps.push(EventStep { start, last_offset: end.offset, row });
        }
        for (position, child) in event.children.iter().enumerate() {
            let place = EventPlace { parent: Some(row), position };
            self.append_event(child, place, depth + 1, needs_step && is_restart);
        }
        self.rows[row].subtree_end = self.rows.len();
    }
}

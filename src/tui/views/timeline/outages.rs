//! The topics that outages have hit, a row for each topic and outage.
//!
//! ```text
//!    topic  was      from                 how long    cause
//!    audit  offline  2026-12-07 12:41:02  for 6m 12s  broker 2 shutting down
//! ```

use crate::base::ids::Offset;
use crate::base::text::{Thousands, counted};
use crate::history::{ClusterEvent, ClusterHistory, Interval, IntervalKind};
use crate::render::subject::Subject;
use crate::render::time_axis::short_event_time;
use crate::tui::data::context::Context;
use crate::tui::data::event_history::EventHistory;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::views::View;
use crate::tui::views::list_view::{ListRow, ListRows, ListView, Listing, MAX_ROWS, RowBuilder};
use crate::tui::widgets::grid::Column;
use std::collections::HashSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// What a row is about.
struct Hit<'a> {
    topic: &'a Arc<str>,
    outage: &'a Interval,
    cause: Option<&'a ClusterEvent>,
}

type Hits<'a> = Vec<Hit<'a>>;

self_cell::self_cell!(
    struct ListedHits {
        owner: (Arc<ClusterHistory>, Context),
        #[covariant]
        dependent: Hits,
    }
);

impl RowBuilder for ListedHits {
    fn row_count(&self) -> usize {
        self.borrow_dependent().len()
    }

    fn row(&self, index: usize) -> ListRow {
        let Hit { topic, outage, cause } = self.borrow_dependent()[index];
        let cause =
            cause.map_or_else(|| "unknown".to_owned(), ClusterEvent::title_without_duration);
        let (_, ctx) = self.borrow_owner();
        outage_row(topic, outage, &cause).with_page(Subject::Topic(Arc::clone(topic)), ctx)
    }
}

/// The outages that began at these offsets, or all of them.
pub(crate) fn open(offsets: Option<RangeInclusive<Offset>>) -> Box<dyn View> {
    let columns = vec![
        Column::name("topic"),
        Column::text("was").with_status_color(),
        Column::text("from"),
        Column::text("how long"),
        Column::text("cause"),
    ];
    let title = if offsets.is_some() { "Outages in this event" } else { "Outages" };
    ListView::open(title, columns, &[], move |ctx, _, progress| {
        // The list is loaded again when the history arrives.
        let history = ctx.event_history.as_ref()?;
        let listing = load(history, offsets.as_ref(), ctx, progress)?;
        Some(listing.with_command_line("history --intervals"))
    })
    .accepting_unknowns()
}

fn load(
    history: &EventHistory,
    offsets: Option<&RangeInclusive<Offset>>,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Listing> {
    let mut topic_count = 0;
    let owner = (Arc::clone(&history.cluster), ctx.without_tables_and_events());
    let hits = ListedHits::try_new(owner, |(history, _)| {
        let mut outages = Vec::from_iter(&history.intervals);
        outages.retain(|it| offsets.is_none_or(|offsets| offsets.contains(&it.start.offset)));
        outages.sort_by_key(|outage| !outage.is_ongoing);

        let causes = history.causes();
        let mut hits = Vec::new();
        let mut topics = HashSet::new();
        for outage in outages {
            progress.continue_unless_canceled().ok_or(())?;
            let Some(affected) = outage.affected_partitions() else { continue };
            let cause = causes.of(outage);
            topics.extend(&affected.topics);
            let listed = affected.topics.iter().take(MAX_ROWS - hits.len());
            hits.extend(listed.map(|topic| Hit { topic, outage, cause }));
        }
        topic_count = topics.len() as u64;
        Ok::<_, ()>(hits)
    });
    let hits = hits.ok()?;

    let mut summary = counted(Thousands(topic_count), "topic was hit", "topics were hit");
    let may_miss_any = history.may_miss_outages || history.may_miss_refusals;
    if may_miss_any {
        summary.insert_str(0, "at least ");
    }
    if hits.row_count() == MAX_ROWS {
        summary.push_str(", not all rows are listed");
    }
    if hits.row_count() == 0 && (may_miss_any || history.log_range.is_none()) {
        summary.clear();
    }
    let empty = match offsets {
        _ if history.log_range.is_none() => "A snapshot without a log does not show outages.",
        Some(_) if may_miss_any => {
            "No outage is known to have begun in this event. :outages lists all."
        }
        Some(_) => {
            "No partition went offline or began to refuse writes in this event. :outages lists all."
        }
        None if history.may_miss_outages => {
            "No outage is known, but some may be missing before the oldest snapshot."
        }
        None if history.may_miss_refusals => {
            "No partition was offline. Some may have refused writes: min.insync.replicas is unknown."
        }
        None => "No partition was offline or refused writes in the time that these files cover.",
    };
    Some(Listing::new(ListRows::on_demand(hits), empty).with_summary(summary))
}

fn outage_row(topic: &str, outage: &Interval, cause: &str) -> ListRow {
    let state = match outage.kind {
        IntervalKind::WritesRefused(_) => "under min ISR",
        _ => "offline",
    };
    let start = outage.start_time();
    let from = short_event_time(start, None);

    let duration = outage.durations().to_string();
    let status = if outage.is_ongoing { Status::Error } else { Status::Plain };
    ListRow::new(status, [topic, state, &from, &duration, cause]).with_saved_time(2, Some(start))
}

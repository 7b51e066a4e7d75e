//! The risks that `diff` finds for the changes in a report.

use crate::answers::diff::{DiffQuestion, Gate, Sources};
use crate::base::ids::Offset;
use crate::diff::{Comparison, RiskCode, Selection};
use crate::history::{
    ClusterEvent, ClusterHistory, EventRanking, HistoryBounds, Importance, changed_object,
};
use crate::image::State;
use crate::log::ServerProperties;
use crate::model::Id;
use std::collections::HashMap;
use std::sync::Arc;

/// What is known about the changes in one history.
pub(super) struct Ratings {
    net: NetChanges,
    change_counts: HashMap<Id, usize>,
    ranking: EventRanking,
}

/// What `diff` finds between the beginning and the end of the period.
#[derive(Default)]
struct NetChanges {
    risks: HashMap<Id, RiskCode>,
    unrated_notes: Vec<String>,
}

impl Ratings {
    /// `state` is the end of the log that `history` was read from.
    pub(super) fn new(
        history: &ClusterHistory,
        state: &State,
        files: &[ServerProperties],
        bounds: HistoryBounds,
    ) -> Self {
        let events = history.expanded_events();
        let mut change_counts = HashMap::new();
        for (id, _) in events.iter().filter_map(|event| changed_object(event)) {
            *change_counts.entry(id).or_default() += 1;
        }
        Self {
            net: find_net_changes(&events, state, files, bounds),
            change_counts,
            ranking: EventRanking::new(history),
        }
    }

    /// Says so if a change without a mark could still be a high risk.
    pub(super) fn unrated_notes(&self) -> &[String] {
        &self.net.unrated_notes
    }

    pub(super) fn has_high_risk(&self, id: &Id) -> bool {
        self.net.risks.get(id).is_some_and(|risk| risk.is_high())
    }

    /// The risk that `diff` finds for the object of an event, unless others have a part in it.
    pub(super) fn own_risk(&self, event: &ClusterEvent) -> Option<RiskCode> {
        let (id, _) = changed_object(event)?;
        if self.change_counts.get(&id) != Some(&1) {
            return None;
        }
        self.net.risks.get(&id).copied()
    }

    pub(super) fn of_event(&self, event: &ClusterEvent) -> Importance {
        let importance = self.ranking.importance(event);
        let is_failure = importance == Importance::High && event.severity().is_some();
        if is_failure || self.own_risk(event).is_some_and(RiskCode::is_high) {
            return Importance::Marked;
        }
        importance
    }
}

/// Compares the state before the first change of an object with that after the last.
fn find_net_changes(
    events: &[&ClusterEvent],
    state: &State,
    files: &[ServerProperties],
    bounds: HistoryBounds,
) -> NetChanges {
    // The offsets before a reset are those of another log.
    let current = events.rsplit(|event| event.is_reset()).next().unwrap_or_default();
    let mut changes = current.iter().filter(|event| changed_object(event).is_some());
    let Some(first) = changes.next() else { return NetChanges::default() };
    let last = changes.next_back().unwrap_or(first);

    let log = state.image().longest_log();
    let state_at = |offset: Offset| State::read(Arc::new(log.with_cutoff(Some(offset))));
    let before = state_at(first.start.offset.plus(-1));
    let bounded = bounds.to.map(|_| state_at(last.end.offset));
    let after = bounded.as_ref().unwrap_or(state);
    let selection = Selection::default();
    let comparison = Comparison::new(&before, after, &selection)
        .with_server_properties(files)
        .with_separate_topic_parts();
    let (risks, totals) = comparison.worst_risks_without_partitions();
    let answer = DiffQuestion::new(&comparison, &Gate::any_change(), &Sources::default())
        .answer_from(totals);
    let mut unrated_notes = answer.describe_unrated();
    unrated_notes.extend(answer.describe_conditional());
    NetChanges { risks, unrated_notes }
}

//! Which rows of a long table a reader would miss most, by the risks that `diff` finds.

use crate::base::ids::Offset;
use crate::base::problem::Severity;
use crate::diff::{Comparison, RiskCode, RiskLevel, Selection};
use crate::history::{
    ClusterEvent, ClusterEventKind, ClusterHistory, HistoryBounds, PointInTime, changed_object,
    find_short_lived, isolated_risk,
};
use crate::image::State;
use crate::log::ServerProperties;
use crate::model::Id;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// How much a reader would miss a row. The last are folded or left out first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Importance {
    /// A failure, or a high risk.
    High,
    Medium,
    Low,
    /// Leaders or ISRs changed, and all partitions stayed online.
    Routine,
    /// It is about an object that came and went, as in a test run.
    ShortLived,
}

impl Importance {
    pub(super) fn of_risk(risk: Option<RiskCode>) -> Self {
        match risk.map(RiskCode::level) {
            Some(RiskLevel::High) => Self::High,
            Some(RiskLevel::Medium) => Self::Medium,
            Some(RiskLevel::Low) | None => Self::Low,
        }
    }
}

/// What is known about the changes in one history.
pub(super) struct Ratings {
    /// What `diff` finds between the beginning and the end of the period.
    net_risks: HashMap<Id, RiskCode>,
    change_counts: HashMap<Id, usize>,
    short_lived: BTreeSet<(Id, PointInTime)>,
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
            net_risks: find_net_risks(&events, state, files, bounds),
            change_counts,
            short_lived: find_short_lived(&events),
        }
    }

    pub(super) fn of_object(&self, id: &Id) -> Importance {
        Importance::of_risk(self.net_risks.get(id).copied())
    }

    /// The risk that `diff` finds for the object of an event, unless others have a part in it.
    pub(super) fn own_risk(&self, event: &ClusterEvent) -> Option<RiskCode> {
        let (id, _) = changed_object(event)?;
        if self.change_counts.get(&id) != Some(&1) {
            return None;
        }
        self.net_risks.get(&id).copied()
    }

    pub(super) fn of_event(&self, event: &ClusterEvent) -> Importance {
        if event.severity() == Some(Severity::Error) {
            return Importance::High;
        }

        if let Some((id, _)) = changed_object(event) {
            if self.is_short_lived(id.clone(), event.start) {
                return Importance::ShortLived;
            }
            if let Some(risk) = self.own_risk(event) {
                return Importance::of_risk(Some(risk));
            }
            // Two states do not show a change that was undone in between.
            return self.of_object(&id).min(Importance::of_risk(isolated_risk(event)));
        }

        match &event.kind {
            ClusterEventKind::OtherPartitionChanges => Importance::Routine,
            ClusterEventKind::Group => {
                let members = event.children.iter().map(|child| self.of_event(child));
                members.min().unwrap_or(Importance::Low)
            }
            _ if event.severity().is_some() => Importance::High,
            _ => Importance::Medium,
        }
    }

    /// Whether the change at this point is to an object that came and went.
    pub(super) fn is_short_lived(&self, id: Id, change: PointInTime) -> bool {
        self.short_lived.contains(&(id, change))
    }
}

/// Compares the state before the first change of an object with that after the last.
fn find_net_risks(
    events: &[&ClusterEvent],
    state: &State,
    files: &[ServerProperties],
    bounds: HistoryBounds,
) -> HashMap<Id, RiskCode> {
    // The offsets before a reset are those of another log.
    let current = events.rsplit(|event| event.is_reset()).next().unwrap_or_default();
    let mut changes = current.iter().filter(|event| changed_object(event).is_some());
    let Some(first) = changes.next() else { return HashMap::new() };
    let last = changes.next_back().unwrap_or(first);

    let log = state.image().longest_log();
    let state_at = |offset: Offset| State::read(Arc::new(log.with_cutoff(Some(offset))));
    let before = state_at(first.start.offset.plus(-1));
    let bounded = bounds.to.map(|_| state_at(last.end.offset));
    let after = bounded.as_ref().unwrap_or(state);
    Comparison::new(&before, after, &Selection::default())
        .with_server_properties(files)
        .worst_risks_without_partitions()
}

//! What is wrong with some partitions of a topic, so that its rows agree with its page.

use crate::base::text::{Thousands, counted};
use crate::image::{Needs, Partition, Topic};
use crate::model::DerivedState;
use crate::model::known::KnownState;
use crate::tui::theme::Status;

/// How many partitions are known to be in each state. Those that are worse off compare greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Troubles {
    pub(crate) offline: usize,
    pub(crate) under_min_isr: usize,
    pub(crate) under_replicated: usize,
    /// Those that may be in more of these states than they are counted for.
    unknown: usize,
    total: usize,
}

impl Troubles {
    /// For partitions whose state is of no interest, as in a cluster that was shut down.
    pub(crate) fn none(partitions: &[Partition]) -> Self {
        Self { total: partitions.len(), ..Self::default() }
    }

    /// `topic` is `None` for partitions that have lost theirs.
    pub(crate) fn count(
        topic: Option<&Topic>,
        partitions: &[Partition],
        derived: &DerivedState<'_>,
    ) -> Self {
        let image = derived.state().image();
        if let Some(topic) = topic
            && !Needs::Health.are_met_by(image)
        {
            return Self::count_known(topic, partitions, derived);
        }

        // There can be millions of partitions, so the topic's config is looked up only once.
        let min_isr = derived.min_isr();
        let topic_override = topic.and_then(|topic| min_isr.topic_override(topic));
        let mut troubles = Self::none(partitions);
        for partition in partitions {
            let refuses = !partition.is_offline()
                && min_isr.is_under(topic_override, partition) == Some(true);
            troubles.offline += usize::from(partition.is_offline());
            troubles.under_min_isr += usize::from(refuses);
            troubles.under_replicated += usize::from(partition.is_under_replicated());
        }
        troubles
    }

    fn count_known(topic: &Topic, partitions: &[Partition], derived: &DerivedState<'_>) -> Self {
        let state = KnownState::of(derived);
        let mut troubles = Self::none(partitions);
        for partition in partitions {
            let Ok(Some(partition)) = state.image().partition(topic.id(), partition.id()) else {
                continue;
            };
            let offline = partition.is_offline();
            let under_min_isr = state.unmet_min_isr(partition).map(|unmet| unmet.is_some());
            let under_replicated = partition.is_under_replicated();

            troubles.offline += usize::from(offline == Ok(true));
            troubles.under_min_isr += usize::from(under_min_isr == Ok(true));
            troubles.under_replicated += usize::from(under_replicated == Ok(true));
            if offline.is_err() || under_min_isr.is_err() || under_replicated.is_err() {
                troubles.unknown += 1;
            }
        }
        troubles
    }

    /// The worst state that any partition is in: its status, count and name.
    fn worst(self) -> Option<(Status, usize, &'static str)> {
        let states = [
            (Status::Error, self.offline, "offline"),
            (Status::Error, self.under_min_isr, "under min ISR"),
            (Status::Warning, self.under_replicated, "under-replicated"),
            (Status::LastSeen, self.unknown, "unknown"),
        ];
        states.into_iter().find(|(_, count, _)| *count > 0)
    }

    pub(crate) fn status(self) -> Status {
        self.worst().map_or(Status::Plain, |(status, ..)| status)
    }

    /// `12 partitions`, or `3 of 12 offline`.
    pub(crate) fn describe(self) -> String {
        let total = Thousands(self.total as u64);
        let Some((status, count, state)) = self.worst() else {
            return counted(total, "partition", "partitions");
        };
        let may_be_more = status != Status::LastSeen && self.unknown > 0 && count < self.total;
        let bound = if may_be_more { ">=" } else { "" };
        format!("{bound}{} of {total} {state}", Thousands(count as u64))
    }
}

//! What takes the place of a diagnosis if the state is only partly known.

use crate::answers::input::InputDoubts;
use crate::base::answer::{Answer, Emphasis, Headline};
use crate::base::sort::sort_by_key;
use crate::base::text::HumanTime;
use crate::history::{ClusterHistory, HistoryOptions, Interval, IntervalKind};
use crate::image::rewind::FirstKnownState;
use crate::image::{Needs, Progress, State};
use crate::log::ServerProperties;
use std::cmp::Reverse;

const HEADLINE: &str = "The state at this time is only partly known.";

/// The outages that had not ended in a state, as far as the history shows them.
#[derive(Clone, Debug)]
pub(crate) struct OpenOutages {
    /// Of its intervals, it has only these outages, the worst first.
    pub history: ClusterHistory,
    pub first_known: Option<FirstKnownState>,
    /// Earlier than that if credentials or quotas are the last to become known.
    first_diagnosed: Option<FirstKnownState>,
}

impl OpenOutages {
    /// `None` if canceled.
    pub(crate) fn find(
        state: &State,
        files: &[ServerProperties],
        progress: &dyn Progress,
    ) -> Option<Self> {
        let log = state.image().log();
        let options =
            HistoryOptions { server_properties: files.to_vec(), ..HistoryOptions::default() };
        let mut history = ClusterHistory::replay(log, &options, progress)?;
        history.intervals.retain(|interval| interval.is_ongoing && is_outage(interval));
        sort_by_key(&mut history.intervals, |interval| Reverse(interval.severity()));
        Some(Self {
            history,
            first_known: FirstKnownState::of(log, Needs::Everything),
            first_diagnosed: FirstKnownState::of(log, Needs::Health),
        })
    }

    /// It gives no verdict.
    pub(crate) fn answer(doubts: &InputDoubts) -> Answer {
        doubts.apply_to(Answer::shown().with_headline(Headline::new(HEADLINE, Emphasis::Calm)))
    }

    /// A sentence that says from when on there is a diagnosis.
    pub(crate) fn describe_first_diagnosis(&self) -> Option<String> {
        Some(format!("{} are available from {} on.", self.later_checks(), self.first_diagnosed?))
    }

    /// That and the headline, in one line of a narrow terminal.
    pub(crate) fn describe_briefly(&self) -> String {
        let Some(first) = self.first_diagnosed else { return HEADLINE.to_owned() };
        let time = HumanTime(first.time);
        format!("Partly known (?). {} are available after {time}.", self.later_checks())
    }

    fn later_checks(&self) -> &'static str {
        if self.first_diagnosed == self.first_known { "All checks" } else { "Most checks" }
    }
}

fn is_outage(interval: &Interval) -> bool {
    let is_of_broker = matches!(interval.kind, IntervalKind::Broker { .. });
    interval.severity().is_some() || (is_of_broker && !interval.is_broker_up())
}

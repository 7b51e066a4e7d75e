//! What takes the place of a diagnosis if the state is only partly known.

use crate::base::sort::sort_by_key;
use crate::base::text::{HumanTime, to_sentence};
use crate::history::{ClusterHistory, HistoryOptions, Interval, IntervalKind};
use crate::image::rewind::FirstKnownState;
use crate::image::{Needs, Progress, State};
use crate::log::ServerProperties;
use crate::model::OLDER_SNAPSHOT_HELP;
use crate::render::time_axis::format_since;
use crate::render::{Link, Page, Row, Tone};
use std::cmp::Reverse;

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
    pub(crate) const HEADLINE: &str = "The state at this time is only partly known.";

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

    /// A sentence that says from when on there is a diagnosis.
    fn describe_first_diagnosis(&self) -> Option<String> {
        Some(format!("{} are available from {} on.", self.later_checks(), self.first_diagnosed?))
    }

    /// That and the headline, in one line of a narrow terminal.
    pub(crate) fn describe_briefly(&self) -> String {
        let Some(first) = self.first_diagnosed else { return Self::HEADLINE.to_owned() };
        let time = HumanTime(first.time);
        format!("Partly known (?). {} are available after {time}.", self.later_checks())
    }

    fn later_checks(&self) -> &'static str {
        if self.first_diagnosed == self.first_known { "All checks" } else { "Most checks" }
    }

    /// A row for each outage, which leads to its first event.
    pub(crate) fn rows(&self) -> Vec<Row> {
        let mut rows = Vec::new();
        for interval in &self.history.intervals {
            let since = format_since(interval.start_time(), |time| HumanTime(time).to_string());
            let mut text = interval.title();
            if interval.affected_partitions().is_some_and(|it| it.shortest_ms.is_some()) {
                text += "; some are already back";
            }
            let row = Row::new(since, text).with_link(Link::Event(interval.start.offset));
            rows.push(row.with_tone(interval.severity().and_then(Tone::from_severity)));
        }
        rows
    }

    /// The outages, and why nothing more is said.
    pub(crate) fn page(&self, state: &State) -> Page {
        let mut outages = Page::from(self.rows());
        if self.history.intervals.is_empty() {
            outages.note("The records show none. One that is older than they are may not show.");
        }

        let mut limits = Page::default();
        if let Some(unknowns) = state.image().unknowns() {
            limits.note(to_sentence(&unknowns.describe()));
        }
        if let Some(sentence) = self.describe_first_diagnosis() {
            limits.note(sentence);
        }
        limits.note(to_sentence(OLDER_SNAPSHOT_HELP));

        let mut page = Page::default();
        page.wide_section("Outages at this time", outages);
        page.wide_section("Not checked", limits);
        page
    }
}

fn is_outage(interval: &Interval) -> bool {
    let is_of_broker = matches!(interval.kind, IntervalKind::Broker { .. });
    interval.severity().is_some() || (is_of_broker && !interval.is_broker_up())
}

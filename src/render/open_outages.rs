//! The outages of a state that is only partly known.

use crate::answers::check::open_outages::OpenOutages;
use crate::base::text::{HumanTime, to_sentence};
use crate::image::State;
use crate::model::OLDER_SNAPSHOT_HELP;
use crate::model::nodes::format_since;
use crate::render::{Link, Page, Row, Tone};

impl OpenOutages {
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

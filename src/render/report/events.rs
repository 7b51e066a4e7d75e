//! The report's table of events.

use super::is_access_change;
use super::markup::{
    HeadingZone, MAX_ROWS, ranked_table, severity_class, text_to_html, truncation_note,
};
use super::ratings::Ratings;
use crate::base::ids::Offset;
use crate::base::text::capitalize;
use crate::diff::RiskCode;
use crate::history::{ClusterEvent, ClusterHistory};
use maud::{Html, html};

/// The events, folded as in `history`. Changes of access have their own section.
pub(super) fn to_html(
    history: &ClusterHistory,
    ratings: &Ratings,
    from_offset: Option<Offset>,
    zone: HeadingZone,
) -> Html {
    let mut events = Vec::new();
    for event in history.events.iter().rev() {
        let is_about_access = is_access_change(event.children.first().unwrap_or(event));
        if Some(event.end.offset) >= from_offset && !is_about_access {
            events.push((ratings.of_event(event), event));
        }
    }
    if events.is_empty() {
        return html! {};
    }

    let to_row = |event: &&ClusterEvent| {
        let offset = history.coverage.real_offset(event.start.offset);
        html! { tr.(severity_class(event.severity())) {
            td.time { (zone.format(event.start.time)) }
            td.number { @if let Some(offset) = offset { (offset) } }
            (change_cell(&event.summary(), ratings.own_risk(event)))
        } }
    };
    html! {
        h3 { "Events " span.intro { "newest first" } }
        (ranked_table(&["Time", "Offset", "Event"], &events, MAX_ROWS, to_row))
        (truncation_note(events.len(), "kraftlens history"))
        @for note in ratings.unrated_notes() { p.intro { (note) } }
    }
}

/// What happened, and the code that `diff` gives it if that is a high risk.
pub(super) fn change_cell(summary: &str, risk: Option<RiskCode>) -> Html {
    html! { td.what {
        (text_to_html(&capitalize(summary)))
        @if let Some(risk) = risk.filter(|risk| risk.is_high()) {
            " " b.risk title=(capitalize(risk.reason())) { "high risk: " (risk.name()) }
        }
    } }
}

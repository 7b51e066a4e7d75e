//! The outages of a report, grouped by incident, the worst first.

use super::markup::{HeadingZone, MAX_ROWS, prose_to_html, table, text_to_html, truncation_note};
use super::timeline::{BarSeverity, LaneInterval};
use crate::base::sort::sort_by_key;
use crate::base::text::{Detail, Thousands, capitalize, counted, to_sentence};
use crate::history::{
    CauseFinder, ClusterEvent, ClusterHistory, Coverage, Elapsed, PointInTime, total_duration,
    unwritable_periods,
};
use maud::{Html, html};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// An event this soon after another one, whose outage still lasts, is part of the same incident.
const MAX_SPREAD_MS: i64 = 10 * 60_000;
/// The less severe incidents are folded.
const UNFOLDED_INCIDENTS: usize = 10;
const MAX_NAMED_EVENTS: usize = 3;
const COMMAND_FOR_ALL: &str = "kraftlens history --intervals";

/// Outages that began with one event, or with several that overlap.
struct Incident<'a> {
    events: Vec<&'a ClusterEvent>,
    start: PointInTime,
    /// When its latest event began.
    latest_start: PointInTime,
    /// When its last outage ended.
    end: PointInTime,
    outages: Vec<&'a LaneInterval>,
}

/// What clients notice comes first, then what is more severe, ongoing, or longer.
fn rank(outage: &LaneInterval) -> Reverse<(bool, BarSeverity, Elapsed)> {
    let fails_clients = outage.interval.affected_partitions().is_some();
    Reverse((fails_clients, outage.severity, outage.interval.duration()))
}

/// The event that an outage began with, or the rolling restart that includes it.
fn find_event<'a>(
    outage: &LaneInterval,
    history: &'a ClusterHistory,
    causes: &CauseFinder<'_>,
) -> Option<&'a ClusterEvent> {
    let offset = outage.interval.start.offset;
    let started = history.events.partition_point(|event| event.start.offset <= offset);
    history.events[..started].get(causes.index_of(&outage.interval)?)
}

fn group<'a>(outages: Vec<&'a LaneInterval>, history: &'a ClusterHistory) -> Vec<Incident<'a>> {
    let mut by_start = BTreeMap::<PointInTime, Incident<'a>>::new();
    let causes = history.causes();
    for outage in outages {
        let event = find_event(outage, history, &causes);
        let start = event.map_or(outage.interval.start, |event| event.start);
        let incident = by_start.entry(start).or_insert_with(|| Incident {
            events: Vec::from_iter(event),
            start,
            latest_start: start,
            end: start,
            outages: Vec::new(),
        });
        incident.end = incident.end.max(outage.interval.end);
        incident.outages.push(outage);
    }

    let mut incidents: Vec<Incident<'a>> = Vec::new();
    for next in by_start.into_values() {
        match incidents.last_mut() {
            Some(last)
                if next.start <= last.end
                    && next.start.millis_since(last.latest_start) <= MAX_SPREAD_MS =>
            {
                last.events.extend(next.events);
                last.latest_start = next.start;
                last.end = last.end.max(next.end);
                last.outages.extend(next.outages);
            }
            _ => incidents.push(next),
        }
    }

    for incident in &mut incidents {
        sort_by_key(&mut incident.outages, |outage| rank(outage));
    }
    sort_by_key(&mut incidents, |incident| incident.outages.first().map(|worst| rank(worst)));
    incidents
}

pub(super) fn to_html(
    outages: Vec<&LaneInterval>,
    history: &ClusterHistory,
    zone: HeadingZone,
) -> Html {
    let incidents = group(outages, history);
    let coverage = &history.coverage;
    let listed = &incidents[..incidents.len().min(MAX_ROWS)];
    let (worst, others) = listed.split_at(listed.len().min(UNFOLDED_INCIDENTS));
    html! {
        h3 { "Outages " span.intro { "by incident, worst first" } }
        @if incidents.is_empty() { p.empty { "The log shows none in this period." } }
        @if coverage.may_miss_outages { p.intro { (to_sentence(Coverage::MAY_MISS_OUTAGES)) } }
        @let refusals = &coverage.possible_refusals;
        @if let Some(doubt) = refusals.to_doubt(&refusals.periods) {
            @let summary = doubt.text(Detail::Overview);
            p.intro { (prose_to_html(&to_sentence(&summary))) }
        }
        @for (index, incident) in worst.iter().enumerate() { (incident.to_html(index == 0, coverage, zone)) }
        @if !others.is_empty() {
            details.more {
                summary { (counted(others.len(), "more incident", "more incidents")) }
                @for incident in others { (incident.to_html(false, coverage, zone)) }
            }
        }
        (truncation_note(incidents.len(), COMMAND_FOR_ALL))
    }
}

impl Incident<'_> {
    /// Its events, or nothing if the files do not show any.
    fn describe_events(&self) -> String {
        let named = self.events.iter().take(MAX_NAMED_EVENTS);
        let mut titles: Vec<String> = named.map(|event| event.title_without_duration()).collect();
        let more = (self.events.len() - titles.len()) as u64;
        if more > 0 {
            titles.push(counted(Thousands(more), "more event", "more events"));
        }
        titles.join("; ")
    }

    /// The worst outage, or all in which partitions were not writable.
    fn heading(&self, worst: &LaneInterval) -> Html {
        let intervals = || self.outages.iter().map(|outage| &outage.interval);
        let alike: Vec<_> = intervals().filter_map(|it| it.affected_partitions()).collect();
        if alike.len() < 2 {
            return html! { (describe(worst)) " (" (worst.duration_text()) ")" };
        }

        // A partition can be in several outages, which only its name shows.
        let names: BTreeSet<&String> = alike.iter().flat_map(|it| &it.first_names).collect();
        let unnamed: u64 = alike.iter().map(|it| it.count - it.first_names.len() as u64).sum();
        let mut partitions =
            counted(Thousands(names.len() as u64 + unnamed), "partition", "partitions");
        if unnamed > 0 {
            partitions = format!("Up to {partitions}");
        }
        let outages = Thousands(alike.len() as u64);
        let total = total_duration(&unwritable_periods(intervals()));
        html! {
            (partitions) " not writable in " (outages) " outages"
            (worst.interval.ongoing_suffix())
            (format!(" ({total:#} in total)"))
        }
    }

    fn to_html(&self, is_open: bool, coverage: &Coverage, zone: HeadingZone) -> Html {
        let Some(worst) = self.outages.first() else { return html! {} };
        let rows =
            self.outages.iter().take(MAX_ROWS).map(|outage| outage_row(outage, coverage, zone));
        html! { details.incident.(worst.severity.name()) open[is_open] {
            summary {
                b.what { (self.heading(worst)) }
                span.intro {
                    @if self.outages.iter().any(|it| it.interval.began_before_log) { "Before " }
                    (zone.format(self.start.time))
                    @if !self.events.is_empty() { ": " (text_to_html(&self.describe_events())) }
                }
            }
            (table(&["Start", "Offset", "Outage", "Length", "Began with"], rows))
            (truncation_note(self.outages.len(), COMMAND_FOR_ALL))
        } }
    }
}

fn describe(outage: &LaneInterval) -> Html {
    html! {
        (text_to_html(&capitalize(&outage.title)))
        (outage.interval.ongoing_suffix())
    }
}

fn outage_row(outage: &LaneInterval, coverage: &Coverage, zone: HeadingZone) -> Html {
    html! { tr.(outage.severity.name()) {
        td.time {
            @if outage.interval.began_before_log { "before " }
            (zone.format(outage.interval.start.time))
        }
        td.number {
            @if let Some(offset) = coverage.real_offset(outage.interval.start.offset) { (offset) }
        }
        td.what { (describe(outage)) }
        td.time { (outage.duration_text()) }
        td { (text_to_html(outage.cause.as_deref().unwrap_or_default())) }
    } }
}

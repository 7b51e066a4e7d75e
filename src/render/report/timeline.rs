//! The history as a picture with one lane for each subject.

use super::is_access_change;
use super::markup::{HeadingZone, LINE_BREAK};
use crate::base::ids::{Offset, Timestamp};
use crate::base::sort::{sort_by_key, sorted_by_key};
use crate::base::text::{DAY_MS, WallTime, escape, named, wall_clock, zone_offset_ms};
use crate::history::{BrokerPhase, ClusterHistory, Elapsed, HistoryBounds, Interval, IntervalKind};
use crate::log::{Log, Moment};
use maud::{Html, html};
use std::cmp::Reverse;
use std::collections::BTreeMap;

// In the units of the picture, which are about a pixel.
const WIDE: i64 = 900;
/// For a phone, on which the wide picture would have to be scrolled or could not be read.
const NARROW: i64 = 360;
const LANE_LABEL_WIDTH: i64 = 112;
const AXIS_HEIGHT: i64 = 38;
const MIN_BAR_WIDTH: i64 = 3;
const CHAR_WIDTH: i64 = 7;
/// With more brokers, only those that failed have a lane of their own.
const MAX_BROKER_LANES: usize = 12;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lane {
    NotRecorded,
    QuorumLeader,
    OfflinePartitions,
    WritesRefused,
    UnderReplicated,
    AccessChanges,
    Broker(i32),
    /// This many brokers share a lane.
    OtherBrokers(usize),
}

named! {
    /// What a bar means, the least severe first. Its name is the CSS class, and its label is in the
    /// legend.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    pub(super) enum BarSeverity {
        Up = "good" => "up",
        AccessChange = "change" => "change of access",
        PlannedDowntime = "planned" => "shut down or starting",
        Degraded = "warning" => "under-replicated partitions",
        Unknown = "unknown" => "unknown",
        Failed = "error" => "down, offline, refused or no leader",
    }
}

/// An interval, or consecutive ones in which a broker was not up.
pub(super) struct LaneInterval {
    pub(super) severity: BarSeverity,
    pub(super) interval: Interval,
    pub(super) title: String,
    pub(super) cause: Option<String>,
}

/// Spans of one severity that touch in the picture.
struct Bar<'a> {
    left: i64,
    right: i64,
    interval_count: usize,
    longest: &'a LaneInterval,
}

impl LaneInterval {
    pub(super) fn duration_text(&self) -> String {
        format!("{:#}", self.interval.durations())
    }
}

impl Bar<'_> {
    fn label(&self) -> String {
        match (&self.longest.interval.kind, self.interval_count) {
            (IntervalKind::QuorumLeader { id: Some(id), .. }, 1) => format!("controller {id}"),
            _ if self.longest.severity <= BarSeverity::AccessChange => String::new(),
            (_, 1) => self.longest.duration_text(),
            (_, count) => format!("{count}×, longest {:#}", self.longest.interval.duration()),
        }
    }
}

pub(super) struct Timeline {
    from_ms: i64,
    to_ms: i64,
    lanes: BTreeMap<Lane, Vec<LaneInterval>>,
}

impl Timeline {
    /// `None` if the history has no records within the bounds.
    pub(super) fn new(history: &ClusterHistory, log: &Log, bounds: HistoryBounds) -> Option<Self> {
        let (first, last) =
            history.replayed_range.filter(|(first, last)| bounds.overlaps(*first, *last))?;
        let causes = history.causes();
        let time = |bound: Option<Moment>| match bound? {
            Moment::Time(time) => Some(time),
            Moment::Offset(offset) => Some(log.trusted_batch_at(offset)?.header.max_timestamp),
        };
        let from_ms = time(bounds.from).map_or(first.time, |time| time.max(first.time)).0.max(0);
        let to_ms = time(bounds.to)
            .map_or(last.time, |time| time.min(last.time))
            .0
            .max(from_ms.saturating_add(1));
        let mut lanes: BTreeMap<Lane, Vec<LaneInterval>> = BTreeMap::new();
        for interval in &history.intervals {
            let (lane, severity) = match interval.kind {
                IntervalKind::QuorumLeader { .. } => (Lane::QuorumLeader, BarSeverity::Up),
                IntervalKind::NoQuorumLeader => (Lane::QuorumLeader, BarSeverity::Failed),
                IntervalKind::Broker { id, state: BrokerPhase::Up } => {
                    (Lane::Broker(id), BarSeverity::Up)
                }
                IntervalKind::Broker { id, state: BrokerPhase::Down } => {
                    (Lane::Broker(id), BarSeverity::Failed)
                }
                IntervalKind::Broker { id, .. } => (Lane::Broker(id), BarSeverity::PlannedDowntime),
                IntervalKind::PartitionsOffline { .. } => {
                    (Lane::OfflinePartitions, BarSeverity::Failed)
                }
                IntervalKind::WritesRefused(_) => (Lane::WritesRefused, BarSeverity::Failed),
                IntervalKind::UnderReplicated { .. } => {
                    (Lane::UnderReplicated, BarSeverity::Degraded)
                }
                IntervalKind::Reassignment(_) => continue,
                IntervalKind::ClusterStateUnknown => (Lane::NotRecorded, BarSeverity::Unknown),
            };
            let cause = if interval.is_partition_problem() { causes.of(interval) } else { None };
            let span = LaneInterval {
                severity,
                interval: interval.clone(),
                title: interval.title(),
                cause: cause.map(|event| event.title_without_duration()),
            };
            let spans = lanes.entry(lane).or_default();
            let is_same_outage = |last: &&mut LaneInterval| {
                matches!(lane, Lane::Broker(_))
                    && severity.min(last.severity) > BarSeverity::Up
                    && last.interval.end == interval.start
            };
            match spans.last_mut().filter(is_same_outage) {
                Some(last) => {
                    last.interval.extend_to(interval);
                    if severity > last.severity
                        || matches!(
                            last.interval.kind,
                            IntervalKind::Broker { state: BrokerPhase::ShuttingDown, .. }
                        )
                    {
                        last.severity = severity;
                        last.title = span.title;
                        last.interval.kind = span.interval.kind;
                    }
                }
                None => spans.push(span),
            }
        }
        for event in history.expanded_events().into_iter().filter(|event| is_access_change(event)) {
            let interval = Interval {
                not_before: None,
                kind: IntervalKind::ClusterStateUnknown,
                start: event.start,
                end: event.start,
                follows_crash: false,
                may_be_clean_stop: false,
                began_before_log: false,
                may_miss_partitions: false,
                is_ongoing: false,
                ends_at_gap: false,
            };
            lanes.entry(Lane::AccessChanges).or_default().push(LaneInterval {
                severity: BarSeverity::AccessChange,
                interval,
                title: event.summary(),
                cause: None,
            });
        }
        Some(Self { from_ms, to_ms, lanes })
    }

    /// The lanes to draw, each with its intervals by their start.
    fn folded_lanes(&self) -> BTreeMap<Lane, Vec<&LaneInterval>> {
        let mut lanes: BTreeMap<Lane, Vec<&LaneInterval>> =
            self.lanes.iter().map(|(lane, spans)| (*lane, spans.iter().collect())).collect();
        let brokers = self.lanes.iter().filter(|(lane, _)| matches!(lane, Lane::Broker(_)));
        let brokers = sorted_by_key(brokers, |(_, spans)| Reverse(longest_failure(spans)));
        if brokers.len() <= MAX_BROKER_LANES {
            return lanes;
        }

        let failed = brokers.iter().filter(|(_, spans)| longest_failure(spans).is_some()).count();
        let others = &brokers[failed.min(MAX_BROKER_LANES - 1)..];
        let mut shared = Vec::new();
        for (lane, _) in others {
            shared.extend(lanes.remove(lane).unwrap_or_default());
        }
        sort_by_key(&mut shared, |span| span.interval.start);
        lanes.insert(Lane::OtherBrokers(others.len()), shared);
        lanes
    }

    pub(super) fn to_svg_figure(&self, zone: HeadingZone) -> Html {
        let lanes = self.folded_lanes();
        let is_used = |severity: &BarSeverity| {
            lanes.values().flatten().any(|span| span.severity == *severity)
        };
        let Self { from_ms, to_ms, .. } = *self;
        let from = zone.format(Timestamp(from_ms));
        let to = zone.format(Timestamp(to_ms));
        html! {
            h3 { "Timeline " span.intro { "from " (from) " to " (to) } }
            div.wide { (Picture { from_ms, to_ms, width: WIDE, zone }.draw(&lanes)) }
            div.narrow { (Picture { from_ms, to_ms, width: NARROW, zone }.draw(&lanes)) }
            figcaption {
                @for severity in BarSeverity::ALL.into_iter().filter(is_used) {
                    span.(severity.name()) { (severity.label()) }
                }
                "≥ may have begun earlier, or has not ended"
            }
        }
    }

    /// Everything that was not up, unless it ended before `from_offset`.
    pub(super) fn outages(&self, from_offset: Option<Offset>) -> Vec<&LaneInterval> {
        let mut outages: Vec<&LaneInterval> = self.lanes.values().flatten().collect();
        outages.retain(|span| {
            span.severity > BarSeverity::AccessChange
                && Some(span.interval.end.offset) >= from_offset
        });
        outages
    }
}

fn longest_failure(spans: &[LaneInterval]) -> Option<Elapsed> {
    let failures = spans.iter().filter(|span| span.severity == BarSeverity::Failed);
    failures.map(|span| span.interval.duration()).max()
}

/// A period, drawn at one width.
struct Picture {
    from_ms: i64,
    to_ms: i64,
    width: i64,
    zone: HeadingZone,
}

impl Picture {
    fn draw(&self, lanes: &BTreeMap<Lane, Vec<&LaneInterval>>) -> Html {
        const LANE_HEIGHT: i64 = 28;
        let height = AXIS_HEIGHT + LANE_HEIGHT * lanes.len() as i64;
        html! { svg viewBox={ "0 0 " (self.width) " " (height) }
            role="img" aria-label="The outages of section 2" {
            (self.draw_axis(height))
            @for (index, (lane, spans)) in (0..).zip(lanes) {
                (self.draw_lane(*lane, spans, AXIS_HEIGHT + index * LANE_HEIGHT, LANE_HEIGHT))
            }
        } }
    }

    fn x_of_time(&self, time: i64) -> i64 {
        let share = (time.clamp(self.from_ms, self.to_ms) - self.from_ms) as f64
            / (self.to_ms - self.from_ms).max(1) as f64;
        LANE_LABEL_WIDTH + (share * (self.width - LANE_LABEL_WIDTH - MIN_BAR_WIDTH) as f64) as i64
    }

    /// Up to ten round times, each with its day if that is new.
    fn draw_axis(&self, height: i64) -> Html {
        const TICK_SECONDS: [i64; 15] =
            [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 10_800, 21_600, 43_200];
        let shortest = (self.to_ms - self.from_ms) / (self.width / 100);
        let step = TICK_SECONDS.iter().map(|seconds| seconds * 1000).find(|step| *step > shortest);
        let step = step.unwrap_or((shortest / DAY_MS + 1) * DAY_MS);
        let shift = zone_offset_ms(Timestamp(self.from_ms)).rem_euclid(step);
        let ticks = (self.from_ms / step..=self.to_ms / step + 1)
            .map(|index| index.saturating_mul(step) - shift);
        let ticks: Vec<i64> = ticks
            .filter(|time| *time >= self.from_ms && self.x_of_time(*time) < self.width - 24)
            .collect();
        let day_of = |time| wall_clock(Timestamp(time)).0 / DAY_MS;
        html! { @for (index, &time) in ticks.iter().enumerate() {
            @let x = self.x_of_time(time);
            line x1=(x) x2=(x) y1=(AXIS_HEIGHT - 5) y2=(height) {}
            @if let Some(wall) = WallTime::new(Timestamp(time)) {
                @if index == 0 || day_of(time) != day_of(ticks[index - 1]) {
                    text.tick x=(x.min(self.width - 36)) y="12" { (wall.date()) }
                }
                text.tick x=(x) y="27" {
                    @if step >= 60_000 { (wall.hour_and_minute()) } @else { (wall.clock()) }
                }
            }
        } }
    }

    fn draw_lane(&self, lane: Lane, spans: &[&LaneInterval], top: i64, height: i64) -> Html {
        let mut bars: BTreeMap<BarSeverity, Vec<Bar<'_>>> = BTreeMap::new();
        for &span in spans {
            let left = self.x_of_time(span.interval.start.time.0);
            let right = self.x_of_time(span.interval.end.time.0).max(left + MIN_BAR_WIDTH);
            let bars = bars.entry(span.severity).or_default();
            // Two terms of leaders stay apart, unless one is too short to be seen.
            let is_term = lane == Lane::QuorumLeader && span.severity == BarSeverity::Up;
            let overlap = if is_term { MIN_BAR_WIDTH } else { 0 };
            match bars.last_mut().filter(|bar| {
                left <= bar.right
                    && (overlap == 0 || right <= bar.right + overlap)
                    && right >= bar.left
            }) {
                Some(bar) => {
                    bar.left = bar.left.min(left);
                    bar.right = bar.right.max(right);
                    bar.interval_count += 1;
                    bar.longest =
                        std::cmp::max_by_key(bar.longest, span, |span| span.interval.duration().ms);
                }
                None => bars.push(Bar { left, right, interval_count: 1, longest: span }),
            }
        }
        // A label goes into its bar, or else beside it, wherever it covers no outage and no other
        // label.
        let outages = bars.range(BarSeverity::PlannedDowntime..).flat_map(|(_, bars)| bars);
        let mut taken: Vec<(i64, i64)> = outages.map(|bar| (bar.left, bar.right)).collect();
        let mut labels = Vec::new();
        for bar in bars.values().rev().flatten().filter(|bar| !bar.label().is_empty()) {
            let label = bar.label();
            let is_up = bar.longest.severity == BarSeverity::Up;
            let width = label.chars().count() as i64 * CHAR_WIDTH + 6;
            let is_free = |x: &i64| {
                (LANE_LABEL_WIDTH..=self.width - width).contains(x)
                    && taken.iter().all(|(from, to)| x + width <= *from || x >= to)
            };
            let inside = Some((bar.left + bar.right - width) / 2)
                .filter(|x| *x >= bar.left && (!is_up || is_free(x)));
            let mut position = inside;
            if position.is_none() && !is_up {
                position = [bar.right, bar.left - width].into_iter().find(is_free);
            }

            if let Some(x) = position {
                taken.push((x, x + width));
                labels.push((x + width / 2, label, inside.is_some() && !is_up));
            }
        }
        let name = match lane {
            Lane::NotRecorded => "Not recorded".to_owned(),
            Lane::QuorumLeader => "Quorum leader".to_owned(),
            Lane::OfflinePartitions => "Partitions offline".to_owned(),
            Lane::WritesRefused => "Writes refused".to_owned(),
            Lane::UnderReplicated => "Under-replicated".to_owned(),
            Lane::AccessChanges => "Access changes".to_owned(),
            Lane::Broker(id) => format!("Broker {id}"),
            Lane::OtherBrokers(count) => format!("{count} brokers"),
        };
        let margin = height / 9;
        let baseline = top + height / 2 + 4;
        html! { (LINE_BREAK) g {
            text.lane x=(LANE_LABEL_WIDTH - 8) y=(baseline) { (name) }
            @for bar in bars.values().flatten() {
                @let span = bar.longest;
                @let width = bar.right - bar.left;
                rect.(span.severity.name()) x=(bar.left) y=(top + margin)
                    width=(width) height=(height - 2 * margin) {
                    title {
                        (self.zone.format(span.interval.start.time)) " " (escape(&span.title))
                        @if span.severity != BarSeverity::AccessChange {
                            " (" (span.duration_text()) ")"
                        }
                    }
                }
            }
            @for (x, label, is_inside) in labels {
                text.label.inside[is_inside] x=(x) y=(baseline) { (label) }
            }
        } }
    }
}

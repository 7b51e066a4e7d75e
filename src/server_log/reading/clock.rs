//! The times in a log, and the entries that show its time zone.

use super::compile;
use crate::base::ids::Timestamp;
use crate::base::text::utc_timestamp;
use regex::Regex;
use std::sync::LazyLock;

const MINUTE_MS: i64 = 60_000;
pub(super) const HOUR_MS: i64 = 60 * MINUTE_MS;
/// How many anchors are kept for each process.
const MAX_ANCHORS: usize = 500;
const START_TIME: &str = "Kafka startTimeMs: ";
/// Every anchor has one of these.
pub(super) const ANCHOR_WORDS: [&str; 3] =
    [START_TIME, "Successfully registered broker", "] ISR updated to "];

/// When an entry was logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogTime {
    /// What the entry says, read as if it were UTC.
    pub wall: Timestamp,
    /// Set if the entry or its prefix shows it.
    pub zone: Option<UtcOffset>,
}

/// How many milliseconds a time zone is ahead of UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct UtcOffset(pub i64);

/// An entry whose true time can be found out.
#[derive(Clone, Debug)]
pub(crate) struct Anchor {
    pub wall: Timestamp,
    pub event: AnchorEvent,
}

#[derive(Clone, Debug)]
pub(crate) enum AnchorEvent {
    /// The entry has the time in milliseconds since 1970.
    Start(Timestamp),
    Registration {
        broker: i32,
        epoch: i64,
    },
    IsrUpdate {
        topic: String,
        partition: i32,
        partition_epoch: i32,
    },
}

impl LogTime {
    /// Finds a time such as `2026-01-01 12:00:00,000` or `2026-01-01T12:00:00.000+01:00`.
    // Not `parse_time`, which would take longer than everything else that is done for an entry.
    pub(super) fn find(text: &str) -> Option<Self> {
        static TIME: LazyLock<Regex> = LazyLock::new(|| {
            compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?")
        });
        let (time, rest) = TIME.find(text)?.as_str().split_at_checked(19)?;
        let wall = time.parse().ok()?;

        let (fraction, zone) = rest.split_at(rest.find(['Z', '+', '-']).unwrap_or(rest.len()));
        let mut millis = utc_timestamp(wall).0;
        for (digit, weight) in fraction.bytes().skip(1).zip([100, 10, 1]) {
            millis += i64::from(digit - b'0') * weight;
        }
        Some(Self { wall: Timestamp(millis), zone: UtcOffset::parse(zone) })
    }

    /// The time of an entry, with the zone if its header or the prefix of its line shows that.
    pub(super) fn of_entry(header: &str, prefix_time: Option<Timestamp>) -> Option<Self> {
        let Some(mut time) = Self::find(header) else {
            return Some(Self { wall: prefix_time?, zone: Some(UtcOffset(0)) });
        };
        if let (None, Some(utc)) = (time.zone, prefix_time) {
            time.zone = UtcOffset::between(time.wall, utc);
        }
        Some(time)
    }

    /// The true time, if the zone is known.
    pub(super) fn utc(self) -> Option<Timestamp> {
        Some(self.zone?.to_utc(self.wall))
    }
}

/// Whether both times are known, and the first is the earlier one.
pub(super) fn is_before(one: Option<LogTime>, other: Option<LogTime>) -> bool {
    let Some((one, other)) = one.zip(other) else { return false };
    match one.utc().zip(other.utc()) {
        Some((one, other)) => one < other,
        None => one.wall < other.wall,
    }
}

impl UtcOffset {
    /// `Z`, `+01:00` or `+0100`.
    fn parse(text: &str) -> Option<Self> {
        if text == "Z" {
            return Some(Self(0));
        }
        let hours: i64 = text.get(1..3)?.parse().ok()?;
        let minutes: i64 = text.get(text.len() - 2..)?.parse().ok()?;
        let sign = if text.starts_with('-') { -1 } else { 1 };
        Some(Self(sign * (hours * HOUR_MS + minutes * MINUTE_MS)))
    }

    /// The offsets that are in use somewhere, in summer or in winter.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        const OTHER_MINUTES: [i64; 13] =
            [-570, -210, -150, 210, 270, 330, 345, 390, 525, 570, 630, 765, 825];
        let whole_hours = (-12..=14).map(|hours| hours * HOUR_MS);
        whole_hours.chain(OTHER_MINUTES.map(|minutes| minutes * MINUTE_MS)).map(Self)
    }

    /// The zone in which clocks show `wall` at the time `utc`, give or take a few seconds.
    pub(crate) fn between(wall: Timestamp, utc: Timestamp) -> Option<Self> {
        const MAX_DIFFERENCE_MS: u64 = 10_000;
        Self::all().find(|zone| zone.0.abs_diff(wall.millis_since(utc)) <= MAX_DIFFERENCE_MS)
    }

    pub(crate) fn to_utc(self, wall: Timestamp) -> Timestamp {
        Timestamp(wall.0.saturating_sub(self.0))
    }
}

/// `UTC` or `UTC+05:30`.
impl std::fmt::Display for UtcOffset {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.0 == 0 {
            return f.write_str("UTC");
        }
        let sign = if self.0 < 0 { '-' } else { '+' };
        let minutes = self.0.abs() / MINUTE_MS;
        write!(f, "UTC{sign}{:02}:{:02}", minutes / 60, minutes % 60)
    }
}

/// Adds the anchor that an INFO entry is, if any. Clocks change for daylight saving time, so one
/// of each kind is kept for every hour.
pub(super) fn collect_anchor(anchors: &mut Vec<Anchor>, header: &str, text: &str) {
    // Kafka: AppInfoParser, BrokerLifecycleManager, Partition.
    static ANCHOR: LazyLock<Regex> = LazyLock::new(|| {
        let start = r"Kafka startTimeMs: (?<start>\d+)";
        let registration = concat!(
            r"\[BrokerLifecycleManager [\w =]+\] Successfully registered broker (?<broker>\d+) ",
            r"with broker epoch (?<epoch>\d+)",
        );
        let isr_update = concat!(
            r"\[Partition (?<topic>[\w.-]{1,249})-(?<partition>\d+) broker=\d+\] ",
            r"ISR updated to [ -~]*version updated to (?<version>\d+)",
        );
        compile(&format!("^(?:{start}|{registration}|{isr_update})"))
    });
    if !ANCHOR.is_match(text) {
        return;
    }
    let Some(LogTime { wall, .. }) = LogTime::find(header) else { return };
    let Some(event) = ANCHOR.captures(text).and_then(|found| parse_anchor(&found)) else { return };

    let is_alike = |other: &Anchor| {
        std::mem::discriminant(&other.event) == std::mem::discriminant(&event)
            && other.wall.millis_since(wall).abs() < HOUR_MS
    };
    if anchors.iter().rev().take(3).any(is_alike) {
        return;
    }
    if anchors.len() == MAX_ANCHORS {
        *anchors = anchors.iter().step_by(2).cloned().collect();
    }
    anchors.push(Anchor { wall, event });
}

/// The time in `Kafka startTimeMs: 1767268800000`.
pub(super) fn find_utc_start(text: &str) -> Option<Timestamp> {
    let millis = text.strip_prefix(START_TIME)?.split_whitespace().next()?;
    millis.parse().ok().map(Timestamp)
}

fn parse_anchor(found: &regex::Captures<'_>) -> Option<AnchorEvent> {
    let group = |name| Some(found.name(name)?.as_str());
    if let Some(millis) = group("start") {
        return Some(AnchorEvent::Start(Timestamp(millis.parse().ok()?)));
    }
    if let Some(broker) = group("broker") {
        let epoch = group("epoch")?.parse().ok()?;
        return Some(AnchorEvent::Registration { broker: broker.parse().ok()?, epoch });
    }
    Some(AnchorEvent::IsrUpdate {
        topic: group("topic")?.to_owned(),
        partition: group("partition")?.parse().ok()?,
        partition_epoch: group("version")?.parse().ok()?,
    })
}

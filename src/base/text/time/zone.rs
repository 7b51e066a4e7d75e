//! The time zone in which people read and type times. Formats for programs are always in UTC.
//!
//! Times are formatted in every layer, so the zone is one setting of the process, as in libc.

use super::DAY_MS;
use crate::base::ids::Timestamp;
use std::str::FromStr;
use std::sync::OnceLock;

static ZONE: OnceLock<TimeZone> = OnceLock::new();

/// A zone of the system's database (`Europe/Berlin`), `local`, `UTC`, or an offset (`+05:30`).
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct TimeZone {
    name: String,
    rules: tz::TimeZone,
}

impl FromStr for TimeZone {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut name = text.to_owned();
        let offset = text.trim_start_matches("UTC").parse::<chrono::FixedOffset>();

        let rules = if text.eq_ignore_ascii_case("UTC") {
            Some(tz::TimeZone::utc())
        } else if let Ok(offset) = offset {
            name = format!("UTC{offset}");
            tz::TimeZone::fixed(offset.local_minus_utc()).ok()
        } else if text == "local" {
            match std::env::var("TZ") {
                Ok(zone) if !zone.is_empty() => tz::TimeZone::from_posix_tz(&zone).ok(),
                _ => tz::TimeZone::local().ok(),
            }
        } else if text.starts_with(char::is_alphabetic) && !text.contains('.') {
            // Without the colon, POSIX would read UTC+2 as two hours behind.
            tz::TimeZone::from_posix_tz(&format!(":{text}")).ok()
        } else {
            None
        };

        let rules = rules.ok_or(
            "expected a zone that this system has (Europe/Berlin), local, or an offset (+05:30)",
        )?;
        Ok(Self { name, rules })
    }
}

impl TimeZone {
    /// Makes it the zone of this process. Returns false if that has one already.
    pub(crate) fn activate(&self) -> bool {
        ZONE.set(self.clone()).is_ok()
    }

    pub(crate) fn is_active(&self) -> bool {
        ZONE.get() == Some(self)
    }
}

fn rule_at(time: Timestamp) -> Option<&'static tz::LocalTimeType> {
    ZONE.get()?.rules.find_local_time_type(time.0.div_euclid(1000)).ok()
}

/// `Europe/Berlin`. A reader elsewhere cannot know what `local` was, so that is described by the
/// label at `time`.
pub(crate) fn zone_name(time: Timestamp) -> String {
    match ZONE.get() {
        None => "UTC".to_owned(),
        Some(zone) if zone.name == "local" => format!("local time ({})", zone_label(time)),
        Some(zone) => zone.name.clone(),
    }
}

/// What follows a time: `UTC`, `CEST` or `UTC+05:30`.
pub(crate) fn zone_label(time: Timestamp) -> &'static str {
    match ZONE.get().zip(rule_at(time)) {
        None => "UTC",
        Some((zone, rule)) if rule.time_zone_designation().is_empty() => &zone.name,
        Some((_, rule)) => rule.time_zone_designation(),
    }
}

/// How far the zone is ahead of UTC at a time.
pub(crate) fn zone_offset_ms(time: Timestamp) -> i64 {
    rule_at(time).map_or(0, |rule| i64::from(rule.ut_offset()) * 1000)
}

/// What the zone's clocks show at a time, written as if that were UTC.
pub(crate) fn wall_clock(time: Timestamp) -> Timestamp {
    Timestamp(time.0.saturating_add(zone_offset_ms(time)))
}

/// The reverse of [`wall_clock`]. Of an hour that is repeated it takes the first, and in one that
/// is skipped it counts on as if the clocks had not been changed.
pub(super) fn from_wall_clock(wall: Timestamp) -> Timestamp {
    let candidates = [-DAY_MS, DAY_MS].map(|distance| {
        let offset = zone_offset_ms(Timestamp(wall.0.saturating_add(distance)));
        Timestamp(wall.0.saturating_sub(offset))
    });
    candidates.into_iter().find(|time| wall_clock(*time) == wall).unwrap_or(candidates[0])
}

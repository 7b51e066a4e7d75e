//! The time zone in which people read and type times. Formats for programs are always in UTC.
//!
//! Times are formatted in every layer, so the zone is one setting of the process, as in libc.

use crate::base::ids::Timestamp;
use jiff::fmt::temporal::DateTimeParser;
use jiff::tz::{self, Offset};
use std::borrow::Cow;
use std::str::FromStr;
use std::sync::OnceLock;

static ZONE: OnceLock<TimeZone> = OnceLock::new();

/// A zone of the tz database (`Europe/Berlin`), `local`, `UTC`, or an offset (`+05:30`).
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct TimeZone {
    name: String,
    rules: tz::TimeZone,
}

impl FromStr for TimeZone {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut name = text.to_owned();

        let rules = if text.eq_ignore_ascii_case("UTC") {
            Some(tz::TimeZone::UTC)
        } else if let Some(offset) = parse_offset(text.trim_start_matches("UTC")) {
            let sign = if offset.is_negative() { '-' } else { '+' };
            let minutes = offset.seconds().abs() / 60;
            name = format!("UTC{sign}{:02}:{:02}", minutes / 60, minutes % 60);
            Some(tz::TimeZone::fixed(offset))
        } else if text == "local" {
            tz::TimeZone::try_system().ok()
        } else {
            tz::TimeZone::get(text).ok()
        };

        let rules = rules
            .ok_or("expected a zone such as Europe/Berlin, local, or an offset such as +05:30")?;
        Ok(Self { name, rules })
    }
}

impl TimeZone {
    /// A name that parses as this zone again.
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Makes it the zone of this process. Returns false if that has one already.
    pub(crate) fn activate(&self) -> bool {
        ZONE.set(self.clone()).is_ok()
    }

    pub(crate) fn is_active(&self) -> bool {
        ZONE.get() == Some(self)
    }
}

/// `+05:30`, `+0530` or `+05`.
pub(super) fn parse_offset(text: &str) -> Option<Offset> {
    if !text.starts_with(['+', '-']) {
        return None;
    }
    DateTimeParser::new().parse_time_zone(text).ok()?.to_fixed_offset().ok()
}

/// The active zone, and `time` in jiff's type. `None` means UTC: no zone is active, or the time is
/// outside the years that zones have rules for.
fn zone_at(time: Timestamp) -> Option<(&'static TimeZone, jiff::Timestamp)> {
    let zone = ZONE.get()?;
    Some((zone, jiff::Timestamp::from_millisecond(time.0).ok()?))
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
pub(crate) fn zone_label(time: Timestamp) -> Cow<'static, str> {
    match zone_at(time) {
        None => "UTC".into(),
        Some((zone, _)) if zone.name.starts_with("UTC") => zone.name.as_str().into(),
        Some((zone, time)) => zone.rules.to_offset_info(time).abbreviation().to_owned().into(),
    }
}

/// How far the zone is ahead of UTC at a time.
pub(crate) fn zone_offset_ms(time: Timestamp) -> i64 {
    let Some((zone, time)) = zone_at(time) else { return 0 };
    i64::from(zone.rules.to_offset(time).seconds()) * 1000
}

/// How far the active zone is ahead of UTC when its clocks show `wall`. `None` if none is active.
pub(crate) fn active_offset_ms_at_wall_clock(wall: Timestamp) -> Option<i64> {
    ZONE.get()?;
    Some(wall.millis_since(from_wall_clock(wall)))
}

/// What the zone's clocks show at a time, written as if that were UTC.
pub(crate) fn wall_clock(time: Timestamp) -> Timestamp {
    Timestamp(time.0.saturating_add(zone_offset_ms(time)))
}

/// The reverse of [`wall_clock`]. Of an hour that is repeated it takes the first, and in one that
/// is skipped it counts on as if the clocks had not been changed.
pub(super) fn from_wall_clock(wall: Timestamp) -> Timestamp {
    let Some((zone, as_utc)) = zone_at(wall) else { return wall };
    let time = zone.rules.to_timestamp(Offset::UTC.to_datetime(as_utc));
    time.map_or(wall, |time| Timestamp(time.as_millisecond()))
}

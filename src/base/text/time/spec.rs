//! Parses user-entered times, in the active zone and relative to the log's clock.

use super::zone::{from_wall_clock, wall_clock, zone_label};
use crate::base::ids::Timestamp;
use crate::base::text::{BareTime, DAY_MS, parse_time};

const SECOND_MS: i64 = 1000;
const MINUTE_MS: i64 = 60 * SECOND_MS;
const HOUR_MS: i64 = 60 * MINUTE_MS;
/// In the order in which they follow from 1970-01-01 on.
const WEEKDAYS: [&str; 7] =
    ["thursday", "friday", "saturday", "sunday", "monday", "tuesday", "wednesday"];

/// Text that is not a valid time.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ParseTimeSpecError {
    #[error(
        "expected a time such as 14:00, yesterday 14:00, 2026-01-01 14:00, -2h or \
         2026-01-01T14:00:00Z"
    )]
    Invalid,
    #[error(
        "that is not the zone in which times are read; add --time-zone, as in Europe/Berlin, or \
         write the date and an offset, as in 2026-01-01 14:00 +01:00"
    )]
    OtherZone,
    #[error("that looks like seconds since 1970; add 000 for milliseconds")]
    EpochSeconds,
}

/// The smallest unit that is written in a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WrittenUnit {
    Day,
    Minute,
    Second,
    Millisecond,
}

impl WrittenUnit {
    /// `text` is a valid time, and no distance such as `-2h`.
    pub(crate) fn of(text: &str) -> Self {
        let is_digit = |c: char| c.is_ascii_digit();
        let Some((_, minutes)) = text.split_once(':') else {
            return if text.trim().chars().all(is_digit) { Self::Millisecond } else { Self::Day };
        };
        match minutes.trim_start_matches(is_digit).strip_prefix(':') {
            None => Self::Minute,
            Some(seconds) if seconds.trim_start_matches(is_digit).starts_with(['.', ',']) => {
                Self::Millisecond
            }
            Some(_) => Self::Second,
        }
    }

    /// The end of the unit that begins at `start`.
    pub(crate) fn last_millisecond_from(self, start: Timestamp) -> Timestamp {
        let next = match self {
            Self::Day => after_midnight(start, DAY_MS).0,
            Self::Minute => start.0.saturating_add(MINUTE_MS),
            Self::Second => start.0.saturating_add(SECOND_MS),
            Self::Millisecond => return start,
        };
        Timestamp(next - 1)
    }
}

/// A time as typed, which may be relative to the log. The numbers are milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimeSpec {
    /// RFC 3339, a date with an optional time of day, or milliseconds since 1970.
    Exact(Timestamp),
    /// `-2h30m`, `+10s`.
    RelativeMs(i64),
    /// `today`, `yesterday 14:00`: counted from the last midnight in the log.
    MsFromLastMidnight(i64),
    /// `14:00`.
    TimeOfDayMs(i64),
    /// `01-05`, `01-05 14:00`, as screens show a date without its year.
    DayWithoutYear { month: u8, day: u8, time_of_day_ms: i64 },
    /// `fri 03:20`: on the last such day in the log.
    Weekday { days_after_thursday: i64, time_of_day_ms: i64 },
}

impl std::str::FromStr for TimeSpec {
    type Err = ParseTimeSpecError;

    fn from_str(text: &str) -> Result<Self, ParseTimeSpecError> {
        let text = text.trim();
        // Only the years 2001 to 2286 can be told from seconds, and from a date without hyphens.
        match text.parse::<i64>() {
            Ok(ms @ 1_000_000_000_000..10_000_000_000_000) => {
                return Ok(Self::Exact(Timestamp(ms)));
            }
            Ok(1_000_000_000..10_000_000_000) => return Err(ParseTimeSpecError::EpochSeconds),
            _ => {}
        }

        // A server log has its times in brackets.
        let text = text.strip_circumfix('[', ']').unwrap_or(text);
        let result = Self::parse_without_zone_label(text);
        let Some((local, label)) = text.rsplit_once(' ') else { return result };

        // Times are printed with the name of their zone.
        match Self::parse_without_zone_label(local) {
            Ok(Self::RelativeMs(_)) | Err(_) => result,
            Ok(spec) if spec.may_have_zone_label(label) => Ok(spec),
            Ok(_) if label.len() > 2 && label.chars().all(|c| c.is_ascii_uppercase()) => {
                result.or(Err(ParseTimeSpecError::OtherZone))
            }
            Ok(_) => result,
        }
    }
}

impl TimeSpec {
    /// Parses the time of a state, or the end of a period. Times are printed to the second, and the
    /// time of an event must include that event, so `14:00:05` means the end of that second. RFC
    /// 3339 is for scripts, and stays exact.
    pub(crate) fn parse_inclusive(text: &str) -> Result<Self, ParseTimeSpecError> {
        let mut spec = text.parse()?;
        if !text.split_whitespace().any(is_clock_with_seconds) {
            return Ok(spec);
        }

        match &mut spec {
            Self::Exact(Timestamp(ms))
            | Self::MsFromLastMidnight(ms)
            | Self::TimeOfDayMs(ms)
            | Self::Weekday { time_of_day_ms: ms, .. }
            | Self::DayWithoutYear { time_of_day_ms: ms, .. } => *ms = end_of_second(*ms),
            Self::RelativeMs(_) => {}
        }
        Ok(spec)
    }

    /// Without a date, the labels of summer and of winter both fit.
    fn may_have_zone_label(self, label: &str) -> bool {
        if let Self::Exact(time) = self {
            return zone_label(time) == label;
        }
        let now = Timestamp::now();
        (0..4).any(|season| zone_label(Timestamp(now.0 - season * 91 * DAY_MS)) == label)
    }

    fn parse_without_zone_label(text: &str) -> Result<Self, ParseTimeSpecError> {
        if let Some(time) = parse_time(text) {
            return Ok(Self::Exact(time));
        }
        if let Some(span) = text.strip_prefix(['-', '+']) {
            let span = parse_duration_ms(span)?;
            return Ok(Self::RelativeMs(if text.starts_with('-') {
                span.saturating_neg()
            } else {
                span
            }));
        }
        // Without a time of day, `mon` is more likely the beginning of a name.
        if let Some((day, clock)) = text.split_once(' ')
            && let Some(days_after_thursday) = parse_weekday(day)
        {
            let time_of_day_ms = parse_time_of_day_ms(clock.trim())?;
            return Ok(Self::Weekday { days_after_thursday, time_of_day_ms });
        }
        let (day, clock) = text.split_once([' ', 'T']).unwrap_or((text, ""));
        let time = if clock.trim().is_empty() { 0 } else { parse_time_of_day_ms(clock.trim())? };
        match (day, parse_time(&format!("{day}T00:00:00Z"))) {
            ("today", _) => Ok(Self::MsFromLastMidnight(time)),
            ("yesterday", _) => Ok(Self::MsFromLastMidnight(time.saturating_sub(DAY_MS))),
            (_, Some(start)) => {
                Ok(Self::Exact(from_wall_clock(Timestamp(start.0.saturating_add(time)))))
            }
            _ => match parse_month_and_day(day) {
                Some((month, day)) => Ok(Self::DayWithoutYear { month, day, time_of_day_ms: time }),
                None => parse_time_of_day_ms(text).map(Self::TimeOfDayMs),
            },
        }
    }

    /// Resolves relative to `reference_time`, in a log that ends at `log_end`. A time of day past
    /// the end means the day before.
    pub(crate) fn resolve(self, reference_time: Timestamp, log_end: Timestamp) -> Timestamp {
        match self {
            Self::Exact(time) => time,
            Self::RelativeMs(span) => Timestamp(reference_time.0.saturating_add(span)),
            Self::MsFromLastMidnight(span) => after_midnight(log_end, span),
            Self::TimeOfDayMs(time) => {
                let today = after_midnight(reference_time, time);
                if today.0 > end_of_second(log_end.0) {
                    after_midnight(reference_time, time - DAY_MS)
                } else {
                    today
                }
            }
            Self::Weekday { days_after_thursday, time_of_day_ms } => {
                let last_day = wall_clock(log_end).0.div_euclid(DAY_MS);
                let days_ago = (last_day - days_after_thursday).rem_euclid(7);
                after_midnight(log_end, time_of_day_ms - days_ago * DAY_MS)
            }
            Self::DayWithoutYear { month, day, time_of_day_ms } => {
                // A period may end a few days after the log does.
                let latest = log_end.0.saturating_add(31 * DAY_MS);
                let midnight = last_midnight_of(month, day, reference_time, Timestamp(latest));
                let wall = midnight.unwrap_or(log_end).0.saturating_add(time_of_day_ms);
                from_wall_clock(Timestamp(wall))
            }
        }
    }

    /// For a time of day, the first time from `start` on at which the clocks show it.
    pub(crate) fn first_after(self, start: Timestamp) -> Option<Timestamp> {
        let Self::TimeOfDayMs(time) = self else { return None };
        let same_day = after_midnight(start, time);
        Some(if same_day >= start { same_day } else { after_midnight(start, time + DAY_MS) })
    }

    /// Whether it is a time of day that was resolved to `time`, on another date than `log_end`.
    pub(crate) fn has_moved_to_other_day(self, time: Timestamp, log_end: Timestamp) -> bool {
        matches!(self, Self::TimeOfDayMs(_))
            && after_midnight(time, 0) != after_midnight(log_end, 0)
    }
}

/// `14:00:05`, without a fraction or a zone.
fn is_clock_with_seconds(word: &str) -> bool {
    word.matches(':').count() == 2 && word.chars().all(|c| c == ':' || c.is_ascii_digit())
}

fn end_of_second(ms: i64) -> i64 {
    ms.saturating_add(SECOND_MS - 1 - ms.rem_euclid(SECOND_MS))
}

/// `fri` or `Friday`: the days after a Thursday.
fn parse_weekday(text: &str) -> Option<i64> {
    let text = text.to_ascii_lowercase();
    let index = WEEKDAYS.iter().position(|day| text.len() >= 3 && day.starts_with(&text))?;
    i64::try_from(index).ok()
}

/// `01-05`.
fn parse_month_and_day(text: &str) -> Option<(u8, u8)> {
    // In a leap year every day exists.
    parse_time(&format!("2000-{text}T00:00:00Z"))?;
    let (month, day) = text.split_once('-')?;
    Some((month.parse().ok()?, day.parse().ok()?))
}

/// The wall clock at the start of a day, in the year of `reference_time` or else in the last one
/// before it in which that is not after `latest`.
fn last_midnight_of(
    month: u8,
    day: u8,
    reference_time: Timestamp,
    latest: Timestamp,
) -> Option<Timestamp> {
    const MAX_YEARS_BETWEEN_LEAP_DAYS: i32 = 8;
    let year: i32 = BareTime(reference_time).to_string().get(..4)?.parse().ok()?;
    let years = (year - MAX_YEARS_BETWEEN_LEAP_DAYS..=year).rev();
    let mut midnights =
        years.filter_map(|year| parse_time(&format!("{year}-{month:02}-{day:02}T00:00:00Z")));
    midnights.find(|midnight| *midnight <= latest)
}

/// When the clocks show `ms` after the midnight with which the day of `time` began.
fn after_midnight(time: Timestamp, ms: i64) -> Timestamp {
    let wall = wall_clock(time).0;
    let midnight = wall.saturating_sub(wall.rem_euclid(DAY_MS));
    from_wall_clock(Timestamp(midnight.saturating_add(ms)))
}

/// `14:00`, `14:00:05.250`: milliseconds since midnight.
fn parse_time_of_day_ms(text: &str) -> Result<i64, ParseTimeSpecError> {
    let (hour, rest) = text.split_once(':').ok_or(ParseTimeSpecError::Invalid)?;
    let padded =
        format!("1970-01-01T{hour:0>2}:{rest}{}Z", if rest.contains(':') { "" } else { ":00" });
    parse_time(&padded).map(|time| time.0).ok_or(ParseTimeSpecError::Invalid)
}

/// `2h30m`: milliseconds. `jiff` would refuse `30m2h`, and take `2h ago`.
pub(crate) fn parse_duration_ms(text: &str) -> Result<i64, ParseTimeSpecError> {
    let mut rest = text.trim();
    let mut total = 0i64;
    while !rest.is_empty() {
        let after = rest.trim_start_matches(|c: char| c.is_ascii_digit());
        let number: i64 = rest
            .strip_suffix(after)
            .and_then(|number| number.parse().ok())
            .ok_or(ParseTimeSpecError::Invalid)?;
        let after = after.trim_start();
        let next = after.trim_start_matches(|c: char| c.is_ascii_alphabetic());
        let unit = match after.strip_suffix(next).unwrap_or_default() {
            "ms" => 1,
            "s" | "sec" => SECOND_MS,
            "m" | "min" => MINUTE_MS,
            "h" => HOUR_MS,
            "d" => DAY_MS,
            "w" => 7 * DAY_MS,
            _ => return Err(ParseTimeSpecError::Invalid),
        };
        total = total.saturating_add(number.saturating_mul(unit));
        rest = next.trim_start();
    }
    if total == 0 { Err(ParseTimeSpecError::Invalid) } else { Ok(total) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::text::Rfc3339;

    #[test]
    fn printed_time_includes_its_whole_second() {
        let last = parse_time("2026-03-02T12:30:00.250Z").unwrap();
        for (text, expected) in [
            ("2026-03-02 09:00:05 UTC", "2026-03-02T09:00:05.999Z"),
            ("yesterday 09:00:05", "2026-03-01T09:00:05.999Z"),
            // The second of the last record is not past the end of the log.
            ("12:30:00", "2026-03-02T12:30:00.999Z"),
            ("12:30:01", "2026-03-01T12:30:01.999Z"),
            ("09:00", "2026-03-02T09:00:00Z"),
            ("09:00:05.000", "2026-03-02T09:00:05Z"),
            ("2026-03-02T09:00:05Z", "2026-03-02T09:00:05Z"),
        ] {
            let time = TimeSpec::parse_inclusive(text).unwrap().resolve(last, last);
            assert_eq!(Rfc3339(time).to_string(), expected, "{text}");
        }
    }

    #[test]
    fn relative_and_partial_times_resolve() {
        let time = |text: &str| parse_time(text).unwrap();
        let current = time("2026-03-02T09:00:00Z");
        let last = time("2026-03-02T12:30:00Z");
        for (text, expected) in [
            ("2026-01-01T00:00:00+01:00", "2025-12-31T23:00:00Z"),
            ("2026-01-01", "2026-01-01T00:00:00Z"),
            ("2026-01-01 14:00", "2026-01-01T14:00:00Z"),
            ("2026-01-01T14:00:05.25", "2026-01-01T14:00:05.250Z"),
            ("12:00", "2026-03-02T12:00:00Z"),
            // past the end of the log, so the day before
            ("14:00", "2026-03-01T14:00:00Z"),
            ("9:05", "2026-03-02T09:05:00Z"),
            ("yesterday 14:00", "2026-03-01T14:00:00Z"),
            ("2026-01-01 14:00:05 UTC", "2026-01-01T14:00:05Z"),
            ("01-05", "2026-01-05T00:00:00Z"),
            ("03-04 14:00:05", "2026-03-04T14:00:05Z"),
            ("12-31", "2025-12-31T00:00:00Z"),
            ("02-29", "2024-02-29T00:00:00Z"),
            ("fri 03:20", "2026-02-27T03:20:00Z"),
            ("Monday 03:20", "2026-03-02T03:20:00Z"),
            ("today", "2026-03-02T00:00:00Z"),
            ("-2h30m", "2026-03-02T06:30:00Z"),
            ("+90 s", "2026-03-02T09:01:30Z"),
        ] {
            let found = text
                .parse::<TimeSpec>()
                .map(|spec| Rfc3339(spec.resolve(current, last)).to_string());
            assert_eq!(found.as_deref(), Ok(expected), "{text}");
        }
        for text in [
            "",
            "x",
            "mon",
            "14",
            "02-30",
            "25:00",
            "2026-13-01",
            "-",
            "-2",
            "+2x",
            "12:00 noon",
            "日",
        ] {
            assert_eq!(text.parse::<TimeSpec>().err(), Some(ParseTimeSpecError::Invalid), "{text}");
        }
        let in_other_zone = "2026-01-01 14:00 CET".parse::<TimeSpec>();
        assert_eq!(in_other_zone.err(), Some(ParseTimeSpecError::OtherZone));
    }
}

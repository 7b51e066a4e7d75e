//! The times in a log, with their zone and their precision.

use crate::base::ids::Timestamp;
use crate::base::text::utc_timestamp;
use crate::server_log::compile;
use jiff::civil::DateTime;
use regex::Regex;
use std::sync::LazyLock;

pub(crate) const MINUTE_MS: i64 = 60_000;
pub(crate) const HOUR_MS: i64 = 60 * MINUTE_MS;

/// When an entry was logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogTime {
    /// What the entry says, read as if it were UTC.
    pub wall: Timestamp,
    /// Set if the entry or its prefix shows it.
    pub zone: Option<UtcOffset>,
    /// How much later it may have been: 999 in a layout with whole seconds.
    pub uncertainty_ms: i64,
}

/// How many milliseconds a time zone is ahead of UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct UtcOffset(pub i64);

impl LogTime {
    pub(super) fn from_utc(time: Timestamp) -> Self {
        Self { wall: time, zone: Some(UtcOffset(0)), uncertainty_ms: 0 }
    }

    /// Finds a time such as `2026-01-01 12:00:00,000` or `2026-01-01T12:00:00+01:00`.
    pub(super) fn find(text: &str) -> Option<Self> {
        static TIME: LazyLock<Regex> =
            LazyLock::new(|| compile(r"\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d"));
        Self::parse(&text.as_bytes()[TIME.find(text)?.start()..])
    }

    /// The same at the beginning of a text.
    // Not `parse_time`, which would take longer than everything else that is done for an entry.
    pub(super) fn parse(text: &[u8]) -> Option<Self> {
        let (time, mut rest) = text.split_first_chunk::<19>()?;
        let field = |start: usize| i8::try_from(parse_digits(&time[start..start + 2])?).ok();
        let year = i16::try_from(parse_digits(&time[..4])?).ok()?;
        let time = DateTime::new(year, field(5)?, field(8)?, field(11)?, field(14)?, field(17)?, 0);
        let mut millis = utc_timestamp(time.ok()?).0;

        let mut step_ms = 1000;
        if let [b'.' | b',', fraction @ ..] = rest {
            rest = fraction;
            while let [digit @ b'0'..=b'9', more @ ..] = rest {
                if step_ms > 1 {
                    step_ms /= 10;
                    millis += i64::from(digit - b'0') * step_ms;
                }
                rest = more;
            }
        }
        let zone = UtcOffset::parse(rest);
        Some(Self { wall: Timestamp(millis), zone, uncertainty_ms: step_ms - 1 })
    }

    /// Takes its zone from the time that a collector has put before the line.
    pub(super) fn with_zone_from(mut self, collected: Option<Self>) -> Self {
        if self.zone.is_none()
            && let Some(utc) = collected.and_then(Self::utc)
        {
            self.zone = UtcOffset::between(self.wall, utc);
        }
        self
    }

    /// The true time, if the zone is known.
    pub(super) fn utc(self) -> Option<Timestamp> {
        Some(self.zone?.to_utc(self.wall))
    }
}

/// A time such as `Jan 01 12:00:00`, which is only good enough to show the order of lines.
pub(super) struct SyslogTime {
    pub day: String,
    pub time_of_day: Timestamp,
}

impl SyslogTime {
    pub(super) fn parse(prefix: &str) -> Option<Self> {
        let (up_to_hour, _) = prefix.split_once(':')?;
        let (day, _) = up_to_hour.rsplit_once(' ')?;
        Some(Self { day: day.to_owned(), time_of_day: find_time_of_day(prefix)? })
    }
}

/// Finds a time such as `12:00:00.000`, and puts it on the first day of 1970.
pub(super) fn find_time_of_day(text: &str) -> Option<Timestamp> {
    static TIME: LazyLock<Regex> = LazyLock::new(|| compile(r"\b\d\d:\d\d:\d\d[.,\d]*"));
    let text = format!("1970-01-01 {}", TIME.find(text)?.as_str());
    Some(LogTime::parse(text.as_bytes())?.wall)
}

fn parse_digits(digits: &[u8]) -> Option<i64> {
    let mut number = 0;
    for digit in digits {
        number = number * 10 + i64::from(char::from(*digit).to_digit(10)?);
    }
    Some(number)
}

/// Whether both times are known, and the first is surely the earlier one.
pub(crate) fn is_before(one: Option<LogTime>, other: Option<LogTime>) -> bool {
    let Some((one, other)) = one.zip(other) else { return false };
    let (first, second) = one.utc().zip(other.utc()).unwrap_or((one.wall, other.wall));
    second.millis_since(first) > one.uncertainty_ms
}

impl UtcOffset {
    /// `Z`, `+01`, `+01:00` or `+0100` at the beginning of a text.
    fn parse(text: &[u8]) -> Option<Self> {
        let (sign, rest) = match text.split_first()? {
            (b'Z', _) => return Some(Self(0)),
            (b'+', rest) => (1, rest),
            (b'-', rest) => (-1, rest),
            _ => return None,
        };
        let (hours, rest) = rest.split_at_checked(2)?;
        let rest = rest.trim_prefix(b":");
        let minutes = rest.get(..2).and_then(parse_digits).unwrap_or(0);
        Some(Self(sign * (parse_digits(hours)? * HOUR_MS + minutes * MINUTE_MS)))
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

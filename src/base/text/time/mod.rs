//! Times as text. A timestamp from the log may be any 64-bit number.

pub(crate) mod spec;
pub(crate) mod zone;

use crate::base::ids::Timestamp;
use jiff::civil::DateTime;
use jiff::fmt::strtime::BrokenDownTime;
use jiff::tz::Offset;
use serde::{Serialize, Serializer};
use std::fmt;
use zone::{from_wall_clock, parse_offset, wall_clock, zone_label, zone_offset_ms};

pub(crate) const DAY_MS: i64 = 86_400_000;

/// A civil date and time of day. Every 64-bit number of milliseconds has one.
#[derive(Clone, Copy)]
struct CivilTime {
    year: i64,
    month: i64,
    day: i64,
    /// Milliseconds since midnight.
    millis_of_day: i64,
}

impl CivilTime {
    /// The proleptic Gregorian date.
    fn from_timestamp(timestamp: Timestamp) -> Self {
        // Java's years go much further than jiff's, but the calendar repeats every 400 years.
        const CYCLE_MS: i64 = 146_097 * DAY_MS;
        let cycles = timestamp.0.div_euclid(CYCLE_MS);
        let in_first_cycle = jiff::Timestamp::from_millisecond(timestamp.0.rem_euclid(CYCLE_MS));
        let date = Offset::UTC.to_datetime(in_first_cycle.unwrap_or_default());

        Self {
            year: cycles * 400 + i64::from(date.year()),
            month: date.month().into(),
            day: date.day().into(),
            millis_of_day: timestamp.0.rem_euclid(DAY_MS),
        }
    }
}

/// The moment at which clocks in UTC show `time`, rounded down to the millisecond.
pub(crate) fn utc_timestamp(time: DateTime) -> Timestamp {
    // `jiff::Timestamp` lacks the last day of the year 9999.
    const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);
    let since_epoch = time.duration_since(EPOCH);
    let millis = since_epoch.subsec_nanos().div_euclid(1_000_000);
    Timestamp(since_epoch.as_secs() * 1000 + i64::from(millis))
}

/// A time in RFC 3339, with milliseconds only if nonzero: `2026-01-01T00:00:03.250Z`. Outside the
/// years 0 to 9999 that RFC 3339 supports, prints the raw number: `253402300800000 ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rfc3339(pub Timestamp);

/// The one form of times in JSON and CSV: RFC 3339 in UTC, always with milliseconds. It is null
/// before 1970, and after the year 9999.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct JsonTime(pub Timestamp);

impl JsonTime {
    /// Formats into `text`; `None` where it is null.
    pub(crate) fn write_into(self, text: &mut [u8; 24]) -> Option<&str> {
        if self.0.0 < 0 {
            return None;
        }
        write_with_millis(self.0, text)?;
        std::str::from_utf8(text).ok()
    }
}

/// Empty where it is null.
impl fmt::Display for JsonTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.write_into(&mut [0; 24]).unwrap_or_default())
    }
}

impl Serialize for JsonTime {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.write_into(&mut [0; 24]).serialize(serializer)
    }
}

/// Serializes as RFC 3339, or as null for Kafka's "no timestamp" values (zero or negative).
impl Serialize for Timestamp {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            1.. => JsonTime(*self).serialize(serializer),
            _ => serializer.serialize_none(),
        }
    }
}

/// A human-readable time, in UTC unless another [`zone`] is active: `2026-01-01 14:00:00 UTC`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct HumanTime(pub Timestamp);

impl fmt::Display for HumanTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_date = Rfc3339(self.0).write_into(&mut [0; 24]).is_some();
        write!(f, "{}", BareTime(self.0))?;
        if is_date { write!(f, " {}", zone_label(self.0)) } else { Ok(()) }
    }
}

/// Like [`Rfc3339`], but in the active [`zone`]: `2026-01-01T01:00:03.250+01:00`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ZonedRfc3339(pub Timestamp);

impl fmt::Display for ZonedRfc3339 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let minutes = zone_offset_ms(self.0) / 60_000;
        if minutes != 0
            && let Some(text) = Rfc3339(wall_clock(self.0)).write_into(&mut [0; 24])
        {
            let sign = if minutes < 0 { '-' } else { '+' };
            let text = text.trim_end_matches('Z');
            return write!(f, "{text}{sign}{:02}:{:02}", minutes.abs() / 60, minutes.abs() % 60);
        }
        Rfc3339(self.0).fmt(f)
    }
}

/// Formats as `2026-01-01T00:00:03.000Z`; `None` outside the years 0 to 9999. Tables have millions
/// of times, and write! is ten times slower.
fn write_with_millis(time: Timestamp, text: &mut [u8; 24]) -> Option<()> {
    let CivilTime { year, month, day, millis_of_day } = CivilTime::from_timestamp(time);
    if !(0..=9999).contains(&year) {
        return None;
    }
    *text = *b"0000-00-00T00:00:00.000Z";
    let ms = millis_of_day % 1000;
    let second = millis_of_day / 1000;
    for (index, number) in [
        (0, year / 100),
        (2, year % 100),
        (5, month),
        (8, day),
        (11, second / 3600),
        (14, second / 60 % 60),
        (17, second % 60),
        (20, ms / 10),
    ] {
        text[index] += number as u8 / 10;
        text[index + 1] += number as u8 % 10;
    }
    text[22] += (ms % 10) as u8;
    Some(())
}

impl Rfc3339 {
    /// Formats into `text`; `None` outside the years 0 to 9999.
    fn write_into(self, text: &mut [u8; 24]) -> Option<&str> {
        write_with_millis(self.0, text)?;
        if self.0.0 % 1000 != 0 {
            return std::str::from_utf8(text).ok();
        }
        text[19] = b'Z';
        std::str::from_utf8(&text[..20]).ok()
    }
}

impl fmt::Display for Rfc3339 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.write_into(&mut [0; 24]) {
            Some(text) => f.write_str(text),
            None => write!(f, "{} ms", self.0),
        }
    }
}

/// A [`HumanTime`] without its zone, for axes and for lines under a heading that names the zone:
/// `2026-01-01 00:00:03`, or with `{:#}` only the time of day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BareTime(pub Timestamp);

impl fmt::Display for BareTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_shifted = zone_offset_ms(self.0) / 60_000 != 0 && WallTime::new(self.0).is_some();
        let time = Rfc3339(if is_shifted { wall_clock(self.0) } else { self.0 });
        let mut buffer = [0; 24];
        let Some(text) = time.write_into(&mut buffer) else { return time.fmt(f) };
        if !f.alternate() {
            f.write_str(&text[..10])?;
            f.write_str(" ")?;
        }
        f.write_str(&text[11..19])
    }
}

/// What calendars and clocks show in the active [`zone`], for whoever prints only a part of it.
#[derive(Clone, Copy)]
pub(crate) struct WallTime(CivilTime);

impl WallTime {
    /// `None` outside the years 0 to 9999.
    pub(crate) fn new(time: Timestamp) -> Option<Self> {
        let civil = CivilTime::from_timestamp(wall_clock(time));
        (0..=9999).contains(&civil.year).then_some(Self(civil))
    }

    pub(crate) fn is_in_year_of(self, other: Self) -> bool {
        self.0.year == other.0.year
    }

    pub(crate) fn is_on_day_of(self, other: Self) -> bool {
        self.is_in_year_of(other) && (self.0.month, self.0.day) == (other.0.month, other.0.day)
    }

    /// `2026-03-02`.
    pub(crate) fn date(self) -> String {
        format!("{:04}-{}", self.0.year, self.month_and_day())
    }

    /// `03-02`.
    pub(crate) fn month_and_day(self) -> String {
        format!("{:02}-{:02}", self.0.month, self.0.day)
    }

    /// `17:45:10`.
    pub(crate) fn clock(self) -> String {
        format!("{}:{:02}", self.hour_and_minute(), self.0.millis_of_day / 1000 % 60)
    }

    /// `17:45`.
    pub(crate) fn hour_and_minute(self) -> String {
        let minutes = self.0.millis_of_day / 60_000;
        format!("{:02}:{:02}", minutes / 60, minutes % 60)
    }
}

/// A time as Kafka's shell prints it, in Java's `ISO_ZONED_DATE_TIME`:
/// `2023-11-14T22:13:20.123Z[UTC]`, without the zeros at the end of a fraction.
// Kafka: ProvenanceNode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct JavaTime(pub Timestamp);

impl fmt::Display for JavaTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CivilTime { year, month, day, millis_of_day: time } = CivilTime::from_timestamp(self.0);
        let hour = time / 3_600_000;
        let minute = time / 60_000 % 60;
        let second = time / 1000 % 60;
        let sign = match year {
            ..0 => "-",
            0..=9999 => "",
            _ => "+",
        };
        write!(
            f,
            "{sign}{:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}",
            year.unsigned_abs()
        )?;
        let fraction = format!(".{:03}", time % 1000);
        write!(f, "{}Z[UTC]", fraction.trim_end_matches(['0', '.']))
    }
}

/// Parses RFC 3339, rounding down to the millisecond. The zone defaults to the active one and the
/// time of day to midnight.
pub(crate) fn parse_time(text: &str) -> Option<Timestamp> {
    // `%Y` would take 26-01-02 for the year 26.
    if text.find('-') != Some(4) {
        return None;
    }

    // Java adds the name of the zone after its offset, and log4j has a comma before the
    // milliseconds.
    let (bare, zone_name) = match text.strip_suffix(" UTC") {
        // A time that we printed can be pasted.
        Some(bare) => (bare, "UTC"),
        None => text.strip_suffix(']').and_then(|text| text.rsplit_once('[')).unwrap_or((text, "")),
    };
    let bare = bare.to_ascii_uppercase().replacen(' ', "T", 1).replacen(',', ".", 1);
    let (wall, offset) = split_wall_clock(&bare)?;

    match (offset.trim_start(), zone_name) {
        ("", "") => Some(from_wall_clock(wall)),
        ("", "UTC") | ("Z", _) => Some(wall),
        (offset, _) => {
            let seconds_ahead = parse_offset(offset)?.seconds();
            Some(Timestamp(wall.0 - i64::from(seconds_ahead) * 1000))
        }
    }
}

/// The date and time at the start of `text`, read as UTC, and the text after them.
fn split_wall_clock(text: &str) -> Option<(Timestamp, &str)> {
    for format in ["%Y-%m-%dT%H:%M:%S%.f", "%Y-%m-%dT%H:%M"] {
        if let Ok((fields, length)) = BrokenDownTime::parse_prefix(format, text) {
            let wall = fields.to_datetime().ok()?;
            return Some((utc_timestamp(wall), text.get(length..)?));
        }
    }

    let midnight = DateTime::strptime("%Y-%m-%d", text).ok()?;
    Some((utc_timestamp(midnight), ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The fixture was generated by Java. Its header has the program.
    #[test]
    fn java_time_matches_java() {
        let mut seen = 0;
        for line in include_str!("java-times.tsv").lines().filter(|l| !l.starts_with('#')) {
            let (ms, text) = line.split_once('\t').unwrap();
            assert_eq!(JavaTime(Timestamp(ms.parse().unwrap())).to_string(), text, "{ms}");
            seen += 1;
        }
        assert!(seen > 100, "{seen} lines");
    }

    #[test]
    fn rfc3339_matches_jiff() {
        let step = 86_399_997 * 31;
        // 0000-01-01T00:00:00Z to the last millisecond of 9999.
        for ms in (-62_167_219_200_000i64..253_402_300_800_000).step_by(step) {
            let time = jiff::Timestamp::from_millisecond(ms).unwrap();
            let text = format!("{time:.3}").replace(".000Z", "Z");
            assert_eq!(Rfc3339(Timestamp(ms)).to_string(), text);
            assert_eq!(parse_time(&text), Some(Timestamp(ms)));
        }
    }

    #[test]
    fn rfc3339_prints_out_of_range_years_as_millis() {
        for (ms, text) in [
            (1_767_225_603_250, "2026-01-01T00:00:03.250Z"),
            (1_767_225_600_000, "2026-01-01T00:00:00Z"),
            (-1, "1969-12-31T23:59:59.999Z"),
            (253_402_300_799_999, "9999-12-31T23:59:59.999Z"),
            (253_402_300_800_000, "253402300800000 ms"),
            (-62_167_219_200_001, "-62167219200001 ms"),
            (i64::MIN, "-9223372036854775808 ms"),
            (i64::MAX, "9223372036854775807 ms"),
        ] {
            assert_eq!(Rfc3339(Timestamp(ms)).to_string(), text);
        }
    }

    #[test]
    fn parses_offsets_and_floors_to_the_millisecond() {
        assert_eq!(parse_time("1970-01-01T01:00:00.5+01:00"), Some(Timestamp(500)));
        assert_eq!(parse_time("1970-01-01T00:00:00.0019Z"), Some(Timestamp(1)));
        assert_eq!(parse_time("1969-12-31T23:59:59.9999Z"), Some(Timestamp(-1)));
        assert_eq!(parse_time("1969-12-31T23:59:59.9981Z"), Some(Timestamp(-2)));
        assert_eq!(parse_time("2023-11-14T22:13:20.123Z[UTC]"), Some(Timestamp(1_700_000_000_123)));
        for (text, full) in [
            ("2026-01-01", "2026-01-01T00:00:00Z"),
            ("2026-01-01T14:00:05.25", "2026-01-01T14:00:05.250Z"),
            ("2026-01-01 14:00", "2026-01-01T14:00:00Z"),
            ("2026-1-5 9:00", "2026-01-05T09:00:00Z"),
            ("2026-01-01 14:00:00 +01", "2026-01-01T13:00:00Z"),
            ("2026-01-01 14:00:05,250", "2026-01-01T14:00:05.250Z"),
            ("2026-01-01t14:00-0130", "2026-01-01T15:30:00Z"),
            ("2026-01-01T14:00+01:00[Europe/Berlin]", "2026-01-01T13:00:00Z"),
            ("9999-12-31T23:59:59Z", "9999-12-31T23:59:59Z"),
        ] {
            assert_eq!(parse_time(text).map(|t| Rfc3339(t).to_string()), Some(full.to_owned()));
        }
        for bad in [
            "",
            "yesterday",
            "2026-13-01",
            "14:00",
            "2026-02-30T00:00:00Z",
            "1767225600000",
            "26-01-02",
        ] {
            assert!(parse_time(bad).is_none(), "{bad}");
        }
        assert!(parse_time("2026-01-01T14:00[Europe/Berlin]").is_none());
    }
}

//! Human-readable sizes, counts and durations.

use std::fmt::{self, Write as _};

/// A count with a comma between groups of three digits: `1,467,392`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Thousands(pub u64);

impl fmt::Display for Thousands {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let digits = self.0.to_string();
        let mut out = String::with_capacity(26);
        for (n, digit) in digits.chars().enumerate() {
            if n > 0 && (digits.len() - n).is_multiple_of(3) {
                out.push(',');
            }
            out.push(digit);
        }
        f.pad(&out)
    }
}

/// `1 record`, `4,096 records`: a count in a sentence.
pub(crate) fn counted(count: impl fmt::Display, singular: &str, plural: &str) -> String {
    let count = count.to_string();
    match count.parse() {
        Ok(1) => format!("1 {singular}"),
        Ok(number) => format!("{} {plural}", Thousands(number)),
        Err(_) => format!("{count} {plural}"),
    }
}

/// A number of bytes: `1.4 MiB`, or below 1024 `331 B`. `bytesize` can print `1024.0 KiB`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ByteSize(pub u64);

/// Parses a number with an optional unit, each 1024 times the one before: `512`, `1.5G`, `2GiB`.
pub(crate) fn parse_byte_size(text: &str) -> Result<u64, parse_size::Error> {
    parse_size::Config::new().with_binary().parse_size(text.trim_prefix('+'))
}

impl fmt::Display for ByteSize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = self.0;
        let mut size = bytes as f64;
        let mut unit = None;
        for next in ["KiB", "MiB", "GiB", "TiB", "PiB", "EiB"] {
            // With one decimal, 1023.95 and above would round to 1024.0.
            if size < if unit.is_none() { 1024.0 } else { 1023.95 } {
                break;
            }
            size /= 1024.0;
            unit = Some(next);
        }
        let Some(unit) = unit else {
            return write!(f, "{bytes} B");
        };
        write!(f, "{size:.1} {unit}")
    }
}

/// A duration in milliseconds, shown in its two largest units: `3d 4h`, `5m 6s`, `2s 250ms`. The
/// second unit is omitted if zero. Negative durations get a minus sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct HumanDuration(pub i64);

impl HumanDuration {
    /// An age, rounded up to a second: two clocks hardly agree more closely.
    pub(crate) fn in_seconds(millis: i64) -> Self {
        Self(millis.max(1).saturating_add(999) / 1000 * 1000)
    }
}

impl fmt::Display for HumanDuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const UNITS: [(u64, &str); 5] =
            [(86_400_000, "d"), (3_600_000, "h"), (60_000, "m"), (1000, "s"), (1, "ms")];
        if self.0 < 0 {
            f.write_char('-')?;
        }
        let millis = self.0.unsigned_abs();
        let mut units = UNITS.iter().skip_while(|(size, _)| millis < *size);
        let Some((size, name)) = units.next() else {
            return f.write_str("0ms");
        };
        write!(f, "{}{name}", millis / size)?;
        let remainder = millis % size;
        if let Some((size, name)) = units.next()
            && remainder >= *size
        {
            write!(f, " {}{name}", remainder / size)?;
        }
        Ok(())
    }
}

/// Whether this value of a config means no limit. For other keys, -1 leaves a choice to Kafka or to
/// the operating system.
// Kafka: UnifiedLog.deleteOldSegments, KafkaRaftLog.maybeClean, SocketServer's memory pool, the
// idle expiry of Selector, and RemoteIndexCache.
pub(crate) fn means_no_limit(key: &str, number: i64) -> bool {
    match key.trim_prefix("log.") {
        // -2 means the same as the whole retention.
        "local.retention.ms" | "local.retention.bytes" => number == -1,
        "retention.ms"
        | "retention.minutes"
        | "retention.hours"
        | "retention.bytes"
        | "metadata.max.retention.ms"
        | "metadata.max.retention.bytes"
        | "queued.max.request.bytes"
        | "connections.max.idle.ms"
        | "remote.log.index.file.cache.ttl.ms" => number < 0,
        _ => false,
    }
}

/// Formats a config value in the unit that its name implies: `7 days` for retention.ms, `1.0 GiB`
/// for segment.bytes. Returns `None` if that adds no information.
pub(crate) fn humanize_config_value(key: &str, number: &str) -> Option<String> {
    const UNITS: [(i64, &str, &str); 4] = [
        (86_400_000, "day", "days"),
        (3_600_000, "hour", "hours"),
        (60_000, "minute", "minutes"),
        (1000, "second", "seconds"),
    ];
    let number: i64 = number.trim().parse().ok()?;
    let is_time = key.ends_with(".ms");
    let is_size = key.ends_with("bytes") || key.ends_with("byte_rate");
    match number {
        -1 if means_no_limit(key, number) => Some("no limit".to_owned()),
        i64::MAX if is_time || is_size => Some("no limit".to_owned()),
        1000.. if is_time => {
            let exact_unit = UNITS.iter().find(|(size, ..)| number >= *size && number % size == 0);
            Some(exact_unit.map_or_else(
                || HumanDuration(number).to_string(),
                |(size, singular, plural)| counted(number / size, singular, plural),
            ))
        }
        1024.. if key.ends_with("byte_rate") => {
            Some(format!("{}/s", ByteSize(number.unsigned_abs())))
        }
        1024.. if is_size => Some(ByteSize(number.unsigned_abs()).to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_grouped() {
        for (n, text) in [
            (0, "0"),
            (999, "999"),
            (1000, "1,000"),
            (1_467_392, "1,467,392"),
            (u64::MAX, "18,446,744,073,709,551,615"),
        ] {
            assert_eq!(Thousands(n).to_string(), text);
        }
        assert_eq!(format!("{:>6}", Thousands(1000)), " 1,000");
    }

    #[test]
    fn counts_agree_with_their_noun() {
        assert_eq!(counted(1, "topic", "topics"), "1 topic");
        assert_eq!(counted(1212, "topic", "topics"), "1,212 topics");
        assert_eq!(counted(Thousands(1212), "topic", "topics"), "1,212 topics");
    }

    #[test]
    fn sizes_have_one_decimal() {
        for (n, text) in [
            (0, "0 B"),
            (1, "1 B"),
            (1023, "1023 B"),
            (1024, "1.0 KiB"),
            (1_467_392, "1.4 MiB"),
            (1_048_575, "1.0 MiB"),
            (u64::MAX, "16.0 EiB"),
        ] {
            assert_eq!(ByteSize(n).to_string(), text);
        }
    }

    #[test]
    fn config_values_are_formatted_in_their_unit() {
        for (key, number, text) in [
            ("retention.ms", "604800000", Some("7 days")),
            ("retention.ms", "3600000", Some("1 hour")),
            ("retention.ms", "-1", Some("no limit")),
            ("retention.ms", "500", None),
            ("segment.ms", "90061001", Some("1d 1h")),
            ("segment.bytes", "1073741824", Some("1.0 GiB")),
            ("producer_byte_rate", "2097152", Some("2.0 MiB/s")),
            ("min.insync.replicas", "2000", None),
            ("cleanup.policy", "compact", None),
        ] {
            assert_eq!(humanize_config_value(key, number).as_deref(), text, "{key}={number}");
        }
    }

    #[test]
    fn durations_keep_two_units() {
        for (ms, text) in [
            (0, "0ms"),
            (250, "250ms"),
            (2250, "2s 250ms"),
            (60_000, "1m"),
            (3_600_001, "1h"),
            (3 * 86_400_000 + 4 * 3_600_000 + 59_999, "3d 4h"),
            (-5000, "-5s"),
            (i64::MIN, "-106751991167d 7h"),
        ] {
            assert_eq!(HumanDuration(ms).to_string(), text);
        }
    }
}

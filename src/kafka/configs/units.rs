//! The units in which the keys of configs end, as Kafka and as people spell them.

/// A unit of time or of size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unit {
    /// So many milliseconds.
    Time(i64),
    /// So many bytes.
    Size(i64),
}

impl Unit {
    /// Sizes are powers of 1024, like Kafka's defaults. `m` and `s` are not units here, since they
    /// could be `ms` with a typo.
    pub(super) fn parse(word: &str) -> Option<Self> {
        Some(match word {
            "ms" | "msec" | "msecs" | "millis" | "milliseconds" => Self::Time(1),
            "sec" | "secs" | "second" | "seconds" => Self::Time(1000),
            "min" | "mins" | "minute" | "minutes" => Self::Time(60_000),
            "h" | "hr" | "hrs" | "hour" | "hours" => Self::Time(3_600_000),
            "d" | "day" | "days" => Self::Time(86_400_000),
            "week" | "weeks" => Self::Time(604_800_000),
            "byte" | "bytes" | "size" => Self::Size(1),
            "kb" | "kib" | "kbytes" | "kilobytes" => Self::Size(1 << 10),
            "mb" | "mib" | "mbytes" | "megabytes" => Self::Size(1 << 20),
            "gb" | "gib" | "gbytes" | "gigabytes" => Self::Size(1 << 30),
            "tb" | "tib" | "tbytes" | "terabytes" => Self::Size(1 << 40),
            _ => return None,
        })
    }

    /// The last words of Kafka's keys that measure the same thing.
    pub(super) fn names_in_kafka(self) -> &'static [&'static str] {
        match self {
            Self::Time(_) => &["ms", "millis", "seconds", "secs", "minutes", "hours"],
            Self::Size(_) => &["bytes"],
        }
    }

    /// The same amount in another unit, if that is a whole number. A negative one stands for no
    /// limit or the like, and stays as it is.
    pub(super) fn convert(self, amount: i64, target: Self) -> Option<i64> {
        let ((Self::Time(from), Self::Time(to)) | (Self::Size(from), Self::Size(to))) =
            (self, target)
        else {
            return None;
        };
        if amount < 0 {
            return Some(amount);
        }

        let total = amount.checked_mul(from)?;
        (total % to == 0).then_some(total / to)
    }
}

/// A key without the unit in which it ends, and that unit. The whole key if it has none.
pub(super) fn split_unit(key: &str) -> (&str, Option<Unit>) {
    match key.rsplit_once('.').map(|(stem, word)| (stem, Unit::parse(word))) {
        Some((stem, Some(unit))) => (stem, Some(unit)),
        _ => (key, None),
    }
}

//! How long something lasted, how exactly the records show that, and how it reads.

use crate::base::text::{DAY_MS, HumanDuration};
use std::fmt;

const SECOND_MS: i64 = 1_000;
const MINUTE_MS: i64 = 60 * SECOND_MS;
const HOUR_MS: i64 = 60 * MINUTE_MS;

/// How long something lasted. It is exact unless one of its flags is set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Elapsed {
    /// Whether it had not ended when the log ends.
    pub is_ongoing: bool,
    /// The milliseconds that are on record.
    pub ms: i64,
    /// Whether it had not ended where a gap in the records begins.
    pub ends_at_gap: bool,
    /// Whether it may be older than its first record, as is a failure that a timeout revealed.
    pub may_begin_earlier: bool,
}

impl Elapsed {
    pub(crate) fn ended(ms: i64) -> Self {
        Self { ms, ..Self::default() }
    }

    pub(crate) fn until_gap(ms: i64) -> Self {
        Self { ends_at_gap: true, ..Self::ended(ms) }
    }

    /// Whether the records end before it does, at the end of the log or at a gap.
    pub(crate) fn is_unfinished(self) -> bool {
        self.is_ongoing || self.ends_at_gap
    }

    /// Whether it may have lasted longer than `ms`.
    pub(crate) fn is_lower_bound(self) -> bool {
        self.is_unfinished() || self.may_begin_earlier
    }

    pub(crate) fn plus(self, other: Self) -> Self {
        self.combine(other, self.ms.saturating_add(other.ms))
    }

    /// A figure that is derived from two durations has the doubts of both.
    fn combine(self, other: Self, ms: i64) -> Self {
        Self {
            ms,
            is_ongoing: self.is_ongoing || other.is_ongoing,
            ends_at_gap: self.ends_at_gap || other.ends_at_gap,
            may_begin_earlier: self.may_begin_earlier || other.may_begin_earlier,
        }
    }
}

/// How long something lasted for one object or for several.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Durations {
    /// It is a lower bound if any is.
    pub(crate) longest: Elapsed,
    /// Whether that is true of each object, to the second.
    pub(super) are_alike: bool,
}

impl From<Elapsed> for Durations {
    fn from(longest: Elapsed) -> Self {
        Self { longest, are_alike: true }
    }
}

impl Durations {
    pub(super) fn merge(self, other: Self) -> Self {
        let are_alike = self.are_alike
            && other.are_alike
            && self.longest.is_ongoing == other.longest.is_ongoing
            && self.longest.ms / SECOND_MS == other.longest.ms / SECOND_MS;
        let ms = self.longest.ms.max(other.longest.ms);
        Self { longest: self.longest.combine(other.longest, ms), are_alike }
    }

    /// Any time from none to `ms`.
    pub(super) fn up_to(ms: i64) -> Self {
        Self { longest: Elapsed::ended(ms), are_alike: false }
    }

    /// Completes a statement: `9 partitions go offline, the longest for at least 2h`.
    pub(crate) fn after(self, statement: &str) -> String {
        let comma = if self.names_the_longest() { "," } else { "" };
        format!("{statement}{comma} {self}")
    }

    /// "Up to" would turn a lower bound into an upper one.
    fn names_the_longest(self) -> bool {
        !self.are_alike && self.longest.is_lower_bound() && self.longest.ms >= SECOND_MS
    }
}

/// `for 6m`, `for up to 6m`, `for 48m so far`, `for at least 12s` or `the longest for at least 2h`.
/// With `{:#}`, the short form: `6m`, `up to 6m`, `≥ 12s` or `longest ≥ 2h`.
impl fmt::Display for Durations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Elapsed { ms, is_ongoing, ends_at_gap, may_begin_earlier } = self.longest;
        let span = round_down(ms);
        if !self.longest.is_lower_bound() {
            if !f.alternate() {
                f.write_str("for ")?;
            }
            if self.are_alike {
                return write!(f, "{span}");
            }
            return write!(f, "up to {}", round_up(ms));
        }

        if f.alternate() {
            let longest = if self.names_the_longest() { "longest " } else { "" };
            return write!(f, "{longest}≥ {span}");
        }

        if ms < SECOND_MS && is_ongoing {
            return f.write_str("as of the last record");
        }
        if ms == 0 || (ms < SECOND_MS && ends_at_gap) {
            return f.write_str("for an unknown time");
        }
        let longest = if self.names_the_longest() { "the longest " } else { "" };
        let at_least = if may_begin_earlier || ends_at_gap { "at least " } else { "" };
        let so_far = if is_ongoing { " so far" } else { "" };
        write!(f, "{longest}for {at_least}{span}{so_far}")
    }
}

impl fmt::Display for Elapsed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Durations::from(*self).fmt(f)
    }
}

/// The smallest unit that is shown of a duration.
fn precision_ms(ms: i64) -> i64 {
    match ms {
        ..SECOND_MS => 1,
        SECOND_MS..HOUR_MS => SECOND_MS,
        HOUR_MS..DAY_MS => MINUTE_MS,
        DAY_MS.. => HOUR_MS,
    }
}

fn round_down(ms: i64) -> HumanDuration {
    HumanDuration(ms - ms % precision_ms(ms))
}

fn round_up(ms: i64) -> HumanDuration {
    round_down(ms.saturating_add(precision_ms(ms) - 1))
}

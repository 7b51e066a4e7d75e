//! How long something lasted for several objects.

use super::Elapsed;

/// The range of several durations, so that a text can be true of each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Durations {
    /// It is a lower bound only if all are.
    pub(super) shortest: Elapsed,
    /// It is a lower bound if any is.
    pub(super) longest: Elapsed,
}

impl From<Elapsed> for Durations {
    fn from(elapsed: Elapsed) -> Self {
        Self { shortest: elapsed, longest: elapsed }
    }
}

impl Durations {
    pub(super) fn add(&mut self, other: Self) {
        self.shortest.ms = self.shortest.ms.min(other.shortest.ms);
        self.shortest.is_ongoing &= other.shortest.is_ongoing;
        self.shortest.ends_at_gap &= other.shortest.ends_at_gap;
        self.longest.ms = self.longest.ms.max(other.longest.ms);
        self.longest.is_ongoing |= other.longest.is_ongoing;
        self.longest.ends_at_gap |= other.longest.ends_at_gap;
    }

    /// Whether one figure is true of all, to the second.
    pub(crate) fn are_alike(self) -> bool {
        self.shortest.is_ongoing == self.longest.is_ongoing
            && self.shortest.ends_at_gap == self.longest.ends_at_gap
            && self.shortest.ms / 1000 == self.longest.ms / 1000
    }
}

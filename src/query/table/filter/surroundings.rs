//! What a condition refers to, apart from its columns.

use crate::base::ids::Timestamp;

/// What only the caller of the parser knows.
#[derive(Clone, Copy)]
pub(crate) struct Surroundings<'a> {
    pub clock: Clock<'a>,
    /// The values of the column `code`, most of which belong to the rules of the audit.
    pub problem_codes: fn() -> Vec<&'static str>,
}

/// What relative times count from.
#[derive(Clone, Copy)]
pub(crate) enum Clock<'a> {
    /// The time of the last record, if there is one. It is read only for a relative time.
    LastRecord(&'a dyn Fn() -> Option<Timestamp>),
    /// The text is only checked while it is typed, so a relative time is left out of the result.
    NotRead,
}

impl Surroundings<'_> {
    /// Refuses relative times, and accepts any problem code.
    pub(crate) const NONE: Self =
        Self { clock: Clock::LastRecord(&|| None), problem_codes: Vec::new };
}

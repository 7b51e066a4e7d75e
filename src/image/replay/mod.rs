//! One pass over a log: decodes its records, applies them to an image and collects problems.

pub(crate) mod decoded;
pub(crate) mod observer;
pub(crate) mod parallel;
pub(crate) mod reader;
pub(crate) mod state;
pub(crate) mod tally;
pub(crate) mod transactions;
pub(crate) mod unapplied;

//! Table views of a state: the objects of one kind, with filtering and sorting. This module prints
//! nothing.
//!
//! A row is a 4-byte index and values are read on demand, so a table of two million partitions is
//! cheap to create.

mod filter;
mod rows;
mod select;
mod value_order;

pub use filter::Filter;
pub(crate) use filter::{FilterError, quote_value};
pub(crate) use rows::RowIndex;
pub use rows::Table;
pub use select::select;
pub(crate) use select::{MatchCounts, count_by_field, count_matches, sort};

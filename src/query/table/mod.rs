//! The query engine of `list`, `history`, `diff` and the browser: conditions, sorting and totals
//! for typed rows. This module prints nothing.
//!
//! A `Query` is checked against a `Schema`, and reads each `Row` only in the columns that it
//! uses. Rows come from one of two places. A [`Table`] has the objects of one kind in a state; its
//! rows are 4-byte indexes, which are selected and sorted in parallel. Any other rows are pushed
//! into an `Evaluation` one at a time.

mod evaluation;
mod filter;
mod query;
mod row;
mod rows;
mod schema;
mod select;
mod totals;
mod value_order;

pub(crate) use evaluation::{Evaluation, Output};
pub use filter::Filter;
pub(crate) use filter::{Clock, Match, Surroundings, quote_value};
pub(crate) use query::{Query, QueryError, QueryText};
pub(crate) use row::{Period, Row};
pub(crate) use rows::RowIndex;
pub use rows::Table;
pub(crate) use schema::Schema;
pub use select::select;
pub(crate) use select::{MatchCounts, count_matches, distinct_values, sort, tally};
pub(crate) use totals::{Cell, Grouping, Precision, ResultColumn, Totals};

//! The overview of a cluster from its metadata copies: the data and pages of `info` and `compare`.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod batches;
mod cluster;
mod comparison;
mod copies;
mod details;
mod growth;
mod incomplete;
mod page;
mod quorum;
mod report;
mod subject;
mod tally;

pub(crate) use comparison::{
    ClusterReport, Comparison, CopyReport, SnapshotsReport, namesakes, page as comparison_page,
};
pub(crate) use copies::{Copy, Kin, complete, part, sort};
pub(crate) use details::details;
pub(crate) use growth::{FlappingReport, GrowthReport};
pub(crate) use incomplete::Incomplete;
pub(crate) use page::{Extras, page};
pub(crate) use report::Report;
pub(crate) use subject::Subject;

//! `recover` and `apply`: a plan that brings a cluster back, and carrying it out on one node.

pub(crate) mod apply;
pub(crate) mod recover;

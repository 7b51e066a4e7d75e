//! The tree and the tables.

pub(crate) mod kafka_tree;

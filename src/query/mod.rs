//! Views of a state that can be browsed and searched: the tree and the tables.

pub mod table;
pub mod tree;

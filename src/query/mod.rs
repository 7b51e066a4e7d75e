//! The tree and the tables: views of a state that can be browsed and searched.

pub mod table;
pub mod tree;

//! What every other module needs: ids, byte cursors, text, errors and problems.

pub mod bytes;
pub mod error;
pub mod ids;
pub mod offset_set;
pub mod problem;
pub(crate) mod sort;
pub mod text;

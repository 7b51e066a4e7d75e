//! Foundations that every other module uses: IDs, byte cursors, text formatting, errors and
//! problems.

pub(crate) mod answer;
pub(crate) mod broker_map;
pub mod bytes;
pub(crate) mod caveat;
pub mod error;
pub mod ids;
pub(crate) mod lazy;
pub(crate) mod messages;
pub mod offset_set;
pub mod problem;
pub(crate) mod side_by_side;
pub(crate) mod sort;
pub mod text;
pub(crate) mod zeros;

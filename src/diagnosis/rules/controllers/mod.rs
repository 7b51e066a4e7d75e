//! Controller registrations: stale ones, and decommissioned ones.

pub(crate) mod decommissioned_controller;
pub(crate) mod decommissioned_leader;
pub(crate) mod decommissioned_static_voter;
pub(crate) mod decommissioned_voter;
pub(crate) mod joining_controller;
pub(crate) mod open_ranges;
pub(crate) mod returned_controller;
pub(crate) mod stale_controller;

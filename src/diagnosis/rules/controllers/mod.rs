//! Controller registrations: stale ones, and decommissioned ones.

pub(crate) mod decommissioned_controller;
pub(crate) mod decommissioned_leader;
pub(crate) mod decommissioned_no_ranges;
pub(crate) mod decommissioned_static_voter;
pub(crate) mod decommissioned_twice;
pub(crate) mod decommissioned_while_leading;
pub(crate) mod early_decommission;
pub(crate) mod joining_controller;
pub(crate) mod open_ranges;
pub(crate) mod removable_controller;
pub(crate) mod returned_controller;
pub(crate) mod stale_controller;
pub(crate) mod unknown_controller_tag;

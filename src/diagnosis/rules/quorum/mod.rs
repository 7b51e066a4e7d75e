//! Elections: a quorum that has no active controller, or cannot keep one.

pub(crate) mod failed_elections;
pub(crate) mod failed_starts;
pub(crate) mod frequent_elections;
pub(crate) mod leader_without_vote;
pub(crate) mod lost_majority;
pub(crate) mod nobody_registered;
pub(crate) mod silent_quorum;
pub(crate) mod unfollowed_leader;

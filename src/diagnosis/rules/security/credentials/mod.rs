//! SCRAM credentials and delegation tokens.

pub(crate) mod invalid_scram;
pub(crate) mod missing_bootstrap_user;
pub(crate) mod missing_inter_broker_user;
pub(crate) mod token_expired_at_creation;

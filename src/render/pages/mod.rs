//! The pages that the command line and the browser both show.

pub(crate) mod access;
pub(crate) mod change;
pub(crate) mod details;
pub(crate) mod info;
pub(crate) mod info_verbose;
pub(crate) mod maintenance;
pub(crate) mod plan;
pub(crate) mod problem;
pub(crate) mod recovery;
pub(crate) mod server_log;
pub(crate) mod verify;

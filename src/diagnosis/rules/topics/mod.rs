//! Topic names and internal topics.

pub(crate) mod grown_coordinator_topic;
pub(crate) mod no_offsets_topic;
pub(crate) mod reserved_topic;
pub(crate) mod topic_name_collision;
pub(crate) mod unreplicated_offsets;

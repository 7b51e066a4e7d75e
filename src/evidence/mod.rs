//! Finds every node under the given paths, groups the nodes into clusters, and compares their logs.
//!
//! This is the first stage of a diagnosis. It collects facts and gives no advice. The result
//! depends only on which files are found, not on whether they come as one directory, several paths
//! or an archive.

mod bundle_manifest;
mod cluster_membership;
mod collect;
mod copies;
mod disk_age;
mod divergence;
mod incomplete_state;
pub mod inventory;
pub mod log_dirs;
mod node;
pub mod partition_assessment;
mod running;
pub mod series;
pub mod snapshots_and_epochs;

pub(crate) use bundle_manifest::{Manifest, PackedDoubt, open_unless_damaged_bundle, sha256_hex};
pub use cluster_membership::{ClusterRelation, IdCollision};
pub(crate) use collect::config_gaps::find_missing_keys;
pub(crate) use collect::configs::{has_node_configs, has_registered_address, is_addressed_like};
pub(crate) use collect::denied::find_denied_partitions;
pub use collect::described::parse_described_configs;
pub(crate) use collect::described::{
    add_section, combine_configs, format_described_configs, load_described_configs, select_sections,
};
pub(crate) use collect::disks::is_packed_twice;
pub(crate) use collect::is_archive_in_log_dir;
pub(crate) use collect::places::{Fit, Place, path_names};
pub use collect::unflushed::UncheckedData;
pub(crate) use collect::unflushed::can_check_unflushed_segments;
pub use collect::{Evidence, collect};
pub(crate) use copies::Voters;
pub(crate) use copies::choices::{ambiguous_copies_error, retain_clusters_with_records};
pub(crate) use copies::copy_identity::CopyIdentity;
pub(crate) use copies::new_voter_list::NewVoterList;
pub(crate) use copies::node_names::strip_common_prefix;
pub(crate) use copies::opener::{CopyCache, LogOpener};
pub(crate) use copies::profile::NodeProfile;
pub use copies::{Cluster, CommitProof, LogLineage};
pub(crate) use divergence::altered::find_altered_records;
pub use divergence::fork::{Fork, ForkKind};
pub use divergence::overlap::overlap;
pub use divergence::snapshot_mismatch::compare_snapshots;
pub(crate) use incomplete_state::{IncompleteState, describe_lost_records};
pub(crate) use node::{LogEnd, normalize_cluster_id, state_changing_records};
pub use node::{Node, NodeIndex, RunState};
pub use partition_assessment::assumption::{Assumed, Assumption, Support};
pub(crate) use partition_assessment::replaced_replicas::PartitionsInPaths;
pub use partition_assessment::replaced_replicas::ReplicaContents;
pub use running::Sighting;
pub(crate) use running::reread_mismatches;

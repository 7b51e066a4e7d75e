//! What is on the disks: every node in the given paths, grouped into clusters, and how their logs relate.
//!
//! This is the first stage of a diagnosis. It states facts and gives no advice. The result depends only on the files
//! that are found, not on whether they arrive as one directory, as several paths or in an archive.

mod bundle_manifest;
pub mod checks;
mod cluster;
mod cluster_membership;
mod collect;
mod copy_identity;
mod damaged_header;
mod fork;
mod incomplete_state;
pub mod log_dirs;
mod node;
mod node_names;
mod overlap;
mod snapshot_mismatch;

pub(crate) use bundle_manifest::{Manifest, sha256};
pub use cluster::{Cluster, CommitProof};
pub(crate) use cluster::{LogLineage, Voters};
pub use cluster_membership::ClusterRelation;
pub(crate) use cluster_membership::IdCollision;
pub use collect::{Evidence, collect};
pub(crate) use copy_identity::CopyIdentity;
pub(crate) use fork::Fork;
pub use fork::ForkKind;
pub(crate) use incomplete_state::IncompleteState;
pub(crate) use node::{LogEnd, normalize_cluster_id, state_changing_records};
pub use node::{Node, NodeIndex};
pub(crate) use node_names::short_path;
pub(crate) use overlap::first_difference;
pub use overlap::overlap;
pub use snapshot_mismatch::compare_snapshots;

//! What is on the disks: every node in the given paths, grouped into clusters, and how their logs relate.
//!
//! This is the first stage of a diagnosis. It states facts and gives no advice. The result depends only on the files
//! that are found, not on whether they arrive as one directory, as several paths or in an archive.

pub mod checks;
mod cluster;
mod collect;
mod damaged_header;
mod fork;
mod grouping;
mod incomplete;
pub mod log_dirs;
mod names;
mod node;
mod overlap;
mod snapshots;
mod subject;

pub use cluster::{Cluster, CommitProof, History, NodeRef, Voters};
pub use collect::{Evidence, collect};
pub use fork::{Fork, ForkKind};
pub use grouping::{IdCollision, Relation};
pub use incomplete::IncompleteState;
pub use names::short_path;
pub use node::{LogEnd, Node, state_changes};
pub use overlap::{Overlap, RecordDifference, first_difference, overlap};
pub use snapshots::{SnapshotMismatch, compare_snapshots};
pub use subject::Subject;

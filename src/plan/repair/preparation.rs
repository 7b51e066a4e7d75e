//! What the operator has to do before a repair, because it is not for a program to decide.
//!
//! The repair is chosen as if that had been done. So `audit` can offer it, with these steps first,
//! while `recover` refuses until they are taken.

use super::{Reason, Refusal};
use crate::base::text::serialize_path;
use crate::plan::describe::path_names::PathNames;
use serde::Serialize;
use std::path::PathBuf;

/// A change to a node's files that loses nothing, and without which `recover` refuses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case", rename_all_fields = "camelCase")]
pub enum Preparation {
    /// Create a log directory that does not exist. Only a person knows whether its disk is lost, or
    /// merely not mounted.
    CreateLogDir {
        /// The `node.id` of the node that is configured with it.
        node_id: i32,
        /// The directory.
        #[serde(serialize_with = "serialize_path")]
        path: PathBuf,
    },
    /// Move an entry at which Kafka would stop out of its log directory. A repair moves only what
    /// Kafka has named, since anything else may be somebody's only backup.
    MoveAway {
        /// The `node.id` of the broker that has it.
        node_id: i32,
        /// The file or directory.
        #[serde(serialize_with = "serialize_path")]
        path: PathBuf,
    },
}

impl Preparation {
    pub(super) fn to_refusal(&self) -> Refusal {
        match self {
            Self::CreateLogDir { node_id, path } => {
                let message =
                    format!("log directory {} of node {node_id} does not exist", path.display());
                let hint = "mount its disk. If the disk is lost, create an empty directory, or \
                     remove it from log.dirs. For a node that will never return, use --lost-node \
                     ID";
                Reason::MissingNodeOrDisk.refuse(message, hint)
            }
            Self::MoveAway { node_id, path } => {
                let message =
                    format!("broker {node_id} would fail to start because of {}", path.display());
                let hint = "move it out of the log directory, and create a new plan";
                Reason::WouldNotStart.refuse(message, hint)
            }
        }
    }

    /// An instruction without a capital or a full stop.
    pub(in crate::plan) fn describe(&self, names: &PathNames<'_>) -> String {
        match self {
            Self::CreateLogDir { path, .. } => {
                format!("create {} as an empty directory", names.with_node(path))
            }
            Self::MoveAway { path, .. } => format!(
                "move {} out of the log directory unless it is a partition's only copy",
                names.with_node(path)
            ),
        }
    }
}

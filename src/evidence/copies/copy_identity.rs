//! What an answer is about: the same in the JSON of every command.

use crate::base::ids::{Epoch, NodeId, Offset, Timestamp, Uuid};
use crate::evidence::incomplete_state::IncompleteState;
use crate::image::State;
use serde::Serialize;

/// Whose copy of the metadata it is, and up to where it was read.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct CopyIdentity {
    /// The metadata directory, or the file.
    pub path: String,
    /// From meta.properties, like the next two fields.
    pub cluster_id: Option<String>,
    pub node_id: Option<NodeId>,
    pub directory_id: Option<Uuid>,
    /// The last record in the state, null when there is none.
    pub offset: Offset,
    pub epoch: Option<Epoch>,
    pub time: Timestamp,
    /// Records of a newer Kafka that could not be applied: this is not the state of the cluster.
    /// Absent when there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incomplete: Option<IncompleteState>,
}

impl CopyIdentity {
    pub(crate) fn new(state: &State) -> Self {
        let log = state.image().log();
        let provenance = state.image().provenance();
        let meta = log.side_files().meta_properties.as_ref();
        Self {
            path: log.dir().unwrap_or(log.path()).to_string_lossy().into_owned(),
            cluster_id: meta.and_then(|meta| meta.cluster_id.clone()),
            node_id: meta.and_then(|meta| meta.node_id),
            directory_id: meta.and_then(|meta| meta.directory_id),
            offset: provenance.offset,
            epoch: provenance.epoch.known(),
            time: provenance.time,
            incomplete: IncompleteState::from_state(state),
        }
    }
}

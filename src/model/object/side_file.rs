//! The small files beside a log, as objects.

use crate::base::text::named;
use crate::log::SideFiles;
use crate::model::Fields;
use std::path::Path;

named! {
    /// A small file beside segments and snapshots.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
    pub enum SideFile {
        /// The offset at which each leader epoch begins.
        LeaderEpochs = "leader-epoch-checkpoint",
        /// The ids of the node, its cluster and its directory.
        MetaProperties = "meta.properties",
        /// The topic id of the metadata log.
        PartitionMetadata = "partition.metadata",
        /// The last election that the node knows.
        QuorumState = "quorum-state",
    }
}

impl SideFile {
    /// The file's path and contents, or `None` if it was not found.
    pub(crate) fn fields(self, files: &SideFiles) -> Option<Fields> {
        let with_path = |path: &Path| Fields::new().with("path", path.to_string_lossy());
        Some(match self {
            Self::MetaProperties => {
                let file = files.meta_properties.as_ref()?;
                with_path(&file.path)
                    .with("version", file.version)
                    .with("nodeId", file.node_id)
                    .with("clusterId", file.cluster_id.as_deref())
                    .with("directoryId", file.directory_id)
            }
            Self::QuorumState => {
                let file = files.quorum_state.as_ref()?;
                with_path(&file.path)
                    .with("dataVersion", file.data_version)
                    .with("leaderId", file.leader_id)
                    .with("leaderEpoch", file.leader_epoch)
                    .with("votedId", file.voted_id)
                    .with("votedDirectoryId", file.voted_directory_id)
                    .with("currentVoters", file.current_voters.clone())
            }
            Self::LeaderEpochs => {
                let file = files.leader_epochs.as_ref()?;
                let row = |&(epoch, start): &(_, _)| {
                    Fields::new().with("epoch", epoch).with("startOffset", start)
                };
                with_path(&file.path)
                    .with("epochs", file.entries.iter().map(row).collect::<Vec<_>>())
            }
            Self::PartitionMetadata => {
                let file = files.partition_metadata.as_ref()?;
                with_path(&file.path).with("version", file.version).with("topicId", file.topic_id)
            }
        })
    }
}

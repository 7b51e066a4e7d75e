use super::orphan_directory::{RENAMES_TO_STRAY, SAVE_PARTITION_DIR, STRAY_BEHAVIOR};
use crate::diagnosis::findings::framework::*;
use crate::log::file_name;
use crate::predict::partition_dirs::DirClass;

/// The directory of a partition without its `partition.metadata`.
#[derive(Clone, Debug, PartialEq)]
pub struct NoTopicId {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// The ID of the topic with its name, if there is one.
    pub likely_id: Option<Uuid>,
}

impl NoTopicId {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, found: &DirFacts<'_>) -> Option<Self> {
        // A directory without a segment has no data to keep. Its replica is short of messages.
        if found.classification.class != DirClass::NoTopicId || !found.dir.has_segment() {
            return None;
        }
        let likely_id = found.classification.expected_topic_or_dir_id;
        Some(Self { node: facts.index, path: found.path(), likely_id })
    }
}

impl Report for NoTopicId {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::NoTopicId,
        help(
            "The partition.metadata file was deleted, or left out of the copy.",
            RENAMES_TO_STRAY,
            SAVE_PARTITION_DIR,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let mut summary = format!("{} has no partition.metadata", file_name(&self.path));
        let mut fixes = Vec::new();
        if let Some(id) = self.likely_id {
            summary += &format!(" (its topic ID is probably {id})");
            fixes.push(Fix::edit_files(format!(
                "to keep its data, copy partition.metadata from another replica of this topic (ID \
                 {id}) before starting the broker"
            )));
        }
        let problem = Problem::new(Code::NoTopicId, Location::file(&*self.path), summary)
            .identified_by((self.path.file_name(), self.likely_id));
        Problem { fixes, ..problem.kafka_behavior(STRAY_BEHAVIOR) }
    }
}

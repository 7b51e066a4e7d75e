use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::LogDir;
use crate::kafka::levels;

/// A log directory without a directory.id, at a metadata.version that has them.
#[derive(Clone, Debug, PartialEq)]
pub struct NoDirectoryId {
    /// The node that has it.
    pub node: NodeIndex,
    /// Its `meta.properties`.
    pub path: PathBuf,
}

impl NoDirectoryId {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, disk: &LogDir) -> Option<Self> {
        let level = facts.image().and_then(|image| image.features().metadata_version());
        let needs_id = level.is_none_or(|(level, _)| level >= levels::DIRECTORY_ASSIGNMENT);
        if disk.properties()?.directory_id.is_some() || !needs_id {
            return None;
        }
        Some(Self { node: facts.index, path: disk.path.join("meta.properties") })
    }
}

impl Report for NoDirectoryId {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::NoDirectoryId,
        help(
            "The directory was formatted by a release before 3.7.",
            "A newer broker adds a directory.id on startup.",
            NO_ACTION_NEEDED,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        Problem::new(
            Code::NoDirectoryId,
            Location::file(&*self.path),
            "the log directory has no directory.id",
        )
        .identified_by(())
        .kafka_behavior("Kafka 3.7 and later would add one on startup.")
    }
}

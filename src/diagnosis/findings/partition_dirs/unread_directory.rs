use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::{LogDir, MetaPropertiesError, TopicIdFile};
use crate::log::file_name;
use crate::predict::partition_dirs::DirClass;
use crate::source::SYMLINK_REASON;

/// A partition directory or a `meta.properties` that could not be read.
#[derive(Clone, Debug, PartialEq)]
pub struct UnreadDirectory {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory or the file.
    pub path: PathBuf,
    /// The error of the operating system, or that it is a link.
    pub reason: String,
}

impl UnreadDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, found: &DirFacts<'_>) -> Option<Self> {
        if found.classification.class != DirClass::Unreadable {
            return None;
        }
        let reason = match &found.dir.topic_id {
            TopicIdFile::Unreadable(reason) => reason.to_string(),
            TopicIdFile::Link => SYMLINK_REASON.to_owned(),
            _ => return None,
        };
        Some(Self { node: facts.index, path: found.path(), reason })
    }

    pub(in crate::diagnosis) fn find_identity(
        facts: &NodeFacts<'_>,
        disk: &LogDir,
    ) -> Option<Self> {
        let Err(MetaPropertiesError::Unreadable(reason)) = &disk.meta_properties else {
            return None;
        };
        let path = disk.path.join("meta.properties");
        Some(Self { node: facts.index, path, reason: reason.to_string() })
    }
}

impl Report for UnreadDirectory {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::UnreadableDirectory,
        help(
            "You do not have permission to read the directory, or it is a symlink, which \
             kraftlens does not follow.",
            KAFKA_READS_NORMALLY,
            "Run kraftlens as the Kafka user, or with sudo.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let summary = format!("cannot read {}: {}", file_name(&self.path), self.reason);
        // The broker may have access that this user lacks.
        Problem::new(Code::UnreadableDirectory, Location::file(&*self.path), summary)
            .identified_by((self.path.file_name(), &self.reason))
            .severity(Severity::Info)
    }
}

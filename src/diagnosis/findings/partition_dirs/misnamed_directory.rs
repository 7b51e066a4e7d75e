use crate::diagnosis::findings::framework::*;
use crate::log::file_name;
use crate::predict::partition_dirs::DirClass;

/// The directory of a partition with the name of one topic and the ID of another.
#[derive(Clone, Debug, PartialEq)]
pub struct MisnamedDirectory {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// The topic whose ID it has.
    pub owner: String,
    /// The partition in its name.
    pub partition: i32,
}

impl MisnamedDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, found: &DirFacts<'_>) -> Option<Self> {
        if found.classification.class != DirClass::Misnamed || facts.node.id().is_none() {
            return None;
        }
        let owner = facts.image()?.topics().by_id(found.dir.valid_topic_id()?)?.name().to_string();
        Some(Self { node: facts.index, path: found.path(), owner, partition: found.dir.partition })
    }
}

impl Report for MisnamedDirectory {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::MisnamedDirectory,
        help(
            "The directory was renamed, or its partition.metadata was copied from another \
             directory.",
            "The broker loads it under the directory's name, so its real topic cannot find it.",
            "Restore the directory's original name before starting the broker. If that name \
             is taken, move it out of the log directory instead.",
        )
        .editing_files(),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let name = file_name(&self.path);
        let summary = format!("{name} has the topic ID of topic {}", self.owner);
        Problem::new(Code::MisnamedDirectory, Location::file(&*self.path), summary)
            .identified_by((&name, &self.owner))
            .expected_found(format!("{}-{}", self.owner, self.partition), name)
            .kafka_behavior(
                "Kafka would load it under the directory's name, so its real topic would not find \
                 it.",
            )
    }
}

use crate::diagnosis::findings::framework::*;
use crate::log::file_name;
use crate::predict::partition_dirs::DirClass;

/// A replica in a different log directory than the metadata says.
#[derive(Clone, Debug, PartialEq)]
pub struct WrongDirectory {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// The directory.id that the metadata has for it.
    pub assigned: Uuid,
    /// That of the log directory in which it is.
    pub found: Uuid,
}

impl WrongDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, found: &DirFacts<'_>) -> Option<Self> {
        if found.classification.class != DirClass::WrongLogDir {
            return None;
        }
        Some(Self {
            node: facts.index,
            path: found.path(),
            assigned: found.classification.expected_topic_or_dir_id?,
            found: found.disk.directory_id()?,
        })
    }
}

impl Report for WrongDirectory {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::WrongLogDir,
        help(
            "The replica was moved between log directories manually.",
            "The broker loads it from here, and reports the new directory to the controllers.",
            NO_ACTION_NEEDED,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let name = file_name(&self.path);
        let summary = format!("the metadata assigns {name} to a different log directory");
        Problem::new(Code::WrongLogDir, Location::file(&*self.path), summary)
            .identified_by(&name)
            .expected_found(
                format!("directory {}", self.assigned),
                format!("directory {}", self.found),
            )
            .kafka_behavior(
                "Kafka would load it from here and report the new directory to the controller.",
            )
    }
}

use crate::diagnosis::findings::framework::*;

pub(super) const STRAYS_EVERYTHING: &str = "If this is the only controller, Kafka would start an \
    empty cluster and treat all partitions as strays. Kafka 3.4 deletes strays.";

/// A node with partitions, where no node has any metadata.
#[derive(Clone, Debug, PartialEq)]
pub struct PartitionsWithoutMetadata {
    /// That node.
    pub node: NodeIndex,
    /// Whether it has a metadata directory, and so has run in KRaft mode with its metadata here.
    pub has_metadata_dir: bool,
}

impl PartitionsWithoutMetadata {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Option<Self> {
        facts.node.partition_dirs().find(|(_, dir)| dir.suffix.is_none())?;
        Some(Self { node: facts.index, has_metadata_dir: facts.node.log.dir().is_some() })
    }
}

impl Report for PartitionsWithoutMetadata {
    const SCOPE: Scope = Scope::Node;

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = "this log directory has partitions but no metadata log".to_owned();
        let problem = problem_of_nodes(Code::MissingLogEnd, cluster, &[self.node], summary)
            .identified_by(())
            .kafka_behavior(STRAYS_EVERYTHING);
        if self.has_metadata_dir {
            return problem;
        }

        let find = Fix::inspect(
            "look for __cluster_metadata-0 in metadata.log.dir and the other log.dirs, and pass \
             that directory too",
        );
        let restore = Fix::edit_files(
            "restore its old meta.properties, and switch it back to ZooKeeper mode",
        );
        problem.fix(find).fix(restore.when("if it used ZooKeeper"))
    }
}

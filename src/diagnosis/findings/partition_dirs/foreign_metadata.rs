use crate::diagnosis::findings::framework::*;
use crate::predict::partition_dirs::DirClass;
use std::collections::HashSet;

/// A broker with directories of several topics, of which the metadata knows none, even as deleted.
/// The metadata then belongs to another cluster, or to a reformatted one.
#[derive(Clone, Debug, PartialEq)]
pub struct ForeignMetadata {
    /// The node that has them.
    pub node: NodeIndex,
    /// That node's ID.
    pub broker: NodeId,
    /// How many partition directories it has.
    pub dir_count: u64,
    /// How many topics they belong to.
    pub topic_count: u64,
    /// Whether the metadata has any topics.
    pub has_other_topics: bool,
}

impl ForeignMetadata {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Option<Self> {
        let metadata = facts.metadata?;
        let mut dir_count = 0;
        let mut topics = HashSet::new();
        for (_, dir, classification) in facts.start.dirs.classified_dirs(&facts.node.log_dirs) {
            match classification.class {
                DirClass::Stray | DirClass::Delete => continue,
                DirClass::UnknownTopic | DirClass::OfRecreatedTopic => {}
                _ => return None,
            }
            let id = dir.valid_topic_id()?;
            if metadata.deleted_topics.contains_key(&id) {
                return None;
            }
            topics.insert(id);
            dir_count += 1;
        }

        if topics.len() < 2 || metadata.missing_records_error().is_some() {
            return None;
        }
        Some(Self {
            node: facts.index,
            broker: facts.node.id()?,
            dir_count,
            topic_count: topics.len() as u64,
            has_other_topics: !metadata.state.image().topics().is_empty(),
        })
    }
}

impl Report for ForeignMetadata {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::ForeignMetadata,
        help(
            "The controllers were reformatted, or the broker is configured with the wrong \
             controllers.",
            "The broker treats all its partitions as strays, and does not serve them.",
            "Do not start the broker until you have found the metadata that matches its data.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = format!(
            "none of the {} partition directories of broker {} ({} topics) is in this metadata, \
             which has {}",
            Thousands(self.dir_count),
            self.broker,
            Thousands(self.topic_count),
            if self.has_other_topics { "other topics" } else { "no topics at all" }
        );
        problem_of_nodes(Code::ForeignMetadata, cluster, &[self.node], summary)
            .identified_by((self.broker, self.dir_count, self.topic_count, self.has_other_topics))
            .kafka_behavior(
                "The metadata belongs to a different or newly formatted cluster. On startup, \
                 Kafka would rename all these directories to *-stray and stop serving them \
                 (releases before 3.7 may delete them).",
            )
            .fix(Fix::new(
                "do not start this broker. Find the metadata that matches its data: either the \
                 controllers were reformatted, or the broker is configured with the wrong \
                 controllers",
            ))
    }
}

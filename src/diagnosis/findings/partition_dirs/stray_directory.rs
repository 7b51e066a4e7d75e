use crate::diagnosis::findings::framework::*;
use crate::predict::partition_dirs::DirClass;

/// A directory that a broker renamed to `-stray`, and that Kafka never deletes.
#[derive(Clone, Debug, PartialEq)]
pub struct StrayDirectory {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// The topic in its name.
    pub topic: String,
    /// The partition in its name.
    pub partition: i32,
    /// What the metadata says about it.
    pub origin: StrayOrigin,
}

/// Where a stray directory comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum StrayOrigin {
    /// It has no messages, or the metadata has its partition or the deletion of its topic.
    Leftover,
    /// The metadata has no trace of it, but has another topic of that name.
    EarlierTopic,
    /// The metadata has no trace of it. It may be all that remains after a start on the wrong log.
    Unknown,
}

impl StrayDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, found: &DirFacts<'_>) -> Option<Self> {
        if found.classification.class != DirClass::Stray {
            return None;
        }
        let dir = found.dir;
        let is_unknown = facts.metadata.is_some_and(|metadata| metadata.has_no_trace_of(dir));
        let successor = facts.image().and_then(|image| image.topics().by_name(dir.topic()));

        let origin = if !is_unknown || !dir.may_have_messages() {
            StrayOrigin::Leftover
        } else if successor.is_some_and(|topic| Some(topic.id()) != dir.valid_topic_id()) {
            StrayOrigin::EarlierTopic
        } else {
            StrayOrigin::Unknown
        };
        let topic = dir.topic().to_owned();
        Some(Self {
            node: facts.index,
            path: found.path(),
            topic,
            partition: dir.partition,
            origin,
        })
    }
}

impl Report for StrayDirectory {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::StrayDirectory,
        help(
            "The broker found a directory that was not in the metadata, and renamed it.",
            "Kafka never deletes it.",
            "Keep it unless you know that the topic was deleted or the replica was \
             reassigned. It may hold the only remaining data, which `kraftlens recover` can \
             restore.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let Self { topic, partition, .. } = self;
        let of_topic = match self.origin {
            StrayOrigin::EarlierTopic => format!("an earlier topic named {topic}"),
            _ => format!("topic {topic}"),
        };
        let mut summary =
            format!("a broker renamed partition {partition} of {of_topic} to *-stray");
        if self.origin == StrayOrigin::Unknown {
            summary += ", and the metadata has no record of that partition or its deletion";
        }

        let problem = Problem::new(Code::StrayDirectory, Location::file(&*self.path), summary)
            .identified_by((topic, partition, self.origin))
            .kafka_behavior("Kafka does not serve it, and never deletes it.");
        match self.origin {
            StrayOrigin::Leftover => problem,
            StrayOrigin::Unknown => problem.severity(Severity::Warning),
            StrayOrigin::EarlierTopic => problem.severity(Severity::Warning).fix(Fix::new(
                "keep the directory if you need its messages. The current topic does not use it",
            )),
        }
    }
}

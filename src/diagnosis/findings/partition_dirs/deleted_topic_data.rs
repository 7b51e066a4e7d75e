use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::DirSuffix;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The messages of deleted topics that are still on the disk: the last chance to undo a mistake.
#[derive(Clone, Debug, PartialEq)]
pub struct DeletedTopicData {
    /// The node that has them.
    pub node: NodeIndex,
    /// The first of its log directories that has any.
    pub log_dir: PathBuf,
    /// The names of the topics.
    pub topics: BTreeSet<String>,
    /// Whether the cluster may still be running.
    pub may_be_running: bool,
}

impl DeletedTopicData {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, may_be_running: bool) -> Option<Self> {
        let metadata = facts.metadata?;
        if metadata.missing_records_error().is_some() {
            return None;
        }

        let mut topics = BTreeSet::new();
        let mut log_dir = None;
        for (disk, dir) in facts.node.partition_dirs() {
            if dir.suffix == Some(DirSuffix::Delete)
                && dir.may_have_messages()
                && let Some(id) = dir.valid_topic_id()
                && metadata.state.image().topics().by_id(id).is_none()
            {
                topics.insert(dir.topic().to_owned());
                log_dir = log_dir.or(Some(&disk.path));
            }
        }
        Some(Self { node: facts.index, log_dir: log_dir?.to_path_buf(), topics, may_be_running })
    }
}

impl Report for DeletedTopicData {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::DeletedTopicData,
        help(
            "A topic was deleted shortly before the node was stopped or copied.",
            "The broker deletes these directories one minute after startup.",
            "Check whether the topic was deleted by mistake. If so, back up the directories \
             before starting the broker.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        // On a running broker this is normal for a minute after each deletion. But whoever stopped
        // the nodes within that minute may be trying to undo it, and the next start ends that
        // chance.
        let severity = if self.may_be_running { Severity::Info } else { Severity::Warning };
        let back_up = if cluster.nodes[self.node].is_running() {
            "back up the *-delete directories immediately"
        } else {
            "back up the *-delete directories before starting any broker. `kraftlens recover \
             --undelete` can restore the topic"
        };

        let summary = format!(
            "the messages of the deleted {} are still in *-delete directories",
            join_examples_with_noun("topic", &Vec::from_iter(&self.topics))
        );
        Problem::new(Code::DeletedTopicData, Location::file(&*self.log_dir), summary)
            .identified_by(&self.topics)
            .severity(severity)
            .about_topics(&self.topics)
            .kafka_behavior(
                "Kafka would remove them permanently one minute after the deletion or after \
                 startup.",
            )
            .fix(Fix::back_up_files(back_up).when("if the deletion was a mistake"))
    }
}

use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::{DirSuffix, PartitionDir, StateWithDeletedTopics};
use std::collections::{BTreeMap, BTreeSet};

/// The `-stray` directories of partitions that the metadata has neither kept nor deleted.
#[derive(Clone, Debug, PartialEq)]
pub struct StrayedTopics {
    /// The brokers that have them, or all nodes if the cluster lost its metadata.
    pub nodes: Vec<NodeIndex>,
    /// The names of their topics.
    pub topics: BTreeSet<String>,
    /// How many directories there are.
    pub replica_count: usize,
    /// How many messages they hold, going by the longest replica of each partition.
    pub message_count: u64,
    /// Whether the log goes back to offset 0, so that it would show a deletion.
    pub has_full_history: bool,
    /// The time of the log's very first record, if the messages are from before it.
    pub new_log_since: Option<Timestamp>,
    /// The former IDs of the topics that clients have created again since.
    pub former_ids: BTreeMap<String, Uuid>,
    /// How many messages those new topics hold. `None` unless all partition data is here.
    pub newer_message_count: Option<u64>,
}

impl StrayedTopics {
    pub(in crate::diagnosis) fn find(facts: &ClusterFacts<'_>) -> Option<Self> {
        let cluster = facts.cluster;
        let mut strays: Vec<(NodeIndex, &PartitionDir)> = Vec::new();
        for index in cluster.one_copy_per_node() {
            let dirs = cluster.nodes[index].partition_dirs().map(|(_, dir)| (index, dir));
            strays.extend(dirs.filter(|(_, dir)| dir.suffix == Some(DirSuffix::Stray)));
        }
        if strays.len() < 2 || !cluster.best_node().has_records() {
            return None;
        }

        let metadata = StateWithDeletedTopics::new(cluster.best_node().state(), cluster.log_dirs());
        strays.retain(|(_, dir)| metadata.has_no_trace_of(dir));
        let mut nodes: BTreeSet<NodeIndex> = strays.iter().map(|(node, _)| *node).collect();
        let dirs: Vec<&PartitionDir> = strays.into_iter().map(|(_, dir)| dir).collect();
        if !dirs.iter().any(|dir| dir.may_have_messages()) {
            return None;
        }

        // A node that ran on its own before it joined has strays of topics that the cluster has
        // too. That is a warning about this node.
        let topics: BTreeSet<String> = dirs.iter().map(|dir| dir.topic().to_owned()).collect();
        let brokers = cluster.nodes.iter().filter(|node| node.partition_dirs().next().is_some());
        if nodes.len() == 1 && brokers.count() > 1 && do_all_exist(&topics, cluster) {
            return None;
        }

        let new_log_since = find_new_beginning(&metadata, &dirs);
        if new_log_since.is_some() {
            nodes.extend(cluster.one_copy_per_node());
        }
        let (former_ids, count) = find_recreated_topics(cluster, &dirs);
        let newer_message_count = facts.outcome.missing_input.is_none().then_some(count);
        Some(Self {
            nodes: nodes.into_iter().collect(),
            topics,
            replica_count: dirs.len(),
            message_count: sum_longest_replicas(dirs.into_iter()),
            has_full_history: metadata.has_full_history,
            new_log_since,
            former_ids,
            newer_message_count,
        })
    }
}

fn do_all_exist(names: &BTreeSet<String>, cluster: &Cluster) -> bool {
    let topics = cluster.best_node().state().image().topics();
    names.iter().all(|name| topics.by_name(name).is_some())
}

fn find_new_beginning(
    metadata: &StateWithDeletedTopics,
    dirs: &[&PartitionDir],
) -> Option<Timestamp> {
    if !metadata.has_full_history {
        return None;
    }
    let log = metadata.state.image().longest_log();
    let begin = log.batches().next()?.header.base_timestamp;

    // Producers set these times, so a few may be wrong.
    let times: Vec<i64> =
        dirs.iter().filter_map(|dir| dir.loaded_summary()?.max_timestamp).collect();
    let older_count = times.iter().filter(|time| (0..begin.0).contains(*time)).count();
    (older_count * 2 > times.len()).then_some(begin)
}

/// The former IDs of the topics whose names are in use again, and the messages of their successors.
fn find_recreated_topics(
    cluster: &Cluster,
    strays: &[&PartitionDir],
) -> (BTreeMap<String, Uuid>, u64) {
    let topics = cluster.best_node().state().image().topics();
    let mut former_ids = BTreeMap::new();
    let mut current_ids = BTreeSet::new();
    for dir in strays.iter().filter(|dir| dir.may_have_messages()) {
        if let Some(current) = topics.by_name(dir.topic())
            && let Some(id) = dir.valid_topic_id()
            && id != current.id()
        {
            former_ids.insert(dir.topic().to_owned(), id);
            current_ids.insert(current.id());
        }
    }

    let dirs = cluster.log_dirs().flat_map(|disk| &disk.partitions);
    let current =
        dirs.filter(|dir| dir.valid_topic_id().is_some_and(|id| current_ids.contains(&id)));
    (former_ids, sum_longest_replicas(current))
}

fn sum_longest_replicas<'a>(dirs: impl Iterator<Item = &'a PartitionDir>) -> u64 {
    let mut longest: BTreeMap<(Option<Uuid>, i32), u64> = BTreeMap::new();
    for dir in dirs {
        if let Some(log) = dir.loaded_summary() {
            let count = longest.entry((dir.valid_topic_id(), dir.partition)).or_default();
            *count = log.end_offset.0.abs_diff(log.start_offset.0).max(*count);
        }
    }
    longest.into_values().fold(0, u64::saturating_add)
}

impl Report for StrayedTopics {
    const SCOPE: Scope = Scope::Node;

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let replicas = counted(Thousands(self.replica_count as u64), "replica", "replicas");
        let topics = join_examples_with_noun("topic", &Vec::from_iter(&self.topics));
        let summary = match self.new_log_since {
            Some(time) => {
                format!("the cluster lost its metadata and began a new log at {}", HumanTime(time))
            }
            None => format!(
                "{} renamed {replicas} of {topics} to *-stray because they are not in the \
                 metadata",
                cluster.node_names(&self.nodes)
            ),
        };

        // In records that are no longer here, the topics may have been deleted on purpose.
        let severity = if self.has_full_history { Severity::Error } else { Severity::Warning };
        let mut problem = Problem::without_location(Code::StrayDirectory, summary)
            .severity(severity)
            .kafka_behavior(
                "The messages are still in the *-stray directories. Kafka does not serve them, \
                 and never deletes them.",
            )
            .about_topics(&self.topics);

        if !self.has_full_history {
            let keep = "keep the *-stray directories. To see how to restore them, run `kraftlens \
                        explain stray-directory`";
            return problem
                .note(
                    "The log does not go back far enough to show why. Usually the topics were \
                     deleted while the broker was down. If so, the directories only take up disk \
                     space, and can be removed.",
                )
                .fix(Fix::new(keep).when("if nobody deleted these topics"));
        }
        if self.new_log_since.is_some() {
            let mut keep = "do not remove the *-stray directories".to_owned();
            if !do_all_exist(&self.topics, cluster) {
                keep += " or recreate the topics";
            }
            let messages = count_messages(self.message_count);
            problem = problem
                .note(format!(
                    "The brokers renamed {replicas} of {topics} to *-stray. They hold {messages} \
                     from before the new log."
                ))
                .fix(Fix::new(keep))
                .fix(Fix::new(advise_against_next_loss(cluster)));
        }
        problem.fix(self.advise_restoring())
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        symptom.code == Code::StrayDirectory && symptom.cause.needs_action()
    }
}

impl StrayedTopics {
    /// `recover` has to be told which topic to keep if there are two of the same name.
    fn advise_restoring(&self) -> Fix {
        let advice = "to restore them, stop all nodes and run `kraftlens recover`";
        if self.former_ids.is_empty() {
            return FixAction::Recover(advice.to_owned()).into();
        }

        // What that choice costs is on the other brokers too.
        let current = join_all_with_noun("topic", &Vec::from_iter(self.former_ids.keys()));
        let Some(count) = self.newer_message_count else {
            return Fix::new(format!(
                "audit all nodes together before you restore them, because that would set aside \
                 the current {current}"
            ));
        };
        let options = self.former_ids.values().map(|id| format!("--keep-topic={id}")).join(" ");
        FixAction::Recover(format!(
            "{advice} with {options}. That would set aside the current {current}, with {}",
            count_messages(count)
        ))
        .into()
    }
}

fn advise_against_next_loss(cluster: &Cluster) -> &'static str {
    if cluster.log_dirs().any(|disk| disk.has_only_metadata()) {
        "make sure that metadata.log.dir is on a persistent volume, especially on the \
         controllers, or this will happen again at the next shutdown"
    } else {
        "find out what removed __cluster_metadata-0 on the controllers, or it may happen again"
    }
}

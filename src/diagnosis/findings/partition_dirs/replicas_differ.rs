use crate::base::problem::Subjects;
use crate::diagnosis::findings::framework::*;
use crate::evidence::ForkKind;
use crate::evidence::log_dirs::{DirOnDisk, ReplicaConflicts};
use crate::predict::ReplicaFault;
use rayon::prelude::*;
use std::collections::{BTreeMap, HashSet};
use std::path::Path;

const MAX_LISTED_PARTITIONS: usize = 100;

const KAFKA_BEHAVIOR: &str = "Kafka would not notice, because the offsets and leader epochs match. \
    Consumers would get different messages, depending on which replica is the leader.";

/// Partitions whose replicas have different messages at the same offset and leader epoch.
#[derive(Clone, Debug, PartialEq)]
pub struct ReplicasDiffer {
    /// The nodes with a replica that contradicts a majority. If there is no majority, those with a
    /// replica that contradicts any other.
    pub nodes: Vec<NodeIndex>,
    /// Whether the other replicas agree with each other.
    pub has_majority: bool,
    /// Never empty.
    partitions: Vec<Partition>,
}

#[derive(Clone, Debug, PartialEq)]
struct Partition {
    topic: String,
    number: i32,
    /// An offset at which its replicas differ.
    offset: Offset,
    /// Its directory on the first of the nodes.
    path: PathBuf,
}

/// The replicas of one partition, each with its node.
type Replicas<'a> = Vec<(NodeIndex, DirOnDisk<'a>)>;

impl ReplicasDiffer {
    pub(in crate::diagnosis) fn find(facts: &ClusterFacts<'_>) -> Vec<Self> {
        // Both sides of a split brain give out the same epochs, and its own steps deal with that.
        let cluster = facts.cluster;
        if cluster.nodes.len() < 2 || cluster.forks.iter().any(|it| it.kind == ForkKind::SplitBrain)
        {
            return Vec::new();
        }

        let compared = find_replicas(facts).into_par_iter();
        let found: Vec<Self> = compared.filter_map(|it| Self::compare(facts, it)).collect();

        // The partitions of one mistake are on the same brokers.
        let mut grouped: Vec<Self> = Vec::new();
        for mut next in found {
            let is_alike =
                |it: &&mut Self| it.nodes == next.nodes && it.has_majority == next.has_majority;
            match grouped.iter_mut().find(is_alike) {
                Some(alike) => alike.partitions.append(&mut next.partitions),
                None => grouped.push(next),
            }
        }
        grouped
    }

    fn compare(facts: &ClusterFacts<'_>, mut replicas: Replicas<'_>) -> Option<Self> {
        // A broker stops using a directory that is not assigned to it.
        let image = facts.cluster.best_node().state().image();
        let (_, (_, first)) = replicas[0];
        let topic = image.topics().by_id(first.valid_topic_id()?)?;
        let assigned = image.partition_view(topic.partition(first.partition)?).replicas;
        replicas.retain(|(node, _)| {
            let id = facts.cluster.nodes[*node].id();
            assigned.iter().any(|broker| Some(NodeId(broker)) == id)
        });

        let dirs = Vec::from_iter(replicas.iter().map(|(_, dir)| *dir));
        let conflicts = ReplicaConflicts::find(&dirs);
        let offset = conflicts.lowest_offset()?;

        let mut suspects = Vec::from_iter((0..dirs.len()).filter(|&it| conflicts.is_outvoted(it)));
        let has_majority = !suspects.is_empty();
        if !has_majority {
            suspects.extend((0..dirs.len()).filter(|&it| conflicts.count_against(it) > 0));
        }

        let (disk, dir) = dirs[suspects[0]];
        let path = disk.path.join(&*dir.name);
        let partition =
            Partition { topic: topic.name().to_string(), number: dir.partition, offset, path };
        let nodes = suspects.iter().map(|&index| replicas[index].0).collect();
        Some(Self { nodes, has_majority, partitions: vec![partition] })
    }

    fn fixes(&self, brokers: &str, partitions: &str) -> Vec<Fix> {
        let compare = Fix::inspect(format!(
            "compare the replicas of {partitions} with kafka-dump-log.sh, to find out which \
             have the right messages"
        ));
        let again = "Run `kraftlens audit` again before you start the broker";
        let save_dir = "SAVE_DIR, a directory outside log.dirs";
        let move_aside = if self.has_majority {
            let its = singular_or_plural(&self.nodes, "its", "their");
            let text = format!(
                "with {brokers} stopped, move {its} directory of {partitions} to {save_dir}. \
                 {again}"
            );
            Fix::edit_files(text).when("if the other replicas have the right messages")
        } else {
            let text = format!(
                "with its broker stopped, move only the wrong replica to {save_dir}. {again}"
            );
            Fix::edit_files(text).when("if you know which replica is wrong")
        };
        vec![compare, move_aside]
    }
}

/// The directories in use of each partition that several nodes have, sorted by name.
fn find_replicas<'a>(facts: &ClusterFacts<'a>) -> Vec<Replicas<'a>> {
    // These are known to have another partition's log, and the steps replace them.
    let incomplete = facts.outcome.incomplete_replicas().map(|(_, replica)| replica);
    let misplaced = incomplete.filter(|replica| replica.fault == ReplicaFault::Misplaced);
    let misplaced: HashSet<&Path> = misplaced.filter_map(|it| it.path.as_deref()).collect();

    let cluster = facts.cluster;
    let mut by_partition = BTreeMap::<_, Replicas<'a>>::new();
    for index in cluster.one_copy_per_node() {
        for (disk, dir) in cluster.nodes[index].partition_dirs() {
            let has_checksum = dir.loaded_summary().is_some() && !disk.has_only_summaries;
            if !has_checksum || dir.suffix.is_some() {
                continue;
            }
            if !misplaced.is_empty() && misplaced.contains(&*disk.path.join(&*dir.name)) {
                continue;
            }

            // A second directory on one node is a problem of its own.
            let replicas = by_partition.entry((&*dir.name, dir.valid_topic_id())).or_default();
            if replicas.last().is_none_or(|(node, _)| *node != index) {
                replicas.push((index, (disk, dir)));
            }
        }
    }
    by_partition.into_values().filter(|replicas| replicas.len() > 1).collect()
}

impl Partition {
    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.number)
    }

    fn to_subject(&self, brokers: &[NodeId]) -> Subject {
        let id = SubjectId::Replicas {
            topic: self.topic.clone(),
            partition: self.number,
            brokers: brokers.to_vec(),
        };
        let description = format!("in the batch with offset {}", self.offset);
        Subject { description, location: Location::file(&*self.path), ..Subject::new(id) }
    }
}

impl Report for ReplicasDiffer {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::ReplicasDiffer,
        help(
            "Segments were restored into the directory of another partition, or two leaders \
             wrote in the same epoch after the metadata was restored from a backup.",
            "Kafka compares only offsets and leader epochs, so it does not notice. Consumers get \
             different messages, depending on which replica is the leader.",
            "Compare the replicas with kafka-dump-log.sh. Stop the broker with the wrong one, and \
             move that directory out of log.dirs. Run `kraftlens audit` again before you start \
             the broker.",
        )
        .editing_files(),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let ids = cluster.node_ids(&self.nodes);
        let brokers = join_with_noun("broker", &ids);
        let names = Vec::from_iter(self.partitions.iter().map(Partition::name));
        let partitions = join_examples(&names);
        let summary = if self.has_majority {
            let has = singular_or_plural(&ids, "has", "have");
            format!("{brokers} {has} different messages in {partitions} than the other replicas")
        } else {
            format!("{brokers} have different messages in {partitions}")
        };

        let location = Location::file(&*self.partitions[0].path);
        let mut problem =
            Problem::new(Code::ReplicasDiffer, location, summary).kafka_behavior(KAFKA_BEHAVIOR);
        let listed = self.partitions.iter().take(MAX_LISTED_PARTITIONS);
        let listed = listed.map(|partition| partition.to_subject(&ids)).collect();
        problem.subjects = Subjects { count: self.partitions.len() as u64, listed };
        problem.fixes = self.fixes(&join_all_with_noun("broker", &ids), &join_and(&names));
        problem
    }
}

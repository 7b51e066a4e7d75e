use crate::base::problem::Subjects;
use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::PartitionSummary;

const MAX_LISTED_PARTITIONS: usize = 100;

const KAFKA_BEHAVIOR: &str = "Kafka would not notice. While such a replica is the leader, \
    read_committed consumers would also receive the aborted messages.";

/// The replicas of one node whose transaction indexes lack aborted transactions.
#[derive(Clone, Debug, PartialEq)]
pub struct MissingTransactionIndex {
    /// The node that has them.
    pub node: NodeIndex,
    /// Never empty.
    replicas: Vec<Replica>,
    /// The worst of them.
    contents: Contents,
}

#[derive(Clone, Debug, PartialEq)]
struct Replica {
    path: PathBuf,
    topic: String,
    partition: i32,
    /// The base offsets of the segments.
    segments: Vec<Offset>,
}

/// Kafka truncates a segment at its first invalid batch when it rebuilds the indexes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Contents {
    Intact,
    Unread,
    Damaged,
}

impl Contents {
    fn of(log: &PartitionSummary) -> Self {
        if log.has_invalid_batches() || !log.overlaps.is_empty() {
            Self::Damaged
        } else if log.unread_bytes() > 0 {
            Self::Unread
        } else {
            Self::Intact
        }
    }
}

impl MissingTransactionIndex {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Option<Self> {
        let mut replicas = Vec::new();
        let mut contents = Contents::Intact;
        for (disk, dir) in facts.node.partition_dirs().filter(|(_, dir)| dir.suffix.is_none()) {
            let segments = dir.segments_with_unindexed_aborts(disk);
            if let Some(log) = dir.loaded_summary()
                && !segments.is_empty()
            {
                contents = contents.max(Contents::of(log));
                replicas.push(Replica {
                    path: disk.path.join(&*dir.name),
                    topic: dir.topic().to_owned(),
                    partition: dir.partition,
                    segments,
                });
            }
        }
        if replicas.is_empty() {
            return None;
        }
        Some(Self { node: facts.index, replicas, contents })
    }

    fn fixes(&self, partitions: &str) -> Vec<Fix> {
        let rebuild = Fix::edit_files(format!(
            "with the broker stopped, move the .index files of {partitions} to SAVE_DIR, a \
             directory outside log.dirs, so that Kafka rebuilds all indexes on startup. Run \
             `kraftlens audit` again before you start the broker"
        ));
        let danger = "because Kafka truncates a segment at its first invalid batch when it \
            rebuilds the indexes";
        match self.contents {
            Contents::Intact => vec![rebuild],
            Contents::Unread => vec![
                Fix::inspect(format!("run `kraftlens audit --deep` on this broker, {danger}")),
                rebuild.when("if that finds no damaged segment"),
            ],
            Contents::Damaged => vec![Fix::inspect(format!(
                "audit again once the damaged segments are repaired, {danger}"
            ))],
        }
    }
}

impl Replica {
    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }

    fn to_subject(&self, broker: Option<NodeId>) -> Subject {
        let id = SubjectId::Replicas {
            topic: self.topic.clone(),
            partition: self.partition,
            brokers: Vec::from_iter(broker),
        };
        let description = format!("in {}", join_all_with_noun("segment", &self.segments));
        Subject { description, location: Location::file(&*self.path), ..Subject::new(id) }
    }
}

impl Report for MissingTransactionIndex {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::MissingTransactionIndex,
        help(
            "A .txnindex file was deleted, cut short or left out of a backup, while the other \
             indexes of its segment were kept.",
            "Kafka does not notice. While this replica is the leader, read_committed consumers \
             also receive the messages of aborted transactions.",
            "Run `kraftlens audit --deep`. If it finds no damaged segment, stop the broker and \
             move the partition's .index files elsewhere. Kafka rebuilds all indexes on startup.",
        )
        .editing_files(),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let names = Vec::from_iter(self.replicas.iter().map(Replica::name));
        let partitions = join_examples(&names);
        let summary = format!("the transaction index of {partitions} is missing or incomplete");
        let location = Location::file(&*self.replicas[0].path);
        let segments = Vec::from_iter(self.replicas.iter().map(|replica| &replica.segments));
        let mut problem = Problem::new(Code::MissingTransactionIndex, location, summary)
            .identified_by((&names, segments, self.contents))
            .kafka_behavior(KAFKA_BEHAVIOR);

        let broker = cluster.nodes[self.node].id();
        let listed = self.replicas.iter().take(MAX_LISTED_PARTITIONS);
        let listed = listed.map(|replica| replica.to_subject(broker)).collect();
        problem.subjects = Subjects { count: self.replicas.len() as u64, listed };
        for replica in self.replicas.iter().take(MAX_LISTED_PARTITIONS) {
            problem.short_forms.push(ShortForm::of_names(&replica.segments));
        }
        problem.fixes = self.fixes(&join_and(&names));
        problem
    }
}

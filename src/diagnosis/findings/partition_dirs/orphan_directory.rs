use crate::base::problem::Fingerprint;
use crate::base::text::Rfc3339;
use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::{PartitionDir, StateWithDeletedTopics};
use crate::image::record_location;
use crate::log::{Origin, file_name};
use crate::predict::partition_dirs::DirClass;
use std::mem::discriminant;

pub(super) const STRAY_BEHAVIOR: &str = "On startup, Kafka would rename it to *-stray and stop \
    serving it (releases before 3.7 may delete it). If you need the data, back it up first.";
pub(super) const RENAMES_TO_STRAY: &str = "On startup, the broker renames the directory to \
    *-stray and stops serving it. Releases before 3.7 may delete it.";
pub(super) const SAVE_PARTITION_DIR: &str =
    "Back up the directory before starting the broker, in case you need the data.";

/// A partition directory that is none of the replicas which the metadata assigns to its broker.
#[derive(Clone, Debug, PartialEq)]
pub struct OrphanDirectory {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// That node's ID.
    pub broker: NodeId,
    /// The topic ID in its `partition.metadata`.
    pub topic_id: Uuid,
    /// Why it is no replica.
    pub reason: OrphanReason,
    /// Where records are missing that may have made it one.
    pub missing_records: Option<Location>,
}

/// Why a partition directory is no replica of its broker.
#[derive(Clone, Debug, PartialEq)]
pub enum OrphanReason {
    /// No topic has its ID or its name.
    NoTopic(FormerTopic),
    /// Another topic has its name by now.
    RecreatedTopic {
        /// The topic that it belongs to.
        former: FormerTopic,
        /// The ID of the current one.
        current_id: Uuid,
        /// Where the current one was created.
        created: Option<Origin>,
        /// The same, as a place in a file.
        record: Location,
    },
    /// Its topic has fewer partitions.
    NoPartition {
        /// The name of the topic.
        topic: String,
        /// The number in the directory's name.
        partition: i32,
    },
    /// Its partition is on these other brokers.
    OtherBrokers(Vec<i32>),
}

/// What the log says about a topic ID that no topic has.
#[derive(Clone, Debug, PartialEq)]
pub enum FormerTopic {
    /// The topic with this name was deleted there.
    Deleted(String, Option<Origin>),
    /// The log goes back to offset 0, and does not have it.
    NeverExisted,
    /// The log does not go back far enough.
    Unknown,
}

impl OrphanDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, found: &DirFacts<'_>) -> Option<Self> {
        let metadata = facts.metadata?;
        let topic_id = found.dir.valid_topic_id()?;
        Some(Self {
            reason: find_reason(found.dir, topic_id, found.classification.class, metadata)?,
            node: facts.index,
            broker: facts.node.id()?,
            path: found.path(),
            topic_id,
            missing_records: metadata.missing_records_error().map(|it| it.location.clone()),
        })
    }
}

fn find_reason(
    dir: &PartitionDir,
    id: Uuid,
    class: DirClass,
    metadata: &StateWithDeletedTopics,
) -> Option<OrphanReason> {
    let image = metadata.state.image();
    let former = || match metadata.deleted_topics.get(&id) {
        Some(topic) => FormerTopic::Deleted(topic.name.to_string(), topic.deletion_origin.clone()),
        None if metadata.has_full_history => FormerTopic::NeverExisted,
        None => FormerTopic::Unknown,
    };

    Some(match class {
        DirClass::UnknownTopic => OrphanReason::NoTopic(former()),
        DirClass::OfRecreatedTopic => {
            let current = image.topics().by_name(dir.topic())?;
            OrphanReason::RecreatedTopic {
                former: former(),
                current_id: current.id(),
                created: image.log().origin(current.record()),
                record: record_location(image.log(), current.record()),
            }
        }
        DirClass::UnknownPartition => {
            OrphanReason::NoPartition { topic: dir.topic().to_owned(), partition: dir.partition }
        }
        DirClass::NotAReplica => {
            let partition = image.topics().by_id(id)?.partition(dir.partition)?;
            OrphanReason::OtherBrokers(image.partition_view(partition).replicas.iter().collect())
        }
        _ => return None,
    })
}

impl Report for OrphanDirectory {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::OrphanDirectory,
        help(
            "While the broker was down, the topic was deleted (and perhaps created again), or the \
             replica was reassigned. Otherwise, the log directory is from another cluster.",
            RENAMES_TO_STRAY,
            SAVE_PARTITION_DIR,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn names_nodes(&self, cluster: &Cluster) -> bool {
        matches!(self.reason, OrphanReason::OtherBrokers(_)) && cluster.has_unique_id(self.node)
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let mut problem =
            Problem::new(Code::OrphanDirectory, Location::file(&*self.path), self.summary())
                .kafka_behavior(STRAY_BEHAVIOR);
        problem.fingerprint = Some(self.fingerprint());
        if let Some(missing) = &self.missing_records {
            let reason = "its metadata records may be missing";
            problem.caused_by = Some(CausedBy::new(missing.clone(), reason));
        }

        match &self.reason {
            // The broker has not had the chance to clean up after a deletion that was asked for.
            OrphanReason::NoTopic(FormerTopic::Deleted(..)) => problem.severity(Severity::Info),
            OrphanReason::NoTopic(_) | OrphanReason::NoPartition { .. } => problem,
            OrphanReason::RecreatedTopic { current_id, record, .. } => problem
                .expected_found(
                    format!("topic ID {current_id}"),
                    format!("topic ID {}", self.topic_id),
                )
                .conflicts_with(record.clone(), "the current topic of that name"),
            OrphanReason::OtherBrokers(replicas) => problem.expected_found(
                format!("replicas {}", join_and(replicas)),
                format!("broker {}", self.broker),
            ),
        }
    }
}

impl OrphanDirectory {
    fn fingerprint(&self) -> Fingerprint {
        let name = self.path.file_name();
        match &self.reason {
            OrphanReason::NoTopic(FormerTopic::Deleted(topic, origin)) => {
                Fingerprint::new((name, topic, place_in_log(origin.as_ref())))
            }
            OrphanReason::NoTopic(former) => {
                Fingerprint::new((name, self.topic_id, discriminant(former)))
            }
            OrphanReason::RecreatedTopic { former, created, .. } => {
                let deleted = match former {
                    FormerTopic::Deleted(_, origin) => origin.as_ref(),
                    _ => None,
                };
                let places = [deleted, created.as_ref()].map(place_in_log);
                Fingerprint::new((name, discriminant(former), places))
            }
            OrphanReason::NoPartition { topic, partition } => Fingerprint::new((topic, partition)),
            OrphanReason::OtherBrokers(_) => Fingerprint::new((name, self.broker)),
        }
    }

    fn summary(&self) -> String {
        let name = file_name(&self.path);
        let id = self.topic_id;
        match &self.reason {
            OrphanReason::NoTopic(FormerTopic::Deleted(topic, origin)) => {
                let when = describe_origin(origin.as_ref());
                format!("{name} belongs to topic {topic}, which was deleted {when}")
            }
            OrphanReason::NoTopic(FormerTopic::NeverExisted) => format!(
                "{name} belongs to a topic that never existed in this cluster (ID {id}), which is \
                 from another cluster, or newer than this metadata"
            ),
            OrphanReason::NoTopic(FormerTopic::Unknown) => format!(
                "{name} belongs to an unknown topic (ID {id}), which was deleted before the start \
                 of the log, is newer than this metadata, or is from another cluster"
            ),
            OrphanReason::RecreatedTopic { former, created, .. } => {
                let owner = match former {
                    FormerTopic::Deleted(_, origin) => {
                        format!("an older topic, deleted {}", describe_origin(origin.as_ref()))
                    }
                    FormerTopic::NeverExisted => {
                        "a topic that never existed in this cluster".into()
                    }
                    FormerTopic::Unknown => {
                        "a topic that is older than the log or newer than this metadata".into()
                    }
                };
                format!(
                    "the data in {name} belongs to {owner}, not to the current topic of that \
                     name, created {}",
                    describe_origin(created.as_ref())
                )
            }
            OrphanReason::NoPartition { topic, partition } => {
                format!("topic {topic} has no partition {partition}")
            }
            OrphanReason::OtherBrokers(_) => {
                format!("broker {} is not a replica of {name}", self.broker)
            }
        }
    }
}

/// An origin without its file, which is another on each node.
fn place_in_log(origin: Option<&Origin>) -> Option<(Offset, Timestamp, bool)> {
    origin.map(|origin| (origin.offset, origin.time, origin.in_snapshot))
}

fn describe_origin(origin: Option<&Origin>) -> String {
    match origin {
        Some(origin) if origin.in_snapshot => format!("at or before offset {}", origin.offset),
        Some(origin) => format!("at offset {} ({})", origin.offset, Rfc3339(origin.time)),
        None => "at an unknown offset".to_owned(),
    }
}

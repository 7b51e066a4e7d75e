//! Short annotations shown next to node names: counts, and a status sign if something needs attention.

use super::{Node, TopicsBy, Tree};
use crate::base::problem::Severity;
use crate::base::text::{ByteSize, Thousands};
use crate::image::{
    BrokerState, KRAFT_VERSION, METADATA_VERSION, Partition, PartitionCounts, QuorumKind, TransactionEnd,
};
use crate::kafka::levels;
use crate::model::{Id, Kind, Object, ObjectData, Value};
use std::borrow::Cow;

/// A status indicator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StatusMark {
    Good,
    Warning,
    Error,
    /// A decommissioned controller.
    Decommissioned,
}

impl StatusMark {
    pub(crate) fn from_severity(severity: Severity) -> Option<Self> {
        match severity {
            Severity::Error => Some(Self::Error),
            Severity::Warning => Some(Self::Warning),
            Severity::Info => None,
        }
    }
}

/// An optional sign and unescaped text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Annotation {
    pub status: Option<StatusMark>,
    pub text: String,
}

impl Annotation {
    fn plain(text: impl Into<String>) -> Self {
        Self { status: None, text: text.into() }
    }

    fn with_status(status: StatusMark, text: impl Into<String>) -> Self {
        Self { status: Some(status), text: text.into() }
    }

    /// A total, and how many of those need attention.
    fn count(all: usize, affected: usize, status: StatusMark, what: &str) -> Self {
        match affected {
            0 => Self::plain(thousands(all)),
            _ => Self::with_status(status, format!("{}, {} {what}", thousands(all), thousands(affected))),
        }
    }
}

/// Kafka's name for a metadata.version level, or the number if the level is unknown.
pub(crate) fn level_name(level: i16) -> Cow<'static, str> {
    levels::level(level).map_or_else(|| level.to_string().into(), |known| known.name.into())
}

fn thousands(n: usize) -> String {
    Thousands(n as u64).to_string()
}

impl Tree<'_> {
    /// A short summary of a node.
    pub(crate) fn annotation(&self, node: &Node) -> Annotation {
        let state = self.state;
        let image = state.image();
        let decommissioned = || image.decommissioned_controllers().count();
        let fenced = || image.cluster().brokers().values().filter(|broker| broker.fenced).count();
        let number = |n: usize| Annotation::plain(thousands(n));
        match node {
            Node::Topics | Node::TopicsBy(TopicsBy::Id) => {
                replication_annotation(image.topics().len(), image.topics().partition_counts())
            }
            Node::TopicsBy(TopicsBy::Name) => {
                replication_annotation(image.topics().reachable_by_name().count(), image.topics().partition_counts())
            }
            Node::Topic(by, id) => {
                let Some(topic) = image.topics().by_id(*id) else {
                    return Annotation::default();
                };
                let all = topic.partitions();
                let count = |what: fn(&Partition) -> bool| all.iter().filter(|p| what(p)).count();
                let sums = PartitionCounts {
                    offline: count(Partition::is_offline),
                    under_replicated: count(Partition::is_under_replicated),
                    ..PartitionCounts::default()
                };
                let annotation = replication_annotation(all.len(), sums);
                match by {
                    TopicsBy::Id => Annotation { text: format!("{} {}", topic.name(), annotation.text), ..annotation },
                    TopicsBy::Name => annotation,
                }
            }
            Node::Cluster if decommissioned() == 0 && fenced() > 0 => {
                Annotation::with_status(StatusMark::Warning, format!("{} fenced", thousands(fenced())))
            }
            Node::Cluster | Node::Decommissioned if decommissioned() == 0 => Annotation::default(),
            Node::Decommissioned => Annotation::with_status(StatusMark::Decommissioned, thousands(decommissioned())),
            Node::Cluster => Annotation::with_status(
                StatusMark::Decommissioned,
                format!("{} decommissioned", thousands(decommissioned())),
            ),
            Node::Objects(Kind::Controller) => {
                let all = image.cluster().controllers().len();
                Annotation::count(all, decommissioned(), StatusMark::Decommissioned, "decommissioned")
            }
            Node::Objects(Kind::Broker) => {
                Annotation::count(image.cluster().brokers().len(), fenced(), StatusMark::Warning, "fenced")
            }
            Node::Objects(Kind::Problem) => {
                let counts = state.defects().counts().map(|(.., count)| count);
                match (counts.fold(0, u64::saturating_add), state.defects().max_severity()) {
                    (0, _) | (_, None) => Annotation::with_status(StatusMark::Good, "no damage"),
                    (all, Some(worst)) => {
                        Annotation { status: StatusMark::from_severity(worst), text: Thousands(all).to_string() }
                    }
                }
            }
            Node::Objects(Kind::Transaction) => match (state.transactions().len(), state.open_transaction()) {
                (all, Some(_)) => {
                    Annotation::with_status(StatusMark::Warning, format!("{}, the last is open", thousands(all)))
                }
                (all, None) => number(all),
            },
            Node::Acls => number(image.acls().len()),
            Node::Scram => number(image.scram().len()),
            Node::Objects(Kind::Voter) => match image.quorum().voters() {
                Some(set) => number(set.voters.len()),
                None if image.quorum_kind() == QuorumKind::Static => Annotation::plain("static quorum"),
                None => Annotation::plain("not known"),
            },
            Node::StaticConfigs => match self.child_nodes(node).len() {
                0 => Annotation::plain("not reported"),
                1 => Annotation::plain("1 broker"),
                n => Annotation::plain(format!("{} brokers", thousands(n))),
            },
            Node::Version => Annotation::plain(env!("CARGO_PKG_VERSION")),
            Node::Root | Node::Image | Node::Local | Node::Quorum | Node::ProducerIds => Annotation::default(),
            Node::TopicField(_, _, field) => Annotation::plain(
                self.object(node).and_then(|topic| topic.get(field)).map_or_else(String::new, |v| v.inline()),
            ),
            Node::Partition(..) | Node::DecommissionedController(_) | Node::Object(_) => {
                self.object(node).map_or_else(|| Annotation::plain("none"), |object| self.object_annotation(&object))
            }
            _ => number(self.child_nodes(node).len()),
        }
    }

    fn object_annotation(&self, object: &Object<'_>) -> Annotation {
        let image = self.state.image();
        let is_voter = |id: i32| {
            let set = image.quorum().voters();
            set.is_some_and(|set| set.voters.iter().any(|voter| voter.id.0 == id))
        };
        match object.data() {
            ObjectData::Partition(_, partition) => partition_annotation(partition),
            ObjectData::Controller(controller) => match controller.decommission {
                Some(_) if is_voter(controller.id) => {
                    Annotation::with_status(StatusMark::Error, "decommissioned, yet a voter")
                }
                Some(mark) => {
                    let since = image.log().origin(mark.since).map(|origin| {
                        let or_before = if origin.in_snapshot { " or before" } else { "" };
                        format!(" since offset {}{or_before}", origin.offset)
                    });
                    Annotation::with_status(
                        StatusMark::Decommissioned,
                        format!("decommissioned{}", since.unwrap_or_default()),
                    )
                }
                None => Annotation::default(),
            },
            ObjectData::Voter(voter, _) => {
                let controller = image.cluster().controllers().get(&voter.id.0);
                match controller.and_then(|controller| controller.decommission) {
                    Some(_) => Annotation::with_status(StatusMark::Error, "decommissioned, yet a voter"),
                    None => Annotation::default(),
                }
            }
            ObjectData::Broker(broker) if matches!(object.id(), Id::Broker(_)) => match broker.state() {
                BrokerState::Active => Annotation::default(),
                state => Annotation::with_status(StatusMark::Warning, state.describe()),
            },
            ObjectData::Problem(problem, _) => Annotation {
                status: StatusMark::from_severity(problem.severity),
                text: format!("{}: {}", problem.code.as_str(), problem.summary),
            },
            ObjectData::Transaction(transaction) => {
                let name = transaction.name.as_deref().unwrap_or("without a name");
                match transaction.end {
                    TransactionEnd::Committed(_) => Annotation::plain(format!("{name}, committed")),
                    TransactionEnd::Aborted { .. } => Annotation::plain(format!("{name}, aborted")),
                    TransactionEnd::Open => Annotation::with_status(StatusMark::Warning, format!("{name}, open")),
                }
            }
            ObjectData::Level(level, _) => match (object.id(), level) {
                (Id::Feature(name), Some(level)) if **name == *METADATA_VERSION => {
                    Annotation::plain(format!("{} ({level})", level_name(level)))
                }
                (Id::Feature(name), None) if **name == *KRAFT_VERSION => Annotation::plain("not known"),
                (_, level) => Annotation::plain(level.map_or_else(|| "none".to_owned(), |level| level.to_string())),
            },
            ObjectData::EpochLeader(leader) => Annotation::plain(format!("node {}", leader.leader)),
            ObjectData::File(file) => Annotation::plain(format!("{:#}", ByteSize(file.size()))),
            ObjectData::IgnoredFile(file) => Annotation::plain(format!("ignored: {}", file.reason)),
            ObjectData::Record(_) if matches!(object.id(), Id::Acl(_)) => {
                let fields = ["permissionType", "principal", "operation", "resourceType", "resourceName"];
                let text = fields.iter().filter_map(|field| Some(object.get(field)?.inline()));
                Annotation::plain(text.collect::<Vec<_>>().join(" "))
            }
            _ => {
                let value = ["value", "nextProducerId", "state"].iter().find_map(|field| object.get(field));
                match value.map(|value| if self.reveals_secrets() { value.revealed() } else { value }) {
                    // Distinguish an empty string from null.
                    Some(Value::Text(text)) if text.is_empty() => Annotation::plain("\"\""),
                    Some(value) => Annotation::plain(value.inline()),
                    None => Annotation::default(),
                }
            }
        }
    }
}

/// A total, and the number of offline or else under-replicated partitions.
fn replication_annotation(all: usize, sums: PartitionCounts) -> Annotation {
    match sums.offline {
        0 => Annotation::count(all, sums.under_replicated, StatusMark::Warning, "under-replicated"),
        offline => Annotation::count(all, offline, StatusMark::Error, "offline"),
    }
}

fn partition_annotation(partition_annotation: &Partition) -> Annotation {
    if partition_annotation.is_offline() {
        return Annotation::with_status(StatusMark::Error, "offline");
    }
    let leader = format!("leader {}", partition_annotation.leader());
    let (isr, replicas) = (partition_annotation.isr_count(), partition_annotation.replica_count());
    match (partition_annotation.is_under_replicated(), partition_annotation.is_reassigning()) {
        (true, _) => Annotation::with_status(StatusMark::Warning, format!("{leader}, {isr} of {replicas} in sync")),
        (false, true) => Annotation::plain(format!("{leader}, reassigning")),
        (false, false) => Annotation::plain(leader),
    }
}

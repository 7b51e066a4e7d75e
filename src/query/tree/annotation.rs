//! Short annotations shown next to node names: counts, and a status mark if something needs
//! attention.

use super::{Node, TopicsBy, Tree};
use crate::base::problem::Severity;
use crate::base::text::{ByteSize, Thousands, counted};
use crate::image::{
    Controller, KRAFT_VERSION, METADATA_VERSION, Needs, Partition, QuorumKind, TransactionEnd,
};
use crate::kafka::levels;
use crate::model::nodes::BrokerPhase;
use crate::model::{Id, Kind, Object, ObjectData, Value};
use itertools::Itertools;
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

    fn with_text(self, text: impl ToString) -> Annotation {
        Annotation { status: Some(self), text: text.to_string(), is_unknown: false }
    }
}

/// An optional status and unescaped text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Annotation {
    pub status: Option<StatusMark>,
    pub text: String,
    /// Whether it only says that the state of its object is unknown.
    pub is_unknown: bool,
}

impl Annotation {
    fn unknown() -> Self {
        Self { is_unknown: true, ..Self::plain("?") }
    }

    fn plain(text: impl ToString) -> Self {
        Self { status: None, text: text.to_string(), is_unknown: false }
    }

    /// A total, and how many of those need attention.
    fn total_and_affected(all: usize, affected: usize, status: StatusMark, what: &str) -> Self {
        let all = Thousands(all as u64);
        if affected == 0 {
            Self::plain(all)
        } else {
            status.with_text(format!("{all}, {} {what}", thousands(affected)))
        }
    }
}

/// Kafka's name for a metadata.version level, or the number if the level is unknown.
pub(crate) fn metadata_version_name(level: i16) -> Cow<'static, str> {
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
        if let Some(annotation) = self.annotate_partly_known(node) {
            return annotation;
        }

        let decommissioned = || image.decommissioned_controllers().count();
        let fenced = || image.cluster().brokers().values().filter(|broker| broker.fenced).count();
        let number = |n: usize| Annotation::plain(thousands(n));
        let sums = image.topics().partition_counts();
        let topics = |count| topics_annotation(count, sums.offline, sums.under_replicated);
        match node {
            Node::Topics | Node::TopicsBy(TopicsBy::Id) => topics(image.topics().len()),
            Node::TopicsBy(TopicsBy::Name) => topics(image.topics().reachable_by_name().count()),
            Node::Topic(by, id) => {
                let Some(topic) = image.topics().by_id(*id) else { return Annotation::default() };
                let all = topic.partitions();
                let count = |what: fn(&Partition) -> bool| all.iter().filter(|p| what(p)).count();
                let offline = count(Partition::is_offline);
                let under_replicated = count(Partition::is_under_replicated);
                let annotation = topic_annotation(all.len(), offline, under_replicated);
                match by {
                    TopicsBy::Id => Annotation {
                        text: format!("{} {}", topic.name(), annotation.text),
                        ..annotation
                    },
                    TopicsBy::Name => annotation,
                }
            }
            Node::Cluster if decommissioned() == 0 && fenced() > 0 => {
                StatusMark::Warning.with_text(format!("{} down", thousands(fenced())))
            }
            Node::Cluster | Node::Decommissioned if decommissioned() == 0 => Annotation::default(),
            Node::Decommissioned => {
                StatusMark::Decommissioned.with_text(thousands(decommissioned()))
            }
            Node::Cluster => StatusMark::Decommissioned
                .with_text(format!("{} decommissioned", thousands(decommissioned()))),
            Node::Objects(Kind::Controller) => {
                let all = image.cluster().controllers().len();
                Annotation::total_and_affected(
                    all,
                    decommissioned(),
                    StatusMark::Decommissioned,
                    "decommissioned",
                )
            }
            Node::Objects(Kind::Broker) => Annotation::total_and_affected(
                image.cluster().brokers().len(),
                fenced(),
                StatusMark::Warning,
                "down",
            ),
            Node::Objects(Kind::Problem) => {
                let counts = state.defects().counts().map(|(.., count)| count);
                match (counts.fold(0, u64::saturating_add), state.defects().max_severity()) {
                    (0, _) | (_, None) => StatusMark::Good.with_text("no damage"),
                    (all, Some(worst)) => Annotation {
                        status: StatusMark::from_severity(worst),
                        text: format!("{} in these files", Thousands(all)),
                        is_unknown: false,
                    },
                }
            }
            Node::Objects(Kind::Transaction) => {
                match (state.transactions().len(), state.open_transaction()) {
                    (all, Some(_)) => StatusMark::Warning
                        .with_text(format!("{}, the last is open", thousands(all))),
                    (all, None) => number(all),
                }
            }
            Node::Acls => number(image.acls().len()),
            Node::Scram => number(image.scram().len()),
            Node::Objects(Kind::Voter) => match image.quorum().voters() {
                Some(set) => number(set.voters.len()),
                None if image.quorum_kind() == QuorumKind::Static => {
                    Annotation::plain("static quorum")
                }
                None => Annotation::plain("not known"),
            },
            Node::StaticConfigs => match self.child_nodes(node).len() {
                0 => Annotation::plain("not reported"),
                n => Annotation::plain(counted(thousands(n), "node", "nodes")),
            },
            _ if self.is_withheld(node) => Annotation::plain("not reported"),
            Node::ProgramVersion => Annotation::plain(env!("CARGO_PKG_VERSION")),
            Node::Root | Node::Image | Node::Local | Node::Quorum | Node::ProducerIds => {
                Annotation::default()
            }
            Node::TopicField(..) => {
                Annotation::plain(self.metadata_shell_text(node).unwrap_or_default())
            }
            Node::Partition(..) | Node::DecommissionedController(_) | Node::Object(_) => {
                self.object(node).map_or_else(
                    || Annotation::plain("none"),
                    |object| self.object_annotation(&object),
                )
            }
            _ => number(self.child_nodes(node).len()),
        }
    }

    /// Says only what is certain. `None` if the usual annotation reads nothing that is unknown.
    fn annotate_partly_known(&self, node: &Node) -> Option<Annotation> {
        let image = self.state.image();
        let unknowns = image.unknowns()?;
        if matches!(node, Node::TopicField(..) | Node::ProgramVersion) {
            return None;
        }
        let Some(object) = self.object(node) else { return Some(Annotation::default()) };

        let is = |field| object.get(field).is_some_and(|value| value.is_true_or_positive());
        let lacks = |field| object.get(field).is_some_and(|value| value.is_unknown());
        Some(match object.id().kind() {
            _ if matches!(object.data(), ObjectData::Unknown) => Annotation::unknown(),
            _ if Needs::Health.are_met_by(image) => return None,
            Kind::Broker | Kind::Partition if !unknowns.affects(object.id(), image) => return None,
            Kind::Topic | Kind::Partition if is("offline") => {
                StatusMark::Error.with_text("offline")
            }
            Kind::Topic | Kind::Partition if is("underReplicated") => {
                StatusMark::Warning.with_text("under-replicated")
            }
            Kind::Broker if is("fenced") => StatusMark::Warning.with_text("fenced"),
            Kind::Topic | Kind::Partition if lacks("offline") || lacks("underReplicated") => {
                Annotation::unknown()
            }
            Kind::Broker if lacks("fenced") => Annotation::unknown(),
            Kind::Topic | Kind::Partition | Kind::Broker => Annotation::default(),
            _ => return None,
        })
    }

    fn object_annotation(&self, object: &Object<'_>) -> Annotation {
        let image = self.state.image();
        let is_decommissioned_voter = |id: i32| {
            let is_voter = image
                .quorum()
                .voters()
                .is_some_and(|set| set.voters.iter().any(|voter| voter.id.0 == id));
            is_voter
                && image.decommissioned_controllers().any(|(controller, _)| controller.id == id)
        };
        if matches!(object.id(), Id::Controller(id) | Id::Voter(id) if is_decommissioned_voter(*id))
        {
            return StatusMark::Error.with_text("decommissioned, but still a voter");
        }
        match object.data() {
            ObjectData::Partition(_, partition) => partition_annotation(partition),
            ObjectData::Controller(Controller {
                decommission_record: Some(decommission), ..
            }) => {
                // The offset of a snapshot is not when it happened.
                let origin = image.log().origin(*decommission).filter(|it| !it.in_snapshot);
                let since = origin.map(|origin| format!(" since offset {}", origin.offset));
                StatusMark::Decommissioned
                    .with_text(format!("decommissioned{}", since.unwrap_or_default()))
            }
            ObjectData::Controller(_) | ObjectData::Voter(..) => Annotation::default(),
            ObjectData::Broker(broker) if matches!(object.id(), Id::Broker(_)) => {
                match BrokerPhase::of(broker, image.records()) {
                    BrokerPhase::Up => Annotation::default(),
                    phase => StatusMark::Warning.with_text(phase.label()),
                }
            }
            ObjectData::Problem(problem, _) => Annotation {
                status: StatusMark::from_severity(problem.severity),
                text: format!("{}: {}", problem.code.as_str(), problem.summary),
                is_unknown: false,
            },
            ObjectData::Transaction(transaction) => {
                let name = transaction.name.as_deref().unwrap_or("without a name");
                let text = format!("{name}, {}", transaction.end.name());
                if transaction.end == TransactionEnd::Open {
                    StatusMark::Warning.with_text(text)
                } else {
                    Annotation::plain(text)
                }
            }
            ObjectData::FeatureLevel(level, _) => match (object.id(), level) {
                (Id::Feature(name), Some(level)) if **name == *METADATA_VERSION => {
                    Annotation::plain(format!("{} ({level})", metadata_version_name(level)))
                }
                (Id::Feature(name), None) if **name == *KRAFT_VERSION => {
                    Annotation::plain("not known")
                }
                (_, level) => Annotation::plain(
                    level.map_or_else(|| "none".to_owned(), |level| level.to_string()),
                ),
            },
            ObjectData::EpochLeader(leader) => Annotation::plain(format!("node {}", leader.leader)),
            ObjectData::File(file) => Annotation::plain(ByteSize(file.size).to_string()),
            ObjectData::IgnoredFile(file) => Annotation::plain(format!("ignored: {}", file.reason)),
            ObjectData::SingleRecord(_) if matches!(object.id(), Id::Acl(_)) => {
                let fields =
                    ["permissionType", "principal", "operation", "resourceType", "resourceName"];
                Annotation::plain(
                    fields.iter().filter_map(|field| Some(object.get(field)?.to_line())).join(" "),
                )
            }
            _ => {
                let value =
                    ["value", "nextProducerId", "state"].iter().find_map(|field| object.get(field));
                match value
                    .map(|value| if self.reveals_secrets() { value.revealed() } else { value })
                {
                    // Distinguish an empty string from null.
                    Some(Value::Text(text)) if text.is_empty() => Annotation::plain("\"\""),
                    Some(value) => Annotation::plain(value.to_line()),
                    None => Annotation::default(),
                }
            }
        }
    }
}

/// `20`, or if any partition needs attention, `20; 1 partition offline`.
fn topics_annotation(count: usize, offline: usize, under_replicated: usize) -> Annotation {
    let count = thousands(count);
    let Some((status, affected, state)) = worst_partitions(offline, under_replicated) else {
        return Annotation::plain(count);
    };
    let affected = counted(thousands(affected), "partition", "partitions");
    status.with_text(format!("{count}; {affected} {state}"))
}

/// `12`, or if any partition needs attention, `3 of 12 under-replicated`.
fn topic_annotation(partitions: usize, offline: usize, under_replicated: usize) -> Annotation {
    let all = thousands(partitions);
    match worst_partitions(offline, under_replicated) {
        Some((status, count, state)) => {
            status.with_text(format!("{} of {all} {state}", thousands(count)))
        }
        None => Annotation::plain(all),
    }
}

/// The offline partitions, or else the under-replicated ones: their mark, number and state.
fn worst_partitions(
    offline: usize,
    under_replicated: usize,
) -> Option<(StatusMark, usize, &'static str)> {
    if offline > 0 {
        Some((StatusMark::Error, offline, "offline"))
    } else if under_replicated > 0 {
        Some((StatusMark::Warning, under_replicated, "under-replicated"))
    } else {
        None
    }
}

fn partition_annotation(partition: &Partition) -> Annotation {
    if partition.is_offline() {
        return StatusMark::Error.with_text("offline");
    }
    let leader = format!("leader {}", partition.leader());
    let isr = partition.isr_count();
    let replicas = partition.replica_count();
    if partition.is_under_replicated() {
        StatusMark::Warning.with_text(format!("{leader}, {isr} of {replicas} in sync"))
    } else if partition.is_reassigning() {
        Annotation::plain(format!("{leader}, reassigning"))
    } else {
        Annotation::plain(leader)
    }
}

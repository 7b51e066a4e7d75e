//! Short annotations shown next to node names: counts, and a status sign if something needs attention.

use super::{Node, TopicsBy, Tree};
use crate::image::Standing;
use crate::image::{KRAFT_VERSION, METADATA_VERSION, Partition, PartitionSums, QuorumKind, TransactionEnd};
use crate::kafka::levels;
use crate::model::{Id, Kind, Object, Part, Value};
use crate::problem::Severity;
use crate::text::{ByteSize, Thousands};
use std::borrow::Cow;

/// A status indicator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    Good,
    Warning,
    Error,
    /// A decommissioned controller.
    Decommissioned,
}

impl Sign {
    pub fn of(severity: Severity) -> Option<Self> {
        match severity {
            Severity::Error => Some(Self::Error),
            Severity::Warning => Some(Self::Warning),
            Severity::Info => None,
        }
    }
}

/// An optional sign and unescaped text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Note {
    pub sign: Option<Sign>,
    pub words: String,
}

impl Note {
    fn plain(words: impl Into<String>) -> Self {
        Self { sign: None, words: words.into() }
    }

    fn signed(sign: Sign, words: impl Into<String>) -> Self {
        Self { sign: Some(sign), words: words.into() }
    }

    /// A total, and how many of those need attention.
    fn count(all: usize, some: usize, sign: Sign, what: &str) -> Self {
        match some {
            0 => Self::plain(thousands(all)),
            _ => Self::signed(sign, format!("{}, {} {what}", thousands(all), thousands(some))),
        }
    }
}

/// Kafka's name for a metadata.version level, or the number if the level is unknown.
pub fn level_name(level: i16) -> Cow<'static, str> {
    levels::level(level).map_or_else(|| level.to_string().into(), |known| known.name.into())
}

fn thousands(n: usize) -> String {
    Thousands(n as u64).to_string()
}

impl Tree<'_> {
    /// A short summary of a node.
    pub fn note(&self, node: &Node) -> Note {
        let state = self.state;
        let image = state.image();
        let decommissioned = || image.marked().count();
        let fenced = || image.cluster().brokers().values().filter(|broker| broker.fenced).count();
        let number = |n: usize| Note::plain(thousands(n));
        match node {
            Node::Topics | Node::TopicsBy(TopicsBy::Id) => replicas(image.topics().len(), image.topics().sums()),
            Node::TopicsBy(TopicsBy::Name) => replicas(image.topics().named().count(), image.topics().sums()),
            Node::Topic(by, id) => {
                let Some(topic) = image.topics().by_id(*id) else {
                    return Note::default();
                };
                let all = topic.partitions();
                let count = |what: fn(&Partition) -> bool| all.iter().filter(|p| what(p)).count();
                let sums = PartitionSums {
                    offline: count(Partition::is_offline),
                    under_replicated: count(Partition::is_under_replicated),
                    ..PartitionSums::default()
                };
                let note = replicas(all.len(), sums);
                match by {
                    TopicsBy::Id => Note { words: format!("{} {}", topic.name(), note.words), ..note },
                    TopicsBy::Name => note,
                }
            }
            Node::Cluster if decommissioned() == 0 && fenced() > 0 => {
                Note::signed(Sign::Warning, format!("{} fenced", thousands(fenced())))
            }
            Node::Cluster | Node::Decommissioned if decommissioned() == 0 => Note::default(),
            Node::Decommissioned => Note::signed(Sign::Decommissioned, thousands(decommissioned())),
            Node::Cluster => {
                Note::signed(Sign::Decommissioned, format!("{} decommissioned", thousands(decommissioned())))
            }
            Node::Objects(Kind::Controller) => {
                let all = image.cluster().controllers().len();
                Note::count(all, decommissioned(), Sign::Decommissioned, "decommissioned")
            }
            Node::Objects(Kind::Broker) => {
                Note::count(image.cluster().brokers().len(), fenced(), Sign::Warning, "fenced")
            }
            Node::Objects(Kind::Problem) => {
                let counts = state.defects().counts().map(|(.., count)| count);
                match (counts.fold(0, u64::saturating_add), state.defects().worst()) {
                    (0, _) | (_, None) => Note::signed(Sign::Good, "no damage"),
                    (all, Some(worst)) => Note { sign: Sign::of(worst), words: Thousands(all).to_string() },
                }
            }
            Node::Objects(Kind::Transaction) => match (state.transactions().len(), state.open_transaction()) {
                (all, Some(_)) => Note::signed(Sign::Warning, format!("{}, the last is open", thousands(all))),
                (all, None) => number(all),
            },
            Node::Acls => number(image.acls().len()),
            Node::Scram => number(image.scram().len()),
            Node::Objects(Kind::Voter) => match image.quorum().voters() {
                Some(set) => number(set.voters.len()),
                None if image.quorum_kind() == QuorumKind::Static => Note::plain("static quorum"),
                None => Note::plain("not known"),
            },
            Node::StaticConfigs => match self.listed(node).len() {
                0 => Note::plain("not reported"),
                1 => Note::plain("1 broker"),
                n => Note::plain(format!("{} brokers", thousands(n))),
            },
            Node::Version => Note::plain(env!("CARGO_PKG_VERSION")),
            Node::Root | Node::Image | Node::Local | Node::Quorum | Node::ProducerIds => Note::default(),
            Node::TopicField(_, _, field) => Note::plain(
                self.object(node).and_then(|topic| topic.get(field)).map_or_else(String::new, |v| v.inline()),
            ),
            Node::Partition(..) | Node::DecommissionedController(_) | Node::Object(_) => {
                self.object(node).map_or_else(|| Note::plain("none"), |object| self.object_note(&object))
            }
            _ => number(self.listed(node).len()),
        }
    }

    fn object_note(&self, object: &Object<'_>) -> Note {
        let image = self.state.image();
        let is_voter = |id: i32| {
            let set = image.quorum().voters();
            set.is_some_and(|set| set.voters.iter().any(|voter| voter.id.0 == id))
        };
        match object.part() {
            Part::Partition(_, partition) => self::partition(partition),
            Part::Controller(controller) => match controller.mark {
                Some(_) if is_voter(controller.id) => Note::signed(Sign::Error, "decommissioned, yet a voter"),
                Some(mark) => {
                    let since = image.log().origin(mark.since).map(|origin| {
                        let or_before = if origin.in_checkpoint { " or before" } else { "" };
                        format!(" since offset {}{or_before}", origin.offset)
                    });
                    Note::signed(Sign::Decommissioned, format!("decommissioned{}", since.unwrap_or_default()))
                }
                None => Note::default(),
            },
            Part::Voter(voter, _) => {
                let controller = image.cluster().controllers().get(&voter.id.0);
                match controller.and_then(|controller| controller.mark) {
                    Some(_) => Note::signed(Sign::Error, "decommissioned, yet a voter"),
                    None => Note::default(),
                }
            }
            Part::Broker(broker) if matches!(object.id(), Id::Broker(_)) => match broker.standing() {
                Standing::Active => Note::default(),
                standing => Note::signed(Sign::Warning, standing.words()),
            },
            Part::Problem(problem, _) => Note {
                sign: Sign::of(problem.severity),
                words: format!("{}: {}", problem.code.as_str(), problem.summary),
            },
            Part::Transaction(transaction) => {
                let name = transaction.name.as_deref().unwrap_or("without a name");
                match transaction.end {
                    TransactionEnd::Committed(_) => Note::plain(format!("{name}, committed")),
                    TransactionEnd::Aborted { .. } => Note::plain(format!("{name}, aborted")),
                    TransactionEnd::Open => Note::signed(Sign::Warning, format!("{name}, open")),
                }
            }
            Part::Level(level, _) => match (object.id(), level) {
                (Id::Feature(name), Some(level)) if **name == *METADATA_VERSION => {
                    Note::plain(format!("{} ({level})", level_name(level)))
                }
                (Id::Feature(name), None) if **name == *KRAFT_VERSION => Note::plain("not known"),
                (_, level) => Note::plain(level.map_or_else(|| "none".to_owned(), |level| level.to_string())),
            },
            Part::EpochLeader(leader) => Note::plain(format!("node {}", leader.leader)),
            Part::File(file) => Note::plain(format!("{:#}", ByteSize(file.size()))),
            Part::IgnoredFile(file) => Note::plain(format!("ignored: {}", file.why)),
            Part::Record(_) if matches!(object.id(), Id::Acl(_)) => {
                let fields = ["permissionType", "principal", "operation", "resourceType", "resourceName"];
                let words = fields.iter().filter_map(|field| Some(object.get(field)?.inline()));
                Note::plain(words.collect::<Vec<_>>().join(" "))
            }
            _ => {
                let value = ["value", "nextProducerId", "state"].iter().find_map(|field| object.get(field));
                match value.map(|value| if self.reveals() { value.revealed() } else { value }) {
                    // Distinguish an empty string from null.
                    Some(Value::Text(text)) if text.is_empty() => Note::plain("\"\""),
                    Some(value) => Note::plain(value.inline()),
                    None => Note::default(),
                }
            }
        }
    }
}

/// A total, and the number of offline or else under-replicated partitions.
fn replicas(all: usize, sums: PartitionSums) -> Note {
    match sums.offline {
        0 => Note::count(all, sums.under_replicated, Sign::Warning, "under-replicated"),
        offline => Note::count(all, offline, Sign::Error, "offline"),
    }
}

fn partition(partition: &Partition) -> Note {
    if partition.is_offline() {
        return Note::signed(Sign::Error, "offline");
    }
    let leader = format!("leader {}", partition.leader());
    let (isr, replicas) = (partition.isr_count(), partition.replica_count());
    match (partition.is_under_replicated(), partition.is_reassigning()) {
        (true, _) => Note::signed(Sign::Warning, format!("{leader}, {isr} of {replicas} in sync")),
        (false, true) => Note::plain(format!("{leader}, reassigning")),
        (false, false) => Note::plain(leader),
    }
}

//! The INFO entries that show how far a process has got.

use crate::base::ids::Timestamp;
use crate::server_log::catalog::Sieve;
use std::sync::LazyLock;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Every program of Kafka logs this first, including the format tool.
    ProgramLaunched,
    ServerLaunched,
    /// The start script of a container has nothing left to do.
    SetupFinished,
    Starting,
    /// With the true time.
    ClockRead(Timestamp),
    /// With the high watermark of the metadata log.
    CaughtUp(Option<i64>),
    /// With the broker epoch.
    Registered(Option<i64>),
    /// With the epoch of the quorum.
    LeaderElected(Option<i64>),
    ElectionBegun(Option<i64>),
    /// With the number of logs in one log directory.
    Recovering(u64),
    Recovered,
    Started,
    IsrUpdated,
    Signaled,
    ShuttingDown,
}

/// Gets the text before some words, and the text after them.
type Parser = fn(&str, &str) -> Option<Step>;

// Kafka: Log4jControllerRegistration, LoggingSignalHandler, KafkaRaftServer, KafkaServer,
// AppInfoParser, MetadataLoader, BrokerLifecycleManager, QuorumController, LogManager, Partition.
const WORDINGS: [(&str, Parser); 17] = [
    ("kafka:type=kafka.Log4jController", |before, _| {
        before.contains("Registered").then_some(Step::ProgramLaunched)
    }),
    ("Registered signal handlers", |_, _| Some(Step::ServerLaunched)),
    ("** Kafka setup finished", |_, _| Some(Step::SetupFinished)),
    ("] Starting broker", |_, _| Some(Step::Starting)),
    ("] Starting controller", |_, _| Some(Step::Starting)),
    ("Kafka startTimeMs: ", |_, after| Some(Step::ClockRead(Timestamp(first_number(after)?)))),
    ("The loader finished catching up", |_, after| Some(Step::CaughtUp(first_number(after)))),
    ("Successfully registered broker", |_, after| Some(Step::Registered(find_epoch(after)))),
    (", the leader is ", |before, after| {
        let epoch = find_epoch(before);
        let has_leader = !after.starts_with("(none)");
        Some(if has_leader { Step::LeaderElected(epoch) } else { Step::ElectionBegun(epoch) })
    }),
    ("Becoming the active controller", |_, after| Some(Step::LeaderElected(find_epoch(after)))),
    (" since no clean shutdown file was found", |before, _| {
        let count = before.split(' ').find_map(|word| word.parse().ok());
        Some(Step::Recovering(count.unwrap_or(0)))
    }),
    (" (unclean log dirs = ", |_, _| Some(Step::Recovered)),
    ("Kafka Server started", |_, _| Some(Step::Started)),
    // A broker in ZooKeeper mode.
    ("[KafkaServer id=", |_, after| after.contains("] started").then_some(Step::Started)),
    ("] ISR updated to ", |_, _| Some(Step::IsrUpdated)),
    ("Terminating process due to signal", |_, _| Some(Step::Signaled)),
    ("Transition from STARTED to SHUTTING_DOWN", |_, _| Some(Step::ShuttingDown)),
];

impl Step {
    pub(super) fn find(text: &str) -> Option<Self> {
        static SIEVE: LazyLock<Sieve> = LazyLock::new(|| {
            Sieve::new(&WORDINGS.map(|(words, _)| words)).expect("the words are long enough")
        });
        SIEVE.find_iter(text).find_map(|(index, start)| {
            let (words, parse) = WORDINGS[index];
            // The sieve ignores the case.
            parse(text.get(..start)?, text.get(start..)?.strip_prefix(words)?)
        })
    }

    /// Whether only a process that is starting logs it.
    pub(super) fn is_of_startup(self) -> bool {
        matches!(self, Self::Starting | Self::Registered(_) | Self::Started)
    }
}

fn first_number(text: &str) -> Option<i64> {
    text.split([' ', ',', '.']).find_map(|word| word.parse().ok())
}

/// The number in `with broker epoch 13` or `In the new epoch 7`.
fn find_epoch(text: &str) -> Option<i64> {
    first_number(text.split_once(" epoch ")?.1)
}

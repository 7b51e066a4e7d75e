//! One entry under "Not checked", and what it means for the proof of a safe start.

use crate::base::text::{Detail, ShortForm};
use crate::predict::{MissingInput, UnknownReason};
use serde::{Serialize, Serializer};
use std::fmt;

/// One entry under "Not checked". JSON has its whole phrase, and `Display` the short form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotChecked {
    /// What it is about.
    pub kind: Unchecked,
    phrase: String,
    short_form: Option<ShortForm>,
}

/// What was not checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unchecked {
    /// A part of the proof of a safe start, which is missing for this reason.
    Proof(UnknownReason),
    /// The current files of nodes that have restarted since they were bundled.
    CurrentFiles,
    /// Which of several copies of a node Kafka uses.
    ChoiceOfCopies,
    /// The other nodes and the partitions, at an earlier time.
    EarlierTime,
    /// The metadata of some voters.
    Voters,
    /// Replicas that were not passed.
    PartitionData,
    /// The disks of brokers that have no replica.
    IdleBrokers,
    /// Further log directories of nodes that were passed.
    LogDirs,
    /// Partitions or segments that are links, or cannot be read.
    UnreadablePartitions,
    /// The `meta.properties` of a copy of the metadata.
    Identity,
    /// The cluster comes without any `server.properties`.
    AllConfigs,
    /// That of a node that was passed.
    SomeConfigs,
    /// Those of nodes that were not passed.
    ConfigsOfAbsentNodes,
    /// Whether a node reaches the quorum at the addresses in its file.
    QuorumAddresses,
    /// Values in `server.properties` that are masked or come from a provider.
    ConfigValues,
    /// Values in the metadata that a bundle has masked.
    MaskedRecords,
    /// Credentials and quotas before the oldest snapshot.
    ExpiredRecords,
    /// The records before the newest snapshot.
    OlderRecords,
    /// The rest of a log whose segments were passed one by one.
    RestOfLooseLog,
    /// The flushed segments of topics.
    FlushedSegments,
    /// Why some messages are on no disk any more.
    RemovedMessages,
    /// Archives and copies beside the log directories.
    SpareCopies,
    /// Owners, free space, and the files that macOS adds to an archive.
    FileSystem,
    /// The Kafka release that will be started.
    Release,
    /// The network, key stores, plugins, tiered storage and the JAAS file.
    Environment,
    /// Kafka's application logs among the files.
    ServerLogs,
}

/// What an entry means for the claim that a start is safe.
pub(in crate::diagnosis) enum Bearing {
    BlocksProof(UnknownReason),
    OutsideClaim,
}

impl Unchecked {
    pub(in crate::diagnosis) fn bearing(self) -> Bearing {
        use Bearing::{BlocksProof, OutsideClaim};
        match self {
            Self::Proof(reason) => BlocksProof(reason),
            Self::CurrentFiles | Self::EarlierTime => BlocksProof(UnknownReason::Backups),
            Self::ChoiceOfCopies => BlocksProof(UnknownReason::SeveralCopies),
            Self::Voters => BlocksProof(UnknownReason::AbsentVoters),
            Self::PartitionData => {
                BlocksProof(UnknownReason::PartOfCluster(MissingInput::PartitionData))
            }
            Self::LogDirs => BlocksProof(UnknownReason::AbsentLogDirs),
            Self::UnreadablePartitions => BlocksProof(UnknownReason::UnreadablePaths),
            Self::AllConfigs | Self::SomeConfigs => BlocksProof(UnknownReason::AbsentConfigs),
            Self::QuorumAddresses => BlocksProof(UnknownReason::ControllerAddress),

            // Another proof demands what a start depends on: the values that decide it, and the
            // identity of each node. The rest belongs to no replica and no voter.
            Self::ConfigValues | Self::Identity => OutsideClaim,
            Self::IdleBrokers | Self::ConfigsOfAbsentNodes => OutsideClaim,
            // Kafka does not read these on startup.
            Self::ExpiredRecords
            | Self::OlderRecords
            | Self::RestOfLooseLog
            | Self::FlushedSegments
            | Self::SpareCopies
            | Self::ServerLogs => OutsideClaim,
            // A start removes no message because of these.
            Self::MaskedRecords | Self::RemovedMessages => OutsideClaim,
            // No copy of the files can show these.
            Self::FileSystem | Self::Release | Self::Environment => OutsideClaim,
        }
    }
}

impl NotChecked {
    pub(crate) fn new(kind: Unchecked, phrase: impl Into<String>) -> Self {
        Self { kind, phrase: phrase.into(), short_form: None }
    }

    pub(crate) fn with_short_form(self, short_form: Option<ShortForm>) -> Self {
        Self { short_form, ..self }
    }

    /// An entry whose phrase is `lead` and then a part that only `-v` shows in full.
    pub(crate) fn ending_in(kind: Unchecked, lead: &str, ending: ShortForm) -> Self {
        Self { kind, phrase: format!("{lead}{}", ending.full()), short_form: Some(ending) }
    }

    /// An entry whose phrase has these names between `lead` and `tail`. `None` without any.
    pub(crate) fn listing(
        kind: Unchecked,
        lead: &str,
        names: &[impl fmt::Display],
        tail: &str,
    ) -> Option<Self> {
        if names.is_empty() {
            return None;
        }
        let list = ShortForm::of_names(names);
        Some(Self { kind, phrase: format!("{lead}{}{tail}", list.full()), short_form: Some(list) })
    }

    /// Its phrase, as a page shows it.
    pub(crate) fn text(&self, detail: Detail) -> String {
        detail.shorten(self.phrase.clone(), &self.short_form)
    }

    /// A noun phrase, or a clause that begins with "whether".
    pub fn phrase(&self) -> &str {
        &self.phrase
    }
}

impl fmt::Display for NotChecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text(Detail::Overview))
    }
}

impl Serialize for NotChecked {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.phrase)
    }
}

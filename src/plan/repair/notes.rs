//! What a repair announces: what it cannot keep, and what it has to guess.

use crate::base::ids::Offset;
use crate::base::offset_set::OffsetSet;
use crate::base::problem::{Code, Command, Defect};
use crate::base::text::ShortForm;
use crate::model::Kind;
use itertools::Itertools as _;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Display;

/// What kind of news a note is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum NoteSection {
    /// The repaired cluster does not have it, or may not.
    Lost,
    /// It may come back although somebody removed it.
    Unwanted,
    /// The files do not show it, so it was guessed.
    Guessed,
    /// The repair changes it.
    Changed,
    /// The repair does not fix it.
    Remaining,
}

/// How much the files show of a loss, the least alarming first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Certainty {
    /// The files show what is at stake, but there is also a harmless explanation.
    MayBeLost,
    /// The files show neither whether anything is lost, nor how much.
    Unknown,
    /// It is missing after the recovery.
    Lost,
}

macro_rules! note_codes {
    ($($section:ident $(($certainty:ident))? $code:ident $headline:literal $($detail:literal)?;)*)
    => {
        /// What a note is about.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        #[serde(rename_all = "kebab-case")]
        pub enum NoteCode {
            $(#[doc = $headline] $code,)*
        }

        impl NoteCode {
            /// `None` unless it announces a loss.
            fn certainty(self) -> Option<Certainty> {
                let given: &[Certainty] = match self {
                    $(Self::$code => &[$(Certainty::$certainty)?],)*
                };
                given.first().copied()
            }

            fn note(self, items: Vec<NoteItem>) -> Note {
                match self {
                    $(Self::$code => Note {
                        section: NoteSection::$section,
                        code: self,
                        message: concat!($headline $(, " ", $detail)?),
                        headline: $headline,
                        detail: concat!($($detail)?),
                        items,
                    },)*
                }
            }
        }
    };
}

note_codes! {
    Changed NewVoter
        "The plan makes these controllers voters."
        "They are not voters in the newest metadata.";
    Lost(Unknown) NoReplica "No node has these partitions." "They will be recreated empty.";
    Lost(MayBeLost) VanishedPartition
        "Nothing is left of these partitions."
        "They once held messages, and will not be restored.";
    Lost(Lost) ShortLog
        "These messages are lost."
        "The brokers once had them, but the new leader's log ends earlier.";
    Lost(Lost) MissingSegments
        "These messages are missing from the new leader's log."
        "Retention did not remove them, and there is no sign of compaction.";
    Lost(Lost) CorruptBatch "These messages are damaged in the new leader's log.";
    Lost(Lost) OnlyInOtherReplica
        "The new leader lacks these messages, and bundles do not contain them."
        "To keep them, copy each directory here from its broker, and add --replica DIR.";
    Lost(Lost) OnlyInBackup
        "These messages are only in a backup that is newer than the broker's log directory."
        "To keep them, restore that backup on the broker first, and create a new plan.";
    Lost(MayBeLost) UnconfirmedEnd
        "These messages may be lost."
        "A high watermark covers them, but it may belong to a deleted topic with the same name.";
    Lost(Unknown) LastReplica
        "These partitions may have lost an unknown number of their newest messages."
        "None of the remaining replicas is known to be up to date.";
    Lost(Unknown) UncheckedData
        "These brokers did not shut down cleanly, and their bundles did not check the newest data."
        "Kafka would truncate a log at its first damaged batch. If a machine crashed or lost \
         power, bundle it again with --deep, and create a new plan.";
    Lost(Unknown) UnknownReplicas
        "These nodes are lost or have no partition data."
        "The metadata is too old to show which partitions only they had.";
    Lost(MayBeLost) DivergedMessages
        "These replicas have messages that the new leader lacks."
        "Their directories will be set aside.";
    Lost(Lost) NameTaken
        "These topics are replaced by another with the same name."
        "Their directories will be set aside.";
    Lost(MayBeLost) UnknownDirectory
        "These directories have messages but no topic ID."
        "Kafka will not use them.";
    Lost(MayBeLost) SetAsideEarlier
        "An earlier plan set these aside, and this plan does not use them."
        "To put them back, run `apply --undo` with the earlier plan.";
    Lost(Unknown) UnprovenStart
        "The simulated startup could not rule out a further loss."
        "After applying the plan, run `kraftlens audit` before you start any node.";
    Lost(MayBeLost) GroupOffsets
        "Consumer group offsets may be lost."
        "Reset them before the consumers start.";
    Lost(Lost) NoMetadata
        "No metadata of this cluster is left."
        "All configs, ACLs, users, quotas and tokens are lost.";
    Lost(Unknown) MissingRecords
        "The plan skips records that cannot be read."
        "Any config, ACL, user or quota change in them is lost.";
    Lost(Unknown) LaterChanges
        "The partition data is newer than the metadata."
        "Any later config, ACL, user, quota or feature change is lost.";
    Lost(MayBeLost) OnlyInOtherCopy
        "Another copy has these objects, or different values for them."
        "To start from that copy, use --source.";
    Lost(MayBeLost) OnlyInNewestSnapshot
        "Only the newest snapshot has these objects or their values."
        "The plan follows the oldest snapshot and the log after it, which contradict it.";
    Unwanted OpenAccess
        "Every user will have access to everything."
        "No ACLs are left, and allow.everyone.if.no.acl.found is true. Create them again before \
         clients connect.";
    Unwanted RevokedAccess
        "The plan keeps permissions and credentials that may be outdated."
        "The lost records may have revoked them. Review them before clients connect.";
    Unwanted NotInOtherCopy
        "The plan keeps objects that another copy lacks."
        "They may have been removed on purpose.";
    Unwanted StrayTopic
        "The plan restores topics that no broker was using."
        "They may have been deleted on purpose.";
    Guessed AdoptedTopic
        "These topics exist on disk, but not in the metadata."
        "Their configs and partition counts are unknown, so they will retain all messages.";
    Guessed AdoptedPartition
        "These partitions exist on disk, but not in the metadata."
        "They are assigned to the brokers that have their data.";
    Guessed TopicId
        "These directories have a missing or damaged partition.metadata."
        "They will get the ID of the topic with the same name.";
    Guessed SameMessages
        "The replicas of these partitions may hold different messages."
        "A leader epoch checkpoint is damaged, and outdated metadata can give the same epoch to \
         two leaders.";
    Guessed Compacted
        "The new leader lacks these offsets, possibly because of compaction."
        "Keep these directories, which will be set aside and may still have them.";
    Guessed MisplacedDirectory
        "These directories look like copies of another partition."
        "They contradict the other replicas, and will be set aside.";
    Guessed FeatureLevels "The original feature levels are unknown.";
    Guessed BrokerList
        "No metadata lists the brokers."
        "If you left out a broker, its partitions are missing from the plan.";
    Guessed VoterList
        "No file shows which controllers were voters."
        "The plan makes all of these voters. If one of them had been removed, leave it out.";
    Guessed VoterAddress
        "These voters keep their old addresses."
        "No server.properties shows where they listen now.";
    Changed SplitBrainMessages
        "After the split brain, the plan sets aside conflicting messages on these brokers."
        "Where both sides wrote to a partition, the log with the highest leader epoch and offset \
         is kept. --source chooses only the metadata.";
    Changed DeletedTopic
        "These topics were deleted, and will stay deleted."
        "Their directories will be set aside. To restore one, use --undelete.";
    Changed RetentionOff
        "The plan disables retention for these topics."
        "The lost records may have extended it. Set it again after the recovery, or the disks \
         will fill up. To leave it unchanged, use --keep-retention.";
    Changed UncleanElectionOff
        "The plan disables unclean leader election here."
        "It could elect a replica that is behind.";
    Changed WrongSnapshot "The plan follows the log where the newest snapshot contradicts it.";
    Changed DroppedConfig "The plan removes these configs.";
    Changed SkippedRecord "The plan skips these records, which cannot be applied.";
    Changed RestoredTopic
        "These topics are restored from another copy, or from before their deletion.";
    Changed LostNode "The plan removes these nodes." "Never start them with their old data.";
    Changed Voters "The voters get these directory IDs and addresses.";
    Changed Observer
        "These controllers are not voters, and will only observe the quorum."
        "You can add them with kafka-metadata-quorum.sh after the recovery.";
    Changed Identity "These log directories get a new identity in meta.properties.";
    Changed Replicas
        "The plan changes the replicas of these partitions, or cancels their reassignment.";
    Changed ReplicaBehind
        "These replicas are behind or empty."
        "They will catch up from the new leader.";
    Changed IncompleteReplica
        "These replicas will be set aside and fetched again from the leader."
        "They have a damaged batch, or they or their leaders lack segments.";
    Changed DiscardedMessages
        "These old replicas have messages that the cluster had already discarded."
        "A later leader replaced them. The directories will be set aside.";
    Changed LogStart
        "The plan resets the log start offset of these replicas."
        "It is beyond their log end offset, so Kafka would delete them.";
    Changed JoinedLog
        "No replica of these partitions is complete."
        "The new leader will get these messages from the others.";
    Changed RestoredDirectory "These directories will be used again.";
    Changed EpochList
        "The plan replaces the leader-epoch-checkpoint of these directories."
        "It contradicts their log.";
    Changed DamagedSegment
        "The plan replaces these segments with a copy of their valid batches."
        "This needs free disk space. The originals will be set aside.";
    Changed BatchEpoch
        "The plan corrects a damaged leader epoch in these segments."
        "It writes a copy of each, which needs free disk space.";
    Changed Indexes
        "The plan sets aside invalid indexes in these directories."
        "Kafka will rebuild them.";
    Changed MalformedFile
        "The plan sets aside these files."
        "Kafka cannot parse them, and does not need them.";
    Changed UnusedDirectory "The plan sets aside these directories, which are not needed.";
    Remaining RunningNode
        "These directories are in use by Kafka, so the plan will not match them."
        "If the cluster is broken, stop all nodes and create a new plan.";
    Remaining MissingNodeAcls
        "The nodes may lock each other out, because no ACLs are left."
        "Before the startup, make sure that super.users on every node has an administrator, and \
         each principal that connects to the controller listener. Afterwards, brokers that are not \
         super users need the ClusterAction ACL again.";
    Remaining MissingControllerLogin
        "The nodes cannot log in to the controllers, because these SCRAM users are lost."
        "Before the startup, switch the controller listener to another mechanism on all nodes. \
         Switch back once you have created the users.";
    Remaining MissingLogin
        "The brokers cannot replicate, because their SCRAM user is lost."
        "Unless an administrator can still log in, give one broker a temporary listener before the \
         startup. It must work without SCRAM, for example with TLS client certificates, and your \
         principal must be in super.users. After the startup, run these commands through that \
         listener, in this order. The password is in server.properties.";
    Remaining HangingTransactions
        "Transactions may hang, because their markers or their state may be lost."
        "Consumers with read_committed would get no further messages from those partitions. \
         Check each broker 15 minutes after the startup, and end what you find with \
         `kafka-transactions.sh abort`.";
    Remaining OverlappingSegments
        "These directories have overlapping segments, which the plan leaves as they are."
        "Consumers could skip messages there. For the next steps, run `kraftlens audit`.";
    Remaining ShortRetention
        "These settings could delete messages that Kafka was still keeping."
        "Before the startup, correct server.properties, or back up these partitions.";
    Remaining ReplicaFiles
        "Kafka trusts these files, although they could cost messages."
        "Before the startup, back up these partitions.";
    Remaining UnprovenLevel
        "Recovery has not been tested with this metadata.version."
        "It was tested on Kafka 3.9.2, 4.0.2 and 4.4.0. Try the plan on a copy first.";
    Remaining Problem "The recovered cluster will still have these problems.";
}

/// One thing that the operator has to know, and all that it applies to.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Note {
    /// What kind of news it is.
    pub section: NoteSection,
    /// What it is about.
    pub code: NoteCode,
    /// The same for people.
    #[serde(rename = "summary")]
    pub message: &'static str,
    /// The first sentence of the message.
    #[serde(skip)]
    pub headline: &'static str,
    /// The rest of the message; may be empty.
    #[serde(skip)]
    pub detail: &'static str,
    /// Never empty.
    pub items: Vec<NoteItem>,
}

/// What a note applies to.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NoteItem {
    /// An object such as `partition:orders-3`, or a path.
    pub subject: String,
    /// More about it, for people; may be empty.
    pub detail: String,
    /// Whether it is lost. Null outside of the section `lost`.
    pub certainty: Option<Certainty>,
    /// What to run once the cluster has started; may be null.
    pub command: Option<Command>,
    /// The offset of the batch, if the item is one that failed its CRC check.
    #[serde(skip)]
    pub damaged_batch: Option<Offset>,
    /// The kind of the object, if the item is an ACL, a SCRAM credential or a delegation token.
    #[serde(skip)]
    pub(crate) access_kind: Option<Kind>,
    /// The name of the topic, if the item is one whose retention is turned off.
    #[serde(skip)]
    pub(crate) topic_name: Option<String>,
    /// How a page without `-v` shortens a list in the detail.
    #[serde(skip)]
    pub(crate) short_form: Option<ShortForm>,
}

#[derive(Default)]
pub(crate) struct Notes(BTreeMap<NoteCode, Vec<NoteItem>>);

impl NoteCode {
    /// Whether a loss with this code is one of metadata, and not of messages.
    pub(crate) fn is_about_metadata(self) -> bool {
        matches!(
            self,
            Self::NoMetadata | Self::MissingRecords | Self::LaterChanges | Self::OnlyInOtherCopy
        )
    }

    /// Whether it announces a loss of messages. Group offsets also go with a deleted topic, while
    /// no log loses anything.
    pub(crate) fn is_about_messages(self) -> bool {
        self.certainty().is_some() && !self.is_about_metadata() && self != Self::GroupOffsets
    }
}

impl Notes {
    /// Returns the new item, which has the usual certainty of its code.
    pub(crate) fn add(
        &mut self,
        code: NoteCode,
        subject: impl Display,
        detail: impl Display,
    ) -> &mut NoteItem {
        let items = self.0.entry(code).or_default();
        let index = items.len();
        items.push(NoteItem {
            subject: subject.to_string(),
            detail: detail.to_string(),
            certainty: code.certainty(),
            command: None,
            damaged_batch: None,
            access_kind: None,
            topic_name: None,
            short_form: None,
        });
        &mut items[index]
    }

    /// Adds a subject without a detail, unless the note has it already.
    pub(crate) fn add_once(&mut self, code: NoteCode, subject: &str) {
        if self.0.get(&code).into_iter().flatten().all(|item| item.subject != subject) {
            self.add(code, subject, "");
        }
    }

    pub(crate) fn add_defect(&mut self, code: NoteCode, defect: &Defect) {
        let item = self.add(code, &defect.location, &defect.summary);
        if defect.code == Code::CrcMismatch {
            item.damaged_batch = defect.location.offset;
        }
    }

    pub(crate) fn has(&self, code: NoteCode) -> bool {
        self.0.contains_key(&code)
    }

    /// Whether any partition is or may be missing messages.
    pub(crate) fn may_lose_messages(&self) -> bool {
        self.0.keys().any(|code| code.is_about_messages())
    }

    pub(crate) fn finish(self) -> Vec<Note> {
        self.0.into_iter().map(|(code, items)| code.note(items)).collect()
    }
}

/// `offsets 40-49, 60-60`. Unlike in other lists, no range is left out.
pub(crate) fn list_offsets(offsets: &OffsetSet) -> String {
    let mut ranges =
        offsets.ranges().iter().map(|range| format!("{}-{}", range.start, range.end.plus(-1)));
    format!("offsets {}", ranges.join(", "))
}

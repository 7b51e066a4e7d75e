//! metadata.version: its levels, what each gates, and which release knows it.
//!
//! Kafka: `MetadataVersion` of 4.4.0 for levels 7 to 34, of 3.9.2 for those below, and of 3.3 to
//! 4.4 for which release calls which level unstable. The data for 4.5 is a draft: see
//! `NEXT_RELEASE`.

use super::releases::{Release, ReleaseRange};
use crate::record::{
    AbortTransactionRecord, BeginTransactionRecord, BrokerRegistrationChangeRecord, ClearElrRecord,
    DelegationTokenRecord, EndTransactionRecord, MirrorTopicStateChangeRecord,
    PartitionChangeRecord, PartitionRecord, RegisterBrokerRecord, RegisterControllerRecord,
    RemoveDelegationTokenRecord, RemoveUserScramCredentialRecord, UnregisterControllerRecord,
    UserScramCredentialRecord,
};
use std::fmt;

/// The feature name of metadata.version.
pub const METADATA_VERSION: &str = "metadata.version";

/// A level of metadata.version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Level {
    /// The number in feature level records.
    pub level: i16,
    /// Kafka's name: `4.4-IV2`.
    pub name: &'static str,
    /// Whether Kafka says that it changed metadata records; a downgrade across such a level is
    /// refused.
    pub changes_metadata: bool,
    /// The RegisterBrokerRecord version written at this level.
    pub broker_record_version: i16,
    /// The version of RegisterControllerRecord; controllers do not register below level 15.
    pub controller_record_version: Option<i16>,
    /// The version of PartitionRecord, and below `EXPLICIT_LEADER_EPOCHS` also of
    /// PartitionChangeRecord.
    pub partition_record_version: i16,
    /// The earlier release that already knows this level as unstable. Its meaning may change before
    /// it is released: level 22 of 3.9 became level 23 of 4.0.
    pub unstable_in: Option<Release>,
    /// A short description of what the level adds.
    pub description: &'static str,
}

impl Level {
    /// Whether nothing in Kafka depends on it: 3.7-IV1, 3.7-IV3 and 3.8-IV0.
    pub(crate) fn is_unused(&self) -> bool {
        matches!(self.level, 16 | 18 | 20)
    }

    /// Whether it only decides which level of another feature a new cluster is formatted with.
    pub(crate) fn only_changes_defaults(&self) -> bool {
        matches!(self.level, 22 | 24 | 26 | 28 | 29 | 31)
    }
}

#[expect(clippy::too_many_arguments, reason = "one line a level")]
const fn row(
    level: i16,
    name: &'static str,
    changes_metadata: bool,
    broker_record_version: i16,
    controller_record_version: Option<i16>,
    partition_record_version: i16,
    unstable_in: Option<Release>,
    description: &'static str,
) -> Level {
    Level {
        level,
        name,
        changes_metadata,
        broker_record_version,
        controller_record_version,
        partition_record_version,
        unstable_in,
        description,
    }
}

/// Every level that a release up to 4.5 knows, from 1 upwards without gaps.
#[rustfmt::skip]
pub(crate) const LEVELS: &[Level] = &[
    row(1, "3.0-IV1", true, 0, None, 0, None, "the first level of a KRaft log"),
    row(2, "3.1-IV0", false, 0, None, 0, None, "topic ids in fetch requests"),
    row(3, "3.2-IV0", true, 0, None, 0, None, "leader recovery state of partitions"),
    row(4, "3.3-IV0", false, 0, None, 0, None, "metadata.version as a feature"),
    row(5, "3.3-IV1", true, 0, None, 0, None, "no-op records"),
    row(6, "3.3-IV2", true, 0, None, 0, None,
        "one change record for brokers instead of fence and unfence records"),
    row(7, "3.3-IV3", true, 1, None, 0, None,
        "controlled shutdown of brokers; the lowest level that 4.x reads"),
    row(8, "3.4-IV0", true, 2, None, 0, None, "migration from ZooKeeper"),
    row(9, "3.5-IV0", false, 2, None, 0, None, "tiered storage requests"),
    row(10, "3.5-IV1", false, 2, None, 0, None, "replica epochs in fetch requests"),
    row(11, "3.5-IV2", true, 2, None, 0, None, "SCRAM users"),
    row(12, "3.6-IV0", false, 2, None, 0, None, "an ISR that shrinks keeps the leader epoch"),
    row(13, "3.6-IV1", true, 2, None, 0, None, "metadata transactions"),
    row(14, "3.6-IV2", true, 2, None, 0, None, "delegation tokens"),
    row(15, "3.7-IV0", true, 2, Some(0), 0, None, "controller registration"),
    row(16, "3.7-IV1", false, 2, Some(0), 0, None, "nothing (reserved)"),
    row(17, "3.7-IV2", true, 3, Some(0), 1, None, "log directories of replicas and brokers"),
    row(18, "3.7-IV3", false, 3, Some(0), 1, None, "nothing (reserved)"),
    row(19, "3.7-IV4", false, 3, Some(0), 1, None, "fetch version 16"),
    row(20, "3.8-IV0", false, 3, Some(0), 1, Some(Release::new(3, 7)), "nothing"),
    row(21, "3.9-IV0", false, 3, Some(0), 1, Some(Release::new(3, 8)),
        "list offsets version 9"),
    row(22, "4.0-IV0", false, 3, Some(0), 1, Some(Release::new(3, 9)),
        "group.version 1 for new clusters"),
    row(23, "4.0-IV1", true, 3, Some(0), 2, Some(Release::new(3, 9)),
        "eligible leader replicas in partition records"),
    row(24, "4.0-IV2", false, 3, Some(0), 2, None, "transaction.version 2 for new clusters"),
    row(25, "4.0-IV3", false, 3, Some(0), 2, None, "asynchronous list offsets for remote segments"),
    row(26, "4.1-IV0", false, 3, Some(0), 2, Some(Release::new(4, 0)),
        "eligible leader replicas on for new clusters"),
    row(27, "4.1-IV1", false, 3, Some(0), 2, None, "fetch version 18"),
    row(28, "4.2-IV0", false, 3, Some(0), 2, Some(Release::new(4, 1)),
        "share.version 1 for new clusters"),
    row(29, "4.2-IV1", false, 3, Some(0), 2, Some(Release::new(4, 1)),
        "streams.version 1 for new clusters"),
    row(30, "4.3-IV0", true, 4, Some(0), 2, Some(Release::new(4, 2)), "cordoned log directories"),
    row(31, "4.4-IV0", false, 4, Some(0), 2, Some(Release::new(4, 3)),
        "share.version 2 for new clusters"),
    row(32, "4.4-IV1", true, 4, Some(0), 2, None, "CIDR ranges as hosts of ACLs"),
    row(33, "4.4-IV2", true, 4, Some(0), 2, None, "removal of controller registrations"),
    row(34, "4.5-IV0", false, 4, Some(0), 2, Some(Release::new(4, 4)), "no known changes"),
    row(35, "4.5-IV1", true, 4, Some(0), 2, None,
        "leader epochs in changes of partitions, cluster mirroring"),
];

/// Each release with its latest production level, oldest first. Levels 1 to 3 come from 3.0 to 3.2,
/// where metadata.version was not yet a feature.
const LATEST_LEVEL_BY_RELEASE: &[(Release, i16)] = &[
    (Release::new(3, 0), 1),
    (Release::new(3, 1), 2),
    (Release::new(3, 2), 3),
    (Release::new(3, 3), 7),
    (Release::new(3, 4), 8),
    (Release::new(3, 5), 11),
    (Release::new(3, 6), 14),
    (Release::new(3, 7), 19),
    (Release::new(3, 8), 20),
    (Release::new(3, 9), 21),
    (Release::new(4, 0), 25),
    (Release::new(4, 1), 27),
    (Release::new(4, 2), 29),
    (Release::new(4, 3), 30),
    (Release::new(4, 4), 33),
];

pub(crate) const NEXT_RELEASE: Release = Release::new(4, 5);

/// The candidates for the latest production level of the upcoming release. Nodes support a level
/// above that one only where `unstable.feature.versions.enable` is set.
pub(crate) const NEXT_RELEASE_MAX_LEVELS: &[i16] = &[33, 34, 35];

/// The lowest level that 4.0 and later read: 3.3-IV3.
pub(crate) const MIN_LEVEL_FOR_4X: i16 = 7;

/// From this level on, the log shows that a broker is in controlled shutdown: 3.3-IV3.
pub(crate) const CONTROLLED_SHUTDOWN: i16 = 7;

/// From this level on, brokers may migrate from ZooKeeper: 3.4-IV0.
pub(crate) const ZK_MIGRATION: i16 = 8;

/// 3.6-IV0: a smaller ISR no longer gives the leader a new epoch (KAFKA-15021).
pub(crate) const SHRINK_KEEPS_LEADER_EPOCH: i16 = 12;

/// The first level with SCRAM credentials (KIP-900).
const SCRAM: i16 = 11;

/// From this level on, there are metadata transactions: 3.6-IV1.
pub(crate) const METADATA_TRANSACTIONS: i16 = 13;

/// The first level with delegation tokens.
const DELEGATION_TOKENS: i16 = 14;

/// From this level on, controllers register: 3.7-IV0.
pub(crate) const CONTROLLER_REGISTRATION: i16 = 15;

/// From this level on, partitions name the log directories of replicas: 3.7-IV2.
pub(crate) const DIRECTORY_ASSIGNMENT: i16 = 17;

/// The first level at which partitions can have eligible leader replicas.
pub(crate) const ELR: i16 = 23;

/// The highest level of Kafka 4.1. A node that supports it runs that release or a later one.
pub(crate) const HIGHEST_LEVEL_IN_4_1: i16 = 27;

/// From this level on, brokers report cordoned log directories: 4.3-IV0.
pub(crate) const CORDONED_DIRECTORIES: i16 = 30;

/// From this level on, a controller's registration can be deleted: 4.4-IV2.
pub(crate) const CONTROLLER_UNREGISTRATION: i16 = 33;

/// From this level on, partition changes carry the leader epoch instead of implying an increment
/// with each leader: 4.5-IV1.
pub(crate) const EXPLICIT_LEADER_EPOCHS: i16 = 35;

/// From this release on, a feature change requires all live voters to be registered, rather than
/// all static voters.
// Kafka: KAFKA-20865.
pub(crate) const LIVE_VOTER_CHECK_SINCE: Release = Release::new(4, 5);

/// From this level on, topics may be in a cluster mirror: 4.5-IV1.
pub(crate) const CLUSTER_MIRRORS: i16 = 35;

/// A level by its number.
pub fn level(number: i16) -> Option<&'static Level> {
    let index = usize::try_from(number).ok()?.checked_sub(1)?;
    LEVELS.get(index)
}

/// A level by Kafka's name for it.
pub(crate) fn level_by_name(name: &str) -> Option<&'static Level> {
    LEVELS.iter().find(|l| l.name == name)
}

/// The latest production level of a release given as text, `4.3.1` or `4.3`.
// Kafka: MetadataVersion.fromVersionString ignores what follows the second dot.
pub(crate) fn max_level_of_release(text: &str) -> Option<i16> {
    text.parse().ok().and_then(latest_production_level)
}

/// The latest production level of a release, or the highest candidate for [`NEXT_RELEASE`]; `None`
/// for an unknown release.
pub(crate) fn latest_production_level(release: Release) -> Option<i16> {
    latest_levels_with_upcoming().find(|(known, _)| *known == release).map(|(_, level)| level)
}

/// The lowest level that a release reads.
pub(crate) fn lowest_supported_level(release: Release) -> i16 {
    if release.major >= 4 { MIN_LEVEL_FOR_4X } else { 1 }
}

/// The first release where a level is a production level: the oldest that may run a cluster at it.
pub fn first_production_release(level: i16) -> Option<Release> {
    if level < 1 {
        return None;
    }
    latest_levels_with_upcoming().find(|(_, latest)| *latest >= level).map(|(release, _)| release)
}

/// The first release that knows the level at all, even as unstable.
pub(crate) fn first_release_knowing(number: i16) -> Option<Release> {
    level(number)?.unstable_in.or_else(|| first_production_release(number))
}

/// The published releases with their latest production levels, oldest first.
pub fn latest_level_by_release() -> impl Iterator<Item = (Release, i16)> {
    LATEST_LEVEL_BY_RELEASE.iter().copied()
}

/// Like `latest_level_by_release`, plus the upcoming release with its highest candidate level.
pub(crate) fn latest_levels_with_upcoming() -> impl Iterator<Item = (Release, i16)> {
    latest_level_by_release()
        .chain(NEXT_RELEASE_MAX_LEVELS.last().map(|&level| (NEXT_RELEASE, level)))
}

/// The level at which a downgrade from `current` to `target` has to stop, because metadata changed
/// there; `None` if it can reach `target`.
// Kafka: MetadataVersion.checkIfMetadataChanged.
pub(crate) fn downgrade_blocker(current: i16, target: i16) -> Option<&'static Level> {
    LEVELS.iter().rfind(|l| l.level > target && l.level <= current && l.changes_metadata)
}

/// The level of any feature as readable text. Only those of metadata.version have names.
pub(crate) fn format_level(feature: &str, level: i16) -> String {
    if feature == METADATA_VERSION {
        MetadataVersionText(level).to_string()
    } else {
        level.to_string()
    }
}

/// A level as readable text: `4.4-IV2 (33)`, or `unknown level (99)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MetadataVersionText(pub i16);

impl fmt::Display for MetadataVersionText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = level(self.0).map_or("unknown level", |l| l.name);
        write!(f, "{name} ({})", self.0)
    }
}

/// The lowest level that writes a record of this type (apiKey) in this version; `None` if every
/// level does or no known level does.
pub(crate) fn first_level_writing(api_key: i16, version: i16) -> Option<&'static Level> {
    let level_writes_record = |row: &&Level| match api_key {
        RegisterBrokerRecord::API_KEY => row.broker_record_version >= version,
        PartitionChangeRecord::API_KEY if version > 2 => row.level >= EXPLICIT_LEADER_EPOCHS,
        PartitionRecord::API_KEY | PartitionChangeRecord::API_KEY => {
            row.partition_record_version >= version
        }
        RegisterControllerRecord::API_KEY => {
            row.controller_record_version.is_some_and(|v| v >= version)
        }

        // Kafka: ReplicationControlManager writes version 2 for directories, 3 for cordoned ones.
        BrokerRegistrationChangeRecord::API_KEY if version == 2 => {
            row.level >= DIRECTORY_ASSIGNMENT
        }
        BrokerRegistrationChangeRecord::API_KEY if version > 2 => row.level >= CORDONED_DIRECTORIES,

        // Kafka: isScramSupported, isMetadataTransactionSupported, isDelegationTokenSupported,
        // isElrSupported, isControllerUnregistrationSupported.
        UserScramCredentialRecord::API_KEY | RemoveUserScramCredentialRecord::API_KEY => {
            row.level >= SCRAM
        }
        BeginTransactionRecord::API_KEY
        | EndTransactionRecord::API_KEY
        | AbortTransactionRecord::API_KEY => row.level >= METADATA_TRANSACTIONS,
        DelegationTokenRecord::API_KEY | RemoveDelegationTokenRecord::API_KEY => {
            row.level >= DELEGATION_TOKENS
        }
        ClearElrRecord::API_KEY => row.level >= ELR,
        UnregisterControllerRecord::API_KEY => row.level >= CONTROLLER_UNREGISTRATION,
        MirrorTopicStateChangeRecord::API_KEY => row.level >= CLUSTER_MIRRORS,
        _ => true,
    };
    LEVELS.iter().find(level_writes_record).filter(|row| row.level > 1)
}

/// Whether a record version is a draft: known, and written by no release.
pub(crate) fn is_draft_record(api_key: i16, version: i16) -> bool {
    match api_key {
        RegisterBrokerRecord::API_KEY => {
            LEVELS.iter().all(|row| row.broker_record_version < version)
        }
        MirrorTopicStateChangeRecord::API_KEY => true,
        _ => false,
    }
}

/// Whether a level writes a record of this type in this version, as far as levels decide it.
pub(crate) fn level_writes_record(number: i16, api_key: i16, version: i16) -> bool {
    // The unstable level 22 of 3.9 is what 4.0 released as 23.
    let number = if number == 22 { 23 } else { number };
    first_level_writing(api_key, version).is_none_or(|first| first.level <= number)
}

/// The release that a node runs. Its registration shows that only through the highest level of
/// metadata.version that it supports, and a level can be unstable in one release and final in the
/// next.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct NodeRelease {
    /// 0 if the node has not registered.
    pub(crate) max_level: i16,
}

impl NodeRelease {
    /// The oldest release that registers this level without `unstable.feature.versions.enable`.
    /// `None` for an unknown level, and for one that the upcoming release shares with the previous.
    pub(crate) fn known(self) -> Option<Release> {
        let release = first_production_release(self.max_level)?;
        if release == NEXT_RELEASE && first_release_knowing(self.max_level) != Some(release) {
            return None;
        }
        Some(release)
    }

    /// The releases that may register this level. One that is too new stands for the upcoming
    /// release.
    pub(crate) fn range(self) -> ReleaseRange {
        let max = self.max_level;
        if let Some((release, _)) = latest_level_by_release().find(|(_, latest)| *latest == max) {
            return ReleaseRange::only(release);
        }
        let oldest = first_release_knowing(max).unwrap_or(NEXT_RELEASE);
        ReleaseRange::new(oldest, first_production_release(max).unwrap_or(NEXT_RELEASE))
    }

    /// `4.3`, or `4.4 unstable or 4.5`.
    pub(crate) fn describe(self) -> Option<String> {
        let max = self.max_level;
        if let Some((release, _)) = latest_level_by_release().find(|(_, latest)| *latest == max) {
            return Some(release.to_string());
        }
        // No release ends at this level: it is a development build, or unstable versions are
        // enabled.
        let level = level(max)?;
        let first = first_release_knowing(max)?.to_string();
        Some(match level.name.split_once("-IV") {
            Some((level_release, _)) if level_release != first => {
                format!("{first} unstable or {level_release}")
            }
            _ => first,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The rows that Kafka 4.4.0 itself prints: level, name, didMetadataChange, and the versions of
    /// RegisterBroker, RegisterController (- below 15), Partition and PartitionChange records.
    const KAFKA_LEVELS_TSV: &str = include_str!("metadata-versions.tsv");

    #[test]
    fn levels_match_kafka_enum() {
        let mut seen = 0;
        for line in KAFKA_LEVELS_TSV.lines().filter(|l| !l.starts_with('#')) {
            let row: Vec<&str> = line.split('\t').collect();
            let l = level(row[0].parse().unwrap()).unwrap();
            let controller = l.controller_record_version.map_or("-".into(), |v| v.to_string());
            let ours = [
                l.level.to_string(),
                l.name.into(),
                l.changes_metadata.to_string(),
                l.broker_record_version.to_string(),
                controller,
                l.partition_record_version.to_string(),
                l.partition_record_version.to_string(),
            ];
            assert_eq!(ours[..], row[..]);
            seen += 1;
        }
        assert_eq!(seen, 28);
    }

    #[test]
    fn levels_are_contiguous_and_named_after_release() {
        for (index, l) in LEVELS.iter().enumerate() {
            assert_eq!(usize::try_from(l.level).unwrap(), index + 1);
            if let Some(release) = first_production_release(l.level) {
                assert!(l.name.starts_with(&format!("{release}-IV")), "{}", l.name);
            }
        }
        assert_eq!(level(0), None);
        assert_eq!(level(36), None);
        assert_eq!(level(i16::MIN), None);
    }

    #[test]
    fn releases_map_to_levels() {
        assert_eq!(max_level_of_release("4.3.1"), Some(30));
        assert_eq!(max_level_of_release("3.8.1"), Some(20));
        assert_eq!(max_level_of_release("5.0"), None);
        assert_eq!(level_by_name("4.4-IV2").map(|l| l.level), Some(33));
        assert_eq!(first_production_release(31), Some(Release::new(4, 4)));
        assert_eq!(first_release_knowing(31), Some(Release::new(4, 3)));
        assert_eq!(first_release_knowing(34), Some(Release::new(4, 4)));
        assert_eq!(
            [33, 34, 35, 36].map(first_production_release),
            [Some(Release::new(4, 4)), Some(NEXT_RELEASE), Some(NEXT_RELEASE), None]
        );
        assert_eq!(
            latest_level_by_release().last(),
            Some((crate::kafka::releases::NEWEST_RELEASE, 33))
        );
        assert_eq!(first_production_release(0), None);
        assert_eq!(MetadataVersionText(33).to_string(), "4.4-IV2 (33)");
        assert_eq!(MetadataVersionText(99).to_string(), "unknown level (99)");
    }

    // The first level for which each is...Supported method of MetadataVersion 4.4.0 returns true.
    #[test]
    fn record_types_have_first_level() {
        let first = |api_key| first_level_writing(api_key, 0).map(|l| l.level);
        for (api_key, level) in [(11, 11), (23, 13), (10, 14), (27, 15), (28, 23), (29, 33)] {
            assert_eq!(first(api_key), Some(level), "{api_key}");
        }
        let first = |version| first_level_writing(17, version).map(|l| l.level);
        assert_eq!([1, 2, 3].map(first), [None, Some(17), Some(30)]);
        assert_eq!(
            [0, 1, 2, 3].map(|version| first_level_writing(5, version).map(|l| l.level)),
            [None, Some(17), Some(23), Some(35)]
        );
        assert_eq!(first_level_writing(30, 0).map(|l| l.level), Some(35));
        assert_eq!(first_level_writing(2, 0), None);
        // Types up to 21 came with 3.3 at the latest.
        let schemas = crate::record::schema::Schemas::builtin();
        for record in schemas.all_builtin_metadata().iter().filter(|record| record.type_id > 21) {
            assert!(
                first_level_writing(record.type_id, 0).is_some(),
                "{} came with a level: name it here",
                record.name()
            );
        }
        assert!(level_writes_record(11, 11, 0) && !level_writes_record(10, 22, 0));
    }

    // Run with the real controller: 29 to 23 is accepted, 30 to 29 refused.
    #[test]
    fn downgrades_stop_at_changes_of_metadata() {
        assert_eq!(downgrade_blocker(29, 23), None);
        assert_eq!(downgrade_blocker(30, 29).map(|l| l.level), Some(30));
        assert_eq!(downgrade_blocker(29, 14).map(|l| l.level), Some(23));
        assert_eq!(downgrade_blocker(23, 30), None);
    }
}

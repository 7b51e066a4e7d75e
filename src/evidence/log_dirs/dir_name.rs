//! Parses the names of directories in a log directory into topic, partition and suffix.

use crate::base::text::named;
use crate::log::BACKUP_DIR_PREFIX;

/// The topic of the metadata log.
// Kafka: Topic.CLUSTER_METADATA_TOPIC_NAME.
pub(crate) const METADATA_TOPIC: &str = "__cluster_metadata";

/// A directory that Kafka skips: the cache of indexes of tiered storage.
// Kafka: RemoteIndexCache.DIR_NAME.
const REMOTE_INDEX_CACHE: &str = "remote-log-index-cache";

named! {
    /// The suffix of a partition directory's name.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum DirSuffix {
        /// `-future`: a future replica, for a move between the disks of a broker.
        Future = "future",
        /// `-stray`: taken out of use because the metadata does not assign it here.
        Stray = "stray",
        /// `-delete`: to be deleted.
        Delete = "delete",
    }
}

/// The name of a directory in a log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DirName<'a> {
    /// A partition: `orders-0`, `orders-0.UNIQUE-stray`.
    Partition {
        topic: &'a str,
        partition: i32,
        /// `None` for a regular replica.
        suffix: Option<DirSuffix>,
    },
    /// The metadata log.
    Metadata,
    /// A directory that Kafka skips.
    Ignored,
    /// A name that Kafka does not recognize, and that prevents it from starting.
    Unexpected,
}

impl<'a> DirName<'a> {
    /// Parses a name as Kafka does.
    // Kafka: LocalLog.parseTopicPartitionName, LogManager.loadLogs.
    pub(crate) fn parse(name: &'a str) -> Self {
        if name == REMOTE_INDEX_CACHE || name.starts_with(BACKUP_DIR_PREFIX) {
            return Self::Ignored;
        }
        let suffixes = [
            ("-delete", DirSuffix::Delete),
            ("-future", DirSuffix::Future),
            ("-stray", DirSuffix::Stray),
        ];
        let stripped =
            suffixes.into_iter().find_map(|(end, suffix)| Some((name.strip_suffix(end)?, suffix)));
        let (plain, suffix) = match stripped {
            None => (name, None),
            Some((rest, suffix)) => match rest.rsplit_once('.') {
                Some((plain, unique)) if !unique.is_empty() && !name.contains(' ') => {
                    (plain, Some(suffix))
                }
                _ => return Self::Unexpected,
            },
        };
        let Some((topic, partition)) = plain.rsplit_once('-') else {
            return Self::Unexpected;
        };
        match partition.parse() {
            Ok(_) if topic == METADATA_TOPIC => Self::Metadata,
            Ok(partition) if !topic.is_empty() => Self::Partition { topic, partition, suffix },
            _ => Self::Unexpected,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // LocalLog.parseTopicPartitionName of 4.4.0 accepts and rejects the same names.
    #[test]
    fn names_parse_as_in_kafka() {
        let partition = |topic, partition, suffix| DirName::Partition { topic, partition, suffix };
        for (name, read) in [
            ("orders-0", partition("orders", 0, None)),
            ("a-b.c-12", partition("a-b.c", 12, None)),
            ("x-delete-3", partition("x-delete", 3, None)),
            (
                "orders-0.26c13a46b2188ad7f01d83e2bfe25a77-stray",
                partition("orders", 0, Some(DirSuffix::Stray)),
            ),
            ("a.b-1.099af53f-delete", partition("a.b", 1, Some(DirSuffix::Delete))),
            ("t-2.da9-future", partition("t", 2, Some(DirSuffix::Future))),
            ("__cluster_metadata-0", DirName::Metadata),
            ("remote-log-index-cache", DirName::Ignored),
            ("lost+found", DirName::Unexpected),
            ("orders", DirName::Unexpected),
            ("orders-x", DirName::Unexpected),
            ("-0", DirName::Unexpected),
            ("orders-", DirName::Unexpected),
            ("orders-0-delete", DirName::Unexpected),
            ("orders-0.a b-delete", DirName::Unexpected),
            ("x.y-1-stray", DirName::Unexpected),
            ("orders-99999999999", DirName::Unexpected),
            ("", DirName::Unexpected),
        ] {
            assert_eq!(DirName::parse(name), read, "{name}");
        }
    }
}

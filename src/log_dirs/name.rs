//! What the name of a directory in a log directory says: which partition, and what Kafka was about to do with it.

use crate::text::named;

/// The topic of the metadata log.
// Kafka: Topic.CLUSTER_METADATA_TOPIC_NAME.
pub(super) const METADATA: &str = "__cluster_metadata";

/// A directory that Kafka skips: the cache of indexes of tiered storage.
// Kafka: RemoteIndexCache.DIR_NAME.
const REMOTE_INDEXES: &str = "remote-log-index-cache";

named! {
    /// What the end of a directory's name stands for.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Suffix {
        /// `-future`: a copy in the making, for a move between the disks of a broker.
        Future = "future",
        /// `-stray`: put aside, since the metadata did not want it here.
        Stray = "stray",
        /// `-delete`: to be deleted.
        Delete = "delete",
    }
}

/// The name of a directory in a log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FolderName<'a> {
    /// A partition: `orders-0`, `orders-0.UNIQUE-stray`.
    Partition {
        topic: &'a str,
        partition: i32,
        /// What becomes of it, when the name says.
        suffix: Option<Suffix>,
    },
    /// The metadata log.
    Metadata,
    /// A directory that Kafka skips.
    IgnoredFile,
    /// None that Kafka knows: it does not start with such a directory.
    Unexpected,
}

impl<'a> FolderName<'a> {
    /// Reads a name as Kafka does.
    // Kafka: LocalLog.parseTopicPartitionName, LogManager.loadLogs.
    pub fn parse(name: &'a str) -> Self {
        if name == REMOTE_INDEXES {
            return Self::IgnoredFile;
        }
        let suffixes = [("-delete", Suffix::Delete), ("-future", Suffix::Future), ("-stray", Suffix::Stray)];
        let ended = suffixes.into_iter().find_map(|(end, suffix)| Some((name.strip_suffix(end)?, suffix)));
        let (plain, suffix) = match ended {
            None => (name, None),
            Some((rest, suffix)) => match rest.rsplit_once('.') {
                Some((plain, unique)) if !unique.is_empty() && !name.contains(' ') => (plain, Some(suffix)),
                _ => return Self::Unexpected,
            },
        };
        let Some((topic, partition)) = plain.rsplit_once('-') else {
            return Self::Unexpected;
        };
        match partition.parse() {
            Ok(_) if topic == METADATA => Self::Metadata,
            Ok(partition) if !topic.is_empty() => Self::Partition { topic, partition, suffix },
            _ => Self::Unexpected,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // LocalLog.parseTopicPartitionName of 4.4.0 reads and refuses the same names.
    #[test]
    fn names_read_as_kafka_reads_them() {
        let partition = |topic, partition, suffix| FolderName::Partition { topic, partition, suffix };
        for (name, read) in [
            ("orders-0", partition("orders", 0, None)),
            ("a-b.c-12", partition("a-b.c", 12, None)),
            ("x-delete-3", partition("x-delete", 3, None)),
            ("orders-0.26c13a46b2188ad7f01d83e2bfe25a77-stray", partition("orders", 0, Some(Suffix::Stray))),
            ("a.b-1.099af53f-delete", partition("a.b", 1, Some(Suffix::Delete))),
            ("t-2.da9-future", partition("t", 2, Some(Suffix::Future))),
            ("__cluster_metadata-0", FolderName::Metadata),
            ("remote-log-index-cache", FolderName::IgnoredFile),
            ("lost+found", FolderName::Unexpected),
            ("orders", FolderName::Unexpected),
            ("orders-x", FolderName::Unexpected),
            ("-0", FolderName::Unexpected),
            ("orders-", FolderName::Unexpected),
            ("orders-0-delete", FolderName::Unexpected),
            ("orders-0.a b-delete", FolderName::Unexpected),
            ("x.y-1-stray", FolderName::Unexpected),
            ("orders-99999999999", FolderName::Unexpected),
            ("", FolderName::Unexpected),
        ] {
            assert_eq!(FolderName::parse(name), read, "{name}");
        }
    }
}

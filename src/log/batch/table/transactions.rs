//! Where batches and metadata transactions (KIP-868) begin and end, without a replay.

use crate::base::ids::Offset;
use crate::log::{Batch, Log, Record};
use crate::record::{
    self, AbortTransactionRecord, AccessControlEntryRecord, BeginTransactionRecord,
    ClientQuotaRecord, ConfigRecord, DelegationTokenRecord, EndTransactionRecord,
    FeatureLevelRecord, MetadataRecord, PartitionChangeRecord, PartitionRecord,
    RegisterBrokerRecord, TopicRecord, UserScramCredentialRecord, ZkMigrationStateRecord,
};
use std::ops::RangeInclusive;

// Kafka: KRaftMigrationDriver, through QuorumController.MigrationRecordConsumer.beginMigration.
const MIGRATION_NAME: &str = "ZK Migration";
// Kafka: ZkMigrationState. In 3.4, these two are the other way around.
const MIGRATION: i8 = 1;
const PRE_MIGRATION: i8 = 2;
/// The highest metadata.version of Kafka 3.4.
const LEVEL_OF_3_4: i16 = 8;
/// The records of a snapshot precede those of all segments.
const IN_SNAPSHOT: Offset = Offset(-1);
const END_TYPES: [i16; 2] = [EndTransactionRecord::API_KEY, AbortTransactionRecord::API_KEY];

/// Records that take effect together. No node ever has the state between two of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AtomicWrite {
    /// The last offset before it.
    pub before: Offset,
    /// Its last offset. `None` for a transaction that does not end in this log.
    pub last: Option<Offset>,
    /// If false, it is a single batch.
    pub is_transaction: bool,
}

impl AtomicWrite {
    /// Where to show the state in place of an offset inside it.
    pub(crate) fn stand_in(self) -> Offset {
        self.last.unwrap_or(self.before)
    }
}

impl Log {
    /// The batch of metadata records that continues after `offset`.
    pub(crate) fn batch_split_by(&self, offset: Offset) -> Option<AtomicWrite> {
        let batch = self.trusted_batch_at(offset)?;
        let last = batch.header.last_offset();
        if offset == last || batch.header.is_control() {
            return None;
        }

        // After nothing but NoOpRecords, the state is still the one before the batch.
        let mut applied = batch.records().flatten().take_while(|record| record.offset <= offset);
        if applied.all(|record| record.is_no_op()) {
            return None;
        }
        let before = batch.header.base_offset.plus(-1);
        Some(AtomicWrite { before, last: Some(last), is_transaction: false })
    }

    /// The transaction or else the batch that continues after `offset`, whatever the cutoff. This
    /// may read all records since the snapshot.
    pub(crate) fn write_split_by(&self, offset: Offset) -> Option<AtomicWrite> {
        let next_index = self.trusted_batch_at(offset)?.index.saturating_add(1);
        let all = self.segment_batch_indexes();

        // Kafka takes no snapshot during a transaction.
        let earlier = self.folded_batches_in(all.start..next_index).rev();
        let earlier =
            earlier.take_while(|it| it.header.last_offset() >= self.first_applied_offset());
        let mut markers = earlier.filter_map(|batch| Some((batch, last_marker(&batch)?)));
        let Some((first_batch, BeginTransactionRecord::API_KEY)) = markers.next() else {
            return self.batch_split_by(offset);
        };

        let mut later = self.folded_batches_in(next_index..all.end);
        let end = later.find(|it| last_marker(it).is_some_and(|key| END_TYPES.contains(&key)));
        Some(AtomicWrite {
            before: first_batch.header.base_offset.plus(-1),
            last: end.map(|batch| batch.header.last_offset()),
            is_transaction: true,
        })
    }

    /// Whether a record of the segments is a copy of what ZooKeeper had, and so is newer than its
    /// object.
    pub(crate) fn is_migrated(&self, record: &Record<'_>) -> bool {
        let offsets = self.batch_table.migration.get_or_init(|| self.find_migration());
        offsets.as_ref().is_some_and(|offsets| offsets.contains(&record.offset))
            && sets_migrated_object(record)
    }

    /// The snapshot shows whether a migration was under way where it ends. One that was over by
    /// then can only be in older segments.
    fn find_migration(&self) -> Option<RangeInclusive<Offset>> {
        let after_snapshot = scan_for_migration(self.folded_batches());
        if after_snapshot.as_ref().is_some_and(|offsets| *offsets.end() > IN_SNAPSHOT) {
            return after_snapshot;
        }

        let snapshot_end = self.snapshot()?.kind.snapshot_end()?;
        if self.folded_applicable_batches().next()?.header.base_offset >= snapshot_end {
            return None;
        }
        scan_for_migration(self.folded_applicable_batches())
    }
}

/// No topic can be created or changed before a migration, so most logs are ruled out at once.
fn scan_for_migration<'a>(
    batches: impl Iterator<Item = Batch<'a>>,
) -> Option<RangeInclusive<Offset>> {
    let mut begin = None;
    let mut first_zk_broker = None;
    let mut may_be_3_4 = true;
    let mut has_topics = false;
    for batch in batches.filter(|it| it.may_be_applied() && !it.header.is_control()) {
        for record in batch.records().flatten() {
            let offset = if batch.in_snapshot() { IN_SNAPSHOT } else { record.offset };
            match migration_step(&record) {
                // After an abort, the migration begins again.
                Some(MigrationStep::Begins | MigrationStep::State(PRE_MIGRATION))
                    if begin.is_some() || !has_topics =>
                {
                    begin.get_or_insert(offset);
                }
                Some(MigrationStep::State(MIGRATION | PRE_MIGRATION)) => {
                    return Some(begin.or(first_zk_broker)?..=offset);
                }
                Some(MigrationStep::State(_)) => return Some(begin?..=offset),
                Some(MigrationStep::ZkBrokerRegisters) if may_be_3_4 => {
                    first_zk_broker.get_or_insert(offset);
                }
                Some(MigrationStep::NeedsLaterRelease) => {
                    may_be_3_4 = false;
                    first_zk_broker = None;
                }
                Some(MigrationStep::TopicChanges) => has_topics = true,
                _ => {}
            }
            if has_topics && begin.or(first_zk_broker).is_none() {
                return None;
            }
        }
    }
    Some(begin?..=Offset(i64::MAX))
}

/// Whether a record sets an object of a kind that ZooKeeper has. A migration removes nothing.
fn sets_migrated_object(record: &Record<'_>) -> bool {
    match record.api_key() {
        Some(
            TopicRecord::API_KEY
            | PartitionRecord::API_KEY
            | AccessControlEntryRecord::API_KEY
            | UserScramCredentialRecord::API_KEY
            | DelegationTokenRecord::API_KEY,
        ) => true,
        Some(ConfigRecord::API_KEY | ClientQuotaRecord::API_KEY) => {
            match record.value.and_then(|value| record::read(value).ok()).map(|it| it.record) {
                Some(MetadataRecord::Config(config)) => config.value.is_some(),
                Some(MetadataRecord::ClientQuota(quota)) => !quota.remove,
                _ => false,
            }
        }
        _ => false,
    }
}

/// What a record shows about a migration from ZooKeeper.
enum MigrationStep {
    /// Its transaction begins.
    Begins,
    /// Until the migration has left `PRE_MIGRATION`, the controller refuses all other changes.
    State(i8),
    /// Kafka 3.4 marks only the end of a migration, but waits for these brokers.
    ZkBrokerRegisters,
    /// Kafka 3.4 does not support this metadata.version.
    NeedsLaterRelease,
    TopicChanges,
}

fn migration_step(record: &Record<'_>) -> Option<MigrationStep> {
    match record.api_key()? {
        TopicRecord::API_KEY | PartitionChangeRecord::API_KEY => {
            return Some(MigrationStep::TopicChanges);
        }
        BeginTransactionRecord::API_KEY
        | FeatureLevelRecord::API_KEY
        | RegisterBrokerRecord::API_KEY
        | ZkMigrationStateRecord::API_KEY => {}
        _ => return None,
    }

    match record::read(record.value?).ok()?.record {
        MetadataRecord::BeginTransaction(begin) => {
            (begin.name.value()? == *MIGRATION_NAME).then_some(MigrationStep::Begins)
        }
        MetadataRecord::FeatureLevel(feature) => {
            let is_later =
                feature.name == *"metadata.version" && feature.feature_level > LEVEL_OF_3_4;
            is_later.then_some(MigrationStep::NeedsLaterRelease)
        }
        MetadataRecord::RegisterBroker(broker) => {
            broker.is_migrating_zk_broker.value().then_some(MigrationStep::ZkBrokerRegisters)
        }
        MetadataRecord::ZkMigrationState(it) => Some(MigrationStep::State(it.zk_migration_state)),
        _ => None,
    }
}

/// The type of the last record in a batch that begins, ends or aborts a transaction.
fn last_marker(batch: &Batch<'_>) -> Option<i16> {
    if batch.header.is_control() || !batch.may_be_applied() || batch.has_only_credentials() {
        return None;
    }
    let types = batch.records_beside_changes().flatten().filter_map(|record| record.api_key());
    types.filter(|key| *key == BeginTransactionRecord::API_KEY || END_TYPES.contains(key)).last()
}

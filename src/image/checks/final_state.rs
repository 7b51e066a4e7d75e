//! Checks of the state at the end of a replay, for what would stop a controller that loads it.

use super::unsupported_by_level;
use crate::base::error::Location;
use crate::base::ids::Uuid;
use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::base::sort::sorted_by_key;
use crate::base::text::{Quoted, counted};
use crate::image::Image;
use crate::image::conflict::record_location;
use crate::image::state_machine::transaction::Transaction;
use crate::kafka::levels;
use crate::log::Log;
use crate::source::RecordRef;
use std::collections::HashMap;

/// Runs all checks. `has_all_version_records` says that no record that could set metadata.version
/// is missing.
pub(crate) fn check(
    image: &Image,
    open: Option<&Transaction>,
    has_all_version_records: bool,
    defects: &mut Defects,
) {
    let log = image.log();
    // An open transaction is normal if reading stopped before the end of the log.
    let unfinished = if log.has_records_past_cutoff() { None } else { open };
    if let Some(transaction) = unfinished {
        defects.push(open_transaction_defect(image, transaction));
    }
    // Kafka: if the image is empty, a new leader writes the bootstrap records, whatever the log
    // contains.
    let is_bootstrapped = !image.is_empty() || unfinished.is_some();
    if image.features().metadata_version().is_none() && has_all_version_records && is_bootstrapped {
        defects.push(no_metadata_version_defect(image, open.is_some()));
    }
    unsupported_by_level::check(log, image, defects);
    check_shared_directories(log, image, defects);
}

// Kafka: ActivationRecordsGenerator.recordsForNonEmptyLog.
fn open_transaction_defect(image: &Image, open: &Transaction) -> Defect {
    let name = Quoted(open.name.as_deref().unwrap_or("without a name"));
    let message = format!(
        "transaction {name} is open, with {} pending",
        counted(open.record_count, "record", "records")
    );
    let defect = Defect::new(
        Code::OpenTransaction,
        record_location(image.log(), open.begin_record),
        message,
    )
    .identified_by((&open.name, open.record_count));
    if image
        .features()
        .metadata_version()
        .is_none_or(|(level, _)| level >= levels::METADATA_TRANSACTIONS)
    {
        return defect.kafka_behavior("The next active controller would abort it.");
    }
    defect.severity(Severity::Error).kafka_behavior(
        "A controller would stop on becoming active, because metadata.version is too low for \
         transactions.",
    )
}

fn no_metadata_version_defect(image: &Image, in_transaction: bool) -> Defect {
    let snapshot = image.log().snapshot().map(|file| &file.path);
    let damage = image.log().defects();
    let truncates_snapshot = |defect: &Defect| {
        matches!(defect.code, Code::NoFooter | Code::EmptySnapshot)
            && defect.location.file.as_ref() == snapshot
    };
    // No release writes these without a metadata.version.
    let is_recent = image.features().non_metadata_features().next().is_some()
        || !image.cluster().controllers().is_empty();
    let is_snapshot_cut = damage.stored().iter().any(truncates_snapshot);
    let has_gap = damage.counts().any(|(code, ..)| code == Code::OffsetGap);

    let facts = (is_snapshot_cut, has_gap, in_transaction, is_recent);
    let message = if is_snapshot_cut {
        "metadata.version is not recorded in the readable part of the snapshot"
    } else if has_gap {
        "metadata.version is not recorded in the readable part of the log"
    } else if in_transaction {
        "metadata.version is not recorded outside the transaction that never ended"
    } else if is_recent {
        "the metadata.version record is missing, although a recent release wrote this log"
    } else {
        "metadata.version is not recorded, as in logs written by Kafka 3.0 to 3.2"
    };
    let defect =
        Defect::new(Code::NoMetadataVersion, Location::default(), message).identified_by(facts);
    if is_recent {
        defect
            .severity(Severity::Error)
            .kafka_behavior("A 4.x controller would stop, because the metadata version is unknown.")
    } else {
        defect.kafka_behavior(
            "Kafka 3.x would assume 3.0-IV1 (1). A 4.x controller would stop, because the \
             metadata version is unknown.",
        )
    }
}

/// Reports each broker that registers a directory that belongs to another broker. A controller
/// stops at such a record.
// Kafka: ClusterControlManager tracks the owner of each directory and throws if another broker
// claims it.
fn check_shared_directories(log: &Log, image: &Image, defects: &mut Defects) {
    let brokers =
        sorted_by_key(image.cluster().brokers().values(), |broker| broker.log_dirs_record);
    let mut owners: HashMap<Uuid, (i32, RecordRef)> = HashMap::new();
    for broker in brokers {
        let Some(view) = image.broker_view(broker) else {
            continue;
        };
        let claim = (broker.id, broker.log_dirs_record);
        for directory in view.log_dirs.iter() {
            let (owner, record) = *owners.entry(directory).or_insert(claim);
            if owner == broker.id {
                continue;
            }
            let message = format!(
                "broker {} registers log directory {directory}, which belongs to broker {owner}",
                broker.id
            );
            let mut defect = Defect::new(
                Code::SharedDirectoryId,
                record_location(log, broker.log_dirs_record),
                message,
            )
            .identified_by((broker.id, directory, owner))
            .conflicts_with(
                record_location(log, record),
                format!("broker {owner} with the same directory"),
            )
            .kafka_behavior("A controller would stop at this record. Brokers would apply it.");
            defect.loads_if_record_skipped = Some(true);
            defects.push(defect);
        }
    }
}

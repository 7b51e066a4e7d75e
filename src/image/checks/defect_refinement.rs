//! Refines defects once reading is complete: which are caused by earlier damage, which Kafka would
//! never reach at startup, and whether the rest of the log would load without a record.

use crate::base::error::Location;
use crate::base::ids::{Offset, Position, Uuid};
use crate::base::problem::{CausedBy, Code, DataLoss, Defect, Defects, Severity};
use crate::base::sort::sort_by_key;
use crate::image::Image;
use crate::image::decoded::{DecodedRecord, type_name};
use crate::kafka::secrets::may_show_checksum;
use crate::log::{FileKind, Log, Record, TrustMode};
use crate::record::{self, MetadataRecord};
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

/// Finalizes the defects of one pass.
pub(crate) fn refine_defects(defects: &mut Defects, image: &Image) {
    let log = image.log();
    add_checksums(defects, log);
    mark_shifted_positions(defects, log);
    annotate_removed_topics(defects, log);
    link_conflicts_to_damage(defects, log);
    mark_unreachable(defects, log);
    update_loads_if_record_skipped(defects, image);
}

/// The text of a problem ends up in alerts, so not even `--reveal` adds a CRC over a secret.
fn add_checksums(defects: &mut Defects, log: &Log) {
    defects.update_each(|defect| {
        if defect.code == Code::CrcMismatch
            && let Some((batch, _)) = log.find_at_location(&defect.location)
            && may_show_checksum(&batch)
        {
            defect.expected = Some(batch.computed_crc().to_string());
            defect.found = Some(batch.header.crc.to_string());
        }
    });
}

/// Somebody might cut the node's file at the byte where a bundle has its damage.
fn mark_shifted_positions(defects: &mut Defects, log: &Log) {
    let mut last_unshifted_by_file = HashMap::new();
    defects.update_each(|defect| {
        if defect.code.is_data_damage()
            && let Some((file, position)) = read_position(log, &defect.location)
            && let Some(last) = *last_unshifted_by_file
                .entry(file)
                .or_insert_with(|| log.last_unshifted_position(log.files().get(file)?))
            && position > last
        {
            defect.is_position_shifted = true;
            defect.add_identifying_facts(());
        }
    });
}

/// For records that refer to a deleted topic, adds the topic's name and the record that removed it.
fn annotate_removed_topics(defects: &mut Defects, log: &Log) {
    let topic = |defect: &Defect| {
        if defect.code != Code::UnknownTopic || defect.conflict.is_some() {
            return None;
        }
        let record = record_at(log, &defect.location)?;
        match required_object(defect.code, &record)? {
            ObjectKey::Topic(id) => Some(id),
            _ => None,
        }
    };
    let wanted: BTreeSet<Uuid> = defects.stored().iter().filter_map(topic).collect();
    if wanted.is_empty() {
        return;
    }
    let mut names: HashMap<Uuid, String> = HashMap::new();
    let mut removals: HashMap<Uuid, (Location, Offset)> = HashMap::new();
    for batch in
        log.folded_batches().filter(|batch| batch.may_be_applied() && !batch.header.is_control())
    {
        for record in batch.records().filter_map(Result::ok) {
            let decoded = DecodedRecord::decode(log, &record);
            let Some(parsed) = decoded.parsed() else {
                continue;
            };
            match &parsed.record {
                MetadataRecord::Topic(topic) if wanted.contains(&topic.topic_id) => {
                    names.insert(topic.topic_id, topic.name.to_str().into_owned());
                }
                MetadataRecord::RemoveTopic(topic) if wanted.contains(&topic.topic_id) => {
                    let location = batch.record_location(&record);
                    removals.entry(topic.topic_id).or_insert((location, record.offset));
                }
                _ => {}
            }
        }
    }
    defects.update_each(|defect| {
        let Some(id) = topic(defect) else { return };
        let Some((location, offset)) = removals.get(&id) else {
            return;
        };
        if defect.location.offset.is_none_or(|defect_offset| defect_offset <= *offset) {
            return;
        }
        let name = match names.get(&id) {
            Some(name) => format!("topic {name:?}"),
            None => "the topic".to_owned(),
        };
        defect.summary.push_str(&format!(": {name} was removed at offset {offset}"));
        defect.add_identifying_facts((names.get(&id), offset));
        defect.conflict = Some((location.clone(), format!("{name} is removed")));
    });
}

/// A location in reading order: file index and byte position.
type ReadPosition = (usize, Position);

fn read_position(log: &Log, location: &Location) -> Option<ReadPosition> {
    let path = location.file.as_ref()?;
    let file = log.file_index(path)?;
    Some((file, location.position.unwrap_or_default()))
}

fn is_in_snapshot(log: &Log, position: ReadPosition) -> bool {
    log.files().get(position.0).is_some_and(|file| file.kind.is_snapshot())
}

/// Flags defects that Kafka never reaches, because it truncates the log or stops loading the
/// snapshot earlier.
fn mark_unreachable(defects: &mut Defects, log: &Log) {
    if let Some(stop) = snapshot_stop_location(defects, log) {
        defects.update_each(|defect| {
            let position = read_position(log, &defect.location);
            if position.is_some_and(|at| !is_in_snapshot(log, at))
                && defect.loads_if_record_skipped.is_some()
            {
                defect.kafka_behavior = Some(format!(
                    "Kafka would never reach it, because it would stop loading the snapshot \
                     earlier, at {stop}."
                ));
                defect.loads_if_record_skipped = None;
            }
        });
    }
    let Some(cut) = log.startup_truncation() else { return };
    let from = read_position(log, &cut.location);
    // The truncated file may not be among the log's segments, so fall back to the next one.
    let next =
        log.segments().iter().find(|segment| Some(&segment.path) > cut.location.file.as_ref());
    let next =
        next.and_then(|segment| read_position(log, &Location::file(Arc::clone(&segment.path))));
    defects.update_each(|defect| {
        let Some(position) = read_position(log, &defect.location) else {
            return;
        };
        let is_after_truncation = match from {
            Some(from) => position > from,
            None => next.is_some_and(|next| position >= next),
        };
        if is_after_truncation && !is_in_snapshot(log, position) {
            defect.kafka_behavior = Some(format!(
                "Kafka would never reach it, because it would truncate the log earlier, at {}.",
                with_file_name_only(&cut.location)
            ));
            defect.loads_if_record_skipped = None;
        }
    });
}

fn snapshot_stop_location(defects: &Defects, log: &Log) -> Option<Location> {
    let path = &log.snapshot()?.path;
    let may_stop_controller = |defect: &&Defect| {
        let code = matches!(
            defect.code,
            Code::CrcMismatch | Code::ZeroTail | Code::NotABatch | Code::UnsupportedMagic
        );
        code && defect.location.file.as_ref() == Some(path)
    };
    defects
        .stored()
        .iter()
        .find(may_stop_controller)
        .map(|defect| with_file_name_only(&defect.location))
}

/// Shortens a location's path to the file name.
fn with_file_name_only(location: &Location) -> Location {
    let name = location.file.as_ref().and_then(|file| file.file_name());
    Location { file: name.map(|name| Arc::from(std::path::Path::new(name))), ..location.clone() }
}

/// For each record that stops a controller, determines whether everything after it loads.
fn update_loads_if_record_skipped(defects: &mut Defects, image: &Image) {
    // Defects that were only counted come after the kept ones.
    let mut later = defects
        .counts()
        .any(|(code, _, n)| n > Defects::MAX_STORED_PER_CODE && may_stop_controller(code));
    let log = image.log();
    let mut loads = Vec::new();
    for defect in defects.stored().iter().rev() {
        loads.push(!later && !has_dependents(defect, image, log));
        later |= defect.loads_if_record_skipped.is_some();
    }
    defects.update_each(|defect| {
        defect.loads_if_record_skipped = defect.loads_if_record_skipped.and(loads.pop())
    });
}

/// Codes of records at which a controller may stop.
fn may_stop_controller(code: Code) -> bool {
    !prerequisite_api_keys(code).is_empty() || code.is_undecodable_record()
}

/// Whether later records depend on this rejected record, as when the second topic with a name has
/// partitions.
fn has_dependents(defect: &Defect, image: &Image, log: &Log) -> bool {
    if defect.code != Code::DuplicateTopicName {
        return false;
    }
    let Some(MetadataRecord::Topic(topic)) = record_at(log, &defect.location) else {
        return false;
    };
    // If the topic no longer exists, the record that removed it depends on this one too.
    image.topics().by_id(topic.topic_id).is_none_or(|topic| !topic.partitions().is_empty())
}

/// The record types whose loss could explain a conflict. Empty for a code that does not mean a
/// missing prerequisite.
fn prerequisite_api_keys(code: Code) -> &'static [i16] {
    match code {
        Code::UnknownTopic => &[2],
        Code::UnknownPartition => &[2, 3],
        Code::UnknownBroker | Code::BrokerEpochMismatch => &[0],
        Code::UnknownController => &[27],
        Code::UnknownAcl => &[18],
        Code::DuplicateTopicName | Code::DuplicateTopicId => &[9],
        Code::BadTransaction => &[23, 24, 25],
        Code::RemovesAbsentObject => &[0, 11, 27],
        _ => &[],
    }
}

/// An object that a record creates or depends on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ObjectKey {
    Topic(Uuid),
    Partition(Uuid, i32),
    Broker(i32),
    Controller(i32),
    Acl(Uuid),
}

/// The object that a record creates.
fn created_object(record: &MetadataRecord<'_>) -> Option<ObjectKey> {
    use MetadataRecord as R;
    Some(match record {
        R::Topic(r) => ObjectKey::Topic(r.topic_id),
        R::Partition(r) => ObjectKey::Partition(r.topic_id, r.partition_id),
        R::RegisterBroker(r) => ObjectKey::Broker(r.broker_id),
        R::RegisterController(r) => ObjectKey::Controller(r.controller_id),
        R::AccessControlEntry(r) => ObjectKey::Acl(r.id),
        _ => return None,
    })
}

/// The object that a record depends on, given the code of its conflict.
fn required_object(code: Code, record: &MetadataRecord<'_>) -> Option<ObjectKey> {
    use Code::{BrokerEpochMismatch, RemovesAbsentObject, UnknownBroker};
    use MetadataRecord as R;
    Some(match (code, record) {
        (Code::UnknownTopic, R::Partition(r)) => ObjectKey::Topic(r.topic_id),
        (Code::UnknownTopic, R::PartitionChange(r)) => ObjectKey::Topic(r.topic_id),
        (Code::UnknownTopic, R::RemoveTopic(r)) => ObjectKey::Topic(r.topic_id),
        (Code::UnknownPartition, R::PartitionChange(r)) => {
            ObjectKey::Partition(r.topic_id, r.partition_id)
        }
        (UnknownBroker | BrokerEpochMismatch, R::BrokerRegistrationChange(r)) => {
            ObjectKey::Broker(r.broker_id)
        }
        (UnknownBroker | BrokerEpochMismatch, R::FenceBroker(r)) => ObjectKey::Broker(r.id),
        (UnknownBroker | BrokerEpochMismatch, R::UnfenceBroker(r)) => ObjectKey::Broker(r.id),
        (UnknownBroker | BrokerEpochMismatch | RemovesAbsentObject, R::UnregisterBroker(r)) => {
            ObjectKey::Broker(r.broker_id)
        }
        (Code::UnknownController | RemovesAbsentObject, R::UnregisterController(r)) => {
            ObjectKey::Controller(r.controller_id)
        }
        (Code::UnknownAcl, R::RemoveAccessControlEntry(r)) => ObjectKey::Acl(r.id),
        _ => return None,
    })
}

/// A location where records are lost or skipped.
struct SkippedRange {
    position: ReadPosition,
    location: Location,
    message: String,
    /// The record type, if exactly one record was skipped and its type is readable.
    sole_record_api_key: Option<i16>,
}

/// The maximum number of defects to explain, which bounds the time spent on hostile input.
const MAX_LINKED_DEFECTS: usize = 1000;

/// Links records that cannot be applied to the damage that caused the failure.
fn link_conflicts_to_damage(defects: &mut Defects, log: &Log) {
    let lacks_prerequisite = |defect: &Defect| {
        !prerequisite_api_keys(defect.code).is_empty() && defect.loads_if_record_skipped.is_some()
    };
    if !defects.stored().iter().any(lacks_prerequisite) {
        return;
    }
    let mut skipped: Vec<SkippedRange> =
        defects.stored().iter().filter_map(|defect| skipped_range(defect, log)).collect();
    if skipped.is_empty() {
        return;
    }
    sort_by_key(&mut skipped, |range| range.position);
    let objects_in_skipped_batches = objects_in_skipped_batches(log);
    let mut left = MAX_LINKED_DEFECTS;
    defects.update_each(|defect| {
        if left == 0 || !lacks_prerequisite(defect) {
            return;
        }
        let Some(position) = read_position(log, &defect.location) else { return };
        left -= 1;
        let exact = record_at(log, &defect.location)
            .and_then(|record| required_object(defect.code, &record))
            .and_then(|key| objects_in_skipped_batches.get(&key))
            .filter(|found| found.0 < position);
        let cause = match exact {
            Some((_, location, type_name)) => Some((
                location.clone(),
                format!("the {type_name} that it needs is in an ignored batch"),
            )),
            None => {
                let before = skipped.partition_point(|range| range.position < position);
                let may_explain = |range: &&SkippedRange| {
                    range
                        .sole_record_api_key
                        .is_none_or(|key| prerequisite_api_keys(defect.code).contains(&key))
                };
                skipped[..before]
                    .iter()
                    .rfind(may_explain)
                    .map(|range| (range.location.clone(), range.message.clone()))
            }
        };
        if let Some((location, explanation)) = cause {
            defect.caused_by = Some(CausedBy::new(location, explanation));
            defect.severity = defect.severity.min(Severity::Warning);
        }
    });
}

/// Describes the records that a defect removes from the state, if any.
fn skipped_range(defect: &Defect, log: &Log) -> Option<SkippedRange> {
    let skips_batch = matches!(
        defect.code,
        Code::CrcMismatch
            | Code::UnsupportedMagic
            | Code::BadCompression
            | Code::BatchTooLarge
            | Code::BadRecordFrame
            | Code::NotABatch
            | Code::TruncatedBatch
            | Code::OffsetGap
            | Code::EmptySnapshot
            | Code::NoFooter
            | Code::NoBaseSnapshot
    );
    // Records beyond the header's count are skipped. If there are too few, nothing is lost.
    let skips_rest = defect.code == Code::RecordCountMismatch && defect.lost.is_some();
    // A record decoded with an assumed layout is not lost.
    let is_one_record = defect.code.is_undecodable_record() && defect.lost.is_some();
    let applied = defect.code == Code::CrcMismatch && log.trust_mode() == TrustMode::AllReadable;
    if applied || !(skips_batch || skips_rest || is_one_record) {
        return None;
    }
    let sole_record_api_key = if is_one_record {
        let value = raw_record_at(log, &defect.location)?.value?;
        record::Frame::parse(value).ok().map(|frame| frame.api_key)
    } else {
        None
    };
    let message = match (is_one_record, &defect.lost) {
        (true, _) => "it may depend on this record, which could not be decoded".to_owned(),
        (false, Some(DataLoss { first_and_last_offset: Some((first, last)), .. })) => {
            format!(
                "it may depend on the records skipped here, {}",
                describe_offsets(*first, *last)
            )
        }
        _ => "it may depend on the records skipped here".to_owned(),
    };
    Some(SkippedRange {
        position: read_position(log, &defect.location)?,
        location: defect.location.clone(),
        message,
        sole_record_api_key,
    })
}

/// The objects that skipped batches would create, each with the location where it first appears.
fn objects_in_skipped_batches(
    log: &Log,
) -> BTreeMap<ObjectKey, (ReadPosition, Location, &'static str)> {
    let mut found = BTreeMap::new();
    for batch in log.folded_batches() {
        if batch.may_be_applied() || batch.is_trusted() || batch.header.is_control() {
            continue;
        }
        for record in batch.records().filter_map(Result::ok) {
            let decoded = DecodedRecord::decode(log, &record);
            let Some(parsed) = decoded.parsed() else {
                continue;
            };
            let location = batch.record_location(&record);
            if let Some((key, position)) =
                created_object(&parsed.record).zip(read_position(log, &location))
            {
                let name = type_name(parsed.frame.api_key);
                found.entry(key).or_insert((position, batch.location(), name));
            }
        }
    }
    found
}

/// The undecoded record that a defect names.
fn raw_record_at<'a>(log: &'a Log, location: &Location) -> Option<Record<'a>> {
    let path = location.file.as_ref()?;
    let file = log.file(path)?;
    let direct = RecordRef::new(file.buffer, location.position?).and_then(|r| log.record(r));
    // The records of a compressed batch are in a buffer of their own.
    let record = direct.or_else(|| log.find_at_location(location)?.1)?;
    let in_log = matches!(file.kind, FileKind::Segment { .. });
    (!in_log || Some(record.offset) == location.offset).then_some(record)
}

fn record_at<'a>(log: &'a Log, location: &Location) -> Option<MetadataRecord<'a>> {
    DecodedRecord::decode(log, &raw_record_at(log, location)?)
        .parsed()
        .map(|parsed| parsed.record.clone())
}

fn describe_offsets(first: Offset, last: Offset) -> String {
    if first == last { format!("at offset {first}") } else { format!("at offsets {first}-{last}") }
}

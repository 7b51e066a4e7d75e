//! Refines defects once reading is complete: which are caused by earlier damage, which Kafka would never reach at
//! startup, and whether the rest of the log would load without a record.

use super::{DecodedRecord, Image};
use crate::error::Place;
use crate::ids::{Offset, Position, Uuid};
use crate::log::{Batch, FileKind, Log, Record, Trust};
use crate::problem::{Code, Defect, Defects, Lost, Severity};
use crate::record::{self, MetadataRecord};
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Finalizes the defects of one pass.
pub(super) fn settle(defects: &mut Defects, image: &Image) {
    let log = image.log();
    removed(defects, log);
    explain(defects, log);
    cut_off(defects, log);
    rest(defects, image);
}

/// For records that refer to a deleted topic, adds the topic's name and the record that removed it.
fn removed(defects: &mut Defects, log: &Log) {
    let topic = |defect: &Defect| {
        if defect.code != Code::UnknownTopic || defect.other.is_some() {
            return None;
        }
        let record = record_at(log, &defect.place)?;
        match needed(Fault::Topic, &record)? {
            Key::Topic(id) => Some(id),
            _ => None,
        }
    };
    let wanted: BTreeSet<Uuid> = defects.kept().iter().filter_map(topic).collect();
    if wanted.is_empty() {
        return;
    }
    let mut names: BTreeMap<Uuid, String> = BTreeMap::new();
    let mut gone: BTreeMap<Uuid, (Place, Offset)> = BTreeMap::new();
    for batch in log.batches().filter(Batch::counts) {
        if batch.header().is_control() {
            continue;
        }
        for record in batch.records().filter_map(Result::ok) {
            let decoded = DecodedRecord::of(log, &record);
            let Some(reading) = decoded.reading() else {
                continue;
            };
            match &reading.record {
                MetadataRecord::Topic(topic) if wanted.contains(&topic.topic_id) => {
                    names.insert(topic.topic_id, topic.name.to_str().into_owned());
                }
                MetadataRecord::RemoveTopic(topic) if wanted.contains(&topic.topic_id) => {
                    let place = batch.record_place(&record);
                    gone.entry(topic.topic_id).or_insert((place, record.offset()));
                }
                _ => {}
            }
        }
    }
    defects.edit(|defect| {
        let Some(id) = topic(defect) else { return };
        let Some((place, offset)) = gone.get(&id) else {
            return;
        };
        if defect.place.offset.is_none_or(|own| own <= *offset) {
            return;
        }
        let name = match names.get(&id) {
            Some(name) => format!("topic {name:?}"),
            None => "the topic".to_owned(),
        };
        defect.summary.push_str(&format!(": {name} was removed at offset {offset}"));
        defect.other = Some((place.clone(), format!("{name} is removed")));
    });
}

/// A location in reading order: file index and byte position.
type At = (usize, Position);

fn at(log: &Log, place: &Place) -> Option<At> {
    let path = place.file.as_ref()?;
    let file = log.files().iter().position(|f| f.path() == path)?;
    Some((file, place.position.unwrap_or_default()))
}

fn is_checkpoint(log: &Log, at: At) -> bool {
    log.files().get(at.0).is_some_and(|file| file.kind().is_checkpoint())
}

/// Flags defects that Kafka never reaches, because it truncates the log or stops loading the snapshot earlier.
fn cut_off(defects: &mut Defects, log: &Log) {
    if let Some(stop) = stopped_loading(defects, log) {
        defects.edit(|defect| {
            let here = at(log, &defect.place);
            if here.is_some_and(|here| !is_checkpoint(log, here)) && defect.rest_loads.is_some() {
                defect.kafka = Some(format!("never reaches it: it stops loading the snapshot earlier, at {stop}"));
                defect.rest_loads = None;
            }
        });
    }
    let Some(cut) = log.kafka_cut() else { return };
    let from = at(log, &cut.place);
    // The truncated file may not be among the log's segments, so fall back to the next one.
    let next = log.segments().iter().find(|segment| Some(segment.path()) > cut.place.file.as_ref());
    let next = next.and_then(|segment| at(log, &Place::file(Arc::clone(segment.path()))));
    defects.edit(|defect| {
        let Some(here) = at(log, &defect.place) else {
            return;
        };
        let behind = match from {
            Some(from) => here > from,
            None => next.is_some_and(|next| here >= next),
        };
        if behind && !is_checkpoint(log, here) {
            defect.kafka = Some(format!("never reaches it: it truncates the log earlier, at {}", short(&cut.place)));
            defect.rest_loads = None;
        }
    });
}

/// Where Kafka stops loading the snapshot that the state is based on.
fn stopped_loading(defects: &Defects, log: &Log) -> Option<Place> {
    let path = log.checkpoint()?.path();
    let stops = |f: &&Defect| {
        let code = matches!(f.code, Code::CrcMismatch | Code::ZeroTail | Code::NotABatch | Code::UnsupportedMagic);
        code && f.place.file.as_ref() == Some(path)
    };
    defects.kept().iter().find(stops).map(|f| short(&f.place))
}

/// Shortens a location's path to the file name.
fn short(place: &Place) -> Place {
    let name = place.file.as_ref().and_then(|file| file.file_name());
    Place { file: name.map(|name| Arc::from(std::path::Path::new(name))), ..place.clone() }
}

/// For each record that stops a controller, determines whether everything after it loads.
fn rest(defects: &mut Defects, image: &Image) {
    // Defects that were only counted come after the kept ones.
    let mut later = defects.counts().any(|(code, _, count)| count > Defects::KEPT && stops(code));
    let log = image.log();
    let stops: Vec<bool> = defects.kept().iter().map(|defect| defect.rest_loads.is_some()).collect();
    let mut loads = Vec::with_capacity(stops.len());
    for (defect, stops) in defects.kept().iter().zip(&stops).rev() {
        loads.push(!later && !carries_more(defect, image, log));
        later |= stops;
    }
    let mut loads = loads.into_iter().rev();
    defects.edit(|defect| {
        let loads = loads.next();
        if defect.rest_loads.is_some() {
            defect.rest_loads = loads;
        }
    });
}

/// Codes of records at which a controller may stop.
fn stops(code: Code) -> bool {
    Fault::of(code).is_some() || code.is_unread_record()
}

/// Whether later records depend on this rejected one, as when the second topic with a name has partitions.
fn carries_more(defect: &Defect, image: &Image, log: &Log) -> bool {
    if defect.code != Code::DuplicateTopicName {
        return false;
    }
    let Some(MetadataRecord::Topic(topic)) = record_at(log, &defect.place) else {
        return false;
    };
    // If the topic no longer exists, the record that removed it depends on this one too.
    image.topics().by_id(topic.topic_id).is_none_or(|topic| !topic.partitions().is_empty())
}

/// The kind of object that a record found missing or in an unexpected state.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fault {
    Topic,
    Partition,
    Broker,
    Controller,
    Acl,
    Name,
    Transaction,
    Removal,
}

impl Fault {
    fn of(code: Code) -> Option<Self> {
        Some(match code {
            Code::UnknownTopic => Self::Topic,
            Code::UnknownPartition => Self::Partition,
            Code::UnknownBroker | Code::BrokerEpochMismatch => Self::Broker,
            Code::UnknownController => Self::Controller,
            Code::UnknownAcl => Self::Acl,
            Code::DuplicateTopicName | Code::DuplicateTopicId => Self::Name,
            Code::BadTransaction => Self::Transaction,
            Code::RemovesNothing => Self::Removal,
            _ => return None,
        })
    }

    /// Whether a lost record of this type could explain the fault.
    fn needs(self, api_key: i16) -> bool {
        match self {
            Self::Topic => api_key == 2,
            Self::Partition => matches!(api_key, 2 | 3),
            Self::Broker => api_key == 0,
            Self::Controller => api_key == 27,
            Self::Acl => api_key == 18,
            Self::Name => api_key == 9,
            Self::Transaction => matches!(api_key, 23..=25),
            Self::Removal => matches!(api_key, 0 | 11 | 27),
        }
    }
}

/// An object that a record creates or depends on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Topic(Uuid),
    Partition(Uuid, i32),
    Broker(i32),
    Controller(i32),
    Acl(Uuid),
}

/// The object that a record creates.
fn sets(record: &MetadataRecord<'_>) -> Option<Key> {
    use MetadataRecord as R;
    Some(match record {
        R::Topic(r) => Key::Topic(r.topic_id),
        R::Partition(r) => Key::Partition(r.topic_id, r.partition_id),
        R::RegisterBroker(r) => Key::Broker(r.broker_id),
        R::RegisterController(r) => Key::Controller(r.controller_id),
        R::AccessControlEntry(r) => Key::Acl(r.id),
        _ => return None,
    })
}

/// The object that a record with this fault depends on.
fn needed(fault: Fault, record: &MetadataRecord<'_>) -> Option<Key> {
    use MetadataRecord as R;
    Some(match (fault, record) {
        (Fault::Topic, R::Partition(r)) => Key::Topic(r.topic_id),
        (Fault::Topic, R::PartitionChange(r)) => Key::Topic(r.topic_id),
        (Fault::Topic, R::RemoveTopic(r)) => Key::Topic(r.topic_id),
        (Fault::Partition, R::PartitionChange(r)) => Key::Partition(r.topic_id, r.partition_id),
        (Fault::Broker, R::BrokerRegistrationChange(r)) => Key::Broker(r.broker_id),
        (Fault::Broker, R::FenceBroker(r)) => Key::Broker(r.id),
        (Fault::Broker, R::UnfenceBroker(r)) => Key::Broker(r.id),
        (Fault::Broker | Fault::Removal, R::UnregisterBroker(r)) => Key::Broker(r.broker_id),
        (Fault::Controller | Fault::Removal, R::UnregisterController(r)) => Key::Controller(r.controller_id),
        (Fault::Acl, R::RemoveAccessControlEntry(r)) => Key::Acl(r.id),
        _ => return None,
    })
}

/// A location where records are lost or skipped.
struct Hole {
    at: At,
    place: Place,
    words: String,
    /// The record type, if exactly one record was skipped and its type is readable.
    api_key: Option<i16>,
}

/// The maximum number of defects to explain, which bounds the time spent on hostile input.
const EXPLAINED: usize = 1000;

/// Links records that cannot be applied to the damage that caused the failure.
fn explain(defects: &mut Defects, log: &Log) {
    let conflicts = |f: &Defect| Fault::of(f.code).is_some() && f.rest_loads.is_some();
    if !defects.kept().iter().any(conflicts) {
        return;
    }
    let mut holes: Vec<Hole> = defects.kept().iter().filter_map(|f| hole(f, log)).collect();
    if holes.is_empty() {
        return;
    }
    holes.sort_by_key(|hole| hole.at);
    let untrusted = untrusted(log);
    let mut left = EXPLAINED;
    defects.edit(|defect| {
        let Some(fault) = Fault::of(defect.code).filter(|_| defect.rest_loads.is_some()) else {
            return;
        };
        let Some(here) = at(log, &defect.place) else {
            return;
        };
        let Some(less) = left.checked_sub(1) else {
            return;
        };
        left = less;
        let exact = record_at(log, &defect.place)
            .and_then(|record| needed(fault, &record))
            .and_then(|key| untrusted.get(&key))
            .filter(|found| found.0 < here);
        let because = match exact {
            Some((_, place, type_name)) => {
                Some((place.clone(), format!("the {type_name} that it needs is in a batch that is ignored")))
            }
            None => {
                let before = holes.partition_point(|hole| hole.at < here);
                let may = |hole: &&Hole| hole.api_key.is_none_or(|key| fault.needs(key));
                let hole = holes.get(..before).and_then(|all| all.iter().rev().find(may));
                hole.map(|hole| (hole.place.clone(), hole.words.clone()))
            }
        };
        if because.is_some() {
            defect.because = because;
            defect.severity = defect.severity.min(Severity::Warning);
        }
    });
}

/// Describes the records that a defect removes from the state, if any.
fn hole(defect: &Defect, log: &Log) -> Option<Hole> {
    let whole = matches!(
        defect.code,
        Code::CrcMismatch
            | Code::UnsupportedMagic
            | Code::BadCompression
            | Code::BatchTooLarge
            | Code::BadRecordFrame
            | Code::NotABatch
            | Code::CutBatch
            | Code::OffsetGap
            | Code::HollowSnapshot
            | Code::NoFooter
            | Code::StateBeforeUnknown
    );
    // Records beyond the header's count are skipped. If there are too few, nothing is lost.
    let counted = defect.code == Code::RecordCountMismatch && defect.lost.is_some();
    // A record decoded with an assumed layout is not lost.
    let one = defect.code.is_unread_record() && defect.lost.is_some();
    let applied = defect.code == Code::CrcMismatch && log.trust() == Trust::Untrusted;
    if applied {
        return None;
    }
    if !whole && !counted && !one {
        return None;
    }
    let api_key = if one {
        let value = framed_at(log, &defect.place)?.value()?;
        record::Frame::parse(value).ok().map(|frame| frame.api_key)
    } else {
        None
    };
    let words = match (one, &defect.lost) {
        (true, _) => "it may depend on this record, which could not be decoded".to_owned(),
        (false, Some(Lost { offsets: Some((first, last)), .. })) => {
            format!("it may depend on the records skipped here, {}", offsets(*first, *last))
        }
        _ => "it may depend on the records skipped here".to_owned(),
    };
    Some(Hole { at: at(log, &defect.place)?, place: defect.place.clone(), words, api_key })
}

/// The objects that skipped batches would create, each with the location where it first appears.
fn untrusted(log: &Log) -> BTreeMap<Key, (At, Place, &'static str)> {
    let mut found = BTreeMap::new();
    for batch in log.batches() {
        if batch.counts() || batch.is_trusted() || batch.header().is_control() {
            continue;
        }
        for record in batch.records().filter_map(Result::ok) {
            let decoded = DecodedRecord::of(log, &record);
            let Some(reading) = decoded.reading() else {
                continue;
            };
            let place = batch.record_place(&record);
            if let Some((key, at)) = sets(&reading.record).zip(at(log, &place)) {
                let name = super::reader::type_name(reading.frame.api_key);
                found.entry(key).or_insert((at, batch.place(), name));
            }
        }
    }
    found
}

/// The undecoded record that a defect names.
fn framed_at<'a>(log: &'a Log, place: &Place) -> Option<Record<'a>> {
    let path = place.file.as_ref()?;
    let file = log.files().iter().find(|f| f.path() == path)?;
    let direct = RecordRef::new(file.buffer(), place.position?).and_then(|r| log.record(r));
    // The records of a compressed batch are in a buffer of their own.
    let record = direct.or_else(|| log.at_place(place)?.1)?;
    let in_log = matches!(file.kind(), FileKind::Segment { .. });
    (!in_log || Some(record.offset()) == place.offset).then_some(record)
}

fn record_at<'a>(log: &'a Log, place: &Place) -> Option<MetadataRecord<'a>> {
    DecodedRecord::of(log, &framed_at(log, place)?).reading().map(|reading| reading.record.clone())
}

fn offsets(first: Offset, last: Offset) -> String {
    if first == last { format!("of offset {first}") } else { format!("of offsets {first} to {last}") }
}

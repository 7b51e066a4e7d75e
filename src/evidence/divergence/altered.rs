//! Finds records that differ in the middle of two logs, and for how long that matters.
//!
//! Raft only ever replaces the end of a log. If two logs agree again after a difference, one of
//! them was altered after it was written.

use super::overlap::{RecordDifference, all_differences, have_equal_states};
use crate::base::ids::Offset;
use crate::base::text::HumanTime;
use crate::history::{Contradiction, ContradictionKind, PointInTime, Version};
use crate::image::{RecordResolver, State};
use crate::log::{BaseSnapshot, Log};
use crate::model::access::Acl;
use crate::model::{Id, Kind, KnownSubjects};
use crate::record::{self, MetadataRecord};
use crate::source::RecordRef;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The contradiction between two logs that differ, and agree again later.
pub(crate) fn find_altered_records(left: &Log, right: &Log) -> Option<Contradiction> {
    let (mut differences, last_common) = all_differences(left, right);
    let last_common = last_common?;

    // What follows the last common record is a fork, and another epoch is a damaged header.
    differences.retain(|it| it.offset < last_common && it.left.1 == it.right.1);
    if have_two_first_leaders(left, right, &differences) {
        return None;
    }
    differences.retain(|it| !is_idle(left, it.left.0) || !is_idle(right, it.right.0));
    let first = differences.first()?;

    let mut objects = BTreeSet::new();
    let mut times = BTreeSet::new();
    for difference in &differences {
        for (log, record) in [(left, difference.left.0), (right, difference.right.0)] {
            objects.extend(object_of(log, record));
            times.extend(log.origin(record).map(|origin| origin.time));
        }
    }
    let mut contradiction = Contradiction {
        kind: ContradictionKind::Records,
        from: *times.first()?,
        to: None,
        first_offset: first.offset,
        last_offset: None,
        versions: [version_of(left, first.left.0)?, version_of(right, first.right.0)?],
        found_at: first.offset,
        objects,
    };

    if have_equal_states_at(left, right, last_common) {
        let last = PointInTime { offset: differences.last()?.offset, time: *times.last()? };
        let time = left.trusted_batch_at(last_common)?.header.max_timestamp;
        let end = [left, right].into_iter().find_map(|log| find_end(&contradiction, log));
        let end = end.unwrap_or(PointInTime { offset: last_common, time });
        contradiction.end_at(PointInTime {
            offset: end.offset.max(last.offset),
            time: end.time.max(last.time),
        });
    }
    Some(contradiction)
}

/// The first record of `log` by which every object of a contradiction was removed or set anew.
pub(crate) fn find_end(contradiction: &Contradiction, log: &Log) -> Option<PointInTime> {
    let mut remaining: BTreeSet<&Id> = contradiction.objects.iter().collect();
    let batches = log.folded_applicable_batches().filter(|batch| {
        !batch.header.is_control()
            && !batch.is_inferred()
            && batch.header.max_timestamp >= contradiction.from
    });
    for record in batches.flat_map(|batch| batch.records()).flatten() {
        if record.offset > contradiction.found_at
            && let Some(id) = replaced_object(log, record.reference)
            && remaining.remove(&id)
            && remaining.is_empty()
        {
            return Some(PointInTime { offset: record.offset, time: record.timestamp });
        }
    }
    None
}

/// The object of a record that leaves nothing of what earlier records said about it.
fn replaced_object(log: &Log, record: RecordRef) -> Option<Id> {
    let parsed = record::read(log.record_value(record)?).ok()?;
    let id = KnownSubjects::default().record_subject(&parsed.record).id?;
    let is_one_record = matches!(
        id.kind(),
        Kind::Acl | Kind::Config | Kind::Feature | Kind::Quota | Kind::Scram | Kind::Token
    );
    (is_one_record || matches!(parsed.record, MetadataRecord::RemoveTopic(_))).then_some(id)
}

/// When the voters of a static quorum are changed early in its life, one epoch can have two
/// leaders. Each writes the same bootstrap records, and the nodes register with each.
fn have_two_first_leaders(left: &Log, right: &Log, differences: &[RecordDifference]) -> bool {
    let Some(first) = differences.first() else { return false };
    is_control(left, first.left.0)
        && admin_records(left, differences.iter().map(|it| it.left.0))
            == admin_records(right, differences.iter().map(|it| it.right.0))
}

/// The values of those of the records that are not about a node.
fn admin_records(log: &Log, records: impl Iterator<Item = RecordRef>) -> BTreeSet<&[u8]> {
    let is_about_node = |id: Id| matches!(id.kind(), Kind::Broker | Kind::Controller);
    records
        .filter(|record| object_of(log, *record).is_some_and(|id| !is_about_node(id)))
        .filter_map(|record| log.record_value(record))
        .collect()
}

fn have_equal_states_at(left: &Log, right: &Log, offset: Offset) -> bool {
    let [left, right] = [left, right].map(|log| {
        let log = log.reopen(Some(offset), BaseSnapshot::Newest).ok()?;
        Some(State::read(Arc::new(log)))
    });
    left.zip(right).is_some_and(|(left, right)| have_equal_states(&left, &right))
}

fn is_control(log: &Log, record: RecordRef) -> bool {
    log.batch_of_record(record).is_some_and(|batch| batch.header.is_control())
}

fn is_idle(log: &Log, record: RecordRef) -> bool {
    is_control(log, record) || log.record(record).is_some_and(|record| record.is_no_op())
}

fn object_of(log: &Log, record: RecordRef) -> Option<Id> {
    if is_control(log, record) {
        return None;
    }
    let parsed = record::read(log.record_value(record)?).ok()?;
    KnownSubjects::default().record_subject(&parsed.record).id
}

/// Says what a record is and where. Values are left out, since they may be secret.
pub(crate) fn version_of(log: &Log, record: RecordRef) -> Option<Version> {
    let origin = log.origin(record)?;
    let mut content = match object_of(log, record) {
        Some(id) => match Acl::read(RecordResolver::from_log(log), record, false) {
            Some(acl) => format!("an ACL that {}", acl.describe()),
            None => format!("a record about {}", id.describe(None)),
        },
        None if is_control(log, record) => "a control record".to_owned(),
        None if is_idle(log, record) => "a NoOpRecord".to_owned(),
        None => "another record".to_owned(),
    };
    if !origin.in_snapshot {
        content += &format!(" at offset {} ({})", origin.offset, HumanTime(origin.time));
    }
    Some(Version { file: origin.file.display().to_string(), content })
}

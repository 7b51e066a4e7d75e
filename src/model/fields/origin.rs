//! The record that last set an object, and when it was written.

use super::Field;
use super::diff::diff_fields;
use crate::image::Image;
use crate::model::nodes::EventTime;
use crate::model::{DerivedState, Fields, Object};
use crate::source::RecordRef;

/// The record that last set an object.
pub(super) static ORIGIN: &[Field] = &[
    Field::text("originFile", "file of the record that last set it")
        .same_for_snapshot_objects()
        .derive(|o, to| to.put(o.origin().map(|origin| origin.file.to_string_lossy()))),
    Field::number("originPosition", "byte", "where the record, or its compressed batch, begins")
        .derive(|o, to| to.put(o.origin().map(|origin| origin.position))),
    Field::number(
        "originOffset",
        "offset",
        "its offset; for a snapshot, the last offset it contains",
    )
    .same_for_snapshot_objects()
    .derive(|o, to| to.put(o.origin().map(|origin| origin.offset))),
    Field::number("originEpoch", "epoch", "its leader epoch")
        .same_for_snapshot_objects()
        .derive(|o, to| to.put(o.origin().map(|origin| origin.epoch))),
    Field::time("originTime", "when the leader appended it (an upper bound if from a snapshot)")
        .same_for_snapshot_objects()
        .derive(|o, to| to.put(o.origin().map(|origin| origin.time))),
    Field::number("originLeader", "controller id", "the leader of that epoch; null for a snapshot")
        .same_for_snapshot_objects()
        .derive_from_state(|o, d, to| {
            let epoch = o.origin().filter(|origin| !origin.in_snapshot).map(|origin| origin.epoch);
            let leader = epoch.and_then(|epoch| d.state().image().quorum().leader_of(epoch));
            to.put(leader.map(|leader| leader.leader));
        }),
    Field::flag(
        "originInSnapshot",
        "that record is in a snapshot, so originTime is only an upper bound",
    )
    .same_for_snapshot_objects()
    .derive(|o, to| to.put(o.origin().map(|origin| origin.in_snapshot))),
    Field::flag("afterSnapshot", "only in the log after the newest snapshot")
        .same_for_snapshot_objects()
        .derive(|o, to| {
            to.put(o.origin().map(|origin| o.log().snapshot().is_some() && !origin.in_snapshot))
        }),
];

/// The location of a record, and the leader that wrote it.
pub(crate) fn origin_fields(image: &Image, record: RecordRef) -> Option<Fields> {
    let origin = image.log().origin(record)?;
    // A snapshot does not say in which epoch a record was first written.
    let leader = if origin.in_snapshot { None } else { image.quorum().leader_of(origin.epoch) };

    Some(
        Fields::new()
            .with("file", origin.file.to_string_lossy())
            .with("position", origin.position)
            .with("offset", origin.offset)
            .with("epoch", origin.epoch)
            .with("time", origin.time)
            .with("leader", leader.map(|leader| leader.leader)),
    )
}

impl<'a> DerivedState<'a> {
    /// When the record was written that `pick` chooses among those of an object. A snapshot gives
    /// only an upper bound.
    pub(crate) fn time_of_record(
        &self,
        object: &Object<'a>,
        pick: fn(&Object<'_>) -> Option<RecordRef>,
    ) -> Option<EventTime> {
        let time_of = |object: &Object<'_>| match pick(object)? {
            // This origin is cached.
            record if Some(record) == object.origin_record() => {
                object.origin().map(EventTime::from)
            }
            record => object.log().origin(record).as_ref().map(EventTime::from),
        };
        let time = time_of(object)?;
        if time.is_exact || !self.is_full_replay_enabled() {
            return Some(time);
        }
        // If the log does not lead to what the snapshot has, its times say nothing about this
        // object.
        let is_same = |other: &Object<'_>| match object.partition().zip(other.partition()) {
            Some((a, b)) => (a.leader(), a.partition_epoch()) == (b.leader(), b.partition_epoch()),
            None => diff_fields(object.id().kind(), Some(object), Some(other)).is_empty(),
        };
        let same = self
            .fully_replayed_state()
            .and_then(|state| Object::find(state, object.id().clone()))
            .filter(is_same);
        Some(same.as_ref().and_then(time_of).unwrap_or(time))
    }
}

//! The record that last set an object, and when it was written.

use super::Field;
use crate::image::Image;
use crate::model::nodes::EventTime;
use crate::model::{DerivedState, Fields, Id, Value, ValueSink};
use crate::source::RecordRef;

const CREATED: Field =
    Field::time("created", "since when it exists; null in JSON if the files do not show it")
        .same_for_snapshot_objects()
        .derive_from_history(|o, d, to| {
            put_time(d.lifetime(o).map(|it| it.created), o.id(), d, to)
        });

const CHANGED: Field =
    Field::time("changed", "when it last changed; null in JSON if the files do not show it")
        .same_for_snapshot_objects()
        .derive_from_history(|o, d, to| {
            put_time(d.lifetime(o).map(|it| it.changed), o.id(), d, to)
        });

const CREATED_BEFORE: Field =
    Field::time("createdBefore", "if created is null, the first time it is known to exist")
        .same_for_snapshot_objects()
        .derive_from_history(|o, d, to| {
            let created = d.lifetime(o).map(|lifetime| lifetime.created);
            to.put(created.filter(|created| !created.is_exact).map(|created| created.time));
        });

fn put_time(time: Option<EventTime>, id: &Id, derived: &DerivedState<'_>, to: &mut dyn ValueSink) {
    match time {
        Some(time) if derived.is_first_kept_record(id, time) => to.scalar(&Value::SetAt(time.time)),
        time => to.put(time),
    }
}

pub(super) static LIFETIME: &[Field] = &[CREATED, CHANGED, CREATED_BEFORE];
pub(super) static ACL_LIFETIME: &[Field] = &[CREATED.default_column(), CHANGED, CREATED_BEFORE];
pub(super) static SCRAM_LIFETIME: &[Field] =
    &[CREATED.default_column(), CHANGED.default_column(), CREATED_BEFORE];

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
    .derive(|o, to| to.put(o.origin().and_then(|origin| origin.offset.known()))),
    Field::number("originEpoch", "epoch", "its leader epoch")
        .same_for_snapshot_objects()
        .derive(|o, to| to.put(o.origin().map(|origin| origin.epoch))),
    Field::time("originTime", "when that record, or its snapshot, was written; see changed")
        .same_for_snapshot_objects()
        .derive(|o, to| to.put(o.origin().map(|origin| origin.time))),
    Field::number("originLeader", "controller ID", "the leader of that epoch; null for a snapshot")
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
            .with("offset", origin.offset.known())
            .with("epoch", origin.epoch)
            .with("time", origin.time)
            .with("leader", leader.map(|leader| leader.leader)),
    )
}

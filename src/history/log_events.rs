//! Events about the log itself: snapshots and missing offsets.

use super::object_event::{ObjectEvent, ObjectEventKind};
use crate::base::ids::Offset;
use crate::base::problem::Code;
use crate::base::sort::sorted_by_key;
use crate::log::{FileKind, IgnoredFile, Log};

/// Returns events for the snapshots among the ignored `files` and for offsets missing after
/// `after`, sorted by offset.
pub(super) fn log_events<'a>(
    log: &Log,
    files: &[IgnoredFile],
    after: Offset,
) -> Vec<ObjectEvent<'a>> {
    let snapshot = |file: &IgnoredFile| {
        let name = file.path.file_name()?.to_string_lossy();
        let FileKind::Snapshot { snapshot_end, epoch } = FileKind::find_in_name(&name)? else {
            return None;
        };
        let text = format!("a snapshot was taken here: {snapshot_end}-{epoch}");
        (file.kind == "checkpoint" && snapshot_end > log.first_applied_offset())
            .then(|| ObjectEvent::about_log(ObjectEventKind::SnapshotTaken, snapshot_end, text))
    };
    let missing = missing_offset_ranges(log).filter(|(first, ..)| *first > after).map(
        |(first, last, code)| {
            let text = format!(
                "offsets {first}-{last} are missing: what changed there is unknown [{code}]"
            );
            ObjectEvent::about_log(ObjectEventKind::MissingOffsets, first, text)
        },
    );
    sorted_by_key(files.iter().filter_map(snapshot).chain(missing), |event| event.offset)
}

/// The inclusive ranges of offsets that should be replayed but cannot, in order, each with the code
/// of its defect.
pub(super) fn missing_offset_ranges(log: &Log) -> impl Iterator<Item = (Offset, Offset, Code)> {
    let lost = log.defects().stored().iter().filter_map(|defect| {
        let (first, last) = defect.lost_offsets()?;
        (log.is_within_cutoff(first) && last >= log.first_applied_offset()).then_some((
            first,
            last,
            defect.code,
        ))
    });
    sorted_by_key(lost, |(first, ..)| *first).into_iter()
}

//! Events about the log itself: snapshots and missing offsets.

use super::event::{Event, EventKind};
use crate::ids::Offset;
use crate::log::{FileKind, IgnoredFile, Log};

/// Returns events for the snapshots among the ignored `files` and for offsets missing after `after`, sorted by offset.
pub(super) fn notes<'a>(log: &Log, files: &[IgnoredFile], after: Offset) -> Vec<Event<'a>> {
    let snapshot = |file: &IgnoredFile| {
        let name = file.path.file_name()?.to_string_lossy();
        match FileKind::of_name(&name)? {
            FileKind::Checkpoint { end, epoch } if file.kind == "checkpoint" && end > log.apply_from() => {
                Some(Event::of_log(EventKind::Snapshot, end, format!("a snapshot was taken here: {end}-{epoch}")))
            }
            _ => None,
        }
    };
    let missing = log.problems().kept().iter().filter_map(|problem| {
        let (first, last) = problem.lost.as_ref()?.offsets?;
        let reached = log.until().is_none_or(|until| first <= until);
        let text = format!("offsets {first} to {last} are missing: what changed there is unknown [{}]", problem.code);
        let event = Event::of_log(EventKind::Missing, first, text);
        (reached && last >= log.apply_from() && first > after).then_some(event)
    });
    let mut notes: Vec<_> = files.iter().filter_map(snapshot).chain(missing).collect();
    notes.sort_by_key(|note| note.offset);
    notes
}

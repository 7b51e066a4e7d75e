//! Selects the base snapshot of a directory, and records why the others are skipped.
//!
//! The newest complete snapshot is preferred. If it is damaged, an older one plus the log, or the log alone, may give
//! the same state.

use super::chain::{Opened, check_checkpoint};
use super::checkpoint_probe::glance;
use super::directory::Reader;
use super::kind::Content;
use super::scan::Tail;
use super::table::Entry;
use super::trust::{self, Trust};
use super::{Base, FileKind, IgnoredFile};
use crate::error::{Place, Result};
use crate::ids::{Epoch, Offset};
use crate::problem::{Circumstance, Code, Defect, Defects, Lost, Severity, StartupEffect};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The selected base snapshot.
#[derive(Default)]
pub(super) struct Choice {
    pub(super) checkpoint: Option<Opened>,
    /// Explains how damage affected the choice of snapshot.
    pub(super) words: Option<String>,
}

/// Selects the base snapshot for these segments.
pub(super) fn choose(
    reader: &mut Reader<'_>,
    newest_first: &[(Epoch, Offset, PathBuf)],
    segments: &[Opened],
) -> Result<Choice> {
    let options = reader.options;
    let as_kafka = options.trust == Trust::AsKafka;
    let start = segments.first().map(|file| match file.kind {
        FileKind::Segment { base } => base,
        _ => Offset(0),
    });
    let mut checkpoint = None;
    let mut incomplete = Vec::new();
    let mut damaged = Vec::new();
    let has_data = segments.iter().any(Opened::has_data);
    let last = options.at.and_then(|at| at.last_offset(segments, &reader.source));
    let earliest = matches!(options.base, Base::Earliest | Base::History) && has_data;
    let order = match start.filter(|_| earliest) {
        Some(start) => earliest_first(newest_first, start),
        None => newest_first.iter().collect(),
    };
    for (epoch, end, path) in order {
        let kind = FileKind::Checkpoint { end: *end, epoch: *epoch };
        if kind.is_format_time() && has_data {
            reader.pass(path, "checkpoint", "bootstrap snapshot, superseded by the log");
            glance(reader.storage, path).into_iter().for_each(|f| reader.defects.push(f));
            continue;
        }
        if earliest && start == Some(Offset(0)) {
            let why = "the log covers it";
            reader.pass(path, "checkpoint", why);
            continue;
        }
        if matches!(options.base, Base::Before(offset) if *end > offset) {
            reader.pass(path, "checkpoint", "the log is replayed from an earlier offset");
            continue;
        }
        if checkpoint.is_some() {
            let why = if earliest {
                "an earlier snapshot and the log cover it"
            } else {
                "older than the snapshot that is used"
            };
            // With `earliest`, this may be the newest snapshot, which needs more than a probe. It is fully checked when
            // the log is opened from it.
            if !earliest {
                glance(reader.storage, path).into_iter().for_each(|f| reader.defects.push(f));
            }
            reader.pass(path, "checkpoint", why);
            continue;
        }
        // Kafka: KafkaRaftLog.recoverSnapshots.
        if as_kafka && start.is_some_and(|start| *end < start) {
            let why = "it ends before the log begins: Kafka deletes it at start";
            reader.pass(path, "checkpoint", why);
            continue;
        }
        // Kafka drops such a log at its next start; until then it can be inspected.
        if last.is_some_and(|last| last >= *end)
            && let Some(log_end) = segments.last().and_then(|file| end_of_earlier_log(file, *epoch, *end))
            && (start == Some(Offset(0)) || older_covers(newest_first, *epoch, start))
        {
            reader.defects.push(drops_log(path, *end..log_end));
            let why = "it has a later epoch than the log, and a later offset of the log was requested";
            reader.pass(path, "checkpoint", why);
            continue;
        }
        let Some(mut opened) = reader.try_read(path, Content::Checkpoint)? else {
            continue;
        };
        // An empty file can only be classified by its name.
        opened.kind = kind;
        if options.at.is_some_and(|at| !at.covers(&opened, last)) {
            reader.pass(path, "checkpoint", IgnoredFile::LATER);
        } else if as_kafka {
            checkpoint = Some(opened);
        } else if !opened.is_complete() {
            incomplete.push(opened);
        } else if options.trust == Trust::Checked && !is_whole(&opened) {
            damaged.push(opened);
        } else {
            checkpoint = Some(opened);
        }
    }
    let mut choice = around_damage(reader, checkpoint, damaged, segments);
    // If nothing else covers the start of the log, fall back to the newest incomplete snapshot. Kafka loads it too,
    // since it only checks names.
    let covers = |file: &Opened| start.is_none_or(|start| file.kind.end() >= Some(start));
    let lacking = start != Some(Offset(0)) && !choice.checkpoint.as_ref().is_some_and(covers);
    let part = |file: &Opened| covers(file) && (segments.is_empty() || file.has_records());
    if lacking && let Some(place) = incomplete.iter().position(part) {
        // One that lacks only its footer contains more than a newer, truncated one.
        let is_cut = |file: &&Opened| file.scan.tail != Tail::None;
        let whole = incomplete.iter().position(|file| file.has_records() && !is_cut(&file));
        let whole = whole.filter(|_| incomplete.get(place).is_some_and(|newest| is_cut(&newest)));
        let opened = incomplete.remove(whole.unwrap_or(place));
        if let Some(start) = start {
            let elsewhere = reader.deleted_checkpoint(start).map_or_else(
                || "another node may have a complete copy".to_owned(),
                |name| format!("{name} may have it: in a copy of the directory remove .deleted from its name"),
            );
            choice.words = Some(format!(
                "{} is incomplete, and no other snapshot has the state before offset {start}, so objects may be \
                 missing; {elsewhere}",
                name(&opened)
            ));
        }
        if let Some(other) = choice.checkpoint.replace(opened) {
            let why = "it ends before the log begins";
            reader.pass(&other.path, "checkpoint", why);
        }
    }
    for opened in incomplete {
        reader.pass(&opened.path, "checkpoint", "no footer: it is not complete");
        let defect = Defect::new(
            Code::NoFooter,
            Place::file(Arc::clone(&opened.path)).at(opened.scan.read_to),
            format!("{}, so kraftlens ignores it", opened.unfinished()),
        );
        reader.defects.push(if opened.ends.header.is_some() && !opened.has_level() {
            defect.at_start(
                StartupEffect::FailsLoading,
                "loads what is there, and 4.x then stops: it has no metadata.version",
            )
        } else {
            defect.kafka(opened.loading())
        });
    }
    Ok(choice)
}

fn name(file: &Opened) -> String {
    let name = file.path.file_name().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

/// Returns the log end offset if the log extends past the snapshot but ends in an earlier epoch.
fn end_of_earlier_log(last: &Opened, epoch: Epoch, end: Offset) -> Option<Offset> {
    let entry = last.scan.entries.iter().rev().find(|entry| entry.counts())?;
    Some(entry.next_offset()).filter(|log_end| entry.epoch < epoch && *log_end > end)
}

/// Warns that Kafka will drop the log because of a snapshot that is not used here.
fn drops_log(path: &Path, gone: Range<Offset>) -> Defect {
    let last = gone.end.plus(-1);
    let words =
        format!("the snapshot has a later epoch than the log, whose offsets {} to {last} are not in it", gone.start);
    let lost = Lost {
        records: u64::try_from(gone.end.0.saturating_sub(gone.start.0)).ok(),
        offsets: Some((gone.start, last)),
        bytes: None,
    };
    Defect::new(Code::SnapshotAhead, Place::file(path), words)
        .severity(Severity::Warning)
        .lost(lost)
        .kafka(format!("drops the whole log at start and begins a new segment at {}", gone.start))
        .circumstance(Circumstance::DropsRecords)
}

/// Whether a snapshot of an earlier epoch covers the start of the log.
fn older_covers(all: &[(Epoch, Offset, PathBuf)], epoch: Epoch, start: Option<Offset>) -> bool {
    all.iter().any(|(other, end, _)| *other < epoch && Some(*end) >= start)
}

/// Orders snapshots for [`Base::Earliest`]: those that cover the log start, oldest first, then the rest, newest first.
fn earliest_first(newest_first: &[(Epoch, Offset, PathBuf)], start: Offset) -> Vec<&(Epoch, Offset, PathBuf)> {
    let (covering, others): (Vec<_>, Vec<_>) = newest_first.iter().partition(|(_, end, _)| *end >= start);
    covering.into_iter().rev().chain(others).collect()
}

/// Whether the entire snapshot can be applied.
pub(super) fn is_whole(file: &Opened) -> bool {
    let readable = |entry: &Entry| entry.is_trusted() && !entry.is(Entry::ABSENT);
    file.scan.tail == Tail::None && file.scan.entries.iter().all(readable)
}

/// Chooses between the first damaged snapshot and its fallback: the next intact candidate, or the log alone.
fn around_damage(
    reader: &mut Reader<'_>,
    whole: Option<Opened>,
    mut damaged: Vec<Opened>,
    segments: &[Opened],
) -> Choice {
    if damaged.is_empty() {
        return Choice { checkpoint: whole, words: None };
    }
    let first = damaged.remove(0);
    let from = whole.as_ref().map_or(Some(Offset(0)), |file| file.kind.end());
    let instead = from.is_some_and(|from| leads(segments, from, &first));
    let words = if instead {
        let from = match &whole {
            Some(whole) => format!("{} and the log after it, which have", name(whole)),
            None => "the log, which has".to_owned(),
        };
        format!("{} is damaged and not used; the state comes from {from} all of it", name(&first))
    } else {
        format!(
            "{} is damaged, and no older snapshot can replace it, so objects are missing; --untrusted applies what is \
             readable, and another node may have a complete copy",
            name(&first)
        )
    };
    let (checkpoint, other) = if instead {
        (whole, Some(first))
    } else {
        if let Some(whole) = whole {
            let why = "older than the snapshot that is used";
            reader.pass(&whole.path, "checkpoint", why);
        }
        (Some(first), None)
    };
    for mut file in other.into_iter().chain(damaged) {
        trust::mark_checkpoint(&mut file, Trust::Checked);
        let mut own = Defects::default();
        check_checkpoint(&file, &mut own);
        reader.defects.extend(own);
        let why = if instead { "it is damaged, and the other files give the same state" } else { "it is damaged" };
        reader.pass(&file.path, "checkpoint", why);
    }
    Choice { checkpoint, words: Some(words) }
}

/// Whether the log is contiguous from `from` to the end of snapshot `to`, and has the snapshot's epoch there.
pub(super) fn leads(segments: &[Opened], from: Offset, to: &Opened) -> bool {
    let FileKind::Checkpoint { end, epoch } = to.kind else {
        return false;
    };
    // The log cannot replace the bootstrap snapshot.
    if to.kind.is_format_time() {
        return false;
    }
    if from >= end {
        return true;
    }
    let mut next = from;
    let entries = segments.iter().flat_map(|file| &file.scan.entries);
    for entry in entries.filter(|entry| entry.counts() && !entry.is(Entry::ABSENT)) {
        if entry.base_offset > next {
            return false;
        }
        next = next.max(entry.next_offset());
        if next >= end {
            return entry.epoch == epoch;
        }
    }
    false
}

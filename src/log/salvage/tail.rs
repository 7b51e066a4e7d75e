//! The bytes after the last reachable batch of a file: what can be salvaged from them, and what is
//! lost.

use super::resync;
use crate::base::bytes::Cursor;
use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position};
use crate::base::problem::{Code, DataLoss, Defect, SalvageableBatch, Severity};
use crate::base::text::counted;
use crate::log::batch::decompression_limits::DecompressionLimits;
use crate::log::batch::entry::{BatchEntry, slice_or_empty};
use crate::log::batch::header::{BatchHeader, total_length};
use crate::log::batch::scan::ScannedFile;
use crate::log::batch::torn_tail::{Tail, uncompressed_records};
use std::sync::Arc;

/// How many salvageable batches of a file are stored, so that hostile input cannot fill the memory.
const MAX_STORED_SALVAGEABLE: usize = 1000;

/// Searches the tail for intact batches. With `should_apply`, they are added to the file's batches,
/// and so are the complete records of a truncated batch.
pub(crate) fn salvage_tail(
    file: &mut ScannedFile,
    should_apply: bool,
    limits: &mut DecompressionLimits,
) {
    if matches!(file.tail, Tail::None | Tail::Zeros) {
        return;
    }
    let source = Arc::clone(&file.source);
    let bytes = source.bytes(file.buffer);
    for (position, header) in
        resync::find_intact_batches(bytes, (file.tail_start.0 as usize).saturating_add(1))
    {
        // If another batch follows, the one before it is not truncated: its length is wrong.
        if file.tail == Tail::Truncated {
            file.tail = Tail::Garbage("the declared length exceeds the file");
        }
        file.salvageable_count = file.salvageable_count.saturating_add(1);
        if file.first_salvageable.len() < MAX_STORED_SALVAGEABLE {
            file.first_salvageable.push(salvageable_batch(position, &header, Some(header.crc)));
        }
        if should_apply {
            let batch =
                slice_or_empty(bytes, position.0, position.0.saturating_add(header.length.into()));
            file.add_batch(&header, batch, position, BatchEntry::SALVAGED, limits);
        }
    }
    if file.tail == Tail::Truncated
        && let Some(header) = header_of_complete_records(file)
    {
        file.first_salvageable.push(salvageable_batch(file.tail_start, &header, None));
        if should_apply {
            let mut entry = BatchEntry::new(&header, file.buffer, file.tail_start);
            entry.flags |= BatchEntry::SALVAGED | BatchEntry::TRUNCATED;
            file.entries.push(entry);
        }
    }
}

/// The header of a truncated batch, shortened to its complete records; `None` if it has none.
fn header_of_complete_records(file: &ScannedFile) -> Option<BatchHeader> {
    let (header, records) = uncompressed_records(file.tail_bytes(), file.buffer)?;
    let record_count =
        i32::try_from(records.map_while(Result::ok).count()).ok().filter(|count| *count > 0)?;
    let length = u32::try_from(file.tail_bytes().len()).ok()?;
    Some(BatchHeader {
        length,
        record_count,
        last_offset_delta: record_count.saturating_sub(1),
        ..header
    })
}

fn salvageable_batch(
    position: Position,
    header: &BatchHeader,
    verified_crc: Option<u32>,
) -> SalvageableBatch {
    SalvageableBatch {
        position,
        bytes: header.length.into(),
        first_and_last_offset: (header.base_offset, header.last_offset()),
        epoch: header.epoch,
        complete_record_count: header.record_count.unsigned_abs().into(),
        verified_crc,
    }
}

/// Reports the tail of a file. `is_last_segment` means that no segment follows; `next_offset` is
/// the offset expected next.
pub(crate) fn tail_defect(
    file: &ScannedFile,
    is_last_segment: bool,
    next_offset: Option<Offset>,
) -> Option<Defect> {
    let bytes = file.tail_bytes().len() as u64;
    let location =
        Location { offset: next_offset, ..file.location().with_position(file.tail_start) };
    let is_applied = file.entries.last().is_some_and(|entry| entry.has_flag(BatchEntry::SALVAGED));
    let applied = if is_applied { "applied" } else { "not applied" };
    let mut defect = match &file.tail {
        Tail::None => return None,
        // A segment starts with a batch, so the zeros have replaced data.
        Tail::Zeros if file.tail_start.0 == 0 => Defect::new(
            Code::ZeroTail,
            location,
            format!("the file contains only zeros ({bytes} bytes), so its data is lost"),
        )
        .identified_by(bytes)
        .severity(Severity::Error),
        Tail::Zeros => {
            let subject = if file.kind.is_snapshot() {
                "the snapshot"
            } else if is_last_segment {
                "the newest segment"
            } else {
                "an older segment"
            };
            let zeros = counted(bytes, "zero byte", "zero bytes");
            let mut summary = format!("{subject} ends in {zeros}");
            // Fewer may be the start of the next offset, in a copy that was cut there.
            if bytes >= size_of::<Offset>() as u64 {
                summary += ", which is typical after a crash";
            }
            let facts = (file.kind.is_snapshot(), is_last_segment, bytes);
            Defect::new(Code::ZeroTail, location, summary).identified_by(facts)
        }
        Tail::Truncated => truncated_batch_defect(
            file,
            location,
            applied,
            is_last_segment && !file.kind.is_snapshot(),
        ),
        Tail::Garbage(reason) => garbage_defect(file, location, applied, reason),
    };
    defect.lost.get_or_insert_default().bytes = Some(bytes);
    defect.salvageable_batches =
        file.first_salvageable.iter().take(Defect::MAX_SALVAGEABLE_BATCHES).copied().collect();
    Some(if is_last_segment {
        defect.kafka_behavior("On startup, Kafka would truncate this segment.")
    } else {
        defect
            .kafka_behavior(
                "On startup, Kafka would truncate this segment and delete all later ones.",
            )
            .severity(Severity::Error)
    })
}

/// Reports a truncated batch, with those fields of its header that are there.
fn truncated_batch_defect(
    file: &ScannedFile,
    location: Location,
    applied: &str,
    may_grow: bool,
) -> Defect {
    let rest = file.tail_bytes();
    // Bytes that do not begin like an offset may be part of a secret, and are not quoted.
    let header = if rest.starts_with(&[0; 3]) { rest } else { &[] };
    let field = |position| Cursor::at(header, position).i32().ok();
    let base = Cursor::new(header).i64().ok().map(Offset);
    let size = field(8);
    let epoch = field(12).map(Epoch);
    let last_offset_delta = field(23);
    let count = field(57);
    let offsets = base
        .zip(last_offset_delta.filter(|delta| *delta >= 0))
        .map(|(base, delta)| (base, base.plus(delta.into())));
    let present = match size {
        Some(size) => {
            format!("{} of {} bytes", rest.len(), rest.len().max(total_length(size) as usize))
        }
        None => counted(rest.len(), "byte", "bytes"),
    };
    let place = match offsets {
        _ if file.kind.is_snapshot() => " of the snapshot".to_owned(),
        Some((first, last)) if first == last => format!(" at offset {first}"),
        Some((first, last)) => format!(" at offsets {first}-{last}"),
        None => String::new(),
    };
    let complete = match file.first_salvageable.first().map(|batch| batch.complete_record_count) {
        None => String::new(),
        Some(1) => format!(", with 1 intact record ({applied})"),
        Some(n) => format!(", with {n} intact records ({applied})"),
    };
    let normal = if may_grow { ", which is normal on a running node" } else { "" };
    let summary = format!("the last batch{place} is incomplete ({present}){complete}{normal}");
    let found = base
        .zip(epoch)
        .map(|(base, epoch)| format!("the start of a batch at offset {base}, epoch {epoch}"));
    let location = Location { offset: base.or(location.offset), ..location };
    let record_count = count.and_then(|count| u64::try_from(count).ok());
    let lost = DataLoss { record_count, first_and_last_offset: offsets, bytes: None };
    let intact = file.first_salvageable.first().map(|batch| (batch.complete_record_count, applied));
    let facts = (file.kind.is_snapshot(), offsets, rest.len(), size, intact, may_grow);
    let defect = Defect::new(Code::TruncatedBatch, location, summary).identified_by(facts);
    Defect { found, ..defect.lost(lost) }
}

/// Reports bytes that are no batch, and the intact batches after them.
fn garbage_defect(file: &ScannedFile, location: Location, applied: &str, reason: &str) -> Defect {
    let defect = |summary: String| Defect::new(Code::NotABatch, location.clone(), summary);
    let in_tail = format!("in the remaining {} bytes", file.tail_bytes().len());
    let Some((first, last)) = file.first_salvageable.first().zip(file.first_salvageable.last())
    else {
        return defect(format!("no valid batch was found {in_tail} ({reason})"))
            .identified_by((file.tail_bytes().len(), reason));
    };
    let batches = match file.salvageable_count {
        1 => format!("a valid batch ({applied}) follows"),
        n => format!("{n} valid batches ({applied}) follow"),
    };
    let more =
        if file.salvageable_count > file.first_salvageable.len() as u64 { " and more" } else { "" };
    let next = first.first_and_last_offset.0;
    let end = last.first_and_last_offset.1;
    let found = format!("{batches} at byte {} (offsets {next}-{end}{more})", first.position);
    let facts = (reason, applied, file.salvageable_count, first.position, next, end);
    let Some(expected) = location.offset.filter(|expected| next > *expected) else {
        return defect(format!("these bytes are not a batch ({reason}), but {found}"))
            .identified_by(facts);
    };
    let summary =
        format!("offsets {expected}-{} are missing ({reason}), but {found}", next.plus(-1));
    defect(summary).identified_by((expected, facts)).lost(DataLoss::from_offsets(expected..next))
}

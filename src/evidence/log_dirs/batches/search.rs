//! Finds the bytes of a partition's batches by their offsets.

use crate::base::ids::Offset;
use crate::evidence::log_dirs::partition_summary::PartitionFiles;
use crate::evidence::log_dirs::segment_scan::{BatchReader, Segment};
use crate::log::ReadDepth;
use crate::source::Storage;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Valid batches that follow each other in one segment.
pub(crate) struct BatchRun {
    pub path: PathBuf,
    pub bytes: Range<u64>,
    /// The base offset for a segment with only these batches.
    pub start: Offset,
}

/// The batches of a partition directory that end within `offsets`. Fails if any is damaged.
pub(crate) fn find_batches(dir: &Path, offsets: &Range<Offset>) -> io::Result<Vec<BatchRun>> {
    let segments = PartitionFiles::list(&Storage::Disk, dir)?.segments;
    let mut runs = Vec::new();
    for (index, (base, path)) in segments.iter().enumerate() {
        let next_base = segments.get(index + 1).map(|(base, _)| *base);
        if *base < offsets.end && next_base.is_none_or(|next| next > offsets.start) {
            runs.extend(find_in_segment(&Segment { path, base: *base, next_base }, offsets)?);
        }
    }
    Ok(runs)
}

fn find_in_segment(segment: &Segment<'_>, offsets: &Range<Offset>) -> io::Result<Vec<BatchRun>> {
    let scan = segment.scan(&Storage::Disk, ReadDepth::EveryBatch)?;
    for damage in &scan.damage {
        let is_at_end = segment.next_base.is_none() && damage.offsets.start == scan.end;
        if damage.offsets.start < offsets.end && (is_at_end || damage.offsets.end > offsets.start) {
            let message = format!("the batch at offset {} is damaged", damage.offsets.start);
            return Err(io::Error::other(message));
        }
    }

    let mut reader = BatchReader::new(Storage::Disk.reader(segment.path)?, ReadDepth::EveryBatch);
    let mut damaged = scan.damage.iter().peekable();
    let mut runs: Vec<BatchRun> = Vec::new();
    let mut start = offsets.start.max(segment.base);
    let mut position = 0;
    loop {
        while let Some(damage) = damaged.next_if(|damage| damage.position <= position) {
            position = position.max(damage.position + damage.length);
        }
        let Some(header) = reader.header_at(position)? else { return Ok(runs) };
        let bytes = position..position + u64::from(header.length);
        position = bytes.end;
        if !offsets.contains(&header.last_offset()) {
            continue;
        }

        match runs.last_mut() {
            Some(run) if run.bytes.end == bytes.start => run.bytes.end = bytes.end,
            // DeleteRecords can move the start of a log into a batch.
            _ => runs.push(BatchRun {
                path: segment.path.to_owned(),
                bytes,
                start: start.min(header.base_offset),
            }),
        }
        start = header.next_offset();
    }
}

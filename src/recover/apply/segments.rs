//! Writes a segment again: without its damage, and with batches from other replicas.

use super::dir_handle::{DirHandle, current_uid, refuse_changed, refuse_io};
use super::disk::DiskRepair;
use super::owner::Owner;
use crate::base::ids::{Epoch, Offset};
use crate::log::{BatchHeader, HEADER_SIZE};
use crate::recover::messages::copy_batches;
use crate::recover::{Reason, Refusal};
use rustix::fs::OFlags;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::ops::Range;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::Path;

impl DiskRepair<'_> {
    /// Checks that the file of messages has all that this disk still needs.
    pub(super) fn check_messages(&self, messages: Option<&Path>) -> Result<(), Refusal> {
        for batches in self.plan.copied_batches.values().flatten() {
            copy_batches(messages, batches, &mut io::sink())?;
        }
        Ok(())
    }

    pub(super) fn write_segment(
        &self,
        name: &str,
        messages: Option<&Path>,
        owner: &Owner,
        out: &mut File,
    ) -> Result<(), Refusal> {
        let path = self.dir().path.join(name);
        let invalid = self.plan.invalid_bytes.get(name).map(Vec::as_slice).unwrap_or_default();
        let mut old = OldSegment { file: None, invalid };
        if !invalid.is_empty() || self.dir().has(name)? {
            old.file = Some(open_segment(self.dir(), name, invalid, owner)?);
        }

        let mut position = 0;
        for batches in self.plan.copied_batches.get(name).into_iter().flatten() {
            old.copy(position..batches.position, out).map_err(|error| refuse_io(&path, error))?;
            copy_batches(messages, batches, out)?;
            position = batches.position;
        }
        old.copy(position..u64::MAX, out).map_err(|error| refuse_io(&path, error))?;

        if let Some(epochs) = self.plan.corrected_epochs.get(name) {
            correct_epochs(out, epochs).map_err(|error| refuse_io(&path, error))?;
        }
        Ok(())
    }
}

fn correct_epochs(segment: &File, epochs: &[(Offset, Epoch)]) -> io::Result<()> {
    // Kafka: DefaultRecordBatch.PARTITION_LEADER_EPOCH_OFFSET.
    const EPOCH_POSITION: u64 = 12;
    let size = segment.metadata()?.len();
    let mut bytes = [0; HEADER_SIZE];
    let mut position = 0;
    while position + HEADER_SIZE as u64 <= size {
        segment.read_exact_at(&mut bytes, position)?;
        // A torn tail is left for Kafka to cut off.
        let Ok(header) = BatchHeader::parse_any_magic(&bytes) else { break };
        if u64::from(header.length) <= EPOCH_POSITION {
            break;
        }

        if let Some((_, epoch)) = epochs.iter().find(|(offset, _)| *offset == header.base_offset) {
            segment.write_all_at(&epoch.0.to_be_bytes(), position + EPOCH_POSITION)?;
        }
        position += u64::from(header.length);
    }
    Ok(())
}

struct OldSegment<'a> {
    /// `None` if the segment is new.
    file: Option<File>,
    /// In order.
    invalid: &'a [Range<u64>],
}

impl OldSegment<'_> {
    /// Copies the valid ones of these bytes.
    fn copy(&self, bytes: Range<u64>, out: &mut File) -> io::Result<()> {
        let mut start = bytes.start;
        for invalid in self.invalid {
            self.copy_all(start..invalid.start.min(bytes.end), out)?;
            start = start.max(invalid.end);
        }
        self.copy_all(start..bytes.end, out)
    }

    fn copy_all(&self, bytes: Range<u64>, out: &mut File) -> io::Result<()> {
        if let Some(mut file) = self.file.as_ref()
            && !bytes.is_empty()
        {
            file.seek(SeekFrom::Start(bytes.start))?;
            io::copy(&mut file.take(bytes.end - bytes.start), out)?;
        }
        Ok(())
    }
}

fn open_segment(
    log_dir: &DirHandle,
    relative: &str,
    invalid: &[Range<u64>],
    owner: &Owner,
) -> Result<File, Refusal> {
    let (dir, name) = log_dir.parent_and_name(relative)?;
    let path = dir.path.join(name);
    let file = dir.open_entry(name, OFlags::RDONLY)?;
    let found = file.metadata().map_err(|error| dir.refuse(name, error))?;
    if !found.is_file() || invalid.last().is_some_and(|last| last.end > found.len()) {
        return Err(refuse_changed(&path));
    }

    // By now it could be a hard link to a file that only we may read.
    let is_shared = found.gid() == owner.gid && found.mode() & 0o040 != 0;
    if current_uid() != owner.uid && found.uid() != owner.uid && !is_shared {
        let message = format!("{} does not belong to user {}", path.display(), owner.uid);
        return Err(Reason::WrongOwner.refuse(message, "make the Kafka user its owner with chown"));
    }
    Ok(file)
}

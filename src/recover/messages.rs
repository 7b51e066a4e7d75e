//! The file that carries batches from one replica to another.
//!
//! It is just these batches, one after the other. They can be gigabytes, and few nodes need them,
//! so the plan has only their places and hashes.

use super::plan_file::CopiedBatches;
use super::{Reason, Refusal};
use crate::base::ids::Offset;
use crate::base::text::{Hex, without_errno};
use crate::evidence::log_dirs::find_batches;
use crate::plan::repair::BatchCopy;
use crate::source::{FileReader, LinkError, Links, Storage};
use sha2::{Digest as _, Sha256};
use std::io::{self, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The batches that a plan copies between replicas. They stay in their segments until written.
#[derive(Debug, Default)]
pub struct Messages {
    parts: Vec<SegmentPart>,
    size: u64,
}

#[derive(Debug)]
struct SegmentPart {
    path: PathBuf,
    bytes: Range<u64>,
    sha256: String,
}

impl Messages {
    /// Where the file is saved: `repair.plan.messages` beside `repair.plan`.
    pub fn path_beside(plan: &Path) -> PathBuf {
        let mut path = plan.as_os_str().to_owned();
        path.push(".messages");
        path.into()
    }

    /// Whether the plan needs no such file.
    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// Writes the content of the file.
    ///
    /// # Errors
    /// When writing fails, or a segment has changed since the plan was made.
    pub fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        for SegmentPart { path, bytes, sha256 } in &self.parts {
            if copy_and_hash(&Storage::Disk.open(path, Links::Refuse)?, bytes, out)? != *sha256 {
                let message = format!("{} has changed since it was read", path.display());
                return Err(io::Error::other(message));
            }
        }
        Ok(())
    }

    /// Finds and checks the batches of a copy. Returns them with the base offset of the segment
    /// that they go into.
    pub(super) fn add(
        &mut self,
        copy: &BatchCopy,
    ) -> Result<Vec<(Offset, CopiedBatches)>, Refusal> {
        self.try_add(copy).map_err(|error| {
            let message = format!(
                "cannot copy messages from {}: {}",
                copy.source.display(),
                without_errno(&error)
            );
            if LinkError::is_cause_of(&error) {
                return Reason::Link.refuse(message, "replace the linked segments with copies");
            }
            let hint = "add --deep to `recover`, or to `bundle`, so that the plan knows all damage";
            Reason::Unreadable.refuse(message, hint)
        })
    }

    fn try_add(&mut self, copy: &BatchCopy) -> io::Result<Vec<(Offset, CopiedBatches)>> {
        let mut added = Vec::new();
        for run in find_batches(&copy.source, &copy.offsets)? {
            let file = Storage::Disk.open(&run.path, Links::Refuse)?;
            let sha256 = copy_and_hash(&file, &run.bytes, &mut io::sink())?;
            let bytes = self.size..self.size + (run.bytes.end - run.bytes.start);
            self.size = bytes.end;

            // A new segment for each old one keeps them within Kafka's limit of 2 GiB.
            let (segment, position) = copy.place.unwrap_or((run.start, 0));
            added.push((segment, CopiedBatches { position, bytes, sha256: sha256.clone() }));
            self.parts.push(SegmentPart { path: run.path, bytes: run.bytes, sha256 });
        }
        Ok(added)
    }
}

/// Returns the SHA-256 of the bytes, in hex. There are fewer if the file is too short.
pub(super) fn copy_and_hash(
    file: &FileReader,
    bytes: &Range<u64>,
    out: &mut dyn Write,
) -> io::Result<String> {
    const CHUNK_BYTES: u64 = 1 << 20;
    let mut hash = Sha256::new();
    for position in (bytes.start..bytes.end.min(file.size())).step_by(CHUNK_BYTES as usize) {
        let chunk = file.read_at(position, CHUNK_BYTES.min(bytes.end - position))?;
        hash.update(&chunk);
        out.write_all(&chunk)?;
    }
    Ok(Hex(&hash.finalize()).to_string())
}

//! The file that carries batches from one replica to another.
//!
//! It is just these batches, one after the other. They can be gigabytes, and few nodes need them,
//! so the plan has only their places and hashes.
//!
//! Copying whole segments between brokers would not work, because replicas roll their segments at
//! different offsets, and two of them can be damaged in the same segment.

use super::plan_file::CopiedBatches;
use super::{Reason, RecoveryPlan, Refusal};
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

impl RecoveryPlan {
    /// Checks that the file of messages beside the plan at `path` has all that any node needs.
    pub(crate) fn check_messages_beside(&self, path: &Path) -> Result<(), Refusal> {
        let messages = Messages::path_beside(path);
        for batches in self.disks.iter().flat_map(|disk| disk.copied_batches.values()).flatten() {
            copy_batches(Some(&messages), batches, &mut io::sink())?;
        }
        Ok(())
    }
}

/// Copies batches from the file of messages, and checks that they are those of the plan.
pub(super) fn copy_batches(
    messages: Option<&Path>,
    batches: &CopiedBatches,
    out: &mut dyn Write,
) -> Result<(), Refusal> {
    const NEED: &str = "the plan copies messages between replicas";
    const HINT: &str = "`kraftlens recover` saved them as PLAN.messages. Put that file next to the \
         plan, or pass it to `apply` with --messages";
    let Some(path) = messages else { return Err(Reason::NeedsOption.refuse(NEED, HINT)) };
    let file = Storage::Disk.reader(path).map_err(|error| {
        let message = format!("{NEED}, but {} cannot be read: {}", path.display(), error.kind());
        Reason::NeedsOption.refuse(message, HINT)
    })?;

    let sha256 = copy_and_hash(&file, &batches.bytes, out).map_err(|error| {
        let message = format!("cannot copy from {}: {}", path.display(), without_errno(&error));
        Reason::WriteFailed.refuse(message, "check that the log directory has free space")
    })?;
    if sha256 != batches.sha256 {
        let message = format!("{} does not have the messages of this plan", path.display());
        return Err(Reason::BadPlan.refuse(message, HINT));
    }
    Ok(())
}

/// Returns the SHA-256 of the bytes, in hex. There are fewer if the file is too short.
fn copy_and_hash(file: &FileReader, bytes: &Range<u64>, out: &mut dyn Write) -> io::Result<String> {
    const CHUNK_BYTES: u64 = 1 << 20;
    let mut hash = Sha256::new();
    for position in (bytes.start..bytes.end.min(file.size())).step_by(CHUNK_BYTES as usize) {
        let chunk = file.read_at(position, CHUNK_BYTES.min(bytes.end - position))?;
        hash.update(&chunk);
        out.write_all(&chunk)?;
    }
    Ok(Hex(&hash.finalize()).to_string())
}

//! Keeps Kafka, and any other `apply`, out of a log directory.

use super::dir_handle::{DirHandle, current_uid, file_type, is_same_file, refuse_changed};
use super::owner::Owner;
use crate::log::{InternalOptions, LogOptions};
use crate::recover::{Reason, Refusal};
use rustix::fs::{FileType, FlockOperation, OFlags, Stat, fcntl_lock, flock, fstat};
use rustix::io::Errno;
use std::fs::File;

pub(super) const LOCK_FILE: &str = ".lock";

/// For reading a locked directory: asking whether its node runs would open `.lock`.
pub(super) fn options_that_keep_the_lock() -> LogOptions {
    let internal = InternalOptions { live_probe: None, ..InternalOptions::default() };
    LogOptions { internal, ..LogOptions::default() }
}

/// A log directory that is locked until this is dropped.
///
/// Nothing else in this process may open `.lock`: closing any descriptor of it drops the lock.
// Kafka: FileLock uses fcntl, which flock does not see.
#[derive(Debug)]
pub(super) struct LockedDir {
    pub dir: DirHandle,
    lock_file: File,
    is_lock_file_new: bool,
}

impl LockedDir {
    pub(super) fn acquire(dir: DirHandle) -> Result<Self, Refusal> {
        // Kafka never takes this lock, so it shows who has the other. Not every file system has it.
        if flock(&dir.file, FlockOperation::NonBlockingLockExclusive) == Err(Errno::WOULDBLOCK) {
            let message = format!("another `kraftlens apply` is running in {}", dir.path.display());
            let hint = "let it finish; it may be waiting for an answer in another terminal";
            return Err(Reason::ApplyRunning.refuse(message, hint));
        }

        let existing = dir.stat(LOCK_FILE)?;
        if existing.is_some_and(|stat| file_type(&stat) != FileType::RegularFile) {
            let message = format!("{} is not a regular file", dir.path.join(LOCK_FILE).display());
            return Err(Reason::DiskMismatch.refuse(message, "remove it; Kafka creates a new one"));
        }
        let is_lock_file_new = existing.is_none();
        let mut flags = OFlags::WRONLY;
        flags.set(OFlags::CREATE | OFlags::EXCL, is_lock_file_new);
        let lock_file = dir.open_entry(LOCK_FILE, flags)?;

        match fcntl_lock(&lock_file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => Ok(Self { dir, lock_file, is_lock_file_new }),
            Err(Errno::AGAIN | Errno::ACCESS) => Err(Reason::KafkaRunning.refuse(
                format!("{} is locked, so Kafka is running there", dir.path.display()),
                "stop all nodes, disable automatic restarts, and run `kraftlens recover` again",
            )),
            Err(error) => Err(dir.refuse(LOCK_FILE, error)),
        }
    }

    /// Refuses if the directory's path leads elsewhere by now, or `.lock` is another file.
    pub(super) fn check_in_place(&self) -> Result<(), Refusal> {
        let opened = self.dir.stat_self()?;
        if !rustix::fs::stat(&self.dir.path).is_ok_and(|named| is_same_file(&named, &opened)) {
            return Err(refuse_changed(&self.dir.path));
        }
        self.stat_lock_file().map(drop)
    }

    fn stat_lock_file(&self) -> Result<Stat, Refusal> {
        let opened = fstat(&self.lock_file).map_err(|error| self.dir.refuse(LOCK_FILE, error))?;
        let named = self.dir.stat(LOCK_FILE)?.filter(|named| is_same_file(named, &opened));
        named.ok_or_else(|| refuse_changed(&self.dir.path.join(LOCK_FILE)))
    }

    /// Whether `.lock` is ours and keeps Kafka out, as after a kill at the wrong moment.
    pub(super) fn needs_handover(&self, owner: &Owner) -> Result<bool, Refusal> {
        let stat = self.stat_lock_file()?;
        if stat.st_uid != current_uid() || owner.may_write(&stat) {
            return Ok(false);
        }

        // It could be a hard link to any file of this file system.
        if stat.st_nlink != 1 || stat.st_size != 0 {
            let path = self.dir.path.join(LOCK_FILE);
            let message = format!("{} has content or another hard link", path.display());
            return Err(Reason::Link.refuse(message, "remove it; Kafka creates a new one"));
        }
        Ok(true)
    }

    pub(super) fn hand_over(&self, owner: &Owner) -> Result<(), Refusal> {
        if self.needs_handover(owner)? {
            owner.assign(&self.lock_file, &self.dir.path.join(LOCK_FILE), owner.file_mode(None))?;
        }
        Ok(())
    }

    /// A `.lock` that we created stays after a kill, and Kafka has to be able to open it.
    pub(super) fn hand_over_if_new(&self, owner: &Owner) -> Result<(), Refusal> {
        if self.is_lock_file_new { self.hand_over(owner) } else { Ok(()) }
    }
}

impl Drop for LockedDir {
    fn drop(&mut self) {
        // Neither failure does harm: Kafka uses an old `.lock`, and closing unlocks too.
        if self.is_lock_file_new && self.stat_lock_file().is_ok() {
            _ = self.dir.remove(LOCK_FILE);
        }
        _ = flock(&self.dir.file, FlockOperation::Unlock);
    }
}

//! Decides, once for a node, who gets the new files and with which mode.

use super::dir_handle::{DirHandle, current_uid, file_type, mode, refuse_io};
use super::disk::DiskRepair;
use crate::base::text::without_errno;
use crate::log::{LOG_DIR_ONLY_FILES, METADATA_DIR};
use crate::recover::{Reason, Refusal};
use rustix::fs::{FileType, Mode, OFlags, Stat, fchmod, fstat};
use rustix::process::{getegid, getgroups};
use std::fs::File;
use std::io::Write as _;
use std::os::unix::fs::fchown;
use std::path::Path;

const READ_WRITE: Mode = Mode::from_raw_mode(0o666);

/// The owner of everything that a repair creates on one node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Owner {
    pub uid: u32,
    pub gid: u32,
    dir_mode: Mode,
    /// Whether Kafka may be another user, who writes through the group, as with a pod's `fsGroup`.
    is_shared: bool,
}

impl Owner {
    /// Kafka's user is the first owner of its files who is not root, since root may have restored
    /// some of them. Only root can give files away: anybody else keeps them, and shares them.
    pub(super) fn decide(disks: &[DiskRepair<'_>]) -> Result<Self, Refusal> {
        let entries = original_entries(disks)?;
        let is_dir = |stat: &&Stat| file_type(stat) == FileType::Directory;
        let Some(first_dir) = entries.iter().find(is_dir) else {
            return Err(Reason::MissingNodeOrDisk
                .refuse("no log directory was passed", "pass at least one"));
        };
        let shared_dir = entries.iter().filter(is_dir).find(|dir| mode(dir).contains(Mode::WGRP));
        let kafka =
            entries.iter().find(|stat| stat.st_uid != 0).or(shared_dir).unwrap_or(first_dir);
        let kafka_dir = entries.iter().filter(is_dir).find(|dir| dir.st_uid == kafka.st_uid);

        let uid = if current_uid() == 0 { kafka.st_uid } else { current_uid() };
        let is_group_usable = current_uid() == 0 || is_member(kafka.st_gid);
        let gid = if is_group_usable { kafka.st_gid } else { getegid().as_raw() };
        if !is_group_usable && kafka.st_uid != 0 && kafka.st_uid != uid {
            let message = format!(
                "Kafka's files belong to user {}, who could not use what user {uid} writes",
                kafka.st_uid
            );
            return Err(Reason::WrongOwner.refuse(message, "run this as that user or as root"));
        }
        let has_no_files = entries.len() == disks.len();
        if has_no_files && uid == 0 && gid == 0 && mode(kafka).contains(Mode::WOTH) {
            return Err(Reason::WrongOwner.refuse(
                "the Kafka user is unknown, because the log directory is empty and writable by \
                 all users",
                "run this as Kafka's user; if that is root, run `chmod o-w` on the log directory",
            ));
        }

        let is_shared =
            is_group_usable && (uid != kafka.st_uid || uid == 0 && shared_dir.is_some());
        let mut dir_mode = mode(kafka_dir.unwrap_or(first_dir)) | Mode::RWXU;
        dir_mode.remove(Mode::SUID | Mode::SVTX);
        if is_shared {
            dir_mode |= Mode::RWXG;
        }
        Ok(Self { uid, gid, dir_mode, is_shared })
    }

    /// Whether Kafka can write to an existing file.
    pub(super) fn may_write(&self, file: &Stat) -> bool {
        let through_group = file.st_gid == self.gid && mode(file).contains(Mode::WGRP);
        through_group || file.st_uid == self.uid && !self.is_shared
    }

    fn may_read(&self, file: &Stat) -> bool {
        let through_group = file.st_gid == self.gid && mode(file).contains(Mode::RGRP);
        through_group || file.st_uid == self.uid && !self.is_shared
    }

    /// A file that Kafka could read keeps its mode: Kafka too replaces such files by renaming.
    pub(super) fn file_mode(&self, replaced: Option<Stat>) -> Mode {
        match replaced {
            Some(file) if self.may_read(&file) => mode(&file) & READ_WRITE,
            _ => self.dir_mode & READ_WRITE,
        }
    }

    pub(super) fn assign(&self, file: &File, path: &Path, mode: Mode) -> Result<(), Refusal> {
        let Self { uid, gid, .. } = *self;
        let stat = fstat(file).map_err(|error| refuse_io(path, error))?;
        if stat.st_uid != uid || stat.st_gid != gid {
            fchown(file, Some(uid), Some(gid)).map_err(|error| {
                let message = format!(
                    "{}: cannot change the owner of new files to {uid}:{gid}: {}",
                    path.display(),
                    without_errno(&error)
                );
                Reason::WrongOwner.refuse(message, "run this as Kafka's user")
            })?;
        }
        fchmod(file, mode).map_err(|error| refuse_io(path, error))
    }

    /// Tries it on a file without a name, where the file system has those. Root may lack the right
    /// in a container.
    pub(super) fn check_assignable(&self, dir: &DirHandle) -> Result<(), Refusal> {
        #[cfg(target_os = "linux")]
        if let Ok(probe) = dir.open_entry(".", OFlags::TMPFILE | OFlags::WRONLY) {
            self.assign(&probe, &dir.path, self.file_mode(None))?;
        }
        dir.check_writable()
    }

    pub(super) fn create_dir(&self, parent: &DirHandle, name: &str) -> Result<DirHandle, Refusal> {
        let dir = parent.create_subdir(name)?;

        // One with entries is from an earlier run, or was put there so that we would give it away.
        let may_change = current_uid() == 0 || dir.stat_self()?.st_uid == current_uid();
        if may_change && dir.is_empty()? {
            self.assign(&dir.file, &dir.path, self.dir_mode)?;
        }
        Ok(dir)
    }

    pub(super) fn create_file(
        &self,
        dir: &DirHandle,
        name: &str,
        content: &[u8],
        mode: Mode,
    ) -> Result<(), Refusal> {
        self.create_file_with(dir, name, mode, |file| {
            file.write_all(content).map_err(|error| dir.refuse(name, error))
        })
    }

    /// The file stays private until `write` has succeeded, which may check what it has copied.
    pub(super) fn create_file_with(
        &self,
        dir: &DirHandle,
        name: &str,
        mode: Mode,
        write: impl FnOnce(&mut File) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        let mut file = dir.open_entry(name, OFlags::RDWR | OFlags::CREATE | OFlags::EXCL)?;
        write(&mut file)?;
        self.assign(&file, &dir.path.join(name), mode)?;
        file.sync_all().map_err(|error| dir.refuse(name, error))
    }
}

fn is_member(gid: u32) -> bool {
    let groups = getgroups().unwrap_or_default();
    getegid().as_raw() == gid || groups.iter().any(|group| group.as_raw() == gid)
}

/// Kafka's entries as they were before the repair, so that a second run decides as the first did.
/// The log directories come last: they may be mount points.
fn original_entries(disks: &[DiskRepair<'_>]) -> Result<Vec<Stat>, Refusal> {
    let mut entries = Vec::new();
    for disk in disks {
        let names = [METADATA_DIR].into_iter().chain(LOG_DIR_ONLY_FILES);
        for name in names.chain(disk.checksums.keys().map(String::as_str)) {
            let moved_out = disk.dir().stat(&disk.backup_path("old", name))?;
            entries.extend(moved_out.or(disk.dir().stat(name)?));
        }
    }
    for disk in disks {
        entries.push(disk.dir().stat_self()?);
    }
    Ok(entries)
}

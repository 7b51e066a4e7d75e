//! One log directory: how far its repair has got, and what is left to move.

use super::dir_handle::{DirHandle, current_uid, file_type, mode, refuse_changed, refuse_io};
use super::lock::LockedDir;
use super::matching::{Checksums, read_checksums};
use super::owner::Owner;
use crate::base::bytes::crc32c;
use crate::log::METADATA_DIR;
use crate::plan::repair::META_PROPERTIES;
use crate::recover::checksums::{
    FileChecksum, MAX_META_PROPERTIES_BYTES, combine_checksums, metadata_dir_checksum,
};
use crate::recover::{DiskPlan, Reason, RecoveryPlan, Refusal};
use rustix::fs::{FileType, Mode};
use rustix::io::Errno;
use std::collections::BTreeSet;
use std::path::Path;

/// A rename within a log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// Relative to the log directory.
    pub from: String,
    /// Relative to the log directory. Nothing is there.
    pub to: String,
}

impl Move {
    pub(super) fn reversed(&self) -> Self {
        Self { from: self.to.clone(), to: self.from.clone() }
    }
}

/// The moves in one direction, in order.
#[derive(Debug, Default)]
pub(super) struct Moves {
    pub done: Vec<Move>,
    pub pending: Vec<Move>,
}

#[derive(Debug)]
pub(super) struct DiskRepair<'a> {
    pub plan: &'a DiskPlan,
    pub lock: LockedDir,
    pub backup_name: String,
    /// Of its entries when it was locked.
    pub checksums: Checksums,
}

/// The name of an entry in the backup directory, where a partition's file has no directory.
fn flat_name(relative: &str) -> String {
    const MAX_NAME: usize = 255;
    if relative.len() > MAX_NAME {
        format!("{:08x}", crc32c(relative.as_bytes()))
    } else {
        relative.replace('/', ".")
    }
}

fn refuse_mount_point(path: &Path) -> Refusal {
    let message = format!("{} is a mount point, so its files cannot be moved", path.display());
    Reason::Unsupported.refuse(message, "unmount it, and put a copy of it in its place")
}

impl DiskRepair<'_> {
    pub(super) fn dir(&self) -> &DirHandle {
        &self.lock.dir
    }

    fn backup_part(&self, part: &str) -> String {
        format!("{}/{part}", self.backup_name)
    }

    pub(super) fn backup_path(&self, part: &str, name: &str) -> String {
        format!("{}/{part}/{}", self.backup_name, flat_name(name))
    }

    pub(super) fn is_staged(&self) -> Result<bool, Refusal> {
        self.dir().has(&self.backup_part("new"))
    }

    fn replaced_text_files(&self) -> impl Iterator<Item = &str> {
        self.plan.files.keys().map(String::as_str).filter(|name| *name != META_PROPERTIES)
    }

    /// All but `meta.properties`, which has its own place in the order.
    pub(super) fn replaced_files(&self) -> impl Iterator<Item = &str> {
        self.replaced_text_files().chain(self.plan.written_segments().map(String::as_str))
    }

    fn staged_names(&self) -> Vec<&str> {
        let mut names: Vec<_> = self.replaced_files().collect();
        if self.plan.has_metadata {
            names.push(METADATA_DIR);
        }
        names.push(META_PROPERTIES);
        names
    }

    /// What moves into place. A directory gets its new file before its new name.
    pub(super) fn incoming(&self) -> Result<Moves, Refusal> {
        let mut all = Vec::new();
        for name in self.staged_names() {
            all.push(Move { from: self.backup_path("new", name), to: name.into() });
        }
        for (from, to) in self.plan.renames() {
            all.push(Move { from: from.into(), to });
        }

        let is_staged = self.is_staged()?;
        let mut moves = Moves::default();
        for entry in all {
            if is_staged && !self.dir().has(&entry.from)? {
                moves.done.push(entry);
            } else {
                moves.pending.push(entry);
            }
        }
        Ok(moves)
    }

    /// What moves to `old`.
    pub(super) fn outgoing(&self) -> Result<Moves, Refusal> {
        let moved_in: BTreeSet<_> = self.incoming()?.done.into_iter().map(|done| done.to).collect();
        let mut names = vec![META_PROPERTIES, METADATA_DIR];
        names.extend(self.replaced_files());
        names.extend(self.plan.set_aside.iter().map(String::as_str));

        let mut moves = Moves::default();
        for name in names {
            let entry = Move { from: name.into(), to: self.backup_path("old", name) };
            let is_in_log_dir = self.dir().has(name)?;
            if self.dir().has(&entry.to)? {
                moves.done.push(entry);
            } else if is_in_log_dir && !moved_in.contains(name) {
                moves.pending.push(entry);
            }
        }
        Ok(moves)
    }

    /// Refuses if the lock is lost, or a link has taken the place of one of the main entries.
    pub(super) fn check_layout(&self) -> Result<(), Refusal> {
        self.lock.check_in_place()?;
        for name in [META_PROPERTIES, METADATA_DIR] {
            self.dir().stat(name)?;
            for part in ["old", "new", "partial"] {
                self.dir().stat(&self.backup_path(part, name))?;
            }
        }
        Ok(())
    }

    /// Checks that taking back the steps so far would give the directory that the plan was made
    /// for. `checksums` are those of its present entries.
    pub(super) fn check_matches_plan(
        &self,
        plan: &RecoveryPlan,
        mut checksums: Checksums,
    ) -> Result<(), Refusal> {
        self.check_layout()?;
        let mut before = Checksums::new();
        if self.dir().has(&self.backup_part("old"))? {
            before = read_checksums(&self.dir().subdir(&self.backup_part("old"))?, &[self.plan])?;
        }

        for Move { from, to } in self.incoming()?.done {
            let checksum = checksums.remove(&to);
            if to == METADATA_DIR {
                self.check_not_started(plan, checksum)?;
            }
            if let Some(checksum) = checksum
                && !from.starts_with(&self.backup_name)
            {
                before.insert(from, checksum);
            }
        }

        let count = before.len() + checksums.len();
        before.extend(checksums);
        self.restore_checksums_of_mended_dirs(&mut before)?;
        if before.len() != count || combine_checksums(&before) != self.plan.checksum {
            let message = format!(
                "{} has changed since the plan was created, or does not belong to node {}",
                self.dir().path.display(),
                self.plan.node
            );
            let hint = "check --node; if a node has run since, undo this plan on the others and \
                 run `kraftlens recover` again";
            return Err(Reason::DiskMismatch.refuse(message, hint));
        }
        Ok(())
    }

    fn check_not_started(&self, plan: &RecoveryPlan, metadata: Option<u32>) -> Result<(), Refusal> {
        let snapshot =
            FileChecksum { size: plan.snapshot.len() as u64, crc: crc32c(&plan.snapshot) };
        if metadata == Some(metadata_dir_checksum(&[(plan.snapshot_name(), snapshot)].into())) {
            return Ok(());
        }
        let message = format!(
            "this plan was applied to {}, and since then Kafka has started on it or its metadata \
             was changed",
            self.dir().path.display()
        );
        let hint = "undoing it now could lose data. If the cluster is still broken, stop it and \
             run `kraftlens recover` again";
        Err(Reason::StartedSinceApply.refuse(message, hint))
    }

    /// Checks that we may move an entry from or to a path, as far as that path exists yet.
    pub(super) fn check_may_move(&self, relative: &str) -> Result<(), Refusal> {
        if let Some((parent, _)) = relative.rsplit_once('/')
            && !self.dir().has(parent)?
        {
            return Ok(());
        }
        let (parent, name) = self.dir().parent_and_name(relative)?;
        parent.check_writable()?;
        let mount = self.dir().mount_id(".");
        if parent.mount_id(".") != mount {
            return Err(refuse_mount_point(&parent.path));
        }
        let Some(entry) = parent.stat(name)? else { return Ok(()) };

        let parent_stat = parent.stat_self()?;
        let is_sticky = mode(&parent_stat).contains(Mode::SVTX);
        if is_sticky && ![0, entry.st_uid, parent_stat.st_uid].contains(&current_uid()) {
            return Err(refuse_io(&parent.path.join(name), Errno::PERM));
        }
        let is_dir = file_type(&entry) == FileType::Directory;
        if parent.mount_id(name) != mount || (is_dir && entry.st_dev != parent_stat.st_dev) {
            return Err(refuse_mount_point(&parent.path.join(name)));
        }
        if !is_dir {
            return Ok(());
        }

        // Moving a directory rewrites its `..`.
        parent.subdir(name)?.check_writable()
    }

    pub(super) fn stage(
        &self,
        plan: &RecoveryPlan,
        messages: Option<&Path>,
        owner: &Owner,
    ) -> Result<(), Refusal> {
        let identity = self.new_meta_properties()?;
        let mut files = vec![(META_PROPERTIES, identity.as_slice())];
        for name in self.replaced_text_files() {
            files.push((name, self.plan.files[name].as_bytes()));
        }

        self.remove_partial(plan)?;
        let backup = owner.create_dir(self.dir(), &self.backup_name)?;
        owner.create_dir(&backup, "old")?;
        let partial = owner.create_dir(&backup, "partial")?;
        for (name, content) in files {
            let mode = owner.file_mode(self.dir().stat(name)?);
            owner.create_file(&partial, &flat_name(name), content, mode)?;
        }
        for name in self.plan.written_segments() {
            let mode = owner.file_mode(self.dir().stat(name)?);
            owner.create_file_with(&partial, &flat_name(name), mode, |file| {
                self.write_segment(name, messages, owner, file)
            })?;
        }

        if self.plan.has_metadata {
            let metadata = owner.create_dir(&partial, METADATA_DIR)?;
            // It has secrets, so others may not read it.
            let mode = owner.file_mode(None) - Mode::RWXO;
            owner.create_file(&metadata, &plan.snapshot_name(), &plan.snapshot, mode)?;
            metadata.sync()?;
        }
        partial.sync()?;
        backup.rename("partial", "new")
    }

    fn new_meta_properties(&self) -> Result<Vec<u8>, Refusal> {
        if let Some(text) = self.plan.files.get(META_PROPERTIES) {
            return Ok(text.clone().into_bytes());
        }

        // By now it could be a hard link to a file that only we may read.
        let bytes = self.dir().read(META_PROPERTIES, MAX_META_PROPERTIES_BYTES)?;
        if self.checksums.get(META_PROPERTIES) != Some(&crc32c(&bytes)) {
            return Err(refuse_changed(&self.dir().path.join(META_PROPERTIES)));
        }
        Ok(bytes)
    }

    /// Removes only the names that `stage` writes, and fails if anything else is there.
    fn remove_partial(&self, plan: &RecoveryPlan) -> Result<(), Refusal> {
        let metadata = self.backup_path("partial", METADATA_DIR);
        self.dir().remove(&format!("{metadata}/{}", plan.snapshot_name()))?;
        for name in self.staged_names() {
            self.dir().remove(&self.backup_path("partial", name))?;
        }
        self.dir().remove(&self.backup_part("partial"))
    }

    /// Removes the backup directory. Its `old` has to be empty by now.
    pub(super) fn unstage(&self, plan: &RecoveryPlan) -> Result<(), Refusal> {
        if self.is_staged()? {
            self.dir().rename(&self.backup_part("new"), &self.backup_part("partial"))?;
        }
        self.remove_partial(plan)?;
        self.dir().remove(&self.backup_part("old"))?;
        self.dir().remove(&self.backup_name)
    }

    pub(super) fn sync(&self) -> Result<(), Refusal> {
        for dir in self.mended_dirs().keys() {
            self.dir().subdir(&self.present_name(dir)?)?.sync()?;
        }
        for relative in [&self.backup_part("old"), &self.backup_part("new"), &self.backup_name] {
            if self.dir().has(relative)? {
                self.dir().subdir(relative)?.sync()?;
            }
        }
        self.dir().sync()
    }
}

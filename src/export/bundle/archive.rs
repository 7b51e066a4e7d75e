//! Writes the members of a bundle, and its manifest after them.

use super::gzip::GzipWriter;
use crate::base::ids::Timestamp;
use crate::base::text::JsonTime;
use crate::evidence::{Manifest, sha256_hex};
use crate::log::{BUNDLE_MANIFEST, BUNDLE_START_MARKER};
use crate::source::{BUNDLE_COMMENT, FilePermissions, member_cost};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use tar::{EntryType, Header};

/// A tar.gz with one top directory. Names are relative to that.
pub(super) struct ArchiveWriter<'a> {
    tar: tar::Builder<GzipWriter<&'a mut dyn Write>>,
    top_dir: PathBuf,
    time: Timestamp,
    pub(super) manifest: Manifest,
}

impl<'a> ArchiveWriter<'a> {
    pub(super) fn new(
        out: &'a mut dyn Write,
        top_dir: &str,
        time: Timestamp,
        masked: bool,
    ) -> io::Result<Self> {
        let manifest = Manifest {
            version: Manifest::VERSION_WITHOUT_PADDING,
            kraftlens_version: env!("CARGO_PKG_VERSION").to_owned(),
            created: JsonTime(time).to_string(),
            masked,
            ..Manifest::default()
        };
        let gzip = GzipWriter::new(out, BUNDLE_COMMENT)?;
        Ok(Self { tar: tar::Builder::new(gzip), top_dir: top_dir.into(), time, manifest })
    }

    /// Adds the top directory. Unpacked secrets are safe in it, whatever the modes of their files.
    pub(super) fn add_top_dir(&mut self) -> io::Result<()> {
        let mode = if self.manifest.masked { 0o755 } else { 0o700 };
        self.add_dir(Path::new(""), Some(FilePermissions { uid: 0, gid: 0, mode }))?;
        self.add_file(Path::new(BUNDLE_START_MARKER), None, &[])
    }

    pub(super) fn add_dir(
        &mut self,
        name: &Path,
        permissions: Option<FilePermissions>,
    ) -> io::Result<()> {
        if name != Path::new("") {
            self.manifest.files.insert(Manifest::file_key(name) + "/", None);
        }
        let mut header = self.begin_member(name, EntryType::Directory, permissions, 0);
        self.tar.append_data(&mut header, self.top_dir.join(name), io::empty())
    }

    /// Adds a file, unless there is one of this name already.
    pub(super) fn add_file(
        &mut self,
        name: &Path,
        access: Option<FilePermissions>,
        bytes: &[u8],
    ) -> io::Result<()> {
        let key = Manifest::file_key(name);
        if self.manifest.files.contains_key(&key) {
            return Ok(());
        }

        // Hashing a snapshot can take longer than compressing it, so both run at once.
        let mut header = self.begin_member(name, EntryType::Regular, access, bytes.len());
        let mut hash = None;
        rayon::in_place_scope(|scope| {
            scope.spawn(|_| hash = Some(sha256_hex(bytes)));
            self.tar.append_data(&mut header, self.top_dir.join(name), bytes)
        })?;
        self.manifest.files.insert(key, hash);
        Ok(())
    }

    /// Adds a dangling link, which fails to open like the file that it represents.
    pub(super) fn add_unreadable(&mut self, name: &Path) -> io::Result<()> {
        let key = Manifest::file_key(name);
        if self.manifest.files.contains_key(&key) {
            return Ok(());
        }

        self.manifest.files.insert(key, None);
        let mut header = self.begin_member(name, EntryType::Symlink, None, 0);
        self.tar.append_link(&mut header, self.top_dir.join(name), "unreadable-when-packed")
    }

    /// Reserves the budget for a member, and returns its header.
    fn begin_member(
        &mut self,
        name: &Path,
        kind: EntryType,
        permissions: Option<FilePermissions>,
        size: usize,
    ) -> Header {
        self.tar.get_mut().reserve_budget(member_cost(&self.top_dir.join(name)));

        let mode = if kind.is_dir() { 0o755 } else { 0o644 };
        let FilePermissions { uid, gid, mode } =
            permissions.unwrap_or(FilePermissions { uid: 0, gid: 0, mode });
        let mut header = Header::new_gnu();
        header.set_entry_type(kind);
        header.set_size(size as u64);
        header.set_uid(uid.into());
        header.set_gid(gid.into());
        // No setuid bit, in case root unpacks it.
        header.set_mode(mode & 0o777);
        header.set_mtime(u64::try_from(self.time.0 / 1000).unwrap_or(0));
        header
    }

    /// `budget` is what a reader needs to open the logs, in bytes.
    pub(super) fn finish(mut self, budget: u64) -> io::Result<()> {
        let manifest = serde_json::to_vec_pretty(&self.manifest)?;
        self.add_file(Path::new(BUNDLE_MANIFEST), None, &manifest)?;
        self.tar.finish()?;
        self.tar.get_mut().reserve_budget(budget);
        self.tar.get_mut().finish()
    }
}

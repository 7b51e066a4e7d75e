//! An open directory. Every change goes through one, so that no link can redirect it.

use crate::base::text::without_errno;
use crate::plan::repair::refuse_link;
use crate::recover::{Reason, Refusal};
use rustix::fs::{self as sys, Access, AtFlags, FileType, Mode, OFlags, Stat};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read as _};
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};

/// Opens a directory that we may enter, but perhaps not list.
#[cfg(target_os = "linux")]
const TRAVERSE: OFlags = OFlags::PATH.union(OFlags::DIRECTORY);
#[cfg(not(target_os = "linux"))]
const TRAVERSE: OFlags = OFlags::DIRECTORY;

/// As in Linux.
const MAX_LINKS: usize = 40;

/// In its methods, a `name` is one component of a path, and a `relative` may have several.
#[derive(Debug)]
pub(super) struct DirHandle {
    pub file: File,
    /// Where it was when it was opened. Nothing is changed through this path.
    pub path: PathBuf,
}

pub(super) fn current_uid() -> u32 {
    rustix::process::geteuid().as_raw()
}

pub(super) fn file_type(stat: &Stat) -> FileType {
    FileType::from_raw_mode(stat.st_mode)
}

pub(super) fn mode(stat: &Stat) -> Mode {
    Mode::from_raw_mode(stat.st_mode)
}

pub(super) fn is_same_file(one: &Stat, other: &Stat) -> bool {
    one.st_dev == other.st_dev && one.st_ino == other.st_ino
}

pub(super) fn refuse_io(path: &Path, error: impl Into<io::Error>) -> Refusal {
    let error = error.into();
    let hint = match error.kind() {
        io::ErrorKind::PermissionDenied => "run this as Kafka's user or as root",
        io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => "check the path",
        io::ErrorKind::CrossesDevices | io::ErrorKind::ResourceBusy => {
            "it is on another mount than its log directory: put a copy of it in its place"
        }
        _ => "check that the disk is writable and has room",
    };
    Reason::WriteFailed.refuse(format!("{}: {}", path.display(), without_errno(&error)), hint)
}

pub(super) fn refuse_changed(path: &Path) -> Refusal {
    let message = format!("another process has changed {} in the meantime", path.display());
    Reason::DiskMismatch.refuse(message, "find that process and stop it")
}

impl DirHandle {
    /// Opens a path that the operator gave. As root, it follows only links that root controls.
    pub(super) fn open(path: &Path) -> Result<Self, Refusal> {
        let absolute = std::path::absolute(path).map_err(|error| refuse_io(path, error))?;
        let file = File::open("/").map_err(|error| refuse_io(path, error))?;
        let dir = Self { file, path: "/".into() }.resolve(&absolute, &mut 0)?;
        Ok(Self { file: dir.open_entry(".", OFlags::DIRECTORY)?, path: path.into() })
    }

    fn resolve(mut self, path: &Path, link_count: &mut usize) -> Result<Self, Refusal> {
        for name in path {
            let path = self.path.join(name);
            let Ok(target) = sys::readlinkat(&self.file, name, Vec::new()) else {
                self = Self { file: self.open_entry(name, TRAVERSE)?, path };
                continue;
            };

            let target = Path::new(OsStr::from_bytes(target.as_bytes()));
            *link_count += 1;
            if *link_count > MAX_LINKS {
                return Err(refuse_io(&path, Errno::LOOP));
            }
            if current_uid() == 0 && !self.is_writable_only_by_root()? {
                let message = format!(
                    "{} is a symbolic link to {}, and users other than root can change it",
                    path.display(),
                    target.display()
                );
                return Err(Reason::Link.refuse(message, "if that is expected, pass the real path"));
            }
            self = self.resolve(target, link_count)?;
        }
        Ok(self)
    }

    fn is_writable_only_by_root(&self) -> Result<bool, Refusal> {
        let stat = self.stat_self()?;
        Ok(stat.st_uid == 0 && !mode(&stat).intersects(Mode::WGRP | Mode::WOTH))
    }

    /// The refusal for an operation on `name` that failed.
    pub(super) fn refuse(&self, name: impl AsRef<Path>, error: impl Into<io::Error>) -> Refusal {
        let path = self.path.join(&name);
        match sys::readlinkat(&self.file, name.as_ref(), Vec::new()) {
            Ok(_) => refuse_link(&path),
            Err(_) => refuse_io(&path, error),
        }
    }

    /// Follows no link, and does not wait for the other end of a pipe. A new file is private.
    pub(super) fn open_entry(
        &self,
        name: impl AsRef<Path>,
        flags: OFlags,
    ) -> Result<File, Refusal> {
        let flags = flags | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::NOCTTY | OFlags::CLOEXEC;
        let opened = sys::openat(&self.file, name.as_ref(), flags, Mode::RUSR | Mode::WUSR);
        opened.map(File::from).map_err(|error| self.refuse(name, error))
    }

    pub(super) fn subdir(&self, relative: &str) -> Result<Self, Refusal> {
        let (parent, name) = self.parent_and_name(relative)?;
        Ok(Self { file: parent.open_entry(name, OFlags::DIRECTORY)?, path: parent.path.join(name) })
    }

    pub(super) fn parent_and_name<'p>(
        &self,
        relative: &'p str,
    ) -> Result<(Self, &'p str), Refusal> {
        if let Some((parent, name)) = relative.rsplit_once('/') {
            return Ok((self.subdir(parent)?, name));
        }
        let file = self.file.try_clone().map_err(|error| refuse_io(&self.path, error))?;
        Ok((Self { file, path: self.path.clone() }, relative))
    }

    pub(super) fn stat_self(&self) -> Result<Stat, Refusal> {
        sys::fstat(&self.file).map_err(|error| refuse_io(&self.path, error))
    }

    /// `None` if nothing is there. Refuses a link in any component.
    pub(super) fn stat(&self, relative: &str) -> Result<Option<Stat>, Refusal> {
        if let Some((first, rest)) = relative.split_once('/') {
            return if self.has(first)? { self.subdir(first)?.stat(rest) } else { Ok(None) };
        }
        match sys::statat(&self.file, relative, AtFlags::SYMLINK_NOFOLLOW) {
            Ok(stat) if file_type(&stat) == FileType::Symlink => {
                Err(refuse_link(&self.path.join(relative)))
            }
            Ok(stat) => Ok(Some(stat)),
            Err(Errno::NOENT) => Ok(None),
            Err(error) => Err(self.refuse(relative, error)),
        }
    }

    /// The mount that has an entry, which may be `.`. A bind mount has the device of its source, so
    /// only this shows it. `None` where the system does not tell.
    #[cfg(target_os = "linux")]
    pub(super) fn mount_id(&self, name: &str) -> Option<u64> {
        let wanted = sys::StatxFlags::MNT_ID;
        let stat = sys::statx(&self.file, name, AtFlags::SYMLINK_NOFOLLOW, wanted).ok()?;
        (stat.stx_mask & wanted.bits() != 0).then_some(stat.stx_mnt_id)
    }

    #[cfg(not(target_os = "linux"))]
    pub(super) fn mount_id(&self, _name: &str) -> Option<u64> {
        None
    }

    pub(super) fn has(&self, relative: &str) -> Result<bool, Refusal> {
        Ok(self.stat(relative)?.is_some())
    }

    pub(super) fn is_empty(&self) -> Result<bool, Refusal> {
        let entries = sys::Dir::read_from(&self.file).map_err(|error| self.refuse(".", error))?;
        for entry in entries {
            let entry = entry.map_err(|error| self.refuse(".", error))?;
            if ![c".", c".."].contains(&entry.file_name()) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(super) fn check_writable(&self) -> Result<(), Refusal> {
        sys::accessat(&self.file, ".", Access::WRITE_OK | Access::EXEC_OK, AtFlags::empty())
            .map_err(|error| refuse_io(&self.path, error))
    }

    /// At most `limit` bytes from the start of a file.
    pub(super) fn read(&self, name: &str, limit: u64) -> Result<Vec<u8>, Refusal> {
        let mut bytes = Vec::new();
        let file = self.open_entry(name, OFlags::RDONLY)?;
        file.take(limit).read_to_end(&mut bytes).map_err(|error| self.refuse(name, error))?;
        Ok(bytes)
    }

    /// Opens a subdirectory, and first creates it if it is absent.
    pub(super) fn create_subdir(&self, name: &str) -> Result<Self, Refusal> {
        match sys::mkdirat(&self.file, name, Mode::RWXU) {
            Ok(()) | Err(Errno::EXIST) => self.subdir(name),
            Err(error) => Err(self.refuse(name, error)),
        }
    }

    /// Removes a file or an empty directory, if it exists.
    pub(super) fn remove(&self, relative: &str) -> Result<(), Refusal> {
        let Some(stat) = self.stat(relative)? else { return Ok(()) };
        let (parent, name) = self.parent_and_name(relative)?;
        let is_dir = file_type(&stat) == FileType::Directory;
        let flags = if is_dir { AtFlags::REMOVEDIR } else { AtFlags::empty() };
        sys::unlinkat(&parent.file, name, flags).map_err(|error| parent.refuse(name, error))
    }

    /// Moves an entry to a relative path that is free.
    pub(super) fn rename(&self, from: &str, to: &str) -> Result<(), Refusal> {
        let (source, old_name) = self.parent_and_name(from)?;
        let (target, new_name) = self.parent_and_name(to)?;
        if !source.has(old_name)? {
            return Err(refuse_changed(&self.path.join(from)));
        }
        if target.has(new_name)? {
            return Err(refuse_changed(&self.path.join(to)));
        }

        // A link that appears at either name from now on is moved or replaced, but not followed.
        sys::renameat(&source.file, old_name, &target.file, new_name)
            .map_err(|error| source.refuse(old_name, error))
    }

    pub(super) fn sync(&self) -> Result<(), Refusal> {
        self.file.sync_all().map_err(|error| refuse_io(&self.path, error))
    }
}

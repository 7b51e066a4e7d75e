//! Opens files in directories that another user controls. Root often reads a log directory, and
//! Kafka's user can put a link, a pipe or a device in place of anything in it.
//!
//! Every decision is about a file that is already open, so replacing a path does not get past it.

use super::{checked, default_to_current_dir};
use rustix::fs::{self as sys, AtFlags, FileType, Mode, OFlags, Stat};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;

/// Does not wait for the other end of a pipe.
const READ: OFlags =
    OFlags::RDONLY.union(OFlags::NONBLOCK).union(OFlags::NOCTTY).union(OFlags::CLOEXEC);

/// `O_PATH` needs no permission to list the directory.
#[cfg(target_os = "linux")]
const SEARCH: OFlags = OFlags::PATH.union(OFlags::DIRECTORY).union(OFlags::CLOEXEC);
#[cfg(not(target_os = "linux"))]
const SEARCH: OFlags = OFlags::RDONLY.union(OFlags::DIRECTORY).union(OFlags::CLOEXEC);

/// Bundles record this text for a link in place of a partition directory.
pub(crate) const SYMLINK_REASON: &str = "it is a link, and links are not followed";

/// What to do with a symbolic link in place of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Links {
    /// For a file whose content goes into a plan or a bundle.
    Refuse,
    /// Follow it if whoever could have made it may read its target.
    FollowIfPermitted,
}

/// Why a file was not read through a link.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LinkError {
    #[error("{SYMLINK_REASON}")]
    Refused,
    #[error("a link that uid {0} controls leads to a file that this user may not read")]
    NotPermitted(u32),
}

impl LinkError {
    pub(crate) fn is_cause_of(error: &io::Error) -> bool {
        error.get_ref().is_some_and(|cause| cause.is::<Self>())
    }
}

/// Opens a regular file for reading, and returns it with its size in bytes.
///
/// Links on the way to a log directory are the operator's choice, and are followed. A hard link,
/// a link in place of a partition directory, and any on the way to a server.properties must be
/// permitted whatever `links` says.
pub(super) fn open_regular(path: &Path, links: Links) -> io::Result<(File, u64)> {
    let (file, stat) = checked(open_permitted(path, links, Expected::RegularFile))?;
    Ok((file, u64::try_from(stat.st_size).unwrap_or(0)))
}

/// Opens a file that may be a pipe, such as a server log, and waits for its writer. Every link on
/// the way must be permitted.
pub(crate) fn open_stream(path: &Path) -> io::Result<File> {
    Ok(checked(open_permitted(path, Links::FollowIfPermitted, Expected::Stream))?.0)
}

/// Whether only root and this user can change where a path leads, so that it is safe to write to.
pub(crate) fn is_controlled_by_trusted_users(path: &Path) -> bool {
    let existing = path.ancestors().find_map(|part| part.canonicalize().ok()).unwrap_or_default();
    let mut parts = path.ancestors().chain(existing.ancestors());
    parts.all(|part| sys::lstat(part).ok().and_then(|stat| User::untrusted_owner(&stat)).is_none())
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Expected {
    Dir,
    RegularFile,
    /// Anything that can be read, unless another user's link leads to it.
    Stream,
}

fn open_permitted(path: &Path, links: Links, expected: Expected) -> io::Result<(File, Stat)> {
    let Some((parent, name)) = path.parent().zip(path.file_name()) else {
        return Err(not_regular(FileType::Directory));
    };
    let parent = default_to_current_dir(parent);

    let mut linkers = Vec::new();
    let is_outside_log_dirs =
        expected == Expected::Stream || name.as_encoded_bytes().ends_with(b"server.properties");
    let dir = match parent.parent().zip(parent.file_name()) {
        _ if is_outside_log_dirs => open_each_dir(parent, &mut linkers)?,
        Some((log_dir, partition)) if is_partition_file(name) => {
            let log_dir = sys::open(default_to_current_dir(log_dir), SEARCH, Mode::empty())?;
            open_entry(&log_dir, partition, Expected::Dir, Links::FollowIfPermitted, &mut linkers)?
        }
        _ => sys::open(parent, SEARCH, Mode::empty())?,
    };
    let file = open_entry(&dir, name, expected, links, &mut linkers)?;
    let stat = sys::fstat(&file)?;
    if expected == Expected::RegularFile {
        check_regular(&stat)?;
    }

    for user in linkers {
        if user.uid != stat.st_uid && !user.can_reach(path, &stat)? {
            return Err(io::Error::other(LinkError::NotPermitted(user.uid)));
        }
    }
    // Whoever made a hard link could reach the file, so only its mode matters.
    if stat.st_nlink > 1
        && let Some(user) = User::untrusted_owner(&sys::fstat(&dir)?)
        && !user.has_access(&stat, Mode::RGRP, Mode::ROTH)
    {
        return Err(io::Error::other(LinkError::NotPermitted(user.uid)));
    }
    Ok((file.into(), stat))
}

/// Opens a directory name by name, so that `linkers` learns of every link on the way.
fn open_each_dir(path: &Path, linkers: &mut Vec<User>) -> io::Result<OwnedFd> {
    let mut dir = sys::open(if path.is_absolute() { "/" } else { "." }, SEARCH, Mode::empty())?;
    for name in path.strip_prefix("/").unwrap_or(path) {
        dir = open_entry(&dir, name, Expected::Dir, Links::FollowIfPermitted, linkers)?;
    }
    Ok(dir)
}

/// Whether Kafka keeps such a file in a partition directory, and not directly in a log directory.
fn is_partition_file(name: &OsStr) -> bool {
    name.as_encoded_bytes().first().is_some_and(u8::is_ascii_digit)
        || name == "leader-epoch-checkpoint"
        || name == "partition.metadata"
        || name == "quorum-state"
}

/// Opens an entry of `dir`. If that is a link, adds the users who could have made it to `linkers`.
fn open_entry(
    dir: &OwnedFd,
    name: &OsStr,
    expected: Expected,
    links: Links,
    linkers: &mut Vec<User>,
) -> io::Result<OwnedFd> {
    let flags = match expected {
        Expected::Dir => SEARCH,
        Expected::RegularFile => READ,
        Expected::Stream => READ.difference(OFlags::NONBLOCK),
    };
    let error = match sys::openat(dir, name, flags | OFlags::NOFOLLOW, Mode::empty()) {
        Err(error @ (Errno::LOOP | Errno::NOTDIR)) => error,
        opened => return Ok(opened?),
    };
    let link = sys::statat(dir, name, AtFlags::SYMLINK_NOFOLLOW)?;
    if FileType::from_raw_mode(link.st_mode) != FileType::Symlink {
        return Err(error.into());
    }
    if links == Links::Refuse {
        return Err(io::Error::other(LinkError::Refused));
    }

    linkers.extend(User::untrusted_owner(&link));
    linkers.extend(User::untrusted_owner(&sys::fstat(dir)?));
    // Merely opening a device can have an effect.
    if expected == Expected::RegularFile || (expected == Expected::Stream && !linkers.is_empty()) {
        check_regular(&sys::statat(dir, name, AtFlags::empty())?)?;
    }
    Ok(sys::openat(dir, name, flags, Mode::empty())?)
}

fn check_regular(stat: &Stat) -> io::Result<()> {
    match FileType::from_raw_mode(stat.st_mode) {
        FileType::RegularFile => Ok(()),
        other => Err(not_regular(other)),
    }
}

fn not_regular(kind: FileType) -> io::Error {
    match kind {
        FileType::CharacterDevice | FileType::BlockDevice => {
            io::Error::new(io::ErrorKind::InvalidInput, "a device, not a regular file")
        }
        FileType::Directory => io::Error::new(io::ErrorKind::IsADirectory, "not a regular file"),
        _ => io::Error::other("not a regular file"),
    }
}

/// A user with the one group that we know of. Other groups and ACLs are not considered.
#[derive(Clone, Copy)]
struct User {
    uid: u32,
    gid: u32,
}

impl User {
    /// The owner of a file, unless that is root or the user of this process.
    fn untrusted_owner(stat: &Stat) -> Option<Self> {
        if stat.st_uid == 0 || stat.st_uid == rustix::process::geteuid().as_raw() {
            return None;
        }
        Some(Self { uid: stat.st_uid, gid: stat.st_gid })
    }

    fn has_access(self, stat: &Stat, as_group: Mode, as_other: Mode) -> bool {
        // `chown kafka DIR` leaves root's group on the directory, without making Kafka a member.
        let is_in_group = self.gid != 0 && self.gid == stat.st_gid;
        let needed = if is_in_group { as_group } else { as_other };
        self.uid == stat.st_uid || Mode::from_raw_mode(stat.st_mode).contains(needed)
    }

    /// Whether this user may read `file`, which was opened at `path`, and enter all directories
    /// above it.
    fn can_reach(self, path: &Path, file: &Stat) -> io::Result<bool> {
        let real_path = path.canonicalize()?;
        let Some((parent, name)) = real_path.parent().zip(real_path.file_name()) else {
            return Ok(false);
        };

        let mut dir = sys::open("/", SEARCH, Mode::empty())?;
        for part in parent.iter().skip(1) {
            dir = sys::openat(&dir, part, SEARCH | OFlags::NOFOLLOW, Mode::empty())?;
            if !self.has_access(&sys::fstat(&dir)?, Mode::XGRP, Mode::XOTH) {
                return Ok(false);
            }
        }
        let found = sys::statat(&dir, name, AtFlags::SYMLINK_NOFOLLOW)?;
        let is_same_file = found.st_dev == file.st_dev && found.st_ino == file.st_ino;
        Ok(is_same_file && self.has_access(file, Mode::RGRP, Mode::ROTH))
    }
}

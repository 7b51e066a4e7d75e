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
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;

/// Does not wait for the other end of a pipe.
const READ: OFlags =
    OFlags::RDONLY.union(OFlags::NONBLOCK).union(OFlags::NOCTTY).union(OFlags::CLOEXEC);

/// `O_PATH` needs no permission to list the directory.
#[cfg(target_os = "linux")]
const SEARCH: OFlags = OFlags::PATH.union(OFlags::DIRECTORY).union(OFlags::CLOEXEC);
#[cfg(not(target_os = "linux"))]
const SEARCH: OFlags = OFlags::RDONLY.union(OFlags::DIRECTORY).union(OFlags::CLOEXEC);

/// As many as Linux follows in one path.
const MAX_LINKS: usize = 40;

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
    // To open and close a named pipe would wake its writer, and then kill it with SIGPIPE. The
    // files of partitions are too many to be looked up twice.
    if !is_in_partition_dir(path) && path.metadata().is_ok_and(|it| super::is_pipe(&it)) {
        return Err(not_regular(FileType::Fifo));
    }

    let (file, stat) = checked(open_permitted(path, links, Expected::RegularFile))?;
    Ok((file, u64::try_from(stat.st_size).unwrap_or(0)))
}

/// Opens a file that may be a pipe, such as a server log, and waits for its writer. Every link on
/// the way must be permitted.
pub(crate) fn open_stream(path: &Path) -> io::Result<File> {
    let (file, _) = checked(open_permitted(path, Links::FollowIfPermitted, Expected::Stream))?;
    super::pipe::wait_for_start(file)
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

/// The links on the way to a file.
#[derive(Default)]
struct Trail {
    link_count: usize,
    /// The untrusted users who could have made one of them.
    linkers: Vec<User>,
}

fn open_permitted(path: &Path, links: Links, expected: Expected) -> io::Result<(File, Stat)> {
    let Some((parent, name)) = path.parent().zip(path.file_name()) else {
        return Err(not_regular(FileType::Directory));
    };
    let parent = default_to_current_dir(parent);

    let mut trail = Trail::default();
    let is_outside_log_dirs =
        expected == Expected::Stream || name.as_encoded_bytes().ends_with(b"server.properties");
    let dir = match parent.parent().zip(parent.file_name()) {
        _ if is_outside_log_dirs => open_each_dir(parent, &mut trail)?,
        Some((log_dir, partition)) if is_partition_file(name) => {
            open_partition_dir(parent, default_to_current_dir(log_dir), partition, &mut trail)?
        }
        _ => sys::open(parent, SEARCH, Mode::empty())?,
    };
    let file = open_entry(&dir, name, expected, links, &mut trail)?;
    let stat = sys::fstat(&file)?;
    if expected == Expected::RegularFile {
        check_regular(&stat)?;
    }

    for user in trail.linkers {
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

/// Opens the directory at `path`, which is `name` in `log_dir`. A link is added to `trail`.
fn open_partition_dir(
    path: &Path,
    log_dir: &Path,
    name: &OsStr,
    trail: &mut Trail,
) -> io::Result<OwnedFd> {
    match sys::open(path, SEARCH | OFlags::NOFOLLOW, Mode::empty()) {
        Err(Errno::LOOP | Errno::NOTDIR) => {
            let log_dir = sys::open(log_dir, SEARCH, Mode::empty())?;
            open_entry(&log_dir, name, Expected::Dir, Links::FollowIfPermitted, trail)
        }
        opened => Ok(opened?),
    }
}

/// Opens a directory name by name, so that `trail` learns of every link on the way.
fn open_each_dir(path: &Path, trail: &mut Trail) -> io::Result<OwnedFd> {
    let mut dir = sys::open(if path.is_absolute() { "/" } else { "." }, SEARCH, Mode::empty())?;
    for name in path.strip_prefix("/").unwrap_or(path) {
        dir = open_entry(&dir, name, Expected::Dir, Links::FollowIfPermitted, trail)?;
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

fn is_in_partition_dir(path: &Path) -> bool {
    let dir = path.parent().and_then(Path::file_name).and_then(OsStr::to_str);
    let number = dir.and_then(|name| name.rsplit_once('-')).map(|(_, number)| number);
    path.file_name().is_some_and(is_partition_file)
        && number.is_some_and(|number| number.parse::<u32>().is_ok())
}

/// Opens an entry of `dir`. If that is a link, adds it to `trail`.
fn open_entry(
    dir: &OwnedFd,
    name: &OsStr,
    expected: Expected,
    links: Links,
    trail: &mut Trail,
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

    trail.link_count += 1;
    if trail.link_count > MAX_LINKS {
        return Err(Errno::LOOP.into());
    }
    trail.linkers.extend(User::untrusted_owner(&link));
    trail.linkers.extend(User::untrusted_owner(&sys::fstat(dir)?));

    // Merely opening a device can have an effect.
    let is_untrusted = !trail.linkers.is_empty();
    if expected == Expected::RegularFile || (expected == Expected::Stream && is_untrusted) {
        check_regular(&sys::statat(dir, name, AtFlags::empty())?)?;
    }

    // The link behind /dev/stdin can lead to a pipe, which has no path.
    if is_in_proc(dir) {
        return Ok(sys::openat(dir, name, flags, Mode::empty())?);
    }
    open_link_target(dir, name, expected, trail)
}

/// Follows a link name by name, because its target can have links of other users in it.
fn open_link_target(
    dir: &OwnedFd,
    name: &OsStr,
    expected: Expected,
    trail: &mut Trail,
) -> io::Result<OwnedFd> {
    let target = sys::readlinkat(dir, name, Vec::new())?;
    let mut names = Path::new(OsStr::from_bytes(target.as_bytes())).iter();
    let last = names.next_back().ok_or(Errno::NOENT)?;

    let mut dir = dir.try_clone()?;
    for name in names {
        dir = open_entry(&dir, name, Expected::Dir, Links::FollowIfPermitted, trail)?;
    }
    open_entry(&dir, last, expected, Links::FollowIfPermitted, trail)
}

#[cfg(target_os = "linux")]
fn is_in_proc(dir: &OwnedFd) -> bool {
    sys::fstatfs(dir).is_ok_and(|it| it.f_type == sys::PROC_SUPER_MAGIC)
}

#[cfg(not(target_os = "linux"))]
fn is_in_proc(_: &OwnedFd) -> bool {
    false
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

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::{chown, symlink};

    #[test]
    fn link_to_itself_is_an_error() {
        let temp = tempfile::tempdir().unwrap();
        symlink("loop/loop", temp.path().join("loop")).unwrap();
        let error = open_stream(&temp.path().join("loop/server.log")).unwrap_err();
        assert_eq!(error.raw_os_error(), Some(Errno::LOOP.raw_os_error()));
    }

    /// Under sudo, the prompt's history would be there. Only root can give a directory away.
    #[test]
    fn path_below_the_directory_of_another_user_is_not_trusted() {
        let temp = tempfile::tempdir().unwrap();
        let home = temp.path().join("home");
        fs::create_dir(&home).unwrap();
        symlink(&home, temp.path().join("link")).unwrap();
        let paths = ["home/state/history", "link/state/history"].map(|it| temp.path().join(it));
        assert!(paths.iter().all(|path| is_controlled_by_trusted_users(path)));

        if rustix::process::geteuid().is_root() {
            chown(&home, Some(1001), None).unwrap();
            assert!(!paths.iter().any(|path| is_controlled_by_trusted_users(path)));
        }
    }
}

//! What only the original files show, and no copy: locks and free space.

use std::fs::File;
use std::os::fd::AsRawFd as _;
use std::path::Path;

/// Whether another process has a lock on a file. This only asks, and takes no lock.
///
/// Closing any descriptor of a file drops the locks that this process has on it.
// Kafka: FileLock uses fcntl, which flock does not see.
#[expect(unsafe_code, reason = "the standard library cannot ask for a lock without taking it")]
pub(super) fn is_locked(file: &File) -> bool {
    // SAFETY: `flock` has only integers. A start and a length of zero mean the entire file.
    let mut lock: libc::flock = unsafe { std::mem::zeroed() };
    lock.l_type = libc::F_WRLCK as libc::c_short;
    // SAFETY: the descriptor is open, and F_GETLK writes only to `lock`.
    let status = unsafe { libc::fcntl(file.as_raw_fd(), libc::F_GETLK, &raw mut lock) };
    status == 0 && lock.l_type != libc::F_UNLCK as libc::c_short
}

/// The bytes that a user other than root may still write to the file system of `path`.
pub(super) fn free_bytes(path: &Path) -> Option<u64> {
    let stats = rustix::fs::statvfs(path).ok()?;
    // Some network file systems report no size, and images such as squashfs are always full, but
    // have no spare inodes either. A volume that is merely mounted read-only has.
    let is_read_only = stats.f_flag.contains(rustix::fs::StatVfsMountFlags::RDONLY);
    if stats.f_blocks == 0 || (is_read_only && stats.f_ffree == 0) {
        return None;
    }
    Some(stats.f_bavail.saturating_mul(stats.f_frsize))
}

/// Asks the kernel not to read ahead, and not to keep these pages at the cost of a broker's.
// DONTNEED would also drop the pages that the broker had cached itself.
#[cfg(target_os = "linux")]
pub(super) fn spare_page_cache(file: &File) {
    for advice in [rustix::fs::Advice::Random, rustix::fs::Advice::NoReuse] {
        // It is only advice, so a failure changes nothing.
        let _ = rustix::fs::fadvise(file, 0, None, advice);
    }
}

#[cfg(not(target_os = "linux"))]
pub(super) fn spare_page_cache(_: &File) {}

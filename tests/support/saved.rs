//! The clusters in `tests/data/**/*.tar.zst`.
//!
//! An archive expands to as much as 800 MB, and dozens of tests each want one folder of it. So it
//! is read once, and kept without the zeros of its preallocated indexes.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io::Read;
use std::os::unix::fs::{FileExt as _, PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, UNIX_EPOCH};

const CHUNK_BYTES: usize = 64 << 10;

/// The members of an archive, by their paths.
type Members = BTreeMap<String, Member>;

enum Member {
    Directory,
    Link(PathBuf),
    File(SavedFile),
}

struct SavedFile {
    /// The chunks that are not all zeros, by their positions.
    chunks: Vec<(u64, Vec<u8>)>,
    length: u64,
    mode: u32,
    modified_seconds: u64,
}

impl SavedFile {
    fn read(entry: &mut tar::Entry<'_, impl Read>, buffer: &mut [u8]) -> Self {
        static ZEROS: [u8; CHUNK_BYTES] = [0; CHUNK_BYTES];
        let length = entry.size();
        let mut chunks = Vec::new();
        for position in (0..length).step_by(CHUNK_BYTES) {
            let chunk = &mut buffer[..CHUNK_BYTES.min((length - position) as usize)];
            entry.read_exact(chunk).unwrap();
            if !ZEROS.starts_with(chunk) {
                chunks.push((position, chunk.to_vec()));
            }
        }

        let mode = entry.header().mode().unwrap() & 0o777;
        Self { chunks, length, mode, modified_seconds: entry.header().mtime().unwrap() }
    }

    fn write(&self, path: &Path) {
        let file = File::create(path).unwrap();
        file.set_len(self.length).unwrap();
        for (position, chunk) in &self.chunks {
            file.write_all_at(chunk, *position).unwrap();
        }
        file.set_permissions(Permissions::from_mode(self.mode)).unwrap();
        file.set_modified(UNIX_EPOCH + Duration::from_secs(self.modified_seconds)).unwrap();
    }
}

fn read_members(archive: &Path) -> Members {
    let mut tar = tar::Archive::new(zstd::Decoder::new(File::open(archive).unwrap()).unwrap());
    let mut buffer = vec![0; CHUNK_BYTES];
    let mut members = Members::new();
    for mut entry in tar.entries().unwrap().map(Result::unwrap) {
        let path = entry.path().unwrap().to_str().unwrap().trim_end_matches('/').to_owned();
        let member = match entry.header().entry_type() {
            tar::EntryType::Directory => Member::Directory,
            tar::EntryType::Symlink => Member::Link(entry.link_name().unwrap().unwrap().into()),
            tar::EntryType::Regular | tar::EntryType::GNUSparse => {
                Member::File(SavedFile::read(&mut entry, &mut buffer))
            }
            other => panic!("{path} in {} is a {other:?}", archive.display()),
        };
        members.insert(path, member);
    }
    members
}

fn cache_entry(archive: &Path) -> Arc<OnceLock<Members>> {
    static ARCHIVES: Mutex<BTreeMap<PathBuf, Arc<OnceLock<Members>>>> = Mutex::new(BTreeMap::new());
    Arc::clone(ARCHIVES.lock().unwrap().entry(archive.to_owned()).or_default())
}

/// The paths in a .tar.zst, sorted.
pub(crate) fn member_paths(archive: &Path) -> Vec<String> {
    cache_entry(archive).get_or_init(|| read_members(archive)).keys().cloned().collect()
}

/// Unpacks one directory of a .tar.zst, and returns its new path.
pub(crate) fn unpack(archive: &Path, name: &str, into: &Path) -> PathBuf {
    let cell = cache_entry(archive);
    let members = cell.get_or_init(|| read_members(archive));

    let prefix = name.trim_end_matches('/');
    let candidates = members.range(prefix.to_owned()..).take_while(|it| it.0.starts_with(prefix));
    for (path, member) in candidates.filter(|it| Path::new(it.0).starts_with(prefix)) {
        let path = into.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        // A test may unpack a folder again, to undo its edits.
        let _ = fs::remove_file(&path);
        match member {
            Member::Directory => fs::create_dir_all(path).unwrap(),
            Member::Link(target) => symlink(target, path).unwrap(),
            Member::File(file) => file.write(&path),
        }
    }
    into.join(name)
}

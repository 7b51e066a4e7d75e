//! An output file that appears complete or not at all.

use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::source::Storage;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// How an [`OutputFile`] is created.
#[derive(Clone, Copy, Debug, Default)]
pub struct OutputOptions {
    /// Whether an existing regular file may be replaced (`--force`).
    pub overwrite: bool,
    /// Whether only the owner may read the file (mode 0600). Otherwise the umask decides.
    pub has_secrets: bool,
}

/// A buffered file that gets its name in [`commit`](Self::commit).
///
/// Until then it is `.kraftlens-XXXXXX.partial` in the same directory. Dropping it removes that
/// file; a kill leaves it.
#[derive(Debug)]
pub struct OutputFile {
    writer: BufWriter<NamedTempFile>,
    path: PathBuf,
    overwrite: bool,
}

impl OutputFile {
    /// Starts writing. Fails if the directory is not writable, or if `path` exists and may not be
    /// replaced.
    pub fn create(path: &Path, options: OutputOptions) -> Result<Self> {
        if Storage::Disk.size(path).is_some() && !(options.overwrite && Storage::Disk.is_file(path))
        {
            return Err(already_exists(path));
        }
        let mut builder = tempfile::Builder::new();
        if !options.has_secrets {
            builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o666));
        }
        let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let file = builder.prefix(".kraftlens-").suffix(".partial").tempfile_in(dir);
        // The kind alone, because the message of `tempfile` names the temporary file.
        let file = file.map_err(|error| match error.kind() {
            kind @ io::ErrorKind::NotFound => {
                write_error(io::Error::new(kind, "no such directory"), dir)
            }
            kind => write_error(kind.into(), dir),
        })?;
        Ok(Self {
            writer: BufWriter::with_capacity(1 << 16, file),
            path: path.to_owned(),
            overwrite: options.overwrite,
        })
    }

    /// Adds this file's path to an error from writing it.
    pub fn error_with_path(&self, error: io::Error) -> Error {
        write_error(error, &self.path)
    }

    /// Syncs the file and renames it. Fails if the disk is full, or if the name was taken in the
    /// meantime.
    pub fn commit(self) -> Result<()> {
        let Self { writer, path, overwrite } = self;
        let file =
            writer.into_inner().map_err(|error| write_error(error.error().kind().into(), &path))?;
        file.as_file().sync_all().map_err(|error| write_error(error, &path))?;
        let renamed = if overwrite { file.persist(&path) } else { file.persist_noclobber(&path) };
        match renamed {
            Ok(_) => Ok(()),
            Err(failed) if failed.error.kind() == io::ErrorKind::AlreadyExists => {
                Err(already_exists(&path))
            }
            Err(failed) => Err(write_error(failed.error, &path)),
        }
    }

    /// Commits files of which the last marks all as complete. An old marker goes first, or a kill
    /// would leave it on a mix of old and new files.
    pub fn commit_with_marker_last(files: Vec<Self>) -> Result<()> {
        if let Some(marker) = files.last().filter(|marker| marker.overwrite)
            && let Err(error) = std::fs::remove_file(&marker.path)
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(marker.error_with_path(error));
        }
        files.into_iter().try_for_each(Self::commit)
    }
}

impl Write for OutputFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.writer.write(bytes).map_err(|error| error.kind().into())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.writer.flush().map_err(|error| error.kind().into())
    }
}

fn already_exists(path: &Path) -> Error {
    let advice = if Storage::Disk.is_file(path) {
        "choose another name, or add --force"
    } else {
        "name a new file"
    };
    Error::new(ErrorKind::Usage(format!("already exists: {advice}")), Location::file(path))
}

/// Unlike `Error::io`, this gives no advice about read permissions.
fn write_error(error: io::Error, path: &Path) -> Error {
    Error::new(ErrorKind::Io(error), Location::file(path))
}

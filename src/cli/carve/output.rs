//! The segment that `--out` names.

use super::CarveArgs;
use crate::carve::{Carving, Chosen, Of};
use crate::cli::outcome::{Failure, usage};
use crate::error::{Error, ErrorKind, Place};
use crate::log::writer::segment_name;
use std::fs::OpenOptions;
use std::io::{self, BufWriter};
use std::path::{Path, PathBuf};

pub(super) struct Written {
    /// Where; nothing when there was nothing to write.
    pub(super) path: Option<PathBuf>,
    pub(super) chosen: Chosen,
}

pub(super) fn write(
    out: &Path,
    args: &CarveArgs,
    chosen: Chosen,
    carving: &Carving,
    bytes: &[u8],
) -> Result<Written, Failure> {
    let Some(first) = chosen.batches.first() else {
        return Ok(Written { path: None, chosen });
    };
    if out.as_os_str().to_string_lossy().ends_with(std::path::MAIN_SEPARATOR) {
        std::fs::create_dir_all(out).map_err(|error| Error::io(error, out))?;
    }
    let path = if out.is_dir() {
        let of = carving.runs.get(first.run as usize).map(|run| run.of);
        if of == Some(Of::Checkpoint) {
            let what = "a snapshot's name cannot be derived from its content: --out must name a file, such as \
                        00000000000000004711-0000000003.checkpoint";
            return Err(usage(what));
        }
        out.join(segment_name(first.found.base_offset))
    } else {
        out.to_owned()
    };
    let place = Place::file(path.as_path());
    let io = |error| Error::new(ErrorKind::Io(error), place.clone());
    let path = target(&path, args).map_err(io)?;
    // A partial file would look like a valid shorter log, so the target is replaced only when the write is complete.
    let is_new = !path.exists();
    let mut part = path.clone().into_os_string();
    if !is_new {
        part.push(format!(".{}.tmp", std::process::id()));
    }
    let part = PathBuf::from(part);
    let file = OpenOptions::new().write(true).create_new(true).open(&part).map_err(io)?;
    let mut writer = BufWriter::with_capacity(1 << 16, file);
    let written = chosen.write(bytes, &mut writer).and_then(|()| writer.into_inner()?.sync_all());
    let written = written.and_then(|()| if is_new { Ok(()) } else { std::fs::rename(&part, &path) });
    if written.is_err() {
        let _ = std::fs::remove_file(&part);
    }
    written.map_err(io)?;
    Ok(Written { path: Some(path), chosen })
}

/// Resolves the output path, and checks that it may be written.
fn target(path: &Path, args: &CarveArgs) -> io::Result<PathBuf> {
    if !path.exists() {
        return Ok(path.into());
    }
    if !args.force {
        return Err(io::Error::new(io::ErrorKind::AlreadyExists, "already exists; --force overwrites it"));
    }
    if is_same(path, &args.file)? {
        return Err(io::Error::other("this is the input file, which is never overwritten"));
    }
    match path.is_file() {
        true => path.canonicalize(),
        false => Err(io::Error::other("not a file; give a file name")),
    }
}

#[cfg(unix)]
fn is_same(a: &Path, b: &Path) -> io::Result<bool> {
    use std::os::unix::fs::MetadataExt as _;
    let (a, b) = (a.metadata()?, b.metadata()?);
    Ok((a.dev(), a.ino()) == (b.dev(), b.ino()))
}

#[cfg(not(unix))]
fn is_same(a: &Path, b: &Path) -> io::Result<bool> {
    Ok(a.canonicalize()? == b.canonicalize()?)
}

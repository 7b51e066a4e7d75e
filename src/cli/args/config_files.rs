//! Reads `server.properties` files that were passed by themselves.

use crate::base::error::Result;
use crate::cli::args::server_properties::read_if_config;
use crate::cli::context::Context;
use crate::evidence::{add_section, combine_configs};
use crate::log::{
    ServerProperties, discover, has_described_configs, is_unrelated_archive, may_be_config,
};
use crate::source::Storage;
use std::path::{Path, PathBuf};

/// Reads the paths if all of them are the configuration of a node, or a folder or an archive of
/// such files. Those of `--server-properties` are added.
///
/// # Errors
/// When a `.properties` file cannot be read, or a path beside such files does not exist.
pub(crate) fn read_all(paths: &[PathBuf], ctx: &Context) -> Result<Option<Vec<ServerProperties>>> {
    let (missing, present): (Vec<&PathBuf>, Vec<&PathBuf>) =
        paths.iter().partition(|path| Storage::Disk.is_missing(path));
    if present.is_empty() && !missing.is_empty() {
        return Ok(None);
    }

    let mut files = Vec::new();
    for path in present {
        let mut found = ctx.read_config_folder(path)?;
        // A template that failed leaves an empty file, and no check may pass that.
        if has_described_configs(&Storage::Disk, path) {
            found.extend(read_if_config(path)?);
        } else if path.ends_with("server.properties") && Storage::Disk.is_file(path) {
            found.push(ServerProperties::read_from_disk(path)?);
        } else if let Some(file) = read_if_empty(path) {
            found.push(file);
        } else {
            found.extend(read_if_config(path)?);
        }
        if found.is_empty() {
            found = ctx.read_config_archive(path)?;
        }
        if found.is_empty() && (paths.len() == 1 || !is_unrelated_archive(path)) {
            return Ok(None);
        }
        files.extend(found.into_iter().map(ServerProperties::into_complete));
    }
    if files.is_empty() && !paths.is_empty() {
        return Ok(None);
    }

    // The others are what they should be, so the error must be about this path alone.
    for path in missing {
        files.push(ServerProperties::read_from_disk(path)?);
    }

    files.extend(ctx.given_configs());
    let mut sections = Vec::new();
    for section in files.extract_if(.., |it| it.is_described()) {
        add_section(&mut sections, section)?;
    }
    Ok(Some(combine_configs(&files, &sections)))
}

/// Reads a `.properties` file on disk if it sets nothing.
fn read_if_empty(path: &Path) -> Option<ServerProperties> {
    if !may_be_config(path) || !Storage::Disk.is_file(path) {
        return None;
    }
    let file = ServerProperties::read_from_disk(path).ok()?;
    let is_empty = file.entries().count() == 0;
    is_empty.then_some(file)
}

/// The `.properties` files that set nothing, in the folders and archives among `paths`.
pub(crate) fn find_empty(paths: &[PathBuf], ctx: &Context) -> Vec<ServerProperties> {
    let mut files = Vec::new();
    for path in paths {
        let Ok(storage) = ctx.open_storage(path) else { continue };
        let Ok(found) = discover(&storage, path) else { continue };
        for path in &found.properties_files {
            files.extend(ServerProperties::load(&storage, path).ok());
        }
    }
    files.retain(|file| file.entries().count() == 0);
    files
}

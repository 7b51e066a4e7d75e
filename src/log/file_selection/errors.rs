//! The errors for a path that has no usable metadata, each with a hint about what to open instead.

use crate::base::error::{Error, ErrorKind, Location};
use crate::base::problem::Defect;
use crate::base::text::shell_quote_path;
use crate::log::IgnoredFile;
use crate::log::discovery::file_type::{
    BZIP2_DESCRIPTION, FileContent, TEXT_DESCRIPTION, XZ_DESCRIPTION, ZIP_DESCRIPTION,
    sniff_content,
};
use crate::log::discovery::search::contains_metadata;
use crate::log::file::{FileKind, METADATA_DIR, file_name};
use crate::source::{Archive, Storage, default_to_current_dir};
use std::path::{Path, PathBuf};

/// The error for a file or directory that holds something else.
pub(super) fn not_metadata_error(storage: &Storage, path: &Path, content: FileContent) -> Error {
    let actual_content = content.description().to_owned();
    let hint = suggest_path_to_open(storage, path, content);
    Error::new(ErrorKind::NotMetadata { actual_content, hint }, Location::file(path))
}

/// The error for a directory whose segments and snapshots were all rejected.
pub(super) fn no_usable_files_error(
    storage: &Storage,
    dir: &Path,
    rejected: &[IgnoredFile],
) -> Error {
    let Some(first) = rejected.first() else {
        return Error::new(ErrorKind::NoMetadata, Location::file(dir));
    };
    if rejected.iter().all(IgnoredFile::is_topic_data) {
        return not_metadata_error(storage, dir, FileContent::DataTopicLog);
    }
    let hint = if !first.is_snapshot()
        && matches!(sniff_content(storage, &first.path), Ok(FileContent::Snapshot))
    {
        format!("it is named like a segment: open {} directly", first.path.display())
    } else {
        suggest_path_to_open(storage, dir, FileContent::Unknown)
    };
    let actual_content =
        format!("a directory without a usable segment or snapshot ({})", first.reason);
    Error::new(ErrorKind::NotMetadata { actual_content, hint }, Location::file(dir))
}

/// The error for an archive that has these files, and no metadata.
pub(super) fn no_metadata_dir_error(archive: &Archive, path: &Path, files: &[PathBuf]) -> Error {
    const MAX_LISTED: usize = 5;
    const ARCHIVE_SUFFIXES: [&str; 6] = [".tar", ".gz", ".tgz", ".zip", ".xz", ".zst"];
    let list = |paths: &[PathBuf]| {
        let names: Vec<_> =
            paths.iter().take(MAX_LISTED).map(|path| path.to_string_lossy()).collect();
        names.join(", ") + if paths.len() > MAX_LISTED { ", ..." } else { "" }
    };
    let is_archive = |file: &&PathBuf| {
        ARCHIVE_SUFFIXES.iter().any(|suffix| file.to_string_lossy().ends_with(suffix))
    };
    let nested: Vec<_> = files.iter().filter(is_archive).cloned().collect();
    let hint = if !nested.is_empty() {
        format!("nested archives are not supported: unpack {}", list(&nested))
    } else {
        format!(
            "the archive must contain a metadata directory ({METADATA_DIR}), a segment or a \
             snapshot"
        )
    };
    let actual_content = format!("{} without a metadata directory in it", archive.description());
    Error::new(ErrorKind::NotMetadata { actual_content, hint }, Location::file(path))
}

/// For an archive of which no log can be read.
pub(super) fn damaged_archive_error(damage: &Defect) -> Error {
    let problem = format!("{} ({})", damage.summary, damage.code);
    Error::unusable(&problem, "copy it again", damage.location.clone())
}

/// For loose files that do not fit together.
pub(super) fn mixed_nodes_error(reason: &str, location: Location) -> Error {
    let problem = format!("{reason}, so they may be from different nodes");
    Error::unusable(&problem, "put each node's files in a folder of its own", location)
}

fn suggest_path_to_open(storage: &Storage, path: &Path, content: FileContent) -> String {
    /// Larger archives are not searched for a suggestion, since the search repeats for each file
    /// that fails to open.
    const MAX_SEARCHED_FILES: usize = 1000;
    if let FileContent::Archive(format) = content {
        let tool = match format {
            XZ_DESCRIPTION => "xz",
            BZIP2_DESCRIPTION => "bzip2",
            ZIP_DESCRIPTION if storage.archive().is_some_and(Archive::is_piped_file) => {
                return "a zip cannot be read from a pipe: save it to a file first".into();
            }
            _ => return "unpack it and open the metadata directory in it".into(),
        };
        let file = if storage.archive().is_some() { "FILE".into() } else { shell_quote_path(path) };
        return format!("pipe it through a decompressor: {tool} -dc {file} | kraftlens info -");
    }
    let name = file_name(path);
    if content == FileContent::Empty && name.contains(".checkpoint") {
        return "get another copy of this snapshot".to_owned();
    }
    let is_log = name.contains(".log") || name.ends_with(".out");
    if content == FileContent::OtherKnownType(TEXT_DESCRIPTION)
        && is_log
        && FileKind::find_in_name(&name).is_none()
    {
        return "if it is a server log, run `kraftlens explain FILE`, or `kraftlens audit LOG_DIR \
                --server-log FILE`"
            .to_owned();
    }
    if storage.archive().is_some_and(|archive| archive.member_count() > MAX_SEARCHED_FILES) {
        return format!(
            "name a metadata directory ({METADATA_DIR}) in the archive, a segment (.log) or a \
             snapshot"
        );
    }
    let parents = path
        .ancestors()
        .skip(usize::from(!storage.is_dir(path)))
        .take(3)
        .map(default_to_current_dir);
    let mut nearby = parents.flat_map(|parent| [parent.to_owned(), parent.join(METADATA_DIR)]);
    let is_config = path.extension().is_some_and(|extension| extension == "properties")
        && !path.ends_with("meta.properties");
    match nearby.find(|dir| dir != path && contains_metadata(storage, dir)) {
        Some(dir) => format!("open the metadata directory {}", dir.display()),
        None if is_config => {
            "pass a log directory as the path, and this file with --server-properties. To check \
             the file by itself, run `kraftlens audit FILE --release RELEASE`"
                .to_owned()
        }
        None => format!(
            "open a metadata directory ({METADATA_DIR}), or one of its segments (.log) or snapshots"
        ),
    }
}

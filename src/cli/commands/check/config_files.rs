//! `audit` of `server.properties` files by themselves.

use crate::base::error::Result;
use crate::base::problem::Severity;
use crate::base::text::{counted, join_and};
use crate::diagnosis::config_files::ConfigFilesAudit;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::definition;
use crate::log::ServerProperties;
use crate::render::{Page, Tone, describe_not_checked};
use crate::source::Storage;
use std::path::{Path, PathBuf};

/// Reads the paths if all of them are the configuration of a node.
///
/// # Errors
/// When a `.properties` file cannot be read, or a path beside such files does not exist.
pub(super) fn read_all(paths: &[PathBuf]) -> Result<Option<Vec<ServerProperties>>> {
    let (missing, present): (Vec<&PathBuf>, Vec<&PathBuf>) =
        paths.iter().partition(|path| Storage::Disk.is_missing(path));
    if present.is_empty() && !missing.is_empty() {
        return Ok(None);
    }

    let mut files = Vec::new();
    for path in present {
        let Some(file) = read(path)? else { return Ok(None) };
        files.push(file);
    }
    // The others are what they should be, so the error must be about this path alone.
    for path in missing {
        files.push(ServerProperties::read_from_disk(path)?);
    }
    Ok(Some(files))
}

fn read(path: &Path) -> Result<Option<ServerProperties>> {
    // A pipe can be read only once.
    if !Storage::Disk.is_file(path) {
        return Ok(None);
    }
    let is_named = path.extension().is_some_and(|extension| extension == "properties");
    if !is_named && !is_text(path) {
        return Ok(None);
    }

    let file = match ServerProperties::read_from_disk(path) {
        Ok(file) => file,
        Err(error) if is_named => return Err(error),
        Err(_) => return Ok(None),
    };

    // Nearly every text parses as properties, and meta.properties has the node's ID too.
    let mut known_count = 0;
    for (key, _) in file.entries() {
        let is_id = matches!(key, "node.id" | "broker.id");
        known_count += usize::from(!is_id && definition(ConfigResourceType::BROKER, key).is_some());
    }
    let is_config = known_count * 2 > file.entries().count() || (is_named && known_count > 0);
    Ok(is_config.then(|| file.into_complete()))
}

/// Segments, snapshots and archives have zero bytes. Parsing one as text would only waste time.
fn is_text(path: &Path) -> bool {
    ServerProperties::read_bytes(&Storage::Disk, path).is_ok_and(|bytes| !bytes.contains(&0))
}

pub(super) fn add_to_page(audit: &ConfigFilesAudit, page: &mut Page) {
    let mut counts = Vec::new();
    for (severity, one, many) in
        [(Severity::Error, "error", "errors"), (Severity::Warning, "warning", "warnings")]
    {
        let count = audit.problems.iter().filter(|problem| problem.severity == severity).count();
        if count > 0 {
            counts.push(counted(count, one, many));
        }
    }
    match audit.problems.first() {
        Some(worst) => page.line(
            format!("Found {} in the configuration for Kafka {}.", join_and(counts), audit.release),
            Tone::from_severity(worst.severity),
        ),
        None => page.line(
            format!("No problems found in the configuration for Kafka {}.", audit.release),
            Tone::Heading,
        ),
    }

    for problem in &audit.problems {
        page.blank_line();
        page.add_lone_problem(problem);
    }
    if let Some(text) = describe_not_checked(&audit.not_checked) {
        page.blank_line();
        page.line(text, Tone::Dim);
    }
}

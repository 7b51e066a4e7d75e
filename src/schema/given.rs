//! User-supplied schemas from files or a Kafka jar, and what they add to the built-in ones.

use super::load::MAX_TEXT;
use super::{Loaded, Record, Schemas, load};
use crate::error::{Error, ErrorKind, Place, Result};
use crate::source::{Archives, Files, Opening, Worth};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The maximum number of files in a schema directory.
const MAX_FILES: usize = 4096;

/// The directory of kafka-metadata-VERSION.jar with the record schemas.
const IN_JAR: &str = "common/metadata";

/// The decompression limit for a small jar, in bytes.
const MAX_EXPANDED: u64 = 64 << 20;

/// The result of loading user-supplied schemas.
#[derive(Clone, Debug)]
pub struct Given {
    /// The user-supplied and built-in schemas together.
    pub schemas: Arc<Schemas>,
    /// Files that contain no metadata record schema.
    pub skipped: Vec<Skipped>,
}

/// A file that contains no metadata record schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Skipped {
    pub path: PathBuf,
    /// A description of what it is instead.
    pub what: String,
}

impl Given {
    /// Reads schemas of metadata records in the format of Kafka's message generator, from one file, the `.json` files
    /// of a directory, those in `kafka-metadata-VERSION.jar`, or in that jar of an installation. Other files are
    /// skipped.
    ///
    /// # Errors
    /// On an I/O error, an invalid schema or a duplicate apiKey, or if no schema is found.
    pub fn read(path: &Path) -> Result<Self> {
        let jar = jar_below(path);
        let path = jar.as_deref().unwrap_or(path);
        let files = Files::of(path, &Archives::default(), Opening { map: false }, MAX_EXPANDED, worth)?;
        let in_jar = path.join(IN_JAR);
        let path = if files.archive().is_some() && files.is_dir(&in_jar) { &in_jar } else { path };
        let is_folder = files.is_dir(path);
        let all = if is_folder { listed(&files, path)? } else { vec![path.to_owned()] };
        let mut records: Vec<(Arc<Record>, PathBuf)> = Vec::new();
        let mut skipped = Vec::new();
        for file in all {
            if !is_json(&file) && is_folder {
                let what = "no .json file".to_owned();
                skipped.push(Skipped { path: file, what });
                continue;
            }
            let found = match load(&text(&files, &file)?) {
                Ok(Loaded::Records(found)) => found,
                Ok(Loaded::Other(what)) => {
                    skipped.push(Skipped { path: file, what });
                    continue;
                }
                Err(error) => return Err(error.with_place(Place::file(file))),
            };
            for record in found {
                if let Some((other, place)) = records.iter().find(|(r, _)| r.key == record.key) {
                    let what = format!(
                        "{} has apiKey {}, and so has {} in {}",
                        record.name(),
                        record.key,
                        other.name(),
                        place.display()
                    );
                    return Err(Error::new(ErrorKind::Schema(what), Place::file(file)));
                }
                records.push((record, file.clone()));
            }
        }
        if records.is_empty() {
            let what = "found no metadata record schema here".to_owned();
            return Err(Error::new(ErrorKind::Schema(what), Place::file(path)));
        }
        let records = records.into_iter().map(|(record, _)| record).collect();
        Ok(Self { schemas: Arc::new(Schemas::builtin().with(records)), skipped })
    }
}

fn is_json(file: &Path) -> bool {
    file.extension().is_some_and(|e| e.eq_ignore_ascii_case("json"))
}

/// Decides whether to keep a file from a stream. A standalone file has an empty name.
fn worth(file: &Path, _: &[u8]) -> Worth {
    if is_json(file) || file == Path::new("") { Worth::Kept } else { Worth::Nothing }
}

/// The jar with the schemas in an installation of Kafka, or in its `libs`.
fn jar_below(folder: &Path) -> Option<PathBuf> {
    let jars = |folder: &Path| {
        let paths = std::fs::read_dir(folder).into_iter().flatten().filter_map(|entry| Some(entry.ok()?.path()));
        let version = |path: &Path| {
            let name = path.file_name()?.to_str()?;
            let version = name.strip_prefix("kafka-metadata-")?.strip_suffix(".jar")?;
            let other = ["-sources", "-javadoc", "-test"].iter().any(|kind| version.ends_with(kind));
            (!other).then(|| version.split(['.', '-']).map_while(|part| part.parse().ok()).collect::<Vec<u32>>())
        };
        paths.filter_map(|path| Some((version(&path)?, path))).max().map(|(_, path)| path)
    };
    jars(folder).or_else(|| jars(&folder.join("libs")))
}

/// The regular files of a directory, by name.
fn listed(files: &Files, folder: &Path) -> Result<Vec<PathBuf>> {
    let mut all = files.list(folder).map_err(|e| Error::io(e, folder))?;
    all.retain(|path| files.is_file(path));
    if all.len() > MAX_FILES {
        let what = format!("more than {MAX_FILES} files are in this directory");
        return Err(Error::new(ErrorKind::Schema(what), Place::file(folder)));
    }
    all.sort();
    Ok(all)
}

fn text(files: &Files, path: &Path) -> Result<String> {
    // Read one byte past the limit, so that an oversized file is detected.
    let most = u64::try_from(MAX_TEXT).unwrap_or(u64::MAX).saturating_add(1);
    let (bytes, _) = files.head(path, most).map_err(|e| Error::io(e, path))?;
    let text = String::from_utf8(bytes).map_err(|_| {
        let what = "the file is not UTF-8".to_owned();
        Error::new(ErrorKind::Schema(what), Place::file(path))
    })?;
    match text.strip_prefix('\u{feff}') {
        Some(bare) => Ok(bare.to_owned()),
        None => Ok(text),
    }
}

impl Schemas {
    /// Returns these schemas plus the `given` metadata schemas, which take precedence. Keeps one per apiKey.
    pub fn with(&self, mut given: Vec<Arc<Record>>) -> Self {
        given.sort_by_key(|record| record.key);
        given.dedup_by_key(|record| record.key);
        let mut overridden = Vec::new();
        for record in &given {
            let Some(own) = self.built_in(record.key) else {
                continue;
            };
            let both = own.versions.and(&record.versions);
            // A built-in record has few versions, so this range is small.
            let versions = (both.lowest()..=both.highest())
                .filter(|&version| record.name() != own.name() || !record.layout.reads_like(&own.layout, version));
            overridden.extend(versions.map(|version| (record.key, version)));
        }
        Self { given, overridden, ..self.clone() }
    }

    /// Returns the version ranges of `given` that the built-in schemas lack or decode differently, as
    /// `(low, high, overrides)`. `overrides` is true in the second case.
    pub fn news(&self, given: &Record) -> Vec<(i16, i16, bool)> {
        let built_in = self.built_in(given.key);
        let is_news = |version: i16| match built_in {
            Some(own) if own.versions.contains(version) => {
                let overrides = !self.is_native(given.key, version);
                overrides.then_some(true)
            }
            _ => Some(false),
        };
        let mut ranges: Vec<(i16, i16, bool)> = Vec::new();
        let highest = built_in.map_or(-1, |own| own.versions.highest());
        let mut add = |low: i16, high: i16, overrides: bool| match ranges.last_mut() {
            Some(last) if last.1.checked_add(1) == Some(low) && last.2 == overrides => last.1 = high,
            _ => ranges.push((low, high, overrides)),
        };
        let (low, high) = (given.versions.lowest(), given.versions.highest());
        for version in low..=high.min(highest) {
            if let Some(overrides) = is_news(version) {
                add(version, version, overrides);
            }
        }
        let above = low.max(highest.saturating_add(1));
        if above <= high {
            add(above, high, false);
        }
        ranges
    }
}

//! User-supplied schemas from files or a Kafka jar, and what they add to the built-in ones.
//!
//! If a supplied layout is identical to a built-in one, the typed decoder is still used. Otherwise
//! the record is decoded by its schema, and encoded again in the newest built-in layout of its
//! type, so that later modules see only one format. A type that is not built in does not affect the
//! image.

use super::validate::MAX_SCHEMA_BYTES;
use super::{RecordSchema, SchemaFile, Schemas, load};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::sort::sort_by_key;
use crate::base::text::reject_utf16;
use crate::source::{ArchiveCache, ArchiveOptions, Outlined, RetainDecision, Storage};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The maximum number of files in a schema directory.
const MAX_FILES: usize = 4096;

/// The directory of kafka-metadata-VERSION.jar with the record schemas.
const JAR_SCHEMA_DIR: &str = "common/metadata";

/// The decompression limit for a small jar, in bytes.
const JAR_DECOMPRESSION_BUDGET: u64 = 64 << 20;

/// The result of loading user-supplied schemas.
#[derive(Clone, Debug)]
pub struct SuppliedSchemas {
    /// The user-supplied and built-in schemas together.
    pub schemas: Arc<Schemas>,
    /// Files that contain no metadata record schema.
    pub skipped: Vec<SkippedFile>,
}

/// A file that contains no metadata record schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkippedFile {
    /// The file, on disk or in a jar.
    pub path: PathBuf,
    /// A description of what it is instead.
    pub reason: String,
}

impl SuppliedSchemas {
    /// Reads schemas of metadata records in the format of Kafka's message generator, from one file,
    /// the `.json` files of a directory, those in `kafka-metadata-VERSION.jar`, or in that jar of
    /// an installation. Other files are skipped.
    ///
    /// # Errors
    /// On an I/O error, an invalid schema or a duplicate apiKey, or if no schema is found.
    pub fn load(path: &Path) -> Result<Self> {
        let jar = find_metadata_jar(path);
        let path = jar.as_deref().unwrap_or(path);
        let options = ArchiveOptions {
            mmap: false,
            initial_memory_budget: JAR_DECOMPRESSION_BUDGET,
            max_unpacked_bytes: JAR_DECOMPRESSION_BUDGET,
            keep_member_policy: retain_if_json,
            inner_member_test: |_, _| false,
            segment_outliner: |_, _| Outlined::Refused,
            batch_framer: |_| None,
        };
        let files = Storage::for_path(path, &ArchiveCache::default(), options)?;
        let in_jar = path.join(JAR_SCHEMA_DIR);
        let path = if files.archive().is_some() && files.is_dir(&in_jar) { &in_jar } else { path };
        let is_dir = files.is_dir(path);
        let paths = if is_dir { list_files(&files, path)? } else { vec![path.to_owned()] };
        let mut records: Vec<(Arc<RecordSchema>, PathBuf)> = Vec::new();
        let mut skipped = Vec::new();
        for file in paths {
            if !is_json(&file) && is_dir {
                skipped.push(SkippedFile { path: file, reason: "no .json file".to_owned() });
                continue;
            }
            let found = match load(&read_schema_text(&files, &file)?) {
                Ok(SchemaFile::Records(found)) => found,
                Ok(SchemaFile::NotASchema(reason)) => {
                    skipped.push(SkippedFile { path: file, reason });
                    continue;
                }
                Err(error) => return Err(error.with_location(Location::file(file))),
            };
            for record in found {
                if let Some((other, other_file)) =
                    records.iter().find(|(r, _)| r.type_id == record.type_id)
                {
                    let message = format!(
                        "{} has apiKey {}, and so has {} in {}",
                        record.name(),
                        record.type_id,
                        other.name(),
                        other_file.display()
                    );
                    return Err(schema_error(&file, message));
                }
                records.push((record, file.clone()));
            }
        }
        if records.is_empty() {
            let mut message = "found no metadata record schema here".to_owned();
            if let [only] = skipped.as_slice() {
                message += &format!(", but {}", only.reason);
            }
            return Err(schema_error(path, message));
        }
        let records = records.into_iter().map(|(record, _)| record).collect();
        Ok(Self { schemas: Arc::new(Schemas::builtin().with_supplied(records)), skipped })
    }
}

fn schema_error(path: &Path, message: impl Into<String>) -> Error {
    Error::new(ErrorKind::InvalidSchema(message.into()), Location::file(path))
}

fn is_json(file: &Path) -> bool {
    file.extension().is_some_and(|e| e.eq_ignore_ascii_case("json"))
}

/// Decides whether to keep a file from a stream. A standalone file has an empty name.
fn retain_if_json(file: &Path, _: &[u8]) -> RetainDecision {
    if is_json(file) || file == Path::new("") {
        RetainDecision::Retain
    } else {
        RetainDecision::Unrelated
    }
}

/// The jar with the schemas in an installation of Kafka, or in its `libs`.
fn find_metadata_jar(dir: &Path) -> Option<PathBuf> {
    let newest_jar = |dir: &Path| {
        let paths = Storage::Disk.list(dir).into_iter().flatten();
        let version = |path: &Path| {
            let name = path.file_name()?.to_str()?;
            let version = name.strip_circumfix("kafka-metadata-", ".jar")?;
            let other =
                ["-sources", "-javadoc", "-test"].iter().any(|kind| version.ends_with(kind));
            (!other).then(|| {
                version.split(['.', '-']).map_while(|part| part.parse().ok()).collect::<Vec<u32>>()
            })
        };
        paths.filter_map(|path| Some((version(&path)?, path))).max().map(|(_, path)| path)
    };
    newest_jar(dir).or_else(|| newest_jar(&dir.join("libs")))
}

/// The regular files of a directory, by name.
fn list_files(files: &Storage, dir: &Path) -> Result<Vec<PathBuf>> {
    let mut paths = files.list(dir).map_err(|e| Error::io(e, dir))?;
    paths.retain(|path| files.is_file(path));
    if paths.len() > MAX_FILES {
        let message = format!("more than {MAX_FILES} files are in this directory");
        return Err(schema_error(dir, message));
    }
    paths.sort();
    Ok(paths)
}

fn read_schema_text(files: &Storage, path: &Path) -> Result<String> {
    // Read one byte past the limit, so that an oversized file is detected.
    let limit = u64::try_from(MAX_SCHEMA_BYTES).unwrap_or(u64::MAX).saturating_add(1);
    let (bytes, _) = files.head_and_size(path, limit).map_err(|e| Error::io(e, path))?;
    reject_utf16(&bytes).map_err(|e| Error::io(e, path))?;
    let text = String::from_utf8(bytes).map_err(|_| schema_error(path, "the file is not UTF-8"))?;
    Ok(text.trim_prefix('\u{feff}').to_owned())
}

impl Schemas {
    /// Returns these schemas plus the `supplied` metadata schemas, which take precedence. Keeps one
    /// per apiKey.
    pub fn with_supplied(&self, mut supplied: Vec<Arc<RecordSchema>>) -> Self {
        sort_by_key(&mut supplied, |record| record.type_id);
        supplied.dedup_by_key(|record| record.type_id);
        let mut overridden_versions = Vec::new();
        for record in &supplied {
            let Some(builtin) = self.builtin_metadata(record.type_id) else {
                continue;
            };
            let shared_versions = builtin.versions.intersect(&record.versions);
            // A built-in record has few versions, so this range is small.
            let versions =
                (shared_versions.lowest()..=shared_versions.highest()).filter(|&version| {
                    record.name() != builtin.name()
                        || !record.layout.decodes_like(&builtin.layout, version)
                });
            overridden_versions.extend(versions.map(|version| (record.type_id, version)));
        }
        Self { supplied, overridden_versions, ..self.clone() }
    }

    /// Returns the version ranges of `supplied` that the built-in schemas lack or decode
    /// differently, as `(low, high, overrides)`. `overrides` is true in the second case.
    pub fn added_or_overridden_versions(&self, supplied: &RecordSchema) -> Vec<(i16, i16, bool)> {
        let built_in = self.builtin_metadata(supplied.type_id);
        let mut ranges: Vec<(i16, i16, bool)> = Vec::new();
        let highest = built_in.map_or(-1, |builtin| builtin.versions.highest());
        let mut add = |low: i16, high: i16, overrides: bool| match ranges.last_mut() {
            Some(last) if last.1.checked_add(1) == Some(low) && last.2 == overrides => {
                last.1 = high
            }
            _ => ranges.push((low, high, overrides)),
        };
        let low = supplied.versions.lowest();
        let high = supplied.versions.highest();
        for version in low..=high.min(highest) {
            if !self.uses_builtin_layout(supplied.type_id, version) {
                add(
                    version,
                    version,
                    built_in.is_some_and(|builtin| builtin.versions.contains(version)),
                );
            }
        }
        let above = low.max(highest.saturating_add(1));
        if above <= high {
            add(above, high, false);
        }
        ranges
    }
}

//! Looks through the members of an archive without keeping any, to learn whether it matters.
//!
//! This is for an archive inside another one, and for a file whose name does not say that it is an
//! archive. Nothing deeper is opened, and every byte is charged to a budget.

use super::compressed::{Compression, Decompressor};
use super::tar::{TarEntryKind, TarReader, count_bytes};
use super::{
    Archive, ArchiveFormat, INITIAL_PROBE_BUDGET, MemberData, SNIFF_BYTES, decompressed_name,
    is_tar, zip,
};
use crate::source::{BUDGET_PER_INPUT_BYTE, FileVersion, MemoryBudget, Storage, read_or_map};
use flate2::bufread::DeflateDecoder;
use std::collections::BTreeMap;
use std::io::{BufReader, Read};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// A zip lists its members at its end, so one that comes from a stream has to be held in memory.
const MAX_STREAMED_ZIP_BYTES: u64 = 32 << 20;

/// Decides from its path and its first 4 KiB whether a member is of interest.
pub(crate) type MemberTest = fn(&Path, &[u8]) -> bool;

/// What a file turned out to hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Survey {
    /// It does not begin like a tar, zip, gzip or zstd, or it is a jar, or it cannot be read.
    NotOpened,
    /// A member is of interest.
    Relevant,
    /// All members were seen, and none is of interest.
    Unrelated,
    /// It is packed in a way that cannot be opened: with xz, for example, or twice.
    Opaque,
    /// It is empty, truncated, encrypted or over a limit, and no member so far is of interest.
    /// Directories and empty files do not count, since they are all that a blank volume has.
    Incomplete,
}

impl Storage {
    /// Surveys a regular file. The result is cached, so `test` must always be the same.
    pub(crate) fn survey(&self, path: &Path, test: MemberTest) -> Survey {
        match self.archive() {
            Some(archive) => archive.survey_member(path, test),
            None => survey_file(path, test),
        }
    }
}

fn survey_file(path: &Path, test: MemberTest) -> Survey {
    /// One command searches a folder several times.
    static KNOWN: Mutex<BTreeMap<PathBuf, (FileVersion, Survey)>> = Mutex::new(BTreeMap::new());
    if is_jar(path) {
        return Survey::NotOpened;
    }
    let (head, _) = Storage::Disk.head_and_size(path, SNIFF_BYTES as u64).unwrap_or_default();
    if !is_packed(&head) {
        return Survey::NotOpened;
    }
    if is_unsupported_format(&head) {
        return Survey::Opaque;
    }

    let Some(version) = Storage::Disk.version(path) else { return Survey::NotOpened };
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((known_version, survey)) = known.get(path)
        && *known_version == version
    {
        return *survey;
    }

    // Not every file system can map a file.
    let Ok(bytes) = read_or_map(path, true).or_else(|_| read_or_map(path, false)) else {
        return Survey::Incomplete;
    };
    let budget = MemoryBudget::new(INITIAL_PROBE_BUDGET);
    budget.add((bytes.len() as u64).saturating_mul(BUDGET_PER_INPUT_BYTE));
    let survey = Surveyor { name: path, test, budget: &budget }.survey_bytes(&bytes);
    known.insert(path.to_owned(), (version, survey));
    survey
}

impl Archive {
    fn survey_member(&self, path: &Path, test: MemberTest) -> Survey {
        let Some(member) = self.member(path) else { return Survey::NotOpened };
        let surveyor = Surveyor { name: path, test, budget: &self.survey_budget };
        *member.survey.get_or_init(|| match &member.data {
            MemberData::Discarded(survey) => *survey,
            MemberData::Deferred(deferred) if deferred.data_location.is_deflated => {
                surveyor.survey_stream(&mut DeflateDecoder::new(deferred.stored()))
            }
            MemberData::Deferred(deferred) => surveyor.survey_bytes(deferred.stored()),
            MemberData::Plain { buffer, range, .. } => {
                surveyor.survey_bytes(buffer.get(range.clone()).unwrap_or_default())
            }
            MemberData::Pooled(segment) => surveyor.survey_bytes(&segment.bytes()),
            _ => Survey::NotOpened,
        })
    }
}

pub(super) struct Surveyor<'a> {
    /// The file that is surveyed.
    pub(super) name: &'a Path,
    pub(super) test: MemberTest,
    /// The bytes that may still be read or unpacked.
    pub(super) budget: &'a MemoryBudget,
}

impl Surveyor<'_> {
    fn survey_bytes(&self, mut bytes: &[u8]) -> Survey {
        if ArchiveFormat::is_zip(bytes) && !is_jar(self.name) {
            return self.survey_zip(bytes);
        }
        self.survey_stream(&mut bytes)
    }

    pub(super) fn survey_stream(&self, input: &mut dyn Read) -> Survey {
        if is_jar(self.name) {
            return Survey::NotOpened;
        }
        let head = read_head(input);
        let mut input = head.as_slice().chain(input);

        if is_tar(&head) {
            self.charged(&mut input, |input| self.survey_tar(input))
        } else if ArchiveFormat::is_zip(&head) {
            self.charged(&mut input, |input| self.survey_streamed_zip(input))
        } else if let Some(compression) = Compression::detect(&head) {
            self.charged(&mut input, |input| {
                let mut content = Decompressor::new(compression, BufReader::new(input), u64::MAX);
                self.charged(&mut content, |content| self.survey_decompressed(content))
            })
        } else if is_unsupported_format(&head) {
            Survey::Opaque
        } else {
            Survey::NotOpened
        }
    }

    /// Runs `survey` on an input that ends where the budget does, and pays for what it has read.
    fn charged(
        &self,
        input: &mut dyn Read,
        survey: impl FnOnce(&mut dyn Read) -> Survey,
    ) -> Survey {
        let allowed = self.budget.remaining();
        let mut limited = input.take(allowed);
        let result = survey(&mut limited);

        let used = allowed.saturating_sub(limited.limit());
        self.budget.try_take(used.min(self.budget.remaining()));
        result
    }

    fn survey_decompressed(&self, content: &mut dyn Read) -> Survey {
        let head = read_head(content);
        if is_tar(&head) {
            self.survey_tar(&mut head.as_slice().chain(content))
        } else if head.is_empty() {
            Survey::Incomplete
        } else if is_packed(&head) && !is_jar(&decompressed_name(self.name)) {
            Survey::Opaque
        } else if (self.test)(&decompressed_name(self.name), &head) {
            Survey::Relevant
        } else {
            Survey::Unrelated
        }
    }

    fn survey_tar(&self, input: &mut dyn Read) -> Survey {
        let mut tar = TarReader::new(count_bytes(BufReader::new(input)), u64::MAX);
        let mut is_empty = true;
        while let Some(entry) = tar.next() {
            let is_file = matches!(entry.kind, TarEntryKind::File);
            let head = if is_file { read_head(&mut tar) } else { Vec::new() };
            is_empty &= head.is_empty();
            if (self.test)(&entry.name, &head) {
                return Survey::Relevant;
            }
        }

        let is_damaged = !tar.finish().is_empty();
        if is_damaged || is_empty { Survey::Incomplete } else { Survey::Unrelated }
    }

    fn survey_streamed_zip(&self, input: &mut dyn Read) -> Survey {
        let mut bytes = Vec::new();
        match input.take(MAX_STREAMED_ZIP_BYTES).read_to_end(&mut bytes) {
            Ok(length) if (length as u64) < MAX_STREAMED_ZIP_BYTES => self.survey_zip(&bytes),
            _ => Survey::Incomplete,
        }
    }

    fn survey_zip(&self, bytes: &[u8]) -> Survey {
        let mut survey = Survey::Unrelated;
        let mut is_empty = true;
        let listed = zip::for_each_entry(bytes, &mut |entry| {
            // Members may overlap, so the size of the zip does not bound the work.
            let stored_bytes = entry.data.as_ref().map_or(0, |data| data.range.len());
            let cost = SNIFF_BYTES.saturating_add(stored_bytes).saturating_add(entry.name.len());
            if !self.budget.try_take(cost as u64) {
                survey = Survey::Incomplete;
                return false;
            }

            let mut head = Vec::new();
            if let Ok(data) = &entry.data {
                head = data.head(bytes, SNIFF_BYTES);
            } else if !entry.is_link {
                survey = Survey::Incomplete;
            }
            is_empty &= head.is_empty();
            if (self.test)(Path::new(&entry.name), &head) {
                is_empty = false;
                survey = Survey::Relevant;
            }
            survey != Survey::Relevant
        });
        if listed.is_err() || is_empty { Survey::Incomplete } else { survey }
    }
}

/// Whether these first bytes are those of an archive or a compressed file, in any format.
pub(crate) fn is_packed(head: &[u8]) -> bool {
    Compression::detect(head).is_some()
        || ArchiveFormat::detect(head).is_some()
        || is_unsupported_format(head)
}

/// xz, bzip2, 7z, RAR or lz4.
fn is_unsupported_format(head: &[u8]) -> bool {
    let signatures: [&[u8]; 4] =
        [b"\xfd7zXZ\0", b"7z\xbc\xaf\x27\x1c", b"Rar!\x1a\x07", b"\x04\x22\x4d\x18"];
    // Text can begin with "BZh" too, so the signature of the first block decides.
    let is_bzip2 = head.starts_with(b"BZh") && head.get(4..10) == Some(b"1AY&SY");
    is_bzip2 || signatures.iter().any(|signature| head.starts_with(signature))
}

fn read_head(input: &mut dyn Read) -> Vec<u8> {
    let mut head = Vec::new();
    // What came before an error is still worth a look.
    let _ = input.take(SNIFF_BYTES as u64).read_to_end(&mut head);
    head
}

/// An installation has a hundred of them, with thousands of members each.
fn is_jar(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("jar"))
}

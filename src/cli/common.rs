//! Flags that every command takes.

use super::copies;
use super::incomplete::Warnings;
use super::outcome::describe_denied;
use super::when::{When, when};
use crate::error::{Error, ErrorKind, Place, Result};
use crate::image::State;
use crate::log::{Base, Log, Moment, Options, Trust};
use crate::problem::Defects;
use crate::schema::{Given, Schemas, Skipped};
use crate::source::{Archives, Opening};
use crate::text::{Rfc3339, shell_word};
use crate::tree::Secrets;
use clap::{Args, ValueEnum};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError};

/// The flag of commands that show one state.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct At {
    /// Show the state at this offset or time, or at last-healthy
    ///
    /// A time is RFC 3339 (2026-01-01T14:00:00Z) or a date, and UTC by default. `yesterday 14:00`, `14:00` and `-2h`
    /// are relative to the last record.
    #[arg(long, value_name = "OFFSET|TIME", value_parser = when, allow_hyphen_values = true)]
    pub(crate) at: Option<When>,
}

/// Options that every command takes.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Options of all commands")]
pub(crate) struct Common {
    /// Show passwords, SCRAM keys and other secrets instead of [redacted]
    #[arg(long, global = true)]
    pub(crate) reveal: bool,

    /// Print no results, only errors; the exit status is the answer
    #[arg(long, short, global = true)]
    pub(crate) quiet: bool,

    /// Exit with status 2 when any data is damaged or unknown
    #[arg(long, global = true)]
    pub(crate) strict: bool,

    /// Also apply records that fail their checksum or follow damaged data
    #[arg(long, global = true, conflicts_with = "as_kafka")]
    pub(crate) untrusted: bool,

    /// Show the state that Kafka would have after a restart
    ///
    /// Kafka truncates the log at its first bad batch, deletes all later segments, and loads the newest snapshot,
    /// finished or not.
    #[arg(long, global = true)]
    pub(crate) as_kafka: bool,

    /// Load the record schemas of a newer or patched Kafka
    ///
    /// PATH is its kafka-metadata-VERSION.jar, the directory where it is installed, or one with .json files.
    #[arg(long, global = true, value_name = "PATH", value_hint = clap::ValueHint::AnyPath)]
    pub(crate) schema: Option<PathBuf>,

    /// Decode unknown record versions with the newest known layout, if it fits exactly
    #[arg(long, global = true)]
    pub(crate) assume_compatible: bool,

    /// Do not memory-map files: slower, but safe if they are truncated while being read
    #[arg(long, global = true)]
    pub(crate) no_mmap: bool,

    /// Size limit for one decompressed batch
    #[arg(long, global = true, value_name = "SIZE", default_value = "32M", value_parser = size)]
    pub(crate) max_batch: u64,

    /// When to use colors; auto: on a terminal, unless NO_COLOR is set
    #[arg(long, global = true, value_name = "WHEN", default_value = "auto")]
    pub(crate) color: ColorWhen,

    /// Do not send long output through $PAGER
    #[arg(long, global = true)]
    pub(crate) no_pager: bool,

    /// The resolved `--at`; None for the end of the log.
    #[arg(skip)]
    pub(crate) at: Option<Moment>,

    /// Whether the process ends after this command. At a prompt it does not.
    #[arg(skip)]
    pub(crate) is_last: bool,

    /// Set by Ctrl-C while a command runs at the prompt.
    #[arg(skip)]
    pub(crate) stop: Arc<AtomicBool>,

    /// Set when results are being discarded: with --quiet, or after the reader closed the pipe.
    #[arg(skip)]
    pub(crate) is_unread: Arc<AtomicBool>,

    /// The schemas loaded from `--schema`.
    #[arg(skip)]
    schemas: Option<Arc<Schemas>>,

    /// The archives that were opened already.
    #[arg(skip)]
    archives: Archives,

    /// Warnings about incomplete states.
    #[arg(skip)]
    pub(crate) warnings: Warnings,

    /// The copy chosen for each path that has several.
    #[arg(skip)]
    chosen: Chosen,

    /// Notes for stderr, and whether each has been printed.
    #[arg(skip)]
    notes: Arc<Mutex<Vec<(String, bool)>>>,
}

type Chosen = Arc<Mutex<BTreeMap<PathBuf, PathBuf>>>;

/// The skipped files, in one line.
fn skipped_words(skipped: &[Skipped]) -> Option<String> {
    const NAMED: usize = 5;
    let name = |skipped: &Skipped| {
        let name = skipped.path.file_name().unwrap_or_default().to_string_lossy();
        format!("{name} ({})", skipped.what)
    };
    let mut words: Vec<_> = skipped.iter().take(NAMED).map(name).collect();
    let more = skipped.len().saturating_sub(NAMED);
    if more > 0 {
        words.push(format!("{more} more"));
    }
    (!words.is_empty()).then(|| format!("skipped {}", words.join(", ")))
}

/// When colors are used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum ColorWhen {
    #[default]
    Auto,
    Always,
    Never,
}

impl Common {
    pub(crate) fn options(&self) -> Options {
        let usual = Options::default();
        Options {
            opening: Opening { map: !self.no_mmap },
            archives: self.archives.clone(),
            max_batch: self.max_batch,
            max_expanded: if self.max_batch > usual.max_batch {
                self.max_batch.saturating_mul(8)
            } else {
                usual.max_expanded
            },
            at: self.at,
            base: usual.base,
            trust: self.trust(),
            schemas: self.schemas.clone(),
            assume_compatible: self.assume_compatible,
            follow: false,
            overlay: None,
        }
    }

    fn trust(&self) -> Trust {
        match (self.untrusted, self.as_kafka) {
            (true, _) => Trust::Untrusted,
            (false, true) => Trust::AsKafka,
            (false, false) => Trust::Checked,
        }
    }

    /// Loads `--schema`. Must be called before any log is opened.
    pub(crate) fn load(&mut self) -> Result<()> {
        let Some(path) = &self.schema else {
            return Ok(());
        };
        let given = Given::read(path)?;
        self.schemas = Some(given.schemas);
        if let Some(words) = skipped_words(&given.skipped) {
            self.note(format!("--schema: {words}"));
        }
        Ok(())
    }

    pub(crate) fn schemas(&self) -> &Schemas {
        self.schemas.as_deref().unwrap_or(Schemas::builtin())
    }

    /// Opens a log.
    pub(crate) fn open(&self, path: &Path) -> Result<Arc<Log>> {
        self.open_from(path, Base::Newest)
    }

    /// Opens a log. If the path has several copies that agree, opens the newest intact one.
    pub(crate) fn open_from(&self, path: &Path, base: Base) -> Result<Arc<Log>> {
        match self.open_only(path, base) {
            Err(error) if matches!(error.kind(), ErrorKind::SeveralMetadata { .. } | ErrorKind::NoMetadata) => {
                self.open_only(&self.chosen(path)?, base)
            }
            result => result,
        }
    }

    /// Resolves a path with several copies to the chosen one.
    pub(crate) fn one(&self, path: &Path) -> Result<PathBuf> {
        let found = self.options().storage(path).and_then(|files| crate::log::discover(&files, path));
        match found {
            Ok(found)
                if found.metadata_dirs.len() > 1
                    || found.metadata_dirs.is_empty() && !(found.files.is_empty() && found.archives.is_empty()) =>
            {
                self.chosen(path)
            }
            // Any error is reported when the path is opened.
            _ => Ok(path.to_owned()),
        }
    }

    /// Chooses a copy once.
    fn chosen(&self, path: &Path) -> Result<PathBuf> {
        let known = |chosen: &Chosen| chosen.lock().unwrap_or_else(PoisonError::into_inner).get(path).cloned();
        if let Some(chosen) = known(&self.chosen) {
            return Ok(chosen);
        }
        let chosen = copies::choose(&[path.to_owned()], self)?;
        let mut all = self.chosen.lock().unwrap_or_else(PoisonError::into_inner);
        all.insert(path.to_owned(), chosen.clone());
        Ok(chosen)
    }

    /// Opens a log; fails if the path has several.
    pub(crate) fn open_only(&self, path: &Path, base: Base) -> Result<Arc<Log>> {
        let options = Options { base, ..self.options() };
        let log = Log::open(path, &options)?;
        self.check_reached(&log)?;
        let closed = describe_denied(log.closed());
        for words in log.trust_words().into_iter().chain(log.deleted_files_note()).chain(closed) {
            self.note(words);
        }
        Ok(Arc::new(log))
    }

    /// An offset past the end is a mistake. A time past the end is fine: the state was still the same.
    fn check_reached(&self, log: &Log) -> Result<()> {
        let end = log.end().filter(|_| !log.segments().is_empty());
        match (self.at, end) {
            (Some(Moment::Offset(at)), Some(end)) if at >= end => {
                let words = format!("offset {at} is past the end of the log, which ends at {}", end.plus(-1));
                Err(Error::new(ErrorKind::OutOfReach(words), Place::file(log.path())))
            }
            _ => Ok(()),
        }
    }

    /// Damage in the newest snapshot, if this log was opened from an earlier one.
    pub(crate) fn damage_of_newest(&self, log: &Log) -> Result<Defects> {
        if !log.has_other_checkpoints() {
            return Ok(Defects::default());
        }
        Ok(self.open(log.path())?.defects().clone())
    }

    /// Queues a note for stderr, unless it is a duplicate.
    pub(crate) fn note(&self, words: String) {
        let mut notes = self.notes.lock().unwrap_or_else(PoisonError::into_inner);
        if notes.iter().all(|(said, _)| *said != words) {
            notes.push((words, false));
        }
    }

    /// Takes the notes that have not been printed.
    pub(crate) fn unsaid(&self) -> Vec<String> {
        let mut notes = self.notes.lock().unwrap_or_else(PoisonError::into_inner);
        let unsaid = notes.iter_mut().filter(|(_, said)| !said);
        unsaid
            .map(|(words, said)| {
                *said = true;
                words.clone()
            })
            .collect()
    }

    /// Merges in the flags of a shell command.
    pub(crate) fn with(&self, line: &Self) -> Self {
        let mut both = Self { is_last: false, ..self.clone() };
        both.reveal |= line.reveal;
        both.strict |= line.strict;
        both.assume_compatible |= line.assume_compatible;
        if line.untrusted || line.as_kafka {
            (both.untrusted, both.as_kafka) = (line.untrusted, line.as_kafka);
        }
        both
    }

    /// The same flags for another moment.
    pub(crate) fn as_of(&self, at: Option<Moment>) -> Self {
        Self { at, ..self.clone() }
    }

    /// The flags that decide how files are read, whatever the moment and the secrets.
    #[cfg(feature = "tui")]
    pub(crate) fn reading_flags(&self) -> Vec<String> {
        Self { at: None, reveal: false, ..self.clone() }.flags_behind(&[])
    }

    /// A ready-to-paste command about the same state.
    pub(crate) fn hint(&self, words: &[&str]) -> String {
        let mut words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        let mut flags = self.flags_behind(&words);
        // A path inside an archive on stdin starts with a hyphen.
        let is_option = words.iter().any(|word| word.starts_with("-/"));
        let place = if is_option { 1 } else { words.len() }.min(words.len());
        flags.extend(is_option.then(|| "--".to_owned()));
        words.splice(place..place, flags);
        let words = words.iter().map(|word| shell_word(word).into_owned());
        std::iter::once("kraftlens".to_owned()).chain(words).collect::<Vec<_>>().join(" ")
    }

    /// The flags that another command needs to see the same state, unless `words` has them already.
    pub(crate) fn flags_behind(&self, words: &[String]) -> Vec<String> {
        let says = |flag: &str| {
            let mut words = words.iter().filter_map(|word| word.strip_prefix(flag));
            words.any(|rest| rest.is_empty() || rest.starts_with('='))
        };
        let mut flags = Vec::new();
        let mut add = |flag: &str, value: Option<String>| {
            if !says(flag) {
                flags.push(flag.to_owned());
                flags.extend(value);
            }
        };
        let command = words.first().map_or("", String::as_str);
        if let Some(at) = self.at.filter(|_| super::has_moment(command)) {
            let at = match at {
                Moment::Offset(offset) => offset.to_string(),
                Moment::Time(time) => Rfc3339(time).to_string(),
            };
            add("--at", Some(at));
        }
        if self.untrusted && !says("--as-kafka") {
            add("--untrusted", None);
        }
        if self.as_kafka && !says("--untrusted") {
            add("--as-kafka", None);
        }
        if let Some(folder) = &self.schema {
            add("--schema", Some(folder.to_string_lossy().into_owned()));
        }
        if self.assume_compatible {
            add("--assume-compatible", None);
        }
        if self.max_batch != Options::default().max_batch {
            add("--max-batch", Some(self.max_batch.to_string()));
        }
        if self.reveal {
            add("--reveal", None);
        }
        flags
    }

    /// Whether both lead to the same state.
    pub(crate) fn reads_like(&self, other: &Self) -> bool {
        self.at == other.at && self.trust() == other.trust() && self.assume_compatible == other.assume_compatible
    }

    pub(crate) fn read(&self, path: &Path) -> Result<State> {
        let state = State::read(self.open(path)?);
        self.warnings.add(&state);
        Ok(state)
    }

    /// Never frees a value if the process is about to end: freeing millions of partitions is slow.
    pub(crate) fn keep<T>(&self, value: T) -> Rc<T> {
        let value = Rc::new(value);
        if self.is_last {
            std::mem::forget(Rc::clone(&value));
        }
        value
    }

    pub(crate) fn secrets(&self) -> Secrets {
        if self.reveal { Secrets::Revealed } else { Secrets::Masked }
    }
}

/// Reads a size: digits, then K, M or G, each 1024 times the one before, as `64M` or `64MiB`.
fn size(text: &str) -> std::result::Result<u64, String> {
    let digits = text.trim_end_matches(|c: char| !c.is_ascii_digit());
    let unit = text.strip_prefix(digits).unwrap_or_default();
    let factor: u64 = match unit.to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "k" | "kb" | "kib" => 1 << 10,
        "m" | "mb" | "mib" => 1 << 20,
        "g" | "gb" | "gib" => 1 << 30,
        _ => return Err(format!("{unit} is not a unit of size: use K, M or G")),
    };
    let count: u64 = digits.parse().map_err(|_| "a size is a whole number, then K, M or G, as in 64M".to_owned())?;
    match count.checked_mul(factor) {
        Some(0) => Err("the size must be greater than 0".to_owned()),
        Some(bytes) => Ok(bytes),
        None => Err("the size is too large".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::size;

    #[test]
    fn sizes_read_with_their_units() {
        for (text, bytes) in
            [("1", 1), ("64k", 65_536), ("32M", 33_554_432), ("32MiB", 33_554_432), ("2G", 2_147_483_648)]
        {
            assert_eq!(size(text), Ok(bytes), "{text}");
        }
        for text in ["", "0", "M", "12 parsecs", "-1", "1.5M", "99999999999999999999", "18446744073709551615K"] {
            assert!(size(text).is_err(), "{text}");
        }
    }
}

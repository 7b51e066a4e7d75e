//! Flags that every command takes.

use super::choose_copy;
use super::when::{When, parse_when};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::problem::Defects;
use crate::base::text::{Rfc3339, shell_quote};
use crate::cli::outcome::describe_denied;
use crate::cli::output::warnings::Warnings;
use crate::image::State;
use crate::log::{BaseSnapshot, Log, LogOptions, Moment, Trust};
use crate::query::tree::Secrets;
use crate::record::schema::{Schemas, SkippedFile, SuppliedSchemas};
use crate::source::{ArchiveCache, LoadOptions};
use clap::{Args, ValueEnum};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError};

/// The flag of commands that show one state.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct AtArg {
    /// Show the state at this offset or time, or at last-healthy
    ///
    /// A time is RFC 3339 (2026-01-01T14:00:00Z) or a date, and UTC by default. `yesterday 14:00`, `14:00` and `-2h`
    /// are relative to the last record.
    #[arg(long, value_name = "OFFSET|TIME", value_parser = parse_when, allow_hyphen_values = true)]
    pub(crate) at: Option<When>,
}

/// Options that every command takes.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Options of all commands")]
pub(crate) struct GlobalArgs {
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
    #[arg(long, global = true, value_name = "SIZE", default_value = "32M", value_parser = parse_size)]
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
    pub(crate) exits_afterwards: bool,

    /// Set by Ctrl-C while a command runs at the prompt.
    #[arg(skip)]
    pub(crate) stop: Arc<AtomicBool>,

    /// Set when results are being discarded: with --quiet, or after the reader closed the pipe.
    #[arg(skip)]
    pub(crate) is_output_discarded: Arc<AtomicBool>,

    /// The schemas loaded from `--schema`.
    #[arg(skip)]
    schemas: Option<Arc<Schemas>>,

    /// The archives that were opened already.
    #[arg(skip)]
    archives: ArchiveCache,

    /// Warnings about incomplete states.
    #[arg(skip)]
    pub(crate) warnings: Warnings,

    /// The copy chosen for each path that has several.
    #[arg(skip)]
    chosen: ChosenCopies,

    /// Notes for stderr, and whether each has been printed.
    #[arg(skip)]
    notes: Arc<Mutex<Vec<(String, bool)>>>,
}

type ChosenCopies = Arc<Mutex<BTreeMap<PathBuf, PathBuf>>>;

/// The skipped files, in one line.
fn describe_skipped(skipped: &[SkippedFile]) -> Option<String> {
    const MAX_LISTED: usize = 5;
    let name = |skipped: &SkippedFile| {
        let name = skipped.path.file_name().unwrap_or_default().to_string_lossy();
        format!("{name} ({})", skipped.reason)
    };
    let mut names: Vec<_> = skipped.iter().take(MAX_LISTED).map(name).collect();
    let more = skipped.len().saturating_sub(MAX_LISTED);
    if more > 0 {
        names.push(format!("{more} more"));
    }
    (!names.is_empty()).then(|| format!("skipped {}", names.join(", ")))
}

/// When colors are used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum ColorWhen {
    #[default]
    Auto,
    Always,
    Never,
}

impl GlobalArgs {
    pub(crate) fn options(&self) -> LogOptions {
        let defaults = LogOptions::default();
        LogOptions {
            load_options: LoadOptions { map: !self.no_mmap },
            archives: self.archives.clone(),
            max_batch: self.max_batch,
            max_expanded: if self.max_batch > defaults.max_batch {
                self.max_batch.saturating_mul(8)
            } else {
                defaults.max_expanded
            },
            at: self.at,
            base: defaults.base,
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
    pub(crate) fn load_schemas(&mut self) -> Result<()> {
        let Some(path) = &self.schema else {
            return Ok(());
        };
        let supplied = SuppliedSchemas::load(path)?;
        self.schemas = Some(supplied.schemas);
        if let Some(message) = describe_skipped(&supplied.skipped) {
            self.note(format!("--schema: {message}"));
        }
        Ok(())
    }

    pub(crate) fn schemas(&self) -> &Schemas {
        self.schemas.as_deref().unwrap_or(Schemas::builtin())
    }

    /// Opens a log.
    pub(crate) fn open(&self, path: &Path) -> Result<Arc<Log>> {
        self.open_from(path, BaseSnapshot::Newest)
    }

    /// Opens a log. If the path has several copies that agree, opens the newest intact one.
    pub(crate) fn open_from(&self, path: &Path, base: BaseSnapshot) -> Result<Arc<Log>> {
        match self.open_single(path, base) {
            Err(error) if matches!(error.kind(), ErrorKind::SeveralMetadata { .. } | ErrorKind::NoMetadata) => {
                self.open_single(&self.choose_copy(path)?, base)
            }
            result => result,
        }
    }

    /// Resolves a path with several copies to the chosen one.
    pub(crate) fn resolve_copy(&self, path: &Path) -> Result<PathBuf> {
        let found = self.options().storage(path).and_then(|files| crate::log::discover(&files, path));
        match found {
            Ok(found)
                if found.metadata_dirs.len() > 1
                    || found.metadata_dirs.is_empty() && !(found.files.is_empty() && found.archives.is_empty()) =>
            {
                self.choose_copy(path)
            }
            // Any error is reported when the path is opened.
            _ => Ok(path.to_owned()),
        }
    }

    /// Chooses a copy once.
    fn choose_copy(&self, path: &Path) -> Result<PathBuf> {
        let cached = |chosen: &ChosenCopies| chosen.lock().unwrap_or_else(PoisonError::into_inner).get(path).cloned();
        if let Some(chosen) = cached(&self.chosen) {
            return Ok(chosen);
        }
        let chosen = choose_copy::choose_copy(&[path.to_owned()], self)?;
        let mut all = self.chosen.lock().unwrap_or_else(PoisonError::into_inner);
        all.insert(path.to_owned(), chosen.clone());
        Ok(chosen)
    }

    /// Opens a log; fails if the path has several.
    pub(crate) fn open_single(&self, path: &Path, base: BaseSnapshot) -> Result<Arc<Log>> {
        let options = LogOptions { base, ..self.options() };
        let log = Log::open(path, &options)?;
        self.check_at_in_range(&log)?;
        let denied = describe_denied(log.unreadable_dirs());
        for message in log.trust_note().into_iter().chain(log.deleted_files_note()).chain(denied) {
            self.note(message);
        }
        Ok(Arc::new(log))
    }

    /// An offset past the end is a mistake. A time past the end is fine: the state was still the same.
    fn check_at_in_range(&self, log: &Log) -> Result<()> {
        let end = log.end().filter(|_| !log.segments().is_empty());
        match (self.at, end) {
            (Some(Moment::Offset(at)), Some(end)) if at >= end => {
                let message = format!("offset {at} is past the end of the log, which ends at {}", end.plus(-1));
                Err(Error::new(ErrorKind::MomentUnavailable(message), Location::file(log.path())))
            }
            _ => Ok(()),
        }
    }

    /// Damage in the newest snapshot, if this log was opened from an earlier one.
    pub(crate) fn newest_snapshot_damage(&self, log: &Log) -> Result<Defects> {
        if !log.has_other_snapshots() {
            return Ok(Defects::default());
        }
        Ok(self.open(log.path())?.defects().clone())
    }

    /// Queues a note for stderr, unless it is a duplicate.
    pub(crate) fn note(&self, message: String) {
        let mut notes = self.notes.lock().unwrap_or_else(PoisonError::into_inner);
        if notes.iter().all(|(is_printed, _)| *is_printed != message) {
            notes.push((message, false));
        }
    }

    /// Takes the notes that have not been printed.
    pub(crate) fn take_notes(&self) -> Vec<String> {
        let mut notes = self.notes.lock().unwrap_or_else(PoisonError::into_inner);
        let pending = notes.iter_mut().filter(|(_, is_printed)| !is_printed);
        pending
            .map(|(message, is_printed)| {
                *is_printed = true;
                message.clone()
            })
            .collect()
    }

    /// Merges in the flags of a shell command.
    pub(crate) fn merge(&self, line: &Self) -> Self {
        let mut merged = Self { exits_afterwards: false, ..self.clone() };
        merged.reveal |= line.reveal;
        merged.strict |= line.strict;
        merged.assume_compatible |= line.assume_compatible;
        if line.untrusted || line.as_kafka {
            (merged.untrusted, merged.as_kafka) = (line.untrusted, line.as_kafka);
        }
        merged
    }

    /// The same flags for another moment.
    pub(crate) fn with_moment(&self, at: Option<Moment>) -> Self {
        Self { at, ..self.clone() }
    }

    /// The flags that decide how files are read, whatever the moment and the secrets.
    #[cfg(feature = "tui")]
    pub(crate) fn reading_flags(&self) -> Vec<String> {
        Self { at: None, reveal: false, ..self.clone() }.inherited_flags(&[])
    }

    /// A ready-to-paste command about the same state.
    pub(crate) fn command_line(&self, tokens: &[&str]) -> String {
        let mut tokens: Vec<String> = tokens.iter().map(|token| (*token).to_owned()).collect();
        let mut flags = self.inherited_flags(&tokens);
        // A path inside an archive on stdin starts with a hyphen.
        let is_option = tokens.iter().any(|token| token.starts_with("-/"));
        let index = if is_option { 1 } else { tokens.len() }.min(tokens.len());
        flags.extend(is_option.then(|| "--".to_owned()));
        tokens.splice(index..index, flags);
        let tokens = tokens.iter().map(|token| shell_quote(token).into_owned());
        std::iter::once("kraftlens".to_owned()).chain(tokens).collect::<Vec<_>>().join(" ")
    }

    /// The flags that another command needs to see the same state, unless `words` has them already.
    pub(crate) fn inherited_flags(&self, tokens: &[String]) -> Vec<String> {
        let has_flag = |flag: &str| {
            let mut tokens = tokens.iter().filter_map(|token| token.strip_prefix(flag));
            tokens.any(|rest| rest.is_empty() || rest.starts_with('='))
        };
        let mut flags = Vec::new();
        let mut add = |flag: &str, value: Option<String>| {
            if !has_flag(flag) {
                flags.push(flag.to_owned());
                flags.extend(value);
            }
        };
        let command = tokens.first().map_or("", String::as_str);
        if let Some(at) = self.at.filter(|_| crate::cli::takes_at(command)) {
            let at = match at {
                Moment::Offset(offset) => offset.to_string(),
                Moment::Time(time) => Rfc3339(time).to_string(),
            };
            add("--at", Some(at));
        }
        if self.untrusted && !has_flag("--as-kafka") {
            add("--untrusted", None);
        }
        if self.as_kafka && !has_flag("--untrusted") {
            add("--as-kafka", None);
        }
        if let Some(dir) = &self.schema {
            add("--schema", Some(dir.to_string_lossy().into_owned()));
        }
        if self.assume_compatible {
            add("--assume-compatible", None);
        }
        if self.max_batch != LogOptions::default().max_batch {
            add("--max-batch", Some(self.max_batch.to_string()));
        }
        if self.reveal {
            add("--reveal", None);
        }
        flags
    }

    /// Whether both lead to the same state.
    pub(crate) fn reads_same_state(&self, other: &Self) -> bool {
        self.at == other.at && self.trust() == other.trust() && self.assume_compatible == other.assume_compatible
    }

    pub(crate) fn read(&self, path: &Path) -> Result<State> {
        let state = State::read(self.open(path)?);
        self.warnings.add(&state);
        Ok(state)
    }

    /// Never frees a value if the process is about to end: freeing millions of partitions is slow.
    pub(crate) fn leak_on_exit<T>(&self, value: T) -> Rc<T> {
        let value = Rc::new(value);
        if self.exits_afterwards {
            std::mem::forget(Rc::clone(&value));
        }
        value
    }

    pub(crate) fn secrets(&self) -> Secrets {
        if self.reveal { Secrets::Revealed } else { Secrets::Masked }
    }
}

/// Reads a size: digits, then K, M or G, each 1024 times the one before, as `64M` or `64MiB`.
fn parse_size(text: &str) -> std::result::Result<u64, String> {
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
    use super::parse_size;

    #[test]
    fn sizes_parse_with_units() {
        for (text, bytes) in
            [("1", 1), ("64k", 65_536), ("32M", 33_554_432), ("32MiB", 33_554_432), ("2G", 2_147_483_648)]
        {
            assert_eq!(parse_size(text), Ok(bytes), "{text}");
        }
        for text in ["", "0", "M", "12 parsecs", "-1", "1.5M", "99999999999999999999", "18446744073709551615K"] {
            assert!(parse_size(text).is_err(), "{text}");
        }
    }
}

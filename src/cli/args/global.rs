//! Flags that every command takes.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::error::Result;
use crate::base::ids::Timestamp;
use crate::base::messages::MessageQueue;
use crate::base::problem::Command;
use crate::base::text::{HumanTime, Rfc3339, TimeZone, join_and};
use crate::cli::accepts_flag;
use crate::cli::output::console::{ColorWhen, Console};
use crate::cli::output::progress::ReadingBar;
use crate::evidence::CopyCache;
use crate::image::Needs;
use crate::log::{
    CopySeries, FileGroups, LogOptions, Moment, MomentRange, ReadDepth, ScanCache,
    ServerProperties, SystemProbe, TrustMode, file_name,
};
use crate::query::tree::Secrets;
use crate::record::schema::{Schemas, SuppliedSchemas};
use crate::source::ArchiveCache;
use clap::Args;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

/// Options that every command takes.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Options for all commands")]
pub(crate) struct GlobalArgs {
    /// Show passwords, SCRAM keys and other secrets instead of [redacted]
    #[arg(long, global = true)]
    pub(crate) reveal: bool,

    /// Print no results, only errors; the exit status is the answer
    #[arg(long, short, global = true)]
    pub(crate) quiet: bool,

    /// A node's server.properties, or a directory of them (repeatable)
    ///
    /// It supplies the static configs, which are not in the log. A file beside the log directory
    /// is found without this option.
    #[arg(long = "server-properties", global = true, value_name = "PATH")]
    pub(crate) properties_paths: Vec<PathBuf>,

    /// Exit with status 2 when any data is damaged or unknown
    #[arg(long, global = true)]
    pub(crate) strict: bool,

    /// Also apply records that fail their checksum or follow damaged data
    #[arg(long, global = true, conflicts_with = "as_kafka")]
    pub(crate) include_damaged: bool,

    /// Show the state that Kafka would have after a restart
    ///
    /// Kafka truncates the log at its first bad batch, deletes all later segments, and loads the
    /// newest snapshot, finished or not.
    #[arg(long, global = true)]
    pub(crate) as_kafka: bool,

    /// Read every batch of every partition, to find damage inside segments
    #[arg(long, global = true)]
    pub(crate) deep: bool,

    /// Load the record schemas of a newer or patched Kafka
    ///
    /// PATH is its kafka-metadata-VERSION.jar, the directory where it is installed, or one with
    /// .json files.
    #[arg(long, global = true, value_name = "PATH", value_hint = clap::ValueHint::AnyPath)]
    pub(crate) schema: Option<PathBuf>,

    /// Decode unknown record versions with the newest known layout, if it fits exactly
    #[arg(long, global = true)]
    pub(crate) assume_compatible: bool,

    /// Do not memory-map files: slower, but safe if they are truncated while being read
    #[arg(long, global = true)]
    pub(crate) no_mmap: bool,

    /// Size limit for one decompressed batch
    #[arg(
        long,
        global = true,
        value_name = "SIZE",
        default_value = "32M",
        value_parser = parse_size
    )]
    pub(crate) max_batch: u64,

    /// Size limit for an archive that expands more than 500-fold
    #[arg(long, global = true, value_name = "SIZE", default_value = "32G")]
    #[arg(value_parser = parse_size)]
    pub(crate) max_unpacked: u64,

    /// Show and read times in this zone: Europe/Berlin, +05:30 or local. JSON and CSV keep UTC
    #[arg(long, global = true, value_name = "ZONE", allow_hyphen_values = true)]
    pub(crate) time_zone: Option<TimeZone>,

    /// When to use colors. By default, a terminal gets them unless NO_COLOR is set
    #[arg(long, global = true, value_name = "WHEN", default_value = "auto")]
    pub(crate) color: ColorWhen,

    /// Do not send long output through $PAGER
    #[arg(long, global = true)]
    pub(crate) no_pager: bool,

    /// The resolved `--at`; None for the end of the log.
    #[arg(skip)]
    pub(crate) at: Option<Moment>,

    /// The value of `--max-age`.
    #[arg(skip)]
    pub(crate) max_age_ms: Option<i64>,

    /// The files of `--server-properties`, one for each node.
    #[arg(skip)]
    pub(crate) server_properties: Vec<ServerProperties>,

    /// Whether the process ends after this command. At a prompt it does not.
    #[arg(skip)]
    pub(crate) exits_after_command: bool,

    /// Set by Ctrl-C while a command runs at the prompt.
    #[arg(skip)]
    pub(crate) interrupted: Arc<AtomicBool>,

    /// Set when results are being discarded: with --quiet, or after the reader closed the pipe.
    #[arg(skip)]
    pub(crate) is_output_discarded: Arc<AtomicBool>,

    /// Set when the answer depends on files that contradict each other.
    #[arg(skip)]
    pub(crate) is_answer_in_doubt: Arc<AtomicBool>,
    /// Whether the command is a check, which must not pass on a part of its input.
    #[arg(skip)]
    pub(crate) exits_with_verdict: bool,

    /// Which loose files are read together.
    #[arg(skip)]
    pub(crate) file_groups: Arc<FileGroups>,

    /// The inputs, if there are several. In a question about one log, the first stands for all.
    #[arg(skip)]
    pub(crate) several_inputs: Vec<PathBuf>,

    /// Whether the command takes records as they are, and builds no state from them.
    #[arg(skip)]
    pub(crate) needs_no_state: bool,

    /// Whether the output has files and byte positions, which differ between copies.
    #[arg(skip)]
    pub(crate) shows_positions: bool,

    /// What the command must know of a state before the oldest snapshot.
    #[arg(skip)]
    pub(super) needs: Needs,

    /// The schemas loaded from `--schema`.
    #[arg(skip)]
    schemas: Option<Arc<Schemas>>,

    /// The archives that were opened already.
    #[arg(skip)]
    archives: ArchiveCache,

    /// The large files that were scanned already.
    #[arg(skip)]
    scans: ScanCache,

    /// Warnings about incomplete states.
    #[arg(skip)]
    pub(crate) warnings: MessageQueue,

    /// The copies that were found and chosen already.
    #[arg(skip)]
    pub(super) copies: Arc<CopyCache>,

    /// The older copies that a log reaches into.
    #[arg(skip)]
    pub(super) series: Option<Arc<dyn CopySeries>>,

    /// The part of a series that the command needs.
    #[arg(skip)]
    pub(super) period: MomentRange,

    /// Notes for stderr.
    #[arg(skip)]
    pub(super) notes: MessageQueue,

    /// What a relative `--at` came to. It is apart from the other notes so that it can be dropped.
    #[arg(skip)]
    requested_time_note: MessageQueue,
}

impl GlobalArgs {
    pub(crate) fn log_options(&self) -> LogOptions {
        let defaults = LogOptions::default();
        LogOptions {
            mmap: !self.no_mmap,
            archives: self.archives.clone(),
            scans: self.scans.clone(),
            file_groups: Arc::clone(&self.file_groups),
            max_batch_bytes: self.max_batch,
            max_unpacked_bytes: self.max_unpacked,
            base_decompression_budget: if self.max_batch > defaults.max_batch_bytes {
                self.max_batch.saturating_mul(8)
            } else {
                defaults.base_decompression_budget
            },
            at: self.at,
            trust: self.trust(),
            needs_state: !self.needs_no_state,
            schemas: self.schemas.clone(),
            accepts_newer_record_versions: self.assume_compatible,
            partition_depth: if self.deep { ReadDepth::EveryBatch } else { ReadDepth::SegmentEnds },
            partition_progress: Some(Arc::new(ReadingBar::new("partitions"))),
            copy_progress: Some(Arc::new(ReadingBar::new("copies"))),
            live_probe: Some(Arc::new(SystemProbe)),
            series: self.series.clone(),
            period: self.period,
            ..defaults
        }
    }

    fn trust(&self) -> TrustMode {
        if self.include_damaged {
            TrustMode::AllReadable
        } else if self.as_kafka {
            TrustMode::AsKafka
        } else {
            TrustMode::VerifiedOnly
        }
    }

    /// Loads `--schema`. Must be called before any log is opened.
    pub(crate) fn load_schemas(&mut self) -> Result<()> {
        let Some(path) = &self.schema else {
            return Ok(());
        };
        let supplied = SuppliedSchemas::load(path)?;
        self.schemas = Some(supplied.schemas);
        if !supplied.skipped.is_empty() {
            let skipped = supplied
                .skipped
                .iter()
                .map(|file| format!("{} ({})", file_name(&file.path), file.reason));
            self.queue_note(format!("--schema: skipped {}", join_and(skipped)));
        }
        Ok(())
    }

    pub(crate) fn schemas(&self) -> &Schemas {
        self.schemas.as_deref().unwrap_or(Schemas::builtin())
    }

    /// What a relative `--at` came to, since `-2h` does not count from now.
    pub(crate) fn note_requested_time(&self, time: Timestamp) {
        let note =
            format!("relative to the last record, the requested time is {}", HumanTime(time));
        self.requested_time_note.push_unique(note);
    }

    /// Drops that note, for a page that shows the time itself.
    pub(crate) fn omit_requested_time(&self) {
        self.requested_time_note.take_new();
    }

    /// Queues a note for stderr, unless it is a duplicate.
    pub(crate) fn queue_note(&self, message: String) {
        self.notes.push_unique(message);
    }

    /// Queues a note on the inputs that a saved answer has to carry too.
    pub(crate) fn queue_remark(&self, code: CaveatCode, summary: String) {
        self.notes.push_caveat(Caveat::remark(code, summary));
    }

    /// Queues the caveats of an answer as notes for stderr.
    pub(crate) fn note_caveats(&self, caveats: &[Caveat]) {
        for caveat in caveats {
            self.queue_note(caveat.summary.clone());
        }
    }

    /// For another thread, so that the order of the messages does not depend on which thread is
    /// faster.
    pub(crate) fn with_own_queues(self) -> Self {
        Self { notes: MessageQueue::default(), warnings: MessageQueue::default(), ..self }
    }

    pub(crate) fn take_messages_from(&self, other: &Self) {
        other.notes.take_new().into_iter().for_each(|note| self.notes.push_unique(note));
        for caveat in other.notes.caveats() {
            self.notes.push_caveat(caveat);
        }
        other
            .warnings
            .take_new()
            .into_iter()
            .for_each(|warning| self.warnings.push_unique(warning));
    }

    /// Prints the pending notes and warnings about how the inputs were read, unless `--quiet`.
    pub(crate) fn print_queued_messages(&self, console: &mut Console<'_>) {
        if !self.quiet {
            self.print_queued_messages_even_if_quiet(console);
        }
    }

    /// For a command that has failed, since the notes may say why.
    pub(crate) fn print_queued_messages_even_if_quiet(&self, console: &mut Console<'_>) {
        let queues = [&self.requested_time_note, &self.notes, &self.warnings];
        for note in queues.into_iter().flat_map(MessageQueue::take_new) {
            let _ = console.note(&note);
        }
    }

    /// Merges in the flags of a shell command.
    pub(crate) fn with_flags_from(&self, command_args: &Self) -> Self {
        let mut merged = Self { exits_after_command: false, ..self.clone() };
        merged.reveal |= command_args.reveal;
        merged.strict |= command_args.strict;
        merged.assume_compatible |= command_args.assume_compatible;
        merged.deep |= command_args.deep;
        if command_args.include_damaged || command_args.as_kafka {
            merged.include_damaged = command_args.include_damaged;
            merged.as_kafka = command_args.as_kafka;
        }
        merged
    }

    /// The same flags for a path that is read without regard to any other.
    pub(crate) fn for_path_alone(&self, path: &Path) -> Self {
        let file_groups = Arc::new(FileGroups::new(&[path.to_owned()]));
        Self { file_groups, several_inputs: Vec::new(), ..self.clone() }
    }

    /// The same flags for another moment.
    pub(crate) fn with_moment(&self, at: Option<Moment>) -> Self {
        Self { at, ..self.clone() }
    }

    /// The flags that decide how files are read, whatever the moment and the secrets.
    pub(crate) fn file_reading_flags(&self) -> Vec<String> {
        Self { at: None, reveal: false, properties_paths: Vec::new(), ..self.clone() }
            .inherited_flags(&[])
    }

    /// A ready-to-paste command about the same state.
    pub(crate) fn suggested_command(&self, tokens: &[&str]) -> String {
        self.own_command(tokens).to_string()
    }

    /// The same, before it is quoted for a shell.
    pub(crate) fn own_command(&self, tokens: &[&str]) -> Command {
        let mut tokens: Vec<String> = tokens.iter().map(|token| (*token).to_owned()).collect();
        let mut flags = self.inherited_flags(&tokens);

        // A path inside an archive on stdin starts with a hyphen.
        if tokens.iter().any(|token| token.starts_with("-/")) {
            flags.push("--".to_owned());
            tokens.splice(1..1, flags);
        } else {
            tokens.extend(flags);
        }

        tokens.insert(0, "kraftlens".to_owned());
        Command::needing_no_cluster(tokens)
    }

    /// The flags that another command needs to see the same state, unless `tokens` has them
    /// already.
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
        if let Some(at) = self.at
            && accepts_flag(command, "at")
        {
            let at = match at {
                Moment::Offset(offset) => offset.to_string(),
                Moment::Time(time) => Rfc3339(time).to_string(),
            };
            add("--at", Some(at));
        }
        for path in &self.properties_paths {
            add("--server-properties", Some(path.to_string_lossy().into_owned()));
        }
        if self.deep {
            add("--deep", None);
        }
        if self.include_damaged && !has_flag("--as-kafka") {
            add("--include-damaged", None);
        }
        if self.as_kafka && !has_flag("--include-damaged") {
            add("--as-kafka", None);
        }
        if let Some(dir) = &self.schema {
            add("--schema", Some(dir.to_string_lossy().into_owned()));
        }
        if self.assume_compatible {
            add("--assume-compatible", None);
        }
        if self.max_batch != LogOptions::default().max_batch_bytes {
            add("--max-batch", Some(self.max_batch.to_string()));
        }
        if self.max_unpacked != LogOptions::default().max_unpacked_bytes {
            add("--max-unpacked", Some(self.max_unpacked.to_string()));
        }
        if self.reveal {
            add("--reveal", None);
        }
        flags
    }

    /// Whether both lead to the same state.
    pub(crate) fn reads_same_state(&self, other: &Self) -> bool {
        self.at == other.at
            && self.trust() == other.trust()
            && self.assume_compatible == other.assume_compatible
    }

    /// Never frees a value if the process is about to end: freeing millions of partitions is slow.
    pub(crate) fn leak_if_exiting<T>(&self, value: T) -> Rc<T> {
        let value = Rc::new(value);
        if self.exits_after_command {
            std::mem::forget(Rc::clone(&value));
        }
        value
    }

    pub(crate) fn secrets_mode(&self) -> Secrets {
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
    let count: u64 = digits
        .parse()
        .map_err(|_| "a size is a whole number, then K, M or G, as in 64M".to_owned())?;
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
        for (text, bytes) in [
            ("1", 1),
            ("64k", 65_536),
            ("32M", 33_554_432),
            ("32MiB", 33_554_432),
            ("2G", 2_147_483_648),
        ] {
            assert_eq!(parse_size(text), Ok(bytes), "{text}");
        }
        for text in [
            "",
            "0",
            "M",
            "12 parsecs",
            "-1",
            "1.5M",
            "99999999999999999999",
            "18446744073709551615K",
        ] {
            assert!(parse_size(text).is_err(), "{text}");
        }
    }
}

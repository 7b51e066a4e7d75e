//! Flags that every command takes.

use crate::base::problem::Command;
use crate::base::text::{Rfc3339, TimeZone};
use crate::cli::output::console::ColorWhen;
use crate::log::{LogOptions, Moment, TrustMode};
use crate::query::tree::Secrets;
use clap::Args;
use std::ffi::OsString;
use std::path::PathBuf;

/// Options that every command takes.
#[derive(Clone, Debug, PartialEq, Args)]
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
    /// is found without this option. The output of `kafka-configs.sh --describe --all` works too.
    #[arg(long = "server-properties", global = true, value_name = "PATH")]
    pub(crate) properties_paths: Vec<PathBuf>,

    /// State a static config of all nodes, or `defaults` (repeatable)
    ///
    /// It fills in only what no file shows, and never proves that a start is safe.
    #[arg(long = "assume", global = true, value_name = "KEY=VALUE")]
    pub(crate) assumptions: Vec<String>,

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
}

impl GlobalArgs {
    pub(crate) fn trust(&self) -> TrustMode {
        if self.include_damaged {
            TrustMode::AllReadable
        } else if self.as_kafka {
            TrustMode::AsKafka
        } else {
            TrustMode::VerifiedOnly
        }
    }

    /// Merges in the flags of a shell command.
    pub(crate) fn with_flags_from(&self, command_args: &Self) -> Self {
        let mut merged = self.clone();
        merged.reveal |= command_args.reveal;
        merged.strict |= command_args.strict;
        merged.assume_compatible |= command_args.assume_compatible;
        merged.deep |= command_args.deep;
        merged.assumptions.extend_from_slice(&command_args.assumptions);
        if command_args.include_damaged || command_args.as_kafka {
            merged.include_damaged = command_args.include_damaged;
            merged.as_kafka = command_args.as_kafka;
        }
        if !command_args.properties_paths.is_empty() {
            merged.properties_paths.clone_from(&command_args.properties_paths);
        }
        merged
    }

    /// The flags that decide how files and times are read, whatever the moment and the secrets.
    pub(crate) fn file_reading_flags(&self) -> Vec<String> {
        let inherited = Self { reveal: false, ..self.clone() }.inherited_flags(&[], None, false);
        let mut flags = Vec::from_iter(inherited.iter().map(Command::text_argument));

        // It decides what a time in a condition means.
        if let Some(zone) = &self.time_zone {
            flags.extend(["--time-zone".to_owned(), zone.name().to_owned()]);
        }
        flags
    }

    /// For another question about the same cluster. The steps of a plan never get these.
    pub(crate) fn assumption_flags(&self) -> impl Iterator<Item = String> {
        self.assumptions.iter().flat_map(|it| ["--assume".to_owned(), it.clone()])
    }

    /// The flags that another command needs to see the same state, unless `tokens` has them
    /// already.
    pub(crate) fn inherited_flags(
        &self,
        tokens: &[String],
        at: Option<Moment>,
        includes_properties: bool,
    ) -> Vec<OsString> {
        let has_flag = |flag: &str| {
            let mut tokens = tokens.iter().filter_map(|token| token.strip_prefix(flag));
            tokens.any(|rest| rest.is_empty() || rest.starts_with('='))
        };
        let mut flags = Vec::new();
        let mut add = |flag: &str, value: Option<OsString>| {
            if !has_flag(flag) {
                flags.push(OsString::from(flag));
                flags.extend(value);
            }
        };
        if let Some(at) = at {
            let at = match at {
                Moment::Offset(offset) => offset.to_string(),
                Moment::Time(time) => Rfc3339(time).to_string(),
            };
            add("--at", Some(at.into()));
        }
        if includes_properties {
            for path in &self.properties_paths {
                add("--server-properties", Some(path.into()));
            }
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
            add("--schema", Some(dir.into()));
        }
        if self.assume_compatible {
            add("--assume-compatible", None);
        }
        if self.max_batch != LogOptions::default().max_batch_bytes {
            add("--max-batch", Some(self.max_batch.to_string().into()));
        }
        if self.max_unpacked != LogOptions::default().max_unpacked_bytes {
            add("--max-unpacked", Some(self.max_unpacked.to_string().into()));
        }
        if self.reveal {
            add("--reveal", None);
        }
        flags
    }

    pub(crate) fn secrets_mode(&self) -> Secrets {
        if self.reveal { Secrets::Revealed } else { Secrets::Masked }
    }
}

fn parse_size(text: &str) -> Result<u64, &'static str> {
    match crate::base::text::parse_byte_size(text) {
        Ok(0) => Err("the size must be greater than 0"),
        Ok(bytes) => Ok(bytes),
        Err(parse_size::Error::PosOverflow) => Err("the size is too large"),
        Err(_) => Err("a size is a number, then K, M, G or T, as in 64M"),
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
            ("2gb", 2_147_483_648),
            ("1.5M", 1_572_864),
            ("1T", 1 << 40),
        ] {
            assert_eq!(parse_size(text), Ok(bytes), "{text}");
        }
        for text in
            ["", "0", "M", "12 parsecs", "-1", "99999999999999999999", "18446744073709551615K"]
        {
            assert!(parse_size(text).is_err(), "{text}");
        }
    }
}

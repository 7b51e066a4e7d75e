//! `preflight`: would a change of feature levels be accepted, and who blocks it.

mod page;
mod report;
mod steps;
mod words;

use super::common::{At, Common};
use super::console::Console;
use super::given::GivenArgs;
use super::json;
use super::outcome::{Answer, Outcome, usage};
use crate::kafka::levels;
use crate::kafka::releases::Release;
use crate::preflight::{Given, Kind, Reading, Request, preflight};
use clap::{Args, ValueEnum};
use page::Screen;
use report::Asked;
use std::path::PathBuf;
use words::Words;

/// Check whether an upgrade would be accepted, and who blocks it
///
/// Predicts the answer of kafka-features.sh. Every registered broker and controller counts, running or not. If patched
/// Kafka, which ignores decommissioned controllers, would answer differently, both answers are shown.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens preflight /var/lib/kafka 4.4
  kraftlens preflight /var/lib/kafka metadata.version=4.1-IV0
  kraftlens preflight /var/lib/kafka 3.9 --downgrade")]
pub(crate) struct PreflightArgs {
    /// Directory, file or archive to read, or - for stdin
    path: PathBuf,

    /// Target release, metadata.version or feature levels
    #[arg(required = true, value_name = "RELEASE|FEATURE=LEVEL")]
    wanted: Vec<String>,

    /// Ask for a downgrade
    #[arg(long)]
    downgrade: bool,

    /// Check a downgrade that may lose metadata
    #[arg(long = "unsafe", requires = "downgrade")]
    unsafe_downgrade: bool,

    /// Answer only for stock or only for patched Kafka
    #[arg(long, value_enum, value_name = "KAFKA")]
    reading: Option<ReadingArg>,

    /// Show each feature, who decides, and every node that blocks
    #[arg(long)]
    all: bool,

    /// Kafka release of the active controller, such as 4.4
    #[arg(long, value_name = "RELEASE", value_parser = release)]
    release: Option<Release>,

    #[command(flatten)]
    given: GivenArgs,

    #[command(flatten)]
    pub(crate) at: At,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = PreflightFormat::Text)]
    format: PreflightFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ReadingArg {
    /// Kafka as it is released
    Stock,
    /// Kafka that ignores decommissioned controllers
    Patched,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum PreflightFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
}

/// Reads a release whose ranges are known.
pub(super) fn release(text: &str) -> Result<Release, String> {
    let release: Release = text.parse().map_err(|e| format!("{e}"))?;
    match levels::latest_production(release) {
        Some(_) => Ok(release),
        None => {
            let newest = levels::with_next().last().map(|(r, _)| r.to_string());
            let newest = newest.unwrap_or_default();
            Err(format!("expected a release from 3.0 to {newest}"))
        }
    }
}

pub(crate) fn run(args: &PreflightArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    let kind = match (args.downgrade, args.unsafe_downgrade) {
        (false, _) => Kind::Upgrade,
        (true, false) => Kind::SafeDowngrade,
        (true, true) => Kind::UnsafeDowngrade,
    };
    let request = Request::parse(&args.wanted, kind).map_err(|e| usage(e.to_string()))?;
    let given = Given { release: args.release, voters: args.given.static_voters()?, earlier: common.at.is_some() };
    let readings: &[Reading] = match args.reading {
        Some(ReadingArg::Stock) => &[Reading::Stock],
        Some(ReadingArg::Patched) => &[Reading::Patched],
        None => &[Reading::Stock, Reading::Patched],
    };
    let state = common.read(&args.path)?;
    let preflight = preflight(&state, &request, &given, readings);
    let words = Words::new(state.image(), &preflight);
    let command = words.command(&args.wanted, kind);
    let asked = Asked { path: &args.path, state: &state };
    let in_vain = preflight.accepted() && preflight.is_in_vain();
    let accepted = asked.sure(preflight.accepted() && !in_vain);
    match args.format {
        PreflightFormat::Json => {
            json::print(&asked.report(&preflight, &words, &command), console)?;
        }
        PreflightFormat::Text => {
            let screen = Screen { preflight: &preflight, words: &words, accepted, in_vain, command: &command };
            console.show(&screen.page(args.all))?;
        }
    }
    let mut outcome = Outcome::verdict(state.problems(), accepted == Some(false));
    outcome.failed |= accepted.is_none();
    Ok(outcome)
}

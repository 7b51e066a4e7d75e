//! `carve`: finds record batches in arbitrary bytes.

mod output;
mod page;
mod report;

use super::common::Common;
use super::console::Console;
use super::outcome::{Answer, Outcome, usage};
use super::progress::Progress;
use super::when::{When, when};
use crate::carve::{Carving, Choice, carve};
use crate::ids::{Epoch, Timestamp};
use crate::log::Moment;
use crate::source::{Opening, Source};
use clap::{Args, ValueEnum};
use std::path::PathBuf;

/// Find batches in a damaged file or a disk image, and save them
///
/// Lists every batch with a valid checksum, with its position, offsets, epoch and time. Consecutive batches form a run.
/// --out writes the metadata batches to a segment that Kafka can read. Duplicates are written once, and conflicting
/// batches are left out.
///
/// The exit status is 1 when nothing was found, a batch was left out of the segment, or offsets are missing in it.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens carve disk.img
  kraftlens carve damaged.log --epoch 7 --out saved/
  kraftlens carve damaged.log --run 2 --run 5 --out 00000000000000000000.log")]
pub(crate) struct CarveArgs {
    /// The file to search; copy a device with `dd` first
    file: PathBuf,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = CarveFormat::Text)]
    format: CarveFormat,

    /// List every batch, not only the first few of each run
    #[arg(long)]
    batches: bool,

    /// Write a segment to this file, or into this directory
    #[arg(long, value_name = "FILE|DIR")]
    out: Option<PathBuf>,

    /// Overwrite an existing file, but never FILE itself
    #[arg(long, requires = "out")]
    force: bool,

    /// Only batches from this offset or time on
    #[arg(long, value_name = "OFFSET|TIME", value_parser = when, allow_hyphen_values = true, requires = "out")]
    from: Option<When>,

    /// Only batches up to this offset or time
    #[arg(long, value_name = "OFFSET|TIME", value_parser = when, allow_hyphen_values = true, requires = "out")]
    to: Option<When>,

    /// Only batches of this leader epoch (repeatable)
    #[arg(long, value_name = "EPOCH", requires = "out")]
    epoch: Vec<u32>,

    /// Only this run, even if it is not a metadata log (repeatable)
    #[arg(long, value_name = "N", requires = "out")]
    run: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum CarveFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
    /// One JSON object per line: runs, batches, gaps, suspects
    Jsonl,
}

impl CarveArgs {
    fn choice(&self, carving: &Carving) -> Result<Choice, super::outcome::Failure> {
        let end = carving.batches.iter().map(|batch| batch.found.time).max().unwrap_or(Timestamp(0));
        let moment = |when| match when {
            When::At(moment) => Ok(moment),
            When::Relative(time) => Ok(Moment::Time(time.resolve(end, end))),
            When::End => Ok(Moment::Time(end)),
            When::LastHealthy => Err(usage("carve does not replay the log, so it cannot find last-healthy")),
        };
        let mut runs = Vec::new();
        for n in &self.run {
            match n.checked_sub(1).filter(|n| *n < carving.runs.len()) {
                Some(n) => runs.push(n),
                None => {
                    let there = carving.runs.len();
                    return Err(usage(format!("--run {n}: the runs are numbered 1 to {there}")));
                }
            }
        }
        Ok(Choice {
            from: self.from.map(moment).transpose()?,
            to: self.to.map(moment).transpose()?,
            epochs: self.epoch.iter().map(|n| Epoch(i32::try_from(*n).unwrap_or(i32::MAX))).collect(),
            runs,
        })
    }
}

pub(crate) fn run(args: &CarveArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    let opening = Opening { map: !common.no_mmap };
    let source = Source::new();
    let bytes = source.bytes(source.open(&args.file, opening)?);
    let mut progress = Progress::new("searching");
    let carving = carve(bytes, &mut |done| progress.at(done, bytes.len() as u64));
    progress.end();
    let written = match &args.out {
        Some(out) => {
            let chosen = carving.choose(&args.choice(&carving)?);
            Some(output::write(out, args, chosen, &carving, bytes)?)
        }
        None => None,
    };
    let found = report::Report { path: &args.file, bytes, carving: &carving, written: written.as_ref() };
    match args.format {
        CarveFormat::Text => console.show(&page::page(&found, args.batches))?,
        CarveFormat::Json => found.document(console.out)?,
        CarveFormat::Jsonl => found.lines(console.out)?,
    }
    let incomplete = written.is_some_and(|w| {
        let chosen = w.chosen;
        chosen.batches.is_empty() || !chosen.conflicting.is_empty() || !chosen.holes.is_empty()
    });
    Ok(Outcome { negative: carving.batches.is_empty() || incomplete, ..Outcome::default() })
}

//! `diff`: what differs between two states.

mod inputs;
mod json;
mod script;
mod text;

use crate::base::problem::{Code, Severity};
use crate::base::text::{Escaped, Thousands, counted};
use crate::cli::args::global::GlobalArgs;
use crate::cli::args::selection::SelectionArgs;
use crate::cli::args::when::{When, parse_when};
use crate::cli::outcome::{CommandResult, Failure, Outcome, usage};
use crate::cli::output::console::Console;
use crate::diff::{Change, Comparison, RiskLevel, Selection, SelectionTerm, Totals};
use crate::render::formats::csv::CsvWriter;
use crate::render::formats::json::{JsonStream, write_line};
use clap::{ArgAction, Args, ValueEnum};
use inputs::DiffInputs;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::Ordering;

/// Show what changed between two states
///
/// Compares two PATHs, or one PATH at two points in time. Different clusters are compared by name. Exits with 0 if
/// nothing selected differs, 1 if something does, and 2 if an input is damaged or an --only name is in neither state.
///
/// `settings` is what an administrator sets: topics, partitions and replicas, configs, quotas, ACLs, SCRAM users and
/// feature levels. It does not change when brokers restart or leaders move.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens diff monday.checkpoint tuesday.checkpoint
  kraftlens diff /var/lib/kafka --from last-healthy
  kraftlens diff baseline.checkpoint /var/lib/kafka --only settings -q  # drift
  kraftlens diff A B --only settings --fail-on high      # a gate in CI
  kraftlens diff prod standby --only topics,acls --ignore 'topic:__*'
  kraftlens diff A B -o commands > back.sh               # from B back to A
  git config diff.kraft.textconv 'kraftlens tree -o lines --only settings'
  echo '*.checkpoint diff=kraft' >> .gitattributes       # to go with it")]
pub(crate) struct DiffArgs {
    /// One or two directories, files or archives
    #[arg(required = true, num_args = 1..=2, value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// The first state; also last-healthy, or -24h before the log ends
    #[arg(long, value_name = "WHEN", value_parser = parse_when, allow_hyphen_values = true)]
    from: Option<When>,

    /// Offset or time of the second state [default: end]
    #[arg(long, value_name = "WHEN", value_parser = parse_when, allow_hyphen_values = true)]
    to: Option<When>,

    #[command(flatten)]
    selection: SelectionArgs,

    /// Exit with 1 only from this risk on: high, medium, low, any (the default) or never
    #[arg(long, value_name = "RISK", value_enum, default_value_t = FailOn::Any, hide_possible_values = true, hide_default_value = true)]
    fail_on: FailOn,

    /// List each change with its fields; -vv adds its records
    #[arg(long, short, action = ArgAction::Count)]
    verbose: u8,

    /// Only count the changes, by kind and by risk
    #[arg(long, conflicts_with_all = ["verbose", "format"])]
    stat: bool,

    /// Also compare epochs, ids and other volatile fields
    #[arg(long)]
    exact: bool,

    /// Sort by risk, and explain each risk
    #[arg(long)]
    risk: bool,

    /// Print at most this many rows
    #[arg(short = 'n', long, value_name = "N")]
    limit: Option<u64>,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = DiffFormat::Text)]
    format: DiffFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum DiffFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
    /// One JSON object per change
    Jsonl,
    /// One row per changed field
    Csv,
    /// A script of Kafka's admin commands that restores the first state
    Commands,
}

/// The changes that cause exit status 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum FailOn {
    High,
    Medium,
    Low,
    Any,
    Never,
}

impl FailOn {
    fn is_met(self, totals: &Totals) -> bool {
        let has_risk = |min_level| totals.by_risk_level.keys().any(|level| *level <= min_level);
        match self {
            Self::High => has_risk(RiskLevel::High),
            Self::Medium => has_risk(RiskLevel::Medium),
            Self::Low => has_risk(RiskLevel::Low),
            Self::Any => totals.changes > 0,
            Self::Never => false,
        }
    }
}

pub(crate) fn run(args: &DiffArgs, common: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
    let selection = args.selection.parse()?;
    if args.format == DiffFormat::Commands && (args.risk || args.limit.is_some()) {
        return Err(usage("-o commands takes neither --risk nor --limit; use --only to restore less"));
    }
    let inputs = common.leak_on_exit(DiffInputs::load(
        args,
        args.exact || selection.only.contains(&SelectionTerm::Image),
        common,
    )?);
    let (before, after) = (&inputs.before.state, &inputs.after.state);
    common.print_notes(console.err);
    // Damage may be why an object is absent, and is the more important thing to report.
    if !inputs.is_damaged() {
        args.selection.check_names(&[before.image(), after.image()])?;
    }
    let selection = Selection { include_volatile: args.exact, by_name: inputs.by_name, ..selection };
    let comparison = Comparison::new(before, after, &selection);
    let comparison = if common.untrusted { comparison.include_doubtful() } else { comparison };
    let totals = print(args, &inputs, &comparison, common, console)?;
    console.out.flush()?;

    let is_listed = args.format == DiffFormat::Text && !args.stat && totals.changes > 0;
    if let Some(caveat) = inputs.caveat().filter(|_| !is_listed && !common.quiet) {
        let _ = writeln!(console.err, "kraftlens: {}", Escaped(&caveat));
    }
    if inputs.is_damaged() {
        let _ =
            writeln!(console.err, "kraftlens: the comparison is incomplete: an input is damaged, or partly unreadable");
    }
    if totals.withheld > 0 {
        let count = counted(Thousands(totals.withheld), "difference", "differences");
        let _ = writeln!(console.err, "kraftlens: left out {count} that may be due to this; --untrusted shows all");
    }
    let mut outcome = Outcome::new(before.defects());
    outcome.defects.extend(after.defects().clone().without(before.defects()));
    // A running node is often in the middle of a batch. Mentioning that would make cron send mail.
    outcome.defects.retain(|problem| {
        common.strict || (problem.code, problem.severity) != (Code::TruncatedBatch, Severity::Warning)
    });
    outcome.negative = args.fail_on.is_met(&totals);
    outcome.failed = inputs.is_damaged() || (!inputs.is_complete() && !outcome.negative);
    Ok(outcome)
}

fn print(
    args: &DiffArgs,
    inputs: &DiffInputs<'_>,
    comparison: &Comparison<'_>,
    common: &GlobalArgs,
    console: &mut Console<'_>,
) -> Result<Totals, Failure> {
    let (reveal, limit) = (common.reveal, args.limit.unwrap_or(u64::MAX));
    let for_each_change = |show: &mut dyn FnMut(Change) -> io::Result<()>| {
        let mut shown = 0..limit;
        let mut show = |change| {
            if common.is_output_discarded.load(Ordering::Relaxed) || shown.next().is_none() {
                Ok(())
            } else {
                show(change)
            }
        };
        if args.risk { run_by_risk_level(comparison, &mut show) } else { comparison.run(&mut show) }
    };
    let totals = match args.format {
        _ if common.quiet => return Ok(comparison.run::<io::Error>(&mut |_| Ok(()))?),
        DiffFormat::Text => {
            let mut table = text::ChangeTable::new(inputs, args, reveal, console.width());
            let (totals, omitted) = if args.stat {
                let totals = comparison.run::<io::Error>(&mut |_| Ok(()))?;
                console.show(&text::statistics(&totals))?;
                (totals, 0)
            } else if args.verbose > 0 {
                let totals = for_each_change(&mut |change| table.print_row(&comparison.row(change, reveal), console))?;
                let omitted = totals.changes.saturating_sub(limit);
                (totals, omitted)
            } else {
                let (rows, totals) = comparison.summary(reveal, &|| true).unwrap_or_default();
                (totals, table.print_summary(rows, console)?)
            };
            // Like diff(1), it prints nothing for a script if there is no difference.
            if totals.changes > 0 || console.is_terminal {
                console.show(&text::footer(inputs, args, &totals, omitted))?;
            }
            return Ok(totals);
        }
        DiffFormat::Json => {
            let mut stream = JsonStream::begin(&json::Head::new(inputs), "changes", console.out)?;
            let totals =
                for_each_change(&mut |change| stream.item(&json::Change::new(inputs, &change, reveal), console.out))?;
            stream.end(&json::Totals::new(inputs, &totals, limit), console.out)?;
            return Ok(totals);
        }
        DiffFormat::Jsonl => {
            for_each_change(&mut |change| write_line(&json::Change::new(inputs, &change, reveal), console.out))?
        }
        DiffFormat::Csv => {
            let csv = CsvWriter::new(json::CSV_COLUMNS, console.out)?;
            for_each_change(&mut |change| json::write_csv(&change, reveal, &csv, console.out))?
        }
        DiffFormat::Commands => script::write_script(inputs, comparison, common, console.out)?,
    };
    if totals.changes > limit {
        let _ = writeln!(
            console.err,
            "kraftlens: --limit leaves out {} more changes",
            totals.changes.saturating_sub(limit)
        );
    }
    Ok(totals)
}

/// Reports the worst changes first. It compares once per danger, because millions of changes do not fit in memory.
fn run_by_risk_level(
    comparison: &Comparison<'_>,
    show: &mut dyn FnMut(Change) -> io::Result<()>,
) -> io::Result<Totals> {
    let mut pass =
        |level| comparison.run(&mut |change: Change| if change.risk_level() == level { show(change) } else { Ok(()) });
    let totals = pass(Some(RiskLevel::High))?;
    for level in totals.by_risk_level.keys().filter(|level| **level != RiskLevel::High) {
        pass(Some(*level))?;
    }
    if totals.by_risk_level.values().sum::<u64>() < totals.changes {
        pass(None)?;
    }
    Ok(totals)
}

//! `diff`: what differs between two states.

mod brief;
mod commands;
mod json;
mod summary;
mod text;

use super::common::Common;
use super::console::Console;
use super::json::{Stream, line};
use super::outcome::{Answer, Failure, Outcome, print_notes, usage};
use super::selection::SelectionArgs;
use super::when::{When, when};
use crate::diff::{Difference, Digest, Risk, Risks, Selection, Term, are_of_two_clusters, diff};
use crate::error::{ErrorKind, Result};
use crate::ids::Timestamp;
use crate::image::State;
use crate::log::Moment;
use crate::text::{Escaped, Utc};
use clap::{Args, ValueEnum};
use json::{Change, Head, Totals};
use std::path::{Path, PathBuf};
use summary::Counts;

/// Show what changed between two states
///
/// Compares two PATHs, or one PATH at two points in time. Identical changes are grouped. Volatile fields such as epochs
/// and ACL ids are hidden without --all. Different clusters are compared by name.
///
/// `-o commands` prints a script that restores the first state with Kafka's own tools. It deletes nothing unless
/// DELETE=yes is set.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens diff monday.checkpoint tuesday.checkpoint
  kraftlens diff /var/lib/kafka --from last-healthy
  kraftlens diff A B --only topics,configs,acls -o jsonl
  kraftlens diff A B -o commands > back.sh")]
pub(crate) struct DiffArgs {
    /// One or two directories, files or archives
    #[arg(required = true, num_args = 1..=2, value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// The first state; also last-healthy, or yesterday and -2h before the log ends
    #[arg(long, value_name = "OFFSET|TIME", value_parser = when, allow_hyphen_values = true)]
    from: Option<When>,

    /// Offset or time of the second state [default: end]
    #[arg(long, value_name = "OFFSET|TIME", value_parser = when, allow_hyphen_values = true)]
    to: Option<When>,

    #[command(flatten)]
    selection: SelectionArgs,

    /// Show every object with the fields that differ
    #[arg(long, short)]
    verbose: bool,

    /// Only count the changes, by kind of object
    #[arg(long, conflicts_with_all = ["verbose", "format"])]
    stat: bool,

    /// Also show volatile fields and the source records
    #[arg(long)]
    all: bool,

    /// Sort by risk, and explain each risk
    #[arg(long)]
    risk: bool,

    /// Show at most this many differences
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
    /// One JSON object per difference
    Jsonl,
    /// A script of Kafka's admin commands that restores the first state
    Commands,
}

struct Input<'a> {
    path: &'a Path,
    state: State,
    /// Whether the two are of different clusters.
    is_foreign: bool,
}

impl Input<'_> {
    /// Which state it is.
    fn words(&self) -> String {
        let p = self.state.image().provenance();
        let mut words = format!("{}  ", self.path.to_string_lossy());
        if p.offset.0 < 0 {
            words.push_str("before the first data record");
        } else {
            words.push_str(&format!("offset {}, epoch {}", p.offset, p.epoch));
        }
        if p.time.0 >= 0 {
            words.push_str(&format!(", {}", Utc(p.time)));
        }
        words
    }

    fn cluster(&self) -> Option<&str> {
        self.state.image().log().side_files().cluster_id()
    }
}

/// A warning if the first state is the later one.
fn backwards((before, after): &(Input<'_>, Input<'_>)) -> Option<&'static str> {
    let offset = |input: &Input<'_>| input.state.image().provenance().offset;
    let is_backwards = !after.is_foreign && offset(before) > offset(after);
    is_backwards.then_some("The first state is the later one. Swap them to see what happened.")
}

/// A headline if the states are from different clusters.
fn clusters((before, after): &(Input<'_>, Input<'_>)) -> Option<String> {
    let which = match (before.cluster(), after.cluster()) {
        (Some(one), Some(other)) if one != other => format!(" ({one} and {other})"),
        _ => String::new(),
    };
    let words = format!("Two different clusters{which}, compared by name: without ids, epochs and addresses.");
    after.is_foreign.then_some(words)
}

pub(crate) fn run(args: &DiffArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    let mut selection = Selection { volatile: args.all, ..args.selection.parse()? };
    if args.risk && args.format == DiffFormat::Commands {
        return Err(usage("--risk cannot be used with --format commands, which has its own order"));
    }
    let mut inputs = open(args, common)?;
    print_notes(common, console.err);
    args.selection.check(&[inputs.0.state.image(), inputs.1.state.image()])?;
    let is_exact = args.all || selection.only.contains(&Term::Image);
    selection.by_name =
        args.paths.len() == 2 && !is_exact && are_of_two_clusters(inputs.0.state.image(), inputs.1.state.image());
    inputs.1.is_foreign = selection.by_name;
    let inputs = common.keep(inputs);
    let counts = print(args, &inputs, &selection, common, console)?;
    let about = clusters(&inputs).or_else(|| backwards(&inputs).map(str::to_owned));
    if let Some(words) = about.filter(|_| args.format != DiffFormat::Text || counts.total() == 0) {
        let _ = writeln!(console.err, "kraftlens: {}", Escaped(&words));
    }
    if counts.total() == 0 && args.format == DiffFormat::Text && console.terminal {
        writeln!(console.out, "No differences.")?;
    }
    let mut outcome = Outcome::of(inputs.0.state.problems());
    outcome.problems.extend(inputs.1.state.problems().clone());
    outcome.negative = counts.total() > 0;
    outcome.damage_is_trouble = true;
    // Unapplied records may hide a difference.
    outcome.failed = !outcome.negative && common.warnings.any();
    Ok(outcome)
}

/// Reads both states, each on a thread of its own.
fn open<'a>(args: &'a DiffArgs, common: &Common) -> std::result::Result<(Input<'a>, Input<'a>), Failure> {
    let (first, second) = match args.paths.as_slice() {
        [one] if args.from.is_none() => {
            return Err(usage(format!("nothing to compare {} with: add a second PATH or --from", one.display())));
        }
        [one] => (one, one),
        [first, second] => (first, second),
        _ => return Err(usage("diff takes one PATH or two")),
    };
    let at = |when: Option<When>, path: &Path| {
        let at = when.map(|when| when.moment(path, common)).transpose()?;
        Ok::<_, Failure>(common.as_of(at))
    };
    let (from, to) = (at(args.from, first)?, at(args.to, second)?);
    let (before, after) = std::thread::scope(|scope| {
        let after = scope.spawn(|| to.read(second));
        let before = from.read(first).or_else(|error| match (error.kind(), from.at) {
            (ErrorKind::OutOfReach(_), Some(Moment::Time(time))) => earliest(first, time, common)?.ok_or(error),
            _ => Err(error),
        });
        (before, after.join())
    });
    let after: Result<State> = match after {
        Ok(after) => after,
        // The thread has already printed its panic.
        Err(panic) => std::panic::resume_unwind(panic),
    };
    let input = |path, state| Input { path, state, is_foreign: false };
    Ok((input(first, before?), input(second, after?)))
}

/// The first state of a log that begins after a time.
fn earliest(path: &Path, time: Timestamp, common: &Common) -> Result<Option<State>> {
    let log = common.open(path)?;
    let Some(start) = log.reach().first().map(|reach| reach.first) else {
        return Ok(None);
    };
    common.note(format!("the log begins after {}: this compares with its first state, offset {start}", Utc(time)));
    common.as_of(Some(Moment::Offset(start))).read(path).map(Some)
}

fn print(
    args: &DiffArgs,
    inputs: &(Input<'_>, Input<'_>),
    selection: &Selection,
    common: &Common,
    console: &mut Console<'_>,
) -> std::result::Result<Counts, Failure> {
    let most = args.limit.unwrap_or(u64::MAX);
    let mut counts = Counts::default();
    let (before, after) = (&inputs.0.state, &inputs.1.state);
    let shown = usize::try_from(most).unwrap_or(usize::MAX);
    // Worst risk first, no risk last.
    let mut judged = std::collections::BTreeMap::<_, Vec<_>>::new();
    let risks = args.risk.then(|| Risks::between(before, after));
    let mut each = |show: &mut Show<'_>| {
        diff(before, after, selection, &mut |difference| {
            let risks = risks.as_ref().map(|risks| risks.of(&difference));
            counts.add(&difference, risks.as_deref());
            match risks {
                Some(risks) => {
                    let alike = judged.entry((risks.is_empty(), risks.first().map(|risk| risk.code))).or_default();
                    if alike.len() < shown {
                        alike.push((difference, risks));
                    }
                }
                None if counts.total() <= most => show(&difference, None)?,
                None => {}
            }
            Ok::<_, Failure>(())
        })?;
        for (difference, risks) in judged.values().flatten().take(shown) {
            show(difference, Some(risks))?;
        }
        Ok::<_, Failure>(())
    };
    let reveal = common.reveal;
    match args.format {
        DiffFormat::Text if args.stat => {
            each(&mut |_, _| Ok(()))?;
            console.show(&summary::page(&counts))?;
        }
        DiffFormat::Text if !(args.verbose || args.all || args.risk) => {
            let mut digest = Digest::between(before.image(), after.image(), reveal, inputs.1.is_foreign);
            diff(before, after, selection, &mut |difference| {
                counts.add(&difference, None);
                digest.add(&difference);
                Ok::<_, Failure>(())
            })?;
            console.show(&brief::page(inputs, digest.finish(), most))?;
        }
        DiffFormat::Text => {
            let mut text = text::Text { inputs, reveal, origins: args.all, previous: None };
            each(&mut |difference, risks| Ok(console.show(&text.difference(difference, risks))?))?;
            console.show(&text::totals(&counts, most))?;
        }
        DiffFormat::Json => {
            let mut stream = Stream::begin(&Head::of(inputs), "changes", console.out)?;
            each(&mut |difference, risks| {
                Ok(stream.item(&Change::of(inputs, difference, risks, reveal), console.out)?)
            })?;
            stream.end(&Totals::of(inputs, &counts, most), console.out)?;
        }
        DiffFormat::Jsonl => {
            each(&mut |difference, risks| Ok(line(&Change::of(inputs, difference, risks, reveal), console.out)?))?;
            if let Some(rest) = counts.total().checked_sub(most).filter(|rest| *rest > 0) {
                let _ = writeln!(console.err, "kraftlens: {rest} more differences");
            }
        }
        DiffFormat::Commands => {
            let mut script = commands::Script::new(inputs, reveal);
            each(&mut |difference, _| {
                script.add(difference);
                Ok(())
            })?;
            if counts.total() > 0 {
                let left_out = counts.total().saturating_sub(most);
                script.write(left_out, console.out)?;
            }
        }
    }
    Ok(counts)
}

/// Shows a difference, with its risks when they were asked for.
type Show<'a> = dyn FnMut(&Difference, Option<&[Risk]>) -> std::result::Result<(), Failure> + 'a;

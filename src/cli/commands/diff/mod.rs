//! `diff`: what differs between two states.

mod change_file;
mod checks;
mod expect;
mod inputs;
mod json;
mod markdown;
mod query;
mod script;
mod text;

use crate::answers::diff::{DiffAnswer, DiffQuestion, FailOn, Gate, Shown, doubts_about_inputs};
use crate::answers::doubts::DoubtLines;
use crate::base::answer::Answer;
use crate::base::caveat::Caveat;
use crate::base::problem::{Code, Defects, Severity};
use crate::base::text::Detail;
use crate::cli::args::at_flag::{MomentSpec, parse_moment, parse_start};
use crate::cli::args::query::{QueryArgs, describe_columns};
use crate::cli::args::selection::SelectionArgs;
use crate::cli::context::Context;
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::flags::GlobalArgs;
use crate::cli::output::console::Console;
use crate::diff::{
    Action, AssessedDifference, ChangeRows, Comparison, Conditions, Selection, SelectionTerm,
    SummaryRow, Totals,
};
use crate::query::table::Query;
use crate::render::Page;
use crate::render::formats::csv::CsvWriter;
use crate::render::formats::rows::{RowFormat, RowWriter};
use crate::source::Storage;
use clap::{ArgAction, Args, ValueEnum};
use inputs::DiffInputs;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::Ordering;

const EXAMPLES: &str = "\
Examples:
  kraftlens diff monday.checkpoint tuesday.checkpoint
  kraftlens diff baseline.tar.gz /var/lib/kafka --only settings
  kraftlens diff before after --only settings --fail-on high
  kraftlens diff before after 'topic:pay*' --only settings
  kraftlens diff prod standby --by-name --only topics,acls --ignore 'topic:__*'
  kraftlens diff before after --where 'field = leader' --count-by after
  kraftlens diff before --preview change.sh --fail-on high
  kraftlens diff before after --expect change.sh
  kraftlens diff before after -o commands > revert.sh";

/// Show what changed between two states
///
/// Compares two PATHs, the older first, or one PATH at two points in time. Exits with 0 if nothing
/// differs, 1 if something does, and 2 if kraftlens cannot tell, for example because an input is
/// damaged.
///
/// `--only settings` selects what an administrator sets: topics, replica assignments, configs,
/// quotas, ACLs, SCRAM users, feature levels, voters and listeners.
#[derive(Clone, Debug, Args)]
#[command(mut_arg("only", |arg| arg.help("Only these: settings, a kind (acls), an object ('topic:pay*'), a field or a risk code")))]
#[command(after_help = EXAMPLES, after_long_help = describe_columns(ChangeRows::SCHEMA))]
pub(crate) struct DiffArgs {
    /// One or two directories, files or archives, and optionally an object such as topic:orders
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// Whether the path stands for itself and an older snapshot.
    #[arg(skip)]
    has_older_snapshot: bool,

    /// Whether commands are applied to a state, which must then be fully known.
    #[arg(skip)]
    needs_known_state: bool,

    /// Offset or time of the first state, or last-healthy
    #[arg(long, value_name = "WHEN", value_parser = parse_start, allow_hyphen_values = true)]
    from: Option<MomentSpec>,

    /// Offset or time of the second state [default: end]
    #[arg(long, value_name = "WHEN", value_parser = parse_moment, allow_hyphen_values = true)]
    to: Option<MomentSpec>,

    #[command(flatten)]
    selection: SelectionArgs,

    /// Exit with 1 only for: high, medium, low, a code (topic-removed), any (the default) or never
    #[arg(long, value_name = "RISK,...", value_delimiter = ',')]
    #[arg(default_value = "any", hide_default_value = true)]
    fail_on: Vec<FailOn>,

    /// Rate these admin commands, or this reassignment, without running anything
    ///
    /// Compares PATH with what it would be after FILE, which has up to 16 MiB of kafka-topics,
    /// kafka-configs and kafka-acls commands. Exits with 1 if Kafka would refuse one, whatever
    /// --fail-on says, and with 2 if a line cannot be rated.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["expect", "to", "by_name"])]
    preview: Option<PathBuf>,

    /// Exit with 0 only for exactly these changes: commands, a reassignment or a diff's -o jsonl
    #[arg(long, value_name = "FILE", conflicts_with_all = ["fail_on", "exact", "by_name"])]
    expect: Option<PathBuf>,

    #[command(flatten)]
    query: QueryArgs,

    /// List each change, its risks and fields; -vv adds records
    #[arg(long, short, action = ArgAction::Count)]
    verbose: u8,

    /// Also list what changes on its own, and the parts of new and deleted topics
    #[arg(long)]
    exact: bool,

    /// Compare two clusters, ignoring IDs, addresses and replica placement
    #[arg(long, conflicts_with = "exact")]
    by_name: bool,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = DiffFormat::Text)]
    format: DiffFormat,
}

impl DiffArgs {
    fn gate(&self) -> Gate {
        Gate(self.fail_on.clone())
    }

    /// Moves an OBJECT from the paths to the selection. It needs its kind, so that a misspelled
    /// path is never taken for a topic.
    fn with_object(&self) -> Result<Self, Failure> {
        let mut args = self.clone();
        if let [_, .., last] = self.paths.as_slice()
            && let Some(text) = last.to_str()
            && text.contains(':')
            && Storage::Disk.is_missing(last)
            && (self.paths.len() > 2 || text.parse::<SelectionTerm>().is_ok())
        {
            args.selection.objects.push(text.to_owned());
            args.paths.pop();
        }

        if let Some(extra) = args.paths.get(2) {
            return Err(usage_error(format!(
                "unexpected argument '{}': diff takes two paths, and an object with its kind, such \
                 as topic:orders",
                extra.display()
            )));
        }
        Ok(args)
    }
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
    /// A table for a ticket or a pull request
    Markdown,
    /// A script of Kafka's admin commands that restores the first state's settings
    Commands,
}

pub(crate) fn run(args: &DiffArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let mut args = args.with_object()?;
    let query = &query::parse(&args)?;
    let plan = expect::prepare(&mut args, &ctx.flags)?;
    let script = change_file::prepare_preview(&mut args, &ctx.flags)?;
    let args = &args;
    let (terms, risks) = args.selection.split_off_risks()?;
    let selection = terms.parse()?;
    let is_exact = args.exact || selection.is_exact();
    let (inputs, rehearsal) = match &script {
        Some(script) => {
            let (inputs, rehearsal) = DiffInputs::load_preview(args, &selection, script, ctx)?;
            (inputs, Some(ctx.leak_if_exiting(rehearsal)))
        }
        None => (DiffInputs::load(args, &selection, is_exact, ctx)?, None),
    };
    let inputs = ctx.leak_if_exiting(inputs);
    let before = &inputs.before.state;
    let after = &inputs.after.state;
    let selection = Selection {
        include_volatile: args.exact,
        is_cross_cluster: inputs.compares_by_name,
        ..selection
    };
    ctx.print_queued_warnings(console);
    ctx.warn_of_contradictions(&inputs.doubts.contradictions);
    checks::check_gate(args, &inputs)?;
    if !ctx.flags.quiet {
        ctx.queue_notes(checks::describe_unmatched_patterns(&terms, &selection, &inputs));
    }

    let mut conditions = Conditions::new(&query.filters, ctx.flags.reveal);
    let mut comparison = Comparison::new(before, after, &selection)
        .with_server_properties_of_each(
            &inputs.before.server_properties,
            &inputs.after.server_properties,
        )
        .with_risk_filter(risks);
    if let Some((script, rehearsal)) = script.as_ref().zip(rehearsal.as_ref()) {
        let with_harms = rehearsal.add_undone_harms(comparison);
        comparison = with_harms.map_err(|it| change_file::describe_error(&script.path, it))?;
    }
    if ctx.flags.include_damaged {
        comparison = comparison.include_hidden_by_damage();
    }
    if args.format == DiffFormat::Commands {
        if !query.filters.is_empty() {
            conditions = conditions.keeping_topics_whole(&comparison);
        }
        comparison = comparison.with_separate_topic_parts().with_keys_as_written();
    }
    if !query.filters.is_empty() {
        comparison = comparison.with_outcome_filter(&conditions);
    }
    let gate = args.gate();
    let sources = inputs.sources(args);
    let mut question = DiffQuestion::new(&comparison, &gate, &sources);

    // A revert script deletes the configs that are new.
    let deleted = if args.format == DiffFormat::Commands { Action::Added } else { Action::Removed };
    if !ctx.flags.quiet {
        question = question.noting_files_in_use(deleted);
    }
    let run =
        Run { args, query, inputs: &inputs, comparison: &comparison, question: &question, ctx };
    if let Some(plan) = &plan {
        return expect::run(&run, plan, console);
    }
    let (answer, shown) = run.print(console)?;
    console.out.flush()?;

    run.add_notes(&answer, shown);
    Ok(answer.verdict.with_defects(&defects_of_both(&inputs, &ctx.flags)))
}

fn defects_of_both(inputs: &DiffInputs<'_>, flags: &GlobalArgs) -> Defects {
    let before = inputs.before.state.defects();
    let mut defects = before.clone();
    defects.extend(inputs.after.state.defects().clone().without(before));

    // A running node is often in the middle of a batch. Mentioning that would make cron send mail.
    defects.retain_stored(|d| {
        flags.strict || (d.code, d.severity) != (Code::TruncatedBatch, Severity::Warning)
    });
    defects
}

/// Everything that goes into the output of one diff.
struct Run<'a> {
    args: &'a DiffArgs,
    query: &'a Query,
    inputs: &'a DiffInputs<'a>,
    comparison: &'a Comparison<'a>,
    question: &'a DiffQuestion<'a, 'a>,
    ctx: &'a Context,
}

impl Run<'_> {
    /// Most formats list the changes while they are found, and get the answer from those totals.
    fn print(&self, console: &mut Console<'_>) -> io::Result<(DiffAnswer, Shown)> {
        let answer = match self.args.format {
            _ if self.ctx.flags.quiet => return Ok((self.question.answer(), Shown::Status)),
            _ if query::prints_table(self.args, self.query) => query::print_table(self, console)?,
            DiffFormat::Text => return self.print_text(console),
            DiffFormat::Markdown => return Ok((markdown::write(self, console.out)?, Shown::Page)),
            DiffFormat::Json => {
                let answer = self.question.answer();
                self.print_json(RowFormat::Json, &self.saved_caveats(&answer), console)?;
                answer
            }
            DiffFormat::Jsonl => self.print_json(RowFormat::Jsonl, &[], console)?,
            DiffFormat::Csv => self.print_csv(console)?,
            DiffFormat::Commands => {
                self.question.answer_from(script::write_script(self, console.out)?)
            }
        };
        Ok((answer, Shown::Rows))
    }

    /// A saved answer is read without the notes on stderr.
    fn saved_caveats(&self, answer: &DiffAnswer) -> Vec<Caveat> {
        let mut caveats = answer.verdict.caveats().to_vec();
        caveats.extend(self.inputs.input_caveats());
        caveats
    }

    /// The exit status needs the totals, even if nobody reads on.
    fn for_each_change(
        &self,
        show: &mut dyn FnMut(AssessedDifference) -> io::Result<()>,
    ) -> io::Result<Totals> {
        self.comparison.run(&mut |change| if self.is_unread() { Ok(()) } else { show(change) })
    }

    fn is_unread(&self) -> bool {
        self.ctx.is_output_discarded.load(Ordering::Relaxed)
    }

    /// Like diff(1), it prints nothing for a script if there is no difference.
    fn print_text(&self, console: &mut Console<'_>) -> io::Result<(DiffAnswer, Shown)> {
        let (answer, summary) = self.answer_for_page();
        if !answer.has_rows() && !console.is_terminal && self.inputs.preview.is_none() {
            return Ok((answer, Shown::Rows));
        }
        text::print(self, &answer, summary.as_deref(), console)?;
        Ok((answer, Shown::Page))
    }

    /// The answer, with its folded rows unless `-v` lists each change.
    fn answer_for_page(&self) -> (DiffAnswer, Option<Vec<SummaryRow>>) {
        if self.args.verbose == 0
            && let Some((answer, rows)) = self.question.summarize(self.ctx.flags.reveal, &|| true)
        {
            return (answer, Some(rows));
        }
        (self.question.answer(), None)
    }

    /// The headline of `verdict`, once `--strict` has been applied to the inputs.
    fn add_first_lines(&self, verdict: &Answer, page: &mut Page) {
        let flags = &self.ctx.flags;
        let verdict = verdict.clone().with_defects(&defects_of_both(self.inputs, flags));
        page.add_headline(verdict.with_strictness(flags.strict).headline());
    }

    /// The first and the last lines of a page on the unused files, and on `--assume`.
    fn doubts(&self, verdict: &Answer) -> [DoubtLines; 2] {
        let log = self.inputs.after.state.image().log();
        let doubts = doubts_about_inputs(verdict, &self.inputs.input_caveats(), log);
        let detail = Detail::from_verbose(self.args.verbose > 0);
        [doubts.first_lines(detail), doubts.last_lines(detail)]
    }

    /// Shows the folded rows, or else a row for each change.
    fn for_each_row(
        &self,
        summary: Option<&[SummaryRow]>,
        show: &mut dyn FnMut(&SummaryRow) -> io::Result<()>,
    ) -> io::Result<()> {
        if let Some(rows) = summary {
            return rows.iter().try_for_each(show);
        }
        // The exit status is known, so the rows can end as soon as nobody reads them.
        let listed = self.question.for_each_row(self.ctx.flags.reveal, &mut |row| {
            if self.is_unread() { Err(None) } else { show(&row).map_err(Some) }
        });
        if let Err(Some(error)) = listed { Err(error) } else { Ok(()) }
    }

    fn print_json(
        &self,
        format: RowFormat,
        caveats: &[Caveat],
        console: &mut Console<'_>,
    ) -> io::Result<DiffAnswer> {
        let inputs = self.inputs;
        let reveal = self.ctx.flags.reveal;
        let caveats = inputs.caveats(caveats);
        let header = json::DocumentHeader::new(inputs, caveats);
        let mut rows = RowWriter::begin(format, (&header, "changes"), "", console.out)?;
        rows.write_caveats(caveats, json::CAVEAT_COLUMNS, console.out)?;
        let totals = self.for_each_change(&mut |change| {
            rows.write(&json::Change::new(inputs, &change, reveal), console.out)
        })?;
        for change in &totals.unrated {
            rows.write(&json::Change::unrated(inputs, change, reveal), console.out)?;
        }

        let answer = self.question.answer_from(totals);
        rows.end(&json::Totals::new(&answer), console.out)?;
        Ok(answer)
    }

    fn print_csv(&self, console: &mut Console<'_>) -> io::Result<DiffAnswer> {
        let reveal = self.ctx.flags.reveal;
        let csv = CsvWriter::new(json::CSV_HEADER, console.out)?;
        self.inputs.caveats(&[]).write_csv(&csv, json::CAVEAT_COLUMNS, console.out)?;
        let mut write =
            |rows: ChangeRows<'_>| rows.iter().try_for_each(|row| csv.write_row(&row, console.out));
        let totals = self.for_each_change(&mut |change| write(ChangeRows::new(&change, reveal)))?;
        for unrated in &totals.unrated {
            write(ChangeRows::unrated(unrated, reveal))?;
        }
        Ok(self.question.answer_from(totals))
    }

    /// Puts on stderr what the output does not say.
    fn add_notes(&self, answer: &DiffAnswer, shown: Shown) {
        let Self { args, inputs, ctx, .. } = self;
        ctx.queue_notes(self.question.list_notes(answer, shown));

        let accepts = |terms: &str| {
            let mut approved = DiffArgs::clone(args);
            approved.selection.ignore.push(terms.to_owned());
            checks::check_gate(&approved, inputs).is_ok()
        };
        if !ctx.flags.quiet
            && let Some(note) = self.question.describe_approval(answer, accepts)
        {
            ctx.queue_note(note);
        }
    }
}

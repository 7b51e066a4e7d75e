//! `diff --expect`: reads the plan, and prints how the changes depart from it.

use super::change_file::{self, Script, describe_error};
use super::{DiffArgs, DiffFormat, Run, defects_of_both, json};
use crate::answers::diff::PlanAnswer;
use crate::base::text::Thousands;
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::flags::GlobalArgs;
use crate::cli::output::console::Console;
#[cfg(test)]
use crate::diff::expect::DeviationKind;
use crate::diff::expect::{Deviation, ExpectedChanges, PlanReport, check_plan};
use crate::diff::{RiskCode, Totals, is_reversed};
use crate::model::{ObjectKey, Value};
use crate::preview::ChangeFile;
use crate::render::formats::caveats::{CaveatColumns, Caveats};
use crate::render::formats::markdown::{write_header, write_page, write_row};
use crate::render::formats::rows::{RowFormat, RowWriter};
use crate::render::{Page, Row, Tone};
use itertools::Itertools as _;
use serde::Serialize;
use std::io::{self, Write};
use std::path::PathBuf;

/// Without `-v`, the text has this many rows of each kind.
const MAX_ROWS_PER_KIND: usize = 20;

pub(super) struct PlanFile {
    path: PathBuf,
    plan: Plan,
}

enum Plan {
    Changes(ExpectedChanges),
    Commands(Script),
}

/// Reads the plan, if there is one, and makes `settings` the default selection.
pub(super) fn prepare(
    args: &mut DiffArgs,
    flags: &GlobalArgs,
) -> Result<Option<PlanFile>, Failure> {
    let Some(path) = args.expect.clone() else { return Ok(None) };
    if args.format == DiffFormat::Commands {
        return Err(usage_error("--expect cannot be used with -o commands"));
    }
    let (_, risks) = args.selection.split_off_risks()?;
    if let Some(code) = risks.only.iter().chain(&risks.ignore).next() {
        return Err(usage_error(format!(
            "--expect compares changes whatever their risk; select objects instead of {code}"
        )));
    }
    if args.selection.only.is_empty() {
        args.selection.only.push("settings".to_owned());
    }

    let bytes = change_file::read(&path, ChangeFile::is_script)?;
    let plan = if ChangeFile::is_script(&bytes) {
        args.needs_known_state = true;
        Plan::Commands(Script::parse(&path, &bytes, flags)?)
    } else {
        Plan::Changes(ExpectedChanges::parse(&bytes).map_err(|it| describe_error(&path, it))?)
    };
    Ok(Some(PlanFile { path, plan }))
}

pub(super) fn run(run: &Run<'_>, plan: &PlanFile, console: &mut Console<'_>) -> CommandResult {
    let Run { inputs, comparison, question, ctx, .. } = *run;
    if inputs.compares_by_name {
        return Err(Failure::Other {
            message: "the two states are from different clusters".to_owned(),
            hint: Some("--expect needs one cluster, before and after the change".to_owned()),
        });
    }
    if is_reversed(&inputs.before.state, &inputs.after.state) {
        return Err(Failure::Other {
            message: "the first state is newer than the second".to_owned(),
            hint: Some("pass the state before the change first".to_owned()),
        });
    }
    let reveal = ctx.flags.reveal;
    let changes = match &plan.plan {
        Plan::Changes(changes) => changes,
        Plan::Commands(script) => {
            let first = &inputs.before;
            &script.rehearse(&first.state, &first.server_properties)?.to_plan(&first.state)
        }
    };
    let report = check_plan(changes, comparison, question.has_complete_states(), reveal)
        .map_err(|error| describe_error(&plan.path, error))?;
    let answer = question.answer_to_plan(&report);
    ctx.note_caveats(answer.verdict.caveats());
    ctx.queue_notes(question.describe_damage(&Totals::default()));

    if !ctx.flags.quiet {
        let caveats = [answer.verdict.caveats(), &inputs.input_caveats()].concat();
        let output = Output { report: &report, answer: &answer, caveats: inputs.caveats(&caveats) };
        output.print(run, console)?;
    }
    Ok(answer.verdict.with_defects(&defects_of_both(inputs, &ctx.flags)))
}

struct Output<'a> {
    report: &'a PlanReport,
    answer: &'a PlanAnswer,
    caveats: Caveats<'a>,
}

impl Output<'_> {
    fn print(&self, run: &Run<'_>, console: &mut Console<'_>) -> io::Result<()> {
        let Run { args, inputs, ctx, .. } = *run;
        let reveal = ctx.flags.reveal;
        let format = match args.format {
            DiffFormat::Text | DiffFormat::Commands => {
                return ctx.show_answer(&self.page(run), console);
            }
            DiffFormat::Markdown => return self.write_markdown(run, console.out),
            DiffFormat::Json => RowFormat::Json,
            DiffFormat::Jsonl => RowFormat::Jsonl,
            DiffFormat::Csv => RowFormat::Csv,
        };

        let head = json::DocumentHeader::new(inputs, self.caveats);
        let mut rows = RowWriter::begin(format, (&head, "deviations"), CSV_HEADER, console.out)?;
        let columns = CaveatColumns { mark: "deviation", summary: "summary", period: None };
        rows.write_caveats(self.caveats, columns, console.out)?;
        for deviation in &self.report.deviations {
            rows.write(&DeviationJson::new(deviation, reveal), console.out)?;
        }
        let PlanReport { planned, as_planned, already_in_place, unselected, .. } = *self.report;
        let matches = self.answer.matches;
        rows.end(&Tail { matches, planned, as_planned, already_in_place, unselected }, console.out)
    }

    fn page(&self, run: &Run<'_>) -> Page {
        let lists_all = run.args.verbose > 0;
        let mut page = Page::default();
        let [premises, closing_doubts] = run.doubts(&self.answer.verdict);
        run.add_first_lines(&self.answer.verdict, &mut page);
        page.add_doubts(premises);

        let mut rows = Vec::new();
        for (kind, group) in &self.report.deviations.iter().chunk_by(|it| it.kind) {
            let limit = if lists_all { usize::MAX } else { MAX_ROWS_PER_KIND };
            for deviation in group.take(limit) {
                let text = format!("{}: {}", deviation.subject, describe(deviation));
                rows.push(Row::new(kind.name(), text));
            }
            let omitted = self.report.count(kind).saturating_sub(limit as u64);
            if omitted > 0 {
                let text = format!("and {} more; -v lists them all", Thousands(omitted));
                rows.push(Row::new(kind.name(), text).with_tone(Tone::Dim));
            }
        }
        page.paragraph(rows);
        if let Some(scope) = &self.answer.scope {
            page.blank_line();
            page.line(scope, Tone::Dim);
        }
        page.add_closing_doubts(closing_doubts);
        page
    }

    fn write_markdown(&self, run: &Run<'_>, out: &mut dyn Write) -> io::Result<()> {
        let mut page = Page::default();
        run.add_first_lines(&self.answer.verdict, &mut page);
        page.append(super::markdown::introduction(run, self.caveats));
        write_page(&page, out)?;

        if !self.report.deviations.is_empty() {
            write_header(&["deviation", "object", "details"], out)?;
            for deviation in &self.report.deviations {
                write_row(&[deviation.kind.name(), &deviation.subject, &describe(deviation)], out)?;
            }
            writeln!(out)?;
        }
        self.answer.scope.iter().try_for_each(|scope| writeln!(out, "{scope}"))
    }
}

fn describe(deviation: &Deviation) -> String {
    let summary = &deviation.summary;
    match (deviation.risk, deviation.line) {
        (Some(risk), _) => format!("{summary} ({} risk)", risk.level().name()),
        (None, Some(line)) => format!("{summary} (line {line})"),
        (None, None) => summary.clone(),
    }
}

const CSV_HEADER: &str = "deviation,risk,riskCode,kind,object,topic,partition,node,resourceType,\
                          resource,name,field,planned,actual,line,summary";

/// An object that is not known to be as planned. With `-o jsonl` each line is one of these.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct DeviationJson<'a> {
    #[cfg_attr(test, schemars(extend("enum" = DeviationKind::ALL.map(DeviationKind::name))))]
    deviation: &'static str,
    #[serde(flatten)]
    key: &'a ObjectKey,
    /// The field that it is about, if there is a single one.
    field: Option<&'a str>,
    /// The planned new value of that field.
    planned: Option<Value>,
    /// Its value in the second state.
    actual: Option<Value>,
    /// The level of the worst risk of an extra change.
    risk: Option<&'static str>,
    risk_code: Option<&'static str>,
    /// The line of the plan that has the object.
    line: Option<usize>,
    /// For people; the wording may change.
    summary: String,
}

impl<'a> DeviationJson<'a> {
    fn new(deviation: &'a Deviation, reveal: bool) -> Self {
        let shown = |value: &Option<Value>| {
            value.clone().map(|value| if reveal { value.revealed() } else { value })
        };
        Self {
            deviation: deviation.kind.name(),
            key: &deviation.key,
            field: deviation.field.as_deref(),
            planned: shown(&deviation.planned),
            actual: shown(&deviation.actual),
            risk: deviation.risk.map(|risk| risk.level().name()),
            risk_code: deviation.risk.map(RiskCode::name),
            line: deviation.line,
            summary: format!("{}: {}", deviation.subject, deviation.summary),
        }
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct Tail {
    /// Whether exactly the planned changes happened. Null if the exit status is 2.
    matches: Option<bool>,
    /// The planned changes that are selected.
    planned: u64,
    /// Those of them that happened as planned.
    as_planned: u64,
    /// The partitions of a reassignment that did not have to move. They are not in `planned`.
    already_in_place: u64,
    /// The planned changes outside the selection.
    unselected: u64,
}

#[cfg(test)]
#[test]
fn the_schema_matches_the_types() {
    crate::cli::json_schemas::check_streamed_schema::<
        json::DocumentHeader<'static>,
        DeviationJson<'static>,
        Tail,
    >("diff-expect", "deviations");
}

//! The query options of `diff`. Its conditions narrow the comparison, and so every format. The
//! other options print its rows as a table.

use super::{DiffArgs, DiffFormat, Run, json, markdown};
use crate::answers::diff::DiffAnswer;
use crate::cli::exit_status::{Failure, usage_error};
use crate::cli::output::console::Console;
use crate::diff::ChangeRows;
use crate::query::table::Query;
use crate::render::Page;
use crate::render::formats::markdown::write_page;
use crate::render::formats::results::{ResultFormat, ResultStyle, ResultWriter};
use crate::render::formats::rows::RowFormat;
use std::io;

pub(super) fn parse(args: &DiffArgs) -> Result<Query, Failure> {
    let query = args.query.parse(ChangeRows::SCHEMA, || Ok(None))?;
    if args.expect.is_some() && args.query.is_used() {
        return Err(usage_error(
            "--expect cannot be used with a query; narrow it with --only, --ignore or an object",
        ));
    }
    if args.format == DiffFormat::Commands && prints_table(args, &query) {
        return Err(usage_error(
            "-o commands cannot be sorted, cut short or made into a table, because the order of \
             its steps protects messages; choose its steps with --where",
        ));
    }
    Ok(query)
}

pub(super) fn prints_table(args: &DiffArgs, query: &Query) -> bool {
    query.needs_table() || args.query.reorders_or_totals()
}

pub(super) fn print_table(run: &Run<'_>, console: &mut Console<'_>) -> io::Result<DiffAnswer> {
    let Run { args, query, inputs, comparison, question, ctx, .. } = *run;
    let format = match args.format {
        DiffFormat::Text | DiffFormat::Commands => ResultFormat::Rows(RowFormat::Text),
        DiffFormat::Json => ResultFormat::Rows(RowFormat::Json),
        DiffFormat::Jsonl => ResultFormat::Rows(RowFormat::Jsonl),
        DiffFormat::Csv => ResultFormat::Rows(RowFormat::Csv),
        DiffFormat::Markdown => ResultFormat::Markdown,
    };
    if format == ResultFormat::Markdown {
        let answer = question.answer();
        let mut caveats = run.saved_caveats(&answer);
        let mut page = Page::default();
        // The document is handed on without stderr, which has the refusals.
        if inputs.preview.is_some() {
            page.add_headline(answer.verdict.headline());
            caveats.retain(|caveat| !answer.is_in_headline(caveat));
        }
        page.append(markdown::introduction(run, inputs.caveats(&caveats)));
        if inputs.compares_by_name
            && let Some(warning) = question.describe_states()
        {
            page.line(warning, None);
        }
        write_page(&page, console.out)?;
    }

    let style =
        ResultStyle { format, paint: console.paint, screen_width: console.terminal_width() };
    let mut writer = ResultWriter::new(query, style);
    let mut push = |rows: ChangeRows<'_>| {
        let rows = rows.counted_in(comparison);
        rows.iter().try_for_each(|row| writer.push(&row, console.out).map(drop))
    };
    let reveal = ctx.flags.reveal;
    let totals = comparison.run(&mut |change| push(ChangeRows::new(&change, reveal)))?;
    for unrated in &totals.unrated {
        push(ChangeRows::unrated(unrated, reveal))?;
    }

    let answer = question.answer_from(totals);
    let caveats = run.saved_caveats(&answer);
    let sources = json::DocumentHeader::new(inputs, inputs.caveats(&caveats));
    writer.finish(question.may_lack_changes(), &sources, console.out)?;
    Ok(answer)
}

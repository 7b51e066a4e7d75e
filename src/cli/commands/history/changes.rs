//! `--changes`: a row for each field that a record changed.

use super::cluster::check_names;
use super::{HistoryArgs, table};
use crate::answers::doubts::notes;
use crate::answers::history::{HistoryQuestion, explain_lack_of_records};
use crate::base::answer::Answer;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::CommandResult;
use crate::cli::output::console::Console;
use crate::history::rows::{ChangeRow, read_changes};
use crate::history::{Coverage, HistoryOptions};
use crate::log::BaseSnapshot;
use crate::query::table::Query;
use crate::render::formats::caveats::{Caveats, Damage};
use std::cell::OnceCell;

pub(super) fn run(
    args: &HistoryArgs,
    query: &Query,
    options: &HistoryOptions,
    input: &InputRequest,
    ctx: &Context,
    console: &mut Console<'_>,
) -> CommandResult {
    let log = ctx.open_log_with_base(&args.path, BaseSnapshot::EarliestWithDeleted, input)?;
    let paths = std::slice::from_ref(&args.path);
    let bounds = options.bounds;
    let doubts =
        ctx.find_doubts(paths, &log, bounds, &|it| options.selection.can_select(it), input);
    ctx.warn_of_contradictions(&doubts.contradictions);

    let mut writer = table::begin(args, query, bounds, console)?;
    let write_error = OnceCell::new();
    let mut print = |row: &ChangeRow<'_, '_>| {
        if write_error.get().is_none()
            && let Err(error) = writer.push(row, console.out)
        {
            drop(write_error.set(error));
        }
    };
    let state = read_changes(&log, options, &write_error, &mut print);
    write_error.into_inner().map_or(Ok(()), Err)?;
    let Some(state) = state else { return Ok(Answer::shown()) };
    ctx.warnings.warn_if_damaged(&state);

    let coverage = Coverage::of_records(&log);
    let question = HistoryQuestion::new(query, bounds, &coverage, &state);
    let findings = question.changes(writer.matches());
    let mut others =
        Vec::from_iter(explain_lack_of_records(&coverage, coverage.has_records(), bounds));
    others.extend(check_names(args, &state, bounds, ctx)?);
    others.extend(ctx.input_caveats(paths, input));
    if !args.bounds.ends_in_past() {
        others.extend(ctx.find_dead_node(&args.path, &log, args.fail_on_match, input));
    }
    others.extend(findings.caveats);

    let caveats = Caveats {
        gaps: &coverage.gaps(bounds),
        contradictions: &doubts.contradictions,
        damage: &Damage::of_state(&state),
        others: &others,
    };
    table::finish(args, writer, findings.may_lack_rows, (&state, caveats), ctx, console)?;
    if others.is_empty() && findings.matches.certain == 0 {
        ctx.queue_note(notes::no_match("changes"));
    }
    ctx.note_caveats(&others);

    let defects = ctx.defects_with_newest_snapshot(&log, &state, input)?;
    let answer = question.answer(args.fail_on_match, findings.matches, &others);
    Ok(doubts.apply_to(answer.with_defects(&defects)))
}

//! `info` about a moment before the oldest snapshot: the open outages, and no verdict.

use super::args::{CheckArgs, CheckFormat};
use super::{json, open_past_log};
use crate::answers::check::open_outages::OpenOutages;
use crate::base::ids::{Offset, Timestamp};
use crate::cli::args::fail_on::FailOn;
use crate::cli::context::Context;
use crate::cli::exit_status::{CommandResult, interrupted_error};
use crate::cli::output::console::Console;
use crate::cli::output::progress::TerminalProgress;
use crate::history::rows::IntervalRow;
use crate::image::{Needs, State};
use crate::render::formats::caveats::Envelope;
use crate::render::{Page, Tone, describe_last_record, log_identity_rows};
use serde::Serialize;

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct PartlyKnownEntry<'a> {
    #[serde(flatten)]
    envelope: Envelope<'a>,
    /// The outages that had not ended, as in `history`, the worst first.
    outages: Vec<IntervalRow<'a>>,
    /// The first offset at which nothing is unknown.
    first_known_offset: Option<Offset>,
    first_known_time: Option<Timestamp>,
}

/// A gate needs a verdict, and the other formats list problems.
pub(super) fn can_answer(args: &CheckArgs) -> bool {
    matches!(args.fail_on, None | Some(FailOn::Never))
        && matches!(args.format, CheckFormat::Text | CheckFormat::Json)
}

pub(super) fn info(args: &CheckArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let input = &ctx.request(Needs::Nothing);
    let state = State::read(open_past_log(&args.paths, input, ctx)?);
    let files = ctx.find_server_properties(&args.paths[0], input);
    let caveats = ctx.check_state(&args.paths, &state, &|_| true, input);
    let progress = TerminalProgress::new("reading the history", &ctx.interrupted);
    let outages = OpenOutages::find(&state, &files, &progress).ok_or_else(interrupted_error)?;
    drop(progress);
    let answer = OpenOutages::answer(&caveats.doubts);

    if args.format == CheckFormat::Json {
        let OpenOutages { history, first_known, .. } = outages;
        let causes = history.causes();
        let rows = history.intervals.iter().map(|it| IntervalRow::new(it, causes.of(it)));
        let entry = PartlyKnownEntry {
            envelope: Envelope::new(&state, caveats.as_caveats()),
            outages: rows.collect(),
            first_known_offset: first_known.map(|first| first.offset),
            first_known_time: first_known.map(|first| first.time),
        };
        json::print_partly_known(entry, console.out)?;
    } else {
        let mut page = Page::default();
        page.add_headline(answer.headline());
        if let Some(text) = describe_last_record(state.image()) {
            page.line(text, Tone::Dim);
            ctx.omit_requested_time();
        }
        page.append(outages.page(&state));
        page.blank_line();
        page.append(Page::from(log_identity_rows(state.image())));
        console.show(&page)?;
    }
    Ok(answer)
}

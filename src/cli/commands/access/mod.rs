//! `access`: who may do what, through which ACL, and since when.

mod json;
mod question;

use crate::answers::access::AccessReview;
use crate::cli::args::at_flag::{AtArg, FromToArgs};
use crate::cli::args::period::NeededCopies;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::CommandResult;
use crate::cli::output::console::Console;
use crate::history::{Coverage, Gap, HistoryBounds};
use crate::image::{Needs, State};
use crate::kafka::codes::AclOperation;
use crate::log::{BaseSnapshot, Log, ServerProperties};
use crate::model::Kind;
use crate::model::access::{AccessFilter, AccessHistory, Principal, Right};
use crate::render::Page;
use crate::render::formats::caveats::{Caveats, Damage};
use crate::render::formats::markdown;
use crate::render::formats::rows::RowFormat;
use crate::render::pages::access::access_page;
use clap::{Args, ValueEnum};
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;

/// Show who can do what, which ACL grants it, and since when
///
/// Evaluates the ACLs as Kafka's StandardAuthorizer does, with the settings of the nodes that
/// decide on each operation. With --from or --to, lists everyone who had access at any time in that
/// period.
///
/// With --operation, exits with 0 if the operation is allowed, 1 if it is denied, and 2 if
/// kraftlens cannot tell or rows may be missing. A denial and a complete list need the
/// server.properties of the nodes that decide.
#[derive(Debug, Args)]
#[command(
    mut_arg("at", |arg| arg.conflicts_with_all(["from", "to"])),
    after_help = "\
Examples:
  kraftlens access /var/lib/kafka topic:orders
  kraftlens access /var/lib/kafka User:billing -o markdown
  kraftlens access /var/lib/kafka User:billing topic:orders --operation read
  kraftlens access /var/lib/kafka 'topic:pay*' --from yesterday -o csv"
)]
pub(crate) struct AccessArgs {
    /// Directory, file or archive to read, or - for stdin
    path: PathBuf,

    /// Only this principal, such as User:alice
    principal: Option<String>,

    /// Only this resource: topic:NAME, 'group:PREFIX*', transactional-id:NAME, cluster, ...
    resource: Option<String>,

    /// Only this operation: read, write, describe, alter-configs, ...
    #[arg(long, value_name = "NAME", value_parser = question::parse_operation)]
    operation: Option<AclOperation>,

    /// Only for a client with this IP address
    #[arg(long, value_name = "ADDRESS")]
    host: Option<IpAddr>,

    #[command(flatten)]
    pub(crate) at: AtArg,

    #[command(flatten)]
    bounds: FromToArgs,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = AccessFormat::Text)]
    format: AccessFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum AccessFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
    /// One JSON object per right
    Jsonl,
    /// Comma-separated, for spreadsheets
    Csv,
    /// A table for a ticket or a wiki
    Markdown,
}

pub(crate) fn run(args: &AccessArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let input = &ctx.request(Needs::Nothing);
    let filter = question::parse_filter(args)?;
    let bounds = args.bounds.resolve(&args.path, input, ctx)?;
    let state = ctx.leak_if_exiting(ctx.read_unchecked_state(&args.path, input)?);
    let files = ctx.find_server_properties(&args.path, input);
    let period = ctx.needed_period(&args.path, bounds, input, |log| {
        needed_copies(&replay(log, &state, &files), &filter, bounds)
    });
    let input = &InputRequest { period, ..input.clone() };
    let log = ctx.open_log_with_base(&args.path, BaseSnapshot::EarliestWithDeleted, input)?;
    let coverage = Coverage::with_former_logs(&log);
    let history = ctx.leak_if_exiting(replay(&log, &state, &files));

    let mut review;
    let selects = |kind| matches!(kind, Kind::Acl | Kind::StaticConfig);
    let paths = std::slice::from_ref(&args.path);
    let doubts = if args.bounds.is_given() {
        review = AccessReview::of_period(&history, state.image(), &filter, &coverage, bounds);
        ctx.find_doubts(paths, &log, bounds, &selects, input)
    } else {
        review = AccessReview::of_state(&history, state.image(), &filter);
        review.add_gaps_in_history(&coverage);
        let moment = HistoryBounds::of_state(ctx.at);
        ctx.find_doubts(paths, state.image().log(), moment, &selects, input)
    };
    if let Some(gap) = Gap::at_moment(state.image().log(), ctx.at) {
        review.add_gap_at_moment(gap);
    }
    if doubts.lacks_files {
        review.add_unread_file();
    }
    let is_gate = args.operation.is_some();
    if !args.bounds.ends_in_past()
        && let Some(caveat) = ctx.find_dead_node(&args.path, state.image().log(), is_gate, input)
    {
        review.add_dead_node(caveat);
    }
    review.add_contradictions(doubts.contradictions);
    review.caveats.extend(ctx.input_caveats(paths, input));
    let answer = review.answer(&state).with_strictness(ctx.flags.strict);

    ctx.warnings.warn_if_damaged(&state);
    ctx.warn_of_contradictions(&review.contradictions);
    if args.format != AccessFormat::Text {
        ctx.print_queued_warnings(console);
    }
    let damage = Damage::of_state(&state);
    let header = json::DocumentHeader::new(&review, &history, &state, &damage);
    match args.format {
        AccessFormat::Text => {
            ctx.show_answer(&access_page(&review, &answer, state.image()), console)?;
            ctx.omit_requested_time();
        }
        AccessFormat::Markdown => {
            let mut document = Page::default();
            review.contradictions.iter().for_each(|it| document.line(it.to_string(), None));
            document.append(access_page(&review, &answer, state.image()));
            markdown::write_page(&document, console.out)?;
        }
        AccessFormat::Json => json::write(RowFormat::Json, &header, &review, console.out)?,
        AccessFormat::Jsonl => json::write(RowFormat::Jsonl, &header, &review, console.out)?,
        AccessFormat::Csv => json::write(RowFormat::Csv, &header, &review, console.out)?,
    }
    console.out.flush()?;
    if matches!(args.format, AccessFormat::Jsonl | AccessFormat::Csv) {
        ctx.queue_notes(review.gaps.iter().map(Gap::to_string));
        ctx.note_caveats(&review.caveats);
    }
    Ok(answer)
}

/// The history up to `state` or, if `log` leaves out the newest copies, up to the end of `log`.
fn replay(log: &Arc<Log>, state: &State, files: &[ServerProperties]) -> AccessHistory {
    let state_log = state.image().log();
    if state_log.cutoff_offset().is_some() || log.path() == state_log.path() {
        return AccessHistory::replay(log, state.image(), files);
    }
    AccessHistory::replay(log, State::read(Arc::clone(log)).image(), files)
}

/// A right is shown with its beginning and its end, which may be far outside the period.
fn needed_copies(
    history: &AccessHistory,
    filter: &AccessFilter,
    bounds: HistoryBounds,
) -> NeededCopies {
    // Only all copies together can tell a principal that never had an ACL.
    let principal = &filter.scope.principal;
    if matches!(principal, Principal::Named(_)) && !history.has_acl_for(principal) {
        return NeededCopies::ALL;
    }

    let mut needed = NeededCopies::default();
    for Right { period, .. } in history.rights(filter) {
        if bounds.may_overlap(period) {
            needed.earlier |= period.since.is_none_or(|since| !since.is_exact);
            needed.later |= period.until.is_none_or(|until| !until.is_exact);
        }
    }
    needed
}

fn caveats_of<'a>(review: &'a AccessReview<'_>, damage: &'a [Damage]) -> Caveats<'a> {
    Caveats {
        gaps: &review.gaps,
        contradictions: &review.contradictions,
        damage,
        others: &review.caveats,
    }
}

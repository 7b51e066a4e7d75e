//! The history of the whole cluster.

use super::rows::{EventRow, IntervalRow, RowWriter, event_rows};
use super::{Days, Format, HistoryArgs, last_offset};
use crate::cli::common::Common;
use crate::cli::console::Console;
use crate::cli::follow::{Following, cut_words};
use crate::cli::outcome::{Answer, Outcome};
use crate::history::{
    Bounds, BrokerState, ClusterEvent, ClusterHistory, History, HistoryOptions, Interval, IntervalKind, Recorder,
};
use crate::image::{News, Pass};
use crate::log::{Base, Batch, Log, Moment};
use crate::model::Query;
use crate::page::{Page, Tone};
use crate::text::{Clock, shell_word};
use std::sync::Arc;

pub(super) fn run(args: &HistoryArgs, options: HistoryOptions, common: &Common, console: &mut Console<'_>) -> Answer {
    let log = common.open_from(&args.path, Base::History)?;
    let mut pass = Pass::new(&log, Recorder::new(&log, options));
    pass.read_all();
    let (state, recorder) = pass.finish_with();
    common.warnings.add(&state);
    args.selection.check_or(&[state.image()], |query| is_mentioned(query, &log))?;
    let history = recorder.finish();
    let intervals = || history.intervals.iter().map(|interval| IntervalRow::new(interval, history.cause(interval)));
    match args.format {
        Format::Text => console.show(&page(args, &log, &history))?,
        Format::Csv | Format::Jsonl if args.intervals => {
            let mut writer = RowWriter::begin(args.format, &log, IntervalRow::COLUMNS, console.out)?;
            intervals().try_for_each(|row| writer.write(&row, console.out))?;
        }
        Format::Csv | Format::Json | Format::Jsonl => {
            let mut writer = RowWriter::begin(args.format, &log, EventRow::COLUMNS, console.out)?;
            event_rows(&history.events, &mut 0).iter().try_for_each(|row| writer.write(row, console.out))?;
            writer.end(intervals(), console.out)?;
        }
    }
    if history.range.is_none() {
        let hint = "a snapshot has no history; open the whole metadata directory to read the log";
        writeln!(console.err, "kraftlens: {hint}")?;
    } else if history.events.is_empty() && !args.intervals {
        writeln!(console.err, "kraftlens: no events; name an object to see all of its changes")?;
    }
    let mut outcome = Outcome::of(state.defects());
    outcome.defects.extend(common.damage_of_newest(&log)?.beyond(state.defects()));
    Ok(outcome)
}

/// Whether any record is about the object, which may have been deleted since.
fn is_mentioned(query: &Query, log: &Arc<Log>) -> bool {
    let history = History::new(log, query.clone(), Bounds::default(), |_| {}).alone();
    history.read(log, &()).is_some_and(|(_, history)| history.met() > 0)
}

/// Keeps printing events as the node writes them.
pub(super) fn follow(
    args: &HistoryArgs,
    mut options: HistoryOptions,
    common: &Common,
    console: &mut Console<'_>,
) -> Answer {
    let mut following = Following::open(&args.path, common, Base::History)?;
    let mut writer = RowWriter::begin(args.format, following.followed.log(), EventRow::COLUMNS, console.out)?;
    let mut recorder = Recorder::new(following.followed.log(), options.clone());
    let (mut days, mut next_id) = (Days::default(), 0);
    loop {
        recorder = following.followed.read(recorder);
        let events = recorder.take_new_events();
        if args.format == Format::Text {
            let mut page = Page::default();
            events.iter().for_each(|event| add_event(event, 0, args.verbose, &mut days, &mut page));
            console.show(&page)?;
        } else {
            event_rows(&events, &mut next_id).iter().try_for_each(|row| writer.write(row, console.out))?;
        }
        console.out.flush()?;
        if following.is_past(last_offset(options.bounds)) {
            break;
        }
        match following.next()? {
            None => break,
            Some(News::More { .. }) => recorder.continue_with(following.followed.log()),
            Some(News::Other(diverged)) => {
                writeln!(console.err, "kraftlens: {}", cut_words(&diverged))?;
                options.bounds.from = Some(Moment::Offset(diverged.at));
                recorder = Recorder::new(following.followed.log(), options.clone());
            }
        }
    }
    Ok(Outcome::of(following.followed.state().defects()))
}

fn page(args: &HistoryArgs, log: &Log, history: &ClusterHistory) -> Page {
    let (mut page, mut days) = (Page::default(), Days::default());
    if let (Some(_), Some((first, _)), None) = (log.checkpoint(), history.range, args.from) {
        let when = Clock(first.time);
        let is_older = |batch: Batch<'_>| !batch.in_checkpoint() && batch.header().base_offset < log.apply_from();
        let note = if log.batches().any(is_older) {
            format!(
                "What happened before {when} is unknown: no snapshot has the earlier state. The records are still \
                 here: `kraftlens records {} --to {}`",
                shell_word(&log.path().to_string_lossy()),
                log.apply_from().plus(-1)
            )
        } else {
            format!("The log has no history before {when}.")
        };
        page.line(note, Tone::Quiet);
    }
    if args.intervals {
        let is_up = |interval: &&Interval| matches!(interval.kind, IntervalKind::Broker { state: BrokerState::Up, .. });
        for interval in history.intervals.iter().filter(|interval| args.verbose || !is_up(interval)) {
            let cause = history.cause(interval).filter(|_| interval.is_of_partitions());
            let cause = cause.map_or_else(String::new, |cause| format!("; began with: {}", cause.headline()));
            let earlier = if interval.began_earlier { "; began before the log" } else { "" };
            let text = format!("{} {}{cause}{earlier}", interval.title(), interval.lasted());
            days.add(interval.start.time, text, interval.severity().and_then(Tone::of), &mut page);
        }
        return page;
    }
    history.events.iter().for_each(|event| add_event(event, 0, args.verbose, &mut days, &mut page));
    if !args.verbose && history.events.iter().any(ClusterEvent::is_fold) {
        page.gap();
        page.line("-v unfolds restarts and groups; --intervals lists the outages.", Tone::Quiet);
    }
    page
}

fn add_event(event: &ClusterEvent, depth: usize, unfold: bool, days: &mut Days, page: &mut Page) {
    let offset = if unfold { format!(" (offset {})", event.start.offset) } else { String::new() };
    let text = format!("{}{}{offset}", "| ".repeat(depth), event.summary());
    days.add(event.start.time, text, event.severity().and_then(Tone::of), page);
    for child in event.children.iter().filter(|_| unfold) {
        add_event(child, depth + 1, unfold, days, page);
    }
}

//! Reads the events, and prints them in each format.

use super::rows::{DocumentFooter, INTERVAL_CAVEAT_COLUMNS, begin_rows};
use super::{DayHeadings, HistoryArgs, HistoryFormat, gaps_page, markdown, table};
use crate::answers::doubts::notes;
use crate::answers::history::{
    Findings, HistoryListing, HistoryQuestion, doubts_about_inputs, explain_lack_of_records,
    find_unapplied_records,
};
use crate::base::answer::Conclusion;
use crate::base::caveat::Caveat;
use crate::base::text::{DAY_MS, Detail, HumanTime, Thousands, wall_clock};
use crate::cli::args::object_name::absence_error;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandResult, Failure};
use crate::cli::follow::FollowSession;
use crate::cli::output::console::Console;
use crate::diff::describe_state;
use crate::history::rows::{EventRow, IntervalRow, event_rows};
use crate::history::{
    ClusterEvent, ClusterEventKind, ClusterHistory, Coverage, Elapsed, EventRanking, Gap,
    HistoryBounds, HistoryOptions, HistoryRecorder, Interval, ObjectName, Presence, TopicChange,
    describe_fold, events_named, is_mentioned_in_log, split_into_folds,
};
use crate::image::{Image, LiveUpdate, ReplayPass, State};
use crate::log::{BaseSnapshot, Log, Moment};
use crate::model::nodes::format_since;
use crate::model::{Kind, Selector};
use crate::query::table::Query;
use crate::render::formats::caveats::{Caveats, Damage};
use crate::render::formats::rows::RowFormat;
use crate::render::records::formats::formatter::describe_divergence;
use crate::render::{Page, Row, Tone, UNKNOWN_DELETER_NOTE};
use std::borrow::Cow;
use std::io;
use std::sync::Arc;

/// A terminal folds the uncertain removals of a history that has more.
const MAX_UNFOLDED_UNCERTAIN_EVENTS: usize = 5;

/// The rows that a query is about.
enum Rows<'h> {
    Events(Vec<EventRow<'h>>),
    Intervals(Vec<IntervalRow<'h>>),
    /// Prose without a query needs none.
    None,
}

/// A history with all that is printed around it.
struct Report<'a> {
    args: &'a HistoryArgs,
    options: &'a HistoryOptions,
    history: &'a ClusterHistory,
    state: &'a State,
    caveats: Caveats<'a>,
    /// Set if `--only` names intervals.
    total: Option<Elapsed>,
}

pub(super) fn run(
    args: &HistoryArgs,
    query: &Query,
    options: HistoryOptions,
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

    let (state, history, state_at_start) = replay(args, &options, &log);
    let history = ctx.leak_if_exiting(history);
    ctx.warnings.warn_if_damaged(&state);
    let has_replayed = history.replayed_range.is_some();
    let mut others =
        Vec::from_iter(explain_lack_of_records(&history.coverage, has_replayed, bounds));
    let has_records = others.is_empty();
    others.extend(check_names(args, &state, bounds, ctx)?);
    let of_inputs = ctx.input_caveats(paths, input);
    others.extend_from_slice(&of_inputs);
    if !args.bounds.ends_in_past() {
        others.extend(ctx.find_dead_node(&args.path, &log, args.fail_on_match, input));
    }

    let question = HistoryQuestion::new(query, bounds, &history.coverage, &state);
    let events;
    let is_query = args.query.is_used() || args.fail_on_match;
    let mut total = None;
    let needs_rows = is_query || args.format.row_format().is_some();
    let (rows, findings) = if args.intervals && (needs_rows || !args.kinds.only.is_empty()) {
        let (rows, findings) = question.intervals(&history);
        if !args.kinds.only.is_empty() && !args.query.is_used() {
            total = Some(question.total_duration(&rows, &findings));
        }
        (Rows::Intervals(rows), findings)
    } else if needs_rows {
        let ranking = EventRanking::new(&history);
        events = important_events(args, &history, &ranking);
        let (rows, findings) = question.events(&events, &ranking);
        (Rows::Events(rows), findings)
    } else {
        (Rows::None, Findings::default())
    };
    let listing = HistoryListing {
        selection: &options.selection,
        is_of_intervals: args.intervals,
        adds_intervals: args.format == HistoryFormat::Json,
        is_document: matches!(args.format, HistoryFormat::Json | HistoryFormat::Markdown),
        includes_kind: &|name| args.kinds.includes(name),
        selects_kinds: !args.kinds.is_empty(),
        leaves_out_offline_time: args.kinds.leaves_out_offline_time(),
    };
    if is_query {
        others.extend(findings.caveats);
    } else {
        others.extend(question.find_caveats(&history, &listing));
    }

    let caveats = Caveats {
        gaps: &history.coverage.gaps(bounds),
        contradictions: &doubts.contradictions,
        damage: &Damage::of_state(&state),
        others: &others,
    };
    let report =
        Report { args, options: &options, history: &history, state: &state, caveats, total };
    match args.format.row_format() {
        Some(format) if !query.needs_table() => report.print_rows(format, query, rows, console)?,
        _ if args.query.is_used() => {
            let mut writer = table::begin(args, query, bounds, console)?;
            match &rows {
                Rows::Events(rows) => writer.push_all(rows, console.out)?,
                Rows::Intervals(rows) => writer.push_all(rows, console.out)?,
                Rows::None => {}
            }
            table::finish(args, writer, findings.may_lack_rows, (&state, caveats), ctx, console)?;
        }
        _ if args.format == HistoryFormat::Markdown => report.print_markdown(console)?,
        _ => {
            let mut page = report.page(state_at_start, console.is_terminal);
            let doubts = doubts_about_inputs(&of_inputs, &log);
            page.add_closing_doubts(doubts.last_lines(Detail::from_verbose(args.verbose)));
            ctx.show_answer(&page, console)?;
        }
    }

    let matches = args.query.is_used().then_some(findings.matches);
    let is_complete = has_records && caveats.damage.is_empty();
    ctx.queue_notes(question.explain_rows(&history, &listing, matches, &others, is_complete));
    ctx.note_caveats(&others);

    let defects = ctx.defects_with_newest_snapshot(&log, &state, input)?;
    let answer = question.answer(args.fail_on_match, findings.matches, &others);
    Ok(doubts.apply_to(answer.with_defects(&defects)))
}

/// Returns the last state, the history, and how OBJECT was at its start if that is to be shown.
fn replay(
    args: &HistoryArgs,
    options: &HistoryOptions,
    log: &Arc<Log>,
) -> (State, Arc<ClusterHistory>, Vec<Row>) {
    let shows_state_at_start =
        args.format == HistoryFormat::Text && !args.intervals && !args.query.is_used();
    let (Some(object), true) = (&args.object, shows_state_at_start) else {
        let (state, history) = ClusterHistory::replay_with_state(log, options, &())
            .expect("nothing cancels without a progress reporter");
        return (state, history, Vec::new());
    };

    let mut pass = ReplayPass::new(log, HistoryRecorder::new(log, options.clone()));
    let (first_batch, _) = log.split_batches_at_offset(options.bounds.last_offset_before(log));
    pass.read_batches(0..first_batch);
    let state_at_start =
        describe_state_at_start(&object.selector, pass.replay().image(), options, args.verbose);
    pass.read_batches(first_batch..log.batch_count());
    let (state, recorder) = pass.finish_with_observer();
    (state, Arc::new(recorder.finish()), state_at_start)
}

impl Report<'_> {
    fn describe_total(&self) -> Option<String> {
        self.history.intervals.iter().find(|interval| is_listed(self.args, interval))?;
        Some(self.args.kinds.describe_total(self.total?, self.options.bounds))
    }

    fn page(&self, state_at_start: Vec<Row>, is_for_terminal: bool) -> Page {
        let Self { args, options, history, caveats, .. } = *self;
        let log = self.state.image().log();
        let bounds = options.bounds;
        let mut page = gaps_page(caveats.gaps, args.verbose);
        if !state_at_start.is_empty() && is_state_known_at_start(log, bounds, caveats.gaps) {
            add_state_at_start(state_at_start, log, &mut page);
        }

        if args.intervals {
            add_intervals(args, history, &mut page);
            if let Some(sentence) = self.describe_total() {
                page.blank_line();
                page.line(sentence, Tone::Heading);
            }
        } else {
            let asks_for_some =
                options.selection.wanted_terms().next().is_some() || !args.kinds.only.is_empty();
            let folding = if !is_for_terminal || args.verbose {
                Folding::Nothing
            } else if asks_for_some {
                Folding::UncertainRemovals
            } else {
                Folding::LessImportant
            };
            if args.kinds.only.is_empty() {
                add_problems_at_start(&history.problems_at_start(bounds), args.verbose, &mut page);
            }
            add_events(args, history, folding, &mut page);
        }

        if let Some(sentence) = describe_end_of_period(bounds) {
            page.blank_line();
            page.line(sentence, Tone::Dim);
        }
        page
    }

    fn print_markdown(&self, console: &mut Console<'_>) -> io::Result<()> {
        let Self { args, history, .. } = *self;
        let bounds = self.options.bounds;
        let mut sentences = markdown::describe_caveats(args, self.caveats, self.state);
        sentences.extend(self.describe_total());
        markdown::write_question(args, bounds, sentences, console.out)?;
        markdown::write_heading(args, console.out)?;
        if args.intervals {
            return markdown::write_intervals(history, &|it| is_listed(args, it), console.out);
        }

        if args.kinds.only.is_empty() {
            markdown::write_problems_at_start(&history.problems_at_start(bounds), console.out)?;
        }
        let events = listed_events(args, history, &EventRanking::new(history));
        markdown::write_events(&events, args.verbose, console.out)
    }

    /// A JSON document has both events and intervals, and the query applies to one of them.
    fn print_rows(
        &self,
        format: RowFormat,
        query: &Query,
        rows: Rows<'_>,
        console: &mut Console<'_>,
    ) -> io::Result<()> {
        let Self { history, caveats, .. } = *self;
        let out = &mut *console.out;
        let (events, intervals) = match rows {
            Rows::Intervals(rows) if format != RowFormat::Json => {
                return print_intervals(format, &query.select(rows), caveats, out);
            }
            Rows::Intervals(rows) => {
                let ranking = EventRanking::new(history);
                (event_rows(&history.events, &ranking, &mut 0), query.select(rows))
            }
            Rows::Events(rows) => {
                let causes = history.causes();
                let all = history.intervals.iter().map(|it| IntervalRow::new(it, causes.of(it)));
                (query.select(rows), all.collect())
            }
            Rows::None => return Ok(()),
        };

        let mut writer = begin_rows(format, Some(self.state), caveats, EventRow::CSV_HEADER, out)?;
        for row in events {
            writer.write(&row.with_texts(), out)?;
        }
        writer.end(&DocumentFooter { intervals, total: self.total.map(Into::into) }, out)
    }
}

fn print_intervals(
    format: RowFormat,
    rows: &[IntervalRow<'_>],
    caveats: Caveats<'_>,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let header = IntervalRow::CSV_HEADER;
    let is_csv = format == RowFormat::Csv;
    let mut writer =
        begin_rows(format, None, if is_csv { Caveats::default() } else { caveats }, header, out)?;
    if is_csv {
        writer.write_caveats(Caveats { gaps: &[], ..caveats }, INTERVAL_CAVEAT_COLUMNS, out)?;
        for gap in caveats.gaps {
            writer.write(&IntervalRow::from_gap(gap), out)?;
        }
    }
    rows.iter().try_for_each(|row| writer.write(row, out))
}

/// Prose leaves out when brokers were up, unless it is asked for that.
fn is_listed(args: &HistoryArgs, interval: &Interval) -> bool {
    args.kinds.includes(interval.kind_name())
        && (args.verbose || !interval.is_broker_up() || !args.kinds.only.is_empty())
}

fn add_state_at_start(rows: Vec<Row>, log: &Log, page: &mut Page) {
    let doubt = if log.rewound_logs().is_empty() { "" } else { ", as far as it is known" };
    page.blank_line();
    page.line(format!("At the start{doubt}"), Tone::Heading);
    page.rows(rows);
}

/// Applies `--only important`. The history keeps all events, as they are the causes of intervals.
fn important_events<'a>(
    args: &HistoryArgs,
    history: &'a ClusterHistory,
    ranking: &EventRanking,
) -> Cow<'a, [ClusterEvent]> {
    if args.only_important {
        history.events.iter().filter(|event| ranking.is_important(event)).cloned().collect()
    } else {
        Cow::Borrowed(&history.events)
    }
}

/// The events of the prose, which also applies the kinds that `--only` and `--ignore` name.
fn listed_events<'a>(
    args: &HistoryArgs,
    history: &'a ClusterHistory,
    ranking: &EventRanking,
) -> Cow<'a, [ClusterEvent]> {
    let events = important_events(args, history, ranking);
    if args.kinds.is_empty() {
        return events;
    }
    Cow::Owned(events_named(&events, &|kind| args.kinds.includes(kind)))
}

/// Fails for a name in OBJECT or `--only` that the files never mention.
pub(super) fn check_names(
    args: &HistoryArgs,
    state: &State,
    bounds: HistoryBounds,
    ctx: &Context,
) -> Result<Option<Caveat>, Failure> {
    let may_exist = |selector: &Selector| {
        state.has_unaccepted_damage() || is_mentioned_in_log(selector, state.image().log())
    };
    args.selection.check_names_exist(&[state.image()], may_exist)?;
    args.object.as_ref().map_or(Ok(None), |object| check_object(object, state, bounds, ctx))
}

/// Fails for a name that the files never mention. Returns a note on the object's records that are
/// no events because they were not applied.
fn check_object(
    object: &ObjectName,
    state: &State,
    bounds: HistoryBounds,
    ctx: &Context,
) -> Result<Option<Caveat>, Failure> {
    let log = state.image().log();
    if object.selector.names_specific_objects() {
        let resolved = object.resolve(state.image());
        match resolved.presence {
            Presence::NeverMentioned(_) if !state.has_unaccepted_damage() => {
                return Err(absence_error(&resolved, log));
            }
            Presence::NeverMentioned(_) | Presence::Unknown(_) => {
                ctx.queue_note(notes::of_absence(&resolved, log))
            }
            _ => {}
        }
    }

    Ok(find_unapplied_records(object, state, bounds))
}

/// Keeps printing events as the node writes them.
pub(super) fn follow(
    args: &HistoryArgs,
    query: &Query,
    mut options: HistoryOptions,
    input: &InputRequest,
    ctx: &Context,
    console: &mut Console<'_>,
) -> CommandResult {
    let mut following =
        FollowSession::open(&args.path, BaseSnapshot::EarliestWithDeleted, input, ctx)?;
    let log = following.live_state.log();
    // A followed log will still grow, so what is after its end is no gap.
    let mut gaps = Coverage::of_log(log).gaps(options.bounds);
    gaps.retain(|gap| gap.last_offset.is_some());
    let mut writer = None;
    match args.format.row_format() {
        Some(format) => {
            let caveats = Caveats { gaps: &gaps, ..Caveats::default() };
            writer = Some(begin_rows(format, None, caveats, EventRow::CSV_HEADER, console.out)?)
        }
        None => console.show(&gaps_page(&gaps, args.verbose))?,
    }

    let mut recorder = HistoryRecorder::new(following.live_state.log(), options.clone());
    let mut days = DayHeadings::default();
    let mut next_id = 0;
    loop {
        recorder = following.live_state.apply_new_records(recorder);
        let new = ClusterHistory { events: recorder.take_new_events(), ..Default::default() };
        let ranking = EventRanking::new(&new);
        let events = important_events(args, &new, &ranking);
        let rows = query.select(event_rows(&events, &ranking, &mut next_id));
        if let Some(writer) = &mut writer {
            for row in rows {
                writer.write(&row.with_texts(), console.out)?;
            }
        } else {
            let mut page = Page::default();
            if args.query.is_used() {
                for event in rows.iter().filter_map(EventRow::source) {
                    add_event(event, 0, false, &mut days, &mut page);
                }
            } else {
                for event in listed_events(args, &new, &ranking).iter() {
                    add_event(event, 0, args.verbose, &mut days, &mut page);
                }
            }
            console.show(&page)?;
        }
        console.out.flush()?;
        if following.has_passed_offset(options.bounds.to) {
            break;
        }
        match following.next_update()? {
            None => break,
            Some(LiveUpdate::Appended { .. }) => recorder.extend_log(following.live_state.log()),
            Some(LiveUpdate::Reopened(diverged)) => {
                let summary = describe_divergence(&diverged);
                console.note(&summary)?;
                if let Some(writer) = &mut writer
                    && diverged.has_truncation_or_gap()
                {
                    let row = EventRow::cut(
                        diverged.diverges_at,
                        following.live_state.log(),
                        summary,
                        next_id,
                    );
                    writer.write(&row, console.out)?;
                    next_id += 1;
                }
                options.bounds.from = Some(Moment::Offset(diverged.diverges_at));
                recorder = HistoryRecorder::new(following.live_state.log(), options.clone());
            }
        }
    }
    Ok(following.live_state.to_state().answer(Conclusion::Shown))
}

fn add_intervals(args: &HistoryArgs, history: &ClusterHistory, page: &mut Page) {
    let mut days = DayHeadings::default();
    let causes = history.causes();
    for interval in history.intervals.iter().filter(|it| is_listed(args, it)) {
        let cause = match causes.of(interval) {
            Some(cause) if interval.is_partition_problem() => {
                format!("; began with: {}", cause.title_without_duration())
            }
            _ => String::new(),
        };
        let earlier = if interval.began_before_log {
            "; began earlier".to_owned()
        } else if interval.not_before.is_some() {
            format!("; began {}", interval.start_time())
        } else {
            String::new()
        };
        let text = format!("{}{cause}{earlier}", interval.summary());
        days.add_line(
            interval.start.time,
            text,
            interval.severity().and_then(Tone::from_severity),
            page,
        );
    }
}

/// Which events share a line if there are many.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Folding {
    Nothing,
    /// As in the browser.
    LessImportant,
    /// All that is known to match a selection is listed.
    UncertainRemovals,
}

fn add_events(args: &HistoryArgs, history: &ClusterHistory, folding: Folding, page: &mut Page) {
    let needs_ranks = args.only_important || folding != Folding::Nothing;
    let ranking = if needs_ranks { EventRanking::new(history) } else { EventRanking::default() };
    let events = listed_events(args, history, &ranking);
    let ranked = ranking.rank(&events);
    let uncertain_count = events.iter().filter(|event| event.is_uncertain).count();
    let runs = match folding {
        Folding::LessImportant => split_into_folds(&ranked),
        Folding::UncertainRemovals if uncertain_count > MAX_UNFOLDED_UNCERTAIN_EVENTS => {
            ranked.chunk_by(|(_, a), (_, b)| a.is_uncertain && b.is_uncertain).collect()
        }
        _ => ranked.chunks(1).collect(),
    };

    let mut days = DayHeadings::default();
    for run in &runs {
        if let [(_, first), .., (_, last)] = run {
            let text = format!("{}, until {}", describe_fold(run), HumanTime(last.end.time));
            days.add_line(first.start.time, text, Some(Tone::Dim), page);
        } else {
            add_event(run[0].1, 0, args.verbose, &mut days, page);
        }
    }

    let is_deletion = |event: &ClusterEvent| {
        matches!(event.kind, ClusterEventKind::Topic { change: TopicChange::Deleted, .. })
            && !event.is_uncertain
    };
    let hint = if runs.len() < ranked.len() && folding == Folding::UncertainRemovals {
        "Use -v to list each removal."
    } else if runs.len() < ranked.len() {
        "Less important events are folded. Use -v to list them, or --only important to omit them."
    } else if events.is_empty() && !history.events.is_empty() && args.kinds.is_empty() {
        "There are no important events."
    } else if args.object.is_some() && events.iter().any(is_deletion) {
        &format!("Who deleted it? {UNKNOWN_DELETER_NOTE}")
    } else if !args.verbose && events.iter().any(ClusterEvent::is_aggregate) {
        "Use -v to expand restarts and groups, or --intervals to list the outages."
    } else {
        return;
    };
    page.blank_line();
    page.line(hint, Tone::Dim);
}

/// A date in `--to` is easily taken to include that day.
pub(super) fn describe_end_of_period(bounds: HistoryBounds) -> Option<String> {
    let Some(Moment::Time(end)) = bounds.to else { return None };
    let is_midnight = wall_clock(end).0 % DAY_MS == 0;
    is_midnight.then(|| format!("The period ends at {}, when that day begins.", HumanTime(end)))
}

/// No state is known before a reset, or for the records that are older than the snapshot.
fn is_state_known_at_start(log: &Log, bounds: HistoryBounds, gaps: &[Gap]) -> bool {
    log.former().is_none_or(|former| bounds.before_reset(&former.reset).is_none())
        && Coverage::with_former_logs(log).gaps(bounds).first() == gaps.first()
}

fn describe_state_at_start(
    object: &Selector,
    image: &Image,
    options: &HistoryOptions,
    is_verbose: bool,
) -> Vec<Row> {
    const MAX_ROWS: usize = 20;
    // A topic stands for its partitions, and a broker for its hundreds of static configs.
    let is_shown = |kind| match kind {
        Kind::Topic => !object.targets_directly(Kind::Partition),
        Kind::Partition => !object.targets_directly(Kind::Topic),
        Kind::StaticConfig => !object.can_match(Kind::Config),
        _ => true,
    };
    let (lines, omitted_count) = describe_state(
        image,
        &options.selection,
        &is_shown,
        MAX_ROWS,
        !is_verbose,
        options.reveals_secrets,
    );

    let mut rows: Vec<Row> = lines.into_iter().map(|line| Row::prose("-", line)).collect();
    if omitted_count > 0 {
        rows.push(Row::prose("-", format!("and {} more", Thousands(omitted_count))));
    }
    rows
}

/// Without these, a period in the middle of an outage would look calm.
fn add_problems_at_start(problems: &[&Interval], lists_all: bool, page: &mut Page) {
    const MAX_ROWS: usize = 8;
    if problems.is_empty() {
        return;
    }

    let mut rows = Vec::new();
    for interval in problems.iter().take(if lists_all { usize::MAX } else { MAX_ROWS }) {
        let since = format_since(interval.start_time(), |time| HumanTime(time).to_string());
        let text = describe_problem_at_start(interval);
        rows.push(
            Row::new(since, text).with_tone(interval.severity().and_then(Tone::from_severity)),
        );
    }
    rows.extend(Row::and_n_more((problems.len() - rows.len()) as u64));

    page.blank_line();
    page.line("Problems that began before this period", Tone::Heading);
    page.rows(rows);
}

pub(super) fn describe_problem_at_start(interval: &Interval) -> String {
    let mut text = interval.summary();
    if interval.affected_partitions().is_some_and(|it| it.count > 1 && it.shortest_ms.is_some()) {
        text += "; some may have been back by then";
    }
    text
}

fn add_event(
    event: &ClusterEvent,
    depth: usize,
    is_expanded: bool,
    days: &mut DayHeadings,
    page: &mut Page,
) {
    let offset = if is_expanded { event.start.offset.in_parentheses() } else { String::new() };
    let text = format!("{}{}{offset}", "| ".repeat(depth), event.summary());
    days.add_line(event.start.time, text, event.severity().and_then(Tone::from_severity), page);

    if is_expanded {
        for child in &event.children {
            add_event(child, depth + 1, is_expanded, days, page);
        }
    }
}

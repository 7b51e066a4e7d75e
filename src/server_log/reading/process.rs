//! Follows the entries of one stream, such as a file or a container, through the runs of its nodes.

use super::analysis::Analysis;
use super::anchors::{self, Anchor};
use super::failures::{Failures, RETRIED, Sighting};
use super::occurrences::{Occurrences, SeriesKey};
use super::quote::{Quote, shorten};
use super::reader::Purpose;
use super::runs::{Beginning, Casualty, OpenRun, Phase, Runs};
use super::steps::Step;
use super::subjects::{Target, find_logging_node};
use super::{ClockStep, FullText, LogLine, LoggedFailure, NodeRun, Strength, Timing};
use crate::base::ids::NodeId;
use crate::query::tree::Secrets;
use crate::server_log::catalog::{CATALOG, MessageKind};
use crate::server_log::layout::{Entry, Level, LogTime, MINUTE_MS, reports_death};

/// Threads write their entries slightly out of order.
const MAX_MS_OUT_OF_ORDER: i64 = MINUTE_MS;
/// How long the other threads of a process may go on after its fatal error.
const MAX_MS_TO_DIE: i64 = 1_000;
/// A process that is starting logs more often. After a longer silence, the log has been cut.
const MAX_MS_OF_SILENT_STARTUP: i64 = MINUTE_MS;

/// What all streams of a reader add to, or draw on.
#[derive(Default)]
pub(super) struct Shared {
    pub occurrences: Occurrences,
    pub secrets: Secrets,
    pub purpose: Purpose,
    /// The first entry at the level ERROR or FATAL.
    pub first_error: Option<LogLine>,
    pub error_count: u64,
}

#[derive(Default)]
pub(super) struct Process {
    /// What tells it from the other streams of all logs.
    pub index: usize,
    pub anchors: Vec<Anchor>,
    /// The time of the last entry that had a level.
    previous_time: Option<LogTime>,
    /// The same with its line, if the entry itself had a time.
    last_logged: Option<(LogLine, LogTime)>,
    /// Whether no INFO entry of the current minute has named its node yet.
    is_node_check_due: bool,
    /// Whether a script has complained, and no node has logged anything since.
    has_script_error: bool,
    runs: Runs,
    failures: Failures,
}

impl Process {
    pub(super) fn new(index: usize, is_of_container: bool) -> Self {
        let mut process = Self { index, ..Self::default() };
        process.runs.is_of_container = is_of_container;
        process
    }

    pub(super) fn add(&mut self, entry: &Entry, shared: &mut Shared) {
        self.watch_clock(entry);
        if entry.level != Level::Debug {
            self.add_entry(entry, shared);
        }
        if entry.level != Level::Absent {
            self.previous_time = entry.time();
        }
    }

    fn watch_clock(&mut self, entry: &Entry) {
        let Some(time) = entry.own_time else { return };
        let Some((line, last)) = self.last_logged.replace((entry.line, time)) else { return };
        self.is_node_check_due |= time.wall.0 / MINUTE_MS != last.wall.0 / MINUTE_MS;

        let millis = last.wall.millis_since(time.wall);
        if millis > MAX_MS_OUT_OF_ORDER && line.log == entry.line.log && time.zone == last.zone {
            let step = ClockStep { line: entry.line, from: last.wall, millis };
            self.runs.current.clock_step = Some(step);
        }
    }

    /// A tool's output or the report of a death has no time, so it gets that of the entry before.
    fn time_of(&self, entry: &Entry) -> Option<LogTime> {
        entry.time().or(self.previous_time)
    }

    fn add_entry(&mut self, entry: &Entry, shared: &mut Shared) {
        if self.runs.current.launch.time.is_none() {
            self.set_first_time(entry, shared);
        }
        if entry.level == Level::Error {
            shared.error_count += 1;
            shared.first_error.get_or_insert(entry.line);
        }

        // A script may also run beside Kafka, as one that creates topics does.
        if self.has_script_error && find_logging_node(&entry.text).is_some() {
            self.end_setup();
        }

        if entry.level == Level::Info
            && let Some(step) = Step::find(&entry.text)
        {
            self.follow(step, entry);
            anchors::collect(&mut self.anchors, step, entry, self.runs.current.node);
        }
        if entry.level != Level::Info || CATALOG.may_match(&entry.text) {
            self.add_analyzed(&Analysis::new(entry), shared);
        } else if self.runs.current.node.is_none() {
            self.switch_to(find_logging_node(&entry.text), entry);
        } else {
            self.check_node(entry);
        }
    }

    /// Notices if another node writes to the stream too. Doing so for every entry would be slow.
    fn check_node(&mut self, entry: &Entry) {
        if self.is_node_check_due
            && let Some(node) = find_logging_node(&entry.text)
        {
            let run = &mut self.runs.current;
            run.has_foreign_entries |= run.node != Some(node);
            self.is_node_check_due = false;
        }
    }

    /// What came before the first entry with a time gets that time.
    fn set_first_time(&mut self, entry: &Entry, shared: &mut Shared) {
        // The time in a prefix may be in another zone than those of the entries.
        let time = entry.own_time;
        self.runs.current.set_beginning(entry.line, time);
        if time.is_none() {
            return;
        }
        self.failures.complete(&self.runs.current, time);
        shared.occurrences.set_missing_times(self.index, time);
    }

    fn switch_to(&mut self, node: Option<NodeId>, entry: &Entry) {
        let Some(node) = node.filter(|node| Some(*node) != self.runs.current.node) else { return };
        self.runs.current.last_time = self.previous_time;
        self.runs.switch_to(node, entry.line, entry.time());
        self.failures.complete(&self.runs.current, None);
        self.end_setup();
    }

    /// Kafka is running, so its start script has got past whatever it complained about.
    fn end_setup(&mut self) {
        self.has_script_error = false;
        self.failures.forget(|message| message.shows_setup, &self.runs.current);
    }

    fn begin_run(&mut self, entry: &Entry, beginning: Beginning) {
        self.runs.current.last_time = self.previous_time;
        self.runs.begin(entry.line, entry.time(), beginning);
    }

    /// Begins a run whose first lines are not in the log.
    fn continue_in_new_run(&mut self, entry: &Entry) {
        let OpenRun { node, clock_step, .. } = self.runs.current;
        self.begin_run(entry, Beginning::Missing);
        let run = &mut self.runs.current;
        run.node = node;
        run.clock_step = clock_step;
        run.is_continuation = clock_step.is_some();
    }

    /// Whether an older file has begun, or the clock was set back.
    fn is_before_launch(&self, time: Option<LogTime>) -> bool {
        self.runs.current.launch.time.zip(time).is_some_and(|(launch, entry)| {
            launch.wall.millis_since(entry.wall) > MAX_MS_OUT_OF_ORDER
        })
    }

    fn follow(&mut self, step: Step, entry: &Entry) {
        let run = &mut self.runs.current;
        match step {
            Step::ProgramLaunched => return self.begin_run(entry, Beginning::Program),
            Step::ServerLaunched => {
                let is_new = run.phase == Phase::Running && !run.is_started();
                if run.beginning == Beginning::Program && is_new {
                    run.beginning = Beginning::Server;
                } else {
                    self.begin_run(entry, Beginning::Server);
                }
                return self.end_setup();
            }
            Step::SetupFinished => return self.end_setup(),
            // An excerpt may lack the launch, but a startup does not name the run that failed.
            Step::Starting | Step::Started if run.phase == Phase::Failed && run.node.is_none() => {
                self.begin_run(entry, Beginning::Missing);
            }
            _ => {}
        }

        self.switch_to(find_logging_node(&entry.text), entry);
        if step.is_of_startup() && self.is_right_after_fatal_error(entry) {
            if !self.has_outlived_fatal_error(step, entry) {
                return;
            }
            match self.runs.current.casualty {
                Casualty::OwnNode => self.revive(entry.line),
                Casualty::AnyNode => self.runs.current.has_ambiguous_end = true,
                Casualty::OtherProgram => {}
            }
        }
        if step == Step::Started {
            return self.mark_started(entry);
        }
        if step == Step::Signaled && self.runs.current.is_overlapping {
            self.runs.current.last_time = self.runs.current.last_time.or(self.previous_time);
            self.runs.resume_overlapped();
        }
        if self.runs.current.phase == Phase::Running {
            self.follow_running(step, entry);
        }
    }

    /// Whether the current run has failed, and the log would have shown another launch since.
    fn is_right_after_fatal_error(&self, entry: &Entry) -> bool {
        let run = &self.runs.current;
        let silence = millis_between(self.previous_time, entry.time());
        run.phase == Phase::Failed
            && run.has_seen_launch()
            && !run.is_started()
            && run.launch.line.log == entry.line.log
            && silence.is_some_and(|ms| ms.saturating_abs() <= MAX_MS_OF_SILENT_STARTUP)
    }

    /// Whether a step of a startup cannot be from the process that is dying.
    fn has_outlived_fatal_error(&self, step: Step, entry: &Entry) -> bool {
        let delay = millis_between(self.runs.current.fatal_time, entry.time());
        let uncertainty = entry.time().map_or(0, |time| time.uncertainty_ms);
        delay.is_some_and(|ms| ms > MAX_MS_TO_DIE + uncertainty)
            || (step == Step::Started && self.runs.has_rival())
    }

    /// No process goes on after its fatal error, so there were two.
    fn revive(&mut self, line: LogLine) {
        let rival = self.runs.pass_failure_to_rival();
        if !self.failures.pass_to_rival(&self.runs.current, rival) {
            self.runs.current.outlived_other_process = Some(line);
        }
    }

    fn follow_running(&mut self, step: Step, entry: &Entry) {
        let time = self.time_of(entry);
        let run = &mut self.runs.current;
        match step {
            Step::Starting => run.has_begun_startup = true,
            Step::ClockRead(time) => run.utc_start = run.utc_start.or(Some(time)),
            Step::CaughtUp(high_watermark) => {
                run.high_watermark = run.high_watermark.or(high_watermark);
                self.failures.forget(|message| message.kind == MessageKind::Waiting, run);
                self.order_by_epochs();
            }
            Step::Registered(epoch) => {
                self.failures.set_aside_retries(run);
                run.broker_epoch = run.broker_epoch.or(epoch);
                run.unreachable.clear();
                self.order_by_epochs();
            }
            Step::ElectionBegun(epoch) => run.add_quorum_epoch(epoch),
            Step::LeaderElected(epoch) => {
                run.add_quorum_epoch(epoch);
                self.failures.end_election(run);
            }
            Step::Recovering(count) => {
                run.unrecovered_logs =
                    Some(count.saturating_add(run.unrecovered_logs.unwrap_or(0)));
            }
            Step::Recovered => run.unrecovered_logs = None,
            Step::Signaled => {
                run.signal = Some((entry.line, time));
                run.phase = Phase::Terminating;
            }
            Step::ShuttingDown => run.phase = Phase::Terminating,
            _ => {}
        }
    }

    fn order_by_epochs(&mut self) {
        self.runs.order_by_epochs();
        self.failures.complete(&self.runs.current, None);
    }

    fn mark_started(&mut self, entry: &Entry) {
        // An excerpt may lack the first lines of the new run.
        if self.runs.current.phase != Phase::Running || self.is_before_launch(entry.time()) {
            self.continue_in_new_run(entry);
        }
        let run = &mut self.runs.current;
        run.start = Some((entry.line, entry.time()));
        run.unrecovered_logs = None;
        run.unreachable.clear();
        self.failures.forget(|message| RETRIED.contains(&message.kind), run);
    }

    fn add_analyzed(&mut self, analysis: &Analysis<'_>, shared: &mut Shared) {
        let entry = analysis.entry;

        // A launch with a bad config may log nothing before its error, and names no node.
        let run = &self.runs.current;
        if analysis.precedes_startup() && (run.phase != Phase::Running || run.node.is_some()) {
            self.begin_run(entry, Beginning::Missing);
        }
        self.switch_to(analysis.node, entry);

        if analysis.found.is_none() && !entry.is_error() && !analysis.is_fatal {
            return;
        }
        let time = self.time_of(entry);
        if entry.level != Level::Absent && self.is_before_launch(time) {
            self.continue_in_new_run(entry);
        }
        if analysis.message().is_some_and(|it| it.shows_overlap) && self.runs.may_overlap() {
            self.runs.current.is_overlapping = true;
        }

        let run = &self.runs.current;
        if run.phase == Phase::Failed || !analysis.is_fatal {
            return self.add_failure(analysis, time, false, shared);
        }

        // A rolled log lacks the startup, so there the error has to tell.
        let was_running = run.is_started() || (!run.has_seen_launch() && !analysis.ends_startup());
        let stop = time.map(|time| time.wall);
        self.failures.set_aside_survived(run, analysis.message(), stop, was_running);
        self.add_failure(analysis, time, true, shared);

        // A start that ends with a timeout has outlived the errors before it.
        let has_ambiguous_end = analysis.node.is_none() && self.runs.has_other_writer();
        let casualty = self.find_casualty(analysis);
        let run = &mut self.runs.current;
        if !was_running && analysis.kind() != Some(MessageKind::Waiting) {
            self.failures.promote_earliest_error(run);
        }
        self.failures.mark_as_fatal(run);
        run.phase = Phase::Failed;
        run.has_ambiguous_end = has_ambiguous_end;
        run.last_time = time;
        run.fatal_time = time;
        run.casualty = casualty;
    }

    fn find_casualty(&self, fatal: &Analysis<'_>) -> Casualty {
        // No logger of a server wrote such a text, so it takes a second launch to blame one.
        let is_death_of_rival = reports_death(&fatal.entry.text) && self.runs.has_rival();
        if fatal.entry.level == Level::Absent && !is_death_of_rival {
            Casualty::OtherProgram
        } else if fatal.node.is_none() && self.runs.has_other_running_node() {
            Casualty::AnyNode
        } else {
            Casualty::OwnNode
        }
    }

    fn add_failure(
        &mut self,
        analysis: &Analysis<'_>,
        time: Option<LogTime>,
        is_fatal: bool,
        shared: &mut Shared,
    ) {
        let message = analysis.message();
        if analysis.entry.level == Level::Absent {
            self.has_script_error |= message.is_some_and(|message| message.shows_setup);
        }
        let to_look_up = message.filter(|message| !message.conditions.is_empty());
        let mut target = None;
        if shared.purpose == Purpose::Audit {
            target = to_look_up.and_then(|message| Target::find(message, &analysis.chain));
        }
        if let Some(Target::Node(peer)) = target {
            self.runs.current.add_unreachable(peer, time);
        }

        let run = &self.runs.current;
        let Some(strength) = find_strength(analysis, run, is_fatal) else { return };
        let sighting =
            Sighting { message, form: analysis.form(), object: analysis.object(), strength, time };
        let secrets = shared.secrets;
        let describe =
            || LoggedFailure { process: self.index, ..describe(analysis, &sighting, run, secrets) };

        // Such a message is normal until the other nodes answer.
        let is_starting = run.has_seen_launch() && !run.is_started();
        if shared.purpose == Purpose::Audit
            && let Some(message) = to_look_up
            && !(is_starting && RETRIED.contains(&message.kind))
        {
            let key = SeriesKey { process: self.index, message: message.id, target };
            shared.occurrences.add(key, analysis.entry.line, time, describe);
        }
        self.failures.add(&sighting, run, describe);
    }

    /// The entry that reports a signal, if that is how the last run ended.
    pub(super) fn final_signal(&self) -> Option<LogLine> {
        self.runs.current.signal.map(|(line, _)| line)
    }

    pub(super) fn finish(mut self) -> (Vec<LoggedFailure>, Vec<NodeRun>) {
        self.runs.current.last_time = self.previous_time;
        self.failures.finish(&self.runs, self.index)
    }
}

fn millis_between(earlier: Option<LogTime>, later: Option<LogTime>) -> Option<i64> {
    Some(later?.wall.millis_since(earlier?.wall))
}

/// `None` for an entry that is not worth reporting.
fn find_strength(analysis: &Analysis<'_>, run: &OpenRun, is_fatal: bool) -> Option<Strength> {
    use MessageKind::{General, Harmless, Notice, Peer, Waiting, Wrapper};
    let entry = analysis.entry;
    if analysis.chain.is_empty() {
        return None;
    }
    match analysis.kind() {
        None if is_fatal => Some(Strength::Known(General)),
        None if entry.is_error() => Some(Strength::UnknownError),
        None => None,
        // A node that shuts down loses its connections.
        Some(Waiting | Harmless | Wrapper) if run.phase != Phase::Running && !is_fatal => None,
        Some(Wrapper) => Some(Strength::WrapperOnly),
        Some(kind @ (Peer | Notice)) => Some(Strength::Known(kind)),
        Some(Harmless) if is_fatal => Some(Strength::Known(General)),
        Some(Harmless) => Some(Strength::Routine),
        Some(_) if entry.level == Level::Info => Some(Strength::Routine),
        Some(Waiting) if entry.level == Level::Warn => Some(Strength::Retry),
        Some(kind) => Some(Strength::Known(kind)),
    }
}

fn describe(
    analysis: &Analysis<'_>,
    sighting: &Sighting,
    run: &OpenRun,
    secrets: Secrets,
) -> LoggedFailure {
    use MessageKind::{Failure, General, Peer};
    let Sighting { message, strength, time, .. } = *sighting;
    let quote = Quote::new(analysis, secrets);

    // An excerpt lacks the first lines of its run, so there the message has to tell.
    let can_end_startup = message.is_none_or(|it| matches!(it.kind, Failure | General | Peer));
    let is_starting = !run.is_started() && (run.has_seen_launch() || can_end_startup);
    // A replica truncates its log while its broker starts, but that is no error of the start.
    let has_cause_in_history =
        message.is_some_and(|it| !it.conditions.is_empty() && !RETRIED.contains(&it.kind));

    // After a fatal error, an unknown one is from a component that is being torn down.
    let is_aftermath = message.is_none() && run.phase == Phase::Failed;
    LoggedFailure {
        text: quote.text,
        context: quote.context,
        subjects: quote.subjects,
        full_text: FullText(analysis.chain.first().map(|text| shorten(text)).unwrap_or_default()),
        is_text_hidden: quote.is_cause_hidden,
        logged_by: run.node,
        timing: if is_aftermath { Timing::Earlier } else { Timing::Latest },
        first_time: time,
        last_time: time,
        clock_step: run.clock_step,
        is_of_startup: is_starting && !has_cause_in_history,
        ..LoggedFailure::new(message, analysis.entry.line, strength)
    }
}

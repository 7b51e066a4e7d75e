//! Follows the entries of one stream, such as a file or a container, through the runs of its nodes.

use super::analysis::{Analyses, Analysis};
use super::clock::{ANCHOR_WORDS, Anchor, LogTime, collect_anchor, find_utc_start};
use super::entry::{Entry, Level};
use super::failures::{FAILED_ELECTIONS, Failures, RETRIED, Sighting};
use super::occurrences::{Occurrences, SeriesKey};
use super::quote::{Quote, shorten};
use super::runs::{Beginning, OpenRun, Phase, Runs};
use super::subjects::{Target, find_logging_node};
use super::{FullText, LogLine, LoggedFailure, NodeRun, Strength, Timing};
use crate::base::ids::{NodeId, Timestamp};
use crate::query::tree::Secrets;
use crate::server_log::catalog::{CATALOG, MessageKind, Sieve};
use std::sync::LazyLock;

/// Threads write their entries slightly out of order.
const MAX_MS_OUT_OF_ORDER: i64 = 60 * 1000;

// Kafka: Log4jControllerRegistration, LoggingSignalHandler, KafkaRaftServer, MetadataLoader,
// BrokerLifecycleManager, LogManager, QuorumController.
const PROGRAM_LAUNCHED: &str = "kafka:type=kafka.Log4jController";
const SERVER_LAUNCHED: &str = "Registered signal handlers";
const STARTING: [&str; 2] = ["] Starting broker", "] Starting controller"];
const STARTED: &str = "Kafka Server started";
const REGISTERED: &str = "Successfully registered broker";
const CAUGHT_UP: &str = "The loader finished catching up";
const ELECTION: &str = ", the leader is ";
const NO_LEADER: &str = ", the leader is (none)";
const LEADING: &str = "Becoming the active controller";
const SIGNALED: &str = "Terminating process due to signal";
const SHUTTING_DOWN: &str = "Transition from STARTED to SHUTTING_DOWN";
const RECOVERING: &str = " since no clean shutdown file was found";
const RECOVERED: &str = " (unclean log dirs = ";

/// What makes an INFO entry worth reading, apart from the messages of the catalog.
static PROGRESS: LazyLock<Sieve> = LazyLock::new(|| {
    let steps = [
        PROGRAM_LAUNCHED,
        SERVER_LAUNCHED,
        STARTED,
        REGISTERED,
        CAUGHT_UP,
        ELECTION,
        LEADING,
        SIGNALED,
        SHUTTING_DOWN,
        RECOVERING,
        RECOVERED,
    ];
    let words = steps.into_iter().chain(STARTING).chain(ANCHOR_WORDS);
    Sieve::new(&Vec::from_iter(words)).expect("the words are long enough")
});

/// What all streams of a reader add to, or draw on.
#[derive(Default)]
pub(super) struct Shared {
    pub occurrences: Occurrences,
    pub secrets: Secrets,
    /// The first entry at the level ERROR or FATAL.
    pub first_error: Option<LogLine>,
    pub error_count: u64,
    pub analyses: Analyses,
}

#[derive(Default)]
pub(super) struct Process {
    /// What tells it from the other streams of all logs.
    pub index: usize,
    pub anchors: Vec<Anchor>,
    /// The beginning of a line that the container runtime has split.
    pub partial_line: String,
    /// The last line that had a level.
    pub last_entry_line: Option<LogLine>,
    /// Its buffers are reused, since most entries are dropped unread.
    entry: Entry,
    is_entry_open: bool,
    /// The header of the last entry that had one. Its time is parsed only if it is needed.
    last_header: (String, Option<Timestamp>),
    /// Whether no INFO entry of the current minute has named its node yet.
    is_node_check_due: bool,
    runs: Runs,
    failures: Failures,
}

impl Process {
    pub(super) fn new(index: usize, is_of_container: bool) -> Self {
        let mut process = Self { index, ..Self::default() };
        process.runs.is_of_container = is_of_container;
        process
    }

    /// `prefix_time` is the true time of the line, if its prefix has that.
    pub(super) fn add_line(
        &mut self,
        number: LogLine,
        line: &str,
        prefix_time: Option<Timestamp>,
        shared: &mut Shared,
    ) {
        if line.trim_start().is_empty() || (self.is_entry_open && self.entry.try_append(line)) {
            return;
        }
        self.close_entry(shared);

        self.entry.begin(number, line, prefix_time);
        self.is_entry_open = true;
        if self.entry.level != Level::Absent {
            self.last_entry_line = Some(number);
        }
    }

    pub(super) fn close_entry(&mut self, shared: &mut Shared) {
        if !std::mem::take(&mut self.is_entry_open) {
            return;
        }
        let mut entry = std::mem::take(&mut self.entry);
        if entry.level != Level::Debug {
            self.add_entry(&entry, shared);
        }
        if !entry.header.is_empty() {
            std::mem::swap(&mut self.last_header.0, &mut entry.header);
            self.last_header.1 = entry.prefix_time;
        }
        self.entry = entry;
    }

    fn previous_time(&self) -> Option<LogTime> {
        LogTime::of_entry(&self.last_header.0, self.last_header.1)
    }

    /// A tool's output or the report of a death has no time, so it gets that of the entry before.
    fn time_of(&self, entry: &Entry) -> Option<LogTime> {
        entry.time().or_else(|| self.previous_time())
    }

    fn add_entry(&mut self, entry: &Entry, shared: &mut Shared) {
        if self.runs.current.launch.time.is_none() {
            self.set_first_time(entry, shared);
        }
        if entry.level == Level::Error {
            shared.error_count += 1;
            shared.first_error.get_or_insert(entry.line);
        }

        if entry.level == Level::Info && PROGRESS.is_match(&entry.text) {
            self.follow_progress(entry);
            collect_anchor(&mut self.anchors, &entry.header, &entry.text);
        }
        if entry.level != Level::Info || CATALOG.may_match(&entry.text) {
            let analysis = shared.analyses.of(entry);
            self.add_analyzed(entry, &analysis, shared);
        } else if self.runs.current.node.is_none() {
            self.switch_to(find_logging_node(&entry.text), entry);
        } else {
            self.check_node(entry);
        }
    }

    /// Notices if another node writes to the stream too. Doing so for every entry would be slow.
    fn check_node(&mut self, entry: &Entry) {
        const MINUTE_END: usize = "[2026-01-01 12:00".len();
        self.is_node_check_due |=
            entry.header.get(..MINUTE_END) != self.last_header.0.get(..MINUTE_END);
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
        let time = LogTime::find(&entry.header).and(entry.time());
        self.runs.current.set_beginning(entry.line, time);
        if time.is_none() {
            return;
        }
        self.failures.complete(&self.runs.current, time);
        shared.occurrences.set_missing_times(self.index, time);
    }

    fn switch_to(&mut self, node: Option<NodeId>, entry: &Entry) {
        let Some(node) = node.filter(|node| Some(*node) != self.runs.current.node) else { return };
        self.runs.current.last_time = self.previous_time();
        self.runs.switch_to(node, entry.line, entry.time());
        self.failures.complete(&self.runs.current, None);
    }

    fn begin_run(&mut self, entry: &Entry, beginning: Beginning) {
        self.runs.current.last_time = self.previous_time();
        self.runs.begin(entry.line, entry.time(), beginning);
    }

    /// Begins a run whose first lines are not in the log.
    fn continue_in_new_run(&mut self, entry: &Entry) {
        let node = self.runs.current.node;
        self.begin_run(entry, Beginning::Missing);
        self.runs.current.node = node;
    }

    /// Whether an older file has begun, or the clock was set back.
    fn is_before_launch(&self, time: Option<LogTime>) -> bool {
        self.runs.current.launch.time.zip(time).is_some_and(|(launch, entry)| {
            launch.wall.millis_since(entry.wall) > MAX_MS_OUT_OF_ORDER
        })
    }

    fn follow_progress(&mut self, entry: &Entry) {
        let text = &entry.text;
        if text.starts_with("Registered") && text.contains(PROGRAM_LAUNCHED) {
            return self.begin_run(entry, Beginning::Program);
        }
        let run = &mut self.runs.current;
        if text.contains(SERVER_LAUNCHED) {
            let is_new = run.phase == Phase::Running && !run.is_started();
            if run.beginning == Beginning::Program && is_new {
                run.beginning = Beginning::Server;
                return;
            }
            return self.begin_run(entry, Beginning::Server);
        }

        // An excerpt may lack the launch, but a startup does not name the run that failed before.
        let is_startup = STARTING.iter().chain([&STARTED]).any(|words| text.contains(words));
        if is_startup && run.phase == Phase::Failed && run.node.is_none() {
            self.begin_run(entry, Beginning::Missing);
        }

        self.switch_to(find_logging_node(text), entry);
        if text.contains(STARTED) {
            return self.mark_started(entry);
        }
        if text.contains(SIGNALED) && self.runs.current.is_overlapping {
            self.runs.current.last_time = self.runs.current.last_time.or(self.previous_time());
            self.runs.resume_overlapped();
        }
        if self.runs.current.phase == Phase::Running {
            self.follow_running(entry);
        }
    }

    fn follow_running(&mut self, entry: &Entry) {
        let text = &entry.text;
        if text.contains(SIGNALED) {
            self.runs.current.signal = Some((entry.line, self.time_of(entry)));
        }

        let run = &mut self.runs.current;
        run.utc_start = run.utc_start.or_else(|| find_utc_start(text));
        if text.contains(ELECTION)
            && let Some(epoch) = find_epoch(text)
        {
            run.add_quorum_epoch(epoch);
        }
        if STARTING.iter().any(|words| text.contains(words)) {
            run.has_begun_startup = true;
        } else if text.contains(CAUGHT_UP) {
            self.failures.forget(|message| message.kind == MessageKind::Waiting, run);
        } else if text.contains(LEADING) || (text.contains(ELECTION) && !text.contains(NO_LEADER)) {
            self.failures.forget(|message| message.id == FAILED_ELECTIONS, run);
        } else if text.contains(REGISTERED) {
            self.failures.set_aside_retries(run);
            run.broker_epoch = run.broker_epoch.or(find_epoch(text));
            run.unreachable.clear();
        } else if text.contains(SIGNALED) || text.contains(SHUTTING_DOWN) {
            run.phase = Phase::Terminating;
        } else if text.contains(RECOVERING) {
            // Kafka logs this for each log directory.
            let count = text.split(' ').find_map(|word| word.parse::<u64>().ok());
            let sum = count.unwrap_or(0).saturating_add(run.unrecovered_logs.unwrap_or(0));
            run.unrecovered_logs = Some(sum);
        } else if text.contains(RECOVERED) {
            run.unrecovered_logs = None;
        }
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

    fn add_analyzed(&mut self, entry: &Entry, analysis: &Analysis, shared: &mut Shared) {
        // A launch with a bad config may log nothing before its error, and names no node.
        let run = &self.runs.current;
        if analysis.precedes_startup && (run.phase != Phase::Running || run.node.is_some()) {
            self.begin_run(entry, Beginning::Missing);
        }
        self.switch_to(analysis.node, entry);

        let has_fatal_words = analysis.is_fatal && entry.level != Level::Info;
        if analysis.found.is_none() && !entry.is_error() && !has_fatal_words {
            return;
        }
        let time = self.time_of(entry);
        if !entry.header.is_empty() && self.is_before_launch(time) {
            self.continue_in_new_run(entry);
        }
        if analysis.message().is_some_and(|it| it.shows_overlap) && self.runs.may_overlap() {
            self.runs.current.is_overlapping = true;
        }
        if let Some(Target::Node(peer)) = analysis.target {
            self.runs.current.add_unreachable(peer, time);
        }

        let run = &self.runs.current;
        if run.phase == Phase::Failed || !has_fatal_words {
            return self.add_failure(entry, analysis, time, false, shared);
        }

        // A rolled log lacks the startup, so there the error has to tell.
        let was_running = run.is_started() || (!run.has_seen_launch() && !analysis.ends_startup);
        let stop = time.map(|time| time.wall);
        self.failures.set_aside_survived(run, analysis.message(), stop, was_running);
        self.add_failure(entry, analysis, time, true, shared);

        // A start that ends with a timeout has outlived the errors before it.
        let has_ambiguous_end = analysis.node.is_none() && self.runs.has_other_writer();
        let run = &mut self.runs.current;
        if !was_running && analysis.kind() != Some(MessageKind::Waiting) {
            self.failures.promote_earliest_error(run);
        }
        self.failures.mark_as_fatal(run);
        run.phase = Phase::Failed;
        run.has_ambiguous_end = has_ambiguous_end;
        run.last_time = time;
    }

    fn add_failure(
        &mut self,
        entry: &Entry,
        analysis: &Analysis,
        time: Option<LogTime>,
        is_fatal: bool,
        shared: &mut Shared,
    ) {
        let run = &self.runs.current;
        let message = analysis.message();
        let Some(strength) = find_strength(entry, analysis.kind(), run, is_fatal) else { return };
        let Some(text) = analysis.chain.first() else { return };

        let Analysis { wording, object, .. } = *analysis;
        let sighting = Sighting { message, text, wording, object, strength, time };
        let secrets = shared.secrets;
        let describe = || LoggedFailure {
            process: self.index,
            ..describe(entry.line, analysis, &sighting, run, secrets)
        };

        // Such a message is normal until the other nodes answer.
        let is_starting = run.has_seen_launch() && !run.is_started();
        if let Some(message) = message.filter(|message| !message.conditions.is_empty())
            && !(is_starting && RETRIED.contains(&message.kind))
        {
            let target = analysis.target.clone();
            let key = SeriesKey { process: self.index, message: message.id, target };
            shared.occurrences.add(key, entry.line, time, describe);
        }
        self.failures.add(&sighting, run, describe);
    }

    pub(super) fn finish(mut self) -> (Vec<LoggedFailure>, Vec<NodeRun>) {
        self.runs.current.last_time = self.previous_time();
        self.failures.finish(&self.runs, self.index)
    }
}

/// The number in `with broker epoch 13` or `In the new epoch 7,`.
fn find_epoch(text: &str) -> Option<i64> {
    let (_, rest) = text.split_once(" epoch ")?;
    rest.split([' ', ',']).next()?.parse().ok()
}

/// `None` for an entry that is not worth reporting.
fn find_strength(
    entry: &Entry,
    kind: Option<MessageKind>,
    run: &OpenRun,
    is_fatal: bool,
) -> Option<Strength> {
    use MessageKind::{General, Harmless, Notice, Peer, Waiting, Wrapper};
    match kind {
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
    line: LogLine,
    analysis: &Analysis,
    sighting: &Sighting<'_>,
    run: &OpenRun,
    secrets: Secrets,
) -> LoggedFailure {
    use MessageKind::{Failure, General, Peer};
    let Sighting { message, text, strength, time, .. } = *sighting;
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
        full_text: FullText(shorten(text)),
        is_text_hidden: message.is_none() && secrets == Secrets::Masked,
        logged_by: run.node,
        timing: if is_aftermath { Timing::Earlier } else { Timing::Latest },
        last_time: time,
        is_of_startup: is_starting && !has_cause_in_history,
        ..LoggedFailure::new(message, line, strength)
    }
}

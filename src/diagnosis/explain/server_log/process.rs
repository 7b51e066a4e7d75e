//! Follows one Kafka process through its starts and stops, and ranks its failures.

use super::clock::{Anchor, collect_anchor};
use super::entry::{Entry, Level, head, parse_header_time, reports_death};
use super::occurrences::{Occurrences, SeriesKey};
use super::subjects::{Subjects, Target, find_logging_node};
use super::{LogLine, LoggedFailure, Strength, Timing, compile};
use crate::base::ids::{NodeId, Timestamp};
use crate::diagnosis::explain::catalog::{CATALOG, Identified, KnownMessage, MessageKind};
use crate::kafka::secrets::redact_log_message;
use regex::Regex;
use std::cmp::Reverse;
use std::sync::LazyLock;

/// How many different unknown errors are kept.
const MAX_UNKNOWN_ERRORS: usize = 5;
pub(super) const MAX_QUOTE_BYTES: usize = 400;
/// A failure that was last logged this long before a stop did not cause it. Kafka's timeouts for
/// registering and for reporting a failed disk are much shorter.
const MAX_MS_FROM_CAUSE_TO_STOP: i64 = 10 * 60 * 1000;
/// Kafka retries a connection at least every 30 seconds. After a longer silence it has succeeded.
const MAX_MS_BETWEEN_RETRIES: i64 = 45 * 1000;
/// Kafka: the default of initial.broker.registration.timeout.ms.
const MAX_MS_OF_STARTUP_RETRIES: i64 = 60 * 1000;
/// Threads write their entries slightly out of order.
const MAX_MS_OUT_OF_ORDER: i64 = 60 * 1000;
/// Every healthy start logs such messages until the other nodes answer.
const RETRIED: [MessageKind; 2] = [MessageKind::Peer, MessageKind::Waiting];

// Kafka: LoggingSignalHandler, Log4jControllerRegistration, KafkaRaftServer, MetadataLoader.
static LAUNCHED: LazyLock<Regex> = LazyLock::new(|| {
    compile(r"Registered (?:signal handlers|`?kafka:type=kafka\.Log4jController)")
});
static FAILED_BEFORE_STARTUP: LazyLock<Regex> =
    LazyLock::new(|| compile(r"Exiting Kafka due to fatal exception(?: \(|\n)"));
const STARTED: &str = "Kafka Server started";
const REGISTERED: &str = "Successfully registered broker";
const CAUGHT_UP: &str = "The loader finished catching up";
static TERMINATED: LazyLock<Regex> = LazyLock::new(|| {
    compile("Terminating process due to signal|Transition from STARTED to SHUTTING_DOWN")
});
static FATAL: LazyLock<Regex> = LazyLock::new(|| {
    compile(
        "Exiting Kafka|Encountered fatal fault|Fatal error during \\w+ startup|Received a fatal \
         error|Shutdown broker because|Shutting down because|Exception in thread \"main\"",
    )
});
// Kafka: ControllerServer.startup reports its errors as "caught exception".
static STARTUP_FAILED: LazyLock<Regex> = LazyLock::new(|| {
    compile(
        "Exiting Kafka|Fatal error during \\w+ startup|Received a fatal error|Exception in thread \
         \"main\"|fatal fault: (?:caught exception|Error starting)",
    )
});

/// Sorts the failure to look at first to the front.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// Such a message says less than any failure, even one from before a restart.
    is_harmless: bool,
    timing: Timing,
    strength: Strength,
    line: LogLine,
}

/// One life of the process. The time orders them, since `cat server.log*` puts the newest first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Launch {
    time: Option<Timestamp>,
    number: u64,
}

struct Tracked {
    failure: LoggedFailure,
    /// The launch in which it was last logged.
    launch: Launch,
}

impl Tracked {
    fn is_kind(&self, kinds: &[MessageKind]) -> bool {
        self.failure.message.is_some_and(|message| kinds.contains(&message.kind))
    }

    /// Whether it shows that its launch is in trouble, and not just waiting for the other nodes.
    fn is_serious(&self) -> bool {
        match self.failure.strength {
            Strength::Routine => false,
            Strength::Retry => {
                let times = self.failure.last_time.zip(self.launch.time);
                times.is_none_or(|(last, launch)| {
                    last.wall.millis_since(launch) > MAX_MS_OF_STARTUP_RETRIES
                })
            }
            Strength::Known(_) | Strength::UnknownError | Strength::WrapperOnly => true,
        }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Running,
    /// It was asked to shut down.
    Terminating,
    /// It has logged a fatal error.
    Failed,
}

#[derive(Default)]
pub(super) struct Process {
    /// What tells it from the other processes of all logs.
    pub index: usize,
    pub anchors: Vec<Anchor>,
    /// The beginning of a line that the container runtime has split.
    pub partial_line: String,
    open_entry: Option<Entry>,
    node: Option<NodeId>,
    launch: Launch,
    last_successful_launch: Launch,
    phase: Phase,
    /// Whether the current launch has come up.
    is_started: bool,
    /// Whether the log has the first lines of the current launch.
    has_seen_launch: bool,
    /// Of the last entry that had one. The report of a death has no time of its own.
    last_header: String,
    failures: Vec<Tracked>,
    /// The last line that had a level.
    pub last_entry_line: Option<LogLine>,
}

impl Process {
    pub(super) fn new(index: usize) -> Self {
        Self { index, ..Self::default() }
    }

    /// `prefix_time` is the true time of the line, if its prefix has that.
    pub(super) fn add_line(
        &mut self,
        number: LogLine,
        line: &str,
        prefix_time: Option<Timestamp>,
        occurrences: &mut Occurrences,
    ) {
        if line.trim().is_empty() {
            return;
        }
        if self.open_entry.as_mut().is_some_and(|entry| entry.try_append(line)) {
            return;
        }
        self.close_entry(occurrences);

        let next = Entry::new(number, line, prefix_time);
        if next.level != Level::Absent {
            self.last_entry_line = Some(number);
        }
        self.open_entry = Some(next);
    }

    pub(super) fn close_entry(&mut self, occurrences: &mut Occurrences) {
        let Some(entry) = self.open_entry.take() else { return };
        self.add_entry(&entry, occurrences);
        if !entry.header.is_empty() {
            self.last_header = entry.header;
        }
    }

    fn add_entry(&mut self, entry: &Entry, occurrences: &mut Occurrences) {
        if entry.level == Level::Debug {
            return;
        }
        if self.launch.time.is_none() {
            self.set_first_time(entry.time());
        }
        if entry.level == Level::Info {
            self.follow_progress(entry);
            collect_anchor(&mut self.anchors, &entry.header, &entry.text);
        }
        // A launch with a bad config may log nothing before its error.
        if self.phase != Phase::Running && FAILED_BEFORE_STARTUP.is_match(&entry.text) {
            self.begin_launch(entry);
        }
        self.node = find_logging_node(&entry.text).or(self.node);

        let may_be_failure = entry.is_error() || CATALOG.may_match(&entry.text);
        if may_be_failure && self.is_before_launch(entry) {
            self.begin_launch(entry);
        }
        let is_fatal = self.phase != Phase::Failed
            && entry.level != Level::Info
            && (FATAL.is_match(&entry.text) || reports_death(&entry.text));
        if is_fatal {
            self.set_aside_survived_failures(entry);
        }
        if may_be_failure {
            self.add_failure(entry, is_fatal, occurrences);
        }
        if is_fatal {
            if !self.was_running(entry) && !has_given_up_waiting(entry) {
                self.promote_earliest_error();
            }
            self.phase = Phase::Failed;
        }
    }

    fn follow_progress(&mut self, entry: &Entry) {
        let text = &entry.text;
        if LAUNCHED.is_match(text) {
            self.begin_launch(entry);
            self.has_seen_launch = true;
        } else if text.contains(STARTED) {
            self.mark_started(entry);
        } else if self.phase == Phase::Running && text.contains(CAUGHT_UP) {
            self.forget_up_to_this_launch(&[MessageKind::Waiting]);
        } else if self.phase == Phase::Running && text.contains(REGISTERED) {
            self.set_aside_retries();
        } else if self.phase == Phase::Running && TERMINATED.is_match(text) {
            self.phase = Phase::Terminating;
        }
    }

    fn set_first_time(&mut self, time: Option<Timestamp>) {
        self.launch.time = time;
        for tracked in self.failures.iter_mut().filter(|it| it.launch.number == self.launch.number)
        {
            tracked.launch.time = time;
        }
    }

    /// Whether an older file has begun.
    fn is_before_launch(&self, entry: &Entry) -> bool {
        let times = self.launch.time.zip(entry.time());
        times.is_some_and(|(launch, entry)| launch.0 - entry.0 > MAX_MS_OUT_OF_ORDER)
    }

    fn begin_launch(&mut self, entry: &Entry) {
        self.launch.time = entry.time().or(self.launch.time);
        self.launch.number += 1;
        self.is_started = false;
        self.has_seen_launch = false;
        self.phase = Phase::Running;
    }

    fn mark_started(&mut self, entry: &Entry) {
        // An excerpt may lack the first lines of the new launch.
        if self.phase != Phase::Running || self.is_before_launch(entry) {
            self.begin_launch(entry);
        }
        self.is_started = true;
        self.forget_up_to_this_launch(&RETRIED);
        self.last_successful_launch = self.last_successful_launch.max(self.launch);
    }

    /// A broker that has registered got past whatever kept it from reaching the controller.
    fn set_aside_retries(&mut self) {
        for tracked in &mut self.failures {
            if tracked.launch <= self.launch && tracked.is_kind(&RETRIED) {
                tracked.failure.timing = tracked.failure.timing.max(Timing::Earlier);
            }
        }
    }

    fn forget_up_to_this_launch(&mut self, kinds: &[MessageKind]) {
        self.failures.retain(|tracked| tracked.launch > self.launch || !tracked.is_kind(kinds));
    }

    /// Whether the node had started when a fatal error ended it. A rolled log lacks the startup, so
    /// there the error has to tell.
    fn was_running(&self, fatal: &Entry) -> bool {
        self.is_started || (!self.has_seen_launch && !STARTUP_FAILED.is_match(&fatal.text))
    }

    /// At a fatal error, marks what cannot have led to it.
    fn set_aside_survived_failures(&mut self, fatal: &Entry) {
        use MessageKind::{Failure, Notice, Refusal, Waiting};
        let stop = fatal.time().or_else(|| parse_header_time(&self.last_header));
        let fatal_message = identify(fatal);
        let fatal_kind = fatal_message.map(|message| message.kind);
        let was_running = self.was_running(fatal);

        // A general error or a timeout may be the consequence of an earlier error. So may an
        // unknown one during a startup, which ends at its first error.
        let has_own_cause = fatal_kind == Some(Failure) || (fatal_kind.is_none() && was_running);
        // Trouble with other nodes can end a startup, but a running node only keeps trying.
        let has_survived_retries = was_running && fatal_kind != Some(Waiting);

        for tracked in self.failures.iter_mut().filter(|tracked| tracked.launch <= self.launch) {
            let age = stop.zip(tracked.failure.last_time).map(|(stop, last)| stop.0 - last.wall.0);
            let is_retried = tracked.is_kind(&RETRIED);
            let max_age =
                if is_retried { MAX_MS_BETWEEN_RETRIES } else { MAX_MS_FROM_CAUSE_TO_STOP };
            let is_old = age.is_some_and(|ms| ms > max_age);

            let is_other_message =
                tracked.failure.message.map(|it| it.id) != fatal_message.map(|it| it.id);

            if is_old
                || (has_own_cause && is_other_message)
                || (is_retried && has_survived_retries)
                || tracked.is_kind(&[Notice, Refusal])
            {
                tracked.failure.timing = tracked.failure.timing.max(Timing::Earlier);
            }
        }
    }

    /// A start ends at its first error, so an unknown one ranks like a known failure. The errors
    /// after it come from components that it left half initialized.
    fn promote_earliest_error(&mut self) {
        let errors = self.failures.iter_mut().filter(|tracked| {
            tracked.launch == self.launch
                && tracked.failure.timing == Timing::Latest
                && tracked.failure.strength <= Strength::UnknownError
                && !tracked.is_kind(&[MessageKind::Waiting, MessageKind::Wrapper])
        });
        if let Some(earliest) = errors.min_by_key(|tracked| tracked.failure.line)
            && earliest.failure.message.is_none()
        {
            earliest.failure.strength = Strength::Known(MessageKind::Failure);
        }
    }

    fn add_failure(&mut self, entry: &Entry, is_fatal: bool, occurrences: &mut Occurrences) {
        let chain = entry.cause_chain();
        let found = CATALOG.identify(&chain, &[&entry.text, &entry.frames]);
        let message = found.map(|found| found.message);
        let Some(strength) = self.strength(entry, message.map(|known| known.kind), is_fatal) else {
            return;
        };
        let Some(innermost) = chain.first() else { return };
        let time = entry.zoned_time();

        if let Some(message) = message
            && !message.conditions.is_empty()
            && !self.is_retrying_at_startup(message.kind)
        {
            let target = Target::find(message, &chain);
            let key = SeriesKey { process: self.index, message: message.id, target };
            let describe = || self.describe(entry, &chain, found, strength);
            occurrences.add(key, entry.line, time, describe);
        }

        // A repetition is only counted, unless it is the first of a new launch or incident.
        let same = self.failures.iter().position(|tracked| match tracked.failure.message {
            Some(known) => message.is_some_and(|message| message.id == known.id),
            None => message.is_none() && is_same_but_for_digits(&tracked.failure.text, innermost),
        });
        let mut count = 1;
        if let Some(index) = same {
            let tracked = &mut self.failures[index];
            tracked.failure.count += 1;
            if tracked.launch > self.launch {
                return;
            }
            tracked.failure.last_time = time;
            let is_current =
                tracked.launch == self.launch && tracked.failure.timing == Timing::Latest;
            if is_current && tracked.failure.strength <= strength {
                return;
            }
            count = self.failures.remove(index).failure.count;
        }

        let failure = LoggedFailure { count, ..self.describe(entry, &chain, found, strength) };
        self.failures.push(Tracked { failure, launch: self.launch });
        self.limit_unknown_errors();
    }

    /// Whether the node is starting, and such a message is normal until the others answer.
    fn is_retrying_at_startup(&self, kind: MessageKind) -> bool {
        self.has_seen_launch && !self.is_started && RETRIED.contains(&kind)
    }

    /// `chain` is that of `entry`, and `found` the known message in it.
    fn describe(
        &self,
        entry: &Entry,
        chain: &[String],
        found: Option<Identified<'static>>,
        strength: Strength,
    ) -> LoggedFailure {
        use MessageKind::{Failure, General, Peer};
        let message = found.map(|found| found.message);

        // The known message says more than the outermost one.
        let outer = match found {
            Some(found) if found.depth > 0 => chain.get(found.depth),
            _ => chain.iter().skip(1).next_back(),
        };
        let redacted: Vec<String> = chain.iter().map(|text| quote(text)).collect();

        // An excerpt lacks the first lines of its launch, so there the message has to tell.
        let can_end_startup = message.is_none_or(|it| matches!(it.kind, Failure | General | Peer));
        let is_starting = !self.is_started && (self.has_seen_launch || can_end_startup);
        // A replica truncates its log while its broker starts, but that is no error of the start.
        let has_cause_in_history =
            message.is_some_and(|it| !it.conditions.is_empty() && !RETRIED.contains(&it.kind));

        LoggedFailure {
            message,
            text: redacted.first().cloned().unwrap_or_default(),
            context: outer.map(|text| quote(text)),
            line: entry.line,
            count: 1,
            logged_by: self.node,
            subjects: Subjects::find(message, &redacted),
            timing: Timing::Latest,
            strength,
            process: self.index,
            last_time: entry.zoned_time(),
            is_of_startup: is_starting && !has_cause_in_history,
        }
    }

    /// `None` for an entry that is not worth reporting.
    fn strength(
        &self,
        entry: &Entry,
        kind: Option<MessageKind>,
        is_fatal: bool,
    ) -> Option<Strength> {
        use MessageKind::{General, Harmless, Notice, Peer, Waiting, Wrapper};
        match kind {
            None if is_fatal => Some(Strength::Known(General)),
            // A node that shuts down loses its connections, and its threads are interrupted.
            None | Some(Waiting | Harmless | Wrapper) if self.phase != Phase::Running => None,
            None if entry.is_error() => Some(Strength::UnknownError),
            None => None,
            Some(Wrapper) => Some(Strength::WrapperOnly),
            Some(kind @ (Peer | Notice)) => Some(Strength::Known(kind)),
            Some(Harmless) => Some(Strength::Routine),
            Some(_) if entry.level == Level::Info => Some(Strength::Routine),
            Some(Waiting) if entry.level == Level::Warn => Some(Strength::Retry),
            Some(kind) => Some(Strength::Known(kind)),
        }
    }

    /// Drops the least useful unknown error if there are too many. The catalog bounds the others.
    fn limit_unknown_errors(&mut self) {
        let all = self.failures.iter().enumerate();
        let unknown = all.filter(|(_, tracked)| tracked.failure.message.is_none());
        if unknown.clone().count() <= MAX_UNKNOWN_ERRORS {
            return;
        }
        let least =
            unknown.max_by_key(|(_, tracked)| (Reverse(tracked.launch), tracked.failure.strength));
        if let Some((index, _)) = least {
            self.failures.remove(index);
        }
    }

    pub(super) fn finish(mut self) -> Vec<(Rank, LoggedFailure)> {
        // A start does not bring back what Kafka truncated or set aside.
        for tracked in &mut self.failures {
            if tracked.launch < self.last_successful_launch
                && !tracked.is_kind(&[MessageKind::Notice])
            {
                tracked.failure.timing = Timing::BeforeSuccessfulStart;
            }
        }

        // The log of a crash loop often ends in a launch that has not failed yet.
        let serious = self.failures.iter().filter(|tracked| tracked.is_serious());
        let last_failed_launch = serious.map(|tracked| tracked.launch).max().unwrap_or_default();

        let mut ranked = Vec::new();
        for Tracked { mut failure, launch } in self.failures {
            if launch < last_failed_launch {
                failure.timing = failure.timing.max(Timing::Earlier);
            }
            failure.logged_by = failure.logged_by.or(self.node);
            let rank = Rank {
                is_harmless: failure.is_harmless(),
                timing: failure.timing,
                strength: failure.strength,
                line: failure.line,
            };
            ranked.push((rank, failure));
        }
        ranked
    }
}

/// Whether a fatal entry reports a timeout. The start then outlived the errors before it.
fn has_given_up_waiting(entry: &Entry) -> bool {
    identify(entry).is_some_and(|message| message.kind == MessageKind::Waiting)
}

fn identify(entry: &Entry) -> Option<&'static KnownMessage> {
    Some(CATALOG.identify(&entry.cause_chain(), &[&entry.text, &entry.frames])?.message)
}

/// Compares the beginnings of two messages.
fn is_same_but_for_digits(one: &str, other: &str) -> bool {
    fn letters(text: &str) -> impl Iterator<Item = char> {
        text.chars().filter(|c| !c.is_ascii_digit()).take(100)
    }
    letters(one).eq(letters(other))
}

fn quote(text: &str) -> String {
    let mut quoted = redact_log_message(head(text, MAX_QUOTE_BYTES));
    if text.len() > MAX_QUOTE_BYTES {
        quoted.push_str("...");
    }
    quoted
}

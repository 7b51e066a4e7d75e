//! The runs of the nodes in a log, and how each of them ended.

use super::{ClockStep, LogLine};
use crate::base::ids::{NodeId, Timestamp};
use crate::base::text::{Rfc3339, counted, named};
use crate::server_log::layout::{HOUR_MS, LogTime, is_before};
use serde::Serialize;
use std::collections::BTreeMap;

/// How many runs are kept for each stream. The oldest are dropped.
const MAX_RUNS: usize = 1_000;
/// How many nodes that a run cannot reach are remembered.
const MAX_PEERS: usize = 100;

named! {
    /// How a run of a node ended.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    #[serde(rename_all = "kebab-case")]
    pub enum RunEnding {
        /// The node came up, and the log shows no end.
        Up = "up",
        /// It came up, and was shut down.
        ShutDown = "shut-down",
        /// It came up, and the next start follows without a shutdown.
        NoShutdown = "no-shutdown",
        /// An error ended the process.
        Fatal = "fatal",
        /// A signal stopped it before it had come up.
        Interrupted = "interrupted",
        /// It never came up, and the next start follows without an error or a signal.
        Unfinished = "unfinished",
        /// It had not come up yet where the log ends.
        Starting = "starting",
        /// It failed, because an earlier process of the node was still running.
        Overlapping = "overlapping",
    }
}

/// One life of a node's process, from its launch.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NodeRun {
    /// Null if none of its entries names it.
    pub node: Option<NodeId>,
    /// Where it begins.
    #[serde(flatten)]
    pub line: LogLine,
    /// The time of its first entry as it was logged, without a zone.
    #[serde(rename = "from", serialize_with = "serialize_wall_time")]
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub first_time: Option<Timestamp>,
    /// The same for its last entry.
    #[serde(rename = "to", serialize_with = "serialize_wall_time")]
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub last_time: Option<Timestamp>,
    /// How it ended.
    pub ending: RunEnding,
    /// How many logs it had begun to recover, if it never finished that.
    #[serde(rename = "unrecoveredLogs")]
    pub unrecovered_logs: Option<u64>,
}

impl NodeRun {
    /// `stopped by a signal during startup, before it had recovered its 60 logs`.
    pub(crate) fn describe_ending(&self) -> String {
        let ending = match self.ending {
            RunEnding::Up => "still up",
            RunEnding::ShutDown => "shut down",
            RunEnding::NoShutdown => "ended without a shutdown",
            RunEnding::Fatal => "ended by a fatal error",
            RunEnding::Interrupted => "stopped by a signal during startup",
            RunEnding::Unfinished => "ended during startup without an error",
            RunEnding::Starting => "still starting",
            RunEnding::Overlapping => {
                "started without a shutdown of the previous process, and failed"
            }
        };
        match self.unrecovered_logs {
            Some(count) => {
                format!("{ending}, before it had recovered its {}", counted(count, "log", "logs"))
            }
            None => ending.to_owned(),
        }
    }
}

fn serialize_wall_time<S: serde::Serializer>(
    time: &Option<Timestamp>,
    to: S,
) -> Result<S::Ok, S::Error> {
    let text = time.map(|time| Rfc3339(time).to_string());
    text.as_deref().map(|text| text.trim_end_matches('Z')).serialize(to)
}

/// Identifies a run. Their order is the likely one, which is good enough to rank failures. Only
/// [`Self::is_surely_after`] may end one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Launch {
    /// Its time, but for a clock that was set back by up to an hour.
    order: Option<Timestamp>,
    /// Its position in the stream.
    pub number: u64,
    pub time: Option<LogTime>,
    pub line: LogLine,
    /// The run that it follows according to their epochs, whatever the clock says.
    proven_predecessor: Option<u64>,
}

impl Launch {
    pub(super) fn is_proven_after(self, earlier: Self) -> bool {
        self.line.log == earlier.line.log && self.proven_predecessor >= Some(earlier.number)
    }

    /// Within one log, the position and the clock have to agree. A clock can be set back, and
    /// `cat server.log*` puts the newest file first, and nothing tells these apart but
    /// the epochs.
    pub(super) fn is_surely_after(self, earlier: Self) -> bool {
        if self.line.is_rotated_before(earlier.line) {
            return false;
        }
        if self.number > earlier.number {
            return self.is_proven_after(earlier) || !is_before(self.time, earlier.time);
        }
        // Several logs may be passed in any order.
        self.line.log != earlier.line.log && is_before(earlier.time, self.time)
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Phase {
    #[default]
    Running,
    /// It was asked to shut down.
    Terminating,
    /// It has logged a fatal error.
    Failed,
}

/// How much of the beginning of a run the log has.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Beginning {
    /// The log was rolled, or is an excerpt.
    #[default]
    Missing,
    /// The line with which every program of Kafka begins, including the format tool.
    Program,
    /// The line with which only a server begins.
    Server,
}

/// Whose fatal error a run has logged, should its startup go on.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Casualty {
    /// That of a second process of its node.
    #[default]
    OwnNode,
    /// That of any of the nodes that share its stream.
    AnyNode,
    /// That of a tool, or of another Java program on its machine.
    OtherProgram,
}

/// A run that is being read.
#[derive(Default)]
pub(super) struct OpenRun {
    pub launch: Launch,
    pub line: Option<LogLine>,
    pub node: Option<NodeId>,
    pub beginning: Beginning,
    pub phase: Phase,
    /// Whether it has logged the beginning of its startup. If not, its log level may hide the end
    /// too.
    pub has_begun_startup: bool,
    /// The entry with which it has come up.
    pub start: Option<(LogLine, Option<LogTime>)>,
    /// Whether the last node that the stream named before it had stopped.
    follows_stop: bool,
    /// Whether its fatal error may be that of another node which writes to the same file.
    pub has_ambiguous_end: bool,
    /// Whether another node's entries are among its own, so that these do not show that it lives.
    pub has_foreign_entries: bool,
    /// The epoch with which its broker has registered.
    pub broker_epoch: Option<i64>,
    /// The true time of its startup, which a change of the time zone does not affect.
    pub utc_start: Option<Timestamp>,
    /// The first and the highest quorum epoch that its controller has logged.
    pub quorum_epochs: Option<(i64, i64)>,
    /// The high watermark of the metadata log when it had caught up.
    pub high_watermark: Option<i64>,
    pub last_time: Option<LogTime>,
    /// Where its times last went backward.
    pub clock_step: Option<ClockStep>,
    /// Whether it began only because they did, so that it may be the rest of the run before it.
    pub is_continuation: bool,
    /// When it logged its fatal error.
    pub fatal_time: Option<LogTime>,
    pub casualty: Casualty,
    /// Where it went on with its startup after another process of its node had died.
    pub outlived_other_process: Option<LogLine>,
    /// The entry that reports a signal.
    pub signal: Option<(LogLine, Option<LogTime>)>,
    pub unrecovered_logs: Option<u64>,
    /// Whether it found its port or its directory taken by an earlier run.
    pub is_overlapping: bool,
    /// The nodes that it could not connect to, each with the last time of that.
    pub unreachable: BTreeMap<NodeId, Option<Timestamp>>,
}

impl OpenRun {
    pub(super) fn has_seen_launch(&self) -> bool {
        self.beginning != Beginning::Missing
    }

    pub(super) fn is_started(&self) -> bool {
        self.start.is_some()
    }

    /// Whether it has come up, or may have. A rolled log lacks the startup.
    fn was_up(&self) -> bool {
        self.is_started() || !self.has_seen_launch()
    }

    /// Completes the run with which a stream begins.
    pub(super) fn set_beginning(&mut self, line: LogLine, time: Option<LogTime>) {
        self.launch.line = *self.line.get_or_insert(line);
        self.launch.time = time;
        self.launch.order = time.map(|time| time.wall);
    }

    /// The last time at which it is known to have worked as a server.
    pub(super) fn last_time_in_service(&self) -> Option<LogTime> {
        if !self.is_of_server() || !self.was_up() || self.has_foreign_entries {
            return None;
        }
        match self.phase {
            Phase::Running => self.last_time,
            Phase::Terminating => self.signal?.1,
            Phase::Failed => None,
        }
    }

    pub(super) fn add_quorum_epoch(&mut self, epoch: Option<i64>) {
        let Some(epoch) = epoch else { return };
        let (first, highest) = self.quorum_epochs.unwrap_or((epoch, epoch));
        self.quorum_epochs = Some((first, highest.max(epoch)));
    }

    /// Epochs only rise, whatever the clock does.
    pub(super) fn has_lower_epoch_than(&self, other: &Self) -> bool {
        let broker = self.broker_epoch.zip(other.broker_epoch);
        let quorum = self.quorum_epochs.zip(other.quorum_epochs);
        broker.is_some_and(|(epoch, other)| epoch < other)
            || quorum.is_some_and(|((_, highest), (first, _))| highest < first)
    }

    fn is_newer_than(&self, other: &Self) -> bool {
        let high_watermarks = self.high_watermark.zip(other.high_watermark);
        other.has_lower_epoch_than(self) || high_watermarks.is_some_and(|(own, other)| own > other)
    }

    pub(super) fn add_unreachable(&mut self, peer: NodeId, time: Option<LogTime>) {
        if self.unreachable.len() < MAX_PEERS || self.unreachable.contains_key(&peer) {
            self.unreachable.insert(peer, time.map(|time| time.wall));
        }
    }

    fn ending(&self, has_successor: bool) -> RunEnding {
        let was_up = self.was_up();
        match self.phase {
            Phase::Failed if self.is_overlapping => RunEnding::Overlapping,
            Phase::Failed => RunEnding::Fatal,
            Phase::Terminating if was_up => RunEnding::ShutDown,
            Phase::Terminating => RunEnding::Interrupted,
            Phase::Running if was_up && has_successor => RunEnding::NoShutdown,
            Phase::Running if was_up => RunEnding::Up,
            Phase::Running if has_successor => RunEnding::Unfinished,
            Phase::Running => RunEnding::Starting,
        }
    }

    /// Whether it is known to be a server, and not a tool or a client.
    fn is_of_server(&self) -> bool {
        self.beginning == Beginning::Server || self.node.is_some() || self.is_started()
    }
}

/// The runs in one stream of lines. Nodes on one host may write to the same file.
#[derive(Default)]
pub(super) struct Runs {
    /// The one that wrote the last entry.
    pub current: OpenRun,
    /// Whether the stream is that of one container, so that all its runs are of one node.
    pub is_of_container: bool,
    /// Whether nodes have taken turns in writing to it.
    is_interleaved: bool,
    others: Vec<OpenRun>,
    count: u64,
}

impl Runs {
    /// Begins a run, whose node is not known yet.
    pub(super) fn begin(&mut self, line: LogLine, time: Option<LogTime>, beginning: Beginning) {
        let previous = &self.current;
        let time = time.or(previous.launch.time);

        // A longer step back, or one without a launch, is more likely to be an older file.
        let mut order = time.map(|time| time.wall);
        if beginning != Beginning::Missing
            && previous.launch.line.log == line.log
            && let Some((before, now)) = previous.launch.order.zip(order)
            && before.millis_since(now) <= HOUR_MS
        {
            order = Some(before.max(now));
        }

        let follows_stop = match previous.node {
            Some(_) => previous.phase != Phase::Running,
            None => previous.follows_stop,
        };
        self.count += 1;
        self.replace_current(OpenRun {
            launch: Launch { order, number: self.count, time, line, proven_predecessor: None },
            line: Some(line),
            beginning,
            follows_stop,
            ..OpenRun::default()
        });
    }

    fn replace_current(&mut self, next: OpenRun) {
        if self.others.len() == MAX_RUNS {
            self.others.drain(..MAX_RUNS / 2);
        }
        self.others.push(std::mem::replace(&mut self.current, next));
    }

    /// Makes the run of the node that wrote an entry the current one.
    pub(super) fn switch_to(&mut self, node: NodeId, line: LogLine, time: Option<LogTime>) {
        let is_other_process = match self.current.node {
            Some(current) => current != node,
            // It has exited before it got far enough to name its node.
            None => self.current.phase == Phase::Failed && self.current.has_seen_launch(),
        };
        if is_other_process {
            // A launch does not name its node, so it may have been this one's.
            let is_launch = |run: &OpenRun| run.beginning == Beginning::Server;
            let found = self.others.iter().rposition(|run| match run.node {
                Some(other) => other == node,
                None => is_launch(run) && run.phase == Phase::Running,
            });
            match found {
                Some(index) => {
                    let run = self.others.remove(index);
                    self.replace_current(run);
                    self.is_interleaved = true;
                }
                None => self.begin(line, time, Beginning::Missing),
            }
        }
        self.current.node = Some(node);
    }

    /// Puts the current run after the latest one of its node whose epochs are lower.
    pub(super) fn order_by_epochs(&mut self) {
        let run = &self.current;
        let earlier = self.others.iter().rev().find(|other| {
            other.node == run.node
                && other.launch.line.log == run.launch.line.log
                && other.launch.number < run.launch.number
                && run.is_newer_than(other)
        });
        let Some(earlier) = earlier.map(|run| run.launch) else { return };
        let launch = &mut self.current.launch;
        launch.proven_predecessor = Some(earlier.number);
        launch.order = launch.order.max(earlier.order);
    }

    /// The last run before the current one that may be of its node, if it has shown no end.
    fn find_rival(&self) -> Option<usize> {
        let index = self.others.iter().rposition(|run| match run.node {
            Some(_) => run.node == self.current.node,
            None => run.beginning == Beginning::Server,
        })?;
        (self.others[index].phase != Phase::Failed).then_some(index)
    }

    pub(super) fn has_rival(&self) -> bool {
        self.find_rival().is_some()
    }

    /// The current run goes on, so its fatal error was that of another process of its node. Returns
    /// the launch of that process, if the log has it.
    pub(super) fn pass_failure_to_rival(&mut self) -> Option<Launch> {
        let rival = self.find_rival();
        let run = &mut self.current;
        run.phase = Phase::Running;
        run.is_overlapping = false;

        let rival = &mut self.others[rival?];
        rival.node = run.node;
        rival.phase = Phase::Failed;
        rival.last_time = run.fatal_time;
        Some(rival.launch)
    }

    fn all(&self) -> impl Iterator<Item = &OpenRun> + Clone {
        self.others.iter().chain([&self.current])
    }

    pub(super) fn find(&self, launch: Launch) -> Option<&OpenRun> {
        self.all().find(|run| run.launch.number == launch.number)
    }

    /// Of the times at which the clock of a node went back before a line, the latest.
    pub(super) fn find_clock_step(&self, node: NodeId, line: LogLine) -> Option<ClockStep> {
        let steps =
            self.all().filter(|run| run.node == Some(node)).filter_map(|run| run.clock_step);
        steps.filter(|it| it.line.log == line.log && it.line <= line).max_by_key(|it| it.from)
    }

    /// The node of the stream, if it names only one.
    pub(super) fn only_node(&self) -> Option<NodeId> {
        let mut nodes = self.all().filter_map(|run| run.node);
        let first = nodes.next()?;
        nodes.all(|node| node == first).then_some(first)
    }

    /// Whether an entry that names no node may be from another one than that of the current run.
    pub(super) fn has_other_writer(&self) -> bool {
        self.is_interleaved && self.has_other_running_node()
    }

    pub(super) fn has_other_running_node(&self) -> bool {
        let is_other = |run: &OpenRun| run.node.is_some() && run.node != self.current.node;
        self.others.iter().any(|run| is_other(run) && run.phase == Phase::Running)
    }

    /// Whether it is known whose run has failed. A bad config ends one before it names its node,
    /// and nodes on one host may share a file. So such a run is that of the stream's only node only
    /// if that node had just been stopped.
    pub(super) fn is_node_known(&self, run: &OpenRun) -> bool {
        match run.node {
            _ if self.is_of_container => true,
            Some(_) => !run.has_ambiguous_end,
            None => run.follows_stop && self.only_node().is_some(),
        }
    }

    /// The earlier run of the current node that came up and has shown no end.
    fn find_running_predecessor(&self) -> Option<&OpenRun> {
        let OpenRun { node, launch, .. } = self.current;
        let earlier = self.others.iter().filter(|run| {
            node.is_some() && run.node == node && run.launch < launch && !run.is_overlapping
        });
        let last = earlier.max_by_key(|run| run.launch)?;
        (last.ending(false) == RunEnding::Up).then_some(last)
    }

    /// Whether the current run was launched while another of its node had shown no end.
    pub(super) fn may_overlap(&self) -> bool {
        let run = &self.current;
        run.has_seen_launch() && !run.is_started() && self.find_running_predecessor().is_some()
    }

    /// What is logged after an overlapping run has died is from the run that it overlapped.
    pub(super) fn resume_overlapped(&mut self) {
        if !self.current.is_overlapping || self.current.phase != Phase::Failed {
            return;
        }
        let Some(launch) = self.find_running_predecessor().map(|run| run.launch) else { return };
        if let Some(index) = self.others.iter().position(|run| run.launch == launch) {
            let run = self.others.remove(index);
            self.replace_current(run);
        }
    }

    /// The runs in which any node has come up.
    pub(super) fn started(&self) -> impl Iterator<Item = &OpenRun> {
        self.all().filter(|run| run.is_started())
    }

    /// The runs in which a node has come up.
    pub(super) fn started_by(&self, node: Option<NodeId>) -> impl Iterator<Item = &OpenRun> {
        let only_node = self.only_node();
        let node = node.or(only_node);
        self.started().filter(move |run| run.node.or(only_node) == node)
    }

    /// The run of which this one is the rest. A process does not end without a sign, and no other
    /// begins without a launch.
    fn find_interrupted(&self, run: &OpenRun) -> Option<&OpenRun> {
        if !run.is_continuation || run.is_started() {
            return None;
        }
        self.all().find(|other| {
            other.launch.number + 1 == run.launch.number
                && other.phase == Phase::Running
                && other.is_started()
        })
    }

    fn find_continuation<'a>(&'a self, run: &'a OpenRun) -> &'a OpenRun {
        let mut next = self.all().filter(|other| other.launch.number == run.launch.number + 1);
        next.find(|other| self.find_interrupted(other).is_some()).unwrap_or(run)
    }

    /// The runs of servers, oldest first, each with how it ended.
    pub(super) fn close(&self) -> Vec<(&OpenRun, NodeRun)> {
        let only_node = self.only_node();
        let mut open = Vec::from_iter(self.all().filter(|run| run.is_of_server()));
        open.retain(|run| self.find_interrupted(run).is_none());
        open.sort_by_key(|run| run.launch);

        let mut closed = Vec::new();
        for (index, &run) in open.iter().enumerate() {
            let Some(line) = run.line else { continue };
            let mut node = run.node;
            if run.phase != Phase::Failed || self.is_node_known(run) {
                node = node.or(only_node);
            }
            let has_successor = open[index + 1..].iter().any(|later| {
                later.node.or(only_node) == node && later.has_seen_launch() && !later.is_overlapping
            });
            let rest = self.find_continuation(run);
            let summary = NodeRun {
                node,
                line,
                first_time: run.launch.time.map(|time| time.wall),
                last_time: rest.last_time.map(|time| time.wall),
                ending: rest.ending(has_successor),
                unrecovered_logs: run.unrecovered_logs,
            };
            closed.push((run, summary));
        }
        closed
    }
}

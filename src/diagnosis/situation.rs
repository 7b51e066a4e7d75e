//! What state a cluster was in when its log ended.

use crate::base::ids::{Offset, Timestamp};
use crate::base::problem::Code;
use crate::base::text::{HumanTime, counted, join_with_noun};
use crate::diagnosis::rule_runner::Audit;
use crate::diagnosis::rules::Property;
use crate::evidence::{Cluster, RunState};
use crate::history::PointInTime;
use crate::history::shutdown::{NodeExit, StopKind, restarted_combined_nodes};
use crate::log::{FileKind, Log, METADATA_DIR, SINGLE_FILES_SUFFIX, file_name};
use serde::Serialize;

/// What state a cluster was in when its log ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "situation", rename_all = "kebab-case", rename_all_fields = "camelCase")]
pub enum Situation {
    /// It had a log, and has none now.
    #[serde(rename = "log-gone")]
    LogMissing,
    /// The end of the log is missing, so the state is out of date.
    #[serde(rename = "log-cut")]
    LogTruncated {
        /// The last record that is left.
        last: PointInTime,
    },
    /// This node ran without an active controller: elections kept failing, or too few voters were
    /// left.
    NoLeader {
        /// The last record; null if there never was a leader.
        last: Option<PointInTime>,
    },
    /// Formatted, and nothing else.
    NeverStarted,
    /// Only the file that formatting wrote was given. It does not show whether the node ever ran.
    #[serde(rename = "format-file")]
    BootstrapFileOnly,
    /// Started, but it has received no record yet. The other voters may not have been started.
    AwaitingLeader,
    /// Loose files, only a snapshot, or a log with a gap. These do not show whether the cluster was
    /// running.
    #[serde(rename = "part-of-it")]
    SingleFile {
        /// The last record that it represents.
        last: PointInTime,
    },
    /// All brokers were stopped, or so many nodes that nothing could continue.
    Stopped {
        /// The record with which the last of them left.
        since: PointInTime,
        /// Whether the shutdown was clean.
        how: StopKind,
        /// The last record, if the controllers kept running long after the brokers stopped.
        controllers_until: Option<PointInTime>,
        /// The brokers of which neither a record nor their files show a shutdown.
        #[serde(skip)]
        left_running: Vec<i32>,
    },
    /// Nodes had been started again after a stop, but no broker was serving clients yet.
    Starting {
        /// The first registration of a broker, or else the election.
        since: PointInTime,
    },
    /// Something was up: the copy was taken from a running node, or the process was killed.
    Running {
        /// The last record.
        last: PointInTime,
        /// How many brokers were up.
        brokers_up: usize,
        /// Whether this node closed its log cleanly. If not, it was copied while running, or
        /// killed.
        #[serde(rename = "closed")]
        stopped_cleanly: bool,
        /// Whether the log continues past `last`, because an earlier state was requested.
        #[serde(skip)]
        has_later_records: bool,
    },
}

impl Situation {
    /// Derives the situation from the end of the log and the files beside it.
    pub fn from_audit(audit: &Audit) -> Self {
        Self::new(audit, false)
    }

    /// `lacks_log_end` says whether other files of the node show that its log was longer.
    pub(super) fn new(audit: &Audit, lacks_log_end: bool) -> Self {
        let image = audit.state.image();
        let log = image.log();
        let provenance = image.provenance();
        let last = PointInTime { offset: provenance.offset, time: provenance.time };
        let mut counts = audit.state.defects().counts();
        let is_truncated = lacks_log_end || counts.any(|(code, ..)| code == Code::MissingLogEnd);
        let known = Some(last).filter(|last| last.offset >= Offset(0));
        if is_truncated && !log.has_records_past_cutoff() {
            return known.map_or(Self::LogMissing, |last| Self::LogTruncated { last });
        }
        if audit.rule_problems.iter().any(|problem| problem.code.has(Property::MeansNoLeader)) {
            return Self::NoLeader { last: known };
        }
        if log.find_break().is_some() {
            return Self::SingleFile { last };
        }
        // The end offset of a renamed snapshot is unknown.
        let is_unnamed = matches!(
            log.snapshot().map(|file| file.kind),
            Some(FileKind::SnapshotWithoutId { .. })
        );
        if provenance.offset < Offset(0) && !is_unnamed {
            // Only a log directory that has nothing else shows that its node never ran.
            let is_alone_in_log_dir = log.snapshot().is_none_or(|file| {
                let dir = file.path.parent().unwrap_or(&file.path);
                file.path.ends_with("bootstrap.checkpoint")
                    && !file_name(dir).ends_with(SINGLE_FILES_SUFFIX)
                    && !log.storage().is_dir(&dir.join(METADATA_DIR))
            });
            if log.dir().is_none() && log.segments().is_empty() && !is_alone_in_log_dir {
                return Self::BootstrapFileOnly;
            }
            // Formatting writes neither a segment nor quorum-state.
            let has_run = !log.segments().is_empty() || log.side_files().quorum_state.is_some();
            return if has_run { Self::AwaitingLeader } else { Self::NeverStarted };
        }
        let last = last_record_point(log).filter(|end| end.offset > last.offset).unwrap_or(last);
        if let Some((shutdown, _)) = &audit.shutdown_and_prior_state {
            let since = shutdown.last_event;
            let controllers_until = shutdown.controllers_kept_running().then_some(last);
            return match shutdown.controller_restart {
                _ if shutdown.has_reregistered_broker() => Self::Starting { since },
                Some(restart) if controllers_until.is_none() => Self::Starting { since: restart },
                _ => Self::Stopped {
                    since,
                    how: shutdown.stop_kind(log),
                    controllers_until,
                    left_running: Vec::new(),
                },
            };
        }
        if log.dir().is_none() || log.segments().is_empty() {
            return Self::SingleFile { last };
        }
        let mut brokers_up =
            image.cluster().brokers().values().filter(|broker| !broker.fenced).count();
        if let Some((election, restarted)) = restarted_combined_nodes(image) {
            brokers_up -= restarted.len();
            if brokers_up == 0 {
                return Self::Starting { since: election };
            }
        }
        let stopped_cleanly = NodeExit::detect(log) == NodeExit::CleanlyStopped;
        Self::Running {
            last,
            brokers_up,
            stopped_cleanly,
            has_later_records: log.has_records_past_cutoff(),
        }
    }

    /// The other files of a node can show that it has run, even if its log is gone.
    pub(super) fn add_signs_of_earlier_runs(&mut self, cluster: &Cluster) {
        if *self == Self::NeverStarted && cluster.nodes.iter().any(|it| it.lacks_metadata_log()) {
            *self = Self::LogMissing;
        }
    }

    /// The last nodes of a cluster cannot record their own shutdown, so their files must show it.
    pub(super) fn add_nodes_left_running(&mut self, cluster: &Cluster) {
        let Self::Stopped { how, left_running, .. } = self else { return };
        let brokers = cluster.best_node().state().image().cluster().brokers();
        for index in cluster.one_copy_per_node() {
            let node = &cluster.nodes[index];
            if let Some(broker) = node.id().and_then(|id| brokers.get(&id.0))
                && !(broker.fenced || broker.in_controlled_shutdown)
                && node.run_state() == RunState::KilledOrCopied
            {
                *how = StopKind::Unfinished;
                left_running.push(broker.id);
            }
        }
    }

    /// Whether there is more than what formatting wrote.
    pub(crate) fn has_cluster_state(&self) -> bool {
        use Situation::{AwaitingLeader, BootstrapFileOnly, LogMissing, NeverStarted, NoLeader};
        !matches!(
            self,
            LogMissing
                | NeverStarted
                | BootstrapFileOnly
                | AwaitingLeader
                | NoLeader { last: None }
        )
    }

    /// The time of the state, if there is nothing more to say about the situation.
    pub(crate) fn time_of_state(&self) -> Option<Timestamp> {
        match self {
            Self::Running { last, .. } | Self::SingleFile { last } if last.time.0 > 0 => {
                Some(last.time)
            }
            _ => None,
        }
    }

    /// Like [`Self::describe`], if it is derived from the newest of several nodes.
    pub(super) fn describe_for_several_nodes(&self) -> String {
        match self {
            Self::NeverStarted => "These nodes have no metadata yet.".to_owned(),
            Self::AwaitingLeader | Self::NoLeader { last: None } => {
                "These nodes have not found a leader yet, so they have no metadata.".to_owned()
            }
            Self::NoLeader { last: Some(last) } => {
                format!("These nodes have had no active controller since {}.", HumanTime(last.time))
            }
            _ => self.describe(),
        }
    }

    /// Describes the situation in a sentence.
    pub fn describe(&self) -> String {
        match self {
            Self::LogMissing => "The metadata log is missing.".to_owned(),
            Self::LogTruncated { last } => format!("What is left of the log ends {}.", at(last)),
            Self::NoLeader { last: None } => {
                "This node was started, but has never had an active controller.".to_owned()
            }
            Self::NoLeader { last: Some(last) } => {
                format!("This node has had no active controller since {}.", HumanTime(last.time))
            }
            Self::NeverStarted => {
                "This node was formatted but never started, so it has no metadata yet.".to_owned()
            }
            Self::BootstrapFileOnly => {
                "This file only holds the initial settings from kafka-storage.sh. The node's \
                 metadata is in __cluster_metadata-0."
                    .to_owned()
            }
            Self::AwaitingLeader => {
                "This node was started, but has not found a leader yet, so it has no metadata."
                    .to_owned()
            }
            Self::SingleFile { last } if last.offset < Offset(0) => {
                format!("This is the state {}.", at(last))
            }
            Self::SingleFile { last } => {
                format!("This is the state {} (up to offset {}).", at(last), last.offset)
            }
            Self::Stopped { since, left_running, .. } if !left_running.is_empty() => format!(
                "The cluster was only partly shut down {}: {} {} killed, or copied while still \
                 running.",
                at(since),
                join_with_noun("node", left_running),
                if left_running.len() == 1 { "was" } else { "were" }
            ),
            Self::Stopped { since, how: StopKind::Unfinished, .. } => format!(
                "A shutdown began {}, but this node was killed or copied before it finished.",
                at(since)
            ),
            Self::Stopped { since, controllers_until: Some(last), .. } => format!(
                "All brokers were shut down {}, and the controllers kept running until {}.",
                at(since),
                HumanTime(last.time)
            ),
            Self::Stopped { since, how: StopKind::Clean, .. } => {
                format!("The cluster was shut down cleanly {}.", at(since))
            }
            Self::Stopped { since, how: StopKind::Unknown, .. } => {
                format!("The cluster was stopped {}.", at(since))
            }
            Self::Starting { since } => format!(
                "The cluster was starting {}, and no broker was serving clients yet.",
                at(since)
            ),
            Self::Running { last, brokers_up: 0, has_later_records: false, .. } => {
                format!("The log ends {}.", at(last))
            }
            Self::Running { last, brokers_up: 0, has_later_records: true, .. } => {
                format!("No broker was up {}.", at(last))
            }
            Self::Running { last, brokers_up, has_later_records, .. } => {
                let were = counted(brokers_up, "broker was", "brokers were");
                if *has_later_records || last.time.0 < 0 {
                    format!("{were} up {}.", at(last))
                } else {
                    format!("{were} up as of the last record, {}.", HumanTime(last.time))
                }
            }
        }
    }
}

/// The last record of any kind. The provenance of an image ignores elections.
fn last_record_point(log: &Log) -> Option<PointInTime> {
    let batch = log
        .folded_batches()
        .rev()
        .find(|batch| batch.may_be_applied() && log.is_within_cutoff(batch.header.last_offset()))?;
    let header = &batch.header;
    (!batch.in_snapshot())
        .then_some(PointInTime { offset: header.last_offset(), time: header.max_timestamp })
}

/// `at 2026-01-01 00:30:05 UTC`.
fn at(PointInTime { time, .. }: &PointInTime) -> String {
    // The snapshot of a recovery plan has the time 0.
    if time.0 <= 0 {
        return "at an unknown time".to_owned();
    }
    format!("at {}", HumanTime(*time))
}

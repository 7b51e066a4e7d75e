//! What several copies have to do with each other, as JSON has it, with an answer on those of each cluster.

mod answer;
mod page;

pub(crate) use answer::Answer;
pub(crate) use page::{namesakes, page};

use super::Subject;
use crate::compare::{
    self, AtStake, Best, Cluster, Committed, Election, Fork, History, Namesakes, Reading, Unequal, Unseen, Verdict,
    WrongHeader, changes_from,
};
use crate::error::Place;
use crate::ids::{Epoch, NodeId, Offset, Timestamp};
use crate::image::State;
use crate::log::writer::checkpoint_name;
use crate::log::{Batch, Log, Options};
use crate::model::TopicNames;
use crate::problem::Severity;
use crate::record_text::{Line, Plain, look};
use crate::source::RecordRef;
use answer::Names;
use serde::Serialize;
use std::path::Path;

/// A comparison. Copies are named by their place in the list beside it.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Comparison {
    pub(crate) verdict: &'static str,
    #[serde(skip)]
    pub(crate) copies: Vec<CopyReport>,
    pub(crate) clusters: Vec<ClusterReport>,
    pub(crate) namesakes: Vec<Namesakes>,
    pub(crate) same_directory: Vec<[usize; 2]>,
    /// Snapshots with the same name that hold different states.
    pub(crate) snapshots: Vec<SnapshotsReport>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct SnapshotsReport {
    pub(crate) name: String,
    pub(crate) copies: [usize; 2],
    pub(crate) objects: u64,
    /// Nodes in the tree, of the first few.
    pub(crate) paths: Vec<String>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct CopyReport {
    #[serde(flatten)]
    pub(crate) subject: Subject,
    /// Of its log.
    pub(crate) first_offset: Option<i64>,
    /// Of its log, or of a snapshot ahead of it.
    pub(crate) last_offset: Option<i64>,
    /// The name of the newest one.
    pub(crate) snapshot: Option<String>,
    /// Of damage.
    pub(crate) errors: u64,
    pub(crate) warnings: u64,
}

/// Copies of one cluster.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct ClusterReport {
    #[serde(flatten)]
    pub(crate) answer: Answer,
    pub(crate) id: Option<String>,
    pub(crate) other_ids: Vec<String>,
    pub(crate) election: Election,
    /// The voters that nodes of a static quorum know, where they differ.
    pub(crate) voter_lists: Vec<VoterList>,
    pub(crate) verdict: Verdict,
    pub(crate) histories: Vec<HistoryReport>,
    pub(crate) forks: Vec<ForkReport>,
    pub(crate) unconnected: Vec<[usize; 2]>,
    pub(crate) best: BestReport,
    /// Records that are lost unless the right nodes start first.
    pub(crate) at_stake: Option<AtStake>,
    pub(crate) unseen: Option<Unseen>,
    pub(crate) wrong_headers: Vec<WrongHeader>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct VoterList {
    pub(crate) voters: Vec<NodeId>,
    pub(crate) copies: Vec<usize>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct HistoryReport {
    /// Whose snapshot has what is committed.
    #[serde(skip)]
    pub(crate) snapshot_of: Option<usize>,
    pub(crate) copies: Vec<MemberReport>,
    pub(crate) committed_below: i64,
    pub(crate) committed_because: String,
    /// Copies that cannot follow the furthest one, for they end inside one of its batches.
    pub(crate) inside_batch: Vec<usize>,
}

/// A copy in a history.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct MemberReport {
    pub(crate) copy: usize,
    /// Records that it shares with the furthest copy; none for that one.
    pub(crate) same_records: Option<u64>,
    pub(crate) last_common_offset: Option<i64>,
    pub(crate) last_common_epoch: Option<i32>,
    /// Records that damage keeps from being compared.
    pub(crate) unread: u64,
    pub(crate) offsets_behind: i64,
    /// Of the furthest copy: records that change something and that no other one has.
    pub(crate) only_here: Option<u64>,
    pub(crate) maybe_uncommitted: Option<Offsets>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Offsets {
    pub(crate) first_offset: i64,
    pub(crate) last_offset: i64,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct ForkReport {
    pub(crate) reading: &'static str,
    pub(crate) last_common_offset: Option<i64>,
    pub(crate) last_common_epoch: Option<i32>,
    pub(crate) offset: i64,
    pub(crate) left: SideReport,
    pub(crate) right: SideReport,
    pub(crate) reasons: Vec<String>,
}

/// One side of a fork: the record that differs.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct SideReport {
    pub(crate) copy: usize,
    pub(crate) epoch: i32,
    pub(crate) last_offset: i64,
    pub(crate) file: Option<String>,
    pub(crate) position: Option<u64>,
    pub(crate) time: Timestamp,
    pub(crate) record: String,
    /// Names of topics that the other side does not have.
    pub(crate) topics: Vec<String>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct BestReport {
    pub(crate) copy: usize,
    /// Copies of the same history that are as good.
    pub(crate) equals: Vec<usize>,
    /// Whether another history has as good a claim.
    pub(crate) is_tie: bool,
    /// What its history has over the others; null where there is no other, or a tie.
    pub(crate) why: Option<String>,
    pub(crate) reasons: Vec<String>,
}

/// Copies with their states, in one order.
struct Copies<'a> {
    paths: &'a [String],
    states: &'a [State],
    reveal: bool,
}

impl Comparison {
    /// Compares states, each with the path that it was read from. `is_partial`: others could not be read.
    pub(crate) fn of<'o>(
        paths: &[String],
        states: &[State],
        options: impl Into<Option<&'o Options>>,
        reveal: bool,
        is_partial: bool,
    ) -> Self {
        let compared = compare::compare(states, options);
        let copies = Copies { paths, states, reveal };
        let mut comparison = Self {
            verdict: verdict(&compared),
            copies: paths.iter().zip(states).map(copy).collect(),
            clusters: compared.clusters.iter().map(|c| copies.cluster(c)).collect(),
            namesakes: compared.namesakes.clone(),
            same_directory: compared.same_directory.iter().map(|&(a, b)| [a, b]).collect(),
            snapshots: compared.clusters.iter().flat_map(|c| &c.checkpoints).map(snapshots).collect(),
        };
        let names = |cluster| Names { comparison: &comparison, cluster, states };
        let answers: Vec<Answer> =
            comparison.clusters.iter().map(|cluster| names(cluster).answer(is_partial)).collect();
        for (cluster, answer) in comparison.clusters.iter_mut().zip(answers) {
            cluster.answer = answer;
        }
        comparison
    }

    /// The first line of the text, and how bad it is.
    pub(crate) fn headline(&self) -> (Option<Severity>, String) {
        match self.clusters.as_slice() {
            [one] => (one.answer.severity, one.answer.headline.clone()),
            all => (Some(Severity::Warning), format!("These are copies of {} different clusters.", all.len())),
        }
    }

    /// Adds what the audit finds, for commands that show nothing but the comparison.
    pub(crate) fn audited(mut self, states: &[State]) -> Self {
        let answers: Vec<_> =
            self.clusters.iter().map(|cluster| Names { comparison: &self, cluster, states }.audited()).collect();
        for (cluster, answer) in self.clusters.iter_mut().zip(answers) {
            if let Some(answer) = answer {
                cluster.answer = answer;
            }
        }
        self
    }

    fn members(cluster: &ClusterReport) -> impl Iterator<Item = usize> {
        cluster.histories.iter().flat_map(|history| &history.copies).map(|member| member.copy)
    }

    fn end(&self, copy: usize) -> Option<i64> {
        self.copies.get(copy)?.last_offset.filter(|last| *last >= 0)
    }

    /// The copy that represents all. None where they are of several clusters, or a state depends on the copy.
    pub(crate) fn one(&self) -> Option<usize> {
        let has_log = |cluster: &&ClusterReport| Self::members(cluster).any(|copy| self.end(copy).is_some());
        let mut with_log = self.clusters.iter().filter(has_log);
        let cluster = with_log.next().or(self.clusters.first())?;
        let is_one = match cluster.verdict {
            Verdict::OneHistory | Verdict::UncommittedTail => true,
            Verdict::Unconnected => cluster.id.is_some(),
            Verdict::SnapshotsDiffer | Verdict::SplitBrain => false,
        };
        (is_one && with_log.next().is_none()).then_some(cluster.best.copy)
    }

    /// `node 3001, the newest of 4 copies`
    pub(crate) fn rank(&self, copy: usize) -> String {
        let cluster = self.clusters.iter().find(|cluster| cluster.best.copy == copy);
        let others: Vec<usize> = cluster.into_iter().flat_map(Self::members).filter(|other| *other != copy).collect();
        let count = others.len().saturating_add(1);
        let is_equal = |other: &usize| cluster.is_some_and(|cluster| cluster.best.equals.contains(other));
        let rank = if count == 1 {
            "the only copy with a log".to_owned()
        } else if others.iter().all(is_equal) {
            format!("one of {count} equal copies")
        } else if others.iter().any(|other| self.end(*other) > self.end(copy)) {
            format!("the newest of {count} copies without damage")
        } else {
            format!("the newest of {count} copies")
        };
        let node = self.copies.get(copy).and_then(|copy| copy.subject.node_id);
        let node = node.map_or_else(String::new, |node| format!("node {node}, "));
        let damaged = others.iter().filter_map(|other| self.copies.get(*other)).filter(|copy| copy.errors > 0).count();
        let damaged = match damaged {
            0 => String::new(),
            1 => " (one of the others is damaged)".to_owned(),
            more => format!(" ({more} of the others are damaged)"),
        };
        format!("{node}{rank}{damaged}")
    }
}

impl Copies<'_> {
    fn end(&self, copy: usize) -> Offset {
        let log = self.states.get(copy).map(|state| state.image().log());
        log.and_then(|log| log.end()).unwrap_or(Offset(0))
    }

    fn cluster(&self, cluster: &Cluster) -> ClusterReport {
        let Best { copy, equals, is_tie, why, reasons } = cluster.best.clone();
        ClusterReport {
            answer: Answer::default(),
            id: cluster.id.clone(),
            other_ids: cluster.other_ids.clone(),
            election: cluster.election.clone(),
            voter_lists: cluster
                .voter_lists
                .iter()
                .map(|(voters, copies)| VoterList { voters: voters.clone(), copies: copies.clone() })
                .collect(),
            verdict: cluster.verdict(),
            histories: cluster.histories.iter().map(|h| self.history(h)).collect(),
            forks: cluster.forks.iter().filter_map(|f| self.fork(f)).collect(),
            unconnected: cluster.unconnected.iter().map(|&(a, b)| [a, b]).collect(),
            best: BestReport { copy, equals, is_tie, why, reasons },
            at_stake: cluster.at_stake.clone(),
            unseen: cluster.unseen.clone(),
            wrong_headers: cluster.wrong_headers.clone(),
        }
    }

    fn history(&self, history: &History) -> HistoryReport {
        let furthest = history.copies.first().map_or(Offset(0), |at| self.end(*at));
        let overlaps = std::iter::once(None).chain(history.overlaps.iter().map(Some));
        let copies = history.copies.iter().zip(overlaps).map(|(&copy, overlap)| {
            let end = self.end(copy);
            let common = overlap.and_then(|overlap| overlap.last_common);
            MemberReport {
                copy,
                same_records: overlap.map(|overlap| overlap.same),
                last_common_offset: common.map(|(offset, _)| offset.0),
                last_common_epoch: common.map(|(_, epoch)| epoch.0),
                unread: overlap.map_or(0, |overlap| overlap.unread),
                offsets_behind: furthest.0.saturating_sub(end.0),
                only_here: overlap.is_none().then(|| self.only_here(history)).flatten(),
                maybe_uncommitted: (end > history.committed)
                    .then(|| Offsets { first_offset: history.committed.0, last_offset: end.plus(-1).0 }),
            }
        });
        HistoryReport {
            snapshot_of: match history.because {
                Committed::Checkpoint(copy) => Some(copy),
                Committed::Majority { .. } | Committed::AllVoters(_) | Committed::Unknown => None,
            },
            copies: copies.collect(),
            inside_batch: history.inside_batch.clone(),
            committed_below: history.committed.0,
            committed_because: match history.because {
                Committed::Checkpoint(copy) => {
                    format!("a snapshot in {} has them", self.paths.get(copy).map_or("", String::as_str))
                }
                Committed::Majority { voters: 1, .. } => "the only voter holds them".to_owned(),
                Committed::Majority { copies, voters } => {
                    format!("{copies} of {voters} voters hold them, and they are from the newest epoch")
                }
                Committed::AllVoters(voters) => {
                    format!("all voters ({voters}) have them, so whoever is elected has them")
                }
                Committed::Unknown => {
                    "there is no snapshot, and no majority of voters has records from the newest epoch".to_owned()
                }
            },
        }
    }

    /// How many changes only the furthest copy has, where another one ends before it.
    fn only_here(&self, history: &History) -> Option<u64> {
        let (first, others) = history.copies.split_first()?;
        let next = others.iter().map(|copy| self.end(*copy)).max().filter(|next| *next < self.end(*first))?;
        Some(changes_from(self.states.get(*first)?.image().log(), next) as u64)
    }

    fn fork(&self, fork: &Fork) -> Option<ForkReport> {
        let difference = fork.overlap.difference?;
        let common = fork.overlap.last_common;
        Some(ForkReport {
            reading: match fork.reading {
                Reading::UncommittedTail { .. } => "uncommitted-tail",
                Reading::SplitBrain => "split-brain",
            },
            last_common_offset: common.map(|(offset, _)| offset.0),
            last_common_epoch: common.map(|(_, epoch)| epoch.0),
            offset: difference.offset.0,
            left: self.side(fork.left, fork.right, difference.left)?,
            right: self.side(fork.right, fork.left, difference.right)?,
            reasons: fork.reasons.clone(),
        })
    }

    fn side(&self, copy: usize, other: usize, (at, epoch): (RecordRef, Epoch)) -> Option<SideReport> {
        let (own, other) = (self.states.get(copy)?.image().topics(), self.states.get(other)?.image().topics());
        let only = own.iter().filter(|topic| other.by_id(topic.id()).is_none());
        let mut topics: Vec<String> = only.map(|topic| topic.name().to_string()).collect();
        topics.sort_unstable();
        let log = self.states.get(copy)?.image().log();
        let origin = log.origin(at)?;
        let Place { file, position, .. } = log.batch_of(at)?.place();
        Some(SideReport {
            copy,
            epoch: epoch.0,
            last_offset: self.end(copy).plus(-1).0,
            file: file.map(|file| file.to_string_lossy().into_owned()),
            position: position.map(|position| position.0),
            time: origin.time,
            record: line_of(log, at, self.reveal).unwrap_or_default(),
            topics,
        })
    }
}

fn snapshots(unequal: &Unequal) -> SnapshotsReport {
    SnapshotsReport {
        name: checkpoint_name(unequal.end, unequal.epoch),
        copies: unequal.copies.into(),
        objects: unequal.objects,
        paths: unequal.named.clone(),
    }
}

fn line_of(log: &Log, at: RecordRef, reveal: bool) -> Option<String> {
    look(log, at, &TopicNames::default(), |step| Line { step, reveal, paint: Plain, only_value: false }.to_string())
}

/// The worst of all, and first of all whether they are of one cluster.
fn verdict(comparison: &compare::Comparison) -> &'static str {
    if comparison.clusters.len() > 1 {
        return "several-clusters";
    }
    match comparison.clusters.iter().map(Cluster::verdict).max() {
        None | Some(Verdict::OneHistory) => "one-history",
        Some(Verdict::Unconnected) => "unconnected",
        Some(Verdict::UncommittedTail) => "uncommitted-tail",
        Some(Verdict::SnapshotsDiffer) => "snapshots-differ",
        Some(Verdict::SplitBrain) => "split-brain",
    }
}

fn copy((path, state): (&String, &State)) -> CopyReport {
    let log = state.image().log();
    let mut batches = log.segments().iter().flat_map(|file| log.batches_of(file));
    let count = |severity| {
        let counts = state.problems().counts();
        counts
            .filter(|(code, weight, _)| *weight == severity && code.is_damage())
            .fold(0, |sum: u64, (.., n)| sum.saturating_add(n))
    };
    CopyReport {
        subject: Subject { path: path.clone(), ..Subject::of(state, Path::new(path)) },
        first_offset: batches.find(Batch::counts).map(|batch| batch.header().base_offset.0),
        last_offset: log.end().map(|end| end.plus(-1).0),
        snapshot: log.checkpoint().map(|file| {
            let name = file.path().file_name().unwrap_or_default();
            name.to_string_lossy().into_owned()
        }),
        errors: count(Severity::Error),
        warnings: count(Severity::Warning),
    }
}

//! Compares copies of a log from several nodes or backups: what they share, where they diverge, what may be
//! uncommitted, and which copy to keep.
//!
//! The high watermark is not stored on disk. Two things are certain: a snapshot contains only committed records, and
//! records of the newest epoch that a majority of the voters has are committed (Raft, as `KafkaRaftClient` implements
//! it). Anything else is reported only as a possibility.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod checkpoints;
mod election;
mod fork;
mod header;
mod lineage;
mod overlap;

use crate::activity::Shutdown;
pub use checkpoints::Unequal;
pub use election::Election;
use election::Votes;
pub use fork::{Fork, Reading};
pub use header::WrongHeader;
pub use lineage::{Namesakes, Relation};
pub use overlap::{Difference, Overlap};

use crate::ids::{Epoch, NodeId, Offset, Timestamp, Uuid};
use crate::image::{DecodedRecord, State};
use crate::log::{Log, Options};
use crate::problem::{Code, Severity};
use crate::text::counted;
use crate::verify::check_epochs;
use overlap::overlap;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;

/// How the copies relate. A copy is identified by its index in the input.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// The copies grouped by cluster, based on their records or else on cluster.id.
    pub clusters: Vec<Cluster>,
    /// Different clusters with the same cluster.id.
    pub namesakes: Vec<Namesakes>,
    /// Pairs with the same directory.id: one disk at two points in time.
    pub same_directory: Vec<(usize, usize)>,
}

/// Copies of one cluster.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The cluster.id from meta.properties, if any.
    pub id: Option<String>,
    /// Other cluster.id values among the copies. Kafka treats these as different clusters.
    pub other_ids: Vec<String>,
    /// Its histories, furthest first. A copy belongs to the first history that it agrees with.
    pub histories: Vec<History>,
    /// One fork per pair of histories, comparing their furthest copies.
    pub forks: Vec<Fork>,
    /// Pairs of copies with no offset in common, so that a shared history cannot be proven.
    pub unconnected: Vec<(usize, usize)>,
    /// Snapshots with the same id but different states.
    pub checkpoints: Vec<Unequal>,
    /// Which copy to keep.
    pub best: Best,
    /// What is lost unless the right nodes start first.
    pub at_stake: Option<AtStake>,
    /// Voters whose copies are missing here, and may have committed records that those here lack.
    pub unseen: Option<Unseen>,
    /// At most one for each copy.
    pub wrong_headers: Vec<WrongHeader>,
    /// Whether the copies are enough to elect a leader.
    pub election: Election,
    /// The voter lists of a static quorum, each with the copies that have it. Empty if all agree.
    pub voter_lists: Vec<(Vec<NodeId>, Vec<usize>)>,
}

/// Copies that differ in length only.
#[derive(Clone, Debug)]
pub struct History {
    /// The copies, the furthest first.
    pub copies: Vec<usize>,
    /// What the furthest copy has in common with each of the others, in the order of `copies`.
    pub overlaps: Vec<Overlap>,
    /// Offsets below this one are committed.
    pub committed: Offset,
    /// How that is known.
    pub because: Committed,
    /// Copies that end inside a batch of the furthest one: they cannot follow it.
    pub inside_batch: Vec<usize>,
}

/// Why offsets count as committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Committed {
    /// A snapshot of this copy holds them.
    Checkpoint(usize),
    /// A majority of the voters has them, and the last is from the newest epoch.
    Majority {
        /// Copies of voters that hold them.
        copies: usize,
        /// How many voters there are.
        voters: usize,
    },
    /// All voters hold them, so whoever is elected has them.
    AllVoters(usize),
    /// No offset is known to be committed.
    Unknown,
}

/// The copy to keep.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Best {
    pub copy: usize,
    /// Copies of the same history that are as good.
    pub equals: Vec<usize>,
    /// Whether another history is equally good, so that the operator has to choose.
    pub is_tie: bool,
    /// Why its history is preferred; `None` if it is the only one or there is a tie.
    pub why: Option<String>,
    /// Facts about the copy, for display.
    pub reasons: Vec<String>,
}

/// Records that a majority of the voters lacks. They are lost if that majority elects a leader.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct AtStake {
    /// The first offset.
    pub from: Offset,
    /// The last one.
    pub to: Offset,
    /// Voters that have them: one of these has to start first.
    pub holders: Vec<NodeId>,
    /// Voters that do not.
    pub without: Vec<NodeId>,
    /// Those of them that have no log at all.
    pub empty: Vec<NodeId>,
    /// The voters to start first: a bare majority, which cannot elect a leader without the vote of a holder.
    pub first: Vec<NodeId>,
}

/// Too few of the voters here have an intact log to be sure that they have all committed records, if there are any.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Unseen {
    /// Voters without a copy here.
    pub absent: Vec<NodeId>,
    /// Voters here whose log is gone, or will be truncated when they start.
    pub short: Vec<NodeId>,
}

/// How the copies of a cluster relate to each other, worst last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    OneHistory,
    /// No two copies differ, but some share no offset.
    Unconnected,
    /// Copies differ in a tail that was probably never committed.
    UncommittedTail,
    /// The logs agree, but snapshots with the same id contain different states.
    SnapshotsDiffer,
    /// Two histories, each of which was treated as committed.
    SplitBrain,
}

impl Cluster {
    /// How its copies relate to each other.
    pub fn verdict(&self) -> Verdict {
        let forks = self.forks.iter().map(|fork| match fork.reading {
            Reading::UncommittedTail { .. } => Verdict::UncommittedTail,
            Reading::SplitBrain => Verdict::SplitBrain,
        });
        let unconnected = (!self.unconnected.is_empty()).then_some(Verdict::Unconnected);
        let checkpoints = (!self.checkpoints.is_empty()).then_some(Verdict::SnapshotsDiffer);
        forks.chain(unconnected).chain(checkpoints).max().unwrap_or(Verdict::OneHistory)
    }
}

/// A copy, with frequently used values cached.
struct Copy<'a> {
    state: &'a State,
    log: &'a Log,
    start: Option<Offset>,
    end: Offset,
    /// The end offset after a start: Kafka truncates the log at the first damage.
    kept: Offset,
    epoch: Epoch,
    errors: u64,
    /// Warnings about damage, including in the files next to the log.
    warnings: u64,
    /// The batches that may have a wrong header, and the first that has.
    suspects: Vec<usize>,
    wrong_header: Option<WrongHeader>,
}

impl<'a> Copy<'a> {
    fn of(state: &'a State) -> Self {
        let log: &Log = state.image().log();
        let trusted = || log.segments().iter().flat_map(|file| log.batches_of(file));
        let checkpoint = log.checkpoint().map(|file| file.kind());
        let last = trusted().rev().find(crate::log::Batch::counts);
        let problems = state.problems().counts();
        let end = log.end().unwrap_or(Offset(0));
        let of_checkpoint = checkpoint.and_then(crate::log::FileKind::end).unwrap_or(Offset(0));
        // Stop at the first jump in offsets, where Kafka truncates a damaged log.
        let mut whole = log.segments().first().and_then(|file| match file.kind() {
            crate::log::FileKind::Segment { base } => Some(base),
            _ => None,
        });
        for batch in trusted().filter(crate::log::Batch::counts) {
            if whole.is_some_and(|end| batch.header().base_offset > end) {
                break;
            }
            whole = Some(batch.header().next_offset());
        }
        let beside = check_epochs(state);
        Self {
            state,
            log,
            suspects: header::suspects(state, &beside),
            wrong_header: None,
            start: trusted().find(crate::log::Batch::counts).map(|batch| batch.header().base_offset),
            end,
            kept: whole.map_or(end, |whole| whole.max(of_checkpoint).min(end)),
            epoch: last
                .map(|batch| batch.header().epoch)
                .into_iter()
                .chain(checkpoint.and_then(crate::log::FileKind::epoch))
                .max()
                .unwrap_or(Epoch(-1)),
            errors: problems
                .filter(|(code, severity, _)| {
                    // A snapshot with a wrong end offset in its name makes the copy seem further ahead.
                    *code == Code::SnapshotMismatch || *severity == Severity::Error && code.is_damage()
                })
                .fold(0, |sum, (.., n)| sum.saturating_add(n)),
            warnings: {
                let all = state.problems().counts().chain(beside.counts());
                let warnings = all.filter(|(code, severity, _)| *severity == Severity::Warning && code.is_damage());
                warnings.fold(0, |sum, (.., n)| sum.saturating_add(n))
            },
        }
    }

    fn cluster(&self) -> Option<&'a str> {
        self.log.side_files().cluster_id()
    }

    fn node(&self) -> Option<NodeId> {
        self.log.side_files().meta_properties.as_ref()?.node_id
    }

    /// A sort key that breaks ties between equal copies.
    fn name(&self) -> (Option<NodeId>, &'a Path) {
        (self.node(), self.log.folder().unwrap_or(self.log.path()))
    }

    fn directory(&self) -> Option<Uuid> {
        self.log.side_files().meta_properties.as_ref()?.directory_id
    }

    /// A sort key for how far ahead the copy is: epoch, then end offset.
    fn reach(&self) -> (Epoch, Offset) {
        (self.epoch, self.end)
    }

    /// When its first and its last record were written.
    fn times(&self) -> Option<(Timestamp, Timestamp)> {
        let mut batches = self.log.segments().iter().flat_map(|file| self.log.batches_of(file));
        let first = batches.find(crate::log::Batch::counts)?.header().base_timestamp;
        let last = self.state.image().provenance().time;
        Some((first, last.max(first)))
    }

    /// Where the newest snapshot ends.
    fn checkpoint_end(&self) -> Option<Offset> {
        self.log.checkpoint()?.kind().end()
    }

    /// The epoch of the record at an offset.
    fn epoch_at(&self, offset: Offset) -> Option<Epoch> {
        let batches = self.log.segments().iter();
        batches
            .flat_map(|file| self.log.batches_of(file))
            .filter(crate::log::Batch::counts)
            .find(|b| b.header().base_offset <= offset && offset <= b.header().last_offset())
            .map(|batch| batch.header().epoch)
    }

    /// The latest voters: from the voters record in a dynamic quorum, else from the last leader change or quorum-state.
    fn voters(&self) -> BTreeSet<NodeId> {
        let quorum = self.state.image().quorum();
        match (quorum.voters(), quorum.leaders().last()) {
            (Some(set), _) => set.voters.iter().map(|voter| voter.id).collect(),
            (None, Some(leader)) => leader.voters.iter().copied().collect(),
            (None, None) => self
                .log
                .side_files()
                .quorum_state
                .iter()
                .flat_map(|file| file.current_voters.iter().flatten())
                .copied()
                .collect(),
        }
    }
}

/// The first offset at which two copies of a log hold different records.
pub fn parting(left: &Log, right: &Log) -> Option<Offset> {
    Some(overlap(left, right).difference?.offset)
}

/// Compares copies. With `options`, also rereads and compares the snapshots that they share, which takes longer than
/// everything else.
pub fn compare<'o>(states: &[State], options: impl Into<Option<&'o Options>>) -> Comparison {
    let options = options.into();
    let mut copies: Vec<Copy<'_>> = states.iter().map(Copy::of).collect();
    let wrong: Vec<_> = (0..copies.len()).map(|copy| WrongHeader::of(copy, &copies)).collect();
    for (copy, wrong) in copies.iter_mut().zip(wrong).filter(|(_, wrong)| wrong.is_some()) {
        (copy.errors, copy.wrong_header) = (copy.errors.max(1), wrong);
    }
    let groups: Vec<Vec<usize>> = lineage::group(&copies).iter().flat_map(|of| apart(of, &copies)).collect();
    let mut same_directory = Vec::new();
    for (at, copy) in copies.iter().enumerate() {
        let later = copies.iter().enumerate().skip(at.saturating_add(1));
        let same = later.filter(|(_, other)| copy.directory().is_some() && copy.directory() == other.directory());
        same_directory.extend(same.map(|(other, _)| (at, other)));
    }
    Comparison {
        clusters: groups.iter().filter_map(|members| cluster(members, &copies, options)).collect(),
        namesakes: lineage::namesakes(&groups, &copies),
        same_directory,
    }
}

/// Groups copies that differ only in length, furthest first. Also returns the pairs that share no offset.
fn histories(members: &[usize], copies: &[Copy<'_>]) -> (Vec<History>, Vec<(usize, usize)>) {
    let copy = |at: usize| copies.get(at);
    let mut sorted: Vec<usize> = members.to_vec();
    // Break ties so that the result does not depend on the input order.
    sorted.sort_by_key(|at| copy(*at).map(|copy| (Reverse(copy.reach()), copy.name())));
    let mut histories: Vec<History> = Vec::new();
    let mut unconnected = Vec::new();
    for at in sorted {
        let Some(own) = copy(at) else { continue };
        let mut joins = None;
        for (n, history) in histories.iter().enumerate() {
            let Some(furthest) = history.copies.first().and_then(|first| copy(*first)) else {
                continue;
            };
            let overlap = overlap(furthest.log, own.log);
            if overlap.difference.is_none() {
                joins = Some((n, overlap));
                break;
            }
        }
        match joins.and_then(|(n, overlap)| Some((histories.get_mut(n)?, overlap))) {
            Some((history, overlap)) => {
                // A node that was only formatted has no history yet.
                if overlap.same == 0
                    && own.end > Offset(0)
                    && let Some(first) = history.copies.first()
                {
                    unconnected.push((*first, at));
                }
                history.copies.push(at);
                history.overlaps.push(overlap);
            }
            None => histories.push(History {
                copies: vec![at],
                overlaps: Vec::new(),
                committed: Offset(0),
                because: Committed::Unknown,
                inside_batch: Vec::new(),
            }),
        }
    }
    (histories, unconnected)
}

/// Splits clones off into separate clusters. If a node continues in two histories, one of them started from a copy of
/// the other.
fn apart(members: &[usize], copies: &[Copy<'_>]) -> Vec<Vec<usize>> {
    let mut clusters: Vec<Vec<History>> = Vec::new();
    for history in histories(members, copies).0 {
        let own = members_of(&history, copies);
        let is_clone = |other: &History| fork::are_clones(&members_of(other, copies), &own);
        match clusters.iter_mut().find(|cluster| !cluster.iter().any(is_clone)) {
            Some(cluster) => cluster.push(history),
            None => clusters.push(vec![history]),
        }
    }
    let members = clusters.into_iter().map(|cluster| {
        let mut members: Vec<usize> = cluster.into_iter().flat_map(|history| history.copies).collect();
        members.sort_unstable();
        members
    });
    members.collect()
}

fn cluster(members: &[usize], copies: &[Copy<'_>], options: Option<&Options>) -> Option<Cluster> {
    let copy = |at: usize| copies.get(at);
    let mut ids: Vec<&str> = Vec::new();
    for id in members.iter().filter_map(|at| copy(*at)?.cluster()) {
        if !ids.contains(&id) {
            ids.push(id);
        }
    }
    let has_log =
        |id| members.iter().filter_map(|at| copy(*at)).any(|copy| copy.cluster() == Some(id) && copy.end > Offset(0));
    ids.sort_by_key(|id| (!has_log(*id), lineage::plain(id) != Some(*id)));
    let mut ids = ids.into_iter().map(str::to_owned);
    let (mut histories, unconnected) = histories(members, copies);
    let mut forks = Vec::new();
    for (n, left) in histories.iter().enumerate() {
        for right in histories.iter().skip(n.saturating_add(1)) {
            let (Some(&l), Some(&r)) = (left.copies.first(), right.copies.first()) else {
                continue;
            };
            let shared = overlap(copy(l)?.log, copy(r)?.log);
            let sides = (members_of(left, copies), members_of(right, copies));
            forks.extend(fork::read((l, copy(l)?), (r, copy(r)?), &sides, shared));
        }
    }
    for history in &mut histories {
        (history.committed, history.because) = committed(history, &forks, members, copies);
        history.inside_batch = inside_batch(history, copies);
    }
    let best = best(&histories, &forks, copies)?;
    let at_stake = at_stake(best.copy, &histories, copies);
    let logs = members.iter().filter_map(|at| Some((*at, copies.get(*at)?.log)));
    let logs: Vec<(usize, &Log)> = logs.collect();
    let checkpoints = options.map(|options| checkpoints::unequal(&logs, options)).unwrap_or_default();
    let election = Election::of(copy(best.copy)?, members, copies);
    let unseen = unseen(&election, members, copies);
    let (id, other_ids) = (ids.next(), ids.collect());
    Some(Cluster {
        id,
        other_ids,
        histories,
        forks,
        unconnected,
        checkpoints,
        best,
        at_stake,
        unseen,
        wrong_headers: members.iter().filter_map(|at| copy(*at)?.wrong_header.clone()).collect(),
        election,
        voter_lists: election::voter_lists(members, copies),
    })
}

/// Copies whose next fetch is answered with a batch that begins before their end.
// Kafka: UnifiedLog.appendAsFollower refuses it: "Unexpected offset in append".
fn inside_batch(history: &History, copies: &[Copy<'_>]) -> Vec<usize> {
    let Some((first, others)) = history.copies.split_first() else {
        return Vec::new();
    };
    let Some(furthest) = copies.get(*first) else {
        return Vec::new();
    };
    let is_inside = |at: &&usize| {
        let end = copies.get(**at).map_or(Offset(0), |copy| copy.end);
        let batch = furthest.log.batch_with(end).filter(|_| end > Offset(0));
        batch.is_some_and(|batch| !batch.in_checkpoint() && batch.header().base_offset < end)
    };
    others.iter().filter(is_inside).copied().collect()
}

fn members_of<'c, 'a>(history: &History, copies: &'c [Copy<'a>]) -> Vec<&'c Copy<'a>> {
    history.copies.iter().filter_map(|at| copies.get(*at)).collect()
}

/// Returns the offset below which a history is known to be committed, and why.
fn committed(history: &History, forks: &[Fork], members: &[usize], copies: &[Copy<'_>]) -> (Offset, Committed) {
    let checkpoint = history
        .copies
        .iter()
        .filter_map(|at| Some((copies.get(*at)?.checkpoint_end()?, Committed::Checkpoint(*at))))
        .filter(|(end, _)| *end > Offset(0))
        .max_by_key(|(end, _)| *end);
    let unknown = (Offset(0), Committed::Unknown);
    let known = checkpoint.unwrap_or(unknown);
    let Some((first, furthest)) = history.copies.first().and_then(|at| Some((*at, copies.get(*at)?))) else {
        return known;
    };
    // Damage may hide a change of the voters.
    let intact = members_of(history, copies).into_iter().find(|copy| copy.errors == 0 && copy.epoch == furthest.epoch);
    let votes = Votes::of(intact.unwrap_or(furthest));
    let voters = &votes.voters;
    // A copy from another history counts only up to the fork.
    let shares = |at: usize, copy: &Copy<'_>| {
        if history.copies.contains(&at) {
            return copy.kept;
        }
        let with = |fork: &&Fork| fork.names(first);
        let offset = |fork: &Fork| fork.overlap.difference.map(|d| d.offset);
        let parted = forks.iter().filter(with).filter_map(offset).min();
        parted.unwrap_or(Offset(0)).min(copy.end)
    };
    let mut ends: Vec<(NodeId, Offset)> = members
        .iter()
        .filter_map(|at| Some((*at, copies.get(*at)?)))
        .filter_map(|(at, copy)| Some((votes.voter(copy)?, shares(at, copy))))
        .collect();
    // Keep only the furthest copy of each node.
    ends.sort_by_key(|(node, end)| (*node, Reverse(*end)));
    ends.dedup_by_key(|(node, _)| *node);
    ends.sort_by_key(|(_, end)| Reverse(*end));
    let of_all = ends.last().filter(|_| ends.len() == voters.len()).map(|(_, end)| *end);
    let known = match of_all.filter(|end| *end > known.0) {
        Some(end) if voters.len() > 1 => (end, Committed::AllVoters(voters.len())),
        _ => known,
    };
    let majority = voters.len().div_euclid(2);
    let Some((_, end)) = ends.get(majority) else {
        return known;
    };
    let newest = furthest.epoch_at(end.plus(-1)) == Some(furthest.epoch);
    let says_more = *end > known.0 || (*end == known.0 && matches!(known.1, Committed::AllVoters(_)));
    if !newest || !says_more {
        return known;
    }
    let holders = ends.iter().filter(|(_, other)| other >= end).count();
    let because = Committed::Majority { copies: holders, voters: voters.len() };
    (*end, because)
}

fn best(histories: &[History], forks: &[Fork], copies: &[Copy<'_>]) -> Option<Best> {
    let one = |at: usize| copies.get(at);
    let is_whole = |at: &usize| one(*at).is_some_and(|copy| copy.errors == 0);
    // Prefer a history that a majority of the voters has beyond the fork. Otherwise take the furthest, unless only
    // another one has an undamaged copy.
    let has_whole = |h: &History| h.copies.iter().any(is_whole);
    let is_usurped = |h: &History| {
        let first = h.copies.first();
        forks.iter().any(|fork| fork.usurped.as_ref() == first && first.is_some())
    };
    let is_chosen = |h: &History| has_whole(h) && !is_usurped(h);
    let agreed = histories.iter().position(|h| is_chosen(h) && is_agreed(h, forks));
    let elected = histories.iter().position(is_chosen);
    let whole = elected.or_else(|| histories.iter().position(has_whole));
    let chosen = agreed.or(whole).unwrap_or(0);
    let history = histories.get(chosen)?;
    let members = &history.copies;
    let furthest = *members.first()?;
    let rank = |at: usize| {
        let copy = one(at);
        copy.map(|c| {
            let problems = (Reverse(c.errors), Reverse(c.warnings));
            (c.errors == 0, c.reach(), problems, Reverse(c.start.unwrap_or(c.end)))
        })
    };
    let copy = members.iter().rev().copied().max_by_key(|at| rank(*at))?;
    let equals: Vec<usize> = members.iter().copied().filter(|at| *at != copy && rank(*at) == rank(copy)).collect();
    let own = one(copy)?;
    let reach = |h: &History| h.copies.first().and_then(|at| one(*at)).map(Copy::reach);
    let mut others = histories.iter().enumerate().filter(|(at, _)| *at != chosen).map(|(_, history)| history);
    let rival = others.next();
    let is_tie = rival.is_some_and(|rival| agreed.is_none() && is_chosen(rival) && reach(rival) == reach(history));
    let why = rival.filter(|_| !is_tie).map(|rival| match reach(rival) {
        _ if agreed.is_some() => "a majority of the voters has its records".to_owned(),
        _ if is_usurped(rival) => "a majority of the voters chose its leaders".to_owned(),
        _ if !has_whole(rival) => "the other one is damaged".to_owned(),
        Some((epoch, _)) if epoch < own.epoch => format!("its epoch is later ({} against {epoch})", own.epoch),
        end => {
            let more = own.end.0.saturating_sub(end.map_or(0, |(_, end)| end.0));
            format!("it has {} more", counted(more, "offset", "offsets"))
        }
    });
    let mut reasons = Vec::new();
    let last = own.end.plus(-1);
    if copy == furthest {
        reasons.push(format!("reaches offset {last} of epoch {}", own.epoch));
    } else {
        let ahead = one(furthest)?.end.0.saturating_sub(own.end.0);
        reasons.push(match ahead {
            0 => format!("reaches offset {last} of epoch {}, and has fewer problems than the others", own.epoch),
            _ => format!(
                "is intact up to offset {last} of epoch {}; the copy that goes {ahead} offsets further is damaged",
                own.epoch
            ),
        });
    }
    reasons.extend(why.clone());
    match own.start {
        Some(start) => reasons.push(format!("its log reaches back to offset {start}")),
        None => reasons.push("it has a snapshot but no log".into()),
    }
    reasons.push(if own.errors == 0 { "no damage" } else { "damaged, like all other copies of this log" }.into());
    Some(Best { copy, equals, is_tie, why, reasons })
}

/// Whether a majority of the voters holds records of a history that another one does not have.
fn is_agreed(history: &History, forks: &[Fork]) -> bool {
    let Some(&first) = history.copies.first() else {
        return false;
    };
    let parted = forks.iter().filter(|fork| fork.names(first));
    let parted = parted.filter_map(|fork| Some(fork.overlap.difference?.offset));
    matches!(history.because, Committed::Majority { .. }) && parted.max().is_some_and(|at| history.committed > at)
}

/// Finds records that a majority of the voters lacks, and that are lost if it elects a leader.
// Kafka: KAFKA-14205; a voter grants its vote based on the log that it has now.
fn at_stake(keep: usize, histories: &[History], copies: &[Copy<'_>]) -> Option<AtStake> {
    let best = copies.get(keep)?;
    let votes = Votes::of(best);
    // Each copy, and how much of the best log it has. The tail of an older epoch does not count, however long it is.
    let mut all = Vec::new();
    for history in histories {
        for copy in members_of(history, copies) {
            let is_stale = copy.epoch < best.epoch && !history.copies.contains(&keep);
            let fork = is_stale.then(|| parting(best.log, copy.log)).flatten();
            all.push((copy, fork.map_or(copy.kept, |fork| fork.min(copy.kept))));
        }
    }
    let nodes = |wanted: &dyn Fn(&Copy<'_>, Offset) -> bool| -> BTreeSet<NodeId> {
        all.iter().filter(|(copy, end)| wanted(copy, *end)).filter_map(|(copy, _)| votes.voter(copy)).collect()
    };
    // A node without a vote may be further, but cannot be elected.
    let voting = all.iter().filter(|(copy, _)| votes.voter(copy).is_some());
    let furthest = voting.map(|(_, end)| *end).max()?.min(best.kept);
    let holders = nodes(&|_, end| end >= furthest);
    let without: Vec<NodeId> = nodes(&|_, end| end < furthest).difference(&holders).copied().collect();
    if without.len() <= votes.voters.len().div_euclid(2) {
        return None;
    }
    let empty: Vec<NodeId> = nodes(&|copy, _| copy.end == Offset(0)).difference(&holders).copied().collect();
    let end_of = |id| all.iter().filter(|(copy, _)| votes.voter(copy) == Some(id)).map(|(_, end)| *end).max();
    let mut lagging = without.clone();
    // Checked with Kafka 4.4.0: the last leader stops if it comes back empty before the others have a new one.
    let leader = best.state.image().quorum().leaders().last().map(|last| last.leader);
    lagging.sort_by_cached_key(|id| (std::cmp::Reverse(end_of(*id)), empty.contains(id) && Some(*id) == leader));
    // At worst the majority with the shortest logs elects the longest of them.
    let half = votes.voters.len().div_euclid(2);
    let from = end_of(*lagging.iter().nth_back(half)?)?;
    let mut first: Vec<NodeId> = holders.iter().chain(&lagging).copied().take(half.saturating_add(1)).collect();
    first.sort_unstable();
    // After any stop, the last node has a few extra records: no-ops and those of its own shutdown.
    let is_damaged = all.iter().any(|(copy, _)| copy.errors > 0);
    let is_stop = !is_damaged && Shutdown::of(best.log).is_some_and(|stop| stop.begin <= from);
    let matters = |record: &crate::log::Record<'_>| {
        !(is_stop && DecodedRecord::of(best.log, record).record().is_some_and(|record| Shutdown::writes(record)))
    };
    let is_lost =
        !empty.is_empty() || changes(best.log, from).any(|record| record.offset() < furthest && matters(&record));
    is_lost.then(|| AtStake {
        from,
        to: furthest.plus(-1),
        holders: holders.into_iter().collect(),
        without,
        empty,
        first,
    })
}

/// Checks whether committed records may exist only on absent voters. Any majority includes a voter that has them,
/// unless a log was lost since.
fn unseen(election: &Election, members: &[usize], copies: &[Copy<'_>]) -> Option<Unseen> {
    let is_here = |id| election.here.contains(id) || election.swapped.contains(id);
    let absent: Vec<NodeId> = election.voters.iter().filter(|id| !is_here(id)).copied().collect();
    let all = members.iter().filter_map(|at| copies.get(*at));
    let whole: BTreeSet<NodeId> =
        all.filter(|copy| copy.end > Offset(0) && copy.kept == copy.end).filter_map(Copy::node).collect();
    let short: Vec<NodeId> = election.here.iter().filter(|id| !whole.contains(id)).copied().collect();
    let is_sure = election.here.len().saturating_sub(short.len()) >= election.needed;
    (!short.is_empty() && !absent.is_empty() && !is_sure).then_some(Unseen { absent, short })
}

/// Counts the records at or after `from`, excluding control and no-op records.
pub fn changes_from(log: &Log, from: Offset) -> usize {
    changes(log, from).count()
}

fn changes(log: &Log, from: Offset) -> impl Iterator<Item = crate::log::Record<'_>> {
    let tail = log.batches().rev().take_while(move |batch| batch.header().next_offset() > from);
    let tail = tail.filter(|batch| !batch.in_checkpoint() && !batch.header().is_control());
    let records = tail.flat_map(|batch| batch.records().map_while(std::result::Result::ok));
    records.filter(move |record| !is_idle(record) && record.offset() >= from)
}

fn is_idle(record: &crate::log::Record<'_>) -> bool {
    let frame = crate::record::Frame::parse(record.value().unwrap_or_default());
    frame.is_ok_and(|frame| frame.api_key == crate::record::NoOpRecord::API_KEY)
}

//! Several copies: which belong together, and how far each goes.

use super::comparison::{Answer, ClusterReport, Comparison};
use super::report::Report;
use crate::compare::{Verdict, parting};
use crate::ids::Offset;
use crate::log::{Log, Options};
use std::cmp::Reverse;
use std::path::Path;

/// A copy and its rank within its cluster.
pub(crate) enum Copy<'a> {
    /// The one to keep, or else the newest. Also a copy whose cluster is unknown.
    Furthest(&'a Report),
    /// Another copy, the furthest one, and the first offset at which they differ.
    Other(&'a Report, &'a Report, Option<Offset>),
}

impl<'a> Copy<'a> {
    pub(crate) fn report(&self) -> &'a Report {
        match self {
            Self::Furthest(report) | Self::Other(report, ..) => report,
        }
    }
}

/// The last epoch and offset of a copy, including control records.
pub(crate) fn reach(report: &Report) -> (i32, i64) {
    let led = report.quorum.leader.as_ref().map_or(-1, |l| l.epoch);
    let log = report.log.as_ref().map_or(-1, |log| log.last.offset.0);
    (report.subject.epoch.0.max(led), report.subject.offset.0.max(log))
}

/// The indexes of the copies of one cluster. The first represents the cluster.
pub(crate) struct Kin {
    pub(crate) copies: Vec<usize>,
    /// The result of comparing them.
    pub(crate) compared: Option<Answer>,
}

impl Kin {
    /// Groups copies by cluster, with the one to keep first.
    pub(crate) fn of(comparison: &Comparison) -> Vec<Self> {
        // Copies with neither an id nor a record in common may be from different clusters.
        let is_one = |cluster: &&ClusterReport| cluster.id.is_some() || cluster.verdict != Verdict::Unconnected;
        let kin = comparison.clusters.iter().filter(is_one).map(|cluster| {
            let keep = cluster.best.copy;
            let members = cluster.histories.iter().flat_map(|history| &history.copies).map(|member| member.copy);
            let copies: Vec<usize> = std::iter::once(keep).chain(members.filter(|copy| *copy != keep)).collect();
            let compared = (copies.len() > 1).then(|| cluster.answer.clone());
            Self { copies, compared }
        });
        kin.collect()
    }

    /// Groups copies by cluster.id, newest first.
    pub(crate) fn by_id(reports: &[Report]) -> Vec<Self> {
        let mut all: Vec<(&str, Vec<usize>)> = Vec::new();
        for (at, report) in reports.iter().enumerate() {
            let Some(id) = report.subject.cluster_id.as_deref() else { continue };
            match all.iter_mut().find(|(known, _)| *known == id) {
                Some((_, copies)) => copies.push(at),
                None => all.push((id, vec![at])),
            }
        }
        let sorted = all.into_iter().map(|(_, mut copies)| {
            copies.sort_by_key(|at| Reverse(reports.get(*at).map(reach)));
            Self { copies, compared: None }
        });
        sorted.collect()
    }
}

/// Adds the copies that belong to no other, and sorts as the copies were found.
pub(crate) fn complete(mut all: Vec<Kin>, count: usize) -> Vec<Kin> {
    let alone = (0..count).filter(|at| !all.iter().any(|kin| kin.copies.contains(at)));
    let alone: Vec<Kin> = alone.map(|at| Kin { copies: vec![at], compared: None }).collect();
    all.extend(alone);
    all.sort_by_key(|kin| kin.copies.iter().min().copied());
    all
}

/// Orders the copies by cluster, each group led by its furthest copy.
pub(crate) fn sort<'a>(reports: &'a [Report], all: &[Kin]) -> Vec<Copy<'a>> {
    let mut sorted = Vec::new();
    for kin in all {
        let mut copies = kin.copies.iter().filter_map(|at| reports.get(*at));
        let Some(first) = copies.next() else { continue };
        sorted.push(Copy::Furthest(first));
        sorted.extend(copies.map(|report| Copy::Other(report, first, None)));
    }
    sorted
}

/// How many copies are compared with the furthest: more than a quorum has voters.
const COMPARED: usize = 20;

/// Finds where each copy diverges from the furthest one.
pub(crate) fn part(copies: &mut [Copy<'_>], options: &Options) {
    let open = |report: &Report| Log::open(Path::new(&report.subject.path), options).ok();
    let mut last: Option<(&str, Option<Log>)> = None;
    for copy in copies.iter_mut().take(COMPARED) {
        let Copy::Other(report, furthest, parted) = copy else {
            continue;
        };
        if last.as_ref().is_none_or(|(path, _)| *path != furthest.subject.path) {
            last = Some((&furthest.subject.path, open(furthest)));
        }
        if let (Some((_, Some(far))), Some(own)) = (&last, open(report)) {
            *parted = parting(far, &own);
        }
    }
}

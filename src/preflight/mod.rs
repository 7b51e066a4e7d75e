//! Whether the active controller would accept a change of feature levels, and which nodes block it.
//!
//! Follows `FeatureControlManager.updateFeatures` of 4.4.0 with `QuorumFeatures`, `ClusterControlManager` and, for
//! kraft.version, `LeaderState`. Only registrations matter, not whether a node is alive. Kafka stops at the first
//! blocking node; this module reports all of them.
//!
//! Models both stock and patched Kafka. Only the latter ignores the registrations of decommissioned controllers.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod cluster;
mod decide;
mod loss;
mod remark;
mod remedy;
mod request;

#[cfg(test)]
mod tests;

pub use cluster::{Cluster, Given, Leader, LeaderSource, Local, Member, RangeSource, Ranges};
pub use cluster::{StaticVoters, VoterSource};
pub use decide::{Condition, KRAFT_UPGRADES, Reading, Refusal, Verdict, Who, decide};
pub use loss::{Loss, gains, losses};
pub use remark::{Remark, remarks};
pub use remedy::{Action, Remedy, remedy};
pub use request::{Change, Kind, RELEASE_VERSION, Request};

use crate::image::State;
use crate::kafka::levels::{self, LevelText};

/// What stock or patched Kafka answers.
#[derive(Clone, Debug, PartialEq)]
pub struct Answer {
    pub reading: Reading,
    /// One per requested change, in request order.
    pub verdicts: Vec<Verdict>,
    /// The decommissioned controllers that were ignored, by ascending id.
    pub skipped: Vec<i32>,
    /// How to get the request accepted; `None` if it already is.
    pub remedy: Option<Remedy>,
}

impl Answer {
    /// Whether every change is accepted. One refusal fails the whole request.
    pub fn accepted(&self) -> bool {
        self.verdicts.iter().all(|v| v.refusals.is_empty())
    }
}

impl Preflight {
    /// Whether the first answer accepts the request.
    pub fn accepted(&self) -> bool {
        self.answers.first().is_none_or(Answer::accepted)
    }

    /// Whether Kafka accepts a change that then has no effect.
    pub fn is_in_vain(&self) -> bool {
        self.answers.iter().flat_map(|answer| &answer.verdicts).any(Verdict::is_in_vain)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Preflight {
    pub request: Request,
    pub cluster: Cluster,
    /// One per requested `Reading`; the first determines the result.
    pub answers: Vec<Answer>,
    /// One per downgraded feature.
    pub losses: Vec<Loss>,
    /// Notes for the operator that do not affect the decision.
    pub remarks: Vec<Remark>,
}

/// Checks whether a request would be accepted in this state.
pub fn preflight(state: &State, request: &Request, given: &Given, readings: &[Reading]) -> Preflight {
    let cluster = Cluster::of(state.image(), given);
    let request = &request.of_tools(request.tools(cluster.local.release));
    let answers = readings.iter().map(|&reading| answer(&cluster, request, reading)).collect();
    let losses = losses(state.image(), &cluster, request);
    let mut remarks = remarks(state.image(), &cluster, request);
    remarks.extend(open_levels(&cluster, request, readings));
    Preflight { request: request.clone(), cluster, answers, losses, remarks }
}

/// Reports the outcome for the other levels that an upcoming release may end up with.
fn open_levels(cluster: &Cluster, request: &Request, readings: &[Reading]) -> Option<Remark> {
    let asked = request.release?;
    let kind = request.changes.first()?.kind;
    let others = request.open.iter().filter_map(|&n| levels::level(n)).filter(|level| level.level != asked.level);
    let others = others.map(|level| {
        let other = Request::release(level, kind);
        let other = other.of_tools(other.tools(cluster.local.release));
        let refuses = |reading: &&Reading| {
            let verdicts = decide(cluster, &other.changes, **reading);
            verdicts.iter().any(|verdict| !verdict.refusals.is_empty())
        };
        let refusing: Vec<_> = readings.iter().filter(refuses).map(|reading| reading.name()).collect();
        let level = LevelText(level.level);
        match refusing.len() {
            0 => format!("{level} would be accepted"),
            all if all == readings.len() => format!("{level} would be refused"),
            _ => format!("{level} would be refused by {} Kafka", refusing.concat()),
        }
    });
    let others: Vec<_> = others.collect();
    let words = format!("Kafka {} is not released, and its level may change: {}", levels::NEXT.0, others.join(", "));
    (!others.is_empty()).then_some(Remark { name: "level-open", words, record: None })
}

fn answer(cluster: &Cluster, request: &Request, reading: Reading) -> Answer {
    let verdicts = decide(cluster, &request.changes, reading);
    let refused = verdicts.iter().any(|v| !v.refusals.is_empty());
    let passed_over = |c: &&Member| reading == Reading::Patched && c.decommissioned;
    let skipped = if cluster.controllers_count() {
        let controllers = cluster.controllers.values();
        let others = controllers.filter(|c| Some(c.id) != cluster.local.id());
        others.filter(passed_over).map(|c| c.id).collect()
    } else {
        Vec::new()
    };
    Answer { reading, verdicts, skipped, remedy: refused.then(|| remedy(cluster, request, reading)) }
}

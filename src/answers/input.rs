//! The doubts that the input gives any answer: files that contradict it, or that were not read.

use crate::base::answer::{Answer, Doubt};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::error::Error;
use crate::evidence::IdCollision;
use crate::evidence::series::Catalog;
use crate::history::{Contradiction, HistoryBounds};
use crate::log::{Log, Moment};
use crate::model::Kind;
use crate::plan::Assessment;
use std::path::PathBuf;

/// What keeps an answer from being trusted.
#[derive(Debug, Default)]
#[must_use]
pub(crate) struct InputDoubts {
    pub(crate) contradictions: Vec<Contradiction>,
    /// Whether the answer is a verdict, and a file was not read.
    pub(crate) lacks_files: bool,
}

impl InputDoubts {
    /// For an answer about `period` that shows the selected kinds of objects. `found` are the
    /// contradictions between `log` and the other copies.
    pub(crate) fn new(
        mut found: Vec<Contradiction>,
        unread_files: &[Caveat],
        log: &Log,
        period: HistoryBounds,
        selects: &dyn Fn(Kind) -> bool,
    ) -> Self {
        if [period.from, period.to].iter().any(|bound| matches!(bound, Some(Moment::Time(_)))) {
            for step in Contradiction::find_clock_steps(log) {
                if !found.iter().any(|known| known.is_same_as(&step)) {
                    found.push(step);
                }
            }
        }
        found.retain(|contradiction| contradiction.affects(period, selects));
        Self { contradictions: found, lacks_files: unread_files.iter().any(|it| it.is_doubt) }
    }

    /// The doubt that these give any answer.
    pub(crate) fn doubt(&self) -> Option<Doubt> {
        if self.contradictions.is_empty() {
            self.lacks_files.then_some(Doubt::UnreadFile)
        } else {
            Some(Doubt::Contradiction)
        }
    }

    pub(crate) fn apply_to(&self, answer: Answer) -> Answer {
        answer.with_doubts(self.doubt())
    }
}

/// A file that was not read could contradict anything, so no verdict passes beside one.
pub(crate) fn of_unread_files(catalog: &Catalog, is_verdict: bool) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    for archive in catalog.describe_unread_files() {
        let summary = format!("not read: {archive}");
        caveats.push(Caveat { code: CaveatCode::NotRead, summary, is_doubt: is_verdict });
    }
    caveats
}

pub(crate) fn of_left_out_copies(catalog: &Catalog) -> Vec<Caveat> {
    let summaries = catalog.describe_left_out().into_iter();
    summaries.map(|summary| Caveat::remark(CaveatCode::NotRead, summary)).collect()
}

/// The clusters in some paths, each with its diagnosis and plan.
#[derive(Debug)]
pub(crate) struct AssessedClusters {
    pub(crate) clusters: Vec<Assessment>,
    pub(crate) cluster_id_collisions: Vec<IdCollision>,
    pub(crate) read_errors: Vec<Error>,
    pub(crate) server_logs: Vec<PathBuf>,
    /// Set if the state of `--at` is in doubt. For the latest state, that is a problem instead.
    pub(crate) doubt: Option<Doubt>,
}

impl AssessedClusters {
    /// `None` if a path could not be read. It is then tried again for each answer.
    pub(crate) fn try_clone(&self) -> Option<Self> {
        self.read_errors.is_empty().then(|| Self {
            clusters: self.clusters.clone(),
            cluster_id_collisions: self.cluster_id_collisions.clone(),
            read_errors: Vec::new(),
            server_logs: self.server_logs.clone(),
            doubt: self.doubt,
        })
    }
}

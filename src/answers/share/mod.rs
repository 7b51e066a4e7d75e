//! The answers of the commands that write files for others. They have done their job even for a
//! broken cluster, so only what is missing from their output changes the status.

mod recovery;

pub(crate) use recovery::{Application, RecoveryFindings, summarize_note};

use super::input::AssessedClusters;
use crate::base::answer::{Answer, Doubt};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::error::Error;
use crate::base::problem::Defects;
use crate::history::{ClusterHistory, Coverage, HistoryBounds};
use crate::plan::Assessment;

/// For `export`, whose tables lack rows if a state is incomplete.
pub(crate) fn of_export(assessed: &AssessedClusters) -> Answer {
    let states = assessed.clusters.iter().map(|it| it.cluster.best_node().state());
    let doubts = states.flat_map(|state| state.doubt()).chain(assessed.doubt);
    of_report(&assessed.clusters, &assessed.read_errors).with_doubts(doubts)
}

/// For `report`, whose page describes any damage.
pub(crate) fn of_report(clusters: &[Assessment], read_errors: &[Error]) -> Answer {
    let mut answer = Answer::shown();
    if !read_errors.is_empty() {
        answer.add_doubt(Doubt::UnreadFile);
    }
    for assessment in clusters {
        answer.add_defects(assessment.cluster.best_node().state().defects());
    }
    answer
}

/// Puts a report in doubt if none of a cluster's histories covers any of its period.
pub(crate) fn check_period<'a>(
    answer: &mut Answer,
    mut histories: impl Iterator<Item = &'a ClusterHistory>,
    bounds: HistoryBounds,
) {
    if !histories.any(|history| history.coverage.covers_any(bounds)) {
        answer.add_doubt(Doubt::NotCovered);
        answer.add_caveat(Caveat::doubt(CaveatCode::MissingRecords, Coverage::NOT_COVERED));
    }
}

/// For `bundle`. Damage is often why people pack one, so only `--strict` makes it a failure.
pub(crate) fn of_bundle(defects: &Defects, lacks_metadata: bool, is_strict: bool) -> Answer {
    let mut answer = Answer::shown();
    // A running node is often in the middle of a batch, and mentioning that would make cron send mail.
    if is_strict || defects.has_damage_errors() {
        answer.add_defects(defects);
    }
    if lacks_metadata {
        answer.add_doubt(Doubt::LostRecords);
    }
    answer
}

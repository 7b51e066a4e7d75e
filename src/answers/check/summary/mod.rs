//! How a cluster is, whichever problems a command selects.
//!
//! `info`, the report and the browser begin with this, and it is the `headline` of the JSON.

pub(super) mod advice;
pub(super) mod loss;

use super::cluster_names::cluster_label;
use crate::answers::doubts::Doubts;
use crate::answers::input::of_unknown_records;
use crate::base::answer::{Emphasis, Headline};
use crate::base::problem::{Code, Severity};
use crate::base::text::{Detail, Thousands, counted};
use crate::diagnosis::{Diagnosis, Scope, Situation, Unchecked, without_older_records};
use crate::evidence::describe_lost_records;
use crate::image::State;
use crate::plan::Assessment;
use std::cmp::Reverse;

/// What the headline comes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    Healthy,
    /// Nothing is wrong, but the cluster was shut down or has never run.
    Idle,
    /// No problem was found, but that is no all-clear.
    InDoubt,
    Warning,
    Error,
}

/// The answer about one cluster if nothing is filtered. The texts are not escaped.
#[derive(Clone, Debug)]
pub(crate) struct ClusterSummary {
    pub headline: Headline,
    pub standing: Standing,
    /// What to do first. For a screen, that is the very first step, even one with a condition.
    pub next_step: Option<String>,
    /// Why the state that is shown may be wrong, and all that was not checked.
    pub doubts: Doubts,
}

impl ClusterSummary {
    pub(crate) fn new(assessment: &Assessment) -> Self {
        let next_step = assessment.describe_next_step(Detail::Overview);
        Self { next_step, ..Self::of_state(assessment, assessment.cluster.best_node().state()) }
    }

    /// What a screen says below the headline about all that was not checked.
    pub(crate) fn describe_limits(diagnosis: &Diagnosis) -> Option<String> {
        let mut limits = limits_of_headline(diagnosis);
        limits.not_checked = without_older_records(&limits.not_checked);
        limits.last_lines(Detail::Overview).not_checked
    }

    fn of_state(assessment: &Assessment, state: &State) -> Self {
        let Assessment { cluster, diagnosis, .. } = assessment;
        let not_checked = without_older_records(&diagnosis.not_checked);
        let mut doubts = Doubts { not_checked, ..Doubts::default() };
        if let Some(reason) = describe_lost_records(state) {
            doubts.open.push(format!("the tables below may be incomplete: {reason}"));
        }
        doubts.open.extend(state.image().log().damage_handling_note());

        let mut headline = describe_unknown_records(state);
        let is_in_doubt = cluster.has_unreadable_input
            || cluster.has_unread_archive
            || !doubts.open.is_empty()
            || diagnosis.no_problem_caveat().is_some()
            || diagnosis.describe_short_log(cluster).is_some();
        let is_idle = matches!(diagnosis.situation, Situation::Stopped { .. })
            || !diagnosis.situation.has_cluster_state();
        let standing = match diagnosis.worst_severity() {
            _ if !headline.is_empty() => Standing::Error,
            Some(Severity::Error) => Standing::Error,
            Some(_) => Standing::Warning,
            None if is_in_doubt => Standing::InDoubt,
            None if is_idle => Standing::Idle,
            None => Standing::Healthy,
        };
        headline.append(describe_findings(assessment));
        Self { headline, standing, next_step: None, doubts }
    }

    /// For a screen that shows `state` beside the answer, and must not contradict it.
    pub(crate) fn beside_state(assessment: &Assessment, state: &State, is_past: bool) -> Self {
        let Assessment { cluster, diagnosis, .. } = assessment;
        let mut summary = Self::of_state(assessment, state);
        // Advice for an earlier moment must not be followed today.
        if !is_past {
            summary.next_step = assessment.describe_first_steps();
        }
        if summary.standing == Standing::Error {
            if let Some(outage) = describe_outranked_outage(assessment, state) {
                summary.headline.insert_below_first(outage, Emphasis::Plain);
            }
            return summary;
        }

        // A restart needs no action, so an audit leads with any warning instead. But it is what
        // one went to that moment for.
        let down = diagnosis.causes.iter().find(|cause| cause.problem.code == Code::BROKER_DOWN);
        if let Some(down) = down
            && is_past
            && !matches!(diagnosis.situation, Situation::Stopped { .. })
        {
            let is_outage = state.image().topics().partition_counts().offline > 0;
            let severity = if is_outage { Severity::Error } else { Severity::Warning };
            summary.standing = if is_outage { Standing::Error } else { Standing::Warning };
            summary.headline = to_headline(down.headline_lines(cluster, diagnosis), Some(severity));
        }
        summary
    }
}

/// What a short answer lists as not checked. An error stands whatever else was not checked, but an
/// all-clear does not. A server log may show what led to the error.
pub(crate) fn limits_of_headline(diagnosis: &Diagnosis) -> Doubts {
    let mut entries = diagnosis.not_checked.clone();
    if diagnosis.worst_severity() == Some(Severity::Error) {
        entries.retain(|entry| entry.kind == Unchecked::ServerLogs);
    }
    Doubts { not_checked: entries, ..Doubts::default() }
}

/// The worst problem, or the situation.
fn describe_findings(assessment: &Assessment) -> Headline {
    to_headline(assessment.headline_lines(), assessment.diagnosis.worst_severity())
}

fn to_headline(lines: Vec<String>, worst: Option<Severity>) -> Headline {
    let mut lines = lines.into_iter();
    let mut headline = Headline::default();
    headline.push_all(lines.next(), Emphasis::from(worst));
    headline.push_all(lines, Emphasis::Plain);
    headline
}

/// It has no lines unless the state lacks the records of a newer Kafka.
fn describe_unknown_records(state: &State) -> Headline {
    let mut headline = Headline::default();
    if let Some((first, rest)) = of_unknown_records(state).split_first() {
        headline.push(first, Emphasis::Error);
        headline.push(rest.join(" "), Emphasis::Plain);
    }
    headline
}

/// A danger in the files leads the headline, and a small screen has no other place for an outage.
fn describe_outranked_outage(assessment: &Assessment, state: &State) -> Option<String> {
    let diagnosis = &assessment.diagnosis;
    let offline = state.unbroken()?.get().image().topics().partition_counts().offline;
    let is_outranked = diagnosis.actionable_causes().next()?.scope != Scope::State;
    if offline == 0 || !is_outranked || !matches!(diagnosis.situation, Situation::Running { .. }) {
        return None;
    }
    let subject = counted(Thousands(offline as u64), "partition is", "partitions are");
    Some(format!("{subject} offline."))
}

/// The headline of `info` and of the report for all clusters in the paths.
pub(crate) fn summarize_clusters(all: &[Assessment]) -> Headline {
    if let [only] = all {
        return ClusterSummary::new(only).headline;
    }

    let count = counted(all.len(), "cluster", "clusters");
    let worst = all.iter().min_by_key(|one| Reverse(one.diagnosis.worst_severity()));
    let Some((worst, cause)) =
        worst.and_then(|worst| Some((worst, worst.diagnosis.actionable_causes().next()?)))
    else {
        return describe_clusters_without_problems(all);
    };

    let bad = all.iter().filter(|one| one.diagnosis.worst_severity().is_some()).count();
    let verb = if bad == 1 { "has a problem" } else { "have problems" };
    let text = format!(
        "{bad} of {count} {verb}. In {}, {}.",
        cluster_label(worst, all),
        cause.standalone_title(&worst.cluster)
    );
    Headline::new(text, Emphasis::from(worst.diagnosis.worst_severity()))
}

fn describe_clusters_without_problems(all: &[Assessment]) -> Headline {
    let count = counted(all.len(), "cluster", "clusters");
    let standings = all.iter().map(|one| ClusterSummary::new(one).standing);
    match standings.filter(|it| !matches!(it, Standing::Healthy | Standing::Idle)).count() {
        0 => Headline::new(format!("No problems found in these {count}."), Emphasis::Calm),
        in_doubt => {
            let text = format!("{in_doubt} of {count} could not be confirmed as healthy.");
            Headline::new(text, Emphasis::Warning)
        }
    }
}

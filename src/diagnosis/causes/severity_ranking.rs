//! Which problem comes first.

use crate::base::problem::{Code, Fix, Severity};
use crate::base::sort::sort_by_key;
use crate::diagnosis::rules::Property;
use crate::diagnosis::{Cause, Scope};
use crate::evidence::Cluster;
use crate::predict::Outcome;
use std::cmp::Reverse;

/// Nothing in the state can be fixed without a leader, so even a warning about that stands among
/// the errors.
fn severity_for_sorting(cause: &Cause) -> Severity {
    if cause.needs_action() && cause.problem.code.has(Property::MeansNoLeader) {
        Severity::Error
    } else {
        cause.problem.severity
    }
}

/// The order among problems of one severity.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    MayExplainAnything,
    CannotWait,
    OnlyLossIsMessages,
    Quorum,
    LosesRecords,
    LosesMessages,
    NeedsUrgentStop,
    StopsNode,
    Files,
    NoQuorumLeader,
    State,
}

/// Puts what cannot wait first, then the largest loss, then what stops a node, then the rest.
pub(crate) fn sort_by_harm(causes: &mut [Cause], cluster: &Cluster, outcome: &Outcome) {
    // Lost metadata can cost entire topics. But damage that another node makes up for costs
    // nothing.
    let loss = &outcome.loss;
    // Records that cannot be read may have had any object.
    let affects_objects =
        !loss.objects.is_empty() || !loss.replicas.is_empty() || loss.may_reuse_ids_or_epochs;
    let loses_objects = !loss.offsets.is_empty() && affects_objects;
    let loses_metadata = loses_objects || !outcome.data_ahead.is_empty();
    let is_running = cluster.has_running_node();
    sort_by_key(causes, |cause| {
        (
            // Everything else was concluded without those files.
            !cause.lists_denied_paths(),
            Reverse(severity_for_sorting(cause)),
            rank(cause, loses_metadata, is_running),
            Reverse(cause.lost_messages()),
        )
    });
}

fn rank(cause: &Cause, loses_metadata: bool, is_running: bool) -> Rank {
    let code = cause.problem.code;
    if cause.may_explain_anything() {
        return Rank::MayExplainAnything;
    }
    let mut fixes = cause.problem.fixes.iter();
    if fixes.any(|fix| fix.prevents_election() || (is_running && fix.is_urgent_stop())) {
        return Rank::CannotWait;
    }
    if cause.loses_records() || matches!(code, Code::MetadataBehindData | Code::ForeignMetadata) {
        return Rank::LosesRecords;
    }
    if cause.lost_messages().is_some() {
        return if loses_metadata { Rank::LosesMessages } else { Rank::OnlyLossIsMessages };
    }
    if cause.problem.fixes.iter().any(Fix::is_urgent_stop) {
        return Rank::NeedsUrgentStop;
    }
    match cause.scope {
        Scope::Quorum => Rank::Quorum,
        Scope::Files | Scope::Node if cause.problem.startup_effect.is_some() => Rank::StopsNode,
        Scope::Files | Scope::Node => Rank::Files,
        Scope::State if code.has(Property::MeansNoLeader) => Rank::NoQuorumLeader,
        Scope::State => Rank::State,
    }
}

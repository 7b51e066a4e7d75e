//! The final severity of a problem, and which problem comes first.

use crate::base::problem::{Code, Severity};
use crate::diagnosis::{Cause, Scope, Situation, rule_runner};
use crate::evidence::Cluster;

/// Sets the severity of the problems that matter more or less depending on what else is here.
pub(crate) fn adjust_severity(cause: &mut Cause, cluster: &Cluster, situation: &Situation) {
    let has_others = cluster.nodes.len() > 1;
    match cause.problem.code {
        // A removed controller that is not started harms no other node.
        Code::REMOVED_CONTROLLER if has_others => cause.problem.severity = Severity::Info,
        // On a running broker this is normal for a minute after each deletion. But whoever stopped
        // or collected the nodes within that minute may be trying to undo it, and the next start
        // ends that chance.
        Code::DeletedTopicData
            if has_others
                || !matches!(situation, Situation::Running { stopped_cleanly: false, .. }) =>
        {
            cause.problem.severity = Severity::Warning;
        }
        _ => {}
    }
}

/// Nothing in the state can be fixed without a leader, so even a warning about that stands among
/// the errors.
pub(crate) fn severity_for_sorting(cause: &Cause) -> Severity {
    if cause.needs_action() && rule_runner::means_no_quorum_leader(cause.problem.code) {
        Severity::Error
    } else {
        cause.problem.severity
    }
}

/// The order among problems of one urgency.
pub(crate) fn rank_within_severity(cause: &Cause) -> u8 {
    match cause.scope {
        // These may cause any other problem.
        _ if matches!(cause.problem.code, Code::BadArchive | Code::PartlyAppliedPlan) => 0,
        _ if cause.loses_records() => 2,
        Scope::Quorum => 1,
        Scope::Files | Scope::Node if cause.problem.startup_effect.is_some() => 3,
        Scope::Files | Scope::Node => 4,
        _ if rule_runner::means_no_quorum_leader(cause.problem.code) => 5,
        Scope::State => 6,
    }
}

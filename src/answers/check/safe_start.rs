//! The answer of `verify --require-safe-start`, which passes only on a proof.

use super::{CheckAnswer, CheckFindings};
use crate::base::answer::{Answer, Conclusion, Doubt};
use crate::base::text::Detail;
use crate::plan::Assessment;
use crate::predict::Verdict;

/// Tightens the answer that `verify` would otherwise have. A no outranks a doubt.
pub(super) fn require(judged: &mut CheckAnswer, findings: &CheckFindings<'_>, detail: Detail) {
    let mut verdicts = findings.clusters.iter().map(|it| &it.diagnosis.verdict);
    let is_ruled_out =
        verdicts.any(|it| it.forbids_start() || matches!(it, Verdict::CannotStart(_)));
    if is_ruled_out || judged.answer.conclusion() == Conclusion::Failed {
        judged.answer = Answer::new(Conclusion::Failed);
    } else if let Some(reason) = find_doubt(findings, detail) {
        judged.doubt_about_start = Some(reason);
        judged.answer.add_doubt(Doubt::Undecided);
    }
}

/// A clause that follows "because".
fn find_doubt(findings: &CheckFindings<'_>, detail: Detail) -> Option<String> {
    let reason = match findings.clusters {
        _ if findings.has_unread_file => "some files could not be read",
        _ if findings.is_recovery_plan => "a recovery plan is not a node's directory",
        [] => "you passed no log directory",
        [Assessment { diagnosis, .. }] if diagnosis.verdict.is_safe() => return None,
        [Assessment { diagnosis, .. }] => match &diagnosis.doubt {
            Some(doubt) => return Some(doubt.cause(detail)),
            None => "the files have problems",
        },
        _ => "these paths hold more than one cluster",
    };
    Some(reason.to_owned())
}

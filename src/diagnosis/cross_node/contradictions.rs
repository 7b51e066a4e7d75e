//! Problems with the past: files that contradict each other, and logs that were given up.

use crate::base::problem::{Code, Note, Problem, Subject, SubjectId};
use crate::base::text::{Rfc3339, join_with_noun};
use crate::diagnosis::{Cause, Diagnosis, Scope};
use crate::evidence::series::Findings;
use crate::evidence::{Cluster, NodeIndex};
use crate::history::Contradiction;
use crate::log::Reset;

pub(super) fn contradiction_cause(contradiction: &Contradiction, nodes: &[NodeIndex]) -> Cause {
    let mut problem = Problem::without_location(Code::Contradiction, contradiction.title());
    let versions = format!("{}.", contradiction.describe_versions());
    problem.notes.push(Note::Remark(versions));

    let mut cause = Cause::new(problem, Scope::Quorum, nodes.iter().copied());
    cause.contradiction = Some(Box::new(contradiction.clone()));
    cause
}

fn reset_problem(reset: &Reset, cluster: &Cluster) -> Problem {
    let mut subject =
        Subject::new(SubjectId::Cluster).named(format!("the log from {}", Rfc3339(reset.to)));
    subject.event = Some(reset.first_offset);
    let mut problem = Problem::without_location(Code::LogReset, reset.to_string()).about(subject);

    let mut behind = Vec::new();
    for (id, (last, _)) in &cluster.superseded_nodes {
        if *last <= reset.from {
            behind.push(id);
        }
    }
    if !behind.is_empty() {
        let text = format!(
            "There is no copy of {} from after the reset. Do not start a node that still has the \
             former log.",
            join_with_noun("node", &behind)
        );
        problem.notes.push(Note::Remark(text));
    }
    problem
}

impl Diagnosis {
    /// The causes for those `findings` that this diagnosis of `cluster` does not have yet.
    pub(crate) fn causes_of_findings(&self, findings: &Findings, cluster: &Cluster) -> Vec<Cause> {
        // Right after a rollback, the diagnosis has seen both logs and has reported it already.
        let mut resets = findings.resets.as_slice();
        if self.has_code(Code::RolledBackVoter)
            && let [earlier @ .., _] = resets
        {
            resets = earlier;
        }

        let mut causes: Vec<Cause> = Vec::new();
        for new in &findings.contradictions {
            let mut known = self.causes.iter().chain(&causes).flat_map(|it| &it.contradiction);
            if !known.any(|it| (it.kind, it.from, it.to) == (new.kind, new.from, new.to)) {
                causes.push(contradiction_cause(new, &[]).with_subjects(cluster));
            }
        }
        for reset in resets {
            causes.push(Cause::new(reset_problem(reset, cluster), Scope::Quorum, []));
        }
        causes
    }
}

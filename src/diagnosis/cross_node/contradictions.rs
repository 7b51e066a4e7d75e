//! Problems with the past: files that contradict each other, and logs that were given up.

use crate::base::problem::{Code, Problem};
use crate::base::text::join_with_noun;
use crate::diagnosis::{Cause, Diagnosis, Scope};
use crate::evidence::series::Findings;
use crate::evidence::{Cluster, NodeIndex};
use crate::history::Contradiction;
use crate::log::Reset;

pub(super) fn contradiction_cause(contradiction: &Contradiction, nodes: &[NodeIndex]) -> Cause {
    let mut problem = Problem::without_location(Code::Contradiction, contradiction.title());
    let versions = format!("{}.", contradiction.describe_versions());
    problem.labeled_facts.push(("differs".to_owned(), versions));

    let mut cause = Cause::new(problem, Scope::Quorum, nodes.iter().copied());
    cause.contradiction = Some(Box::new(contradiction.clone()));
    cause
}

fn reset_problem(reset: &Reset, cluster: &Cluster) -> Problem {
    let mut problem = Problem::without_location(Code::LogReset, reset.to_string());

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
        problem.labeled_facts.push(("former log".to_owned(), text));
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
                causes.push(contradiction_cause(new, &[]));
            }
        }
        for reset in resets {
            causes.push(Cause::new(reset_problem(reset, cluster), Scope::Quorum, []));
        }
        causes
    }
}

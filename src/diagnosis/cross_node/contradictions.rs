//! Problems with the past: files that contradict each other, and logs that were given up.

use crate::base::problem::{Code, Problem};
use crate::diagnosis::{Cause, Diagnosis, Scope};
use crate::evidence::series::Findings;
use crate::history::Contradiction;

pub(super) fn contradiction_problem(contradiction: &Contradiction) -> Problem {
    let mut problem = Problem::without_location(Code::Contradiction, contradiction.title());
    let versions = format!("{}.", contradiction.describe_versions());
    problem.labeled_facts.push(("differs".to_owned(), versions));
    problem
}

impl Diagnosis {
    /// Adds what the older copies of the cluster show. That has no effect on a start, so the new
    /// causes come last and the plan stays valid.
    pub(crate) fn add_findings(&mut self, findings: &Findings) {
        let contradictions = findings.contradictions.iter().map(contradiction_problem);
        // Right after a rollback, the diagnosis has seen both logs and has reported it already.
        let is_reported = self.has_code(Code::RolledBackVoter);
        let resets = findings.resets.iter().rev().skip(usize::from(is_reported)).rev();
        let resets = resets.map(|it| Problem::without_location(Code::LogReset, it.to_string()));
        for problem in contradictions.chain(resets) {
            if self.causes.iter().all(|known| known.problem.summary != problem.summary) {
                self.causes.push(Cause::new(problem, Scope::Quorum, []));
            }
        }
    }
}

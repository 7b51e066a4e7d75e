//! Adds what the older copies of a cluster show to the answer about its newest ones.

use super::{Action, Assessment};
use crate::evidence::series::Findings;

impl Assessment {
    /// The past has no effect on a start, so the steps stay the same. Each new cause follows those
    /// that are at least as severe.
    pub(crate) fn add_findings(&mut self, findings: &Findings) {
        for cause in self.diagnosis.causes_of_findings(findings, &self.cluster) {
            let causes = &mut self.diagnosis.causes;
            let severity = cause.problem.severity;
            let previous = causes.iter().rposition(|it| it.problem.severity >= severity);
            let index = previous.map_or(0, |previous| previous + 1);

            for step in &mut self.plan.steps {
                if let Action::Fix { cause_index, .. } = &mut step.action
                    && (index..causes.len()).contains(cause_index)
                {
                    *cause_index += 1;
                }
            }
            causes.insert(index, cause);
        }
    }
}

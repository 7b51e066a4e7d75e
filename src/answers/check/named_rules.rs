//! Refuses a check if `--only` names a rule that could not run, which would look like a pass.

use super::{Check, CheckFindings};
use crate::base::error::Result;
use crate::diagnosis::config_files::{compares_files, require_comparable};
use crate::diagnosis::rule_runner::skipped_rules;
use crate::image::Needs;
use crate::image::rewind::require_known;
use crate::log::ServerProperties;
use crate::plan::Assessment;

impl Check<'_> {
    /// `find_empty_files` lists the `.properties` files among the paths that set nothing.
    pub(crate) fn require_named_rules(
        &self,
        findings: &CheckFindings<'_>,
        find_empty_files: impl FnOnce() -> Vec<ServerProperties>,
    ) -> Result<()> {
        let codes = &self.filter.only_codes;
        for assessment in findings.clusters {
            let state = &assessment.diagnosis.audited_state;
            if skipped_rules(state).iter().any(|id| codes.contains(*id)) {
                require_known(&assessment.cluster.best_node().log, Needs::Everything)?;
            }
        }

        // A difference between the other files is still worth reporting, and is no pass.
        if self.is_failed_by(findings) || !codes.iter().any(|code| compares_files(code)) {
            return Ok(());
        }

        if !findings.lone_files.is_empty() {
            // An empty file among those of nodes may be from a template that failed.
            let mut files = find_empty_files();
            files.extend(findings.lone_files.iter().cloned());
            require_comparable(&files, |_| false)?;
        }
        for Assessment { cluster, diagnosis, .. } in findings.clusters {
            let brokers = diagnosis.audited_state.image().cluster().brokers();
            require_comparable(&cluster.server_properties(&[]), |id| brokers.contains_key(&id))?;
        }
        Ok(())
    }
}

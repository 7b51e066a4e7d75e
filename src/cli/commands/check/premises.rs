//! What `whatif` and `preflight` take from the diagnosis of the same files.

use super::assess_newest_copies;
use crate::answers::maintenance::outage::judge_stops;
use crate::answers::maintenance::{Obstacle, StepBasis};
use crate::base::answer::Answer;
use crate::base::text::Escaped;
use crate::cli::args::contradictions::StateCaveats;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandKind, Failure, usage_error};
use crate::diagnosis::{DiagnoseOptions, Diagnosis};
use crate::image::{Image, Needs};
use crate::plan::{Assessment, Premises};
use std::collections::BTreeMap;
use std::path::Path;

/// The cluster that a question about a step is asked of.
pub(crate) struct CheckedCluster {
    pub(crate) assessment: Assessment,
    pub(crate) premises: Premises,
    pub(crate) caveats: StateCaveats,
    audit_command: String,
}

/// Diagnoses the cluster at `path` that has records, for an answer that shows no notes.
pub(crate) fn assess_cluster(path: &Path, ctx: &Context) -> Result<Assessment, Failure> {
    let input = &request_without_given_files(ctx);
    let mut options = DiagnoseOptions::default();
    options.audit_options.skips_isolated_notes = true;
    let all = assess_newest_copies(&[path.to_owned()], &options, input, ctx)?.clusters;
    let main = all.into_iter().min_by_key(|each| !each.diagnosis.situation.has_cluster_state());
    main.ok_or_else(|| usage_error("there is no metadata here"))
}

/// Here --server-properties may be any node's file, but `audit` would check it against the node at
/// PATH.
fn request_without_given_files(ctx: &Context) -> InputRequest {
    InputRequest { ignores_given_properties: true, ..ctx.request(Needs::Health) }
}

impl CheckedCluster {
    /// Diagnoses the files at `path`. Fails if `prevents_answer`.
    pub(crate) fn load(
        path: &Path,
        prevents_answer: impl Fn(&Diagnosis) -> bool,
        ctx: &Context,
    ) -> Result<Self, Failure> {
        let input = &request_without_given_files(ctx);
        // This fails unless the path has one history, as for every question about a state.
        ctx.open_log(path, input)?;
        let assessment = assess_cluster(path, ctx)?;
        ctx.warnings.warn_if_incomplete(assessment.cluster.best_node().state());

        let audit = ctx.suggested_command_for(&["audit"], &[path.to_owned()], &[], input);
        let premises = Premises::new(
            &assessment,
            &ctx.given_configs_for(assessment.cluster.best_node().state().image()),
        );
        match Obstacle::find(&assessment, &premises, prevents_answer(&assessment.diagnosis)) {
            None => {}
            Some(Obstacle::TooOld(reason)) => {
                let message = format!("no prediction is possible: {reason}");
                return Err(Failure::Other { message, hint: None });
            }
            Some(Obstacle::NoState(reason)) => {
                return Err(Failure::Other {
                    message: format!("no prediction is possible. {}", Escaped(&reason)),
                    hint: Some(format!("for details, run `{audit}`")),
                });
            }
        }

        let state = assessment.cluster.best_node().state();
        let mut caveats = ctx.check_state(&[path.to_owned()], state, &|_| true, input);
        caveats.others.extend(ctx.find_dead_node(path, state.image().log(), true, input));
        Ok(Self { assessment, premises, caveats, audit_command: audit })
    }

    pub(crate) fn basis(&self) -> StepBasis<'_> {
        StepBasis {
            assessment: &self.assessment,
            premises: &self.premises,
            file_caveats: &self.caveats.others,
            file_doubt: self.caveats.doubts.doubt(),
            audit_command: &self.audit_command,
        }
    }

    /// Mentions an existing error on stderr, for formats that have no place for it.
    pub(crate) fn warn_of_existing_error(&self, ctx: &Context) {
        if let Some(error) = self.basis().describe_existing_error() {
            ctx.warnings.push_unique(error);
        }
    }

    /// Says on stderr why a check does not pass, for formats that have no place for it.
    pub(crate) fn note_why_not_clear(&self, answer: &Answer, ctx: &Context) {
        for reason in self.basis().explain_status(answer) {
            ctx.queue_note(reason);
        }
    }
}

/// The column `canStop` for the brokers of `shown`, which was read from `path`.
pub(crate) fn read_stop_verdicts(path: &Path, shown: &Image, ctx: &Context) -> BTreeMap<i32, bool> {
    // The files are read as for `whatif`, whose messages would only repeat those of the table.
    let mut ctx = ctx.with_own_queues();
    ctx.command_kind = CommandKind::Verdict;
    let checked = CheckedCluster::load(path, Premises::prevents_simulation, &ctx).ok();
    judge_stops(shown, checked.as_ref().map(CheckedCluster::basis))
}

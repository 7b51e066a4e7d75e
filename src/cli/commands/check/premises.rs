//! What `whatif` and `preflight` take from the diagnosis of the same files.

use super::assess_newest_copies;
use crate::answers::maintenance::Obstacle;
use crate::base::answer::Answer;
use crate::base::caveat::CaveatCode;
use crate::base::text::{Escaped, Thousands, counted, sentence_to_clause, to_sentence};
use crate::cli::args::contradictions::StateCaveats;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{Failure, usage_error};
use crate::diagnosis::{DiagnoseOptions, Diagnosis, without_older_records};
use crate::image::Needs;
use crate::plan::{Assessment, Premises};
use crate::render::{Page, Row, Tone, describe_not_checked};
use std::path::Path;

/// The cluster that a question about a step is asked of.
pub(crate) struct CheckedCluster {
    pub(crate) assessment: Assessment,
    pub(crate) premises: Premises,
    pub(crate) caveats: StateCaveats,
    audit_command: String,
}

/// Diagnoses the cluster at `path` that has records.
pub(crate) fn assess_cluster(path: &Path, ctx: &Context) -> Result<Assessment, Failure> {
    let input = &request_without_given_files(ctx);
    let all =
        assess_newest_copies(&[path.to_owned()], &DiagnoseOptions::default(), input, ctx)?.clusters;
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

    /// Adds what was left out or assumed in reading the files, and what they contradict.
    pub(crate) fn with_doubts_of_files(&self, answer: Answer) -> Answer {
        let caveats = self.caveats.others.iter().cloned();
        answer.with_caveats(caveats).with_doubts(self.caveats.doubts.doubt())
    }

    /// The page with an answer and what it could not see, or the refusal if no step is safe.
    /// `basis` says which state the answer is about.
    pub(crate) fn finish_page(&self, body: Page, basis: Option<String>, answer: &Answer) -> Page {
        if let Some(reason) = &self.premises.unsafe_because {
            let mut refusal = Page::default();
            refusal.line(format!("No: repair this cluster first. {reason}"), Tone::Error);
            refusal.line(format!("For the steps, run `{}`.", self.audit_command), None);
            return refusal;
        }

        let mut page = Page::default();
        page.optional_line(
            answer.describe_doubt_about_files().map(str::to_owned),
            Some(Tone::Warning),
        );
        let dead_node = answer.caveats().iter().find(|it| it.code == CaveatCode::DeadNode);
        let dead_node = dead_node.map(|caveat| &caveat.summary);
        if let Some(reason) = dead_node
            && answer.is_unknown()
        {
            page.line(format!("Unknown: {reason}."), Tone::Warning);
        }
        page.append(body);
        if let Some(reason) = dead_node
            && !answer.is_unknown()
            && self.premises.error.is_none()
        {
            page.paragraph(vec![Row::note(&to_sentence(reason))]);
        }
        if let Some(error) = self.describe_existing_error() {
            page.add_to_first_paragraph(error, Tone::Warning);
        }
        if self.premises.lagging_replicas > 0 {
            let count = Thousands(self.premises.lagging_replicas as u64);
            let text = format!(
                "{} behind in these copies. This answer assumes that the cluster is still running. \
                 Before you start Kafka on the copies, run `{}`.",
                counted(count, "replica is", "replicas are"),
                self.audit_command
            );
            page.paragraph(vec![Row::note(&text)]);
        }

        let not_checked = describe_not_checked(&without_older_records(&self.premises.not_checked));
        if basis.is_some() || not_checked.is_some() {
            page.blank_line();
        }
        page.optional_line(basis, None);
        page.optional_line(not_checked, Some(Tone::Dim));
        page
    }

    fn describe_existing_error(&self) -> Option<String> {
        if self.premises.unsafe_because.is_some() {
            return None;
        }
        let error = sentence_to_clause(self.premises.error.as_ref()?);
        Some(format!("The cluster already has an error: {error}. Run `{}`.", self.audit_command))
    }

    /// Mentions an existing error on stderr, for formats that have no place for it.
    pub(crate) fn warn_of_existing_error(&self, ctx: &Context) {
        if let Some(error) = self.describe_existing_error() {
            ctx.warnings.push_unique(error);
        }
    }

    /// Says on stderr what is in doubt and why no step is safe, for formats that have no place for
    /// it.
    pub(crate) fn note_why_not_clear(&self, answer: &Answer, ctx: &Context) {
        for doubt in answer.doubtful_caveats() {
            ctx.queue_note(doubt.summary.clone());
        }
        if let Some(reason) = &self.premises.unsafe_because {
            ctx.queue_note(format!("repair this cluster first. {reason}"));
        }
    }
}

//! The answers to questions about a planned step: an outage, an upgrade or a retirement.

pub(crate) mod outage;
pub(crate) mod outage_rows;
pub(crate) mod outage_wording;
pub(crate) mod request;
mod request_rows;
pub(crate) mod request_steps;
mod request_wording;
pub(crate) mod row;

use super::doubts::Doubts;
use crate::base::answer::{Answer, AnswerStatus, Doubt, Emphasis, Headline};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::problem::Code;
use crate::base::text::{Thousands, counted, sentence_to_clause};
use crate::diagnosis::without_older_records;
use crate::plan::{Assessment, Premises};

/// Why no step can be judged on these files.
pub(crate) enum Obstacle {
    /// They are older than `--max-age` allows. The text is a clause.
    TooOld(String),
    /// They have no usable state, for a reason that `audit` explains. The text is unescaped.
    NoState(String),
}

impl Obstacle {
    /// `lacks_state` is whether the diagnosis rules out the kind of question that is asked.
    pub(crate) fn find(
        assessment: &Assessment,
        premises: &Premises,
        lacks_state: bool,
    ) -> Option<Self> {
        let mut causes = assessment.diagnosis.causes.iter();
        if let Some(old) = causes.find(|cause| cause.problem.code == Code::OldLastRecord) {
            return Some(Self::TooOld(old.problem.summary.clone()));
        }
        if lacks_state {
            return Some(Self::NoState(assessment.headline()));
        }
        // That the cluster must be repaired first is an answer, whatever its state lacks.
        if premises.unsafe_because.is_some() {
            return None;
        }
        Premises::describe_incomplete_state(assessment).map(Self::NoState)
    }
}

/// The cluster that a step is asked of, and what puts its files in doubt.
#[derive(Clone, Copy)]
pub(crate) struct StepBasis<'a> {
    pub assessment: &'a Assessment,
    pub premises: &'a Premises,
    /// What was left out or assumed in reading the files.
    pub file_caveats: &'a [Caveat],
    /// Set if the files contradict each other, or one was not read.
    pub file_doubt: Option<Doubt>,
    /// The command line that audits the same files.
    pub audit_command: &'a str,
}

/// The answer about a step, with what stands around its details.
pub(crate) struct StepAnswer {
    pub answer: Answer,
    /// Whether the cluster must be repaired first. Nothing but the headline applies then.
    pub is_refusal: bool,
    pub doubts: Doubts,
}

impl StepAnswer {
    pub(crate) fn with_strictness(self, is_strict: bool) -> Self {
        Self { answer: self.answer.with_strictness(is_strict), ..self }
    }
}

/// The words for a step that follow from the step alone.
struct StepWording {
    headline: Headline,
    /// A sentence on what it takes for granted.
    assumption: Option<String>,
    open_questions: Vec<String>,
}

impl StepBasis<'_> {
    /// `caveats` are those of the step itself. No step is cleared while any metadata is damaged.
    fn judge(self, has_failed: bool, caveats: Vec<Caveat>) -> Answer {
        let defects = self.assessment.cluster.best_node().state().defects();
        let mut answer = Answer::of_check(has_failed).with_defects(defects).with_caveats(caveats);
        if defects.has_damage_errors() {
            answer.add_doubt(Doubt::LostRecords);
        }
        if self.assessment.cluster.has_unreadable_input {
            answer.add_doubt(Doubt::UnreadFile);
        }
        answer.with_caveats(self.file_caveats.iter().cloned()).with_doubts(self.file_doubt)
    }

    /// Puts what the state of the cluster and of its files means around the words for a step.
    fn complete(self, answer: Answer, wording: StepWording) -> StepAnswer {
        let mut open = wording.open_questions;
        let mut headline = Headline::default();
        if let Some(reason) = &self.premises.unsafe_because {
            headline.push(format!("No: repair this cluster first. {reason}"), Emphasis::Error);
            headline.push(format!("For the steps, run `{}`.", self.audit_command), Emphasis::Plain);
        } else {
            if let Some(line) = answer.describe_doubt_about_files() {
                headline.push(line, Emphasis::Warning);
            }
            if let Some(dead) = answer.caveats().iter().find(|it| it.code == CaveatCode::DeadNode) {
                if answer.is_unknown() {
                    headline.push(format!("Unknown: {}.", dead.summary), Emphasis::Warning);
                } else if self.premises.error.is_none() {
                    open.push(dead.summary.clone());
                }
            }
            for (line, emphasis) in wording.headline.lines() {
                headline.push(line, emphasis);
            }
            headline.push_all(self.describe_existing_error(), Emphasis::Warning);
        }

        let mut assumptions = Vec::from_iter(wording.assumption);
        assumptions.extend(self.describe_lag());
        open.extend(self.describe_unreadable_files());
        let mut doubts = Doubts {
            open,
            assumptions,
            not_checked: without_older_records(&self.premises.not_checked),
            is_of_pass: answer.status() == AnswerStatus::Clear,
            ..Doubts::default()
        };
        doubts.add_assumed_values(&self.assessment.cluster.best_node().log);
        doubts.add_caveats(self.file_caveats.iter().filter(|it| it.code != CaveatCode::DeadNode));
        StepAnswer {
            doubts: doubts.apart_from(&headline),
            answer: answer.with_headline(headline),
            is_refusal: self.premises.unsafe_because.is_some(),
        }
    }

    pub(crate) fn describe_existing_error(self) -> Option<String> {
        if self.premises.unsafe_because.is_some() {
            return None;
        }
        let error = sentence_to_clause(self.premises.error.as_ref()?);
        Some(format!("The cluster already has an error: {error}. Run `{}`.", self.audit_command))
    }

    fn describe_lag(self) -> Option<String> {
        if self.premises.lagging_replicas == 0 {
            return None;
        }
        let count = Thousands(self.premises.lagging_replicas as u64);
        Some(format!(
            "{} behind in these copies. This answer assumes that the cluster is still running. \
             Before you start Kafka on the copies, run `{}`.",
            counted(count, "replica is", "replicas are"),
            self.audit_command
        ))
    }

    /// What is in doubt and why no step is safe, for formats that have only rows.
    pub(crate) fn explain_status(self, answer: &Answer) -> Vec<String> {
        let mut reasons = Vec::from_iter(answer.doubtful_caveats().map(|it| it.summary.clone()));
        reasons.extend(self.describe_unreadable_files());
        if let Some(reason) = &self.premises.unsafe_because {
            reasons.push(format!("repair this cluster first. {reason}"));
        }
        reasons
    }

    /// `None` if a caveat names such a file.
    fn describe_unreadable_files(self) -> Option<String> {
        let is_needed = self.file_doubt.is_none() && self.assessment.cluster.has_unreadable_input;
        is_needed.then(|| format!("to list the unreadable files, run `{}`", self.audit_command))
    }
}

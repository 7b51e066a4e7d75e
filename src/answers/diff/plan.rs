//! The answer of `diff --expect`: whether the changes match a plan. No risk matters for that.

use super::DiffQuestion;
use crate::base::answer::{Answer, AnswerStatus, Doubt, Emphasis, Headline};
use crate::base::text::{Thousands, counted, join_and};
use crate::diff::expect::{DeviationKind, PlanReport};

/// What a comparison with a plan comes to.
#[derive(Debug)]
pub(crate) struct PlanAnswer {
    pub(crate) verdict: Answer,
    /// `None` if the files cannot tell.
    pub(crate) matches: Option<bool>,
    /// The line after the deviations: what became of the rest of the plan.
    pub(crate) scope: Option<String>,
}

impl DiffQuestion<'_, '_> {
    /// It passes only if exactly the planned changes happened.
    pub(crate) fn answer_to_plan(&self, report: &PlanReport) -> PlanAnswer {
        let has = |kind| report.count(kind) > 0;
        // While some partitions are moving, the others may be waiting for their turn.
        let lacks_change = has(DeviationKind::Missing) && !has(DeviationKind::Running);
        let deviates = has(DeviationKind::Extra) || has(DeviationKind::Different) || lacks_change;

        let mut verdict = Answer::of_check(deviates)
            .with_doubts(self.sources.doubt)
            .with_caveats(self.sources.dead_node.clone())
            .with_caveats(self.not_compared.iter().cloned())
            .with_caveats(self.find_undated_file_change());
        if self.is_damaged() {
            verdict.add_doubt(Doubt::Undecided);
        }
        if self.sources.has_gaps || has(DeviationKind::Running) || has(DeviationKind::Unknown) {
            verdict.add_doubt(Doubt::Unseen);
        }

        let (matches, emphasis) = match verdict.status() {
            AnswerStatus::Clear => (Some(true), Emphasis::Calm),
            AnswerStatus::Flagged => (Some(false), Emphasis::Error),
            AnswerStatus::Unknown => (None, Emphasis::Warning),
        };
        let headline = Headline::new(describe_outcome(report, matches), emphasis);
        let scope = describe_scope(report, matches);
        PlanAnswer { verdict: verdict.with_headline(headline), matches, scope }
    }
}

fn describe_outcome(report: &PlanReport, matches: Option<bool>) -> String {
    let counts = DeviationKind::ALL.map(|kind| (report.count(kind), kind));
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    let counts = join_and(counts.map(|(count, kind)| format!("{} {kind}", Thousands(*count))));
    let running = report.count(DeviationKind::Running);
    match (matches, report.planned) {
        (Some(true), 0) => "Nothing had to change, and nothing did.".to_owned(),
        (Some(true), 1) => "The planned change happened, and no other.".to_owned(),
        (Some(true), count) => format!(
            "All {} objects in the plan changed as planned, and nothing else did.",
            Thousands(count)
        ),
        (Some(false), _) => format!("The changes do not match the plan: {counts}."),
        (None, _) if running > 0 => {
            let moves = counted(Thousands(running), "planned move is", "planned moves are");
            format!("It is too early to tell: {moves} still running.")
        }
        (None, _) if counts.is_empty() => {
            "Cannot tell whether the changes match the plan: the comparison is incomplete."
                .to_owned()
        }
        (None, _) => format!("Cannot tell whether the changes match the plan: {counts}."),
    }
}

fn describe_scope(report: &PlanReport, matches: Option<bool>) -> Option<String> {
    let PlanReport { planned, as_planned, already_in_place, unselected, .. } = *report;
    let mut sentences = Vec::new();
    if matches != Some(true) && planned > 0 {
        let objects = counted(Thousands(planned), "object", "objects");
        sentences.push(format!("As planned: {} of {objects}.", Thousands(as_planned)));
    }
    if already_in_place > 0 {
        let count = counted(Thousands(already_in_place), "partition was", "partitions were");
        sentences.push(format!("{count} already on the planned brokers."));
    }
    if unselected > 0 {
        let objects = counted(Thousands(unselected), "object", "objects");
        sentences.push(format!("Not selected: {objects} in the plan."));
    }
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

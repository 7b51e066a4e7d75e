//! What a check says about one cluster: its first lines, the problems that it lists, whether the
//! steps belong to it, and what it has not checked.

use super::opening::{self, Opening};
use super::summary::ClusterSummary;
use super::summary::loss::SharedLoss;
use super::{Check, CheckAnswer, CheckCommand, CheckFindings, copies, describe_doubts, start};
use crate::answers::doubts::Doubts;
use crate::base::answer::{Emphasis, Headline};
use crate::base::caveat::Caveat;
use crate::base::problem::Severity;
use crate::base::text::{Detail, Thousands, counted, to_sentence};
use crate::diagnosis::{
    Cause, NotChecked, count_by_severity, describe_assumptions, without_older_records,
};
use crate::plan::Assessment;
use crate::predict::Verdict;

/// How many causes a page has without `-v`.
const MAX_SHOWN_CAUSES: usize = 10;

/// The answer about one cluster. Each `usize` is an index into the causes of its diagnosis.
#[derive(Debug, Default)]
pub(crate) struct ClusterAnswer {
    /// How the cluster is, whatever the command selects, after any other reason for the status.
    pub headline: Headline,
    /// The lines above its problems, unless they are the headline of the whole answer.
    pub opening: Headline,
    /// What is unknown or assumed about the configs and directories that were not seen.
    pub caveats: Vec<Caveat>,
    /// What the command selects. The cause of an error in the server log comes first.
    pub selected: Vec<usize>,
    /// Those of them that are more than a note, were asked for, or fail the check.
    pub problems: Vec<usize>,
    /// The others.
    pub notes: Vec<usize>,
    /// The problems and notes that its page has.
    pub shown: Vec<usize>,
    pub shared_loss: SharedLoss,
    /// What the page leaves out, and how to get it. Each is a sentence.
    pub omissions: Vec<String>,
    /// That of the worst selected warning or error.
    pub severity: Option<Severity>,
    /// How many warnings and errors it leaves out.
    pub hidden_count: usize,
    /// Those of them that the user has not dismissed.
    undismissed: Vec<usize>,
    /// How many objects and places the baseline accepts.
    pub accepted_count: u64,
    /// Whether the answer of `verify` is that the files are intact.
    pub is_intact: bool,
    /// Whether the steps of the plan are a part of this answer.
    pub has_steps: bool,
    /// A backup that has to come before any of the advice, as a sentence.
    pub first_backup: Option<String>,
    /// Which copy has all that the others have, as a sentence.
    pub copy_to_keep: Option<String>,
    pub doubts: Doubts,
}

impl ClusterAnswer {
    /// `judged` has the status already, and `caveats` are those of this cluster.
    pub(super) fn new(
        check: &Check<'_>,
        findings: &CheckFindings<'_>,
        judged: &CheckAnswer,
        assessment: &Assessment,
        caveats: Vec<Caveat>,
    ) -> Self {
        let mut answer = Self { caveats, ..Self::select(check, findings, assessment) };
        answer.is_intact = answer.finds_no_damage(check, findings, assessment);
        answer.has_steps = answer.needs_steps(check, assessment);
        answer.first_backup = answer.describe_backup_before_start(assessment);
        answer.doubts = answer.find_doubts(check, findings, judged, assessment);
        if check.command != CheckCommand::Info {
            answer.shown = answer.choose_shown(check);
            let detail = Detail::from_verbose(check.is_verbose);
            answer.shared_loss = assessment.shared_loss(&answer.shown, detail);
            answer.omissions = answer.describe_omissions(check, assessment);
        }
        // A copy that could not be read may be newer.
        if check.compares_copies(assessment) && !findings.has_read_error {
            answer.copy_to_keep = copies::describe_copy_to_keep(assessment);
        }

        let summary = ClusterSummary::new(assessment).headline;
        answer.opening = match check.command {
            CheckCommand::Info => summary.clone(),
            _ => Opening { check, findings, judged, assessment, answer: &answer }.compose(),
        };
        answer.opening.append(answer.describe_undismissed(assessment, findings.audit_command));

        answer.headline = answer.describe_what_outranks_summary(findings, judged);
        match findings.failed_server_log() {
            Some(log) if assessment.diagnosis.worst_severity().is_none() => {
                answer.headline.push(&log.headline, Emphasis::Error);
            }
            _ => answer.headline.append(summary),
        }
        answer
    }

    /// What the page begins with because it decides the status, although `info` does not ask it.
    fn describe_what_outranks_summary(
        &self,
        findings: &CheckFindings<'_>,
        judged: &CheckAnswer,
    ) -> Headline {
        let doubts = judged.answer.doubtful_caveats().filter(|it| self.caveats.contains(it));
        let mut lines = judged.answer.headline().clone();
        lines.append(describe_doubts(doubts));
        let of_start = judged.describe_unproven_start();
        lines.push_all(of_start.map(|doubt| to_sentence(&doubt)), Emphasis::Warning);
        // Among several clusters, the older copies may be those of another one.
        if findings.clusters.len() == 1 {
            lines.append(opening::of_older_copies(findings));
        }
        lines
    }

    fn select(check: &Check<'_>, findings: &CheckFindings<'_>, assessment: &Assessment) -> Self {
        let diagnosis = &assessment.diagnosis;
        let filter = check.filter;
        let mut answer = Self { accepted_count: diagnosis.baselined_count, ..Self::default() };

        for (index, cause) in diagnosis.causes.iter().enumerate() {
            if filter.is_in_baseline(cause) {
                answer.accepted_count += 1;
            }

            if findings.cause_in_server_log() == Some(cause) {
                answer.selected.insert(0, index);
                answer.problems.insert(0, index);
            } else if filter.selects(cause) {
                answer.selected.push(index);
                let is_problem = cause.needs_action()
                    || !filter.only_codes.is_empty()
                    || check.counts(cause.problem.severity);
                if is_problem {
                    answer.problems.push(index);
                } else {
                    answer.notes.push(index);
                }
            } else if cause.needs_action() && !filter.is_suppressed(cause) {
                answer.undismissed.push(index);
            }
        }

        let actionable = answer.selected_causes(assessment).filter(|cause| cause.needs_action());
        let severities = Vec::from_iter(actionable.map(|cause| cause.problem.severity));
        answer.hidden_count = diagnosis.actionable_causes().count() - severities.len();
        answer.severity = severities.into_iter().max();
        answer
    }

    fn choose_shown(&self, check: &Check<'_>) -> Vec<usize> {
        if check.is_verbose {
            return [self.problems.as_slice(), &self.notes].concat();
        }
        self.problems.iter().copied().take(MAX_SHOWN_CAUSES).collect()
    }

    fn describe_omissions(&self, check: &Check<'_>, assessment: &Assessment) -> Vec<String> {
        let mut more = Vec::new();
        if let count @ 1.. = self.problems.len().saturating_sub(MAX_SHOWN_CAUSES) {
            more.push(counted(count, "more problem", "more problems"));
        }
        if !self.notes.is_empty() {
            more.push(counted(self.notes.len(), "more note", "more notes"));
        }

        let mut sentences = Vec::new();
        if !more.is_empty() && !check.is_verbose {
            sentences.push(format!("Use -v to see {}.", more.join(" and ")));
        }
        if self.accepted_count > 0 {
            let cases = counted(Thousands(self.accepted_count), "known case", "known cases");
            sentences.push(format!(
                "The baseline accepts {cases}, counting each object that a problem affects."
            ));
        }
        if !self.problems.is_empty() && super::is_past(assessment) {
            sentences.push("For the next steps, run this without --at.".to_owned());
        }

        let causes = &assessment.diagnosis.causes;
        let has_note = self.problems.iter().any(|index| !causes[*index].needs_action());
        if has_note && !check.filter.only_codes.is_empty() && !check.counts(Severity::Info) {
            sentences.push("To exit with 1 for a note, add --fail-on info.".to_owned());
        }
        sentences
    }

    /// A command that selects some problems must not make the cluster look better than it is.
    fn describe_undismissed(&self, assessment: &Assessment, audit_command: &str) -> Headline {
        let causes = &assessment.diagnosis.causes;
        let others = Vec::from_iter(self.undismissed.iter().map(|index| &causes[*index]));
        let Some(worst) = others.first() else { return Headline::default() };

        let has = if self.problems.is_empty() { "has" } else { "also has" };
        let count = count_by_severity(&others);
        let which = if others.len() == 1 { "" } else { "the worst: " };
        let title = worst.title(&assessment.cluster);
        Headline::new(
            format!("The cluster {has} {count} ({which}{title}). Run `{audit_command}`."),
            Emphasis::from(Some(worst.problem.severity)),
        )
    }

    fn find_doubts(
        &self,
        check: &Check<'_>,
        findings: &CheckFindings<'_>,
        judged: &CheckAnswer,
        assessment: &Assessment,
    ) -> Doubts {
        let mut doubts = Doubts::default();
        if check.is_verbose {
            let Assessment { cluster, diagnosis, .. } = assessment;
            for clause in describe_assumptions(cluster, &diagnosis.outcome) {
                doubts.assumptions.push(format!("this answer assumes that {clause}"));
            }
            // The problems and "Not checked" say why a simulation without loss is not enough.
            if let Verdict::Unknown(unknown) = diagnosis.simulated {
                let (_, reason) = unknown.code_and_clause();
                doubts
                    .open
                    .push(format!("it is unknown whether a start is safe, because {reason}"));
            }
        }
        // Its page has a row for the limits of its headline, and no room for more.
        if check.command == CheckCommand::Info {
            return doubts;
        }

        // The headline has the other caveats.
        doubts.add_caveats(self.caveats.iter().filter(|caveat| !caveat.is_doubt));
        // Among several clusters, a file that was left out belongs to none.
        if findings.clusters.len() == 1 {
            doubts.add_caveats(findings.input_caveats);
        }
        doubts.add_assumed_values(&assessment.cluster.best_node().log);
        doubts.not_checked = find_not_checked(check, findings, assessment);
        doubts.is_of_pass = judged.is_pass(check, !self.problems.is_empty());
        doubts
    }

    pub(crate) fn selected_causes<'a>(
        &'a self,
        assessment: &'a Assessment,
    ) -> impl Iterator<Item = &'a Cause> + Clone {
        self.selected.iter().map(|index| &assessment.diagnosis.causes[*index])
    }

    fn finds_no_damage(
        &self,
        check: &Check<'_>,
        findings: &CheckFindings<'_>,
        Assessment { cluster, diagnosis, .. }: &Assessment,
    ) -> bool {
        if check.command != CheckCommand::Verify
            || findings.has_read_error
            || self.accepted_count > 0
            || diagnosis.unchecked_data_lines.is_some()
            || diagnosis.describe_short_log(cluster).is_some()
            || !self.problems.is_empty()
        {
            return false;
        }

        // `verify` judges only the files that it was given.
        let has_caveat = diagnosis.no_problem_caveat().is_some() && diagnosis.broken_by.is_none();
        (diagnosis.situation.has_cluster_state() && !has_caveat)
            || diagnosis.worst_severity().is_some()
    }

    fn needs_steps(&self, check: &Check<'_>, assessment: &Assessment) -> bool {
        // Intact brokers do not suggest that the voters are gone, so the way back from that takes
        // -v.
        let is_wanted_for_copies = check.compares_copies(assessment)
            && (check.is_verbose || !assessment.plan.replaces_voters());
        // The steps that change the voters end with this audit, and the startup is the next one.
        let has_new_voters = assessment.cluster.new_voter_list().is_some();
        // No problem says that a start needs an order or a precaution.
        let has_hidden_risk = assessment.diagnosis.risk_on_start().is_some();
        let has_problems = !self.problems.is_empty() || !self.undismissed.is_empty();
        has_problems || is_wanted_for_copies || has_new_voters || has_hidden_risk
    }

    /// Any problem may advise a restart, and a filter may hide the one that has the backup among
    /// its fixes. So it stands above all of them, unless the first has it or a start is forbidden.
    fn describe_backup_before_start(&self, assessment: &Assessment) -> Option<String> {
        let diagnosis = &assessment.diagnosis;
        let backup = diagnosis.backup_before_start.as_ref()?;
        let first = self.problems.first().map(|index| &diagnosis.causes[*index]);
        let mut fixes = first.into_iter().flat_map(|cause| &cause.problem.fixes);
        let is_in_first = fixes.any(|fix| fix.when.is_none() && fix.includes_backup(&backup.fix));
        if is_in_first || diagnosis.verdict.forbids_start() {
            return None;
        }
        Some(to_sentence(&backup.fix.text()))
    }
}

fn find_not_checked(
    check: &Check<'_>,
    findings: &CheckFindings<'_>,
    assessment: &Assessment,
) -> Vec<NotChecked> {
    let diagnosis = &assessment.diagnosis;
    let mut entries = diagnosis.not_checked.clone();
    if diagnosis.worst_severity() == Some(Severity::Error) {
        entries = without_older_records(&entries);
    }
    if check.command != CheckCommand::Verify {
        return entries;
    }

    if !check.requires_safe_start
        && !findings.is_recovery_plan
        && let Some(entry) = start::unproven_start(assessment)
    {
        entries.insert(0, entry);
    }
    if check.is_verbose {
        entries.extend(start::unchecked_start_conditions(&diagnosis.outcome));
    }
    entries
}

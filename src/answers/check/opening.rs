//! The first lines of `audit` and `verify`, which are about the problems that they select.

use super::cluster::ClusterAnswer;
use super::cluster_names::describe_id_collisions;
use super::copies::describe_agreement;
use super::{Check, CheckAnswer, CheckCommand, CheckFindings, start};
use crate::base::answer::{Doubt, Emphasis, Headline};
use crate::base::problem::Severity;
use crate::base::text::{counted, join_and};
use crate::diagnosis::Cause;
use crate::diagnosis::config_files::ConfigFilesAudit;
use crate::plan::Assessment;

/// What the first lines about one cluster are made from.
pub(super) struct Opening<'a> {
    pub check: &'a Check<'a>,
    pub findings: &'a CheckFindings<'a>,
    pub judged: &'a CheckAnswer,
    pub assessment: &'a Assessment,
    pub answer: &'a ClusterAnswer,
}

impl Opening<'_> {
    pub(super) fn compose(&self) -> Headline {
        let assessment = self.assessment;
        let is_verify = self.check.command == CheckCommand::Verify;
        let is_plan = self.findings.is_recovery_plan;
        let detail = self.check.detail;

        let mut lines = Headline::default();
        if self.judged.doubt_about_start.is_some() && !is_plan {
            // The first line answers the question that the exit status is about.
            start::add_verdict(assessment, true, detail, &mut lines);
            self.add_findings(&mut lines);
        } else {
            self.add_findings(&mut lines);
            if is_verify && !is_plan {
                start::add_verdict(assessment, self.check.requires_safe_start, detail, &mut lines);
            } else if assessment.plan.has_only_advice_steps() {
                lines
                    .push_all(assessment.diagnosis.describe_precaution_in(detail), Emphasis::Plain);
            }
        }

        lines.push_all(self.answer.first_backup.clone(), Emphasis::Warning);
        if is_verify && assessment.cluster.nodes.iter().any(|node| node.log.is_masked()) {
            lines.push(
                "Masked files are not a backup, and Kafka would reject them. This answer applies \
                 to the originals.",
                Emphasis::Calm,
            );
        }
        lines
    }

    /// The count of the problems, and what the files leave open. That takes the place of an
    /// all-clear.
    fn add_findings(&self, lines: &mut Headline) {
        let Assessment { cluster, diagnosis, .. } = self.assessment;
        let problems = Vec::from_iter(self.answer.problems.iter().map(|it| &diagnosis.causes[*it]));
        let mut unknown_health = None;
        if self.check.command != CheckCommand::Verify {
            unknown_health = diagnosis.unknown_health_lines();
        }
        let short_log = diagnosis.describe_short_log(cluster);
        let is_open = unknown_health.is_some()
            || diagnosis.unchecked_data_lines.is_some()
            || short_log.is_some();

        // Only damage, and the verdict on a start, matter more than that the health is unknown.
        let is_damaged = problems.iter().any(|cause| cause.is_error_on_disk());
        if !is_damaged && self.assessment.verdict_warning().is_none() {
            lines.push_all(unknown_health.take().into_iter().flatten(), Emphasis::Warning);
        }
        if !problems.is_empty() {
            self.add_count(&problems, lines);
        } else if is_open {
            lines.push_all(self.assessment.verdict_warning(), Emphasis::Warning);
        } else {
            self.add_absence_of_problems(lines);
        }

        lines.push_all(short_log, Emphasis::Warning);
        lines.push_all(diagnosis.assumed_join.clone(), Emphasis::Warning);
        lines.push_all(diagnosis.describe_doubt_about_copy(cluster), Emphasis::Plain);
        lines.push_all(unknown_health.map(|[unknown, _]| unknown), Emphasis::Plain);
        lines.push_all(diagnosis.unchecked_data_lines.iter().flatten().cloned(), Emphasis::Warning);
    }

    /// `Found 1 error as of TIME. Do not start node 1.`
    fn add_count(&self, problems: &[&Cause], lines: &mut Headline) {
        let Assessment { cluster, diagnosis, plan } = self.assessment;
        let (mut count, situation) = diagnosis.problems_heading(problems);
        if let Some(warning) = self.assessment.verdict_warning() {
            count = format!("{warning} {count}");
        } else if let Some(warning) = plan.do_not_start_warning(cluster) {
            count = format!("{count} {warning}");
        }

        let worst = problems.iter().map(|cause| cause.problem.severity).max();
        lines.push(count, Emphasis::from(worst));
        lines.push_all(situation, Emphasis::Plain);
    }

    fn add_absence_of_problems(&self, lines: &mut Headline) {
        // A filter or a baseline hides a problem, but not what a start would do.
        let text = self.describe_absence_of_problems();
        match self.assessment.verdict_warning() {
            Some(warning) => lines.push(format!("{warning} {text}"), Emphasis::Warning),
            None => lines.push(text, Emphasis::Calm),
        }
        if self.answer.is_intact && self.assessment.cluster.nodes.len() > 1 {
            lines.push(describe_agreement(&self.assessment.cluster), Emphasis::Plain);
        }
    }

    fn describe_absence_of_problems(&self) -> String {
        let Assessment { cluster, diagnosis, .. } = self.assessment;
        let filter = self.check.filter;
        let situation = diagnosis.describe_situation();
        if self.findings.server_log.is_some() || self.judged.answer.has_doubt(Doubt::Unseen) {
            // An all-clear would contradict the error or the doubt that the user is looking at.
            situation
        } else if self.findings.has_read_error {
            diagnosis.partly_read_lines().join(" ")
        } else if self.answer.is_intact {
            describe_intact_files(self.assessment)
        } else if !filter.only_codes.is_empty() {
            format!("None of the selected problems were found. {situation}")
        } else if !filter.ignored_codes.is_empty() {
            format!("No other problems found. {situation}")
        } else if self.answer.accepted_count > 0 {
            format!("No new problems found. {situation}")
        } else {
            diagnosis.headline_lines(cluster).join(" ")
        }
    }
}

fn describe_intact_files(Assessment { cluster, diagnosis, .. }: &Assessment) -> String {
    let intact = match cluster.nodes.as_slice() {
        [node] if node.is_loose() => {
            if node.log.files().len() == 1 && cluster.superseded_copy_count == 0 {
                "The file is intact."
            } else {
                "The files are intact."
            }
        }
        _ if diagnosis.broken_by.is_some() => "The files are intact.",
        _ => "No damage found.",
    };
    match start::describe_shared_startup(cluster, &diagnosis.outcome) {
        Some(startup) => format!("{intact} {startup}"),
        None => intact.to_owned(),
    }
}

/// What concerns no single cluster: lone config files, older copies, or several clusters.
pub(super) fn of_paths(findings: &CheckFindings<'_>) -> Headline {
    let mut lines = findings.config_files.map(of_config_files).unwrap_or_default();
    lines.append(of_older_copies(findings));
    if let count @ 2.. = findings.clusters.len() {
        lines.push(format!("These paths hold {count} different clusters."), Emphasis::Warning);
        let notes = describe_id_collisions(findings.clusters, findings.id_collisions);
        lines.push_all(notes, Emphasis::Plain);
    }
    lines
}

/// It has no lines unless something is wrong with them.
pub(super) fn of_older_copies(findings: &CheckFindings<'_>) -> Headline {
    let mut lines = Headline::default();
    let problems = findings.receipts.iter().filter_map(|receipt| receipt.problem.clone());
    lines.push_all(problems, Emphasis::Error);
    if let count @ 1.. = findings.count_damaged_older_copies() {
        let subject = counted(count, "older copy is", "older copies are");
        lines.push(format!("{subject} damaged or not part of this history."), Emphasis::Error);
    }
    lines
}

fn of_config_files(audit: &ConfigFilesAudit) -> Headline {
    let mut counts = Vec::new();
    for (severity, one, many) in
        [(Severity::Error, "error", "errors"), (Severity::Warning, "warning", "warnings")]
    {
        let count = audit.problems.iter().filter(|problem| problem.severity == severity).count();
        if count > 0 {
            counts.push(counted(count, one, many));
        }
    }

    let worst = audit.problems.first().filter(|worst| worst.severity > Severity::Info);
    let found = match worst {
        Some(_) => format!("Found {}", join_and(counts)),
        None => "No problems found".to_owned(),
    };
    Headline::new(
        format!("{found} in the configuration for Kafka {}.", audit.release),
        Emphasis::from(worst.map(|problem| problem.severity)),
    )
}

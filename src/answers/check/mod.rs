//! The answer of `info`, `audit` and `verify`: whether what they select fails the check, and all
//! that their pages say about it. The report and the browser show a [`ClusterSummary`].

mod blind_spot;
mod candidates;
mod cluster;
mod cluster_names;
mod copies;
mod named_rules;
pub(crate) mod open_outages;
mod opening;
mod safe_start;
pub(crate) mod server_log;
pub(crate) mod start;
mod summary;
mod unseen_configs;
mod unseen_directories;

pub(crate) use blind_spot::BlindSpot;
pub(crate) use cluster::ClusterAnswer;
pub(crate) use cluster_names::{cluster_label, describe_id_collisions};
pub(crate) use copies::{copy_to_keep, describe_agreement};
pub(crate) use summary::advice::{
    Advice, AdvisedSteps, ShownFix, bootstrap_metadata_version, shown_fixes,
};
pub(crate) use summary::loss::{LossList, SharedLoss};
pub(crate) use summary::{ClusterSummary, Standing, limits_of_headline, summarize_clusters};

use super::doubts::{Doubts, dead_node};
use super::input::of_unknown_records;
use crate::base::answer::{Answer, AnswerStatus, Conclusion, Doubt, Emphasis, Headline};
use crate::base::caveat::Caveat;
use crate::base::problem::{Code, Problem, Severity};
use crate::base::text::{Detail, says, to_sentence};
use crate::diagnosis::config_files::ConfigFilesAudit;
use crate::diagnosis::rules::RULES;
use crate::diagnosis::{Cause, CauseFilter, Diagnosis};
use crate::evidence::IdCollision;
use crate::evidence::series::Receipt;
use crate::history::Gap;
use crate::image::Progress;
use crate::log::ServerProperties;
use crate::plan::Assessment;
use itertools::Itertools as _;
use server_log::ServerLogAnswer;
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CheckCommand {
    Info,
    Audit,
    Verify,
}

/// What is asked.
pub(crate) struct Check<'a> {
    pub command: CheckCommand,
    pub filter: &'a CauseFilter,
    /// Of the problems that fail the check. `None` if none does.
    pub least_severity: Option<Severity>,
    /// Whether it passes only if a start is proven safe.
    pub requires_safe_start: bool,
    /// Whether any defect in the files counts, even one that leaves the state whole.
    pub is_strict: bool,
    /// Whether a code also selects the problems that have it as a symptom. A table has only causes.
    pub selects_by_symptom: bool,
    /// Whether the answer includes what rarely matters.
    pub is_verbose: bool,
    /// How much its headlines have of a long list.
    pub detail: Detail,
}

/// What was found in the paths.
pub(crate) struct CheckFindings<'a> {
    pub clusters: &'a [Assessment],
    pub id_collisions: &'a [IdCollision],
    pub receipts: &'a [Receipt],
    /// The `server.properties` files that were passed without any metadata, and their problems.
    pub lone_files: &'a [ServerProperties],
    pub config_files: Option<&'a ConfigFilesAudit>,
    pub server_log: Option<&'a ServerLogAnswer>,
    /// Whether a path that may hold a node could not be read.
    pub has_read_error: bool,
    /// That, or an archive beside the nodes that was not read.
    pub has_unread_file: bool,
    pub is_recovery_plan: bool,
    /// Set if files contradict a past state. For the latest state, that is a problem instead.
    pub doubt_about_moment: Option<Doubt>,
    /// What was left out in reading the paths.
    pub input_caveats: &'a [Caveat],
    /// The command line that audits the same paths.
    pub audit_command: &'a str,
}

impl<'a> CheckFindings<'a> {
    /// The answer about the server log, if that ends with a failure.
    pub(crate) fn failed_server_log(&self) -> Option<&'a ServerLogAnswer> {
        self.server_log.filter(|answer| answer.has_open_failure)
    }

    /// The cause of an error in the server log, which no filter hides.
    fn cause_in_server_log(&self) -> Option<&'a Cause> {
        self.server_log?.cause.as_ref()
    }

    pub(crate) fn problems_of_lone_files(&self) -> &'a [Problem] {
        self.config_files.map_or(&[], |audit| &audit.problems)
    }

    /// Those whose problems the diagnosis of the newest copies does not have.
    pub(crate) fn count_damaged_older_copies(&self) -> usize {
        let copies = self.receipts.iter().flat_map(|receipt| &receipt.copies);
        copies.filter(|copy| copy.has_undiagnosed_problem()).count()
    }
}

/// The answer of a check. A page has the headline of `answer`, the server log, `about_paths`, and
/// then each cluster.
#[derive(Debug, Default)]
pub(crate) struct CheckAnswer {
    pub answer: Answer,
    pub blind_spot: Option<BlindSpot>,
    /// What concerns no single cluster, unless that is the headline.
    pub about_paths: Headline,
    /// Those about files that belong to no single cluster.
    pub doubts_about_files: Doubts,
    /// One for each cluster that was found.
    pub clusters: Vec<ClusterAnswer>,
    /// Why a start that must be safe is not proven so, as a clause. It is not escaped.
    pub doubt_about_start: Option<String>,
}

impl CheckAnswer {
    /// Why the check cannot tell, as a clause. `None` if it can.
    pub(crate) fn describe_unknown(&self) -> Option<&str> {
        if !self.answer.is_unknown() {
            return None;
        }
        let caveats = self.answer.doubtful_caveats().map(|caveat| caveat.summary.as_str());
        let mut reasons = caveats.chain(self.blind_spot.as_ref().map(|it| it.message.as_str()));
        Some(reasons.next().unwrap_or("the files cannot tell; see standard error"))
    }

    fn describe_unproven_start(&self) -> Option<String> {
        let reason = self.doubt_about_start.as_ref()?;
        Some(format!("cannot tell whether a start is safe, because {reason}"))
    }

    /// What the headline says about the status, for output that has no page.
    pub(crate) fn explain_status(&self) -> Vec<BlindSpot> {
        let of_start =
            self.describe_unproven_start().map(|message| BlindSpot { message, hint: None });
        self.blind_spot.iter().cloned().chain(of_start).collect()
    }

    /// Whether a reader would take it for a go-ahead, and stop after its first lines.
    fn is_pass(&self, check: &Check<'_>, has_problems: bool) -> bool {
        self.answer.status() == AnswerStatus::Clear
            && (check.least_severity.is_some() || !has_problems)
    }

    /// What decides the status, or puts every cluster's answer in doubt, unless `rest` says it.
    fn describe_reservations(&self, findings: &CheckFindings<'_>, rest: &str) -> Headline {
        let mut lines = self.answer.headline().clone();
        let nodes = findings.clusters.iter().flat_map(|it| &it.cluster.nodes);
        let unknown = nodes.flat_map(|node| of_unknown_records(node.state())).unique();
        lines.push_all(unknown.filter(|line| !says(rest, line)), Emphasis::Plain);

        lines.append(describe_doubts(self.answer.doubtful_caveats()));
        // Without a hint, it is the unknown health with which the cluster's own lines begin.
        if let Some(BlindSpot { message, hint: Some(hint) }) = &self.blind_spot {
            lines.push(format!("Cannot tell, because {message}."), Emphasis::Warning);
            lines.push(to_sentence(hint), Emphasis::Plain);
        }
        if let Some(doubt) = self.describe_unproven_start()
            && !says(rest, &doubt)
        {
            lines.push(to_sentence(&doubt), Emphasis::Warning);
        }
        lines
    }

    /// Makes the reservations and the first of the other parts the headline of the whole answer.
    fn with_leading_part(mut self, command: CheckCommand, findings: &CheckFindings<'_>) -> Self {
        let mut part = Headline::default();
        if findings.is_recovery_plan {
            // The other parts are about the state after the plan, so they follow its changes.
        } else if let Some(log) = findings.server_log {
            let emphasis = if log.has_open_failure { Emphasis::Error } else { Emphasis::Calm };
            part.push(&log.headline, emphasis);
        } else if !self.about_paths.is_empty() {
            part = std::mem::take(&mut self.about_paths);
        } else if let [cluster] = self.clusters.as_mut_slice() {
            part = std::mem::take(&mut cluster.opening);
        }

        let mut rest = part.text();
        if command == CheckCommand::Info {
            // Its page has the headline of each cluster.
            rest.extend(self.clusters.iter().map(|cluster| cluster.headline.text()));
        }
        let mut headline = self.describe_reservations(findings, &rest);
        headline.append(part);
        Self { answer: self.answer.with_headline(headline), ..self }
    }
}

fn describe_doubts<'a>(doubts: impl Iterator<Item = &'a Caveat>) -> Headline {
    let mut lines = Headline::default();
    lines.push_all(doubts.map(|it| format!("Cannot tell: {}.", it.summary)), Emphasis::Warning);
    lines
}

/// The doubts of `audit --only` with these codes, for a table of problems whose conditions name
/// them, or name none. Returns `None` if `progress` cancels.
pub(crate) fn doubt_codes(
    only_codes: BTreeSet<String>,
    assessment: &Assessment,
    progress: &dyn Progress,
) -> Option<Answer> {
    let check = Check {
        command: CheckCommand::Audit,
        filter: &CauseFilter { only_codes, ..CauseFilter::default() },
        least_severity: Some(Severity::Info),
        requires_safe_start: false,
        is_strict: false,
        selects_by_symptom: false,
        is_verbose: false,
        detail: Detail::Full,
    };

    let mut answer = Answer::shown()
        .with_caveats(unseen_configs::of_selected_rules(&check, assessment))
        .with_caveats(unseen_directories::of_selected_codes(&check, assessment));
    let rows = |diagnosis: &Diagnosis| {
        BTreeSet::from_iter(check.select(diagnosis).map(|it| (it.code.as_str(), it.severity)))
    };
    let mut doubt = None;
    if let Some(guess) = candidates::of_unclean_elections(assessment) {
        doubt = guess.find_doubt(assessment, rows, progress)?;
    }
    if doubt.is_none() && !check.filter.only_codes.is_empty() {
        let is_found = check.worst_selected(&assessment.diagnosis).is_some();
        doubt = candidates::check_min_isr(&check, assessment, is_found, progress)?;
    }
    if let Some(caveat) = doubt.filter(|caveat| caveat.is_doubt) {
        answer.add_doubt(Doubt::Undecided);
        answer.add_caveat(caveat);
    }
    Some(answer)
}

/// A past state is read from one log. Today's other files say nothing about that time.
fn is_past(assessment: &Assessment) -> bool {
    assessment.cluster.best_node().log.cutoff_offset().is_some()
}

impl Check<'_> {
    /// Returns `None` if `progress` cancels.
    pub(crate) fn answer(
        &self,
        findings: &CheckFindings<'_>,
        progress: &dyn Progress,
    ) -> Option<CheckAnswer> {
        let has_failed = self.is_failed_by(findings);
        let mut answer = Answer::of_check(has_failed).with_doubts(findings.doubt_about_moment);
        if findings.has_unread_file {
            answer.add_doubt(Doubt::UnreadFile);
        }

        let mut unseen_by_cluster = Vec::new();
        for assessment in findings.clusters {
            let cluster = &assessment.cluster;
            // The state before a gap is no answer about a time in it. `info` only looks, and says so.
            if self.command != CheckCommand::Info
                && Gap::after_cutoff(&cluster.best_node().log).is_some()
            {
                answer.add_doubt(Doubt::NotCovered);
            }
            // `verify` is asked whether Kafka can be started, and does not know.
            if self.command == CheckCommand::Verify && cluster.unchecked_data().is_some() {
                answer.add_doubt(Doubt::Undecided);
            }

            let mut unseen = Vec::new();
            if !has_failed {
                unseen.extend(unseen_configs::of_selected_rules(self, assessment));
                unseen.extend(unseen_directories::of_selected_codes(self, assessment));
                unseen.extend(self.find_hidden_dead_node(assessment));
            }
            if let Some(caveat) = self.try_candidates(assessment, has_failed, progress)? {
                if caveat.is_doubt {
                    answer.add_doubt(Doubt::Undecided);
                }
                unseen.push(caveat);
            }
            answer = answer.with_caveats(unseen.iter().cloned());
            unseen_by_cluster.push(unseen);
        }

        // A check that could not see does not pass. One that fails has said enough.
        let mut blind_spot = None;
        if answer.conclusion() == Conclusion::Passed {
            answer = answer.with_caveats(unseen_configs::of_lone_files(self, findings.lone_files));
            blind_spot = blind_spot::find(self, findings.clusters);
        }
        if blind_spot.is_some() {
            answer.add_doubt(Doubt::LostRecords);
        }

        let mut judged = CheckAnswer { answer, blind_spot, ..CheckAnswer::default() };
        if self.requires_safe_start {
            safe_start::require(&mut judged, findings, self.detail);
        }
        if self.is_strict {
            let nodes = findings.clusters.iter().flat_map(|it| &it.cluster.nodes);
            nodes.for_each(|node| judged.answer.add_defects(node.defects()));
            judged.answer = judged.answer.with_strictness(true);
        }
        Some(self.describe(judged, findings, unseen_by_cluster))
    }

    /// Adds all that is said to an answer whose status is decided.
    fn describe(
        &self,
        mut judged: CheckAnswer,
        findings: &CheckFindings<'_>,
        unseen_by_cluster: Vec<Vec<Caveat>>,
    ) -> CheckAnswer {
        for (assessment, unseen) in findings.clusters.iter().zip(unseen_by_cluster) {
            let cluster = ClusterAnswer::new(self, findings, &judged, assessment, unseen);
            judged.clusters.push(cluster);
        }
        if let Some(audit) = findings.config_files {
            judged.doubts_about_files = Doubts {
                not_checked: audit.not_checked.clone(),
                is_of_pass: judged.is_pass(self, !audit.problems.is_empty()),
                ..Doubts::default()
            };
            judged.doubts_about_files.add_caveats(findings.input_caveats);
        } else if findings.clusters.len() > 1 && self.command != CheckCommand::Info {
            let has_problems = judged.clusters.iter().any(|it| !it.problems.is_empty());
            judged.doubts_about_files.is_of_pass = judged.is_pass(self, has_problems);
            judged.doubts_about_files.add_caveats(findings.input_caveats);
        }
        judged.about_paths = match findings.clusters {
            all @ [_, _, ..] if self.command == CheckCommand::Info => summarize_clusters(all),
            _ => opening::of_paths(findings),
        };
        judged.with_leading_part(self.command, findings)
    }

    fn compares_copies(&self, assessment: &Assessment) -> bool {
        self.command == CheckCommand::Verify && assessment.cluster.nodes.len() > 1
    }

    /// A doubt if another value of an unseen config would change the status, or else what a pass
    /// assumes. The outer `None` is for a cancellation.
    fn try_candidates(
        &self,
        assessment: &Assessment,
        has_failed: bool,
        progress: &dyn Progress,
    ) -> Option<Option<Caveat>> {
        let of_min_isr = candidates::check_min_isr(self, assessment, has_failed, progress)?;
        if !self.names_rules() || of_min_isr.as_ref().is_some_and(|caveat| caveat.is_doubt) {
            return Some(of_min_isr);
        }

        let Some(guess) = candidates::of_unclean_elections(assessment) else {
            return Some(of_min_isr);
        };
        let fails = |diagnosis: &Diagnosis| self.is_failed_by_problems(diagnosis);
        Some(guess.find_doubt(assessment, fails, progress)?.or(of_min_isr))
    }

    /// `--only` hides killed-node, although the rules that it names judge that node's last state.
    fn find_hidden_dead_node(&self, assessment: &Assessment) -> Option<Caveat> {
        let codes = &self.filter.only_codes;
        let names_rule = RULES.iter().any(|rule| codes.contains(rule.code().as_str()));
        if self.command != CheckCommand::Audit || !self.names_rules() || !names_rule {
            return None;
        }

        let Assessment { cluster, diagnosis, .. } = assessment;
        let killed = diagnosis.causes.iter().find(|it| it.problem.code == Code::KilledNode)?;
        if self.filter.is_suppressed(killed) {
            return None;
        }
        dead_node::find_doubt(cluster, &[])
    }

    fn is_failed_by(&self, findings: &CheckFindings<'_>) -> bool {
        let has_other_error = findings.count_damaged_older_copies() > 0
            || findings.receipts.iter().any(|receipt| receipt.problem.is_some())
            || findings.failed_server_log().is_some();
        let in_server_log = findings.cause_in_server_log().map(|cause| &cause.problem);
        let mut others = findings.problems_of_lone_files().iter().chain(in_server_log);

        (has_other_error && self.counts(Severity::Error))
            || others.any(|problem| self.counts(problem.severity))
            || findings.clusters.iter().any(|it| self.is_failed_by_problems(&it.diagnosis))
    }

    fn is_failed_by_problems(&self, diagnosis: &Diagnosis) -> bool {
        self.worst_selected(diagnosis).is_some_and(|worst| self.counts(worst))
    }

    /// Whether its status is about the codes of `--only`.
    fn names_rules(&self) -> bool {
        self.least_severity.is_some() && !self.filter.only_codes.is_empty()
    }

    fn select<'d>(&'d self, diagnosis: &'d Diagnosis) -> impl Iterator<Item = &'d Problem> {
        let codes = &self.filter.only_codes;
        let selected = diagnosis.causes.iter().filter(move |cause| {
            let has_code = codes.is_empty() || codes.contains(cause.problem.code.as_str());
            self.filter.selects(cause) && (self.selects_by_symptom || has_code)
        });
        selected.map(|cause| &cause.problem)
    }

    fn worst_selected(&self, diagnosis: &Diagnosis) -> Option<Severity> {
        self.select(diagnosis).map(|problem| problem.severity).max()
    }

    /// Whether a problem of this severity fails the check.
    pub(crate) fn counts(&self, severity: Severity) -> bool {
        self.least_severity.is_some_and(|least| severity >= least)
    }
}

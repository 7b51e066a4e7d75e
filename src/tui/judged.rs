//! The diagnosis of the current state, computed once for the overview, the problems and the header.

use super::work::Watch;
use crate::audit::{Audit, Effort, Parameters, rule};
use crate::diagnosis::{Cause, Diagnosis, Situation, look};
use crate::history::last_healthy;
use crate::image::State;
use crate::log::Log;
use crate::overview::{Copy, Extras, Incomplete, Kin, Report, page};
use crate::page::{Line, Page, Row, Tone, about, test_for};
use crate::problem::Severity;
use crate::text::counted;
use crate::tree::Secrets;

/// What is known of it.
#[derive(Clone, Debug)]
pub(super) struct Judged {
    /// Whether the state lacks records of a newer Kafka.
    lacks_records: bool,
    /// What `info` says.
    overview: Page,
    diagnosis: Diagnosis,
    /// Whether an earlier healthy state was found.
    was_healthy: bool,
    /// Whether the audit ran; the first look at a large state leaves it out.
    pub(super) is_audited: bool,
}

impl Judged {
    /// Diagnoses a state. A very large one skips the audit rules unless `must` is set. None if canceled.
    pub(super) fn of(state: &State, is_end: bool, must: bool, watch: &Watch) -> Option<Self> {
        let log = state.image().log();
        let mut parameters = Parameters::default();
        parameters.given.earlier = !is_end;
        let effort = if must { Effort::Full } else { Effort::First };
        let is_audited = effort.takes(log);
        let audit = match is_audited {
            true => look(log, &parameters, effort, watch)?,
            false => Audit::unruled(state.clone()),
        };
        let report = Report::of(&audit, log.path(), Secrets::Masked);
        let warnings = Incomplete::of(state).map(|incomplete| incomplete.summary).unwrap_or_default();
        let extras = Extras { warnings: &warnings, lines: 12, ..Extras::default() };
        let overview =
            page(log.path(), &[Copy::Furthest(&report)], &[Kin { copies: vec![0], compared: None }], &extras);
        Some(Self {
            lacks_records: !warnings.is_empty(),
            overview,
            diagnosis: report.diagnosis,
            is_audited,
            was_healthy: false,
        })
    }

    /// Whether anything is wrong.
    pub(super) fn has_problems(&self) -> bool {
        !self.diagnosis.problems.is_empty()
    }

    /// The same, when there was a moment in the log without a problem.
    pub(super) fn looking_back(&self, log: &Log, watch: &Watch) -> Option<Self> {
        last_healthy(&log.up_to(None), watch)?;
        Some(Self { was_healthy: true, ..self.clone() })
    }

    /// Whether the rules of `audit` ran.
    pub(super) fn is_complete(&self) -> bool {
        self.diagnosis.is_complete
    }

    /// `2 errors, 1 warning`, and how bad that is; none when it is not known whether anything is wrong.
    pub(super) fn verdict(&self) -> Option<(Option<Severity>, String)> {
        if self.lacks_records {
            return Some((Some(Severity::Error), "incomplete".to_owned()));
        }
        let count =
            |severity| self.diagnosis.problems.iter().filter(|cause| cause.problem.severity == severity).count();
        let counts = [(count(Severity::Error), "error", "errors"), (count(Severity::Warning), "warning", "warnings")];
        let words = counts.iter().filter(|(n, ..)| *n > 0).map(|(n, one, many)| counted(n, one, many));
        let words = words.collect::<Vec<_>>().join(", ");
        match words.is_empty() {
            // Every partition is offline then, which would contradict "nothing is wrong".
            true if self.is_stopped() => self.is_complete().then(|| (None, "shut down".to_owned())),
            true => self.is_complete().then(|| (None, "nothing is wrong".to_owned())),
            false => Some((self.diagnosis.worst(), words)),
        }
    }

    /// What `info` says, at a width. The first sentence leads to the first problem.
    pub(super) fn overview(&self, width: usize) -> Vec<Line> {
        let mut lines = self.overview.lines(Some(width));
        if !self.diagnosis.problems.is_empty() {
            let is_gap = |line: &Line| line.pieces.iter().all(|(_, text)| text.is_empty());
            let end = lines.iter().position(is_gap).unwrap_or(0);
            lines.iter_mut().take(end).for_each(|line| line.leads_to = Some("#0".to_owned()));
        }
        let mut more = Page::default();
        let words = match self.diagnosis.situation {
            _ if self.was_healthy => "Press L to see the last healthy state.",
            Situation::Stopped { .. } if !self.has_problems() && !self.diagnosis.is_unknown => {
                "Press L to see the cluster before the shutdown."
            }
            _ => "",
        };
        if !words.is_empty() {
            more.line("", None);
            more.line(words, Tone::Quiet);
        }
        lines.extend(more.lines(Some(width)));
        lines
    }

    /// All problems: what follows from each, and what to do first. Each leads to its own page.
    pub(super) fn problems(&self) -> Page {
        let mut page = Page::default();
        if self.diagnosis.problems.is_empty() {
            page.line(if self.is_complete() { "Nothing is wrong." } else { "No damage was found." }, None);
        }
        for (n, cause) in self.diagnosis.problems.iter().enumerate() {
            page.gap();
            let mut one = Page::default();
            one.cause(cause, None);
            page.append_linked(one, &format!("#{n}"));
        }
        page
    }

    /// One problem: what it means, what to do, and the objects that it is about.
    pub(super) fn problem(&self, n: usize) -> Page {
        let mut page = Page::default();
        let Some(cause @ Cause { problem, .. }) = self.diagnosis.problems.get(n) else {
            page.line("This problem does not exist at this point in time.", None);
            return page;
        };
        page.cause(cause, None);
        if let Some(rule) = rule(problem.code) {
            page.gap();
            page.line(rule.meaning, None);
        }
        let shown: Vec<String> = about(cause).into_iter().filter_map(|row| row.leads_to).collect();
        let others =
            problem.evidence.iter().flat_map(|evidence| &evidence.objects).filter(|o| !shown.contains(&o.path));
        page.gap();
        page.rows(others.map(|o| Row::new(&o.object, &o.what).leading_to(&o.path)).collect());
        if let Some(test) = test_for(problem.code) {
            page.gap();
            page.rows(vec![Row::new("all of them", "as a table").leading_to(format!("?{test}"))]);
        }
        page
    }

    /// Whether the cluster was shut down, in which case offline partitions are expected.
    pub(super) fn is_stopped(&self) -> bool {
        matches!(self.diagnosis.situation, Situation::Stopped { .. })
    }

    /// The code of a problem, for the breadcrumb.
    pub(super) fn code(&self, n: usize) -> &'static str {
        self.diagnosis.problems.get(n).map_or("problem", |cause| cause.problem.code.as_str())
    }
}

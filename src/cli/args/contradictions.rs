//! Puts what contradicts an answer into that answer: into its first lines and its exit status.

use super::global::GlobalArgs;
use crate::base::caveat::{Caveat, CaveatCode};
use crate::history::{Contradiction, Gap, HistoryBounds};
use crate::image::State;
use crate::log::{Log, Moment};
use crate::model::Kind;
use crate::render::formats::caveats::{Caveats, Damage};
use std::path::PathBuf;
use std::sync::atomic::Ordering;

/// What could make an answer about one state wrong.
#[derive(Debug)]
pub(crate) struct StateCaveats {
    /// The gap that `--at` is in.
    gap: Option<Gap>,
    pub(crate) contradictions: Vec<Contradiction>,
    damage: Vec<Damage>,
    pub(crate) others: Vec<Caveat>,
}

impl StateCaveats {
    pub(crate) fn as_caveats(&self) -> Caveats<'_> {
        Caveats {
            gaps: self.gap.as_slice(),
            contradictions: &self.contradictions,
            damage: &self.damage,
            others: &self.others,
        }
    }
}

impl GlobalArgs {
    /// Finds the caveats of an answer that shows the selected kinds of objects of `state`, and
    /// warns of the contradictions among them.
    pub(crate) fn check_state(
        &self,
        paths: &[PathBuf],
        state: &State,
        selects: &dyn Fn(Kind) -> bool,
    ) -> StateCaveats {
        let caveats = self.find_caveats(paths, state, selects);
        self.warn_of_contradictions(&caveats.contradictions);
        if let Some(gap) = &caveats.gap {
            self.queue_note(gap.to_string());
        }
        caveats
    }

    /// The same without a warning about contradictions, or their effect on the exit status.
    pub(crate) fn find_caveats(
        &self,
        paths: &[PathBuf],
        state: &State,
        selects: &dyn Fn(Kind) -> bool,
    ) -> StateCaveats {
        let log = state.image().log();
        let period = HistoryBounds::of_state(self.at);
        StateCaveats {
            gap: Gap::at_moment(log, self.at),
            contradictions: self.find_contradictions(paths, log, period, selects),
            damage: Damage::of_state(state),
            others: self.input_caveats(paths),
        }
    }

    /// Notes that the files do not cover the moment of `--at`, for which `log` was opened.
    pub(crate) fn note_gap_at_moment(&self, log: &Log) -> Option<Gap> {
        let gap = Gap::at_moment(log, self.at)?;
        self.queue_note(gap.to_string());
        Some(gap)
    }

    /// The contradictions that could change an answer about `period` that shows the selected
    /// kinds of objects. `log` must have been opened from `paths` for this period.
    pub(crate) fn find_contradictions(
        &self,
        paths: &[PathBuf],
        log: &Log,
        period: HistoryBounds,
        selects: &dyn Fn(Kind) -> bool,
    ) -> Vec<Contradiction> {
        self.note_unread_files(paths);
        let is_about_past = period != HistoryBounds::of_state(None);
        let mut found = self.catalog(paths).contradictions(log, is_about_past);

        if [period.from, period.to].iter().any(|bound| matches!(bound, Some(Moment::Time(_)))) {
            for step in Contradiction::find_clock_steps(log) {
                if !found.iter().any(|known| known.is_same_as(&step)) {
                    found.push(step);
                }
            }
        }
        found.retain(|contradiction| contradiction.affects(period, selects));
        found
    }

    /// What was left out or assumed in reading `paths`. The log must have been opened.
    pub(crate) fn input_caveats(&self, paths: &[PathBuf]) -> Vec<Caveat> {
        let mut caveats = self.find_unread_files(paths);
        for summary in self.catalog(paths).describe_left_out() {
            caveats.push(Caveat::remark(CaveatCode::NotRead, summary));
        }
        caveats.extend(self.notes.caveats());
        caveats
    }

    /// A file that was not read could contradict anything, so no check passes beside one.
    fn find_unread_files(&self, paths: &[PathBuf]) -> Vec<Caveat> {
        let mut caveats = Vec::new();
        for archive in self.catalog(paths).describe_unread_files() {
            let summary = format!("not read: {archive}");
            caveats.push(Caveat {
                code: CaveatCode::NotRead,
                summary,
                is_doubt: self.exits_with_verdict,
            });
        }
        caveats
    }

    fn note_unread_files(&self, paths: &[PathBuf]) {
        for caveat in self.find_unread_files(paths) {
            self.is_answer_in_doubt.fetch_or(caveat.is_doubt, Ordering::Relaxed);
            self.queue_note(caveat.summary);
        }
    }

    /// Makes text output begin with these contradictions, and the command exit with 2.
    pub(crate) fn warn_of_contradictions(&self, contradictions: &[Contradiction]) {
        for contradiction in contradictions {
            self.warnings.push_unique(contradiction.to_string());
            self.is_answer_in_doubt.store(true, Ordering::Relaxed);
        }
    }
}

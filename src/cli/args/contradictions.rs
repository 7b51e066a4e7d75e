//! Puts what contradicts an answer into that answer: into its first lines and its exit status.

use crate::answers::input::{self, InputDoubts, InputRemark};
use crate::base::caveat::Caveat;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::CommandKind;
use crate::history::{Contradiction, Gap, HistoryBounds};
use crate::image::State;
use crate::log::Log;
use crate::model::Kind;
use crate::render::formats::caveats::{Caveats, Damage};
use std::path::PathBuf;

/// What could make an answer about one state wrong.
#[derive(Debug)]
#[must_use]
pub(crate) struct StateCaveats {
    /// The gap that `--at` is in.
    gap: Option<Gap>,
    pub(crate) doubts: InputDoubts,
    damage: Vec<Damage>,
    pub(crate) others: Vec<Caveat>,
}

impl StateCaveats {
    pub(crate) fn as_caveats(&self) -> Caveats<'_> {
        Caveats {
            gaps: self.gap.as_slice(),
            contradictions: &self.doubts.contradictions,
            damage: &self.damage,
            others: &self.others,
        }
    }
}

impl Context {
    /// Finds the caveats of an answer that shows the selected kinds of objects of `state`, and
    /// warns of the contradictions among them.
    pub(crate) fn check_state(
        &self,
        paths: &[PathBuf],
        state: &State,
        selects: &dyn Fn(Kind) -> bool,
        input: &InputRequest,
    ) -> StateCaveats {
        let caveats = self.find_caveats(paths, state, selects, input);
        self.warn_of_contradictions(&caveats.doubts.contradictions);
        if let Some(gap) = &caveats.gap {
            self.queue_note(gap.to_string());
        }
        caveats
    }

    /// The same without a warning about contradictions.
    pub(crate) fn find_caveats(
        &self,
        paths: &[PathBuf],
        state: &State,
        selects: &dyn Fn(Kind) -> bool,
        input: &InputRequest,
    ) -> StateCaveats {
        let log = state.image().log();
        let period = HistoryBounds::of_state(input.at);
        StateCaveats {
            gap: Gap::at_moment(log, input.at),
            doubts: self.find_doubts(paths, log, period, selects, input),
            damage: Damage::of_state(state),
            others: self.input_caveats(paths, input),
        }
    }

    /// Finds what could change an answer about `period` that shows the selected kinds of objects.
    /// `log` must have been opened from `paths` for this period.
    pub(crate) fn find_doubts(
        &self,
        paths: &[PathBuf],
        log: &Log,
        period: HistoryBounds,
        selects: &dyn Fn(Kind) -> bool,
        input: &InputRequest,
    ) -> InputDoubts {
        let unread = self.find_unread_files(paths, input);
        self.note_caveats(&unread);

        let is_about_past = period != HistoryBounds::of_state(None);
        let catalog = self.catalog(paths, input);
        let found = catalog.contradictions(log, is_about_past);
        if selects(Kind::Config)
            && let Some(summary) = catalog.describe_leftover_configs(log)
        {
            self.queue_remark(InputRemark::LeftoverConfigs(&summary));
        }

        InputDoubts::new(found, &unread, log, period, selects)
    }

    /// What was left out or assumed in reading `paths`. The log must have been opened.
    pub(crate) fn input_caveats(&self, paths: &[PathBuf], input: &InputRequest) -> Vec<Caveat> {
        let mut caveats = self.find_unread_files(paths, input);
        caveats.extend(input::of_left_out_copies(&self.catalog(paths, input)));
        caveats.extend(self.notes.caveats());
        caveats
    }

    pub(crate) fn find_unread_files(&self, paths: &[PathBuf], input: &InputRequest) -> Vec<Caveat> {
        let is_verdict = self.command_kind == CommandKind::Verdict;
        input::of_unread_files(&self.catalog(paths, input), is_verdict)
    }

    /// Makes text output begin with these contradictions.
    pub(crate) fn warn_of_contradictions(&self, contradictions: &[Contradiction]) {
        for contradiction in contradictions {
            self.warnings.push_unique(contradiction.to_string());
        }
    }
}

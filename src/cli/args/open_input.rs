//! Opens PATH for commands that need a single state, as the global flags say.

use super::contradictions::StateCaveats;
use super::global::GlobalArgs;
use crate::base::caveat::CaveatCode;
use crate::base::error::Result;
use crate::base::problem::Defects;
use crate::evidence::LogOpener;
use crate::evidence::series::Catalog;
use crate::image::{Needs, State};
use crate::log::writer::segment_name;
use crate::log::{BaseSnapshot, Log};
use crate::model::Kind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

impl GlobalArgs {
    /// Reads the state, and queues a warning if it is incomplete or other files contradict it.
    pub(crate) fn read_state(&self, path: &Path) -> Result<State> {
        Ok(self.read_state_for(path, &|_| true)?.0)
    }

    /// Like [`Self::read_state`], for an answer that shows only the selected kinds of objects.
    pub(crate) fn read_state_for(
        &self,
        path: &Path,
        selects: &dyn Fn(Kind) -> bool,
    ) -> Result<(State, StateCaveats)> {
        let state = self.read_unchecked_state(path)?;
        self.warnings.warn_if_damaged(&state);
        let caveats = self.check_state(&[path.to_owned()], &state, selects);
        Ok((state, caveats))
    }

    /// For commands that call [`Self::find_contradictions`] themselves.
    pub(crate) fn read_unchecked_state(&self, path: &Path) -> Result<State> {
        let state = State::read(self.open_log(path)?);
        self.warnings.warn_if_incomplete(&state);
        self.note_later_segment(state.image().log());
        Ok(state)
    }

    /// A segment by itself gives the state at its end, which may be long ago.
    fn note_later_segment(&self, log: &Log) {
        let Some((last, end)) = log.segments().last().zip(log.segments_end()) else { return };
        let next = last.path.with_file_name(segment_name(end));
        if log.dir().is_none() && *next != *last.path && log.storage().is_file(&next) {
            self.queue_remark(
                CaveatCode::MissingRecords,
                format!(
                    "the log continues after offset {}; for the latest state, pass the directory",
                    end.plus(-1)
                ),
            );
        }
    }

    /// The same flags, for code that asks `Image::unknowns` before it shows a value. Without them,
    /// a state that is only partly known is an error.
    pub(crate) fn accepting_unknowns(&self) -> Self {
        self.needing(Needs::Nothing)
    }

    /// The same flags, for a question that reads only a part of the state.
    pub(crate) fn needing(&self, needs: Needs) -> Self {
        let mut global = self.clone();
        global.needs = needs;
        global
    }

    /// Opens a log.
    pub(crate) fn open_log(&self, path: &Path) -> Result<Arc<Log>> {
        self.open_log_with_base(path, BaseSnapshot::Newest)
    }

    pub(crate) fn opener(&self) -> LogOpener<'_> {
        LogOpener {
            options: self.log_options(),
            needs: self.needs,
            several_inputs: &self.several_inputs,
            always_names_copy: self.shows_positions,
            cache: &self.copies,
            notes: &self.notes,
        }
    }

    /// The copies in some paths, which are searched once.
    pub(crate) fn catalog(&self, paths: &[PathBuf]) -> Arc<Catalog> {
        self.opener().catalog(paths)
    }

    /// The same flags, for logs that reach into the older copies in these paths.
    pub(crate) fn with_series(&self, paths: &[PathBuf]) -> Self {
        let mut global = self.clone();
        global.series = Some(self.catalog(paths));
        global
    }

    /// Opens a log from the given snapshot on.
    pub(crate) fn open_log_with_base(&self, path: &Path, base: BaseSnapshot) -> Result<Arc<Log>> {
        let log = self.opener().open(path, base)?;
        if self.reveal && log.is_masked() {
            let note = "there is nothing to reveal: these files are from a masked bundle";
            self.queue_note(note.to_owned());
        }
        Ok(log)
    }

    /// The defects of a state, and those of the newest snapshot if `log` was opened from an earlier
    /// one.
    pub(crate) fn defects_with_newest_snapshot(&self, log: &Log, state: &State) -> Result<Defects> {
        let mut defects = state.defects().clone();
        if log.has_other_snapshots() {
            defects.extend(self.open_log(log.path())?.defects().clone().without(state.defects()));
        }
        Ok(defects)
    }
}

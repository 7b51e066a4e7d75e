//! Opens PATH for commands that need a single state, as the flags and the request say.

use super::contradictions::StateCaveats;
use crate::answers::doubts::notes;
use crate::answers::input::InputRemark;
use crate::base::error::Result;
use crate::base::problem::Defects;
use crate::cli::context::{Context, InputRequest};
use crate::cli::output::progress::ReadingBar;
use crate::evidence::LogOpener;
use crate::evidence::series::Catalog;
use crate::image::State;
use crate::log::writer::segment_name;
use crate::log::{BaseSnapshot, InternalOptions, Log, LogOptions, ReadDepth, SystemProbe};
use crate::source::Storage;
use std::path::{Path, PathBuf};
use std::sync::Arc;

impl Context {
    /// Reads the state, and queues a warning if it is incomplete or other files contradict it.
    pub(crate) fn read_state(
        &self,
        path: &Path,
        input: &InputRequest,
    ) -> Result<(State, StateCaveats)> {
        let state = self.read_unchecked_state(path, input)?;
        self.warnings.warn_if_damaged(&state);
        let caveats = self.check_state(&[path.to_owned()], &state, &|_| true, input);
        Ok((state, caveats))
    }

    /// For commands that call [`Self::find_doubts`] themselves.
    pub(crate) fn read_unchecked_state(&self, path: &Path, input: &InputRequest) -> Result<State> {
        let state =
            self.kept_state(path, input, || Ok(State::read(self.open_log(path, input)?)))?;
        self.warnings.warn_if_incomplete(&state);
        self.note_later_segment(state.image().log());
        Ok(state)
    }

    /// A segment by itself gives the state at its end, which may be long ago.
    fn note_later_segment(&self, log: &Log) {
        let Some((last, end)) = log.segments().last().zip(log.segments_end()) else { return };
        let next = last.path.with_file_name(segment_name(end));
        if log.dir().is_none() && *next != *last.path && log.storage().is_file(&next) {
            self.queue_remark(InputRemark::LogContinuesAfter(end.plus(-1)));
        }
    }

    /// Opens a log.
    pub(crate) fn open_log(&self, path: &Path, input: &InputRequest) -> Result<Arc<Log>> {
        self.open_log_with_base(path, BaseSnapshot::Newest, input)
    }

    /// Opens a log from the given snapshot on.
    pub(crate) fn open_log_with_base(
        &self,
        path: &Path,
        base: BaseSnapshot,
        input: &InputRequest,
    ) -> Result<Arc<Log>> {
        let log = self.opener(input).open(path, base)?;
        if self.flags.reveal && log.is_masked() {
            self.queue_note(notes::NOTHING_TO_REVEAL.to_owned());
        }
        Ok(log)
    }

    /// The defects of a state, and those of the newest snapshot if `log` was opened from an earlier
    /// one.
    pub(crate) fn defects_with_newest_snapshot(
        &self,
        log: &Log,
        state: &State,
        input: &InputRequest,
    ) -> Result<Defects> {
        let mut defects = state.defects().clone();
        if log.has_other_snapshots() {
            let newest = self.open_log(log.path(), input)?;
            defects.extend(newest.defects().clone().without(state.defects()));
        }
        Ok(defects)
    }

    /// The copies in some paths, which are searched once.
    pub(crate) fn catalog(&self, paths: &[PathBuf], input: &InputRequest) -> Arc<Catalog> {
        self.opener(input).catalog(paths)
    }

    /// Resolves a path to the disk or an archive.
    pub(crate) fn open_storage(&self, path: &Path) -> Result<Storage> {
        self.log_options(&InputRequest::default()).open_storage(path)
    }

    pub(crate) fn opener(&self, input: &InputRequest) -> LogOpener<'_> {
        LogOpener {
            options: self.log_options(input),
            needs: input.needs,
            several_inputs: if input.own_file_groups.is_some() {
                &[]
            } else {
                &self.several_inputs
            },
            always_names_copy: input.shows_positions,
            cache: &self.copies,
            notes: &self.notes,
        }
    }

    pub(crate) fn log_options(&self, input: &InputRequest) -> LogOptions {
        let flags = &self.flags;
        let partition_depth =
            if flags.deep { ReadDepth::EveryBatch } else { ReadDepth::SegmentEnds };
        let internal = InternalOptions {
            reading: self.reading.clone(),
            file_groups: Arc::clone(input.own_file_groups.as_ref().unwrap_or(&self.file_groups)),
            live_probe: Some(Arc::new(SystemProbe)),
            assumed_configs: Arc::clone(&self.assumed_configs),
            series: input.series.clone(),
            period: input.period,
            copy_progress: Some(Arc::new(ReadingBar::new("copies"))),
            partition_depth,
            partition_progress: Some(Arc::new(ReadingBar::new("partitions"))),
            ..InternalOptions::default()
        };

        let defaults = LogOptions::default();
        LogOptions {
            mmap: !flags.no_mmap,
            archives: self.archives.clone(),
            max_batch_bytes: flags.max_batch,
            max_unpacked_bytes: flags.max_unpacked,
            base_decompression_budget: if flags.max_batch > defaults.max_batch_bytes {
                flags.max_batch.saturating_mul(8)
            } else {
                defaults.base_decompression_budget
            },
            at: input.at,
            trust: flags.trust(),
            needs_state: !input.needs_no_state,
            schemas: self.schemas.clone(),
            accepts_newer_record_versions: flags.assume_compatible,
            internal,
            ..defaults
        }
    }
}

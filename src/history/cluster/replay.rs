//! The ways to replay a history, and what the reading keeps of them for the next question.

use super::{ClusterHistory, HistoryOptions};
use crate::base::ids::Offset;
use crate::history::{Coverage, HistoryRecorder};
use crate::image::{Progress, ReplayPass, State, rewind};
use crate::log::reading::{Part, RecordsKey};
use crate::log::{AssumedConfigs, Log};
use std::sync::Arc;

impl ClusterHistory {
    /// Replays `log`. Pass it through [`rewind::longest_log`] for the longest history.
    /// Returns `None` if canceled.
    pub fn replay(
        log: &Arc<Log>,
        options: &HistoryOptions,
        progress: &dyn Progress,
    ) -> Option<Self> {
        Some(record(log, options, progress)?.1.finish())
    }

    /// Like [`Self::replay`], with the state at the end. A reading that keeps moments answers the
    /// same question again without a replay.
    pub(crate) fn replay_with_state(
        log: &Arc<Log>,
        options: &HistoryOptions,
        progress: &dyn Progress,
    ) -> Option<(State, Arc<Self>)> {
        let replay = || {
            let (state, recorder) = record(log, options, progress)?;
            Some((state, Arc::new(recorder.finish())))
        };
        let Some(key) = HistoryKey::new(log, options) else { return replay() };

        let kept = log.reading().get_or_build(key, || {
            let (state, history) = replay()?;
            Some(KeptHistory { state: state.with_log(Log::placeholder()), history })
        })?;
        Some((kept.state.clone().with_log(Arc::clone(log)), Arc::clone(&kept.history)))
    }

    /// Replays the longest history that the files of `log` have, up to where `log` ends. Returns
    /// `None` if canceled.
    pub(crate) fn replay_from_earliest(
        log: &Arc<Log>,
        options: &HistoryOptions,
        progress: &dyn Progress,
    ) -> Option<Self> {
        let log = Self::longest_log(log);
        if log.segments().is_empty() {
            Some(Self { coverage: Coverage::of_log(&log), ..Self::default() })
        } else {
            Self::replay(&log, options, progress)
        }
    }

    /// The files of `log` from as far back as they reach, up to where `log` ends.
    pub(crate) fn longest_log(log: &Arc<Log>) -> Arc<Log> {
        // A running node may have written more since `log` was opened.
        let until = log.cutoff_offset().or(log.end_offset().map(|end| end.plus(-1)));
        rewind::longest_log(log, until)
    }
}

fn record(
    log: &Arc<Log>,
    options: &HistoryOptions,
    progress: &dyn Progress,
) -> Option<(State, HistoryRecorder)> {
    let recorder = HistoryRecorder::new(log, options.clone());
    let pass = ReplayPass::read_from_checkpoint(log, recorder, log.batch_count(), progress)?;
    Some(pass.finish_with_observer())
}

pub(in crate::history) struct KeptHistory {
    state: State,
    history: Arc<ClusterHistory>,
}

impl Part for KeptHistory {
    type Key = HistoryKey;
}

#[derive(PartialEq)]
pub(in crate::history) struct HistoryKey {
    records: RecordsKey,
    cutoff: Option<Offset>,
    settings: RecorderSettings,
}

impl HistoryKey {
    /// `None` if the history is not to be kept. One without segments takes no replay.
    fn new(log: &Log, options: &HistoryOptions) -> Option<Self> {
        if !log.reading().keeps_moments() || log.segments().is_empty() {
            return None;
        }
        Some(Self {
            records: log.records_key()?,
            cutoff: log.cutoff_offset(),
            settings: RecorderSettings::new(log, options.clone()),
        })
    }
}

/// What a history depends on, apart from the records.
#[derive(PartialEq)]
pub(crate) struct RecorderSettings {
    options: HistoryOptions,
    assumptions: Option<Assumptions>,
    has_partition_data: bool,
}

impl RecorderSettings {
    pub(in crate::history) fn new(log: &Log, options: HistoryOptions) -> Self {
        let internal = &log.options().internal;
        let assumed = &internal.assumed_configs;
        Self {
            options,
            assumptions: (!assumed.is_empty()).then(|| Assumptions(Arc::clone(assumed))),
            has_partition_data: internal.partition_data.is_some(),
        }
    }
}

/// A replay notes in them which ones it has used, so equal values are not enough.
struct Assumptions(Arc<AssumedConfigs>);

impl PartialEq for Assumptions {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

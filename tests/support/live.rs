//! Helpers that follow a log without observing individual changes.

use kraftlens::internal::base::error::Result;
use kraftlens::internal::image::{LiveState, LiveUpdate, NoObserver};
use kraftlens::internal::log::LogOptions;
use std::path::Path;

/// Opens a log to follow it, and reads its state.
pub(crate) fn open_live(path: &Path) -> Result<LiveState> {
    let mut live = LiveState::new(path, LogOptions::default())?;
    live.apply_new_records(NoObserver);
    Ok(live)
}

/// Polls for new records and applies them. Returns `None` if nothing changed.
pub(crate) fn poll_and_apply(live: &mut LiveState) -> Result<Option<LiveUpdate>> {
    let update = live.poll()?;
    if update.is_some() {
        live.apply_new_records(NoObserver);
    }
    Ok(update)
}

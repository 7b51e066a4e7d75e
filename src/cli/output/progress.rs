//! A bar on stderr while a terminal waits.

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::cell::{Cell, RefCell};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// How long a terminal waits before the bar shows.
const DELAY: Duration = Duration::from_millis(500);

/// Shows how far a long run has come. Nothing shows when stderr is not a terminal.
pub(crate) struct DelayedBar {
    started: Instant,
    bar: Option<ProgressBar>,
    message: &'static str,
}

impl DelayedBar {
    pub(crate) fn new(message: &'static str) -> Self {
        Self { started: Instant::now(), bar: None, message }
    }

    /// Reports progress in bytes.
    pub(crate) fn update(&mut self, done: u64, total: u64) {
        if self.bar.is_none() && self.started.elapsed() >= DELAY {
            let bar = ProgressBar::with_draw_target(Some(total), ProgressDrawTarget::stderr_with_hz(10));
            let style = "{msg} {wide_bar} {bytes} of {total_bytes}, {eta} left";
            bar.set_style(ProgressStyle::with_template(style).unwrap_or_else(|_| ProgressStyle::default_bar()));
            bar.set_message(self.message);
            self.bar = Some(bar);
        }
        if let Some(bar) = &self.bar {
            bar.set_length(total);
            bar.set_position(done);
        }
    }
}

/// A bar that starts again for each pass over a log. It ends the pass once `stop` is set.
pub(crate) struct ReplayProgress<'a> {
    stop: &'a AtomicBool,
    bar: RefCell<DelayedBar>,
    /// Bytes done, and all bytes.
    bytes: Cell<(usize, usize)>,
}

impl<'a> ReplayProgress<'a> {
    pub(crate) fn new(message: &'static str, stop: &'a AtomicBool) -> Self {
        Self { stop, bar: DelayedBar::new(message).into(), bytes: Cell::default() }
    }
}

impl crate::image::Progress for ReplayProgress<'_> {
    fn set_total(&self, total: usize) {
        self.bytes.set((0, total));
    }

    fn advance(&self, more: usize) -> bool {
        self.bytes.update(|(done, total)| (done.saturating_add(more), total));
        let (done, total) = self.bytes.get();
        self.bar.borrow_mut().update(done as u64, total as u64);
        !self.stop.load(Ordering::Relaxed)
    }
}

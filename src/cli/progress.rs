//! A bar on stderr while a terminal waits.

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::cell::{Cell, RefCell};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// How long a terminal waits before the bar shows.
const PATIENCE: Duration = Duration::from_millis(500);

/// Shows how far a long run has come. Nothing shows when stderr is not a terminal.
pub(crate) struct Progress {
    began: Instant,
    bar: Option<ProgressBar>,
    words: &'static str,
}

impl Progress {
    pub(crate) fn new(words: &'static str) -> Self {
        Self { began: Instant::now(), bar: None, words }
    }

    /// Reports progress in bytes.
    pub(crate) fn at(&mut self, done: u64, of: u64) {
        if self.bar.is_none() && self.began.elapsed() >= PATIENCE {
            let bar = ProgressBar::with_draw_target(Some(of), ProgressDrawTarget::stderr_with_hz(10));
            let style = "{msg} {wide_bar} {bytes} of {total_bytes}, {eta} left";
            bar.set_style(ProgressStyle::with_template(style).unwrap_or_else(|_| ProgressStyle::default_bar()));
            bar.set_message(self.words);
            self.bar = Some(bar);
        }
        if let Some(bar) = &self.bar {
            bar.set_length(of);
            bar.set_position(done);
        }
    }
}

/// A bar that starts again for each pass over a log. It ends the pass once `stop` is set.
pub(crate) struct Passes<'a> {
    stop: &'a AtomicBool,
    bar: RefCell<Progress>,
    /// Bytes done, and all bytes.
    bytes: Cell<(usize, usize)>,
}

impl<'a> Passes<'a> {
    pub(crate) fn new(words: &'static str, stop: &'a AtomicBool) -> Self {
        Self { stop, bar: Progress::new(words).into(), bytes: Cell::default() }
    }
}

impl crate::image::Progress for Passes<'_> {
    fn expect(&self, all: usize) {
        self.bytes.set((0, all));
    }

    fn go_on(&self, more: usize) -> bool {
        self.bytes.update(|(done, all)| (done.saturating_add(more), all));
        let (done, all) = self.bytes.get();
        self.bar.borrow_mut().at(done as u64, all as u64);
        !self.stop.load(Ordering::Relaxed)
    }
}

//! A bar on stderr while a terminal waits.

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::cell::{Cell, OnceCell};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long a terminal waits before the bar shows.
const SHOW_BAR_AFTER: Duration = Duration::from_millis(500);

/// Shows the bytes of each pass over a log, if stderr is a terminal. It ends the pass once
/// `is_cancelled` is set.
pub(crate) struct TerminalProgress<'a> {
    message: &'static str,
    template: &'static str,
    is_cancelled: &'a AtomicBool,
    started: Instant,
    bar: OnceCell<ProgressBar>,
    /// Bytes done, and all bytes.
    done_and_total: Cell<(usize, usize)>,
}

impl<'a> TerminalProgress<'a> {
    pub(crate) fn new(message: &'static str, is_cancelled: &'a AtomicBool) -> Self {
        let template = "{msg} {wide_bar} {bytes} of {total_bytes}, {eta} left";
        Self {
            message,
            template,
            is_cancelled,
            started: Instant::now(),
            bar: OnceCell::new(),
            done_and_total: Cell::default(),
        }
    }

    /// Counts the rows of a table in place of bytes.
    pub(crate) fn for_table_rows(table: &'static str, is_cancelled: &'a AtomicBool) -> Self {
        Self {
            template: "writing {msg} {wide_bar} {human_pos} of {human_len} rows, {eta} left",
            ..Self::new(table, is_cancelled)
        }
    }
}

impl crate::image::Progress for TerminalProgress<'_> {
    fn set_total(&self, total: usize) {
        self.done_and_total.set((0, total));
    }

    fn advance(&self, more: usize) -> bool {
        self.done_and_total.update(|(done, total)| (done + more, total));
        if self.started.elapsed() >= SHOW_BAR_AFTER {
            let (done, total) = self.done_and_total.get();
            let bar = self.bar.get_or_init(|| {
                let style = ProgressStyle::with_template(self.template);
                let bar = ProgressBar::with_draw_target(
                    Some(total as u64),
                    ProgressDrawTarget::stderr_with_hz(10),
                );
                bar.with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
                    .with_message(self.message)
            });
            bar.set_length(total as u64);
            bar.set_position(done as u64);
        }
        !self.is_cancelled.load(Ordering::Relaxed)
    }
}

/// Shows on a terminal that work of unknown length is under way, until it is dropped.
pub(crate) fn start_spinner(message: &'static str) -> ProgressBar {
    let bar = ProgressBar::new_spinner().with_message(message);
    // indicatif panics if it cannot start the thread that turns the spinner.
    let has_spare_thread =
        || std::thread::Builder::new().spawn(|| ()).is_ok_and(|it| it.join().is_ok());
    if !bar.is_hidden() && has_spare_thread() {
        bar.enable_steady_tick(SHOW_BAR_AFTER / 4);
    }
    bar
}

/// Shows how much has been read, if stderr is a terminal and that takes a while.
#[derive(Debug)]
pub(crate) struct ReadingBar {
    /// What is counted, in the plural.
    unit: &'static str,
    bar: Mutex<Option<ProgressBar>>,
}

impl ReadingBar {
    pub(crate) fn new(unit: &'static str) -> Self {
        Self { unit, bar: Mutex::default() }
    }
}

impl crate::log::ReadProgress for ReadingBar {
    fn add_to_total(&self, count: u64) {
        let mut slot = self.bar.lock().unwrap_or_else(PoisonError::into_inner);
        let bar = slot.get_or_insert_with(|| {
            let template = "reading {wide_bar} {human_pos} of {human_len} {msg}, {eta} left";
            let style = ProgressStyle::with_template(template);
            let bar = ProgressBar::with_draw_target(Some(0), ProgressDrawTarget::hidden());
            bar.set_message(self.unit);
            bar.with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
        });
        bar.inc_length(count);
    }

    fn advance(&self) {
        let mut slot = self.bar.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(bar) = slot.as_ref() else { return };
        if bar.is_hidden() && bar.elapsed() >= SHOW_BAR_AFTER {
            bar.set_draw_target(ProgressDrawTarget::stderr_with_hz(10));
        }
        bar.inc(1);
        if Some(bar.position()) == bar.length() {
            bar.finish_and_clear();
            *slot = None;
        }
    }
}

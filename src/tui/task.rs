//! Work that may take longer than a frame runs in the background.
//!
//! A view starts a [`Task`] and polls it in `update`, so hidden views cost nothing. Dropping the
//! task cancels the work.

use crate::image::Progress;
use crate::source::heap::release_free_pages;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// A task that takes this long has probably freed many megabytes.
const LARGE_TASK: Duration = Duration::from_millis(50);
/// How soon a task that waits notices that it was canceled.
const CANCELLATION_CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// What tasks need from the event loop, whose events they do not know.
pub(crate) trait EventLoop: std::fmt::Debug + Send + Sync {
    /// Runs `work` on a new thread, and wakes the loop when it returns or panics.
    fn run_in_background(&self, work: Box<dyn FnOnce() + Send>);
}

/// Starts work.
#[derive(Clone, Debug)]
pub(crate) enum Executor {
    /// On a thread of its own; the event loop is notified when it is done.
    Background(Arc<dyn EventLoop>),
    /// Synchronously, for tests.
    Inline,
}

impl Executor {
    /// Starts work, which returns None when it notices that it was canceled.
    pub(super) fn spawn<T: Send + 'static>(
        &self,
        work: impl FnOnce(&TaskProgress) -> Option<T> + Send + 'static,
    ) -> Task<T> {
        let counters = Counters { is_inline: matches!(self, Self::Inline), ..Counters::default() };
        let task = Task { result: Arc::default(), progress: TaskProgress(Arc::new(counters)) };
        let slot = Arc::clone(&task.result);
        let progress = task.progress.clone();
        let run = move || {
            let started = Instant::now();
            let result = work(&progress);
            if let Ok(mut slot) = slot.lock() {
                *slot = result;
            }
            if started.elapsed() >= LARGE_TASK {
                release_free_pages();
            }
        };

        match self {
            Self::Background(event_loop) => event_loop.run_in_background(Box::new(run)),
            Self::Inline => run(),
        }
        task
    }
}

/// The progress and cancellation flag of a task.
#[derive(Clone, Debug, Default)]
pub(crate) struct TaskProgress(Arc<Counters>);

#[derive(Debug, Default)]
struct Counters {
    is_inline: bool,
    canceled: AtomicBool,
    total: AtomicUsize,
    done: AtomicUsize,
}

impl Progress for TaskProgress {
    fn set_total(&self, total: usize) {
        self.0.done.store(0, Ordering::Relaxed);
        self.0.total.store(total, Ordering::Relaxed);
    }

    fn advance(&self, amount: usize) -> bool {
        self.0.done.fetch_add(amount, Ordering::Relaxed);
        !self.0.canceled.load(Ordering::Relaxed)
    }
}

impl TaskProgress {
    /// Whether to return a partial result. Nothing is drawn while an inline task runs, so its result
    /// never depends on the clock.
    pub(super) fn is_time_slice_over(&self, began: Instant, slice: Duration) -> bool {
        !self.0.is_inline && began.elapsed() > slice
    }

    /// None if the task was canceled.
    pub(super) fn continue_unless_canceled(&self) -> Option<()> {
        self.advance(0).then_some(())
    }

    /// None if the task is canceled before then.
    pub(super) fn sleep_until(&self, end: Instant) -> Option<()> {
        while let Some(remaining) = end.checked_duration_since(Instant::now()) {
            self.continue_unless_canceled()?;
            std::thread::sleep(remaining.min(CANCELLATION_CHECK_INTERVAL));
        }
        self.continue_unless_canceled()
    }

    /// How much is done, in percent.
    pub(super) fn percent(&self) -> usize {
        let total = self.0.total.load(Ordering::Relaxed).max(1);
        let done = self.0.done.load(Ordering::Relaxed).min(total);
        (done as u128 * 100 / total as u128) as usize
    }
}

/// Reports the progress of work that goes on even if its task is canceled.
pub(crate) struct Uncancelable<'a>(pub(crate) &'a TaskProgress);

impl Progress for Uncancelable<'_> {
    fn set_total(&self, total: usize) {
        self.0.set_total(total);
    }

    fn advance(&self, amount: usize) -> bool {
        self.0.advance(amount);
        true
    }
}

/// A result that is being computed. Dropping it cancels the work.
pub(crate) struct Task<T> {
    result: Arc<Mutex<Option<T>>>,
    progress: TaskProgress,
}

impl<T> Task<T> {
    /// How much is done, in percent.
    pub(super) fn percent(&self) -> usize {
        self.progress.percent()
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.progress.0.canceled.store(true, Ordering::Relaxed);
    }
}

/// Takes the result of a finished task, and removes the task.
pub(super) fn take_if_finished<T>(task: &mut Option<Task<T>>) -> Option<T> {
    let result = task.as_ref()?.result.lock().ok()?.take()?;
    *task = None;
    Some(result)
}

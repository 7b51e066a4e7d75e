//! Work that may take longer than a frame runs in the background.
//!
//! A view starts a [`Task`] and polls it in `update`. Dropping the task cancels the work. Tasks of hidden views start
//! when first polled.

use super::Event;
use std::panic::AssertUnwindSafe;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Starts work.
#[derive(Clone, Debug)]
pub(crate) enum Executor {
    /// On a thread of its own; the event loop is notified when it is done.
    Background(Sender<Event>),
    /// Synchronously, for tests.
    Inline,
    /// When the answer is first looked for.
    Deferred(Box<Self>),
}

impl Executor {
    /// The same, but nothing begins before its answer is looked for.
    pub(super) fn deferred(&self) -> Self {
        match self {
            Self::Deferred(_) => self.clone(),
            now => Self::Deferred(Box::new(now.clone())),
        }
    }

    /// Sleeps between polls. Returns false if there is no event loop to poll for.
    pub(super) fn pause(&self, time: Duration) -> bool {
        match self {
            Self::Background(_) => {
                std::thread::sleep(time);
                true
            }
            Self::Inline => false,
            Self::Deferred(work) => work.pause(time),
        }
    }

    /// Starts work. It returns nothing when it saw that it was cancelled.
    pub(super) fn spawn<T: Send + 'static>(
        &self,
        work: impl FnOnce(&TaskProgress) -> Option<T> + Send + 'static,
    ) -> Task<T> {
        let mut task =
            Task { result: Arc::new(Mutex::new(None)), progress: TaskProgress::default(), deferred_job: None };
        let (result, progress) = (task.result.clone(), task.progress.clone());
        let run = move || {
            let done = work(&progress);
            if let Ok(mut result) = result.lock() {
                *result = done;
            }
        };
        match self {
            Self::Deferred(work) => task.deferred_job = Some(DeferredJob(*work.clone(), Box::new(run))),
            now => now.run(run),
        }
        task
    }

    fn run(&self, run: impl FnOnce() + Send + 'static) {
        match self {
            Self::Background(events) => {
                let events = events.clone();
                std::thread::spawn(move || {
                    let event = match std::panic::catch_unwind(AssertUnwindSafe(run)) {
                        Ok(()) => Event::TaskDone,
                        Err(_) => Event::Panicked,
                    };
                    // Nobody listens any more when the user has left.
                    let _ = events.send(event);
                });
            }
            Self::Inline => run(),
            Self::Deferred(work) => work.run(run),
        }
    }
}

/// Work that has not begun.
struct DeferredJob(Executor, Box<dyn FnOnce() + Send>);

impl std::fmt::Debug for DeferredJob {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Waiting").finish_non_exhaustive()
    }
}

/// The progress and cancellation flag of a task.
#[derive(Clone, Debug, Default)]
pub(crate) struct TaskProgress(Arc<Counters>);

#[derive(Debug, Default)]
struct Counters {
    cancelled: AtomicBool,
    total: AtomicUsize,
    done: AtomicUsize,
}

impl TaskProgress {
    /// Sets the total amount of work.
    pub(super) fn set_total(&self, total: usize) {
        self.0.done.store(0, Ordering::Relaxed);
        self.0.total.store(total, Ordering::Relaxed);
    }

    /// Reports progress. Returns false if the task was canceled.
    pub(super) fn advance(&self, amount: usize) -> bool {
        self.0.done.fetch_add(amount, Ordering::Relaxed);
        !self.0.cancelled.load(Ordering::Relaxed)
    }

    /// How much is done, in percent.
    pub(super) fn percent(&self) -> usize {
        let total = self.0.total.load(Ordering::Relaxed).max(1);
        let done = self.0.done.load(Ordering::Relaxed).min(total);
        done.saturating_mul(100).checked_div(total).unwrap_or(0)
    }
}

/// An answer that is being worked on. Dropping it cancels the work.
#[derive(Debug)]
pub(super) struct Task<T> {
    result: Arc<Mutex<Option<T>>>,
    progress: TaskProgress,
    deferred_job: Option<DeferredJob>,
}

impl<T> Task<T> {
    /// The answer, once, when it is there.
    pub(super) fn take(&mut self) -> Option<T> {
        if let Some(DeferredJob(work, run)) = self.deferred_job.take() {
            work.run(run);
        }
        self.result.lock().ok()?.take()
    }

    /// How much is done, in percent.
    pub(super) fn percent(&self) -> usize {
        self.progress.percent()
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.progress.0.cancelled.store(true, Ordering::Relaxed);
    }
}

/// The answer of a task that is done; the task is then gone.
pub(super) fn take_result<T>(task: &mut Option<Task<T>>) -> Option<T> {
    let result = task.as_mut()?.take()?;
    *task = None;
    Some(result)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::channel;

    #[test]
    fn tasks_notify_when_done_and_cancel_on_drop() {
        let (sender, events) = channel();
        let work = Executor::Background(sender);
        let mut task = Some(work.spawn(|progress| {
            progress.set_total(4);
            progress.advance(1).then_some(7)
        }));
        assert!(matches!(events.recv().unwrap(), Event::TaskDone));
        assert_eq!(task.as_ref().unwrap().percent(), 25);
        assert_eq!((take_result(&mut task), task.is_none()), (Some(7), true));

        let (go, started) = channel::<()>();
        let task = work.spawn(move |progress| {
            started.recv().ok();
            assert!(!progress.advance(1));
            None::<()>
        });
        drop(task);
        go.send(()).unwrap();
        assert!(matches!(events.recv().unwrap(), Event::TaskDone));

        let has_started = Arc::new(AtomicBool::new(false));
        let (flag, deferred) = (has_started.clone(), work.deferred());
        let mut task = Some(deferred.spawn(move |_| {
            flag.store(true, Ordering::Relaxed);
            Some(1)
        }));
        assert!(events.recv_timeout(Duration::from_millis(20)).is_err());
        assert!(!has_started.load(Ordering::Relaxed));
        take_result(&mut task);
        assert!(matches!(events.recv().unwrap(), Event::TaskDone));
        assert!(has_started.load(Ordering::Relaxed));

        let _task = work.spawn(|_| -> Option<()> { panic!("on purpose") });
        assert!(matches!(events.recv().unwrap(), Event::Panicked));
    }
}

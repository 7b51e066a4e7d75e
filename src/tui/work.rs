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
pub(super) enum Work {
    /// On a thread of its own; the event loop is notified when it is done.
    Background(Sender<Event>),
    /// Synchronously, for tests.
    Inline,
    /// When the answer is first looked for.
    Later(Box<Self>),
}

impl Work {
    /// The same, but nothing begins before its answer is looked for.
    pub(super) fn later(&self) -> Self {
        match self {
            Self::Later(_) => self.clone(),
            now => Self::Later(Box::new(now.clone())),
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
            Self::Later(work) => work.pause(time),
        }
    }

    /// Starts work. It returns nothing when it saw that it was cancelled.
    pub(super) fn start<T: Send + 'static>(&self, work: impl FnOnce(&Watch) -> Option<T> + Send + 'static) -> Task<T> {
        let mut task = Task { answer: Arc::new(Mutex::new(None)), watch: Watch::default(), waiting: None };
        let (answer, watch) = (task.answer.clone(), task.watch.clone());
        let run = move || {
            let done = work(&watch);
            if let Ok(mut answer) = answer.lock() {
                *answer = done;
            }
        };
        match self {
            Self::Later(work) => task.waiting = Some(Waiting(*work.clone(), Box::new(run))),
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
                        Ok(()) => Event::Worked,
                        Err(_) => Event::Panicked,
                    };
                    // Nobody listens any more when the user has left.
                    let _ = events.send(event);
                });
            }
            Self::Inline => run(),
            Self::Later(work) => work.run(run),
        }
    }
}

/// Work that has not begun.
struct Waiting(Work, Box<dyn FnOnce() + Send>);

impl std::fmt::Debug for Waiting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Waiting").finish_non_exhaustive()
    }
}

/// The progress and cancellation flag of a task.
#[derive(Clone, Debug, Default)]
pub(super) struct Watch(Arc<Progress>);

#[derive(Debug, Default)]
struct Progress {
    cancelled: AtomicBool,
    all: AtomicUsize,
    done: AtomicUsize,
}

impl Watch {
    /// Sets the total amount of work.
    pub(super) fn expect(&self, all: usize) {
        self.0.done.store(0, Ordering::Relaxed);
        self.0.all.store(all, Ordering::Relaxed);
    }

    /// Reports progress. Returns false if the task was canceled.
    pub(super) fn go_on(&self, more: usize) -> bool {
        self.0.done.fetch_add(more, Ordering::Relaxed);
        !self.0.cancelled.load(Ordering::Relaxed)
    }

    /// How much is done, in percent.
    pub(super) fn percent(&self) -> usize {
        let all = self.0.all.load(Ordering::Relaxed).max(1);
        let done = self.0.done.load(Ordering::Relaxed).min(all);
        done.saturating_mul(100).checked_div(all).unwrap_or(0)
    }
}

/// An answer that is being worked on. Dropping it cancels the work.
#[derive(Debug)]
pub(super) struct Task<T> {
    answer: Arc<Mutex<Option<T>>>,
    watch: Watch,
    waiting: Option<Waiting>,
}

impl<T> Task<T> {
    /// The answer, once, when it is there.
    pub(super) fn take(&mut self) -> Option<T> {
        if let Some(Waiting(work, run)) = self.waiting.take() {
            work.run(run);
        }
        self.answer.lock().ok()?.take()
    }

    /// How much is done, in percent.
    pub(super) fn percent(&self) -> usize {
        self.watch.percent()
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.watch.0.cancelled.store(true, Ordering::Relaxed);
    }
}

/// The answer of a task that is done; the task is then gone.
pub(super) fn take_result<T>(task: &mut Option<Task<T>>) -> Option<T> {
    let answer = task.as_mut()?.take()?;
    *task = None;
    Some(answer)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::channel;

    #[test]
    fn an_answer_comes_with_an_event_and_a_dropped_task_is_canceled() {
        let (sender, events) = channel();
        let work = Work::Background(sender);
        let mut task = Some(work.start(|watch| {
            watch.expect(4);
            watch.go_on(1).then_some(7)
        }));
        assert!(matches!(events.recv().unwrap(), Event::Worked));
        assert_eq!(task.as_ref().unwrap().percent(), 25);
        assert_eq!((take_result(&mut task), task.is_none()), (Some(7), true));

        let (go, gone) = channel::<()>();
        let task = work.start(move |watch| {
            gone.recv().ok();
            assert!(!watch.go_on(1));
            None::<()>
        });
        drop(task);
        go.send(()).unwrap();
        assert!(matches!(events.recv().unwrap(), Event::Worked));

        let begun = Arc::new(AtomicBool::new(false));
        let (begins, later) = (begun.clone(), work.later());
        let mut task = Some(later.start(move |_| {
            begins.store(true, Ordering::Relaxed);
            Some(1)
        }));
        assert!(events.recv_timeout(Duration::from_millis(20)).is_err());
        assert!(!begun.load(Ordering::Relaxed));
        take_result(&mut task);
        assert!(matches!(events.recv().unwrap(), Event::Worked));
        assert!(begun.load(Ordering::Relaxed));

        let _task = work.start(|_| -> Option<()> { panic!("on purpose") });
        assert!(matches!(events.recv().unwrap(), Event::Panicked));
    }
}

//! What the terminal and background threads send to the event loop.

use super::app::Action;
use super::data::context::LoadedState;
use super::keymap::Key;
use super::task::{EventLoop, Executor};
use crate::base::error::Error;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::mpsc::Sender;

#[derive(Debug)]
pub(crate) enum Event {
    Key(Key),
    Action(Action),
    Loaded(Result<Box<LoadedState>, Error>),
    /// A thread in the background panicked.
    Panicked,
    /// Text that came at once, not key by key.
    Paste(String),
    /// The process was asked to stop for a while.
    Suspend,
    /// The process was resumed.
    Resume,
    /// The process was asked to end by a signal, or else the terminal is gone.
    Terminate(Option<i32>),
}

impl EventLoop for Sender<Event> {
    fn run_in_background(&self, work: Box<dyn FnOnce() + Send>) {
        spawn_thread(self.clone(), move || {
            work();
            Event::Action(Action::TaskDone)
        });
    }
}

impl From<Sender<Event>> for Executor {
    fn from(events: Sender<Event>) -> Self {
        Self::Background(Arc::new(events))
    }
}

/// Runs `work` on a thread of its own, and sends the event that it returns, or reports its panic.
pub(super) fn spawn_thread(events: Sender<Event>, work: impl FnOnce() -> Event + Send + 'static) {
    let run: Box<dyn FnOnce() + Send> = Box::new(move || {
        // Nobody listens any more when the user has left.
        let _ = events
            .send(std::panic::catch_unwind(AssertUnwindSafe(work)).unwrap_or(Event::Panicked));
    });
    std::thread::spawn(run);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::image::Progress;
    use crate::tui::task::take_if_finished;
    use std::sync::mpsc::channel;

    #[test]
    fn tasks_notify_when_done_and_cancel_on_drop() {
        let (sender, events) = channel();
        let work = Executor::from(sender);
        let mut task = Some(work.spawn(|progress| {
            progress.set_total(4);
            progress.advance(1).then_some(7)
        }));
        assert!(matches!(events.recv().unwrap(), Event::Action(Action::TaskDone)));
        assert_eq!(task.as_ref().unwrap().percent(), 25);
        assert_eq!((take_if_finished(&mut task), task.is_none()), (Some(7), true));

        let (go, started) = channel::<()>();
        let task = work.spawn(move |progress| {
            started.recv().ok();
            assert!(!progress.advance(1));
            None::<()>
        });
        drop(task);
        go.send(()).unwrap();
        assert!(matches!(events.recv().unwrap(), Event::Action(Action::TaskDone)));

        let _task = work.spawn(|_| -> Option<()> { panic!("on purpose") });
        assert!(matches!(events.recv().unwrap(), Event::Panicked));
    }
}

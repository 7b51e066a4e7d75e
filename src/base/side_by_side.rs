//! Runs two independent parts of a command at the same time.

use std::panic::resume_unwind;
use std::thread;

/// Runs `other` on a thread of its own, or afterwards if none can be started. Unlike `rayon::join`,
/// this leaves the pool to the parallel loops of both.
pub(crate) fn side_by_side<A, B: Send>(
    here: impl FnOnce() -> A,
    other: impl Fn() -> B + Sync,
) -> (A, B) {
    thread::scope(|scope| {
        let started = thread::Builder::new().spawn_scoped(scope, &other);
        let first = here();
        match started {
            Ok(thread) => (first, thread.join().unwrap_or_else(|panic| resume_unwind(panic))),
            Err(_) => (first, other()),
        }
    })
}

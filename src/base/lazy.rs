//! Values that are computed on first use, possibly from inside a parallel loop.

use std::panic::resume_unwind;
use std::sync::OnceLock;

/// Like [`OnceLock::get_or_init`], for an `init` that runs parallel loops of its own.
///
/// While a rayon worker waits for such a loop, it runs other jobs of its pool. If one of those
/// needs the same value, the worker waits for itself forever. So on a worker, `init` gets a
/// separate pool, if threads can be started.
pub(crate) fn get_or_init_parallel<T: Send + Sync>(
    cell: &OnceLock<T>,
    init: impl Fn() -> T + Sync,
) -> &T {
    if let Some(value) = cell.get() {
        return value;
    }
    if rayon::current_thread_index().is_none() {
        return cell.get_or_init(init);
    }

    // A worker that called `install` itself would keep taking jobs from its own pool.
    let in_separate_pool = || {
        let pool = rayon::ThreadPoolBuilder::new().build().ok()?;
        Some(cell.get_or_init(|| pool.install(&init)))
    };
    let value = std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, in_separate_pool).ok()?;
        thread.join().unwrap_or_else(|panic| resume_unwind(panic))
    });
    value.unwrap_or_else(|| get_or_init_racing(cell, init))
}

/// Like [`get_or_init_parallel`], but needs no further thread. Nobody waits for another's `init`,
/// so all who ask at the same time run it, and the first result stays.
pub(crate) fn get_or_init_racing<T>(cell: &OnceLock<T>, init: impl FnOnce() -> T) -> &T {
    if let Some(value) = cell.get() {
        return value;
    }
    let value = init();
    cell.get_or_init(|| value)
}

#[cfg(test)]
mod tests {
    use super::get_or_init_parallel;
    use std::sync::OnceLock;
    use std::sync::atomic::{AtomicBool, Ordering};

    #[test]
    fn init_runs_no_job_of_the_loop_that_needs_it() {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap();
        let has_sibling_run = AtomicBool::new(false);
        let cell = OnceLock::new();
        pool.scope(|scope| {
            scope.spawn(|_| has_sibling_run.store(true, Ordering::SeqCst));
            get_or_init_parallel(&cell, || {
                rayon::yield_now();
                has_sibling_run.load(Ordering::SeqCst)
            });
        });
        assert_eq!(cell.get(), Some(&false));
    }
}

//! Starts the threads of the parallel loops. A pod may allow far fewer than the machine has cores,
//! and rayon would then panic.

use rayon::{ThreadBuilder, ThreadPoolBuilder};
use std::sync::mpsc::{self, Sender};
use std::thread::{self, JoinHandle};

/// Builds rayon's global pool from as many threads as can be started. That can be tried only once,
/// so the threads come first.
pub(super) fn start_pool() {
    let wanted = wanted_thread_count();
    let mut idle: Vec<IdleThread> = (0..wanted).map_while(|_| IdleThread::spawn()).collect();

    // Pipes, signals and the browser need threads too.
    if idle.len() < wanted {
        for thread in idle.split_off(idle.len() / 2) {
            thread.release();
        }
    }

    let mut builder = ThreadPoolBuilder::new().num_threads(idle.len().max(1));
    if idle.is_empty() {
        builder = builder.use_current_thread();
    }
    let builder = builder.spawn_handler(|worker| {
        let thread = idle.pop().ok_or(std::io::ErrorKind::WouldBlock)?;
        thread.sender.send(worker).map_err(|_| std::io::ErrorKind::BrokenPipe.into())
    });
    // This fails only if there is a pool already.
    drop(builder.build_global());
}

/// As rayon decides it.
fn wanted_thread_count() -> usize {
    let configured = std::env::var("RAYON_NUM_THREADS").ok().and_then(|text| text.parse().ok());
    match configured {
        Some(count @ 1..) => count,
        _ => thread::available_parallelism().map_or(1, usize::from),
    }
}

/// A thread that waits to become a worker.
struct IdleThread {
    sender: Sender<ThreadBuilder>,
    handle: JoinHandle<()>,
}

impl IdleThread {
    fn spawn() -> Option<Self> {
        let (sender, receiver) = mpsc::channel::<ThreadBuilder>();
        let handle = thread::Builder::new().spawn(move || {
            if let Ok(worker) = receiver.recv() {
                worker.run();
            }
        });
        Some(Self { sender, handle: handle.ok()? })
    }

    fn release(self) {
        drop(self.sender);
        drop(self.handle.join());
    }
}

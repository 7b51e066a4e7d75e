//! Handles SIGBUS (a mapped file was truncated) and SIGABRT (out of memory). Otherwise the process
//! would die without a message, and leave the terminal in raw mode. Also catches Ctrl-C for
//! commands that can stop in an orderly way.

use super::output::progress;
use crate::tui::{exit_by_signal, is_init_process};
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, mpsc};

/// A bit for each signal that belongs to the prompt, the pager or `--follow`, and so must not end
/// the process.
static SURVIVED_SIGNALS: AtomicU64 = AtomicU64::new(0);

/// Leaves Ctrl-C to a child process.
pub(super) fn survive_sigint() {
    SURVIVED_SIGNALS.fetch_or(1 << SIGINT, Ordering::Relaxed);
    drop(signal_hook::flag::register(SIGINT, Arc::default()));
}

/// From now on, SIGINT, SIGTERM and SIGHUP remove unfinished output files before they take effect.
pub(super) fn remove_partial_files_on_signal() -> std::io::Result<()> {
    static IS_INSTALLED: AtomicBool = AtomicBool::new(false);
    if IS_INSTALLED.swap(true, Ordering::Relaxed) {
        return Ok(());
    }

    // Without a thread, the signals must keep their default action.
    let (sender, receiver) = mpsc::channel::<Signals>();
    let thread = std::thread::Builder::new().spawn(move || {
        let Ok(mut signals) = receiver.recv() else { return };
        for signal in &mut signals {
            crate::export::remove_partial_files(|| {
                if SURVIVED_SIGNALS.load(Ordering::Relaxed) & (1 << signal) == 0 {
                    progress::erase_before_exit();
                    exit_by_signal(signal);
                }
            });
        }
    });
    if thread.is_ok() {
        let caught = [SIGINT, SIGTERM, SIGHUP].into_iter().filter(|signal| !is_ignored(*signal));
        drop(sender.send(Signals::new(caught)?));
    }
    Ok(())
}

/// Lets Ctrl-C and SIGTERM erase the progress line, and end the first process of a container.
/// Otherwise a debug container would delay the restart of Kafka's pod for all of its grace period.
pub(super) fn handle_ending_signals() {
    if is_init_process() || progress::may_be_shown() {
        // If this fails, the line stays, or the container is slower to stop.
        drop(remove_partial_files_on_signal());
    }
}

/// Whether the parent process has turned a signal off, as `nohup` does.
#[expect(unsafe_code, reason = "signal-hook cannot read a signal's action")]
fn is_ignored(signal: i32) -> bool {
    // SAFETY: zeros are a valid `sigaction`, and without a new action the call only reads.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        libc::sigaction(signal, std::ptr::null(), &raw mut action);
        action.sa_sigaction == libc::SIG_IGN
    }
}

/// Makes a signal set `flag`. If the flag is set already, the signal ends the process.
pub(super) fn set_flag_on_signal(signal: i32, flag: &Arc<AtomicBool>) -> std::io::Result<()> {
    SURVIVED_SIGNALS.fetch_or(1 << signal, Ordering::Relaxed);
    signal_hook::flag::register_conditional_shutdown(signal, 128 + signal, Arc::clone(flag))?;
    signal_hook::flag::register(signal, Arc::clone(flag)).map(drop)
}

const FILE_TRUNCATED_MESSAGE: &[u8] =
    b"error: a file was truncated while it was being read\nhelp: try again with --no-mmap, \
     or on a copy\n";

const NO_DESCRIPTORS_MESSAGE: &[u8] =
    b"error: too many open files, so the input could not be read\nhelp: raise the limit with \
     `ulimit -n`, and try again\n";

const NO_MEMORY_MESSAGE: &[u8] =
    b"error: out of memory, so the input could not be read\nhelp: raise the memory limit, or try \
     again on another machine\n";

const ABORTED_MESSAGE: &[u8] = b"error: aborted, probably out of memory\n";

/// Installs both handlers. SIGBUS exits with status 2, and so does a lack of descriptors or memory.
#[expect(unsafe_code, reason = "a signal handler cannot be installed otherwise")]
pub(super) fn install_crash_handlers() {
    use signal_hook::consts::{SIGABRT, SIGBUS};
    use signal_hook::low_level::register;
    // SAFETY: the handlers call dup(2), write(2), close(2), unlinkat(2), sigaction(2),
    // nanosleep(2), clock_gettime(2), _exit(2) and, when the browser runs, tcsetattr(3), which are
    // safe in a signal handler: no allocation, no return into the code whose bytes are gone. Before
    // tcsetattr crossterm takes a lock that is otherwise held only while the screen is taken or
    // given back. What may be lost is output that is still in the buffer.
    let installed = unsafe {
        [register(SIGBUS, exit_on_truncated_input), register(SIGABRT, restore_terminal_on_abort)]
    };
    // If this fails, only the message is lost.
    drop(installed);
    // A write beyond `ulimit -f` then fails with a message, instead of ending the process.
    drop(signal_hook::flag::register(signal_hook::consts::SIGXFSZ, Arc::default()));
    crate::source::set_exhaustion_handler(exit_on_exhaustion);
}

fn exit_on_truncated_input() {
    exit_with_error(FILE_TRUNCATED_MESSAGE);
}

fn exit_on_exhaustion(error: &std::io::Error) -> ! {
    match error.kind() {
        std::io::ErrorKind::QuotaExceeded => {
            let message = format!("error: {}\n", crate::base::text::Escaped(&error.to_string()));
            exit_with_error(message.as_bytes())
        }
        std::io::ErrorKind::OutOfMemory => exit_with_error(NO_MEMORY_MESSAGE),
        _ => exit_with_error(NO_DESCRIPTORS_MESSAGE),
    }
}

/// Ends the process from any thread or from a signal handler, and drops buffered output.
fn exit_with_error(message: &[u8]) -> ! {
    static IS_EXITING: AtomicBool = AtomicBool::new(false);
    if IS_EXITING.swap(true, Ordering::SeqCst) {
        // Another thread hit the same fault, and exits once it has restored the terminal.
        loop {
            std::thread::sleep(std::time::Duration::from_secs(1));
        }
    }
    park_threads_on_sigbus();
    crate::tui::restore_terminal_before_exit();
    crate::export::try_remove_partial_files();
    progress::erase_before_exit();
    write_stderr(message);
    signal_hook::low_level::exit(i32::from(super::exit_status::EXIT_ERROR))
}

/// Parks other threads that hit the same fault. Rust's own handler has restored the default action,
/// so a second fault would kill the process halfway through.
#[expect(unsafe_code, reason = "signal-hook has no way to take its place again")]
fn park_threads_on_sigbus() {
    extern "C" fn wait(_: libc::c_int) {
        loop {
            std::thread::sleep(std::time::Duration::from_secs(1));
        }
    }
    // SAFETY: zeros are a valid `sigaction`, and the handler does nothing but sleep.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = wait as *const () as libc::sighandler_t;
        libc::sigaction(libc::SIGBUS, &raw const action, std::ptr::null_mut());
    }
}

/// Anything printed before the abort vanishes with the alternate screen.
fn restore_terminal_on_abort() {
    crate::export::try_remove_partial_files();
    if crate::tui::restore_terminal_before_exit() {
        write_stderr(ABORTED_MESSAGE);
    }
    exit_by_signal(signal_hook::consts::SIGABRT);
}

/// Writes without the lock of stderr, which the interrupted code may hold.
fn write_stderr(message: &[u8]) {
    let _ = rustix::io::write(std::io::stderr(), message);
}

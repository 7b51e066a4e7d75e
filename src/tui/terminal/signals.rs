//! Signals: terminate, suspend and resume.
//!
//! The UI thread handles them between frames. If it does not respond in time, the terminal is
//! restored and the process exits anyway.

use crate::tui::event::Event;
use crate::tui::terminal;
use signal_hook::consts::{SIGCONT, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP};
use signal_hook::low_level::emulate_default_handler;
use std::io;
use std::sync::mpsc::Sender;
use std::time::Duration;

/// How long the screen's thread may take to leave.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// Sends an event for each signal, from now on.
pub(crate) fn spawn_listener(events: Sender<Event>) -> io::Result<()> {
    let mut signals =
        signal_hook::iterator::Signals::new([SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP, SIGCONT])?;
    std::thread::spawn(move || {
        for signal in signals.forever() {
            let event = match signal {
                SIGTSTP => Event::Suspend,
                SIGCONT => Event::Resume,
                signal => Event::Terminate(Some(signal)),
            };
            let terminates = matches!(event, Event::Terminate(_));
            let is_delivered = events.send(event).is_ok();
            if terminates {
                if is_delivered {
                    std::thread::sleep(EXIT_TIMEOUT);
                }
                terminal::restore_terminal_before_exit();
                exit_by_signal(signal);
            }
        }
    });
    Ok(())
}

/// Whether this is process 1, as in a container. The kernel drops every signal that such a process
/// does not handle, also one that it sends to itself.
pub(crate) fn is_init_process() -> bool {
    std::process::id() == 1
}

/// Ends the process as the default action of a terminating signal does. Where that is impossible,
/// it exits with the status that a shell would report. Safe in a signal handler.
pub(crate) fn exit_by_signal(signal: i32) -> ! {
    if !is_init_process() {
        let _ = emulate_default_handler(signal);
    }
    signal_hook::low_level::exit(128 + signal)
}

/// Suspends the process group, like Ctrl-Z, and returns when it is resumed. An orphaned group is
/// not suspended.
#[expect(unsafe_code, reason = "the default action of a signal cannot be had otherwise")]
pub(crate) fn suspend_process() {
    // SAFETY: all pointers are to locals of the type that is wanted, zeros are a valid `sigaction`,
    // and no code of ours runs as a handler. What was there before is put back.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        let mut previous: libc::sigaction = std::mem::zeroed();
        // Signal the others first, before this process stops.
        action.sa_sigaction = libc::SIG_IGN;
        if libc::sigaction(SIGTSTP, &raw const action, &raw mut previous) != 0 {
            return;
        }
        libc::kill(0, SIGTSTP);
        action.sa_sigaction = libc::SIG_DFL;
        libc::sigaction(SIGTSTP, &raw const action, std::ptr::null_mut());
        libc::raise(SIGTSTP);
        libc::sigaction(SIGTSTP, &raw const previous, std::ptr::null_mut());
    }
}

//! The terminal is restored however the browser exits or is suspended.

use super::session::{Session, signal};
use crate::cli::inputs::truncated_while_mapped::{EXPECTED_TERMS, truncate_files, write_large_log};

const SAMPLE: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";

#[test]
fn quitting_exits_with_0() {
    for key in ["q", "<C-c>"] {
        let mut session = Session::browse(SAMPLE);
        session.wait_for("1 Overview").wait_for_full_screen(true).press(key);
        assert_eq!(session.wait_for_exit(), Ok(0), "{key}");
    }
}

#[test]
fn signals_restore_terminal_and_terminate() {
    for (name, status) in [
        ("HUP", "Hangup"),
        ("INT", "Interrupt"),
        ("QUIT", "Quit"),
        ("TERM", "Terminated"),
        ("ABRT", "Aborted"),
    ] {
        let mut session = Session::browse(SAMPLE);
        session.wait_for("1 Overview").wait_for_full_screen(true);
        signal(name, session.pid());
        let signal_name = session.wait_for_exit().expect_err(name);
        assert!(signal_name.starts_with(status), "{name}: {signal_name}");
    }
}

/// A named pipe without a writer. Reading it blocks forever.
fn endless_pipe() -> (tempfile::TempDir, std::path::PathBuf) {
    let dir = tempfile::tempdir().unwrap();
    let pipe = dir.path().join("00000000000000000000.log");
    let made = std::process::Command::new("mkfifo").arg(&pipe).status();
    assert!(made.unwrap().success());
    (dir, pipe)
}

#[test]
fn quits_while_loading() {
    let (_dir, pipe) = endless_pipe();
    let mut session = Session::browse(&pipe);
    session.wait_for("reading").wait_for_full_screen(true).press("q");
    assert_eq!(session.wait_for_exit(), Ok(0));

    let mut session = Session::browse(&pipe);
    session.wait_for("reading").wait_for_full_screen(true);
    signal("TERM", session.pid());
    assert!(session.wait_for_exit().is_err());
}

/// Suspends the browser with Ctrl-Z, and with a SIGTSTP from another process.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn suspends_and_resumes() {
    let (_dir, pipe) = endless_pipe();
    for (path, expected) in [(SAMPLE, "1 Overview"), (pipe.to_str().unwrap(), "reading")] {
        for by_key in [true, false] {
            let mut session = Session::shell();
            session.line(&format!("kraftlens {path}"));
            session.wait_for(expected).wait_for_full_screen(true);
            if by_key {
                session.press("<C-z>");
            } else {
                signal("TSTP", session.foreground_pid());
            }
            // Until the shell reports the stop, keys would still go to the browser.
            session.wait_for_full_screen(false).wait_for("Stopped");
            session.line("echo $((6 * 7)) is the answer");
            session.wait_for("42 is the answer");
            session.line("fg").wait_for(expected).wait_for_full_screen(true);
            session.wait_for_absence("is the answer").press("q");
            session.wait_for_full_screen(false);
        }
    }
}

/// SIGSTOP cannot be handled, so the screen is only repaired when the process continues.
#[test]
fn resumes_after_sigstop() {
    let mut session = Session::shell();
    session.line(&format!("kraftlens {SAMPLE}"));
    session.wait_for("1 Overview").wait_for_full_screen(true);
    signal("STOP", session.foreground_pid());
    // The terminal is still in the browser's raw mode, so the line must end with a line feed.
    session.wait_for("Stopped").send(b"fg\n");
    session.wait_for_absence("Stopped").wait_for("1 Overview").press("q");
    session.wait_for_full_screen(false);
}

/// Truncates a mapped file while the browser shows it, then scrolls into the part that is gone.
#[test]
fn truncated_mapped_file_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    write_large_log(dir.path());
    let mut session = Session::browse(dir.path());
    session.wait_for("1 Overview").press("3").wait_for("Topics: 1/6,000");
    truncate_files(dir.path());
    session.press("G");
    assert_eq!(session.wait_for_exit(), Ok(2));
    session.wait_for(EXPECTED_TERMS[0]).wait_for(EXPECTED_TERMS[1]);
}

#[test]
fn no_mmap_survives_truncation() {
    let dir = tempfile::tempdir().unwrap();
    write_large_log(dir.path());
    let mut session = Session::browse_with(dir.path(), &["--no-mmap"]);
    session.wait_for("1 Overview").wait_for_full_screen(true);
    truncate_files(dir.path());
    session.press("3").wait_for("Topics: 1/6,000").press("Gq");
    assert_eq!(session.wait_for_exit(), Ok(0));
}

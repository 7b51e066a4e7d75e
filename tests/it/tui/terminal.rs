//! The terminal is the shell's again, however the browser ends or stops.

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
    for (name, status) in
        [("HUP", "Hangup"), ("INT", "Interrupt"), ("QUIT", "Quit"), ("TERM", "Terminated"), ("ABRT", "Aborted")]
    {
        let mut session = Session::browse(SAMPLE);
        session.wait_for("1 Overview").wait_for_full_screen(true);
        signal(name, session.pid());
        let ended = session.wait_for_exit().expect_err(name);
        assert!(ended.starts_with(status), "{name}: {ended}");
    }
}

/// A pipe that nobody writes to is read for ever.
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

/// Ctrl-Z, and somebody else who stops the job.
#[test]
fn suspends_and_resumes() {
    let (_dir, pipe) = endless_pipe();
    for (path, seen) in [(SAMPLE, "1 Overview"), (pipe.to_str().unwrap(), "reading")] {
        for by_key in [true, false] {
            let mut session = Session::shell();
            session.line(&format!("kraftlens {path}"));
            session.wait_for(seen).wait_for_full_screen(true);
            if by_key {
                session.press("<C-z>");
            } else {
                signal("TSTP", session.foreground_pid());
            }
            // Before that, keys are still the browser's.
            session.wait_for_full_screen(false).wait_for("Stopped");
            session.line("echo $((6 * 7)) is the answer");
            session.wait_for("42 is the answer");
            session.line("fg").wait_for(seen).wait_for_full_screen(true);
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
    // The terminal still has the browser's modes: a line ends with a line feed.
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
    session.wait_for("1 Overview").press("3").wait_for("Topics: 6,000");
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
    session.press("3").wait_for("Topics: 6,000").press("Gq");
    assert_eq!(session.wait_for_exit(), Ok(0));
}

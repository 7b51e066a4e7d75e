//! The terminal is the shell's again, however the browser ends or stops.

use super::session::{Session, signal};
use crate::cli::cut::{WORDS, cut, plant};

const SAMPLE: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";

#[test]
fn a_key_that_quits_is_a_success() {
    for key in ["q", "<C-c>"] {
        let mut session = Session::browse(SAMPLE);
        session.see("1 Overview").until_taken(true).press(key);
        assert_eq!(session.end(), Ok(0), "{key}");
    }
}

#[test]
fn a_signal_ends_it_as_others_with_the_terminal_as_it_was() {
    for (name, status) in
        [("HUP", "Hangup"), ("INT", "Interrupt"), ("QUIT", "Quit"), ("TERM", "Terminated"), ("ABRT", "Aborted")]
    {
        let mut session = Session::browse(SAMPLE);
        session.see("1 Overview").until_taken(true);
        signal(name, session.process());
        let ended = session.end().expect_err(name);
        assert!(ended.starts_with(status), "{name}: {ended}");
    }
}

/// A pipe that nobody writes to is read for ever.
fn endless() -> (tempfile::TempDir, std::path::PathBuf) {
    let folder = tempfile::tempdir().unwrap();
    let pipe = folder.path().join("00000000000000000000.log");
    let made = std::process::Command::new("mkfifo").arg(&pipe).status();
    assert!(made.unwrap().success());
    (folder, pipe)
}

#[test]
fn it_can_be_left_while_it_loads() {
    let (_folder, pipe) = endless();
    let mut session = Session::browse(&pipe);
    session.see("reading").until_taken(true).press("q");
    assert_eq!(session.end(), Ok(0));

    let mut session = Session::browse(&pipe);
    session.see("reading").until_taken(true);
    signal("TERM", session.process());
    assert!(session.end().is_err());
}

/// Ctrl-Z, and somebody else who stops the job.
#[test]
fn it_stops_and_goes_on() {
    let (_folder, pipe) = endless();
    for (path, seen) in [(SAMPLE, "1 Overview"), (pipe.to_str().unwrap(), "reading")] {
        for by_key in [true, false] {
            let mut session = Session::shell();
            session.line(&format!("kraftlens {path}"));
            session.see(seen).until_taken(true);
            if by_key {
                session.press("<C-z>");
            } else {
                signal("TSTP", session.front());
            }
            // Before that, keys are still the browser's.
            session.until_taken(false).see("Stopped");
            session.line("echo $((6 * 7)) is the answer");
            session.see("42 is the answer");
            session.line("fg").see(seen).until_taken(true);
            session.see_no("is the answer").press("q");
            session.until_taken(false);
        }
    }
}

/// Nobody can give the screen back then, but it is whole again when the process goes on.
#[test]
fn it_comes_back_after_a_stop_by_force() {
    let mut session = Session::shell();
    session.line(&format!("kraftlens {SAMPLE}"));
    session.see("1 Overview").until_taken(true);
    signal("STOP", session.front());
    // The terminal still has the browser's modes: a line ends with a line feed.
    session.see("Stopped").send(b"fg\n");
    session.see_no("Stopped").see("1 Overview").press("q");
    session.until_taken(false);
}

/// Cuts a mapped file once the browser shows it, and looks at what is no more.
#[test]
fn it_tells_that_an_input_was_cut() {
    let folder = tempfile::tempdir().unwrap();
    plant(folder.path());
    let mut session = Session::browse(folder.path());
    session.see("1 Overview").press("3").see("Topics: 6,000");
    cut(folder.path());
    session.press("G");
    assert_eq!(session.end(), Ok(2));
    session.see(WORDS[0]).see(WORDS[1]);
}

#[test]
fn what_was_read_whole_cannot_be_cut() {
    let folder = tempfile::tempdir().unwrap();
    plant(folder.path());
    let mut session = Session::browse_with(folder.path(), &["--no-mmap"]);
    session.see("1 Overview").until_taken(true);
    cut(folder.path());
    session.press("3").see("Topics: 6,000").press("Gq");
    assert_eq!(session.end(), Ok(0));
}

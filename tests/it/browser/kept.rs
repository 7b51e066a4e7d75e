//! What outlives the browser: what was copied; and its colours.

use super::session::Session;

const SAMPLE: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";

#[test]
fn what_is_copied_is_on_the_clipboard_and_behind_the_browser() {
    let mut session = Session::browse(SAMPLE);
    session.press("3").see("/image/topics/byName/__transaction_state");
    session.press("y").see("copied");
    session.press(":cd /image/configs/TOPIC:__transaction_state/segment.bytes<Enter>");
    session.see("▾ TOPIC").see("104857600").press("Y").see("leave: 104857600");
    session.press("<C-c>");
    assert_eq!(session.end(), Ok(0));
    let path = "/image/topics/byName/__transaction_state";
    assert_eq!(session.copied(), [path, "104857600"]);
    session.see(path).see("\n104857600");
}

#[test]
fn a_secret_is_copied_as_it_is_shown() {
    let mut session = Session::browse("sample-snapshots/every-record");
    session.see("1 Overview").press(":/image/scram/*/*<Enter>").see("Tree: ").press("d").see("[redacted]");
    session.press("qY").see("copied").press("<C-c>");
    session.end().unwrap();
    let copied = session.copied().join("");
    assert!(copied.contains("[redacted]"), "{copied}");
}

#[test]
fn no_colours_are_no_colours() {
    for (variable, flags) in [("NO_COLOR", vec![]), ("NOTHING", vec!["--color", "never"])] {
        let mut session = Session::start(env!("CARGO_BIN_EXE_kraftlens"), |command| {
            command.env(variable, "1");
            command.arg(SAMPLE);
            command.args(flags);
        });
        session.see("1 Overview").press("3").see("weird_name-1.2");
        session.until("no cell has a colour", |screen| {
            let cells = (0..30).flat_map(|row| (0..100).map(move |column| (row, column)));
            let mut cells = cells.filter_map(|(row, column)| screen.cell(row, column));
            cells.all(|cell| cell.fgcolor() == vt100::Color::Default && cell.bgcolor() == vt100::Color::Default)
        });
        session.press("q");
        session.end().unwrap();
    }
}

//! The browser's clipboard support, the copied text that it prints on exit, and its colors.

use super::session::Session;

const SAMPLE: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";

#[test]
fn copied_text_reaches_clipboard_and_stdout() {
    let mut session = Session::browse(SAMPLE);
    session.press("3").wait_for("/image/topics/byName/__transaction_state");
    session.press("y").wait_for("Copy").press("p").wait_for("copied");
    session.press(":cd /image/configs/TOPIC:__transaction_state/segment.bytes<Enter>");
    session.wait_for("▾ TOPIC").wait_for("104857600").press("yy").wait_for("on exit: 104857600");
    session.quit();
    let path = "/image/topics/byName/__transaction_state";
    assert_eq!(session.copied(), [path, "104857600"]);
    session.wait_for(path).wait_for("\n104857600");
}

#[test]
fn credential_gives_its_name_and_path() {
    let mut session = Session::browse("sample-snapshots/every-record");
    session
        .wait_for("1 Overview")
        .press(":/image/scram/*/*<Enter>")
        .wait_for("/image/scram/SCRAM-SHA-512/")
        .press("d")
        .wait_for("[redacted]");
    session.press("qyy").wait_for("copied").press("yp").wait_for("on exit: /image/scram/").quit();
    let [name, path] = &session.copied()[..] else { panic!("{:?}", session.copied()) };
    assert!(path.ends_with(name.as_str()), "{name} {path}");
}

#[test]
fn no_color_disables_colors() {
    for (variable, flags) in [("NO_COLOR", vec![]), ("NOTHING", vec!["--color", "never"])] {
        let mut session = Session::start(env!("CARGO_BIN_EXE_kraftlens"), |command| {
            command.env(variable, "1");
            command.arg(SAMPLE);
            command.args(flags);
        });
        session.wait_for("1 Overview").press("3").wait_for("weird_name-1.2");
        session.wait_until("no cell has a colour", |screen| {
            let cells = (0..30).flat_map(|row| (0..100).map(move |column| (row, column)));
            let mut cells = cells.filter_map(|(row, column)| screen.cell(row, column));
            cells.all(|cell| {
                cell.fgcolor() == vt100::Color::Default && cell.bgcolor() == vt100::Color::Default
            })
        });
        session.press("q");
        session.wait_for_exit().unwrap();
    }
}

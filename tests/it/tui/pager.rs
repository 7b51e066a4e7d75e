//! Output that is longer than the screen.

use super::session::Session;

#[test]
fn long_output_goes_to_pager() {
    let run = |args: &[&str]| {
        Session::start(env!("CARGO_BIN_EXE_kraftlens"), |command| {
            command.args(args);
            command.env("PAGER", "sed s/^/paged:/");
        })
    };
    let log = "sample-snapshots/kafka-3.9.2-static/controller-3001";
    run(&["records", log]).wait_for("paged:");
    let is_plain = |run: &mut Session, text: &str| {
        run.wait_until(text, |screen| {
            screen.contents().contains(text) && !screen.contents().contains("paged:")
        });
    };
    is_plain(&mut run(&["ls", log]), "static-configs");
    is_plain(&mut run(&["records", log, "--no-pager"]), "leader change");
}

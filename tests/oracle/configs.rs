//! The checks of a server.properties against those of three releases, on random mistakes.

use crate::support::project;
use std::process::Command;

#[test]
fn files_are_refused_exactly_if_kafka_refuses_them() {
    for release in ["3.7.2", "3.9.2", "4.4.0"] {
        let status = Command::new(project().join("tests/judge"))
            .arg("properties")
            .args(["judge", env!("CARGO_BIN_EXE_kraftlens"), release, "100"])
            .status()
            .unwrap();
        assert!(status.success(), "{release}");
    }
}

#[test]
fn kafka_accepts_what_we_propose_for_wrong_lines() {
    let status = Command::new(project().join("tests/judge"))
        .arg("properties")
        .args(["lines", env!("CARGO_BIN_EXE_kraftlens"), "4.4.0", "1000"])
        .status()
        .unwrap();
    assert!(status.success());
}

//! The limits of our own process are no fact about Kafka's files.

use super::{arg, kraftlens};
use crate::support::{copy_dir, project, sweep};
use std::process::{Command, Output};

const DEMO: &str = "sample-snapshots/demo";

/// Runs the program after a line for the shell.
fn run_after(line: &str, args: &[&str]) -> Output {
    let script = format!(r#"{line} && exec "$0" "$@""#);
    let mut shell = Command::new("sh");
    shell.args(["-c", &script, env!("CARGO_BIN_EXE_kraftlens")]).args(args);
    shell.current_dir(project()).output().unwrap()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn lack_of_descriptors_gives_the_usual_answer_or_none() {
    let usual = kraftlens(["verify", DEMO]);
    let mut failures = 0;
    for limit in [4, 5, 6, 7, 64] {
        let output = run_after(&format!("ulimit -n {limit}"), &["verify", DEMO]);
        if output.status.code() == Some(2) {
            assert!(output.stdout.is_empty(), "{limit}: {output:?}");
            failures += 1;
        } else {
            assert_eq!(String::from_utf8(output.stdout).unwrap(), usual.out, "{limit}");
        }
    }
    assert!((1..5).contains(&failures));
}

#[test]
fn work_goes_on_if_no_thread_can_be_started() {
    // No stack of this size can be mapped.
    let no_threads = "export RUST_MIN_STACK=4611686018427387904";
    let node = format!("{DEMO}/controller-3001");
    let cases = [&["audit", DEMO][..], &["list", DEMO, "topics"], &["diff", &node, &node]];
    for args in sweep::one_in(3, cases) {
        let output = run_after(no_threads, args);
        let usual = kraftlens(args);
        assert_eq!(output.status.code(), Some(usual.status), "{output:?}");
        assert_eq!(String::from_utf8(output.stdout).unwrap(), usual.out);
    }
}

#[test]
fn bundle_without_a_metadata_file_is_written_and_exits_with_1() {
    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("node");
    copy_dir(&project().join(DEMO).join("controller-3001"), &node);
    let out = temp.path().join("node.tar.gz");
    let bundle = || kraftlens(["bundle", arg(&node), "--reveal", "--force", "--out", arg(&out)]);
    assert_eq!(bundle().status, 0);

    std::fs::remove_file(&out).unwrap();
    let segment = node.join("__cluster_metadata-0/00000000000009999999.log");
    std::os::unix::fs::symlink("unmounted/segment", segment).unwrap();
    assert_eq!(bundle().status, 1);
    assert!(out.is_file());
}

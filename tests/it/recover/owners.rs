//! `apply` among several users. These tests need root and `setpriv`; `.ci/run` runs them.

use super::apply::{lock, saved_plan};
use super::*;
use std::process::Command;

const KAFKA: &str = "setpriv --reuid 1001 --regid 1001 --groups 1002";
const ROOT: &str = "";

fn shell(drill: &Drill, script: &str) -> Option<i32> {
    let output =
        Command::new("sh").args(["-ec", script]).current_dir(drill.root()).output().unwrap();
    eprintln!("{script}: {}", String::from_utf8_lossy(&output.stderr));
    output.status.code()
}

/// A cluster with a plan and a binary that every user can reach. `setup` runs in broker 4's disk.
fn prepare(setup: &str) -> Drill {
    let drill = Drill::healthy();
    saved_plan(&drill, &none());
    let binary = env!("CARGO_BIN_EXE_kraftlens");
    let script = format!("cp '{binary}' .; chmod -R a+rX .; cd broker-4/data; {setup}");
    assert_eq!(shell(&drill, &script), Some(0));
    drill
}

fn apply_as(drill: &Drill, user: &str, option: &str) -> Option<i32> {
    shell(drill, &format!("{user} ./kraftlens apply plan --node 4 broker-4/data {option} >preview"))
}

fn assert_usable_by(drill: &Drill, user: &str) {
    let script = format!(
        "cd broker-4/data; for path in .lock meta.properties {METADATA} {METADATA}/*; \
         do {user} test -r $path -a -w $path; done"
    );
    assert_eq!(shell(drill, &script), Some(0));
}

#[test]
#[ignore = "needs root"]
fn bind_mount_is_refused_before_anything_moves() {
    let drill = prepare("");
    let before = contents(&drill.path("broker-4/data").join(METADATA));
    // A container may not allow mounts, even for root.
    if shell(&drill, "unshare -m mount --bind broker-4 broker-4") != Some(0) {
        return;
    }

    for entry in [METADATA, "meta.properties"] {
        let path = format!("broker-4/data/{entry}");
        let user = format!("unshare -m sh -c 'mount --bind {path} {path} && exec \"$@\"' sh");
        assert_eq!(apply_as(&drill, &user, "--yes"), Some(2));
        assert_eq!(shell(&drill, "! ls broker-4/data | grep kraftlens"), Some(0));
    }
    assert!(contents(&drill.path("broker-4/data").join(METADATA)) == before);
    assert_eq!(apply_as(&drill, ROOT, "--yes"), Some(0));
}

#[test]
#[ignore = "needs root"]
fn volume_of_a_group_stays_usable_by_all_its_members() {
    for user in [KAFKA, ROOT] {
        let drill = prepare("chown -R 0:1002 .; chmod -R g+w,o= .");
        let before = contents(&drill.path("broker-4"));
        assert_eq!(apply_as(&drill, user, "--yes"), Some(0));
        assert_usable_by(&drill, "setpriv --reuid 1003 --regid 1003 --groups 1002");
        assert_eq!(apply_as(&drill, user, "--yes --undo"), Some(0));
        assert!(contents(&drill.path("broker-4")) == before);
    }
}

#[test]
#[ignore = "needs root"]
fn what_root_restored_or_left_goes_to_kafka() {
    let drill = prepare(&format!("chown -R 1001:1002 .; chown -R 0:0 {METADATA} meta.properties"));
    assert_eq!(apply_as(&drill, ROOT, "--yes"), Some(0));
    assert_usable_by(&drill, KAFKA);

    assert_eq!(shell(&drill, "chown 0:0 broker-4/data/.lock"), Some(0));
    assert_eq!(apply_as(&drill, ROOT, "--yes"), Some(0));
    assert_usable_by(&drill, KAFKA);
}

#[test]
#[ignore = "needs root"]
fn missing_right_is_refused_before_the_question() {
    for (setup, user) in [
        ("chown -R 0:0 __cluster_metadata-0", KAFKA),
        ("chown -R 0:0 orders-1", ROOT),
        ("chmod u-w .", KAFKA),
        ("touch ../victim; ln -f ../victim .lock", ROOT),
        ("true", "setpriv --bounding-set -chown --inh-caps -chown"),
    ] {
        let drill = prepare(&format!("chown -R 1001:1002 .; {setup}"));
        let before = contents(&drill.path("broker-4"));
        assert_eq!(apply_as(&drill, user, "--yes"), Some(2), "{setup}");
        assert_eq!(fs::read_to_string(drill.path("preview")).unwrap(), "", "{setup}");
        assert!(contents(&drill.path("broker-4")) == before, "{setup}");
    }
}

#[test]
#[ignore = "needs root"]
fn root_follows_no_link_to_the_log_directory_that_another_user_controls() {
    let drill = Drill::healthy();
    let plan = drill.recover(&none()).plan;
    let dirs = [drill.path("broker-4/link")];
    assert_eq!(shell(&drill, "ln -s data broker-4/link"), Some(0));
    lock(&plan, 4, &dirs).unwrap();

    assert_eq!(shell(&drill, "chown 1001 broker-4"), Some(0));
    assert_eq!(lock(&plan, 4, &dirs).unwrap_err().reason, Reason::Link);
}

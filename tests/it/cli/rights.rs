//! What the user who asks may not read. Modes do not bind root: where the tests run as root, the program runs as
//! another user, and else as the one that runs them, to whom a mode of 0 is as closed.

use super::{Ran, arg, copy};
use crate::support::samples;
use std::fs::{self, Permissions};
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// A directory that others may look into. What is closed in it is opened again, so that it can be removed.
struct Shared {
    temp: tempfile::TempDir,
    closed: Vec<PathBuf>,
}

impl Shared {
    fn new() -> Self {
        let temp = tempfile::tempdir().unwrap();
        fs::set_permissions(temp.path(), Permissions::from_mode(0o755)).unwrap();
        let closed = Vec::new();
        Self { temp, closed }
    }

    /// Copies a log dir of a sample, which has a metadata log.
    fn node(&self, name: &str, sample: &str) -> PathBuf {
        copy(&samples().join(sample), &self.temp.path().join(name));
        self.temp.path().join(name)
    }

    fn close(&mut self, path: PathBuf) {
        fs::set_permissions(&path, Permissions::from_mode(0o0)).unwrap();
        self.closed.push(path);
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        for path in &self.closed {
            let _ = fs::set_permissions(path, Permissions::from_mode(0o755));
        }
    }
}

/// Runs the program as a user whom modes bind.
fn bound(args: &[&str]) -> Ran {
    let shared = tempfile::tempdir().unwrap();
    let probe = shared.path().join("probe");
    fs::write(&probe, "").unwrap();
    fs::set_permissions(&probe, Permissions::from_mode(0o0)).unwrap();
    let is_free = fs::read(&probe).is_ok();
    let run = |program: &Path| {
        let mut command = Command::new(program);
        command.env_clear().current_dir("/").args(args);
        if is_free {
            command.uid(65534).gid(65534);
        }
        command.output()
    };
    let program = Path::new(env!("CARGO_BIN_EXE_kraftlens"));
    let Output { status, stdout, stderr } = match run(program) {
        // The other user may not look into the directory where it was built.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            fs::set_permissions(shared.path(), Permissions::from_mode(0o755)).unwrap();
            let own = shared.path().join("kraftlens");
            fs::copy(program, &own).unwrap();
            run(&own).unwrap()
        }
        ran => ran.unwrap(),
    };
    let text = |bytes| String::from_utf8(bytes).unwrap();
    Ran { status: status.code().unwrap(), out: text(stdout), err: text(stderr) }
}

/// Words with one blank between them, for lines that are wrapped.
fn joined(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

const CONTROLLER: &str = "kafka-4.4.0-dynamic/controller-3001";
const METADATA: &str = "__cluster_metadata-0";

/// Kafka makes snapshots that their owner alone may read, beside segments that all may.
#[test]
fn no_state_is_shown_without_a_file_that_it_rests_on() {
    for file in ["00000000000000000158-0000000001.checkpoint", "00000000000000000000.log", ""] {
        let mut shared = Shared::new();
        let node = shared.node("node", CONTROLLER);
        let closed = node.join(METADATA).join(file);
        shared.close(closed);
        let node = arg(&node);
        for args in [
            &["info", node][..],
            &["list", "topics", node],
            &["verify", node],
            &["audit", node],
            &["preflight", node, "4.4"],
            &["ls", node],
            &["compare", node, node],
        ] {
            let ran = bound(args);
            assert_eq!((ran.status, &*ran.out), (2, ""), "{args:?} {}", ran.err);
            assert!(ran.err.contains(file), "{args:?} {}", ran.err);
            assert!(ran.err.contains("permission denied"), "{args:?} {}", ran.err);
            assert!(ran.err.contains("mode 0000"), "{args:?} {}", ran.err);
            assert!(ran.err.contains("hint: run kraftlens as"), "{}", ran.err);
        }
    }
}

#[test]
fn a_checkpoint_that_nothing_rests_on_is_a_remark() {
    let mut shared = Shared::new();
    let node = shared.node("node", CONTROLLER);
    let before = bound(&["list", "topics", arg(&node)]);
    let older = "00000000000000000080-0000000001.checkpoint";
    shared.close(node.join(METADATA).join(older));
    let after = bound(&["list", "topics", arg(&node)]);
    assert_eq!((after.status, after.out), (0, before.out), "{}", after.err);
    assert_eq!(after.err, before.err);
    // Of the bytes it is a check that was not made.
    let verified = joined(&bound(&["verify", "-v", arg(&node)]).out);
    let told = format!("{older} is not read: permission denied");
    assert!(verified.contains(&told), "{verified}");
}

#[test]
fn what_a_user_may_not_read_is_nothing_to_kafka() {
    let mut shared = Shared::new();
    let node = shared.node("node", CONTROLLER);
    shared.close(node.join("meta.properties"));
    for file in ["quorum-state", "partition.metadata", "leader-epoch-checkpoint"] {
        shared.close(node.join(METADATA).join(file));
    }
    for command in [&["info", "-v"][..], &["verify"]] {
        let ran = bound(&[command, &[arg(&node)]].concat());
        let all = joined(&(ran.out + &ran.err));
        for wrong in ["refuses to start", "write it again", "move it away", "delete it"] {
            assert!(!all.contains(wrong), "{command:?}: {wrong}: {all}");
        }
        assert!(all.contains("permission denied"), "{command:?}: {all}");
    }
    let info = joined(&bound(&["info", "-v", arg(&node)]).out);
    for told in ["meta.properties is not read: permission denied", "quorum-state is not read"] {
        assert!(info.contains(told), "{told}: {info}");
    }
}

#[test]
fn nodes_that_may_not_be_read_are_named_and_no_copy_is_the_best_without_them() {
    let mut shared = Shared::new();
    shared.node("node-1", CONTROLLER);
    shared.node("node-2", "kafka-4.4.0-dynamic/controller-3002");
    let closed = shared.node("node-3", "kafka-4.4.0-dynamic/controller-3003");
    shared.close(closed);
    let path = shared.temp.path().to_owned();
    let compared = bound(&["compare", arg(&path)]);
    let words = joined(&compared.out);
    assert_eq!(compared.status, 2, "{words}");
    assert!(words.contains("node-3: permission denied"), "{words}");
    assert!(!words.contains("copies agree") && !words.contains("start all"), "{words}");
    let info = joined(&bound(&["info", arg(&path)]).out);
    assert!(info.contains("node-3: permission denied"), "{info}");
    // One that is left alone is not taken for the only one.
    shared.close(path.join("node-2"));
    let listed = bound(&["list", "topics", arg(&path)]);
    assert!(listed.err.contains("node-3"), "{}", listed.err);
    assert!(listed.err.contains("permission denied"), "{}", listed.err);
}

#[test]
fn nothing_is_missing_where_a_log_dir_may_not_be_looked_into() {
    let mut shared = Shared::new();
    let broker = shared.node("broker", "kafka-4.4.0-dynamic/broker-1");
    shared.close(broker.join("d2"));
    let ran = bound(&["verify", arg(&broker)]);
    assert_eq!(ran.status, 2, "{}", ran.err);
    for wrong in ["absent-directory", "missing-replica", "refuses"] {
        assert!(!ran.out.contains(wrong), "{wrong}: {}", ran.out);
    }
    assert!(ran.err.contains("d2: permission denied"), "{}", ran.err);
    let told = joined(&ran.out);
    assert!(told.contains("d2: permission denied"), "{told}");
}

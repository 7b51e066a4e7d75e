//! Files that the user may not read. File modes do not apply to root, so if the tests run as root,
//! the program runs as another user. Otherwise it runs as the current user, who cannot read a file
//! with mode 0 either.

use crate::cli::{RunOutput, arg, codes, steps};
use crate::support::{case, copy_dir, samples, walk};
use std::collections::HashSet;
use std::fs::{self, Permissions};
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// A temporary directory that other users can read. Dropping it restores the denied paths, so that
/// it can be removed.
struct PublicDir {
    temp: tempfile::TempDir,
    denied: Vec<PathBuf>,
}

impl PublicDir {
    fn new() -> Self {
        let temp = tempfile::tempdir().unwrap();
        fs::set_permissions(temp.path(), Permissions::from_mode(0o755)).unwrap();
        let denied = Vec::new();
        Self { temp, denied }
    }

    /// Copies a sample's log directory, including its metadata log.
    fn node(&self, name: &str, sample: &str) -> PathBuf {
        copy_dir(&samples().join(sample), &self.temp.path().join(name));
        self.temp.path().join(name)
    }

    fn deny(&mut self, path: PathBuf) {
        fs::set_permissions(&path, Permissions::from_mode(0o0)).unwrap();
        self.denied.push(path);
    }
}

impl Drop for PublicDir {
    fn drop(&mut self) {
        for path in &self.denied {
            let _ = fs::set_permissions(path, Permissions::from_mode(0o755));
        }
    }
}

/// Runs the program as a user who is subject to file modes.
fn run_unprivileged(args: &[&str]) -> RunOutput {
    let shared = tempfile::tempdir().unwrap();
    let probe = shared.path().join("probe");
    fs::write(&probe, "").unwrap();
    fs::set_permissions(&probe, Permissions::from_mode(0o0)).unwrap();
    let is_privileged = fs::read(&probe).is_ok();
    let run = |program: &Path| {
        let mut command = Command::new(program);
        command.env_clear().current_dir("/").args(args);
        if is_privileged {
            command.uid(65534).gid(65534);
        }
        command.output()
    };
    let program = Path::new(env!("CARGO_BIN_EXE_kraftlens"));
    let Output { status, stdout, stderr } = match run(program) {
        // The other user has no access to the build directory, so run a copy of the binary.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            fs::set_permissions(shared.path(), Permissions::from_mode(0o755)).unwrap();
            let copied_binary = shared.path().join("kraftlens");
            fs::copy(program, &copied_binary).unwrap();
            run(&copied_binary).unwrap()
        }
        ran => ran.unwrap(),
    };
    let text = |bytes| String::from_utf8(bytes).unwrap();
    RunOutput { status: status.code().unwrap(), out: text(stdout), err: text(stderr) }
}

/// Collapses whitespace, so that wrapped lines can be searched.
fn unwrap_lines(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

const CONTROLLER: &str = "kafka-4.4.0-dynamic/controller-3001";
const METADATA: &str = "__cluster_metadata-0";

/// Kafka creates snapshots that only their owner can read, while segments are world-readable.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn unreadable_required_file_fails() {
    for file in ["00000000000000000158-0000000001.checkpoint", "00000000000000000000.log", ""] {
        let mut shared = PublicDir::new();
        let node = shared.node("node", CONTROLLER);
        let denied = node.join(METADATA).join(file);
        shared.deny(denied);
        let node = arg(&node);
        for args in [
            &["info", node][..],
            &["list", "topics", node],
            &["verify", node],
            &["audit", node],
            &["preflight", node, "4.4"],
            &["ls", node],
            &["verify", node, node],
        ] {
            let ran = run_unprivileged(args);
            assert_eq!((ran.status, &*ran.out), (2, ""), "{args:?} {}", ran.err);
            assert!(
                ran.err.contains(if file.is_empty() { METADATA } else { file }),
                "{args:?} {}",
                ran.err
            );
            assert!(ran.err.contains("permission denied"), "{args:?} {}", ran.err);
            assert!(ran.err.contains("mode 0000"), "{args:?} {}", ran.err);
            assert!(ran.err.contains("help: run kraftlens as"), "{}", ran.err);
        }
    }
}

#[test]
fn unreadable_older_snapshot_is_info() {
    let mut shared = PublicDir::new();
    let node = shared.node("node", CONTROLLER);
    let before = run_unprivileged(&["list", "topics", arg(&node)]);
    let older = "00000000000000000080-0000000001.checkpoint";
    shared.deny(node.join(METADATA).join(older));
    let after = run_unprivileged(&["list", "topics", arg(&node)]);
    assert_eq!((after.status, after.out), (0, before.out), "{}", after.err);
    assert_eq!(after.err, before.err);
    // `verify` reports that it could not check the snapshot.
    let verified = unwrap_lines(&run_unprivileged(&["verify", "-v", arg(&node)]).out);
    let message = format!("cannot read {older}: permission denied");
    assert!(verified.contains(&message), "{verified}");
}

#[test]
fn denied_files_do_not_block_kafka_start() {
    let mut shared = PublicDir::new();
    let node = shared.node("node", CONTROLLER);
    shared.deny(node.join("meta.properties"));
    for file in ["quorum-state", "partition.metadata", "leader-epoch-checkpoint"] {
        shared.deny(node.join(METADATA).join(file));
    }
    for command in [&["info", "-v"][..], &["verify"]] {
        let ran = run_unprivileged(&[command, &[arg(&node)]].concat());
        let all = unwrap_lines(&(ran.out + &ran.err));
        for wrong in ["refuses to start", "write it again", "move it away", "delete it"] {
            assert!(!all.contains(wrong), "{command:?}: {wrong}: {all}");
        }
        assert!(all.contains("permission denied"), "{command:?}: {all}");
    }
    let info = unwrap_lines(&run_unprivileged(&["info", "-v", arg(&node)]).out);
    for message in ["cannot read meta.properties: permission denied", "cannot read quorum-state"] {
        assert!(info.contains(message), "{message}: {info}");
    }
}

#[test]
fn denied_nodes_are_named_and_no_best_copy_is_chosen() {
    let mut shared = PublicDir::new();
    shared.node("node-1", CONTROLLER);
    shared.node("node-2", "kafka-4.4.0-dynamic/controller-3002");
    let denied = shared.node("node-3", "kafka-4.4.0-dynamic/controller-3003");
    shared.deny(denied);
    let path = shared.temp.path().to_owned();
    let compared = run_unprivileged(&["verify", arg(&path)]);
    let text = unwrap_lines(&compared.out);
    assert_eq!(compared.status, 2, "{text}");
    assert!(text.contains("node-3: permission denied"), "{text}");
    assert!(!text.contains("is consistent") && !text.contains("Start all"), "{text}");
    let info = unwrap_lines(&run_unprivileged(&["info", arg(&path)]).out);
    assert!(info.contains("node-3: permission denied"), "{info}");
    // If only one node is readable, it is not treated as the only node: the denied ones are still
    // reported.
    shared.deny(path.join("node-2"));
    let listed = run_unprivileged(&["list", "topics", arg(&path)]);
    assert!(listed.err.contains("node-3"), "{}", listed.err);
    assert!(listed.err.contains("permission denied"), "{}", listed.err);
}

#[test]
fn denied_log_dir_reports_no_missing_replicas() {
    let mut shared = PublicDir::new();
    let broker = shared.node("broker", "kafka-4.4.0-dynamic/broker-1");
    shared.deny(broker.join("d2"));
    let ran = run_unprivileged(&["verify", arg(&broker)]);
    assert_eq!(ran.status, 2, "{}", ran.err);
    for wrong in ["absent-directory", "missing-replica", "refuses"] {
        assert!(!ran.out.contains(wrong), "{wrong}: {}", ran.out);
    }
    assert!(ran.err.contains("d2: permission denied"), "{}", ran.err);
    let message = unwrap_lines(&ran.out);
    assert!(message.contains("d2: permission denied"), "{message}");
}

/// One of each kind of file and directory, on a broker with two disks among its controllers.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn denied_path_comes_first_and_is_no_damage() {
    let mut shared = PublicDir::new();
    let cluster = shared.node("cluster", "kafka-4.4.0-dynamic");
    let audit = || {
        let ran = run_unprivileged(&["audit", "-o", "json", arg(&cluster)]);
        serde_json::from_str::<serde_json::Value>(&ran.out).unwrap()["clusters"][0].take()
    };
    let before = audit();

    let mut kinds = HashSet::new();
    let broker = cluster.join("broker-1");
    let files = walk(&broker);
    let paths = files.iter().flat_map(|file| [file.as_path(), file.parent().unwrap()]);
    for path in paths.filter(|path| path.starts_with(&broker)) {
        let name = path.strip_prefix(&broker).unwrap();
        let is_metadata = name.iter().any(|part| part == METADATA);
        let is_needed = path.is_dir()
            || path.extension().is_some_and(|end| end == "log" || end == "properties");
        let kind = (name.iter().next(), name.iter().count(), is_metadata, path.is_dir());
        if !is_needed || !kinds.insert(kind) {
            continue;
        }

        shared.deny(path.to_owned());
        let answer = audit();
        assert_eq!(codes(&answer), [vec!["not-permitted"], codes(&before)].concat(), "{name:?}");
        assert!(steps(&answer, "stop").is_empty(), "{name:?}");
        fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
    }
    assert!(kinds.len() > 5, "{kinds:?}");
}

#[test]
fn data_disk_beside_denied_metadata_has_not_lost_it() {
    for path in ["d1", "d1/meta.properties", "d1/__cluster_metadata-0", "d2/meta.properties"] {
        let mut shared = PublicDir::new();
        let broker = shared.node("broker", "kafka-4.4.0-dynamic/broker-1");
        shared.deny(broker.join(path));
        let ran = run_unprivileged(&["audit", arg(&broker.join("d2"))]);
        assert_eq!((ran.status, &*ran.out), (2, ""), "{path}");
        assert_eq!(ran.err.matches("permission denied").count(), 1, "{}", ran.err);
    }
}

#[test]
fn list_of_replicas_fails_if_one_is_unreadable() {
    let mut shared = PublicDir::new();
    let data = shared.temp.path().join("data");
    copy_dir(&case("disks/no-free-byte/data"), &data);
    assert_eq!(run_unprivileged(&["list", arg(&data), "replicas"]).status, 0);

    shared.deny(data.join("orders-0"));
    let ran = run_unprivileged(&["list", arg(&data), "replicas"]);
    assert_eq!(ran.status, 2);
    assert!(ran.out.contains("events") && !ran.err.is_empty(), "{}", ran.out);
}

#[test]
fn bundle_refuses_a_denied_partition() {
    let mut shared = PublicDir::new();
    let broker = shared.node("broker", "kafka-4.4.0-dynamic/broker-1");
    let out_dir = tempfile::tempdir().unwrap();
    fs::set_permissions(&out_dir, Permissions::from_mode(0o777)).unwrap();
    let out = out_dir.path().join("bundle.tar.gz");
    let args = ["bundle", arg(&broker), "--out", arg(&out), "--force"];
    assert_eq!(run_unprivileged(&args).status, 0);

    shared.deny(crate::support::subdirs(&broker.join("d2")).remove(0));
    assert_eq!(run_unprivileged(&args).status, 2);
}

//! Two of the drills in `tests/data/drills` are repeated on three real nodes: `backup-only` and
//! `metadata-lost`.

use crate::harness;
use crate::support::{copy_dir, project};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

const NODES: [u16; 3] = [1, 2, 3];
/// Below the ephemeral port range.
const BROKER_PORT: u16 = 19_760;
const CONTROLLER_PORT: u16 = 19_770;
const TOPICS: [&str; 2] = ["orders", "payments"];

fn log_dir(root: &Path, id: u16) -> PathBuf {
    root.join(format!("{id}/data"))
}

fn metadata_dir(root: &Path, id: u16) -> PathBuf {
    log_dir(root, id).join("__cluster_metadata-0")
}

fn configure(root: &Path, id: u16) -> String {
    let controllers = NODES.map(|id| format!("127.0.0.1:{}", CONTROLLER_PORT + id)).join(",");
    let broker = BROKER_PORT + id;
    let controller = CONTROLLER_PORT + id;
    let dir = log_dir(root, id);
    let settings = [
        &format!("node.id={id}\nprocess.roles=broker,controller\nlog.dirs={}", dir.display()),
        &format!("listeners=PLAINTEXT://127.0.0.1:{broker},CONTROLLER://127.0.0.1:{controller}"),
        &format!(
            "controller.listener.names=CONTROLLER\n\
             controller.quorum.bootstrap.servers={controllers}"
        ),
        "min.insync.replicas=2\nauto.create.topics.enable=false\n\
         log.cleaner.dedupe.buffer.size=2097152",
        "log.retention.check.interval.ms=1000\nlog.initial.task.delay.ms=1000",
        "initial.broker.registration.timeout.ms=600000\ncontroller.quorum.fetch.timeout.ms=5000\n",
    ];
    let path = dir.with_file_name("server.properties");
    fs::create_dir_all(dir).unwrap();
    fs::write(&path, settings.join("\n")).unwrap();
    path.to_str().unwrap().to_owned()
}

/// Running nodes. Dropping them kills them.
struct Nodes(Vec<Child>);

impl Nodes {
    fn start(root: &Path) -> Self {
        let start = |id| {
            let mut command = Command::new("bash");
            command.arg(project().join("tests/oracle/run")).arg("server").arg(configure(root, id));
            command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
        };
        Self(NODES.map(start).into())
    }

    /// Writes to the topics and adds to `acknowledged`, all of which must then be readable at the
    /// same offsets.
    fn write_and_read(&self, topics: &[&str], acknowledged: &mut BTreeSet<String>) {
        let server = format!("127.0.0.1:{}", BROKER_PORT + 1);
        let output = harness::run(["messages", &server].iter().chain(topics));
        let lines = |prefix| {
            output.lines().filter_map(move |line| Some(line.strip_prefix(prefix)?.to_owned()))
        };
        assert_eq!(lines("acknowledged ").count(), 30 * topics.len());
        acknowledged.extend(lines("acknowledged "));
        assert_eq!(lines("read ").collect::<BTreeSet<_>>(), *acknowledged);
    }
}

impl Drop for Nodes {
    fn drop(&mut self) {
        self.0.iter_mut().for_each(|node| _ = node.kill());
        self.0.iter_mut().for_each(|node| _ = node.wait());
    }
}

fn kraftlens(root: &Path, args: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_kraftlens")).current_dir(root).args(args).output().unwrap()
}

fn apply(root: &Path, id: u16, more: &[&str]) -> Output {
    kraftlens(
        root,
        &[&["apply", "plan", "--yes", "--node", &id.to_string(), &format!("{id}/data")], more]
            .concat(),
    )
}

#[track_caller]
fn assert_refused(output: &Output, reason: &str) {
    assert!(
        output.status.code() == Some(2) && String::from_utf8_lossy(&output.stderr).contains(reason),
        "{output:?}"
    );
}

fn start_verdict(root: &Path) -> String {
    let output = kraftlens(root, &["verify", ".", "-o", "json"]);
    let answer: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    answer["clusters"][0]["start"]["verdict"].as_str().unwrap().to_owned()
}

fn repair_and_check(root: &Path, options: &[&str], mut acknowledged: BTreeSet<String>) {
    NODES.iter().for_each(|id| _ = configure(root, *id));
    // A plain start would give up the topics that the metadata lacks.
    assert_ne!(start_verdict(root), "safe");
    let planned = kraftlens(root, &[&["recover", ".", "--out", "plan"], options].concat());
    assert_eq!(planned.status.code(), Some(1), "both drills lose configs: {planned:?}");
    for id in NODES {
        let applied = apply(root, id, &[]);
        assert!(applied.status.success(), "{applied:?}");
    }
    let nodes = Nodes::start(root);
    nodes.write_and_read(&TOPICS, &mut acknowledged);
    assert_refused(&apply(root, 1, &[]), "locked");
    drop(nodes);
    assert_refused(&apply(root, 1, &["--undo"]), "has started");
}

#[test]
fn repaired_clusters_keep_every_acknowledged_message() {
    let temp = tempfile::tempdir().unwrap();
    let [restored, wiped, backup] =
        ["restored", "wiped", "backup"].map(|name| temp.path().join(name));
    let voters = NODES
        .map(|id| format!("{id}@127.0.0.1:{}:EBAQEBAQEBAQEBAQEBAQ{id}A", CONTROLLER_PORT + id))
        .join(",");
    for id in NODES {
        let config = configure(&restored, id);
        harness::run([
            "storage",
            "format",
            "-t",
            "AQEBAQEBAQEBAQEBAQEBAQ",
            "-c",
            &config,
            "--initial-controllers",
            &voters,
        ]);
    }
    let nodes = Nodes::start(&restored);
    let mut acknowledged = BTreeSet::new();
    nodes.write_and_read(&TOPICS[..1], &mut acknowledged);
    NODES
        .iter()
        .for_each(|id| copy_dir(&metadata_dir(&restored, *id), &metadata_dir(&backup, *id)));
    nodes.write_and_read(&TOPICS, &mut acknowledged);
    drop(nodes);

    NODES.iter().for_each(|id| fs::remove_dir_all(metadata_dir(&restored, *id)).unwrap());
    copy_dir(&restored, &wiped);
    NODES
        .iter()
        .for_each(|id| copy_dir(&metadata_dir(&backup, *id), &metadata_dir(&restored, *id)));
    repair_and_check(&restored, &[], acknowledged.clone());
    repair_and_check(&wiped, &["--release", "4.4"], acknowledged);
}

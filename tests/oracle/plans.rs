//! Repeats a few rows of `tests/data/cases/quorums.jsonl`: real controllers start on disks that a plan
//! has repaired.

use crate::support::faulty_quorum::{
    Scenario, TOPICS, assess_dir, contains, follow, metadata_dir, real_outcomes,
};
use crate::support::{project, walk};
use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Below the ephemeral port range, since the voter records name the ports in advance.
const PORT: u16 = 19_740;

struct Controller(Child);

impl Controller {
    fn start(scenario: Scenario, root: &Path, id: i32) -> Self {
        let address = |id: i32| format!("127.0.0.1:{}", i32::from(PORT) + id);
        let ids = 1..=scenario.voters;
        let quorum = if scenario.is_dynamic {
            format!("bootstrap.servers={}", ids.map(address).collect::<Vec<_>>().join(","))
        } else {
            format!(
                "voters={}",
                ids.map(|id| format!("{id}@{}", address(id))).collect::<Vec<_>>().join(",")
            )
        };
        let config = root.join(format!("{id}.properties"));
        let settings = [
            format!("process.roles=controller\nnode.id={id}\ncontroller.quorum.{quorum}"),
            format!("listeners=CONTROLLER://{}\ncontroller.listener.names=CONTROLLER", address(id)),
            format!("log.dirs={}\n", root.join(id.to_string()).display()),
        ];
        fs::write(&config, settings.join("\n")).unwrap();
        let mut command = Command::new("bash");
        command.arg(project().join("tests/oracle/run")).arg("server").arg(config);
        Self(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap())
    }
}

impl Drop for Controller {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The bytes of a node's segments, once they include a batch of a new leader.
fn log_after_election(node: &Path) -> Option<Vec<u8>> {
    let dir = metadata_dir(node);
    let epochs = fs::read_to_string(dir.join("leader-epoch-checkpoint")).ok()?;
    let segments = walk(&dir)
        .into_iter()
        .filter(|path| path.extension().is_some_and(|extension| extension == "log"));
    // A version, a count, and a line for each epoch.
    (epochs.lines().count() > 3)
        .then(|| segments.flat_map(|path| fs::read(path).unwrap()).collect())
}

#[test]
fn controllers_keep_expected_topics() {
    const REPEATED: [&str; 2] = ["3-static-Sound-Emptied-lagging", "3-dynamic-Emptied-Emptied"];
    let rows = real_outcomes();
    for name in REPEATED {
        let (scenario, real) = rows.iter().find(|(scenario, _)| scenario.name() == name).unwrap();
        let temp = tempfile::tempdir().unwrap();
        scenario.write(temp.path(), PORT);
        let started = follow(&assess_dir(temp.path())).started;
        let _running: Vec<_> =
            started.iter().map(|&id| Controller::start(*scenario, temp.path(), id)).collect();
        // The first start may have to download Kafka.
        let deadline = Instant::now() + Duration::from_secs(600);
        for id in started {
            let log = loop {
                if let Some(log) = log_after_election(&temp.path().join(id.to_string())) {
                    break log;
                }
                assert!(Instant::now() < deadline, "{name}: node {id} has seen no leader");
                std::thread::sleep(Duration::from_millis(200));
            };
            let mut topics: Vec<&str> =
                TOPICS.into_iter().filter(|topic| contains(&log, topic.as_bytes())).collect();
            topics.sort_unstable();
            assert_eq!(real["topics"], serde_json::json!(topics), "{name}: node {id}");
        }
    }
}

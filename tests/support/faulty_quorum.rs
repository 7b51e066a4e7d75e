//! Controller quorums with faults on some disks, and a simulated operator who follows the repair
//! plan.
//!
//! Node 1 was the leader. It has the first fault, and the rest of a bare majority has the second.
//! Real Kafka starts on these directories.

use crate::support::builder::{LogBuilder, feature, snapshot, topic};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::evidence::collect;
use kraftlens::internal::log::LogOptions;
use kraftlens::internal::log::writer::{segment_name, snapshot_name};
use kraftlens::internal::plan::{Action, Assessment, Condition, FileEdit, assess};
use kraftlens::internal::record::{Fields, RecordBuilder, fields, record};
use std::fs;
use std::path::{Path, PathBuf};

pub(crate) const TOPICS: [&str; 3] = ["early", "middle", "late"];
const CLUSTER_ID: &str = "cXVvcnVtLW9mLWZhdWx0cw";
const TIME: i64 = 1_767_225_600_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Sound,
    /// The log ends before the last topic.
    Lagging,
    /// A new disk, formatted with the right ids.
    Emptied,
    /// A new disk, formatted with another cluster.id.
    Foreign,
    /// A bit has flipped in the batch of the second topic.
    Corrupt,
    /// The segment ends inside the batch of the last topic.
    Torn,
    NoSegment,
    EmptyQuorumState,
    /// A snapshot of the whole log that lacks the last topic and the footer.
    TruncatedSnapshot,
}

const FAULTS: [Fault; 9] = {
    use Fault::*;
    [
        Sound,
        Lagging,
        Emptied,
        Foreign,
        Corrupt,
        Torn,
        NoSegment,
        EmptyQuorumState,
        TruncatedSnapshot,
    ]
};

#[derive(Clone, Copy, Debug)]
pub(crate) struct Scenario {
    pub(crate) voters: i32,
    pub(crate) is_dynamic: bool,
    pub(crate) faults: [Fault; 2],
    /// Whether the voters without a fault have yet to fetch the last topic.
    pub(crate) minority_lags: bool,
}

impl Scenario {
    pub(crate) fn all() -> Vec<Self> {
        let mut all = Vec::new();
        for (voters, is_dynamic) in [(3, false), (3, true), (5, false), (5, true)] {
            for faults in FAULTS.into_iter().flat_map(|first| FAULTS.map(|second| [first, second]))
            {
                all.extend([false, true].map(|minority_lags| Self {
                    voters,
                    is_dynamic,
                    faults,
                    minority_lags,
                }));
            }
        }
        all
    }

    pub(crate) fn name(self) -> String {
        let kind = if self.is_dynamic { "dynamic" } else { "static" };
        let lag = if self.minority_lags { "-lagging" } else { "" };
        format!("{}-{kind}-{:?}-{:?}{lag}", self.voters, self.faults[0], self.faults[1])
    }

    pub(crate) fn majority(self) -> i32 {
        self.voters / 2 + 1
    }

    /// Writes the log directories `1`, `2` and so on. Node `n` listens on 127.0.0.1 at `port + n`.
    pub(crate) fn write(self, root: &Path, port: u16) {
        for id in 1..=self.voters {
            let fault = match id {
                1 => self.faults[0],
                _ if id <= self.majority() => self.faults[1],
                _ if self.minority_lags => Fault::Lagging,
                _ => Fault::Sound,
            };
            self.write_node(&root.join(id.to_string()), id, fault, port);
        }
    }

    fn write_node(self, dir: &Path, id: i32, fault: Fault, port: u16) {
        let is_new = matches!(fault, Fault::Emptied | Fault::Foreign);
        let cluster = if fault == Fault::Foreign { "YW5vdGhlci1jbHVzdGVyMQ" } else { CLUSTER_ID };
        let directory = directory_id(if is_new { id + 100 } else { id });
        fs::create_dir_all(dir).unwrap();
        let identity =
            format!("version=1\nnode.id={id}\ncluster.id={cluster}\ndirectory.id={directory}\n");
        fs::write(dir.join("meta.properties"), identity).unwrap();
        if is_new {
            return;
        }
        let records = self.records(port);
        let log = LogBuilder::from_timed(
            (0..).map(|offset| Timestamp(TIME + 500 * offset)).zip(&records),
        );
        let mut batches: Vec<Vec<u8>> = log.batches.into_iter().map(|batch| batch.bytes).collect();
        let [middle, late] = [1, 2].map(|n| {
            batches.iter().position(|bytes| contains(bytes, TOPICS[n].as_bytes())).unwrap()
        });
        match fault {
            Fault::Lagging => batches.truncate(late),
            Fault::Corrupt => *batches[middle].last_mut().unwrap() ^= 1,
            Fault::Torn => {
                batches.truncate(late + 1);
                batches[late].truncate(64);
            }
            _ => {}
        }
        let dir = metadata_dir(dir);
        fs::create_dir(&dir).unwrap();
        if fault != Fault::NoSegment {
            fs::write(dir.join(segment_name(Offset(0))), batches.concat()).unwrap();
        }
        fs::write(dir.join("leader-epoch-checkpoint"), "0\n1\n1 0\n").unwrap();
        let quorum_state =
            if fault == Fault::EmptyQuorumState { String::new() } else { self.quorum_state() };
        fs::write(dir.join("quorum-state"), quorum_state).unwrap();
        if fault == Fault::TruncatedSnapshot {
            let name = snapshot_name(Offset(records.len().try_into().unwrap()), Epoch(1));
            let snapshot = snapshot(Epoch(1), Timestamp(TIME), Timestamp(TIME), &records[1..late]);
            fs::write(dir.join(name), snapshot.finish_without_footer()).unwrap();
        }
    }

    pub(crate) fn quorum_state(self) -> String {
        let leader = r#""leaderId":1,"leaderEpoch":1,"votedId":-1"#;
        if self.is_dynamic {
            return format!(
                r#"{{{leader},"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}}"#
            );
        }
        let voters: Vec<String> =
            (1..=self.voters).map(|id| format!(r#"{{"voterId":{id}}}"#)).collect();
        let voters = voters.join(",");
        format!(
            "{{\"clusterId\":\"\",{leader},\"appliedOffset\":0,\
             \"currentVoters\":[{voters}],\"data_version\":0}}"
        )
    }

    fn records(self, port: u16) -> Vec<RecordBuilder> {
        let ids: Vec<Fields> = (1..=self.voters).map(|id| fields().set("VoterId", id)).collect();
        let election =
            record("LeaderChangeMessage", 0).set("LeaderId", 1).set("Voters", ids.clone());
        let mut records = vec![election.set("GrantingVoters", ids)];
        let endpoint = |id| {
            let port = port + u16::try_from(id).unwrap();
            fields().set("Name", "CONTROLLER").set("Host", "127.0.0.1").set("Port", port)
        };
        let range =
            |max: i16| fields().set("MinSupportedVersion", 0i16).set("MaxSupportedVersion", max);
        if self.is_dynamic {
            let voter = |id| {
                let voter = fields().set("VoterId", id).set("VoterDirectoryId", directory_id(id));
                voter.set("Endpoints", vec![endpoint(id)]).set("KRaftVersionFeature", range(1))
            };
            records.push(record("KRaftVersionRecord", 0).set("KRaftVersion", 1i16));
            records.push(
                record("VotersRecord", 0)
                    .set("Voters", (1..=self.voters).map(voter).collect::<Vec<_>>()),
            );
        }
        records.push(feature("metadata.version", 25));
        records.extend((1..=self.voters).map(|id| {
            let features = vec![
                range(25).set("Name", "metadata.version"),
                range(1).set("Name", "kraft.version"),
            ];
            let controller = record("RegisterControllerRecord", 0).set("ControllerId", id);
            let controller =
                controller.set("IncarnationId", directory_id(id + 50)).set("Features", features);
            controller.set("EndPoints", vec![endpoint(id).set("SecurityProtocol", 0i16)])
        }));
        for (index, name) in (0x11..).zip(TOPICS) {
            records.extend([
                topic(name, Uuid([index; 16])),
                record("NoOpRecord", 0),
                record("NoOpRecord", 0),
            ]);
        }
        records
    }
}

pub(crate) fn directory_id(node: i32) -> Uuid {
    Uuid([u8::try_from(node).unwrap(); 16])
}

pub(crate) fn metadata_dir(log_dir: &Path) -> PathBuf {
    log_dir.join("__cluster_metadata-0")
}

pub(crate) fn contains(bytes: &[u8], part: &[u8]) -> bool {
    memchr::memmem::find(bytes, part).is_some()
}

/// Assesses the cluster whose node directories are in `root`.
pub(crate) fn assess_dir(root: &Path) -> Assessment {
    let mut clusters = collect(&[root.to_owned()], &[], &LogOptions::default()).clusters;
    assert_eq!(clusters.len(), 1, "{} holds one cluster", root.display());
    assess(clusters.remove(0), &DiagnoseOptions::default(), &()).unwrap()
}

/// The result of following a plan and accepting its data loss.
#[derive(Debug, Default)]
pub(crate) struct FollowedPlan {
    /// The node ids of the first start. Empty if the plan starts nothing.
    pub(crate) started: Vec<i32>,
    /// The edits that wait for a leader.
    pub(crate) later: Vec<FileEdit>,
}

/// Carries out the steps up to the first start.
pub(crate) fn follow(Assessment { cluster, plan, .. }: &Assessment) -> FollowedPlan {
    let mut followed = FollowedPlan::default();
    for step in &plan.steps {
        if !matches!(
            step.only_if,
            None | Some(Condition::LossAccepted | Condition::ConfigsUnchanged)
        ) {
            continue;
        }
        match &step.action {
            Action::Edit { edit, .. } if followed.started.is_empty() => apply(edit),
            Action::Edit { edit, .. } => followed.later.push(edit.clone()),
            Action::Start { nodes } if followed.started.is_empty() => {
                followed.started =
                    nodes.iter().map(|&node| cluster.nodes[node].id().unwrap().0).collect();
            }
            _ => {}
        }
    }
    followed
}

pub(crate) fn apply(edit: &FileEdit) {
    let remove = |path: &Path| {
        if path.is_dir() {
            fs::remove_dir_all(path).unwrap();
        } else if path.exists() {
            fs::remove_file(path).unwrap();
        }
    };
    match edit {
        FileEdit::MoveAway { paths } => paths.iter().for_each(|path| remove(path)),
        FileEdit::Rename { from, to } => fs::rename(from, to).unwrap(),
        FileEdit::CopyLog { from, to } | FileEdit::RestoreLogDir { from, to } => {
            remove(to);
            crate::support::copy_dir(from, to);
        }
        FileEdit::WriteMetaProperties { path, lines } => {
            fs::write(path, lines.join("\n") + "\n").unwrap()
        }
        FileEdit::DeleteAppleDoubles { .. } => panic!("no fault here adds ._* files"),
        FileEdit::ChangeOwner { .. } => panic!("no fault here changes file owners"),
    }
}

/// The rows of `tests/data/cases/quorums.jsonl`: plans that were carried out on Kafka 4.4.0.
pub(crate) fn real_outcomes() -> Vec<(Scenario, serde_json::Value)> {
    let text = fs::read_to_string(crate::support::project().join("tests/data/cases/quorums.jsonl"))
        .unwrap();
    let rows = text.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    rows.map(|row| {
        (Scenario::all().into_iter().find(|one| one.name() == row["scenario"]).unwrap(), row)
    })
    .collect()
}

/// A checksum of the names and contents of all files below `root`.
pub(crate) fn checksum(root: &Path) -> u32 {
    crate::support::walk(root).iter().fold(0, |sum, path| {
        let sum = crc32c::crc32c_append(
            sum,
            path.strip_prefix(root).unwrap().to_str().unwrap().as_bytes(),
        );
        crc32c::crc32c_append(sum, &fs::read(path).unwrap())
    })
}

//! Log directories on which a real node of 4.4.0 was started: `tests/cases/starts.jsonl` has what came of it, and
//! `tests/cases/damaged.jsonl` what came of samples that were damaged at random.

use crate::started::{Start, starts};
use kraftlens::audit::{Effort, Parameters};
use kraftlens::diagnosis::{Diagnosis, judge_files, look};
use kraftlens::log::{Log, Options, recover};
use kraftlens::problem::Problem;
use kraftlens::verify::{Does, Step, verify};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

const METADATA: &str = "__cluster_metadata-0";

/// The metadata directory of a log directory, or of the first of several.
fn metadata(path: &Path) -> PathBuf {
    if path.ends_with(METADATA) {
        return path.into();
    }
    let mut dirs: Vec<_> = std::fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()).collect();
    dirs.sort();
    dirs.insert(0, path.into());
    dirs.into_iter().map(|dir| dir.join(METADATA)).find(|folder| folder.is_dir()).unwrap_or_else(|| path.join(METADATA))
}

#[test]
fn logs_are_opened_as_by_kafka() {
    let mut wrong = Vec::new();
    for start in starts() {
        let folder = metadata(&start.path);
        let recovery = match Log::open(&folder, &Options::default()) {
            Ok(log) => log.recovery().unwrap(),
            Err(_) => recover(&folder, &Options::default()).unwrap(),
        };
        let found = recovery.as_ref().ok().map(|log| {
            let mut found = serde_json::json!({"start": log.start.0, "end": log.end.0, "epoch": log.epoch.0});
            if let Some((end, epoch)) = log.checkpoint {
                found["snapshot"] = format!("{end}-{epoch}").into();
            }
            found
        });
        // With a foreign identity or topic id Kafka does not come to the log.
        let is_opened = start.kafka.get("log").is_some() || start.kafka["damage"].is_null();
        if is_opened && found.as_ref() != start.kafka.get("log") {
            wrong.push(format!("{}: {recovery:?}, Kafka {:?}", start.name, start.kafka.get("log")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// What keeps these from coming up is not in the metadata: other directories and identities of the log directories,
/// which `disks` judges, and a registration that the controllers refuse.
const ELSEWHERE: &[&str] = &[
    "cases/BR-02-wrong-file-given",
    "cases/BR-38-identity-mismatch/node-1001",
    "cases/KF-09-disks-in-the-wrong-machines/broker-21",
    // An ELR at a level that cannot hold it: the broker waits for ever to be caught up.
    "cases/BR-19-level-raised-then-downgraded/b-newer-record/__cluster_metadata-0",
];

/// Lines of `damaged.jsonl` that are judged by role: without a metadata.version only controllers stop.
const OF_BROKERS: &[&str] = &["damaged.jsonl:124:"];

/// What Kafka did with a directory, and what `verify` and the diagnosis make of it.
pub(crate) struct Verified {
    pub(crate) name: String,
    path: PathBuf,
    pub(crate) kafka: serde_json::Value,
    at_start: Vec<Step>,
    pub(crate) problems: Vec<Problem>,
    pub(crate) diagnosis: Diagnosis,
}

/// Shared between tests, because reading all directories takes seconds.
pub(crate) static VERIFIED: LazyLock<Vec<Verified>> = LazyLock::new(|| {
    let verified = |start: Start| {
        // Several copies are the business of `compare`.
        let report = verify(&start.path, &Options::default(), &mut |_| {}).ok()?;
        let image = report.state.as_ref().unwrap().image();
        let diagnosis = Diagnosis::of(&look(image.log(), &Parameters::default(), Effort::First, &()).unwrap());
        let problems = judge_files(&report.problems, image);
        Some(Verified {
            name: start.name,
            path: start.path,
            kafka: start.kafka,
            at_start: report.at_start,
            problems,
            diagnosis,
        })
    };
    starts().into_iter().filter_map(verified).collect()
});

/// Whether a node comes up, as the steps of its next start say.
#[test]
fn nodes_come_up_as_predicted() {
    let mut wrong = Vec::new();
    for start in VERIFIED.iter() {
        // Kafka was given an identity where a directory has none.
        let given = |step: &Step| step.place.file.as_ref().is_some_and(|file| file.ends_with("meta.properties"));
        let stops =
            |does: &Does| !matches!(does, Does::CutsLog | Does::SwapsSegment | Does::DropsLog | Does::BeginsLog);
        let steps = start.at_start.iter().filter(|step| !(start.path.ends_with(METADATA) && given(step)));
        let does: Vec<Does> = steps.map(|step| step.does).collect();
        let found = match does.iter().find(|does| stops(does)) {
            None | Some(Does::LoadsPart) => "up",
            Some(Does::Hangs) => "hangs",
            Some(_) => "failed",
        };
        if found != start.kafka["start"]
            && !ELSEWHERE.contains(&start.name.as_str())
            && !OF_BROKERS.iter().any(|line| start.name.starts_with(line))
        {
            wrong.push(format!(
                "{}: {found}, Kafka {} {}; {does:?}",
                start.name, start.kafka["start"], start.kafka["fault"]
            ));
        }
    }
    assert!(wrong.is_empty(), "{} wrong\n{}", wrong.len(), wrong.join("\n"));
}

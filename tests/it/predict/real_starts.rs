//! Log directories on which a real 4.4.0 node was started. `tests/data/cases/starts.jsonl` has the
//! outcomes, and `tests/data/cases/damaged.jsonl` has those for randomly damaged samples.

use crate::assessed::{assess_only, describe};
use crate::support::recorded_starts::{RecordedStart, starts};
use crate::support::sweep;
use kraftlens::internal::base::problem::{Code, StartupEffect};
use kraftlens::internal::diagnosis::{Cause, DiagnoseOptions};
use kraftlens::internal::evidence::collect;
use kraftlens::internal::log::{Log, LogOptions, simulate_dir_recovery};
use kraftlens::internal::plan::{Action, Assessment, FileEdit, Step};
use kraftlens::internal::predict::StartupEvent;
use rayon::prelude::*;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

const METADATA: &str = "__cluster_metadata-0";

/// The metadata directory of a log directory, or of the first of several.
fn metadata(path: &Path) -> PathBuf {
    if path.ends_with(METADATA) {
        return path.into();
    }
    let mut dirs: Vec<_> =
        std::fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()).collect();
    dirs.sort();
    dirs.insert(0, path.into());
    dirs.into_iter()
        .map(|dir| dir.join(METADATA))
        .find(|dir| dir.is_dir())
        .unwrap_or_else(|| path.join(METADATA))
}

#[test]
fn log_recovery_matches_kafka() {
    let mut wrong = Vec::new();
    for start in sweep::one_in(8, starts()) {
        let dir = metadata(&start.path);
        let recovery = match Log::open(&dir, &LogOptions::default()) {
            Ok(log) => log.simulate_recovery().unwrap(),
            Err(_) => simulate_dir_recovery(&dir, &LogOptions::default()).unwrap(),
        };
        let found = recovery.as_ref().ok().map(|log| {
            let mut found =
                serde_json::json!({"start": log.start.0, "end": log.end.0, "epoch": log.epoch.0});
            if let Some((end, epoch)) = log.snapshot_id {
                found["snapshot"] = format!("{end}-{epoch}").into();
            }
            found
        });
        // With a foreign or empty identity or topic id, Kafka stops before it opens the log.
        let is_stopped_early =
            !start.kafka["damage"].is_null() || start.name.ends_with("/all-files-empty");
        let is_opened = start.kafka.get("log").is_some() || !is_stopped_early;
        if is_opened && found.as_ref() != start.kafka.get("log") {
            wrong.push(format!("{}: {recovery:?}, Kafka {:?}", start.name, start.kafka.get("log")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// These fail to start for reasons outside the metadata: other directories and the identities of
/// log directories, which the diagnosis reports, and a registration that the controllers refuse.
const OUTSIDE_METADATA: &[&str] = &[
    "cases/disks/wrong-file-given",
    "cases/disks/identity-mismatch/node-1001",
    "cases/disks/in-the-wrong-machines/broker-21",
    // Its level is in confluent.metadata.version, which only Confluent Server reads.
    "cases/records/confluent-tags/confluent",
    // An ELR at a level that does not support it: the broker never catches up.
    "cases/upgrades/level-raised/b-newer-record/__cluster_metadata-0",
];

/// Lines of `damaged.jsonl` whose outcome depends on the role: without a metadata.version only
/// controllers stop.
const BROKER_ONLY: &[&str] = &["damaged.jsonl:124:"];

/// Each directory with its answer. Shared between tests, because reading all of them takes seconds.
static ASSESSED: LazyLock<Vec<(RecordedStart, Assessment)>> = LazyLock::new(|| {
    let assess = |start: RecordedStart| {
        let evidence = collect(std::slice::from_ref(&start.path), &[], &LogOptions::default());
        // Kafka was started on one node, so the answer for several says nothing about that start.
        let is_one = matches!(evidence.clusters.as_slice(), [cluster] if cluster.nodes.len() == 1);
        let assessment = is_one.then(|| assess_only(evidence, &DiagnoseOptions::default()))?;
        // A static is never dropped, so delete the temporary copy now.
        Some((RecordedStart { temp_dir: None, ..start }, assessment))
    };
    let all = sweep::one_in(8, starts());
    let count = all.len();
    let assessed: Vec<_> = all.into_par_iter().filter_map(assess).collect();
    assert!(
        assessed.len() * 20 > count * sweep::quick_or_full(10, 19),
        "only {} of {count} directories are one node",
        assessed.len()
    );
    assessed
});

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn nodes_come_up_as_predicted() {
    use StartupEffect::{
        DropsLog, Hangs, LoadsPartialSnapshot, StartsEmpty, SwapsSegment, Truncates,
    };
    let mut wrong = Vec::new();
    for (start, answer) in ASSESSED.iter() {
        // For the real start, a meta.properties was added to directories without one.
        let is_given = |event: &StartupEvent| {
            start.path.ends_with(METADATA)
                && event.location.file.as_ref().is_some_and(|f| f.ends_with("meta.properties"))
        };
        let events = answer.diagnosis.outcome.nodes[0]
            .metadata
            .events
            .iter()
            .filter(|event| !is_given(event));
        let effects: Vec<StartupEffect> = events.map(|event| event.effect).collect();
        let stops = |effect: &&StartupEffect| {
            !matches!(effect, Truncates | SwapsSegment | DropsLog | StartsEmpty)
        };
        let found = match effects.iter().find(stops) {
            None | Some(LoadsPartialSnapshot) => "up",
            Some(Hangs) => "hangs",
            Some(_) => "failed",
        };
        if found != start.kafka["start"]
            && !OUTSIDE_METADATA.contains(&start.name.as_str())
            && !BROKER_ONLY.iter().any(|line| start.name.starts_with(line))
        {
            wrong.push(format!(
                "{}: {found}, Kafka {} {}; {effects:?}",
                start.name, start.kafka["start"], start.kafka["fault"]
            ));
        }
    }
    assert!(wrong.is_empty(), "{} wrong\n{}", wrong.len(), wrong.join("\n"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn diagnosis_agrees_with_kafka() {
    let mut wrong = Vec::new();
    for (start, answer) in ASSESSED.iter() {
        let diagnosis = &answer.diagnosis;
        let is_up = start.kafka["start"] == "up";
        // For the real start, a meta.properties was added to directories without one.
        let refuses = |cause: &Cause| {
            cause.problem.startup_effect == Some(StartupEffect::Refuses)
                && cause.problem.code != Code::NoMetaProperties
        };
        let fault = if diagnosis.worst_severity().is_none()
            && diagnosis.no_problem_caveat().is_none()
            && !is_up
            && !diagnosis.has_code(Code::OTHER_DISTRIBUTION)
        {
            "healthy, but Kafka does not come up"
        } else if is_up && diagnosis.actionable_causes().any(refuses) {
            "refused, but Kafka comes up"
        } else if diagnosis.worst_severity().is_some() && answer.plan.steps.is_empty() {
            "a problem without a step"
        } else {
            continue;
        };
        wrong.push(format!("{}: {fault}{}", start.name, describe(answer)));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// One node's files never show that another node has its records.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn lone_node_drops_log_only_conditionally() {
    let mut drop_count = 0;
    for (start, answer) in ASSESSED.iter() {
        let drops_log = |step: &&Step| {
            matches!(&step.action, Action::Edit { edit: FileEdit::MoveAway { paths }, .. }
                if paths.iter().any(|path| path.ends_with(METADATA)))
        };
        for step in answer.plan.steps.iter().filter(drops_log) {
            assert!(step.only_if.is_some(), "{}{}", start.name, describe(answer));
            drop_count += 1;
        }
    }
    if sweep::is_full() {
        assert!(drop_count > 0);
    }
}

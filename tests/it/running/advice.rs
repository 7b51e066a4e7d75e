//! Advice for a running cluster keeps it running.

use super::{ALL_NODES, FakeKafka, HOUR_MS, open_cluster};
use crate::assessed::{assess_path, codes, describe, edits, ids};
use crate::cli::{arg, command};
use crate::recover::Drill;
use crate::support::sweep;
use itertools::Itertools as _;
use kraftlens::internal::plan::{Action, Assessment};
use kraftlens::internal::predict::outage::{
    Component, FailedComponents, Outage, Readiness, ServingCluster,
};
use std::collections::BTreeSet;
use std::fs;

/// The most of these nodes that the steps have down at once.
fn most_down(answer: &Assessment, among: [i32; 3]) -> usize {
    let mut down = BTreeSet::new();
    let mut most = 0;
    for step in &answer.plan.steps {
        match &step.action {
            Action::Stop { nodes } => down.extend(ids(&answer.cluster, nodes)),
            Action::Start { nodes } => down.retain(|id| !ids(&answer.cluster, nodes).contains(id)),
            Action::Recover { .. } => down.extend(ALL_NODES),
            _ => {}
        }
        most = most.max(among.iter().filter(|id| down.contains(id)).count());
    }
    most
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_plan_stops_a_majority_of_running_voters() {
    for name in ["corrupt-batch-everywhere", "poison-record", "backup-only"] {
        let drill = Drill::new(name);
        assert!(most_down(&assess_path(drill.root()), [1, 2, 3]) > 1, "{name}");

        let answer = FakeKafka::new(&ALL_NODES, HOUR_MS).assess(drill.root());
        assert!(!codes(&answer).is_empty(), "{name}");
        assert!(most_down(&answer, [1, 2, 3]) <= 1, "{name}: {}", describe(&answer));
    }
}

#[test]
fn running_voters_are_repaired_one_after_the_other() {
    let drill = open_cluster();
    for id in 1..=3 {
        let path = format!("controller-{id}/data/__cluster_metadata-0/notes.log");
        fs::write(drill.path(&path), "").unwrap();
    }
    assert_eq!(most_down(&assess_path(drill.root()), [1, 2, 3]), 3);

    let answer = FakeKafka::new(&ALL_NODES, HOUR_MS).assess(drill.root());
    assert_eq!(edits(&answer).len(), 3, "{}", describe(&answer));
    assert_eq!(most_down(&answer, [1, 2, 3]), 1, "{}", describe(&answer));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn last_running_replica_is_not_stopped() {
    let drill = open_cluster();
    fs::create_dir(drill.path("broker-4/data/notes")).unwrap();
    let answer = FakeKafka::new(&[1, 2, 3, 4], 0).assess(drill.root());
    assert_eq!(codes(&answer), ["unexpected-directory"]);
    assert_eq!(most_down(&answer, [4, 5, 6]), 0, "{}", describe(&answer));
}

/// Whether `whatif` allows what the steps have stopped at each point.
fn check_steps_do_no_harm(answer: &Assessment) -> Result<(), String> {
    let image = answer.diagnosis.audited_state.image();
    let nodes = &answer.cluster.nodes;
    let files: Vec<_> = nodes.iter().filter_map(|node| node.config.clone()).collect();
    let readiness = Readiness::new(&answer.cluster, &answer.diagnosis.outcome);
    let serving = ServingCluster::new(image, &files, readiness);

    let mut stopped = BTreeSet::new();
    for step in &answer.plan.steps {
        match &step.action {
            Action::Stop { nodes } => stopped.extend(ids(&answer.cluster, nodes)),
            Action::Start { nodes } => {
                stopped.retain(|id| !ids(&answer.cluster, nodes).contains(id));
            }
            Action::Recover { .. } => stopped.extend(ALL_NODES),
            _ => continue,
        }
        let parts: Vec<_> = stopped.iter().copied().map(Component::Node).collect();
        let outage = Outage::simulate(&serving, FailedComponents::resolve(image, nodes, &parts)?);
        if !outage.affected_partitions.is_empty() || outage.quorum.has_majority == Some(false) {
            return Err(format!("stopping {stopped:?} does harm:{}", describe(answer)));
        }
    }
    Ok(())
}

/// Advice does no harm: with each node down in turn, and a fault on another.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_step_stops_a_node_that_the_cluster_needs() {
    let faults = ["notes", "__cluster_metadata-0/notes.log"];
    let pairs = ALL_NODES.into_iter().permutations(2).cartesian_product(faults);
    for (pair, fault) in sweep::one_in(6, pairs) {
        let [down, faulty] = pair[..] else { unreachable!() };
        let drill = open_cluster();
        let role = if faulty <= 3 { "controller" } else { "broker" };
        let path = drill.path(&format!("{role}-{faulty}/data/{fault}"));
        if fault.ends_with(".log") { fs::write(path, "") } else { fs::create_dir(path) }.unwrap();

        let running: Vec<i32> = ALL_NODES.into_iter().filter(|id| *id != down).collect();
        let answer = FakeKafka::new(&running, 0).assess(drill.root());
        if let Err(message) = check_steps_do_no_harm(&answer) {
            panic!("node {down} is down, node {faulty} has {fault}: {message}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn broker_is_not_stopped_if_writes_would_fail() {
    let drill = open_cluster();
    fs::create_dir(drill.path("broker-4/data/lost+found")).unwrap();
    let answer = FakeKafka::new(&[1, 2, 3, 4, 5], 0).assess(drill.root());
    assert_eq!(codes(&answer), ["unexpected-directory"]);
    assert_eq!(most_down(&answer, [4, 5, 6]), 0, "{}", describe(&answer));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn recover_begins_with_the_running_nodes() {
    let drill = open_cluster();
    let lock = fs::File::create(drill.path("broker-4/data/.lock")).unwrap();
    rustix::fs::fcntl_lock(&lock, rustix::fs::FlockOperation::NonBlockingLockExclusive).unwrap();

    // The first is planned, and the second refused. A process does not see its own lock.
    for path in [drill.root(), &drill.path("broker-4")] {
        let output = command().args(["recover", arg(path)]).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(text.lines().next().unwrap().contains("Node 4 is running"), "{text}");
    }
}

#[test]
fn split_brain_is_stopped_although_it_runs() {
    let drill = Drill::new("split-brain");
    let answer = FakeKafka::new(&ALL_NODES, HOUR_MS).assess(drill.root());
    assert_eq!(most_down(&answer, [1, 2, 3]), 3, "{}", describe(&answer));
}

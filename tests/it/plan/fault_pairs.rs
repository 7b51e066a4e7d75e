//! Applies the plan for every pair of faults to the files. The results are checked against a model
//! of Raft that parses the bytes independently, and against a table of what real nodes did.

use crate::support::faulty_quorum::{
    Scenario, TOPICS, apply, assess_dir, checksum, contains, directory_id, follow, metadata_dir,
    real_outcomes,
};
use crate::support::sweep;
use kraftlens::internal::base::problem::Severity;
use kraftlens::internal::diagnosis::Scope;
use kraftlens::internal::plan::{Assessment, Safety};
use rayon::prelude::*;
use std::fs;
use std::path::Path;

const PORT: u16 = 9090;
const SEGMENT: &str = "00000000000000000000.log";

/// The batches of a node's segment, each with whether its CRC is right.
fn batches(node: &Path) -> Vec<(Vec<u8>, bool)> {
    let bytes = fs::read(metadata_dir(node).join(SEGMENT)).unwrap_or_default();
    let mut rest = bytes.as_slice();
    let mut all = Vec::new();
    let number = |bytes: &[u8], position: usize| {
        u32::from_be_bytes(bytes[position..position + 4].try_into().unwrap())
    };
    while rest.len() > 12
        && let Some((batch, after)) = rest.split_at_checked(12 + number(rest, 8) as usize)
    {
        all.push((batch.to_vec(), number(batch, 17) == crc32c::crc32c(&batch[21..])));
        rest = after;
    }
    all
}

/// What Kafka's recovery leaves of a node's log.
fn recovered(node: &Path) -> Vec<u8> {
    batches(node)
        .into_iter()
        .take_while(|(_, is_valid)| *is_valid)
        .flat_map(|(bytes, _)| bytes)
        .collect()
}

/// The topics that are readable on some disk, except those that the plan declares lost.
fn promised_topics(scenario: Scenario, root: &Path, assessment: &Assessment) -> Vec<&'static str> {
    let all = (1..=scenario.voters).flat_map(|id| batches(&root.join(id.to_string())));
    let readable: Vec<u8> =
        all.filter(|(_, is_valid)| *is_valid).flat_map(|(bytes, _)| bytes).collect();
    let lost = &assessment.plan.loss.objects;
    let is_announced = |name: &str| lost.iter().any(|object| object.as_topic() == Some(name));
    TOPICS
        .into_iter()
        .filter(|name| contains(&readable, name.as_bytes()) && !is_announced(name))
        .collect()
}

/// Whether a node counts as the voter with its id. An error if it would not start with all of its
/// log.
fn can_vote(scenario: Scenario, node: &Path, id: i32) -> Result<bool, String> {
    let files = if metadata_dir(node).exists() {
        crate::support::walk(&metadata_dir(node))
    } else {
        Vec::new()
    };
    if files.iter().any(|file| file.extension().is_some_and(|extension| extension == "checkpoint"))
    {
        return Err(format!("node {id} loads a truncated snapshot"));
    }
    if fs::read(metadata_dir(node).join("quorum-state")).is_ok_and(|bytes| bytes.is_empty()) {
        return Err(format!("node {id} refuses its quorum-state"));
    }
    let identity = fs::read_to_string(node.join("meta.properties")).unwrap();
    if !identity.contains("cluster.id=cXVv") {
        return Err(format!("node {id} belongs to another cluster"));
    }
    Ok(!scenario.is_dynamic || identity.contains(&directory_id(id).to_string()))
}

fn check(scenario: Scenario) -> Result<(), String> {
    let temp = tempfile::tempdir().unwrap();
    let root = temp.path();
    let node = |id: i32| temp.path().join(id.to_string());
    scenario.write(root, PORT);
    let assessment = assess_dir(root);
    let plan = &assessment.plan;
    if plan.safety_of_given_nodes() == Safety::Unknown
        || (plan.safety_of_given_nodes() == Safety::Safe) != plan.loss.is_empty()
    {
        return Err(format!(
            "all voters are here, but the plan is {:?} with {:?}",
            plan.safety_of_given_nodes(),
            plan.loss
        ));
    }
    let has_complete_log =
        (1..=scenario.voters).any(|id| contains(&recovered(&node(id)), TOPICS[2].as_bytes()));
    if has_complete_log && plan.safety_of_given_nodes() != Safety::Safe {
        return Err("a node has the complete log, but the plan is not safe".to_owned());
    }
    let promised = promised_topics(scenario, root, &assessment);
    let mut followed = follow(&assessment);
    if followed.started.is_empty() {
        // If the plan has no start step, assume that the operator starts all nodes.
        followed.started = (1..=scenario.voters).collect();
    }
    let mut logs = Vec::new();
    for &id in &followed.started {
        logs.extend(can_vote(scenario, &node(id), id)?.then(|| recovered(&node(id))));
    }
    // Seen on real nodes: a former leader that lost its quorum-state stops if others still follow
    // it.
    let has_quorum_state = |id: &i32| metadata_dir(&node(*id)).join("quorum-state").exists();
    if followed.started.contains(&1)
        && !has_quorum_state(&1)
        && followed.started.iter().any(has_quorum_state)
    {
        return Err("node 1 lost its quorum-state, but others still follow it".to_owned());
    }
    // All records have one epoch, so a candidate gets the votes of those whose log is no longer
    // than its own.
    logs.sort_by_key(Vec::len);
    let worst_leader = logs
        .get(scenario.majority() as usize - 1)
        .ok_or("the nodes that start have no majority")?;
    if let Some(lost) = promised.iter().find(|name| !contains(worst_leader, name.as_bytes())) {
        return Err(format!("a leader without {lost} can win"));
    }
    followed.later.iter().for_each(apply);
    for id in 1..=scenario.voters {
        can_vote(scenario, &node(id), id)?;
        fs::create_dir_all(metadata_dir(&node(id))).unwrap();
        // A node that has run again has the leader's log, and remembers the election.
        fs::write(metadata_dir(&node(id)).join(SEGMENT), worst_leader).unwrap();
        fs::write(metadata_dir(&node(id)).join("quorum-state"), scenario.quorum_state()).unwrap();
    }
    let after = assess_dir(root).diagnosis;
    let mut left = after
        .actionable_causes()
        .filter(|cause| matches!(cause.scope, Scope::Quorum | Scope::Files));
    match left.find(|cause| cause.problem.severity == Severity::Error) {
        Some(cause) => Err(format!("{} is left", cause.problem.code)),
        None => Ok(()),
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_plan_resolves_its_faults_and_loses_only_what_it_announces() {
    let check =
        |scenario: Scenario| Some(format!("{}: {}", scenario.name(), check(scenario).err()?));
    let failures: Vec<String> =
        sweep::one_in(15, Scenario::all()).into_par_iter().filter_map(check).collect();
    assert!(failures.is_empty(), "{} plans fail:\n{}", failures.len(), failures.join("\n"));
}

/// With `KRAFTLENS_EXPORT=DIR`, also writes the directories of all scenarios to DIR, to make new
/// rows for the table.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn plans_match_real_node_outcomes() {
    if let Some(out) = std::env::var_os("KRAFTLENS_EXPORT") {
        for scenario in Scenario::all() {
            let root = Path::new(&out).join(scenario.name());
            scenario.write(&root, PORT);
            let started = follow(&assess_dir(&root)).started;
            let row = serde_json::json!({
                "scenario": scenario.name(), "checksum": checksum(&root), "started": started
            });
            fs::write(root.with_extension("json"), row.to_string()).unwrap();
        }
    }
    let rows = real_outcomes();
    assert!(!rows.is_empty());
    for (scenario, real) in rows {
        let temp = tempfile::tempdir().unwrap();
        let name = scenario.name();
        scenario.write(temp.path(), PORT);
        let assessment = assess_dir(temp.path());
        let mut promised = promised_topics(scenario, temp.path(), &assessment);
        promised.sort_unstable();
        let started = follow(&assessment).started;
        assert_eq!(
            real["checksum"],
            checksum(temp.path()),
            "{name}: Kafka was started on other files"
        );
        assert_eq!(real["started"], serde_json::json!(started), "{name}: other nodes were started");
        assert_eq!(real["elected"], true, "{name}");
        assert_eq!(real["topics"], serde_json::json!(promised), "{name}");
    }
}

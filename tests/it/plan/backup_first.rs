//! If a partition is in danger, a backup comes before every step that is not known to be harmless.
//! What Kafka did without it is in `tests/data/chaos/README.md`.

use super::backups::{nodes_in, saved_cluster};
use crate::assessed::{assess_all, assess_path, assess_paths, describe, find};
use crate::cli::{arg, items, kraftlens, only_cluster, run_json};
use crate::support::{
    all_cases, case, copy_dir, has_facts, project, samples, subdirs, unpack, walk,
};
use kraftlens::internal::base::ids::{NodeId, Uuid};
use kraftlens::internal::base::problem::{Fix, FixAction, Precaution, When};
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::evidence::collect;
use kraftlens::internal::plan::{Action, Assessment, Condition, Step};
use kraftlens::internal::predict::ReplicaFault;
use kraftlens::internal::tui::HeadlessApp;
use rayon::prelude::*;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A partition's name, and a broker that may have its messages.
type Replica = (String, NodeId);

/// The law. It holds for every assessment that a test makes. Returns whether it had anything to
/// judge.
pub(crate) fn assert_backup_comes_first(answer: &Assessment) -> bool {
    let endangered = find_endangered_replicas(answer);
    if endangered.is_empty() {
        return false;
    }

    for cause in &answer.diagnosis.causes {
        let nodes = cause.node_ids(&answer.cluster);
        let names = cause.subject_ids().filter_map(|id| id.partition());
        let names = Vec::from_iter(names.map(|(topic, number)| format!("{topic}-{number}")));
        if !endangered.iter().any(|(name, id)| names.contains(name) || nodes.contains(id)) {
            continue;
        }

        for problem in cause.problems() {
            for (index, fix) in problem.fixes.iter().enumerate() {
                if is_exempt_fix(fix, fix.when.is_some_and(When::is_dangerous), answer) {
                    continue;
                }
                let mut earlier = problem.fixes[..index].to_vec();
                earlier.retain(|it| it.when.is_none() || it.when == fix.when);
                for replica in &endangered {
                    let has_backup = earlier.iter().any(|it| fix_backs_up(it, replica));
                    assert!(has_backup, "{}: {replica:?} before {}", problem.code, fix.text());
                }
            }
        }
    }

    let steps = &answer.plan.steps;
    let Some(first) = steps.iter().position(|step| !is_exempt(step, answer)) else { return false };
    let mut earlier = steps[..first].to_vec();
    earlier.retain(|it| it.only_if.is_none() || it.only_if == steps[first].only_if);
    for replica in &endangered {
        let has_backup = earlier.iter().any(|step| step_backs_up(step, replica, answer));
        assert!(has_backup, "{replica:?} before step {first}: {}", describe(answer));
    }
    true
}

/// The replicas of the partitions that are offline or have lost messages, except the empty ones.
fn find_endangered_replicas(answer: &Assessment) -> BTreeSet<Replica> {
    let diagnosis = &answer.diagnosis;
    let image = diagnosis.audited_state.image();
    let mut brokers = image.cluster().brokers().values();
    let is_shut_down = diagnosis.shutdown.is_some() && brokers.all(|broker| broker.fenced);
    let replaced = find(answer, "replaced-directory").is_some();

    let mut replicas = BTreeSet::new();
    for topic in image.topics().iter() {
        for partition in topic.partitions() {
            let mut outcomes = diagnosis.outcome.partitions.iter();
            let outcome =
                outcomes.find(|it| it.topic_id == topic.id() && it.partition == partition.id());
            let incomplete = outcome.map_or(&[][..], |it| &it.replicas);
            // A short log may only lag. That is no loss, unless no disk has the messages.
            let is_gone = outcome.is_some_and(|it| !it.gone.is_empty());
            let has_loss = incomplete.iter().any(|replica| {
                let could_lead =
                    last_candidates(answer, topic.id(), partition.id()).contains(&replica.broker);
                replica.is_certain_loss()
                    && (replica.fault != ReplicaFault::ShortLog || could_lead || is_gone)
            });
            if !has_loss && (partition.leader().0 >= 0 || is_shut_down) {
                continue;
            }

            let view = image.partition_view(partition);
            for broker in view.replicas.iter() {
                let is_gone = incomplete.iter().any(|it| {
                    it.broker == broker
                        && matches!(it.fault, ReplicaFault::NoDisk | ReplicaFault::NoDirectory)
                });
                // A replica on a new disk keeps its right to lead.
                let could_lead = view.isr.contains(&broker)
                    || view.elr.contains(&broker)
                    || view.last_known_elr.contains(&broker);
                if !(is_gone || (replaced && could_lead)) {
                    let name = format!("{}-{}", topic.name(), partition.id());
                    replicas.insert((name, NodeId(broker)));
                }
            }
        }
    }
    replicas
}

/// The ISR, the ELR and the last known ELR at the end of the log.
fn last_candidates(answer: &Assessment, topic: Uuid, number: i32) -> Vec<i32> {
    let image = answer.cluster.best_node().state().image();
    let partition = image.topics().by_id(topic).and_then(|topic| topic.partition(number));
    let Some(partition) = partition else { return Vec::new() };

    let view = image.partition_view(partition);
    [view.isr, view.elr, view.last_known_elr].iter().flat_map(|list| list.iter()).collect()
}

fn is_exempt(step: &Step, answer: &Assessment) -> bool {
    let is_dangerous =
        matches!(step.only_if, Some(Condition::Dangerous { .. } | Condition::LossAccepted));
    let is_simulated = answer.diagnosis.outcome.missing_input.is_none();
    match &step.action {
        Action::Fix { fix, .. } => is_exempt_fix(fix, is_dangerous, answer),
        Action::Edit { .. } => is_simulated,
        Action::Start { .. } => {
            let nodes = step.action.node_ids(&answer.cluster);
            is_simulated || (!is_dangerous && !is_restart(&nodes, answer))
        }
        Action::Stop { .. }
        | Action::Backup { .. }
        | Action::WaitForLeader { .. }
        | Action::AuditWithVoters { .. }
        | Action::AuditWithBrokers { .. }
        | Action::VerifyDeep
        | Action::FindCopy
        | Action::UseOriginal { .. } => true,
        _ => false,
    }
}

fn is_exempt_fix(fix: &Fix, is_dangerous: bool, answer: &Assessment) -> bool {
    match &fix.action {
        FixAction::Start { nodes, .. } => !is_dangerous && !is_restart(nodes, answer),
        FixAction::Inspect { command, .. } => {
            command.as_ref().is_none_or(|command| command.argv[0] == "kraftlens")
        }
        FixAction::Stop { .. }
        | FixAction::Wait(_)
        | FixAction::CatchUp { .. }
        | FixAction::Precaution { .. } => true,
        _ => false,
    }
}

fn is_restart(nodes: &[NodeId], answer: &Assessment) -> bool {
    let mut running = answer.cluster.nodes.iter().filter(|node| node.sighting.is_some());
    running.any(|node| node.id().is_some_and(|id| nodes.contains(&id)))
}

fn fix_backs_up(fix: &Fix, (name, broker): &Replica) -> bool {
    let FixAction::Precaution { kind: Precaution::Backup { brokers, partitions }, .. } =
        &fix.action
    else {
        return false;
    };
    brokers.contains(broker) && (partitions.is_empty() || partitions.contains(name))
}

fn step_backs_up(step: &Step, replica: &Replica, answer: &Assessment) -> bool {
    match &step.action {
        Action::Fix { fix, .. } => fix_backs_up(fix, replica),
        Action::Backup { paths } => answer.cluster.nodes.iter().any(|node| {
            node.id() == Some(replica.1)
                && node.log_dirs.iter().all(|disk| paths.iter().any(|path| **path == *disk.path))
        }),
        _ => false,
    }
}

/// Each node below `root`, and each folder that has nodes.
fn find_nodes_and_clusters(root: &Path) -> BTreeSet<PathBuf> {
    let mut inputs = BTreeSet::new();
    for file in walk(root).iter().filter(|file| file.ends_with("meta.properties")) {
        let above = file.ancestors().skip(2).take(2);
        inputs
            .extend(above.filter(|dir| *dir != root && dir.starts_with(root)).map(Path::to_owned));
    }
    inputs
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn backup_comes_first_in_every_saved_cluster() {
    let temp = tempfile::tempdir().unwrap();
    let mut inputs = BTreeSet::from_iter(all_cases());
    inputs.extend(subdirs(&samples()));
    for subject in subdirs(&case("")) {
        inputs.extend(find_nodes_and_clusters(&subject));
    }
    for (index, archive) in walk(&project().join("tests/data")).iter().enumerate() {
        if archive.to_string_lossy().ends_with(".tar.zst") {
            let into = temp.path().join(index.to_string());
            std::fs::create_dir(&into).unwrap();
            unpack(archive, "", &into);
            inputs.extend(find_nodes_and_clusters(&into));
        }
    }

    let judged = inputs.into_par_iter().filter(|path| {
        let evidence = collect(std::slice::from_ref(path), &[], &Default::default());
        let answers = assess_all(evidence, &DiagnoseOptions::default());
        answers.iter().any(assert_backup_comes_first)
    });
    assert!(judged.count() > 100);
}

/// The kind of each step, with its nodes, and with `?` if it has a condition of its own.
fn outline(paths: &[PathBuf]) -> Vec<String> {
    let mut args = vec!["audit"];
    args.extend(paths.iter().map(|path| arg(path)));
    items(&only_cluster(&args)["plan"]["steps"]).iter().map(outline_step).collect()
}

fn outline_step(step: &Value) -> String {
    let action = &step["action"];
    let kind = action["fix"].as_str().or(action["kind"].as_str()).unwrap();
    let condition = step["onlyIf"]["kind"].as_str();
    let mark = if condition.is_none_or(|kind| kind == "not-copies") { "" } else { "?" };
    format!("{kind}{mark} {}", action["nodes"])
}

#[test]
fn lost_voter_that_was_a_broker_gets_no_stand_in() {
    let (_temp, dir) = saved_cluster("lost-combined-nodes");
    let nodes = nodes_in(&dir, &[1, 4, 5]);
    assert_eq!(
        outline(&nodes),
        ["inspect []", "backup [1]", "stop? [1,4,5]", "backup? [1]", "recover? []"]
    );

    let answer = assess_paths(&nodes);
    let [.., backup, recover] = &answer.plan.steps[..] else { panic!() };
    assert_eq!(backup.action, Action::Backup { paths: vec![dir.join("node-1/data")] });
    assert!(matches!(recover.action, Action::Recover { is_lossless: true, .. }));

    let page = kraftlens(["audit", arg(&dir)]).out;
    assert!(page.contains("--lost-node=2 --lost-node=3"), "{page}");
}

#[test]
fn broker_is_stopped_and_audited_again_before_it_gets_a_new_disk() {
    let (_temp, dir) = saved_cluster("new-disk");
    let steps = outline(&nodes_in(&dir, &[1]));
    assert_eq!(steps, ["wait []", "backup [4,5]", "stop? [4]", "manual []", "check [4,5]"]);
}

#[test]
fn broker_with_a_failed_disk_keeps_running_until_the_repair() {
    let (_temp, dir) = saved_cluster("needed-voter");
    assert_eq!(
        outline(&[dir.join("node-1.tar.gz")]),
        [
            "wait []",
            "backup [2]",
            "start? [3]",
            "wait-to-catch-up? [3]",
            "stop? [2]",
            "manual []",
            "check [2]",
            "start [3]"
        ]
    );

    let steps = outline(&[dir]);
    let mut before_stop = steps.iter().take_while(|step| !step.starts_with("stop"));
    assert!(before_stop.any(|step| step == "backup [2]"), "{steps:?}");
    assert!(steps.contains(&"stop? [2]".to_owned()), "{steps:?}");
}

#[test]
fn stand_in_comes_after_a_look_at_the_brokers_or_their_backup() {
    let (_temp, dir) = saved_cluster("stale-controller");
    let before_stand_in = |ids: &[i32]| {
        let mut steps = outline(&nodes_in(&dir, ids));
        let stand_in = steps.iter().position(|step| step == "replace-voter? [2]").unwrap();
        steps.truncate(stand_in);
        steps
    };

    assert_eq!(
        before_stand_in(&[1, 7, 8]),
        ["inspect []", "backup [1]", "inspect-brokers []", "stop? [4,5,6]", "backup? [4,5,6]"]
    );
    assert_eq!(before_stand_in(&[1, 5, 7, 8])[3..], ["stop? [4,6]", "backup? [4,6]"]);
    assert_eq!(before_stand_in(&[1, 4, 5, 6, 7, 8]), ["inspect []", "backup [4]"]);
}

/// Whoever cannot pass the broker still has to take the backup that replaces the check.
#[test]
fn request_for_the_brokers_does_not_replace_the_check_before_a_start() {
    let (_temp, dir) = saved_cluster("shorter-log");
    let steps = outline(&nodes_in(&dir, &[5, 6]));
    assert!(steps.contains(&"inspect-brokers []".to_owned()), "{steps:?}");

    let start = steps.iter().position(|step| step == "start [4]").unwrap();
    assert_eq!(steps[start - 1], "check [4]");
}

#[test]
fn brokers_are_not_stopped_for_a_stand_in_that_a_masked_copy_cannot_provide() {
    let (temp, dir) = saved_cluster("stale-controller");
    let mut paths = nodes_in(&dir, &[1, 7, 8]);
    let bundle = temp.path().join("node-1.tar.gz");
    assert_eq!(kraftlens(["bundle", arg(&paths[0]), "--out", arg(&bundle)]).status, 0);
    paths[0] = bundle;

    let steps = outline(&paths);
    assert_eq!(steps[2..], ["inspect-brokers []", "use-original? [1]"]);
}

#[test]
fn running_replica_behind_an_empty_leader_is_backed_up_first() {
    let (_temp, dir) = saved_cluster("running-last-copy");
    for ids in [&[1][..], &[1, 4], &[1, 5]] {
        let steps = outline(&nodes_in(&dir, ids));
        assert_eq!(steps[0], "backup [5]", "{ids:?}");
        assert!(!steps.iter().any(|step| step.starts_with("stop")), "{steps:?}");
    }

    // A filter hides the problem that has the backup, but not the advice that lets it fetch.
    let page = kraftlens(["audit", arg(&dir.join("node-1")), "--only=under-replicated-partition"]);
    assert!(has_facts(&page.out, &["Back up", "orders-0", "broker 5"]), "{}", page.out);
}

#[test]
fn brokers_that_were_shut_down_are_not_taken_to_be_running() {
    let (_temp, dir) = saved_cluster("linked-dirs");
    let page = kraftlens(["audit", "-v", arg(&dir.join("node-1"))]).out;
    assert!(page.contains("before you start") && !page.contains("next fetch"), "{page}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn page_points_to_the_guide_once_if_it_asks_for_a_backup() {
    let guide = std::fs::read_to_string(project().join("docs/recovery.md")).unwrap();
    assert!(guide.contains("# Reading a backup\n"));
    let count = |command: &[&str], path: &Path| {
        let page = kraftlens([command, &[arg(path)]].concat()).out;
        page.matches("docs/recovery.md#reading-a-backup").count()
    };

    let (_temp, dir) = saved_cluster("new-disk");
    for command in [&["audit"][..], &["info"], &["report", "--out", "-"]] {
        assert_eq!(count(command, &dir.join("node-1")), 1, "{command:?}");
        assert_eq!(count(command, &samples().join("broken")), 1, "{command:?}");
        assert_eq!(count(command, &samples().join("demo")), 0, "{command:?}");
    }
    let upgrade = kraftlens(["preflight", arg(&dir.join("node-1")), "4.5"]).out;
    assert_eq!(upgrade.matches("#reading-a-backup").count(), 1, "{upgrade}");
}

#[test]
fn replica_on_a_new_disk_is_backed_up_unless_its_files_show_that_it_is_empty() {
    let node = case("disks/only-replica-comes-back-empty/offline-4.3");
    let is_backed_up = |path: &Path| {
        let steps = outline(&[path.to_owned()]);
        steps.iter().any(|step| step.starts_with("backup") && step.ends_with("[2]"))
    };
    assert!(!is_backed_up(&node));

    let temp = tempfile::tempdir().unwrap();
    let metadata = temp.path().join("__cluster_metadata-0");
    copy_dir(&node.join("data/__cluster_metadata-0"), &metadata);
    assert!(is_backed_up(&metadata));
}

#[test]
fn failed_disk_needs_no_backup_while_its_partitions_have_leaders() {
    let mut answer = None;
    for file in walk(&project().join("tests/data/running/failed-disk")) {
        let found = assess_path(&file);
        if find(&found, "failed-directory").is_some() {
            answer = Some(found);
        }
    }

    let answer = answer.unwrap();
    assert_eq!(answer.diagnosis.offline_partition_count(), 0);
    let fixes = &find(&answer, "failed-directory").unwrap().fixes;
    assert!(fixes.iter().all(|fix| matches!(fix.action, FixAction::Restart { .. })), "{fixes:?}");
}

#[test]
fn restore_comes_after_a_backup_of_the_damaged_replica() {
    let (_temp, dir) = saved_cluster("missing-segment");
    let steps = outline(&nodes_in(&dir, &[1, 4]));
    assert_eq!(steps[..2], ["backup [4]", "edit-files? [4]"]);
}

#[test]
fn unclean_election_is_shown_only_on_request_and_after_its_backup() {
    let (_temp, dir) = saved_cluster("shorter-log");
    let steps = outline(std::slice::from_ref(&dir));
    assert_eq!(steps[steps.len() - 2..], ["backup? [4,5,6]", "run? []"]);

    let election = "kafka-leader-election.sh";
    assert!(kraftlens(["audit", "-v", arg(&dir)]).out.contains(election));
    let pages = [&["audit"][..], &["verify"], &["info"], &["report", "--out", "-"]];
    for command in pages {
        let page = kraftlens([command, &[arg(&dir)]].concat()).out;
        assert!(!page.is_empty() && !page.contains(election), "{page}");
    }
}

#[test]
fn upgrade_of_a_broker_with_an_offline_partition_comes_after_the_backup() {
    let (_temp, dir) = saved_cluster("new-disk");
    let first = &run_json(&["preflight", arg(&dir.join("node-1")), "4.5"])["steps"][0];
    assert_eq!(first["kind"], "backup");
    assert_eq!(first["nodes"].to_string(), "[4,5]");
}

#[test]
fn each_cluster_on_a_page_gets_its_backup() {
    let (_temp, first) = saved_cluster("shorter-log");
    let (_temp, second) = saved_cluster("killed-together");
    let paths = [first.join("node-1"), second.join("node-1")];

    let count_backups = |paths: &[PathBuf]| {
        let mut args = vec!["audit", "-v"];
        args.extend(paths.iter().map(|path| arg(path)));
        kraftlens(args).out.matches("may have the last copy").count()
    };
    assert_eq!(count_backups(&paths[..1]), 1);
    assert_eq!(count_backups(&paths), 2);
}

#[test]
fn page_prints_the_backup_once_for_all_problems_and_conditions() {
    let (_temp, dir) = saved_cluster("new-disk");
    let nodes = nodes_in(&dir, &[1, 4]);
    let page = kraftlens(["audit", arg(&nodes[0]), arg(&nodes[1])]).out;
    assert_eq!(page.matches("may have the last copy").count(), 1, "{page}");

    let answer = assess_paths(&nodes);
    let mut fixes = find(&answer, "no-identity").unwrap().fixes.iter();
    assert!(
        fixes.any(|it| matches!(it.action, FixAction::Format { needs_second_audit: true, .. }))
    );
}

#[test]
fn only_node_with_a_failed_disk_is_started_again_but_not_called_safe() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/messages/whole-logs.tar.zst");
    let dir = unpack(&archive, "failed-disk/cluster", temp.path());
    // Its replicas are intact, but the files cannot show that the disk works again.
    assert_eq!(kraftlens(["verify", arg(&dir), "--require-safe-start"]).status, 2);

    let steps = outline(&[dir]);
    assert!(steps.contains(&"start? [1]".to_owned()), "{steps:?}");
}

#[test]
fn pages_of_the_clusters_with_last_copies() {
    for (name, nodes, options) in [
        ("lost-combined-nodes", &[1, 4, 5][..], &[][..]),
        ("new-disk", &[1], &[]),
        ("stale-controller", &[1, 7, 8], &[]),
        ("running-last-copy", &[1], &[]),
        ("missing-segment", &[1, 4], &[]),
        ("shorter-log", &[1, 5, 6], &[]),
        ("shorter-log", &[1, 5, 6], &["-v"]),
    ] {
        let (_temp, dir) = saved_cluster(name);
        let paths = nodes_in(&dir, nodes);
        let mut args = [&["audit"], options].concat();
        args.extend(paths.iter().map(|path| arg(path)));

        let page = kraftlens(args).out.replace(&format!("{}/", arg(&dir)), "");
        insta::assert_snapshot!(format!("{name}{}", options.concat()), page);
    }
}

#[test]
fn cluster_without_a_partition_in_danger_gets_no_backup() {
    let stopped = case("brokers/cluster-stopped/three-nodes-stopped");
    for input in [stopped, case("partitions/min-isr-too-high-and-replica-lags/one-lags")] {
        let answer = kraftlens(["audit", "-v", "-o", "json", arg(&input)]).out;
        assert!(answer.contains("\"steps\"") && !answer.contains("back up"), "{answer}");
    }
}

#[test]
fn one_returning_broker_does_not_excuse_the_crash_of_the_others() {
    let (_temp, dir) = saved_cluster("killed-during-maintenance");
    assert_eq!(kraftlens(["audit", arg(&dir)]).status, 1);
    let (_temp, dir) = saved_cluster("killed-together");
    assert_eq!(kraftlens(["audit", arg(&dir.join("node-1"))]).status, 1);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn offline_partitions_are_a_problem_at_every_moment_after_the_crash() {
    let (_temp, dir) = saved_cluster("killed-during-maintenance");
    let controller = dir.join("controller-1");
    let last = assess_path(&controller).diagnosis.audited_state.image().provenance().offset.0;

    // The second broker was fenced at offset 107. The third then registered, and was unfenced.
    for offset in 108..=last {
        let output = kraftlens(["audit", arg(&controller), &format!("--at={offset}")]);
        assert_eq!(output.status, 1, "{offset}: {}", output.out);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn past_moment_has_no_steps() {
    let demo = samples().join("demo");
    let now = only_cluster(&["audit", arg(&demo)]);
    assert!(!items(&now["plan"]["steps"]).is_empty());

    let past = only_cluster(&["audit", arg(&demo), "--at=17:00"]);
    assert_eq!(past["problems"][0]["code"], "broker-down");
    assert!(items(&past["plan"]["steps"]).is_empty());
    assert!(items(&past["problems"]).iter().all(|problem| items(&problem["fixes"]).is_empty()));
}

#[test]
fn page_of_a_past_moment_in_the_browser_has_no_steps() {
    let mut browser = HeadlessApp::open(&case("partitions/newer-copy-lacks-the-election")).unwrap();
    browser.resize(120, 40).wait_for_screen();
    for keys in ["L", "J"] {
        browser.press(keys).wait_for_screen();
    }
    let screen = browser.press("<Enter>").wait_for_screen();
    assert!(screen.contains("broker-down") && !screen.contains("help:"), "{screen}");
}

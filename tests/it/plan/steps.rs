//! How a plan reads, and that only a plan orders a start.

use crate::assessed::assess_path;
use crate::cli::{arg, kraftlens};
use crate::recover::Drill;
use crate::support::{case, subdirs};
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::plan::Action;
use std::fs;

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_numbered_step_follows_recover_or_accepts_a_loss() {
    // A step, and the commands below it.
    let numbered = regex::Regex::new(r"(?m)^  \d+\. .*(\n {5,}.*)*").unwrap();
    for name in ["several-disks", "poison-record", "metadata-lost-started-once"] {
        let page = kraftlens(["audit", "-v", arg(Drill::new(name).root())]).out;
        let steps: Vec<&str> = numbered.find_iter(&page).map(|step| step.as_str()).collect();
        assert!(steps.last().unwrap().contains("kraftlens recover"), "{page}");
        assert!(steps.iter().all(|step| !step.contains("accept the loss")), "{page}");
        assert!(page.matches("accept the loss").count() <= 1, "{page}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_blank_disk_gets_a_command_for_its_node_once_the_loss_is_accepted() {
    let drill = Drill::new("several-disks");
    let long = kraftlens(["audit", "-v", arg(drill.root())]).out;
    for node in ["broker-4", "broker-5"] {
        let config = format!("--config={}", arg(&drill.path(node).join("server.properties")));
        assert!(long.contains(&config), "{long}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn fix_that_starts_nodes_names_them_to_the_planner() {
    let imperative = regex::Regex::new(r"(?i)(^|[.,:;] |\b(and|or|then) )start (\w+)").unwrap();
    let mut count = 0;
    for dir in ["elections", "quorum", "brokers"].iter().flat_map(|group| subdirs(&case(group))) {
        let evidence = kraftlens::internal::evidence::collect(&[dir], &[], &Default::default());
        for answer in crate::assessed::assess_all(evidence, &DiagnoseOptions::default()) {
            for fix in answer.diagnosis.causes.iter().flat_map(|cause| &cause.problem.fixes) {
                if imperative.captures_iter(&fix.text()).any(|order| &order[3] != "no") {
                    assert!(!fix.nodes_to_start().is_empty(), "{}", fix.text());
                    count += 1;
                }
            }
        }
    }
    assert!(count > 0);
}

#[test]
fn voters_that_were_not_checked_are_not_started_outright() {
    let steps = assess_path(&case("elections/majority-stopped/left-running")).plan.steps;
    let start = steps.iter().find(|step| match &step.action {
        Action::Fix { fix, .. } => !fix.nodes_to_start().is_empty(),
        _ => false,
    });
    assert!(start.unwrap().only_if.is_some(), "{steps:?}");
}

#[test]
fn pasted_steps_mend_the_small_files_of_partitions() {
    let drill = crate::predict::premises::sound_cluster();
    let id_file = drill.path("broker-4/data/orders-0/partition.metadata");
    let by_kafka = fs::read_to_string(&id_file).unwrap();
    fs::write(&id_file, "versi").unwrap();
    for dir in ["broker-5/data/orders-1", "broker-5/data/orders-2"] {
        fs::write(drill.path(dir).join("leader-epoch-checkpoint"), [0; 9]).unwrap();
    }

    let answer = assess_path(drill.root());
    let saved = tempfile::tempdir().unwrap();
    for step in &answer.plan.steps {
        assert!(!matches!(step.action, Action::Fix { .. }), "{step:?}");
        let Some(line) = step.action.shell_line(&answer.cluster) else { continue };
        let mut shell = std::process::Command::new("sh");
        let ran = shell.args(["-c", &line]).env("SAVE_DIR", saved.path()).output().unwrap();
        assert!(ran.status.success(), "{line}");
    }

    assert_eq!(fs::read_to_string(&id_file).unwrap().trim(), by_kafka.trim());
    assert!(assess_path(drill.root()).diagnosis.outcome.is_intact());
}

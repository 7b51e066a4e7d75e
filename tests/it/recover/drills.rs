//! The plans still equal those tested on real Kafka, and they announce every loss that those runs
//! found.

use super::{Drill, contents, none, subjects};
use crate::cli::{arg, items, kraftlens};
use crate::support::{project, subdirs, sweep};
use kraftlens::internal::diagnosis::{DiagnoseOptions, Scope};
use kraftlens::internal::plan::{Safety, assess};
use kraftlens::internal::recover::{NoteCode, RecoveryPlan};
use kraftlens::{Code, Severity};
use serde_json::Value;
use std::fs;

fn rows() -> Vec<Value> {
    let table = fs::read_to_string(project().join("tests/data/drills/results.jsonl")).unwrap();
    table.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Whether a plan has a note with one of these codes, about `subject` if that is given.
fn announces(plan: &Value, codes: &[&str], subject: Option<&str>) -> bool {
    let notes =
        items(&plan["notes"]).iter().filter(|note| codes.iter().any(|code| note["code"] == *code));
    notes
        .flat_map(|note| items(&note["items"]))
        .any(|item| subject.is_none_or(|subject| item["subject"] == subject))
}

fn check_row(row: &Value) {
    let name = row["drill"].as_str().unwrap();
    let drill = Drill::new(name);
    let out = tempfile::tempdir().unwrap();
    let before = contents(drill.root());
    let file = out.path().join("plan");
    let bundles = out.path().join("bundles");
    let mut input = drill.root();
    if row["bundles"] == true {
        fs::create_dir(&bundles).unwrap();
        for node in subdirs(drill.root()) {
            let bundle = bundles.join(node.file_name().unwrap()).with_extension("tar.gz");
            let ran = kraftlens(["bundle", "--reveal", arg(&node), "--out", arg(&bundle)]);
            assert_eq!(ran.status, 0, "{name}: {}", ran.err);
        }
        input = &bundles;
    }
    let options = items(&row["options"]).iter().map(|option| option.as_str().unwrap());
    let ran = kraftlens(
        ["recover", arg(input), "--out", arg(&file), "-o", "json"].into_iter().chain(options),
    );
    let plan: Value =
        serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{name}: {}", ran.err));
    assert_eq!(
        plan["planId"], row["plan"],
        "{name}: the plan has changed, so the drill has to be run again"
    );
    assert!(contents(drill.root()) == before, "{name}: recover has changed its input");
    let has_losses = items(&plan["notes"]).iter().any(|note| note["section"] == "lost");
    assert_eq!(ran.status, i32::from(has_losses), "{name}");

    let missing = |kind: &str| {
        row["missing"][kind].as_array().into_iter().flatten().map(|text| text.as_str().unwrap())
    };
    for partition in
        missing("messages").map(|text| format!("partition:{}", text.split(':').next().unwrap()))
    {
        assert!(
            announces(
                &plan,
                &["short-log", "last-replica", "no-replica", "diverged-messages"],
                Some(&partition)
            ),
            "{name}"
        );
    }
    assert!(
        missing("groupOffsets").count() == 0 || announces(&plan, &["group-offsets"], None),
        "{name}"
    );
    assert!(missing("objects").all(|object| !object.starts_with("topic:")), "{name}");
    assert!(
        missing("objects").count() == 0
            || announces(&plan, &["no-metadata", "later-changes"], None),
        "{name}"
    );
    assert_eq!(row["problems"], serde_json::json!({}), "{name}");
    assert!(
        row["newMessages"]["found"] == row["newMessages"]["expected"]
            && row["newMessages"]["found"] != 0,
        "{name}"
    );

    drill.apply(&RecoveryPlan::parse(&fs::read(file).unwrap()).unwrap());
    let [cluster] = drill.evidence().clusters.try_into().unwrap();
    let after = assess(cluster, &DiagnoseOptions::default(), &()).unwrap();
    let about_files = after
        .diagnosis
        .actionable_causes()
        .filter(|cause| matches!(cause.scope, Scope::Files | Scope::Quorum));
    assert_eq!(
        about_files.map(|cause| &cause.problem.summary).collect::<Vec<_>>(),
        [""; 0],
        "{name}"
    );
    assert!(
        after.plan.safety == Safety::Safe && !after.offers_recover(),
        "{name}: {:?}",
        after.plan
    );
}

#[test]
fn broken_sample_gets_the_plan_that_kafka_has_judged() {
    let row = rows().into_iter().find(|row| row["drill"] == "corrupt-batch-single").unwrap();
    let sample = crate::support::samples().join("broken");

    let plan = crate::cli::run_json(&["recover", arg(&sample)]);

    assert_eq!(plan["planId"], row["plan"]);
    assert_eq!(row["verdict"], "whole");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn plans_are_those_that_kafka_has_judged() {
    use rayon::prelude::*;
    let rows = rows();
    assert!(rows.len() >= 22);
    let rows = sweep::one_in(8, rows.iter().filter(|row| row["restarted"] == false));
    rows.into_par_iter().for_each(check_row);
}

#[test]
fn lost_segments_are_noticed_but_not_those_that_kafka_removed() {
    let recovery = Drill::new("segments-lost").recover(&none());
    let dirs = subjects(&recovery, NoteCode::IncompleteReplica);
    let damaged = ["broker-4/data/journal-0", "broker-5/data/journal-1", "broker-6/data/journal-2"];
    assert!(
        dirs.len() == 3 && dirs.iter().zip(damaged).all(|(dir, name)| dir.ends_with(name)),
        "{dirs:?}"
    );
    assert!(!recovery.may_have_losses());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn diagnosis_reports_the_same_lost_segments_and_none_after_the_repair() {
    let drill = Drill::new("segments-lost");
    let damaged = ["broker-4/data/journal-0", "broker-5/data/journal-1", "broker-6/data/journal-2"];
    assert_eq!(
        drill.damaged_replicas(),
        damaged.map(|dir| (Code::MissingSegments, Severity::Error, dir.to_owned()))
    );
    // With only this broker it is unknown whether the topic was once compacted. The gap is still
    // reported.
    let alone = crate::cli::only_cluster(&["info", arg(&drill.path("broker-4"))]);
    assert!(crate::cli::codes(&alone).contains(&"missing-segments"), "{alone}");
    drill.apply(&drill.recover(&none()).plan);
    assert_eq!(drill.damaged_replicas(), []);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn info_points_to_recover_only_where_it_helps() {
    for (name, helps) in [
        ("backup-only", true),
        ("config-lockout", true),
        ("split-brain", true),
        ("old-backup", false),
    ] {
        let drill = Drill::new(name);
        let hint = format!("kraftlens recover {}", arg(drill.root()));
        let verbose = kraftlens(["info", "-v", arg(drill.root())]).out;
        assert_eq!(verbose.contains(&hint), helps, "{verbose}");

        // The steps, and with them the command, may not fit on one screen.
        let short = kraftlens(["info", arg(drill.root())]).out;
        assert_eq!(short.contains("kraftlens recover"), helps, "{short}");
    }
}

#[test]
fn repair_by_hand_is_mentioned_first_if_it_loses_nothing() {
    for (name, has_steps) in
        [("old-backup", true), ("truncated-snapshot", true), ("poison-record", false)]
    {
        let page = kraftlens(["recover", arg(Drill::new(name).root())]).out;
        assert_eq!(page.lines().next().unwrap().contains("kraftlens audit"), has_steps, "{name}");
    }
}

#[test]
fn recover_is_a_step_before_any_that_loses_and_its_command_works() {
    let rows = [
        "poison-record",
        "config-lockout",
        "topic-deleted",
        "metadata-lost",
        "metadata-lost-started-once",
    ];
    for name in sweep::one_in(5, rows) {
        let drill = Drill::new(name);
        // A copy of killed nodes could be that of a running cluster, where a deletion is no
        // problem.
        if name == "topic-deleted" {
            for node in subdirs(drill.root()) {
                std::fs::write(node.join("data/.kafka_cleanshutdown"), "").unwrap();
            }
        }
        let answer = crate::cli::only_cluster(&["audit", arg(drill.root())]);
        let mut steps = items(&answer["plan"]["steps"]).iter();
        let mut preparations = vec!["stop", "backup", "find-copy"];
        // Whatever removed the metadata would remove the repair too, and a restart would lock out
        // the brokers that still run.
        if ["metadata-lost-started-once", "config-lockout"].contains(&name) {
            preparations.push("fix");
        }
        let first =
            steps.find(|step| preparations.iter().all(|kind| step["action"]["kind"] != *kind));
        let first = first.unwrap();
        assert_eq!(first["action"]["kind"], "recover", "{name}");

        let plan_dir = tempfile::tempdir().unwrap();
        let plan = plan_dir.path().join("plan");
        let mut args = Vec::new();
        for word in &items(&first["command"]["argv"])[1..] {
            let word = word.as_str().unwrap();
            args.push(word.replace("VERSION", "4.4").replace("recovery.plan", arg(&plan)));
        }
        let ran = kraftlens(&args);
        assert!(ran.status < 2, "{name}: {}", ran.err);
    }
}

#[test]
fn recover_is_not_offered_where_it_would_refuse() {
    let drill = Drill::new("backup-only");
    assert!(crate::assessed::assess_path(drill.root()).offers_recover());
    let tiered =
        crate::support::builder::config(2, "orders", "remote.storage.enable", Some("true"));
    drill.append("", &[tiered]);
    assert!(!crate::assessed::assess_path(drill.root()).offers_recover());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn sound_cluster_with_a_warning_needs_no_repair() {
    use crate::support::builder::config;
    let warnings: [fn(&Drill); 2] = [
        |drill| drill.append("", &[config(4, "", "log.retention.hours", Some("1"))]),
        |drill| drill.append("", &[config(2, "gone", "retention.ms", Some("1000"))]),
    ];
    for (index, add_warning) in warnings.into_iter().enumerate() {
        let drill = Drill::healthy();
        for node in subdirs(drill.root()) {
            drill.edit(arg(&node.join("server.properties")), |text| text.replace(".west", ""));
        }
        add_warning(&drill);

        let audit = crate::assessed::assess_path(drill.root());
        assert_eq!(audit.diagnosis.worst_severity(), Some(Severity::Warning), "{index}");
        assert!(!audit.offers_recover(), "{index}");
        let plan = crate::cli::run_json(&["recover", arg(drill.root())]);
        assert_eq!(plan["alternative"], "plain-start", "{index}");
    }
}

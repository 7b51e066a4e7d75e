//! A start is safe only with the `server.properties` of every node, and what such a file could hide
//! is not taken for absent. tests/data/answers/README.md says what Kafka did with these clusters.

use super::broker_starts::{audit, broker_down_fixes, saved};
use crate::cli::{arg, items, kraftlens};
use crate::support::{copy_dir, project, unpack, walk};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The status of `--require-safe-start`, and the reason of the verdict.
fn gate(dir: &Path) -> Value {
    let status = kraftlens(["verify", arg(dir), "--require-safe-start"]).status;
    json!([status, audit(dir, &["."])["start"]["reason"]])
}

/// Each step as `KIND [NODES]`, followed by the kind of its condition.
pub(super) fn outline(answer: &Value) -> Vec<String> {
    let mut outline = Vec::new();
    for step in items(&answer["plan"]["steps"]) {
        let action = &step["action"];
        let kind = action["fix"].as_str().or(action["kind"].as_str()).unwrap();
        let condition = step["onlyIf"]["kind"].as_str().unwrap_or_default();
        outline.push(format!("{kind} {} {condition}", action["nodes"]).trim_end().to_owned());
    }
    outline
}

/// Three controllers and three brokers that were shut down, each with its `server.properties`.
fn healthy() -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/answers/configs.tar.zst");
    let dir = unpack(&archive, "six-hosts", temp.path());
    (temp, dir)
}

fn remove_configs(dir: &Path, nodes: &[i32]) {
    for node in nodes {
        fs::remove_file(dir.join(format!("n{node}/server.properties"))).unwrap();
    }
}

#[test]
fn safe_needs_the_file_of_every_node() {
    let (_temp, dir) = healthy();
    let whole = audit(&dir, &["."]);
    assert_eq!(gate(&dir), json!([0, null]));
    assert_eq!(whole["plan"]["safety"], "safe");
    assert_eq!(outline(&whole), ["start [1,2,3,11,12,13]"]);

    for nodes in [&[13][..], &[1, 2, 3, 11, 12]] {
        remove_configs(&dir, nodes);
        let answer = audit(&dir, &["."]);
        assert_eq!(gate(&dir), json!([2, "absent-configs"]));
        assert_eq!(kraftlens(["verify", arg(&dir)]).status, 0);
        assert_eq!(answer["headline"], whole["headline"]);
        assert_eq!(answer["plan"]["safety"], "unknown");
        assert_eq!(answer["plan"]["missingInput"], "configs");
        assert_eq!(outline(&answer), ["start [1,2,3,11,12,13] configs-unchanged"]);
    }
}

#[test]
fn setting_from_a_config_provider_is_unknown() {
    let (_temp, dir) = saved("unclean-in-a-file");
    let gate_with = |value: &str| {
        let configs = tempfile::tempdir().unwrap();
        for file in walk(&dir.join("configs/shutdown")) {
            let key = "unclean.leader.election.enable";
            let text = fs::read_to_string(&file).unwrap();
            let text = text.replace(&format!("{key}=true"), &format!("{key}={value}"));
            let providers = "config.providers=env\nconfig.providers.env.class=\
                org.apache.kafka.common.config.provider.EnvVarConfigProvider\n";
            fs::write(configs.path().join(file.file_name().unwrap()), text + providers).unwrap();
        }
        audit(&dir, &["shutdown", arg(configs.path())])["start"]["reason"].clone()
    };

    assert_eq!(gate_with("${env:UNCLEAN}"), "incomplete-configs");
    assert_eq!(gate_with("false"), Value::Null);
}

#[test]
fn file_with_the_log_directory_of_an_example_counts_beside_a_spare() {
    let (_temp, dir) = saved("own-file-ignored/sample-log-dirs");
    let (_other, right) = saved("own-file-ignored/near-miss");
    let spare = dir.join("kafka-3/data/server.properties");
    fs::copy(right.join("kafka-3/config/server.properties"), spare).unwrap();
    assert_eq!(gate(&dir), json!([2, "ignored-configs"]));
}

#[test]
fn either_file_of_a_kafka_3_distribution_may_be_the_one_in_use() {
    let (_temp, dir) = saved("own-file-ignored/near-miss");
    let (_other, wrong) = saved("own-file-ignored/sample-log-dirs");
    let kraft = dir.join("kafka-3/config/kraft");
    fs::create_dir(&kraft).unwrap();
    fs::copy(wrong.join("kafka-3/config/server.properties"), kraft.join("server.properties"))
        .unwrap();
    assert_eq!(gate(&dir), json!([2, "ignored-configs"]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn ignored_file_in_the_folder_of_a_node_is_not_merely_absent() {
    for name in ["sample-log-dirs", "copied-file", "beside-a-spare"] {
        let (_temp, dir) = saved(&format!("own-file-ignored/{name}"));
        assert_eq!(gate(&dir), json!([2, "ignored-configs"]), "{name}");
    }

    let (_temp, dir) = saved("own-file-ignored/near-miss");
    assert_eq!(gate(&dir), json!([0, null]));
    fs::remove_file(dir.join("kafka-3/config/server.properties")).unwrap();
    assert_eq!(gate(&dir), json!([2, "absent-configs"]));

    // The operator may know that the spare is the one in use.
    let (_temp, dir) = saved("own-file-ignored/beside-a-spare");
    let spare = dir.join("kafka-3/server-old.properties");
    let args = ["verify", arg(&dir), "--require-safe-start", "--server-properties", arg(&spare)];
    assert_eq!(kraftlens(args).status, 0);
}

#[test]
fn empty_nodes_that_could_outvote_the_voters_do_not_start_unseen() {
    let (_temp, dir) = saved("new-voters");
    assert_eq!(gate(&dir), json!([2, "unnamed-voters"]));
    let steps = outline(&audit(&dir, &["."]));
    assert_eq!(steps, ["check-configs [1,2]", "start [0,1,2] configs-checked"]);

    // One new voter cannot elect a leader without the old one.
    fs::remove_dir_all(dir.join("kafka-2")).unwrap();
    assert_eq!(gate(&dir), json!([2, "absent-configs"]));
    assert_eq!(outline(&audit(&dir, &["."])), ["start [0,1] configs-unchanged"]);
}

const LATE_AFTER_CRASH: [&str; 3] = ["start [4,5]", "wait-for-leaders [6]", "start [6]"];

#[test]
fn broker_that_is_behind_starts_last_while_the_setting_is_unknown() {
    let (_temp, dir) = saved("unclean-in-a-file");
    for (name, order) in [("crash", &LATE_AFTER_CRASH[..]), ("shutdown", &LATE_AFTER_CRASH[1..])] {
        let cluster = dir.join(name);
        assert_eq!(gate(&cluster)[1], "unproven", "{name}");
        assert_eq!(broker_down_fixes(&audit(&cluster, &["."]))[..order.len()], *order, "{name}");

        // Without its files, a broker is behind if it was out of the ISR.
        let alone = broker_down_fixes(&audit(&cluster, &["node-1"]));
        assert!(alone.iter().any(|fix| fix.starts_with("wait-for-leaders") && fix.contains('6')));

        let unclean = fs::read_to_string(dir.join(format!("configs/{name}/node-1.properties")));
        let unclean = unclean.unwrap();
        let file = cluster.join("node-1/server.properties");
        fs::write(&file, &unclean).unwrap();
        assert_eq!(gate(&cluster), json!([1, "loses-messages"]), "{name}");

        fs::write(&file, unclean.replace("enable=true", "enable=false")).unwrap();
        let answer = audit(&cluster, &["."]);
        assert_eq!(answer["start"]["reason"], "absent-configs", "{name}");
        assert!(broker_down_fixes(&answer).iter().all(|fix| fix.starts_with("start")), "{name}");
    }
}

#[test]
fn repair_starts_the_broker_that_is_behind_last() {
    let (_temp, dir) = saved("unclean-in-a-file/shutdown");
    fs::write(dir.join("node-1/data/__cluster_metadata-0/quorum-state"), "{").unwrap();

    let steps = outline(&audit(&dir, &["."]));
    let first_start = steps.iter().position(|step| step.starts_with("start")).unwrap();
    let expected =
        ["start [1,4,5] configs-unchanged", "wait-for-leaders [6]", "start [6] configs-unchanged"];
    assert_eq!(steps[first_start..], expected);
}

#[test]
fn broker_that_has_all_messages_gets_no_order() {
    let (_temp, dir) = saved("unclean-in-a-file/shutdown");
    let replica = dir.join("node-6/data/orders-0");
    fs::remove_dir_all(&replica).unwrap();
    copy_dir(&dir.join("node-4/data/orders-0"), &replica);

    let answer = audit(&dir, &["."]);
    assert_eq!(answer["start"]["reason"], "absent-configs");
    assert_eq!(broker_down_fixes(&answer), ["start [6]"]);
}

#[test]
fn start_that_needs_a_backup_is_not_safe() {
    let (_temp, dir) = saved("elected-before-snapshot");
    let fixes = broker_down_fixes(&audit(&dir, &["."]));
    assert_eq!(fixes, ["backup [2]", "wait-for-leaders [2]", "start [2]"]);
    assert_eq!(gate(&dir), json!([2, "unproven"]));
}

#[test]
fn answers_in_words() {
    let (_temp, healthy) = healthy();
    remove_configs(&healthy, &[2, 13]);
    let (_temp, new_voters) = saved("new-voters");
    let (_temp, behind) = saved("unclean-in-a-file/shutdown");

    let mut text = String::new();
    for (command, dir) in [("verify", &healthy), ("verify", &new_voters), ("audit", &behind)] {
        let page = kraftlens([command, arg(dir)]).out.replace(arg(dir), "DIR");
        let paragraphs = Vec::from_iter(page.split("\n\n").take(2));
        text += &format!("$ {command}\n{}\n\n", paragraphs.join("\n\n"));
    }
    insta::assert_snapshot!(text);
}

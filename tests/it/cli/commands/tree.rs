//! `tree`, `cat`, `ls` and `find`: their Kafka formats compared with Kafka's own output.

use crate::cli::{arg, kraftlens, run_json};
use crate::support::{files, trees};
use serde_json::Value;
use std::collections::BTreeSet;

fn lines(text: &str) -> BTreeSet<String> {
    // Re-serialize each line, because JSON allows several ways to escape a character.
    let parsed = |line| serde_json::from_str::<Value>(line).unwrap().to_string();
    text.lines().map(parsed).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn kafka_jsonl_matches_kafka() {
    for golden in trees() {
        let args = ["tree", arg(&golden.sample), "--format", "kafka-jsonl", "--reveal"];
        let ran = kraftlens(args);
        assert_eq!(lines(&ran.out), lines(&golden.text()), "{}", golden.name());
    }
}

#[test]
fn cat_kafka_format_matches_every_leaf() {
    let mut compared = 0;
    for golden in trees() {
        let mut args = vec!["cat".to_owned(), arg(&golden.sample).to_owned()];
        args.extend(["--format", "kafka", "--reveal"].map(str::to_owned));
        let mut expected = String::new();
        for line in golden.text().lines() {
            let node: Value = serde_json::from_str(line).unwrap();
            let Some(text) = node["text"].as_str() else {
                continue;
            };
            args.push(format!("/image{}", node["path"].as_str().unwrap()));
            expected.push_str(text);
            compared += 1;
        }
        let ran = kraftlens(args);
        assert_eq!(ran.out, expected, "{}: {}", golden.name(), ran.err);
    }
    assert!(compared > 5000, "only {compared} leaves");
}

/// The output equals that of kafka-metadata-shell, except for intended differences: the root has
/// more entries, missing nodes are reported on stderr, the provenance uses the log's offsets, and
/// default quota entities have names.
#[test]
fn listings_match_metadata_shell() {
    const EXTENDED_PATHS: [&str; 5] = ["/", "/nope", "/image", "/image/*", "/image/provenance"];
    let mut compared = 0;
    for golden in files("shell.jsonl") {
        for line in golden.text().lines() {
            let run: Value = serde_json::from_str(line).unwrap();
            let tokens: Vec<&str> =
                run["args"].as_array().unwrap().iter().map(|w| w.as_str().unwrap()).collect();
            let command = tokens[0];
            let nodes = &tokens[1..];
            let listed = ["ls", "cat", "find", "tree"].contains(&command);
            let printed = run["stdout"].as_str().unwrap();
            let directory = printed.ends_with(": Is a directory\n");
            if !listed || directory || nodes.is_empty() || nodes == ["/image/provenance"] {
                continue;
            }
            if command != "ls" && nodes.iter().any(|node| EXTENDED_PATHS.contains(node)) {
                continue;
            }
            if command == "ls" && nodes.iter().any(|node| ["/", "/nope", "/image/*"].contains(node))
            {
                continue;
            }
            let mut args = vec![command, arg(&golden.sample)];
            args.extend(nodes);
            let has_kafka_format = ["cat", "tree"].contains(&command);
            args.extend(["--format", if has_kafka_format { "kafka" } else { "text" }, "--reveal"]);
            let ran = kraftlens(args);
            // Two spaces separate a name from our note.
            let without_notes = || {
                ran.out.lines().flat_map(|line| [line.split("  ").next().unwrap(), "\n"]).collect()
            };
            let ours: String = if has_kafka_format { ran.out.clone() } else { without_notes() };
            // Kafka's find repeats a wildcard as it was typed; ours prints real paths.
            assert_eq!(
                ours,
                printed.replace("/image/cl*/", "/image/cluster/"),
                "{}: {tokens:?}: {}",
                golden.name(),
                ran.err
            );
            compared += 1;
        }
    }
    assert!(compared > 30, "only {compared} runs");
}

#[test]
fn ls_and_find_print_csv() {
    let path = "sample-snapshots/marked-controllers/option-a";
    let dir = "/image/cluster/controllers";
    let [ls, find] = ["ls", "find"].map(|command| kraftlens([command, path, dir, "-o", "csv"]).out);
    let ls: Vec<_> = ls.lines().collect();
    let find: Vec<_> = find.lines().collect();
    assert_eq!(find[..2], ["path,kind,directory,note", "/image/cluster/controllers,,true,"]);
    // `ls` has the children without the directory itself.
    assert_eq!((ls[0], &ls[1..]), (find[0], &find[2..]));
    assert_eq!(ls.len(), 1 + kraftlens(["ls", path, dir]).out.lines().count());
    assert!(
        ls[1].starts_with("/image/cluster/controllers/3000,controller,false,")
            && ls[1].contains("decommissioned")
    );
    assert_eq!(
        kraftlens(["ls", path, &format!("{dir}/3000"), "-o", "csv"])
            .out
            .lines()
            .collect::<Vec<_>>(),
        ls[..2]
    );
}

const DEMO_NODE: &str = "sample-snapshots/demo/controller-3001";

#[test]
fn cat_of_a_leaf_with_one_value_prints_only_that() {
    let cat = |args: &[&str]| kraftlens([&["cat", DEMO_NODE], args].concat()).out;
    for path in [
        "/image/topics/byName/orders/id",
        "/image/topics/byName/*/name",
        "/image/configs/*/*",
        "/image/clientQuotas/*/*",
        "/image/producerIds/nextProducerId",
    ] {
        assert_eq!(cat(&[path]), cat(&[path, "-o", "kafka"]), "{path}");
    }
    assert_eq!(cat(&["/image/topics/byName/orders/name"]), "orders\n");
    assert!(!cat(&["/image/features/metadataVersion"]).trim_end().contains(['\n', '[']));

    for page in [
        &["/image/features/metadataVersion", "-v"][..],
        &["feature:metadata.version"],
        &["/image/topics/byName/orders/0"],
        &["/image/provenance"],
    ] {
        assert!(cat(page).lines().count() > 2, "{page:?}");
    }
}

#[test]
fn listing_of_problems_points_to_audit() {
    let during_outage = kraftlens(["ls", DEMO_NODE, "/problems"]);
    assert_eq!(during_outage.status, 0);
    assert!(during_outage.err.contains("kraftlens audit"), "{}", during_outage.err);
    assert_eq!(kraftlens(["ls", DEMO_NODE, "/"]).err, "");
}

#[test]
fn completion_offers_every_name_and_nothing_else() {
    let dir = tempfile::tempdir().unwrap();
    let file = crate::support::large::write_snapshot(dir.path(), 1_100, 1);
    let names = kraftlens(["complete", "--", "ls", arg(&file), "/image/topics/byName/"]).out;
    assert_eq!(names.lines().count(), 1_100);
    assert!(names.lines().all(|name| name.ends_with('/')));
}

#[test]
fn static_configs_from_files_are_in_our_part_of_the_tree() {
    const KEPT: &str = "sample-snapshots/aged/kept";
    let temp = tempfile::tempdir().unwrap();
    let file = temp.path().join("server.properties");
    let lines = "node.id=6\nprocess.roles=broker\nnum.io.threads=37\nssl.key.password=hunter2\n";
    std::fs::write(&file, lines).unwrap();
    let with_file = |command: &[&str]| {
        let option = ["--server-properties", arg(&file)];
        kraftlens([&command[..1], &option, &[KEPT], &command[1..]].concat()).out
    };

    for command in [
        &["cat", "static-config:6/num.io.threads"][..],
        &["shell", "cat", "/static-configs/6"],
        &["tree", "/static-configs"],
    ] {
        let text = with_file(command);
        assert!(text.contains("37") && !text.contains("hunter2"), "{command:?}: {text}");
    }
    assert_eq!(with_file(&["tree", "/image"]), kraftlens(["tree", KEPT, "/image"]).out);
}

#[test]
fn password_that_a_broker_withholds_is_unknown() {
    let sample = "sample-snapshots/static-configs-by-draft/after";
    let unknown_fields = |key: &str| {
        let answer = run_json(&["cat", sample, &format!("/static-configs/3/{key}")]);
        answer["entries"][0]["unknownFields"].clone()
    };
    assert_eq!(unknown_fields("ssl.keystore.password")[0], "value");
    assert!(unknown_fields("num.io.threads").is_null());
}

//! What all commands share: the order of their arguments, their words, and their options.

use crate::cli::{arg, kraftlens, run_json};

const NODE: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";

/// The output of a command that must succeed.
fn output(args: &[&str]) -> String {
    let ran = kraftlens(args);
    assert_eq!(ran.status, 0, "{args:?}: {}", ran.err);
    ran.out
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn list_counts_rows_of_each_kind() {
    let document = run_json(&["list", NODE]);
    let counts = document["counts"].as_array().unwrap();
    assert_eq!(counts.len(), kraftlens::Kind::tables().count());

    for count in counts {
        let kind = count["kind"].as_str().unwrap();
        let rows = output(&["list", NODE, kind, "-o", "jsonl"]);
        assert_eq!(count["count"], rows.lines().count(), "{kind}");
        assert_eq!(output(&["list", kind, NODE, "-o", "jsonl"]), rows);
    }
}

#[test]
fn relative_time_is_resolved_in_either_order() {
    assert_eq!(
        output(&["list", "brokers", NODE, "--at", "-5s"]),
        output(&["list", NODE, "brokers", "--at", "-5s"])
    );
}

#[test]
fn directory_may_be_named_like_kind() {
    let dir = tempfile::tempdir().unwrap();
    let node = std::path::absolute(NODE).unwrap();
    std::os::unix::fs::symlink(node, dir.path().join("brokers")).unwrap();

    for operands in [["brokers", "topics"], ["topics", "brokers"]] {
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_kraftlens"));
        let ran = command.current_dir(&dir).arg("list").args(operands).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&ran.stdout), output(&["list", NODE, "topics"]));
    }
}

#[test]
fn filters_take_kafka_terms_as_aliases() {
    for (kind, ours, alias) in [
        ("brokers", "state = down", "fenced"),
        ("brokers", "state = down", "state = fenced"),
        ("brokers", "state = down", "state in (FENCED)"),
        ("brokers", "state = down", "state ~ fenced"),
        ("brokers", "state = up", "state = active"),
        ("topics", "underReplicated > 0", "under-replicated > 0"),
    ] {
        let rows = |test| output(&["list", NODE, kind, "--at=196", "-ojsonl", "--where", test]);
        assert_ne!(rows(ours), "", "{ours}");
        assert_eq!(rows(ours), rows(alias), "{alias}");
    }
}

#[test]
fn object_comes_after_path() {
    for command in [&["cat"][..], &["list"], &["records"], &["history"], &["tree", "-olines"]] {
        let text = output(&[command, &[NODE, "topic:orders"]].concat());
        assert!(text.contains("orders") && !text.contains("payments"), "{command:?}: {text}");
    }

    let intervals = output(&["history", NODE, "broker:3", "--intervals"]);
    assert!(intervals.contains("broker 3") && !intervals.contains("broker 2"), "{intervals}");
    assert_eq!(kraftlens(["history", NODE, "broker:9", "--intervals"]).status, 2);
}

#[test]
fn server_properties_go_anywhere() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("server.properties");
    std::fs::write(&file, "node.id=1\nnum.io.threads=4711\n").unwrap();
    let flag = format!("--server-properties={}", arg(&file));
    let flag = flag.as_str();
    let key = "effective-config:num.io.threads";

    assert!(!output(&["list", NODE, key]).contains("4711"));
    for args in [
        &["list", NODE, key, flag][..],
        &[flag, "list", NODE, key],
        &["shell", flag, NODE, "list", key],
        &["shell", NODE, "list", key, flag],
    ] {
        assert!(output(args).contains("4711"), "{args:?}");
    }
    assert_eq!(output(&["records", NODE, flag]), output(&["records", NODE]));
    assert_eq!(kraftlens([flag, "list", NODE, key, flag]).status, 2);
}

#[test]
fn likely_mistakes_get_hints() {
    for (args, expected) in [
        (&["report", NODE, "-o", "r.html"][..], "--out"),
        (&["bundle", NODE, "-o", "b.tgz"], "--out"),
        (&["export", NODE, "-o", "tables/"], "--out"),
        (&["audit", NODE, "-o", "a.json"], "> a.json"),
        (&["records", NODE, "--topic", "orders"], "PATH topic:NAME"),
        (&["list", NODE, "topcs"], "topics"),
        (&["list", "topcs", NODE], "topics"),
        (&["compare", NODE, NODE], "`verify`"),
    ] {
        let ran = kraftlens(args);
        let mut hints = ran.err.lines().filter(|line| line.starts_with("help:"));
        assert!(hints.any(|hint| hint.contains(expected)), "{args:?}: {}", ran.err);
        assert_eq!(ran.status, 2);
    }
}

#[test]
fn mistyped_command_is_an_error() {
    for args in [&["infi"][..], &["infi", NODE], &["infi", NODE, "-o", "json"]] {
        let ran = kraftlens(args);
        assert_eq!(ran.err, "error: unknown command 'infi'; did you mean 'info'?\n");
        assert_eq!((ran.status, ran.out.as_str()), (2, ""));
    }
    // A word that names a directory is a path, and so is anything with a slash.
    assert!(!kraftlens(["docs"]).err.contains("unknown command"));
    assert_eq!(kraftlens(["./infi"]).err, "error: ./infi: No such file or directory\n");
}

#[test]
fn quiet_prints_no_notes() {
    let args = ["diff", "sample-snapshots/demo", "--from", "483999"];
    assert!(kraftlens(args).err.starts_with("note: "));
    assert_eq!(kraftlens([&args[..], &["-q"]].concat()).err, "");
}

#[test]
fn printed_time_can_be_pasted() {
    let brokers = |time| output(&["list", "sample-snapshots/demo", "brokers", "--at", time]);
    assert_eq!(brokers("2026-12-07 12:46:00 UTC"), brokers("2026-12-07T12:46:00Z"));
}

#[test]
fn manual_has_the_usage_line_as_its_synopsis() {
    let temp = tempfile::tempdir().unwrap();
    output(&["pages", arg(temp.path())]);

    let page = std::fs::read_to_string(temp.path().join("kraftlens-apply.1")).unwrap();
    let synopsis = page.lines().skip_while(|line| *line != ".SH SYNOPSIS").nth(1).unwrap();
    assert!(synopsis.contains("kraftlens apply"), "{synopsis}");
    assert!(synopsis.contains("node <ID>"), "{synopsis}");
}

#[test]
fn habits_from_kafka_get_an_answer_or_a_hint() {
    let ran = kraftlens(["records", "--cluster-metadata-decoder", "--files", NODE]);
    assert!(ran.err.contains("-o dump-log"), "{}", ran.err);
    let ran = kraftlens(["records", &format!("{NODE},{NODE}")]);
    assert!(ran.err.contains("commas"), "{}", ran.err);

    assert_eq!(kraftlens(["explain", "NOT_LEADER_OR_FOLLOWER"]).status, 0);
    assert_eq!(kraftlens(["explain", "NO_SUCH_ERROR"]).status, 2);
}

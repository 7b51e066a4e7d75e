//! The `audit` command: rule selection, baselines, output formats and exit status.

use crate::cli::{RunOutput, arg, codes, items, kraftlens, only_cluster, problems};
use crate::support::project;
use kraftlens::internal::base::problem::Code;
use kraftlens::internal::diagnosis::rule_runner::RULES;
use serde_json::Value;
use std::path::PathBuf;

/// A case with three offline partitions and unavailable brokers.
fn case() -> PathBuf {
    project().join("tests/data/cases/partitions/offline")
}

fn audit(more: &[&str]) -> RunOutput {
    let case = case();
    let args = ["audit", arg(&case)].into_iter().chain(more.iter().copied());
    kraftlens(args)
}

#[test]
fn fail_on_sets_severity_threshold() {
    for (more, status) in [
        (vec![], 1),
        (vec!["--fail-on", "never"], 0),
        (vec!["--only", "recovering-partition"], 1),
        (vec!["--only", "recovering-partition", "--fail-on", "error"], 0),
    ] {
        assert_eq!(audit(&more).status, status, "{more:?}");
    }
    let tokens = project().join("tests/data/cases/security/tokens-and-secrets");
    let info = ["audit", arg(&tokens), "--only", "dropped-config"];
    assert_eq!(
        (kraftlens(info).status, kraftlens([&info[..], &["--fail-on", "info"]].concat()).status),
        (0, 1)
    );
}

#[test]
fn damage_fails_like_other_errors() {
    let damaged = project().join("tests/data/cases/segments/crc-mismatch");
    let run = |more: &[&str]| {
        let args = ["audit", arg(&damaged)].into_iter().chain(more.iter().copied());
        kraftlens(args)
    };
    let ran = run(&[]);
    assert_eq!((ran.status, ran.err.as_str()), (1, ""));
    assert!(ran.out.contains("crc-mismatch"), "{}", ran.out);
    assert_eq!(run(&["--fail-on", "never"]).status, 0);
    // Hiding the problem does not bring back the records that the other checks need.
    assert_eq!(run(&["--ignore", "crc-mismatch"]).status, 2);
    assert_eq!(run(&["--strict"]).status, 2);
}

#[test]
fn unknown_code_is_refused_with_suggestion() {
    let ran = audit(&["--only", "ofline-partition"]);
    assert_eq!(ran.status, 2);
    assert!(ran.err.contains("offline-partition"), "{}", ran.err);
}

#[test]
fn baseline_overwrites_only_baselines() {
    let dir = tempfile::tempdir().unwrap();
    let log = dir.path().join("00000000000000000000.log");
    std::fs::write(&log, "not to be lost").unwrap();
    assert_eq!(audit(&["--write-baseline", arg(&log)]).status, 2);
    assert_eq!(std::fs::read(&log).unwrap(), b"not to be lost");
    let new = dir.path().join("accepted.json");
    for _ in 0..2 {
        assert_eq!(audit(&["--write-baseline", arg(&new)]).status, 1);
    }
}

#[test]
fn baseline_suppresses_accepted_problems() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("accepted.json");
    let file = arg(&file);
    let case = case();
    assert_eq!(
        audit(&["--write-baseline", file, "--ignore", "broker-down,recovering-partition"]).status,
        1
    );
    let accepting = || only_cluster(&["audit", arg(&case), "--baseline", file]);
    let before = only_cluster(&["audit", arg(&case)]);
    let after = accepting();
    assert_eq!(after["accepted"], 2);
    let mut remaining = codes(&before);
    remaining.retain(|code| *code != "offline-partition");
    assert_eq!(codes(&after), remaining);

    // Once the baseline names another partition, orders-1 is reported again.
    let text = std::fs::read_to_string(file).unwrap();
    std::fs::write(file, text.replace("orders/1", "orders/7")).unwrap();
    let after = accepting();
    let offline = problems(&after)
        .into_iter()
        .find(|problem| problem["code"] == "offline-partition")
        .unwrap();
    assert_eq!(offline["subjects"]["objects"][0]["object"], "partition:orders-1");

    std::fs::write(file, "{}").unwrap();
    let ran = audit(&["--baseline", file]);
    assert_eq!(ran.status, 2);
    assert!(ran.err.contains("baseline"), "{}", ran.err);
}

#[test]
fn baseline_hides_neither_the_verdict_nor_a_larger_loss() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("accepted.json");
    let path = project().join("tests/data/cases/quorum/empty-disk-beside-a-lagging-one");
    let audit = |option| kraftlens(["audit", arg(&path), option, arg(&file)]);
    audit("--write-baseline");

    let accepted = audit("--baseline");
    assert_eq!(accepted.status, 0);
    assert!(accepted.out.starts_with("Do not start"), "{}", accepted.out);

    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace("(260 lost)", "(200 lost)")).unwrap();
    assert_eq!(audit("--baseline").status, 1);
}

#[test]
fn baseline_does_not_hide_a_worse_form() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("accepted.json");
    for (command, name) in [("audit", "partitions/offline"), ("verify", "segments/crc-mismatch")] {
        let path = project().join("tests/data/cases").join(name);
        let status = |option| kraftlens([command, arg(&path), option, arg(&file)]).status;
        assert_eq!([status("--write-baseline"), status("--baseline")], [1, 0], "{name}");

        let text = std::fs::read_to_string(&file).unwrap();
        std::fs::write(&file, text.replace("\"error\"", "\"warning\"")).unwrap();
        assert_eq!(status("--baseline"), 1, "{name}");
    }
}

#[test]
fn baseline_accepts_damage_by_location() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("accepted.json");
    let damaged = project().join("tests/data/cases/records/broker-epoch-mismatch/b-fence-unfence");
    let file = arg(&file);
    let damaged = arg(&damaged);
    assert_eq!(kraftlens(["audit", damaged, "--write-baseline", file]).status, 1);
    assert_eq!(kraftlens(["audit", damaged, "--baseline", file]).status, 0);
    // The other case has the same kind of problem in other places.
    let other = project().join("tests/data/cases/records/broker-epoch-mismatch/a-change");
    assert_eq!(kraftlens(["audit", arg(&other), "--baseline", file]).status, 1);
}

#[test]
fn junit_has_a_case_for_each_rule() {
    let ran = audit(&["--format", "junit", "--only", "offline-partition,failed-directory"]);
    assert!(ran.out.starts_with("<?xml"), "{}", ran.out);
    // The third is broker-down, which is why a partition is offline.
    assert!(ran.out.contains("tests=\"3\" failures=\"2\""), "{}", ran.out);
    assert_eq!(ran.out.matches("<testcase ").count(), 3, "{}", ran.out);
    assert_eq!(ran.out.matches("<failure ").count(), 2, "{}", ran.out);
}

/// An existing file is read first, to check that it is a baseline. Reading /dev/full would never
/// end.
#[test]
fn baseline_is_written_only_to_regular_files() {
    let ran = audit(&["--write-baseline", "/dev/full"]);
    assert_eq!(ran.status, 2, "{}", ran.err);
}

/// The directory name goes into an XML attribute, and XML does not allow terminal control
/// characters.
#[test]
fn junit_escapes_input() {
    let case = project().join("tests/data/cases/partitions/offline");
    let dir = tempfile::tempdir().unwrap();
    let named = dir.path().join("a\"<b>&\u{1b}[31m\u{202e}");
    crate::support::copy_dir(&case, &named);
    let ran = kraftlens(["audit", arg(&named), "--format", "junit"]);
    assert!(ran.out.contains("a&quot;&lt;b&gt;&amp;\u{fffd}[31m&#8238;\""), "{}", ran.out);
}

#[test]
fn every_problem_is_explained() {
    let ran = kraftlens(["explain"]);
    assert_eq!((ran.status, ran.err.as_str()), (0, ""));
    let rules = RULES.iter().map(|rule| rule.code.id);
    for code in rules.chain(Code::ALL.iter().map(|code| code.as_str())) {
        assert!(ran.out.contains(&format!("  {code} ")), "{code}");
    }
    let rule = RULES[0];
    let output = kraftlens(["explain", rule.code.id, "--format", "json"]).out;
    let output: serde_json::Value = serde_json::from_str(&output).unwrap();
    assert_eq!(
        (&output["rules"][0]["meaning"], &output["reading"]),
        (&rule.meaning.into(), &serde_json::json!([]))
    );
    let misspelled = kraftlens(["explain", "ofline-partition"]);
    assert!(
        misspelled.status == 2 && misspelled.err.contains("offline-partition"),
        "{}",
        misspelled.err
    );
}

/// Other commands start from the newest snapshot, so `audit` must check it even if the log alone
/// gives the state.
#[test]
fn newest_snapshot_damage_is_reported_even_if_log_covers_it() {
    let dir = tempfile::tempdir().unwrap();
    let from = project().join("tests/data/cases/segments/three-segments-two-snapshots/node");
    crate::support::copy_dir(&from, dir.path());
    let metadata_dir = dir.path().join("__cluster_metadata-0");
    let newest = metadata_dir.join("00000000000000000016-0000000002.checkpoint");
    let intact = std::fs::read(&newest).unwrap();
    let mut flipped = intact.clone();
    flipped[300] ^= 1;
    for (bytes, code) in [(flipped.as_slice(), "crc-mismatch"), (&intact[..700], "no-footer")] {
        std::fs::write(&newest, bytes).unwrap();
        let ran = kraftlens(["audit", arg(dir.path())]);
        assert_eq!(ran.status, 1, "{code}: {}", ran.out);
        assert!(ran.out.contains(code), "{code}: {}", ran.out);
        let ran = kraftlens(["audit", arg(dir.path()), "--ignore", code, "--strict"]);
        assert_eq!(ran.status, 2, "{code}: {}", ran.out);
        assert_eq!(codes(&only_cluster(&["verify", arg(dir.path())])), [code]);
    }
}

/// A partial batch is harmless at the end of the newest segment, but not in a snapshot.
#[test]
fn truncated_snapshot_is_one_problem() {
    let dir = tempfile::tempdir().unwrap();
    let intact = std::fs::read(project().join("sample-snapshots/after.checkpoint")).unwrap();
    let truncated = dir.path().join("truncated.checkpoint");
    std::fs::write(&truncated, &intact[..9000]).unwrap();

    let cluster = only_cluster(&["audit", arg(&truncated)]);
    assert_eq!(codes(&cluster), ["no-footer"]);
    let symptoms = items(&cluster["problems"][0]["symptoms"]);
    assert!(symptoms.iter().any(|symptom| symptom["code"] == "cut-batch"), "{cluster}");
}

/// An unknown broker may have registered before the start of the log, so it is not reported.
#[test]
fn object_that_may_predate_log_is_not_called_missing() {
    let starts_above_zero = project().join("tests/data/cases/segments/log-starts-above-zero/a");
    let cluster = only_cluster(&["audit", arg(&starts_above_zero)]);
    assert_eq!(codes(&cluster), ["state-before-unknown"]);
    assert!(items(&cluster["problems"][0]["symptoms"]).is_empty(), "{cluster}");
    assert!(!cluster.to_string().contains("reassign"), "{cluster}");
}

#[test]
fn empty_log_is_info_without_time() {
    let dir = tempfile::tempdir().unwrap();
    crate::support::builder::write(&dir.path().join("__cluster_metadata-0"), &[]);
    for command in ["audit", "verify"] {
        let ran = kraftlens([command, arg(dir.path()), "-v"]);
        assert_eq!(ran.status, 0, "{}", ran.out);
        assert!(ran.out.contains("empty-log"), "{}", ran.out);
        assert!(!ran.out.contains("1969"), "{}", ran.out);
    }
    assert_eq!(
        only_cluster(&["audit", arg(dir.path())])["copies"][0].get("time"),
        Some(&Value::Null)
    );
}

#[test]
fn list_problems_matches_audit() {
    for name in
        ["partitions/offline", "segments/crc-mismatch", "quorum/empty-disk-beside-a-lagging-one"]
    {
        let path = project().join("tests/data/cases").join(name);
        let codes = |args: &[&str]| -> Vec<String> {
            let rows = kraftlens([args, &[arg(&path), "-o", "jsonl"]].concat()).out;
            let code =
                |row| serde_json::from_str::<serde_json::Value>(row).unwrap()["code"].to_string();
            rows.lines().map(code).collect()
        };
        let cluster = crate::cli::only_cluster(&["audit", arg(&path)]);
        let causes = crate::cli::items(&cluster["problems"]);
        let audited = Vec::from_iter(causes.iter().map(|cause| cause["code"].to_string()));
        assert!(!audited.is_empty(), "{name}");
        assert_eq!(codes(&["list", "problems"]), audited, "{name}");
    }
}

//! Compares `cat` with what `tests/oracle/run coordinators` has left in a directory.

use super::numbers;
use kraftlens::internal::cli::run_in_process;
use serde_json::Value;
use std::path::Path;

fn run(args: &[&str]) -> String {
    let (status, out, err) = run_in_process(args, false);
    assert_eq!(status, 0, "{}", String::from_utf8_lossy(&err));
    String::from_utf8(out).unwrap()
}

fn json_lines(text: &str) -> Vec<Value> {
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

pub(crate) fn assert_coordinators_match(dir: &Path) {
    let answers = json_lines(&std::fs::read_to_string(dir.join("kafka.jsonl")).unwrap());
    assert_eq!(answers.len(), 400);
    assert!(answers.iter().any(|answer| answer["hash"] == i32::MIN));
    assert!(answers.iter().any(|answer| !answer["name"].as_str().unwrap().is_ascii()));

    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let names = answers.iter().map(|it| format!("{}:{}", text(&it["kind"]), text(&it["name"])));
    let names = Vec::from_iter(names);
    let names = Vec::from_iter(names.iter().map(String::as_str));
    let node = dir.join("node-1");
    let node = node.to_str().unwrap();
    let cat = |options: &[&str]| run(&[&["cat", node], &names[..], options].concat());

    // The expansion added the last six partitions, in one batch.
    let records = run(&["records", node, "--type", "PARTITION_RECORD", "-o", "jsonl"]);
    let mut records = json_lines(&records);
    records.retain(|line| line["kind"] == "record");
    let before = (records[records.len() - 6]["offset"].as_i64().unwrap() - 1).to_string();

    let partitions = json_lines(&cat(&["--at", &before, "-o", "jsonl"]));
    let pages_before = cat(&["--at", &before]);
    let pages_after = cat(&[]);
    assert!(!pages_before.contains("expanded"));
    let coordinators =
        Vec::from_iter(pages_before.lines().filter(|it| it.contains("coordinator is")));
    let warnings = Vec::from_iter(pages_after.lines().filter(|line| line.contains("expanded")));
    assert_eq!([partitions.len(), coordinators.len(), warnings.len()], [answers.len(); 3]);

    for (index, answer) in answers.iter().enumerate() {
        let fields = &partitions[index]["fields"];
        assert_eq!(fields["leader"], answer["coordinator"], "{answer}");
        assert_eq!(numbers(coordinators[index])[0], answer["coordinator"], "{answer}");

        // The brokers were not restarted, so they stayed with the partition in the warning.
        assert_eq!(fields["leader"], answer["afterExpansion"], "{answer}");
        assert_eq!(*numbers(warnings[index]).last().unwrap(), fields["partition"], "{answer}");
    }
}

//! The counts in sentences are those of `list`. `tests/judges/offline/cross_check.py` compares them
//! on every saved input.

use crate::cli::{arg, items, kraftlens, only_cluster, problems};
use crate::recover::silent_losses::saved;
use crate::support::{case, numbers, project, samples, unpack};
use std::path::Path;

fn count_listed(path: &Path, filter: &str) -> u64 {
    let output = kraftlens(["list", arg(path), "partitions", "--where", filter, "-o", "jsonl"]);
    output.out.lines().count() as u64
}

/// The counts of the problem with this code, by their labels.
fn consequences(path: &Path, code: &str) -> Vec<(String, u64)> {
    let cluster = only_cluster(&["audit", arg(path)]);
    let problem = problems(&cluster).into_iter().find(|it| it["code"] == code).unwrap();
    let counts = items(&problem["consequences"])
        .iter()
        .map(|it| (it["summary"].as_str().unwrap().to_owned(), it["partitions"].as_u64().unwrap()));
    counts.collect()
}

/// How many rows each `list` command gives that `audit` suggests.
fn count_suggested(path: &Path) -> Vec<usize> {
    let text = kraftlens(["audit", arg(path)]).out;
    let mut counts = Vec::new();
    for command in text.lines().filter_map(|line| line.trim().strip_prefix("kraftlens list ")) {
        let words = shlex::split(command).unwrap();
        let words = words.iter().map(String::as_str);
        let output = kraftlens(["list"].into_iter().chain(words).chain(["-o", "jsonl"]));
        counts.push(output.out.lines().count());
    }
    counts
}

#[test]
fn failed_directory_counts_all_of_its_partitions() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let node = unpack(&archive, "full/broker-full/controller-1", temp.path());

    let expected = ("under-replicated".to_owned(), count_listed(&node, "underReplicated"));
    assert_eq!(consequences(&node, "failed-directory"), [expected]);
}

#[test]
fn count_without_the_offline_partitions_says_so() {
    let drill = saved("busy/offline/controller-1");
    let online = count_listed(drill.root(), "underMinIsr and not offline");
    assert!(online < count_listed(drill.root(), "underMinIsr"));

    let text = kraftlens(["audit", arg(drill.root())]).out;
    assert!(text.contains(&format!(" {online} more are under min ISR")), "{text}");
}

#[test]
fn headline_counts_the_cluster_and_a_problem_its_own_partitions() {
    let path = case("partitions/offline");
    let filters = ["offline", "underMinIsr and not offline", "underReplicated"];
    let text = kraftlens(["info", arg(&path)]).out;
    let counts = text.lines().nth(1).unwrap().replace("orders-0", "");
    assert_eq!(numbers(&counts), filters.map(|filter| count_listed(&path, filter)), "{text}");

    // The other two are not waiting for a broker, and a filter would select them too.
    assert_eq!(consequences(&path, "broker-down")[0], ("offline".to_owned(), 1));
    assert!(count_suggested(&path).is_empty());
}

#[test]
fn suggested_list_shows_the_state_before_a_shutdown() {
    let path = samples().join("kafka-3.9.2-static/controller-3001");
    let (_, offline) = consequences(&path, "unregistered-broker")[0];
    assert!(offline < count_listed(&path, "offline"));
    assert_eq!(count_suggested(&path), [offline as usize]);
}

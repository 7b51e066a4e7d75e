//! The questions that are put to a cluster. Each is a command and what follows its path.

use super::Inputs;
use super::node_files::Cluster;
use crate::cli::{items, run_json};
use crate::support::random_history::random::Random;
use std::collections::BTreeSet;
use std::sync::LazyLock;

pub(super) type Question = Vec<String>;

const CONDITIONS: &[(&str, &str)] = &[
    // Up to Kafka 3.6, a min ISR of 2 would keep a single replica from ever taking a write.
    ("partitions", "underMinIsr and len(replicas) > 1"),
    ("partitions", "atMinIsr"),
    ("partitions", "minIsr < 2"),
    ("topics", "min.insync.replicas < 2"),
    ("topics", "retention.ms < 7d"),
    ("topics", "cleanup.policy = compact"),
    ("users", "superUser"),
    ("effective-configs", "name = min.insync.replicas and value = 2"),
];

/// The codes that are asked about most, because they read static configs only at times.
const CODES_OF_CONFIGS: &[&str] = &[
    "at-min-isr",
    "no-offsets-topic",
    "refused-thread-count",
    "shadowed-static-config",
    "under-min-isr",
    "unenforced-acls",
];

static ALL_CODES: LazyLock<Vec<String>> = LazyLock::new(|| {
    let document = run_json(&["explain"]);
    let entries = items(&document["rules"]).iter().chain(items(&document["reading"]));
    entries.map(|entry| entry["code"].as_str().unwrap().to_owned()).collect()
});

fn question(words: &[&str]) -> Question {
    words.iter().map(|word| (*word).to_owned()).collect()
}

/// Those about outages, access, tables and the history.
pub(super) fn about_state(cluster: &Cluster, random: &mut Random) -> Vec<Question> {
    let mut all = vec![question(&["whatif"])];
    let nodes = Vec::from_iter(cluster.brokers.union(&cluster.voters));
    all.push(question(&["whatif", &random.pick(&nodes).to_string()]));
    if !cluster.racks.is_empty() {
        all.push(question(&["whatif", &format!("rack:{}", random.pick(&cluster.racks))]));
    }

    for _ in 0..3 {
        let principal = random.pick(&cluster.principals);
        let topic = format!("topic:{}", random.pick(&cluster.topics));
        let operation = random.pick(&["read", "write", "describe", "create"]);
        all.push(question(&["access", principal, &topic, "--operation", operation]));
    }
    for (kind, test) in random.sample(CONDITIONS, 3) {
        all.push(question(&["list", kind, "--where", test, "--fail-on-match"]));
    }

    let test = "interval = writes-refused";
    all.push(question(&["history", "--intervals", "--where", test, "--fail-on-match"]));
    all
}

/// Asks about every code that the files add or remove, and about a few others.
pub(super) fn about_codes(bare: &Inputs, full: &Inputs, random: &mut Random) -> Vec<Question> {
    let found = find_codes(bare);
    let changed = &found ^ &find_codes(full);

    let mut all = Vec::new();
    let mut ask = |code: &str, least: &str| {
        all.push(question(&["audit", "--only", code, "--fail-on", least]));
        let test = format!("code = {code}");
        all.push(question(&["list", "problems", "--where", &test, "--fail-on-match"]));
    };
    for code in changed {
        ask(code, "info");
    }

    let mut others = random.sample(&Vec::from_iter(found), 1);
    others.push(*random.pick(CODES_OF_CONFIGS));
    others.push(random.pick(ALL_CODES.as_slice()).as_str());
    for code in others {
        ask(code, ["info", "warning", "error"][random.below(3)]);
    }
    all
}

/// The codes that an audit finds, as causes or as symptoms.
fn find_codes(inputs: &Inputs) -> BTreeSet<&'static str> {
    let json = inputs.run(&["audit", "-o", "json"]).out.replace("\": \"", "\":\"");
    let all = ALL_CODES.iter().map(String::as_str);
    all.filter(|code| json.contains(&format!("\"code\":\"{code}\""))).collect()
}

/// These may find more with the files.
pub(super) fn exempt(cluster: &Cluster, random: &mut Random) -> Vec<Question> {
    let node = random.pick(&cluster.nodes()).to_string();
    let retirement = *random.pick(&["--decommission", "--unregister"]);
    vec![
        question(&["audit", "--fail-on", "error"]),
        question(&["verify"]),
        question(&["verify", "--require-safe-start"]),
        question(&["preflight", *random.pick(&["4.0", "4.3", "4.4"])]),
        question(&["preflight", retirement, &node]),
    ]
}

//! Effective configs against what real brokers answered to DescribeConfigs, after random admin
//! changes. This is the law `configs` of tests/judges/live/admin_changes.py, on saved seeds.

use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::{project, subdirs, sweep, unpack};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;

/// Kafka describes these as unset if the file has only their synonyms in hours or minutes. The
/// topics that inherit them show the real value.
const WITH_FALLBACK: [&str; 4] =
    ["log.flush.interval.ms", "log.retention.ms", "log.roll.jitter.ms", "log.roll.ms"];

/// One spelling for numbers and lists.
fn normalized(value: &str) -> String {
    match value.parse::<f64>() {
        Ok(number) => number.to_string(),
        Err(_) => value.trim_matches('"').replace(' ', ""),
    }
}

/// Kafka describes log.roll.hours as if it applied, even if log.roll.ms is set.
fn has_finer_synonym(configs: &Value, key: &str) -> bool {
    let (stem, unit) = key.rsplit_once('.').unwrap();
    let mut finer_units = ["ms", "minutes"].into_iter().take_while(|it| *it != unit);
    finer_units.any(|finer| configs[format!("{stem}.{finer}")]["value"].is_string())
}

fn assert_table_agrees(dir: &Path, facts: &Value) {
    let table = run_json(&["list", arg(dir), "effective-configs", "--where", "name ~ *"]);
    let mut listed = BTreeSet::new();
    for row in items(&table["rows"]) {
        let key = row["name"].as_str().unwrap();
        let broker = row["broker"].to_string();
        let described = &facts["configs"][&broker][format!("broker:{broker}")][key];
        listed.insert((broker.clone(), key));

        // Kafka does not describe its internal keys.
        let has_fallback = WITH_FALLBACK.contains(&key) && described["source"] == "default";
        if described.is_null() || described["isSecret"] == true || has_fallback {
            continue;
        }
        let context = format!("{}: {row} against {described}", dir.display());
        if row["source"] == "overridden" {
            let of_broker = &facts["configs"][&broker][format!("broker:{broker}")];
            assert!(has_finer_synonym(of_broker, key), "{context}");
            continue;
        }
        let value = |config: &Value| normalized(config["value"].as_str().unwrap_or_default());
        assert_eq!(value(row), value(described), "{context}");

        // For log.retention.hours, Kafka gives the source of the synonym that overrides it.
        let source = row["source"].as_str().unwrap().replace("file", "static");
        let mut synonyms = items(&described["synonyms"]).iter();
        let is_own_source = synonyms.any(|it| it[0] == key && it[2] == *source);
        assert!(described["source"] == *source || is_own_source, "{context}");
    }

    for (broker, answers) in facts["configs"].as_object().unwrap() {
        for (key, described) in answers[format!("broker:{broker}")].as_object().unwrap() {
            let is_listed = listed.contains(&(broker.clone(), key.as_str()));
            assert!(is_listed || described["isSecret"] == true, "{}: {key}", dir.display());
        }
    }
}

fn assert_topic_page_agrees(dir: &Path, facts: &Value, topic: &str) {
    let page = kraftlens(["cat", arg(dir), &format!("topic:{topic}")]).out;
    let partitions = items(&facts["topics"][topic]);
    let replicas = partitions.iter().flat_map(|partition| items(&partition["replicas"]));
    for broker in BTreeSet::from_iter(replicas.map(Value::to_string)) {
        let described = &facts["configs"][&broker][format!("topic:{topic}")];
        for (key, config) in described.as_object().unwrap() {
            let source = match config["source"].as_str().unwrap() {
                "topic" => "set here",
                "broker" => "per broker",
                "cluster-default" => "cluster default",
                "static" => "static",
                _ => "",
            };
            let row = page.lines().find(|line| line.starts_with(&format!("  {key} ")));
            let context = format!("{}: {key} on {broker} is {config}\n{page}", dir.display());
            assert!(row.is_some() || source.is_empty(), "{context}");
            let Some((values, sources)) = row.and_then(|row| row.split_once(" · ")) else {
                continue;
            };

            let expected = normalized(config["value"].as_str().unwrap());
            assert!(values.split(' ').any(|word| normalized(word) == expected), "{context}");
            assert!(sources.contains(source) && !sources.contains("assumed"), "{context}");
        }
    }
}

fn assert_saved_seeds_agree(release: &str) {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/configs/described.tar.zst");
    let seeds = subdirs(&unpack(&archive, release, temp.path()));
    assert_eq!(seeds.len(), 3);

    for dir in sweep::one_in(3, seeds) {
        let facts: Value =
            serde_json::from_slice(&std::fs::read(dir.join("kafka.json")).unwrap()).unwrap();
        assert_table_agrees(&dir, &facts);
        for topic in facts["topics"].as_object().unwrap().keys() {
            assert_topic_page_agrees(&dir, &facts, topic);
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn effective_configs_are_those_of_kafka_4_4() {
    assert_saved_seeds_agree("4.4.0");
}

#[test]
fn effective_configs_are_those_of_kafka_3_9() {
    assert_saved_seeds_agree("3.9.2");
}

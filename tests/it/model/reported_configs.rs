//! Static configs as the real draft of KIP-1326 reports them, against what its brokers answered.

use crate::cli::{arg, items, kraftlens, only_cluster, problems, run_json};
use crate::support::{has_facts, samples};
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions, ServerProperties};
use kraftlens::internal::model::effective_configs::{ConfigSource, EffectiveConfigs};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

const BROKERS: [i32; 3] = [1, 2, 3];

fn sample(name: &str) -> PathBuf {
    samples().join("static-configs-by-draft").join(name)
}

fn properties(broker: i32) -> PathBuf {
    sample(&format!("properties/broker-{broker}.properties"))
}

fn read_state(name: &str) -> State {
    let log = Log::open(&sample(name).join("controller-3001"), &LogOptions::default()).unwrap();
    State::read(Arc::new(log))
}

/// The keys and values that Kafka described for a resource.
fn described(kind: &str, name: &str) -> Vec<(String, Option<String>)> {
    let text = std::fs::read_to_string(sample("describe-configs.tsv")).unwrap();
    let mut configs = Vec::new();
    for line in text.lines() {
        let cells: Vec<&str> = line.split('\t').collect();
        if cells[..2] == [kind, name] {
            let value = (cells[3] != "\\N").then(|| cells[3].to_owned());
            configs.push((cells[2].to_owned(), value));
        }
    }
    assert!(!configs.is_empty(), "{kind} {name}");
    configs
}

/// The keys whose effective value on any broker is not Kafka's.
fn differing_broker_keys(name: &str, with_files: bool) -> BTreeSet<String> {
    let state = read_state(name);
    let mut differing = BTreeSet::new();
    for broker in BROKERS {
        let file = ServerProperties::read_from_disk(&properties(broker)).unwrap();
        let configs = EffectiveConfigs::new(state.image(), with_files.then_some(&file));
        for (key, expected) in described("BROKER", &broker.to_string()) {
            let effective = configs.broker_settings(broker, &key).into_iter().next();
            if effective.and_then(|setting| setting.value) != expected {
                differing.insert(key);
            }
        }
    }
    differing
}

#[test]
fn effective_broker_configs_are_those_of_kafka() {
    // The draft does not report internal keys.
    assert_eq!(
        differing_broker_keys("after", false),
        ["unstable.feature.versions.enable".to_owned()].into()
    );
    // Kafka does not describe the value of a password.
    assert_eq!(differing_broker_keys("after", true), ["ssl.keystore.password".to_owned()].into());
}

#[test]
fn files_supply_the_keys_that_are_not_reported() {
    assert_eq!(
        differing_broker_keys("validator-only", true),
        ["ssl.keystore.password".to_owned()].into()
    );
}

#[test]
fn listed_configs_are_those_of_kafka() {
    let inherited = BTreeMap::from_iter(described("TOPIC", "orders"));
    for name in ["after", "validator-only"] {
        let list = run_json(&["list", arg(&sample(name)), "effective-configs"]);
        let expected = BROKERS.map(|broker| described("BROKER", &broker.to_string()));
        assert!(items(&list["rows"]).len() > 600);

        for row in items(&list["rows"]) {
            let of_broker = &expected[row["broker"].as_u64().unwrap() as usize - 1];
            let (key, value) = of_broker.iter().find(|(key, _)| row["name"] == *key).unwrap();
            // Kafka describes these as null if a synonym applies. A topic shows the real value.
            let topic_key = match key.as_str() {
                "log.flush.interval.ms" => "flush.ms",
                "log.retention.ms" => "retention.ms",
                "log.roll.jitter.ms" => "segment.jitter.ms",
                "log.roll.ms" => "segment.ms",
                _ => "",
            };
            let value = inherited.get(topic_key).unwrap_or(value);
            if row["source"] == "assumed-static" {
                // A synonym that takes precedence was not reported.
                assert!(name == "validator-only" && row["value"].is_null(), "{row}");
                assert_eq!(row["static"].as_str(), value.as_deref(), "{row}");
                continue;
            }
            assert_eq!(row["value"].as_str(), value.as_deref(), "{name}: {row}");
        }
    }
}

#[test]
fn effective_topic_configs_are_those_of_kafka() {
    for (name, with_files) in [("after", false), ("after", true), ("validator-only", true)] {
        let state = read_state(name);
        for broker in BROKERS {
            let file = ServerProperties::read_from_disk(&properties(broker)).unwrap();
            let configs = EffectiveConfigs::new(state.image(), with_files.then_some(&file));
            for topic in ["orders", "payments"] {
                for (key, expected) in described("TOPIC", topic) {
                    let effective = configs.topic_settings(topic, broker, &key).remove(0);
                    assert_eq!(effective.value, expected, "{name}: {key} of {topic}");
                }
            }
        }
    }
}

#[test]
fn reported_value_takes_precedence_over_an_edited_file() {
    let state = read_state("after");
    let file =
        ServerProperties::read_from_disk(&sample("properties/broker-2.before.properties")).unwrap();

    let configs = EffectiveConfigs::new(state.image(), Some(&file));
    let effective = configs.broker_settings(2, "num.replica.fetchers").remove(0);

    assert_eq!(effective.source, ConfigSource::BrokerStatic);
    assert_eq!(effective.value.as_deref(), Some("4"));
}

#[test]
fn retention_that_is_not_reported_is_called_assumed() {
    let retention = |name: &str, brokers: &[i32]| {
        let mut args = vec!["cat".to_owned(), arg(&sample(name)).to_owned(), "orders".to_owned()];
        for broker in brokers {
            args.push(format!("--server-properties={}", properties(*broker).display()));
        }
        let page = kraftlens(&args).out;
        page.lines().find(|line| line.contains("retention.ms")).unwrap().to_owned()
    };

    assert!(has_facts(&retention("validator-only", &[]), &["7 days", "assumed"]));
    for line in [retention("after", &[]), retention("validator-only", &BROKERS)] {
        assert!(line.contains("3 days") && !line.contains("assumed"), "{line}");
    }
    let with_one_file = retention("validator-only", &[1]);
    assert!(has_facts(&with_one_file, &["3 days", "unknown", "2", "3"]), "{with_one_file}");
}

#[test]
fn healthy_cluster_has_only_its_drift_and_can_be_upgraded() {
    for name in ["after", "validator-only"] {
        let audit = only_cluster(&["audit", arg(&sample(name))]);
        let codes = problems(&audit)
            .into_iter()
            .filter(|problem| problem["severity"] != "info")
            .map(|problem| problem["code"].as_str().unwrap());
        assert_eq!(codes.collect::<Vec<_>>(), ["static-config-drift"], "{name}");

        let preflight = run_json(&["preflight", arg(&sample(name)), "4.4"]);
        assert!(items(&preflight["configs"]["refused"]).is_empty(), "{preflight}");
    }
}

#[test]
fn file_of_a_broker_that_was_not_passed_is_checked() {
    let cluster = sample("after");
    let has_mistake = |file: &Path| {
        let answer = only_cluster(&["audit", arg(&cluster), "--server-properties", arg(file)]);
        items(&answer["problems"]).iter().any(|it| it["code"] == "server-properties")
    };
    assert!(!has_mistake(&properties(1)));

    let temp = tempfile::tempdir().unwrap();
    let wrong = temp.path().join("broker-1.properties");
    let text = std::fs::read_to_string(properties(1)).unwrap();
    std::fs::write(&wrong, text + "background.threads=0\n").unwrap();
    assert!(has_mistake(&wrong));
}

#[test]
fn records_show_the_value_as_it_was_written() {
    let records = kraftlens(["records", arg(&sample("after")), "-o", "jsonl"]).out;

    assert!(records.contains("[compact, delete]"));
}

#[test]
fn key_that_is_reported_in_only_one_state_has_not_changed() {
    let diff = run_json(&["diff", arg(&sample("validator-only")), arg(&sample("after"))]);

    let configs = items(&diff["changes"]).iter().filter(|it| it["kind"] == "static-config");
    let actions: BTreeSet<_> = configs.map(|it| it["action"].as_str().unwrap()).collect();
    assert_eq!(actions, ["reported"].into());
}

#[test]
fn passwords_that_are_withheld_do_not_differ_from_a_file() {
    let file = format!("--server-properties={}", properties(3).display());
    let list = run_json(&["list", arg(&sample("mid-roll")), "config-differences", &file]);

    let keys: Vec<_> = items(&list["rows"]).iter().map(|row| &row["name"]).collect();
    assert_eq!(keys, ["num.io.threads"]);
}

//! The rows of `history --changes` are complete: applied in order, they rebuild the state.

use super::rows;
use crate::cli::arg;
use crate::support::files;
use crate::support::random_history::History;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

type Fields = BTreeMap<String, Value>;

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a string: {value}"))
}

/// An object that comes or goes has no rows for its empty fields.
fn is_empty(value: &Value) -> bool {
    value.is_null() || *value == json!([])
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn changes_lead_from_the_first_state_to_the_last() {
    let mut changed_kinds = BTreeSet::new();
    for seed in 0..27 {
        let dir = tempfile::tempdir().unwrap();
        let log = dir.path().join("__cluster_metadata-0");
        History::new(seed).write(&log);

        let mut objects = BTreeMap::<(String, String), Fields>::new();
        let mut names = BTreeMap::<String, BTreeSet<String>>::new();
        for row in rows(&["history", arg(&log), "--changes", "--reveal"]) {
            let kind = text(&row["kind"]).to_owned();
            let field = text(&row["field"]).to_owned();
            let fields =
                objects.entry((kind.clone(), text(&row["object"]).to_owned())).or_default();
            match fields.remove(&field) {
                Some(current) => assert_eq!(current, row["before"], "seed {seed}: {row}"),
                None => assert!(
                    is_empty(&row["before"]) || (kind == "producer-ids" && row["before"] == 0),
                    "seed {seed}: {row}"
                ),
            }
            if !is_empty(&row["after"]) {
                fields.insert(field.clone(), row["after"].clone());
            }
            names.entry(kind).or_default().insert(field);
        }

        for kind in [
            "topic",
            "partition",
            "config",
            "quota",
            "acl",
            "scram",
            "token",
            "broker",
            "controller",
        ] {
            let rebuilt = objects.iter().filter(|((its, _), _)| its == kind);
            let rebuilt = sorted(rebuilt.map(|(_, fields)| fields.clone()));
            let listed = rows(&["list", arg(&log), &format!("{kind}:*"), "--reveal"]);
            let names = names.remove(kind).unwrap_or_default();
            assert!(!names.is_empty() || listed.is_empty(), "seed {seed}: no row about {kind}");
            let last = sorted(listed.iter().map(|object| pick(object, &names)));
            assert_eq!(rebuilt, last, "seed {seed}: {kind}");
            if !rebuilt.is_empty() {
                changed_kinds.insert(kind);
            }
        }
    }
    assert_eq!(changed_kinds.len(), 9, "{changed_kinds:?}");
}

fn pick(object: &Value, names: &BTreeSet<String>) -> Fields {
    let value = |name: &str| match name.split_once('.') {
        Some((field, part)) => object[field][part].clone(),
        None => object[name].clone(),
    };
    names.iter().map(|name| (name.clone(), value(name))).filter(|(_, it)| !is_empty(it)).collect()
}

fn sorted(objects: impl Iterator<Item = Fields>) -> Vec<String> {
    let mut texts =
        Vec::from_iter(objects.filter(|it| !it.is_empty()).map(|it| json!(it).to_string()));
    texts.sort();
    texts
}

const LISTS: [&str; 4] = ["replicas", "isr", "addingReplicas", "removingReplicas"];

/// Partitions, the configs of topics and producer IDs, as Kafka's own classes apply the records.
#[derive(Default)]
struct Replay {
    topics: BTreeMap<String, String>,
    objects: BTreeMap<String, Fields>,
    offset: i64,
    changes: Vec<Value>,
}

impl Replay {
    fn set(&mut self, object: &str, field: &str, after: Value) {
        let fields = self.objects.entry(object.to_owned()).or_default();
        let before = fields.insert(field.to_owned(), after.clone()).unwrap_or_default();
        if before != after && !(is_empty(&before) && is_empty(&after)) {
            let [before, after] =
                [before, after].map(|it| if is_empty(&it) { Value::Null } else { it });
            self.changes.push(json!([self.offset, object, field, before, after]));
        }
    }

    fn count_up(&mut self, object: &str, field: &str) {
        let next = self.objects[object][field].as_i64().unwrap() + 1;
        self.set(object, field, next.into());
    }

    fn apply(&mut self, kind: &str, data: &Value) {
        match kind {
            "TOPIC_RECORD" => {
                self.topics.insert(text(&data["topicId"]).into(), text(&data["name"]).into());
            }
            "PARTITION_RECORD" | "PARTITION_CHANGE_RECORD" => self.apply_to_partition(data),
            "CONFIG_RECORD" if data["resourceType"] == 2 => {
                let object =
                    format!("config:TOPIC:{}/{}", text(&data["resourceName"]), text(&data["name"]));
                self.set(&object, "value", data["value"].clone());
            }
            "PRODUCER_IDS_RECORD" => {
                let first = Fields::from([("nextProducerId".to_owned(), json!(0))]);
                self.objects.entry("producer-ids".to_owned()).or_insert(first);
                self.set("producer-ids", "nextProducerId", data["nextProducerId"].clone());
            }
            "REMOVE_TOPIC_RECORD" => {
                let topic = self.topics[text(&data["topicId"])].clone();
                for (object, fields) in self.objects.clone() {
                    if object
                        .rsplit_once('-')
                        .is_some_and(|(it, _)| it == format!("partition:{topic}"))
                        || object.starts_with(&format!("config:TOPIC:{topic}/"))
                    {
                        fields.keys().for_each(|field| self.set(&object, field, Value::Null));
                    }
                }
            }
            _ => {}
        }
    }

    fn apply_to_partition(&mut self, data: &Value) {
        let topic = &self.topics[text(&data["topicId"])];
        let object = &format!("partition:{topic}-{}", data["partitionId"]);
        for field in LISTS.into_iter().filter(|field| data[field].is_array()) {
            self.set(object, field, data[field].clone());
        }
        if let Some(leader) = data["leader"].as_i64() {
            self.set(object, "leader", if leader < 0 { Value::Null } else { leader.into() });
        }

        if data["partitionEpoch"].is_number() {
            self.set(object, "leaderEpoch", data["leaderEpoch"].clone());
            self.set(object, "partitionEpoch", data["partitionEpoch"].clone());
        } else {
            if data["leader"].is_number() {
                self.count_up(object, "leaderEpoch");
            }
            self.count_up(object, "partitionEpoch");
        }
    }
}

#[test]
fn changes_agree_with_a_replay_of_kafka_dump_log() {
    const CONDITION: &str = "kind = producer-ids or (kind = config and resourceType = TOPIC) or \
        (kind = partition and field in (leader, leaderEpoch, partitionEpoch, replicas, isr, \
        addingReplicas, removingReplicas))";
    let mut compared = 0;
    for golden in files("dump.txt") {
        let name = golden.name();
        if !name.starts_with("kafka-")
            || !name.contains("__cluster_metadata-0/00000000000000000000.log")
        {
            continue;
        }

        let mut replay = Replay::default();
        for line in golden.text().lines() {
            let Some((head, payload)) = line.split_once(" payload: ") else { continue };
            replay.offset = head.split(' ').nth(2).unwrap().parse().unwrap();
            let record: Value = serde_json::from_str(payload).unwrap();
            replay.apply(text(&record["type"]), &record["data"]);
        }

        let listed = rows(&["history", arg(&golden.sample), "--changes", "--where", CONDITION]);
        let mut actual = Vec::from_iter(listed.iter().map(|row| {
            let [before, after] = [&row["before"], &row["after"]]
                .map(|it| if is_empty(it) { &Value::Null } else { it });
            json!([row["offset"], row["object"], row["field"], before, after])
        }));
        for changes in [&mut actual, &mut replay.changes] {
            changes.sort_by_key(|it| (it[0].as_i64(), it.to_string()));
        }
        assert_eq!(actual, replay.changes, "{name}");
        compared += actual.len();
    }
    assert!(compared > 1000, "{compared}");
}

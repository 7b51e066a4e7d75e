//! Keys of a server.properties that Kafka does not read.

use crate::cli::{arg, codes, items, only_cluster, run_json};
use crate::support::{project, samples, walk};
use kraftlens::internal::kafka::configs::{self, Scope};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Read as _;

fn path(name: &str) -> String {
    arg(&project().join("tests/data/configs/unread-keys").join(name)).to_owned()
}

/// The fix for each key that `audit` warns of, if a file has this text.
fn fixes_by_key(text: &str) -> BTreeMap<String, String> {
    let temp = tempfile::tempdir().unwrap();
    let file = temp.path().join("server.properties");
    fs::write(&file, format!("process.roles=broker\n{text}")).unwrap();

    let answer = run_json(&["audit", arg(&file)]);
    let found =
        items(&answer["configFiles"]["problems"]).iter().find(|it| it["code"] == "unread-config");
    let Some(problem) = found else { return BTreeMap::new() };
    assert_eq!(problem["severity"], "warning");

    let text_of = |value: &Value| value.as_str().unwrap().to_owned();
    let keys = items(&problem["subjects"]["objects"]).iter().map(|it| text_of(&it["name"]));
    let mut corrections = Vec::new();
    for fix in items(&problem["fixes"]) {
        // A dangerous correction follows the advice to remove the line.
        if fix["onlyIf"]["kind"] == "dangerous" {
            corrections.pop();
        }
        corrections.push(text_of(&fix["summary"]));
    }
    keys.zip(corrections).collect()
}

/// The line that `audit` proposes in place of a wrong one: its key, and its value if that changes.
/// Empty if it warns without proposing any, and `None` if it does not warn.
fn proposal(line: &str) -> Option<String> {
    let fix = fixes_by_key(line).into_values().next()?;
    let replacement = fix.strip_prefix("replace ").and_then(|rest| rest.split_once(" with "));
    Some(replacement.map_or("", |(_, line)| line).to_owned())
}

/// Each wrong key must get the warning, and no fix may lead to another key than the right one.
/// Returns how many fixes name that.
#[track_caller]
fn count_corrected(right_by_wrong: &[(String, &str)]) -> usize {
    let mut count = 0;
    // A problem lists at most 100 subjects.
    for part in right_by_wrong.chunks(50) {
        let lines: Vec<_> = part.iter().map(|(wrong, _)| format!("{wrong}=1")).collect();
        let fixes = fixes_by_key(&lines.join("\n"));
        for (wrong, right) in part {
            let fix = fixes.get(wrong).unwrap_or_else(|| panic!("no warning for {wrong}"));
            let is_named = fix.split([' ', ',']).any(|word| word == *right);
            assert!(is_named || !fix.starts_with("replace"), "{wrong} is {right}: {fix}");
            count += usize::from(is_named);
        }
    }
    count
}

// `properties.py lines` puts a thousand such proposals to real Kafka.
#[test]
fn a_proposal_means_what_the_wrong_line_meant() {
    for (line, expected) in [
        ("log.retention.mins=1440", Some("log.retention.minutes")),
        ("log.retention.days=30", Some("log.retention.hours=720")),
        ("log.retention.days=-1", Some("log.retention.hours=-1")),
        ("log.roll.mins=30", Some("log.roll.ms=1800000")),
        ("log.retention.gb=2", Some("log.retention.bytes=2147483648")),
        ("retention.hours=24", Some("log.retention.hours")),
        ("logRetentionHours=24", Some("log.retention.hours")),
        ("KAFKA_NUM_IO_THREADS=4", Some("num.io.threads")),
        ("offsets.replication.factor=3", Some("offsets.topic.replication.factor")),
        ("log.retention.time.ms=5000", Some("log.retention.ms")),
        // Kafka would reject these.
        ("log.segment.gb=4", Some("")),
        ("log.retention.hrs=0", Some("")),
        ("num.io.thread=many", Some("")),
        // Their unit or meaning is not clear.
        ("log.retention=24", Some("")),
        ("log.retention.mo=1", Some("")),
        ("offsets.retention.seconds=90", Some("")),
        ("num.max.partitions=100", Some("")),
        ("group.min.size=2", Some("")),
        ("metadata.log.retention.ms=2592000000", Some("")),
        ("metadata.max.retention.ms=2592000000", None),
        // A client or a plugin may read these.
        ("metadata.max.age.ms=300000", None),
        ("metadata.archiver.retention.ms=1", None),
        ("heartbeat.interval.ms=3000", None),
        ("reporter.ssl.protocol=TLS", None),
        // This is a secret that has lost its `=`.
        ("delegation.token.secret.keyHunter2", None),
    ] {
        assert_eq!(proposal(line).as_deref(), expected, "{line}");
    }
}

fn is_in_latest_release(key: &str) -> bool {
    let mut of_brokers = configs::all().iter().filter(|config| config.scope == Scope::Broker);
    of_brokers.any(|config| config.name == key && config.last_release.starts_with("4.4"))
}

#[test]
fn topic_configs_get_the_name_of_their_broker_config() {
    let mut renamed = Vec::new();
    for config in configs::all().iter().filter(|config| config.scope == Scope::Topic) {
        if let Some(&broker_key) = config.broker_synonyms.first()
            && broker_key != config.name
        {
            renamed.push((config.name.to_owned(), broker_key));
        }
    }
    assert!(renamed.contains(&("max.message.bytes".to_owned(), "message.max.bytes")));
    renamed.retain(|(_, key)| is_in_latest_release(key));
    assert_eq!(count_corrected(&renamed), renamed.len());
    assert_eq!(count_corrected(&[("log.segment.ms".to_owned(), "log.roll.ms")]), 1);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn misspelled_keys_get_the_right_one() {
    let of_brokers = configs::all().iter().filter(|config| config.scope == Scope::Broker);
    let known: BTreeSet<&str> = of_brokers.map(|config| config.name).collect();

    let mut misspelled = Vec::new();
    for (index, &key) in known.iter().enumerate() {
        let mut letters = key.as_bytes().to_vec();
        let at = 1 + index * 7 % (letters.len() - 2);
        match index % 6 {
            0 => drop(letters.remove(at)),
            1 => letters.insert(at, letters[at]),
            2 => letters.swap(at, at + 1),
            3 => letters[at] = b'q',
            4 => letters = key.replacen('.', "_", 1).into_bytes(),
            _ => letters[at].make_ascii_uppercase(),
        }

        // Such a line may be a password that has lost its `=`, and is never quoted.
        let wrong = String::from_utf8(letters).unwrap();
        if !known.contains(&*wrong) && !key.contains("password") && is_in_latest_release(key) {
            misspelled.push((wrong, key));
        }
    }
    assert!(misspelled.len() >= 200, "{}", misspelled.len());

    // The others have the typo in their unit.
    assert!(count_corrected(&misspelled) * 10 >= misspelled.len() * 9);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn keys_of_plugins_and_of_real_clusters_raise_no_alarm() {
    let mut texts = vec![
        "confluent.metrics.reporter.topic.replicas=1
         config.providers.file.class=a.Provider
         cruise.control.metrics.topic=metrics
         kafka.prometheus.metrics.port=9404
         listener.name.internal.oauthbearer.sasl.login.callback.handler.class=a.Handler
         listener.name.internal.oauth.client.id=broker
         opa.authorizer.cache.expire.after.seconds=60
         rsm.config.chunk.size=4194304
         zookeeper.connect=zk:2181"
            .to_owned(),
    ];
    for file in walk(&samples().join("static-configs-by-draft/properties")) {
        texts.push(fs::read_to_string(file).unwrap());
    }
    for archive in [
        "chaos/healthy-clusters.tar.zst",
        "operations/moments.tar.zst",
        "operations/upgrades.tar.zst",
        "running/moments.tar.zst",
    ] {
        let count_before = texts.len();
        let file = fs::File::open(project().join("tests/data").join(archive)).unwrap();
        let mut decoder = zstd::Decoder::new(file).unwrap();
        decoder.window_log_max(27).unwrap();
        for mut entry in tar::Archive::new(decoder).entries().unwrap().map(Result::unwrap) {
            if entry.path().unwrap().ends_with("server.properties") {
                let mut text = String::new();
                entry.read_to_string(&mut text).unwrap();
                texts.push(text);
            }
        }
        assert!(texts.len() > count_before, "{archive}");
    }

    let lines: BTreeSet<&str> = texts.iter().flat_map(|text| text.lines()).collect();
    assert_eq!(fixes_by_key(&Vec::from_iter(lines).join("\n")), BTreeMap::new());
}

/// The value and the source of a key on the broker of the case, with one of its files.
fn effective(file: &str, key: &str) -> Value {
    let file = path(&format!("{file}.properties"));
    let filter = format!("name = {key}");
    let args = ["list", &path("data"), "effective-configs", "--server-properties", &file];
    let answer = run_json(&[&args[..], &["--where", &filter]].concat());
    items(&answer["rows"]).iter().map(|row| json!([row["value"], row["source"]])).collect()
}

#[test]
fn a_key_that_is_not_read_has_no_effective_value() {
    for (file, expected) in
        [("topic-names", &["unread-config"][..]), ("broker-names", &[]), ("of-a-plugin", &[])]
    {
        let file = path(&format!("{file}.properties"));
        let cluster = only_cluster(&["audit", &path("data"), "--server-properties", &file]);
        assert_eq!(codes(&cluster), expected, "{file}");
    }

    let not_read = json!([[null, "not-read"]]);
    assert_eq!(effective("topic-names", "segment.ms"), not_read);
    assert_eq!(effective("topic-names", "log.roll.hours"), json!([["168", "default"]]));
    assert_eq!(effective("topic-names", "log.roll.ms"), json!([["604800000", "default"]]));
    assert_eq!(effective("topic-names", "no.such.key"), json!([]));
    assert_eq!(effective("broker-names", "log.roll.ms"), json!([["3600000", "file"]]));
    assert_eq!(effective("of-a-plugin", "example.reporter.interval.ms"), not_read);
    let of_listener = effective("of-a-plugin", "listener.name.plaintext.max.connections");
    assert_eq!(of_listener[0][1], "file");
}

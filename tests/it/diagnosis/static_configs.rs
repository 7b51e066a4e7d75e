//! The checks of a server.properties against Kafka's recorded answers, and the failures in
//! tests/data/configs.

use super::server_log::read;
use crate::assessed::{assess_path, finding};
use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::{project, samples, sweep};
use kraftlens::internal::base::text::Rfc3339;
use kraftlens::internal::kafka::configs::checks::{Check, MistakeCertainty, Settings};
use kraftlens::internal::log::ServerProperties;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

fn path(name: &str) -> String {
    arg(&project().join("tests/data/configs").join(name)).to_owned()
}

/// A sound file in which `KEY=VALUE` sets a key in the first line, and `KEY` removes it.
fn edited(role: &str, changes: &str) -> String {
    let text = fs::read_to_string(path(&format!("{role}.properties"))).unwrap();
    let mut lines: Vec<_> = text.lines().collect();
    for change in changes.split(" | ") {
        lines.retain(|line| line.split('=').next() != change.split('=').next());
        if change.contains('=') {
            lines.insert(0, change);
        }
    }
    lines.join("\n")
}

fn write(dir: &Path, name: &str, text: &str) -> PathBuf {
    fs::write(dir.join(name), text).unwrap();
    dir.join(name)
}

/// The audit of a case's directory with one of its files, and with its server log.
fn audit_with_log(case: &str, file: &str) -> Value {
    let data = path(&format!("{case}/data"));
    let file = path(&format!("{case}/{file}.properties"));
    let log = path(&format!("{case}/server.log"));
    run_json(&["audit", &data, "--server-properties", &file, "--server-log", &log])
}

fn codes_with_file(case: &str, file: &str) -> Vec<String> {
    let file = path(&format!("{case}/{file}.properties"));
    let cluster =
        only_cluster(&["audit", &path(&format!("{case}/data")), "--server-properties", &file]);
    codes(&cluster).into_iter().map(str::to_owned).collect()
}

#[test]
fn each_check_agrees_with_three_releases() {
    let table = fs::read_to_string(path("answers.tsv")).unwrap();
    let mut rows = table.lines().map(|line| line.split('\t').collect::<Vec<_>>());
    let header = rows.next().unwrap();

    let mut wrong = Vec::new();
    let mut seen = BTreeSet::new();
    for row in rows {
        let text = edited(row[1], row[2]).replace("\\ufeff", "\u{feff}");
        let file = ServerProperties::parse(Path::new("server.properties"), text.as_bytes());
        let file = file.unwrap().into_complete();
        assert_eq!(row.len(), header.len(), "{row:?}");

        for (release, answer) in header.iter().zip(&row).skip(3) {
            let mistakes = Settings::from_file(&file).find_mistakes(release.parse().unwrap());
            let is_certain = mistakes.iter().any(|it| it.certainty == MistakeCertainty::Certain);
            let is_named = mistakes.iter().any(|it| it.check.name() == row[0]);
            // Kafka's answer to these depends on more than the file.
            let may_be_doubtful = ["variable", "class", "jaas", "kerberos"].contains(&row[0]);

            if (*answer == "refused") != is_certain && (is_certain || !may_be_doubtful || !is_named)
            {
                wrong.push(format!("{release} {answer}: {}: {mistakes:?}", row[2]));
            }
            if is_named {
                seen.insert(row[0]);
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    // The recorded mistakes are changes to lines, which cannot express an encoding.
    seen.extend([Check::Encoding.name(), Check::Utf16.name()]);
    assert_eq!(seen, BTreeSet::from(Check::ALL.map(Check::name)));
}

#[test]
fn a_file_alone_is_complete_and_is_checked_for_the_given_release() {
    let temp = tempfile::tempdir().unwrap();
    let text = edited("controller", "advertised.listeners=CONTROLLER://host:9093");
    let file = write(temp.path(), "kafka.conf", &text);
    for format in ["text", "json", "jsonl", "csv", "junit"] {
        let refused = kraftlens(["audit", arg(&file), "--release", "3.8", "-o", format]);
        assert_eq!(refused.status, 1, "{}", refused.err);
        assert!(refused.out.contains("advertised.listeners"), "{}", refused.out);
        assert_eq!(kraftlens(["audit", arg(&file), "--release", "3.9", "-o", format]).status, 0);
    }

    let excerpt = write(temp.path(), "excerpt.properties", "num.io.threads=8\n");
    assert_eq!(kraftlens(["audit", arg(&excerpt)]).status, 1);
    let data = path("too-few-brokers/data");
    assert_eq!(kraftlens(["audit", &data, "--server-properties", arg(&excerpt)]).status, 0);
    assert_eq!(kraftlens(["audit", &format!("{data}/meta.properties")]).status, 2);
}

#[test]
fn files_alone_are_checked_against_each_other() {
    let temp = tempfile::tempdir().unwrap();
    let controller = edited("controller", "listeners=CONTROLLER://ctl-1.example:9093");
    let controller = write(temp.path(), "controller.properties", &controller);
    for (change, expected) in [
        ("node.id=4", None),
        ("node.id=1", Some("server-properties")),
        ("controller.quorum.voters=1@ctl-1.example:9095", Some("server-properties")),
        ("controller.quorum.voters=7@other.example:9093", Some("config-mismatch")),
        ("controller.quorum.voters=1@alias.example:9093", None),
        ("broker.heartbeat.interval.ms=20000", Some("config-mismatch")),
    ] {
        let broker = write(temp.path(), "broker.properties", &edited("broker", change));
        let answer = run_json(&["audit", arg(&controller), arg(&broker)]);
        assert_eq!(answer["configFiles"]["problems"][0]["code"].as_str(), expected, "{change}");
    }
}

#[test]
fn a_conflict_is_reported_and_accepted_node_by_node() {
    let files = tempfile::tempdir().unwrap();
    let temp = tempfile::tempdir().unwrap();
    let baseline = temp.path().join("baseline.json");
    let add_broker = |id: i32| {
        let changes = format!("node.id={id} | broker.heartbeat.interval.ms=20000");
        write(files.path(), &format!("{id}.properties"), &edited("broker", &changes));
    };
    let audit = |option| kraftlens(["audit", arg(files.path()), option, arg(&baseline)]);
    write(files.path(), "1.properties", &edited("controller", "node.id=1"));
    add_broker(4);
    add_broker(5);

    let answer = run_json(&["audit", arg(files.path())]);
    assert_eq!(answer["configFiles"]["problems"][0]["subjects"]["count"], 2);
    audit("--write-baseline");
    assert_eq!(audit("--baseline").status, 0);

    add_broker(6);
    assert_eq!(audit("--baseline").status, 1);
}

#[test]
fn a_stray_line_on_one_broker_is_not_spread_to_the_controllers() {
    let audit = |ids_with_line: &[i32]| {
        let temp = tempfile::tempdir().unwrap();
        write(temp.path(), "1.properties", &edited("controller", "node.id=1"));
        for id in [4, 5, 6] {
            let line = if ids_with_line.contains(&id) { "=false" } else { "" };
            let changes = format!("node.id={id} | delete.topic.enable{line}");
            write(temp.path(), &format!("{id}.properties"), &edited("broker", &changes));
        }
        run_json(&["audit", arg(temp.path())])["configFiles"].take()
    };
    let advises_controllers = |answer: &Value| {
        let mut fixes = items(&answer["problems"]).iter().flat_map(|it| items(&it["fixes"]));
        fixes.any(|fix| fix["summary"].as_str().unwrap().contains("on the controllers"))
    };

    let stray = audit(&[5]);
    assert_eq!(codes(&stray), ["config-mismatch"]);
    assert!(!advises_controllers(&stray), "{stray}");
    assert!(advises_controllers(&audit(&[4, 5, 6])));
}

#[test]
fn brokers_without_a_file_are_named() {
    let temp = tempfile::tempdir().unwrap();
    let log = samples().join("aged/kept");
    let unseen_files = |id: i32| {
        write(
            temp.path(),
            &format!("{id}.properties"),
            &edited("broker", &format!("node.id={id}")),
        );
        let cluster = only_cluster(&["audit", arg(&log), "--server-properties", arg(temp.path())]);
        let mut phrases = items(&cluster["notSeen"]).iter().filter_map(Value::as_str);
        phrases.find_map(|it| it.strip_prefix("server.properties of ")).map(str::to_owned)
    };
    assert_eq!(unseen_files(4).as_deref(), Some("nodes 5 and 6"));
    assert_eq!(unseen_files(5).as_deref(), Some("node 6"));
    assert_eq!(unseen_files(6), None);
}

#[test]
fn unclean_elections_on_the_page_of_a_topic_are_up_to_the_controller() {
    let log = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let shown = |on_controller: bool| {
        let temp = tempfile::tempdir().unwrap();
        for (role, id, value) in
            [("controller", 3001, on_controller), ("broker", 1, !on_controller)]
        {
            let changes = format!("node.id={id} | unclean.leader.election.enable={value}");
            write(temp.path(), &format!("{id}.properties"), &edited(role, &changes));
        }
        let args = ["cat", arg(&log), "topic:orders", "--server-properties", arg(temp.path())];
        let page = kraftlens(args).out;
        page.lines().any(|line| line.contains("unclean.leader") && line.contains("true"))
    };
    assert!(shown(true));
    assert!(!shown(false));
}

/// The quorum of this real cluster is static, and controller 3003 has replaced 3000.
#[test]
fn the_voters_in_a_file_are_checked_without_its_node() {
    let temp = tempfile::tempdir().unwrap();
    let log = project().join("sample-snapshots/decommissioned-by-fork/marked");
    let count_problems = |voters: &str, more: &[&str]| {
        for id in [1, 2] {
            let changes = format!("node.id={id} | controller.quorum.voters={voters}");
            write(temp.path(), &format!("{id}.properties"), &edited("broker", &changes));
        }
        let args = ["audit", arg(&log), "--server-properties", arg(temp.path())];
        let cluster = only_cluster(&[&args, more].concat());
        codes(&cluster).into_iter().filter(|code| *code == "static-voters").count()
    };

    let current = "3001@a:1,3002@b:1,3003@c:1";
    assert_eq!(count_problems("3000@z:1,3001@a:1,3002@b:1", &[]), 1);
    assert_eq!(count_problems(current, &[]), 0);
    assert_eq!(count_problems(current, &["--at", "16"]), 0);
}

/// The check and the certainty of each mistake in a broker's file, for Kafka 4.4.
fn mistakes_with(changes: &str) -> Vec<(Check, MistakeCertainty)> {
    let text = edited("broker", changes);
    let file = ServerProperties::parse(Path::new("server.properties"), text.as_bytes()).unwrap();
    let mistakes = Settings::from_file(&file).find_mistakes("4.4".parse().unwrap());
    mistakes.iter().map(|it| (it.check, it.certainty)).collect()
}

#[test]
fn a_variable_needs_a_provider_with_a_class() {
    let declared = "config.providers=env | config.providers.env.class=a.Env";
    assert!(mistakes_with(&format!("{declared} | num.io.threads=${{env:N}}")).is_empty());
    for changes in [
        "num.io.threads=${env:N}",
        "num.io.threads=${env:N} | config.providers=env",
        &format!("{declared} | num.io.threads=${{file:N}}"),
    ] {
        assert_eq!(
            mistakes_with(changes),
            [(Check::Variable, MistakeCertainty::Doubtful)],
            "{changes}"
        );
    }

    let excerpt = ServerProperties::parse(Path::new("a"), b"num.io.threads=${env:N}").unwrap();
    assert!(Settings::from_file(&excerpt).find_mistakes("4.4".parse().unwrap()).is_empty());
}

#[test]
fn a_jaas_value_that_is_no_word_needs_quotes() {
    let sasl = "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT | \
                inter.broker.listener.name=PLAINTEXT | sasl.enabled.mechanisms=PLAIN | \
                sasl.mechanism.inter.broker.protocol=PLAIN | \
                listener.name.plaintext.plain.sasl.jaas.config=a.Module required";
    for value in ["1st", "a@b"] {
        let found = mistakes_with(&format!("{sasl} password={value};"));
        assert_eq!(found, [(Check::Jaas, MistakeCertainty::Doubtful)], "{value}");
    }
    for value in ["a-1_b.c", "\"1=2@;\"", "'=1'"] {
        assert!(mistakes_with(&format!("{sasl} password={value};")).is_empty(), "{value}");
    }
}

#[test]
fn the_codec_of_the_offsets_topic_must_exist() {
    let found = mistakes_with("offsets.topic.compression.codec=9");
    assert_eq!(found, [(Check::Limit, MistakeCertainty::Certain)]);
    assert!(mistakes_with("offsets.topic.compression.codec=4").is_empty());
}

#[test]
fn a_file_that_cannot_be_read_is_named_with_the_reason() {
    let temp = tempfile::tempdir().unwrap();
    let good = write(temp.path(), "good.properties", &edited("broker", r"log.dirs=C:\\users"));
    let bad = write(temp.path(), "bad.properties", &edited("broker", r"log.dirs=C:\users"));
    let missing = temp.path().join("missing.properties");
    assert_eq!(kraftlens(["audit", arg(&good)]).status, 0);

    for (other, expected) in [(&bad, "line 1,"), (&missing, "missing.properties")] {
        let run = kraftlens(["audit", arg(&good), arg(other)]);
        assert_eq!(run.status, 2);
        assert!(run.err.contains(expected) && !run.err.contains("good.properties"), "{}", run.err);
    }
    assert!(kraftlens(["preflight", arg(&good), "4.4"]).err.contains("--server-properties"));
}

#[test]
fn an_unknown_rejection_is_explained_by_a_mistake_in_the_setting_that_it_names() {
    let temp = tempfile::tempdir().unwrap();
    let file = write(temp.path(), "server.properties", &edited("broker", "log.retention.ms=0"));
    for (message, expected) in [
        ("IllegalArgumentException: log.retention.ms must be unlimited", Some("server-properties")),
        ("IllegalArgumentException: log.roll.ms must be unlimited", None),
        ("IllegalStateException: log.retention.ms must be unlimited", None),
    ] {
        let log = write(temp.path(), "server.log", &format!("java.lang.{message}\n"));
        let answer = run_json(&["audit", arg(&file), "--server-log", arg(&log)]);
        assert_eq!(answer["serverLog"]["cause"]["code"].as_str(), expected, "{message}");
    }
}

#[test]
fn all_mistakes_are_listed_with_their_lines_and_the_log_names_one() {
    let answer = audit_with_log("no-controller-listener", "two-listeners");
    let problem = &answer["serverLog"]["cause"];
    let objects = items(&problem["subjects"]["objects"]);
    let expected = [
        ("line 7", "/listeners"),
        ("line 8", "/listener.security.protocol.map"),
        ("line 6", "/controller.quorum.voters"),
    ];
    assert_eq!(objects.len(), expected.len(), "{problem}");
    for (object, (line, key)) in objects.iter().zip(expected) {
        let text = object.to_string();
        assert!(text.contains(line) && text.contains(key), "{text}");
    }
    let headline = answer["serverLog"]["headline"].as_str().unwrap();
    assert!(headline.starts_with(objects[0]["summary"].as_str().unwrap()), "{headline}");

    let corrected = audit_with_log("no-controller-listener", "three-listeners");
    assert_eq!(corrected["serverLog"]["answers"], json!(["not-found"]));
    assert_eq!(codes(&corrected["clusters"][0]), [""; 0]);
}

#[test]
fn a_cause_is_not_checked_without_its_file_and_not_shown_by_another_setting() {
    let data = path("no-controller-listener/data");
    let log = path("no-controller-listener/server.log");
    let answer = run_json(&["audit", &data, "--server-log", &log]);
    assert_eq!(answer["serverLog"]["answers"], json!(["not-checked"]));

    let temp = tempfile::tempdir().unwrap();
    let text = edited("combined", "listener.security.protocol.map=PLAINTEXT:PLAINTEXT");
    let file = write(temp.path(), "server.properties", &text);
    let answer =
        run_json(&["audit", &data, "--server-log", &log, "--server-properties", arg(&file)]);
    assert_eq!(codes(&answer["clusters"][0]), ["server-properties"]);
    assert_eq!(answer["serverLog"]["answers"], json!(["not-found"]));
}

#[test]
fn the_earliest_error_of_a_failed_start_comes_first() {
    let answer = audit_with_log("kerberos-by-default", "without-it");
    assert_eq!(answer["serverLog"]["answers"][0], "confirmed");
    assert_eq!(answer["serverLog"]["cause"]["severity"], "error");
    assert!(codes_with_file("kerberos-by-default", "with-it").is_empty());

    let log = fs::read_to_string(path("kerberos-by-default/server.log")).unwrap();
    let unknown = log.replace("No serviceName", "Something new");
    assert!(read(&unknown)[0].message.is_none());
    assert_eq!(read(&unknown)[0].line.number, 1);

    // A node that has come up survives most errors.
    let running = format!("[2026-01-01 00:00:05,000] INFO Kafka Server started\n{unknown}");
    assert!(read(&running)[0].text.contains("NullPointerException"));
}

#[test]
fn a_file_that_only_the_next_release_refuses() {
    let case = "rejected-by-next-release";
    assert!(!codes_with_file(case, "any-address").contains(&"server-properties".to_owned()));
    for (file, status, answer) in [("any-address", 1, "confirmed"), ("no-address", 0, "not-found")]
    {
        assert_eq!(audit_with_log(case, file)["serverLog"]["answers"], json!([answer]));

        let data = path(&format!("{case}/data"));
        let file = path(&format!("{case}/{file}.properties"));
        let preflight = run_json(&["preflight", &data, "3.9", "--server-properties", &file]);
        assert_eq!(items(&preflight["configs"]["refused"]).len(), status);
        assert_eq!(kraftlens(["audit", &file, "--release", "4.4"]).status, 0);
    }
}

#[test]
fn the_log_shows_that_an_empty_volume_has_the_wrong_owner() {
    let temp = tempfile::tempdir().unwrap();
    let data = temp.path().join("data");
    fs::create_dir(&data).unwrap();
    fs::set_permissions(&data, fs::Permissions::from_mode(0o755)).unwrap();
    // Only root can do this, and only root needs to.
    let _ = std::os::unix::fs::chown(&data, Some(1000), None);
    let owner = data.metadata().unwrap().uid();

    let log = fs::read_to_string(path("volume-of-root/server.log")).unwrap();
    let file = path("volume-of-root/server.properties");
    for (user, expected) in [(owner + 1, Some("wrong-owner")), (owner, None)] {
        let log = write(temp.path(), "server.log", &log.replace("1000", &user.to_string()));
        let answer = run_json(&[
            "audit",
            arg(&data),
            "--server-properties",
            &file,
            "--server-log",
            arg(&log),
        ]);
        assert_eq!(answer["serverLog"]["cause"]["code"].as_str(), expected);
    }
}

#[test]
fn no_consumer_group_can_form_with_too_few_brokers() {
    assert_eq!(codes_with_file("too-few-brokers", "defaults"), ["no-offsets-topic"]);
    assert!(codes_with_file("too-few-brokers", "for-one").is_empty());
    assert_eq!(
        audit_with_log("too-few-brokers", "defaults")["serverLog"]["answers"][0],
        "confirmed"
    );
    assert!(codes(&only_cluster(&["audit", &path("too-few-brokers/data")])).is_empty());
}

#[test]
fn too_few_brokers_for_share_groups_are_a_note_that_a_server_log_confirms() {
    const CASE: &str = "share-groups-on-one-broker";
    assert!(codes_with_file(CASE, "defaults").is_empty());

    let answer = audit_with_log(CASE, "defaults");
    assert_eq!(answer["serverLog"]["answers"][0], "confirmed");
    let problems = items(&answer["clusters"][0]["problems"]);
    let problem = problems.iter().find(|it| it["code"] == "no-offsets-topic").unwrap();
    assert_eq!(problem["subjects"]["count"], 1);
    assert_eq!(problem["subjects"]["objects"][0]["name"], "__share_group_state");

    assert_ne!(audit_with_log(CASE, "for-one")["serverLog"]["answers"][0], "confirmed");

    let log = fs::read_to_string(path(&format!("{CASE}/server.log"))).unwrap();
    let text = kraftlens(["explain", log.lines().next().unwrap()]).out;
    assert!(text.contains("share.coordinator.state.topic.replication.factor"), "{text}");
    assert!(!text.contains("offsets.topic.replication.factor"), "{text}");
}

#[test]
fn a_quorum_of_two_is_noted() {
    for (name, expected) in [("two", true), ("three", false)] {
        let cluster = only_cluster(&["audit", &path(&format!("quorum-size/{name}"))]);
        let mut all = items(&cluster["problems"]).iter();
        let is_noted = all.any(|it| it["code"] == "two-voters" && it["severity"] == "info");
        assert_eq!(is_noted, expected);
    }
}

#[test]
fn retention_is_stuck_behind_a_message_from_the_future() {
    let blocked = assess_path(path("future-message/blocked").as_ref());
    assert_eq!(crate::assessed::codes(&blocked), ["stuck-retention"]);
    let stuck = finding!(blocked, StuckRetention);
    assert!(stuck.path.ends_with("events-1"), "{stuck:?}");
    assert!(Rfc3339(stuck.time).to_string().starts_with("2027-01-01"), "{stuck:?}");
    assert_eq!((stuck.expired_count, stuck.end_offset.0), (8, 4));
    assert!(codes(&only_cluster(&["audit", &path("future-message/cleaned")])).is_empty());
}

#[test]
fn values_in_messages_are_masked_as_in_the_file() {
    for message in [
        "Invalid value 168 # hunter2 for configuration log.retention.hours: Not a number",
        "Invalid value hunter2 for configuration principal.builder.class: Class hunter2 could not",
        "Error creating broker listeners from 'A://:1 # hunter2': Unable to parse A://:1 # hunter2 \
         to a broker endpoint",
        &format!("Invalid value 1 # hunter2 {} for configuration num.io.threads", "x".repeat(500)),
    ] {
        let failures = read(&format!("ERROR {message}"));
        assert!(!format!("{:?}", failures[0]).contains("hunter2"), "{failures:?}");
    }
    let plain = "Invalid value 0 for configuration num.io.threads: Value must be at least 1";
    assert_eq!(read(plain)[0].text, plain);
}

// Kafka 3.9.1 exits with the error in this case's server.log.
#[test]
fn the_authorizer_of_zookeeper_stops_a_kraft_node_on_3_9() {
    const CASE: &str = "authorizer-of-zookeeper";
    assert_eq!(codes_with_file(CASE, "acl-authorizer"), ["server-properties"]);
    assert_eq!(codes_with_file(CASE, "standard-authorizer"), [] as [&str; 0]);
    let answer = audit_with_log(CASE, "acl-authorizer");
    assert_eq!(answer["serverLog"]["cause"]["code"], "server-properties");

    for (name, status) in [("acl-authorizer", 1), ("standard-authorizer", 0)] {
        let file = path(&format!("{CASE}/{name}.properties"));
        assert_eq!(kraftlens(["audit", &file, "--release", "3.9"]).status, status);
    }
}

/// The codes that `audit -v` gives for a real cluster of Kafka 4.4 with a file for each of its
/// three brokers, and for those files alone. Each file ends with its entry of `lines`.
fn codes_with_lines(lines: [&str; 3]) -> [BTreeSet<String>; 2] {
    let temp = tempfile::tempdir().unwrap();
    let template = samples().join("server-properties/broker-1.properties");
    let template = fs::read_to_string(template).unwrap().replace("segment.ms", "log.roll.ms");
    let mut files = Vec::new();
    for (id, line) in (1..).zip(lines) {
        // Broker 1 has a dynamic retention of one day.
        let text = format!(
            "{template}node.id={id}\nlisteners=PLAINTEXT://localhost:1900{id}\n\
             log.retention.hours=24\n{line}"
        );
        files.push(write(temp.path(), &format!("{id}.properties"), &text));
    }

    let dir = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let mut with_log = vec!["audit", "-v", arg(&dir)];
    let mut alone = vec!["audit"];
    for file in &files {
        with_log.extend(["--server-properties", arg(file)]);
        alone.push(arg(file));
    }

    // The added lines may override earlier ones.
    let codes = |problems: &Value| {
        let all = items(problems).iter().map(|problem| problem["code"].as_str().unwrap());
        all.filter(|code| *code != "repeated-config").map(str::to_owned).collect()
    };
    [
        codes(&only_cluster(&with_log)["problems"]),
        codes(&run_json(&alone)["configFiles"]["problems"]),
    ]
}

#[test]
fn files_get_the_checks_of_reported_configs() {
    const POLICY: &str = "client.configs.policy.class.name=a.Policy";
    let [usual, alone] = codes_with_lines([""; 3]);
    assert_eq!(alone, BTreeSet::new());

    let cases = [
        (["", "", "num.io.threads=16"], Some("static-config-drift")),
        (["", "background.threads=5", ""], Some("static-config-drift")),
        (["", "num.io.threads=0", ""], Some("server-properties")),
        ([POLICY, POLICY, ""], Some("client-push-policy")),
        (["message.max.bytes=5000000", "", ""], Some("static-config-drift")),
        // The default, a secret, and the key of a plugin.
        (["", "background.threads= 10", ""], None),
        (["", "", "ssl.keystore.password=secret"], None),
        (["example.threads=1", "example.threads=2", ""], None),
    ];
    for (lines, expected) in sweep::one_in(4, cases) {
        let [with_log, mut alone] = codes_with_lines(lines);
        let mut new: BTreeSet<_> = with_log.difference(&usual).cloned().collect();
        if expected == Some("server-properties") {
            // The invalid value also differs from the others.
            new.remove("static-config-drift");
            alone.remove("static-config-drift");
        }
        assert_eq!(new, expected.into_iter().map(str::to_owned).collect(), "{lines:?}");
        assert_eq!(alone, new, "{lines:?}");
    }

    // The cluster has a dynamic default for this key.
    let [with_log, _] = codes_with_lines(["log.cleaner.threads=4", "", ""]);
    assert_eq!(Vec::from_iter(with_log.difference(&usual)), ["shadowed-static-config"]);
}

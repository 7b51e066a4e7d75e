//! What static configs really do: who reads them, which value applies, and what a restart changes.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::builder::{LogBuilder, WRITE_TIME, broker, cluster, config};
use crate::support::{has_facts, project, samples, sweep, unpack};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use tempfile::TempDir;

fn path(name: &str) -> String {
    arg(&project().join("tests/data/configs").join(name)).to_owned()
}

/// Writes the sound file of a role for node `id`, followed by `lines`, which replace its own.
fn write_file(dir: &Path, role: &str, id: i32, lines: &str) {
    let sound = fs::read_to_string(path(&format!("{role}.properties"))).unwrap();
    let added = format!("node.id={id}\n{lines}\n");
    let mut text = String::new();
    for line in sound.lines() {
        let is_replaced = added.lines().any(|it| it.split('=').next() == line.split('=').next());
        text += &format!("{}{line}\n", if is_replaced { "#" } else { "" });
    }
    text += &added;
    fs::write(dir.join(format!("{id}.properties")), text).unwrap();
}

/// The files of controller 1, and of brokers from 11 on.
fn files(controller: &str, brokers: &[&str]) -> TempDir {
    let temp = tempfile::tempdir().unwrap();
    write_file(temp.path(), "controller", 1, controller);
    for (id, lines) in (11..).zip(brokers) {
        write_file(temp.path(), "broker", id, lines);
    }
    temp
}

fn problems_of_files(dir: &TempDir, release: &str) -> Vec<Value> {
    let answer = run_json(&["audit", arg(dir.path()), "--release", release]);
    items(&answer["configFiles"]["problems"]).to_vec()
}

fn audit(data: &str, files: &str) -> Value {
    only_cluster(&["audit", data, "--server-properties", files, "-v"])
}

fn find<'a>(cluster: &'a Value, code: &str) -> Option<&'a Value> {
    items(&cluster["problems"]).iter().find(|problem| problem["code"] == code)
}

fn subject_names(problem: &Value) -> Vec<&str> {
    items(&problem["subjects"]["objects"]).iter().map(|it| it["name"].as_str().unwrap()).collect()
}

fn rows(data: &str, files: &str, table: &str, filter: &str, fields: &[&str]) -> Value {
    let columns = fields.join(",");
    let args = ["list", data, table, "--server-properties", files];
    let answer = run_json(&[&args[..], &["--where", filter, "--columns", &columns]].concat());
    let select = |row: &Value| Value::from_iter(fields.iter().map(|field| row[field].clone()));
    items(&answer["rows"]).iter().map(select).collect()
}

#[test]
fn the_counts_of_new_topics_are_missing_on_the_controller() {
    let data = path("topic-defaults-on-brokers/controller-1");
    let files = path("topic-defaults-on-brokers/files");
    let cluster = audit(&data, &files);
    assert_eq!(codes(&cluster), ["config-mismatch"]);
    let problem = find(&cluster, "config-mismatch").unwrap();
    assert_eq!(subject_names(problem), ["default.replication.factor", "num.partitions"]);

    let differing = rows(&data, &files, "config-differences", "differs", &["name", "brokers"]);
    assert_eq!(differing, json!([["default.replication.factor", [1]], ["num.partitions", [1]]]));
    let filter = "name = num.partitions and broker < 12";
    let effective = rows(&data, &files, "effective-configs", filter, &["broker", "value"]);
    assert_eq!(effective, json!([[1, "1"], [11, "6"]]));

    assert!(codes(&audit(&data, &path("topic-defaults-on-brokers/near-miss"))).is_empty());
}

// The stories `settings-of-*` and `super-users-of-brokers` show these on real Kafka.
#[test]
fn a_key_is_reported_if_the_nodes_that_read_it_lack_it() {
    const AUTHORIZER: &str =
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    let with_super_user = format!("{AUTHORIZER}\nsuper.users=User:a");
    for (controller, broker, release, expected) in [
        ("", "broker.session.timeout.ms=20000", "4.4", Some("broker.session.timeout.ms")),
        ("", "broker.session.timeout.ms=9000", "4.4", None),
        ("broker.session.timeout.ms=20000", "", "4.4", None),
        ("", "delegation.token.secret.key=x", "4.4", Some("delegation.token.secret.key")),
        (AUTHORIZER, &with_super_user, "4.4", Some("super.users")),
        ("", "super.users=User:a", "4.4", None),
        ("log.retention.hours=24", "", "4.4", Some("log.retention.hours")),
        ("log.retention.hours=24", "log.retention.ms=5000", "4.4", None),
        ("group.max.size=5", "", "4.4", Some("group.max.size")),
        // Kafka's own controller.properties has these.
        ("log.retention.hours=168\noffsets.topic.replication.factor=1", "", "4.4", None),
        // Each node reads these for itself.
        ("", "controller.quorum.fetch.timeout.ms=5000\nnum.io.threads=4", "4.4", None),
        // Before 4.3, a broker creates topics automatically with its own default.
        ("num.partitions=6", "", "4.2", Some("num.partitions")),
        ("num.partitions=6", "auto.create.topics.enable=false", "4.2", None),
        ("num.partitions=6", "", "4.3", None),
    ] {
        let problems = problems_of_files(&files(controller, &[broker]), release);
        let subjects = problems.iter().flat_map(|it| items(&it["subjects"]["objects"]));
        let keys = Vec::from_iter(subjects.map(|it| it["key"].as_str().unwrap()));
        assert_eq!(keys, expected.as_slice(), "{controller} / {broker} on {release}");
    }
}

#[test]
fn brokers_must_agree_on_where_the_controllers_are() {
    let codes_of = |one: &str, other: &str| {
        let problems = problems_of_files(&files("", &[one, other]), "4.4");
        Vec::from_iter(problems.iter().map(|problem| problem["code"].clone()))
    };
    let bootstrap = |servers: &str| format!("controller.quorum.bootstrap.servers={servers}");
    // Any one controller is enough to find the others.
    assert!(codes_of(&bootstrap("a:1,b:1"), &bootstrap("a:1")).is_empty());

    let voters = "controller.quorum.voters=1@old.example:9093";
    assert_eq!(codes_of("", voters), ["config-mismatch"]);
    assert!(codes_of(voters, voters).is_empty());
}

#[test]
fn a_partition_has_the_min_isr_of_its_leader() {
    let data = path("topic-defaults-on-brokers/controller-1");
    let lines = ["min.insync.replicas=1", "min.insync.replicas=2", "min.insync.replicas=3"];
    let dir = files("min.insync.replicas=5", &lines);
    let partitions = |fields| rows(&data, arg(dir.path()), "partitions", "leader > 0", fields);

    let found = partitions(&["leader", "minIsr", "minIsrFrom"]);
    for row in items(&found) {
        assert_eq!(*row, json!([row[0], row[0].as_i64().unwrap() - 10, "file"]));
    }

    // Without its file, a leader is not taken to be like the other brokers.
    let leader = found[0][0].as_i64().unwrap();
    for id in 11..14 {
        write_file(dir.path(), "broker", id, "min.insync.replicas=2");
    }
    fs::remove_file(dir.path().join(format!("{leader}.properties"))).unwrap();
    let found = partitions(&["leader", "minIsr", "minIsrFrom"]);
    assert_eq!(found[0], json!([leader, null, "assumed-default"]));
}

#[test]
fn old_brokers_forget_a_retention_in_hours() {
    let file = path("forgotten-retention/server.properties");
    for (name, expected, retention) in [
        ("kafka-3.6", &["shadowed-static-config"][..], "604800000"),
        ("kafka-3.6-untouched", &[], "2592000000"),
        ("kafka-3.9", &[], "2592000000"),
    ] {
        let data = path(&format!("forgotten-retention/{name}"));
        assert_eq!(codes(&audit(&data, &file)), expected, "{name}");
        let page = kraftlens(["cat", &data, "orders", "--server-properties", &file]).out;
        assert!(page.contains(retention), "{page}");
    }

    let temp = tempfile::tempdir().unwrap();
    let cured = temp.path().join("server.properties");
    fs::write(&cured, fs::read_to_string(&file).unwrap() + "log.retention.ms=2592000000").unwrap();
    assert!(codes(&audit(&path("forgotten-retention/kafka-3.6"), arg(&cured))).is_empty());
}

#[test]
fn a_line_in_a_file_is_not_blamed_on_the_release() {
    let mut records = cluster();
    records.extend([(1, 30), (2, 30), (3, 33)].map(|(id, level)| broker(id, 3, level, "a", &[])));
    let data = tempfile::tempdir().unwrap();
    LogBuilder::from_timed(records.iter().map(|record| (WRITE_TIME, record))).write(data.path());

    let dir = tempfile::tempdir().unwrap();
    for (id, lines) in [(1, ""), (2, ""), (3, "log.retention.bytes=1000000")] {
        write_file(dir.path(), "broker", id, lines);
    }
    let cluster = audit(arg(data.path()), arg(dir.path()));
    let drift = find(&cluster, "static-config-drift").unwrap();
    assert_eq!(subject_names(drift), ["static config log.retention.bytes of broker 3"]);
    assert_eq!(find(&cluster, "static-config-by-release"), None);
}

/// The audit of the real draft cluster, after `from` has become `to` in the files of these brokers.
fn audit_after_edit(brokers: &[i32], from: &str, to: &str) -> Value {
    let sample = samples().join("static-configs-by-draft");
    let dir = tempfile::tempdir().unwrap();
    for id in 1..=3 {
        let name = format!("broker-{id}.properties");
        let mut text = fs::read_to_string(sample.join("properties").join(&name)).unwrap();
        if brokers.contains(&id) {
            assert!(text.contains(from), "{from}");
            text = text.replace(from, to);
        }
        fs::write(dir.path().join(name), text).unwrap();
    }
    audit(arg(&sample.join("after")), arg(dir.path()))
}

#[test]
fn a_file_that_differs_from_the_report_is_a_pending_change() {
    const HOURS: &str = "log.retention.hours=72";
    let all = &[1, 2, 3][..];
    let cases = [
        (&[][..], "", None),
        (all, "log.retention.hours = 072", None),
        (all, "log.retention.hours=${env:HOURS}", None),
        (all, "log.retention.hours=1", Some("warning")),
        (all, "log.retention.hours=72\nlog.retention.ms=345600000", Some("info")),
        (all, "log.retention.hours=1\nlog.retention.minutes=4320", Some("info")),
        (all, "log.retention.hours=96", Some("info")),
        (&[1], "log.retention.hours=96", Some("warning")),
        // Without the line, the default of 7 days applies.
        (all, "", Some("info")),
    ];
    for (brokers, to, expected) in sweep::one_in(3, cases) {
        let cluster = audit_after_edit(brokers, HOURS, to);
        let problem = find(&cluster, "pending-config-change");
        assert_eq!(problem.map(|it| it["severity"].as_str().unwrap()), expected, "{to}");
    }
}

#[test]
fn a_corrected_file_only_needs_a_restart() {
    let cluster = audit_after_edit(&[3], "num.io.threads=4", "num.io.threads=8");
    let pending = find(&cluster, "pending-config-change").unwrap();
    assert_eq!(pending["severity"], "info");

    let fixes = items(&find(&cluster, "static-config-drift").unwrap()["fixes"]);
    let mut fixes = fixes.iter().map(|fix| fix["summary"].as_str().unwrap());
    let fix = fixes.find(|fix| fix.contains("num.io.threads")).unwrap();
    assert!(fix.contains("restart of broker 3"), "{fix}");
}

#[test]
fn a_misspelled_authorizer_explains_the_error_of_the_tool() {
    let case = |name: &str| path(&format!("misspelled-authorizer/{name}"));
    assert!(codes(&audit(&case("data"), &case("right-key.properties"))).is_empty());

    let args = ["audit", &case("data"), "--server-properties", &case("wrong-key.properties")];
    let answer = run_json(&[&args[..], &["--server-log", &case("server.log")]].concat());
    assert_eq!(codes(&answer["clusters"][0]), ["unread-config"]);
    assert_eq!(answer["serverLog"]["cause"]["code"], "unread-config");
}

#[test]
fn super_users_with_commas_are_a_mistake_and_no_secret() {
    let case = |name: &str| path(&format!("super-users-with-commas/{name}"));
    let commas = case("commas.properties");
    assert_eq!(codes(&audit(&case("data"), &commas)), ["server-properties"]);
    let value = rows(&case("data"), &commas, "effective-configs", "name = super.users", &["value"]);
    assert_eq!(value, json!([["User:admin,User:ops"]]));

    for name in ["semicolons.properties", "certificate.properties"] {
        assert!(codes(&audit(&case("data"), &case(name))).is_empty(), "{name}");
    }
}

#[test]
fn a_wrong_separator_is_reported_even_if_kafka_starts() {
    for (line, expected) in [
        ("broker.rack=a log.retention.hours=1", Some("warning")),
        ("broker.rack=a\\\nlog.retention.hours=1", Some("warning")),
        ("num.io.threads=8, log.retention.hours=1", Some("error")),
        ("broker.rack=a # the old one", Some("warning")),
        ("log.dirs=/a;/b", Some("warning")),
        ("broker.rack=zone=a#1", None),
    ] {
        let problems = problems_of_files(&files("", &[line]), "4.4");
        let severities = Vec::from_iter(problems.iter().map(|it| it["severity"].as_str().unwrap()));
        assert_eq!(severities, expected.as_slice(), "{line}");
    }
}

#[test]
fn one_mistake_in_thirty_files_is_one_problem() {
    let mut brokers = ["num.io.threads=0\nsegment.ms=1000"; 30];
    brokers[7] = "background.threads=0\nnum.io.threads=0\nsegment.ms=1000";
    let dir = files("", &brokers);
    let mut problems = problems_of_files(&dir, "4.4");
    problems.retain(|problem| problem["code"] == "server-properties");
    let counts = Vec::from_iter(problems.iter().map(|problem| subject_names(problem).len()));
    assert_eq!(counts, [30, 1]);

    let mentions = |flags: &[&str]| {
        let page = kraftlens([&["audit", arg(dir.path())], flags].concat()).out;
        page.matches("40.properties").count()
    };
    assert_eq!(mentions(&[]), 0);
    assert_eq!(mentions(&["-v"]), 2);
}

#[test]
fn an_archive_of_files_is_checked_like_their_folder() {
    let dir = files("", &["num.io.threads=0"]);
    let temp = tempfile::tempdir().unwrap();
    let archive = temp.path().join("configs.tar");
    let mut builder = tar::Builder::new(fs::File::create(&archive).unwrap());
    builder.append_dir_all("configs", dir.path()).unwrap();
    builder.finish().unwrap();

    let answer = run_json(&["audit", arg(&archive)]);
    assert_eq!(answer["configFiles"]["problems"][0]["code"], "server-properties");
}

#[test]
fn the_voter_lists_that_a_dynamic_quorum_ignores_are_one_problem() {
    let dir = tempfile::tempdir().unwrap();
    let voters = "controller.quorum.voters=3001@controller-3001.example:9101";
    write_file(dir.path(), "controller", 3001, voters);
    write_file(dir.path(), "broker", 1, voters);

    let cluster = audit(arg(&samples().join("decommissioned-by-fork/after")), arg(dir.path()));
    assert_eq!(codes(&cluster).iter().filter(|code| **code == "static-voters").count(), 1);
}

fn edit_file(node: &Path, from: &str, to: &str) {
    let file = node.join("server.properties");
    let text = fs::read_to_string(&file).unwrap();
    assert!(text.contains(from));
    fs::write(file, text.replace(from, to)).unwrap();
}

#[test]
fn a_listener_is_not_in_effect_until_its_broker_restarts() {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(path("not-in-effect.tar.zst").as_ref(), "missed-restart", temp.path());
    let cluster = only_cluster(&["audit", arg(&dir)]);
    assert_eq!(codes(&cluster), ["pending-config-change"]);
    let problem = find(&cluster, "pending-config-change").unwrap();
    assert!(has_facts(problem["summary"].as_str().unwrap(), &["3", "EXT"]), "{problem}");

    // No client can miss a listener that no broker has yet.
    let node = dir.join("n3");
    edit_file(&node, ",EXT:", ",NEW:");
    let cluster = only_cluster(&["audit", arg(&node)]);
    assert_eq!(find(&cluster, "pending-config-change").unwrap()["severity"], "info");

    // A broker does not register a listener that it does not advertise.
    edit_file(&node, ",NEW://l3.lab:39094", "");
    assert!(find(&only_cluster(&["audit", arg(&node)]), "pending-config-change").is_none());
}

#[test]
fn advice_on_drift_goes_to_the_overrides_even_if_most_brokers_have_one() {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(path("not-in-effect.tar.zst").as_ref(), "two-overrides", temp.path());

    // Without the overrides, one hour becomes seven days at first, and then one minute.
    for is_dangerous in [false, true] {
        let cluster = only_cluster(&["audit", arg(&dir)]);
        let fixes = items(&find(&cluster, "static-config-drift").unwrap()["fixes"]);
        assert_eq!(fixes.len(), 3, "{fixes:#?}");
        for (fix, broker) in fixes[1..].iter().zip(["1", "2"]) {
            let command = fix["command"].to_string();
            let facts = ["--entity-name", broker, "--delete-config", "log.retention.ms"];
            assert!(has_facts(&command, &facts), "{fix}");
            assert_eq!(fix["onlyIf"]["kind"] == "dangerous", is_dangerous);
        }

        for node in ["n1", "n2", "n3"] {
            edit_file(&dir.join(node), "node.id=", "log.retention.minutes=1\nnode.id=");
        }
    }
}

#[test]
fn a_gate_on_drift_does_not_pass_a_file_that_was_not_compared() {
    let dir = files("", &["", ""]);
    let status = || kraftlens(["audit", arg(dir.path()), "--only", "static-config-drift"]).status;
    assert_eq!(status(), 0);

    let third = dir.path().join("server.properties");
    fs::copy(dir.path().join("12.properties"), &third).unwrap();
    assert_eq!(status(), 2);
    fs::write(&third, "").unwrap();
    assert_eq!(status(), 2);

    let renamed = dir.path().join("13.properties");
    fs::rename(&third, &renamed).unwrap();
    assert_eq!(status(), 2);
    assert_eq!(kraftlens(["audit", arg(&renamed)]).status, 1);

    fs::create_dir(dir.path().join("host-13")).unwrap();
    fs::rename(&renamed, dir.path().join("host-13/kafka.properties")).unwrap();
    assert_eq!(status(), 2);

    write_file(dir.path(), "broker", 12, "num.io.threads=3");
    assert_eq!(status(), 1);
}

#[test]
fn a_listener_that_was_added_dynamically_is_not_missing_from_a_file() {
    const LISTENERS: &str = "PLAINTEXT://:9092,SSL://:9094";
    let dir = tempfile::tempdir().unwrap();
    write_file(dir.path(), "broker", 1, &format!("listeners={LISTENERS}"));
    write_file(dir.path(), "broker", 2, &format!("listeners={LISTENERS}"));
    write_file(dir.path(), "broker", 3, "");

    for dynamic in [None, Some(LISTENERS)] {
        let mut records = cluster();
        records.push(config(4, "3", "listeners", dynamic));
        let data = tempfile::tempdir().unwrap();
        LogBuilder::from_timed(records.iter().map(|it| (WRITE_TIME, it))).write(data.path());

        let cluster = audit(arg(data.path()), arg(dir.path()));
        let keys = find(&cluster, "config-mismatch").map(subject_names).unwrap_or_default();
        assert_eq!(keys.contains(&"advertised.listeners"), dynamic.is_none());
    }
}

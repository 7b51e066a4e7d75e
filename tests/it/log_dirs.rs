//! `disks`: the cases, the samples, and a small node whose disks are spoilt in one way each. What Kafka does
//! at start was seen by starting Kafka 4.4.0 on disks that were spoilt so.

use crate::cli::{arg, kraftlens, segment};
use crate::made::{D1, D2, T, U, broker, change, config, feature, partition, topic};
use crate::support::{has_facts, numbers, project, samples};
use kraftlens::ids::Uuid;
use kraftlens::record::{RecordBuilder, record};
use serde_json::Value;
use std::fs;
use std::path::Path;

/// What the command answers in JSON, and its exit status.
fn answer(args: &[&str]) -> (Value, i32) {
    let ran = kraftlens([&["disks", "--format", "json"], args].concat());
    let answer = serde_json::from_str(&ran.out).unwrap_or_else(|e| panic!("{args:?}: {e}: {}{}", ran.out, ran.err));
    (answer, ran.status)
}

/// Name, class and what Kafka does, of each directory of a log dir.
fn folders(dir: &Value) -> Vec<[String; 3]> {
    let text = |folder: &Value, key: &str| folder[key].as_str().unwrap().to_owned();
    let all = dir["directories"].as_array().unwrap().iter();
    all.map(|f| ["name", "class", "atStart"].map(|key| text(f, key))).collect()
}

/// Codes and weights of the problems, those of the state left out.
fn codes(answer: &Value) -> Vec<String> {
    let all = answer["problems"].as_array().unwrap().iter();
    let mut all: Vec<String> = all
        .map(|f| {
            let text = |key: &str| f[key].as_str().unwrap();
            format!("{} {}", text("severity"), text("code"))
        })
        .collect();
    all.sort();
    all
}

fn case(name: &str) -> String {
    let path = project().join("tests/cases").join(name);
    arg(&path).to_owned()
}

#[test]
fn a_folder_without_a_topic_id_is_the_one_problem() {
    let (answer, status) = answer(&[&case("BR-35-partition-without-topic-id/data")]);
    assert_eq!((codes(&answer), status), (vec!["warning no-topic-id".into()], 1));
    assert_eq!(
        folders(&answer["logDirs"][0]),
        [["orders-0", "right", "opens"], ["orders-1", "no-topic-id", "puts-aside"],]
    );
    // The id by its name is a guess, and told as one.
    let folder = &answer["logDirs"][0]["directories"][1];
    assert_eq!(folder["topicId"], Value::Null);
    assert_eq!(folder["wantedTopicId"], "SLv6ZqGcT4a0qgAT-nhGQQ");
    let summary = answer["problems"][0]["summary"].as_str().unwrap();
    assert!(summary.contains("probably"), "{summary}");
}

#[test]
fn seven_folders_are_each_of_a_class_of_their_own() {
    let (answer, status) = answer(&[&case("BR-36-disk-against-metadata/data")]);
    assert_eq!(status, 1);
    assert_eq!(
        folders(&answer["logDirs"][0]),
        [
            ["billing-0", "not-a-replica", "puts-aside"],
            ["gone-0", "unknown-topic", "puts-aside"],
            ["orders-0.26c13a46b2188ad7f01d83e2bfe25a77-stray", "stray", "leaves"],
            ["orders-1.099af53f601532dbd31e0ea99ffdeb64-delete", "delete", "deletes"],
            ["orders-2.da907a1b8f74e6922d93b025eecfb852-future", "future", "takes-over"],
            ["orders-3", "right", "opens"],
            ["test-topic-3", "recreated", "puts-aside"],
        ]
    );
    let missing = answer["nodes"][0]["missing"].as_array().unwrap();
    let missing: Vec<String> =
        missing.iter().map(|m| format!("{}-{}", m["topic"].as_str().unwrap(), m["partition"])).collect();
    assert_eq!(missing.join(" "), "orders-0 orders-1 orders-2 test-topic-0 test-topic-1 test-topic-2 test-topic-3");
    let all = answer["problems"].as_array().unwrap();
    let recreated = all.iter().find(|f| f["code"] == "recreated-topic").unwrap();
    let words = recreated["summary"].as_str().unwrap();
    assert!(
        has_facts(words, &["deleted", "20", "2026-01-01T00:00:01.250Z"])
            && has_facts(words, &["created", "21", "2026-01-01T00:00:01.500Z"]),
        "{words}"
    );
}

#[test]
fn identities_stand_side_by_side_and_the_odd_ones_are_told() {
    let root = case("BR-38-identity-mismatch");
    let (all, status) = answer(&[&root]);
    assert_eq!(status, 1);
    let text = |value: &Value| value.as_str().unwrap_or("none").to_owned();
    let rows: Vec<String> = all["logDirs"]
        .as_array()
        .unwrap()
        .iter()
        .map(|dir| {
            format!(
                "{} {} {} {} {} {}",
                text(&dir["path"]).strip_prefix(&root).unwrap(),
                text(&dir["clusterId"]),
                dir["nodeId"],
                text(&dir["directoryId"]),
                dir["propertiesVersion"],
                text(&dir["standing"]),
            )
        })
        .collect();
    assert_eq!(
        rows,
        [
            "/node-1001/disk-a XuKV9HAAQNGKQ3zEPwcnPw 1001 LlXnk0FXT5CWQ-AJF7_A0A 1 registered",
            "/node-1001/disk-b XuKV9HAAQNGKQ3zEPwcnPw 1001 n0fCCsVPSl2q2bVSTAoofQ 1 registered",
            "/node-1001/disk-c kWFjDzksQ8Ww1lUMWb1n0A 1001 J7o29irhSxS7coditF3yzQ 1 registered",
            "/node-1003/disk-a XuKV9HAAQNGKQ3zEPwcnPw 1003 GhHwTJmsT_Szh84yRxzQUg 1 registered",
            "/node-1003/disk-b XuKV9HAAQNGKQ3zEPwcnPw 1003 GhHwTJmsT_Szh84yRxzQUg 1 registered",
            "/node-1389/disk-a XuKV9HAAQNGKQ3zEPwcnPw 1389 none 1 unknown-node",
            "/zookeeper-era/disk-a XuKV9HAAQNGKQ3zEPwcnPw 1002 none 0 untold",
        ]
    );
    assert_eq!(
        codes(&all),
        [
            "error identity-mismatch",
            "error identity-mismatch",
            "info no-directory-id",
            "info no-directory-id",
            "warning absent-directory",
            "warning unregistered-node",
        ]
    );
    // The two that agree, and the registration knows a third.
    let two = ["disk-a", "disk-b"].map(|disk| format!("{root}/node-1001/{disk}"));
    let (two, _) = answer(&[&two[0], &two[1]]);
    assert_eq!(codes(&two), ["warning absent-directory"]);
    assert_eq!(two["nodes"][0]["starts"], true);
    // Said to be of one node, those of another are wrong.
    let (other, _) = answer(&[&format!("{root}/node-1001/disk-a"), "--node", "1389"]);
    assert!(codes(&other).contains(&"error identity-mismatch".to_owned()));
}

/// Reserved ids stand for no directory that could be the wrong one.
#[test]
fn replicas_without_a_directory_are_missing_with_the_name_of_their_state() {
    let folder = tempfile::tempdir().unwrap();
    let metadata = case("BR-39-reserved-directory-ids/b-level-19");
    for (node, name) in [(1, Value::Null), (2, "UNASSIGNED".into()), (3, "LOST".into())] {
        let text = format!("version=1\nnode.id={node}\ncluster.id=XuKV9HAAQNGKQ3zEPwcnPw\n");
        fs::write(folder.path().join("meta.properties"), text).unwrap();
        let (answer, _) = answer(&[arg(folder.path()), "--metadata", &metadata]);
        let missing = &answer["nodes"][0]["missing"];
        match node {
            // Its directory is registered, and is none of these.
            1 => assert_eq!(missing.as_array().unwrap().len(), 0, "{answer}"),
            _ => assert_eq!(missing[0]["directoryName"], name, "{answer}"),
        }
    }
}

/// Also those of 3.3, which gave log dirs no ids.
#[test]
fn disks_of_a_healthy_broker_are_right() {
    for (sample, right, delete) in
        [("kafka-4.4.0-dynamic/broker-1", 15, 0), ("kafka-3.9.2-static/broker-1", 17, 1), ("kafka-3.3.2-static", 16, 1)]
    {
        let (answer, status) = answer(&[arg(&samples().join(sample))]);
        assert_eq!((codes(&answer), status), (vec![], 0), "{answer}");
        let dirs = answer["logDirs"].as_array().unwrap();
        let all: Vec<[String; 3]> = dirs.iter().flat_map(folders).collect();
        let count = |class: &str| all.iter().filter(|[_, of, _]| of == class).count();
        assert_eq!((count("right"), count("delete")), (right, delete), "{sample}");
        assert_eq!(all.len(), right + delete, "{sample}");
    }
}

/// A broker with two disks: `t` has partition 0 and 1 on the first, and a partition on broker 2.
struct Disks(tempfile::TempDir);

impl Disks {
    fn new(more: &[RecordBuilder]) -> Self {
        let disks = Self(tempfile::tempdir().unwrap());
        let mut records = vec![
            feature("metadata.version", 25),
            broker(1, 3, 25, "a", &[]),
            topic("t", T),
            partition(T, 0, &[1]),
            partition(T, 1, &[1, 2]),
            partition(T, 2, &[2]),
        ];
        records.extend_from_slice(more);
        segment(&disks.path("d1/__cluster_metadata-0"), &records);
        disks.identity("d1", 1, D1);
        disks.identity("d2", 1, D2);
        disks.partition("d1/t-0", T);
        disks.partition("d1/t-1", T);
        disks
    }

    fn path(&self, name: &str) -> std::path::PathBuf {
        self.0.path().join(name)
    }

    fn identity(&self, dir: &str, node: i32, id: Uuid) {
        fs::create_dir_all(self.path(dir)).unwrap();
        let text = format!("version=1\nnode.id={node}\ncluster.id=c\ndirectory.id={id}\n");
        fs::write(self.path(dir).join("meta.properties"), text).unwrap();
    }

    fn partition(&self, folder: &str, id: Uuid) {
        fs::create_dir_all(self.path(folder)).unwrap();
        let text = format!("version: 0\ntopic_id: {id}\n");
        fs::write(self.path(folder).join("partition.metadata"), text).unwrap();
    }

    /// Codes, class of the directory of a name, what Kafka does with it, and whether it starts.
    fn told(&self, name: &str) -> (Vec<String>, String, bool) {
        let (answer, _) = answer(&[arg(self.0.path())]);
        let dirs = answer["logDirs"].as_array().unwrap();
        let of_name = dirs.iter().flat_map(folders).find(|[n, ..]| n == name);
        let folder = of_name.map_or_else(String::new, |[_, class, does]| format!("{class} {does}"));
        let starts = answer["nodes"][0]["starts"].as_bool().unwrap();
        (codes(&answer), folder, starts)
    }
}

fn told(codes: &[&str], folder: &str, starts: bool) -> (Vec<String>, String, bool) {
    let codes = codes.iter().map(|code| (*code).to_owned()).collect();
    (codes, folder.to_owned(), starts)
}

#[test]
fn folders_are_held_against_replicas_and_directories() {
    let disks = Disks::new(&[]);
    assert_eq!(disks.told("t-0"), told(&[], "right opens", true));

    // On the other disk of the broker.
    fs::rename(disks.path("d1/t-0"), disks.path("d2/t-0")).unwrap();
    let wrong = "wrong-directory opens";
    assert_eq!(disks.told("t-0"), told(&["info wrong-directory"], wrong, true));

    // On both.
    disks.partition("d1/t-0", T);
    let twice = ["error duplicate-directory", "error duplicate-directory"];
    assert_eq!(disks.told("t-0"), told(&twice, "duplicate refuses", false));
    fs::remove_dir_all(disks.path("d2/t-0")).unwrap();

    // Of a partition that another broker has, and of one that nobody has.
    disks.partition("d1/t-2", T);
    let code = ["warning not-a-replica"];
    assert_eq!(disks.told("t-2"), told(&code, "not-a-replica puts-aside", true));
    fs::rename(disks.path("d1/t-2"), disks.path("d1/t-9")).unwrap();
    let code = ["warning orphan-directory"];
    assert_eq!(disks.told("t-9"), told(&code, "unknown-partition puts-aside", true));
    // Put aside by a broker it is left as it is.
    fs::rename(disks.path("d1/t-9"), disks.path("d1/t-9.ab-stray")).unwrap();
    assert_eq!(disks.told("t-9.ab-stray"), told(&["info stray-directory"], "stray leaves", true));
    fs::remove_dir_all(disks.path("d1/t-9.ab-stray")).unwrap();

    // A copy for a move to the other disk, before the controller knows of it.
    disks.partition("d2/t-1.ab-future", T);
    assert_eq!(disks.told("t-1.ab-future"), told(&[], "future goes-on-copying", true));
}

#[test]
fn a_folder_of_another_name_is_not_the_replica() {
    let disks = Disks::new(&[topic("u", U)]);
    fs::rename(disks.path("d1/t-1"), disks.path("d1/u-1")).unwrap();
    let codes = ["warning misnamed-directory", "warning missing-replica"];
    assert_eq!(disks.told("u-1"), told(&codes, "misnamed opens", true));
}

#[test]
fn a_missing_replica_is_worse_when_no_other_is_in_sync() {
    let disks = Disks::new(&[]);
    fs::remove_dir_all(disks.path("d1/t-1")).unwrap();
    assert_eq!(disks.told(""), told(&["warning missing-replica"], "", true));
    disks.partition("d1/t-1", T);
    fs::remove_dir_all(disks.path("d1/t-0")).unwrap();
    assert_eq!(disks.told(""), told(&["error missing-replica"], "", true));
}

/// Where nobody leads, it depends on the last shutdown whether the controller elects the empty replica. Kafka's
/// own controller said so of each of these (`tests/oracle/run elections`).
#[test]
fn an_empty_replica_may_be_elected_before_those_that_have_the_data() {
    const ENABLE: &str = "unclean.leader.election.enable";
    let nobody =
        |isr: Vec<i32>, elr: Vec<i32>| change(1).set("Leader", -1).set("Isr", isr).set("EligibleLeaderReplicas", elr);
    let elr = feature("eligible.leader.replicas.version", 1);
    let both = [elr.clone(), nobody(vec![], vec![1, 2])];
    let told = |records: &[RecordBuilder], epoch: Option<i64>| {
        let disks = Disks::new(records);
        fs::remove_dir_all(disks.path("d1/t-1")).unwrap();
        for dir in ["d1", "d2"] {
            if let Some(epoch) = epoch {
                let text = format!(r#"{{"version":0,"brokerEpoch":{epoch}}}"#);
                fs::write(disks.path(dir).join(".kafka_cleanshutdown"), text).unwrap();
            }
        }
        let (answer, _) = answer(&[arg(disks.0.path())]);
        let missing = &answer["nodes"][0]["missing"][0];
        let summary = answer["problems"][0]["summary"].as_str().unwrap();
        // After broker 1 and its partition, the summary names the brokers to start.
        let (_, advice) = summary.split_once("directory").unwrap();
        assert_eq!(serde_json::json!(numbers(advice)), missing["holders"], "{summary}");
        format!("{}; {} {}", codes_of(&answer), missing["refill"].as_str().unwrap(), missing["holders"])
    };
    let raced = "error missing-replica; lost-if-first [2]";
    let later = "warning missing-replica; copied-later [2]";
    let last = "error missing-replica; lost []";
    assert_eq!(told(&both, Some(10)), raced);
    // Killed, or shut down in an earlier life: it leaves the ELR when it registers.
    assert_eq!(told(&both, None), later);
    assert_eq!(told(&both, Some(9)), later);
    let alone = [elr, nobody(vec![], vec![1])];
    assert_eq!(told(&alone, Some(10)), last);
    assert_eq!(told(&alone, None), last);
    // Without the ELR the last one in sync is it.
    assert_eq!(told(&[nobody(vec![1], vec![])], Some(10)), last);
    assert_eq!(told(&[nobody(vec![2], vec![])], Some(10)), later);
    let unclean = config(2, "t", ENABLE, Some("true"));
    assert_eq!(told(&[nobody(vec![2], vec![]), unclean], None), raced);
    // Somebody leads.
    let led = change(1).set("Leader", 2).set("Isr", vec![2]);
    assert_eq!(told(&[led], Some(10)), "warning missing-replica; copied []");
}

/// With the log dirs of two nodes in hand nobody can tell whether they are those of one, but by the metadata.
#[test]
fn a_directory_of_another_broker_is_told() {
    let disks = Disks::new(&[broker(2, 3, 25, "a", &[]).set("LogDirs", vec![U])]);
    disks.identity("d2", 2, D2);
    let (answer, _) = answer(&[arg(disks.0.path())]);
    let codes = codes_of(&answer);
    assert!(codes.contains("error foreign-log-directory"), "{codes}");
    assert!(!codes.contains("unregistered-directory"), "{codes}");
    assert_eq!(answer["nodes"][1]["starts"], false);
    let text = kraftlens(["disks", arg(disks.0.path())]).out;
    assert!(text.contains("--node ID"), "{text}");
}

#[test]
fn what_keeps_a_broker_from_starting_is_told() {
    let disks = Disks::new(&[]);
    fs::create_dir(disks.path("d2/remote-log-index-cache")).unwrap();
    fs::write(disks.path("d2/notes"), "a file is no folder").unwrap();
    assert_eq!(disks.told(""), told(&[], "", true));
    fs::create_dir(disks.path("d2/lost+found")).unwrap();
    assert_eq!(disks.told(""), told(&["error unexpected-directory"], "", false));
    fs::remove_dir(disks.path("d2/lost+found")).unwrap();

    // NumberFormatException in a thread of LogManager, which ends the broker.
    fs::write(disks.path("d1/t-1/backup.log"), "").unwrap();
    assert_eq!(disks.told(""), told(&["error misnamed-file"], "", false));
    fs::remove_file(disks.path("d1/t-1/backup.log")).unwrap();
    // NullPointerException there.
    let id = fs::read(disks.path("d1/t-1/partition.metadata")).unwrap();
    fs::write(disks.path("d1/t-1/partition.metadata"), "").unwrap();
    let (told_of, _, starts) = disks.told("");
    assert!(told_of == ["error bad-side-file"] && !starts, "{told_of:?}");
    fs::write(disks.path("d1/t-1/partition.metadata"), id).unwrap();

    // A second metadata log.
    fs::create_dir(disks.path("d2/__cluster_metadata-0")).unwrap();
    let mismatch = ["error identity-mismatch"];
    let ran = kraftlens(["disks", arg(disks.0.path()), "--format", "json"]);
    let told_of: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(codes(&told_of), mismatch);
    fs::remove_dir(disks.path("d2/__cluster_metadata-0")).unwrap();

    // A reserved directory id, then one that the broker has not registered.
    disks.identity("d2", 1, Uuid::LOST);
    let (codes, _, starts) = disks.told("");
    assert!(codes.contains(&mismatch[0].to_owned()) && !starts, "{codes:?}");
    disks.identity("d2", 1, U);
    let new = ["warning absent-directory", "warning unregistered-directory"];
    assert_eq!(disks.told(""), told(&new, "", true));

    fs::remove_file(disks.path("d2/meta.properties")).unwrap();
    let paths = ["d1", "d2"].map(|dir| disks.path(dir));
    let (none, status) = answer(&[arg(&paths[0]), arg(&paths[1])]);
    assert_eq!((codes_of(&none), status), ("error no-identity".to_owned(), 1));
    assert_eq!(none["nodes"][0]["starts"], false);
}

fn codes_of(answer: &Value) -> String {
    codes(answer).join(", ")
}

/// A file that is damaged takes the whole disk with it; a link is told and not followed.
#[test]
fn topic_ids_that_cannot_be_read() {
    let disks = Disks::new(&[]);
    fs::write(disks.path("d1/t-0/partition.metadata"), "garbage\n").unwrap();
    let code = ["error bad-side-file"];
    assert_eq!(disks.told("t-0"), told(&code, "bad-topic-id fails-directory", true));
    assert_eq!(disks.told("t-1"), told(&code, "right fails-directory", true));
    #[cfg(unix)]
    {
        disks.partition("elsewhere/t-0", U);
        fs::remove_dir_all(disks.path("d1/t-0")).unwrap();
        std::os::unix::fs::symlink(disks.path("elsewhere/t-0"), disks.path("d1/t-0")).unwrap();
        let paths = ["d1", "d2"].map(|dir| disks.path(dir));
        let (linked, _) = answer(&[arg(&paths[0]), arg(&paths[1])]);
        assert_eq!(codes_of(&linked), "warning unread-directory");
        assert_eq!(folders(&linked["logDirs"][0])[0], ["t-0", "unread", "unknown"]);
    }
}

#[test]
fn a_voter_with_another_directory_is_no_voter() {
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("__cluster_metadata-0");
    fs::create_dir(&copy).unwrap();
    for entry in fs::read_dir(sample.join("__cluster_metadata-0")).unwrap() {
        let path = entry.unwrap().path();
        fs::copy(&path, copy.join(path.file_name().unwrap())).unwrap();
    }
    let properties = fs::read_to_string(sample.join("meta.properties")).unwrap();
    let write = |text: &str| fs::write(folder.path().join("meta.properties"), text).unwrap();
    write(&properties);
    assert_eq!(codes_of(&answer(&[arg(folder.path())]).0), "");
    write(&properties.replace("JEXGHDFPRpeXXXnFhSEUpA", &U.to_string()));
    let (other, _) = answer(&[arg(folder.path())]);
    assert_eq!(codes_of(&other), "error replaced-voter-directory");
    // Kafka would make one up, and that is no voter's.
    write(&properties.replace("directory.id=JEXGHDFPRpeXXXnFhSEUpA", ""));
    let (without, _) = answer(&[arg(folder.path())]);
    let codes = codes_of(&without);
    assert!(codes.contains("error replaced-voter-directory"), "{codes}");
}

/// Data of several topics under metadata that never had one of them: one alarm, and not one for each directory.
#[test]
fn metadata_of_another_cluster_is_told_once() {
    let disks = Disks::new(&[]);
    let other = |byte| Uuid([byte; 16]);
    for folder in ["d1/t-0", "d1/t-1"] {
        fs::remove_dir_all(disks.path(folder)).unwrap();
    }
    disks.partition("d1/a-0", other(0x51));
    disks.partition("d2/b-0", other(0x52));
    let alarm = "error foreign-metadata".to_owned();
    let (codes, ..) = disks.told("a-0");
    assert!(codes.contains(&alarm), "{codes:?}");
    assert!(!codes.contains(&"warning orphan-directory".to_owned()), "{codes:?}");
    // With one directory that belongs here the others are leftovers.
    disks.partition("d1/t-0", T);
    let (codes, ..) = disks.told("a-0");
    assert!(!codes.contains(&alarm), "{codes:?}");
    assert!(codes.contains(&"warning orphan-directory".to_owned()), "{codes:?}");
}

#[test]
fn the_exit_status_follows_fail_on_and_what_cannot_be_read() {
    let path = case("BR-35-partition-without-topic-id/data");
    for (weight, status) in [("error", 0), ("warning", 1), ("info", 1), ("never", 0)] {
        let ran = kraftlens(["disks", &path, "--fail-on", weight]);
        assert_eq!(ran.status, status, "{weight}: {}", ran.err);
    }
    let ran = kraftlens(["disks", &path, "/no/such/disk"]);
    assert_eq!(ran.status, 2);
    assert!(ran.err.contains("/no/such/disk") && ran.out.contains("no-topic-id"));
    let ran = kraftlens(["disks", &format!("{path}/orders-0")]);
    assert_eq!(ran.status, 2);
    assert!(ran.err.contains("give the log dir"), "{}", ran.err);
    // Without metadata the partitions are told all the same.
    let disks = Disks::new(&[]);
    disks.partition("d2/t-0", T);
    let (told, status) = answer(&[arg(&disks.path("d2"))]);
    assert_eq!((codes_of(&told), status), ("warning nothing-to-compare".into(), 1));
}

/// The node of a configuration file is that of all disks.
#[test]
fn a_configuration_names_the_node() {
    let disks = Disks::new(&[]);
    let file = disks.path("server.properties");
    fs::write(&file, "node.id=1\n").unwrap();
    let of = |file: &Path| answer(&[arg(disks.0.path()), "--server-properties", arg(file)]).0;
    assert_eq!(codes_of(&of(&file)), "");
    fs::write(&file, "node.id=2\n").unwrap();
    let other = codes_of(&of(&file));
    assert!(other.contains("error identity-mismatch"), "{other}");
}

/// Brokers that are gone hold nothing here.
#[test]
fn an_unregistered_broker_lacks_no_replica() {
    let gone = record("UnregisterBrokerRecord", 0).set("BrokerId", 1).set("BrokerEpoch", 10i64);
    let disks = Disks::new(&[gone]);
    let (answer, _) = answer(&[arg(disks.0.path())]);
    assert_eq!(answer["nodes"][0]["missing"].as_array().unwrap().len(), 0);
}

/// A copy of the sample's broker, which has the only copies of some partitions on its first disk.
fn broker_1() -> tempfile::TempDir {
    let node = tempfile::tempdir().unwrap();
    let from = samples().join("kafka-4.4.0-dynamic/broker-1");
    for file in crate::support::walk(&from) {
        let to = node.path().join(file.strip_prefix(&from).unwrap());
        fs::create_dir_all(to.parent().unwrap()).unwrap();
        fs::copy(&file, to).unwrap();
    }
    node
}

fn of_code<'a>(answer: &'a Value, code: &str) -> Vec<&'a Value> {
    answer["problems"].as_array().unwrap().iter().filter(|problem| problem["code"] == code).collect()
}

#[test]
fn the_last_copy_may_still_be_there_under_another_name() {
    // Others have payments-0 as well.
    for (disk, name, is_last) in [("d1", "doomed-0", true), ("d2", "payments-0", false)] {
        for suffix in ["delete", "stray"] {
            let node = broker_1();
            let aside = format!("{name}.0123456789abcdef0123456789abcdef-{suffix}");
            fs::rename(node.path().join(disk).join(name), node.path().join(disk).join(&aside)).unwrap();
            let (answer, _) = answer(&[arg(node.path())]);
            let missing = of_code(&answer, "missing-replica");
            let there = missing.iter().filter(|problem| problem["file"].as_str().is_some_and(|f| f.ends_with(&aside)));
            let there: Vec<_> = there.map(|problem| problem["severity"].as_str().unwrap()).collect();
            assert_eq!(there, if is_last { vec!["error"] } else { vec![] }, "{name} {suffix}: {missing:?}");
        }
    }
}

#[test]
fn a_disk_that_is_gone_costs_what_only_it_had() {
    let metadata = samples().join("kafka-4.4.0-dynamic/controller-3001");
    for (disk, severity) in [("d1", "error"), ("d2", "warning")] {
        let node = broker_1();
        fs::remove_dir_all(node.path().join(disk)).unwrap();
        let (answer, _) = answer(&[arg(node.path()), "--metadata", arg(&metadata)]);
        let absent = of_code(&answer, "absent-directory");
        assert_eq!(absent.len(), 1, "{disk}: {answer}");
        assert_eq!(absent[0]["severity"], severity, "{disk}: {answer}");
    }
}

/// Kafka 4.4.0 does not start as a broker with such a directory, and as a controller begins an empty log.
#[test]
fn a_renamed_metadata_directory_is_not_sound() {
    let node = tempfile::tempdir().unwrap();
    let from = project().join("tests/cases/RF-16-nothing-uncommitted-on-a-single-voter/one-voter");
    fs::copy(from.join("meta.properties"), node.path().join("meta.properties")).unwrap();
    let renamed = node.path().join("__cluster_metadata-0.bak");
    std::os::unix::fs::symlink(from.join("__cluster_metadata-0"), &renamed).unwrap();
    let told = |path: &Path| {
        let ran = kraftlens(["verify", arg(path), "--format", "json"]);
        ran.out.contains("\"misnamed-file\"")
    };
    assert!(told(node.path()));
    std::os::unix::fs::symlink(from.join("__cluster_metadata-0"), node.path().join("__cluster_metadata-0")).unwrap();
    assert!(!told(&renamed), "a copy beside the log is no fault");
}

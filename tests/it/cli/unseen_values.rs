//! A value that was not seen is a doubt wherever another value would change the answer, and only
//! there. The README of `tests/data/answers` says what happened in these clusters.

use super::{RunOutput, arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::builder::{
    T, acl, broker, config, controller, feature, partition, topic, voters, write,
};
use crate::support::{case, copy_dir, project, sweep, unpack};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::kafka::features::supported_ranges;
use kraftlens::internal::kafka::releases::Release;
use kraftlens::internal::record::{RecordBuilder, fields, record};
use serde_json::{Value, json};
use std::path::PathBuf;
use tempfile::TempDir;

/// A folder of an archive. In a command line, `@` stands for it.
pub(super) struct Folder {
    _dir: TempDir,
    pub(super) path: PathBuf,
}

impl Folder {
    pub(super) fn new(name: &str) -> Self {
        Self::of_archive("answers/unseen", name)
    }

    pub(super) fn of_archive(archive: &str, name: &str) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let path =
            unpack(&project().join(format!("tests/data/{archive}.tar.zst")), name, dir.path());
        Self { _dir: dir, path }
    }

    /// The records are in the folder `log`.
    fn of_records(records: &[RecordBuilder]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().to_owned();
        write(&path.join("log"), records);
        Self { _dir: dir, path }
    }

    pub(super) fn run(&self, line: &str) -> RunOutput {
        kraftlens(line.split(' ').map(|word| word.replace('@', arg(&self.path))))
    }

    /// Checks the status and how the text begins, and that JSON has the same status.
    #[track_caller]
    pub(super) fn expect(&self, line: &str, status: i32, beginning: &str) -> (RunOutput, Value) {
        let text = self.run(line);
        assert_eq!(text.status, status, "{line}: {}{}", text.out, text.err);
        assert!(text.out.starts_with(beginning), "{line}: {}", text.out);

        let json = self.run(&format!("{line} -o json"));
        assert_eq!(json.status, status, "{line} -o json: {}", json.err);
        (text, serde_json::from_str(&json.out).unwrap())
    }
}

pub(super) const FILES: &str = "--server-properties @/files";

pub(super) fn has_doubt(answer: &Value) -> bool {
    items(&answer["caveats"]).iter().any(|caveat| caveat["isDoubt"] == true)
}

#[test]
fn a_denial_needs_the_settings_of_every_node_that_decides() {
    let folder = Folder::new("guessed");
    let eve = "access @/before User:eve topic:clicks --operation write";
    let (text, json) = folder.expect(eve, 2, "No, unless User:eve is a super user");
    assert!(text.out.contains("No ACL allows User:eve to WRITE topic clicks."));
    assert!(text.out.contains("--server-properties"));
    assert!(json["answer"].is_null() && has_doubt(&json));
    folder.expect(&format!("{eve} {FILES}"), 0, "Yes");

    // Its ACLs close a topic to everybody else, except to the super users.
    let eve = "access @/before User:eve topic:ledger --operation read";
    let (_, json) = folder.expect(eve, 2, "No, unless");
    assert!(!json["summary"].as_str().unwrap().contains("allow.everyone"), "{json}");
    folder.expect(&format!("{eve} {FILES}"), 1, "No");
    for file in ["controller-1", "broker-11"] {
        folder.expect(
            &format!("{eve} --server-properties @/files/{file}.properties"),
            2,
            "No, unless",
        );
    }

    let (_, json) =
        folder.expect("access @/before User:billing topic:ledger --operation read", 0, "Yes");
    assert!(!has_doubt(&json));
}

#[test]
fn the_acls_of_a_topic_do_not_close_a_cluster_that_has_none() {
    const LITERAL: i8 = 3;
    const READ: i8 = 3;
    const ALLOW: i8 = 3;
    let reader = |id, name| acl(Uuid([id; 16]), (name, LITERAL), ("User:ann", "*"), READ, ALLOW);
    let mut records = vec![
        feature("metadata.version", 25),
        broker(1, 3, 25, "a", &[]).set("LogDirs", vec![Uuid([1; 16])]),
        topic("t", T),
        reader(1, "t"),
    ];
    let known = "--assume super.users= \
        --assume authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    let ask = |operation| format!("access @/log User:eve topic:t --operation {operation} {known}");

    let folder = Folder::of_records(&records);
    folder.expect(&ask("read"), 1, "No: ");
    for operation in ["create", "delete"] {
        let line = ask(operation);
        let (text, _) =
            folder.expect(&line, 2, "No, unless allow.everyone.if.no.acl.found is true");
        assert!(!text.out.contains("More may be allowed"), "{}", text.out);
        folder.expect(&format!("{line} --assume allow.everyone.if.no.acl.found=true"), 0, "Yes");
    }

    records.push(reader(2, "kafka-cluster").set("ResourceType", 4i8));
    Folder::of_records(&records).expect(&ask("delete"), 1, "No: ");
}

#[test]
fn an_excerpt_says_nothing_about_the_settings_that_it_lacks() {
    let folder = Folder::new("guessed");
    let write_excerpts = |lines: &str| {
        std::fs::create_dir_all(folder.path.join("excerpts")).unwrap();
        for id in [1, 11, 12, 13] {
            let path = folder.path.join(format!("excerpts/{id}.properties"));
            std::fs::write(path, format!("node.id={id}\n{lines}")).unwrap();
        }
    };
    let excerpts = "--server-properties @/excerpts";
    let eve = format!("access @/before User:eve topic:ledger --operation read {excerpts}");
    let authorizer =
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    write_excerpts("num.io.threads=8");
    folder.expect(&eve, 2, "No, unless");
    folder.expect(&format!("audit @/before --only unenforced-acls {excerpts}"), 2, "Cannot tell");
    write_excerpts(authorizer);
    folder.expect(&eve, 2, "No, unless");

    write_excerpts(&format!("{authorizer}\nsuper.users=User:ops"));
    folder.expect(&eve, 1, "No");
    write_excerpts("authorizer.class.name=");
    folder.expect(&eve, 0, "Yes");
}

#[test]
fn an_empty_folder_is_an_error_only_in_place_of_all_files() {
    let folder = Folder::new("guessed");
    std::fs::create_dir(folder.path.join("empty")).unwrap();
    let empty = "--server-properties @/empty";
    assert_eq!(folder.run(&format!("audit @/before {empty}")).status, 2);

    let unit = format!("{FILES}/controller-1.properties {empty} --fail-on error");
    let (text, _) = folder.expect(&format!("audit @/before {unit}"), 0, "No problems");
    assert!(text.out.contains("There is no server.properties in"), "{}", text.out);
    folder.expect(&format!("audit @/one-down {unit}"), 2, "Cannot tell");
}

#[test]
fn a_super_user_of_the_controller_proves_nothing_about_the_brokers() {
    let folder = Folder::new("guessed");
    let ops = "access @/before User:ops topic:ledger --operation read --server-properties @/files";
    folder.expect(
        &format!("{ops}/controller-1.properties"),
        2,
        "User:ops may READ topic ledger if",
    );
    folder.expect(&format!("{ops}/broker-11.properties"), 0, "Yes");
}

#[test]
fn a_list_of_rights_is_complete_only_with_the_settings() {
    let folder = Folder::new("guessed");
    folder.expect("access @/before topic:clicks", 1, "No ACL gives anybody access");
    folder.expect(&format!("access @/before topic:clicks {FILES}"), 0, "Everyone");
}

#[test]
fn the_report_says_what_access_says_about_hidden_super_users() {
    let folder = Folder::new("guessed");
    for entry in std::fs::read_dir(folder.path.join("files")).unwrap() {
        let path = entry.unwrap().path();
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(path, text.replace("User:ops;User:kafka", "${env:SUPER}")).unwrap();
    }

    let (_, json) = folder.expect(&format!("access @/before {FILES}"), 1, "");
    let report = folder.run(&format!("report @/before {FILES} --out -")).out;
    assert!(has_doubt(&json) && report.contains("comes from a config provider"), "{json}");
    assert!(!report.contains("super.users is empty") && !report.contains("pass the nodes"));
}

#[test]
fn an_answer_about_every_group_names_those_that_a_star_misses() {
    let folder = Folder::new("starred-group");
    let ask = |resource| format!("access @/group User:eve {resource} --operation read {FILES}");
    let exception = "except for names that begin with `*`";
    assert!(folder.expect(&ask("group:*"), 1, "No").0.out.contains(exception));
    assert!(!folder.expect(&ask("group:*x"), 0, "Yes").0.out.contains(exception));
    assert!(!folder.run(&ask("topic:*")).out.contains(exception));
}

#[test]
fn whatif_cannot_tell_where_a_min_isr_of_two_would_stop_writes() {
    let folder = Folder::new("guessed");
    let (text, json) = folder.expect("whatif @/before 12", 2, "Without node 12, 2 partitions");
    assert!(has_doubt(&json) && text.out.contains("--server-properties"));
    let partitions = items(&json["answers"][0]["partitions"]);
    assert_eq!(partitions.len(), 2);
    assert!(partitions.iter().all(|row| row["impact"] == "possibly-under-min-isr"));
    let csv = folder.run("whatif @/before 12 -o csv").out;
    assert_eq!(csv.matches("possibly-under-min-isr").count(), 2, "{csv}");
    assert!(!folder.run(&format!("whatif @/before 12 {FILES} -o csv")).out.contains("possibly"));

    let condition = "If the brokers' min.insync.replicas is at most 1";
    let (text, _) = folder.expect("whatif @/before", 2, condition);
    assert!(text.out.contains(", any one of the 3 brokers can be shut down."), "{}", text.out);
    folder.expect(&format!("whatif @/before 12 {FILES}"), 1, "Without node 12, 2 partitions");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_guessed_min_isr_is_a_doubt_only_with_one_replica_in_sync() {
    let folder = Folder::new("guessed");
    for (line, without_files, with_files) in [
        ("list @/{} partitions --where underMinIsr", 1, 0),
        ("list @/{} partitions --where underMinIsr --fail-on-match", 2, 1),
        ("list @/{} topics --where underMinIsr>0 --fail-on-match", 2, 1),
        ("list @/{} problems --where severity=error --fail-on-match", 2, 1),
        ("list @/{} problems --where severity=error", 1, 0),
        ("audit @/{} --fail-on error", 2, 1),
        ("info @/{} --fail-on error", 2, 1),
        ("audit @/{} --only under-min-isr", 2, 1),
    ] {
        let degraded = line.replace("{}", "one-down");
        let is_check = !line.starts_with("list");
        folder.expect(&degraded, without_files, if is_check { "Cannot tell" } else { "" });
        folder.expect(&format!("{degraded} {FILES}"), with_files, "");
        folder.expect(&line.replace("{}", "before"), 0, "");
    }

    let pass = folder.run("audit @/before --only under-min-isr");
    assert!(pass.out.split("\n\n").next().unwrap().contains("at most 2"), "{}", pass.out);
    assert_eq!(pass.err, "");

    // What looks, or has failed anyway, stays as it is.
    folder.expect("info @/one-down", 0, "Broker 13");
    folder.expect("audit @/one-down", 1, "Found 1 warning");
    assert!(folder.run("audit @/one-down --fail-on error -q").err.contains("--server-properties"));
    assert!(folder.run("audit @/one-down --fail-on error -o junit").out.contains("<error"));
}

#[test]
fn a_replica_that_is_behind_is_a_doubt_where_it_may_be_elected() {
    let folder = Folder::of_archive("answers/starts", "unclean-in-a-file");
    let cases = [
        "audit @/shutdown --only missing-replica",
        "list @/shutdown problems --where code=missing-replica --fail-on-match",
        "list @/shutdown problems --where severity=error --fail-on-match",
    ];
    for line in sweep::one_in(3, cases) {
        let (text, _) = folder.expect(line, 2, "");
        assert!((text.out + &text.err).contains("unclean.leader.election.enable"), "{line}");
        folder.expect(&format!("{line} --server-properties @/configs/shutdown"), 1, "");
    }
    folder.expect("audit @/shutdown --only corrupt-replica", 0, "");
    folder.expect("list @/shutdown problems", 0, "");
}

#[test]
fn an_offline_partition_may_be_waiting_for_an_unclean_election() {
    let disk = |id: u8| Uuid([id; 16]);
    let unfenced = |id: u8| broker(id.into(), 0, 30, "a", &[]).set("LogDirs", vec![disk(id)]);
    let offline = partition(T, 0, &[1, 2]).set("Isr", [1]).set("Leader", -1);
    let offline = offline.set("Directories", vec![disk(1), disk(2)]);
    let fenced = unfenced(1).set("Fenced", true);
    let start = [feature("metadata.version", 21), fenced, unfenced(2), unfenced(3), topic("t", T)];
    let with_setting = |value: Option<&str>| {
        let setting = config(2, "t", "unclean.leader.election.enable", value);
        Folder::of_records(&[&start[..], &[offline.clone(), setting]].concat())
    };

    let unseen = with_setting(None);
    unseen.expect("whatif @/log 2", 2, "Without node 2, 1 offline partition");
    unseen.expect("whatif @/log 3", 0, "Without node 3, nothing");
    let enabled = with_setting(Some("true"));
    enabled.expect("whatif @/log 2", 1, "Without node 2, 1 partition would stay offline");
    let disabled = with_setting(Some("false"));
    disabled.expect("whatif @/log 2", 0, "Without node 2, nothing");

    let gate = "list @/log problems --where code=offline-partition --fail-on-match";
    for (folder, status) in [(unseen, 2), (enabled, 1), (disabled, 0)] {
        folder.expect(gate, status, "");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn what_compares_a_directory_with_its_file_does_not_pass_without_that() {
    let folder = Folder::of_archive("answers/proofs", "retention/near-miss");
    let directories = "audit @ --only absent-directory";
    folder.expect(directories, 0, "None of the selected");
    std::fs::remove_file(folder.path.join("node-5/server.properties")).unwrap();
    folder.expect(directories, 2, "Cannot tell: absent-directory cannot be checked without");

    // The records of a node show its roles.
    let ids = "audit @ --only duplicate-node-id";
    folder.expect(ids, 0, "None of the selected");
    let identity =
        std::fs::read_to_string(folder.path.join("node-1/data/meta.properties")).unwrap();
    let mut lines = identity.lines().filter(|line| line.starts_with("cluster.id="));
    let new_node = folder.path.join("node-2/data");
    std::fs::create_dir_all(&new_node).unwrap();
    let cluster_id = lines.next().unwrap();
    let snapshot = "node-1/data/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";
    let bootstrap = std::fs::read(folder.path.join(snapshot)).unwrap();
    for id in [2, 5] {
        let identity = format!("version=1\nnode.id={id}\n{cluster_id}\n");
        let identity = identity + "directory.id=AAAAAAAAAAAAAAAAAAAEkw\n";
        std::fs::write(new_node.join("meta.properties"), identity).unwrap();
        std::fs::write(new_node.join("bootstrap.checkpoint"), &bootstrap).unwrap();
        folder.expect(ids, 2, "Cannot tell: duplicate-node-id cannot be checked without");
    }
}

#[test]
fn a_rule_that_had_nothing_to_read_does_not_pass() {
    let folder = Folder::new("guessed");
    let cases = ["static-config-drift", "unenforced-acls", "config-mismatch", "repeated-config"];
    for code in sweep::one_in(4, cases) {
        let gate = format!("list @/before problems --where code={code} --fail-on-match");
        folder.expect(&gate, 2, "");
        folder.expect(&format!("{gate} {FILES}"), 0, "");

        let line = format!("audit @/before --only {code}");
        let (text, json) = folder.expect(&line, 2, "Cannot tell");
        assert!(has_doubt(&json["clusters"][0]) && !text.out.contains("None of the selected"));
        folder.expect(&format!("{line} {FILES}"), 0, "None of the selected");
    }
    let drift = "audit @/before --only static-config-drift";
    folder.expect(&format!("{drift} {FILES}/broker-11.properties"), 2, "Cannot tell");
    folder.expect(&format!("{drift} {FILES} --at 30"), 2, "Cannot tell");
    folder.expect("list @/before problems --where code=at-min-isr --fail-on-match", 2, "");
    folder.expect("audit @/files --only broker-down", 2, "Cannot tell");
    folder.expect(
        "audit @/files/broker-11.properties --only static-config-drift",
        2,
        "Cannot tell",
    );

    folder.expect("audit @/files --only static-config-drift", 0, "No problems");
    folder.expect("audit @/before --only refused-thread-count", 0, "None of the selected");
    folder.expect("audit @/before", 0, "No problems");
    folder.expect("list @/before problems --where code=broker-down --fail-on-match", 0, "");
}

#[test]
fn partitions_are_at_min_isr_for_certain_only_if_no_value_on_their_leader_avoids_it() {
    let with_isrs = |first: &[i32], second: &[i32]| {
        let mut records = vec![feature("metadata.version", 21), topic("t", T)];
        records.extend([1, 2, 3].map(|id| broker(id, 0, 21, "a", &[])));
        for (id, isr) in [(0, first), (1, second)] {
            let replicated = partition(T, id, &[1, 2, 3]);
            records.push(replicated.set("Leader", isr[0]).set("Isr", isr.to_vec()));
        }
        Folder::of_records(&records)
    };
    let audit = "audit @/log --only at-min-isr --fail-on info";
    let list = "list @/log problems --where code=at-min-isr --fail-on-match";

    let two_leaders = with_isrs(&[1], &[2, 3]);
    let (text, _) = two_leaders.expect(audit, 2, "");
    assert!(text.out.contains("is 1 on broker 2, and 2 on broker 1"), "{}", text.out);
    assert_eq!(two_leaders.run(list).status, 2);

    let files = two_leaders.path.join("files");
    std::fs::create_dir(&files).unwrap();
    for (id, min_isr) in [(1, 2), (2, 1), (3, 1)] {
        let text = format!("node.id={id}\nprocess.roles=broker\nmin.insync.replicas={min_isr}\n");
        std::fs::write(files.join(format!("{id}.properties")), text).unwrap();
    }
    assert_eq!(two_leaders.run(&format!("{audit} {FILES}")).status, 0);

    let one_leader = with_isrs(&[1], &[1, 3]);
    assert_eq!([audit, list].map(|line| one_leader.run(line).status), [1, 1]);
}

#[test]
fn a_check_of_replicas_needs_partition_data() {
    let line = "audit @/before --only missing-replica";
    Folder::new("guessed").expect(line, 2, "Cannot tell");

    let folder = Folder::of_archive("operations/working", "leftover-configs");
    folder.expect("audit @/recreated --only missing-replica", 0, "");
}

#[test]
fn a_comparison_of_the_voters_needs_them_all() {
    let folder = Folder::of_archive("answers/voters", "unregistered-leader");
    let (text, _) = folder.expect("audit @/kafka-1 --only split-brain", 2, "Cannot tell");
    assert!(text.out.contains("the metadata of nodes 2 and 3"), "{}", text.out);
    folder.expect("list @/kafka-1 problems --where code=split-brain --fail-on-match", 2, "");

    folder.expect("audit @ --only split-brain", 0, "None of the selected");
    folder.expect("list @ problems --where code=split-brain --fail-on-match", 0, "");
    Folder::new("guessed").expect("audit @/before --only split-brain", 0, "None of the selected");
}

/// On real Kafka, this broker was fenced when controller 1 stopped.
#[test]
fn a_broker_without_its_file_may_know_only_the_voter_that_stops() {
    let folder = Folder::of_archive("answers/quorum", "one-address");
    let (text, _) = folder.expect("whatif @/n2 controller:1", 2, "Without controller 1, broker");
    assert!(text.out.contains("broker 11 could be cut off"), "{}", text.out);
    folder.expect("whatif @ controller:1", 1, "Without");
    folder.expect("whatif @ controller:2", 0, "Without");

    Folder::of_archive("answers/quorum", "static").expect("whatif @/n2 controller:1", 0, "Without");
}

#[test]
fn a_broker_that_reports_its_bootstrap_servers_needs_no_file() {
    let node = project().join("sample-snapshots/demo/controller-3001");
    let answer = run_json(&["whatif", arg(&node), "controller:3002", "--at", "last-healthy"]);
    assert!(!has_doubt(&answer), "{answer}");
}

#[test]
fn eligible_leader_replicas_may_replace_an_unseen_min_isr() {
    let range = |(name, min, max)| {
        fields().set("Name", name).set("MinSupportedVersion", min).set("MaxSupportedVersion", max)
    };
    let features = Vec::from_iter(supported_ranges(Release::new(4, 3)).map(range));
    let start = [
        feature("metadata.version", 30),
        broker(1, 0, 30, "a", &[]).set("Features", features.clone()),
        topic("t", T),
        partition(T, 0, &[1]),
    ];
    let line = "preflight @/log eligible.leader.replicas.version=1 --release 4.3";
    let condition = "If the brokers";

    let folder = Folder::of_records(&start);
    let (text, json) = folder.expect(line, 2, condition);
    assert!(has_doubt(&json) && json["safe"] == false, "{json}");
    assert!(text.out.contains("min.insync.replicas, the cluster can be upgraded"), "{}", text.out);
    assert!(text.out.contains("--server-properties"), "{}", text.out);

    let line_with_files = format!("{line} {FILES}");
    std::fs::create_dir(folder.path.join("files")).unwrap();
    let write_file = |id: i32, role: &str, min_isr: i32| {
        let text = format!("node.id={id}\nprocess.roles={role}\nmin.insync.replicas={min_isr}\n");
        std::fs::write(folder.path.join(format!("files/{id}.properties")), text).unwrap();
    };
    write_file(1, "broker", 1);
    folder.expect(&line_with_files, 2, condition);
    write_file(100, "controller", 1);
    folder.expect(&line_with_files, 0, "Yes");
    write_file(1, "broker", 2);
    folder.expect(&line_with_files, 1, "Accepted, but unsafe");

    // A lone node gives Kafka its own value.
    let voter = [fields().set("VoterId", 1)];
    let election = record("LeaderChangeMessage", 0).set("LeaderId", 1).set("Voters", voter);
    let registration = controller(1, 0, false).set("Features", features);
    let alone = [&start[..], &[election, registration]].concat();
    Folder::of_records(&alone).expect(line, 0, "Yes");

    for (kind, name) in [(4, ""), (2, "t")] {
        let dynamic = config(kind, name, "min.insync.replicas", Some("1"));
        Folder::of_records(&[&start[..], &[dynamic]].concat()).expect(line, 0, "Yes");
    }
}

/// A broker halts if the directory with its metadata log fails. On real Kafka, it then handed over
/// the partitions of its other directory too.
#[test]
fn new_leaders_are_a_lower_bound_where_a_broker_may_halt() {
    let dir = |byte| Uuid([byte; 16]);
    let in_dirs = |id, bytes: &[u8]| {
        let dirs = Vec::from_iter(bytes.iter().copied().map(dir));
        broker(id, 0, 33, "a", &[]).set("LogDirs", dirs)
    };
    let on_disk = |id, byte| {
        partition(T, id, &[1, 2, 3]).set("Directories", vec![dir(byte), dir(0x21), dir(0x31)])
    };
    let folder = Folder::of_records(&[
        feature("metadata.version", 33),
        voters(&[(100, 1, "c")]),
        in_dirs(1, &[0x11, 0x12]),
        in_dirs(2, &[0x21]),
        in_dirs(3, &[0x31]),
        topic("t", T),
        on_disk(0, 0x11),
        on_disk(1, 0x12),
    ]);

    let first_line = |part: &str, status| {
        let (text, json) = folder.expect(&format!("whatif @/log {part}"), status, "Without");
        let new_leaders = json["answers"][0]["newLeadersByBroker"].clone();
        (text.out.lines().next().unwrap().to_owned(), new_leaders)
    };
    let (line, _) = first_line(&format!("directory:{}", dir(0x11)), 0);
    assert!(line.ends_with("; at least 1 partition would get a new leader."), "{line}");
    let (line, new_leaders) = first_line("1", 0);
    assert!(line.ends_with("; 2 partitions would get a new leader."), "{line}");
    assert_eq!(new_leaders, json!({"2": 2}));

    // Nobody is elected without a quorum.
    let (line, new_leaders) = first_line("1,100", 1);
    assert!(!line.contains("new leader") && new_leaders == json!({}), "{line}");
}

#[test]
fn the_first_line_of_verify_answers_the_question_of_its_status() {
    let folder = Folder::new("last-copy");
    folder.expect("verify @/node-1", 0, "No damage found");
    folder.expect("verify @/node-1 --require-safe-start", 2, "Cannot tell whether a start is safe");
}

#[test]
fn a_voter_that_may_be_only_a_broker_does_not_make_a_majority() {
    let folder = Folder::new("broker-as-voter");
    let line = "whatif @/node-1 controller:2";
    let (_, json) = folder.expect(line, 2, "Without");
    assert!(json["answers"][0]["voters"]["hasMajority"].is_null());

    let (_, json) =
        folder.expect(&format!("{line} --server-properties @/broker-3.properties"), 1, "Without");
    assert_eq!(json["answers"][0]["voters"]["hasMajority"], false);
}

#[test]
fn the_loss_of_a_possible_last_copy_fails_in_every_format() {
    let folder = Folder::new("last-copy");
    let (_, json) = folder.expect("whatif @/node-1 4", 1, "Without node 4, messages in orders-0");
    let partition = &json["answers"][0]["partitions"][0];
    assert_eq!(partition["object"], "partition:orders-0");
    assert_eq!(partition["impact"], "possible-loss");
    assert!(folder.run("whatif @/node-1 4 -o csv").out.contains("partition:orders-0"));
    folder.expect("whatif @/node-1 5", 0, "Without node 5, nothing would stop");
}

#[test]
fn a_decommissioning_needs_the_list_that_the_patch_checks() {
    let folder = Folder::new("removed-voter");
    copy_dir(&folder.path.join("edited/node-2/data"), &folder.path.join("bare"));
    let line = "preflight @/bare --decommission 1";
    let (text, json) = folder.expect(line, 2, "Unless controller.quorum.voters lists");
    assert!(json["accepted"].is_null() && has_doubt(&json));
    assert!(text.out.contains("decommission-controller") && text.out.contains("--voters"));

    folder.expect(&format!("{line} --voters none"), 0, "Yes");
    folder.expect(&format!("{line} --voters 1,2,3,4"), 1, "No");
    folder.expect("preflight @/edited/node-2 --decommission 1", 0, "Yes");
}

#[test]
fn an_unregistering_needs_that_list_too() {
    let registered = |id| controller(id, 0, false);
    let folder = Folder::of_records(&[
        feature("metadata.version", 33),
        voters(&[(2, 2, "b")]),
        registered(1),
        registered(2),
    ]);
    let line = "preflight @/log --unregister 1";
    let (text, json) = folder.expect(line, 2, "Accepted, but maybe unsafe: Kafka would unregister");
    assert!(json["accepted"] == true && json["safe"] == false && has_doubt(&json), "{json}");
    assert!(text.out.contains("--voters"), "{}", text.out);
    // A listed controller without a registration blocks the update.
    let (_, json) = folder.expect(
        &format!("{line} metadata.version=33"),
        2,
        "Unless controller.quorum.voters lists",
    );
    assert!(json["accepted"].is_null(), "{json}");
    folder.expect(&format!("{line} --voters none"), 0, "Yes");
    folder.expect(&format!("{line} --voters 1,2"), 1, "Accepted, but unsafe");
}

#[test]
fn edited_bootstrap_servers_are_not_taken_for_a_restart() {
    let folder = Folder::new("removed-voter");
    let step = "1. Make sure that each broker was started with voters 2, 3 and 4";
    assert!(folder.run("preflight @/edited --decommission 1").out.contains(step));

    let unedited = folder.run("preflight @/removed --decommission 1").out;
    assert!(unedited.contains("on brokers 11 and 12") && !unedited.contains("was started with"));
}

#[test]
fn the_old_names_of_the_voters_are_needed_until_the_brokers_restart() {
    let folder = Folder::of_archive("answers/voters", "renamed-voters");
    let cluster = only_cluster(&["audit", arg(&folder.path.join("old-names-gone"))]);
    assert_eq!(codes(&cluster), ["renamed-voters"]);

    let is_reported = |later: &[RecordBuilder]| {
        let start =
            [feature("metadata.version", 33), voters(&[(1, 1, "a"), (2, 2, "b")]), started(2)];
        let dir = tempfile::tempdir().unwrap();
        write(dir.path(), &[&start[..], later].concat());
        codes(&only_cluster(&["audit", arg(dir.path())])).contains(&"renamed-voters")
    };
    let renamed = voters(&[(1, 1, "x"), (2, 2, "y")]);
    assert!(is_reported(std::slice::from_ref(&renamed)));
    assert!(!is_reported(&[renamed, started(4)]));
    assert!(!is_reported(&[voters(&[(1, 1, "x"), (2, 2, "B")])]));
    assert!(!is_reported(&[voters(&[(1, 1, "a"), (2, 2, "b"), (3, 3, "c")])]));
    assert!(!is_reported(&[voters(&[(3, 3, "x"), (4, 4, "y")])]));
}

/// The registration of a broker at an offset.
fn started(offset: i64) -> RecordBuilder {
    broker(11, 0, 33, "a", &[]).set("BrokerEpoch", offset)
}

#[test]
fn a_table_is_in_doubt_where_the_nodes_have_other_configs() {
    let folder = Folder::of_archive("operations/working", "leftover-configs");
    let path = folder.path.join("recreated");
    let gate =
        |kind, test| kraftlens(["list", arg(&path), kind, "--where", test, "--fail-on-match"]);

    let differing = gate("configs", "resource = clicks and name = compression.type");
    assert_eq!(differing.status, 2);
    assert!(differing.err.contains("node 6 has"), "{}", differing.err);
    assert!(has_doubt(&run_json(&["list", arg(&path), "configs"])));

    assert_eq!(gate("configs", "name = segment.jitter.ms and resource = nothing").status, 0);
    assert_eq!(gate("topics", "partitions > 1000").status, 0);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_tree_is_in_doubt_where_the_nodes_have_other_configs() {
    let folder = Folder::of_archive("operations/working", "leftover-configs");
    for line in [
        "cat @/recreated topic:clicks",
        "cat @/recreated /image/configs/TOPIC:clicks",
        "ls @/recreated /image/configs/TOPIC:clicks",
        "tree @/recreated",
    ] {
        let (text, json) = folder.expect(line, 2, "");
        assert!(text.err.contains("node 6 has") && has_doubt(&json), "{line}: {}", text.err);
    }
    assert_eq!(folder.run("shell @/recreated cat topic:clicks").status, 2);

    for line in ["ls @/recreated", "cat @/recreated broker:6", "tree @/recreated/node-6"] {
        folder.expect(line, 0, "");
    }
    // No topic has the name of this config.
    assert!(folder.expect("tree @/absent", 0, "").0.err.contains("the nodes disagree"));
}

#[test]
fn records_that_could_not_be_read_reach_the_status() {
    const DATA: &str = "sample-snapshots/broken/node-1/data";
    let none = kraftlens(["records", DATA, "--type", "REMOVE_TOPIC_RECORD", "-o", "jsonl"]);
    assert_eq!(none.status, 1);
    assert!(none.err.contains("no record that could be read matches"), "{}", none.err);
    assert_eq!(kraftlens(["growth", DATA]).status, 1);

    let segment = format!("{DATA}/__cluster_metadata-0/00000000000000000112.log");
    let shell =
        kraftlens(["shell", "--compat", "--snapshot", &segment, "ls", "/image/topics/byName"]);
    assert_eq!(shell.status, 1);

    assert_eq!(kraftlens(["records", DATA, "--from", "112", "--to", "140"]).status, 0);
    assert_eq!(kraftlens(["records", DATA, "--include-damaged"]).status, 0);
    assert_eq!(kraftlens(["records", arg(&case("segments/half-written-last-batch/a"))]).status, 0);
}

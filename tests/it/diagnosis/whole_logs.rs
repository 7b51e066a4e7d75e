//! `audit --server-log` with whole logs, and with errors that name an object.
//! tests/data/messages/README.md says what was done to each cluster.

use crate::cli::{arg, command, items, kraftlens, only_cluster, run_json};
use crate::support::{project, unpack};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;
use std::path::PathBuf;
use tempfile::TempDir;

pub(super) struct Story {
    pub dir: PathBuf,
    _temp: TempDir,
}

impl Story {
    pub(super) fn unpack(archive: &str, name: &str) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let dir = unpack(&project().join("tests/data/messages").join(archive), name, temp.path());
        Self { dir, _temp: temp }
    }

    pub(super) fn recorded(name: &str) -> Self {
        Self::unpack("whole-logs.tar.zst", name)
    }

    pub(super) fn reported(name: &str) -> Self {
        Self::unpack("reports.tar.zst", name)
    }

    pub(super) fn circumstance(name: &str) -> Self {
        Self::unpack("circumstances.tar.zst", name)
    }

    pub(super) fn read(&self, log: &str) -> String {
        fs::read_to_string(self.dir.join(log)).unwrap()
    }

    pub(super) fn audit(&self, files: &str, log: &str) -> Value {
        let files = self.dir.join(files);
        let log = self.dir.join(log);
        run_json(&["audit", arg(&files), "--server-log", arg(&log)])["serverLog"].take()
    }

    pub(super) fn audit_text(&self, files: &str, text: &str) -> Value {
        fs::write(self.dir.join("edited.log"), text).unwrap();
        self.audit(files, "edited.log")
    }

    pub(super) fn page(&self, files: &str, log: &str, options: &[&str]) -> String {
        let files = self.dir.join(files);
        let log = self.dir.join(log);
        let args = [&["audit", arg(&files), "--server-log", arg(&log)], options].concat();
        kraftlens(args).out.replace(arg(&self.dir), "DIR")
    }
}

/// The message that leads, and the problem that explains it.
pub(super) fn lead(answer: &Value) -> Value {
    json!([answer["failures"][0]["known"]["code"], answer["cause"]["code"]])
}

/// The last entry whose first line has a text, with its stack trace.
fn last_entry_with(log: &str, text: &str) -> String {
    let mut entries = log.rsplit("\n[20");
    let entry = entries.find(|entry| entry.lines().next().unwrap().contains(text)).unwrap();
    format!("[20{entry}\n")
}

const GAVE_UP: &str = "Shutting down because we were unable to register";

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_whole_log_gets_the_cause_of_its_fatal_entry() {
    for (name, log, fatal, cause) in [
        ("failed-disk", "node-1.log", "Stopping serving replicas", "failed-directory"),
        ("lost-and-found", "node-1.log", "Encountered fatal fault", "unexpected-directory"),
        ("other-cluster-id", "node-2.log", GAVE_UP, "cluster-id-mismatch"),
        ("rolled-back", "node-1.log", "Exiting Kafka", "unsupported-feature"),
        ("unreachable-voter", "node-1.log", GAVE_UP, "no-registrations"),
    ] {
        let story = Story::recorded(name);
        let whole = story.audit("cluster", log);
        assert_eq!(whole["cause"]["code"], cause, "{name}");
        assert_eq!(whole["explained"], true, "{name}");

        let alone = story.audit_text("cluster", &last_entry_with(&story.read(log), fatal));
        assert_eq!(alone["cause"]["code"], cause, "{name}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_cause_holds_after_a_healthy_start_or_restart() {
    for (name, node_count) in [
        ("first-start", 1),
        ("restart-after-kill", 1),
        ("broker-before-controller", 2),
        ("rolling-restart", 3),
        ("rolling-upgrade", 3),
        ("busy-day-old", 3),
        ("busy-day-new", 3),
    ] {
        let story = Story::recorded(name);
        for node in 1..=node_count {
            let answer = story.audit("cluster", &format!("node-{node}.log"));
            assert_eq!(answer["cause"], Value::Null, "{name} {node}");
            assert!(items(&answer["incidents"]).iter().all(|it| it["over"] == true), "{answer}");
            assert!(
                items(&answer["failures"]).iter().all(|it| it["known"].is_object()),
                "{answer}"
            );
            assert_eq!(answer["failed"], false, "{answer}");
        }
    }
}

#[test]
fn refused_connections_do_not_hide_the_error_that_ended_a_start() {
    let story = Story::reported("grown-disks");
    for log in ["server.log", "excerpt.log"] {
        assert_eq!(
            lead(&story.audit("grown", log)),
            json!(["no-quorum-leader", "failed-elections"])
        );
    }
    assert_eq!(story.audit("near-miss", "server.log")["cause"], Value::Null);
}

#[test]
fn an_explained_error_leads_unless_another_one_ended_the_process() {
    let story = Story::recorded("failed-disk");
    let log = story.read("node-1.log");
    let answer = story.audit("cluster", "node-1.log");
    assert_eq!(lead(&answer), json!(["log-directory-failed", "failed-directory"]));
    assert_eq!(answer["failures"][1]["known"]["code"], "read-only-disk");

    let (time, _) = log.lines().last().unwrap().split_once(']').unwrap();
    for (exception, message) in [
        ("java.lang.OutOfMemoryError", json!("out-of-memory")),
        ("java.lang.IllegalStateException: new", Value::Null),
    ] {
        let crashed = format!("{log}{time}] ERROR Encountered fatal fault\n{exception}");
        let answer = story.audit_text("cluster", &crashed);
        assert_eq!(lead(&answer), json!([message, null]));
        assert_eq!(answer["related"][0]["code"], "failed-directory");

        let (_, rolled) = crashed.split_once("Kafka Server started").unwrap();
        assert_eq!(lead(&story.audit_text("cluster", rolled)), json!([message, null]));
    }
}

#[test]
fn a_log_that_names_no_node_is_from_the_only_one() {
    let crash = "[2027-01-03 14:58:20,000] ERROR Encountered fatal fault: new";
    let answer = Story::recorded("failed-disk").audit_text("cluster", crash);
    assert_eq!(answer["related"][0]["code"], "failed-directory");
}

#[test]
fn a_failed_directory_explains_only_the_errors_of_its_own_broker() {
    let story = Story::recorded("failed-disk");
    let entry = last_entry_with(&story.read("node-1.log"), "Stopping serving replicas");
    assert_eq!(story.audit_text("cluster", &entry)["cause"]["code"], "failed-directory");

    let answer = story.audit_text("cluster", &entry.replace("broker=1", "broker=2"));
    assert_eq!(answer["cause"], Value::Null);
    assert_eq!(answer["related"], json!([]));
}

#[test]
fn a_rejected_level_is_looked_up() {
    let story = Story::reported("rolled-back-broker");
    let answer = story.audit("back", "server.log");
    assert_eq!(lead(&answer), json!(["unsupported-level", "unsupported-feature"]));
    assert_eq!(answer["failures"][0]["subjects"]["level"], 27);

    let lowered = story.audit("near-miss", "server.log");
    assert_eq!([&lowered["cause"], &lowered["explained"]], [&Value::Null, &json!(true)]);

    // The cluster has never had this level.
    let other = story.audit_text("back", &story.read("server.log").replace("level 27", "level 28"));
    assert_eq!([&other["cause"], &other["explained"]], [&Value::Null, &json!(false)]);
    assert_eq!(other["related"][0]["code"], "broker-down");
}

#[test]
fn a_level_that_was_raised_further_is_still_rejected() {
    let story = Story::reported("rolled-back-broker");
    let log = story.read("server.log").replace("level 27", "level 25");
    let answer = story.audit_text("back", &log);
    assert_eq!(lead(&answer), json!(["unsupported-level", "unsupported-feature"]));
    assert!(answer["cause"]["fixes"].to_string().contains("Kafka 4.1 "), "{answer}");
}

#[test]
fn a_broker_that_is_up_with_the_level_needs_no_other_release() {
    let story = Story::reported("rolled-back-broker");
    let local = story.read("server.log").replace("id=3", "id=2");
    let log = local.replace("] ERROR", "Z] ERROR");
    let answer = story.audit_text("back", &log);
    assert_eq!([&answer["cause"], &answer["explained"]], [&Value::Null, &json!(true)]);

    // Broker 2 may have been rolled back after this copy was made.
    let later = story.audit_text("back", &log.replace("[2027-", "[2028-"));
    assert_eq!(later["cause"]["code"], "unsupported-feature");

    // That is also possible if the time zone of the log is unknown.
    assert_eq!(story.audit_text("back", &local)["cause"]["code"], "unsupported-feature");
}

#[test]
fn an_error_that_a_node_survived_does_not_lead_in_a_rolled_log() {
    let rolled = "\
        [2027-01-02 22:25:00,000] ERROR Unexpected error handling a request\n\
        java.lang.IllegalStateException: survived\n\
        [2027-01-02 22:28:32,899] ERROR Error while renaming dir for scratch-0 in log dir /mnt/data\n\
        java.nio.file.AccessDeniedException: /mnt/data/scratch-0 -> /mnt/data/scratch-0.f30c-delete\n\
        [2027-01-02 22:28:33,194] ERROR Shutdown broker because all log dirs in /mnt/data have failed";
    let answer = Story::reported("rename-refused").audit_text("near-miss", rolled);
    assert_eq!(lead(&answer), json!(["rename-refused", null]));
}

#[cfg(unix)]
#[test]
fn a_note_does_not_hide_a_wrong_owner() {
    use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};

    let story = Story::reported("rename-refused");
    let data = story.dir.join("loop/data");
    fs::set_permissions(&data, fs::Permissions::from_mode(0o755)).unwrap();
    let id = fs::metadata(&data).unwrap().uid() + 1;

    let log = format!("uid={id}(kafka) gid={id}(kafka)\n{}", story.read("server.log"));
    assert_eq!(lead(&story.audit_text("loop", &log)), json!(["rename-refused", "wrong-owner"]));
}

#[test]
fn a_segment_is_not_taken_for_a_partition_directory() {
    let segment = "/data/user-deleted-0/00000000000000000000.log";
    let text = format!("java.nio.file.AccessDeniedException: {segment} -> {segment}.deleted");
    assert_eq!(run_json(&["explain", &text])["failures"][0]["known"]["code"], "permission-denied");
}

#[test]
fn a_default_that_is_unknown_needs_server_properties() {
    let story = Story::reported("connect-topics");
    fs::remove_file(story.dir.join("node/server.properties")).unwrap();
    let page = story.page("node", "connect.txt", &[]);
    assert!(page.contains("Add the server.properties of node 1"), "{page}");
}

#[test]
fn a_path_is_looked_up_among_the_notes() {
    let story = Story::reported("rename-refused");
    let log = story.read("server.log");
    assert_eq!(
        lead(&story.audit("loop", "server.log")),
        json!(["rename-refused", "orphan-directory"])
    );
    assert_eq!(story.audit("near-miss", "server.log")["cause"], Value::Null);
    assert_eq!(story.audit_text("loop", &log.replace("scratch", "other"))["cause"], Value::Null);

    // The catalog does not list that note as a cause of this error.
    let answer =
        story.audit_text("loop", "java.io.IOException: /mnt/data/scratch-0: Stale file handle");
    assert_eq!(lead(&answer), json!(["io-error", null]));
    assert_eq!(answer["related"][0]["code"], "orphan-directory");
}

#[test]
fn a_topic_config_is_looked_up() {
    let story = Story::reported("connect-topics");
    assert_eq!(story.audit("node", "connect.txt")["answers"], json!(["confirmed"]));
    assert_eq!(story.audit("near-miss", "connect.txt")["answers"], json!(["not-found"]));

    let log = story.read("connect.txt");
    let answer = story.audit_text("node", &log.replace("connect-cluster", "other"));
    assert_eq!(
        [&answer["answers"][0], &answer["explained"]],
        [&json!("not-checked"), &json!(false)]
    );

    // The config may have been changed again after this copy was made.
    let later = format!("[2028-01-01 00:00:00,000] ERROR Uncaught exception\n{log}");
    assert_eq!(story.audit_text("near-miss", &later)["explained"], false);
}

#[test]
fn an_acl_that_never_matches_ends_no_denial() {
    let story = Story::reported("acl-with-hostname");
    for (files, log) in [("denied", "client.txt"), ("later", "before.txt"), ("later", "after.txt")]
    {
        let answer = story.audit(files, log);
        assert_eq!(answer["incidents"][0]["condition"], "denied", "{log}");
        assert_eq!(answer["incidents"][0]["until"], Value::Null, "{log}");
        assert_eq!(answer["cause"]["code"], "unmatched-acl-host", "{log}");
    }

    // The first ACLs were added at 12:42:09, and those with an address at 12:42:13.
    let answer = story.audit("near-miss", "client.txt");
    assert_eq!(answer["incidents"][0]["until"]["time"].as_str().unwrap()[11..19], *"12:42:13");
    assert_eq!(answer["cause"], Value::Null);
}

#[test]
fn a_node_that_is_killed_early_is_not_told_to_check_its_address() {
    let story = Story::reported("killed-early");
    let answer = story.audit("loop", "server.log");
    assert_eq!(lead(&answer), json!(["duplicate-registration", "failed-starts"]));
    assert!(!answer["cause"]["fixes"].to_string().contains("controller.quorum.voters"));
    assert_eq!(story.audit("near-miss", "server.log")["cause"], Value::Null);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_server_log_is_read_or_named_as_not_read() {
    let story = Story::reported("port-in-use");
    let paths = ["cluster", "logs", "logs/kafka-1.log", "logs/kafka-2.log", "logs/kafka-3.log"];
    let paths = paths.map(|path| story.dir.join(path));
    let [cluster, folder, one, two, three] = paths.each_ref().map(|path| arg(path));
    let unread = |answer: &Value| {
        let entries = items(&answer["clusters"][0]["notSeen"]).iter().map(Value::to_string);
        entries.filter(|entry| entry.contains("--server-log")).collect::<String>()
    };

    // This is what the shell makes of a wildcard.
    let all = run_json(&["audit", cluster, "--server-log", one, two, three]);
    assert_eq!(all["serverLog"]["failures"][0]["known"]["code"], "port-in-use");
    assert_eq!(unread(&all), "");

    let first = run_json(&["audit", cluster, folder, "--server-log", one]);
    assert!(unread(&first).contains("kafka-2.log and 1 other log"), "{first}");

    fs::rename(two, paths[1].join("server.log.2027-01-04-11")).unwrap();
    let rotated = run_json(&["audit", cluster, folder, "--server-log", one, three]);
    assert!(unread(&rotated).contains("server.log.2027-01-04-11"), "{rotated}");

    fs::rename(paths[1].join("server.log.2027-01-04-11"), paths[1].join("pod-2")).unwrap();
    let renamed = run_json(&["audit", cluster, folder, "--server-log", one, three]);
    assert!(unread(&renamed).contains("pod-2"), "{renamed}");
}

#[test]
fn the_shell_reads_all_logs_after_the_option() {
    let story = Story::reported("port-in-use");
    let line = "audit --server-log logs/kafka-1.log logs/kafka-3.log";
    let mut shell = command();
    shell.current_dir(&story.dir).args(["shell", "cluster"]).args(line.split(' '));
    let out = String::from_utf8(shell.output().unwrap().stdout).unwrap();
    assert!(out.contains("Address already in use"), "{out}");
}

#[test]
fn a_text_file_before_the_option_is_not_taken_for_a_log() {
    let story = Story::reported("port-in-use");
    let [dump, log] = ["dump.txt", "logs/kafka-1.log"].map(|path| story.dir.join(path));
    fs::write(&dump, "Dumping 00000000000000000000.log\n").unwrap();

    let ran = kraftlens(["audit", arg(&dump), "--server-log", arg(&log)]);
    assert_eq!(ran.status, 2, "{}", ran.out);
    assert!(ran.err.contains("dump.txt"), "{}", ran.err);
}

#[test]
fn a_path_that_is_taken_for_a_log_does_not_leave_the_current_directory() {
    let story = Story::reported("port-in-use");
    fs::write(story.dir.join("dump.txt"), "Dumping 00000000000000000000.log\n").unwrap();
    let audit = |args: &str| {
        command().current_dir(&story.dir).arg("audit").args(args.split(' ')).output().unwrap()
    };

    let ran = audit("--server-log logs/kafka-1.log dump.txt");
    assert_eq!(ran.status.code(), Some(2));
    assert!(ran.stdout.is_empty());
    assert!(String::from_utf8(ran.stderr).unwrap().contains("dump.txt"));

    for args in ["--server-log logs/kafka-1.log", "--server-log logs/kafka-1.log dump.txt ."] {
        assert!(!audit(args).stdout.is_empty(), "{args}");
    }
}

#[test]
fn an_empty_log_is_skipped_wherever_it_stands() {
    let story = Story::reported("port-in-use");
    let paths = ["cluster", "logs/kafka-3.log", "controller.log", "state-change.log", "n4.tar.gz"];
    let paths = paths.map(|path| story.dir.join(path));
    let [cluster, log, empty, other_empty, archive] = paths.each_ref().map(|path| arg(path));
    for path in [empty, other_empty, archive] {
        fs::write(path, "").unwrap();
    }
    let audit = |logs: &[&str]| {
        kraftlens([&["audit", "-o", "json", cluster, "--server-log"], logs].concat())
    };

    for logs in [&[empty, log][..], &[log, empty], &[log, "--server-log", empty]] {
        let ran = audit(logs);
        assert_eq!(ran.status, 1, "{logs:?}: {}", ran.err);
        assert!(ran.err.starts_with("note:") && ran.err.contains(empty), "{}", ran.err);
        let answer: Value = serde_json::from_str(&ran.out).unwrap();
        assert_eq!(answer["serverLog"]["failures"][0]["known"]["code"], "port-in-use");
    }

    // An empty archive may have been a node.
    for logs in [&[empty][..], &[empty, other_empty], &[log, archive]] {
        assert_eq!(audit(logs).status, 2, "{logs:?}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_named_text_file_is_read_as_a_log_whatever_it_is_called() {
    let story = Story::reported("port-in-use");
    let [cluster, first] = ["cluster", "logs/kafka-1.log"].map(|path| story.dir.join(path));
    let audit_with = |name: &str, content: &[u8]| {
        let second = story.dir.join(name);
        fs::write(&second, content).unwrap();
        kraftlens(["audit", arg(&cluster), "--server-log", arg(&first), arg(&second)])
    };

    let log = story.read("logs/kafka-3.log");
    let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
    gzip.write_all(log.as_bytes()).unwrap();
    let gzipped = gzip.finish().unwrap();
    let other_pattern = log.replace(" (kafka.", " (");
    for (name, content) in [
        ("kafka-3", log.as_bytes()),
        ("kafka-3.log.1", log.as_bytes()),
        ("kafka-3.log", other_pattern.as_bytes()),
        ("server.log.2027-01-04-11.gz", &gzipped),
    ] {
        let ran = audit_with(name, content);
        assert!(ran.out.contains("Address already in use"), "{name}: {}", ran.out);
        assert!(!ran.out.contains("--server-log"), "{name}: {}", ran.out);
        assert!(!ran.err.contains("ignored"), "{name}: {}", ran.err);
    }

    // Without a byte order mark, nothing says how it is encoded.
    let utf16: Vec<u8> = log.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let ran = audit_with("kafka-3.log", &utf16);
    assert!(!ran.out.contains("[server-properties]"), "{}", ran.out);
    assert!(ran.err.contains("kafka-3.log"), "{}", ran.err);

    // A node's own files are not logs, whatever their comments say.
    let comment = "# java.net.BindException: Address already in use";
    for (name, settings) in [
        ("kafka-1.conf", "node.id=1\nprocess.roles=broker\nnum.io.threads=4\nlog.dirs=/data"),
        ("meta.properties", "version=1\nnode.id=9\ncluster.id=q1Sh-9_ISia_zwGINzRvyQ"),
    ] {
        let ran = audit_with(name, format!("{comment}\n{settings}\n").as_bytes());
        assert!(!ran.out.is_empty() && !ran.out.contains("BindException"), "{name}: {}", ran.out);
    }
}

#[test]
fn a_cause_is_not_ruled_out_where_only_the_metadata_was_passed() {
    let story = Story::reported("only-metadata");
    for name in ["lost-found", "checkpoint"] {
        let log = format!("{name}/server.log");
        assert_eq!(story.audit(name, &log)["answers"], json!(["not-checked"]), "{name}");
        let page = story.page(name, &log, &[]);
        assert!(page.contains("complete log directories of node 3"), "{page}");

        // The process has exited, which the metadata does not show.
        let answer = only_cluster(&["audit", arg(&story.dir.join(name))]);
        let fixes = items(&answer["problems"][0]["fixes"]);
        assert_eq!(fixes[0]["kind"], "inspect", "{name}");
        assert!(fixes.iter().all(|fix| fix["kind"] != "wait"), "{answer}");
    }

    let log = story.read("lost-found/server.log").replace("id=3", "id=1");
    let entry = last_entry_with(&log, "Encountered fatal fault");
    let whole = Story::reported("new-cluster-id").audit_text("restored", &entry);
    assert_eq!(whole["answers"], json!(["not-found"]));
}

#[test]
fn a_cluster_id_is_looked_up_in_meta_properties() {
    const STORED: &str = "2RFLrXnVR1qLqpEx8R-xNw";
    let story = Story::reported("new-cluster-id");
    let answer = story.audit("restored", "server.log");
    assert_eq!([&answer["answers"][1], &answer["explained"]], [&json!("confirmed"), &json!(true)]);
    assert!(answer["headline"].to_string().contains(STORED), "{answer}");

    let other = story.read("server.log").replace(STORED, "q1Sh-9_ISia_zwGINzRvyQ");
    assert_eq!(story.audit_text("restored", &other)["explained"], false);

    // The expected ID may be that of a log directory that was not passed.
    fs::remove_file(story.dir.join("restored/kafka-1/server.properties")).unwrap();
    assert_eq!(story.audit("restored", "server.log")["explained"], false);
}

#[test]
fn the_cluster_id_on_disk_is_not_recommended_while_voters_are_missing() {
    let story = Story::reported("only-metadata");
    let cluster = only_cluster(&["audit", arg(&story.dir.join("lost-found"))]);
    let stored = cluster["id"].as_str().unwrap();
    let log = Story::reported("new-cluster-id").read("server.log");

    let answer = story.audit_text("lost-found", &log.replace("2RFLrXnVR1qLqpEx8R-xNw", stored));
    assert_eq!(answer["answers"], json!(["not-checked", "not-checked", "not-checked"]));
    let page = story.page("lost-found", "edited.log", &[]);
    assert!(page.contains("Add the log directories of nodes 1 and 2, and"), "{page}");
}

#[test]
fn cluster_ids_are_compared_without_the_partition_data() {
    let story = Story::reported("new-cluster-id");
    for partition in ["orders-0", "orders-1"] {
        fs::remove_dir_all(story.dir.join("restored/kafka-1/data").join(partition)).unwrap();
    }

    let answer = story.audit("restored", "server.log");
    assert_eq!(answer["answers"], json!(["not-found", "confirmed", "not-found"]));
}

#[test]
fn a_known_error_leads_with_its_meaning() {
    let story = Story::reported("new-cluster-id");
    let prefix = "org.apache.kafka.common.errors";
    for (text, is_unknown) in [
        (format!("{prefix}.InvalidTopicException: Topic name is invalid: '.'"), false),
        ("java.net.BindException: Address already in use".to_owned(), true),
    ] {
        let answer = story.audit_text("restored", &text);
        let headline = answer["headline"].as_str().unwrap();
        let meaning = answer["failures"][0]["known"]["meaning"].as_str().unwrap();
        assert!(headline.starts_with(meaning), "{headline}");
        assert_eq!(headline.contains("unknown"), is_unknown, "{headline}");
        assert_eq!(answer["explained"], false);
    }
}

#[test]
fn errors_of_tools_and_clients_are_told_apart() {
    let missing = |name| format!("Topic 'Optional[{name}]' does not exist as expected");
    let timeout = "org.apache.kafka.common.errors.TimeoutException: Timeout expired after 12000ms \
         while awaiting InitProducerId. InitTransactions timed out";
    for (text, code) in [
        (missing("__cluster_metadata"), "metadata-log-as-topic"),
        (missing("refunds"), "no-such-topic"),
        (timeout.to_owned(), "no-producer-id"),
    ] {
        assert_eq!(run_json(&["explain", &text])["failures"][0]["known"]["code"], code);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn an_unknown_cause_hides_what_was_not_found_and_asks_only_for_missing_files() {
    let story = Story::recorded("lone-voter");
    let log = story.read("node-1.log").replace("could not be established", "was closed");
    // Errors that begin with the last record would show that the quorum has stopped.
    fs::write(story.dir.join("fatal.log"), log.replace("[2027-01-03 15:0", "[2027-01-03 15:1"))
        .unwrap();
    let page = story.page("cluster", "fatal.log", &[]);
    assert!(!page.contains("cluster-id-mismatch") && !page.contains("audit again"), "{page}");
    assert!(story.page("cluster", "fatal.log", &["-v"]).contains("cluster-id-mismatch"));

    let alone = story.page("cluster/node-1", "fatal.log", &[]);
    assert!(alone.contains("the log directories of nodes 2 and 3, and audit again"), "{alone}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn answers_read_well() {
    let mut all = String::new();
    for (story, files, log) in [
        (Story::recorded("failed-disk"), "cluster", "node-1.log"),
        (Story::recorded("lone-voter"), "cluster", "node-1.log"),
        (Story::reported("rolled-back-broker"), "back", "server.log"),
        (Story::reported("rolled-back-broker"), "near-miss", "server.log"),
        (Story::reported("rename-refused"), "loop", "server.log"),
        (Story::reported("connect-topics"), "node", "connect.txt"),
        (Story::reported("connect-topics"), "near-miss", "connect.txt"),
        (Story::reported("acl-with-hostname"), "denied", "client.txt"),
        (Story::reported("acl-with-hostname"), "near-miss", "client.txt"),
    ] {
        let page = story.page(files, log, &[]);
        // The rest is the audit's own answer.
        let ends = ["\nFound ", "\nNot checked"].map(|text| page.find(text).unwrap_or(page.len()));
        writeln!(all, "=== {log} on {files}\n{}", &page[..ends[0].min(ends[1])]).unwrap();
    }
    insta::assert_snapshot!(all);
}

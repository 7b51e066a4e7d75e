//! Missing evidence is no good evidence: neither for `start.verdict`, nor for the exit status.
//!
//! tests/data/chaos/README.md says what Kafka did with each cluster of `misleading.tar.zst`.

use super::{arg, codes, items, kraftlens, only_cluster, problems, run_json, start_order, steps};
use crate::recover::Drill;
use crate::support::{case, copy_dir, project, samples, unpack, walk};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const METADATA: &str = "__cluster_metadata-0";

fn misleading(name: &str) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(&project().join("tests/data/chaos/misleading.tar.zst"), name, temp.path());
    (temp, dir)
}

fn copy_of(dir: &Path) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let copy = temp.path().join("copy");
    copy_dir(dir, &copy);
    (temp, copy)
}

fn audit(dir: &Path) -> Value {
    only_cluster(&["audit", arg(dir)])
}

/// The verdict and its reason.
fn verdict(cluster: &Value) -> (&str, &str) {
    let start = &cluster["start"];
    (start["verdict"].as_str().unwrap(), start["reason"].as_str().unwrap_or_default())
}

fn status(args: &[&str]) -> i32 {
    kraftlens(args).status
}

fn flip_bit(file: &Path, position: usize) {
    let mut bytes = fs::read(file).unwrap();
    bytes[position] ^= 0x20;
    fs::write(file, bytes).unwrap();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn part_of_a_cluster_is_not_safe_and_has_no_problem() {
    let (_temp, dir) = misleading("two-pods-formatted");
    assert_eq!(verdict(&audit(&dir)).0, "do-not-start");
    for name in ["node-1", "node-2", "node-3"] {
        let node = dir.join(name);
        let cluster = only_cluster(&["verify", arg(&node)]);
        assert_eq!(verdict(&cluster), ("unknown", "absent-voters"), "{name}");
        assert_eq!(cluster["plan"]["safety"], "unknown", "{name}");
        assert_eq!(status(&["verify", arg(&node)]), 0, "{name}");
    }

    let (_temp, dir) = misleading("controllers-restored");
    assert_eq!(verdict(&audit(&dir)).0, "do-not-start");
    let [one, two, three] = [1, 2, 3].map(|id| dir.join(format!("controller-{id}")));
    let controllers = ["audit", arg(&one), arg(&two), arg(&three)];
    let cluster = only_cluster(&controllers);
    assert_eq!(verdict(&cluster), ("unknown", "absent-partition-data"));
    assert_eq!(cluster["plan"]["missingInput"], "partition-data");
    assert_eq!(status(&controllers), 0);

    let page = kraftlens(["verify", arg(&one), arg(&two), arg(&three)]);
    assert!(page.out.contains("To prove it safe, also pass"), "{}", page.out);
    assert!(!page.out.contains("whether a start is safe"), "{}", page.out);
    assert_eq!(gate(&[arg(&one), arg(&two), arg(&three)]), 2);
    assert_eq!(gate(&[arg(&dir)]), 1);
}

fn gate(args: &[&str]) -> i32 {
    status(&[&["verify", "--require-safe-start"], args].concat())
}

#[test]
fn verify_says_whether_a_start_is_safe_unless_the_files_are_loose() {
    let drill = Drill::startable();
    let node = drill.root().join("controller-1");
    let segment = node.join("data").join(METADATA).join("00000000000000000000.log");
    let verdict_line = |path: &Path| {
        let page = kraftlens(["verify", arg(path)]);
        assert_eq!(page.status, 0, "{}", page.err);
        page.out.lines().find(|line| line.contains(" start")).map(str::to_owned)
    };

    insta::assert_snapshot!(verdict_line(drill.root()).unwrap(), @"A start is safe: Kafka would keep every message, except those past their retention and those that were still being replicated when a broker stopped.");
    insta::assert_snapshot!(verdict_line(&node).unwrap(), @"These files show nothing against a start. To prove it safe, also pass the log directories of nodes 2, 3, 4, 5 and 6.");
    assert_eq!(verdict_line(&segment), None);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn gate_passes_only_one_whole_and_readable_cluster() {
    let drill = Drill::startable();
    let whole = arg(drill.root());
    let temp = tempfile::tempdir().unwrap();
    let broken_archive = temp.path().join("node.tar.gz");
    fs::write(&broken_archive, [0x1f, 0x8b, 8, 0]).unwrap();
    let other_cluster = case("quorum/two-clusters-joined/apart/kafka-0");
    let node = drill.root().join("controller-1");

    assert_eq!(gate(&[whole]), 0);
    assert_eq!(gate(&[arg(&other_cluster)]), 0);
    for doubtful in [
        &[arg(&node)][..],
        &[whole, arg(&other_cluster)],
        &[whole, arg(&broken_archive)],
        &[arg(&other_cluster.join("server.properties"))],
    ] {
        assert_eq!(gate(doubtful), 2, "{doubtful:?}");
        assert_eq!(gate(&[doubtful, &["--fail-on", "never"]].concat()), 2, "{doubtful:?}");
    }
}

#[test]
fn no_option_waives_the_gate() {
    let joined = case("quorum/two-clusters-joined/joined");
    assert_eq!(gate(&[arg(&joined), "--fail-on", "never"]), 1);

    let (temp, node) = copy_of(&case("quorum/two-clusters-joined/apart/kafka-0"));
    let file = node.join("server.properties");
    fs::write(&file, fs::read_to_string(&file).unwrap() + "num.io.threads=many\n").unwrap();
    let baseline = temp.path().join("baseline.json");
    assert_eq!(status(&["verify", arg(&node), "--write-baseline", arg(&baseline)]), 1);
    assert_eq!(status(&["verify", arg(&node), "--baseline", arg(&baseline)]), 0);
    assert_eq!(gate(&[arg(&node), "--baseline", arg(&baseline)]), 1);
}

#[test]
fn whole_cluster_is_safe_until_any_node_is_left_out() {
    let whole = Drill::startable();
    let cluster = audit(whole.root());
    assert_eq!(verdict(&cluster), ("safe", ""));
    assert_eq!(cluster["plan"]["safety"], "safe");

    for (node, reason) in [("controller-2", "absent-voters"), ("broker-5", "absent-partition-data")]
    {
        let drill = Drill::startable();
        drill.remove(node);
        assert_eq!(verdict(&audit(drill.root())), ("unknown", reason));
    }
}

#[test]
fn nothing_is_safe_that_verify_objects_to() {
    for name in ["cloned-disk", "all-brokers-formatted", "all-replicas-emptied"] {
        let (_temp, dir) = misleading(name);
        assert_eq!(verdict(&audit(&dir)).0, "unknown", "{name}");
    }
}

#[test]
fn reason_not_to_start_is_an_error() {
    for (name, code) in
        [("voter-without-log", "empty-voter"), ("last-leader-forgot", "forgotten-election")]
    {
        let (_temp, dir) = misleading(name);
        let cluster = audit(&dir);
        assert_eq!(verdict(&cluster), ("unknown", "problems"), "{name}");
        assert_eq!(cluster["plan"]["safety"], "safe", "{name}");
        assert_eq!(start_order(&cluster), [vec![1, 3], vec![2]], "{name}");

        let mut errors = problems(&cluster);
        errors.retain(|problem| problem["severity"] == "error");
        assert_eq!(errors.len(), 1, "{name}");
        assert_eq!(errors[0]["code"], code);
        assert_eq!(status(&["verify", arg(&dir), "--fail-on", "error"]), 1, "{name}");
    }
}

#[test]
fn dangling_link_is_an_absent_log_directory() {
    let (_temp, dir) = misleading("dangling-link");
    let with_link = audit(&dir);
    assert_eq!(codes(&with_link)[0], "absent-directory");

    fs::remove_file(dir.join("broker-4/data")).unwrap();
    let without = audit(&dir);
    assert_eq!(codes(&with_link), codes(&without));
    assert_eq!(verdict(&with_link), verdict(&without));
}

#[test]
fn what_a_copy_may_have_left_out_is_unknown_and_no_problem() {
    for name in ["absent", "only-metadata-copied"] {
        let (_temp, dir) = misleading(name);
        assert_eq!(verdict(&audit(&dir)), ("unknown", "absent-partition-data"), "{name}");
        assert_eq!(status(&["audit", arg(&dir)]), 0, "{name}");
    }
}

#[test]
fn disk_without_any_file_of_kafka_is_unformatted() {
    let (_temp, dir) = misleading("second-disk-unformatted");
    let [first, second] = ["disk1", "disk2"].map(|name| dir.join(name));
    fs::write(second.join("README.txt"), "mounted on Monday").unwrap();
    assert_eq!(codes(&audit(&dir)), ["no-identity"]);
    assert_eq!(codes(&only_cluster(&["audit", arg(&first), arg(&second)])), ["no-identity"]);

    // A disk that was not copied may be fine.
    fs::remove_dir_all(second).unwrap();
    assert_eq!(status(&["audit", arg(&dir)]), 0);
}

#[test]
fn voter_without_a_directory_gets_its_identity_before_it_starts() {
    let (_temp, dir) = misleading("absent-voter-directory");
    let cluster = audit(&dir);
    let [edit] = steps(&cluster, "edit")[..] else { panic!("{}", cluster["plan"]) };
    assert_eq!(edit["action"]["edit"]["path"], arg(&dir.join("node-2/data/meta.properties")));
    assert!(items(&edit["action"]["edit"]["lines"]).contains(&"node.id=2".into()));
    assert_eq!(start_order(&cluster), [vec![1, 3], vec![2]]);
}

#[test]
fn emptied_replicas_lack_messages_and_not_a_topic_id() {
    let (_temp, dir) = misleading("all-replicas-emptied");
    let cluster = audit(&dir);
    assert_eq!(codes(&cluster), ["missing-replica"]);
    assert_eq!(
        cluster["start"]["loss"]["messages"][0]["gone"],
        serde_json::json!([{"firstOffset": 0, "lastOffset": 103}])
    );
}

#[test]
fn cluster_without_log_files_is_copied_again_and_not_recovered() {
    let drill = Drill::startable();
    for file in walk(drill.root()) {
        if file.extension().is_some_and(|extension| extension == "log") {
            fs::remove_file(file).unwrap();
        }
    }
    let cluster = audit(drill.root());
    assert_eq!(codes(&cluster)[0], "no-segments");
    assert_eq!(verdict(&cluster), ("unknown", "no-segments"));
    assert!(steps(&cluster, "recover").is_empty() && steps(&cluster, "start").is_empty());
}

#[test]
fn strays_of_one_node_get_no_repair_that_counts_only_its_disks() {
    let node = case("disks/strays-of-one-node/one-node/n1");
    let cluster = audit(&node);
    assert_eq!(codes(&cluster), ["stray-directory"]);
    assert!(!cluster["plan"].to_string().contains("--keep-topic"), "{}", cluster["plan"]);

    let all = audit(&case("disks/strays-of-one-node/all-nodes"));
    assert!(all.to_string().contains("--keep-topic"), "{}", all["plan"]);
}

#[test]
fn undelete_warns_only_if_the_newest_replicas_are_gone() {
    let losses = |dir: &Path, topic: &str| -> Vec<String> {
        let answer = run_json(&["recover", arg(dir), "--undelete", topic]);
        let lost = items(&answer["notes"]).iter().filter(|note| note["section"] == "lost");
        lost.map(|note| note["code"].as_str().unwrap().to_owned()).collect()
    };
    let (_temp, dir) = misleading("undelete-from-stale-replica");
    assert_eq!(losses(&dir, "invoices"), ["last-replica", "group-offsets"]);
    assert_eq!(losses(Drill::new("topic-deleted").root(), "orders"), ["group-offsets"]);
}

#[test]
fn check_of_a_damaged_state_does_not_pass() {
    let (temp, node) = copy_of(&samples().join("kafka-3.9.2-static/broker-1"));
    let nightly = ["audit", arg(&node), "--fail-on", "error"];
    assert_eq!(status(&nightly), 1);

    // The error of the cluster is in the records that the damage hides.
    let segment = node.join("d1").join(METADATA).join("00000000000000000000.log");
    flip_bit(&segment, 16918);
    assert_eq!(status(&nightly), 1);

    let without_damage = ["audit", arg(&node), "--ignore", "crc-mismatch", "--quiet"];
    let output = kraftlens(without_damage);
    assert_eq!(output.status, 2);
    assert!(output.err.contains("missing or damaged"), "{}", output.err);
    assert_ne!(status(&[&without_damage[..], &["--include-damaged"]].concat()), 2);

    let baseline = temp.path().join("baseline");
    kraftlens(["audit", arg(&node), "--write-baseline", arg(&baseline)]);
    // Accepting the damage does not make the rules run.
    assert_eq!(status(&[&nightly[..], &["--baseline", arg(&baseline)]].concat()), 2);
    assert_eq!(status(&["audit", arg(&node), "--fail-on", "never"]), 0);
    assert_eq!(status(&["info", arg(&node)]), 0);
}

#[test]
fn segment_without_its_snapshot_passes_only_verify() {
    let segment = samples().join("demo/controller-3001").join(METADATA);
    let segment = segment.join("00000000000000482185.log");
    let check = ["audit", arg(&segment), "--only", "single-rack"];
    assert_eq!(status(&check), 2);
    assert_eq!(status(&[&check[..], &["--include-damaged"]].concat()), 2);
    assert_eq!(status(&["verify", arg(&segment)]), 0);
    assert_ne!(status(&["info", arg(&segment), "--fail-on", "error"]), 0);
}

#[test]
fn emptied_segment_is_not_taken_for_one_that_was_left_out() {
    let (_temp, node) = copy_of(&samples().join("broken/node-1/data"));
    let [first, second, third] =
        [0, 112, 226].map(|base| node.join(METADATA).join(format!("{base:020}.log")));
    assert_eq!(status(&["verify", arg(&first), arg(&third)]), 0);

    fs::write(&second, "").unwrap();
    assert_eq!(status(&["verify", arg(&first), arg(&second), arg(&third)]), 1);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn state_before_a_shutdown_is_not_guessed_in_silence() {
    let (_temp, node) = copy_of(&samples().join("kafka-4.3.1-dynamic/controller-3001"));
    let check = ["audit", arg(&node), "--only", "single-rack"];
    assert_ne!(status(&["whatif", arg(&node)]), 2);
    assert_ne!(status(&check), 2);

    let mut snapshots = walk(&node.join(METADATA));
    snapshots.retain(|file| file.extension().is_some_and(|extension| extension == "checkpoint"));
    flip_bit(snapshots.iter().min().unwrap(), 5000);
    assert_eq!(status(&["whatif", arg(&node)]), 2);
    assert_eq!(status(&check), 2);
}

#[test]
fn bundle_of_damage_fails_only_if_strict() {
    let temp = tempfile::tempdir().unwrap();
    let out = temp.path().join("bundle.tar.gz");
    for (sample, strict_status) in [("broken", 2), ("kafka-4.4.0-dynamic/controller-3001", 0)] {
        let dir = samples().join(sample);
        let pack = ["bundle", arg(&dir), "--force", "--quiet", "--out", arg(&out)];
        let output = kraftlens(pack);
        assert_eq!(output.status, 0, "{sample}");
        assert_eq!(output.err.contains("[crc-mismatch]"), sample == "broken", "{}", output.err);
        assert_eq!(status(&[&pack[..], &["--strict"]].concat()), strict_status, "{sample}");
    }
}

#[test]
fn every_check_judges_a_lone_server_properties() {
    let temp = tempfile::tempdir().unwrap();
    let file = temp.path().join("server.properties");
    fs::write(&file, "process.roles=brokr\nnode.id=1\nlog.dirs=/var/lib/kafka\n").unwrap();

    let of_audit = kraftlens(["audit", arg(&file)]);
    for command in ["audit", "verify", "info"] {
        let output = kraftlens([command, arg(&file), "--fail-on", "error"]);
        assert_eq!(output.status, 1, "{command}");
        assert_eq!(output.out, of_audit.out, "{command}");
    }
}

#[test]
fn start_is_not_safe_if_log_dirs_may_point_elsewhere() {
    let drill = Drill::startable();
    let elsewhere = tempfile::tempdir().unwrap();
    let empty = elsewhere.path().join("data");
    fs::create_dir(&empty).unwrap();
    let set_log_dirs = |dir: &Path| {
        drill.edit("broker-4/server.properties", |text| format!("{text}\nlog.dirs={}\n", arg(dir)));
    };
    let start = |path: &Path| only_cluster(&["verify", arg(path)])["start"].clone();
    assert_eq!(start(drill.root())["verdict"], "safe");

    set_log_dirs(&empty);
    assert_eq!(start(drill.root())["reason"], "log-dirs");

    set_log_dirs(&drill.path("broker-4/dta"));
    let bundle = elsewhere.path().join("cluster.tar.gz");
    kraftlens(["bundle", arg(drill.root()), "--out", arg(&bundle)]);
    assert_eq!(start(&bundle)["verdict"], "unknown");
}

/// Its index remains, and so does a snapshot from the middle of it.
#[test]
fn table_warns_if_the_newest_segment_is_missing() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let node = unpack(&archive, "busy/offline/controller-1", temp.path());
    let list = ["list", arg(&node), "brokers", "--strict"];
    assert_eq!(status(&list), 0);

    let segment = node.join("data/__cluster_metadata-0/00000000000000000197.log");
    fs::write(segment.with_extension("index"), "").unwrap();
    fs::remove_file(segment).unwrap();
    assert_eq!(status(&list), 2);
}

//! Several copies of the log under one path: which one is read, how they compare, and the resulting
//! plan.

use crate::cli::{
    arg, codes, items, kraftlens, only_cluster, problems, run_json, start_order, steps,
};
use crate::support::{case, copy_dir, samples};
use serde_json::{Value, json};
use std::path::Path;

/// Creates a log directory with a copy of the metadata log in `from` and its own meta.properties.
fn node(from: &Path, to: &Path, node: i32, directory: &str) {
    copy_dir(&from.join("__cluster_metadata-0"), &to.join("__cluster_metadata-0"));
    let text = format!(
        "version=1\nnode.id={node}\ncluster.id=XuKV9HAAQNGKQ3zEPwcnPw\ndirectory.id={directory}\n"
    );
    std::fs::write(to.join("meta.properties"), text).unwrap();
}

/// In the 4.4.0 dynamic sample, node 3001 has the newest log.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn single_state_commands_read_newest_copy() {
    let all = samples().join("kafka-4.4.0-dynamic");
    let newest = all.join("controller-3001/__cluster_metadata-0");
    for (command, more) in [
        ("list topics", ""),
        ("ls", "/image/topics"),
        ("records", "-o jsonl"),
        ("history", "topic:orders"),
        ("list brokers", "--at 100"),
        ("find", "/image/cluster"),
    ] {
        let run = |path: &Path| {
            let more = more.split_whitespace();
            kraftlens(command.split(' ').chain([arg(path)]).chain(more))
        };
        let from_all = run(&all);
        let from_newest = run(&newest);
        assert_eq!(
            (from_all.status, &from_all.out),
            (from_newest.status, &from_newest.out),
            "{command}: {}",
            from_all.err
        );
        // Only positions in files differ between intact copies.
        assert_eq!(
            from_all.err.contains(arg(&newest)),
            command == "records",
            "{command}: {}",
            from_all.err
        );
    }
    for args in [
        &["whatif"][..],
        &["preflight", "4.4"],
        &["growth"],
        &["info", "--at", "100"],
        &["diff", "--from", "100"],
    ] {
        let ran = kraftlens([&[args[0], arg(&all), "-o", "json"], &args[1..]].concat());
        assert!(ran.status < 2 && ran.out.contains("controller-3001"), "{args:?}: {}", ran.out);
    }
}

/// First two logs that diverged from a common history, then two different clusters.
#[test]
fn diverged_copies_are_listed_as_choices() {
    let split = tempfile::tempdir().unwrap();
    for name in ["controller-1", "controller-2"] {
        copy_dir(&case("copies/two-histories").join(name), &split.path().join(name));
    }
    let clusters = case("quorum/static-voters-dropped-from-config");
    for (path, choices) in [
        (split.path(), ["controller-1", "controller-2"]),
        (clusters.as_path(), ["controller-0", "dynamic-0"]),
    ] {
        for command in ["ls", "history", "whatif"] {
            let ran = kraftlens([command, arg(path)]);
            assert_eq!((ran.status, ran.out.as_str()), (2, ""), "{command}: {}", ran.err);
            for choice in choices {
                assert!(ran.err.contains(choice), "{command}: {}", ran.err);
            }
        }
    }
}

/// Each copy is intact, but together they show that records are at risk.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn diagnosis_uses_all_copies() {
    let path = case("quorum/empty-disk-beside-a-lagging-one");
    for command in ["info", "audit", "verify"] {
        let cluster = only_cluster(&[command, arg(&path)]);
        let [problem] = problems(&cluster)[..] else { panic!("{cluster}") };
        assert!(
            problem["code"] == "records-at-risk"
                && problem["firstOffset"] == 640
                && problem["lastOffset"] == 899
        );
        assert_eq!(start_order(&cluster), [vec![1, 2], vec![3]], "{command}");
        let failed = kraftlens([command, arg(&path), "--fail-on", "error"]);
        assert_eq!(failed.status, 1, "{command}: {}", failed.out);
        assert!(failed.out.contains("640-899"), "{command}: {}", failed.out);
    }
    // For comparison, a single copy from a cluster that was shut down cleanly passes the audit.
    let dir = tempfile::tempdir().unwrap();
    let healthy = case("brokers/cluster-stopped/three-nodes-stopped");
    copy_dir(&healthy, &dir.path().join("a"));
    assert_eq!(kraftlens(["audit", arg(dir.path())]).status, 0);
}

/// Twenty copies of a healthy cluster, followed by one of an unhealthy cluster.
#[test]
fn last_of_many_copies_is_checked() {
    let dir = tempfile::tempdir().unwrap();
    let healthy = case("brokers/cluster-stopped/one-node-stopped");
    for n in 10..30 {
        copy_dir(&healthy, &dir.path().join(format!("c{n}")));
    }
    copy_dir(&case("partitions/offline"), &dir.path().join("c30"));
    let ran = kraftlens(["info", arg(dir.path()), "--fail-on", "error"]);
    assert_eq!(ran.status, 1, "{}", ran.out);
    let first = ran.out.lines().next().unwrap();
    assert!(first.contains("2 clusters") && first.contains("c30"), "{first}");
    let answer = run_json(&["info", arg(dir.path())]);
    assert_eq!(
        items(&answer["clusters"])
            .iter()
            .map(|cluster| items(&cluster["copies"]).len())
            .sum::<usize>(),
        21
    );
}

#[test]
fn same_dir_under_two_names_counts_once() {
    use std::os::unix::fs::symlink;
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path();
    copy_dir(&case("brokers/cluster-stopped/one-node-stopped"), &path.join("kafka"));
    symlink(path.join("kafka"), path.join("current")).unwrap();
    symlink(path, path.join("kafka/loop")).unwrap();
    symlink(path, path.join("loop")).unwrap();
    let cluster = only_cluster(&["info", arg(path)]);
    let copies = items(&cluster["copies"]);
    assert_eq!(copies.len(), 1, "{copies:?}");
    assert!(copies[0]["path"].as_str().unwrap().ends_with("kafka/__cluster_metadata-0"));
    let one = path.join("kafka");
    let other = path.join("current");
    for twice in [[&one, &one], [&one, &other]] {
        let cluster = only_cluster(&["verify", arg(twice[0]), arg(twice[1])]);
        assert_eq!(items(&cluster["copies"]).len(), 1);
    }
}

#[test]
fn verify_names_copy_to_keep_unless_copies_diverge() {
    let advice = |path: &Path| {
        let text = kraftlens(["verify", arg(path)]).out;
        text.lines().find(|line| line.contains("keep only one")).map(str::to_owned)
    };
    let all = samples().join("kafka-4.4.0-dynamic");

    assert!(advice(&all).unwrap().contains("controller-3001"));
    assert_eq!(advice(&all.join("controller-3001")), None);
    assert_eq!(advice(&case("copies/two-histories")), None);
}

/// The advice must not depend on the order of the paths.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn path_order_does_not_change_answer() {
    for (parent, copies) in [
        ("copies/two-histories", ["controller-1", "controller-2"]),
        ("records/one-unknown-record", ["unknown-type", "unknown-tag"]),
        ("upgrades/level-too-old-for-kafka-4", ["level-6", "level-7"]),
        ("segments/leader-epochs-trimmed", ["entry-lost", "trimmed"]),
        ("copies/unrelated-with-one-cluster-id/one-quorum-torn", ["n1", "n2"]),
    ] {
        let [one, other] = copies.map(|copy| case(parent).join(copy));
        let forward = kraftlens(["verify", arg(&one), arg(&other)]);
        let backward = kraftlens(["verify", arg(&other), arg(&one)]);
        assert_eq!((forward.status, forward.out), (backward.status, backward.out), "{parent}");
    }
}

/// The directory IDs of the dynamic quorum's voters.
const DISKS: [&str; 3] =
    ["pwCWj9KqQ1CAoT9D8-Vljg", "GqcoogSoSzCcX2Da49Wxmw", "wS_S5kcDTxSOH_wJ8OE27Q"];

/// Only brokers are left. Voter 1 was a broker too, so no new node may take its place.
#[test]
fn lost_voters_are_restored_from_surviving_copy() {
    let from = case("quorum/static-or-dynamic/dynamic/data");
    let dir = tempfile::tempdir().unwrap();
    node(&from, &dir.path().join("a"), 21, "9pdhK8_9R9KrO5bCDxGHiQ");
    node(&from, &dir.path().join("b"), 22, "DtBkuyoGR9q7-5R7re3L_w");
    let cluster = only_cluster(&["verify", arg(dir.path())]);
    assert!(steps(&cluster, "replace-voter").is_empty(), "{cluster}");

    let last = items(&cluster["plan"]["steps"]).last().unwrap();
    assert!(last["action"]["kind"] == "recover" || last["action"]["fix"] == "recover", "{last}");
    assert_eq!(last["onlyIf"]["kind"], "voters-lost");
    assert_eq!(last["onlyIf"]["voters"], json!([1, 2, 3]));
}

/// The third disk was reformatted, so it has no vote until it is added as a voter again. The
/// command needs a leader.
#[test]
fn voter_on_new_disk_is_removed_and_added() {
    let from = case("quorum/static-or-dynamic/dynamic/data");
    let dir = tempfile::tempdir().unwrap();
    for (id, disk) in (1..).zip([DISKS[0], DISKS[1], "9pdhK8_9R9KrO5bCDxGHiQ"]) {
        node(&from, &dir.path().join(id.to_string()), id, disk);
    }
    let cluster = only_cluster(&["verify", arg(dir.path())]);
    assert_eq!(codes(&cluster), ["replaced-voter-directory"]);
    let command = |step: &Value| step["command"].to_string();
    let position =
        |word| steps(&cluster, "fix").into_iter().position(|step| command(step).contains(word));
    let (remove, add) =
        position("remove-controller").zip(position("add-controller")).expect("both commands");
    let fix = steps(&cluster, "fix")[remove];
    let arguments = json!(["--controller-id", "3", "--controller-directory-id", DISKS[2]]);
    assert!(remove < add && items(&fix["command"]["argv"]).ends_with(items(&arguments)), "{fix}");
    assert_eq!(fix["command"]["needsLeader"], true);
}

/// Controller 3003 of 4.4.0 was removed while it was stopped.
#[test]
fn removed_controller_stays_off() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("kafka-4.4.0-dynamic"), temp.path());
    for node in ["controller-3001", "controller-3002"] {
        let file = temp.path().join(node).join("__cluster_metadata-0/quorum-state");
        std::fs::write(file, "{").unwrap();
    }

    let cluster = only_cluster(&["verify", arg(temp.path())]);
    assert_eq!(start_order(&cluster), [[1, 3001, 3002]]);
}

/// The log of the sample ends at 06:05:09, and topic doomed was deleted at 06:04:51.
#[test]
fn relative_times_use_chosen_copy() {
    let path = "sample-snapshots/kafka-4.4.0-dynamic";
    for (from, deletions) in [("yesterday", 1), ("-20s", 1), ("-15s", 0)] {
        let ran = kraftlens(["history", path, "--from", from, "-o", "jsonl"]);
        assert_eq!(
            (ran.status, ran.out.matches("topic-deleted").count()),
            (0, deletions),
            "{from}: {}",
            ran.err
        );
    }
}

/// Two metadata directories, in a directory whose name needs quotes.
#[test]
fn older_metadata_dir_is_moved_away() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("with space");
    copy_dir(&case("disks/two-metadata-dirs"), &path);
    let cluster = only_cluster(&["verify", arg(&path)]);
    let text = kraftlens(["verify", arg(&path)]).out;
    let older = path.join("node-1/disk-a/__cluster_metadata-0");
    assert_eq!(
        steps(&cluster, "edit")[0]["action"]["edit"],
        json!({"kind": "move-away", "paths": [older]})
    );
    assert!(text.contains(&format!(" '{}' ", older.display())), "{text}");
    assert!(text.contains(&format!(" {}/node-1/disk-b.\n", path.display())), "{text}");
}

const SEGMENT: &str = "__cluster_metadata-0/00000000000000000000.log";

fn overwrite(file: &Path, position: usize, with: &[u8]) {
    let mut bytes = std::fs::read(file).unwrap();
    bytes[position..position + with.len()].copy_from_slice(with);
    std::fs::write(file, bytes).unwrap();
}

/// No CRC covers a batch's offset and epoch. The last batch of node 3002 begins at byte 17691, the
/// one before at 17578, an earlier one at 15871. Node 3001 has them all.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn damaged_offset_or_epoch_does_not_make_log_newer() {
    let dir = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("kafka-4.4.0-dynamic"), dir.path());
    let file = dir.path().join("controller-3002").join(SEGMENT);
    let intact = std::fs::read(&file).unwrap();
    let compare = || only_cluster(&["verify", arg(dir.path())]);
    let single = [15871 + 4, 15871 + 12, 17691 + 4, 17691 + 12].map(|position| vec![position]);
    for positions in single.into_iter().chain([vec![17578 + 12, 17691 + 12]]) {
        for wrong in [b"XXXX", &[0; 4]] {
            std::fs::write(&file, &intact).unwrap();
            positions.iter().for_each(|&position| overwrite(&file, position, wrong));
            let cluster = compare();
            assert_eq!(codes(&cluster), ["damaged-header"], "{positions:?}");
            let [step] = steps(&cluster, "edit")[..] else { panic!("{cluster}") };
            let edit = &step["action"]["edit"];
            assert!(
                edit["kind"] == "copy-log" && crate::cli::safety_of_given_nodes(&cluster) == "safe",
                "{cluster}"
            );
            assert_eq!(edit["from"], arg(&dir.path().join("controller-3001/__cluster_metadata-0")));
            assert_eq!(edit["to"], arg(file.parent().unwrap()));
        }
    }
    // These are not damaged-header: a batch that is really missing, and a batch whose records are
    // damaged too.
    std::fs::write(&file, [&intact[..17578], &intact[17691..]].concat()).unwrap();
    assert!(!codes(&compare()).contains(&"damaged-header"));
    std::fs::write(&file, &intact).unwrap();
    overwrite(&file, 15871 + 12, b"XXXX");
    overwrite(&file, 16000, b"XXXX");
    assert!(!codes(&compare()).contains(&"damaged-header"));
}

#[test]
fn backup_without_log_is_not_good() {
    let dir = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("kafka-4.4.0-dynamic"), dir.path());
    let node = dir.path().join("controller-3001");
    let verified = || [dir.path(), &node].map(|path| kraftlens(["verify", arg(path)]).status);
    assert_eq!(verified(), [0, 0]);
    std::fs::remove_dir_all(node.join("__cluster_metadata-0")).unwrap();
    assert_eq!(verified(), [1, 1]);
    std::fs::write(node.join("meta.properties"), "version=0\nbroker.id=7\n").unwrap();
    assert_eq!(verified()[1], 0, "a broker in ZooKeeper mode");
}

#[test]
fn baseline_accepts_damage_per_node() {
    let dir = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("kafka-4.4.0-dynamic"), dir.path());
    let [one, other, baseline] =
        ["controller-3001", "controller-3002", "baseline"].map(|name| dir.path().join(name));
    for node in [&one, &other] {
        overwrite(&node.join(SEGMENT), 16000, b"XXXX");
    }
    kraftlens(["verify", arg(&one), "--write-baseline", arg(&baseline)]);
    assert_eq!(
        [one, other]
            .map(|node| kraftlens(["verify", arg(&node), "--baseline", arg(&baseline)]).status),
        [0, 1]
    );
}

#[test]
fn disk_in_wrong_machine_is_not_absent() {
    let dir = tempfile::tempdir().unwrap();
    copy_dir(&case("disks/in-the-wrong-machines"), dir.path());
    let [wiped, five, six] = [4, 5, 6].map(|id| dir.path().join(format!("controller-{id}")));
    std::fs::remove_dir_all(wiped.join("__cluster_metadata-0")).unwrap();
    let absent =
        |nodes: &[&str]| only_cluster(&[&["verify"], nodes].concat())["absentVoters"].take();
    assert_eq!(absent(&[arg(&wiped), arg(&five), arg(&six)]), json!([]));
    assert_eq!(
        absent(&[arg(&wiped), arg(&five)]),
        json!([6]),
        "the machine that was not given as input"
    );
}

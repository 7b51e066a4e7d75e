//! An attachment does not prove whose it is, or that it is all there was. The files are from real
//! Kafka: controllers 1 to 3, and brokers 4 to 6.

use super::attachments::{XZ, assert_unread, tar_gz, write_file, write_log_dir};
use super::in_transit::healthy_node;
use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json};
use crate::recover::Drill;
use crate::support::{case, copy_dir, project, unpack, walk};
use std::fs::{self, File};
use std::path::{Path, PathBuf};

fn real_node(moment_and_node: &str, into: &Path) -> PathBuf {
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    unpack(&archive, &format!("busy/{moment_and_node}"), into)
}

/// Removes a node's `server.properties`, and returns it.
fn take_config(node: &Path) -> String {
    let file = node.join("server.properties");
    let text = fs::read_to_string(&file).unwrap();
    fs::remove_file(file).unwrap();
    text
}

#[test]
fn file_with_another_id_beside_an_archive_gives_no_verdict() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let text = take_config(&node);
    let ticket = temp.path().join("ticket");
    let [archive, file] = ["data.tgz", "server.properties"].map(|name| ticket.join(name));
    write_file(&archive, tar_gz(&node));

    // Broker 4 is registered, and 8 is not.
    for line in ["node.id=4", "node.id=8"] {
        write_file(&file, text.replace("node.id=5", line));
        for args in [&["verify", arg(&ticket)][..], &["verify", arg(&archive), arg(&file)]] {
            assert_eq!(kraftlens(args).status, 1, "{line}");
            let answer = only_cluster(args);
            assert_eq!(codes(&answer), ["server-properties"]);
            assert_eq!(problems(&answer)[0]["severity"], "warning");
            assert_eq!(answer["start"]["verdict"], "unknown");
        }
    }

    // Beside the log directory, it is the node's own.
    fs::rename(&file, node.join("server.properties")).unwrap();
    assert_eq!(problems(&only_cluster(&["verify", arg(&node)]))[0]["severity"], "error");
}

#[test]
fn option_adds_the_file_of_a_broker_to_a_controller() {
    let temp = tempfile::tempdir().unwrap();
    let controller = real_node("calm/controller-1", temp.path());
    take_config(&controller);
    let file = healthy_node(temp.path()).join("server.properties");
    let output = kraftlens(["verify", arg(&controller), "--server-properties", arg(&file)]);
    assert_eq!(output.status, 0, "{}", output.out);
}

#[test]
fn option_adds_the_file_of_another_broker_only_if_that_is_registered() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let text = take_config(&node);
    let archive = temp.path().join("data.tgz");
    write_file(&archive, tar_gz(&node));
    let file = temp.path().join("configs/server.properties");
    let args = ["verify", arg(&archive), "--server-properties", arg(&file)];

    // Broker 4 is registered, and 8 is not. A file with the address of 5 may be that broker's own.
    for (line, host, status) in
        [("node.id=4", "broker-4", 0), ("node.id=4", "broker-5", 1), ("node.id=8", "broker-8", 1)]
    {
        write_file(&file, text.replace("node.id=5", line).replace("broker-5", host));
        assert_eq!(kraftlens(args).status, status, "{line}");
        assert_eq!(only_cluster(&args)["start"]["verdict"], "unknown", "{line}");
    }
}

#[test]
fn file_that_matches_a_node_wins_over_the_one_beside_it() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let text = take_config(&node);
    write_file(&node.join("server.properties"), text.replace("node.id=5", "node.id=8"));
    assert_eq!(kraftlens(["verify", arg(&node)]).status, 1);

    write_file(&node.join("broker.properties"), text);
    assert_eq!(kraftlens(["verify", arg(&node)]).status, 0);
}

#[test]
fn file_without_an_id_is_not_replaced_by_an_older_one() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let text = take_config(&node);
    write_file(&node.join("server.properties"), text.replace("node.id=5", ""));
    write_file(&node.join("server-old.properties"), text);
    assert_eq!(codes(&only_cluster(&["verify", arg(&node)])), ["server-properties"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn archive_in_a_log_directory_is_read_only_by_its_own_path() {
    let temp = tempfile::tempdir().unwrap();
    let ticket = real_node("calm/controller-2", temp.path()).join("data");
    let later = real_node("offline/controller-1", temp.path()).join("data");
    for name in ["controller1.tgz", "controller1", "controller1.properties"] {
        write_file(&ticket.join(name), tar_gz(&later));
        assert_unread(&ticket, Some(name));
        assert!(kraftlens(["info", arg(&ticket)]).out.contains("that could be read"), "{name}");

        let list = ["list", arg(&ticket), "partitions", "--where=offline"];
        assert!(items(&run_json(&list)["rows"]).is_empty(), "{name}");
        for args in [&list[..], &list[..2], &["list", arg(&ticket), "problems"]] {
            let output = kraftlens(args);
            assert_eq!(output.status, 0, "{args:?}: {}", output.err);
            assert!(output.err.contains(name), "{args:?}: {}", output.err);
        }
        fs::remove_file(ticket.join(name)).unwrap();
    }

    let archive = ticket.join("controller1.tgz");
    write_file(&archive, tar_gz(&later));
    for args in [&["audit", arg(&archive)][..], &["audit", arg(&ticket), arg(&archive)]] {
        assert!(codes(&only_cluster(args)).contains(&"broker-down"));
        assert!(items(&run_json(args)["unreadable"]).is_empty());
    }

    let notes = temp.path().join("notes");
    write_file(&notes.join("todo.txt"), "nothing of Kafka's");
    write_file(&archive, tar_gz(&notes));
    assert_unread(&ticket, None);
}

#[test]
fn backup_in_a_log_directory_does_not_change_how_that_is_judged() {
    let temp = tempfile::tempdir().unwrap();
    let cluster = real_node("calm", temp.path());
    let broker = cluster.join("broker-5");
    let voter = cluster.join("controller-1/data");
    let broker_backup = tar_gz(&broker);
    let voter_backup = tar_gz(&voter);
    fs::remove_dir_all(voter.join("__cluster_metadata-0")).unwrap();

    let verify = ["verify", arg(&cluster)];
    let expected = only_cluster(&verify);
    assert!(codes(&expected).contains(&"empty-voter"));

    write_file(&broker.join("data/backup.tgz"), broker_backup);
    write_file(&voter.join("backup.tgz"), voter_backup);
    let answer = only_cluster(&verify);
    assert_eq!(answer["problems"], expected["problems"]);
    assert_eq!(answer["start"], expected["start"]);
    assert_eq!(answer["plan"], expected["plan"]);
    assert_eq!(items(&run_json(&verify)["unreadable"]).len(), 2);
}

#[test]
fn backup_beside_a_lost_log_may_be_its_only_copy() {
    let temp = tempfile::tempdir().unwrap();
    let cluster = real_node("calm", temp.path());
    let voters = [1, 2, 3].map(|id| cluster.join(format!("controller-{id}")));
    let backup = tar_gz(&voters[0]);
    for voter in &voters {
        fs::remove_dir_all(voter.join("data/__cluster_metadata-0")).unwrap();
    }

    let verify = ["verify", arg(&voters[0]), arg(&voters[1]), arg(&voters[2])];
    let recover = ["recover", arg(&cluster)];
    let bundle = temp.path().join("bundle.tar.gz");
    assert_eq!(only_cluster(&verify)["start"]["reason"], "problems");
    assert!(kraftlens(recover).status < 2);

    write_file(&voters[0].join("data/backup.tgz"), backup);
    assert_eq!(only_cluster(&verify)["start"]["reason"], "unreadable-paths");
    for args in [&recover[..], &["bundle", arg(&cluster), "--out", arg(&bundle)]] {
        let output = kraftlens(args);
        assert_eq!(output.status, 2, "{args:?}");
        assert!(output.err.contains("backup.tgz"), "{}", output.err);
    }
}

#[test]
fn damaged_log_is_not_replaced_by_the_backup_inside_it() {
    let temp = tempfile::tempdir().unwrap();
    let dir = real_node("offline/controller-1", temp.path()).join("data");
    let segment = walk(&dir).into_iter().rfind(|it| arg(it).ends_with(".log")).unwrap();
    let mut bytes = fs::read(&segment).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0xff;
    let backup = tar_gz(&dir);
    fs::write(&segment, bytes).unwrap();

    let list = ["list", arg(&dir), "partitions"];
    let expected = kraftlens(list);
    write_file(&dir.join("backup.tgz"), backup);
    let output = kraftlens(list);
    assert_eq!(output.status, expected.status);
    assert_eq!(output.out, expected.out);
    assert!(output.err.contains("not read"), "{}", output.err);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn recover_goes_on_beside_an_archive_in_a_log_directory() {
    let drill = Drill::new("topic-deleted");
    let dir = drill.path("controller-1/data");
    let cluster = dir.ancestors().nth(2).unwrap();
    let expected = kraftlens(["recover", arg(cluster)]);

    for (name, content) in [("backup.tgz", tar_gz(&dir)), ("backup.tar.xz", XZ.to_vec())] {
        write_file(&dir.join(name), content);
        let output = kraftlens(["recover", arg(cluster)]);
        assert_eq!(output.status, expected.status, "{}", output.err);
        assert_eq!(output.out, expected.out);
        assert!(output.err.contains(name), "{}", output.err);
    }

    // Outside the log directories, it may be another node.
    write_file(&cluster.join("node-9.tar.xz"), XZ);
    assert_eq!(kraftlens(["recover", arg(cluster)]).status, 2);
}

#[test]
fn archive_in_a_log_directory_is_named_if_it_cannot_be_read_or_bundled() {
    let temp = tempfile::tempdir().unwrap();
    let [node, packed, bundle] = ["data", "data.tgz", "b.tar.gz"].map(|it| temp.path().join(it));
    write_log_dir(&node);
    write_file(&node.join("backup.tgz"), tar_gz(&node));
    write_file(&packed, tar_gz(&node));
    assert_unread(&packed, Some("backup.tgz"));

    let output = kraftlens(["bundle", arg(&node), "--out", arg(&bundle)]);
    assert!(output.err.contains("backup.tgz"), "{}", output.err);
    fs::remove_file(node.join("backup.tgz")).unwrap();
    let [of_bundle, of_node] = [bundle, node].map(|path| only_cluster(&["verify", arg(&path)]));
    assert_eq!(codes(&of_bundle), codes(&of_node));
}

#[test]
fn partition_without_its_log_directory_is_no_node() {
    let temp = tempfile::tempdir().unwrap();
    let controller = real_node("calm/controller-1", temp.path()).join("data");
    let disk = healthy_node(temp.path()).join("data");
    let [picked, ticket] = ["picked", "ticket"].map(|name| temp.path().join(name));
    copy_dir(&disk.join("orders-0"), &picked.join("orders-0"));
    write_file(&ticket.join("controller.tgz"), tar_gz(&controller));
    write_file(&ticket.join("orders-0.tgz"), tar_gz(&picked));

    let output = kraftlens(["audit", arg(&ticket)]);
    assert_eq!(output.status, 0, "{}", output.out);
    assert!(output.err.contains("orders-0.tgz"), "{}", output.err);

    // A disk that has only lost its meta.properties is still known by its other files.
    fs::remove_file(disk.join("meta.properties")).unwrap();
    assert_eq!(kraftlens(["verify", arg(disk.parent().unwrap())]).status, 1);
}

#[test]
fn segment_that_may_have_been_cut_in_copying_is_named_with_its_size() {
    let temp = tempfile::tempdir().unwrap();
    let node = real_node("offline/controller-1", temp.path());
    let segment = walk(&node).into_iter().rfind(|it| arg(it).ends_with(".log")).unwrap();
    File::options().write(true).open(segment).unwrap().set_len(2048).unwrap();
    let answer = only_cluster(&["verify", arg(&node)]);
    let tail = items(&answer["problems"]).iter().find(|it| it["code"] == "zero-tail").unwrap();
    assert!(tail["fixes"].to_string().contains("2048"), "{tail}");

    // This log ends between two batches, and before its snapshot.
    let node = temp.path().join("follower");
    copy_dir(&case("snapshots/ahead-of-the-log/one-of-three"), &node);
    let dir = node.join("__cluster_metadata-0");
    let segment = dir.join("00000000000000000000.log");
    fs::remove_file(dir.join("leader-epoch-checkpoint")).unwrap();
    for size in [fs::metadata(&segment).unwrap().len(), 0] {
        File::options().write(true).open(&segment).unwrap().set_len(size).unwrap();
        let text = kraftlens(["verify", arg(&node)]).out;
        let first_lines = text.split("\n\n").next().unwrap();
        assert!(first_lines.contains(arg(&segment)), "{text}");
        assert!(first_lines.contains(&format!(" {size} bytes")), "{text}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_meta_properties_beside_nodes_makes_no_log_directory() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let ticket = unpack(&archive, "busy/calm", temp.path());
    let audit = ["audit", arg(&ticket), "-v"];
    let expected = only_cluster(&audit);

    // The nodes' folders are named like partitions, and have their log directories further down.
    let mut files = walk(&ticket.join("broker-4")).into_iter();
    let identity = files.find(|path| path.ends_with("meta.properties")).unwrap();
    fs::copy(identity, ticket.join("meta.properties")).unwrap();
    let found = only_cluster(&audit);
    assert_eq!(found["copies"], expected["copies"]);
    assert_eq!(codes(&found), codes(&expected));
    assert!(kraftlens(audit).err.contains(arg(&ticket.join("meta.properties"))));

    // Kafka has run here, and would take those folders for partitions.
    fs::write(ticket.join("replication-offset-checkpoint"), "0\n0\n").unwrap();
    assert!(!kraftlens(audit).err.contains(arg(&ticket.join("meta.properties"))));
    assert_ne!(only_cluster(&audit)["copies"], expected["copies"]);
}

#[test]
fn a_copy_of_meta_properties_beside_its_only_node_is_no_disk() {
    let temp = tempfile::tempdir().unwrap();
    let cluster = real_node("calm", temp.path());
    let audit = ["audit", arg(&cluster), "-v"];
    let expected = only_cluster(&audit);

    let node = cluster.join("broker-5");
    fs::copy(node.join("data/meta.properties"), node.join("meta.properties")).unwrap();
    let found = only_cluster(&audit);
    assert_eq!(found["copies"], expected["copies"]);
    assert_eq!(codes(&found), codes(&expected));
    assert_eq!(found["start"]["reason"], "loose-meta-properties");
}

#[test]
fn a_folder_that_holds_a_node_is_no_partition() {
    let temp = tempfile::tempdir().unwrap();
    let node = real_node("calm/broker-5", temp.path());
    let ticket = node.parent().unwrap();
    let identity = fs::read_to_string(node.join("data/meta.properties")).unwrap();
    let of_new_disk = identity + "\ndirectory.id=AAAAAAAAAAAAAAAAAAAEkw\n";
    fs::write(ticket.join("meta.properties"), of_new_disk).unwrap();

    let has_topic = |name: &str| {
        let replicas = run_json(&["list", arg(ticket), "replicas"]);
        items(&replicas["rows"]).iter().any(|row| row["topic"] == name)
    };
    fs::create_dir_all(ticket.join("notes-1/drafts")).unwrap();
    assert_eq!([has_topic("broker"), has_topic("notes")], [false, true]);
}

#[test]
fn backups_of_several_nodes_on_a_new_disk_do_not_make_a_start_safe() {
    let temp = tempfile::tempdir().unwrap();
    let cluster = real_node("calm", temp.path());
    let verdict = || only_cluster(&["verify", arg(&cluster)])["start"].clone();
    fs::remove_file(cluster.join("broker-5/server.properties")).unwrap();
    assert_eq!(verdict()["reason"], "absent-configs");

    // Someone has unpacked a backup one level too deep, and has put the old identity back.
    let disk = cluster.join("broker-5/data");
    let old_disk = temp.path().join("old");
    fs::rename(&disk, &old_disk).unwrap();
    copy_dir(&old_disk, &disk.join("backup/broker-5"));
    copy_dir(&cluster.join("controller-1/data"), &disk.join("backup/controller-1"));
    fs::copy(old_disk.join("meta.properties"), disk.join("meta.properties")).unwrap();
    assert_eq!(verdict()["reason"], "loose-meta-properties");
}

/// A new disk has only a meta.properties too. Kafka would start with an empty partition on it.
#[test]
fn a_backup_on_a_new_disk_does_not_pass_for_that_disk() {
    let disks = case("disks/new-data-disk-beside-the-metadata");
    let old_node = disks.join("same-disk");
    let old_disk = old_node.join("disk-2");
    let assert_not_safe = |name: &str, add_backup: &dyn Fn(&Path)| {
        let temp = tempfile::tempdir().unwrap();
        copy_dir(&disks.join("one-node"), temp.path());
        add_backup(&temp.path().join("disk-2"));
        let answer = only_cluster(&["verify", arg(temp.path())]);
        assert_ne!(answer["start"]["verdict"], "safe", "{name}");
        assert_ne!(answer["start"]["reason"], "absent-configs", "{name}");
    };

    assert_not_safe("packed", &|disk| write_file(&disk.join("backup.tar.gz"), tar_gz(&old_disk)));
    assert_not_safe("the old disk", &|disk| copy_dir(&old_disk, &disk.join("old")));
    assert_not_safe("the whole node", &|disk| copy_dir(&old_node, &disk.join("old")));
    assert_not_safe("with the old identity", &|disk| {
        copy_dir(&old_node, &disk.join("old"));
        fs::copy(old_disk.join("meta.properties"), disk.join("meta.properties")).unwrap();
    });
    assert_not_safe("beside a nested metadata.log.dir", &|disk| {
        copy_dir(&old_disk, &disk.join("old"));
        fs::rename(disk.with_file_name("disk-1"), disk.join("metadata")).unwrap();
    });
}

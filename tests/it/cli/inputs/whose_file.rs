//! An attachment does not prove whose it is, or that it is all there was. The files are from real
//! Kafka: controllers 1 to 3, and brokers 4 to 6.

use super::attachments::{assert_unread, tar_gz, write_file, write_log_dir};
use super::in_transit::healthy_node;
use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json};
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
        let with_option = ["verify", arg(&archive), "--server-properties", arg(&file)];
        for args in [&["verify", arg(&ticket)][..], &with_option] {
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
fn archive_in_what_looks_like_a_log_directory_is_read() {
    let temp = tempfile::tempdir().unwrap();
    let ticket = real_node("calm/controller-2", temp.path()).join("data");
    assert!(codes(&only_cluster(&["audit", arg(&ticket)])).is_empty());

    let later = real_node("offline/controller-1", temp.path()).join("data");
    let expected = only_cluster(&["audit", arg(&later)]);
    assert!(codes(&expected).contains(&"broker-down"));
    for name in ["controller1.tgz", "controller1", "controller1.properties"] {
        write_file(&ticket.join(name), tar_gz(&later));
        assert!(codes(&only_cluster(&["audit", arg(&ticket)])).contains(&"broker-down"), "{name}");
        let offline = run_json(&["list", arg(&ticket), "partitions", "--where=offline"]);
        assert_eq!(items(&offline["rows"]).len(), 7, "{name}");
        fs::remove_file(ticket.join(name)).unwrap();
    }

    // A meta.properties by itself is no node that has lost its log.
    let folder = temp.path().join("folder");
    write_file(&folder.join("controller1.tgz"), tar_gz(&later));
    fs::copy(later.join("meta.properties"), folder.join("meta.properties")).unwrap();
    assert_eq!(codes(&only_cluster(&["audit", arg(&folder)])), codes(&expected));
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

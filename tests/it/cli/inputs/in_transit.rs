//! What happens to files on their way from a node is not a fault of that node, and does not hide
//! one either.

use super::archives::{write_tar, write_zip};
use super::attachments::{XZ, assert_unread, gzip, tar_gz, write_file, write_log_dir};
use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json, steps};
use crate::support::{copy_dir, project, samples, sweep, unpack, walk};
use serde_json::Value;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

const APPLE_DOUBLE: &[u8] = b"\x00\x05\x16\x07\x00\x02\x00\x00Mac OS X        \x00\x00";
const METADATA: &str = "meta/__cluster_metadata-0";

/// A real broker that was shut down cleanly, with `meta`, `data` and `server.properties`.
pub(super) fn healthy_node(temp: &Path) -> PathBuf {
    static TAR: LazyLock<Vec<u8>> = LazyLock::new(|| {
        let temp = tempfile::tempdir().unwrap();
        let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
        let node = unpack(&archive, "busy/stopped/broker-5", temp.path());
        // Preallocated indexes take long to compress.
        for index in walk(&node).iter().filter(|it| it.metadata().unwrap().len() > 1 << 20) {
            File::options().write(true).open(index).unwrap().set_len(2400).unwrap();
        }
        let mut tar = Vec::new();
        write_tar(&node, &mut tar);
        tar
    });
    let node = temp.join("node");
    tar::Archive::new(TAR.as_slice()).unpack(&node).unwrap();
    node
}

/// Writes a tar, a tar.gz and a zip beside a directory.
fn pack_all(dir: &Path) -> [PathBuf; 3] {
    let [tar, tgz, zip] = ["tar", "tgz", "zip"].map(|extension| dir.with_extension(extension));
    write_tar(dir, File::create(&tar).unwrap());
    write_file(&tgz, tar_gz(dir));
    write_zip(dir, &zip, true);
    [tar, tgz, zip]
}

fn add_underscore_files(dir: &Path, content: &[u8]) {
    for file in walk(dir) {
        let name = format!("._{}", file.file_name().unwrap().display());
        write_file(&file.with_file_name(name), content);
    }
}

fn audit(path: &Path) -> Value {
    only_cluster(&["audit", arg(path)])
}

fn bundle(path: &Path) -> PathBuf {
    let out = path.with_file_name("bundle.tar.gz");
    let output = kraftlens(["bundle", arg(path), "--out", arg(&out), "--force"]);
    assert_eq!(output.status, 0, "{}", output.err);
    out
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn apple_doubles_in_an_archive_may_not_be_on_the_node() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let expected = audit(&node);
    assert!(!expected["notSeen"].to_string().contains("._*"));
    add_underscore_files(&node, APPLE_DOUBLE);
    for archive in pack_all(&node) {
        let answer = audit(&archive);
        assert_eq!(codes(&answer), codes(&expected), "{archive:?}");
        assert_eq!(answer["start"]["verdict"], expected["start"]["verdict"]);
        assert!(answer["notSeen"].to_string().contains("._*"));
    }

    // Without the magic number, it was not added in packing.
    write_file(&node.join(METADATA).join("._a.log"), "text");
    for archive in pack_all(&node) {
        assert!(codes(&audit(&archive)).contains(&"misnamed-file"), "{archive:?}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn apple_doubles_in_a_directory_are_deleted_in_one_step() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let files = walk(&node);

    for dir in ["meta", "data"] {
        add_underscore_files(&node.join(dir), APPLE_DOUBLE);
        for answer in [audit(&node), audit(&bundle(&node))] {
            assert!(codes(&answer).contains(&"misnamed-file"));
            let edits = steps(&answer, "edit");
            assert_eq!(edits.len(), 1, "{}", answer["plan"]);
            assert_eq!(edits[0]["action"]["edit"]["kind"], "delete-apple-doubles");
        }

        let text = kraftlens(["audit", arg(&node)]).out;
        let line = text.lines().find(|line| line.contains(" -name '._*' ")).unwrap();
        let pasted = Command::new("sh").args(["-c", line]).env("BACKUP", "taken").status();
        assert!(pasted.unwrap().success());
        assert_eq!(walk(&node), files);
    }
}

#[test]
fn no_startup_is_predicted_from_a_truncated_archive() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let mut tar = tar::Builder::new(Vec::new());
    let checkpoint = "recovery-point-offset-checkpoint";
    tar.append_path_with_name(node.join("data").join(checkpoint), format!("meta/{checkpoint}"))
        .unwrap();
    tar.append_dir_all(METADATA, node.join(METADATA)).unwrap();
    let truncated = tar.get_ref().clone();
    let complete = tar.into_inner().unwrap();

    // Only the complete archive shows that there is no meta.properties.
    let path = temp.path().join("node.tar");
    for (bytes, is_complete) in [(truncated, false), (complete, true)] {
        write_file(&path, bytes);
        let output = kraftlens(["verify", arg(&path)]);
        assert_ne!(output.status, 0);
        assert_eq!(output.out.contains("Startup"), is_complete, "{}", output.out);
    }
}

/// Writes a tar beside a node that has all of its metadata, and ends there.
fn pack_truncated(node: &Path) -> PathBuf {
    let mut tar = tar::Builder::new(Vec::new());
    tar.append_dir_all("meta", node.join("meta")).unwrap();
    let path = node.with_extension("tar");
    write_file(&path, tar.get_ref());
    path
}

#[test]
fn node_in_a_truncated_archive_is_not_taken_for_lost() {
    let temp = tempfile::tempdir().unwrap();
    let archive = pack_truncated(&healthy_node(temp.path()));
    let output = kraftlens(["recover", arg(&archive)]);
    assert_eq!(output.status, 2);
    assert!(output.err.contains("node.tar"), "{}", output.err);
    assert!(!output.err.contains("--lost-node"), "{}", output.err);
}

#[test]
fn truncated_archive_does_not_hide_a_wrong_crc() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let name = "00000000000000000417-0000000001.checkpoint";
    assert!(!kraftlens(["verify", arg(&pack_truncated(&node))]).out.contains(name));

    let snapshot = node.join(METADATA).join(name);
    let mut bytes = fs::read(&snapshot).unwrap();
    bytes[900] ^= 1;
    write_file(&snapshot, bytes);
    let archive = pack_truncated(&node);
    assert_eq!(codes(&audit(&archive)), ["bad-archive"]);
    let text = kraftlens(["verify", arg(&archive)]).out;
    assert!(text.contains(name), "{text}");
}

#[test]
fn segment_cut_within_the_zeros_of_an_offset_is_like_any_other_short_one() {
    let temp = tempfile::tempdir().unwrap();
    let dir = healthy_node(temp.path()).join(METADATA);
    let first = fs::read(dir.join("00000000000000000000.log")).unwrap();
    let batch_end = 12 + u32::from_be_bytes(first[8..12].try_into().unwrap()) as usize;
    let loose = temp.path().join("loose");
    let summary_after_cut = |extra_bytes: usize| {
        write_file(&loose.join("00000000000000000000.log"), &first[..batch_end + extra_bytes]);
        let answer = only_cluster(&["verify", arg(&loose)]);
        let mut problems = items(&answer["problems"]).iter();
        let tail = problems.find(|it| it["code"] == "zero-tail" || it["code"] == "cut-batch");
        tail.unwrap()["summary"].clone()
    };
    assert_ne!(summary_after_cut(4), summary_after_cut(40));

    let snapshot = walk(&dir).into_iter().rfind(|it| arg(it).ends_with(".checkpoint")).unwrap();
    fs::copy(&snapshot, loose.join(snapshot.file_name().unwrap())).unwrap();
    assert_eq!(summary_after_cut(4), summary_after_cut(40));
}

#[test]
fn encoding_of_server_properties_is_named() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let file = node.join("server.properties");
    let text = fs::read_to_string(&file).unwrap();
    let marked = format!("\u{feff}node.id=5\n{}", text.replace("node.id=5", ""));
    let little_endian = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let big_endian = text.encode_utf16().flat_map(u16::to_be_bytes).collect();

    let cases = [
        (little_endian, "UTF-16", "unknown"),
        (big_endian, "UTF-16", "unknown"),
        (marked.into_bytes(), "byte order mark", "cannot-start"),
    ];
    for (bytes, encoding, verdict) in sweep::one_in(3, cases) {
        write_file(&file, bytes);
        for path in [&file, &node, &bundle(&node)] {
            let output = kraftlens(["audit", arg(path), "--fail-on=error"]);
            assert!(output.status == 1 && output.out.contains(encoding), "{}", output.out);
        }
        assert_eq!(audit(&node)["start"]["verdict"], verdict, "{encoding}");
    }
}

#[test]
fn archive_is_searched_under_any_name_but_that_of_a_jar() {
    let temp = tempfile::tempdir().unwrap();
    let other = temp.path().join("other");
    copy_dir(&samples().join("broken/node-1/data/__cluster_metadata-0"), &other.join(METADATA));
    let ticket = temp.path().join("ticket");
    write_log_dir(&ticket.join("data"));
    let flat = temp.path().join("flat");
    copy_dir(&ticket.join("data/__cluster_metadata-0"), &flat);

    for archive in sweep::one_in(3, pack_all(&other)) {
        for (folder, name, is_read) in [
            (&ticket, "kafka2.example.com", true),
            (&ticket, "node2", true),
            (&ticket, "node2.tgz.txt", true),
            (&ticket, "node2.log.tgz", true),
            (&flat, "node2.tgz", true),
            (&ticket, "node2.jar", false),
            (&ticket, "data/node2", false),
        ] {
            fs::copy(&archive, folder.join(name)).unwrap();
            let answer = run_json(&["audit", arg(folder)]).to_string();
            assert_eq!(answer.contains("crc-mismatch"), is_read, "{archive:?} as {name}");
            fs::remove_file(folder.join(name)).unwrap();
        }
    }
}

/// A tar whose last member comes after more than what is kept of a streamed file.
fn long_tar(last_name: &str, last_content: &[u8]) -> Vec<u8> {
    let mut tar = tar::Builder::new(Vec::new());
    for (name, content) in [("server.log", &*vec![b'x'; 70_000]), (last_name, last_content)] {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        tar.append_data(&mut header, name, content).unwrap();
    }
    tar.into_inner().unwrap()
}

#[test]
fn members_decide_whether_an_inner_archive_is_ours() {
    let snapshot = fs::read(samples().join("before.checkpoint")).unwrap();
    let logs = long_tar("controller.log", b"text");
    let zip_of = |name: &str| crate::zip::zip([(name.to_owned(), vec![b'x'; 70_000])], false);
    let cases = [
        ("logs.tar", logs.clone(), false),
        ("logs.tar.gz", gzip(&logs), false),
        ("logs.zip", zip_of("server.log"), false),
        ("heap.hprof.xz", XZ.to_vec(), false),
        ("kafka2.example.com.xz", XZ.to_vec(), true),
        ("logs.tar", logs[..69_000].to_vec(), true),
        ("server.log.tar", logs[..69_000].to_vec(), false),
        ("logs.zip", zip_of("data/meta.properties"), true),
        ("kafka2.example.com", long_tar("renamed", &snapshot[..200]), true),
        ("node2.log.tgz", gzip(&long_tar("meta.properties", b"")), true),
        ("logs.tar", long_tar("deeper.tgz", &gzip(&logs)), true),
    ];
    for (name, content, is_ours) in sweep::one_in(6, cases) {
        let temp = tempfile::tempdir().unwrap();
        let ticket = temp.path().join("ticket");
        write_log_dir(&ticket.join("data"));
        write_file(&ticket.join(name), content);
        for archive in pack_all(&ticket) {
            assert_unread(&archive, is_ours.then_some(name));
        }
    }
}

#[test]
fn inner_archive_is_unpacked_only_up_to_the_limit() {
    let temp = tempfile::tempdir().unwrap();
    let ticket = temp.path().join("ticket");
    write_log_dir(&ticket.join("data"));
    write_file(&ticket.join("logs.tgz"), gzip(&long_tar("more", b"")));
    let [tar, ..] = pack_all(&ticket);
    for (limit, status) in [("--max-unpacked=32K", 2), ("--max-unpacked=1M", 0)] {
        assert_eq!(kraftlens(["audit", arg(&tar), "--fail-on=never", limit]).status, status);
    }
}

#[test]
fn configs_that_are_passed_over_are_named() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let text = fs::read(node.join("server.properties")).unwrap();
    let hosts = temp.path().join("hosts");
    let host = hosts.join("h5");
    for dir in [&node, &host] {
        write_file(&dir.join("server.properties"), &text);
        write_file(&dir.join("controller.properties"), &text);
        write_file(&dir.join("s3.properties"), "");
        write_file(&dir.join("consumer.properties"), "group.id=a");
        write_file(&dir.join("certs.tgz"), gzip(&long_tar("ca.pem", b"")));
    }

    for path in [&node, &hosts] {
        let output = kraftlens(["audit", arg(path), "--fail-on=error"]);
        assert_eq!(output.status, 0, "{}", output.err);
        let on_page = output.out.lines().filter(|line| line.starts_with("Ignored "));
        let ignored = String::from_iter(on_page.chain(output.err.lines()));
        for (name, count) in [("controller", 1), ("s3", 1), ("consumer", 0), ("server", 0)] {
            let found = ignored.matches(&format!("{name}.properties")).count();
            assert_eq!(found, count, "{ignored}");
        }
    }
    let [file, certs] = ["server.properties", "certs.tgz"].map(|name| host.join(name));
    assert_eq!(kraftlens(["audit", arg(&file), arg(&certs), "--fail-on=error"]).status, 0);
}

#[test]
fn config_beside_an_archive_is_checked_as_among_the_arguments() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let ticket = temp.path().join("ticket");
    let [archive, file] = ["data.tgz", "server.properties"].map(|name| ticket.join(name));
    let text = fs::read_to_string(node.join("server.properties")).unwrap();
    fs::remove_file(node.join("server.properties")).unwrap();
    write_file(&archive, tar_gz(&node));

    let cases = [("node.id=5", false), ("node.id=4", true), ("node.id=55", true), ("", true)];
    for (line, is_wrong) in sweep::one_in(4, cases) {
        write_file(&file, text.replace("node.id=5", line));
        let expected = only_cluster(&["audit", arg(&archive), arg(&file)]);
        assert_eq!(codes(&expected).contains(&"server-properties"), is_wrong);
        assert_eq!(codes(&audit(&ticket)), codes(&expected));
        assert_eq!(codes(&audit(&bundle(&ticket))), codes(&expected));
    }
}

#[test]
fn segment_of_a_topic_beside_a_packed_node_changes_nothing() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let segments = walk(&node.join("data/orders-0"));
    let segment = segments.iter().find(|it| arg(it).ends_with(".log")).unwrap();
    fs::copy(segment, node.join("orders-0_00000000000000000000.log")).unwrap();
    // Kafka's own example has this many comments.
    let file = node.join("server.properties");
    write_file(&file, "#\n".repeat(3000) + &fs::read_to_string(&file).unwrap());

    for archive in sweep::one_in(3, pack_all(&node)) {
        assert_unread(&archive, None);
    }
}

#[test]
fn server_log_is_named_beside_an_error() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("broken"), temp.path());
    write_file(&temp.path().join("server.log"), "[2026-03-01 00:00:00,000] INFO Started\n");
    assert_eq!(kraftlens(["info", arg(temp.path())]).out.matches("server.log").count(), 1);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn zip_with_preallocated_indexes_can_be_bundled() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let indexes = walk(&node.join(METADATA)).into_iter().filter(|it| arg(it).ends_with("index"));
    for index in &indexes.collect::<Vec<_>>()[..5] {
        File::options().write(true).open(index).unwrap().set_len(10 << 20).unwrap();
    }
    let zip = temp.path().join("node.zip");
    write_zip(&node, &zip, true);
    assert_eq!(codes(&audit(&bundle(&zip))), codes(&audit(&node)));
}

#[test]
fn archive_of_a_blank_volume_does_not_pass_beside_a_config() {
    let temp = tempfile::tempdir().unwrap();
    let config = healthy_node(temp.path()).join("server.properties");
    let volume = temp.path().join("volume");
    let statuses = || {
        pack_all(&volume)
            .map(|it| kraftlens(["audit", arg(&config), arg(&it), "--fail-on=error"]).status)
    };

    fs::create_dir_all(volume.join("data")).unwrap();
    assert_eq!(statuses(), [2; 3]);

    write_file(&volume.join("data/ca.pem"), "text");
    assert_eq!(statuses(), [0; 3]);
}

#[test]
fn archive_of_a_blank_volume_does_not_pass_beside_another_node() {
    let temp = tempfile::tempdir().unwrap();
    let node = healthy_node(temp.path());
    let volume = temp.path().join("volume");
    let verify = || pack_all(&volume).map(|it| kraftlens(["verify", arg(&node), arg(&it)]));

    write_file(&volume.join("data/placeholder"), "");
    for output in verify() {
        assert!(output.status == 2 && output.err.contains("empty files"), "{}", output.err);
    }

    write_file(&volume.join("data/ca.pem"), "text");
    assert_eq!(verify().map(|output| output.status), [0; 3]);
}

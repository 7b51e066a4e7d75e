//! What people attach to a ticket: archives of all kinds, redacted files and incomplete copies.

use super::archives::{write_tar, write_zip};
use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json, write_raw_segment};
use crate::support::builder::{WRITE_TIME, acl, broker, cluster, write};
use crate::support::{case, copy_dir, project, samples, sweep, unpack, walk};
use flate2::Compression;
use flate2::write::GzEncoder;
use kraftlens::internal::log::writer::BatchWriter;
use kraftlens::{Epoch, Log, LogOptions, Offset, Uuid};
use std::fs::{self, File};
use std::io::Write as _;
use std::path::Path;

pub(super) const XZ: &[u8] = b"\xfd7zXZ\0 and more";
const CUT_ZIP: &[u8] = b"PK\x03\x04 and no more";

pub(super) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

pub(super) fn tar_gz(dir: &Path) -> Vec<u8> {
    let mut tar = Vec::new();
    write_tar(dir, &mut tar);
    gzip(&tar)
}

pub(super) fn write_file(path: &Path, content: impl AsRef<[u8]>) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
}

pub(super) fn write_log_dir(dir: &Path) {
    write(&dir.join("__cluster_metadata-0"), &cluster());
    write_file(&dir.join("meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n");
}

/// Checks that exactly the `expected` file is named, and that only then the checks fail.
#[track_caller]
pub(super) fn assert_unread(ticket: &Path, expected: Option<&str>) {
    let answer = run_json(&["audit", arg(ticket)]);
    let unread = items(&answer["unreadable"]);
    assert_eq!(unread.len(), usize::from(expected.is_some()), "{expected:?}: {unread:?}");

    let status = if expected.is_some() { 2 } else { 0 };
    for words in [["audit", "--fail-on=never"], ["diff", arg(ticket)]] {
        let output = kraftlens([words[0], words[1], arg(ticket)]);
        let text = output.out + &output.err;
        assert_eq!(output.status, status, "{text}");
        assert!(expected.is_none_or(|name| text.contains(name)), "{text}");
    }
}

#[test]
fn file_that_is_not_read_is_named_unless_it_is_not_ours() {
    let text = &b"Error from server (NotFound): pods not found\n"[..];
    let gzipped_text = gzip(text);
    let gzipped_zip = gzip(CUT_ZIP);
    let gzipped_twice = gzip(&tar_gz(&samples().join("broken")));
    let files = [
        ("node-2.tar.xz", XZ, true),
        ("attachment-3", XZ, true),
        ("attachment-3.bin", b"BZh91AY&SY and more", true),
        ("attachment-3", &gzipped_twice, true),
        ("attachment-3", b"BZh is how this note begins", false),
        ("heap.hprof.xz", XZ, false),
        ("kafka-logs.7z", XZ, true),
        ("node-2.zip", CUT_ZIP, true),
        ("00000000000000000000.log.xz", XZ, true),
        ("server.log.2026-03-01.xz", XZ, false),
        ("node-2.tar", b"", true),
        ("node-2.tar", text, true),
        ("node-2.tar.gz", &gzipped_text, true),
        ("node-2.tar.gz.gpg", XZ, true),
        ("node-2.zip.gz", &gzipped_zip, true),
        ("server.log.zip.gz", &gzipped_zip, false),
        ("node-2/00000000000000000000.log", text, true),
        ("node-2/snapshot.checkpoint", b"", true),
        ("node-2/00000000000000000000.log", b"", false),
        ("node-2/00000000000000000000.log.sha256", text, false),
        ("node-2/log4j.properties", b"", false),
        ("libs/kafka-clients.jar", CUT_ZIP, false),
        ("data/backup/server.properties", b"", false),
        ("lost-messages.zip", CUT_ZIP, true),
        ("messages-20260301.xz", XZ, false),
        ("server.log.zip", CUT_ZIP, false),
        ("data/old.tar.xz", XZ, true),
        ("data/server.log.1.xz", XZ, false),
        ("data/t-0/old.tar.xz", XZ, false),
        ("node-2.tar.xz.gpg", XZ, true),
        ("node-2.tar.xz.bak", XZ, true),
        ("server.properties.bak", text, false),
        ("data/backup/old.tar.xz", XZ, false),
    ];
    for (name, content, is_named) in sweep::one_in(11, files) {
        let temp = tempfile::tempdir().unwrap();
        write_log_dir(&temp.path().join("data"));
        write_file(&temp.path().join(name), content);
        assert_unread(temp.path(), is_named.then_some(name));

        let paths = ["data", name].map(|name| temp.path().join(name));
        if is_named {
            assert_eq!(kraftlens(["info", arg(&paths[0]), arg(&paths[1])]).status, 2, "{name}");
        }
    }
}

#[test]
fn encrypted_zip_is_named() {
    let temp = tempfile::tempdir().unwrap();
    write_log_dir(&temp.path().join("data"));
    let mut zip = crate::zip::zip([("notes".to_owned(), b"text".to_vec())], false);
    write_file(&temp.path().join("more.zip"), &zip);
    assert_unread(temp.path(), None);

    // The lowest bit of the flags in the central directory.
    let entry = zip.windows(4).position(|bytes| bytes == b"PK\x01\x02").unwrap();
    zip[entry + 8] |= 1;
    write_file(&temp.path().join("more.zip"), &zip);
    assert_unread(temp.path(), Some("more.zip"));
}

#[test]
fn empty_meta_properties_beside_loose_files_is_named() {
    let temp = tempfile::tempdir().unwrap();
    write(temp.path(), &cluster());
    fs::remove_file(temp.path().join("partition.metadata")).unwrap();
    write_file(&temp.path().join("meta.properties"), "");
    assert_unread(temp.path(), Some("meta.properties"));
}

#[test]
fn empty_server_properties_among_others_passes_no_check() {
    let temp = tempfile::tempdir().unwrap();
    let [node, hosts, tar] = ["data", "hosts", "hosts.tar"].map(|name| temp.path().join(name));
    write_log_dir(&node);
    let sound = fs::read(case("security/star-in-prefixed-acl/files/node-11.properties")).unwrap();
    write_file(&hosts.join("a/server.properties"), sound);
    write_file(&hosts.join("b/server.properties"), "");
    write_tar(&hosts, File::create(&tar).unwrap());

    let inputs: [&[&str]; 5] = [
        &[arg(&hosts)],
        &[arg(&tar)],
        &[arg(temp.path())],
        &[arg(&node), arg(&hosts)],
        &[arg(&node), "--server-properties", arg(&hosts)],
    ];
    for input in inputs {
        let output = kraftlens([&["audit", "--release=4.3", "--fail-on=error"], input].concat());
        let text = output.out + &output.err;
        assert!(output.status != 0 && text.contains("b/server.properties"), "{input:?}: {text}");
    }
}

#[test]
fn healthy_node_passes_inside_an_installation_and_among_logs() {
    const LINE: &str = "[2026-03-01 00:00:00,000] INFO Started (kafka.server.KafkaRaftServer)\n";
    const EXAMPLE: &str = "process.roles=broker,controller\nnode.id=1\nlog.dirs=/tmp/kraft-logs\n";
    let temp = tempfile::tempdir().unwrap();
    let docs = temp.path().join("docs");
    write_file(&docs.join("index.html"), "<html>");

    let home = temp.path().join("kafka");
    copy_dir(&case("partitions/old-segment-beside-compacted/compacted"), &home.join("data"));
    write_file(&home.join("site-docs/kafka_2.13-4.4.0-site-docs.tgz"), tar_gz(&docs));
    write_file(&home.join("libs/kafka-clients-4.4.0.jar"), CUT_ZIP);
    write_file(&home.join("config/server.properties"), EXAMPLE);
    write_file(&home.join("config/consumer.properties"), "group.id=test\n");
    write_file(&home.join("logs/server.log"), LINE.repeat(2000));
    write_file(&home.join("logs/server.log.2026-02-28-23"), LINE);
    write_file(&home.join("logs/kafka-request.log"), "");
    write_file(&home.join("pods/kafka-0/0.log"), LINE);
    write_file(&home.join("pods/kafka-0/0.log.20260228-230000.gz"), gzip(LINE.as_bytes()));
    let tar = temp.path().join("kafka.tar.gz");
    write_file(&tar, tar_gz(&home));

    for path in [&home, &tar] {
        let output = kraftlens(["audit", arg(path)]);
        let text = output.out + &output.err;
        assert_eq!(output.status, 0, "{text}");
        assert_eq!(text.matches("server.log").count(), 1, "{text}");
        assert!(text.contains("--server-log"), "{text}");
    }

    let log = home.join("logs/server.log");
    let answer = only_cluster(&["audit", arg(&home), "--server-log", arg(&log)]);
    let unread = answer["notSeen"].to_string();
    assert!(unread.contains("server.log.2026-02-28-23 and 2 other logs "), "{unread}");
}

#[test]
fn renamed_server_properties_is_named_with_its_option() {
    let temp = tempfile::tempdir().unwrap();
    write_log_dir(&temp.path().join("data"));
    write_file(&temp.path().join("server.properties.txt"), "node.id=1\nprocess.roles=broker\n");
    let page = kraftlens(["audit", arg(temp.path())]).out;
    assert!(page.contains("server.properties.txt") && page.contains("--server-properties"));
}

#[test]
fn archive_inside_an_archive_is_named() {
    let temp = tempfile::tempdir().unwrap();
    let ticket = temp.path().join("ticket");
    let zip = temp.path().join("ticket.zip");
    write_log_dir(&ticket.join("data"));
    write_file(&ticket.join("broker-1.gz"), gzip(b"[2026-03-01 00:00:00,000] INFO Started\n"));
    write_zip(&ticket, &zip, true);
    assert_unread(&zip, None);

    write_file(&ticket.join("controller.tgz"), tar_gz(&ticket.join("data")));
    write_zip(&ticket, &zip, true);
    assert_unread(&zip, Some("controller.tgz"));

    let output = kraftlens(["audit", arg(&ticket), "--server-log", arg(&zip.join("broker-1.gz"))]);
    assert!(output.err.contains("unpack"), "{}", output.err);
}

#[test]
fn file_under_etc_belongs_to_the_directory_that_it_names() {
    let temp = tempfile::tempdir().unwrap();
    let now = temp.path().join("now");
    write_log_dir(&now.join("data"));
    let properties =
        |dir: &str, count: u32| format!("node.id=1\nlog.dirs={dir}\nqueued.max.requests={count}\n");
    write_file(&now.join("server.properties"), properties("/var/lib/kafka/data", 600));

    let host = temp.path().join("host");
    let file = host.join("etc/kafka/server.properties");
    write_log_dir(&host.join("var/lib/kafka/data"));
    for (number, (dir, status)) in [("/srv/data", 0), ("/var/lib/kafka/data", 1)].iter().enumerate()
    {
        write_file(&file, properties(dir, 500));
        let backup = temp.path().join(format!("backup-{number}.tar.gz"));
        write_file(&backup, tar_gz(&host));
        let bundle = temp.path().join(format!("bundle-{number}.tar.gz"));
        kraftlens(["bundle", arg(&host), "--out", arg(&bundle)]);
        for before in [backup, bundle] {
            assert_eq!(kraftlens(["diff", arg(&before), arg(&now)]).status, *status, "{before:?}");
        }
    }

    let output = kraftlens(["diff", arg(&host), arg(&now), "--server-properties", arg(&file)]);
    assert!(output.err.contains("now/server.properties"), "{}", output.err);
}

#[test]
fn redacted_value_is_unknown_and_only_a_related_mistake_explains_an_error() {
    const FILE: &str = "process.roles=broker\nnode.id=1\nlog.dirs=/data\n\
        controller.quorum.voters=3000@c0:9093\ncontroller.listener.names=CONTROLLER\n\
        listeners=CLIENT://:9092,INTERNAL://:9091\ninter.broker.listener.name=INTERNAL\n\
        listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT\n\
        sasl.enabled.mechanisms=PLAIN\n";
    const JAAS: &str = "listener.name.client.plain.sasl.jaas.config";
    let temp = tempfile::tempdir().unwrap();
    let file = temp.path().join("server.properties");
    for (value, status) in [("*****", 0), ("<redacted>", 0), ("nonsense", 1)] {
        for key in [JAAS, "num.io.threads"] {
            write_file(&file, format!("{FILE}{key}={value}\n"));
            let output = kraftlens(["audit", arg(&file), "--release=4.1", "--fail-on=error"]);
            assert_eq!(output.status, status, "{}", output.out);
        }
    }

    write_log_dir(&temp.path().join("data"));
    let log = temp.path().join("server.log");
    write_file(
        &log,
        "[2026-03-01 00:00:00,000] ERROR [BrokerLifecycleManager id=1] Shutting down because we \
         were unable to register with the controller quorum. (kafka.server.BrokerLifecycleManager)\n",
    );
    for (key, is_cause) in [(JAAS, false), ("controller.quorum.voters", true)] {
        write_file(&file, format!("{FILE}{key}=nonsense\n"));
        let answer = run_json(&["audit", arg(temp.path()), "--server-log", arg(&log)]);
        let found = &answer["serverLog"];
        assert_eq!(found.to_string().contains(r#""confirmed""#), is_cause, "{found}");
    }
}

#[test]
fn broker_whose_record_cannot_be_decoded_is_not_called_unregistered() {
    let registration = broker(3, 3, 33, "c", &[]).to_bytes().unwrap();
    let data = cluster().into_iter().filter(|record| record.control_key().unwrap().is_none());
    let mut values: Vec<_> = data.map(|record| record.to_bytes().unwrap()).collect();
    let index = values.iter().position(|value| *value == registration).unwrap();
    let is_reported = |values: &[Vec<u8>]| {
        let temp = tempfile::tempdir().unwrap();
        write_raw_segment(temp.path(), values);
        codes(&only_cluster(&["audit", arg(temp.path())])).contains(&"unregistered-broker")
    };

    // The third byte of the frame is the version.
    values[index][2] = 9;
    assert!(!is_reported(&values));
    values.remove(index);
    assert!(is_reported(&values));
}

#[test]
fn broker_whose_batch_is_missing_from_a_snapshot_is_not_called_unregistered() {
    let log = Log::open(&samples().join("before.checkpoint"), &LogOptions::default()).unwrap();
    for has_gap in [true, false] {
        let mut bytes = Vec::new();
        let mut offset = 0;
        for batch in log.batches() {
            for record in batch.records().flatten() {
                let mut writer = BatchWriter::new(Offset(offset), Epoch(1), WRITE_TIME);
                if batch.header.is_control() {
                    writer = writer.control();
                } else if record.value.unwrap().starts_with(&[1, 0]) {
                    // A RegisterBrokerRecord.
                    offset += i64::from(has_gap);
                    continue;
                }
                writer.record(record.key, record.value).write(&mut bytes);
                offset += 1;
            }
        }

        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("copy.checkpoint");
        write_file(&path, bytes);
        let answer = only_cluster(&["audit", arg(&path)]);
        assert_eq!(
            codes(&answer).contains(&"unregistered-broker"),
            !has_gap,
            "{:?}",
            codes(&answer)
        );
    }
}

#[test]
fn copy_without_snapshots_is_doubted() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/running/rewritten-credentials.tar.zst");
    let node = temp.path().join("node");
    copy_dir(&unpack(&archive, "start", temp.path()), &node);
    for path in walk(&node).iter().filter(|path| arg(path).ends_with(".checkpoint")) {
        fs::remove_file(path).unwrap();
    }
    let tar = temp.path().join("node.tar");
    write_tar(&node, File::create(&tar).unwrap());
    for command in ["info", "audit"] {
        let text = kraftlens([command, arg(&tar)]).out;
        assert!(text.contains("*.checkpoint"), "{text}");
    }

    // Its records are sound, although they refer to what only the snapshots have.
    let aged = temp.path().join("aged");
    copy_dir(&samples().join("aged/kept"), &aged);
    for path in walk(&aged.join("__cluster_metadata-0")) {
        if arg(&path).ends_with(".checkpoint") {
            fs::remove_file(path).unwrap();
        }
    }
    let answer = only_cluster(&["audit", arg(&aged)]);
    assert_eq!(codes(&answer), ["state-before-unknown"]);
    assert!(!answer["problems"].to_string().contains("unknown-topic"));
    assert!(items(&answer["plan"]["loss"]["objects"]).is_empty());
}

#[test]
fn principal_can_be_pasted_as_it_is_printed() {
    const PRINCIPAL: &str = r"User:CN=app,O=Shop\, Inc";
    let temp = tempfile::tempdir().unwrap();
    let grant = acl(Uuid([42; 16]), ("t", 3), (PRINCIPAL, "*"), 3, 3);
    write(temp.path(), &[cluster(), vec![grant]].concat());
    let printed = PRINCIPAL.replace('\\', r"\\");
    assert!(kraftlens(["access", arg(temp.path())]).out.contains(&printed));

    for (principal, count) in [(PRINCIPAL, 1), (&printed, 1), ("User:CN=app,O=Shop, Inc", 0)] {
        let answer = run_json(&["access", arg(temp.path()), principal]);
        assert_eq!(items(&answer["rights"]).len(), count, "{principal}");
    }
}

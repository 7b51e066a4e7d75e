//! Archives and leftovers that users really have are read whole, or say why they are not.

use super::archives::write_tar;
use super::attachments::gzip;
use crate::cli::{arg, kraftlens};
use crate::support::{samples, sweep};
use std::fs;
use std::path::Path;
use std::process::{Command, Output};
use tar::{EntryType, Header};

const NODE: &str = "kafka-4.4.0-dynamic/controller-3001";

fn node_tar() -> Vec<u8> {
    let mut tar = Vec::new();
    write_tar(&samples().join(NODE), &mut tar);
    tar
}

/// The status, and all that `verify` prints.
fn verify(bytes: &[u8]) -> (i32, String) {
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join("node.tar.zst");
    fs::write(&path, bytes).unwrap();
    let ran = kraftlens(["verify", arg(&path)]);
    (ran.status, ran.out + &ran.err)
}

fn run_with_limit(limit: &str, args: &[&str]) -> Output {
    let script = format!(r#"ulimit {limit} && exec "$0" "$@""#);
    let mut shell = Command::new("sh");
    shell.args(["-c", &script, env!("CARGO_BIN_EXE_kraftlens")]).args(args).output().unwrap()
}

#[test]
fn skippable_frame_and_volume_label_are_no_damage() {
    let frame = zstd::encode_all(&node_tar()[..], 1).unwrap();
    let of_pzstd = [&b"\x50\x2a\x4d\x18\x04\0\0\0size"[..], &frame].concat();

    let mut label = Header::from_byte_slice(&[0; 512]).clone();
    label.set_path("nightly").unwrap();
    label.set_entry_type(EntryType::new(b'V'));
    label.set_cksum();
    let labeled = [label.as_bytes(), &node_tar()[..]].concat();

    for bytes in [of_pzstd, labeled] {
        let (status, text) = verify(&bytes);
        assert_eq!(status, 0, "{text}");
    }
}

#[test]
fn long_window_is_named_and_not_called_damage() {
    let mut encoder = zstd::Encoder::new(Vec::new(), 1).unwrap();
    encoder.window_log(28).unwrap();
    std::io::Write::write_all(&mut encoder, &node_tar()).unwrap();
    let (status, text) = verify(&encoder.finish().unwrap());
    assert!(status == 2 && text.contains("--long=31") && !text.contains("damaged"), "{text}");
}

#[test]
fn appended_archive_is_never_passed_over() {
    let twice = node_tar().repeat(2);
    for bytes in [gzip(&twice), twice] {
        let (status, text) = verify(&bytes);
        assert!(status != 0 && text.contains("a second archive is appended"), "{text}");
    }
    assert_eq!(verify(&[node_tar(), vec![0; 20 << 10]].concat()).0, 0);
}

fn append_file(tar: &mut tar::Builder<Vec<u8>>, name: &str, content: &[u8], size: u64) {
    let mut header = Header::new_gnu();
    header.set_mode(0o644);
    header.set_size(content.len() as u64);
    if size > content.len() as u64 {
        header.set_entry_type(EntryType::GNUSparse);
        let gnu = header.as_gnu_mut().unwrap();
        gnu.set_real_size(size);
        gnu.sparse[0].set_offset(0);
        gnu.sparse[0].set_length(content.len() as u64);
    }
    tar.append_data(&mut header, name, content).unwrap();
}

/// What `tar -cS` makes of a running broker with idle partitions, beside a heap dump.
fn write_broker(path: &Path, partition_count: usize) {
    let mut tar = tar::Builder::new(Vec::new());
    tar.append_dir_all("data", samples().join(NODE)).unwrap();
    append_file(&mut tar, "java.hprof", &b"JAVA PROFILE 1.0.2\0\x01".repeat(8192), 3 << 30);
    for partition in 0..partition_count {
        let mut add = |name: &str, content: &[u8], size| {
            append_file(&mut tar, &format!("data/idle-{partition}/{name}"), content, size);
        };
        add("00000000000000000000.index", &[1; 512], 10 << 20);
        add("00000000000000000000.log", b"", 0);
        add("00000000000000000000.timeindex", b"", 10 << 20);
        add("leader-epoch-checkpoint", b"0\n0\n", 0);
        add("partition.metadata", b"version: 0\ntopic_id: Kw2VS5wuTUquOQK7Rq2PBQ", 0);
    }
    fs::write(path, zstd::encode_all(&tar.into_inner().unwrap()[..], 1).unwrap()).unwrap();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn broker_with_many_partitions_is_read_under_a_memory_limit() {
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join("broker.tar.zst");
    write_broker(&path, if sweep::is_full() { 20_000 } else { 3500 });

    let output = run_with_limit("-d 2000000", &["list", arg(&path), "topics"]);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let expected = kraftlens(["list", arg(&samples().join(NODE)), "topics"]).out;
    assert_eq!(String::from_utf8(output.stdout).unwrap(), expected);
}

#[test]
fn file_of_a_killed_bundle_is_no_copy() {
    let temp = tempfile::tempdir().unwrap();
    let bundle = temp.path().join("monday.tar.gz");
    kraftlens(["bundle", arg(&samples().join(NODE)), "--out", arg(&bundle)]);
    let bytes = fs::read(&bundle).unwrap();
    let partial = temp.path().join(".kraftlens-0123456789abcdef.partial");

    for length in [bytes.len(), bytes.len() / 2] {
        fs::write(&partial, &bytes[..length]).unwrap();
        let ran = kraftlens(["verify", arg(temp.path())]);
        assert_eq!(ran.status, 0, "{}{}", ran.out, ran.err);
        assert!(!ran.out.contains(".partial") && ran.err.contains("delete"), "{}", ran.err);
    }
    fs::rename(partial, temp.path().join("tuesday.tar.gz")).unwrap();
    assert_eq!(kraftlens(["verify", arg(temp.path())]).status, 2);
}

#[test]
fn limit_on_the_file_size_gives_a_message_and_leaves_no_file() {
    let temp = tempfile::tempdir().unwrap();
    let out = temp.path().join("node.tar.gz");
    let output =
        run_with_limit("-f 1", &["bundle", arg(&samples().join(NODE)), "--out", arg(&out)]);
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(String::from_utf8(output.stderr).unwrap().contains("too large"));
    assert_eq!(fs::read_dir(temp.path()).unwrap().count(), 0);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn baseline_may_have_a_byte_order_mark_or_be_in_utf16() {
    let temp = tempfile::tempdir().unwrap();
    let baseline = temp.path().join("baseline.json");
    let demo = samples().join("demo");
    kraftlens(["audit", arg(&demo), "--write-baseline", arg(&baseline)]);
    let audit = || kraftlens(["audit", arg(&demo), "--baseline", arg(&baseline)]).out;
    let expected = audit();
    assert!(expected.starts_with("No new problems"), "{expected}");

    let marked = format!("\u{feff}{}", fs::read_to_string(&baseline).unwrap());
    for bytes in [marked.encode_utf16().flat_map(u16::to_le_bytes).collect(), marked.into_bytes()] {
        fs::write(&baseline, bytes).unwrap();
        assert_eq!(audit(), expected);
    }
}

#[test]
fn archive_that_powershell_has_converted_is_named() {
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join("node.tar.gz");
    fs::write(&path, b"\xff\xfe\x1f\0\xef\0\x08\0\0\0\0\0\0\0\0\0").unwrap();
    let ran = kraftlens(["verify", arg(&path)]);
    assert!(ran.status == 2 && ran.err.contains("converted to UTF-16"), "{}", ran.err);
}

#[test]
fn utf16_is_named_in_each_file_that_it_makes_unreadable() {
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join("file.json");
    let demo = samples().join("demo");
    let [file, demo] = [arg(&path), arg(&demo)];
    let json = "{\"name\": \"M\u{fc}ller\"}";
    let plan = "kraftlens recovery plan 2 0\n{}\n";
    let marked_plan = format!("\u{feff}{plan}");
    let cases: [(&str, &[&str]); 6] = [
        (json, &["audit", demo, "--baseline", file]),
        (json, &["info", demo, "--schema", file]),
        (json, &["diff", demo, demo, "--expect", file]),
        (plan, &["verify", file]),
        (&marked_plan, &["verify", file]),
        (&marked_plan, &["apply", file, "--node", "1", arg(temp.path())]),
    ];
    for (text, args) in cases {
        let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for (bytes, is_utf16) in [(little, true), (big, true), (b"{ not JSON".to_vec(), false)] {
            fs::write(&path, bytes).unwrap();
            let ran = kraftlens(args);
            assert_ne!(ran.status, 0, "{args:?}");
            assert_eq!(ran.err.contains("UTF-16"), is_utf16, "{args:?}: {}", ran.err);
        }
    }
}

//! A CRC is shown exactly if it covers no hidden byte.

use crate::cli::{arg, kraftlens, run_json};
use crate::support::builder::{self, T, config, scram, topic};
use kraftlens::internal::record::RecordBuilder;
use std::fs;
use std::path::Path;

const SEGMENT: &str = "00000000000000000000.log";

/// Writes a log of one batch, and returns the CRC that it stores.
fn write_batch(dir: &Path, record: RecordBuilder, is_damaged: bool) -> String {
    builder::write(dir, &[record]);
    let mut bytes = fs::read(dir.join(SEGMENT)).unwrap();
    bytes[20] ^= u8::from(is_damaged);
    fs::write(dir.join(SEGMENT), &bytes).unwrap();
    u32::from_be_bytes(bytes[17..21].try_into().unwrap()).to_string()
}

#[test]
fn every_format_shows_the_same_crcs() {
    let setting = |key, value| config(4, "", key, value);
    for (record, is_damaged, is_shown) in [
        (topic("t", T), false, true),
        (topic("t", T), true, true),
        (setting("num.io.threads", Some("8")), false, true),
        (setting("ssl.key.password", None), false, true),
        (setting("num.io.threads", Some("8")), true, false),
        (setting("ssl.key.password", Some("changeit")), false, false),
        (setting("ssl.key.password", Some("changeit")), true, false),
        (scram("alice", 1, 1, 4096), false, false),
        (topic("t", T).raw_tag(77, b"changeit".to_vec()), false, false),
        (topic("t", T).trailing_bytes(b"changeit"), false, false),
    ] {
        let temp = tempfile::tempdir().unwrap();
        let crc = write_batch(temp.path(), record, is_damaged);
        let path = arg(temp.path());
        for format in ["-ojsonl", "-odump-log", "--raw"] {
            let out = kraftlens(["records", path, format]).out;
            assert_eq!(out.contains(&crc), is_shown, "{out}");
            assert!(kraftlens(["records", path, format, "--reveal"]).out.contains(&crc));
        }
        if is_damaged {
            let problems = run_json(&["list", path, "problems", "--where=code=crc-mismatch"]);
            assert_eq!(problems["rows"][0]["found"] == crc, is_shown, "{problems}");
            assert!(kraftlens(["records", path, "-ojsonl"]).out.contains("\"crcValid\":false"));
        }
    }
}

#[test]
fn masked_batch_shows_its_own_crc() {
    let temp = tempfile::tempdir().unwrap();
    let log = temp.path().join("log");
    let crc = write_batch(&log, config(4, "", "ssl.key.password", Some("changeit")), false);
    let bundle = temp.path().join("b.tgz");
    kraftlens(["bundle", arg(&log), "--out", arg(&bundle)]);

    let out = kraftlens(["records", arg(&bundle), "-odump-log"]).out;
    assert!(out.contains(" crc: ") && !out.contains(&crc), "{out}");
    assert!(!out.contains("crc: [redacted]"), "{out}");
}

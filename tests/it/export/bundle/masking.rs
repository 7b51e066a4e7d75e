//! What a masked bundle leaves out, and what it keeps.

use super::{decompress, pack, unpack};
use crate::assessed::{assess_path, find};
use crate::cli::secrets::{canaries, encodings, write_secrets};
use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{WRITE_TIME, batch_bytes, cluster, config, scram, topic, write};
use crate::support::{samples, sweep, walk};
use kraftlens::internal::log::writer::{BatchWriter, control_key, segment_name, update_crc};
use kraftlens::{Epoch, Log, LogOptions, Offset, Uuid};
use std::fs;
use std::path::Path;

const METADATA: &str = "data/__cluster_metadata-0";

fn contains(bytes: &[u8], word: &str) -> bool {
    encodings(word).iter().any(|form| memchr::memmem::find(bytes, form.as_bytes()).is_some())
}

/// Batches with a valid CRC, each with a secret in another place.
fn valid_batches_with_secrets(plant: &mut impl FnMut(&str) -> String) -> Vec<u8> {
    let new = || BatchWriter::new(Offset(100), Epoch(1), WRITE_TIME);
    let password = |text: &str| config(4, "1", "ssl.key.password", Some(text)).to_bytes().unwrap();
    let valid = [
        new().record(
            None,
            Some(
                &config(4, "1", "my.plugin.setting", Some(&plant("unknown-key")))
                    .to_bytes()
                    .unwrap(),
            ),
        ),
        new().record(
            None,
            Some(
                &topic("t", Uuid([9; 16]))
                    .raw_tag(77, plant("tag").into_bytes())
                    .to_bytes()
                    .unwrap(),
            ),
        ),
        new().record(None, Some(&[&[1, 99, 0], plant("unknown-type").as_bytes()].concat())),
        new().record(None, Some(&[&[1, 2, 9], plant("unknown-version").as_bytes()].concat())),
        new().record(Some(plant("record-key").as_bytes()), Some(plant("no-frame").as_bytes())),
        new().control().record(Some(&control_key(99)), Some(plant("control").as_bytes())),
        new()
            .record(None, Some(&password(&plant("compressed"))))
            .compressed(4, |all| zstd::encode_all(all, 1).unwrap()),
        new().record(None, Some(plant("bad-codec").as_bytes())).add_attributes(1),
        new()
            .record(None, None)
            .compressed(0, |all| [all, plant("after-records").as_bytes()].concat()),
    ];
    let mut log = Vec::new();
    valid.iter().for_each(|batch| batch.write(&mut log));
    log
}

/// Writes a node with a secret in each place, and returns the secrets.
fn write_hiding_places(node: &Path) -> Vec<String> {
    let dir = node.join(METADATA);
    let mut planted = Vec::new();
    write_secrets(&dir);
    let mut plant = |place: &str| {
        planted.push(format!("canary-{place}-99"));
        planted.last().unwrap().clone()
    };

    let mut log = valid_batches_with_secrets(&mut plant);
    let mut batch = |place| {
        batch_bytes(
            Offset(101),
            Epoch(1),
            WRITE_TIME,
            &[config(4, "1", "a.password", Some(&plant(place)))],
        )
    };
    let mut bad_crc = batch("crc");
    let mut bad_frame = batch("frame");
    let salvaged = batch("salvaged");
    let truncated = batch("cut");
    bad_crc[70] ^= 1;
    bad_frame[61] = 0x7f;
    update_crc(&mut bad_frame);
    log.extend([bad_crc, bad_frame, plant("garbage").into_bytes(), salvaged].concat());
    let config = format!(
        "node.id=1\n\
         log.dirs=/data\n\
         #ssl.key.password={}\n\
         ssl.keystore.password={}\n\
         plugin.x={}\n\
         sasl.jaas.config=Module \\\n  \
         user_a=\"{}\"\n  \
         user_b=\"{}\";\n\
         {}\n\
         num.partitions=1 # was {}\n\
         zookeeper.connect=u:{}@zk:2181\n\
         ssl.keystore.location=/k.jks ({})\n\
         super.users=User:a pw {}\n\
         ssl.keystore.type={}\n\
         process.roles=controller,{}\n\
         principal.builder.class={}\n",
        plant("comment"),
        plant("property"),
        plant("plugin"),
        plant("jaas"),
        plant("continuation"),
        plant("bare-line"),
        plant("inline-comment"),
        plant("address"),
        plant("after-path"),
        plant("after-principal"),
        plant("word"),
        plant("role"),
        plant("class"),
    );
    let files = [
        (dir.join(segment_name(Offset(100))), log),
        (dir.join(segment_name(Offset(200))), truncated[..truncated.len() - 1].to_vec()),
        (dir.join(segment_name(Offset(300))), plant("text").into_bytes()),
        (dir.join("00000000000000000000.index"), plant("index").into_bytes()),
        (dir.join("quorum-state"), plant("quorum").into_bytes()),
        (dir.join("notes.txt"), plant("notes").into_bytes()),
        (
            node.join("data/meta.properties"),
            format!("#{}\nversion=1\nnode.id=1\ncluster.id=c\n", plant("meta")).into(),
        ),
        (node.join("server.properties"), config.into()),
    ];
    files.iter().for_each(|(path, bytes)| fs::write(path, bytes).unwrap());
    planted.extend(canaries().into_iter().map(str::to_owned));
    planted
}

/// The report, and all exported tables.
fn report_and_export(path: &Path, out: &Path) -> [String; 2] {
    kraftlens(["export", arg(path), "-o", "jsonl", "--cluster-name", "c", "--out", arg(out)]);
    let tables = walk(out)
        .into_iter()
        .filter(|path| path.is_file())
        .map(|path| fs::read_to_string(path).unwrap());
    let tables = tables.collect();
    fs::remove_dir_all(out).unwrap();
    [kraftlens(["report", arg(path), "--out", "-"]).out, tables]
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn planted_secrets_are_only_in_an_exact_bundle() {
    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("node");
    let planted = write_hiding_places(&node);
    let exact = decompress(&pack(&node, &temp.path().join("exact.tar.gz"), true));
    let masked = pack(&node, &temp.path().join("masked.tar.gz"), false);
    let printed =
        kraftlens(["records", arg(&masked), "--reveal", "--include-damaged", "-o", "jsonl"]).out;
    assert!(printed.contains("ssl.keystore.password"));
    let original = assess_path(&node);
    let packed = assess_path(&masked);
    let masked = decompress(&masked);
    let shared = report_and_export(&node, &temp.path().join("tables")).concat();
    for word in &planted {
        // Files that Kafka did not write are never bundled.
        assert_eq!(contains(&exact, word), !word.contains("notes"), "{word}");
        assert!(!contains(&masked, word) && !contains(printed.as_bytes(), word), "{word} leaks");
        assert!(!contains(shared.as_bytes(), word), "{word}");
    }
    let codes = |answer: &kraftlens::internal::plan::Assessment| {
        let defects = answer.cluster.nodes[0].defects().stored().iter();
        defects
            .map(|defect| (defect.code, defect.severity, defect.location.offset))
            .collect::<Vec<_>>()
    };
    assert_eq!(codes(&packed), codes(&original));
    assert!(find(&packed, "crc-mismatch").is_some());
}

/// Otherwise a checksum or a hash would confirm a guessed password.
#[test]
fn bundle_does_not_depend_on_the_secrets() {
    let bundles = [("hunter2", 1), ("letmein", 2)].map(|(password, key)| {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join(METADATA);
        let records = [config(4, "", "ssl.key.password", Some(password))];
        write(&dir, &[&cluster()[..], &records, &[scram("carol", 1, key, 4096)]].concat());
        let mut damaged = batch_bytes(Offset(500), Epoch(1), WRITE_TIME, &records);
        damaged[66] ^= 1;
        fs::write(dir.join(segment_name(Offset(500))), [&damaged[..], &damaged[..90]].concat())
            .unwrap();
        decompress(&pack(&dir, &temp.path().join("b.tar.gz"), false))
    });
    assert!(bundles[0] == bundles[1]);
}

/// With a wrong length, the reader interprets the password or the CRC as a length, an offset or a
/// timestamp.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn report_and_export_do_not_depend_on_the_secrets() {
    fn shorten(batch: &mut [u8], by: usize) {
        let length = (batch.len() - 12 - by) as u32;
        batch[8..12].copy_from_slice(&length.to_be_bytes());
    }
    type Damage = fn(&mut Vec<u8>);
    let damages: [(&str, Damage); 7] = [
        ("crc-mismatch", |batch| shorten(batch, 24)),
        ("crc-mismatch", |batch| batch[66] ^= 1),
        ("not-a-batch", |batch| shorten(batch, 24)),
        ("cut-batch", |batch| shorten(batch, 14)),
        ("unsupported-magic", |batch| batch[16] = 1),
        ("not-a-batch", |batch| drop(batch.splice(..0, [0, 0, 0, 0, 0, 0, 0, 1, 0x7f]))),
        // The longer key includes the value's length byte, so the value's first letter is read as
        // its length.
        ("bad-record", |batch| {
            let key = memchr::memmem::find(batch, b"ssl.key").unwrap();
            batch[key - 1] += 1;
            update_crc(batch);
        }),
    ];
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join(METADATA);
    write(&dir, &cluster());
    for (code, damage) in sweep::one_in(4, damages) {
        let outputs = ["hunter2-hunter2-hunter2", "letmein-letmein-letmein"].map(|password| {
            let mut batch = batch_bytes(
                Offset(500),
                Epoch(1),
                WRITE_TIME,
                &[config(4, "", "ssl.key.password", Some(password))],
            );
            damage(&mut batch);
            fs::write(dir.join(segment_name(Offset(500))), batch).unwrap();
            report_and_export(&dir, &temp.path().join("out"))
        });
        assert!(outputs[0][1].contains(&format!("\"{code}\"")), "{code}");
        assert!(code != "crc-mismatch" || outputs[0][0].contains(code));
        assert_eq!(outputs[0], outputs[1]);
    }
}

#[test]
fn file_with_a_mask_is_recognized_wherever_it_is_copied() {
    let temp = tempfile::tempdir().unwrap();
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001");
    unpack(&pack(&sample, &temp.path().join("b.tar.gz"), false), temp.path());
    let is_masked = |path: &Path| Log::open(path, &LogOptions::default()).unwrap().is_masked();
    assert!(is_masked(&temp.path().join("b")) && !is_masked(&sample));
    let mut snapshots =
        walk(&temp.path().join("b")).into_iter().filter(|path| arg(path).ends_with("1.checkpoint"));
    let copy = temp.path().join("monday.checkpoint");
    fs::copy(snapshots.next_back().unwrap(), &copy).unwrap();
    assert!(is_masked(&copy));
    fs::copy(&copy, temp.path().join("unnamed")).unwrap();
    assert!(is_masked(&pack(
        &temp.path().join("unnamed"),
        &temp.path().join("again.tar.gz"),
        false
    )));
    let again = kraftlens([
        "bundle",
        arg(&copy),
        "--reveal",
        "--out",
        arg(&temp.path().join("backup.tar.gz")),
    ]);
    assert_eq!(again.status, 2);
}

#[test]
fn diff_takes_a_masked_baseline_and_restores_no_mask() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join(METADATA);
    let secrets =
        |text, key| [config(4, "", "ssl.key.password", Some(text)), scram("carol", 1, key, 4096)];
    let start =
        [cluster(), secrets("old", 1).into(), vec![config(4, "", "plugin.x", Some("text"))]]
            .concat();
    write(&dir, &start);
    let baseline = pack(&dir, &temp.path().join("b.tar.gz"), false);
    let changes = || {
        let answer = run_json(&["diff", arg(&baseline), arg(&dir)]);
        assert_eq!(answer["masked"], true);
        items(&answer["changes"]).len()
    };
    write(&dir, &[&start[..], &secrets("longer", 2)].concat());
    assert_eq!(changes(), 2);
    assert_eq!(kraftlens(["diff", arg(&baseline), arg(&dir)]).status, 1);
    write(
        &dir,
        &[start, vec![config(4, "", "ssl.key.password", None), topic("new", Uuid([9; 16]))]]
            .concat(),
    );
    assert_eq!(changes(), 2);
    let script = kraftlens(["diff", arg(&baseline), arg(&dir), "--reveal", "-o", "commands"]).out;
    assert!(
        script.contains("ssl.key.password") && !script.contains("ssl.key.password="),
        "{script}"
    );
}

#[test]
fn history_still_has_a_changed_password() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join(METADATA);
    let secrets =
        |text, key| [config(4, "", "ssl.key.password", Some(text)), scram("carol", 1, key, 4096)];
    write(&dir, &[cluster(), secrets("old", 1).into(), secrets("new", 2).into()].concat());
    let masked = pack(&dir, &temp.path().join("b.tar.gz"), false);
    for object in [&[][..], &["scram:carol"]] {
        let history = |path| kraftlens([&["history", arg(path)], object].concat()).out;
        assert!(history(&dir).contains("carol"));
        assert_eq!(history(&masked), history(&dir));
    }
}

//! The law that output without `--reveal` is the same for any two secrets of one length. Unlike a
//! search for canaries, it also finds what is only derived from a secret, such as a checksum.

use super::every_output::{Inputs, choices};
use super::joined_values::{LEAKING_LINES, write_broker};
use super::screens::visit_screens;
use crate::cli::arg;
use crate::support::builder::{self, T, WRITE_TIME, batch_bytes, broker, config, scram, topic};
use crate::support::{sha256, sweep};
use itertools::Itertools as _;
use kraftlens::internal::cli;
use kraftlens::internal::log::writer::{segment_name, update_crc};
use kraftlens::internal::record::RecordBuilder;
use kraftlens::internal::tui::HeadlessApp;
use kraftlens::{Epoch, Offset};
use regex::Regex;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::LazyLock;

/// What happens to the batch that has the secrets.
const DAMAGES: [fn(&mut Vec<u8>); 9] = [
    |_| {},
    // The CRC, a key, the magic and the length.
    |batch| batch[18] ^= 1,
    |batch| *first_byte_of(batch, "password") ^= 1,
    |batch| batch[16] = 1,
    |batch| batch[11] ^= 4,
    |batch| batch.truncate(batch.len() - 5),
    |batch| batch[70..80].fill(0),
    |batch| drop(batch.splice(..0, [0, 0, 0, 0, 0, 0, 0, 1, 0x7f])),
    // A record that cannot be decoded, under a valid CRC.
    |batch| {
        *first_byte_of(batch, "\u{11}ssl.key.password") += 1;
        update_crc(batch);
    },
];

fn first_byte_of<'a>(batch: &'a mut [u8], text: &str) -> &'a mut u8 {
    let position = memchr::memmem::find(batch, text.as_bytes()).unwrap();
    &mut batch[position]
}

/// Two words of one length, which depends on the seed.
fn secrets(seed: usize) -> [String; 2] {
    [("x", 'a'), ("k", 'b')].map(|(start, side)| {
        let digits = sha256(format!("{seed}{side}").as_bytes());
        format!("{start}{}", &digits[..7 + seed % 20])
    })
}

fn records_with(secret: &str) -> Vec<RecordBuilder> {
    let credential = ["Salt", "StoredKey", "ServerKey"]
        .into_iter()
        .fold(scram("carol", 1, 0, 4096), |record, field| record.set(field, secret.as_bytes()));
    vec![
        config(4, "", "ssl.key.password", Some(secret)),
        config(4, "1", "metric.reporters", Some(&format!("admin:{secret}@host"))),
        config(4, "1", "ssl.keystore.type", Some(&format!("${{env:TYPE:-{secret}}}"))),
        config(2, "t", "x.sink.login", Some(secret)),
        credential,
        builder::token("new", "User:carol").raw_tag(77, secret.as_bytes()),
        broker(4, 3, 33, "d", &[("vendor.sk", Some(secret))]),
    ]
}

/// Writes a broker that has the secret in its log and its `server.properties`.
fn write_node(node: &Path, seed: usize, secret: &str) {
    let line = LEAKING_LINES[seed % LEAKING_LINES.len()];
    let lines = format!("ssl.key.password=SECRET\ndelegation.token.secret.key=SECRET\n{line}");
    write_broker(node, &lines.replace("SECRET", secret));

    let batch = |offset: usize, records: &[RecordBuilder]| {
        batch_bytes(Offset(offset as i64), Epoch(1), WRITE_TIME, records)
    };
    let mut before = builder::cluster();
    // A control record cannot share their batch.
    before.pop();
    let records = records_with(secret);
    let mut damaged = batch(before.len(), &records);
    // Each line meets another damage in the next round.
    DAMAGES[(seed + seed / LEAKING_LINES.len()) % DAMAGES.len()](&mut damaged);
    let mut segment = [batch(0, &before), damaged].concat();
    if seed.is_multiple_of(2) {
        segment.extend(batch(before.len() + records.len(), &[builder::producer_ids(9000)]));
    }
    let path = node.join("data/__cluster_metadata-0").join(segment_name(Offset(0)));
    fs::write(path, segment).unwrap();
}

/// Without the time at which it was made. That time also changes the compressed size of a bundle,
/// whose headers and contents are compared instead.
fn timeless(output: &str) -> String {
    static NOW: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"20[2-9][0-9]-[0-9]{2}-[0-9]{2}[T ][0-9:.]+|\b[12][0-9]{12}\b").unwrap()
    });
    static BUNDLE_SIZE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?m)^(Packed .* into .*) \([0-9.]+ KiB\)").unwrap());
    BUNDLE_SIZE.replace_all(&NOW.replace_all(output, ""), "$1").into_owned()
}

/// `observe` returns outputs, each with how it was made. Both secrets are written to one place.
fn assert_same_outputs(seed: usize, observe: impl Fn(&Inputs) -> Vec<(String, String)>) {
    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("node");
    let inputs = Inputs {
        node: node.join("data"),
        cluster: node.clone(),
        without_secrets: temp.path().join("other"),
        server_properties: node.join("server.properties"),
        plan: temp.path().join("plan"),
        out: temp.path().join("out"),
    };
    builder::write(&inputs.without_secrets, &[topic("t", T)]);

    let [one, other] = secrets(seed).map(|secret| {
        write_node(&node, seed, &secret);
        observe(&inputs)
    });
    assert!(one.iter().any(|(_, output)| output.contains("[redacted]")), "seed {seed}");
    let mut differences = BTreeMap::new();
    for ((source, one), (_, other)) in one.iter().zip(&other) {
        let [one, other] = [one, other].map(|output| timeless(output));
        if one != other {
            let lines = one.lines().zip(other.lines()).find(|(one, other)| one != other);
            differences.insert(source.clone(), format!("{lines:?}"));
        }
    }
    assert!(differences.is_empty(), "seed {seed}: {differences:#?}");
}

fn run_all(inputs: &Inputs, lines: Vec<Vec<String>>) -> Vec<(String, String)> {
    let run = |line: Vec<String>| {
        let (output, errors) = inputs.run(&line);
        (line.join(" "), output + &errors)
    };
    lines.into_iter().map(run).collect()
}

/// The commands that quote most of a node's files.
fn main_outputs(inputs: &Inputs) -> Vec<(String, String)> {
    let node = arg(&inputs.cluster);
    let out = inputs.out.join("out");
    let lines = choices(&[
        &["records", node, "--raw", "--include-damaged"],
        &["records", node, "-ojsonl"],
        &["records", node, "-odump-log"],
        &["audit", node, "-ojson"],
        &["list", node, "effective-configs", "-ojson"],
        &["access", node, "topic:t", "-ojson"],
        &["preflight", node, "4.5", "-ojson"],
        &["report", node, "--out", arg(&out)],
        &["bundle", node, "--out", arg(&out)],
    ]);
    run_all(inputs, lines)
}

/// One for each line of a `server.properties`, and three for each damage.
fn seeds() -> Vec<usize> {
    match sweep::requested_seeds() {
        Some(seeds) => seeds.map(|seed| seed as usize).collect(),
        None => (0..LEAKING_LINES.len()).collect(),
    }
}

#[test]
fn damaged_batch_gives_the_same_answers_for_two_secrets() {
    assert_same_outputs(2, main_outputs);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_command_gives_the_same_output_for_two_secrets() {
    const PARTS: usize = 9;
    for seed in seeds() {
        assert_same_outputs(seed, |inputs| {
            let all = cli::command().get_subcommands().map(|it| inputs.command_lines(it)).concat();
            let mut lines = all.into_iter().skip(seed / 3 % PARTS).step_by(PARTS).collect_vec();
            // The ID of a plan is a hash of its secrets.
            lines.retain(|line| {
                line[0] != "recover"
                    && !line.iter().any(|it| it == "--checksums" || it == "--reveal")
            });
            [main_outputs(inputs), run_all(inputs, sweep::one_in(8, lines))].concat()
        });
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_screen_is_the_same_for_two_secrets() {
    for seed in seeds() {
        assert_same_outputs(seed, |inputs| {
            let mut browser = HeadlessApp::open_inline(&inputs.cluster).unwrap();
            browser.resize(180, 50).wait_for_screen();
            visit_screens(&mut browser, sweep::quick_or_full(40, 10) + seed % 9)
        });
    }
}

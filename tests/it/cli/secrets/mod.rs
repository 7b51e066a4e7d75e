//! Plants a canary secret in every place that is masked, and searches every output for it.

mod checksums;
mod every_output;
mod joined_values;
mod same_output;
mod screens;
mod server_logs;

use super::{arg, kraftlens, write_raw_segment};
use crate::support::builder;
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::log::writer::{BatchWriter, control_key, segment_name};
use kraftlens::internal::record::{OwnedValue, fields, record};
use std::path::Path;

/// Each place has its own canary, so that a leak shows where it came from.
const SCRAM: [&str; 3] = ["canary-salt-01", "canary-stored-02", "canary-server-03"];
const SHOWN_WHEN_REVEALED: [(&str, &str); 19] = [
    ("ssl.keystore.password", "canary-bare-04"),
    ("listener.name.ext.ssl.key.password", "canary-listener-05"),
    ("listener.name.ext.scram-sha-256.sasl.jaas.config", "canary-mechanism-06"),
    ("config.providers.vault.param.ssl.keystore.password", "canary-provider-07"),
    ("my.secret.thing", "canary-telling-08"),
    ("some.API.Token", "canary-token-09"),
    ("db.credentials", "canary-credential-10"),
    ("tls.key", "canary-key-11"),
    ("private.thing", "canary-private-12"),
    ("db.pwd", "canary-pwd-18"),
    ("passwd", "canary-passwd-19"),
    // Keys that do not look secret, and one that Kafka defines.
    ("metrics.url", "https://user:canary-url-20@host/x"),
    ("opts", "-Djavax.net.ssl.keyStorePassword=canary-option-21"),
    ("header", "Authorization: Bearer canary-bearer-22"),
    ("login", "Module required user=\"a\" password=\"canary-login-23\";"),
    ("metric.reporters", "x?password=canary-defined-24"),
    // Nothing gives these away, except that Kafka does not define them.
    ("s3.sk", "canary-plugin-26"),
    ("plugin.auth", "admin canary-plugin-27"),
    ("otel.exporter.otlp.headers", "x-team=canary-plugin-28"),
];
const STATIC: [(&str, &str); 3] = [
    ("vendor.sk", "canary-static-29"),
    ("vendor.secret", "canary-static-13"),
    ("log.dirs", "ftp://u:canary-reported-25@host"),
];
/// Canaries in bytes that cannot be decoded. They appear only when the raw record value is printed.
const UNDECODABLE: [&str; 3] = ["canary-undecodable-14", "canary-leftover-15", "canary-broken-16"];

/// Under a key that Kafka does not define, on a topic, a subscription of client metrics, a group
/// and a resource of an unknown type.
const VENDOR_VALUES: [(i8, &str); 4] =
    [(2, "canary-topic-30"), (16, "canary-metrics-31"), (32, "canary-group-32"), (99, "canary-33")];
/// Canaries outside any known field, in records whose types have no secrets.
const UNPARSED: [&str; 9] = [
    "canary-type-60",
    "canary-version-61",
    "canary-tag-62",
    "canary-leftover-63",
    "canary-malformed-64",
    "canary-key-65",
    "canary-header-name-66",
    "canary-header-value-67",
    "canary-control-68",
];

/// Extracts the canary from a value.
fn canary(value: &str) -> &str {
    let from = value.find("canary-").unwrap();
    let rest = &value[from..];
    let end = rest.find(|c: char| !(c.is_ascii_alphanumeric() || c == '-'));
    &rest[..end.unwrap_or(rest.len())]
}

pub(crate) fn write_secrets(dir: &Path) {
    let mut values = vec![
        record("FeatureLevelRecord", 0)
            .set("Name", "metadata.version")
            .set("FeatureLevel", 25i16)
            .to_bytes()
            .unwrap(),
        record("UserScramCredentialRecord", 0)
            .set("Name", "alice")
            .set("Mechanism", 1i8)
            .set("Salt", SCRAM[0].as_bytes())
            .set("StoredKey", SCRAM[1].as_bytes())
            .set("ServerKey", SCRAM[2].as_bytes())
            .set("Iterations", 4096i32)
            .to_bytes()
            .unwrap(),
    ];
    let config = |kind: i8, resource: &str, key: &str, value: &str| {
        record("ConfigRecord", 0)
            .set("ResourceType", kind)
            .set("ResourceName", resource)
            .set("Name", key)
            .set("Value", value)
    };
    for (key, value) in SHOWN_WHEN_REVEALED {
        values.push(config(4, "1", key, value).to_bytes().unwrap());
        values.push(config(4, "", key, value).to_bytes().unwrap());
    }
    values.push(builder::topic("t", builder::T).to_bytes().unwrap());
    for (kind, value) in VENDOR_VALUES {
        values.push(config(kind, "t", "x.sink.login", value).to_bytes().unwrap());
    }
    let pairs = STATIC.map(|(key, value)| fields().set("Name", key).set("Value", value).into());
    values.push(
        record("RegisterBrokerRecord", 5)
            .set("BrokerId", 1i32)
            .set("IncarnationId", Uuid([3; 16]))
            .set("BrokerEpoch", 5i64)
            .set("StaticConfigs", Vec::<OwnedValue>::from(pairs))
            .to_bytes()
            .unwrap(),
    );
    // A truncated ConfigRecord, one with trailing bytes, and a truncated SCRAM credential.
    let mut truncated = config(4, "2", "ssl.keystore.password", UNDECODABLE[0]).to_bytes().unwrap();
    truncated.truncate(truncated.len() - 1);
    values.push(truncated);
    let leftover =
        config(4, "3", "log.cleaner.threads", "1").trailing_bytes(UNDECODABLE[1].as_bytes());
    values.push(leftover.to_bytes().unwrap());
    let mut broken = record("UserScramCredentialRecord", 0)
        .set("Name", "bob")
        .set("Mechanism", 1i8)
        .set("Salt", UNDECODABLE[2].as_bytes())
        .set("Iterations", 4096i32)
        .to_bytes()
        .unwrap();
    broken.truncate(broken.len() - 2);
    values.push(broken);
    write_raw_segment(dir, &values);
    append_unparsed_bytes(dir, values.len());
}

fn append_unparsed_bytes(dir: &Path, record_count: usize) {
    let [kind, version, tag, leftover, malformed, key, name, header, control] =
        UNPARSED.map(str::as_bytes);
    let topic = |byte: u8| builder::topic(&format!("t{byte}"), Uuid([byte; 16]));
    let cut_short = builder::topic(UNPARSED[4], Uuid([7; 16])).to_bytes().unwrap();
    assert!(cut_short.windows(malformed.len()).any(|part| part == malformed));

    let start = Offset(record_count as i64);
    let data = BatchWriter::new(start, Epoch(1), Timestamp(1_700_000_000_000))
        .record(None, Some(&[&[1, 99, 0], kind].concat()))
        .record(None, Some(&[&[1, 2, 99], version].concat()))
        .record(None, Some(&topic(4).raw_tag(77, tag).to_bytes().unwrap()))
        .record(None, Some(&topic(5).trailing_bytes(leftover).to_bytes().unwrap()))
        .record(None, Some(&cut_short[..cut_short.len() - 4]))
        .record_with_headers(
            0,
            Some(key),
            Some(&topic(6).to_bytes().unwrap()),
            &[(name, Some(header))],
        );
    // A KRaftVersionRecord, and more bytes.
    let with_leftover =
        BatchWriter::new(data.next_offset(), Epoch(1), Timestamp(1_700_000_000_000))
            .control()
            .record(Some(&control_key(5)), Some(&[b"\0\0\0\x01\0", control].concat()));

    let segment = dir.join(segment_name(Offset(0)));
    let mut bytes = std::fs::read(&segment).unwrap();
    data.write(&mut bytes);
    with_leftover.write(&mut bytes);
    std::fs::write(segment, bytes).unwrap();
}

/// The word in plain text, hex and base64. Base64 depends on the preceding bytes, so for each of
/// the three alignments this returns the part that depends only on the word.
pub(crate) fn encodings(word: &str) -> Vec<String> {
    let mut all = vec![word.to_owned()];
    let hex: String = word.bytes().map(|b| format!("{b:02x}")).collect();
    all.extend([hex.to_uppercase(), hex]);
    for shift in 0..3 {
        let shifted = [vec![0; shift], word.as_bytes().to_vec()].concat();
        for engine in [STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
            let text = engine.encode(&shifted);
            // Keep only the complete three-byte groups after the shift.
            let from = shift.div_ceil(3) * 4;
            let to = shifted.len() / 3 * 4;
            all.push(text[from..to].to_owned());
        }
    }
    all
}

pub(crate) fn canaries() -> Vec<&'static str> {
    let configs = SHOWN_WHEN_REVEALED.iter().map(|(_, value)| canary(value));
    SCRAM
        .into_iter()
        .chain(configs)
        .chain(STATIC.map(|(_, value)| canary(value)))
        .chain(VENDOR_VALUES.map(|(_, value)| value))
        .chain(UNDECODABLE)
        .chain(UNPARSED)
        .collect()
}

#[test]
fn numbers_booleans_and_known_keys_stay_visible() {
    let temp = tempfile::tempdir().unwrap();
    let configs =
        [("a.threads", "8"), ("b.ratio", "0.75"), ("c.on", "TRUE"), ("compression.type", "lz4")];
    builder::write(
        temp.path(),
        &configs.map(|(key, value)| builder::config(4, "", key, Some(value))),
    );

    let listed = super::run_json(&["list", "configs", arg(temp.path())]);
    for (index, (_, value)) in configs.into_iter().enumerate() {
        assert_eq!(listed["rows"][index]["value"], value);
    }
}

/// The user, the mechanism and the presence of a value are not secret.
#[test]
fn only_the_secret_part_is_masked() {
    let temp = tempfile::tempdir().unwrap();
    write_secrets(temp.path());
    let node = "/image/scram/SCRAM-SHA-256/alice";
    let ran = kraftlens(["cat", arg(temp.path()), node, "--format", "kafka"]);
    assert_eq!(
        ran.out,
        "ScramCredentialData(salt=[redacted], storedKey=[redacted], serverKey=[redacted], \
         iterations=4096)\n"
    );
}

/// Filters see the masked value. Otherwise a secret could be guessed one letter at a time.
#[test]
fn filters_do_not_match_masked_values() {
    let temp = tempfile::tempdir().unwrap();
    write_secrets(temp.path());
    let count = |filter: &str, reveal: &[&str]| {
        let mut args = vec!["list", "configs", arg(temp.path()), "--format", "jsonl"];
        args.extend(["--where", filter]);
        args.extend(reveal);
        kraftlens(args).out.lines().count()
    };
    let all = SHOWN_WHEN_REVEALED.len() * 2 + VENDOR_VALUES.len();
    assert_eq!(count("value ~ *canary*", &[]), 0);
    assert_eq!(count("value ~ *canary*", &["--reveal"]), all);
    assert_eq!(count("value = '[redacted]'", &[]), all);
}

#[test]
fn diff_masks_secrets_of_new_topic() {
    let temp = tempfile::tempdir().unwrap();
    builder::write(
        temp.path(),
        &[builder::topic("t", builder::T), builder::config(2, "t", "db.pwd", Some("canary"))],
    );
    let shows = |flag| kraftlens(["history", arg(temp.path()), flag]).out.contains("canary");
    assert_eq!(["-otext", "--reveal"].map(shows), [false, true]);
}

#[test]
fn records_and_bundles_hide_the_same_bytes() {
    let temp = tempfile::tempdir().unwrap();
    let log = temp.path().join("log");
    write_secrets(&log);
    let bundle = temp.path().join("bundle.tar.gz");
    kraftlens(["bundle", arg(&log), "--out", arg(&bundle)]);
    let shown = |args: &[&str]| {
        let ran = kraftlens(args);
        assert!(!ran.out.is_empty(), "{args:?}: {}", ran.err);
        let mut shown = canaries();
        shown.retain(|word| encodings(word).iter().any(|it| ran.out.contains(it)));
        shown
    };

    for format in ["-otext", "-ojsonl", "-ocsv", "-odump-log", "--raw"] {
        assert_eq!(shown(&["records", arg(&log), format]), [""; 0], "{format}");
        assert_eq!(shown(&["records", arg(&bundle), format, "--reveal"]), [""; 0], "{format}");
    }
    assert_eq!(shown(&["list", arg(&log), "problems", "-ojson"]), [""; 0]);
    assert_eq!(shown(&["records", arg(&log), "-ojsonl", "--reveal"]), canaries());
}

#[test]
fn unknown_record_keeps_its_type_version_and_size() {
    let temp = tempfile::tempdir().unwrap();
    write_secrets(temp.path());
    let text = kraftlens(["records", arg(temp.path())]).out;
    assert!(text.contains("type 99 version 0: unknown type; 17 bytes: [redacted]"), "{text}");

    let raw = kraftlens(["records", arg(temp.path()), "--raw"]).out;
    assert!(raw.contains("value.apiKey = 99") && raw.contains("data.name = \"t4\""), "{raw}");
}

#[test]
fn vendors_topic_config_is_compared_but_left_over_by_a_revert() {
    let temp = tempfile::tempdir().unwrap();
    let [before, after] = ["canary-old", "canary-new"].map(|value| {
        let dir = temp.path().join(value.replace("canary-", ""));
        let config = builder::config(2, "t", "x.sink.login", Some(value));
        builder::write(&dir, &[builder::topic("t", builder::T), config]);
        dir
    });

    assert_eq!(kraftlens(["diff", arg(&before), arg(&before)]).status, 0);
    for format in ["-otext", "-ocommands"] {
        let out = kraftlens(["diff", arg(&before), arg(&after), format]).out;
        assert!(out.contains("x.sink.login") && !out.contains("canary"), "{out}");
        assert!(!out.contains("--add-config"), "{out}");
    }
}

#[test]
fn json_escapes_what_could_control_a_terminal() {
    const NAME: &str = "a\u{9b}31m\u{202e}\u{e0041}ü日本語";
    let temp = tempfile::tempdir().unwrap();
    let quota = builder::quota(&[("client-id", Some(NAME))], "consumer_byte_rate", Some(1.0));
    builder::write(temp.path(), &[quota]);
    let path = arg(temp.path());

    for args in [
        &["list", path, "quotas", "-ojson"][..],
        &["list", path, "quotas", "-ojsonl"],
        &["records", path, "-ojsonl"],
        &["history", path, "-ojson"],
        &["shell", path, "list", "quotas", "-ojson"],
    ] {
        let out = kraftlens(args).out;
        assert!(out.contains(r"a\u009b31m\u202e\udb40\udc41ü日本語"), "{args:?}: {out}");
        assert!(!out.contains(['\u{9b}', '\u{202e}']), "{args:?}: {out}");
    }
    assert_eq!(super::run_json(&["list", path, "quotas"])["rows"][0]["clientId"], NAME);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn compared_and_refused_values_show_only_when_revealed() {
    let temp = tempfile::tempdir().unwrap();
    let mut options = Vec::new();
    for id in [1, 2] {
        let path = temp.path().join(format!("{id}.properties"));
        let content = format!(
            "node.id={id}\ns3.sk=canary{id}\nnum.io.threads=8 canary\n\
             sasl.kerberos.service.name=canary{id}\n"
        );
        std::fs::write(&path, content).unwrap();
        options.push(format!("--server-properties={}", arg(&path)));
    }

    for (command, subject) in [("list", "config-differences"), ("preflight", "4.4")] {
        let mut args = vec![command, "sample-snapshots/demo", subject, "-ojson"];
        args.extend(options.iter().map(String::as_str));
        assert!(!kraftlens(&args).out.contains("canary"), "{command}");

        args.push("--reveal");
        assert!(kraftlens(&args).out.contains("canary"), "{command}");
    }
}

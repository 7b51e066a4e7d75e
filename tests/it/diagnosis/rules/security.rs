//! Rules on ACLs, credentials and tokens. The base cluster of the examples allows alice to read
//! topic t, and denies bob writes to topics with the prefix `pay`.

use super::Example;
use crate::cli::{arg, kraftlens};
use crate::support::builder::*;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::RecordBuilder;

const ANY: (&str, i8) = ("*", 3);
const READ: i8 = 3;
const WRITE: i8 = 4;
const DELETE: i8 = 6;
const ALTER: i8 = 7;
const DESCRIBE: i8 = 8;
const ALL: i8 = 2;
const ALLOWS: i8 = 3;
const DENIES: i8 = 2;

fn id(byte: u8) -> Uuid {
    Uuid([byte; 16])
}

fn times(id: &str, issued: i64, max: i64, expiry: i64) -> RecordBuilder {
    token(id, "User:carol")
        .set("IssueTimestamp", issued)
        .set("MaxTimestamp", max)
        .set("ExpirationTimestamp", expiry)
}

#[expect(clippy::too_many_lines, reason = "a table of examples")]
pub(super) fn examples() -> Vec<Example> {
    let credential = |mechanism, key_length: usize, iterations| {
        let key = &[1u8; 64][..key_length];
        scram("bob", mechanism, 1, iterations).set("StoredKey", key).set("ServerKey", key)
    };
    let alice = ("User:alice", "*");
    let everyone = ("User:*", "*");
    vec![
        Example {
            rule: "duplicate-acl",
            violating: vec![acl(id(1), ("t", 3), alice, READ, ALLOWS)],
            expected: &[
                "ACL AQEBAQEBAQEBAQEBAQEBAQ: allows User:alice READ t QkJCQkJCQkJCQkJCQkJCQg",
            ],
            near_miss: vec![
                acl(id(1), ("t", 4), alice, READ, ALLOWS),
                acl(id(2), ("t", 3), ("User:alice", "10.0.0.1"), READ, ALLOWS),
                acl(id(3), ("t", 3), alice, READ, DENIES),
            ],
        },
        Example {
            rule: "shadowed-acl",
            // Shadowed by a wildcard, by a shorter prefix, and by a DENY.
            violating: vec![
                acl(id(1), ANY, everyone, READ, ALLOWS),
                acl(id(2), ("pa", 4), ("User:bob", "*"), ALL, DENIES),
                acl(id(3), ("pay", 3), ("User:bob", "10.0.0.1"), READ, ALLOWS),
            ],
            expected: &[
                "ACL QUFBQUFBQUFBQUFBQUFBQQ: denies User:bob WRITE pay* AgICAgICAgICAgICAgICAg \
                 denies User:bob ALL pa*",
                "ACL AwMDAwMDAwMDAwMDAwMDAw: allows User:bob 10.0.0.1 READ pay \
                 AgICAgICAgICAgICAgICAg denies User:bob ALL pa*",
                "ACL QkJCQkJCQkJCQkJCQkJCQg: allows User:alice READ t AQEBAQEBAQEBAQEBAQEBAQ \
                 allows everyone READ every",
            ],
            // None of these is covered by another ACL, or covers one.
            near_miss: vec![
                acl(id(1), ("t", 3), ("User:alice", "10.0.0.1"), WRITE, ALLOWS),
                acl(id(2), ("paid", 4), ("User:bob", "*"), WRITE, DENIES),
                acl(id(3), ("pay", 3), ("User:bob", "*"), READ, ALLOWS),
                acl(id(4), ("t2", 3), alice, READ, ALLOWS),
                acl(id(5), ("t", 3), alice, READ, ALLOWS),
                // kafka-acls.sh --consumer and --producer add this, although it is implied.
                acl(id(7), ("t", 3), alice, DESCRIBE, ALLOWS),
                acl(id(6), ("t", 3), alice, READ, ALLOWS).set("ResourceType", 3i8),
            ],
        },
        Example {
            rule: "dangling-acl",
            violating: vec![
                acl(id(1), ("gone", 3), alice, READ, ALLOWS),
                acl(id(2), ("gone", 3), alice, DESCRIBE, ALLOWS).set("ResourceType", 6i8),
            ],
            expected: &[
                "ACL AQEBAQEBAQEBAQEBAQEBAQ: allows User:alice READ gone",
                "ACL AgICAgICAgICAgICAgICAg: allows User:alice DESCRIBE gone",
            ],
            // The metadata does not list groups, and a prefix may be meant for future topics.
            near_miss: vec![
                acl(id(1), ("gone", 4), alice, READ, ALLOWS),
                acl(id(2), ("gone", 3), alice, READ, ALLOWS).set("ResourceType", 3i8),
                acl(id(3), ANY, alice, READ, ALLOWS),
                acl(id(4), ("old", 3), alice, DESCRIBE, ALLOWS).set("ResourceType", 6i8),
            ],
        },
        Example {
            rule: "permissive-acl",
            violating: vec![
                acl(id(1), ANY, everyone, READ, ALLOWS),
                acl(id(2), ("kafka-cluster", 3), everyone, 7, ALLOWS).set("ResourceType", 4i8),
            ],
            expected: &[
                "ACL AQEBAQEBAQEBAQEBAQEBAQ: allows everyone READ every",
                "ACL AgICAgICAgICAgICAgICAg: allows everyone ALTER cluster",
            ],
            near_miss: vec![
                acl(id(1), ANY, everyone, DESCRIBE, ALLOWS),
                acl(id(2), ANY, everyone, READ, DENIES),
                acl(id(3), ("t", 3), everyone, READ, ALLOWS),
                acl(id(4), ANY, ("User:*", "10.0.0.1"), READ, ALLOWS),
                acl(id(5), ANY, alice, ALL, ALLOWS),
            ],
        },
        Example {
            rule: "wildcard-topic-acl",
            violating: vec![
                acl(id(1), ANY, alice, ALL, ALLOWS),
                acl(id(2), ANY, ("User:bob", "*"), WRITE, ALLOWS),
                acl(id(3), ANY, ("User:carol", "*"), DELETE, ALLOWS),
                acl(id(4), ANY, ("User:dave", "*"), ALTER, ALLOWS),
            ],
            expected: &[
                "ACL AQEBAQEBAQEBAQEBAQEBAQ: allows alice ALL every",
                "ACL AgICAgICAgICAgICAgICAg: allows bob WRITE every",
                "ACL AwMDAwMDAwMDAwMDAwMDAw: allows carol DELETE every",
                "ACL BAQEBAQEBAQEBAQEBAQEBA: allows dave ALTER every",
            ],
            near_miss: vec![
                acl(id(1), ANY, alice, READ, ALLOWS),
                acl(id(2), ("t", 4), alice, ALL, ALLOWS),
                acl(id(3), ANY, alice, ALL, ALLOWS).set("ResourceType", 3i8),
                acl(id(4), ANY, ("User:carol", "*"), WRITE, ALLOWS),
                acl(id(5), ANY, ("User:carol", "*"), ALL, DENIES),
                acl(id(6), ANY, everyone, WRITE, ALLOWS),
            ],
        },
        Example {
            rule: "untyped-principal",
            violating: vec![acl(id(1), ("t", 3), ("alice", "*"), READ, ALLOWS)],
            expected: &["ACL AQEBAQEBAQEBAQEBAQEBAQ: allows alice READ t"],
            near_miss: vec![acl(id(1), ("t", 3), ("Group:a:b", "*"), READ, ALLOWS)],
        },
        Example {
            rule: "denied-to-everyone",
            violating: vec![
                acl(id(1), ANY, everyone, ALL, DENIES),
                acl(id(2), ("kafka-cluster", 3), everyone, ALL, DENIES).set("ResourceType", 4i8),
            ],
            expected: &[
                "ACL AQEBAQEBAQEBAQEBAQEBAQ: denies everyone ALL every",
                "ACL AgICAgICAgICAgICAgICAg: denies everyone ALL cluster",
            ],
            near_miss: vec![
                acl(id(1), ANY, everyone, WRITE, DENIES),
                acl(id(2), ("t", 3), everyone, ALL, DENIES),
                acl(id(3), ANY, alice, ALL, DENIES),
                acl(id(4), ANY, everyone, ALL, ALLOWS),
            ],
        },
        Example {
            rule: "unmatched-acl-topic",
            violating: vec![
                acl(id(1), ("*", 4), alice, ALL, ALLOWS),
                acl(id(2), ("a,b", 3), alice, READ, DENIES),
                acl(id(3), ("pay*", 3), alice, READ, ALLOWS),
            ],
            expected: &[
                "ACL AQEBAQEBAQEBAQEBAQEBAQ: allows User:alice ALL",
                "ACL AgICAgICAgICAgICAgICAg: denies User:alice READ",
                "ACL AwMDAwMDAwMDAwMDAwMDAw: allows User:alice READ",
            ],
            near_miss: vec![
                acl(id(1), ANY, alice, READ, ALLOWS),
                acl(id(2), ("pay", 4), alice, WRITE, ALLOWS),
                acl(id(3), (".", 4), alice, WRITE, ALLOWS),
                acl(id(4), ("pay*", 4), alice, READ, ALLOWS).set("ResourceType", 3i8),
            ],
        },
        Example {
            rule: "misnamed-cluster-acl",
            violating: vec![
                acl(id(1), ("my-cluster", 3), alice, DESCRIBE, ALLOWS).set("ResourceType", 4i8),
            ],
            expected: &[
                "ACL AQEBAQEBAQEBAQEBAQEBAQ: allows User:alice DESCRIBE cluster my-cluster",
            ],
            near_miss: vec![
                acl(id(1), ("kafka-cluster", 3), alice, DESCRIBE, ALLOWS).set("ResourceType", 4i8),
                acl(id(2), ("kafka-", 4), alice, DESCRIBE, ALLOWS).set("ResourceType", 4i8),
                acl(id(3), ANY, alice, DESCRIBE, ALLOWS).set("ResourceType", 4i8),
            ],
        },
        Example {
            rule: "unmatched-acl-host",
            violating: vec![
                broker(4, 3, 29, "a", &[]),
                acl(id(1), ("t", 3), ("User:a", "10.0.0.0/8"), READ, ALLOWS),
                acl(id(2), ("t", 3), ("User:b", "host.example"), READ, DENIES),
                acl(id(3), ("t", 3), ("User:c", "::1"), READ, ALLOWS),
                acl(id(4), ("t", 3), ("User:d", "10.0.0.0/33"), READ, ALLOWS),
            ],
            expected: &[
                "ACL AQEBAQEBAQEBAQEBAQEBAQ: allows User:a 10.0.0.0/8 READ t 4.4",
                "ACL AgICAgICAgICAgICAgICAg: denies User:b host.example READ t address",
                "ACL AwMDAwMDAwMDAwMDAwMDAw: allows User:c ::1 READ t address 0:0:0:0:0:0:0:1",
                "ACL BAQEBAQEBAQEBAQEBAQEBA: allows User:d 10.0.0.0/33 READ t range",
            ],
            near_miss: vec![
                feature("metadata.version", 32),
                acl(id(1), ("t", 3), ("User:a", "10.0.0.0/8"), READ, ALLOWS),
                acl(id(2), ("t", 3), ("User:b", "10.0.0.1"), READ, DENIES),
                acl(id(3), ("t", 3), ("User:c", "0:0:0:0:0:0:0:1"), READ, ALLOWS),
            ],
        },
        Example {
            rule: "invalid-scram",
            violating: vec![credential(1, 32, 4095)],
            expected: &["SCRAM-SHA-256 credential of user bob: 4095"],
            near_miss: vec![credential(1, 32, 4096)],
        },
        Example {
            rule: "ip-quota-by-name",
            violating: vec![quota(
                &[("ip", Some("host.example"))],
                "connection_creation_rate",
                Some(5.0),
            )],
            expected: &["quota connection_creation_rate of ip=host.example: host.example address"],
            near_miss: vec![
                quota(&[("ip", Some("10.0.0.1"))], "connection_creation_rate", Some(5.0)),
                quota(&[("ip", Some("::1"))], "connection_creation_rate", Some(5.0)),
                quota(&[("ip", None)], "connection_creation_rate", Some(5.0)),
            ],
        },
        Example {
            rule: "invalid-scram",
            violating: vec![credential(3, 64, 8192)],
            expected: &["unknown (3) credential of user bob: 3"],
            near_miss: vec![credential(2, 64, 8192)],
        },
        Example {
            rule: "invalid-scram",
            violating: vec![credential(2, 32, 4095)],
            expected: &["SCRAM-SHA-512 credential of user bob: 32 64 4095"],
            near_miss: vec![credential(2, 64, 4096)],
        },
        Example {
            rule: "token-expired-at-creation",
            violating: vec![times("a", 2_000, 9_000, 1_000)],
            expected: &["token a: 1970-01-01 00:00:02 1970-01-01 00:00:01"],
            near_miss: vec![times("a", 2_000, 9_000, 2_001)],
        },
        Example {
            rule: "producer-ids",
            violating: vec![producer_ids(5000), producer_ids(5500)],
            expected: &["producer ids: 5000 5500"],
            near_miss: vec![producer_ids(6000), producer_ids(8000)],
        },
    ]
}

/// The short text of `info` skips these notes, and every answer that depends on them has them.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn isolated_notes_are_found_where_they_count() {
    // Its only problems are two such notes.
    let path = crate::support::samples().join("aged/kept-half");
    let run = |args: &[&str]| kraftlens([args, &[arg(&path)]].concat());

    assert_eq!(run(&["info", "--fail-on", "warning"]).status, 0);
    assert_eq!(run(&["info", "--fail-on", "info"]).status, 1);
    for args in [&["info", "-v"][..], &["info", "-o", "json"], &["audit", "-v"]] {
        assert!(run(args).out.contains("dangling-acl"), "{args:?}");
    }
}

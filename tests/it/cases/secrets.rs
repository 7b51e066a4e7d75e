//! ACLs, tokens and credentials, and that secrets are never printed.

use super::{Case, input};
use crate::cli::{arg, kraftlens};
use kraftlens::internal::base::problem::Severity;
use serde_json::json;

#[test]
fn acls_are_listed_by_id() {
    let case = Case::open_log("records/acls-and-every-type/acls");
    case.assert_no_problems();
    let [alice, bob] = ["faJ0kAuQSZqhFQjsoVLr8w", "RzUBjR_9TDehzprrthP04A"];
    case.assert_children("/image/acls/byId", &[bob, alice], "the second one is removed");
    for (id, facts) in [
        (alice, ["TOPIC", "orders-", "PREFIXED", "User:alice", "READ", "ALLOW"]),
        (bob, ["GROUP", "billing", "LITERAL", "User:bob", "READ", "DENY"]),
    ] {
        let acl = case.fields(&format!("/image/acls/byId/{id}"));
        let keys = [
            "resourceType",
            "resourceName",
            "patternType",
            "principal",
            "operation",
            "permissionType",
        ];
        for (key, value) in keys.into_iter().zip(facts) {
            assert_eq!(acl[key], value, "{}", case.context(key));
        }
    }
    let host = case.field(&format!("/image/acls/byId/{bob}"), "host");
    assert_eq!(host, "10.1.2.3", "{}", case.context("host of the deny"));
    case.assert_info_shows(&["2 ACLs"]);
}

#[test]
fn tokens_expire_by_log_time() {
    let case = Case::open_log("security/tokens-and-secrets");
    case.assert_problems(Severity::Error, &[]);
    assert_eq!(
        case.kafka_text("/image/configs/TOPIC:orders/retention.ms").trim(),
        "60000",
        "{}",
        case.context("a plain value is not masked")
    );
    case.assert_children(
        "/image/delegationToken",
        &["tok-a", "tok-b", "tok-c", "tok-e"],
        "tok-d is removed",
    );
    for (token, state, expires) in [
        ("tok-a", "valid", "2026-01-05T00:00:00.000Z"),
        ("tok-b", "expired", "2026-01-01T00:00:00.000Z"),
        ("tok-c", "expired", "2026-01-02T00:00:00.000Z"),
        ("tok-e", "valid", ""),
    ] {
        let facts = case.fields(&format!("/image/delegationToken/{token}"));
        assert_eq!(facts["state"], state, "{}", case.context(token));
        if !expires.is_empty() {
            assert_eq!(facts["expires"], expires, "{}", case.context(token));
        }
    }
    let b = case.fields("/image/delegationToken/tok-b");
    assert_eq!(
        b["issued"],
        "2026-01-01T01:00:00.000Z",
        "{}",
        case.context("tok-b is issued later")
    );
    let renewers = case.field("/image/delegationToken/tok-a", "renewers");
    assert_eq!(renewers, json!(["User:carol"]), "{}", case.context("renewer of tok-a"));
    let e = case.fields("/image/delegationToken/tok-e");
    assert_eq!(e["owner"], "User:erin", "{}", case.context("owner of tok-e"));
    assert_eq!(e["requester"], "User:gateway", "{}", case.context("requester of tok-e"));
}

#[test]
fn no_command_shows_secrets() {
    let dir = input("security/tokens-and-secrets");
    let dir = arg(&dir);
    let path = format!("{dir}/{}", super::LOG);
    let secrets = [
        "hunter2",
        "3baa379b47fbc36edfe4f8aa050d10d0",
        "b10ff3328fc3ce3627eb3db889e541c0e31023c4432b924defc3d8bfe163b96b",
        "O6o3m0f7w27f5PiqBQ0Q0A",
        "sQ/zMo/DzjYn6z24ieVBwOMQI8RDK5JN78PYv",
    ];
    let mut seen = 0;
    for args in [
        &["info", &path][..],
        &["info", &path, "--format", "json"],
        &["tree", &path],
        &["tree", &path, "--format", "json"],
        &["tree", &path, "--format", "kafka-jsonl"],
        &["cat", &path, "/image/configs/*/*", "/image/scram/*/*", "/image/delegationToken/*"],
        &["find", &path],
        &["records", &path],
        &["records", &path, "-v"],
        &["records", &path, "--format", "jsonl"],
        &["records", &path, "--format", "dump-log"],
    ] {
        let ran = kraftlens(args);
        assert_eq!(ran.status, 0, "{args:?}: {}", ran.err);
        let all = format!("{}{}", ran.out, ran.err);
        for secret in secrets {
            let shown = all.to_ascii_lowercase().contains(&secret.to_ascii_lowercase());
            assert!(!shown, "{args:?} shows {secret}");
        }
        seen += usize::from(all.contains("remote.store.password"));
    }
    assert!(seen >= 6, "names of secret keys stay visible");
}

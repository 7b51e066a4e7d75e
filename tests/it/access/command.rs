//! `access`, and the tables of users and ACLs. The facts about the demo are in its script.

use super::{STANDARD_AUTHORIZER, id, log_with, rule};
use crate::cli::{AUTHORIZER, arg, items, kraftlens, run_json};
use crate::support::builder::{broker, cluster, feature, quota, remove_acl, write};
use crate::support::case;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

const DEMO: &str = "sample-snapshots/demo";

fn arguments<'a>(path: &'a Path, question: &'a str) -> Vec<&'a str> {
    ["access", arg(path)].into_iter().chain(question.split_whitespace()).collect()
}

fn status(path: impl AsRef<Path>, question: &str) -> i32 {
    kraftlens(arguments(path.as_ref(), question)).status
}

/// The same if the authorizer's settings are known.
fn settled_status(path: impl AsRef<Path>, question: &str) -> i32 {
    status(path, &format!("{question} {AUTHORIZER}"))
}

fn answer(path: impl AsRef<Path>, question: &str) -> Value {
    run_json(&arguments(path.as_ref(), question))
}

/// Some fields of each row.
fn columns(rows: &Value, names: &[&str]) -> Value {
    let row = |row: &Value| names.iter().map(|name| row[name].clone()).collect::<Value>();
    items(rows).iter().map(row).collect()
}

#[test]
fn status_is_the_answer() {
    let log = log_with(&[
        rule(1, "ALLOW User:alice READ ord*"),
        rule(2, "DENY User:* READ orders 10.0.0.0/24"),
        rule(3, "ALLOW User:bob WRITE orders ::1"),
        rule(4, "ALLOW User:eve WRITE orders 0:0:0:0:0:0:0:1"),
    ]);
    for (question, expected) in [
        ("User:alice topic:orders --operation read --host 10.0.1.7", 0),
        ("User:alice topic:orders --operation read --host 10.0.0.7", 1),
        ("User:alice topic:orders --operation describe --host 10.0.0.7", 0),
        ("User:alice topic:orders --operation read", 2),
        ("topic:orders user:alice --operation Read --at 1", 0),
        ("User:Alice topic:orders --operation read", 1),
        ("User:alice topic:orders-* --operation read", 0),
        ("User:alice topic:o* --operation read --host 10.0.1.7", 2),
        ("User:bob topic:orders --operation write --host ::1", 1),
        ("User:eve topic:orders --operation write --host ::1", 0),
        ("topic:ord* --operation read", 0),
        ("topic:ord* --operation delete", 1),
        ("User:nobody", 0),
        ("User:alice group:g --operation write", 2),
        ("topc:orders", 2),
        ("topic:*ders", 2),
        ("topic:a topic:b", 2),
    ] {
        assert_eq!(settled_status(&log, question), expected, "{question}");
    }
}

#[test]
fn ranges_match_only_on_brokers_that_know_them() {
    for (supported_level, expected) in [(29, 1), (33, 0)] {
        let log = log_with(&[
            feature("metadata.version", 29),
            broker(1, 3, supported_level, "a", &[]),
            rule(1, "ALLOW User:alice READ t 10.0.0.0/8"),
        ]);
        assert_eq!(
            settled_status(&log, "User:alice topic:t --operation read --host 10.0.0.7"),
            expected
        );
    }
}

#[test]
fn no_answer_is_certain_after_damage_or_a_duplicate() {
    let question = "User:alice topic:t --operation read";
    let allow = "ALLOW User:alice READ t";
    assert_eq!(status(log_with(&[rule(1, allow), rule(2, allow)]), question), 2);

    let log =
        log_with(&[rule(1, allow), rule(2, "DENY User:* ALL t"), rule(3, "DENY User:x ALL u")]);
    assert_eq!(settled_status(&log, question), 1);
    let segment = log.path().join("00000000000000000000.log");
    let mut bytes = fs::read(&segment).unwrap();
    let position = bytes.windows(16).position(|window| window == id(2).0).unwrap();
    bytes[position] ^= 1;
    fs::write(segment, bytes).unwrap();
    assert_eq!(settled_status(&log, question), 2);
}

#[test]
fn period_has_everybody_who_had_access() {
    let log = log_with(&[
        rule(1, "ALLOW User:alice READ t"),
        rule(2, "ALLOW User:eve READ *"),
        remove_acl(id(2)),
        rule(4, "DENY User:alice READ t"),
        rule(5, "ALLOW User:bob WRITE t"),
        remove_acl(id(4)),
    ]);
    let rights = |period: &str| {
        let answer = answer(&log, &format!("topic:t --operation read {period}"));
        columns(&answer["rights"], &["principal", "permissionType", "sinceOffset", "untilOffset"])
    };
    assert_eq!(rights(""), json!([["User:alice", "ALLOW", 6, null]]));
    assert_eq!(rights("--to 1"), json!([["User:alice", "ALLOW", 1, 4]]));
    assert_eq!(
        rights("--from 1 --to 3"),
        json!([["User:alice", "ALLOW", 1, 4], ["User:eve", "ALLOW", 2, 3]])
    );
    assert_eq!(rights("--from 5 --to 5"), json!([["User:alice", "DENY", 4, 6]]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn demo_rights_have_the_times_of_their_records() {
    let answer = answer(DEMO, "topic:orders --operation read");
    assert_eq!(
        answer["settings"]["assumed"],
        json!(["super.users", "allow.everyone.if.no.acl.found"])
    );
    assert_eq!(
        columns(&answer["rights"], &["principal", "sinceIsExact"]),
        json!([["User:billing", false], ["User:returns", true]])
    );

    let since = answer["rights"][1]["sinceOffset"].as_i64().unwrap();
    let question = "User:returns topic:orders --operation read --at";
    assert_eq!(settled_status(DEMO, &format!("{question} {}", since - 1)), 1);
    assert_eq!(status(DEMO, &format!("{question} {since}")), 0);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn nothing_is_claimed_about_a_gap() {
    let uncovered = "--from 2026-12-01 --to 2026-12-05";
    assert_eq!(status(DEMO, uncovered), 2);
    assert_eq!(answer(DEMO, uncovered)["rights"], json!([]));

    for (from, gaps, expected) in [("2026-12-01", 1, 2), ("10:00", 0, 1)] {
        let question = format!("User:billing topic:orders --operation write --from {from}");
        assert_eq!(items(&answer(DEMO, &question)["gaps"]).len(), gaps);
        assert_eq!(settled_status(DEMO, &question), expected);
    }
}

#[test]
fn report_has_the_rights_that_ended() {
    let log = log_with(&[rule(1, "ALLOW User:eve ALTER_CONFIGS t"), remove_acl(id(1))]);
    let report = kraftlens(["report", arg(log.path()), "--out", "-"]).out;
    assert!(report.contains(">User:eve</span></td><td>DESCRIBE_CONFIGS, ALTER_CONFIGS</td>"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn mistyped_names_are_pointed_out() {
    let notes =
        |question: &str| answer(DEMO, &format!("{question} {AUTHORIZER}"))["caveats"].to_string();
    assert!(notes("topic:ordres").contains("topic:orders"));
    assert!(notes("User:Billing").contains("User:Billing"));
    assert_eq!(notes("User:billing topic:orders"), notes(""));
}

#[test]
fn settings_come_from_the_file_beside_the_data() {
    let node = tempfile::tempdir().unwrap();
    let data = node.path().join("data");
    let records = [feature("metadata.version", 33), rule(1, "DENY User:admin ALL t")];
    write(&data.join("__cluster_metadata-0"), &records);
    fs::write(data.join("meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n").unwrap();
    let standard = format!("authorizer.class.name={STANDARD_AUTHORIZER}");

    for (settings, expected) in [
        (standard.clone(), [1, 1, 1]),
        (format!("{standard}\nsuper.users=User:x;User:admin"), [0, 1, 1]),
        (format!("{standard}\nallow.everyone.if.no.acl.found=true"), [1, 1, 0]),
        (String::new(), [0, 0, 0]),
        ("authorizer.class.name=com.example.OpaAuthorizer".to_owned(), [2, 2, 2]),
    ] {
        let text = format!(
            "node.id=1\nprocess.roles=broker,controller\nlisteners=SSL://:9092\n{settings}\n"
        );
        fs::write(node.path().join("server.properties"), text).unwrap();
        let statuses = ["User:admin topic:t", "User:eve topic:t", "User:eve topic:u"]
            .map(|question| status(&node, &format!("{question} --operation read")));
        assert_eq!(statuses, expected, "{settings}");
        assert_eq!(answer(&node, "")["settings"]["assumed"], json!([]));

        let admin = run_json(&["list", arg(node.path()), "User:admin"]);
        assert_eq!(admin["rows"][0]["superUser"], settings.contains("User:admin"));
    }
}

#[test]
fn one_broker_without_an_authorizer_lets_everyone_in() {
    let register = |id, class| broker(id, 3, 33, "a", &[("authorizer.class.name", Some(class))]);
    let log = log_with(&[
        register(1, STANDARD_AUTHORIZER),
        register(2, ""),
        register(2, STANDARD_AUTHORIZER),
    ]);
    assert_eq!(answer(&log, "")["rights"], json!([]));
    assert_eq!(answer(&log, "--at 2")["settings"]["differing"], json!(["authorizer.class.name"]));
    assert_eq!(
        columns(&answer(&log, "--from 0")["rights"], &["through", "sinceOffset", "untilOffset"]),
        json!([["no-authorizer", 2, 3]])
    );
}

#[test]
fn markdown_has_no_markup_from_names() {
    let log = log_with(&[rule(1, "ALLOW User:<b>|[a](b)\n#`_x_` READ t*")]);
    let access = kraftlens(arguments(log.path(), "-o markdown"));
    let diff = kraftlens(["diff", arg(log.path()), "--from", "0", "-o", "markdown"]);
    for text in [access.out, diff.out] {
        let table: Vec<&str> = text.lines().filter(|line| line.starts_with('|')).collect();
        assert_eq!(table.len(), 3, "{text}");
        assert!(table[2].contains(r"User:\<b>\|\[a\](b)\\n#\`\_x_\`"), "{text}");
        assert_eq!(table[2].matches(" | ").count(), table[0].matches(" | ").count());
    }
}

#[test]
fn users_have_their_logins_quotas_and_rights() {
    let mut records = cluster();
    records.push(quota(
        &[("user", None), ("client-id", Some("c"))],
        "request_percentage",
        Some(5.0),
    ));
    records.push(rule(1, "ALLOW User:bob WRITE payments"));
    let log = log_with(&records);
    // The controllers report nothing, and may have other super users.
    let users = run_json(&["list", arg(log.path()), "users"]);
    assert_eq!(
        columns(&users["rows"], &["principal", "login", "superUser", "quotas", "rights"]),
        json!([
            ["User:*", [], null, ["request_percentage[client-id=c]=5"], []],
            ["User:admin", [], true, [], ["everything"]],
            [
                "User:alice",
                ["SCRAM-SHA-256", "SCRAM-SHA-512", "token"],
                null,
                ["producer_byte_rate=1000"],
                ["READ topic t"]
            ],
            ["User:bob", [], null, [], ["not WRITE topics pay*", "DESCRIBE topic payments"]],
        ])
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn principals_are_accepted_as_tables_print_them() {
    let page = kraftlens(["cat", DEMO, "User:billing"]);
    assert_eq!(page.status, 0);
    assert_eq!(page.out, kraftlens(["cat", DEMO, "user:billing"]).out);
    let user = run_json(&["list", DEMO, "User:billing"]);
    assert_eq!(columns(&user["rows"], &["principal"]), json!([["User:billing"]]));
}

#[test]
fn acls_are_listed_by_principal() {
    let acls = run_json(&["list", DEMO, "acls"]);
    assert!(items(&acls["rows"]).is_sorted_by_key(|row| row["principal"].as_str().unwrap()));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn moment_after_the_log_has_no_answer() {
    let question = "User:billing topic:orders --operation read --at";
    assert_eq!(status(DEMO, &format!("{question} 2026-12-07T17:00:00Z")), 0);
    assert_eq!(status(DEMO, &format!("{question} 2026-12-20")), 2);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn filter_on_an_unknown_time_is_undecided() {
    let list = |filter| kraftlens(["list", DEMO, "acls", "--where", filter, "-o", "json"]);

    // The ACLs of billing on orders are older than the log.
    for (filter, is_undecided) in
        [("created > 2026-12-01T00:00:00Z", true), ("operation = READ", false)]
    {
        let output = list(filter);
        assert_eq!(output.status, i32::from(is_undecided));
        assert_eq!(output.out.contains("inexact-times"), is_undecided);
    }
}

#[test]
fn acl_that_matches_no_topic_grants_nothing_and_is_named() {
    const CONSOLE: &str = "User:CN=console.example,O=shop";
    let path = case("security/star-in-prefixed-acl/now");
    let acls = run_json(&["list", arg(&path), "acls", "--where", "patternType=PREFIXED"]);
    let id = acls["rows"][0]["id"].as_str().unwrap();

    assert_eq!(run_json(&["access", arg(&path), CONSOLE])["rights"], json!([]));
    for (resource, is_named) in [("topic:payments", true), ("group:payments", false)] {
        let output =
            kraftlens(["access", arg(&path), CONSOLE, resource, "--operation=READ", AUTHORIZER]);
        assert_eq!(output.status, 1);
        assert_eq!(output.out.contains(id), is_named, "{}", output.out);
    }
}

#[test]
fn redacted_super_users_leave_a_refusal_open() {
    let node = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";
    let file = tempfile::NamedTempFile::new().unwrap();
    let question =
        format!("User:eve topic:t --operation alter --server-properties {}", arg(file.path()));

    for (users, expected) in [("User:eve", 0), ("User:admin", 1), ("*****", 2)] {
        let text = format!(
            "process.roles=broker,controller\nauthorizer.class.name={STANDARD_AUTHORIZER}\n\
             super.users={users}\nallow.everyone.if.no.acl.found=false\n"
        );
        fs::write(&file, text).unwrap();
        assert_eq!(status(node, &question), expected, "{users}");
    }
}

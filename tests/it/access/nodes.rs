//! Which node decides, and which right on the cluster counts.

use super::{STANDARD_AUTHORIZER, log_with, rule};
use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{broker, voters};
use crate::support::{project, samples, unpack};
use kraftlens::internal::record::RecordBuilder;
use serde_json::{Value, json};
use std::fs;
use tempfile::TempDir;

/// Real clients tried each request. See tests/data/answers/README.md.
fn check_real_requests(seed: &str) {
    let temp = tempfile::tempdir().unwrap();
    let cluster = unpack(&project().join("tests/data/answers/access.tar.zst"), seed, temp.path());
    let tried: Value =
        serde_json::from_slice(&fs::read(cluster.join("may.json")).unwrap()).unwrap();
    assert_eq!(items(&tried).len(), 12);

    for row in items(&tried) {
        let user = format!("User:{}", row[0].as_str().unwrap());
        let operation = row[1].as_str().unwrap();
        let succeeded = row[2].as_object().unwrap().values().any(|result| *result == true);
        let ran =
            kraftlens(["access", arg(&cluster), &user, "topic:ledger", "--operation", operation]);
        assert_eq!(ran.status, i32::from(!succeeded), "{row}: {}", ran.out);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn super_user_of_the_controller_matches_real_requests() {
    check_real_requests("seed-7");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn super_user_of_the_brokers_matches_real_requests() {
    check_real_requests("seed-10");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn cluster_that_is_open_by_default_matches_real_requests() {
    check_real_requests("seed-17");
}

/// Controller 1, and brokers 4 and 5.
struct Nodes {
    log: TempDir,
    files: TempDir,
}

impl Nodes {
    /// Only the nodes in `settings` have a file.
    fn new(acls: &[RecordBuilder], settings: &[(i32, &str)]) -> Self {
        let mut records = vec![voters(&[(1, 0x51, "c")])];
        records.extend([4, 5].map(|id| broker(id, 3, 33, "a", &[])));
        records.extend_from_slice(acls);

        let files = tempfile::tempdir().unwrap();
        for (id, lines) in settings {
            let role = if *id == 1 { "controller" } else { "broker" };
            let text = format!(
                "node.id={id}\nprocess.roles={role}\nlisteners=SSL://:9092\n\
                 authorizer.class.name={STANDARD_AUTHORIZER}\n{lines}\n"
            );
            fs::write(files.path().join(format!("{id}.properties")), text).unwrap();
        }
        Self { log: log_with(&records), files }
    }

    fn run(&self, command: &str, question: &str) -> Value {
        let files = fs::read_dir(self.files.path()).unwrap();
        let files: Vec<_> = files.map(|entry| entry.unwrap().path()).collect();
        let mut args = vec![command, arg(self.log.path())];
        args.extend(question.split_whitespace());
        for file in &files {
            args.extend(["--server-properties", arg(file)]);
        }
        run_json(&args)
    }

    fn may(&self, user: &str, operation: &str) -> bool {
        self.run("access", &format!("User:{user} topic:t --operation {operation}"))["answer"]
            == "yes"
    }
}

fn on_cluster(number: u8, text: &str) -> RecordBuilder {
    rule(number, &format!("{text} kafka-cluster")).set("ResourceType", 4i8)
}

#[test]
fn right_on_the_cluster_overrides_the_acls_of_a_topic() {
    let acls = [
        on_cluster(1, "ALLOW User:alice ALL"),
        rule(2, "DENY User:alice ALL t"),
        on_cluster(3, "DENY User:bob ALL"),
        rule(4, "ALLOW User:bob CREATE t"),
    ];
    let nodes = Nodes::new(&acls, &[]);
    let alice = ["create", "delete", "alter", "read"].map(|it| nodes.may("alice", it));
    assert_eq!(alice, [true, true, false, false]);
    assert!(nodes.may("bob", "create"));

    let resource_types = |question: &str| -> Value {
        let answer = nodes.run("access", question);
        items(&answer["rights"]).iter().map(|row| row["resourceType"].clone()).collect()
    };
    assert_eq!(resource_types("User:alice topic:u"), json!(["CLUSTER"]));
    assert_eq!(resource_types("User:alice topic:u --operation read"), json!([]));
    assert_eq!(resource_types("User:bob topic:t"), json!(["TOPIC"]));
    assert_eq!(items(&resource_types("")).len(), acls.len());
}

#[test]
fn whoever_can_replicate_a_topic_has_access_to_it() {
    let acls = [on_cluster(1, "ALLOW User:replicator CLUSTER_ACTION")];
    let nodes = Nodes::new(&acls, &[(1, ""), (4, ""), (5, "")]);
    for question in ["topic:t", "topic:t*", "User:replicator topic:t", "topic:t --from 0"] {
        let answer = nodes.run("access", question);
        let [right] = items(&answer["rights"]) else { panic!("{question}: {answer}") };
        assert_eq!(right["operations"], json!(["CLUSTER_ACTION"]));
        assert_eq!(right["resourceType"], "CLUSTER");
    }

    assert_eq!(nodes.run("access", "group:g")["rights"], json!([]));
    assert_eq!(nodes.run("access", "User:replicator topic:t --operation read")["answer"], "no");
}

#[test]
fn another_authorizer_leaves_every_answer_open() {
    let acls = [rule(1, "ALLOW User:alice READ t")];
    let other = "authorizer.class.name=com.example.PolicyAuthorizer";
    let nodes = Nodes::new(&acls, &[(1, other), (4, other), (5, other)]);
    for question in [
        "User:alice topic:t --operation read",
        "User:eve topic:t --operation read",
        "User:eve topic:t --operation read --from 0",
        "topic:u --operation read",
        "topic:u",
    ] {
        let answer = nodes.run("access", question);
        assert_eq!(answer["answer"], Value::Null, "{question}");
        let is_denied = question == "User:eve topic:t --operation read";
        let start =
            if is_denied { "No, unless the custom authorizer allows it." } else { "Unknown" };
        assert!(answer["summary"].as_str().unwrap().starts_with(start), "{answer}");
    }
}

#[test]
fn nobody_is_denied_if_every_client_is_a_super_user() {
    let open = "listeners=PLAINTEXT://:9092\nsuper.users=User:ANONYMOUS";
    let nodes =
        Nodes::new(&[rule(1, "ALLOW User:alice READ t")], &[(1, open), (4, open), (5, open)]);
    assert_eq!(nodes.run("access", "User:eve topic:t --operation read")["answer"], Value::Null);
    assert!(nodes.may("alice", "read"));
}

#[test]
fn nodes_that_differ_are_named() {
    let nodes =
        Nodes::new(&[], &[(1, "super.users=User:eve"), (4, ""), (5, "authorizer.class.name=")]);
    assert_eq!(["read", "create"].map(|it| nodes.may("bob", it)), [true, false]);
    assert!(nodes.may("eve", "create"));

    for (question, ids) in [("--operation read", [5]), ("--operation create", [1])] {
        let answer = nodes.run("access", &format!("topic:t {question}"));
        assert_eq!(answer["rights"][0]["nodes"], json!(ids), "{answer}");
    }
    assert_eq!(nodes.run("list", "User:eve")["rows"][0]["superUser"], true);

    let alike = Nodes::new(&[], &[1, 4, 5].map(|id| (id, "super.users=User:eve")));
    let rights = alike.run("access", "")["rights"].take();
    assert_eq!((items(&rights).len(), &rights[0]["nodes"]), (1, &json!([])));
}

#[test]
fn settings_of_other_nodes_prove_nothing() {
    let nodes = Nodes::new(&[], &[(4, "super.users=User:eve"), (5, "super.users=User:eve")]);
    let create = nodes.run("access", "User:eve topic:t --operation create");
    assert_eq!(create["answer"], Value::Null);
    assert_eq!(create["settings"]["controllers"]["assumedOn"], json!([1]));
    assert_eq!(create["settings"]["brokers"]["assumedOn"], json!([]));

    let read = nodes.run("access", "User:eve topic:t --operation read");
    assert_eq!(read["answer"], "yes");
    assert_eq!(items(&create["caveats"]).len(), items(&read["caveats"]).len() + 1);
}

/// Everyone may describe groups, and the only DENY is about writing to topics.
#[test]
fn headline_has_no_exception_that_is_about_something_else() {
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001");
    assert!(!run_json(&["access", arg(&node)])["summary"].to_string().contains("except"));

    let log = log_with(&[rule(1, "ALLOW User:* READ *"), rule(2, "DENY User:bob READ t")]);
    assert!(run_json(&["access", arg(log.path())])["summary"].to_string().contains("except"));
}

#[test]
fn acl_is_no_risk_where_a_right_on_the_cluster_already_allows_it() {
    for (operation, status) in [("CREATE", 0), ("ALTER", 1)] {
        let log = log_with(&[
            on_cluster(1, "ALLOW User:alice ALL"),
            rule(2, &format!("ALLOW User:alice {operation} t")),
        ]);
        let args = ["diff", arg(log.path()), "--from", "1", "--fail-on", "acl-opened"];
        let file = ["--server-properties", &crate::diff::default_properties()];
        assert_eq!(kraftlens([&args[..], &file].concat()).status, status, "{operation}");
    }
}

//! What `cat` shows for an object, including times that a snapshot does not record.

use crate::cli::{arg, kraftlens};
use crate::history::cluster::copy_of_retained_log;
use crate::support::builder::{ALLOW, DENY, T, U, acl, cluster, state};
use crate::support::samples;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::model::{DerivedState, Id};
use kraftlens::internal::query::tree::{Secrets, Tree};
use kraftlens::internal::render::details_page;
use serde_json::{Value, json};
use std::path::Path;

fn fields(path: &Path, object: &str) -> Value {
    let ran = kraftlens(["cat", arg(path), object, "-o", "jsonl"]);
    serde_json::from_str::<Value>(&ran.out).unwrap()["fields"].take()
}

#[test]
fn topic_links_to_configs_partitions_and_acls() {
    let everything = Uuid([0x43; 16]);
    let other = Uuid([0x44; 16]);
    let acls = [
        acl(U, ("t", 4), ("User:carol", "*"), 3, 3),
        acl(everything, ("*", 3), ("User:dave", "*"), 3, 3),
        acl(other, ("tt", 4), ("User:erin", "*"), 3, 3),
    ];
    let state = state(&[cluster(), acls.to_vec()].concat());
    let tree = Tree::new(&state, Secrets::Masked);
    let derived = DerivedState::new(&state);
    let lines = |id: Id, all| {
        details_page(&tree, &tree.node_for_object(id), &derived, all).pane_lines(None)
    };
    let links_to = |id: Id| {
        let path = Some(tree.path(&tree.node_for_object(id)));
        lines(Id::Topic(T), false).iter().any(|line| line.link == path)
    };
    assert_eq!(
        [ALLOW, U, everything, DENY, other].map(|id| links_to(Id::Acl(id))),
        [true, true, true, false, false]
    );
    assert!(links_to(Id::Partition(T, 0)) && links_to(Id::Partition(T, 1)));
    let text = |id, all| {
        lines(id, all)
            .into_iter()
            .flat_map(|line| line.spans)
            .map(|(_, text)| text)
            .collect::<String>()
    };
    assert!(text(Id::Topic(T), false).contains("86400000"));
    assert_eq!(
        [false, true].map(|all| text(Id::Topic(T), all).contains("mirrorName")),
        [false, true]
    );
    let broker = text(Id::Broker(1), false);
    assert!(broker.contains("ssl.keystore.password") && !broker.contains("hunter2"), "{broker}");
}

/// According to kafka-dump-log, the leader of orders-0 was set at 06:04:49. The snapshot that
/// covers it is from 06:04:57.
#[test]
fn change_time_comes_from_log_before_snapshot() {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let list = [
        "list",
        "partitions",
        arg(&path),
        "--at",
        "158",
        "--where",
        "topic = orders",
        "-o",
        "jsonl",
    ];
    let ran = kraftlens(list);
    let row: Value = serde_json::from_str(ran.out.lines().next().unwrap()).unwrap();
    assert!(row["leaderSince"].as_str().unwrap().starts_with("2026-11-30T06:04:49"), "{row}");
    assert_eq!(row["originInSnapshot"], true);
}

/// `__transaction_state-1` lost its leader at 06:39:48, which only the `*.deleted` files show.
#[test]
fn snapshot_alone_gives_only_upper_bound_on_time() {
    let partition = "partition:__transaction_state-1";
    let all = copy_of_retained_log(|_| true);
    assert!(
        fields(all.path(), partition)["leaderSince"]
            .as_str()
            .unwrap()
            .starts_with("2026-11-30T06:39:48")
    );
    let alone = copy_of_retained_log(|name| name.ends_with("9012-0000000002.checkpoint"));
    let hidden = fields(alone.path(), partition);
    let broker = fields(alone.path(), "broker:3");
    assert_eq!(
        json!([
            hidden["leaderSince"],
            broker["downSince"],
            broker["registeredSince"],
            hidden["originInSnapshot"]
        ]),
        json!([null, null, null, true])
    );
    let text = kraftlens([
        "list",
        "partitions",
        arg(alone.path()),
        "--columns",
        "leaderSince",
        "--limit",
        "1",
    ])
    .out;
    assert!(text.contains("before 2026-11-30T06:40:29"), "{text}");
}

#[test]
fn stopped_cluster_tables_suggest_last_healthy() {
    let suggests_last_healthy = |path: &str, at: &str| {
        kraftlens(["list", "topics", arg(&samples().join(path)), "--at", at])
            .err
            .contains("--at last-healthy")
    };
    assert!(suggests_last_healthy("kafka-4.4.0-dynamic/controller-3001", "235"));
    assert!(!suggests_last_healthy("kafka-4.4.0-dynamic/controller-3001", "180"));
}

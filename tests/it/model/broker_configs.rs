//! Config differences between brokers, the sources of one config, and controller lifecycles. The
//! expected values come from the samples' READMEs and the demo's script.

use crate::cli::{arg, kraftlens, run_json};
use crate::support::builder::{self, broker, config, controller, feature, voters};
use kraftlens::internal::model::nodes::{
    ControllerEvent, ControllerLifecycle, ControllerState, NodeHistory,
};
use kraftlens::internal::record::record;
use serde_json::{Value, json};
use std::path::Path;

const DEMO: &str = "sample-snapshots/demo";

/// The given columns of each row of `list`.
fn rows(args: &[&str], columns: &str) -> Value {
    let answer = run_json(&[&["list"], args, &["--columns", columns]].concat());
    let row = |row: &Value| columns.split(',').map(|column| row[column].clone()).collect::<Value>();
    answer["rows"].as_array().unwrap().iter().map(row).collect()
}

fn write_file(dir: &Path, name: &str, text: &str) -> String {
    std::fs::write(dir.join(name), text).unwrap();
    arg(&dir.join(name)).to_owned()
}

#[test]
fn demo_lists_differing_config_with_its_time() {
    assert_eq!(
        rows(&["config-differences", DEMO], "name,differs,brokers,since"),
        json!([
            ["num.io.threads", true, [3], "2026-12-07T13:08:56.000Z"],
            ["min.insync.replicas", false, [2], null]
        ])
    );
    // Halfway through the rolling restart, only broker 1 has the new file.
    assert_eq!(
        rows(
            &["config-differences", DEMO, "--at", "12:40", "--where", "differs"],
            "name,brokers,since"
        ),
        json!([["num.replica.fetchers", [1], "2026-12-07T12:28:41.000Z"]])
    );
}

#[test]
fn static_config_sample_lists_planted_differences() {
    assert_eq!(
        rows(&["config-differences", "sample-snapshots/static-configs"], "name,differs,brokers"),
        json!([
            ["background.threads", true, [2]],
            ["client.configs.max.bytes", true, [1]],
            ["client.configs.policy.class.name", true, [4]],
            ["num.io.threads", true, [3]],
            ["num.network.threads", true, [3]],
            ["min.insync.replicas", false, [4]],
        ])
    );
}

#[test]
fn effective_config_shows_every_source() {
    let key = ["effective-config:3/num.io.threads", "sample-snapshots/static-configs"];
    let chain = rows(&key, "value,source,dynamic,clusterDefault,static,default");
    assert_eq!(chain, json!([["16", "broker", "16", null, "4", "8"]]));
}

#[test]
fn server_properties_supply_unreported_static_configs() {
    let dir = tempfile::tempdir().unwrap();
    let log = dir.path().join("log");
    let released = |id| record("RegisterBrokerRecord", 3).set("BrokerId", id);
    let for_all = config(4, "", "log.retention.ms", Some("1000"));
    builder::write(
        &log,
        &[feature("metadata.version", 25), released(1), released(2), released(3), for_all],
    );
    let complete = |lines: &str| format!("process.roles=broker\nlisteners=A://:1\n{lines}");
    let files = [
        write_file(
            dir.path(),
            "1",
            &complete(
                "node.id=1\nnum.io.threads=8\nssl.key.password=hunter2\nlog.preallocate=FALSE",
            ),
        ),
        write_file(
            dir.path(),
            "2",
            &complete("node.id=2\nssl.key.password=swordfish\nlog.retention.hours=72"),
        ),
        write_file(
            dir.path(),
            "3",
            &complete("node.id=3\nnum.io.threads=2\nssl.key.password=letmein"),
        ),
    ];
    let mut args = vec![arg(&log)];
    assert_eq!(rows(&["config-differences", args[0]], "name"), json!([]));
    args.extend(files.iter().flat_map(|file| ["--server-properties", file]));
    let list = |kind| [&[kind], &args[..]].concat();
    // Explicitly setting the default value is not a difference, and secrets are not compared.
    assert_eq!(
        rows(&list("config-differences"), "name,differs,brokers"),
        json!([["num.io.threads", true, [3]], ["log.retention.ms", false, [2]]])
    );
    assert_eq!(
        rows(&list("effective-config:num.io.threads"), "value,source,staticFile"),
        json!([["8", "file", files[0]], ["8", "default", files[1]], ["2", "file", files[2]]])
    );
    let shown =
        |more: &[&str]| kraftlens([&["list"], &list("effective-configs")[..], more].concat()).out;
    assert!(!shown(&[]).contains("hunter2") && shown(&["--reveal"]).contains("hunter2"));
    let twice = kraftlens(
        [&["list"], &list("config-differences")[..], &["--server-properties", &files[0]]].concat(),
    );
    assert_eq!(twice.status, 2);
}

#[test]
fn ignored_dynamic_config_overrides_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let threads = |id, value| broker(id, 0, 33, "a", &[("num.io.threads", Some(value))]);
    builder::write(
        dir.path(),
        &[threads(1, "8"), threads(2, "4"), config(4, "", "num.io.threads", Some("many"))],
    );
    assert_eq!(
        rows(&["config-differences", arg(dir.path())], "differs,brokers"),
        json!([[true, [2]]])
    );
}

#[test]
fn demo_lists_decommission_time() {
    // The newest snapshot is from 17:00, so these times must come from the log.
    assert_eq!(
        rows(&["controllers", DEMO], "id,state,since,decommissionedBy"),
        json!([
            [3000, "decommissioned", "2026-12-07T10:52:40.000Z", 3001],
            [3001, "voter", null, null],
            [3002, "leader", "2026-12-07T11:55:12.000Z", null],
            [3003, "voter", "2026-12-07T10:26:44.000Z", null],
        ])
    );
    // Kafka 4.0 supports levels up to 4.0-IV3, and the cluster is already beyond that.
    let blocked = rows(&["controller:3000", DEMO], "upgrades");
    assert!(blocked[0][0].as_str().unwrap().contains("4.5-IV1"), "{blocked}");
}

#[test]
fn controller_lifecycle_lists_events_in_order() {
    let state = builder::state(&[
        feature("metadata.version", 33),
        voters(&[(1, 1, "a")]),
        controller(2, 0, false),
        voters(&[(1, 1, "a"), (2, 2, "b")]),
        controller(2, 0, false),
        voters(&[(1, 1, "a")]),
        controller(2, 0, true),
        controller(2, 0, false),
        controller(2, 0, true),
        record("UnregisterControllerRecord", 0).set("ControllerId", 2),
        record("UnregisterControllerRecord", 0).set("ControllerId", 9),
    ]);
    let all = ControllerLifecycle::all(state.image(), &NodeHistory::read(state.image()), &[]);
    let states: Vec<_> = all.iter().map(|lifecycle| (lifecycle.id, lifecycle.state)).collect();
    assert_eq!(states, [(1, ControllerState::Voter), (2, ControllerState::Unregistered)]);
    let events: Vec<_> =
        all[1].events.iter().map(|(event, since)| (*event, since.offset.0)).collect();
    use ControllerEvent as E;
    assert_eq!(
        events,
        [
            (E::Registered, 2),
            (E::AddedAsVoter, 3),
            (E::RemovedAsVoter, 5),
            (E::Decommissioned, 6),
            (E::Recommissioned, 7),
            (E::Decommissioned, 8),
            (E::Unregistered, 9)
        ]
    );
}

#[test]
fn static_voters_are_listed_with_their_source() {
    let sample = "sample-snapshots/kafka-3.9.2-static/controller-3001";
    assert_eq!(
        rows(&["voters", sample], "id,source"),
        json!([[3001, "leader-change"], [3002, "leader-change"]])
    );
    assert_eq!(rows(&["controllers", sample, "--where", "voter"], "id"), json!([[3001], [3002]]));
}

#[test]
fn an_override_shows_what_would_apply_without_it() {
    // Topic audit sets 1, over the cluster's 2, over 1 in the file of broker 2 and 2 in the others.
    let without =
        rows(&["configs", DEMO, "--where", "name = min.insync.replicas"], "type,withoutIt");
    assert_eq!(
        without,
        json!([
            ["TOPIC", "2 (cluster default)"],
            ["BROKER", "1 on broker 2 and 2 on brokers 1 and 3"]
        ])
    );
}

#[test]
fn a_key_that_the_release_has_dropped_is_not_read() {
    let temp = tempfile::tempdir().unwrap();
    let text = "process.roles=broker\nnode.id=1\nlog.message.downconversion.enable=false";
    let file = write_file(temp.path(), "server.properties", text);
    for (sample, source) in [("kafka-3.9.2-static", "file"), ("kafka-4.4.0-dynamic", "not-read")] {
        let dir = format!("sample-snapshots/{sample}/controller-3001");
        let filter = "broker = 1 and name ~ *downconversion*";
        let args = ["effective-configs", &dir, "--server-properties", &file, "--where", filter];
        assert_eq!(rows(&args, "source"), json!([[source]]), "{sample}");
    }
}

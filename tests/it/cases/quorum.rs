//! Quorums: their kind, their voters, identities of nodes, registrations.

use super::{Case, input};
use crate::cli::{arg, kraftlens};
use kraftlens::internal::base::problem::Severity;
use serde_json::json;

#[test]
fn split_quorum_dirs_each_show_own_history() {
    for (part, offset, epoch, topics) in [
        ("controller-1", 46, 3, &["__consumer_offsets", "audit", "orders", "shared"][..]),
        ("controller-2", 45, 4, &["__consumer_offsets", "orders"]),
    ] {
        let case = Case::open_log(&format!("copies/two-histories/{part}"));
        case.assert_no_problems();
        let p = case.state.image().provenance();
        assert_eq!((p.offset.0, p.epoch.0), (offset, epoch), "{}", case.context("ends at"));
        case.assert_topics(topics);
        let leader = case.fields(&format!("/quorum/epoch-leaders/{epoch}"));
        let id = if epoch == 3 { 1 } else { 2 };
        assert_eq!(leader["leader"], id, "{}", case.context("leader"));
        assert_eq!(
            leader["grantingVoters"],
            json!([id]),
            "{}",
            case.context("granted by itself only")
        );
        assert_eq!(leader["originOffset"], 40, "{}", case.context("its first offset"));
        let cluster = case.field("/files/meta.properties", "clusterId");
        assert_eq!(cluster, "oOvQ5XjpT86iArlF57tUuw", "{}", case.context("cluster.id"));
    }
    let id = |case: &Case, topic: &str| case.field(&format!("/image/topics/byName/{topic}"), "id");
    let first = Case::open_log("copies/two-histories/controller-1");
    for (topic, expected) in [
        ("orders", "9pPqnw4KQE6VFsWMWUab1A"),
        ("__consumer_offsets", "SdM6nnMySGKy21KmT2tlFQ"),
        ("audit", "8SzHiQCCT6-fOTfh9MhlCQ"),
    ] {
        assert_eq!(id(&first, topic), expected, "{}", first.context(topic));
    }
    let second = Case::open_log("copies/two-histories/controller-2");
    for (topic, expected) in
        [("orders", "m-vPc9tZQRaKJkF7EO_2Bw"), ("__consumer_offsets", "y_28PgYBRYCAbKwyUvZioA")]
    {
        assert_eq!(id(&second, topic), expected, "{}", second.context(topic));
    }
}

#[test]
fn removed_controllers_stay_registered() {
    let case = Case::open_log("upgrades/blocked-by-old-controllers");
    case.assert_problems(Severity::Error, &[]);
    case.assert_problems(Severity::Warning, &[]);
    case.assert_children(
        "/image/cluster/controllers",
        &["3", "4", "5", "90", "91", "92"],
        "controllers",
    );
    for (id, offset) in [(3, 4), (4, 5), (5, 6)] {
        let controller = case.fields(&format!("/image/cluster/controllers/{id}"));
        let range = &controller["features"]["metadata.version"];
        assert_eq!(*range, json!({"min": 1, "max": 19}), "{}", case.context("range"));
        assert_eq!(controller["originOffset"], offset, "{}", case.context("registered at"));
        let host = format!("ctl-{id}.example");
        assert_eq!(
            controller["endpoints"]["CONTROLLER"]["host"],
            host,
            "{}",
            case.context("endpoint")
        );
    }
    let three = case.field("/image/cluster/controllers/3", "originTime");
    assert_eq!(three, "2024-01-01T00:00:00.500Z", "{}", case.context("registered when"));
    let leader = case.fields("/quorum/epoch-leaders/2");
    assert_eq!(
        leader["voters"],
        json!([90, 91, 92]),
        "{}",
        case.context("voters in the leader change")
    );
    assert_eq!(leader["originOffset"], 60, "{}", case.context("leader change"));
    let voters = case.field("/files/quorum-state", "currentVoters");
    assert_eq!(voters, json!([90, 91, 92]), "{}", case.context("voters in quorum-state"));
    assert_eq!(
        case.field("/image/features/metadataVersion", "level"),
        19,
        "{}",
        case.context("level")
    );
    assert_eq!(
        case.field("/quorum/kraft.version", "level"),
        0,
        "{}",
        case.context("kraft.version")
    );
    case.assert_info_shows(&[
        "static (kraft.version 0)",
        "90, 91 and 92",
        "3.0-IV1 to 3.7-IV4 (1-19)",
    ]);
}

#[test]
fn fenced_brokers_stay_registered() {
    let case = Case::open_log("brokers/gone-but-registered");
    case.assert_problems(Severity::Error, &[]);
    case.assert_children("/image/cluster/brokers", &["1000", "1001", "1002", "1003"], "brokers");
    for (id, fenced, max) in
        [(1000, false, 19), (1001, false, 19), (1002, true, 14), (1003, true, 14)]
    {
        let broker = case.fields(&format!("/image/cluster/brokers/{id}"));
        assert_eq!(broker["fenced"], fenced, "{}", case.context("fenced"));
        assert_eq!(broker["features"]["metadata.version"]["max"], max, "{}", case.context("range"));
    }
    for (id, since) in [(1002, 12), (1003, 13)] {
        let offset = case.field(&format!("/image/cluster/brokers/{id}"), "originOffset");
        assert_eq!(offset, since, "{}", case.context("fenced since"));
    }
    for partition in [0, 1] {
        let p = case.fields(&format!("/image/topics/byName/orders/{partition}"));
        assert_eq!(p["replicas"], json!([1000, 1001, 1003]), "{}", case.context("replicas"));
        assert_eq!(p["isr"], json!([1000, 1001]), "{}", case.context("isr"));
        for (key, value) in [("leader", 1000), ("leaderEpoch", 0), ("partitionEpoch", 1)] {
            assert_eq!(p[key], value, "{}", case.context(key));
        }
    }
    case.assert_info_shows(&["1002 and 1003: down", "0 offline, 2 under-replicated"]);
}

#[test]
fn dynamic_quorum_voters_come_from_log() {
    let case = Case::open("quorum/static-or-dynamic/dynamic/data");
    case.assert_no_problems();
    let version = case.fields("/quorum/kraft.version");
    assert_eq!(version["level"], 1, "{}", case.context("kraft.version"));
    assert_eq!(version["originOffset"], 1, "{}", case.context("set at offset 1"));
    let directories =
        ["pwCWj9KqQ1CAoT9D8-Vljg", "GqcoogSoSzCcX2Da49Wxmw", "wS_S5kcDTxSOH_wJ8OE27Q"];
    case.assert_children("/quorum/voters", &["1", "2", "3"], "voters");
    for (id, directory) in (1..).zip(directories) {
        let voter = case.fields(&format!("/quorum/voters/{id}"));
        assert_eq!(voter["directoryId"], directory, "{}", case.context("directory id"));
        assert_eq!(voter["originOffset"], 2, "{}", case.context("set at offset 2"));
    }
    let own = case.field("/files/meta.properties", "directoryId");
    assert_eq!(own, directories[0], "{}", case.context("this disk is voter 1's"));
    assert_eq!(
        case.field("/files/quorum-state", "dataVersion"),
        1,
        "{}",
        case.context("quorum-state")
    );
    case.assert_info_shows(&["dynamic (kraft.version 1)", directories[1], directories[2]]);
}

#[test]
fn static_quorum_voters_come_from_leader_change() {
    let case = Case::open("quorum/static-or-dynamic/static/data");
    case.assert_no_problems();
    assert_eq!(
        case.field("/quorum/kraft.version", "level"),
        0,
        "{}",
        case.context("kraft.version")
    );
    assert!(
        case.state.image().quorum().voters().is_none(),
        "{}",
        case.context("no voters in the log")
    );
    case.assert_children("/quorum/voters", &["1", "2", "3"], "static voters");
    let state = case.fields("/files/quorum-state");
    assert_eq!(state["dataVersion"], 0, "{}", case.context("quorum-state"));
    assert_eq!(
        state["currentVoters"],
        json!([1, 2, 3]),
        "{}",
        case.context("voters in quorum-state")
    );
    let leader = case.fields("/quorum/epoch-leaders/1");
    assert_eq!(
        leader["voters"],
        json!([1, 2, 3]),
        "{}",
        case.context("voters in the leader change")
    );
    assert_eq!(leader["originOffset"], 0, "{}", case.context("leader change"));
    case.assert_info_shows(&["static (kraft.version 0)", "1, 2 and 3"]);
}

#[test]
fn metadata_disk_identity_and_registered_dirs_are_shown() {
    let case = Case::open("disks/identity-mismatch/node-1001/disk-a");
    case.assert_no_problems();
    let identity = case.fields("/files/meta.properties");
    assert_eq!(identity["clusterId"], "XuKV9HAAQNGKQ3zEPwcnPw", "{}", case.context("cluster.id"));
    assert_eq!(identity["nodeId"], 1001, "{}", case.context("node"));
    assert_eq!(
        identity["directoryId"],
        "LlXnk0FXT5CWQ-AJF7_A0A",
        "{}",
        case.context("directory.id")
    );
    assert_eq!(identity["version"], 1, "{}", case.context("version"));
    case.assert_children("/image/cluster/brokers", &["1001", "1002", "1003"], "brokers");
    case.assert_children("/image/cluster/controllers", &["1"], "controllers");
    for (id, offset, dirs) in [
        (
            1001,
            5,
            json!(["n0fCCsVPSl2q2bVSTAoofQ", "J7o29irhSxS7coditF3yzQ", "LlXnk0FXT5CWQ-AJF7_A0A"]),
        ),
        (1002, 6, json!(["huid4I_VQz2GnafpfWOcXw"])),
        (1003, 7, json!(["GhHwTJmsT_Szh84yRxzQUg"])),
    ] {
        let broker = case.fields(&format!("/image/cluster/brokers/{id}"));
        assert_eq!(broker["logDirs"], dirs, "{}", case.context("registered directories"));
        assert_eq!(broker["originOffset"], offset, "{}", case.context("registered at"));
    }
    // Given the node's directory, `info` finds the disk with the log and reports an error.
    let ran = kraftlens([
        "info",
        "-v",
        "--fail-on=error",
        arg(&input("disks/identity-mismatch/node-1001")),
    ]);
    assert_eq!(ran.status, 1, "{}", case.context("exit status for the node's directory"));
    assert!(ran.out.contains("LlXnk0FXT5CWQ-AJF7_A0A"), "{}", case.context("its directory"));
}

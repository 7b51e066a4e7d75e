//! Migrations from ZooKeeper.

use super::Case;

#[test]
fn stalled_migration_shows_state_and_readiness() {
    let case = Case::open_log("migration/waits-to-begin");
    case.assert_no_problems();
    let migration = case.fields("/quorum/zk-migration");
    assert_eq!(migration["state"], "PRE_MIGRATION", "{}", case.context("state"));
    assert_eq!(migration["code"], 2, "{}", case.context("its number"));
    assert_eq!(migration["originOffset"], 4, "{}", case.context("since"));
    assert_eq!(
        migration["originTime"],
        "2026-01-01T00:00:00.250Z",
        "{}",
        case.context("since when")
    );
    // 3.75 s after that time.
    case.assert_provenance(39, 1, "2026-01-01T00:00:04Z");
    case.assert_children("/image/cluster/brokers", &[], "no broker is registered");
    case.assert_children("/image/cluster/controllers", &["6", "7", "8"], "controllers");
    for (controller, ready) in [(6, true), (7, false), (8, true)] {
        let path = format!("/image/cluster/controllers/{controller}");
        assert_eq!(case.field(&path, "zkMigrationReady"), ready, "{}", case.context(&path));
    }
    let present = case.field("/image/cluster/controllers/8", "incarnationId");
    assert_eq!(
        present,
        "ZfLNDob-RK-qktRzAqZMDA",
        "{}",
        case.context("the second incarnation of 8")
    );
    case.assert_info_shows(&[
        "migration state PRE_MIGRATION (2), since offset 4",
        "none registered",
    ]);
}

#[test]
fn finished_migration_shows_remaining_zk_broker() {
    let case = Case::open_log("migration/broker-left-in-zookeeper-mode");
    let migration = case.fields("/quorum/zk-migration");
    assert_eq!(migration["state"], "POST_MIGRATION", "{}", case.context("state"));
    assert_eq!(migration["code"], 3, "{}", case.context("its number"));
    assert_eq!(migration["originOffset"], 12, "{}", case.context("since"));
    assert_eq!(
        migration["originTime"],
        "2026-01-01T00:00:02.000Z",
        "{}",
        case.context("since when")
    );
    for (broker, zk) in [(1, false), (2, true), (3, false)] {
        let path = format!("/image/cluster/brokers/{broker}");
        assert_eq!(case.field(&path, "isMigratingZkBroker"), zk, "{}", case.context(&path));
    }
    assert_eq!(
        case.field("/image/cluster/brokers/2", "epoch"),
        6,
        "{}",
        case.context("epoch of 2")
    );
    for list in ["replicas", "isr"] {
        let ids = case.field("/image/topics/byName/orders/0", list);
        assert!(ids.as_array().unwrap().contains(&2.into()), "{}", case.context(list));
    }
    case.assert_info_shows(&["POST_MIGRATION (3), since offset 12, 2026-01-01 00:00:02 UTC"]);
}

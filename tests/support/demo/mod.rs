//! The script of `sample-snapshots/demo`: one working day of a made-up cluster.
//!
//! `KRAFTLENS_REWRITE=1 cargo test --test it demo` writes the sample again.

mod cluster;
mod disk;

use cluster::{ALL, DESCRIBE, DemoCluster, GROUP, LITERAL, PREFIXED, READ, TOPIC, WRITE};
use kraftlens::internal::kafka::releases::Release;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Real names are this long, so that every screen of the demo has to cope with them.
const STREAMS_TOPIC: &str =
    "search-ranking-service-production-eu-KSTREAM-AGGREGATE-STATE-STORE-0000000007-repartition";
const CERTIFICATE_SUBJECT: &str =
    "CN=kafka-connect.prod.eu-west-1.shop.example,OU=Data Platform,O=Example Shop,L=Berlin,C=DE";

/// The software that the cluster runs, and the metadata.version to which it is upgraded.
#[derive(Clone, Copy)]
pub(crate) struct Edition {
    release: Release,
    level: i16,
    reports_static_configs: bool,
}

/// The sample: a patched Kafka 4.5 whose brokers report their static configs.
pub(crate) const SAMPLE: Edition =
    Edition { release: Release::new(4, 5), level: 34, reports_static_configs: true };

/// The same day, with only the records and levels that Kafka 4.4.0 can read.
pub(crate) const KAFKA_4_4: Edition =
    Edition { release: Release::new(4, 4), level: 33, reports_static_configs: false };

/// The files of controllers 3001 to 3003 at the end of the day, by relative path.
pub(crate) fn files(edition: Edition) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut cluster = DemoCluster::new(edition);
    before_the_log(&mut cluster);
    cluster.start_log("09:00:00");
    the_day(&mut cluster);
    cluster.into_files()
}

/// Writes [`files`] below a directory.
pub(crate) fn write(edition: Edition, dir: &Path) {
    for (path, bytes) in files(edition) {
        let path = dir.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }
}

/// What the first snapshot holds. All nodes have the new software, except controller 3000.
fn before_the_log(cluster: &mut DemoCluster) {
    cluster.set_feature("metadata.version", 25);
    cluster.set_feature("group.version", 1);
    cluster.set_feature("transaction.version", 2);

    cluster.start_controller_on(3000, Release::new(4, 0));
    cluster.start_controller(3001);
    cluster.start_controller(3002);
    cluster.set_voters(&[3000, 3001, 3002]);

    for broker in 1..=3 {
        cluster.edit_file(broker, "default.replication.factor", "3");
        cluster.edit_file(broker, "min.insync.replicas", "2");
        cluster.start_broker(broker);
    }
    // A leftover that does no harm, because the cluster default overrides it.
    cluster.edit_file(2, "min.insync.replicas", "1");
    cluster.set_cluster_default("min.insync.replicas", "2");

    let compact = [("cleanup.policy", "compact")];
    let month = [("retention.ms", "2592000000")];
    let day = [("retention.ms", "86400000")];
    cluster.create_topic("__consumer_offsets", 12, &[compact[0], ("segment.bytes", "104857600")]);
    cluster.create_topic("__transaction_state", 6, &[compact[0], ("segment.bytes", "104857600")]);
    cluster.create_topic("orders", 12, &month);
    cluster.create_topic("orders.dlq", 3, &month);
    cluster.create_topic("payments", 12, &[("retention.ms", "-1")]);
    cluster.create_topic("payments.dlq", 3, &month);
    cluster.create_topic("invoices", 12, &[]);
    cluster.create_topic("customers", 6, &compact);
    cluster.create_topic("products", 3, &compact);
    cluster.create_topic("inventory", 6, &compact);
    cluster.create_topic("shipments", 6, &[]);
    cluster.create_topic("notifications", 3, &day);
    cluster.create_topic("clickstream", 12, &[day[0], ("compression.type", "zstd")]);
    cluster.create_topic(STREAMS_TOPIC, 6, &day);
    cluster.create_topic("fraud-scores", 3, &[]);
    cluster.create_topic("connect-configs", 1, &compact);
    cluster.create_topic("connect-offsets", 3, &compact);
    cluster.create_topic("connect-status", 3, &compact);
    // The only topic without a second replica.
    cluster.create_topic_on("audit", &[vec![2]], &[("min.insync.replicas", "1")]);

    for user in ["admin", "checkout", "billing", "analytics", "connect"] {
        cluster.add_user(user);
    }
    cluster.allow("checkout", WRITE, TOPIC, PREFIXED, "orders");
    cluster.allow("checkout", READ, TOPIC, LITERAL, "inventory");
    cluster.allow("checkout", WRITE, TOPIC, LITERAL, "audit");
    cluster.allow("checkout", READ, GROUP, PREFIXED, "checkout-");
    cluster.allow("billing", READ, TOPIC, LITERAL, "orders");
    cluster.allow("billing", WRITE, TOPIC, PREFIXED, "payments");
    cluster.allow("billing", READ, GROUP, PREFIXED, "billing-");
    cluster.allow("analytics", READ, TOPIC, LITERAL, "clickstream");
    cluster.allow("analytics", DESCRIBE, TOPIC, LITERAL, "orders");
    cluster.allow("analytics", READ, GROUP, PREFIXED, "analytics-");
    cluster.allow(CERTIFICATE_SUBJECT, ALL, TOPIC, PREFIXED, "connect-");
    cluster.set_quota(None, "producer_byte_rate", 10 << 20);
    cluster.set_quota(Some("analytics"), "consumer_byte_rate", 20 << 20);
    cluster.allocate_producer_ids(1);
}

fn the_day(cluster: &mut DemoCluster) {
    cluster.advance_to("09:00:02").elect(3001);

    // A new service goes live.
    cluster.advance_to("09:14:31").create_topic("returns", 6, &[("retention.ms", "2592000000")]);
    cluster.advance_to("09:16:05").add_user("returns");
    cluster.advance_to("09:16:48").allow("returns", WRITE, TOPIC, LITERAL, "returns");
    cluster.advance_to("09:16:52").allow("returns", READ, TOPIC, LITERAL, "orders");
    cluster.advance_to("09:47:12").allocate_producer_ids(3);

    // Controller 3000 is stuck on Kafka 4.0, so 3003 replaces it.
    cluster.advance_to("10:21:07").start_controller(3003);
    cluster.advance_to("10:26:44").set_voters(&[3000, 3001, 3002, 3003]);
    cluster.advance_to("10:40:15").set_voters(&[3001, 3002, 3003]);
    // Its registration still blocks the upgrade. A refused request leaves no record.
    cluster.advance_to("10:52:40").decommission(3000);
    cluster.advance_to("11:05:18").upgrade();

    // The leader's machine reboots.
    cluster.advance_to("11:55:12").elect(3002);
    cluster.advance_to("11:57:49").start_controller(3001);

    // A rolling restart for more fetcher threads. Broker 3 is given the file of a test machine.
    for broker in 1..=3 {
        cluster.edit_file(broker, "num.replica.fetchers", "4");
    }
    cluster.edit_file(3, "num.io.threads", "2");
    for (broker, stop, start, rebalance) in [
        (1, "12:24:00", "12:28:41", "12:32:10"),
        (2, "12:45:20", "12:51:30", "12:57:10"),
        (3, "13:04:35", "13:08:56", "13:12:10"),
    ] {
        cluster.advance_to(stop).shut_down_broker(broker);
        cluster.advance_to(start).start_broker(broker);
        cluster.advance_to(rebalance).elect_preferred_leaders();
    }

    cluster.advance_to("14:10:27").set_topic_config("clickstream", "retention.ms", "259200000");
    cluster.advance_to("14:42:03").set_quota(Some("analytics"), "consumer_byte_rate", 50 << 20);
    cluster.advance_to("15:20:44").create_topic("invoices.v2", 6, &[("cleanup.policy", "compact")]);
    cluster.advance_to("15:21:30").allow("billing", WRITE, TOPIC, LITERAL, "invoices.v2");
    cluster.advance_to("15:36:19").delete_topic("invoices");

    // Broker 2 loses power, and is still down when the directories are copied.
    cluster.advance_to("16:57:02").fence_broker(2);
    cluster.advance_to("17:45:10");
}

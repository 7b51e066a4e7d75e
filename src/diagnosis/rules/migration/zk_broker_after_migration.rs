use super::migration_not_enabled::migration_never_began;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("zk-broker-after-migration",
    Severity::Error, Check::State(check), {
    title: "Brokers left behind by a ZooKeeper migration",
    summary: SummaryTemplate::WithNames(
        "broker", "{is|are} still in ZooKeeper mode after the migration was finalized",
    ),
    meaning:
        "The migration was finalized before this broker was restarted in KRaft mode. It no longer \
         receives updates, so it serves stale metadata and its replicas fall behind.",
    advice:
        "Restart the broker in KRaft mode, with process.roles=broker and without \
         zookeeper.metadata.migration.enable or zookeeper.connect. If it is gone, reassign its \
         replicas with kafka-reassign-partitions.sh and unregister it.",
    kafka_references: "KRaftMigrationDriver, RegisterBrokerRecord.IsMigratingZkBroker, KAFKA-20960",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if migration_never_began(context) {
        return;
    }
    let image = context.image();
    let finished = match image.zk_migration() {
        Some((ZkMigrationState::PRE_MIGRATION | ZkMigrationState::MIGRATION, _)) => return,
        Some((ZkMigrationState::POST_MIGRATION, record)) => {
            format!("; the migration was finalized {}", context.format_at(record))
        }
        _ => String::new(),
    };
    let mut left = Vec::new();
    for broker in context.registered_brokers().filter(|broker| context.node(broker.id).is_zk_broker)
    {
        let registered = context.format_at(broker.registration);
        let held = match context.broker_partition_counts(broker.id).replicas {
            0 => String::new(),
            1 => "; it holds a replica".to_owned(),
            held => format!("; it holds {held} replicas"),
        };
        let detail = format!("last registered {registered}{finished}{held}");
        violations.add(Id::Broker(broker.id), broker.registration, detail);
        left.push(NodeId(broker.id));
    }
    let restart = "restart it in KRaft mode, with process.roles=broker and without \
         zookeeper.metadata.migration.enable or zookeeper.connect";
    violations.add_fix(Fix::start(left, restart));
    violations
        .add_fix_when(IF_NODE_GONE, "reassign its replicas with kafka-reassign-partitions.sh");
    violations.add_fix_per_object(IF_NODE_GONE, unregister_broker_fix);
}

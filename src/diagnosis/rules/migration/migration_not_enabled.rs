use super::migration_pending::MAX_LEVEL_WITH_ZK_MIGRATION;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("migration-not-enabled", Severity::Error, Check::State(check), {
    title: "ZooKeeper-mode brokers whose migration cannot start",
    summary: SummaryTemplate::WithNames(
        "broker", "{is|are} waiting for a ZooKeeper migration that cannot start",
    ),
    meaning:
        "The controllers were first started without zookeeper.metadata.migration.enable, and Kafka \
         never migrates into such a cluster. Topics, configs and ACLs exist only in ZooKeeper. A \
         broker restarted in KRaft mode would find none of its partitions in the metadata, treat \
         them all as strays, and rename or delete them.",
    advice:
        "Do not restart any broker in KRaft mode. Leave them all in ZooKeeper mode, where they \
         keep working. Stop the controllers, empty their metadata log directories, and reformat \
         them with the cluster ID from ZooKeeper. Set zookeeper.metadata.migration.enable=true and \
         zookeeper.connect before you start them again.",
    kafka_references: "ActivationRecordsGenerator, ZkMigrationState, KIP-866",
});

/// Whether no migration ever began: the state is NONE, or absent at a level that would record it.
pub(super) fn migration_never_began(context: &Context<'_>) -> bool {
    let level = context.cluster_features().metadata_version;
    match context.image().zk_migration() {
        Some((state, _)) => state == ZkMigrationState::NONE,
        None => level.is_some_and(|level| level <= MAX_LEVEL_WITH_ZK_MIGRATION),
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if !migration_never_began(context) {
        return;
    }
    let image = context.image();
    let state = match image.zk_migration() {
        Some((_, record)) => {
            format!("the migration state has been NONE {}", context.format_since(record))
        }
        None => "the log has no migration record".to_owned(),
    };
    let topics = match image.topics().len() {
        0 => "KRaft has no topics".to_owned(),
        count => format!("KRaft has {}", counted(Thousands(count as u64), "topic", "topics")),
    };
    for broker in context.registered_brokers().filter(|broker| context.node(broker.id).is_zk_broker)
    {
        let registered = context.format_at(broker.registration);
        let detail = format!("registered in ZooKeeper mode {registered}; {state}; {topics}");
        violations.add(Id::Broker(broker.id), broker.registration, detail);
    }
}

use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("migration-pending", Severity::Warning, CHECK, {
    title: "A ZooKeeper migration that has not copied any metadata yet",
    summary: SummaryTemplate::WithCount("ZooKeeper migration(s) {is|are} not finished"),
    meaning:
        "The migration waits until every controller is ready and every ZooKeeper-mode broker has \
         registered. The active controller then copies the metadata in a single transaction. Until \
         then, topics, configs and ACLs exist only in ZooKeeper. In Kafka 3.4, the codes for this \
         state and the next were swapped.",
    advice:
        "Check that each controller is ready and each broker has registered. If one is not, set \
         zookeeper.metadata.migration.enable=true and zookeeper.connect on it (and \
         controller.quorum.voters on a broker), then restart it.\n\
         If copying started but did not finish, check the server log of the controller that was \
         active at the time. The next active controller aborts the transaction and starts over.\n\
         Leave the brokers in ZooKeeper mode until the metadata has been copied.",
    kafka_references: "KRaftMigrationDriver, ZkMigrationState, KIP-866",
});

const CHECK: Check = Check::State(|context, violations| {
    report_migration_state(context, violations, ZkMigrationState::PRE_MIGRATION)
});

/// The highest level of the releases that can migrate. Later ones do not record the migration
/// state.
pub(super) const MAX_LEVEL_WITH_ZK_MIGRATION: i16 = 21;

pub(crate) fn report_migration_state(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
    wanted: ZkMigrationState,
) {
    let image = context.image();
    let level = context.metadata_version();
    let migration = image
        .zk_migration()
        .filter(|(state, _)| *state == wanted && level <= MAX_LEVEL_WITH_ZK_MIGRATION);
    let Some((_, record_ref)) = migration else { return };
    let mut detail = wanted.display_name().to_string();
    if let Some(origin) = context.log().origin(record_ref) {
        let duration = context.now.millis_since(origin.time).max(0);
        detail.push_str(&format!(
            " since {} ({})",
            HumanTime(origin.time),
            HumanDuration(duration)
        ));
    }
    if let Some(copy) = context.state.open_transaction() {
        let name = copy.name.as_deref().unwrap_or("(unnamed)");
        detail.push_str(&format!(
            "; copying from ZooKeeper (transaction {name}) started {} and has not finished",
            context.format_at(copy.begin_record)
        ));
    }
    if wanted == ZkMigrationState::PRE_MIGRATION
        && let Some(id) = find_combined_node(context, violations)
    {
        violations.add(Id::ZkMigration, record_ref, detail);
        return report_combined_node(id, violations);
    }
    const ENABLE_MIGRATION: &str =
        "set zookeeper.metadata.migration.enable=true and zookeeper.connect on";
    let mut reasons = Vec::new();
    let brokers = image.cluster().brokers();
    if brokers.is_empty() {
        detail.push_str("; no broker has registered yet");
        reasons.push("no broker has registered".to_owned());
        let enable = format!(
            "{ENABLE_MIGRATION} each broker, along with controller.quorum.voters, and restart it \
             in ZooKeeper mode"
        );
        violations.add_fix(Fix::restart([], enable));
    }
    let records = image.records();
    let controllers = image.cluster().controllers().values();
    let not_ready = controllers.filter(|controller| {
        let record = records.controller_record(controller.registration);
        record.is_some_and(|record| !record.zk_migration_ready)
    });
    let not_ready: Vec<i32> = not_ready.map(|controller| controller.id).collect();
    if !not_ready.is_empty() {
        let (s, are) = if not_ready.len() == 1 { ("", "is") } else { ("s", "are") };
        let nodes = to_node_ids(&not_ready);
        let not_ready = join_and(&not_ready);
        detail.push_str(&format!("; controller{s} not ready: {not_ready}"));
        reasons.push(format!("controller{s} {not_ready} {are} not ready"));
        let enable = format!("{ENABLE_MIGRATION} controller{s} {not_ready}, then restart");
        violations.add_fix(Fix::restart(nodes, enable));
    }
    if reasons.is_empty() && wanted == ZkMigrationState::PRE_MIGRATION {
        // It may be a broker that has not registered, and so has no ID here.
        violations.add_advice_to_restart(Vec::new());
    } else if !reasons.is_empty() {
        violations.set_summary_if_one(format!(
            "the ZooKeeper migration is not finished because {}",
            reasons.join(" and ")
        ));
    }
    let in_zk_mode = brokers
        .values()
        .filter(|broker| context.node(broker.id).is_zk_broker)
        .map(|broker| broker.id)
        .join(", ");
    if !in_zk_mode.is_empty() {
        detail.push_str(&format!("; brokers in ZooKeeper mode: {in_zk_mode}"));
    }
    if level <= levels::ZK_MIGRATION {
        detail.push_str("; if Kafka 3.4 wrote this, PRE_MIGRATION and MIGRATION are swapped");
    }
    violations.add(Id::ZkMigration, record_ref, detail);
}

fn find_combined_node(context: &Context<'_>, violations: &mut Violations<'_>) -> Option<i32> {
    let mut files = context.open_configs(NodeSet::Voters, violations).into_iter();
    files.find(|(_, file)| file.is_broker() && file.is_controller()).map(|(id, _)| id)
}

// Checked with Kafka 3.6.1: the broker never registers, and renames its partitions to *-delete.
fn report_combined_node(id: i32, violations: &mut Violations<'_>) {
    violations.set_severity(Severity::Error);
    violations.set_summary_if_one(format!(
        "the ZooKeeper migration cannot start, because node {id} has both roles"
    ));
    violations.set_kafka_behavior(
        "With this server.properties, the node would delete its partitions on startup, because \
         only ZooKeeper knows about them.",
    );
    violations.add_fix(format!("back up the partition directories of node {id}"));
    violations.add_fix(format!(
        "put node {id} back into ZooKeeper mode, and set up a controller with its own ID and log \
         directory. It can run on the same machine"
    ));
}

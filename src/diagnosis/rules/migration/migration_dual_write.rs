use super::migration_pending::report_migration_state;
use super::skipped_migration::has_no_migrated_data;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("migration-dual-write", Severity::Info, Check::State(check), {
    title: "A migration from ZooKeeper that is still in dual-write mode",
    summary: SummaryTemplate::WithCount(
        "migration(s) from ZooKeeper {has|have} copied the metadata, but {is|are} not finalized",
    ),
    meaning:
        "The metadata is here, and every change is written to ZooKeeper, too, so you can still \
         roll back. Kafka 4.0 cannot finish a migration, and brokers in ZooKeeper mode cannot \
         join it. In a log written by 3.4 this state means that nothing was copied yet.",
    advice:
        "Restart each listed broker in KRaft mode. When none is left, take \
         zookeeper.metadata.migration.enable and zookeeper.connect out of the controllers and \
         restart them one by one: that finishes it, and there is no way back.",
    kafka_references: "KRaftMigrationDriver, ZkMigrationState, KIP-866",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    const TO_ROLL_BACK: &str = "to go back";
    if has_no_migrated_data(context) {
        return;
    }
    report_migration_state(context, violations, ZkMigrationState::MIGRATION);
    violations.set_summary_if_one(
        "the metadata was copied from ZooKeeper, but the migration is not finished",
    );
    violations.add_general_advice();
    violations.add_fix_when(
        TO_ROLL_BACK,
        "restart KRaft brokers in ZooKeeper mode, then stop the controllers",
    );
    // Kafka: KAFKA-20488. Brokers ignore a ZooKeeper controller whose epoch is below the last one
    // they saw.
    let epoch = context.image().provenance().epoch;
    if epoch.0 > 1 {
        let raise =
            format!("read /controller_epoch in ZooKeeper, and set it above {epoch} if it is not");
        violations.add_fix_when(TO_ROLL_BACK, raise);
    }
    let finish = "delete /controller and /migration in ZooKeeper, then restart the brokers without \
         the migration settings";
    violations.add_fix_when(TO_ROLL_BACK, finish);
}

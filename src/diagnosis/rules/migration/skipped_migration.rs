use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("skipped-migration", Severity::Warning, CHECK, {
    title: "A migration from ZooKeeper that skipped its steps",
    summary: SummaryTemplate::WithCount("migration(s) from ZooKeeper skipped {its|their} steps"),
    meaning:
        "A migration goes from PRE_MIGRATION through MIGRATION, in which the metadata is copied, \
         to POST_MIGRATION. Here one of these steps is missing.",
    advice:
        "Do not finish this migration: if ZooKeeper still has topics, they would be lost to the \
         cluster. Check what ZooKeeper has, and repeat the migration with controllers that \
         are formatted for it.",
    kafka_references: "KRaftMigrationDriver, ZkMigrationState, KIP-866",
});

const CHECK: Check = Check::Log {
    should_keep: |change| matches!(change, Change::ZkMigration { before: None, .. }),
    max_changes: 1,
    check,
};

/// `kept` has the first migration state in the log.
fn check(context: &Context<'_>, kept: &CollectedChanges, violations: &mut Violations<'_>) {
    let image = context.image();
    let in_log = |record| context.log().origin(record).is_some_and(|origin| !origin.in_snapshot);
    if context.missing_records_defect.is_some() {
        return;
    }
    if let Some(&(record, Change::ZkMigration { after: (state, _), .. })) = kept.changes.first()
        && in_log(record)
        && state == ZkMigrationState::POST_MIGRATION
    {
        let detail = format!("finished {}, without the earlier steps", context.format_at(record));
        violations.set_summary_if_one("the migration from ZooKeeper skipped some of its steps");
        violations.add(Id::ZkMigration, record, detail);
        let fix = "keep ZooKeeper until you have compared its topics with those here: this cluster \
             lacks what was not copied";
        violations.add_fix(fix);
    } else if let Some((state, record)) = image.zk_migration()
        && state == ZkMigrationState::MIGRATION
        && has_no_migrated_data(context)
    {
        let detail = format!(
            "MIGRATION {}, but no topic, config or ACL was copied",
            context.format_since(record)
        );
        violations.set_summary_if_one(
            "the migration is in dual-write mode, but nothing came from ZooKeeper",
        );
        violations.add(Id::ZkMigration, record, detail);
        violations.add_fix(
            "unless the cluster really has no topics, stop the controllers, and do not finish it",
        );
        violations.add_general_advice();
    }
}

/// Whether the state contains nothing that could have come from ZooKeeper.
pub(super) fn has_no_migrated_data(context: &Context<'_>) -> bool {
    let image = context.image();
    image.topics().is_empty() && image.configs().iter().next().is_none() && image.acls().is_empty()
}

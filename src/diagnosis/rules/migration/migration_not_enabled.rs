use super::migration_pending::MAX_LEVEL_WITH_ZK_MIGRATION;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("migration-not-enabled", Severity::Error, Check::State(check), {
    title: "A ZooKeeper migration that cannot start",
    summary: SummaryTemplate::WithNames(
        "node", "{is|are} waiting for a ZooKeeper migration that cannot start",
    ),
    meaning:
        "The controllers were first started without zookeeper.metadata.migration.enable, and Kafka \
         never migrates into such a cluster. Topics, configs and ACLs exist only in ZooKeeper. A \
         broker restarted in KRaft mode would find none of its partitions in the metadata, treat \
         them all as strays, and rename or delete them.",
    advice:
        "Do not restart any broker in KRaft mode. Leave them all in ZooKeeper mode, where they \
         keep working.\n\
         If the controllers have no topics that you need, \
         stop them, empty their metadata log directories, and reformat them with the \
         cluster ID from ZooKeeper.\n\
         Set zookeeper.metadata.migration.enable=true and zookeeper.connect before you start \
         them again.",
    kafka_references: "ActivationRecordsGenerator, ZkMigrationState, KIP-866",
});

const IS_ENABLED: Key<bool> = Key::of_node("zookeeper.metadata.migration.enable");
const ENABLE_KEY: &str = IS_ENABLED.name;

/// The steps that set the controllers up for a migration again.
fn start_over(context: &Context<'_>) -> [Fix; 2] {
    let voters = context.image().quorum().voter_ids();
    let reformat = "empty their metadata log directories, and reformat them with the cluster ID \
        from ZooKeeper. Set zookeeper.metadata.migration.enable=true and zookeeper.connect before \
        you start them again";
    [Fix::stop(Downtime::OutOfService, voters, "stop the controllers"), Fix::edit_files(reformat)]
}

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
    if violations.first_ids().is_empty() {
        check_controllers(context, &format!("{state}; {topics}"), violations);
        return;
    }

    let condition = if image.topics().is_empty() {
        "if the controllers still have no topics"
    } else {
        "if you accept losing the topics that exist only in KRaft"
    };
    violations.add_fix("leave all brokers in ZooKeeper mode, where they keep working");
    for step in start_over(context) {
        violations.add_dangerous_fix(condition, step);
    }
}

/// A controller with the setting exits as soon as it becomes active, before any broker can
/// register.
// Kafka: ActivationRecordsGenerator.recordsForNonEmptyLog. Kafka 4.0 has no such setting.
fn check_controllers(context: &Context<'_>, detail: &str, violations: &mut Violations<'_>) {
    let image = context.image();
    let Some((_, record)) = image.zk_migration() else { return };
    if context.metadata_version() > MAX_LEVEL_WITH_ZK_MIGRATION {
        return;
    }

    for (id, file) in context.open_configs(NodeSet::Voters, violations) {
        let is_enabled = file.get(ENABLE_KEY).and_then(|it| IS_ENABLED.parse(it)) == Some(true);
        let can_migrate = context.node(id).release.max_level <= MAX_LEVEL_WITH_ZK_MIGRATION;
        if file.is_controller() && is_enabled && can_migrate {
            violations.add(
                Id::Controller(id),
                record,
                format!("{ENABLE_KEY} is true, but {detail}"),
            );
        }
    }
    if violations.first_ids().is_empty() {
        return;
    }

    violations.set_summary_template(SummaryTemplate::WithNames(
        "controller",
        "cannot migrate from ZooKeeper, because {it was|they were} first started without that setting",
    ));
    violations.set_kafka_behavior("The controller would exit as soon as it became active.");
    // Emptying the directories is only safe while they hold nothing.
    if image.topics().is_empty() {
        for step in start_over(context) {
            violations.add_fix_when("if these controllers are only for the migration", step);
        }
        violations
            .add_fix_when("if they serve a cluster of their own", format!("remove {ENABLE_KEY}"));
    } else {
        violations.add_fix(format!(
            "remove {ENABLE_KEY}, because this KRaft cluster already has topics. To migrate \
             another cluster, set up new controllers"
        ));
    }
}

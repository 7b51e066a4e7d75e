use super::migration_never_began::never_began;
use super::migration_waits::is_migrating;
use crate::base::ids::NodeId;
use crate::base::problem::{Fix, RuleCode, Severity};
use crate::diagnosis::audit::fixes::{IF_GONE, unregister_broker};
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::kafka::codes::ZkMigrationState;
use crate::model::Id;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "migration-left-broker", severity: Severity::Error },
    title: "Brokers that a migration from ZooKeeper left behind",
    summary: Summary::Named(
        "broker",
        [
            "is still in ZooKeeper mode, but the migration is over",
            "are still in ZooKeeper mode, but the migration is over",
        ],
    ),
    meaning: "The migration was finished before the broker had restarted in KRaft mode. It gets no more updates: it \
              serves stale metadata, and its replicas fall behind.",
    advice: "Restart the broker in KRaft mode: with process.roles=broker, and without \
             zookeeper.metadata.migration.enable and zookeeper.connect. If it is gone, move its replicas with \
             kafka-reassign-partitions.sh and unregister it.",
    kafka: "KRaftMigrationDriver, RegisterBrokerRecord.IsMigratingZkBroker, KAFKA-20960",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if never_began(context) {
        return;
    }
    let image = context.image();
    let state = image.migration().map(|(state, record)| (ZkMigrationState(state), record));
    let finished = match state {
        Some((ZkMigrationState::PRE_MIGRATION | ZkMigrationState::MIGRATION, _)) => return,
        Some((ZkMigrationState::POST_MIGRATION, record)) => {
            format!(", the migration was finished {}", context.format_time(record))
        }
        _ => String::new(),
    };
    let mut left = Vec::new();
    for broker in image.cluster().brokers().values() {
        if !is_migrating(context, broker) {
            continue;
        }
        let registered = context.format_time(broker.registration);
        let held = context.placements.get(&broker.id).map_or(0, |p| p.replicas);
        let held = match held {
            0 => String::new(),
            1 => "; it holds a replica".to_owned(),
            held => format!("; it holds {held} replicas"),
        };
        let detail = format!("registered {registered} and never again{finished}{held}");
        violations.add(&Id::Broker(broker.id), broker.registration, detail);
        left.push(NodeId(broker.id));
    }
    violations.add_fix(
        Fix::new(
            "restart it in KRaft mode: with process.roles=broker, and without zookeeper.metadata.migration.enable \
         and zookeeper.connect",
        )
        .starting(left),
    );
    violations.add_fix(Fix::new("move its replicas elsewhere with kafka-reassign-partitions.sh").when(IF_GONE));
    violations.fix_each(IF_GONE, unregister_broker);
}

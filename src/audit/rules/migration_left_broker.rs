use super::migration_never_began::never_began;
use super::migration_waits::is_migrating;
use crate::audit::{Check, Context, Rule, Violations};
use crate::kafka::codes::ZkMigrationState;
use crate::model::Id;
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "migration-left-broker", severity: Severity::Error },
    title: "Brokers that a migration from ZooKeeper left behind",
    says: [
        "broker is still in ZooKeeper mode, but the migration is over",
        "brokers are still in ZooKeeper mode, but the migration is over",
    ],
    meaning: "The migration was finished before the broker had restarted in KRaft mode. It gets no more updates: it \
              serves stale metadata, and its replicas fall behind.",
    advice: "Restart the broker in KRaft mode: with process.roles=broker, and without \
             zookeeper.metadata.migration.enable and zookeeper.connect. If it is gone, move its replicas with \
             kafka-reassign-partitions.sh and remove it with kafka-cluster.sh unregister --id N.",
    kafka: "KRaftMigrationDriver, RegisterBrokerRecord.IsMigratingZkBroker, KAFKA-20960",
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    if never_began(context) {
        return;
    }
    let image = context.image();
    let state = image.migration().map(|(state, at)| (ZkMigrationState(state), at));
    let finished = match state {
        Some((ZkMigrationState::PRE_MIGRATION | ZkMigrationState::MIGRATION, _)) => return,
        Some((ZkMigrationState::POST_MIGRATION, at)) => {
            format!(", the migration was finished {}", context.at(at))
        }
        _ => String::new(),
    };
    for broker in image.cluster().brokers().values() {
        if !is_migrating(context, broker) {
            continue;
        }
        let registered = context.at(broker.registration);
        let held = context.placements.get(&broker.id).map_or(0, |p| p.replicas);
        let held = match held {
            0 => String::new(),
            1 => "; it holds a replica".to_owned(),
            held => format!("; it holds {held} replicas"),
        };
        let what = format!("registered {registered} and never again{finished}{held}");
        hits.add(&Id::Broker(broker.id), broker.registration, what);
    }
}

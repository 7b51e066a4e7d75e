use crate::audit::{Check, Context, Rule, Summary, Violations};
use crate::image::Broker;
use crate::kafka::codes::ZkMigrationState;
use crate::model::Id;
use crate::problem::{Fix, RuleCode, Severity};
use crate::text::{Span, Utc, listed};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "migration-waits", severity: Severity::Warning },
    title: "A migration from ZooKeeper that has not copied anything yet",
    says: Summary::Counted(["migration from ZooKeeper is not finished", "migrations from ZooKeeper are not finished"]),
    meaning: "The controllers wait until every one of them is ready and all brokers of the ZooKeeper cluster have \
              registered. Then the active one copies the metadata in one transaction. Until then, topics, configs and \
              ACLs exist only in ZooKeeper. Kafka 3.4 swapped the codes of this state and the next.",
    advice: "If a controller is not ready, or a broker has not registered: set \
             zookeeper.metadata.migration.enable=true and zookeeper.connect there, on brokers also \
             controller.quorum.voters, and restart it. If the copy started but did not finish, the log of the \
             controller that was active says why; the next one aborts it and copies again. Leave the brokers in \
             ZooKeeper mode until then.",
    kafka: "KRaftMigrationDriver, ZkMigrationState, KIP-866",
    messages: &[],
    check: Check::State(|context, hits| tell(context, hits, ZkMigrationState::PRE_MIGRATION)),
};

/// The highest level of the releases that can migrate.
const LAST: i16 = 21;
const OF_3_4: i16 = 8;

/// Reports a migration that is in this state.
pub(super) fn tell(context: &Context<'_>, hits: &mut Violations<'_>, of: ZkMigrationState) {
    let image = context.image();
    let level = context.members().metadata_version.unwrap_or(0);
    let Some((state, at)) = image.migration().filter(|_| level <= LAST) else {
        return;
    };
    let state = ZkMigrationState(state);
    if state != of {
        return;
    }
    let mut what = state.readable().to_string();
    if let Some(origin) = context.log().origin(at) {
        let for_ = context.now().0.saturating_sub(origin.time.0).max(0);
        what.push_str(&format!(" since {}, for {}", Utc(origin.time), Span(for_)));
    }
    if let Some(copy) = context.state.open_transaction() {
        let name = copy.name.as_deref().unwrap_or("without a name");
        what.push_str(&format!(
            "; the copy from ZooKeeper (transaction {name}) began {} and has not ended",
            context.at(copy.begin)
        ));
    }
    const SET: &str = "set zookeeper.metadata.migration.enable=true and zookeeper.connect on";
    let mut because = Vec::new();
    let brokers = image.cluster().brokers();
    if brokers.is_empty() {
        what.push_str("; no broker has registered yet");
        because.push("no broker has registered".to_owned());
        hits.fix(Fix::new(format!(
            "{SET} each broker, with controller.quorum.voters, and restart it in ZooKeeper mode"
        )));
    }
    let records = image.records();
    let controllers = image.cluster().controllers().values();
    let not_ready = controllers.filter(|controller| {
        let record = records.controller(controller.registration);
        record.is_some_and(|record| !record.zk_migration_ready)
    });
    let not_ready: Vec<i32> = not_ready.map(|controller| controller.id).collect();
    if !not_ready.is_empty() {
        let (s, are) = if not_ready.len() == 1 { ("", "is") } else { ("s", "are") };
        let not_ready = listed(&not_ready);
        what.push_str(&format!("; controller{s} not ready: {not_ready}"));
        because.push(format!("controller{s} {not_ready} {are} not ready"));
        hits.fix(Fix::new(format!("{SET} controller{s} {not_ready}, and restart")));
    }
    if !because.is_empty() {
        hits.headline(format!("the migration from ZooKeeper is not finished: {}", because.join(", and ")));
    }
    let left = brokers.values().filter(|broker| is_migrating(context, broker));
    let left: Vec<String> = left.map(|broker| broker.id.to_string()).collect();
    if !left.is_empty() {
        what.push_str(&format!("; brokers in ZooKeeper mode: {}", left.join(", ")));
    }
    if level <= OF_3_4 {
        what.push_str("; if 3.4 wrote this, PRE_MIGRATION and MIGRATION are swapped");
    }
    hits.add(&Id::ZkMigration, at, what);
}

/// Whether a broker registered in ZooKeeper mode.
pub(super) fn is_migrating(context: &Context<'_>, broker: &Broker) -> bool {
    let record = context.image().records().broker(broker.registration);
    record.is_some_and(|record| record.is_migrating_zk_broker.value())
}

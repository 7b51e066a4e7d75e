use super::migration_pending::is_zk_broker;
use super::skipped_migration::has_no_migrated_data;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("shared-node-id", Severity::Error, Check::State(check), {
    title: "Controllers that have the id of a broker in ZooKeeper mode",
    summary: SummaryTemplate::WithNames(
        "broker",
        "{has|have} the id(s) of {a controller|controllers}, and will not start in KRaft mode",
    ),
    meaning:
        "Brokers and controllers share one range of ids. A broker in ZooKeeper mode is never a \
         combined node, so these are two processes. Kafka refuses to start a broker whose id is \
         among the voters.",
    advice:
        "Go back to ZooKeeper, and migrate again with controllers that have unused ids. Do not \
         renumber the broker, and do not give it the controller role.",
    kafka_references: "KafkaConfig.validateValues, KIP-866",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let voters = context.image().quorum().voter_ids();
    for broker in context.registered_brokers() {
        if voters.contains(&NodeId(broker.id)) && is_zk_broker(context, broker) {
            let detail = "registered in ZooKeeper mode, and a voter has its id";
            violations.add(Id::Broker(broker.id), broker.registration, detail);
        }
    }
    if context.missing_records_defect.is_none() && has_no_migrated_data(context) {
        violations.add_fix(
            "nothing was copied yet: stop the controllers and format them with unused ids. Do \
             not renumber the broker, and do not give it the controller role",
        );
    }
}

use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("future-broker-epoch", Severity::Info, Check::State(check), {
    title: "Brokers with an epoch from the future",
    summary: SummaryTemplate::WithNames(
        "broker",
        "{has an epoch|have epochs} above the offset(s) of {its registration|their registrations}",
    ),
    meaning:
        "A broker's epoch is the offset at which the controller answered its registration, so it \
         never exceeds the record's offset. This one was damaged, or comes from another log.",
    advice:
        "Compare the copies of other controllers with kraftlens verify. A restart of the broker \
         gives it a new epoch.",
    kafka_references: "QuorumController.registerBroker",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for broker in context.registered_brokers() {
        let origin = context.log().origin(broker.registration);
        let offset = origin.map(|origin| origin.offset).filter(|offset| offset.0 >= 0);
        if let Some(offset) = offset.filter(|offset| broker.epoch > offset.0) {
            let detail = format!("epoch {}, registered at offset {offset} or before", broker.epoch);
            violations.add(Id::Broker(broker.id), broker.registration, detail);
        }
    }
}

use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("future-broker-epoch", Severity::Info, Check::State(check), {
    title: "Brokers with an impossibly high epoch",
    summary: SummaryTemplate::WithNames(
        "broker", "{has an epoch|have epochs} higher than {its|their} registration offset(s)",
    ),
    meaning:
        "A broker's epoch is the offset at which the controller handled its registration, so it \
         can never exceed the offset of the registration record. This record is either corrupt or \
         from a different log.",
    advice:
        "Compare the metadata of all controllers with `kraftlens verify`. Restarting the broker \
         gives it a new epoch.",
    kafka_references: "QuorumController.registerBroker",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for broker in context.registered_brokers() {
        let origin = context.log().origin(broker.registration);
        let offset = origin.map(|origin| origin.offset).filter(|offset| offset.0 >= 0);
        if let Some(offset) = offset.filter(|offset| broker.epoch > offset.0) {
            let detail =
                format!("epoch {}, but registered at or before offset {offset}", broker.epoch);
            violations.add(Id::Broker(broker.id), broker.registration, detail);
        }
    }
}

use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("orphan-broker-config", Severity::Info, Check::State(check), {
    title: "Configs for unregistered nodes",
    summary: SummaryTemplate::WithCount(
        "config(s) {belongs to an unregistered node|belong to unregistered nodes}",
    ),
    meaning:
        "Unregistering a broker does not remove its dynamic configs. A new broker with the same ID \
         would inherit them, including any passwords and throttles.",
    advice:
        "They do no harm until the ID is reused. Kafka only deletes the configs of a registered \
         broker, so delete them as soon as a broker with that ID is running.",
    kafka_references: "ConfigurationControlManager, UnregisterBrokerRecord",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let cluster = image.cluster();
    for (resource, configs) in
        image.configs().for_brokers().filter(|(resource, _)| !resource.name.is_empty())
    {
        // Controllers have dynamic configs, too.
        let id = resource.name.parse::<i32>().ok();
        let registered = id.is_some_and(|id| {
            cluster.brokers().contains_key(&id) || cluster.controllers().contains_key(&id)
        });
        if registered {
            continue;
        }
        for (key, record) in configs.iter() {
            let detail = match id {
                Some(id) => format!("node {id} is not registered"),
                None => "the resource name is not a node ID".to_owned(),
            };
            violations.add(Id::Config(resource.clone(), key.clone()), *record, detail);
        }
    }
    violations.add_fix_per_object("if you want to reuse the ID", delete_config_fix);
}

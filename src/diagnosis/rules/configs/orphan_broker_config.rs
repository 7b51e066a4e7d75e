use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("orphan-broker-config", Severity::Info, Check::State(check), {
    title: "Configs of nodes that are not registered",
    summary: SummaryTemplate::WithCount(
        "config(s) {belongs to a node that is|belong to nodes that are} not registered",
    ),
    meaning:
        "Unregistering a broker does not remove its dynamic configs. A new broker with the same \
         id inherits them, passwords and throttles included.",
    advice: "If the id will not be used again, delete them.",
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
                None => "that is not a node id".to_owned(),
            };
            violations.add(Id::Config(resource.clone(), key.clone()), *record, detail);
        }
    }
    violations.add_fix_per_object("if the id is not used again", delete_config_fix);
}

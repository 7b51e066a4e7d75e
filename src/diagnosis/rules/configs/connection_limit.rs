use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("connection-limit", Severity::Error, Check::State(check), {
    title: "Connection limits that lock out the cluster's own nodes",
    summary: SummaryTemplate::WithCount(
        "connection limit(s) {is|are} too low for the cluster's own nodes",
    ),
    meaning:
        "These dynamic broker configs also apply to controllers. Every node needs one connection \
         to the active controller to fetch the metadata log, and another for heartbeats. Existing \
         connections may keep the cluster running, but after a restart no broker can register, and \
         Kafka's tools cannot connect to undo the change.",
    advice:
        "Do not restart single nodes, and do not reformat. If Kafka's tools cannot connect, stop \
         all nodes, and remove the config with `kraftlens recover --drop-config KEY`.",
    kafka_references: "ConnectionQuotas, DynamicListenerConfig",
    properties: [FatalConfig],
});

const MAX_CONNECTIONS: Key<i32> = Key::of_node("max.connections");

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let voters = image.quorum().voter_ids().into_iter().map(|id| id.0);
    let nodes: BTreeSet<i32> = voters.chain(image.cluster().brokers().keys().copied()).collect();
    let is_controller_listener_limit = |key: &str| {
        let controllers = image.cluster().controllers().values();
        let mut records =
            controllers.filter_map(|node| image.records().controller_record(node.registration));
        let name = key
            .strip_prefix("listener.name.")
            .and_then(|rest| rest.strip_suffix(".max.connections"));
        name.is_some_and(|name| {
            records.any(|r| r.end_points.iter().any(|e| e.name.to_str().eq_ignore_ascii_case(name)))
        })
    };
    for (resource, configs) in image.configs().for_brokers() {
        // A limit on one broker without a vote only keeps its clients out, which may be intended.
        if resource
            .name
            .parse::<i32>()
            .is_ok_and(|id| !image.quorum().voter_ids().iter().any(|voter| voter.0 == id))
        {
            continue;
        }
        for (key, &record) in configs.iter() {
            let needed = match &**key {
                "max.connections.per.ip"
                    if !configs.contains_key("max.connections.per.ip.overrides") =>
                {
                    2
                }
                key if key == "max.connections" || is_controller_listener_limit(key) => {
                    nodes.len() + 1
                }
                _ => continue,
            };
            let limit = image.config_value(record).and_then(|text| MAX_CONNECTIONS.parse(&text));
            let limit = limit.and_then(|limit| usize::try_from(limit).ok());
            if let Some(limit) = limit.filter(|limit| *limit < needed) {
                violations.set_summary_if_one(format!(
                    "{key}={limit} would lock all brokers out after a restart"
                ));
                let detail = format!(
                    "set to {limit} {}, but the cluster's own nodes need at least {needed}",
                    context.format_since(record)
                );
                violations.add(Id::Config(resource.clone(), key.clone()), record, detail);
            }
        }
    }
    // Checked with Kafka 4.4.0: kafka-configs.sh times out even before a restart, and also with
    // --bootstrap-controller.
    violations.add_fix("do not restart any node yet, and do not reformat");
    let recover = "remove the config from the metadata files with `kraftlens recover \
                   --drop-config`, because Kafka's tools cannot connect";
    violations.add_fix(FixAction::Recover(recover.to_owned()));
}

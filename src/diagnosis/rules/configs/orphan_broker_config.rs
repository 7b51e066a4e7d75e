use crate::diagnosis::rules::directory_assignment::ineffective_cordon::CORDON_KEY;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("orphan-broker-config", Severity::Info, CHECK, {
    title: "Configs for unregistered nodes",
    summary: SummaryTemplate::WithCount(
        "config(s) {belongs to an unregistered node|belong to unregistered nodes}",
    ),
    meaning:
        "Unregistering a broker does not remove its dynamic configs. A new broker with the same ID \
         would inherit them, including any passwords and throttles. This is a warning once a \
         broker has inherited cordoned.log.dirs.",
    advice:
        "They do no harm until the ID is reused. Kafka only deletes the configs of a registered \
         broker, so delete them as soon as a broker with that ID is running.",
    kafka_references: "ConfigurationControlManager, UnregisterBrokerRecord",
});

const CHECK: Check = Check::Log { should_keep: unregisters_broker, max_changes: 100_000, check };

fn unregisters_broker(change: &Change) -> bool {
    matches!(change, Change::Broker { after: None, .. })
}

fn check(context: &Context<'_>, kept: &CollectedChanges, violations: &mut Violations<'_>) {
    check_inherited_cordons(context, kept, violations);
    if violations.first_ids().is_empty() {
        check_unregistered(context, violations);
    }
}

// Checked with Kafka 4.3.1: the new broker gets no replicas until the config is deleted.
fn check_inherited_cordons(
    context: &Context<'_>,
    kept: &CollectedChanges,
    violations: &mut Violations<'_>,
) {
    let image = context.image();
    let offset_of = |record| context.log().origin(record).map(|origin| origin.offset);
    let mut unregistrations = BTreeMap::new();
    for (record, change) in &kept.changes {
        if let Change::Broker { id, .. } = change {
            unregistrations.insert(*id, *record);
        }
    }

    let mut cordoned = Vec::new();
    for (id, unregistration) in unregistrations {
        let resource =
            ConfigResource { kind: ConfigResourceType::BROKER.0, name: id.to_string().into() };
        let config = image.configs().get(&resource).and_then(|all| all.get(CORDON_KEY));
        if let Some(&record) = config
            && offset_of(record) < offset_of(unregistration)
            && image.cluster().brokers().get(&id).is_some_and(|it| image.has_cordoned_dirs(it))
        {
            let detail = format!(
                "set {}, and the ID was unregistered {}",
                context.format_at(record),
                context.format_at(unregistration)
            );
            if violations
                .add_lazy(|| (Id::Config(resource, CORDON_KEY.into()), Some(record), detail))
            {
                cordoned.push(id);
            }
        }
    }
    if cordoned.is_empty() {
        return;
    }

    let brokers = join_with_noun("broker", &cordoned);
    let template = SummaryTemplate::WithCount(
        "{is|are} cordoned by a config from before {its ID was|their IDs were} unregistered",
    );
    violations.set_severity(Severity::Warning);
    violations.set_summary(format!("{brokers} {}", template.phrase(cordoned.len() == 1)));
    violations.set_kafka_behavior("Kafka places no new replicas in cordoned log directories.");
    violations.add_fix_per_object(None, delete_config_fix);
}

fn check_unregistered(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let cluster = image.cluster();
    for (resource, configs) in
        image.configs().for_brokers().filter(|(resource, _)| !resource.name.is_empty())
    {
        // Controllers have dynamic configs, too, and do not register before 3.7-IV0.
        let id = resource.name.parse::<i32>().ok();
        let registered = id.is_some_and(|id| {
            cluster.brokers().contains_key(&id)
                || cluster.controllers().contains_key(&id)
                || image.quorum().voter_ids().contains(&NodeId(id))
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

use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("unregistered-broker", Severity::Error, CHECK, {
    title: "Replicas on unregistered brokers",
    summary: SummaryTemplate::WithNames(
        "broker", "{has|have} replicas but {is|are} not registered",
    ),
    meaning:
        "The broker was unregistered, or never registered, but partitions still list it as a \
         replica, an ISR member or even the leader. Kafka does not remove an unregistered broker \
         from replica assignments.",
    advice:
        "Find out whether the broker will come back. With its existing data, it will re-register. \
         If it is gone, reassign its replicas with kafka-reassign-partitions.sh.",
    kafka_references: "ClusterControlManager, UnregisterBrokerRecord",
});

const CHECK: Check = Check::Log {
    should_keep: |change| as_unregistration(change).is_some(),
    max_changes: usize::MAX,
    check,
};

/// The broker that a change unregisters, and its registration.
fn as_unregistration(change: &Change) -> Option<(i32, RecordRef)> {
    let Change::Broker { id, before: Some(before), after: None } = change else { return None };
    Some((*id, before.registration))
}

/// Advises upgrading the brokers whose last registration does not support the current
/// metadata.version.
fn add_upgrade_fix(
    context: &Context<'_>,
    kept: &CollectedChanges,
    violations: &mut Violations<'_>,
) {
    let last: BTreeMap<_, _> =
        kept.changes.iter().filter_map(|(_, change)| as_unregistration(change)).collect();
    // Kafka: ClusterControlManager.registerBroker refuses a broker that does not support a
    // finalized level.
    let level = context.metadata_version();
    let is_outdated = |record: RecordRef| {
        let mut features = context
            .image()
            .records()
            .broker_record(record)
            .into_iter()
            .flat_map(|r| r.features.iter());
        features.any(|feature| {
            feature.name == *METADATA_VERSION && feature.max_supported_version < level
        })
    };
    let needed = last.iter().filter(|(id, _)| context.partition_counts_by_broker.contains_key(id));
    let away = needed.filter(|(id, _)| context.brokers.state(**id) == BrokerState::Unregistered);
    let outdated: Vec<i32> =
        away.filter(|(_, record)| is_outdated(**record)).map(|(id, _)| *id).collect();
    if !outdated.is_empty()
        && let Some(release) = levels::first_production_release(level)
    {
        violations.add_fix(format!(
            "first install Kafka {release} or later on broker {}, because the release it last ran \
             cannot register at this metadata.version",
            join_and(&outdated)
        ));
    }
}

fn check(context: &Context<'_>, kept: &CollectedChanges, violations: &mut Violations<'_>) {
    add_upgrade_fix(context, kept, violations);
    let mut ids = Vec::new();
    let mut unregistered = Vec::new();
    let mut led = 0;
    let mut first = None;
    for (&id, placement) in &context.partition_counts_by_broker {
        if id >= 0 && context.brokers.state(id) == BrokerState::Unregistered {
            violations.add(Id::Broker(id), None, describe(placement));
            unregistered.push(id);
            led += placement.leaderships;
            if placement.offline_until_start > 0 {
                ids.push(id);
                first = first.or(placement.first_offline_until_start);
            }
        }
    }
    let counts = violations.count_partitions_waiting_for(context, unregistered);
    violations.add_consequence(ConsequenceKind::LeaderDown, led, None);
    let Some(first) = first else { return violations.add_general_advice() };
    violations
        .add_fix(Fix::bring_back(ids.into_iter().map(NodeId), BrokerReturn::WithExistingData));
    if let Some(fix) = lost_data_fix(context, first, counts.offline.count) {
        violations.add_fix(fix);
    }
    violations
        .add_fix_when(IF_NODE_GONE, "reassign its replicas with kafka-reassign-partitions.sh");
}

fn describe(placement: &BrokerPartitionCounts<'_>) -> String {
    let Some(first) = placement.first_partition else { return "has no replicas".to_owned() };
    let counts = [
        (placement.replicas, if placement.replicas == 1 { "replica" } else { "replicas" }),
        (placement.in_sync, "in sync"),
        (placement.leaderships, "as leader"),
        (placement.in_elr_or_last_known, "eligible to lead"),
        (placement.reassigning, "being reassigned"),
    ];
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    let counts = counts.map(|(count, label)| format!("{} {label}", Thousands(*count))).join(", ");
    format!("{counts}; includes {first}")
}

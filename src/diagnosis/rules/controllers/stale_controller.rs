use super::joining_controller::add_voters_fix;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("stale-controller", Severity::Warning, Check::State(check), {
    title: "Registered controllers that are not voters",
    summary: SummaryTemplate::WithNames(
        "controller", "{is|are} registered but not {a voter|voters}",
    ),
    meaning:
        "The controller has left the quorum, or has not been added yet. Controllers are never \
         fenced, so it stays registered, and its supported feature ranges can still block an \
         upgrade.",
    advice:
        "Find out whether it is coming back. If not, unregister it (requires metadata.version \
         4.4-IV2).\n\
         Below that level, patched Kafka can decommission it. With stock Kafka, it has to \
         register again from a temporary node: `kraftlens preflight` has the steps.",
    kafka_references: "QuorumFeatures, ClusterControlManager, KAFKA-20295",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let voters = context.image().quorum().voter_ids();
    if voters.is_empty() {
        return;
    }
    // The highest level that all brokers and voters support. A non-voter may block the upgrade to
    // it.
    let nodes = context.cluster_features();
    let voter_nodes = nodes.controllers.values().filter(|node| voters.contains(&NodeId(node.id)));
    let newest = nodes
        .brokers
        .values()
        .chain(voter_nodes)
        .map(|node| node.supported_range(METADATA_VERSION).1)
        .min();
    let mut blocking = 0;
    let mut stale_ids = Vec::new();
    for controller in context.image().cluster().controllers().values() {
        // Decommissioned controllers have their own rules.
        if voters.contains(&NodeId(controller.id)) || controller.decommission_record.is_some() {
            continue;
        }
        if context.operations.is_joining(controller.id) {
            continue;
        }
        let highest_level = nodes
            .controllers
            .get(&controller.id)
            .map(|node| node.supported_range(METADATA_VERSION).1);
        // One that cannot even run the present level is for unsupported-feature to report.
        if nodes.checks_controller_ranges() && highest_level < Some(context.metadata_version()) {
            continue;
        }
        if highest_level < newest {
            blocking += 1;
        }

        let since = context.format_since(controller.registration);
        let detail = format!("registered {since}; the voters are {}", voters.iter().join(", "));
        violations.add(Id::Controller(controller.id), controller.registration, detail);
        stale_ids.push(controller.id);
    }
    add_fixes(context, violations);

    let mut possibly_new = Vec::from_iter(context.operations.new_or_retired_controllers());
    possibly_new.retain(|id| stale_ids.contains(id));
    if !possibly_new.is_empty() {
        let add = add_voters_fix(context, &possibly_new);
        violations.add_fix_when("if it is new or has a new disk, and is not retired", add);
    }

    if blocking == 0 {
        violations.set_severity(Severity::Info);
    } else if blocking == stale_ids.len() {
        violations.set_summary_template(SummaryTemplate::WithNames(
            "controller",
            "{blocks|block} upgrades even though {it is not a voter|they are not voters}",
        ));
    }
}

/// Adds the steps for a stale registration, which depend only on metadata.version.
fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    if can_unregister_controllers(context) {
        return add_retire_controller_fixes(context, violations, IF_NODE_GONE);
    }
    violations.add_fix_when(
        "if you run stock Kafka",
        "see `kraftlens preflight PATH RELEASE` for the steps that unblock an upgrade",
    );
    add_retire_controller_fixes(context, violations, "if it is retired and Kafka is patched");
}

use crate::diagnosis::rules::framework::*;
use crate::model::nodes::EventTime;

pub(crate) const RULE: Rule = rule!("removed-controller", Severity::Warning, Check::State(check), {
    title: "A controller that is no longer a voter",
    summary: SummaryTemplate::WithCount("controller(s) {is|are} no longer {a voter|voters}"),
    meaning:
        "The node's own log shows that it was removed from the voters. In a dynamic quorum, it \
         would start as an observer and re-register, and Kafka would then reject any upgrade that \
         it does not support. In a static quorum, it would keep requesting votes as long as it is \
         listed in its own controller.quorum.voters.",
    advice:
        "Keep the node shut down. To make it a voter again, add it with kafka-metadata-quorum.sh \
         or, in a static quorum, change controller.quorum.voters on every node.",
    kafka_references: "KafkaRaftClient, ControllerRegistrationManager, KIP-853",
    properties: [OfMetadataLogDir],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let Some((node, _)) = context.node_and_directory_id else { return };
    let quorum = context.image().quorum();
    // A node that is also a broker stays in use without a vote.
    if quorum.voter_ids().contains(&node) || context.node(node.0).is_broker {
        return;
    }
    if context.operations.is_joining(node.0) {
        return;
    }
    let is_dynamic = quorum.voters().is_some();
    let sets: Vec<_> = if is_dynamic {
        let sets = quorum.voter_history().iter();
        sets.map(|set| (set.record, set.voters.iter().any(|voter| voter.id == node))).collect()
    } else {
        quorum
            .leader_history()
            .iter()
            .map(|epoch| (epoch.record, epoch.voters.contains(&node)))
            .collect()
    };
    let removed = sets.iter().rposition(|(_, votes)| *votes).and_then(|last| sets.get(last + 1));
    let Some((record, _)) = removed else { return };
    let time = context.format_at(*record);
    violations
        .set_full_summary_if_one(format!("controller {node} was removed from the voters {time}"));
    let removal = context.log().origin(*record).as_ref().map(EventTime::from);
    violations.identify_by((node, removal));
    violations.add(Id::Voter(node.0), *record, format!("removed {time}"));
    let (reason, rejoin) = if is_dynamic {
        let add = Fix::start([node], "make sure that it is running, then run this command on it")
            .command(context.admin_command(AdminCommand::AddController));
        ("It can only be an observer, and re-registers whenever it starts", vec![add])
    } else {
        let edit = context.voter_changes().add_static_voter(node.0);
        ("With its old controller.quorum.voters, it would keep requesting votes", edit)
    };
    violations
        .add_fix(format!("keep node {node} shut down, or stop it if it is running. {reason}"));
    for step in rejoin {
        violations.add_fix_when("if you want it to be a voter again", step);
    }
}

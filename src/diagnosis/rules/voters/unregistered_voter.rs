use crate::diagnosis::rules::framework::*;
use crate::model::nodes::unregistered_voters;

pub(crate) const RULE: Rule = rule!("unregistered-voter", Severity::Warning, Check::State(check), {
    title: "Voters that have not registered",
    summary: SummaryTemplate::WithCount(
        "voter(s) {is|are} not registered as {a controller|controllers}",
    ),
    meaning:
        "With metadata.version 3.7-IV0 or later, every controller registers on startup. One that \
         has not registered has either been down ever since or cannot reach the active controller. \
         The quorum may have lost a member without anyone noticing, and in a static quorum Kafka \
         rejects upgrades.",
    advice:
        "Check that the controller is running, and look in its server log for why it has not \
         registered.\n\
         If it is not coming back, remove it from the voters with kafka-metadata-quorum.sh or, \
         in a static quorum, from controller.quorum.voters on every node.",
    kafka_references: "ControllerRegistrationManager, QuorumFeatures",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let level = image.features().metadata_version();
    if image.cluster().brokers().values().all(|broker| broker.fenced)
        && level.is_some_and(|(_, set)| context.is_recent(set))
    {
        violations.set_severity(Severity::Info);
    }
    for voter in unregistered_voters(image) {
        let record = image.quorum().voters().map(|set| set.record);
        violations.add(Id::Voter(voter), record, "no registration");
    }
    violations.add_fix(
        "check that the controller is running, and look in its server log for why it has not \
         registered",
    );
    add_remove_voter_fixes(context, violations, IF_NODE_GONE);
}

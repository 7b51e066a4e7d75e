use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("early-decommission", Severity::Warning, Check::State(check), {
    title: "Controllers that were decommissioned below metadata.version 3.7-IV0",
    summary: SummaryTemplate::WithNames(
        "controller", "{was|were} decommissioned below metadata.version 3.7-IV0 (15)",
    ),
    meaning:
        "Controllers do not register below metadata.version 3.7-IV0. Snapshots cannot hold this \
         record, and patched Kafka does not write it.",
    advice:
        "Find out what wrote this record. If the controller still blocks upgrades at 3.7-IV0 or \
         later, decommission it again.",
    kafka_references: "MetadataVersion.isControllerRegistrationSupported, KAFKA-20395",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (id, decommission) in context.decommissions.iter() {
        if let Some(level) =
            decommission.metadata_version.filter(|level| *level < levels::CONTROLLER_REGISTRATION)
        {
            let detail = format!(
                "{}, at metadata.version {}",
                context.describe_decommission(decommission),
                MetadataVersionText(level)
            );
            violations.add(Id::Controller(id), decommission.first_record, detail);
        }
    }
}

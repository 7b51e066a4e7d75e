use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("early-decommission", Severity::Warning, Check::State(check), {
    title: "Controllers that were decommissioned below metadata.version 3.7-IV0",
    summary: SummaryTemplate::WithNames(
        "controller", "{was|were} decommissioned below metadata.version 3.7-IV0 (15)",
    ),
    meaning:
        "Below metadata.version 3.7-IV0 controllers do not register: snapshots cannot hold the \
         record, and a patched Kafka does not write it.",
    advice:
        "Find out what wrote this record. If the controller still blocks an upgrade at 3.7-IV0 \
         or above, decommission it again.",
    kafka_references: "MetadataVersion.isControllerRegistrationSupported, KAFKA-20395",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (id, decommission) in context.decommissions.iter() {
        if let Some(level) =
            decommission.metadata_version.filter(|level| *level < levels::CONTROLLER_REGISTRATION)
        {
            let detail = format!(
                "{}, at {}",
                context.describe_decommission(decommission),
                MetadataVersionText(level)
            );
            violations.add(Id::Controller(id), decommission.first_record, detail);
        }
    }
}

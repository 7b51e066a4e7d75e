use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("decommissioned-twice",
    Severity::Warning, Check::State(check), {
    title: "Controllers that were decommissioned twice",
    summary: SummaryTemplate::WithNames(
        "controller", "{was|were} decommissioned twice without re-registering",
    ),
    meaning:
        "Patched Kafka does not write a record for a controller that is already decommissioned. A \
         second record means that something else wrote it, or that the leader was unaware of the \
         first.",
    advice:
        "Compare the two records. The later one takes effect, and its feature ranges may differ.",
    kafka_references: "RegisterControllerRecord, KAFKA-20395",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (id, decommission) in context
        .decommissions
        .iter()
        .filter(|(_, period)| period.last_decommission_record != period.first_record)
    {
        let again = context.format_at(decommission.last_decommission_record);
        let detail = format!("{}, and again {again}", context.describe_decommission(decommission));
        violations.add(Id::Controller(id), decommission.last_decommission_record, detail);
    }
}

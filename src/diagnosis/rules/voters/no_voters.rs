use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("no-voters", Severity::Error, Check::State(check), {
    title: "A quorum without voters",
    summary: SummaryTemplate::WithCount("quorum(s) {has|have} no voters and cannot elect a leader"),
    meaning:
        "With kraft.version 1, the voters come only from the log. This log lists none, so the node \
         would wait forever. Setting controller.quorum.voters does not help, because it is \
         ignored. A new quorum has no voters if all of its controllers were formatted with \
         --no-initial-controllers.",
    advice:
        "Use another controller's metadata. If no controller has any voters, look for them in an \
         older copy or snapshot. Run `kraftlens history` to see which voters this log used to \
         have.",
    kafka_references: "KRaftControlRecordStateMachine, KIP-853",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let quorum = image.quorum();
    // A node that joins is formatted without voters, and learns them with the first records.
    if image.provenance().offset < Offset(0) {
        return;
    }
    let empty = quorum.voters().is_none_or(|set| set.voters.is_empty());
    if let Some((level, record)) = quorum.kraft_version().filter(|(level, _)| *level > 0 && empty) {
        let record = quorum.voters().map_or(record, |set| set.record);
        violations.add(
            Id::Feature(KRAFT_VERSION.into()),
            record,
            format!("set to {level}, but there are no voters"),
        );
    }
}

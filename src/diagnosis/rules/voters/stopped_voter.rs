use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("stopped-voter", Severity::Info, Check::State(check), {
    title: "Voters that were shut down while the cluster is running",
    summary: SummaryTemplate::WithNames("controller", "{is|are} not running"),
    meaning:
        "The controller's own files show that it was shut down, while other nodes are running. The \
         metadata log does not record that, so it takes the controller's directory to see it. This \
         becomes a warning after five minutes.",
    advice: "Do not stop another voter until this one is back and has caught up.",
    kafka_references: "KafkaRaftClient, KIP-595",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut ids = Vec::new();
    for operation in context.operations.iter() {
        let OperationKind::VoterStopped(id) = operation.kind else { continue };
        let detail = format!("its last record was written at {}", HumanTime(operation.start.time));
        violations.add(Id::Controller(id), None, detail);
        if operation.is_stuck() {
            violations.set_severity(Severity::Warning);
        }
        ids.push(id);
    }

    violations.add_note(describe_quorum_margin(context, &ids));
    let start =
        format!("start {} before you stop any other voter", join_all_with_noun("controller", &ids));
    violations.add_fix(Fix::start(ids.into_iter().map(NodeId), start));
}

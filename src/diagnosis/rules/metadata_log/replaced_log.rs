use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("replaced-log", Severity::Warning, Check::State(check), {
    title: "A log that is older than the snapshot of its only voter",
    summary: SummaryTemplate::WithCount(
        "log(s) {is|are} older than {its snapshot|their snapshots}",
    ),
    meaning:
        "The node is the only voter: it writes its snapshots from its own log, and has nobody to \
         fetch one from. So the log was cut, or replaced by an older one. What came after the \
         snapshot is lost.",
    advice:
        "Look for a newer copy of the log before the node starts: Kafka deletes the old segments \
         then, and continues from the snapshot.",
    kafka_references: "KafkaRaftLog.createLog",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let log = context.log();
    let ahead = log.defects().stored().iter().find(|problem| problem.code == Code::SnapshotAhead);
    let Some(ahead) = ahead else { return };
    let Some(snapshot) = log.snapshot() else { return };

    if context.image().quorum().voter_ids().len() == 1 {
        violations.set_summary_if_one(
            "the log of the only voter ends before its own snapshot, so it was truncated or \
             replaced",
        );
        violations.add_file(&snapshot.path, None, ahead.summary.clone());
    }
}

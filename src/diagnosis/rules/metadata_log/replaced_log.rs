use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("replaced-log", Severity::Warning, Check::State(check), {
    title: "A single voter whose log is older than its snapshot",
    summary: SummaryTemplate::WithCount(
        "log(s) {is|are} older than {its snapshot|their snapshots}",
    ),
    meaning:
        "This node is the only voter, so it writes snapshots from its own log and cannot have \
         fetched one from another node. The log must have been truncated or replaced with an older \
         one. Anything written after the snapshot is lost.",
    advice:
        "Look for a newer copy of the log before you start the node. On startup, Kafka would \
         delete the old segments and continue from the snapshot.",
    kafka_references: "KafkaRaftLog.createLog",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let log = context.log();
    let ahead = log.defects().stored().iter().find(|problem| problem.code == Code::SnapshotAhead);
    let Some(ahead) = ahead else { return };
    let Some(snapshot) = log.snapshot() else { return };

    if context.image().quorum().voter_ids().len() == 1 {
        violations.set_summary_if_one(
            "the only voter's log was truncated or replaced, and ends before its own snapshot",
        );
        violations.add_file(&snapshot.path, None, ahead.summary.clone());
    }
}

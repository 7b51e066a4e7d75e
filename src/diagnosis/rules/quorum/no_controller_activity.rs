use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("no-controller-activity", Severity::Info, Check::State(check), {
    title: "Periods without an active controller",
    summary: SummaryTemplate::WithCount("period(s) without an active controller"),
    meaning:
        "An active controller writes a record twice a second, even when idle \
         (metadata.max.idle.interval.ms). A gap of a minute or more means that the controllers \
         were stopped or could not elect a leader.",
    advice:
        "If the controllers were not stopped on purpose, check their server logs for that period.",
    kafka_references: "NoOpRecord, KIP-835",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let log = context.log();
    for gap in &context.activity().controller_gaps {
        let Some(batch) = log.trusted_batch_at(gap.after) else {
            continue;
        };
        let record = batch.records().next().and_then(Result::ok);
        let from = HumanTime(gap.from);
        let to = HumanTime(gap.to);
        let duration = HumanDuration(gap.to.millis_since(gap.from));
        let detail =
            format!("no records after offset {} between {from} and {to} ({duration})", gap.after);
        violations.add_file(&batch.file.path, record.map(|record| record.reference), detail);
    }
}

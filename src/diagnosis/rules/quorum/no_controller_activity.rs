use crate::diagnosis::rules::framework::*;
use crate::history::log_activity::ControllerGap;

pub(crate) const RULE: Rule = rule!("no-controller-activity", Severity::Info, Check::State(check), {
    title: "Periods without an active controller",
    summary: SummaryTemplate::WithCount("period(s) without an active controller"),
    meaning:
        "An active controller writes a record twice a second, even when idle \
         (metadata.max.idle.interval.ms). A gap of a minute or more means that the controllers \
         were stopped or frozen, or could not elect a leader. Shorter pauses without an election \
         mean that the active controller is stalling. They are a warning if they keep recurring.",
    advice:
        "Check the controllers' server logs for that period, unless they were stopped on purpose.",
    kafka_references: "NoOpRecord, KIP-835",
    properties: [AdviceOnlyInspects],
});

/// So many stalls in the last ten minutes are no accident.
const MIN_RECENT_STALLS: usize = 3;
const RECENT_MS: i64 = 10 * 60_000;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let activity = context.activity();
    let mut stalls = Vec::from_iter(activity.stalls.iter().copied());
    stalls.retain(|stall| context.now.millis_since(stall.to) <= RECENT_MS);
    if stalls.len() < MIN_RECENT_STALLS {
        return add_gaps(context, &activity.controller_gaps, violations);
    }

    let longest = stalls.iter().map(|stall| stall.to.millis_since(stall.from)).max().unwrap_or(0);
    violations.set_severity(Severity::Warning);
    violations.set_summary(format!(
        "the active controller keeps stalling, for up to {} at a time",
        HumanDuration::in_seconds(longest)
    ));
    violations.add_fix(Fix::inspect(
        "check the latency of the disk that holds its metadata log, its CPU limit, and its garbage \
         collection pauses",
    ));
    add_gaps(context, &stalls, violations);
}

fn add_gaps(context: &Context<'_>, gaps: &[ControllerGap], violations: &mut Violations<'_>) {
    let log = context.log();
    for gap in gaps {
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

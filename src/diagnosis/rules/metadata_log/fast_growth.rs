use crate::diagnosis::rules::framework::*;
use crate::history::log_activity::RecordType;

pub(crate) const RULE: Rule = rule!("fast-growth", Severity::Warning, Check::State(check), {
    title: "Metadata logs that grow by more than 1 GiB a day",
    summary: SummaryTemplate::WithCount(
        "metadata log(s) {is|are} growing by more than 1 GiB a day",
    ),
    meaning:
        "An idle cluster writes about 12 MiB of metadata a day, and a busy one a few hundred MiB. \
         Anything more points to constant churn: flapping brokers, automated topic creation and \
         deletion, or an operator that rewrites configs in a loop. Only logs that span at least an \
         hour are checked.",
    advice:
        "Run `kraftlens growth` to see what is growing, then inspect those records with `kraftlens \
         records`.",
    kafka_references: "QuorumController, KIP-876",
});

const MAX_BYTES_PER_DAY: u64 = 1 << 30;
/// The minimum time that the log must cover: an hour, in milliseconds.
const MIN_LOG_SPAN_MS: i64 = 3_600_000;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let activity = context.activity();
    let Some(per_day) = activity.bytes_per_day().filter(|bytes| *bytes > MAX_BYTES_PER_DAY) else {
        return;
    };
    let Some(segment) = context.log().segments().last() else { return };
    if activity.total_uptime_ms() < MIN_LOG_SPAN_MS {
        return;
    }

    let largest = activity.tallies_by_type.iter().max_by_key(|(_, tally)| tally.bytes);
    let largest = largest.map_or_else(String::new, |(kind, tally)| {
        let name = match kind {
            RecordType::Metadata(key) => context.log().schemas().metadata(*key).map(|s| s.name()),
            _ => None,
        };
        let share = tally.bytes as f64 * 100.0 / activity.total().bytes.max(1) as f64;
        format!("; {share:.0}% of it is in {}", name.unwrap_or("other records"))
    });
    let span = HumanDuration(activity.total_uptime_ms());
    let detail = format!("{} a day, based on {span} of log{largest}", ByteSize(per_day));
    violations.add_file(&segment.path, None, detail);
}

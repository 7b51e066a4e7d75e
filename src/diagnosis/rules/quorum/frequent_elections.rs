use super::{failed_starts, leader_without_followers};
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("frequent-elections", Severity::Warning, Check::State(check), {
    title: "Frequent controller elections",
    summary: SummaryTemplate::WithCount("period(s) of frequent controller elections"),
    meaning:
        "A healthy quorum keeps the same leader for weeks. While there is no leader, the metadata \
         cannot change, so no partition leaders are elected and no topics are created. This is \
         reported after six elections at most 15 minutes apart. Elections in the minute before a \
         controller registers are part of its restart, and are not counted.",
    advice:
        "Check the controllers' server logs for what preceded each election, such as a fetch \
         timeout or a leader resigning. The usual causes are a slow metadata disk, CPU \
         starvation, long GC pauses and an unreliable network.\n\
         Until that is fixed, raising controller.quorum.fetch.timeout.ms (default: 2000) can \
         help.",
    kafka_references: "LeaderChangeMessage, KafkaRaftClient",
});

/// The maximum gap between elections in one run: 15 minutes, in milliseconds.
const MAX_ELECTION_GAP_MS: i64 = 900_000;
/// More elections than a restart of every controller explains.
const MIN_ELECTIONS: usize = 6;
/// A controller registers within a minute of its start.
const RESTART_WINDOW_MS: i64 = 60_000;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let activity = context.activity();
    // Before 3.7 a combined node registers only as a broker.
    let voters = context.image().quorum().voter_ids();
    let controllers = activity.registrations.iter().filter(|node| {
        node.role == NodeRole::Controller || voters.iter().any(|id| id.0 == node.id)
    });
    let mut starts: Vec<i64> =
        controllers.flat_map(|node| &node.registrations).map(|start| start.time.0).collect();
    // A machine that wakes up elects a leader, too.
    let awakenings = activity.controller_gaps.iter().map(|gap| gap.to.0);
    starts.extend(awakenings.map(|time| time.saturating_add(RESTART_WINDOW_MS)));
    starts.sort_unstable();
    // A registration needs a leader, so it follows the elections that its restart has caused.
    let is_without_restart = |election: &&LeaderElection| {
        let after = starts.partition_point(|start| *start < election.time.0);
        starts
            .get(after)
            .is_none_or(|start| start.saturating_sub(election.time.0) > RESTART_WINDOW_MS)
    };
    let reported = [
        leader_without_followers::elections_without_followers(context),
        failed_starts::failed_start_elections(context),
    ];
    let is_new = |election: &&LeaderElection| {
        reported.iter().filter_map(|run| run.first()).all(|from| election.offset < from.offset)
    };
    let elections: Vec<&LeaderElection> =
        activity.elections.iter().take_while(is_new).filter(is_without_restart).collect();
    let is_close = |a: &&LeaderElection, b: &&LeaderElection| {
        b.time.millis_since(a.time) <= MAX_ELECTION_GAP_MS
    };
    for run in elections.chunk_by(is_close).filter(|run| run.len() >= MIN_ELECTIONS) {
        let first = run[0];
        let last = run[run.len() - 1];
        let count = run.len();
        // The newest run decides. A single voter is elected each time it starts.
        let is_over = activity.uptime_ms(last.time, context.now) > 86_400_000;
        violations.set_severity(if is_over || voters.len() == 1 {
            Severity::Info
        } else {
            Severity::Warning
        });
        let leaders = run.iter().map(|election| election.leader.0).sorted().dedup().join(", ");
        let duration = HumanDuration(last.time.millis_since(first.time));
        let from = HumanTime(first.time);
        let epoch = last.epoch;
        let detail = format!(
            "{count} elections within {duration} starting at {from}, up to epoch {epoch}; the \
             leaders were {leaders}"
        );
        violations.set_summary_if_one(format!(
            "the active controller changed {count} times within {duration}"
        ));
        let record =
            context.image().quorum().leader_of(first.epoch).map(|leadership| leadership.record);
        violations.add(Id::EpochLeader(first.epoch), record, detail);
    }
}

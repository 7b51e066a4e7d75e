use super::partition_event::{MAX_KEPT_EVENTS, PartitionEvent, report_partition_events};
use crate::diagnosis::rules::framework::*;
use crate::model::availability::ElectionLoss;

pub(crate) const RULE: Rule = rule!("unclean-election", Severity::Warning, CHECK, {
    title: "Past unclean elections",
    summary: SummaryTemplate::WithNames("partition", "had {an unclean election|unclean elections}"),
    meaning:
        "A replica that was not in the ISR became leader, and any messages it did not have were \
         lost. This is reported for elections that are still in the log, if the partition has \
         since recovered.",
    advice:
        "Let the topic owners know when it happened. Set unclean.leader.election.enable=false on \
         topics that must not lose data.",
    kafka_references: "PartitionChangeBuilder, LeaderRecoveryState, TopicDelta",
});

const CHECK: Check =
    Check::Log { should_keep: is_unclean_election, max_changes: MAX_KEPT_EVENTS, check };

/// A partition that starts recovering had an unclean election.
fn is_unclean_election(change: &Change) -> bool {
    PartitionEvent::from_change(change)
        .is_some_and(|event| event.after.is_recovering() && !event.before.is_recovering())
}

fn check(context: &Context<'_>, kept: &CollectedChanges, violations: &mut Violations<'_>) {
    let mut fix = None;
    report_partition_events(context, kept, violations, |event| {
        (!is_harmless_or_reported(context, event)).then(|| {
            fix = fix.take().or_else(|| backup_advice(context, event));
            format!("broker {} was elected", event.after.leader())
        })
    });
    if let Some(fix) = fix {
        violations.add_fix(fix);
        violations.add_general_advice();
    }
}

/// Advises backing up a replica that is still down and will drop records when it starts.
// Kafka: a follower truncates its log to match the leader's.
fn backup_advice(context: &Context<'_>, event: &PartitionEvent<'_>) -> Option<String> {
    let image = context.image();
    let topic = image.topics().by_id(event.topic)?;
    let now = image.partition_view(topic.partition(event.after.id())?);
    let before = image.partition_view(event.before);
    let mut complete =
        before.isr.iter().chain(before.elr.iter()).chain(before.last_known_elr.iter());
    let down = complete.find(|id| {
        now.replicas.iter().any(|other| other == *id) && has_been_down_since(context, *id, event)
    })?;
    let name = format!("{}-{}", topic.name(), event.after.id());
    Some(format!(
        "back up the directory {name} on broker {down} before you start it, because it would \
         truncate its log to match the new leader"
    ))
}

/// A broker that has been up since the election has already truncated its log.
fn has_been_down_since(context: &Context<'_>, id: i32, election: &PartitionEvent<'_>) -> bool {
    // The fencing that leads to an election is written just after it.
    const MAX_FENCING_LAG_MS: i64 = 1_000;
    if !context.brokers.is_down(id) {
        return false;
    }
    let Some(broker) = context.image().cluster().brokers().get(&id) else { return true };

    let time = |record| Some(context.log().origin(record)?.time);
    let times = time(broker.fenced_change_record).zip(time(election.after.last_record()));
    times.is_none_or(|(fenced, elected)| fenced.millis_since(elected) <= MAX_FENCING_LAG_MS)
}

/// Whether the election lost nothing, or recovering-partition already reports it.
fn is_harmless_or_reported(context: &Context<'_>, event: &PartitionEvent<'_>) -> bool {
    let image = context.image();
    if !ElectionLoss::cannot_be_ruled_out(event.after, image.records()) {
        return true;
    }

    let now = image.topics().by_id(event.topic).and_then(|topic| topic.partition(event.after.id()));
    now.is_some_and(|now| ElectionLoss::cannot_be_ruled_out(now, image.records()))
}

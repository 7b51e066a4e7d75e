use super::partition_event::{MAX_KEPT_EVENTS, PartitionEvent};
use crate::diagnosis::rules::framework::*;
use crate::image::{FieldSet, PartlyKnown, RecordResolver};
use crate::model::availability::ElectionLoss;

pub(crate) const RULE: Rule = rule!("unclean-election", Severity::Warning, CHECK, {
    title: "Past unclean elections",
    summary: SummaryTemplate::WithNames("partition", "had {an unclean election|unclean elections}"),
    meaning:
        "A replica that was not in the ISR became leader, and any messages it did not have were \
         lost. This is reported for elections that are still in the log, if the partition has \
         since recovered.",
    advice:
        "Let the topic owners know when it happened. Check that unclean.leader.election.enable is \
         false on topics that must not lose data.",
    kafka_references: "PartitionChangeBuilder, LeaderRecoveryState, TopicDelta",
    properties: [AdviceOnlyInspects],
});

const CHECK: Check =
    Check::Log { should_keep: may_be_unclean_election, max_changes: MAX_KEPT_EVENTS, check };

/// Only an unclean election leaves a partition recovering. Harmless ones are dropped here already
/// where possible, because changes beyond the limit are counted without being examined.
fn may_be_unclean_election(change: &Change) -> bool {
    let Some(event) = PartitionEvent::from_change(change) else { return false };
    let is_election = !event.before.is_recovering() || event.after.has_new_leader();
    is_election && event.after.is_recovering() && !ElectionLoss::is_ruled_out(event.after)
}

/// An election that may have lost messages.
#[derive(Clone, Debug)]
pub(crate) struct Election {
    topic: Uuid,
    partition: i32,
    record: RecordRef,
    leader: i32,
    /// Whether the new leader may have been the last one, which would have lost nothing.
    is_doubtful: bool,
}

impl Election {
    /// `None` if the change is no such election.
    pub(crate) fn new(
        topic: Uuid,
        before: PartlyKnown<'_, Partition>,
        after: PartlyKnown<'_, Partition>,
        records: RecordResolver<'_>,
    ) -> Option<Self> {
        let loss = ElectionLoss::of_partial_change(before, after, records)?;
        let after = after.get(FieldSet::LEADER)?;
        (loss != ElectionLoss::Nothing).then(|| Self {
            topic,
            partition: after.id(),
            record: after.last_record(),
            leader: after.leader().0,
            is_doubtful: loss == ElectionLoss::Unknown,
        })
    }
}

fn check(context: &Context<'_>, kept: &CollectedChanges, violations: &mut Violations<'_>) {
    let mut elections = context.early_elections.clone();
    for event in kept.changes.iter().filter_map(|(_, change)| PartitionEvent::from_change(change)) {
        let before = PartlyKnown::whole(event.before);
        let after = PartlyKnown::whole(event.after);
        elections.extend(Election::new(event.topic, before, after, context.image().records()));
    }
    elections.retain(|election| needs_report(context, election));

    for &Election { topic, partition, record, leader, .. } in &elections {
        violations.add_lazy(|| {
            let detail = format!("broker {leader} was elected {}", context.format_at(record));
            (Id::Partition(topic, partition), Some(record), detail)
        });
    }
    violations.add_unlisted(kept.omitted_count);
    if elections.iter().any(|election| election.is_doubtful) {
        let phrase = "may have had {an unclean election|unclean elections}";
        violations.set_summary_template(SummaryTemplate::WithNames("partition", phrase));
    }

    violations.set_summary_ending(", so messages may be lost".to_owned());

    if advise_backup_after_unclean_election(context, violations) {
        violations.add_general_advice();
    }
}

/// Deleted topics no longer matter, and recovering-partition reports what is not over.
fn needs_report(context: &Context<'_>, election: &Election) -> bool {
    let image = context.image();
    let topic = image.topics().by_id(election.topic);
    let now = topic.and_then(|topic| topic.partition(election.partition));
    now.is_some_and(|now| !ElectionLoss::cannot_be_ruled_out(now, image.records()))
}

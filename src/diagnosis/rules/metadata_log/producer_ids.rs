use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("producer-ids", Severity::Warning, CHECK, {
    title: "Producer ID blocks out of sequence",
    summary: SummaryTemplate::WithCount("producer ID block(s) {is|are} out of sequence"),
    meaning:
        "Brokers are allocated consecutive blocks of 1,000 producer IDs. A jump that is not a \
         multiple of 1,000 was not written by Kafka.",
    advice: "Find out whether the log was restored or edited manually.",
    kafka_references: "ProducerIdControlManager, ProducerIdsBlock",
});

const CHECK: Check = Check::Log {
    should_keep: |change| ids_around_irregular_step(change).is_some(),
    max_changes: 1000,
    check,
};

/// How many ids a broker gets at once.
// Kafka: ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE.
const PRODUCER_ID_BLOCK_SIZE: i64 = 1000;

/// The next id before and after a step that is not a multiple of the block size.
fn ids_around_irregular_step(change: &Change) -> Option<(i64, i64)> {
    let Change::ProducerIds { before: Some((before, _)), after: (after, _) } = *change else {
        return None;
    };
    let step = after.saturating_sub(before);
    // An id that does not increase is already reported by the replay.
    (step > 0 && step % PRODUCER_ID_BLOCK_SIZE != 0).then_some((before, after))
}

fn check(_: &Context<'_>, kept: &CollectedChanges, violations: &mut Violations<'_>) {
    for (record, change) in &kept.changes {
        let Some((before, after)) = ids_around_irregular_step(change) else { continue };
        violations.add(
            Id::ProducerIds,
            *record,
            format!("the next ID jumped from {before} to {after}"),
        );
    }
    violations.add_unlisted(kept.omitted_count);
}

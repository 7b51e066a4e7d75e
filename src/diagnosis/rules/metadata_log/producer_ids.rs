use crate::diagnosis::rules::framework::*;
use crate::image::Change;
use crate::source::RecordRef;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "producer-ids", severity: Severity::Warning },
    title: "Producer ID blocks out of sequence",
    summary: Summary::Counted("producer ID block(s) {is|are} out of sequence"),
    meaning: "Brokers get consecutive blocks of 1000 producer ids. A step that is not a multiple of 1000 was not \
              written by Kafka.",
    advice: "Find out where the log was restored or written by hand.",
    kafka_references: "ProducerIdControlManager, ProducerIdsBlock",
    server_log_messages: &[],
    check: Check::Log(|| Box::<ProducerIdWatcher>::default()),
};

/// How many ids a broker gets at once.
// Kafka: ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE.
const BLOCK_SIZE: i64 = 1000;

/// How many irregular steps are kept; the rest are only counted.
const MAX_JUMPS: usize = 1000;

#[derive(Debug, Default)]
struct ProducerIdWatcher {
    jumps: Vec<(RecordRef, i64, i64)>,
    unlisted_jumps: u64,
}

impl Watcher for ProducerIdWatcher {
    fn change(&mut self, record: RecordRef, change: &Change) {
        let Change::ProducerIds { before: Some((before, _)), after: (after, _) } = change else {
            return;
        };
        let step = after.saturating_sub(*before);
        // An id that does not increase is already reported by the replay.
        if step <= 0 || step % BLOCK_SIZE == 0 {
            return;
        }
        if self.jumps.len() < MAX_JUMPS {
            self.jumps.push((record, *before, *after));
        } else {
            self.unlisted_jumps += 1;
        }
    }

    fn finish(self: Box<Self>, _: &Context<'_>, violations: &mut Violations<'_>) {
        for (record, before, after) in self.jumps {
            let detail = format!("the next id jumped from {before} to {after}");
            violations.add(Id::ProducerIds, record, detail);
        }
        violations.add_unlisted(self.unlisted_jumps);
    }
}

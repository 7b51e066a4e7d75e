use crate::audit::{Check, Context, Rule, Summary, Violations, Watcher};
use crate::image::Change;
use crate::model::Id;
use crate::problem::{RuleCode, Severity};
use crate::source::RecordRef;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "producer-ids", severity: Severity::Warning },
    title: "Producer ID blocks out of sequence",
    says: Summary::Counted(["producer ID block is out of sequence", "producer ID blocks are out of sequence"]),
    meaning: "Brokers get consecutive blocks of 1000 producer ids. A step that is not a multiple of 1000 was not \
              written by Kafka.",
    advice: "Find out where the log was restored or written by hand.",
    kafka: "ProducerIdControlManager, ProducerIdsBlock",
    messages: &[],
    check: Check::Log(|| Box::<Blocks>::default()),
};

/// How many ids a broker gets at once.
// Kafka: ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE.
const BLOCK: i64 = 1000;

/// How many irregular steps are kept; the rest are only counted.
const KEPT: usize = 1000;

#[derive(Debug, Default)]
struct Blocks {
    odd: Vec<(RecordRef, i64, i64)>,
    more: u64,
}

impl Watcher for Blocks {
    fn change(&mut self, at: RecordRef, change: &Change) {
        let Change::ProducerIds { before: Some((before, _)), after: (after, _) } = change else {
            return;
        };
        let step = after.saturating_sub(*before);
        // An id that does not increase is already reported by the replay.
        if step <= 0 || step.checked_rem(BLOCK) == Some(0) {
            return;
        }
        if self.odd.len() < KEPT {
            self.odd.push((at, *before, *after));
        } else {
            self.more = self.more.saturating_add(1);
        }
    }

    fn finish(self: Box<Self>, _: &Context<'_>, hits: &mut Violations<'_>) {
        for (at, before, after) in self.odd {
            let what = format!("the next id jumped from {before} to {after}");
            hits.add(&Id::ProducerIds, at, what);
        }
        for _ in 0..self.more {
            hits.add_if_room(|| (Id::ProducerIds, None, String::new()));
        }
    }
}

//! Detects a segment that Kafka reads in an endless loop, because its last batch ends at a lower offset than an earlier
//! one.

use super::StartupEvent;
use crate::ids::Offset;
use crate::log::{Batch, FileKind, Log, LogFile};
use crate::problem::{Code, StartupEffect};

/// Finds the first such segment, which prevents the node from starting.
// Kafka: KRaftControlRecordStateMachine.handleLog reads on from the end of the last batch, and gets the rest of the
// same segment again. In the last segment, that offset is the end of the log.
pub(super) fn find(log: &Log) -> Option<StartupEvent> {
    let cut = log.kafka_cut().and_then(|cut| cut.place.file.as_ref());
    let later = log.segments().iter().skip(1);
    let base = |file: &LogFile| match file.kind() {
        FileKind::Segment { base } => Some(base),
        _ => None,
    };
    let mut pairs = log.segments().iter().zip(later.filter_map(base));
    pairs.find_map(|(file, next)| {
        if next <= log.apply_from() || cut.is_some_and(|cut| file.path() >= cut) {
            return None;
        }
        let end = |batch: &Batch<'_>| batch.header().last_offset().plus(1);
        let last = log.batches_of(file).next_back()?;
        let asked: Offset = end(&last);
        let again = log.batches_of(file).find(|batch| end(batch) > asked);
        let again = again.filter(|_| asked < next)?;
        let name = file.path().file_name().unwrap_or_default().to_string_lossy();
        let description = format!(
            "reads the end of {name} in a loop, and does not come up: its last batch ends at offset {}, and the \
             one at byte {} at {}",
            asked.plus(-1),
            again.position(),
            again.header().last_offset(),
        );
        Some(StartupEvent {
            effect: StartupEffect::FailsReading,
            code: Code::OffsetOverlap,
            place: last.place(),
            description,
            lost: None,
        })
    })
}

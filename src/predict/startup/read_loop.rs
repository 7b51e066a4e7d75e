//! Detects a segment that Kafka reads in an endless loop, because its last batch ends at a lower
//! offset than an earlier one.

use super::StartupEvent;
use crate::base::problem::{Code, StartupEffect};
use crate::log::{Log, file_name};

/// Finds the first such segment, which prevents the node from starting.
// Kafka: KRaftControlRecordStateMachine.handleLog reads on from the end of the last batch, and gets
// the rest of the same segment again. In the last segment, that offset is the end of the log.
pub(super) fn find_read_loop(log: &Log) -> Option<StartupEvent> {
    let truncation =
        log.startup_truncation().and_then(|truncation| truncation.location.file.as_ref());
    let later = log.segments().iter().skip(1);
    let mut pairs = log.segments().iter().zip(later.filter_map(|file| file.kind.base_offset()));
    pairs.find_map(|(file, next)| {
        if next <= log.first_applied_offset()
            || truncation.is_some_and(|truncation| file.path >= *truncation)
        {
            return None;
        }
        let last = log.file_batches(file).next_back()?;
        let next_read = last.header.next_offset();
        if next_read >= next {
            return None;
        }

        let reread = log.file_batches(file).find(|batch| batch.header.next_offset() > next_read)?;
        let name = file_name(&file.path);
        let description = format!(
            "Kafka would read the end of {name} in a loop and never finish starting. Its last \
             batch ends at offset {}, but the one at byte {} ends at {}.",
            next_read.plus(-1),
            reread.position(),
            reread.header.last_offset(),
        );
        Some(StartupEvent::new(
            StartupEffect::FailsAtBatch,
            Code::OffsetOverlap,
            last.location(),
            description,
        ))
    })
}

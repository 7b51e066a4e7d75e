//! Groups batches into runs, and detects duplicates and conflicts.

use super::{Batch, Of, Run};
use crate::log::{Found, Holds};

/// Types of the control records at both ends of a snapshot.
const HEADER: Holds = Holds::Raft(3);
const FOOTER: Holds = Holds::Raft(4);

/// Groups batches into runs, and sets each batch's run index.
pub(super) fn join(batches: &mut [Batch]) -> Vec<Run> {
    let parts = parts(batches);
    let mut runs: Vec<Run> = Vec::new();
    let mut before: Option<Found> = None;
    for (n, (batch, of)) in batches.iter_mut().zip(parts).enumerate() {
        let found = batch.found;
        let follows = before.is_some_and(|before| follows(&before, &found, of));
        let records = u64::from(found.records);
        let next = n.saturating_add(1);
        match runs.last_mut() {
            Some(run) if run.of == of && follows && found.holds != HEADER => {
                run.batches.end = next;
                run.end = found.end();
                run.offsets.1 = found.last_offset;
                run.records = run.records.saturating_add(records);
            }
            _ => runs.push(Run {
                batches: n..next,
                of,
                position: found.position,
                end: found.end(),
                offsets: (found.base_offset, found.last_offset),
                records,
            }),
        }
        batch.run = u32::try_from(runs.len().saturating_sub(1)).unwrap_or(u32::MAX);
        before = Some(found);
    }
    runs
}

fn follows(before: &Found, found: &Found, of: Of) -> bool {
    let offsets = match of {
        // Compacted topics skip offsets.
        Of::Other | Of::Unknown => found.base_offset > before.last_offset,
        Of::Log | Of::Checkpoint => found.base_offset == before.next_offset(),
    };
    found.position == before.end() && offsets && found.epoch >= before.epoch
}

/// Classifies each batch by its contents, then reclassifies those that lie inside a snapshot.
fn parts(batches: &[Batch]) -> Vec<Of> {
    let mut parts: Vec<Of> = batches
        .iter()
        .map(|batch| match batch.found.holds {
            HEADER | FOOTER => Of::Checkpoint,
            Holds::Metadata | Holds::Raft(_) => Of::Log,
            Holds::Other => Of::Other,
            Holds::Unknown => Of::Unknown,
        })
        .collect();
    let one_file = |a: &Batch, b: &Batch| {
        let same = a.found.epoch == b.found.epoch;
        same && follows(&a.found, &b.found, Of::Checkpoint)
    };
    // Propagate forward from headers, then backward from footers whose header is missing.
    for (n, pair) in batches.windows(2).enumerate() {
        let [a, b] = pair else { continue };
        let inside = parts.get(n) == Some(&Of::Checkpoint) && a.found.holds != FOOTER;
        if inside && b.found.holds != HEADER && one_file(a, b) {
            set(&mut parts, n.saturating_add(1));
        }
    }
    for (n, pair) in batches.windows(2).enumerate().rev() {
        let [a, b] = pair else { continue };
        let inside = parts.get(n.saturating_add(1)) == Some(&Of::Checkpoint);
        if inside && b.found.holds != HEADER && a.found.holds != FOOTER && one_file(a, b) {
            set(&mut parts, n);
        }
    }
    parts
}

fn set(parts: &mut [Of], n: usize) {
    if let Some(part) = parts.get_mut(n)
        && *part != Of::Other
    {
        *part = Of::Checkpoint;
    }
}

/// The bytes of a found batch.
pub(super) fn bytes_of<'a>(found: &Found, bytes: &'a [u8]) -> &'a [u8] {
    let range = usize::try_from(found.position.0).ok().zip(usize::try_from(found.end().0).ok());
    range.and_then(|(from, to)| bytes.get(from..to)).unwrap_or_default()
}

/// Marks identical batches, and metadata log batches with overlapping offsets.
pub(super) fn compare(batches: &mut [Batch], runs: &[Run], bytes: &[u8]) {
    let mut order: Vec<u32> = (0u32..).take(batches.len()).collect();
    let at = |batches: &[Batch], n: u32| batches.get(n as usize).copied();
    order.sort_unstable_by_key(|n| {
        let found = at(batches, *n).map(|b| b.found);
        found.map(|f| (f.base_offset, f.epoch, f.length, f.crc, f.position))
    });
    let mut first: Option<Found> = None;
    for n in &order {
        let Some(batch) = batches.get_mut(*n as usize) else {
            continue;
        };
        match first {
            Some(first) if bytes_of(&first, bytes) == bytes_of(&batch.found, bytes) => {
                batch.same_as = Some(first.position);
            }
            _ => first = Some(batch.found),
        }
    }
    order.retain(|n| {
        at(batches, *n).is_some_and(|batch| {
            let run = runs.get(batch.run as usize);
            batch.same_as.is_none() && run.is_some_and(|run| run.of == Of::Log)
        })
    });
    // Sorted by base offset, a batch that overlaps any earlier one also overlaps the one that ends last.
    let mut furthest: Option<u32> = None;
    for n in order {
        let (Some(batch), before) = (at(batches, n), furthest.and_then(|f| at(batches, f))) else {
            continue;
        };
        if let (Some(before), Some(f)) = (before, furthest)
            && batch.found.base_offset <= before.found.last_offset
        {
            let mut tell = |n: u32, other: &Batch| {
                if let Some(batch) = batches.get_mut(n as usize) {
                    batch.against = batch.against.or(Some(other.found.position));
                }
            };
            tell(n, &before);
            tell(f, &batch);
        }
        if before.is_none_or(|before| batch.found.last_offset > before.found.last_offset) {
            furthest = Some(n);
        }
    }
    // A second copy has the same conflicts as the first.
    let against: std::collections::HashMap<_, _> =
        batches.iter().filter_map(|b| Some((b.found.position, b.against?))).collect();
    if !against.is_empty() {
        for batch in batches.iter_mut() {
            if let Some(first) = batch.same_as {
                batch.against = against.get(&first).copied();
            }
        }
    }
}

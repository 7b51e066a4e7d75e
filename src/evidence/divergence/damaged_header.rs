//! Finds damage to the offset or the epoch of a batch. The CRC does not cover them, so the damage
//! looks like a newer history. Another copy of the same batch shows what they were.

use super::overlap::have_same_content;
use crate::base::error::Location;
use crate::base::problem::Code;
use crate::evidence::{Node, NodeIndex};
use crate::log::{Batch, FileKind};
use std::sync::Arc;

/// The first batch of a node that is out of sequence, and that another node has with the right
/// offset and epoch. The place has the right offset.
pub(crate) fn find_damaged_header(node: NodeIndex, all_nodes: &[Arc<Node>]) -> Option<Location> {
    let log = &all_nodes[node].log;
    batches_at_discontinuities(&all_nodes[node])
        .into_iter()
        .filter_map(|index| log.batch(index))
        .find_map(|batch| {
            let neighbor = |step| {
                batch
                    .index
                    .checked_add_signed(step)
                    .filter(|index| batch.file.batch_indexes.contains(index))
            };
            let [before, after] = [-1, 1].map(|step| log.batch(neighbor(step)?));
            let FileKind::Segment { base_offset } = batch.file.kind else { return None };
            let offset = before.map_or(base_offset, |before| before.header.next_offset());
            // If the log continued from the wrong header, the histories really differ.
            let is_followed = |intact: &Batch<'_>, after: Batch<'_>| {
                let right = intact.log.trusted_batch_at(intact.header.next_offset());
                let follows = after.header.base_offset == intact.header.next_offset()
                    && right.is_none_or(|right| right.header.epoch == after.header.epoch);
                follows || right.is_some_and(|right| have_same_content(&right, &after))
            };
            let has_intact = |other: &Arc<Node>| {
                other.log.trusted_batch_at(offset).is_some_and(|intact| {
                    (intact.header.base_offset, intact.header.epoch)
                        != (batch.header.base_offset, batch.header.epoch)
                        && have_same_content(&intact, &batch)
                        && after.is_none_or(|after| is_followed(&intact, after))
                        && !batches_at_discontinuities(other).contains(&intact.index)
                })
            };
            all_nodes
                .iter()
                .any(has_intact)
                .then(|| Location { offset: Some(offset), ..batch.location() })
        })
}

/// The indexes of the batches on both sides of each break in the sequence of offsets or epochs.
fn batches_at_discontinuities(node: &Node) -> Vec<usize> {
    use Code::{EpochDecreases, LeaderChangeMismatch, MisnumberedBatch, OffsetGap, OffsetOverlap};
    let breaks = node.state().defects().stored().iter().filter(|defect| {
        matches!(
            defect.code,
            EpochDecreases | LeaderChangeMismatch | MisnumberedBatch | OffsetGap | OffsetOverlap
        )
    });
    let batches =
        breaks.filter_map(|defect| Some(node.log.find_at_location(&defect.location)?.0.index));
    batches.flat_map(|index| [index.saturating_sub(1), index]).collect()
}

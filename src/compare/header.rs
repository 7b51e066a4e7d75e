//! Finds damage to the offset or the epoch of a batch. The CRC does not cover them, so the damage looks like a newer
//! history. Another copy of the same batch shows what they were.

use super::Copy;
use crate::ids::{Offset, Position};
use crate::image::State;
use crate::log::{Batch, FileKind};
use crate::problem::{Code, Problems};

/// A batch that is out of sequence in its log, and that another copy has with the right offset and epoch.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct WrongHeader {
    /// The damaged copy.
    pub copy: usize,
    /// The right base offset.
    pub offset: Offset,
    pub file: String,
    pub position: Position,
    /// Where the intact batch is.
    pub intact_file: String,
    pub intact_position: Position,
}

impl WrongHeader {
    /// The bytes of baseOffset, batchLength and partitionLeaderEpoch.
    pub const LENGTH: usize = 16;

    /// The first in one of the copies.
    pub(super) fn of(copy: usize, all: &[Copy<'_>]) -> Option<Self> {
        let Copy { log, suspects, .. } = all.get(copy)?;
        suspects.iter().filter_map(|index| log.batch(*index)).find_map(|batch| {
            let beside = |step| batch.index().checked_add_signed(step).filter(|at| batch.file().batches().contains(at));
            let [before, after] = [-1, 1].map(|step| log.batch(beside(step)?));
            let FileKind::Segment { base } = batch.file().kind() else { return None };
            let offset = before.map_or(base, |before| before.header().next_offset());
            let mut others = all.iter().filter_map(|other| {
                other.log.batch_with(offset).filter(|intact| !other.suspects.contains(&intact.index()))
            });
            let is_same = |a: &Batch<'_>, b: &Batch<'_>| a.bytes().get(Self::LENGTH..) == b.bytes().get(Self::LENGTH..);
            let intact = others.find(|intact| {
                intact.bytes() != batch.bytes()
                    && is_same(intact, &batch)
                    // If the log continued from the wrong header, the histories really differ.
                    && after.is_none_or(|after| {
                        let right = intact.log().batch_with(intact.header().next_offset());
                        let follows = after.header().base_offset == intact.header().next_offset()
                            && right.is_none_or(|right| right.header().epoch == after.header().epoch);
                        follows || right.is_some_and(|right| is_same(&right, &after))
                    })
            })?;
            let file = |batch: &Batch<'_>| batch.file().path().to_string_lossy().into_owned();
            let (position, intact_position) = (batch.position(), intact.position());
            Some(Self { copy, offset, file: file(&batch), position, intact_file: file(&intact), intact_position })
        })
    }
}

/// The indexes of the batches on both sides of each break in the sequence of offsets or epochs.
pub(super) fn suspects(state: &State, of_epochs: &Problems) -> Vec<usize> {
    use Code::{EpochFalls, LeaderChangeMismatch, MisnumberedBatch, OffsetGap, OffsetOverlap};
    let problems = state.problems().kept().iter().chain(of_epochs.kept());
    let breaks = problems.filter(|problem| {
        matches!(problem.code, EpochFalls | LeaderChangeMismatch | MisnumberedBatch | OffsetGap | OffsetOverlap)
    });
    let batches = breaks.filter_map(|problem| Some(state.image().log().at_place(&problem.place)?.0.index()));
    batches.flat_map(|index| [index.saturating_sub(1), index]).collect()
}

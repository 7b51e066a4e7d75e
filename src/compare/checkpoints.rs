//! Checks that snapshots with the same id contain the same state in every copy.
//!
//! Each node writes its own snapshot from the same records, so the bytes differ but the content should not. If it does,
//! nodes that start from them diverge permanently, even if their logs agree.

use crate::diff::{Difference, Selection, diff};
use crate::ids::{Epoch, Offset};
use crate::image::State;
use crate::log::{FileKind, Log, Options};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::Path;
use std::sync::Arc;

/// The maximum number of differing objects listed.
const NAMED: usize = 10;

/// Two snapshots with the same id but different content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unequal {
    /// Their end offset, exclusive.
    pub end: Offset,
    /// The epoch in their names.
    pub epoch: Epoch,
    /// The first copy that has the snapshot, and the copy that differs.
    pub copies: (usize, usize),
    /// How many objects differ.
    pub objects: u64,
    /// The tree paths of the first ten.
    pub named: Vec<String>,
}

/// The index of a copy, and the path of one of its snapshots.
type Copied = (usize, Arc<Path>);

/// Compares each snapshot with the first one that has the same id. Skips damaged snapshots, so that damage is not
/// reported as a difference.
pub(super) fn unequal(copies: &[(usize, &Log)], options: &Options) -> Vec<Unequal> {
    let mut by_id: BTreeMap<(Offset, Epoch), Vec<Copied>> = BTreeMap::new();
    for (at, log) in copies {
        let used = log.checkpoint().map(|file| file.path());
        let passed = log.passed_over().iter().map(|file| &file.path);
        for path in used.into_iter().chain(passed) {
            // format writes the 0-0 snapshot independently on each node.
            if let Some(FileKind::Checkpoint { end, epoch }) = FileKind::of_finished_checkpoint(path)
                && end > Offset(0)
            {
                let same = by_id.entry((end, epoch)).or_default();
                same.push((*at, Arc::clone(path)));
            }
        }
    }
    let read = |path: &Path| {
        let options = Options { at: None, ..options.clone() };
        let log = Log::open(path, &options).ok()?;
        Some(State::read(Arc::new(log))).filter(|state| !state.problems().is_damaged())
    };
    let mut found = Vec::new();
    for ((end, epoch), same) in by_id {
        if same.len() < 2 {
            continue;
        }
        let mut readable = same.iter().filter_map(|(at, path)| Some((*at, read(path)?)));
        let Some((first, held)) = readable.next() else {
            continue;
        };
        for (other, state) in readable {
            let (mut objects, mut named) = (0u64, Vec::new());
            let mut count = |difference: Difference| {
                objects = objects.saturating_add(1);
                if named.len() < NAMED {
                    named.extend([difference.path()]);
                }
                Ok::<_, Infallible>(())
            };
            let Ok(()) = diff(&held, &state, &Selection::of_snapshot(), &mut count);
            if objects > 0 {
                found.push(Unequal { end, epoch, copies: (first, other), objects, named });
            }
        }
    }
    found
}

//! Snapshots of one id that are in several copies: they should hold one state.
//!
//! Each node writes its own, of the same records, so the bytes differ and the content does not. Where it
//! does, nodes that start from them stay different, and their logs need not show it.

use crate::diff::{Difference, Selection, diff};
use crate::ids::{Epoch, Offset};
use crate::image::State;
use crate::log::{FileKind, Log, Options};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::Path;
use std::sync::Arc;

/// The most differing objects that are named.
const NAMED: usize = 10;

/// Two snapshots of one id with different content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unequal {
    /// The offset that both end before.
    pub end: Offset,
    /// The epoch in their names.
    pub epoch: Epoch,
    /// The first copy that has one, and the other.
    pub copies: (usize, usize),
    /// How many objects differ.
    pub objects: u64,
    /// The nodes in the tree of the first ten.
    pub named: Vec<String>,
}

/// A copy, and a snapshot that it has.
type Copied = (usize, Arc<Path>);

/// Holds the snapshots of all copies against the first of the same id. Those that cannot be read whole
/// are left out: what they lack is damage and no difference.
pub(super) fn unequal(copies: &[(usize, &Log)], options: &Options) -> Vec<Unequal> {
    let mut by_id: BTreeMap<(Offset, Epoch), Vec<Copied>> = BTreeMap::new();
    for (at, log) in copies {
        let used = log.checkpoint().map(|file| file.path());
        let passed = log.passed_over().iter().map(|file| &file.path);
        for path in used.into_iter().chain(passed) {
            // The one at 0-0 is what format wrote on each node by itself.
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
            // Nothing stops it.
            let Ok(()) = diff(&held, &state, &Selection::of_snapshot(), &mut count);
            if objects > 0 {
                found.push(Unequal { end, epoch, copies: (first, other), objects, named });
            }
        }
    }
    found
}

//! A bare snapshot has no cluster.id, so only its state shows whose it is. The newest copy is taken
//! for the present, and is checked here. Older ones are checked when they are joined.

use super::reader::CopyReader;
use super::{LogCopy, Series};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::diff::are_different_clusters;
use crate::image::State;
use crate::log::FileKind;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

/// A copy without a cluster.id goes to the only cluster that has one, unless it is foreign to it.
pub(super) fn group_by_cluster_id(
    copies: Vec<LogCopy>,
    reader: &CopyReader,
) -> BTreeMap<Option<String>, Vec<LogCopy>> {
    let mut groups: BTreeMap<_, Vec<LogCopy>> = BTreeMap::new();
    for copy in copies {
        groups.entry(copy.period.cluster_id.clone()).or_default().push(copy);
    }

    let mut without_id = groups.remove(&None).unwrap_or_default();
    if let Ok(cluster) = groups.values_mut().exactly_one()
        && let Some(newest) = cluster.iter().max_by_key(|it| it.period.end().time_ms).cloned()
    {
        cluster.extend(without_id.extract_if(.., |copy| {
            newest.period.ends_long_after(&copy.period)
                || !are_foreign(&newest.path, &copy.path, reader)
        }));
    }
    if !without_id.is_empty() {
        groups.insert(None, without_id);
    }
    groups
}

impl Series {
    /// Fails for a folder of bare snapshots in which the newest two are of different clusters.
    pub(crate) fn check_newest_snapshot(&self) -> Result<()> {
        let [copy] = self.copies.as_slice() else { return Ok(()) };
        if copy.period.cluster_id.is_some() {
            return Ok(());
        }

        let Ok(log) = self.reader.open(&copy.path) else { return Ok(()) };
        let snapshots = log.snapshot_paths().sorted_by_key(|path| {
            FileKind::from_finished_snapshot_path(path).and_then(FileKind::snapshot_end)
        });
        if let [.., previous, newest] = snapshots.as_slice()
            && are_foreign(previous, newest, &self.reader)
        {
            return Err(foreign_snapshot_error(Location::file(Arc::clone(newest))));
        }
        Ok(())
    }
}

pub(super) fn foreign_snapshot_error(snapshot: Location) -> Error {
    let message = "this snapshot and the previous one are from different clusters; move one of \
        them elsewhere";
    Error::new(ErrorKind::Usage(message.to_owned()), snapshot)
}

/// A copy that cannot be read is reported where it is needed.
fn are_foreign(one: &Path, other: &Path, reader: &CopyReader) -> bool {
    let Ok(one) = reader.open(one) else { return false };
    let Ok(other) = reader.open(other) else { return false };
    are_different_clusters(State::read(Arc::new(one)).image(), State::read(Arc::new(other)).image())
}

//! Answers [`Log::open`] from other copies: the history, and the state at an earlier moment.

use super::join::JoinedHistory;
use super::period::StatePoint;
use super::{Catalog, LogCopy, Series, lock};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::Offset;
use crate::evidence::{Cluster, collect, combine_configs};
use crate::history::Gap;
use crate::log::{
    BaseSnapshot, BridgedGap, CopySeries, Log, LogOptions, Moment, MomentRange, OffsetRange,
    ReadDepth, Reset, ServerProperties, discover, file_name,
};
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

impl CopySeries for Catalog {
    fn open(&self, path: &Path, options: &LogOptions) -> Option<Result<Log>> {
        let (series, index) = self.locate(path)?;
        let period = &series.copies[index].period;
        let at = match options.at {
            // That is the offset of the state of a snapshot without a name.
            Some(Moment::Offset(Offset(-1))) if series.has_ordinal_offsets => {
                Some(Moment::Offset(period.end().offset))
            }
            at => at,
        };

        if options.base == BaseSnapshot::EarliestWithDeleted {
            return Some(series.open_history(index, at, options.internal.period));
        }
        let at = at
            .filter(|at| period.latest.first.is_after(*at) || series.is_before_reset(index, *at))?;
        Some(series.open_past_state(index, at, options.base))
    }

    fn open_history_around(&self, path: &Path, at: Moment) -> Option<Log> {
        let (series, index) = self.locate(path)?;
        let history = series.join(index, MomentRange { from: Some(at), to: Some(at) }).ok()?;
        Some(history.at(Some(at)).0.log.clone().into_past_state(None))
    }

    fn extends(&self, path: &Path) -> bool {
        self.locate(path).is_some()
    }

    fn available_offsets(&self, path: &Path) -> Vec<OffsetRange> {
        let Some((series, index)) = self.locate(path) else { return Vec::new() };
        let ranges = series.copies[index..].iter().flat_map(|copy| copy.period.ranges());
        ranges.map(|range| range.to_offsets()).collect()
    }
}

impl Catalog {
    fn locate(&self, path: &Path) -> Option<(&Series, usize)> {
        let &(series, copy) = self.extended_copies.get(path)?;
        Some((&self.series[series], copy))
    }
}

impl Series {
    fn open_history(&self, index: usize, at: Option<Moment>, period: MomentRange) -> Result<Log> {
        if period != MomentRange::default() {
            let history = self.join(index, MomentRange { to: at.or(period.to), ..period })?;
            return self.cut(&history, at);
        }

        let known = lock(&self.complete_history).clone();
        if let Some(history) = known.filter(|history| history.ancestors.contains(&index)) {
            return self.cut(&history, at);
        }

        // Without a moment, the history of an old copy continues in the newer ones.
        let newest = self.newest_intact_index().min(index);
        let end = self.copies[newest].period.end();
        if at.is_none_or(|at| !end.is_after(at)) {
            let history = Arc::new(self.join(newest, MomentRange::default())?);
            *lock(&self.complete_history) = Some(Arc::clone(&history));
            if history.ancestors.contains(&index) {
                return self.cut(&history, at);
            }
        }

        let history = self.join(index, MomentRange { from: None, to: at })?;
        self.cut(&history, at)
    }

    /// Opens the newest copy that has the state, so that the answer is about real files.
    fn open_past_state(&self, index: usize, at: Moment, base: BaseSnapshot) -> Result<Log> {
        let history = self.join(index, MomentRange { from: Some(at), to: Some(at) })?;
        let (JoinedHistory { log, ancestors, .. }, reset) = history.at(Some(at));
        let offset = self.resolve(log, at)?;
        let mut gaps = log.bridged_gaps().iter().copied().chain(reset.and_then(gap_before_reset));
        let gap = gaps.find(|gap| {
            gap.first_offset == offset.plus(1)
                && StatePoint::new(offset, Some(gap.from)).is_before(at)
        });

        let mut copies = ancestors.iter().map(|index| &self.copies[*index]);
        let state = match copies.find(|copy| copy.period.has_state_at(offset)) {
            Some(copy) if self.has_ordinal_offsets => {
                let time = Moment::Time(copy.period.end().time());
                self.reader.open_at(&copy.path, Some(time), base)?
            }
            Some(copy) => self.reader.open_at(&copy.path, Some(Moment::Offset(offset)), base)?,
            None if log.resumed_log_at(offset).is_some() => {
                return Err(self.unavailable(at, "it is between a gap and the next snapshot"));
            }
            // One copy has the snapshot, and another the records.
            None => log.with_cutoff(Some(offset)),
        };
        Ok(state.into_past_state(gap))
    }

    /// Whether a time is in a log that was given up before the copy at `index` ended. A restored
    /// copy has a state for such a time, but not the one that the cluster had.
    fn is_before_reset(&self, index: usize, at: Moment) -> bool {
        let period = MomentRange { from: Some(at), to: Some(at) };
        matches!(at, Moment::Time(_))
            && self.copies[index].period.end().is_after(at)
            && self.repeats_a_node()
            && self.join(index, period).is_ok_and(|history| history.at(Some(at)).1.is_some())
    }

    /// The `server.properties` in the first copies that end at this moment or later.
    pub(crate) fn server_properties_at(&self, at: Moment) -> Vec<ServerProperties> {
        let later_count =
            self.copies.iter().take_while(|copy| !copy.period.end().is_before(at)).count();
        let later = &self.copies[..later_count];
        let Some(first) = later.last() else { return Vec::new() };

        let same_night =
            later.iter().rev().take_while(|it| !it.period.ends_long_after(&first.period));
        self.first_server_properties(same_night)
    }

    /// The nearest `server.properties` before a moment, and the nearest after it. Either may have
    /// been in effect. `None` is the end of the newest copy.
    pub(crate) fn server_properties_around(
        &self,
        at: Option<Moment>,
    ) -> [Vec<ServerProperties>; 2] {
        let earlier =
            self.copies.iter().filter(|copy| at.is_none_or(|at| !copy.period.end().is_after(at)));
        let oldest_first = self.copies.iter().rev();
        let later =
            oldest_first.filter(|copy| at.is_some_and(|at| !copy.period.end().is_before(at)));
        [self.first_server_properties(earlier), self.first_server_properties(later)]
    }

    /// The files of the first night that has any, and of each node only the first.
    fn first_server_properties<'a>(
        &self,
        copies: impl Iterator<Item = &'a LogCopy>,
    ) -> Vec<ServerProperties> {
        let mut files = Vec::<ServerProperties>::new();
        let mut first: Option<&LogCopy> = None;
        let mut searched = HashSet::new();
        for copy in copies {
            if let Some(LogCopy { period, .. }) = first
                && (period.ends_long_after(&copy.period) || copy.period.ends_long_after(period))
            {
                break;
            }

            let Ok(log) = self.reader.open(&copy.path) else { continue };
            let mut found = Vec::from_iter(ServerProperties::find_beside(&log));
            if let Some(folder) = self.folder_of_night(copy)
                && searched.insert(folder)
            {
                found.extend(self.configs_of_other_nodes(folder, &log));
            }
            if !found.is_empty() {
                first = first.or(Some(copy));
                files = combine_configs(&files, &found);
            }
        }
        files
    }

    /// The largest folder or archive in the inputs that has this copy, and none from another time.
    fn folder_of_night<'a>(&self, copy: &'a LogCopy) -> Option<&'a Path> {
        let is_of_other_time = |other: &&LogCopy| {
            other.period.ends_long_after(&copy.period)
                || copy.period.ends_long_after(&other.period)
                || (other.period.node_id == copy.period.node_id && other.path != copy.path)
        };
        let others = Vec::from_iter(self.copies.iter().filter(is_of_other_time));
        let folders = copy.path.ancestors().skip(1).take_while(|folder| {
            self.reader.inputs.iter().any(|input| folder.starts_with(input))
                && others.iter().all(|other| !other.path.starts_with(folder))
        });
        folders.last()
    }

    /// What the folder of `log` shows of the nodes that have no copy in it.
    fn configs_of_other_nodes(&self, folder: &Path, log: &Log) -> Vec<ServerProperties> {
        // Finding out whose a file is opens every log again.
        let found = discover(log.storage(), folder).unwrap_or_default();
        let is_usual = |path: &PathBuf| file_name(path).ends_with("server.properties");
        if found.described_configs.is_empty()
            && found.properties_files.len() <= found.metadata_dirs.len()
            && found.properties_files.iter().all(is_usual)
        {
            return Vec::new();
        }

        let mut options = self.reader.options.clone().with_partition_depth(ReadDepth::Listing);
        options.internal.live_probe = None;
        let evidence = collect(&[folder.to_owned()], &[], &options);
        let has_log =
            |cluster: &&Cluster| cluster.nodes.iter().any(|it| it.log.path() == log.path());
        let Some(cluster) = evidence.clusters.iter().find(has_log) else { return Vec::new() };
        [cluster.other_configs.as_slice(), cluster.described_configs.as_slice()].concat()
    }

    fn cut(&self, history: &JoinedHistory, at: Option<Moment>) -> Result<Log> {
        let log = &history.at(at).0.log;
        let cutoff = at.map(|at| self.resolve(log, at)).transpose()?;
        Ok(log.with_cutoff(cutoff))
    }

    /// The last offset of the state at a moment. A time in a gap gives the state before the gap.
    fn resolve(&self, log: &Log, at: Moment) -> Result<Offset> {
        let first = log.available_offsets().first().copied();
        let first = first.map(|range| StatePoint::new(range.first, range.first_time));
        let Some(first) = first else {
            return Err(self.unavailable(at, "none of the copies contains a usable state"));
        };
        if first.is_after(at) {
            let reason = format!(
                "the earliest available state is at offset {}, {}",
                first.offset,
                Moment::Time(first.time())
            );
            return Err(self.unavailable(at, &reason));
        }

        let offset = log.last_offset_at(at).unwrap_or(first.offset);
        for gap in log.bridged_gaps() {
            if (gap.first_offset..gap.last_offset).contains(&offset) {
                let reason = format!(
                    "none of the copies contains offsets {}-{}",
                    gap.first_offset, gap.last_offset
                );
                return Err(self.unavailable(at, &reason));
            }
        }
        Ok(offset)
    }

    fn unavailable(&self, at: Moment, reason: &str) -> Error {
        let mut dirs = self.copies[0].path.ancestors();
        let dir = dirs.find(|dir| self.copies.iter().all(|copy| copy.path.starts_with(dir)));
        let dir = dir.filter(|dir| *dir != Path::new(""));
        let message = format!("{at} is not available: {reason}");
        Error::new(
            ErrorKind::MomentUnavailable(message),
            dir.map(Location::file).unwrap_or_default(),
        )
    }
}

/// It has no last offset, because nobody knows how far the former log got.
fn gap_before_reset(reset: Reset) -> Option<BridgedGap> {
    let first_offset = Gap::before_reset(&reset)?.first_offset?;
    let last_offset = reset.former_last_offset;
    Some(BridgedGap { first_offset, last_offset, from: reset.from, to: reset.to })
}

//! When each message was logged about each partition, node or user, in bounded memory.

use super::subjects::Target;
use super::{LogLine, LoggedFailure};
use crate::base::ids::Timestamp;
use crate::server_log::layout::{LogTime, UtcOffset};
use foldhash::HashMap;

const MAX_SERIES: usize = 20_000;
const MAX_RUNS: usize = 200_000;
const MIN_RUN_MS: u64 = 1_000;

/// The entries of the messages that the history of a cluster can explain.
#[derive(Debug, Default)]
pub(crate) struct Occurrences {
    pub series: Vec<Series>,
    /// How many entries were left out, because they were about too many subjects.
    pub omitted_count: u64,
    indexes: HashMap<SeriesKey, usize>,
    run_count: usize,
    /// How often the length of a run had to be doubled.
    doublings: u32,
}

#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct SeriesKey {
    pub process: usize,
    pub message: &'static str,
    pub target: Option<Target>,
}

/// The entries of one process with the same message and subject.
#[derive(Debug)]
pub(crate) struct Series {
    /// The first of them.
    pub failure: LoggedFailure,
    /// `None` if they do not name what it takes to look them up.
    pub target: Option<Target>,
    /// In the order of their lines.
    pub runs: Vec<Run>,
}

/// Entries that follow each other so closely that they are judged together.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Run {
    /// Of the first entry, counted from 1.
    pub line: LogLine,
    pub count: u64,
    /// The earliest and the latest time as they were logged. `None` if the entries have no time.
    pub wall: Option<(Timestamp, Timestamp)>,
    /// Set if the entries show it.
    pub zone: Option<UtcOffset>,
}

impl Occurrences {
    /// `describe` is called only for the first entry of a series.
    pub(super) fn add(
        &mut self,
        key: SeriesKey,
        line: LogLine,
        time: Option<LogTime>,
        describe: impl FnOnce() -> LoggedFailure,
    ) {
        let index = match self.indexes.get(&key) {
            Some(index) => *index,
            None if self.series.len() == MAX_SERIES => {
                self.omitted_count += 1;
                return;
            }
            None => {
                let target = key.target.clone();
                self.indexes.insert(key, self.series.len());
                self.series.push(Series { failure: describe(), target, runs: Vec::new() });
                self.series.len() - 1
            }
        };

        let wall = time.map(|it| (it.wall, it.wall));
        let run = Run { line, count: 1, wall, zone: time.and_then(|it| it.zone) };
        let max_ms = self.max_run_ms();
        let runs = &mut self.series[index].runs;
        if runs.last_mut().is_some_and(|last| last.try_merge(&run, max_ms)) {
            return;
        }
        runs.push(run);

        self.run_count += 1;
        if self.run_count > MAX_RUNS {
            self.coarsen();
        }
    }

    /// Gives the entries of a process that have no time that of the entry after them.
    pub(super) fn set_missing_times(&mut self, process: usize, time: Option<LogTime>) {
        for series in self.series.iter_mut().filter(|it| it.failure.process == process) {
            series.failure.last_time = series.failure.last_time.or(time);
            for run in series.runs.iter_mut().filter(|run| run.wall.is_none()) {
                run.wall = time.map(|it| (it.wall, it.wall));
                run.zone = time.and_then(|it| it.zone);
            }
        }
    }

    fn max_run_ms(&self) -> u64 {
        MIN_RUN_MS.saturating_mul(2u64.saturating_pow(self.doublings))
    }

    /// A longer run is explained only by what held for all of it, so this costs no correctness.
    fn coarsen(&mut self) {
        while self.run_count > MAX_RUNS / 2 {
            self.doublings += 1;
            let max_ms = self.max_run_ms();

            self.run_count = 0;
            for series in &mut self.series {
                series.runs.dedup_by(|next, last| last.try_merge(next, max_ms));
                series.runs.shrink_to_fit();
                self.run_count += series.runs.len();
            }
        }
    }
}

impl Series {
    /// The first entry of one of its runs. Only the text of the very first entry was kept.
    pub(crate) fn failure_at(&self, run: &Run) -> LoggedFailure {
        let mut failure =
            LoggedFailure { line: run.line, count: run.count, ..self.failure.clone() };
        if run.line != self.failure.line
            && let Some(message) = failure.message
        {
            failure.text = message.meaning.to_owned();
            failure.context = None;
        }
        failure
    }
}

impl Run {
    fn try_merge(&mut self, next: &Self, max_ms: u64) -> bool {
        // An entry without a time, as of a message that was cut, goes with its neighbor.
        if let Some(((first, last), (next_first, next_last))) = self.wall.zip(next.wall) {
            let first = first.min(next_first);
            let last = last.max(next_last);
            if first.0.abs_diff(last.0) > max_ms {
                return false;
            }
            self.wall = Some((first, last));
        }

        self.wall = self.wall.or(next.wall);
        self.zone = self.zone.or(next.zone);
        self.count += next.count;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server_log::ServerLog;

    #[test]
    fn runs_get_longer_instead_of_more() {
        let failure = ServerLog::read(&b"NOT_ENOUGH_REPLICAS"[..]).unwrap().failures.remove(0);
        let count = MAX_RUNS as u64 + 10;

        let mut occurrences = Occurrences::default();
        for line in 1..=count {
            let key = SeriesKey { process: 0, message: "", target: None };
            let time =
                LogTime { wall: Timestamp(line as i64 * 5_000), zone: None, uncertainty_ms: 0 };
            let line = LogLine { number: line, ..LogLine::default() };
            occurrences.add(key, line, Some(time), || failure.clone());
        }

        let runs = &occurrences.series[0].runs;
        assert!((MAX_RUNS / 8..MAX_RUNS).contains(&runs.len()), "{}", runs.len());
        assert_eq!(runs.iter().map(|run| run.count).sum::<u64>(), count);
    }
}

//! Random histories, cut into copies, against the log that never expired. A failure keeps its
//! files, and `KRAFTLENS_SEEDS=17` repeats it.

use super::random_copies::CompleteLog;
use super::{ask, text};
use crate::cli::items;
use crate::support::random_history::random::Random;
use crate::support::sweep;
use kraftlens::internal::base::ids::Offset;
use kraftlens::internal::diff::{Selection, diff};
use kraftlens::internal::evidence::series::Catalog;
use kraftlens::internal::image::State;
use kraftlens::internal::log::{BaseSnapshot, Log, LogOptions, Moment};
use serde_json::{Value, json};
use std::convert::Infallible;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

fn seeds() -> Vec<u64> {
    // The histories 8 and 86 have brokers in ZooKeeper mode.
    let usual = sweep::quick_or_full(vec![8, 16, 17, 86], Vec::from_iter(0..100));
    sweep::requested_seeds().map_or(usual, Vec::from_iter)
}

struct Case {
    temp: tempfile::TempDir,
    log: CompleteLog,
    complete: PathBuf,
    copies: PathBuf,
    /// The records of each copy, by their end.
    ranges: Vec<Range<i64>>,
}

impl Drop for Case {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.temp.disable_cleanup(true);
            eprintln!("the files are in {}", self.temp.path().display());
        }
    }
}

impl Case {
    /// Each copy begins where the one before it ends, or earlier. The last is never left out.
    fn new(seed: u64, percent_left_out: u64) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let log = CompleteLog::new(seed);
        let last = log.cuts.len() - 1;
        let complete = temp.path().join("complete");
        log.write_copy(&complete, 3000, 0..log.cuts[last]);

        let mut random = Random::new(seed);
        let copies = temp.path().join("copies");
        let mut ranges = Vec::new();
        let mut end: usize = 0;
        while end < last {
            let start = end.saturating_sub(random.below(4));
            end = last.min(end + 1 + random.below(12));
            if end < last && random.percent(percent_left_out) {
                continue;
            }

            // Neither names nor node ids may decide the order.
            let range = log.cuts[start]..log.cuts[end];
            let dir = copies.join(format!("{:x}", random.next()));
            log.write_copy(&dir, 3000 + random.below(3), range.clone());
            ranges.push(range);
        }
        Self { temp, log, complete, copies, ranges }
    }

    fn end(&self) -> i64 {
        self.ranges.last().unwrap().end
    }

    fn has(&self, offset: i64) -> bool {
        self.ranges.iter().any(|range| range.contains(&offset))
    }

    /// The first and last offset of each run that no copy has.
    fn missing(&self) -> Vec<[i64; 2]> {
        let mut runs: Vec<[i64; 2]> = Vec::new();
        for offset in (0..self.end()).filter(|offset| !self.has(*offset)) {
            match runs.last_mut() {
                Some([_, last]) if *last + 1 == offset => *last = offset,
                _ => runs.push([offset, offset]),
            }
        }
        runs
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn overlapping_copies_answer_like_the_complete_log() {
    for seed in seeds() {
        let case = Case::new(seed, 0);
        let mut random = Random::new(seed);
        let from = random.within(case.log.cuts[1] - 1, case.end() - 1);
        let to = random.within(from, case.end() - 1);
        for question in [
            "history -o jsonl".to_owned(),
            "history --intervals -o csv".to_owned(),
            "history feature:metadata.version -o csv".to_owned(),
            format!("history --only acls,quotas,scram --from {from} --to {to} -o csv"),
            format!("history --from {from} --to {to} -o csv"),
            format!("history --intervals --from {from} --to {to} -o csv"),
            format!("history feature:metadata.version --from {from} --to {to} -o csv"),
            "access -o csv".to_owned(),
            format!("access --at {to} -o csv"),
            format!("access --from {from} --to {to} -o csv"),
            format!("tree --at {from} -o kafka"),
            format!("diff --from {from} --to {to} --only settings -o commands"),
            "list topics --columns name,created,changed -o csv".to_owned(),
        ] {
            let [expected, actual] = [&case.complete, &case.copies].map(|it| text(it, &question));
            assert_eq!(actual, expected, "seed {seed}: {question} on {:?}", case.ranges);
        }
    }
}

#[test]
fn the_gaps_are_exactly_what_is_missing() {
    let mut inner_gap_count = 0;
    for seed in seeds() {
        let case = Case::new(seed, 40);
        let answer = ask(&case.copies, "history --only acls,quotas,scram");
        let gaps = items(&answer["gaps"]).iter().map(|gap| {
            [gap["firstOffset"].as_i64().unwrap_or(0), gap["lastOffset"].as_i64().unwrap()]
        });
        assert_eq!(Vec::from_iter(gaps), case.missing(), "seed {seed}");
        inner_gap_count += case.missing().iter().filter(|[first, _]| *first > 0).count();

        // What a copy has keeps its exact time, and nothing else gets one.
        let facts = |it: &Value| json!([it["offset"], it["time"], it["event"], it["object"]]);
        let complete = ask(&case.complete, "history --only acls,quotas,scram");
        let recorded = items(&complete["events"]).iter();
        let recorded = recorded.filter(|event| case.has(event["offset"].as_i64().unwrap()));
        let exact = items(&answer["events"]).iter().filter(|event| event["notBefore"].is_null());
        assert_eq!(
            Vec::from_iter(exact.map(facts)),
            Vec::from_iter(recorded.map(facts)),
            "seed {seed}"
        );
    }
    assert!(inner_gap_count > 0);
}

fn replay(path: &Path, offset: i64, options: &LogOptions) -> State {
    let at = Some(Moment::Offset(Offset(offset)));
    let options = LogOptions { at, base: BaseSnapshot::EarliestWithDeleted, ..options.clone() };
    State::read(Arc::new(Log::open(path, &options).unwrap()))
}

#[test]
fn what_is_inferred_for_a_gap_leads_to_the_true_state() {
    let mut checked_count = 0;
    for seed in seeds() {
        let case = Case::new(seed, 40);
        let plain = LogOptions::default();
        let catalog = Arc::new(Catalog::find(std::slice::from_ref(&case.copies), &plain));
        let Some(series) = catalog.main_series() else { continue };
        let mut options = plain.clone();
        options.internal.series = Some(catalog.clone());

        for offset in case.missing().iter().map(|[_, last]| *last).chain([case.end() - 1]) {
            let expected = replay(&case.complete, offset, &plain);
            let actual = replay(series.newest_path(), offset, &options);
            let mut differences = Vec::new();
            let Ok(()) = diff::<Infallible>(&expected, &actual, &Selection::default(), &mut |it| {
                differences.push(it);
                Ok(())
            });
            assert!(differences.is_empty(), "seed {seed}, offset {offset}: {differences:?}");
            assert!(!actual.defects().has_damage_errors(), "seed {seed}: {:?}", actual.defects());
            checked_count += 1;
        }
    }
    assert!(checked_count > 0);
}

//! Every answer about a period says what the files do not cover of it.

use crate::cli::{items, kraftlens, run_json};
use crate::support::builder::{LogBuilder, feature};
use kraftlens::internal::base::ids::{Offset, Timestamp};
use kraftlens::internal::history::{Coverage, HistoryBounds};
use kraftlens::internal::log::Moment;
use serde_json::json;

/// Its oldest snapshot is 482185-5, and its log ends at 17:45 on 2026-12-07.
pub(super) const DEMO: &str = "sample-snapshots/demo/controller-3001";

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn only_a_period_without_any_record_fails() {
    for (period, gap_count, status) in [
        ("--from 2026-12-01 --to 2026-12-05", 1, 2),
        ("--from 2026-12-08", 1, 2),
        ("--to 482184", 1, 2),
        ("--to 482185", 1, 0),
        ("--from 482185", 0, 0),
        ("--from 10:00 --to 10:01", 0, 0),
        ("--from end", 0, 0),
        ("--from 2026-12-01 --to 2026-12-09", 2, 0),
    ] {
        let period: Vec<&str> = period.split(' ').collect();
        for question in [&["history", DEMO][..], &["history", DEMO, "user:billing"]] {
            let args = [question, &period].concat();
            assert_eq!(kraftlens(&args).status, status, "{args:?}");
            assert_eq!(items(&run_json(&args)["gaps"]).len(), gap_count, "{args:?}");
        }
    }

    for question in [&["records", DEMO][..], &["report", DEMO, "--out", "-"], &["diff", DEMO]] {
        assert_eq!(
            kraftlens([question, &["--from", "2026-12-08"]].concat()).status,
            2,
            "{question:?}"
        );
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_format_has_the_gap() {
    assert_eq!(run_json(&["history", DEMO])["gaps"][0]["lastOffset"], json!(482_184));

    for format in ["jsonl", "csv", "markdown"] {
        let ran =
            kraftlens(["diff", DEMO, "--from", "2026-12-01", "--only", "tokens", "-o", format]);
        assert!(ran.out.contains("no records up to offset 482184"), "{format}: {}", ran.out);
    }

    for format in ["text", "jsonl", "csv", "markdown"] {
        for question in ["--only=acls", "--intervals", "topic:returns"] {
            for (from, has_gap) in [("2026-12-01", true), ("09:10", false)] {
                let ran = kraftlens(["history", DEMO, question, "-o", format, "--from", from]);
                assert_eq!(ran.out.contains("482184"), has_gap, "{format} {question}: {}", ran.out);
            }
        }
    }
}

/// Tries every subset of six records, each from a copy of its own, with every period.
#[test]
fn gaps_are_exactly_the_missing_offsets() {
    let mut log = LogBuilder::default();
    for second in 1..=6 {
        log.append(Timestamp(second * 1000), &[feature("metadata.version", 25)]);
    }
    let log = log.open();
    let up_to = |offset| Coverage::of_log(&log.with_cutoff(Some(Offset(offset))));

    for subset in 1..64 {
        let is_kept = |offset: i64| subset >> offset & 1 == 1;
        let mut coverage = Coverage::default();
        for offset in (0..6).rev().filter(|offset| is_kept(*offset)) {
            let mut copy = up_to(offset);
            if offset > 0 {
                copy.stretches[0].start = up_to(offset - 1).stretches[0].end;
            }
            coverage.merge(copy);
        }

        for (from, to) in (0..6).flat_map(|from| (from..6).map(move |to| (from, to))) {
            let period = HistoryBounds {
                from: Some(Moment::Offset(Offset(from))),
                to: Some(Moment::Offset(Offset(to))),
            };
            let mut in_gaps = Vec::new();
            for gap in coverage.gaps(period) {
                let first = gap.first_offset.map_or(from, |first| first.0.max(from));
                let last = gap.last_offset.map_or(to, |last| last.0.min(to));
                assert!(first <= last, "{gap:?} is outside {period:?}");
                in_gaps.extend(first..=last);
            }

            let missing: Vec<i64> = (from..=to).filter(|offset| !is_kept(*offset)).collect();
            assert_eq!(in_gaps, missing, "{subset:b} {period:?}");
            assert_eq!(
                coverage.covers_any(period),
                (from..=to).any(is_kept),
                "{subset:b} {period:?}"
            );
        }
    }
}

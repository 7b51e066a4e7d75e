//! Before the oldest snapshot, a page says what it would with all the files, or less.

use super::rewind::{KEPT, OUTAGE, WHOLE};
use crate::cli::kraftlens;
use crate::support::numbers;
use std::collections::BTreeMap;

/// The lines with a symbol at the top of the page of each topic, partition and broker, by title.
fn headlines(path: &str, at: &str) -> BTreeMap<String, Vec<String>> {
    let ran = kraftlens(["cat", path, "topic:*", "partition:*", "broker:*", "--at", at]);
    let mut pages = BTreeMap::new();
    for paragraph in ran.out.split("\n\n") {
        let (title, rest) = paragraph.split_once('\n').unwrap_or_default();
        if ["topic ", "partition ", "broker "].iter().any(|kind| title.starts_with(kind)) {
            let lines = rest.lines().filter(|line| line.starts_with(['●', '+', '!', '✗', '?']));
            pages.insert(title.to_owned(), lines.map(str::to_owned).collect());
        }
    }
    pages
}

/// Whether `line` is `truth`, perhaps without its cause, or with a bound for its count or time.
fn follows_from(line: &str, truth: &str) -> bool {
    // The problem that an audit finds takes the place of the broker's own line.
    if let Some((_, time)) = truth.split_once(" has been down (fenced) since ") {
        return line == truth || follows_from(line, &format!("✗ Down since {time}"));
    }
    if let Some((state, bound)) = line.split_once(" since at least ") {
        return truth.split_once(" since ").is_some_and(|(it, time)| it == state && time <= bound);
    }
    if line.contains("At least") {
        let trouble = |text: &str| {
            ["offline", "below", "under-replicated", "reassigned"].map(|it| text.contains(it))
        };
        return trouble(line) == trouble(truth) && numbers(line).first() <= numbers(truth).first();
    }
    truth.starts_with(line.trim_end_matches('.'))
}

/// Returns the titles of the pages that say less than the truth.
fn compare_headlines(at: &str) -> Vec<String> {
    let whole = headlines(WHOLE, at);
    let kept = headlines(KEPT, at);
    assert!(kept.len() > 20, "{at}: {kept:?}");

    let mut vague = Vec::new();
    for (title, lines) in kept {
        let truths = &whole[&title];
        let context = format!("{title} at {at}: {lines:?}, but truly {truths:?}");
        let (doubts, claims): (Vec<_>, Vec<_>) = lines.iter().partition(|it| it.starts_with('?'));
        for claim in &claims {
            // A partition shows only its worst state, and one below its minimum lacks a replica.
            let is_implied = claim.starts_with("! under-replicated")
                && truths.iter().any(|truth| truth.starts_with("✗ Below"));
            assert!(is_implied || truths.iter().any(|it| follows_from(claim, it)), "{context}");
        }

        // The problems of an audit come first, and only `whole` has those.
        let state = truths.last().unwrap();
        let tells_state = claims.iter().any(|claim| follows_from(claim, state));
        assert!(tells_state || !doubts.is_empty(), "{context}");
        if !doubts.is_empty() {
            vague.push(title);
        }
    }
    vague
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_headline_is_true_or_says_less() {
    // The start, the first restart, and the crash.
    for at in ["678", "03:32:20", "03:33:15"] {
        assert!(compare_headlines(at).contains(&"topic payments".to_owned()), "{at}");
    }
    // By now, payments has a known min.insync.replicas.
    assert_eq!(compare_headlines(OUTAGE), [""; 0]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_headline_is_true_throughout_the_segment() {
    for offset in (678..1300).step_by(7) {
        compare_headlines(&offset.to_string());
    }
}

#[test]
fn pages_have_their_causes_and_one_caveat() {
    let objects = ["clicks-0", "payments", "broker:6"];
    let ran = kraftlens([&["cat", KEPT, "--at", "03:33:15"][..], &objects].concat());
    assert_eq!(ran.status, 1);
    assert!(!ran.err.contains("snapshot"), "{}", ran.err);
    insta::assert_snapshot!(ran.out);
}

#[test]
fn pages_at_the_start_of_the_segment() {
    let objects = ["User:bob", "customers", "customers-0", "broker:5", "controller:5"];
    let ran = kraftlens([&["cat", KEPT, "--at", "678"][..], &objects].concat());
    insta::assert_snapshot!(ran.out);
}

//! Compares the diff of two states with Kafka's trees of both: every node that differs is reported,
//! and nothing else is.

pub(crate) mod approval;
mod command;
mod counting;
mod effects;
mod expect;
mod folding;
mod gates;
mod meanings;
mod passwords;
mod preview;
mod properties;
mod queries;
pub(crate) mod recipes;
mod risk;
mod unseen;

use crate::support::random_history::{History, LEVELS};
use crate::support::tree_diff::{
    TreeNodes, assert_diff_matches_trees, differences, only, open, our_tree, parse_kafka_tree,
};
use crate::support::{samples, small_trees, sweep, trees};
use kraftlens::internal::diff::{Action, Selection, SelectionTerm};
use kraftlens::internal::image::State;
use kraftlens::internal::model::{Id, Kind, Value};
use kraftlens::internal::record::record;
use std::collections::BTreeSet;

/// A `server.properties` for all brokers, with an authorizer and otherwise Kafka's defaults.
pub(crate) fn default_properties() -> String {
    let path = crate::support::project().join("tests/data/configs/any-broker.properties");
    path.to_str().unwrap().to_owned()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn sample_diffs_match_kafka_trees() {
    let goldens = sweep::quick_or_full(small_trees(), trees());
    let all: Vec<(String, State, TreeNodes)> = sweep::one_in(4, goldens)
        .iter()
        .map(|golden| {
            let state = open(&golden.sample, None);
            (golden.name(), state, parse_kafka_tree(&golden.text()))
        })
        .collect();
    assert!(all.len() > sweep::quick_or_full(1, 10), "{} trees", all.len());
    let mut nodes = 0;
    for (before, a, kafka_a) in &all {
        for (after, b, kafka_b) in &all {
            nodes += assert_diff_matches_trees(
                (a, b),
                (kafka_a, kafka_b),
                &format!("{before} to {after}"),
            );
        }
    }
    assert!(nodes > sweep::quick_or_full(0, 10_000), "{nodes} nodes differ");
}

#[test]
fn random_history_diffs_match_trees() {
    let dir = tempfile::tempdir().unwrap();
    let mut nodes = 0;
    let mut same = 0;
    for seed in sweep::one_in(7, 0..LEVELS.count() as u64) {
        let path = dir.path().join(seed.to_string());
        let history = History::new(seed);
        history.write(&path);
        // Take pairs of consecutive batch ends, so that both near and distant offsets are compared.
        let offsets: Vec<i64> = history
            .ends
            .iter()
            .enumerate()
            .filter(|(n, _)| n % 12 < 2)
            .map(|(_, end)| end - 1)
            .collect();
        let states: Vec<(State, TreeNodes)> = offsets
            .iter()
            .map(|offset| open(&path, Some(*offset)))
            .map(|state| {
                let lines = our_tree(&state);
                (state, lines)
            })
            .collect();
        let mut pairs: Vec<(usize, usize)> = (1..states.len()).map(|n| (n - 1, n)).collect();
        pairs.extend([(0, states.len() - 1), (states.len() - 1, 0)]);
        for (one, other) in pairs {
            let a = &states[one];
            let b = &states[other];
            let what = format!("seed {seed}, {} to {}", offsets[one], offsets[other]);
            match assert_diff_matches_trees((&a.0, &b.0), (&a.1, &b.1), &what) {
                0 => same += 1,
                differing => nodes += differing,
            }
        }
    }
    assert!(nodes > sweep::quick_or_full(0, 4_000), "{nodes} nodes differ");
    if sweep::is_full() {
        assert!(same > 0, "no two states were the same");
    }
}

#[test]
fn state_equals_itself() {
    let everything = Selection { include_volatile: true, ..Selection::default() };
    let mut seen = 0;
    for golden in trees() {
        let one = open(&golden.sample, None);
        let other = open(&golden.sample, None);
        let all = differences(&one, &other, &everything);
        assert!(all.is_empty(), "{}: {all:?}", golden.name());
        seen += 1;
    }
    assert!(seen > 10);
}

fn kafka_4_4(offset: i64) -> State {
    let dir = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    open(&dir, Some(offset))
}

#[test]
fn recreated_topic_is_reported_as_recreated() {
    let before = kafka_4_4(100);
    let after = kafka_4_4(200);
    let all = differences(&before, &after, &Selection::default());
    let topics = all.iter().filter(|d| d.kind() == Kind::Topic);
    let topics: Vec<_> = topics.map(|d| (d.topic_name.as_deref().unwrap(), d.action)).collect();
    assert_eq!(
        topics,
        [
            ("__transaction_state", Action::Added),
            ("doomed", Action::Recreated),
            ("pinned", Action::Added),
            ("weird_name-1.2", Action::Added),
        ]
    );
    // Partition 1 is gone and partition 0 was recreated. They are reported under the topic name,
    // because the ids differ.
    let doomed = all
        .iter()
        .filter(|d| d.kind() == Kind::Partition && d.topic_name.as_deref() == Some("doomed"));
    let doomed: Vec<_> = doomed.map(|d| (d.path(), d.action)).collect();
    let path = |n: i32| format!("/image/topics/byName/doomed/{n}");
    assert_eq!(doomed, [(path(0), Action::Recreated), (path(1), Action::Removed)]);
}

#[test]
fn decommissioning_is_controller_field() {
    let marked = |name: &str| open(&samples().join("marked-controllers").join(name), None);
    let without = marked("option-g");
    let with = marked("option-a-and-g");
    for (before, after, now) in [(&without, &with, true), (&with, &without, false)] {
        let all = differences(before, after, &only(&["decommissioned"]));
        let all: Vec<_> = all.iter().map(|d| (&d.id, d.action, &d.fields[0].after)).collect();
        assert_eq!(all, [(&Id::Controller(3000), Action::Changed, &Some(Value::Bool(now)))]);
    }
    let before = kafka_4_4(100);
    let after = kafka_4_4(200);
    let all = differences(&before, &after, &only(&["controllers"]));
    let all: Vec<_> = all.into_iter().map(|d| (d.id, d.action)).collect();
    assert_eq!(all, [(Id::Controller(3003), Action::Removed), (Id::Voter(3003), Action::Removed)]);
}

#[test]
fn volatile_fields_are_hidden_by_default() {
    let before = kafka_4_4(100);
    let after = kafka_4_4(235);
    let names = |selection: &Selection| -> BTreeSet<String> {
        let all = differences(&before, &after, selection);
        let fields = all.iter().flat_map(|d| &d.fields);
        fields.map(|f| f.name.to_string()).collect()
    };
    let volatile = ["epoch", "incarnationId", "leaderEpoch", "partitionEpoch"];
    let usual = names(&Selection::default());
    assert!(usual.contains("isr") && usual.contains("elr"), "{usual:?}");
    assert!(volatile.iter().all(|name| !usual.contains(*name)));
    let all = names(&Selection { include_volatile: true, ..Selection::default() });
    assert!(all.contains("partitionEpoch") && all.is_superset(&usual));
    assert!(names(&only(&["image"])).contains("leaderEpoch"));
    assert_eq!(names(&only(&["partitionEpoch"])), BTreeSet::from(["partitionEpoch".to_owned()]));
    let ignoring = Selection {
        include_volatile: true,
        ignore: vec!["isr".parse().unwrap(), "topic".parse().unwrap()],
        ..Selection::default()
    };
    let all = differences(&before, &after, &ignoring);
    assert!(
        all.iter().all(|d| d.kind() != Kind::Topic && d.fields.iter().all(|f| f.name != "isr"))
    );
}

#[test]
fn terms_select_kinds_objects_paths_and_fields() {
    let before = kafka_4_4(100);
    let after = kafka_4_4(235);
    let paths = |terms: &[&str]| -> Vec<String> {
        let all = differences(&before, &after, &only(terms));
        all.iter().map(|d| d.path()).collect()
    };
    assert_eq!(paths(&["/image/cluster/brokers/{1,3}"]).len(), 2);
    assert_eq!(paths(&["/image/cluster/brokers/..."]).len(), 3);
    let orders = paths(&["/image/topics/byName/ord*"]);
    assert!(orders.len() == 6 && orders.iter().all(|p| p.contains("/orders/")));
    // Terms are combined with OR: a field term does not narrow an object term.
    assert_eq!(
        paths(&["acls", "replicas"]).len(),
        paths(&["acls"]).len() + paths(&["replicas"]).len()
    );
    assert_eq!(paths(&["topic:ord*"]), paths(&["topic:orders"]));
    assert_eq!(paths(&["partition:orders-*"]), orders);
    assert_eq!(paths(&["topic:*"]), paths(&["topics", "acl:topic:*"]));
    assert_eq!(paths(&["broker:{1,3}"]), paths(&["/image/cluster/brokers/{1,3}"]));
    assert!(paths(&["static-configs"]).is_empty());
    assert_eq!(
        paths(&["partition:doomed-1"]),
        ["/image/topics/byName/doomed", "/image/topics/byName/doomed/1"]
    );
    for (term, hint) in [
        ("partitons", " partitions?"),
        ("imag", " image?"),
        ("/imge/topics", "any object"),
        ("/image/topcs", "any object"),
        ("isrs", " isr?"),
        ("files", "any object"),
        ("orders", "topic:NAME"),
    ] {
        let error = term.parse::<SelectionTerm>().unwrap_err();
        assert!(error.contains(hint), "{error}");
    }
}

/// The topic's name and partitions do not change, only its mirror fields.
#[test]
fn mirror_change_alone_is_found() {
    let mut records = crate::support::builder::cluster();
    let before = crate::support::builder::state(&records);
    let mirror = record("MirrorTopicStateChangeRecord", 0).set("TopicName", "t");
    records.push(mirror.set("MirrorName", Some("m")).set("DesiredState", 3i8));
    let all =
        differences(&before, &crate::support::builder::state(&records), &Selection::default());
    let [difference] = all.as_slice() else { panic!("{all:?}") };
    let fields: Vec<_> =
        difference.fields.iter().map(|f| (&*f.name, f.after.as_ref().unwrap().to_line())).collect();
    assert_eq!(difference.selector_text(), "topic:t");
    assert_eq!(
        fields,
        [("mirrorName", "m".to_owned()), ("mirrorDesiredState", "MIRRORING".to_owned())]
    );
}

/// The selectors and paths that `diff` prints are accepted as input.
#[test]
fn printed_notation_selects_its_difference() {
    let everything = Selection { include_volatile: true, ..Selection::default() };
    let samples = [kafka_4_4(200), open(&samples().join("every-record"), None)];
    let [before, after] = &samples;
    let all = differences(before, after, &everything);
    let kinds: BTreeSet<Kind> = all.iter().map(|d| d.kind()).collect();
    assert!(kinds.len() > 12, "{kinds:?}");
    for difference in all {
        for term in [difference.selector_text(), difference.path()] {
            let only = Selection { only: vec![term.parse().unwrap()], ..everything.clone() };
            assert!(differences(before, after, &only).contains(&difference), "{term}");
        }
    }
}

#[test]
fn routine_changes_do_not_hide_high_risks() {
    use crate::support::builder::{T, partition, partition_change, state, topic};
    // More leader changes than are shown, and more than are counted separately.
    for pairs in [30, 1100] {
        let last = 2 * pairs;
        let mut records = vec![topic("t", T)];
        records.extend((0..last + 3).map(|n| partition(T, n, &[n / 2, 9999])));
        let before = state(&records);
        records.extend((0..=last).map(|n| partition_change(n).set("Leader", 9999)));
        records.extend([
            partition_change(last + 1).set("Leader", -1),
            partition_change(last + 2).set("LeaderRecoveryState", 1i8),
        ]);
        let after = state(&records);
        let selection = Selection::default();
        let (rows, _) = kraftlens::internal::diff::Comparison::new(&before, &after, &selection)
            .summary(false, &|| true)
            .unwrap();
        let first: Vec<_> =
            rows.iter().take(2).map(|row| row.sample_changes[0].difference.id.clone()).collect();
        assert_eq!(first, [last + 2, last + 1].map(|n| Id::Partition(T, n)));
        assert_eq!(rows.iter().map(|row| row.count).sum::<u64>(), last as u64 + 3);
        assert!(rows.len() < 30, "{}", rows.len());
    }
}

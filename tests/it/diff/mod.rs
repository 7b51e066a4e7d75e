//! What differs between two states, held against Kafka's trees of both: a difference for every node that
//! differs, and no difference without one.

mod properties;
mod risk;

use crate::nodes::{Lines, differences, judge, kafkas, only, open, ours};
use crate::random_history::{History, LEVELS};
use crate::support::{samples, trees};
use kraftlens::diff::{Action, Selection, Term};
use kraftlens::image::State;
use kraftlens::model::{Id, Kind, Value};
use kraftlens::record::record;
use std::collections::BTreeSet;

#[test]
fn between_any_two_samples_the_nodes_are_those_that_differ_in_kafkas_trees() {
    let all: Vec<(String, State, Lines)> = trees()
        .iter()
        .map(|golden| {
            let state = open(&golden.sample, None);
            (golden.name(), state, kafkas(&golden.text()))
        })
        .collect();
    assert!(all.len() > 10, "{} trees", all.len());
    let mut nodes = 0;
    for (before, a, kafka_a) in &all {
        for (after, b, kafka_b) in &all {
            nodes += judge((a, b), (kafka_a, kafka_b), &format!("{before} to {after}"));
        }
    }
    assert!(nodes > 10_000, "{nodes} nodes differ");
}

#[test]
fn between_two_moments_of_a_random_history_the_nodes_are_those_that_differ() {
    let folder = tempfile::tempdir().unwrap();
    let (mut nodes, mut same) = (0, 0);
    for seed in 0..LEVELS.count() as u64 {
        let path = folder.path().join(seed.to_string());
        let history = History::new(seed);
        history.write(&path);
        // Some ends, each with the one after it: far and near moments.
        let moments: Vec<i64> =
            history.ends.iter().enumerate().filter(|(n, _)| n % 12 < 2).map(|(_, end)| end - 1).collect();
        let states: Vec<(State, Lines)> = moments
            .iter()
            .map(|at| open(&path, Some(*at)))
            .map(|state| {
                let lines = ours(&state);
                (state, lines)
            })
            .collect();
        let mut pairs: Vec<(usize, usize)> = (1..states.len()).map(|n| (n - 1, n)).collect();
        pairs.extend([(0, states.len() - 1), (states.len() - 1, 0)]);
        for (one, other) in pairs {
            let (a, b) = (&states[one], &states[other]);
            let what = format!("seed {seed}, {} to {}", moments[one], moments[other]);
            match judge((&a.0, &b.0), (&a.1, &b.1), &what) {
                0 => same += 1,
                differing => nodes += differing,
            }
        }
    }
    assert!(nodes > 4_000 && same > 0, "{nodes} nodes, {same} the same");
}

#[test]
fn a_state_is_the_same_as_itself() {
    let everything = Selection { volatile: true, ..Selection::default() };
    let mut seen = 0;
    for golden in trees() {
        let (one, other) = (open(&golden.sample, None), open(&golden.sample, None));
        let all = differences(&one, &other, &everything);
        assert!(all.is_empty(), "{}: {all:?}", golden.name());
        seen += 1;
    }
    assert!(seen > 10);
}

fn kafka_4_4(at: i64) -> State {
    let folder = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    open(&folder, Some(at))
}

#[test]
fn a_topic_that_was_created_again_is_told_as_such() {
    let (before, after) = (kafka_4_4(100), kafka_4_4(200));
    let all = differences(&before, &after, &Selection::default());
    let topics = all.iter().filter(|d| d.kind() == Kind::Topic);
    let topics: Vec<_> = topics.map(|d| (d.topic.as_deref().unwrap(), d.action)).collect();
    assert_eq!(
        topics,
        [
            ("__transaction_state", Action::Added),
            ("doomed", Action::Recreated),
            ("pinned", Action::Added),
            ("weird_name-1.2", Action::Added),
        ]
    );
    // Its partition 1 is gone and 0 stands elsewhere: told under the name, since the ids differ.
    let doomed = all.iter().filter(|d| d.kind() == Kind::Partition && d.topic.as_deref() == Some("doomed"));
    let doomed: Vec<_> = doomed.map(|d| (d.path(), d.action)).collect();
    let path = |n: i32| format!("/image/topics/byName/doomed/{n}");
    assert_eq!(doomed, [(path(0), Action::Changed), (path(1), Action::Removed)]);
}

#[test]
fn that_a_controller_was_decommissioned_is_a_field_of_it() {
    let marked = |name: &str| open(&samples().join("marked-controllers").join(name), None);
    let (without, with) = (marked("option-g"), marked("option-a-and-g"));
    for (before, after, now) in [(&without, &with, true), (&with, &without, false)] {
        let all = differences(before, after, &only(&["decommissioned"]));
        let all: Vec<_> = all.iter().map(|d| (&d.id, d.action, &d.fields[0].after)).collect();
        assert_eq!(all, [(&Id::Controller(3000), Action::Changed, &Some(Value::Bool(now)))]);
    }
    let (before, after) = (kafka_4_4(100), kafka_4_4(200));
    let all = differences(&before, &after, &only(&["controllers"]));
    let all: Vec<_> = all.into_iter().map(|d| (d.id, d.action)).collect();
    assert_eq!(all, [(Id::Controller(3003), Action::Removed), (Id::Voter(3003), Action::Removed)]);
}

#[test]
fn epochs_incarnations_and_leaders_are_left_out_unless_asked_for() {
    let (before, after) = (kafka_4_4(100), kafka_4_4(235));
    let names = |selection: &Selection| -> BTreeSet<String> {
        let all = differences(&before, &after, selection);
        let fields = all.iter().flat_map(|d| &d.fields);
        fields.map(|f| f.name.to_string()).collect()
    };
    let volatile = ["epoch", "incarnationId", "leaderEpoch", "partitionEpoch"];
    let usual = names(&Selection::default());
    assert!(usual.contains("isr") && usual.contains("elr"), "{usual:?}");
    assert!(volatile.iter().all(|name| !usual.contains(*name)));
    let all = names(&Selection { volatile: true, ..Selection::default() });
    assert!(all.contains("partitionEpoch") && all.is_superset(&usual));
    assert!(names(&only(&["image"])).contains("leaderEpoch"));
    assert_eq!(names(&only(&["partitionEpoch"])), BTreeSet::from(["partitionEpoch".to_owned()]));
    let ignoring = Selection {
        volatile: true,
        ignore: vec!["isr".parse().unwrap(), "topic".parse().unwrap()],
        ..Selection::default()
    };
    let all = differences(&before, &after, &ignoring);
    assert!(all.iter().all(|d| d.kind() != Kind::Topic && d.fields.iter().all(|f| f.name != "isr")));
}

#[test]
fn words_select_kinds_objects_paths_and_fields() {
    let (before, after) = (kafka_4_4(100), kafka_4_4(235));
    let paths = |words: &[&str]| -> Vec<String> {
        let all = differences(&before, &after, &only(words));
        all.iter().map(|d| d.path()).collect()
    };
    assert_eq!(paths(&["/image/cluster/brokers/{1,3}"]).len(), 2);
    assert_eq!(paths(&["/image/cluster/brokers/..."]).len(), 3);
    let orders = paths(&["/image/topics/byName/ord*"]);
    assert!(orders.len() == 6 && orders.iter().all(|p| p.contains("/orders/")));
    // Terms add up: a field does not narrow an object.
    assert_eq!(paths(&["acls", "replicas"]).len(), paths(&["acls"]).len() + paths(&["replicas"]).len());
    assert_eq!(paths(&["topic:ord*"]), paths(&["topic:orders"]));
    assert_eq!(paths(&["partition:orders-*"]), orders);
    assert_eq!(paths(&["topic:*"]), paths(&["topics"]));
    assert_eq!(paths(&["broker:{1,3}"]), paths(&["/image/cluster/brokers/{1,3}"]));
    assert!(paths(&["static-configs"]).is_empty());
    assert_eq!(paths(&["partition:doomed-1"]), ["/image/topics/byName/doomed/1"]);
    for (word, near) in [
        ("partitons", " partitions?"),
        ("imag", " image?"),
        ("/imge/topics", "no object"),
        ("/image/topcs", "no object"),
        ("isrs", " isr?"),
        ("files", "no object"),
        ("orders", "topic:NAME"),
    ] {
        let error = word.parse::<Term>().unwrap_err();
        assert!(error.contains(near), "{error}");
    }
}

/// Its partitions are the same, and so is its name.
#[test]
fn a_topic_of_which_only_the_mirror_changed_is_found() {
    let mut records = crate::made::cluster();
    let before = crate::made::state(&records);
    let mirror = record("MirrorTopicStateChangeRecord", 0).set("TopicName", "t");
    records.push(mirror.set("MirrorName", Some("m")).set("DesiredState", 3i8));
    let all = differences(&before, &crate::made::state(&records), &Selection::default());
    let [difference] = all.as_slice() else { panic!("{all:?}") };
    let fields: Vec<_> = difference.fields.iter().map(|f| (&*f.name, f.after.as_ref().unwrap().inline())).collect();
    assert_eq!(difference.query(), "topic:t");
    assert_eq!(fields, [("mirrorName", "m".to_owned()), ("mirrorDesiredState", "MIRRORING".to_owned())]);
}

/// What one command prints, others accept.
#[test]
fn a_difference_is_selected_by_what_it_is_called() {
    let everything = Selection { volatile: true, ..Selection::default() };
    let samples = [kafka_4_4(200), open(&samples().join("every-record"), None)];
    let [before, after] = &samples;
    let all = differences(before, after, &everything);
    let kinds: BTreeSet<Kind> = all.iter().map(|d| d.kind()).collect();
    assert!(kinds.len() > 12, "{kinds:?}");
    for difference in all {
        for word in [difference.query(), difference.path()] {
            let only = Selection { only: vec![word.parse().unwrap()], ..everything.clone() };
            assert!(differences(before, after, &only).contains(&difference), "{word}");
        }
    }
}

#[test]
fn routine_changes_do_not_crowd_out_an_outage_or_lost_records() {
    use crate::made::{T, change, partition, state, topic};
    // More leader changes than are shown, and more than are counted separately.
    for pairs in [30, 1100] {
        let last = 2 * pairs;
        let mut records = vec![topic("t", T)];
        records.extend((0..last + 3).map(|n| partition(T, n, &[n / 2, 9999])));
        let before = state(&records);
        records.extend((0..=last).map(|n| change(n).set("Leader", 9999)));
        records.extend([change(last + 1).set("Leader", -1), change(last + 2).set("LeaderRecoveryState", 1i8)]);
        let after = state(&records);
        let selection = Selection::default();
        let (rows, _) = kraftlens::diff::Comparison::new(&before, &after, &selection).summary(false, &|| true).unwrap();
        let first: Vec<_> = rows.iter().take(2).map(|row| row.changes[0].difference.id.clone()).collect();
        assert_eq!(first, [last + 2, last + 1].map(|n| Id::Partition(T, n)));
        assert_eq!(rows.iter().map(|row| row.count).sum::<u64>(), last as u64 + 3);
        assert!(rows.len() < 30, "{}", rows.len());
    }
}

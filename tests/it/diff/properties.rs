//! Properties of `diff` that scripts rely on, checked on random histories.

use crate::cli::{arg, kraftlens};
use crate::support::random_history::{History, LEVELS};
use crate::support::tree_diff::{differences, open};
use crate::support::{samples, sweep};
use kraftlens::internal::base::ids::{Offset, Uuid};
use kraftlens::internal::diff::{
    Action, AssessedDifference, Comparison, Difference, RiskLevel, Selection, Totals,
    write_state_lines,
};
use kraftlens::internal::image::State;
use kraftlens::internal::log::{BaseSnapshot, Log, LogOptions, Moment};
use kraftlens::internal::model::{Kind, Value as FieldValue};
use serde_json::Value;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::path::Path;

/// Calls `check` with the directory of each history, and the offsets at which its batches end.
fn for_each_history(mut check: impl FnMut(&Path, Vec<i64>)) {
    let directory = tempfile::tempdir().unwrap();
    for seed in sweep::one_in(7, 0..LEVELS.count() as u64) {
        let path = directory.path().join(seed.to_string());
        let history = History::new(seed);
        history.write(&path);
        check(&path, history.ends.iter().map(|end| end - 1).collect());
    }
}

/// A change's path and one of its fields. The field is empty for an object that was added or
/// removed.
type Fact = (String, String);

fn facts_of(change: &Value) -> Vec<Fact> {
    let fact = |field: &str| (change["path"].as_str().unwrap().to_owned(), field.to_owned());
    let fields = change["fields"]
        .as_array()
        .unwrap()
        .iter()
        .map(|field| fact(field["name"].as_str().unwrap()));
    if change["action"] == "changed" { fields.collect() } else { vec![fact("")] }
}

/// A topic selects the removal of a broker with one of its replicas.
fn may_imply_node(term: &str, change: &Value) -> bool {
    term.starts_with("topic") && change["kind"] == "broker" && change["action"] == "removed"
}

/// Nodes register on their own, and a restart may give them another host.
fn is_node_setting(change: &Value, name: &str) -> bool {
    let is_voter = change["kind"] == "voter";
    let cuts_clients_off = change["risks"].to_string().contains("clients-cut-off");
    if name.is_empty() {
        return is_voter || change["action"] == "removed" || cuts_clients_off;
    }
    if !name.starts_with("endpoints.") {
        return is_voter || ["rack", "decommissioned"].contains(&name);
    }

    let field = change["fields"].as_array().unwrap().iter().find(|it| it["name"] == name).unwrap();
    ["port", "securityProtocol"].iter().any(|key| field["before"][key] != field["after"][key])
        || cuts_clients_off
}

/// Whether a change affects the objects of a term, and others too. `is_wanted` means `--only`.
fn is_shared(term: &str, is_wanted: bool, change: &Value) -> bool {
    match term {
        "topic:*1*" => is_wanted && is_acl_of_topic_with_1(change),
        "partition:*-0" => is_wanted && change["kind"] == "topic",
        "broker:*" => change["resourceType"] == "BROKER" && change["resource"] == "",
        _ => false,
    }
}

/// The expected selection comes from the keys in the unfiltered JSON, not from the code that
/// selects. With `--exact`, what counts as one change does not depend on the selection.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn only_and_ignore_partition_changes_and_set_status() {
    type Covers = fn(&Value, &str) -> bool;
    let terms: [(&str, Covers); 9] = [
        ("topics", |change, _| change["topic"].is_string()),
        ("topic:*1*", |change, _| {
            let name = change["topic"].as_str().or_else(|| topic_acl_field(change, "resourceName"));
            name.is_some_and(|name| name.contains('1'))
        }),
        ("partition:*-0", |change, _| change["partition"] == 0),
        ("config:broker:*", |change, _| change["resourceType"] == "BROKER"),
        ("acls,scram", |change, _| change["kind"] == "acl" || change["kind"] == "scram"),
        ("/image/cluster", |change, _| {
            change["kind"] == "broker" || change["kind"] == "controller"
        }),
        ("broker:*", |change, _| {
            ["broker", "static-config"].iter().any(|kind| change["kind"] == *kind)
                || change["resourceType"]
                    .as_str()
                    .is_some_and(|resource_type| resource_type.starts_with("BROKER"))
        }),
        ("quotas,isr", |change, field| change["kind"] == "quota" || field == "isr"),
        ("settings", |change, field| match change["kind"].as_str().unwrap() {
            "partition" => ["", "replicas", "addingReplicas", "removingReplicas"].contains(&field),
            "broker" | "controller" | "voter" => is_node_setting(change, field),
            kind => ["feature", "topic", "config", "static-config", "quota", "acl", "scram"]
                .contains(&kind),
        }),
    ];
    let mut statuses = BTreeSet::new();
    let mut turn = 0;
    for_each_history(|path, ends| {
        for from in [ends[ends.len() / 3], ends[ends.len().saturating_sub(3)]] {
            let diff = |more: &[&str]| {
                let ran = kraftlens(
                    [
                        &["diff", arg(path), "--from", &from.to_string(), "--exact", "-o", "json"],
                        more,
                    ]
                    .concat(),
                );
                let mut answer: Value =
                    serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{}", ran.err));
                let changes: Vec<Value> = serde_json::from_value(answer["changes"].take()).unwrap();
                assert_eq!(
                    ran.status,
                    i32::from(!changes.is_empty()),
                    "{path:?} {from} {more:?}: {}",
                    ran.err
                );
                (changes.len() as u64 + answer["unselected"].as_u64().unwrap(), changes)
            };
            let (total, all) = diff(&[]);
            for (term, covers) in terms.iter().cycle().skip(turn).take(4) {
                for (flag, is_covered) in [("--only", true), ("--ignore", false)] {
                    let expected = all.iter().flat_map(|change| {
                        // An added or removed partition is selected by `isr` if its ISR differs.
                        let has_isr = change["fields"]
                            .as_array()
                            .unwrap()
                            .iter()
                            .any(|field| field["name"] == "isr");
                        let is_named = is_covered && term.ends_with("isr") && has_isr;
                        // Neither option leaves out what an object shares with others.
                        let is_shared = is_shared(term, is_covered, change);
                        let keeps = move |(_, field): &Fact| {
                            covers(change, field) == is_covered
                                || (is_named && field.is_empty())
                                || is_shared
                        };
                        facts_of(change).into_iter().filter(keeps)
                    });
                    let (counted, found) = diff(&[flag, term]);
                    let mut found: BTreeSet<Fact> = found.iter().flat_map(facts_of).collect();
                    let mut expected: BTreeSet<Fact> = expected.collect();
                    // What these select of a node depends on its effect: see effects.rs.
                    if flag == "--only" {
                        let nodes = all.iter().filter(|change| may_imply_node(term, change));
                        for fact in nodes.flat_map(facts_of) {
                            found.remove(&fact);
                            expected.remove(&fact);
                        }
                    }
                    assert_eq!(
                        (&found, counted),
                        (&expected, total),
                        "{path:?} {from} {flag} {term}"
                    );
                    statuses.insert((*term, flag, found.is_empty()));
                }
            }
            turn += 4;
        }
    });
    if sweep::is_full() {
        assert!(
            terms.iter().all(|(term, _)| statuses.contains(&(term, "--only", false))),
            "{statuses:?}"
        );
        assert!(statuses.iter().filter(|(.., is_empty)| *is_empty).count() > 4, "{statuses:?}");
    }
}

fn lines(state: &State, selection: &Selection) -> String {
    let mut text = String::new();
    let Ok(()) = write_state_lines(state.image(), selection, true, &mut |lines| {
        text.push_str(lines);
        Ok::<_, Infallible>(())
    });
    assert!(text.lines().is_sorted(), "{text}");
    text
}

fn changes(comparison: &Comparison<'_>) -> (Vec<AssessedDifference>, Totals) {
    let mut all = Vec::new();
    let Ok(totals) = comparison.run(&mut |change| {
        all.push(change);
        Ok::<_, Infallible>(())
    });
    (all, totals)
}

/// Producer IDs that went up, and a replica's first directory, change a line but are no change.
fn shows_only_in_lines(difference: &Difference) -> bool {
    difference.fields.iter().any(|field| match (&*field.name, &field.before, &field.after) {
        ("nextProducerId", Some(FieldValue::Int(old)), Some(FieldValue::Int(new))) => new > old,
        ("nextProducerId", Some(FieldValue::Null), Some(FieldValue::Int(_))) => true,
        ("directories", Some(FieldValue::List(old)), Some(FieldValue::List(new))) => {
            let had_none = |it: &FieldValue| {
                matches!(it, FieldValue::Directory(Uuid::ZERO | Uuid::UNASSIGNED))
            };
            old.iter().zip(new).all(|(old, new)| old == new || had_none(old))
        }
        _ => false,
    })
}

/// Gates look at whether there is a change, and at which risks occur.
#[test]
fn a_topic_as_one_change_passes_no_more_gates() {
    let terms = |text: &str| text.split_whitespace().map(|term| term.parse().unwrap()).collect();
    let selections =
        [("", ""), ("settings", ""), ("configs isr", ""), ("name", ""), ("topics", "partitions")];
    let mut folded_count = 0;
    for_each_history(|path, ends| {
        let middle = open(path, Some(ends[ends.len() / 2]));
        let last = open(path, None);
        for (only, ignore) in selections {
            let selection =
                Selection { only: terms(only), ignore: terms(ignore), ..Selection::default() };
            for (before, after) in [(&middle, &last), (&last, &middle)] {
                let comparison = Comparison::new(before, after, &selection);
                let (whole, totals) = changes(&comparison);
                let (parts, part_totals) = changes(&comparison.with_separate_topic_parts());
                let what = format!("{path:?} {selection:?}");
                assert_eq!(whole.is_empty(), parts.is_empty(), "{what}");
                assert!(totals.by_risk_code.keys().eq(part_totals.by_risk_code.keys()), "{what}");

                for part in parts.iter().filter(|it| it.difference.kind() != Kind::Topic) {
                    if whole.contains(part) {
                        continue;
                    }
                    let has_part = |topic: &AssessedDifference| {
                        let ids = [Some(&topic.difference.id), topic.difference.former_id.as_ref()];
                        let id = part.difference.id.topic();
                        let has_partition =
                            id.is_some() && ids.iter().flatten().any(|it| it.topic() == id);
                        topic.difference.kind() == Kind::Topic
                            && topic.difference.action != Action::Changed
                            && (has_partition || topic.configs.contains(part))
                    };
                    assert!(whole.iter().any(has_part), "{what}: {part:?}");
                    folded_count += 1;
                }
            }
        }
    });
    assert!(folded_count > 0);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn lines_are_equal_exactly_when_diff_finds_no_change() {
    let terms = |text: &str| -> Vec<_> {
        text.split_whitespace().map(|term| term.parse().unwrap()).collect()
    };
    let selections = [
        ("", ""),
        ("settings", ""),
        ("topic:*1* acls", "isr"),
        ("", "topics"),
        ("leader fenced", ""),
    ]
    .map(|(only, ignore)| Selection {
        only: terms(only),
        ignore: terms(ignore),
        ..Selection::default()
    });
    let mut outcomes = BTreeSet::new();
    for_each_history(|path, ends| {
        let states: Vec<State> =
            ends.iter().rev().take(16).map(|end| open(path, Some(*end))).collect();
        for (index, selection) in selections.iter().enumerate() {
            let texts: Vec<String> = states.iter().map(|state| lines(state, selection)).collect();
            for (a, b) in (1..states.len()).flat_map(|n| [(n, n - 1), (n, n.saturating_sub(3))]) {
                let (mut found, _) = changes(&Comparison::new(&states[a], &states[b], selection));
                // Only a comparison knows which broker had a replica of a topic.
                if selection.only == terms("topic:*1* acls") {
                    found.retain(|AssessedDifference { difference, .. }| {
                        (difference.kind(), difference.action) != (Kind::Broker, Action::Removed)
                    });
                }
                // A node that registers for the first time has lines, but nobody has set anything.
                let has_new_node = selection.only == terms("settings")
                    && differences(&states[a], &states[b], &Selection::default()).iter().any(
                        |it| {
                            matches!(it.kind(), Kind::Broker | Kind::Controller)
                                && it.action == Action::Added
                        },
                    );
                let is_exempt = has_new_node
                    || differences(&states[a], &states[b], selection)
                        .iter()
                        .any(shows_only_in_lines);
                if found.is_empty() && is_exempt {
                    continue;
                }
                assert_eq!(
                    texts[a] == texts[b],
                    found.is_empty(),
                    "{path:?} {a} {b} {selection:?}: {found:?}"
                );
                outcomes.insert((index, found.is_empty()));
            }
        }
    });
    if sweep::is_full() {
        assert_eq!(outcomes.len(), 2 * selections.len());
    }
}

/// Real Kafka wrote these snapshots and logs.
#[test]
fn snapshot_and_log_give_equal_lines() {
    let children = |path: &Path| {
        std::fs::read_dir(path).into_iter().flatten().map(|entry| entry.unwrap().path())
    };
    let mut compared = 0;
    for cluster in ["kafka-3.3.2-static", "kafka-3.9.2-static", "kafka-4.4.0-dynamic"] {
        let nodes: Vec<_> =
            children(&samples().join(cluster)).filter(|node| node.is_dir()).collect();
        let files = nodes.iter().flat_map(|node| children(&node.join("__cluster_metadata-0")));
        for file in
            files.filter(|file| file.extension().is_some_and(|extension| extension == "checkpoint"))
        {
            let snapshot = open(&file, None);
            let end = snapshot.image().provenance().offset;
            let options = LogOptions {
                at: Some(Moment::Offset(end)),
                base: BaseSnapshot::Earliest,
                ..LogOptions::default()
            };
            for log in nodes
                .iter()
                .filter(|_| end > Offset(0))
                .filter_map(|node| Log::open(node, &options).ok())
            {
                let replayed = State::read(log.into());
                if replayed.image().provenance().offset == end {
                    assert_eq!(
                        lines(&snapshot, &Selection::default()),
                        lines(&replayed, &Selection::default()),
                        "{file:?}"
                    );
                    compared += 1;
                }
            }
        }
    }
    assert!(compared > 10, "{compared}");
}

#[test]
fn summary_has_every_high_risk() {
    let mut seen = BTreeSet::new();
    for_each_history(|path, ends| {
        let before = open(path, Some(ends[ends.len() / 2]));
        let after = open(path, None);
        let selection = Selection::default();
        for comparison in [
            Comparison::new(&before, &after, &selection),
            Comparison::new(&after, &before, &selection),
        ] {
            let (rows, totals) = comparison.summary(false, &|| true).unwrap();
            let Ok(_) = comparison.run(&mut |change| {
                if change.worst_risk_level() == Some(RiskLevel::High) {
                    let id = &change.difference.id;
                    let risk = change.risks[0].code;
                    let mut named = rows
                        .iter()
                        .filter(|row| row.risk == Some(risk))
                        .flat_map(|row| &row.sample_changes);
                    let is_same_object = |other: &kraftlens::internal::model::Id| {
                        other == id || (id.topic().is_some() && other.topic() == id.topic())
                    };
                    // The old partitions of a recreated topic share only its name.
                    let has_name = |name: &Option<String>| {
                        name.is_some() && *name == change.difference.topic_name
                    };
                    let is_shown = named.any(|other| {
                        is_same_object(&other.difference.id)
                            || (id.topic().is_some() && has_name(&other.difference.topic_name))
                    });
                    assert!(is_shown, "{path:?}: {change:?}");
                    seen.insert(risk);
                }
                Ok::<_, Infallible>(())
            });
            assert_eq!(rows.is_empty(), totals.changes == 0);
        }
    });
    assert!(seen.len() > sweep::quick_or_full(0, 8), "{seen:?}");
}

/// Narrowing a selection to the partitions of a topic does not make the loss of the topic harmless.
#[test]
fn partitions_share_risk_of_their_topic() {
    let mut lost = 0;
    for_each_history(|path, ends| {
        let before = open(path, Some(ends[ends.len() / 2]));
        let after = open(path, None);
        let topics = before.image().topics().iter().filter(|topic| !topic.partitions().is_empty());
        for topic in topics.filter(|topic| after.image().topics().by_id(topic.id()).is_none()) {
            let term = format!("partition:{}-{}", topic.id(), topic.partitions()[0].id());
            let selection = Selection { only: vec![term.parse().unwrap()], ..Selection::default() };
            let (rows, totals) =
                Comparison::new(&before, &after, &selection).summary(false, &|| true).unwrap();
            // The deletion of the topic is selected too, and may be a change of its own.
            assert!(
                matches!(totals.by_risk_level.get(&RiskLevel::High), Some(1 | 2)),
                "{path:?} {term}"
            );
            assert!(
                rows.iter().any(|row| row.risk.is_some_and(|risk| risk.level() == RiskLevel::High)),
                "{rows:?}"
            );
            lost += 1;
        }
    });
    assert!(lost > sweep::quick_or_full(0, 5), "{lost}");
}

fn topic_acl_field<'a>(change: &'a Value, name: &str) -> Option<&'a str> {
    let text = |name: &str| {
        let field = change["fields"].as_array()?.iter().find(|field| field["name"] == name)?;
        field["after"].as_str().or(field["before"].as_str())
    };
    if text("resourceType")? == "TOPIC" { text(name) } else { None }
}

/// Whether it is an ACL that applies to some topic name with a 1 in it, as every prefix does.
fn is_acl_of_topic_with_1(change: &Value) -> bool {
    topic_acl_field(change, "resourceName").is_some_and(|name| name == "*" || name.contains('1'))
        || topic_acl_field(change, "patternType") == Some("PREFIXED")
}

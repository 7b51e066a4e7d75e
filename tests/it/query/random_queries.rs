//! Random queries give what a plain evaluation of the unfiltered JSON gives. That evaluation shares
//! no code with the engine.

use super::rows;
use crate::cli::kraftlens;
use crate::support::random_history::random::Random;
use serde_json::{Value, json};
use std::cmp::Ordering;
use std::collections::BTreeSet;

const REAL: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";
const QUERIES: u64 = 60;
/// From the errors for a test that can never match.
const IMPOSSIBLE: [&str; 3] = ["the earlier test of", "never negative", "less than 0"];

/// A command, and the columns that queries are made of.
struct Source {
    command: &'static [&'static str],
    numbers: &'static [&'static str],
    texts: &'static [&'static str],
    lists: &'static [&'static str],
    /// Columns whose type differs from row to row. They are only tested.
    mixed: &'static [&'static str],
}

#[test]
fn queries_on_a_table() {
    check(&Source {
        command: &["list", REAL, "partitions"],
        numbers: &["partition", "leader", "partitionEpoch", "isrCount"],
        texts: &["topic", "leaderRecoveryState"],
        lists: &["replicas", "isr"],
        mixed: &[],
    });
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn queries_on_events() {
    check(&Source {
        command: &["history", REAL],
        numbers: &["offset", "node", "durationMs", "moved", "offline", "parent"],
        texts: &["event", "object", "topic", "kind"],
        lists: &["partitionNames", "newLeaders"],
        mixed: &[],
    });
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn queries_on_intervals() {
    check(&Source {
        command: &["history", REAL, "--intervals"],
        numbers: &["firstOffset", "node", "durationMs", "partitions"],
        texts: &["interval", "cause", "causeObject"],
        lists: &["topics", "addingReplicas"],
        mixed: &[],
    });
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn queries_on_changes() {
    check(&Source {
        command: &["history", REAL, "--changes"],
        numbers: &["offset", "partition", "node", "leader"],
        texts: &["record", "kind", "topic", "field", "action"],
        lists: &["added", "removed"],
        mixed: &["before", "after"],
    });
}

type Test = Box<dyn Fn(&Value) -> bool>;

fn check(source: &Source) {
    let all = rows(source.command);
    let mut partial_answers = 0;
    let mut refused = 0;
    for seed in 0..QUERIES {
        let random = &mut Random::new(seed);
        let (condition, test) = condition(source, &all, 2, random);
        let matching = Vec::from_iter(all.iter().filter(|row| test(row)).cloned());
        partial_answers += u64::from(!matching.is_empty() && matching.len() < all.len());

        // Two random tests of one column may leave no value between them.
        let probe = kraftlens([source.command, &["--where", &condition, "-n", "0"]].concat());
        if probe.status == 2 && IMPOSSIBLE.iter().any(|words| probe.err.contains(words)) {
            refused += 1;
            continue;
        }

        let mut options = vec!["--where".to_owned(), condition];
        let mut expected = if random.percent(50) {
            totals(source, &matching, &mut options, random)
        } else {
            projection(source, &matching, &mut options, random)
        };
        if random.percent(50) {
            let limit = random.below(6);
            options.extend(["-n".to_owned(), limit.to_string()]);
            expected.truncate(limit);
        }

        let mut args = source.command.to_vec();
        args.extend(options.iter().map(String::as_str));
        let mut actual = rows(&args);
        for row in &mut actual {
            row.as_object_mut().unwrap().remove("inexact");
        }
        assert_eq!(actual, expected, "{args:?}");

        // No option but the condition changes the status of a gate.
        if seed % 4 == 0 {
            let gate = [source.command, &["--fail-on-match", "--where", &options[1]]].concat();
            let status = kraftlens(gate).status;
            assert!(if matching.is_empty() { status != 1 } else { status != 0 }, "{args:?}");
            args.push("--fail-on-match");
            assert_eq!(kraftlens(&args).status, status, "{args:?}");
        }
    }
    assert!(partial_answers > QUERIES / 3, "only {partial_answers} conditions split the rows");
    assert!(refused < QUERIES / 5, "{refused} conditions were refused");
}

fn condition(source: &Source, all: &[Value], depth: u32, random: &mut Random) -> (String, Test) {
    if depth == 0 || random.percent(40) {
        return predicate(source, all, random);
    }
    let (left_text, left) = condition(source, all, depth - 1, random);
    let (right_text, right) = condition(source, all, depth - 1, random);
    match random.below(3) {
        0 => (format!("({left_text} and {right_text})"), Box::new(move |r| left(r) && right(r))),
        1 => (format!("({left_text} or {right_text})"), Box::new(move |r| left(r) || right(r))),
        _ => (format!("not {left_text}"), Box::new(move |row| !left(row))),
    }
}

fn predicate(source: &Source, all: &[Value], random: &mut Random) -> (String, Test) {
    let columns = [source.numbers, source.texts, source.lists, source.mixed].concat();
    let column = *random.pick(&columns);
    let sample = random.pick(all)[column].clone();
    let is_mixed = source.mixed.contains(&column);
    let operator = *random.pick(&["=", "!=", "<", "<=", ">", ">="]);

    match sample {
        Value::Number(number) => {
            let number = number.as_f64().unwrap();
            let unit = if column == "durationMs" { "ms" } else { "" };
            let test =
                move |row: &Value| compare(as_number(&row[column], operator), operator, number);
            (format!("{column} {operator} {number}{unit}"), Box::new(test))
        }
        Value::String(text) if !is_mixed && random.percent(50) => {
            let prefix = text[..text.len().min(4)].to_owned();
            let condition = format!("{column} ~ '{prefix}*'");
            let test =
                move |row: &Value| row[column].as_str().is_some_and(|it| it.starts_with(&prefix));
            (condition, Box::new(test))
        }
        Value::String(text) if !is_mixed => {
            (format!("{column} = '{text}'"), Box::new(move |row| row[column] == *text))
        }
        Value::Array(elements) if !elements.is_empty() && random.percent(50) => {
            let element = random.pick(&elements).clone();
            let condition = format!("{element} in {column}");
            let test = move |row: &Value| match &row[column] {
                Value::Array(all) => all.contains(&element),
                Value::String(text) => text.contains(element.to_string().trim_matches('"')),
                _ => false,
            };
            (condition, Box::new(test))
        }
        Value::Array(elements) => {
            let length = elements.len() as f64;
            let test = move |row: &Value| {
                compare(row[column].as_array().map(|all| all.len() as f64), operator, length)
            };
            (format!("len({column}) {operator} {length}"), Box::new(test))
        }
        _ => {
            let test = move |row: &Value| row[column].is_null() || row[column] == json!([]);
            (format!("{column} is null"), Box::new(test))
        }
    }
}

/// A config's value is a text, and a list of one broker equals that broker.
fn as_number(value: &Value, operator: &str) -> Option<f64> {
    match value {
        Value::String(text) => text.parse().ok(),
        Value::Array(all) if all.len() == 1 && matches!(operator, "=" | "!=") => all[0].as_f64(),
        value => value.as_f64(),
    }
}

fn compare(left: Option<f64>, operator: &str, right: f64) -> bool {
    match (operator, left) {
        ("!=", _) => left != Some(right),
        (_, None) => false,
        ("=", Some(left)) => left == right,
        ("<", Some(left)) => left < right,
        ("<=", Some(left)) => left <= right,
        (">", Some(left)) => left > right,
        (_, Some(left)) => left >= right,
    }
}

fn projection(
    source: &Source,
    matching: &[Value],
    options: &mut Vec<String>,
    random: &mut Random,
) -> Vec<Value> {
    let mut rows = matching.to_vec();
    sort(&mut rows, &[source.numbers, source.texts].concat(), options, random);

    let columns = random.sample(&[source.numbers, source.texts, source.lists].concat(), 3);
    options.extend(["--columns".to_owned(), columns.join(",")]);
    let project = |row: &Value| columns.iter().map(|&name| (name, row[name].clone())).collect();
    rows.iter().map(project).collect()
}

fn totals(
    source: &Source,
    matching: &[Value],
    options: &mut Vec<String>,
    random: &mut Random,
) -> Vec<Value> {
    let key_count = random.below(3);
    let list = *random.pick(source.lists);
    let keys = random.sample(&[source.texts, &[list]].concat(), key_count);
    let totaled = random.sample(source.numbers, 3);
    if !keys.is_empty() {
        options.extend(["--count-by".to_owned(), keys.join(",")]);
    }
    for (option, column) in ["--sum", "--min", "--max"].into_iter().zip(&totaled) {
        options.extend([option.to_owned(), (*column).to_owned()]);
    }

    let mut groups: Vec<(Vec<Value>, Vec<&Value>)> = Vec::new();
    if keys.is_empty() {
        groups.push((Vec::new(), Vec::new()));
    }
    for row in matching {
        for key in group_keys(row, &keys) {
            match groups.iter_mut().find(|(known, _)| *known == key) {
                Some((_, members)) => members.push(row),
                None => groups.push((key, vec![row])),
            }
        }
    }
    groups.sort_by(|(a, a_rows), (b, b_rows)| {
        let by_key = a.iter().zip(b).map(|(a, b)| order(a, b, false)).find(|it| it.is_ne());
        b_rows.len().cmp(&a_rows.len()).then(by_key.unwrap_or(Ordering::Equal))
    });

    let mut result = Vec::new();
    for (key, members) in groups {
        let mut row: Value = keys.iter().copied().zip(key).collect();
        let values =
            |column: &str| Vec::from_iter(members.iter().filter_map(|it| it[column].as_i64()));
        row["count"] = members.len().into();
        row[totaled[0]] = match values(totaled[0]) {
            all if all.is_empty() && !members.is_empty() => Value::Null,
            _ if totaled[0] == "durationMs" && source.command.contains(&"--intervals") => {
                time_with_any_open(&members).into()
            }
            all => all.iter().sum::<i64>().into(),
        };
        row[totaled[1]] = values(totaled[1]).into_iter().min().into();
        row[totaled[2]] = values(totaled[2]).into_iter().max().into();
        result.push(row);
    }
    sort(&mut result, &[&keys[..], &["count"], &totaled].concat(), options, random);
    result
}

/// A row is in one group for each combination of the elements of its lists.
fn group_keys(row: &Value, columns: &[&str]) -> Vec<Vec<Value>> {
    let Some((last, others)) = columns.split_last() else { return vec![Vec::new()] };
    let values = match &row[*last] {
        Value::Array(all) if all.is_empty() => vec![Value::Null],
        Value::Array(all) => all.clone(),
        value => vec![value.clone()],
    };
    let keys = group_keys(row, others).into_iter();
    keys.flat_map(|key| values.iter().map(move |it| [&key[..], std::slice::from_ref(it)].concat()))
        .collect()
}

/// Counts the milliseconds one by one. The sample lasts seconds, within one day.
fn time_with_any_open(intervals: &[&Value]) -> usize {
    let mut open = BTreeSet::new();
    for interval in intervals {
        let [start, end] = ["start", "end"].map(|key| {
            let clock = interval[key].as_str().unwrap()[11..23].replace('.', "");
            let parts = Vec::from_iter(clock.split(':').map(|it| it.parse::<i64>().unwrap()));
            parts[0] * 3_600_000 + parts[1] * 60_000 + parts[2]
        });
        open.extend(start..end);
    }
    open.len()
}

/// Sorts by up to two of the columns, and adds the option that does the same.
fn sort(rows: &mut [Value], columns: &[&str], options: &mut Vec<String>, random: &mut Random) {
    let count = random.below(3);
    let keys = random.sample(columns, count);
    let keys = Vec::from_iter(keys.into_iter().map(|column| (column, random.percent(50))));
    for &(column, descends) in keys.iter().rev() {
        rows.sort_by(|a, b| order(&a[column], &b[column], descends));
    }
    for (column, descends) in keys {
        options
            .extend(["--sort".to_owned(), format!("{}{column}", if descends { "-" } else { "" })]);
    }
}

fn order(a: &Value, b: &Value, descends: bool) -> Ordering {
    if a.is_null() || b.is_null() {
        return a.is_null().cmp(&b.is_null());
    }
    let ascending = a.as_i64().cmp(&b.as_i64()).then_with(|| a.as_str().cmp(&b.as_str()));
    if descends { ascending.reverse() } else { ascending }
}

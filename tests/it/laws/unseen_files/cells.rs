//! A cell that has a value without the files has the same value with them.

use super::Inputs;
use crate::cli::arg;
use crate::support::walk;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;

/// A table, the columns that name a row, and those that rest on static configs.
const TABLES: &[(&str, &[&str], &[&str])] = &[
    ("partitions", &["topic", "partition"], &["minIsr", "underMinIsr", "atMinIsr"]),
    (
        "topics",
        &["name", "id"],
        &["underMinIsr", "min.insync.replicas", "retention.ms", "cleanup.policy"],
    ),
    ("users", &["principal"], &["superUser"]),
];

/// The known cells, by table, row and column.
type Cells = BTreeMap<String, Value>;

/// Describes each cell that the files change. Also returns how many cells were compared.
pub(super) fn compare(bare: &Inputs, full: &Inputs) -> (Vec<String>, usize) {
    let mut changes = Vec::new();
    let mut count = 0;
    for read in [read_lists, read_export, read_report] {
        let with_files = read(full);
        for (place, value) in read(bare) {
            let Some(real) = with_files.get(&place) else { continue };
            count += 1;
            if *real != value {
                changes.push(format!("{place} is {value} without the files, and {real} with them"));
            }
        }
    }
    (changes, count)
}

fn add_row(cells: &mut Cells, source: &str, row: &Value, names: &[&str], columns: &[&str]) {
    let name = Vec::from_iter(names.iter().map(|name| row[name].to_string())).join(" ");
    for column in columns.iter().filter(|column| !row[**column].is_null()) {
        cells.insert(format!("{source}: {column} of {name}"), row[*column].clone());
    }
}

fn read_lists(inputs: &Inputs) -> Cells {
    let mut cells = Cells::new();
    for (table, names, columns) in TABLES {
        for row in inputs.rows(table, &[*names, *columns].concat().join(",")) {
            add_row(&mut cells, &format!("list {table}"), &row, names, columns);
        }
    }
    cells
}

fn read_export(inputs: &Inputs) -> Cells {
    let dir = tempfile::tempdir().unwrap();
    inputs.run(&["export", "--out", arg(dir.path()), "-o", "jsonl"]);

    let mut cells = Cells::new();
    for file in walk(dir.path()) {
        let has_rows_of = |table: &str| file.with_extension("").iter().any(|name| name == table);
        let Some((table, names, columns)) = TABLES.iter().find(|it| has_rows_of(it.0)) else {
            continue;
        };
        for line in fs::read_to_string(&file).unwrap().lines() {
            let row: Value = serde_json::from_str(line).unwrap();
            add_row(&mut cells, &format!("export {table}"), &row, names, columns);
        }
    }
    cells
}

/// The counts in the table of affected topics.
fn read_report(inputs: &Inputs) -> Cells {
    let page = inputs.run(&["report", "--out", "-"]).out;
    let after_heading = page.split_once("Affected topics").unwrap_or_default().1;
    let table = after_heading.split_once("</table>").unwrap_or_default().0;

    let mut cells = Cells::new();
    for row in table.split("<tr>") {
        let texts = Vec::from_iter(row.split("</td>").map(strip_tags));
        for (column, text) in texts.iter().enumerate().skip(1) {
            if let Ok(count) = text.parse::<u64>() {
                cells.insert(format!("report: column {column} of {}", texts[0]), count.into());
            }
        }
    }
    cells
}

fn strip_tags(html: &str) -> String {
    html.split('<').map(|part| part.split_once('>').map_or(part, |(_, text)| text)).collect()
}

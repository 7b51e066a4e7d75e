//! Recorded node starts: log directories, some of them damaged, and what a real Kafka 4.4.0 node
//! did with each.

use crate::support::{copy_dir, project};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

/// A directory, and what Kafka did with it.
pub(crate) struct RecordedStart {
    pub(crate) name: String,
    pub(crate) path: PathBuf,
    pub(crate) kafka: Value,
    /// Holds a damaged copy.
    #[allow(dead_code, reason = "it only keeps the directory")]
    pub(crate) temp_dir: Option<tempfile::TempDir>,
}

pub(crate) fn starts() -> Vec<RecordedStart> {
    let rows = |name: &str| -> Vec<Value> {
        let text = fs::read_to_string(project().join("tests/data/cases").join(name)).unwrap();
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    };
    let path_of = |name: &str| match name.strip_prefix("samples/") {
        Some(below) => project().join("sample-snapshots").join(below),
        None => project().join("tests/data").join(name),
    };
    let intact = rows("starts.jsonl").into_iter().map(|kafka| {
        let name = kafka["path"].as_str().unwrap().to_owned();
        RecordedStart { path: path_of(&name), name, kafka, temp_dir: None }
    });
    let damaged = rows("damaged.jsonl").into_iter().enumerate().map(|(n, kafka)| {
        let copy = tempfile::tempdir().unwrap();
        let path = copy.path().join("node");
        copy_dir(&path_of(kafka["from"].as_str().unwrap()), &path);
        kafka["damage"].as_array().unwrap().iter().for_each(|damage| apply_damage(&path, damage));
        let name = format!("damaged.jsonl:{}: {} {}", n + 1, kafka["from"], kafka["damage"]);
        RecordedStart { name, path, kafka, temp_dir: Some(copy) }
    });
    intact.chain(damaged).collect()
}

/// Applies one damage entry of the table. A file that an earlier entry removed is skipped, unless
/// this one writes it.
fn apply_damage(node: &Path, damage: &Value) {
    let (how, file) = ["cut", "zero", "flip", "remove", "write"]
        .into_iter()
        .find_map(|how| Some((how, node.join(damage[how].as_str()?))))
        .unwrap();
    let number = |key: &str| usize::try_from(damage[key].as_u64().unwrap()).unwrap();
    if how == "write" {
        return fs::write(file, damage["text"].as_str().unwrap()).unwrap();
    }
    let Ok(mut bytes) = fs::read(&file) else { return };
    match how {
        "remove" => return fs::remove_file(file).unwrap(),
        "cut" => bytes.truncate(number("at")),
        "zero" => {
            bytes.iter_mut().skip(number("at")).take(number("length")).for_each(|byte| *byte = 0)
        }
        _ => {
            bytes.iter_mut().skip(number("at")).take(1).for_each(|byte| *byte ^= 1 << number("bit"))
        }
    }
    fs::write(file, bytes).unwrap();
}

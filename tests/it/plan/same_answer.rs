//! The same files give the same problems and the same plan, however they are passed and whichever
//! command is run.

use crate::cli::inputs::archives::write_tar;
use crate::cli::inputs::stdin::run_with_stdin;
use crate::cli::run_json;
use crate::support::{all_cases, copy_dir, samples, subdirs, sweep};
use rayon::prelude::*;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};

fn is_node(dir: &Path) -> bool {
    dir.join("meta.properties").exists() || dir.join("__cluster_metadata-0").exists()
}

/// Every standalone log directory, and every directory that contains only log directories.
fn inputs(dir: &Path) -> Vec<PathBuf> {
    let below = subdirs(dir);
    if is_node(dir) || !below.is_empty() && below.iter().all(|dir| is_node(dir)) {
        return vec![dir.to_owned()];
    }
    below.iter().flat_map(|dir| inputs(dir)).collect()
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// For each cluster its problems and its plan, without anything that depends on how paths are
/// spelled.
fn conclusions(document: &Value) -> Vec<(Vec<Value>, Value)> {
    let conclude = |cluster: &Value| {
        let problems = items(&cluster["problems"])
            .map(|cause| json!([cause["code"], cause["severity"], cause["copies"]]));
        let steps = items(&cluster["plan"]["steps"]).map(|step| {
            let action = &step["action"];
            json!([
                action["kind"],
                action["copies"],
                action["copy"],
                action["edit"]["kind"],
                step["onlyIf"]
            ])
        });
        let plan = &cluster["plan"];
        (
            problems.collect(),
            json!([plan["safety"], plan["loss"]["offsets"], steps.collect::<Vec<_>>()]),
        )
    };
    items(&document["clusters"]).map(conclude).collect()
}

fn differences(input: &Path) -> Vec<&'static str> {
    // Use a copy, so that the directory has no sibling files, just like the archive.
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("in/copy");
    let tar = temp.path().join("copy.tar");
    copy_dir(input, &dir);
    write_tar(&dir, fs::File::create(&tar).unwrap());
    let ask = |command: &str, paths: &[PathBuf]| {
        let paths = paths.iter().map(|path| path.to_str().unwrap());
        conclusions(&run_json(&[command].into_iter().chain(paths).collect::<Vec<_>>()))
    };
    let as_one_dir = [dir.clone()];
    let document = run_json(&["audit", dir.to_str().unwrap()]);
    let expected = conclusions(&document);
    let from_stdin =
        run_with_stdin(&["audit", "-o", "json", "-"], fs::File::open(&tar).unwrap()).out;
    let mut answers = vec![("tar", ask("audit", &[tar])), ("info", ask("info", &as_one_dir))];
    answers.push(("stdin", conclusions(&serde_json::from_str(&from_stdin).unwrap())));
    let selections = [("verify", ask("verify", &as_one_dir))];
    if !is_node(&dir) {
        let mut paths: Vec<PathBuf> =
            fs::read_dir(&dir).unwrap().map(|entry| entry.unwrap().path()).collect();
        paths.retain(|path| path.is_dir() || path.ends_with("server.properties"));
        paths.sort_by(|a, b| b.cmp(a));
        answers.push(("separate paths", ask("audit", &paths)));
    }
    let is_subset = |selected: &[(Vec<Value>, Value)]| {
        let mut pairs = selected.iter().zip(&expected);
        selected.len() == expected.len()
            && pairs.all(|(some, all)| {
                // Only `verify` asks whether the copies of a node leave a gap.
                let mut problems = some.0.iter().filter(|problem| problem[0] != "history-gap");
                some.1 == all.1 && problems.all(|problem| all.0.contains(problem))
            })
    };
    let unequal = answers.into_iter().filter(|(_, answer)| *answer != expected);
    unequal
        .chain(selections.into_iter().filter(|(_, answer)| !is_subset(answer)))
        .map(|(how, _)| how)
        .collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_case_gets_one_answer() {
    let mut all: Vec<PathBuf> = all_cases().iter().flat_map(|case| inputs(case)).collect();
    all.extend(inputs(&samples().join("demo")));
    assert!(all.iter().any(|input| input.ends_with("quorum/empty-disk-beside-a-lagging-one")));
    let all = sweep::one_in(20, all);
    let failures =
        all.par_iter().map(|input| (input, differences(input))).filter(|(_, how)| !how.is_empty());
    let failures: Vec<String> =
        failures.map(|(input, how)| format!("{}: {how:?}", input.display())).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

//! The law that the answer does not depend on how its files are named.

use crate::cli::command;
use crate::support::{samples, subdirs, sweep, walk};
use regex::Regex;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A working directory, and the paths that are typed in it.
type Spelling = (PathBuf, Vec<PathBuf>);

/// Every directory of a sample that is a metadata directory or is above one.
fn dirs_of(sample: &Path) -> BTreeSet<PathBuf> {
    let mut dirs = BTreeSet::new();
    for file in walk(sample) {
        let above = file.ancestors().skip(1).take_while(|dir| dir.starts_with(sample));
        if file.parent().unwrap().ends_with("__cluster_metadata-0") || file.parent() == Some(sample)
        {
            dirs.extend(above.map(Path::to_owned));
        }
    }
    dirs
}

fn spellings(dir: &Path, link: &Path) -> Vec<Spelling> {
    let parent = dir.parent().unwrap();
    let name = PathBuf::from(dir.file_name().unwrap());
    let elsewhere = link.parent().unwrap();

    let mut all: Vec<Spelling> = vec![
        (dir.into(), vec![".".into()]),
        (parent.into(), vec![name.clone()]),
        (parent.into(), vec![Path::new(".").join(&name).join("")]),
        (elsewhere.into(), vec![link.into()]),
        (elsewhere.into(), vec![Path::new(link.file_name().unwrap()).join("")]),
        (parent.into(), vec![name, dir.into(), dir.into(), link.into()]),
    ];
    if let Some(child) = subdirs(dir).first() {
        all.push((child.clone(), vec!["..".into()]));
    }
    all
}

/// The status and the text of a command, with `PATH` for each path.
fn answer(name: &str, (cwd, paths): &Spelling, out_dir: &Path) -> String {
    let bundle = out_dir.join("bundle.tar.gz");
    let mut program = command();
    program.current_dir(cwd).arg(name).args(paths);
    match name {
        "bundle" => program.arg("--force").arg("--out").arg(&bundle),
        "records" => program.args(["--type", "TOPIC_RECORD,LEADER_CHANGE"]),
        _ => program.arg("-v"),
    };
    let output = program.output().unwrap();
    let mut text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();

    // A bundle is the same if it reads the same. Its size depends on the time.
    if name == "bundle" && output.status.success() {
        text = Regex::new(r" \([0-9.]+ \w+\)").unwrap().replace(&text, "").into_owned();
        text += &answer("audit", &(out_dir.into(), vec![bundle]), out_dir);
    }

    // A path without a slash is either what was typed, or the name of the directory.
    let mut typed = paths.clone();
    typed.extend(cwd.join(&paths[0]).canonicalize().unwrap().file_name().map(PathBuf::from));
    format!("{:?}\n{}", output.status.code(), without_paths(&text, &typed))
}

fn without_paths(text: &str, typed: &[PathBuf]) -> String {
    let is_path = |word: &str| {
        let bare = word.trim_matches(['`', '\'', ',', ':', ';', '(', ')']);
        let in_sentence = bare.strip_suffix('.').unwrap_or(bare).trim_end_matches('`');
        // An ellipsis is not `..` at the end of a sentence.
        if bare == "..." {
            return false;
        }
        word.contains('/')
            || typed.iter().any(|path| path == Path::new(bare) || path == Path::new(in_sentence))
    };

    let mut lines = Vec::new();
    for line in text.lines() {
        let words = line.split_whitespace().map(|word| if is_path(word) { "PATH" } else { word });
        let mut words: Vec<&str> = words.collect();
        words.dedup();
        lines.push(words.join(" "));
    }
    lines.join("\n")
}

/// The first line that differs, for each spelling and command that gives another answer.
fn find_differences(sample: &Path) -> Vec<String> {
    let mut differences = Vec::new();
    for dir in dirs_of(sample) {
        let temp = tempfile::tempdir().unwrap();
        let link = temp.path().join("shortcut");
        std::os::unix::fs::symlink(&dir, &link).unwrap();
        let out_dir = tempfile::tempdir().unwrap();

        for name in ["info", "audit", "verify", "records", "bundle"] {
            let absolute = (temp.path().into(), vec![dir.clone()]);
            let expected = answer(name, &absolute, out_dir.path());
            for spelling in spellings(&dir, &link) {
                let found = answer(name, &spelling, out_dir.path());
                if found != expected {
                    let lines = expected.lines().zip(found.lines()).find(|(a, b)| a != b);
                    differences.push(format!("{name} {spelling:?}: {lines:?}"));
                }
            }
        }
    }
    differences
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn answer_is_the_same_for_any_spelling() {
    let some = ["broken", "every-record"].map(|name| samples().join(name));
    let all = sweep::quick_or_full(some.to_vec(), subdirs(&samples()));
    let differences: Vec<_> = all.iter().flat_map(|sample| find_differences(sample)).collect();
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn metadata_directory_is_one_copy_from_inside() {
    let dir = samples().join("broken/node-1/data/__cluster_metadata-0");
    let out_dir = tempfile::tempdir().unwrap();
    let verify = |path: &Path| answer("verify", &(dir.clone(), vec![path.into()]), out_dir.path());
    assert_eq!(verify(Path::new(".")), verify(&dir));
}

/// Kafka knows such a directory by the name of its link, and its configuration is beside that.
#[test]
fn link_that_is_part_of_a_node_is_kept() {
    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("node");
    crate::support::copy_dir(&samples().join("broken/node-1"), &node);
    let ask = |path: &Path| {
        let cluster = crate::cli::only_cluster(&["audit", crate::cli::arg(path)]);
        (cluster["problems"].clone(), cluster["notSeen"].clone())
    };

    for (dir, disk) in [("data/__cluster_metadata-0", "ssd"), ("data", "volume")] {
        let dir = node.join(dir);
        let expected = ask(&dir);
        assert!(expected.1.is_array());

        let disk = temp.path().join(disk);
        std::fs::rename(&dir, &disk).unwrap();
        std::os::unix::fs::symlink(&disk, &dir).unwrap();
        assert_eq!(ask(&dir), expected, "{}", dir.display());
    }
}

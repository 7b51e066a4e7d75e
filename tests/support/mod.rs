//! What the test binaries share: paths of samples and cases, and builders of logs.
//!
//! `hostile` is not declared here because it has tests of its own. `large` uses nothing else in
//! this directory, so that the benchmarks can include it alone.

#![allow(dead_code, reason = "each test binary uses only a part")]

pub(crate) mod builder;
#[cfg(feature = "cli")]
pub(crate) mod coordinators;
pub(crate) mod demo;
pub(crate) mod faulty_quorum;
pub(crate) mod large;
pub(crate) mod live;
pub(crate) mod odd_properties;
pub(crate) mod random_acls;
pub(crate) mod random_history;
pub(crate) mod recorded_starts;
mod saved;
pub(crate) mod sweep;
pub(crate) mod tree_diff;

#[allow(unused_imports, reason = "each test binary uses only a part")]
pub(crate) use saved::{member_paths, unpack};
use std::fs;
use std::path::{Path, PathBuf};

/// The root of the package.
pub(crate) fn project() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The directory of real files.
pub(crate) fn samples() -> PathBuf {
    project().join("sample-snapshots")
}

/// A path below `tests/data/cases`: `segments/zero-tail/a`.
pub(crate) fn case(name: &str) -> PathBuf {
    project().join("tests/data/cases").join(name)
}

/// The directories of all cases: `tests/data/cases/SUBJECT/SYMPTOM`.
pub(crate) fn all_cases() -> Vec<PathBuf> {
    subdirs(&case("")).iter().flat_map(|subject| subdirs(subject)).collect()
}

/// The directory of Kafka's expected output, which mirrors [`samples`].
pub(crate) fn goldens() -> PathBuf {
    project().join("tests/data/golden")
}

/// A sample and Kafka's output for it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Golden {
    /// A file of [`samples`]; for a tree, its directory.
    pub(crate) sample: PathBuf,
    /// The file of [`goldens`].
    pub(crate) golden: PathBuf,
}

impl Golden {
    /// The sample's path below [`samples`], for messages.
    pub(crate) fn name(&self) -> String {
        self.sample.strip_prefix(samples()).unwrap().display().to_string()
    }

    /// The contents of the golden file.
    pub(crate) fn text(&self) -> String {
        fs::read_to_string(&self.golden).unwrap()
    }
}

/// The directories with a `tree.jsonl`.
pub(crate) fn trees() -> Vec<Golden> {
    golden_files()
        .into_iter()
        .filter(|golden| golden.ends_with("tree.jsonl"))
        .map(|golden| Golden { sample: sample_for_golden(golden.parent().unwrap()), golden })
        .collect()
}

/// Whether this is the sample that is by far the largest. It has no record type that the others
/// lack.
pub(crate) fn is_large(sample: &Path) -> bool {
    sample.starts_with(samples().join("kafka-4.3.1-dynamic/controller-3001"))
}

/// Whether a directory is a partition with messages, like `orders-0`.
pub(crate) fn is_data_partition(dir: &Path) -> bool {
    dir.join("partition.metadata").exists() && !dir.ends_with("__cluster_metadata-0")
}

/// [`trees`] without the large sample, for tests of the output's structure, where it would only add
/// time.
pub(crate) fn small_trees() -> Vec<Golden> {
    trees().into_iter().filter(|golden| !is_large(&golden.sample)).collect()
}

/// The files with a golden of this kind: `records.jsonl`, `dump.txt`, `shell.jsonl`.
pub(crate) fn files(kind: &str) -> Vec<Golden> {
    let suffix = format!(".{kind}");
    golden_files()
        .into_iter()
        .filter_map(|golden| {
            let sample = sample_for_golden(Path::new(golden.to_str()?.strip_suffix(&suffix)?));
            Some(Golden { sample, golden })
        })
        .collect()
}

/// Every file below a directory, sorted.
pub(crate) fn walk(dir: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut pending = vec![dir.to_path_buf()];
    while let Some(dir) = pending.pop() {
        for entry in fs::read_dir(&dir).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() { pending.push(path) } else { found.push(path) }
        }
    }
    found.sort();
    found
}

/// The directories directly in `dir`, sorted.
pub(crate) fn subdirs(dir: &Path) -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> =
        fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path()).collect();
    all.retain(|path| path.is_dir());
    all.sort();
    all
}

/// Copies a directory with everything in it. The copies are writable.
pub(crate) fn copy_dir(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let to = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_dir(&entry.path(), &to);
        } else {
            fs::write(to, fs::read(entry.path()).unwrap()).unwrap();
        }
    }
}

/// Whether one line contains these strings in this order, none as part of a longer word or number.
pub(crate) fn has_facts(text: &str, facts: &[&str]) -> bool {
    fn after<'t>(text: &'t str, fact: &str) -> Option<&'t str> {
        let joins = |left: &str, right: &str| {
            left.ends_with(char::is_alphanumeric) && right.starts_with(char::is_alphanumeric)
        };
        let mut around = text
            .match_indices(fact)
            .map(|(position, _)| (&text[..position], &text[position + fact.len()..]));
        around
            .find(|(left, right)| !joins(left, fact) && !joins(fact, right))
            .map(|(_, right)| right)
    }
    text.lines().any(|line| facts.iter().try_fold(line, |rest, fact| after(rest, fact)).is_some())
}

/// The numbers in a text, in order.
pub(crate) fn numbers(text: &str) -> Vec<u64> {
    text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect()
}

fn golden_files() -> Vec<PathBuf> {
    walk(&goldens())
}

fn sample_for_golden(golden: &Path) -> PathBuf {
    samples().join(golden.strip_prefix(goldens()).unwrap())
}

/// How many partitions are led by a broker that is fenced or not registered.
pub(crate) fn count_leaders_not_live(image: &kraftlens::internal::image::Image) -> u64 {
    let is_live = |id: i32| image.cluster().brokers().get(&id).is_some_and(|broker| !broker.fenced);
    let partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    partitions
        .filter(|partition| partition.leader().0 != -1 && !is_live(partition.leader().0))
        .count() as u64
}

/// As `sha256sum` prints it.
pub(crate) fn sha256(bytes: &[u8]) -> String {
    use sha2::Digest as _;
    sha2::Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

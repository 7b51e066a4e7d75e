//! Finds the clusters in the archives of `tests/data`.

use crate::support::random_history::random::Random;
use crate::support::{member_paths, project, sweep, walk};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// How the folders of a cluster's nodes are named, before their IDs.
const NODE_NAMES: &[&str] = &["broker-", "controller-", "kafka-", "n", "node-"];

pub(in crate::laws) fn archives() -> Vec<PathBuf> {
    let mut all = walk(&project().join("tests/data"));
    all.retain(|path| path.to_string_lossy().ends_with(".tar.zst"));
    all
}

/// The folder of each cluster, or else of each log directory.
pub(in crate::laws) fn clusters(archive: &Path) -> Vec<String> {
    let mut folders = BTreeSet::new();
    for path in member_paths(archive) {
        let Some((log_dir, _)) = path.split_once("/__cluster_metadata-0/") else { continue };
        let names = Vec::from_iter(log_dir.split('/'));
        let depth = names.iter().position(|name| is_node(name)).unwrap_or(names.len());
        folders.insert(names[..depth.max(1)].join("/"));
    }
    folders.into_iter().collect()
}

/// A cluster of each archive in turn, each with its seed: one round in a quick run, and four in a
/// full one. `KRAFTLENS_SEEDS` chooses others.
pub(super) fn sample() -> impl Iterator<Item = (u64, PathBuf, String)> {
    let archives = archives();
    let count = archives.len() as u64;
    let seeds = sweep::requested_seeds().unwrap_or(0..=count * sweep::quick_or_full(1, 4) - 1);
    seeds.filter_map(move |seed| {
        let archive = &archives[(seed % count) as usize];
        let clusters = clusters(archive);
        let folder = Random::new(seed).sample(&clusters, 1).pop()?;
        println!("seed {seed}: {folder} in {}", archive.display());
        Some((seed, archive.clone(), folder))
    })
}

fn is_node(name: &str) -> bool {
    let mut ids = NODE_NAMES.iter().filter_map(|prefix| name.strip_prefix(prefix));
    ids.any(|id| id.parse::<u32>().is_ok())
}

/// Deletes every `server.properties` and every output of `kafka-configs.sh`, whatever its name.
/// Returns whether there was any.
pub(in crate::laws) fn remove_config_files(folder: &Path) -> bool {
    let mut files = walk(folder);
    files.retain(|path| match path.extension().and_then(|it| it.to_str()) {
        Some("properties") => !path.ends_with("meta.properties"),
        Some("txt") => fs::read_to_string(path).is_ok_and(|it| it.contains("configs for broker")),
        _ => false,
    });
    for file in &files {
        fs::remove_file(file).unwrap();
    }
    !files.is_empty()
}

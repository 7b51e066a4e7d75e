//! Commands that write files for other people and other tools.

pub(crate) mod bundle;
pub(crate) mod export;
pub(crate) mod report;

use super::check::{AssessedClusters, assess_paths};
use crate::base::problem::Code;
use crate::cli::args::global::GlobalArgs;
use crate::cli::exit_status::{Failure, usage_error};
use crate::diagnosis::DiagnoseOptions;
use crate::evidence::Manifest;
use crate::source::Storage;
use std::path::{Path, PathBuf};

/// Judges the paths, and drops the CRCs of damaged batches: they would confirm a guessed password.
fn assess_redacting_crcs(
    paths: &[PathBuf],
    configs: &[PathBuf],
    global: &GlobalArgs,
) -> Result<AssessedClusters, Failure> {
    let mut assessed = assess_paths(paths, configs, &DiagnoseOptions::default(), global)?;
    let causes =
        assessed.clusters.iter_mut().flat_map(|assessment| &mut assessment.diagnosis.causes);
    let problems =
        causes.flat_map(|cause| std::iter::once(&mut cause.problem).chain(&mut cause.symptoms));
    for problem in problems.filter(|problem| problem.code == Code::CrcMismatch) {
        problem.expected = None;
        problem.found = None;
    }
    Ok(assessed)
}

/// Refuses to write into a directory of Kafka: a broker does not start with an unknown directory
/// among its partitions, and `--force` could replace an input.
fn check_outside_kafka_files(out: &Path, assessed: &AssessedClusters) -> Result<(), Failure> {
    let nodes = assessed.clusters.iter().flat_map(|assessment| &assessment.cluster.nodes);
    let inputs = nodes.flat_map(|node| {
        let files = [
            node.log.storage().archive().map(|archive| &**archive.path()),
            node.config.as_ref().map(|file| &*file.path),
        ];
        let log_dirs = node.log_dirs.iter().map(|dir| &*dir.path);
        log_dirs
            .chain([node.log.dir().unwrap_or(node.log.path())])
            .chain(files.into_iter().flatten())
    });
    check_outside_inputs(out, inputs)
}

pub(super) fn check_outside_inputs<'a>(
    out: &Path,
    mut inputs: impl Iterator<Item = &'a Path>,
) -> Result<(), Failure> {
    let absolute = std::path::absolute(out)?;
    if Manifest::find_above(&Storage::Disk, &absolute).is_some() {
        return Err(usage_error(
            "--out is inside a bundle, which would then differ from its manifest",
        ));
    }
    let existing =
        absolute.ancestors().find(|path| Storage::Disk.size(path).is_some()).unwrap_or(&absolute);
    let existing = Storage::Disk.canonical(existing);
    let Some(input) = inputs.find(|input| existing.starts_with(Storage::Disk.canonical(input)))
    else {
        return Ok(());
    };
    Err(usage_error(format!(
        "--out would change {}, which is an input: choose another place",
        input.display()
    )))
}

//! Commands that write files for other people and other tools.

pub(crate) mod bundle;
pub(crate) mod export;
pub(crate) mod report;

use super::check::assess_paths;
use crate::answers::input::AssessedClusters;
use crate::cli::context::Context;
use crate::cli::exit_status::Failure;
use crate::cli::output::guard::{admit, output_guard};
use crate::diagnosis::DiagnoseOptions;
use crate::image::Needs;
use std::path::{Path, PathBuf};

/// Judges the paths, with the history of all their copies.
fn assess_with_history(paths: &[PathBuf], ctx: &Context) -> Result<AssessedClusters, Failure> {
    let mut input = ctx.request(Needs::Everything);
    input.series = Some(ctx.catalog(paths, &input));
    assess_paths(paths, &DiagnoseOptions::default(), &input, ctx)
}

/// Fails if `out` would change the `given` files, or anything that was assessed.
fn admit_output<'a>(
    out: &Path,
    given: &'a [PathBuf],
    assessed: &AssessedClusters,
    ctx: &'a Context,
) -> Result<(), Failure> {
    let mut guard = output_guard(given, &ctx.flags);
    let clusters = assessed.clusters.iter().map(|assessment| &assessment.cluster);
    guard.protect_found(clusters, &assessed.read_errors);
    for dir in ctx.catalog(given, &ctx.request(Needs::Everything)).copy_dirs() {
        guard.protect(dir);
    }
    admit(&guard, out)
}

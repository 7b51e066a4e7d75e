//! Reads and assesses the clusters in some paths.

use crate::answers::doubts::notes;
use crate::answers::input::{AssessedClusters, of_unused_configs};
use crate::base::error::Error;
use crate::base::ids::Timestamp;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{Failure, interrupted_error, usage_error};
use crate::cli::output::progress::TerminalProgress;
use crate::diagnosis::{DiagnoseOptions, MaxAge};
use crate::evidence::series::Findings;
use crate::evidence::{Cluster, Evidence};
use crate::history::{ContradictionKind, Gap};
use crate::log::{BaseSnapshot, Log, ReadDepth};
use crate::plan::{Assessment, assess, assess_until_confirmed, find_newest_cluster};
use std::path::PathBuf;
use std::sync::Arc;

/// Judges all paths together.
pub(crate) fn assess_paths(
    paths: &[PathBuf],
    options: &DiagnoseOptions,
    input: &InputRequest,
    ctx: &Context,
) -> Result<AssessedClusters, Failure> {
    let mut assessed = assess_newest_copies(paths, options, input, ctx)?;
    if input.at.is_none() {
        add_findings_of_older_copies(&mut assessed.clusters, paths, input, ctx);
    } else if let [assessment] = assessed.clusters.as_mut_slice() {
        let state = assessment.cluster.best_node().state();
        let doubts = ctx.check_state(paths, state, &|_| true, input).doubts;
        assessed.doubt = doubts.doubt();
        let mut contradictions = doubts.contradictions;
        contradictions.retain(|it| it.kind != ContradictionKind::Clock);
        assessment.add_findings(&Findings { contradictions, ..Findings::default() });
    }
    Ok(assessed)
}

/// The same without what older copies show, which has no effect on a prediction.
pub(super) fn assess_newest_copies(
    paths: &[PathBuf],
    options: &DiagnoseOptions,
    input: &InputRequest,
    ctx: &Context,
) -> Result<AssessedClusters, Failure> {
    let mut options = options.clone();
    if let Some(millis) = ctx.max_age_ms {
        let now = *options.audit_options.now.get_or_insert_with(Timestamp::now);
        options.max_age = Some(MaxAge { millis, now });
    }
    // At a prompt, the next command may want the notes of the same assessment.
    if ctx.kept.is_some() {
        options.audit_options.skips_isolated_notes = false;
    }
    ctx.kept_assessment(paths, &options, input, || {
        assess_until_confirmed(
            &ctx.log_options(input),
            || assess_paths_once(paths, &options, input, ctx),
            |assessed| &assessed.clusters,
        )
    })
}

fn assess_paths_once(
    paths: &[PathBuf],
    options: &DiagnoseOptions,
    input: &InputRequest,
    ctx: &Context,
) -> Result<AssessedClusters, Failure> {
    let evidence = collect_evidence(paths, options, input, ctx)?;
    let unused_configs = of_unused_configs(&evidence, true);
    let Evidence {
        clusters,
        cluster_id_collisions,
        mut read_errors,
        non_kafka_path_errors,
        server_logs,
        ..
    } = evidence;
    if clusters.is_empty() && read_errors.len() == 1 {
        return Err(read_errors.remove(0).into());
    }
    check_for_running_data_disk(&clusters)?;
    ctx.queue_notes(non_kafka_path_errors.iter().map(notes::ignored));
    ctx.queue_remarks(unused_configs);
    for node in clusters.iter().flat_map(|cluster| &cluster.nodes) {
        ctx.opener(input).note_unused_files(&node.log);
    }
    ctx.queue_notes(clusters.iter().flat_map(|it| notes::of_metadata_elsewhere(it, paths)));

    let progress = TerminalProgress::new("checking", &ctx.interrupted);
    let clusters = clusters.into_iter().map(|cluster| assess(cluster, options, &progress));
    let mut clusters: Vec<Assessment> =
        clusters.collect::<Option<_>>().ok_or_else(interrupted_error)?;
    let paths = ctx.file_groups.without_repeats(paths);
    let mut args: Vec<_> = paths.iter().map(|path| path.to_string_lossy()).collect();
    args.sort();
    let args: Vec<&str> = ["recover"].into_iter().chain(args.iter().map(AsRef::as_ref)).collect();
    // Stdin cannot be read again, and a piped copy usually lacks the partitions. A name that is not
    // in UTF-8 would come out as another one. The step then has a placeholder.
    if !args.contains(&"-") && paths.iter().all(|path| path.to_str().is_some()) {
        for assessment in &mut clusters {
            assessment.set_recover_command(&ctx.own_command(&args, input));
        }
    }
    Ok(AssessedClusters { clusters, cluster_id_collisions, read_errors, server_logs, doubt: None })
}

/// Reads all copies from earlier times, and adds their contradictions and resets to the diagnosis
/// of the newest cluster with their id.
fn add_findings_of_older_copies(
    clusters: &mut [Assessment],
    paths: &[PathBuf],
    input: &InputRequest,
    ctx: &Context,
) {
    let catalog = ctx.catalog(paths, input);
    for (id, findings) in catalog.compare_all_copies() {
        // Copies without a cluster.id share a series, even if they have been told apart.
        if id.is_none() && clusters.iter().filter(|it| it.cluster.id().is_none()).count() > 1 {
            continue;
        }

        if let Some(assessment) = find_newest_cluster(clusters, id) {
            assessment.add_findings(&findings);
        }
    }

    for assessment in clusters {
        let contradictions = Vec::from_iter(catalog.find_unseen_reset(&assessment.cluster));
        assessment.add_findings(&Findings { contradictions, ..Findings::default() });
    }
}

/// A node that runs has its metadata somewhere. Judged without that, it would seem to lose all its
/// partitions.
fn check_for_running_data_disk(clusters: &[Cluster]) -> Result<(), Failure> {
    for cluster in clusters.iter().filter(|cluster| !cluster.best_node().has_records()) {
        for node in &cluster.nodes {
            if node.is_running() && node.may_have_metadata_elsewhere() {
                return Err(usage_error(format!(
                    "{} holds only partition data of a running node. Also pass the log \
                     directory that contains __cluster_metadata-0",
                    node.path().display()
                )));
            }
        }
    }
    Ok(())
}

/// Collects the evidence. With `--at` that is one log: the other files say nothing about the past.
pub(super) fn collect_evidence(
    paths: &[PathBuf],
    options: &DiagnoseOptions,
    input: &InputRequest,
    ctx: &Context,
) -> Result<Evidence, Failure> {
    let configs = if input.ignores_given_properties { Vec::new() } else { ctx.given_configs() };
    let mut log_options = ctx.log_options(input);
    if !options.always_reads_every_record && !ctx.flags.deep {
        log_options.internal.partition_depth = ReadDepth::NewestSegment;
    }
    if input.at.is_none() {
        let catalog = ctx.catalog(paths, input);
        if let Some(series) = catalog.main_series()
            && let Err(error) = series.check_newest_snapshot()
        {
            ctx.queue_note(error.to_string());
        }
        return Ok(catalog.collect_newest(&configs, &log_options));
    }

    Ok(Evidence::from_log(open_past_log(paths, input, ctx)?, configs))
}

/// The log that answers for `--at`.
pub(super) fn open_past_log(
    paths: &[PathBuf],
    input: &InputRequest,
    ctx: &Context,
) -> Result<Arc<Log>, Error> {
    let log = match (ctx.opener(input).open_series(paths, BaseSnapshot::Newest)?, paths) {
        (Some(log), _) => log,
        (None, [path]) => ctx.open_log(path, input)?,
        (None, _) => ctx.open_log(&ctx.opener(input).choose_copy(paths)?, input)?,
    };
    if let Some(gap) = Gap::at_moment(&log, input.at) {
        ctx.queue_note(gap.to_string());
    }
    Ok(log)
}

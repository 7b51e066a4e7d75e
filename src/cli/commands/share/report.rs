//! `report`: one HTML page for somebody who will never run the tool.

use super::{admit_output, assess_with_history};
use crate::answers::check::{ClusterSummary, describe_id_collisions, summarize_clusters};
use crate::answers::share;
use crate::base::answer::Answer;
use crate::base::sort::sort_by_key;
use crate::base::text::Escaped;
use crate::cli::args::at_flag::FromToArgs;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandResult, Failure, interrupted_error, print_error};
use crate::cli::output::console::Console;
use crate::cli::output::progress::TerminalProgress;
use crate::evidence::{Cluster, NodeIndex};
use crate::export::{OutputFile, OutputOptions};
use crate::history::{ClusterHistory, HistoryOptions};
use crate::render::report::{ClusterReport, Report};
use clap::Args;
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// Write one HTML page for a colleague, a vendor or an auditor
///
/// The page has the verdict, the steps to take, a timeline, the nodes, and every change of access.
/// Secrets are masked unless you add --reveal.
///
/// --from and --to limit the timeline and the changes. The verdict always describes the end of the
/// log.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens report node1/ node2/ node3/ --out report.html
  kraftlens report /var/lib/kafka --from yesterday --out incident.html")]
pub(crate) struct ReportArgs {
    /// Directories, files or archives, or - for stdin
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// The file to write, or - for stdout
    #[arg(long, value_name = "FILE")]
    out: PathBuf,

    #[command(flatten)]
    bounds: FromToArgs,

    /// Add the SHA-256 of each input. Do not share this with a masked bundle: passwords could be
    /// brute-forced
    #[arg(long)]
    checksums: bool,

    /// Replace FILE if it exists
    #[arg(long)]
    force: bool,
}

pub(crate) fn run(args: &ReportArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let mut assessed = assess_with_history(&args.paths, ctx)?;
    assessed.add_unread_server_logs(&[]);
    let assessed = ctx.leak_if_exiting(assessed);
    assessed.read_errors.iter().for_each(|error| print_error(error, console.err));
    if assessed.clusters.is_empty() {
        return Ok(Answer::error());
    }
    let mut answer = share::of_report(&assessed.clusters, &assessed.read_errors);
    let input = &InputRequest::default();
    let mut clusters = Vec::new();
    for assessment in &assessed.clusters {
        let cluster = &assessment.cluster;
        let log = &assessment.cluster.best_node().log;
        let history_bounds = args.bounds.resolve(log.dir().unwrap_or(log.path()), input, ctx)?;
        let server_properties = cluster.static_configs(&ctx.server_properties);
        let options = HistoryOptions {
            server_properties: server_properties.clone(),
            bounds: history_bounds,
            reveals_secrets: ctx.flags.reveal,
            includes_former_logs: true,
            ..HistoryOptions::default()
        };
        let histories_by_lineage = replay_histories(cluster, &options, ctx)?;
        let histories = histories_by_lineage.iter().map(|(_, history)| history);
        share::check_period(&mut answer, histories, history_bounds);
        let mut older_copies = Vec::new();
        if args.checksums && cluster.superseded_copy_count > 0 {
            older_copies = ctx.catalog(&args.paths, input).hash_superseded_copies(cluster);
        }
        clusters.push(ClusterReport {
            older_copies,
            summary: ClusterSummary::new(assessment),
            assessment,
            server_properties,
            reveals_secrets: ctx.flags.reveal,
            history_bounds,
            histories_by_lineage,
        });
    }
    ctx.note_caveats(answer.caveats());
    ctx.opener(input).note_left_out_copies(&args.paths);
    let report = Report {
        headline: summarize_clusters(&assessed.clusters),
        clusters,
        id_collision_notes: describe_id_collisions(
            &assessed.clusters,
            &assessed.cluster_id_collisions,
        ),
        input_paths: &args.paths,
        read_errors: assessed.read_errors.iter().map(ToString::to_string).collect(),
        shows_checksums: args.checksums,
    };
    if args.out == Path::new("-") {
        console.out.write_all(report.to_html().as_bytes())?;
        return Ok(answer);
    }
    admit_output(&args.out, &args.paths, &assessed, ctx)?;
    let mut file = OutputFile::create(
        &args.out,
        OutputOptions { overwrite: args.force, has_secrets: ctx.flags.reveal },
    )?;
    file.write_all(report.to_html().as_bytes()).map_err(|error| file.error_with_path(error))?;
    file.commit()?;
    let verdict = report.headline.text();
    writeln!(console.out, "{}", Escaped(&format!("Wrote {}. {verdict}", args.out.display())))?;
    Ok(answer)
}

/// One history for each group of copies that agree. In each group, the copy that it is read from
/// comes first.
fn replay_histories(
    cluster: &Cluster,
    options: &HistoryOptions,
    ctx: &Context,
) -> Result<Vec<(Vec<NodeIndex>, ClusterHistory)>, Failure> {
    let mut groups: Vec<Vec<NodeIndex>> =
        cluster.lineages.iter().map(|history| history.nodes.clone()).collect();
    groups.iter_mut().for_each(|nodes| sort_by_key(nodes, |node| *node != cluster.best_node_index));
    sort_by_key(&mut groups, |nodes| !nodes.contains(&cluster.best_node_index));
    let progress = TerminalProgress::new("reading the history", &ctx.interrupted);
    let replay = |nodes: Vec<NodeIndex>| {
        let history =
            ClusterHistory::replay_from_earliest(&cluster.nodes[nodes[0]].log, options, &progress);
        Ok((nodes, history.ok_or_else(interrupted_error)?))
    };
    groups.into_iter().map(replay).collect()
}

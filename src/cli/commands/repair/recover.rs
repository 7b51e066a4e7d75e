//! `recover`: plans new metadata for a cluster that does not come back.

use crate::answers::doubts::notes;
use crate::answers::input::of_unused_configs;
use crate::answers::share::RecoveryFindings;
use crate::base::ids::Uuid;
use crate::base::text::{ByteSize, shell_quote_path};
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::output::console::Console;
use crate::cli::output::guard::{admit, output_guard};
use crate::cli::output::progress::start_spinner;
use crate::diagnosis::describe_running_nodes;
use crate::evidence::{Evidence, collect};
use crate::export::{OutputFile, OutputOptions};
use crate::recover::{
    DEFAULT_READ_LIMIT_BYTES, Messages, Note, RecoverOptions, Recovery, RepairedCluster,
    SimplerRepair, SourceCopy, UnreadReplica, recover,
};
use crate::render::formats::json;
use crate::render::formats::rows::DocumentFormat;
use crate::render::pages::recovery::recovery_page;
use clap::Args;
use serde::Serialize;
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// Plan how to bring a dead cluster back (experimental)
///
/// Stop all nodes first. The plan rebuilds the metadata to match the partition directories, and
/// lists what is lost or guessed. It checks up to 8 GiB of their segments, or all with --deep.
/// Nothing changes until you run `kraftlens apply`. Exits with 1 if anything may be lost.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens recover bundles/ --out repair.plan
  kraftlens recover /mnt/node-* --lost-node 3 --undelete orders")]
pub(crate) struct RecoverArgs {
    /// The log directories or unmasked bundles of all nodes
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// Save the plan for `apply`; it contains secrets
    #[arg(long, value_name = "PLAN")]
    out: Option<PathBuf>,

    /// Replace PLAN if it exists
    #[arg(long, requires = "out")]
    force: bool,

    /// A node that is gone for good, along with its data
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    lost_node: Vec<i32>,

    /// Bring back a deleted topic, by name or ID
    #[arg(long, value_name = "TOPIC")]
    undelete: Vec<String>,

    /// If two topics have the same name, keep the one with this ID
    #[arg(long, value_name = "TOPIC_ID", allow_hyphen_values = true)]
    keep_topic: Vec<Uuid>,

    /// Remove this dynamic config wherever it is set
    #[arg(long, value_name = "KEY")]
    drop_config: Vec<String>,

    /// Kafka release (required if metadata.version is lost)
    #[arg(long, value_name = "VERSION")]
    release: Option<String>,

    /// Do not disable retention, even if the metadata is outdated
    #[arg(long)]
    keep_retention: bool,

    /// An older copy of the metadata to consider
    #[arg(long, value_name = "PATH")]
    backup: Vec<PathBuf>,

    /// Start from this copy instead of the best one
    #[arg(long, value_name = "PATH")]
    source: Option<PathBuf>,

    /// A copy of a partition directory that the plan asks for
    #[arg(long, value_name = "DIR")]
    replica: Vec<PathBuf>,

    /// List every object
    #[arg(short, long)]
    verbose: bool,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = DocumentFormat::Text)]
    format: DocumentFormat,
}

/// The document of `-o json`.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct Document<'a> {
    /// The first 32 hex digits of the SHA-256 of the plan's file. `apply` shows them too.
    plan_id: String,
    /// A simpler way that loses nothing more; null if there is none.
    alternative: Option<SimplerRepair>,
    /// The copy that the plan starts from; null if no metadata is left.
    source: &'a Option<SourceCopy>,
    /// The cluster afterwards.
    cluster: &'a RepairedCluster,
    /// New voters, then what is lost, may come back, is guessed, is changed and remains.
    notes: &'a [Note],
    /// What was not read, for people. It does not change the exit status.
    #[serde(rename = "notSeen")]
    not_checked: Vec<String>,
    /// The replicas behind that. Unless it is empty, messages may be lost that no note lists.
    unread_replicas: &'a [UnreadReplica],
}

pub(crate) fn run(args: &RecoverArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    if ctx.flags.include_damaged
        || ctx.flags.as_kafka
        || ctx.flags.assume_compatible
        || ctx.flags.schema.is_some()
    {
        return Err(usage_error(
            "recover only writes intact records that it understands: remove the options that \
             change how files are read",
        ));
    }
    if args.out.as_deref() == Some(Path::new("-")) {
        return Err(usage_error(
            "a plan contains secrets and cannot be printed: pass a file to --out",
        ));
    }

    ctx.refuse_described_configs()?;
    let progress = start_spinner("planning");
    let input = &InputRequest::default();
    // A leader must not be chosen by the end of a log that Kafka would truncate at a hole.
    let mut options = ctx.log_options(input);
    options.internal.unflushed_bytes_limit = Some(u64::MAX);
    let mut evidence = collect(&args.paths, &ctx.server_properties, &options);
    let mut backups = collect(&args.backup, &[], &ctx.log_options(input));
    let mut unread = evidence.take_archives_in_log_dirs();
    unread.extend(backups.take_archives_in_log_dirs());
    ctx.queue_notes(unread.iter().map(notes::not_read));

    let evidence = ctx.leak_if_exiting(evidence);
    backups.read_errors.append(&mut backups.non_kafka_path_errors);
    ctx.queue_notes(evidence.non_kafka_path_errors.iter().map(notes::ignored));
    ctx.queue_remarks(of_unused_configs(&evidence, true));
    ctx.queue_notes(evidence.clusters.iter().flat_map(notes::of_configs_unfit_for_recovery));
    warn_of_running_nodes(&evidence, ctx);

    let inputs = [&*evidence, &backups];
    let file = args.out.as_ref().map(|out| args.create(out, inputs, ctx)).transpose()?;
    let recovery = recover(&evidence, &backups, &args.options())?;
    let alternative = recovery.simpler_repair();

    // The messages come first, so that no plan is ever without them.
    if let Some(out) = &args.out
        && !recovery.messages.is_empty()
    {
        let mut file = args.create(&Messages::path_beside(out), inputs, ctx)?;
        recovery.messages.write(&mut file).map_err(|error| file.error_with_path(error))?;
        file.commit()?;
    }
    if let Some(mut file) = file {
        file.write_all(&recovery.plan.to_bytes()).map_err(|error| file.error_with_path(error))?;
        file.commit()?;
    }
    drop(progress);

    args.show(&recovery, alternative, ctx, console)
}

impl RecoverArgs {
    fn options(&self) -> RecoverOptions {
        RecoverOptions {
            topics_to_undelete: self.undelete.clone(),
            keep_topic_ids: self.keep_topic.clone(),
            drop_configs: self.drop_config.clone(),
            fallback_release: self.release.clone(),
            lost_nodes: self.lost_node.clone(),
            keep_retention: self.keep_retention,
            source_copy: self.source.clone(),
            replica_dirs: self.replica.clone(),
            read_limit_bytes: None,
        }
    }

    fn create(
        &self,
        out: &Path,
        inputs: [&Evidence; 2],
        ctx: &Context,
    ) -> Result<OutputFile, Failure> {
        let given = self.paths.iter().chain(&self.backup).chain(&self.replica);
        let mut guard = output_guard(given.chain(&ctx.flags.properties_paths), &ctx.flags);
        for evidence in inputs {
            guard.protect_found(&evidence.clusters, &evidence.read_errors);
        }
        admit(&guard, out)?;
        Ok(OutputFile::create(out, OutputOptions { overwrite: self.force, has_secrets: true })?)
    }

    fn show(
        &self,
        recovery: &Recovery,
        alternative: Option<SimplerRepair>,
        ctx: &Context,
        console: &mut Console<'_>,
    ) -> CommandResult {
        // Without it, `audit` may not find the damage that its steps are for.
        let needs_deep = alternative == Some(SimplerRepair::ByHand) && recovery.read_bytes > 0;
        let flags: &[&str] = if needs_deep { &["--deep"] } else { &[] };
        let is_bundled = recovery.unread_replicas.iter().any(|replica| replica.is_bundled);
        let findings = RecoveryFindings {
            topic_count: recovery.repaired_cluster.topics,
            partition_count: recovery.repaired_cluster.partitions,
            notes: &recovery.notes,
            may_have_losses: recovery.may_have_losses(),
            not_checked: recovery.not_checked(),
            read_limit: (!is_bundled).then_some(ByteSize(DEFAULT_READ_LIMIT_BYTES)),
            simpler_repair: alternative,
        };
        let answer = findings.answer(&ctx.suggested_command(&["audit"], &self.paths, flags));

        match self.format {
            DocumentFormat::Text => {
                let saved = self.out.as_deref().map(shell_quote_path);
                let page = recovery_page(recovery, &answer, saved.as_deref(), self.verbose);
                console.show(&page)?;
            }
            DocumentFormat::Json => {
                let document = Document {
                    plan_id: recovery.plan.id(),
                    alternative,
                    source: &recovery.source,
                    cluster: &recovery.repaired_cluster,
                    notes: &recovery.notes,
                    not_checked: recovery.not_checked(),
                    unread_replicas: &recovery.unread_replicas,
                };
                json::print(&document, console.out)?;
            }
        }
        Ok(answer)
    }
}

/// This comes before the plan or the refusal, which are both about stopped nodes.
fn warn_of_running_nodes(evidence: &Evidence, ctx: &Context) {
    for running in evidence.clusters.iter().filter_map(describe_running_nodes) {
        ctx.warnings.push_unique(notes::of_running_nodes(&running));
    }
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    crate::cli::json_schemas::check_schema::<Document<'static>>("recover");
}

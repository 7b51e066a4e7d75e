//! `bundle`: the evidence of some nodes in one small file.

use crate::answers::doubts::notes;
use crate::answers::share;
use crate::base::ids::Timestamp;
use crate::base::text::{ByteSize, Escaped, Thousands, counted, join_with_noun};
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::output::console::Console;
use crate::cli::output::guard::{admit, output_guard};
use crate::cli::output::progress::TerminalProgress;
use crate::export::bundle::{
    BundleContents, BundleError, BundleOptions, BundleSummary, write_bundle,
};
use crate::export::{OutputFile, OutputOptions};
use crate::log::file_name;
use crate::source::{STDIN, Storage};
use clap::Args;
use itertools::Itertools as _;
use std::path::{Path, PathBuf};

/// Pack the metadata of one or more nodes into a small file
///
/// A bundle is a tar.gz with the metadata, server.properties, and a summary of each partition
/// directory. It contains no messages. The nodes may be running, and every command can read the
/// bundle in place of their directories.
///
/// Secrets are masked, but the names of topics, users and hosts are not. Add --reveal if you need
/// the bundle as a backup or for a recovery.
///
/// Damaged metadata is packed as it is, with a warning. For a backup, add --strict to exit with 2.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens bundle /var/lib/kafka --out node1.tar.gz
  kraftlens audit node1.tar.gz node2.tar.gz node3.tar.gz
  kraftlens bundle /disk1 /disk2 --server-properties k.conf --out node4.tar.gz
  kraftlens bundle /var/lib/kafka --reveal --out backup.tar.gz
  ssh node1 sudo kraftlens bundle /var/lib/kafka --out - > node1.tar.gz")]
pub(crate) struct BundleArgs {
    /// The log directories of one or more nodes, or a directory that contains them
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// The .tar.gz file to write, or - for standard output
    #[arg(long, value_name = "FILE")]
    out: PathBuf,

    /// Replace the file if it exists
    #[arg(long)]
    force: bool,
}

pub(crate) fn run(args: &BundleArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let is_stream = args.out == Path::new(STDIN);
    if is_stream && (console.is_terminal || ctx.flags.quiet) {
        return Err(usage_error(
            "--out - writes an archive: redirect it to a file or a pipe, without -t and --quiet",
        ));
    }
    let extension = args.out.extension().unwrap_or_default();
    if ["zip", "zst", "xz", "bz2", "7z"].iter().any(|other| extension == *other) {
        return Err(usage_error("a bundle is a gzipped tar archive: end its name with .tar.gz"));
    }

    let log_options =
        ctx.log_options(&InputRequest { needs_no_state: true, ..InputRequest::default() });
    let contents = BundleContents::find(&args.paths, &ctx.given_configs(), &log_options)?;
    ctx.note_configs(&contents.config_notes);
    ctx.queue_notes(contents.ignored_input_errors.iter().map(notes::ignored));

    let mut file = None;
    if !is_stream {
        let mut guard =
            output_guard(args.paths.iter().chain(&ctx.flags.properties_paths), &ctx.flags);
        for input in contents.inputs() {
            guard.protect(input);
        }
        guard.protect_found([], &contents.ignored_input_errors);
        admit(&guard, &args.out)?;

        let output = OutputOptions { overwrite: args.force, has_secrets: ctx.flags.reveal };
        file = Some(OutputFile::create(&args.out, output)?);
    }

    let options = BundleOptions {
        reveal: ctx.flags.reveal,
        top_dir_name: top_dir_name(args, &contents),
        created_at: Timestamp::now(),
        log_options,
    };
    let progress = TerminalProgress::new("packing", &ctx.interrupted);
    let written = match &mut file {
        Some(file) => write_bundle(&contents, &options, file, &progress),
        None => write_bundle(&contents, &options, console.out, &progress),
    };
    let packed = written.map_err(|error| match (error, &file) {
        (BundleError::Read(error), _) => Failure::Error(error),
        (BundleError::Write(error), Some(file)) => Failure::Error(file.error_with_path(error)),
        (BundleError::Write(error), None) => Failure::Write(error),
    })?;
    file.map(OutputFile::commit).transpose()?;
    drop(progress);

    ctx.queue_notes(notes::not_packed(&packed.warnings));
    let out =
        if is_stream { &mut *console.err as &mut dyn std::io::Write } else { &mut *console.out };
    for line in summary_lines(args, &contents, &packed, ctx.flags.reveal) {
        writeln!(out, "{}", Escaped(&line))?;
    }

    Ok(share::of_bundle(&contents.defects, packed.lacks_metadata, ctx.flags.strict))
}

/// The name of the file without its extensions, so that bundles can be unpacked side by side.
fn top_dir_name(args: &BundleArgs, contents: &BundleContents) -> String {
    let name = file_name(&args.out);
    match (
        name.trim_end_matches(".gz").trim_end_matches(".tar").trim_end_matches(".tgz"),
        &contents.node_ids[..],
    ) {
        (name, _)
            if name.starts_with(char::is_alphanumeric)
                && !crate::log::is_discovery_marker(name) =>
        {
            name.to_owned()
        }
        (_, [Some(id)]) => format!("node{id}"),
        _ => "bundle".to_owned(),
    }
}

fn summary_lines(
    args: &BundleArgs,
    contents: &BundleContents,
    packed: &BundleSummary,
    reveal: bool,
) -> Vec<String> {
    let nodes = match contents.node_ids.iter().copied().collect::<Option<Vec<_>>>() {
        Some(ids) if !ids.is_empty() && ids.iter().sorted().dedup().count() == ids.len() => {
            join_with_noun("node", &ids)
        }
        _ => counted(
            contents.node_ids.len().max(1),
            "copy of the metadata",
            "copies of the metadata",
        ),
    };
    let partitions = counted(
        Thousands(packed.partition_count as u64),
        "partition directory",
        "partition directories",
    );
    let size = if args.out == Path::new(STDIN) { None } else { Storage::Disk.size(&args.out) };
    let target = size.map_or_else(String::new, |size| {
        format!(" into {} ({})", args.out.display(), ByteSize(size))
    });
    let secrets = if reveal {
        "It contains all passwords and SCRAM keys. Protect it as you would the node."
    } else {
        "Secrets are masked; the names of topics, users and hosts are not. For a backup, add \
         --reveal."
    };

    let mut lines = Vec::new();
    if packed.lacks_metadata {
        let warning = "This bundle is incomplete, because a metadata file could not be read. Do \
                       not rely on it as a backup.";
        lines.push(warning.to_owned());
    }
    lines.push(format!("Packed {nodes} with {partitions}{target}."));
    if contents.defects.has_damage_errors() {
        let warning = "The metadata is damaged, and was packed as it is. For details, run \
                       `kraftlens audit` on the bundle.";
        lines.push(warning.to_owned());
    }
    lines.push(secrets.to_owned());
    if packed.unchecked_bytes > 0 {
        lines.push(format!(
            "Kafka did not shut down cleanly, and {} of its data was not checked. If the machine \
             crashed or lost power, run this again with --deep.",
            ByteSize(packed.unchecked_bytes)
        ));
    }
    if contents.nodes_with_config_count < contents.node_ids.len() {
        let which = if contents.has_any_server_properties() { " for some nodes" } else { "" };
        lines.push(format!(
            "It has no server.properties{which}. For more checks, add --server-properties FILE."
        ));
    }
    lines
}

//! `preflight`: would an upgrade or the retirement of a controller work, and what blocks it.

use super::check::premises::CheckedCluster;
use crate::answers::maintenance::request::RequestReview;
use crate::cli::args::at_flag::AtArg;
use crate::cli::args::max_age::MaxAgeArg;
use crate::cli::args::server_properties::{Voters, parse_voters};
use crate::cli::context::Context;
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::output::console::Console;
use crate::image::Image;
use crate::kafka::levels;
use crate::kafka::releases::Release;
use crate::plan::Premises;
use crate::plan::upgrade::Preflight;
use crate::predict::upgrade::{
    ClusterOverrides, KafkaVariant, Request, RetirementKind, UpgradeType, VoterSource,
};
use crate::render::formats::caveats::{Caveats, Envelope};
use crate::render::formats::json;
use crate::render::formats::rows::{RowFormat, RowWriter};
use crate::render::pages::maintenance::preflight::preflight_page;
use clap::{Args, ValueEnum};
use serde::Serialize;
use std::path::PathBuf;

/// Check whether an upgrade or a decommissioning would work
///
/// Predicts whether Kafka would accept the request, and lists the nodes that block it. Every
/// registered broker and controller counts, even if it is not running. Patched Kafka ignores
/// decommissioned controllers. Without --kafka, both stock and patched Kafka must accept.
///
/// Exits with 1 if the answer is no, or if the cluster is unsafe to start, and with 2 if the files
/// cannot tell.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens preflight /var/lib/kafka 4.0 --server-properties broker-1.properties
  kraftlens preflight /var/lib/kafka 4.2 --decommission 3000
  kraftlens preflight /var/lib/kafka 3.9 --downgrade")]
pub(crate) struct PreflightArgs {
    /// Directory, file or archive to read, or - for stdin
    path: PathBuf,

    /// Target release, metadata.version or feature levels
    #[arg(
        required_unless_present_any = ["decommission", "unregister"],
        value_name = "RELEASE|FEATURE=LEVEL"
    )]
    targets: Vec<String>,

    /// First decommission this controller, on patched Kafka (repeatable)
    #[arg(long, value_name = "ID")]
    decommission: Vec<i32>,

    /// First unregister this controller, on Kafka 4.4 or later (repeatable)
    #[arg(long, value_name = "ID")]
    unregister: Vec<i32>,

    /// Check a downgrade
    #[arg(long, requires = "targets")]
    downgrade: bool,

    /// Check a downgrade that may lose metadata
    #[arg(long = "unsafe", requires = "downgrade")]
    unsafe_downgrade: bool,

    /// Answer only for stock or only for patched Kafka
    #[arg(long, value_enum, value_name = "VARIANT")]
    kafka: Option<KafkaVariantArg>,

    /// Show each feature, the deciding controller, and all blocking nodes
    #[arg(short, long)]
    verbose: bool,

    /// Kafka release of the active controller, such as 4.4
    #[arg(long, value_name = "RELEASE", value_parser = parse_release)]
    release: Option<Release>,

    /// The IDs in the controller.quorum.voters that the active controller runs with, not those of
    /// an edited file; `none` when it is not set
    #[arg(long, value_name = "ID,...", value_parser = parse_voters)]
    voters: Option<Voters>,

    #[command(flatten)]
    pub(crate) at: AtArg,

    #[command(flatten)]
    pub(crate) max_age: MaxAgeArg,

    /// Output format; jsonl and csv have a row for each node that blocks
    #[arg(short = 'o', long, value_enum, default_value_t = RowFormat::Text)]
    format: RowFormat,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Document<'a> {
    #[serde(flatten)]
    envelope: Envelope<'a>,
    #[serde(flatten)]
    preflight: &'a Preflight,
    #[serde(flatten)]
    premises: &'a Premises,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum KafkaVariantArg {
    /// Kafka as it is released
    Stock,
    /// Kafka that ignores decommissioned controllers
    Patched,
}

const CSV_HEADER: &str = "variant,role,id,cause,feature,range,release,status,endpoints";

/// Reads a release whose ranges are known.
pub(crate) fn parse_release(text: &str) -> std::result::Result<Release, String> {
    let release: Release = text.parse().map_err(|e| format!("{e}"))?;
    let newest = levels::NEXT_RELEASE;
    levels::latest_production_level(release)
        .map(|_| release)
        .ok_or(format!("expected a release from 3.0 to {newest}"))
}

pub(crate) fn run(args: &PreflightArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let kind = if !args.downgrade {
        UpgradeType::Upgrade
    } else if args.unsafe_downgrade {
        UpgradeType::UnsafeDowngrade
    } else {
        UpgradeType::SafeDowngrade
    };

    let mut request = Request::parse(&args.targets, kind).map_err(usage_error)?;
    request.reveals_secrets = ctx.flags.reveal;
    request
        .retirements
        .extend(args.decommission.iter().map(|id| (RetirementKind::Decommission, *id)));
    request.retirements.extend(args.unregister.iter().map(|id| (RetirementKind::Unregister, *id)));

    let checked = CheckedCluster::load(&args.path, |it| !it.situation.has_cluster_state(), ctx)?;
    let checked = ctx.leak_if_exiting(checked);
    let premises = &checked.premises;
    let state = checked.assessment.cluster.best_node().state();
    check_is_apache_kafka(state.image())?;
    let files = &premises.server_properties;
    let static_voters = match &args.voters {
        Some(Voters(ids)) => Some((ids.clone(), VoterSource::CommandLine)),
        None => ClusterOverrides::from_files(state.image(), files)?.static_voters,
    };
    let overrides = ClusterOverrides {
        active_controller_release: args.release,
        static_voters,
        is_past_state: ctx.at.is_some(),
        ..ClusterOverrides::default()
    };
    let variant = args.kafka.map(|variant| match variant {
        KafkaVariantArg::Stock => KafkaVariant::Stock,
        KafkaVariantArg::Patched => KafkaVariant::Patched,
    });
    let mut review = RequestReview::new(&request, overrides, variant, checked.basis());
    review.step = review.step.with_strictness(ctx.flags.strict);
    let preflight = &review.preflight;
    let answer = &review.step.answer;

    if args.format != RowFormat::Text {
        checked.warn_of_existing_error(ctx);
    }
    match args.format {
        RowFormat::Json => {
            let caveats = Caveats { others: answer.caveats(), ..checked.caveats.as_caveats() };
            let envelope = Envelope::new(state, caveats);
            json::print(&Document { envelope, preflight, premises }, console.out)?;
        }
        RowFormat::Text => ctx.show_answer(&preflight_page(&review, args.verbose), console)?,
        RowFormat::Jsonl | RowFormat::Csv => {
            checked.note_why_not_clear(answer, ctx);
            let mut writer = RowWriter::begin(args.format, (&(), ""), CSV_HEADER, console.out)?;
            let mut blockers =
                preflight.variant_verdicts.iter().flat_map(|answer| &answer.blockers);
            blockers.try_for_each(|row| writer.write(row, console.out))?;
        }
    }
    Ok(review.step.answer)
}

fn check_is_apache_kafka(image: &Image) -> std::result::Result<(), Failure> {
    let Some((distribution, ..)) = image.features().distribution() else { return Ok(()) };
    Err(Failure::Other {
        message: format!(
            "no prediction is possible: this cluster runs {distribution}, whose releases and \
             feature levels are not those of Apache Kafka"
        ),
        hint: Some(format!("follow the upgrade guide of {distribution}")),
    })
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    crate::cli::json_schemas::check_schema::<Document<'_>>("preflight");
}

//! `whatif`: what a cluster would be without some of its parts.

use super::check::premises::CheckedCluster;
use crate::answers::maintenance::outage::OutageReview;
use crate::answers::maintenance::outage_wording::describe_shutdown;
use crate::base::text::{Escaped, HumanTime};
use crate::cli::args::at_flag::AtArg;
use crate::cli::args::max_age::MaxAgeArg;
use crate::cli::context::Context;
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::output::console::Console;
use crate::history::PointInTime;
use crate::model::Id;
use crate::model::effective_configs::ConfigSource;
use crate::plan::Premises;
use crate::predict::outage::{Component, Impact, Outage};
use crate::render::formats::caveats::{Caveats, Envelope};
use crate::render::formats::json;
use crate::render::formats::rows::{RowFormat, RowWriter};
use crate::render::pages::maintenance::whatif::whatif_page;
use clap::Args;
use itertools::Itertools as _;
use serde::{Serialize, Serializer};
use std::path::PathBuf;

/// Show which brokers can be shut down, and the impact
///
/// A PART is a node ID, broker:ID, controller:ID, rack:NAME, directory:ID, or the path of a log
/// directory (ID:PATH if several nodes use that path). A combined node stops with both of its
/// roles. The metadata has racks only for brokers, so list a rack's controllers too, or pass files
/// that show their broker.rack.
///
/// Exits with 1 if partitions would go offline, fall under min ISR or lose messages written with
/// acks=all, if the quorum would lose its majority, or if a node could be cut off from it; without
/// a PART, if that is so for any one broker. Exits with 2 if that depends on a file that was not
/// passed, such as a broker's server.properties. If the cluster was shut down, its state before the
/// shutdown is used. For a table, use `kraftlens list PATH brokers --columns id,canStop`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens whatif /var/lib/kafka
  kraftlens whatif /var/lib/kafka 3
  kraftlens whatif /var/lib/kafka rack:zone-a,controller:3001
  kraftlens whatif /var/lib/kafka controller:3001 --server-properties configs")]
pub(crate) struct WhatifArgs {
    /// Directory, file or archive to read, or - for stdin
    #[arg(default_value = ".", hide_default_value = true)]
    path: PathBuf,

    /// The parts to shut down [default: each broker and each rack in turn]
    #[arg(value_name = "PART,...", value_parser = parse_components)]
    parts: Option<Components>,

    #[command(flatten)]
    pub(crate) at: AtArg,

    #[command(flatten)]
    pub(crate) max_age: MaxAgeArg,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = RowFormat::Text)]
    format: RowFormat,
}

/// Parts with commas between them.
#[derive(Clone, Debug)]
struct Components(Vec<Component>);

fn parse_components(text: &str) -> Result<Components, String> {
    let parts: Vec<Component> = text.split(',').map(str::parse).collect::<Result<_, _>>()?;
    Ok(Components(parts.into_iter().unique().collect()))
}

/// The document of `-o json`.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Document<'a> {
    /// After a shutdown of the cluster, the brokers and partitions are as they were before.
    #[serde(flatten)]
    envelope: Envelope<'a>,
    /// When the last broker was shut down; null when the log does not end with that.
    shutdown: Option<PointInTime>,
    /// One for each broker and then for each rack, or one for the parts that were named.
    answers: Vec<OutageEntry<'a>>,
    #[serde(flatten)]
    premises: &'a Premises,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct OutageEntry<'a> {
    #[serde(flatten)]
    outage: &'a Outage<'a>,
    /// The affected partitions, worst first. If the outage is not known to be harmful, those that may be.
    #[serde(serialize_with = "serialize_rows")]
    #[cfg_attr(test, schemars(with = "Vec<PartitionRow<'static>>"))]
    partitions: &'a Outage<'a>,
}

/// An affected partition, after the failure.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct PartitionRow<'a> {
    /// What fails.
    without: &'a [String],
    /// `partition:orders-3`.
    object: String,
    topic: &'a str,
    partition: i32,
    impact: Impact,
    /// Null if it is offline already.
    leader_before: Option<i32>,
    /// Null when nobody may lead.
    leader: Option<i32>,
    isr: Vec<i32>,
    min_isr: i32,
    min_isr_from: ConfigSource,
    may_lead: Vec<i32>,
    /// Replicas that could lead, but lack records.
    with_loss: Vec<i32>,
    /// Complete replicas that are gone.
    complete: Vec<i32>,
}

const CSV_HEADER: &str = "without,object,topic,partition,impact,leaderBefore,leader,isr,minIsr";

/// Builds each row when it is written, since a rack may have a million partitions.
fn rows<'a>(outage: &'a Outage<'a>) -> impl Iterator<Item = PartitionRow<'a>> {
    outage.partitions_to_list().iter().map(|affected| {
        let topic = affected.topic;
        let partition = affected.partition;
        let election = outage.predict_election(topic, partition);
        PartitionRow {
            without: &outage.failed.requested_names,
            object: Id::Partition(topic.id(), partition.id()).selector_text(Some(topic.name())),
            topic: topic.name(),
            partition: partition.id(),
            impact: affected.impact,
            leader_before: (!partition.is_offline()).then(|| partition.leader().0),
            leader: affected.leader_after,
            isr: election.isr,
            min_isr: affected.min_isr.0,
            min_isr_from: affected.min_isr.1,
            may_lead: election.candidates.electable,
            with_loss: election.candidates.out_of_sync_active,
            complete: election.candidates.electable_once_active,
        }
    })
}

fn serialize_rows<S: Serializer>(outage: &&Outage<'_>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(rows(outage))
}

pub(crate) fn run(args: &WhatifArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let checked = CheckedCluster::load(&args.path, Premises::prevents_simulation, ctx)?;
    if let Some(reason) = &checked.premises.unknown_because {
        let message = format!("no prediction is possible. {}", Escaped(reason));
        let hint = "pass another node, or a copy from before the shutdown".to_owned();
        return Err(Failure::Other { message, hint: Some(hint) });
    }

    let checked = ctx.leak_if_exiting(checked);
    let CheckedCluster { assessment, premises, .. } = &*checked;
    let state = &assessment.diagnosis.audited_state;
    let image = state.image();
    let review = match &args.parts {
        Some(Components(parts)) => {
            OutageReview::of_parts(parts, checked.basis()).map_err(usage_error)?
        }
        None => OutageReview::of_each_broker(checked.basis()),
    };
    let outages = &review.outages;
    let step = review.answer().with_strictness(ctx.flags.strict);
    let answer = &step.answer;

    if args.format != RowFormat::Text {
        checked.warn_of_existing_error(ctx);
    }
    match args.format {
        RowFormat::Text => {
            let paths = std::slice::from_ref(&args.path);
            let time = image.provenance().time;
            let mut basis = describe_shutdown(premises);
            if basis.is_none() && time.0 > 0 {
                basis = Some(format!("This is based on the state at {}.", HumanTime(time)));
                ctx.omit_requested_time();
            }
            let command = |part: &str| ctx.suggested_command(&["whatif"], paths, &[part]);
            ctx.show_answer(&whatif_page(&review, &step, basis, command), console)?;
        }
        RowFormat::Json => {
            let caveats = Caveats { others: answer.caveats(), ..checked.caveats.as_caveats() };
            let envelope = Envelope::new(state, caveats);
            let shutdown = assessment.diagnosis.shutdown;
            let answers =
                outages.iter().map(|outage| OutageEntry { outage, partitions: outage }).collect();
            json::print(&Document { envelope, shutdown, answers, premises }, console.out)?;
        }
        RowFormat::Jsonl | RowFormat::Csv => {
            checked.note_why_not_clear(answer, ctx);
            let mut writer = RowWriter::begin(args.format, (&(), ""), CSV_HEADER, console.out)?;
            outages.iter().flat_map(rows).try_for_each(|row| writer.write(&row, console.out))?;
        }
    }

    Ok(step.answer)
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    crate::cli::json_schemas::check_schema::<Document<'static>>("whatif");
}

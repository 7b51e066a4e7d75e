//! `whatif`: what a cluster would be without some of its parts.

mod json;
mod page;

use crate::cli::args::global::GlobalArgs;
use crate::cli::args::node_config::read_server_properties;
use crate::cli::args::when::AtArg;
use crate::cli::outcome::{CommandResult, Outcome, usage};
use crate::cli::output::console::Console;
use crate::diagnosis::audit;
use crate::model::analysis::EffectiveConfigs;
use crate::predict::outage::{Component, FailedNodes, InvalidComponent, Outage};
use crate::render::formats;
use crate::render::formats::csv::CsvWriter;
use clap::{Args, ValueEnum};
use json::WhatifAnswer;
use std::path::PathBuf;

/// Show which brokers can be switched off, and the impact
///
/// A PART is a node id, broker:ID, controller:ID, rack:NAME or directory:ID. The metadata has racks only for brokers,
/// so list a rack's controllers too. For the loss of a metadata.log.dir, give the whole node.
///
/// If the cluster was shut down, its state before the shutdown is used. Exits with 1 if partitions would lose records
/// or their last leader, too few replicas would be in sync, or the quorum would lose its majority.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens whatif /var/lib/kafka
  kraftlens whatif /var/lib/kafka 3
  kraftlens whatif /var/lib/kafka rack:eu-1,controller:3001")]
pub(crate) struct WhatifArgs {
    /// Directory, file or archive to read, or - for stdin
    #[arg(default_value = ".", hide_default_value = true)]
    path: PathBuf,

    /// What is switched off or lost [default: each broker in turn]
    #[arg(value_name = "PART,...", value_parser = parts)]
    parts: Option<Components>,

    /// A broker's server.properties, for settings that are not in the log
    #[arg(long, value_name = "FILE")]
    server_properties: Option<PathBuf>,

    #[command(flatten)]
    pub(crate) at: AtArg,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = WhatifFormat::Text)]
    format: WhatifFormat,
}

/// Parts with commas between them.
#[derive(Clone, Debug)]
struct Components(Vec<Component>);

fn parts(text: &str) -> Result<Components, InvalidComponent> {
    let mut unique: Vec<Component> = Vec::new();
    for part in Component::parse_list(text)? {
        if !unique.contains(&part) {
            unique.push(part);
        }
    }
    Ok(Components(unique))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum WhatifFormat {
    Text,
    Json,
    /// One JSON object per partition that is harmed
    Jsonl,
    /// The same rows, for spreadsheets
    Csv,
}

pub(crate) fn run(args: &WhatifArgs, common: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
    let properties = args.server_properties.as_deref().map(read_server_properties).transpose()?;
    let audit = audit::read(&common.open(&args.path)?);
    common.warnings.add(&audit.state);
    let image = audit.effective_state().image();
    let configs = EffectiveConfigs::new(image, properties.as_ref());
    let outages = match &args.parts {
        Some(Components(parts)) => {
            let gone = FailedNodes::resolve(image, parts).map_err(|error| usage(error.to_string()))?;
            vec![(parts.clone(), Outage::simulate(configs, gone))]
        }
        None => {
            Outage::simulate_each_broker(configs).into_iter().map(|(id, it)| (vec![Component::Node(id)], it)).collect()
        }
    };
    let report = WhatifAnswer { path: &args.path, audit: &audit, is_each_broker: args.parts.is_none(), outages };
    match args.format {
        WhatifFormat::Json => formats::json::print(&report.document(), console.out)?,
        WhatifFormat::Jsonl => report.rows().try_for_each(|row| formats::json::write_line(&row, console.out))?,
        WhatifFormat::Csv => {
            let csv = CsvWriter::new(json::CSV_COLUMNS, console.out)?;
            report.rows().try_for_each(|row| csv.row(&row, console.out))?;
        }
        WhatifFormat::Text => console.show(&page::page(&report, common))?,
    }
    Ok(Outcome::verdict(audit.state.defects(), report.is_harmful()))
}

//! `whatif`: what a cluster would be without some of its parts.

mod page;
mod report;

use super::common::{At, Common};
use super::console::Console;
use super::given::server_properties;
use super::json;
use super::outcome::{Answer, Outcome, usage};
use super::sheet::Csv;
use crate::analysis::EffectiveConfigs;
use crate::audit;
use crate::impact::{Gone, NotAPart, Part, Without};
use clap::{Args, ValueEnum};
use report::Report;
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
    parts: Option<Parts>,

    /// A broker's server.properties, for settings that are not in the log
    #[arg(long, value_name = "FILE")]
    server_properties: Option<PathBuf>,

    #[command(flatten)]
    pub(crate) at: At,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = WhatifFormat::Text)]
    format: WhatifFormat,
}

/// Parts with commas between them.
#[derive(Clone, Debug)]
struct Parts(Vec<Part>);

fn parts(text: &str) -> Result<Parts, NotAPart> {
    let mut once: Vec<Part> = Vec::new();
    for part in Part::list(text)? {
        if !once.contains(&part) {
            once.push(part);
        }
    }
    Ok(Parts(once))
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

pub(crate) fn run(args: &WhatifArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    let properties = args.server_properties.as_deref().map(server_properties).transpose()?;
    let audit = audit::read(&common.open(&args.path)?);
    common.warnings.add(&audit.state);
    let image = audit.judged().image();
    let configs = EffectiveConfigs::of(image, properties.as_ref());
    let without = match &args.parts {
        Some(Parts(parts)) => {
            let gone = Gone::of(image, parts).map_err(|what| usage(what.to_string()))?;
            vec![(parts.clone(), Without::of(configs, gone))]
        }
        None => Without::each_broker(configs).into_iter().map(|(id, it)| (vec![Part::Node(id)], it)).collect(),
    };
    let report = Report { path: &args.path, audit: &audit, is_of_all: args.parts.is_none(), without };
    match args.format {
        WhatifFormat::Json => json::print(&report.document(), console)?,
        WhatifFormat::Jsonl => report.rows().try_for_each(|row| json::line(&row, console.out))?,
        WhatifFormat::Csv => {
            let csv = Csv::new(report::CSV_COLUMNS, console.out)?;
            report.rows().try_for_each(|row| csv.row(&row, console.out))?;
        }
        WhatifFormat::Text => console.show(&page::page(&report, common))?,
    }
    Ok(Outcome::verdict(audit.state.defects(), report.is_harmful()))
}

//! One module for each command: its arguments, whose doc comments are the help, and the function
//! that runs it.

pub(crate) mod access;
pub(crate) mod check;
pub(crate) mod default_command;
pub(crate) mod diff;
pub(crate) mod help;
pub(crate) mod history;
pub(crate) mod list;
pub(crate) mod preflight;
pub(crate) mod records;
pub(crate) mod repair;
pub(crate) mod share;
pub(crate) mod shell;
pub(crate) mod tree;
pub(crate) mod whatif;

use super::args::at_flag::MomentSpec;
use super::args::global::GlobalArgs;
use super::exit_status::CommandResult;
use super::output::console::Console;
use help::{completions, explain};
use records::growth;

#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    Info(check::InfoArgs),
    List(list::ListArgs),
    Records(records::RecordsArgs),
    History(history::HistoryArgs),
    Access(access::AccessArgs),
    #[command(flatten)]
    Tree(tree::TreeCommand),
    Shell(shell::ShellArgs),
    Audit(check::AuditArgs),
    Preflight(preflight::PreflightArgs),
    Diff(diff::DiffArgs),
    Whatif(whatif::WhatifArgs),
    Growth(growth::GrowthArgs),
    Explain(explain::ExplainArgs),
    Verify(check::VerifyArgs),
    Report(share::report::ReportArgs),
    Export(share::export::ExportArgs),
    Bundle(share::bundle::BundleArgs),
    Recover(repair::recover::RecoverArgs),
    Apply(repair::apply::ApplyArgs),
    Completions(completions::CompletionsArgs),
    Help(help::HelpArgs),
    #[command(hide = true)]
    Complete(completions::CompleteWordArgs),
    #[command(name = "pages", hide = true)]
    ManPages(completions::ManPagesArgs),
}

impl Command {
    /// The value of `--max-age`.
    pub(super) fn max_age_ms(&self) -> Option<i64> {
        match self {
            Self::Info(args) => args.max_age.millis(),
            Self::Audit(args) => args.max_age.millis(),
            Self::Verify(args) => args.max_age.millis(),
            Self::Preflight(args) => args.max_age.millis(),
            Self::Whatif(args) => args.max_age.millis(),
            _ => None,
        }
    }

    /// The value of `--at`.
    pub(super) fn at(&self) -> Option<MomentSpec> {
        match self {
            Self::Info(args) => args.at.at,
            Self::List(args) => args.at.at,
            Self::Access(args) => args.at.at,
            Self::Tree(command) => command.entry_args().at.at,
            Self::Shell(args) => args.at.at,
            Self::Audit(args) => args.at.at,
            Self::Preflight(args) => args.at.at,
            Self::Whatif(args) => args.at.at,
            Self::Export(args) => args.at.at,
            _ => None,
        }
    }

    /// Whether it prints what Kafka's own tools would, after any record.
    pub(super) fn prints_kafka_tree(&self) -> bool {
        match self {
            Self::Tree(command) => command.has_kafka_format(),
            Self::Shell(args) => args.compat,
            _ => false,
        }
    }

    pub(super) fn run(&self, global: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
        match self {
            Self::Info(args) => check::info(args, global, console),
            Self::List(args) => list::run(args, global, console),
            Self::Records(args) => records::run(args, global, console),
            Self::Access(args) => access::run(args, global, console),
            Self::History(args) => history::run(args, global, console),
            Self::Tree(command) => command.run(global, console),
            Self::Shell(args) => shell::run(args, global, console),
            Self::Audit(args) => check::audit(args, global, console),
            Self::Preflight(args) => preflight::run(args, global, console),
            Self::Diff(args) => diff::run(args, global, console),
            Self::Whatif(args) => whatif::run(args, global, console),
            Self::Growth(args) => growth::run(args, global, console),
            Self::Explain(args) => explain::run(args, console),
            Self::Verify(args) => check::verify(args, global, console),
            Self::Report(args) => share::report::run(args, global, console),
            Self::Export(args) => share::export::run(args, global, console),
            Self::Bundle(args) => share::bundle::run(args, global, console),
            Self::Recover(args) => repair::recover::run(args, global, console),
            Self::Apply(args) => repair::apply::run(args, global, console),
            Self::Completions(args) => completions::run(args, console),
            Self::Help(args) => help::run(args, console),
            Self::Complete(args) => completions::complete(args, global, console),
            Self::ManPages(args) => completions::write_man_pages_and_completions(args),
        }
    }
}

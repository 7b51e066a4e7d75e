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
use super::context::Context;
use super::exit_status::{CommandKind, CommandResult, usage_error};
use super::output::console::Console;
use help::{completions, explain};
use records::growth;
use tree::TreeCommand;

#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    Info(check::InfoArgs),
    List(list::ListArgs),
    Records(records::RecordsArgs),
    History(history::HistoryArgs),
    Access(access::AccessArgs),
    #[command(flatten)]
    Tree(TreeCommand),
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
    pub(super) fn kind(&self) -> CommandKind {
        match self {
            Self::List(args) if args.fail_on_match => CommandKind::Verdict,
            Self::History(args) if args.fail_on_match => CommandKind::Verdict,
            Self::List(_)
            | Self::Records(_)
            | Self::History(_)
            | Self::Growth(_)
            | Self::Tree(_)
            | Self::Shell(_)
            | Self::Explain(_)
            | Self::Help(_) => CommandKind::View,
            Self::Info(_)
            | Self::Audit(_)
            | Self::Verify(_)
            | Self::Preflight(_)
            | Self::Whatif(_)
            | Self::Diff(_)
            | Self::Access(_)
            | Self::Recover(_) => CommandKind::Verdict,
            Self::Report(_)
            | Self::Export(_)
            | Self::Bundle(_)
            | Self::Completions(_)
            | Self::Complete(_)
            | Self::ManPages(_) => CommandKind::Export,
            Self::Apply(_) => CommandKind::Repair,
        }
    }

    /// Whether it ends without waiting for the user or for new records, so that it can be paged.
    pub(super) fn has_finite_output(&self) -> bool {
        match self {
            Self::Shell(_) | Self::Apply(_) => false,
            Self::Records(args) => !args.follow,
            Self::History(args) => !args.follow,
            _ => true,
        }
    }

    /// Whether it writes files that nothing assumed may get into.
    fn refuses_assumptions(&self) -> bool {
        matches!(self, Self::Bundle(_) | Self::Recover(_) | Self::Apply(_))
    }

    /// Whether it may print one name per line.
    pub(super) fn lists_names(&self) -> bool {
        matches!(self, Self::Tree(TreeCommand::Ls(_) | TreeCommand::Find(_)) | Self::Shell(_))
    }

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

    pub(super) fn run(&self, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
        if self.refuses_assumptions() && !ctx.flags.assumptions.is_empty() {
            return Err(usage_error(
                "bundle, recover and apply do not take --assume; pass the nodes' files with \
                 --server-properties",
            ));
        }
        match self {
            Self::Info(args) => check::info(args, ctx, console),
            Self::List(args) => list::run(args, ctx, console),
            Self::Records(args) => records::run(args, ctx, console),
            Self::Access(args) => access::run(args, ctx, console),
            Self::History(args) => history::run(args, ctx, console),
            Self::Tree(command) => command.run(ctx, console),
            Self::Shell(args) => shell::run(args, ctx, console),
            Self::Audit(args) => check::audit(args, ctx, console),
            Self::Preflight(args) => preflight::run(args, ctx, console),
            Self::Diff(args) => diff::run(args, ctx, console),
            Self::Whatif(args) => whatif::run(args, ctx, console),
            Self::Growth(args) => growth::run(args, ctx, console),
            Self::Explain(args) => explain::run(args, ctx, console),
            Self::Verify(args) => check::verify(args, ctx, console),
            Self::Report(args) => share::report::run(args, ctx, console),
            Self::Export(args) => share::export::run(args, ctx, console),
            Self::Bundle(args) => share::bundle::run(args, ctx, console),
            Self::Recover(args) => repair::recover::run(args, ctx, console),
            Self::Apply(args) => repair::apply::run(args, ctx, console),
            Self::Completions(args) => completions::run(args, console),
            Self::Help(args) => help::run(args, console),
            Self::Complete(args) => completions::complete(args, ctx, console),
            Self::ManPages(args) => completions::write_man_pages_and_completions(args),
        }
    }
}

//! `apply`: carries out one node's part of a recovery plan, or takes it back.

use crate::answers::share::Application;
use crate::base::answer::Answer;
use crate::cli::context::Context;
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::flags::GlobalArgs;
use crate::cli::output::console::Console;
use crate::cli::output::progress::{pause, start_spinner};
use crate::recover::apply::NodeRepair;
use crate::recover::{Messages, RecoveryPlan};
use crate::render::Page;
use crate::render::pages::recovery::{apply_preview_page, node_ids};
use crate::source::{STDIN, Storage};
use clap::Args;
use std::io::{IsTerminal as _, Read as _};
use std::path::{Path, PathBuf};

/// Run a recovery plan on one stopped node (experimental)
///
/// This is the only command that changes Kafka's files. It deletes nothing, and keeps the old files
/// inside the log directory. If it is interrupted, run it again. An empty log directory needs the
/// node's --server-properties.
///
/// Do not start any node until you have applied the plan on all of them.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens apply repair.plan --node 1 /var/lib/kafka
  kraftlens apply repair.plan --node 4 /disk1/kafka /disk2/kafka --yes
  kraftlens apply repair.plan --node 1 /var/lib/kafka --undo")]
pub(crate) struct ApplyArgs {
    /// The file that `kraftlens recover --out` saved, or - for stdin
    plan: PathBuf,

    /// All of the node's log.dirs, and its metadata.log.dir
    #[arg(required = true, value_name = "LOG_DIR")]
    dirs: Vec<PathBuf>,

    /// The node's node.id
    #[arg(long, value_name = "ID")]
    node: i32,

    /// The path of PLAN.messages, if it is not next to PLAN
    #[arg(long, value_name = "FILE")]
    messages: Option<PathBuf>,

    /// Put the old files back. Do not use this after any node has started
    #[arg(long)]
    undo: bool,

    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

pub(crate) fn run(args: &ApplyArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    ctx.refuse_described_configs()?;
    let plan = read_plan(&args.plan)?;
    if ctx.server_properties.len() > 1 {
        return Err(usage_error("apply changes one node, so it takes one --server-properties"));
    }
    let config = ctx.server_properties.first().cloned();

    let progress = start_spinner("checking");
    let mut repair = NodeRepair::lock_and_check(&plan, args.node, &args.dirs, config)?;
    repair.messages = args.messages.clone();
    if repair.messages.is_none() && args.plan.as_os_str() != crate::source::STDIN {
        repair.messages = Some(Messages::path_beside(&args.plan));
    }
    let steps = if args.undo { repair.undo_steps()? } else { repair.remaining_steps()? };
    drop(progress);

    let application = Application {
        plan_id: plan.id(),
        cluster_id: &plan.cluster_id,
        node: args.node,
        nodes: node_ids(&plan),
        is_undo: args.undo,
    };
    if !steps.is_empty() {
        console.show(&apply_preview_page(&repair, &application))?;
        console.out.flush()?;
        if !args.yes {
            if !ask_for_consent(&ctx.flags, console)? {
                writeln!(console.err, "Nothing was changed.")?;
                return Ok(Answer::error());
            }
            // The question may have been open for hours.
            repair.check_unchanged()?;
        }

        let progress = start_spinner("moving files");
        for step in &steps {
            repair.execute(step)?;
        }
        repair.check_unchanged()?;
        drop(progress);
        writeln!(console.out)?;
    }

    if !args.undo {
        let _progress = start_spinner("verifying");
        repair.check_startup()?;
    }
    let answer = application.answer();
    let mut page = Page::default();
    page.add_headline(answer.headline());
    console.show(&page)?;
    Ok(answer)
}

/// Standard input is the only way into a container that has no shell and no room for a file.
fn read_plan(path: &Path) -> Result<RecoveryPlan, Failure> {
    let read_error = |error| crate::Error::io(error, path);
    if path != Path::new(STDIN) {
        let (bytes, _) = Storage::Disk.head_and_size(path, u64::MAX).map_err(read_error)?;
        return Ok(RecoveryPlan::parse(&bytes)?);
    }

    let mut stdin = crate::source::open_stdin().map_err(read_error)?;
    let mut bytes = Vec::new();
    if !stdin.is_terminal() {
        stdin.read_to_end(&mut bytes).map_err(read_error)?;
    }
    if bytes.is_empty() {
        return Err(usage_error(
            "there is no plan on standard input: add `< PLAN`, and run kubectl or docker with \
             -i but without -t",
        ));
    }
    Ok(RecoveryPlan::parse(&bytes)?)
}

fn ask_for_consent(flags: &GlobalArgs, console: &mut Console<'_>) -> Result<bool, Failure> {
    if flags.quiet || !std::io::stdin().is_terminal() {
        return Err(usage_error(
            "nothing was changed: there is no terminal to confirm on, so add --yes",
        ));
    }

    let _pause = pause();
    write!(console.err, "\nType yes to continue: ")?;
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer)?;
    Ok(answer.trim() == "yes")
}

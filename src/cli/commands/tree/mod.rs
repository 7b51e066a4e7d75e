//! `ls`, `cat`, `find` and `tree`: the tree of kafka-metadata-shell, with our additions.

mod cat;
pub(super) mod entries;
mod find;
mod ls;
mod print;
mod suggest;

use crate::cli::args::global::GlobalArgs;
use crate::cli::outcome::{CommandResult, Failure, Outcome};
use crate::cli::output::console::Console;
use crate::query::tree::Tree;
use entries::{EntryArgs, WorkingDir};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum TreeCommand {
    Ls(ls::LsArgs),
    Cat(cat::CatArgs),
    Find(find::FindArgs),
    Tree(print::TreeArgs),
}

impl TreeCommand {
    pub(super) fn entry_args(&self) -> &EntryArgs {
        match self {
            Self::Ls(args) => &args.entries,
            Self::Cat(args) => &args.entries,
            Self::Find(args) => &args.entries,
            Self::Tree(args) => &args.entries,
        }
    }

    pub(super) fn run(&self, common: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
        let state = common.leak_on_exit(common.read(&self.entry_args().path)?);
        let failed = self.show(WorkingDir::root(Tree::new(&state, common.secrets())), console)?;
        Ok(Outcome { failed, ..Outcome::new(state.defects()) })
    }

    /// Returns true if part of the request failed; the error is already on stderr.
    pub(super) fn show(&self, cwd: WorkingDir<'_>, console: &mut Console<'_>) -> Result<bool, Failure> {
        match self {
            Self::Ls(args) => ls::show(args, cwd, console),
            Self::Cat(args) => cat::show(args, cwd, console),
            Self::Find(args) => find::show(args, cwd, console),
            Self::Tree(args) => print::show(args, cwd, console),
        }
    }
}

//! `ls`, `cat`, `find` and `tree`: the tree of kafka-metadata-shell, with our additions.

mod cat;
pub(super) mod entries;
mod find;
mod ls;
mod print;
mod suggest;

use crate::cli::args::global::GlobalArgs;
use crate::cli::args::operands::holds_metadata;
use crate::cli::exit_status::{CommandResult, Outcome};
use crate::cli::output::console::Console;
use crate::query::tree::Tree;
use entries::{EntryArgs, ListingArgs, WorkingDir};
use std::path::Path;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum TreeCommand {
    /// List entries of the metadata tree, and flag problems
    ///
    /// Uses the names and layout of kafka-metadata-shell. `-o csv` has a row for each name.
    #[command(after_help = "\
Examples:
  kraftlens ls /var/lib/kafka
  kraftlens ls /var/lib/kafka /image/cluster/controllers
  kraftlens ls /var/lib/kafka '/image/cluster/*' -o json")]
    Ls(ListingArgs),
    Cat(cat::CatArgs),
    /// Print the paths of entries and of everything below them
    ///
    /// Prints one path per line. Unusual names are quoted, so that every path can be passed to
    /// `cat`.
    #[command(after_help = "\
Examples:
  kraftlens find /var/lib/kafka '/image/topics/byName/*orders*'
  kraftlens find /var/lib/kafka /image/configs | grep min.insync")]
    Find(ListingArgs),
    Tree(print::TreeArgs),
}

impl TreeCommand {
    pub(super) fn entry_args(&self) -> &EntryArgs {
        match self {
            Self::Ls(args) | Self::Find(args) => &args.entries,
            Self::Cat(args) => &args.entries,
            Self::Tree(args) => &args.entries,
        }
    }

    /// Removes the operands that are more paths, and not entries. `input` stands for all paths.
    pub(crate) fn remove_paths_from_entries(&mut self, input: &Path) {
        let entries = match self {
            Self::Ls(args) | Self::Find(args) => &mut args.entries,
            Self::Cat(args) => &mut args.entries,
            Self::Tree(args) => &mut args.entries,
        };
        let count = entries.nodes.len();
        entries.nodes.retain(|entry| !holds_metadata(Path::new(entry)));
        if entries.nodes.len() < count {
            input.clone_into(&mut entries.path);
        }
    }

    pub(super) fn has_kafka_format(&self) -> bool {
        match self {
            Self::Ls(_) | Self::Find(_) => false,
            Self::Cat(args) => args.has_kafka_format(),
            Self::Tree(args) => args.has_kafka_format(),
        }
    }

    pub(super) fn run(&self, global: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
        let reader = match self {
            Self::Cat(args) if !args.has_kafka_format() => &global.accepting_unknowns(),
            _ => global,
        };
        let (state, caveats) = reader.read_state_for(&self.entry_args().path, &|_| true)?;
        let state = global.leak_if_exiting(state);
        let tree = Tree::new(&state, global.secrets_mode());
        let root = WorkingDir { tree, path: "/", caveats: caveats.as_caveats() };
        let outcome = match self {
            // As in the browser, a page also knows the files beside the log directories.
            Self::Cat(args) => {
                let files = global.find_server_properties(&args.entries.path);
                cat::show(args, root, &files, global, console)?
            }
            _ => self.show(root, global, console)?,
        };
        let mut total = Outcome { has_failed: outcome.has_failed, ..Outcome::from_state(&state) };
        if matches!(self, Self::Cat(args) if cat::is_affected_by_unknowns(args, root)) {
            global.note_unknowns(&state);
            total.is_negative_verdict = true;
        }
        Ok(total)
    }

    /// If a part of the request has no answer, the reason is already on stderr.
    pub(super) fn show(
        &self,
        cwd: WorkingDir<'_>,
        global: &GlobalArgs,
        console: &mut Console<'_>,
    ) -> CommandResult {
        match self {
            Self::Ls(args) => ls::show(args, cwd, console),
            Self::Cat(args) => cat::show(args, cwd, &global.server_properties, global, console),
            Self::Find(args) => find::show(args, cwd, console),
            Self::Tree(args) => print::show(args, cwd, console),
        }
    }
}

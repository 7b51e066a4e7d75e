//! `ls`, `cat`, `find` and `tree`: the tree of kafka-metadata-shell, with our additions.

mod cat;
pub(super) mod entries;
mod find;
mod ls;
mod page_sources;
mod print;
mod suggest;

pub(crate) use page_sources::PageSources;

use crate::answers::other_nodes::TreeQuestion;
use crate::base::answer::Answer;
use crate::cli::args::operands::holds_metadata;
use crate::cli::context::Context;
use crate::cli::exit_status::CommandResult;
use crate::cli::output::console::Console;
use crate::evidence::series::OtherConfigs;
use crate::image::{Needs, State};
use crate::query::tree::{Secrets, Tree};
use entries::{EntryArgs, ListingArgs, TreeResult, WorkingDir};
use std::cell::OnceCell;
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

    /// Kafka's formats and `-o lines` cannot mark a value as unknown.
    pub(super) fn needs(&self) -> Needs {
        match self {
            Self::Tree(args) if args.has_lines_format() => Needs::Everything,
            _ if self.has_kafka_format() => Needs::Everything,
            _ => Needs::Nothing,
        }
    }

    pub(super) fn run(&self, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
        let path = &self.entry_args().path;
        let input = &ctx.request(self.needs());
        // An object's page has its history.
        let names_object = self.entry_args().nodes.iter().any(|it| !it.starts_with('/'));
        if names_object && matches!(self, Self::Cat(_)) {
            ctx.reading.expect_undo();
        }

        let files = ctx.find_server_properties(path, input);
        let (state, mut caveats) = ctx.read_state(path, input)?;
        let state = ctx.leak_if_exiting(state);
        let tree = Tree::new(&state, ctx.flags.secrets_mode()).with_server_properties(&files);
        let of_nodes = self.compare_nodes(&state, "/", path, &OnceCell::new(), ctx);
        caveats.others.extend_from_slice(of_nodes.caveats());
        let root = WorkingDir { tree, path: "/", caveats: caveats.as_caveats() };
        let shortfall = self.show(root, None, ctx, console)?;

        Ok(caveats.doubts.apply_to(shortfall.answer(&state).with_doubts_of(&of_nodes)))
    }

    /// Notes where another node at `path` would answer differently. `others` keeps those nodes for
    /// the next command about the same `state`.
    pub(super) fn compare_nodes(
        &self,
        state: &State,
        cwd: &str,
        path: &Path,
        others: &OnceCell<Vec<OtherConfigs>>,
        ctx: &Context,
    ) -> Answer {
        let arguments = &self.entry_args().nodes;
        // A user has no configs, and finding its entries takes a pass over all ACLs and quotas.
        let is_user = |name: &String| name.starts_with("User:") || name.starts_with("user:");
        if !arguments.is_empty() && arguments.iter().all(is_user) {
            return Answer::shown();
        }

        let find_entries = |state: &State| {
            WorkingDir::new(Tree::new(state, Secrets::Masked), cwd).find_all(arguments)
        };
        let question = TreeQuestion {
            find_entries: &find_entries,
            is_recursive: matches!(self, Self::Find(_) | Self::Tree(_)),
            has_pages: matches!(self, Self::Cat(_)),
        };
        if ctx.at.is_some() || !question.is_about_topic_configs(state) {
            return Answer::shown();
        }

        let others = others.get_or_init(|| {
            let catalog = ctx.catalog(&[path.to_owned()], &ctx.request(self.needs()));
            catalog.find_nodes_with_other_configs(state)
        });
        let answer = question.compare_nodes(state, others);
        ctx.note_caveats(answer.caveats());
        answer
    }

    /// `kept_pages` must be those of the same state and files.
    pub(super) fn show(
        &self,
        cwd: WorkingDir<'_>,
        kept_pages: Option<&PageSources<'_>>,
        ctx: &Context,
        console: &mut Console<'_>,
    ) -> TreeResult {
        let shortfall = match self {
            Self::Ls(args) => ls::show(args, cwd, console),
            Self::Cat(args) => match kept_pages {
                Some(pages) => cat::show(args, cwd, pages, ctx, console),
                None => {
                    let tree = cwd.tree;
                    let pages =
                        PageSources::for_one_command(tree.state(), tree.server_properties());
                    cat::show(args, cwd, &ctx.leak_if_exiting(pages), ctx, console)
                }
            },
            Self::Find(args) => find::show(args, cwd, console),
            Self::Tree(args) => print::show(args, cwd, console),
        }?;
        if shortfall.doubt > shortfall.shown_doubt {
            ctx.note_caveats(&shortfall.caveats());
        }
        Ok(shortfall)
    }
}

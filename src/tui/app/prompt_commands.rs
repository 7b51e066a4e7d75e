//! Runs a line typed at `:`: a time, a view, a node, another path, or a command of
//! kafka-metadata-shell.

use super::browser::Browser;
use super::save::SaveRequest;
use super::tree_paths::{self, Completion};
use crate::base::text::{TimeSpec, escape};
use crate::model::Kind;
use crate::query::tree::Tree;
use crate::render::subject::Subject;
use crate::tui::data::time_travel::Destination;
use crate::tui::keymap::Command;
use crate::tui::views::table::TableView;
use crate::tui::views::{ScreenId, Target, View, diff, find_results};
use std::path::PathBuf;

/// The commands that take an argument.
pub(crate) const COMMANDS_WITH_ARGUMENT: [&str; 10] =
    ["cat", "cd", "diff", "find", "history", "list", "ls", "open", "w", "w!"];

/// Where a line led.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PromptOutcome {
    /// Done, with an optional status message.
    Done(Option<String>),
    /// Failed, with an escaped reason; the line stays editable.
    Failed(String),
    LoadPath(PathBuf),
    Save(SaveRequest),
    Quit,
}

impl Browser {
    pub(crate) fn execute_prompt_line(&mut self, line: &str) -> PromptOutcome {
        let line = line.trim();
        let (name, argument) =
            line.split_once(' ').map_or((line, ""), |(name, rest)| (name, unquote(rest.trim())));
        let base = self.working_directory();
        let tree = self.ctx.tree();
        let message = match (name, argument) {
            ("q" | "q!" | "quit" | "exit", "") => return PromptOutcome::Quit,
            _ if line.starts_with('@') => return self.travel_to(line.trim_start_matches('@')),
            ("pwd", "") => Some(escape(&tree.path(&base)).into_owned()),
            ("cd" | "ls" | "cat" | "find", _) => return self.run_path_command(name, argument),
            ("open", "") => {
                return PromptOutcome::Failed("open needs a directory, file or archive".to_owned());
            }
            ("open", path) => return PromptOutcome::LoadPath(path.into()),
            ("w" | "w!", file) => {
                let usage = "w needs the name of a file that ends in .csv, .jsonl or .md";
                return match SaveRequest::new(file, name == "w!") {
                    Some(request) => PromptOutcome::Save(request),
                    None => PromptOutcome::Failed(usage.to_owned()),
                };
            }
            ("info", "") => self.go(Target::Screen(ScreenId::Overview)),
            ("audit" | "verify", "") => self.go(Target::Screen(ScreenId::Problems)),
            ("preflight", _) => self.go(Target::Screen(ScreenId::Features)),
            ("diff", "") => self.go(Target::Screen(ScreenId::Changes)),
            ("diff", path) => {
                self.paths_read.insert(path.into());
                return self.open_view(diff::open(diff::DiffSource::OtherPath(path.into())));
            }
            ("history", text) => {
                self.show_main_screen(ScreenId::Timeline);
                self.active_view_mut().0.set_filter(text);
                None
            }
            _ if Kind::from_table_name(line.trim_start_matches("list ")) == Some(Kind::Replica) => {
                return PromptOutcome::Failed(
                    "replicas are not in the metadata; run `kraftlens list PATH replicas`"
                        .to_owned(),
                );
            }
            ("list", kind) => match Kind::from_table_name(kind) {
                Some(kind) => return self.open_view(TableView::open(kind)),
                None => {
                    return PromptOutcome::Failed(
                        "list needs a kind and no options; / filters the table".to_owned(),
                    );
                }
            },
            _ if tree_paths::has_pattern(line) => return self.run_path_command("ls", line),
            _ if Subject::parse(line).is_some() => self.go(Target::PathOrSelector(line.to_owned())),
            _ => {
                match (
                    ScreenId::from_unique_prefix(line),
                    Kind::from_table_name(line),
                    tree_paths::find(&tree, &base, line),
                ) {
                    (Some(id), ..) => self.go(Target::Screen(id)),
                    (_, Some(kind), _) => return self.open_view(TableView::open(kind)),
                    (.., Ok(nodes)) => self.go(Target::Node(nodes[0].clone())),
                    _ if is_moment_or_range(line) => return self.travel_to(line),
                    (.., Err(reason)) if line.contains('/') => {
                        return PromptOutcome::Failed(escape(&reason).into_owned());
                    }
                    _ => {
                        return PromptOutcome::Failed(
                            "nothing in these files has that name".to_owned(),
                        );
                    }
                }
            }
        };
        PromptOutcome::Done(message)
    }

    fn open_view(&mut self, view: Box<dyn View>) -> PromptOutcome {
        self.push_view(view);
        PromptOutcome::Done(None)
    }

    /// Runs `cd`, `ls`, `cat` or `find` in the tree.
    fn run_path_command(&mut self, command: &str, path: &str) -> PromptOutcome {
        let path = match (command, path) {
            ("cd", "") | (_, "~") => "/",
            (_, "") => ".",
            _ => path,
        };
        let base = self.working_directory();
        // A pattern can match millions of nodes, which takes long, and which the tree cannot show
        // at once.
        if command == "find" || tree_paths::has_pattern(path) {
            let title = format!("{command} {path}");
            let path = path.to_owned();
            let hint = |reason| reason + "; to search by name, type only the name after `:`";
            let find = move |tree: &Tree<'_>| tree_paths::find(tree, &base, &path).map_err(hint);
            return self.open_view(find_results::open(&title, command == "find", find));
        }
        let node = match tree_paths::find(&self.ctx.tree(), &base, path) {
            Ok(mut nodes) => nodes.swap_remove(0),
            Err(reason) => return PromptOutcome::Failed(escape(&reason).into_owned()),
        };
        let is_directory = node.is_directory();
        self.go(Target::NodeInTree(node));
        if command == "cat" {
            self.go(Target::Details);
        } else if is_directory {
            let (view, ctx) = self.active_view_mut();
            view.handle(Command::ExpandDirectory, ctx, 1);
        }
        if command == "cd" {
            self.cd_path = Some(self.ctx.tree().path(&self.working_directory()));
        }
        PromptOutcome::Done(None)
    }

    fn travel_to(&mut self, moment: &str) -> PromptOutcome {
        let is_healthy = moment == "last-healthy";
        self.travel(if is_healthy {
            Destination::LastHealthy
        } else {
            Destination::MomentText(moment.to_owned())
        });
        PromptOutcome::Done(None)
    }

    /// Completes a line as far as it is unambiguous. None if nothing matches.
    pub(crate) fn complete_prompt_line(&self, line: &str) -> Option<Completion> {
        let tree = self.ctx.tree();
        let base = self.working_directory();
        let exact = |text: String| Completion { text, candidates_hint: None };
        let line = line.trim_start();
        match line.split_once(' ') {
            Some((command @ ("cd" | "ls" | "cat" | "find"), path)) => {
                let completion = tree_paths::complete(&tree, &base, path)?;
                Some(Completion { text: format!("{command} {}", completion.text), ..completion })
            }
            Some(("list", start)) => {
                let kinds = Kind::tables().map(Kind::plural);
                complete_keyword(kinds, start).map(|completion| Completion {
                    text: format!("list {}", completion.text),
                    ..completion
                })
            }
            _ => {
                let view = ScreenId::from_unique_prefix(line)
                    .map(|id| exact(id.entry().name.to_lowercase()));
                view.or_else(|| tree_paths::complete(&tree, &base, line))
                    .or_else(|| complete_keyword(COMMANDS_WITH_ARGUMENT.into_iter(), line))
            }
        }
    }
}

fn complete_keyword<'a>(
    keywords: impl Iterator<Item = &'a str>,
    start: &str,
) -> Option<Completion> {
    match keywords.filter(|keyword| keyword.starts_with(start)).collect::<Vec<_>>().as_slice() {
        [] => None,
        [keyword] => Some(Completion { text: format!("{keyword} "), candidates_hint: None }),
        several => {
            Some(Completion { text: start.to_owned(), candidates_hint: Some(several.join("  ")) })
        }
    }
}

/// Removes single quotes, which a shell would need around a pattern. Double quotes belong to tree
/// paths.
fn unquote(text: &str) -> &str {
    text.strip_prefix('\'').and_then(|text| text.strip_suffix('\'')).unwrap_or(text)
}

/// Whether a line keeps its meaning even if an object has that name.
pub(super) fn is_reserved_line(line: &str) -> bool {
    matches!(line, "q" | "q!" | "quit" | "exit" | "w" | "w!")
        || ScreenId::entries_with_prefix(line).any(|entry| entry.name.len() == line.len())
        || is_moment_or_range(line)
}

/// Whether a line is an offset or a time, or a range of them that may be open at the end.
fn is_moment_or_range(line: &str) -> bool {
    let is_one = |text: &str| {
        matches!(text, "start" | "end" | "last-healthy")
            || text.parse::<u64>().is_ok()
            || text.parse::<TimeSpec>().is_ok()
    };
    line.trim_end_matches("..").split("..").all(is_one)
}

//! Runs a line typed at `:`: a time, a view, a node, another path, or a command of
//! kafka-metadata-shell.

use super::browser::Browser;
use super::save::SaveRequest;
use super::tree_paths::{self, Completion};
use crate::base::text::{capitalize, escape};
use crate::history::parse_moment;
use crate::model::{Kind, Selector};
use crate::query::tree::Tree;
use crate::render::subject::find_named_subject;
use crate::tui::data::time_travel::Destination;
use crate::tui::keymap::Command;
use crate::tui::views::subject::search::LineMeaning;
use crate::tui::views::table::TableView;
use crate::tui::views::{
    CONDITION_REFUSED, ScreenId, Target, View, diff, find_results, set_typed_filter,
};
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
    Help,
    Quit,
}

/// What a command does, for its row in the prompt.
fn describe_command(name: &str) -> Option<&'static str> {
    Some(match name {
        "q" | "q!" | "quit" | "exit" => "leave the browser",
        "help" => "show the keys",
        "pwd" => "show the current directory of the tree",
        "cd" | "ls" | "cat" | "find" => "show it in the tree",
        "open" => "browse other files",
        "w" | "w!" => "save this table",
        "info" => "show the overview",
        "audit" | "verify" | "problems" => "show the problems",
        "preflight" => "show which upgrades are possible",
        "diff" => "show what changed",
        "history" => "show the timeline",
        "list" => "show a table",
        "offline" | "urp" | "reassigning" => "list these partitions",
        _ => return None,
    })
}

impl Browser {
    /// What [`Self::execute_prompt_line`] would do. None if the line is only a text to search for.
    pub(crate) fn describe_prompt_line(&self, line: &str) -> Option<LineMeaning> {
        let line = line.trim();
        let (name, argument) = line.split_once(' ').unwrap_or((line, ""));
        let takes_argument = COMMANDS_WITH_ARGUMENT.contains(&name) || name == "preflight";
        if let Some(about) = describe_command(name)
            && (takes_argument || argument.is_empty())
        {
            // A topic may be called audit, but q always quits.
            let is_reserved =
                !argument.is_empty() || matches!(name, "q" | "q!" | "quit" | "exit" | "w" | "w!");
            return Some(LineMeaning::new("command", about, is_reserved));
        }

        if let Some(moment) = line.strip_prefix('@') {
            return Some(LineMeaning::new("go to", self.describe_moment(moment), true));
        }
        if is_moment_or_range(&with_range_dots(line)) {
            // A number may be the id of a node.
            let is_reserved = line.parse::<u64>().is_err();
            return Some(LineMeaning::new("go to", self.describe_moment(line), is_reserved));
        }

        let mut views = ScreenId::entries_with_prefix(line).peekable();
        let is_start_of_view = views.peek().is_some();
        if let Some(view) = views.find(|view| view.name.len() == line.len()) {
            return Some(LineMeaning::new("view", view.about, true));
        }
        if is_start_of_view || line.is_empty() {
            return None;
        }

        if find_named_subject(line).is_some() {
            Some(LineMeaning::new("page", "open it", false))
        } else if line.starts_with('/') || tree_paths::has_pattern(line) {
            Some(LineMeaning::new("path", "open it", line.starts_with('/')))
        } else if Kind::from_table_name(line).is_some() {
            Some(LineMeaning::new("table", "list all of them", false))
        } else {
            tree_paths::find(&self.ctx.tree(), &self.working_directory(), line).ok()?;
            Some(LineMeaning::new("path", "open it", false))
        }
    }

    fn describe_moment(&self, moment: &str) -> &'static str {
        let (first, last) = self.time_travel.offset_range;
        match parse_offset(moment) {
            Some(offset) if offset < first.0 => "an offset before the log begins",
            Some(offset) if offset > last.0 => "an offset after the log ends",
            Some(_) => "the cluster at this offset",
            None if with_range_dots(moment).contains("..") => "what changed in this period",
            None => "the cluster at this time",
        }
    }

    pub(crate) fn execute_prompt_line(&mut self, line: &str) -> PromptOutcome {
        let line = line.trim();
        let (name, argument) =
            line.split_once(' ').map_or((line, ""), |(name, rest)| (name, unquote(rest.trim())));
        let base = self.working_directory();
        let tree = self.ctx.tree();
        let message = match (name, argument) {
            ("q" | "q!" | "quit" | "exit", "") => return PromptOutcome::Quit,
            ("help", "") => return PromptOutcome::Help,
            _ if line.starts_with('@') => return self.travel_to(line.trim_start_matches('@')),
            _ if is_moment_or_range(&with_range_dots(line)) => return self.travel_to(line),
            ("pwd", "") => Some(escape(&tree.path(&base)).into_owned()),
            ("cat", name) if find_named_subject(name).is_some() => {
                self.go(Target::PathOrSelector(name.to_owned()))
            }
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
            ("offline" | "reassigning", "") => return self.open_partitions(name, name),
            ("urp", "") => return self.open_partitions("under-replicated", "underReplicated"),
            ("info", "") => self.go(Target::Screen(ScreenId::Overview)),
            ("audit" | "verify" | "problems", "") => self.go(Target::Problems),
            ("preflight", _) => self.go(Target::Screen(ScreenId::Features)),
            ("diff", "") => self.go(Target::Screen(ScreenId::Changes)),
            ("diff", path) => {
                self.paths_read.insert(path.into());
                return self.open_view(diff::open(diff::DiffSource::OtherPath(path.into())));
            }
            ("history", text) => {
                self.show_main_screen(ScreenId::Timeline);
                let is_accepted = set_typed_filter(self.active_view_mut().0, text);
                (!is_accepted).then(|| CONDITION_REFUSED.to_owned())
            }
            _ if Kind::from_table_name(line.trim_start_matches("list ")) == Some(Kind::Replica) => {
                return PromptOutcome::Failed(
                    "replicas are not in the metadata; run `kraftlens list PATH replicas`"
                        .to_owned(),
                );
            }
            ("list", kind) => match Kind::from_table_name(kind) {
                Some(kind) => self.open_table(kind),
                None => {
                    return PromptOutcome::Failed(
                        "list needs a kind and no options; / filters the table".to_owned(),
                    );
                }
            },
            _ if find_named_subject(line).is_some() => {
                self.go(Target::PathOrSelector(line.to_owned()))
            }
            _ if tree_paths::has_pattern(line) => return self.run_path_command("ls", line),
            _ => {
                match (
                    ScreenId::from_unique_prefix(line),
                    Kind::from_table_name(line),
                    tree_paths::find(&tree, &base, line),
                ) {
                    (Some(id), ..) => self.go(Target::Screen(id)),
                    (_, Some(kind), _) => self.open_table(kind),
                    (.., Ok(nodes)) => self.go(Target::Node(nodes[0].clone())),
                    (.., Err(reason)) if line.contains('/') => {
                        return PromptOutcome::Failed(escape(&reason).into_owned());
                    }
                    // The log is searched only for plain names, so it may still have this one.
                    _ if line.contains(':') && line.parse::<Selector>().is_ok() => {
                        self.go(Target::PathOrSelector(line.to_owned()))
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

    /// Returns a status message.
    fn open_table(&mut self, kind: Kind) -> Option<String> {
        // `list problems` has those of the diagnosis, and the state only those of its files.
        if kind == Kind::Problem {
            return self.go(Target::Problems);
        }
        self.push_view(TableView::open(kind));
        None
    }

    fn open_partitions(&mut self, adjective: &str, condition: &str) -> PromptOutcome {
        let title = format!("{} partitions", capitalize(adjective));
        self.open_view(TableView::open_where(Kind::Partition, &title, condition.to_owned()))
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
            let find = move |tree: &Tree<'_>| {
                tree_paths::find_path_or_name(tree, &base, &path).map_err(hint)
            };
            return self.open_view(find_results::open(&title, command == "find", find));
        }
        let node = match tree_paths::find_path_or_name(&self.ctx.tree(), &base, path) {
            Ok(nodes) if nodes.len() > 1 => {
                return PromptOutcome::Done(self.go(Target::PathOrSelector(path.to_owned())));
            }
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
            Destination::MomentText(with_range_dots(moment))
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
    text.strip_circumfix('\'', '\'').unwrap_or(text)
}

/// Turns `from 9:00 to 10:00`, as screens show a period, into `9:00..10:00`.
fn with_range_dots(line: &str) -> String {
    match line.trim_prefix("from ").split_once(" to ") {
        Some((from, to)) => format!("{from}..{to}"),
        None => line.to_owned(),
    }
}

/// `1234` or `1,234`.
fn parse_offset(text: &str) -> Option<i64> {
    text.starts_with(|c: char| c.is_ascii_digit()).then(|| text.replace(',', "").parse().ok())?
}

/// Whether a line is an offset or a time, or a range of them that may be open at the end.
fn is_moment_or_range(line: &str) -> bool {
    line.trim_end_matches("..").split("..").all(|part| parse_moment(part.trim()).is_ok())
}

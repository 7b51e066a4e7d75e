//! Runs a line typed at `:`: a time, a view, a node, another path, or a command.

use super::browser::Browser;
use super::goto;
use super::time::Move;
use super::views::diff::{Against, DiffView};
use super::views::output::OutputView;
use super::views::{Step, View, ViewId};
use super::world::World;
use crate::log::{Log, metadata_folders};
use crate::model::Query;
use crate::text::{escape, parse_when};
use std::path::PathBuf;

/// The commands that quit, including vi's.
const LEAVE: [&str; 4] = ["q", "q!", "quit", "exit"];

/// Where a line led.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Led {
    /// Done, with an optional status message.
    There(Option<String>),
    /// Failed, with an escaped reason; the line stays editable.
    Nowhere(String),
    /// To another path on the disk.
    Elsewhere(PathBuf),
    /// Out of the browser.
    Out,
}

/// A line with what Tab found for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Completed {
    /// The unambiguous completion; None if nothing matches.
    pub(super) line: Option<String>,
    /// The candidates or an error, escaped.
    pub(super) hint: Option<String>,
}

impl Browser {
    /// Runs a line.
    pub(super) fn execute(&mut self, line: &str) -> Led {
        let line = line.trim();
        if let Some(moment) = line.strip_prefix('@') {
            return self.set_out(moment);
        }
        if LEAVE.contains(&line) {
            return Led::Out;
        }
        let here = self.here();
        let folder = self.world.tree().path(&here);
        let mut words = self.world.commands.words(line, &folder);
        if words == ["compare"] {
            words.extend(self.beside());
        }
        if let Some(view) = against_paths(&words, &self.world) {
            return Led::There(self.go(Step::Into(view)));
        }
        if let Some(view) = ViewId::named(line) {
            self.show(view);
            return Led::There(None);
        }
        let (name, arguments) = match words.split_first() {
            Some((name, arguments)) => (name.as_str(), arguments),
            None => ("", [].as_slice()),
        };
        match (name, arguments) {
            ("pwd", []) => return Led::There(Some(escape(&folder).into_owned())),
            ("history", []) => {
                let chosen = self.chosen_node().map(|node| self.world.tree().path(&node));
                return Led::There(self.run(words.into_iter().chain(chosen).collect()));
            }
            ("open", [path]) => return Led::Elsewhere(PathBuf::from(path)),
            ("open", _) => {
                let words = "open needs a directory, file or archive; Tab completes the path";
                return Led::Nowhere(words.to_owned());
            }
            ("cd", _) => {}
            _ if self.world.commands.has(name) => return Led::There(self.run(words)),
            _ => {}
        }
        let path = match name {
            "cd" => match arguments.first().map(String::as_str) {
                None | Some("~") => "/",
                Some(path) => path,
            },
            _ => line,
        };
        match goto::find(&self.world.tree(), &here, path) {
            Ok(node) => {
                if name != "cd" {
                    return Led::There(self.go(Step::Visit(node)));
                }
                let said = self.reveal(&node);
                let path = self.world.tree().path(&self.here());
                self.directory = Some(path).filter(|path| path != "/");
                Led::There(said)
            }
            Err(_) if self.is_moment(line) => self.set_out(line),
            Err(_) if matches!(line.parse(), Ok(Query::Acls(..))) => {
                Led::There(self.run(vec!["list".to_owned(), line.to_owned()]))
            }
            Err(why) => Led::Nowhere(why + "; if it was deleted, `history NAME` shows when"),
        }
    }

    /// Whether a line is an offset or a time, or a range.
    fn is_moment(&self, line: &str) -> bool {
        let time = self.time.here.time.unwrap_or_default();
        let known = ["start", "end", "last-healthy"];
        line.split("..")
            .all(|part| known.contains(&part) || part.parse::<u64>().is_ok() || parse_when(part, time, time).is_ok())
    }

    /// The copies of other nodes beside the one that is browsed.
    fn beside(&self) -> Vec<String> {
        let log: &Log = self.world.state.image().log();
        let own = log.folder().unwrap_or(log.path());
        let own = own.canonicalize().unwrap_or_else(|_| own.to_owned());
        // NODE/LOG-DIR/__cluster_metadata-0 at most.
        let above = own.ancestors().skip(1).take(3);
        let found = above.map(|above| metadata_folders(above, &self.world.options).unwrap_or_default().folders);
        let several = found.into_iter().find(|folders| folders.len() > 1).unwrap_or_default();
        let is_other = |folder: &&PathBuf| folder.canonicalize().ok().as_deref() != Some(&own);
        several.iter().filter(is_other).map(|folder| folder.to_string_lossy().into_owned()).collect()
    }

    fn set_out(&mut self, moment: &str) -> Led {
        let work = self.world.work.clone();
        let to = if moment == "last-healthy" { Move::Healthy } else { Move::To(moment.to_owned()) };
        self.time.go(to, &work);
        Led::There(None)
    }

    /// Shows what a command prints, in place of what the one before it printed.
    pub(super) fn run(&mut self, words: Vec<String>) -> Option<String> {
        let output = Box::new(OutputView::new(words, &self.world));
        let again = self.view().is_some_and(View::is_output);
        self.go(match again {
            true => Step::Instead(output),
            false => Step::Into(output),
        })
    }

    /// Completes a line as far as it is unambiguous.
    pub(super) fn complete(&self, line: &str) -> Completed {
        if let Some(view) = ViewId::named(line.trim()).and_then(ViewId::entry) {
            return Completed { line: Some(view.name.to_lowercase()), hint: None };
        }
        let here = self.here();
        let tree = self.world.tree();
        let path = goto::complete(&tree, &here, line);
        if let Some(done) = path.filter(|_| !line.trim_start().contains(' ')) {
            return Completed { line: Some(done.path), hint: choices(&done.names) };
        }
        let commands = &self.world.commands;
        let found = commands.complete(&self.world.seen(), &tree.path(&here), line);
        match goto::continued(line, &found) {
            Some((longer, names)) => Completed { line: Some(longer), hint: choices(&names) },
            None => Completed { line: None, hint: Some("no match".to_owned()) },
        }
    }
}

/// `diff PATH`: another state and this one. With flags it is a command.
fn against_paths(words: &[String], world: &World) -> Option<Box<dyn View>> {
    let (command, paths) = words.split_first()?;
    if paths.is_empty() || paths.iter().any(|path| path.starts_with('-')) {
        return None;
    }
    match (command.as_str(), paths) {
        ("diff", [path]) => Some(Box::new(DiffView::against(Against::Path(PathBuf::from(path)), world))),
        _ => None,
    }
}

/// Formats some completion candidates.
fn choices(names: &[String]) -> Option<String> {
    let first = names.iter().take(20).map(|name| escape(name));
    let first: Vec<_> = first.collect();
    match names.len() {
        0 => None,
        n if n <= first.len() => Some(first.join("  ")),
        n => Some(format!("{n} names: {}  …", first.join("  "))),
    }
}

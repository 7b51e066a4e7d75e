//! The commands of our prompt, inside the browser.

use super::complete::Candidates;
use super::ours::OurShell;
use super::{After, Commands as _, words};
use crate::cli;
use crate::cli::common::Common;
use crate::cli::console::Console;
use crate::cli::outcome::{Failure, complain};
use crate::log::Moment;
use crate::tui::{Commands, Completion, Seen, Watch};
use std::io::{self, Write};
use std::path::PathBuf;

/// Runs commands over the state on the screen.
pub(crate) struct Inside {
    path: PathBuf,
    common: Common,
}

impl Inside {
    pub(crate) fn new(path: PathBuf, common: Common) -> Self {
        Self { path, common }
    }

    /// The flags that reproduce the state on the screen.
    fn common(&self, seen: &Seen) -> Common {
        let at = seen.moment.map(Moment::Offset);
        self.common.seeing(at, seen.secrets)
    }
}

impl Commands for Inside {
    fn has(&self, name: &str) -> bool {
        name != "shell" && (OurShell::has(name) || cli::prompt_command().find_subcommand(name).is_some())
    }

    fn words(&self, line: &str, directory: &str) -> Vec<String> {
        let mut words = words::of_line(line);
        if directory != "/" {
            begin_at(&mut words, directory);
        }
        words
    }

    fn complete(&self, seen: &Seen, directory: &str, line: &str) -> Completion {
        let shell = OurShell::new(self.path.clone(), &self.common, &seen.state);
        let Candidates { from, list } = shell.at(directory).complete(line);
        Completion { from, list }
    }

    fn outside(&self, seen: &Seen, words: &[String]) -> Vec<String> {
        let flags = self.common(seen).flags_behind(words);
        match words {
            [help, command, ..] if ["help", "man"].contains(&&**help) => {
                return vec![command.clone(), "--help".to_owned()];
            }
            [help] if help == "help" => return vec!["--help".to_owned()],
            [] => return Vec::new(),
            _ => {}
        }
        let mut outside = words.to_vec();
        if let Some(place) = words::place_of_path(&cli::prompt_command(), words) {
            outside.insert(place, self.path.to_string_lossy().into_owned());
        }
        outside.extend(flags);
        outside
    }

    fn run(&self, seen: &Seen, words: &[String], watch: &Watch) -> String {
        if words.iter().any(|word| word == "--follow" || word == "-f") {
            return "In the browser, press F to follow the log.\n".to_owned();
        }
        let mut out = Bounded { bytes: Vec::new(), watch };
        let mut err = Vec::new();
        // As to a terminal: raw texts of Kafka are escaped.
        let mut console = Console::new(&mut out, &mut err, true);
        let common = self.common(seen);
        let mut shell = OurShell::new(self.path.clone(), &common, &seen.state).in_browser();
        match shell.run(words, &[], &mut console) {
            Ok(After::Done | After::Failed | After::Exit) => {}
            Err(Failure::Cannot(error)) => complain(&error, console.err),
            Err(Failure::Write(error)) => {
                let _ = writeln!(console.err, "kraftlens: {error}");
            }
        }
        let mut bytes = out.bytes;
        bytes.extend(err);
        String::from_utf8_lossy(&bytes).into_owned()
    }
}

/// Makes relative tree paths absolute.
fn begin_at(words: &mut Vec<String>, directory: &str) {
    let takes_nodes = |name: &String| matches!(name.as_str(), "ls" | "cat" | "find" | "tree");
    if !words.first().is_some_and(takes_nodes) {
        return;
    }
    let (nodes, _) = words::operands(&cli::prompt_command(), words);
    if nodes.is_empty() {
        words.insert(1, directory.to_owned());
    }
    for node in nodes {
        if let Some(word) = words.get_mut(node).filter(|word| !word.starts_with('/')) {
            *word = format!("{directory}/{word}");
        }
    }
}

/// The most that a command may print here, in bytes: the tree of a large cluster has gigabytes.
const MOST: usize = 16 << 20;

/// A size-limited buffer that fails once the task is canceled.
struct Bounded<'w> {
    bytes: Vec<u8>,
    watch: &'w Watch,
}

impl Write for Bounded<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if !self.watch.go_on(0) {
            return Err(io::Error::other("the command was canceled"));
        }
        if self.bytes.len().saturating_add(bytes.len()) > MOST {
            let words = "the output exceeds 16 MiB: run it outside the browser ($ shows how)";
            return Err(io::Error::other(words));
        }
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_begin_at_a_directory() {
        for (line, expected) in [
            ("ls", "ls /image"),
            ("cat topics /local", "cat /image/topics /local"),
            ("ls --format json", "ls /image --format json"),
            ("ls --format json topics", "ls --format json /image/topics"),
            ("find --format=json 'a b'", "find --format=json /image/a b"),
            ("info", "info"),
            ("list topics", "list topics"),
        ] {
            let mut words = words::of_line(line);
            begin_at(&mut words, "/image");
            assert_eq!(words.join(" "), expected);
        }
    }
}

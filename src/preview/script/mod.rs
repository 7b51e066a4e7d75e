//! Reads the command lines of Kafka's tools, as they stand in a script or a ticket.
//!
//! A line is understood completely, or the file is refused.

mod acls;
mod configs;
mod connection;
mod options;
mod topics;
mod words;

use super::request::{Command, Request};
use super::{MAX_SCRIPT_BYTES, PreviewError, Stop};
use connection::Connection;
use options::{Grammar, Options};
use words::{Line, Lines};

pub(super) const WHAT_IS_READ: &str = "pass commands of kafka-topics, kafka-configs and kafka-acls \
    that create, alter or delete, or the JSON file of a reassignment";

struct Tool {
    name: &'static str,
    grammar: Grammar,
    /// Gives `None` for a command that changes nothing.
    read: fn(&Options<'_>) -> Result<Option<Request>, Stop>,
}

static TOOLS: [Tool; 3] = [
    Tool { name: "kafka-topics", grammar: topics::GRAMMAR, read: topics::read },
    Tool { name: "kafka-configs", grammar: configs::GRAMMAR, read: configs::read },
    Tool { name: "kafka-acls", grammar: acls::GRAMMAR, read: acls::read },
];

pub(super) fn names_a_tool(bytes: &[u8]) -> bool {
    TOOLS.iter().any(|tool| memchr::memmem::find(bytes, tool.name.as_bytes()).is_some())
}

/// The commands that change something.
pub(super) fn parse(bytes: &[u8]) -> Result<Vec<Command>, PreviewError> {
    if bytes.len() > MAX_SCRIPT_BYTES {
        return Err(PreviewError::new("it is larger than 16 MiB").with_help("split the file"));
    }

    // Only comments may be in another encoding. Some tools of Windows end a file with Ctrl-Z.
    let text = String::from_utf8_lossy(bytes).replace("\r\n", "\n");
    let mut lines = Lines::new(text.trim_end_matches(['\r', '\x1a']));
    let mut connection = Connection::default();
    let mut commands = Vec::new();
    while let Some(line) = lines.next_line()? {
        let request = match read_line(&line, &mut connection) {
            Ok(None) => continue,
            Ok(Some(request)) => Ok(request),
            Err(Stop::Refused(reason)) => Err(reason),
            Err(Stop::Unreadable(error)) => return Err(error.at(line.number)),
        };
        commands.push(Command { line: line.number, request });
    }

    connection.finish()?;
    Ok(commands)
}

fn read_line(line: &Line, connection: &mut Connection) -> Result<Option<Request>, Stop> {
    let words = match line.words.as_slice() {
        [prompt, rest @ ..] if prompt == "$" => rest,
        words => words,
    };
    let [program, arguments @ ..] = words else { return Ok(None) };

    let is_skipped = match (program.as_str(), arguments) {
        ("set", _) => only_sets_shell_options(arguments),
        ("export", [assignment]) => connection.assign(assignment, line.number)?,
        (assignment, []) => connection.assign(assignment, line.number)?,
        _ => false,
    };
    if is_skipped {
        return Ok(None);
    }

    let tool = find_tool(program)?;
    connection.expand(program)?;
    let options = Options::parse(arguments, &tool.grammar)?;
    connection.check(&options, line.number)?;
    (tool.read)(&options)
}

fn find_tool(program: &str) -> Result<&'static Tool, PreviewError> {
    let file = program.rsplit('/').next().unwrap_or(program);
    let name = file.strip_suffix(".sh").unwrap_or(file);

    // With a `=`, the word may be an assignment, and the next one the program.
    let tool = TOOLS.iter().find(|tool| tool.name == name && !program.contains('='));
    tool.ok_or_else(|| {
        PreviewError::new("this is not a command that can be rated").with_help(WHAT_IS_READ)
    })
}

/// Whether the arguments of `set` only say when the shell stops, and what it prints.
fn only_sets_shell_options(arguments: &[String]) -> bool {
    const NAMES: [&str; 4] = ["errexit", "nounset", "pipefail", "xtrace"];
    let mut words = arguments.iter();
    while let Some(word) = words.next() {
        let Some(letters) = word.strip_prefix('-') else { return false };
        let is_known = match letters.trim_start_matches(['e', 'u', 'v', 'x']) {
            "" => !letters.is_empty(),
            "o" => words.next().is_some_and(|name| NAMES.contains(&name.as_str())),
            _ => false,
        };
        if !is_known {
            return false;
        }
    }
    true
}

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
use options::{BOOTSTRAP_SERVER, Grammar, Options};
use words::Lines;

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
    let text = String::from_utf8_lossy(bytes);
    let mut lines = Lines::new(text.trim_end_matches(['\r', '\x1a']));
    let mut connection = Connection::default();
    let mut commands = Vec::new();
    while let Some(line) = lines.next_line()? {
        if line.words_before_crlf.as_deref().is_some_and(is_harmful_by_itself) {
            return Err(PreviewError::new(
                "bash would run only the start of this command, because its lines end in CRLF",
            )
            .with_help("save the file with Unix line ends")
            .at(line.number));
        }
        let request = match read_line(&line.words, line.number, &mut connection) {
            Ok(None) => continue,
            Ok(Some(request)) => Ok(request),
            Err(Stop::Refused(reason)) => Err(reason),
            Err(Stop::Unreadable(error)) => return Err(error.at(line.number)),
        };
        commands.push(Command { line: line.number, request });
    }

    for command in &mut commands {
        if connection.is_forgotten_on(command.line) {
            command.request = Err(format!("{BOOTSTRAP_SERVER} is missing"));
        }
    }
    connection.finish()?;
    Ok(commands)
}

/// Whether the first words of a command are enough to alter what exists. With fewer options, a
/// command can do more: `--remove` without a principal removes the ACLs of all of them.
fn is_harmful_by_itself(words: &[String]) -> bool {
    let mut connection = Connection::default();
    let Ok(Some(request)) = read_line(words, 0, &mut connection) else { return false };
    connection.has_address() && !matches!(request, Request::CreateTopic(_))
}

fn read_line(
    words: &[String],
    line: usize,
    connection: &mut Connection,
) -> Result<Option<Request>, Stop> {
    let words = match words {
        [prompt, rest @ ..] if prompt == "$" => rest,
        words => words,
    };
    let [program, arguments @ ..] = words else { return Ok(None) };

    let is_skipped = match (program.as_str(), arguments) {
        ("set", _) => only_sets_shell_options(arguments),
        ("export", [assignment]) => connection.assign(assignment, line)?,
        (assignment, []) => connection.assign(assignment, line)?,
        _ => false,
    };
    if is_skipped {
        return Ok(None);
    }

    let tool = find_tool(program)?;
    connection.expand(program)?;
    let options = Options::parse(arguments, &tool.grammar)?;
    connection.check(&options, line)?;
    (tool.read)(&options)
}

fn find_tool(program: &str) -> Result<&'static Tool, PreviewError> {
    let file = program.rsplit('/').next().unwrap_or(program);
    let name = file.trim_suffix(".sh");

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

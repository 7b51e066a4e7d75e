//! Joins lines into entries, and splits an entry into its chain of causes.

use super::clock::LogTime;
use super::{LogLine, compile};
use crate::base::ids::Timestamp;
use itertools::Itertools as _;
use memchr::memmem::Finder;
use regex::Regex;
use std::sync::LazyLock;

/// Beyond this, an entry loses the middle of its text or of its frames.
const MAX_ENTRY_BYTES: usize = 64 << 10;
pub(super) const EXCEPTION_CLASS: &str = r"(?:[a-z]\w*\.)*[A-Z][\w$]*(?:Exception|Error)";
const FRAME: &str = r"at [\w$./<>@-]+\([\w$.: ]*\)|\.\.\. \d+ (?:more|common frames)";

/// A level that is first in the line, or follows a time and perhaps a thread.
static HEADER: LazyLock<Regex> = LazyLock::new(|| {
    let up_to_time = r"[ -~\r]*?\d:\d\d[\d:.,+Z-]*(?:\] *| +)(?:[|-] )?";
    let thread = r"\[[ -\\^-~]*\] *";
    let level = r"(?:\[|level=)?(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)[\] :]";
    compile(&format!("^(?:{up_to_time})??(?:{thread})??{level}"))
});
static FRAME_LINE: LazyLock<Regex> = LazyLock::new(|| compile(&format!("^(?:{FRAME})")));
static ANY_FRAME: LazyLock<Regex> = LazyLock::new(|| compile(&format!(" (?:{FRAME})")));
static EXCEPTION_LINE: LazyLock<Regex> =
    LazyLock::new(|| compile(&format!("^{EXCEPTION_CLASS}(?::|$)")));
static CAUSE_START: LazyLock<Regex> =
    LazyLock::new(|| compile(&format!(r"\n|Caused by: |{EXCEPTION_CLASS}: ")));
static LOGGER: LazyLock<Regex> = LazyLock::new(|| compile(r" \((?:kafka|org|state)\.[\w.$]+\)"));

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Level {
    Debug,
    Info,
    Warn,
    Error,
    /// Text that no logger wrote, or that was pasted without its beginning.
    #[default]
    Absent,
}

/// One message with its stack trace.
#[derive(Default)]
pub(super) struct Entry {
    /// Its first line.
    pub line: LogLine,
    pub level: Level,
    /// The message and its exceptions, outermost first.
    pub text: String,
    pub frames: String,
    /// What precedes the message.
    pub header: String,
    /// The true time, if a container runtime or journald has put it before the line.
    pub prefix_time: Option<Timestamp>,
    has_exception: bool,
    /// Whether the lines now arriving belong to a suppressed exception, which is no cause.
    is_in_suppressed: bool,
}

impl Entry {
    /// Makes this the entry that begins with a line.
    pub(super) fn begin(&mut self, line: LogLine, text: &str, prefix_time: Option<Timestamp>) {
        let text = text.trim();
        let (header, level) = find_header(text).unwrap_or_default();
        self.line = line;
        self.level = level;
        text[header.len()..].trim_start().clone_into(&mut self.text);
        self.frames.clear();
        header.clone_into(&mut self.header);
        self.prefix_time = prefix_time;
        self.has_exception = level == Level::Absent && CAUSE_START.is_match(text);
        self.is_in_suppressed = false;
    }

    /// Takes the next line, or returns false if that begins another entry.
    pub(super) fn try_append(&mut self, line: &str) -> bool {
        // Every start lists hundreds of configs.
        if self.level == Level::Info && is_listed_config(line) {
            return true;
        }
        if find_default_header(line).is_some() {
            return false;
        }

        let text = line.trim();
        let is_indented = line.starts_with([' ', '\t']);
        if FRAME_LINE.is_match(text) {
            append_bounded(&mut self.frames, '\n', text);
            return true;
        }
        if find_header(text).is_some()
            || text.starts_with("Exception in thread")
            || reports_death(text)
        {
            return false;
        }

        self.is_in_suppressed =
            text.starts_with("Suppressed: ") || (self.is_in_suppressed && is_indented);
        if self.is_in_suppressed {
            return true;
        }

        let is_exception = EXCEPTION_LINE.is_match(text);
        if text.starts_with("Caused by:") || (is_exception && self.frames.is_empty()) {
            self.has_exception = true;
            append_bounded(&mut self.text, '\n', text);
            return true;
        }

        // After an INFO entry, a line that is not indented is some program's output. An indented
        // one lists a config, whose value may be a secret, or was wrapped when it was pasted.
        if matches!(self.level, Level::Info | Level::Debug) {
            if is_indented && !text.contains('=') {
                append_bounded(&mut self.text, ' ', text);
            }
            return is_indented;
        }
        if is_exception || (self.frames.is_empty() && self.text.len() > MAX_ENTRY_BYTES / 4) {
            return false;
        }
        append_bounded(&mut self.text, ' ', text);
        true
    }

    /// Whether it reports a failure, even if nobody knows the message.
    pub(super) fn is_error(&self) -> bool {
        self.level == Level::Error || (self.level == Level::Absent && self.has_exception)
    }

    /// `None` if neither it nor the prefix of its line has one.
    pub(super) fn time(&self) -> Option<LogTime> {
        LogTime::of_entry(&self.header, self.prefix_time)
    }

    /// The class that wrote it, if the layout shows that.
    pub(super) fn logger(&self) -> Option<&str> {
        Some(LOGGER.find(&self.text)?.as_str().trim_matches([' ', '(', ')']))
    }

    /// The message and each exception in it, innermost first.
    pub(super) fn cause_chain(&self) -> Vec<String> {
        // A trace that was pasted as one line still has its frames.
        let text = ANY_FRAME.replace_all(&self.text, "");
        let text = LOGGER.replace_all(&text, "");

        let mut bounds = vec![0];
        bounds.extend(CAUSE_START.find_iter(&text).map(|found| found.start()));
        bounds.push(text.len());

        let mut chain = Vec::new();
        for (end, start) in bounds.into_iter().rev().tuple_windows() {
            let cause = text[start..end].trim_start_matches("Caused by:");
            let cause = cause.split_whitespace().join(" ");
            if !cause.is_empty() {
                chain.push(cause);
            }
        }
        chain
    }
}

/// `\tnode.id = 1`.
fn is_listed_config(line: &str) -> bool {
    let bytes = line.as_bytes();
    bytes.starts_with(b"\t")
        && !bytes.starts_with(b"\t[")
        && memchr::memchr(b'=', bytes).is_some_and(|at| bytes[at - 1] == b' ')
}

/// Whether the JVM, the kernel or systemd says that Kafka's process has died.
pub(super) fn reports_death(line: &str) -> bool {
    static DEATH: LazyLock<Regex> = LazyLock::new(|| {
        let unit = r"(?:kafka|kraft|confluent)[\w@.-]*\.service";
        let killed = "OOM killer|oom-kill|oomd killed|code=dumped|code=killed, status=9";
        let kernel = r"of memory: Kill(?:ed)? process \d+ \(java\)";
        let jvm = "(?:detected by|insufficient memory for) the Java Runtime";
        compile(&format!("{unit}: [ -~]*(?:{killed})|{kernel}|{jvm}"))
    });
    DEATH.is_match(line)
}

/// The beginning of a line up to its level, if it has one.
fn find_header(line: &str) -> Option<(&str, Level)> {
    const MAX_HEADER_BYTES: usize = 256;
    find_default_header(line).or_else(|| {
        let header = HEADER.find(head(line, MAX_HEADER_BYTES))?.as_str();
        let name = header.trim_end_matches([']', ' ', ':']).rsplit([' ', '[', ']', '=']).next()?;
        Some((header, parse_level(name.as_bytes())?))
    })
}

/// The same for Kafka's default layout, which nearly every line of a large log has.
fn find_default_header(line: &str) -> Option<(&str, Level)> {
    const LEVEL_START: usize = "[2026-01-01 12:00:00,000] ".len();
    let (time, rest) = line.as_bytes().split_at_checked(LEVEL_START)?;
    if !time.starts_with(b"[2") || !time.ends_with(b"] ") {
        return None;
    }
    let length = rest.iter().take("ERROR ".len()).position(|byte| *byte == b' ')?;
    Some((line.get(..=LEVEL_START + length)?, parse_level(&rest[..length])?))
}

/// Splits off an error that follows an entry whose line break was never written.
pub(super) fn split_joined_error(line: &str) -> Option<(&str, &str)> {
    const TIME_END: usize = "[2026-01-01 12:00:00,000".len();
    static LEVELS: LazyLock<[Finder<'static>; 2]> =
        LazyLock::new(|| [Finder::new("] ERROR "), Finder::new("] FATAL ")]);

    let rest = line.as_bytes().get(TIME_END + 1..)?;
    let start = LEVELS.iter().find_map(|level| level.find(rest))? + 1;
    let (torn, error) = line.split_at_checked(start)?;
    find_default_header(error).map(|_| (torn, error))
}

fn parse_level(name: &[u8]) -> Option<Level> {
    match name {
        b"TRACE" | b"DEBUG" => Some(Level::Debug),
        b"INFO" => Some(Level::Info),
        b"WARN" => Some(Level::Warn),
        b"ERROR" | b"FATAL" => Some(Level::Error),
        _ => None,
    }
}

/// At most the first `bytes` bytes.
pub(super) fn head(text: &str, bytes: usize) -> &str {
    (0..=bytes.min(text.len())).rev().find_map(|end| text.get(..end)).unwrap_or_default()
}

/// Makes room if needed, because the innermost cause comes last.
fn append_bounded(all: &mut String, separator: char, more: &str) {
    if all.len() > MAX_ENTRY_BYTES {
        all.truncate(head(all, MAX_ENTRY_BYTES / 2).len());
    }
    all.push(separator);
    all.push_str(more);
}

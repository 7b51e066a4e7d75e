//! One message with its stack trace, and which lines belong to it.

use super::causes::{self, EXCEPTION_CLASS, FRAME};
use super::header::{Header, Level};
use super::time::LogTime;
use crate::server_log::compile;
use crate::server_log::reading::LogLine;
use regex::Regex;
use std::borrow::Cow;
use std::sync::LazyLock;

/// Beyond this, an entry loses the middle of its text or of its frames.
const MAX_ENTRY_BYTES: usize = 64 << 10;

static FRAME_LINE: LazyLock<Regex> = LazyLock::new(|| compile(&format!("^(?:{FRAME})")));
static EXCEPTION_LINE: LazyLock<Regex> =
    LazyLock::new(|| compile(&format!("^{EXCEPTION_CLASS}(?::|$)")));

#[derive(Default)]
pub(crate) struct Entry {
    /// Its first line.
    pub line: LogLine,
    pub level: Level,
    /// The time that it was logged with.
    pub own_time: Option<LogTime>,
    /// The true time, if a container runtime or journald has added it.
    collected_time: Option<LogTime>,
    /// The message and its exceptions, outermost first.
    pub text: String,
    pub frames: String,
    /// Empty unless the layout names it apart from the message.
    logger: String,
    has_exception: bool,
    /// Whether the lines now arriving belong to a suppressed exception, which is no cause.
    is_in_suppressed: bool,
}

impl Entry {
    /// Makes this the entry that begins with a header.
    pub(super) fn begin(&mut self, line: LogLine, header: &Header<'_>, collected: Option<LogTime>) {
        self.line = line;
        self.level = header.level;
        self.own_time = header.time.map(|time| time.with_zone_from(collected));
        self.collected_time = collected.and_then(LogTime::utc).map(LogTime::from_utc);
        header.message.trim().clone_into(&mut self.text);
        self.frames.clear();
        header.logger.clone_into(&mut self.logger);
        self.has_exception =
            self.level == Level::Absent && causes::find_starts(&self.text).next().is_some();
        self.is_in_suppressed = false;
    }

    /// Takes a frame or a listed config, which are most of the lines without a header.
    pub(super) fn try_append_listed(&mut self, line: &str) -> bool {
        if self.level == Level::Info && is_listed_config(line) {
            return true;
        }
        let is_frame = line.starts_with("\tat ") || FRAME_LINE.is_match(line.trim_start());
        if is_frame {
            append_bounded(&mut self.frames, '\n', line);
        }
        is_frame
    }

    /// Takes any other line without a header, or returns false if that begins another entry.
    pub(super) fn try_append(&mut self, line: &str) -> bool {
        let text = line.trim();
        let is_indented = line.starts_with([' ', '\t']);
        if !is_of_trace(text) && begins_output(text) {
            return false;
        }

        self.is_in_suppressed =
            text.starts_with("Suppressed: ") || (self.is_in_suppressed && is_indented);
        if self.is_in_suppressed {
            return true;
        }

        let is_cause = text.starts_with("Caused by:");
        let is_exception = is_cause || EXCEPTION_LINE.is_match(text);
        if is_cause || (is_exception && self.frames.is_empty()) {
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
    pub(crate) fn is_error(&self) -> bool {
        self.level == Level::Error || (self.level == Level::Absent && self.has_exception)
    }

    pub(crate) fn time(&self) -> Option<LogTime> {
        self.own_time.or(self.collected_time)
    }

    /// The class that wrote it, if the layout shows that.
    pub(crate) fn logger(&self) -> Option<&str> {
        if causes::is_class(&self.logger) {
            return Some(&self.logger);
        }
        Some(causes::split_logger(self.text.lines().next()?)?.1)
    }

    /// The message and each exception in it, innermost first.
    pub(crate) fn cause_chain(&self) -> Vec<Cow<'_, str>> {
        causes::split(&self.text)
    }
}

/// Whether a line begins as most exceptions do, so that it has neither a prefix nor a header.
pub(super) fn is_of_trace(line: &str) -> bool {
    ["java.", "org.apache.", "Caused by: "].iter().any(|start| line.starts_with(start))
}

/// Whether the JVM or a start script begins a message of its own with this line.
fn begins_output(line: &str) -> bool {
    line.starts_with("Exception in thread") || line.starts_with("===> ") || reports_death(line)
}

/// `\tnode.id = 1`.
fn is_listed_config(line: &str) -> bool {
    let bytes = line.as_bytes();
    bytes.starts_with(b"\t")
        && !bytes.starts_with(b"\t[")
        && memchr::memchr(b'=', bytes).is_some_and(|at| bytes[at - 1] == b' ')
}

/// Whether the JVM, the kernel or systemd says that Kafka's process has died.
pub(crate) fn reports_death(line: &str) -> bool {
    static DEATH: LazyLock<Regex> = LazyLock::new(|| {
        let unit = r"(?:kafka|kraft|confluent)[\w@.-]*\.service";
        let killed = "OOM killer|oom-kill|oomd killed|code=dumped|code=killed, status=9";
        let kernel = r"of memory: Kill(?:ed)? process \d+ \(java\)";
        let crash = "(?:detected by|insufficient memory for) the Java Runtime";
        // Java: -XX:+ExitOnOutOfMemoryError and -XX:+CrashOnOutOfMemoryError.
        let full_heap = r"(?:Terminating|Aborting) due to java\.lang\.OutOfMemoryError";
        compile(&format!("{unit}: [ -~]*(?:{killed})|{kernel}|{crash}|{full_heap}"))
    });
    DEATH.is_match(line)
}

/// At most the first `bytes` bytes.
pub(crate) fn head(text: &str, bytes: usize) -> &str {
    &text[..text.floor_char_boundary(bytes)]
}

/// Makes room if needed, because the innermost cause comes last.
fn append_bounded(all: &mut String, separator: char, more: &str) {
    if all.len() > MAX_ENTRY_BYTES {
        all.truncate(head(all, MAX_ENTRY_BYTES / 2).len());
    }
    all.push(separator);
    all.push_str(more);
}

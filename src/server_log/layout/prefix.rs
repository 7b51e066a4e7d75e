//! Removes what Docker, Kubernetes, journald and tools such as `grep -n` put before a line.

use super::entry::is_of_trace;
use super::header::Header;
use super::time::{LogTime, SyslogTime};
use crate::server_log::compile;
use regex::Regex;
use std::borrow::Cow;
use std::sync::LazyLock;

/// What a program wrote.
#[derive(Default)]
pub(crate) struct Payload<'a> {
    /// The container, pod or unit that wrote it. Empty if the line does not say.
    pub source: String,
    /// Whether that is a container, which runs one node. A program on a host may run several.
    pub is_of_container: bool,
    pub text: Cow<'a, str>,
    /// Whether the container runtime has split a long line, and the rest follows.
    pub is_partial: bool,
    /// The time in the prefix.
    pub time: Option<LogTime>,
    pub(super) syslog_time: Option<SyslogTime>,
}

/// The month is in the language of the user who ran `journalctl`.
const SYSLOG_TIME: &str = r" ?(?u:[^ \[{])+(?: \d\d?)? [ \d]?\d \d\d:[\d:.,]+";
/// `journalctl -o short-full`, `short-monotonic` and `short-unix`.
const OTHER_JOURNAL_TIME: &str =
    r"(?u:[^ \[{])+ \d{4}-\d\d-\d\d [\d:]+ [\w+-]+|\[ *\d+\.\d+\]|\d+\.\d+";
const TIME: &str = r"\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-][\d:]+)";

static COLOR: LazyLock<Regex> = LazyLock::new(|| compile(r"\x1b\[[\d;]*[mK]"));
/// `cat -n`, `grep -n` and `grep -H`. The group is the beginning of what follows.
static LINE_NUMBER: LazyLock<Regex> = LazyLock::new(|| {
    let file = r"[\w./-]+\.log[\d.-]*[:-]";
    let place = format!(r"{file}\d+[:-]|{file}|\d+[:-]");
    compile(&format!(r"^ *\d+(?:\t|$)|^(?:{place})([\t -/:-~]|\d{{4}}-\d\d-)"))
});

/// In the order in which they nest. The group of each is the source.
static SOURCE_PREFIXES: LazyLock<[Regex; 5]> = LazyLock::new(|| {
    let time = format!("{SYSLOG_TIME}|{OTHER_JOURNAL_TIME}|{TIME}");
    let journald = format!(r"^(?:{time}) ([\w.-]+ [\w.@/-]+)\[\d+\]: ?");
    let kernel = format!(r"^(?:{time}) ([\w.-]+ kernel): ");
    // Without a process ID, only its lower case tells a host from a level.
    let syslog = format!(r"^(?:{SYSLOG_TIME}) ([a-z][\w.-]* [\w.@/-]+): ");
    let docker_compose = r"^(?:\d{4}-\d\d-\d\d [\d:.]+ )?([\w.-]+) +\| ?";
    let kubectl = r"^\[(pod/[\w./-]+)\] ?";
    [&*journald, &kernel, &syslog, docker_compose, kubectl].map(compile)
});

/// `--timestamps`, the files of a container runtime, and Docker Desktop.
static TIME_PREFIX: LazyLock<Regex> = LazyLock::new(|| {
    compile(&format!(
        r"^(?:{TIME}(?: std(?:out|err) [FP])?|\d{{4}}-\d\d-\d\d [\d:.]+(?: \|)?)(?:[ \t]|$)"
    ))
});

/// stern writes `[NAMESPACE] POD CONTAINER` without a delimiter. So these words are a prefix only
/// before a time or JSON, or if they have been one before.
fn find_stern_prefix(line: &str, is_known_source: impl Fn(&str) -> bool) -> Option<&str> {
    static BEFORE_ENTRY: LazyLock<Regex> = LazyLock::new(|| {
        let name = r"[a-z][a-z\d.-]*";
        let entry = r#"\[?\d{4}-\d\d-\d\d[T ]\d|\{""#;
        compile(&format!(r"^((?:{name} )?{name}-[a-z\d]+ {name} )(?:{entry})"))
    });
    if let Some(found) = BEFORE_ENTRY.captures(line) {
        return Some(found.get(1)?.as_str());
    }
    let word_ends = line.match_indices(' ').skip(1).take(2);
    word_ends.map(|(end, _)| &line[..=end]).find(|prefix| is_known_source(prefix))
}

/// Whether a line is as Kafka wrote it, which most lines of most logs are.
pub(crate) fn is_bare(line: &str) -> bool {
    (matches!(line.as_bytes(), [b'[', b'2', _, _, _, b'-', ..])
        || line.starts_with('\t')
        || is_of_trace(line))
        && memchr::memchr(b'\x1b', line.as_bytes()).is_none()
}

/// Unwraps one line, which is without its line break.
pub(crate) fn unwrap_line(line: &str, is_known_source: impl Fn(&str) -> bool) -> Payload<'_> {
    let line = COLOR.replace_all(line, "");
    if is_bare(&line) {
        return Payload { text: line, ..Payload::default() };
    }

    let mut rest = &*line;
    if let Some(found) = LINE_NUMBER.captures(rest) {
        rest = &rest[found.get(1).map_or(found[0].len(), |next| next.start())..];
    }
    let mut payload = Payload::default();
    for prefix in &*SOURCE_PREFIXES {
        if let Some(found) = prefix.captures(rest) {
            payload.source = found[1].to_owned();
            // journald names a host and a program.
            payload.is_of_container = !payload.source.contains(' ');
            if !payload.is_of_container {
                payload.syslog_time = SyslogTime::parse(&found[0]);
            }
            rest = &rest[found[0].len()..];
        }
    }
    if payload.source.is_empty()
        && let Some(prefix) = find_stern_prefix(rest, is_known_source)
    {
        payload.source = prefix.to_owned();
        payload.is_of_container = true;
        rest = &rest[prefix.len()..];
    }
    if let Some(time) = TIME_PREFIX.find(rest) {
        payload.is_partial = time.as_str().ends_with(" P ");
        // Before a header without a time, this one belongs to the entry.
        let after = &rest[time.end()..];
        let lacks_time =
            Header::parse(after.trim_start()).is_some_and(|header| header.time.is_none());
        if !lacks_time || Header::parse(rest).is_none() {
            rest = after;
        }
    }

    // Only the first line of an entry needs its time.
    if !rest.starts_with('\t') {
        payload.time = LogTime::find(&line[..line.len() - rest.len()]);
    }

    // rsyslog writes a tab as #011.
    payload.text = rest.replace("#011", "\t").into();
    payload
}

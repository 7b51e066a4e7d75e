//! Removes what Docker, Kubernetes, journald and JSON layouts put around a line.

use super::clock::LogTime;
use super::compile;
use crate::base::ids::Timestamp;
use regex::Regex;
use serde_json::Value;
use std::borrow::Cow;
use std::sync::LazyLock;

/// What a program wrote.
#[derive(Default)]
pub(super) struct Payload<'a> {
    /// The container, pod or unit that wrote it. Empty if the line does not say.
    pub source: String,
    /// Whether that is a container, which runs one node. A program on a host may run several.
    pub is_of_container: bool,
    /// One line, or several if a JSON layout has packed them together.
    pub text: Cow<'a, str>,
    /// Whether the container runtime has split a long line, and the rest follows.
    pub is_partial: bool,
    /// The time in the prefix, if that has a zone.
    pub time: Option<Timestamp>,
}

const SYSLOG_TIME: &str = r"\w{3} [ \d]\d [\d:.]+";
const TIME: &str = r"\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-][\d:]+)";

static COLOR: LazyLock<Regex> = LazyLock::new(|| compile(r"\x1b\[[\d;]*[mK]"));
static JSON_ERROR: LazyLock<Regex> =
    LazyLock::new(|| compile(r#"(?i)(?:level|severity)": ?"(?:error|fatal)""#));

/// In the order in which they nest. The group of each is the source.
static SOURCE_PREFIXES: LazyLock<[Regex; 4]> = LazyLock::new(|| {
    let journald = format!(r"^(?:{SYSLOG_TIME}|{TIME}) ([\w.-]+ [\w.@/-]+)\[\d+\]: ?");
    let kernel = format!(r"^(?:{SYSLOG_TIME}|{TIME}) ([\w.-]+ kernel): ");
    let docker_compose = r"^(?:\d{4}-\d\d-\d\d [\d:.]+ )?([\w.-]+) +\| ?";
    let kubectl = r"^\[(pod/[\w./-]+)\] ?";
    [compile(&journald), compile(&kernel), compile(docker_compose), compile(kubectl)]
});

/// `--timestamps`, the files of a container runtime, and Docker Desktop.
static TIME_PREFIX: LazyLock<Regex> = LazyLock::new(|| {
    compile(&format!(
        r"^(?:{TIME}(?: std(?:out|err) [FP])?|\d{{4}}-\d\d-\d\d [\d:.]+(?: \|)?)(?: |$)"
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
pub(super) fn is_bare(line: &str) -> bool {
    (line.starts_with("[2") || line.starts_with('\t'))
        && memchr::memchr(b'\x1b', line.as_bytes()).is_none()
}

/// Unwraps one line, which is without its line break.
pub(super) fn unwrap_line(line: &str, is_known_source: impl Fn(&str) -> bool) -> Payload<'_> {
    let line = COLOR.replace_all(line, "");
    if is_bare(&line) {
        return Payload { text: line, ..Payload::default() };
    }

    let mut rest = &*line;
    let mut payload = Payload::default();
    for prefix in &*SOURCE_PREFIXES {
        if let Some(found) = prefix.captures(rest) {
            payload.source = found[1].to_owned();
            // journald names a host and a program.
            payload.is_of_container = !payload.source.contains(' ');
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
        // Before a level, the time belongs to the entry.
        let after = &rest[time.end()..];
        if !["ERROR ", "FATAL ", "WARN ", "INFO "].iter().any(|level| after.starts_with(level)) {
            rest = after;
        }
    }

    // Only the first line of an entry needs its time.
    if !rest.starts_with('\t') {
        payload.time = LogTime::find(&line[..line.len() - rest.len()]).and_then(LogTime::utc);
    }

    // rsyslog writes a tab as #011.
    payload.text = rest.replace("#011", "\t").into();
    while payload.text.starts_with('{')
        && let Some(inner) = unwrap_json(&payload.text, &mut payload.time)
    {
        payload.text = inner.into();
    }

    // An error in another JSON layout, or one that was cut, is still an error.
    if payload.text.starts_with('{') && JSON_ERROR.is_match(&payload.text) {
        payload.text = format!("ERROR {}", payload.text).into();
    }
    payload
}

/// Reads Docker's json-file, `journalctl -o json`, and the Logstash and ECS layouts of Log4j. The
/// result is shorter than `line`. Sets `prefix_time` if Docker has added one.
fn unwrap_json(line: &str, prefix_time: &mut Option<Timestamp>) -> Option<String> {
    let object: Value = serde_json::from_str(line).ok()?;
    let first_of = |paths: &[&str]| paths.iter().find_map(|path| object.pointer(path)?.as_str());

    let mut text = first_of(&["/log", "/MESSAGE", "/message", "/msg"])?.to_owned();
    if let Some(time) = first_of(&["/time"]).and_then(LogTime::find) {
        *prefix_time = time.utc();
    }
    if let Some(level) = first_of(&["/level", "/log.level", "/severity"]) {
        let time = first_of(&["/@timestamp", "/timestamp"]).unwrap_or_default();
        text = format!("[{time}] {} {text}", level.to_ascii_uppercase());
    }
    let traces = ["/exception/stacktrace", "/error.stack_trace", "/stack_trace", "/exception"];
    if let Some(trace) = first_of(&traces) {
        text = format!("{text}\n{trace}");
    }
    Some(text)
}

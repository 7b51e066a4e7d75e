//! The JSON layouts of Log4j and Logback, and the JSON that collectors put around a line.

use super::header::{Header, Level};
use super::time::LogTime;
use crate::base::ids::Timestamp;
use crate::server_log::compile;
use regex::Regex;
use serde_json::Value;
use std::fmt::Write as _;
use std::sync::LazyLock;

const MESSAGES: [&str; 4] = ["/log", "/MESSAGE", "/message", "/msg"];
const LEVELS: [&str; 4] = ["/level", "/log.level", "/log/level", "/severity"];
const LOGGERS: [&str; 4] = ["/loggerName", "/logger_name", "/log.logger", "/logger"];
const TIMES: [&str; 4] = ["/@timestamp", "/timestamp", "/time", "/ts"];
const TRACES: [&str; 6] = [
    "/exception/stacktrace",
    "/error.stack_trace",
    "/error/stack_trace",
    "/stack_trace",
    "/thrown/extendedStackTrace",
    "/exception",
];

/// An entry, or a line that a collector has wrapped.
pub(super) struct JsonLine {
    /// The message and its stack trace. It is shorter than the JSON.
    pub text: String,
    /// `None` for a wrapped line.
    pub level: Option<Level>,
    pub time: Option<LogTime>,
    pub logger: String,
}

impl JsonLine {
    pub(super) fn parse(line: &str) -> Option<Self> {
        if !line.starts_with('{') {
            return None;
        }
        let object: Value = serde_json::from_str(line).ok()?;
        let first_of =
            |paths: &[&str]| paths.iter().find_map(|path| object.pointer(path)?.as_str());

        let mut text = first_of(&MESSAGES)?.to_owned();
        let mut level = first_of(&LEVELS).and_then(|it| Level::parse(it.to_uppercase().as_bytes()));
        // A collector may guess a level, but the line has the true one.
        if Header::parse(&text).is_some_and(|header| header.time.is_some()) {
            level = None;
        }

        match first_of(&TRACES) {
            Some(trace) => text.extend(["\n", trace]),
            None => append_thrown(&mut text, &object["thrown"]),
        }
        let mut time = first_of(&TIMES).and_then(LogTime::find);
        time = time.or_else(|| find_epoch_millis(&object).map(Timestamp).map(LogTime::from_utc));
        Some(Self { text, level, time, logger: first_of(&LOGGERS).unwrap_or_default().to_owned() })
    }
}

/// The time of Log4j's JsonLayout, or that of `journalctl -o json`.
fn find_epoch_millis(object: &Value) -> Option<i64> {
    if let Some(seconds) = object["instant"]["epochSecond"].as_u64() {
        let nanos = object["instant"]["nanoOfSecond"].as_u64().unwrap_or(0);
        return i64::try_from(seconds.checked_mul(1000)?.checked_add(nanos / 1_000_000)?).ok();
    }
    let micros = object["__REALTIME_TIMESTAMP"].as_str().and_then(|it| it.parse::<i64>().ok());
    object["timeMillis"].as_i64().or(micros.map(|micros| micros / 1000))
}

/// Writes an exception of Log4j's JsonLayout as Java would print it.
fn append_thrown(text: &mut String, mut thrown: &Value) {
    let mut introduction = "";
    while let Some(class) = thrown["name"].as_str() {
        text.extend(["\n", introduction, class]);
        if let Some(message) = thrown["message"].as_str() {
            text.extend([": ", message]);
        }
        for frame in thrown["extendedStackTrace"].as_array().into_iter().flatten() {
            if let Some((class, method)) = frame["class"].as_str().zip(frame["method"].as_str()) {
                _ = write!(text, "\n\tat {class}.{method}()");
            }
        }
        thrown = &thrown["cause"];
        introduction = "Caused by: ";
    }
}

pub(super) fn has_error_level(line: &str) -> bool {
    static ERROR: LazyLock<Regex> =
        LazyLock::new(|| compile(r#"(?i)(?:level|severity)" ?: ?"(?:error|fatal)""#));
    line.starts_with('{') && ERROR.is_match(line)
}

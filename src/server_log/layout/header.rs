//! What a pattern layout puts before a message: a time, a level, a thread and a logger.

use super::entry::{head, is_of_trace};
use super::time::LogTime;
use crate::server_log::compile;
use memchr::memmem::Finder;
use regex::Regex;
use std::sync::LazyLock;

const MAX_HEADER_BYTES: usize = 256;

/// A level that is first in the line, or follows a time and perhaps a thread.
static UP_TO_LEVEL: LazyLock<Regex> = LazyLock::new(|| {
    let up_to_time = r"[ -~\r]*?\d:\d\d[\d:.,+Z-]*(?:\] *| +)(?:[|-] )?";
    let thread = r"\[[ -\\^-~]*\] *";
    let level = r"(?:\[|level=)?(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)[\] :]";
    compile(&format!("^(?:{up_to_time})??(?:{thread})??{level}"))
});

/// A logger between the level and the message, as in Strimzi's `[main] BrokerServer:53 - `.
static LOGGER: LazyLock<Regex> = LazyLock::new(|| {
    // The context with which a message begins is in brackets too, but has an equals sign.
    let thread = r"(?:\d+ --- )?\[[ -<>-\\^-~]*\] +";
    let name = r"[A-Za-z][\w$]*";
    let after_thread = format!(r"{thread}({name}(?:\.{name})*)(?::\d+)?");
    let alone = format!(r"({name}(?:\.{name})+)(?::\d+)?|({name}):\d+");
    compile(&format!("^(?:{after_thread}|{alone}) +[-:] "))
});

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Level {
    Debug,
    Info,
    Warn,
    Error,
    /// Text that no logger wrote, or that was pasted without its beginning.
    #[default]
    Absent,
}

impl Level {
    pub(super) fn parse(name: &[u8]) -> Option<Self> {
        match name {
            b"TRACE" | b"DEBUG" => Some(Self::Debug),
            b"INFO" => Some(Self::Info),
            b"WARN" | b"WARNING" => Some(Self::Warn),
            b"ERROR" | b"FATAL" => Some(Self::Error),
            _ => None,
        }
    }
}

/// The first line of an entry.
pub(super) struct Header<'a> {
    pub level: Level,
    pub time: Option<LogTime>,
    /// Empty unless the layout names it before the message.
    pub logger: &'a str,
    pub message: &'a str,
}

impl<'a> Header<'a> {
    pub(super) fn absent(message: &'a str) -> Self {
        Self { level: Level::Absent, time: None, logger: "", message }
    }

    /// Only for Kafka's default layout, which nearly every line of a large log has.
    pub(super) fn parse_default(line: &'a str) -> Option<Self> {
        const LEVEL_START: usize = "[2026-01-01 12:00:00,000] ".len();
        let (time, rest) = line.as_bytes().split_at_checked(LEVEL_START)?;
        if !time.starts_with(b"[2") || !time.ends_with(b"] ") {
            return None;
        }
        let length = rest.iter().take("ERROR ".len()).position(|byte| *byte == b' ')?;
        Some(Self {
            level: Level::parse(&rest[..length])?,
            time: LogTime::parse(&time[1..]),
            logger: "",
            message: line.get(LEVEL_START + length + 1..)?,
        })
    }

    /// For any layout.
    pub(super) fn parse(line: &'a str) -> Option<Self> {
        if is_of_trace(line) {
            return None;
        }
        let start = UP_TO_LEVEL.find(head(line, MAX_HEADER_BYTES))?.as_str();
        let name = start.trim_end_matches([']', ' ', ':']).rsplit([' ', '[', ']', '=']).next()?;
        let mut header = Self {
            level: Level::parse(name.as_bytes())?,
            time: LogTime::find(start),
            logger: "",
            message: line[start.len()..].trim_start(),
        };

        if let Some(found) = LOGGER.captures(head(header.message, MAX_HEADER_BYTES)) {
            let (all, [logger]) = found.extract();
            header.logger = logger;
            header.message = &header.message[all.len()..];
        }
        Some(header)
    }
}

/// Splits off an error that follows an entry whose line break was never written.
pub(super) fn split_joined_error(line: &str) -> Option<(&str, &str)> {
    static TIME_START: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("[20"));
    TIME_START.find_iter(line.as_bytes().get(1..)?).find_map(|start| {
        let (torn, rest) = line.split_at_checked(start + 1)?;
        (Header::parse_default(rest)?.level == Level::Error).then_some((torn, rest))
    })
}

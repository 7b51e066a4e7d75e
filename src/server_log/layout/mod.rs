//! Turns lines into entries, whichever layout and whichever collector wrote them.
//!
//! Nothing outside this module knows what a line looks like.

mod causes;
mod entry;
mod header;
mod json;
mod order;
mod prefix;
mod time;

pub(super) use causes::{Chain, EXCEPTION_CLASS};
pub(super) use entry::{Entry, head, reports_death};
pub(super) use header::Level;
pub(super) use prefix::{Payload, is_bare, unwrap_line};
pub(super) use time::{HOUR_MS, MINUTE_MS, is_before};
pub use time::{LogTime, UtcOffset};

use super::reading::LogLine;
use header::Header;
use json::JsonLine;
use order::Order;

/// The rest of a longer line is skipped.
pub(super) const MAX_LINE_BYTES: usize = 128 << 10;

/// Joins the lines of one stream, such as a file or a container, into entries. Each method passes
/// the entries that it completes to `emit`.
#[derive(Default)]
pub(super) struct Joiner {
    /// Its buffers are reused, since most entries are dropped unread.
    entry: Entry,
    is_entry_open: bool,
    /// The beginning of a line that the container runtime has split.
    partial_line: String,
    /// A JSON object that spans several lines, and where it begins.
    open_object: Option<(LogLine, String)>,
    /// Whether the last JSON object was only a collector's wrapper around a line.
    has_wrapped_lines: bool,
    order: Order,
    /// The last line that had a level.
    pub last_entry_line: Option<LogLine>,
}

impl Joiner {
    /// Takes a line for which [`is_bare`] holds.
    pub(super) fn add_bare(&mut self, line: LogLine, text: &str, emit: &mut impl FnMut(&Entry)) {
        self.close_object(None, emit);
        let mut rest = text;
        if let Some((torn, error)) = header::split_joined_error(text) {
            self.add_plain(line, torn, None, emit);
            rest = error;
        }
        self.add_plain(line, rest, None, emit);
    }

    pub(crate) fn add(
        &mut self,
        line: LogLine,
        payload: &Payload<'_>,
        emit: &mut impl FnMut(&Entry),
    ) {
        if let Some(time) = &payload.syslog_time {
            self.order.add_syslog_time(time);
        }
        if self.partial_line.len() < MAX_LINE_BYTES {
            self.partial_line.push_str(&payload.text);
        }
        if payload.is_partial {
            return;
        }
        let mut text = std::mem::take(&mut self.partial_line);
        let mut collected = payload.time;
        while let Some(json) = JsonLine::parse(&text) {
            // A collector may guess a level for each line of a stack trace too, but no logger.
            let is_of_trace = json.text.starts_with('\t') || entry::is_of_trace(&json.text);
            let is_guessed = is_of_trace && self.has_wrapped_lines && json.logger.is_empty();
            if json.level.is_some() && !is_guessed {
                self.has_wrapped_lines = false;
                self.close_object(None, emit);
                return self.add_json(line, &json, collected, emit);
            }
            self.has_wrapped_lines = true;
            collected = json.time.or(collected);
            text = json.text;
        }
        let text = text.trim_end_matches(['\r', '\n']);

        // Log4j's JsonLayout indents its objects, unless it is told to be compact.
        if let Some((_, object)) = &mut self.open_object
            && (text.starts_with(' ') || text == "}")
        {
            if object.len() < MAX_LINE_BYTES {
                object.extend(["\n", text]);
            }
            if text == "}" {
                self.close_object(collected, emit);
            }
            return;
        }
        self.close_object(None, emit);
        if text == "{" || text == ", {" {
            self.open_object = Some((line, "{".to_owned()));
        } else {
            self.add_text(line, text, collected, emit);
        }
    }

    /// Ends a log at its last line. Returns whether its newest entry came first.
    pub(super) fn close(&mut self, line: LogLine, emit: &mut impl FnMut(&Entry)) -> bool {
        self.add(line, &Payload::default(), emit);
        self.close_entry(emit);
        std::mem::take(&mut self.order).is_reversed()
    }

    fn close_object(&mut self, collected: Option<LogTime>, emit: &mut impl FnMut(&Entry)) {
        let Some((line, object)) = self.open_object.take() else { return };
        match JsonLine::parse(&object) {
            Some(json) if json.level.is_some() => self.add_json(line, &json, collected, emit),
            _ => self.add_text(line, &object, collected, emit),
        }
    }

    /// `collected` is the time that a collector has added.
    fn add_json(
        &mut self,
        line: LogLine,
        json: &JsonLine,
        collected: Option<LogTime>,
        emit: &mut impl FnMut(&Entry),
    ) {
        let (message, rest) = json.text.split_once('\n').unwrap_or((&json.text, ""));
        let level = json.level.unwrap_or_default();
        let header = Header { level, time: json.time, logger: &json.logger, message };
        self.begin_entry(line, &header, collected, emit);
        for text in rest.lines() {
            self.add_plain(line, text, collected, emit);
        }
    }

    fn add_text(
        &mut self,
        line: LogLine,
        text: &str,
        collected: Option<LogTime>,
        emit: &mut impl FnMut(&Entry),
    ) {
        // An error in another JSON layout, or one that was cut, is still an error.
        if json::has_error_level(text) {
            let header = Header { level: Level::Error, ..Header::absent(text) };
            return self.begin_entry(line, &header, collected, emit);
        }
        for text in text.lines() {
            self.add_plain(line, text, collected, emit);
        }
    }

    fn add_plain(
        &mut self,
        line: LogLine,
        text: &str,
        collected: Option<LogTime>,
        emit: &mut impl FnMut(&Entry),
    ) {
        if let Some(header) = Header::parse_default(text) {
            return self.begin_entry(line, &header, collected, emit);
        }
        if (self.is_entry_open && self.entry.try_append_listed(text)) || text.trim().is_empty() {
            return;
        }

        match Header::parse(text.trim()) {
            Some(header) => {
                if header.time.is_none()
                    && let Some(before) = text.trim().strip_suffix(header.message)
                    && let Some(time) = time::find_time_of_day(before)
                {
                    self.order.add_time_of_day(time);
                }
                self.begin_entry(line, &header, collected, emit);
            }
            None if self.is_entry_open && self.entry.try_append(text) => {}
            None => self.begin_entry(line, &Header::absent(text), collected, emit),
        }
    }

    fn begin_entry(
        &mut self,
        line: LogLine,
        header: &Header<'_>,
        collected: Option<LogTime>,
        emit: &mut impl FnMut(&Entry),
    ) {
        self.close_entry(emit);
        self.entry.begin(line, header, collected);
        self.is_entry_open = true;
        if header.level == Level::Absent {
            return;
        }
        self.last_entry_line = Some(line);
        if let Some(time) = header.time.or(collected) {
            self.order.add(time);
        }
    }

    fn close_entry(&mut self, emit: &mut impl FnMut(&Entry)) {
        if std::mem::take(&mut self.is_entry_open) {
            emit(&self.entry);
        }
    }
}

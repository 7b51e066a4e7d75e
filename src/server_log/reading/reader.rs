//! Splits logs into lines, and sorts these by the stream that they came from.

use super::failures::Rank;
use super::prefix::Payload;
use super::process::{Process, Shared};
use super::{LogLine, ServerLog, compile, entry, prefix, subjects};
use crate::base::ids::NodeId;
use crate::query::tree::Secrets;
use regex::Regex;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::{self, BufRead, Read as _};
use std::sync::LazyLock;

/// The rest of a longer line is skipped.
const MAX_LINE_BYTES: usize = 128 << 10;
/// The lines of further containers are read as those of one.
const MAX_PROCESSES: usize = 200;
/// How much of a log is searched for the ID of its node. A start prints all configs before that.
const HEAD_BYTES: u64 = 256 << 10;

/// Who wrote a log. The logs of one node continue each other, but the start of another node must
/// not end its failure.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Writer {
    Node(NodeId),
    /// The log with this number, which names no node.
    Unnamed(Option<usize>),
}

/// The streams of one writer.
struct Processes {
    /// That of the lines without a prefix, which most logs consist of.
    bare: Process,
    by_prefix: BTreeMap<String, Process>,
}

impl Processes {
    fn new(log: Option<usize>) -> Self {
        Self { bare: Process::new(first_index(log), false), by_prefix: BTreeMap::new() }
    }

    fn find(&mut self, payload: &Payload<'_>, log: Option<usize>) -> &mut Process {
        let source = &payload.source;
        let count = self.by_prefix.len();
        if source.is_empty() || (count == MAX_PROCESSES && !self.by_prefix.contains_key(source)) {
            return &mut self.bare;
        }
        let new = || Process::new(first_index(log) + count + 1, payload.is_of_container);
        self.by_prefix.entry(source.clone()).or_insert_with(new)
    }

    fn all(&mut self) -> impl Iterator<Item = &mut Process> {
        std::iter::once(&mut self.bare).chain(self.by_prefix.values_mut())
    }

    fn into_all(self) -> impl Iterator<Item = Process> {
        std::iter::once(self.bare).chain(self.by_prefix.into_values())
    }

    /// The source on a host that was the last to write an entry with a level.
    fn find_last_logger(&self, host: &str) -> Option<String> {
        let all = self.by_prefix.iter();
        let on_host = all.filter(|(source, _)| source.split(' ').next() == Some(host));
        let loggers = on_host.filter_map(|(source, it)| Some((it.last_entry_line?, source)));
        loggers.max().map(|(_, source)| source.clone())
    }
}

/// Each log has a range of [`Process::index`].
fn first_index(log: Option<usize>) -> usize {
    log.unwrap_or(0) * (MAX_PROCESSES + 1)
}

/// Reads several logs into one [`ServerLog`].
#[derive(Default)]
pub(crate) struct ServerLogReader {
    processes: BTreeMap<Writer, Processes>,
    user: Option<(u32, u32)>,
    shared: Shared,
}

impl ServerLogReader {
    pub(crate) fn new(secrets: Secrets) -> Self {
        Self { shared: Shared { secrets, ..Shared::default() }, ..Self::default() }
    }

    /// Reads any bytes to their end. `start` is line 0 of their log. Returns whether any of their
    /// lines has a level such as INFO.
    pub(crate) fn add(&mut self, mut input: impl BufRead, start: LogLine) -> io::Result<bool> {
        let log = start.log;
        let mut head = Vec::new();
        input.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
        let node = subjects::find_logging_node(&decode(&head));
        let writer = node.map_or(Writer::Unnamed(log), Writer::Node);
        let processes = self.processes.entry(writer).or_insert_with(|| Processes::new(log));

        // Beside line feeds, a carriage return is only that of a progress bar.
        let line_break =
            if head.contains(&b'\r') && !head.contains(&b'\n') { b'\r' } else { b'\n' };
        let mut position = start;
        for_each_line(head.as_slice().chain(input), line_break, |line| {
            position.number += 1;
            if prefix::is_bare(line) {
                let mut rest = line;
                if let Some((torn, error)) = entry::split_joined_error(line) {
                    processes.bare.add_line(position, torn, None, &mut self.shared);
                    rest = error;
                }
                processes.bare.add_line(position, rest, None, &mut self.shared);
            } else {
                self.user = find_user(line).or(self.user);
                add_wrapped_line(processes, &mut self.shared, position, line);
            }
        })?;

        for process in processes.all() {
            let unfinished = std::mem::take(&mut process.partial_line);
            process.add_line(position, &unfinished, None, &mut self.shared);
            process.close_entry(&mut self.shared);
        }
        Ok(processes.all().any(|it| it.last_entry_line.is_some_and(|line| line.log == log)))
    }

    pub(crate) fn finish(self) -> ServerLog {
        let Shared { occurrences, first_error, error_count, .. } = self.shared;
        let mut log = ServerLog {
            failures: Vec::new(),
            runs: Vec::new(),
            errors: first_error.map(|line| (line, error_count)),
            has_log_entries: false,
            user: self.user,
            occurrences,
            anchors: BTreeMap::new(),
        };
        for mut process in self.processes.into_values().flat_map(Processes::into_all) {
            log.has_log_entries |= process.last_entry_line.is_some();
            log.anchors.insert(process.index, std::mem::take(&mut process.anchors));
            let (failures, runs) = process.finish();
            log.failures.extend(failures);
            log.runs.extend(runs);
        }
        log.failures.sort_by_key(Rank::of);
        log
    }
}

/// A chat program pastes spaces as no-break spaces.
fn decode(bytes: &[u8]) -> Cow<'_, str> {
    // The strict decoder is several times as fast.
    let text = str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes), Cow::from);
    if memchr::memchr(0xa0, bytes).is_none() {
        return text;
    }
    text.replace('\u{a0}', " ").into()
}

/// Passes each line without its line break. Only one that spans two buffers is copied.
fn for_each_line(
    mut input: impl BufRead,
    line_break: u8,
    mut add: impl FnMut(&str),
) -> io::Result<()> {
    let mut add_lines = |bytes: &[u8]| {
        let text = &*decode(bytes);
        let mut start = 0;
        for end in memchr::memchr_iter(line_break, text.as_bytes()) {
            let line = &text[start..end];
            let line = line.trim_start_matches(['\0', '\u{feff}']).trim_end_matches('\r');
            add(if line.len() > MAX_LINE_BYTES { entry::head(line, MAX_LINE_BYTES) } else { line });
            start = end + 1;
        }
    };

    let mut unfinished = Vec::new();
    loop {
        let buffer = match input.fill_buf() {
            Ok([]) => break,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            result => result?,
        };
        let mut rest = buffer;
        let breaks = memchr::memchr(line_break, buffer).zip(memchr::memrchr(line_break, buffer));
        if let Some((first, last)) = breaks {
            unfinished.extend_from_slice(&buffer[..=first]);
            add_lines(&unfinished);
            unfinished.clear();
            add_lines(&buffer[first + 1..=last]);
            rest = &buffer[last + 1..];
        }
        // A log that was truncated while it was open can begin with any number of zeros.
        if unfinished.iter().all(|byte| *byte == 0) {
            unfinished.clear();
        }
        if unfinished.len() < MAX_LINE_BYTES {
            unfinished.extend_from_slice(rest);
        }
        let length = buffer.len();
        input.consume(length);
    }

    if !unfinished.is_empty() {
        unfinished.push(line_break);
        add_lines(&unfinished);
    }
    Ok(())
}

/// The output of `id`, with which the logs of the usual container images begin.
fn find_user(line: &str) -> Option<(u32, u32)> {
    static ID: LazyLock<Regex> = LazyLock::new(|| compile(r"\buid=(\d+)[\w().-]* gid=(\d+)"));
    let found = ID.captures(line)?;
    Some((found[1].parse().ok()?, found[2].parse().ok()?))
}

fn add_wrapped_line(processes: &mut Processes, shared: &mut Shared, number: LogLine, line: &str) {
    let mut payload = prefix::unwrap_line(line, |source| processes.by_prefix.contains_key(source));

    // These two write about all programs of a host. Kafka's death belongs to Kafka's own log, where
    // a later start can end it.
    if let Some((host, "systemd" | "kernel")) = payload.source.split_once(' ') {
        if !entry::reports_death(&payload.text) {
            return;
        }
        if let Some(source) = processes.find_last_logger(host) {
            payload.source = source;
        }
    }

    let process = processes.find(&payload, number.log);
    if process.partial_line.len() < MAX_LINE_BYTES {
        process.partial_line.push_str(&payload.text);
    }
    if !payload.is_partial {
        for line in std::mem::take(&mut process.partial_line).lines() {
            process.add_line(number, line, payload.time, shared);
        }
    }
}

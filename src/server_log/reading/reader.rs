//! Splits logs into lines, and sorts these by the stream that they came from.

use super::failures::Rank;
use super::process::{Process, Shared};
use super::{LogLine, ServerLog, subjects};
use crate::base::ids::NodeId;
use crate::query::tree::Secrets;
use crate::server_log::compile;
use crate::server_log::layout::{self, Joiner, MAX_LINE_BYTES, Payload};
use regex::Regex;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::{self, BufRead, Read as _};
use std::sync::LazyLock;

/// The lines of further containers are read as those of one.
const MAX_PROCESSES: usize = 200;
/// How much of a log is searched for the ID of its node. A start prints all configs before that.
const HEAD_BYTES: u64 = 256 << 10;
const REVERSED: &str = "its newest entry comes first; export it with the oldest first (journalctl \
    without -r), or reverse its lines with `tac`";

/// What a log is read for.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Only its failures and runs are shown.
    Explain,
    /// The subject and the time of each entry are also looked up in the history of a cluster.
    #[default]
    Audit,
}

/// Who wrote a log. The logs of one node continue each other, but the start of another node must
/// not end its failure.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Writer {
    Node(NodeId),
    /// The log with this number, which names no node.
    Unnamed(Option<usize>),
}

/// The lines of a file, a container or a unit.
struct Stream {
    joiner: Joiner,
    process: Process,
}

impl Stream {
    fn new(index: usize, is_of_container: bool) -> Self {
        Self { joiner: Joiner::default(), process: Process::new(index, is_of_container) }
    }
}

/// The streams of one writer.
struct Streams {
    /// That of the lines without a prefix, which most logs consist of.
    bare: Stream,
    by_prefix: BTreeMap<String, Stream>,
}

impl Streams {
    fn new(log: Option<usize>) -> Self {
        Self { bare: Stream::new(first_index(log), false), by_prefix: BTreeMap::new() }
    }

    fn find(&mut self, payload: &Payload<'_>, log: Option<usize>) -> &mut Stream {
        let source = &payload.source;
        let count = self.by_prefix.len();
        if source.is_empty() || (count == MAX_PROCESSES && !self.by_prefix.contains_key(source)) {
            return &mut self.bare;
        }
        let new = || Stream::new(first_index(log) + count + 1, payload.is_of_container);
        self.by_prefix.entry(source.clone()).or_insert_with(new)
    }

    fn all(&mut self) -> impl Iterator<Item = &mut Stream> {
        std::iter::once(&mut self.bare).chain(self.by_prefix.values_mut())
    }

    fn into_all(self) -> impl Iterator<Item = Stream> {
        std::iter::once(self.bare).chain(self.by_prefix.into_values())
    }

    /// The source on a host that was the last to write an entry with a level.
    fn find_last_logger(&self, host: &str) -> Option<String> {
        let all = self.by_prefix.iter();
        let on_host = all.filter(|(source, _)| source.split(' ').next() == Some(host));
        let loggers = on_host.filter_map(|(source, it)| Some((it.joiner.last_entry_line?, source)));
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
    streams: BTreeMap<Writer, Streams>,
    user: Option<(u32, u32)>,
    shared: Shared,
}

impl ServerLogReader {
    pub(crate) fn new(secrets: Secrets, purpose: Purpose) -> Self {
        Self { shared: Shared { secrets, purpose, ..Shared::default() }, ..Self::default() }
    }

    /// Reads any bytes to their end. `start` is line 0 of their log. Returns whether any of their
    /// lines has a level such as INFO, and fails if their newest entry comes first.
    pub(crate) fn add(&mut self, mut input: impl BufRead, start: LogLine) -> io::Result<bool> {
        let log = start.log;
        let mut head = Vec::new();
        input.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
        let node = subjects::find_logging_node(&decode(&head));
        let writer = node.map_or(Writer::Unnamed(log), Writer::Node);
        let streams = self.streams.entry(writer).or_insert_with(|| Streams::new(log));
        let shared = &mut self.shared;

        // Beside line feeds, a carriage return is only that of a progress bar.
        let line_break =
            if head.contains(&b'\r') && !head.contains(&b'\n') { b'\r' } else { b'\n' };
        let mut position = start;
        for_each_line(head.as_slice().chain(input), line_break, |line| {
            position.number += 1;
            if layout::is_bare(line) {
                let Stream { joiner, process } = &mut streams.bare;
                joiner.add_bare(position, line, &mut |entry| process.add(entry, shared));
            } else {
                self.user = find_user(line).or(self.user);
                add_wrapped_line(streams, shared, position, line);
            }
        })?;

        let mut has_entries = false;
        for Stream { joiner, process } in streams.all() {
            if joiner.close(position, &mut |entry| process.add(entry, shared)) {
                return Err(io::Error::other(REVERSED));
            }
            has_entries |= joiner.last_entry_line.is_some_and(|line| line.log == log);
        }
        Ok(has_entries)
    }

    pub(crate) fn finish(self) -> ServerLog {
        let Shared { occurrences, first_error, error_count, .. } = self.shared;
        let mut log = ServerLog {
            failures: Vec::new(),
            runs: Vec::new(),
            errors: first_error.map(|line| (line, error_count)),
            has_log_entries: false,
            user: self.user,
            final_signal: None,
            occurrences,
            anchors: BTreeMap::new(),
        };
        for stream in self.streams.into_values().flat_map(Streams::into_all) {
            let Stream { joiner, mut process } = stream;
            log.has_log_entries |= joiner.last_entry_line.is_some();
            log.final_signal = log.final_signal.or(process.final_signal());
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
            add(if line.len() > MAX_LINE_BYTES {
                layout::head(line, MAX_LINE_BYTES)
            } else {
                line
            });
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

fn add_wrapped_line(streams: &mut Streams, shared: &mut Shared, number: LogLine, line: &str) {
    let mut payload = layout::unwrap_line(line, |source| streams.by_prefix.contains_key(source));

    // These two write about all programs of a host. Kafka's death belongs to Kafka's own log, where
    // a later start can end it.
    if let Some((host, "systemd" | "kernel")) = payload.source.split_once(' ') {
        if !layout::reports_death(&payload.text) {
            return;
        }
        if let Some(source) = streams.find_last_logger(host) {
            payload.source = source;
        }
    }

    let Stream { joiner, process } = streams.find(&payload, number.log);
    joiner.add(number, &payload, &mut |entry| process.add(entry, shared));
}

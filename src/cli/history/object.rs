//! The history of an object, record by record.

use super::rows::{ChangeRow, RowWriter};
use super::{Days, Format, HistoryArgs, last_offset};
use crate::cli::common::Common;
use crate::cli::console::{Console, Paint};
use crate::cli::follow::{Following, cut_words};
use crate::cli::outcome::{Answer, Outcome};
use crate::history::{Event, EventKind, History, HistoryOptions};
use crate::ids::{Offset, Timestamp};
use crate::image::News;
use crate::log::{Base, FileKind, Log, LogFile};
use crate::model::{Id, Kind, Query, Value, near};
use crate::page::{Page, Tone, WHO, event_summary, event_tone};
use crate::text::{Clock, Escaped, Thousands, counted};
use std::collections::HashSet;
use std::io::{self, Write};
use std::sync::Arc;

pub(super) fn run(
    args: &HistoryArgs,
    object: &Query,
    options: &HistoryOptions,
    common: &Common,
    console: &mut Console<'_>,
) -> Answer {
    let log = common.open_from(&args.path, Base::History)?;
    let mut printer = Printer::new(args, object, options, console);
    let mut out = HeldOutput { out: &mut *console.out, held: Vec::new(), is_released: args.format != Format::Text };
    printer.begin(&log, &mut out)?;
    let failed = std::cell::OnceCell::new();
    let history = History::new(&log, object.clone(), options.bounds, |event: &Event<'_>| {
        if failed.get().is_none()
            && let Err(error) = printer.print(event, &mut out)
        {
            drop(failed.set(error));
        }
    });
    let Some((state, history)) = history.read(&log, &failed) else {
        return failed.into_inner().map_or(Ok(Outcome::default()), |error| Err(error.into()));
    };
    let is_unknown = history.met() == 0;
    let hints = if is_unknown { near(object, state.image(), history.names()) } else { Vec::new() };
    drop(history);
    failed.into_inner().map_or(Ok(()), Err)?;
    common.warnings.add(&state);
    // `history PATH orders-1`: the name is not a topic, but it matches another object.
    let is_name = |hint: &str| match (object, hint.split_once(':')) {
        (Query::Named(Kind::Topic, name), Some((kind, meant))) => kind != "topic" && meant == &**name,
        _ => false,
    };
    if let ([hint], false) = (hints.as_slice(), out.is_released)
        && is_name(hint)
        && let Ok(meant) = hint.parse::<Query>()
    {
        writeln!(console.err, "kraftlens: no topic has this name; showing {}", Escaped(hint))?;
        return run(args, &meant, options, common, console);
    }
    let is_empty = printer.count == 0;
    printer.end(&mut out)?;
    out.release()?;
    let mut outcome = Outcome::of(state.defects());
    outcome.defects.extend(common.damage_of_newest(&log)?.beyond(state.defects()));
    if is_unknown {
        console.out.flush()?;
        writeln!(console.err, "kraftlens: no record mentions this object")?;
        for hint in hints {
            writeln!(console.err, "hint: did you mean {}", Escaped(&hint))?;
        }
        let is_topic = matches!(object, Query::Named(Kind::Topic, _) | Query::Partition(..));
        let first = log.segments().first().map(LogFile::kind);
        if is_topic && !matches!(first, Some(FileKind::Segment { base: Offset(0) })) {
            let command = common.hint(&["records", &args.path.to_string_lossy(), "--type", "REMOVE_TOPIC_RECORD"]);
            writeln!(console.err, "hint: a deletion records only the topic id; see `{command}`")?;
        }
        outcome.failed = true;
    } else if is_empty {
        writeln!(console.err, "kraftlens: none of its changes is selected")?;
    }
    Ok(outcome)
}

/// Shows changes as they are made.
pub(super) fn follow(
    args: &HistoryArgs,
    object: &Query,
    options: &HistoryOptions,
    common: &Common,
    console: &mut Console<'_>,
) -> Answer {
    let mut following = Following::open(&args.path, common, Base::History)?;
    let mut printer = Printer::new(args, object, options, console);
    printer.begin(following.followed.log(), console.out)?;
    let (mut news, mut met) = (None, 0);
    loop {
        // After a truncation the whole log is read again, and printed from there on.
        let mut from = Offset(i64::MIN);
        if let Some(News::Other(diverged)) = &news {
            from = diverged.at;
            if diverged.is_loss() {
                printer.print(&Event::of_log(EventKind::Cut, from, cut_words(diverged)), console.out)?;
            }
        }
        let (log, before) = (Arc::clone(following.followed.log()), following.followed.image().clone());
        let mut written = Ok(());
        let history = History::new(&log, object.clone(), options.bounds, |event: &Event<'_>| {
            if written.is_ok() && event.offset >= from {
                written = printer.print(event, console.out);
            }
        });
        let mut history = following.followed.read(match &news {
            Some(News::More { snapshots, .. }) => history.after(&before, snapshots.clone(), met),
            _ => history.earlier(),
        });
        history.close();
        met = history.met();
        drop(history);
        written?;
        printer.end_run(console.out)?;
        console.out.flush()?;
        if met == 0 && news.is_none() {
            writeln!(console.err, "kraftlens: no record mentions this object yet")?;
        }
        news = if following.is_past(last_offset(options.bounds)) { None } else { following.next()? };
        if news.is_none() {
            return Ok(Outcome::of(following.followed.state().defects()));
        }
    }
}

/// Writes the selected events in the requested format.
struct Printer<'a> {
    args: &'a HistoryArgs,
    options: &'a HistoryOptions,
    rows: Option<RowWriter>,
    paint: Paint,
    width: Option<usize>,
    days: Days,
    /// Whether partitions only come along with the object, so that their changes are counted instead of listed.
    folds_partitions: bool,
    run: Option<PartitionRun>,
    has_deleted_topic: bool,
    /// How many events of the object were selected.
    count: u64,
}

/// Consecutive events of partitions that share a line.
struct PartitionRun {
    kind: EventKind,
    /// The lines of the first events, which are used if there are no more.
    lines: Vec<(Timestamp, String, Option<Tone>)>,
    start: Timestamp,
    end: Timestamp,
    events: u64,
    partitions: HashSet<Id>,
    offline: u64,
}

impl PartitionRun {
    /// A longer pause begins a new line.
    const PAUSE_MS: i64 = 10 * 60_000;

    const MAX_LINES: usize = 3;

    fn into_lines(self) -> Vec<(Timestamp, String, Option<Tone>)> {
        if self.events == self.lines.len() as u64 {
            return self.lines;
        }
        let partitions = counted(Thousands(self.partitions.len() as u64), "partition", "partitions");
        let mut line = format!("{partitions} {}", self.kind.readable());
        if self.events > self.partitions.len() as u64 {
            line += &format!(" {} times", Thousands(self.events));
        }
        if self.end.0 / 1000 != self.start.0 / 1000 {
            line += &format!(", until {}", Clock(self.end));
        }
        if self.offline > 0 {
            line += &format!("; {} went offline", Thousands(self.offline));
        }
        vec![(self.start, line, (self.offline > 0).then_some(Tone::Bad))]
    }
}

impl<'a> Printer<'a> {
    fn new(args: &'a HistoryArgs, object: &Query, options: &'a HistoryOptions, console: &Console<'_>) -> Self {
        Self {
            args,
            options,
            rows: None,
            paint: console.paint,
            width: console.width(),
            days: Days::default(),
            folds_partitions: object.can_match(Kind::Topic),
            run: None,
            has_deleted_topic: false,
            count: 0,
        }
    }

    fn begin(&mut self, log: &Log, out: &mut dyn Write) -> io::Result<()> {
        if self.args.format != Format::Text {
            self.rows = Some(RowWriter::begin(self.args.format, log, ChangeRow::COLUMNS, out)?);
            return Ok(());
        }
        let start = match log.checkpoint().map(LogFile::kind) {
            Some(FileKind::Checkpoint { end, epoch }) => format!("with snapshot {end}-{epoch}"),
            Some(_) => "with a snapshot".to_owned(),
            None if log.apply_from().0 == 0 => return Ok(()),
            None => format!("at offset {}", log.apply_from()),
        };
        writeln!(out, "{}", self.paint.text(Tone::Quiet, format!("The history begins {start}.")))
    }

    fn print(&mut self, event: &Event<'_>, out: &mut dyn Write) -> io::Result<()> {
        let selection = &self.options.selection;
        if selection.is_everything() || !event.kind.is_of_object() {
            return self.write(event, out);
        }
        let mut selected = event.clone();
        selected.fields.retain(|field| selection.selects_field(&event.about, field));
        let has_field = selected.fields.iter().any(|field| !field.volatile || selection.ignore.is_empty());
        let is_whole = event.kind != EventKind::Changed && selection.selects(&event.about);
        if has_field || is_whole { self.write(&selected, out) } else { Ok(()) }
    }

    fn write(&mut self, event: &Event<'_>, out: &mut dyn Write) -> io::Result<()> {
        self.count += u64::from(event.kind.is_of_object());
        self.has_deleted_topic |= event.kind == EventKind::Removed && event.about.kind == Some(Kind::Topic);
        let (reveal, mut page) = (self.options.reveal, Page::default());
        if let Some(rows) = &mut self.rows {
            return rows.write(&ChangeRow::new(event, reveal), out);
        }
        if self.args.verbose {
            page.event(event, reveal, true);
            return self.paint.page(&page, self.width, out);
        }
        if event.kind == EventKind::Snapshot {
            return Ok(());
        }
        let line = || format!("{} (offset {})", event_summary(event, reveal), event.offset);
        let partition = event.about.id.as_ref().filter(|id| self.folds_partitions && id.kind() == Kind::Partition);
        let (Some(partition), Some(time)) = (partition, event.time) else {
            self.end_run(out)?;
            match event.time.filter(|_| event.kind != EventKind::Held) {
                Some(time) => self.days.add(time, line(), event_tone(event), &mut page),
                None => page.line(event_summary(event, reveal), event_tone(event)),
            }
            return self.paint.page(&page, self.width, out);
        };
        let continues =
            |run: &PartitionRun| run.kind == event.kind && time.0.saturating_sub(run.end.0) <= PartitionRun::PAUSE_MS;
        if !self.run.as_ref().is_some_and(continues) {
            self.end_run(out)?;
        }
        let run = self.run.get_or_insert_with(|| PartitionRun {
            kind: event.kind,
            lines: Vec::new(),
            start: time,
            end: time,
            events: 0,
            partitions: HashSet::new(),
            offline: 0,
        });
        (run.end, run.events) = (time, run.events + 1);
        if run.lines.len() < PartitionRun::MAX_LINES {
            run.lines.push((time, line(), event_tone(event)));
        }
        run.partitions.insert(partition.clone());
        run.offline += u64::from(event.fields.iter().any(|f| f.name == "leader" && f.after == Some(Value::Null)));
        Ok(())
    }

    fn end_run(&mut self, out: &mut dyn Write) -> io::Result<()> {
        let Some(run) = self.run.take() else { return Ok(()) };
        let (mut page, kind) = (Page::default(), run.kind);
        for (time, line, tone) in run.into_lines() {
            match kind {
                EventKind::Held => page.line(line, tone),
                _ => self.days.add(time, line, tone, &mut page),
            }
        }
        self.paint.page(&page, self.width, out)
    }

    fn end(mut self, out: &mut dyn Write) -> io::Result<()> {
        self.end_run(out)?;
        match self.rows {
            Some(rows) => rows.end(std::iter::empty(), out),
            None if self.has_deleted_topic && !self.args.verbose => {
                writeln!(out, "\n{}", self.paint.text(Tone::Quiet, format!("Who deleted it? {WHO}")))
            }
            None => Ok(()),
        }
    }
}

/// Holds text until the whole log is read, so that warnings can come first. Very long output is streamed.
struct HeldOutput<'a> {
    out: &'a mut dyn Write,
    held: Vec<u8>,
    is_released: bool,
}

impl HeldOutput<'_> {
    const MAX_BYTES: usize = 16 << 20;

    fn release(&mut self) -> io::Result<()> {
        self.is_released = true;
        self.out.write_all(&std::mem::take(&mut self.held))
    }
}

impl Write for HeldOutput<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.is_released {
            return self.out.write(bytes);
        }
        self.held.extend_from_slice(bytes);
        if self.held.len() > Self::MAX_BYTES {
            self.release()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

//! `history`: the story of the cluster, or every change of one object.

mod follow;
mod json;
mod story;
mod text;

use super::common::Common;
use super::console::Console;
use super::outcome::{Answer, Failure, Outcome, print_notes, usage};
use super::when::{When, when};
use crate::diagnosis::capital;
use crate::history::{Bounds, Event, EventKind, History};
use crate::ids::Offset;
use crate::log::{Base, FileKind, Log, LogFile, Moment};
use crate::model::{Kind, Query, near};
use crate::page::{Page, Tone, WHO};
use crate::text::{Escaped, Utc};
use clap::{Args, ValueEnum};
use std::io::{self, Write};
use std::path::PathBuf;

/// Show what happened to the cluster, or to one object
///
/// Without OBJECT, prints one line per event: elections, brokers going down and up, topics, configs and ACLs. With
/// OBJECT, prints every change to it and the record that made it. Kafka does not record who requested a change.
#[derive(Clone, Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens history /var/lib/kafka --from yesterday
  kraftlens history /var/lib/kafka partition:orders-3
  kraftlens history /var/lib/kafka broker:2 --from last-healthy")]
pub(crate) struct HistoryArgs {
    /// Directory, file or archive to read, or - for stdin
    path: PathBuf,

    /// An object such as topic:orders: see `kraftlens help objects`
    object: Option<Query>,

    /// Start here; also last-healthy, or yesterday and -2h before the log ends
    #[arg(long, value_name = "OFFSET|TIME", value_parser = when, allow_hyphen_values = true)]
    from: Option<When>,

    /// Stop at this offset or time
    #[arg(long, value_name = "OFFSET|TIME", value_parser = when, allow_hyphen_values = true)]
    to: Option<When>,

    /// Keep printing new records, like tail -f
    #[arg(short, long)]
    follow: bool,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Readable text; the layout may change
    Text,
    /// One JSON document: {"version": 2, "snapshot": ..., "events": [...]}
    Json,
    /// One JSON object per event
    Jsonl,
}

impl HistoryArgs {
    fn form(&self, common: &Common, console: &Console<'_>) -> Box<dyn Form> {
        match self.format {
            Format::Text => {
                Box::new(text::Text { paint: console.paint, width: console.width(), reveal: common.reveal })
            }
            format => Box::new(json::Json { lines: format == Format::Jsonl, reveal: common.reveal, stream: None }),
        }
    }

    fn bounds(&self, common: &Common) -> Result<Bounds, Failure> {
        let at = |when: Option<When>| when.map(|when| when.moment(&self.path, common)).transpose();
        let (from, to) = (at(self.from)?, at(self.to)?);
        // Start after these states, not with the record that led to them.
        let from = match (from, self.from) {
            (Some(Moment::Offset(offset)), Some(When::LastHealthy | When::End)) => Some(Moment::Offset(offset.plus(1))),
            (from, _) => from,
        };
        Ok(Bounds { from, to })
    }
}

/// A form of output.
trait Form {
    fn begin(&mut self, log: &Log, out: &mut dyn Write) -> io::Result<()>;
    fn event(&mut self, event: &Event<'_>, out: &mut dyn Write) -> io::Result<()>;
    fn end(&mut self, out: &mut dyn Write) -> io::Result<()>;
}

/// Buffers text until the whole log is read, so that warnings and the headline can come first. Very long output is
/// streamed.
struct Waiting<'a> {
    out: &'a mut dyn Write,
    held: Vec<u8>,
    is_over: bool,
}

impl Waiting<'_> {
    const MOST: usize = 16 << 20;

    fn release(&mut self) -> io::Result<()> {
        self.is_over = true;
        self.out.write_all(&std::mem::take(&mut self.held))
    }
}

impl Write for Waiting<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.is_over {
            return self.out.write(bytes);
        }
        self.held.extend_from_slice(bytes);
        if self.held.len() > Self::MOST {
            self.release()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

fn time_of(event: &Event<'_>) -> String {
    match event.time {
        Some(time) => format!("on {} (offset {})", Utc(time), event.offset),
        None => format!("at offset {}", event.offset),
    }
}

pub(crate) fn run(args: &HistoryArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    if args.follow && args.format == Format::Json {
        return Err(usage("--follow needs a streaming format: use -o jsonl"));
    }
    let bounds = args.bounds(common)?;
    print_notes(common, console.err);
    let object = match &args.object {
        None if args.follow => return story::follow(args, bounds, common, console),
        None => return story::run(args, bounds, common, console),
        Some(object) if args.follow => return follow::run(args, object, bounds, common, console),
        Some(object) => object,
    };
    let log = common.open_from(&args.path, Base::Earliest)?;
    let mut form = args.form(common, console);
    let width = console.width();
    let mut out = Waiting { out: &mut *console.out, held: Vec::new(), is_over: args.format != Format::Text };
    form.begin(&log, &mut out)?;
    let failed = std::cell::OnceCell::new();
    let (mut deleted, mut created) = (None, None);
    let history = History::new(&log, object.clone(), bounds, |event: &Event<'_>| {
        match event.kind {
            _ if event.about.kind != Some(Kind::Topic) => {}
            EventKind::Removed => (deleted, created) = (Some((event.about.words(), time_of(event))), None),
            EventKind::Created => created = Some(time_of(event)),
            _ => {}
        }
        if failed.get().is_none()
            && let Err(error) = form.event(event, &mut out)
        {
            drop(failed.set(error));
        }
    });
    let Some((state, history)) = history.read(&log, &failed) else {
        return failed.into_inner().map_or(Ok(Outcome::default()), |error| Err(error.into()));
    };
    let (met, told) = (history.met(), history.told());
    let hints = if met == 0 { near(object, state.image(), history.names()) } else { Vec::new() };
    drop(history);
    failed.into_inner().map_or(Ok(()), Err)?;
    common.warnings.add(&state);
    form.end(&mut out)?;
    // `history PATH orders-1`: the name is not a topic, but it matches another object.
    let is_name = |hint: &str| match (object, hint.split_once(':')) {
        (Query::Named(Kind::Topic, name), Some((kind, meant))) => kind != "topic" && meant == &**name,
        _ => false,
    };
    if let (0, [hint], false) = (met, hints.as_slice(), out.is_over)
        && is_name(hint)
        && let Ok(meant) = hint.parse::<Query>()
    {
        writeln!(console.err, "kraftlens: no topic has this name; showing {}", Escaped(hint))?;
        return run(&HistoryArgs { object: Some(meant), ..args.clone() }, common, console);
    }
    if let (Some((what, time)), false) = (deleted, out.is_over) {
        let again = created.map_or_else(String::new, |time| format!(", and created again {time}"));
        let mut page = Page::default();
        page.line(format!("{} was deleted {time}{again}.", capital(&what)), Tone::Heading);
        page.line(WHO, None);
        page.gap();
        console.paint.page(&page, width, out.out)?;
    }
    out.release()?;
    let mut outcome = Outcome::of(state.problems());
    let newest = common.damage_of_newest(&log)?;
    outcome.problems.extend(newest.beyond(state.problems()));
    if met == 0 {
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
    } else if told == 0 {
        writeln!(console.err, "kraftlens: no changes between --from and --to")?;
    }
    Ok(outcome)
}

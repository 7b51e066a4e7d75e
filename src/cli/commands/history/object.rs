//! The history of an object: its story, or each of its records.

use super::rows::{ChangeRow, DocumentFooter, begin_rows};
use super::{
    DayHeadings, HistoryArgs, HistoryFormat, check_contradictions, gaps_before_following,
    gaps_page, markdown,
};
use crate::base::ids::Offset;
use crate::base::text::{Thousands, counted};
use crate::cli::args::global::GlobalArgs;
use crate::cli::args::object_name::absence_error;
use crate::cli::exit_status::{CommandResult, Outcome};
use crate::cli::follow::FollowSession;
use crate::cli::output::console::{Colorizer, Console};
use crate::history::{
    Coverage, HistoryBounds, HistoryOptions, ObjectEvent, ObjectEventKind, ObjectHistory,
    ObjectName,
};
use crate::image::LiveUpdate;
use crate::image::State;
use crate::log::{BaseSnapshot, FormerLog, Log};
use crate::model::{Kind, Selector};
use crate::render::formats::caveats::Caveats;
use crate::render::formats::caveats::Damage;
use crate::render::formats::rows::RowWriter;
use crate::render::records::formats::formatter::describe_divergence;
use crate::render::{Page, Row, Tone, UNKNOWN_DELETER_NOTE, event_summary, event_tone};
use std::io::{self, Write};
use std::sync::Arc;

pub(super) fn run(
    args: &HistoryArgs,
    name: &ObjectName,
    options: &HistoryOptions,
    global: &GlobalArgs,
    console: &mut Console<'_>,
) -> CommandResult {
    let object = &name.selector;
    let log = global.open_log_with_base(&args.path, BaseSnapshot::EarliestWithDeleted)?;
    let mut printer = EventPrinter::new(args, options, console);
    // Text is held back until the log has been read, so that warnings about it come first. Very
    // long text is not.
    let is_text = args.format == HistoryFormat::Text;
    let mut out =
        io::BufWriter::with_capacity(if is_text { 16 << 20 } else { 0 }, &mut *console.out);
    let coverage = Coverage::with_former_logs(&log);
    let contradictions = check_contradictions(args, options, &log, global);
    let gaps = coverage.gaps(options.bounds);
    // Events are printed as they are read, but a JSON document has the damage in its head.
    let state = (args.format == HistoryFormat::Json).then(|| State::read(Arc::clone(&log)));
    let damage = state.as_ref().map(Damage::of_state).unwrap_or_default();
    let caveats = Caveats { gaps: &gaps, contradictions: &contradictions, damage: &damage };
    printer.begin(state.as_ref(), caveats, &mut out)?;
    drop(state);
    if is_text && args.lists_records() {
        let problems = super::cluster::problems_at_start_page(object, options, &log);
        printer.paint.write_page(&problems, printer.width, &mut out)?;
    }
    let former_event_count = printer.print_former_logs(object, &log, options.bounds, &mut out)?;
    let write_error = std::cell::OnceCell::new();
    let history =
        ObjectHistory::new(&log, object.clone(), options.bounds, |event: &ObjectEvent<'_>| {
            if write_error.get().is_none()
                && is_after_reset(event, &log)
                && let Err(error) = printer.print_if_selected(event, &mut out)
            {
                drop(write_error.set(error));
            }
        });
    let history = history.reveal_secrets(options.reveals_secrets);
    let Some((state, history)) = history.read(&log, &write_error) else {
        return write_error.into_inner().map_or(Ok(Outcome::default()), |error| Err(error.into()));
    };
    let is_unknown = history.seen_event_count() + former_event_count == 0;
    drop(history);
    write_error.into_inner().map_or(Ok(()), Err)?;
    global.warnings.warn_if_damaged(&state);
    if is_unknown && is_text && !state.has_unaccepted_damage() {
        // The note on where the history starts would only hide the error.
        drop(out.into_parts());
        return Err(absence_error(&name.resolve(state.image()), &log));
    }
    let is_empty = printer.selected_event_count == 0;
    if args.lists_records() {
        printer.end(&mut out)?;
    } else {
        printer.end_story(super::cluster::story_page(object, options, &log), &mut out)?;
    }
    out.flush()?;
    drop(out);
    let mut outcome = Outcome::new(&global.defects_with_newest_snapshot(&log, &state)?);
    outcome.is_negative_verdict = state.has_unaccepted_damage();
    if is_unknown && state.has_unaccepted_damage() {
        global.note_absence(&name.resolve(state.image()), &log);
    } else if is_unknown {
        absence_error(&name.resolve(state.image()), &log).print(console.err);
        outcome.has_failed = true;
    } else if !coverage.covers_any(options.bounds) {
        console.note(Coverage::NOT_COVERED)?;
        outcome.has_failed = true;
    } else if is_empty && args.lists_records() {
        global
            .queue_note("the object has changes, but your options select none of them".to_owned());
    }
    Ok(outcome)
}

/// A restored log repeats the beginning of the former one, whose events are shown instead.
fn is_after_reset(event: &ObjectEvent<'_>, log: &Log) -> bool {
    log.former().is_none_or(|former| event.offset >= former.reset.first_offset)
}

/// Shows changes as they are made.
pub(super) fn follow(
    args: &HistoryArgs,
    object: &Selector,
    options: &HistoryOptions,
    global: &GlobalArgs,
    console: &mut Console<'_>,
) -> CommandResult {
    let mut following = FollowSession::open(&args.path, global, BaseSnapshot::EarliestWithDeleted)?;
    let mut printer = EventPrinter::new(args, options, console);
    let gaps = gaps_before_following(following.live_state.log(), options.bounds);
    printer.begin(None, Caveats { gaps: &gaps, ..Caveats::default() }, console.out)?;
    let mut update = None;
    let mut event_count = 0;
    loop {
        // After a truncation the whole log is read again, and printed from there on.
        let mut from = Offset(i64::MIN);
        if let Some(LiveUpdate::Reopened(diverged)) = &update {
            from = diverged.diverges_at;
            if diverged.has_truncation_or_gap() {
                let event = ObjectEvent::about_log(
                    ObjectEventKind::LogTruncated,
                    from,
                    describe_divergence(diverged),
                );
                printer.print_if_selected(&event, console.out)?;
            }
        }
        let log = Arc::clone(following.live_state.log());
        let before = following.live_state.image().clone();
        let mut written = Ok(());
        let history =
            ObjectHistory::new(&log, object.clone(), options.bounds, |event: &ObjectEvent<'_>| {
                if written.is_ok() && event.offset >= from {
                    written = printer.print_if_selected(event, console.out);
                }
            });
        let history = history.reveal_secrets(options.reveals_secrets);
        let mut history = following.live_state.apply_new_records(match &update {
            Some(LiveUpdate::Appended { snapshots, .. }) => {
                history.resume_from(&before, snapshots.clone(), event_count)
            }
            _ => history.emit_pre_snapshot_records(),
        });
        history.finish();
        event_count = history.seen_event_count();
        drop(history);
        written?;
        console.out.flush()?;
        if event_count == 0 && update.is_none() {
            console.note("no record mentions this object yet")?;
        }
        update = if following.has_passed_offset(options.bounds.to) {
            None
        } else {
            following.next_update()?
        };
        if update.is_none() {
            return Ok(Outcome::from_state(&following.live_state.to_state()));
        }
    }
}

/// Writes the selected events in the requested format.
struct EventPrinter<'a> {
    args: &'a HistoryArgs,
    options: &'a HistoryOptions,
    row_writer: Option<RowWriter>,
    paint: Colorizer,
    width: Option<usize>,
    days: DayHeadings,
    /// For a story: the first records that had no effect, and so are no events.
    unapplied_rows: Vec<Row>,
    unapplied_count: u64,
    has_deleted_topic: bool,
    selected_event_count: u64,
}

impl<'a> EventPrinter<'a> {
    fn new(args: &'a HistoryArgs, options: &'a HistoryOptions, console: &Console<'_>) -> Self {
        Self {
            args,
            options,
            row_writer: None,
            paint: console.paint,
            width: console.terminal_width(),
            days: DayHeadings::default(),
            unapplied_rows: Vec::new(),
            unapplied_count: 0,
            has_deleted_topic: false,
            selected_event_count: 0,
        }
    }

    fn begin(
        &mut self,
        final_state: Option<&State>,
        caveats: Caveats<'_>,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        if let Some(format) = self.args.format.row_format() {
            self.row_writer =
                Some(begin_rows(format, final_state, caveats, ChangeRow::CSV_HEADER, out)?);
            Ok(())
        } else if self.args.format == HistoryFormat::Markdown {
            markdown::begin(self.args, self.options.bounds, caveats, out)
        } else if self.args.lists_records() {
            self.paint.write_page(&gaps_page(caveats.gaps), self.width, out)
        } else {
            Ok(())
        }
    }

    /// Prints the events in the logs that the cluster had before `log`, each followed by its reset.
    /// Returns how many events they have, within the bounds or not.
    fn print_former_logs(
        &mut self,
        object: &Selector,
        log: &Log,
        bounds: HistoryBounds,
        out: &mut dyn Write,
    ) -> io::Result<u64> {
        let Some(FormerLog { reset, log }) = log.former() else { return Ok(0) };
        let Some(bounds) = bounds.before_reset(reset) else { return Ok(0) };
        let mut count = self.print_former_logs(object, log, bounds, out)?;

        let reveals_secrets = self.options.reveals_secrets;
        let mut written = Ok(());
        let history = ObjectHistory::new(log, object.clone(), bounds, |event: &ObjectEvent<'_>| {
            if written.is_ok() && is_after_reset(event, log) {
                written = self.print_if_selected(event, out);
            }
        });
        let read = history.reveal_secrets(reveals_secrets).read(log, &());
        count += read.map_or(0, |(_, history)| history.seen_event_count());
        written?;

        if bounds.to.is_none() {
            let kind = ObjectEventKind::LogReset;
            let mut event = ObjectEvent::about_log(kind, reset.first_offset, reset.to_string());
            event.time = Some(reset.to);
            self.write(&event, out)?;
        }
        Ok(count)
    }

    fn print_if_selected(
        &mut self,
        event: &ObjectEvent<'_>,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        let selection = &self.options.selection;
        if selection.selects_everything() || !event.kind.is_object_event() {
            return self.write(event, out);
        }
        let mut selected = event.clone();
        selected.field_changes.retain(|field| selection.selects_field(&event.subject, &field.name));
        let has_field = selected
            .field_changes
            .iter()
            .any(|field| !field.is_volatile || selection.ignore.is_empty());
        let is_lifecycle_event =
            event.kind != ObjectEventKind::Changed && selection.selects_object(&event.subject);
        if has_field || is_lifecycle_event { self.write(&selected, out) } else { Ok(()) }
    }

    fn write(&mut self, event: &ObjectEvent<'_>, out: &mut dyn Write) -> io::Result<()> {
        self.selected_event_count += u64::from(event.kind.is_object_event());
        self.has_deleted_topic |=
            event.kind == ObjectEventKind::Removed && event.subject.kind == Some(Kind::Topic);
        let reveal = self.options.reveals_secrets;
        let mut page = Page::default();
        if let Some(row_writer) = &mut self.row_writer {
            return row_writer.write(&ChangeRow::new(event, reveal), out);
        }
        if self.args.format == HistoryFormat::Markdown {
            return markdown::write_object_event(event, reveal, out);
        }
        if self.args.verbose {
            page.add_object_event(event, reveal);
            return self.paint.write_page(&page, self.width, out);
        }
        if event.kind == ObjectEventKind::SnapshotTaken {
            return Ok(());
        }
        if !self.args.lists_records() {
            self.keep_if_unapplied(event);
            return Ok(());
        }

        let summary = event_summary(event, reveal);
        match event.time {
            Some(time) if event.kind != ObjectEventKind::InSnapshot => {
                let line = format!("{summary}{}", event.offset.in_parentheses());
                self.days.add_line(time, line, event_tone(event), &mut page);
            }
            _ => page.line(summary, event_tone(event)),
        }
        self.paint.write_page(&page, self.width, out)
    }

    fn keep_if_unapplied(&mut self, event: &ObjectEvent<'_>) {
        use ObjectEventKind as K;
        const MAX_ROWS: usize = 10;
        let is_unapplied = matches!(
            event.kind,
            K::Refused
                | K::AppliedWithWarning
                | K::Undecoded
                | K::InDamagedBatch
                | K::Aborted
                | K::InOpenTransaction
        );
        if !is_unapplied {
            return;
        }

        self.unapplied_count += 1;
        if self.unapplied_rows.len() < MAX_ROWS {
            let summary = event_summary(event, self.options.reveals_secrets);
            let text = format!("{summary}{}", event.offset.in_parentheses());
            self.unapplied_rows.push(Row::prose("-", text).with_tone(event_tone(event)));
        }
    }

    /// Prints a story, followed by what only the records show.
    fn end_story(mut self, mut page: Page, out: &mut dyn Write) -> io::Result<()> {
        let mut rows = std::mem::take(&mut self.unapplied_rows);
        if let more @ 1.. = self.unapplied_count - rows.len() as u64 {
            rows.push(Row::prose("-", format!("and {} more", Thousands(more))));
        }
        if !rows.is_empty() {
            page.blank_line();
            page.line("Records that were not applied normally", Tone::Heading);
            page.rows(rows);
        }

        self.add_deleter_note(&mut page);
        if self.selected_event_count > 0 {
            let records = counted(Thousands(self.selected_event_count), "record", "records");
            page.blank_line();
            page.line(format!("Use -v to see its {records}."), Tone::Dim);
        }
        self.paint.write_page(&page, self.width, out)
    }

    fn add_deleter_note(&self, page: &mut Page) {
        if self.has_deleted_topic && !self.args.verbose {
            page.line("", None);
            page.line(format!("Who deleted it? {UNKNOWN_DELETER_NOTE}"), Tone::Dim);
        }
    }

    fn end(self, out: &mut dyn Write) -> io::Result<()> {
        if let Some(row_writer) = self.row_writer {
            return row_writer.end(&DocumentFooter::default(), out);
        }
        let mut page = Page::default();
        if self.args.format == HistoryFormat::Text {
            self.add_deleter_note(&mut page);
        }
        self.paint.write_page(&page, self.width, out)
    }
}

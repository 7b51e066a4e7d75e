//! `--changes`: what each record did to an object, field by field.

use super::{RecordsArgs, RecordsFormat};
use crate::answers::doubts::notes;
use crate::answers::records::answer_about_changes;
use crate::base::answer::Answer;
use crate::base::ids::{Offset, Timestamp};
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandResult, usage_error};
use crate::cli::output::console::Console;
use crate::history::{
    Coverage, EventSubject, HistoryBounds, ObjectEvent, ObjectEventKind, ObjectHistory, ObjectName,
};
use crate::log::BaseSnapshot;
use crate::render::Page;
use crate::render::formats::json::{ChangedField, OriginJson, changed_fields};
use crate::render::formats::rows::RowWriter;
use serde::Serialize;
use std::cell::OnceCell;
use std::io;
use std::path::Path;

pub(super) fn run(
    args: &RecordsArgs,
    path: &Path,
    name: &ObjectName,
    bounds: HistoryBounds,
    input: &InputRequest,
    ctx: &Context,
    console: &mut Console<'_>,
) -> CommandResult {
    if !matches!(args.format, RecordsFormat::Text | RecordsFormat::Jsonl) {
        return Err(usage_error("--changes works only with -o text and -o jsonl"));
    }
    let log = ctx.open_log_with_base(path, BaseSnapshot::EarliestWithDeleted, input)?;
    let coverage = Coverage::of_records(&log);
    if bounds != HistoryBounds::default() {
        for gap in coverage.gaps(bounds) {
            ctx.queue_note(gap.to_string());
        }
    }
    if let Some(former) = log.former() {
        ctx.queue_note(notes::of_events_before(&former.reset));
    }
    ctx.print_queued_messages(console);

    let write_error = OnceCell::new();
    let sink = |event: &ObjectEvent<'_>| {
        if write_error.get().is_none()
            && let Err(error) = print(event, args.format, ctx.flags.reveal, console)
        {
            drop(write_error.set(error));
        }
    };
    let history =
        ObjectHistory::new(&log, name.selector.clone(), bounds, sink).with_what_affects_it();
    let state = history.read(&log, &write_error).map(|(state, _)| state);
    write_error.into_inner().map_or(Ok(()), Err)?;
    let Some(state) = state else { return Ok(Answer::shown()) };

    ctx.warnings.warn_if_damaged(&state);
    let defects = ctx.defects_with_newest_snapshot(&log, &state, input)?;
    Ok(answer_about_changes(&state, &coverage, bounds, &defects))
}

fn print(
    event: &ObjectEvent<'_>,
    format: RecordsFormat,
    reveal: bool,
    console: &mut Console<'_>,
) -> io::Result<()> {
    if format == RecordsFormat::Text {
        let mut page = Page::default();
        page.add_object_event(event, reveal);
        return console.show(&page);
    }

    let origin = event.origin.as_ref();
    let row = ChangeRow {
        event: event.kind.name(),
        offset: event.offset,
        time: if event.kind == ObjectEventKind::InSnapshot { None } else { event.time },
        not_before: origin.and_then(|origin| origin.after),
        object: event.subject_fields(),
        fields: changed_fields(&event.field_changes, reveal),
        record: event.record_type,
        note: event.note.as_deref(),
        origin: origin.map(|origin| OriginJson::new(origin, event.quorum_leader)),
    };
    RowWriter::Jsonl.write(&row, console.out)
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ChangeRow<'a> {
    event: &'static str,
    offset: Offset,
    /// Null if only a snapshot has the object, which does not say when it was set.
    time: Option<Timestamp>,
    /// Set if it happened in a gap between two copies, at some point from this time to `time`.
    not_before: Option<Timestamp>,
    /// Absent for a snapshot and for missing offsets.
    #[serde(flatten)]
    object: Option<EventSubject>,
    fields: Vec<ChangedField<'a>>,
    record: Option<&'static str>,
    note: Option<&'a str>,
    #[serde(flatten)]
    origin: Option<OriginJson>,
}

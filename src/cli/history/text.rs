//! `--format text`: a line a change, a line a field below it.

use super::Form;
use crate::cli::console::{Paint, Tone};
use crate::history::{Event, EventKind};
use crate::log::{FileKind, Log};
use crate::model::{FieldChange, Kind};
use crate::text::{Clock, Escaped, PadRight, display_width};
use std::io::{self, Write};

/// The columns that a value before and after may share a line in.
const WIDE: usize = 56;

/// Writes lines for people.
pub(super) struct Text {
    pub(super) paint: Paint,
    pub(super) reveal: bool,
}

impl Text {
    fn field(&self, field: &FieldChange, width: usize, out: &mut dyn Write) -> io::Result<()> {
        write!(out, "    {}  ", PadRight(&Escaped(&field.name).to_string(), width))?;
        let [before, after] = field.texts(self.reveal);
        match (before, after) {
            (Some(before), Some(after)) => {
                // Two secrets read alike and differ.
                let note = if before == after { "  (another value)" } else { "" };
                // Long values stand below each other.
                match display_width(&before).saturating_add(display_width(&after)) > WIDE {
                    true => {
                        let under = PadRight("", width.saturating_add(3));
                        writeln!(out, "{before}\n{under}-> {after}{note}")
                    }
                    false => writeln!(out, "{before} -> {after}{note}"),
                }
            }
            (Some(before), None) => writeln!(out, "{before} -> gone"),
            (None, after) => writeln!(out, "{}", after.unwrap_or_default()),
        }
    }
}

fn tone(kind: EventKind) -> Tone {
    match kind {
        EventKind::Removed | EventKind::Refused | EventKind::Untrusted | EventKind::Unread => Tone::Bad,
        EventKind::Aborted | EventKind::Pending | EventKind::AppliedWithWarning => Tone::Notice,
        _ => Tone::Heading,
    }
}

impl Form for Text {
    fn begin(&mut self, log: &Log, out: &mut dyn Write) -> io::Result<()> {
        let begins = match log.checkpoint().map(|file| file.kind()) {
            Some(FileKind::Checkpoint { end, epoch }) => format!("the history begins with snapshot {end}-{epoch}"),
            Some(_) => "the history begins with a snapshot".to_owned(),
            None => format!("the history begins at offset {}", log.apply_from()),
        };
        writeln!(out, "{}", self.paint.text(Tone::Quiet, begins))
    }

    fn event(&mut self, event: &Event<'_>, out: &mut dyn Write) -> io::Result<()> {
        let note = event.note.as_deref().map(|note| Escaped(note).to_string());
        if !event.kind.is_of_object() {
            let note = format!("{}  -- {}", event.offset, note.unwrap_or_default());
            return writeln!(out, "{}", self.paint.text(Tone::Quiet, note));
        }
        write!(out, "{}", event.offset)?;
        if let Some(origin) = &event.origin {
            if origin.time.0 >= 0 {
                write!(out, "  {}", Clock(origin.time))?;
            }
            write!(out, "  epoch {}", origin.epoch)?;
        }
        if let Some(leader) = event.leader {
            write!(out, ", leader {leader}")?;
        }
        let what = self.paint.text(tone(event.kind), event.kind.readable());
        writeln!(out, "  {}  {what}", Escaped(&event.about.words()))?;
        if let Some(note) = note {
            writeln!(out, "    {}", self.paint.text(Tone::Quiet, note))?;
        }
        let fields: Vec<_> = event.fields.iter().filter(|field| !field.is_nothing()).collect();
        let widths = fields.iter().map(|field| display_width(&Escaped(&field.name).to_string()));
        let width = widths.max().unwrap_or(0).min(44);
        if fields.is_empty() && event.kind == EventKind::Changed {
            writeln!(out, "    same value as before")?;
        }
        for field in fields {
            self.field(field, width, out)?;
        }
        if event.kind == EventKind::Removed && event.about.kind == Some(Kind::Topic) {
            let words =
                "the metadata does not record who requested this; check kafka-authorizer.log on the controllers";
            writeln!(out, "    {}", self.paint.text(Tone::Quiet, words))?;
        }
        if let Some(origin) = &event.origin {
            let file = origin.file.file_name().unwrap_or_default().to_string_lossy();
            let record = event.record.unwrap_or("record");
            let place = format!("{record} at byte {} of {}", origin.position, Escaped(&file));
            writeln!(out, "    {}", self.paint.text(Tone::Quiet, place))?;
        }
        Ok(())
    }

    fn end(&mut self, _: &mut dyn Write) -> io::Result<()> {
        Ok(())
    }
}

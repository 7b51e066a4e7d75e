//! Changes field by field, for `records --changes`, `diff -v` and the browser.

use crate::base::text::HumanTime;
use crate::diff::Action;
use crate::history::{ObjectEvent, ObjectEventKind};
use crate::image::METADATA_VERSION;
use crate::kafka::levels::MetadataVersionText;
use crate::model::{FieldChange, Id, Kind, Value};
use crate::render::{Page, Row, Tone};

/// The sign in front of a changed object, as in diff(1), and its color.
pub(crate) fn action_mark(action: Action) -> (&'static str, Option<Tone>) {
    match action {
        Action::Added | Action::Reported => ("+", Some(Tone::Added)),
        Action::Removed | Action::Unreported => ("-", Some(Tone::Removed)),
        Action::Changed => ("~", None),
        Action::Set => ("?", None),
        Action::IdChanged => ("=", Some(Tone::Dim)),
        Action::Recreated => ("!", Some(Tone::Error)),
    }
}

/// One row per field that has a value on either side: `leader  1 -> 2`.
pub(crate) fn field_rows<'a>(
    id: Option<&Id>,
    fields: impl IntoIterator<Item = &'a FieldChange>,
    reveal: bool,
) -> Vec<Row> {
    let is_level = matches!(id, Some(Id::Feature(name)) if **name == *METADATA_VERSION);
    let text = |value: &Value| match &if reveal { value.clone().revealed() } else { value.clone() }
    {
        Value::Text(text) if text.is_empty() => "\"\"".to_owned(),
        Value::Int(level) if is_level => {
            MetadataVersionText(i16::try_from(*level).unwrap_or(i16::MAX)).to_string()
        }
        Value::List(all) if !all.is_empty() => {
            all.iter().map(Value::to_line).collect::<Vec<_>>().join(",")
        }
        value => value.to_line(),
    };
    let row = |field: &FieldChange| {
        let text = match (field.before.as_ref().map(text), field.after.as_ref().map(text)) {
            // Two different secrets look the same.
            (Some(before), Some(after)) if before == after => format!("{after} (changed)"),
            (Some(before), Some(after)) => format!("{before} -> {after}"),
            (Some(before), None) => format!("was {before}"),
            (None, after) => after.unwrap_or_default(),
        };
        Row::new(&*field.name, text)
    };
    fields.into_iter().filter(|field| is_worth_a_row(field)).map(row).collect()
}

fn is_worth_a_row(field: &FieldChange) -> bool {
    match &*field.name {
        // It matters that a partition has no leader or ISR.
        "leader" | "isr" => true,
        // Hardly any topic is mirrored.
        "mirrorName" | "mirrorDesiredState" => {
            field.before.iter().chain(&field.after).any(|value| value.as_text().is_some())
        }
        _ => !field.has_no_values(),
    }
}

/// The color of an event in the history of an object.
fn event_tone(event: &ObjectEvent<'_>) -> Option<Tone> {
    let is_offline = event
        .field_changes
        .iter()
        .any(|field| field.name == "leader" && field.after == Some(Value::Null));
    use ObjectEventKind as K;
    match event.kind {
        K::Removed | K::Refused | K::InDamagedBatch | K::Undecoded | K::MissingOffsets => {
            Some(Tone::Error)
        }
        K::Aborted | K::InOpenTransaction | K::AppliedWithWarning => Some(Tone::Warning),
        _ => is_offline.then_some(Tone::Error),
    }
}

impl Page {
    /// Adds one event in the history of an object, with the position of its record.
    pub(crate) fn add_object_event(&mut self, event: &ObjectEvent<'_>, reveal: bool) {
        let note = event.note.as_deref();
        if !event.kind.is_object_event() {
            return self.line(
                format!("-- {}{}", note.unwrap_or_default(), event.offset.in_parentheses()),
                Tone::Dim,
            );
        }
        let tone = event_tone(event).unwrap_or(Tone::Heading);
        // A snapshot does not say when its objects were set, and neither does a gap.
        let is_in_gap = event.origin.as_ref().is_some_and(|origin| origin.after.is_some());
        let before =
            if event.kind == ObjectEventKind::InSnapshot || is_in_gap { "before " } else { "" };
        let time = event.time.filter(|time| time.0 >= 0);
        let time = time.map_or_else(String::new, |time| format!("{before}{}  ", HumanTime(time)));
        self.line(
            format!(
                "{time}{} {}{}",
                event.subject.describe(),
                event.kind.label(),
                event.offset.in_parentheses()
            ),
            tone,
        );
        let mut rows = field_rows(event.subject.id.as_ref(), &event.field_changes, reveal);
        if rows.is_empty() && event.kind == ObjectEventKind::Changed {
            rows.push(Row::new("note", "same value as before"));
        }
        rows.extend(note.map(|note| Row::new("note", note)));
        if let Some(origin) = &event.origin {
            let file = origin.file.file_name().unwrap_or_default().to_string_lossy();
            let leader =
                event.quorum_leader.map_or_else(String::new, |leader| format!(", leader {leader}"));
            let record = event.record_type.unwrap_or("record");
            let byte = origin.position;
            let text =
                format!("{record} at byte {byte} of {file} (epoch {}{leader})", origin.epoch);
            rows.push(Row::new("Record", text).with_tone(Tone::Dim));
        }
        if event.kind == ObjectEventKind::Removed && event.subject.kind == Some(Kind::Topic) {
            rows.push(Row::new("User", UNKNOWN_DELETER_NOTE));
        }
        self.rows(rows);
    }
}

/// The answer to "who deleted the topic".
pub(crate) const UNKNOWN_DELETER_NOTE: &str =
    "The metadata does not record the user; check kafka-authorizer.log on the controllers.";

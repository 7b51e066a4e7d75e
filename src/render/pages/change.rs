//! Changes field by field, for `history`, `diff -v` and the browser.

use crate::base::text::HumanTime;
use crate::diff::Action;
use crate::history::{ObjectEvent, ObjectEventKind};
use crate::image::METADATA_VERSION;
use crate::kafka::levels::MetadataVersionText;
use crate::model::nodes::EventTime;
use crate::model::{FieldChange, Id, Kind, Value};
use crate::render::{Page, Row, Tone};

/// The sign in front of a changed object, as in diff(1), and its color.
pub(crate) fn action_mark(action: Action) -> (&'static str, Option<Tone>) {
    match action {
        Action::Added | Action::Reported => ("+", Some(Tone::Added)),
        Action::Removed | Action::Unreported => ("-", Some(Tone::Removed)),
        Action::Changed => ("~", None),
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
    // A partition without a leader or an ISR is worth a line.
    fields
        .into_iter()
        .filter(|field| !field.has_no_values() || ["leader", "isr"].contains(&&*field.name))
        .map(row)
        .collect()
}

/// The color of an event in the history of an object.
pub(crate) fn event_tone(event: &ObjectEvent<'_>) -> Option<Tone> {
    let is_offline = event
        .field_changes
        .iter()
        .any(|field| field.name == "leader" && field.after == Some(Value::Null));
    use ObjectEventKind as K;
    match event.kind {
        K::Removed
        | K::Refused
        | K::InDamagedBatch
        | K::Undecoded
        | K::MissingOffsets
        | K::LogTruncated
        | K::LogReset => Some(Tone::Error),
        K::Aborted | K::InOpenTransaction | K::AppliedWithWarning => Some(Tone::Warning),
        _ => is_offline.then_some(Tone::Error),
    }
}

/// An event in the history of an object on one line, unescaped:
/// `partition orders-0 changed: leader 3 -> 2`.
pub(crate) fn event_summary(event: &ObjectEvent<'_>, reveal: bool) -> String {
    let summary = summary_without_time(event, reveal);
    match &event.origin {
        Some(origin) if origin.after.is_some() => {
            format!("{summary} ({})", EventTime::from(origin))
        }
        _ => summary,
    }
}

fn summary_without_time(event: &ObjectEvent<'_>, reveal: bool) -> String {
    const MAX_FIELDS: usize = 4;
    if !event.kind.is_object_event() {
        return event.note.clone().unwrap_or_default();
    }
    if let Some(title) = &event.title {
        return summary_with_title(title, event, reveal);
    }

    // Epochs and ids are shown only if nothing else changed, and flags only if they changed or are
    // set.
    let has_stable = event.field_changes.iter().any(|field| !field.is_volatile);
    let is_unset = |field: &FieldChange| {
        [&field.before, &field.after].into_iter().flatten().eq([&Value::Bool(false)])
    };
    let fields = event
        .field_changes
        .iter()
        .filter(|f| f.is_volatile != has_stable && f.name != "name" && !is_unset(f));
    let rows = field_rows(event.subject.id.as_ref(), fields, reveal);
    let phrase = |row: &Row| {
        if row.label == "value" { row.text.clone() } else { format!("{} {}", row.label, row.text) }
    };
    let mut parts: Vec<String> = rows.iter().take(MAX_FIELDS).map(phrase).collect();
    if rows.len() > MAX_FIELDS {
        parts.push(format!("{} more", rows.len() - MAX_FIELDS));
    } else if event.field_changes.is_empty() && event.kind == ObjectEventKind::Changed {
        parts.push("same value as before".to_owned());
    }
    parts.extend(event.note.clone());
    let separator = if parts.is_empty() { "" } else { ": " };
    format!("{} {}{separator}{}", event.subject.describe(), event.kind.label(), parts.join("; "))
}

/// The title of a node's event does not say if the node has also moved or been upgraded.
fn summary_with_title(title: &str, event: &ObjectEvent<'_>, reveal: bool) -> String {
    let mut summary = title.to_owned();
    let is_node = matches!(event.subject.kind, Some(Kind::Broker | Kind::Controller));
    if is_node && event.kind != ObjectEventKind::Removed {
        let fields = event.field_changes.iter().filter(|field| {
            ["rack", "endpoints.", "features.metadata.version"]
                .iter()
                .any(|name| field.name.starts_with(name))
        });
        for row in field_rows(event.subject.id.as_ref(), fields, reveal) {
            summary += &format!("; {} {}", row.label, row.text);
        }
    }
    summary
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
        // A snapshot does not say when its objects were set.
        let before = if event.kind == ObjectEventKind::InSnapshot { "before " } else { "" };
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

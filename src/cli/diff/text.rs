//! Differences for people: a path a line, marked as diff(1) marks lines, and the fields below it.

use super::Input;
use super::brief::mark;
use super::summary::Counts;
use crate::cli::console::{Console, Paint, Tone};
use crate::diff::{Action, Danger, Difference, Risk};
use crate::image::{METADATA_VERSION, State};
use crate::kafka::levels::LevelText;
use crate::kafka::secrets::REDACTED;
use crate::model::{FieldChange, Id, Value};
use crate::source::RecordRef;
use crate::text::{Escaped, Rfc3339, Thousands, escape};
use std::io::{self, Write};

pub(super) struct Text<'a> {
    inputs: &'a (Input<'a>, Input<'a>),
    reveal: bool,
    origins: bool,
    paint: Paint,
    out: &'a mut dyn Write,
    begun: bool,
    /// The danger that the last heading told of.
    under: Option<Option<Danger>>,
}

impl<'a> Text<'a> {
    pub(super) fn new(
        inputs: &'a (Input<'a>, Input<'a>),
        reveal: bool,
        origins: bool,
        console: &'a mut Console<'_>,
    ) -> Self {
        Self { inputs, reveal, origins, paint: console.paint, out: console.out, begun: false, under: None }
    }

    fn begin(&mut self) -> io::Result<()> {
        if std::mem::replace(&mut self.begun, true) {
            return Ok(());
        }
        if let Some(words) = super::clusters(self.inputs) {
            writeln!(self.out, "{}\n", self.paint.text(Tone::Heading, Escaped(&words)))?;
        }
        if let Some(words) = super::backwards(self.inputs) {
            writeln!(self.out, "{}\n", self.paint.text(Tone::Notice, words))?;
        }
        let sides = [("---", &self.inputs.0), ("+++", &self.inputs.1)];
        for (mark, input) in sides {
            let line = format!("{mark} {}", input.words());
            writeln!(self.out, "{}", self.paint.text(Tone::Heading, Escaped(&line)))?;
        }
        writeln!(self.out)
    }

    pub(super) fn difference(&mut self, difference: &Difference, risks: Option<&[Risk]>) -> io::Result<()> {
        self.begin()?;
        if let Some(risks) = risks {
            self.heading(risks.first().map(|risk| risk.code.danger()))?;
        }
        let (mark, tone) = mark(difference.action);
        let mut line = format!("{mark} {}", difference.path());
        if let Some(words) = words(difference) {
            line.push_str("  ");
            line.push_str(&words);
        }
        writeln!(self.out, "{}", self.paint.text(tone.unwrap_or(Tone::Heading), line))?;
        for risk in risks.unwrap_or_default() {
            let line = format!("  ! {} ({})", escape(&risk.reason), risk.code.name());
            let tone = danger_tone(risk.code.danger());
            writeln!(self.out, "{}", self.paint.text(tone, line))?;
        }
        for field in &difference.fields {
            self.field(difference, field)?;
        }
        if self.origins {
            let (before, after) = self.inputs;
            self.origin("before", &before.state, difference.before)?;
            self.origin("after", &after.state, difference.after)?;
        }
        Ok(())
    }

    /// Differences come by danger: each has a heading.
    fn heading(&mut self, danger: Option<Danger>) -> io::Result<()> {
        let before = self.under.replace(danger);
        if before == Some(danger) {
            return Ok(());
        }
        if before.is_some() {
            writeln!(self.out)?;
        }
        let (words, tone) = match danger {
            Some(danger) => (format!("{} risk", danger.name()), danger_tone(danger)),
            None => ("no known risk".to_owned(), Tone::Quiet),
        };
        writeln!(self.out, "{}", self.paint.text(tone, words))
    }

    fn field(&mut self, difference: &Difference, field: &FieldChange) -> io::Result<()> {
        if field.is_nothing() {
            return Ok(());
        }
        let name = escape(&field.name);
        let hidden = |value: &Option<Value>| !self.reveal && matches!(value, Some(Value::Secret(_)));
        if hidden(&field.before) && hidden(&field.after) {
            let text = format!("  ~ {name}: {}, and differs", REDACTED);
            return writeln!(self.out, "{}", self.paint.text(Tone::Heading, text));
        }
        let sides = [('-', Tone::Removed, &field.before), ('+', Tone::Added, &field.after)];
        for ((mark, tone, value), text) in sides.into_iter().zip(field.texts(self.reveal)) {
            let text = match value {
                None => continue,
                Some(Value::Text(text)) if text.is_empty() => "\"\"".to_owned(),
                Some(Value::Int(level)) if is_level(&difference.id) => {
                    LevelText(i16::try_from(*level).unwrap_or(i16::MAX)).to_string()
                }
                Some(_) => text.unwrap_or_default(),
            };
            let line = format!("  {mark} {name}: {text}");
            writeln!(self.out, "{}", self.paint.text(tone, line))?;
        }
        Ok(())
    }

    fn origin(&mut self, side: &str, state: &State, at: Option<RecordRef>) -> io::Result<()> {
        let Some(origin) = at.and_then(|at| state.image().log().origin(at)) else {
            return Ok(());
        };
        let name = origin.file.file_name().unwrap_or(origin.file.as_os_str());
        let mut line = format!("  @ {side}: ");
        if origin.in_checkpoint {
            line.push_str("at or before ");
        }
        line.push_str(&format!("offset {}, epoch {}", origin.offset, origin.epoch));
        if origin.time.0 >= 0 {
            line.push_str(&format!(", {}", Rfc3339(origin.time)));
        }
        line.push_str(&format!(", {} byte {}", name.to_string_lossy(), origin.position));
        writeln!(self.out, "{}", self.paint.text(Tone::Quiet, Escaped(&line)))
    }

    pub(super) fn end(mut self, counts: &Counts, most: u64) -> io::Result<()> {
        if counts.total() == 0 {
            return Ok(());
        }
        self.begin()?;
        writeln!(self.out)?;
        if let Some(rest) = counts.total().checked_sub(most).filter(|rest| *rest > 0) {
            writeln!(self.out, "{} more are not shown", Thousands(rest))?;
        }
        writeln!(self.out, "{}", counts.line())
    }
}

fn danger_tone(danger: Danger) -> Tone {
    match danger {
        Danger::High => Tone::Bad,
        Danger::Medium => Tone::Notice,
        Danger::Low => Tone::Heading,
    }
}

fn is_level(id: &Id) -> bool {
    matches!(id, Id::Feature(name) if **name == *METADATA_VERSION)
}

/// What the path alone does not say.
fn words(difference: &Difference) -> Option<String> {
    match (&difference.former, difference.action) {
        (_, Action::Recreated) => Some("deleted and created again".to_owned()),
        (Some(former), Action::Renumbered) => Some(format!("the same rule as {} before", former.name(None))),
        _ => None,
    }
}

//! The JSON of `history`: a head and a stream of events.

use super::Form;
use crate::cli::json::{ChangedField, Origin, Stream, changed_fields, line};
use crate::history::{Event, Happening};
use crate::ids::{Epoch, Offset, Timestamp};
use crate::log::Log;
use serde::Serialize;
use std::io::{self, Write};

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Head {
    path: String,
    /// The snapshot that the history starts from; null if it starts with the log.
    snapshot: Option<Snapshot>,
    /// The first offset that is replayed.
    from: Offset,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Snapshot {
    path: String,
    /// The last offset that it contains.
    offset: Option<Offset>,
    epoch: Option<Epoch>,
    time: Option<Timestamp>,
}

/// With `-o jsonl` each line is one of these. docs/json.md lists the values of `event`.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(untagged)]
enum Item<'a> {
    /// A change to the OBJECT.
    Object {
        event: &'static str,
        offset: Offset,
        time: Option<Timestamp>,
        object: String,
        fields: Vec<ChangedField<'a>>,
        record: Option<&'static str>,
        note: Option<&'a str>,
        #[serde(flatten)]
        origin: Option<Origin>,
    },
    /// A snapshot, missing offsets or a truncation.
    Log { event: &'static str, offset: Offset, time: Option<Timestamp>, note: Option<&'a str> },
    /// Without an OBJECT: an event in the cluster.
    Cluster { event: &'static str, offset: Offset, time: Timestamp, object: Option<&'a str>, note: &'a str },
}

impl<'a> From<&'a Happening> for Item<'a> {
    fn from(one: &'a Happening) -> Self {
        let Happening { event, offset, time, .. } = *one;
        Self::Cluster { event, offset, time, object: one.object.as_deref(), note: &one.words }
    }
}

fn begin(log: &Log, out: &mut dyn Write) -> io::Result<Stream> {
    let snapshot = log.checkpoint().map(|file| Snapshot {
        path: file.path().to_string_lossy().into_owned(),
        offset: file.kind().end().map(|end| end.plus(-1)),
        epoch: file.kind().epoch(),
        time: file.header_time(),
    });
    let path = log.path().to_string_lossy().into_owned();
    Stream::begin(&Head { path, snapshot, from: log.apply_from() }, "events", out)
}

pub(super) fn story(log: &Log, happened: &[Happening], out: &mut dyn Write) -> io::Result<()> {
    let mut stream = begin(log, out)?;
    happened.iter().try_for_each(|one| stream.item(&Item::from(one), out))?;
    stream.end(&(), out)
}

pub(super) fn story_lines(happened: &[Happening], out: &mut dyn Write) -> io::Result<()> {
    happened.iter().try_for_each(|one| line(&Item::from(one), out))
}

/// Writes the events of an object.
pub(super) struct Json {
    pub(super) lines: bool,
    pub(super) reveal: bool,
    pub(super) stream: Option<Stream>,
}

impl Form for Json {
    fn begin(&mut self, log: &Log, out: &mut dyn Write) -> io::Result<()> {
        self.stream = (!self.lines).then(|| begin(log, out)).transpose()?;
        Ok(())
    }

    fn event(&mut self, one: &Event<'_>, out: &mut dyn Write) -> io::Result<()> {
        let Event { offset, time, record, .. } = *one;
        let (event, note) = (one.kind.name(), one.note.as_deref());
        let item = if one.kind.is_of_object() {
            let fields = changed_fields(&one.fields, self.reveal);
            let origin = one.origin.as_ref().map(|origin| Origin::new(origin, one.leader));
            Item::Object { event, offset, time, object: one.about.query(), fields, record, note, origin }
        } else {
            Item::Log { event, offset, time, note }
        };
        match &mut self.stream {
            Some(stream) => stream.item(&item, out),
            None => line(&item, out),
        }
    }

    fn end(&mut self, out: &mut dyn Write) -> io::Result<()> {
        self.stream.take().map_or(Ok(()), |stream| stream.end(&(), out))
    }
}

#[cfg(test)]
#[test]
fn the_schema_matches_the_types() {
    crate::cli::schemas::check_stream::<Head, Item<'static>, ()>("history", "events");
}

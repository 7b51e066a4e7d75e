//! The JSON of `carve`: docs/schema/carve.json describes it.

use super::output::Written;
use crate::carve::{Batch, Carving, Fault, Holds, Of, Region, Run, Suspect};
use crate::cli::json::VERSION;
use crate::ids::{Epoch, Offset, Position, Timestamp};
use serde::Serialize;
use std::io::{self, Write};
use std::path::Path;

pub(super) struct Report<'a> {
    pub(super) path: &'a Path,
    pub(super) bytes: &'a [u8],
    pub(super) carving: &'a Carving,
    pub(super) written: Option<&'a Written>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct Head {
    version: u32,
    /// As it was given.
    path: String,
    size: u64,
    batches: u64,
    runs: u64,
    suspects: u64,
    /// Of metadata logs.
    offsets: Vec<Span>,
    written: Option<WrittenReport>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct Span {
    first_offset: Offset,
    last_offset: Offset,
}

impl Span {
    fn of(span: &(Offset, Offset)) -> Self {
        Self { first_offset: span.0, last_offset: span.1 }
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct WrittenReport {
    path: Option<String>,
    bytes: u64,
    batches: u64,
    first_offset: Option<Offset>,
    last_offset: Option<Offset>,
    /// Offsets between the first and the last that no batch has.
    missing: Vec<Span>,
    repeated: u64,
    /// Positions of the conflicting batches that were left out.
    conflicting: Vec<Position>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
enum Item {
    Run {
        run: usize,
        of: &'static str,
        position: Position,
        bytes: u64,
        batches: u64,
        records: u64,
        first_offset: Offset,
        last_offset: Offset,
        first_epoch: Epoch,
        last_epoch: Epoch,
        first_time: Timestamp,
        last_time: Timestamp,
    },
    Batch {
        run: usize,
        position: Position,
        bytes: u32,
        base_offset: Offset,
        last_offset: Offset,
        epoch: Epoch,
        records: u32,
        time: Timestamp,
        codec: String,
        control: bool,
        holds: &'static str,
        control_type: Option<i16>,
        crc: u32,
        same_as: Option<Position>,
        conflicts_with: Option<Position>,
    },
    Gap {
        position: Position,
        bytes: u64,
        zero: bool,
    },
    Suspect {
        position: Position,
        bytes: u32,
        base_offset: Offset,
        last_offset: Offset,
        epoch: Epoch,
        records: u32,
        time: Timestamp,
        codec: String,
        control: bool,
        stored_crc: Option<u32>,
        computed_crc: Option<u32>,
        missing: Option<u64>,
    },
}

/// The word for what a run is part of.
fn part(of: Of) -> &'static str {
    match of {
        Of::Log => "metadata-log",
        Of::Checkpoint => "snapshot",
        Of::Other => "other-topic",
        Of::Unknown => "unknown",
    }
}

impl Report<'_> {
    pub(super) fn is_zero(&self, position: Position, bytes: u64) -> bool {
        let range = usize::try_from(position.0).ok().zip(usize::try_from(position.0.saturating_add(bytes)).ok());
        let bytes = range.and_then(|(from, to)| self.bytes.get(from..to));
        bytes.is_some_and(|bytes| bytes.iter().all(|b| *b == 0))
    }

    fn head(&self) -> Head {
        let carving = self.carving;
        Head {
            version: VERSION,
            path: self.path.to_string_lossy().into_owned(),
            size: carving.size,
            batches: carving.batches.len() as u64,
            runs: carving.runs.len() as u64,
            suspects: carving.suspect_count,
            offsets: carving.offsets().iter().map(Span::of).collect(),
            written: self.written.map(WrittenReport::of),
        }
    }

    /// One document: the head, then the items.
    pub(super) fn document(&self, out: &mut dyn Write) -> io::Result<()> {
        let head = serde_json::to_string(&self.head())?;
        let open = head.strip_suffix('}').unwrap_or(&head);
        write!(out, "{open},\"items\":[")?;
        let mut comma = "";
        self.items(&mut |item| {
            write!(out, "{comma}\n{}", serde_json::to_string(&item)?)?;
            comma = ",";
            Ok(())
        })?;
        writeln!(out, "\n]}}")
    }

    /// The items, one per line.
    pub(super) fn lines(&self, out: &mut dyn Write) -> io::Result<()> {
        self.items(&mut |item| writeln!(out, "{}", serde_json::to_string(&item)?))
    }

    fn items(&self, each: &mut dyn FnMut(Item) -> io::Result<()>) -> io::Result<()> {
        for region in self.carving.regions() {
            match region {
                Region::Gap { position, bytes } => {
                    each(Item::Gap { position, bytes, zero: self.is_zero(position, bytes) })?
                }
                Region::Suspect(suspect) => each(Item::suspect(suspect))?,
                Region::Run(n, run) => {
                    let batches = self.carving.batches_of(run);
                    each(Item::run(n, run, batches))?;
                    for batch in batches {
                        each(Item::batch(batch))?;
                    }
                }
            }
        }
        Ok(())
    }
}

impl WrittenReport {
    fn of(written: &Written) -> Self {
        let chosen = &written.chosen;
        let (first, last) = (chosen.batches.first(), chosen.batches.last());
        Self {
            path: written.path.as_ref().map(|p| p.to_string_lossy().into_owned()),
            bytes: chosen.size(),
            batches: chosen.batches.len() as u64,
            first_offset: first.map(|b| b.found.base_offset),
            last_offset: last.map(|b| b.found.last_offset),
            missing: chosen.holes.iter().map(Span::of).collect(),
            repeated: chosen.repeated,
            conflicting: chosen.conflicting.iter().map(|b| b.found.position).collect(),
        }
    }
}

impl Item {
    fn run(n: usize, run: &Run, batches: &[Batch]) -> Self {
        let (first, last) = (batches.first(), batches.last());
        let time = |b: Option<&Batch>| b.map_or(Timestamp(-1), |b| b.found.time);
        let epoch = |b: Option<&Batch>| b.map_or(Epoch(-1), |b| b.found.epoch);
        Self::Run {
            run: n.saturating_add(1),
            of: part(run.of),
            position: run.position,
            bytes: run.end.0.saturating_sub(run.position.0),
            batches: batches.len() as u64,
            records: run.records,
            first_offset: run.offsets.0,
            last_offset: run.offsets.1,
            first_epoch: epoch(first),
            last_epoch: epoch(last),
            first_time: time(first),
            last_time: time(last),
        }
    }

    fn batch(batch: &Batch) -> Self {
        let found = &batch.found;
        let (holds, control_type) = match found.holds {
            Holds::Metadata => ("metadata", None),
            Holds::Raft(kind) => ("raft-control", Some(kind)),
            Holds::Other => ("other", None),
            Holds::Unknown => ("unknown", None),
        };
        Self::Batch {
            run: (batch.run as usize).saturating_add(1),
            position: found.position,
            bytes: found.length,
            base_offset: found.base_offset,
            last_offset: found.last_offset,
            epoch: found.epoch,
            records: found.records,
            time: found.time,
            codec: found.codec.to_string(),
            control: found.control,
            holds,
            control_type,
            crc: found.crc,
            same_as: batch.same_as,
            conflicts_with: batch.against,
        }
    }

    fn suspect(suspect: &Suspect) -> Self {
        let (stored_crc, computed_crc, missing) = match suspect.fault {
            Fault::Crc { stored, computed } => (Some(stored), Some(computed), None),
            Fault::Cut { missing } => (None, None, Some(missing)),
        };
        Self::Suspect {
            position: suspect.position,
            bytes: suspect.length,
            base_offset: suspect.offsets.0,
            last_offset: suspect.offsets.1,
            epoch: suspect.epoch,
            records: suspect.records,
            time: suspect.time,
            codec: suspect.codec.to_string(),
            control: suspect.control,
            stored_crc,
            computed_crc,
            missing,
        }
    }
}

#[cfg(test)]
#[test]
fn the_schema_is_that_of_the_types() {
    #[derive(Serialize, schemars::JsonSchema)]
    struct Document {
        #[serde(flatten)]
        head: Head,
        /// In the order of the bytes; the batches of a run follow it.
        items: Vec<Item>,
    }
    crate::cli::schemas::held::<Document>("carve");
}

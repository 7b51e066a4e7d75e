//! The page of `carve`: a summary, then the position of everything found.

use super::output::Written;
use super::report::Report;
use crate::carve::{Batch, Carving, Fault, Holds, Of, Region, Run, Suspect};
use crate::ids::{Offset, Timestamp};
use crate::log::{Codec, archive};
use crate::page::{Page, Row, Tone};
use crate::text::{Thousands, Utc, counted};

/// How many batches of a run are listed unless all are.
const SHOWN: usize = 5;
/// How many spans of offsets or places are listed.
const SPANS: usize = 10;

pub(super) fn page(report: &Report<'_>, all: bool) -> Page {
    let mut page = Page::default();
    let carving = report.carving;
    if let Some(written) = report.written {
        let (words, tone) = outcome(written);
        page.line(words, tone);
    }
    let found = found(carving);
    match found.as_slice() {
        [] => {
            page.line(format!("Found no batch with a valid CRC in {}.", bytes(carving.size)), Tone::Bad);
            if let Some(archive) = archive(report.bytes) {
                page.line(format!("This is {archive}: unpack it first."), None);
            }
        }
        found => {
            let runs = counted(carving.runs.len(), "piece", "pieces");
            page.line(format!("Found {}, in {runs}.", found.join(", ")), Tone::Heading);
        }
    }
    page.gap();
    page.rows(summary(carving).into_iter().chain(report.written.into_iter().flat_map(left_out)).collect());
    page.gap();
    let mut rows = Vec::new();
    for region in carving.regions() {
        match region {
            Region::Gap { position, bytes: length } => {
                let what = if report.is_zero(position, length) { "all zero" } else { "no complete batch" };
                rows.push(Row::new(position.to_string(), format!("{}: {what}", bytes(length))));
            }
            Region::Suspect(found) => rows.push(suspect(found)),
            Region::Run(n, found) => {
                let batches = carving.batches_of(found);
                rows.push(run(n, found, batches));
                let shown = if all { batches.len() } else { SHOWN };
                rows.extend(batches.iter().take(shown).map(batch));
                if let more @ 1.. = batches.len().saturating_sub(shown) {
                    rows.push(Row::new("", format!("and {more} more: --batches lists them")));
                }
            }
        }
    }
    if let more @ 1.. = carving.suspect_count.saturating_sub(carving.suspects.len() as u64) {
        rows.push(Row::new("", format!("and {} more damaged batches", Thousands(more))));
    }
    page.rows(rows);
    page
}

fn bytes(count: u64) -> String {
    counted(Thousands(count), "byte", "bytes")
}

/// How many batches there are of each kind of file.
fn found(carving: &Carving) -> Vec<String> {
    let kinds = [
        (Of::Log, "of a metadata log"),
        (Of::Checkpoint, "of a snapshot"),
        (Of::Other, "of other topics"),
        (Of::Unknown, "of unknown topics"),
    ];
    let count = |(of, words)| {
        let runs = carving.runs.iter().filter(|run| run.of == of);
        let batches: usize = runs.map(|run| run.batches.len()).sum();
        (batches > 0).then(|| format!("{} {words}", counted(Thousands(batches as u64), "batch", "batches")))
    };
    kinds.into_iter().filter_map(count).collect()
}

fn summary(carving: &Carving) -> Vec<Row> {
    let mut rows = vec![Row::new("searched", bytes(carving.size))];
    let found = carving.offsets();
    if !found.is_empty() {
        rows.push(Row::new("offsets", spans(&found)));
    }
    let count = |is: fn(&Batch) -> bool| carving.batches.iter().filter(|batch| is(batch)).count();
    for (count, what, tone) in [
        (count(|batch| batch.same_as.is_some()), "duplicated byte for byte", None),
        (count(|batch| batch.against.is_some()), "in conflict with another at the same offsets", Some(Tone::Notice)),
        (
            usize::try_from(carving.suspect_count).unwrap_or(usize::MAX),
            "truncated, or with a wrong CRC",
            Some(Tone::Notice),
        ),
    ] {
        if count > 0 {
            rows.push(Row::new("also", format!("{} {what}", counted(count, "batch", "batches"))).toned(tone));
        }
    }
    rows
}

/// What was written, and whether it is complete.
fn outcome(written: &Written) -> (String, Tone) {
    let chosen = &written.chosen;
    let (Some(path), Some(first), Some(last)) = (&written.path, chosen.batches.first(), chosen.batches.last()) else {
        return ("Wrote nothing: no batch is left.".to_owned(), Tone::Bad);
    };
    let offsets = offsets(first.found.base_offset, last.found.last_offset);
    let words = format!("Wrote {offsets} to {}", path.display());
    match chosen.holes.as_slice() {
        [] => (format!("{words}."), Tone::Heading),
        holes => (format!("{words}, without {}: Kafka would skip the missing records.", spans(holes)), Tone::Bad),
    }
}

fn left_out(written: &Written) -> Vec<Row> {
    let chosen = &written.chosen;
    let mut rows = Vec::new();
    if !chosen.conflicting.is_empty() {
        let places = chosen.conflicting.iter().take(SPANS).map(|batch| batch.found.position.to_string());
        let places = places.collect::<Vec<_>>().join(", ");
        let count = counted(chosen.conflicting.len(), "batch", "batches");
        let words =
            format!("{count} that share offsets but differ, the first at byte {places}; choose with --epoch or --run");
        rows.push(Row::new("left out", words).toned(Tone::Bad));
    }
    rows
}

fn run(n: usize, run: &Run, batches: &[Batch]) -> Row {
    let of = match run.of {
        Of::Log => "metadata log",
        Of::Checkpoint => "snapshot",
        Of::Other => "another topic",
        Of::Unknown => "unknown topic",
    };
    let epochs = match (batches.first(), batches.last()) {
        (Some(a), Some(b)) if a.found.epoch == b.found.epoch => format!("epoch {}", a.found.epoch),
        (Some(a), Some(b)) => format!("epochs {} to {}", a.found.epoch, b.found.epoch),
        _ => String::new(),
    };
    let words = format!(
        "run {}, {of}: {}, {epochs}, {}, {}",
        n.saturating_add(1),
        offsets(run.offsets.0, run.offsets.1),
        counted(Thousands(run.records), "record", "records"),
        bytes(run.end.0.saturating_sub(run.position.0)),
    );
    Row::new(run.position.to_string(), words).toned(Tone::Heading)
}

fn batch(batch: &Batch) -> Row {
    let found = &batch.found;
    let kind = match found.holds {
        Holds::Metadata => "data".to_owned(),
        Holds::Raft(2) => "control (leader change)".to_owned(),
        Holds::Raft(3) => "control (snapshot header)".to_owned(),
        Holds::Raft(4) => "control (snapshot footer)".to_owned(),
        Holds::Raft(5) => "control (kraft.version)".to_owned(),
        Holds::Raft(6) => "control (voters)".to_owned(),
        Holds::Raft(other) => format!("control ({other})"),
        Holds::Other if found.control => "control (producer transaction)".to_owned(),
        Holds::Other => "data of another topic".to_owned(),
        Holds::Unknown => "unknown topic".to_owned(),
    };
    let codec = match found.codec {
        Codec::None => String::new(),
        codec => format!(", {codec}"),
    };
    let same = batch.same_as.map(|at| format!("; the same bytes are at {at}"));
    let against = batch.against.map(|at| format!("; shares offsets with byte {at}, but differs"));
    let words = format!(
        "{}, epoch {}, {}, {kind}{codec}{}{}{}",
        offsets(found.base_offset, found.last_offset),
        found.epoch,
        counted(found.records, "record", "records"),
        time(found.time),
        same.unwrap_or_default(),
        against.unwrap_or_default(),
    );
    Row::new(format!("  {}", found.position), words).toned(batch.against.map(|_| Tone::Notice))
}

fn suspect(suspect: &Suspect) -> Row {
    let what = match suspect.fault {
        Fault::Crc { stored, computed } => format!("stored CRC {stored}, computed {computed}"),
        Fault::Cut { missing } => format!("its last {} are missing", bytes(missing)),
    };
    let words = format!(
        "damaged: {}, epoch {}, {}{}; {what}",
        offsets(suspect.offsets.0, suspect.offsets.1),
        suspect.epoch,
        counted(suspect.records, "record", "records"),
        time(suspect.time),
    );
    Row::new(format!("  {}", suspect.position), words).toned(Tone::Notice)
}

fn time(at: Timestamp) -> String {
    if at.0 < 0 { String::new() } else { format!(", {}", Utc(at)) }
}

fn offsets(first: Offset, last: Offset) -> String {
    if first == last { format!("offset {first}") } else { format!("offsets {first} to {last}") }
}

fn spans(spans: &[(Offset, Offset)]) -> String {
    let shown = spans.iter().take(SPANS);
    let mut words: Vec<String> = shown
        .map(|(first, last)| if first == last { first.to_string() } else { format!("{first} to {last}") })
        .collect();
    if let more @ 1.. = spans.len().saturating_sub(SPANS) {
        words.push(format!("and {more} more"));
    }
    words.join(", ")
}

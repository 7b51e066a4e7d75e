//! `--format text`: one human-readable line per batch and per record.

use super::formatter::{LineCache, RecordFormatter, describe_divergence};
use super::hex_dump;
use crate::base::ids::{Offset, Timestamp};
use crate::base::problem::{Code, Defect, Severity};
use crate::base::text::{Append as _, ByteSize, Escaped, Thousands, ZonedRfc3339};
use crate::image::DecodedRecord;
use crate::log::{Batch, Divergence, LogFile, RecordError, TimestampType, file_name};
use crate::record::{MetadataRecord, ParsedRecord};
use crate::render::Tone;
use crate::render::formats::color::Colorizer;
use crate::render::records::{RecordContent, RecordContext, RecordLine, redaction};
use std::fmt::{self, Write as _};

pub(crate) struct TextFormatter {
    paint: Colorizer,
    reveal: bool,
    /// Whether each NoOp record gets its own line.
    shows_each_noop: bool,
    /// Whether bytes are shown as well.
    shows_raw_bytes: bool,
    /// The line of a NoOp batch, deferred until one of its records is shown, and whether any were
    /// folded.
    deferred_batch_line: Option<(String, bool)>,
    noop_run: Option<NoOpRun>,
}

/// A run of consecutive NoOp records.
struct NoOpRun {
    count: u64,
    first: (Offset, Timestamp),
    last: (Offset, Timestamp),
}

impl TextFormatter {
    pub(crate) fn new(
        paint: Colorizer,
        reveal: bool,
        shows_each_noop: bool,
        shows_raw_bytes: bool,
    ) -> Self {
        Self {
            paint,
            reveal,
            shows_each_noop,
            shows_raw_bytes,
            deferred_batch_line: None,
            noop_run: None,
        }
    }

    /// Writes the line of folded records, if there is one.
    fn flush_noops(&mut self, out: &mut String) {
        let Some(run) = self.noop_run.take() else {
            return;
        };
        let (first, begin) = run.first;
        let (last, end) = run.last;
        let offsets = if first == last {
            format!("offset {first}")
        } else {
            format!("offsets {first}..{last}")
        };
        let times = if begin == end {
            ZonedRfc3339(begin).to_string()
        } else {
            format!("{} to {}", ZonedRfc3339(begin), ZonedRfc3339(end))
        };
        let line = format!("NoOp x {}, {offsets}, {times}", Thousands(run.count));
        out.add(&self.paint.colorize(Tone::Dim, line)).add("\n");
    }

    /// Writes the deferred batch line if none of its records were shown or folded.
    fn flush_unfolded_batch_line(&mut self, out: &mut String) {
        if let Some((line, false)) = self.deferred_batch_line.take() {
            self.flush_noops(out);
            out.add(&line).add("\n");
        }
    }

    fn batch_line(&self, batch: &Batch<'_>) -> String {
        let header = redaction::without_misread_crc(batch, self.reveal).header;
        let name = file_name(&batch.file.path);
        let mut line = self
            .paint
            .colorize(Tone::Heading, format_args!("{}@{}", Escaped(&name), batch.position()));
        // Writing into a String cannot fail.
        let mut add = |part: fmt::Arguments<'_>| _ = write!(line, "  {part}");
        let inside = if batch.in_snapshot() { "in file " } else { "" };
        let first = header.base_offset;
        let last = header.last_offset();
        if first == last {
            add(format_args!("{inside}offset {first}"));
        } else {
            add(format_args!("{inside}offsets {first}..{last}"));
        }
        add(format_args!("epoch {}", header.epoch));
        match header.max_timestamp {
            Timestamp(..0) => add(format_args!("no time")),
            time => add(format_args!("{}", ZonedRfc3339(time))),
        }
        add(format_args!("{}", ByteSize(header.length.into())));
        add(format_args!("{}", header.codec()));
        if header.is_control() {
            add(format_args!("CONTROL"));
        }
        if header.is_transactional() {
            add(format_args!("TRANSACTIONAL"));
        }
        if header.timestamp_type() == TimestampType::LogAppendTime {
            add(format_args!("LogAppendTime"));
        }
        if let Some(horizon) = header.delete_horizon() {
            add(format_args!("delete horizon {}", ZonedRfc3339(horizon)));
        }
        if header.producer_id != -1 || header.producer_epoch != -1 || header.base_sequence != -1 {
            add(format_args!(
                "producer {} epoch {} sequence {}",
                header.producer_id, header.producer_epoch, header.base_sequence
            ));
        }
        if header.magic != 2 {
            let unread = if header.magic < 2 { " its records are not read" } else { "" };
            let text = format!("magic {}!{unread}", header.magic);
            add(format_args!("{}", self.paint.colorize(Tone::Error, text)));
        }
        if !batch.has_valid_crc() {
            let text = match redaction::shown_crc(batch, self.reveal) {
                Some(crc) => format!("CRC wrong! stored {crc}, computed {}", batch.computed_crc()),
                None => "CRC wrong!".to_owned(),
            };
            add(format_args!("{}", self.paint.colorize(Tone::Error, text)));
        }
        if batch.is_truncated() {
            add(format_args!("{}", self.paint.colorize(Tone::Error, "cut!")));
        }
        if !batch.is_trusted() && batch.may_be_applied() {
            add(format_args!("applied anyway"));
        } else if batch.is_trusted() && !batch.may_be_applied() {
            add(format_args!("ignored: Kafka truncates it"));
        }
        line
    }
}

impl RecordFormatter for TextFormatter {
    fn clone_for_thread(&self) -> Box<dyn RecordFormatter> {
        Box::new(Self::new(self.paint, self.reveal, self.shows_each_noop, self.shows_raw_bytes))
    }

    fn begin_batch(&mut self, batch: &Batch<'_>, out: &mut String) {
        self.flush_unfolded_batch_line(out);
        let line = self.batch_line(batch);
        if !self.shows_each_noop && is_applied_and_trusted(batch) && holds_only_noops(batch) {
            self.deferred_batch_line = Some((line, false));
            return;
        }
        self.flush_noops(out);
        out.add(&line).add("\n");
        if self.shows_raw_bytes {
            hex_dump::write_batch_header(batch, self.reveal, self.paint, out);
        }
    }

    fn write_record(&self, context: &RecordContext<'_, '_>, _: &mut LineCache, out: &mut String) {
        let last = context.batch.header.last_offset().to_string();
        let is_applied = context.batch.may_be_applied();
        let mark = if context.batch.is_trusted() {
            if is_applied { " " } else { "-" }
        } else if is_applied {
            "+"
        } else {
            "?"
        };
        let offset = context.record.offset;
        let line = RecordLine {
            context,
            reveal: self.reveal,
            paint: self.paint,
            omits_type_and_subject: false,
        };
        out.push_str(&format!("{mark} {offset:>width$}  {line}\n", width = last.len()));
        if self.shows_raw_bytes {
            hex_dump::write_record(context, self.reveal, self.paint, out);
        }
    }

    fn is_folded(&self, context: &RecordContext<'_, '_>) -> bool {
        let RecordContent::Metadata(DecodedRecord::Builtin(parsed)) = context.content else {
            return false;
        };
        let is_noop = matches!(
            parsed,
            ParsedRecord { record: MetadataRecord::NoOp(_), unknown_tag_count: 0, .. }
        );
        is_noop
            && !self.shows_each_noop
            && is_applied_and_trusted(context.batch)
            && has_only_value(context)
    }

    fn add_folded_record(&mut self, offset: Offset, time: Timestamp) {
        let point = (offset, time);
        let run = self.noop_run.get_or_insert(NoOpRun { count: 0, first: point, last: point });
        run.count += 1;
        run.last = point;
        if let Some((_, folded)) = &mut self.deferred_batch_line {
            *folded = true;
        }
    }

    fn flush_folded(&mut self, out: &mut String) {
        self.flush_noops(out);
        if let Some((line, _)) = self.deferred_batch_line.take() {
            out.add(&line).add("\n");
        }
    }

    fn write_record_error(&mut self, _: &Batch<'_>, fault: &RecordError, out: &mut String) {
        self.flush_folded(out);
        out.add(&self.paint.colorize(Tone::Error, format_args!("! {fault}"))).add("\n");
    }

    fn write_defect(&mut self, defect: &Defect, out: &mut String) {
        // The batch line already reports these.
        if matches!(defect.code, Code::CrcMismatch | Code::UnsupportedMagic) {
            return;
        }
        self.finish(out);
        let tone = if defect.severity == Severity::Error { Tone::Error } else { Tone::Warning };
        let text = format!("! {}: {} [{}]", defect.severity, defect.summary, defect.code);
        out.add(&self.paint.colorize(tone, Escaped(&text))).add("\n");
    }

    fn end_file(&mut self, _: &LogFile, _: &[u8], out: &mut String) {
        self.finish(out);
    }

    fn write_log_truncation(&mut self, divergence: &Divergence, out: &mut String) {
        self.finish(out);
        out.add(
            &self.paint.colorize(Tone::Warning, format!("! {}", describe_divergence(divergence))),
        )
        .add("\n");
    }

    fn finish(&mut self, out: &mut String) {
        self.flush_unfolded_batch_line(out);
        self.flush_noops(out);
    }
}

fn is_applied_and_trusted(batch: &Batch<'_>) -> bool {
    batch.is_trusted() && batch.may_be_applied()
}

/// Whether the batch is non-empty and contains only NoOp records.
fn holds_only_noops(batch: &Batch<'_>) -> bool {
    let mut records = batch.records().peekable();
    records.peek().is_some() && records.all(|record| record.is_ok_and(|record| record.is_no_op()))
}

/// Whether a record has nothing but its value.
fn has_only_value(context: &RecordContext<'_, '_>) -> bool {
    context.record.key.is_none()
        && context.record.headers().next().is_none()
        && context.record.attributes == 0
        && context.record.timestamp_delta == 0
        && context.transaction.is_none()
}

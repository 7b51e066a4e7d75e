//! Checks the record frames of a batch against its header. This reads every byte, so it is not done
//! at opening.

use crate::base::error::Location;
use crate::base::problem::{Code, DataLoss, Defect, Defects};
use crate::log::batch::header::HEADER_SIZE;
use crate::log::{Batch, Record, RecordError, RecordErrorKind};

impl Batch<'_> {
    /// Returns a defect if the batch is empty, which no metadata writer produces.
    // Kafka: RecordsIterator, "Batch must contain at least one record".
    pub(crate) fn check_not_empty(&self) -> Option<Defect> {
        (self.header.record_count == 0 && self.bytes().len() == HEADER_SIZE).then(|| {
            Defect::new(Code::RecordCountMismatch, self.location(), "a batch has no records")
                .identified_by(())
                .lost(DataLoss { record_count: Some(0), ..DataLoss::default() })
                .kafka_behavior("Kafka's Raft reader would stop at this batch.")
        })
    }

    /// Converts an error of [`Batch::records`] to a defect.
    pub fn record_error_defect(&self, error: &RecordError) -> Defect {
        use RecordErrorKind::{
            BadFields, BadLength, BytesAfterFields, BytesAfterRecords, NegativeCount,
            NotDecompressed, TooFewRecords,
        };
        let unread =
            u64::try_from(i64::from(self.header.record_count) - i64::from(error.index)).ok();
        let length = error.length.map(u64::from);
        let index = error.index;
        let (code, index, record_count, bytes) = match error.kind {
            BadLength(_) => (Code::BadRecordFrame, index, unread, length),
            BadFields(_) | BytesAfterFields(_) => (Code::BadRecordFrame, index, Some(1), length),
            TooFewRecords { .. } | NegativeCount(_) => {
                (Code::RecordCountMismatch, index, unread, length)
            }
            BytesAfterRecords(bytes) => (Code::RecordCountMismatch, 0, None, Some(bytes)),
            NotDecompressed => (Code::BadCompression, index, unread, length),
        };
        let position = if self.is_decompressed() { self.position() } else { error.position };
        let location =
            Location::new(&self.file.path, position, self.header.base_offset.plus(index.into()));
        let defect = Defect::new(
            code,
            location,
            format!("the batch at byte {} is malformed: {error}", self.position()),
        )
        .identified_by((self.position(), error));
        // Kafka: RecordsIterator reads the declared number of records, and requires at least one.
        if matches!(error.kind, BytesAfterRecords(_)) && error.index > 0 {
            return defect.kafka_behavior("Kafka would read only the declared number of records.");
        }
        defect
            .lost(DataLoss { record_count, first_and_last_offset: None, bytes })
            .kafka_behavior("Kafka's Raft reader would stop at this batch.")
    }

    /// Checks each record's frame, and their count. Stops at one that does not parse: reading it
    /// reports that.
    pub fn check_frames(&self, defects: &mut Defects) {
        for (index, record) in (0i64..).zip(self.records()) {
            let Ok(record) = record else { return };
            self.check_record(index, &record, defects);
        }
        self.check_offset_span(defects);
    }

    /// Checks the offset delta and form of the batch's `index`th record.
    fn check_record(&self, index: i64, record: &Record<'_>, defects: &mut Defects) {
        let delta = record.offset_delta;
        if i64::from(delta) != index {
            let message = format!("record {index} of the batch has offset delta {delta}");
            let defect = Defect::new(Code::BadRecordFrame, self.record_location(record), message)
                .identified_by((index, delta));
            defects.push(
                defect
                    .expected_found(index, delta)
                    .kafka_behavior("Kafka would count the records and ignore the delta."),
            );
        }
        // Kafka: RecordsIterator. The decoder reports a data record without a value.
        let form = match (self.header.is_control(), record.key, record.value) {
            _ if record.timestamp_delta != 0 => "a timestamp delta",
            _ if record.headers().next().is_some() => "headers",
            (true, None | Some([]), _) => "no key in a control batch",
            (true, _, None | Some([])) => "no value in a control batch",
            (false, Some(_), _) => "a key in a data batch",
            _ => return,
        };
        let defect = Defect::new(
            Code::UnexpectedRecordForm,
            self.record_location(record),
            format!("a record has {form}"),
        )
        .identified_by(form);
        defects.push(defect.kafka_behavior("Kafka's Raft reader would stop here."));
    }

    /// Checks that the header's offset range matches its record count. They differ only in
    /// compacted topics.
    fn check_offset_span(&self, defects: &mut Defects) {
        let count = self.header.record_count;
        let span = i64::from(self.header.last_offset_delta) + 1;
        if span != i64::from(count) {
            let message = format!("a batch declares {count} records but spans {span} offsets");
            let defect = Defect::new(Code::RecordCountMismatch, self.location(), message)
                .identified_by((count, span));
            defects.push(defect.expected_found(span, count).kafka_behavior(
                "Kafka would open the log without an error, and trust the header.",
            ));
        }
    }
}

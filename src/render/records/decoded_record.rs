//! Decoded records and their context in the log.

use super::transactions::TransactionSpan;
use crate::base::error::Location;
use crate::base::ids::{Offset, Timestamp};
use crate::base::problem::{Code, Defect};
use crate::image::DecodedRecord;
use crate::log::{Batch, Log, Record};
use crate::model::{Id, KnownSubjects, RecordSubject};
use crate::record::{self, ControlRecord, ControlRecordError, MetadataRecord, ParsedControlRecord};
use crate::source::RecordRef;

/// The result of decoding a record.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a box would cost an allocation per record")]
pub(crate) enum RecordContent<'l> {
    /// A metadata record, or its decoding error.
    Metadata(DecodedRecord<'l>),
    /// A control record, or its decoding error.
    Control(Result<ParsedControlRecord<'l>, ControlRecordError>),
}

impl<'l> RecordContent<'l> {
    pub(crate) fn decode(batch: &Batch<'l>, record: &Record<'l>) -> Self {
        if batch.header.is_control() {
            let key = record.key.unwrap_or_default();
            let value = record.value.unwrap_or_default();
            Self::Control(record::read_control_with_spans(key, value, &mut ()))
        } else {
            Self::Metadata(DecodedRecord::decode(batch.log, record))
        }
    }

    pub(crate) fn metadata_record(&self) -> Option<&MetadataRecord<'l>> {
        let Self::Metadata(decoded) = self else { return None };
        decoded.parsed().map(|parsed| &parsed.record)
    }

    /// The defect with this record, if any.
    pub(crate) fn defect(&self, location: impl FnOnce() -> Location) -> Option<Defect> {
        match self {
            Self::Metadata(decoded) => decoded.defect(location),
            Self::Control(Err(error)) => {
                Some(Defect::new(Code::BadControlRecord, location(), error.to_string()))
            }
            Self::Control(Ok(ParsedControlRecord {
                record: ControlRecord::Unknown { type_id },
                ..
            })) => {
                let summary = format!("control record of type {type_id}, which no release writes");
                Some(Defect::new(Code::BadControlRecord, location(), summary))
            }
            _ => None,
        }
    }
}

/// A record and its context during a walk over the log.
#[derive(Debug)]
pub(crate) struct RecordContext<'w, 'l> {
    pub(crate) batch: &'w Batch<'l>,
    pub(crate) record: &'w Record<'l>,
    pub(crate) content: &'w RecordContent<'l>,
    /// The topics seen so far.
    pub(crate) topic_names: &'w KnownSubjects<'l>,
    /// The metadata transaction that it is in.
    pub(crate) transaction: Option<&'w TransactionSpan>,
}

impl<'l> RecordContext<'_, 'l> {
    /// The log offset. For a snapshot record, the last offset that the snapshot contains.
    pub(crate) fn origin_offset(&self) -> Offset {
        self.batch.origin_offset(self.record)
    }

    /// The log time. For a snapshot record, the last timestamp that the snapshot contains.
    pub(crate) fn origin_time(&self) -> Timestamp {
        self.batch.origin_time(self.record)
    }

    pub(crate) fn subject(&self) -> RecordSubject<'l> {
        match self.content {
            RecordContent::Metadata(decoded) => {
                let record = decoded.record_ignoring_trailing_bytes();
                record.map(|record| self.topic_names.record_subject(record)).unwrap_or_default()
            }
            RecordContent::Control(Ok(control)) => {
                self.topic_names.control_subject(&control.record, self.batch.header.epoch)
            }
            RecordContent::Control(Err(_)) => RecordSubject::default(),
        }
    }

    /// The static configs that it reports, if it is the registration of a broker.
    pub(crate) fn static_configs(&self) -> Vec<RecordSubject<'l>> {
        let Some(MetadataRecord::RegisterBroker(broker)) = self.content.metadata_record() else {
            return Vec::new();
        };
        let configs = broker.static_configs.present().into_iter().flat_map(|it| it.iter());
        let ids = configs.map(|it| Id::StaticConfig(broker.broker_id, it.name.to_str().into()));
        ids.map(RecordSubject::of).collect()
    }
}

/// Calls `visit` with the record at `handle`, without transaction context. Returns `None` if no
/// record can be read there.
pub(crate) fn with_record<'l, T>(
    log: &'l Log,
    handle: RecordRef,
    topic_names: &KnownSubjects<'l>,
    visit: impl FnOnce(&RecordContext<'_, 'l>) -> T,
) -> Option<T> {
    let batch = log.batch_of_record(handle)?;
    let record = log.record(handle)?;
    let content = RecordContent::decode(&batch, &record);
    Some(visit(&RecordContext {
        batch: &batch,
        record: &record,
        content: &content,
        topic_names,
        transaction: None,
    }))
}

//! Decoded records and their context in the log.

use super::transactions::Within;
use crate::error::Place;
use crate::ids::{Epoch, Offset, Timestamp};
use crate::image::{DecodedRecord, unknown_tags_defect, unread_defect};
use crate::log::{Batch, Log, Record};
use crate::model::{About, Id, Query, TopicNames};
use crate::problem::{Code, Defect};
use crate::record::{self, ControlFault, ControlReading, ControlRecord, MetadataRecord, Reading, Unread};
use crate::source::RecordRef;

/// The result of decoding a record.
#[derive(Clone, Debug)]
pub(crate) enum Content<'l> {
    /// A metadata record, or its decoding error.
    Data(Result<Reading<'l>, Unread<'l>>),
    /// A metadata record decoded with a user-supplied schema or a layout assumed to be compatible.
    Given(DecodedRecord<'l>),
    /// A control record, or its decoding error.
    Control(Result<ControlReading<'l>, ControlFault>),
}

impl<'l> Content<'l> {
    pub(crate) fn of(batch: &Batch<'l>, record: &Record<'l>) -> Self {
        let value = record.value().unwrap_or_default();
        if batch.header().is_control() {
            let key = record.key().unwrap_or_default();
            Self::Control(record::read_control_with(key, value, &mut ()))
        } else if batch.log().has_only_built_in_schemas() {
            Self::Data(record::read(value))
        } else {
            match DecodedRecord::of(batch.log(), record) {
                DecodedRecord::Typed(reading) => Self::Data(Ok(reading)),
                DecodedRecord::Unread(unread) => Self::Data(Err(unread)),
                given => Self::Given(given),
            }
        }
    }

    /// The metadata record that was read.
    pub(crate) fn record(&self) -> Option<&MetadataRecord<'l>> {
        match self {
            Self::Data(Ok(reading)) => Some(&reading.record),
            Self::Given(given) => given.record(),
            _ => None,
        }
    }

    /// The record's subject. `epoch` is the epoch of its batch.
    pub(crate) fn about(&self, names: &TopicNames<'l>, epoch: Epoch) -> About<'l> {
        match self {
            Self::Data(Err(Unread::Leftover(_, record, _))) => names.of_record(record),
            Self::Control(Ok(control)) => names.of_control(&control.record, epoch),
            _ => self.record().map_or_else(About::default, |record| names.of_record(record)),
        }
    }

    /// The defect with this record, if any.
    pub(crate) fn defect(&self, place: impl FnOnce() -> Place) -> Option<Defect> {
        match self {
            Self::Data(Ok(reading)) if reading.unknown_tags > 0 => {
                let (name, tags) = (reading.record.name(), reading.unknown_tags);
                Some(unknown_tags_defect(place(), name, tags))
            }
            Self::Data(Err(unread)) => Some(unread_defect(place(), unread)),
            Self::Given(given) => given.defect(place),
            Self::Control(Err(fault)) => Some(Defect::new(Code::BadControlRecord, place(), fault.to_string())),
            Self::Control(Ok(ControlReading { record: ControlRecord::Unknown { type_id }, .. })) => Some(Defect::new(
                Code::BadControlRecord,
                place(),
                format!("control record of type {type_id}, which no release writes"),
            )),
            _ => None,
        }
    }
}

/// A record and its context during a walk over the log.
#[derive(Debug)]
pub(crate) struct Step<'w, 'l> {
    pub(crate) batch: &'w Batch<'l>,
    pub(crate) record: &'w Record<'l>,
    pub(crate) content: &'w Content<'l>,
    /// The topics seen so far.
    pub(crate) names: &'w TopicNames<'l>,
    /// The metadata transaction that it is in.
    pub(crate) within: Option<&'w Within>,
    /// The log offset. For a snapshot record, the last offset that the snapshot contains.
    pub(crate) offset: Offset,
    /// The log time. For a snapshot record, the last timestamp that the snapshot contains.
    pub(crate) time: Timestamp,
}

impl<'l> Step<'_, 'l> {
    pub(crate) fn about(&self) -> About<'l> {
        self.content.about(self.names, self.batch.header().epoch)
    }

    /// Whether the record matches `query`, including through any voter or static config that it contains.
    pub(crate) fn is_about(&self, query: &Query) -> bool {
        let fits = |id: Id| query.fits(&self.names.about(id));
        if query.fits(&self.about()) {
            return true;
        }
        if let Content::Control(Ok(ControlReading { record: ControlRecord::Voters(set), .. })) = self.content {
            return set.voters.iter().any(|voter| fits(Id::Voter(voter.voter_id)));
        }
        match self.content.record() {
            Some(MetadataRecord::RegisterBroker(broker)) => {
                let mut keys = broker.static_configs.present().into_iter().flat_map(|configs| configs.iter());
                keys.any(|config| fits(Id::StaticConfig(broker.broker_id, config.name.to_str().into())))
            }
            _ => false,
        }
    }
}

/// Calls `tell` with the record at `at`, without transaction context. Returns `None` if no record can be read there.
pub(crate) fn look<'l, T>(
    log: &'l Log,
    at: RecordRef,
    names: &TopicNames<'l>,
    tell: impl FnOnce(&Step<'_, 'l>) -> T,
) -> Option<T> {
    let (batch, record) = (log.batch_of(at)?, log.record(at)?);
    let content = Content::of(&batch, &record);
    let origin = batch.origin(&record);
    Some(tell(&Step {
        batch: &batch,
        record: &record,
        content: &content,
        names,
        within: None,
        offset: origin.offset,
        time: origin.time,
    }))
}

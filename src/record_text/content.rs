//! What a record turned out to be, and what is known of it where it is.

use super::transactions::Within;
use crate::error::Place;
use crate::ids::{Epoch, Offset, Timestamp};
use crate::image::{DecodedRecord, unknown_tags_problem, unread_problem};
use crate::log::{Batch, Log, Record};
use crate::model::{About, Id, Query, TopicNames};
use crate::problem::{Code, Problem};
use crate::record::{self, ControlFault, ControlReading, ControlRecord, MetadataRecord, Reading, Unread};
use crate::source::RecordRef;

/// What a record turned out to be.
#[derive(Clone, Debug)]
pub(crate) enum Content<'l> {
    /// A metadata record, or why it is none.
    Data(Result<Reading<'l>, Unread<'l>>),
    /// A metadata record that a given schema reads, or one that is assumed to read.
    Given(DecodedRecord<'l>),
    /// A control record, or why it is none.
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

    /// What it is about, in a batch of this epoch.
    pub(crate) fn about(&self, names: &TopicNames<'l>, epoch: Epoch) -> About<'l> {
        match self {
            Self::Data(Err(Unread::Leftover(_, record, _))) => names.of_record(record),
            Self::Control(Ok(control)) => names.of_control(&control.record, epoch),
            _ => self.record().map_or_else(About::default, |record| names.of_record(record)),
        }
    }

    /// What is wrong with it, if anything is.
    pub(crate) fn problem(&self, place: impl FnOnce() -> Place) -> Option<Problem> {
        match self {
            Self::Data(Ok(reading)) if reading.unknown_tags > 0 => {
                let (name, tags) = (reading.record.name(), reading.unknown_tags);
                Some(unknown_tags_problem(place(), name, tags))
            }
            Self::Data(Err(unread)) => Some(unread_problem(place(), unread)),
            Self::Given(given) => given.problem(place),
            Self::Control(Err(fault)) => Some(Problem::new(Code::BadControlRecord, place(), fault.to_string())),
            Self::Control(Ok(ControlReading { record: ControlRecord::Unknown { type_id }, .. })) => Some(Problem::new(
                Code::BadControlRecord,
                place(),
                format!("control record of type {type_id}, which no release writes"),
            )),
            _ => None,
        }
    }
}

/// A record on the walk, and what is known of it.
#[derive(Debug)]
pub(crate) struct Step<'w, 'l> {
    pub(crate) batch: &'w Batch<'l>,
    pub(crate) record: &'w Record<'l>,
    pub(crate) content: &'w Content<'l>,
    pub(crate) about: About<'l>,
    /// The topics seen so far.
    pub(crate) names: &'w TopicNames<'l>,
    /// The metadata transaction that it is in.
    pub(crate) within: Option<&'w Within>,
    /// The offset in the log: of a record in a snapshot, the last one that the snapshot contains.
    pub(crate) offset: Offset,
    /// The time in the log, likewise.
    pub(crate) time: Timestamp,
}

impl Step<'_, '_> {
    /// Whether it is about something that is asked for. One record has all voters, or all static configs of a broker.
    pub(crate) fn is_about(&self, query: &Query) -> bool {
        let fits = |id: Id| query.fits(&self.names.about(id));
        if query.fits(&self.about) {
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

/// What is known of the record at a handle, apart from its transaction; nothing when none can be read there.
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
        about: content.about(names, batch.header().epoch),
        names,
        within: None,
        offset: origin.offset,
        time: origin.time,
    }))
}

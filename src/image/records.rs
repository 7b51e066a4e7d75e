//! Reads the records that the image's handles lead to.

use super::lists::{self, BrokerList};
use super::{Broker, BrokerView, Partition, PartitionView, Topic};
use crate::kafka::codes::MirrorState;
use crate::kafka::levels::{self, Level};
use crate::log::{Log, Record, Trust};
use crate::record::{self, Frame, MetadataRecord, RegisterBrokerRecord, RegisterControllerRecord};
use crate::source::RecordRef;
use std::borrow::Cow;

/// The records behind handles. Every handle of an image leads to a record that decoded when it was
/// applied; one that does not any more (a mapped file overwritten meanwhile) reads as nothing.
#[derive(Clone, Copy, Debug)]
pub struct Records<'a>(&'a Log);

impl<'a> Records<'a> {
    pub(super) fn new(log: &'a Log) -> Self {
        Self(log)
    }

    /// The records of a log.
    pub fn of(log: &'a Log) -> Self {
        Self(log)
    }

    /// The record at a handle, with its frame in the batch.
    pub fn framed(self, at: RecordRef) -> Option<Record<'a>> {
        self.0.record(at)
    }

    /// The meaning of the record at a handle.
    pub fn read(self, at: RecordRef) -> Option<MetadataRecord<'a>> {
        let value = self.value(at)?;
        record::read(value).ok().map(|reading| reading.record)
    }

    /// The value of the record at a handle, or what substitutes for it.
    #[inline]
    pub(super) fn value(self, at: RecordRef) -> Option<&'a [u8]> {
        match self.0.stand_in(at) {
            None => self.0.value(at),
            found => found,
        }
    }

    /// Brings the records of a topic's first partitions into the cache, for whoever is about to read them all.
    pub fn prefetch_partitions(self, topic: &Topic) {
        self.prefetch(topic.partitions().iter().take(64).map(Partition::created));
    }

    /// Brings records into the cache. In a loop as short as this the processor waits for many of them at once.
    pub(super) fn prefetch(self, all: impl Iterator<Item = RecordRef>) {
        let (mut buffer, mut bytes, mut sum) = (None, &[][..], 0);
        for at in all {
            if buffer.replace(at.buffer()) != Some(at.buffer()) {
                bytes = self.0.source().bytes(at.buffer());
            }
            if let Some([first, .., last]) = bytes.get(at.position().0 as usize..).and_then(<[u8]>::first_chunk::<64>) {
                sum ^= first ^ last;
            }
        }
        std::hint::black_box(sum);
    }

    /// The broker registration at a handle.
    pub fn broker(self, at: RecordRef) -> Option<RegisterBrokerRecord<'a>> {
        match self.read(at)? {
            MetadataRecord::RegisterBroker(record) => Some(record),
            _ => None,
        }
    }

    /// The controller registration at a handle.
    pub fn controller(self, at: RecordRef) -> Option<RegisterControllerRecord<'a>> {
        match self.read(at)? {
            MetadataRecord::RegisterController(record) => Some(record),
            _ => None,
        }
    }

    /// The cluster mirror that the record at a handle puts a topic into, and what the topic is to do there.
    pub fn mirror(self, at: RecordRef) -> Option<(Cow<'a, str>, MirrorState)> {
        match self.read(at)? {
            MetadataRecord::MirrorTopicStateChange(record) => {
                Some((record.mirror_name?.to_str(), MirrorState(record.desired_state)))
            }
            _ => None,
        }
    }

    /// The lowest level of metadata.version that writes records of its type; none when every level does.
    pub fn first_level(self, at: RecordRef) -> Option<&'static Level> {
        if self.0.batch_of(at)?.header().is_control() {
            return None;
        }
        levels::first_to_write(Frame::parse(self.value(at)?).ok()?.api_key, 0)
    }

    /// Whether a CRC vouches for the record at a handle. One that none vouches for is only there when it
    /// was asked for; then a name in it may be another than was written, and no value of it is safe to
    /// show.
    pub fn has_valid_crc(self, at: RecordRef) -> bool {
        self.0.trust() != Trust::Untrusted || self.0.batch_of(at).is_some_and(|batch| batch.is_crc_right())
    }

    /// A partition with its lists.
    pub fn partition(self, partition: &'a Partition) -> PartitionView<'a> {
        PartitionView::read(partition, self)
    }

    /// Whether a broker is in a list of a partition. For millions of them this is faster than reading the lists.
    #[inline]
    pub fn has_broker(self, partition: &Partition, list: BrokerList, broker: i32) -> bool {
        lists::has(partition, list, broker, self)
    }

    /// A broker with what its records say; none when the file no longer holds them.
    pub fn registered(self, broker: &'a Broker) -> Option<BrokerView<'a>> {
        BrokerView::read(broker, self)
    }
}

//! Resolves the image's handles to records.

use crate::base::ids::Offset;
use crate::kafka::codes::MirrorState;
use crate::kafka::levels::{self, Level};
use crate::log::{Log, PartitionData, TrustMode};
use crate::record::{
    self, Frame, MetadataRecord, RegisterBrokerRecord, RegisterControllerRecord, Text,
};
use crate::source::RecordRef;
use std::borrow::Cow;

/// Resolves record handles. Every handle in an image points to a record that decoded when it was
/// applied. If it no longer decodes (a mapped file was overwritten), lookups return `None`.
#[derive(Clone, Copy, Debug)]
pub struct RecordResolver<'a>(&'a Log);

impl<'a> RecordResolver<'a> {
    /// Resolves the handles of any image that was read from `log`.
    pub fn from_log(log: &'a Log) -> Self {
        Self(log)
    }

    /// Decodes the record at a handle.
    pub(crate) fn read(self, handle: RecordRef) -> Option<MetadataRecord<'a>> {
        let value = self.value(handle)?;
        record::read(value).ok().map(|parsed| parsed.record)
    }

    /// The value of the record at a handle, or the same in a built-in layout if a user-supplied
    /// schema decoded it.
    #[inline]
    pub(super) fn value(self, handle: RecordRef) -> Option<&'a [u8]> {
        match self.0.reencoded_value(handle) {
            None => self.0.record_value(handle),
            found => found,
        }
    }

    /// Loads the first `N` bytes of records into the CPU cache. The loop is short enough for many
    /// misses to overlap.
    pub(super) fn prefetch<const N: usize>(self, all: impl Iterator<Item = RecordRef>) {
        let mut buffer = None;
        let mut bytes = &[][..];
        let mut sum = 0;
        for handle in all {
            if buffer.replace(handle.buffer()) != Some(handle.buffer()) {
                bytes = self.0.buffers().bytes(handle.buffer());
            }
            if let Some(record) =
                bytes.get(handle.position().0 as usize..).and_then(<[u8]>::first_chunk::<N>)
            {
                sum ^= record[0] ^ record[N / 2] ^ record[N - 1];
            }
        }
        std::hint::black_box(sum);
    }

    /// The broker registration at a handle.
    pub fn broker_record(self, handle: RecordRef) -> Option<RegisterBrokerRecord<'a>> {
        match self.read(handle)? {
            MetadataRecord::RegisterBroker(record) => Some(record),
            _ => None,
        }
    }

    /// The controller registration at a handle.
    pub(crate) fn controller_record(
        self,
        handle: RecordRef,
    ) -> Option<RegisterControllerRecord<'a>> {
        match self.read(handle)? {
            MetadataRecord::RegisterController(record) => Some(record),
            _ => None,
        }
    }

    /// The host and port of each listener in the broker or controller registration at a handle.
    pub(crate) fn listener_addresses(self, handle: RecordRef) -> Vec<(String, u16)> {
        let address = |host: Text<'_>, port: u16| (host.to_str().into_owned(), port);
        match self.read(handle) {
            Some(MetadataRecord::RegisterBroker(r)) => {
                r.end_points.iter().map(|e| address(e.host, e.port)).collect()
            }
            Some(MetadataRecord::RegisterController(r)) => {
                r.end_points.iter().map(|e| address(e.host, e.port)).collect()
            }
            _ => Vec::new(),
        }
    }

    /// The mirror name and desired state in the record at a handle.
    pub(crate) fn mirror_name_and_state(
        self,
        handle: RecordRef,
    ) -> Option<(Cow<'a, str>, MirrorState)> {
        match self.read(handle)? {
            MetadataRecord::MirrorTopicStateChange(record) => {
                Some((record.mirror_name?.to_str(), MirrorState(record.desired_state)))
            }
            _ => None,
        }
    }

    /// The lowest metadata.version that writes this record's type; `None` if every level does.
    pub(crate) fn min_metadata_version(self, handle: RecordRef) -> Option<&'static Level> {
        if self.0.batch_of_record(handle)?.header.is_control() {
            return None;
        }
        levels::first_level_writing(Frame::parse(self.value(handle)?).ok()?.api_key, 0)
    }

    /// The partition directories that came with the log.
    pub(crate) fn partition_data(self) -> Option<&'a dyn PartitionData> {
        self.0.options().internal.partition_data.as_deref()
    }

    /// The offset of the record at a handle.
    pub(crate) fn offset(self, handle: RecordRef) -> Option<Offset> {
        Some(self.0.origin(handle)?.offset)
    }

    /// Whether a leader wrote the record to the log: it is neither in a snapshot nor inferred.
    pub(crate) fn is_logged(self, handle: RecordRef) -> bool {
        !self.is_in_snapshot(handle) && !self.is_inferred(handle)
    }

    /// Whether no leader wrote the record, and it only shows what changed in a gap between copies.
    pub(crate) fn is_inferred(self, handle: RecordRef) -> bool {
        self.0.batch_of_record(handle).is_some_and(|batch| batch.is_inferred())
    }

    /// Whether the record is in a snapshot, which does not show how its object came to be that way.
    pub(crate) fn is_in_snapshot(self, handle: RecordRef) -> bool {
        self.0.is_in_snapshot(handle)
    }

    /// Whether the record's batch has a valid CRC. Other records are only applied on request. Their
    /// names may be corrupt, so none of their values is safe to show.
    pub(crate) fn has_valid_crc(self, handle: RecordRef) -> bool {
        self.0.trust_mode() != TrustMode::AllReadable
            || self.0.batch_of_record(handle).is_some_and(|batch| batch.has_valid_crc())
    }
}

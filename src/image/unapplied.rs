//! Records of a newer Kafka: they may change the state, and could not be applied.

use super::DecodedRecord;
use crate::record::Unread;
use crate::source::RecordRef;

/// Records that were not applied because their type or version is unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Unapplied {
    pub records: u64,
    /// The first `KEPT` such records.
    pub first: Vec<RecordRef>,
    /// The metadata.version at which the last of them was written.
    pub level: Option<i16>,
}

impl Unapplied {
    /// The maximum number of handles kept.
    const KEPT: usize = 1000;

    pub(super) fn add(&mut self, at: RecordRef, record: &DecodedRecord<'_>, level: Option<i16>) {
        let is_newer = match record {
            DecodedRecord::Misfit(..) => true,
            DecodedRecord::Named(decoded) => super::retired_records::withdrawn(decoded.frame.api_key).is_none(),
            DecodedRecord::Unread(unread) => match unread {
                Unread::UnknownVersion(_) => true,
                Unread::UnknownType(frame) => super::retired_records::withdrawn(frame.api_key).is_none(),
                Unread::Frame(_) | Unread::Body(..) | Unread::Leftover(..) => false,
            },
            DecodedRecord::Typed(_)
            | DecodedRecord::ByName(..)
            | DecodedRecord::Assumed(..)
            | DecodedRecord::Leftover(_) => false,
        };
        if !is_newer {
            return;
        }
        self.records = self.records.saturating_add(1);
        self.level = level;
        if self.first.len() < Self::KEPT {
            self.first.push(at);
        }
    }
}

//! Where the padded masks of a bundle have shifted the bytes of a file from their place on the node.

use crate::base::error::Location;
use crate::base::ids::Position;
use crate::log::batch::header::BatchHeader;
use crate::log::batch::records::Records;
use crate::log::batch::scan::ScannedFile;
use crate::log::{Log, LogFile};
use crate::record::masks::has_padded_mask;

fn is_padded(header: &BatchHeader, records: Records<'_>) -> bool {
    header.has_masked_secrets()
        && records.flatten().any(|record| record.value.is_some_and(has_padded_mask))
}

impl ScannedFile {
    pub(crate) fn has_padded_masks(&self) -> bool {
        self.entries.iter().any(|entry| {
            let batch = entry.batch(0).header(self.bytes()).zip(self.records(entry));
            batch.is_some_and(|(header, records)| is_padded(&header, records))
        })
    }
}

impl Log {
    /// The last position in a file that is known to be the same on the node. `None` if all of them
    /// are, and so is the size.
    pub(crate) fn last_unshifted_position(&self, file: &LogFile) -> Option<Position> {
        if !self.is_masked() {
            return None;
        }
        let mut batches = self.file_batches(file);
        batches.find(|batch| is_padded(&batch.header, batch.records())).map(|it| it.position())
    }

    /// Whether the node has this place at another byte.
    pub(crate) fn is_shifted(&self, location: &Location) -> bool {
        let file = location.file.as_ref().and_then(|path| self.file(path));
        let last = file.and_then(|file| self.last_unshifted_position(file));
        last.is_some() && location.position > last
    }
}

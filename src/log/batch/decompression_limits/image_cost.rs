//! Counts the records of a file that can add to the image, for the budget of an archive.

use crate::log::batch::records::Record;
use crate::log::batch::table::secret_changes::may_hide_change;
use crate::log::batch::torn_tail::uncompressed_records;
use crate::record::{
    self, MetadataRecord, NoOpRecord, PartitionChangeRecord, PartitionRecord,
    RemoveUserScramCredentialRecord, UserScramCredentialRecord,
};
use crate::source::BufferId;
use foldhash::HashMap;

/// The two keys of SCRAM-SHA-256. Shorter records are always counted, so that a file cannot have
/// millions of them for free.
const MIN_CREDENTIAL_BYTES: usize = 64;

/// Goes through the batches of one file, in order.
#[derive(Default)]
pub(crate) struct ImageCost<'a> {
    /// The value of the last record for each mechanism and user.
    credentials: HashMap<(i8, &'a [u8]), &'a [u8]>,
}

impl<'a> ImageCost<'a> {
    /// The count and bytes of the uncompressed records that can add to the image. Five records
    /// about partitions count as one, since they have no name and need a fifth of the memory at
    /// most.
    pub(crate) fn count_and_bytes(&mut self, batch: &'a [u8], buffer: BufferId) -> (u64, u64) {
        let Some((_, records)) = uncompressed_records(batch, buffer) else { return (0, 0) };
        let mut fifths = 0u64;
        let mut bytes = 0u64;
        for record in records.map_while(Result::ok) {
            let weight = match record.api_key() {
                Some(NoOpRecord::API_KEY) => continue,
                Some(
                    UserScramCredentialRecord::API_KEY | RemoveUserScramCredentialRecord::API_KEY,
                ) if self.repeats_credential(&record) => continue,
                Some(PartitionRecord::API_KEY | PartitionChangeRecord::API_KEY) => 1,
                _ => 5,
            };
            fifths = fifths.saturating_add(weight);
            bytes = bytes.saturating_add(record.length.into());
        }
        (fifths.div_ceil(5), bytes)
    }

    /// Strimzi writes every credential again every two minutes, which changes nothing.
    fn repeats_credential(&mut self, record: &Record<'a>) -> bool {
        /// This map is filled before its batch is charged for.
        const MAX_CREDENTIALS: usize = 50_000;

        let value = record.value.unwrap_or_default();
        match record::read(value).map(|parsed| parsed.record) {
            Ok(MetadataRecord::UserScramCredential(it))
                if self.credentials.len() < MAX_CREDENTIALS =>
            {
                let previous = self.credentials.insert((it.mechanism, it.name.bytes()), value);
                previous == Some(value)
                    && value.len() >= MIN_CREDENTIAL_BYTES
                    && !may_hide_change(record)
            }
            Ok(MetadataRecord::RemoveUserScramCredential(it)) => {
                self.credentials.remove(&(it.mechanism, it.name.bytes()));
                false
            }
            _ => false,
        }
    }
}

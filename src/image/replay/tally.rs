//! Record and byte counts of a log.

use std::collections::BTreeMap;

/// How many records of each type, and how many bytes they take.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    by_high_api_key: BTreeMap<i16, TypeTally>,
    control: BTreeMap<i16, TypeTally>,
    by_low_api_key: [TypeTally; Self::LOW_API_KEY_LIMIT],
    /// Records whose type is unreadable.
    pub(crate) unreadable_type: TypeTally,
    pub(super) batch_count: u64,
}

/// Records of one type.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TypeTally {
    /// The number of records.
    pub records: u64,
    /// Bytes of the records in their batches, uncompressed, frames included.
    pub bytes: u64,
}

impl TypeTally {
    /// The total over all types.
    pub(crate) fn sum_of<K>(types: &BTreeMap<K, Self>) -> Self {
        Self {
            records: types.values().map(|tally| tally.records).sum(),
            bytes: types.values().map(|tally| tally.bytes).sum(),
        }
    }

    /// Counts a record.
    #[inline]
    pub(crate) fn add_record(&mut self, bytes: u64) {
        self.merge(Self { records: 1, bytes });
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.records += other.records;
        self.bytes += other.bytes;
    }
}

impl Tally {
    /// apiKeys below this are counted in an array.
    const LOW_API_KEY_LIMIT: usize = 32;

    /// Metadata records by apiKey.
    pub fn metadata(&self) -> impl Iterator<Item = (i16, TypeTally)> {
        let frequent = self.by_low_api_key.iter().zip(0i16..).map(|(&tally, key)| (key, tally));
        frequent
            .filter(|(_, tally)| tally.records > 0)
            .chain(self.by_high_api_key.iter().map(|(&key, &tally)| (key, tally)))
    }

    /// Control records by type.
    pub fn control(&self) -> impl Iterator<Item = (i16, TypeTally)> {
        self.control.iter().map(|(&key, &tally)| (key, tally))
    }

    /// The number of batches.
    pub fn batch_count(&self) -> u64 {
        self.batch_count
    }

    /// The number of records of all types.
    pub fn record_count(&self) -> u64 {
        self.unreadable_type.records
            + self.metadata().chain(self.control()).map(|(_, tally)| tally.records).sum::<u64>()
    }

    /// Counts records of one type.
    pub(crate) fn add(&mut self, control: bool, key: i16, records: TypeTally) {
        if control {
            return self.control.entry(key).or_default().merge(records);
        }
        match usize::try_from(key).ok().and_then(|key| self.by_low_api_key.get_mut(key)) {
            Some(tally) => tally.merge(records),
            None => self.by_high_api_key.entry(key).or_default().merge(records),
        }
    }
}

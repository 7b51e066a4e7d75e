//! How many records of each type a copy holds, and how many bytes they take.

use crate::image::{State, Tally, TypeTally};
use crate::schema::Schemas;
use serde::Serialize;
use std::collections::BTreeMap;

/// Records by type, the greatest share of bytes first.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct RecordsReport {
    pub(crate) snapshot: Totals,
    pub(crate) log: Totals,
    pub(crate) types: Vec<TypeReport>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Totals {
    pub(crate) batches: u64,
    pub(crate) header_bytes: u64,
    pub(crate) records: u64,
    /// Of records as they are in batches, uncompressed.
    pub(crate) record_bytes: u64,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct TypeReport {
    #[serde(rename = "type")]
    pub(crate) name: String,
    /// The apiKey, or the type of a control record; null if it is unreadable.
    pub(crate) key: Option<i16>,
    pub(crate) control: bool,
    pub(crate) snapshot: TypeTally,
    pub(crate) log: TypeTally,
}

impl TypeReport {
    fn bytes(&self) -> u64 {
        self.snapshot.bytes.saturating_add(self.log.bytes)
    }
}

impl RecordsReport {
    pub(crate) fn of(state: &State) -> Self {
        let (snapshot, log) = (state.checkpoint_tally(), state.log_tally());
        let mut types: BTreeMap<(bool, Option<i16>), TypeReport> = BTreeMap::new();
        for (tally, is_log) in [(snapshot, false), (log, true)] {
            let data = tally.metadata().map(|(key, t)| (false, Some(key), t));
            let control = tally.control().map(|(key, t)| (true, Some(key), t));
            let unread = Some(tally.unframed()).filter(|t| t.records > 0);
            let all = data.chain(control).chain(unread.map(|t| (false, None, t)));
            for (control, key, count) in all {
                let row = types.entry((control, key)).or_insert_with(|| TypeReport {
                    name: name(state.image().log().schemas(), control, key),
                    key,
                    control,
                    snapshot: TypeTally::default(),
                    log: TypeTally::default(),
                });
                if is_log {
                    row.log = count;
                } else {
                    row.snapshot = count;
                }
            }
        }
        let mut types: Vec<TypeReport> = types.into_values().collect();
        types.sort_by(|a, b| b.bytes().cmp(&a.bytes()).then_with(|| a.name.cmp(&b.name)));
        Self { snapshot: Totals::of(snapshot), log: Totals::of(log), types }
    }
}

impl Totals {
    fn of(tally: &Tally) -> Self {
        let bytes = tally
            .metadata()
            .chain(tally.control())
            .fold(tally.unframed().bytes, |sum, (_, t)| sum.saturating_add(t.bytes));
        Self {
            batches: tally.batches(),
            header_bytes: tally.header_bytes(),
            records: tally.records(),
            record_bytes: bytes,
        }
    }
}

/// The name of a type of record.
pub(crate) fn name(schemas: &Schemas, control: bool, key: Option<i16>) -> String {
    let Some(key) = key else {
        return "of unreadable type".to_owned();
    };
    let known = if control { schemas.control(key) } else { schemas.metadata(key) };
    match known {
        Some(record) => record.name().to_owned(),
        None if control => format!("unknown control type {key}"),
        None => format!("unknown type {key}"),
    }
}

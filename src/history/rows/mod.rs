//! A history as rows for queries, JSON and CSV: its events, its intervals, and the fields that its
//! records changed.

mod blind_spots;
mod changes;
mod events;
mod intervals;

pub(crate) use blind_spots::BlindSpots;
pub(crate) use changes::{ChangeRow, read_changes};
pub(crate) use events::{EventRow, event_names, event_rows};
pub(crate) use intervals::{IntervalRow, interval_names};

use crate::base::ids::Timestamp;
use crate::kafka::codes::{AclResourceType, ConfigResourceType};
use crate::model::{PossibleValues, Value};
use itertools::Itertools as _;

/// Every value of the column `resourceType`.
fn resource_type_names() -> Vec<&'static str> {
    ConfigResourceType::names().into_iter().chain(AclResourceType::names()).unique().collect()
}

/// A duration that is only a lower bound.
fn at_least(value: Value) -> PossibleValues {
    PossibleValues::Between(value, Value::Int(i64::MAX))
}

/// The times at which something may have happened that is on record at `time`.
fn possible_times(not_before: Option<Timestamp>, time: Timestamp) -> Option<PossibleValues> {
    Some(PossibleValues::Between(not_before?.into(), time.into()))
}

fn texts<'a>(texts: impl IntoIterator<Item = &'a (impl AsRef<str> + ?Sized + 'a)>) -> Value {
    Value::List(texts.into_iter().map(|text| Value::Text(text.as_ref().to_owned())).collect())
}

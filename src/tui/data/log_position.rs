//! A moment of the log, and the change that led to it.

use crate::base::ids::{NodeId, Offset, Timestamp};
use crate::base::text::{BareTime, escape};
use crate::diff::{Action, Difference, for_each_record_diff};
use crate::history::{describe_removal, record_type_name};
use crate::image::{State, TimelinePoint};
use crate::log::Record;
use crate::model::{FieldChange, KnownSubjects};
use crate::query::tree::Secrets;
use crate::render::{action_mark, field_rows};
use std::sync::Arc;

/// The position of a state in its log, and what happened there.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogPosition {
    pub(crate) offset: Offset,
    /// Whether `offset` only numbers a snapshot that has lost its name. It is then never shown.
    pub(crate) is_ordinal: bool,
    /// Whether nothing comes after it.
    pub(crate) is_end: bool,
    /// When the record there was written, and who led then.
    pub(crate) time: Option<Timestamp>,
    pub(crate) leader: Option<NodeId>,
    /// The first change of the last step.
    pub(crate) last_step_first_change: Option<Arc<Difference>>,
    /// What it did to the first object whose earlier value is unknown; escaped.
    pub(crate) last_step_partial_change: Option<String>,
    /// How many changes it made.
    pub(crate) last_step_change_count: usize,
    /// The name of the record there.
    pub(crate) record_type_name: Option<&'static str>,
    /// Whether what the record says waits for its transaction to end.
    pub(crate) is_in_open_transaction: bool,
}

impl LogPosition {
    pub(crate) fn from_point(point: &TimelinePoint) -> Self {
        let image = point.state.image();
        let log = image.log();
        let batch = log.trusted_batch_at(point.offset);
        let epoch = batch.as_ref().map(|batch| batch.header.epoch);
        let leader = epoch.and_then(|epoch| image.leader_of_epoch(epoch));
        let provenance = image.provenance();
        let time = batch.map_or(provenance.time, |batch| batch.header.max_timestamp);
        let first = first_difference(point);
        let mut records = batch.into_iter().flat_map(|batch| batch.records());
        // Name the record whose change is shown.
        let shown = match &first {
            Some(difference) => difference.after_record,
            None => point.last_step_changes.first_partial_record,
        };
        let record = shown.or_else(|| {
            let is_here = |record: &Record<'_>| record.offset == point.offset;
            records.find_map(|record| Some(record.ok().filter(is_here)?.reference))
        });
        Self {
            offset: point.offset,
            is_ordinal: point.offset.0 >= 0 && log.end_offset().is_none(),
            is_end: point.is_end,
            time: Some(time).filter(|time| time.0 >= 0),
            leader,
            last_step_change_count: point.last_step_changes.total,
            last_step_first_change: first.map(Arc::new),
            last_step_partial_change: describe_partial_change(point),
            record_type_name: record.and_then(|record| record_type_name(log, record)),
            is_in_open_transaction: point.state.open_transaction().is_some(),
        }
    }

    /// The end of a state by itself.
    pub(crate) fn end_of(state: &State) -> Self {
        let provenance = state.image().provenance();
        Self {
            offset: provenance.offset,
            is_end: true,
            time: Some(provenance.time),
            ..Self::default()
        }
    }

    /// `None` before the first record, and for a snapshot that has lost its name.
    pub(crate) fn known_offset(&self) -> Option<Offset> {
        if self.is_ordinal { None } else { self.offset.known() }
    }

    /// `2026-01-01 14:00:03 (offset 1234)`
    pub(crate) fn describe(&self) -> String {
        let offset = self.offset;
        match self.time {
            // A renamed snapshot has a time, but no offset.
            Some(time) if self.known_offset().is_none() && time.0 > 0 => BareTime(time).to_string(),
            _ if offset.0 < 0 => "before the first record".to_owned(),
            Some(time) => format!("{} (offset {offset})", BareTime(time)),
            None => format!("offset {offset}"),
        }
    }
}

/// The point in time that diffs compare with.
#[derive(Clone, Debug)]
pub(crate) struct MarkedState {
    pub(crate) state: Arc<State>,
    pub(crate) log_position: LogPosition,
}

impl MarkedState {
    pub(crate) fn from_point(point: TimelinePoint) -> Self {
        Self { log_position: LogPosition::from_point(&point), state: Arc::new(point.state) }
    }
}

/// The first difference that the step to a moment made.
fn first_difference(point: &TimelinePoint) -> Option<Difference> {
    point.last_step_changes.first_changes.iter().find_map(|(_, change)| {
        let mut first = None;
        for_each_record_diff(change, point.state.image(), &mut |difference, is_side_effect| {
            first = first.take().or((!is_side_effect).then_some(difference));
        });
        first
    })
}

fn describe_partial_change(point: &TimelinePoint) -> Option<String> {
    let image = point.state.image();
    let reference = point.last_step_changes.first_partial_record?;
    let text = match image.records().read(reference) {
        Some(record) => describe_removal(&record).unwrap_or_else(|| {
            let subject = KnownSubjects::from_image(image).record_subject(&record);
            format!("a record for {}, whose earlier state is not fully known", subject.describe())
        }),
        None => "a record for the quorum, whose earlier state is not fully known".to_owned(),
    };
    Some(escape(&text).into_owned())
}

/// The object with the sign of its action, and the fields that matter; escaped.
pub(crate) fn describe_object_and_change(difference: &Difference, secrets: Secrets) -> [String; 2] {
    let all =
        || difference.fields.iter().filter(|field| !field.has_no_values() && field.name != "name");
    let has_stable = all().any(|field| !field.is_volatile);
    // An ACL's id does not say what was removed.
    let is_removed =
        difference.action == Action::Removed && difference.kind() != crate::model::Kind::Acl;
    let fields: Vec<&FieldChange> =
        all().filter(|field| !is_removed && field.is_volatile != has_stable).collect();
    let rows = field_rows(Some(&difference.id), fields, secrets == Secrets::Revealed);
    let fields: Vec<String> =
        rows.iter().map(|row| format!("{} {}", row.label, row.text)).collect();
    let message =
        if fields.is_empty() { difference.action.label().to_owned() } else { fields.join(", ") };
    [format!("{} {}", action_mark(difference.action).0, difference.object_description()), message]
        .map(|text| escape(&text).into_owned())
}

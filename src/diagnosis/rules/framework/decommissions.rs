//! Tracks controller decommissions, including those no longer visible in the state.

use crate::image::Change;
use crate::source::RecordRef;
use std::collections::BTreeMap;

/// A period during which a controller was decommissioned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DecommissionPeriod {
    /// The first registration with the decommission entry.
    pub first_record: RecordRef,
    /// The record that ended the period: a registration without the entry, or an unregistration.
    pub ended_by: Option<RecordRef>,
}

/// The last decommission period of each controller.
#[derive(Clone, Debug, Default)]
pub struct DecommissionHistory {
    by_controller: BTreeMap<i32, DecommissionPeriod>,
}

impl DecommissionHistory {
    pub(crate) fn on_change(&mut self, record: RecordRef, change: &Change) {
        if let Change::Controller { id, after, .. } = change {
            let is_decommissioned = after.as_ref().is_some_and(|c| c.decommission_record.is_some());
            self.on_registration(*id, record, is_decommissioned);
        }
    }

    fn on_registration(&mut self, id: i32, record: RecordRef, is_decommissioned: bool) {
        let open = self.by_controller.get_mut(&id).filter(|last| last.ended_by.is_none());
        match (open, is_decommissioned) {
            (Some(open), false) => open.ended_by = Some(record),
            (None, true) => {
                let period = DecommissionPeriod { first_record: record, ended_by: None };
                self.by_controller.insert(id, period);
            }
            (Some(_), true) | (None, false) => {}
        }
    }

    /// Yields each period with its controller, by ascending id.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (i32, &DecommissionPeriod)> {
        self.by_controller.iter().map(|(id, period)| (*id, period))
    }

    /// The periods that have not ended.
    pub(crate) fn current(&self) -> impl Iterator<Item = (i32, &DecommissionPeriod)> {
        self.iter().filter(|(_, period)| period.ended_by.is_none())
    }
}

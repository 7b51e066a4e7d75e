//! What nodes had registered before their last restart, which the final state no longer shows.

use crate::image::Change;
use crate::source::RecordRef;
use std::collections::BTreeMap;

/// For each node that was restarted within the log, the last registration of its previous process.
#[derive(Clone, Debug, Default)]
pub(crate) struct EarlierRegistrations {
    pub(super) brokers: BTreeMap<i32, RecordRef>,
    pub(super) controllers: BTreeMap<i32, RecordRef>,
}

impl EarlierRegistrations {
    pub(crate) fn on_change(&mut self, change: &Change) {
        match change {
            Change::Broker { id, before: Some(before), after: Some(after) }
                if before.incarnation != after.incarnation =>
            {
                self.brokers.insert(*id, before.registration);
            }
            Change::Controller { id, before: Some(before), after: Some(after) }
                if before.incarnation != after.incarnation =>
            {
                self.controllers.insert(*id, before.registration);
            }
            Change::Broker { id, after: None, .. } => _ = self.brokers.remove(id),
            Change::Controller { id, after: None, .. } => _ = self.controllers.remove(id),
            _ => {}
        }
    }
}

//! What a record means in the life of a node.

use crate::history::{BrokerChange, BrokerPhase, ControllerChange};
use crate::image::{Broker, Controller, RecordResolver};
use crate::model::nodes::{FeatureRangeRewrite, max_metadata_version};

/// What a registration alone does not show about a broker.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BrokerLife {
    /// `None` while it is not registered.
    pub(crate) phase: Option<BrokerPhase>,
    pub(super) has_been_up: bool,
}

impl BrokerLife {
    /// Applies a change, and returns what it means if it is an event. The initial state has none.
    pub(crate) fn advance(
        &mut self,
        before: Option<&Broker>,
        after: Option<&Broker>,
        is_initial_state: bool,
        records: RecordResolver<'_>,
    ) -> Option<BrokerChange> {
        let Self { phase: old_state, has_been_up } = *self;
        let has_registered =
            before.map(|broker| broker.registration) != after.map(|broker| broker.registration);
        // Kafka: ClusterControlManager.registerBroker. After an upgrade a running broker amends its
        // registration.
        let process =
            |broker: Option<&Broker>| broker.map(|broker| (broker.incarnation, broker.epoch));
        // A broker of 3.7 registers several times at one start, each time with a new epoch.
        let incarnation = |broker: Option<&Broker>| broker.map(|broker| broker.incarnation);
        let is_same_start =
            old_state == Some(BrokerPhase::Starting) && incarnation(before) == incarnation(after);
        let has_started = process(before) != process(after) && !is_same_start;

        let state = after.map(|broker| BrokerPhase::of(broker, records));

        // A clean shutdown may be among the records that no copy has.
        let is_inferred = after.is_some_and(|broker| records.is_inferred(broker.registration));
        let change = match (before, after, state) {
            _ if is_initial_state => None,
            (None, None, _) => Some(BrokerChange::UnknownIdUnregistered),
            // If the files lack its earlier registration, other records may have shown the broker.
            // One that registers unfenced has not restarted.
            (None, ..) if old_state.is_none() || state == Some(BrokerPhase::Up) => {
                Some(BrokerChange::FirstRegistered)
            }
            (_, None, _) | (.., None) => Some(BrokerChange::Unregistered),
            _ if has_started && old_state == Some(BrokerPhase::Up) && !is_inferred => {
                Some(BrokerChange::StartedUncleanly)
            }
            _ if has_started => Some(BrokerChange::Started),
            (Some(before), Some(after), _) if state == old_state => {
                let directories =
                    |broker| records.broker_view(broker).map(|view| view.log_dirs.len());
                (!has_registered && directories(after) < directories(before))
                    .then_some(BrokerChange::DirectoryFailed)
            }
            (.., Some(BrokerPhase::Up)) => {
                Some(if has_been_up { BrokerChange::UpAgain } else { BrokerChange::FirstUp })
            }
            (.., Some(BrokerPhase::ShuttingDown)) => Some(BrokerChange::ShuttingDown),
            (.., Some(BrokerPhase::StoppedCleanly)) => Some(BrokerChange::StoppedCleanly),
            (.., Some(BrokerPhase::Down | BrokerPhase::Starting)) => Some(BrokerChange::Down),
        };

        self.phase = state;
        self.has_been_up =
            state.is_some() && (has_been_up || is_initial_state || state == Some(BrokerPhase::Up));
        change
    }
}

/// `None` if the registration only repeats the last one.
pub(crate) fn controller_change(
    before: Option<&Controller>,
    after: Option<&Controller>,
    records: RecordResolver<'_>,
) -> Option<ControllerChange> {
    let [old_form, form] = [before, after].map(|side| decommission_change(side?, records));
    let [old_level, level] = [before, after]
        .map(|side| max_metadata_version(&records.controller_record(side?.registration)?));

    Some(match (before, after, form) {
        (None, None, _) => ControllerChange::UnknownIdUnregistered,
        (_, None, _) => ControllerChange::Unregistered,
        (.., Some(_)) if form == old_form => return None,
        (.., Some(form)) => form,
        (None, ..) => ControllerChange::FirstRegistered,
        _ if old_form.is_some() => ControllerChange::Recommissioned,
        (Some(old), Some(new), _) if old.incarnation == new.incarnation && old_level == level => {
            return None;
        }
        _ => ControllerChange::Restarted,
    })
}

/// How a registration shows that the controller is decommissioned, if it does.
fn decommission_change(
    controller: &Controller,
    records: RecordResolver<'_>,
) -> Option<ControllerChange> {
    let registration = records.controller_record(controller.registration)?;
    match (
        controller.decommission_record.is_some(),
        FeatureRangeRewrite::from_registration(&registration),
    ) {
        (true, FeatureRangeRewrite::Original) => Some(ControllerChange::Decommissioned),
        (true, FeatureRangeRewrite::Missing) => Some(ControllerChange::DecommissionedWithoutRanges),
        (true, FeatureRangeRewrite::Permissive) => Some(ControllerChange::DecommissionedPermissive),
        (false, FeatureRangeRewrite::Permissive) => {
            Some(ControllerChange::DecommissionedByRangesOnly)
        }
        (false, _) => None,
    }
}

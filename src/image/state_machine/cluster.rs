//! Brokers and controllers. Follows `ClusterDelta`, `BrokerRegistration` and
//! `ControllerRegistration`, and also tracks decommissioned controllers.

use super::static_configs::StaticConfigIndex;
use crate::base::ids::Uuid;
use crate::base::problem::Code;
use crate::base::text::named;
use crate::image::FieldSet;
use crate::image::change::Change;
use crate::image::conflict::Conflict;
use crate::image::record_resolver::RecordResolver;
use crate::kafka::codes::{fencing_change, shutdown_change};
use crate::kafka::decommission_marker;
use crate::record::{
    Array, BrokerRegistrationChangeRecord, MetadataRecord, RegisterBrokerRecord,
    RegisterControllerRecord,
};
use crate::source::RecordRef;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A broker's registration (Kafka's `BrokerRegistration`).
///
/// For its rack, endpoints and features, use an [`Object`](crate::Object).
#[derive(Clone, Debug)]
pub struct Broker {
    /// `node.id`.
    pub id: i32,
    /// The broker epoch that its records must carry.
    pub epoch: i64,
    /// The process that registered.
    pub incarnation: Uuid,
    /// A fenced broker leads no partitions and serves no clients.
    pub fenced: bool,
    /// Whether it is handing over its leaderships in order to stop (KIP-841).
    pub in_controlled_shutdown: bool,
    /// The RegisterBrokerRecord.
    pub registration: RecordRef,
    /// The record that last changed it.
    pub last_record: RecordRef,
    /// The record that last changed `fenced`. Records that repeat the same value are ignored.
    pub fenced_change_record: RecordRef,
    /// The record that last changed `in_controlled_shutdown`.
    pub shutdown_change_record: RecordRef,
    /// The registration of its process, as long as that has not been unfenced.
    pub(crate) start_record: Option<RecordRef>,
    /// The record that named its log directories.
    pub(crate) log_dirs_record: RecordRef,
    cordoned_dirs_record: RecordRef,
    pub(super) static_configs: StaticConfigIndex,
}

named! {
    /// A broker's registration state, on which elections depend. Answers show its `BrokerPhase`.
    // Kafka: BrokerRegistrationState.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub(crate) enum BrokerState {
        /// Neither fenced nor in controlled shutdown: it may lead.
        Active = "up",
        ShuttingDown = "shutting down",
        Fenced = "down",
        #[default]
        Unregistered = "not registered",
    }
}

impl Broker {
    /// Fencing takes precedence over controlled shutdown.
    pub(crate) fn state(&self) -> BrokerState {
        if self.fenced {
            BrokerState::Fenced
        } else if self.in_controlled_shutdown {
            BrokerState::ShuttingDown
        } else {
            BrokerState::Active
        }
    }

    fn set_fenced(&mut self, handle: RecordRef, fenced: bool) {
        if self.fenced != fenced {
            self.fenced = fenced;
            self.fenced_change_record = handle;
            self.start_record = None;
        }
    }
}

/// A controller's registration (Kafka's `ControllerRegistration`, KIP-919).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Controller {
    /// `node.id`.
    pub id: i32,
    /// The process that registered.
    pub incarnation: Uuid,
    /// The RegisterControllerRecord.
    pub registration: RecordRef,
    /// Set while its registration lists `__decommissioned_controller`: the first such record after
    /// the last normal registration.
    pub decommission_record: Option<RecordRef>,
}

impl Controller {
    /// Whether it is marked as retired, but still registered: its registration lists the feature
    /// `__decommissioned_controller`. Only patched Kafka writes this mark.
    pub fn is_decommissioned(&self) -> bool {
        self.decommission_record.is_some()
    }
}

/// PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL.
const SECURITY_PROTOCOLS: std::ops::RangeInclusive<i16> = 0..=3;

/// A broker together with the fields decoded from its records.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BrokerView<'a> {
    pub broker: &'a Broker,
    pub registration: RegisterBrokerRecord<'a>,
    /// `log.dirs` as directory ids, in the record's order.
    pub log_dirs: Array<'a, Uuid>,
    /// Cordoned directories; `None` if the broker has not reported them.
    pub cordoned_dirs: Option<Array<'a, Uuid>>,
}

impl<'a> RecordResolver<'a> {
    /// A broker's log directories, which a change can show even if its registration is unknown.
    pub(crate) fn log_dirs(self, broker: &Broker) -> Option<Array<'a, Uuid>> {
        match self.read(broker.log_dirs_record)? {
            MetadataRecord::RegisterBroker(record) => Some(record.log_dirs.value()),
            MetadataRecord::BrokerRegistrationChange(change) => Some(change.log_dirs.value()),
            _ => None,
        }
    }

    /// Decodes a broker's records. Returns `None` if the file no longer contains them.
    pub(crate) fn broker_view(self, broker: &'a Broker) -> Option<BrokerView<'a>> {
        let registration = self.broker_record(broker.registration)?;
        let change = |handle: RecordRef| match self.read(handle) {
            Some(MetadataRecord::BrokerRegistrationChange(change)) => Some(change),
            _ => None,
        };
        Some(BrokerView {
            broker,
            registration,
            log_dirs: self.log_dirs(broker)?,
            cordoned_dirs: if broker.cordoned_dirs_record == broker.registration {
                registration.cordoned_log_dirs.value()
            } else {
                change(broker.cordoned_dirs_record)?.cordoned_log_dirs.value()
            },
        })
    }
}

/// Brokers and controllers by id (Kafka's `ClusterImage`).
#[derive(Clone, Debug, Default)]
pub struct Cluster {
    brokers: BTreeMap<i32, Arc<Broker>>,
    controllers: BTreeMap<i32, Arc<Controller>>,
}

impl Cluster {
    /// Registered brokers in ascending id order.
    pub fn brokers(&self) -> &BTreeMap<i32, Arc<Broker>> {
        &self.brokers
    }

    /// Registered controllers in ascending id order, including decommissioned ones. Controllers
    /// register from metadata.version 3.7-IV0 on (KIP-919), so this is empty before that.
    pub fn controllers(&self) -> &BTreeMap<i32, Arc<Controller>> {
        &self.controllers
    }

    // Kafka: ClusterDelta.replay(RegisterBrokerRecord) replaces the whole registration.
    pub(crate) fn register_broker(
        &mut self,
        handle: RecordRef,
        record: &RegisterBrokerRecord<'_>,
    ) -> Result<(Change, Option<Conflict>), Conflict> {
        // Kafka: Endpoint refuses an empty listener name.
        if record.end_points.iter().any(|e| e.name.bytes().is_empty()) {
            let message =
                format!("broker {} registers a listener without a name", record.broker_id);
            let conflict = Conflict::new(Code::InvalidValue, handle, message);
            return Err(conflict.identified_by(record.broker_id));
        }
        // Kafka: the image stores it as null; ClusterControlManager.replay throws.
        let mut protocols = record.end_points.iter().map(|e| e.security_protocol);
        let conflict = protocols.find(|p| !SECURITY_PROTOCOLS.contains(p)).map(|unknown| {
            let message =
                format!("broker {} registers an unknown security protocol", record.broker_id);
            Conflict::new(Code::InvalidValue, handle, message)
                .identified_by(record.broker_id)
                .expected_found("0 to 3", unknown)
                .mark_applied()
        });
        // A fenced broker that registers again as fenced keeps its original `fenced_change_record`.
        // Kafka registers every new epoch as fenced and not shutting down. Any other is inferred
        // across a gap, in which the broker has restarted and so changed its state.
        let old = self.brokers.get(&record.broker_id);
        let in_controlled_shutdown = record.in_controlled_shutdown.value();
        let is_starting = record.fenced && !in_controlled_shutdown;
        let previous = old.filter(|old| is_starting || old.epoch == record.broker_epoch);
        let fenced = previous.filter(|old| old.fenced == record.fenced);
        let shutdown = previous.filter(|old| old.in_controlled_shutdown == in_controlled_shutdown);
        // Kafka: ClusterControlManager.registerBroker lets a process amend its registration.
        let start_record = match old {
            _ if !record.fenced => None,
            Some(old)
                if old.incarnation == record.incarnation_id && old.epoch == record.broker_epoch =>
            {
                old.start_record
            }
            _ => Some(handle),
        };
        let broker = Broker {
            id: record.broker_id,
            epoch: record.broker_epoch,
            incarnation: record.incarnation_id,
            fenced: record.fenced,
            in_controlled_shutdown,
            registration: handle,
            last_record: handle,
            fenced_change_record: fenced.map_or(handle, |old| old.fenced_change_record),
            shutdown_change_record: shutdown.map_or(handle, |old| old.shutdown_change_record),
            start_record,
            log_dirs_record: handle,
            cordoned_dirs_record: handle,
            static_configs: StaticConfigIndex::default(),
        };
        Ok((self.put_broker(broker), conflict))
    }

    // Kafka: the image checks neither epoch nor existence here; ClusterControlManager stops at
    // both.
    pub(crate) fn unregister_broker(
        &mut self,
        handle: RecordRef,
        id: i32,
        epoch: i64,
    ) -> (Change, Option<Conflict>) {
        let before = self.brokers.remove(&id);
        let conflict = match &before {
            None => {
                let message =
                    format!("a record unregisters broker {id}, which was never registered");
                let conflict = Conflict::new(Code::RemovesAbsentObject, handle, message);
                Some(conflict.identified_by(id).mark_applied())
            }
            Some(broker) if broker.epoch != epoch => {
                Some(epoch_conflict(handle, broker, epoch).mark_applied())
            }
            Some(_) => None,
        };
        (Change::Broker { id, before, after: None }, conflict)
    }

    fn broker_with_epoch(
        &self,
        handle: RecordRef,
        id: i32,
        epoch: i64,
    ) -> Result<Broker, Conflict> {
        let Some(broker) = self.brokers.get(&id) else {
            let message = format!("a record changes broker {id}, which is not registered");
            return Err(Conflict::new(Code::UnknownBroker, handle, message).identified_by(id));
        };
        if broker.epoch != epoch {
            return Err(epoch_conflict(handle, broker, epoch));
        }
        Ok((**broker).clone())
    }

    pub(in crate::image) fn put_broker(&mut self, broker: Broker) -> Change {
        let id = broker.id;
        let after = Arc::new(broker);
        let before = self.brokers.insert(id, after.clone());
        Change::Broker { id, before, after: Some(after) }
    }

    /// Applies the legacy FenceBrokerRecord or UnfenceBrokerRecord.
    pub(crate) fn set_fenced(
        &mut self,
        handle: RecordRef,
        id: i32,
        epoch: i64,
        fenced: bool,
    ) -> Result<Change, Conflict> {
        let mut broker = self.broker_with_epoch(handle, id, epoch)?;
        broker.set_fenced(handle, fenced);
        broker.last_record = handle;
        Ok(self.put_broker(broker))
    }

    // Kafka: ClusterDelta.replay(BrokerRegistrationChangeRecord), BrokerRegistrationFencingChange
    // and BrokerRegistrationInControlledShutdownChange: shutdown can be set and never cleared by a
    // change.
    pub(crate) fn change_broker(
        &mut self,
        handle: RecordRef,
        record: &BrokerRegistrationChangeRecord<'_>,
    ) -> Result<Change, Conflict> {
        let mut broker = self.broker_with_epoch(handle, record.broker_id, record.broker_epoch)?;
        let invalid = |field: &str, expected: &str, found: i8| {
            let message =
                format!("a change to broker {} has an unknown {field} value", record.broker_id);
            Conflict::new(Code::InvalidValue, handle, message)
                .identified_by((record.broker_id, field))
                .expected_found(expected, found)
        };
        match record.fenced.value() {
            fencing_change::NONE => {}
            fencing_change::FENCE => broker.set_fenced(handle, true),
            fencing_change::UNFENCE => broker.set_fenced(handle, false),
            other => return Err(invalid("fencing", "1, 0 or -1", other)),
        }
        match record.in_controlled_shutdown.value() {
            shutdown_change::NONE => {}
            // A repetition must not replace the record that began the shutdown.
            shutdown_change::IN_CONTROLLED_SHUTDOWN if broker.in_controlled_shutdown => {}
            shutdown_change::IN_CONTROLLED_SHUTDOWN => {
                broker.in_controlled_shutdown = true;
                broker.shutdown_change_record = handle;
            }
            other => return Err(invalid("controlled shutdown", "0 or 1", other)),
        }
        if !record.log_dirs.value().is_empty() {
            broker.log_dirs_record = handle;
        }
        if record.cordoned_log_dirs.value().is_some() {
            broker.cordoned_dirs_record = handle;
        }
        broker.last_record = handle;
        Ok(self.put_broker(broker))
    }

    // Kafka: ControllerRegistration refuses an unknown security protocol, unlike
    // BrokerRegistration.
    pub(crate) fn register_controller(
        &mut self,
        handle: RecordRef,
        record: &RegisterControllerRecord<'_>,
    ) -> Result<Change, Conflict> {
        for endpoint in record.end_points.iter() {
            if endpoint.name.bytes().is_empty() {
                let message = format!(
                    "controller {} registers a listener without a name",
                    record.controller_id
                );
                let conflict = Conflict::new(Code::InvalidValue, handle, message);
                return Err(conflict.identified_by(record.controller_id));
            }
            if !SECURITY_PROTOCOLS.contains(&endpoint.security_protocol) {
                let message = format!(
                    "controller {} registers an unknown security protocol",
                    record.controller_id
                );
                return Err(Conflict::new(Code::InvalidValue, handle, message)
                    .identified_by(record.controller_id)
                    .expected_found("0 to 3", endpoint.security_protocol));
            }
        }
        let old = self.controllers.get(&record.controller_id);
        let is_decommissioned = record
            .features
            .iter()
            .any(|f| f.name.bytes() == decommission_marker::DECOMMISSIONED_FEATURE.as_bytes());
        let controller = Arc::new(Controller {
            id: record.controller_id,
            incarnation: record.incarnation_id,
            registration: handle,
            decommission_record: is_decommissioned
                .then(|| old.and_then(|c| c.decommission_record).unwrap_or(handle)),
        });
        let before = self.controllers.insert(controller.id, controller.clone());
        Ok(Change::Controller { id: controller.id, before, after: Some(controller) })
    }

    // Kafka: the image tolerates an unknown id; ClusterControlManager stops at it.
    pub(crate) fn unregister_controller(
        &mut self,
        handle: RecordRef,
        id: i32,
    ) -> (Change, Option<Conflict>) {
        let before = self.controllers.remove(&id);
        let conflict = before.is_none().then(|| {
            let message =
                format!("a record unregisters controller {id}, which was never registered");
            Conflict::new(Code::RemovesAbsentObject, handle, message)
                .identified_by(id)
                .mark_applied()
        });
        (Change::Controller { id, before, after: None }, conflict)
    }
}

/// What a [rewind](crate::image::rewind) needs.
impl Cluster {
    pub(in crate::image) fn take_broker(&mut self, id: i32) -> Option<Arc<Broker>> {
        self.brokers.remove(&id)
    }

    /// Removes a controller, and returns its registration.
    pub(in crate::image) fn take_controller(&mut self, id: i32) -> Option<RecordRef> {
        Some(self.controllers.remove(&id)?.registration)
    }

    /// Adds a broker of which only a `change` is known. It has no [`BrokerView`].
    pub(in crate::image) fn add_blank_broker(&mut self, id: i32, epoch: i64, change: RecordRef) {
        self.put_broker(Broker {
            id,
            epoch,
            incarnation: Uuid::ZERO,
            fenced: false,
            in_controlled_shutdown: false,
            registration: change,
            last_record: change,
            fenced_change_record: change,
            shutdown_change_record: change,
            start_record: None,
            log_dirs_record: change,
            cordoned_dirs_record: change,
            static_configs: StaticConfigIndex::default(),
        });
    }

    /// Dates fields from the first record that sets them, even if their placeholders were equal.
    pub(in crate::image) fn date_broker_fields(
        &mut self,
        id: i32,
        fields: FieldSet,
        handle: RecordRef,
    ) -> Option<Arc<Broker>> {
        let shared = self.brokers.get_mut(&id)?;
        let broker = Arc::make_mut(shared);
        if fields.has_any(FieldSet::FENCED) {
            broker.fenced_change_record = handle;
            broker.start_record.take_if(|start| *start != handle);
        }
        if fields.has_any(FieldSet::SHUTDOWN) {
            broker.shutdown_change_record = handle;
        }
        Some(Arc::clone(shared))
    }
}

fn epoch_conflict(handle: RecordRef, broker: &Broker, epoch: i64) -> Conflict {
    let id = broker.id;
    let registered = broker.epoch;
    let message = format!(
        "a record for broker {id} has epoch {epoch}, but the broker is registered with epoch \
         {registered}"
    );
    Conflict::new(Code::BrokerEpochMismatch, handle, message)
        .identified_by((id, epoch, registered))
        .expected_found(broker.epoch, epoch)
        .conflicts_with(broker.registration, format!("registration with epoch {}", broker.epoch))
}

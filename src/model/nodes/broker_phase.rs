//! What a broker is doing, and since when. Every command and screen asks here.

use crate::base::text::named;
use crate::image::{Broker, FieldSet, Image, PartlyKnown, RecordResolver};
use crate::source::RecordRef;

named! {
    /// What a broker is doing.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub enum BrokerPhase {
        /// Registered and unfenced.
        Up = "broker-up" => "up",
        /// In a controlled shutdown, and not fenced yet.
        ShuttingDown = "broker-shutting-down" => "shutting down",
        /// Fenced after a controlled shutdown.
        StoppedCleanly = "broker-stopped" => "shut down",
        /// Fenced without a controlled shutdown.
        Down = "broker-down" => "down",
        /// Registered, and not unfenced yet.
        Starting = "broker-starting" => "starting",
    }
}

impl BrokerPhase {
    /// The phases of a fenced broker.
    pub(crate) const FENCED: [Self; 3] = [Self::Down, Self::StoppedCleanly, Self::Starting];

    pub(crate) fn of(broker: &Broker, records: RecordResolver<'_>) -> Self {
        match (broker.fenced, broker.in_controlled_shutdown) {
            (false, false) => Self::Up,
            (false, true) => Self::ShuttingDown,
            (true, true) => Self::StoppedCleanly,
            // Neither a snapshot nor a gap shows whether it has been up since it registered.
            (true, false) => match broker.start_record {
                Some(record) if records.is_logged(record) => Self::Starting,
                _ => Self::Down,
            },
        }
    }

    /// Goes by the flags that are known. `None` if these do not show whether it is in service.
    pub(crate) fn as_far_as_known(broker: PartlyKnown<'_, Broker>) -> Option<Self> {
        let is_fenced = broker.get(FieldSet::FENCED).map(|it| it.fenced);
        let is_stopping =
            broker.get(FieldSet::SHUTDOWN).is_some_and(|it| it.in_controlled_shutdown);
        match is_fenced {
            Some(true) if is_stopping => Some(Self::StoppedCleanly),
            Some(true) => Some(Self::Down),
            _ if is_stopping => Some(Self::ShuttingDown),
            Some(false) => Some(Self::Up),
            None => None,
        }
    }

    /// Like [`Self::of`], in an image that may be only partly known.
    pub(crate) fn if_known(broker: &Broker, image: &Image) -> Option<Self> {
        let known = image.known_of_broker(broker);
        match known.get(FieldSet::PHASE | FieldSet::REGISTRATION) {
            Some(broker) => Some(Self::of(broker, image.records())),
            None => Self::as_far_as_known(known),
        }
    }

    /// The record with which a broker in this phase entered it.
    pub(crate) fn first_record(self, broker: &Broker) -> RecordRef {
        match self {
            Self::ShuttingDown => broker.shutdown_change_record,
            Self::Starting => broker.start_record.unwrap_or(broker.registration),
            Self::Up | Self::StoppedCleanly | Self::Down => broker.fenced_change_record,
        }
    }
}

//! What a broker is doing, and since when. Every command and screen asks here.

use crate::base::text::named;
use crate::image::{Broker, RecordResolver};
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
            // A snapshot does not show whether a fenced broker has been up since it registered.
            (true, false) => match broker.start_record {
                Some(record) if !records.is_in_snapshot(record) => Self::Starting,
                _ => Self::Down,
            },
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

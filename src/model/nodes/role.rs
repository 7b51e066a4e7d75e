//! The two roles that a node can have.

use crate::base::text::named;

named! {
    /// An entry of `process.roles`. A combined node has both, and registers once for each.
    // Kafka: ProcessRole.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum NodeRole {
        /// It registers with a RegisterBrokerRecord.
        Broker = "broker",
        /// It registers with a RegisterControllerRecord.
        Controller = "controller",
    }
}

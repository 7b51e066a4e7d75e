//! The status of a row for some partitions of a topic.

use crate::answers::partition::{Health, Troubles};
use crate::tui::theme::Status;

impl Troubles {
    pub(crate) fn status(self) -> Status {
        match self.health() {
            Health::Offline | Health::LeaderDown | Health::UnderMinIsr => Status::Error,
            Health::UnderReplicated | Health::Reassigning => Status::Warning,
            Health::Unknown => Status::LastSeen,
            Health::InSync => Status::Plain,
        }
    }
}

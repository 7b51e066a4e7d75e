//! Tracks controller decommissions, including those no longer visible in the state.

use super::Context;
use crate::image::Change;
use crate::kafka::levels::METADATA_VERSION;
use crate::source::RecordRef;
use std::collections::{BTreeMap, VecDeque};

/// A period during which a controller was decommissioned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Marking {
    /// The first registration with the decommission marker.
    pub since: RecordRef,
    /// The metadata.version finalized at that time, if any.
    pub level: Option<i16>,
    /// The last consecutive registration with the marker.
    pub last: RecordRef,
    /// The record that ended the period: a registration without the marker, or an unregistration.
    pub end: Option<RecordRef>,
}

/// How many of the most recent periods are kept per controller.
const KEPT: usize = 16;

/// The decommission periods of each controller, in log order.
#[derive(Clone, Debug, Default)]
pub struct Marks {
    level: Option<i16>,
    by_controller: BTreeMap<i32, VecDeque<Marking>>,
}

impl Marks {
    pub(super) fn change(&mut self, at: RecordRef, change: &Change) {
        match change {
            Change::Feature { name, after, .. } if **name == *METADATA_VERSION => {
                self.level = after.map(|(level, _)| level);
            }
            Change::Controller { id, after, .. } => {
                let marked = after.as_ref().is_some_and(|c| c.mark.is_some());
                self.registered(*id, at, marked);
            }
            _ => {}
        }
    }

    fn registered(&mut self, id: i32, at: RecordRef, marked: bool) {
        let known = self.by_controller.get_mut(&id);
        let open = known.and_then(|all| all.back_mut().filter(|last| last.end.is_none()));
        match (open, marked) {
            (Some(open), true) => open.last = at,
            (Some(open), false) => open.end = Some(at),
            (None, true) => {
                let all = self.by_controller.entry(id).or_default();
                if all.len() == KEPT {
                    all.pop_front();
                }
                all.push_back(Marking { since: at, level: self.level, last: at, end: None });
            }
            (None, false) => {}
        }
    }

    /// Yields each period with its controller, by ascending id and then in log order.
    pub fn iter(&self) -> impl Iterator<Item = (i32, &Marking)> {
        let all = self.by_controller.iter();
        all.flat_map(|(id, markings)| markings.iter().map(|marking| (*id, marking)))
    }

    /// The periods that have not ended.
    pub fn present(&self) -> impl Iterator<Item = (i32, &Marking)> {
        self.iter().filter(|(_, marking)| marking.end.is_none())
    }
}

impl Marking {
    /// Describes when it began and under which leader: "decommissioned at 2026-01-01 00:00:00 UTC by 3001, the leader
    /// of epoch 2".
    pub fn words(&self, context: &Context<'_>) -> String {
        let marked = format!("decommissioned {}", context.at(self.since));
        let origin = context.log().origin(self.since);
        let Some(origin) = origin.filter(|origin| !origin.in_checkpoint) else {
            return marked;
        };
        let leader = context.image().quorum().leader_of(origin.epoch);
        leader.map_or_else(
            || format!("{marked} in epoch {}", origin.epoch),
            |l| format!("{marked} by {}, the leader of epoch {}", l.leader, l.epoch),
        )
    }
}

//! The entries whose true time can be found out, and which so show the time zone of a log.

use super::steps::Step;
use crate::base::ids::{NodeId, Offset, Timestamp};
use crate::server_log::compile;
use crate::server_log::layout::{Entry, HOUR_MS};
use regex::Regex;
use std::mem::discriminant;
use std::sync::LazyLock;

/// How many anchors are kept for each process.
const MAX_ANCHORS: usize = 500;

#[derive(Clone, Debug)]
pub(crate) struct Anchor {
    pub wall: Timestamp,
    pub event: AnchorEvent,
    step: Step,
}

#[derive(Clone, Debug)]
pub(crate) enum AnchorEvent {
    /// The entry has the time in milliseconds since 1970.
    Start(Timestamp),
    Registration {
        broker: i32,
        epoch: i64,
    },
    /// The node had caught up with this record, and an idle leader writes two a second.
    CatchUp(Offset),
    IsrUpdate {
        topic: String,
        partition: i32,
        partition_epoch: i32,
    },
}

/// Adds the anchor that a step of a node is, if any. Clocks change for daylight saving time, so one
/// of each kind is kept for every hour.
pub(super) fn collect(anchors: &mut Vec<Anchor>, step: Step, entry: &Entry, node: Option<NodeId>) {
    let Some(wall) = entry.own_time.map(|time| time.wall) else { return };
    let is_alike = |other: &Anchor| {
        discriminant(&other.step) == discriminant(&step)
            && other.wall.0.abs_diff(wall.0) < HOUR_MS.unsigned_abs()
    };
    if anchors.iter().rev().take(4).any(is_alike) {
        return;
    }

    let Some(event) = find_event(step, &entry.text, node) else { return };
    if anchors.len() == MAX_ANCHORS {
        *anchors = anchors.iter().step_by(2).cloned().collect();
    }
    anchors.push(Anchor { wall, event, step });
}

fn find_event(step: Step, text: &str, node: Option<NodeId>) -> Option<AnchorEvent> {
    // Kafka: Partition.
    static ISR_UPDATE: LazyLock<Regex> = LazyLock::new(|| {
        let partition = r"\[Partition ([\w.-]{1,249})-(\d+) broker=\d+\]";
        compile(&format!(r"{partition} ISR updated to [ -~]*version updated to (\d+)"))
    });
    match step {
        Step::ClockRead(time) => Some(AnchorEvent::Start(time)),
        Step::Registered(epoch) => {
            Some(AnchorEvent::Registration { broker: node?.0, epoch: epoch? })
        }
        Step::CaughtUp(end) => Some(AnchorEvent::CatchUp(Offset(end?.checked_sub(1)?))),
        Step::IsrUpdated => {
            let (_, [topic, partition, epoch]) = ISR_UPDATE.captures(text)?.extract();
            Some(AnchorEvent::IsrUpdate {
                topic: topic.to_owned(),
                partition: partition.parse().ok()?,
                partition_epoch: epoch.parse().ok()?,
            })
        }
        _ => None,
    }
}

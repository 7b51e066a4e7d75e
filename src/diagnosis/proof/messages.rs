//! The proofs that a start removes no message in a way that the simulation leaves out.

use super::{MissingProof, Proven};
use crate::base::text::{Thousands, counted, join_and, join_with_noun};
use crate::predict::{ExposedTail, OverdueSetting, UnknownReason};
use itertools::Itertools as _;

/// No election truncates an uncommitted message that may have been acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Tails(());

/// The retention in each `server.properties` agrees with the disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Retention(());

pub(super) fn prove_tails(tails: &[ExposedTail]) -> Proven<Tails> {
    if tails.is_empty() {
        return Ok(Tails(()));
    }

    let lacking = Vec::from_iter(tails.iter().flat_map(|tail| &tail.lacking).sorted().dedup());
    let count = tails.iter().map(|tail| tail.message_count).fold(0, u64::saturating_add);
    let cause = format!(
        "{} could be elected without the last {} of {}, which may have been acknowledged with acks=1",
        join_with_noun("broker", &lacking),
        counted(Thousands(count), "message", "messages"),
        join_and(tails.iter().map(ExposedTail::name))
    );
    Err(MissingProof::new(UnknownReason::UncommittedMessages).because(cause))
}

pub(super) fn prove_retention(overdue: &[OverdueSetting]) -> Proven<Retention> {
    let Some(first) = overdue.iter().min_by_key(|it| it.lacks_sizes) else {
        return Ok(Retention(()));
    };

    let setting = &first.setting;
    let brokers = join_with_noun("broker", &Vec::from_iter(&first.brokers));
    let topics = Vec::from_iter(first.partitions.iter().map(|(topic, _)| topic).dedup());
    let topics = join_with_noun("topic", &topics);
    let doubt = MissingProof::new(UnknownReason::Retention);
    if first.lacks_sizes {
        return Err(doubt
            .because(format!("an older bundle does not show whether {topics} fit {setting}"))
            .settled_by(format!("bundle {brokers} again")));
    }
    Err(doubt
        .because(format!(
            "{setting} on {brokers} would delete messages of {topics} that Kafka was still keeping"
        ))
        .settled_by("check whether that setting was changed by mistake"))
}

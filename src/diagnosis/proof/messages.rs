//! The proofs that a start removes no message in a way that the simulation leaves out.

use super::{MissingProof, Proven};
use crate::base::text::{ShortForm, Thousands, counted, join_all_with_noun, join_with_noun};
use crate::diagnosis::name_backup_contents;
use crate::predict::{ExposedTail, Removal, RemovalCause, RiskyFile, UnknownReason};
use itertools::Itertools as _;

/// No election truncates a message above the saved high watermark that may have been acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Tails(());

/// The retention in each `server.properties` agrees with the disks, and no file endangers segments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct NoRemovals(());

pub(super) fn prove_tails(tails: &[ExposedTail]) -> Proven<Tails> {
    if tails.is_empty() {
        return Ok(Tails(()));
    }

    let lacking = Vec::from_iter(tails.iter().flat_map(|tail| &tail.lacking).sorted().dedup());
    let count = tails.iter().map(|tail| tail.message_count).fold(0, u64::saturating_add);
    let acks = if tails.iter().any(|tail| tail.may_be_committed) { "all" } else { "1" };
    let names = ShortForm::of_examples(&Vec::from_iter(tails.iter().map(ExposedTail::name)));
    let cause = format!(
        "{} could be elected without the last {} of {}, which may have been acknowledged with \
         acks={acks}",
        join_with_noun("broker", &lacking),
        counted(Thousands(count), "message", "messages"),
        names.full()
    );
    let missing =
        MissingProof::new(UnknownReason::UncommittedMessages).because(cause).with_list(names);
    if !tails.iter().any(ExposedTail::needs_backup) {
        return Err(missing);
    }

    // Copies may be those of a running cluster, and then get no steps that would say so.
    let partitions = tails.iter().map(|tail| (&*tail.topic, tail.partition)).collect();
    let holders = Vec::from_iter(tails.iter().flat_map(|tail| &tail.holders).sorted().dedup());
    Err(missing.settled_by(format!(
        "before a start, back up {} on {}",
        name_backup_contents(&partitions),
        join_all_with_noun("broker", &holders)
    )))
}

pub(super) fn prove_no_removals(removals: &[Removal]) -> Proven<NoRemovals> {
    let Some(first) = removals.iter().min_by_key(|it| (it.needs_newer_bundle, !it.is_edited_limit))
    else {
        return Ok(NoRemovals(()));
    };

    let brokers = join_with_noun("broker", &Vec::from_iter(&first.brokers));
    let topics = Vec::from_iter(first.partitions.iter().map(|(topic, _)| topic).dedup());
    let list = ShortForm::of_examples_with_noun("topic", &topics);
    let topics = list.full();
    let bundle_again = format!("bundle {brokers} again");
    let missing = match (&first.cause, first.needs_newer_bundle) {
        (RemovalCause::Retention(setting), true) => MissingProof::new(UnknownReason::Retention)
            .because(format!("an older bundle does not show whether {topics} fit {setting}"))
            .settled_by(bundle_again),
        (RemovalCause::Retention(setting), false) => MissingProof::new(UnknownReason::Retention)
            .because(format!(
                "{setting} on {brokers} would delete messages of {topics} that Kafka was still \
                 keeping"
            ))
            .settled_by("check whether that setting was changed by mistake"),
        (RemovalCause::File(_), true) => MissingProof::new(UnknownReason::ReplicaFiles)
            .because(format!("an older bundle does not show the leftover files of {topics}"))
            .settled_by(bundle_again),
        (RemovalCause::File(kind), false) => MissingProof::new(UnknownReason::ReplicaFiles)
            .because(format!("{brokers} {}", describe_risk(*kind, topics)))
            .listed_as(format!("the {} of {topics} on {brokers}", kind.name())),
    };
    Err(missing.with_list(list))
}

fn describe_risk(kind: RiskyFile, topics: &str) -> String {
    match kind {
        RiskyFile::Swap => format!("would replace segments of {topics} with .swap files"),
        RiskyFile::FutureReplica => {
            format!("would replace replicas of {topics} with their -future directories")
        }
        RiskyFile::LogStart => format!(
            "would delete the messages of {topics} below a log start offset that the replica does \
             not confirm"
        ),
        RiskyFile::OffsetIndex => {
            format!("would look for the end of {topics} with an offset index that may be wrong")
        }
        RiskyFile::TimeIndex => {
            format!(
                "would expire segments of {topics} by their files' times, for lack of a time index"
            )
        }
    }
}

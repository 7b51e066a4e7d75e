//! Risks to data: topics and partitions.

use super::{Action, Difference, Found, RiskCode as R, Risks, Value, text_or};
use crate::analysis::MinIsr;
use crate::ids::Uuid;
use crate::image::{Image, Partition, Topic};
use crate::model::Id;
use crate::text::Thousands;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The topic in the first state, looked up by its former id if it was recreated.
fn old_topic<'a>(difference: &Difference, id: Uuid, risks: &Risks<'a>) -> Option<&'a Arc<Topic>> {
    risks.before.topics().by_id(difference.former.as_ref().and_then(Id::topic).unwrap_or(id))
}

pub(super) fn topic(difference: &Difference, id: Uuid, risks: &Risks<'_>, found: &mut Found) {
    let old = old_topic(difference, id, risks);
    let partitions = old.map_or(0, |topic| topic.partitions().len());
    let of = match partitions {
        1 => "its partition".to_owned(),
        n => format!("its {} partitions", Thousands(n as u64)),
    };
    match difference.action {
        Action::Recreated => {
            found.add(R::TopicRecreated, format!("another topic has the name now: the data in {of} is gone"))
        }
        Action::Removed => found.add(R::TopicRemoved, format!("deleted, with the data in {of}")),
        // Two topics share the name, and it now resolves to the other one.
        Action::Changed if difference.former.is_some() => {
            found.add(R::TopicRecreated, "the name now belongs to a different topic, so clients see different data")
        }
        _ => {}
    }
}

pub(super) fn partition(difference: &Difference, topic: Uuid, number: i32, risks: &Risks<'_>, found: &mut Found) {
    let before = old_topic(difference, topic, risks);
    let after = risks.after.topics().by_id(topic);
    // For a different topic with the same name, only the replica count is comparable.
    let same = difference.former.is_none();
    let old = Seen::of(risks.before, before, number);
    let new = Seen::of(risks.after, after, number);
    let Some(new) = new else {
        // A deleted or recreated topic is reported at the topic level.
        if after.is_some() {
            found.add(R::PartitionRemoved, "removed, although its topic still exists");
        }
        return;
    };
    let shown = |name: &str| difference.field(name).is_some();
    if shown("leader") {
        leader(difference, found);
    }
    if let Some(field) = difference.field("leaderRecoveryState")
        && text_or(&field.after, "") == "RECOVERING"
    {
        let leader = new.partition.leader();
        found.add(
            R::UncleanElection,
            format!("{leader} was elected without being in sync: records that it lacked are lost"),
        );
    }
    if shown("isr") {
        let min = |min_isr: &MinIsr<'_>, topic: Option<&Arc<Topic>>, seen: &Seen<'_>| {
            topic.map(|topic| min_isr.value(topic, seen.partition).0)
        };
        let before = old.as_ref().and_then(|seen| min(risks.min_isr_before(), before, seen));
        let after = min(risks.min_isr_after(), after, &new);
        in_sync(old.as_ref().filter(|_| same), &new, (before, after), found);
    }
    if let Some(old) = &old {
        if shown("replicas") || shown("removingReplicas") {
            replicas(old, &new, same, found);
        }
        if same && shown("directories") {
            directories(difference, &new, found);
        }
    }
}

/// A partition in one of the two states.
struct Seen<'a> {
    partition: &'a Partition,
    replicas: Vec<i32>,
    /// The replicas that remain after any reassignment.
    target: Vec<i32>,
    isr: Vec<i32>,
}

impl<'a> Seen<'a> {
    fn of(image: &'a Image, topic: Option<&'a Arc<Topic>>, id: i32) -> Option<Self> {
        let partition = topic?.partition(id)?;
        let view = image.partition(partition);
        let leaving: BTreeSet<i32> = view.removing.iter().collect();
        let stays = |id: &i32| !leaving.contains(id);
        Some(Self {
            replicas: view.replicas.iter().collect(),
            target: view.replicas.iter().filter(stays).collect(),
            isr: view.isr.iter().collect(),
            partition,
        })
    }
}

fn leader(difference: &Difference, found: &mut Found) {
    let Some(field) = difference.field("leader") else {
        return;
    };
    if field.after != Some(Value::Null) {
        return;
    }
    let reason = match field.before.as_ref().and_then(Value::number) {
        Some(before) => {
            format!("no leader, {before} before: nothing can be read or written")
        }
        None => "no leader: nothing can be read or written".to_owned(),
    };
    found.add(R::PartitionOffline, reason);
}

fn in_sync(old: Option<&Seen<'_>>, new: &Seen<'_>, (before, after): (Option<i32>, Option<i32>), found: &mut Found) {
    let count = |seen: &Seen<'_>| i32::try_from(seen.isr.len()).unwrap_or(i32::MAX);
    let under =
        |seen: &Seen, min: Option<i32>| min.is_some_and(|min| count(seen) < min) && !seen.partition.is_offline();
    let was = old.is_some_and(|old| under(old, before));
    let now = count(new);
    if under(new, after) && !was {
        let min = after.unwrap_or(1);
        found.add(R::UnderMinIsr, format!("{now} in sync but {min} required: writes with acks=all are refused"));
    }
    let Some(old) = old else { return };
    let before = count(old);
    if now < before {
        let now = match new.isr.as_slice() {
            [] => "no replica is in sync".to_owned(),
            [one] if new.replicas.len() > 1 => format!("only the replica on {one} is in sync"),
            all => format!("{} replicas in sync", all.len()),
        };
        found.add(R::IsrShrunk, format!("{now}, {before} before"));
    }
}

fn replicas(old: &Seen<'_>, new: &Seen<'_>, same: bool, found: &mut Found) {
    let (before, now) = (old.target.len(), new.target.len());
    if now < before {
        found.add(R::ReplicasLost, format!("{now} replicas, {before} before"));
    }
    let stays = new.target.iter().any(|id| old.replicas.contains(id));
    if same && !stays && !old.replicas.is_empty() {
        found.add(R::ReplicasReplaced, "all replicas moved to different brokers");
    }
}

fn directories(difference: &Difference, new: &Seen<'_>, found: &mut Found) {
    let Some(field) = difference.field("directories") else {
        return;
    };
    let lost = |value: &Option<Value>| -> Vec<usize> {
        let Some(Value::List(all)) = value else {
            return Vec::new();
        };
        let is_lost = |id: &Value| *id == Value::Directory(Uuid::LOST);
        let places = all.iter().enumerate();
        places.filter(|(_, id)| is_lost(id)).map(|(n, _)| n).collect()
    };
    let (before, after) = (lost(&field.before), lost(&field.after));
    if after.len() > before.len() {
        let on: Vec<String> = after.iter().filter_map(|place| new.replicas.get(*place)).map(i32::to_string).collect();
        found.add(
            R::ReplicaDirectoryLost,
            format!("the replica on {} is in a log directory that failed", on.join(", ")),
        );
    }
}

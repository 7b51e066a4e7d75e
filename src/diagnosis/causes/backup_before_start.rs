//! The backup of brokers that may have messages which their partitions' leaders lack.
//! `plan::broker_start` puts it before every step that starts such a broker.

use crate::base::ids::NodeId;
use crate::base::problem::{Fix, Precaution};
use crate::base::text::{join_all_with_noun, join_and};
use crate::image::Image;
use crate::model::availability::{PendingTruncation, ReplicaKey};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// One step for all such brokers.
#[derive(Clone, Debug)]
pub(crate) struct BackupBeforeStart {
    /// Sorted, and never empty.
    pub(crate) brokers: Vec<NodeId>,
    pub(crate) fix: Fix,
    replicas: BTreeSet<ReplicaKey>,
}

impl BackupBeforeStart {
    /// `None` if no truncation is `pending`.
    pub(crate) fn new(
        pending: &BTreeMap<ReplicaKey, PendingTruncation>,
        image: &Image,
    ) -> Option<Self> {
        let replicas: BTreeSet<ReplicaKey> = pending.keys().copied().collect();
        let mut brokers = BTreeSet::new();
        let mut partitions = BTreeSet::new();
        for &(topic, number, broker) in &replicas {
            if let Some(topic) = image.topics().by_id(topic) {
                brokers.insert(NodeId(broker));
                partitions.insert((&**topic.name(), number));
            }
        }
        if brokers.is_empty() {
            return None;
        }

        let brokers = brokers.into_iter().collect_vec();
        let (them, they) = if brokers.len() == 1 { ("it", "It") } else { ("them", "They") };
        let loss = "would truncate any messages that the new leader lacks";
        let reason = if pending.values().any(|it| it.is_running) {
            format!(" now. The next fetch {loss}")
        } else {
            format!(" before you start {them}. {they} {loss}")
        };
        let fix = backup_fix(&partitions, brokers.clone(), &reason);
        Some(Self { brokers, fix, replicas })
    }

    pub(crate) fn includes(&self, replica: ReplicaKey) -> bool {
        self.replicas.contains(&replica)
    }

    pub(crate) fn replicas(&self) -> impl Iterator<Item = ReplicaKey> {
        self.replicas.iter().copied()
    }
}

/// An instruction cannot end in "and 9 more". Beyond this many partitions, a backup takes the whole
/// log directories.
pub(crate) const MAX_NAMED_PARTITIONS: usize = 20;

/// The step that backs up partitions, which are given by topic name and number, on these brokers.
/// `ending` continues its sentence.
pub(crate) fn backup_fix(
    partitions: &BTreeSet<(&str, i32)>,
    brokers: Vec<NodeId>,
    ending: &str,
) -> Fix {
    let instruction = format!(
        "back up {} on {}{ending}",
        name_backup_contents(partitions),
        join_all_with_noun("broker", &brokers)
    );
    let partitions = list_backup_contents(partitions);
    Fix::precaution(Precaution::Backup { brokers, partitions }, instruction)
}

/// What to back up of these partitions, which are given by topic name and number.
pub(crate) fn name_backup_contents(partitions: &BTreeSet<(&str, i32)>) -> String {
    let names = list_backup_contents(partitions);
    if names.is_empty() {
        return "the log directories".to_owned();
    }
    join_and(names)
}

fn list_backup_contents(partitions: &BTreeSet<(&str, i32)>) -> Vec<String> {
    if partitions.len() > MAX_NAMED_PARTITIONS {
        return Vec::new();
    }
    partitions.iter().map(|(topic, number)| format!("{topic}-{number}")).collect()
}

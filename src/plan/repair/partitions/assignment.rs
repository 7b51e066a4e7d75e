//! The replicas, the ISR and the epochs of a repaired partition.

use super::PartitionPlanner;
use crate::base::ids::{Epoch, Uuid};
use crate::base::offset_set::OffsetSet;
use crate::evidence::partition_assessment::{PartitionAssessment, ReplicaCopy};
use crate::image::PartitionView;
use crate::plan::repair::{EPOCH_MARGIN, NoteCode};
use itertools::Itertools as _;

/// The brokers of one partition. One from old metadata has only its replicas and epochs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Assignment {
    pub replicas: Vec<i32>,
    pub leader_epoch: Epoch,
    pub partition_epoch: Epoch,
    is_reassigning: bool,
    /// In a planned assignment, the first one leads.
    pub isr: Vec<i32>,
    /// One for each replica.
    pub directories: Vec<Uuid>,
    /// The committed offsets that no note gives as lost.
    pub promised: OffsetSet,
}

impl Assignment {
    pub(in crate::plan::repair) fn new(view: &PartitionView<'_>) -> Self {
        Self {
            replicas: view.replicas.iter().collect(),
            leader_epoch: view.partition.leader_epoch(),
            partition_epoch: view.partition.partition_epoch(),
            is_reassigning: view.partition.is_reassigning(),
            isr: view.isr.iter().collect(),
            ..Self::default()
        }
    }

    /// A broker's place among the replicas. Other brokers come last.
    pub(super) fn place_of(&self, broker: i32) -> usize {
        self.replicas.iter().position(|id| *id == broker).unwrap_or(usize::MAX)
    }
}

impl PartitionPlanner<'_, '_> {
    /// `used` are the directories that Kafka will open, the leader first.
    pub(super) fn assign(
        &mut self,
        assessment: &PartitionAssessment<'_>,
        used: &[&ReplicaCopy<'_>],
    ) -> Assignment {
        let replicas = self.choose_brokers(used);
        let isr: Vec<i32> = match used.first() {
            // Any member of the ISR can win the race at the start.
            Some(leader) => {
                let equals = used.iter().filter(|copy| copy.progress() == leader.progress());
                equals.map(|copy| copy.broker).collect()
            }
            None => replicas.clone(),
        };
        self.note_changed_replicas(&replicas, &isr);

        // Checked with Kafka 4.4.0: under a leader epoch that went back, acks=all times out.
        let on_disks = assessment.copies().filter_map(ReplicaCopy::highest_epoch);
        let logged = self.copies.leader_epoch(self.topic, self.number);
        let leader_epoch = raise(on_disks.chain(logged).fold(Epoch(0), Epoch::max));

        Assignment {
            directories: replicas.iter().map(|&id| self.choose_directory(id, used)).collect(),
            replicas,
            isr,
            leader_epoch,
            partition_epoch: raise(self.old.partition_epoch).max(leader_epoch),
            ..Assignment::default()
        }
    }

    /// The brokers with data, and as many of the former ones as it takes to keep the replication
    /// factor.
    fn choose_brokers(&self, used: &[&ReplicaCopy<'_>]) -> Vec<i32> {
        let former = &self.old.replicas;
        let mut brokers: Vec<i32> = used.iter().map(|copy| copy.broker).collect();
        for id in former.iter().filter(|id| self.brokers.contains(id)) {
            if brokers.len() < former.len() && !brokers.contains(id) {
                brokers.push(*id);
            }
        }

        // Where the order is free, the partition's number spreads the preferred leaders.
        let number = self.number as usize;
        if brokers.is_empty() {
            let count = former.len().clamp(1, self.brokers.len());
            let rotated = self.brokers.iter().cycle().skip(number % self.brokers.len());
            brokers.extend(rotated.take(count));
        } else if former.is_empty() {
            brokers.rotate_left(number % used.len());
        }
        brokers.sort_by_key(|&id| self.old.place_of(id));
        brokers
    }

    fn choose_directory(&self, broker: i32, used: &[&ReplicaCopy<'_>]) -> Uuid {
        if let Some(copy) = used.iter().find(|copy| copy.broker == broker) {
            return copy.disk.directory_id().unwrap_or(Uuid::ZERO);
        }
        // A broker with several disks chooses one itself.
        self.disks.data_dir_ids(broker).into_iter().exactly_one().unwrap_or(Uuid::UNASSIGNED)
    }

    fn note_changed_replicas(&mut self, replicas: &[i32], isr: &[i32]) {
        let former = &self.old.replicas;
        if !former.is_empty() && (replicas != former || self.old.is_reassigning) {
            let detail = format!("{} -> {}", former.iter().join(","), replicas.iter().join(","));
            self.notes.add(NoteCode::Replicas, &self.subject, detail);
        }
        if isr.len() < replicas.len() {
            let behind = replicas.iter().filter(|id| !isr.contains(id)).join(",");
            let detail = format!("on {behind}; the leader is {}", isr[0]);
            self.notes.add(NoteCode::ReplicaBehind, &self.subject, detail);
        }
    }
}

fn raise(epoch: Epoch) -> Epoch {
    Epoch(epoch.0.saturating_add(EPOCH_MARGIN))
}

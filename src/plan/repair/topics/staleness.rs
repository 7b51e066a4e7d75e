//! Whether the cluster lived on after its remaining metadata ends, and what is unknown then.

use super::{Candidate, TopicDefinition, TopicPlanner};
use crate::base::text::{HumanTime, counted};
use crate::evidence::inventory::Inventory;
use crate::image::State;
use crate::model::{Id, Kind, Object, ids};
use crate::plan::repair::NoteCode;
use crate::predict::find_later_message;
use crate::record::MetadataRecord;
use std::collections::HashSet;

impl TopicPlanner<'_, '_> {
    /// Whether the metadata may lack changes. Announces what shows that.
    pub(super) fn check_staleness(
        &mut self,
        candidates: &[Candidate<'_>],
        inventory: &Inventory<'_>,
    ) -> bool {
        self.copies.note_source_damage(self.notes);
        if self.copies.is_metadata_lost() {
            self.notes.add(NoteCode::NoMetadata, "cluster", "");
            self.notes.add(NoteCode::BrokerList, "cluster", "");
            return true;
        }

        let sign = self
            .find_later_elections(candidates, inventory)
            .or_else(|| self.find_later_producer())
            .or_else(|| self.find_later_messages());
        if let Some(sign) = sign {
            self.notes.add(NoteCode::LaterChanges, "cluster", sign);
            return true;
        }
        self.copies.source().is_some_and(|source| !source.lost_records.is_empty())
    }

    fn find_later_elections(
        &self,
        candidates: &[Candidate<'_>],
        inventory: &Inventory<'_>,
    ) -> Option<String> {
        let mut newer = candidates.iter().filter(|topic| self.has_unknown_epoch(topic, inventory));
        let first = newer.next()?;
        let count = counted(newer.count() + 1, "topic", "topics");
        Some(format!("new partitions or elections in {count}, such as {}", first.topic.name))
    }

    fn has_unknown_epoch(&self, candidate: &Candidate<'_>, inventory: &Inventory<'_>) -> bool {
        let topic = &candidate.topic;
        candidate.dirs.iter().any(|found| {
            let number = found.dir.partition;
            let logged = self.copies.leader_epoch(topic, number);
            if logged.is_none() || found.dir.proven_leader_epoch() > logged {
                return logged.is_none() || !inventory.is_misplaced(found.dir);
            }
            if found.dir.loaded_summary().is_none_or(|summary| summary.last_epoch <= logged) {
                return false;
            }
            // The other replicas may show that the epoch of this batch is damaged.
            let assessment = inventory.assess(&topic.name, topic.id, number);
            assessment.copies().any(|copy| copy.last_epoch > logged)
        })
    }

    fn find_later_producer(&self) -> Option<String> {
        let highest = self.disks.summaries().filter_map(|summary| summary.max_producer_id).max()?;
        if highest < self.copies.next_producer_id() {
            return None;
        }
        Some(format!("producer ID {highest}, which the metadata has not allocated"))
    }

    fn find_later_messages(&self) -> Option<String> {
        let tips = self.copies.branch_tips.iter();
        let end = tips.map(|tip| tip.image().provenance().time).max()?;
        let newest = find_later_message(self.disks.summaries(), end)?;
        Some(format!("the newest message is from {}", HumanTime(newest)))
    }

    pub(super) fn note_what_stale_metadata_hides(&mut self, topics: &[TopicDefinition]) {
        if let Some(source) = self.copies.source() {
            let state = source.state;
            for kind in [Kind::Acl, Kind::Scram, Kind::Token] {
                for id in ids(state, kind) {
                    let subject = id.selector_text(None);
                    let detail = describe_acl(state, id);
                    let item = self.notes.add(NoteCode::RevokedAccess, subject, detail);
                    item.access_kind = Some(kind);
                }
            }
        }

        let empty = self.members.brokers.iter().filter(|&&id| !self.disks.has_partitions(id));
        for id in empty.chain(&self.options.lost_nodes) {
            self.notes.add(NoteCode::UnknownReplicas, format!("node {id}"), "");
        }
        self.note_vanished_partitions(topics);
    }

    /// Finds partitions that had messages, and of which nothing is left but a line in an offset
    /// checkpoint.
    fn note_vanished_partitions(&mut self, topics: &[TopicDefinition]) {
        let mut seen = HashSet::new();
        for topic in topics {
            seen.extend(topic.partitions.keys().map(|number| (&*topic.name, *number)));
        }
        for disk in &self.disks.all {
            seen.extend(disk.dir.partitions.iter().map(|dir| (dir.topic(), dir.partition)));
        }

        for disk in &self.disks.all {
            for (name, number, end) in disk.dir.checkpoints.reached_offsets() {
                if end.0 > 0 && seen.insert((name, *number)) {
                    let subject = format!("partition:{name}-{number}");
                    self.notes.add(NoteCode::VanishedPartition, subject, "");
                }
            }
        }
    }
}

/// Empty for any other object.
fn describe_acl(state: &State, id: Id) -> String {
    match Object::find(state, id).as_ref().and_then(Object::record) {
        Some(MetadataRecord::AccessControlEntry(acl)) => {
            format!("{} on {}", acl.principal, acl.resource_name)
        }
        _ => String::new(),
    }
}

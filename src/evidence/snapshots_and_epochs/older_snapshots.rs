//! Compares the older snapshots of a node with its log, in one replay that stops at each of them.
//!
//! Kafka loads none of these. But answers about an earlier time begin with them, and so does a node
//! whose newest snapshot was moved away.

use super::snapshot_against_replay::{
    deleted_topic_names, difference_defect, find_unexplained_differences, is_leftover_config,
    is_unexplained, reopen_from_earliest,
};
use super::{Check, Fingerprint, OpenSnapshot, PassedChecks};
use crate::base::ids::Offset;
use crate::base::problem::Defects;
use crate::diff::{Action, Difference, Selection, diff};
use crate::image::{DecodedRecord, NoObserver, PausedPass, State};
use crate::log::Log;
use crate::model::Id;
use crate::record::{MetadataRecord, RemoveUserScramCredentialRecord};
use std::cell::OnceCell;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

/// A replay from the earliest base. It is given the snapshots in order.
pub(super) struct OlderSnapshots<'a> {
    /// The log as Kafka loads it.
    newest: &'a Log,
    earliest: Arc<Log>,
    passed: &'a PassedChecks,
    /// With the index of its next batch. It only catches up for a check that has to be run.
    pass: Option<(PausedPass, usize)>,
    /// Set while the state at some batch is known to be that of a snapshot, or the empty one.
    agreement: Option<Agreement>,
    reported_elsewhere: OnceCell<ReportedElsewhere>,
}

struct Agreement {
    snapshot: Option<Fingerprint>,
    next_batch: usize,
}

/// The differences that are no news. Finding them takes two more replays.
struct ReportedElsewhere {
    /// The rule `orphan-topic-config` has the configs that Kafka kept of these.
    deleted_topics: HashSet<String>,
    /// The newest snapshot is wrong about these too.
    objects: HashSet<Id>,
    /// For each SCRAM mechanism, where the log first deletes one of its credentials.
    first_scram_deletions: HashMap<i8, Offset>,
}

impl ReportedElsewhere {
    /// Whether a snapshot that ends at `end` lacks a user whom Kafka may have dropped along with
    /// another (KAFKA-20774). The finding `lost-users` has those that are still missing.
    fn is_lost_user(&self, difference: &Difference, end: Offset) -> bool {
        let Id::Scram(mechanism, _) = &difference.id else { return false };
        difference.action == Action::Removed
            && self.first_scram_deletions.get(mechanism).is_some_and(|offset| *offset < end)
    }
}

impl<'a> OlderSnapshots<'a> {
    /// `None` if there is no intact log before the newest snapshot.
    pub(super) fn new(newest: &'a Log, passed: &'a PassedChecks) -> Option<Self> {
        let earliest = reopen_from_earliest(newest)?;
        let snapshot = passed.fingerprint_snapshot(&earliest);
        let mut agreement = None;
        if snapshot.is_some() || earliest.snapshot().is_none() {
            let (next_batch, _) =
                earliest.split_batches_at_offset(earliest.first_applied_offset().plus(-1));
            agreement = Some(Agreement { snapshot, next_batch });
        }

        let reported_elsewhere = OnceCell::new();
        Some(Self { newest, earliest, passed, pass: None, agreement, reported_elsewhere })
    }

    /// Reports each object in which an intact snapshot differs from the replay up to its end.
    pub(super) fn compare(&mut self, snapshot: &OpenSnapshot) -> Defects {
        let mut defects = Defects::default();
        let Some(end) = snapshot.log.snapshot().and_then(|file| file.kind.snapshot_end()) else {
            return defects;
        };
        if end <= self.earliest.first_applied_offset() {
            return defects;
        }
        let last = self.earliest.trusted_batch_at(end.plus(-1));
        let Some(last) = last.filter(|batch| batch.header.next_offset() == end) else {
            return defects;
        };
        let next_batch = last.index + 1;

        // Another node may have come from the same state to the same snapshot.
        let mut key = None;
        if let Some(base) = self.agreement.take()
            && let Some(snapshot) = snapshot.fingerprint
        {
            let batches = self.earliest.folded_batches_in(base.next_batch..next_batch);
            let changes = self.passed.fingerprint_changes(batches, end);
            key = Some(Check::Succession { base: base.snapshot, changes, snapshot });
        }

        let passed = self.passed;
        let is_equal = passed.passes(key, || {
            let Some(replayed) = self.replay_until(next_batch) else { return false };
            self.add_differences(&replayed, snapshot, &mut defects)
        });
        if is_equal && snapshot.fingerprint.is_some() {
            self.agreement = Some(Agreement { snapshot: snapshot.fingerprint, next_batch });
        }
        defects
    }

    /// `None` if the replay is already past that batch.
    fn replay_until(&mut self, next_batch: usize) -> Option<State> {
        let log = &self.earliest;
        let (paused, start) = self.pass.take().unwrap_or_else(|| (PausedPass::new(log), 0));
        if start > next_batch {
            self.pass = Some((paused, start));
            return None;
        }

        let mut pass = paused.resume(log, NoObserver);
        if start < next_batch {
            pass.read_batches(start..next_batch);
        }
        let (paused, _) = pass.pause();
        let state = paused.clone().resume(log, NoObserver).finish();
        self.pass = Some((paused, next_batch));
        Some(state)
    }

    /// Returns whether the two states are known to be equal.
    fn add_differences(
        &self,
        replayed: &State,
        snapshot: &OpenSnapshot,
        defects: &mut Defects,
    ) -> bool {
        let loaded = snapshot.state();
        let Some(file) = snapshot.log.snapshot() else { return false };
        let has_same_end =
            replayed.image().provenance().offset == loaded.image().provenance().offset;
        if !has_same_end || !is_complete(replayed) || !is_complete(loaded) {
            return false;
        }

        let mut is_equal = true;
        let selection = Selection::for_snapshot_contents();
        let Ok(()) = diff(replayed, loaded, &selection, &mut |difference| {
            is_equal = false;
            if is_unexplained(&difference, replayed) {
                let known = self.reported_elsewhere();
                if !known.objects.contains(&difference.id)
                    && !known.is_lost_user(&difference, snapshot.log.first_applied_offset())
                    && !is_leftover_config(&difference, || &known.deleted_topics)
                {
                    defects.push(difference_defect(&difference, replayed, file.location()));
                }
            }
            Ok::<_, !>(())
        });
        is_equal
    }

    fn reported_elsewhere(&self) -> &ReportedElsewhere {
        self.reported_elsewhere.get_or_init(|| {
            let replayed = State::read(Arc::clone(&self.earliest));
            let loaded = State::read(Arc::new(self.newest.clone()));
            let differences = find_unexplained_differences(&replayed, &loaded);
            ReportedElsewhere {
                deleted_topics: deleted_topic_names(&replayed),
                objects: differences.into_iter().map(|difference| difference.id).collect(),
                first_scram_deletions: find_first_scram_deletions(&self.earliest),
            }
        })
    }
}

fn find_first_scram_deletions(log: &Log) -> HashMap<i8, Offset> {
    let mut deletions = HashMap::new();
    for batch in log.folded_batches_from(log.segment_batch_indexes(), log.first_applied_offset()) {
        for record in batch.records().map_while(Result::ok) {
            if !batch.header.is_control()
                && record.api_key() == Some(RemoveUserScramCredentialRecord::API_KEY)
                && let Some(parsed) = DecodedRecord::decode(log, &record).parsed()
                && let MetadataRecord::RemoveUserScramCredential(deletion) = &parsed.record
            {
                deletions.entry(deletion.mechanism).or_insert(record.offset);
            }
        }
    }
    deletions
}

fn is_complete(state: &State) -> bool {
    !state.defects().has_damage_errors() && state.newer_kafka_records().count == 0
}

//! What each metadata record does to the image.

use super::{Change, Conflict, Image, Partition, Records};
use crate::ids::Uuid;
use crate::problem::Code;
use crate::record::{DelegationTokenRecord, MetadataRecord, Text};
use crate::source::RecordRef;
use crate::text::Quoted;

impl Image {
    pub(super) fn apply_partition(&mut self, topic: Uuid, partition: Partition) -> Result<Change, Conflict> {
        self.topics.set_partition(topic, partition)
    }

    /// Applies a record that is outside any transaction or in a committed one. Returns the change, plus a conflict if
    /// the record applies but is worth reporting, as when Kafka's controller would stop at it.
    ///
    /// # Errors
    /// When the record cannot be applied to the current state. The image is then unchanged.
    // Each arm follows the replay method of the delta class that Kafka gives the record to.
    #[deny(clippy::wildcard_enum_match_arm, reason = "every record type must be handled")]
    pub fn apply(
        &mut self,
        at: RecordRef,
        record: &MetadataRecord<'_>,
    ) -> Result<(Change, Option<Conflict>), Conflict> {
        use MetadataRecord as R;
        let plain = |change| Ok((change, None));
        match record {
            R::RegisterBroker(r) => self.cluster.register_broker(at, r),
            R::UnregisterBroker(r) => Ok(self.cluster.unregister_broker(at, r.broker_id, r.broker_epoch)),
            R::Topic(r) => Ok(self.topics.create(at, r)),
            R::Partition(r) => {
                let partition = Partition::of(at, r)?;
                plain(self.topics.set_partition(r.topic_id, partition)?)
            }
            R::PartitionChange(r) => plain(self.topics.change_partition(at, r, Records::new(&self.log))?),
            R::Config(r) => plain(self.configs.set(at, r)),
            R::FenceBroker(r) => plain(self.cluster.fence(at, r.id, r.epoch, true)?),
            R::UnfenceBroker(r) => plain(self.cluster.fence(at, r.id, r.epoch, false)?),
            R::RemoveTopic(r) => {
                let before = self.topics.remove(at, r)?;
                let configs = self.configs.remove_topic(before.name());
                plain(Change::TopicRemoved { before, configs })
            }
            R::DelegationToken(r) => {
                check_principals(at, r)?;
                plain(self.tokens.set(at, r.token_id.to_str().into()))
            }
            R::RemoveDelegationToken(r) => plain(self.tokens.remove(&*r.token_id.to_str()).unwrap_or(Change::None)),
            R::UserScramCredential(r) => plain(self.scram.set(at, (r.mechanism, r.name.to_str().into()))),
            R::RemoveUserScramCredential(r) => {
                let key = (r.mechanism, r.name.to_str().into());
                match self.scram.remove(&key) {
                    Some(change) => plain(change),
                    None => Ok((Change::None, Some(absent_credential(at, &key.1)))),
                }
            }
            R::FeatureLevel(r) => self.features.set(at, r),
            R::ClientQuota(r) => plain(self.quotas.set(at, r)),
            R::ProducerIds(r) => {
                let after = (r.next_producer_id, at);
                let before = self.producer_ids.replace(after);
                let conflict = before.and_then(|before| producer_ids_fall(before, after));
                Ok((Change::ProducerIds { before, after }, conflict))
            }
            R::BrokerRegistrationChange(r) => plain(self.cluster.change_broker(at, r)?),
            R::AccessControlEntry(r) => plain(self.acls.set(at, r.id)),
            R::RemoveAccessControlEntry(r) => {
                let absent =
                    || Conflict::new(Code::UnknownAcl, at, format!("ACL {} is removed but does not exist", r.id));
                plain(self.acls.remove(&r.id).ok_or_else(absent)?)
            }
            R::ZkMigrationState(r) => {
                let before = self.migration;
                // If the state is unchanged, keep the record that first set it.
                let since = before.filter(|(state, _)| *state == r.zk_migration_state);
                let after = since.unwrap_or((r.zk_migration_state, at));
                self.migration = Some(after);
                plain(Change::Migration { before, after })
            }
            R::RegisterController(r) => plain(self.cluster.register_controller(at, r)?),
            R::UnregisterController(r) => Ok(self.cluster.unregister_controller(at, r.controller_id)),
            R::ClearElr(r) => plain(self.topics.clear_elr(at, r)?),
            R::MirrorTopicStateChange(r) => plain(self.topics.set_mirror(at, r)?),
            // AccessControlRecord was retired in 3.5 and never had an effect in KRaft; transaction
            // records are for Replay.
            R::AccessControl(_)
            | R::NoOp(_)
            | R::BeginTransaction(_)
            | R::EndTransaction(_)
            | R::AbortTransaction(_) => plain(Change::None),
        }
    }
}

/// Returns a conflict if producer ids would be allocated twice.
// Kafka: the image accepts them; ProducerIdControlManager.replay throws unless they increase.
fn producer_ids_fall(before: (i64, RecordRef), after: (i64, RecordRef)) -> Option<Conflict> {
    (after.0 <= before.0).then(|| {
        Conflict::new(Code::InvalidValue, after.1, "the next producer id does not increase, so ids are reused")
            .values(format!("more than {}", before.0), after.0.to_string())
            .against(before.1, format!("the next producer id is {}", before.0))
            .applied()
    })
}

// Kafka: SecurityUtils.parseKafkaPrincipal requires type:name for owner, requester and renewers.
fn check_principals(at: RecordRef, record: &DelegationTokenRecord<'_>) -> Result<(), Conflict> {
    let is_principal = |text: Text<'_>| text.bytes().contains(&b':');
    let is_fine = [record.owner, record.requester].into_iter().chain(record.renewers.iter()).all(is_principal);
    let wrong = || Conflict::new(Code::InvalidValue, at, "a principal of the delegation token has no colon");
    is_fine.then_some(()).ok_or_else(wrong)
}

// Kafka: the image tolerates an absent user; ScramControlManager stops at it.
fn absent_credential(at: RecordRef, user: &str) -> Conflict {
    let summary = format!("the SCRAM credential of {} is removed but does not exist", Quoted(user));
    Conflict::new(Code::RemovesNothing, at, summary).applied()
}

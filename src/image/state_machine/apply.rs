//! What each metadata record does to the image.

use crate::base::problem::Code;
use crate::base::text::Quoted;
use crate::image::{Change, Conflict, Image, Partition, RecordResolver};
use crate::kafka::codes::ZkMigrationState;
use crate::record::{DelegationTokenRecord, MetadataRecord, Text};
use crate::source::RecordRef;

impl Image {
    /// Applies a record that is outside any transaction or in a committed one. Returns the change,
    /// plus a conflict if the record applies but is worth reporting, as when Kafka's controller
    /// would stop at it.
    ///
    /// # Errors
    /// When the record cannot be applied to the current state. The image is then unchanged.
    // Each arm follows the replay method of the delta class that Kafka gives the record to.
    #[deny(clippy::wildcard_enum_match_arm, reason = "every record type must be handled")]
    pub(crate) fn apply(
        &mut self,
        handle: RecordRef,
        record: &MetadataRecord<'_>,
    ) -> Result<(Change, Option<Conflict>), Conflict> {
        use MetadataRecord as R;
        let no_conflict = |change| Ok((change, None));
        let inserted = |before| Change::AclScramOrToken { before, after: Some(handle) };
        let removed = |before| Change::AclScramOrToken { before: Some(before), after: None };
        match record {
            R::RegisterBroker(r) => self.cluster.register_broker(handle, r),
            R::UnregisterBroker(r) => {
                Ok(self.cluster.unregister_broker(handle, r.broker_id, r.broker_epoch))
            }
            R::Topic(r) => Ok(self.topics.create(handle, r)),
            R::Partition(r) => {
                let partition = Partition::from_record(handle, r)?;
                no_conflict(self.topics.set_partition(r.topic_id, partition)?)
            }
            R::PartitionChange(r) => no_conflict(self.topics.change_partition(
                handle,
                r,
                RecordResolver::from_log(&self.log),
            )?),
            R::Config(r) => no_conflict(self.configs.set(handle, r)),
            R::FenceBroker(r) => no_conflict(self.cluster.set_fenced(handle, r.id, r.epoch, true)?),
            R::UnfenceBroker(r) => {
                no_conflict(self.cluster.set_fenced(handle, r.id, r.epoch, false)?)
            }
            R::RemoveTopic(r) => {
                let before = self.topics.remove(handle, r)?;
                let configs = self.configs.remove_topic(before.name());
                no_conflict(Change::TopicRemoved { before, configs })
            }
            R::DelegationToken(r) => {
                check_principals(handle, r)?;
                no_conflict(inserted(
                    self.delegation_tokens.insert(r.token_id.to_str().into(), handle),
                ))
            }
            R::RemoveDelegationToken(r) => no_conflict(
                self.delegation_tokens.remove(&*r.token_id.to_str()).map_or(Change::None, removed),
            ),
            R::UserScramCredential(r) => no_conflict(inserted(
                self.scram.insert((r.mechanism, r.name.to_str().into()), handle),
            )),
            R::RemoveUserScramCredential(r) => {
                let key = (r.mechanism, r.name.to_str().into());
                match self.scram.remove(&key) {
                    Some(before) => no_conflict(removed(before)),
                    None => Ok((Change::None, Some(missing_credential_conflict(handle, &key.1)))),
                }
            }
            R::FeatureLevel(r) => self.features.set(handle, r),
            R::ClientQuota(r) => no_conflict(self.quotas.set(handle, r)),
            R::ProducerIds(r) => {
                let after = (r.next_producer_id, handle);
                let before = self.next_producer_id.replace(after);
                let conflict = before.and_then(|before| check_producer_ids(before, after));
                Ok((Change::ProducerIds { before, after }, conflict))
            }
            R::BrokerRegistrationChange(r) => no_conflict(self.cluster.change_broker(handle, r)?),
            R::AccessControlEntry(r) => no_conflict(inserted(self.acls.insert(r.id, handle))),
            R::RemoveAccessControlEntry(r) => {
                let absent = || {
                    Conflict::new(
                        Code::UnknownAcl,
                        handle,
                        format!("a record removes ACL {}, which does not exist", r.id),
                    )
                    .identified_by(r.id)
                };
                no_conflict(removed(self.acls.remove(&r.id).ok_or_else(absent)?))
            }
            R::ZkMigrationState(r) => {
                let new_state = ZkMigrationState(r.zk_migration_state);
                let before = self.zk_migration;
                // If the state is unchanged, keep the record that first set it.
                let since = before.filter(|(state, _)| *state == new_state);
                let after = since.unwrap_or((new_state, handle));
                self.zk_migration = Some(after);
                no_conflict(Change::ZkMigration { before, after })
            }
            R::RegisterController(r) => no_conflict(self.cluster.register_controller(handle, r)?),
            R::UnregisterController(r) => {
                Ok(self.cluster.unregister_controller(handle, r.controller_id))
            }
            R::ClearElr(r) => no_conflict(self.topics.clear_elr(handle, r)?),
            R::MirrorTopicStateChange(r) => no_conflict(self.topics.set_mirror(handle, r)?),
            // AccessControlRecord was retired in 3.5 and never had an effect in KRaft; transaction
            // records are for Replay.
            R::AccessControl(_)
            | R::NoOp(_)
            | R::BeginTransaction(_)
            | R::EndTransaction(_)
            | R::AbortTransaction(_) => no_conflict(Change::None),
        }
    }
}

/// Returns a conflict if producer ids would be allocated twice.
// Kafka: the image accepts them; ProducerIdControlManager.replay throws unless they increase.
fn check_producer_ids(before: (i64, RecordRef), after: (i64, RecordRef)) -> Option<Conflict> {
    (after.0 <= before.0).then(|| {
        Conflict::new(
            Code::InvalidValue,
            after.1,
            "the next producer ID does not increase, so IDs are reused",
        )
        .identified_by(())
        .expected_found(format!("more than {}", before.0), after.0)
        .conflicts_with(before.1, format!("the next producer ID is {}", before.0))
        .mark_applied()
    })
}

// Kafka: SecurityUtils.parseKafkaPrincipal requires type:name for owner, requester and renewers.
fn check_principals(handle: RecordRef, record: &DelegationTokenRecord<'_>) -> Result<(), Conflict> {
    let is_principal = |text: Text<'_>| text.bytes().contains(&b':');
    let is_valid = [record.owner, record.requester]
        .into_iter()
        .chain(record.renewers.iter())
        .all(is_principal);
    let wrong = || {
        Conflict::new(
            Code::InvalidValue,
            handle,
            "a delegation token has a principal without a colon",
        )
        .identified_by(())
    };
    is_valid.then_some(()).ok_or_else(wrong)
}

// Kafka: the image tolerates an absent user; ScramControlManager stops at it.
fn missing_credential_conflict(handle: RecordRef, user: &str) -> Conflict {
    let summary =
        format!("a record removes the SCRAM credential of {}, which does not exist", Quoted(user));
    Conflict::new(Code::RemovesAbsentObject, handle, summary).identified_by(user).mark_applied()
}

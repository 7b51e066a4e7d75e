//! Finds objects in a state: one by its id, or all ids of a kind.

use super::effective_configs::reported_setting;
use super::{DerivedState, Id, Kind, Object, ObjectData, SideFile};
use crate::base::ids::NodeId;
use crate::base::sort::sorted_by_key;
use crate::image::{Image, KRAFT_VERSION, METADATA_VERSION, State};
use crate::kafka::features;
use crate::log::ServerProperties;
use itertools::Itertools;
use std::collections::BTreeSet;

impl<'a> Object<'a> {
    /// Looks up an object in `state`.
    pub fn find(state: &'a State, id: Id) -> Option<Self> {
        let image = state.image();
        let data = match &id {
            id if image.unknowns().is_some_and(|it| it.object(id).is_some()) => ObjectData::Unknown,
            Id::Transaction(n) => ObjectData::Transaction(state.transactions().get(*n)?),
            Id::File(n) => ObjectData::File(image.log().files().get(*n)?),
            Id::IgnoredFile(n) => ObjectData::IgnoredFile(image.log().ignored_files().get(*n)?),
            Id::SideFile(_) => ObjectData::Derived,
            Id::Problem(n) => ObjectData::Problem(
                state.defects().stored().get(*n)?,
                state.diagnosed_problems().get(*n),
            ),
            Id::Voter(id) if image.quorum().voters().is_none() => {
                let leader_change =
                    image.quorum().leader_history().last().map(|leader| leader.record);
                image
                    .quorum()
                    .voter_ids()
                    .contains(&NodeId(*id))
                    .then_some(ObjectData::StaticVoter(leader_change))?
            }
            id => find_data_in_image(image, id)?,
        };
        Some(Self::in_image(image, id, data))
    }

    /// Like [`Self::find`], but a static config that its node has not reported may be in `files`.
    pub(crate) fn find_with_files(
        state: &'a State,
        files: &'a [ServerProperties],
        id: Id,
    ) -> Option<Self> {
        let image = state.image();
        if let Id::StaticConfig(node, key) = &id
            && let Some(file) = files.iter().find(|file| file.node_id() == Some(*node))
            && file.get(key).is_some()
            && reported_setting(image, *node, key).is_none_or(|it| it.is_withheld())
        {
            return Some(Self::new(image.log(), id, ObjectData::ConfigFile(file)));
        }
        Self::find(state, id)
    }

    /// Whether it is a password that a broker lists without a value, whether it is set or not.
    pub(crate) fn is_withheld_config(&self, image: &Image) -> bool {
        let (Id::StaticConfig(node, key), ObjectData::Broker(_)) = (self.id(), self.data()) else {
            return false;
        };
        reported_setting(image, *node, key).is_some_and(|it| it.is_withheld())
    }
}

/// Looks up a cluster object's data in `image`.
pub(crate) fn find_data_in_image<'a>(image: &'a Image, id: &Id) -> Option<ObjectData<'a>> {
    let cluster = image.cluster();
    Some(match id {
        Id::Provenance => ObjectData::Provenance(image.provenance()),
        Id::Feature(name) if **name == *METADATA_VERSION => {
            let (level, record) = image.features().metadata_version().unzip();
            ObjectData::FeatureLevel(level, record)
        }
        Id::Feature(name) if **name == *KRAFT_VERSION => {
            let record = image.quorum().kraft_version().map(|(_, record)| record);
            ObjectData::FeatureLevel(image.kraft_version_level(), record)
        }
        Id::Feature(name) => ObjectData::FeatureLevel(
            Some(image.features().level(name)),
            image.features().record(name),
        ),
        Id::Broker(id) | Id::StaticConfig(id, _) => ObjectData::Broker(cluster.brokers().get(id)?),
        Id::Controller(id) => ObjectData::Controller(cluster.controllers().get(id)?),
        Id::Voter(id) => {
            let set = image.quorum().voters()?;
            // If an id appears twice, the last entry wins.
            ObjectData::Voter(set.voters.iter().rfind(|voter| voter.id.0 == *id)?, set.record)
        }
        Id::EpochLeader(epoch) => ObjectData::EpochLeader(image.quorum().leader_of(*epoch)?),
        Id::ZkMigration => {
            image.zk_migration().map(|(code, record)| ObjectData::ZkMigration(code, record))?
        }
        Id::Topic(id) => ObjectData::Topic(image.topics().by_id(*id)?),
        Id::Partition(id, number) => {
            let topic = image.topics().by_id(*id)?;
            ObjectData::Partition(Some(topic), topic.partition(*number)?)
        }
        Id::Config(resource, key) => {
            ObjectData::SingleRecord(*image.configs().get(resource)?.get(key)?)
        }
        Id::EffectiveConfig(..) | Id::ConfigDifference(_) | Id::User(_) => ObjectData::Derived,
        Id::Quota(entity, key) => {
            let quota = image.quotas().get(entity)?.get(key)?;
            ObjectData::Quota(quota.value, quota.record)
        }
        Id::ProducerIds => {
            let (next, record) = image.next_producer_id().unzip();
            // Kafka: ProducerIdsImage.EMPTY is -1, and a record can also contain -1.
            ObjectData::ProducerIds(next.filter(|next| *next != -1), record)
        }
        Id::Acl(id) => ObjectData::SingleRecord(*image.acls().get(id)?),
        Id::Scram(mechanism, user) => {
            ObjectData::SingleRecord(*image.scram().get(&(*mechanism, user.clone()))?)
        }
        Id::Token(id) => ObjectData::SingleRecord(*image.delegation_tokens().get(id)?),
        Id::Transaction(_)
        | Id::Replica(..)
        | Id::File(_)
        | Id::IgnoredFile(_)
        | Id::SideFile(_)
        | Id::Problem(_) => return None,
    })
}

/// The ids of all objects of a kind, in order.
pub fn ids(state: &State, kind: Kind) -> Vec<Id> {
    DerivedState::new(state).ids(kind)
}

impl DerivedState<'_> {
    /// Like [`Self::ids`], with unknown objects, the static configs in files, or features that are
    /// supported but not enabled.
    pub(crate) fn table_ids(&self, kind: Kind) -> Vec<Id> {
        let mut ids = self.ids(kind);
        if kind == Kind::StaticConfig && !self.server_properties().is_empty() {
            let in_files = self.broker_configs().keys_by_file();
            ids.extend(in_files.map(|(node, key)| Id::StaticConfig(node, key.into())));
            ids.sort();
            ids.dedup();
        }
        if let Some(unknowns) = self.state().image().unknowns() {
            ids.retain(|id| unknowns.object(id).is_none());
            ids.extend(unknowns.ids(kind));
            // Topics and ACLs are listed by name, and these have none.
            if kind.appears_in_diffs() && !matches!(kind, Kind::Topic | Kind::Acl) {
                ids.sort();
            }
            return ids;
        }

        // The record that enables a feature may be among those that are lost.
        if kind != Kind::Feature || self.state().image().is_incomplete() {
            return ids;
        }

        let nodes = [Kind::Broker, Kind::Controller].into_iter().flat_map(|kind| self.ids(kind));
        let mut disabled = BTreeSet::new();
        for node in nodes.filter_map(|id| self.object(id)) {
            for (name, _, max) in node.feature_ranges() {
                // The open ranges of a decommissioned controller say nothing about the cluster.
                if (1..i16::MAX).contains(&max)
                    && let Some(known) = features::feature(&name.to_str())
                {
                    disabled.insert(Id::Feature(known.name.into()));
                }
            }
        }
        disabled.retain(|id| !ids.contains(id));
        ids.extend(disabled);
        ids
    }

    /// Like [`ids`], with the configs of any `server.properties` files.
    pub(crate) fn ids(&self, kind: Kind) -> Vec<Id> {
        let state = self.state();
        let image = self.state().image();
        match kind {
            Kind::Transaction => (0..state.transactions().len()).map(Id::Transaction).collect(),
            Kind::Problem => (0..state.defects().stored().len()).map(Id::Problem).collect(),
            Kind::File => {
                let read = (0..image.log().files().len()).map(Id::File);
                let side = SideFile::ALL
                    .into_iter()
                    .filter(|file| file.fields(image.log().side_files()).is_some());
                let ignored = (0..image.log().ignored_files().len()).map(Id::IgnoredFile);
                read.chain(ignored).chain(side.map(Id::SideFile)).collect()
            }
            Kind::EffectiveConfig => {
                let configs = self.broker_configs();
                let ids = |id: i32| {
                    configs.keys(id).into_iter().map(move |key| Id::EffectiveConfig(id, key))
                };
                let of_controllers = configs.keys_of_controllers().into_iter();
                let of_controllers =
                    of_controllers.map(|(id, key)| Id::EffectiveConfig(id, key.into()));
                configs.broker_ids().flat_map(ids).chain(of_controllers).collect()
            }
            Kind::Replica => {
                let replicas = (0..).zip(self.replicas());
                replicas
                    .map(|(index, replica)| Id::Replica(index, replica.dir_name.clone()))
                    .collect()
            }
            Kind::User => self.users().keys().cloned().map(Id::User).collect(),
            // Their ids are random, so they are ordered by principal and resource.
            Kind::Acl => {
                let acls = sorted_by_key(self.authorizer().acls.iter(), |acl| &acl.binding);
                acls.into_iter().map(|acl| Id::Acl(acl.id)).collect()
            }
            Kind::ConfigDifference => {
                let keys = self.differing_broker_configs().iter();
                keys.map(|key| Id::ConfigDifference(key.key.clone())).collect()
            }
            // Snapshots do not name static voters, so these are left out of diffs.
            Kind::Voter if image.quorum().voters().is_none() => image
                .quorum()
                .voter_ids()
                .into_iter()
                .map(|id| Id::Voter(id.0))
                .sorted()
                .dedup()
                .collect(),
            _ => ids_in_image(image, kind),
        }
    }
}

/// Like `ids`, but only for kinds that appear in diffs.
pub(crate) fn ids_in_image(image: &Image, kind: Kind) -> Vec<Id> {
    let cluster = image.cluster();
    match kind {
        Kind::Provenance => vec![Id::Provenance],
        Kind::ProducerIds => vec![Id::ProducerIds],
        Kind::Feature => {
            let others = image
                .features()
                .non_metadata_features()
                .map(|(name, ..)| Id::Feature(name.clone()));
            [METADATA_VERSION, KRAFT_VERSION]
                .map(|name| Id::Feature(name.into()))
                .into_iter()
                .chain(others)
                .collect()
        }
        Kind::Broker => cluster.brokers().keys().copied().map(Id::Broker).collect(),
        Kind::Controller => cluster.controllers().keys().copied().map(Id::Controller).collect(),
        Kind::Voter => {
            let voters = image.quorum().voters().into_iter().flat_map(|set| &set.voters);
            voters.map(|voter| Id::Voter(voter.id.0)).sorted().dedup().collect()
        }
        Kind::EpochLeader => image
            .quorum()
            .leader_history()
            .iter()
            .map(|l| Id::EpochLeader(l.epoch))
            .sorted()
            .dedup()
            .collect(),
        Kind::ZkMigration => image.zk_migration().map(|_| Id::ZkMigration).into_iter().collect(),
        Kind::Topic => image.topics().sorted_by_name().map(|topic| Id::Topic(topic.id())).collect(),
        Kind::Partition => {
            let topics = image.topics().sorted_by_name();
            topics
                .flat_map(|topic| {
                    topic.partitions().iter().map(|p| Id::Partition(topic.id(), p.id()))
                })
                .collect()
        }
        Kind::Config => {
            let all = image.configs().iter();
            all.flat_map(|(resource, keys)| {
                keys.keys().map(|key| Id::Config(resource.clone(), key.clone()))
            })
            .collect()
        }
        Kind::StaticConfig => {
            cluster.brokers().keys().flat_map(|&id| static_config_ids(image, id)).collect()
        }
        Kind::Quota => {
            let all = image.quotas().iter();
            all.flat_map(|(entity, keys)| {
                keys.keys().map(|key| Id::Quota(entity.clone(), key.clone()))
            })
            .collect()
        }
        Kind::Acl => image.acls().keys().copied().map(Id::Acl).collect(),
        Kind::Scram => image
            .scram()
            .keys()
            .map(|(mechanism, user)| Id::Scram(*mechanism, user.clone()))
            .collect(),
        Kind::Token => image.delegation_tokens().keys().cloned().map(Id::Token).collect(),
        Kind::EffectiveConfig
        | Kind::ConfigDifference
        | Kind::User
        | Kind::Replica
        | Kind::Transaction
        | Kind::File
        | Kind::Problem => Vec::new(),
    }
}

/// The static configs that a broker reported, sorted by key.
pub(crate) fn static_config_ids(image: &Image, broker: i32) -> Vec<Id> {
    let configs = image
        .cluster()
        .brokers()
        .get(&broker)
        .and_then(|broker| image.records().static_configs(broker));
    configs
        .iter()
        .flat_map(|all| all.iter())
        .map(|(key, _)| Id::StaticConfig(broker, key.into()))
        .collect()
}

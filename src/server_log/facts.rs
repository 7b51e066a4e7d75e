//! Looks up the causes that are no problem by themselves, as they were at the time of a message.

use super::catalog::Fact;
use super::causes::{Checked, Missing};
use super::incidents::{Moment, When};
use super::witness::{LogWitness, Status, Witnessed};
use crate::base::ids::NodeId;
use crate::base::text::{HumanTime, counted, join_and, join_with_noun, to_sentence};
use crate::diagnosis::find_leaderless_nodes;
use crate::evidence::Cluster;
use crate::history::BrokerPhase;
use crate::image::{Broker, Image};
use crate::kafka::levels::{CONTROLLER_REGISTRATION, MetadataVersionText};
use crate::model::availability::ElectionLoss;
use crate::model::effective_configs::keys::Key;
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs};
use itertools::Itertools as _;
use std::collections::BTreeMap;

const TIMESTAMP_LIMITS: [Key<i64>; 3] = [
    Key::of_topic("message.timestamp.before.max.ms"),
    Key::of_topic("message.timestamp.after.max.ms"),
    Key::of_topic("message.timestamp.difference.max.ms"),
];

/// A shorter wait for a leader is normal, and a leader that is younger need not be known yet.
const MIN_WAIT_MS: i64 = 10_000;
/// Kafka: the default of delivery.timeout.ms, for which a producer repeats a batch.
const MAX_DELIVERY_MS: i64 = 120_000;

/// What holds, in a sentence, or `None` if it does not. The error says why that is unknown.
type Lookup<T = String> = Result<Option<T>, Checked>;

impl LogWitness<'_> {
    /// The first fact that holds among the possible causes of the message.
    pub(super) fn find_fact(&self) -> Option<Witnessed> {
        self.failure.message?.facts().find_map(|fact| self.look_up_fact(fact).ok()?)
    }

    pub(super) fn look_up_fact(&self, fact: Fact) -> Lookup<Witnessed> {
        let holds = |sentence: String| Witnessed::new(to_sentence(&sentence), Status::Holds);
        match fact {
            Fact::Set(key) => return Ok(self.look_up_setting(key, true)?.map(holds)),
            Fact::Unset(key) => return Ok(self.look_up_setting(key, false)?.map(holds)),
            Fact::QuorumStopped => return Ok(self.look_up_stop_of_quorum()?.map(holds)),
            Fact::FormerController => return Ok(self.look_up_former_controller()?.map(holds)),
            _ => {}
        }

        let cluster = self.require_metadata()?;
        let moment = match self.history.find_moment(self.failure) {
            When::Undated => None,
            When::At(moment) => Some(moment),
            When::Uncovered => return Err(Checked::Needs(Missing::Coverage)),
        };
        let Some(sentence) = self.look_up_at(fact, cluster, moment)? else { return Ok(None) };

        let mut found = holds(sentence);
        // It says nothing about the last state, so a more specific error still comes first.
        if let Some(moment) = moment {
            found.status = Status::Changed;
            found.assumed_zone = moment.assumed_zone;
        }
        Ok(Some(found))
    }

    /// Without a moment, the message is taken to be about the last state.
    fn look_up_at(&self, fact: Fact, cluster: &Cluster, moment: Option<Moment>) -> Lookup {
        let image = cluster.best_node().state().image();
        let brokers = || match moment {
            Some(moment) => self.history.brokers_at(moment),
            None => find_brokers(image),
        };
        let were = if moment.is_some() { "were" } else { "are" };
        match fact {
            Fact::TopicExists => self.look_up_topic(image, moment),
            Fact::ControllerId
            | Fact::BrokerId
            | Fact::Unregistered
            | Fact::UnknownId
            | Fact::BrokerUp => self.look_up_node(fact, cluster, moment, &brokers()),
            Fact::FewBrokers | Fact::FewBrokersForRemoteMetadata => {
                let wanted = match fact {
                    Fact::FewBrokers => self.failure.subjects.limit.ok_or(Checked::Undecidable)?,
                    _ => self.find_remote_metadata_factor()?,
                };
                let count = brokers().len() as u64;
                let has = if moment.is_some() { "had" } else { "has" };
                let brokers = counted(count, "broker", "brokers");
                let text = format!("the cluster {has} only {brokers} for {wanted} replicas");
                Ok((count < wanted.unsigned_abs()).then_some(text))
            }
            Fact::BrokersStarting => {
                let brokers = brokers();
                let is_starting = brokers.values().all(|phase| *phase == BrokerPhase::Starting);
                let text = format!("all registered brokers {were} still starting");
                Ok((is_starting && !brokers.is_empty()).then_some(text))
            }
            Fact::SessionExpired => {
                let moment = moment.ok_or(Checked::Needs(Missing::EntryTime))?;
                let id = self.failure.subjects.node.or(self.failure.logged_by);
                let id = id.ok_or(Checked::Undecidable)?;
                // The process may have been stopped before the session expired.
                let time = self.history.find_next_registration(id, moment);
                let time = HumanTime(time.ok_or(Checked::Undecidable)?);
                Ok(Some(format!(
                    "broker {id} registered at {time}, once its old session had ended"
                )))
            }
            Fact::UncleanLeader => self.look_up_unclean_leader(image, moment),
            Fact::TimestampLimit => self.look_up_timestamp_limit(cluster, moment),
            Fact::Leader => self.look_up_leader(moment),
            Fact::NoMajority if self.had_leader() => Ok(None),
            Fact::NoMajority => Err(Checked::Undecidable),
            _ if moment.is_some_and(|it| !self.history.is_at_end(it)) => {
                Err(Checked::Needs(Missing::StateAtTime))
            }
            _ => self.look_up_in_last_state(fact, cluster),
        }
    }

    fn look_up_in_last_state(&self, fact: Fact, cluster: &Cluster) -> Lookup {
        let image = cluster.best_node().state().image();
        match fact {
            Fact::Voter => {
                let id = self.failure.subjects.node.ok_or(Checked::Undecidable)?;
                if cluster.voters().ids.contains(&id) {
                    return Ok(Some(format!("controller {id} is a voter")));
                }
                // A controller that only observes may run too.
                Err(Checked::Undecidable)
            }
            Fact::Cordoned => {
                let brokers = image.cluster().brokers().values();
                let cordoned = brokers.filter(|it| has_only_cordoned_dirs(image, it));
                let ids = Vec::from_iter(cordoned.map(|it| it.id));
                let names = join_with_noun("broker", &ids);
                Ok((!ids.is_empty())
                    .then(|| format!("all log directories of {names} are cordoned")))
            }
            Fact::Reassigning => {
                let count = image.topics().partition_counts().reassigning as u64;
                let partitions = counted(count, "partition is", "partitions are");
                Ok((count > 0).then(|| format!("{partitions} being reassigned")))
            }
            Fact::NoControllerRegistration => {
                let (level, _) = image.features().metadata_version().ok_or(Checked::Undecidable)?;
                let text =
                    format!("the cluster has metadata.version {}", MetadataVersionText(level));
                Ok((level < CONTROLLER_REGISTRATION).then_some(text))
            }
            _ => Err(Checked::Undecidable),
        }
    }

    fn look_up_topic(&self, image: &Image, moment: Option<Moment>) -> Lookup {
        let name = self.failure.subjects.topic.as_ref().ok_or(Checked::Undecidable)?;
        match self.history.find_creation(name, moment) {
            Some(time) => Ok(Some(format!("topic {name} was created {time}"))),
            None if moment.is_none() && image.topics().by_name(name).is_some() => {
                Ok(Some(format!("topic {name} exists")))
            }
            // The message proves that it existed, in another cluster or at another time.
            None => Err(Checked::Undecidable),
        }
    }

    fn look_up_node(
        &self,
        fact: Fact,
        cluster: &Cluster,
        moment: Option<Moment>,
        brokers: &BTreeMap<i32, BrokerPhase>,
    ) -> Lookup {
        let id = self.failure.subjects.node.ok_or(Checked::Undecidable)?;
        let controllers = cluster.best_node().state().image().cluster().controllers();
        let is_controller = controllers.contains_key(&id.0) || cluster.voters().ids.contains(&id);
        let phase = brokers.get(&id.0);
        let removal = self.history.find_unregistration(id, moment);

        Ok(match (fact, phase, removal) {
            (Fact::ControllerId, None, None) if is_controller => {
                Some(format!("node {id} is a controller, and not a broker"))
            }
            (Fact::BrokerId, Some(_), None) if !is_controller => {
                Some(format!("node {id} is a broker, and not a controller"))
            }
            (Fact::Unregistered, _, Some(time)) => {
                Some(format!("node {id} was unregistered at {}", HumanTime(time)))
            }
            // An unregistration may be older than the records.
            (Fact::UnknownId, None, None) if !is_controller => {
                Some(format!("the metadata has no broker or controller with the ID {id}"))
            }
            (Fact::BrokerUp, Some(BrokerPhase::Up), _) => Some(format!("broker {id} was up")),
            _ => None,
        })
    }

    fn look_up_former_controller(&self) -> Lookup {
        let cluster = self.require_metadata()?;
        let only_node = self.nodes.iter().exactly_one().ok().and_then(|(_, node)| node.id());
        let id = self.failure.logged_by.or(only_node).ok_or(Checked::Undecidable)?;
        let controllers = cluster.best_node().state().image().cluster().controllers();
        if controllers.contains_key(&id.0) || cluster.voters().ids.contains(&id) {
            return Ok(Some(format!("node {id} has been a controller")));
        }
        // Old releases do not register controllers, and new ones can unregister them.
        Err(Checked::Undecidable)
    }

    fn look_up_unclean_leader(&self, image: &Image, moment: Option<Moment>) -> Lookup {
        let subjects = &self.failure.subjects;
        let named = subjects.topic.as_deref().zip(subjects.partition);
        let (topic, index) = named.ok_or(Checked::Undecidable)?;
        image.topics().by_name(topic).ok_or(Checked::Undecidable)?;
        let moment = moment.ok_or(Checked::Needs(Missing::EntryTime))?;

        match self.history.find_unclean_election((topic, index), moment) {
            None => Ok(None),
            Some((at, ElectionLoss::Possible))
                if moment.time.millis_since(at.time) <= MAX_DELIVERY_MS =>
            {
                Ok(Some(format!("partition {topic}-{index} had an unclean election {at}")))
            }
            // A producer that was idle notices the loss only with its next batch.
            Some(_) => Err(Checked::Undecidable),
        }
    }

    fn look_up_timestamp_limit(&self, cluster: &Cluster, moment: Option<Moment>) -> Lookup {
        let image = cluster.best_node().state().image();
        let topic = self.failure.subjects.topic.as_ref().ok_or(Checked::Undecidable)?;
        image.topics().by_name(topic).ok_or(Checked::Undecidable)?;
        let any_broker = image.cluster().brokers().keys().next().copied();
        let broker = self.failure.logged_by.map(|id| id.0).or(any_broker);
        let broker = broker.ok_or(Checked::Undecidable)?;

        let files = cluster.static_configs(&[]);
        let configs = EffectiveConfigs::from_files(image, &files);
        let mut limits = Vec::new();
        for key in TIMESTAMP_LIMITS {
            let settings = configs.topic_settings(topic, broker, key.name);
            if let Some(setting) = settings.into_iter().next()
                && setting.source != ConfigSource::Default
                && let Some(ms) = setting.value.and_then(|text| key.parse(&text))
                && ms < i64::MAX
            {
                let origin = setting.record.and_then(|record| image.log().origin(record));
                if origin.zip(moment).is_some_and(|(set, moment)| set.time > moment.time) {
                    return Err(Checked::Needs(Missing::StateAtTime));
                }
                limits.push(format!("{}={ms}", key.name));
            }
        }
        if !limits.is_empty() {
            return Ok(Some(format!("topic {topic} has {}", join_and(limits))));
        }

        // A limit may be static, or may have been removed since.
        self.require_own_configs()?;
        if moment.is_some_and(|it| !self.history.is_at_end(it)) {
            return Err(Checked::Needs(Missing::StateAtTime));
        }
        Ok(None)
    }

    fn find_remote_metadata_factor(&self) -> Result<i64, Checked> {
        const KEY: &str = "remote.log.metadata.topic.replication.factor";
        self.require_own_configs()?;
        let mut factors = Vec::new();
        for (file, _) in self.files.iter().filter(|(file, _)| file.may_be_of_broker()) {
            let prefix = file.get("remote.log.metadata.manager.impl.prefix");
            factors.push(match file.get(&format!("{}{KEY}", prefix.unwrap_or("rlmm.config."))) {
                Some(value) => Key::of_node(KEY).parse(value),
                None => file.is_complete().then_some(3),
            });
        }
        factors.into_iter().all_equal_value().ok().flatten().ok_or(Checked::Undecidable)
    }

    fn look_up_setting(&self, key: &str, is_wanted: bool) -> Lookup {
        self.require_own_configs()?;
        self.require_configs_of_absent_nodes()?;
        let files = self.files.iter().map(|(file, _)| file);
        let count = files.clone().filter(|file| file.get(key).is_some()).count();

        // An excerpt may leave it out, and of several files any may be that of the node.
        let is_set = count == self.files.len();
        if !is_set && (count > 0 || !files.clone().all(|file| file.is_complete())) {
            return Err(Checked::Undecidable);
        }
        let has = if is_set { "has" } else { "lacks" };
        Ok((is_set == is_wanted).then(|| format!("the server.properties {has} {key}")))
    }

    /// Whether the quorum had a leader when the message was last logged, and for a while before.
    pub(super) fn had_leader(&self) -> bool {
        let When::At(moment) = self.history.find_moment(self.failure) else { return false };
        self.reliable_cluster().is_some() && self.find_leader(moment).is_some()
    }

    /// Its ID may be unknown.
    fn find_leader(&self, moment: Moment) -> Option<Option<NodeId>> {
        // A leader that has lost its followers goes on writing for a few seconds.
        if self.history.find_end_at_onset(self.failure).is_some() {
            return None;
        }
        self.history.leader_at(moment, MIN_WAIT_MS)
    }

    fn look_up_leader(&self, moment: Option<Moment>) -> Lookup {
        let moment = moment.ok_or(Checked::Needs(Missing::EntryTime))?;
        let leader = self.find_leader(moment).ok_or(Checked::Undecidable)?;

        // Any node waits a little while it starts, and a running one after each election.
        let failure = self.failure;
        let times = failure.first_time.zip(failure.last_time);
        let has_waited = times.is_some_and(|(first, last)| {
            last.wall.millis_since(first.wall) >= MIN_WAIT_MS && failure.is_of_startup
        });
        if !failure.has_ended_run && !has_waited {
            return Err(Checked::Undecidable);
        }

        let name = |id: Option<NodeId>, noun: &str, unnamed: &str| {
            id.map_or(unnamed.to_owned(), |id| format!("{noun} {id}"))
        };
        Ok(Some(format!(
            "{} was leading the quorum at that time, but {} did not reach it",
            name(leader, "controller", "a controller"),
            name(failure.logged_by, "node", "the node")
        )))
    }

    fn look_up_stop_of_quorum(&self) -> Lookup {
        let cluster = self.require_metadata()?;
        let Some(end) = self.history.find_end_at_onset(self.failure) else {
            return match self.history.find_moment(self.failure) {
                When::Undated => Err(Checked::Needs(Missing::EntryTime)),
                When::Uncovered => Err(Checked::Needs(Missing::Coverage)),
                // The records go on after it.
                When::At(moment) if !self.history.is_at_end(moment) => Ok(None),
                When::At(_) => Err(Checked::Undecidable),
            };
        };
        // The other voters may have gone on without these.
        self.require_voters()?;

        // A voter's quorum-state shows that it was copied after it had lost its leader.
        let is_proven = !find_leaderless_nodes(cluster).is_empty();
        let link = if is_proven { ", so" } else { ". If you copied it after that," };
        Ok(Some(format!(
            "the metadata of every voter ends at {}, when these errors began{link} the quorum has \
             had no working leader since",
            HumanTime(end)
        )))
    }
}

/// With any other directory, a broker still takes new replicas.
fn has_only_cordoned_dirs(image: &Image, broker: &Broker) -> bool {
    let Some(view) = image.broker_view(broker) else { return false };
    let Some(cordoned) = view.cordoned_dirs else { return false };
    image.has_cordoned_dirs(broker)
        && view.log_dirs.iter().all(|dir| cordoned.iter().any(|it| it == dir))
}

fn find_brokers(image: &Image) -> BTreeMap<i32, BrokerPhase> {
    let brokers = image.cluster().brokers().values();
    brokers.filter_map(|it| Some((it.id, BrokerPhase::if_known(it, image)?))).collect()
}

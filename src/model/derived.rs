//! Values derived from a whole state, computed once on first use.

use super::{Id, Kind, LifetimeFocus, Lifetimes, Object, ObjectData, Replica};
use crate::base::lazy::get_or_init_parallel;
use crate::base::sort::sorted_by_key;
use crate::base::text::humanize_config_value;
use crate::image::{ConfigResource, FieldSet, NoObserver, Observer, PausedPass, State};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self as kafka_configs, Scope};
use crate::log::{Log, ServerProperties};
use crate::model::access::{AccessHistory, Authorizer, User, find_users};
use crate::model::availability::MinIsrResolver;
use crate::model::effective_configs::{
    BrokerConfigs, ConfigAgreement, ConfigSource, EffectiveConfigs, InheritedValues, KeyComparison,
    NO_NODE, TopicColumn, setting_name,
};
use crate::model::nodes::{ControllerLifecycle, NodeHistory};
use itertools::Itertools as _;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::{Arc, OnceLock};

/// A state, with caches for its derived fields.
#[derive(Debug)]
pub struct DerivedState<'a> {
    state: &'a State,
    min_isr: OnceLock<MinIsrResolver<'a>>,
    unfenced_brokers: OnceLock<HashSet<i32, foldhash::fast::RandomState>>,
    broker_load: OnceLock<foldhash::HashMap<i32, BrokerLoad>>,
    unknown_in_any_partition: OnceLock<FieldSet>,
    server_properties: &'a [ServerProperties],
    replicas: &'a [Replica],
    reveals_secrets: bool,
    broker_configs: OnceLock<BrokerConfigs<'a>>,
    node_history: OnceLock<NodeHistory>,
    /// Sorted by ID.
    controller_lifecycles: OnceLock<Vec<ControllerLifecycle>>,
    /// The same state, replayed from the oldest files. `None` if that is not wanted or would add
    /// nothing.
    fully_replayed_state: Option<Arc<OnceLock<State>>>,
    /// `None` if the log is not to be read again.
    lifetimes: Option<Arc<OnceLock<Lifetimes>>>,
    focused_lifetimes: OnceLock<Lifetimes>,
    authorizer: Arc<OnceLock<Authorizer>>,
    access_history: OnceLock<AccessHistory>,
    differing_broker_configs: OnceLock<Vec<KeyComparison>>,
    /// For each topic config, what applies to a topic that does not set it.
    topic_fallbacks: OnceLock<HashMap<&'static str, OnceLock<String>>>,
    topic_columns: OnceLock<foldhash::HashMap<&'static str, OnceLock<TopicColumn>>>,
    /// Of the registered brokers.
    racks: OnceLock<foldhash::HashMap<i32, Option<String>>>,
    users: OnceLock<BTreeMap<Arc<str>, User>>,
    /// By broker ID. It takes a diagnosis of all nodes' files, so it is supplied from outside.
    stop_verdicts: OnceLock<BTreeMap<i32, bool>>,
}

/// A broker's leader and replica counts.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BrokerLoad {
    pub(crate) leader_count: u64,
    pub(crate) replica_count: u64,
}

impl<'a> DerivedState<'a> {
    /// Computes nothing yet.
    pub fn new(state: &'a State) -> Self {
        Self::with_server_properties(state, &[])
    }

    /// `server_properties` supply the static configs that brokers did not report.
    pub(crate) fn with_server_properties(
        state: &'a State,
        server_properties: &'a [ServerProperties],
    ) -> Self {
        Self {
            state,
            min_isr: OnceLock::new(),
            unfenced_brokers: OnceLock::new(),
            broker_load: OnceLock::new(),
            unknown_in_any_partition: OnceLock::new(),
            server_properties,
            replicas: &[],
            reveals_secrets: false,
            broker_configs: OnceLock::new(),
            node_history: OnceLock::new(),
            controller_lifecycles: OnceLock::new(),
            fully_replayed_state: None,
            lifetimes: None,
            focused_lifetimes: OnceLock::new(),
            authorizer: Arc::default(),
            access_history: OnceLock::new(),
            differing_broker_configs: OnceLock::new(),
            topic_fallbacks: OnceLock::new(),
            topic_columns: OnceLock::new(),
            racks: OnceLock::new(),
            users: OnceLock::new(),
            stop_verdicts: OnceLock::new(),
        }
    }

    /// Supplies what is on the brokers' disks.
    #[must_use]
    pub(crate) fn with_replicas(self, replicas: &'a [Replica]) -> Self {
        Self { replicas, ..self }
    }

    pub(super) fn replicas(&self) -> &'a [Replica] {
        self.replicas
    }

    /// Supplies whether each broker can be shut down. For those that are left out, it is unknown.
    pub(crate) fn set_stop_verdicts(&self, verdicts: BTreeMap<i32, bool>) {
        self.stop_verdicts.get_or_init(|| verdicts);
    }

    /// `None` until they have been supplied.
    pub(crate) fn stop_verdicts(&self) -> Option<&BTreeMap<i32, bool>> {
        self.stop_verdicts.get()
    }

    /// Decides whether comparisons of broker configs show secrets. Their values are parts of a
    /// longer text, so a writer cannot mask them later.
    #[must_use]
    pub(crate) fn revealing_secrets(self, reveals_secrets: bool) -> Self {
        Self {
            reveals_secrets,
            broker_configs: OnceLock::new(),
            differing_broker_configs: OnceLock::new(),
            ..self
        }
    }

    /// Finds exact times for objects that the snapshot set. This costs one more read of the log
    /// when first needed.
    #[must_use]
    pub(crate) fn with_full_replay(self) -> Self {
        Self {
            fully_replayed_state: self
                .state
                .image()
                .log()
                .may_have_unread_history()
                .then(Arc::default),
            lifetimes: Some(Arc::default()),
            ..self
        }
    }

    /// Like [`Self::with_full_replay`], but shares the replays of `other` if that has the same log.
    #[must_use]
    pub(crate) fn with_replays_of(self, other: &DerivedState<'_>) -> Self {
        if !Arc::ptr_eq(self.state.image().log(), other.state.image().log()) {
            return self.with_full_replay();
        }
        let fully_replayed_state = other.fully_replayed_state.clone();
        Self { fully_replayed_state, lifetimes: other.lifetimes.clone(), ..self }
    }

    /// Whether two objects in one snapshot can have different times.
    pub(crate) fn is_full_replay_enabled(&self) -> bool {
        self.fully_replayed_state.is_some()
    }

    /// The same state, replayed from the oldest files. The first call reads the log again.
    pub(super) fn fully_replayed_state(&self) -> Option<&State> {
        let state = self.fully_replayed_state.as_ref()?;
        Some(get_or_init_parallel(state, || State::read(self.state.image().longest_log())))
    }

    /// Supplies that state from a replay that was needed anyway.
    pub(crate) fn cache_fully_replayed_state(&self, state: State) {
        if let Some(cell) = &self.fully_replayed_state {
            cell.get_or_init(|| state);
        }
    }

    /// The first call reads the log again, without its partitions.
    pub(super) fn lifetimes(&self) -> Option<&Lifetimes> {
        let lifetimes = self.lifetimes.as_ref()?;
        if let Some(all) = self.focused_lifetimes.get().filter(|it| it.focus.has_everything()) {
            return Some(all);
        }
        Some(get_or_init_parallel(lifetimes, || Lifetimes::read(self.state.image())))
    }

    /// Lifetimes that are sure to have that of an object, and perhaps no others.
    pub(super) fn lifetimes_with(&self, id: &Id) -> Option<&Lifetimes> {
        let focused = self.focused_lifetimes.get().filter(|it| it.focus.has(id));
        focused.or_else(|| self.lifetimes())
    }

    /// Does the replays that the fields of a kind would otherwise do when they first need them.
    pub(crate) fn read_history_of(&self, kind: Kind) {
        if kind != Kind::Partition {
            self.lifetimes();
        }
        // A topic changes when it gets a partition.
        if matches!(kind, Kind::Topic | Kind::Partition) {
            self.fully_replayed_state();
        }
    }

    /// Shares the ACLs of `other`, if that has the same log. It must have the same moment and files.
    #[must_use]
    pub(crate) fn with_authorizer_of(self, other: &DerivedState<'_>) -> Self {
        if !Arc::ptr_eq(self.state.image().log(), other.state.image().log()) {
            return self;
        }
        Self { authorizer: Arc::clone(&other.authorizer), ..self }
    }

    pub(crate) fn authorizer(&self) -> &Authorizer {
        self.authorizer.get_or_init(|| Authorizer::from_configs(self.effective_configs()))
    }

    /// Whether it was made [`Self::with_full_replay`].
    pub(crate) fn reads_log_again(&self) -> bool {
        self.lifetimes.is_some()
    }

    pub(crate) fn server_properties(&self) -> &'a [ServerProperties] {
        self.server_properties
    }

    /// It has the rights that have ended only [`Self::with_full_replay`].
    pub(crate) fn access_history(&self) -> &AccessHistory {
        let image = self.state.image();
        get_or_init_parallel(&self.access_history, || {
            if self.reads_log_again() {
                self.replay_access(&image.longest_log(), &mut NoObserver).0
            } else {
                AccessHistory::of_state(image, self.authorizer().clone())
            }
        })
    }

    fn replay_access(
        &self,
        log: &Arc<Log>,
        other: &mut dyn Observer,
    ) -> (AccessHistory, PausedPass) {
        let acls = self.authorizer().acls.clone();
        AccessHistory::replay_with(log, self.state.image(), self.server_properties, acls, other)
    }

    /// Reads the access history, and the lifetimes of a few objects, in one replay.
    pub(crate) fn read_access_and_lifetimes(&self, focus: LifetimeFocus) {
        self.focused_lifetimes.get_or_init(|| {
            Lifetimes::read_during(self.state.image(), focus, |log, recorder| {
                let (history, pass) = self.replay_access(log, recorder);
                self.access_history.get_or_init(|| history);
                pass
            })
        });
    }

    /// The keys in which nodes differ, may differ, or would without an override, in that order.
    pub(crate) fn differing_broker_configs(&self) -> &[KeyComparison] {
        self.differing_broker_configs.get_or_init(|| {
            let mut keys = self.broker_configs().compare_all();
            keys.retain(|key| key.agreement <= ConfigAgreement::DiffersOverridden);
            keys
        })
    }

    /// What would apply if a dynamic config were deleted, and where that comes from:
    /// `2 (cluster default)`. Empty if that is unknown.
    pub(crate) fn describe_without_override(&self, resource: &ConfigResource, key: &str) -> String {
        let configs = self.broker_configs();
        let all_brokers = || configs.broker_ids().pad_using(1, |_| NO_NODE);
        let describe = |values: InheritedValues| {
            let sources = values.describe_sources();
            let is_unanimous = values.only_value().is_some();
            let text = values.describe_values(|value| {
                match humanize_config_value(setting_name(key), value) {
                    Some(amount) if is_unanimous => format!("{value} ({amount}, {sources})"),
                    Some(amount) => format!("{value} ({amount})"),
                    None if is_unanimous => format!("{value} ({sources})"),
                    None => value.to_owned(),
                }
            });
            text + values.describe_bug() + &values.describe_unknown()
        };

        match (ConfigResourceType(resource.kind), resource.name.parse::<i32>()) {
            (ConfigResourceType::TOPIC, _) => {
                // There can be many topics and many brokers, so each key is resolved only once.
                let fallbacks = self.topic_fallbacks.get_or_init(|| {
                    let keys = kafka_configs::all().iter().filter(|it| it.scope == Scope::Topic);
                    keys.map(|key| (key.name, OnceLock::new())).collect()
                });
                let Some(fallback) = fallbacks.get(key) else { return String::new() };
                fallback
                    .get_or_init(|| describe(configs.inherited_by_topics(key, all_brokers())))
                    .clone()
            }
            (ConfigResourceType::BROKER, Ok(id)) => {
                describe(configs.values_without(ConfigSource::Broker, key, [id]))
            }
            (ConfigResourceType::BROKER, Err(_)) if resource.name.is_empty() => {
                describe(configs.values_without(ConfigSource::ClusterDefault, key, all_brokers()))
            }
            _ => String::new(),
        }
    }

    /// The principals that the state names.
    pub(crate) fn users(&self) -> &BTreeMap<Arc<str>, User> {
        self.users.get_or_init(|| find_users(self.state.image(), self.authorizer()))
    }

    pub(crate) fn state(&self) -> &'a State {
        self.state
    }

    /// Looks up an object. For an effective config, also finds the record that sets it.
    pub(crate) fn object(&self, id: Id) -> Option<Object<'a>> {
        if let Id::Replica(index, _) = id {
            let data = ObjectData::Replica(self.replicas.get(index as usize)?);
            return Some(Object::new(self.state.image().log(), id, data));
        }
        if let Id::EffectiveConfig(broker, key) = &id
            && let Some(record) = self
                .broker_configs()
                .effective_setting(*broker, key)
                .and_then(|setting| setting.record)
        {
            return Some(Object::new(
                self.state.image().log(),
                id,
                ObjectData::SingleRecord(record),
            ));
        }
        Object::find_with_files(self.state, self.server_properties, id)
    }

    /// With the values of `--assume`, like every config of this type. No guard may rest on them.
    pub(crate) fn effective_configs(&self) -> EffectiveConfigs<'a> {
        EffectiveConfigs::from_files(self.state.image(), self.server_properties).with_assumptions()
    }

    /// `None` if the key is not that of a topic config.
    pub(crate) fn topic_column(&self, key: &str) -> Option<&TopicColumn> {
        let all = self.topic_columns.get_or_init(|| {
            let keys = kafka_configs::all().iter().filter(|it| it.scope == Scope::Topic);
            keys.map(|key| (key.name, OnceLock::new())).collect()
        });
        let cell = all.get(key)?;
        if let Some(inherited) = cell.get() {
            return Some(inherited);
        }
        let config = kafka_configs::exact_definition(Scope::Topic, key)?;
        Some(cell.get_or_init(|| TopicColumn::new(config, self.broker_configs())))
    }

    /// `None` if the broker is not registered, and `Some(None)` if it has no rack.
    pub(crate) fn rack(&self, broker: i32) -> Option<Option<&str>> {
        let racks = self.racks.get_or_init(|| {
            let image = self.state.image();
            let racks = image.cluster().brokers().values().map(|broker| {
                let rack = image.broker_view(broker).and_then(|view| view.registration.rack);
                (broker.id, rack.map(|rack| rack.to_str().into_owned()))
            });
            racks.collect()
        });
        Some(racks.get(&broker)?.as_deref())
    }

    pub(crate) fn min_isr(&self) -> &MinIsrResolver<'a> {
        self.min_isr.get_or_init(|| MinIsrResolver::from_configs(self.effective_configs()))
    }

    /// Whether a broker is registered and not fenced.
    pub(crate) fn is_broker_unfenced(&self, broker: i32) -> bool {
        let live = self.unfenced_brokers.get_or_init(|| {
            let brokers = self.state.image().cluster().brokers().values();
            brokers.filter(|b| !b.fenced).map(|b| b.id).collect()
        });
        live.contains(&broker)
    }

    /// Whether any of these fields is unknown in any partition.
    pub(crate) fn lacks_in_partitions(&self, fields: FieldSet) -> bool {
        let Some(unknowns) = self.state.image().unknowns() else { return false };
        let union = || unknowns.of_each_partition().fold(FieldSet::NONE, |all, one| all | one);
        unknowns.has_nameless_topic()
            || self.unknown_in_any_partition.get_or_init(union).has_any(fields)
    }

    /// A broker's known load. The first call computes all loads in one pass over the partitions.
    pub(crate) fn broker_load(&self, broker: i32) -> BrokerLoad {
        let all = self.broker_load.get_or_init(|| {
            let image = self.state.image();
            let mut all = foldhash::HashMap::<i32, BrokerLoad>::default();
            for topic in image.topics().iter() {
                for partition in topic.partitions() {
                    let partition = image.known_of_partition(topic.id(), partition);
                    if let Some(known) = partition.get(FieldSet::LEADER) {
                        all.entry(known.leader().0).or_default().leader_count += 1;
                    }
                    if let Some(known) = partition.get(FieldSet::REPLICAS) {
                        for replica in image.partition_view(known).replicas.iter() {
                            all.entry(replica).or_default().replica_count += 1;
                        }
                    }
                }
            }
            all
        });
        all.get(&broker).copied().unwrap_or_default()
    }

    pub(crate) fn broker_configs(&self) -> &BrokerConfigs<'a> {
        self.broker_configs.get_or_init(|| {
            let mut configs = BrokerConfigs::new(self.state.image(), self.server_properties)
                .doubting_corrected_files();
            configs.reveals_secrets = self.reveals_secrets;
            configs.with_assumptions()
        })
    }

    /// The first call reads the log again.
    pub(crate) fn node_history(&self) -> &NodeHistory {
        get_or_init_parallel(&self.node_history, || NodeHistory::read(self.state.image()))
    }

    pub(crate) fn controller_lifecycle(&self, id: i32) -> Option<&ControllerLifecycle> {
        let all = || {
            ControllerLifecycle::all(
                self.state.image(),
                self.node_history(),
                self.server_properties,
            )
        };
        let sorted = self.controller_lifecycles.get_or_init(|| sorted_by_key(all(), |it| it.id));
        let index = sorted.binary_search_by_key(&id, |it| it.id).ok()?;
        sorted.get(index)
    }
}

/// The state in which to list a kind, if that is not `state`. No snapshot has the elections, so
/// those that have left the newest of several copies are only in the older ones.
pub(crate) fn state_with_elections(state: &State, kind: Kind) -> Option<State> {
    let needs_elections = matches!(kind, Kind::EpochLeader | Kind::Voter | Kind::Controller);
    if !needs_elections || !state.image().log().is_in_series() {
        return None;
    }
    Some(State::read(state.image().longest_log()))
}

//! The input of the rules: the state, effective configs, replica placement, and what the operator
//! has supplied.

use super::broker_index::BrokerIndex;
use super::decommissions::{DecommissionHistory, DecommissionPeriod};
use super::placement::BrokerPartitionCounts;
use super::rack_index::RackIndex;
use crate::base::broker_map::BrokerMap;
use crate::base::ids::{Epoch, NodeId, Timestamp, Uuid};
use crate::base::problem::Command;
use crate::base::text::HumanTime;
use crate::diagnosis::rule_runner::operations::{Operations, Presence};
use crate::diagnosis::rules::partitions::unclean_election::Election;
use crate::diagnosis::voter_changes::VoterChanges;
use crate::evidence::{NodeProfile, ReplicaContents};
use crate::history::log_activity::LogActivity;
use crate::history::shutdown::has_broker_files;
use crate::image::{Broker, Image, Partition, State, Topic};
use crate::kafka::admin_commands::AdminCommand;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::features::ELR_VERSION;
use crate::kafka::releases::Release;
use crate::kafka::secrets::{REDACTED, is_secret_config};
use crate::log::{Log, QuorumState, ServerProperties};
use crate::model::Id;
use crate::model::access::AclSet;
use crate::model::availability::{
    MinIsrResolver, PendingTruncation, ReplacedReplica, ReplicaKey, UncleanElectionPolicy,
};
use crate::model::effective_configs::{BrokerConfigs, EffectiveConfigs, NextRestart, Setting};
use crate::model::nodes::{BrokerPhase, EventTime, admin_endpoints};
use crate::predict::upgrade::{ClusterFeatures, ClusterOverrides};
use crate::source::RecordRef;
use std::collections::{BTreeMap, HashMap};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

const RECENT_MS: i64 = 120_000;

/// A state, plus derived data that the rules share.
#[derive(Debug)]
pub struct Context<'a> {
    /// After a shutdown of the cluster, brokers and partitions are as they were before it.
    pub state: &'a State,
    /// Whether that is the case, so that counts of partitions belong in the past tense.
    pub is_before_shutdown: bool,
    /// The release and the static voters, if the operator gave them.
    pub overrides: &'a ClusterOverrides,
    /// The node's `server.properties`, if it was found or given.
    pub server_properties: Option<&'a ServerProperties>,
    /// Whether the log is from the node that `server_properties` is for.
    pub(crate) has_log_of_node: bool,
    /// The log of the node whose own files are judged. The state may be from a newer copy.
    node_log: &'a Log,
    /// The `server.properties` of all nodes, as far as they were found or given.
    pub node_configs: &'a [ServerProperties],
    /// The same with what the nodes have described. Never base the guard of a step on these.
    pub(crate) static_configs: &'a [ServerProperties],
    /// The `quorum-state` with the highest epoch among all nodes, if they were compared.
    pub newest_quorum_state: Option<&'a QuorumState>,
    /// The nodes whose `quorum-state` has no leader, each with its epoch.
    pub leaderless_nodes: &'a [(NodeId, Epoch)],
    /// The other nodes whose own files show that they were shut down.
    pub stopped_nodes: &'a [NodeId],
    /// The nodes whose process has run on since their broker was shut down.
    pub nodes_without_broker: &'a [NodeId],
    /// The nodes of this cluster whose own directories were passed.
    pub(crate) given_nodes: &'a [NodeId],
    /// The nodes that are listed as voters and have the log of another cluster, each with its path.
    pub(crate) foreign_voters: Option<&'a BTreeMap<NodeId, PathBuf>>,
    /// The new static voters, if all nodes list them and no `quorum-state` has the old ones.
    pub(crate) complete_voter_list: &'a [NodeId],
    /// The state that each node would start with, and its ID. `state` stands for its own node
    /// unless that is listed too.
    pub node_states: &'a [(Option<NodeId>, Arc<State>)],
    /// The SCRAM credentials that the other nodes were formatted with: node, mechanism and user.
    pub formatted_credentials: &'a [(NodeId, i8, Arc<str>)],
    /// The time that was given, or else when the last record was appended or the last broker
    /// stopped.
    pub now: Timestamp,
    /// The values in force.
    pub configs: EffectiveConfigs<'a>,
    /// The min.insync.replicas in force.
    pub min_isr: MinIsrResolver<'a>,
    /// What the replicated partitions of each leader get in place of a value that was not seen.
    pub(crate) candidate_min_isrs: Option<&'a BTreeMap<i32, i32>>,
    /// Which topics allow unclean leader election.
    pub unclean_elections: UncleanElectionPolicy<'a>,
    /// The node id and directory id from meta.properties.
    pub node_and_directory_id: Option<(NodeId, Option<Uuid>)>,
    /// The status of brokers and their log directories.
    pub brokers: BrokerIndex,
    /// The racks of the brokers.
    pub racks: RackIndex,
    /// Whether eligible leader replicas are enabled.
    pub elr_enabled: bool,
    /// Counts for every broker that a partition references, registered or not. Empty during the
    /// partition pass.
    pub partition_counts_by_broker: BTreeMap<i32, BrokerPartitionCounts<'a>>,
    /// The partitions that are offline or under-replicated. Empty during the partition pass.
    pub degraded_partitions: Vec<(&'a Arc<Topic>, &'a Partition)>,
    /// Whether the partitions behind each count are listed too.
    pub lists_counted_partitions: bool,
    /// Offline partitions that are not simply waiting for a broker to start. Empty during the
    /// partition pass.
    pub unexplained_offline: Vec<(&'a Arc<Topic>, &'a Partition)>,
    /// Current and past decommissions of controllers. Empty during the partition pass.
    pub decommissions: DecommissionHistory,
    /// The unclean elections of partly known partitions. Empty during the partition pass.
    pub(crate) early_elections: Vec<Election>,
    /// The replicas whose right to lead is older than their log directory. Empty during the
    /// partition pass.
    pub(crate) replaced_replicas: BTreeMap<ReplicaKey, (ReplacedReplica, ReplicaContents)>,
    /// The replicas of stopped brokers that may have messages which their leader lacks. Empty
    /// during the partition pass.
    pub(crate) pending_truncations: BTreeMap<ReplicaKey, PendingTruncation>,
    /// Each broker's static configs, from its registration or its file, beside its dynamic ones.
    pub(crate) broker_configs: BrokerConfigs<'a>,
    /// The changes that have begun and not ended. Empty during the partition pass.
    pub operations: Operations,
    pub(crate) node_presence: Option<&'a BTreeMap<NodeId, Presence>>,
    nodes: BrokerMap<NodeProfile>,
    all_acls: OnceLock<AclSet>,
    unusual_acls: OnceLock<AclSet>,
    features: OnceLock<ClusterFeatures>,
    next_restart: OnceLock<Option<NextRestart>>,
    activity: OnceLock<LogActivity>,
    recently_unfenced: OnceLock<HashMap<i32, RecordRef>>,
}

impl<'a> Context<'a> {
    pub(crate) fn new(
        state: &'a State,
        overrides: &'a ClusterOverrides,
        server_properties: Option<&'a ServerProperties>,
        node_configs: &'a [ServerProperties],
        unproven_configs: Option<&'a [ServerProperties]>,
        uses_assumptions: bool,
        now: Timestamp,
    ) -> Self {
        // The files of all nodes include that of this one.
        let mut all_files = node_configs;
        if let Some(file) = server_properties
            && node_configs.is_empty()
        {
            all_files = std::slice::from_ref(file);
        }
        let sources = unproven_configs.unwrap_or(all_files);
        let mut configs = EffectiveConfigs::from_files(state.image(), sources);
        if uses_assumptions {
            configs = configs.with_assumptions();
        }
        let static_configs = unproven_configs.unwrap_or(node_configs);

        // Today's files do not show what a broker ran with at an earlier time.
        let current_files = if overrides.is_past_state { &[] } else { static_configs };

        Self {
            state,
            is_before_shutdown: false,
            overrides,
            server_properties,
            has_log_of_node: true,
            node_log: state.image().log(),
            node_configs,
            static_configs,
            newest_quorum_state: None,
            leaderless_nodes: &[],
            stopped_nodes: &[],
            nodes_without_broker: &[],
            given_nodes: &[],
            foreign_voters: None,
            complete_voter_list: &[],
            node_states: &[],
            formatted_credentials: &[],
            now,
            configs,
            min_isr: MinIsrResolver::from_configs(configs),
            candidate_min_isrs: None,
            unclean_elections: UncleanElectionPolicy::from_files(state.image(), all_files),
            node_and_directory_id: find_identity(state.image().log()),
            brokers: BrokerIndex::from_image(state.image()),
            racks: RackIndex::from_image(state.image()),
            elr_enabled: state.image().features().level(ELR_VERSION) > 0,
            partition_counts_by_broker: BTreeMap::new(),
            degraded_partitions: Vec::new(),
            lists_counted_partitions: false,
            unexplained_offline: Vec::new(),
            decommissions: DecommissionHistory::default(),
            early_elections: Vec::new(),
            replaced_replicas: BTreeMap::new(),
            pending_truncations: BTreeMap::new(),
            broker_configs: BrokerConfigs::new(state.image(), current_files)
                .assuming_release(overrides.active_controller_release),
            operations: Operations::default(),
            node_presence: None,
            nodes: find_profiles(state.image(), server_properties.into_iter().chain(node_configs)),
            all_acls: OnceLock::new(),
            unusual_acls: OnceLock::new(),
            features: OnceLock::new(),
            next_restart: OnceLock::new(),
            activity: OnceLock::new(),
            recently_unfenced: OnceLock::new(),
        }
    }

    /// Takes each node's release from a later state, since that is what it would start with.
    pub(crate) fn use_releases_of(&mut self, latest: &Image) {
        let cluster = latest.cluster();
        for &id in cluster.brokers().keys().chain(cluster.controllers().keys()) {
            self.nodes.entry(id).release = NodeProfile::from_metadata(latest, NodeId(id)).release;
        }
    }

    /// Judges the files of the node with this log, in place of those that the state was read from.
    pub(crate) fn for_node(self, node_log: &'a Log) -> Self {
        Self { node_log, node_and_directory_id: find_identity(node_log), ..self }
    }

    pub(crate) fn image(&self) -> &'a Image {
        self.state.image()
    }

    pub(crate) fn log(&self) -> &'a Log {
        self.image().log()
    }

    /// Prefer [`Self::unusual_acls`] in a rule that always runs.
    pub(crate) fn all_acls(&self) -> &AclSet {
        self.all_acls.get_or_init(|| AclSet::from_image(self.image()))
    }

    /// See [`AclSet::unusual_in`]. They decide all that is allowed to everyone.
    pub(crate) fn unusual_acls(&self) -> &AclSet {
        self.unusual_acls.get_or_init(|| AclSet::unusual_in(self.image()))
    }

    /// The roles and the release of a node.
    #[inline]
    pub(crate) fn node(&self, id: i32) -> NodeProfile {
        self.nodes.get(id).copied().unwrap_or_default()
    }

    /// Formats a record's time as `since 2026-01-01 00:00:00 UTC`, or with `since at least` if it
    /// is in a snapshot or a gap.
    pub(crate) fn format_since(&self, record: RecordRef) -> String {
        match self.log().origin(record) {
            Some(origin) if !origin.is_logged() || origin.may_be_repeat => {
                format!("since at least {}", HumanTime(origin.time))
            }
            Some(origin) => format!("since {}", HumanTime(origin.time)),
            None => "at an unknown time".to_owned(),
        }
    }

    /// Formats a record's time as `at 2026-01-01 00:00:00 UTC`.
    pub(crate) fn format_at(&self, record: RecordRef) -> String {
        let time = self.log().origin(record).as_ref().map(EventTime::from);
        time.map_or_else(|| "at an unknown time".to_owned(), |time| time.to_string())
    }

    /// A broker setting's value, trimmed and safe to display.
    pub(crate) fn redacted_value(&self, setting: &Setting) -> Option<String> {
        let is_hidden = self.has_bad_crc(setting.record) || setting.is_secret_on_broker();
        let value = setting.value.as_deref()?;
        Some(if is_hidden { REDACTED } else { value.trim_ascii() }.to_owned())
    }

    /// The value of a dynamic config, or a placeholder if it may be a secret.
    pub(crate) fn redact_if_secret<'v>(
        &self,
        kind: ConfigResourceType,
        key: &str,
        value: &'v str,
        record: RecordRef,
    ) -> &'v str {
        if self.has_bad_crc(Some(record)) || is_secret_config(kind, key, value) {
            REDACTED
        } else {
            value
        }
    }

    /// A record without a valid CRC could hold another key's secret.
    fn has_bad_crc(&self, record: Option<RecordRef>) -> bool {
        record.is_some_and(|record| !self.image().records().has_valid_crc(record))
    }

    /// Describes when a decommission began: "decommissioned at 2026-01-01 00:00:00 UTC by 3001, the
    /// leader of epoch 2".
    pub(crate) fn describe_decommission(&self, decommission: &DecommissionPeriod) -> String {
        let text = format!("decommissioned {}", self.format_at(decommission.first_record));
        let Some(origin) =
            self.log().origin(decommission.first_record).filter(|origin| origin.is_logged())
        else {
            return text;
        };
        match self.image().quorum().leader_of(origin.epoch) {
            Some(won) => format!("{text} by {}, the leader of epoch {}", won.leader, won.epoch),
            None => format!("{text} in epoch {}", origin.epoch),
        }
    }

    /// The registered brokers, by ascending id.
    pub(crate) fn registered_brokers(
        &self,
    ) -> impl Iterator<Item = &'a Arc<Broker>> + Clone + use<'a> {
        self.image().cluster().brokers().values()
    }

    pub(crate) fn broker_phase(&self, broker: &Broker) -> BrokerPhase {
        BrokerPhase::of(broker, self.image().records())
    }

    /// The counts of the partitions that reference a broker.
    pub(crate) fn broker_partition_counts(&self, broker: i32) -> BrokerPartitionCounts<'a> {
        self.partition_counts_by_broker.get(&broker).copied().unwrap_or_default()
    }

    /// The finalized metadata.version; 0 if there is none.
    pub(crate) fn metadata_version(&self) -> i16 {
        self.image().features().metadata_version().map_or(0, |(level, _)| level)
    }

    /// The command line of an admin tool, with the addresses of this cluster.
    pub(crate) fn admin_command(&self, command: AdminCommand) -> Command {
        command.command(&admin_endpoints(self.image()))
    }

    /// Our own command that shows the history of an object in this log.
    pub(crate) fn history_command(&self, object: &Id) -> Command {
        let path = Command::text_argument(self.log().dir().unwrap_or(self.log().path()));
        let selector = object.selector_text(object.topic_name_unless_taken(self.image()));
        Command::needing_no_cluster(["kraftlens", "history", &path, &selector])
    }

    /// What a node's own files show about its process; `None` if they were not passed.
    pub(crate) fn presence(&self, id: i32) -> Option<Presence> {
        self.node_presence?.get(&NodeId(id)).copied()
    }

    /// Whether a node that was once a broker no longer has that role, according to its
    /// `server.properties` or else to its log directory.
    pub(crate) fn is_only_controller_now(&self, id: i32) -> bool {
        match self.file_with_roles(id) {
            Some(file) => !file.is_broker(),
            None => self.node(id).is_controller && self.nodes_without_broker.contains(&NodeId(id)),
        }
    }

    /// Whether a controller is known to have been started after this record.
    pub(crate) fn has_controller_registered_since(&self, id: i32, record: RecordRef) -> bool {
        let Some(controller) = self.image().cluster().controllers().get(&id) else { return false };
        let Some(registered) = self.log().origin(controller.registration) else { return false };
        controller.decommission_record.is_none()
            && !registered.in_snapshot
            && self.log().origin(record).is_some_and(|it| it.offset < registered.offset)
    }

    pub(crate) fn voter_changes(&self) -> VoterChanges<'_> {
        VoterChanges {
            image: self.image(),
            cluster: self.cluster_features(),
            files: self.node_configs,
        }
    }

    /// The brokers that are up, and have no replicas.
    pub(crate) fn empty_brokers(&self) -> Vec<i32> {
        let up = self.registered_brokers().filter(|broker| !broker.fenced).map(|broker| broker.id);
        up.filter(|id| !self.partition_counts_by_broker.contains_key(id)).collect()
    }

    /// A node's `server.properties`, if that names its roles.
    pub(crate) fn file_with_roles(&self, id: i32) -> Option<&'a ServerProperties> {
        let mut files = self.node_configs.iter().filter(|it| it.is_broker() || it.is_controller());
        files.find(|file| file.node_id() == Some(id))
    }

    pub(crate) fn broker_registration(&self, broker: i32) -> Option<RecordRef> {
        self.image().cluster().brokers().get(&broker).map(|broker| broker.registration)
    }

    /// The nodes that are checked in a feature update, with their supported ranges.
    pub(crate) fn cluster_features(&self) -> &ClusterFeatures {
        self.features.get_or_init(|| ClusterFeatures::from_image(self.image(), self.overrides))
    }

    /// What the brokers' files would change; `None` if they agree with what the brokers reported.
    pub(crate) fn next_restart(&self) -> Option<&NextRestart> {
        self.next_restart.get_or_init(|| self.broker_configs.next_restart()).as_ref()
    }

    /// The release that the operator gave, or else the newest that a broker runs. `None` if the
    /// registrations do not show it.
    pub(crate) fn broker_release(&self) -> Option<Release> {
        self.overrides.active_controller_release.or_else(|| {
            let mut newest = None;
            for broker in self.registered_brokers() {
                newest = newest.max(Some(self.node(broker.id).release.known()?));
            }
            newest
        })
    }

    /// The node's quorum-state, unless an earlier state was requested: the file describes only the
    /// end of the log.
    pub(crate) fn quorum_state(&self) -> Option<&'a QuorumState> {
        if self.overrides.is_past_state || self.node_log.has_records_past_cutoff() {
            return None;
        }
        self.node_log.side_files().quorum_state.as_ref()
    }

    pub(crate) fn activity(&self) -> &LogActivity {
        self.activity.get_or_init(|| LogActivity::from_log(self.log()))
    }

    /// Milliseconds that the cluster has run since a record was written. Time in which it was off
    /// does not count.
    pub(crate) fn cluster_uptime_ms_since(&self, record: RecordRef) -> i64 {
        self.log()
            .origin(record)
            .map_or(0, |origin| self.activity().uptime_ms(origin.time, self.now))
    }

    /// Whether a record is less than two minutes old, which is too early to know what follows from
    /// it.
    pub(crate) fn is_recent(&self, record: RecordRef) -> bool {
        self.log().origin(record).is_some_and(|origin| !origin.in_snapshot)
            && self.cluster_uptime_ms_since(record) < RECENT_MS
    }

    /// Whether a record has only the time of a recent snapshot, or of the end of a gap.
    pub(crate) fn may_be_recent(&self, record: RecordRef) -> bool {
        self.log().origin(record).is_some_and(|origin| !origin.is_logged())
            && self.cluster_uptime_ms_since(record) < RECENT_MS
    }

    /// Whether the broker came up recently, and after `record` was written.
    pub(crate) fn was_just_unfenced_after(&self, broker: i32, record: RecordRef) -> bool {
        let recently_unfenced = self.recently_unfenced.get_or_init(|| {
            let unfenced = self
                .registered_brokers()
                .filter(|b| !b.fenced && self.is_recent(b.fenced_change_record));
            unfenced.map(|b| (b.id, b.fenced_change_record)).collect()
        });
        let offset = |record| self.log().origin(record).map(|origin| origin.offset);
        recently_unfenced.get(&broker).is_some_and(|up| offset(*up) > offset(record))
    }
}

fn find_identity(log: &Log) -> Option<(NodeId, Option<Uuid>)> {
    let file = log.side_files().meta_properties.as_ref()?;
    Some((file.node_id?, file.directory_id))
}

/// The nodes that are registered or vote, and the one that the log is from.
fn find_profiles<'a>(
    image: &Image,
    files: impl Iterator<Item = &'a ServerProperties>,
) -> BrokerMap<NodeProfile> {
    let configs: HashMap<_, _> = files.filter_map(|file| Some((file.node_id()?, file))).collect();
    let owner = image.log().side_files().meta_properties.as_ref().and_then(|file| file.node_id);

    let mut ids = image.quorum().voter_ids();
    ids.extend(image.cluster().brokers().keys().copied().map(NodeId));
    ids.extend(image.cluster().controllers().keys().copied().map(NodeId));
    ids.extend(owner);

    let mut profiles = BrokerMap::default();
    for id in ids {
        let config = configs.get(&id.0).copied();
        let has_files = Some(id) == owner && has_broker_files(image.log());
        *profiles.entry(id.0) = NodeProfile::new(image, Some(id), config, has_files);
    }
    profiles
}

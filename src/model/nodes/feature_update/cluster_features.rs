//! The input of a feature update: finalized levels, each registration's supported ranges, the
//! active controller, and the static voters that must be registered.

use super::node::{
    BlockingNode, RegisteredNode, SupportedRanges, parse_registration, supported_ranges_of_release,
};
use crate::base::error::Result;
use crate::base::ids::{Epoch, NodeId};
use crate::image::Image;
use crate::kafka::codes::ZkMigrationState;
use crate::kafka::features::KRAFT_VERSION;
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::kafka::releases::Release;
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

/// The first release that can upgrade kraft.version on a running cluster.
pub(crate) const KRAFT_VERSION_UPGRADE_SINCE: Release = Release::new(4, 1);

/// User-supplied facts that the log does not contain.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterOverrides {
    /// The release of the active controller.
    pub active_controller_release: Option<Release>,
    /// The static voters and where they come from.
    pub static_voters: Option<(Vec<i32>, VoterSource)>,
    /// Whether an earlier state was requested, to which the files next to the log do not apply.
    pub is_past_state: bool,
    /// The controllers that are not voters yet, according to an audit.
    pub joining_controllers: Vec<i32>,
    /// The other controllers without a vote, if the audit could not tell that they are retired.
    pub new_or_retired_controllers: Vec<i32>,
}

impl ClusterOverrides {
    /// Takes `controller.quorum.voters` from the leader's file, or else from the first file that
    /// sets it and is not a broker's. A list that lacks a voter of a static quorum is ignored.
    ///
    /// # Errors
    /// When that file's list is invalid.
    pub(crate) fn from_files(image: &Image, files: &[ServerProperties]) -> Result<Self> {
        let leader = image.last_leader().map(|id| id.0);
        let file = files.iter().find(|file| leader.is_some() && file.node_id() == leader);
        let mut of_controllers = files.iter().filter(|file| !file.is_only_broker());
        let file = file.or_else(|| of_controllers.find(|it| it.get(STATIC_VOTERS_KEY).is_some()));
        let Some(file) = file else { return Ok(Self::default()) };

        // The leader runs with the list that it was elected with. A voter that has been removed
        // from the file still counts until a restart, which shows as a new election.
        let mut listed = file.static_voters()?;
        let running = file.described().and_then(|it| it.static_voters().ok()).unwrap_or_default();
        for id in running {
            if !listed.contains(&id) {
                listed.push(id);
            }
        }
        let quorum = image.quorum();
        let lacks_voter = quorum.voter_ids().iter().any(|id| !listed.contains(&id.0));
        if quorum.voters().is_none() && lacks_voter {
            return Ok(Self::default());
        }

        let static_voters = Some((listed, VoterSource::Config(file.path.clone())));
        Ok(Self { static_voters, ..Self::default() })
    }
}

/// The quorum leader, which decides on feature updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Leader {
    /// Its `node.id`.
    pub id: i32,
    /// The epoch that it leads.
    pub epoch: Epoch,
}

/// How the active controller's supported ranges were determined.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum RangeSource {
    /// The release given by the user.
    Given,
    /// The leader's own registration.
    Registration,
    /// The newest registration among the voters, because the leader or its true ranges are unknown.
    Controllers,
    /// The leader's registration as a broker, since a combined node is one process.
    CombinedNode,
    /// The oldest release that supports the finalized metadata.version, because no controller is
    /// registered. The real one may be any later release.
    MetadataVersion,
    /// The newest known release, because the metadata.version is unknown too.
    NewestRelease,
}

/// The active controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ActiveController {
    /// `None` if unknown.
    pub leader: Option<Leader>,
    /// The given release, or the oldest one with these ranges.
    pub release: Option<Release>,
    /// What its software supports.
    #[serde(skip)]
    pub supported_ranges: Arc<SupportedRanges>,
    /// How the release was determined.
    pub source: RangeSource,
}

impl ActiveController {
    /// Its `node.id`, if known.
    pub fn id(&self) -> Option<i32> {
        self.leader.map(|l| l.id)
    }
}

/// How the static voters were determined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum VoterSource {
    /// Named on the command line.
    #[serde(rename = "named")]
    CommandLine,
    /// `controller.quorum.voters` of a file.
    Config(#[serde(skip)] Arc<Path>),
    /// The last leader change, which in a static quorum lists the static voters.
    LeaderChange,
    /// `quorum-state` of a static quorum.
    QuorumState,
    /// Unknown.
    #[serde(rename = "nowhere")]
    Unknown,
}

impl VoterSource {
    /// A few words that follow the ids in brackets.
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::CommandLine => "--voters".to_owned(),
            Self::Config(path) => path.display().to_string(),
            Self::LeaderChange => "according to the last leader".to_owned(),
            Self::QuorumState => "quorum-state".to_owned(),
            Self::Unknown => "unknown".to_owned(),
        }
    }
}

/// The ids in `controller.quorum.voters` of the active controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct StaticVoters {
    /// Empty if unknown or not set.
    pub ids: Vec<i32>,
    /// Where the ids come from.
    #[cfg_attr(test, schemars(with = "String"))]
    pub source: VoterSource,
}

/// The cluster state relevant to a feature update.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct ClusterFeatures {
    /// The finalized level; `None` in a log created by 3.0 to 3.2.
    pub metadata_version: Option<i16>,
    /// 0 in a static quorum.
    pub kraft_version: i16,
    /// Other finalized features.
    #[serde(skip)]
    pub other_feature_levels: BTreeMap<Arc<str>, i16>,
    /// Registered brokers.
    #[serde(skip)]
    pub brokers: BTreeMap<i32, RegisteredNode>,
    /// Registered controllers.
    #[serde(skip)]
    pub controllers: BTreeMap<i32, RegisteredNode>,
    /// The active controller.
    pub active_controller: ActiveController,
    /// The voters that must be registered.
    pub static_voters: StaticVoters,
    /// The ids of the voters in the log; `None` in a static quorum.
    pub live_voters: Option<Vec<i32>>,
    /// The controllers that are not voters yet.
    #[serde(skip)]
    pub joining_controllers: Vec<i32>,
    /// Whether a migration from ZooKeeper has begun and is not finished, or has left a broker
    /// behind.
    #[serde(rename = "migrates")]
    pub has_unfinished_migration: bool,
    /// Brokers that are still in ZooKeeper mode although the migration is over.
    #[serde(rename = "leftBehind")]
    pub zk_brokers_after_migration: Vec<i32>,
}

impl ClusterFeatures {
    /// Collects the finalized levels and the registrations.
    pub fn from_image(image: &Image, overrides: &ClusterOverrides) -> Self {
        let records = image.records();
        let metadata_version = image.features().metadata_version().map(|(level, _)| level);
        let mut brokers = BTreeMap::new();
        let mut controllers = BTreeMap::new();
        let mut zk_brokers = Vec::new();
        for (&id, broker) in image.cluster().brokers() {
            let record = records.broker_record(broker.registration);
            if record.is_some_and(|record| record.is_migrating_zk_broker.value()) {
                zk_brokers.push(id);
            }

            let features = record.iter().flat_map(|record| record.features.iter());
            let listed =
                features.map(|f| (f.name, f.min_supported_version, f.max_supported_version));
            brokers.insert(id, parse_registration(id, broker.registration, broker.fenced, listed));
        }
        for (&id, controller) in image.cluster().controllers() {
            let features = records
                .controller_record(controller.registration)
                .into_iter()
                .flat_map(|r| r.features.iter());
            let listed =
                features.map(|f| (f.name, f.min_supported_version, f.max_supported_version));
            controllers.insert(id, parse_registration(id, controller.registration, false, listed));
        }
        let migration = image.zk_migration().map(|(state, _)| state);
        let is_migrating = matches!(
            migration,
            Some(ZkMigrationState::PRE_MIGRATION | ZkMigrationState::MIGRATION)
        );
        let quorum = image.quorum();
        let kraft_version = quorum.kraft_version().map_or(0, |(level, _)| level);
        Self {
            metadata_version,
            kraft_version,
            other_feature_levels: image
                .features()
                .non_metadata_features()
                .map(|(name, level, _)| (name.clone(), level))
                .collect(),
            active_controller: find_active_controller(image, &controllers, &brokers, overrides),
            brokers,
            controllers,
            static_voters: find_static_voters(image, kraft_version, overrides),
            live_voters: quorum.voters().map(|set| set.voters.iter().map(|v| v.id.0).collect()),
            joining_controllers: overrides.joining_controllers.clone(),
            has_unfinished_migration: is_migrating || !zk_brokers.is_empty(),
            zk_brokers_after_migration: if is_migrating { Vec::new() } else { zk_brokers },
        }
    }

    /// The finalized level of a feature, 0 when it is off.
    pub(crate) fn level(&self, feature: &str) -> i16 {
        match feature {
            METADATA_VERSION => self.metadata_version.unwrap_or(0),
            KRAFT_VERSION => self.kraft_version,
            _ => self.other_feature_levels.get(feature).copied().unwrap_or(0),
        }
    }

    /// The finalized levels that registrations are checked against, metadata.version first.
    pub(crate) fn finalized_levels(&self) -> impl Iterator<Item = (&str, i16)> {
        let others = self.other_feature_levels.iter().map(|(name, level)| (&**name, *level));
        self.metadata_version.map(|level| (METADATA_VERSION, level)).into_iter().chain(others)
    }

    /// Whether controller registrations are checked. This depends on the level before the change.
    // Kafka: MetadataVersion.isControllerRegistrationSupported.
    pub(crate) fn checks_controller_ranges(&self) -> bool {
        self.metadata_version.is_some_and(|level| level >= levels::CONTROLLER_REGISTRATION)
    }

    /// The voters that must be registered before a feature changes.
    pub(crate) fn voters_that_must_register(&self) -> &[i32] {
        match &self.live_voters {
            Some(live) if self.checks_dynamic_voters() => live,
            _ => &self.static_voters.ids,
        }
    }

    /// Whether the active controller checks the voters in the log rather than those in its
    /// configuration.
    pub(crate) fn checks_dynamic_voters(&self) -> bool {
        self.live_voters.is_some()
            && self.active_controller.release >= Some(levels::LIVE_VOTER_CHECK_SINCE)
    }

    /// Whether the active controller accepts kraft.version 1 and then ignores it.
    // Kafka: KAFKA-18979, and later releases skip the record.
    pub(crate) fn ignores_kraft_version_raise(&self) -> bool {
        self.active_controller.release.is_some_and(|release| release < KRAFT_VERSION_UPGRADE_SINCE)
    }

    /// The union of live and static voters.
    pub(crate) fn all_voters(&self) -> BTreeSet<i32> {
        let live = self.live_voters.iter().flatten();
        live.chain(&self.static_voters.ids).copied().collect()
    }

    /// Whether the active controller's ranges are borrowed from a registration that is checked
    /// anyway: its own as a broker, or that of a voter when it is unknown which one leads.
    pub(crate) fn is_leader_check_redundant(&self) -> bool {
        match (self.active_controller.source, self.active_controller.id()) {
            (RangeSource::CombinedNode, _) => true,
            (RangeSource::Controllers, None) => self.checks_controller_ranges(),
            _ => false,
        }
    }

    /// Whether only a lower bound of the active controller's release is known. A broker's release
    /// says nothing about it.
    pub(crate) fn is_controller_release_unknown(&self) -> bool {
        self.active_controller.source == RangeSource::MetadataVersion
    }

    /// The newest release that the active controller or any registered node is known to run.
    pub(crate) fn newest_release(&self) -> Option<Release> {
        let nodes = self.brokers.values().chain(self.controllers.values());
        let with_real_ranges = nodes.filter(|node| !node.has_unbounded_ranges());
        let newest = with_real_ranges.filter_map(RegisteredNode::inferred_release).max();
        newest.max(self.active_controller.release)
    }

    /// Simulates that the leader has left the quorum. Any of the remaining voters may follow it.
    pub(crate) fn replace_leader(&mut self) {
        self.active_controller.leader = None;
        if self.active_controller.source == RangeSource::Given {
            return;
        }

        let voters = self.all_voters();
        let registered = voters.iter().filter_map(|id| self.controllers.get(id));
        let with_real_ranges = registered.filter(|node| !node.has_unbounded_ranges());
        if let Some(newest) = with_real_ranges.max_by_key(|node| node.inferred_release()) {
            self.active_controller = ActiveController {
                leader: None,
                release: newest.inferred_release(),
                supported_ranges: newest.supported_ranges.clone(),
                source: RangeSource::Controllers,
            };
        }
    }

    /// Names the active controller by its id, where that is known.
    pub(crate) fn resolve_active_controller(&self, node: BlockingNode) -> BlockingNode {
        match self.active_controller.id() {
            Some(id) if node == BlockingNode::ActiveController => BlockingNode::Controller(id),
            _ => node,
        }
    }

    /// The registration of a broker or controller.
    pub(crate) fn registered_node(&self, node: BlockingNode) -> Option<&RegisteredNode> {
        match node {
            BlockingNode::ActiveController => None,
            BlockingNode::Broker(id) => self.brokers.get(&id),
            BlockingNode::Controller(id) => self.controllers.get(&id),
        }
    }

    /// The brokers that are fenced while others are not. In a stopped cluster all are fenced, and
    /// will come back.
    pub(crate) fn down_brokers(&self) -> BTreeSet<i32> {
        let is_stopped = self.brokers.values().all(|broker| broker.fenced);
        self.brokers
            .values()
            .filter(|broker| broker.fenced && !is_stopped)
            .map(|broker| broker.id)
            .collect()
    }

    /// Whether a node is a live or static voter.
    pub(crate) fn is_voter(&self, id: i32) -> bool {
        self.all_voters().contains(&id)
    }

    /// Whether a node votes. A dynamic quorum does not go by the static voters.
    pub(crate) fn is_live_voter(&self, id: i32) -> bool {
        self.live_voters.as_ref().unwrap_or(&self.static_voters.ids).contains(&id)
    }

    /// Whether a controller has left the quorum. If the files do not name the voters, any
    /// controller may be one.
    pub(crate) fn is_former_voter(&self, id: i32) -> bool {
        !self.all_voters().is_empty()
            && !self.is_voter(id)
            && !self.joining_controllers.contains(&id)
    }
}

/// The leader according to the log, or to `quorum-state` if that has a later epoch.
fn find_leader(image: &Image, overrides: &ClusterOverrides) -> Option<Leader> {
    let last =
        image.quorum().leader_history().last().map(|l| Leader { id: l.leader.0, epoch: l.epoch });
    let state = image
        .log()
        .side_files()
        .quorum_state
        .as_ref()
        .filter(|s| !overrides.is_past_state && s.leader_id.0 >= 0);
    let state = state.map(|state| Leader { id: state.leader_id.0, epoch: state.leader_epoch });
    state.into_iter().chain(last).max_by_key(|leader| leader.epoch)
}

fn find_active_controller(
    image: &Image,
    controllers: &BTreeMap<i32, RegisteredNode>,
    brokers: &BTreeMap<i32, RegisteredNode>,
    overrides: &ClusterOverrides,
) -> ActiveController {
    let leader = find_leader(image, overrides);
    let has_real_ranges =
        |node: &&RegisteredNode| !node.has_unbounded_ranges() && !node.supported_ranges.is_empty();
    let from_node = |node: &RegisteredNode, source| {
        (node.inferred_release(), node.supported_ranges.clone(), source)
    };
    let from_release = |release: Option<Release>, source| {
        (release, release.map_or_else(Arc::default, supported_ranges_of_release), source)
    };
    let voters = image.quorum().voter_ids();
    let may_lead = |node: &&RegisteredNode| voters.is_empty() || voters.contains(&NodeId(node.id));
    let newest = controllers
        .values()
        .filter(has_real_ranges)
        .filter(may_lead)
        .max_by_key(|c| c.supported_range(METADATA_VERSION).1);
    let (release, supported_ranges, source) = if overrides.active_controller_release.is_some() {
        from_release(overrides.active_controller_release, RangeSource::Given)
    } else if let Some(registered) =
        leader.and_then(|leader| controllers.get(&leader.id)).filter(has_real_ranges)
    {
        from_node(registered, RangeSource::Registration)
    } else if let Some(newest) = newest {
        from_node(newest, RangeSource::Controllers)
    } else if let Some(broker) = leader.and_then(|leader| brokers.get(&leader.id))
        && has_real_ranges(&broker)
        && let Some(release) = broker.inferred_release()
    {
        from_release(Some(release), RangeSource::CombinedNode)
    } else if let Some((level, _)) = image.features().metadata_version()
        && let Some(oldest) = levels::first_production_release(level)
    {
        from_release(Some(oldest), RangeSource::MetadataVersion)
    } else {
        from_release(
            levels::latest_level_by_release().last().map(|(release, _)| release),
            RangeSource::NewestRelease,
        )
    };
    ActiveController { leader, release, supported_ranges, source }
}

fn find_static_voters(
    image: &Image,
    kraft_version: i16,
    overrides: &ClusterOverrides,
) -> StaticVoters {
    if let Some((ids, source)) = &overrides.static_voters {
        return StaticVoters { ids: ids.clone(), source: source.clone() };
    }
    // Kafka: LeaderState writes the voters that the leader knows, which in a static quorum come
    // from its config.
    let is_static = kraft_version == 0 && image.quorum().voters().is_none();
    let quorum_state =
        if overrides.is_past_state { None } else { image.log().side_files().quorum_state.as_ref() };
    let (ids, source) = match (
        image.quorum().leader_history().last(),
        quorum_state.and_then(|s| s.current_voters.as_ref()),
    ) {
        (Some(last), _) if is_static => (&last.voters[..], VoterSource::LeaderChange),
        (None, Some(ids)) if is_static => (&ids[..], VoterSource::QuorumState),
        _ => (&[][..], VoterSource::Unknown),
    };
    StaticVoters { ids: ids.iter().map(|id| id.0).collect(), source }
}

//! The input of a feature update: finalized levels, each registration's supported ranges, the active controller, and
//! the static voters that must be registered.

use super::decide::BlockingNode;
use crate::base::ids::{Epoch, NodeId};
use crate::image::Image;
use crate::kafka::codes::ZkMigrationState;
use crate::kafka::decommission::DECOMMISSIONED;
use crate::kafka::features::{self, KRAFT_VERSION};
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::kafka::releases::Release;
use crate::record::Text;
use crate::source::RecordRef;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

/// Inclusive supported ranges by feature. An unlisted feature counts as 0 to 0.
pub(crate) type SupportedRanges = BTreeMap<Arc<str>, (i16, i16)>;

/// User-supplied facts that the log does not contain.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overrides {
    /// The release of the active controller.
    pub release: Option<Release>,
    /// The static voters and where they come from.
    pub voters: Option<(Vec<i32>, VoterSource)>,
    /// Whether an earlier state was requested, to which the files next to the log do not apply.
    pub is_past_state: bool,
}

/// A registered broker or controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegisteredNode {
    pub id: i32,
    pub ranges: Arc<SupportedRanges>,
    /// Controllers only.
    pub decommissioned: bool,
    /// Brokers only.
    pub fenced: bool,
    /// Features listed more than once; the last entry wins.
    pub repeated: Vec<Arc<str>>,
    /// `None` for a simulated node.
    pub registration: Option<RecordRef>,
}

impl RegisteredNode {
    /// Whether any range extends to 32767, which no release registers on its own.
    pub(crate) fn has_open_ranges(&self) -> bool {
        self.ranges.values().any(|(_, max)| *max == i16::MAX)
    }

    /// The range of a feature.
    pub(crate) fn range(&self, feature: &str) -> (i16, i16) {
        range(&self.ranges, feature)
    }

    /// The oldest release that registers these levels of metadata.version.
    pub(crate) fn release(&self) -> Option<Release> {
        let (_, max) = self.range(METADATA_VERSION);
        // The upcoming release shares its first levels with the previous one, where they are unstable.
        levels::first_release(max)
            .filter(|&release| release != levels::NEXT_RELEASE.0 || levels::first_release_knowing(max) == Some(release))
    }
}

/// The quorum leader, which decides on feature updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Leader {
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
    /// The newest release of the brokers, because no controller's ranges are known.
    Brokers,
    /// The newest known release, because no node's ranges are known.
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
    #[serde(skip)]
    pub ranges: Arc<SupportedRanges>,
    /// How the release was determined.
    pub source: RangeSource,
}

impl ActiveController {
    pub fn id(&self) -> Option<i32> {
        self.leader.map(|l| l.id)
    }
}

/// How the static voters were determined.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VoterSource {
    /// Named on the command line.
    Named,
    /// `controller.quorum.voters` of a file.
    Config(Arc<Path>),
    /// The last leader change, which in a static quorum lists the static voters.
    LeaderChange,
    /// `quorum-state` of a static quorum.
    QuorumState,
    /// Unknown.
    Nowhere,
}

impl Serialize for VoterSource {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(match self {
            Self::Named => "named",
            Self::Config(_) => "config",
            Self::LeaderChange => "leader-change",
            Self::QuorumState => "quorum-state",
            Self::Nowhere => "nowhere",
        })
    }
}

impl VoterSource {
    /// Describes the source.
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::Named => "--voters".to_owned(),
            Self::Config(path) => path.display().to_string(),
            Self::LeaderChange => "according to the last leader".to_owned(),
            Self::QuorumState => "quorum-state".to_owned(),
            Self::Nowhere => "not known".to_owned(),
        }
    }
}

/// The ids in `controller.quorum.voters` of the active controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct StaticVoters {
    pub ids: Vec<i32>,
    #[cfg_attr(test, schemars(with = "String"))]
    pub source: VoterSource,
}

/// The cluster state relevant to a feature update.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct FeatureState {
    /// The finalized level; `None` in a log created by 3.0 to 3.2.
    pub metadata_version: Option<i16>,
    /// 0 in a static quorum.
    pub kraft_version: i16,
    /// Other finalized features.
    #[serde(skip)]
    pub features: BTreeMap<Arc<str>, i16>,
    /// Registered brokers.
    #[serde(skip)]
    pub brokers: BTreeMap<i32, RegisteredNode>,
    /// Registered controllers.
    #[serde(skip)]
    pub controllers: BTreeMap<i32, RegisteredNode>,
    /// The active controller.
    #[serde(rename = "activeController")]
    pub active_controller: ActiveController,
    /// The voters that must be registered.
    pub static_voters: StaticVoters,
    /// The ids of the voters in the log; `None` in a static quorum.
    pub live_voters: Option<Vec<i32>>,
    /// Whether a migration from ZooKeeper has begun and is not finished, or has left a broker behind.
    pub migrates: bool,
    /// Brokers that are still in ZooKeeper mode although the migration is over.
    pub left_behind: Vec<i32>,
}

impl FeatureState {
    pub fn from_image(image: &Image, overrides: &Overrides) -> Self {
        let records = image.records();
        let metadata_version = image.features().metadata_version().map(|(level, _)| level);
        let broker = |id: i32, fenced, registration| {
            let record = records.broker(registration);
            let features = record.iter().flat_map(|r| r.features.iter());
            let listed = features.map(|f| (f.name, f.min_supported_version, f.max_supported_version));
            parse_registration(id, registration, fenced, listed)
        };
        let brokers = image.cluster().brokers().values();
        let brokers: BTreeMap<_, _> = brokers.map(|b| (b.id, broker(b.id, b.fenced, b.registration))).collect();
        let controller = |id: i32, registration| {
            let record = records.controller(registration);
            let features = record.iter().flat_map(|r| r.features.iter());
            let listed = features.map(|f| (f.name, f.min_supported_version, f.max_supported_version));
            parse_registration(id, registration, false, listed)
        };
        let controllers = image.cluster().controllers().values();
        let controllers: BTreeMap<_, _> = controllers.map(|c| (c.id, controller(c.id, c.registration))).collect();
        let quorum = image.quorum();
        let kraft_version = quorum.kraft_version().map_or(0, |(level, _)| level);
        Self {
            metadata_version,
            kraft_version,
            features: image.features().others().map(|(name, level, _)| (name.clone(), level)).collect(),
            active_controller: find_active_controller(image, &controllers, &brokers, overrides),
            brokers,
            controllers,
            static_voters: find_static_voters(image, kraft_version, overrides),
            live_voters: quorum.voters().map(|set| set.voters.iter().map(|v| v.id.0).collect()),
            migrates: is_migrating(image) || !find_left_behind(image).is_empty(),
            left_behind: find_left_behind(image),
        }
    }

    /// The finalized level of a feature, 0 when it is off.
    pub(crate) fn level(&self, feature: &str) -> i16 {
        match feature {
            METADATA_VERSION => self.metadata_version.unwrap_or(0),
            KRAFT_VERSION => self.kraft_version,
            _ => self.features.get(feature).copied().unwrap_or(0),
        }
    }

    /// Whether controller registrations are checked. This depends on the level before the change.
    // Kafka: MetadataVersion.isControllerRegistrationSupported.
    pub(crate) fn checks_controllers(&self) -> bool {
        self.metadata_version.is_some_and(|level| level >= levels::CONTROLLERS_REGISTER)
    }

    /// The voters that must be registered before a feature changes.
    pub(crate) fn required_voters(&self) -> &[i32] {
        match &self.live_voters {
            Some(live) if self.checks_live_voters() => live,
            _ => &self.static_voters.ids,
        }
    }

    /// Whether the active controller checks the voters in the log rather than those in its configuration.
    pub(crate) fn checks_live_voters(&self) -> bool {
        self.live_voters.is_some() && self.active_controller.release >= Some(levels::LIVE_VOTERS_REGISTER)
    }

    /// The union of live and static voters.
    pub(crate) fn voters(&self) -> BTreeSet<i32> {
        let live = self.live_voters.iter().flatten();
        live.chain(&self.static_voters.ids).copied().collect()
    }

    /// Whether the active controller's ranges are borrowed from a registration that is checked anyway: its own as a
    /// broker, or that of a voter when it is unknown which one leads.
    pub(crate) fn is_active_controller_listed(&self) -> bool {
        match (self.active_controller.source, self.active_controller.id()) {
            (RangeSource::Brokers, Some(id)) => self.brokers.contains_key(&id),
            (RangeSource::Controllers, None) => self.checks_controllers(),
            _ => false,
        }
    }

    /// Names the active controller by its id, where that is known.
    pub(crate) fn resolve(&self, node: BlockingNode) -> BlockingNode {
        self.active_controller
            .id()
            .filter(|_| node == BlockingNode::ActiveController)
            .map_or(node, BlockingNode::Controller)
    }

    /// The registration of a broker or controller.
    pub(crate) fn member(&self, node: BlockingNode) -> Option<&RegisteredNode> {
        match node {
            BlockingNode::ActiveController => None,
            BlockingNode::Broker(id) => self.brokers.get(&id),
            BlockingNode::Controller(id) => self.controllers.get(&id),
        }
    }

    /// Whether a node is a live or static voter.
    pub(crate) fn is_voter(&self, id: i32) -> bool {
        let live = self.live_voters.as_ref();
        self.static_voters.ids.contains(&id) || live.is_some_and(|ids| ids.contains(&id))
    }
}

/// The range of a feature; 0 to 0 if it is not listed.
pub(super) fn range(ranges: &SupportedRanges, feature: &str) -> (i16, i16) {
    // Kafka: QuorumFeatures.DISABLED.
    ranges.get(feature).copied().unwrap_or((0, 0))
}

/// The maximum number of features kept per registration. Releases have up to ten; only a malicious log has more than a
/// few dozen.
const MAX_FEATURES: usize = 256;

// Kafka: BrokerRegistration and ControllerRegistration turn the list into a map, so the last entry wins.
fn parse_registration<'a>(
    id: i32,
    registration: RecordRef,
    fenced: bool,
    listed: impl Iterator<Item = (Text<'a>, i16, i16)>,
) -> RegisteredNode {
    let (mut ranges, mut repeated, mut decommissioned) = (SupportedRanges::new(), Vec::new(), false);
    for (name, min, max) in listed {
        if name.bytes() == DECOMMISSIONED.as_bytes() {
            if decommissioned {
                repeated.push(DECOMMISSIONED.into());
            }
            decommissioned = true;
            continue;
        }
        let name: Arc<str> = name.to_str().into();
        if ranges.len() >= MAX_FEATURES && !ranges.contains_key(&name) {
            continue;
        }
        if ranges.insert(name.clone(), (min, max)).is_some() && repeated.len() < MAX_FEATURES {
            repeated.push(name);
        }
    }
    RegisteredNode { id, ranges: Arc::new(ranges), decommissioned, fenced, repeated, registration: Some(registration) }
}

/// The ranges that a release registers.
pub(super) fn release_ranges(release: Release) -> Arc<SupportedRanges> {
    let ranges = features::supported_ranges(release);
    Arc::new(ranges.map(|(name, min, max)| (name.into(), (min, max))).collect())
}

/// The leader according to the log, or to `quorum-state` if that has a later epoch.
fn find_leader(image: &Image, overrides: &Overrides) -> Option<Leader> {
    let last = image.quorum().leaders().last().map(|l| Leader { id: l.leader.0, epoch: l.epoch });
    let state =
        image.log().side_files().quorum_state.as_ref().filter(|s| !overrides.is_past_state && s.leader_id.0 >= 0);
    let state = state.map(|state| Leader { id: state.leader_id.0, epoch: state.leader_epoch });
    state.into_iter().chain(last).max_by_key(|leader| leader.epoch)
}

fn find_active_controller(
    image: &Image,
    controllers: &BTreeMap<i32, RegisteredNode>,
    brokers: &BTreeMap<i32, RegisteredNode>,
    overrides: &Overrides,
) -> ActiveController {
    let leader = find_leader(image, overrides);
    let has_real_ranges = |member: &&RegisteredNode| !member.has_open_ranges() && !member.ranges.is_empty();
    let from_member = |member: &RegisteredNode, source| (member.release(), member.ranges.clone(), source);
    let from_release =
        |release: Option<Release>, source| (release, release.map_or_else(Arc::default, release_ranges), source);
    let voters = image.quorum().voter_ids();
    let may_lead = |member: &&RegisteredNode| voters.is_empty() || voters.contains(&NodeId(member.id));
    let newest =
        controllers.values().filter(has_real_ranges).filter(may_lead).max_by_key(|c| c.range(METADATA_VERSION).1);
    let (release, ranges, source) = if overrides.release.is_some() {
        from_release(overrides.release, RangeSource::Given)
    } else if let Some(own) = leader.and_then(|leader| controllers.get(&leader.id)).filter(has_real_ranges) {
        from_member(own, RangeSource::Registration)
    } else if let Some(newest) = newest {
        from_member(newest, RangeSource::Controllers)
    } else if let Some(release) = newest_release(brokers) {
        from_release(Some(release), RangeSource::Brokers)
    } else {
        from_release(levels::releases().last().map(|(release, _)| release), RangeSource::NewestRelease)
    };
    ActiveController { leader, release, ranges, source }
}

/// The newest release among the brokers that are up, or else among all brokers.
fn newest_release(brokers: &BTreeMap<i32, RegisteredNode>) -> Option<Release> {
    let release = |broker: &RegisteredNode| broker.release().filter(|_| !broker.has_open_ranges());
    let up = brokers.values().filter(|broker| !broker.fenced).filter_map(release).max();
    up.or_else(|| brokers.values().filter_map(release).max())
}

fn is_migrating(image: &Image) -> bool {
    let state = image.migration().map(|(state, _)| ZkMigrationState(state));
    matches!(state, Some(ZkMigrationState::PRE_MIGRATION | ZkMigrationState::MIGRATION))
}

fn find_left_behind(image: &Image) -> Vec<i32> {
    let records = image.records();
    let brokers = image.cluster().brokers().values().filter_map(|broker| records.broker(broker.registration));
    brokers
        .filter(|broker| broker.is_migrating_zk_broker.value() && !is_migrating(image))
        .map(|broker| broker.broker_id)
        .collect()
}

fn find_static_voters(image: &Image, kraft_version: i16, overrides: &Overrides) -> StaticVoters {
    if let Some((ids, source)) = &overrides.voters {
        return StaticVoters { ids: ids.clone(), source: source.clone() };
    }
    // Kafka: LeaderState writes the voters that the leader knows, which in a static quorum come from its config.
    let last = image.quorum().leaders().last();
    let known = (kraft_version == 0 && image.quorum().voters().is_none())
        .then(|| {
            let quorum_state = image.log().side_files().quorum_state.as_ref();
            let quorum_state = quorum_state.filter(|_| !overrides.is_past_state);
            match (last, quorum_state.and_then(|s| s.current_voters.as_ref())) {
                (Some(l), _) => Some((&l.voters, VoterSource::LeaderChange)),
                (None, Some(ids)) => Some((ids, VoterSource::QuorumState)),
                (None, None) => None,
            }
        })
        .flatten();
    match known {
        Some((ids, source)) => StaticVoters { ids: ids.iter().map(|id| id.0).collect(), source },
        None => StaticVoters { ids: Vec::new(), source: VoterSource::Nowhere },
    }
}

//! Who takes part in the decision: what is finalized, what each registration supports, which controller
//! decides, and which static voters it wants to see registered.

use crate::ids::Epoch;
use crate::image::Image;
use crate::kafka::codes::ZkMigrationState;
use crate::kafka::features::{self, KRAFT_VERSION};
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::kafka::marks::DECOMMISSIONED;
use crate::kafka::releases::Release;
use crate::record::Text;
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

/// Supported ranges by feature, both ends possible. A feature that is not listed counts as 0 to 0.
pub type Ranges = BTreeMap<Arc<str>, (i16, i16)>;

/// What the user says about a cluster that its log does not hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Given {
    /// The software of the active controller.
    pub release: Option<Release>,
    /// The static voters and where they come from.
    pub voters: Option<(Vec<i32>, VoterSource)>,
    /// Whether an earlier state is asked for, of which the files beside the log know nothing.
    pub earlier: bool,
}

/// A registered broker or controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its node id.
    pub id: i32,
    /// What it supports.
    pub ranges: Arc<Ranges>,
    /// Of a controller.
    pub decommissioned: bool,
    /// Of a broker: whether it is fenced.
    pub fenced: bool,
    /// Names that its list has more than once; the last counts.
    pub repeated: Vec<Arc<str>>,
    /// The registration; none for one that is only supposed.
    pub registration: Option<RecordRef>,
}

impl Member {
    /// Whether any range is open to 32767, as no software writes it by itself.
    pub fn permissive(&self) -> bool {
        self.ranges.values().any(|(_, max)| *max == i16::MAX)
    }

    /// The range of a feature.
    pub fn range(&self, feature: &str) -> (i16, i16) {
        range(&self.ranges, feature)
    }

    /// The oldest release that registers these levels of metadata.version.
    pub fn release(&self) -> Option<Release> {
        let (_, max) = self.range(METADATA_VERSION);
        // The release in the making shares its first levels with the one before it, where they are unstable.
        levels::first_release(max)
            .filter(|&release| release != levels::NEXT.0 || levels::first_known(max) == Some(release))
    }
}

/// Where the leader is known from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaderSource {
    /// The last leader change of the log.
    Log(RecordRef),
    /// `quorum-state`, which knows of a later epoch than the log.
    QuorumState,
}

/// Who leads the quorum, and so decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leader {
    /// Its node id.
    pub id: i32,
    /// The epoch that it leads.
    pub epoch: Epoch,
    /// Where that is known from.
    pub source: LeaderSource,
}

/// Where the ranges of the active controller's software are known from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RangeSource {
    /// A release that was named.
    Given,
    /// The leader's own registration.
    Registration,
    /// The newest release of the brokers, because controllers do not register at this level.
    Brokers,
    /// The newest release that is known, because the leader is not.
    NoLeader,
    /// The newest release that is known, because the leader has no registration.
    NotRegistered,
    /// The newest release that is known, because the leader's registration is open to 32767.
    Permissive,
}

/// The active controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Local {
    /// Who it is, as far as that is known.
    pub leader: Option<Leader>,
    /// The release of its software: named, or the oldest that has these ranges.
    pub release: Option<Release>,
    /// What it supports.
    pub ranges: Arc<Ranges>,
    /// Where that is known from.
    pub source: RangeSource,
}

impl Local {
    /// Its node id.
    pub fn id(&self) -> Option<i32> {
        self.leader.map(|l| l.id)
    }
}

/// Where the static voters are known from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VoterSource {
    /// Named on the command line.
    Named,
    /// `controller.quorum.voters` of a file.
    Config(Arc<Path>),
    /// The voters of the last leader change, which in a static quorum are those.
    LeaderChange(RecordRef),
    /// `quorum-state` of a static quorum.
    QuorumState,
    /// Nothing names any.
    Nowhere,
}

impl VoterSource {
    /// Where that is, in words.
    pub fn words(&self) -> String {
        match self {
            Self::Named => "--voters".to_owned(),
            Self::Config(path) => path.display().to_string(),
            Self::LeaderChange(_) => "according to the last leader".to_owned(),
            Self::QuorumState => "quorum-state".to_owned(),
            Self::Nowhere => "not known".to_owned(),
        }
    }
}

/// The ids in `controller.quorum.voters` of the active controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StaticVoters {
    pub ids: Vec<i32>,
    /// Where they are known from.
    pub source: VoterSource,
}

/// A cluster as the decision sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// The finalized level; none in a log that 3.0 to 3.2 began.
    pub metadata_version: Option<i16>,
    /// 0 in a static quorum.
    pub kraft_version: i16,
    /// Other finalized features.
    pub features: BTreeMap<Arc<str>, i16>,
    /// Registered brokers.
    pub brokers: BTreeMap<i32, Member>,
    /// Registered controllers.
    pub controllers: BTreeMap<i32, Member>,
    /// The active controller.
    pub local: Local,
    /// Those that must be registered.
    pub static_voters: StaticVoters,
    /// The ids of the voters in the log; none in a static quorum.
    pub live_voters: Option<Vec<i32>>,
    /// Whether a migration from ZooKeeper has begun and is not finished, or has left a broker behind.
    pub migrates: bool,
    /// Brokers that are still in ZooKeeper mode although the migration is over.
    pub left_behind: Vec<i32>,
}

impl Cluster {
    /// Reads what an image and the flags tell.
    pub fn of(image: &Image, given: &Given) -> Self {
        let records = image.records();
        let metadata_version = image.features().metadata_version().map(|(level, _)| level);
        let broker = |id: i32, fenced, at| {
            let record = records.broker(at);
            let features = record.iter().flat_map(|r| r.features.iter());
            let listed = features.map(|f| (f.name, f.min_supported_version, f.max_supported_version));
            member(id, at, fenced, listed)
        };
        let brokers = image.cluster().brokers().values();
        let brokers: BTreeMap<_, _> = brokers.map(|b| (b.id, broker(b.id, b.fenced, b.registration))).collect();
        let controller = |id: i32, at| {
            let record = records.controller(at);
            let features = record.iter().flat_map(|r| r.features.iter());
            let listed = features.map(|f| (f.name, f.min_supported_version, f.max_supported_version));
            member(id, at, false, listed)
        };
        let controllers = image.cluster().controllers().values();
        let controllers: BTreeMap<_, _> = controllers.map(|c| (c.id, controller(c.id, c.registration))).collect();
        let registers = metadata_version.is_none_or(|level| level >= levels::CONTROLLERS_REGISTER);
        let quorum = image.quorum();
        let kraft_version = quorum.kraft_version().map_or(0, |(level, _)| level);
        Self {
            metadata_version,
            kraft_version,
            features: image.features().others().map(|(name, level, _)| (name.clone(), level)).collect(),
            local: local(leader(image, given), &controllers, &brokers, registers, given),
            brokers,
            controllers,
            static_voters: static_voters(image, kraft_version, given),
            live_voters: quorum.voters().map(|set| set.voters.iter().map(|v| v.id.0).collect()),
            migrates: is_migrating(image) || !left_behind(image).is_empty(),
            left_behind: left_behind(image),
        }
    }

    /// The finalized level of a feature, 0 when it is off.
    pub fn level(&self, feature: &str) -> i16 {
        match feature {
            METADATA_VERSION => self.metadata_version.unwrap_or(0),
            KRAFT_VERSION => self.kraft_version,
            _ => self.features.get(feature).copied().unwrap_or(0),
        }
    }

    /// Whether registrations of controllers are looked at. It is the level before the change that decides.
    // Kafka: MetadataVersion.isControllerRegistrationSupported.
    pub fn controllers_count(&self) -> bool {
        self.metadata_version.is_some_and(|level| level >= levels::CONTROLLERS_REGISTER)
    }

    /// The voters that must be registered before a feature changes.
    pub fn required_voters(&self) -> &[i32] {
        match &self.live_voters {
            Some(live) if self.asks_live_voters() => live,
            _ => &self.static_voters.ids,
        }
    }

    /// Whether the active controller asks for the voters in the log, and not for those of its configuration.
    pub fn asks_live_voters(&self) -> bool {
        self.live_voters.is_some() && self.local.release >= Some(levels::LIVE_VOTERS_REGISTER)
    }

    /// The nodes that belong to the quorum, by its voters or as static voters.
    pub fn voters(&self) -> BTreeSet<i32> {
        let live = self.live_voters.iter().flatten();
        live.chain(&self.static_voters.ids).copied().collect()
    }

    /// Whether the active controller is a broker as well, and known by that alone.
    pub fn is_led_by_broker(&self) -> bool {
        self.local.source == RangeSource::Brokers && self.local.id().is_some_and(|id| self.brokers.contains_key(&id))
    }

    /// Whether a node belongs to the quorum, by its voters or as a static voter.
    pub fn is_voter(&self, id: i32) -> bool {
        let live = self.live_voters.as_ref();
        self.static_voters.ids.contains(&id) || live.is_some_and(|ids| ids.contains(&id))
    }
}

/// The range of a feature in a list.
pub(super) fn range(ranges: &Ranges, feature: &str) -> (i16, i16) {
    // Kafka: QuorumFeatures.DISABLED.
    ranges.get(feature).copied().unwrap_or((0, 0))
}

/// The most features of a registration that are kept: releases have up to ten, and only a hostile log more
/// than a few dozen.
const MOST_FEATURES: usize = 256;

// Kafka: BrokerRegistration and ControllerRegistration make a map of the list, so the last entry counts.
fn member<'a>(
    id: i32,
    registration: RecordRef,
    fenced: bool,
    listed: impl Iterator<Item = (Text<'a>, i16, i16)>,
) -> Member {
    let (mut ranges, mut repeated, mut decommissioned) = (Ranges::new(), Vec::new(), false);
    for (name, min, max) in listed {
        if name.bytes() == DECOMMISSIONED.as_bytes() {
            if decommissioned {
                repeated.push(DECOMMISSIONED.into());
            }
            decommissioned = true;
            continue;
        }
        let name: Arc<str> = name.to_str().into();
        if ranges.len() >= MOST_FEATURES && !ranges.contains_key(&name) {
            continue;
        }
        if ranges.insert(name.clone(), (min, max)).is_some() && repeated.len() < MOST_FEATURES {
            repeated.push(name);
        }
    }
    Member { id, ranges: Arc::new(ranges), decommissioned, fenced, repeated, registration: Some(registration) }
}

/// What a release registers.
pub(super) fn ranges_of(release: Release) -> Arc<Ranges> {
    let ranges = features::supported_ranges(release);
    Arc::new(ranges.map(|(name, min, max)| (name.into(), (min, max))).collect())
}

fn leader(image: &Image, given: &Given) -> Option<Leader> {
    let last = image.quorum().leaders().last().map(|l| Leader {
        id: l.leader.0,
        epoch: l.epoch,
        source: LeaderSource::Log(l.record),
    });
    let beside = image.log().side_files().quorum_state.as_ref();
    let beside = beside.filter(|state| !given.earlier && state.leader_id.0 >= 0).map(|state| Leader {
        id: state.leader_id.0,
        epoch: state.leader_epoch,
        source: LeaderSource::QuorumState,
    });
    match (last, beside) {
        (Some(last), Some(beside)) if beside.epoch > last.epoch => Some(beside),
        (last, beside) => last.or(beside),
    }
}

fn local(
    leader: Option<Leader>,
    controllers: &BTreeMap<i32, Member>,
    brokers: &BTreeMap<i32, Member>,
    registers: bool,
    given: &Given,
) -> Local {
    let registered = leader.and_then(|l| controllers.get(&l.id));
    let (release, ranges, source) = match (given.release, registered) {
        (Some(release), _) => (Some(release), ranges_of(release), RangeSource::Given),
        (None, Some(member)) if !member.permissive() && !member.ranges.is_empty() => {
            (member.release(), member.ranges.clone(), RangeSource::Registration)
        }
        (None, None) if !registers && let Some(release) = newest_of(brokers) => {
            (Some(release), ranges_of(release), RangeSource::Brokers)
        }
        (None, registered) => {
            let newest = levels::releases().last().map(|(release, _)| release);
            let source = match (leader, registered) {
                (_, Some(_)) => RangeSource::Permissive,
                (Some(_), None) => RangeSource::NotRegistered,
                (None, None) => RangeSource::NoLeader,
            };
            let ranges = newest.map_or_else(Arc::default, ranges_of);
            (newest, ranges, source)
        }
    };
    Local { leader, release, ranges, source }
}

/// The newest release that brokers run: of those that are up, where there are any.
fn newest_of(brokers: &BTreeMap<i32, Member>) -> Option<Release> {
    let release = |broker: &Member| broker.release().filter(|_| !broker.permissive());
    let up = brokers.values().filter(|broker| !broker.fenced).filter_map(release).max();
    up.or_else(|| brokers.values().filter_map(release).max())
}

fn is_migrating(image: &Image) -> bool {
    let state = image.migration().map(|(state, _)| ZkMigrationState(state));
    matches!(state, Some(ZkMigrationState::PRE_MIGRATION | ZkMigrationState::MIGRATION))
}

fn left_behind(image: &Image) -> Vec<i32> {
    let records = image.records();
    let brokers = image.cluster().brokers().values().filter_map(|broker| records.broker(broker.registration));
    brokers
        .filter(|broker| broker.is_migrating_zk_broker.value() && !is_migrating(image))
        .map(|broker| broker.broker_id)
        .collect()
}

fn static_voters(image: &Image, kraft_version: i16, given: &Given) -> StaticVoters {
    if let Some((ids, source)) = &given.voters {
        return StaticVoters { ids: ids.clone(), source: source.clone() };
    }
    // Kafka: LeaderState writes the voters that the leader knows, in a static quorum its own setting.
    let last = image.quorum().leaders().last();
    let known = (kraft_version == 0 && image.quorum().voters().is_none())
        .then(|| {
            let beside = image.log().side_files().quorum_state.as_ref();
            let beside = beside.filter(|_| !given.earlier);
            match (last, beside.and_then(|s| s.current_voters.as_ref())) {
                (Some(l), _) => Some((&l.voters, VoterSource::LeaderChange(l.record))),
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

//! Synthetic clusters for each rule of the decision. The tests of remedies share the helpers.

use super::cluster_features::{ActiveController, Leader, StaticVoters};
use super::node::SupportedRanges;
use super::*;
use crate::base::ids::Epoch;
use crate::kafka::releases::Release;
use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) const R37: Release = Release::new(3, 7);
pub(crate) const R40: Release = Release::new(4, 0);
pub(crate) const R43: Release = Release::new(4, 3);
pub(crate) const R44: Release = Release::new(4, 4);

pub(crate) fn node_with_ranges(id: i32, supported_ranges: Arc<SupportedRanges>) -> RegisteredNode {
    RegisteredNode { id, supported_ranges, ..RegisteredNode::default() }
}

pub(crate) fn decommissioned(id: i32, supported_ranges: Arc<SupportedRanges>) -> RegisteredNode {
    RegisteredNode { decommissioned: true, ..node_with_ranges(id, supported_ranges) }
}

/// The ranges of a release, each extended to 32767.
pub(crate) fn permissive_ranges(release: Release) -> Arc<SupportedRanges> {
    let ranges = supported_ranges_of_release(release);
    let open = ranges.iter().map(|(name, (min, _))| (name.clone(), (*min, i16::MAX)));
    Arc::new(open.collect())
}

/// Controllers 1 to 3 and broker 4 on 4.4, finalized at a level; controller 1 leads.
pub(crate) fn cluster(level: i16) -> ClusterFeatures {
    let on_44 = |id| (id, node_with_ranges(id, supported_ranges_of_release(R44)));
    ClusterFeatures {
        metadata_version: Some(level),
        kraft_version: 1,
        other_feature_levels: BTreeMap::new(),
        brokers: [on_44(4)].into(),
        controllers: [on_44(1), on_44(2), on_44(3)].into(),
        active_controller: ActiveController {
            leader: Some(Leader { id: 1, epoch: Epoch(1) }),
            release: Some(R44),
            supported_ranges: supported_ranges_of_release(R44),
            source: RangeSource::Given,
        },
        static_voters: StaticVoters { ids: Vec::new(), source: VoterSource::Unknown },
        joining_controllers: Vec::new(),
        live_voters: Some(vec![1, 2, 3]),
        has_unfinished_migration: false,
        zk_brokers_after_migration: Vec::new(),
    }
}

/// Like `cluster`, plus a controller that is not a voter.
pub(crate) fn with_controller(level: i16, controller: RegisteredNode) -> ClusterFeatures {
    let mut cluster = cluster(level);
    cluster.controllers.insert(controller.id, controller);
    cluster
}

pub(crate) fn upgrade(feature: &str, level: i16) -> Vec<FeatureChange> {
    feature_change(feature, level, UpgradeType::Upgrade)
}

pub(crate) fn feature_change(feature: &str, level: i16, kind: UpgradeType) -> Vec<FeatureChange> {
    vec![FeatureChange { feature: feature.into(), level, kind }]
}

pub(crate) fn refusals(
    cluster: &ClusterFeatures,
    changes: &[FeatureChange],
    variant: KafkaVariant,
) -> Vec<Refusal> {
    let verdicts = decide_updates(cluster, changes, variant);
    verdicts.into_iter().flat_map(|v| v.refusals).collect()
}

fn unsupported_by_controller(id: i32, range: (i16, i16)) -> Refusal {
    Refusal::Unsupported { node: BlockingNode::Controller(id), range }
}

pub(crate) const NO_REFUSALS: [Refusal; 0] = [];
pub(crate) const MV: &str = "metadata.version";

/// A decommissioned controller that keeps its ranges blocks stock Kafka only for levels outside
/// them.
#[test]
fn decommissioned_with_ranges_blocks_stock_outside_them() {
    let a = with_controller(25, decommissioned(9, supported_ranges_of_release(R40)));
    let asked = upgrade(MV, 26);
    assert_eq!(refusals(&a, &asked, KafkaVariant::Stock), [unsupported_by_controller(9, (7, 25))]);
    assert_eq!(refusals(&a, &asked, KafkaVariant::Patched), NO_REFUSALS);
    assert_eq!(refusals(&a, &upgrade(MV, 25), KafkaVariant::Stock), NO_REFUSALS);
}

/// A decommissioned controller without ranges blocks every level above 0 on stock Kafka.
#[test]
fn decommissioned_without_ranges_blocks_stock_at_every_level() {
    let bare = with_controller(25, decommissioned(9, Arc::default()));
    for asked in [upgrade(MV, 25), upgrade(MV, 26), upgrade("group.version", 1)] {
        assert_eq!(
            refusals(&bare, &asked, KafkaVariant::Stock),
            [unsupported_by_controller(9, (0, 0))]
        );
        assert_eq!(refusals(&bare, &asked, KafkaVariant::Patched), NO_REFUSALS);
    }
    // Level 0 is in 0 to 0.
    assert_eq!(refusals(&bare, &upgrade("group.version", 0), KafkaVariant::Stock), NO_REFUSALS);
}

/// Open ranges cover the features known when they were written. A later feature is absent, so it is
/// blocked.
#[test]
fn open_ranges_cover_only_listed_features() {
    let open = permissive_ranges(R40);
    for controller in [node_with_ranges(9, open.clone()), decommissioned(9, open.clone())] {
        let is_decommissioned = controller.decommissioned;
        let cluster = with_controller(30, controller);
        for variant in [KafkaVariant::Stock, KafkaVariant::Patched] {
            assert_eq!(refusals(&cluster, &upgrade(MV, 33), variant), NO_REFUSALS);
        }
        // share.version came with 4.1.
        let later = upgrade("share.version", 1);
        let blocked = [unsupported_by_controller(9, (0, 0))];
        assert_eq!(refusals(&cluster, &later, KafkaVariant::Stock), blocked);
        let marker = refusals(&cluster, &later, KafkaVariant::Patched);
        assert_eq!(marker, if is_decommissioned { &[][..] } else { &blocked[..] });
    }
}

/// A decommissioned id in controller.quorum.voters blocks patched Kafka, even with open ranges that
/// stock Kafka accepts.
#[test]
fn decommissioned_static_voter_blocks_patched_kafka() {
    let mut cluster = with_controller(25, decommissioned(9, permissive_ranges(R44)));
    cluster.static_voters.ids = vec![1, 2, 3, 9];
    let asked = upgrade(MV, 26);
    assert_eq!(refusals(&cluster, &asked, KafkaVariant::Stock), NO_REFUSALS);
    let missing = Refusal::NotRegistered { id: 9, decommissioned: true };
    assert_eq!(refusals(&cluster, &asked, KafkaVariant::Patched), [missing]);
    // With kept ranges both refuse, each for its own reason.
    cluster.controllers.insert(9, decommissioned(9, supported_ranges_of_release(R40)));
    assert_eq!(
        refusals(&cluster, &asked, KafkaVariant::Stock),
        [unsupported_by_controller(9, (7, 25))]
    );
    assert_eq!(refusals(&cluster, &asked, KafkaVariant::Patched).len(), 1);
}

#[test]
fn static_voters_except_leader_must_be_registered() {
    let mut cluster = cluster(25);
    cluster.static_voters.ids = vec![1, 2, 3, 7];
    cluster.controllers.remove(&1);
    let missing = Refusal::NotRegistered { id: 7, decommissioned: false };
    for variant in [KafkaVariant::Stock, KafkaVariant::Patched] {
        assert_eq!(refusals(&cluster, &upgrade(MV, 26), variant), std::slice::from_ref(&missing));
    }
    // If the leader is unknown, no voter is exempt.
    cluster.active_controller.leader = None;
    assert_eq!(refusals(&cluster, &upgrade(MV, 26), KafkaVariant::Stock).len(), 2);
}

/// The active controller is checked by its software, not its registration, even if it is
/// decommissioned.
#[test]
fn active_controller_is_checked_by_release() {
    let mut cluster = cluster(25);
    cluster.controllers.insert(1, decommissioned(1, Arc::default()));
    assert_eq!(refusals(&cluster, &upgrade(MV, 26), KafkaVariant::Stock), NO_REFUSALS);
    cluster.active_controller.supported_ranges = supported_ranges_of_release(R40);
    let refusal = Refusal::Unsupported { node: BlockingNode::ActiveController, range: (7, 25) };
    assert_eq!(refusals(&cluster, &upgrade(MV, 26), KafkaVariant::Patched), [refusal]);
}

/// The level before the change determines whether controllers are checked.
#[test]
fn controllers_are_unchecked_below_level_15() {
    let stale = with_controller(14, node_with_ranges(9, supported_ranges_of_release(R37)));
    assert_eq!(refusals(&stale, &upgrade(MV, 33), KafkaVariant::Stock), NO_REFUSALS);
    let counted = with_controller(15, node_with_ranges(9, supported_ranges_of_release(R37)));
    assert_eq!(
        refusals(&counted, &upgrade(MV, 33), KafkaVariant::Stock),
        [unsupported_by_controller(9, (1, 19))]
    );
}

/// Stale brokers count, fenced or not, on both stock and patched Kafka.
#[test]
fn every_registered_broker_counts() {
    let mut cluster = cluster(14);
    let gone =
        RegisteredNode { fenced: true, ..node_with_ranges(5, supported_ranges_of_release(R37)) };
    cluster.brokers.insert(5, gone);
    let blocked = Refusal::Unsupported { node: BlockingNode::Broker(5), range: (1, 19) };
    for variant in [KafkaVariant::Stock, KafkaVariant::Patched] {
        assert_eq!(refusals(&cluster, &upgrade(MV, 20), variant), std::slice::from_ref(&blocked));
    }
}

// Checked against the real class: 29 to 23 is accepted; 30 to 29 is refused, even as an unsafe
// downgrade.
#[test]
fn downgrade_cannot_cross_metadata_changes() {
    let stock = |from, to, kind| {
        refusals(&cluster(from), &feature_change(MV, to, kind), KafkaVariant::Stock)
    };
    use UpgradeType as K;
    assert_eq!(stock(29, 23, K::SafeDowngrade), NO_REFUSALS);
    assert_eq!(stock(29, 23, K::Upgrade), [Refusal::IsDowngrade]);
    for kind in [K::SafeDowngrade, K::UnsafeDowngrade] {
        let crossed = Refusal::CrossesMetadataChange { level: 30 };
        assert_eq!(stock(30, 29, kind), [crossed]);
    }
    assert_eq!(stock(29, 30, K::SafeDowngrade), [Refusal::IsUpgrade]);
    assert_eq!(stock(29, 29, K::UnsafeDowngrade), NO_REFUSALS);
    let refusal = Refusal::Unsupported { node: BlockingNode::ActiveController, range: (7, 33) };
    assert_eq!(stock(33, 34, K::Upgrade).first(), Some(&refusal));
}

#[test]
fn other_features_check_levels_and_dependencies() {
    let at = |level| cluster(level);
    let stock = |cluster: &ClusterFeatures, changes: &[FeatureChange]| {
        refusals(cluster, changes, KafkaVariant::Stock)
    };
    let elr = upgrade("eligible.leader.replicas.version", 1);
    let needs = Refusal::Requires { feature: MV, required_level: 23, level_after_request: 22 };
    assert_eq!(stock(&at(22), &elr), [needs]);
    assert_eq!(stock(&at(23), &elr), NO_REFUSALS);
    // A change in the same request satisfies the dependency.
    assert_eq!(stock(&at(22), &[elr, upgrade(MV, 25)].concat()), NO_REFUSALS);
    // Dependencies are checked only for the feature being set, not when a dependency is lowered.
    assert_eq!(stock(&at(30), &upgrade("no.such", 0)), [Refusal::NotAFeature]);
    assert_eq!(stock(&at(30), &upgrade("group.version", -1)), [Refusal::Negative]);
    let beyond = stock(&at(30), &upgrade("group.version", 2));
    assert_eq!(beyond.last(), Some(&Refusal::NotALevel));
}

#[test]
fn kraft_version_cannot_be_downgraded() {
    let mut cluster = cluster(25);
    let ask = |cluster: &ClusterFeatures, level, kind| {
        let verdicts = decide_updates(
            cluster,
            &feature_change("kraft.version", level, kind),
            KafkaVariant::Stock,
        );
        let verdict = verdicts.into_iter().next().unwrap();
        (verdict.refusals, verdict.conditions)
    };
    use UpgradeType as K;
    assert_eq!(ask(&cluster, 1, K::Upgrade), (vec![], vec![]));
    assert_eq!(ask(&cluster, 0, K::UnsafeDowngrade).0, [Refusal::DowngradeUnsupported]);
    cluster.kraft_version = 0;
    let upgrade = ask(&cluster, 1, K::Upgrade);
    assert_eq!(upgrade, (vec![], vec![UpdateCondition::EveryVoterUp]));
    assert_eq!(ask(&cluster, 1, K::SafeDowngrade).0, [Refusal::IsUpgrade]);
    cluster.active_controller.release = Some(R40);
    assert_eq!(ask(&cluster, 1, K::Upgrade), (vec![], vec![UpdateCondition::NoEffect]));
}

/// From 4.5 on each live voter must be registered, and no longer each id of
/// controller.quorum.voters.
#[test]
fn release_4_5_checks_live_voters() {
    let mut cluster = cluster(33);
    cluster.static_voters.ids = vec![1, 2, 9];
    let missing = |id| [Refusal::NotRegistered { id, decommissioned: false }];
    assert_eq!(refusals(&cluster, &upgrade(MV, 33), KafkaVariant::Stock), missing(9));
    cluster.active_controller.release = Some(crate::kafka::levels::NEXT_RELEASE);
    assert_eq!(refusals(&cluster, &upgrade(MV, 33), KafkaVariant::Stock), NO_REFUSALS);
    cluster.controllers.remove(&3);
    assert_eq!(refusals(&cluster, &upgrade(MV, 33), KafkaVariant::Stock), missing(3));
}

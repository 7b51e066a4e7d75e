//! Hand-built clusters for each rule on decommissioned controllers, and a property test for remedies.

use super::cluster::release_ranges;
use super::*;
use crate::base::ids::Epoch;
use crate::kafka::releases::Release;
use std::collections::BTreeMap;
use std::sync::Arc;

const R37: Release = Release::new(3, 7);
const R40: Release = Release::new(4, 0);
const R43: Release = Release::new(4, 3);
const R44: Release = Release::new(4, 4);

fn member(id: i32, ranges: Arc<SupportedRanges>) -> RegisteredNode {
    RegisteredNode { id, ranges, decommissioned: false, fenced: false, repeated: Vec::new(), registration: None }
}

fn decommissioned(id: i32, ranges: Arc<SupportedRanges>) -> RegisteredNode {
    RegisteredNode { decommissioned: true, ..member(id, ranges) }
}

/// The ranges of a release, each extended to 32767.
fn permissive(release: Release) -> Arc<SupportedRanges> {
    let ranges = release_ranges(release);
    let open = ranges.iter().map(|(name, (min, _))| (name.clone(), (*min, i16::MAX)));
    Arc::new(open.collect())
}

/// Controllers 1 to 3 and broker 4 on 4.4, finalized at a level; controller 1 leads.
fn cluster(level: i16) -> FeatureState {
    let on_44 = |id| (id, member(id, release_ranges(R44)));
    FeatureState {
        metadata_version: Some(level),
        kraft_version: 1,
        features: BTreeMap::new(),
        brokers: [on_44(4)].into(),
        controllers: [on_44(1), on_44(2), on_44(3)].into(),
        active_controller: ActiveController {
            leader: Some(Leader { id: 1, epoch: Epoch(1) }),
            release: Some(R44),
            ranges: release_ranges(R44),
            source: RangeSource::Given,
        },
        static_voters: StaticVoters { ids: Vec::new(), source: VoterSource::Nowhere },
        live_voters: Some(vec![1, 2, 3]),
        migrates: false,
        left_behind: Vec::new(),
    }
}

/// Like `cluster`, plus a controller that is not a voter.
fn with_controller(level: i16, controller: RegisteredNode) -> FeatureState {
    let mut cluster = cluster(level);
    cluster.controllers.insert(controller.id, controller);
    cluster
}

fn upgrade(feature: &str, level: i16) -> Vec<FeatureChange> {
    ask(feature, level, UpgradeType::Upgrade)
}

fn ask(feature: &str, level: i16, kind: UpgradeType) -> Vec<FeatureChange> {
    vec![FeatureChange { feature: feature.into(), level, kind }]
}

fn refusals(cluster: &FeatureState, changes: &[FeatureChange], variant: KafkaVariant) -> Vec<Refusal> {
    let verdicts = decide(cluster, changes, variant);
    verdicts.into_iter().flat_map(|v| v.refusals).collect()
}

fn blocks(id: i32, range: (i16, i16)) -> Refusal {
    Refusal::Unsupported { node: BlockingNode::Controller(id), range }
}

const NONE: [Refusal; 0] = [];
const MV: &str = "metadata.version";

/// A decommissioned controller that keeps its ranges blocks stock Kafka only for levels outside them.
#[test]
fn decommissioned_with_ranges_blocks_stock_outside_them() {
    let a = with_controller(25, decommissioned(9, release_ranges(R40)));
    let asked = upgrade(MV, 26);
    assert_eq!(refusals(&a, &asked, KafkaVariant::Stock), [blocks(9, (7, 25))]);
    assert_eq!(refusals(&a, &asked, KafkaVariant::Patched), NONE);
    assert_eq!(refusals(&a, &upgrade(MV, 25), KafkaVariant::Stock), NONE);
}

/// A decommissioned controller without ranges blocks every level above 0 on stock Kafka.
#[test]
fn decommissioned_without_ranges_blocks_stock_at_every_level() {
    let bare = with_controller(25, decommissioned(9, Arc::default()));
    for asked in [upgrade(MV, 25), upgrade(MV, 26), upgrade("group.version", 1)] {
        assert_eq!(refusals(&bare, &asked, KafkaVariant::Stock), [blocks(9, (0, 0))]);
        assert_eq!(refusals(&bare, &asked, KafkaVariant::Patched), NONE);
    }
    // Level 0 is in 0 to 0.
    assert_eq!(refusals(&bare, &upgrade("group.version", 0), KafkaVariant::Stock), NONE);
}

/// Open ranges cover the features known when they were written. A later feature is absent, so it is blocked.
#[test]
fn open_ranges_cover_only_listed_features() {
    let open = permissive(R40);
    for controller in [member(9, open.clone()), decommissioned(9, open.clone())] {
        let is_decommissioned = controller.decommissioned;
        let cluster = with_controller(30, controller);
        for variant in [KafkaVariant::Stock, KafkaVariant::Patched] {
            assert_eq!(refusals(&cluster, &upgrade(MV, 33), variant), NONE);
        }
        // share.version came with 4.1.
        let later = upgrade("share.version", 1);
        let blocked = [blocks(9, (0, 0))];
        assert_eq!(refusals(&cluster, &later, KafkaVariant::Stock), blocked);
        let marker = refusals(&cluster, &later, KafkaVariant::Patched);
        assert_eq!(marker, if is_decommissioned { &[][..] } else { &blocked[..] });
    }
}

/// A decommissioned id in controller.quorum.voters blocks patched Kafka, even with open ranges that stock Kafka
/// accepts.
#[test]
fn decommissioned_static_voter_blocks_patched_kafka() {
    let mut cluster = with_controller(25, decommissioned(9, permissive(R44)));
    cluster.static_voters.ids = vec![1, 2, 3, 9];
    let asked = upgrade(MV, 26);
    assert_eq!(refusals(&cluster, &asked, KafkaVariant::Stock), NONE);
    let missing = Refusal::NotRegistered { id: 9, decommissioned: true };
    assert_eq!(refusals(&cluster, &asked, KafkaVariant::Patched), [missing]);
    // With kept ranges both refuse, each for its own reason.
    cluster.controllers.insert(9, decommissioned(9, release_ranges(R40)));
    assert_eq!(refusals(&cluster, &asked, KafkaVariant::Stock), [blocks(9, (7, 25))]);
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

/// The active controller is checked by its software, not its registration, even if it is decommissioned.
#[test]
fn active_controller_is_checked_by_release() {
    let mut cluster = cluster(25);
    cluster.controllers.insert(1, decommissioned(1, Arc::default()));
    assert_eq!(refusals(&cluster, &upgrade(MV, 26), KafkaVariant::Stock), NONE);
    cluster.active_controller.ranges = release_ranges(R40);
    let own = Refusal::Unsupported { node: BlockingNode::ActiveController, range: (7, 25) };
    assert_eq!(refusals(&cluster, &upgrade(MV, 26), KafkaVariant::Patched), [own]);
}

/// The level before the change determines whether controllers are checked.
#[test]
fn controllers_are_unchecked_below_level_15() {
    let stale = with_controller(14, member(9, release_ranges(R37)));
    assert_eq!(refusals(&stale, &upgrade(MV, 33), KafkaVariant::Stock), NONE);
    let counted = with_controller(15, member(9, release_ranges(R37)));
    assert_eq!(refusals(&counted, &upgrade(MV, 33), KafkaVariant::Stock), [blocks(9, (1, 19))]);
}

/// Stale brokers count, fenced or not, on both stock and patched Kafka.
#[test]
fn every_registered_broker_counts() {
    let mut cluster = cluster(14);
    let gone = RegisteredNode { fenced: true, ..member(5, release_ranges(R37)) };
    cluster.brokers.insert(5, gone);
    let blocked = Refusal::Unsupported { node: BlockingNode::Broker(5), range: (1, 19) };
    for variant in [KafkaVariant::Stock, KafkaVariant::Patched] {
        assert_eq!(refusals(&cluster, &upgrade(MV, 20), variant), std::slice::from_ref(&blocked));
    }
}

// Checked against the real class: 29 to 23 is accepted; 30 to 29 is refused, even as an unsafe downgrade.
#[test]
fn downgrade_cannot_cross_metadata_changes() {
    let stock = |from, to, kind| refusals(&cluster(from), &ask(MV, to, kind), KafkaVariant::Stock);
    use UpgradeType as K;
    assert_eq!(stock(29, 23, K::SafeDowngrade), NONE);
    assert_eq!(stock(29, 23, K::Upgrade), [Refusal::Lowers]);
    for kind in [K::SafeDowngrade, K::UnsafeDowngrade] {
        let crossed = Refusal::CrossesChange { level: 30 };
        assert_eq!(stock(30, 29, kind), [crossed]);
    }
    assert_eq!(stock(29, 30, K::SafeDowngrade), [Refusal::Raises]);
    assert_eq!(stock(29, 29, K::UnsafeDowngrade), NONE);
    let own = Refusal::Unsupported { node: BlockingNode::ActiveController, range: (7, 33) };
    assert_eq!(stock(33, 34, K::Upgrade).first(), Some(&own));
    assert_eq!(DowngradeLoss::lowest_reachable(29).map(|l| l.0), Some(23));
    assert_eq!(DowngradeLoss::lowest_reachable(33).map(|l| l.0), Some(33));
}

#[test]
fn other_features_check_levels_and_dependencies() {
    let at = |level| cluster(level);
    let stock = |cluster: &FeatureState, changes: &[FeatureChange]| refusals(cluster, changes, KafkaVariant::Stock);
    let elr = upgrade("eligible.leader.replicas.version", 1);
    let needs = Refusal::Requires { feature: MV, level: 23, has: 22 };
    assert_eq!(stock(&at(22), &elr), [needs]);
    assert_eq!(stock(&at(23), &elr), NONE);
    // A change in the same request satisfies the dependency.
    assert_eq!(stock(&at(22), &[elr, upgrade(MV, 25)].concat()), NONE);
    // Dependencies are checked only for the feature being set, not when a dependency is lowered.
    assert_eq!(stock(&at(30), &upgrade("no.such", 0)), [Refusal::NotAFeature]);
    assert_eq!(stock(&at(30), &upgrade("group.version", -1)), [Refusal::Negative]);
    let beyond = stock(&at(30), &upgrade("group.version", 2));
    assert_eq!(beyond.last(), Some(&Refusal::NotALevel));
}

#[test]
fn kraft_version_cannot_be_downgraded() {
    let mut cluster = cluster(25);
    let ask = |cluster: &FeatureState, level, kind| {
        let verdicts = decide(cluster, &ask("kraft.version", level, kind), KafkaVariant::Stock);
        let verdict = verdicts.into_iter().next().unwrap();
        (verdict.refusals, verdict.conditions)
    };
    use UpgradeType as K;
    assert_eq!(ask(&cluster, 1, K::Upgrade), (vec![], vec![]));
    assert_eq!(ask(&cluster, 0, K::UnsafeDowngrade).0, [Refusal::NoWayBack]);
    cluster.kraft_version = 0;
    let upgrade = ask(&cluster, 1, K::Upgrade);
    assert_eq!(upgrade, (vec![], vec![Condition::EveryVoterUp]));
    assert_eq!(ask(&cluster, 1, K::SafeDowngrade).0, [Refusal::Raises]);
    cluster.active_controller.release = Some(R40);
    assert_eq!(ask(&cluster, 1, K::Upgrade), (vec![], vec![Condition::NoEffect]));
}

fn remedy_for(cluster: &FeatureState, changes: Vec<FeatureChange>, variant: KafkaVariant) -> Remedy {
    let request = Request { changes, ..Request::default() };
    find_remedy(cluster, &request, variant)
}

/// Controllers: decommission-controller (patched Kafka) below level 33, unregister-controller from 33 on; remove the id
/// from controller.quorum.voters first. Brokers: unregister.
#[test]
fn remedy_depends_on_level_and_variant() {
    let stale = |level| with_controller(level, member(9, release_ranges(R43)));
    let asked = || upgrade("share.version", 2);
    let run = |who| RemedyAction::RunRelease { node: who, release: R44 };
    let actions = |cluster: &FeatureState, variant| remedy_for(cluster, asked(), variant).actions;
    let ninth = BlockingNode::Controller(9);
    assert_eq!(actions(&stale(32), KafkaVariant::Stock), [run(ninth)]);
    assert_eq!(actions(&stale(32), KafkaVariant::Patched), [RemedyAction::Decommission { id: 9 }]);
    for variant in [KafkaVariant::Stock, KafkaVariant::Patched] {
        assert_eq!(actions(&stale(33), variant), [RemedyAction::UnregisterController { id: 9 }]);
    }
    // A voter is never removed.
    let mut voter = stale(33);
    voter.live_voters = Some(vec![1, 2, 3, 9]);
    assert_eq!(actions(&voter, KafkaVariant::Patched), [run(ninth)]);
    let mut listed = with_controller(33, decommissioned(9, release_ranges(R44)));
    listed.static_voters.ids = vec![9];
    assert_eq!(actions(&listed, KafkaVariant::Patched), [RemedyAction::LeaveStaticVoters { id: 9 }]);
    let mut gone = cluster(33);
    let broker = RegisteredNode { fenced: true, ..member(5, release_ranges(R43)) };
    gone.brokers.insert(5, broker);
    assert_eq!(actions(&gone, KafkaVariant::Stock), [RemedyAction::UnregisterBroker { id: 5 }]);
    gone.brokers.get_mut(&5).unwrap().fenced = false;
    assert_eq!(actions(&gone, KafkaVariant::Stock), [run(BlockingNode::Broker(5))]);
}

#[test]
fn impossible_requests_have_no_remedy() {
    for (from, asked) in [
        (30, ask(MV, 29, UpgradeType::SafeDowngrade)),
        (30, upgrade(MV, 29)),
        (30, upgrade(MV, 99)),
        (30, upgrade("no.such", 1)),
        (30, ask("kraft.version", 0, UpgradeType::SafeDowngrade)),
    ] {
        let found = remedy_for(&cluster(from), asked.clone(), KafkaVariant::Stock);
        assert!(found.actions.is_empty(), "{asked:?}: {found:?}");
        assert!(!found.unresolved.is_empty(), "{asked:?}");
    }
}

/// A release implies features that the user may not need.
#[test]
fn remedy_drops_features_implied_by_release() {
    let mut cluster = cluster(24);
    cluster.features.insert("group.version".into(), 1);
    let request = Request::parse(&["4.0-IV1".to_owned()], UpgradeType::SafeDowngrade).unwrap();
    // transaction.version 0 and group.version 1 are the current levels, so nothing is raised.
    assert!(refusals(&cluster, &request.changes, KafkaVariant::Stock).is_empty());
    cluster.features.clear();
    let found = find_remedy(&cluster, &request, KafkaVariant::Stock);
    let left_out = RemedyAction::LeaveOut { feature: "group.version".into() };
    assert_eq!(found.actions, [left_out]);
}

/// A pseudorandom number generator (SplitMix64).
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        let end = u64::try_from(end).unwrap();
        usize::try_from((z ^ (z >> 31)).checked_rem(end).unwrap()).unwrap()
    }

    fn pick<T: Clone>(&mut self, from: &[T]) -> T {
        from[self.below(from.len())].clone()
    }

    fn cluster(&mut self) -> FeatureState {
        let mut cluster = cluster(self.pick(&[14, 15, 21, 25, 30, 32, 33]));
        let releases = [R37, R40, R43, R44];
        for id in 4..8 {
            let release = self.pick(&releases);
            let fenced = self.below(2) == 0;
            let broker = RegisteredNode { fenced, ..member(id, release_ranges(release)) };
            cluster.brokers.insert(id, broker);
        }
        for id in 2..10 {
            let release = self.pick(&releases);
            let ranges = match self.below(4) {
                0 => permissive(release),
                1 => Arc::default(),
                _ => release_ranges(release),
            };
            let controller = RegisteredNode { decommissioned: self.below(3) == 0, ..member(id, ranges) };
            cluster.controllers.insert(id, controller);
        }
        for id in 1..12 {
            if self.below(4) == 0 {
                cluster.static_voters.ids.push(id);
            }
        }
        cluster.kraft_version = i16::from(self.below(2) == 0);
        if cluster.kraft_version == 0 {
            cluster.live_voters = None;
        }
        if self.below(3) == 0 {
            cluster.active_controller.release = Some(R40);
            cluster.active_controller.ranges = release_ranges(R40);
        }
        if self.below(2) == 0 {
            cluster.features.insert("group.version".into(), 1);
        }
        cluster
    }

    fn request(&mut self) -> Request {
        let kind = self.pick(&[UpgradeType::Upgrade, UpgradeType::Upgrade, UpgradeType::SafeDowngrade]);
        let args: &[&str] = self.pick(&[
            &["4.4"][..],
            &["4.1"],
            &["3.9"],
            &["4.0-IV1"],
            &["metadata.version=26"],
            &["metadata.version=24"],
            &["group.version=1", "transaction.version=2"],
            &["eligible.leader.replicas.version=1"],
            &["kraft.version=1"],
            &["share.version=2", "group.version=0", "no.such=1"],
        ]);
        let args: Vec<String> = args.iter().map(|&w| w.to_owned()).collect();
        Request::parse(&args, kind).unwrap()
    }
}

/// The request passes with all actions, and fails if any one is omitted.
#[test]
fn remedy_is_sufficient_and_minimal() {
    let mut random = Random(7);
    let (mut cured, mut stuck) = (0, 0);
    for round in 0..4000 {
        let (cluster, request) = (random.cluster(), random.request());
        for variant in [KafkaVariant::Stock, KafkaVariant::Patched] {
            if refusals(&cluster, &request.changes, variant).is_empty() {
                continue;
            }
            let found = find_remedy(&cluster, &request, variant);
            if found.actions.is_empty() {
                assert!(!found.unresolved.is_empty(), "round {round}");
                stuck += 1;
                continue;
            }
            // The actions before the one that is left out are applied only once.
            let (mut done, mut changes) = (cluster.clone(), request.changes.clone());
            for (n, spared) in found.actions.iter().enumerate() {
                let (mut without, mut asked) = (done.clone(), changes.clone());
                for action in &found.actions[n + 1..] {
                    action.apply(&mut without, &mut asked);
                }
                assert_ne!(refusals(&without, &asked, variant), NONE, "round {round}: {spared:?} is not needed");
                spared.apply(&mut done, &mut changes);
            }
            assert_eq!(refusals(&done, &changes, variant), NONE, "round {round}: {found:?}");
            cured += 1;
        }
    }
    assert!(cured > 2000 && stuck > 200, "{cured} cured, {stuck} stuck");
}

/// From 4.5 on each live voter must be registered, and no longer each id of controller.quorum.voters.
#[test]
fn release_4_5_checks_live_voters() {
    let mut cluster = cluster(33);
    cluster.static_voters.ids = vec![1, 2, 9];
    let missing = |id| [Refusal::NotRegistered { id, decommissioned: false }];
    assert_eq!(refusals(&cluster, &upgrade(MV, 33), KafkaVariant::Stock), missing(9));
    cluster.active_controller.release = Some(crate::kafka::levels::NEXT_RELEASE.0);
    assert_eq!(refusals(&cluster, &upgrade(MV, 33), KafkaVariant::Stock), NONE);
    cluster.controllers.remove(&3);
    assert_eq!(refusals(&cluster, &upgrade(MV, 33), KafkaVariant::Stock), missing(3));
}

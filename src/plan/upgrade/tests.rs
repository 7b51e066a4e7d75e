//! Remedies for synthetic clusters, and a property test on random ones.

use super::remedy::{Remedy, RemedyAction, find_remedy};
use crate::predict::upgrade::tests::*;
use crate::predict::upgrade::*;
use std::sync::Arc;

fn remedy_for(
    cluster: &ClusterFeatures,
    changes: Vec<FeatureChange>,
    variant: KafkaVariant,
) -> Remedy {
    let request = Request { changes, ..Request::default() };
    find_remedy(cluster, &request, variant)
}

/// Controllers: decommission-controller (patched Kafka) below level 33, unregister-controller from
/// 33 on; remove the id from controller.quorum.voters first. Brokers: unregister.
#[test]
fn remedy_depends_on_level_and_variant() {
    let stale =
        |level| with_controller(level, node_with_ranges(9, supported_ranges_of_release(R43)));
    let asked = || upgrade("share.version", 2);
    let run = |node| RemedyAction::RunRelease { node, release: R44 };
    let actions =
        |cluster: &ClusterFeatures, variant| remedy_for(cluster, asked(), variant).actions;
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
    // Nor is a controller that may be one.
    voter.live_voters = None;
    voter.static_voters.ids.clear();
    assert_eq!(actions(&voter, KafkaVariant::Patched), [run(ninth)]);
    let mut listed = with_controller(33, decommissioned(9, supported_ranges_of_release(R44)));
    listed.static_voters.ids = vec![9];
    assert_eq!(
        actions(&listed, KafkaVariant::Patched),
        [RemedyAction::LeaveStaticVoters { id: 9 }]
    );
    let mut gone = cluster(33);
    let broker =
        RegisteredNode { fenced: true, ..node_with_ranges(5, supported_ranges_of_release(R43)) };
    gone.brokers.insert(5, broker);
    assert_eq!(actions(&gone, KafkaVariant::Stock), [RemedyAction::UnregisterBroker { id: 5 }]);
    gone.brokers.get_mut(&5).unwrap().fenced = false;
    assert_eq!(actions(&gone, KafkaVariant::Stock), [run(BlockingNode::Broker(5))]);
}

#[test]
fn impossible_requests_have_no_remedy() {
    for (from, asked) in [
        (30, feature_change(MV, 29, UpgradeType::SafeDowngrade)),
        (30, upgrade(MV, 29)),
        (30, upgrade(MV, 99)),
        (30, upgrade("no.such", 1)),
        (30, feature_change("kraft.version", 0, UpgradeType::SafeDowngrade)),
    ] {
        assert_ne!(refusals(&cluster(from), &asked, KafkaVariant::Stock), NO_REFUSALS, "{asked:?}");
        let found = remedy_for(&cluster(from), asked.clone(), KafkaVariant::Stock);
        assert!(found.actions.is_empty(), "{asked:?}: {found:?}");
    }
}

/// A release implies features that the user may not need.
#[test]
fn remedy_drops_features_implied_by_release() {
    let mut cluster = cluster(24);
    cluster.other_feature_levels.insert("group.version".into(), 1);
    let request = Request::parse(&["4.0-IV1".to_owned()], UpgradeType::SafeDowngrade).unwrap();
    // transaction.version 0 and group.version 1 are the current levels, so nothing is raised.
    assert!(refusals(&cluster, &request.changes, KafkaVariant::Stock).is_empty());
    cluster.other_feature_levels.clear();
    let found = find_remedy(&cluster, &request, KafkaVariant::Stock);
    let left_out = RemedyAction::DropFeature { feature: "group.version".into() };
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

    fn cluster(&mut self) -> ClusterFeatures {
        let mut cluster = cluster(self.pick(&[14, 15, 21, 25, 30, 32, 33]));
        let releases = [R37, R40, R43, R44];
        for id in 4..8 {
            let release = self.pick(&releases);
            let fenced = self.below(2) == 0;
            let broker = RegisteredNode {
                fenced,
                ..node_with_ranges(id, supported_ranges_of_release(release))
            };
            cluster.brokers.insert(id, broker);
        }
        for id in 2..10 {
            let release = self.pick(&releases);
            let ranges = match self.below(4) {
                0 => permissive_ranges(release),
                1 => Arc::default(),
                _ => supported_ranges_of_release(release),
            };
            let controller = RegisteredNode {
                decommissioned: self.below(3) == 0,
                ..node_with_ranges(id, ranges)
            };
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
            cluster.active_controller.supported_ranges = supported_ranges_of_release(R40);
        }
        if self.below(2) == 0 {
            cluster.other_feature_levels.insert("group.version".into(), 1);
        }
        cluster
    }

    fn request(&mut self) -> Request {
        let kind =
            self.pick(&[UpgradeType::Upgrade, UpgradeType::Upgrade, UpgradeType::SafeDowngrade]);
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

#[test]
fn remedy_is_sufficient_and_minimal() {
    check_random_remedies(200, 0);
}

#[test]
#[ignore = "slow"]
fn remedy_is_sufficient_and_minimal_in_many_clusters() {
    check_random_remedies(4000, 200);
}

/// The request passes with all actions, and fails if any one is omitted. More than `min_stuck`
/// requests must have no remedy.
fn check_random_remedies(rounds: usize, min_stuck: usize) {
    let mut random = Random(7);
    let mut cured = 0;
    let mut stuck = 0;
    for round in 0..rounds {
        let cluster = random.cluster();
        let request = random.request();
        for variant in [KafkaVariant::Stock, KafkaVariant::Patched] {
            if refusals(&cluster, &request.changes, variant).is_empty() {
                continue;
            }
            let found = find_remedy(&cluster, &request, variant);
            if found.actions.is_empty() {
                stuck += 1;
                continue;
            }
            // The actions before the one that is left out are applied only once.
            let mut done = cluster.clone();
            let mut changes = request.changes.clone();
            for (n, spared) in found.actions.iter().enumerate() {
                let mut without = done.clone();
                let mut asked = changes.clone();
                for action in &found.actions[n + 1..] {
                    action.apply(&mut without, &mut asked);
                }
                assert_ne!(
                    refusals(&without, &asked, variant),
                    NO_REFUSALS,
                    "round {round}: {spared:?} is not needed"
                );
                spared.apply(&mut done, &mut changes);
            }
            assert_eq!(refusals(&done, &changes, variant), NO_REFUSALS, "round {round}: {found:?}");
            cured += 1;
        }
    }
    assert!(cured > rounds / 2 && stuck > min_stuck, "{cured} cured, {stuck} stuck");
}

//! Hand-built clusters for each rule on decommissioned controllers, and a property test for remedies.

use super::cluster::ranges_of;
use super::*;
use crate::ids::Epoch;
use crate::kafka::releases::Release;
use std::collections::BTreeMap;
use std::sync::Arc;

const R37: Release = Release::new(3, 7);
const R40: Release = Release::new(4, 0);
const R43: Release = Release::new(4, 3);
const R44: Release = Release::new(4, 4);

fn member(id: i32, ranges: Arc<Ranges>) -> Member {
    Member { id, ranges, decommissioned: false, fenced: false, repeated: Vec::new(), registration: None }
}

fn decommissioned(id: i32, ranges: Arc<Ranges>) -> Member {
    Member { decommissioned: true, ..member(id, ranges) }
}

/// The ranges of a release, each extended to 32767.
fn permissive(release: Release) -> Arc<Ranges> {
    let ranges = ranges_of(release);
    let open = ranges.iter().map(|(name, (min, _))| (name.clone(), (*min, i16::MAX)));
    Arc::new(open.collect())
}

/// Controllers 1 to 3 and broker 4 on 4.4, finalized at a level; controller 1 leads.
fn cluster(level: i16) -> Cluster {
    let on_44 = |id| (id, member(id, ranges_of(R44)));
    Cluster {
        metadata_version: Some(level),
        kraft_version: 1,
        features: BTreeMap::new(),
        brokers: [on_44(4)].into(),
        controllers: [on_44(1), on_44(2), on_44(3)].into(),
        local: Local {
            leader: Some(Leader { id: 1, epoch: Epoch(1) }),
            release: Some(R44),
            ranges: ranges_of(R44),
            source: RangeSource::Given,
        },
        static_voters: StaticVoters { ids: Vec::new(), source: VoterSource::Nowhere },
        live_voters: Some(vec![1, 2, 3]),
        migrates: false,
        left_behind: Vec::new(),
    }
}

/// Like `cluster`, plus a controller that is not a voter.
fn with(level: i16, controller: Member) -> Cluster {
    let mut cluster = cluster(level);
    cluster.controllers.insert(controller.id, controller);
    cluster
}

fn up(feature: &str, level: i16) -> Vec<Change> {
    ask(feature, level, Kind::Upgrade)
}

fn ask(feature: &str, level: i16, kind: Kind) -> Vec<Change> {
    vec![Change { feature: feature.into(), level, kind }]
}

fn refusals(cluster: &Cluster, changes: &[Change], reading: Reading) -> Vec<Refusal> {
    let verdicts = decide(cluster, changes, reading);
    verdicts.into_iter().flat_map(|v| v.refusals).collect()
}

fn blocks(id: i32, range: (i16, i16)) -> Refusal {
    Refusal::Unsupported { who: Who::Controller(id), range }
}

const NONE: [Refusal; 0] = [];
const MV: &str = "metadata.version";

/// A decommissioned controller that keeps its ranges blocks stock Kafka only for levels outside them.
#[test]
fn a_mark_beside_kept_ranges_blocks_stock_only_when_they_are_too_short() {
    let a = with(25, decommissioned(9, ranges_of(R40)));
    let asked = up(MV, 26);
    assert_eq!(refusals(&a, &asked, Reading::Stock), [blocks(9, (7, 25))]);
    assert_eq!(refusals(&a, &asked, Reading::Patched), NONE);
    assert_eq!(refusals(&a, &up(MV, 25), Reading::Stock), NONE);
}

/// A decommissioned controller without ranges blocks every level above 0 on stock Kafka.
#[test]
fn a_bare_mark_blocks_stock_whatever_is_asked() {
    let bare = with(25, decommissioned(9, Arc::default()));
    for asked in [up(MV, 25), up(MV, 26), up("group.version", 1)] {
        assert_eq!(refusals(&bare, &asked, Reading::Stock), [blocks(9, (0, 0))]);
        assert_eq!(refusals(&bare, &asked, Reading::Patched), NONE);
    }
    // Level 0 is in 0 to 0.
    assert_eq!(refusals(&bare, &up("group.version", 0), Reading::Stock), NONE);
}

/// Open ranges cover the features known when they were written. A later feature is absent, so it is blocked.
#[test]
fn permissive_ranges_pass_for_the_features_that_they_name() {
    let open = permissive(R40);
    for controller in [member(9, open.clone()), decommissioned(9, open.clone())] {
        let is_decommissioned = controller.decommissioned;
        let cluster = with(30, controller);
        for reading in [Reading::Stock, Reading::Patched] {
            assert_eq!(refusals(&cluster, &up(MV, 33), reading), NONE);
        }
        // share.version came with 4.1.
        let later = up("share.version", 1);
        let blocked = [blocks(9, (0, 0))];
        assert_eq!(refusals(&cluster, &later, Reading::Stock), blocked);
        let marker = refusals(&cluster, &later, Reading::Patched);
        assert_eq!(marker, if is_decommissioned { &[][..] } else { &blocked[..] });
    }
}

/// A decommissioned id in controller.quorum.voters blocks patched Kafka, even with open ranges that stock Kafka
/// accepts.
#[test]
fn a_marked_static_voter_blocks_the_reader_with_the_rule() {
    let mut cluster = with(25, decommissioned(9, permissive(R44)));
    cluster.static_voters.ids = vec![1, 2, 3, 9];
    let asked = up(MV, 26);
    assert_eq!(refusals(&cluster, &asked, Reading::Stock), NONE);
    let missing = Refusal::NotRegistered { id: 9, decommissioned: true };
    assert_eq!(refusals(&cluster, &asked, Reading::Patched), [missing]);
    // With kept ranges both refuse, each for its own reason.
    cluster.controllers.insert(9, decommissioned(9, ranges_of(R40)));
    assert_eq!(refusals(&cluster, &asked, Reading::Stock), [blocks(9, (7, 25))]);
    assert_eq!(refusals(&cluster, &asked, Reading::Patched).len(), 1);
}

#[test]
fn static_voters_must_be_registered_but_for_the_active_controller() {
    let mut cluster = cluster(25);
    cluster.static_voters.ids = vec![1, 2, 3, 7];
    cluster.controllers.remove(&1);
    let missing = Refusal::NotRegistered { id: 7, decommissioned: false };
    for reading in [Reading::Stock, Reading::Patched] {
        assert_eq!(refusals(&cluster, &up(MV, 26), reading), std::slice::from_ref(&missing));
    }
    // If the leader is unknown, no voter is exempt.
    cluster.local.leader = None;
    assert_eq!(refusals(&cluster, &up(MV, 26), Reading::Stock).len(), 2);
}

/// The active controller is checked by its software, not its registration, even if it is decommissioned.
#[test]
fn the_active_controller_answers_by_its_software() {
    let mut cluster = cluster(25);
    cluster.controllers.insert(1, decommissioned(1, Arc::default()));
    assert_eq!(refusals(&cluster, &up(MV, 26), Reading::Stock), NONE);
    cluster.local.ranges = ranges_of(R40);
    let own = Refusal::Unsupported { who: Who::Local, range: (7, 25) };
    assert_eq!(refusals(&cluster, &up(MV, 26), Reading::Patched), [own]);
}

/// The level before the change determines whether controllers are checked.
#[test]
fn controllers_do_not_count_below_their_registrations() {
    let stale = with(14, member(9, ranges_of(R37)));
    assert_eq!(refusals(&stale, &up(MV, 33), Reading::Stock), NONE);
    let counted = with(15, member(9, ranges_of(R37)));
    assert_eq!(refusals(&counted, &up(MV, 33), Reading::Stock), [blocks(9, (1, 19))]);
}

/// Stale brokers count, fenced or not, on both stock and patched Kafka.
#[test]
fn every_registered_broker_counts() {
    let mut cluster = cluster(14);
    let gone = Member { fenced: true, ..member(5, ranges_of(R37)) };
    cluster.brokers.insert(5, gone);
    let blocked = Refusal::Unsupported { who: Who::Broker(5), range: (1, 19) };
    for reading in [Reading::Stock, Reading::Patched] {
        assert_eq!(refusals(&cluster, &up(MV, 20), reading), std::slice::from_ref(&blocked));
    }
}

// Checked against the real class: 29 to 23 is accepted; 30 to 29 is refused, even as an unsafe downgrade.
#[test]
fn metadata_goes_down_only_where_no_record_changed() {
    let stock = |from, to, kind| refusals(&cluster(from), &ask(MV, to, kind), Reading::Stock);
    use Kind as K;
    assert_eq!(stock(29, 23, K::SafeDowngrade), NONE);
    assert_eq!(stock(29, 23, K::Upgrade), [Refusal::Lowers]);
    for kind in [K::SafeDowngrade, K::UnsafeDowngrade] {
        let crossed = Refusal::CrossesChange { level: 30 };
        assert_eq!(stock(30, 29, kind), [crossed]);
    }
    assert_eq!(stock(29, 30, K::SafeDowngrade), [Refusal::Raises]);
    assert_eq!(stock(29, 29, K::UnsafeDowngrade), NONE);
    let own = Refusal::Unsupported { who: Who::Local, range: (7, 33) };
    assert_eq!(stock(33, 34, K::Upgrade).first(), Some(&own));
    assert_eq!(Loss::lowest_reachable(29).map(|l| l.0), Some(23));
    assert_eq!(Loss::lowest_reachable(33).map(|l| l.0), Some(33));
}

#[test]
fn other_features_have_levels_and_needs() {
    let at = |level| cluster(level);
    let stock = |cluster: &Cluster, changes: &[Change]| refusals(cluster, changes, Reading::Stock);
    let elr = up("eligible.leader.replicas.version", 1);
    let needs = Refusal::Requires { feature: MV, level: 23, has: 22 };
    assert_eq!(stock(&at(22), &elr), [needs]);
    assert_eq!(stock(&at(23), &elr), NONE);
    // A change in the same request satisfies the dependency.
    assert_eq!(stock(&at(22), &[elr, up(MV, 25)].concat()), NONE);
    // Dependencies are checked only for the feature being set, not when a dependency is lowered.
    assert_eq!(stock(&at(30), &up("no.such", 0)), [Refusal::NotAFeature]);
    assert_eq!(stock(&at(30), &up("group.version", -1)), [Refusal::Negative]);
    let beyond = stock(&at(30), &up("group.version", 2));
    assert_eq!(beyond.last(), Some(&Refusal::NotALevel));
}

#[test]
fn kraft_version_goes_up_once() {
    let mut cluster = cluster(25);
    let ask = |cluster: &Cluster, level, kind| {
        let verdicts = decide(cluster, &ask("kraft.version", level, kind), Reading::Stock);
        let verdict = verdicts.into_iter().next().unwrap();
        (verdict.refusals, verdict.conditions)
    };
    use Kind as K;
    assert_eq!(ask(&cluster, 1, K::Upgrade), (vec![], vec![]));
    assert_eq!(ask(&cluster, 0, K::UnsafeDowngrade).0, [Refusal::NoWayBack]);
    cluster.kraft_version = 0;
    let up = ask(&cluster, 1, K::Upgrade);
    assert_eq!(up, (vec![], vec![Condition::EveryVoterUp]));
    assert_eq!(ask(&cluster, 1, K::SafeDowngrade).0, [Refusal::Raises]);
    cluster.local.release = Some(R40);
    assert_eq!(ask(&cluster, 1, K::Upgrade), (vec![], vec![Condition::NoEffect]));
}

fn remedy_of(cluster: &Cluster, changes: Vec<Change>, reading: Reading) -> Remedy {
    let request = Request { changes, ..Request::default() };
    remedy(cluster, &request, reading)
}

/// Controllers: decommission-controller (patched Kafka) below level 33, unregister-controller from 33 on; remove the id
/// from controller.quorum.voters first. Brokers: unregister.
#[test]
fn remedies_are_those_of_the_level() {
    let stale = |level| with(level, member(9, ranges_of(R43)));
    let asked = || up("share.version", 2);
    let run = |who| Action::Run { who, release: R44 };
    let actions = |cluster: &Cluster, reading| remedy_of(cluster, asked(), reading).actions;
    let ninth = Who::Controller(9);
    assert_eq!(actions(&stale(32), Reading::Stock), [run(ninth)]);
    assert_eq!(actions(&stale(32), Reading::Patched), [Action::Decommission { id: 9 }]);
    for reading in [Reading::Stock, Reading::Patched] {
        assert_eq!(actions(&stale(33), reading), [Action::UnregisterController { id: 9 }]);
    }
    // A voter is never removed.
    let mut voter = stale(33);
    voter.live_voters = Some(vec![1, 2, 3, 9]);
    assert_eq!(actions(&voter, Reading::Patched), [run(ninth)]);
    let mut listed = with(33, decommissioned(9, ranges_of(R44)));
    listed.static_voters.ids = vec![9];
    assert_eq!(actions(&listed, Reading::Patched), [Action::LeaveStaticVoters { id: 9 }]);
    let mut gone = cluster(33);
    let broker = Member { fenced: true, ..member(5, ranges_of(R43)) };
    gone.brokers.insert(5, broker);
    assert_eq!(actions(&gone, Reading::Stock), [Action::UnregisterBroker { id: 5 }]);
    gone.brokers.get_mut(&5).unwrap().fenced = false;
    assert_eq!(actions(&gone, Reading::Stock), [run(Who::Broker(5))]);
}

#[test]
fn nothing_helps_where_nothing_can() {
    for (from, asked) in [
        (30, ask(MV, 29, Kind::SafeDowngrade)),
        (30, up(MV, 29)),
        (30, up(MV, 99)),
        (30, up("no.such", 1)),
        (30, ask("kraft.version", 0, Kind::SafeDowngrade)),
    ] {
        let found = remedy_of(&cluster(from), asked.clone(), Reading::Stock);
        assert!(found.actions.is_empty(), "{asked:?}: {found:?}");
        assert!(!found.stuck.is_empty(), "{asked:?}");
    }
}

/// A release implies features that the user may not need.
#[test]
fn what_a_release_asks_beside_its_level_may_be_left_out() {
    let mut cluster = cluster(24);
    cluster.features.insert("group.version".into(), 1);
    let request = Request::parse(&["4.0-IV1".to_owned()], Kind::SafeDowngrade).unwrap();
    // transaction.version 0 and group.version 1 are the current levels, so nothing is raised.
    assert!(refusals(&cluster, &request.changes, Reading::Stock).is_empty());
    cluster.features.clear();
    let found = remedy(&cluster, &request, Reading::Stock);
    let left_out = Action::LeaveOut { feature: "group.version".into() };
    assert_eq!(found.actions, [left_out]);
}

/// A pseudorandom number generator (SplitMix64).
struct Numbers(u64);

impl Numbers {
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

    fn cluster(&mut self) -> Cluster {
        let mut cluster = cluster(self.pick(&[14, 15, 21, 25, 30, 32, 33]));
        let releases = [R37, R40, R43, R44];
        for id in 4..8 {
            let release = self.pick(&releases);
            let fenced = self.below(2) == 0;
            let broker = Member { fenced, ..member(id, ranges_of(release)) };
            cluster.brokers.insert(id, broker);
        }
        for id in 2..10 {
            let release = self.pick(&releases);
            let ranges = match self.below(4) {
                0 => permissive(release),
                1 => Arc::default(),
                _ => ranges_of(release),
            };
            let controller = Member { decommissioned: self.below(3) == 0, ..member(id, ranges) };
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
            cluster.local.release = Some(R40);
            cluster.local.ranges = ranges_of(R40);
        }
        if self.below(2) == 0 {
            cluster.features.insert("group.version".into(), 1);
        }
        cluster
    }

    fn request(&mut self) -> Request {
        let kind = self.pick(&[Kind::Upgrade, Kind::Upgrade, Kind::SafeDowngrade]);
        let words: &[&str] = self.pick(&[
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
        let words: Vec<String> = words.iter().map(|&w| w.to_owned()).collect();
        Request::parse(&words, kind).unwrap()
    }
}

/// The request passes with all actions, and fails if any one is omitted.
#[test]
fn every_action_of_a_remedy_is_needed_and_together_they_do() {
    let mut numbers = Numbers(7);
    let (mut cured, mut stuck) = (0, 0);
    for round in 0..4000 {
        let (cluster, request) = (numbers.cluster(), numbers.request());
        for reading in [Reading::Stock, Reading::Patched] {
            if refusals(&cluster, &request.changes, reading).is_empty() {
                continue;
            }
            let found = remedy(&cluster, &request, reading);
            if found.actions.is_empty() {
                assert!(!found.stuck.is_empty(), "round {round}");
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
                assert_ne!(refusals(&without, &asked, reading), NONE, "round {round}: {spared:?} is not needed");
                spared.apply(&mut done, &mut changes);
            }
            assert_eq!(refusals(&done, &changes, reading), NONE, "round {round}: {found:?}");
            cured += 1;
        }
    }
    assert!(cured > 2000 && stuck > 200, "{cured} cured, {stuck} stuck");
}

/// From 4.5 on each live voter must be registered, and no longer each id of controller.quorum.voters.
#[test]
fn a_controller_of_4_5_asks_for_the_live_voters() {
    let mut cluster = cluster(33);
    cluster.static_voters.ids = vec![1, 2, 9];
    let missing = |id| [Refusal::NotRegistered { id, decommissioned: false }];
    assert_eq!(refusals(&cluster, &up(MV, 33), Reading::Stock), missing(9));
    cluster.local.release = Some(crate::kafka::levels::NEXT.0);
    assert_eq!(refusals(&cluster, &up(MV, 33), Reading::Stock), NONE);
    cluster.controllers.remove(&3);
    assert_eq!(refusals(&cluster, &up(MV, 33), Reading::Stock), missing(3));
}

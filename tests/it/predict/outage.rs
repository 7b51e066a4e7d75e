//! Simulated outages. The samples show what happened to partitions when brokers really stopped, and
//! small generated clusters cover each case and its near miss.

use crate::cli::{arg, kraftlens};
use crate::support::builder::{
    D1, D2, T, broker, cluster, config, controller, feature, partition, partition_change, state,
    topic, voters,
};
use crate::support::{has_facts, samples};
use kraftlens::internal::base::ids::{Offset, Uuid};
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions, Moment, ServerProperties};
use kraftlens::internal::predict::outage::{
    Component, FailedComponents, Impact, Outage, Readiness, ServingCluster,
};
use kraftlens::internal::record::{RecordBuilder, record};
use std::sync::Arc;

fn state_at(sample: &str, offset: i64) -> State {
    let options = LogOptions { at: Some(Moment::Offset(Offset(offset))), ..LogOptions::default() };
    State::read(Arc::new(Log::open(&samples().join(sample), &options).unwrap()))
}

fn resolve(state: &State, parts: &[&str]) -> Result<FailedComponents, String> {
    let parts: Vec<Component> = parts.iter().map(|p| p.parse().unwrap()).collect();
    FailedComponents::resolve(state.image(), &[], &parts)
}

fn serving(state: &State) -> Arc<ServingCluster<'_>> {
    ServingCluster::new(state.image(), &[], Readiness::default())
}

pub(crate) fn simulate<'a>(state: &'a State, parts: &[&str]) -> Outage<'a> {
    Outage::simulate(&serving(state), resolve(state, parts).unwrap())
}

/// Compares the prediction at `before` with what Kafka's controller wrote by `after`, when the
/// broker had left.
#[test]
fn predicted_leaders_match_kafka() {
    let dynamic = "kafka-4.4.0-dynamic/controller-3001";
    let old = "kafka-3.9.2-static/controller-3001";
    let mut led = 0;
    let mut offline = 0;
    for (sample, broker, before, after) in
        [(dynamic, 3, 158, 177), (dynamic, 1, 196, 212), (old, 1, 115, 133), (old, 2, 223, 246)]
    {
        let before = state_at(sample, before);
        let after = state_at(sample, after);
        let simulate = simulate(&before, &[&format!("broker:{broker}")]);
        for topic in before.image().topics().iter() {
            let later = after.image().topics().by_id(topic.id()).unwrap();
            for partition in topic.partitions() {
                let later = later.partition(partition.id()).unwrap();
                let what = format!("{}-{} without {broker}", topic.name(), partition.id());
                let outcome = simulate.predict_election(topic, partition);
                let leader = outcome.leader;
                assert_eq!(later.leader().0, leader.unwrap_or(-1), "{what}");
                let mut isr: Vec<i32> = after.image().partition_view(later).isr.iter().collect();
                isr.sort_unstable();
                let mut left = outcome.isr;
                left.sort_unstable();
                // Without the ELR feature, the last in-sync replica stays in the ISR even if its
                // broker is down.
                if leader.is_some() {
                    assert_eq!(isr, left, "{what}");
                }
                *(if leader.is_some() { &mut led } else { &mut offline }) += 1;
            }
        }
    }
    assert!(led > 60 && offline > 5, "{led} with a leader, {offline} offline");
}

/// Three brokers and one partition with a replica on each, followed by `more`. The topic's
/// min.insync.replicas is 2.
fn small_cluster(more: &[RecordBuilder]) -> State {
    let mut records = vec![
        feature("metadata.version", 25),
        broker(1, 3, 25, "a", &[]),
        broker(2, 3, 25, "b", &[]),
        broker(3, 3, 25, "b", &[]).set("LogDirs", vec![Uuid([0x33; 16])]),
        topic("t", T),
        config(2, "t", "min.insync.replicas", Some("2")),
        partition(T, 0, &[1, 2, 3]).set("Directories", vec![D1, D1, Uuid([0x33; 16])]),
    ];
    records.extend_from_slice(more);
    state(&records)
}

fn impacts(simulate: &Outage<'_>) -> Vec<(i32, Impact)> {
    let impacts = simulate.affected_partitions.iter();
    impacts.map(|hit| (hit.partition.id(), hit.impact)).collect()
}

#[test]
fn partitions_fall_under_min_isr_or_lose_their_leader() {
    let isr = |ids: &[i32]| partition_change(0).set("Isr", ids.to_vec());
    // Three in sync, and two are enough.
    let healthy = small_cluster(&[]);
    assert_eq!(impacts(&simulate(&healthy, &["1"])), []);
    assert_eq!(impacts(&simulate(&healthy, &["2"])), []);
    assert_eq!(simulate(&healthy, &["1"]).new_leaders_by_broker, [(2, 1)].into());
    assert_eq!(impacts(&simulate(&healthy, &["1", "2"])), [(0, Impact::UnderMinIsr)]);
    // Two in sync: losing one of them has an impact, losing the third broker has none.
    let two = small_cluster(&[isr(&[1, 2])]);
    assert_eq!(impacts(&simulate(&two, &["2"])), [(0, Impact::UnderMinIsr)]);
    assert_eq!(impacts(&simulate(&two, &["3"])), []);
    assert_eq!(impacts(&simulate(&two, &["rack:a"])), [(0, Impact::UnderMinIsr)]);
    let both = simulate(&two, &["1", "2"]);
    assert_eq!(impacts(&both), [(0, Impact::NoLeader)]);
    let candidates = both
        .predict_election(both.affected_partitions[0].topic, both.affected_partitions[0].partition)
        .candidates;
    assert_eq!((candidates.electable, candidates.out_of_sync_active), (vec![], vec![3]));
    assert_eq!(candidates.electable_once_active, [1, 2]);
    // Already under min ISR: losing an out-of-sync replica makes it no worse.
    let one = small_cluster(&[isr(&[1])]);
    assert_eq!(impacts(&simulate(&one, &["2"])), []);
    assert_eq!(simulate(&one, &["2"]).partitions_losing_replica, 1);
}

/// An offline partition still depends on the replica that it waits for.
#[test]
fn offline_partition_can_lose_last_copy() {
    let state = small_cluster(&[partition_change(0).set("Isr", vec![3]).set("Leader", -1)]);
    assert_eq!(impacts(&simulate(&state, &["3"])), [(0, Impact::LosesLastReplica)]);
    assert_eq!(impacts(&simulate(&state, &["1", "2"])), []);
    assert_eq!(impacts(&simulate(&state, &["1", "2", "3"])), [(0, Impact::LosesLastReplica)]);
}

/// An ELR member can be elected only if the feature is enabled.
#[test]
fn elr_members_lead_only_with_feature() {
    let shrunk = partition_change(0).set("Isr", vec![1]).set("EligibleLeaderReplicas", vec![2]);
    let elr = feature("eligible.leader.replicas.version", 1);
    let off = small_cluster(std::slice::from_ref(&shrunk));
    assert_eq!(impacts(&simulate(&off, &["1"])), [(0, Impact::NoLeader)]);
    let on = small_cluster(&[elr.clone(), shrunk]);
    let elected = simulate(&on, &["1"]);
    assert_eq!(elected.new_leaders_by_broker, [(2, 1)].into());
    // The new leader is the only ISR member, so the ISR size does not change.
    assert_eq!(impacts(&elected), []);
    let topic = on.image().topics().by_name("t").unwrap();
    assert_eq!(elected.predict_election(topic, topic.partition(0).unwrap()).isr, [2]);
    // ISR members are preferred to ELR members, whatever the replica order.
    let both = partition_change(0)
        .set("Isr", vec![2, 3])
        .set("Leader", 2)
        .set("EligibleLeaderReplicas", vec![1]);
    let both = small_cluster(&[elr, both]);
    assert_eq!(simulate(&both, &["2"]).new_leaders_by_broker, [(3, 1)].into());
}

#[test]
fn fenced_broker_does_not_take_over() {
    let fenced = kraftlens::internal::record::record("FenceBrokerRecord", 0)
        .set("Id", 2)
        .set("Epoch", 10i64);
    let state = small_cluster(&[fenced]);
    assert_eq!(simulate(&state, &["1"]).new_leaders_by_broker, [(3, 1)].into());
}

#[test]
fn replica_on_a_failed_disk_does_not_take_over() {
    for (remaining_disk, leader) in [(D1, 2), (D2, 3)] {
        let state =
            small_cluster(&[broker(2, 3, 25, "b", &[]).set("LogDirs", vec![remaining_disk])]);
        assert_eq!(simulate(&state, &["1"]).new_leaders_by_broker, [(leader, 1)].into());
    }
}

/// A failed directory loses its replicas. If it is the broker's last directory, the broker fails
/// too.
#[test]
fn failed_directory_takes_its_replicas() {
    let placed = partition_change(0).set("Directories", vec![D1, D2, Uuid([0x33; 16])]);
    let state = small_cluster(&[placed, partition_change(0).set("Isr", vec![1, 2])]);
    let first = format!("directory:{D1}");
    assert_eq!(impacts(&simulate(&state, &[&first])), [(0, Impact::UnderMinIsr)]);
    let third = format!("directory:{}", Uuid([0x33; 16]));
    let third = simulate(&state, &[&third]);
    assert_eq!((impacts(&third), third.failed.brokers.len()), (vec![], 1));
}

#[test]
fn quorum_survives_with_majority() {
    let state = state(&[cluster(), vec![controller(3002, 3, false)]].concat());
    let left = |parts: &[&str]| {
        let voters = simulate(&state, parts).quorum;
        (voters.remaining.len(), voters.has_majority)
    };
    assert_eq!(left(&["controller:3000"]), (2, Some(true)));
    assert_eq!(left(&["3000", "3002"]), (1, Some(false)));
    assert_eq!(left(&["broker:1"]), (3, Some(true)));
}

/// The metadata has racks only for brokers. A combined node is in its broker's rack, and the racks
/// of other controllers are unknown.
#[test]
fn rack_failure_includes_combined_controllers() {
    let quorum_after = |records: &[RecordBuilder], parts: &[&str]| {
        let state = state(records);
        let voters = simulate(&state, parts).quorum;
        let survive = voters.has_majority;
        (voters.remaining, voters.voters_with_unknown_rack, survive)
    };
    let with_voters = |ids: [i32; 3]| {
        let voters = voters(&ids.map(|id| (id, 0x50 + id as u8, "c")));
        let brokers = [(1, "a"), (2, "b"), (3, "b")];
        let brokers = brokers.map(|(id, rack)| broker(id, 3, 25, rack, &[]));
        [&[feature("metadata.version", 25)], &brokers[..], &[voters]].concat()
    };
    let combined = with_voters([1, 2, 3]);
    assert_eq!(quorum_after(&combined, &["rack:a"]), (vec![2, 3], vec![], Some(true)));
    assert_eq!(quorum_after(&combined, &["rack:b"]), (vec![1], vec![], Some(false)));
    // Voter 9 is a dedicated controller, so the majority depends on its unknown rack.
    let mixed = with_voters([1, 2, 9]);
    assert_eq!(quorum_after(&mixed, &["rack:a"]), (vec![2, 9], vec![9], None));
    let dedicated = with_voters([7, 8, 9]);
    assert_eq!(quorum_after(&dedicated, &["rack:b"]), (vec![7, 8, 9], vec![7, 8, 9], None));
    assert_eq!(quorum_after(&dedicated, &["broker:2"]), (vec![7, 8, 9], vec![], Some(true)));
    // If the user names a controller, the others are assumed to survive.
    assert_eq!(quorum_after(&dedicated, &["rack:b", "7"]), (vec![8, 9], vec![], Some(true)));
    // A combined node fails completely if its metadata log directory fails.
    let directory = format!("directory:{}", Uuid([0x51; 16]));
    let state = state(&combined);
    let resolve = resolve(&state, &[&directory]).unwrap();
    assert_eq!((resolve.brokers, resolve.controllers), ([1].into(), [1].into()));
}

/// If unclean election is enabled, Kafka loses records instead of waiting.
#[test]
fn unclean_elections_lose_records() {
    const ENABLE: &str = "unclean.leader.election.enable";
    let isr = partition_change(0).set("Isr", vec![2]).set("Leader", 2);
    let hit = |more: &[RecordBuilder]| {
        let state = small_cluster(&[std::slice::from_ref(&isr), more].concat());
        let simulate = simulate(&state, &["2"]);
        let outcome = simulate.predict_election(
            simulate.affected_partitions[0].topic,
            simulate.affected_partitions[0].partition,
        );
        (
            simulate.affected_partitions[0].impact,
            simulate.affected_partitions[0].leader_after,
            outcome.isr,
        )
    };
    let loss = (Impact::UncleanElection, Some(1), vec![1]);
    let waits = (Impact::NoLeader, None, vec![]);
    assert_eq!(hit(&[]), waits);
    assert_eq!(hit(&[config(2, "t", ENABLE, Some("true"))]), loss);
    let default = config(4, "", ENABLE, Some("true"));
    assert_eq!(hit(std::slice::from_ref(&default)), loss);
    let topic_override = config(2, "t", ENABLE, Some("false"));
    assert_eq!(hit(&[default.clone(), topic_override]), waits);
    // A broker's own setting counts only if that node is also the active controller.
    let node_override = config(4, "1", ENABLE, Some("true"));
    assert_eq!(hit(std::slice::from_ref(&node_override)), waits);
    let led_by = |id: i32| {
        kraftlens::internal::record::record("LeaderChangeMessage", 0)
            .set("LeaderId", id)
            .set("Voters", Vec::<kraftlens::internal::record::Fields>::new())
    };
    assert_eq!(hit(&[node_override, led_by(1)]), loss);
    // Controllers before 3.9 ignore the setting.
    let old = controller(3000, 3, false).set(
        "Features",
        vec![
            kraftlens::internal::record::fields()
                .set("Name", "metadata.version")
                .set("MinSupportedVersion", 7i16)
                .set("MaxSupportedVersion", 20i16),
        ],
    );
    assert_eq!(hit(&[default, old, led_by(3000)]), waits);
}

/// Simulating all brokers in one pass gives the same results as simulating each alone.
#[test]
fn single_pass_matches_separate_simulations() {
    let state = state_at("kafka-4.4.0-dynamic/controller-3001", 158);
    let parts = FailedComponents::each_broker_and_rack(state.image());
    assert!(parts.len() > state.image().cluster().brokers().len());
    for combined in &Outage::simulate_each(&serving(&state), &parts) {
        let id = combined.failed.requested_names[0].replace("node ", "").replace(' ', ":");
        let alone = simulate(&state, &[&id]);
        assert_eq!(
            (impacts(combined), &combined.new_leaders_by_broker),
            (impacts(&alone), &alone.new_leaders_by_broker),
            "{id}"
        );
    }
}

/// Leaving out the healthy topics hides no harm, however close to healthy a topic is.
#[test]
fn search_for_harm_matches_full_simulation() {
    let min_isr = |kind, name, value| config(kind, name, "min.insync.replicas", value);
    let on_disks = |last| partition(T, 1, &[1, 3]).set("Directories", vec![D1, last]);
    let fence = record("FenceBrokerRecord", 0).set("Id", 3).set("Epoch", 10i64);
    for (more, is_harmful) in [
        (vec![], false),
        (vec![partition_change(0).set("Isr", vec![1, 2])], true),
        (vec![partition(T, 1, &[2])], true),
        (vec![partition(T, 1, &[1, 2])], true),
        (vec![partition(T, 1, &[1, 1, 2])], true),
        (vec![min_isr(2, "t", Some("3"))], true),
        (vec![min_isr(2, "t", None), min_isr(4, "", Some("2"))], false),
        (vec![min_isr(2, "t", None), min_isr(4, "2", Some("3"))], true),
        (vec![min_isr(2, "t", Some("1")), partition(T, 1, &[1, 9])], true),
        (vec![min_isr(2, "t", Some("1")), on_disks(Uuid([0x33; 16]))], false),
        (vec![min_isr(2, "t", Some("1")), on_disks(Uuid([0x33; 16])), fence], true),
        (vec![min_isr(2, "t", Some("1")), on_disks(Uuid::LOST)], true),
    ] {
        let state = small_cluster(&more);
        let cluster = serving(&state);
        let parts = ["1", "2", "3"].map(|id| resolve(&state, &[id]).unwrap());
        let all_impacts = |outages: Vec<Outage<'_>>| Vec::from_iter(outages.iter().map(impacts));

        let expected = all_impacts(Outage::simulate_each(&cluster, &parts));
        assert_eq!(all_impacts(Outage::find_harm_of_each(&cluster, &parts)), expected, "{more:?}");
        assert_eq!(expected.iter().any(|it| !it.is_empty()), is_harmful, "{more:?}");
    }

    // Two brokers are too many even for a healthy topic.
    let state = small_cluster(&[]);
    let both = [resolve(&state, &["1", "2"]).unwrap()];
    let outages = Outage::find_harm_of_each(&serving(&state), &both);
    assert_eq!(impacts(&outages[0]), [(0, Impact::UnderMinIsr)]);
}

#[test]
fn unknown_component_is_error() {
    let state = state(&cluster());
    for (part, known) in [
        ("broker:9", ["broker 9", "1, 2, 3"]),
        ("controller:1", ["controller 1", "3000, 3001, 3002"]),
        ("rack:z", ["rack z", "a, b, c"]),
    ] {
        let error = resolve(&state, &[part]).unwrap_err();
        assert!(has_facts(&error, &known) && error.ends_with(known[1]), "{error}");
    }
}

/// The first JSON answer of `whatif`, and its exit status.
#[cfg(feature = "cli")]
fn run_whatif(parts: &str, more: &[&str]) -> (serde_json::Value, i32) {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let args = ["whatif", arg(&path), parts, "--at", "158", "--format", "json"];
    let ran = kraftlens([&args, more].concat());
    let answer: serde_json::Value =
        serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{}", ran.err));
    (answer["answers"][0].clone(), ran.status)
}

#[cfg(feature = "cli")]
/// At that time, the demo can do without brokers 1 and 3, but not without broker 2.
#[test]
fn survey_fails_if_any_broker_is_needed() {
    let demo = crate::support::samples().join("demo/controller-3001");
    let status =
        |part: &[&str]| kraftlens([&["whatif", arg(&demo), "--at", "9:30"], part].concat()).status;
    assert_eq!([status(&["1"]), status(&["2"]), status(&[])], [0, 1, 1]);
}

#[test]
fn whatif_lists_candidates_and_sets_exit_status() {
    let (answer, status) = run_whatif("rack:rack-1", &[]);
    let new_leaders = answer["newLeadersByBroker"]
        .as_object()
        .unwrap()
        .values()
        .map(|count| count.as_i64())
        .sum();
    let count = |impact: &str| answer["impacts"][impact].as_i64();
    let counts =
        [answer["touched"].as_i64(), count("no-leader"), count("under-min-isr"), new_leaders];
    assert_eq!((counts, status), ([17, 2, 6, 8].map(Some), 1));
    let first = &answer["partitions"][0];
    assert_eq!(
        (&first["topic"], &first["impact"], &first["complete"]),
        (&"__transaction_state".into(), &"no-leader".into(), &serde_json::json!([3]))
    );
    // The quorum is dynamic, and the brokers may bootstrap only from this voter.
    let (answer, status) = run_whatif("controller:3001", &[]);
    assert_eq!((&answer["voters"]["hasMajority"], status), (&true.into(), 2));
    assert_eq!(run_whatif("3001,3002", &[]).1, 1);
}

#[test]
fn combined_node_that_is_down_has_no_vote() {
    let quorum = voters(&[(1, 0x51, "a"), (2, 0x52, "b"), (3, 0x53, "c")]);
    let all_up = small_cluster(std::slice::from_ref(&quorum));
    assert_eq!(simulate(&all_up, &["1"]).quorum.has_majority, Some(true));

    let fence = record("FenceBrokerRecord", 0);
    let one_down = small_cluster(&[quorum, fence.set("Id", 2).set("Epoch", 10i64)]);
    assert_eq!(simulate(&one_down, &["1"]).quorum.has_majority, Some(false));
    assert_eq!(simulate(&one_down, &["2"]).quorum.has_majority, Some(true));
}

#[test]
fn unregistered_voter_counts_if_it_leads_or_its_broker_is_up() {
    let broken = |state: &State, file: &str| {
        let temp = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&temp, file).unwrap();
        let files = [ServerProperties::read_from_disk(temp.path()).unwrap()];
        let cluster = ServingCluster::new(state.image(), &files, Readiness::default());
        Outage::simulate(&cluster, resolve(state, &["1"]).unwrap()).quorum.broken
    };
    let combined = "node.id=2\nprocess.roles=broker,controller";

    // Only voter 1 has registered, and voter 9 has no broker.
    let quorum = voters(&[(1, 0x51, "a"), (2, 0x52, "b"), (9, 0x59, "c")]);
    let mut records = vec![controller(1, 3, false), quorum];
    assert_eq!(broken(&small_cluster(&records), combined), [9]);
    assert_eq!(broken(&small_cluster(&records), "node.id=2\nprocess.roles=broker"), [2, 9]);

    records.push(record("LeaderChangeMessage", 0).set("LeaderId", 9));
    assert!(broken(&small_cluster(&records), combined).is_empty());

    records.push(record("FenceBrokerRecord", 0).set("Id", 2).set("Epoch", 10i64));
    assert_eq!(broken(&small_cluster(&records), combined), [2]);
}

#[test]
fn either_role_of_a_combined_node_stops_both() {
    let combined = small_cluster(&[voters(&[(1, 0x51, "a"), (2, 0x52, "b"), (9, 0x59, "c")])]);
    for (part, brokers, controllers) in [
        ("broker:1", vec![1], vec![1]),
        ("controller:1", vec![1], vec![1]),
        ("broker:3", vec![3], vec![]),
        ("controller:9", vec![], vec![9]),
    ] {
        let failed = resolve(&combined, &[part]).unwrap();
        assert_eq!(Vec::from_iter(failed.brokers), brokers, "{part}");
        assert_eq!(Vec::from_iter(failed.controllers), controllers, "{part}");
    }
}

#[test]
fn nobody_is_elected_without_a_quorum() {
    let combined = small_cluster(&[voters(&[(1, 0x51, "a"), (2, 0x52, "b"), (3, 0x53, "c")])]);
    assert_eq!(simulate(&combined, &["1"]).new_leaders_by_broker, [(2, 1)].into());

    let outage = simulate(&combined, &["1", "2"]);
    assert!(outage.is_harmful() && outage.new_leaders_by_broker.is_empty());
    assert_eq!(impacts(&outage), []);
    assert_eq!(impacts(&simulate(&combined, &["1", "2", "3"])), [(0, Impact::NoLeader)]);
}

#[test]
fn min_isr_is_assumed_unless_the_new_leader_shows_it() {
    let unset = small_cluster(&[config(2, "t", "min.insync.replicas", None)]);
    let assumed = |state: &State, file: &str| {
        let temp = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&temp, file).unwrap();
        let files = [ServerProperties::read_from_disk(temp.path()).unwrap().into_complete()];
        let cluster = ServingCluster::new(state.image(), &files, Readiness::default());
        let outage = Outage::simulate(&cluster, resolve(state, &["1"]).unwrap());
        assert_eq!(impacts(&outage), []);
        outage.assumptions.highest_min_isr
    };

    let controller = "node.id=9\nprocess.roles=controller\nmin.insync.replicas=3";
    assert_eq!(assumed(&unset, controller), Some(2));
    assert_eq!(assumed(&unset, "node.id=3\nprocess.roles=broker"), Some(2));
    assert_eq!(assumed(&unset, "node.id=2\nprocess.roles=broker"), None);
    assert_eq!(assumed(&small_cluster(&[]), controller), None);
}

//! A cluster without some of its parts: the samples tell what became of their partitions when brokers
//! really went, and small clusters have each case and its near miss.

use crate::made::{D1, D2, T, broker, change, cluster, config, controller, feature, partition, state, topic, voters};
use crate::support::{has_facts, samples};
use kraftlens::analysis::EffectiveConfigs;
use kraftlens::ids::{Offset, Uuid};
use kraftlens::image::State;
use kraftlens::impact::{Gone, Harm, Part, Without};
use kraftlens::log::{Log, Moment, Options};
use kraftlens::record::RecordBuilder;
use std::sync::Arc;

fn at(sample: &str, offset: i64) -> State {
    let options = Options { at: Some(Moment::Offset(Offset(offset))), ..Options::default() };
    State::read(Arc::new(Log::open(&samples().join(sample), &options).unwrap()))
}

fn gone(state: &State, parts: &[&str]) -> Result<Gone, String> {
    let parts: Vec<Part> = parts.iter().map(|p| p.parse().unwrap()).collect();
    Gone::of(state.image(), &parts).map_err(|e| e.to_string())
}

fn without<'a>(state: &'a State, parts: &[&str]) -> Without<'a> {
    let image = state.image();
    Without::of(EffectiveConfigs::of(image, None), gone(state, parts).unwrap())
}

/// Kafka's controller wrote the second state when the broker had left the first.
#[test]
fn partitions_are_led_by_whom_kafka_elected() {
    let (dynamic, old) = ("kafka-4.4.0-dynamic/controller-3001", "kafka-3.9.2-static/controller-3001");
    let (mut led, mut leaderless) = (0, 0);
    for (sample, broker, before, after) in
        [(dynamic, 3, 158, 177), (dynamic, 1, 196, 212), (old, 1, 115, 133), (old, 2, 223, 246)]
    {
        let (before, after) = (at(sample, before), at(sample, after));
        let without = without(&before, &[&format!("broker:{broker}")]);
        for topic in before.image().topics().iter() {
            let later = after.image().topics().by_id(topic.id()).unwrap();
            for partition in topic.partitions() {
                let later = later.partition(partition.id()).unwrap();
                let what = format!("{}-{} without {broker}", topic.name(), partition.id());
                let chances = without.chances(topic, partition);
                let leader = match partition.leader().0 {
                    leader if leader == broker => chances.candidates.ready.first().copied(),
                    leader => Some(leader),
                };
                assert_eq!(later.leader().0, leader.unwrap_or(-1), "{what}");
                let mut isr: Vec<i32> = after.image().partition(later).isr.iter().collect();
                isr.sort_unstable();
                let mut left = chances.isr;
                left.sort_unstable();
                // Without the ELR feature the last one in sync stays in the ISR, gone or not.
                if leader.is_some() {
                    assert_eq!(isr, left, "{what}");
                }
                *(if leader.is_some() { &mut led } else { &mut leaderless }) += 1;
            }
        }
    }
    assert!(led > 60 && leaderless > 5, "{led} led, {leaderless} not");
}

/// Two brokers in sync, a third that is not; min.insync.replicas of the topic is 2.
fn small(more: &[RecordBuilder]) -> State {
    let mut records = vec![
        feature("metadata.version", 25),
        broker(1, 3, 25, "a", &[]),
        broker(2, 3, 25, "b", &[]),
        broker(3, 3, 25, "b", &[]).set("LogDirs", vec![Uuid([0x33; 16])]),
        topic("t", T),
        config(2, "t", "min.insync.replicas", Some("2")),
        partition(T, 0, &[1, 2, 3]),
    ];
    records.extend_from_slice(more);
    state(&records)
}

fn hits(without: &Without<'_>) -> Vec<(i32, Harm)> {
    let hits = without.hits.iter();
    hits.map(|hit| (hit.partition.id(), hit.harm)).collect()
}

#[test]
fn partitions_fall_under_min_isr_or_lose_their_leader() {
    let isr = |ids: &[i32]| change(0).set("Isr", ids.to_vec());
    // Three in sync, and two are enough.
    let whole = small(&[]);
    assert_eq!(hits(&without(&whole, &["1"])), []);
    assert_eq!(hits(&without(&whole, &["2"])), []);
    assert_eq!(without(&whole, &["1"]).takes_over, [(2, 1)].into());
    assert_eq!(hits(&without(&whole, &["1", "2"])), [(0, Harm::UnderMinIsr)]);
    // Two in sync: one of them is missed, the third broker is not.
    let two = small(&[isr(&[1, 2])]);
    assert_eq!(hits(&without(&two, &["2"])), [(0, Harm::UnderMinIsr)]);
    assert_eq!(hits(&without(&two, &["3"])), []);
    assert_eq!(hits(&without(&two, &["rack:a"])), [(0, Harm::UnderMinIsr)]);
    let both = without(&two, &["1", "2"]);
    assert_eq!(hits(&both), [(0, Harm::NoLeader)]);
    let who = both.chances(both.hits[0].topic, both.hits[0].partition).candidates;
    assert_eq!((who.ready, who.unclean), (vec![], vec![3]));
    assert_eq!(who.awaited, [1, 2]);
    // Under it before, and no worse without the other.
    let one = small(&[isr(&[1])]);
    assert_eq!(hits(&without(&one, &["2"])), []);
    assert_eq!(without(&one, &["2"]).touched, 1);
}

/// What has no leader as it is still waits for somebody.
#[test]
fn who_has_the_last_copy_is_missed_also_where_nobody_leads() {
    let state = small(&[change(0).set("Isr", vec![3]).set("Leader", -1)]);
    assert_eq!(hits(&without(&state, &["3"])), [(0, Harm::LastCopy)]);
    assert_eq!(hits(&without(&state, &["1", "2"])), []);
    assert_eq!(hits(&without(&state, &["1", "2", "3"])), [(0, Harm::LastCopy)]);
}

/// From the ELR a broker may lead only where the feature is on.
#[test]
fn eligible_replicas_lead_where_the_feature_is_on() {
    let shrunk = change(0).set("Isr", vec![1]).set("EligibleLeaderReplicas", vec![2]);
    let elr = feature("eligible.leader.replicas.version", 1);
    let off = small(std::slice::from_ref(&shrunk));
    assert_eq!(hits(&without(&off, &["1"])), [(0, Harm::NoLeader)]);
    let on = small(&[elr.clone(), shrunk]);
    let elected = without(&on, &["1"]);
    assert_eq!(elected.takes_over, [(2, 1)].into());
    // Who is elected is in sync with itself, which is as many as there were.
    assert_eq!(hits(&elected), []);
    let topic = on.image().topics().by_name("t").unwrap();
    assert_eq!(elected.chances(topic, topic.partition(0).unwrap()).isr, [2]);
    // Who is in the ISR goes first, whatever the order of the replicas.
    let both = change(0).set("Isr", vec![2, 3]).set("Leader", 2).set("EligibleLeaderReplicas", vec![1]);
    let both = small(&[elr, both]);
    assert_eq!(without(&both, &["2"]).takes_over, [(3, 1)].into());
}

#[test]
fn a_fenced_broker_does_not_take_over() {
    let fenced = kraftlens::record::record("FenceBrokerRecord", 0).set("Id", 2).set("Epoch", 10i64);
    let state = small(&[fenced]);
    assert_eq!(without(&state, &["1"]).takes_over, [(3, 1)].into());
}

/// A directory takes its replicas with it; the last one of a broker takes the broker.
#[test]
fn directories_take_what_is_in_them() {
    let placed = change(0).set("Directories", vec![D1, D2, Uuid([0x33; 16])]);
    let state = small(&[placed, change(0).set("Isr", vec![1, 2])]);
    let first = format!("directory:{D1}");
    assert_eq!(hits(&without(&state, &[&first])), [(0, Harm::UnderMinIsr)]);
    let third = format!("directory:{}", Uuid([0x33; 16]));
    let third = without(&state, &[&third]);
    assert_eq!((hits(&third), third.gone.brokers.len()), (vec![], 1));
}

#[test]
fn a_quorum_survives_by_its_majority() {
    let state = state(&cluster());
    let left = |parts: &[&str]| {
        let voters = without(&state, parts).voters;
        (voters.left.len(), voters.survive())
    };
    assert_eq!(left(&["controller:3000"]), (2, Some(true)));
    assert_eq!(left(&["3000", "3002"]), (1, Some(false)));
    assert_eq!(left(&["broker:1"]), (3, Some(true)));
}

/// The metadata has racks of brokers alone: combined nodes stand where their broker does, and of other controllers
/// nobody knows.
#[test]
fn a_rack_takes_the_controllers_that_are_known_to_stand_there() {
    let told = |records: &[RecordBuilder], parts: &[&str]| {
        let state = state(records);
        let voters = without(&state, parts).voters;
        let survive = voters.survive();
        (voters.left, voters.unplaced, survive)
    };
    let of_brokers = |ids: [i32; 3]| {
        let voters = voters(&ids.map(|id| (id, 0x50 + id as u8, "c")));
        let brokers = [(1, "a"), (2, "b"), (3, "b")];
        let brokers = brokers.map(|(id, rack)| broker(id, 3, 25, rack, &[]));
        [&[feature("metadata.version", 25)], &brokers[..], &[voters]].concat()
    };
    let combined = of_brokers([1, 2, 3]);
    assert_eq!(told(&combined, &["rack:a"]), (vec![2, 3], vec![], Some(true)));
    assert_eq!(told(&combined, &["rack:b"]), (vec![1], vec![], Some(false)));
    // One of three stands apart: the other two are enough, or one of them is not.
    let mixed = of_brokers([1, 2, 9]);
    assert_eq!(told(&mixed, &["rack:a"]), (vec![2, 9], vec![9], None));
    let apart = of_brokers([7, 8, 9]);
    assert_eq!(told(&apart, &["rack:b"]), (vec![7, 8, 9], vec![7, 8, 9], None));
    assert_eq!(told(&apart, &["broker:2"]), (vec![7, 8, 9], vec![], Some(true)));
    // Who names them knows it.
    assert_eq!(told(&apart, &["rack:b", "7"]), (vec![8, 9], vec![], Some(true)));
    // The log dir with the metadata of a combined node takes all of it.
    let directory = format!("directory:{}", Uuid([0x51; 16]));
    let state = state(&combined);
    let gone = gone(&state, &[&directory]).unwrap();
    assert_eq!((gone.brokers, gone.controllers), ([1].into(), [1].into()));
}

/// Kafka loses records where it is allowed to, rather than to wait.
#[test]
fn unclean_elections_lose_records() {
    const ENABLE: &str = "unclean.leader.election.enable";
    let isr = change(0).set("Isr", vec![2]).set("Leader", 2);
    let hit = |more: &[RecordBuilder]| {
        let state = small(&[std::slice::from_ref(&isr), more].concat());
        let without = without(&state, &["2"]);
        let chances = without.chances(without.hits[0].topic, without.hits[0].partition);
        (without.hits[0].harm, without.hits[0].leader, chances.isr)
    };
    let (loss, waits) = ((Harm::Loss, Some(1), vec![1]), (Harm::NoLeader, None, vec![]));
    assert_eq!(hit(&[]), waits);
    assert_eq!(hit(&[config(2, "t", ENABLE, Some("true"))]), loss);
    let default = config(4, "", ENABLE, Some("true"));
    assert_eq!(hit(std::slice::from_ref(&default)), loss);
    let of_topic = config(2, "t", ENABLE, Some("false"));
    assert_eq!(hit(&[default.clone(), of_topic]), waits);
    // That of a broker says nothing to the controller, unless it is both.
    let of_node = config(4, "1", ENABLE, Some("true"));
    assert_eq!(hit(std::slice::from_ref(&of_node)), waits);
    let led_by = |id: i32| {
        kraftlens::record::record("LeaderChangeMessage", 0)
            .set("LeaderId", id)
            .set("Voters", Vec::<kraftlens::record::Fields>::new())
    };
    assert_eq!(hit(&[of_node, led_by(1)]), loss);
    // Releases before 3.9 never do it.
    let old = controller(3000, 3, false).set(
        "Features",
        vec![
            kraftlens::record::fields()
                .set("Name", "metadata.version")
                .set("MinSupportedVersion", 7i16)
                .set("MaxSupportedVersion", 20i16),
        ],
    );
    assert_eq!(hit(&[default, old, led_by(3000)]), waits);
}

/// One pass over the partitions says of each broker what a pass for it alone says.
#[test]
fn each_broker_is_thought_away_in_turn() {
    let state = at("kafka-4.4.0-dynamic/controller-3001", 158);
    let all = Without::each_broker(EffectiveConfigs::of(state.image(), None));
    assert_eq!(all.keys().copied().collect::<Vec<_>>(), [1, 2, 3]);
    for (id, of_all) in &all {
        let alone = without(&state, &[&id.to_string()]);
        assert_eq!((hits(of_all), &of_all.takes_over), (hits(&alone), &alone.takes_over), "{id}");
    }
}

#[test]
fn what_is_not_there_cannot_go() {
    let state = state(&cluster());
    for (part, known) in [
        ("broker:9", ["broker 9", "1, 2, 3"]),
        ("controller:1", ["controller 1", "3000, 3001, 3002"]),
        ("rack:z", ["rack z", "a, b, c"]),
    ] {
        let error = gone(&state, &[part]).unwrap_err();
        assert!(has_facts(&error, &known) && error.ends_with(known[1]), "{error}");
    }
}

/// What the command answers in JSON, and its exit status.
#[cfg(feature = "cli")]
fn asked(parts: &str, more: &[&str]) -> (serde_json::Value, i32) {
    use crate::cli::{arg, kraftlens};
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let args = ["whatif", arg(&path), parts, "--at", "158", "--format", "json"];
    let ran = kraftlens([&args, more].concat());
    let answer: serde_json::Value = serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{}", ran.err));
    (answer["answers"][0].clone(), ran.status)
}

#[cfg(feature = "cli")]
#[test]
fn the_command_tells_who_may_lead_and_fails_when_nobody_may() {
    let (answer, status) = asked("rack:rack-1", &[]);
    let counts = ["touched", "noLeader", "underMinIsr", "newLeader"].map(|key| answer[key].as_i64());
    assert_eq!((counts, status), ([17, 2, 6, 8].map(Some), 1));
    let first = &answer["partitions"][0];
    assert_eq!(
        (&first["topic"], &first["harm"], &first["complete"]),
        (&"__transaction_state".into(), &"no-leader".into(), &serde_json::json!([3]))
    );
    let (answer, status) = asked("controller:3001", &[]);
    assert_eq!((&answer["voters"]["survive"], status), (&true.into(), 0));
    assert_eq!(asked("3001,3002", &[]).1, 1);
}

//! The effects of a shutdown are not problems. Earlier problems are reported, and other changes
//! made during the shutdown are applied.

use super::audit_records;
use crate::assessed::{alarms, assess_log};
use crate::support::builder::{T, broker, feature, partition, topic, voters};
use crate::support::has_facts;
use kraftlens::internal::base::ids::{NodeId, Timestamp, Uuid};
use kraftlens::internal::base::problem::Severity::{self, Error, Warning};
use kraftlens::internal::diagnosis::Situation;
use kraftlens::internal::diagnosis::rule_runner::{Audit, AuditOptions};
use kraftlens::internal::history::shutdown::StopKind;
use kraftlens::internal::plan::Assessment;
use kraftlens::internal::record::{RecordBuilder, record};

const U: Uuid = Uuid([0x22; 16]);

fn directory(broker: i32) -> Uuid {
    Uuid([u8::try_from(broker).unwrap(); 16])
}

fn up(id: i32) -> RecordBuilder {
    broker(id, 3, 25, "a", &[]).set("LogDirs", vec![directory(id)])
}

fn placed(topic: Uuid, id: i32, replicas: &[i32]) -> RecordBuilder {
    let directories: Vec<Uuid> = replicas.iter().map(|id| directory(*id)).collect();
    partition(topic, id, replicas).set("Directories", directories)
}

fn changed(id: i32) -> RecordBuilder {
    record("BrokerRegistrationChangeRecord", 1).set("BrokerId", id).set("BrokerEpoch", 10i64)
}

fn begins_shutdown(id: i32) -> RecordBuilder {
    changed(id).set("InControlledShutdown", 1i8)
}

fn fenced(id: i32) -> RecordBuilder {
    changed(id).set("Fenced", 1i8)
}

fn unregistered(id: i32) -> RecordBuilder {
    record("UnregisterBrokerRecord", 0).set("BrokerId", id).set("BrokerEpoch", 10i64)
}

fn leader_change(id: i32, leader: i32, isr: &[i32]) -> RecordBuilder {
    let change = record("PartitionChangeRecord", 2).set("PartitionId", id).set("TopicId", T);
    change.set("Leader", leader).set("Isr", isr.to_vec())
}

/// Audits a cluster of brokers 1, 2 and 3, with orders-0 on all of them and orders-1 only on 3.
/// `events` follow at the given seconds.
fn audit_after(events: &[(i64, RecordBuilder)]) -> Audit {
    let begin = [
        voters(&[(10, 10, "c10"), (11, 11, "c11"), (12, 12, "c12")]),
        feature("metadata.version", 24),
        up(1),
        up(2),
        up(3),
        topic("orders", T),
        placed(T, 0, &[1, 2, 3]),
        placed(T, 1, &[3]),
    ];
    let begin = begin.into_iter().map(|record| (0, record));
    audit_records(
        &begin.chain(events.iter().cloned()).collect::<Vec<_>>(),
        &AuditOptions::default(),
    )
}

fn assess(audit: &Audit) -> Assessment {
    assess_log(audit.state.image().log().clone())
}

/// The second of the last stop and whether it was clean (`None` unless the cluster is stopped), and
/// the alarms.
type StopAndProblems = (Option<(i64, bool)>, Vec<(Severity, &'static str)>);

fn summarize(events: &[(i64, RecordBuilder)]) -> StopAndProblems {
    let answer = assess(&audit_after(events));
    let stopped = match answer.diagnosis.situation {
        Situation::Stopped { since, how, .. } => {
            Some(((since.time.0 - 1_700_000_000_000) / 1000, how == StopKind::Clean))
        }
        _ => None,
    };
    (stopped, alarms(&answer))
}

/// Brokers 1 and 2 leave, one after the other.
fn others_stop(from: i64) -> [(i64, RecordBuilder); 6] {
    [
        (from, begins_shutdown(2)),
        (from, leader_change(0, 1, &[1])),
        (from + 2, fenced(2)),
        (from + 3, begins_shutdown(1)),
        (from + 3, leader_change(0, -1, &[1])),
        (from + 5, fenced(1)),
    ]
}

#[test]
fn sequential_shutdown_is_no_problem() {
    let third = [
        (900, begins_shutdown(3)),
        (900, leader_change(0, 1, &[1, 2])),
        (900, leader_change(1, -1, &[3])),
        (902, fenced(3)),
    ];
    let all = [&third[..], &others_stop(960)].concat();
    assert_eq!(summarize(&all), (Some((963, true)), vec![]));
    // Broker 3 stops ten minutes earlier, so it counts as down.
    let early = third.map(|(second, record)| (second - 600, record));
    let all = [&early[..], &others_stop(960)].concat();
    assert_eq!(summarize(&all), (Some((963, true)), vec![(Error, "broker-down")]));
}

#[test]
fn crash_before_shutdown_is_reported() {
    let crash =
        [(900, leader_change(0, 1, &[1, 2])), (900, leader_change(1, -1, &[3])), (900, fenced(3))];
    for gap in [10, 60, 400] {
        let all = [&crash[..], &others_stop(900 + gap)].concat();
        assert_eq!(
            summarize(&all),
            (Some((903 + gap, true)), vec![(Error, "broker-down")]),
            "{gap}"
        );
    }
    // All brokers are killed at once, which is an outage from the first second.
    let killed =
        [&crash[..], &[(901, fenced(2)), (903, leader_change(0, -1, &[1])), (903, fenced(1))]]
            .concat();
    assert_eq!(summarize(&killed), (None, vec![(Error, "broker-down")]));
    let outage = [&killed[..], &[(1500, feature("group.version", 1))]].concat();
    assert_eq!(summarize(&outage), (None, vec![(Error, "broker-down")]));
}

#[test]
fn unregistration_during_shutdown_is_reported() {
    let third = [
        (900, begins_shutdown(3)),
        (900, leader_change(0, 1, &[1, 2])),
        (900, leader_change(1, -1, &[3])),
        (902, fenced(3)),
        (905, unregistered(3)),
    ];
    let (stopped, problems) = summarize(&[&third[..], &others_stop(910)].concat());
    assert_eq!(stopped, Some((913, true)));
    assert_eq!(problems.first(), Some(&(Error, "unregistered-broker")));
    // Unregistering a broker without replicas is not a problem.
    let fourth = [(0, up(4)), (900, begins_shutdown(4)), (902, fenced(4)), (905, unregistered(4))];
    let third = [
        (907, begins_shutdown(3)),
        (907, leader_change(0, 1, &[1, 2])),
        (907, leader_change(1, -1, &[3])),
        (909, fenced(3)),
    ];
    let all = [&fourth[..], &third, &others_stop(910)].concat();
    assert_eq!(summarize(&all), (Some((913, true)), vec![]));
}

#[test]
fn changes_during_shutdown_are_applied() {
    let third = [
        (900, begins_shutdown(3)),
        (900, leader_change(0, 1, &[1, 2])),
        (900, leader_change(1, -1, &[3])),
        (902, fenced(3)),
        (903, voters(&[(10, 10, "c10"), (11, 11, "c11")])),
        (904, feature("group.version", 1)),
        (905, topic("late", U)),
        (905, placed(U, 0, &[2])),
    ];
    let late = record("PartitionChangeRecord", 2)
        .set("PartitionId", 0)
        .set("TopicId", U)
        .set("Leader", -1);
    let audit = audit_after(&[&third[..], &others_stop(910), &[(910, late)]].concat());
    let image = audit.audited_state().image();
    assert_eq!(image.quorum().voter_ids(), [NodeId(10), NodeId(11)]);
    assert_eq!(image.features().level("group.version"), 1);
    let late = image.topics().by_name("late").unwrap();
    assert_eq!(late.partition(0).unwrap().leader(), NodeId(2));
    assert!(
        image
            .cluster()
            .brokers()
            .values()
            .all(|broker| !broker.fenced && !broker.in_controlled_shutdown)
    );
    assert_eq!(alarms(&assess(&audit)), []);
    // The state at the end of the log still includes the shutdown.
    assert_eq!(audit.state.image().topics().partition_counts().offline, 3);
    assert_eq!(
        audit.shutdown_and_prior_state.unwrap().0.last_event.time,
        Timestamp(1_700_000_913_000)
    );
}

#[test]
fn never_unfenced_broker_is_not_called_down() {
    let registers = |second| (second, up(4).set("Fenced", true));
    let later = |second| (second, feature("group.version", 1));
    let first_problem = |events: &[(i64, RecordBuilder)]| {
        assess(&audit_after(events))
            .diagnosis
            .actionable_causes()
            .next()
            .map(|cause| (cause.problem.severity, cause.problem.summary.clone()))
    };
    let (severity, never) = first_problem(&[registers(100), later(1000)]).unwrap();
    assert_eq!(severity, Warning);
    assert!(has_facts(&never, &["broker 4", "registered"]) && !never.contains("down"), "{never}");
    let crash = audit_after(&[(100, fenced(3)), later(1000)]);
    let down = &super::problem(&crash, "broker-down").summary;
    assert!(has_facts(down, &["broker 3", "down"]), "{down}");
    // A broker that registered recently may still be starting.
    assert_eq!(first_problem(&[registers(900), later(1000)]), None);
}

#[test]
fn broker_gets_two_minutes_to_catch_up() {
    let back = [
        (900, leader_change(0, 1, &[1, 3])),
        (900, fenced(2)),
        (1000, changed(2).set("Fenced", -1i8)),
    ];
    let until =
        |second| summarize(&[&back[..], &[(second, feature("group.version", 1))]].concat()).1;
    assert_eq!(until(1030), []);
    assert_eq!(until(1200), [(Warning, "under-replicated-partition")]);
}

#[test]
fn past_restarts_are_no_problem() {
    let restarts: Vec<_> =
        (1..7).map(|n| (i64::from(n) * 30, up(2).set("IncarnationId", Uuid([n; 16])))).collect();
    let until =
        |second| summarize(&[&restarts[..], &[(second, feature("group.version", 1))]].concat()).1;
    assert_eq!(until(200), [(Warning, "flapping-node")]);
    assert_eq!(until(4000), []);
}

#[test]
fn offsets_topic_on_single_broker_is_warning() {
    let on =
        |replicas| summarize(&[(1, topic("__consumer_offsets", U)), (1, placed(U, 0, replicas))]).1;
    assert_eq!(on(&[1]), [(Warning, "unreplicated-offsets")]);
    assert_eq!(on(&[1, 2]), []);
}

#[test]
fn features_of_confluent_server_are_no_problem() {
    assert_eq!(
        audit_after(&[(1, feature("confluent.metadata.version", 120))])
            .state
            .defects()
            .count(Warning),
        0
    );
    assert_eq!(
        audit_after(&[(1, feature("vendor.version", 120))]).state.defects().count(Warning),
        1
    );
}

#[test]
fn shared_voter_address_has_fix_without_leader() {
    let same = voters(&[(10, 10, "localhost"), (11, 11, "localhost"), (12, 12, "localhost")]);
    let problem = assess(&audit_after(&[(1, same)])).diagnosis.causes.remove(0).problem;
    assert_eq!((problem.severity, problem.code.as_str()), (Error, "shared-endpoint"));
    assert!(
        problem
            .fixes
            .iter()
            .any(|step| step.when == Some(kraftlens::internal::base::problem::When::NoLeader))
    );
}

//! Rules on decommissioned controllers. The base cluster of the examples is at metadata.version 29,
//! and its controller 3001 is marked as decommissioned.

use super::{Example, audit_records, problem, reported_objects};
use crate::support::builder::*;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::base::problem::Severity;
use kraftlens::internal::diagnosis::rule_runner::AuditOptions;
use kraftlens::internal::predict::upgrade::{ClusterOverrides, VoterSource};
use kraftlens::internal::record::{Fields, RecordBuilder, fields, record};

const MARK: &str = "__decommissioned_controller";

/// A registration that lists these ranges.
fn registration(id: i32, features: &[(&str, i16, i16)]) -> RecordBuilder {
    let features: Vec<Fields> = features
        .iter()
        .map(|(name, min, max)| {
            fields()
                .set("Name", *name)
                .set("MinSupportedVersion", *min)
                .set("MaxSupportedVersion", *max)
        })
        .collect();
    record("RegisterControllerRecord", 0)
        .set("ControllerId", id)
        .set("IncarnationId", Uuid([8; 16]))
        .set("Features", features)
}

/// The record with which an epoch begins.
fn leader_change(id: i32, voters: &[i32]) -> RecordBuilder {
    let voters: Vec<Fields> = voters.iter().map(|id| fields().set("VoterId", *id)).collect();
    record("LeaderChangeMessage", 0).set("LeaderId", id).set("Voters", voters)
}

pub(super) fn examples() -> Vec<Example> {
    vec![
        Example {
            rule: "decommissioned-controller",
            violating: vec![leader_change(3000, &[]), controller(3003, 3, true)],
            // It lists no feature but metadata.version, so an upgrade that enables one is blocked.
            expected: &["controller 3003: decommissioned 2023-11-14 22:13:46 3000 1 4.3-IV0"],
            // 3001 is a voter, which is reported as a separate error.
            near_miss: vec![controller(3003, 3, true), controller(3003, 3, false)],
        },
        Example {
            rule: "returned-controller",
            violating: vec![controller(3003, 3, true), controller(3003, 3, false)],
            expected: &["controller 3003: decommissioned 2023-11-14 22:13:45 1 re-registered \
                 2023-11-14 22:13:46"],
            // 3001 is a voter, which is meant to register again.
            near_miss: vec![
                controller(3001, 3, false),
                controller(3003, 3, true),
                feature("metadata.version", 33),
                record("UnregisterControllerRecord", 0).set("ControllerId", 3003),
            ],
        },
        Example {
            rule: "decommissioned-leader",
            violating: vec![leader_change(3001, &[])],
            expected: &[
                "controller 3001: decommissioned 2023-11-14 22:13:26 3001 1 1 2023-11-14 22:13:45",
            ],
            near_miss: vec![leader_change(3001, &[]), controller(3001, 3, false)],
        },
        Example {
            rule: "open-ranges",
            violating: vec![registration(3002, &[("metadata.version", 7, i16::MAX)])],
            expected: &["controller 3002: metadata.version 7 32767"],
            near_miss: vec![registration(3002, &[("metadata.version", 7, i16::MAX), (MARK, 1, 1)])],
        },
        Example {
            rule: "repeated-feature",
            violating: vec![
                registration(3000, &[("a", 0, 1), ("a", 0, 2)]),
                registration(3001, &[(MARK, 1, 1), (MARK, 1, 1)]),
            ],
            expected: &["controller 3000: a", "controller 3001: __decommissioned_controller"],
            near_miss: vec![registration(3000, &[("a", 0, 1), ("b", 0, 2)])],
        },
    ]
}

/// The rules that compare a log with the configured static voters.
#[test]
fn static_voters_are_compared_with_log() {
    let parameters = |ids: &[i32]| AuditOptions {
        overrides: ClusterOverrides {
            static_voters: Some((ids.to_vec(), VoterSource::CommandLine)),
            ..ClusterOverrides::default()
        },
        ..AuditOptions::default()
    };
    let kraft = |level: i16| record("KRaftVersionRecord", 0).set("KRaftVersion", level);
    let cluster = [
        feature("metadata.version", 29),
        leader_change(3000, &[3000, 3001]),
        controller(3000, 3, false),
        controller(3001, 3, true),
    ];
    let find = |rule: &str, ids: &[i32], more: &[RecordBuilder]| {
        let records = cluster.iter().chain(more).cloned();
        reported_objects(
            rule,
            &audit_records(&(0..).zip(records).collect::<Vec<_>>(), &parameters(ids)),
        )
    };
    let marked = "decommissioned-static-voter";
    let voters_differ = "static-voters";
    assert_eq!(
        find(marked, &[3000, 3001], &[]),
        ["controller 3001: decommissioned 2023-11-14 22:13:23 3000 1 static voter"]
    );
    assert_eq!(find(marked, &[3000], &[]), [""; 0]);

    assert_eq!(find(voters_differ, &[3000, 3001], &[]), [""; 0]);
    assert_eq!(
        find(voters_differ, &[3000, 3009], &[]),
        ["voter 3009: blocks", "voter 3001: voter",]
    );
    let dynamic = [kraft(1), voters(&[(3000, 1, "c0"), (3001, 2, "c1")])];
    assert_eq!(
        find(voters_differ, &[3000, 3001], &dynamic),
        ["feature kraft.version: dynamic controller.quorum.voters"]
    );
}

#[test]
fn decommissioned_controller_has_the_severity_of_its_worst_case() {
    let severity = |level: i16, registrations: &[RecordBuilder]| {
        let records = [feature("metadata.version", level), leader_change(3000, &[3000])];
        let records = records.into_iter().chain(registrations.iter().cloned());
        let audit =
            audit_records(&(0..).zip(records).collect::<Vec<_>>(), &AuditOptions::default());
        problem(&audit, "decommissioned-controller").severity
    };
    let marked = || registration(3001, &[("metadata.version", 7, 25), (MARK, 1, 1)]);
    let without_ranges = registration(3002, &[(MARK, 1, 1)]);

    assert_eq!(severity(32, &[marked()]), Severity::Info);
    assert_eq!(severity(33, &[marked()]), Severity::Warning);
    assert_eq!(severity(32, &[marked(), without_ranges]), Severity::Warning);
}

#[test]
fn leader_that_is_decommissioned_in_its_own_epoch_is_reported() {
    let reported = |leader: i32| {
        let records = [leader_change(leader, &[]), controller(3000, 3, true)];
        let audit =
            audit_records(&(0..).zip(records).collect::<Vec<_>>(), &AuditOptions::default());
        reported_objects("decommissioned-leader", &audit).len()
    };

    assert_eq!(reported(3000), 1);
    assert_eq!(reported(3002), 0);
}

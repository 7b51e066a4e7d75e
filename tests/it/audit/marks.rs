//! Rules on marks of controllers that left for good. The cluster that the examples begin with is at
//! metadata.version 29, and has controller 3001 marked.

use super::{Example, audited, told_by};
use crate::made::*;
use kraftlens::audit::Parameters;
use kraftlens::ids::Uuid;
use kraftlens::preflight::{Given, VoterSource};
use kraftlens::record::{Fields, RecordBuilder, fields, record};

const MARK: &str = "__decommissioned_controller";

/// A registration that lists these ranges.
fn registration(id: i32, features: &[(&str, i16, i16)]) -> RecordBuilder {
    let features: Vec<Fields> = features
        .iter()
        .map(|(name, min, max)| {
            fields().set("Name", *name).set("MinSupportedVersion", *min).set("MaxSupportedVersion", *max)
        })
        .collect();
    record("RegisterControllerRecord", 0)
        .set("ControllerId", id)
        .set("IncarnationId", Uuid([8; 16]))
        .set("Features", features)
}

/// The record with which an epoch begins.
fn leads(id: i32, voters: &[i32]) -> RecordBuilder {
    let voters: Vec<Fields> = voters.iter().map(|id| fields().set("VoterId", *id)).collect();
    record("LeaderChangeMessage", 0).set("LeaderId", id).set("Voters", voters)
}

pub(super) fn examples() -> Vec<Example> {
    vec![
        Example {
            rule: "decommissioned-controller",
            breaks: vec![leads(3000, &[]), controller(3003, 3, true)],
            tells: &["controller 3003: decommissioned 2023-11-14 22:13:46 3000 1"],
            // 3001 is a voter: that is an error of its own.
            near: vec![controller(3003, 3, true), controller(3003, 3, false)],
        },
        Example {
            rule: "removable-controller",
            breaks: vec![feature("metadata.version", 33)],
            tells: &["controller 3001: decommissioned 2023-11-14 22:13:26 1"],
            near: vec![feature("metadata.version", 32)],
        },
        Example {
            rule: "returned-controller",
            breaks: vec![controller(3001, 3, false)],
            tells: &["controller 3001: decommissioned 2023-11-14 22:13:26 1 cleared 2023-11-14 22:13:45"],
            // A removal is no return.
            near: vec![
                feature("metadata.version", 33),
                record("UnregisterControllerRecord", 0).set("ControllerId", 3001),
            ],
        },
        Example {
            rule: "decommissioned-leader",
            breaks: vec![leads(3001, &[]), leads(3000, &[]), leads(3001, &[])],
            tells: &["controller 3001: decommissioned 2023-11-14 22:13:26 3001 1 1 2023-11-14 22:13:45"],
            near: vec![controller(3001, 3, false), leads(3001, &[])],
        },
        Example {
            rule: "decommissioned-while-leading",
            breaks: vec![leads(3000, &[]), controller(3000, 3, true)],
            tells: &["controller 3000: decommissioned 2023-11-14 22:13:46 3000 1"],
            near: vec![leads(3002, &[]), controller(3000, 3, true)],
        },
        Example {
            rule: "early-decommission",
            breaks: vec![feature("metadata.version", 14), controller(3002, 3, true)],
            tells: &["controller 3002: decommissioned 2023-11-14 22:13:46 1 3.6-IV2 14"],
            near: vec![feature("metadata.version", 15), controller(3002, 3, true)],
        },
        Example {
            rule: "decommissioned-twice",
            breaks: vec![controller(3001, 3, true)],
            tells: &["controller 3001: decommissioned 2023-11-14 22:13:26 1 2023-11-14 22:13:45"],
            near: vec![controller(3001, 3, false), controller(3001, 3, true)],
        },
        Example {
            rule: "decommissioned-no-ranges",
            breaks: vec![registration(3002, &[(MARK, 1, 1)])],
            tells: &["controller 3002: decommissioned 2023-11-14 22:13:45 1"],
            near: vec![registration(3002, &[("metadata.version", 7, 25), (MARK, 1, 1)])],
        },
        Example {
            rule: "open-ranges",
            breaks: vec![registration(3002, &[("metadata.version", 7, i16::MAX)])],
            tells: &["controller 3002: metadata.version 7 32767"],
            near: vec![registration(3002, &[("metadata.version", 7, i16::MAX), (MARK, 1, 1)])],
        },
        Example {
            rule: "unknown-controller-tag",
            breaks: vec![controller(3000, 3, false).tag(0, [1, 2])],
            tells: &["controller 3000: 0 2"],
            near: vec![controller(3000, 3, false).tag(0, [1, 2]), controller(3000, 3, false)],
        },
        Example {
            rule: "repeated-feature",
            breaks: vec![
                registration(3000, &[("a", 0, 1), ("a", 0, 2)]),
                registration(3001, &[(MARK, 1, 1), (MARK, 1, 1)]),
            ],
            tells: &["controller 3000: a", "controller 3001: __decommissioned_controller"],
            near: vec![registration(3000, &[("a", 0, 1), ("b", 0, 2)])],
        },
    ]
}

/// The rules that hold a log against the voters of a file.
#[test]
fn static_voters_are_held_against_the_log() {
    let parameters = |ids: &[i32]| Parameters {
        given: Given { voters: Some((ids.to_vec(), VoterSource::Named)), ..Given::default() },
        ..Parameters::default()
    };
    let kraft = |level: i16| record("KRaftVersionRecord", 0).set("KRaftVersion", level);
    let cluster = [
        feature("metadata.version", 29),
        leads(3000, &[3000, 3001]),
        controller(3000, 3, false),
        controller(3001, 3, true),
    ];
    let told = |rule: &str, ids: &[i32], more: &[RecordBuilder]| {
        let records = cluster.iter().chain(more).cloned();
        told_by(rule, &audited(&(0..).zip(records).collect::<Vec<_>>(), &parameters(ids)))
    };
    let (marked, voters_differ) = ("decommissioned-static-voter", "static-voters");
    assert_eq!(
        told(marked, &[3000, 3001], &[]),
        ["controller 3001: decommissioned 2023-11-14 22:13:23 3000 1 static voter"]
    );
    assert_eq!(told(marked, &[3000], &[]), [""; 0]);

    assert_eq!(told(voters_differ, &[3000, 3001], &[]), [""; 0]);
    assert_eq!(told(voters_differ, &[3000, 3009], &[]), ["voter 3009: blocks", "voter 3001: voter",]);
    let dynamic = [kraft(1), voters(&[(3000, 1, "c0"), (3001, 2, "c1")])];
    assert_eq!(
        told(voters_differ, &[3000, 3001], &dynamic),
        ["feature kraft.version: dynamic controller.quorum.voters"]
    );
}

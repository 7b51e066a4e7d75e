//! Records that decode correctly but stop a 4.4.0 controller. The quoted messages are from a
//! controller that was started on such directories.

use super::inputs::{MetadataDir, level, topic};
use super::{describe, report};
use crate::support::builder::{feature, producer_ids};
use crate::support::{has_facts, project};
use kraftlens::internal::base::ids::{Offset, Uuid};
use kraftlens::internal::base::problem::{Code, Severity, StartupEffect};
use kraftlens::internal::log::writer::control_key;
use kraftlens::internal::record::{fields, record};

fn broker(id: i32, version: i16, directory: u8) -> Vec<u8> {
    record("RegisterBrokerRecord", version)
        .set("BrokerId", id)
        .set("IncarnationId", Uuid([9; 16]))
        .set("BrokerEpoch", 1i64)
        .set("LogDirs", vec![Uuid([directory; 16])])
        .to_bytes()
        .unwrap()
}

fn broker_with_protocol(security_protocol: i16) -> Vec<u8> {
    let listener = fields()
        .set("Name", "PLAINTEXT")
        .set("Host", "broker-1.example")
        .set("Port", 9092u16)
        .set("SecurityProtocol", security_protocol);
    record("RegisterBrokerRecord", 1)
        .set("BrokerId", 1)
        .set("EndPoints", vec![listener])
        .to_bytes()
        .unwrap()
}

fn no_credential() -> Vec<u8> {
    record("RemoveUserScramCredentialRecord", 0)
        .set("Name", "bob")
        .set("Mechanism", 1i8)
        .to_bytes()
        .unwrap()
}

#[test]
fn records_that_stop_controller_are_reported() {
    let level_of = |name, n| feature(name, n).to_bytes().unwrap();
    let ids = |next| producer_ids(next).to_bytes().unwrap();
    let rows = [
        // "Next Producer ID from replayed record (4000) is not greater than current next Producer
        // ID".
        (Code::InvalidValue, Severity::Error, vec![level(), ids(5000), ids(4000)]),
        // "this controller only supports versions 0-1".
        (Code::UnsupportedLevel, Severity::Warning, vec![level(), level_of("group.version", 9)]),
        (Code::UnsupportedLevel, Severity::Warning, vec![level(), level_of("vendor.version", 1)]),
        // "this controller only supports versions 7-33".
        (Code::UnsupportedLevel, Severity::Info, vec![level_of("metadata.version", 4)]),
        // "BUG: directory ... is already assigned to broker 1".
        (Code::SharedDirectoryId, Severity::Error, vec![level(), broker(1, 3, 7), broker(2, 3, 7)]),
        // "BUG: directory AAAAAAAAAAAAAAAAAAAAAA already assigned to broker 1", also for reserved
        // ids.
        (Code::SharedDirectoryId, Severity::Error, vec![level(), broker(1, 3, 0), broker(2, 3, 0)]),
        // "Unknown security protocol 42 in listener PLAINTEXT".
        (Code::InvalidValue, Severity::Error, vec![level(), broker_with_protocol(42)]),
        // "this controller only supports versions 0-1".
        (Code::UnsupportedLevel, Severity::Warning, vec![level(), level_of("kraft.version", 9)]),
        // "Unable to find credential to delete".
        (Code::RemovesAbsentObject, Severity::Error, vec![level(), no_credential()]),
        // "Can't read version 5 of BrokerEndpoint".
        (Code::DraftVersion, Severity::Info, vec![level(), broker(1, 5, 7)]),
    ];
    for (code, severity, records) in rows {
        let mut dir = MetadataDir::new();
        let last = Offset(records.len() as i64);
        for record in records {
            dir.data(1, &[record]);
        }
        let report = dir.report();
        let found = report.problems.stored().iter().find(|f| f.code == code);
        let found = found.unwrap_or_else(|| panic!("{code}:\n{}", describe(&report)));
        assert_eq!((found.severity, found.location.offset), (severity, Some(last)), "{code}");
        let [step] = &report.at_start[..] else {
            panic!("{code}: {:?}", report.at_start);
        };
        assert_eq!((step.effect, step.location.offset), (StartupEffect::FailsAtRecord, Some(last)));
    }
}

#[test]
fn records_that_controller_accepts_are_not_reported() {
    let level_of = |name, n| feature(name, n).to_bytes().unwrap();
    let ids = |next| producer_ids(next).to_bytes().unwrap();
    let mut dir = MetadataDir::new();
    for record in [
        level(),
        level_of("group.version", 1),
        // Level 0 (disabled) is accepted even for an unknown feature.
        level_of("vendor.version", 0),
        ids(4000),
        ids(5000),
        broker(1, 3, 7),
        broker(2, 3, 8),
        // The same broker again, after a restart.
        broker(1, 3, 7),
    ] {
        dir.data(1, &[record]);
    }
    let report = dir.report();
    assert!(report.at_start.is_empty(), "{}", describe(&report));
}

/// States that stopped a controller after it had read the whole log.
#[test]
fn unloadable_state_is_reported() {
    let version_record = |n| feature("metadata.version", n).to_bytes().unwrap();
    let controller = record("RegisterControllerRecord", 0).set("ControllerId", 9);
    let begin = record("BeginTransactionRecord", 0).set("Name", "x");
    for (code, records) in [
        // "the following could not be represented in metadata.version 3.6-IV2: controller
        // registration data".
        (Code::UnrepresentableState, vec![version_record(14), controller.to_bytes().unwrap()]),
        // "the online log directories of one or more brokers".
        (Code::UnrepresentableState, vec![version_record(25), broker(1, 3, 7), version_record(14)]),
        // "the metadata.version 3.6-IV0 does not support transactions. Cannot continue."
        (
            Code::OpenTransaction,
            vec![version_record(12), begin.to_bytes().unwrap(), topic("orders", 7)],
        ),
    ] {
        let mut dir = MetadataDir::new();
        dir.data(1, &records);
        let report = dir.report();
        let description = describe(&report);
        let found = report.problems.stored().iter().find(|f| f.code == code);
        assert_eq!(found.map(|f| f.severity), Some(Severity::Error), "{description}");
        let stops =
            report.at_start.iter().any(|step| step.effect == StartupEffect::FailsAfterLoading);
        assert!(stops, "{description}");
    }
}

/// "Unknown KRaft feature level: 9".
#[test]
fn unknown_kraft_version_is_reported() {
    let version = record("KRaftVersionRecord", 0).set("KRaftVersion", 9i16);
    let value = version.to_bytes().unwrap();
    let mut dir = MetadataDir::new();
    dir.batch(1, |b| b.control().record(Some(&control_key(5)), Some(&value)));
    dir.data(1, &[level()]);
    let report = dir.report();
    let found = report.problems.stored().iter().any(|f| f.code == Code::UnsupportedLevel);
    assert!(found && report.at_start.len() == 1, "{}", describe(&report));
}

/// "The metadata log appears to be empty. Appending 1 bootstrap record(s)": controllers register
/// before the first leader has written a level.
#[test]
fn new_log_needs_no_metadata_version() {
    let controller = record("RegisterControllerRecord", 0).set("ControllerId", 1);
    let noop = record("NoOpRecord", 0);
    let mut dir = MetadataDir::new();
    dir.data(1, &[noop.to_bytes().unwrap(), controller.to_bytes().unwrap()]);
    let report = dir.report();
    assert!(report.at_start.is_empty(), "{}", describe(&report));
}

/// "Unable to delete topic ... no such topic found" at 103: the batch that begins at 100 is applied
/// again in full, although the snapshot contains everything before 105.
#[test]
fn batch_applied_twice_stops_controller() {
    let report = report(&project().join("tests/data/cases/snapshots/ends-inside-a-batch"));
    let [step] = &report.at_start[..] else {
        panic!("{:?}", report.at_start);
    };
    assert_eq!(
        (step.effect, step.location.offset),
        (StartupEffect::FailsAtRecord, Some(Offset(103)))
    );
}

/// The problem for a change to a removed topic names the topic and the record that removed it.
#[test]
fn change_after_removal_names_removal() {
    let id = Uuid([7; 16]);
    let removed = record("RemoveTopicRecord", 0).set("TopicId", id);
    let change = record("PartitionChangeRecord", 0).set("PartitionId", 3).set("TopicId", id);
    let mut dir = MetadataDir::new();
    for record in
        [level(), topic("orders", 7), removed.to_bytes().unwrap(), change.to_bytes().unwrap()]
    {
        dir.data(1, &[record]);
    }
    let report = dir.report();
    let [problem] = report.problems.stored() else {
        panic!("{}", describe(&report));
    };
    assert_eq!(problem.code, Code::UnknownTopic);

    assert!(
        has_facts(&problem.summary, &["partition 3", "orders", "offset 3"]),
        "{}",
        problem.summary
    );
    let (location, _) = problem.conflict.as_ref().unwrap();
    assert_eq!(location.offset, Some(Offset(3)));
}

/// "Unable to apply BrokerRegistrationChangeRecord record at offset 4": the change, not the
/// registration.
#[test]
fn shared_directory_is_reported_at_registering_record() {
    let mut dir = MetadataDir::new();
    let moves = record("BrokerRegistrationChangeRecord", 2)
        .set("BrokerId", 2)
        .set("BrokerEpoch", 1i64)
        .set("LogDirs", vec![Uuid([7; 16])]);
    for value in [level(), broker(1, 3, 7), broker(2, 3, 8), moves.to_bytes().unwrap()] {
        dir.data(1, &[value]);
    }
    let report = dir.report();
    let [stops] = &report.at_start[..] else {
        panic!("{}", describe(&report));
    };
    assert_eq!(stops.location.offset, Some(Offset(4)), "{}", stops.description);
}

//! Records of older releases, and records that never should have been written.

use super::describe;
use super::inputs::{MetadataDir, assert_codes, level, topic};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::base::problem::{Code, Severity};
use kraftlens::internal::log::writer::control_key;
use kraftlens::internal::record::record;

const WARNING: Severity = Severity::Warning;

/// Checks a log with this record between two topics, and returns a description of the problems.
#[track_caller]
fn check_record(value: &[u8], expected: &[(Severity, Code)]) -> String {
    let mut dir = MetadataDir::new();
    dir.data(1, &[level(), topic("before", 7), value.to_vec(), topic("after", 8)]);
    let report = dir.report();
    assert_codes(&report, expected);
    let log = kraftlens::internal::log::Log::open(&dir.path(), &Default::default()).unwrap();
    let state = kraftlens::internal::image::State::read(log.into());
    let names: Vec<_> =
        state.image().topics().reachable_by_name().map(|(n, _)| n.to_string()).collect();
    assert_eq!(names.len(), 2, "the other records are applied: {names:?}");
    assert_eq!(
        state.image().features().metadata_version().map(|l| l.0),
        Some(25),
        "the level is what was recorded"
    );
    describe(&report)
}

#[test]
fn feature_levels_had_two_layouts_under_one_version() {
    let old = [
        1, 12, 0, // frame: feature level
        17, b'm', b'e', b't', b'a', b'd', b'a', b't', b'a', b'.', b'v', b'e', b'r', b's', b'i',
        b'o', b'n', // name
        0, 1, // lowest level 1
        0, 5, // highest level 5
        0, // no tags
    ];
    let description = check_record(&old, &[(WARNING, Code::LeftoverBytes)]);
    assert!(description.contains("2.8 to 3.2"), "{description}");
    assert!(description.contains("from level 1 to 5"), "{description}");
    // Other leftover bytes are not mistaken for the old layout.
    let mut left = level();
    left.push(9);
    let description = check_record(&left, &[(WARNING, Code::LeftoverBytes)]);
    assert!(!description.contains("2.8"), "{description}");
}

#[test]
fn retired_record_types_are_named() {
    let remove_feature = [1, 16, 0, 2, b'f', 0]; // name, no tags
    let description = check_record(&remove_feature, &[(WARNING, Code::UnknownRecordType)]);
    assert!(description.contains("RemoveFeatureLevelRecord"), "{description}");
    let never = [1, 13, 0, 0];
    let description = check_record(&never, &[(WARNING, Code::UnknownRecordType)]);
    assert!(description.contains("type 13"), "{description}");
    // Known to 3.3 and 3.4, where it had no effect.
    let acl = record("AccessControlRecord", 0)
        .set("ResourceName", "orders")
        .set("Principal", "User:alice")
        .to_bytes()
        .unwrap();
    let description = check_record(&acl, &[(WARNING, Code::UnknownRecordType)]);
    assert!(description.contains("3.5"), "{description}");
    let fork = [1, 0xac, 2, 0, 0]; // apiKey 300
    let description = check_record(&fork, &[(WARNING, Code::UnknownRecordType)]);
    assert!(description.contains("type 300"), "{description}");
}

#[test]
fn kraft_version_as_a_feature_has_no_effect() {
    let kraft = record("FeatureLevelRecord", 0)
        .set("Name", "kraft.version")
        .set("FeatureLevel", 1i16)
        .to_bytes()
        .unwrap();
    let description = check_record(&kraft, &[]);
    assert!(description.contains("kraft.version"), "{description}");
    let other = record("FeatureLevelRecord", 0)
        .set("Name", "group.version")
        .set("FeatureLevel", 1i16)
        .to_bytes()
        .unwrap();
    assert_eq!(check_record(&other, &[]), "");
}

/// The old layouts of SCRAM credentials and tokens, which no KRaft release wrote.
#[test]
fn unreleased_layouts_are_reported_not_guessed() {
    let scram = [
        1, 11, 0, // frame: user scram credential
        6, b'a', b'l', b'i', b'c', b'e', // name
        2,    // one credential
        1,    // SCRAM-SHA-256
        3, 1, 2, // salt
        3, 3, 4, // salted password
        0, 0, 16, 0, // iterations
        0, 0, // no tags, twice
    ];
    // The current fields happen to fit these bytes, with one byte left over.
    let description = check_record(&scram, &[(WARNING, Code::LeftoverBytes)]);
    assert!(description.contains("UserScramCredentialRecord"), "{description}");
    // Without Requester between owner and renewers.
    let mut token = vec![1, 10, 0]; // frame: delegation token
    token.extend([7, b'U', b's', b'e', b'r', b':', b'a']); // owner
    token.push(1); // no renewers
    token.extend([0; 24]); // issued, valid until, expires
    token.extend([2, b't', 0]); // token id, no tags
    check_record(&token, &[(Severity::Error, Code::BadRecord)]);
}

#[test]
fn frames_of_2_8_among_others_are_reported() {
    // Frame version 0, apiKey 2, version 0, a body of that time.
    let preview = [0, 2, 0, 0, 1, b'x'];
    let description = check_record(&preview, &[(Severity::Error, Code::PreviewFrame)]);
    assert!(description.contains("2.8"), "{description}");
    let later = [2, 2, 0, 0];
    check_record(&later, &[(Severity::Error, Code::BadValueFrame)]);
    let description = check_record(&[], &[(Severity::Error, Code::BadValueFrame)]);
    assert!(description.contains("a record has no value"), "{description}");
}

/// The schema has version 1 since 3.9, but no release writes it.
#[test]
fn leader_change_version_1_is_read() {
    let voter = |id: i32| {
        kraftlens::internal::record::fields()
            .set("VoterId", id)
            .set("VoterDirectoryId", Uuid([id as u8; 16]))
    };
    let value = record("LeaderChangeMessage", 1)
        .set("LeaderId", 2)
        .set("Voters", vec![voter(1), voter(2)])
        .set("GrantingVoters", vec![voter(2)])
        .to_bytes()
        .unwrap();
    let mut dir = MetadataDir::new();
    dir.data(1, &[level()]);
    dir.batch(2, |b| b.control().record(Some(&control_key(2)), Some(&value)));
    dir.data(2, &[topic("late", 9)]);
    let report = dir.report();
    assert_codes(&report, &[]);
}

/// Control records that Raft never writes stop its reader: producer transaction markers and unknown
/// types.
#[test]
fn foreign_control_records_are_reported() {
    let bad = (Severity::Error, Code::BadControlRecord);
    let change = super::inputs::leader_change(1);
    let mut long = change.clone();
    long.push(7);
    let end: &[u8] = &[0, 0, 0, 0, 0, 1]; // version 0, coordinator epoch 1
    let key = |kind: i16| control_key(kind).to_vec();
    for (key, value, expected) in [
        (key(0), end, &[bad][..]),
        (key(1), end, &[bad]),
        (key(9), end, &[bad]),
        // a key that is too short, and one of a negative version
        (vec![0, 0, 5], &[0, 0, 0, 1, 0], &[bad]),
        (vec![0xff, 0xff, 0, 5], &[0, 0, 0, 1, 0], &[bad]),
        // a kraft.version that ends early, and one with a byte too many, which Kafka ignores
        (key(5), &[0, 0, 0], &[bad]),
        (key(5), &[0, 0, 0, 1, 0, 7], &[(WARNING, Code::LeftoverBytes)]),
        (key(5), &[0, 0, 0, 1, 0], &[]),
        // a later key version and an extra byte in the key are ignored
        (vec![0, 1, 0, 5, 9], &[0, 0, 0, 1, 0], &[]),
    ] {
        let mut dir = MetadataDir::new();
        dir.batch(1, |b| b.control().record(Some(&key), Some(value)));
        dir.data(1, &[level()]);
        assert_codes(&dir.report(), expected);
    }
}

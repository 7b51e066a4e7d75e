//! Records of older releases, and records that never should have been written.

use super::inputs::{Folder, codes, level, topic};
use super::told;
use kraftlens::ids::Uuid;
use kraftlens::log::writer::control_key;
use kraftlens::problem::{Code, Severity};
use kraftlens::record::record;

const WARNING: Severity = Severity::Warning;

/// Checks a directory with one record between two topics; gives what is told.
#[track_caller]
fn with(value: &[u8], expected: &[(Severity, Code)]) -> String {
    let mut folder = Folder::new();
    folder.data(1, &[level(), topic("before", 7), value.to_vec(), topic("after", 8)]);
    let report = folder.report();
    codes(&report, expected);
    let log = kraftlens::log::Log::open(&folder.path(), &Default::default()).unwrap();
    let state = kraftlens::image::State::read(log.into());
    let names: Vec<_> = state.image().topics().named().map(|(n, _)| n.to_string()).collect();
    assert_eq!(names.len(), 2, "the others apply: {names:?}");
    assert_eq!(state.image().features().metadata_version().map(|l| l.0), Some(25), "the level is what was recorded");
    told(&report)
}

#[test]
fn feature_levels_had_two_layouts_under_one_version() {
    let old = [
        1, 12, 0, // frame: feature level
        17, b'm', b'e', b't', b'a', b'd', b'a', b't', b'a', b'.', b'v', b'e', b'r', b's', b'i', b'o',
        b'n', // name
        0, 1, // lowest level 1
        0, 5, // highest level 5
        0, // no tags
    ];
    let told = with(&old, &[(WARNING, Code::LeftoverBytes)]);
    assert!(told.contains("2.8 to 3.2"), "{told}");
    assert!(told.contains("from level 1 to 5"), "{told}");
    // Other bytes left over are no old layout.
    let mut left = level();
    left.push(9);
    let told = with(&left, &[(WARNING, Code::LeftoverBytes)]);
    assert!(!told.contains("2.8"), "{told}");
}

#[test]
fn retired_types_are_named_by_what_they_were() {
    let remove_feature = [1, 16, 0, 2, b'f', 0]; // name, no tags
    let told = with(&remove_feature, &[(WARNING, Code::UnknownRecordType)]);
    assert!(told.contains("RemoveFeatureLevelRecord"), "{told}");
    let never = [1, 13, 0, 0];
    let told = with(&never, &[(WARNING, Code::UnknownRecordType)]);
    assert!(told.contains("type 13"), "{told}");
    // Known to 3.3 and 3.4, where it had no effect.
    let acl = record("AccessControlRecord", 0)
        .set("ResourceName", "orders")
        .set("Principal", "User:alice")
        .to_bytes()
        .unwrap();
    let told = with(&acl, &[(WARNING, Code::UnknownRecordType)]);
    assert!(told.contains("3.5"), "{told}");
    let fork = [1, 0xac, 2, 0, 0]; // apiKey 300
    let told = with(&fork, &[(WARNING, Code::UnknownRecordType)]);
    assert!(told.contains("type 300"), "{told}");
}

#[test]
fn kraft_version_as_a_feature_has_no_effect() {
    let kraft =
        record("FeatureLevelRecord", 0).set("Name", "kraft.version").set("FeatureLevel", 1i16).to_bytes().unwrap();
    let told = with(&kraft, &[]);
    assert!(told.contains("kraft.version"), "{told}");
    let other =
        record("FeatureLevelRecord", 0).set("Name", "group.version").set("FeatureLevel", 1i16).to_bytes().unwrap();
    assert_eq!(with(&other, &[]), "");
}

/// The old layouts of SCRAM credentials and tokens, which no KRaft release wrote.
#[test]
fn layouts_that_were_never_written_are_told_and_not_guessed() {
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
    // Today's fields fit into these bytes by chance, and one byte is left.
    let told = with(&scram, &[(WARNING, Code::LeftoverBytes)]);
    assert!(told.contains("UserScramCredentialRecord"), "{told}");
    // Without Requester between owner and renewers.
    let mut token = vec![1, 10, 0]; // frame: delegation token
    token.extend([7, b'U', b's', b'e', b'r', b':', b'a']); // owner
    token.push(1); // no renewers
    token.extend([0; 24]); // issued, valid until, expires
    token.extend([2, b't', 0]); // token id, no tags
    with(&token, &[(Severity::Error, Code::BadRecord)]);
}

#[test]
fn frames_of_2_8_are_told_beside_others() {
    // Frame version 0, apiKey 2, version 0, a body of that time.
    let preview = [0, 2, 0, 0, 1, b'x'];
    let told = with(&preview, &[(Severity::Error, Code::PreviewFrame)]);
    assert!(told.contains("2.8"), "{told}");
    let later = [2, 2, 0, 0];
    with(&later, &[(Severity::Error, Code::BadFrame)]);
    let told = with(&[], &[(Severity::Error, Code::BadFrame)]);
    assert!(told.contains("a record without a value"), "{told}");
}

/// A schema of 3.9 and later has it, and no release writes it.
#[test]
fn a_leader_change_of_version_1_is_read() {
    let voter = |id: i32| kraftlens::record::fields().set("VoterId", id).set("VoterDirectoryId", Uuid([id as u8; 16]));
    let value = record("LeaderChangeMessage", 1)
        .set("LeaderId", 2)
        .set("Voters", vec![voter(1), voter(2)])
        .set("GrantingVoters", vec![voter(2)])
        .to_bytes()
        .unwrap();
    let mut folder = Folder::new();
    folder.data(1, &[level()]);
    folder.batch(2, |b| b.control().record(Some(&control_key(2)), Some(&value)));
    folder.data(2, &[topic("late", 9)]);
    let report = folder.report();
    codes(&report, &[]);
}

/// What Raft does not write stops its reader: the ends of producers' transactions, unknown types.
#[test]
fn control_records_that_raft_does_not_write() {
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
        // a later version of the key and a byte after it are read as they are not there
        (vec![0, 1, 0, 5, 9], &[0, 0, 0, 1, 0], &[]),
    ] {
        let mut folder = Folder::new();
        folder.batch(1, |b| b.control().record(Some(&key), Some(value)));
        folder.data(1, &[level()]);
        codes(&folder.report(), expected);
    }
}

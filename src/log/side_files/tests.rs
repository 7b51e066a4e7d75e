//! Small files as Kafka writes and reads them.

use super::*;

fn path(name: &str) -> Arc<Path> {
    Path::new(name).into()
}

#[test]
fn meta_properties_parse_in_both_versions() {
    let old = parse_meta_properties(path("m"), b"broker.id=7\n").unwrap();
    assert_eq!((old.version, old.node_id, old.cluster_id), (0, Some(NodeId(7)), None));
    let new = b"version=1\nnode.id=3\ncluster.id=c\ndirectory.id=AAAAAAAAAAAAAAAAAAAAAg\n";
    let new = parse_meta_properties(path("m"), new).unwrap();
    assert_eq!((new.node_id, new.cluster_id.as_deref()), (Some(NodeId(3)), Some("c")));
    assert_eq!(new.directory_id, Some(Uuid::LOST));
    for bad in [
        "version=2\n",
        "version=1\ncluster.id=c\n",
        "version=1\nnode.id=3\n",
        "version=x",
        "",
        "#\n",
    ] {
        assert!(parse_meta_properties(path("m"), bad.as_bytes()).is_err(), "{bad}");
    }
}

#[test]
fn quorum_state_parses_in_both_versions() {
    let v0 = concat!(
        r#"{"clusterId":"","leaderId":1,"leaderEpoch":4,"votedId":-1,"appliedOffset":0,"#,
        r#""currentVoters":[{"voterId":1},{"voterId":2}],"data_version":0}"#
    )
    .as_bytes();
    let v0 = parse_quorum_state(path("q"), v0).unwrap();
    assert_eq!(v0.current_voters, Some(vec![NodeId(1), NodeId(2)]));
    assert_eq!((v0.leader_id, v0.leader_epoch, v0.voted_id), (NodeId(1), Epoch(4), NodeId(-1)));
    let v1 = concat!(
        r#"{"leaderId":1,"leaderEpoch":1,"votedId":2,"#,
        r#""votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAg","data_version":1}"#
    )
    .as_bytes();
    let v1 = parse_quorum_state(path("q"), v1).unwrap();
    assert_eq!((v1.voted_directory_id, v1.current_voters), (Some(Uuid::LOST), None));
    for bad in ["", "{}", r#"{"data_version":2}"#, r#"{"data_version":0,"leaderId":5000000000}"#] {
        assert!(parse_quorum_state(path("q"), bad.as_bytes()).is_err(), "{bad}");
    }
}

/// Each case was checked by starting a 4.4.0 controller on it.
#[test]
fn quorum_state_requires_every_field() {
    let fields = [
        concat!(
            r#""clusterId":"","leaderId":1,"leaderEpoch":4,"votedId":-1,"appliedOffset":0,"#,
            r#""currentVoters":[{"voterId":1}],"data_version":0"#
        ),
        concat!(
            r#""leaderId":1,"leaderEpoch":1,"votedId":2,"#,
            r#""votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAg","data_version":1"#
        ),
    ];
    let read = |text: &str| parse_quorum_state(path("q"), text.as_bytes());
    for all in fields.map(|fields| fields.split(',').collect::<Vec<_>>()) {
        for without in 0..all.len() {
            let mut less = all.clone();
            less.remove(without);
            let text = format!("{{{}}}", less.join(","));
            assert!(read(&text).is_err(), "{text}");
        }
        let text = format!("{{{},\"other\":1}}", all.join(","));
        assert!(read(&text).is_ok() && read(&format!("{text} rest")).is_ok());
        for (from, to) in [
            (r#""leaderId":1"#, r#""leaderId":-2"#),
            (r#""clusterId":"""#, r#""clusterId":null"#),
            (r#""voterId":1"#, r#""voterId":"1""#),
            (r#""AAAAAAAAAAAAAAAAAAAAAg""#, "null"),
        ] {
            let other = text.replace(from, to);
            assert!(other == text || read(&other).is_err(), "{other}");
        }
    }
}

/// Each case was checked by starting a 4.4.0 controller on it.
#[test]
fn partition_metadata_requires_valid_topic_id() {
    let read =
        |text: &str| parse_partition_metadata(path("p"), text.as_bytes()).map(|p| p.topic_id);
    let id = "SLv6ZqGcT4a0qgAT-nhGQQ";
    for good in [
        format!("version: 0\ntopic_id: {id}"),
        format!("version: 1\r\ntopic_id: {id}\r\n"),
        format!("VERSION: 0\ntopic_id: {id}\nmore"),
        format!("version: 0\ntopic_id: {id}=="),
    ] {
        assert_eq!(read(&good), Ok(id.parse().unwrap()), "{good}");
    }
    for bad in [
        String::new(),
        "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAA".to_owned(),
        format!("version:0\ntopic_id:{id}"),
        format!("topic_id: {id}\nversion: 0"),
        format!("version: 0\ntopic_id: {id} "),
        format!("\nversion: 0\ntopic_id: {id}"),
        format!("version: 0\n\ntopic_id: {id}"),
    ] {
        assert!(read(&bad).is_err(), "{bad}");
    }
}

#[test]
fn leader_epochs_parse_like_kafka() {
    let read = |text: &str| parse_leader_epochs(path("l"), text.as_bytes()).map(|l| l.entries);
    assert_eq!(read(""), Ok(vec![]));
    assert_eq!(read("0\n0\n"), Ok(vec![]));
    let two = vec![(Epoch(1), Offset(0)), (Epoch(3), Offset(9))];
    assert_eq!(read("0\n2\n1 0\n3 9\n"), Ok(two));
    // The first start of an epoch stays, and a later entry drops what it contradicts.
    assert_eq!(read("0\n2\n1 0\n1 9\n"), Ok(vec![(Epoch(1), Offset(0))]));
    assert_eq!(read("0\n2\n1 5\n2 5\n"), Ok(vec![(Epoch(2), Offset(5))]));
    // Each case was checked by starting a 4.4.0 controller on it.
    assert_eq!(read("0\n"), Ok(vec![]));
    for good in ["0\n1\n1  0\n", "0\n1\n1\t0\n", "0\n1\n1 0 \n"] {
        assert_eq!(read(good), Ok(vec![(Epoch(1), Offset(0))]), "{good:?}");
    }
    for bad in [
        "1\n0\n",
        "0\n2\n1 0\n",
        "0\n1\n1\n",
        "0\n1\n-1 0\n",
        "0\n1\n 1 0\n",
        "0 \n1\n1 0\n",
        " 0\n1\n1 0\n",
        "0\n1 \n1 0\n",
        "0\n1\n1\u{a0}0\n",
    ] {
        assert!(read(bad).is_err(), "{bad}");
    }
}

#[test]
fn zeroed_leader_epochs_are_reported_like_other_zeroed_files() {
    let error = |bytes: &[u8]| parse_leader_epochs(Path::new("").into(), bytes).err();
    assert_eq!(error(&[0; 25]), reject_blank(&[0]).err());
    // Kafka accepts an empty one.
    assert_eq!(error(&[]), None);
}

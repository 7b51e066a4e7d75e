//! Opening directories, ignored files, and files that are not metadata.

use super::*;

#[test]
fn newest_complete_snapshot_by_epoch_is_used() {
    let log = TestDir::new()
        .segment(0, segment(0, 1))
        .segment(6, segment(6, 2))
        .snapshot(4, 2, snapshot(2).finish())
        .snapshot(8, 1, snapshot(1).finish())
        .snapshot(10, 2, snapshot(2).finish_without_footer())
        .snapshot(6, 2, snapshot(2).finish())
        .put("00000000000000000012-0000000002-123.checkpoint.part", "")
        .put("00000000000000000002-0000000001.checkpoint.deleted", "")
        .put("bootstrap.checkpoint", "")
        .put("state.checkpoint", "")
        .open();
    let kind = FileKind::Snapshot { snapshot_end: Offset(6), epoch: Epoch(2) };
    assert_eq!(log.snapshot().unwrap().kind, kind);
    assert_eq!(log.snapshot().unwrap().last_contained_time, Some(TIME));
    assert_eq!((log.first_applied_offset(), log.end_offset()), (Offset(6), Some(Offset(12))));
    assert_eq!(log.files().len(), 3);
    let defect = only_defect(&log);
    assert_eq!((defect.code, defect.severity), (Code::NoFooter, Severity::Error));
    let mut reasons: Vec<_> = log.ignored_files().iter().map(|p| p.reason.as_str()).collect();
    reasons.sort_unstable();
    let mut expected = [
        "being written when the node stopped",
        "Kafka does not read a file of this name",
        "it is incomplete (no footer)",
        "older than the snapshot in use",
        "older than the snapshot in use",
        "to be deleted",
        "bootstrap records for the first leader, not cluster state",
    ];
    expected.sort_unstable();
    assert_eq!(reasons, expected);
    let applied: Vec<_> = log.batches().map(|b| b.is_applied()).collect();
    let in_segments = [false, false, false, true, true, true];
    assert_eq!(applied, [&[true; 3][..], &in_segments].concat());
    // A record of the snapshot is at its last offset.
    let record = log.batches().nth(1).unwrap().records().next().unwrap().unwrap();
    let origin = log.origin(record.reference).unwrap();
    assert_eq!((origin.offset, origin.epoch), (Offset(5), Epoch(2)));
    assert!(origin.in_snapshot);
}

#[test]
fn bootstrap_snapshot_is_used_only_while_log_has_no_data() {
    let dir = TestDir::new().snapshot(0, 0, snapshot(0).finish()).segment(0, "");
    let log = dir.open();
    assert!(log.snapshot().unwrap().kind.is_bootstrap());
    assert_eq!(log.first_applied_offset(), Offset(0));
    let mut leader = Vec::new();
    BatchWriter::new(Offset(0), Epoch(1), TIME)
        .control()
        .record(Some(&control_key(2)), Some(&[0; 9]))
        .write(&mut leader);
    let dir = dir.segment(0, &leader);
    assert!(dir.open().snapshot().is_some());
    let log = dir.segment(0, [leader, batch(1, 1, &[NO_OP])].concat()).open();
    assert!(log.snapshot().is_none());
    assert!(log.defects().is_empty());
}

#[test]
fn log_starting_above_zero_needs_covering_snapshot() {
    let alone = TestDir::new().segment(10, segment(10, 1));
    let unknown = only_defect(&alone.open());
    assert_eq!(unknown.code, Code::NoBaseSnapshot);
    assert_eq!(unknown.lost.unwrap().record_count, Some(10));
    let file = alone.path().join(segment_name(Offset(10)));
    let one = only_defect(&Log::open(&file, &LogOptions::default()).unwrap());
    assert_eq!((one.code, one.severity), (Code::PartialLog, Severity::Info));
    let between = alone.snapshot(4, 1, snapshot(1).finish());
    let gap = only_defect(&between.open());
    assert_eq!(gap.code, Code::NoBaseSnapshot);
    assert_eq!(gap.lost.unwrap().first_and_last_offset, Some((Offset(4), Offset(9))));
    let covered = between.snapshot(10, 1, snapshot(1).finish()).open();
    assert!(covered.defects().is_empty(), "old segments are deleted");
}

#[test]
fn snapshot_inside_batch_or_ahead_of_log_is_reported() {
    let inside =
        TestDir::new().segment(0, segment(0, 1)).snapshot(3, 1, snapshot(1).finish()).open();
    assert_eq!(only_defect(&inside).code, Code::SnapshotInsideBatch);
    let ahead =
        TestDir::new().segment(0, segment(0, 1)).snapshot(9, 1, snapshot(1).finish()).open();
    assert_eq!(only_defect(&ahead).code, Code::SnapshotAhead);
    assert_eq!((ahead.first_applied_offset(), ahead.end_offset()), (Offset(9), Some(Offset(9))));
    // The epoch is compared before the offset: Kafka drops this log too.
    let later =
        TestDir::new().segment(0, segment(0, 1)).snapshot(2, 2, snapshot(2).finish()).open();
    assert_eq!(only_defect(&later).code, Code::SnapshotAhead);
    assert_eq!(later.first_applied_offset(), Offset(6));
}

/// Renaming a snapshot makes Kafka drop the log in its favor.
#[test]
fn renamed_snapshot_is_detected_by_timestamp() {
    let open_with_time = |last: i64| {
        let mut writer = SnapshotWriter::new(Epoch(1), Timestamp(last), TIME, &[]);
        writer.push(NO_OP);
        let dir = TestDir::new().segment(0, segment(0, 1));
        dir.snapshot(9, 1, writer.finish()).open()
    };
    let renamed = open_with_time(TIME.0 - 1);
    let codes = codes(&renamed);
    assert_eq!(codes, [Code::SnapshotAhead, Code::SnapshotIdMismatch]);
    let mismatch = &renamed.defects().stored()[1];
    let lost = mismatch.lost.as_ref().and_then(|lost| lost.first_and_last_offset);
    assert_eq!((mismatch.severity, lost), (Severity::Warning, Some((Offset(0), Offset(5)))));
    assert_eq!(only_defect(&open_with_time(TIME.0)).code, Code::SnapshotAhead);
}

#[test]
fn deleted_snapshot_is_suggested() {
    let log = TestDir::new()
        .segment(6, segment(6, 1))
        .put("00000000000000000003-0000000001.checkpoint.deleted", "")
        .put("00000000000000000006-0000000001.checkpoint.deleted", "")
        .put("00000000000000000006-0000000000.checkpoint.deleted", "")
        .open();
    let defect = only_defect(&log);
    assert_eq!(defect.code, Code::NoBaseSnapshot);
    let name = "00000000000000000006-0000000001.checkpoint.deleted".to_owned();
    assert_eq!(
        defect.special_case,
        Some(crate::base::problem::DefectSpecialCase::MayBeInDeletedSnapshot(name))
    );
}

#[test]
fn rename_to_existing_segment_is_not_suggested() {
    let intact = TestDir::new().segment(0, segment(0, 1));
    let foreign = intact.segment(6, segment(0, 1)).open();
    let defects = foreign.defects().stored();
    let misnamed = defects.iter().find(|defect| defect.code == Code::SegmentNameMismatch);
    assert_eq!(misnamed.map(|defect| &defect.suggested_rename), Some(&None), "{defects:?}");
}

#[test]
fn standalone_snapshots_open() {
    let dir = TestDir::new()
        .put("renamed.bin", snapshot(3).finish())
        .put("00000000000000000007-0000000003.checkpoint.deleted", snapshot(3).finish())
        .put("bootstrap.checkpoint", snapshot(0).finish())
        .snapshot(9, 3, snapshot(3).finish_without_footer());
    let open = |name: &str| Log::open(&dir.path().join(name), &LogOptions::default()).unwrap();
    let renamed = open("renamed.bin");
    let kind = FileKind::SnapshotWithoutId { epoch: Epoch(3) };
    assert_eq!(renamed.snapshot().unwrap().kind, kind);
    assert_eq!(renamed.end_offset(), None);
    let deleted = open("00000000000000000007-0000000003.checkpoint.deleted");
    assert_eq!(
        (deleted.first_applied_offset(), deleted.end_offset()),
        (Offset(7), Some(Offset(7)))
    );
    assert_eq!(open("bootstrap.checkpoint").snapshot().unwrap().kind, FileKind::Bootstrap);
    let cut = open("00000000000000000009-0000000003.checkpoint");
    assert_eq!(only_defect(&cut).code, Code::NoFooter);
    let headless = TestDir::new().snapshot(9, 3, segment(0, 3)).open();
    assert_eq!(codes(&headless), [Code::NoHeader, Code::NoFooter]);
}

/// Opens a file that is not metadata, and returns its description from the error.
fn describe_rejected_file(dir: &TestDir, name: &str) -> String {
    match Log::open(&dir.path().join(name), &LogOptions::default()).unwrap_err().kind() {
        ErrorKind::NotMetadata { actual_content, .. } => actual_content.clone(),
        other => panic!("{name}: {other:?}"),
    }
}

#[test]
fn non_metadata_files_are_described() {
    let mut producers = vec![0, 1]; // version
    producers.extend(crate::base::bytes::crc32c(&[0; 4]).to_be_bytes());
    producers.extend([0; 4]); // no producer
    // Two entries, then zeros as in an active index.
    let offsets = [&[0, 0, 0, 3, 0, 0, 0, 0][..], &[0, 0, 0, 9, 0, 0, 4, 0], &[0; 64]].concat();
    let mut times = TIME.0.to_be_bytes().to_vec();
    times.extend([0, 0, 0, 4]);
    times.extend([0; 96]);
    let topic = batch(0, 0, &[b"{}", b"[]"]);
    for (bytes, what) in [
        (producers, "a producer state snapshot"),
        (offsets, "an offset index"),
        (times, "a time index"),
        (topic, "the log of a data topic"),
        (b"\x89PNG\r\n\x1a\n....".to_vec(), "a PNG image"),
        (b"0\n1\n1 0\n".to_vec(), "a leader-epoch-checkpoint file"),
        (b"version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ\n".to_vec(), "a partition.metadata file"),
        (b"{\"leaderId\":1,\"leaderEpoch\":1,\"data_version\":0}".to_vec(), "a quorum-state file"),
        (
            b"#\nnode.id=1\nversion=1\ncluster.id=x\n".to_vec(),
            "a meta.properties file (the node's identity)",
        ),
        (b"hello\n".to_vec(), "a text file"),
        (b"Check the cluster.id and node.id=1.\n".to_vec(), "a text file"),
        (Vec::new(), "an empty file"),
    ] {
        for name in ["00000000000000000000.log", "00000000000000000009-0000000001.checkpoint", "x"]
        {
            let dir = TestDir::folder().put(name, &bytes);
            assert_eq!(describe_rejected_file(&dir, name), what, "{name}");
        }
    }
    let noise: Vec<_> = (0..500u32).map(|n| (n.wrapping_mul(2_654_435_761) >> 24) as u8).collect();
    assert_eq!(describe_rejected_file(&TestDir::folder().put("x", noise), "x"), "not a Kafka file");
}

#[test]
fn hint_names_nearby_metadata_dir() {
    let node = TestDir::folder().put("photo.png", b"\x89PNG\r\n\x1a\n");
    let metadata = node.path().join("__cluster_metadata-0");
    std::fs::create_dir(&metadata).unwrap();
    std::fs::write(metadata.join(segment_name(Offset(0))), segment(0, 1)).unwrap();
    let error = Log::open(&node.path().join("photo.png"), &LogOptions::default()).unwrap_err();
    let ErrorKind::NotMetadata { hint, .. } = error.kind() else { panic!("{error}") };
    assert!(hint.contains(metadata.to_str().unwrap()), "{hint}");
}

#[test]
fn only_siblings_named_like_partitions_make_meta_properties_required() {
    for (sibling, expected) in [("orders-0", &[Code::NoMetaProperties][..]), ("orders-backup", &[])]
    {
        let log_dir = TestDir::folder();
        for dir in [sibling, "__cluster_metadata-0"] {
            std::fs::create_dir(log_dir.path().join(dir)).unwrap();
        }
        let log_dir = log_dir
            .put(
                &format!("{sibling}/partition.metadata"),
                "version: 0\ntopic_id: JuNTCrSqQd6HTANcqoMWag\n",
            )
            .put("__cluster_metadata-0/00000000000000000000.log", segment(0, 1));
        assert_eq!(codes(&log_dir.open()), expected, "{sibling}");
    }
}

#[test]
fn bad_side_file_is_error() {
    let dir = TestDir::new().segment(0, segment(0, 1)).put("quorum-state", "?");
    let log = dir.open();
    let defect = only_defect(&log);
    assert_eq!((defect.code, defect.severity), (Code::BadSideFile, Severity::Error));
    assert!(log.side_files().quorum_state.is_none());
}

#[test]
fn dangling_links_and_pipes_are_skipped() {
    let dir = TestDir::new().segment(0, segment(0, 1)).segment(6, segment(6, 1));
    let put = |name: &str| dir.path().join(name);
    let link = put(&snapshot_name(Offset(12), Epoch(1)));
    std::os::unix::fs::symlink("nowhere", &link).unwrap();
    for name in ["00000000000000000012.log", "leader-epoch-checkpoint"] {
        let made = std::process::Command::new("mkfifo").arg(put(name)).status().unwrap();
        assert!(made.success());
    }
    let log = dir.open();
    assert_eq!(codes(&log), [Code::UnreadableFile, Code::BadSideFile]);
    assert_eq!(log.defects().stored()[0].location.file.as_deref(), Some(link.as_path()));
    let ignored: Vec<_> = log.ignored_files().iter().map(|p| p.kind.as_str()).collect();
    assert_eq!(ignored, ["segment", "checkpoint"]);
    assert_eq!(log.segments_end(), Some(Offset(12)));
}

#[test]
fn empty_data_partition_is_recognized_by_topic_id() {
    let id = |id: &str| {
        let dir = TestDir::folder().segment(0, "");
        dir.put("partition.metadata", format!("version: 0\ntopic_id: {id}\n"))
    };
    let topic = id("JuNTCrSqQd6HTANcqoMWag");
    let error = Log::open(topic.path(), &LogOptions::default()).unwrap_err();
    assert!(matches!(error.kind(), ErrorKind::NotMetadata { .. }), "{error}");
    assert_eq!(id("AAAAAAAAAAAAAAAAAAAAAQ").open().end_offset(), Some(Offset(0)));
}

#[test]
fn metadata_dirs_are_discovered_and_listed() {
    let nodes = TestDir::folder();
    let put = |path: &str| -> PathBuf {
        let dir = nodes.path().join(path);
        std::fs::create_dir_all(&dir).unwrap();
        std::fs::write(dir.join(segment_name(Offset(0))), segment(0, 1)).unwrap();
        dir
    };
    assert!(matches!(
        Log::open(nodes.path(), &LogOptions::default()).unwrap_err().kind(),
        ErrorKind::NoMetadata
    ));
    let first = put("a/d1/__cluster_metadata-0");
    let topic = put("a/d1/orders-0");
    std::fs::write(topic.join(segment_name(Offset(0))), batch(0, 0, &[b"{}"])).unwrap();
    assert_eq!(nodes.open().dir(), Some(first.as_path()));
    let second = put("b/renamed");
    match Log::open(nodes.path(), &LogOptions::default()).unwrap_err().kind() {
        ErrorKind::MultipleMetadataDirs { dirs, .. } => assert_eq!(*dirs, [first, second]),
        other => panic!("{other:?}"),
    }
}

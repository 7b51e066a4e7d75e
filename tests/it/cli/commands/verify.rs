//! The text and JSON output of `verify`.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems};
use crate::support::{builder, case, has_facts, samples};
use serde_json::json;

#[test]
fn damage_is_reported_with_location_and_loss() {
    let path = case("segments/crc-mismatch");
    let ran = kraftlens(["verify", arg(&path), "-v"]);
    assert_eq!(ran.status, 1, "{}", ran.err);
    for facts in [&["crc-mismatch"][..], &["1531973259"], &["3200845775"], &["Offsets 6-12"]] {
        assert!(has_facts(&ran.out, facts), "{facts:?}:\n{}", ran.out);
    }
    let cluster = only_cluster(&["verify", arg(&path)]);
    let [problem] = problems(&cluster)[..] else { panic!("{cluster}") };
    let expected = json!({
        "code": "crc-mismatch", "isDamage": true, "position": 432, "offset": 6,
            "expected": "1531973259",
        "found": "3200845775", "lostRecords": 2, "firstOffset": 6, "lastOffset": 7, "lostBytes": 169,
            "effect": "truncates",
    });
    for (key, value) in expected.as_object().unwrap() {
        assert_eq!(&problem[key], value, "{key}");
    }
    let node = &cluster["copies"][0];
    assert!(
        node["atStart"][0]["effect"] == "truncates" && node["offset"] == 12 && node["logEnd"] == 6,
        "{node}"
    );
}

#[test]
fn intact_files_pass_together_and_alone() {
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let snapshot = node.join("__cluster_metadata-0/00000000000000000158-0000000001.checkpoint");
    // One segment and three snapshots. The newest one has 5677 bytes.
    for (path, checked) in [(node, &["Checked", "4 files"][..]), (snapshot, &["1 file", "5.5 KiB"])]
    {
        let ran = kraftlens(["verify", arg(&path)]);
        assert_eq!((ran.status, ran.err.as_str()), (0, ""), "{}", ran.out);
        assert!(has_facts(&ran.out, checked), "{}", ran.out);
        let cluster = only_cluster(&["verify", arg(&path)]);
        assert!(
            codes(&cluster).is_empty() && cluster["copies"][0]["atStart"] == json!([]),
            "{cluster}"
        );
    }
}

#[test]
fn batch_after_unreadable_bytes_is_listed() {
    let cluster = only_cluster(&["verify", arg(&case("segments/zero-tail/c"))]);
    let readable = &problems(&cluster)[0]["readable"][0];
    assert!(readable["position"] == 5428 && readable["records"] == 2, "{cluster}");
}

#[test]
fn state_problem_is_mentioned_but_is_not_damage() {
    let path = case("partitions/offline");
    let audit = only_cluster(&["audit", arg(&path)]);
    let verify = only_cluster(&["verify", arg(&path)]);
    assert!(
        audit["severity"] == "error"
            && problems(&audit).iter().all(|problem| problem["isDamage"] == false)
    );
    assert_eq!(verify["hidden"], codes(&audit).len() - codes(&verify).len());
    assert!(crate::cli::shows(
        &kraftlens(["verify", arg(&path)]).out,
        &problems(&audit)[0]["summary"]
    ));
}

#[test]
fn thousands_of_one_kind_are_counted_on_one_screen() {
    let dir = tempfile::tempdir().unwrap();
    let mut records = builder::cluster();
    for id in 1000..2500u128 {
        records.push(builder::remove_acl(kraftlens::Uuid(id.to_be_bytes())));
    }
    builder::write(dir.path(), &records);
    let ran = kraftlens(["verify", arg(dir.path())]);
    assert_eq!(ran.status, 1, "{}", ran.err);
    assert!(ran.out.lines().count() < 50, "{}", ran.out);

    let cluster = only_cluster(&["verify", arg(dir.path())]);
    let count = |cause: &serde_json::Value| {
        1 + items(&cause["symptoms"]).len() as u64 + cause["omitted"].as_u64().unwrap()
    };
    let reported: u64 = items(&cluster["problems"]).iter().map(count).sum();
    let log = kraftlens::internal::log::Log::open(dir.path(), &Default::default()).unwrap();
    let found: u64 = kraftlens::internal::image::State::read(log.into())
        .defects()
        .counts()
        .map(|(.., count)| count)
        .sum();
    assert!(found > 1000 && reported >= found, "{reported} of {found}");
}

/// Partition directories that Kafka renamed with a -stray, -delete or -future suffix.
#[test]
fn stray_deleted_and_future_directories_are_named() {
    let ran = kraftlens(["verify", arg(&case("disks/partitions-differ-from-metadata/data"))]);
    for name in [
        "orders-0.26c13a46b2188ad7f01d83e2bfe25a77-stray",
        "orders-1.099af53f601532dbd31e0ea99ffdeb64-delete",
        "orders-2.da907a1b8f74e6922d93b025eecfb852-future",
    ] {
        assert!(ran.out.contains(name), "{name}: {}", ran.out);
    }
}

#[test]
fn damage_that_a_baseline_accepts_is_not_denied() {
    let temp = tempfile::tempdir().unwrap();
    let baseline = temp.path().join("baseline");
    let path = samples().join("broken");
    kraftlens(["verify", arg(&path), "--write-baseline", arg(&baseline)]);

    let text = kraftlens(["verify", arg(&path), "--baseline", arg(&baseline)]).out;
    assert!(text.contains("No new problems") && !text.contains("No damage"), "{text}");
}

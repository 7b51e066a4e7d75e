//! Segments and snapshots as they are attached to a ticket: renamed, compressed, and without their
//! directory. `tests/judges/offline/same_answer.py` tries random combinations.

use super::archives::{gzip, write_tar, write_zip};
use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json};
use crate::support::{case, copy_dir, project, samples, sweep, unpack};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

const DEMO: &str = "demo/controller-3001/__cluster_metadata-0";
const RELEASED: &str = "kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0";
const SEGMENT: &str = "00000000000000482185.log";
/// The segment begins where this one ends.
const OLDEST_SNAPSHOT: &str = "00000000000000482185-0000000005.checkpoint";
const NEWEST_SNAPSHOT: &str = "00000000000000484119-0000000007.checkpoint";

fn demo_file(name: &str) -> Vec<u8> {
    fs::read(samples().join(DEMO).join(name)).unwrap()
}

/// Writes the files into a new folder, and returns their paths.
fn write_folder(folder: &Path, files: &[(&str, Vec<u8>)]) -> Vec<PathBuf> {
    fs::create_dir_all(folder).unwrap();
    for (name, bytes) in files {
        fs::write(folder.join(name), bytes).unwrap();
    }
    files.iter().map(|(name, _)| folder.join(name)).collect()
}

/// Splits a segment before the first batch at or after `offset`.
fn split_segment(mut first: Vec<u8>, offset: u64) -> [Vec<u8>; 2] {
    let mut position = 0;
    while u64::from_be_bytes(first[position..][..8].try_into().unwrap()) < offset {
        position +=
            12 + u32::from_be_bytes(first[position + 8..][..4].try_into().unwrap()) as usize;
    }
    let second = first.split_off(position);
    [first, second]
}

fn two_segments() -> [Vec<u8>; 2] {
    split_segment(demo_file(SEGMENT), 483_000)
}

fn command<'a>(name: &'a str, paths: &'a [PathBuf], rest: &[&'a str]) -> Vec<&'a str> {
    let paths = paths.iter().map(|path| arg(path));
    [name].into_iter().chain(paths).chain(rest.iter().copied()).collect()
}

fn column(rows: &Value, key: &str) -> Vec<Value> {
    items(rows).iter().map(|row| row[key].clone()).collect()
}

/// What three commands say, apart from the names of files.
fn answers(paths: &[PathBuf]) -> [Vec<Value>; 3] {
    let partitions = run_json(&command("list", paths, &["partitions"]));
    let history = run_json(&command("history", paths, &[]));
    let audit = only_cluster(&command("audit", paths, &[]));
    assert!(items(&partitions["damage"]).is_empty(), "{paths:?}: {}", partitions["damage"]);
    let errors = problems(&audit).into_iter().filter(|problem| problem["severity"] == "error");
    [
        column(&partitions["rows"], "leader"),
        column(&history["events"], "summary"),
        errors.map(|problem| problem["code"].clone()).collect(),
    ]
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn snapshot_and_segments_are_one_log_however_they_arrive() {
    let temp = tempfile::tempdir().unwrap();
    let plain = temp.path().join("plain");
    let snapshot = demo_file(OLDEST_SNAPSHOT);
    write_folder(&plain, &[(OLDEST_SNAPSHOT, snapshot.clone()), (SEGMENT, demo_file(SEGMENT))]);
    let expected = answers(&[plain]);
    assert!(expected[2].contains(&"broker-down".into()));

    // The names of the segments sort the wrong way round.
    let [first, second] = two_segments();
    let name = "kafka-0_00000000000000482185-0000000005 (1)";
    let renamed = temp.path().join("renamed");
    let files = [(name, snapshot.clone()), ("z", first.clone()), ("a.bin", second.clone())];
    let renamed_files = write_folder(&renamed, &files);

    let compressed = temp.path().join("compressed");
    let name = format!("{OLDEST_SNAPSHOT}.gz");
    let files = [(&*name, gzip(&snapshot)), ("1.log.gz", gzip(&first)), ("2.log", second)];
    let compressed_files = write_folder(&compressed, &files);

    let zip = temp.path().join("ticket.zip");
    write_zip(&renamed, &zip, true);
    let tar = temp.path().join("ticket.tar");
    write_tar(&renamed, fs::File::create(&tar).unwrap());
    let from_two_folders = [&compressed_files[..1], &renamed_files[1..]].concat();

    for paths in [vec![renamed], vec![compressed], vec![zip], vec![tar]] {
        assert_eq!(answers(&paths), expected, "{paths:?}");
    }
    for paths in [renamed_files, compressed_files, from_two_folders] {
        assert_eq!(answers(&paths), expected, "{paths:?}");
    }
}

#[test]
fn snapshot_without_its_offset_is_refused_beside_a_segment() {
    let temp = tempfile::tempdir().unwrap();
    let files = [("snap.checkpoint", demo_file(NEWEST_SNAPSHOT)), (SEGMENT, demo_file(SEGMENT))];
    let files = write_folder(temp.path(), &files);
    assert!(codes(&only_cluster(&["audit", arg(&files[0])])).contains(&"broker-down"));

    let out = tempfile::tempdir().unwrap();
    let bundle = out.path().join("bundle.tar.gz");
    for paths in [&files[..], &[temp.path().to_owned()]] {
        assert_eq!(kraftlens(command("records", paths, &[])).status, 0, "{paths:?}");
        let bundle = ["--out", arg(&bundle), "--force"];
        assert_eq!(kraftlens(command("bundle", paths, &bundle)).status, 0, "{paths:?}");

        for name in ["audit", "info", "list", "history"] {
            let ran = kraftlens(command(name, paths, &[]));
            assert_eq!(ran.status, 2, "{name} {paths:?}");
            assert!(ran.err.contains("snap.checkpoint"), "{name}: {}", ran.err);
        }
    }

    // With another snapshot to start from, it is only named.
    fs::write(temp.path().join(OLDEST_SNAPSHOT), demo_file(OLDEST_SNAPSHOT)).unwrap();
    let ran = kraftlens(["list", arg(temp.path()), "topics"]);
    assert_eq!(ran.status, 0);
    assert!(ran.err.contains("snap.checkpoint"), "{}", ran.err);
}

#[test]
fn names_decide_in_a_metadata_directory() {
    let temp = tempfile::tempdir().unwrap();
    let files =
        [(OLDEST_SNAPSHOT, demo_file(OLDEST_SNAPSHOT)), ("rest.log.bak", demo_file(SEGMENT))];
    let last_offset = |name: &str| {
        let folder = temp.path().join(name);
        write_folder(&folder, &files);
        only_cluster(&["info", arg(&folder)])["copies"][0]["offset"].clone()
    };
    assert_eq!(last_offset("ticket"), 484_208);
    assert_eq!(last_offset("__cluster_metadata-0"), 482_184);
}

#[test]
fn leftovers_and_text_stay_unused() {
    let temp = tempfile::tempdir().unwrap();
    let part = format!("{NEWEST_SNAPSHOT}.part");
    let dump = format!("{SEGMENT}.txt");
    let files = [
        (OLDEST_SNAPSHOT, demo_file(OLDEST_SNAPSHOT)),
        (&part, demo_file(NEWEST_SNAPSHOT)),
        ("old.log.deleted", demo_file(SEGMENT)),
        (&dump, b"Dumping 00000000000000482185.log\n".to_vec()),
        ("server.log", b"[2026-12-07 16:57:02] INFO started\n".to_vec()),
    ];
    write_folder(temp.path(), &files);
    assert_eq!(only_cluster(&["info", arg(temp.path())])["copies"][0]["offset"], 482_184);
    assert_eq!(kraftlens(["list", arg(temp.path()), "topics"]).err, "");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn metadata_in_a_log_directory_is_named_and_not_used() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("demo/controller-3001"), temp.path());
    fs::write(temp.path().join("a.bin"), demo_file(SEGMENT)).unwrap();

    assert_eq!(items(&only_cluster(&["info", arg(temp.path())])["copies"]).len(), 1);
    for name in ["audit", "list"] {
        let ran = kraftlens([name, arg(temp.path())]);
        assert!(ran.err.contains("a.bin"), "{name}: {}", ran.err);
    }
}

fn step_kinds(path: &Path) -> Vec<Value> {
    let cluster = only_cluster(&["audit", arg(path)]);
    items(&cluster["plan"]["steps"]).iter().map(|step| step["action"]["kind"].clone()).collect()
}

#[test]
fn only_a_directory_of_a_node_gets_it_stopped() {
    let temp = tempfile::tempdir().unwrap();
    let files = [SEGMENT, "quorum-state"].map(|name| (name, demo_file(name)));
    write_folder(temp.path(), &files);
    assert!(!step_kinds(temp.path()).contains(&"stop".into()));

    fs::write(temp.path().join("partition.metadata"), demo_file("partition.metadata")).unwrap();
    assert!(step_kinds(temp.path()).contains(&"stop".into()));
}

#[test]
fn archive_that_was_cut_short_is_only_copied_again() {
    let mut complete = Vec::new();
    write_tar(&samples().join("demo/controller-3001"), &mut complete);
    let temp = tempfile::tempdir().unwrap();
    let cut = complete[..complete.len() / 2].to_vec();
    let archive = write_folder(temp.path(), &[("node.tar", cut)]).remove(0);
    assert_eq!(step_kinds(&archive), ["fix"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn segments_take_the_snapshots_of_a_folder_nearby() {
    let temp = tempfile::tempdir().unwrap();
    let ticket = temp.path().join("ticket");
    let [snapshots, segments] = ["snapshots", "segments"].map(|name| ticket.join(name));
    let mut files = write_folder(&snapshots, &[(OLDEST_SNAPSHOT, demo_file(OLDEST_SNAPSHOT))]);
    files.extend(write_folder(&segments, &[(SEGMENT, demo_file(SEGMENT))]));
    let stub = format!("._{SEGMENT}");
    write_folder(&ticket.join("__MACOSX/segments"), &[(&stub, vec![0, 5, 0x16, 7])]);
    fs::copy(
        samples().join("demo/controller-3001/meta.properties"),
        ticket.join("meta.properties"),
    )
    .unwrap();

    let expected = answers(&files);
    assert_eq!(expected[2], ["broker-down"]);
    assert_eq!(answers(&[ticket]), expected);
    assert_eq!(answers(&[snapshots, segments]), expected);
}

#[test]
fn second_download_of_a_segment_is_a_second_copy() {
    let temp = tempfile::tempdir().unwrap();
    let [shorter, _] = two_segments();
    let again = SEGMENT.replace('.', " (1).");
    let snapshot = (OLDEST_SNAPSHOT, demo_file(OLDEST_SNAPSHOT));
    let files = [snapshot, (SEGMENT, shorter), (&again, demo_file(SEGMENT))];
    let files = write_folder(temp.path(), &files);
    assert_eq!(run_json(&["list", arg(temp.path()), "topics"])["source"]["offset"], 484_208);
    assert_eq!(kraftlens(["verify", arg(temp.path())]).status, 0);

    let mut damaged = demo_file(SEGMENT);
    damaged[5000] ^= 0x20;
    fs::write(&files[2], damaged).unwrap();
    assert_eq!(kraftlens(["verify", arg(temp.path())]).status, 1);
}

#[test]
fn duplicate_of_a_segment_is_no_second_copy_of_the_later_ones() {
    let temp = tempfile::tempdir().unwrap();
    let [first, second] = two_segments();
    let later = format!("{:020}.log", u64::from_be_bytes(second[..8].try_into().unwrap()));
    let again = SEGMENT.replace('.', " (1).");
    let snapshot = (OLDEST_SNAPSHOT, demo_file(OLDEST_SNAPSHOT));
    write_folder(temp.path(), &[snapshot, (SEGMENT, first.clone()), (&later, second)]);
    let expected = kraftlens(["verify", arg(temp.path())]).out;

    write_folder(temp.path(), &[(&*again, first)]);
    assert_eq!(kraftlens(["verify", arg(temp.path())]).out, expected);
}

/// A browser adds ` (1)` to a name that it has saved before, whichever node the file came from.
#[test]
fn lagging_node_does_not_get_the_later_files_of_another() {
    let temp = tempfile::tempdir().unwrap();
    let [first, second] = two_segments();
    let [lagging, _] = split_segment(demo_file(SEGMENT), 482_500);
    let later = format!("{:020}.log", u64::from_be_bytes(second[..8].try_into().unwrap()));
    let again = SEGMENT.replace('.', " (1).");
    let snapshot = (OLDEST_SNAPSHOT, demo_file(OLDEST_SNAPSHOT));

    let later_segment = (first.clone(), (&*later, second));
    let later_snapshot = (demo_file(SEGMENT), (NEWEST_SNAPSHOT, demo_file(NEWEST_SNAPSHOT)));
    for (longer, later_file) in sweep::one_in(2, [later_segment, later_snapshot]) {
        for (short_name, long_name) in [(SEGMENT, &*again), (&again, SEGMENT)] {
            let folder = tempfile::tempdir().unwrap();
            let segments = [(short_name, lagging.clone()), (long_name, longer.clone())];
            write_folder(folder.path(), &segments);
            write_folder(folder.path(), &[snapshot.clone(), later_file.clone()]);

            let answer = kraftlens(["verify", arg(folder.path())]);
            assert_eq!(answer.status, 2, "{}", answer.out);
            assert!(answer.out.contains(&format!("{short_name}\n")), "{}", answer.out);
            assert!(answer.err.contains("a folder of its own"), "{}", answer.err);
            let topics = run_json(&["list", arg(folder.path()), "topics"]);
            assert_eq!(topics["source"]["offset"], 484_208);
        }
    }

    // A file that was simply downloaded twice says nothing about nodes, even before a gap.
    let newest = (NEWEST_SNAPSHOT, demo_file(NEWEST_SNAPSHOT));
    write_folder(temp.path(), &[snapshot, newest, (SEGMENT, first.clone()), (&again, first)]);
    assert_eq!(kraftlens(["verify", arg(temp.path())]).status, 0);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn labels_keep_the_logs_of_nodes_apart() {
    let temp = tempfile::tempdir().unwrap();
    let [first, second] = two_segments();
    let [lagging, _] = split_segment(demo_file(SEGMENT), 482_500);
    let later = format!("{:020}.log", u64::from_be_bytes(second[..8].try_into().unwrap()));
    let snapshot = demo_file(OLDEST_SNAPSHOT);
    let assert_whole = |folder: &str, files: &[(&str, Vec<u8>)]| {
        let folder = temp.path().join(folder);
        write_folder(&folder, files);
        assert_eq!(kraftlens(["verify", arg(&folder)]).status, 0, "{folder:?}");
        let source = run_json(&["list", arg(&folder), "topics"])["source"].take();
        assert_eq!(source["offset"], 484_208, "{folder:?}");
    };

    let of_nodes = [
        (&*format!("a_{OLDEST_SNAPSHOT}"), snapshot.clone()),
        (&format!("a_{SEGMENT}"), lagging),
        (&format!("b_{OLDEST_SNAPSHOT}"), snapshot.clone()),
        (&format!("b_{SEGMENT}"), first.clone()),
        (&format!("b_{later}"), second.clone()),
    ];
    assert_whole("nodes", &of_nodes);

    let [just_behind, _] = split_segment(demo_file(SEGMENT), 484_200);
    let with_suffix = |name: &str, node: &str| name.replace('.', &format!("-{node}."));
    let of_nodes = [
        (&*with_suffix(OLDEST_SNAPSHOT, "a"), snapshot.clone()),
        (&with_suffix(SEGMENT, "a"), just_behind),
        (&with_suffix(OLDEST_SNAPSHOT, "b"), snapshot.clone()),
        (&with_suffix(SEGMENT, "b"), first.clone()),
        (&with_suffix(&later, "b"), second.clone()),
    ];
    assert_whole("suffixes", &of_nodes);
    let answer = kraftlens(["verify", arg(&temp.path().join("suffixes"))]).out;
    assert_eq!(answer.matches("up to offset 484208").count(), 1, "{answer}");
    assert!(!answer.contains("If you keep only one copy"), "{answer}");

    let numbered = [
        (&*format!("1_{OLDEST_SNAPSHOT}"), snapshot),
        (&format!("2_{SEGMENT}"), first),
        (&format!("3_{later}"), second),
    ];
    assert_whole("attachments", &numbered);
}

/// As after `kubectl cp` of two metadata directories, whose logs have no offset in common.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn clusters_without_meta_properties_are_told_apart() {
    let count_clusters = |other: &str| {
        let temp = tempfile::tempdir().unwrap();
        copy_dir(&samples().join(DEMO), &temp.path().join("a/__cluster_metadata-0"));
        copy_dir(&samples().join(other), &temp.path().join("b/__cluster_metadata-0"));
        items(&run_json(&["audit", arg(temp.path())])["clusters"]).len()
    };
    assert_eq!(count_clusters(RELEASED), 2);
    assert_eq!(count_clusters(DEMO), 1);
}

#[test]
fn clusters_without_meta_properties_do_not_contradict_each_other() {
    let temp = tempfile::tempdir().unwrap();
    for (name, dir) in [("a", RELEASED), ("b", "aged/whole/__cluster_metadata-0")] {
        copy_dir(&samples().join(dir), &temp.path().join(name));
    }

    let answer = run_json(&["audit", arg(temp.path())]);
    let [one, other] = items(&answer["clusters"]) else { panic!("{answer}") };
    assert!(![codes(one), codes(other)].concat().contains(&"contradiction"), "{answer}");
}

#[test]
fn lone_segment_is_not_the_copy_to_keep() {
    let temp = tempfile::tempdir().unwrap();
    let [lagging, _] = split_segment(demo_file(SEGMENT), 484_000);
    let snapshot = (OLDEST_SNAPSHOT, demo_file(OLDEST_SNAPSHOT));
    write_folder(&temp.path().join("whole"), &[snapshot.clone(), (SEGMENT, lagging)]);
    write_folder(&temp.path().join("newer"), &[(SEGMENT, demo_file(SEGMENT))]);
    let names_a_copy = || kraftlens(["verify", arg(temp.path())]).out.contains("keep newer");
    assert!(!names_a_copy());

    write_folder(&temp.path().join("newer"), &[snapshot]);
    assert!(names_a_copy());
}

#[test]
fn several_snapshots_are_read_like_their_folder() {
    let paths = [OLDEST_SNAPSHOT, NEWEST_SNAPSHOT].map(|name| samples().join(DEMO).join(name));
    assert_eq!(run_json(&command("list", &paths, &["acls"]))["source"]["offset"], 484_118);

    assert_eq!(run_json(&command("cat", &paths, &["orders"]))["source"]["offset"], 484_118);
}

#[test]
fn one_more_file_takes_no_event_out_of_the_history() {
    let events = |paths: &[PathBuf]| {
        let history = run_json(&command("history", paths, &[]));
        let events = items(&history["events"]).iter();
        events.map(|it| (it["offset"].clone(), it["event"].clone())).collect::<Vec<_>>()
    };
    let temp = tempfile::tempdir().unwrap();
    let [first, rest] = split_segment(demo_file(SEGMENT), 482_200);
    let [_, last] = split_segment(rest, 482_600);
    let snapshot = (NEWEST_SNAPSHOT, demo_file(NEWEST_SNAPSHOT));
    let files = write_folder(temp.path(), &[("last.log", last), snapshot, ("first.log", first)]);

    let mut alone = events(&files[..1]);
    alone.retain(|(_, kind)| {
        ["topic-deleted", "acl-added", "broker-down"].contains(&kind.as_str().unwrap())
    });
    assert!(alone.iter().any(|(_, kind)| kind == "topic-deleted"));
    for added in &files[1..] {
        let together = events(&[files[0].clone(), added.clone()]);
        for event in &alone {
            let count = together.iter().filter(|it| *it == event).count();
            assert_eq!(count, 1, "{event:?} with {added:?}");
        }
    }
}

#[test]
fn folder_of_backups_fails_if_any_snapshot_is_damaged() {
    let temp = tempfile::tempdir().unwrap();
    let names = [OLDEST_SNAPSHOT, NEWEST_SNAPSHOT];
    let files = write_folder(temp.path(), &names.map(|name| (name, demo_file(name))));
    let folder = arg(temp.path());
    assert_eq!(kraftlens(["verify", folder]).status, 0);

    fs::write(&files[0], &demo_file(OLDEST_SNAPSHOT)[..5000]).unwrap();
    assert_eq!(kraftlens(["verify", folder]).status, 1);
    let headline = &only_cluster(&["verify", folder])["headline"];
    assert!(headline.as_str().unwrap().starts_with("1 older copy is damaged"), "{headline}");
    assert_eq!(kraftlens(["list", folder, "topics"]).status, 0);

    fs::write(&files[0], demo_file(OLDEST_SNAPSHOT)).unwrap();
    fs::write(&files[1], "").unwrap();
    assert_eq!(kraftlens(["verify", folder]).status, 2);
    assert_eq!(kraftlens(["list", folder, "topics"]).status, 1);
    let unreadable = &run_json(&["verify", folder])["unreadable"];
    assert_eq!(column(unreadable, "path"), [arg(&files[1])]);
}

#[test]
fn folder_of_snapshots_is_those_snapshots() {
    let backup = case("snapshots/nightly-with-quorum-state");
    let [before, after] = ["2026-01-01", "2026-01-02"].map(|day| backup.join(day));
    let diff = ["diff", arg(&before), arg(&after)];
    assert_eq!(kraftlens(diff).status, 1);
    let objects = column(&run_json(&diff)["changes"], "object");
    assert!(objects.contains(&"topic:refunds".into()), "{objects:?}");
    assert!(objects.contains(&"config:TOPIC:invoices/retention.ms".into()), "{objects:?}");
    assert_eq!(kraftlens(["list", arg(&after), "topics"]).status, 0);
    assert!(!codes(&only_cluster(&["audit", arg(&after)])).contains(&"missing-end"));

    assert_eq!(kraftlens(["verify", arg(&after)]).status, 0);

    // A metadata directory must have its log.
    let temp = tempfile::tempdir().unwrap();
    let restored = temp.path().join("__cluster_metadata-0");
    copy_dir(&after, &restored);
    assert!(codes(&only_cluster(&["audit", arg(&restored)])).contains(&"missing-end"));
}

/// Three combined nodes of a real cluster, each with its server.properties.
fn real_cluster(into: &Path) -> PathBuf {
    unpack(&project().join("tests/data/operations/moments.tar.zst"), "seed-11/00-begin-done", into)
}

fn append(file: &Path, line: &str) {
    fs::write(file, format!("{}\n{line}\n", fs::read_to_string(file).unwrap())).unwrap();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn diff_compares_the_server_properties_of_every_node() {
    let temp = tempfile::tempdir().unwrap();
    let before = real_cluster(temp.path());
    for node in ["node-1", "node-2", "node-3"] {
        let after = temp.path().join(format!("after-{node}"));
        copy_dir(&before, &after);
        let gate = ["diff", arg(&before), arg(&after), "--fail-on", "high"];
        assert_eq!(kraftlens(&gate[..3]).status, 0);
        // The cluster was running, so a copy of the same moment is a stale one.
        assert_eq!(kraftlens(gate).status, 2);

        append(&after.join(node).join("server.properties"), "unclean.leader.election.enable=true");
        assert_eq!(kraftlens(gate).status, 1, "{node}");
    }
}

#[test]
fn server_properties_count_among_the_paths_and_in_a_directory() {
    let temp = tempfile::tempdir().unwrap();
    let configs = temp.path().join("configs");
    let config =
        |id: u32| format!("node.id={id}\nprocess.roles=broker\nnum.replica.fetchers=7{id}\n");
    let client = b"compression.type=zstd\nbootstrap.servers=kafka-1:9092\n".to_vec();
    let files = [
        ("broker-1.properties", config(1).into_bytes()),
        ("broker-2.properties", config(2).into_bytes()),
        ("producer.properties", client),
    ];
    let files = write_folder(&configs, &files);
    // Released Kafka does not report static configs.
    let snapshot = samples().join(RELEASED).join("00000000000000000080-0000000001.checkpoint");

    let fetchers = |operands: &[&str]| {
        let filter = ["--where", "name = num.replica.fetchers"];
        let args = [&["list", "effective-configs", arg(&snapshot)], operands, &filter].concat();
        let values = column(&run_json(&args)["rows"], "value");
        values.iter().filter(|value| **value == "71" || **value == "72").count()
    };
    assert_eq!(fetchers(&[]), 0);
    assert_eq!(fetchers(&[arg(&files[0]), arg(&files[1])]), 2);
    assert_eq!(fetchers(&["--server-properties", arg(&configs)]), 2);
    assert_eq!(fetchers(&[arg(&configs)]), 2);

    // As Ansible fetches them.
    let hosts = temp.path().join("hosts");
    for id in [1, 2] {
        let dir = hosts.join(format!("kafka-{id}/etc/kafka"));
        write_folder(&dir, &[("server.properties", config(id).into_bytes())]);
    }
    assert_eq!(fetchers(&["--server-properties", arg(&hosts)]), 2);
    assert_eq!(fetchers(&[arg(&hosts)]), 2);

    // An archive, or a glob that the shell has expanded.
    let archive = temp.path().join("hosts.tar");
    super::archives::write_tar(&hosts, std::fs::File::create(&archive).unwrap());
    for values in [&[arg(&archive)][..], &[arg(&files[0]), arg(&files[1])]] {
        let list = ["list", arg(&snapshot), "effective-configs", "--server-properties"];
        let ran = kraftlens([&list, values].concat());
        assert!(ran.status == 2 && ran.err.contains("folder"), "{}", ran.err);
    }

    let as_option = ["audit", arg(&snapshot), "--server-properties", arg(&files[0])];
    let as_path = ["audit", arg(&snapshot), arg(&files[0])];
    assert_eq!(only_cluster(&as_path)["notSeen"], only_cluster(&as_option)["notSeen"]);
    assert_eq!(kraftlens(as_path).err, "");
}

/// Returns the kinds of the removals and outages in `dir` from an offset on, each of which
/// `segment` must show too. The snapshot only adds names and earlier values.
fn assert_same_events(dir: &Path, segment: &Path, from: u64) -> Vec<String> {
    let whole = run_json(&["history", arg(dir)]);
    let alone = run_json(&["history", arg(segment)]);

    let mut kinds = Vec::new();
    for event in items(&whole["events"]).iter().filter(|it| it["offset"].as_u64() >= Some(from)) {
        let kind = event["event"].as_str().unwrap();
        // The configs of a deleted topic go without a record of their own.
        let is_removal = kind.ends_with("-removed") && event["parent"].is_null();
        if !is_removal && kind != "topic-deleted" && event["offline"] == 0 {
            continue;
        }

        let same = items(&alone["events"]).iter().find(|it| {
            let is_same_kind =
                it["event"] == kind || kind == "voter-removed" && it["event"] == "voters-set";
            it["offset"] == event["offset"] && is_same_kind
        });
        let same = same.unwrap_or_else(|| panic!("missing: {event}"));
        assert_eq!(same["offline"], event["offline"], "{event}");
        assert_eq!(same["offlineMs"], event["offlineMs"], "{event}");
        kinds.push(kind.to_owned());
    }
    kinds
}

#[test]
fn history_of_a_segment_has_the_events_of_its_directory() {
    let demo = samples().join(DEMO);
    let mut kinds = assert_same_events(&demo, &demo.join(SEGMENT), 0);

    // Its ACLs, users, quotas and configs are created before this offset, and some removed after.
    let released = samples().join(RELEASED);
    let log = fs::read(released.join("00000000000000000000.log")).unwrap();
    let [_, rest] = split_segment(log, 120);
    let temp = tempfile::tempdir().unwrap();
    let segment = write_folder(temp.path(), &[("rest.log", rest)]).remove(0);
    kinds.extend(assert_same_events(&released, &segment, 120));

    for kind in [
        "topic-deleted",
        "acl-removed",
        "scram-removed",
        "quota-removed",
        "config-removed",
        "voter-removed",
        "rolling-restart",
    ] {
        assert!(kinds.iter().any(|it| it == kind), "{kind} is not among {kinds:?}");
    }

    let of_object = |name| {
        let history = run_json(&["history", arg(&segment), name]);
        items(&history["events"]).iter().find(|it| it["uncertain"] == false).unwrap().clone()
    };
    assert_eq!(of_object("user:bob")["event"], "scram-removed");
    assert_eq!(of_object("broker:3")["object"], "broker:3");
}

#[test]
fn info_on_a_snapshot_keeps_its_facts() {
    let ran = kraftlens(["info", arg(&samples().join(DEMO).join(NEWEST_SNAPSHOT))]);
    assert!(ran.out.lines().count() <= 15, "{}", ran.out);
    for label in ["Cluster", "Read from", "Voters", "Brokers", "Topics"] {
        assert!(ran.out.lines().any(|line| line.trim_start().starts_with(label)), "{}", ran.out);
    }
}

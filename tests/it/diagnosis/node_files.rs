//! One fault at a time in the files of a real node. The expected results for settings, owners,
//! leader epochs and links are those of Kafka 4.4.0.

use crate::cli::{arg, codes, kraftlens, only_cluster, problems, steps};
use crate::recover::Drill;
use crate::support::{copy_dir, project, sweep, walk};
use kraftlens::internal::recover::Reason;
use serde_json::Value;
use std::fs;
use std::path::Path;

const CONFIG: &str = "broker-4/server.properties";

fn audit(path: &Path) -> Value {
    only_cluster(&["audit", arg(path)])
}

/// The problem codes for a path. Asserts that its masked bundle has the same codes.
#[track_caller]
fn codes_also_in_bundle(path: &Path) -> Vec<String> {
    let temp = tempfile::tempdir().unwrap();
    let bundle = temp.path().join("b.tgz");
    assert_eq!(kraftlens(["bundle", arg(path), "--out", arg(&bundle)]).status, 0);
    let answer = audit(path);
    let packed = audit(&bundle);
    assert_eq!(codes(&answer), codes(&packed));
    codes(&answer).into_iter().map(str::to_owned).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn settings_are_refused_exactly_if_kafka_refuses_them() {
    let drill = Drill::new("topic-deleted");
    let table = fs::read_to_string(project().join("tests/data/drills/settings.tsv")).unwrap();
    for row in sweep::one_in(10, table.lines()) {
        let [node, verdict, lines] = row.split('\t').collect::<Vec<_>>().try_into().unwrap();
        let dir = drill.path(node);
        let config = drill.path(node).join("server.properties");
        let original = fs::read_to_string(&config).unwrap();
        fs::write(&config, format!("{original}\n{}\n", lines.replace(" | ", "\n"))).unwrap();
        let is_refused = codes(&audit(&dir)).contains(&"server-properties");
        assert_eq!(is_refused, verdict == "refused", "{row}");
        fs::write(&config, original).unwrap();
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn invalid_value_is_not_quoted_and_stays_invalid_in_a_bundle() {
    let drill = Drill::healthy();
    let broker = drill.path("broker-4");
    drill.edit(CONFIG, |text| {
        text + "\nlog.cleaner.min.cleanable.ratio=0.5f\ncompression.type=${env:CODEC}\n"
    });
    drill.edit(CONFIG, |text| text + "ssl.client.auth=${file:/my dir/a:b}\n");
    drill.edit(CONFIG, |text| {
        text + "config.providers=env,file\nconfig.providers.env.class=a.Env\n\
                config.providers.file.class=a.File\n"
    });
    assert!(codes_also_in_bundle(&broker).is_empty());
    drill.edit(CONFIG, |text| text + "sasl.enabled.mechanisms=hunter2,\n");
    assert_eq!(codes_also_in_bundle(&broker), ["server-properties"]);
    drill.edit(CONFIG, |text| text + "sasl.enabled.mechanisms=\nnum.io.threads=8 # hunter2\n");
    assert_eq!(codes_also_in_bundle(&broker), ["server-properties"]);
    assert!(!audit(&broker).to_string().contains("hunter2"));
}

#[test]
fn missing_broker_role_is_reported_beside_the_other_nodes() {
    let drill = Drill::healthy();
    drill.edit(CONFIG, |text| text + "\nprocess.roles=\nlisteners=${env:LISTENERS}\n");
    assert!(audit(drill.root())["problems"].to_string().contains("process.roles lacks broker"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn cloned_broker_disk_is_reported_beside_its_original() {
    let drill = Drill::healthy();
    let has_error =
        || audit(drill.root())["problems"].to_string().contains("node.id is 5 in the file");
    // A backup of the whole node is harmless.
    copy_dir(&drill.path("broker-4"), &drill.path("backup-4"));
    assert!(!has_error());
    drill.remove("backup-4");
    drill.remove("broker-5/data");
    copy_dir(&drill.path("broker-4/data"), &drill.path("broker-5/data"));
    assert!(has_error());
}

#[test]
fn typo_in_log_dirs_is_not_checked_and_hides_no_other_setting() {
    let drill = Drill::healthy();
    let broker = drill.path("broker-4");
    let is_not_checked = |key: &str| audit(&broker)["notSeen"].to_string().contains(key);
    assert!(!is_not_checked("log.dirs") && !is_not_checked("the rest of"));
    drill.edit(CONFIG, |text| {
        text.replace("/data", "/dta").replace("process.roles", "proces.roles")
    });
    assert!(is_not_checked("log.dirs") && is_not_checked("the rest of the server.properties"));
    drill.edit(CONFIG, |text| text + "\nnum.io.threads=8x\n");
    assert_eq!(codes_also_in_bundle(&broker), ["server-properties", "unread-config"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn malformed_leader_epochs_fail_the_log_directory() {
    let drill = Drill::healthy();
    let (broker, file) =
        (drill.path("broker-4"), drill.path("broker-4/data/orders-0/leader-epoch-checkpoint"));
    fs::write(&file, "").unwrap();
    assert!(codes_also_in_bundle(&broker).is_empty());
    for content in [&[0; 13][..], b"0\n1\n0 ", b"0\n3\n0 0\n"] {
        fs::write(&file, content).unwrap();
        assert_eq!(codes_also_in_bundle(&broker), ["bad-side-file"]);
    }
    drill.apply(&drill.recover(&Default::default()).plan);
    assert!(!codes(&audit(&broker)).contains(&"bad-side-file"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn broken_link_is_an_error_only_in_place_of_a_replica() {
    let drill = Drill::healthy();
    let (broker, replica, moved) =
        (drill.path("broker-4"), drill.path("broker-4/data/orders-0"), drill.path("moved"));
    fs::rename(&replica, &moved).unwrap();
    std::os::unix::fs::symlink(&moved, &replica).unwrap();
    assert!(audit(&broker)["notSeen"].to_string().contains("links"));
    std::os::unix::fs::symlink("/nowhere", drill.path("broker-4/data/old-0")).unwrap();
    assert!(codes_also_in_bundle(&broker).is_empty());
    drill.remove("moved");
    assert_eq!(codes_also_in_bundle(&broker), ["missing-replica"]);
    assert_eq!(drill.refusal(&Default::default()), Reason::Link);
}

/// Simulates a move between disks that was interrupted while copying or while deleting.
#[test]
fn duplicate_partition_keeps_the_copy_with_the_messages() {
    for empties_original in [true, false] {
        let drill = Drill::new("several-disks");
        let mut segments = walk(&drill.path("broker-6/data2"))
            .into_iter()
            .filter(|path| path.ends_with("00000000000000000000.log"));
        let segment = segments
            .find(|path| {
                path.metadata().unwrap().len() > 0 && !path.to_str().unwrap().contains("-delete")
            })
            .unwrap();
        let original = segment.parent().unwrap();
        let copy = drill.path("broker-6/data").join(original.file_name().unwrap());
        copy_dir(original, &copy);
        let (emptied, complete) =
            if empties_original { (original, &*copy) } else { (&*copy, original) };
        let logs = walk(emptied)
            .into_iter()
            .filter(|path| path.extension().is_some_and(|end| end == "log"));
        logs.for_each(|path| fs::remove_file(path).unwrap());
        let plan = audit(&drill.path("broker-6"))["plan"].to_string();
        assert!(
            plan.contains(&format!("keep {},", arg(complete)))
                && !plan.contains(&format!("keep {},", arg(emptied))),
            "{plan}"
        );
    }
}

#[test]
fn each_duplicate_is_a_problem_also_if_root_owns_it() {
    let drill = Drill::new("several-disks");
    let broker = drill.path("broker-6");
    let tar_file = drill.path("node.tar");
    let is_in_use = |dir: &std::path::PathBuf| {
        dir.join("partition.metadata").exists() && !arg(dir).contains("-delete")
    };
    let dirs: Vec<_> = crate::support::subdirs(&broker.join("data2"))
        .into_iter()
        .filter(is_in_use)
        .take(2)
        .collect();
    let copies: Vec<_> =
        dirs.iter().map(|dir| Path::new("data").join(dir.file_name().unwrap())).collect();
    dirs.iter().zip(&copies).for_each(|(dir, copy)| copy_dir(dir, &broker.join(copy)));
    pack_with_owners(&broker, &tar_file, arg(&copies[0]), (0, 0o755));
    let answer = audit(&tar_file);
    let owner =
        answer["problems"].as_array().unwrap().iter().find(|cause| cause["code"] == "wrong-owner");
    assert!(!owner.unwrap().to_string().contains("duplicate-directory"), "{answer}");
    assert_eq!(
        codes(&answer).iter().filter(|code| **code == "duplicate-directory").count(),
        2,
        "{answer}"
    );
}

#[test]
fn blank_meta_properties_has_the_same_cause_in_a_bundle() {
    let drill = Drill::healthy();
    let broker = drill.path("broker-4");
    let bundle = drill.path("b.tgz");
    fs::write(broker.join("data/meta.properties"), "").unwrap();
    assert_eq!(kraftlens(["bundle", arg(&broker), "--out", arg(&bundle)]).status, 0);
    assert!(
        [broker, bundle].iter().all(|path| audit(path)["problems"].to_string().contains("0 bytes"))
    );
}

/// Packs a node into a tar file. User 1000 owns all files except `foreign`, which root owns. `DIR/`
/// means the contents of that directory.
fn pack_with_owners(node: &Path, tar_file: &Path, foreign: &str, (gid, mode): (u64, u32)) {
    let mut tar = tar::Builder::new(fs::File::create(tar_file).unwrap());
    let files = walk(node);
    let mut paths: Vec<&Path> =
        files.iter().flat_map(|path| path.strip_prefix(node).unwrap().ancestors()).collect();
    paths.sort();
    paths.dedup();
    assert!(paths.contains(&Path::new(foreign)), "{foreign}");
    for path in paths {
        let content = fs::read(node.join(path));
        let is_foreign = if foreign.ends_with('/') {
            arg(path).starts_with(foreign)
        } else {
            arg(path) == foreign
        };
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(if content.is_ok() {
            tar::EntryType::Regular
        } else {
            tar::EntryType::Directory
        });
        header.set_uid(if is_foreign { 0 } else { 1000 });
        header.set_gid(if is_foreign { gid } else { 1000 });
        header.set_mode(if is_foreign { mode } else { 0o755 });
        let content = content.unwrap_or_default();
        header.set_size(content.len() as u64);
        tar.append_data(&mut header, Path::new("node").join(path), &content[..]).unwrap();
    }
    tar.finish().unwrap();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn file_of_root_is_an_error_if_kafka_needs_what_its_mode_denies() {
    let drill = Drill::healthy();
    let broker = drill.path("broker-4");
    let tar_file = drill.path("node.tar");
    fs::write(broker.join("data/.kafka_cleanshutdown"), "").unwrap();
    // A clean shutdown leaves no padding in an index.
    for index in walk(&broker).iter().filter(|path| arg(path).ends_with(".timeindex")) {
        fs::write(index, "").unwrap();
    }
    let rows = [
        ("data", (0, 0o755), true),
        ("data", (0, 0o775), true),
        ("data", (2000, 0o2775), false),
        ("data/__cluster_metadata-0", (0, 0o755), true),
        ("data/.lock", (0, 0o644), true),
        ("data/meta.properties", (0, 0o600), true),
        ("data/meta.properties", (0, 0o644), false),
        ("data/recovery-point-offset-checkpoint", (0, 0o600), true),
        ("data/recovery-point-offset-checkpoint", (0, 0o644), false),
        ("data/.kafka_cleanshutdown", (0, 0o600), false),
        ("data/orders-0", (0, 0o755), true),
        ("data/orders-0", (1000, 0o775), false),
        ("data/orders-0/00000000000000000000.log", (0, 0o644), true),
        ("data/orders-0/00000000000000000000.timeindex", (0, 0o644), true),
    ];
    for (path, access, is_error) in sweep::one_in(5, rows) {
        pack_with_owners(&broker, &tar_file, path, access);
        let expected = if is_error { &["wrong-owner"][..] } else { &[] };
        assert_eq!(codes_also_in_bundle(&tar_file), expected, "{path} {access:?}");
    }
    assert!(!audit(&tar_file)["notSeen"].to_string().contains("whether Kafka can write"));
    // Kafka stops if it runs as user 1000, but it may just as well run as root.
    pack_with_owners(&broker, &tar_file, "data/", (0, 0o755));
    assert!(audit(&tar_file)["notSeen"].to_string().contains("whether Kafka can write"));
    // Root created the directory to hold a copy.
    drill.remove(CONFIG);
    pack_with_owners(&broker, &tar_file, "data", (0, 0o755));
    assert!(codes(&audit(&tar_file)).is_empty());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn steps_name_each_node_and_info_leaves_none_out() {
    let drill = Drill::new("topic-deleted");
    fs::write(
        drill.path("controller-1/data/__cluster_metadata-0/leader-epoch-checkpoint"),
        [0; 13],
    )
    .unwrap();
    drill.edit(CONFIG, |text| text + "\nlisteners=b:9104\n");
    drill.edit("broker-5/server.properties", |text| {
        text + "\nadvertised.listeners=PLAINTEXT://0.0.0.0:1\n"
    });
    let answer = audit(drill.root());
    let mut fixes = steps(&answer, "fix");
    fixes.retain(|step| step.to_string().contains("listeners"));
    let ids: Vec<_> = fixes.iter().map(|step| &step["action"]["nodes"][0]).collect();
    assert_eq!(ids, [4, 5]);

    // These steps are too many for one screen. Half of them would look like all, so only the first
    // is shown.
    let short = kraftlens(["info", arg(drill.root())]).out;
    let first = "  1. Stop node 1 and disable automatic restarts.\n  help: For the remaining steps";
    assert!(short.contains(first) && !short.contains("  2. "), "{short}");
    assert!(short.contains("on node 5, "), "{short}");
    let info = kraftlens(["info", "-v", arg(drill.root())]).out;
    assert!(
        info.contains("  1. ") && info.contains("On node 4, ") && info.contains("On node 5, "),
        "{info}"
    );
}

#[test]
fn owner_is_changed_on_the_disk_that_has_the_file() {
    let drill = Drill::new("several-disks");
    let tar_file = drill.path("node.tar");
    pack_with_owners(&drill.path("broker-6"), &tar_file, "data2/meta.properties", (0, 0o600));
    let answer = audit(&tar_file);
    let [problem] = problems(&answer)[..] else { panic!("{answer}") };
    assert!(problem["code"] == "wrong-owner" && problem["effect"].is_null(), "{problem}");
    let edits = serde_json::to_string(&steps(&answer, "edit")).unwrap();
    assert!(edits.contains("node/data2\"") && edits.contains("\"uid\":1000"), "{}", answer["plan"]);
}

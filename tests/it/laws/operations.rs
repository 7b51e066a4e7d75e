//! What operators do to the files before they ask, each with a near miss.

use super::cluster::{Cluster, HIGH_WATERMARKS, IDENTITY, METADATA, RECOVERY_POINTS};
use super::disaster::Disaster;
use super::layouts::move_metadata_to_new_disk;
use super::operator::{Answer, Site, text};
use crate::assessed::{assess_paths, finding};
use crate::cli::items;
use crate::support::copy_dir;
use rustix::fs::{FlockOperation, fcntl_lock};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use tempfile::TempDir;

fn site(disaster: &Disaster) -> (TempDir, Site) {
    let temp = tempfile::tempdir().unwrap();
    let site = Site::new(temp.path().join("cluster"), &disaster.damaged, disaster);
    (temp, site)
}

fn codes(answer: &Answer) -> Vec<&str> {
    let problems = answer.list("/problems");
    problems.filter(|it| it["severity"] != "info").map(|it| text(&it["code"])).collect()
}

fn recover_step(answer: &Answer) -> Option<&Value> {
    answer.list("/plan/steps").map(|step| &step["action"]).find(|it| it["kind"] == "recover")
}

fn plan_repair(site: &Site) -> Result<Vec<u8>, String> {
    site.run(&["recover", ".", "--out", "../plan"])
}

/// Pastes the lines of `audit` that begin with a command.
fn paste(site: &Site, command: &str) {
    let page = String::from_utf8(site.run(&["audit", "."]).unwrap()).unwrap();
    let mut script = String::new();
    for line in page.lines().map(str::trim) {
        let is_backup = line.starts_with("pack()") || line.starts_with("BACKUP=");
        let after_check = line.strip_prefix("(: ").and_then(|rest| rest.split_once(" && "));
        let step = after_check.map_or(line, |(_, rest)| rest);
        let after_new_dir = step.strip_prefix("NEW=").and_then(|rest| rest.split_once(" && "));
        if is_backup || after_new_dir.map_or(step, |(_, rest)| rest).starts_with(command) {
            script += &format!("{line} || exit 1\n");
        }
    }

    let mut shell = Command::new("sh");
    shell.args(["-c", &script]).current_dir(&site.root).env("SAVE_DIR", "..");
    assert!(shell.status().unwrap().success(), "{script}");
}

/// Broker 5 is in sync, so a blank disk can erase the other replicas.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn repair_is_offered_with_what_has_to_be_done_first() {
    let mut disaster = Disaster::undamaged("dynamic", "killed");
    disaster.damaged.node_mut("broker-5").disks.remove("data");
    let (_temp, site) = site(&disaster);
    fs::create_dir(site.root.join("broker-6/data2/old")).unwrap();

    let answer = site.audit().unwrap();
    let preparations = items(&recover_step(&answer).unwrap()["preparations"]);
    let kinds: Vec<_> = preparations.iter().map(|it| text(&it["kind"])).collect();
    assert_eq!(kinds, ["create-log-dir", "move-away"]);
    assert!(plan_repair(&site).is_err());

    paste(&site, "mv ");
    assert!(plan_repair(&site).is_err());
    paste(&site, "mkdir ");
    assert!(items(&recover_step(&site.audit().unwrap()).unwrap()["preparations"]).is_empty());
    plan_repair(&site).unwrap();
}

#[test]
fn metadata_disk_does_not_stand_in_for_a_data_disk_that_was_not_given() {
    let mut disaster = Disaster::undamaged("static-combined", "stopped");
    move_metadata_to_new_disk("node-2", disaster.damaged.node_mut("node-2"));
    let (_temp, site) = site(&disaster);
    fs::remove_file(site.root.join("node-2/server.properties")).unwrap();
    plan_repair(&site).unwrap();

    fs::remove_file(site.root.join("../plan")).unwrap();
    fs::remove_dir_all(site.root.join("node-2/data")).unwrap();
    assert!(plan_repair(&site).unwrap_err().contains("directory.id"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn disk_that_is_in_two_bundles_counts_once_unless_they_differ() {
    let disaster = Disaster::undamaged("dynamic", "stopped");
    let (_temp, site) = site(&disaster);
    fs::create_dir(site.root.join("../bundles")).unwrap();
    let bundle = |node: &str, disk: &str| {
        let out = format!("--out=../bundles/{node}-{disk}.tar.gz");
        site.run(&["bundle", &format!("{node}/{disk}"), "--reveal", "--force", &out]).unwrap();
    };
    for (name, node) in &disaster.damaged.nodes {
        for disk in node.disks.keys() {
            bundle(name, disk);
        }
    }
    let plan_from_bundles = || site.run(&["recover", "../bundles", "--out=../plan", "--force"]);
    plan_from_bundles().unwrap();

    fs::remove_file(site.root.join("broker-5/data/orders-1/00000000000000000070.log")).unwrap();
    bundle("broker-5", "data");
    assert!(plan_from_bundles().is_err());
}

/// The segment at offset 419 is below the snapshot of controller 3, and the backup ends before it.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn node_drops_its_log_rather_than_fetch_across_a_gap() {
    for must_fetch_it in [true, false] {
        let mut disaster = Disaster::undamaged("dynamic", "stopped");
        let voter = disaster.damaged.node_mut("controller-3").dir_mut(METADATA).unwrap();
        voter.remove("00000000000000000419.log").unwrap();
        if must_fetch_it {
            let mut backup = Cluster::saved("dynamic", "older-backup");
            let old_log = backup.node_mut("broker-4").dir_mut(METADATA).unwrap().clone();
            *disaster.damaged.node_mut("broker-4").dir_mut(METADATA).unwrap() = old_log;
        }

        let answer = site(&disaster).1.audit().unwrap();
        let mut edits = answer.list("/plan/steps").map(|step| step["action"]["edit"].to_string());
        assert_eq!(edits.any(|edit| edit.contains("broker-4")), must_fetch_it);
    }
}

#[test]
fn only_replica_shows_its_age_without_a_checkpoint() {
    for is_restored in [true, false] {
        let mut disaster = Disaster::undamaged("single", "stopped");
        let disk = disaster.damaged.node_mut("node-1").disks.get_mut("data").unwrap();
        disk.files.remove(HIGH_WATERMARKS);
        disk.files.remove(RECOVERY_POINTS);
        if is_restored {
            let backup = Cluster::saved("single", "older-backup");
            let old = backup.copies("orders-1").next().unwrap();
            disk.dirs.insert("orders-1".to_owned(), old.clone());
        }

        let answer = site(&disaster).1.audit().unwrap();
        assert_eq!(answer.has_error(), is_restored, "{}", answer.headline());
        assert_eq!(answer.headline().contains("orders-1"), is_restored);
    }
}

/// Only broker 2 has clicks-1, whose loss has no count.
#[test]
fn loss_of_unknown_size_is_named_beside_a_counted_one() {
    let mut disaster = Disaster::undamaged("static-combined", "killed");
    let backup = Cluster::saved("static-combined", "older-backup");
    *disaster.damaged.node_mut("node-2") = backup.nodes["node-2"].clone();
    let answer = site(&disaster).1.audit().unwrap();
    assert!(answer.headline().contains("clicks-1"), "{}", answer.headline());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn log_directory_inside_the_configured_one_is_an_error() {
    let (_temp, site) = site(&Disaster::undamaged("static-combined", "stopped"));
    let node = site.root.join("node-1");
    fs::rename(node.join("data"), node.join("restored")).unwrap();
    fs::create_dir(node.join("data")).unwrap();
    fs::rename(node.join("restored"), node.join("data/data")).unwrap();
    let answer = site.audit().unwrap();
    assert_eq!(codes(&answer), ["misplaced-log-directory"]);
    assert!(!answer.comes_up("node-1"));

    let config = fs::read_to_string(node.join("server.properties")).unwrap();
    fs::write(node.join("server.properties"), config.replace("1/data", "1/data/data")).unwrap();
    assert_eq!(codes(&site.audit().unwrap()), [""; 0]);
}

/// Each container has its volume at the path under which the host has the volumes of all three.
#[test]
fn volumes_below_the_path_of_their_containers_are_in_place() {
    let disaster = Disaster::undamaged("static-combined", "stopped");
    let (_temp, site) = site(&disaster);
    for (name, node) in &disaster.damaged.nodes {
        let volume = site.root.join(format!("volume-of-{name}"));
        fs::rename(site.root.join(name).join("data"), &volume).unwrap();
        fs::remove_dir_all(site.root.join(name)).unwrap();
        let config = format!("{}log.dirs={}\n", node.config, site.root.display());
        fs::write(volume.join("server.properties"), config).unwrap();
    }
    assert_eq!(codes(&site.audit().unwrap()), [""; 0]);
}

#[test]
fn no_step_moves_a_foreign_directory_that_has_files() {
    let (_temp, site) = site(&Disaster::undamaged("single", "stopped"));
    let disk = site.root.join("node-1/data");
    fs::rename(disk.join("refunds-0"), disk.join("refunds_0")).unwrap();
    paste(&site, "mv ");
    assert!(disk.join("refunds_0").is_dir());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn cut_identity_keeps_the_directory_id_that_it_still_has() {
    let mut disaster = Disaster::undamaged("dynamic", "stopped");
    let disk = disaster.damaged.node_mut("broker-6").disks.get_mut("data").unwrap();
    let file = String::from_utf8(disk.files[IDENTITY].clone()).unwrap();
    let line = file.lines().find(|line| line.starts_with("directory.id")).unwrap();
    disk.files.insert(IDENTITY.to_owned(), line.into());

    let (_temp, site) = site(&disaster);
    // The same line first moves the old file to SAVE_DIR.
    paste(&site, "mv ");
    let written = fs::read_to_string(site.root.join("broker-6/data").join(IDENTITY)).unwrap();
    assert!(written.contains("node.id=6") && written.contains(line), "{written}");
}

#[test]
fn data_disk_alone_stops_no_node_before_its_other_disks_are_seen() {
    let (_temp, site) = site(&Disaster::undamaged("dynamic", "killed"));
    copy_dir(&site.root.join("broker-4/data2"), &site.root.join("../mounted/disk"));
    let answer = site.check("audit", &["../mounted/disk"]).unwrap();
    let first = answer.list("/plan/steps").next().unwrap();
    assert!(text(&first["summary"]).contains(METADATA), "{first}");

    let lock = fs::File::create(site.root.join("../mounted/disk/.lock")).unwrap();
    fcntl_lock(&lock, FlockOperation::NonBlockingLockExclusive).unwrap();
    let mut audit = Command::new(env!("CARGO_BIN_EXE_kraftlens"));
    let output = audit.arg("audit").arg(site.root.join("../mounted/disk")).output().unwrap();
    assert_eq!((output.status.code(), output.stdout.len()), (Some(2), 0));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn log_directory_that_has_lost_its_name_to_an_empty_one_is_an_error() {
    let disaster = Disaster::undamaged("static-combined", "stopped");
    let (_temp, site) = site(&disaster);
    for name in disaster.damaged.nodes.keys() {
        copy_dir(&site.root.join(name).join("data"), &site.root.join(name).join("data.old"));
    }
    assert_eq!(codes(&site.audit().unwrap()), [""; 0]);

    for name in disaster.damaged.nodes.keys() {
        fs::remove_dir_all(site.root.join(name).join("data")).unwrap();
    }
    Cluster::saved("static-combined", "formatted").write(&site.root);
    let answer = site.audit().unwrap();
    let found: BTreeSet<&str> = codes(&answer).into_iter().collect();
    assert_eq!(found, ["absent-directory", "misplaced-log-directory", "records-at-risk"].into());
    assert!(answer.has_error() && !answer.has_step("start") && !answer.has_step("edit"));
}

/// Replaces the directory of a node with that from another moment.
fn swap_in(site: &Site, kind: &str, moment: &str, dir: &str) {
    let temp = tempfile::tempdir().unwrap();
    Cluster::saved(kind, moment).write(temp.path());
    fs::remove_dir_all(site.root.join(dir)).unwrap();
    copy_dir(&temp.path().join(dir), &site.root.join(dir));
}

fn is_not_checked(answer: &Answer, path: &str) -> bool {
    answer.list("/notSeen").any(|phrase| text(phrase).contains(path))
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn backup_of_whole_nodes_does_not_hide_reformatted_voters() {
    let (_temp, site) = site(&Disaster::undamaged("static-combined", "stopped"));
    Cluster::saved("static-combined", "stopped").write(&site.root.join("backup"));
    let answer = site.audit().unwrap();
    assert_eq!(codes(&answer), [""; 0]);
    assert!(is_not_checked(&answer, "node-1/data"));

    for dir in ["node-1/data", "node-2/data"] {
        swap_in(&site, "static-combined", "formatted", dir);
    }
    let answer = site.audit().unwrap();
    assert!(codes(&answer).contains(&"records-at-risk"), "{}", answer.headline());
    assert!(answer.has_error() && answer.has_step("edit"));
}

/// Kafka's path is the same on every machine, so only the other nodes show which copy is in use.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn older_copy_among_current_nodes_is_judged_but_an_older_backup_is_not() {
    let controllers = ["controller-1", "controller-2", "controller-3"];
    for (backup, is_restored) in [("backup/NODE", true), ("NODE.bak", true), ("backup/NODE", false)]
    {
        let (_temp, site) = site(&Disaster::undamaged("dynamic", "stopped"));
        Cluster::saved("dynamic", "older-backup").write(&site.root.join("../older"));
        for node in controllers {
            let backup = backup.replace("NODE", node);
            copy_dir(&site.root.join(node), &site.root.join(&backup));
            let older = site.root.join(if is_restored { node } else { &backup });
            fs::remove_dir_all(&older).unwrap();
            fs::rename(site.root.join("../older").join(node), older).unwrap();
            for dir in [node, &backup] {
                let file = site.root.join(dir).join("server.properties");
                let config = fs::read_to_string(&file).unwrap();
                fs::write(file, config + "log.dirs=/var/lib/kafka/data\n").unwrap();
            }
        }
        // The same backup also has a broker that nobody has touched since.
        copy_dir(&site.root.join("broker-4"), &site.root.join(backup.replace("NODE", "broker-4")));

        let answer = site.audit().unwrap();
        assert_eq!(codes(&answer).contains(&"records-at-risk"), is_restored, "{backup}");
        assert_eq!(codes(&answer).is_empty(), !is_restored, "{backup}");
        assert!(is_not_checked(&answer, "./controller-1/data"), "{backup}");
    }
}

/// The broker got its second disk after that backup, so the two files differ in `log.dirs`.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn restored_config_counts_although_it_has_fewer_disks() {
    for (older, is_restored) in [("broker-6", true), ("broker-7", false)] {
        let (_temp, site) = site(&Disaster::undamaged("dynamic", "stopped"));
        let backup = site.root.join("../backup");
        Cluster::saved("dynamic", "newer-backup").write(&backup);
        if is_restored {
            fs::rename(site.root.join("broker-6"), site.root.join("broker-7")).unwrap();
        }
        fs::rename(backup.join("broker-6"), site.root.join(older)).unwrap();
        assert_eq!(site.audit().unwrap().has_error(), is_restored);
    }
}

fn stopped_nodes(answer: &Answer) -> Vec<i64> {
    let first = &answer.list("/plan/steps").next().unwrap()["action"];
    assert_eq!(first["kind"], "stop");
    items(&first["nodes"]).iter().map(|id| id.as_i64().unwrap()).collect()
}

/// clicks-0 was moved from broker 4 to broker 6. Broker 4 has yet to delete offsets 0-29.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn broker_that_would_delete_the_last_copy_stays_down() {
    for (is_first_batch, expected) in [(true, &[4, 6][..]), (false, &[6][..])] {
        let mut disaster = Disaster::undamaged("dynamic", "stopped");
        let dir = disaster.damaged.node_mut("broker-6").dir_mut("clicks-0").unwrap();
        let segment = dir.get_mut("00000000000000000000.log").unwrap();
        let byte = if is_first_batch { 100 } else { segment.len() - 1 };
        segment[byte] ^= 0xff;

        let temp = tempfile::tempdir().unwrap();
        let answer = Site::deep(temp.path().join("cluster"), &disaster.damaged).audit().unwrap();
        assert_eq!(stopped_nodes(&answer), expected);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn broker_without_any_disk_has_lost_its_replicas() {
    let (_temp, site) = site(&Disaster::undamaged("dynamic", "stopped"));
    for disk in ["data", "data2"] {
        fs::remove_dir_all(site.root.join("broker-6").join(disk)).unwrap();
        let answer = site.audit().unwrap();
        assert_eq!(stopped_nodes(&answer), [4, 6]);
        assert!(answer.announced("/start/loss", "clicks-0").contains(&99));
    }

    // Where the configured paths are on another machine, the disks were only left out.
    let file = site.root.join("broker-6/server.properties");
    let config = fs::read_to_string(&file).unwrap();
    fs::write(file, config + "log.dirs=/mnt/a/data,/mnt/b/data\n").unwrap();
    assert_eq!(codes(&site.audit().unwrap()), [""; 0]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn loss_is_not_claimed_for_a_copy_that_was_not_searched() {
    let (_temp, site) = site(&Disaster::undamaged("dynamic", "stopped"));
    copy_dir(&site.root.join("broker-6"), &site.root.join("../broker-6.bak"));
    for broker in 4..=6 {
        let segment = format!("broker-{broker}/data/orders-0/00000000000000000000.log");
        fs::remove_file(site.root.join(segment)).unwrap();
    }

    let has_unsearched_copies = |paths: &[&str]| {
        let answer = site.check("audit", paths).unwrap();
        assert_eq!(answer.gone("orders-0"), (0..74).collect());

        let paths: Vec<_> = paths.iter().map(|path| site.root.join(path)).collect();
        let assessment = assess_paths(&paths);
        finding!(assessment, IncompleteReplicas).has_unsearched_copies
    };
    assert!(!has_unsearched_copies(&["."]));
    assert!(has_unsearched_copies(&[".", "../broker-6.bak"]));
}

#[test]
fn name_of_a_directory_is_not_capitalized() {
    let (_temp, site) = site(&Disaster::undamaged("static-combined", "stopped"));
    copy_dir(&site.root.join("node-1/data"), &site.root.join("node-1/data.bak"));
    swap_in(&site, "static-combined", "formatted", "node-1/data");
    let headline = |path| site.check("info", &[path]).unwrap().headline().to_owned();
    assert!(headline("node-1").starts_with("data/ "), "{}", headline("node-1"));

    fs::remove_dir_all(site.root.join("node-1/data.bak")).unwrap();
    assert!(headline(".").starts_with(char::is_uppercase));
}

/// Only broker 6 has clicks-0.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn configured_directory_is_judged_even_if_it_is_empty_or_older() {
    for (moment, dirs, code) in [
        ("formatted", &["broker-6/data"][..], "absent-directory"),
        ("older-backup", &["controller-1/data", "controller-2/data"][..], "records-at-risk"),
    ] {
        let (_temp, site) = site(&Disaster::undamaged("dynamic", "stopped"));
        for dir in dirs {
            copy_dir(&site.root.join(dir), &site.root.join(dir).with_extension("bak"));
        }
        assert_eq!(codes(&site.audit().unwrap()), [""; 0]);

        for dir in dirs {
            swap_in(&site, "dynamic", moment, dir);
        }
        let answer = site.audit().unwrap();
        assert!(codes(&answer).contains(&code), "{:?}", codes(&answer));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn saved_partition_is_no_log_directory_unless_it_is_configured() {
    for place in ["broker-6", "broker-6/saved"] {
        let (_temp, site) = site(&Disaster::undamaged("dynamic", "stopped"));
        let saved = site.root.join(place).join("orders-0");
        copy_dir(&site.root.join("broker-6/data/orders-0"), &saved);
        let answer = site.audit().unwrap();
        assert_eq!(codes(&answer), [""; 0], "{place}");
        assert!(is_not_checked(&answer, place));

        let file = site.root.join("broker-6/server.properties");
        let config = fs::read_to_string(&file).unwrap();
        fs::write(file, config.replace("6/data2", &format!("6/data2,{place}"))).unwrap();
        assert!(site.audit().unwrap().has_error(), "{place}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn backup_is_no_disk_of_a_broker_whose_metadata_was_cleared() {
    let (_temp, site) = site(&Disaster::undamaged("dynamic", "stopped"));
    copy_dir(&site.root.join("broker-6"), &site.root.join("broker-6.bak"));
    fs::remove_dir_all(site.root.join("broker-6/data").join(METADATA)).unwrap();
    let answer = site.audit().unwrap();
    assert_eq!(codes(&answer), [""; 0]);
    assert!(!is_not_checked(&answer, "broker-6.bak"));

    fs::remove_dir_all(site.root.join("broker-6/data/clicks-0")).unwrap();
    assert!(site.audit().unwrap().has_error());

    // Only the backup has that replica.
    paste(&site, "find ");
    assert!(site.root.join("broker-6/data/clicks-0").is_dir());
    assert_eq!(codes(&site.audit().unwrap()), [""; 0]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn config_that_has_lost_the_first_disk_still_counts() {
    let mut disaster = Disaster::undamaged("dynamic", "stopped");
    disaster.damaged.node_mut("broker-5").config += "log.dirs=broker-5/data2
";
    let answer = site(&disaster).1.audit().unwrap();
    assert!(codes(&answer).contains(&"server-properties"), "{}", answer.headline());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn pasted_steps_mend_a_cut_identity_and_foreign_directories() {
    let mut disaster = Disaster::undamaged("static-combined", "stopped");
    let disk = disaster.damaged.node_mut("node-3").disks.get_mut("data").unwrap();
    disk.files.get_mut(IDENTITY).unwrap().truncate(2);
    let (_temp, site) = site(&disaster);
    fs::create_dir(site.root.join("node-1/data/lost+found")).unwrap();
    fs::create_dir(site.root.join("node-2/data/backup")).unwrap();

    paste(&site, "rmdir ");
    paste(&site, "mv ");
    assert_eq!(codes(&site.audit().unwrap()), [""; 0]);
}

/// Kafka 4.4.0 served all messages after a start on the `.swap` files.
#[test]
fn segment_that_awaits_its_swap_is_not_lost() {
    for (suffix, is_lost) in [("swap", false), ("cleaned", true)] {
        let mut disaster = Disaster::undamaged("single", "killed");
        let dir = disaster.damaged.node_mut("node-1").dir_mut("orders-0").unwrap();
        for extension in ["log", "index", "timeindex"] {
            let name = format!("00000000000000000074.{extension}");
            let bytes = dir.remove(&name).unwrap();
            dir.insert(format!("{name}.{suffix}"), bytes);
        }
        assert_eq!(site(&disaster).1.audit().unwrap().has_error(), is_lost);
    }
}

#[test]
fn empty_volume_alone_is_not_called_safe() {
    let (_temp, site) = site(&Disaster::undamaged("single", "stopped"));
    fs::create_dir_all(site.root.join("../volume/lost+found")).unwrap();
    assert!(!site.check("audit", &["../volume"]).unwrap().is_safe());
}

/// The first timestamp of a batch is at byte 27, and the highest at byte 35.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn audit_and_recover_agree_on_messages_from_long_after_the_metadata() {
    const DAY_MS: i64 = 24 * 60 * 60 * 1000;
    for (days_later, is_suspect) in [(30, true), (0, false)] {
        let mut disaster = Disaster::undamaged("static-combined", "stopped");
        for node in disaster.damaged.nodes.values_mut() {
            let dir = node.dir_mut("orders-1").unwrap();
            let mut segments = dir.iter_mut().filter(|(name, _)| name.ends_with(".log"));
            let (_, bytes) = segments.next_back().unwrap();
            for place in [27..35, 35..43] {
                let time = i64::from_be_bytes(bytes[place.clone()].try_into().unwrap());
                bytes[place].copy_from_slice(&(time + days_later * DAY_MS).to_be_bytes());
            }
            let end = 12 + u32::from_be_bytes(bytes[8..12].try_into().unwrap()) as usize;
            let crc = crc32c::crc32c(&bytes[21..end]);
            bytes[17..21].copy_from_slice(&crc.to_be_bytes());
        }

        let (_temp, site) = site(&disaster);
        let answer = site.audit().unwrap();
        assert_eq!(codes(&answer).contains(&"metadata-behind-data"), is_suspect);
        assert_eq!(site.recover(&disaster.damaged).unwrap().has_note("later-changes"), is_suspect);
    }
}
